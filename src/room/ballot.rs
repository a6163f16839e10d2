//! What is asked, and who has voted for what.

use std::collections::HashMap;
use std::hash::{BuildHasher, RandomState};
use std::net::IpAddr;
use std::time::{Duration, Instant};

use hyper::StatusCode;

use crate::tui::ballot::Question;

/// The most devices that may vote.
const DEVICES_MAX: usize = 2_000;
/// The most of them from one address: a whole room may come from behind one, and nobody fills it alone.
const DEVICES_OF_ADDRESS_MAX: usize = 1_000;

/// The most addresses whose requests are counted.
const ADDRESSES_MAX: usize = 4_096;

/// A device, as a number that it keeps in a cookie: half of it is random, and half says that the number was given here.
pub(super) type Device = u128;

/// Why something is refused.
pub(super) type Refused = (StatusCode, &'static str);

pub(super) const UNKNOWN: Refused = (StatusCode::FORBIDDEN, "this device has not joined: open the page again");
pub(super) const TOO_OFTEN: Refused = (StatusCode::TOO_MANY_REQUESTS, "too many requests: wait a moment");
const FULL: Refused = (StatusCode::SERVICE_UNAVAILABLE, "the room is full");
/// Too many vote for the first time from one address.
const CROWDED: Refused = (StatusCode::TOO_MANY_REQUESTS, "many vote at once: wait a moment");
const CLOSED: Refused = (StatusCode::CONFLICT, "this question is not open");
const NO_OPTION: Refused = (StatusCode::BAD_REQUEST, "there is no such answer");
pub(super) const NO_VOTE: Refused =
    (StatusCode::BAD_REQUEST, "allowed: {\"question\": n, \"option\": n} as application/json");

/// So many at once, and so many more a second.
#[derive(Clone, Copy, Debug)]
struct Allowance {
    left: u32,
    since: Instant,
}

impl Allowance {
    fn take(&mut self, (most, a_second): (u32, u32), now: Instant) -> bool {
        let gained = now.saturating_duration_since(self.since).as_millis() * u128::from(a_second) / 1_000;
        if gained > 0 {
            self.left = self.left.saturating_add(u32::try_from(gained).unwrap_or(u32::MAX)).min(most);
            self.since = now;
        }
        let may = self.left > 0;
        self.left = self.left.saturating_sub(1);
        may
    }
}

/// For an address: a whole room may come from behind one, each asking once a second.
const OF_ADDRESS: (u32, u32) = (4_000, 2_500);
/// For the devices that vote for the first time from an address: a whole hall at once, then a few.
pub const NEW_OF_ADDRESS: (u32, u32) = (300, 2);
/// For the votes of a device.
const OF_DEVICE: (u32, u32) = (10, 2);
/// An address that has not come for so long is forgotten.
const FORGOTTEN_AFTER: Duration = Duration::from_secs(60);

/// The open question, the devices and their votes.
#[derive(Debug, Default)]
pub(super) struct Ballot {
    pub(super) asked: Option<Question>,
    voters: HashMap<Device, Voter>,
    addresses: HashMap<IpAddr, Allowance>,
    /// How many more devices may begin to vote from each address.
    crowds: HashMap<IpAddr, Allowance>,
    /// Which devices have the page open, and from where, as far as there is room: only for show.
    pub(super) seen: HashMap<Device, IpAddr>,
    /// What the numbers of devices are signed with.
    secret: RandomState,
}

/// A device that has voted.
#[derive(Debug)]
struct Voter {
    from: IpAddr,
    /// How many more votes it may send.
    may: Allowance,
    /// What it chose, by question.
    votes: HashMap<u32, usize>,
}

impl Ballot {
    /// How many of a question's votes came from the address that most came from.
    pub(super) fn most_of_one_address(&self, question: u32) -> usize {
        let mut each: HashMap<IpAddr, usize> = HashMap::new();
        for voter in self.voters.values().filter(|voter| voter.votes.contains_key(&question)) {
            *each.entry(voter.from).or_default() += 1;
        }
        each.into_values().max().unwrap_or(0)
    }

    /// Whether a device's number was given here, which the number itself says.
    pub(super) fn knows(&self, device: Device) -> bool {
        device & u128::from(u64::MAX) == u128::from(self.secret.hash_one(device >> 64))
    }

    pub(super) fn vote_of(&self, question: u32, device: Device) -> Option<usize> {
        self.voters.get(&device)?.votes.get(&question).copied()
    }

    pub(super) fn votes(&self, question: u32, options: usize) -> Vec<u16> {
        let mut counts = vec![0_u16; options];
        for option in self.voters.values().filter_map(|voter| voter.votes.get(&question)) {
            if let Some(count) = counts.get_mut(*option) {
                *count = count.saturating_add(1);
            }
        }
        counts
    }

    pub(super) fn may_ask(&mut self, from: IpAddr, now: Instant) -> bool {
        if self.addresses.len() >= ADDRESSES_MAX && !self.addresses.contains_key(&from) {
            self.addresses.retain(|_, of| now.saturating_duration_since(of.since) < FORGOTTEN_AFTER);
            if self.addresses.len() >= ADDRESSES_MAX {
                return false;
            }
        }
        self.addresses.entry(from).or_insert(Allowance { left: OF_ADDRESS.0, since: now }).take(OF_ADDRESS, now)
    }

    /// Forgets all votes, and not who has voted.
    pub(super) fn forget(&mut self) {
        self.voters.values_mut().for_each(|voter| voter.votes.clear());
    }

    /// A number for a new device. Nobody can guess it: these are hashes under keys that the system's randomness gave.
    pub(super) fn join(&self) -> Device {
        let random = u128::from(RandomState::new().hash_one("a device"));
        random << 64 | u128::from(self.secret.hash_one(random))
    }

    /// Notes that a device has the page open.
    pub(super) fn see(&mut self, device: Device, from: IpAddr) {
        let has_room = || self.seen.values().filter(|of| **of == from).count() < DEVICES_OF_ADDRESS_MAX;
        if !self.seen.contains_key(&device) && self.seen.len() < DEVICES_MAX && has_room() {
            self.seen.insert(device, from);
        }
    }

    /// Counts a vote, in place of the device's earlier one.
    pub(super) fn vote(
        &mut self,
        device: Device,
        from: IpAddr,
        question: u32,
        option: usize,
        now: Instant,
    ) -> Result<(), Refused> {
        let asked = self.asked.as_ref().filter(|asked| asked.number == question).ok_or(CLOSED)?;
        if option >= asked.options.len() {
            return Err(NO_OPTION);
        }
        if !self.voters.contains_key(&device) {
            self.may_begin(from, now)?;
        }
        let may = Allowance { left: OF_DEVICE.0, since: now };
        let voter = self.voters.entry(device).or_insert(Voter { from, may, votes: HashMap::new() });
        if !voter.may.take(OF_DEVICE, now) {
            return Err(TOO_OFTEN);
        }
        voter.votes.insert(question, option);
        Ok(())
    }

    /// Whether one more device may begin to vote from an address.
    fn may_begin(&mut self, from: IpAddr, now: Instant) -> Result<(), Refused> {
        let from_there = self.voters.values().filter(|voter| voter.from == from).count();
        if self.voters.len() >= DEVICES_MAX || from_there >= DEVICES_OF_ADDRESS_MAX {
            return Err(FULL);
        }
        // As many addresses at most as devices.
        let crowd = self.crowds.entry(from).or_insert(Allowance { left: NEW_OF_ADDRESS.0, since: now });
        crowd.take(NEW_OF_ADDRESS, now).then_some(()).ok_or(CROWDED)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// From behind one address a whole hall votes at once, and one laptop that throws its cookies away does no more.
    #[test]
    fn most_of_one_address_a_hall_votes_at_once_and_then_a_few_a_second() {
        let mut ballot = Ballot::default();
        let options = ["one", "two"].map(str::to_owned).to_vec();
        ballot.asked = Some(Question { number: 0, ask: "?".to_owned(), options, is_second: false });
        let hall = IpAddr::from([192, 0, 2, 1]);
        let other = IpAddr::from([192, 0, 2, 2]);
        let begun = Instant::now();
        let mut counted_in = |from, second| {
            let now = begun + Duration::from_secs(second);
            (0..310).filter(|_| ballot.vote(ballot.join(), from, 0, 1, now).is_ok()).count()
        };
        assert_eq!([0, 0, 10, 11].map(|second| counted_in(hall, second)), [300, 0, 20, 2]);
        assert_eq!(counted_in(other, 11), 300, "others are not made to wait");
        // In the end nobody has filled the room alone.
        let voted: usize = (2..12).map(|minute| counted_in(hall, minute * 60)).sum();
        assert_eq!(322 + voted, DEVICES_OF_ADDRESS_MAX);
        assert_eq!(ballot.most_of_one_address(0), DEVICES_OF_ADDRESS_MAX);
        const { assert!(DEVICES_OF_ADDRESS_MAX < DEVICES_MAX) };
    }

    #[test]
    fn who_asks_too_often_is_refused_and_nobody_else() {
        let mut ballot = Ballot::default();
        let often = IpAddr::from([192, 0, 2, 1]);
        let other = IpAddr::from([192, 0, 2, 2]);
        let begun = Instant::now();
        let asked = (0..2 * OF_ADDRESS.0).filter(|_| ballot.may_ask(often, begun)).count();
        assert_eq!(asked, OF_ADDRESS.0 as usize);
        assert!(ballot.may_ask(other, begun) && ballot.may_ask(often, begun + Duration::from_secs(1)));
    }
}
