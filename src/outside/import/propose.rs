//! The policy that what was seen would come from, as a scenario, and how sure each part of it is.

use std::collections::BTreeMap;

use serde_json::json;

use super::moment::tidy;
use super::observed::{args, refusal};
use super::strikes::{strikes, strikes_of_reads};
use super::task::{Call, Effects, Form, Found, Look, Served, Task};
use crate::model::contract::{InProgress, Keys, Repeat, Retention};
use crate::model::fault::LookupOutcome;
use crate::model::json::plain;
use crate::model::number::{WholeNumber, counted};
use crate::model::scenario::Network;
use crate::model::strategy::{Attempts, Backoff, Factor, KeyPolicy, OnExhausted, Reaction, RetryOn, Transport, Verify};
use crate::model::task::Name;
use crate::model::{Contract, Fault, FaultPlan, Scenario, Span, Strategy, Text};
use crate::trace::Report;

#[derive(Clone, Copy, Debug, strum::Display)]
#[strum(serialize_all = "lowercase")]
enum Sure {
    Seen,
    /// It is what explains best what was seen.
    Guessed,
    /// Nothing tells; it is what is usual.
    #[strum(to_string = "not seen")]
    Unknown,
}

#[derive(Clone, Debug)]
pub struct Proposal {
    pub scenario: Scenario,
    /// Each part: its place in the file form, what it is, how sure that is, and why.
    pub parts: Vec<Text>,
}

/// What explains a task; `known` is the scenario of a record, which says what was asked of which service.
pub fn propose(task: &Task, known: Option<&Scenario>) -> Proposal {
    let (task, calls) = (&handed_out_again(task.clone()), task.calls.len());
    let strategy = Strategy { name: Text::new("as-seen"), ..Strategy::presets()[0].clone() };
    let fault = Fault { name: Text::new("as-seen"), plan: FaultPlan::default() };
    let mut proposal = Proposal { scenario: Scenario::new(strategy, fault), parts: Vec::new() };
    proposal.scenario.name = Text::new(&format!("as seen: {}", task.what));
    let seen = Name::new("seen").expect("a name");
    let named = Name::new(&task.what).unwrap_or_else(|_| seen.clone());
    // Lines of events name the task, and all else what was called.
    let (id, tool) = if task.form == Form::Lines { (named, seen) } else { (seen, named) };
    (proposal.scenario.task.id, proposal.scenario.task.tool) = (id, tool);
    proposal.scenario.task.args = args(&task.calls[0].args);
    let all = task.attempts();
    proposal.attempts(task, &all);
    proposal.timeout(&all);
    proposal.backoff(task, &all);
    proposal.transport(&all);
    proposal.key(task);
    proposal.verify(task);
    proposal.ending(task, &all);
    if let Some(known) = known {
        proposal.scenario.task.id = known.task.id.clone();
        proposal.scenario.task.effect.clone_from(&known.task.effect);
    }
    if let Some(known) = known.filter(|known| says_more_than_a_name(&known.contract)) {
        proposal.known_service(known);
    } else {
        proposal.service(task);
        proposal.latency(task);
    }
    proposal.plan(task, task.calls.len() < calls);
    proposal
}

/// Who calls again after a success, or while the first call is still at work, does not retry: a queue hands the job out again.
/// To the service that is as one request that arrives again.
fn handed_out_again(mut task: Task) -> Task {
    task.calls.dedup_by(|next, call| {
        let is_again = call.over().is_some_and(|at| call.succeeded() || at > next.sent)
            && !(next.resent || call.served.is_empty() || next.served.is_empty());
        if is_again {
            // A key of its own for each run is none that the service could know again.
            call.key.take_if(|key| next.key.as_ref() != Some(key));
            call.served.append(&mut next.served);
        }
        is_again
    });
    task
}

/// Whether a record tells of a service what it promises. Of one that the lab stood in front of, it has the name alone.
fn says_more_than_a_name(contract: &Contract) -> bool {
    let usual = Contract::default();
    *contract == usual || *contract != Contract { name: contract.name.clone(), ..usual }
}

impl Proposal {
    fn part(&mut self, field: &'static str, value: impl std::fmt::Display, sure: Sure, why: impl std::fmt::Display) {
        self.parts.push(Text::new(&format!("{field} = {value} ({sure}: {why})")));
    }

    fn attempts(&mut self, task: &Task, all: &[&[Call]]) {
        let usual = self.scenario.strategy.max_attempts.get() as usize;
        let (at_least, sure, why) = match all {
            _ if looked_and_was_content(task) => {
                (usual, Sure::Unknown, "a read came after the last, and then success: perhaps it found what was done")
            }
            [.., [.., last]] if !last.succeeded() => (1, Sure::Seen, "after the last there was no other"),
            [_, _, ..] => (1, Sure::Guessed, "the last succeeded; there might have been more"),
            _ => (usual, Sure::Unknown, "the first succeeded; whether there would have been another is not known"),
        };
        let seen = at_least.max(all.len());
        let n = Attempts::nearest(seen);
        self.scenario.strategy.max_attempts = n;
        if seen > n.get() as usize {
            let why = format!("cut: {} were seen, and a policy has no more", counted(seen, "attempt"));
            return self.part("strategy.maxAttempts", n, Sure::Guessed, why);
        }
        self.part("strategy.maxAttempts", n, sure, why);
    }

    fn timeout(&mut self, all: &[&[Call]]) {
        let sent = || all.iter().filter(|attempt| attempt[0].by_client);
        let waited = |attempt: &[Call], until: Option<u64>| Some(until?.saturating_sub(attempt[0].sent));
        let gave_up: Vec<u64> = sent().filter_map(|attempt| waited(attempt, attempt.last()?.gave_up())).collect();
        let (timeout, sure, why) = if let Some(middle) = median(&gave_up) {
            let near = gave_up.iter().filter(|waited| waited.abs_diff(middle) <= middle / 5).count();
            let sure = if near == gave_up.len() { Sure::Seen } else { Sure::Guessed };
            let why = format!("{near} of {} attempts that gave up waited about so long", gave_up.len());
            (tidy(middle).max(Span::ms(1)), sure, why)
        } else {
            let longest = sent().filter_map(|attempt| waited(attempt, attempt.last()?.over())).max().map(tidy);
            let why = longest.map_or_else(
                || "of no attempt both start and end were seen".to_owned(),
                |longest| format!("no attempt gave up; the longest took {}", longest.human()),
            );
            (longest.unwrap_or_default().max(self.scenario.strategy.timeout), Sure::Unknown, why)
        };
        self.scenario.strategy.timeout = timeout;
        self.part("strategy.timeout", timeout.human(), sure, why);
    }

    fn backoff(&mut self, task: &Task, all: &[&[Call]]) {
        let nexts = all.iter().skip(1).map(|next| Some(next[0].sent)).chain([None]);
        let gaps = all.iter().zip(nexts).filter_map(|(attempt, next)| task.pause(attempt.last()?, next));
        let gaps: Vec<u64> = gaps.collect();
        let Some(middle) = median(&gaps) else {
            let usual = self.scenario.strategy.backoff;
            return self.part("strategy.backoff", usual, Sure::Unknown, "nothing followed an attempt");
        };
        // Nothing is twice nothing, too.
        let doubles = |pair: &[u64]| {
            let twice = pair[0].saturating_mul(17)..=pair[0].saturating_mul(25);
            tidy(pair[0]) > Span::ZERO && twice.contains(&pair[1].saturating_mul(10))
        };
        let mut backoff = Backoff::fixed(tidy(middle));
        let (sure, why) = if gaps.len() == 1 {
            (Sure::Guessed, "one pause was seen".to_owned())
        } else if gaps.windows(2).all(doubles) {
            backoff = Backoff { factor: Factor::new(2), ..Backoff::fixed(tidy(gaps[0])) };
            (Sure::Seen, format!("{} pauses, each about twice the one before", gaps.len()))
        } else if gaps.iter().all(|gap| gap.abs_diff(middle) <= middle / 4) {
            (Sure::Seen, format!("{} pauses are about the same", gaps.len()))
        } else {
            let told: Vec<String> = gaps.iter().take(6).map(|gap| tidy(*gap).human()).collect();
            let which = if gaps.len() == 2 { "the shorter" } else { "the middle one" };
            (Sure::Guessed, format!("the pauses were {}: this is {which}", told.join(", ")))
        };
        self.scenario.strategy.backoff = backoff;
        self.part("strategy.backoff", backoff, sure, why);
    }

    /// A layer beneath the client that sent again by itself.
    fn transport(&mut self, all: &[&[Call]]) {
        let resent = all.iter().map(|attempt| attempt.len() - 1).max().unwrap_or(0);
        if resent == 0 {
            return;
        }
        let retries = WholeNumber::nearest(resent);
        let mut gaps = Vec::new();
        let mut waits = Vec::new();
        let mut repeats_key = true;
        for pair in all.iter().flat_map(|attempt| attempt.windows(2)) {
            let call = &pair[0];
            let next = &pair[1];
            let Some((end, _)) = call.end else { continue };
            gaps.push(next.sent.saturating_sub(end));
            waits.extend(call.gave_up().map(|at| at.saturating_sub(call.sent)));
            repeats_key &= next.key == call.key;
        }
        let timeout = median(&waits).map_or(Span::secs(30), tidy).max(Span::ms(1));
        let backoff = Backoff::fixed(median(&gaps).map_or(Span::ZERO, tidy));
        let why = if resent > retries.get() as usize {
            format!("cut: {} were sent again beneath the client, and a policy has no more", counted(resent, "request"))
        } else {
            "more requests were sent than the client made".to_owned()
        };
        let value = format!("retries: {retries}, timeout: {}", timeout.human());
        self.part("strategy.transport", value, Sure::Guessed, why);
        self.scenario.strategy.transport =
            Some(Transport { retries, timeout, backoff, repeats_key, retry_on: RetryOn::ALL });
    }

    fn key(&mut self, task: &Task) {
        let keys: Vec<Option<&str>> = task.calls.iter().map(|call| call.key.as_deref()).collect();
        let first = keys[0];
        let later = &keys[1..];
        let (key, sure, why) = if task.calls.iter().any(Call::has_unknown_key) {
            (KeyPolicy::PerIntent, Sure::Unknown, "the file hides the keys; whether they are the same is not known")
        } else if keys.iter().all(Option::is_none) {
            let (sure, why) = match task.form {
                Form::Record => (Sure::Seen, "no call carries one"),
                _ => (Sure::Guessed, "no call carries one that was recorded; --key-attribute names where it stands"),
            };
            (KeyPolicy::None, sure, why)
        } else if later.is_empty() {
            (KeyPolicy::PerIntent, Sure::Guessed, "one call was seen, with a key")
        } else if keys.iter().all(|key| *key == first) {
            (KeyPolicy::PerIntent, Sure::Guessed, "all calls carry the same; a new run might make up another")
        } else if first.is_none() && later.iter().all(|key| *key == later[0]) {
            (KeyPolicy::AfterFirst, Sure::Seen, "the first carries none, and all others the same")
        } else {
            (KeyPolicy::PerAttempt, Sure::Seen, "the calls carry different keys")
        };
        self.scenario.strategy.key = key;
        self.part("strategy.key", plain(&json!(key)), sure, why);
    }

    fn verify(&mut self, task: &Task) {
        let reads = counted(task.reads.len(), "read");
        let (verify, why) = match task.reads.as_slice() {
            [] => (Verify::None, "no read was seen between the calls".to_owned()),
            all if all.iter().all(|look| look.by_key) => (Verify::ByKey, format!("{reads} named the key of a call")),
            _ => (Verify::LookAlike, format!("{reads} came after a call; what was looked for is not known")),
        };
        self.scenario.strategy.verify = verify;
        self.part("strategy.verify", plain(&json!(verify)), Sure::Guessed, why);
    }

    fn ending(&mut self, task: &Task, all: &[&[Call]]) {
        let Some((last, before)) = all.split_last() else { return };
        let refused = |attempt: &&[Call]| reaction(attempt.last()?.status()?);
        if let Some((field, _)) = before.iter().find_map(refused) {
            self.part(field, "retry", Sure::Seen, "a call followed a refusal");
        } else if let Some((field, of)) = refused(last) {
            let reaction = match task.report {
                // It looked before it said so.
                Some((_, Report::Completed)) if looked_and_was_content(task) => Reaction::Retry,
                Some((_, Report::Completed)) => Reaction::Completed,
                Some((_, Report::UnknownEscalate)) => Reaction::Escalate,
                _ => Reaction::Fail,
            };
            *of(&mut self.scenario.strategy) = reaction;
            self.part(field, plain(&json!(reaction)), Sure::Guessed, "a refusal was the end");
        }
        let content = last.last().is_some_and(Call::succeeded) || looked_and_was_content(task);
        let (exhausted, sure, why) = match task.report {
            Some((_, Report::UnknownEscalate)) => {
                (OnExhausted::Escalate, Sure::Seen, "it reported that it does not know")
            }
            Some((_, Report::Failed | Report::FailedBecause(_))) => {
                (OnExhausted::Failed, Sure::Seen, "it reported that it failed")
            }
            Some((_, Report::Completed)) if !content => {
                (OnExhausted::Completed, Sure::Seen, "it reported success after its last attempt had none")
            }
            _ => (OnExhausted::Failed, Sure::Unknown, "it was not seen out of attempts"),
        };
        self.scenario.strategy.on_exhausted = exhausted;
        self.part("strategy.onExhausted", plain(&json!(exhausted)), sure, why);
    }

    fn service(&mut self, task: &Task) {
        let served = || task.calls.iter().flat_map(|call| &call.served);
        // As with the ways of messages, faults make it longer.
        let works = served().filter_map(|served| Some(served.effects.first()?.saturating_sub(served.from)));
        let processing = works.min().map_or(Span::ZERO, tidy);
        self.scenario.contract.processing = processing;
        if let Some((keys, why)) = refused_by_key(task) {
            (self.scenario.contract.name, self.scenario.contract.keys) = (Text::new("as-seen"), keys);
            self.part("contract.keys", plain(&json!(keys)), Sure::Guessed, why);
        } else if let Some(again) = Again::of(task) {
            self.scenario.contract.name = Text::new("as-seen");
            self.forgets_a_key(again);
        } else if served().any(|served| served.replayed) {
            // Of other files only the key may tell.
            let sure = if task.form == Form::Record { Sure::Seen } else { Sure::Guessed };
            self.part("contract", "keyed", sure, "a repeat was answered, and no other effect was seen");
        } else {
            let why = "no repeat of a key was seen at work; see retryscope fields contract";
            self.part("contract", "keyed", Sure::Unknown, why);
        }
        if by_key(task).iter().any(|served| served.iter().any(|one| is_turned_away(one, served))) {
            (self.scenario.contract.name, self.scenario.contract.repeat) = (Text::new("as-seen"), Repeat::Conflict);
            let why = "a key that had taken effect came again, and got a conflict (HTTP 409)";
            self.part("contract.repeat", "conflict", Sure::Seen, why);
        }
        if processing > Span::ZERO {
            self.scenario.contract.name = Text::new("as-seen");
            self.part("contract.processing", processing.human(), Sure::Seen, "the shortest from arrival to effect");
        }
    }

    /// A key that takes effect twice may be ignored, or forgotten, or come while the first with it is in work.
    fn forgets_a_key(&mut self, Again { after, before, known_for, failed }: Again) {
        const USUAL: Span = Span::hours(24);
        /// No service forgets a key sooner.
        const SOON: Span = Span::secs(600);
        // Who looks up by key does so where keys are kept.
        let may_ignore = self.scenario.strategy.verify != Verify::ByKey;
        let contract = &mut self.scenario.contract;
        if before > Span::ZERO {
            let why = "a key came again while the first request with it was in work, and both took effect";
            contract.in_progress = InProgress::BothRun;
            if contract.processing == Span::ZERO {
                contract.processing = before;
                self.part("contract.processing", before.human(), Sure::Guessed, "so long both may have been in work");
            }
            return self.part("contract.inProgress", "both-run", Sure::Guessed, why);
        }
        let is_usual = known_for < USUAL && USUAL <= after;
        if may_ignore && !is_usual && known_for == Span::ZERO {
            contract.keys = Keys::Ignored;
            let sure = if after < SOON && !failed { Sure::Seen } else { Sure::Guessed };
            return self.part("contract.keys", "ignored", sure, "one key took effect more than once");
        }
        let kept = if is_usual { USUAL } else { Span::ms(known_for.as_ms().midpoint(after.as_ms())) };
        contract.retention = Retention::For(kept);
        let known = if known_for > Span::ZERO {
            format!(", and was still known after {}", known_for.human())
        } else {
            String::new()
        };
        let why = format!("a key took effect again after {}{known}", after.human());
        self.part("contract.retention", kept.human(), Sure::Guessed, why);
    }

    /// The record says of which service it was asked.
    fn known_service(&mut self, known: &Scenario) {
        self.scenario.contract = known.contract.clone();
        self.scenario.horizon = known.horizon;
        self.scenario.network = known.network;
        self.part("contract", &known.contract.name, Sure::Seen, "the record names it");
        self.part("network.latency", known.network.latency.human(), Sure::Seen, "the record names it");
    }

    fn latency(&mut self, task: &Task) {
        let calls = || task.calls.iter().filter(|call| call.by_client);
        // The usual way is the shortest: faults make it longer. What came after it was given up was struck by one.
        let ways = calls().filter_map(|call| {
            let first = call.served.first().filter(|first| call.gave_up().is_none_or(|at| first.from < at))?;
            let back = call.over().filter(|_| call.status().is_some()).zip(first.to);
            let back = back.and_then(|(at, left)| at.checked_sub(left));
            Some(first.from.saturating_sub(call.sent).min(back.unwrap_or(u64::MAX)))
        });
        let way = ways.min();
        let trips = calls().filter(|call| call.succeeded());
        let trips = trips.filter_map(|call| Some(call.over()?.saturating_sub(call.sent)));
        let (latency, sure, why) = if let Some(way) = way {
            (tidy(way), Sure::Seen, "the shortest way there or back")
        } else {
            let why = "no usual way was seen; half of the shortest way there and back, where there was one";
            (trips.min().map_or(Span::ms(50), |trip| tidy(trip / 2)), Sure::Guessed, why)
        };
        self.scenario.network = Network { latency };
        self.part("network.latency", latency.human(), sure, why);
    }

    /// What went wrong, call by call, so that the scenario comes to what was seen.
    fn plan(&mut self, task: &Task, handed_out_again: bool) {
        let mut calls = strikes(task, &self.scenario);
        let lookups = strikes_of_reads(task, &self.scenario);
        let struck = calls.len();
        calls.truncate(Fault::LONGEST_PLAN);
        let (sure, why) = if struck > calls.len() {
            let why =
                format!("cut: {} went wrong, and a plan speaks of {} at most", counted(struck, "call"), calls.len());
            (Sure::Guessed, why)
        } else if handed_out_again {
            let why = "a call followed one that had not failed, as where a queue hands a job out again";
            (Sure::Guessed, why.to_owned())
        } else if task.calls.iter().any(Call::was_given_up_in_work) && struck > 0 {
            let why =
                "the service was at work when the client gave up; to the client that is as a request that takes long";
            (Sure::Guessed, why.to_owned())
        } else if lookups.iter().any(|look| matches!(look.service, LookupOutcome::Lag(_))) {
            (Sure::Guessed, "who called again after a read is taken to have read what was there before".to_owned())
        } else {
            // Why there was another call is seen where the one before ended.
            let ended = task.calls.iter().rev().skip(1).all(|call| call.end.is_some());
            let sure = if ended && task.effects == Effects::Seen { Sure::Seen } else { Sure::Guessed };
            (sure, "what became of each call, as far as both ends were seen".to_owned())
        };
        let last = task.calls.iter().flat_map(|call| &call.served).map(|served| served.from).max();
        let end = task.calls.iter().filter_map(Call::over).max();
        // What was seen to come so late does so in the simulation as well.
        let late = last.zip(end).map_or(Span::ZERO, |(last, end)| tidy(last.saturating_sub(end)));
        if late >= self.scenario.horizon && late > Span::ZERO {
            self.scenario.horizon = (late + Span::hours(1)).min(Span::MAX);
        }
        self.scenario.fault.plan = FaultPlan { calls, lookups, ..FaultPlan::default() };
        let value = self.scenario.fault.plan.describe();
        self.part("fault", value, sure, why);
        if self.scenario.fault.plan.is_empty() {
            self.scenario.fault = Fault::presets()[0].clone();
        }
    }
}

/// Where each request without a key is called a bad one (HTTP 400), or each with one, that is taken to be why.
fn refused_by_key(task: &Task) -> Option<(Keys, &'static str)> {
    let refused = |keyed: bool| {
        let calls = task.calls.iter().filter(|call| call.key.is_some() == keyed && !call.has_unknown_key());
        let said = calls.flat_map(|call| &call.served).filter_map(|served| served.status);
        let mut said = said.filter(|status| !matches!(status, 429 | 500..)).peekable();
        said.peek().is_some() && said.all(|status| status == 400)
    };
    let required = (Keys::Required, "each request without a key was a bad one (HTTP 400), as where one is required");
    let unwanted = (Keys::Refused, "each request with a key was a bad one (HTTP 400), as where none is accepted");
    refused(false).then_some(required).or_else(|| refused(true).then_some(unwanted))
}

/// A key that took effect a second time.
struct Again {
    /// How long after its first effect it came again.
    after: Span,
    /// How long before that, where it came while the first request was in work; else nothing.
    before: Span,
    /// How long after its first effect it was last recognised; nothing where it never was.
    known_for: Span,
    /// Whether the first request was answered with an error: some services store no key then.
    failed: bool,
}

/// What the service did for each key, in the order in which it came. Lines may leave out when a request arrived: it may then
/// have been in work since it was sent.
fn by_key(task: &Task) -> Vec<Vec<Served>> {
    let mut by_key: BTreeMap<&str, Vec<Served>> = BTreeMap::new();
    for call in &task.calls {
        let is_alone = task.form == Form::Lines && call.served.len() == 1;
        let is_open = |served: &Served| is_alone && served.effects.contains(&served.from);
        let since = |served: &Served| if is_open(served) { call.sent } else { served.from };
        let served = call.served.iter().map(|served| Served { from: since(served), ..served.clone() });
        call.key.iter().for_each(|key| by_key.entry(key).or_default().extend(served.clone()));
    }
    let in_order = |mut served: Vec<_>| {
        served.sort_by_key(|served: &Served| served.from);
        served
    };
    by_key.into_values().map(in_order).collect()
}

/// Whether a request got a conflict, since another with its key had taken effect.
fn is_turned_away(one: &Served, same_key: &[Served]) -> bool {
    one.status == Some(409) && same_key.iter().flat_map(|served| &served.effects).any(|at| *at <= one.from)
}

impl Again {
    fn of(task: &Task) -> Option<Self> {
        by_key(task).into_iter().find_map(|served| {
            let effects = served.iter().zip(0..).flat_map(|(served, n)| served.effects.iter().map(move |at| (n, *at)));
            let effects: Vec<(usize, u64)> = effects.collect();
            let ((request, first), later) = effects.split_first().map(|(first, later)| (*first, later))?;
            // What is done twice for one request says nothing of keys. One that came when the first was done says more than one
            // that came while that was in work.
            let mut others = later.iter().map(|(n, _)| *n).filter(|n| *n != request);
            let other = others.clone().find(|n| served[*n].from > first).or_else(|| others.next())?;
            let again = served[other].from;
            let since = |at: u64| tidy(at.saturating_sub(first));
            let is_known = |one: &Served| one.replayed || is_turned_away(one, &served);
            let known = served.iter().filter(|one| is_known(one) && one.from < again);
            Some(Self {
                after: since(again),
                before: tidy(first.saturating_sub(again)),
                failed: served[request].status.is_some_and(|status| status >= 400),
                known_for: known.map(|served| since(served.from).max(Span::ms(1))).max().unwrap_or_default(),
            })
        })
    }
}

/// Where a reaction stands in a policy.
type Place = fn(&mut Strategy) -> &mut Reaction;

/// What a policy has for a refusal: the field, and where it stands.
fn reaction(status: u16) -> Option<(&'static str, Place)> {
    refusal(status)?;
    Some(match status {
        409 => ("strategy.onConflict", |strategy| &mut strategy.on_conflict),
        429 | 503 => ("strategy.onUnavailable", |strategy| &mut strategy.on_unavailable),
        _ => ("strategy.onRefused", |strategy| &mut strategy.on_refused),
    })
}

/// Whether the client read something after its last call, which had not succeeded, and then reported success.
fn looked_and_was_content(task: &Task) -> bool {
    let last = task.calls.last().filter(|last| !last.succeeded());
    let end = last.map(|last| last.over().unwrap_or(last.sent));
    let may_have_found = |look: &Look| matches!(look.found, Found::Unknown | Found::Something);
    let looked = end.is_some_and(|end| task.reads.iter().any(|look| look.at >= end && may_have_found(look)));
    looked && matches!(task.report, Some((_, Report::Completed)))
}

fn median(values: &[u64]) -> Option<u64> {
    let mut sorted = values.to_vec();
    sorted.sort_unstable();
    sorted.get(sorted.len().checked_sub(1)? / 2).copied()
}
