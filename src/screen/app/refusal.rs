//! Says why a key does nothing at the moment.
//!
//! A speaker presses `→` on the last page. The key is bound to `PageForward`, but the app *refuses* that action, and
//! shows "This is the last page." The key bar and the help use the same rules, to leave out keys that would be refused.
//!
//! Three methods say where the user is:
//!
//! | Method | Says | On a question page that shows a run |
//! |---|---|---|
//! | `active_view()` | Which screen is open | `PlaceView::LessonPage` |
//! | `drawn_view()` | What the screen looks like | `PlaceView::Run` |
//! | `working_context()` | Which key bindings apply | `Context::Question`, or `Context::Menu` while the menu is open |
//!
//! A *seat*, a player's instance in a workshop, also refuses the actions that present the lesson, write files or quit.

mod spoilers;

use super::command::Command;
use super::message::{caption_message, key_bar_message};
use super::{App, PlaceView};
use crate::frame::input::StatusMessage;
use crate::keys::Action::{
    self, Advise, Autoplay, Challenges, Chapter, Check, Code, Compare, CountHand, Details, Edit, FirstPage, Hint,
    Incidents, LargeType, Lesson, LockKeyboard, MapResolution, Move, Notes, Nth, Open, PageBack, PageForward, PickRun,
    PreparedAnswers, Quiz, Replay, Save, SearchAndMap, SearchAndMapTab, StepClock, Summary, SwitchVotingRound, WhatIf,
    Why,
};
use crate::keys::step::StepDirection;
use crate::keys::{Context, Direction};
use crate::lesson::state::LessonState;
use crate::screens::challenges::actions as challenges;
use crate::screens::why::actions as why;

const NOTHING_TO_SELECT: &str = "There is nothing to select here.";

impl App {
    /// The message to show instead of running a command, or `None` if it may run. A *command* is what a key or a click
    /// means right now. Most commands just perform an action, and [`Self::refusal_reason`] has the rules for those.
    pub(super) fn refusal_of_command(&self, command: Command) -> Option<StatusMessage> {
        match command {
            // The action stays inside a popup, such as the help, so the rules of the covered screen do not apply.
            // A seat's limits still do. For example, a player in a seat may not save a file.
            Command::InPopup(action) => self.refusal_of_seat(action).map(key_bar_message),
            Command::RestartLesson | Command::Perform(FirstPage) if self.is_on_unsaved_workshop_quiz() => {
                // Pressing Home twice restarts a quiz, which erases its answers. They must be saved first, because the
                // audience cannot retake the first quiz once it has seen the lesson.
                Some(key_bar_message("To start this quiz again, first save it with Ctrl-S."))
            }
            // A player in a seat who is watching a replay cannot click through to another run.
            Command::OpenRun(_) if self.is_watching_replay() => Some(key_bar_message("This run can only be played.")),
            _ => command.action().and_then(|action| self.refusal_of_action(action)),
        }
    }

    fn refusal_of_action(&self, action: Action) -> Option<StatusMessage> {
        if let Some(reason) = self.refusal_reason(action) {
            // The reason usually replaces the run's caption. It goes in the key bar instead on a lesson page, in a
            // popup, or if a seat forbids the action.
            if self.is_on_lesson_page() || self.has_popup() || self.refusal_of_seat(action).is_some() {
                return Some(key_bar_message(reason));
            }
            return Some(caption_message(reason));
        }

        // A digit must name an item: `5` is refused if there are four strategies.
        let Nth(index) = action else { return None };
        let count = self.selectable_count();
        if count == 0 {
            return Some(key_bar_message(NOTHING_TO_SELECT));
        }
        (index >= count).then(|| StatusMessage::no_such_entry(index, count))
    }

    /// Why an action is unavailable, or `None` if it may run. The first rule that applies decides.
    ///
    /// The order matters for the arms that return `None`. Each exempts a popup's keys from the last arm, which has the
    /// rules of the screen below the popup.
    pub(crate) fn refusal_reason(&self, action: Action) -> Option<&'static str> {
        if let Some(reason) = self.refusal_of_seat(action) {
            return Some(reason);
        }
        if matches!(self.working_context(), Context::Game | Context::GameOver)
            && let Some(reason) = challenges::refusal_reason(self.challenges(), action)
        {
            return Some(reason);
        }
        // A *spoiler* would give away the answer to a question or a challenge.
        if let Some(reason) = self.refusal_of_spoiler(action) {
            return Some(reason);
        }

        match action {
            Why | WhatIf | Compare | Edit | SearchAndMap | SearchAndMapTab(_) | Details if self.has_no_run() => {
                Some("No run is open. Play a challenge, or choose Explore in the menu.")
            }
            // This action lists the advanced chapters. Each is prepared for a likely question from the audience.
            PreparedAnswers if self.lesson_or_quiz.advanced_chapters().is_empty() => {
                Some("This lesson has no prepared questions.")
            }
            // While the list of those chapters is open, PgUp and PgDn act on the list, and are always allowed.
            PageBack | PageForward if self.working_context() == Context::PreparedAnswers => None,
            // The arrows scroll the details.
            Move(_) if self.working_context() == Context::Details => None,
            Code if !self.has_code() => Some("This screen has no code to show."),
            // Phones can vote only on what the room started with, so no further quiz can be opened.
            Quiz if self.has_phone_voting() => Some("This room has no other quiz. retryscope --room has both quizzes."),
            // In the menu, Ctrl-S saves the results of a workshop's quizzes, if there are new ones.
            Save if self.working_context() == Context::Menu => self.reason_not_to_save(),
            // `Save` would write the page's run as HTML, which a quiz does not offer. No key gets here, because Ctrl-S
            // on a quiz becomes `Command::SaveResults`. The rule is for other callers, such as the help.
            Save if self.is_on_workshop_quiz() => Some("A quiz saves only its results."),
            _ => match self.lesson_on_screen() {
                Some(lesson) => self.refusal_on_page(lesson, action),
                None => self.refusal_outside_lesson(action),
            },
        }
    }

    fn refusal_on_page(&self, lesson: &LessonState, action: Action) -> Option<&'static str> {
        match action {
            // Before they turn a page, `→` finishes the page's run, and `←` may rewind it to a *stop*, a planned pause.
            // Both are allowed even if there is no page to turn to.
            PageForward if self.is_page_unfinished() => None,
            PageBack if self.back_key_rewinds_to_stop() => None,

            Replay if !self.can_page_play() => Some("This page has no run to play."),
            StepClock(_) if self.slide().is_some() => Some("This page has no clock."),
            // On the last page of a quiz, `→` still works. It goes on to the answers, or to the lesson.
            PageForward if lesson.next_index().is_none() && !lesson.is_taking_quiz() => Some("This is the last page."),
            Chapter(StepDirection::Forward) if lesson.beat().chapter + 1 == lesson.lesson.chapters.len() => {
                Some("This is the last chapter.")
            }
            PageBack | Chapter(StepDirection::Back) if lesson.is_first_page() => Some("This is the first page."),
            SwitchVotingRound | CountHand(_) if !self.has_voting_audience() => Some("Press v to start counting hands."),
            Nth(_) if lesson.is_answer_final() => Some("Already revealed. Press Home twice to start over."),
            _ => None,
        }
    }

    fn refusal_outside_lesson(&self, action: Action) -> Option<&'static str> {
        let drawn_view = self.drawn_view();
        match action {
            // On the summary, PgUp and PgDn return to the lesson.
            PageBack | PageForward if drawn_view == PlaceView::Summary => {
                if self.lesson_or_quiz.begun {
                    None
                } else {
                    Some("The lesson has not started. Press l to open it.")
                }
            }
            // On the summary, `]` lists the advanced chapters.
            Chapter(StepDirection::Forward) if drawn_view == PlaceView::Summary => self.refusal_reason(PreparedAnswers),
            Chapter(_) | FirstPage | Autoplay | LockKeyboard => {
                Some("That key works in the lesson. Press l to open it.")
            }
            // The plain editor shares its key bindings with the challenges, but has no hints and no solution to check.
            Hint | Check if self.active_view() == PlaceView::Editor => {
                Some("No challenge is open. Press j to pick one.")
            }
            // The heat map plots the outcome against two settings. If all its cells are alike, a sentence replaces it.
            Move(_) | MapResolution(_) if self.is_on_uniform_map() => {
                Some("This map has only one outcome. X and Y vary other settings.")
            }
            MapResolution(_) if self.appearance().lacks_colours_or_unicode() => {
                Some("The finer map needs colours and Unicode.")
            }
            Notes | LargeType if !matches!(drawn_view, PlaceView::Run | PlaceView::Summary) => {
                Some("Notes and the large view work in the lesson, a run and the summary.")
            }
            Open if self.working_context() == Context::Why => self.reason_not_to_play_fix(),
            Move(_) | Open => self.empty_list_reason(action),
            _ if self.is_observed() => self.refusal_on_observed_run(action),
            _ => None,
        }
    }

    /// `retryscope challenge` starts on the list of levels, without a previous screen that could supply a run.
    fn has_no_run(&self) -> bool {
        self.active_view() == PlaceView::Levels && self.place_below().is_none()
    }

    /// The reason if the Why screen cannot play the run with its fix.
    fn reason_not_to_play_fix(&self) -> Option<&'static str> {
        if self.live.is_some() {
            return Some("The lab cannot play another run.");
        }
        why::reason_for_no_fix(self.analysis.why.as_ref()?)
    }

    /// Refuses Enter or an arrow in a list, such as the causes on "Why", if there is no item to open or to move to.
    fn empty_list_reason(&self, action: Action) -> Option<&'static str> {
        let context = self.working_context();
        if matches!(context, Context::Search | Context::Map) && action == Open {
            let selected_run = self.search_screen().selected_run(self.spec());
            return selected_run.is_none().then_some(NOTHING_TO_SELECT);
        }

        let item_count = match context {
            Context::Why => Some(why::selectable_count(self.analysis.why.as_ref()?, action)),
            Context::WhatIf => Some(self.message_faults()?.alternative_count()),
            _ => None,
        };
        match (item_count, action) {
            (Some(0), _) => Some(NOTHING_TO_SELECT),
            (Some(1), Move(Direction::Left | Direction::Right)) => Some("This is the only one."),
            _ => None,
        }
    }

    /// The rules for the run of a real client, which was recorded earlier or is `live` in the lab.
    fn refusal_on_observed_run(&self, action: Action) -> Option<&'static str> {
        if self.live.is_some() {
            // Opening another run would disconnect the view from the lab. The lab offers no presenter's notes either.
            let opens_other_run = matches!(action, Summary | Incidents | Lesson | Quiz | Compare | Challenges | Advise);
            let is_unavailable = self.needs_simulation(action) || opens_other_run || action == Notes;
            return is_unavailable.then_some("Not available in the lab. Run retryscope without arguments to see it.");
        }

        if self.needs_simulation(action) {
            Some(
                "This run was recorded, so it cannot be rerun with changes. c compares it with \
                 simulated runs, w explains each ledger entry.",
            )
        } else {
            None
        }
    }

    /// Whether the action would have to simulate a changed version of a real client's run.
    fn needs_simulation(&self, action: Action) -> bool {
        // Some actions do so only on the run screen. A digit picks another strategy there, but only an item on "Why".
        let is_on_recorded_run_screen = self.working_context() == Context::Recorded;
        let changes_run = is_on_recorded_run_screen && action.resimulates_run();
        changes_run || matches!(action, PickRun | WhatIf | Edit | SearchAndMap | SearchAndMapTab(_))
    }

    fn is_on_uniform_map(&self) -> bool {
        self.working_context() == Context::Map && self.search_screen().heat.uniform_outcomes().is_some()
    }
}
