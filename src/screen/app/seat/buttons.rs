//! The buttons of a seat's page: the moves of a challenge, and then the keys from `keys::buttons`.

use super::SeatInput;
use crate::app::{App, Escape, View};
use crate::keys::buttons::{ADVICE_PAGES, KeyButton};
use crate::keys::{self, Action, Context};
use crate::screens::challenges::settings::Setting;
use crate::screens::game;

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
    pub is_enabled: bool,
}

impl SeatButton {
    fn main(key: &str, label: &str) -> Self {
        let input = SeatInput::Key(key.to_owned());
        Self { caption: key.to_owned(), label: label.to_owned(), input, is_main: true, is_enabled: true }
    }
}

pub(super) fn of(app: &App) -> Vec<SeatButton> {
    let context = app.context_of_keys();
    let is_advice_page = context == Context::Advice && app.shows_advice();
    let groups = if is_advice_page { ADVICE_PAGES } else { keys::buttons::of(context) };
    let of_key = |(key, label): &KeyButton| {
        let action = keys::named(context, key).map(|binding| binding.action);
        let is_enabled = action.is_some_and(|action| is_available(app, action));
        let label = match action {
            Some(Action::Close) => escape_label(app).unwrap_or(label),
            Some(Action::Play) if app.player.playing => "pause",
            _ => label,
        };
        SeatButton { is_enabled, ..SeatButton::main(key, label) }
    };

    let mut buttons = if context == Context::FixIt { settings(app) } else { moves(app) };
    buttons.retain(|button| groups.other.iter().all(|(key, _)| *key != button.caption));
    buttons.extend(groups.main.iter().map(of_key).filter(|button| button.is_enabled));
    buttons.extend(groups.other.iter().map(|button| SeatButton { is_main: false, ..of_key(button) }));
    buttons
}

fn is_available(app: &App, action: Action) -> bool {
    // The way on takes the place of "submit".
    if action == Action::Open && app.context_of_keys() == Context::FixIt {
        return app.refusal(Action::PageForward).is_some();
    }
    let has_nowhere_to_go = action == Action::Close && app.next_escape().is_none();
    app.overlay.is_some() || (app.refusal(action).is_none() && !has_nowhere_to_go)
}

fn escape_label(app: &App) -> Option<&'static str> {
    match app.next_escape().filter(|_| app.overlay.is_none() && app.context() != Context::Typing)? {
        Escape::Back(View::Levels) => Some("levels"),
        Escape::StopGrading => Some("stop"),
        _ => None,
    }
}

fn moves(app: &App) -> Vec<SeatButton> {
    let buttons = app.game().map(game::buttons::of).unwrap_or_default();
    buttons.iter().map(|button| SeatButton::main(&button.key, &button.label)).collect()
}

fn settings(app: &App) -> Vec<SeatButton> {
    let challenge = app.challenges().chosen_spec();
    let button = |(row, setting): (usize, Setting)| SeatButton {
        input: SeatInput::Setting(row),
        ..SeatButton::main(setting.name(), &setting.value_in(challenge, app.spec()).short_label())
    };
    Setting::offered_by(challenge).into_iter().enumerate().map(button).collect()
}
