//! Each kind of message has one name on every screen.

use retryscope::model::Scenario;
use retryscope::trace::{Refusal, Response, names};
use serde_json::{Value, json};

use super::Stage;
use crate::tui::paint::{SIZE, at_end, paint, press, press_unchecked, sampled, text};

fn scenario(file: &Value) -> Scenario {
    Scenario::from_json(&file.to_string()).expect("a scenario")
}

/// Runs in which nothing is refused, each with the response that it gets instead.
fn unrefused() -> [(Scenario, Response); 4] {
    let run = |fault: Value, contract: Value| {
        scenario(&json!({ "strategy": "new-key-per-attempt", "fault": fault, "contract": contract }))
    };
    let slow = json!({ "strategy": "pinned-intent-key", "fault": "none", "contract": { "processing": "45s" } });
    [
        (scenario(&slow), Response::Refused(Refusal::InProgress)),
        (run(json!("outage"), json!("keyed")), Response::Refused(Refusal::Unavailable)),
        (run(json!([{ "call": 1, "request": "refuse" }]), json!("keyed")), Response::Broken { refused: true }),
        (run(json!([{ "call": 1, "response": "reset" }]), json!("keyed")), Response::Broken { refused: false }),
    ]
}

#[test]
fn only_a_rejected_key_or_argument_is_called_refused() {
    for (scenario, response) in unrefused() {
        let name = names::of_response(response).long;
        let mut app = at_end(&scenario);
        let story = retryscope_core::report::story::text(app.trace());
        let events: Vec<&str> = story.lines().filter(|line| line.starts_with("00:")).collect();
        assert!(!events.is_empty() && events.iter().all(|line| !line.contains("refuse")), "{story}");
        // The code and the fix of the pinned key say what to do about a refusal.
        let shown =
            |app: &_| text(&paint(app, (200, 55))).replace("refused: return", "").replace("arguments are refused", "");
        for keys in ["c", "Esc", "w", "Esc"] {
            press(&mut app, keys);
            assert!(!shown(&app).contains("refuse"), "{}", shown(&app));
            assert!(keys == "w" || shown(&app).contains(name), "{name}\n{}", shown(&app));
        }
        while let Some(earlier) = app.trace().event_before(app.clock_time()) {
            app.set_clock(earlier);
            assert!(!shown(&app).contains("refuse"), "{}", shown(&app));
        }
    }
}

#[test]
fn a_wider_window_never_has_a_shorter_form() {
    for (scenario, response) in unrefused() {
        let app = at_end(&scenario);
        let forms = names::of_response(response).forms();
        let form_at = |columns| {
            let agent = Stage::of(&app, (columns, 28)).agent().concat();
            forms.iter().position(|form| agent.contains(form)).unwrap_or_else(|| panic!("{columns}: {agent}"))
        };
        let chosen: Vec<usize> = sampled(60..=160, 5).map(form_at).collect();
        assert!(chosen.is_sorted_by(|narrower, wider| narrower >= wider), "{forms:?}: {chosen:?}");
    }
}

#[test]
fn a_service_that_requires_a_key_has_a_fix() {
    let mut app = at_end(&scenario(&json!({ "strategy": "naive-retry", "fault": "none", "contract": "square" })));
    press(&mut app, "w");
    assert!(text(&paint(&app, SIZE)).contains("send it once, with a key."));
    press(&mut app, "Enter");
    assert_eq!(app.trace().tally().charges, 1);
}

#[test]
fn compare_does_not_play_down_runs_that_all_fail() {
    let mut app = at_end(&scenario(&json!({ "strategy": "naive-retry", "fault": "none", "contract": "square" })));
    press(&mut app, "c c");
    press_unchecked(&mut app, "End");
    let shown = text(&paint(&app, SIZE));
    assert!(shown.contains("All 4 runs fail to do the task") && shown.matches("- no charge").count() == 4, "{shown}");
}

#[test]
fn the_fix_of_ones_own_policy_does_not_share_its_name_with_the_preset() {
    let mut app = at_end(&scenario(
        &json!({ "strategy": { "name": "mine", "key": "none", "maxAttempts": 5 }, "fault": "lost-ack" }),
    ));
    press(&mut app, "w Enter");
    assert!(text(&paint(&app, SIZE)).contains("own pinned key]"), "{}", text(&paint(&app, SIZE)));
}
