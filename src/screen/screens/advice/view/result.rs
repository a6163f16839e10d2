//! The pages after the last question: what to change, and the recipe.
//!
//! ```text
//!  Not safe: it can cause a duplicate …                      the verdict
//!  - Example: call 1: the response is lost.                  the run that proves it
//!
//!  Your client needs 2 changes:
//!  - Pin the key: save it and the first …                    the changes
//!
//!  That is safe in all 634 simulated runs. …                 the evidence and its limits
//!  ╭ Outline ──────────────╮                                 the recipe, if there is room
//!  Enter shows the code. …
//! ```

use std::ops::Range;

use ratatui::Frame;
use ratatui::layout::{Rect, Size};
use ratatui::text::Line;
use retryscope_core::internal::advise::SpecAdvice;
use retryscope_core::internal::lesson::{Step, steps};
use retryscope_core::internal::recipe;
use retryscope_core::internal::recipe::fix::FixLine;
use retryscope_core::lesson::Code;

use crate::explain::code::{CodeLine, CodeView};
use crate::frame::annotations::Topic;
use crate::frame::chrome;
use crate::frame::input::ViewInput;
use crate::screens::advice::state::{AdviceState, Page};
use crate::theme::{Appearance, StyleRole};
use crate::widgets::code;
use crate::widgets::geometry::PHONE_BELOW;
use crate::widgets::lines::{self, LineBuilder, columns_in, extent, lower, paragraph};
use crate::widgets::listing::Listing;
use crate::widgets::text_block::prose;

const RECIPE_HEADLINE: &str = "Pin the key. If the outcome stays unknown, ask a person.";
/// The columns before a line of the recipe: a margin and the number of its step.
const CODE_COLUMN: usize = 5;

pub(super) fn draw_advice(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, advising: &AdviceState) {
    let appearance = input.appearance;
    let columns = columns_in(area);
    let Some(advice) = advising.completed_advice().map(|results| advising.about_answers(results)) else {
        let progress = super::progress(appearance, advising, columns);
        input.announce_lines(Topic::Prompt, &progress);
        paragraph(frame, lower(area, 1), &progress);
        return;
    };
    let (headline, sentences) = sentences(&advice);
    let paragraphs: Vec<_> = sentences.iter().map(|sentence| styled(appearance, sentence, columns)).collect();
    input.announce(Topic::Goal, &headline);
    input.announce_lines(Topic::Result, paragraphs.iter().flatten());
    if area.width < PHONE_BELOW {
        let shown = phone_page(advising, &headline, &sentences, area.as_size());
        let next = if shown.end < sentences.len() { "Enter shows more." } else { "Enter shows the recipe." };
        let rest = chrome::headline(frame, area, appearance, &headline, area.height.into());
        paragraph(frame, rest, &paragraphs[shown].concat());
        paragraph(frame, last_rows(area, 1), &lines::wrapped(appearance, StyleRole::Key, next, columns));
        return;
    }

    let saving = if input.is_seat() { "" } else { " Ctrl-S saves the whole checklist." };
    let next = prose(appearance, StyleRole::Text, &format!("Enter shows the recipe.{saving}"), columns);
    let (outline, steps) = outline(area.width);
    let listing = Listing::new(appearance, &outline, &steps, area.width);
    let text_rows = paragraphs.iter().map(Vec::len).sum::<usize>() + 1;
    let rest = chrome::headline(frame, area, appearance, &headline, text_rows + next.len() + 1);

    let room = usize::from(rest.height).saturating_sub(next.len());
    let rest = lower(paragraph(frame, rest, &joined(&sentences, paragraphs, room)), 1);
    let code_rows = outline.lines.iter().filter(|line| !line.text.is_empty()).count();
    // The recipe's steps resend, so they need their condition above them.
    let is_unconditional = advice.recipe_condition().is_none();
    if is_unconditional && listing.boxed_rows() + 3 <= rest.height {
        draw_listing(frame, rest, appearance, &listing);
    } else if is_unconditional && code_rows + next.len() < rest.height.into() {
        let mut outline = outline.clone();
        outline.lines.retain(|line| !line.text.is_empty());
        code::draw(frame, lines::indented(Rect { height: extent(code_rows + 1), ..rest }), appearance, &outline);
        paragraph(frame, last_rows(area, next.len()), &next);
    } else {
        paragraph(frame, last_rows(area, next.len()), &next);
    }
}

/// The first sentence of the advice that is left for a phone's next screen, if there is one.
pub(in crate::screens::advice) fn continuation(advising: &AdviceState, screen: Size) -> Option<usize> {
    /// The title bar and the footer.
    const FRAME_ROWS: u16 = 2;
    if advising.page() != Page::Advice || screen.width >= PHONE_BELOW {
        return None;
    }
    let (headline, sentences) = sentences(&advising.about_answers(advising.completed_advice()?));
    let body = Size { height: screen.height.saturating_sub(FRAME_ROWS), ..screen };
    let end = phone_page(advising, &headline, &sentences, body).end;
    (end < sentences.len()).then_some(end)
}

/// The sentences on a phone's current screen, between the headline and the last row. There is at least one.
fn phone_page(advising: &AdviceState, headline: &str, sentences: &[FixLine], body: Size) -> Range<usize> {
    let columns = usize::from(body.width.saturating_sub(2));
    let start = advising.continuations.last().copied().unwrap_or(0).min(sentences.len());
    let mut rows = lines::wrap(headline, columns.saturating_sub(2)).len();
    for (index, sentence) in sentences.iter().enumerate().skip(start) {
        rows += styled(Appearance::default(), sentence, columns).len();
        if rows >= body.height.into() && index > start {
            // A heading stays with its first step.
            return start..index - usize::from(index > start + 1 && is_heading(&sentences[index - 1]));
        }
    }
    start..sentences.len()
}

pub(super) fn draw_recipe(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, advising: &AdviceState) {
    let condition = advising.completed_advice().and_then(|results| advising.about_answers(results).recipe_condition());
    let headline = condition.unwrap_or(RECIPE_HEADLINE);
    let (outline, steps) = outline(area.width);
    let listing = Listing::new(appearance, &outline, &steps, area.width);
    let rest = chrome::headline(frame, area, appearance, headline, usize::from(listing.boxed_rows()) + 2);
    draw_listing(frame, rest, appearance, &listing);
}

/// The code of the lesson's recipe page, and its numbered steps.
fn outline(columns: u16) -> (CodeView, Vec<Step>) {
    let listing = recipe::outline();
    let mut code = CodeView::own(listing);
    let mut steps = steps(&Code::Own(listing.clone())).to_vec();
    if columns >= PHONE_BELOW {
        return (code, steps);
    }

    let room = usize::from(columns).saturating_sub(CODE_COLUMN);
    let folded: Vec<Vec<CodeLine>> = code.lines.iter().map(|line| code::fold(line, room)).collect();
    for step in &mut steps {
        step.line = 1 + extent(folded.iter().take(usize::from(step.line) - 1).map(Vec::len).sum());
    }
    code.lines = folded.concat();
    (code, steps)
}

/// Draws the outline with its steps, and the command that writes the real code.
fn draw_listing(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, listing: &Listing<'_>) {
    let next_step = prose(appearance, StyleRole::Text, recipe::NEXT_STEP, columns_in(area));
    let room = area.height.saturating_sub(extent(next_step.len()));
    // The listing spreads out over any rows that it gets.
    let height = room.min(listing.boxed_rows() + 4);
    listing.draw(frame, Rect { height: height.saturating_sub(u16::from(height > listing.boxed_rows())), ..area });
    paragraph(frame, lower(area, height.into()), &next_step);
}

fn last_rows(area: Rect, rows: usize) -> Rect {
    lower(area, usize::from(area.height).saturating_sub(rows))
}

/// The headline, and the lines below it.
fn sentences(advice: &SpecAdvice) -> (String, Vec<FixLine>) {
    let mut verdict = advice.verdict_lines().into_iter();
    let headline = verdict.next().unwrap_or_default();
    let details = verdict.map(FixLine::Remark);
    let lines = if advice.results().is_safe() {
        advice.fix_outline().into_iter().chain(details).collect()
    } else {
        details.take(1).chain(advice.fix_outline()).collect()
    };
    (headline, lines)
}

const fn is_change(sentence: &FixLine) -> bool {
    matches!(sentence, FixLine::Step(_))
}

const fn is_heading(sentence: &FixLine) -> bool {
    matches!(sentence, FixLine::Heading(_))
}

fn styled(appearance: Appearance, sentence: &FixLine, columns: usize) -> Vec<Line<'static>> {
    let item = |role, text: &str| {
        lines::beside(LineBuilder::new(appearance).text(StyleRole::Key, "- "), 2, role, text, columns)
    };
    match sentence {
        FixLine::Heading(heading) => lines::wrapped(appearance, StyleRole::Title, &format!("{heading}:"), columns),
        FixLine::Step(step) => item(StyleRole::Title, step),
        FixLine::Remark(remark) => item(StyleRole::Text, remark),
    }
}

/// As many whole paragraphs as fit in `rows`. If all do, blank rows set the changes apart from the evidence.
fn joined(sentences: &[FixLine], paragraphs: Vec<Vec<Line<'static>>>, rows: usize) -> Vec<Line<'static>> {
    let starts_group = |index: usize| {
        let ends_changes = index > 0 && is_change(&sentences[index - 1]) && !is_change(&sentences[index]);
        ends_changes || (index > 0 && is_heading(&sentences[index]))
    };
    let gaps = (0..sentences.len()).filter(|index| starts_group(*index)).count();
    let has_gaps = paragraphs.iter().map(Vec::len).sum::<usize>() + gaps <= rows;
    let mut text = Vec::new();
    for (index, paragraph) in paragraphs.into_iter().enumerate() {
        // A heading needs a row below it.
        if text.len() + paragraph.len() + 2 * usize::from(is_heading(&sentences[index])) > rows {
            break;
        }
        if has_gaps && starts_group(index) {
            text.push(Line::default());
        }
        text.extend(paragraph);
    }
    text
}
