//! `check`, `explore`, `advise` and Why give one advice, it does no harm, and its commands run.

use std::path::{Path, PathBuf};

use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use retryscope::model::spec::RunSpec;
use retryscope::model::{Fault, SimDuration};
use retryscope::search::fix::{NEVER, is_unsafe, is_wrong};
use retryscope::trace::OutcomeKind;
use retryscope_core::advise::Advice;
use retryscope_core::recipe::fix::Changes;
use retryscope_screen::screens::why::state::Why;
use serde_json::{Value, json};

use crate::support::generators::{sensible, times_or};
use crate::support::{self, effort};

const CIRCUMSTANCES: [&str; 12] = [
    "agent-restarts",
    "error-after-effect",
    "key-expires",
    "keys-ignored",
    "longer-timeout",
    "model-rewords",
    "no-responses",
    "no-retry",
    "second-operation",
    "second-worker",
    "slow-service",
    "turn-repeats",
];

/// Any file: a generated scenario, perhaps with a pinned or hashed key, and with circumstances.
fn any_file() -> impl Strategy<Value = RunSpec> {
    let keys = vec![
        json!({}),
        json!({}),
        json!({ "key": "hashed" }),
        json!({ "key": "pinned" }),
        json!({ "key": "pinned", "keyLifetime": "0s" }),
        json!({ "key": "pinned", "keyLifetime": "40s", "material": ["amountCents"] }),
    ];
    let parts = (sensible().boxed(), select(keys), subsequence(&CIRCUMSTANCES[..], 0..=2));
    parts.prop_filter_map("makes no sense together", |(scenario, key, circumstances)| {
        let mut file = scenario.to_expanded_json();
        file["strategy"].as_object_mut()?.extend(key.as_object()?.clone());
        file["whatIf"] = json!(circumstances);
        RunSpec::from_json(&file.to_string()).ok()
    })
}

fn read(file: &Value) -> RunSpec {
    RunSpec::from_json(&file.to_string()).expect("a scenario")
}

fn outcome(run: &RunSpec, fault: &Fault) -> OutcomeKind {
    run.with_fault(fault.clone()).simulate().expect("a short run").worst()
}

/// The steps in a command's output.
fn printed_steps(output: &str) -> Vec<String> {
    output.lines().filter_map(|line| line.strip_prefix("- ")).map(str::to_owned).collect()
}

/// The fields that a command's output says to paste into the file.
fn snippet(output: &str) -> Vec<&str> {
    output.lines().skip_while(|line| !line.starts_with("Fix:")).take_while(|line| !line.is_empty()).collect()
}

/// A folder in which the program runs, with the file `mine.json`.
struct Folder(PathBuf);

impl Folder {
    fn with(name: &str, file: &impl serde::Serialize) -> Self {
        let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("one-advice-{name}"));
        std::fs::create_dir_all(&path).expect("a folder");
        std::fs::write(path.join("mine.json"), json!(file).to_string()).expect("a file");
        Self(path)
    }

    /// The exit status, and both outputs.
    fn run(&self, args: &str) -> (i32, String) {
        let output = support::program().args(args.split(' ')).current_dir(&self.0).output().expect("a program");
        (
            output.status.code().expect("a status"),
            String::from_utf8([output.stdout, output.stderr].concat()).expect("text"),
        )
    }
}

/// The commands in backticks, and those on a line of their own, without the program's name.
fn commands_in(output: &str) -> Vec<&str> {
    let quoted = output.split('`').skip(1).step_by(2);
    quoted.chain(output.lines().map(str::trim)).filter_map(|text| text.strip_prefix("retryscope ")).collect()
}

/// Files that the searches get through quickly, each of which has a duplicate or a false success under its own fault.
fn failing_files() -> Vec<RunSpec> {
    let sdk = json!({ "retries": 1, "timeout": "10s", "backoff": "1s", "repeatsKey": false });
    let strategies = [
        json!({ "key": "none", "maxAttempts": 2, "onTimeout": "completed" }),
        json!({ "key": "per-attempt", "maxAttempts": 2, "verify": "look-alike" }),
        json!({ "key": "per-intent", "maxAttempts": 2 }),
        json!({ "key": "hashed", "maxAttempts": 2, "onExhausted": "escalate" }),
        json!({ "key": "pinned", "maxAttempts": 2, "onExhausted": "escalate" }),
        json!({ "key": "pinned", "keyLifetime": "0s", "maxAttempts": 1, "transport": sdk }),
    ];
    let contracts = [
        json!("keyed"),
        json!("stripe-v1"),
        json!({ "keys": "ignored" }),
        json!({ "retention": "20s" }),
        json!({ "retention": "70s" }),
        json!({ "processing": "45s", "lock": "10s" }),
        json!({ "recorded": "before", "unfinished": "success" }),
    ];
    let circumstances = [json!([]), json!(["model-rewords"]), json!(["agent-restarts"]), json!(["keys-ignored"])];
    let faults = ["lost-ack", "lost-request", "redelivery", "service-crash", "outage"];

    let mut files = Vec::new();
    for strategy in &strategies {
        for contract in &contracts {
            for what_if in &circumstances {
                let file =
                    |fault| json!({ "strategy": strategy, "contract": contract, "whatIf": what_if, "fault": fault });
                let in_turn = faults.iter().cycle().skip(files.len()).take(faults.len());
                let mut valid = in_turn.filter_map(|fault| RunSpec::from_json(&file(fault).to_string()).ok());
                files.extend(valid.find(|file| is_unsafe(outcome(file, &file.base_scenario().fault))));
            }
        }
    }
    assert!(files.len() > 80, "{}", files.len());
    files
}

proptest! {
    #![proptest_config(times_or(1_500, 40))]

    /// Whatever the changed client still does wrong is due to a weakness that the advice names, and goes with it.
    #[test]
    fn the_clients_changes_alone_do_harm_only_through_a_named_weakness(file in any_file(), other in sensible().boxed()) {
        let changes = Changes::for_run(&file);
        let [client_only, complete] = [changes.spec_with_client_changes(), changes.spec_with_all_changes()];
        prop_assert_eq!((client_only.check(), complete.check()), (Ok(()), Ok(())));
        prop_assert_eq!(&client_only.settings().contract, &file.settings().contract);

        for fault in Fault::presets().iter().chain([&file.base_scenario().fault, &other.fault]) {
            let after = outcome(&client_only, fault);
            prop_assert!(!is_wrong(after) || changes.changes_service(), "{after} in {}", json!(client_only.with_fault(fault.clone())));
            let after = outcome(&complete, fault);
            prop_assert!(!is_wrong(after), "{after} in {}", json!(complete.with_fault(fault.clone())));
        }
    }

    #[test]
    fn a_client_that_has_made_its_changes_is_told_nothing_more(file in any_file()) {
        let changes = Changes::for_run(&file);
        let again = Changes::for_run(&read(&json!(changes.spec_with_client_changes())));
        prop_assert!(!again.changes_client(), "{}", json!(file));
    }
}

#[test]
#[ignore = "slow: it runs three commands on each file, and then those that they recommend"]
fn every_command_gives_the_same_changes_and_recommends_only_commands_that_run() {
    let mut explored = 0;
    for file in failing_files().into_iter().step_by(3) {
        let folder = Folder::with("same", &file);
        let (_, checked) = folder.run("check mine.json --details");
        let (status, advised) = folder.run("advise mine.json --scenario-out fixed.json --force --details");
        let (has_failed, searched) = folder.run("explore mine.json --calls 2 --faults 1 --details");
        let expected = printed_steps(&checked);
        assert!(status == 1 && !expected.is_empty(), "{checked}\n{advised}");
        // `advise` spells its steps out, so compare the changes to the file, and the number of the service's changes.
        assert_eq!(snippet(&advised), snippet(&checked), "{}", json!(file));
        let requests = advised.matches("Ask the service's owner to").count();
        assert_eq!(requests, checked.matches("- The service must").count(), "{checked}\n{advised}");
        if has_failed == 1 {
            assert_eq!(printed_steps(&searched), expected, "{}", json!(file));
            explored += 1;
        }

        let run = file.simulate().expect("a short run");
        let said = Why::new(&run, run.end()).fix_text.expect("a fix");
        assert!(said.replace('\n', " ").starts_with(&expected.join(" ")), "{said}\n{expected:?}");

        for command in [&checked, &advised, &searched].into_iter().flat_map(|output| commands_in(output)) {
            let (status, output) = folder.run(command);
            let may_fail =
                advised.contains(&format!("`retryscope {command}` fails")) || advised.contains("This check fails");
            assert!(status == 0 || (status == 1 && may_fail), "{command}: {output}\n{advised}");
        }
        let (status, again) = folder.run("advise fixed.json");
        assert!(status < 2 && !again.contains("Change the client"), "{again}");
    }
    assert!(explored > 5, "{explored}");
}

#[test]
fn the_lifetime_is_the_retention_minus_one_timeout_or_a_24th() {
    for (retention, timeout, lifetime) in [
        ("720h", "30s", "23h"),
        ("24h", "30s", "23h"),
        ("23h", "30s", "79350s"),
        ("30m", "30s", "1725s"),
        ("5m", "30s", "270s"),
        ("5m", "2m", "3m"),
        ("31s", "30s", "1s"),
        ("30s", "30s", "0s"),
        ("0s", "30s", "0s"),
    ] {
        let strategy = json!({ "key": "per-attempt", "timeout": timeout });
        let file = read(&json!({ "strategy": strategy, "fault": "none", "contract": { "retention": retention } }));
        let stated =
            Changes::for_run(&file).spec_with_client_changes().key_source().pin_options().map(|pin| pin.key_lifetime);
        assert_eq!(stated, lifetime.parse::<SimDuration>().ok(), "{retention}, {timeout}");
    }
}

#[test]
fn a_service_is_not_told_to_change_what_does_no_harm() {
    for contract in effort::sampled(
        [
            json!("stripe-v1"),
            json!("primer"),
            json!("paypal"),
            json!({ "recorded": "before" }),
            json!({ "processing": "5s", "lock": "6s" }),
        ],
        5,
    ) {
        let file = read(&json!({ "strategy": "naive-retry", "fault": "lost-ack", "contract": contract }));
        assert!(!Changes::for_run(&file).changes_service(), "{contract}");
        assert!(Advice::advise(&file, &NEVER).is_recommendation_safe(), "{contract}");
    }
}

#[test]
fn a_policy_that_fails_under_the_files_own_fault_is_not_safe() {
    let strategy = json!({ "key": "per-intent", "onExhausted": "escalate" });
    let judged =
        |fault| Advice::judge(&read(&json!({ "strategy": strategy, "contract": "paypal", "fault": fault })), &NEVER);
    assert!(judged(json!("none")).is_safe(), "no 429 of the check outlasts the key");
    let fault = json!([{ "call": 1, "response": "lose" }, { "call": 2, "service": { "rate-limited": { "retryAfter": "7h" } } }]);
    let run = judged(fault).counterexample().expect("a run").simulate().expect("a short run");
    assert_eq!(run.worst(), OutcomeKind::QuietDuplicate);
}

#[test]
fn a_changed_amount_stays_material() {
    let rewording = json!({ "model-rewords": { "retry": { "amountCents": 5900 } } });
    for key in ["hashed", "pinned"] {
        let file = read(&json!({ "strategy": { "key": key }, "fault": "lost-ack", "whatIf": [rewording] }));
        assert_eq!(
            outcome(&Changes::for_run(&file).spec_with_client_changes(), &file.base_scenario().fault),
            OutcomeKind::HonestUnknown,
            "{key}"
        );
    }
}

#[test]
fn answers_apply_to_any_file_and_the_retention_can_be_any_time() {
    let file =
        json!({ "strategy": { "key": "pinned" }, "fault": "lost-ack", "whatIf": ["keys-ignored", "model-rewords"] });
    let folder = Folder::with("answers", &file);
    for (answers, status, words) in effort::sampled(
        [
            ("keys=no", 1, "(send once)"),
            ("keys=yes", 0, "a pinned key"),
            ("keys=yes --answer client-key=hashed", 1, "(pin the key)"),
            ("keys=yes --answer retention=7d", 0, "7 days"),
            ("keys=yes --answer retention=5m", 1, "under 4 minutes old"),
            ("keys=yes --answer retention=20s", 1, "as a reference and a random key"),
            ("retention=soon", 2, "a time such as 5m"),
            ("retention=367d", 2, "at most 366d"),
        ],
        3,
    ) {
        let (found, output) = folder.run(&format!("advise mine.json --details --answer {answers}"));
        assert!(found == status && output.contains(words), "{answers}: {found}\n{output}");
    }
}

#[test]
#[ignore = "slow: it judges a client"]
fn a_file_that_sends_once_reads_as_one_attempt_until_an_answer_allows_more() {
    let strategy = json!({ "key": "pinned", "keyLifetime": "0s", "maxAttempts": 3, "onExhausted": "escalate" });
    let folder = Folder::with("once", &json!({ "strategy": strategy, "fault": "none", "whatIf": ["keys-ignored"] }));

    let (_, once) = folder.run("advise mine.json --details");
    let (_, thrice) = folder.run("advise mine.json --details --answer attempts=3-then-escalate");

    assert!(once.contains("1 attempt, then ask a person"), "{once}");
    assert!(thrice.contains("3 attempts, then ask a person") && thrice.contains("(send once)"), "{thrice}");
}

#[test]
#[ignore = "slow: it judges a client"]
fn a_stored_error_gets_its_remedy_and_an_mcp_client_the_guard() {
    let file = json!({ "strategy": { "key": "per-intent" }, "fault": "error-before", "contract": "stripe-v1" });
    let folder = Folder::with("stored", &file);
    assert!(folder.run("check mine.json").1.contains("Never switch keys to get past a 500."));
    assert!(folder.run("advise mine.json").1.contains("long after a 500"));
    for command in ["explore --faults 1 --details", "advise --details", "advise --format markdown"] {
        assert!(commands_in(&folder.run(command).1).contains(&"guard --help"), "{command}");
    }
}

#[test]
#[ignore = "slow: it judges a client"]
fn the_example_names_its_cause_in_the_words_of_the_service() {
    let folder = Folder::with("words", &json!({}));
    let (_, queued) = folder.run("advise --answer client-key=per-run --answer restarts=queue");
    assert!(queued.contains("Example: a second agent runs the same task 60 s later."), "{queued}");
    // The check rewords every retry, but no pinned key fails for that reason.
    let (_, expired) = folder.run("advise --answer retention=5m");
    assert!(expired.contains("Remaining risk") && !expired.contains("the model rewords its retry"), "{expired}");
    for (contract, noun) in
        effort::sampled([("aws-ec2", "instance"), ("github-create-issue", "issue"), ("google-aip-155", "resource")], 3)
    {
        let (_, text) = folder.run(&format!("advise --contract {contract} --details"));
        assert!(
            text.contains(noun) && !text.contains("charge") && !text.contains("customer") && !text.contains("declined"),
            "{text}"
        );
    }
}

#[test]
fn a_person_who_decides_too_early_is_told_to_wait() {
    let strategy = json!({ "key": "pinned", "maxAttempts": 1, "onExhausted": "escalate" });
    let fault = json!([{ "call": 1, "request": { "delay": "50m" } }]);
    let folder = Folder::with("person", &json!({ "strategy": strategy, "fault": fault, "whatIf": ["person-decides"] }));
    let (status, output) = folder.run("check mine.json");
    assert!(status == 1 && output.contains("wait as long as a request can take, here 1 h."), "{output}");
    assert!(output.contains("A person decides too early:"), "{output}");
}

#[test]
fn explore_gives_one_wait_which_outlasts_the_request_that_it_found() {
    let strategy = json!({ "key": "pinned", "maxAttempts": 1, "onExhausted": "escalate" });
    for fault in [json!("none"), json!([{ "call": 1, "request": { "delay": "50m" } }])] {
        let file = json!({ "strategy": strategy, "fault": fault, "whatIf": ["person-decides"] });
        let (status, output) = support::run_on_file("explore", &file);
        assert!(status == 1 && output.contains("request takes 1 h to arrive"), "{output}");
        let advice = "wait as long as a request can take, here 1 h.\nThat corrects this run.";
        assert!(output.contains(advice) && output.matches("must first wait").count() == 1, "{output}");
    }
}

#[test]
fn a_lease_that_corrects_the_run_alone_is_the_first_step_of_every_command() {
    let fault = json!([{ "call": 1, "request": { "lease": "5s", "deliveries": 3 } }]);
    let file =
        json!({ "strategy": "naive-retry", "fault": fault, "contract": { "keys": "ignored", "processing": "12s" } });
    let folder = Folder::with("lease", &file);

    for command in effort::sampled(["check", "explore --calls 2 --faults 1", "advise", "advise --format markdown"], 4) {
        let (_, output) = folder.run(&format!("{command} mine.json"));

        let lease = output.find("Raise the queue's lease to 28 seconds").expect(&output);
        let client = output.find("send once").expect(&output);
        assert!(lease < client, "{output}");
        assert_eq!(output.matches("Raise the queue's lease").count(), 1, "{output}");
    }

    let (_, checked) = folder.run("check mine.json --details");
    let pasted: Value = serde_json::from_str(&format!("{{{}}}", snippet(&checked)[1..].concat())).expect(&checked);
    let mut fixed = file;
    fixed.as_object_mut().expect("an object").extend(pasted.as_object().expect("an object").clone());
    assert_eq!(Folder::with("longer-lease", &fixed).run("check mine.json --strict").0, 0, "{checked}");
}

#[test]
fn the_recommended_lease_is_saved_and_only_a_call_that_is_never_made_causes_a_warning() {
    let strategy = json!({ "key": "none", "maxAttempts": 1, "timeout": "2h" });
    let lease = |call: u32| json!({ "call": call, "request": { "lease": "90s", "deliveries": 2 } });
    for fault in [json!([lease(1)]), json!([lease(1), { "call": 3, "response": "lose" }])] {
        let file = json!({ "strategy": strategy, "fault": fault, "contract": { "processing": "150s" } });

        let saved = json!(Advice::advise(&read(&file), &NEVER).recommended_spec());

        assert_eq!(saved["fault"]["plan"], json!([{ "call": 1, "request": { "lease": "6m", "deliveries": 2 } }]));
        let (status, output) = support::run_on_file("check --strict", &saved);
        assert_eq!(status, 0, "{output}");
    }

    let (status, output) =
        support::run_on_file("check --strict", &json!({ "strategy": strategy, "fault": [lease(2)] }));
    assert!(status == 1 && output.contains("The fault on call 2 is never injected"), "{output}");
}

#[test]
fn advice_leads_with_the_files_own_duplicate_and_says_how_to_get_the_file_for_ci() {
    let fault = json!([{ "call": 1, "request": { "copies": 2, "apart": "368s" } }]);
    let file = json!({ "strategy": { "key": "per-intent" }, "contract": { "retention": "5m" }, "fault": fault });

    let (_, text) = support::run_on_file("advise", &file);

    assert!(text.lines().next().is_some_and(|title| title.ends_with("can charge a customer twice")), "{text}");
    assert!(text.contains("--scenario-out retries.json saves") && text.contains("check retries.json"), "{text}");
}

#[test]
fn the_harness_gets_the_attempts_of_an_sdk_whose_retries_are_turned_off() {
    let sdk = json!({ "retries": 2, "repeatsKey": true, "timeout": "5s", "backoff": "500ms" });
    let two_lost = json!([{ "call": 1, "request": "lose" }, { "call": 2, "request": "lose" }]);
    for (key, on_timeout) in effort::sampled([("per-run", "retry"), ("per-run", "escalate"), ("pinned", "fail")], 3) {
        let strategy = json!({ "key": key, "maxAttempts": 1, "onTimeout": on_timeout, "transport": sdk });
        let file = read(&json!({ "strategy": strategy, "fault": two_lost, "contract": "stripe-v1" }));

        let advised = Advice::advise(&file, &NEVER).recommended_spec();

        assert_eq!(advised.settings().strategy.transport, None, "{strategy}");
        assert_eq!(outcome(&advised, &file.base_scenario().fault), OutcomeKind::Right, "{strategy}");
    }
}
