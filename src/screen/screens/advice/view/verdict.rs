//! The page after the last question: one verdict, the run that proves it, and the first steps of the fix.
//!
//! ```text
//!  Not safe: it can cause a duplicate …                      the verdict
//!  Example: call 1: the response is lost.                    its assumptions, or the cause of the failure
//!     Agent          In flight          Ledger               the run
//!  Your client needs 4 changes:
//!  - Pin the key: save it and the first …                    at most three steps
//!  Enter shows 1 more change.
//! ```

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;
use retryscope_core::internal::advise::SpecAdvice;
use retryscope_core::internal::assumption::if_clause_suffix;
use retryscope_core::internal::recipe::fix::AdviceLine;
use retryscope_core::model::number::counted;

use super::{draw_prompt, fix_for_real_client, wrap_sentence};
use crate::frame::annotations::AnnouncementTopic;
use crate::frame::chrome;
use crate::frame::input::ViewInput;
use crate::screens::advice::state::AdviceState;
use crate::stage::preview;
use crate::stage::scene::Scene;
use crate::theme::Appearance;
use crate::widgets::geometry::DESKTOP_COLUMNS_MIN;
use crate::widgets::lines::{capped_u16, width_inside_margins, write_paragraph};

const STEPS_MAX: usize = 3;
const PROMPT_ROWS: usize = 1;
/// The rows to reserve for the picture of the run. Steps that would take them go to the next page.
const PICTURE_ROWS: usize = 8;
/// A smaller picture is left out.
const PICTURE_ROWS_MIN: u16 = 5;
/// The limit keeps the steps close to the picture on a tall screen.
const PICTURE_ROWS_MAX: u16 = 22;
/// With at least this many spare rows, the picture gets a blank row above and below it.
const SPARE_ROWS_FOR_GAPS: usize = 5;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, state: &AdviceState, advice: &SpecAdvice) {
    let appearance = input.appearance;
    let columns = width_inside_margins(area);
    let is_phone = area.width < DESKTOP_COLUMNS_MIN;
    let (headline, reasons) = verdict(advice, is_phone);
    let headline = if state.answers_include_fix() { format!("Fix applied. {headline}") } else { headline };
    let reasons = wrap_all(appearance, &reasons, columns);
    let fix: Vec<AdviceLine> =
        fix_for_real_client(state, advice).into_iter().filter(|line| !matches!(line, AdviceLine::Remark(_))).collect();
    let rows_with_steps =
        |count| PICTURE_ROWS + wrap_all(appearance, first_steps(&fix, count), columns).len() + PROMPT_ROWS;

    let rows_needed_below = reasons.len() + rows_with_steps(STEPS_MAX);
    let below_headline = chrome::draw_headline(frame, area, appearance, &headline, rows_needed_below);
    let below_reasons = write_paragraph(frame, below_headline, &reasons);

    // List as many steps as leave space for the picture, but at least one.
    let free_rows = usize::from(below_reasons.height);
    let shown_steps = (1..=STEPS_MAX).rev().find(|count| rows_with_steps(*count) <= free_rows).unwrap_or(1);
    let hidden_steps = fix.iter().filter(|line| is_step(line)).count().saturating_sub(shown_steps);
    let steps = wrap_all(appearance, first_steps(&fix, shown_steps), columns);

    let control = input.control_name("Enter", "next page");
    let prompt = match hidden_steps {
        0 => format!("{control} shows the details."),
        more => format!("{control} shows {}.", counted(more, "more change")),
    };
    let above_prompt = draw_prompt(frame, below_reasons, appearance, &prompt);

    let [picture, steps_area] = picture_and_steps_areas(above_prompt, steps.len());
    if let Some(run) = state.example_trace()
        && picture.height >= PICTURE_ROWS_MIN
    {
        preview::draw_at_clock_time(frame, picture, &Scene::at_end_of_run(appearance, run));
    }
    write_paragraph(frame, steps_area, &steps);

    input.announce_to_screen_reader(AnnouncementTopic::Goal, &headline);
    input.announce_lines_to_screen_reader(AnnouncementTopic::Result, reasons.iter().chain(&steps));
}

fn picture_and_steps_areas(area: Rect, step_rows: usize) -> [Rect; 2] {
    let has_gaps = usize::from(area.height) >= PICTURE_ROWS + step_rows + SPARE_ROWS_FOR_GAPS;
    // The empty first part makes the layout put a gap above the picture too.
    let heights = [Constraint::Length(0), Constraint::Max(PICTURE_ROWS_MAX), Constraint::Min(capped_u16(step_rows))];
    let [_, picture, steps] = Layout::vertical(heights).spacing(u16::from(has_gaps)).areas(area);
    [picture, steps]
}

/// The headline, and the lines between it and the picture. The lines are not a fix, and use `AdviceLine` only to choose
/// their style. For example, a `Step` is drawn with a bullet.
fn verdict(advice: &SpecAdvice, is_phone: bool) -> (String, Vec<AdviceLine>) {
    if !advice.results().is_safe() {
        let example = advice
            .simulate_example_failure()
            .map(|failure| AdviceLine::Remark(format!("Example: {}.", failure.describe())));
        return (advice.negative_verdict(), example.into_iter().collect());
    }

    let assumptions = advice.assumptions().relied_on;
    let example = AdviceLine::Remark("In this run, the first response is lost.".to_owned());
    // A single assumption goes into the headline, except on a phone. Otherwise they are listed below it.
    let fits_in_headline = assumptions.is_empty() || (assumptions.len() == 1 && !is_phone);
    if fits_in_headline {
        return (format!("Safe{}.", if_clause_suffix(&assumptions)), vec![example]);
    }
    let conditions = assumptions.iter().map(|assumption| AdviceLine::Step(assumption.sentence()));
    let headline = if assumptions.len() == 1 { "Safe, if this holds:" } else { "Safe, if all of these hold:" };
    (headline.to_owned(), conditions.chain([example]).collect())
}

const fn is_step(line: &AdviceLine) -> bool {
    matches!(line, AdviceLine::Step(_))
}

/// The first `count` steps of a fix, with their headings.
fn first_steps(fix: &[AdviceLine], count: usize) -> &[AdviceLine] {
    let step_indices = (0..fix.len()).filter(|index| is_step(&fix[*index]));
    match step_indices.take(count).last() {
        Some(last) => &fix[..=last],
        None => &[],
    }
}

fn wrap_all(appearance: Appearance, sentences: &[AdviceLine], columns: usize) -> Vec<Line<'static>> {
    sentences.iter().flat_map(|sentence| wrap_sentence(appearance, sentence, columns)).collect()
}
