//! The code in exploration: the chosen strategy's own, whole, and marked only where it has caused harm.

use proptest::prelude::{prop_assert, proptest};

use retryscope::model::{AgentId, Fault, Scenario, Strategy};
use retryscope::trace::world::Activity;
use retryscope::trace::{Report, Snapshot};
use retryscope_screen::app::App;
use retryscope_screen::explain::code::Change;
use retryscope_screen::theme::Appearance;

use crate::support::effort;
use crate::support::generators::{any_spec, times_or};
use crate::tui::lesson::{EXPLORE, page_named};
use crate::tui::paint::{SIZE, find, open, open_spec, opened, paint, press, row, screen, selected_run, text, words};

fn flaws(app: &App) -> Vec<(String, &'static str)> {
    let lines = app.code().expect("code").lines.into_iter();
    lines.filter_map(|line| Some((line.text.trim().to_owned(), line.flaw?))).collect()
}

fn finished(scenario: &str) -> App {
    let mut app = super::paint::open_file(scenario);
    press(&mut app, "End");
    app
}

#[test]
fn every_strategy_shows_its_whole_code_with_air_around_it() {
    for strategy in effort::sampled(Strategy::plain_presets().cloned(), 4) {
        let mut app = open(&Scenario::new(strategy, Fault::presets()[1].clone()), Appearance::default());
        press(&mut app, "End");
        let lines = app.code().expect("code").lines;
        assert!(!text(&paint(&app, (200, 55))).contains(&lines[0].text), "the code appears only on request");
        press(&mut app, "C");
        for size in [(116, 30), (120, 40), (200, 55)] {
            let buffer = paint(&app, size);
            let shown = text(&buffer);
            assert!(lines.iter().all(|line| shown.contains(&line.text)) && !shown.contains("hidden"), "{shown}");
            let first = find(&shown, &lines[0].text);
            let below = first.y + u16::try_from(lines.len()).expect("a few lines");
            let is_blank = |y| row(&buffer, y).chars().skip(first.x.into()).all(|c| c == ' ');
            // In a low window, a long listing takes the blank row below it.
            assert!((is_blank(below) || size.1 < 40) && (is_blank(first.y - 1) || is_blank(first.y - 2)), "{shown}");
        }
        let shown = screen(&app);
        assert!(lines.iter().all(|line| shown.contains(&line.text)) && !shown.contains("hidden"), "{shown}");
    }
}

#[test]
fn switching_strategy_shows_no_line_of_the_previous_one() {
    let mut app = opened();
    press(&mut app, "3 4 C");
    assert!(app.code().expect("code").lines.iter().all(|line| line.change == Change::Same));
    for size in [(60, 18), SIZE, (120, 40)] {
        let shown = text(&paint(&app, size));
        assert!(shown.contains("op = pin(") && !shown.contains("new_key"), "{shown}");
        // The smallest window has no room for the details, but it shows the three reports.
        assert_eq!(shown.contains("hidden"), size == (60, 18), "{shown}");
        let reports = ["completed", "failed", "unknown"].map(|report| format!("return \"{report}"));
        assert!(reports.iter().all(|report| shown.contains(report)), "{shown}");
    }
    press(&mut app, "C");
    assert!(!screen(&app).contains("for attempt"));
}

#[test]
fn leaving_the_page_of_the_pinned_key_shows_its_name_and_its_lines() {
    let mut app = page_named("Pin the key");
    let taught = page_named("Pin the key in code").code().expect("code").lines;
    press(&mut app, EXPLORE);
    assert_eq!(selected_run(&app), "pinned key × none");
    let own = app.code().expect("code").lines;
    for call in ["op = pin(", "send(op.key, op.args)"] {
        assert!(taught.iter().any(|line| line.text.contains(call)), "{call}");
        assert!(own.iter().any(|line| line.text.contains(call)), "{call}");
    }
    press(&mut app, "d");
    let details = words(&text(&paint(&app, (120, 40))));
    assert!(details.contains("from the operation ID, the tool and a hash of the first arguments"), "{details}");
}

#[test]
fn leaving_a_page_of_the_hashed_key_never_shows_it_as_pinned() {
    for title in ["A hashed key", "A reworded retry"] {
        let mut app = page_named(title);
        press(&mut app, &format!("{EXPLORE} C"));
        let shown = text(&paint(&app, (120, 40)));
        assert!(selected_run(&app) == "hashed key × lost-ack" && shown.contains("key = hash(args)"), "{shown}");
        assert!(!shown.contains("pin("), "{shown}");
    }
}

#[test]
fn a_line_is_marked_exactly_while_the_ledger_has_a_duplicate() {
    for scenario in Scenario::presets() {
        let mut app = open(&scenario, Appearance::default());
        let second = app.trace().ledger().get(1).map(|charge| charge.at);
        for at in app.trace().events().iter().map(|event| event.at).collect::<Vec<_>>() {
            app.set_clock(at);
            let expected = usize::from(second.is_some_and(|second| second <= at));
            assert_eq!(flaws(&app).len(), expected, "{} at {at}", app.trace().title());
        }
    }
}

#[test]
fn the_mark_is_on_the_line_that_caused_the_harm() {
    let hashed = r#"{"key": "per-intent", "drift": {"fromAttempt": 2, "args": {"note": "x"}, "keyFollows": true}}"#;
    let expired = r#""pinned-intent-key", "contract": {"retention": "10s"}"#;
    for (strategy, fault, expected) in [
        (hashed, "lost-ack", Some(("key = hash(\"task-42\", args)", "new if reworded"))),
        (
            r#"{"key": "hashed"}, "whatIf": ["model-rewords"]"#,
            "lost-ack",
            Some(("key = hash(args)", "new if reworded")),
        ),
        (hashed, "redelivery", None),
        (r#""new-key-per-attempt""#, "late-commit", Some(("key = new_key()", "new every time"))),
        (r#""resume-without-key""#, "lost-ack", Some(("key = new_key()", "lost in a crash"))),
        (r#""naive-retry""#, "lost-ack", Some(("send(args)  # waits 30 s", "no key"))),
        (r#"{"key": "per-run"}, "whatIf": ["turn-repeats"]"#, "none", Some(("key = new_key()", "new in each run"))),
        // These duplicates are the service's doing.
        (expired, "late-commit", None),
        (r#""naive-retry", "contract": {"keys": "ignored"}"#, "lost-ack", None),
    ] {
        let app = finished(&format!(r#"{{"strategy": {strategy}, "fault": "{fault}"}}"#));
        let expected = Vec::from_iter(expected.map(|(line, flaw)| (line.to_owned(), flaw)));
        assert_eq!(flaws(&app), expected, "{strategy} under {fault}");
    }
}

fn current_line(app: &App) -> Option<String> {
    app.code().expect("code").lines.into_iter().find(|line| line.is_current).map(|line| line.text.trim().to_owned())
}

#[test]
fn the_code_of_a_pinned_key_gives_the_answers_of_the_quiz() {
    let recipe = r#"{"key": "pinned", "material": ["amountCents"], "onRefused": "fail", "onExhausted": "escalate"}"#;
    let unknown = r#"return "unknown: escalate""#;
    for (strategy, fault, circumstance, expected) in [
        (recipe, "none", "rejected", r#"if all attempts refused: return "failed""#),
        (recipe, "lost-ack", "rejected", r#"if refused: return "unknown: escalate""#),
        (recipe, "lost-ack", "second-worker", r#"if op has succeeded: return "completed""#),
        (recipe, "none", "turn-repeats", r#"if op has succeeded: return "completed""#),
        (r#"{"key": "pinned"}"#, "none", "no-responses", unknown),
        (r#"{"key": "pinned"}"#, "none", "rejected", r#"if op was always refused: return "failed""#),
        (r#"{"key": "pinned", "keyLifetime": "0s"}"#, "lost-ack", "keys-ignored", unknown),
    ] {
        let app = finished(&format!(r#"{{"strategy": {strategy}, "fault": "{fault}", "whatIf": ["{circumstance}"]}}"#));
        assert_eq!(current_line(&app).as_deref(), Some(expected), "{strategy}, {fault}, {circumstance}");
    }
}

#[test]
fn the_code_of_a_pinned_key_names_each_reason_to_stop() {
    for (options, stop) in [
        (r#""material": ["amountCents", "customer"]"#, "if amount changed or key too old: break"),
        (r#""material": ["customer"], "keyLifetime": "0s""#, "if customer changed or already tried: break"),
        (r#""material": []"#, "if key too old: break"),
        (r#""maxAttempts": 2"#, "if args changed or key too old: break"),
        (r#""material": [], "onExhausted": "completed""#, r#"if key too old: return "unknown: escalate""#),
    ] {
        let mut app = finished(&format!(r#"{{"strategy": {{"key": "pinned", {options}}}, "fault": "lost-ack"}}"#));
        press(&mut app, "C");
        let shown = screen(&app);
        assert!(shown.contains(stop) && !shown.contains("hidden"), "{stop}\n{shown}");
    }
}

#[test]
fn a_description_says_that_the_record_checks_a_failure() {
    let app = finished(r#"{"strategy": {"key": "pinned"}, "fault": "none", "whatIf": ["no-responses"]}"#);
    let story = words(&retryscope_core::report::story::text(app.trace()));
    assert!(story.contains("it reports failed if no attempt can have taken effect, and otherwise unknown."), "{story}");
}

proptest! {
    #![proptest_config(times_or(5_000, 150))]

    #[test]
    fn the_marked_line_returns_what_the_agent_reports(spec in any_spec()) {
        let mut app = open_spec(&spec);
        let mut instants: Vec<_> = app.trace().events().iter().map(|event| event.at).collect();
        instants.dedup();
        for at in instants {
            let world = Snapshot::at(app.trace(), at);
            let agent = AgentId::default();
            let (Activity::Reported, Some((_, report))) = (world.doing_of(agent), world.report_of(agent)) else {
                continue;
            };
            let report = if let Report::FailedBecause(_) = report { Report::Failed } else { report };
            app.set_clock(at);
            let line = current_line(&app).unwrap_or_default();
            prop_assert!(line.ends_with(&format!("return \"{report}\"")), "{report} at {at}: {line}");
        }

        // A record never lets the last attempt alone decide that the task has failed.
        let lines = app.code().expect("code").lines;
        for line in lines.iter().filter(|line| spec.key_source().pin_options().is_some() && line.text.ends_with("\"failed\"")) {
            let is_about_all = ["all attempts", "always", "nothing can"].iter().any(|all| line.text.contains(all));
            prop_assert!(is_about_all, "{}", line.text);
        }
    }
}
