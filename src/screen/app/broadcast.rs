//! Starts a `Workshop`, and tells it what the projector shows, so that the phones can follow.

use super::App;
use super::workshop::{Workshop, WorkshopServer};
use crate::lesson::workshop::{Activity, EarlierQuiz, JoinNotice, PageMoment, Part, StillId};

impl App {
    /// Sends any changes to the server, and shows any problem that it reports.
    pub(super) fn sync_workshop(&mut self) {
        if self.workshop.is_none() {
            return;
        }
        self.send_broadcast_if_changed();
        let checkpoint = self.checkpoint();
        if let Some(workshop) = &mut self.workshop {
            workshop.send_checkpoint_if_changed(checkpoint);
        }
        self.update_workshop_messages();
    }

    /// Gives the reason for each new failure to save. After the next key, only the title bar has a reminder.
    fn update_workshop_messages(&mut self) {
        let message = self.status_message().map(|message| message.text().to_owned());
        let Some(workshop) = &mut self.workshop else { return };
        let is_screen_clear = message.is_none() && self.overlay.is_none();
        if is_screen_clear {
            // The join screen is closed, so its note has expired.
            workshop.join_notice = JoinNotice::default();
        }

        let Some(error) = workshop.save_error() else {
            if workshop.reported_save_error.take().is_some_and(|reported| Some(reported) == message) {
                self.clear_message();
            }
            return;
        };
        // The message must not replace a prompt.
        if is_screen_clear && workshop.reported_save_error.as_ref() != Some(&error) {
            workshop.reported_save_error = Some(error.clone());
            self.show_in_key_bar(error);
        }
    }

    fn send_broadcast_if_changed(&mut self) {
        let activity = if self.places.is_in_levels() {
            Activity::Levels
        } else {
            Activity::on_page(&self.lesson_or_quiz, self.phones())
        };
        let visible_page = (self.is_on_lesson_page() && !self.has_popup()).then(|| self.current_still_id());
        let needs_seats = activity == Activity::Levels && !self.role.is_host();
        let Some(workshop) = &mut self.workshop else { return };
        let Some(broadcast) = workshop.changed_broadcast(&self.lesson_or_quiz, activity, visible_page) else { return };

        // A phone needs a seat to play the levels, so open the seats before publishing. If opening fails, publish
        // anyway, and show the error to the host.
        let new_seats = needs_seats.then(|| workshop.open_seats(&self.challenges));
        workshop.publish(broadcast);
        match new_seats {
            Some(Ok(audience)) => self.start_hosting(audience),
            Some(Err(problem)) => self.show_problem(problem),
            None => {}
        }
    }

    pub(super) fn current_part(&self) -> Part {
        match self.lesson_or_quiz.workshop_quiz {
            Some(which) => Part::Quiz(which),
            None if self.places.is_in_levels() => Part::Levels,
            None => Part::Lesson,
        }
    }

    /// Adds the quizzes and the levels to a lesson that phones can already join.
    pub fn host_workshop(&mut self, server: impl WorkshopServer + 'static) {
        self.workshop = Some(Box::new(Workshop::new(Box::new(server))));
        self.sync_phones();
    }

    /// Gives the workshop the results of a first quiz that an earlier session has saved.
    pub fn set_earlier_quiz(&mut self, quiz: Option<EarlierQuiz>) {
        if let Some(workshop) = &mut self.workshop {
            workshop.saved_first_quiz = quiz;
        }
    }

    /// Makes the join screen show a message until that screen is first closed.
    pub fn set_join_notice(&mut self, notice: JoinNotice) {
        if let Some(workshop) = &mut self.workshop {
            workshop.join_notice = notice;
        }
        self.sync_phones();
    }

    /// Identifies the still picture that matches the projector. A page has up to three: the start of its run, the
    /// planned stop at which it waits for the speaker, and the end.
    pub fn current_still_id(&self) -> StillId {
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
}
