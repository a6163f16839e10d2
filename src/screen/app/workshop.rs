//! The host's side of a workshop. Its quizzes keep their page and their votes while the host is elsewhere.
//!
//! A workshop is a quiz, the lesson, the levels and a second quiz, in one room. After every action, the server gets a
//! [`Broadcast`], which tells the phones what to show, and a [`Checkpoint`], from which the workshop can resume.

mod resume;

use std::fmt::Debug;
use std::ops::Range;

use crossterm::event::KeyEvent;
use retryscope_core::lesson::{Talk, quizzes};

use super::command::Command;
use super::{App, Place, View};
use crate::frame::input::StatusMessage;
use crate::keys::menu::WORKSHOP_ENTRIES;
use crate::keys::{self, Action, Context};
use crate::lesson::state::{LessonState, PageKind};
use crate::lesson::voting::{quiz_rounds, right_votes};
use crate::lesson::workshop::{Activity, Broadcast, Checkpoint, EarlierQuiz, JoinNotice, Moment, Still, WorkshopQuiz};
use crate::screens::challenges::audience::Audience;
use crate::screens::challenges::state::Challenges;
use crate::screens::reply::SaveRequest;

/// The server of a workshop.
pub trait WorkshopServer: Debug {
    fn publish(&mut self, broadcast: Broadcast);

    /// Receives the host's place after every change. It must not wait for a disk.
    fn remember(&mut self, _checkpoint: Checkpoint) {}

    /// A message for the host, such as that the workshop cannot be saved. Each is returned once.
    fn take_problem(&mut self) -> Option<String> {
        None
    }

    /// Clears the votes of these rounds.
    fn forget_rounds(&mut self, rounds: Range<u32>);

    /// Forgets every device with its votes, and closes the seats.
    fn start_afresh(&mut self) {}

    /// Starts to give out seats, or returns an error message. It is not called while the seats are open.
    fn open_seats(&mut self, challenges: &Challenges) -> Result<Audience, String>;
}

#[derive(Debug)]
pub(super) struct Workshop {
    pub(super) server: Box<dyn WorkshopServer>,
    /// The quizzes that have been opened, and are not open now.
    closed_quizzes: [Option<LessonState>; 2],
    published: Broadcast,
    remembered: Checkpoint,
    /// The second quiz is compared with it if this run has no first quiz.
    pub(super) earlier_quiz: Option<EarlierQuiz>,
    /// What the join screen says about resuming, until it is first closed.
    pub(super) notice: JoinNotice,
}

fn new_quiz(which: WorkshopQuiz) -> LessonState {
    let form = Talk::from_json(quizzes()[which as usize]).expect("the built-in quiz is valid");
    LessonState::of_workshop(form, which)
}

impl Workshop {
    pub(super) fn mark_closed_quizzes_saved(&mut self) {
        self.closed_quizzes.iter_mut().flatten().for_each(LessonState::mark_saved);
    }
}

impl App {
    /// Adds the quizzes and the levels to a lesson whose room is open.
    pub(crate) fn host_workshop(&mut self, server: Box<dyn WorkshopServer>) {
        self.workshop = Some(Box::new(Workshop {
            server,
            closed_quizzes: [None, None],
            published: Broadcast::default(),
            remembered: Checkpoint::default(),
            earlier_quiz: None,
            notice: JoinNotice::default(),
        }));
        self.sync_phones();
    }

    pub(crate) fn set_earlier_quiz(&mut self, quiz: Option<EarlierQuiz>) {
        if let Some(workshop) = &mut self.workshop {
            workshop.earlier_quiz = quiz;
        }
    }

    pub(crate) fn set_join_notice(&mut self, notice: JoinNotice) {
        if let Some(workshop) = &mut self.workshop {
            workshop.notice = notice;
        }
        self.sync_phones();
    }

    /// Opens a quiz where the host left it.
    pub(super) fn open_workshop_quiz(&mut self, which: WorkshopQuiz) {
        self.close_quiz();
        let Some(workshop) = &mut self.workshop else { return };
        let quiz = workshop.closed_quizzes[which as usize].take().unwrap_or_else(|| new_quiz(which));
        self.push_quiz(quiz);
    }

    /// Keeps a quiz whose place has been closed, if it belongs to the workshop.
    pub(super) fn keep_quiz(&mut self, mut quiz: LessonState) {
        let (Some(workshop), Some(which)) = (&mut self.workshop, quiz.workshop_quiz) else { return };
        if let Some(phones) = &mut self.analysis.phones {
            // This closes its question, and counts the last votes.
            let is_shown = false;
            phones.sync(&mut quiz, is_shown);
        }
        workshop.closed_quizzes[which as usize] = Some(quiz);
    }

    /// A quiz of the workshop, if it has ever been opened.
    pub(super) fn workshop_quiz(&self, which: WorkshopQuiz) -> Option<&LessonState> {
        if self.talk.lesson.workshop_quiz == Some(which) {
            return Some(&self.talk.lesson);
        }
        self.workshop.as_ref()?.closed_quizzes[which as usize].as_ref()
    }

    pub(super) fn is_on_workshop_quiz(&self) -> bool {
        self.lesson().is_some_and(|lesson| lesson.workshop_quiz.is_some())
    }

    /// The row on which the menu opens. In a workshop, that is the open part, or at the very start the first quiz.
    pub(super) fn first_row_of_menu(&self) -> usize {
        if self.workshop.is_none() {
            return 0;
        }

        let is_at_start = self.workshop_quiz(WorkshopQuiz::Before).is_none() && !self.is_talk_timer_running();
        let part = match (self.talk.lesson.workshop_quiz, self.activity()) {
            (Some(WorkshopQuiz::After), _) => Action::QuizAfter,
            (None, Activity::Levels) => Action::Challenges,
            (None, _) if !is_at_start => Action::Lesson,
            _ => Action::QuizBefore,
        };
        WORKSHOP_ENTRIES.iter().position(|entry| entry.action == part).unwrap_or(0)
    }

    /// The quizzes that have answers which no file holds.
    pub(crate) fn unsaved_quizzes(&self) -> Vec<(WorkshopQuiz, &LessonState)> {
        let opened = WorkshopQuiz::BOTH.into_iter().filter_map(|which| Some((which, self.workshop_quiz(which)?)));
        opened.filter(|(_, quiz)| quiz.has_unsaved_results()).collect()
    }

    /// The menu's key for saving the results also works in a quiz, and while the program asks whether to quit.
    pub(super) fn saves_results(&self, key: &KeyEvent) -> bool {
        let is_asking = self.is_asking_about(Command::Act(Action::Quit));
        let is_offered = is_asking || self.is_on_workshop_quiz() || self.context() == Context::Menu;
        self.workshop.is_some() && is_offered && keys::action(Context::Menu, key) == Some(Action::Export)
    }

    pub(super) fn save_results(&mut self) {
        self.overlay = None;
        match self.reason_not_to_save() {
            Some(reason) => self.told = Some(StatusMessage::Elsewhere(reason.to_owned())),
            None => self.save = Some(SaveRequest::Quiz),
        }
    }

    pub(super) fn reason_not_to_save(&self) -> Option<&'static str> {
        self.unsaved_quizzes().is_empty().then_some("There are no new results of a room's quiz to save.")
    }

    pub(super) fn sync_workshop(&mut self) {
        if self.workshop.is_none() {
            return;
        }
        self.publish_broadcast();

        let checkpoint = self.checkpoint();
        // A message must not replace a prompt, or hide behind an overlay.
        let can_tell = self.told.is_none() && self.overlay.is_none();
        let Some(workshop) = &mut self.workshop else { return };
        if workshop.remembered != checkpoint {
            workshop.remembered.clone_from(&checkpoint);
            workshop.server.remember(checkpoint);
        }
        if can_tell {
            workshop.notice = JoinNotice::default();
            self.told = workshop.server.take_problem().map(StatusMessage::Elsewhere);
        }
    }

    /// Tells the server what the projector shows. The first time that this is the levels, it opens the seats.
    fn publish_broadcast(&mut self) {
        let Some(workshop) = &self.workshop else { return };
        let broadcast = self.broadcast(workshop.published.still);
        let needs_seats = broadcast.activity == Activity::Levels && self.audience().is_none();
        let Some(workshop) = self.workshop.as_mut().filter(|workshop| workshop.published != broadcast) else { return };

        let seats = needs_seats.then(|| workshop.server.open_seats(&self.analysis.challenges));
        workshop.published.clone_from(&broadcast);
        workshop.server.publish(broadcast);
        match seats {
            Some(Ok(audience)) => self.host(audience),
            Some(Err(problem)) => self.told = Some(StatusMessage::Problem(problem)),
            None => {}
        }
    }

    /// What the phones should show. A `Still` names a picture of a lesson page. Phones keep the `previous` one while
    /// the host is on another screen, and get none during a quiz.
    fn broadcast(&self, previous: Option<Still>) -> Broadcast {
        let lesson = &self.talk.lesson;
        let still = match lesson.workshop_quiz {
            Some(_) => None,
            None if self.lesson().is_none() || self.is_covered() => previous,
            None => Some(self.still()),
        };

        // The lesson would give a quiz's answers away. Only the results of the second quiz release it.
        let withholds_lesson = match lesson.workshop_quiz {
            Some(WorkshopQuiz::Before) => true,
            Some(WorkshopQuiz::After) => lesson.page().kind != PageKind::Results,
            None => false,
        };
        let is_past_questions =
            self.workshop_quiz(WorkshopQuiz::After).is_some_and(|quiz| quiz.page().kind != PageKind::Question);
        let right_votes = if is_past_questions && !withholds_lesson {
            Some(WorkshopQuiz::BOTH.map(|which| self.workshop_quiz(which).map(right_votes).unwrap_or_default()))
        } else {
            None
        };

        Broadcast { activity: self.activity(), still, withholds_lesson, quiz_rounds: quiz_rounds(lesson), right_votes }
    }

    fn activity(&self) -> Activity {
        let top_part = self.places().map(Place::view).rfind(|view| matches!(view, View::Levels | View::Page));
        if top_part == Some(View::Levels) {
            Activity::Levels
        } else if self.analysis.phones.as_ref().is_some_and(|phones| phones.asked.is_some()) {
            Activity::Vote
        } else if self.talk.lesson.page().kind == PageKind::Text {
            Activity::Talk
        } else {
            Activity::Review
        }
    }

    /// The picture of the open page for the phones: at its start, at its pause for the speaker, or at its end.
    pub(crate) fn still(&self) -> Still {
        let moment = if !self.is_page_unfinished() {
            Moment::End
        } else if self.has_reached_stop() {
            Moment::Stop
        } else {
            Moment::Start
        };
        Still { page: self.talk.lesson.index(), moment }
    }
}
