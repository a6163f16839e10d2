//! Other deliveries of one message, and the selected one beside the original run.
//!
//! ```text
//!   If request 1 arrives on time, the ledger holds 1 charge instead of 2.
//!  What if request 1…           ╭ This run ──────╮╭ What if ───────╮
//! ▸arrives on time       00:00  │ ●━┓ no key     ││ ●─╮ no key     │
//!    ✓ 1 charge          00:02  │   ┃ delayed    ││   ╰─────▶ ch_1 │
//! ```

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;
use retryscope_core::internal::what_if::delay_in;
use retryscope_core::internal::{caveat, names};
use retryscope_core::sim::alternatives::Alternative;
use retryscope_core::trace::{Report, Tally, Trace};

use super::draw_beside_list;
use crate::explain::wording;
use crate::frame::input::ViewInput;
use crate::keys::Action;
use crate::runs::message_faults::{WhatIf, changes_outcome};
use crate::stage::comparison;
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::lines::{LineBuilder, best_fit, capped_u16, join_values, skip_rows, write_all};
use crate::widgets::list;
use crate::widgets::outcome::label_with_caveat;

/// The width of the list of options, as a share of the screen between these limits.
const LIST_COLUMNS: std::ops::RangeInclusive<u16> = 26..=34;

pub(super) fn draw(frame: &mut Frame<'_>, body: Rect, input: &ViewInput<'_>, what_if: &WhatIf) {
    let Some(runs) = &what_if.runs else { return };
    let is_idle = !what_if.alternatives.iter().flatten().any(|option| changes_outcome(input.trace(), option));
    let sentence = if is_idle && what_if.messages.len() > 1 {
        format!("{} selects another message.", input.control("Tab", "messages"))
    } else {
        comparison::identical(input, runs)
    };
    let body = comparison::draw_text(frame, body, input, &headline(input.trace(), what_if, is_idle), &[sentence], None);

    let list_columns = (body.width / 3).clamp(*LIST_COLUMNS.start(), *LIST_COLUMNS.end()) - 1;
    let scenes = runs.traces().map(|trace| comparison::scene(input, trace)).collect();
    let options = draw_beside_list(frame, body, list_columns, scenes);
    draw_options(frame, options, input, what_if);
}

fn selected_name(trace: &Trace, what_if: &WhatIf) -> String {
    what_if.in_flight().map(|message| wording::message_name(trace, message)).unwrap_or_default()
}

/// What the selected option changes. `is_idle` says that no option changes the outcome.
fn headline(trace: &Trace, what_if: &WhatIf, is_idle: bool) -> String {
    let name = selected_name(trace, what_if);
    let option = match (&what_if.alternatives, what_if.chosen()) {
        (Err(error), _) => return error.to_string(),
        (Ok(_), Some(option)) if !is_idle => option,
        (Ok(_), _) => return format!("None of these options for {name} changes the outcome."),
    };
    let scenario = trace.scenario();
    let effect = scenario.task.effect();
    let [before, after] = [trace.tally(), option.tally].map(|tally| tally.charged_each(scenario));
    let change = match (&before[..], &after[..]) {
        _ if !changes_outcome(trace, option) => "the outcome is the same".to_owned(),
        _ if before == after => format!("the report is \"{}\"", reports(&option.tally, trace)),
        ([before], [after]) => format!("the ledger holds {} instead of {before}", effect.counted(*after)),
        _ => format!("the tasks have {}", effect.counted_each(&after)),
    };
    format!("If {name} {}, {change}.", option.words)
}

fn reports(tally: &Tally, trace: &Trace) -> String {
    join_values(
        tally.said(trace.scenario()).into_iter().map(|report| report.map_or("none", names::of_report).to_owned()),
    )
}

/// Draws each option with its outcome below it.
fn draw_options(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, what_if: &WhatIf) {
    let Ok(options) = &what_if.alternatives else { return };
    let appearance = input.appearance;
    let columns = usize::from(area.width).saturating_sub(1);
    let name = selected_name(input.trace(), what_if);
    let ellipsis = appearance.glyph(Glyph::Ellipsis);
    let heading = best_fit(appearance, &[format!("What if {name}{ellipsis}"), format!("{name}{ellipsis}")], columns);
    let mut lines = vec![Line::styled(format!(" {heading}"), appearance.style(StyleRole::Title))];

    // An option takes two rows, and a blank one above them if all options have room for that.
    let is_spaced = area.height > 3 * capped_u16(options.len());
    let option_rows = 2 + u16::from(is_spaced);
    for index in list::window(what_if.alternative, options.len(), skip_rows(area, 1).height / option_rows) {
        let is_selected = index == what_if.alternative;
        let style = if is_selected { appearance.filled(StyleRole::Key) } else { appearance.style(StyleRole::Text) };
        let delay = what_if.in_flight().and_then(|message| delay_in(input.trace(), message, &options[index]));
        let mut forms = vec![options[index].words.clone()];
        forms.extend(delay.map(|delay| format!("takes {}", delay.human())));
        let words = best_fit(appearance, &forms, columns - 2);

        if is_spaced {
            lines.push(Line::default());
        }
        let rows = Rect { height: 2, ..skip_rows(area, lines.len()) }.intersection(area);
        input.add_target(rows, if is_selected { Action::Open } else { Action::Nth(index) });
        lines.push(LineBuilder::list_row(appearance, is_selected).styled_text(format!(" {words} "), style).line());
        lines.push(outcome(appearance, input.trace(), &options[index], columns));
    }
    write_all(frame, area, lines);
}

fn outcome(appearance: Appearance, trace: &Trace, option: &Alternative, columns: usize) -> Line<'static> {
    let scenario = &option.scenario;
    let count = scenario.task.effect().counted_each(&option.tally.charged_each(scenario));
    let report = reports(&option.tally, trace);
    let is_completed = option.tally.said(trace.scenario()).iter().all(|said| *said == Some(Report::Completed));
    let texts = if is_completed { vec![count] } else { vec![format!("{count}, {report}"), count] };
    let text = best_fit(appearance, &texts, columns.saturating_sub(4));
    let kind = option.run.as_deref().unwrap_or(trace).worst();
    let caveat = caveat::of_run(option.run.as_deref().unwrap_or(trace));
    let label = label_with_caveat(appearance, kind, caveat, text);
    LineBuilder::new(appearance).pad_to(3).append(label).line()
}
