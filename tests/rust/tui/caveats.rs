//! Runs whose counts look right, but hide a late request or a changed amount. Also amounts in other currencies.

use retryscope::model::contract::Retention;
use retryscope::model::spec::RunSpec;
use retryscope::model::strategy::{Attempts, OnExhausted};
use retryscope::model::{Scenario, SimDuration};
use retryscope::search::map::PARAMETERS;
use retryscope::sim::simulate;
use retryscope_core::judgement::caveat::{self, Caveat};
use retryscope_core::recipe::fix;
use serde_json::{Value, json};

use crate::tui::paint::{at_end, case, paint, press, screen, text, words};

fn scenario(file: &Value) -> Scenario {
    Scenario::from_json(&file.to_string()).expect("a scenario")
}

fn late_copy(strategy: &str, apart: &str) -> Scenario {
    let fault = json!([{ "call": 1, "request": { "copies": 2, "apart": apart } }]);
    scenario(&json!({ "strategy": strategy, "contract": "stripe-v1", "fault": fault }))
}

fn changed(args: &Value) -> Scenario {
    let drift = json!({ "args": args, "fromAttempt": 2, "keyFollows": false });
    scenario(&json!({ "strategy": { "key": "per-intent", "drift": drift }, "fault": "late-commit" }))
}

fn caveat_of(scenario: &Scenario) -> Option<Caveat> {
    caveat::of_run(&simulate(scenario).expect("a short run"))
}

#[test]
fn a_late_request_is_a_caveat_exactly_if_it_charges_again_within_the_named_horizon() {
    for strategy in ["naive-retry", "pinned-intent-key"] {
        for apart in ["2h", "23h", "25h", "1501m", "900h"] {
            let run = late_copy(strategy, apart);
            let charges = |horizon| simulate(&Scenario { horizon, ..run.clone() }).expect("a run").tally().charges;
            match caveat_of(&run) {
                Some(Caveat::LateRequest(late)) => {
                    assert_eq!(charges(late.sufficient_horizon), 2, "{strategy} {apart}");
                }
                other => {
                    assert_eq!((other, charges("1000h".parse().expect("a time"))), (None, 1), "{strategy} {apart}");
                }
            }
        }
    }
}

#[test]
fn only_a_change_beyond_wording_is_a_caveat() {
    for (args, is_caveat) in [
        (json!({ "amountCents": 9_900 }), true),
        (json!({ "customer": "initech" }), true),
        (json!({ "customer": "ACME" }), false),
        (json!({ "description": "Bill for March" }), false),
    ] {
        let run = simulate(&changed(&args)).expect("a short run");
        assert_eq!(caveat::about_count(&run).is_some(), is_caveat, "{args}");
    }
}

#[test]
fn no_screen_calls_a_run_with_a_caveat_right() {
    let other_amount = changed(&json!({ "amountCents": 9_900 }));
    let mut escalated = other_amount.clone();
    escalated.strategy.max_attempts = Attempts::new(2);
    escalated.strategy.on_exhausted = OnExhausted::Escalate;
    let two_losses = json!([{ "call": 1, "request": "lose" }, { "call": 2, "response": "lose" }]);
    escalated.fault = scenario(&json!({ "strategy": "naive-retry", "fault": two_losses })).fault;
    for (run, sentence, labels, is_judged) in [
        (late_copy("pinned-intent-key", "25h"), "Set \"horizon\": \"25h\"", ["still in flight", "not final"], false),
        (escalated, "the ledger holds acme $99.00", ["not the one", "differs"], false),
        (other_amount, "the ledger holds acme $99.00", ["not the one", "not as asked"], true),
    ] {
        let mut app = at_end(&run);
        for keys in ["", "w", "Esc d"] {
            press(&mut app, keys);
            assert!(words(&screen(&app)).contains(sentence), "{}", screen(&app));
        }
        for keys in ["Esc", "s"] {
            press(&mut app, keys);
            let shown = text(&paint(&app, (200, 55)));
            assert!(labels.iter().any(|label| shown.contains(label)), "{shown}");
        }
        let mut app = at_end(&run);
        press(&mut app, "c");
        assert_eq!(text(&paint(&app, (200, 55))).contains("? 1 charge: "), !is_judged, "{}", screen(&app));
        assert!(!screen(&app).contains("with exactly one charge") || !is_judged, "{}", screen(&app));
    }
}

#[test]
fn a_cell_of_the_map_has_no_verdict_exactly_if_its_late_request_would_charge_again() {
    let mut run = late_copy("pinned-intent-key", "90m");
    run.contract.retention = Retention::For(SimDuration::hours(1));
    let mut app = at_end(&run);
    let index = |name| PARAMETERS.iter().position(|parameter| parameter.name == name).expect("a parameter");
    app.search_screen_mut().heat.parameters = [index("copy-apart"), index("horizon")];
    press(&mut app, "e 2");
    app.finish_tasks();

    let map = app.search_screen().heat.task.latest.as_ref().expect("a map");
    let columns = map.x.values.len();
    for (index, cell) in map.cells.iter().enumerate() {
        let run = map.scenario(index % columns, index / columns);
        let charges = |horizon| simulate(&Scenario { horizon, ..run.clone() }).expect("a run").tally().charges;
        assert_eq!(cell.is_none(), charges(run.horizon) < charges(SimDuration::hours(48)), "{}", run.name);
    }
    let shown = screen(&app);
    assert!(["no verdict", "still in flight", "✓"].iter().all(|part| shown.contains(part)), "{shown}");
}

#[test]
fn a_fix_does_not_rely_on_the_horizon() {
    let mut run = late_copy("naive-retry", "25h");
    run.fault.plan.calls[0].response = retryscope::model::fault::MessageDelivery::Lost;
    let fixed = fix::find(&RunSpec::from_scenario(run)).expect("a fix").spec;
    let whole = fixed.with_horizon_for("48h".parse().expect("a time")).simulate().expect("a short run");
    assert_eq!(whole.tally().charges, 1);
}

#[test]
fn the_cache_that_swallows_a_payment_is_the_marked_line() {
    let lines = at_end(&case("second-payment-swallowed")).code().expect("code").lines;
    let marked: Vec<&str> =
        lines.iter().filter(|line| line.is_current || line.flaw.is_some()).map(|line| line.text.trim()).collect();
    assert_eq!(marked, ["if args in succeeded: return \"completed\""]);
}

#[test]
fn amounts_follow_the_currency_of_the_task() {
    for (currency, each, total) in [
        ("eur", "€49.00", "€98.00"),
        ("JPY", "¥4,900", "¥9,800"),
        ("¥", "¥4,900", "¥9,800"),
        ("CHF", "CHF 49.00", "CHF 98.00"),
        ("kwd", "KWD 4.900", "KWD 9.800"),
    ] {
        let args = json!({ "customer": "acme", "amountCents": 4_900, "currency": currency });
        let task = json!({ "id": "order-1", "tool": "pay", "args": args });
        let app = at_end(&scenario(&json!({ "task": task, "strategy": "naive-retry", "fault": "lost-ack" })));
        let shown = text(&paint(&app, (120, 40)));
        assert!(shown.matches(each).count() == 2 && shown.contains(total) && !shown.contains('$'), "{shown}");
    }
}

#[test]
fn the_faults_of_one_message_give_no_tick_to_the_run_with_a_late_copy() {
    let mut app = at_end(&late_copy("pinned-intent-key", "25h"));
    press(&mut app, "x");
    let screens = std::iter::repeat_with(|| {
        press(&mut app, "Tab");
        text(&paint(&app, (120, 40)))
    });
    let shown = screens.take(3).find(|shown| shown.contains("What if response 1…")).expect("the response");

    let list: Vec<&str> = shown.lines().filter_map(|line| Some(line.split('│').next()?.trim())).collect();
    assert!(list.contains(&"? 1 charge") && !list.contains(&"✓ 1 charge"), "{shown}");
}
