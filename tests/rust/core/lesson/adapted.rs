//! The built-in lesson about other tasks: it keeps only the pages and the sentences that are true of them.

use retryscope::model::circumstance::{Circumstance, CircumstanceKind};
use retryscope::model::{Scenario, Task};
use retryscope_core::lesson::{Lesson, full_text, starter, warnings};
use serde_json::{Value, json};

const LOST_OPERATION: &str = "A hashed key also mistakes";
const WRONG_LOOKUP: &str = "Can a lookup be wrong?";

fn sms(args: &Value) -> Task {
    let effect = json!({ "noun": "SMS", "plural": "SMS", "verb": "sends", "done": "sent" });
    serde_json::from_value(json!({ "id": "visit-311", "tool": "send_sms", "args": args, "effect": effect })).unwrap()
}

/// The last beat of the chapter with this title.
fn last_beat(text: &str, title: &str) -> Value {
    let file: Value = serde_json::from_str(text).unwrap();
    let chapter = file["chapters"].as_array().unwrap().iter().find(|chapter| chapter["title"] == title).expect(title);
    chapter["beats"].as_array().unwrap().last().unwrap().clone()
}

/// The argument that the model rewords in this task, and its wording in the retry.
pub(crate) fn reworded_name_and_value(task: &Task) -> [String; 2] {
    let scenario = Scenario { task: task.clone(), ..Scenario::presets().next().unwrap() };
    let Circumstance::Rewording(rewording) = CircumstanceKind::Rewording.with_default_options(&scenario) else {
        panic!("a rewording");
    };
    let (name, value) = rewording.retry_arguments().iter().next().unwrap();
    [name.clone(), value.as_str().unwrap().to_owned()]
}

#[test]
fn two_operations_are_confused_only_if_no_argument_contains_the_id() {
    for (first, second) in [
        (json!("visit-311"), json!("visit-312")),
        (json!(311), json!(312)),
        (json!("/visits/311/remind"), json!("/visits/312/remind")),
        (json!([{ "note": "See you at visit-311." }]), json!([{ "note": "See you at visit-312." }])),
        (json!("+15550311"), json!("+15550311")),
        (json!("a visit"), json!("a visit")),
    ] {
        let text = full_text(&sms(&json!({ "about": first })));
        let beats = Lesson::from_json(&text).unwrap().beats;
        let run =
            &beats.iter().rfind(|beat| beat.title.as_str() == "A retry or a new operation?").unwrap().run.settings();
        assert_eq!(run.others[0].task.as_ref().unwrap().args.map()["about"], second);
        for claim in [
            LOST_OPERATION,
            WRONG_LOOKUP,
            "again, now with pinned keys",
            "two real operations can then get the same key",
        ] {
            assert_eq!(text.contains(claim), first == second, "{claim} {first}");
        }
    }
}

#[test]
fn a_talk_that_lacks_every_optional_page_is_valid() {
    let text = full_text(&sms(&json!({ "text": "See you at visit-311 tomorrow" })));
    let talk = Lesson::from_json(&text).unwrap();
    assert_eq!(talk.beats.len() + 5, Lesson::built_in().beats.len());
    assert_eq!(warnings(&text), []);
}

#[test]
fn only_a_charge_has_a_card_or_shares_a_transaction_with_its_key() {
    let payment = full_text(&Task::default()).to_lowercase();
    let message = full_text(&sms(&json!({ "to": "+15550100" }))).to_lowercase();
    for phrase in ["card", "bill", "invoice", "one transaction", "atomic step", "together", "leaves neither", "refund"]
    {
        assert!(payment.contains(phrase) && !message.contains(phrase), "{phrase}");
    }
}

#[test]
fn the_speaker_is_told_if_the_talk_adds_free_text() {
    for (args, is_added) in [(json!({ "to": "ann" }), true), (json!({ "to": "ann", "text": "Come in" }), false)] {
        assert_eq!(full_text(&sms(&args)).contains("The talk adds a"), is_added);
    }
}

#[test]
fn a_changed_recipient_keeps_its_form() {
    for (first, changed) in [
        (json!("+447700900123"), json!("+447700900124")),
        (json!("+1 (555) 010-9999"), json!("+1 (555) 010-9998")),
        (json!("12 Elm Street"), json!("13 Elm Street")),
        (json!("ann7@example.com"), json!("ann8@example.com")),
        (json!(["+15550100"]), json!(["+15550101"])),
    ] {
        let text = full_text(&sms(&json!({ "about": 311, "to": first })));
        let run = &last_beat(&text, "What if more than the wording changes?")["run"];
        assert_eq!(run["strategy"]["drift"]["args"], json!({ "to": changed }));
    }
}

#[test]
fn a_rewording_looks_different_from_its_first_letters() {
    for text in
        ["Reminder: your visit", "The van is here", "Help is coming", "We are late. We are sorry.", "Refund sent"]
    {
        for name in ["text", "subject"] {
            let [_, retry] = reworded_name_and_value(&sms(&json!({ name: text })));
            assert_ne!(retry[..2], text[..2], "{retry}");
        }
    }
}

#[test]
fn a_copy_of_an_earlier_template_still_opens() {
    let beat = json!({ "screen": "text", "say": ["{{why not skip}}", "{{step 1}} {{reworded field}}"] });
    let chapters = json!([{ "title": "One", "beats": [beat] }]);
    let file = json!({ "title": "Mine", "about": "A talk.", "task": "{{task}}", "chapters": chapters });
    let talk = Lesson::from_json(&file.to_string()).unwrap();
    assert!(talk.beats[0].say[0].starts_with("Because a second invoice"));
}

#[test]
fn the_name_of_an_argument_is_never_the_subject_of_a_sentence() {
    for name in ["parcels", "to", "isUrgent"] {
        let text = full_text(&sms(&json!({ name: 3 })));

        let step = &last_beat(&text, "Pin the key in code")["code"]["steps"][1]["text"];
        let answer = last_beat(&text, "What if more than the wording changes?");
        assert_eq!(step, "If more than the wording changes, ask a person.");
        assert_eq!(answer["say"][1], format!("The argument \"{name}\" has changed, so the harness sends nothing."));
    }
}

#[test]
fn the_first_call_marks_the_arguments_that_it_leaves_out() {
    let text = full_text(&sms(&json!({ "a": "one", "b": "two", "c": "three", "d": "four", "text": "Come in" })));

    let call = &last_beat(&text, "Model, harness and ledger")["model"][0];
    assert_eq!(call, r#"send_sms(one, two, three, …, text: "Come in")"#);
}

#[test]
fn two_long_operation_ids_still_differ_when_shortened() {
    let task = json!({ "id": "warehouse-rotterdam-shipment-4812", "tool": "ship", "args": {} });

    let text = full_text(&serde_json::from_value(task).unwrap());

    assert!(text.contains("names this operation: warehouse-rotte…ent-4812."));
    assert!(text.contains("Here comes another operation: warehouse-rotte…ent-4813."));
}

/// The chapters that `lesson new` writes: the starter, the talk, and a talk that lacks every optional page.
fn written_chapters() -> Vec<Value> {
    let shortest_talk = full_text(&sms(&json!({ "text": "See you at visit-311 tomorrow" })));
    let files = [starter(), &full_text(&Task::default()), &shortest_talk].map(serde_json::from_str::<Value>);
    files.into_iter().flat_map(|file| file.unwrap()["chapters"].as_array().unwrap().clone()).collect()
}

fn draws_run(beat: &Value) -> bool {
    !matches!(beat["screen"].as_str(), Some("text" | "code" | "diagram"))
}

#[test]
fn no_written_chapter_draws_the_run_of_another() {
    for chapter in written_chapters() {
        let beats = chapter["beats"].as_array().unwrap();
        let mut before_first_run = beats.iter().take_while(|beat| beat.get("run").is_none());

        assert!(!before_first_run.any(draws_run), "{}", chapter["title"]);
    }
}

#[test]
fn every_written_page_that_draws_a_run_states_its_end() {
    for chapter in written_chapters() {
        for beat in chapter["beats"].as_array().unwrap().iter().filter(|beat| draws_run(beat)) {
            assert!(beat.get("at").is_some(), "{beat}");
        }
    }
}
