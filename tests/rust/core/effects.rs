//! Reports use the vocabulary of the task's tool.

use retryscope::export::mermaid;
use retryscope::model::task::Args;
use retryscope::model::{Contract, Effect, Scenario, Text, key};
use retryscope::sim::{key_reuse_under, simulate};
use retryscope::trace::Trace;
use retryscope::trace::story::sentence;
use retryscope_core::report;
use serde_json::{Value, json};

const EMAIL: &str = include_str!("../../../assets/scenario-email.json");

fn run(text: &str) -> Trace {
    simulate(&Scenario::from_json(text).unwrap()).unwrap()
}

fn with(change: impl Fn(&mut Value)) -> Trace {
    let mut file: Value = serde_json::from_str(EMAIL).unwrap();
    change(&mut file);
    run(&file.to_string())
}

#[test]
fn an_e_mail_is_sent_twice_and_nothing_is_charged() {
    let run = run(EMAIL);
    let story = report::story::text(&run);
    for said in [
        "Task: an e-mail (ann@example.com, Invoice 7) (invoice-7, tool send_email). Goal: exactly once.",
        "keys are ignored: every request is a new e-mail",
        "The service sends an e-mail (ann@example.com, Invoice 7) for request 2",
        "This is e-mail number 2.",
        "the agent cannot know whether the e-mail was sent",
        "Ledger: 2 e-mails.",
        "the extra e-mail goes unnoticed",
    ] {
        assert!(story.contains(said), "{said}\n{story}");
    }
    let diagram = mermaid::diagram(&run);
    assert!(diagram.contains("e-mail em_2 for") && diagram.contains("2 e-mails, the agent reported"), "{diagram}");
    for spoken in [story, diagram] {
        assert!(!spoken.contains("charge") && !spoken.contains("ch_"), "{spoken}");
    }
    // Every summary format names the contract.
    let key_reuse = key_reuse_under(&run.scenario().contract);
    let runs = [run];
    for table in [report::summary::text(&runs, &key_reuse), report::markdown::summary(&runs, &key_reuse)] {
        assert!(
            table.contains("Contract our-mail-service: idempotency keys are ignored: every request is a new e-mail."),
            "{table}"
        );
    }
}

#[test]
fn markdown_rows_keep_their_columns_for_any_name() {
    for name in ["a|b|c", "``|", "line\nline\r\n|", r"\", "", &"|\n`".repeat(3_000)] {
        let mut scenario = Scenario::presets().next().unwrap();
        (scenario.strategy.name, scenario.fault.name) = (Text::new(name), Text::new(name));
        let run = simulate(&scenario).unwrap();
        let table = report::markdown::summary(&[run], &key_reuse_under(&Contract::default()));
        let bars = |row: &str| row.replace(r"\\", "").replace(r"\|", "").matches('|').count();
        assert!(table.lines().take(3).all(|row| bars(row) == 6), "{table}");
        assert_eq!(table.lines().count(), 12, "{table}");
    }
}

#[test]
fn json_omits_payment_fields_for_other_tools() {
    let run = run(EMAIL);
    let written: Value = crate::support::run_json(&run);
    let entry = &written["ledger"][0];
    assert_eq!(entry["id"], "ch_1", "programs read this id, so it does not follow the noun");
    assert_eq!(entry["args"]["to"], "ann@example.com");
    assert_eq!((entry.get("customer"), entry.get("amountCents")), (None, None));
    let again = Scenario::from_json(&written["scenario"].to_string()).unwrap();
    assert_eq!(&again, run.scenario());
}

#[test]
fn look_alikes_match_on_the_configured_arguments() {
    let verdict = |alike: Value, ledger: Value| {
        let run = with(|file| {
            file["task"]["effect"]["alike"] = alike.clone();
            file["strategy"] = json!("verify-then-retry");
            file["contract"]["ledger"] = json!([ledger]);
        });
        run.task_results()[0].charges
    };
    let earlier = json!({"to": "ann@example.com", "subject": "Invoice 7", "body": "Another text."});
    let other = json!({"to": "bob@example.com", "subject": "Invoice 7"});
    // The response is lost. The lookup finds a match, so the agent sends no second e-mail.
    assert_eq!(verdict(json!(["to", "subject"]), earlier.clone()), 1);
    let says = |alike: Value, ledger: &Value| {
        let run = with(|file| {
            file["task"]["effect"]["alike"] = alike.clone();
            file["strategy"] = json!("verify-then-retry");
            file["contract"]["ledger"] = json!([ledger]);
        });
        run.scenario().warnings().iter().any(|warning| warning.starts_with("An e-mail that is already in the ledger"))
    };
    assert!(says(json!(["to", "subject"]), &earlier));
    assert!(!says(json!([]), &earlier), "all arguments, where nothing is said");
    assert!(!says(json!(["to"]), &other));
    assert!(says(json!(["subject"]), &other));
    // Charges match on customer and amount only.
    let charge: Args = serde_json::from_value(json!({"customer": "acme", "amountCents": 1, "memo": "x"})).unwrap();
    assert!(
        Effect::default_for(&charge).alike(&charge).into_iter().map(|(name, _)| name).eq(["amountCents", "customer"])
    );
}

#[test]
fn sentences_use_the_tasks_vocabulary() {
    let say = |change: fn(&mut Value), sentence: &str| {
        let run = with(change);
        run.scenario().task.effect().substitute_nouns(sentence)
    };
    let all_alike = |file: &mut Value| drop(file["task"]["effect"].as_object_mut().unwrap().remove("alike"));
    let sentence = "A charge of the same customer and amount is there: two charges, and nothing is charged.";
    assert_eq!(
        say(|_| (), sentence),
        "An e-mail with the same to and subject is there: two e-mails, and nothing is sent."
    );
    assert_eq!(
        say(all_alike, sentence),
        "An e-mail with the same arguments is there: two e-mails, and nothing is sent."
    );
    assert_eq!(
        say(
            |file| file["task"] = json!({"id": "a", "tool": "b", "args": {"customer": "c", "amountCents": 1}}),
            sentence
        ),
        sentence
    );
}

fn vocabulary(noun: &str, verb: &str) -> Effect {
    serde_json::from_value(json!({"noun": noun, "plural": format!("{noun}s"), "verb": verb, "done": "made"})).unwrap()
}

#[test]
fn ids_articles_and_verbs_follow_the_vocabulary() {
    for (noun, one, id) in [
        ("charge", "a charge", "ch_7"),
        ("card charge", "a card charge", "ch_7"),
        ("e-mail", "an e-mail", "em_7"),
        ("support ticket", "a support ticket", "ti_7"),
        ("chat", "a chat", "cha_7"),
        ("SMS", "an SMS", "sm_7"),
        ("upload", "an upload", "up_7"),
        ("user", "a user", "us_7"),
        ("注文", "a 注文", "id_7"),
        ("3D print", "a 3D print", "pr_7"),
        ("#1", "a #1", "id_7"),
    ] {
        let effect = vocabulary(noun, "makes");
        assert_eq!((effect.noun_with_article().as_str(), effect.id(7).as_str()), (one, id));
    }
    for (verb, base) in [
        ("charges", "charge"),
        ("pushes", "push"),
        ("notifies", "notify"),
        ("signs up", "sign up"),
        ("caches", "cache"),
        ("searches", "search"),
        ("detaches", "detach"),
        ("reaches", "reach"),
        ("enriches", "enrich"),
        ("buzzes", "buzz"),
        ("precaches", "precache"),
    ] {
        assert_eq!(vocabulary("thing", verb).infinitive(), base);
    }
}

#[test]
fn rewording_replaces_whole_words_once() {
    let sentence = "Charges: a charge (ch_1), a charged card, a surcharge, batch_1.";
    assert_eq!(
        vocabulary("late fee", "adds").substitute_nouns(sentence),
        "Late fees: a late fee (fe_1), a made card, a surcharge, batch_1."
    );
    assert_eq!(vocabulary("card charge", "makes").substitute_nouns("It is a charge."), "It is a card charge.");
}

#[test]
fn a_resend_is_the_transport_layers_doing() {
    let run = with(|file| {
        file["strategy"] = json!("sdk-retries");
    });
    let story = report::story::text(&run);
    assert!(story.contains("The agent sends request 1."), "{story}");
    assert!(story.contains("The transport layer sends request 1 (resend)."), "{story}");
}

#[test]
fn the_default_noun_is_effect() {
    let run = with(|file| {
        file["task"].as_object_mut().unwrap().remove("effect");
    });
    let story = report::story::text(&run);
    assert!(story.contains("Ledger: 2 effects."), "{story}");
    assert!(
        story.contains("The service makes an effect (Please find the invoice attached., Invoice 7, ann@example.com)")
    );
    let empty = with(|file| {
        file["task"] = json!({"id": "a", "tool": "b", "args": {}});
        file["contract"] = json!({"ledger": [{}]});
    });
    let story = report::story::text(&empty);
    for said in ["ef_1 is already in the ledger at the start.\n", "Ledger: 2 effects.\n", "ef_1 (pre-existing).\n"] {
        assert!(story.contains(said), "{story}");
    }
    for event in empty.events() {
        assert_ne!(sentence(&empty, event), "");
    }
}

#[test]
fn colons_in_names_cannot_cause_key_collisions() {
    let args = json!({});
    let keys: Vec<String> = [("a:b", "c"), ("a", "b:c"), ("a%3Ab", "c"), ("a%", "3Ab:c"), ("a", "%3Ab:c")]
        .map(|(task, tool)| key::intent_key(task, tool, &args))
        .to_vec();
    let different: std::collections::BTreeSet<&String> = keys.iter().collect();
    assert_eq!(different.len(), keys.len(), "{keys:?}");
    assert!(keys[0].starts_with("a%3Ab:c:"), "{keys:?}");
}
