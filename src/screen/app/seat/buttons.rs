//! The buttons of a seat's page: the moves of a challenge, and then the keys from `keys::buttons`.

use super::SeatInput;
use crate::app::{App, Escape, View};
use crate::keys::buttons::{ADVICE_PAGES, KeyButton, REPLAY};
use crate::keys::{self, Action, Context};
use crate::screens::challenges::settings::Setting;
use crate::screens::game;
use crate::screens::game::buttons::Button;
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
    /// Whether it stands out as the way on.
    pub is_suggested: bool,
    pub is_enabled: bool,
}

impl SeatButton {
    fn of_game(button: &Button) -> Self {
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

pub(super) fn of(app: &App) -> Vec<SeatButton> {
    let context = app.context_of_keys();
    let groups = match context {
        Context::Advice if app.shows_advice() => ADVICE_PAGES,
        Context::Run if app.is_watching_replay() => REPLAY,
        _ => keys::buttons::of(context),
    };

    let mut buttons = match context {
        Context::FixIt => settings(app),
        Context::FixSolved => game::buttons::after_fix().iter().rev().map(SeatButton::of_game).collect(),
        _ => app.game().map(|state| of_game(state, groups.other)).unwrap_or_default(),
    };
    buttons.extend(groups.main.iter().map(|button| of_key(app, context, button)).filter(|button| button.is_enabled));
    buttons.extend(groups.other.iter().map(|button| SeatButton { is_main: false, ..of_key(app, context, button) }));
    if app.overlay.is_none() && app.next_escape() == Some(Escape::Back(View::Levels)) {
        // The button for Esc already says "levels", so drop the other one that does.
        buttons.retain(|button| Some(button.caption.as_str()) != keys::key_of(Action::Challenges));
    }
    buttons
}

/// A key's button. Its label says what the key will do now.
fn of_key(app: &App, context: Context, (key, usual_label): &KeyButton) -> SeatButton {
    let action = keys::named(context, key).map(|binding| binding.action);
    let is_enabled = action.is_some_and(|action| is_available(app, action));
    let label = match action {
        Some(Action::Close) => escape_label(app).unwrap_or(usual_label),
        Some(Action::Play) if app.player.playing => "pause",
        _ => usual_label,
    };
    SeatButton { is_enabled, ..SeatButton::main(key, label) }
}

fn is_available(app: &App, action: Action) -> bool {
    let has_nowhere_to_go = action == Action::Close && app.next_escape().is_none();
    app.overlay.is_some() || (app.refusal(action).is_none() && !has_nowhere_to_go)
}

fn escape_label(app: &App) -> Option<&'static str> {
    if app.overlay.is_some() || app.context() == Context::Typing {
        return None;
    }
    match app.next_escape()? {
        Escape::Back(View::Levels) => Some("levels"),
        Escape::StopGrading => Some("stop"),
        _ => None,
    }
}

/// The buttons of a game, without those that are among the `other` ones.
///
/// A second tap must not skip the result. So the move that has ended the game keeps its place, disabled, and "next"
/// comes last.
fn of_game(state: &GameState, other: &[KeyButton]) -> Vec<SeatButton> {
    let mut own = game::buttons::of(state);
    own.retain(|button| other.iter().all(|(key, _)| *key != button.key));
    own.sort_by_key(|button| button.action == Action::PageForward);

    let mut buttons: Vec<SeatButton> = own.iter().map(SeatButton::of_game).collect();
    if let Some((index, last)) = game::buttons::of_final_move(state)
        && index < buttons.len()
    {
        buttons.insert(index, SeatButton { is_enabled: false, ..SeatButton::of_game(&last) });
    }
    buttons
}

fn settings(app: &App) -> Vec<SeatButton> {
    let challenge = app.challenges().chosen_spec();
    let button = |(row, setting): (usize, Setting)| SeatButton {
        input: SeatInput::Setting(row),
        ..SeatButton::main(setting.name(), &setting.value_in(challenge, app.spec()).short_label())
    };
    Setting::offered_by(challenge).into_iter().enumerate().map(button).collect()
}
