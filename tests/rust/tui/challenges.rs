//! Challenges: solvability, grading, saved progress and file validation.

use std::time::Duration;

use insta::assert_snapshot;
use retryscope::challenge::{Challenge, Kind, STARTER, facts};
use retryscope::model::{Fault, Scenario};
use retryscope::search::Bounds;
use retryscope::search::explore::every_plan;
use retryscope::sim::simulate;
use retryscope::tui::app::{App, SaveRequest, Screen, StatusMessage};
use retryscope::tui::challenges::{Challenges, Progress};
use retryscope::tui::theme::Appearance;
use retryscope_core::internal::challenge::ChallengeSpec;
use retryscope_core::internal::spec::{Policy, RunSpec};
use retryscope_screen::internal::{self, scenario_to_save};
use serde_json::json;

use crate::support;
use crate::tui::game::{level, mark, play, stored};
use crate::tui::paint::{app, paint, press_in_vain, screen, text, words};

fn challenge(name: &str) -> Challenge {
    Challenge::built_in().into_iter().find(|challenge| &*challenge.name == name).expect("a challenge")
}

fn with_plan(challenge: &Challenge, plan: &str) -> Scenario {
    let read = Scenario::from_json(&format!(r#"{{"strategy": "naive-retry", "fault": {plan}}}"#)).expect("a plan");
    Scenario { fault: Fault { plan: read.fault.plan, ..challenge.start().fault }, ..challenge.start() }
}

fn with_every_circumstance(challenge: &Challenge) -> RunSpec {
    let challenge = ChallengeSpec::from_challenge(challenge.clone());
    challenge.initial_run().edited(|parts| parts.circumstances = challenge.possible_circumstances())
}

#[test]
fn every_earlier_challenge_is_solvable() {
    let all = Challenge::built_in();
    assert!(all.len() >= 12);
    for challenge in &all {
        let name = &challenge.name;
        let start = simulate(&challenge.start()).expect("a short run");
        assert_eq!(challenge.judge_run(&start), None, "{name} starts unsolved");
        match challenge.kind {
            Kind::Break => {
                let certified = challenge.judge_all(&challenge.start());
                // Brute force over the same plans: nothing breaks it, or the par is the fewest that does.
                let calls = if challenge.scenario.others.is_empty() { 2 } else { 3 };
                let bounds = Bounds { calls, faults: challenge.faults.get(), ..Bounds::default() };
                let mut fewest: Option<u32> = None;
                let start = with_every_circumstance(challenge);
                every_plan(start.settings(), &bounds, |plan, _, _| {
                    let fault = Fault { plan: plan.clone(), ..start.base_scenario().fault.clone() };
                    if challenge
                        .judge_run(&start.with_fault(fault).simulate().expect("a short run"))
                        .is_some_and(|judged| judged.score.is_some())
                    {
                        let faults = u32::try_from(plan.len()).expect("few");
                        fewest = Some(fewest.map_or(faults, |fewest| fewest.min(faults)));
                    }
                });
                assert_eq!(challenge.par_of_faults(), fewest, "{name}");
                assert_eq!(certified.score.is_some(), fewest.is_none(), "{name}: {}", certified.told);
            }
            Kind::Read => {
                let done =
                    challenge.judge_run(&challenge.truth().expect("a short run")).expect("the true run solves it");
                assert!(done.score.is_some() && done.at_par, "{name}: {}", done.told);
                assert_ne!(facts(&start), facts(&challenge.truth().expect("a short run")), "{name}");
            }
            Kind::Mend => {
                let begins = challenge.judge_all(&challenge.start());
                assert!(
                    begins.score.is_none() || !begins.at_par,
                    "{name} starts incorrect or suboptimal: {}",
                    begins.told
                );
                if let Some(plan) = begins.counterexample {
                    let scenario = Scenario { fault: Fault { plan, ..challenge.start().fault }, ..challenge.start() };
                    let worst = simulate(&scenario).expect("a short run").worst();
                    assert!(!worst.is_honest(), "{name}: the counterexample must fail, but is {worst}");
                }
                assert!(challenge.par().is_some(), "{name} can be fixed");
            }
        }
    }
}

#[test]
fn a_run_is_graded_by_its_outcome() {
    let one = challenge("Break naive retry");
    let done = one
        .judge_run(&simulate(&with_plan(&one, r#"[{"call": 1, "response": "lose"}]"#)).expect("a run"))
        .expect("done");
    assert!(done.at_par && done.told.starts_with("You caused a duplicate, reported as completed."), "{}", done.told);
    let again = one.judge_all(&with_plan(&one, r#"[{"call": 1, "response": "lose"}]"#));
    assert_eq!(again, done, "a solved run keeps its grade");
    let nothing = simulate(&with_plan(&one, r#"[{"call": 1, "request": "lose"}]"#)).expect("a run");
    assert_eq!(one.judge_run(&nothing), None);
    let many = r#"[{"call": 1, "response": "lose"}, {"call": 2, "response": "lose"}]"#;
    let many = one.judge_run(&simulate(&with_plan(&one, many)).expect("a run")).expect("it breaks");
    assert!(many.score.is_none() && many.told.contains("2 faults, and the limit is 1"), "{}", many.told);
    assert!(one.judge_all(&one.start()).told.contains("1 fault can break it"));
    // The feedback on an unbreakable strategy states the search bounds.
    let certified = challenge("Test the pinned key");
    let certified = certified.judge_all(&certified.start());
    assert!(certified.at_par && certified.told.contains("at most 2 calls and 2 faults"), "{}", certified.told);
}

#[test]
fn a_policy_is_graded_under_every_plan_against_the_best_score() {
    let fix_it = challenge("Fix naive retry");
    let wrong = fix_it.judge_all(&fix_it.start());
    assert!(wrong.score.is_none() && wrong.counterexample.is_some(), "{}", wrong.told);
    let mut better = fix_it.start();
    better.strategy.key = retryscope::model::strategy::KeyPolicy::PerIntent;
    // With one key, the new words would be refused.
    assert!(fix_it.judge_all(&better).counterexample.is_some());
    better.strategy.drift = None;
    let guessing = fix_it.judge_all(&better);
    assert!(guessing.score.is_none() && guessing.told.contains("the outcome is unknown"), "{}", guessing.told);
    better.strategy.on_exhausted = retryscope::model::strategy::OnExhausted::Escalate;
    let judged = fix_it.judge_all(&better);
    assert!(judged.score.is_some(), "{}", judged.told);
    assert!(judged.score >= fix_it.par(), "nothing is better than the best");
    // Under two faults, more attempts mean fewer escalations.
    let two = challenge("Survive two faults");
    let begins = two.judge_all(&two.start());
    let par = two.par().expect("a solvable challenge");
    assert!(
        begins.score.expect("the starting policy is correct") > par && begins.told.contains("The best solution"),
        "{}",
        begins.told
    );
}

#[test]
fn grading_covers_all_agents_and_keeps_the_given_crash() {
    let of = |kind: &str, scenario: &str| {
        let text = format!(r#"{{"name": "x", "kind": "{kind}", "ask": "x", "faults": 1, "scenario": {scenario}}}"#);
        Challenge::from_json(&text).expect("a challenge")
    };
    let other = r#"{"startsAt": "1m", "strategy": "naive-retry", "task": {"id": "b", "tool": "t", "args": {"amountCents": 1}}}"#;
    let third =
        format!(r#"{{"strategy": "pinned-intent-key", "fault": "none", "others": [{{"startsAt": "30s"}}, {other}]}}"#);
    let third = of("break", &third);
    assert!(third.judge_all(&third.start()).told.contains("1 fault can break it"));
    let crash = r#""crash": {"at": "3s", "resumeAfter": "5s", "key": "lost", "progress": "lost"}"#;
    let crashes = of(
        "mend",
        &format!(r#"{{"strategy": {{"key": "per-run", "onExhausted": "escalate", {crash}}}, "fault": "none"}}"#),
    );
    let mut fixed = crashes.start();
    fixed.strategy.key = retryscope::model::strategy::KeyPolicy::PerIntent;
    assert!(crashes.judge_all(&fixed).score.is_some());
    fixed.strategy.crash = None;
    assert!(crashes.judge_all(&fixed).score.is_none());
}

#[test]
fn an_invalid_file_is_rejected_with_its_position() {
    for (text, expected) in [
        ("", "line 1"),
        ("[]", "found an array"),
        (r#"{"name": "x"}"#, "kind"),
        (r#"{"name": "x", "kind": "guess", "ask": "?", "scenario": {}}"#, "break, mend or read"),
        (
            r#"{"name": " ", "kind": "break", "ask": "?", "scenario": {"strategy": "guard", "fault": "none"}}"#,
            "no words",
        ),
        (
            r#"{"name": "x", "kind": "read", "ask": "?", "scenario": {"strategy": "guard", "fault": "none"}}"#,
            "found no fault",
        ),
        (
            r#"{"name": "x", "kind": "break", "ask": "?", "faults": 9, "scenario": {"strategy": "guard", "fault": "none"}}"#,
            "faults",
        ),
        (r#"{"name": "x", "kind": "break", "ask": "?", "scenario": {"strategy": "gaurd", "fault": "none"}}"#, "guard"),
        (
            r#"{"name": "x", "kind": "break", "ask": "?", "hint": [], "scenario": {"strategy": "guard", "fault": "none"}}"#,
            "hint",
        ),
        (
            r#"{"name": "x", "kind": "break", "ask": "?", "scenario": {"strategy": "guard", "fault": "none", "horizon": "9"}}"#,
            "horizon",
        ),
        (
            r#"{"name": "x", "kind": "break", "ask": "?", "scenario": {"strategy": {"key": "none", "verify": "by-key"}, "fault": "none"}}"#,
            "scenario.strategy.verify: found by-key, but the strategy sends no idempotency key; allowed: a key, or look-alike (line 1, column 95)",
        ),
    ] {
        let error = Challenge::from_json(text).expect_err(text).to_string();
        assert!(error.contains(expected), "{text}\n  said {error}\n  not {expected}");
    }
}

#[test]
fn user_challenges_have_separate_progress() {
    let first = || vec![Challenge::built_in().swap_remove(0)];
    let mut app = app("naive-retry", "none", Appearance::default());
    app.show_challenges(Challenges::new(first(), Progress::default()));
    play(&mut app, "Enter Enter 1");
    let progress = app.challenges().progress.clone();
    let done = |own| Challenges::new(own, progress.clone()).each().next().and_then(|(_, done)| done);
    assert_eq!((done(first()), done(Vec::new())), (Some(true), None));
    let starter = Challenge::from_json(STARTER).expect("a valid template");
    assert!(Challenge::built_in().iter().all(|shipped| shipped.name != starter.name));
}

#[test]
fn reset_deletes_saved_progress() {
    let home = std::env::temp_dir().join(format!("retryscope-reset-{}", std::process::id()));
    let saved = home.join("retryscope/challenges.json");
    std::fs::create_dir_all(saved.parent().expect("a folder")).expect("a folder");
    std::fs::write(&saved, r#"{"One answer too few": true}"#).expect("a file");
    let output = |args: &[&str]| {
        let mut command = support::program();
        let out = command.args(args).env("XDG_STATE_HOME", &home).output().expect("a program");
        String::from_utf8(out.stdout).expect("text")
    };
    assert!(output(&["challenge"]).contains("Break naive retry (done, optimal)"));
    assert_eq!(output(&["challenge", "--reset"]), "Challenge progress has been reset.\n");
    assert!(!saved.exists() && !output(&["challenge"]).contains("(done"));
    std::fs::remove_dir_all(&home).expect("the folder");
}

#[test]
fn the_target_is_shown_in_full_at_60x18() {
    for challenge in Challenge::built_in().into_iter().filter(|challenge| challenge.kind == Kind::Read) {
        let left: Vec<String> =
            facts(&challenge.truth().expect("a short run")).iter().map(ToString::to_string).collect();
        let mut app = app("naive-retry", "none", Appearance::default());
        app.show_challenges(Challenges::new(vec![challenge], Progress::default()));
        play(&mut app, "Enter");
        let output = text(&paint(&app, (60, 18))).split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(output.contains(&format!("Target: {}.", left.join(", "))), "{output}");
    }
}

#[test]
fn an_incorrect_policy_is_shown_under_its_counterexample() {
    let all: Vec<Challenge> = vec![challenge("Fix naive retry")];
    let mut app = app("naive-retry", "none", Appearance::default());
    app.show_challenges(Challenges::new(all, Progress::default()));
    play(&mut app, "Enter =");
    assert!(screen(&app).contains("Not solved. Without a key") && !app.trace().worst().is_honest());
    // A pinned key is not enough while the code ends in "failed".
    play(&mut app, "→ → → Enter");
    assert!(screen(&app).contains("Not solved. If every attempt times out"), "{}", screen(&app));
    play(&mut app, "↓ ↓ ↓ →");
    assert!(text(&paint(&app, (120, 40))).contains("return \"unknown"), "{}", screen(&app));
    assert!(screen(&app).contains("Enter tests your fix"), "{}", screen(&app));
    play(&mut app, "Enter");
    let shown = words(&screen(&app));
    assert!(shown.contains("Solved!") && shown.contains("Not tested:"), "{}", screen(&app));
    assert_eq!(app.take_save(), Some(SaveRequest::Progress));
}

#[test]
fn a_fix_it_challenge_shows_code_values_and_how_to_submit() {
    let mut app = app("naive-retry", "none", Appearance::default());
    app.show_challenges(Challenges::new(vec![challenge("Fix naive retry")], Progress::default()));
    play(&mut app, "Enter → → →");
    assert_snapshot!("fix-it-80x24", screen(&app));
    for size in [(60, 18), (80, 24), (120, 40), (200, 55)] {
        let shown = text(&paint(&app, size));
        let keys = if size.0 < 80 { "new key  hashed key" } else { "new each attempt  hashed key" };
        let code: &[&str] =
            if size.0 < 120 { &[] } else { &["op = pin(\"invoice-7\", args)", "for attempt in", "return \"failed\""] };
        for expected in [keys, "Enter submit", "╭ Ledger"].iter().chain(code) {
            assert!(shown.contains(expected), "{expected}\n{shown}");
        }
        assert!(!shown.contains("memo") && !shown.contains("drift"), "{shown}");
    }
    play(&mut app, "Tab");
    assert!(screen(&app).contains("Key lifetime") && screen(&app).contains("= submit"), "{}", screen(&app));
    assert!(!screen(&app).contains("per-intent") && !screen(&app).contains("  escalate"), "{}", screen(&app));
}

fn own_fix(scenario: &serde_json::Value) -> App {
    let file = json!({"name": "Own", "kind": "mend", "ask": "Prevent it.", "faults": 1, "scenario": scenario});
    let mut app = app("naive-retry", "none", Appearance::default());
    let challenge = ChallengeSpec::from_json(&file.to_string()).unwrap();
    app.show_challenges(internal::challenges(vec![challenge], Progress::default()));
    play(&mut app, "Enter");
    app
}

#[test]
fn a_fix_that_a_crash_breaks_shows_and_saves_that_run_until_a_setting_changes() {
    let strategy = json!({"key": "hashed", "maxAttempts": 1, "onExhausted": "escalate"});
    let mut app = own_fix(&json!({"strategy": strategy, "fault": "lost-ack", "whatIf": ["model-rewords"]}));
    let saved_charges = |app: &App| scenario_to_save(app).unwrap().simulate().unwrap().ledger().len();
    assert_eq!(saved_charges(&app), 1);

    play(&mut app, "Enter");
    let shown = screen(&app);
    assert!(["Not solved", "† crashes", "2 charges"].iter().all(|part| shown.contains(part)), "{shown}");
    assert_eq!(saved_charges(&app), 2);

    play(&mut app, "→");
    assert_eq!(scenario_to_save(&app).unwrap().settings().strategy.crash, None);
}

#[test]
fn a_fix_that_an_ordinary_event_breaks_shows_that_run_and_gets_the_lesser_mark() {
    let app = level(4, "→ ↓ → Enter");
    assert!(screen(&app).contains("yours fails the run below") && !app.trace().worst().is_honest(), "{}", screen(&app));
    assert_eq!(mark(&app, 4), Some(false));
}

#[test]
fn a_changed_setting_plays_the_run_again() {
    let mut app = level(4, "");
    internal::enable_animation(&mut app);
    assert!(screen(&app).contains("[hashed key]") && screen(&app).contains("2 charges"), "{}", screen(&app));
    play(&mut app, "→ ↓");
    assert!(app.player.playing && !screen(&app).contains("ch_1"), "{}", screen(&app));
    app.advance(Duration::from_secs(4));
    assert!(!app.player.playing && screen(&app).contains("1 charge, $49.00"), "{}", screen(&app));
}

#[test]
fn a_lookup_by_key_is_offered_only_if_the_service_has_one() {
    assert!([4, 6, 8].iter().all(|number| !screen(&level(*number, "")).contains("by key")));
    let contract = json!({"reads": {"byKey": true}});
    let mut app = own_fix(&json!({"strategy": "naive-retry", "fault": "lost-ack", "contract": contract}));
    play(&mut app, "↓ → →");
    assert!(screen(&app).contains("A lookup by key needs a key"), "{}", screen(&app));
}

#[test]
fn the_offered_settings_reach_the_best_solution() {
    for (name, keys) in [
        ("Fix a reworded retry", "→ → → ↓ ↓ ←"),
        ("Fix it without keys", "↓ ↓ ← ← ↓ →"),
        ("Fix naive retry", "→ → → ↓ ↓ ← ↓ →"),
        ("Survive two faults", "↓ ↓ → →"),
    ] {
        let mut app = app("naive-retry", "none", Appearance::default());
        app.show_challenges(Challenges::new(vec![challenge(name)], Progress::default()));
        play(&mut app, &format!("Enter {keys} Enter"));
        assert_eq!(app.challenges().each().next().and_then(|(_, optimal)| optimal), Some(true), "{}", screen(&app));
    }
}

/// Runs the program without a terminal, with its own state directory.
fn retryscope(home: &std::path::Path, args: &[&str]) -> (Option<i32>, String, String) {
    let output = support::program()
        .args(args)
        .env("XDG_STATE_HOME", home)
        .stdin(std::process::Stdio::null())
        .output()
        .expect("the program");
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).expect("text");
    (output.status.code(), text(output.stdout), text(output.stderr))
}

#[test]
fn the_command_lists_progress_keeps_a_damaged_file_and_checks_user_files() {
    let home = std::env::temp_dir().join(format!("retryscope-challenges-{}", std::process::id()));
    let folder = home.join("retryscope");
    std::fs::create_dir_all(&folder).expect("a folder");
    let file = folder.join("challenges.json");
    std::fs::write(&file, r#"{"One answer too few": true}"#).expect("a file");
    let (status, out, _) = retryscope(&home, &["challenge"]);
    assert!(status == Some(0) && out.contains("Break naive retry (done, optimal)"), "{out}");
    std::fs::write(&file, r#"{"One answer"#).expect("a file");
    let (status, _, err) = retryscope(&home, &["challenge"]);
    assert_eq!(status, Some(2));
    assert!(err.contains("line 1") && err.contains("--reset"), "{err}");
    assert_eq!(std::fs::read_to_string(&file).expect("it is there"), r#"{"One answer"#);
    assert_eq!(retryscope(&home, &["challenge", "--no-save"]).0, Some(0));
    assert_eq!(retryscope(&home, &["challenge", "--reset"]).0, Some(0));
    assert!(!file.exists());

    let own = home.join("own.json");
    let (_, starter, _) = retryscope(&home, &["challenge", "new"]);
    std::fs::write(&own, &starter).expect("a file");
    let own = own.to_string_lossy();
    let (status, out, _) = retryscope(&home, &["challenge", "check", &own]);
    assert!(status == Some(0) && out.starts_with("pass") && out.contains("its par is 1 trick"), "{out}");
    std::fs::write(&*own, starter.replace("break", "guess")).expect("a file");
    let (status, out, err) = retryscope(&home, &["challenge", "check", &own]);
    assert!(status == Some(2) && out.is_empty() && err.contains("own.json: kind: found \"guess\""), "{err}");

    // Impossible and already solved challenges fail the check.
    for (kind, scenario, right, expected) in [
        ("read", r#""strategy": "naive-retry", "fault": "lost-ack""#, 0, "it can be diagnosed"),
        ("read", r#""strategy": "naive-retry", "fault": [{ "call": 7, "request": "lose" }]"#, 1, "nothing to find"),
        (
            "read",
            r#""strategy": "naive-retry", "fault": [{ "call": 1, "request": "lose" }, { "call": 2, "request": "lose" }]"#,
            2,
            "own.json: faults: found 1, allowed: at least 2",
        ),
        (
            "break",
            r#""strategy": "naive-retry", "fault": "none", "contract": { "processing": "40s" }"#,
            1,
            "nothing to inject",
        ),
    ] {
        let text =
            format!(r#"{{"name": "Own", "kind": "{kind}", "ask": "Do it.", "faults": 1, "scenario": {{{scenario}}}}}"#);
        std::fs::write(&*own, text).expect("a file");
        let (status, out, err) = retryscope(&home, &["challenge", "check", &own]);
        assert!(status == Some(right) && (out + &err).contains(expected), "{scenario}");
    }
    for (rule, changed, right, expected) in [
        ("", "", 0, "its par is 1 trick"),
        ("\"moves\": 2", "\"par\": 2", 1, "its par is 1, but rules.par is 2"),
        ("\"duplicate\"", "\"false-success\"", 0, "its only solution is to press ="),
        ("\"duplicate\"", "\"false-success\", \"par\": 1", 1, "no game wins, so remove rules.par"),
    ] {
        std::fs::write(&*own, starter.replace(rule, changed)).expect("a file");
        let (status, out, _) = retryscope(&home, &["challenge", "check", &own]);
        assert!(status == Some(right) && out.contains(expected), "{out}");
    }
    std::fs::write(&*own, starter).expect("a file");
    let (status, _, err) = retryscope(&home, &["challenge", &own, &own]);
    assert!(status == Some(2) && err.contains("own.json: name: found \"My own\" again"), "{err}");
    std::fs::remove_dir_all(&home).expect("to remove the temporary files");
}

#[test]
fn other_screens_return_to_the_open_challenge() {
    let mut app = app("naive-retry", "none", Appearance::default());
    play(&mut app, "j Enter Enter 1 Enter");
    let done = screen(&app);
    for keys in ["s Esc", "s s", "o Esc", "o Enter Esc Esc", "e e"] {
        play(&mut app, keys);
        assert_eq!(screen(&app), done, "{keys}");
    }
    play(&mut app, "Esc");
    assert_eq!(app.screen, Screen::Challenges);
}

#[test]
fn an_abandoned_challenge_does_not_grade_other_runs() {
    let mut app = app("naive-retry", "lost-ack", Appearance::default());
    play(&mut app, "j 4 Enter s 4 Enter i");
    assert_eq!(app.screen, Screen::Edit);
    press_in_vain(&mut app, "=");
    play(&mut app, "↓ ← Esc");
    assert_eq!(app.screen, Screen::Run);
    assert!(app.challenges().progress.is_empty());
    // The list closes the challenge, so file watching works again. It asks first, because of the edit.
    press_in_vain(&mut app, "j");
    play(&mut app, "j");
    assert!(app.follows_file());
}

#[test]
fn progress_saved_under_the_former_titles_still_counts() {
    for (saved, number) in [
        ("One answer too few", 1),
        ("It looks first", 2),
        ("Break the hashed key", 3),
        ("Fix a reworded retry", 4),
        ("One attempt only", 7),
        ("Fix it without keys", 8),
        ("Pinned, but charged twice", 6),
        ("The missing charge", 11),
        ("Beneath the agent", 10),
        ("One key for one order", 14),
        ("The careful agent", 13),
        ("The lock", 12),
        ("A short memory", 5),
    ] {
        let challenges = Challenges::new(Vec::new(), Progress::from([(saved.to_owned(), true)]));
        assert_eq!(challenges.each().position(|(_, solved)| solved.is_some()), Some(number - 1), "{saved}");
    }
}

#[test]
fn the_mark_of_a_removed_challenge_stays_in_the_progress() {
    let mut app = app("naive-retry", "none", Appearance::default());
    app.show_challenges(Challenges::new(Vec::new(), Progress::from([("A perfect network".to_owned(), true)])));
    assert!(screen(&app).contains("0 of 14 solved"));
    play(&mut app, "Enter Enter 1 Enter");
    assert_eq!(app.challenges().progress.keys().collect::<Vec<_>>(), ["A perfect network", "One answer too few"]);
}

#[test]
fn style_problems_are_warnings_and_the_challenge_still_opens() {
    assert!(Challenge::built_in().iter().all(|challenge| challenge.warnings().is_empty()));
    let mut file: serde_json::Value = serde_json::from_str(STARTER).expect("JSON");
    file["name"] = "name ".repeat(50).into();
    file["ask"] = "word ".repeat(300).into();
    file["hints"] = vec!["A hint."; 6].into();
    let challenge = Challenge::from_json(&file.to_string()).expect("a challenge");
    let paths: Vec<String> = challenge.warnings().into_iter().map(|warning| warning.path).collect();
    assert_eq!(paths, ["name", "ask", "hints"]);
    let mut app = app("naive-retry", "none", Appearance::default());
    app.show_challenges(Challenges::new(vec![challenge], Progress::default()));
    assert!(screen(&app).contains("name name"));
    play(&mut app, "Enter");
    assert!(screen(&app).contains("word word"));
}

fn with_list(keys: &str) -> App {
    let mut app = app("naive-retry", "none", Appearance::default());
    play(&mut app, &format!("j {keys}"));
    app
}

#[test]
fn a_late_request_solves_only_the_first_challenge_and_those_about_it() {
    let mut solved = Vec::new();
    for challenge in Challenge::built_in() {
        let run = simulate(&with_plan(&challenge, r#""late-commit""#)).expect("a run");
        let grade = challenge.judge_run(&run).filter(|grade| grade.score.is_some());
        solved.extend(grade.map(|grade| (challenge.name.to_string(), grade.at_par)));
    }
    let expected =
        [("Break naive retry", false), ("Break the lookup", true), ("After the report", true), ("Key expiry", true)];
    assert_eq!(solved, expected.map(|(name, is_best)| (name.to_owned(), is_best)));
}

#[test]
fn only_a_rewording_breaks_the_hashed_key() {
    let hashed = challenge("Break the hashed key");
    every_plan(&hashed.start(), &hashed.search_bounds(), |plan, _, _| {
        let scenario = Scenario { fault: Fault { plan: plan.clone(), ..hashed.start().fault }, ..hashed.start() };
        assert_eq!(hashed.judge_all(&scenario).score, None, "{}", plan.describe());
    });
}

fn judge_hashed(challenge: &Challenge) -> retryscope::challenge::Grade {
    let challenge = ChallengeSpec::from_challenge(challenge.clone());
    challenge
        .judge_fix_or_claim(&challenge.initial_run().edited(|parts| parts.set_policy(Policy::hashed_key_preset())))
        .grade
}

#[test]
fn the_hashed_key_fails_every_earlier_fix_with_that_run_on_screen() {
    for challenge in Challenge::built_in().iter().filter(|challenge| challenge.kind == Kind::Mend) {
        let grade = judge_hashed(challenge);
        assert!(grade.score.is_none() && grade.counterexample.is_some(), "{}: {}", challenge.name, grade.told);
    }
    let app = with_list("4 Enter Enter");
    for size in [(60, 18), (80, 24), (120, 40)] {
        let shown = words(&text(&paint(&app, size)));
        let parts = ["Not solved.", "[hashed key]", "Prevent that", "ch_2"];
        assert!(parts.iter().all(|part| shown.contains(part)), "{shown}");
    }
    let shown = words(&screen(&with_list("4 Enter → Enter")));
    assert!(shown.contains("Solved!") && !shown.contains("reworded retries"), "{shown}");
}

#[test]
fn a_failed_fix_names_the_next_step() {
    let shown = words(&screen(&with_list("4 Enter Enter")));
    assert!(shown.contains("so the agent retried. Try another setting."), "{shown}");
}

#[test]
fn the_summary_lists_the_players_fault_or_strategy_once() {
    for (keys, name) in [("Enter Enter 1 Enter s", "yours"), ("4 Enter → s", "mine"), ("8 Enter ↓ ↓ ← s", "mine")]
    {
        let shown = text(&paint(&with_list(keys), (200, 55)));
        let (_title, table) = shown.split_once('\n').expect("several rows");
        assert_eq!(table.split_whitespace().filter(|word| *word == name).count(), 1, "{shown}");
    }
}

#[test]
fn the_count_of_hidden_challenges_leaves_out_the_headings() {
    let all = Challenges::default().each().len();
    for steps in 0..all {
        let shown = text(&paint(&with_list(&"↓ ".repeat(steps)), (60, 18)));
        let listed = shown
            .lines()
            .filter(|line| ["break it", "fix it", "diagnose"].iter().any(|kind| line.trim_end().ends_with(kind)));
        let counts = shown.lines().find(|line| line.contains(" more ")).expect("a count of hidden rows");
        let hidden: usize = counts.split_whitespace().filter_map(|word| word.parse::<usize>().ok()).sum();
        assert_eq!(listed.count() + hidden, all, "{shown}");
    }
}

#[test]
fn a_lifetime_with_a_margin_is_the_best_fix_for_a_service_that_forgets_keys() {
    let mut app = level(6, "");
    assert!(!screen(&app).contains("had expired") && !screen(&app).contains("forget"), "{}", screen(&app));
    play(&mut app, "Enter");
    assert!(screen(&app).contains("had expired after 75 s"), "{}", screen(&app));
    for (keys, expected) in [
        ("↓ ←", None),
        ("←", Some(false)),
        ("Home ← ← ←", Some(false)),
        ("Home →", Some(false)),
        ("Home →", Some(true)),
    ] {
        play(&mut app, &format!("{keys} Enter"));
        assert_eq!(mark(&app, 6), expected, "{}", screen(&app));
    }
}

#[test]
fn a_users_own_challenge_is_graded_without_the_built_in_rules() {
    let released = |name: &str| {
        let path = format!("{}/tests/data/releases/fc4156b8/files/challenges/{name}.json", env!("CARGO_MANIFEST_DIR"));
        Challenge::from_json(&std::fs::read_to_string(path).expect("a fixture")).expect("a challenge")
    };
    let fix = released("06-fix-naive-retry");
    assert!(judge_hashed(&fix).score.is_some());
    let naive = released("01-naive-retry");
    assert!(naive.judge_all(&with_plan(&naive, r#""late-commit""#)).at_par);
    let keyless = Challenge { name: retryscope::model::Text::new("Mine"), ..challenge("Fix it without keys") };
    assert_eq!(keyless.par(), None, "no client survives a redelivery");
}

#[test]
fn the_list_has_every_challenge_and_outside_it_there_is_no_hint() {
    let mut app = with_list("");
    assert_snapshot!("list-80x24", screen(&app));
    play(&mut app, "Esc i");
    assert!(app.edit().is_some_and(|edit| edit.rows().len() > 40), "outside of challenges all can be edited");
    press_in_vain(&mut app, "!");
    assert!(matches!(&app.told, Some(StatusMessage::News(news)) if news.contains("No challenge is open")));
}

#[test]
fn only_a_solved_fix_leads_to_the_next_challenge() {
    let mut app = level(4, "Enter");
    press_in_vain(&mut app, "PgDn");
    play(&mut app, "→ Enter");
    assert_snapshot!("fix-solved-80x24", screen(&app));
    press_in_vain(&mut app, "Enter");
    play(&mut app, "→");
    assert!(screen(&app).contains("5 A short memory"), "{}", screen(&app));
}

#[test]
fn an_unfinished_fix_is_still_there_after_esc() {
    let mut app = level(4, "→");
    let before = screen(&app);
    play(&mut app, "Esc Esc j Enter");
    assert_eq!(screen(&app), before);
}

#[test]
fn only_a_saved_call_that_is_sent_once_fixes_an_agent_whose_service_takes_no_keys() {
    for (keys, cause) in [
        ("→ → ↓ ↓ ↓ →", "does not honour keys"),
        ("↓ ↓ ← ← ↓ →", "The agent crashed and forgot request 1"),
        ("→ → → ↓ → ↓ ↓ →", "no charge for its operation"),
    ] {
        let app = level(8, &format!("{keys} Enter"));
        let shown = words(&screen(&app));
        assert!(shown.contains("Not solved.") && shown.contains(cause) && !app.trace().worst().is_honest(), "{shown}");
    }
    let app = level(8, "→ → → ↓ ↓ ↓ → Enter");
    assert!(words(&text(&paint(&app, (120, 40)))).contains("run retryscope starter."));
    for size in [(60, 18), (80, 24)] {
        let shown = words(&text(&paint(&app, size)));
        let parts = ["send it once", "Solved!", "Not tested: redelivery", "BLOCKS"];
        assert!(parts.iter().all(|part| shown.contains(part)), "{shown}");
    }
    assert_eq!(mark(&app, 8), Some(true));
}

#[test]
fn the_fixes_of_the_last_release_are_solved_by_the_same_keys() {
    for (name, keys) in
        [("04-fix-a-rewording", "→ → →"), ("06-fix-a-pinned-key", "↓ ← ← ←"), ("08-fix-without-keys", "→ → → ↓ ↓ ↓ →")]
    {
        let mut app = stored("53cc1689", name);
        play(&mut app, &format!("{keys} Enter"));
        assert_eq!(mark(&app, 1), Some(true), "{}", screen(&app));
    }
}

#[test]
fn the_level_editor_gives_an_original_value_in_the_words_of_the_lesson() {
    let levels = ChallengeSpec::built_in(&retryscope::model::Task::default());
    let first_fix = levels.iter().position(|level| level.challenge().kind == Kind::Mend).unwrap();
    for (pointer, remark) in [("/strategy/onExhausted", "was ask a person"), ("/strategy/key", "was hashed key")] {
        let mut app = level(first_fix + 1, "Tab");
        let edit = app.analysis.edit.as_mut().unwrap();
        edit.move_to(edit.rows().iter().position(|row| row.pointer == pointer).unwrap());
        play(&mut app, "→");
        for size in [(60, 18), (80, 24), (120, 40), (200, 55)] {
            let shown = text(&paint(&app, size));
            assert!(shown.contains(remark), "{shown}");
        }
    }
}
