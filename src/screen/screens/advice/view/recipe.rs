//! The last page of Advice: the recipe as code.

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::internal::lesson::{Step, steps};
use retryscope_core::internal::recipe;
use retryscope_core::lesson::Code;

use crate::explain::code::{CodeLine, CodeView};
use crate::frame::chrome;
use crate::screens::advice::state::AdviceState;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::code;
use crate::widgets::geometry::PHONE_BELOW;
use crate::widgets::lines::{capped_u16, columns_in, paragraph, skip_rows};
use crate::widgets::listing::Listing;
use crate::widgets::text_block::prose;

const RECIPE_HEADLINE: &str = "Pin the key. If the outcome stays unknown, ask a person.";
/// The columns before a line of the recipe: a margin and the number of its step.
const CODE_COLUMN: usize = 5;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, advising: &AdviceState) {
    let condition = advising.completed_advice().and_then(|results| advising.about_answers(results).recipe_condition());
    let headline = condition.unwrap_or(RECIPE_HEADLINE);
    let (outline, steps) = outline(area.width);
    let listing = Listing::new(appearance, &outline, &steps, area.width);
    let rest = chrome::headline(frame, area, appearance, headline, usize::from(listing.boxed_rows()) + 2);
    draw_listing(frame, rest, appearance, &listing);
}

/// The code of the lesson's recipe page, and its numbered steps. On a phone, long lines wrap, so the line number of
/// each step moves down by the rows that were added above it.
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
        step.line = 1 + capped_u16(folded.iter().take(usize::from(step.line) - 1).map(Vec::len).sum());
    }
    code.lines = folded.concat();
    (code, steps)
}

/// Draws the outline with its steps, and the command that writes the real code.
fn draw_listing(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, listing: &Listing<'_>) {
    let next_step = prose(appearance, StyleRole::Text, recipe::NEXT_STEP, columns_in(area));
    let room = area.height.saturating_sub(capped_u16(next_step.len()));
    // The listing spreads out over any rows that it gets.
    let height = room.min(listing.boxed_rows() + 4);
    listing.draw(frame, Rect { height: height.saturating_sub(u16::from(height > listing.boxed_rows())), ..area });
    paragraph(frame, skip_rows(area, height.into()), &next_step);
}
