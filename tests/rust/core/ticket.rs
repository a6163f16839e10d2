//! The advice as a ticket: someone who follows its sentences literally does not charge twice.

use std::collections::BTreeSet;

use insta::assert_snapshot;
use proptest::prelude::RngExt as _;
use proptest::test_runner::{RngAlgorithm, TestRng};
use retryscope::model::by_name::Preset as _;
use retryscope::model::contract::{InProgress, ReadPath};
use retryscope::model::spec::RunSpec;
use retryscope::model::strategy::KeySource;
use retryscope::model::{Contract, Fault, SimDuration};
use retryscope::search::fix::NEVER;
use retryscope::trace::Payload;
use retryscope_core::advise::questionnaire::{questions_on_screen, retention_answer, spec_with_answers};
use retryscope_core::advise::ticket::Ticket;
use retryscope_core::advise::{Advice, Remedy, default_scenario};
use serde_json::{Value, json};

use crate::support::{self, effort};

fn read(file: &Value) -> RunSpec {
    RunSpec::from_json(&file.to_string()).unwrap()
}

fn ticket(strategy: &Value, contract: &Value) -> Ticket {
    Advice::advise(&read(&json!({ "strategy": strategy, "contract": contract, "fault": "none" })), &NEVER).ticket()
}

/// The short report for a preset, with answers that are separated by spaces.
fn report(contract: &str, answers: &str) -> String {
    let answers = answers.split_whitespace().flat_map(|answer| ["--answer", answer]);
    let output = support::program().args(["advise", "--contract", contract]).args(answers).output().unwrap();
    String::from_utf8(output.stdout).unwrap()
}

/// Answers to the questions, and what the test knows of them without asking the program.
struct Answered {
    run: RunSpec,
    is_retention_guessed: bool,
}

const PRESETS_THAT_GUESS: [&str; 6] = ["ietf-draft", "aws-ec2", "paypal", "square", "google-aip-155", "primer"];

/// A random preset, with random answers to two thirds of the questions. Every third set has a typed retention.
fn generated_answers() -> impl Iterator<Item = Answered> {
    let questions = questions_on_screen();
    let typed = ["20s", "31s", "61m", "25h"].map(|time| retention_answer(time).unwrap());
    let mut random = TestRng::from_seed(RngAlgorithm::ChaCha, &[0; 32]);
    let runs = std::iter::repeat_with(move || {
        let preset = &Contract::known()[random.random_range(0..Contract::known().len())];
        let mut is_retention_guessed = PRESETS_THAT_GUESS.contains(&preset.name.as_str());
        let mut answers = Vec::new();
        for asked in &questions {
            let Some(answer) = asked.answers.get(random.random_range(0..asked.answers.len() * 3 / 2)) else { continue };
            if asked.id == "retention" {
                is_retention_guessed = answer.say.contains("not sure");
            }
            answers.push(answer);
        }
        if let Some(time) = typed.get(random.random_range(0..3 * typed.len())) {
            is_retention_guessed = false;
            answers.push(time);
        }

        let run = spec_with_answers(&RunSpec::from_scenario(default_scenario(preset.clone())), &answers).ok()?;
        Some(Answered { run, is_retention_guessed })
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

fn assert_is_complete_and_has_no_repeats(text: &str) {
    assert!(!text.contains(['{', '}']), "{text}");
    assert!(!text.contains("amountCents"), "{text}");

    let mut seen = BTreeSet::new();
    for sentence in text.lines().flat_map(|line| line.split(". ")).filter(|sentence| sentence.contains(' ')) {
        assert!(seen.insert(sentence.trim_end_matches('.')), "{sentence}\n{text}");
    }
    let has_short_unit = text.split([' ', ',', '.', ';']).any(|word| ["s", "min", "h"].contains(&word));
    assert!(!has_short_unit, "{text}");
}

/// Returns whether that procedure is the one that resends.
fn assert_has_the_procedure_of_its_scenario(answered: &Answered, advice: &Advice) -> bool {
    let contract = &answered.run.settings().contract;
    let recommended = read(&json!(advice.recommended_spec()));
    let strategy = &recommended.settings().strategy;
    let lifetime = recommended.key_source().pin_options().map(|pin| pin.key_lifetime);
    let text = advice.ticket().text();
    let says = |words: &str| text.contains(words);
    let resends = says("go back to step 3");

    assert_is_complete_and_has_no_repeats(&text);
    assert_eq!(text.matches("1. Before sending").count(), 1, "{text}");
    assert_ne!(resends, says("Never resend."), "{text}");
    assert_eq!(strategy.transport, None, "{text}");
    assert_eq!(says("Looks at"), contract.reads.path == ReadPath::Works, "{text}");
    assert_eq!(says("retention=TIME"), answered.is_retention_guessed && contract.stores_keys(), "{text}");

    let may_resend = contract.stores_keys()
        && contract.in_progress != InProgress::BothRun
        && !answered.is_retention_guessed
        && contract.retention.limit().is_none_or(|retention| retention > strategy.timeout);
    if !resends {
        let lost_response = recommended.with_fault(Fault::preset("lost-ack").unwrap()).simulate().unwrap();
        let requests = lost_response.messages().filter(|message| matches!(message.payload, Payload::Request { .. }));
        assert_eq!(requests.count(), 1, "{text}");
        assert!(!may_resend || advice.is_safe(), "{text}");
        assert!(says("key lifetime of 0.") && !says("Allow 3 attempts"), "{text}");
        assert_eq!(says("and a random key in"), contract.stores_keys(), "{text}");
        assert_eq!(says("Save the key that step 3 sends, the time"), contract.stores_keys(), "{text}");
        return false;
    }

    let deadline = time_after(&text, "\"unknown\", under ").expect(&text);
    assert!(may_resend, "{text}");
    assert!(lifetime.is_none_or(|lifetime| deadline <= lifetime && lifetime < deadline + deadline), "{text}");
    assert!(contract.retention.limit().is_none_or(|retention| deadline + strategy.timeout <= retention), "{text}");
    assert_eq!(time_after(&text, "key lifetime of "), Some(deadline), "{text}");
    assert!(says(&format!("Send at most {} times", strategy.max_attempts.get().max(2))), "{text}");
    true
}

/// The steps for an unsafe client do not depend on the results of its search, so one result stands in for all.
fn without_search(run: &RunSpec, stand_in: &Advice) -> Advice {
    let mut advice = stand_in.for_equivalent_run(run.clone());
    advice.remedy = Remedy::None;
    advice
}

fn unsafe_result() -> Advice {
    Advice::judge(&RunSpec::from_scenario(default_scenario(Contract::default())), &NEVER)
}

#[test]
fn every_fix_has_one_procedure_which_agrees_with_its_scenario() {
    let stand_in = unsafe_result();
    let mut procedures = BTreeSet::new();
    for answered in generated_answers().take(effort::either(400, 6)) {
        procedures
            .insert(assert_has_the_procedure_of_its_scenario(&answered, &without_search(&answered.run, &stand_in)));
    }
    assert_eq!(procedures.len(), 2);
}

#[test]
#[ignore = "slow: it judges a client"]
fn a_safe_client_gets_one_procedure_which_agrees_with_its_scenario() {
    let may_be_safe = |Answered { run, .. }: &Answered| {
        let contract = &run.settings().contract;
        let has_stable_key = run.settings().strategy.key == KeySource::PerIntent;
        has_stable_key
            && contract.stores_keys()
            && contract.in_progress != InProgress::BothRun
            && run.settings().others.is_empty()
    };
    let judged =
        generated_answers().filter(may_be_safe).map(|answered| (Advice::judge(&answered.run, &NEVER), answered));

    for (advice, answered) in judged.filter(|(advice, _)| advice.is_safe()).take(12) {
        assert_has_the_procedure_of_its_scenario(&answered, &advice);
    }
}

/// The client is built from the ticket's numbers alone, and the charges are counted in the ledger.
#[test]
fn the_stated_deadline_and_wait_survive_a_late_restart_and_a_late_request() {
    let stand_in = unsafe_result();
    for Answered { run, .. } in generated_answers().take(effort::count(100)) {
        let contract = &run.settings().contract;
        let text = without_search(&run, &stand_in).ticket().text();
        let deadline = time_after(&text, "\"unknown\", under ").unwrap_or_default();
        let wait = time_after(&text, "Waits ").unwrap();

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

    assert!(
        report.starts_with("Stripe (v1): safe, if all of these hold:\n- Your client reports \"unknown\""),
        "{report}"
    );
    assert!(report.contains("Change the client (pin the key):"), "{report}");
}

#[test]
fn a_sound_client_confirms_the_steps_with_its_own_key() {
    let text = ticket(&json!("pinned-intent-key"), &json!("stripe-v1")).text();

    assert!(text.contains("Confirm these in your code:\n1. "), "{text}");
    assert!(text.contains("Save your key, the arguments"), "{text}");
}

#[test]
fn a_passing_client_still_passes_with_a_guessed_retention_but_is_told_to_send_once() {
    let file = json!({ "strategy": "pinned-intent-key", "contract": "paypal", "fault": "none" });

    let (status, advice) = support::run_on_file("advise", &file);
    let (explore_status, explored) = support::run_on_file("explore --faults 0", &file);

    assert_eq!([status, explore_status], [0, 0]);
    assert!(advice.contains("Until you know the retention:\n1. ") && advice.contains("Never resend."), "{advice}");
    assert!(explored.contains("Until you know the retention, send once."), "{explored}");
}

#[test]
#[ignore = "slow: it judges a client"]
fn a_saved_scenario_keeps_its_vendor_and_whether_its_retention_is_a_guess() {
    let cases = [
        ("paypal", "retention=6h", false),
        ("paypal", "retention=72h", false),
        ("paypal", "lookup=no", true),
        ("keyed", "retention=not-sure", true),
        ("keyed", "retention=30m", false),
        ("qonto", "retention=not-sure", true),
    ];
    for (contract, answer, is_guess) in effort::sampled(cases, 3) {
        let naive = json!({ "strategy": "new-key-per-attempt", "contract": contract, "fault": "lost-ack" });
        let (_, output) = support::run_on_file(&format!("advise --format json --answer {answer}"), &naive);
        let saved = serde_json::from_str::<Value>(&output).unwrap()["recipe"].take();
        let mut faulty = naive;
        faulty["contract"] = saved["contract"].clone();

        let (_, reopened) = support::run_on_file("advise", &saved);
        let (_, checked) = support::run_on_file("check", &faulty);

        assert_eq!(reopened.contains("guess"), is_guess, "{reopened}");
        assert_eq!(reopened.contains("Never resend."), is_guess, "{reopened}");
        assert_eq!(reopened.contains("PayPal-Request-Id"), contract == "paypal", "{reopened}");
        assert_eq!(checked.contains("The key retention is a guess, so send once"), is_guess, "{checked}");
    }
}

#[test]
fn every_preset_has_a_name_its_procedure_and_the_labs_place_for_the_key() {
    let stand_in = unsafe_result();
    let places = std::fs::read_to_string(support::repository("src/tools/assets/lab/vendor-keys.json")).unwrap();
    let places: Value = serde_json::from_str(&places).unwrap();
    for contract in Contract::known().iter().filter(|contract| contract.source.is_some()) {
        let name = contract.name.as_str();
        let place = places[name]["header"].as_str().or(places[name]["fields"][0].as_str());

        let ticket = without_search(&RunSpec::from_scenario(default_scenario(contract.clone())), &stand_in).ticket();

        assert!(!ticket.service.contains("Your service") && !ticket.service.contains("edited"), "{}", ticket.service);
        assert_eq!(
            ticket.procedure.sends_once,
            PRESETS_THAT_GUESS.contains(&name) || !contract.stores_keys(),
            "{name}"
        );
        assert!(place.is_none_or(|place| ticket.text().contains(&format!("`{place}`"))), "{}", ticket.text());
    }
}

#[test]
fn the_person_waits_for_the_vendors_lookup_unless_the_user_describes_another() {
    let cases = [
        ("", "Waits 4 hours", "found after 3 hours by customer and amount (assumed)."),
        ("lookup=by-key", "Waits 1 hour", "found at once by key."),
        ("lookup=stale", "Waits 2 hours", "found after 1 minute by customer and amount."),
    ];
    for (answer, wait, lookup) in effort::sampled(cases, 3) {
        let report = report("paypal", answer);

        assert!(report.contains(wait) && report.contains(lookup), "{report}");
    }
}

#[test]
fn every_format_has_the_title_with_its_conditions() {
    let file = json!({ "strategy": "pinned-key", "contract": "stripe-v1", "fault": "none" });
    for format in ["text", "markdown", "json"] {
        let (_, report) = support::run_on_file(&format!("advise --format {format}"), &file);

        assert!(report.contains("Stripe (v1): safe, if every request finishes within 1 hour"), "{report}");
    }
}

#[test]
fn an_sdk_that_repeats_a_key_makes_one_if_the_client_passes_none() {
    let report = report("stripe-v1", "client-key=none attempts=1-then-escalate timeout=sdk-retries-with-key");

    assert!(report.contains("your SDK makes a new one for each call. A restart"), "{report}");
    assert!(report.contains("Example: the agent crashes"), "{report}");
}

#[test]
fn the_timeout_of_an_sdk_is_never_raised() {
    let sdk = json!({ "retries": 2, "timeout": "5s", "backoff": "0s", "repeatsKey": false });
    let strategy = json!({ "key": "none", "timeout": "5m", "transport": sdk });
    let file = json!({ "strategy": strategy, "fault": "none", "contract": { "processing": "12s" } });

    let (_, output) = support::run_on_file("check", &file);

    assert!(output.contains("Turn off the SDK's retries") && !output.contains("Raise the timeout"), "{output}");
}

#[test]
fn a_longer_lease_is_advised_only_if_it_corrects_the_run() {
    let file = |lease: SimDuration| {
        json!({
            "strategy": { "key": "none", "maxAttempts": 1, "timeout": "30m" },
            "fault": [{ "call": 1, "request": { "lease": lease, "deliveries": 5 } }],
            "contract": { "keys": "ignored", "processing": "45s" },
        })
    };
    let short = file(SimDuration::secs(30));
    let mut never_answered = short.clone();
    never_answered["fault"][0]["response"] = json!("lose");

    let advised = time_after(&support::run_on_file("check", &short).1, "Raise the queue's lease to ").unwrap();

    assert_eq!(read(&file(advised)).simulate().unwrap().ledger().len(), 1);
    assert!(!support::run_on_file("check", &never_answered).1.contains("Raise the queue's lease"));
}

#[test]
fn the_lease_for_a_long_job_outlasts_it_and_passes_the_check() {
    let file = |lease: SimDuration, job: SimDuration| {
        json!({
            "strategy": { "key": "none", "maxAttempts": 1, "onExhausted": "escalate" },
            "fault": [{ "call": 1, "request": { "lease": lease, "deliveries": 3 }, "response": { "delay": job } }],
            "contract": { "keys": "ignored" },
        })
    };
    for (lease_minutes, job_minutes) in effort::sampled([(60, 360), (5, 20), (1, 120), (300, 360), (720, 4_320)], 2) {
        let [lease, job] = [lease_minutes, job_minutes].map(|minutes| SimDuration::secs(60 * minutes));
        for command in ["check --details", "advise"] {
            let (_, output) = support::run_on_file(command, &file(lease, job));
            // If the second delivery is beyond the horizon, `check` first asks for a longer one.
            if output.contains("Set \"horizon\"") && command != "advise" {
                continue;
            }

            let advised = time_after(&output, "Raise the queue's lease to ").expect(&output);

            assert!(advised > job && output.contains("must outlast the slowest job"), "{output}");
            assert!(!output.contains("cannot fix this alone"), "{output}");
            assert_eq!(support::run_on_file("check --strict", &file(advised, job)).0, 0, "{output}");
        }
    }
}

#[test]
fn names_stay_text_in_markdown() {
    for name in effort::sampled(["<b>x</b>", "[x](y)", "*x* `<i>`"], 3) {
        let effect = json!({ "noun": name, "plural": format!("{name}s"), "verb": name, "done": name });
        let task = json!({ "id": "a", "tool": name, "args": { name: 1, "amountCents": 5 }, "effect": effect });
        let contract = json!({ "name": name, "keys": "ignored" });
        let file = json!({ "task": task, "strategy": "naive-retry", "fault": "none", "contract": contract });

        let (_, output) = support::run_on_file("advise --format markdown", &file);

        let prose: String = output.split("```").step_by(2).collect();
        assert!(!prose.contains(name) && prose.contains(&retryscope_core::report::markdown::cell(name)), "{output}");
    }
}

#[test]
fn markdown_keeps_the_code_spans_of_the_advice() {
    let file = json!({ "strategy": "naive-retry", "fault": "none", "contract": "square" });

    let (_, output) = support::run_on_file("advise --format markdown", &file);

    assert!(output.contains("the body field `idempotency_key`"), "{output}");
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
    assert_eq!(crashed.matches("Allow 3 attempts").count(), 1, "{crashed}");
    assert!(rejected.contains("The service requires a key, and your client sends none."), "{rejected}");
}

#[test]
fn the_arguments_of_the_users_own_task_are_named() {
    let task = json!({ "id": "a", "tool": "ship", "args": { "charge": 7, "parcel": 1 } });
    let run = read(&json!({ "task": task, "strategy": "naive-retry", "fault": "none" }));

    let text = Advice::judge(&run, &NEVER).ticket().text();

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
        assert_eq!(report.contains("Change the client"), loses_state, "{report}");
        assert_eq!(report.contains("Confirm these in your code"), !loses_state, "{report}");
    }
}

#[test]
fn the_setup_says_if_its_retention_is_a_guess() {
    for (contract, answers, is_guess) in
        effort::sampled([("keyed", "retention=not-sure", true), ("paypal", "", true), ("stripe-v1", "", false)], 2)
    {
        let report = report(contract, answers);

        let setup = report.lines().find(|line| line.starts_with("Setup: ")).unwrap();
        assert_eq!(setup.contains("is a guess"), is_guess, "{setup}");
    }
}

#[test]
#[ignore = "slow: it judges a client"]
fn the_harm_names_an_sdk_that_drops_the_key() {
    let report = report("stripe-v1", "client-key=pinned timeout=sdk-retries-without-key");

    assert!(report.contains("\nYour SDK retries without the key. If a response is lost"), "{report}");
}

#[test]
#[ignore = "slow: it judges a client"]
fn the_person_also_waits_for_a_search_unless_its_lag_is_stated() {
    for (contract, answers, wait) in [
        (
            "stripe-v1",
            "",
            "1 hour for late requests, plus the longest time that a new charge takes to show up in a search.",
        ),
        ("github-create-issue", "", "1 hour for late requests, plus the longest time that a new issue takes"),
        ("paypal", "", "4 hours for late requests."),
        ("stripe-v1", "lookup=stale", "2 hours for late requests."),
        ("stripe-v1", "lookup=by-arguments", "1 hour for late requests."),
    ] {
        let text = report(contract, answers);

        assert!(text.contains(&format!(". Waits {wait}")), "{text}");
    }
}

#[test]
fn a_vendors_caution_precedes_the_persons_decision() {
    let stripe = ticket(&json!("naive-retry"), &json!("stripe-v1")).procedure;

    assert!(stripe.person_steps.last().unwrap().starts_with("Asks Stripe before saving \"failed\""));
}

#[test]
fn a_vendors_rule_for_a_response_opens_the_step_that_reads_it() {
    let stripe = ticket(&json!("naive-retry"), &json!("stripe-v1")).procedure;

    assert!(stripe.client_steps[4].starts_with("Only the status `succeeded` is a success. If the response body"));
}

#[test]
fn the_procedure_names_the_agent_that_has_to_change() {
    let others = json!([{ "startsAt": "10s", "strategy": "naive-retry" }]);
    let run = read(&json!({ "strategy": "pinned-key", "fault": "none", "others": others }));

    let text = without_search(&run, &unsafe_result()).ticket().text();

    assert!(text.contains("Change the client (pin the key), in agent 2:"), "{text}");
}

#[test]
fn a_file_is_restarted_only_by_hand_as_an_assumption_and_only_if_nothing_else_starts_it() {
    let lease = json!([{ "call": 1, "request": { "lease": "5s", "deliveries": 2 } }]);
    for (what_if, fault, ending) in [
        (json!([]), json!("none"), "; restarted only by hand (assumed)."),
        (json!(["agent-restarts"]), json!("none"), "with no saved state."),
        (json!(["turn-repeats"]), json!("none"), "the turn repeats."),
        (json!([]), lease, "; a queue delivers the request again."),
    ] {
        let file = read(&json!({ "strategy": "naive-retry", "fault": fault, "whatIf": what_if }));

        let [_, client] = without_search(&file, &unsafe_result()).ticket().answers;

        assert!(client.ends_with(ending), "{client}");
        assert_eq!(client.contains("by hand"), ending.contains("by hand"), "{client}");
    }
}

#[test]
fn the_parts_of_a_recorded_request_are_not_named_as_arguments() {
    let task = json!({ "id": "probe", "tool": "POST /orders", "args": { "tool": "POST /orders", "body": "{}" } });
    let file = json!({ "task": task, "strategy": "naive-retry", "fault": "lost-ack" });

    let advised = without_search(&read(&file), &unsafe_result()).ticket().text();
    let (_, checked) = support::run_on_file("check", &file);

    assert!(advised.contains("pin the key") && !advised.contains("compare these"), "{advised}");
    assert!(checked.contains("Pin the key") && !checked.contains("which a retry must not change"), "{checked}");
}
