//! A game: the goal, the code and the deadlines, the stage, and the question with its buttons.
//!
//! ```text
//! ─ 2 Break the lookup ─────────────────────── tricks ●○  par 1  00:34 ─
//!  Make acme pay twice, although the agent checks the ledger first.        goal
//!    send(args)  # waits 30 s          │ ◷ 01:01 the agent times out       briefing
//!  ▸ if lookup(args): return …         │
//!        ╭ Agent ──────╮   In flight   ╭ Ledger ──────╮                    stage
//!  Lookup result 1 is on its way back. What happens to it?                 prompt
//!  Enter deliver   1 lose   2 hold   3 release request 1   u undo          buttons
//! ```
//!
//! After a win, the verdict replaces the goal, and the moves, the cause and the fix replace the briefing.

mod briefing;
mod button_rows;
mod debrief;

use button_rows::ButtonRows;
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;
use retryscope_core::internal::challenge::{Game, Move, Stop};

use super::state::{GameState, Phase};
use super::words;
use crate::challenge::{Grade, Kind, facts};
use crate::frame::annotations::Topic;
use crate::frame::chrome;
use crate::frame::input::ViewInput;
use crate::stage::preview;
use crate::stage::scene::Scene;
use crate::theme::StyleRole;
use crate::widgets::geometry::{self, NARROW};
use crate::widgets::lines::{columns_in, extent, lower, paragraph, styled, wrap_to_rows};
use crate::widgets::outcome::charged;

/// The height of the body from which blank rows separate its parts.
const ROOMY_FROM: u16 = 30;
/// A taller body would leave the buttons far from the stage.
const ROWS_MAX: u16 = 48;
/// The prompt keeps this height even if it is shorter, so that the stage stays in place.
const PROMPT_ROWS: usize = 2;
const PROMPT_ROWS_MAX: usize = 4;

pub(crate) struct GameInput<'a> {
    pub(crate) view: &'a ViewInput<'a>,
    pub(crate) state: &'a GameState,
    pub(crate) title: String,
    /// `None` until it is known, and if the goal is impossible.
    pub(crate) par: Option<usize>,
    pub(crate) grade: Option<&'a Grade>,
    /// The ledger and reports that a diagnosis has to reproduce.
    pub(crate) target: Option<String>,
    /// A hint, or the progress of a search. It replaces the question.
    pub(crate) notice: Option<(StyleRole, String)>,
}

pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, input: &GameInput<'_>) {
    let body = content(chrome::page(frame, area, input.view, &input.title, &score(input, area)));
    let gap = usize::from(body.height >= ROOMY_FROM);

    input
        .view
        .announce(Topic::Goal, &format!("{}. Goal: {}", input.title, input.state.game().challenge().challenge().ask));
    let buttons = ButtonRows::at_bottom_of(body, input.state, input.view);
    buttons.draw(frame, input.view);
    let rest = Rect { height: buttons.top().saturating_sub(body.y + extent(gap)), ..body };
    if input.state.is_solved() {
        let stage = debrief::draw(frame, lower(rest, gap), input, gap);
        return draw_stage(frame, stage, input);
    }

    let rest = briefing::draw(frame, lower(rest, gap), input, gap);
    let prompt = prompt(input, columns_in(body));
    let is_result = input.notice.is_none() && (input.grade.is_some() || input.state.phase() == Phase::Lost);
    input.view.announce_lines(if is_result { Topic::Result } else { Topic::Prompt }, &prompt);
    let stage = Rect { height: rest.height.saturating_sub(extent(prompt.len().max(PROMPT_ROWS) + gap)), ..rest };
    draw_stage(frame, stage, input);
    paragraph(frame, lower(rest, usize::from(rest.height).saturating_sub(prompt.len())), &prompt);
}

fn content(body: Rect) -> Rect {
    geometry::content(Rect { height: body.height.min(ROWS_MAX), ..body })
}

/// The right side of the title bar: `tricks ●○  par 1  00:34`.
fn score(input: &GameInput<'_>, area: Rect) -> String {
    let game = input.state.game();
    let left = (game.challenge().rules().moves as usize).saturating_sub(game.tricks());
    let tricks = input.view.appearance.tricks(game.tricks(), left);
    let par = input.par.map_or_else(|| "?".to_owned(), |par| par.to_string());
    let gap = if area.width < NARROW { " " } else { "  " };
    format!("tricks {tricks}{gap}par {par}{gap}{}", game.now())
}

fn draw_stage(frame: &mut Frame<'_>, area: Rect, input: &GameInput<'_>) {
    let appearance = input.view.appearance;
    let game = input.state.game();
    let held: Vec<_> = game.held().map(|message| message.id).collect();
    let scene = if let Some(position) = input.view.clock.position {
        let until = if game.is_over() { game.trace().end() } else { game.now() };
        Scene { motion: position.motion, until, held: &held, ..Scene::of_game(appearance, game.trace(), position.at) }
    } else if game.is_over() {
        let scene = Scene::whole(appearance, game.trace());
        let centre = scene.world.ledger.iter().rfind(|charge| charge.nth > 1).map(|duplicate| duplicate.at);
        Scene { centre, ..scene }
    } else {
        let marked = if let Stop::Message(id) = game.stop() { Some(id) } else { None };
        Scene { marked, held: &held, ..Scene::of_game(appearance, game.trace(), game.now()) }
    };
    preview::draw_current(frame, area, &scene);
}

fn prompt(input: &GameInput<'_>, columns: usize) -> Vec<Line<'static>> {
    let appearance = input.view.appearance;
    let text = |role, text: &str| styled(appearance, role, wrap_to_rows(appearance, text, columns, PROMPT_ROWS_MAX));
    let game = input.state.game();
    if let Some((role, notice)) = &input.notice {
        return text(*role, notice).collect();
    }
    if let Some(grade) = input.grade {
        return text(StyleRole::Late, &grade.told).collect();
    }
    if input.state.phase() == Phase::Lost {
        return text(StyleRole::Late, &defeat(game)).collect();
    }

    let mut lines: Vec<Line<'static>> = text(StyleRole::Title, &words::question(game)).collect();
    let new_trick = game.moves().into_iter().find_map(|made| match made {
        Move::Trick(trick) if input.state.is_new(trick) => Some(trick),
        _ => None,
    });
    if let Some(trick) = new_trick {
        lines.extend(text(StyleRole::Honest, &words::introduction(trick)));
    }
    lines
}

fn defeat(game: &Game) -> String {
    let trace = game.trace();
    let result = if game.challenge().challenge().kind == Kind::Read {
        facts(trace).iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
    } else {
        charged(trace)
    };
    let reason = words::near_miss(trace).or_else(|| (game.tricks() == 0).then(|| "You made no trick.".to_owned()));
    format!("Not this time: {result}. {}", reason.unwrap_or_default()).trim_end().to_owned()
}
