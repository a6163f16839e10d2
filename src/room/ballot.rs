//! Stores the vote of each [device in each round](super), and limits the voters.

use std::collections::{BTreeMap, HashMap};
use std::net::IpAddr;
use std::ops::Range;
use std::time::Instant;

use hyper::StatusCode;
use retryscope_screen::lesson::state::wording_hash;
use retryscope_screen::lesson::voting::Question;
use serde::Deserialize;

use super::gate::{DeviceId, Rate, TokenBucket, random_u64};
use super::server::{RATE_LIMITED, Rejection};

/// The most devices that may vote.
const DEVICES_MAX: usize = 2_000;
/// The limit per IP address. A whole audience may share one NAT, but one address must not fill the room.
const DEVICES_PER_ADDRESS_MAX: usize = 1_000;

const ROOM_FULL: Rejection = (StatusCode::SERVICE_UNAVAILABLE, "the room is full");
const TOO_MANY_NEW_VOTERS: Rejection = (StatusCode::TOO_MANY_REQUESTS, "too many new voters: wait a moment");
const QUESTION_CLOSED: Rejection = (StatusCode::CONFLICT, "this question is not open");
const SUPERSEDED: Rejection = (StatusCode::CONFLICT, "this device has cast a later vote");
const NO_OPTION: Rejection = (StatusCode::BAD_REQUEST, "there is no such answer");

/// First-time voters per address.
const NEW_VOTER_RATE: Rate = Rate { burst: 300, per_second: 2 };
/// Votes per device.
const VOTE_RATE: Rate = Rate { burst: 10, per_second: 2 };

/// The option that each device chose, by the number of the round.
pub(super) type Votes = BTreeMap<u32, HashMap<DeviceId, usize>>;

/// The highest [sequence number](super) of each device that has voted.
pub(super) type Sequences = BTreeMap<DeviceId, u64>;

/// The [wording](Ballot::wording_of) that each reworded question first had, by the number of the round.
pub(super) type FirstWordings = BTreeMap<u32, String>;

/// The open question, the devices and their votes.
#[derive(Debug, Default)]
pub(super) struct Ballot {
    pub(super) open_question: Option<Question>,
    pub(super) first_wordings: FirstWordings,
    /// The random ID of the current [epoch](super). It is empty until a workshop starts or votes are cleared, and in a
    /// workshop that was saved by version 0.2.1 or earlier.
    pub(super) epoch: String,
    /// The votes of each round, by its number.
    rounds: BTreeMap<u32, Round>,
    voters: HashMap<DeviceId, Voter>,
    /// The rate limit for first-time voters, by address.
    new_voter_limiters: HashMap<IpAddr, TokenBucket>,
    /// The devices that have opened the page. Only used for the "joined" counter.
    visitors: HashMap<DeviceId, IpAddr>,
}

/// A vote, as a phone sends it in the body of `POST /vote`.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Vote {
    /// The number of the round.
    question: u32,
    option: usize,
    /// If it is given, it must be the open question's. A phone resends its vote while the room restarts, and an edit of
    /// the lesson may give the round's number to another question.
    wording: Option<String>,
    /// The [sequence number](super). A vote that is resent keeps it.
    #[serde(default)]
    sequence: u64,
}

/// A device that has voted.
#[derive(Debug)]
struct Voter {
    /// The address of its first vote. Addresses are not saved, so after a restart this is `None` until it votes again.
    ip: Option<IpAddr>,
    limiter: TokenBucket,
    /// The sequence number of its latest vote.
    sequence: u64,
}

/// The votes of one round. The host's screen reads the totals at every key press, so each vote updates them.
#[derive(Debug, Default)]
struct Round {
    choices: HashMap<DeviceId, usize>,
    total_by_option: BTreeMap<usize, u16>,
    total_by_address: HashMap<IpAddr, usize>,
}

impl Round {
    /// `ip` is `None` for a vote that is restored after a restart.
    fn record(&mut self, device: DeviceId, ip: Option<IpAddr>, option: usize) {
        if let Some(earlier_option) = self.choices.insert(device, option) {
            // A changed vote leaves its old option, and does not count for its address again.
            *self.total_by_option.entry(earlier_option).or_default() -= 1;
        } else if let Some(ip) = ip {
            *self.total_by_address.entry(ip).or_default() += 1;
        }
        *self.total_by_option.entry(option).or_default() += 1;
    }
}

impl Ballot {
    /// A hash of the question's words and options, by which a vote names its question. A reworded question keeps its
    /// first hash, so that a phone can still deliver a vote from before the restart. The epoch follows, so that such
    /// a vote never counts for the same question in another epoch.
    pub(super) fn wording_of(&self, question: &Question) -> String {
        let first_wording = self.first_wordings.get(&question.number).cloned();
        first_wording.unwrap_or_else(|| wording_hash(&question.ask, &question.options)) + &self.epoch
    }

    /// Records a vote, replacing the device's earlier one. A vote that a later one has overtaken is refused.
    pub(super) fn vote(&mut self, device: DeviceId, ip: IpAddr, vote: &Vote, now: Instant) -> Result<(), Rejection> {
        // An open question's `number` is the number of its current round.
        let question =
            self.open_question.as_ref().filter(|question| question.number == vote.question).ok_or(QUESTION_CLOSED)?;
        if vote.wording.as_ref().is_some_and(|wording| *wording != self.wording_of(question)) {
            return Err(QUESTION_CLOSED);
        }
        if vote.option >= question.options.len() {
            return Err(NO_OPTION);
        }
        if vote.sequence < self.sequence_of(device) {
            return Err(SUPERSEDED);
        }

        if !self.voters.contains_key(&device) {
            self.admit_voter(ip, now)?;
        }
        let limiter = TokenBucket::full(VOTE_RATE, now);
        let voter = self.voters.entry(device).or_insert(Voter { ip: None, limiter, sequence: 0 });
        voter.ip.get_or_insert(ip);
        if !voter.limiter.try_take(VOTE_RATE, now) {
            return Err(RATE_LIMITED);
        }

        voter.sequence = vote.sequence;
        self.rounds.entry(vote.question).or_default().record(device, voter.ip, vote.option);
        Ok(())
    }

    /// Checks that there is space for a first-time voter, and counts that voter against the address's rate limit.
    fn admit_voter(&mut self, ip: IpAddr, now: Instant) -> Result<(), Rejection> {
        let voters_at_address = self.voters.values().filter(|voter| voter.ip == Some(ip)).count();
        if self.voters.len() >= DEVICES_MAX || voters_at_address >= DEVICES_PER_ADDRESS_MAX {
            return Err(ROOM_FULL);
        }
        // `new_voter_limiters` needs no size limit, because every address in it has at least one voter.
        let limiter = self.new_voter_limiters.entry(ip).or_insert(TokenBucket::full(NEW_VOTER_RATE, now));
        if limiter.try_take(NEW_VOTER_RATE, now) { Ok(()) } else { Err(TOO_MANY_NEW_VOTERS) }
    }

    /// The largest number of votes in a round from a single address.
    pub(super) fn most_votes_from_one_address(&self, round_number: u32) -> usize {
        self.rounds.get(&round_number).and_then(|round| round.total_by_address.values().copied().max()).unwrap_or(0)
    }

    pub(super) fn vote_of(&self, round_number: u32, device: DeviceId) -> Option<usize> {
        self.rounds.get(&round_number)?.choices.get(&device).copied()
    }

    /// The sequence number of the device's latest vote, or 0 if it has not voted.
    pub(super) fn sequence_of(&self, device: DeviceId) -> u64 {
        self.voters.get(&device).map_or(0, |voter| voter.sequence)
    }

    /// The number of votes for each option.
    pub(super) fn vote_counts(&self, round_number: u32, option_count: usize) -> Vec<u16> {
        let count = |option| self.rounds.get(&round_number)?.total_by_option.get(&option).copied();
        (0..option_count).map(|option| count(option).unwrap_or(0)).collect()
    }

    pub(super) fn all_votes(&self) -> Votes {
        self.rounds.iter().map(|(number, round)| (*number, round.choices.clone())).collect()
    }

    pub(super) fn all_sequences(&self) -> Sequences {
        self.voters.iter().map(|(device, voter)| (*device, voter.sequence)).collect()
    }

    /// Replaces all votes and voters by those of an interrupted workshop, as far as the room has space for them.
    pub(super) fn restore_votes(&mut self, votes: &Votes, sequences: &Sequences, now: Instant) {
        self.rounds.clear();
        self.voters.clear();
        for (number, choices) in votes {
            for (device, option) in choices {
                if self.voters.len() < DEVICES_MAX {
                    let limiter = TokenBucket::full(VOTE_RATE, now);
                    let sequence = sequences.get(device).copied().unwrap_or(0);
                    self.voters.insert(*device, Voter { ip: None, limiter, sequence });
                }
                if self.voters.contains_key(device) {
                    self.rounds.entry(*number).or_default().record(*device, None, *option);
                }
            }
        }
    }

    /// Voids every vote that a phone is still sending.
    pub(super) fn start_epoch(&mut self) {
        self.epoch = format!("{:016x}", random_u64());
    }

    pub(super) fn forget_votes(&mut self) {
        self.rounds.clear();
        self.start_epoch();
    }

    pub(super) fn forget_devices(&mut self) {
        self.voters.clear();
        self.new_voter_limiters.clear();
        self.visitors.clear();
    }

    pub(super) fn forget_rounds(&mut self, rounds: &Range<u32>) {
        self.rounds.retain(|number, _| !rounds.contains(number));
        self.start_epoch();
    }

    /// Counts a device that has opened the page, unless the room or its address is full.
    pub(super) fn note_visit(&mut self, device: DeviceId, ip: IpAddr) {
        if self.visitors.contains_key(&device) || self.visitors.len() >= DEVICES_MAX {
            return;
        }
        let visitors_at_address = self.visitors.values().filter(|visitor_ip| **visitor_ip == ip).count();
        if visitors_at_address < DEVICES_PER_ADDRESS_MAX {
            self.visitors.insert(device, ip);
        }
    }

    pub(super) fn visitor_count(&self) -> usize {
        self.visitors.len()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::room::gate::Signer;

    fn open_ballot() -> Ballot {
        let options = ["one", "two"].map(str::to_owned).to_vec();
        let question = Question { number: 0, ask: "?".to_owned(), options, is_second: false };
        Ballot { open_question: Some(question), ..Ballot::default() }
    }

    #[test]
    fn a_device_has_ten_votes_at_once_and_then_two_a_second() {
        let mut ballot = open_ballot();
        let begun = Instant::now();
        let mut accepted_votes = |device, second| {
            let now = begun + Duration::from_secs(second);
            (0..40).filter(|_| ballot.vote(device, [192, 0, 2, 1].into(), &Vote::default(), now).is_ok()).count()
        };

        assert_eq!([0, 0, 1, 60].map(|second| accepted_votes(1, second)), [10, 0, 2, 10]);
        assert_eq!(accepted_votes(2, 60), 10, "another device is not made to wait");
    }

    /// An audience behind one NAT can vote at once. A laptop that discards its cookies gets no more than that.
    #[test]
    fn new_voters_from_one_address_are_rate_limited_after_a_burst() {
        let mut ballot = open_ballot();
        let hall = IpAddr::from([192, 0, 2, 1]);
        let other = IpAddr::from([192, 0, 2, 2]);
        let begun = Instant::now();
        let mut admitted_voters = |ip, second| {
            let now = begun + Duration::from_secs(second);
            (0..310)
                .filter(|_| ballot.vote(Signer::default().new_device_id(), ip, &Vote::default(), now).is_ok())
                .count()
        };
        assert_eq!([0, 0, 10, 11].map(|second| admitted_voters(hall, second)), [300, 0, 20, 2]);
        assert_eq!(admitted_voters(other, 11), 300, "others are not made to wait");
        // One address can never fill the room.
        let voted: usize = (2..12).map(|minute| admitted_voters(hall, minute * 60)).sum();
        assert_eq!(300 + 20 + 2 + voted, DEVICES_PER_ADDRESS_MAX);
        assert_eq!(ballot.most_votes_from_one_address(0), DEVICES_PER_ADDRESS_MAX);
        const { assert!(DEVICES_PER_ADDRESS_MAX < DEVICES_MAX) };
    }
}
