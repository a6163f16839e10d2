//! The cost of one key press and the next frame, in runs of 3 and of 1,000 attempts.
//!
//! The targets: no key in the long run takes over three times as long as the slowest key in the short one, and opening
//! What if takes at most three times as long as opening Compare.

use std::time::{Duration, Instant};

use retryscope_screen::app::draw;
use retryscope_screen::frame::input::StatusMessage;
use retryscope_screen::widgets::picture::{Canvas, Picture};

use super::{press, timing_out};

const SIZE: (u16, u16) = (120, 40);
const ATTEMPTS: [u32; 2] = [3, 1_000];
const SAMPLES: usize = 100;
const TARGET: f64 = 3.0;

/// A name, the keys that open the screen, and the measured key. See [`press`] for the notation.
const KEYS: &[(&str, &str, &str)] = &[
    ("run: step", "", ">"),
    ("run: next event", "", "]"),
    ("run: next fault", "", "f"),
    ("run: next strategy", "", "\t"),
    ("run: next contract", "", "p"),
    ("large view: open", "", "g"),
    ("large view: step", "g", ">"),
    ("menu: open", "", "m"),
    ("menu: move", "m", "v"),
    ("summary: open", "", "s"),
    ("details: open", "", "d"),
    ("editor: open", "", "i"),
    ("why: open", "", "w"),
    ("why: next cause", "w", "v"),
    ("what if: open", "", "x"),
    ("what if: step", "x", "<"),
    ("what if: next question", "x", "v"),
    ("what if: first message", "x", "\t"),
    ("what if: next fault", "x\t", "v"),
    ("what if: next message", "x\t", "\t"),
    ("what if: open the run", "x", "\n"),
    ("compare: open", "", "c"),
    ("compare: step", "c", ">"),
    ("compare: next fault", "c", "f"),
    ("compare: by fault", "c", "c"),
];

pub(super) fn report() {
    println!("{:<24}{:>14}{:>18}", "key, best time, 120x40", "3 attempts", "1,000 attempts");
    let mut rows = Vec::new();
    for (name, opening, key) in KEYS {
        assert_responds(name, opening, key);
        let [short, long] = best_times(opening, key);
        println!("{name:<24}{short:>14.2?}{long:>18.2?}");
        rows.push((name, [short, long]));
    }
    let [(short_name, short), (long_name, long)] = [0, 1].map(|run| {
        let (name, times) = rows.iter().max_by_key(|(_, times)| times[run]).expect("a key");
        (name, times[run])
    });
    let ratio = long.div_duration_f64(short);
    println!(
        "\nSlowest of 1,000 attempts ({long_name}) / slowest of 3 ({short_name}): {ratio:.2}, target at most {TARGET}"
    );

    let times_of = |wanted: &str| rows.iter().find(|(name, _)| **name == wanted).expect("a key").1;
    let what_if = times_of("what if: open");
    let compare = times_of("compare: open");
    for (run, attempts) in ATTEMPTS.iter().enumerate() {
        let ratio = what_if[run].div_duration_f64(compare[run]);
        println!("Opening What if / opening Compare, {attempts} attempts: {ratio:.2}, target at most {TARGET}");
    }
}

/// A key that does nothing would look fast. This checks a small screen, because a large one always has large type.
fn assert_responds(name: &str, opening: &str, key: &str) {
    let mut app = timing_out(ATTEMPTS[1]);
    for keys in [opening, key].into_iter().filter(|keys| !keys.is_empty()) {
        let before = Picture::of(&app, (80, 24)).text();
        press(&mut app, keys);
        let is_unbound = matches!(app.status_message(), Some(StatusMessage::KeyBar(_)));
        assert!(!is_unbound && Picture::of(&app, (80, 24)).text() != before, "{name}: {keys:?} does nothing");
    }
}

/// The best time in each run. Other processes can only add to a time, most of all to that of a key that uses several
/// threads.
fn best_times(opening: &str, key: &str) -> [Duration; 2] {
    ATTEMPTS.map(|attempts| (0..SAMPLES).map(|_| measure(attempts, opening, key)).min().expect("a sample"))
}

/// Each screen is drawn before its key is pressed, as in a terminal.
fn measure(attempts: u32, opening: &str, key: &str) -> Duration {
    let mut canvas = Canvas::new(SIZE);
    let mut app = timing_out(attempts);
    for keys in ["", opening] {
        press(&mut app, keys);
        canvas.update(|frame| draw::draw(frame, &app));
    }
    let start = Instant::now();
    press(&mut app, key);
    divan::black_box(canvas.update(|frame| draw::draw(frame, &app)));
    start.elapsed()
}
