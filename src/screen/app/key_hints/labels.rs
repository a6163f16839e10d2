//! The label of a key in the key bar, which says what the key will do now.
//!
//! The usual label is `binding.footer`, from the key table. This file has the exceptions: while a run plays, for
//! example, `space` says "pause". A key whose label is `None` is left out.

use retryscope_core::challenge::Kind;

use crate::app::{App, Escape, Origin, View};
use crate::keys::step::StepDirection::Forward;
use crate::keys::{Action, Binding, Context, Direction};

pub(super) fn label(app: &App, context: Context, binding: &Binding) -> Option<&'static str> {
    match (binding.action, context) {
        // The page has paused its run, and waits for the speaker.
        (Action::PageForward, Context::Lesson | Context::Question | Context::Summary) if app.is_at_planned_stop() => {
            Some("play on")
        }
        (Action::PageForward, Context::Lesson) if app.is_on_title_page_with_run() => Some("start"),
        (Action::PageForward, Context::Lesson | Context::Question | Context::Summary) if app.is_page_unfinished() => {
            Some("skip")
        }
        (Action::Play, _) if app.player.playing => relabelled(binding, "pause"),
        // The space makes the label as wide as "pause", so that the other keys stay in place.
        (Action::Play, Context::Run | Context::Recorded | Context::Compare) => Some("play "),
        // A speaker can lock the keyboard, so that only the keys for presenting work.
        (Action::Lock, _) => app.is_locked().then_some("unlock"),
        (Action::Tab(Forward), Context::WhatIf) if app.question_list().is_some() => Some("messages"),
        // The menu lists screens on the left and chapters on the right. Show only the arrow to the other list.
        (Action::Move(Direction::Left), Context::Menu) => app.is_menu_on_chapters().then_some("screens"),
        (Action::Move(Direction::Right), Context::Menu) if app.is_menu_on_chapters() => None,
        (Action::Chapter(_), _) => chapter_label(app, binding),
        // The summary writes this key as `←`, so show it only while that arrow turns back a lesson's page.
        (Action::PageBack, Context::Summary) if !app.is_on_page() || !app.left_arrow_leaves_summary() => None,
        (Action::Close, Context::Typing) => Some("cancel"),
        (Action::Close, Context::Details) => binding.footer,
        (Action::Close, _) => escape_label(app, context, binding),
        (Action::PreparedAnswers, Context::WhatIf) if app.started_with_lesson() => Some("prepared answers"),
        (Action::Move(_), Context::Summary) => relabelled(binding, "select"),
        (Action::Code, _) if app.shows_code() => Some("hide"),
        (Action::Move(_) | Action::Contract(_), Context::Advice) if app.shows_advice_result() => None,
        (Action::Check, Context::Advice) if app.shows_advice_result() => Some("apply"),
        // A game has a button for it.
        (Action::Undo, Context::Game | Context::GameOver) => None,
        // A level that asks the player to break a strategy is won without submitting. There, this key claims that the
        // strategy cannot be broken.
        (Action::Check, Context::Edit) => match app.challenges().opened() {
            Some((challenge, open)) if challenge.kind == Kind::Break => (!open.is_solved()).then_some("impossible"),
            _ => binding.footer,
        },
        _ => binding.footer,
    }
}

/// Another label for a binding. One that has no label in the key table stays out of the key bar.
const fn relabelled(binding: &Binding, label: &'static str) -> Option<&'static str> {
    if binding.footer.is_some() { Some(label) } else { None }
}

/// A page shows `]` only if the optional chapters come next. They are "questions" if all their titles are questions,
/// and otherwise "advanced".
fn chapter_label(app: &App, binding: &Binding) -> Option<&'static str> {
    if let Some(lesson) = app.lesson_if_on_page()
        && !lesson.leads_to_advanced_chapters()
    {
        return None;
    }
    relabelled(binding, if app.lesson_state().has_audience_questions() { "questions" } else { "advanced" })
}

fn escape_label(app: &App, context: Context, binding: &Binding) -> Option<&'static str> {
    match (app.next_escape()?, context) {
        (Escape::Back(_), _) if matches!(app.place.origin, Origin::WhatIfQuestion) => Some("undo"),
        (Escape::Back(View::Game), _) => binding.footer,
        (Escape::BackToFindings, _) => Some("findings"),
        // A page and a run need the space for their own keys.
        (Escape::ExplorePage, _) | (_, Context::Run | Context::Recorded | Context::Live) => None,
        _ => binding.footer,
    }
}
