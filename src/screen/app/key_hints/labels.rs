//! Chooses the word after each key in the key bar, the bottom line of the screen: `space play  Esc back`.
//!
//! The key table gives most keys a default label, `binding.footer`. But a label must say what the key will do *now*.
//! For example, once the user has pressed `space` to play a run, the bar says `space pause`.
//!
//! A `Context` names the screen or mode that has the keyboard. A label of `None` leaves the key out of the bar.

use retryscope_core::challenge::Kind;

use crate::app::{App, EscapeEffect, PlaceOrigin, PlaceView};
use crate::keys::step::StepDirection::Forward;
use crate::keys::{Action, Binding, Context, Direction};

pub(super) fn label(app: &App, context: Context, binding: &Binding) -> Option<&'static str> {
    let default = binding.footer;
    match binding.action {
        Action::PageForward if matches!(context, Context::Lesson | Context::Question | Context::Summary) => {
            forward_label(app, context, default)
        }
        Action::Play if app.player.playing => relabel_if_shown(default, "pause"),
        // The space makes the label as wide as "pause", so that the other keys stay in place.
        Action::Play if matches!(context, Context::Run | Context::Recorded | Context::Compare) => Some("play "),
        Action::Code if app.shows_code() => Some("hide"),
        // Ctrl-L locks the keyboard during a talk. The bar shows only how to undo that.
        Action::LockKeyboard => app.is_locked().then_some("unlock"),
        Action::Chapter(_) => chapter_label(app, default),
        Action::Close => escape_label(app, context, default),
        action => screen_specific_label(app, context, action, default),
    }
}

/// Returns `label` if the key has a default label. Otherwise the key stays out of the bar.
fn relabel_if_shown(default: Option<&'static str>, label: &'static str) -> Option<&'static str> {
    default.and(Some(label))
}

/// `→` usually turns a lesson's page. While the page's run is unfinished, it moves that run on instead.
fn forward_label(app: &App, context: Context, default: Option<&'static str>) -> Option<&'static str> {
    if app.is_at_planned_stop() {
        // The page has paused its run, and waits for the speaker.
        Some("play on")
    } else if context == Context::Lesson && app.is_on_title_page_with_run() {
        Some("start")
    } else if app.is_page_unfinished() {
        Some("skip")
    } else {
        default
    }
}

/// `]` goes to the next chapter. The bar shows it only if it leads to the *advanced chapters*, which are optional
/// chapters after the end of the talk.
fn chapter_label(app: &App, default: Option<&'static str>) -> Option<&'static str> {
    let leads_to_advanced_chapters = match app.lesson_on_screen() {
        Some(lesson) => lesson.leads_to_advanced_chapters(),
        // Outside the lesson, the summary screen also binds `]`, and there it always lists them.
        None => true,
    };
    if !leads_to_advanced_chapters {
        return None;
    }
    // The label follows the form of the chapters' titles, which may be questions such as "Does my SDK retry?".
    let label = if app.lesson_state().advanced_titles_are_questions() { "questions" } else { "advanced" };
    relabel_if_shown(default, label)
}

/// The default label of Esc is "back".
fn escape_label(app: &App, context: Context, default: Option<&'static str>) -> Option<&'static str> {
    // A text field and the popup with a run's details take Esc themselves, whichever screen they are on.
    match context {
        Context::Typing => return Some("cancel"),
        Context::Details => return default,
        _ => {}
    }

    let effect = app.escape_effect()?;
    match effect {
        // The user opened this run by picking a change on the "What if" screen, so going back takes that change back.
        EscapeEffect::Back(_) if matches!(app.place.origin, PlaceOrigin::WhatIfQuestion) => Some("undo"),
        // The user opened this run from the list of findings of `retryscope import`.
        EscapeEffect::BackToFindings => Some("findings"),
        // A lesson page leaves Esc out, because its bar needs the space for the keys of the talk.
        EscapeEffect::ExplorePage => None,
        _ => {
            // The bar of a run is crowded too, so there Esc appears only as a player's way back to the game.
            let is_on_run = matches!(context, Context::Run | Context::Recorded | Context::Live);
            let returns_to_game = effect == EscapeEffect::Back(PlaceView::Game);
            if is_on_run && !returns_to_game { None } else { default }
        }
    }
}

fn screen_specific_label(
    app: &App,
    context: Context,
    action: Action,
    default: Option<&'static str>,
) -> Option<&'static str> {
    match (context, action) {
        // "What if" opens on a list of questions. Tab switches from that list to the run's messages.
        (Context::WhatIf, Action::Tab(Forward)) if app.question_list().is_some() => Some("messages"),
        // `A` lists the advanced chapters, as "prepared answers". The bar offers them only in a talk.
        (Context::WhatIf, Action::PreparedAnswers) if app.started_with_lesson() => Some("prepared answers"),

        // The menu lists screens on the left and chapters on the right. Show only the arrow to the other list.
        (Context::Menu, Action::Move(Direction::Left)) => app.is_menu_on_chapters().then_some("screens"),
        (Context::Menu, Action::Move(Direction::Right)) if app.is_menu_on_chapters() => None,

        (Context::Summary, Action::Move(_)) => relabel_if_shown(default, "select"),
        // On the summary, the bar shows this action as `← back`. Hide it while `←` does something else.
        (Context::Summary, Action::PageBack) => {
            let left_arrow_turns_page = app.is_on_lesson_page() && app.left_arrow_leaves_summary();
            if left_arrow_turns_page { default } else { None }
        }

        // Advice is a questionnaire. Its result page hides the keys that change an answer or the service.
        (Context::Advice, Action::Move(_) | Action::Contract(_)) if app.shows_advice_result() => None,
        // `Check` is the `=` key. It first gets the advice, and then applies it.
        (Context::Advice, Action::Check) if app.shows_advice_result() => Some("apply"),

        // A game already shows a button for undoing.
        (Context::Game | Context::GameOver, Action::Undo) => None,

        (Context::Edit, Action::Check) => submit_label(app, default),
        _ => default,
    }
}

/// A player can work on a challenge in the scenario editor, where `=` has the default label "submit".
fn submit_label(app: &App, default: Option<&'static str>) -> Option<&'static str> {
    let Some((challenge, progress)) = app.challenges().opened() else { return default };
    if challenge.kind != Kind::Break {
        return default;
    }
    // A `Break` challenge is won as soon as a fault breaks the strategy, so there is nothing to submit. Instead, `=`
    // claims that breaking the strategy is impossible.
    if progress.is_solved() { None } else { Some("impossible") }
}
