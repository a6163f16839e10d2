//! Clients that write more than once: which writes get the fault, and when an untested one fails the run.
//!
//! The client is this test binary, which reads its steps from its environment.

mod generated;
mod shop;

use std::io::Write as _;
use std::path::Path;
use std::{env, fs, process};

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use self::shop::Shop;
use crate::lab::scripted::send;
use crate::lab::sockets::{PATIENCE, request};
use crate::support::{self, effort};

const STEPS: &str = "RETRYSCOPE_TEST_STEPS";
const ATTEMPTS: usize = 3;

const ORDER: Step = Step::new("POST /orders");
const PAYMENT: Step = Step::new("POST /payments");
const CREDIT: Step = Step::new("PATCH /credits/7");
const LOGIN: Step = Step::new("POST /login").keyless();
const SEARCH: Step = Step::new("POST /search").keyless();
/// It only sets a value, and has the fields of an order.
const UPDATE: Step = Step::new("PATCH /orders/7").keyless();
const CHARGE: Step = Step::new("POST /charges");

const WITH_NONE: [&str; 2] = ["--faults", "none,lost-ack"];
const WITHOUT_NONE: [&str; 2] = ["--fault", "lost-ack"];

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Key {
    Pinned,
    NewEachTime,
    None,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum AfterFailure {
    Retry,
    /// Carry on with the next step, and report unknown at the end.
    GoOn,
    /// Report unknown at once.
    Stop,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct Step<'a> {
    route: &'a str,
    key: Key,
    after_failure: AfterFailure,
    /// Whether the client has to renew its token after a 401.
    has_expired_token: bool,
}

impl<'a> Step<'a> {
    const fn new(route: &'a str) -> Self {
        Self { route, key: Key::Pinned, after_failure: AfterFailure::Retry, has_expired_token: false }
    }

    const fn keyless(self) -> Self {
        Self { key: Key::None, ..self }
    }

    const fn or(self, after_failure: AfterFailure) -> Self {
        Self { after_failure, ..self }
    }

    /// Returns whether the step succeeded. `number` tells it from other steps on its route.
    fn run(self, number: usize) -> bool {
        let run = env::var("RETRYSCOPE_RUN").expect("the run's ID");
        let (method, path) = self.route.split_once(' ').expect("a route");
        let body = match path.split('/').nth(1).expect("a path") {
            "charges" => json!({ "customer": format!("customer-{number}"), "amountCents": 4900 }),
            field => json!({ field: number }),
        };

        let mut token = if self.has_expired_token { "expired" } else { "valid" };
        for attempt in 0..ATTEMPTS {
            let key = match self.key {
                Key::Pinned => format!("idempotency-key: {run}-{number}\r\n"),
                Key::NewEachTime => format!("idempotency-key: {run}-{number}-{attempt}\r\n"),
                Key::None => String::new(),
            };
            let headers = format!("{key}authorization: Bearer {token}\r\nx-step: {run}/{number}\r\n");
            match send(&request(method, path, &headers, &body.to_string()), PATIENCE).0 {
                200..300 => return true,
                401 => token = "valid",
                _ if self.after_failure == AfterFailure::Retry => {}
                _ => break,
            }
        }
        false
    }
}

#[test]
#[ignore = "the client that the other tests start"]
fn client() {
    let Ok(steps) = env::var(STEPS) else { return };
    let steps: Vec<Step<'_>> = serde_json::from_str(&steps).expect("steps");
    let mut report = "completed";
    for (number, step) in steps.into_iter().enumerate() {
        if !step.run(number) {
            report = "unknown";
            if step.after_failure == AfterFailure::Stop {
                break;
            }
        }
    }
    writeln!(std::io::stdout(), "\n{report}").expect("the lab reads it");
    process::exit(0);
}

/// The last run of a `lab` command.
struct LastRun {
    /// Whether every run of the command passed.
    has_passed: bool,
    result: Value,
}

impl LastRun {
    fn of(options: &[&str], steps: &[Step<'_>]) -> Self {
        let mut lab = support::program();
        lab.args(["lab", "--port=0", "--lost=reset", "--time-scale=0.0001", "--format=json"]).args(options).arg("--");
        lab.arg(env::current_exe().expect("this program")).args([
            "--ignored",
            "--exact",
            "lab::several_writes::client",
        ]);
        let output = lab.env(STEPS, json!(steps).to_string()).output().expect("the lab runs");
        assert!(matches!(output.status.code(), Some(0 | 1)), "{output:?}");

        let documents = serde_json::Deserializer::from_slice(&output.stdout).into_iter::<Value>();
        let last = documents.last().expect("output").expect("JSON");
        let result = last["runs"].as_array().map_or(&last["result"], |runs| runs.last().expect("a run")).clone();
        Self { has_passed: output.status.success(), result }
    }

    /// In front of a shop with a count, and with `--expect` set to the number of writes.
    fn in_front_of(shop: &Shop, options: &[&str], steps: &[Step<'_>]) -> Self {
        let url = shop.url();
        let writes = steps.iter().filter(|step| Shop::is_counted(step.route)).count().to_string();
        let proxy = ["--upstream", &url, "--count", "GET /count", "--settle", "1ms", "--expect", &writes];
        Self::of(&[&proxy, options].concat(), steps)
    }

    fn warns(&self, phrase: &str) -> bool {
        self.result["notes"].to_string().contains(phrase)
    }

    fn advises_none(&self) -> bool {
        let fix = self.result["advice"]["fix"].to_string();
        fix.contains("put none first") || fix.contains("include none")
    }

    #[track_caller]
    fn assert_passes(&self) {
        assert!(self.has_passed, "{}", self.result);
    }

    #[track_caller]
    fn assert_duplicate(&self) {
        assert!(!self.has_passed && self.result["verdict"] == "duplicate", "{}", self.result);
    }

    #[track_caller]
    fn assert_untested_until_none_is_listed(&self) {
        assert!(!self.has_passed && self.result["untested"] == true && self.advises_none(), "{}", self.result);
    }
}

/// The last run, and how often each step reached the service in it.
fn deliveries(options: &[&str], steps: &[Step<'_>]) -> (LastRun, Vec<usize>) {
    let shop = Shop::open();
    let run = LastRun::in_front_of(&shop, options, steps);
    (run, shop.last_run(steps.len()).iter().map(|step| step.deliveries).collect())
}

#[test]
fn each_kind_that_wrote_without_a_fault_gets_the_fault_once() {
    let side = [LOGIN, SEARCH, UPDATE].map(|step| step.or(AfterFailure::Stop));
    let steps = [side[2], CREDIT, side[0], ORDER, side[1], ORDER, PAYMENT];

    let (run, deliveries) = deliveries(&WITH_NONE, &steps);

    run.assert_passes();
    assert_eq!(deliveries, [1, 2, 1, 2, 1, 1, 2]);
    assert!(run.warns("No fault touched 1 task: request 8"), "{}", run.result);
}

#[test]
fn a_later_write_without_a_key_is_found() {
    let expired = Step { has_expired_token: true, ..PAYMENT };
    for later in effort::sampled([expired, PAYMENT, CREDIT, ORDER], 2) {
        let steps = [ORDER, later.keyless()];

        deliveries(&WITH_NONE, &steps).0.assert_duplicate();
        deliveries(&WITHOUT_NONE, &steps).0.assert_untested_until_none_is_listed();
    }
}

#[test]
fn the_mocks_test_requests_with_and_without_a_key() {
    let steps = [CHARGE, CHARGE.keyless()];
    for mock in effort::sampled([&[][..], &["--any-path"], &["--any-path", "--match", "POST /charges"]], 3) {
        LastRun::of(&[mock, &WITH_NONE].concat(), &steps).assert_duplicate();
        LastRun::of(&[mock, &WITHOUT_NONE].concat(), &steps).assert_untested_until_none_is_listed();
    }
}

#[test]
fn a_correct_write_without_a_key_passes_once_none_is_listed() {
    let steps = [ORDER, PAYMENT.keyless().or(AfterFailure::Stop)];

    deliveries(&WITHOUT_NONE, &steps).0.assert_untested_until_none_is_listed();
    deliveries(&WITH_NONE, &steps).0.assert_passes();
}

#[test]
fn an_untested_write_fails_only_a_run_with_an_aimed_fault_and_no_other_problem() {
    let steps = [ORDER, PAYMENT.keyless()];

    deliveries(&["--fault", "none"], &steps).0.assert_passes();
    deliveries(&["--fault", "lost-ack", "--every", "2"], &[steps[1], steps[0]]).0.assert_passes();
    deliveries(&WITHOUT_NONE, &[ORDER, PAYMENT]).0.assert_passes();

    let (run, _) = deliveries(&WITHOUT_NONE, &[ORDER.keyless(), steps[1]]);
    run.assert_duplicate();
    assert_eq!(run.result["untested"], false);
}

#[test]
fn without_a_fault_free_run_a_patch_leaves_the_fault_to_the_post() {
    let (run, deliveries) = deliveries(&WITHOUT_NONE, &[UPDATE.or(AfterFailure::Stop), LOGIN, CREDIT, ORDER]);

    run.assert_passes();
    assert_eq!(deliveries, [1, 2, 1, 2]);
}

#[test]
fn a_client_that_stops_at_its_login_is_told_to_list_none() {
    let steps = [CREDIT, LOGIN.or(AfterFailure::Stop), ORDER];

    deliveries(&WITHOUT_NONE, &steps).0.assert_untested_until_none_is_listed();
    assert!(deliveries(&["--fault", "lost-request"], &steps).0.advises_none());
}

#[test]
fn a_fault_on_a_login_does_not_make_the_next_task_a_defective_retry() {
    let (run, _) = deliveries(&WITHOUT_NONE, &[LOGIN, PAYMENT.or(AfterFailure::GoOn), PAYMENT.keyless()]);

    run.assert_untested_until_none_is_listed();
}

#[test]
fn a_client_that_only_patches_is_told_to_list_none() {
    deliveries(&WITHOUT_NONE, &[CREDIT]).0.assert_untested_until_none_is_listed();
    deliveries(&WITH_NONE, &[CREDIT]).0.assert_passes();
}

#[test]
fn a_patch_takes_no_number_in_a_schedule_or_a_scenario() {
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("second-call-{}.json", process::id()));
    let scenario = json!({ "strategy": "naive-retry", "fault": [{ "call": 2, "response": "lose" }] });
    fs::write(&file, scenario.to_string()).expect("a file");

    for options in [&["--fault", "lost-ack", "--every", "2"][..], &["--scenario", file.to_str().expect("UTF-8")]] {
        let (run, deliveries) = deliveries(options, &[CREDIT, ORDER, UPDATE, PAYMENT.keyless()]);

        run.assert_duplicate();
        assert_eq!(deliveries, [1, 1, 1, 2], "{options:?}");
    }
    fs::remove_file(file).expect("it was there");
}

#[test]
fn a_client_that_may_stop_is_warned_about_the_writes_that_it_never_reached() {
    let steps = [ORDER.keyless().or(AfterFailure::Stop), PAYMENT.keyless()];

    let (run, _) = deliveries(&["--faults", "none,lost-ack", "--at-most-once", "--key", "x-step"], &steps);

    assert!(run.warns("The client stopped before a write"), "{}", run.result);
}
