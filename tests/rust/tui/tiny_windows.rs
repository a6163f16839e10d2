//! No key causes a panic in a window of 0 to 3 rows or columns, on any screen or popup.

use std::mem::discriminant;
use std::panic::{AssertUnwindSafe, catch_unwind};

use retryscope_screen::app::{App, Overlay};
use retryscope_screen::frame::window::SIZE_MIN;
use retryscope_screen::keys::Context;
use retryscope_screen::lesson::voting::Phones;
use retryscope_screen::terminal::Program;
use retryscope_screen::terminal::notes_files::NotesFolder;
use retryscope_screen::terminal::notes_window::NotesView;
use retryscope_screen::theme::Appearance;

use crate::room::gate::NoServer;
use crate::tui::challenges::solved_fix;
use crate::tui::lesson::{first_question, lesson};
use crate::tui::paint::{SIZE, drawn, key, opened, paint, press_unchecked, sampled, screen};
use crate::tui::recorded::{charged_twice, in_the_lab};
use crate::tui::sample::staggered;

const NAMED_KEYS: &str = "→ ← ↑ ↓ PgUp PgDn Home End Enter Esc Tab BackTab Del Back space F1 F2 F3 F4 F5 F6 F8 F9 F10 \
                          F12 Ctrl-A Ctrl-B Ctrl-C Ctrl-D Ctrl-E Ctrl-F Ctrl-L Ctrl-S Ctrl-U Ctrl-Z";

/// A screen or a popup, and the way there.
struct Place {
    start: fn() -> App,
    keys: &'static str,
    context: Context,
}

const fn place(start: fn() -> App, keys: &'static str, context: Context) -> Place {
    Place { start, keys, context }
}

/// A page key acts differently above a page of the talk, so most screens are opened from one.
const PLACES: &[Place] = &[
    place(lesson, "", Context::Lesson),
    place(lesson, "?", Context::Lesson),
    place(lesson, ".", Context::Lesson),
    place(lesson, "n", Context::Lesson),
    place(lesson, "<", Context::Lesson),
    place(lesson, "End PgUp", Context::Lesson),
    place(lesson, "End", Context::Summary),
    place(lesson, "m", Context::Menu),
    place(lesson, "m ?", Context::Menu),
    place(lesson, "A", Context::PreparedAnswers),
    place(lesson, "d", Context::Details),
    place(lesson, "2", Context::Run),
    place(lesson, "w", Context::Why),
    place(lesson, "x", Context::WhatIf),
    place(lesson, "c", Context::Compare),
    place(lesson, "o", Context::Incidents),
    place(lesson, "e", Context::Search),
    place(lesson, "e 2", Context::Map),
    place(lesson, "m i", Context::Edit),
    place(lesson, "j", Context::Challenges),
    place(lesson, "y", Context::Advice),
    place(first_question, "", Context::Question),
    place(first_question, "V", Context::Question),
    place(join_screen, "", Context::Lesson),
    place(join_screen, "Enter m", Context::Menu),
    place(opened, "", Context::Run),
    place(opened, "?", Context::Run),
    place(opened, "s", Context::Summary),
    place(opened, "y = =", Context::Advice),
    place(opened, "i ↓ ↓ ↓ Enter", Context::Typing),
    place(opened, "j Enter", Context::Game),
    place(opened, "j Enter Enter 1 Enter", Context::GameOver),
    place(opened, "j 6 Enter", Context::FixIt),
    place(solved_fix, "", Context::FixSolved),
    place(charged_twice, "", Context::Recorded),
    place(in_the_lab, "", Context::Live),
];

impl Place {
    fn open(&self) -> App {
        let mut app = (self.start)();
        app.set_terminal_size(SIZE.into());
        press_unchecked(&mut app, self.keys);
        assert_eq!(app.active_key_context(), self.context, "after {:?}\n{}", self.keys, screen(&app));
        app
    }
}

fn join_screen() -> App {
    let mut app = lesson();
    app.open_room(Phones::new(NoServer, String::new(), ""));
    app.host_workshop(NoServer);
    assert_eq!(app.overlay(), Some(Overlay::Join));
    app
}

fn all_keys() -> Vec<String> {
    NAMED_KEYS.split_whitespace().map(str::to_owned).chain(('!'..='~').map(String::from)).collect()
}

/// Every size with 0 to 3 columns or rows, whose other side is as small or the standard one.
fn tiny_sizes() -> impl Iterator<Item = (u16, u16)> {
    let (columns, rows) = SIZE;
    let sizes = [0, 1, 2, 3, columns].into_iter().flat_map(move |width| [0, 1, 2, 3, rows].map(|rows| (width, rows)));
    sizes.filter(|size| *size != SIZE)
}

#[test]
fn no_key_panics_on_any_screen_or_popup() {
    let layer_of = |app: &App| (app.active_key_context(), app.overlay().as_ref().map(discriminant));
    for (round, place) in sampled(PLACES.iter().enumerate(), 2) {
        for (key_round, name) in staggered(all_keys().iter().enumerate(), 94, round) {
            let mut app = place.open();
            let layer = layer_of(&app);
            for size in staggered(tiny_sizes(), 24, round + key_round) {
                // Opening takes longer than a key, so an app serves until the key leaves its screen.
                if layer_of(&app) != layer {
                    app = place.open();
                }

                let outcome = catch_unwind(AssertUnwindSafe(|| press_at(&mut app, name, size)));

                assert!(outcome.is_ok(), "{name} at {size:?} in {:?} after {:?}", place.context, place.keys);
            }
        }
    }
}

fn press_at(app: &mut App, name: &str, size: (u16, u16)) {
    app.set_terminal_size(size.into());
    press_unchecked(app, name);
    paint(app, size);
}

/// The details need a finished search, which is too slow to repeat for every key.
#[test]
fn the_details_of_the_advice_turn_as_they_do_at_the_smallest_size() {
    let after_enter_at = |size| {
        let mut app = opened();
        press_unchecked(&mut app, "y = =");
        app.finish_tasks();
        press_unchecked(&mut app, "Enter");
        press_at(&mut app, "Enter", size);
        screen(&app)
    };

    for size in sampled(tiny_sizes(), 24) {
        let expected = after_enter_at((size.0.max(SIZE_MIN.0), size.1.max(SIZE_MIN.1)));
        assert_eq!(after_enter_at(size), expected, "{size:?}");
    }
}

fn assert_no_key_panics<P: Program>(open: impl Fn() -> P) {
    for (round, name) in all_keys().iter().enumerate() {
        for size in staggered(tiny_sizes(), 12, round) {
            let mut program = open();

            let outcome = catch_unwind(AssertUnwindSafe(|| {
                program.resized(size.into());
                program.key(key(name), None);
                drawn(size, |frame| _ = program.draw(frame));
            }));

            assert!(outcome.is_ok(), "{name} at {size:?}");
        }
    }
}

#[test]
fn no_key_panics_in_the_list_of_findings() {
    assert_no_key_panics(|| super::findings::list(2));
}

#[test]
fn no_key_panics_in_the_window_of_the_notes() {
    let folder = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("notes-of-no-talk");
    assert_no_key_panics(|| NotesView::new(NotesFolder(folder.clone()), Appearance::default()));
}

#[test]
fn a_page_key_turns_the_help_in_a_window_without_room_for_it() {
    let mut app = lesson();
    press_unchecked(&mut app, "?");
    app.set_terminal_size((80, 2).into());

    press_unchecked(&mut app, "PgDn");

    assert_eq!(app.overlay(), Some(Overlay::Help(1)));
}
