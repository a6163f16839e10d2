//! Vote storage, and the limits on voters.
//!
//! A *device* is one browser, identified by its cookie. The audience may vote twice on a question, and each time is a
//! *round* with its own number. A parameter named `question` is such a number.

use std::collections::{BTreeMap, HashMap};
use std::net::IpAddr;
use std::ops::Range;
use std::sync::Arc;
use std::time::Instant;

use hyper::StatusCode;

use super::gate::{Device, Rate, Signer, TokenBucket};
use super::handout::Handout;
use super::quiz::Numbering;
use super::seats::SeatSite;
use super::server::{RATE_LIMITED, Rejection};
use super::workshop::WorkshopState;
use crate::tui::ballot::{Question, Reveal, Slide};

/// The most devices that may vote.
const DEVICES_MAX: usize = 2_000;
/// The limit per IP address. A whole audience may share one NAT, but one address must not fill the room.
const DEVICES_OF_ADDRESS_MAX: usize = 1_000;

const FULL: Rejection = (StatusCode::SERVICE_UNAVAILABLE, "the room is full");
const CROWDED: Rejection = (StatusCode::TOO_MANY_REQUESTS, "too many new voters: wait a moment");
const CLOSED: Rejection = (StatusCode::CONFLICT, "this question is not open");
const NO_OPTION: Rejection = (StatusCode::BAD_REQUEST, "there is no such answer");
pub(super) const INVALID_VOTE: Rejection =
    (StatusCode::BAD_REQUEST, "allowed: {\"question\": n, \"option\": n} as application/json");

/// First-time voters per address, as (burst size, additional voters per second).
pub const NEW_OF_ADDRESS: (u32, u32) = (300, 2);
/// Votes per device.
const VOTE_RATE: Rate = (10, 2);

/// The option that each device chose, by the number of the round.
pub(super) type Votes = BTreeMap<u32, HashMap<Device, usize>>;

/// The open question, the devices and their votes.
#[derive(Debug, Default)]
pub(super) struct Ballot {
    pub(super) open_question: Option<Question>,
    /// The sentences that set the open question up.
    pub(super) premise: Vec<String>,
    pub(super) revealed: Option<Reveal>,
    pub(super) slide: Option<Slide>,
    pub(super) handout: Handout,
    pub(super) numbering: Numbering,
    pub(super) workshop: Option<WorkshopState>,
    pub(super) signer: Signer,
    /// The votes of each round, by its number.
    rounds: BTreeMap<u32, Round>,
    voters: HashMap<Device, Voter>,
    /// The rate limit for first-time voters, by address.
    new_voters: HashMap<IpAddr, TokenBucket>,
    /// The devices that have opened the page. Only used for the "joined" counter.
    pub(super) visitors: HashMap<Device, IpAddr>,
}

/// A device that has voted.
#[derive(Debug)]
struct Voter {
    /// `None` after a restart, until its next vote. No address is saved.
    from: Option<IpAddr>,
    limiter: TokenBucket,
}

/// The host reads the totals at every key press, so they are kept up to date instead of being counted.
#[derive(Debug, Default)]
struct Round {
    choices: HashMap<Device, usize>,
    by_option: BTreeMap<usize, u16>,
    by_address: HashMap<IpAddr, usize>,
}

impl Round {
    fn record(&mut self, device: Device, from: Option<IpAddr>, option: usize) {
        match (self.choices.insert(device, option), from) {
            // A changed vote leaves its old option, and does not count for its address again.
            (Some(earlier), _) => *self.by_option.entry(earlier).or_default() -= 1,
            (None, Some(from)) => *self.by_address.entry(from).or_default() += 1,
            // A vote that is restored after a restart has no address.
            (None, None) => {}
        }
        *self.by_option.entry(option).or_default() += 1;
    }
}

impl Ballot {
    /// The largest number of votes on a question from a single address.
    pub(super) fn most_of_one_address(&self, question: u32) -> usize {
        self.rounds.get(&question).and_then(|round| round.by_address.values().copied().max()).unwrap_or(0)
    }

    pub(super) fn vote_of(&self, question: u32, device: Device) -> Option<usize> {
        self.rounds.get(&question)?.choices.get(&device).copied()
    }

    pub(super) fn votes(&self, question: u32, options: usize) -> Vec<u16> {
        let count = |option| self.rounds.get(&question)?.by_option.get(&option).copied();
        (0..options).map(|option| count(option).unwrap_or(0)).collect()
    }

    pub(super) fn all_votes(&self) -> Votes {
        self.rounds.iter().map(|(number, round)| (*number, round.choices.clone())).collect()
    }

    /// Replaces all votes and voters by those of an interrupted workshop, as far as the room has space for them.
    pub(super) fn restore_votes(&mut self, votes: &Votes, now: Instant) {
        self.rounds.clear();
        self.voters.clear();
        for (number, choices) in votes {
            for (device, option) in choices {
                if self.voters.len() < DEVICES_MAX {
                    self.voters.insert(*device, Voter { from: None, limiter: TokenBucket::full(VOTE_RATE, now) });
                }
                if self.voters.contains_key(device) {
                    self.rounds.entry(*number).or_default().record(*device, None, *option);
                }
            }
        }
    }

    /// Starts the talk again: clears all votes and stops offering the lesson as a download, but keeps the voters.
    pub(super) fn forget(&mut self) {
        self.rounds.clear();
        self.handout.withdraw();
    }

    /// Like [`Self::forget`], and nobody has joined or voted afterwards.
    pub(super) fn forget_devices(&mut self) {
        self.forget();
        self.voters.clear();
        self.new_voters.clear();
        self.visitors.clear();
    }

    pub(super) fn forget_rounds(&mut self, rounds: &Range<u32>) {
        self.rounds.retain(|number, _| !rounds.contains(number));
    }

    /// `None` until the host of a workshop has opened the levels.
    pub(super) fn seats(&self) -> Option<Arc<SeatSite>> {
        self.workshop.as_ref()?.seats.clone()
    }

    /// Notes that a device has the page open.
    pub(super) fn note_visit(&mut self, device: Device, from: IpAddr) {
        let has_space = || self.visitors.values().filter(|of| **of == from).count() < DEVICES_OF_ADDRESS_MAX;
        if !self.visitors.contains_key(&device) && self.visitors.len() < DEVICES_MAX && has_space() {
            self.visitors.insert(device, from);
        }
    }

    /// Records a vote, replacing the device's earlier one.
    pub(super) fn vote(
        &mut self,
        device: Device,
        from: IpAddr,
        question: u32,
        option: usize,
        now: Instant,
    ) -> Result<(), Rejection> {
        let asked = self.open_question.as_ref().filter(|asked| asked.number == question).ok_or(CLOSED)?;
        if option >= asked.options.len() {
            return Err(NO_OPTION);
        }
        if !self.voters.contains_key(&device) {
            self.admit_voter(from, now)?;
        }
        let limiter = TokenBucket::full(VOTE_RATE, now);
        let voter = self.voters.entry(device).or_insert(Voter { from: None, limiter });
        voter.from.get_or_insert(from);
        if !voter.limiter.take(VOTE_RATE, now) {
            return Err(RATE_LIMITED);
        }
        self.rounds.entry(question).or_default().record(device, voter.from, option);
        Ok(())
    }

    /// Checks the capacity and the rate limit for a first-time voter.
    fn admit_voter(&mut self, from: IpAddr, now: Instant) -> Result<(), Rejection> {
        let from_there = self.voters.values().filter(|voter| voter.from == Some(from)).count();
        if self.voters.len() >= DEVICES_MAX || from_there >= DEVICES_OF_ADDRESS_MAX {
            return Err(FULL);
        }
        // This map is bounded by the number of voters.
        let limiter = self.new_voters.entry(from).or_insert(TokenBucket::full(NEW_OF_ADDRESS, now));
        if limiter.take(NEW_OF_ADDRESS, now) { Ok(()) } else { Err(CROWDED) }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    /// An audience behind one NAT can vote at once. A laptop that discards its cookies gets no more than that.
    #[test]
    fn new_voters_from_one_address_are_rate_limited_after_a_burst() {
        let mut ballot = Ballot::default();
        let options = ["one", "two"].map(str::to_owned).to_vec();
        ballot.open_question = Some(Question { number: 0, ask: "?".to_owned(), options, is_second: false });
        let hall = IpAddr::from([192, 0, 2, 1]);
        let other = IpAddr::from([192, 0, 2, 2]);
        let begun = Instant::now();
        let mut counted_in = |from, second| {
            let now = begun + Duration::from_secs(second);
            (0..310).filter(|_| ballot.vote(Signer::default().new_device(), from, 0, 1, now).is_ok()).count()
        };
        assert_eq!([0, 0, 10, 11].map(|second| counted_in(hall, second)), [300, 0, 20, 2]);
        assert_eq!(counted_in(other, 11), 300, "others are not made to wait");
        // One address can never fill the room.
        let voted: usize = (2..12).map(|minute| counted_in(hall, minute * 60)).sum();
        assert_eq!(322 + voted, DEVICES_OF_ADDRESS_MAX);
        assert_eq!(ballot.most_of_one_address(0), DEVICES_OF_ADDRESS_MAX);
        const { assert!(DEVICES_OF_ADDRESS_MAX < DEVICES_MAX) };
    }
}
