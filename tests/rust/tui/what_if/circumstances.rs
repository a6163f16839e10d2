//! Circumstances stay in force when the strategy or the fault changes.

use insta::assert_snapshot;
use retryscope::model::circumstance::CircumstanceKind;
use retryscope::model::spec::RunSpec;
use retryscope::model::strategy::KeySource;
use retryscope::model::{Scenario, Strategy, Text};
use retryscope::trace::{EventKind, Trace};
use retryscope_screen::app::App;
use retryscope_screen::lesson::state::PageKind;
use retryscope_screen::theme::Appearance;

use super::ask;
use crate::tui::lesson::{EXPLORE, each_page, lesson, page_where};
use crate::tui::paint::{app, case, open, open_spec, paint, press, press_unchecked, screen, text};

fn charges(app: &App) -> Vec<usize> {
    app.visible_runs().iter().map(|run| run.ledger().len()).collect()
}

fn restarts(run: &Trace) -> bool {
    run.events().iter().any(|event| matches!(event.what, EventKind::HarnessResumed { .. }))
}

/// The answer that the reworded retry makes a second charge.
fn reworded_retry() -> App {
    page_where(|lesson| lesson.page().kind == PageKind::Answer && lesson.beat().run.key_source() == &KeySource::Hashed)
}

#[test]
fn the_lessons_rewording_happens_to_every_strategy() {
    let mut app = reworded_retry();
    press(&mut app, EXPLORE);
    for strategy in ["1", "3", "4", "5"] {
        press(&mut app, strategy);
        press_unchecked(&mut app, "End");
        let shown = text(&paint(&app, (120, 40)));
        assert!(shown.contains("Bill for March") && shown.contains("the model rewords its retry"), "{shown}");
    }
    press(&mut app, "c");
    assert_eq!(charges(&app), [2, 1, 2, 1, 2]);
    assert_snapshot!("compare_reworded", screen(&app));
    press(&mut app, "f");
    assert_eq!(charges(&app), [2, 2, 2, 1, 2]);
}

#[test]
fn the_pinned_keys_page_keeps_its_rewording_although_nothing_new_is_sent() {
    let mut app = lesson();
    while app.trace().spec().key_source().pin_options().is_none() || app.trace().tally().timeouts == 0 {
        press(&mut app, "→");
    }
    press_unchecked(&mut app, "> <");
    press(&mut app, "5");
    assert_eq!(*app.trace().spec().key_source(), KeySource::Hashed);
    assert_eq!(charges(&app), [2]);
}

#[test]
fn a_question_stays_in_force_under_every_strategy_and_fault() {
    let mut app = app("naive-retry", "lost-ack", Appearance::default());
    ask(&mut app, 1);
    for key in ["2", "f", "3", "f", "4", "f", "p"] {
        press(&mut app, key);
        assert!(restarts(app.trace()), "{key}");
        assert!(screen(&app).contains("What if   the agent restarts"), "{}", screen(&app));
    }
    for key in ["c", "c"] {
        press(&mut app, key);
        assert!(app.visible_runs().into_iter().all(restarts));
        assert!(screen(&app).contains("In each run, the agent restarts."), "{}", screen(&app));
    }
}

#[test]
fn the_restart_of_a_scenario_happens_to_the_other_strategies_too() {
    let mut app = app("resume-without-key", "lost-ack", Appearance::default());
    press(&mut app, "c");
    assert!(app.visible_runs().into_iter().all(restarts));
    assert_eq!(charges(&app), [2, 2, 2, 1, 2]);
}

#[test]
fn the_fix_meets_the_same_circumstances_in_the_pinned_keys_own_column() {
    for number in [1, 4, 7, 8, 11] {
        let mut app = app("naive-retry", "lost-ack", Appearance::default());
        ask(&mut app, number);
        let named = screen(&app).lines().nth(3).expect("a row").to_owned();
        press(&mut app, "w Enter");
        let shown = screen(&app);
        assert!(shown.contains("[4 pinned key]") && shown.contains(&named), "{shown}");
        assert_eq!(charges(&app), [1]);
    }
}

#[test]
fn another_amount_is_no_rewording_and_compare_says_which_run_has_it() {
    let file = r#"{"fault": "lost-ack", "strategy": {"key": "per-intent",
        "drift": {"fromAttempt": 2, "args": {"amountCents": 9900}, "keyFollows": false}}}"#;
    let mut app = open(&Scenario::from_json(file).expect("a scenario"), Appearance::default());
    press(&mut app, "c");
    let shown = screen(&app);
    assert!(shown.contains("change only in the retry of run 5") && !shown.contains("rewords"), "{shown}");
}

#[test]
fn the_hashed_key_loses_a_second_purchase() {
    let mut app = reworded_retry();
    press(&mut app, &format!("{EXPLORE} 4"));
    ask(&mut app, 6);
    assert_eq!(charges(&app), [2]);
    press(&mut app, "5");
    assert_eq!(app.trace().spec().key_source(), &KeySource::Hashed);
    assert_eq!(app.trace().charge_counts_text(), "2/0");
}

#[test]
fn a_rewording_goes_by_the_fields_of_a_strategy_and_not_by_its_name() {
    let lost_response = RunSpec::from_scenario(case("plain-retry"));
    let [.., pinned] = Strategy::presets();
    let pinned = lost_response.with_strategy_adding_record(&pinned).base_scenario().strategy.clone();
    for (mut strategy, name, charges) in
        [(pinned, "hashed-key", 1), (Strategy::hashed_key_preset().clone(), "pinned-intent-key", 2)]
    {
        strategy.name = Text::new(name);
        let reworded = lost_response.edited(|scenario| {
            scenario.strategy = strategy;
            scenario.add_circumstance(CircumstanceKind::Rewording.with_default_options(scenario));
        });
        assert_eq!(open_spec(&reworded).trace().ledger().len(), charges, "{name}");
    }
}

#[test]
fn every_run_of_the_lessons_task_has_its_operation_id() {
    each_page(lesson(), |app| {
        let task = &app.trace().scenario().task;
        assert!(&*task.tool != "create_charge" || &*task.id == "invoice-7", "{}", screen(app));
    });
    let mut app = lesson();
    press(&mut app, "End Enter C");
    assert!(text(&paint(&app, (120, 40))).contains("pin(\"invoice-7\""));
}
