//! The Advice screen says whether the user's client retries safely, and its Details page explains that verdict. If the
//! sentences do not fit, Enter shows the next screenful.
//!
//! ```text
//!  It wrongly assumes that a request without …               the assumptions
//!
//!  Your client needs 2 changes:
//!  - Pin the key: save it and the first …                    all changes
//!
//!  With these changes it is safe in all …                    the evidence and its limits
//!  Enter shows the recipe.
//! ```

use std::ops::Range;

use ratatui::Frame;
use ratatui::layout::{Rect, Size};
use ratatui::text::Line;
use retryscope_core::internal::advise::SpecAdvice;
use retryscope_core::internal::recipe::fix::AdviceLine;

use super::{COLUMNS_MAX, draw_prompt, fix_for_real_client, wrap_sentence};
use crate::frame::annotations::AnnouncementTopic;
use crate::frame::input::ViewInput;
use crate::screens::advice::state::{AdviceState, Page};
use crate::theme::Appearance;
use crate::widgets::lines::{width_inside_margins, write_paragraph};

/// The title bar and the footer.
const FRAME_ROWS: u16 = 2;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, state: &AdviceState, advice: &SpecAdvice) {
    let sentences = sentences(state, advice);
    let shown = visible_sentences(state, &sentences, area);
    let control = input.control_name("Enter", "next page");
    let prompt = if shown.end < sentences.len() {
        format!("{control} shows more.")
    } else if input.is_seat() {
        format!("{control} shows the recipe.")
    } else {
        format!("{control} shows the recipe. Ctrl-S saves a checklist.")
    };

    let text: Vec<Line<'_>> =
        shown.flat_map(|index| sentence_rows(input.appearance, &sentences, index, area)).collect();
    input.announce_lines_to_screen_reader(AnnouncementTopic::Result, &text);
    let above_prompt = draw_prompt(frame, area, input.appearance, &prompt);
    write_paragraph(frame, above_prompt, &text);
}

/// The index of the first sentence that does not fit on the current screen. `None` if no more details follow.
pub(in crate::screens::advice) fn first_sentence_of_next_screenful(state: &AdviceState, screen: Size) -> Option<usize> {
    if state.page() != Page::Details {
        return None;
    }
    let sentences = sentences(state, &state.completed_spec_advice()?);
    let body = Rect::new(0, 0, screen.width.min(COLUMNS_MAX), screen.height.saturating_sub(FRAME_ROWS));
    let end = visible_sentences(state, &sentences, body).end;
    (end < sentences.len()).then_some(end)
}

fn sentences(state: &AdviceState, advice: &SpecAdvice) -> Vec<AdviceLine> {
    if state.answers_include_fix() {
        // The outline also says what the changes achieve, and what was not tested.
        return fix_for_real_client(state, advice);
    }
    if advice.results().is_safe() {
        // The first line is the verdict itself, which the previous page has shown. The others state its limits.
        let limits = advice.verdict_lines().into_iter().skip(1).map(AdviceLine::Remark);
        // If there is nothing to fix, the outline is just "No changes are needed."
        return advice.fix_outline().into_iter().chain(limits).collect();
    }

    let wrong_assumptions = advice.assumptions().describe_failed().into_iter().map(AdviceLine::Remark);
    wrong_assumptions.chain(advice.fix_outline()).collect()
}

/// The sentences that fit above the last row of the current screen. There is at least one.
fn visible_sentences(state: &AdviceState, sentences: &[AdviceLine], body: Rect) -> Range<usize> {
    let start = state.first_visible_detail().min(sentences.len());
    let mut height = 0;
    for index in start..sentences.len() {
        // The rows are only counted here, so any appearance will do.
        height += sentence_rows(Appearance::default(), sentences, index, body).len();
        let reaches_prompt_row = height >= body.height.into();
        if reaches_prompt_row && index > start {
            // A heading moves to the next screen with its first step, unless that would leave this screen empty.
            let ends_with_heading = matches!(sentences[index - 1], AdviceLine::Heading(_));
            let fitting_count = index - start;
            let end = if ends_with_heading && fitting_count > 1 { index - 1 } else { index };
            return start..end;
        }
    }
    start..sentences.len()
}

/// The rows of one sentence. A blank row sets each list of changes apart.
fn sentence_rows(appearance: Appearance, sentences: &[AdviceLine], index: usize, body: Rect) -> Vec<Line<'static>> {
    let sentence = &sentences[index];
    let starts_group = index == 0
        || match sentence {
            AdviceLine::Heading(_) => true,
            AdviceLine::Remark(_) => matches!(sentences[index - 1], AdviceLine::Step(_)),
            AdviceLine::Step(_) => false,
        };

    let mut rows = wrap_sentence(appearance, sentence, width_inside_margins(body));
    if starts_group {
        rows.insert(0, Line::default());
    }
    rows
}
