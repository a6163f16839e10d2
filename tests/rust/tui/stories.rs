//! Storyboards: sequences of keys, with the screen after each.
//!
//! A frame consists of the key, the clock, the status band and the caption.

use std::fmt::Write as _;
use std::time::Duration;

use insta::assert_snapshot;
use proptest::prelude::*;
use retryscope::model::Scenario;
use retryscope_screen::app::{App, Screen};
use retryscope_screen::keys::ControlFlow;
use retryscope_screen::runs::clock;
use retryscope_screen::theme::{Appearance, Theme};

use crate::support::generators::times_or;
use crate::tui::paint::{
    SIZE, open, opened, paint, part_of_row, press, press_in_vain, press_unchecked, row, sampled, screen, selected_run,
    words,
};
use crate::tui::stage::Stage;

/// A two-line digest of the screen.
fn frame(app: &App) -> String {
    let screen = paint(app, SIZE);
    if app.drawn_screen() != Screen::Run || Stage::below(&screen, 0).is_none() {
        let bar = row(&screen, 0).replace('─', " ");
        let bar: Vec<&str> = bar.split("  ").map(str::trim).filter(|part| !part.is_empty()).collect();
        return if bar.is_empty() { "(nothing)".to_owned() } else { bar.join(", ") };
    }

    let stage = Stage::on(&screen);
    let clock = stage.rows.iter().find(|row| row.is_now).map_or("--:--", |row| &row.time);
    let playback = words(&part_of_row(&screen, stage.bottom + 2, 0..11));
    let caption: String = (3..stage.top).map(|y| row(&screen, y)).collect();
    let status = words(&row(&screen, stage.bottom + 1));
    format!("{clock} {playback}, {}: {status}\n{}", selected_run(app), words(&caption))
}

/// Presses keys one by one, with the screen after each. A key in parentheses must do nothing.
fn storyboard(app: &mut App, names: &str) -> String {
    let mut story = String::new();
    for name in names.split_whitespace() {
        match name.strip_prefix('(').and_then(|name| name.strip_suffix(')')) {
            Some(name) => press_in_vain(app, name),
            None => _ = press(app, name),
        }
        writeln!(story, "{name:<6}  {}", frame(app).replace('\n', "\n        ")).expect("a string");
    }
    story
}

#[test]
fn why_verify_then_retry_charges_twice() {
    let mut app = opened();
    assert_snapshot!(frame(&app), @r"
    00:00 ▮▮ paused, verify then retry × late-commit: Reported: nothing yet no charge
    The job is one charge: acme $49.00. The first request will take 90 s. After a timeout, the agent looks for the charge before it retries.
    ");
    assert_snapshot!(storyboard(&mut app, "] ] ] ] ] ] ] ] →"), @r#"
    ]       00:30 ▮▮ paused, verify then retry × late-commit: Reported: nothing yet no charge
            Attempt 1 times out. With no response, the agent cannot know whether the charge was made.
    ]       00:31 ▮▮ paused, verify then retry × late-commit: Reported: nothing yet no charge
            The agent checks whether attempt 1 made the charge: it sends lookup 1. Request 1 is still in flight.
    ]       00:33 ▮▮ paused, verify then retry × late-commit: Reported: nothing yet no charge
            The lookup reads the ledger and finds no charge for acme and $49.00. Request 1 is still in flight.
    ]       00:35 ▮▮ paused, verify then retry × late-commit: Reported: nothing yet no charge
            The lookup found nothing, so the agent tries again. Request 1 is still in flight.
    ]       00:37 ▮▮ paused, verify then retry × late-commit: Reported: nothing yet 1 charge so far
            The service charges acme $49.00 for request 2: ch_1. Request 1 is still in flight.
    ]       00:39 ▮▮ paused, verify then retry × late-commit: Reported: completed 1 charge so far
            The agent reports "completed", but request 1 is still in flight. Press ] to jump to the next event.
    ]       01:30 ▮▮ paused, verify then retry × late-commit: Reported: completed meant 1, got 2 2 charges, $98.00
            The agent believes there is one charge, but the ledger holds 2 charges. The service charges acme $49.00 for request 1: ch_2.
    ]       --:-- ■ end, verify then retry × late-commit: Reported: completed meant 1, got 2 2 charges, $98.00
            The lookup ran before request 1 arrived, so the agent retried. Without an idempotency key, request 1 made a second charge.
    →       Summary of the 16 runs
    "#);
}

#[test]
fn back_goes_through_the_same_screens() {
    for (forward, back) in sampled([("]", "["), ("PgDn", "PgUp"), (">", "<"), ("→", "←")], 3) {
        let mut app = opened();
        let mut screens = vec![screen(&app)];
        while app.clock_time() < app.trace().end() {
            let at = app.clock_time();
            press_unchecked(&mut app, forward);
            assert!(app.clock_time() > at, "{forward}");
            screens.push(screen(&app));
        }
        for before in screens.iter().rev() {
            assert_eq!(&screen(&app), before, "with {back}");
            press_unchecked(&mut app, back);
        }
        assert_eq!(app.clock_time().as_ms(), 0);
    }
}

#[test]
fn another_run_keeps_a_paused_moment_and_plays_only_if_the_last_one_did() {
    for key in ["1", "Tab", "f", "F2", "↓", "↑"] {
        for (before, ms, plays) in [("→ →", 2_000, false), ("End", 0, false), ("] space", 0, true)] {
            let mut app = opened();
            press(&mut app, &format!("{before} {key}"));
            assert_ne!(app.grid().chosen, opened().grid().chosen, "{key}");
            assert_eq!((app.clock_time().as_ms(), app.player().playing), (ms, plays), "{before} {key}");
        }
    }
}

#[test]
fn an_unbound_key_loses_nothing() {
    let mut app = opened();
    press(&mut app, "] ] ] ]");
    press_in_vain(&mut app, "k z # 7 9 8");
}

#[test]
fn the_summary_opens_a_run() {
    let mut app = opened();
    press(&mut app, "s ↑ ←");
    press_in_vain(&mut app, "←");
    assert_eq!((app.grid().choice.strategy, app.grid().choice.fault), (0, 1), "the choice stops at the edge");
    assert_snapshot!(storyboard(&mut app, "Enter s s s Esc"), @r"
    Enter   00:00 ▮▮ paused, naive retry × lost-ack: Reported: nothing yet no charge
            The job is one charge: acme $49.00. The first response will be lost. After a timeout, the agent sends the request again.
    s       Summary of the 16 runs
    s       00:00 ▮▮ paused, verify then retry × late-commit: Reported: nothing yet no charge
            The job is one charge: acme $49.00. The first request will take 90 s. After a timeout, the agent looks for the charge before it retries.
    s       Summary of the 16 runs
    Esc     00:00 ▮▮ paused, verify then retry × late-commit: Reported: nothing yet no charge
            The job is one charge: acme $49.00. The first request will take 90 s. After a timeout, the agent looks for the charge before it retries.
    ");
}

#[test]
fn help_closes_and_esc_never_quits() {
    let mut app = opened();
    assert_snapshot!(storyboard(&mut app, "? → (s) (3) Esc ? ? (Esc)"), @r"
    ?       Help, main keys, 1/4, → more, Esc closes
    →       Help, more keys, 2/4, → more, Esc closes
    (s)     Help, more keys, 2/4, → more, Esc closes
    (3)     Help, more keys, 2/4, → more, Esc closes
    Esc     00:00 ▮▮ paused, verify then retry × late-commit: Reported: nothing yet no charge
            The job is one charge: acme $49.00. The first request will take 90 s. After a timeout, the agent looks for the charge before it retries.
    ?       Help, main keys, 1/4, → more, Esc closes
    ?       00:00 ▮▮ paused, verify then retry × late-commit: Reported: nothing yet no charge
            The job is one charge: acme $49.00. The first request will take 90 s. After a timeout, the agent looks for the charge before it retries.
    (Esc)   00:00 ▮▮ paused, verify then retry × late-commit: Reported: nothing yet no charge
            The job is one charge: acme $49.00. The first request will take 90 s. After a timeout, the agent looks for the charge before it retries.
    ");
    assert_eq!(app.clock_time().as_ms(), 0, "keys under the help turn its pages and do nothing else");
}

#[test]
fn the_key_that_ends_a_blank_screen_does_nothing_else() {
    let mut app = opened();
    press(&mut app, "] ]");
    assert_snapshot!(storyboard(&mut app, ". → b 3 . Esc"), @r"
    .       (nothing)
    →       00:31 ▮▮ paused, verify then retry × late-commit: Reported: nothing yet no charge
            The agent checks whether attempt 1 made the charge: it sends lookup 1. Request 1 is still in flight.
    b       (nothing)
    3       00:31 ▮▮ paused, verify then retry × late-commit: Reported: nothing yet no charge
            The agent checks whether attempt 1 made the charge: it sends lookup 1. Request 1 is still in flight.
    .       (nothing)
    Esc     00:31 ▮▮ paused, verify then retry × late-commit: Reported: nothing yet no charge
            The agent checks whether attempt 1 made the charge: it sends lookup 1. Request 1 is still in flight.
    ");
    assert_eq!(press(&mut app, ". q"), ControlFlow::Quit(0), "it can still be left");
}

#[test]
fn changing_speed_while_paused_shows_a_message() {
    let mut app = opened();
    press(&mut app, "+");
    assert!(screen(&app).contains("Playback speed: 2x."), "{}", screen(&app));
}

#[test]
fn it_plays_and_stops_at_the_end() {
    let mut app = opened();
    let mut story = String::new();
    for what in ["", "space", "1 s", "+", "1 s", "- - -", "1 s", "space", "1 s", "End", "space", "+ + + + +", "10 s"] {
        if let Some(secs) = what.strip_suffix(" s") {
            app.advance(Duration::from_secs(secs.parse().expect("a number")));
        } else {
            press(&mut app, what);
        }
        let frame = frame(&app);
        let clock = frame.split(',').next().unwrap_or_default();
        let wake = app.time_to_next_advance().map_or_else(|| "asleep".to_owned(), |wake| format!("wakes in {wake:?}"));
        writeln!(story, "{what:<12}{clock}, {wake}").expect("a string");
    }
    assert_snapshot!(story, @r"
                00:00 ▮▮ paused, asleep
    space       00:00 ▶ 1x, wakes in 33ms
    1 s         00:03 ▶ 1x, wakes in 33ms
    +           00:03 ▶ 2x, wakes in 33ms
    1 s         00:28 ▶ 2x, wakes in 33ms
    - - -       00:28 ▶ 0.25x, wakes in 33ms
    1 s         00:30 ▶ 0.25x, wakes in 6.5984s
    space       00:30 ▮▮ paused, asleep
    1 s         00:30 ▮▮ paused, asleep
    End         --:-- ■ end, asleep
    space       00:00 ▶ 0.25x, wakes in 6.8s
    + + + + +   00:00 ▶ 8x, wakes in 212.5ms
    10 s        --:-- ■ end, asleep
    ");
}

#[test]
fn any_step_pauses() {
    for step in ["→", "←", "]", "[", "Home", "End", "s", "?", "."] {
        let mut app = opened();
        press(&mut app, "] space");
        assert!(app.time_to_next_advance().is_some());
        press(&mut app, step);
        assert!(app.time_to_next_advance().is_none(), "{step}");
    }
}

#[test]
fn themes_cycle() {
    let mut app = opened();
    let themes: Vec<Theme> = (0..6)
        .map(|_| {
            press(&mut app, "t");
            app.appearance().theme
        })
        .collect();
    assert_eq!(themes, [Theme::Dark, Theme::Light, Theme::HighContrast, Theme::Mono, Theme::Default, Theme::Dark]);
}

#[test]
fn caps_lock_and_other_layouts() {
    // The same physical keys with caps lock, in Cyrillic and in Greek.
    let frames = |names: &str| {
        let mut app = opened();
        let story: Vec<String> = names
            .split_whitespace()
            .map(|name| {
                let flow = press(&mut app, name);
                format!("{flow:?} {:?} {}", app.appearance().theme, frame(&app))
            })
            .collect();
        story
    };
    let latin = frames("] [ s s t c Esc b b f ? Esc p P o Esc d Esc m m s z Z s");
    let layouts = [
        ("Cyrillic", "ъ х ы ы е с Esc и и а F1 Esc з З щ Esc в Esc ь ь ы я Я ы"),
        ("caps lock", "] [ S S T c Esc B B f ? Esc p P O Esc D Esc M M S z Z S"),
        ("Greek", "] [ σ σ τ ψ Esc β β φ ? Esc π Π ο Esc δ Esc μ μ σ ζ Ζ σ"),
    ];
    for (layout, keys) in sampled(layouts, 3) {
        assert_eq!(frames(keys), latin, "{layout}");
    }
    for quit in ["q", "Q", "й", "Й", "F10"] {
        assert!(frames(quit)[0].starts_with("Quit(0)"), "{quit}");
    }
    // The Greek Q key types a semicolon, which also occurs in terminal replies.
    press_in_vain(&mut opened(), ";");
}

#[test]
fn quit_interrupt_and_suspend_work_on_every_screen() {
    for (name, wish) in
        [("q", ControlFlow::Quit(0)), ("Ctrl-C", ControlFlow::Quit(130)), ("Ctrl-Z", ControlFlow::Suspend)]
    {
        for before in ["", "?", "s", ".", "space"] {
            let mut app = opened();
            press(&mut app, before);
            assert_eq!(press(&mut app, name), wish, "{name} after {before:?}");
        }
    }
}

const KEYS: [&str; 53] = [
    "→", "←", "↑", "↓", "]", "[", "PgUp", "PgDn", "Home", "End", "space", "+", "-", "1", "2", "3", "4", "5", "Tab",
    "f", "F", "h", "s", "t", ".", "b", "?", "Esc", "Enter", "F1", "F5", "w", "x", "c", "ъ", "Ctrl-Z", "p", "P", "0",
    "m", "Z", "o", "d", "k", "з", "π", "e", "r", "y", "z", "C", "g", ">",
];

#[test]
fn a_smaller_grid_keeps_the_choice_inside() {
    let mut app = opened();
    // A case with a custom strategy, then a preset, then another contract.
    press(&mut app, "o PgDn ↑ Enter 1 p");
    assert_valid(&app);
}

#[test]
fn returning_to_the_advice_clamps_the_clock() {
    let mut app = opened();
    press(&mut app, ". → ] y space s s Esc");
    assert_valid(&app);
}

#[test]
fn leaving_compare_snaps_the_clock_to_a_stop() {
    // Only the run with the copy has an event between two ticks.
    let file = r#"{"strategy": "naive-retry", "fault": [{"call": 1, "request": {"copies": 2, "apart": "500ms"}}]}"#;
    let mut app = open(&Scenario::from_json(file).expect("a scenario"), Appearance::default());
    press(&mut app, "f c c Home ] ]");
    assert_eq!((&*app.trace().scenario().fault.name, app.clock_time().as_ms()), ("none", 2_500));
    press(&mut app, "Esc");
    assert_valid(&app);
}

#[test]
fn returning_to_the_list_pauses_playback() {
    let mut app = opened();
    press(&mut app, "o Enter space Esc");
    assert_eq!(app.drawn_screen(), Screen::Incidents);
    assert_valid(&app);
}

/// Checks that the clock is at a stop, the selection is in the grid, and the screen renders.
fn assert_valid(app: &App) {
    let at = app.clock_time();
    let on_screen = app.visible_runs();
    assert!(at <= on_screen.iter().map(|trace| trace.end()).max().expect("a run"));
    let on_tick = at.as_ms().is_multiple_of(1_000);
    assert!(on_tick || on_screen.iter().any(|trace| trace.events().iter().any(|event| event.at == at)));
    for cell in [app.grid().chosen, app.grid().choice] {
        assert!(cell.strategy < app.grid().strategies.len() && cell.fault < app.grid().faults.len());
    }
    assert_eq!(&app.grid().scenario(app.grid().chosen), app.trace().scenario());
    let is_visible = app.overlay().is_none()
        && matches!(app.drawn_screen(), Screen::Run | Screen::WhatIf | Screen::Compare | Screen::Summary);
    // A page's playback is suspended under an overlay.
    assert!(!app.player().playing || is_visible || app.lesson().is_some(), "playback is suspended");
    paint(app, SIZE);
}

proptest! {
    #![proptest_config(times_or(200, 1))]

    #[test]
    fn any_keys_leave_a_valid_state(names in proptest::collection::vec((0..KEYS.len(), 0_u64..400), 0..60)) {
        let mut app = opened();
        for (name, wait_ms) in names {
            press_unchecked(&mut app, KEYS[name]);
            app.advance(Duration::from_millis(wait_ms));
            assert_valid(&app);
        }
    }

    #[test]
    fn stepping_back_undoes_stepping_forward(
        names in proptest::collection::vec(0..KEYS.len(), 0..20),
        steps in 0_usize..120,
    ) {
        let mut app = opened();
        for name in names {
            press_unchecked(&mut app, KEYS[name]);
        }
        press_unchecked(&mut app, ". . Esc Esc");
        // From a case, Esc leads to the list first.
        while app.drawn_screen() != Screen::Run || app.lesson().is_some() {
            press_unchecked(&mut app, "Esc");
        }
        // A step clears the hint that appears after leaving the lesson. The next key clears that step's own message.
        press_unchecked(&mut app, "←");
        press(&mut app, "n n");
        let began = screen(&app);
        let ahead = std::iter::successors(Some(app.clock_time()), |at| {
            Some(clock::next_stop(&[app.trace()], *at)).filter(|next| next > at)
        });
        // A step past the end would open the summary.
        let steps = steps.min(ahead.count() - 1);
        for name in std::iter::repeat_n("→", steps).chain(std::iter::repeat_n("←", steps)) {
            press_unchecked(&mut app, name);
        }
        prop_assert_eq!(screen(&app), began);
    }
}
