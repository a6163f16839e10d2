//! Draws the [Search tab](crate::screens::search_map::state::search). The search also checks some
//! [extra runs](retryscope_core::search#terms), such as one with a crash.
//!
//! ```text
//! ▸Faults per run  [2]                                      settings
//!  Calls affected  [3]
//!  Look for        [a duplicate]
//!
//!   × 20 of 80 fault combinations end in a duplicate.       headline, and any details below it
//!
//!  ✓ done exactly once                    60 ████████████   chart
//!  × duplicate, reported completed        20 ████
//!
//!  Smallest example: …                                      notes
//!  Tried: …
//! ```
//!
//! This file lays the tab out. [`verdict`] has the sentences about a complete search.

mod verdict;

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;
use retryscope_core::model::number::{counted, thousands};
use retryscope_core::model::text::{width, wrap};
use retryscope_core::search::explore::Findings;
use retryscope_core::search::safety::ExtraRuns;
use retryscope_core::search::safety::assumed::crash_hint;
use retryscope_core::search::{Bounds, coverage};
use retryscope_core::trace::OutcomeKind;

use crate::explain::wording;
use crate::frame::chrome;
use crate::frame::input::ViewInput;
use crate::runs::task::AnyTask;
use crate::screens::search_map::state::search::{Search, SearchConclusion, SearchSetting};
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::lines::{LineBuilder, skip_rows, width_inside_margins, wrap_styled, write_all, write_paragraph};
use crate::widgets::outcome::{OutcomeStyle, outcome_label, outcome_style};

/// The column at which a setting's value starts.
const VALUE_COLUMN: usize = 17;
/// The widths of the parts of a chart row that come before its bar.
const GLYPH_COLUMNS: usize = 2;
const OUTCOME_COLUMNS: usize = 29;
const COUNT_COLUMNS: usize = 10;
/// The height from which there is a blank row above the settings.
const TOP_MARGIN_FROM: u16 = 20;

/// The result of a search, or how far it has come.
struct SearchStatus {
    headline: String,
    details: Vec<Line<'static>>,
}

/// Draws the tab. Returns the unused area below it.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, search: &Search, input: &ViewInput<'_>) -> Rect {
    let appearance = input.appearance;
    let (label, _outcomes) = search.forbids();
    let forbidden_label = input.trace().scenario().task.effect().substitute_nouns(label);

    let settings_area = if area.height >= TOP_MARGIN_FROM { skip_rows(area, 1) } else { area };
    let settings = SearchSetting::ALL.map(|setting| setting_row(appearance, search, setting, &forbidden_label));
    write_all(frame, settings_area, settings);

    let results_area = skip_rows(settings_area, SearchSetting::ALL.len());
    draw_results(frame, results_area, search, input, &forbidden_label)
}

fn setting_row(
    appearance: Appearance,
    search: &Search,
    setting: SearchSetting,
    forbidden_label: &str,
) -> Line<'static> {
    let (name, value) = match setting {
        SearchSetting::Faults => ("Faults per run", search.bounds.faults.to_string()),
        SearchSetting::Calls => ("Calls affected", search.bounds.calls.to_string()),
        SearchSetting::Forbidden => ("Look for", forbidden_label.to_owned()),
    };
    let is_selected = setting == search.selected;
    let style =
        if is_selected { appearance.filled(StyleRole::Highlight) } else { appearance.style(StyleRole::Highlight) };
    let name = LineBuilder::list_row(appearance, is_selected).text(StyleRole::Text, name);
    name.pad_to(VALUE_COLUMN).styled_text(format!("[{value}]"), style).into_line()
}

/// Draws everything below the settings. Returns the unused area.
fn draw_results(
    frame: &mut Frame<'_>,
    area: Rect,
    search: &Search,
    input: &ViewInput<'_>,
    forbidden_label: &str,
) -> Rect {
    let appearance = input.appearance;
    let columns = width_inside_margins(area);

    // The status and the notes are always shown.
    let SearchStatus { headline, mut details } = status(appearance, search, forbidden_label, columns);
    let notes = notes(search, input, columns);
    let headline_rows = wrap(&headline, chrome::headline_columns(area)).len();
    let spare_rows = usize::from(area.height).saturating_sub(headline_rows + details.len() + notes.len());

    // Spare rows go to the chart first.
    let chart = whole_or_nothing(chart(appearance, search, columns), spare_rows);
    // A strategy can fail because it assumes something false, such as that no request arrives twice. `details` already
    // names the first such assumption. Add any others if they fit.
    if let Some(sentence) = search.conclusion().and_then(verdict::further_wrong_assumptions) {
        let lines = wrap_styled(appearance, StyleRole::Text, &sentence, columns);
        details.extend(whole_or_nothing(lines, spare_rows - chart.len()));
    }

    let mut sections = vec![details, chart, notes];
    sections.retain(|section| !section.is_empty());
    let text_rows: usize = sections.iter().map(Vec::len).sum();
    let below_headline = chrome::draw_headline(frame, area, appearance, &headline, text_rows);

    let gaps = sections.len().saturating_sub(1);
    let has_room_for_gaps = text_rows + gaps <= usize::from(below_headline.height);
    let text = if has_room_for_gaps { sections.join(&Line::default()) } else { sections.concat() };
    let below_text = write_paragraph(frame, below_headline, &text);
    skip_rows(below_text, 1)
}

fn whole_or_nothing(lines: Vec<Line<'static>>, rows: usize) -> Vec<Line<'static>> {
    if lines.len() <= rows { lines } else { Vec::new() }
}

/// A search is complete, too large to start, running, or stopped by the user.
fn status(appearance: Appearance, search: &Search, forbidden_label: &str, columns: usize) -> SearchStatus {
    if let (Some(findings), Some(conclusion)) = (search.findings(), search.conclusion()) {
        return verdict::status(appearance, forbidden_label, findings, conclusion, columns);
    }

    if search.is_too_large() {
        let headline = format!("This search may need more than {} runs.", thousands(Bounds::PLANS_MAX));
        let advice = "Use fewer faults or calls, or run retryscope explore --force.";
        return SearchStatus { headline, details: wrap_styled(appearance, StyleRole::WARNING, advice, columns) };
    }

    if search.task.is_running() {
        let headline = "Trying every combination of faults.".to_owned();
        return SearchStatus { headline, details: vec![progress_bar(appearance, search, columns)] };
    }

    let (headline, advice) = match search.findings() {
        None => ("Stopped before anything was found.".to_owned(), "Space searches again."),
        Some(findings) => {
            let bad_outcomes = counted(findings.forbidden, "bad outcome");
            let headline = format!("Stopped after {} with {bad_outcomes}.", combinations_tried(findings));
            (headline, "The search is incomplete. Space searches again.")
        }
    };
    SearchStatus { headline, details: wrap_styled(appearance, StyleRole::WARNING, advice, columns) }
}

/// For example, "80 fault combinations". The core calls a combination a *plan*.
fn combinations_tried(findings: &Findings) -> String {
    counted(findings.plans(), "fault combination")
}

fn progress_bar(appearance: Appearance, search: &Search, columns: usize) -> Line<'static> {
    const PERCENTAGE_COLUMNS: usize = 8;
    const BAR_COLUMNS_MAX: usize = 60;

    let label = match search.findings() {
        Some(findings) => combinations_tried(findings) + " so far",
        None => "starting".to_owned(),
    };
    let bar_columns = columns.saturating_sub(width(&label) + PERCENTAGE_COLUMNS).min(BAR_COLUMNS_MAX);
    let (done, total) = search.task.progress;
    let thousandths = (done * 1_000).checked_div(total).unwrap_or(0) as u64;
    LineBuilder::new(appearance)
        .progress_bar(StyleRole::Request, bar_columns, thousandths, Glyph::TimerFull, Glyph::TimerEmpty)
        .text(StyleRole::Text, format!(" {:>3} % {label}", thousandths / 10))
        .into_line()
}

/// A bar for each outcome that has occurred, which shows how many fault combinations end that way.
fn chart(appearance: Appearance, search: &Search, columns: usize) -> Vec<Line<'static>> {
    let Some(findings) = search.findings() else { return Vec::new() };
    // The chart does not count extra runs. If only an extra run fails, the chart would wrongly suggest a pass.
    let all_combinations_pass = findings.forbidden == 0;
    if all_combinations_pass && search.failing_run().is_some() {
        return Vec::new();
    }

    let outcomes = OutcomeKind::ALL.into_iter().filter(|kind| findings.counts.of(*kind) > 0);
    outcomes.map(|kind| chart_row(appearance, findings, kind, columns)).collect()
}

fn chart_row(appearance: Appearance, findings: &Findings, kind: OutcomeKind, columns: usize) -> Line<'static> {
    let count = findings.counts.of(kind);
    let space_before_bar = 1;
    let full_length = columns.saturating_sub(GLYPH_COLUMNS + OUTCOME_COLUMNS + COUNT_COLUMNS + space_before_bar);
    let scaled_length = usize::try_from(count * full_length as u64 / findings.plans()).unwrap_or(full_length);
    // Even a rare outcome gets a visible bar.
    let length = scaled_length.max(1).min(full_length);

    let OutcomeStyle { glyph, role } = outcome_style(kind);
    let bar = appearance.glyph(if appearance.ascii { glyph } else { Glyph::Bar }).repeat(length);
    outcome_label(appearance, kind, format!("{:<OUTCOME_COLUMNS$}", wording::outcome_text(kind)))
        .text(role, format!("{:>COUNT_COLUMNS$}", thousands(count)))
        .text(role, format!(" {bar}"))
        .into_line()
}

/// The text below the chart: an example of a failure or the limits of a pass, and then the faults that were tried.
fn notes(search: &Search, input: &ViewInput<'_>, columns: usize) -> Vec<Line<'static>> {
    let appearance = input.appearance;
    let Some(SearchConclusion { failure, extra_runs, .. }) = search.conclusion() else {
        return tried_note(appearance, &search.bounds, &ExtraRuns::default(), columns);
    };

    let mut notes = Vec::new();
    if let Some(failure) = failure {
        notes.extend(wrap_styled(appearance, StyleRole::Text, &verdict::describe_failed_run(failure), columns));
        if let Some(hint) = crash_hint(failure, input.spec()) {
            notes.extend(wrap_styled(appearance, StyleRole::Text, &hint, columns));
        }
    } else {
        let untested =
            format!("Not tested: {}.", coverage::describe_untested(input.spec(), &search.bounds, extra_runs));
        notes.extend(wrap_styled(appearance, StyleRole::Text, &untested, columns));
    }
    notes.extend(tried_note(appearance, &search.bounds, extra_runs, columns));
    notes
}

fn tried_note(appearance: Appearance, bounds: &Bounds, extra_runs: &ExtraRuns, columns: usize) -> Vec<Line<'static>> {
    let note = format!("Tried: {}. The counts are not failure rates.", coverage::describe_tested(bounds, extra_runs));
    wrap_styled(appearance, StyleRole::Dim, &note, columns)
}
