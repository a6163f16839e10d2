//! Tracks which device has which seat, and enforces the limits on seats and their [turns](super).
//!
//! A player's *standing* is their open challenge and their *marks*: which challenges they solved, and whether at par.
//!
//! For each turn, the server calls [`Registry::admit`] and gets a [`TurnTicket`]. A worker thread, which owns the
//! seat's instance, plays the turn, and then calls [`Registry::finish_turn`]. A seat has only one turn at a time.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::net::IpAddr;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use hyper::StatusCode;
use retryscope_screen::screens::challenges::audience::Standing;

use super::protocol::Purpose;
use crate::room::gate::{AddressLimiter, DeviceId, Rate, TokenBucket};
use crate::room::server::Rejection;

const SEATS_MAX: usize = 200;
/// One IP address must not fill the room. The loopback address is exempt: if the host shares the room through a tunnel,
/// all players arrive from that address.
const SEATS_PER_ADDRESS_MAX: usize = SEATS_MAX / 2;
/// New seats per address.
const NEW_SEAT_RATE: Rate = Rate { burst: 60, per_second: 2 };
/// Turns per seat. A key that is held down repeats 30 times a second.
const TURN_RATE: Rate = Rate { burst: 100, per_second: 40 };
/// Milliseconds of a worker's time per seat.
const WORK_RATE: Rate = Rate { burst: 5_000, per_second: 250 };
/// After this long without input, a seat may be closed to make space for another.
const IDLE_AFTER: Duration = Duration::from_mins(30);
/// An open page sends a turn every few seconds. After this long without a turn, the player counts as away.
const AWAY_AFTER: Duration = Duration::from_secs(120);

const ROOM_FULL: Rejection = (StatusCode::SERVICE_UNAVAILABLE, "All 200 seats are taken.");
const ADDRESS_FULL: Rejection = (StatusCode::SERVICE_UNAVAILABLE, "Your network address already has 100 seats.");
const TOO_MANY_NEW_SEATS: Rejection =
    (StatusCode::TOO_MANY_REQUESTS, "Too many seats have just been taken from your network address.");
const BUSY: Rejection = (StatusCode::TOO_MANY_REQUESTS, "This seat is still working on its previous request.");
const TOO_FAST: Rejection = (StatusCode::TOO_MANY_REQUESTS, "This seat has sent too many requests.");
const OVERWORKED: Rejection = (StatusCode::TOO_MANY_REQUESTS, "This seat has used its share of the host's computer.");
const SEAT_CLOSED: Rejection =
    (StatusCode::GONE, "This seat is closed. A full room gives a seat away after 30 minutes without a move.");

#[derive(Debug, Default)]
pub(super) struct Registry {
    seats: HashMap<DeviceId, SeatEntry>,
    /// The players of a resumed workshop who have not come back yet.
    expected_players: BTreeMap<DeviceId, Standing>,
    /// The devices whose seat was given away, until they take another. A seat must be idle for [`IDLE_AFTER`] first, so
    /// this grows by at most [`SEATS_MAX`] in that time.
    displaced_devices: HashSet<DeviceId>,
    new_seat_limiter: AddressLimiter,
    /// The number of seats that have ever been opened.
    opened_count: usize,
    /// Set whenever the mark of a seat improves.
    pub(super) has_new_solution: bool,
    /// The latest panic of a seat, until the host has been shown it.
    panic_message: Option<String>,
}

#[derive(Debug)]
struct SeatEntry {
    id: usize,
    ip: IpAddr,
    /// Each ticket holds a weak reference to this, through which a worker sees whether the seat is still open.
    liveness: Arc<()>,
    turn_limiter: TokenBucket,
    work_limiter: TokenBucket,
    /// Whether a turn has been admitted, and is not finished yet.
    is_busy: bool,
    last_turn: Instant,
    last_input: Instant,
    standing: Standing,
}

/// The permission for one turn, which ends with [`Registry::finish_turn`] or [`Registry::close_after_panic`].
#[derive(Clone, Debug)]
pub(super) struct TurnTicket {
    device: DeviceId,
    /// A device that loses its seat and takes another gets a new seat ID.
    pub(super) seat_id: usize,
    liveness: Weak<()>,
}

impl TurnTicket {
    pub(super) fn is_seat_open(&self) -> bool {
        self.liveness.strong_count() > 0
    }
}

impl Registry {
    /// Checks a turn against the limits, and opens a seat for the device if it needs one.
    pub(super) fn admit(
        &mut self,
        device: DeviceId,
        ip: IpAddr,
        purpose: Purpose,
        now: Instant,
    ) -> Result<TurnTicket, Rejection> {
        // Pages do not reload when the host restarts the program or starts afresh, so any turn may open a seat. But a
        // device whose seat was given away must reload, or an abandoned page would take a seat back by itself.
        let may_open = purpose == Purpose::Open || !self.displaced_devices.contains(&device);
        if may_open && !self.seats.contains_key(&device) {
            self.open_seat(device, ip.to_canonical(), now)?;
        }

        let seat = self.seats.get_mut(&device).ok_or(SEAT_CLOSED)?;
        if !seat.turn_limiter.try_take(TURN_RATE, now) {
            return Err(TOO_FAST);
        }
        if seat.is_busy {
            return Err(BUSY);
        }
        // The turn's cost is not known yet. Take one millisecond now, and the measured time in `finish_turn`.
        if !seat.work_limiter.try_take(WORK_RATE, now) {
            return Err(OVERWORKED);
        }

        seat.is_busy = true;
        seat.last_turn = now;
        // An open page sends `Watch` turns by itself. They must not keep an abandoned seat from becoming idle.
        if purpose != Purpose::Watch {
            seat.last_input = now;
        }
        Ok(TurnTicket { device, seat_id: seat.id, liveness: Arc::downgrade(&seat.liveness) })
    }

    fn open_seat(&mut self, device: DeviceId, ip: IpAddr, now: Instant) -> Result<(), Rejection> {
        // If there is no space, an idle seat has to close. An address at its limit can only replace one of its own.
        let seats_at_address = self.seats.iter().filter(|(_, seat)| seat.ip == ip);
        let is_address_full = !ip.is_loopback() && seats_at_address.clone().count() >= SEATS_PER_ADDRESS_MAX;
        let replaced = if is_address_full {
            Some(longest_idle(seats_at_address, now).ok_or(ADDRESS_FULL)?)
        } else if self.seats.len() >= SEATS_MAX {
            Some(longest_idle(self.seats.iter(), now).ok_or(ROOM_FULL)?)
        } else {
            None
        };
        if !self.new_seat_limiter.admit(ip, NEW_SEAT_RATE, now) {
            return Err(TOO_MANY_NEW_SEATS);
        }

        if let Some(idle) = replaced {
            self.seats.remove(&idle);
            self.displaced_devices.insert(idle);
        }
        self.displaced_devices.remove(&device);
        self.opened_count += 1;
        let entry = SeatEntry {
            id: self.opened_count,
            ip,
            liveness: Arc::default(),
            turn_limiter: TokenBucket::full(TURN_RATE, now),
            work_limiter: TokenBucket::full(WORK_RATE, now),
            is_busy: false,
            last_turn: now,
            last_input: now,
            standing: self.expected_players.remove(&device).unwrap_or_default(),
        };
        self.seats.insert(device, entry);
        Ok(())
    }

    /// Ends a turn, on which a worker has spent `work_time`.
    pub(super) fn finish_turn(&mut self, ticket: &TurnTicket, work_time: Duration, standing: Standing) {
        // During the turn, the device may have lost this seat and taken a new one.
        if let Some(seat) = self.seats.get_mut(&ticket.device).filter(|seat| seat.id == ticket.seat_id) {
            seat.is_busy = false;
            seat.work_limiter.spend(u32::try_from(work_time.as_millis()).unwrap_or(u32::MAX));
            let earlier_mark = |index| seat.standing.marks.get(index).copied().flatten();
            self.has_new_solution |= standing.marks.iter().enumerate().any(|(index, mark)| *mark > earlier_mark(index));
            seat.standing = standing;
        }
    }

    pub(super) fn close_after_panic(&mut self, ticket: &TurnTicket, panic_message: String) {
        self.seats.retain(|_, seat| seat.id != ticket.seat_id);
        self.panic_message = Some(panic_message);
    }

    pub(super) const fn take_panic_message(&mut self) -> Option<String> {
        self.panic_message.take()
    }

    /// The number of turns that the workers have not finished.
    pub(super) fn unfinished_turns(&self) -> usize {
        self.seats.values().filter(|seat| seat.is_busy).count()
    }

    /// The standings for the host's screen. A player who is away keeps their marks, but has no open challenge.
    pub(super) fn standings(&self, now: Instant) -> Vec<Standing> {
        let seated = self.seats.values().map(|seat| {
            let is_present = now.saturating_duration_since(seat.last_turn) < AWAY_AFTER;
            let open_challenge = if is_present { seat.standing.open } else { None };
            Standing { open: open_challenge, marks: seat.standing.marks.clone() }
        });
        let expected = self.expected_players.values().map(|standing| Standing { open: None, ..standing.clone() });
        seated.chain(expected).collect()
    }

    /// The seat's current standing. After a resume, a returning player starts with their saved standing.
    pub(super) fn standing_of(&self, ticket: &TurnTicket) -> Standing {
        self.seats.get(&ticket.device).map_or_default(|seat| seat.standing.clone())
    }

    /// The players to save, at most [`SEATS_MAX`]. If there are more, those who have not come back are dropped first.
    pub(super) fn players(&self) -> BTreeMap<DeviceId, Standing> {
        let seated = self.seats.iter().map(|(device, seat)| (device, &seat.standing));
        seated
            .chain(&self.expected_players)
            .take(SEATS_MAX)
            .map(|(device, standing)| (*device, standing.clone()))
            .collect()
    }

    pub(super) fn restore_players(&mut self, players: BTreeMap<DeviceId, Standing>) {
        self.expected_players = players.into_iter().take(SEATS_MAX).collect();
    }
}

/// The device whose seat has gone longest without input, if that is at least [`IDLE_AFTER`].
fn longest_idle<'a>(seats: impl Iterator<Item = (&'a DeviceId, &'a SeatEntry)>, now: Instant) -> Option<DeviceId> {
    let (device, seat) = seats.min_by_key(|(_, seat)| seat.last_input)?;
    let is_idle = now.saturating_duration_since(seat.last_input) >= IDLE_AFTER;
    is_idle.then_some(*device)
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
            device: DeviceId,
            ip: IpAddr,
            purpose: Purpose,
            work_time: Duration,
        ) -> Result<TurnTicket, Rejection> {
            let ticket = self.registry.admit(device, ip, purpose, self.now)?;
            let solved_at_par = Some(true);
            self.registry.finish_turn(&ticket, work_time, Standing { open: Some(0), marks: vec![solved_at_par] });
            Ok(ticket)
        }

        /// Opens seats until one is refused. Returns their number and the reason.
        fn fill(&mut self, ip: IpAddr) -> (usize, Rejection) {
            let before = self.registry.opened_count;
            loop {
                let new_device = self.registry.opened_count as DeviceId;
                if let Err(reason) = self.turn(new_device, ip, Purpose::Open, Duration::ZERO) {
                    return (self.registry.opened_count - before, reason);
                }
            }
        }
    }

    #[test]
    fn one_address_gets_a_burst_of_seats_and_never_the_whole_room() {
        let mut room = Room::new();
        assert_eq!(room.fill(HALL), (60, TOO_MANY_NEW_SEATS));
        room.now += Duration::from_secs(5);
        assert_eq!(room.fill(HALL), (10, TOO_MANY_NEW_SEATS));
        room.now += Duration::from_secs(60);
        assert_eq!(room.fill(HALL), (30, ADDRESS_FULL));
        assert_eq!(room.fill(OTHER), (60, TOO_MANY_NEW_SEATS));
        assert_eq!(room.fill(LOOPBACK), (40, ROOM_FULL));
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
        room.now += AWAY_AFTER;
        assert_eq!(room.registry.standings(room.now), [Standing { open: None, marks: vec![Some(true)] }]);

        room.turn(1, HALL, Purpose::Watch, Duration::ZERO).unwrap();
        assert_eq!(room.registry.standings(room.now)[0].open, Some(0));
        room.now += 10 * IDLE_AFTER;
        assert!(room.turn(1, HALL, Purpose::Watch, Duration::ZERO).is_ok() && ticket.is_seat_open());
    }

    #[test]
    fn the_longest_idle_seat_closes_only_to_make_room() {
        let mut room = Room::new();
        let [oldest, second] = [(0, OTHER), (1, HALL)].map(|(device, ip)| {
            let ticket = room.turn(device, ip, Purpose::Open, Duration::ZERO).unwrap();
            room.now += IDLE_AFTER;
            ticket
        });
        assert_eq!(room.fill(HALL), (60, TOO_MANY_NEW_SEATS));
        assert!(second.is_seat_open());

        // A full address gives up only its own seats. The hall has 61 of its 100, so it gets 39 free seats and its
        // one idle seat.
        room.now += Duration::from_secs(60);
        assert_eq!(room.fill(HALL), (40, ADDRESS_FULL));
        assert!(oldest.is_seat_open() && !second.is_seat_open());

        assert_eq!(room.fill(LOOPBACK), (60, TOO_MANY_NEW_SEATS));
        room.now += Duration::from_secs(60);
        // The room has 161 of its 200 seats, so again 39 are free and one is idle.
        assert_eq!(room.fill(LOOPBACK), (40, ROOM_FULL));
        assert_eq!(room.turn(0, OTHER, Purpose::Watch, Duration::ZERO).err(), Some(SEAT_CLOSED));
        assert_eq!(room.turn(0, OTHER, Purpose::Play, Duration::ZERO).err(), Some(SEAT_CLOSED));
    }

    #[test]
    fn a_page_from_before_a_restart_takes_a_seat_with_any_turn_or_waits_for_one() {
        let mut room = Room::new();
        assert!(room.turn(1_000, HALL, Purpose::Watch, Duration::ZERO).is_ok());
        assert!(room.turn(1_001, HALL, Purpose::Play, Duration::ZERO).is_ok());

        while room.fill(LOOPBACK).1 != ROOM_FULL {
            room.now += Duration::from_secs(60);
        }

        assert_eq!(room.turn(1_002, HALL, Purpose::Watch, Duration::ZERO).err(), Some(ROOM_FULL));
    }
}
