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
//! The game waits for a move at each [stop](retryscope_core::challenge#terms). After a move, the game's state is at the
//! next stop at once, but the stage plays an animation to get there. When the last animation of a solved game is over,
//! [`win`] draws the screen instead.

mod briefing;
mod button_rows;
pub(crate) mod win;

use button_rows::ButtonRows;
use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;
use retryscope_core::challenge::game::{Game, Move, StopReason};
use retryscope_core::challenge::{Grade, Kind, facts};
use retryscope_core::model::Time;
use retryscope_core::trace::MessageId;

use super::state::{GamePhase, GameState};
use super::{buttons, words};
use crate::frame::annotations::AnnouncementTopic;
use crate::frame::chrome;
use crate::frame::input::ViewInput;
use crate::stage::preview;
use crate::stage::scene::Scene;
use crate::theme::StyleRole;
use crate::widgets::geometry::{self, SHORT_TITLES_BELOW};
use crate::widgets::lines::{capped_u16, skip_rows, styled, width_inside_margins, wrap_to_rows, write_paragraph};
use crate::widgets::outcome::effect_count_text;

/// The least height of the body at which blank rows separate its parts.
pub(crate) const HEIGHT_MIN_FOR_GAPS: u16 = 30;
/// A taller body would leave the buttons far from the stage.
const ROWS_MAX: u16 = 48;
/// The prompt keeps this height even if it is shorter, so that the stage stays in place.
const PROMPT_ROWS_MIN: usize = 2;
const PROMPT_ROWS_MAX: usize = 4;

pub(crate) struct GameInput<'a> {
    pub(crate) view: &'a ViewInput<'a>,
    pub(crate) state: &'a GameState,
    pub(crate) title: String,
    /// The fewest tricks that win. `None` until it is known, and if the goal is impossible.
    pub(crate) par: Option<usize>,
    pub(crate) grade: Option<&'a Grade>,
    /// The ledger and reports that the player has to reproduce, in a level that asks for that.
    pub(crate) result_to_reproduce: Option<String>,
    /// A hint, or the progress of a search. It replaces the question.
    pub(crate) notice: Option<(StyleRole, String)>,
}

impl GameInput<'_> {
    /// The time on screen, which is before the game's stop during an animation.
    fn time_on_screen(&self) -> Time {
        self.view.clock.playback_position.map_or_else(|| self.state.game().now(), |position| position.clock_time)
    }
}

pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, input: &GameInput<'_>) {
    let GameInput { view, state, .. } = *input;
    let game = state.game();
    let body = content_area(chrome::draw_title_and_footer(frame, area, view, &input.title, &score(input, area)));
    let level = game.level();
    let goal = &level.ask;
    view.announce_to_screen_reader(AnnouncementTopic::Goal, &format!("{}. Goal: {goal}", input.title));

    let held: Vec<MessageId> = game.held_messages().map(|message| message.id).collect();
    let scene = scene(input, &held);
    let is_animating = view.clock.playback_position.is_some();
    // The final move plays without a prompt or buttons, and the result waits until it has played.
    let is_animating_final_move = game.is_over() && is_animating;
    if state.is_solved() && !is_animating_final_move {
        return win::win_panel(input).draw(frame, body, view, &scene);
    }

    let is_short = body.height < HEIGHT_MIN_FOR_GAPS;
    let gap = u16::from(!is_short);
    let buttons = ButtonRows::new(buttons::available(state), view, body.width);
    let rows = [Constraint::Fill(1), Constraint::Length(buttons.height())];
    let [above_buttons, button_area] = Layout::vertical(rows).spacing(gap).areas(skip_rows(body, gap.into()));
    let below_briefing = briefing::draw(frame, above_buttons, input, is_short);

    let prompt = if is_animating_final_move { Vec::new() } else { prompt(input, width_inside_margins(body)) };
    let rows = [Constraint::Fill(1), Constraint::Length(capped_u16(prompt.len().max(PROMPT_ROWS_MIN)))];
    let [stage, prompt_area] = Layout::vertical(rows).spacing(gap).areas(below_briefing);

    preview::draw_at_clock_time(frame, stage, &scene);
    if !is_animating_final_move {
        buttons.draw(frame, button_area, view);
    }
    // The prompt describes the next stop, so its rows stay blank until the stage has got there.
    if is_animating {
        return;
    }

    // As in `prompt`, a notice replaces the feedback or the defeat.
    let is_result = input.notice.is_none() && (input.grade.is_some() || state.phase() == GamePhase::Lost);
    let topic = if is_result { AnnouncementTopic::Result } else { AnnouncementTopic::Prompt };
    view.announce_lines_to_screen_reader(topic, &prompt);
    let blank_rows = PROMPT_ROWS_MIN.saturating_sub(prompt.len());
    write_paragraph(frame, skip_rows(prompt_area, blank_rows), &prompt);
}

/// The part of a large screen that a challenge uses.
pub(crate) fn content_area(body: Rect) -> Rect {
    geometry::content_area(Rect { height: body.height.min(ROWS_MAX), ..body })
}

/// The right side of the title bar: `tricks ●○  par 1  00:34`.
fn score(input: &GameInput<'_>, area: Rect) -> String {
    let game = input.state.game();
    let tricks_allowed = game.level().rules().move_limit as usize;
    let tricks_left = tricks_allowed.saturating_sub(game.trick_count());
    let tricks = input.view.appearance.trick_marks(game.trick_count(), tricks_left);
    let par = input.par.map_or_else(|| "?".to_owned(), |par| par.to_string());
    let gap = if area.width < SHORT_TITLES_BELOW { " " } else { "  " };
    format!("tricks {tricks}{gap}par {par}{gap}{}", input.time_on_screen())
}

/// The run to draw: a frame of the animation, the result of a finished game, or else the current stop, with any message
/// that awaits a move selected.
fn scene<'a>(input: &GameInput<'a>, held_messages: &'a [MessageId]) -> Scene<'a> {
    let appearance = input.view.appearance;
    let game = input.state.game();
    if let Some(position) = input.view.clock.playback_position {
        let so_far = Scene::of_game(appearance, game.trace(), position.clock_time);
        Scene { animated_at: position.exact_time, picture_end: game.now(), held_messages, ..so_far }
    } else if game.is_over() {
        Scene::of_result(appearance, game.trace())
    } else {
        let selected_message = if let StopReason::MessageInFlight(id) = game.stop_reason() { Some(id) } else { None };
        Scene { selected_message, held_messages, ..Scene::of_game(appearance, game.trace(), game.now()) }
    }
}

/// The text above the buttons: a notice, the grader's feedback, the defeat, or else the question at this stop.
fn prompt(input: &GameInput<'_>, columns: usize) -> Vec<Line<'static>> {
    let appearance = input.view.appearance;
    let wrap = |role, text: &str| styled(appearance, role, wrap_to_rows(appearance, text, columns, PROMPT_ROWS_MAX));
    let game = input.state.game();
    if let Some((role, notice)) = &input.notice {
        return wrap(*role, notice).collect();
    }
    if let Some(Grade { feedback, .. }) = input.grade {
        return wrap(StyleRole::WARNING, feedback).collect();
    }
    if input.state.phase() == GamePhase::Lost {
        return wrap(StyleRole::WARNING, &defeat_message(game)).collect();
    }

    let mut lines: Vec<Line<'static>> = wrap(StyleRole::Title, &words::question(game)).collect();
    // The first trick on offer that is new to the player gets a line such as "New trick: …".
    let introduction = game.legal_moves().into_iter().find_map(|offered| match offered {
        Move::Trick(trick) if input.state.is_new(trick) => words::trick_introduction(trick),
        _ => None,
    });
    if let Some(introduction) = introduction {
        lines.extend(wrap(StyleRole::Hint, introduction));
    }
    lines
}

/// For example: "Not this time: 1 charge. You made no trick."
fn defeat_message(game: &Game) -> String {
    let trace = game.trace();
    let level = game.level();
    let must_reproduce_result = level.kind == Kind::Read;
    // A player who must reproduce a result can miss it with the right count, so list all facts of the run.
    let result = if must_reproduce_result {
        facts(trace).iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
    } else {
        effect_count_text(trace)
    };
    // A near miss says how close the player came: "Request 2 arrived 5 s before the key expired."
    let reason = match words::result::near_miss(trace) {
        Some(near_miss) => near_miss,
        None if game.trick_count() == 0 => "You made no trick.".to_owned(),
        None => String::new(),
    };
    format!("Not this time: {result}. {reason}").trim_end().to_owned()
}
