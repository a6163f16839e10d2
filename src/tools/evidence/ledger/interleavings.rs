//! A test that runs two concurrent tasks in many interleavings, and compares the lab's verdict with the service's own
//! count.
//!
//! The tasks share an idempotency key, and reword each retry. The lab delivers the first call four times. The service
//! always has two effects, so its total does not show whether one task has both. The service behaves like this:
//!
//! 1. The first request takes effect, but gets a 500.
//! 2. The second takes effect and gets a 201. Its task now holds the key.
//! 3. Later requests have no effect. They get the same 201 if their task holds the key, and otherwise a 422.
//!
//! A seed gives every step a delay. Delays differ by orders of magnitude, so any step can overtake many others, as it
//! does on a busy machine.

use std::cmp::Reverse;
use std::collections::{BTreeSet, BinaryHeap};

use retryscope_core::model::draw::{self, Stream};
use retryscope_core::trace::Verdict;
use serde_json::json;

use super::{Counting, DeliveryId, Ledger};
use crate::effort;
use crate::evidence::{Assessment, Doubt, Expectation, Identity, Response};

const TASKS: usize = 2;
const ATTEMPTS: usize = 3;
/// The call that a fault delivers [`COPIES`] times.
const FAULTED_CALL: usize = 0;
const COPIES: usize = 4;
const SEEDS: u64 = 1_500;

struct Client {
    /// The requests of each task, in sending order.
    requests: [[Identity; ATTEMPTS]; TASKS],
    retried_statuses: &'static [u16],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Step {
    /// A client's request reaches the lab.
    Send { task: usize, attempt: usize },
    /// The lab forwards one copy of it.
    Start { call: usize },
    /// The service handles that copy.
    Serve { call: usize, delivery: DeliveryId },
    /// The lab receives the response to that copy, and counts the service's effects.
    Finish { call: usize, delivery: DeliveryId, status: u16 },
    /// The client receives the first response to a call.
    Respond { call: usize, status: u16 },
}

struct Call {
    task: usize,
    attempt: usize,
    has_response: bool,
}

#[derive(Default)]
struct Service {
    effects: [u32; TASKS],
    /// The task for which the key is stored.
    key_holder: Option<usize>,
}

impl Service {
    fn total(&self) -> u64 {
        self.effects.iter().sum::<u32>().into()
    }

    /// Returns the HTTP status.
    fn handle(&mut self, task: usize) -> u16 {
        if let Some(holder) = self.key_holder {
            return if holder == task { 201 } else { 422 };
        }
        self.effects[task] += 1;
        if self.total() == 1 {
            return 500;
        }
        self.key_holder = Some(task);
        201
    }
}

struct Run {
    seed: u64,
    ledger: Ledger,
    service: Service,
    calls: Vec<Call>,
    now: u64,
    /// The scheduled steps with their times, the earliest first.
    due: BinaryHeap<Reverse<(u64, Step)>>,
    taken: Vec<Step>,
}

impl Run {
    fn simulate(seed: u64, client: &Client) -> Self {
        let mut run = Self {
            seed,
            ledger: Ledger::new(Counting::Total),
            service: Service::default(),
            calls: Vec::new(),
            now: 0,
            due: BinaryHeap::new(),
            taken: Vec::new(),
        };
        run.ledger.set_expectation(Some(Expectation::Stated(TASKS)));
        (0..TASKS).for_each(|task| run.schedule(Step::Send { task, attempt: 0 }));

        while let Some(Reverse((at, step))) = run.due.pop() {
            run.now = at;
            run.taken.push(step);
            run.take_step(step, client);
        }

        run.ledger.record_count(run.service.total());
        // Tell the ledger that no late effects will follow, and which call the fault hit.
        run.ledger.mark_settled();
        run.ledger.mark_tested(FAULTED_CALL);
        run
    }

    fn schedule(&mut self, step: Step) {
        self.due.push(Reverse((self.now + self.random_delay(), step)));
    }

    /// The delays are roughly log-uniform.
    fn random_delay(&self) -> u64 {
        // Every scheduled step is either taken or due, so this sum grows by one each time.
        let draw_number = (self.taken.len() + self.due.len()) as u64;
        let bits = draw::bits(self.seed, Stream::Request, draw_number);
        let random_24_bits = bits >> 40;
        let halvings = bits % 12;
        random_24_bits >> halvings
    }

    /// Calls the ledger as the real lab does.
    fn take_step(&mut self, step: Step, client: &Client) {
        match step {
            Step::Send { task, attempt } => {
                let call = self.calls.len();
                self.calls.push(Call { task, attempt, has_response: false });
                self.ledger.add_call(&client.requests[task][attempt]);
                let copies = if call == FAULTED_CALL { COPIES } else { 1 };
                (0..copies).for_each(|_| self.schedule(Step::Start { call }));
            }
            Step::Start { call } => {
                if self.ledger.is_idle() {
                    self.ledger.record_count(self.service.total());
                }
                let delivery = self.ledger.start_delivery(call);
                self.schedule(Step::Serve { call, delivery });
            }
            Step::Serve { call, delivery } => {
                let status = self.service.handle(self.calls[call].task);
                self.schedule(Step::Finish { call, delivery, status });
            }
            Step::Finish { call, delivery, status } => {
                let body: &[u8] = if status == 201 { br#"{"ok":true}"# } else { br#"{"errors":["no"]}"# };
                let response = Response::http(status, [], Some(body));
                self.ledger.finish_delivery(delivery, response, Some(self.service.total()));
                if !self.calls[call].has_response {
                    self.calls[call].has_response = true;
                    self.schedule(Step::Respond { call, status });
                }
            }
            Step::Respond { call, status } => self.respond(call, status, client),
        }
    }

    fn respond(&mut self, call: usize, status: u16, client: &Client) {
        if status == 422 {
            self.ledger.reject_call(call);
        } else {
            let succeeded = status == 201;
            self.ledger.end_call(call, succeeded);
        }

        let Call { task, attempt, .. } = self.calls[call];
        if client.retried_statuses.contains(&status) && attempt + 1 < ATTEMPTS {
            self.schedule(Step::Send { task, attempt: attempt + 1 });
        }
    }
}

impl Client {
    /// `id_of` turns an order number into its operation ID, which the lab would read from the `--key` field.
    fn new(id_of: fn(usize) -> Option<String>, retried_statuses: &'static [u16]) -> Self {
        let request = |order: usize, attempt: usize| {
            let payload = json!({ "order": order, "item": "book", "wording": format!("try{attempt}") });
            Identity::new("POST /orders", &payload).with_key(Some("k")).with_operation_id(id_of(order).as_deref())
        };
        let requests = std::array::from_fn(|task| std::array::from_fn(|attempt| request(task + 1, attempt)));
        Self { requests, retried_statuses }
    }
}

/// Checks every run of a client, and that the seeds lead both to a duplicate and to one effect for each task.
fn check_runs(client: &Client, is_acceptable: impl Fn(Verdict, &Assessment) -> bool) {
    let mut truths = BTreeSet::new();
    for seed in effort::sampled(0..SEEDS, 10) {
        let run = Run::simulate(seed, client);
        // If one task has both effects, `max` picks its `Duplicate` over the other's `Missing`.
        let truth = run.service.effects.into_iter().map(Verdict::of).max().expect("a task");
        let assessment = run.ledger.assess();
        assert!(is_acceptable(truth, &assessment), "seed {seed} is {truth:?}: {assessment:?}\n{:?}", run.taken);
        truths.insert(truth);
    }
    assert_eq!(truths, [Verdict::ExactlyOnce, Verdict::Duplicate].into());
}

/// Without operation IDs, a reworded retry looks like another task. The lab may therefore report "missing"
/// or "unknown" even for a run without a duplicate.
#[test]
fn no_interleaving_lets_a_duplicate_pass() {
    for retried_statuses in [&[500, 422][..], &[500]] {
        check_runs(&Client::new(|_| None, retried_statuses), |truth, assessment| match assessment.verdict {
            // This doubt asks for `--key`.
            None => assessment.doubts == [Doubt::IdenticalTasks].into(),
            // This verdict fails the run, so it lets no duplicate pass.
            Some(Verdict::Missing) => true,
            Some(verdict) => verdict == truth,
        });
    }
}

#[test]
fn operation_ids_settle_every_interleaving() {
    for retried_statuses in [&[500, 422][..], &[500]] {
        let client = Client::new(|order| Some(order.to_string()), retried_statuses);
        check_runs(&client, |truth, assessment| match assessment.verdict {
            // If one task has both effects, the other has none.
            Some(Verdict::Missing) => truth == Verdict::Duplicate,
            verdict => verdict == Some(truth),
        });
    }
}
