//! The Why, What if and Compare screens.

use std::fmt::Write as _;

use insta::assert_snapshot;
use retryscope::advise::prevent::prevent;
use retryscope::model::gallery;
use retryscope::model::strategy::Attempts;
use retryscope::model::{Fault, Scenario, Strategy, Text, Time};
use retryscope::search::mend::NEVER;
use retryscope::sim::simulate;
use retryscope::trace::cause::chain;
use retryscope::trace::{Observed, Snapshot};
use retryscope::tui::app::{App, Screen};
use retryscope::tui::lesson::LessonState;
use retryscope::tui::picture::Picture;
use retryscope::tui::theme::Appearance;

use crate::paint::{self, paint, press, screen, text};

fn open(strategy: &str, fault: &str, secs: u64) -> App {
    let mut app = paint::app(strategy, fault, Appearance::default());
    app.set_clock(Time::from_ms(secs * 1_000));
    app
}

fn secs(app: &App) -> u64 {
    app.at().as_ms() / 1_000
}

// ── Why? ─────────────────────────────────────────────────────────────────────────────────────────

#[test]
fn the_late_charge_is_explained_by_the_read_back_before_the_commit() {
    let mut app = open("verify-then-retry", "late-commit", 92);
    press(&mut app, "w ↓ ↓");
    app.finish_tasks();
    press(&mut app, "↓");
    assert_snapshot!("why", screen(&app));
    let flat = screen(&app).split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(flat.contains("the lookup ran 57 s before the commit"), "{flat}");
    assert!(
        flat.contains("smallest safe change that prevents the duplicate: Client key: one key per intent, derived"),
        "{flat}"
    );
    // The fix stays for every charge, and closing the screen cancels the search.
    press(&mut app, "→");
    assert!(screen(&app).contains("Client key: one key per intent, derived"), "{}", screen(&app));
    press(&mut app, "Esc");
    assert!(app.analysis.why.is_none());
}

#[test]
fn enter_moves_the_clock_to_a_cause() {
    let mut app = open("verify-then-retry", "late-commit", 92);
    press(&mut app, "w ↓ ↓ ↓ Enter");
    assert_eq!((secs(&app), app.screen), (33, Screen::Why));
    assert!(screen(&app).contains("ch_2 at 01:30"), "the clock stands before the charge, which is still explained");
    press(&mut app, "↓ Enter");
    assert_eq!(secs(&app), 30);
    press(&mut app, "Esc");
    assert_eq!((secs(&app), app.screen), (30, Screen::Run));
}

#[test]
fn up_and_down_go_through_the_links_of_all_charges() {
    let mut app = open("verify-then-retry", "late-commit", 92);
    press(&mut app, "w ↑");
    let why = app.analysis.why.as_ref().expect("an explanation");
    assert_eq!((why.charge, why.link + 1), (0, why.links.len()), "up from the last charge is the first's fault");
    press(&mut app, "↓ →");
    assert_eq!(app.analysis.why.as_ref().expect("an explanation").charge, 0, "the last is followed by the first");
    press(&mut app, "3");
    assert_eq!(app.analysis.why.as_ref().expect("an explanation").link, 2, "a digit chooses of what is listed");
}

#[test]
fn the_duplicate_is_selected_even_if_it_is_not_the_last_charge() {
    let file = r#"{"strategy": "naive-retry", "fault": "lost-ack",
        "others": [{"startsAt": "1m", "task": {"id": "task-43", "tool": "create_charge", "args": {"customer": "bolt"}}}]}"#;
    let scenario = Scenario::from_json(file).expect("a scenario");
    let mut app = App::new(&scenario, LessonState::built_in(), Appearance::default()).expect("a short run");
    press(&mut app, "End w");
    let why = app.analysis.why.as_ref().expect("an explanation");
    assert_eq!((why.charges.len(), why.charge), (3, 1));
}

#[test]
fn an_empty_ledger_and_a_right_one_say_so() {
    // Future charges are explained only if the future is shown.
    let mut app = open("verify-then-retry", "late-commit", 5);
    press(&mut app, "w");
    assert!(screen(&app).contains("ch_2 at 01:30") && secs(&app) == 5, "{}", screen(&app));
    press(&mut app, "Esc h w");
    let empty = screen(&app);
    assert!(empty.contains("The ledger is empty at 00:05") && !empty.contains("Enter go there"), "{empty}");
    press(&mut app, "↓ ↑ Tab Enter w");
    assert_eq!((secs(&app), app.screen), (5, Screen::Run));
    let mut app = open("pinned-intent-key", "late-commit", 92);
    press(&mut app, "F12");
    assert!(screen(&app).contains("Nothing is wrong with the ledger so far."));
}

#[test]
fn a_recorded_duplicate_gets_advice_about_keys() {
    let lost = r#"[{"call": 1, "response": "lose"}, {"call": 2, "response": "lose"}, {"call": 3, "response": "lose"}]"#;
    for (keys, told) in [
        ("stored", "With one key for all of them, a simulation of the same faults ends with 1 charge."),
        ("ignored", "One key for all of them may not be enough with this service:"),
    ] {
        let text = format!(r#"{{"strategy": "naive-retry", "fault": {lost}, "contract": {{"keys": "{keys}"}}}}"#);
        let mut trace = simulate(&Scenario::from_json(&text).expect("a scenario")).expect("a short run");
        trace.observe(Observed::whole(Text::new("a file")));
        let mut app = App::showing(trace, LessonState::built_in(), Appearance::default());
        press(&mut app, "End w");
        let shown = screen(&app).split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(shown.contains(told), "{shown}");
    }
}

// ── What if? ─────────────────────────────────────────────────────────────────────────────────────

#[test]
fn each_alternative_is_compared_with_the_original_run() {
    let mut app = open("verify-then-retry", "late-commit", 10);
    press(&mut app, "x");
    assert_snapshot!("what_if", screen(&app));
    press(&mut app, "↓ End");
    assert_snapshot!("what_if_changed", screen(&app));
    assert_snapshot!("what_if_low", text(&paint(&app, (60, 18))));
}

#[test]
fn a_changed_run_can_be_opened_and_asked_about_and_left_again() {
    let mut app = open("naive-retry", "late-commit", 32);
    press(&mut app, "x Tab ↓");
    let asked = screen(&app);
    press(&mut app, "Enter");
    assert_eq!((secs(&app), app.screen, app.trace().tally().charges), (0, Screen::Run, 3));
    // A nested What if does not replace the outer one.
    press(&mut app, "x ↓ Enter Esc Esc Esc");
    assert_eq!((screen(&app), app.trace().tally().charges), (asked, 2));
    press(&mut app, "Esc");
    assert_eq!((secs(&app), app.screen), (32, Screen::Run));
}

#[test]
fn the_original_and_the_changed_run_share_the_clock() {
    let mut app = open("verify-then-retry", "late-commit", 1);
    press(&mut app, "/ →");
    assert_eq!(secs(&app), 2);
    assert!(
        text(&paint(&app, (100, 24)))
            .contains("Identical until 00:02: the changed run has its request arrive, this run does not.")
    );
    // The clock stops at the events of both runs: a response at 4 s and a timeout at 30 s.
    press(&mut app, "]");
    assert_eq!(secs(&app), 4);
    press(&mut app, "]");
    assert_eq!(secs(&app), 30);
    press(&mut app, "[ Esc");
    assert_eq!((secs(&app), app.screen), (4, Screen::Run));
    // If the changed run is longer, closing clamps the clock to the original.
    let mut app = open("naive-retry", "none", 1);
    press(&mut app, "x ↓ End");
    assert!(secs(&app) > 30, "{}", secs(&app));
    press(&mut app, "Esc");
    assert_eq!(secs(&app), 4);
}

#[test]
fn what_if_covers_lookups_and_rewinds_to_the_last_message() {
    let mut app = open("verify-then-retry", "lost-ack", 32);
    press(&mut app, "x");
    let text = screen(&app);
    assert!(text.contains("What if lookup 1") && text.contains("has its response lost"), "{text}");
    press(&mut app, "Esc End x");
    assert!(screen(&app).contains("What if lookup result 1"), "{}", screen(&app));
    assert_eq!(secs(&app), 33, "and the clock with it");
    press(&mut app, "Tab");
    assert!(screen(&app).contains("This is the only one."), "{}", screen(&app));
    for keys in ["Esc", "x x", "x Enter Esc Esc", "x s s"] {
        press(&mut app, keys);
        assert_eq!((secs(&app), app.screen), (35, Screen::Run), "{keys}: as if it had not been asked");
    }
}

#[test]
fn what_if_needs_a_message_in_flight() {
    let file = r#"{"strategy": "naive-retry", "fault": "none", "network": {"latency": "0s"}}"#;
    let mut app = paint::open(&Scenario::from_json(file).expect("a scenario"), Appearance::default());
    press(&mut app, "End x");
    assert_eq!(app.screen, Screen::Run);
    assert!(screen(&app).contains("No message has been in flight yet"), "{}", screen(&app));
}

#[test]
fn every_cause_has_a_sentence_at_80_columns() {
    for scenario in Scenario::presets() {
        let strategy = scenario.strategy.name.to_string();
        let fault = scenario.fault.name.to_string();
        let mut app = open(&strategy, &fault, 0);
        press(&mut app, "End w");
        let shown = screen(&app);
        let rows: Vec<&str> = shown.lines().collect();
        // The sentence is beside or below the title.
        let wordless = |pair: &&[&str]| pair[0].chars().count() < 26 && !pair[1].starts_with("        ");
        assert_eq!(rows.windows(2).filter(|pair| pair[0].contains('◂')).filter(wordless).count(), 0, "{shown}");
    }
}

// ── Compare ──────────────────────────────────────────────────────────────────────────────────────

#[test]
fn four_strategies_under_one_fault_at_the_same_clock() {
    let mut app = open("verify-then-retry", "late-commit", 37);
    press(&mut app, "c");
    assert_snapshot!("compare_strategies", screen(&app));
    press(&mut app, "c End");
    assert_snapshot!("compare_faults", screen(&app));
    press(&mut app, "Esc Home F8");
    assert_snapshot!("compare_low", text(&paint(&app, (60, 18))));
}

#[test]
fn compare_cycles_the_fault_and_opens_a_row() {
    let mut app = open("naive-retry", "lost-ack", 33);
    press(&mut app, "c ↓ ↓ f");
    let compare = app.analysis.compare.as_ref().expect("rows");
    assert_eq!((compare.runs.row, compare.base().fault), (2, 2), "the row stays, the fault is the next");
    press(&mut app, "4 Enter");
    assert_eq!((app.screen, secs(&app)), (Screen::Run, 33));
    assert_eq!(app.trace().scenario().strategy.name.to_string(), "pinned-intent-key");
    assert_eq!(app.trace().scenario().fault.name.to_string(), "late-commit");
}

#[test]
fn a_recorded_run_is_compared_with_simulated_ones() {
    let mut trace = open("naive-retry", "lost-ack", 0).trace().clone();
    trace.observe(Observed::whole(Text::new("a file")));
    let mut app = App::showing(trace, LessonState::built_in(), Appearance::default());
    press(&mut app, "c");
    assert!(screen(&app).contains("4 strategies under lost-ack"), "{}", screen(&app));
    press(&mut app, "2 Enter");
    assert_eq!((app.screen, app.is_observed()), (Screen::Run, false), "the simulated one of the same strategy");
    press(&mut app, "0");
    assert!(app.is_observed(), "and back");
}

#[test]
fn the_clock_is_clamped_to_the_visible_runs() {
    // Faults end at 92 s, the strategies without a fault at 4 s.
    let mut app = open("naive-retry", "none", 0);
    press(&mut app, "c c End");
    assert_eq!(secs(&app), 92);
    press(&mut app, "1 c");
    assert_eq!(secs(&app), 4);
    // The clock is clamped to a short run, even if it was set next to a longer one.
    press(&mut app, "c End 3 Enter");
    assert_eq!((app.screen, secs(&app)), (Screen::Run, 92));
    press(&mut app, "F F");
    assert_eq!(secs(&app), 4);
}

#[test]
fn playing_goes_to_the_end_of_the_longest_run() {
    let mut app = open("naive-retry", "none", 0);
    press(&mut app, "c c space");
    for _ in 0..2_000 {
        app.advance(std::time::Duration::from_millis(100));
    }
    assert!(!app.player.playing);
    assert_eq!(secs(&app), 92, "that of the late commit, though the run that is open ends at 4 s");
    press(&mut app, "s");
    assert_eq!((app.screen, secs(&app)), (Screen::Summary, 4));
}

#[test]
fn compare_scrolls_to_the_selected_row() {
    let strategy = Strategy { max_attempts: Attempts::new(7), ..Strategy::presets()[0].clone() };
    let scenario = Scenario::new(strategy, Fault::presets()[2].clone());
    let mut app = paint::open(&scenario, Appearance::default());
    press(&mut app, "c");
    assert!(text(&paint(&app, (60, 18))).contains("▸5 naive retry"), "{}", text(&paint(&app, (60, 18))));
    press(&mut app, "1");
    assert!(text(&paint(&app, (60, 18))).contains("▸1 naive retry"));
}

#[test]
fn hiding_the_future_hides_the_divergence() {
    let mut app = open("verify-then-retry", "late-commit", 10);
    press(&mut app, "h c");
    let text = screen(&app);
    assert!(text.contains("Identical so far.") && !text.contains("00:31"), "{text}");
}

// ── The cases ────────────────────────────────────────────────────────────────────────────────────

#[test]
fn every_case_is_explained_and_has_its_smallest_change() {
    let mut told = String::new();
    for (case, scenario) in gallery::cases() {
        let trace = simulate(&scenario).expect("a short run");
        writeln!(told, "{case}: {}", trace.worst()).expect("a string");
        if let Some(charge) = Snapshot::at(&trace, trace.end()).ledger.last() {
            for link in chain(&trace, charge.id, trace.end()) {
                writeln!(told, "  {} {}: {}", link.at, link.title, link.sentence).expect("a string");
            }
        }
        if !trace.worst().is_honest() {
            let found = prevent(&scenario, &NEVER).expect("a change");
            assert!(found.run.worst().is_honest() && found.run.scenario().fault == scenario.fault, "{case}");
            writeln!(told, "  prevented by: {}. {}", found.changes.join("; "), found.summary()).expect("a string");
        }
        told.push('\n');
    }
    assert_snapshot!("cases", told);
}

#[test]
fn runs_that_have_no_room_beside_the_others_are_counted() {
    let own = r#"{"strategy": "naive-retry", "fault": [{"call": 1, "request": "lose"}]}"#;
    let scenario = Scenario::from_json(own).expect("a scenario");
    let mut app = App::new(&scenario, LessonState::built_in(), Appearance::default()).expect("a short run");
    press(&mut app, "c Tab");
    let hidden = |rows| Picture::of(&app, (60, rows)).text().lines().any(|line| line.starts_with(" 1 more "));
    assert_eq!([18, 19].map(hidden), [true, false]);
}
