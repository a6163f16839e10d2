//! Opens and closes the vote on the audience's phones, collects their votes, and shows how to join.
//!
//! [`App::sync_phones`] runs after every command, and whenever time passes.

use super::{App, Overlay};
use crate::lesson::state::PageKind;
use crate::lesson::voting::Phones;

impl App {
    /// Lets a room vote on the lesson's questions, and shows how to join.
    pub fn open_room(&mut self, phones: Phones) {
        self.phones = Some(phones);
        self.lesson_or_quiz.room = true;
        self.lesson_or_quiz.phones = true;
        self.overlay = Some(Overlay::Join);
        self.sync_phones();
    }

    /// Copies the phones' votes into the lesson, and sends the lesson's state to the phones.
    pub(super) fn sync_phones(&mut self) {
        self.collect_votes();
        // Phones show the result only once the answer has finished playing.
        let is_revealed = self.lesson_or_quiz.page().kind == PageKind::Answer && !self.places.is_page_on_first_play();
        if let Some(phones) = &mut self.phones {
            phones.show_answer(&self.lesson_or_quiz, is_revealed);
        }
        self.sync_workshop();
    }

    /// Opens or closes the vote on the current question, and collects the votes.
    pub(super) fn collect_votes(&mut self) {
        let is_shown = self.may_phones_show_page();
        if let Some(phones) = &mut self.phones {
            phones.sync(&mut self.lesson_or_quiz, is_shown);
        }
    }

    /// Phones get a page, and can vote on its question, once the audience has seen it on the projector.
    fn may_phones_show_page(&self) -> bool {
        // A page may withhold its question until its run has ended. In a replay, the audience has already seen the
        // question.
        let is_question_unseen = self.places.is_page_on_first_play() && self.page_status().is_text_withheld;
        if !self.is_on_lesson_page() || is_question_unseen {
            return false;
        }
        if self.overlay != Some(Overlay::Join) {
            return true;
        }

        // The join screen hides the question, so it delays a new vote, but does not close an open one. A vote also
        // continues after the program restarts, because phones are still sending their answers.
        let is_vote_open = self.phones().is_some_and(|phones| phones.open_question.is_some());
        is_vote_open || self.has_workshop_just_resumed()
    }

    /// Clears the votes on the open lesson or quiz.
    pub(super) fn forget_votes(&mut self) {
        if let Some(workshop) = &mut self.workshop {
            workshop.forget_votes(&self.lesson_or_quiz);
        } else if let Some(phones) = &mut self.phones {
            phones.ballot.forget();
        }
    }

    /// Whether the audience votes by phone, and not only by hand.
    pub(crate) const fn has_phone_voting(&self) -> bool {
        self.phones().is_some()
    }

    /// Shows the join screen with the computer's current address. A second call moves on to its next address.
    pub(super) fn show_join_screen(&mut self) {
        let was_shown = self.overlay == Some(Overlay::Join);
        self.open_overlay(Overlay::Join);
        if let Some(phones) = &mut self.phones {
            phones.refresh_address(was_shown);
        }
        // The list of the game's levels shows this address too.
        self.copy_join_address_to_levels();
    }

    pub(super) fn has_address_choice(&self) -> bool {
        self.phones().is_some_and(|phones| phones.address_choice.is_some())
    }
}
