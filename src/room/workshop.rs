//! The parts of a room that only a workshop has: pictures of the projector's page, the seats, and quiz scores.
//!
//! The projector animates a lesson page, but phones show a [still](super) of the animation at its start, at its pause
//! for the speaker, or at its end. The audience takes one quiz before the lesson and one after it, and each phone then
//! shows its owner's two scores.

use std::collections::HashMap;
use std::net::IpAddr;
use std::ops::Range;
use std::sync::Arc;
use std::{io, thread};

use hyper::body::Bytes;
use retryscope_core::model::text::cause;
use retryscope_screen::app::App;
use retryscope_screen::app::workshop::WorkshopServer;
use retryscope_screen::lesson::voting::Phones;
use retryscope_screen::lesson::workshop::{Broadcast, Checkpoint, CorrectAnswer, StillId};
use retryscope_screen::screens::challenges::audience::Audience;
use retryscope_screen::screens::challenges::state::Challenges;
use serde::Serialize;

use super::Room;
use super::ending::Ending;
use super::seats::SeatSite;
use crate::export::page;

/// Sets up a whole workshop around the lesson of `app`. Its stills are drawn on their own thread, once for all phones.
pub fn open_workshop(room: &Room, phones: Phones, app: &mut App) -> io::Result<()> {
    room.state.lock().workshop = Some(WorkshopState::default());
    let handle = RoomHandle { room: room.clone(), join_url: phones.address.clone(), who_can_join: phones.reach };

    let lesson = app.lesson_state().clone();
    let room = room.clone();
    let store_still = move |id, json: String| {
        room.update_workshop(|workshop| _ = workshop.stills.insert(id, json.into()));
    };
    // The thread is never joined, because drawing fails only for a lesson that the app could not have opened.
    thread::Builder::new().name("stills".to_owned()).spawn(move || page::stills(&lesson, store_still))?;

    app.open_room(phones);
    app.host_workshop(handle);
    Ok(())
}

impl Room {
    pub(super) fn update_workshop(&self, change: impl FnOnce(&mut WorkshopState)) {
        change(self.state.lock().workshop.get_or_insert_default());
    }
}

#[derive(Debug, Default)]
pub(super) struct WorkshopState {
    /// The state of the projector, which phones follow.
    pub(super) broadcast: Broadcast,
    /// The host's position, which is saved so that the workshop can resume.
    pub(super) checkpoint: Checkpoint,
    pub(super) ending: Ending,
    /// How many devices had joined before the workshop resumed.
    pub(super) joined_before_resume: usize,
    /// The `--bind` option of the saved workshop that was resumed.
    pub(super) bind_before_resume: Option<IpAddr>,
    /// How often the host has started afresh since the program started.
    pub(super) fresh_starts: usize,
    /// Why the workshop cannot be saved, until a save succeeds.
    pub(super) save_error: Option<String>,
    /// `None` until the host has opened the levels.
    pub(super) seats: Option<Arc<SeatSite>>,
    /// The JSON of every still that has been drawn.
    stills: HashMap<StillId, Bytes>,
}

/// The field `scores` of `GET /question`.
#[derive(Serialize)]
pub(super) struct Scores {
    before: Score,
    after: Score,
}

#[derive(Serialize)]
struct Score {
    right: usize,
    answered: usize,
    /// The number of questions.
    of: usize,
}

impl Score {
    fn new(answer_key: &[CorrectAnswer], vote_in: impl Fn(u32) -> Option<usize>) -> Self {
        Self {
            right: answer_key.iter().filter(|answer| vote_in(answer.round) == Some(answer.option)).count(),
            answered: answer_key.iter().filter_map(|answer| vote_in(answer.round)).count(),
            of: answer_key.len(),
        }
    }
}

pub(super) struct DrawnStill {
    pub(super) id: StillId,
    pub(super) json: Bytes,
}

impl WorkshopState {
    /// The still of the projector's page. `None` during a quiz, or if it has not been drawn yet.
    pub(super) fn current_still(&self) -> Option<DrawnStill> {
        let id = self.broadcast.still_id?;
        Some(DrawnStill { id, json: self.stills.get(&id)?.clone() })
    }

    /// The scores of a device, once the second quiz has shown its results. `vote_in` takes the number of a voting
    /// round, and returns the option that the device chose.
    pub(super) fn scores(&self, vote_in: impl Fn(u32) -> Option<usize>) -> Option<Scores> {
        let [answer_key_before, answer_key_after] = self.broadcast.correct_answers.as_ref()?;
        Some(Scores { before: Score::new(answer_key_before, &vote_in), after: Score::new(answer_key_after, &vote_in) })
    }
}

/// The handle through which the host's app changes what phones see.
#[derive(Debug)]
struct RoomHandle {
    room: Room,
    join_url: String,
    /// A sentence for the screen, such as "Anyone on this network can join."
    who_can_join: &'static str,
}

impl WorkshopServer for RoomHandle {
    fn publish(&mut self, broadcast: Broadcast) {
        let mut state = self.room.state.lock();
        // During a quiz, phones cannot download the lesson.
        state.handout.is_withheld = broadcast.withholds_lesson;
        // Phones need the quiz's rounds to number its questions.
        state.quiz_numbering.rounds.clone_from(&broadcast.quiz_rounds);

        let workshop = state.workshop.get_or_insert_default();
        workshop.ending.follow(broadcast.second_quiz);
        workshop.broadcast = broadcast;
    }

    fn save_checkpoint(&mut self, checkpoint: Checkpoint) {
        self.room.update_workshop(|workshop| {
            if checkpoint.hand_count() > workshop.checkpoint.hand_count() {
                workshop.ending.note_participation();
            }
            workshop.checkpoint = checkpoint;
        });
    }

    fn save_error(&self) -> Option<String> {
        self.room.state.lock().workshop.as_ref()?.save_error.clone()
    }

    fn has_continued_after_second_quiz(&self) -> bool {
        self.room.state.lock().workshop.as_ref().is_some_and(|workshop| workshop.ending == Ending::Continued)
    }

    fn forget_rounds(&mut self, rounds: Range<u32>) {
        self.room.state.lock().ballot.forget_rounds(&rounds);
    }

    fn start_afresh(&mut self) {
        self.room.state.lock().restart_talk_and_forget_devices();
        self.room.update_workshop(|workshop| {
            workshop.fresh_starts += 1;
            workshop.seats = None;
            workshop.joined_before_resume = 0;
            workshop.bind_before_resume = None;
        });
    }

    fn open_seats(&mut self, challenges: &Challenges) -> Result<Audience, String> {
        let seats =
            SeatSite::start(challenges).map_err(|error| format!("The seats cannot be opened: {}.", cause(&error)))?;
        let audience = seats.audience(self.join_url.clone(), self.who_can_join);
        self.room.update_workshop(|workshop| workshop.seats = Some(seats));
        Ok(audience)
    }
}
