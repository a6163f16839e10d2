//! The rest of the advice, over as many screens as it needs.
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
use retryscope_core::internal::recipe::fix::FixLine;

use super::{COLUMNS_MAX, prompt, styled};
use crate::frame::annotations::Topic;
use crate::frame::input::ViewInput;
use crate::screens::advice::state::{AdviceState, Page};
use crate::theme::Appearance;
use crate::widgets::lines::{columns_in, paragraph};

/// The title bar and the footer.
const FRAME_ROWS: u16 = 2;

pub(super) fn draw(
    frame: &mut Frame<'_>,
    area: Rect,
    input: &ViewInput<'_>,
    advising: &AdviceState,
    advice: &SpecAdvice,
) {
    let sentences = sentences(advice);
    let shown = on_screen(advising, &sentences, area);
    let control = input.control("Enter", "next page");
    let next = if shown.end < sentences.len() {
        format!("{control} shows more.")
    } else if input.is_seat() {
        format!("{control} shows the recipe.")
    } else {
        format!("{control} shows the recipe. Ctrl-S saves a checklist.")
    };

    let text: Vec<Line<'_>> = shown.flat_map(|index| rows(input.appearance, &sentences, index, area)).collect();
    input.announce_lines(Topic::Result, &text);
    let rest = prompt(frame, area, input.appearance, &next);
    paragraph(frame, rest, &text);
}

/// The first sentence that is left for the next screen, if there is one.
pub(in crate::screens::advice) fn continuation(advising: &AdviceState, screen: Size) -> Option<usize> {
    if advising.page() != Page::Details {
        return None;
    }
    let sentences = sentences(&advising.about_answers(advising.completed_advice()?));
    let body = Rect::new(0, 0, screen.width.min(COLUMNS_MAX), screen.height.saturating_sub(FRAME_ROWS));
    let end = on_screen(advising, &sentences, body).end;
    (end < sentences.len()).then_some(end)
}

fn sentences(advice: &SpecAdvice) -> Vec<FixLine> {
    if advice.results().is_safe() {
        // The first line is the verdict itself, which the previous page has shown. The others state its limits.
        let limits = advice.verdict_lines().into_iter().skip(1).map(FixLine::Remark);
        return advice.fix_outline().into_iter().chain(limits).collect();
    }

    advice.assumptions().describe_failed().into_iter().map(FixLine::Remark).chain(advice.fix_outline()).collect()
}

/// The sentences that fit above the last row of the current screen. There is at least one.
fn on_screen(advising: &AdviceState, sentences: &[FixLine], body: Rect) -> Range<usize> {
    let start = advising.continuations.last().copied().unwrap_or(0).min(sentences.len());
    let mut height = 0;
    for index in start..sentences.len() {
        height += rows(Appearance::default(), sentences, index, body).len();
        if height >= body.height.into() && index > start {
            // A heading stays with its first step.
            let ends_with_heading = index > start + 1 && matches!(sentences[index - 1], FixLine::Heading(_));
            return start..index - usize::from(ends_with_heading);
        }
    }
    start..sentences.len()
}

/// The rows of one sentence. A blank row sets each list of changes apart.
fn rows(appearance: Appearance, sentences: &[FixLine], index: usize, body: Rect) -> Vec<Line<'static>> {
    let previous = index.checked_sub(1).map(|previous| &sentences[previous]);
    let starts_group = matches!(
        (previous, &sentences[index]),
        (None, _) | (_, FixLine::Heading(_)) | (Some(FixLine::Step(_)), FixLine::Remark(_))
    );
    let gap = starts_group.then(Line::default);
    gap.into_iter().chain(styled(appearance, &sentences[index], columns_in(body))).collect()
}
