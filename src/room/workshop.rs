//! What a workshop adds to voting: the projector's page, the seats and each person's score.
//!
//! Phones show the projector's page as a *still*, one picture of its start, stop or end. A *seat* is one browser's own
//! instance of the program, in which it plays the challenges.

use std::collections::HashMap;
use std::net::IpAddr;
use std::ops::Range;
use std::sync::Arc;
use std::{io, thread};

use hyper::body::Bytes;
use retryscope_core::model::text::cause;
use retryscope_screen::internal::{Audience, Broadcast, Checkpoint, RightVote, Still, WorkshopServer, host_workshop};
use serde::Serialize;

use super::Room;
use super::seats::SeatSite;
use crate::export::page;
use crate::tui::app::App;
use crate::tui::ballot::Phones;
use crate::tui::challenges::Challenges;

/// Runs a whole workshop around the lesson of `app`. Its stills are drawn on their own thread, once for all phones.
pub fn open_workshop(room: &Room, phones: Phones, app: &mut App) -> io::Result<()> {
    room.ballot.lock().workshop = Some(WorkshopState::default());
    let server = Server { room: room.clone(), address: phones.address.clone(), reach: phones.reach };

    let lesson = app.lesson_state().clone();
    let room = room.clone();
    let keep = move |still, json: String| room.with_workshop(|workshop| _ = workshop.stills.insert(still, json.into()));
    // It fails only for a lesson that the app could not have opened.
    thread::Builder::new().name("stills".to_owned()).spawn(move || page::stills(&lesson, keep))?;

    app.open_room(phones);
    host_workshop(app, server);
    Ok(())
}

impl Room {
    pub(super) fn with_workshop(&self, change: impl FnOnce(&mut WorkshopState)) {
        change(self.ballot.lock().workshop.get_or_insert_default());
    }
}

#[derive(Debug, Default)]
pub(super) struct WorkshopState {
    /// The state of the projector, which phones follow.
    pub(super) broadcast: Broadcast,
    /// The host's position, which is saved so that the workshop can resume.
    pub(super) checkpoint: Checkpoint,
    /// How many devices had joined before the workshop resumed.
    pub(super) earlier_joined: usize,
    /// The `--bind` that it had then.
    pub(super) earlier_bind: Option<IpAddr>,
    /// A message that the host has not seen yet.
    pub(super) problem: Option<String>,
    pub(super) seats: Option<Arc<SeatSite>>,
    /// The JSON of every still that has been drawn.
    stills: HashMap<Still, Bytes>,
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
    of: usize,
}

impl WorkshopState {
    /// The projector's still with its JSON, once that has been drawn.
    pub(super) fn still(&self) -> Option<(Still, Bytes)> {
        let still = self.broadcast.still?;
        Some((still, self.stills.get(&still)?.clone()))
    }

    /// The scores of a device, once the second quiz has shown its results. `vote_in` gives its vote in a round.
    pub(super) fn scores(&self, vote_in: impl Fn(u32) -> Option<usize>) -> Option<Scores> {
        let score = |quiz: &Vec<RightVote>| Score {
            right: quiz.iter().filter(|right| vote_in(right.round) == Some(right.option)).count(),
            answered: quiz.iter().filter_map(|right| vote_in(right.round)).count(),
            of: quiz.len(),
        };
        let [before, after] = self.broadcast.right_votes.as_ref()?.each_ref().map(score);
        Some(Scores { before, after })
    }
}

/// The handle through which the host's app changes what phones see.
#[derive(Debug)]
struct Server {
    room: Room,
    address: String,
    /// A sentence about who can connect to `address`.
    reach: &'static str,
}

impl WorkshopServer for Server {
    fn publish(&mut self, broadcast: Broadcast) {
        let mut ballot = self.room.ballot.lock();
        ballot.handout.is_withheld = broadcast.withholds_lesson;
        ballot.numbering.rounds.clone_from(&broadcast.quiz_rounds);
        ballot.workshop.get_or_insert_default().broadcast = broadcast;
    }

    fn remember(&mut self, checkpoint: Checkpoint) {
        self.room.with_workshop(|workshop| workshop.checkpoint = checkpoint);
    }

    fn take_problem(&mut self) -> Option<String> {
        self.room.ballot.lock().workshop.as_mut()?.problem.take()
    }

    fn forget_rounds(&mut self, rounds: Range<u32>) {
        self.room.ballot.lock().forget_rounds(&rounds);
    }

    fn start_afresh(&mut self) {
        self.room.ballot.lock().forget_devices();
        self.room.with_workshop(|workshop| {
            workshop.seats = None;
            workshop.earlier_joined = 0;
            workshop.earlier_bind = None;
        });
    }

    fn open_seats(&mut self, challenges: &Challenges) -> Result<Audience, String> {
        let seats =
            SeatSite::start(challenges).map_err(|error| format!("The seats cannot be opened: {}.", cause(&error)))?;
        let audience = seats.audience(self.address.clone(), self.reach);
        self.room.with_workshop(|workshop| workshop.seats = Some(seats));
        Ok(audience)
    }
}
