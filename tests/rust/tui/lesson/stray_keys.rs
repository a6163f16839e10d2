//! One stray key costs nothing: Esc or a page key returns to the page.

use retryscope::tui::ControlFlow;
use retryscope::tui::app::{App, Screen};

use super::{each_page, forward, lesson};
use crate::tui::paint::{press, press_unchecked, sampled, screen};
use crate::tui::sample::staggered;

const NAMED: &str =
    "→ ← ↑ ↓ PgUp PgDn Home End Enter Esc Tab BackTab Del Back space F1 F2 F3 F4 F5 F8 F9 F12 Ctrl-L Ctrl-S";

/// The lesson on a page, which is counted from 1.
fn on_page(number: usize) -> App {
    let mut app = lesson();
    (1..number).for_each(|_| forward(&mut app));
    app
}

/// The title bar without its clock. It names the page, and also any screen or list that covers it.
fn place(app: &App) -> String {
    screen(app).lines().next().expect("a title").split("──").next().expect("a title").to_owned()
}

#[test]
fn after_any_key_esc_or_a_page_key_returns_to_the_page() {
    let characters = ('!'..='~').filter(|key| !key.is_ascii_uppercase() || "CFPZ".contains(*key)).map(String::from);
    let keys: Vec<String> = NAMED.split(' ').map(str::to_owned).chain(characters).collect();
    for (round, number) in sampled(1..=lesson().lesson_state().progress().1, 9).enumerate() {
        let page = on_page(number);
        let reopen = || App::with_lesson(page.lesson_state().clone(), page.look).expect("short runs");
        for key in staggered(&keys, 3, round) {
            let returns_with = |way: &str| {
                let mut app = reopen();
                // On the first and the last page, q quits at once.
                let has_quit = press_unchecked(&mut app, key) != ControlFlow::Continue;
                press_unchecked(&mut app, way);
                has_quit || (app.lesson().is_some() && place(&app) == place(&page))
            };
            assert!(["", "Esc", "PgUp", "PgDn"].into_iter().any(returns_with), "{key} on page {number}");
        }
    }
}

#[test]
fn arrows_after_a_stray_esc_never_show_the_ending() {
    let mut pages = 0;
    each_page(lesson(), |page| {
        let (number, all) = page.lesson_state().progress();
        if number == 1 || number == all || page.lesson_state().is_advanced() || page.screen != Screen::Run {
            return;
        }
        let mut app = App::with_lesson(page.lesson_state().clone(), page.look).expect("short runs");
        if super::is_question(app.lesson_state()) {
            return crate::tui::paint::press_in_vain(&mut app, "Esc");
        }
        press(&mut app, "Esc");
        while app.lesson().is_none() {
            assert_eq!(app.screen, Screen::Run, "page {number}");
            press_unchecked(&mut app, "→");
        }
        assert_eq!(app.lesson_state().progress().0, number);
        pages += 1;
    });
    assert!(pages > 16);
}

#[test]
fn a_clicker_leaves_what_if() {
    for key in ["PgDn", "PgUp"] {
        let mut app = on_page(5);
        let page = screen(&app);
        press(&mut app, &format!("x ↓ {key}"));
        assert_eq!(screen(&app), page);
    }
}

#[test]
fn a_clicker_leaves_every_screen_that_a_stray_key_opens() {
    let either_key = ["j", "o", "j o", "w", "e", "y"].into_iter().flat_map(|stray| [(stray, "PgDn"), (stray, "PgUp")]);
    let with_own_pages = ["m", "d", "?"].into_iter().flat_map(|stray| [(stray, "PgUp"), (stray, "PgDn PgUp PgUp")]);
    for (stray, clicks) in sampled(either_key.chain(with_own_pages), 3) {
        for number in [5, lesson().lesson_state().progress().1] {
            let mut app = on_page(number);
            // The summary has no one run to explain.
            if stray == "w" && app.screen == Screen::Summary {
                continue;
            }
            let page = place(&app);
            press(&mut app, &format!("{stray} {clicks}"));
            assert_eq!(place(&app), page, "{stray} {clicks}");
        }
    }
}

#[test]
fn esc_undoes_a_jump_only_as_the_next_key() {
    let mut app = on_page(5);
    press(&mut app, "End");
    assert!(screen(&app).contains("Esc back"), "{}", screen(&app));
    press(&mut app, "↓ Esc");
    assert_eq!((app.lesson().is_none(), app.screen), (true, Screen::Run));
}
