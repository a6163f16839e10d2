//! With a user's task, nothing of the built-in payment remains on the stage, on the timeline or in the event sentences.

use retryscope::model::{Scenario, Task, Text};
use retryscope::trace::story;
use retryscope_screen::theme::Appearance;
use serde_json::json;

use crate::tui::paint::{open, paint, presets_and_cases, press, sampled, text};

fn ticket() -> Task {
    let effect = json!({"noun": "support ticket", "plural": "support tickets", "verb": "opens", "done": "opened"});
    let args = json!({"customer": "Initech", "title": "Printer offline"});
    serde_json::from_value(json!({"id": "chat-9", "tool": "open_ticket", "args": args, "effect": effect})).unwrap()
}

fn email() -> Task {
    Scenario::from_json(include_str!("../../../assets/scenario-email.json")).unwrap().task
}

/// The presets and incidents with another task, except those whose settings contain a payment's arguments.
fn scenarios(task: &Task) -> impl Iterator<Item = Scenario> {
    let has_one_call = |scenario: &Scenario| {
        let has_other_tasks = scenario.others.iter().any(|other| other.task.is_some());
        !has_other_tasks && scenario.contract.ledger.is_empty() && scenario.strategy.drift.is_none()
    };
    presets_and_cases().filter(has_one_call).map(|scenario| Scenario {
        task: task.clone(),
        name: Text::new(""),
        about: None,
        ..scenario
    })
}

fn assert_no_payment(shown: &str) {
    let lowercase = shown.to_lowercase();
    assert!(!["acme", "charg", "ch_", "$49"].iter().any(|word| lowercase.contains(word)), "{shown}");
}

#[test]
fn every_event_uses_the_noun_and_the_id_of_the_task() {
    for (task, id, size) in [(email(), "em_1", (80, 24)), (ticket(), "ti_1", (120, 40))] {
        for scenario in sampled(scenarios(&task), 7) {
            let mut app = open(&scenario, Appearance::default());
            let trace = app.trace().clone();
            for event in trace.events() {
                assert_no_payment(&story::sentence(&trace, event));
                assert_no_payment(&story::headline(&trace, event.at));
            }
            let mut instants: Vec<_> = trace.events().iter().map(|event| event.at).collect();
            instants.dedup();
            for at in sampled(instants.iter().rev().copied(), 4) {
                app.set_clock(at);
                assert_no_payment(&text(&paint(&app, size)));
            }
            app.set_clock(trace.end());
            let last = text(&paint(&app, (160, 50)));
            assert_no_payment(&last);
            assert_eq!(last.contains(id), !trace.ledger().is_empty(), "{last}");
        }
    }
}

#[test]
fn the_screens_about_a_run_use_them_too() {
    for task in [email(), ticket()] {
        for scenario in sampled(scenarios(&task).take(16), 5) {
            for keys in ["End d", "End c", "End w"] {
                let mut app = open(&scenario, Appearance::default());
                press(&mut app, keys);
                assert_no_payment(&text(&paint(&app, (120, 40))));
            }
        }
    }
}
