//! Reasons why a bound key is currently unavailable. The footer and the help omit such keys.

use super::command::Command;
use super::{Analysis, App, View};
use crate::frame::input::StatusMessage;
use crate::keys::Action::{
    self, Advise, Big, Cases, Challenges, Chapter, Check, Close, Code, Compare, Count, Details, Edit, Explore,
    ExploreTab, Finer, Hand, Hint, Kiosk, Lesson, Menu, Move, Notes, Nth, Open, PageBack, PageForward, Summary, WhatIf,
    Why,
};
use crate::keys::step::StepDirection;
use crate::keys::{Context, Direction};
use crate::lesson::state::{LessonState, PageKind};
use crate::screens::challenges::actions as challenges;
use crate::screens::why::actions as why;

impl App {
    /// The message with which the gate refuses a command, if it is unavailable.
    pub(super) fn reason_to_refuse(&self, command: Command) -> Option<StatusMessage> {
        let in_footer = |reason: &str| StatusMessage::Elsewhere(reason.to_owned());
        let action = match command {
            Command::InCover(action) => return self.refusal_of_seat(action).map(in_footer),
            Command::Restart | Command::Act(Action::FirstPage) if self.is_on_unsaved_quiz() => {
                // The first quiz of a workshop cannot be repeated after the lesson, so a double press must not lose it.
                return Some(in_footer("To start this quiz again, first save it with Ctrl-S."));
            }
            Command::OpenRun(_) if self.is_watching_replay() => return Some(in_footer("This run can only be played.")),
            _ => command.action()?,
        };

        if let Some(reason) = self.refusal_of_seat(action) {
            return Some(in_footer(reason));
        }
        if let Some(reason) = self.refusal(action) {
            let has_own_caption = self.lesson().is_some() || self.is_covered();
            return Some(if has_own_caption { in_footer(reason) } else { StatusMessage::News(reason.to_owned()) });
        }

        let Nth(index) = action else { return None };
        let count = self.selectable_count();
        if count == 0 {
            return Some(in_footer("There is nothing to select here."));
        }
        (index >= count).then(|| StatusMessage::unlisted(index, count))
    }

    pub(crate) fn refusal(&self, action: Action) -> Option<&'static str> {
        if let Some(reason) = self.refusal_of_seat(action) {
            return Some(reason);
        }
        if matches!(self.context(), Context::Game | Context::GameOver)
            && let Some(reason) = challenges::refusal(self.challenges(), action)
        {
            return Some(reason);
        }
        if let Some(reason) = self.missing_subject(action) {
            return Some(reason);
        }
        if action == Action::Answers && self.talk.lesson.advanced_chapters().is_empty() {
            return Some("This lesson has no prepared questions.");
        }
        match self.lesson() {
            _ if matches!(action, PageBack | PageForward) && self.context() == Context::AudienceQuestions => None,
            // The arrows scroll the details.
            _ if matches!(action, Move(_)) && self.context() == Context::Details => None,
            _ if action == Code && !self.has_code() => Some("This screen has no code to show."),
            _ if action == Action::Quiz && self.analysis.phones.is_some() => {
                Some("This room has no other quiz. retryscope --room has both quizzes.")
            }
            _ if action == Action::Export && self.context() == Context::Menu => self.reason_not_to_save(),
            // The quiz keeps its place and its votes.
            _ if matches!(action, Menu | Challenges) && self.is_on_workshop_quiz() => None,
            _ if action == Action::Export && self.is_on_workshop_quiz() => Some("A quiz saves only its results."),
            _ if action == WhatIf && self.picture() != View::WhatIf && self.would_reveal_answer() => {
                Some("What if would give the answer away. It opens after the answer.")
            }
            _ if matches!(action, Why | Compare)
                && !self.is_on_screen_of(action)
                && !self.talk.lesson.is_quiz()
                && self.would_reveal_answer() =>
            {
                Some(if action == Why {
                    "Why would give the answer away. It opens after the answer."
                } else {
                    "Compare would give the answer away. It opens after the answer."
                })
            }
            // A quiz from the menu can be abandoned.
            Some(_) if action == Close && (self.depth() > 0 || self.talk.before_jump.is_some()) => None,
            Some(_) if action == PageForward && self.is_page_unfinished() => None,
            Some(_) if action == PageBack && self.returns_to_stop() => None,
            Some(_) if action == Action::Replay && !self.can_page_play() => Some("This page has no run to play."),
            Some(_) if matches!(action, Action::Tick(_)) && self.slide().is_some() => Some("This page has no clock."),
            Some(lesson) => refused_in_lesson(lesson, action),
            None if matches!(action, PageBack | PageForward) && self.picture() == View::Summary => {
                (!self.talk.lesson.begun).then_some("The lesson has not started. Press l to open it.")
            }
            None if action == Chapter(StepDirection::Forward) && self.picture() == View::Summary => {
                self.refusal(Action::Answers)
            }
            None if matches!(action, Chapter(_) | Action::FirstPage | Kiosk | Action::Lock) => {
                Some("That key works in the lesson. Press l to open it.")
            }
            None if matches!(action, Hint | Check) && self.view() == View::Editor => {
                Some("No challenge is open. Press j to pick one.")
            }
            None if matches!(action, Move(_) | Finer(_)) && self.is_on_uniform_map() => {
                Some("This map has only one outcome. X and Y vary other settings.")
            }
            None if matches!(action, Finer(_)) && self.appearance().is_plain() => {
                Some("The finer map needs colours and Unicode.")
            }
            None if matches!(action, Notes | Big) && !matches!(self.picture(), View::Run | View::Summary) => {
                Some("Notes and the large view work in the lesson, a run and the summary.")
            }
            None if matches!(action, Move(_) | Open) => self.empty_list_reason(action),
            None if self.is_observed() => self.refused_for_recording(action),
            None => None,
        }
    }

    /// The reason if the action opens a screen about the current run, and there is none that it may show.
    fn missing_subject(&self, action: Action) -> Option<&'static str> {
        let shows_outcome = matches!(action, Why | WhatIf | Compare | Edit | Explore | ExploreTab(_));
        if shows_outcome && self.open_game().is_some_and(|game| !game.is_over()) {
            return Some("That screen would show how this game ends. It opens after the game.");
        }
        let has_no_run = self.view() == View::Levels && self.depth() == 0;
        (has_no_run && (shows_outcome || action == Details))
            .then_some("No run is open. Play a challenge, or choose Explore in the menu.")
    }

    /// The reason if a list is empty, or has no other item to move to.
    fn empty_list_reason(&self, action: Action) -> Option<&'static str> {
        let Analysis { why, what_if, .. } = &self.analysis;
        let listed = match self.context() {
            Context::Why if action == Open && self.live.is_some() => return Some("The lab cannot play another run."),
            Context::Why if action == Open => return why::reason_for_no_fix(why.as_ref()?),
            Context::Why => why::choices(why.as_ref()?, action),
            Context::WhatIf => what_if.as_ref()?.listed(),
            Context::Search | Context::Map if action == Open => usize::from(self.evidence_scenario().is_some()),
            _ => return None,
        };
        match (listed, action) {
            (0, _) => Some("There is nothing to select here."),
            (1, Move(Direction::Left | Direction::Right)) => Some("This is the only one."),
            _ => None,
        }
    }

    /// The reason if the action needs a simulated run.
    fn refused_for_recording(&self, action: Action) -> Option<&'static str> {
        let changes_run = action.reruns() && self.context() == Context::Recorded;
        let needs_simulation =
            changes_run || matches!(action, Action::PickRun | WhatIf | Edit | Explore | ExploreTab(_));
        let opens_other_run =
            matches!(action, Summary | Cases | Lesson | Action::Quiz | Notes | Compare | Challenges | Advise);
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

    /// Whether What if, Why or Compare would show how the run of the lesson's open question ends.
    fn would_reveal_answer(&self) -> bool {
        let lesson = &self.talk.lesson;
        if self.lesson().is_some() {
            return lesson.has_open_question() || lesson.is_quiz();
        }
        let is_its_run = self.picture() != View::Summary && *self.spec() == lesson.beat_run();
        self.depth_of(View::Page).is_some()
            && lesson.has_open_question()
            && is_its_run
            && self.place.at < self.end_of_run()
    }

    fn is_on_uniform_map(&self) -> bool {
        self.context() == Context::Map && self.evidence.heat.uniform_outcomes().is_some()
    }
}

fn refused_in_lesson(lesson: &LessonState, action: Action) -> Option<&'static str> {
    match action {
        PageForward if lesson.next_index().is_none() && !lesson.is_quiz() => Some("This is the last page."),
        Chapter(StepDirection::Forward) if lesson.beat().chapter + 1 == lesson.lesson.chapters.len() => {
            Some("This is the last chapter.")
        }
        PageBack | Chapter(StepDirection::Back) if lesson.is_first_page() => Some("This is the first page."),
        Count | Hand(_) if !lesson.room => Some("Press v to start counting hands."),
        Nth(_) if lesson.is_answered() => Some("Already revealed. Press Home twice to start over."),
        // These screens would give the answer away.
        Close
        | Menu
        | Action::End
        | Details
        | Summary
        | Cases
        | Explore
        | ExploreTab(_)
        | Challenges
        | Advise
        | Kiosk
        | Why
        | Compare
        | Edit
            if lesson.is_quiz() && lesson.page().kind == PageKind::Question =>
        {
            Some(if lesson.workshop_quiz.is_some() {
                "That key works after the last question."
            } else {
                "The answers are shown after the last question."
            })
        }
        _ => None,
    }
}
