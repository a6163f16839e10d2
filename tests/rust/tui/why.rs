//! The Why screen.

mod causes;
mod fix;
mod generated;
mod settings;
mod whole_fix;

use std::fmt::Write as _;

use insta::assert_snapshot;
use retryscope::model::{Scenario, Text, gallery};
use retryscope::sim::simulate;
use retryscope::trace::Observed;
use retryscope_screen::app::{App, Screen};
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::screens::why::state::Why;
use retryscope_screen::theme::Appearance;

use crate::support::effort::is_thorough;
use crate::tui::paint::{
    at_end, find, open_at, paint, presets_and_cases, press, press_in_vain, sampled, screen, secs, selected_run, text,
    words,
};
use crate::tui::stage::Stage;

fn finished(file: &str) -> App {
    at_end(&Scenario::from_json(file).expect("a scenario"))
}

#[test]
fn the_late_charge_is_explained_by_an_early_lookup() {
    let mut app = open_at("verify-then-retry", "late-commit", 92);
    press(&mut app, "w");
    assert_snapshot!("why", screen(&app));
    press(&mut app, "Esc");
    assert!(app.why_state().is_none());
}

#[test]
fn every_cause_is_numbered_on_the_picture() {
    for (scenario, index) in sampled(presets_and_cases().zip(0..), 3) {
        let mut app = at_end(&scenario);
        press(&mut app, "w");
        let size = if index < 16 { (80, 24) } else { (120, 55) };
        let stage = Stage::of(&app, size);
        let buffer = paint(&app, size);
        let causes = app.why_state().expect("an explanation").links.len();
        for number in (1..=causes).map(|number| number.to_string()) {
            // The number looks the same in the list and on the picture.
            let listed = &buffer[(2, find(&stage.screen, &format!("  {number}   ")).y)];
            let rows = buffer.content.chunks(size.0.into()).take(stage.bottom.into()).skip(stage.top.into());
            let count = rows.flatten().filter(|cell| *cell == listed).count();
            assert!(count == 1 || stage.has_scrolled(), "{number}\n{}", stage.screen);
        }
        assert!(index >= 16 || !stage.has_scrolled(), "{}", stage.screen);
    }
}

#[test]
fn an_outage_is_named_and_each_number_stands_on_its_own_entry() {
    let numbered = |app: &mut App, number: &str| {
        let stage = Stage::of(app, (120, 55));
        let mut entries = [stage.agent(), stage.ledger()].concat().into_iter();
        entries.find(|entry| entry.split(' ').skip(2).any(|word| word == number)).expect(&stage.screen)
    };
    let mut app = finished(r#"{"strategy": "naive-retry", "fault": "outage"}"#);
    press(&mut app, "w");
    assert!(screen(&app).contains("The service was unavailable when request 1 arrived."), "{}", screen(&app));
    assert!(numbered(&mut app, "1").starts_with("! unavailable"));
    assert!(numbered(&mut app, "3").starts_with("× failed"));

    let mut app = at_end(&crate::tui::paint::case("timeout-as-success"));
    press(&mut app, "w");
    assert!(numbered(&mut app, "2").starts_with("✓ completed"));

    let down = r#"[{"call": 1, "response": "lose"}, {"down": {"from": "32s", "until": "34s"}}]"#;
    let mut app = finished(&format!(r#"{{"strategy": "verify-then-retry", "fault": {down}}}"#));
    press(&mut app, "w");
    assert!(screen(&app).contains("The service was down for the lookup, so"), "{}", screen(&app));
}

#[test]
fn enter_plays_the_fixed_run_and_esc_returns() {
    let mut app = open_at("verify-then-retry", "late-commit", 92);
    press(&mut app, "w");
    let why = screen(&app);
    press(&mut app, "Enter");
    assert_eq!((app.drawn_screen(), secs(&app), app.player().playing), (Screen::Run, 0, true));
    assert_eq!(selected_run(&app), "pinned key × late-commit");
    press(&mut app, "Esc");
    assert_eq!(screen(&app), why);
    press(&mut app, "Esc");
    assert_eq!((app.drawn_screen(), secs(&app), app.trace().tally().charges), (Screen::Run, 92, 2));
}

#[test]
fn the_fix_is_the_part_of_the_recipe_that_this_run_lacks() {
    let lost = r#"[{"call": 1, "response": "lose"}, {"call": 2, "response": "lose"}, {"call": 3, "response": "lose"}]"#;
    for (strategy, fault, contract, fix) in [
        (r#""naive-retry""#, r#""lost-ack""#, "{}", "Pin the key: save it and the first arguments"),
        (r#""naive-retry""#, r#""lost-ack""#, r#"{"keys": "ignored"}"#, "send it once. Ask a person"),
        (r#""naive-retry""#, r#""redelivery""#, r#"{"keys": "ignored"}"#, "The service must honour idempotency keys"),
        (r#""pinned-intent-key""#, r#""lost-ack""#, r#"{"retention": "10s"}"#, "and send it once"),
        (r#""naive-retry""#, r#""lost-ack""#, r#"{"retention": "5m"}"#, "State the key lifetime: after 270 s"),
        (
            r#""pinned-intent-key""#,
            r#"[{"call": 1, "request": {"copies": 2, "apart": "20s"}}]"#,
            r#"{"retention": "10s"}"#,
            "keep its keys long enough for the last retry and the slowest request",
        ),
        (r#"{"key": "per-intent"}"#, lost, "{}", "After the last attempt, report unknown"),
    ] {
        let mut app = finished(&format!(r#"{{"strategy": {strategy}, "fault": {fault}, "contract": {contract}}}"#));
        press(&mut app, "w");
        assert!(words(&screen(&app)).contains(fix), "{}", screen(&app));
        // In 24 rows, the changes to the service take precedence over the command.
        assert!(words(&text(&paint(&app, (80, 28)))).contains("retryscope starter"), "{}", screen(&app));
        press(&mut app, "Enter");
        assert!(app.trace().worst().is_honest(), "{}", screen(&app));
    }
}

#[test]
fn selecting_a_cause_scrolls_a_long_run_to_it() {
    let mut app = finished(r#"{"strategy": "verify-then-retry", "fault": "late-commit"}"#);
    press(&mut app, "w");
    assert!(Stage::of(&app, (80, 18)).has_scrolled());
    press(&mut app, "↓");
    assert!(!Stage::of(&app, (80, 18)).has_scrolled(), "{}", text(&paint(&app, (80, 18))));
}

#[test]
fn the_arrows_go_from_duplicate_to_duplicate() {
    let mut app = finished(
        r#"{"strategy": "naive-retry", "fault": [{"call": 1, "response": "lose"}, {"call": 2, "response": "lose"}],
        "others": [{"startsAt": "2m", "task": {"id": "task-43", "tool": "create_charge", "args": {"customer": "bolt"}}}]}"#,
    );
    for (key, id) in [("w", "ch_3"), ("←", "ch_2"), ("←", "ch_3")] {
        press(&mut app, key);
        assert!(screen(&app).contains(&format!("Why is {id} a duplicate?")), "{}", screen(&app));
    }
}

#[test]
fn a_correct_run_needs_no_fix() {
    let mut app = open_at("pinned-intent-key", "late-commit", 5);
    press(&mut app, "F12");
    let shown = screen(&app);
    assert!(shown.contains("Why is there no second charge?") && shown.contains("recognised the key"), "{shown}");
    assert!(!shown.contains("Fix") && !shown.contains("watch the fix"), "{shown}");
    press_in_vain(&mut app, "Enter");
    press(&mut app, "w");
    assert_eq!((secs(&app), app.drawn_screen()), (5, Screen::Run));
}

#[test]
fn a_recorded_duplicate_gets_the_recipe_too() {
    for (strategy, keys, fix) in
        [("naive-retry", "stored", "Pin the key"), ("pinned-intent-key", "ignored", "Ask a person")]
    {
        let text = format!(r#"{{"strategy": "{strategy}", "fault": "lost-ack", "contract": {{"keys": "{keys}"}}}}"#);
        let mut trace = simulate(&Scenario::from_json(&text).expect("a scenario")).expect("a short run");
        trace.observe(Observed::whole(Text::new("a file")));
        let mut app = App::showing(trace, LessonState::built_in(), Appearance::default());
        press(&mut app, "End w");
        assert!(words(&screen(&app)).contains(fix), "{}", screen(&app));
        press(&mut app, "Enter Esc Esc");
        assert!(app.is_observed() && app.drawn_screen() == Screen::Run);
    }
}

/// A case's outcome, and its causes.
fn explanation(case: &str, scenario: &Scenario) -> String {
    let trace = simulate(scenario).expect("a short run");
    let mut text = format!("{case}: {}\n", trace.worst());
    for link in Why::new(&trace, trace.end()).links {
        writeln!(text, "  {} {}", link.at, link.sentence).expect("a string");
    }
    text
}

#[test]
fn every_case_is_explained() {
    let cases = sampled(gallery::cases(), 8);
    let explanations: Vec<String> = cases.map(|(case, scenario)| explanation(case, &scenario)).collect();
    if is_thorough() {
        assert_snapshot!("cases", explanations.join("\n"));
    } else {
        let all = include_str!("snapshots/rust__tui__why__cases.snap");
        for explanation in explanations {
            assert!(all.contains(&explanation), "`cargo thorough` updates the snapshot\n{explanation}");
        }
    }
}
