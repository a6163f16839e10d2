//! Which keys the key bar offers. A key must be of use now, and a screen that an audience sees shows only a few.
//!
//! A speaker can *lock* the keyboard, so that only the keys for presenting work. A *planned stop* is a point at which a
//! lesson page pauses its run and waits for the speaker.

use super::{Entry, has_entry};
use crate::app::{App, View};
use crate::keys::step::StepDirection::Forward;
use crate::keys::{Action, Context, Direction};
use crate::lesson::state::LessonState;

const KEYS_ON_PAGE_MAX: usize = 6;
const KEYS_ON_RUN_MAX: usize = 9;
/// The key table lists all the digits under this one action.
const ANY_DIGIT: Action = Action::Nth(0);

pub(super) fn is_useful_now(app: &App, context: Context, action: Action) -> bool {
    match (action, context) {
        // While typing, letters are text.
        (_, Context::Typing) => matches!(action, Action::Open | Action::Close),
        (Action::Summary | Action::Lesson | Action::Menu, Context::Menu | Context::PreparedAnswers)
        | (Action::Why, Context::Question) => false,
        (Action::Summary | Action::Lesson, _) if app.is_on_screen_of(action) => false,
        // A lesson shows code on the pages that are about it.
        (Action::Code, Context::Lesson | Context::Question) => app.is_on_recipe() && !app.is_locked(),
        (Action::Lesson, Context::Run) => app.depth_of(View::Page).is_some(),
        // A lesson offers `q` only on its title page and its last page.
        (Action::Quit, Context::Lesson) if app.context_for_hints() != Context::FirstPage => {
            app.lesson_if_on_page().is_some_and(LessonState::is_at_end) && !app.is_locked()
        }
        (Action::StepClock(_), Context::Lesson | Context::Question) if app.player.playing || !app.can_page_play() => {
            false
        }
        (Action::StepClock(_), Context::Summary) if app.player.playing || !app.has_more_to_play() => false,
        // A page offers "play" while its run has more to play, and "replay" otherwise.
        (Action::Play, Context::Lesson | Context::Question | Context::Summary) => {
            app.has_more_to_play() && !app.is_at_planned_stop()
        }
        (Action::Replay, _) if app.has_more_to_play() && !app.is_at_planned_stop() => false,
        // The question is not on screen yet: a sentence about the run stands in its place.
        (Action::Nth(_) | Action::HandsOrVotes | Action::Quit, Context::Question)
            if app.interim_sentence().is_some() =>
        {
            false
        }
        _ => app.refusal(action).is_none() && (!app.is_locked() || action.works_while_locked()),
    }
}

/// On a screen that an audience sees, keeps only the first few entries of its shortlist.
pub(super) fn shorten_for_audience(entries: &mut Vec<Entry>, app: &App) {
    let Some(shortlist) = shortlist(app) else { return };
    let limit = if app.is_on_page() { KEYS_ON_PAGE_MAX } else { KEYS_ON_RUN_MAX };
    let offered = shortlist.iter().copied().filter(|action| has_entry(entries, *action));
    let kept: Vec<Action> = offered.take(limit).collect();
    // Pausing a page adds the key that steps the clock. That would push another key out, so it is exempt from the
    // limit.
    entries.retain(|(action, _)| kept.contains(action) || *action == Action::StepClock(Forward));
}

/// The keys of a screen that an audience sees, the most important first. `None` for any other screen, which shows every
/// key that fits.
fn shortlist(app: &App) -> Option<&'static [Action]> {
    use Action::{
        Chapter, Close, Code, Compare, HandsOrVotes, Help, Lesson, Lock, Menu, Move, Open, PageBack, PageForward, Play,
        Quit, Replay, StepClock, Summary, WhatIf, Why,
    };

    let wanted: &[Action] = match app.context_for_hints() {
        Context::FirstPage => &[PageForward, ANY_DIGIT, Summary, Menu, Help, Quit],
        Context::Summary if app.is_page_unfinished() => &[Lock, PageForward, Play, Help],
        Context::Summary if app.is_on_page() => {
            &[Lock, Move(Direction::Right), Open, Chapter(Forward), WhatIf, Help, Close, PageBack, Replay]
        }
        Context::Question => &[Lock, PageForward, ANY_DIGIT, PageBack, Help, Close, Play, HandsOrVotes, Menu, Quit],
        Context::Lesson => {
            &[Lock, PageForward, Help, Close, Code, WhatIf, Play, Replay, PageBack, Chapter(Forward), Menu, Quit]
        }
        Context::Run => {
            &[StepClock(Forward), Play, WhatIf, Compare, Why, Summary, Help, Quit, Close, Lesson, Code, Menu]
        }
        _ => return None,
    };
    Some(wanted)
}
