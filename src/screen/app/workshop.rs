//! The host's side of a workshop: keeps the workshop's server in step with the projector.
//!
//! A workshop has four parts: a quiz, the lesson, the game's levels and a second quiz. The audience follows on phones.
//! After every action, the app builds two values, and sends each to the server if it has changed:
//!
//! - A [`Broadcast`] tells the phones what to show. If the host turns to a question, its activity becomes `Vote`.
//! - A [`Checkpoint`] says where the host is, so that the workshop can resume there after a restart.
//!
//! The host's menu follows the workshop too: during the levels, it opens with their row selected.

mod quizzes;
mod resume;

use std::fmt::Debug;
use std::ops::Range;

use super::{App, Place, PlaceView};
use crate::keys::Action;
use crate::keys::menu::WORKSHOP_ENTRIES;
use crate::lesson::state::{LessonState, PageKind};
use crate::lesson::voting;
use crate::lesson::workshop::{
    Activity, Broadcast, Checkpoint, CorrectAnswer, EarlierQuiz, JoinNotice, PageMoment, Part, StillId, WorkshopQuiz,
};
use crate::screens::challenges::audience::Audience;
use crate::screens::challenges::state::Challenges;

/// The server of a workshop.
pub trait WorkshopServer: Debug {
    fn publish(&mut self, broadcast: Broadcast);

    /// Receives the host's position after every change. It must not wait for a disk.
    fn save_checkpoint(&mut self, _checkpoint: Checkpoint) {}

    /// A message for the host, such as that the workshop cannot be saved. Each is returned once.
    fn take_problem(&mut self) -> Option<String> {
        None
    }

    /// Clears the votes of these voting rounds.
    fn forget_rounds(&mut self, rounds: Range<u32>);

    /// Forgets every device with its votes, and closes the seats.
    fn start_afresh(&mut self) {}

    /// Starts to give out seats, or returns an error message. It is not called while the seats are open.
    fn open_seats(&mut self, challenges: &Challenges) -> Result<Audience, String>;
}

#[derive(Debug)]
pub(super) struct Workshop {
    pub(super) server: Box<dyn WorkshopServer>,
    /// The quizzes that the host has left, with their votes. The index is a [`WorkshopQuiz`].
    closed_quizzes: [Option<LessonState>; 2],
    last_broadcast: Broadcast,
    last_checkpoint: Checkpoint,
    /// The results of a first quiz that an earlier session has saved. If this session skips the first quiz, the second
    /// quiz is compared with these.
    pub(super) saved_first_quiz: Option<EarlierQuiz>,
    /// A note about resuming, on the screen that shows the address for the phones. It lasts until that screen closes.
    pub(super) join_notice: JoinNotice,
}

impl App {
    /// Makes a workshop of a lesson that phones can already join.
    pub(crate) fn host_workshop(&mut self, server: Box<dyn WorkshopServer>) {
        self.workshop = Some(Box::new(Workshop {
            server,
            closed_quizzes: [None, None],
            last_broadcast: Broadcast::default(),
            last_checkpoint: Checkpoint::default(),
            saved_first_quiz: None,
            join_notice: JoinNotice::default(),
        }));
        self.sync_phones();
    }

    pub(crate) fn set_saved_first_quiz(&mut self, quiz: Option<EarlierQuiz>) {
        if let Some(workshop) = &mut self.workshop {
            workshop.saved_first_quiz = quiz;
        }
    }

    pub(crate) fn set_join_notice(&mut self, notice: JoinNotice) {
        if let Some(workshop) = &mut self.workshop {
            workshop.join_notice = notice;
        }
        self.sync_phones();
    }

    /// Sends any changes to the server, and shows any problem that it reports. This is part of `sync_phones`.
    pub(super) fn sync_workshop(&mut self) {
        if self.workshop.is_none() {
            return;
        }
        self.send_broadcast_if_changed();
        self.send_checkpoint_if_changed();

        let is_screen_clear = self.status_message().is_none() && self.overlay.is_none();
        if is_screen_clear {
            self.update_notices_for_host();
        }
    }

    /// Call this only while no message or overlay, such as the help or the address for phones, is on screen.
    fn update_notices_for_host(&mut self) {
        let Some(workshop) = &mut self.workshop else { return };
        // The screen with the address is closed, so its note has expired.
        workshop.join_notice = JoinNotice::default();

        // A problem can now appear without replacing a prompt or being hidden.
        if let Some(problem) = workshop.server.take_problem() {
            self.show_in_key_bar(problem);
        }
    }

    fn send_checkpoint_if_changed(&mut self) {
        let checkpoint = self.checkpoint();
        if let Some(workshop) = &mut self.workshop
            && workshop.last_checkpoint != checkpoint
        {
            workshop.last_checkpoint.clone_from(&checkpoint);
            workshop.server.save_checkpoint(checkpoint);
        }
    }

    fn send_broadcast_if_changed(&mut self) {
        let Some(workshop) = &self.workshop else { return };
        let broadcast = Broadcast {
            activity: self.activity_of_phones(),
            still_id: self.picture_for_phones(workshop.last_broadcast.still_id),
            withholds_lesson: self.withholds_lesson_from_phones(),
            quiz_rounds: voting::quiz_rounds(&self.lesson_or_quiz),
            correct_answers: self.revealed_quiz_answers(),
        };
        if broadcast == workshop.last_broadcast {
            return;
        }

        // A phone needs a seat to play the levels, so open the seats before publishing. If opening fails, publish
        // anyway, and show the error to the host.
        let needs_seats = broadcast.activity == Activity::Levels && !self.is_hosting_seats();
        let Some(workshop) = &mut self.workshop else { return };
        let new_seats = if needs_seats { Some(workshop.server.open_seats(&self.analysis.challenges)) } else { None };
        workshop.last_broadcast.clone_from(&broadcast);
        workshop.server.publish(broadcast);

        match new_seats {
            Some(Ok(audience)) => self.host_seats(audience),
            Some(Err(problem)) => self.show_problem(problem),
            None => {}
        }
    }

    fn activity_of_phones(&self) -> Activity {
        let is_vote_open = self.analysis.phones.as_ref().is_some_and(|phones| phones.open_question.is_some());
        let is_ordinary_page = self.lesson_or_quiz.page().kind == PageKind::Text;
        if self.is_in_levels() {
            Activity::Levels
        } else if is_vote_open {
            Activity::Vote
        } else if is_ordinary_page {
            Activity::Talk
        } else {
            // An answer, a quiz's results, or a question whose vote is not open.
            Activity::Review
        }
    }

    /// The still picture of a lesson page that the phones show. They get none during a quiz, and keep the `previous`
    /// picture while another screen or a popup covers the page.
    fn picture_for_phones(&self, previous: Option<StillId>) -> Option<StillId> {
        if self.lesson_or_quiz.workshop_quiz.is_some() {
            return None;
        }
        let is_page_visible = self.is_on_lesson_page() && !self.has_popup();
        if is_page_visible { Some(self.current_still_id()) } else { previous }
    }

    /// Identifies the still picture that matches the projector. A page has up to three: the start of its run, the
    /// planned stop at which it waits for the speaker, and the end.
    pub(crate) fn current_still_id(&self) -> StillId {
        let has_finished = !self.is_page_unfinished();
        let moment = if has_finished {
            PageMoment::End
        } else if self.has_reached_planned_stop() {
            PageMoment::Stop
        } else {
            PageMoment::Start
        };
        StillId { page: self.lesson_or_quiz.page_index(), moment }
    }

    /// Whether phones are barred from downloading the lesson, which contains the answers to the quizzes. They are
    /// barred throughout the first quiz, and during the second quiz until its results appear.
    fn withholds_lesson_from_phones(&self) -> bool {
        match self.lesson_or_quiz.workshop_quiz {
            Some(WorkshopQuiz::Before) => true,
            Some(WorkshopQuiz::After) => self.lesson_or_quiz.page().kind != PageKind::Results,
            None => false,
        }
    }

    /// The right answers of both quizzes, from which each phone gets its score. `None` while they are secret.
    fn revealed_quiz_answers(&self) -> Option<[Vec<CorrectAnswer>; 2]> {
        // The second quiz must be past its questions. It is not enough that the host has closed it midway.
        let second_quiz = self.workshop_quiz(WorkshopQuiz::After)?;
        if second_quiz.page().kind == PageKind::Question {
            return None;
        }
        // Hide the answers again whenever the lesson is withheld, for example if the host reopens the first quiz.
        if self.withholds_lesson_from_phones() {
            return None;
        }
        Some(WorkshopQuiz::BOTH.map(|which| self.workshop_quiz(which).map(voting::correct_answers).unwrap_or_default()))
    }

    /// The row that is selected when the menu opens. In a workshop, it is the part that the host is in, or the first
    /// quiz if nothing has begun.
    pub(super) fn initial_menu_row(&self) -> usize {
        if self.workshop.is_none() {
            return 0;
        }

        let has_workshop_begun = self.workshop_quiz(WorkshopQuiz::Before).is_some() || self.is_talk_timer_running();
        let action = match self.current_part() {
            Part::Lesson if has_workshop_begun => Action::Lesson,
            // The program opens on the lesson, but a workshop should begin with the first quiz.
            Part::Lesson | Part::Quiz(WorkshopQuiz::Before) => Action::QuizBefore,
            Part::Levels => Action::Challenges,
            Part::Quiz(WorkshopQuiz::After) => Action::QuizAfter,
        };
        WORKSHOP_ENTRIES.iter().position(|entry| entry.action == action).unwrap_or(0)
    }

    fn current_part(&self) -> Part {
        match self.lesson_or_quiz.workshop_quiz {
            Some(which) => Part::Quiz(which),
            None if self.is_in_levels() => Part::Levels,
            None => Part::Lesson,
        }
    }

    /// Whether the list of levels is open, and no page has been opened over it. This holds while the host plays a
    /// level, when the stack of open screens is `LessonPage, Levels, Game`.
    fn is_in_levels(&self) -> bool {
        let mut open_views = self.places().map(Place::view);
        open_views.rfind(|view| matches!(view, PlaceView::Levels | PlaceView::LessonPage)) == Some(PlaceView::Levels)
    }
}
