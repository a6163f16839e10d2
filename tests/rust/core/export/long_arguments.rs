//! A page shows only the start of a long argument, so the rest costs nothing in each frame.

use retryscope::export::page;
use retryscope::export::screen::Screen;
use retryscope::model::task::Args;
use retryscope::model::text::fit;
use retryscope::model::{Effect, Scenario};
use retryscope::trace::Trace;
use retryscope_screen::theme::Appearance;
use retryscope_screen::widgets::picture::Picture;
use serde_json::{Value, json};

use super::run;
use crate::support::effort;

const LENGTH: usize = 41_000;

/// An e-mail that is sent three times. The model may reword its body for the retries.
fn email(body: &Value, reworded: Option<&str>) -> Trace {
    let mut file = json!({ "task": { "id": "t", "tool": "send_email", "args": { "body": body } },
        "strategy": { "key": "none", "maxAttempts": 3, "timeout": "1s" }, "fault": "none" });
    if let Some(body) = reworded {
        file["strategy"]["drift"] = json!({ "args": { "body": body }, "fromAttempt": 2, "keyFollows": false });
    }
    run(&Scenario::from_json(&file.to_string()).expect("a scenario"))
}

fn reworded_at_the_end(bytes: usize) -> Trace {
    let start = "Grüße, A".repeat(bytes / 10);
    email(&json!(format!("{start} on Monday")), Some(&format!("{start} on Friday")))
}

/// The bytes that the export of a run allocates, which stand in for its work.
fn work(run: &Trace) -> u64 {
    allocation_counter::measure(|| drop(page::run(run, false).expect("few instants"))).bytes_total
}

#[test]
#[ignore = "slow: it exports runs with very long arguments"]
fn a_long_argument_is_read_a_few_times_and_not_in_every_frame() {
    let runs: [fn(usize) -> Trace; 4] = [
        |bytes| email(&json!("Dear Ann, ".repeat(bytes / 10)), None),
        |bytes| email(&json!(vec!["Dear An"; bytes / 10]), None),
        |bytes| email(&json!({ "text": "Grüße, A".repeat(bytes / 10) }), None),
        reworded_at_the_end,
    ];
    // The first export of a process also loads the presets, whatever the length of the argument.
    work(&runs[0](10));
    for (index, run) in effort::sampled(runs.into_iter().enumerate(), 4) {
        let copies = work(&run(LENGTH)).saturating_sub(work(&run(LENGTH / 10))) / LENGTH as u64;
        assert!(copies < 50, "run {index} makes {copies} copies");
    }
}

#[test]
fn the_stage_shows_where_a_long_argument_was_reworded() {
    // The difference is at the start, in the middle and at the end of a block of 512 bytes.
    for bytes in [200, 1_020, 1_530, 2_040, 2_560, LENGTH] {
        let app = Screen::Run.open(reworded_at_the_end(bytes), None, Appearance::default());
        let stage = Picture::of(&app, (120, 40)).text();
        assert!(stage.contains("…Monday\"") && stage.contains("…Friday\""), "{stage}");
    }
}

#[test]
fn the_start_of_an_argument_is_that_of_its_whole_text() {
    // Wide letters, escapes, and marks that sanitising drops.
    let marks = format!("e{}", "\u{301}".repeat(300));
    for piece in ["a", "東", "\u{7}", "\"", "👩\u{200d}💻", &marks] {
        for count in [0, 1, 29, 30, 31, 59, 60, 61, 80, 240, 241] {
            let text = piece.repeat(count);
            for value in [json!(text), json!([text, null])] {
                let args: Args = serde_json::from_value(json!({ "body": value })).expect("arguments");
                assert_eq!(
                    Effect::default_for(&args).argument_texts(&args),
                    [fit(&Effect::whole("body", &value), 60, "...")]
                );
            }
        }
    }
}
