//! The summary, contracts, cases, details, file reloading, and runs with several agents.

use std::collections::BTreeSet;
use std::time::Duration;

use insta::assert_snapshot;
use ratatui::Terminal;
use ratatui::backend::TestBackend;
use retryscope::model::by_name::Preset;
use retryscope::model::{Contract, Scenario, Strategy, Text, Time, gallery, json};
use retryscope::trace::OutcomeKind;
use retryscope::tui::Program;
use retryscope::tui::app::{App, Screen};
use retryscope::tui::runtime::Runtime;
use retryscope::tui::theme::Appearance;

use crate::paint::{SIZE, app, key, open, opened, paint, pane, press, row, screen, text};
use crate::sizes::SIZES;

/// The summary's rows from the contract down.
fn foot(app: &App) -> String {
    let screen = paint(app, SIZE);
    let from = (0..SIZE.1).find(|y| row(&screen, *y).contains("Contract ")).expect("a contract");
    (from..SIZE.1 - 1).map(|y| row(&screen, y)).collect::<Vec<_>>().join("\n")
}

fn case(number: &str) -> Scenario {
    gallery::cases().find(|(name, _)| name.starts_with(number)).expect("a case").1
}

fn at_end(scenario: &Scenario) -> App {
    let mut app = open(scenario, Appearance::default());
    press(&mut app, "End");
    app
}

// ── Contracts and the matrix ─────────────────────────────────────────────────────────────────────

#[test]
fn what_if_my_service_ignores_the_key_is_one_key_away() {
    let mut app = opened();
    press(&mut app, "s P P");
    assert_snapshot!(screen(&app));
    assert_eq!(app.trace().scenario().contract.name.as_str(), "github-create-issue");
    press(&mut app, "Home");
    assert!(foot(&app).starts_with(" Contract 1 of 14: keyed."), "{}", foot(&app));
    press(&mut app, "p");
    assert_snapshot!(foot(&app), @r"
    Contract 2 of 14, what if: stripe-v1. A known idempotency key is replayed, or
    refused if arguments differ; keys are kept for 24 h; errors are stored too.
    Retrieved 2026-12-25 from https://docs.stripe.com/api/idempotent_requests
    Not documented: how soon after 24 h a key is pruned (assumed: immediately).
    The same idempotency key reused for another amount: refused, idempotency key
    reused with different parameters.
    ");
}

/// The last line describes how each contract handles a reused key.
#[test]
fn contracts_cycle_in_both_directions() {
    let mut app = opened();
    press(&mut app, "s");
    let mut names = Vec::new();
    let mut said = BTreeSet::new();
    for _ in 0..Contract::names().len() {
        names.push(app.grid().base.contract.name.to_string());
        let foot = foot(&app);
        let last = foot.rfind(" The same idempotency key").or_else(|| foot.rfind(" A request with")).expect("a check");
        said.insert(foot[last..].replace('\n', ""));
        press(&mut app, "p");
    }
    assert_eq!(names, Contract::names());
    assert!(app.grid().has_own_contract());
    for name in names.iter().rev() {
        press(&mut app, "P");
        assert_eq!(app.grid().base.contract.name.as_str(), name);
    }
    let does = [
        "the first response is replayed, and nothing is charged.",
        "charged again.",
        "refused, idempotency key reused with different parameters.",
    ];
    assert_eq!(said, does.map(|does| format!(" The same idempotency key reused for another amount: {does}")).into());
}

#[test]
fn switching_contract_keeps_the_clock() {
    let mut app = app("pinned-intent-key", "lost-ack", Appearance::default());
    app.set_clock(Time::from_ms(33_000));
    press(&mut app, "P P");
    assert_eq!(app.at(), Time::from_ms(33_000));
    let shown = screen(&app);
    assert!(shown.contains("Contract 13 of 14, github-create-issue: Idempotency keys are ignored"), "{shown}");
    assert!(
        shown.contains("2 charges ✗ DUPLICATE") && shown.contains("Warning: The strategy sends an idempotency key"),
        "{shown}"
    );
    press(&mut app, "0");
    assert!(screen(&app).contains("1 charge") && app.grid().has_own_contract());
    press(&mut app, "]");
    assert!(!screen(&app).contains("Contract 1 of"), "it is told once");
}

#[test]
fn all_named_strategies_and_faults_scroll_with_the_choice() {
    let mut app = opened();
    press(&mut app, "s m M");
    assert_eq!(app.grid().strategies.len(), Strategy::all().len());
    for _ in 0..9 {
        press(&mut app, "→ ↓");
    }
    assert_snapshot!(screen(&app));
    // The selection is highlighted at any scroll position.
    for size in SIZES {
        let shown = paint(&app, size);
        let body = shown.content.iter().skip(usize::from(size.0));
        let reversed = body.filter(|cell| cell.modifier.contains(ratatui::style::Modifier::REVERSED));
        assert!(reversed.count() > 0, "{size:?}\n{}", text(&shown));
    }
    let chosen = app.grid().scenario(app.grid().choice);
    press(&mut app, "m M");
    assert_eq!((app.grid().strategies.len(), app.grid().faults.len()), (4, 4));
    press(&mut app, "m M");
    assert_eq!(app.grid().strategies.len(), Strategy::all().len());
    assert_eq!(chosen.contract, app.grid().scenario(app.grid().choice).contract);
}

#[test]
fn the_lesson_summary_always_has_16_runs() {
    let mut app = opened();
    press(&mut app, "s m M p l");
    for _ in 0..60 {
        press(&mut app, "→");
        if app.screen == Screen::Summary {
            let shown = screen(&app);
            assert!(shown.contains("Duplicates: 7 of 16 runs"), "{shown}");
            return;
        }
    }
    panic!("the lesson ends with the summary");
}

// ── Cases ────────────────────────────────────────────────────────────────────────────────────────

#[test]
fn a_case_is_found_by_its_kind_opened_and_left() {
    let mut app = opened();
    press(&mut app, "o");
    assert_snapshot!("cases-80x24", screen(&app));
    press(&mut app, "Tab ↓ ↓");
    assert_snapshot!("cases-of-a-kind-80x24", screen(&app));
    press(&mut app, "Enter");
    assert_eq!((app.screen, app.at()), (Screen::Run, Time::ZERO));
    let name = app.trace().scenario().name.to_string();
    assert_eq!(app.trace().scenario(), &app.grid().scenario(app.grid().chosen));
    press(&mut app, "] ] ] Esc");
    assert_eq!(app.screen, Screen::Cases);
    assert!(screen(&app).contains(&name));
    press(&mut app, "Esc Esc Esc");
    assert_eq!(app.screen, Screen::Run, "Esc does not go round");
    assert_eq!(app.trace().scenario(), opened().trace().scenario(), "nor is the run lost that was open");
    // The same holds if the list was reopened with its own key.
    press(&mut app, "o Enter o Esc Esc Esc");
    assert_eq!(app.screen, Screen::Run);
}

#[test]
fn the_cases_at_other_sizes() {
    let mut app = opened();
    press(&mut app, "o End");
    for (columns, rows) in [(60, 18), (120, 40)] {
        assert_snapshot!(format!("cases-{columns}x{rows}"), text(&paint(&app, (columns, rows))));
    }
}

#[test]
fn every_case_shows_its_sources_at_every_size() {
    let mut app = opened();
    press(&mut app, "o Home");
    for (name, scenario) in gallery::cases() {
        let about = scenario.about.expect("what it is about");
        for size in [(60, 18), (80, 24), (120, 40), (200, 60)] {
            let painted = text(&paint(&app, size));
            let words = painted.lines().filter_map(|line| line.split('│').next_back());
            let shown: String = words.flat_map(str::split_whitespace).collect();
            for source in &about.sources {
                assert!(shown.contains(source.as_str()), "{name} {size:?}\n{}", text(&paint(&app, size)));
            }
        }
        press(&mut app, "↓");
    }
}

// ── Details ─────────────────────────────────────────────────────────────────────────────────

#[test]
fn the_details_list_all_parameters() {
    let mut app = open(&case("16"), Appearance::default());
    press(&mut app, "d");
    assert_snapshot!("details-80x24", screen(&app));
    let first = row(&paint(&app, SIZE), 1);
    press(&mut app, "↓");
    assert_ne!(row(&paint(&app, SIZE), 1), first);
    press(&mut app, "Home");
    assert_eq!(row(&paint(&app, SIZE), 1), first);
    press(&mut app, "s");
    assert_eq!((app.screen, app.overlay), (Screen::Summary, None), "a key of elsewhere closes it and counts");
}

/// In a list, the details describe the selection and not the run behind it.
#[test]
fn the_details_are_those_of_the_chosen_run() {
    for (keys, run) in [("o ↓ ↓ ↓ d", "naive retry × none"), ("s → ↓ d", "new key per attempt × redelivery")]
    {
        let mut app = opened();
        press(&mut app, keys);
        let told = screen(&app);
        assert!(told.contains(&format!("Details  {run}")) && told.contains("Outcome"), "{told}");
    }
    let mut app = opened();
    press(&mut app, "c ↑ d");
    assert!(screen(&app).contains("Strategy   Naive retry."));
    let two = r#"{"strategy": "naive-retry", "fault": "none", "others": [{"strategy": "escalate-at-once"}]}"#;
    let mut app = open(&json::from_str(two).expect("a scenario"), Appearance::default());
    press(&mut app, "d");
    assert!(screen(&app).contains("Strategy   Agent 2: Escalate at once."), "{}", screen(&app));
}

#[test]
fn a_question_is_not_answered_by_the_details() {
    let mut app = opened();
    press(&mut app, "l");
    for _ in 0..40 {
        press(&mut app, "d");
        assert!(app.shows_future() || !screen(&app).contains("Outcome"), "{}", screen(&app));
        press(&mut app, "Esc →");
    }
}

// ── Richer runs ──────────────────────────────────────────────────────────────────────────────────

/// The key expired between the two charges.
#[test]
fn expiries_appear_in_time_order_in_the_ledger() {
    let screen = paint(&at_end(&case("16")), SIZE);
    let ledger: Vec<String> = pane(&screen, "Ledger");
    assert_snapshot!(ledger.join("\n"), @r"
    ch_1 acme $49.00 new
    ◇ key expired 24:00:02
    ch_2 acme $49.00 new
    Key store
    task-…2921d3b53e → ch_2
    ");
}

#[test]
fn two_agents_have_a_lane_and_a_verdict_each() {
    assert_snapshot!("two-tasks-80x24", screen(&at_end(&case("19"))));
    assert_snapshot!("two-agents-60x18", text(&paint(&at_end(&case("21")), (60, 18))));
}

#[test]
fn an_honest_unknown_is_shown_as_a_right_answer() {
    let app = at_end(&case("18"));
    let shown = screen(&app);
    assert!(shown.contains("Honest unknown: the agent reports that\n it does not know, which is correct."), "{shown}");
    assert!(shown.contains("Reported: unknown: escalate") && !shown.contains("MISSING"), "{shown}");
    let mut app = app;
    press(&mut app, "s");
    assert!(screen(&app).contains("◆ honest unknown"), "{}", screen(&app));
    let shown = screen(&at_end(&case("12")));
    assert!(shown.contains("no charge ✗ MISSING") && shown.contains("False success:"), "{shown}");
}

#[test]
fn an_outage_a_crash_and_a_wait_are_drawn() {
    let scenario = r#"{
        "strategy": "resume-with-key", "fault": [{"down": {"from": "1s", "until": "20s", "sees": "nothing"}}],
        "contract": {"name": "slow", "processing": "5s", "retention": "1m", "ledger": [{"customer": "acme", "amountCents": 4900}]}
    }"#;
    let app = at_end(&Scenario::from_json(scenario).expect("a scenario"));
    assert_snapshot!("outage-80x24", screen(&app));
}

/// The end of a run in which the second attempt asks for another amount.
fn drifting(key: &str) -> String {
    let text = format!(
        r#"{{"strategy": {{"key": "{key}", "drift": {{"fromAttempt": 2, "args": {{"amountCents": 5100}}, "keyFollows": false}}}},
            "fault": "lost-ack"}}"#
    );
    screen(&at_end(&Scenario::from_json(&text).expect("a scenario")))
}

/// Only the arguments that differ from the first attempt's are shown.
#[test]
fn changed_arguments_appear_next_to_the_key() {
    let shown = drifting("per-attempt");
    assert!(shown.contains("task-42-retry1    │") && shown.contains("retry2 $51.00 │"), "{shown}");
    let shown = drifting("none");
    assert!(shown.contains("no key $51.00"), "{shown}");
    assert!(!screen(&at_end(&case("01"))).contains("key task-42  acme"), "where all ask for the same, nothing is said");
}

/// Differences from the previous call are marked.
#[test]
fn calls_with_different_arguments_are_compared_in_a_table() {
    let calls = |key: &str| {
        let shown = drifting(key);
        let table = shown.lines().skip_while(|line| !line.starts_with("─ Calls "));
        table.take(3).map(str::trim_end).collect::<Vec<_>>().join("\n")
    };
    assert_snapshot!(calls("none"), @"
    ─ Calls ────── 1 ────────────────────────────── 2 ──────────────────────────────
     key           none                             none
     amountCents   $49.00                           ≠ $51.00                       …
    ");
    assert_snapshot!(calls("per-attempt"), @"
    ─ Calls ────── 1 ────────────────────────────── 2 ──────────────────────────────
     key           task-42-retry1                   ≠ task-42-retry2
     amountCents   $49.00                           ≠ $51.00                       …
    ");
    assert_snapshot!(calls("per-intent"), @"
    ─ Calls ────── 1 ─────────────────── 2 ─────────────────── 3 ───────────────────
     key           task-42…d92921d3b53e  same                  same
     amountCents   $49.00                ≠ $51.00              same                …
    ");
    assert!(!screen(&at_end(&case("01"))).contains("─ Calls"), "where all ask for the same, nothing is said");
}

#[test]
fn warnings_are_plain_and_long_numbers_end_in_an_ellipsis() {
    let app = open(&case("07"), Appearance::default());
    assert!(
        screen(&app).contains(" Warning: The strategy sends an idempotency key, but the service ignores it."),
        "{}",
        screen(&app)
    );
    let long = Scenario::from_json(
        r#"{"strategy": {"name": "all", "key": "per-intent", "verify": "look-alike-since", "maxAttempts": 3, "timeout": "30s",
            "backoff": {"first": "1s", "factor": 2, "cap": "60s", "jitter": "full"}, "onRefused": "fail",
            "onExhausted": "escalate", "verifyAfter": "2m", "verifyKnowsLag": true, "memo": "by-task",
            "transport": {"retries": 3, "timeout": "10s", "backoff": "1s", "repeatsKey": true},
            "crash": {"at": "5s", "resumeAfter": "10s", "key": "kept", "progress": "lost"}},
            "fault": "outage", "contract": "stripe-v1", "horizon": "2h", "seed": 7, "others": [{"startsAt": "1s"}]}"#,
    );
    let shown = screen(&open(&long.expect("a scenario"), Appearance::default()));
    assert!(shown.contains("… d: more"), "{shown}");
}

// ── Reloading and key hints ───────────────────────────────────────────────────────────────

#[test]
fn a_saved_file_is_shown_and_a_wrong_one_leaves_the_last_good_run() {
    let mut app = open(&case("03"), Appearance::default());
    press(&mut app, "]");
    let at = app.at();
    let mut typos = case("03").to_expanded_json();
    let policy = typos["strategy"].as_object_mut().expect("an object");
    policy.extend([("maxAttemps".to_owned(), 3.into()), ("onRefuse".to_owned(), "retry".into())]);
    app.reload(Scenario::from_json(&typos.to_string()).map_err(|errors| errors.to_string()));
    let shown = screen(&app);
    for hint in ["Not shown: strategy.", "(did you mean \"maxAttempts\"?)", "(did you mean \"onRefused\"?)"] {
        assert!(shown.contains(hint), "{hint}: {shown}");
    }
    assert_eq!(app.trace().scenario(), &case("03"));
    // The error disappears, but every screen keeps a reminder.
    for keys in ["]", "c", "e", "s", "o"] {
        press(&mut app, keys);
        let shown = screen(&app);
        assert!(shown.contains("saved file not shown") && !shown.contains("Not shown"), "{shown}");
    }
    press(&mut app, "Esc");
    app.set_clock(at);
    app.reload(Ok(case("18")));
    assert_eq!((app.trace().scenario(), app.at()), (&case("18"), at));
    assert!(!screen(&app).to_lowercase().contains("not shown"));
}

/// Editing a policy in a file updates the open analysis.
#[test]
fn reloading_keeps_the_current_screen() {
    let mut app = open(&case("03"), Appearance::default());
    for (key, asked) in
        [("c", Screen::Compare), ("w", Screen::Why), ("x", Screen::WhatIf), ("s", Screen::Summary), ("i", Screen::Edit)]
    {
        press(&mut app, key);
        for file in ["18", "03"] {
            app.reload(Ok(case(file)));
            assert_eq!((app.screen, app.trace().scenario()), (asked, &case(file)));
        }
        // An invalid file is reported in full there too.
        for over in ["", "d"] {
            press(&mut app, over);
            let error = "strategy.maxAttempts: found 0, allowed: a whole number from 1 to 1000 (line 4, column 20)";
            app.reload(Err(error.to_owned()));
            let told = screen(&app).replace('\n', "");
            assert!(told.contains("Not shown: strategy") && told.contains("1000 (line 4, column 20)"), "{told}");
        }
        press(&mut app, "Esc Esc");
    }
}

/// In the editor a reload can be undone. A lesson or challenge ignores it.
#[test]
fn reloading_preserves_edits_lessons_and_challenges() {
    let mut app = open(&case("03"), Appearance::default());
    press(&mut app, "i ↓ →");
    let own = app.trace().scenario().clone();
    app.reload(Ok(case("18")));
    assert_eq!((app.trace().scenario(), app.edit().expect("open").scenario()), (&case("18"), &case("18")));
    press(&mut app, "u");
    assert_eq!((app.trace().scenario(), app.edit().expect("open").scenario()), (&own, &own));
    // It can also be undone if the editor was closed.
    press(&mut app, "Esc");
    app.reload(Ok(case("18")));
    assert_eq!(app.trace().scenario(), &case("18"));
    press(&mut app, "i u");
    assert_eq!(app.trace().scenario(), &own);
    for (into, out) in [("Esc l", "Esc"), ("j Enter", "Esc")] {
        assert!(app.follows_file());
        press(&mut app, into);
        assert!(!app.follows_file(), "{into}");
        press(&mut app, out);
    }
    assert!(app.follows_file());
}

/// Leaving the lesson does not load the file either, so a clicker can still return to the page.
#[test]
fn a_file_saved_during_a_lesson_is_announced_but_not_loaded() {
    let file = std::env::temp_dir().join(format!("retryscope-saved-{}.json", std::process::id()));
    let save = |name: &str| std::fs::write(&file, case(name).to_expanded_json().to_string()).expect("a file");
    save("03");
    let mut runtime = Runtime::new(open(&case("03"), Appearance::default()), |_, _| Ok(String::new()))
        .with_watched_file(&file, |file| {
            Scenario::from_json(&std::fs::read_to_string(file).expect("a file")).map_err(|error| error.to_string())
        });
    let mut press = |names: &str| {
        runtime.advance(Duration::ZERO);
        for name in names.split_whitespace() {
            runtime.key(key(name));
            runtime.advance(Duration::ZERO);
        }
        let mut terminal = Terminal::new(TestBackend::new(80, 24)).expect("a buffer");
        terminal.draw(|frame| runtime.draw(frame)).expect("a buffer");
        text(terminal.backend().buffer())
    };
    press("l PgDn PgDn");
    save("18");
    let left = press("Esc");
    assert!(left.contains("The scenario file was saved meanwhile."), "{left}");
    let back = press("PgDn");
    assert!(back.contains("─ 2/"), "{back}");
    press("Esc");
    save("04");
    assert!(press("").contains(&*case("04").name));
    std::fs::remove_file(&file).expect("a file");
}

#[test]
fn each_agent_and_task_has_its_own_outcome() {
    let mut app = at_end(&case("19"));
    let shown = |app: &App, size| text(&paint(app, size));
    let wide = shown(&app, (200, 60));
    assert!(wide.contains("1 / 0 charges, task-43: MISSING"), "{wide}");
    assert!(shown(&app, SIZE).contains("task-43: MISSING"));
    press(&mut app, "c");
    assert!(shown(&app, SIZE).contains("✗ 1 / 0 charges"), "{}", shown(&app, SIZE));
    let compared = shown(&app, (120, 40));
    assert!(compared.contains("1 / 0 charges") && compared.contains("beliefs ✗ done / wrong"), "{compared}");
    assert!(compared.contains("reported completed / none") && compared.contains("reported completed  "), "{compared}");
    press(&mut app, "Esc g Home");
    let large = shown(&app, (80, 24));
    assert!(large.contains("agent 1 waiting") && large.contains("agent 2 waiting"), "{large}");
    press(&mut app, "g x");
    let what_if = shown(&app, (120, 40));
    assert!(what_if.contains("✗ 2 / 0 charges DUPLICATE  completed  "), "{what_if}");
}

/// One charge for two tasks is a failure, and a long clock must not displace the count.
#[test]
fn the_large_count_is_red_on_failure() {
    let inks = |number: &str, size: (u16, u16)| {
        let mut app = at_end(&case(number));
        press(&mut app, "g");
        let screen = paint(&app, size);
        let top = crate::paint::find(&text(&screen), "Reported: ").y + 1;
        let cells = (size.0 * 3 / 4..size.0).flat_map(|x| (top..top + 4).map(move |y| (x, y)));
        let inks = cells.map(|at| &screen[at]).filter(|cell| cell.symbol() != " ").map(|cell| cell.fg.to_string());
        inks.collect::<BTreeSet<_>>().into_iter().collect::<String>()
    };
    for size in [(60, 18), SIZE] {
        assert_eq!([inks("19", size), inks("16", size), inks("18", size)], ["Red", "Red", "Reset"], "{size:?}");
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
    assert!(ledger.contains("t1: DUPLICATE"), "{ledger}");
    press(&mut eight, "s");
    let summary = shown(&eight, (120, 40));
    assert!(summary.contains("2/1/1/1/1/1/1/1"), "{summary}");
    let both = serde_json::json!([{"call": 1, "response": "lose"}, {"call": 2, "response": "lose"}]);
    let two = own((2..3).map(other).collect(), 4_900, both);
    for (size, said) in [((120, 40), "t1, t2: DUPLICATE"), ((60, 18), "t1, t2: DUPLICATE")] {
        assert!(shown(&two, size).contains(said), "{}", shown(&two, size));
    }
    let mut why = opened();
    press(&mut why, "End w ↓ ↓");
    assert!(
        shown(&why, (44, 16)).lines().any(|row| row.contains("attempt 2 started at") && row.ends_with('…')),
        "{}",
        shown(&why, (44, 16))
    );
    let large = shown(&own(serde_json::json!([]), 125_000_000, "lost-ack".into()), (60, 18));
    assert!(large.contains("ch_1 $1,250,000.…") && !large.contains("no name"), "{large}");
}

/// The next key restores the footer.
#[test]
fn an_unbound_key_shows_a_hint() {
    let mut app = opened();
    let footer = |app: &App| row(&paint(app, SIZE), SIZE.1 - 1);
    for (there, key, told) in [
        ("o", "p", "p does nothing here; on the run screen: next contract"),
        ("o", "w", "w does nothing here; on the run screen: explain a ledger entry"),
        ("c", "x", "x does nothing here; on the run screen: what if a message is lost?"),
        ("c", "r", "r does nothing here; on the run screen: show the duplicate risk"),
    ] {
        press(&mut app, there);
        let before = footer(&app);
        press(&mut app, key);
        assert!(footer(&app).contains(told), "{}", footer(&app));
        press(&mut app, "Home");
        assert_eq!(footer(&app), before, "{there} {key}");
        press(&mut app, "Esc");
    }
}

/// A global key either works or explains why it does not.
#[test]
fn global_keys_respond_on_every_screen() {
    for screen in ["Home", "s", "o", "e", "w", "x", "c", "i", "j", "y", "d"] {
        for key in ["s", "e", "l", "o", "j", "d", "t", "n", "g", "?", "."] {
            let mut app = opened();
            press(&mut app, "] ]");
            press(&mut app, screen);
            let before = paint(&app, SIZE);
            press(&mut app, key);
            assert!(paint(&app, SIZE) != before, "{key} on {screen}\n{}", text(&before));
        }
    }
}

/// One agent charges twice while another reports a false success.
#[test]
fn a_duplicate_counts_whatever_is_wrong_for_another_agent() {
    let scenario = r#"{
        "strategy": { "key": "none", "maxAttempts": 2, "onExhausted": "escalate" },
        "fault": [{ "call": 1, "response": "lose" }, { "call": 2, "request": "lose" }, { "call": 3, "response": "lose" }],
        "others": [{
            "task": { "id": "task-43", "tool": "create_charge", "args": { "customer": "bolt", "amountCents": 1200 } },
            "startsAt": "5s",
            "strategy": "timeout-is-success"
        }]
    }"#;
    let mut app = open(&json::from_str(scenario).expect("a scenario"), Appearance::default());
    assert_eq!(app.trace().tally().charged_each(app.trace().scenario()), [2, 0]);
    assert_eq!(app.trace().worst(), OutcomeKind::FalseSuccess, "what is worst hides the duplicate");
    let several = app.grid().cells().filter(|cell| {
        let each = app.grid().outcome(*cell).expect("few events").0.charged_each(&app.grid().scenario(*cell));
        each.iter().any(|charges| *charges > 1)
    });
    let right = format!("Duplicates: {} of {} runs.", several.count(), app.grid().cells().count());
    press(&mut app, "s");
    assert!(screen(&app).contains(&right), "{right}\n{}", screen(&app));
}

#[test]
fn reloading_removes_a_deleted_strategy_from_the_grid() {
    let preset = Scenario::presets().next().expect("a preset");
    let mut own = preset.clone();
    own.strategy.name = Text::new("mine");
    let mut app = open(&own, Appearance::default());
    assert_eq!(app.grid().strategies.len(), 5);
    app.reload(Ok(preset));
    assert_eq!(app.grid().strategies.len(), 4);
}
