//! A reason credits a key, a retry or a restart only if the run without it ends otherwise.

use proptest::prelude::*;
use retryscope::model::circumstance::CircumstanceKind;
use retryscope::model::contract::Keys;
use retryscope::model::strategy::Attempts;
use retryscope::model::{AgentId, Scenario};
use retryscope::trace::steps::{self, StepKind};
use retryscope::trace::{EventKind, Trace};
use retryscope_screen::app::App;
use retryscope_screen::theme::Appearance;

use super::questions::answer;
use super::select;
use crate::support::generators::{any_spec, times_or};
use crate::tui::paint::{SIZE, app, open_file, open_spec, paint, press, text};

const LARGE: (u16, u16) = (200, 55);

/// The effects of the first operation, which the reasons are about.
fn effects(run: &Trace) -> usize {
    let operation = Some(run.task_id_of(AgentId::default()));
    run.ledger().iter().filter(|effect| effect.task == operation).count()
}

fn effects_after(run: &Trace, change: impl FnOnce(&mut Scenario)) -> usize {
    effects(&run.spec().edited(change).simulate().expect("a short run"))
}

fn key_helps(_: &Trace, run: &Trace) -> bool {
    effects_after(run, |scenario| scenario.contract.keys = Keys::Ignored) > effects(run)
}

fn retry_acts(_: &Trace, run: &Trace) -> bool {
    let send_once = |scenario: &mut Scenario| {
        let others = scenario.others.iter_mut().filter_map(|other| other.strategy.as_mut());
        for strategy in others.chain([&mut scenario.strategy]) {
            strategy.max_attempts = Attempts::new(1);
            strategy.transport = None;
        }
    };
    effects_after(run, send_once) < effects(run)
}

fn restart_harms(_: &Trace, run: &Trace) -> bool {
    let without =
        |scenario: &mut Scenario| scenario.circumstances.retain(|one| one.kind() != CircumstanceKind::Restart);
    effects_after(run, without) < effects(run)
}

fn resends(_: &Trace, run: &Trace) -> bool {
    let sends = steps::all(run).iter().filter(|step| matches!(step.kind, StepKind::Sends(..)));
    let operations: Vec<_> = sends.map(|step| &run.task_of(step.agent).id).collect();
    (1..operations.len()).any(|index| operations[..index].contains(&operations[index]))
}

fn crashes(_: &Trace, run: &Trace) -> bool {
    run.events().iter().any(|event| match event.what {
        EventKind::HarnessCrashed { .. } => !steps::repeats_turn(run, event.agent, event.at),
        what => matches!(what, EventKind::ServiceCrashed { .. }),
    })
}

fn honours_keys(_: &Trace, run: &Trace) -> bool {
    run.scenario().contract.stores_keys()
}

fn ends_alike(original: &Trace, run: &Trace) -> bool {
    (original.ledger().len(), original.kinds()) == (run.ledger().len(), run.kinds())
}

fn has_more_effects(original: &Trace, run: &Trace) -> bool {
    effects(run) > effects(original)
}

/// Whether a request takes effect that was sent while the service worked on another.
fn repeats_work(_: &Trace, run: &Trace) -> bool {
    let work = || run.ledger().iter().filter_map(|effect| Some((run.message(effect.request?), effect.at)));
    work().any(|(first, done_at)| {
        work().any(|(later, _)| first.arrives_at() <= Some(later.sent_at) && later.sent_at < done_at)
    })
}

/// Whether a request takes effect that was sent after the one with the first effect.
fn later_attempt_acts(_: &Trace, run: &Trace) -> bool {
    let mut sending_times = run.ledger().iter().filter_map(|effect| Some(run.message(effect.request?).sent_at));
    sending_times.next().is_some_and(|first| sending_times.any(|later| later > first))
}

type Claim = fn(&Trace, &Trace) -> bool;

/// Words of a reason, and what they claim of the original run and the changed one.
const CLAIMS: [(&str, Claim); 23] = [
    ("so the service acts only once", key_helps),
    ("sends the same key, and the service acts once", key_helps),
    ("The key prevents", key_helps),
    ("The hash survives", key_helps),
    ("The two hashes are equal", key_helps),
    ("the same key, which is safe", key_helps),
    ("stores the 500 under the key", key_helps),
    ("a new hash", honours_keys),
    ("makes its own keys", honours_keys),
    ("gets its own key", honours_keys),
    ("the retry makes", retry_acts),
    ("keeps retrying", retry_acts),
    ("repeats work", retry_acts),
    ("repeats work", repeats_work),
    ("the retry makes another", later_attempt_acts),
    ("only a service that honours keys can stop", has_more_effects),
    ("The restarted agent has forgotten", restart_harms),
    ("harness resends", resends),
    ("crashed", crashes),
    ("in the crash", crashes),
    ("does not matter", ends_alike),
    ("makes no difference", ends_alike),
    ("so none can expire.", ends_alike),
];

/// Checks the reason of the selected question.
pub(crate) fn assert_credits_are_earned(app: &App) {
    let [original, changed] = app.visible_runs()[..] else { return };
    let answer = answer(app, (120, 18));
    for (words, is_true) in CLAIMS {
        assert!(!answer.contains(words) || is_true(original, changed), "{words}: {answer}");
    }
}

proptest! {
    #![proptest_config(times_or(1_000, 2))]

    #[test]
    fn every_credit_survives_the_run_without_it(spec in any_spec()) {
        let mut app = open_spec(&spec);
        press(&mut app, "x");
        for _ in 0..12 {
            assert_credits_are_earned(&app);
            press(&mut app, "↓");
        }
    }
}

#[test]
fn a_key_or_a_timeout_gets_the_credit_that_it_has_earned() {
    let pinned = r#"{"key": "pinned"}"#;
    let sends_once = r#"{"key": "pinned", "keyLifetime": "0s", "material": ["amountCents"]}"#;
    for (strategy, fault, circumstances, number, said, unsaid) in [
        (pinned, "lost-ack", "", 7, "waits, because the record shows a request in flight", "ignores"),
        (r#""pinned-key""#, "late-commit", "", 3, "the attempts run out first", "instead of"),
        (pinned, "lost-request", r#""keys-ignored""#, 7, "1 charge", "same key"),
        (sends_once, "lost-ack", r#""keys-ignored""#, 4, "sends nothing more", "resends"),
        (pinned, "lost-ack", r#""key-expires", "agent-restarts""#, 9, "now waits longer", "not matter"),
        (r#""naive-retry""#, "none", "", 1, "makes another charge", "Without the restart"),
        (r#""naive-retry""#, "lost-ack", "", 1, "Without the restart, its retry does the same", "makes another"),
    ] {
        let file = format!(r#"{{"strategy": {strategy}, "fault": "{fault}", "whatIf": [{circumstances}]}}"#);
        let mut app = open_file(&file);
        select(&mut app, number);
        let answer = answer(&app, LARGE);
        assert!(answer.contains(said) && !answer.contains(unsaid), "{file}\n{answer}");
    }
}

#[test]
fn a_broken_pinned_key_gets_its_cause_and_then_its_fix() {
    for (number, cause) in [(2, "the service ignores it"), (5, "forgets the key after 20 s")] {
        for fault in ["lost-ack", "late-commit"] {
            let mut app = app("pinned-intent-key", fault, Appearance::default());
            select(&mut app, number);
            for size in [(60, 18), SIZE] {
                let answer = answer(&app, size);
                let (problem, fix) = answer.split_once("Fix: ").expect(&answer);
                assert!(problem.contains(cause) && fix.contains("and ask a person."), "{answer}");
                assert_eq!(fix.contains("keep keys longer"), number == 5, "{answer}");
                assert!(!answer.contains("23 h") && !answer.contains("1 charge"), "{answer}");
            }
        }
    }
}

#[test]
fn the_list_has_words_instead_of_notations() {
    let mut app = app("naive-retry", "lost-ack", Appearance::default());
    press(&mut app, "x");
    for rows in 24..=40 {
        let shown = text(&paint(&app, (80, rows)));
        assert!(
            shown.contains("× 1 charge too many") && shown.contains("× 3 charges") && !shown.contains('‡'),
            "{shown}"
        );
    }
}

#[test]
fn a_picture_shows_its_first_charge_or_is_left_out() {
    let mut app = open_file(
        r#"{"strategy": {"key": "pinned", "material": ["amountCents"]}, "fault": "lost-ack", "whatIf": ["model-rewords"]}"#,
    );
    press(&mut app, "x");
    for _ in 0..12 {
        for size in [(60, 18), SIZE, (120, 40)] {
            let shown = text(&paint(&app, size));
            let pictures = shown.matches("Ledger").count();
            assert!(shown.matches("ch_1").count() >= pictures && (pictures > 0 || size.1 < 40), "{shown}");
        }
        press(&mut app, "↓");
    }
}

#[test]
fn a_rewording_that_a_restart_skips_is_claimed_for_no_run() {
    let mut app = open_file(
        r#"{"fault": "lost-ack", "strategy": {"name": "mine", "key": "per-intent",
        "drift": {"fromAttempt": 2, "args": {"description": "Bill for March"}, "keyFollows": true},
        "crash": {"at": "3s", "resumeAfter": "5s", "key": "kept", "progress": "lost"}}}"#,
    );
    press(&mut app, "End c");
    let shown = text(&paint(&app, LARGE));
    assert!(shown.contains("restarts") && !shown.contains("reword") && !shown.contains("arguments change"), "{shown}");
}
