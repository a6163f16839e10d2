//! The tab that searches: what is asked, how far it is, what was found within which bounds, and the smallest counterexample.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use crate::model::Effect;
use crate::model::number::{counted, thousands};
use crate::model::text::width;
use crate::search::explore::Findings;
use crate::search::{Bounds, Forbid};
use crate::trace::Kind;
use crate::tui::app::App;
use crate::tui::maps::search::Search;
use crate::tui::maps::work::AnyTask;
use crate::tui::theme::{Glyph, Look, StyleRole};
use crate::tui::view::lines::{Words, columns_in, flow, paragraph, percent, wrapped};
use crate::tui::view::outcome::{Looks, looks, told};

/// The columns of an outcome's sign and name, and of its count and share.
const NAMES: usize = 18;
const FIGURES: usize = 9 + 8;

/// Paints what is asked, what was found and a run that shows it in words; what is left below them is the run's.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App) -> Rect {
    let look = app.look;
    let search = &app.evidence.search;
    let columns = columns_in(area);
    let low = area.height < 18;
    let mut lines = verdict(look, search, columns);
    let found = search.task.latest.as_ref().and_then(|found| found.as_ref());
    if let Some(found) = found {
        let in_short = counts(found).map(|(kind, count)| told(look, kind, format!("{} {kind}", thousands(count))));
        lines.extend(if low { flow(look, in_short.collect(), columns) } else { shares(look, found, columns) });
    }
    // Without shares nothing is said of them.
    let shares = if low { "" } else { " Shares are of plans, not of likelihood." };
    let bounds = format!("Searched: {}.{shares}", search.bounds.describe(app.trace().scenario()));
    lines.extend(wrapped(look, StyleRole::Dim, &bounds, columns));
    if let Some(found) = found.filter(|_| search.task.is_whole()) {
        lines.extend(wrapped(look, StyleRole::Text, &end(found, app.trace().scenario().task.effect()), columns));
    }
    paragraph(frame, area, &lines)
}

/// What is asked and how far the search is; once it is done, the answer.
fn verdict(look: Look, search: &Search, columns: usize) -> Vec<Line<'static>> {
    let question = format!("Is there a fault plan that ends in {}?", search.forbids().0);
    let mut lines = wrapped(look, StyleRole::Title, &question, columns);
    let plans = |found: &Findings| counted(found.plans(), "plan");
    let stopped = match &search.task.latest {
        Some(Some(found)) if search.task.is_whole() => return answer(look, search, found, columns),
        Some(None) => format!(
            "This may take more than {} plans, which no screen should wait for. Fewer calls ([) or faults (-) make it \
             less; the command line can be told to do it all the same.",
            thousands(Bounds::PLANS_MAX)
        ),
        so_far if search.task.is_running() => {
            let said = so_far.as_ref().and_then(|found| found.as_ref()).map(|found| plans(found) + " so far");
            lines.push(progress_bar(look, search.task.progress, said.as_deref().unwrap_or("starts"), columns));
            return lines;
        }
        None => "Stopped before anything was found. Space searches again.".to_owned(),
        Some(Some(found)) => format!(
            "Stopped after {}: {} in them. This is a part, and certifies nothing. Space searches again.",
            plans(found),
            counted(found.forbidden, "forbidden outcome")
        ),
    };
    lines.extend(wrapped(look, StyleRole::Late, &stopped, columns));
    lines
}

fn answer(look: Look, search: &Search, findings: &Findings, columns: usize) -> Vec<Line<'static>> {
    let (role, glyph, how_many) = match findings.forbidden {
        0 => (StyleRole::Good, Glyph::Done, "None".to_owned()),
        n => (StyleRole::Bad, Glyph::Failed, thousands(n)),
    };
    let (what, forbidden) = search.forbids();
    let end = if findings.forbidden > 1 { "end" } else { "ends" };
    let left_out = match findings.too_long {
        0 => String::new(),
        n => format!(" {} left out: too many events.", counted(n, "run")),
    };
    // What is not forbidden, and yet no report to rely on.
    let falsely = match findings.counts.of(Kind::FalseFailure) {
        n if n > 0 && findings.forbidden > 0 && !forbidden.contains(&Forbid::Kind(Kind::FalseFailure)) => {
            format!(" {} more end in a false failure.", thousands(n))
        }
        _ => String::new(),
    };
    let sign = look.glyph(glyph);
    let plans = thousands(findings.plans());
    let text = format!("{sign} {how_many} of {plans} fault plans {end} in {what}.{falsely}{left_out}");
    wrapped(look, role, &text, columns)
}

fn progress_bar(look: Look, (done, of): (usize, usize), said: &str, columns: usize) -> Line<'static> {
    let room = columns.saturating_sub(width(said) + 8).min(60);
    let part = (done * 1_000).checked_div(of).unwrap_or(0) as u64;
    let words = Words::new(look).bar(StyleRole::Request, room, part, Glyph::TimerFull, Glyph::TimerEmpty);
    words.say(StyleRole::Text, format!(" {:>3} % {said}", part / 10)).line()
}

/// How many plans came to what, as bars.
fn shares(look: Look, found: &Findings, columns: usize) -> Vec<Line<'static>> {
    let plans = found.plans();
    let room = columns.saturating_sub(NAMES + FIGURES + 1);
    let line = |(kind, count): (Kind, u64)| {
        let Looks { glyph, role, .. } = looks(kind);
        // What is there at all is seen.
        let cells = usize::try_from(count * room as u64 / plans).unwrap_or(room).max(1);
        let fill = look.glyph(if look.ascii { glyph } else { Glyph::Bar }).repeat(cells);
        told(look, kind, format!("{:<1$}", kind.words(), NAMES - 2))
            .say(role, format!("{:>9}", thousands(count)))
            .say(StyleRole::Dim, format!("{:>8}", percent(count, plans)))
            .say(role, format!(" {fill}"))
            .line()
    };
    counts(found).map(line).collect()
}

/// How many plans came to each kind that there is.
fn counts(found: &Findings) -> impl Iterator<Item = (Kind, u64)> {
    Kind::ALL.into_iter().map(|kind| (kind, found.counts.of(kind))).filter(|(_, count)| *count > 0)
}

/// What a finished search ends in: the counterexample in plain words, or what its absence says.
fn end(found: &Findings, effect: &Effect) -> String {
    let Some(smallest) = &found.smallest else {
        let but_for = match found.idle {
            0 => String::new(),
            idle => format!(", but for {} that come to the same run as a smaller one", counted(idle, "plan")),
        };
        return format!(
            "Every fault plan within these bounds was run{but_for}. Beyond them this says nothing: more calls, more \
             faults, or what else may strike a call."
        );
    };
    let plan = smallest.plan.describe();
    let faults = match smallest.plan.len() {
        0 => "With no fault at all".to_owned(),
        1 => format!("One fault is enough: {plan}"),
        n => format!("{n} faults are enough: {plan}"),
    };
    format!("{faults}. {}", effect.say(smallest.kind.meaning()))
}
