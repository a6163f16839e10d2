//! Every screen judges a run alike, with and without colours, and the rows below the stage stay in place.

use ratatui::buffer::Buffer;
use ratatui::style::Modifier;
use retryscope::model::{Fault, Scenario, Strategy, gallery};
use retryscope::trace::OutcomeKind;
use retryscope_screen::app::App;
use retryscope_screen::theme::{Appearance, Theme};

use crate::support::effort;
use crate::tui::paint::{at_end, case, open, open_at, paint, press, press_unchecked, row, screen, text, words};
use crate::tui::sample::staggered;
use crate::tui::stage::Stage;

const LARGE: (u16, u16) = (120, 40);

const fn symbol(kind: OutcomeKind) -> &'static str {
    match kind {
        OutcomeKind::Right => "✓",
        OutcomeKind::HonestUnknown => "◆",
        OutcomeKind::HonestFailure => "-",
        OutcomeKind::FalseFailure => "!",
        OutcomeKind::FalseSuccess => "○",
        OutcomeKind::LoudDuplicate | OutcomeKind::QuietDuplicate => "×",
    }
}

fn mono_at_end(scenario: &Scenario) -> App {
    let mut app = open(scenario, Appearance { theme: Theme::Mono, ..Appearance::default() });
    app.set_clock(app.end_of_run());
    app
}

fn is_reversed(buffer: &Buffer, x: u16, y: u16) -> bool {
    buffer[(x, y)].modifier.contains(Modifier::REVERSED)
}

#[test]
fn compare_marks_each_run_with_its_outcome_and_fills_only_the_wrong_ones() {
    let mut seen = Vec::new();
    for (name, scenario) in effort::sampled(gallery::cases(), 3) {
        let mut app = mono_at_end(&scenario);
        for _ in ["by strategy", "by fault"] {
            press(&mut app, "c");
            let buffer = paint(&app, LARGE);
            let shown = text(&buffer);
            let y = (0..LARGE.1).rfind(|y| row(&buffer, *y).contains('╯')).expect("a border") + 1;
            let is_mark = |x: &u16| OutcomeKind::ALL.map(symbol).contains(&buffer[(*x, y)].symbol());
            let marks: Vec<_> =
                (0..LARGE.0).filter(is_mark).map(|x| (buffer[(x, y)].symbol(), is_reversed(&buffer, x, y))).collect();
            let kinds: Vec<OutcomeKind> = app.visible_runs().iter().map(|run| run.worst()).collect();
            let expected: Vec<_> = kinds.iter().map(|kind| (symbol(*kind), !kind.is_honest())).collect();
            assert_eq!(marks, expected, "{name}\n{shown}");
            let claims_wrong =
                (shown.contains("goes wrong") || shown.contains("go wrong")) && !shown.contains("wrong, but");
            assert!(!claims_wrong || kinds.iter().any(|kind| !kind.is_honest()), "{name}\n{shown}");
            assert!(!shown.contains("nder custom") && !shown.contains("every "), "{name}\n{shown}");
            seen.extend(kinds);
        }
    }
    assert!(OutcomeKind::ALL.iter().all(|kind| seen.contains(kind) || *kind == OutcomeKind::HonestFailure), "{seen:?}");
}

#[test]
fn a_headline_counts_a_false_report_as_wrong_and_an_honest_one_as_not_wrong() {
    let run = |strategy, fault| Scenario::new(Strategy::preset(strategy).unwrap(), Fault::preset(fault).unwrap());
    let outage = run("pinned-intent-key", "outage");
    for (scenario, keys, headline) in [
        (case("read-back-times-out"), "c", "Under the same fault, 4 of the 5 runs go wrong."),
        (case("read-back-times-out"), "c c", "the fault of run 5."),
        (run("escalate-at-once", "none"), "c c", r#"None of the 4 runs goes wrong, but 2 report "unknown"."#),
        (outage, "c", r#"no run has a duplicate, but 1 reports "unknown" and 3 report "failed"."#),
    ] {
        let mut app = at_end(&scenario);
        press(&mut app, keys);
        assert!(words(&screen(&app)).contains(headline), "{}", screen(&app));
    }
}

#[test]
fn without_colours_only_a_wrong_run_has_a_solid_status() {
    for (name, scenario) in gallery::cases().chain(Scenario::presets().map(|preset| ("a preset", preset))) {
        let app = mono_at_end(&scenario);
        let buffer = paint(&app, (80, 24));
        let y = Stage::on(&buffer).bottom + 1;
        let is_solid = (0..80).any(|x| is_reversed(&buffer, x, y));
        assert_eq!(is_solid, !app.trace().worst().is_honest(), "{name}\n{}", text(&buffer));
    }
    let shown = screen(&at_end(&case("read-back-times-out")));
    assert!(shown.contains("failed, FALSE FAILURE"), "{shown}");
}

#[test]
fn large_type_is_never_underlined() {
    for name in ["read-back-times-out", "stored-failure"] {
        let mut app = mono_at_end(&case(name));
        for keys in ["g", "s"] {
            press_unchecked(&mut app, keys);
            let buffer = paint(&app, (160, 50));
            let blocks: Vec<_> = buffer.content.iter().filter(|cell| "█▀▄▌▐".contains(cell.symbol())).collect();
            assert!(!blocks.is_empty(), "{}", text(&buffer));
            assert!(blocks.iter().all(|cell| !cell.modifier.contains(Modifier::UNDERLINED)), "{}", text(&buffer));
        }
    }
}

#[test]
fn the_key_bar_and_the_status_line_stay_in_place_while_the_clock_runs() {
    for (round, size) in [(60, 18), (80, 24), (100, 33), LARGE, (200, 55)].into_iter().enumerate() {
        for opener in staggered(["", "g", "c Home"], 3, round) {
            let mut app = open_at("verify-then-retry", "late-commit", 0);
            press_unchecked(&mut app, opener);
            let places = |app: &App| {
                let buffer = paint(app, size);
                let status = (!opener.starts_with('c')).then(|| Stage::on(&buffer).bottom);
                (row(&buffer, size.1 - 1), status)
            };
            let at_start = places(&app);
            while app.clock_time() < app.end_of_run() {
                let key = if app.trace().events_at(app.clock_time()).is_empty() { "]" } else { "→" };
                press_unchecked(&mut app, key);
                let (key_bar, status) = places(&app);
                assert_eq!(status, at_start.1, "{opener:?} at {}", app.clock_time());
                if app.clock_time() == app.end_of_run() && !opener.starts_with('c') {
                    assert!(key_bar.starts_with(" → summary  4 see the fix  x what if  "), "{key_bar}");
                } else {
                    assert_eq!(key_bar, at_start.0, "{opener:?} at {}", app.clock_time());
                }
            }
        }
    }
}
