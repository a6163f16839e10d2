//! Reasons why a bound key is currently unavailable. The footer and the help omit such keys.
//!
//! The rules ask where the user is in three ways. On a lesson page that asks a question about a run:
//!
//! | Method | Says | There |
//! |---|---|---|
//! | `view()` | Which screen is open | `View::Page` |
//! | `drawn_view()` | As which screen it is drawn | `View::Run` |
//! | `context()` | Which key bindings apply | `Context::Question`, or `Context::Menu` while the menu is open |

use super::command::Command;
use super::message::hint;
use super::{Analysis, App, View};
use crate::frame::input::StatusMessage;
use crate::keys::Action::{
    self, Advise, Autoplay, Challenges, Chapter, Check, Close, Code, Compare, Details, Edit, End, Finer, FirstPage,
    Hand, Hint, Incidents, LargeType, Lesson, Lock, Menu, Move, Notes, Nth, Open, PageBack, PageForward, PickRun,
    PreparedAnswers, Quiz, Replay, Save, SearchAndMap, SearchAndMapTab, StepClock, Summary, SwitchVotingRound, WhatIf,
    Why,
};
use crate::keys::step::StepDirection;
use crate::keys::{Context, Direction};
use crate::lesson::state::{LessonState, PageKind};
use crate::screens::challenges::actions as challenges;
use crate::screens::why::actions as why;

impl App {
    /// The message to show instead of running a command. Most reasons come from [`Self::refusal`] of its action.
    pub(super) fn refusal_of_command(&self, command: Command) -> Option<StatusMessage> {
        let action = match command {
            // The action stays inside the help, the details or a list, so the screen below has no say.
            Command::InPopup(action) => return self.refusal_of_seat(action).map(hint),
            Command::RestartLesson | Command::Act(FirstPage) if self.is_on_unsaved_quiz() => {
                // The first quiz of a workshop cannot be repeated after the lesson, so a double press must not lose it.
                return Some(hint("To start this quiz again, first save it with Ctrl-S."));
            }
            Command::OpenRun(_) if self.is_watching_replay() => return Some(hint("This run can only be played.")),
            _ => command.action()?,
        };

        // A hint replaces the footer, and `News` replaces the caption of a run. `refusal` covers a seat's restrictions
        // too, but those are picked out first, because they are always hints.
        if let Some(reason) = self.refusal_of_seat(action) {
            return Some(hint(reason));
        }
        if let Some(reason) = self.refusal(action) {
            // A page or a list must keep its text.
            let has_own_caption = self.is_on_page() || self.has_popup();
            return Some(if has_own_caption { hint(reason) } else { StatusMessage::News(reason.to_owned()) });
        }

        // A digit must name an item: `5` is refused if there are four strategies.
        let Nth(index) = action else { return None };
        let count = self.selectable_count();
        if count == 0 {
            return Some(hint("There is nothing to select here."));
        }
        (index >= count).then(|| StatusMessage::no_such_entry(index, count))
    }

    /// Why an action is unavailable, or `None` if it may run. The first rule that applies decides.
    pub(crate) fn refusal(&self, action: Action) -> Option<&'static str> {
        if let Some(reason) = self.refusal_of_seat(action) {
            return Some(reason);
        }
        if matches!(self.context(), Context::Game | Context::GameOver)
            && let Some(reason) = challenges::refusal(self.challenges(), action)
        {
            return Some(reason);
        }
        if let Some(reason) = self.refusal_without_run(action) {
            return Some(reason);
        }

        match action {
            // This key lists the advanced chapters, with which a speaker answers the audience's questions.
            PreparedAnswers if self.lesson_or_quiz.advanced_chapters().is_empty() => {
                Some("This lesson has no prepared questions.")
            }
            // The keys act on the list of prepared answers, so the rules for the page below it do not apply.
            PageBack | PageForward if self.context() == Context::PreparedAnswers => None,
            // The arrows scroll the details.
            Move(_) if self.context() == Context::Details => None,
            Code if !self.has_code() => Some("This screen has no code to show."),
            // A room votes only on what it was opened with, so the menu's quiz is unavailable.
            Quiz if self.has_phone_voting() => Some("This room has no other quiz. retryscope --room has both quizzes."),
            // In the menu, this key saves the results of a workshop's quizzes.
            Save if self.context() == Context::Menu => self.reason_not_to_save(),
            Save if self.is_on_workshop_quiz() => Some("A quiz saves only its results."),
            // The host may leave a workshop's quiz at any time, because it keeps its page and its votes.
            Menu | Challenges if self.is_on_workshop_quiz() => None,
            // This arm covers a quiz too. For Why and Compare, `refusal_on_page` does that, with another message.
            WhatIf if self.drawn_view() != View::WhatIf && self.would_reveal_answer() => {
                Some("What if would give the answer away. It opens after the answer.")
            }
            Why if self.opens_answer_of_lesson(Why) => {
                Some("Why would give the answer away. It opens after the answer.")
            }
            Compare if self.opens_answer_of_lesson(Compare) => {
                Some("Compare would give the answer away. It opens after the answer.")
            }
            _ => match self.lesson_if_on_page() {
                Some(lesson) => self.refusal_on_page(lesson, action),
                None => self.refusal_outside_lesson(action),
            },
        }
    }

    fn refusal_on_page(&self, lesson: &LessonState, action: Action) -> Option<&'static str> {
        let is_quiz_question = lesson.is_taking_quiz() && lesson.page().kind == PageKind::Question;
        match action {
            // Even in a quiz, Esc may return to a screen below (the quiz came from the menu), or undo a jump.
            Close if self.place_below().is_some() || self.talk.before_jump.is_some() => None,
            // These keys move within the page's run, so they also work on the first and the last page.
            PageForward if self.is_page_unfinished() => None,
            PageBack if self.back_key_rewinds_to_stop() => None,

            Replay if !self.can_page_play() => Some("This page has no run to play."),
            StepClock(_) if self.slide().is_some() => Some("This page has no clock."),
            // A quiz is exempt, because from its results this key goes on to the answers, or to the lesson.
            PageForward if lesson.next_index().is_none() && !lesson.is_taking_quiz() => Some("This is the last page."),
            Chapter(StepDirection::Forward) if lesson.beat().chapter + 1 == lesson.lesson.chapters.len() => {
                Some("This is the last chapter.")
            }
            PageBack | Chapter(StepDirection::Back) if lesson.is_first_page() => Some("This is the first page."),
            SwitchVotingRound | Hand(_) if !self.has_voting_audience() => Some("Press v to start counting hands."),
            Nth(_) if lesson.is_answer_final() => Some("Already revealed. Press Home twice to start over."),

            // These screens would give the answer away.
            Close | Menu | End | Details | Summary | Incidents | SearchAndMap | SearchAndMapTab(_) | Challenges
            | Advise | Autoplay | Why | Compare | Edit
                if is_quiz_question =>
            {
                if lesson.workshop_quiz.is_some() {
                    Some("That key works after the last question.")
                } else {
                    Some("The answers are shown after the last question.")
                }
            }
            _ => None,
        }
    }

    fn refusal_outside_lesson(&self, action: Action) -> Option<&'static str> {
        let drawn_view = self.drawn_view();
        match action {
            // On the summary, the page keys return to the lesson.
            PageBack | PageForward if drawn_view == View::Summary => {
                if self.lesson_or_quiz.begun {
                    None
                } else {
                    Some("The lesson has not started. Press l to open it.")
                }
            }
            // On the summary, this key lists the prepared answers.
            Chapter(StepDirection::Forward) if drawn_view == View::Summary => self.refusal(PreparedAnswers),
            Chapter(_) | FirstPage | Autoplay | Lock => Some("That key works in the lesson. Press l to open it."),
            // The editor shares its keys with the challenges, but those are `View::Game` and `View::Fix`.
            Hint | Check if self.view() == View::Editor => Some("No challenge is open. Press j to pick one."),
            // The map plots the outcome against two settings, and `Finer` changes the size of its cells.
            Move(_) | Finer(_) if self.is_on_uniform_map() => {
                Some("This map has only one outcome. X and Y vary other settings.")
            }
            Finer(_) if self.appearance().lacks_colours_or_unicode() => {
                Some("The finer map needs colours and Unicode.")
            }
            Notes | LargeType if !matches!(drawn_view, View::Run | View::Summary) => {
                Some("Notes and the large view work in the lesson, a run and the summary.")
            }
            Open if self.context() == Context::Why => self.reason_not_to_play_fix(),
            Move(_) | Open => self.empty_list_reason(action),
            _ if self.is_observed() => self.refusal_for_recording(action),
            _ => None,
        }
    }

    /// The reason if the action opens a screen about the current run, and there is no run that it may show.
    fn refusal_without_run(&self, action: Action) -> Option<&'static str> {
        let shows_outcome = matches!(action, Why | WhatIf | Compare | Edit | SearchAndMap | SearchAndMapTab(_));
        if shows_outcome && self.current_game().is_some_and(|game| !game.is_over()) {
            return Some("That screen would show how this game ends. It opens after the game.");
        }
        // The program started with the list of challenges, so there is no run below it.
        let has_no_run = self.view() == View::Levels && self.place_below().is_none();
        if has_no_run && (shows_outcome || action == Details) {
            return Some("No run is open. Play a challenge, or choose Explore in the menu.");
        }
        None
    }

    /// The reason if the Why screen cannot play the run with its fix.
    fn reason_not_to_play_fix(&self) -> Option<&'static str> {
        if self.live.is_some() {
            return Some("The lab cannot play another run.");
        }
        why::reason_for_no_fix(self.analysis.why.as_ref()?)
    }

    /// The reason if a list is empty, or has no other item to move to.
    fn empty_list_reason(&self, action: Action) -> Option<&'static str> {
        let Analysis { why, what_if, .. } = &self.analysis;
        let item_count = match self.context() {
            Context::Why => why::selectable_count(why.as_ref()?, action),
            Context::WhatIf => what_if.as_ref()?.alternative_count(),
            Context::Search | Context::Map if action == Open && self.evidence_scenario().is_none() => 0,
            _ => return None,
        };
        match (item_count, action) {
            (0, _) => Some("There is nothing to select here."),
            (1, Move(Direction::Left | Direction::Right)) => Some("This is the only one."),
            _ => None,
        }
    }

    /// The rules for the run of a real client, which was recorded earlier or is `live` in the lab.
    fn refusal_for_recording(&self, action: Action) -> Option<&'static str> {
        let changes_run = action.reruns() && self.context() == Context::Recorded;
        let needs_simulation =
            changes_run || matches!(action, PickRun | WhatIf | Edit | SearchAndMap | SearchAndMapTab(_));
        let opens_other_run =
            matches!(action, Summary | Incidents | Lesson | Quiz | Notes | Compare | Challenges | Advise);
        if self.live.is_some() && (needs_simulation || opens_other_run) {
            // Another run would disconnect the view from the lab.
            Some("Not available in the lab. Run retryscope without arguments to see it.")
        } else if needs_simulation {
            Some(
                "This run was recorded, so it cannot be rerun with changes. c compares it with \
                 simulated runs, w explains each ledger entry.",
            )
        } else {
            None
        }
    }

    /// Whether the action opens a screen with the answer to the lesson's open question. A quiz has its own rule.
    fn opens_answer_of_lesson(&self, action: Action) -> bool {
        !self.is_on_screen_of(action) && !self.lesson_or_quiz.is_taking_quiz() && self.would_reveal_answer()
    }

    /// Whether What if, Why or Compare would show how the run of the lesson's open question ends.
    fn would_reveal_answer(&self) -> bool {
        let lesson = &self.lesson_or_quiz;
        if self.is_on_page() {
            return lesson.has_open_question() || lesson.is_taking_quiz();
        }
        // The user may have left an unanswered question with Esc, and be stepping through its run. The answer stays
        // hidden until they reach the end of that run.
        let shows_run_of_question = !self.shows_summary() && *self.spec() == lesson.current_beat_run();
        let has_page_below = self.depth_of(View::Page).is_some();
        has_page_below && lesson.has_open_question() && shows_run_of_question && self.clock_time() < self.end_of_run()
    }

    fn is_on_uniform_map(&self) -> bool {
        self.context() == Context::Map && self.evidence.heat.uniform_outcomes().is_some()
    }
}
