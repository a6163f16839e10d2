//! The list of challenges and the fix-it view. `game` covers the other levels, and `compat::challenges` those of
//! earlier releases.

use std::time::Duration;

use insta::assert_snapshot;
use retryscope::model::Strategy;
use retryscope::model::strategy::KeySource;
use retryscope_core::challenge::Challenge;
use retryscope_screen::app::{App, Screen};
use retryscope_screen::frame::input::StatusMessage;
use retryscope_screen::screens::challenges::state::{Challenges, Progress};
use retryscope_screen::screens::reply::SaveRequest;
use retryscope_screen::theme::Appearance;
use serde_json::json;

use crate::compat::challenges::grading::{earlier, earlier_with};
use crate::core::challenges::Mark;
use crate::support::effort;
use crate::support::text::{assert_contains, assert_lacks};
use crate::tui::game::{self, play};
use crate::tui::paint::{app, paint, press_in_vain, screen, text, words};

const NAIVE_RETRY: &str = "Break naive retry";
const REWORDED_RETRY: &str = "Fix a reworded retry";
const CHARGED_TWICE: &str = "Pinned, but charged twice";
const WITHOUT_KEYS: &str = "Fix it without keys";

/// A row of the fix-it view and one of its values, as the screen labels them.
#[derive(Clone, Copy)]
pub(crate) struct Setting {
    row: &'static str,
    value: &'static str,
}

pub(crate) const PINNED_KEY: Setting = Setting { row: "Idempotency key", value: "pinned key" };
const SEND_ONCE: Setting = Setting { row: "Idempotency key", value: "save, send once" };
const LOOKUP_BY_ARGUMENTS: Setting = Setting { row: "Lookup", value: "by arguments" };
const LOOKUP_BY_KEY: Setting = Setting { row: "Lookup", value: "by key" };
pub(crate) const ASK_A_PERSON: Setting = Setting { row: "If all fail", value: "ask a person" };

pub(crate) const fn attempts(value: &'static str) -> Setting {
    Setting { row: "Attempts", value }
}

/// Finds each setting on screen, and goes to it with the arrow keys. A row looks like `▸Attempts   1  2 [3]`.
pub(crate) fn choose(app: &mut App, settings: &[Setting]) {
    for Setting { row, value } in settings {
        let shown = screen(app);
        let lines: Vec<&str> = shown.lines().collect();
        let cursor = lines.iter().position(|line| line.starts_with('▸')).expect(&shown);
        let target = lines.iter().position(|line| line.trim_start_matches(['▸', ' ']).starts_with(row)).expect(&shown);
        play(app, &"↓ ".repeat(target.saturating_sub(cursor)));
        play(app, &"↑ ".repeat(cursor.saturating_sub(target)));

        let spaced = lines[target].replace('[', " [").replace(']', "] ");
        let labels: Vec<&str> = spaced.split("  ").map(str::trim).collect();
        let current = labels.iter().position(|label| label.starts_with('[')).expect(&shown);
        let wanted = labels.iter().position(|label| label == value).unwrap_or_else(|| panic!("no {value}:\n{shown}"));
        play(app, &"→ ".repeat(wanted.saturating_sub(current)));
        play(app, &"← ".repeat(current.saturating_sub(wanted)));
    }
}

pub(crate) fn submit(app: &mut App) {
    play(app, "Enter");
}

/// Asserts the mark of the selected challenge.
#[track_caller]
pub(crate) fn assert_mark(app: &App, expected: Mark) {
    let mark = match game::mark(app, app.challenges().choice + 1) {
        None => Mark::Unsolved,
        Some(false) => Mark::Solved,
        Some(true) => Mark::Best,
    };
    assert_eq!(mark, expected, "{}", screen(app));
}

/// The number of a built-in challenge in the list.
fn number_of(name: &str) -> usize {
    1 + Challenges::default().iter_with_status().position(|(challenge, _)| &*challenge.name == name).expect(name)
}

fn level(name: &str) -> App {
    game::level(number_of(name), "")
}

/// A built-in challenge after this fix has been graded.
fn submitted(name: &str, fix: &[Setting]) -> App {
    let mut app = level(name);
    choose(&mut app, fix);
    submit(&mut app);
    app
}

pub(super) fn solved_fix() -> App {
    submitted(REWORDED_RETRY, &[PINNED_KEY])
}

fn list() -> App {
    let mut app = app("naive-retry", "none", Appearance::default());
    play(&mut app, "j");
    app
}

fn list_of_own(challenge: Challenge) -> App {
    let mut app = app("naive-retry", "none", Appearance::default());
    app.show_challenges(Challenges::new(vec![challenge], Progress::default()));
    app
}

pub(crate) fn open_own(challenge: Challenge) -> App {
    let mut app = list_of_own(challenge);
    play(&mut app, "Enter");
    app
}

fn own_fix(scenario: &serde_json::Value) -> App {
    let file = json!({"name": "Own", "kind": "mend", "ask": "Prevent it.", "faults": 1, "scenario": scenario});
    let mut app = app("naive-retry", "none", Appearance::default());
    let challenge = Challenge::from_json(&file.to_string()).unwrap();
    app.show_challenges(Challenges::new(vec![challenge], Progress::default()));
    play(&mut app, "Enter");
    app
}

#[test]
fn the_list_has_every_challenge() {
    let app = list();

    assert_snapshot!("list-80x24", screen(&app));
}

#[test]
fn the_count_of_hidden_challenges_leaves_out_the_headings() {
    let all = Challenges::default().iter_with_status().len();
    for steps in 0..all {
        let mut app = list();

        play(&mut app, &"↓ ".repeat(steps));

        let shown = text(&paint(&app, (60, 18)));
        let listed = shown
            .lines()
            .filter(|line| ["break it", "fix it", "diagnose"].iter().any(|kind| line.trim_end().ends_with(kind)));
        let counts = shown.lines().find(|line| line.contains(" more ")).expect("a count of hidden rows");
        let hidden: usize = counts.split_whitespace().filter_map(|word| word.parse::<usize>().ok()).sum();
        assert_eq!(listed.count() + hidden, all, "{shown}");
    }
}

#[test]
fn outside_a_challenge_every_field_can_be_edited() {
    let mut app = list();

    play(&mut app, "Esc i");

    assert!(app.editor_state().expect("the editor").rows().len() > 40);
}

#[test]
fn outside_a_challenge_there_is_no_hint() {
    let mut app = list();
    play(&mut app, "Esc i");

    press_in_vain(&mut app, "!");

    let Some(StatusMessage::News(news)) = app.status_message() else { panic!("no news:\n{}", screen(&app)) };
    assert_contains(news, "No challenge is open");
}

#[test]
fn user_challenges_have_separate_progress() {
    let mut app = open_own(earlier(NAIVE_RETRY));

    play(&mut app, "deliver lose");

    let progress = app.challenges().progress.clone();
    let done = |own| Challenges::new(own, progress.clone()).iter_with_status().next().and_then(|(_, done)| done);
    assert_eq!(done(vec![earlier(NAIVE_RETRY)]), Some(true));
    assert_eq!(done(Vec::new()), None, "the built-in challenge of that name");
}

#[test]
fn a_challenge_with_a_joiner_in_its_name_keeps_the_progress_that_0_1_13_saved() {
    let challenge = earlier_with(NAIVE_RETRY, &serde_json::json!({ "name": "علی\u{200c}رضا" }));
    let progress = Progress::from([(r"own: علی\u{200c}رضا".to_owned(), true)]);

    let challenges = Challenges::new(vec![challenge], progress);

    assert_eq!(challenges.iter_with_status().next().and_then(|(_, done)| done), Some(true));
}

fn wordy_challenge() -> Challenge {
    let mut file: serde_json::Value =
        serde_json::from_str(include_str!("../../data/releases/c728acd9/files/challenge-starter.json")).expect("JSON");
    file["name"] = "name ".repeat(50).into();
    file["ask"] = "word ".repeat(300).into();
    file["hints"] = vec!["A hint."; 6].into();
    Challenge::from_json(&file.to_string()).expect("a challenge")
}

#[test]
fn style_problems_are_warnings() {
    let paths: Vec<String> = wordy_challenge().warnings().into_iter().map(|warning| warning.path).collect();

    assert_eq!(paths, ["name", "ask", "hints"]);
}

#[test]
fn a_challenge_with_style_problems_still_opens() {
    let mut app = list_of_own(wordy_challenge());
    assert_contains(&screen(&app), "name name");

    play(&mut app, "Enter");

    assert_contains(&screen(&app), "word word");
}

#[test]
fn other_screens_return_to_the_open_challenge() {
    let mut app = level(NAIVE_RETRY);
    play(&mut app, "deliver lose deliver");
    let done = screen(&app);

    for keys in effort::sampled(["s Esc", "s s", "o Esc", "o Enter Esc Esc", "e e"], 3) {
        play(&mut app, keys);
        assert_eq!(screen(&app), done, "{keys}");
    }

    play(&mut app, "Esc");
    assert_eq!(app.drawn_screen(), Screen::Levels);
}

/// Leaves a fix through the summary, and edits one of the summary's runs.
fn edit_after_abandoning_a_challenge() -> App {
    let mut app = app("naive-retry", "lost-ack", Appearance::default());
    play(&mut app, &format!("j {} Enter", number_of(REWORDED_RETRY)));
    let column = Strategy::presets().iter().position(|strategy| strategy.key == KeySource::PerIntent).unwrap();
    play(&mut app, &format!("s {} Enter i", column + 1));
    assert_eq!(app.drawn_screen(), Screen::Editor);
    app
}

#[test]
fn an_abandoned_challenge_does_not_grade_other_runs() {
    let mut app = edit_after_abandoning_a_challenge();

    press_in_vain(&mut app, "=");
    play(&mut app, "↓ ← Esc");

    assert_eq!(app.drawn_screen(), Screen::Run);
    assert!(app.challenges().progress.is_empty());
}

#[test]
fn the_list_closes_an_abandoned_challenge_so_that_the_file_is_watched_again() {
    let mut app = edit_after_abandoning_a_challenge();
    play(&mut app, "↓ ← Esc");

    // The app asks first, because of the edit.
    press_in_vain(&mut app, "j");
    play(&mut app, "j");

    assert!(app.follows_file());
}

/// Opens the summary, and asserts that its table has this name once.
#[track_caller]
fn assert_summary_lists_once(app: &mut App, name: &str) {
    play(app, "s");
    let shown = text(&paint(app, (200, 55)));
    let (_title, table) = shown.split_once('\n').expect("several rows");
    assert_eq!(table.split_whitespace().filter(|word| *word == name).count(), 1, "{shown}");
}

#[test]
fn the_summary_lists_the_players_fault_once() {
    let mut app = level(NAIVE_RETRY);

    play(&mut app, "deliver lose deliver");

    assert_summary_lists_once(&mut app, "yours");
}

#[test]
fn the_summary_lists_the_players_strategy_once() {
    for (name, setting) in [(REWORDED_RETRY, PINNED_KEY), (WITHOUT_KEYS, attempts("2"))] {
        let mut app = level(name);

        choose(&mut app, &[setting]);

        assert_summary_lists_once(&mut app, "mine");
    }
}

#[test]
fn a_fix_it_challenge_shows_code_values_and_how_to_submit() {
    let mut app = open_own(earlier("Fix naive retry"));

    choose(&mut app, &[PINNED_KEY]);

    assert_snapshot!("fix-it-80x24", screen(&app));
    for size in [(60, 18), (80, 24), (120, 40), (200, 55)] {
        let shown = text(&paint(&app, size));
        let keys = if size.0 < 80 { "new key  hashed key" } else { "new each attempt  hashed key" };
        let code: &[&str] =
            if size.0 < 120 { &[] } else { &["op = pin(\"invoice-7\", args)", "for attempt in", "return \"failed\""] };
        for expected in [keys, "Enter submit", "╭ Ledger"].iter().chain(code) {
            assert_contains(&shown, expected);
        }
        assert_lacks(&shown, "memo");
        assert_lacks(&shown, "drift");
    }
}

#[test]
fn the_level_editor_uses_the_words_of_the_lesson() {
    let mut app = open_own(earlier("Fix naive retry"));
    choose(&mut app, &[PINNED_KEY]);

    play(&mut app, "Tab");

    let shown = screen(&app);
    assert_contains(&shown, "Key lifetime");
    assert_contains(&shown, "= submit");
    assert_lacks(&shown, "per-intent");
    assert_lacks(&shown, "  escalate");
}

#[test]
fn the_level_editor_gives_an_original_value_in_the_words_of_the_lesson() {
    for (pointer, remark) in [("/strategy/onExhausted", "was ask a person"), ("/strategy/key", "was hashed key")] {
        let mut app = level(REWORDED_RETRY);
        play(&mut app, "Tab");
        let edit = app.editor_state_mut().unwrap();
        edit.move_to(edit.rows().iter().position(|row| row.pointer == pointer).unwrap());

        play(&mut app, "→");

        for size in [(60, 18), (80, 24), (120, 40), (200, 55)] {
            assert_contains(&text(&paint(&app, size)), remark);
        }
    }
}

#[test]
fn a_changed_setting_plays_the_run_again() {
    let mut app = level(REWORDED_RETRY);
    app.enable_animation();
    assert_contains(&screen(&app), "[hashed key]");
    assert_contains(&screen(&app), "2 charges");

    choose(&mut app, &[PINNED_KEY]);
    play(&mut app, "↓");
    assert!(app.player().playing);
    assert_lacks(&screen(&app), "ch_1");

    app.advance(Duration::from_secs(4));
    assert!(!app.player().playing);
    assert_contains(&screen(&app), "1 charge, $49.00");
}

#[test]
fn an_unfinished_fix_is_still_there_after_esc() {
    let mut app = level(REWORDED_RETRY);
    choose(&mut app, &[PINNED_KEY]);
    let before = screen(&app);

    play(&mut app, "Esc Esc j Enter");

    assert_eq!(screen(&app), before);
}

#[test]
fn a_lookup_by_key_is_offered_only_if_the_service_has_one() {
    for name in [REWORDED_RETRY, CHARGED_TWICE, WITHOUT_KEYS] {
        assert_lacks(&screen(&level(name)), "by key");
    }
}

#[test]
fn a_lookup_by_key_is_refused_without_a_key() {
    let contract = json!({"reads": {"byKey": true}});
    let mut app = own_fix(&json!({"strategy": "naive-retry", "fault": "lost-ack", "contract": contract}));

    choose(&mut app, &[LOOKUP_BY_KEY]);

    assert_contains(&screen(&app), "A lookup by key needs a key");
}

#[test]
fn an_incorrect_policy_is_shown_under_its_counterexample() {
    let mut app = open_own(earlier("Fix naive retry"));

    play(&mut app, "=");
    assert_contains(&screen(&app), "Not solved. Without a key");
    assert!(!app.trace().worst().is_honest());

    // A pinned key is not enough while the code ends in "failed".
    choose(&mut app, &[PINNED_KEY]);
    submit(&mut app);
    assert_contains(&screen(&app), "Not solved. If every attempt times out");

    choose(&mut app, &[ASK_A_PERSON]);
    assert_contains(&text(&paint(&app, (120, 40))), "return \"unknown");
    assert_contains(&screen(&app), "Enter tests your fix");

    submit(&mut app);
    let shown = words(&screen(&app));
    assert_contains(&shown, "Solved!");
    assert_contains(&shown, "Not tested:");
    assert_eq!(app.take_save(), Some(SaveRequest::Progress));
}

#[test]
fn a_fix_that_a_crash_breaks_shows_and_saves_that_run_until_a_setting_changes() {
    let strategy = json!({"key": "hashed", "maxAttempts": 1, "onExhausted": "escalate"});
    let mut app = own_fix(&json!({"strategy": strategy, "fault": "lost-ack", "whatIf": ["model-rewords"]}));
    let saved_charges = |app: &App| app.scenario_to_save().unwrap().simulate().unwrap().ledger().len();
    assert_eq!(saved_charges(&app), 1);

    submit(&mut app);
    let shown = screen(&app);
    for part in ["Not solved", "† crashes", "2 charges"] {
        assert_contains(&shown, part);
    }
    assert_eq!(saved_charges(&app), 2);

    choose(&mut app, &[PINNED_KEY]);
    assert_eq!(app.scenario_to_save().unwrap().settings().strategy.crash, None);
}

#[test]
fn a_fix_that_an_ordinary_event_breaks_shows_that_run_and_gets_the_lesser_mark() {
    let app = submitted(REWORDED_RETRY, &[PINNED_KEY, LOOKUP_BY_ARGUMENTS]);

    assert_contains(&screen(&app), "yours fails the run below");
    assert!(!app.trace().worst().is_honest());
    assert_mark(&app, Mark::Solved);
}

#[test]
fn the_hashed_key_fails_with_its_duplicate_on_screen() {
    let app = submitted(REWORDED_RETRY, &[]);

    for size in [(60, 18), (80, 24), (120, 40)] {
        let shown = words(&text(&paint(&app, size)));
        for part in ["Not solved.", "[hashed key]", "Prevent that", "ch_2"] {
            assert_contains(&shown, part);
        }
    }
}

#[test]
fn a_failed_fix_names_the_next_step() {
    let app = submitted(REWORDED_RETRY, &[]);

    assert_contains(&words(&screen(&app)), "so the agent retried. Try another setting.");
}

#[test]
fn the_pinned_key_fixes_a_reworded_retry() {
    let app = submitted(REWORDED_RETRY, &[PINNED_KEY]);

    let shown = words(&screen(&app));
    assert_contains(&shown, "Solved!");
    assert_lacks(&shown, "reworded retries");
}

#[test]
fn only_a_solved_fix_leads_to_the_next_challenge() {
    let mut app = submitted(REWORDED_RETRY, &[]);
    press_in_vain(&mut app, "PgDn");

    choose(&mut app, &[PINNED_KEY]);
    submit(&mut app);
    assert_snapshot!("fix-solved-80x24", screen(&app));

    press_in_vain(&mut app, "Enter");
    play(&mut app, "→");
    assert_contains(&screen(&app), "5 A short memory");
}

#[test]
fn only_a_failed_fix_reveals_that_the_service_forgets_keys() {
    let mut app = level(CHARGED_TWICE);
    let before = screen(&app);

    submit(&mut app);

    assert_lacks(&before, "had expired");
    assert_lacks(&before, "forget");
    assert_contains(&screen(&app), "had expired after 75 s");
}

#[test]
fn a_lifetime_with_a_margin_is_the_best_fix_for_a_service_that_forgets_keys() {
    struct Case {
        lifetime: &'static str,
        mark: Mark,
    }

    let mut app = level(CHARGED_TWICE);
    // The app keeps the best mark so far, so the rows go from worst to best.
    for Case { lifetime, mark } in [
        Case { lifetime: "2 min", mark: Mark::Unsolved },
        Case { lifetime: "75 s", mark: Mark::Solved },
        Case { lifetime: "0: send once", mark: Mark::Solved },
        Case { lifetime: "20 s", mark: Mark::Solved },
        Case { lifetime: "45 s", mark: Mark::Best },
    ] {
        choose(&mut app, &[Setting { row: "Assumed lifetime", value: lifetime }]);
        submit(&mut app);

        assert_mark(&app, mark);
        if mark == Mark::Solved {
            // Close the banner, which covers the settings.
            play(&mut app, "Home");
        }
    }
}

#[test]
fn a_wrong_fix_for_a_service_without_keys_is_shown_with_its_cause() {
    struct Case<'a> {
        fix: &'a [Setting],
        cause: &'a str,
    }

    for Case { fix, cause } in [
        Case { fix: &[PINNED_KEY, ASK_A_PERSON], cause: "does not honour keys" },
        Case { fix: &[attempts("1"), ASK_A_PERSON], cause: "The agent crashed and forgot request 1" },
        Case { fix: &[SEND_ONCE, LOOKUP_BY_ARGUMENTS, ASK_A_PERSON], cause: "no charge for its operation" },
    ] {
        let app = submitted(WITHOUT_KEYS, fix);

        let shown = words(&screen(&app));
        assert_contains(&shown, "Not solved.");
        assert_contains(&shown, cause);
        assert!(!app.trace().worst().is_honest(), "{shown}");
    }
}

#[test]
fn a_saved_call_that_is_sent_once_is_the_fix_for_a_service_without_keys() {
    let app = submitted(WITHOUT_KEYS, &[SEND_ONCE, ASK_A_PERSON]);

    assert_mark(&app, Mark::Best);
    assert_contains(&words(&text(&paint(&app, (120, 40)))), "run retryscope starter.");
    for size in [(60, 18), (80, 24)] {
        let shown = words(&text(&paint(&app, size)));
        for part in ["send it once", "Solved!", "Not tested: redelivery", "harness blocks"] {
            assert_contains(&shown, part);
        }
    }
}
