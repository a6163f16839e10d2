//! Every sentence about two stacked questions states only what the run's events show.

use retryscope::model::{Fault, Strategy};
use retryscope::trace::{EventKind, Message, Payload, Trace};
use retryscope_screen::app::{App, Screen};
use retryscope_screen::theme::Appearance;

use crate::support::effort::either;
use crate::tui::paint::{app, paint, press, press_unchecked, sampled, text, words};

fn requests(run: &Trace) -> impl Iterator<Item = &Message> {
    run.messages().filter(|message| matches!(message.payload, Payload::Request { .. }))
}

fn is_copy(message: &Message) -> bool {
    matches!(message.payload, Payload::Request { copy_of: Some(_), .. })
}

fn has_event(run: &Trace, is_wanted: impl Fn(EventKind) -> bool) -> bool {
    run.events().iter().any(|event| is_wanted(event.what))
}

/// The number of agents that have an effect for the first operation.
fn effective_agents(run: &Trace) -> usize {
    let has_effect =
        |agent: &_| run.ledger().iter().any(|effect| effect.agent == *agent && effect.task == run.ledger()[0].task);
    run.agents().filter(has_effect).count()
}

type Fact = fn(&Trace) -> bool;

/// Words of a sentence, and the fact that they claim.
const CLAIMS: [(&str, Fact); 14] = [
    ("both worked on", |run| effective_agents(run) == 2),
    ("acts for both", |run| effective_agents(run) == 2),
    ("acts only once", |run| run.tally().by_task[0] == 1),
    ("no second charge", |run| run.tally().by_task[0] <= 1),
    ("makes another", |run| run.tally().by_task[0] > 1),
    ("the only charge", |run| run.tally().by_task[0] == 1),
    ("Only one request reaches", |run| requests(run).filter(|request| request.arrives_at().is_some()).count() == 1),
    ("network deliver", |run| requests(run).any(is_copy)),
    ("network that repeats", |run| requests(run).any(is_copy)),
    ("was lost", |run| run.messages().any(|message| message.arrives_at().is_none())),
    ("restarted", |run| has_event(run, |event| matches!(event, EventKind::HarnessResumed { .. }))),
    ("repeats work that is still running", |run| run.scenario().contract.processing > run.scenario().strategy.timeout),
    ("still working on", |run| has_event(run, |event| matches!(event, EventKind::Began { .. }))),
    ("the lookup f", |run| {
        has_event(run, |event| matches!(event, EventKind::Read { .. } | EventKind::LookupTimedOut { .. }))
    }),
];

/// The words above the picture or the list, without the line that names the circumstances.
fn sentences(app: &App, end: &str) -> String {
    let shown = text(&paint(app, (100, 30)));
    let lines = shown.lines().skip(1).take_while(|line| !line.contains(end));
    let is_label = |line: &&str| {
        ["In both runs", "In this run", "In each case", "What if  "].iter().any(|label| line.contains(label))
    };
    words(&lines.filter(|line| !is_label(line)).collect::<Vec<_>>().join("\n"))
}

fn assert_true_of(run: &Trace, sentences: &str, context: &str) {
    for (claim, is_true) in CLAIMS {
        assert!(!sentences.contains(claim) || is_true(run), "{context}: {claim}\n{sentences}");
    }
    assert!(sentences.matches("both worked").count() < 2 && !sentences.contains('…'), "{context}\n{sentences}");
}

#[test]
fn every_pair_of_questions_gets_true_sentences() {
    let runs = Strategy::presets().map(|strategy| Fault::presets().map(|fault| (strategy.name.clone(), fault.name)));
    let firsts = runs.into_iter().flatten().flat_map(|run| (0..12).map(move |first| (run.clone(), first)));
    let mut pairs = 0;
    for ((strategy, fault), first) in sampled(firsts, 192) {
        let mut app = app(&strategy, &fault, Appearance::default());
        press_unchecked(&mut app, &format!("x {} Enter", "↓ ".repeat(first)));
        for second in (0..12).filter(|second| *second != first) {
            let context = format!("{strategy}, {fault}, questions {} and {}", first + 1, second + 1);
            press_unchecked(&mut app, &format!("x {}", "↓ ".repeat(second)));
            let reason = sentences(&app, "What if…");
            press_unchecked(&mut app, "Enter");
            if app.drawn_screen() == Screen::Run {
                assert_true_of(app.trace(), reason.split_once(". ").expect("a reason").1, &context);
                press_unchecked(&mut app, "End");
                assert_true_of(app.trace(), &sentences(&app, "╭"), &context);
                pairs += 1;
            }
            press_unchecked(&mut app, "Esc");
        }
    }
    assert!(pairs > either(70, 7));
}

#[test]
fn each_duplicate_of_two_workers_has_its_own_cause() {
    let mut app = app("naive-retry", "lost-ack", Appearance::default());
    press(&mut app, "x 7 Enter End");
    let headline = sentences(&app, "╭");
    assert!(headline.contains("both worked") && headline.contains("was lost"), "{headline}");
    press(&mut app, "w");
    let why = sentences(&app, "╭");
    assert!(why.contains("ch_3") && why.contains("was lost") && !why.contains("both worked"), "{why}");
    press(&mut app, "←");
    assert!(sentences(&app, "╭").contains("both worked"), "{}", sentences(&app, "╭"));
}

#[test]
fn a_slow_service_is_not_blamed_for_the_networks_delay() {
    let mut app = app("naive-retry", "late-commit", Appearance::default());
    press(&mut app, "x 3 Enter x 9 Enter End w");
    let why = sentences(&app, "╭");
    assert!(why.contains("took 90 s to arrive, and the service was still working on it"), "{why}");
}

#[test]
fn why_and_compare_name_the_circumstances_at_every_size() {
    for key in ["w", "c"] {
        let mut app = app("pinned-intent-key", "none", Appearance::default());
        press(&mut app, &format!("x 2 Enter x 8 Enter End {key}"));
        for size in [(60, 18), (80, 24), (120, 40), (200, 55)] {
            let shown = words(&text(&paint(&app, size)));
            assert!(shown.contains("500") && (shown.contains("ignores keys") || shown.contains("1 more")), "{shown}");
        }
    }
}

#[test]
fn a_larger_window_never_explains_less() {
    let file =
        r#"{"strategy": "pinned-intent-key", "fault": "none", "contract": {"processing": "45s", "lock": "30s"}}"#;
    let mut app = crate::tui::paint::open_file(file);
    press(&mut app, "End");
    for size in [(80, 24), (100, 30), (116, 30), (120, 40), (140, 40), (200, 55)] {
        let shown = text(&paint(&app, size));
        assert!(shown.split('╭').next().expect("text").contains("expire"), "{shown}");
    }
}
