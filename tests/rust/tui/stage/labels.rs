//! What the stage says about keys, several agents, outages and changed arguments.

use std::collections::BTreeSet;

use insta::assert_snapshot;
use regex_lite::Regex;
use retryscope::model::Scenario;
use retryscope_screen::app::App;

use super::Stage;
use crate::support::effort;
use crate::tui::paint::{SIZE, at_end, case, open_file, paint, press, screen, text, words};

fn finished(file: &str) -> App {
    at_end(&Scenario::from_json(file).expect("a scenario"))
}

#[test]
fn the_ledger_shows_each_decision_and_what_became_of_each_key() {
    let drift =
        r#"{"key": "per-intent", "drift": {"fromAttempt": 2, "args": {"amountCents": 1}, "keyFollows": false}}"#;
    let ledgers = [
        (r#""naive-retry""#, "{}"),
        (r#""new-key-per-attempt""#, "{}"),
        (r#""pinned-intent-key""#, "{}"),
        (r#""pinned-intent-key""#, r#"{"keys": "ignored"}"#),
        (r#""pinned-intent-key""#, r#"{"retention": "10s"}"#),
        (drift, "{}"),
    ];
    let ledgers = ledgers.map(|(strategy, contract)| {
        let app = finished(&format!(r#"{{"strategy": {strategy}, "fault": "lost-ack", "contract": {contract}}}"#));
        Stage::of(&app, (120, 36)).ledger().join("\n")
    });
    assert_snapshot!(ledgers.join("\n\n"), @r"
    ch_1 acme $49.00 00:02
    ch_2 acme $49.00 DUPLICATE 00:33

    ch_1 acme $49.00 00:02
    with key 3A56
    ch_2 acme $49.00 DUPLICATE 00:33
    with new key CBA0

    ch_1 acme $49.00 00:02
    with key 8DAA
    key 8DAA seen before 00:33
    no new charge

    ch_1 acme $49.00 00:02
    with key 8DAA ignored
    ch_2 acme $49.00 DUPLICATE 00:33
    with key 8DAA ignored

    ch_1 acme $49.00 00:02
    with key 8DAA
    key 8DAA expires
    ch_2 acme $49.00 DUPLICATE 00:33
    with key 8DAA again

    ch_1 acme $49.00 00:02
    with key 8DAA
    ! refused: other args 00:33
    ! refused: other args 00:38
    ");
}

#[test]
fn each_attempt_shows_its_key_or_its_lack_of_one() {
    let keys = |strategy: &str, size| {
        let stage = Stage::of(&finished(&format!(r#"{{"strategy": "{strategy}", "fault": "lost-ack"}}"#)), size);
        let key = Regex::new("no key|[0-9A-F]{4}").expect("a pattern");
        let attempts = stage.rows.iter().filter(|row| row.agent.starts_with("attempt "));
        let keys =
            attempts.filter_map(|row| Some(key.find(&format!("{} {}", row.agent, row.in_flight))?.as_str().to_owned()));
        <[String; 2]>::try_from(keys.collect::<Vec<_>>()).expect(&stage.screen)
    };
    for size in [(60, 18), SIZE, (120, 40)] {
        assert!(keys("naive-retry", size).iter().all(|key| key.starts_with("no ")), "{size:?}");
        let [first, second] = keys("new-key-per-attempt", size);
        assert_ne!(first, second);
        let [first, second] = keys("pinned-intent-key", size);
        assert!(first == second && !first.starts_with("no "), "{first}, {second}");
    }
}

/// The key expired between the two charges.
#[test]
fn expiries_appear_in_time_order_in_the_ledger() {
    assert_snapshot!("expiry-80x24", screen(&at_end(&case("after-the-keys-day"))));
}

#[test]
fn two_agents_are_named_on_their_rows() {
    assert_snapshot!("two-tasks-80x24", screen(&at_end(&case("second-payment-swallowed"))));
    assert_snapshot!("two-agents-60x18", text(&paint(&at_end(&case("webhook-and-checkout-race")), (60, 18))));
    for columns in effort::sampled((60..=140).step_by(4), 5) {
        let stage = Stage::of(&at_end(&case("second-payment-swallowed")), (columns, 24));
        let agent = stage.agent().concat();
        assert!(agent.contains("task-43") && !agent.contains("agent 2") && !agent.contains("#2"), "{}", stage.screen);
        // Two agents on one operation have only their numbers.
        let stage = Stage::of(&at_end(&case("webhook-and-checkout-race")), (columns, 24));
        let agent = stage.agent().concat();
        assert!(agent.contains("agent 2") != agent.contains("#2"), "an agent has one name\n{}", stage.screen);
    }
}

#[test]
fn an_operation_id_gives_way_to_the_words_after_it() {
    let scenario = |id: &str| {
        let strategy = r#"{"key": "none", "verify": "look-alike", "timeout": "90s",
            "transport": {"timeout": "20s", "retries": 1, "backoff": "1s", "repeatsKey": true}}"#;
        let task = |number: u8| format!(r#"{{"id": "{id}{number}", "tool": "pay", "args": {{"n": {number}}}}}"#);
        let file = format!(
            r#"{{"task": {}, "strategy": {strategy}, "fault": [{{"down": {{"from": "0s", "until": "30s", "sees": "nothing"}}}}],
                "others": [{{"startsAt": "1s", "task": {}}}]}}"#,
            task(7),
            task(8)
        );
        Scenario::from_json(&file).expect("a scenario")
    };
    for (id, ending) in [("task-4", "-47 "), ("invoice-", "e-7 ")] {
        let mut app = at_end(&scenario(id));
        let mut entries = BTreeSet::new();
        for at in super::motion::stops(&app) {
            app.set_clock(at);
            entries.extend(Stage::of(&app, (60, 18)).agent());
        }
        assert!(entries.iter().all(|entry| !entry.ends_with('…')), "{entries:#?}");
        assert!(entries.iter().all(|entry| !entry.contains('┊')), "a bar runs through a label: {entries:#?}");
        let whole = format!("{id}7");
        for words in ["SDK timeout", "timed out", "not found"] {
            let is_named =
                |entry: &String| entry.starts_with(&whole) || (entry.starts_with('…') && entry.contains(ending));
            assert!(entries.iter().any(|entry| is_named(entry) && entry.ends_with(words)), "{entries:#?}");
        }
        assert!(entries.iter().any(|entry| entry.starts_with(&whole)), "{entries:#?}");
    }
}

#[test]
fn an_honest_unknown_is_shown_as_a_right_answer() {
    let app = at_end(&case("stored-failure"));
    let shown = screen(&app);
    assert!(words(&shown).contains("The agent cannot know the outcome, so it asks a person."), "{shown}");
    assert!(shown.contains("Reported: unknown") && !shown.contains("MISSING"), "{shown}");
    let mut app = app;
    press(&mut app, "s");
    assert!(screen(&app).contains("◆ unknown, asks a person"), "{}", screen(&app));
    let shown = screen(&at_end(&case("timeout-as-success")));
    assert!(shown.contains("meant 1, got 0") && shown.contains("but there is no charge."), "{shown}");
}

#[test]
fn an_outage_a_crash_and_a_wait_are_drawn() {
    let scenario = r#"{
        "strategy": "resume-with-key", "fault": [{"down": {"from": "1s", "until": "20s", "sees": "nothing"}}],
        "contract": {"name": "slow", "processing": "5s", "retention": "1m", "ledger": [{"customer": "acme", "amountCents": 4900}]}
    }"#;
    assert_snapshot!("outage-100x34", text(&paint(&finished(scenario), (100, 34))));
}

#[test]
fn a_changed_call_gives_the_model_and_the_harness_a_row_each() {
    let agent = |key: &str| {
        let drift = r#"{"fromAttempt": 2, "args": {"amountCents": 5100}, "keyFollows": false}"#;
        let app = finished(&format!(r#"{{"strategy": {{"key": "{key}", "drift": {drift}}}, "fault": "lost-ack"}}"#));
        Stage::of(&app, (80, 35)).agent().join("\n")
    };
    assert_snapshot!(["none", "per-intent"].map(agent).join("\n\n"), @r#"
    model writes a call with
    amount: $49.00
    harness sends it no key
    waits 30 s
    model reads "Error: timed out"
    model retries with a change
    amount: $51.00
    harness sends it no key
    ✓ completed

    model writes a call with
    amount: $49.00
    harness sends it key 8DAA
    waits 30 s
    model reads "Error: timed out"
    model retries with a change
    amount: $51.00
    harness sends it key 8DAA
    ! refused: other args
    attempt 3 key 8DAA
    ! refused: other args
    × failed
    "#);
    assert!(!screen(&at_end(&case("new-key-each-call"))).contains("model"), "identical arguments are not listed");
}

#[test]
fn each_agent_and_task_has_its_own_outcome() {
    let mut app = at_end(&case("second-payment-swallowed"));
    let shown = |app: &App, size| text(&paint(app, size));
    let wide = shown(&app, (200, 60));
    assert!(wide.contains("1 charge for 2 operations, task-43 MISSING"), "{wide}");
    assert!(shown(&app, SIZE).contains("task-43 MISSING"));
    press(&mut app, "c");
    let compared = shown(&app, (160, 40));
    assert!(
        compared.contains("○ 1 charge for 2 operations") && compared.contains("✓ 2 for 2 operations"),
        "{compared}"
    );
    press(&mut app, "Esc Home x Tab");
    let what_if = shown(&app, (120, 40));
    assert!(what_if.contains("× 2 + 0 charges"), "{what_if}");
}

/// One charge for two tasks is a failure, and an honest unknown is none.
#[test]
fn the_large_count_is_red_on_failure() {
    let inks = |name: &str, size: (u16, u16)| {
        let mut app = at_end(&case(name));
        press(&mut app, "g");
        let screen = paint(&app, size);
        let top = Stage::on(&screen).bottom + 1;
        let cells = (size.0 * 5 / 8..size.0).flat_map(|x| (top..top + 4).map(move |y| (x, y)));
        let inks = cells.map(|at| &screen[at]).filter(|cell| cell.symbol() != " ").map(|cell| cell.bg.to_string());
        (inks.collect::<BTreeSet<_>>().into_iter().collect::<String>(), text(&screen))
    };
    for size in [(60, 18), SIZE] {
        for (name, is_failure) in
            [("second-payment-swallowed", true), ("after-the-keys-day", true), ("stored-failure", false)]
        {
            let (inks, shown) = inks(name, size);
            assert!(
                shown.contains('▀') && if is_failure { inks == "Red" } else { !inks.contains("Red") },
                "{inks}\n{shown}"
            );
        }
    }
}

/// Many tasks get a shorter form, and an amount takes priority over a name.
#[test]
fn long_values_are_shortened_visibly() {
    let own = |others: serde_json::Value, cents: u64, fault: serde_json::Value| {
        let args = serde_json::json!({"customer": "acme", "amountCents": cents});
        let task = serde_json::json!({"id": "t1", "tool": "create_charge", "args": args});
        let file = serde_json::json!({"task": task, "strategy": "naive-retry", "fault": fault, "others": others});
        at_end(&Scenario::from_json(&file.to_string()).expect("a scenario"))
    };
    let other = |n: u64| {
        let args = serde_json::json!({"customer": format!("c{n}"), "amountCents": n});
        serde_json::json!({"startsAt": format!("{n}s"), "task": {"id": format!("t{n}"), "tool": "create_charge", "args": args}})
    };
    let shown = |app: &App, size| text(&paint(app, size));
    let mut eight = own((2..9).map(other).collect(), 4_900, "lost-ack".into());
    let ledger = shown(&eight, (120, 40));
    assert!(ledger.contains("t1 DUPLICATE"), "{ledger}");
    press(&mut eight, "s");
    let summary = shown(&eight, (120, 40));
    assert!(summary.contains("2/1/1/1/1/1/1/1"), "{summary}");
    let both = serde_json::json!([{"call": 1, "response": "lose"}, {"call": 2, "response": "lose"}]);
    let two = own((2..3).map(other).collect(), 4_900, both);
    for (size, expected) in [((120, 40), "t1, t2 DUPLICATE"), ((60, 18), "DUPLICATE")] {
        assert!(shown(&two, size).contains(expected), "{}", shown(&two, size));
    }
    let large = Stage::of(&own(serde_json::json!([]), 125_000_000, "lost-ack".into()), SIZE);
    assert_eq!(large.ledger()[0], "ch_1 $1,250,000 00:02", "{}", large.screen);
}

#[test]
fn an_operation_id_also_gives_way_beside_times_with_hours() {
    let file = r#"{"strategy": {"key": "none", "timeout": "1s",
            "transport": {"timeout": "1ms", "retries": 1, "backoff": "0s", "repeatsKey": false}},
        "fault": [], "others": [{"startsAt": "1s", "task": {"id": "task-44", "tool": "pay", "args": {"n": 1}}},
            {"startsAt": "86400s", "task": {"id": "task-43", "tool": "pay", "args": {"n": 2}}}]}"#;
    let mut app = at_end(&Scenario::from_json(file).expect("a scenario"));
    app.set_clock(retryscope::model::Time::from_ms(1_001));
    let entries = Stage::of(&app, (60, 18)).agent();
    assert!(entries.iter().any(|entry| entry == "…-44 SDK timeout"), "{entries:#?}");
}

#[test]
fn a_time_with_hours_gives_way_to_the_words_of_a_ledger_entry() {
    // The copy takes the next row, so the time cannot move there.
    let file = r#"{"strategy": {"key": "none", "verify": "look-alike", "timeout": "3600s", "backoff": "0s"},
        "fault": [{"lookup": 1, "response": "lose"}, {"call": 2, "request": {"copies": 2, "apart": "0s"}}],
        "contract": {"keys": "required"}, "network": {"latency": "1ms"}}"#;
    let mut app = at_end(&Scenario::from_json(file).expect("a scenario"));
    app.set_clock(retryscope::model::Time::from_ms(3_600_003));
    let stage = Stage::of(&app, (70, 18));
    assert!(stage.ledger().contains(&"refused …:00.003".to_owned()), "{}", stage.screen);
}

#[test]
fn each_attempt_says_where_its_key_comes_from() {
    let forgetful =
        r#"{"key": "per-run", "crash": {"at": "10s", "resumeAfter": "5s", "key": "lost", "progress": "kept"}}"#;
    for (strategy, expected) in [
        (r#""naive-retry""#, ["attempt 1", "attempt 2"]),
        (r#""new-key-per-attempt""#, ["attempt 1 makes a key", "attempt 2 makes a new key"]),
        (r#""pinned-key""#, ["attempt 1 makes a key", "attempt 2 reuses the key"]),
        (r#""hashed-key""#, ["attempt 1 hashes the call", "attempt 2 hashes the call"]),
        (forgetful, ["attempt 1 makes a key", "attempt 2 makes a new key"]),
    ] {
        let mut app = open_file(&format!(r#"{{"strategy": {strategy}, "fault": "lost-ack"}}"#));
        press(&mut app, "End");

        let mut attempts = Stage::of(&app, (100, 28)).agent();

        attempts.retain(|entry| entry.starts_with("attempt"));
        assert_eq!(attempts, expected);
    }
}

#[test]
fn a_ledger_writes_all_its_amounts_alike() {
    for (strategy, fault) in [("naive-retry", "lost-ack"), ("new-key-per-attempt", "late-commit")] {
        let app = finished(&format!(r#"{{"strategy": "{strategy}", "fault": "{fault}"}}"#));

        for columns in effort::sampled(60..140, 5) {
            let ledger = Stage::of(&app, (columns, 30)).ledger().join("\n");
            assert_eq!(ledger.matches("$49").count(), 2, "{columns}\n{ledger}");
            assert_ne!(ledger.matches("$49.00").count(), 1, "{columns}\n{ledger}");
        }
    }
}
