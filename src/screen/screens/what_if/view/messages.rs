//! The "What if" screen for one message. It lists the message's *options* (`Alternative`), such as "arrives on time" or
//! "is lost", and shows the selected option's run beside the original run.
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
use retryscope_core::judgement::caveat;
use retryscope_core::sim::alternatives::Alternative;
use retryscope_core::trace::{Report, Tally, Trace, names};

use super::draw_runs;
use crate::explain::wording;
use crate::frame::input::ViewInput;
use crate::keys::Action;
use crate::runs::message_faults::has_unintended_effect;
use crate::runs::message_faults::{MessageFaults, changes_outcome};
use crate::stage::comparison;
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::lines::{LineBuilder, best_fit, capped_u16, join_values, skip_rows, write_all};
use crate::widgets::list;
use crate::widgets::outcome::label_with_caveat;

/// The list of options and its divider take a third of the screen, within these limits.
const LIST_COLUMNS_MIN: u16 = 26;
const LIST_COLUMNS_MAX: u16 = 34;
const DIVIDER_COLUMNS: u16 = 1;
const OUTCOME_INDENT: usize = 3;

pub(super) fn draw(frame: &mut Frame<'_>, body: Rect, input: &ViewInput<'_>, what_if: &MessageFaults) {
    let runs = &what_if.runs;
    let sentence = if !any_option_changes_outcome(input.trace(), what_if) && what_if.messages.len() > 1 {
        let key_or_button = input.control_name("Tab", "messages");
        format!("{key_or_button} selects another message.")
    } else {
        comparison::identical_until_sentence(input, runs)
    };
    let remark = None;
    let body = comparison::draw_text(frame, body, input, runs, &headline(input.trace(), what_if), &[sentence], remark);

    let list_columns = (body.width / 3).clamp(LIST_COLUMNS_MIN, LIST_COLUMNS_MAX) - DIVIDER_COLUMNS;
    let scenes = runs.traces().map(|trace| comparison::scene(input, trace)).collect();
    let list_area = draw_runs(frame, body, input, list_columns, scenes).area_left_for_list;
    draw_options(frame, list_area, input, what_if);
}

fn selected_message_name(trace: &Trace, what_if: &MessageFaults) -> String {
    what_if.selected_message().map_or_default(|message| wording::message_name(trace, message))
}

fn any_option_changes_outcome(trace: &Trace, what_if: &MessageFaults) -> bool {
    what_if.alternatives.as_ref().is_ok_and(|options| options.iter().any(|option| changes_outcome(trace, option)))
}

/// Says what the selected option changes.
fn headline(trace: &Trace, what_if: &MessageFaults) -> String {
    if let Err(error) = &what_if.alternatives {
        return error.to_string();
    }

    let message = selected_message_name(trace, what_if);
    match what_if.selected_alternative() {
        Some(option) if any_option_changes_outcome(trace, what_if) => {
            format!("If {message} {}, {}.", option.words, consequence(trace, option))
        }
        _ => format!("None of these options for {message} changes the outcome."),
    }
}

fn consequence(trace: &Trace, option: &Alternative) -> String {
    if !changes_outcome(trace, option) {
        return "the outcome is the same".to_owned();
    }

    // These lists have a count for each task. Most scenarios have a single task.
    let scenario = trace.scenario();
    let counts_before = trace.tally().charged_each(scenario);
    let counts_after = option.tally.charged_each(scenario);
    let is_unintended = has_unintended_effect(trace, &option.tally);
    if counts_before == counts_after && is_unintended != has_unintended_effect(trace, &trace.tally()) {
        let is = if is_unintended { "is not" } else { "is" };
        return format!("the {} {is} the intended one", scenario.task.effect().noun);
    }
    if counts_before == counts_after {
        return format!("the report is \"{}\"", joined_reports(&option.tally, trace));
    }

    let effect = scenario.task.effect();
    match (counts_before.as_slice(), counts_after.as_slice()) {
        ([before], [after]) => format!("the ledger holds {} instead of {before}", effect.counted(*after)),
        _ => format!("the operations have {}", wording::counts_per_operation(effect, &counts_after)),
    }
}

/// The agents' reports, such as `completed`, or `completed / none` if two agents differ.
fn joined_reports(tally: &Tally, trace: &Trace) -> String {
    let reports = tally.reports_per_agent(trace.scenario());
    join_values(reports.into_iter().map(|report| report.map_or("none", names::status_word).to_owned()))
}

/// Draws each option with its outcome below it.
fn draw_options(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, what_if: &MessageFaults) {
    let Ok(options) = &what_if.alternatives else { return };
    let appearance = input.appearance;
    // The first column is for the selection's marker.
    let columns = usize::from(area.width).saturating_sub(1);
    let name = selected_message_name(input.trace(), what_if);
    let ellipsis = appearance.glyph(Glyph::Ellipsis);
    let heading = best_fit(appearance, &[format!("What if {name}{ellipsis}"), format!("{name}{ellipsis}")], columns);
    let mut lines = vec![Line::styled(format!(" {heading}"), appearance.style(StyleRole::Title))];

    // An option takes two rows, and a blank one above them if all options have room for that.
    let is_spaced = area.height > 3 * capped_u16(options.len());
    let rows_per_option = if is_spaced { 3 } else { 2 };
    let visible_option_count = skip_rows(area, 1).height / rows_per_option;
    let selected_index = what_if.alternative;
    for index in list::visible_range(selected_index, options.len(), visible_option_count) {
        let is_selected = index == selected_index;
        let style =
            if is_selected { appearance.filled(StyleRole::Highlight) } else { appearance.style(StyleRole::Text) };

        // An option that delays the message also has a short form, such as "takes 90 s".
        let delay = what_if.selected_message().and_then(|message| options[index].delay_of(input.trace(), message));
        let mut forms = vec![options[index].words.clone()];
        forms.extend(delay.map(|delay| format!("takes {}", delay.human())));
        // The words have a space on each side.
        let words = best_fit(appearance, &forms, columns - 2);

        if is_spaced {
            lines.push(Line::default());
        }
        let option_area = Rect { height: 2, ..skip_rows(area, lines.len()) }.intersection(area);
        input.add_click_target(option_area, if is_selected { Action::Open } else { Action::Nth(index) });
        lines.push(LineBuilder::list_row(appearance, is_selected).styled_text(format!(" {words} "), style).into_line());
        lines.push(outcome_line(appearance, input.trace(), &options[index], columns));
    }
    write_all(frame, area, lines);
}

/// The line below an option: its count, and its report unless that is the usual "completed".
fn outcome_line(appearance: Appearance, trace: &Trace, option: &Alternative, columns: usize) -> Line<'static> {
    let scenario = &option.scenario;
    let count = wording::counts_per_operation(scenario.task.effect(), &option.tally.charged_each(scenario));
    let report = joined_reports(&option.tally, trace);
    let is_completed =
        option.tally.reports_per_agent(trace.scenario()).iter().all(|report| *report == Some(Report::Completed));
    let texts = if is_completed { vec![count] } else { vec![format!("{count}, {report}"), count] };
    let text = best_fit(appearance, &texts, columns.saturating_sub(OUTCOME_INDENT + 1));

    // One option may be the delivery that the message already has. Its run is the original one.
    let run = option.run.as_deref().unwrap_or(trace);
    let label = label_with_caveat(appearance, run.worst(), caveat::of_run(run), text);
    LineBuilder::new(appearance).pad_to(OUTCOME_INDENT).append(label).into_line()
}
