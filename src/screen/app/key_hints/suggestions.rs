//! Points the user to the next key to press, such as `space` at the start of a run, or the fix after a duplicate.

use retryscope_core::model::Time;

use super::{Entry, hint_mut};
use crate::app::App;
use crate::frame::input::ViewInput;
use crate::frame::key_bar::HintRank;
use crate::keys::step::StepDirection::Forward;
use crate::keys::{self, Action, Context};
use crate::lesson::state::LessonState;
use crate::screens::run::fix;

/// Whether the key is highlighted, because the screen is waiting for it: in a long wait, at the start of a paused run,
/// at a planned stop, or on the title page.
pub(super) fn is_suggested(app: &App, input: &ViewInput<'_>, action: Action) -> bool {
    match action {
        Action::JumpToEvent(Forward) => {
            let is_next_event_far_off = input.clock.long_wait.is_some();
            // If an event is happening right now, the user still has something to look at.
            is_next_event_far_off && app.trace().events_at(app.clock_time()).is_empty()
        }
        Action::Play => app.active_key_context() == Context::Run && input.clock.at == Time::ZERO && !app.player.playing,
        // At a planned stop, a lesson page has paused its run, and waits for the speaker.
        Action::PageForward => {
            app.is_at_planned_stop() || app.lesson_on_screen().is_some_and(LessonState::is_title_page)
        }
        _ => false,
    }
}

/// Once a run has ended, changes the hints to say where to go next.
pub(super) fn offer_next_steps(entries: &mut Vec<Entry>, app: &App, input: &ViewInput<'_>) {
    match app.active_key_context() {
        Context::Run if input.clock.at >= input.end_of_run() => {
            offer_fix(entries, input);
            offer_next_screen(entries, app);
        }
        // If the "What if" screen was opened from a lesson page, `→` returns to that page.
        Context::WhatIf if app.is_side_screen_of_page() && app.clock_time() >= app.end_of_visible_runs() => {
            offer_next_screen(entries, app);
        }
        _ => {}
    }
}

/// After a duplicate, turns one hint into a suggestion:
///
/// | The fix | The hint that changes | Becomes |
/// |---|---|---|
/// | A strategy of the grid, such as the fourth | Play | `4 see the fix` |
/// | None of those strategies | Why | `w see the fix` |
fn offer_fix(entries: &mut [Entry], input: &ViewInput<'_>) {
    if !fix::is_needed(input.trace()) {
        return;
    }
    let fixing_strategy = fix::recommended_strategy(input.grid);
    let hint_to_change = if fixing_strategy.is_some() { Action::Play } else { Action::Why };
    let Some(hint) = hint_mut(entries, hint_to_change) else { return };

    if let Some(index) = fixing_strategy {
        hint.key = (index + 1).to_string();
    }
    hint.label = "see the fix";
    // A narrow key bar drops the hints of lower rank first.
    hint.rank = HintRank::Core;
    hint.is_suggested = true;
}

/// At the end of a run, `→` leads to another screen. So `→ summary` replaces `s summary`, or `→ lesson` replaces
/// `l lesson`.
fn offer_next_screen(entries: &mut Vec<Entry>, app: &App) {
    // Either this screen was opened from a page, or the speaker left a page with Esc, perhaps by accident.
    let returns_to_page = app.is_side_screen_of_page() || (app.place.origin.is_escape_from_page() && app.is_mid_talk());
    let (replaced, label) = if returns_to_page { (Action::Lesson, "lesson") } else { (Action::Summary, "summary") };

    entries.retain(|(action, _)| *action != replaced);
    if let Some(hint) = hint_mut(entries, Action::StepClock(Forward)) {
        keys::label("→", app.appearance().ascii).clone_into(&mut hint.key);
        hint.label = label;
    }
}
