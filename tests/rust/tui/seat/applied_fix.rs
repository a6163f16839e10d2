//! What a player takes home after "preview the fix": the rows on the screen, and the copied text.

use proptest::prelude::RngExt as _;
use proptest::test_runner::{RngAlgorithm, TestRng};
use retryscope::model::by_name::Preset as _;
use retryscope::model::spec::RunSpec;
use retryscope::model::{Contract, Fault, SimDuration};
use retryscope::search::fix::NEVER;
use retryscope_core::advise::questionnaire::{all_questions, answer_text_in, is_relevant, spec_with_answers};
use retryscope_core::advise::ticket::service_title;
use retryscope_core::advise::{Advice, Question, default_scenario};
use retryscope_core::recipe::fix::Changes;
use retryscope_screen::app::seat::SeatTemplate;
use retryscope_screen::screens::challenges::state::Challenges;
use serde_json::json;

use super::{PHONES, Phone};
use crate::support::effort;
use crate::tui::paint::words;

/// No row is cut at this size.
const LAPTOP: (u16, u16) = (120, 40);

impl Phone {
    fn in_advice(size: (u16, u16)) -> Self {
        let mut phone = Self::new(&SeatTemplate::new(&Challenges::default()), size);
        phone.keys("Esc y");
        phone
    }

    /// The answer in the row with this label.
    fn row(&mut self, label: &str) -> Option<String> {
        let text = self.text();
        let (_, answer) = text.lines().find_map(|line| line.split_once(&format!("{label}  ")))?;
        Some(answer.trim().to_owned())
    }

    fn answer(&mut self, label: &str, choice: &str) {
        self.tap(&format!("{label}  "));
        self.tap(&format!(") {choice}"));
    }

    /// Opens the advice, and returns the text behind "Copy the advice".
    fn get_advice(&mut self) -> String {
        self.keys("=");
        if self.text().contains("A key only protects") {
            self.keys("=");
        }
        self.search();
        self.seat.advice_text().expect("the search has ended")
    }

    fn apply_fix(&mut self) {
        self.press("=");
        self.search();
    }

    /// Goes from a page of the advice to the first question.
    fn show_rows(&mut self) {
        self.keys("1");
    }
}

/// The client and the service that a reader would build from nothing but the rows.
fn rebuilt_from_rows(mut row_of: impl FnMut(&Question) -> Option<String>) -> RunSpec {
    let mut strategy = json!({ "key": "none" });
    let questions = all_questions();
    let mut listed = Vec::new();
    for question in &questions {
        let Some(row) = row_of(question) else { continue };
        let row = row.trim_end_matches(" (a guess)");
        if let Some(answer) = question.answers.iter().find(|answer| answer.say.as_str() == row) {
            listed.push(answer);
        } else if let Some(timeout) = row.strip_suffix(", no SDK retries") {
            strategy["timeout"] = json!(duration(timeout));
        } else if let Some(attempts) = row.strip_suffix(", then ask a person") {
            strategy["maxAttempts"] = json!(attempts.parse::<u32>().unwrap());
            strategy["onExhausted"] = json!("escalate");
        } else if row == "after a crash at 3 seconds, with only its key" {
            strategy["crash"] = json!({ "at": "3s", "resumeAfter": "30s", "key": "kept", "progress": "lost" });
        } else {
            let lifetime = if row.ends_with(", sent once") { Some("0 s") } else { row.strip_prefix("pinned for ") };
            strategy["key"] = json!("pinned");
            strategy["keyLifetime"] = json!(duration(lifetime.unwrap_or_else(|| panic!("an unclear row: {row}"))));
        }
    }
    let unlisted = RunSpec::from_json(&json!({ "strategy": strategy, "fault": "none" }).to_string()).unwrap();
    spec_with_answers(&unlisted, &listed).unwrap()
}

fn duration(displayed: &str) -> SimDuration {
    let words: Vec<&str> = displayed.split(' ').collect();
    let parts = words.chunks(2).map(|part| part.concat().replace("min", "m").parse::<SimDuration>().unwrap());
    parts.fold(SimDuration::ZERO, |sum, part| sum + part)
}

#[test]
#[ignore = "slow: each policy needs up to four searches"]
fn a_policy_that_is_built_again_from_the_rows_gets_the_displayed_verdict() {
    for seed in 0..effort::count(12_u8) {
        let mut random = TestRng::from_seed(RngAlgorithm::ChaCha, &[seed; 32]);
        let mut phone = Phone::in_advice(LAPTOP);
        // The last question comes first, so that answers about the service can hide rows that were already answered.
        for question in all_questions().iter().rev() {
            phone.answer(&question.label, &question.answers[random.random_range(0..question.answers.len())].say);
        }
        let own_advice = phone.get_advice();
        assert!(!own_advice.contains("file"), "{own_advice}");
        if !own_advice.contains(": safe") {
            phone.apply_fix();
        }
        phone.show_rows();

        let rebuilt = Advice::judge(&rebuilt_from_rows(|question| phone.row(&question.label)), &NEVER);

        let shown = phone.text();
        let verdict_and_example = rebuilt.verdict_lines().into_iter().take(if rebuilt.is_safe() { 1 } else { 2 });
        for line in verdict_and_example {
            assert!(words(&shown).contains(&line), "seed {seed}: {line}\n{shown}");
        }
        assert_eq!(phone.get_advice(), own_advice, "seed {seed}");
    }
}

/// This needs no search, so it can try many more answers.
#[test]
fn the_rows_of_a_fixed_client_give_its_charges_and_its_outcome_under_each_preset_fault() {
    let questions = all_questions();
    let start = RunSpec::from_scenario(default_scenario(Contract::default()));
    let mut random = TestRng::from_seed(RngAlgorithm::ChaCha, &[0; 32]);
    let valid_runs = std::iter::repeat_with(|| {
        let answers = questions.iter().map(|asked| &asked.answers[random.random_range(0..asked.answers.len())]);
        spec_with_answers(&start, &answers.collect::<Vec<_>>()).ok()
    });

    for own in valid_runs.flatten().take(effort::count(200)) {
        let fixed = Changes::for_run(&own).spec_with_client_changes();

        let rebuilt = rebuilt_from_rows(|asked| is_relevant(asked, &fixed).then(|| answer_text_in(asked, &fixed)));

        for fault in Fault::presets() {
            let [checked, built] = [&fixed, &rebuilt].map(|spec| spec.with_fault(fault.clone()).simulate().unwrap());
            assert_eq!(built.ledger().len(), checked.ledger().len(), "{}: {}", fault.name, json!(fixed));
            assert_eq!(built.worst(), checked.worst(), "{}: {}", fault.name, json!(fixed));
        }
    }
}

#[test]
#[ignore = "slow: it judges a client"]
fn a_client_that_sends_once_has_one_attempt_and_shows_its_record() {
    let mut phone = Phone::in_advice(PHONES[0]);
    phone.answer("Key support", "no");
    phone.get_advice();

    phone.apply_fix();
    phone.show_rows();

    assert_eq!(phone.row("Attempts").unwrap(), "1, then ask a person");
    assert_eq!(phone.row("Client key").unwrap(), "a saved call, sent once");
}

#[test]
fn the_pages_after_the_fix_still_list_its_changes() {
    let mut phone = Phone::in_advice(PHONES[0]);
    phone.get_advice();

    phone.apply_fix();

    let verdict = words(&phone.text());
    assert!(
        verdict.contains("Preview with the fix: safe, if") && verdict.contains("your own code: 1. Before"),
        "{verdict}"
    );
    phone.press("Enter");
    let details = words(&phone.text());
    assert!(details.contains("your own code: 1. Before") && !details.contains("Confirm"), "{details}");
}

#[test]
#[ignore = "slow: it waits for three searches"]
fn an_answer_that_changes_after_the_fix_applies_to_the_players_own_client() {
    let mut phone = Phone::in_advice(LAPTOP);
    phone.get_advice();
    phone.apply_fix();
    phone.show_rows();
    phone.answer("Client key", "a pinned key");
    assert!(phone.text().contains("These answers include the fix."), "a tap on the checked answer changes nothing");

    phone.answer("Key retention", "30 days");
    phone.search();

    assert!(phone.text().contains("no longer include the fix"), "{}", phone.text());
    let copied = phone.get_advice();
    assert!(copied.contains("a customer twice") && copied.contains("(pin the key)"), "{copied}");
    assert!(copied.contains("30 days"), "{copied}");
}

#[test]
#[ignore = "slow: it judges a client"]
fn the_example_of_a_hashed_key_shows_the_rewording() {
    let mut phone = Phone::in_advice(LAPTOP);
    phone.answer("Client key", "a hash");

    phone.get_advice();

    let shown = words(&phone.text());
    for part in ["the model rewords its retry", "March invoice", "Bill for March"] {
        assert!(shown.contains(part), "{part}\n{shown}");
    }
}

#[test]
fn the_advice_can_still_be_copied_during_the_preview() {
    let mut phone = Phone::in_advice(PHONES[0]);
    let own_advice = phone.get_advice();

    phone.apply_fix();

    assert_eq!(phone.seat.advice_text(), Some(own_advice));
}

#[test]
fn the_preview_has_no_button_for_itself_and_back_ends_it() {
    let offers_preview = |phone: &mut Phone| phone.frame().buttons.iter().any(|button| button.caption == "=");
    let mut phone = Phone::in_advice(PHONES[0]);
    phone.get_advice();
    let own_advice = phone.text();

    phone.apply_fix();
    assert!(!offers_preview(&mut phone));
    phone.press("Esc");

    assert_eq!(phone.text(), own_advice);
    assert!(offers_preview(&mut phone));
}

#[test]
fn two_taps_reach_any_preset() {
    for size in effort::sampled(PHONES, 3) {
        let mut phone = Phone::in_advice(size);
        for preset in effort::sampled(Contract::all(), 4) {
            phone.press("p");
            phone.tap(&service_title(&preset));

            assert_eq!(phone.seat.app().advice_state().unwrap().spec().base_scenario().contract, preset);
            assert!(phone.text().contains("Does the service accept"), "{}", phone.text());
        }
    }
}

#[test]
#[ignore = "slow: it judges a client"]
fn a_phone_can_answer_five_minutes_or_not_sure() {
    for (choice, step) in [("5 minutes", "under 4 minutes old"), ("30 minutes", "Never resend.")] {
        let mut phone = Phone::in_advice(PHONES[0]);

        phone.answer("Key retention", choice);

        let copied = phone.get_advice();
        assert!(copied.contains(step), "{copied}");
    }
}

#[test]
#[ignore = "slow: it judges a client"]
fn the_answers_stand_still_while_a_search_runs() {
    let labels: Vec<String> = all_questions().iter().map(|question| format!("{}  ", question.label)).collect();
    let rows = |text: &str| -> Vec<_> {
        labels.iter().map(|label| text.lines().position(|line| line.contains(label))).collect()
    };
    for size in effort::sampled(PHONES, 3) {
        let mut phone = Phone::in_advice(size);
        // These give a short verdict, and two long ones with conditions.
        for keys in ["8 →", "6 ←", "←", "3 →"] {
            phone.keys(keys);
            let searching = phone.text();

            phone.search();

            assert!(searching.contains("Simulating"), "{searching}");
            assert_eq!(rows(&phone.text()), rows(&searching), "{searching}\n{}", phone.text());
        }
    }
}
