//! Who has a seat, and the limits on seats and their turns. It reads no clock, and holds no seat's app.
//!
//! A *seat* is one browser's own instance of the program, and a *turn* is one request from its page. A player's
//! *standing* is their open challenge and their *marks*: which challenges they solved, and whether at par. Each `Rate`
//! is (burst size, refill per second).

use std::collections::{BTreeMap, HashMap};
use std::net::IpAddr;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use hyper::StatusCode;
use retryscope_screen::internal::Standing;

use super::protocol::Purpose;
use crate::room::gate::{AddressLimiter, Device, Rate, TokenBucket};
use crate::room::server::Rejection;

const SEATS_MAX: usize = 200;
/// One address must not fill the room. Loopback may, because a tunnel on the host's computer brings everyone from
/// there.
const SEATS_OF_ADDRESS_MAX: usize = SEATS_MAX / 2;
/// New seats per address.
const NEW_SEAT_RATE: Rate = (60, 2);
/// Turns per seat. A key that is held down repeats 30 times a second.
const TURN_RATE: Rate = (100, 40);
/// Milliseconds of a worker's time per seat.
const WORK_RATE: Rate = (5_000, 250);
/// After this long without input, a seat may be closed to make room for another.
const IDLE_AFTER: Duration = Duration::from_secs(30 * 60);
/// An open page sends a turn every few seconds. After this long without one, nobody is playing its challenge.
const SILENCE_MAX: Duration = Duration::from_secs(120);

const FULL: Rejection = (StatusCode::SERVICE_UNAVAILABLE, "All 200 seats are taken.");
const ADDRESS_FULL: Rejection = (StatusCode::SERVICE_UNAVAILABLE, "Your network address already has 100 seats.");
const CROWDED: Rejection =
    (StatusCode::TOO_MANY_REQUESTS, "Too many seats have just been taken from your network address.");
const BUSY: Rejection = (StatusCode::TOO_MANY_REQUESTS, "This seat is still working on its previous request.");
const TOO_FAST: Rejection = (StatusCode::TOO_MANY_REQUESTS, "This seat has sent too many requests.");
const OVERWORKED: Rejection = (StatusCode::TOO_MANY_REQUESTS, "This seat has used its share of the host's computer.");
const CLOSED: Rejection =
    (StatusCode::GONE, "This seat is closed. A full room gives a seat away after 30 minutes without a move.");

#[derive(Debug, Default)]
pub(super) struct Registry {
    seats: HashMap<Device, Entry>,
    /// The players of a resumed workshop who have not come back yet.
    expected: BTreeMap<Device, Standing>,
    new_seats: AddressLimiter,
    /// The number of seats that have ever been opened.
    opened: usize,
    /// The latest panic of a seat, until the host has been shown it.
    error: Option<String>,
}

#[derive(Debug)]
struct Entry {
    number: usize,
    from: IpAddr,
    /// Each ticket has a weak reference to this, by which a worker notices that the seat has closed.
    lease: Arc<()>,
    turns: TokenBucket,
    work: TokenBucket,
    /// Whether a worker has one of its turns.
    is_busy: bool,
    last_turn: Instant,
    last_input: Instant,
    standing: Standing,
}

/// The permission for one turn, which ends with [`Registry::finish`] or [`Registry::close`].
#[derive(Clone, Debug)]
pub(super) struct Ticket {
    device: Device,
    /// Identifies the seat. A device that takes a new seat gets a new number.
    pub(super) number: usize,
    lease: Weak<()>,
}

impl Ticket {
    pub(super) fn is_seat_open(&self) -> bool {
        self.lease.strong_count() > 0
    }
}

impl Registry {
    pub(super) fn admit(
        &mut self,
        device: Device,
        from: IpAddr,
        purpose: Purpose,
        now: Instant,
    ) -> Result<Ticket, Rejection> {
        // After a restart, a player's page is still open and carries on playing, so any turn of theirs reopens the
        // seat.
        let may_open = purpose == Purpose::Open || self.expected.contains_key(&device);
        if may_open && !self.seats.contains_key(&device) {
            self.open(device, from.to_canonical(), now)?;
        }

        let seat = self.seats.get_mut(&device).ok_or(CLOSED)?;
        if !seat.turns.take(TURN_RATE, now) {
            return Err(TOO_FAST);
        }
        if seat.is_busy {
            return Err(BUSY);
        }
        if !seat.work.take(WORK_RATE, now) {
            return Err(OVERWORKED);
        }

        seat.is_busy = true;
        seat.last_turn = now;
        // An open page asks for the screen by itself. That must not keep an abandoned seat from becoming idle.
        if purpose != Purpose::Watch {
            seat.last_input = now;
        }
        Ok(Ticket { device, number: seat.number, lease: Arc::downgrade(&seat.lease) })
    }

    fn open(&mut self, device: Device, from: IpAddr, now: Instant) -> Result<(), Rejection> {
        let from_there = self.seats.values().filter(|seat| seat.from == from).count();
        let replaced = if !from.is_loopback() && from_there >= SEATS_OF_ADDRESS_MAX {
            Some(self.longest_idle(Some(from), now).ok_or(ADDRESS_FULL)?)
        } else if self.seats.len() >= SEATS_MAX {
            Some(self.longest_idle(None, now).ok_or(FULL)?)
        } else {
            None
        };
        if !self.new_seats.admit(from, NEW_SEAT_RATE, now) {
            return Err(CROWDED);
        }

        if let Some(idle) = replaced {
            self.seats.remove(&idle);
        }
        self.opened += 1;
        let entry = Entry {
            number: self.opened,
            from,
            lease: Arc::default(),
            turns: TokenBucket::full(TURN_RATE, now),
            work: TokenBucket::full(WORK_RATE, now),
            is_busy: false,
            last_turn: now,
            last_input: now,
            standing: self.expected.remove(&device).unwrap_or_default(),
        };
        self.seats.insert(device, entry);
        Ok(())
    }

    /// Ends a turn, on which a worker has spent `work`.
    pub(super) fn finish(&mut self, ticket: &Ticket, work: Duration, standing: Standing) {
        // During the turn, the device may have lost this seat and taken a new one.
        if let Some(seat) = self.seats.get_mut(&ticket.device).filter(|seat| seat.number == ticket.number) {
            seat.is_busy = false;
            seat.work.spend(u32::try_from(work.as_millis()).unwrap_or(u32::MAX));
            seat.standing = standing;
        }
    }

    /// Ends a seat that has panicked with this message.
    pub(super) fn close(&mut self, ticket: &Ticket, error: String) {
        self.seats.retain(|_, seat| seat.number != ticket.number);
        self.error = Some(error);
    }

    pub(super) const fn take_error(&mut self) -> Option<String> {
        self.error.take()
    }

    /// The number of turns that the workers have not finished.
    pub(super) fn backlog(&self) -> usize {
        self.seats.values().filter(|seat| seat.is_busy).count()
    }

    pub(super) fn standings(&self, now: Instant) -> Vec<Standing> {
        let standing = |seat: &Entry| {
            let is_present = now.saturating_duration_since(seat.last_turn) < SILENCE_MAX;
            Standing { open: if is_present { seat.standing.open } else { None }, marks: seat.standing.marks.clone() }
        };
        let expected = self.expected.values().map(|standing| Standing { open: None, ..standing.clone() });
        self.seats.values().map(standing).chain(expected).collect()
    }

    /// The standing with which a new seat starts.
    pub(super) fn standing_of(&self, ticket: &Ticket) -> Standing {
        self.seats.get(&ticket.device).map(|seat| seat.standing.clone()).unwrap_or_default()
    }

    /// As many players as the room has seats. Those who are present come first.
    pub(super) fn players(&self) -> BTreeMap<Device, Standing> {
        let present = self.seats.iter().map(|(device, seat)| (device, &seat.standing));
        present.chain(&self.expected).take(SEATS_MAX).map(|(device, standing)| (*device, standing.clone())).collect()
    }

    pub(super) fn expect_players(&mut self, players: BTreeMap<Device, Standing>) {
        self.expected = players.into_iter().take(SEATS_MAX).collect();
    }

    /// The seat that has been idle longest, among those of an address or else of the whole room.
    fn longest_idle(&self, address: Option<IpAddr>, now: Instant) -> Option<Device> {
        let seats = self.seats.iter().filter(|(_, seat)| address.is_none_or(|address| seat.from == address));
        let (device, seat) = seats.min_by_key(|(_, seat)| seat.last_input)?;
        (now.saturating_duration_since(seat.last_input) >= IDLE_AFTER).then_some(*device)
    }
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use super::*;

    const HALL: IpAddr = IpAddr::V4(Ipv4Addr::new(192, 0, 2, 1));
    const OTHER: IpAddr = IpAddr::V4(Ipv4Addr::new(192, 0, 2, 2));
    const LOOPBACK: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

    struct Room {
        registry: Registry,
        now: Instant,
    }

    impl Room {
        fn new() -> Self {
            Self { registry: Registry::default(), now: Instant::now() }
        }

        fn turn(
            &mut self,
            device: Device,
            from: IpAddr,
            purpose: Purpose,
            work: Duration,
        ) -> Result<Ticket, Rejection> {
            let ticket = self.registry.admit(device, from, purpose, self.now)?;
            self.registry.finish(&ticket, work, Standing { open: Some(0), marks: vec![Some(true)] });
            Ok(ticket)
        }

        /// Opens seats until one is refused. Returns their number and the reason.
        fn fill(&mut self, from: IpAddr) -> (usize, Rejection) {
            let before = self.registry.opened;
            loop {
                if let Err(reason) = self.turn(self.registry.opened as Device, from, Purpose::Open, Duration::ZERO) {
                    return (self.registry.opened - before, reason);
                }
            }
        }
    }

    #[test]
    fn one_address_gets_a_burst_of_seats_and_never_the_whole_room() {
        let mut room = Room::new();
        assert_eq!(room.fill(HALL), (60, CROWDED));
        room.now += Duration::from_secs(5);
        assert_eq!(room.fill(HALL), (10, CROWDED));
        room.now += Duration::from_secs(60);
        assert_eq!(room.fill(HALL), (30, ADDRESS_FULL));
        assert_eq!(room.fill(OTHER), (60, CROWDED));
        assert_eq!(room.fill(LOOPBACK), (40, FULL));
        assert!(room.turn(0, HALL, Purpose::Open, Duration::ZERO).is_ok(), "a reload needs no new seat");
    }

    #[test]
    fn a_seat_has_one_turn_at_a_time_and_a_share_of_turns_and_work() {
        let mut room = Room::new();
        room.registry.admit(1, HALL, Purpose::Open, room.now).unwrap();
        assert_eq!(room.turn(1, HALL, Purpose::Play, Duration::ZERO).err(), Some(BUSY));

        let turns: Vec<_> = (0..101).map(|_| room.turn(2, HALL, Purpose::Open, Duration::ZERO).err()).collect();
        assert_eq!(turns[99..], [None, Some(TOO_FAST)]);

        // For 100 s, a seat asks for 100 ms of work whenever it can. It gets its burst and a quarter of the time.
        let step = Duration::from_millis(100);
        let mut granted = Duration::ZERO;
        for _ in 0..1_000 {
            match room.turn(3, HALL, Purpose::Open, step) {
                Ok(_) => granted += step,
                Err(reason) => assert_eq!(reason, OVERWORKED),
            }
            room.now += step;
        }
        assert!((29..=30).contains(&granted.as_secs()), "{granted:?}");
    }

    #[test]
    fn a_silent_seat_is_on_no_challenge_but_stays_open() {
        let mut room = Room::new();
        let ticket = room.turn(1, HALL, Purpose::Open, Duration::ZERO).unwrap();
        room.now += SILENCE_MAX;
        assert_eq!(room.registry.standings(room.now), [Standing { open: None, marks: vec![Some(true)] }]);

        room.turn(1, HALL, Purpose::Watch, Duration::ZERO).unwrap();
        assert_eq!(room.registry.standings(room.now)[0].open, Some(0));
        room.now += 10 * IDLE_AFTER;
        assert!(room.turn(1, HALL, Purpose::Watch, Duration::ZERO).is_ok() && ticket.is_seat_open());
    }

    #[test]
    fn the_longest_idle_seat_closes_only_to_make_room() {
        let mut room = Room::new();
        let [oldest, second] = [(0, OTHER), (1, HALL)].map(|(device, from)| {
            let ticket = room.turn(device, from, Purpose::Open, Duration::ZERO).unwrap();
            room.now += IDLE_AFTER;
            ticket
        });
        assert_eq!(room.fill(HALL), (60, CROWDED));
        assert!(second.is_seat_open());

        // A full address gives up only its own seats.
        room.now += Duration::from_secs(60);
        assert_eq!(room.fill(HALL), (40, ADDRESS_FULL));
        assert!(oldest.is_seat_open() && !second.is_seat_open());

        assert_eq!(room.fill(LOOPBACK), (60, CROWDED));
        room.now += Duration::from_secs(60);
        assert_eq!(room.fill(LOOPBACK), (40, FULL));
        assert_eq!(room.turn(0, OTHER, Purpose::Watch, Duration::ZERO).err(), Some(CLOSED));
    }
}
