//! The challenges: which are done, and what the chosen one asks.
//!
//! ```text
//! │ 14 challenges                                     3 done, 2 as well as can be │ bar
//! │▸✓ One answer too few              │ One answer too few                       │
//! │   It looks before it repeats      │ break it                                 │
//! │ …                                 │ The harness asks again …                 │
//! │ ↓ choose  Enter begin  Esc back                                              │ footer
//! ```

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::lines::{self, Words, columns_in};
use super::{chrome, list, whole};
use crate::challenge::{Challenge, facts};
use crate::model::number::counted;
use crate::sim::simulate;
use crate::tui::app::App;
use crate::tui::theme::{Glyph, Look, StyleRole};

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App) {
    let look = app.look;
    let challenges = app.challenges();
    let all: Vec<(&Challenge, Option<bool>)> = challenges.each().collect();
    let done = all.iter().filter(|(_, done)| done.is_some()).count();
    let at_par = all.iter().filter(|(_, done)| *done == Some(true)).count();
    let well = if at_par < done { format!(", {at_par} as well as can be") } else { String::new() };
    let title = counted(all.len(), "challenge");
    let state = format!("{done} done{well}");
    let body = chrome::page(frame, area, app, &title, &state);
    let [left, right] = chrome::list_and_words(frame, body, look);
    list::draw(frame, left, look, (challenges.choice, all.len()), |n, room| {
        let (challenge, done) = all[n];
        let words = match done {
            Some(true) => Words::new(look).glyph(StyleRole::Good, Glyph::Done),
            Some(false) => Words::new(look).glyph(StyleRole::Good, Glyph::Fresh),
            None => Words::new(look).say(StyleRole::Text, " "),
        };
        let kind = challenge.kind.word();
        let words = words.cut(StyleRole::Text, &format!(" {}", challenge.name), room.saturating_sub(kind.len() + 1));
        words.upto(room - kind.len()).say(StyleRole::Dim, kind)
    });
    let chosen = challenges.chosen();
    let lines = description(look, chosen, columns_in(right));
    whole::below(frame, right, look, &lines, simulate(&chosen.start()).ok().as_ref());
}

fn description(look: Look, challenge: &Challenge, columns: usize) -> Vec<Line<'static>> {
    let say = |role, text: &str| lines::wrapped(look, role, text, columns);
    let mut lines = say(StyleRole::Title, &challenge.name);
    let most = match challenge.faults.get() {
        1 => "one fault".to_owned(),
        n => format!("at most {n} faults"),
    };
    lines.extend(say(StyleRole::Dim, &format!("{}, {most}", challenge.kind.word())));
    lines.extend(say(StyleRole::Text, &challenge.ask));
    if let Some(given) = given(challenge) {
        lines.extend(say(StyleRole::Text, &given));
    }
    lines
}

/// What is left of the run that is to be read; none where a challenge is not to be read.
pub(super) fn given(challenge: &Challenge) -> Option<String> {
    let truth = challenge.truth().filter(|_| challenge.kind == crate::challenge::Kind::Read)?;
    let facts: Vec<String> = facts(&truth).iter().map(ToString::to_string).collect();
    Some(format!("Left behind: {}.", facts.join(", ")))
}
