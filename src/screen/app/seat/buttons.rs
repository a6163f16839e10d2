//! The buttons of a seat's web page, which replace the keyboard on a phone.
//!
//! The large *main* buttons come first: the moves of a game or the settings of a fix, and then the screen's own keys.
//! The *bottom row* has keys such as undo, hint and back. If a key is unavailable, a main button is left out,
//! but a button of the bottom row stays in its place, disabled.
//!
//! The buttons also protect against an accidental double tap. If the first tap wins a level, the buttons change at
//! once, and the second tap lands on a new button. If that button were "next", the player would never see the result.
//! So "next" is put after the level's other buttons, and the last move of a game stays in its place, disabled.

use super::SeatInput;
use crate::app::{App, EscapeEffect, PlaceView};
use crate::keys::buttons::{ADVICE_PAGES, KeyButton, REPLAY};
use crate::keys::{self, Action, Context};
use crate::screens::challenges::settings::FixSetting;
use crate::screens::game;
use crate::screens::game::buttons::GameButton;
use crate::screens::game::state::GameState;

#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "camelCase")]
pub struct SeatButton {
    /// The name of the key that it presses, such as `Esc`, or of the setting that it changes.
    pub caption: String,
    pub label: String,
    /// What a press sends.
    pub input: SeatInput,
    /// Whether it is among the large buttons.
    pub is_main: bool,
    /// Whether it is highlighted as the next step.
    pub is_suggested: bool,
    pub is_enabled: bool,
}

impl SeatButton {
    fn from_game_button(button: &GameButton) -> Self {
        Self { is_suggested: button.action == Action::PageForward, ..Self::main(&button.key, &button.label) }
    }

    fn main(key: &str, label: &str) -> Self {
        let input = SeatInput::Key(key.to_owned());
        Self {
            caption: key.to_owned(),
            label: label.to_owned(),
            input,
            is_main: true,
            is_suggested: false,
            is_enabled: true,
        }
    }
}

pub(super) fn for_screen(app: &App) -> Vec<SeatButton> {
    let context = app.context_for_input();
    // The keys that get a button on this screen.
    let screen_keys = match context {
        Context::Advice if app.shows_advice_result() => ADVICE_PAGES,
        Context::Run if app.is_watching_replay() => REPLAY,
        _ => keys::buttons::for_context(context),
    };

    let mut buttons = match context {
        // The player is fixing an agent by changing its settings.
        Context::FixIt => setting_buttons(app),
        // The fix has worked. `after_fix` starts with "next", so reverse it to put "next" last.
        Context::FixSolved => game::buttons::after_fix().iter().rev().map(SeatButton::from_game_button).collect(),
        _ => app.visible_game_state().map(|state| game_buttons(state, screen_keys.bottom_row)).unwrap_or_default(),
    };
    let main_keys = screen_keys.main.iter().map(|button| key_button(app, context, button));
    buttons.extend(main_keys.filter(|button| button.is_enabled));
    buttons.extend(
        screen_keys.bottom_row.iter().map(|button| SeatButton { is_main: false, ..key_button(app, context, button) }),
    );

    // Avoid two buttons that both say "levels". Esc leads to the levels only if it has no overlay to close first.
    let escape_leads_to_levels =
        app.overlay.is_none() && app.escape_effect() == Some(EscapeEffect::Back(PlaceView::Levels));
    if escape_leads_to_levels {
        let levels_key = keys::key_of(Action::Challenges);
        buttons.retain(|button| Some(button.caption.as_str()) != levels_key);
    }
    buttons
}

/// A key's button. Its label says what the key will do now.
fn key_button(app: &App, context: Context, (key, usual_label): &KeyButton) -> SeatButton {
    let action = keys::binding_of_key(context, key).map(|binding| binding.action);
    let is_enabled = action.is_some_and(|action| is_available(app, action));
    let label = match action {
        Some(Action::Close) => escape_label(app).unwrap_or(usual_label),
        Some(Action::Play) if app.player.playing => "pause",
        _ => usual_label,
    };
    SeatButton { is_enabled, ..SeatButton::main(key, label) }
}

fn is_available(app: &App, action: Action) -> bool {
    // The buttons of an overlay, such as the help, always work. The checks below are for the screen that it covers.
    if app.overlay.is_some() {
        return true;
    }
    let has_nowhere_to_go = action == Action::Close && app.escape_effect().is_none();
    !has_nowhere_to_go && app.refusal_reason(action).is_none()
}

/// A more specific label for Esc. `None` keeps the button's usual label.
fn escape_label(app: &App) -> Option<&'static str> {
    if app.overlay.is_some() || app.active_key_context() == Context::Typing {
        return None;
    }
    match app.escape_effect()? {
        EscapeEffect::Back(PlaceView::Levels) => Some("levels"),
        EscapeEffect::StopGrading => Some("stop"),
        _ => None,
    }
}

/// The buttons of a game, without those that the bottom row already has.
fn game_buttons(state: &GameState, bottom_row: &[KeyButton]) -> Vec<SeatButton> {
    let mut moves = game::buttons::available(state);
    moves.retain(|button| bottom_row.iter().all(|(key, _)| *key != button.key));
    // Put "next" last.
    moves.sort_by_key(|button| button.action == Action::PageForward);

    let mut buttons: Vec<SeatButton> = moves.iter().map(SeatButton::from_game_button).collect();
    // If the game is over, its last move keeps its place, and catches a second tap. That is needed only if another
    // button would take the place.
    if let Some((index, final_move)) = game::buttons::final_move_button(state)
        && index < buttons.len()
    {
        buttons.insert(index, SeatButton { is_enabled: false, ..SeatButton::from_game_button(&final_move) });
    }
    buttons
}

fn setting_buttons(app: &App) -> Vec<SeatButton> {
    let challenge = app.challenges().selected_spec();
    let button = |(row, setting): (usize, FixSetting)| SeatButton {
        input: SeatInput::Setting(row),
        ..SeatButton::main(setting.name(), &setting.value_in(challenge, app.spec()).short_label())
    };
    FixSetting::offered_by(challenge).into_iter().enumerate().map(button).collect()
}
