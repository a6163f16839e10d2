//! The Agent pane does not depend on events that the agent cannot see.

use proptest::prelude::*;
use retryscope::model::Time;
use serde_json::{Value, json};

use super::Stage;
use crate::support::generators::times;
use crate::tui::paint::{SIZE, open_file};

fn agent_pane(file: &Value, at: Time, size: (u16, u16)) -> Vec<String> {
    let mut app = open_file(&file.to_string());
    app.set_clock(at);
    Stage::of(&app, size).agent()
}

const END: Time = Time::from_ms(u64::MAX);

#[test]
fn a_late_request_does_not_cut_a_backoff() {
    let file = json!({"strategy": {"key": "none", "backoff": "10m"}, "fault": "late-commit"});
    for size in [SIZE, (100, 30)] {
        let mut labels = agent_pane(&file, END, size);
        labels.retain(|entry| entry.starts_with("waits") || entry.starts_with("backs off"));
        assert_eq!(labels, ["waits 30 s", "backs off 10 min"]);
    }
}

proptest! {
    #![proptest_config(times(100))]

    /// The agent gets no response to its first request, whether that is lost or arrives at any time.
    #[test]
    fn a_late_request_looks_like_a_lost_one(timeout in 20..90_u64, backoff in 20..200_u64, delay in 5..200_u64) {
        let strategy = json!({"key": "none", "timeout": format!("{timeout}s"), "backoff": format!("{backoff}s")});
        let call = json!({"call": 1, "request": {"delay": format!("{delay}s")}, "response": "lose"});
        let late = json!({"strategy": strategy, "fault": [call]});
        let lost = json!({"strategy": strategy, "fault": "lost-request"});

        // Within a latency of the agent's own events, the diagram has no row for a timer.
        let mut seconds = vec![delay - 1, delay, delay + 1, delay + 9];
        seconds.retain(|second| second.abs_diff(timeout) > 4 && second + 4 < timeout + backoff);
        for at in seconds.into_iter().map(|second| Time::from_ms(second * 1_000)).chain([END]) {
            prop_assert_eq!(agent_pane(&late, at, (100, 40)), agent_pane(&lost, at, (100, 40)), "at {}", at.as_ms());
        }
    }
}
