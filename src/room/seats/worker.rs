//! A thread that owns some of the players' seats. A seat cannot move between threads, so it stays with one worker.
//!
//! The worker applies the inputs of a [turn](super) at most once, and replies with a [frame](super::protocol). Slow
//! work, such as grading a player's fix, runs on other threads as a [search](super::searches).

use std::collections::HashMap;
use std::io;
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::time::{Duration, Instant};

use hyper::StatusCode;
use parking_lot::Mutex;
use retryscope_screen::app::seat::{Seat, SeatTemplate};
use retryscope_screen::screens::challenges::audience::Standing;
use retryscope_screen::terminal::panics::contain_panic;
use retryscope_screen::theme::Theme;
use tokio::sync::oneshot;

use super::protocol::{Reply, Screen, Turn};
use super::registry::{Registry, TurnTicket};
use super::searches::{SearchAccount, Searches};
use super::spawn_isolated;
use crate::export::live::PictureEncoder;
use crate::room::gate::random_u64;
use crate::room::server::Rejection;

/// How often closed seats are dropped, and overdue searches are stopped.
const SWEEP_INTERVAL: Duration = Duration::from_secs(1);
/// The most that one turn advances a seat's clock, so that an animation does not jump after a late request.
const CLOCK_STEP_MAX: Duration = Duration::from_secs(1);
/// Each unfinished turn in the room delays an animation's next frame by this much. So a busy room draws fewer frames,
/// and still answers the players' moves quickly.
const DELAY_PER_WAITING_TURN: Duration = Duration::from_millis(50);

const SEAT_FAILED: Rejection = (StatusCode::GONE, "This seat has ended because of an error in retryscope.");

struct Request {
    /// Identifies the seat, and shows that the turn has passed the rate limits.
    ticket: TurnTicket,
    turn: Turn,
    reply_to: oneshot::Sender<String>,
}

/// A handle to the thread. Its queue needs no size limit, because the registry admits only one turn per seat at a time.
#[derive(Debug)]
pub(super) struct Worker(Sender<Request>);

impl Worker {
    pub(super) fn start(
        template: SeatTemplate,
        registry: Arc<Mutex<Registry>>,
        searches: Arc<Searches>,
    ) -> io::Result<Self> {
        let (sender, requests) = mpsc::channel();
        spawn_isolated("seats", move || {
            WorkerState { template, registry, searches, sessions: HashMap::new() }.serve(&requests);
        })?;
        Ok(Self(sender))
    }

    /// Returns the reply as JSON.
    pub(super) async fn send_turn(&self, ticket: TurnTicket, turn: Turn) -> Result<String, Rejection> {
        let (reply_to, replied) = oneshot::channel();
        self.0.send(Request { ticket, turn, reply_to }).map_err(|_| SEAT_FAILED)?;
        replied.await.map_err(|_| SEAT_FAILED)
    }
}

/// The message with which one of a seat's background searches has panicked.
struct SearchPanic(String);

struct WorkerState {
    template: SeatTemplate,
    registry: Arc<Mutex<Registry>>,
    searches: Arc<Searches>,
    /// The seats by their ID.
    sessions: HashMap<usize, SeatSession>,
}

impl WorkerState {
    fn serve(mut self, requests: &Receiver<Request>) {
        let mut last_sweep = Instant::now();
        loop {
            match requests.recv_timeout(SWEEP_INTERVAL) {
                Ok(request) => self.answer(request),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return,
            }
            if last_sweep.elapsed() >= SWEEP_INTERVAL {
                last_sweep = Instant::now();
                self.drop_closed_and_stop_overdue(last_sweep);
            }
        }
    }

    fn answer(&mut self, Request { ticket, turn, reply_to }: Request) {
        let began = Instant::now();
        let (mut reply, standing) = match contain_panic(|| self.play(&ticket, &turn)) {
            Ok(Ok(played)) => played,
            // Either this turn panicked, or one of the seat's background searches did.
            Err(message) | Ok(Err(SearchPanic(message))) => {
                // Dropping `reply_to` makes the request fail with `SEAT_FAILED`.
                self.registry.lock().close_after_panic(&ticket, message);
                return;
            }
        };

        let mut registry = self.registry.lock();
        registry.finish_turn(&ticket, began.elapsed(), standing);
        let delay = DELAY_PER_WAITING_TURN * u32::try_from(registry.unfinished_turns()).unwrap_or(u32::MAX);
        drop(registry);

        reply.next_frame_in = reply.next_frame_in.map(|time| time + delay);
        if let Ok(json) = serde_json::to_string(&reply) {
            // This fails if the browser has disconnected.
            _ = reply_to.send(json);
        }
    }

    /// Plays a turn, and returns the reply with the player's progress. A seat's first turn creates the seat.
    fn play(&mut self, ticket: &TurnTicket, turn: &Turn) -> Result<(Reply, Standing), SearchPanic> {
        // The seat leaves the map during the turn, so that a panic or an error drops it.
        let mut session = self.sessions.remove(&ticket.seat_id).unwrap_or_else(|| self.new_session(ticket, turn));
        if let Some(message) = session.search_account.lock().panic_message.take() {
            return Err(SearchPanic(message));
        }

        let reply = session.play(turn);
        let standing = session.seat.standing();
        self.sessions.insert(ticket.seat_id, session);
        Ok((reply, standing))
    }

    fn new_session(&self, ticket: &TurnTicket, turn: &Turn) -> SeatSession {
        let search_account = Arc::default();
        let theme = if turn.is_light { Theme::Light } else { Theme::Dark };
        let standing = self.registry.lock().standing_of(ticket);
        // JavaScript's numbers are exact up to 2^53.
        let frame_number = random_u64() >> 12;
        SeatSession {
            seat: Seat::resumed(&self.template, &standing, theme, self.searches.spawner(&search_account)),
            ticket: ticket.clone(),
            search_account,
            applied_turns: 0,
            first_frame_number: frame_number + 1,
            frame_number,
            size: turn.size,
            encoder: PictureEncoder::default(),
            clock_advanced_at: Instant::now(),
        }
    }

    fn drop_closed_and_stop_overdue(&mut self, now: Instant) {
        // Dropping a seat cancels its searches.
        self.sessions.retain(|_, session| session.ticket.is_seat_open());
        for session in
            self.sessions.values_mut().filter(|session| self.searches.is_overdue(&session.search_account, now))
        {
            session.seat.stop_searches();
            // The screen has changed. A new frame number makes the next turn draw it again.
            session.frame_number += 1;
        }
    }
}

/// A seat, with the state of its exchange with the player's browser.
struct SeatSession {
    seat: Seat,
    ticket: TurnTicket,
    /// The time that the seat's searches have used, and whether one has panicked.
    search_account: Arc<Mutex<SearchAccount>>,
    /// The number of turns whose inputs were applied.
    applied_turns: u64,
    /// This is random, so that no frame of a browser's earlier seat passes for one of this seat.
    first_frame_number: u64,
    /// The number of the latest frame. Before the first, it is one less than that frame's.
    frame_number: u64,
    /// The columns and rows of the latest frame.
    size: (u16, u16),
    /// Remembers the shapes of the previous frame, which the next one need not send again.
    encoder: PictureEncoder,
    /// When the seat's clock was last moved forward.
    clock_advanced_at: Instant,
}

impl SeatSession {
    fn play(&mut self, turn: &Turn) -> Reply {
        let own_frames = self.first_frame_number..=self.frame_number;
        let browser_shows_this_seat = turn.frame.is_some_and(|frame| own_frames.contains(&frame));
        let browser_has_latest_frame = browser_shows_this_seat && turn.frame == Some(self.frame_number);

        // A turn with an old count is a resend, whose inputs must not apply twice.
        let has_current_count = turn.count == Some(self.applied_turns);
        // If the host restarts retryscope or starts afresh, a browser may still send inputs for its old screen.
        let inputs = if has_current_count && browser_shows_this_seat { &turn.inputs[..] } else { &[] };

        // Skip drawing if the browser is up to date, and the screen is not changing by itself, as in an animation.
        let is_only_polling = inputs.is_empty() && turn.size == self.size;
        if browser_has_latest_frame && is_only_polling && self.seat.time_until_change().is_none() {
            return Reply { count: self.applied_turns, frame: self.frame_number, next_frame_in: None, screen: None };
        }

        let elapsed = std::mem::replace(&mut self.clock_advanced_at, Instant::now()).elapsed();
        self.seat.advance(elapsed.min(CLOCK_STEP_MAX));
        for input in inputs {
            self.seat.handle_input(input);
        }
        if !inputs.is_empty() {
            self.applied_turns += 1;
        }

        // The browser lacks the previous frame, so it needs every shape again.
        if !browser_has_latest_frame {
            self.encoder = PictureEncoder::default();
        }
        self.frame_number += 1;
        self.size = turn.size;
        let screen = Screen::new(&mut self.seat, &mut self.encoder, turn.size);
        Reply {
            count: self.applied_turns,
            frame: self.frame_number,
            next_frame_in: self.seat.time_until_change(),
            screen: Some(screen),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use retryscope_screen::screens::challenges::state::Challenges;

    use super::*;

    /// Opens or reloads the page of a device, and returns whether it got a frame.
    fn load(worker: &mut WorkerState, device: u128, clock: &mut Instant) -> bool {
        // The registry limits a seat's share of the worker's time, so leave enough of it for any machine.
        *clock += Duration::from_hours(1);
        let turn = Turn::parse(br#"{"size": [80, 24]}"#).unwrap();
        let ticket = worker.registry.lock().admit(device, Ipv4Addr::LOCALHOST.into(), turn.purpose(), *clock);
        let (reply_to, mut replied) = oneshot::channel();
        worker.answer(Request { ticket: ticket.unwrap(), turn, reply_to });
        replied.try_recv().is_ok()
    }

    #[test]
    fn a_panic_ends_only_its_seat_and_is_kept_for_the_host() {
        let template = SeatTemplate::new(&Challenges::default());
        let mut worker =
            WorkerState { template, registry: Arc::default(), searches: Arc::default(), sessions: HashMap::new() };
        let clock = &mut Instant::now();
        assert!(load(&mut worker, 1, clock) && load(&mut worker, 2, clock));

        // Device 1 has seat 1. Make that seat panic, by letting the number of its next frame overflow.
        worker.sessions.get_mut(&1).unwrap().frame_number = u64::MAX;
        assert!(!load(&mut worker, 1, clock) && load(&mut worker, 2, clock));
        assert_eq!(worker.registry.lock().standings(*clock).len(), 1);
        assert!(worker.registry.lock().take_panic_message().unwrap().contains("overflow"));
        assert!(load(&mut worker, 1, clock), "its owner can take a new seat");
    }
}
