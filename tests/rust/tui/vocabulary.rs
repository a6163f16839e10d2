//! Every screen uses the lesson's words, and states its point in a headline.

use ratatui::layout::Size;
use ratatui::style::{Color, Modifier};
use regex_lite::Regex;
use retryscope::model::gallery;
use retryscope_screen::app::App;
use retryscope_screen::theme::Appearance;

use crate::support::effort;
use crate::tui::paint::{SIZE, app, at_end, opened, paint, press_unchecked, row, sampled, text, words};

/// Terms that only files and reports use, and field names such as `verifyKnowsLag`.
const JARGON: &str = concat!(
    r"(?i:\b(quiet|loud)[ -]duplicate|\bhonest[ -](unknown|failure)|\bfault plans?\b|\bkeyed\b)",
    r"|\b(verify|max|on|resume|repeats|key|from|starts|retry|in|by|amount)[A-Z][a-z]\w*"
);

/// Large enough that no text is cut.
const LARGE: (u16, u16) = (130, 44);

/// Presses the keys, and returns the jargon on the screen that they lead to.
fn jargon_after(app: &mut App, keys: &str, jargon: &Regex) -> Option<String> {
    app.set_terminal_size(Size::new(LARGE.0, LARGE.1));
    press_unchecked(app, keys);
    app.finish_tasks();
    let shown = text(&paint(app, LARGE));
    let found = jargon.find(&words(&shown))?.as_str().to_owned();
    Some(format!("{found:?} after {keys:?}\n{shown}"))
}

/// The keys that open each screen from a finished run. The search is cut down to one fault.
const SCREENS: [&str; 23] = [
    "",
    "p P",
    "m",
    "m →",
    "?",
    "? →",
    "? → →",
    "? → → →",
    "d",
    "s",
    "s z Z",
    "s p 0",
    "w",
    "x",
    "c",
    "e ← ←",
    "e ← ← 2",
    "i",
    "j Enter",
    "j 8 Enter Enter",
    "j Enter Enter 1 Enter",
    "j 6 Enter",
    "y",
];

#[test]
fn no_screen_uses_jargon() {
    let jargon = Regex::new(JARGON).expect("a pattern");
    let runs = [("verify-then-retry", "late-commit"), ("escalate-at-once", "lost-ack")];
    let mut found = Vec::new();
    for (strategy, fault) in sampled(runs, 2) {
        for keys in sampled(SCREENS, 3) {
            let mut app = app(strategy, fault, Appearance::default());
            app.set_clock(app.end_of_run());
            found.extend(jargon_after(&mut app, keys, &jargon));
        }
    }
    assert!(found.is_empty(), "{}", found.join("\n\n"));
}

#[test]
fn no_entry_of_a_list_uses_jargon() {
    let jargon = Regex::new(JARGON).expect("a pattern");
    let mut found = Vec::new();
    for (opener, entries) in [("o", 25), ("j", 13), ("i", 70), ("i Tab Tab → ←", 1)] {
        let mut app = opened();
        found.extend(jargon_after(&mut app, opener, &jargon));
        found.extend((0..effort::count(entries)).filter_map(|_| jargon_after(&mut app, "↓", &jargon)));
    }
    // The incidents have the outcomes and the settings that the 16 runs lack.
    for (_, case) in sampled(gallery::cases(), 12) {
        found.extend(["", "d", "i"].into_iter().filter_map(|keys| jargon_after(&mut at_end(&case), keys, &jargon)));
    }
    assert!(found.is_empty(), "{}", found.join("\n\n"));
}

#[test]
fn every_screen_states_its_point_in_a_headline() {
    for (keys, point) in [
        ("m", "Follow the lesson, or explore on your own."),
        ("?", "Pick a strategy and a fault."),
        ("d", "The task: charge acme $49.00, exactly once."),
        ("s", "Of these four strategies, only the pinned key survives all three faults."),
        ("s z", "runs end in a duplicate"),
        ("o", "It happens:"),
        ("j", "Break a strategy, fix one,"),
        ("j Enter", "Make the customer, acme, pay twice."),
        ("j 4 Enter", "Prevent that"),
        ("i", "2 charges: duplicate, reported completed."),
        ("e ← ←", "fault combinations end in a duplicate"),
        ("e ← ← 2", "depends on the client timeout and the commit delay."),
    ] {
        let mut app = opened();
        app.set_terminal_size(Size::new(SIZE.0, SIZE.1));
        press_unchecked(&mut app, keys);
        app.finish_tasks();
        let buffer = paint(&app, SIZE);
        let is_headline = |y: &u16| {
            let cell = &buffer[(1, *y)];
            cell.fg == Color::Reset && cell.modifier.contains(Modifier::REVERSED)
        };
        let headline: String = (0..SIZE.1).filter(is_headline).map(|y| row(&buffer, y)).collect();
        assert!(words(&headline).contains(point), "{keys}: {headline}\n{}", text(&buffer));
    }
}
