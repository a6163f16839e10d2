//! A thread that owns some of the seats, and plays their turns in order. An app cannot move between threads.
//!
//! A *turn* is one request from a seat's page, with any inputs, and its *ticket* shows that it passed the rate limits.
//! The reply has a *frame*, one drawing of the screen, and `wake`, the time until that changes by itself.

use std::collections::HashMap;
use std::io;
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::time::{Duration, Instant};

use hyper::StatusCode;
use parking_lot::Mutex;
use retryscope_screen::internal::{Seat, SeatTemplate, Standing, contain_panic};
use tokio::sync::oneshot;

use super::protocol::{Reply, Screen, Turn};
use super::registry::{Registry, Ticket};
use super::searches::{Account, Searches};
use super::spawn_isolated;
use crate::export::live::Stream;
use crate::room::server::Rejection;
use crate::tui::theme::Theme;

/// How often closed seats are dropped, and overdue searches are stopped.
const SWEEP_INTERVAL: Duration = Duration::from_secs(1);
/// The most that a late frame catches up, so that an animation does not jump.
const ELAPSED_MAX: Duration = Duration::from_secs(1);
/// For each turn that waits, animations wait this much longer. That keeps moves quick in a busy room.
const DELAY_PER_WAITING_TURN: Duration = Duration::from_millis(50);

const FAILED: Rejection = (StatusCode::GONE, "This seat has ended because of an error in retryscope.");

struct Request {
    ticket: Ticket,
    turn: Turn,
    reply: oneshot::Sender<String>,
}

/// The registry admits one turn of a seat at a time, so the queue is no longer than the room has seats.
#[derive(Debug)]
pub(super) struct Worker(Sender<Request>);

impl Worker {
    pub(super) fn start(
        template: SeatTemplate,
        registry: Arc<Mutex<Registry>>,
        searches: Arc<Searches>,
    ) -> io::Result<Self> {
        let (sender, requests) = mpsc::channel();
        spawn_isolated("seats", move || Seats { template, registry, searches, open: HashMap::new() }.serve(&requests))?;
        Ok(Self(sender))
    }

    /// Returns the reply as JSON.
    pub(super) async fn play(&self, ticket: Ticket, turn: Turn) -> Result<String, Rejection> {
        let (reply, replied) = oneshot::channel();
        self.0.send(Request { ticket, turn, reply }).map_err(|_| FAILED)?;
        replied.await.map_err(|_| FAILED)
    }
}

struct Seats {
    template: SeatTemplate,
    registry: Arc<Mutex<Registry>>,
    searches: Arc<Searches>,
    /// By the number on their ticket.
    open: HashMap<usize, OpenSeat>,
}

impl Seats {
    fn serve(mut self, requests: &Receiver<Request>) {
        let mut swept = Instant::now();
        loop {
            match requests.recv_timeout(SWEEP_INTERVAL) {
                Ok(request) => self.answer(request),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return,
            }
            if swept.elapsed() >= SWEEP_INTERVAL {
                swept = Instant::now();
                self.sweep(swept);
            }
        }
    }

    fn answer(&mut self, Request { ticket, turn, reply }: Request) {
        let began = Instant::now();
        let (mut answer, standing) = match contain_panic(|| self.play(&ticket, &turn)) {
            Ok(Ok(played)) => played,
            Ok(Err(panic)) | Err(panic) => return self.registry.lock().close(&ticket, panic),
        };

        let mut registry = self.registry.lock();
        registry.finish(&ticket, began.elapsed(), standing);
        let delay = DELAY_PER_WAITING_TURN * u32::try_from(registry.backlog()).unwrap_or(u32::MAX);
        drop(registry);
        answer.wake = answer.wake.map(|wake| wake + delay);
        // The page may have gone.
        _ = serde_json::to_string(&answer).map(|json| reply.send(json));
    }

    /// Fails if one of the seat's searches has panicked. The seat is out of the map meanwhile, so a panic drops it.
    fn play(&mut self, ticket: &Ticket, turn: &Turn) -> Result<(Reply, Standing), String> {
        let mut open = self.open.remove(&ticket.number).unwrap_or_else(|| self.new_seat(ticket, turn));
        if let Some(panic) = open.account.lock().panic.take() {
            return Err(panic);
        }
        let played = (open.play(turn), open.seat.standing());
        self.open.insert(ticket.number, open);
        Ok(played)
    }

    fn new_seat(&self, ticket: &Ticket, turn: &Turn) -> OpenSeat {
        let account = Arc::default();
        let theme = if turn.is_light { Theme::Light } else { Theme::Dark };
        let standing = self.registry.lock().standing_of(ticket);
        OpenSeat {
            seat: Seat::resumed(&self.template, &standing, theme, self.searches.spawner(&account)),
            ticket: ticket.clone(),
            account,
            count: 0,
            frame: 0,
            size: turn.size,
            stream: Stream::default(),
            advanced: Instant::now(),
        }
    }

    fn sweep(&mut self, now: Instant) {
        // Dropping a seat cancels its searches.
        self.open.retain(|_, open| open.ticket.is_seat_open());
        for open in self.open.values_mut().filter(|open| self.searches.is_overdue(&open.account, now)) {
            open.seat.stop_searches();
            // The page's frame is out of date.
            open.frame += 1;
        }
    }
}

struct OpenSeat {
    seat: Seat,
    ticket: Ticket,
    account: Arc<Mutex<Account>>,
    /// The number of turns whose inputs were applied.
    count: u64,
    /// The number and the size of the latest frame. The first has the number 1.
    frame: u64,
    size: (u16, u16),
    /// The shapes of the previous frame, which the next one need not send again.
    stream: Stream,
    /// When the seat's clock was last moved forward.
    advanced: Instant,
}

impl OpenSeat {
    fn play(&mut self, turn: &Turn) -> Reply {
        let has_latest_frame = self.frame > 0 && turn.frame == Some(self.frame);
        // A turn that is resent after a lost response has an old count, so its inputs do not apply twice. Inputs that
        // arrive before the first frame were meant for the seat of an interrupted workshop.
        let inputs = if turn.count == Some(self.count) && self.frame > 0 { &turn.inputs[..] } else { &[] };
        // The screen is unchanged. A `wake` of `None` means that it does not change by itself either.
        if has_latest_frame && inputs.is_empty() && turn.size == self.size && self.seat.wake().is_none() {
            return Reply { count: self.count, frame: self.frame, wake: None, screen: None };
        }

        let elapsed = std::mem::replace(&mut self.advanced, Instant::now()).elapsed();
        self.seat.advance(elapsed.min(ELAPSED_MAX));
        for input in inputs {
            self.seat.input(input);
        }
        self.count += u64::from(!inputs.is_empty());

        // The page lacks the previous frame, so it needs every shape again.
        if !has_latest_frame {
            self.stream = Stream::default();
        }
        self.frame += 1;
        self.size = turn.size;
        let screen = Screen::new(&mut self.seat, &mut self.stream, turn.size);
        Reply { count: self.count, frame: self.frame, wake: self.seat.wake(), screen: Some(screen) }
    }
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use super::*;
    use crate::tui::challenges::Challenges;

    /// Opens or reloads the page of a device, and returns whether it got a frame.
    fn load(seats: &mut Seats, device: u128) -> bool {
        let turn = Turn::parse(br#"{"size": [80, 24]}"#).unwrap();
        let ticket = seats.registry.lock().admit(device, Ipv4Addr::LOCALHOST.into(), turn.purpose(), Instant::now());
        let (reply, mut replied) = oneshot::channel();
        seats.answer(Request { ticket: ticket.unwrap(), turn, reply });
        replied.try_recv().is_ok()
    }

    #[test]
    fn a_panic_ends_only_its_seat_and_is_kept_for_the_host() {
        let template = SeatTemplate::new(&Challenges::default());
        let mut seats = Seats { template, registry: Arc::default(), searches: Arc::default(), open: HashMap::new() };
        assert!(load(&mut seats, 1) && load(&mut seats, 2));

        // The number of the next frame overflows.
        seats.open.get_mut(&1).unwrap().frame = u64::MAX;
        assert!(!load(&mut seats, 1) && load(&mut seats, 2));
        assert_eq!(seats.registry.lock().standings(Instant::now()).len(), 1);
        assert!(seats.registry.lock().take_error().unwrap().contains("overflow"));
        assert!(load(&mut seats, 1), "its owner can take a new seat");
    }
}
