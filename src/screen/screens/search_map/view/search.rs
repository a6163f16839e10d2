//! Renders the Search tab: its settings, the result, an example, and what was and was not tested.
//!
//! The search simulates every combination of faults (a *plan*), and some *extra runs*, such as a crash. It looks for
//! the `target`, such as "a duplicate". A failure's `Trigger` says which of those runs found it.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;
use retryscope_core::internal::assumption::{harm_of, proviso};
use retryscope_core::internal::coverage;
use retryscope_core::model::number::{counted, thousands};
use retryscope_core::model::text::{capital, width, wrap};
use retryscope_core::search::Bounds;
use retryscope_core::search::explore::Findings;
use retryscope_core::search::fix::is_wrong;
use retryscope_core::search::safety::{ExtraRuns, Failure, Trigger};
use retryscope_core::trace::OutcomeKind;

use crate::explain::wording;
use crate::frame::chrome;
use crate::frame::input::ViewInput;
use crate::runs::task::AnyTask;
use crate::screens::search_map::state::search::{Conclusion, Search, Setting};
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::lines::{LineBuilder, columns_in, paragraph, skip_rows, wrapped, write_all};
use crate::widgets::outcome::{OutcomeStyle, outcome_label, outcome_style};

const VALUE_COLUMN: usize = 17;
/// The widths of an outcome's label and of its count.
const LABEL_COLUMNS: usize = 31;
const COUNT_COLUMNS: usize = 10;
/// The height from which there is a blank row above the settings.
const TALL: u16 = 20;

/// The result of a search, or how far it has come.
struct SearchStatus {
    headline: String,
    /// What qualifies the headline.
    lines: Vec<Line<'static>>,
}

/// Renders the tab. Returns the remaining area.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, search: &Search, input: &ViewInput<'_>) -> Rect {
    let appearance = input.appearance;
    let scenario = input.trace().scenario();
    let target = scenario.task.effect().reword(search.forbids().0);
    let area = skip_rows(area, usize::from(area.height >= TALL));
    write_all(frame, area, Setting::ALL.map(|setting| setting_row(appearance, search, setting, &target)));
    let area = skip_rows(area, Setting::ALL.len());
    let columns = columns_in(area);

    // `latest` is `None` before the first result, and `Some(None)` if the search is too large to start.
    let findings = search.task.latest.as_ref().and_then(Option::as_ref);
    let notes = notes(search, input, columns);
    let SearchStatus { headline, mut lines } = status(appearance, search, &target, columns);
    let mut bars = findings.map_or_else(Vec::new, |findings| bars(appearance, findings, columns));

    // The bars count only fault combinations. If those all pass but an extra run fails, the bars would suggest a pass.
    let fails_elsewhere = findings.is_some_and(|found| found.forbidden == 0) && search.counterexample().is_some();
    let headline_rows = wrap(&headline, columns - 2).len();
    if fails_elsewhere || headline_rows + lines.len() + bars.len() + notes.len() > usize::from(area.height) {
        bars.clear();
    }

    // The first failed assumption is part of the status. The others need room.
    if let Some(conclusion) = search.conclusion()
        && let Some(others) = conclusion.assumptions.describe_failed().get(1)
    {
        let others = wrapped(appearance, StyleRole::Text, others, columns);
        if headline_rows + lines.len() + others.len() + bars.len() + notes.len() <= usize::from(area.height) {
            lines.extend(others);
        }
    }

    let mut parts = vec![lines, bars, notes];
    parts.retain(|part| !part.is_empty());
    let needed: usize = parts.iter().map(Vec::len).sum();
    let area = chrome::headline(frame, area, appearance, &headline, needed);
    let has_room_for_gaps = needed + parts.len() <= usize::from(area.height) + 1;
    let text = if has_room_for_gaps { parts.join(&Line::default()) } else { parts.concat() };
    skip_rows(paragraph(frame, area, &text), 1)
}

/// The text below the bars: an example of a failure or the limits of a pass, and then the faults that were tried.
fn notes(search: &Search, input: &ViewInput<'_>, columns: usize) -> Vec<Line<'static>> {
    let appearance = input.appearance;
    let none_yet = ExtraRuns::default();
    let extra_runs = search.conclusion().map_or(&none_yet, |conclusion| &conclusion.extra_runs);

    let mut notes = Vec::new();
    if let Some(conclusion) = search.conclusion() {
        if let Some(failure) = &conclusion.failure {
            notes.extend(wrapped(appearance, StyleRole::Text, &example(failure), columns));
            if let Some(hint) = &failure.hint() {
                notes.extend(wrapped(appearance, StyleRole::Text, hint, columns));
            }
        } else {
            let untested = format!("Not tested: {}.", coverage::untested(input.spec(), &search.bounds, extra_runs));
            notes.extend(wrapped(appearance, StyleRole::Text, &untested, columns));
        }
    }

    let tried = format!("Tried: {}. The counts are not failure rates.", coverage::tried(&search.bounds, extra_runs));
    notes.extend(wrapped(appearance, StyleRole::Dim, &tried, columns));
    notes
}

fn example(failure: &Failure) -> String {
    let result = wording::outcome(failure.counterexample.kind);
    match failure.trigger {
        // A witness is a run that breaks an assumption of the policy. It may end in one charge of the wrong amount, for
        // which `result` has no words.
        Trigger::Witness => format!("Example: {}. It can {}.", failure.describe(), harm_of(failure)),
        Trigger::Faults => {
            format!("Smallest example: {}. Result: {result}.", wording::faults(&failure.counterexample.plan))
        }
        _ => format!("Example: {}. Result: {result}.", failure.describe()),
    }
}

fn setting_row(appearance: Appearance, search: &Search, setting: Setting, target: &str) -> Line<'static> {
    let (name, value) = match setting {
        Setting::Faults => ("Faults per run", search.bounds.faults.to_string()),
        Setting::Calls => ("Calls affected", search.bounds.calls.to_string()),
        Setting::Forbidden => ("Look for", target.to_owned()),
    };
    let is_selected = setting == search.selected;
    let style = if is_selected { appearance.filled(StyleRole::Key) } else { appearance.style(StyleRole::Key) };
    let name = LineBuilder::list_row(appearance, is_selected).text(StyleRole::Text, name);
    name.pad_to(VALUE_COLUMN).styled_text(format!("[{value}]"), style).line()
}

/// The progress, or the result once the search is complete.
fn status(appearance: Appearance, search: &Search, target: &str, columns: usize) -> SearchStatus {
    let plans = |found: &Findings| counted(found.plans(), "fault combination");
    if let (Some(Some(found)), Some(conclusion)) = (&search.task.latest, search.conclusion()) {
        return answer(appearance, target, found, conclusion, columns);
    }
    let (headline, advice) = match &search.task.latest {
        Some(None) => (
            format!("This search may need more than {} runs.", thousands(Bounds::PLANS_MAX)),
            "Use fewer faults or calls, or run retryscope explore --force.",
        ),
        so_far if search.task.is_running() => {
            let label = so_far.as_ref().and_then(|found| found.as_ref()).map(|found| plans(found) + " so far");
            let bar = progress_bar(appearance, search.task.progress, label.as_deref().unwrap_or("starting"), columns);
            return SearchStatus { headline: "Trying every combination of faults.".to_owned(), lines: vec![bar] };
        }
        None => ("Stopped before anything was found.".to_owned(), "Space searches again."),
        Some(Some(found)) => (
            format!("Stopped after {} with {}.", plans(found), counted(found.forbidden, "bad outcome")),
            "The search is incomplete. Space searches again.",
        ),
    };
    SearchStatus { headline, lines: wrapped(appearance, StyleRole::Late, advice, columns) }
}

fn answer(
    appearance: Appearance,
    target: &str,
    findings: &Findings,
    conclusion: &Conclusion,
    columns: usize,
) -> SearchStatus {
    let plans = counted(findings.plans(), "fault combination");
    let result = match conclusion.failure.as_ref().map(|failure| failure.trigger) {
        None => format!("None of {plans} ends in {target}."),
        Some(Trigger::Exhaustion) => format!("If every attempt fails, the run ends in {target}."),
        Some(Trigger::Faults) => {
            let verb = if findings.forbidden > 1 { "end" } else { "ends" };
            format!("{} of {plans} {verb} in {target}.", thousands(findings.forbidden))
        }
        Some(Trigger::Witness) if conclusion.assumptions.never_works() => "This client never takes effect.".to_owned(),
        Some(trigger) => format!("{} ends in {target}.", capital(coverage::event_of(trigger))),
    };

    let mut sentences = Vec::new();
    if conclusion.failure.is_none() {
        sentences.extend(other_harm(findings, conclusion));
    }
    sentences.extend(conclusion.left_out.iter().map(|clause| capital(clause) + "."));
    if findings.too_long > 0 {
        sentences.push(format!("{} skipped: too many events.", counted(findings.too_long, "run")));
    } else if conclusion.extra_runs.is_partial() {
        sentences.push("The longest runs were skipped: too many events.".to_owned());
    }
    if conclusion.failure.is_none() && conclusion.assumptions.never_works() {
        sentences.push("But this client never takes effect.".to_owned());
    }

    let glyph = match (&conclusion.failure, sentences.is_empty()) {
        (None, true) => Glyph::Done,
        (None, false) => Glyph::Unsure,
        (Some(_), _) => Glyph::Failed,
    };
    let mut lines = Vec::new();
    if let Some(assumed) = assumed(conclusion) {
        lines.extend(wrapped(appearance, StyleRole::Text, &assumed, columns));
    }
    if !sentences.is_empty() {
        lines.extend(wrapped(appearance, StyleRole::Late, &sentences.join(" "), columns));
    }
    SearchStatus { headline: format!("{} {result}", appearance.glyph(glyph)), lines }
}

/// The first assumption that has failed, or all on which a pass depends.
fn assumed(conclusion: &Conclusion) -> Option<String> {
    let assumptions = &conclusion.assumptions;
    // Another sentence says that the client never takes effect.
    if assumptions.never_works() {
        return None;
    }
    if conclusion.failure.is_some() {
        return assumptions.describe_failed().into_iter().next();
    }
    (!assumptions.named.is_empty()).then(|| format!("That holds{}.", proviso(&assumptions.named)))
}

/// A pass must not hide harm that the search was not looking for. Each outcome is mentioned once.
fn other_harm(findings: &Findings, conclusion: &Conclusion) -> impl Iterator<Item = String> {
    let extra = coverage::extra_outcomes(&conclusion.extra_runs);
    OutcomeKind::ALL.into_iter().filter(|kind| is_wrong(*kind)).filter_map(move |kind| {
        let condition = match findings.counts.of(kind) {
            0 => match extra.iter().find(|outcome| outcome.worst == kind)? {
                outcome if outcome.trigger == Trigger::Exhaustion => "if every attempt fails".to_owned(),
                outcome => format!("after {}", outcome.event),
            },
            count => format!("in {}", thousands(count)),
        };
        Some(format!("But {condition}: {}.", wording::outcome(kind)))
    })
}

fn progress_bar(appearance: Appearance, (done, of): (usize, usize), label: &str, columns: usize) -> Line<'static> {
    let room = columns.saturating_sub(width(label) + 8).min(60);
    // In thousandths.
    let part = (done * 1_000).checked_div(of).unwrap_or(0) as u64;
    let words = LineBuilder::new(appearance).bar(StyleRole::Request, room, part, Glyph::TimerFull, Glyph::TimerEmpty);
    words.text(StyleRole::Text, format!(" {:>3} % {label}", part / 10)).line()
}

/// The number of fault combinations per outcome.
fn bars(appearance: Appearance, found: &Findings, columns: usize) -> Vec<Line<'static>> {
    let plans = found.plans();
    let room = columns.saturating_sub(LABEL_COLUMNS + COUNT_COLUMNS + 1);
    let line = |(kind, count): (OutcomeKind, u64)| {
        let OutcomeStyle { glyph, role } = outcome_style(kind);
        // Give every outcome at least one cell.
        let cells = usize::try_from(count * room as u64 / plans).unwrap_or(room).max(1).min(room);
        let fill = appearance.glyph(if appearance.ascii { glyph } else { Glyph::Bar }).repeat(cells);
        outcome_label(appearance, kind, format!("{:<1$}", wording::outcome(kind), LABEL_COLUMNS - 2))
            .text(role, format!("{:>COUNT_COLUMNS$}", thousands(count)))
            .text(role, format!(" {fill}"))
            .line()
    };
    counts(found).map(line).collect()
}

/// The outcomes that occurred, with their counts.
fn counts(found: &Findings) -> impl Iterator<Item = (OutcomeKind, u64)> {
    OutcomeKind::ALL.into_iter().map(|kind| (kind, found.counts.of(kind))).filter(|(_, count)| *count > 0)
}
