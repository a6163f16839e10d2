//! The buttons of a seat's web page, which replace the keyboard on a phone.
//!
//! The large *main* buttons come first: the moves of a game or the settings of a fix, and then the screen's own keys.
//! The *bottom row* has keys such as undo, hint and back. If a key is unavailable, a main button is left out,
//! but a button of the bottom row stays in its place, disabled.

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
    /// Its key, or the name of its setting.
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
    let groups = match context {
        Context::Advice if app.shows_advice_result() => ADVICE_PAGES,
        Context::Run if app.is_watching_replay() => REPLAY,
        _ => keys::buttons::for_context(context),
    };

    let mut buttons = match context {
        Context::FixIt => setting_buttons(app),
        // The order is reversed so that "next" comes last. A double tap could otherwise hit it, and skip the result.
        Context::FixSolved => game::buttons::after_fix().iter().rev().map(SeatButton::from_game_button).collect(),
        _ => app.visible_game_state().map(|state| game_buttons(state, groups.bottom_row)).unwrap_or_default(),
    };
    let main_keys = groups.main.iter().map(|button| key_button(app, context, button));
    buttons.extend(main_keys.filter(|button| button.is_enabled));
    buttons.extend(
        groups.bottom_row.iter().map(|button| SeatButton { is_main: false, ..key_button(app, context, button) }),
    );

    if app.overlay.is_none() && app.escape_effect() == Some(EscapeEffect::Back(PlaceView::Levels)) {
        // The button for Esc already says "levels", so drop the button for `Action::Challenges`, which says the same.
        buttons.retain(|button| Some(button.caption.as_str()) != keys::key_of(Action::Challenges));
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
    // An overlay, such as the help, takes the keys itself, so the rules of the screen below do not apply.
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
///
/// A double tap on the move that ends the game must not hit "next", which would skip the result. So that move keeps its
/// place, disabled, and "next" (`PageForward`) comes last.
fn game_buttons(state: &GameState, bottom_row: &[KeyButton]) -> Vec<SeatButton> {
    let mut moves = game::buttons::available(state);
    moves.retain(|button| bottom_row.iter().all(|(key, _)| *key != button.key));
    moves.sort_by_key(|button| button.action == Action::PageForward);

    let mut buttons: Vec<SeatButton> = moves.iter().map(SeatButton::from_game_button).collect();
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
