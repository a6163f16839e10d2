//! Keeps the phones of a room in step with the lesson.
//!
//! A *room* is an audience that votes. The *join screen* shows the address that its phones open.

use crate::app::{App, Overlay};
use crate::lesson::state::PageKind;
use crate::lesson::voting::Phones;
use crate::lesson::workshop::rounds_of;

impl App {
    /// Whether a room is open, in which the audience votes by phone.
    pub(crate) const fn has_phone_voting(&self) -> bool {
        self.analysis.phones.is_some()
    }

    /// Lets a room vote on the lesson's questions, and shows how to join.
    pub fn open_room(&mut self, phones: Phones) {
        self.analysis.phones = Some(phones);
        self.talk.lesson.room = true;
        self.talk.lesson.phones = true;
        self.overlay = Some(Overlay::Join);
        self.sync_phones();
    }

    /// Shows the join screen with the computer's current address. On that screen, it moves on to the next candidate.
    pub(in crate::app) fn show_join_screen(&mut self) {
        let was_shown = self.overlay == Some(Overlay::Join);
        self.open_overlay(Overlay::Join);
        let Some(phones) = &mut self.analysis.phones else { return };
        let Some(choice) = &mut phones.address_choice else { return };

        let has_changed = choice.refresh();
        if was_shown && !has_changed {
            choice.choose_next();
        }
        if let Some(address) = choice.chosen() {
            phones.address.clone_from(&address.url);
            phones.reach = address.reach;
        }
        self.share_address_with_seats();
    }

    pub(in crate::app) fn has_address_choice(&self) -> bool {
        self.analysis.phones.as_ref().is_some_and(|phones| phones.address_choice.is_some())
    }

    pub(in crate::app) fn sync_phones(&mut self) {
        self.collect_votes();
        self.sync_phone_results();
        self.sync_workshop();
    }

    /// Publishes the current question to the room and collects its votes.
    pub(in crate::app) fn collect_votes(&mut self) {
        let in_lesson = self.lesson().is_some();
        // The join screen hides the question, so it delays the vote. But if the program was restarted in the middle of
        // a vote, that goes on at once, because phones are still sending their answers.
        let is_covered = self.overlay == Some(Overlay::Join) && !self.has_just_resumed();
        // While the page's run first plays, another sentence may stand in the question's place.
        let has_appeared = self.has_page_ended() || self.interim_sentence().is_none();
        if let Some(phones) = &mut self.analysis.phones {
            // Voting opens once the question has been on screen. A later overlay does not close it.
            phones.sync(&mut self.talk.lesson, in_lesson && has_appeared && (!is_covered || phones.asked.is_some()));
        }
    }

    /// Clears the votes on the open lesson or quiz. The other parts of a workshop keep theirs.
    pub(super) fn forget_votes(&mut self) {
        if let Some(workshop) = &mut self.workshop {
            workshop.server.forget_rounds(rounds_of(self.talk.lesson.workshop_quiz));
        } else if let Some(phones) = &mut self.analysis.phones {
            phones.ballot.forget();
        }
    }

    /// Phones show the result only once the answer has finished playing.
    fn sync_phone_results(&mut self) {
        let is_revealed = self.talk.lesson.page().kind == PageKind::Answer && self.has_page_ended();
        if let Some(phones) = &mut self.analysis.phones {
            phones.show_answer(&self.talk.lesson, is_revealed);
        }
    }
}
