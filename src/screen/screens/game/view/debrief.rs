//! The top of a game that is solved: the verdict, and then the moves, the cause and the fix.

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::internal::spec::HasSpec as _;

use super::GameInput;
use crate::frame::annotations::Topic;
use crate::frame::chrome;
use crate::model::number::counted;
use crate::screens::game::state::Phase;
use crate::screens::game::words;
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::{LineBuilder, beside, columns_in, lower, paragraph};

/// The width of the longest heading, and a space.
const TEXT_COLUMN: usize = 7;

/// Returns the remaining area. `gap` is the number of blank rows after each part.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, input: &GameInput<'_>, gap: usize) -> Rect {
    let appearance = input.view.appearance;
    let moral = input.state.game().challenge().moral().map_or("", |moral| moral.as_str());
    let headline = format!("{} {} {moral}", appearance.glyph(Glyph::Done), verdict(input));
    input.view.announce(Topic::Result, format!("{} {moral}", verdict(input)).trim_end());
    let rest = chrome::headline(frame, area, appearance, headline.trim_end(), area.height.into());

    let mut lines = Vec::new();
    for (heading, role, text) in paragraphs(input) {
        input.view.announce(Topic::Result, &format!("{heading}: {text}"));
        let heading = LineBuilder::new(appearance).text(StyleRole::Title, heading);
        lines.extend(beside(heading, TEXT_COLUMN, role, &text, columns_in(area)));
    }
    lower(paragraph(frame, lower(rest, gap), &lines), gap)
}

fn verdict(input: &GameInput<'_>) -> String {
    if input.state.phase() == Phase::Proved {
        return "Solved: it is impossible.".to_owned();
    }
    let is_par = input.grade.is_some_and(|grade| grade.at_par);
    format!("Solved with {}{}", counted(input.state.game().tricks(), "trick"), if is_par { ": par!" } else { "." })
}

fn paragraphs(input: &GameInput<'_>) -> Vec<(&'static str, StyleRole, String)> {
    let game = input.state.game();
    if input.state.phase() == Phase::Proved {
        return Vec::from_iter(input.grade.map(|grade| ("Proof", StyleRole::Text, grade.told.clone())));
    }

    let mut paragraphs = vec![("Moves", StyleRole::Text, words::moves(game))];
    if let Some(grade) = input.grade.filter(|grade| !grade.at_par && input.par.is_some()) {
        paragraphs.push(("Par", StyleRole::Late, grade.told.clone()));
    }
    paragraphs.push(("Cause", StyleRole::Text, words::cause(game.trace())));
    if let Some(fix) = input.state.fix() {
        paragraphs.push(("Fix", StyleRole::Good, words::remedy(game.trace().spec(), fix)));
        // These are changes to the service, which the agent does not have to wait for.
        paragraphs.extend((!fix.later.is_empty()).then(|| ("Later", StyleRole::Text, fix.later.join(" "))));
    }
    paragraphs
}
