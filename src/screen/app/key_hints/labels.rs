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

/// Replaces a default label. A key without one stays out of the bar, whereas returning `Some(label)` would add it.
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

/// `]` goes to the next chapter. A lesson page advertises it only at the end of the talk, where the advanced chapters
/// come next. The label calls those chapters "questions" if all their titles end in a question mark.
fn chapter_label(app: &App, default: Option<&'static str>) -> Option<&'static str> {
    if let Some(lesson) = app.lesson_on_screen()
        && !lesson.leads_to_advanced_chapters()
    {
        return None;
    }
    let chapters_are_questions = app.lesson_state().has_questions_as_advanced_titles();
    relabel_if_shown(default, if chapters_are_questions { "questions" } else { "advanced" })
}

/// The default label of Esc is "back".
fn escape_label(app: &App, context: Context, default: Option<&'static str>) -> Option<&'static str> {
    // A text field and the popup with a run's details take Esc themselves, whichever screen they are on.
    match context {
        Context::Typing => return Some("cancel"),
        Context::Details => return default,
        _ => {}
    }

    let effect_of_escape = app.escape_effect()?;
    match effect_of_escape {
        // The user opened this run by picking a change on the "What if" screen, so going back takes that change back.
        EscapeEffect::Back(_) if matches!(app.place.origin, PlaceOrigin::WhatIfQuestion) => Some("undo"),
        // The user opened this run from the list of findings of `retryscope import`.
        EscapeEffect::BackToFindings => Some("findings"),
        // On a lesson page, Esc opens the page's run. The bar needs its space for the keys of the talk.
        EscapeEffect::ExplorePage => None,
        _ => {
            // The bar of a run is crowded too, so there Esc appears only as a player's way back to the game.
            let is_on_run = matches!(context, Context::Run | Context::Recorded | Context::Live);
            let returns_to_game = effect_of_escape == EscapeEffect::Back(PlaceView::Game);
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
        // "What if" opens on a list of questions. Tab switches from that list to the run's individual messages.
        (Context::WhatIf, Action::Tab(Forward)) if app.question_list().is_some() => Some("messages"),
        // A speaker who takes questions can also press `A`, which lists the lesson's advanced chapters.
        (Context::WhatIf, Action::PreparedAnswers) if app.started_with_lesson() => Some("prepared answers"),

        // The menu lists screens on the left and chapters on the right. Show only the arrow to the other list.
        (Context::Menu, Action::Move(Direction::Left)) => app.is_menu_on_chapters().then_some("screens"),
        (Context::Menu, Action::Move(Direction::Right)) if app.is_menu_on_chapters() => None,

        (Context::Summary, Action::Move(_)) => relabel_if_shown(default, "select"),
        // This hint reads `← back`, which would be wrong while `←` moves the summary's cursor.
        (Context::Summary, Action::PageBack) => {
            let left_arrow_turns_page = app.is_on_lesson_page() && app.left_arrow_leaves_summary();
            if left_arrow_turns_page { default } else { None }
        }

        // Advice is a questionnaire. Its result page hides the keys that change an answer or the service. On that
        // page, `Check` (the key `=`) applies the advice.
        (Context::Advice, Action::Move(_) | Action::Contract(_)) if app.shows_advice_result() => None,
        (Context::Advice, Action::Check) if app.shows_advice_result() => Some("apply"),

        // A game already shows a button for undoing.
        (Context::Game | Context::GameOver, Action::Undo) => None,

        // In the editor, `=` usually submits a solution. But a challenge to break a strategy is won without submitting.
        // There, `=` claims that the strategy cannot be broken.
        (Context::Edit, Action::Check) => match app.challenges().opened() {
            Some((challenge, progress)) if challenge.kind == Kind::Break => {
                if progress.is_solved() {
                    None
                } else {
                    Some("impossible")
                }
            }
            _ => default,
        },
        _ => default,
    }
}
