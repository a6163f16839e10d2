//! Chooses which keys appear in the key bar, the bottom line of the screen.
//!
//! A lesson page binds dozens of keys, which would distract an audience. So there are two filters:
//!
//! 1. [`is_useful_now`] tests each key. For example, once a page's run has ended, `r replay` replaces `space play`.
//! 2. [`shorten_for_audience`] keeps the most important of the remaining keys: six on a lesson page.
//!
//! A `Context` names the screen or mode that has the keyboard. Leaving a key out of the bar does not disable it.

use super::{Entry, has_entry};
use crate::app::{App, PlaceView};
use crate::keys::step::StepDirection::Forward;
use crate::keys::{Action, Context, Direction};
use crate::lesson::state::LessonState;

const KEYS_ON_PAGE_MAX: usize = 6;
const KEYS_ON_RUN_MAX: usize = 9;
/// The key table lists all the digits under this one action.
const ANY_DIGIT: Action = Action::Nth(0);

/// A key is useful if it works, and is worth its space. On the title page, `context` is `Lesson`, as on any ordinary
/// page.
pub(super) fn is_useful_now(app: &App, context: Context, action: Action) -> bool {
    // While the user types, letters are text. That leaves Enter and Esc.
    if context == Context::Typing {
        return matches!(action, Action::Open | Action::Close);
    }

    // In a lesson, the key that shows the code is offered only with the recipe, and only if the keyboard is unlocked.
    if action == Action::Code && is_lesson_page(context) {
        return app.is_on_recipe() && !app.is_locked();
    }
    // On the run screen, the key that opens the lesson is offered only as a way back.
    if action == Action::Lesson && context == Context::Run {
        return has_lesson_page_to_return_to(app);
    }

    is_worth_showing(app, context, action) && works_now(app, action)
}

fn is_worth_showing(app: &App, context: Context, action: Action) -> bool {
    let is_lesson_page = is_lesson_page(context);
    let is_summary = context == Context::Summary;
    // The speaker's prepared answers to the audience's questions are a list to pick from, like the menu.
    let is_choosing_destination = matches!(context, Context::Menu | Context::PreparedAnswers);

    match action {
        // The key that opens a screen needs no hint in a list of destinations, or on that screen itself.
        Action::Lesson | Action::Summary => !is_choosing_destination && !app.is_on_screen_of(action),
        // A user who already has a list of destinations does not need the menu.
        Action::Menu => !is_choosing_destination,
        // The Why screen would give away the answer to a question.
        Action::Why => context != Context::Question,

        // A question page may withhold its text until its run has ended. The keys for answering wait for that text.
        // So does `q quit`, or it would take their space at first, and then vanish.
        Action::Nth(_) | Action::HandsOrVotes | Action::Quit if context == Context::Question => {
            !app.is_page_text_withheld()
        }
        // Other pages offer `q quit` only before the talk starts, and once it is over.
        Action::Quit if context == Context::Lesson => {
            let is_before_talk = app.is_on_title_page_with_run();
            let is_talk_over = app.lesson_on_screen().is_some_and(LessonState::is_at_end);
            is_before_talk || is_talk_over
        }

        // Stepping is for a run that is paused.
        Action::StepClock(_) if is_lesson_page => !app.player.playing && app.can_page_play(),
        Action::StepClock(_) if is_summary => !app.player.playing && app.has_more_to_play(),

        // On a lesson page and on the summary, the bar offers "play" or "replay", but never both. No other screen
        // has a hint for "replay".
        Action::Play if is_lesson_page || is_summary => offers_play(app),
        Action::Replay => !offers_play(app),
        _ => true,
    }
}

const fn is_lesson_page(context: Context) -> bool {
    matches!(context, Context::Lesson | Context::Question)
}

fn has_lesson_page_to_return_to(app: &App) -> bool {
    app.depth_of(PlaceView::LessonPage).is_some()
}

fn works_now(app: &App, action: Action) -> bool {
    // A refusal is a message that appears instead of the action, such as "This is the last page."
    let is_refused = app.refusal_reason(action).is_some();
    // A speaker can lock the keyboard, so that only the keys for presenting work.
    let is_locked_out = app.is_locked() && !action.works_while_locked();
    !is_refused && !is_locked_out
}

/// Whether the bar offers `space play`. At a *planned stop*, where a page has paused its run for the speaker, it offers
/// `→ play on` instead.
fn offers_play(app: &App) -> bool {
    app.has_more_to_play() && !app.is_at_planned_stop()
}

/// A screen that an audience sees has a *shortlist* of keys, the most important first. This keeps only the first few
/// of those keys that are in `entries`, and the key that steps the clock.
pub(super) fn shorten_for_audience(entries: &mut Vec<Entry>, app: &App) {
    let Some(shortlist) = shortlist(app) else { return };
    let limit = if app.is_on_lesson_page() { KEYS_ON_PAGE_MAX } else { KEYS_ON_RUN_MAX };
    let offered = shortlist.iter().copied().filter(|action| has_entry(entries, *action));
    let kept: Vec<Action> = offered.take(limit).collect();
    // The key that steps the clock is kept even if it is not on the shortlist. On a page, that key appears when the
    // speaker pauses, and it should not push another key out of the bar.
    entries.retain(|(action, _)| kept.contains(action) || *action == Action::StepClock(Forward));
}

/// Returns `None` if the screen has no shortlist, and so shows every key that fits.
fn shortlist(app: &App) -> Option<&'static [Action]> {
    use Action::{
        Chapter, Close, Code, Compare, HandsOrVotes, Help, Lesson, LockKeyboard, Menu, Move, Open, PageBack,
        PageForward, Play, Quit, Replay, StepClock, Summary, WhatIf, Why,
    };

    // `LockKeyboard` comes first, but has a hint only while the keyboard is locked.
    let wanted: &[Action] = match app.context_of_listed_keys() {
        // `context_of_listed_keys` tells the title page from other `Lesson` pages, because it has extra keys.
        Context::FirstPage => &[PageForward, ANY_DIGIT, Summary, Menu, Help, Quit],
        // A lesson page with the summary, until its runs have played to the end.
        Context::Summary if app.is_page_unfinished() => &[LockKeyboard, PageForward, Play, Help],
        // The same page afterwards.
        Context::Summary if app.is_on_lesson_page() => {
            &[LockKeyboard, Move(Direction::Right), Open, Chapter(Forward), WhatIf, Help, Close, PageBack, Replay]
        }
        Context::Question => {
            &[LockKeyboard, PageForward, ANY_DIGIT, PageBack, Help, Close, Play, HandsOrVotes, Menu, Quit]
        }
        Context::Lesson => &[
            LockKeyboard,
            PageForward,
            Help,
            Close,
            Code,
            WhatIf,
            Play,
            Replay,
            PageBack,
            Chapter(Forward),
            Menu,
            Quit,
        ],
        Context::Run => {
            &[StepClock(Forward), Play, WhatIf, Compare, Why, Summary, Help, Quit, Close, Lesson, Code, Menu]
        }
        _ => return None,
    };
    Some(wanted)
}
