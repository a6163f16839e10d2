//! The advice as a ticket: someone who follows its sentences literally does not charge twice.

use insta::assert_snapshot;
use proptest::prelude::RngExt as _;
use proptest::test_runner::{RngAlgorithm, TestRng};
use retryscope::advise::{self, Advice, default_scenario};
use retryscope::model::by_name::Preset as _;
use retryscope::model::contract::{InProgress, ReadPath, Repeat};
use retryscope::model::{Contract, SimDuration};
use retryscope::search::fix::NEVER;
use retryscope_core::internal::advise::{SpecAdvice, Ticket, questions_on_screen, retention_answer, spec_with_answers};
use retryscope_core::internal::spec::RunSpec;
use serde_json::{Value, json};

use crate::support::{self, effort};

fn read(file: &Value) -> RunSpec {
    RunSpec::from_json(&file.to_string()).unwrap()
}

fn ticket(strategy: &Value, contract: &Value) -> Ticket {
    SpecAdvice::advise(&read(&json!({ "strategy": strategy, "contract": contract, "fault": "none" })), &NEVER).ticket()
}

/// The short report for a preset, with answers that are separated by spaces.
fn report(contract: &str, answers: &str) -> String {
    let answers = answers.split_whitespace().flat_map(|answer| ["--answer", answer]);
    let output = support::program().args(["advise", "--contract", contract]).args(answers).output().unwrap();
    String::from_utf8(output.stdout).unwrap()
}

/// Random answers to all questions. Every third set has a typed retention.
fn generated_answers() -> impl Iterator<Item = RunSpec> {
    let questions = questions_on_screen();
    let typed = ["20s", "31s", "61m", "25h"].map(|time| retention_answer(time).unwrap());
    let start = RunSpec::from_scenario(default_scenario(Contract::default()));
    let mut random = TestRng::from_seed(RngAlgorithm::ChaCha, &[0; 32]);
    let runs = std::iter::repeat_with(move || {
        let mut answers: Vec<_> =
            questions.iter().map(|asked| &asked.answers[random.random_range(0..asked.answers.len())]).collect();
        answers.extend(typed.get(random.random_range(0..3 * typed.len())));
        spec_with_answers(&start, &answers).ok()
    });
    runs.flatten()
}

/// Reads the time, such as `4 minutes 30 seconds`, that follows `words`.
fn time_after(text: &str, words: &str) -> Option<SimDuration> {
    let units = [("second", 1), ("minute", 60), ("hour", 3_600), ("day", 86_400)];
    let rest: Vec<&str> = text.split_once(words)?.1.split(' ').collect();
    let parts = rest.chunks(2).map_while(|pair| {
        let number: u64 = pair[0].parse().ok()?;
        let (_, seconds) = units.iter().find(|(unit, _)| pair[1].starts_with(unit)).unwrap();
        Some(number * seconds)
    });
    parts.reduce(|sum, part| sum + part).map(SimDuration::secs)
}

fn assert_follows_the_rules(run: &RunSpec, ticket: &Ticket) {
    let contract = &run.settings().contract;
    let text = ticket.text();
    let says = |words: &str| text.contains(words);

    assert!(says("Report \"failed\" only if"), "{text}");
    assert!(!says("amountCents"), "{text}");
    assert_eq!(says("Turn off the SDK's retries"), run.settings().strategy.transport.is_some(), "{text}");

    assert!(ticket.person_steps[0].starts_with("Waits"), "{text}");
    assert_eq!(time_after(&ticket.person_steps[0], "plus ").unwrap_or_default(), contract.reads.lag, "{text}");
    assert_eq!(says("Looks for"), contract.reads.path == ReadPath::Works, "{text}");
    assert!(contract.reads.by_key || !says("with that key"), "{text}");

    if !says("Resend that key") {
        assert!(says("Never resend, even after a restart."), "{text}");
        assert_eq!(says("Send a key with it."), contract.stores_keys(), "{text}");
        return;
    }
    assert!(contract.stores_keys(), "{text}");
    if let Some(retention) = contract.retention.limit() {
        let deadline = time_after(&text, "Stop resending ").expect(&text);
        assert!(deadline + run.settings().strategy.timeout <= retention, "{text}");
    }
    assert_eq!(says("A 409 alone does not prove"), contract.repeat == Repeat::Conflict, "{text}");
    assert_eq!(says("Sending only once avoids that"), contract.in_progress == InProgress::BothRun, "{text}");
}

/// The steps for an unsafe client do not depend on the results of its search, so one result stands in for all.
fn without_search(run: &RunSpec, stand_in: &Advice) -> Ticket {
    SpecAdvice::new(run.clone(), stand_in.clone()).ticket()
}

fn unsafe_result() -> Advice {
    advise::judge(&default_scenario(Contract::default()), &NEVER)
}

#[test]
fn the_steps_of_every_fix_follow_the_rules() {
    let stand_in = unsafe_result();
    for run in generated_answers().take(effort::count(200)) {
        assert_follows_the_rules(&run, &without_search(&run, &stand_in));
    }
}

#[test]
fn the_steps_that_a_safe_client_confirms_follow_the_rules() {
    let judged = generated_answers()
        .filter(|run| run.settings().contract.stores_keys() && run.settings().strategy.transport.is_none())
        .filter(|run| run.settings().contract.in_progress != InProgress::BothRun && run.settings().others.is_empty())
        .map(|run| (SpecAdvice::judge(&run, &NEVER), run));

    for (advice, run) in judged.filter(|(advice, _)| advice.results().is_safe()).take(effort::count(10)) {
        assert_follows_the_rules(&run, &advice.ticket());
    }
}

/// The client is built from the ticket's numbers alone, and the charges are counted in the ledger.
#[test]
fn the_stated_deadline_and_wait_survive_a_late_restart_and_a_late_request() {
    let stand_in = unsafe_result();
    for run in generated_answers().take(effort::count(100)) {
        let contract = &run.settings().contract;
        let text = without_search(&run, &stand_in).text();
        let deadline = time_after(&text, "Stop resending ").unwrap_or_default();
        let wait = time_after(&text, "a request can take (").unwrap() + contract.reads.lag;

        let downtime = contract.retention.limit().unwrap_or(SimDuration::hours(48));
        let crash = json!({ "at": "3s", "resumeAfter": downtime, "key": "kept", "progress": "lost" });
        let late_restart = json!({
            "contract": contract, "fault": "none",
            "strategy": { "key": "pinned", "keyLifetime": deadline, "onExhausted": "escalate", "crash": crash },
        });
        let late_request = json!({
            "contract": contract, "fault": [{ "call": 1, "request": { "delay": "59m" } }],
            "strategy": { "key": "pinned", "keyLifetime": deadline, "onExhausted": "escalate", "maxAttempts": 1 },
            "whatIf": [{ "person-decides": { "after": wait } }],
        });

        for file in [late_restart, late_request] {
            assert_eq!(read(&file).simulate().unwrap().ledger().len(), 1, "{file}\n{text}");
        }
    }
}

#[test]
fn the_copied_text_of_three_common_cases() {
    assert_snapshot!("stripe", ticket(&json!({ "key": "per-attempt" }), &json!("stripe-v1")).text());
    assert_snapshot!("no-keys", ticket(&json!("naive-retry"), &json!({ "keys": "ignored" })).text());
    assert_snapshot!("five-minutes", ticket(&json!("naive-retry"), &json!({ "retention": "5m" })).text());
}

#[test]
fn a_pinned_client_that_reports_failed_is_safe_only_if_it_stops_doing_so() {
    let report = report("stripe-v1", "client-key=pinned attempts=3-then-fail");

    assert!(report.starts_with("Safe, if all of these hold:\n  Your client reports \"unknown\" instead"), "{report}");
    assert!(report.contains("Change the client as the first step says"), "{report}");
    assert!(report.contains("\n1. Report \"failed\" only if"), "{report}");
}

#[test]
fn only_a_guessed_retention_is_called_a_guess() {
    let cases = [
        ("keyed", "retention=not-sure", Some("30m")),
        ("paypal", "", Some("6h")),
        ("keyed", "retention=30m", None),
        ("paypal", "lookup=no", Some("6h")),
        ("paypal", "retention=6h", None),
        ("qonto", "", None),
    ];
    for (contract, answers, guess) in effort::sampled(cases, 4) {
        let report = report(contract, answers);

        let stated = time_after(&report, "1. Find out how long the service keeps keys. This advice assumes ");
        assert_eq!(stated, guess.map(|time| time.parse().unwrap()), "{report}");
    }
}

#[test]
fn every_preset_has_a_name_and_guesses_the_retention_that_its_source_leaves_open() {
    let stand_in = unsafe_result();
    for contract in Contract::all() {
        let Some(source) = contract.source.clone() else { continue };
        let is_open = source.unsaid.iter().any(|gap| gap.contains("key retention"));

        let ticket = without_search(&RunSpec::from_scenario(default_scenario(contract)), &stand_in);

        assert!(!ticket.service.contains("Your service") && !ticket.service.contains("edited"), "{}", ticket.service);
        assert_eq!(ticket.client_steps[0].starts_with("Find out how long"), is_open, "{}", ticket.service);
    }
}

#[test]
fn an_edited_preset_keeps_its_name() {
    let report = report("stripe-v1", "keys=no");

    assert!(report.starts_with("Stripe (v1), edited: retries can charge a customer twice\n"), "{report}");
}

#[test]
fn the_retention_that_the_owner_is_asked_for_is_enough() {
    for (backoff, retention) in effort::sampled([("1s", "61m"), ("2h", "5m"), ("1s", "20s")], 3) {
        let strategy = json!({ "key": "per-attempt", "backoff": backoff });
        let asked = time_after(&ticket(&strategy, &json!({ "retention": retention })).text(), "for at least ").unwrap();

        let afterwards = ticket(&strategy, &json!({ "retention": asked }));

        assert!(afterwards.outlook.result.is_some(), "{}", afterwards.text());
    }
}

#[test]
fn a_client_that_never_completes_is_told_why() {
    let crashed = report("keyed", "client-key=pinned attempts=1-then-escalate restarts=state-saved");
    let rejected = report("square", "client-key=none");

    assert!(crashed.contains("a person has to settle the outcome. Allow 3 attempts to avoid that."), "{crashed}");
    assert!(rejected.contains("The service requires a key, and your client sends none."), "{rejected}");
}

#[test]
fn the_arguments_of_the_users_own_task_are_named() {
    let task = json!({ "id": "a", "tool": "ship", "args": { "charge": 7, "parcel": 1 } });
    let run = read(&json!({ "task": task, "strategy": "naive-retry", "fault": "none" }));

    let text = SpecAdvice::judge(&run, &NEVER).ticket().text();

    assert!(text.contains("compare these arguments: charge, parcel."), "{text}");
}

#[test]
fn a_pass_of_explore_says_if_it_assumes_that_keys_never_expire() {
    for (contract, is_assumed) in [("keyed", true), ("stripe-v1", false)] {
        let file = json!({ "strategy": "pinned-key", "contract": contract, "fault": "none" });

        let (_, text) = support::run_on_file("explore --faults 0", &file);
        let (_, json) = support::run_on_file("explore --faults 0 --format json", &file);

        assert_eq!(text.contains("if keys never expire."), is_assumed, "{text}");
        assert!(json.contains(&format!("\"assumesKeysNeverExpire\": {is_assumed}")), "{json}");
    }
}

#[test]
fn a_pinned_key_without_saved_state_is_safe_only_if_its_record_survives() {
    for (restarts, loses_state) in [("state-lost", true), ("state-saved", false)] {
        let report = report("keyed", &format!("client-key=pinned attempts=3-then-escalate restarts={restarts}"));

        assert_eq!(report.contains("saved record survives a crash"), loses_state, "{report}");
        assert_eq!(report.contains("Keep the record in a database."), loses_state, "{report}");
        assert_eq!(report.contains("Safe as you described it"), !loses_state, "{report}");
    }
}

#[test]
fn the_setup_says_if_its_retention_is_a_guess() {
    for (contract, answers, is_guess) in
        [("keyed", "retention=not-sure", true), ("paypal", "", true), ("stripe-v1", "", false)]
    {
        let report = report(contract, answers);

        let setup = report.lines().find(|line| line.starts_with("Setup: ")).unwrap();
        assert_eq!(setup.contains("is a guess"), is_guess, "{setup}");
    }
}

#[test]
fn the_harm_names_an_sdk_that_drops_the_key() {
    let report = report("stripe-v1", "client-key=pinned timeout=sdk-retries-without-key");

    assert!(report.contains("\nYour SDK retries without the key. If a response is lost"), "{report}");
}
