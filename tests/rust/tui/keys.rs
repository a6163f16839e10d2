//! Keys across screens: the clock keys, the menu, the help, and hints about keys.

use retryscope::model::Time;
use retryscope_screen::app::{App, Overlay, Screen};
use retryscope_screen::keys::Context;
use retryscope_screen::lesson::state::PageKind;

use crate::tui::paint::{
    SIZE, open_at, opened, paint, press, press_in_vain, press_unchecked, row, sampled, screen, secs, text,
};
use crate::tui::sample::staggered;

/// The next key restores the footer.
#[test]
fn an_unbound_key_shows_a_hint() {
    let mut app = opened();
    let footer = |app: &App| row(&paint(app, SIZE), SIZE.1 - 1);
    for (there, key, shown) in [
        ("o", "p", "p does nothing here; on the run screen: next service contract"),
        ("o", "w", "w does nothing here; on the run screen: explain the outcome"),
        ("c Home", "x", "x does nothing here; on the run screen: ask a what-if question"),
        ("c Home", "u", "u does nothing here; in the editor: undo"),
    ] {
        press(&mut app, there);
        let before = footer(&app);
        press_in_vain(&mut app, key);
        assert!(footer(&app).contains(shown), "{}", footer(&app));
        press_in_vain(&mut app, "Home");
        assert_eq!(footer(&app), before, "{there} {key}");
        press(&mut app, "Esc");
    }
}

/// A global key either works or explains why it does not.
#[test]
fn global_keys_respond_on_every_screen() {
    for (round, opener) in ["Home", "s", "o", "e", "w", "x", "c", "i", "j", "y", "d"].into_iter().enumerate() {
        for key in staggered(["s", "e", "l", "o", "j", "d", "t", "n", "g", "?", ".", "m"], 11, round) {
            let mut app = opened();
            press_unchecked(&mut app, &format!("] ] {opener}"));
            let before = paint(&app, SIZE);
            press_unchecked(&mut app, key);
            assert!(paint(&app, SIZE) != before, "{key} on {opener}\n{}", text(&before));
        }
    }
}

#[test]
fn angle_brackets_step_the_clock_on_every_screen_that_has_one() {
    for opener in ["", "x", "c", "i", "j 6 Enter", "l", "l Esc End"] {
        let mut app = open_at("verify-then-retry", "late-commit", 20);
        press(&mut app, opener);
        let start = app.clock_time();
        let scenario = app.trace().scenario().clone();
        press(&mut app, "<");
        assert_eq!(secs(&app) + 1, start.as_ms() / 1_000, "{opener}");
        press(&mut app, ">");
        assert_eq!((app.clock_time(), app.trace().scenario()), (start, &scenario), "{opener}");
    }
}

#[test]
fn a_digit_or_f_opens_the_run_of_a_page_unless_it_could_be_a_vote() {
    let mut app = opened();
    press(&mut app, "l");
    while !app.lesson_state().is_at_end() {
        let page = app.lesson_state().page();
        let has_run = app.slide().is_none();
        for (name, may_open) in [("2", page.kind == PageKind::Text), ("f", page.kind != PageKind::Question)] {
            press_unchecked(&mut app, name);

            assert_eq!(app.active_key_context() == Context::Run, has_run && may_open, "{name} on {page:?}");
            if app.lesson().is_none() {
                press_unchecked(&mut app, "Esc");
            }
        }
        super::lesson::forward(&mut app);
    }
}

/// The menu's entries after the lesson, in order, each with the context that it opens. `Ask` is the quiz.
const MENU: [Context; 13] = {
    use Context::{
        Advice, Challenges, Compare, Details, Edit, Incidents, Map, Question, Run, Search, Summary, WhatIf, Why,
    };
    [Run, Summary, Why, WhatIf, Compare, Details, Question, Challenges, Incidents, Advice, Edit, Search, Map]
};

#[test]
fn the_menu_leads_from_every_screen_to_every_other() {
    for (round, opener) in ["", "s", "w", "l", "c", "o", "j Enter Enter 1 Enter"].into_iter().enumerate() {
        for (index, context) in staggered(MENU.into_iter().enumerate(), MENU.len(), round) {
            let mut app = open_at("naive-retry", "lost-ack", 35);
            press(&mut app, &format!("{opener} m"));
            press_unchecked(&mut app, &"↓ ".repeat(index + 1));
            press(&mut app, "Enter");
            assert_eq!(app.active_key_context(), context, "from {opener:?}");
            press(&mut app, if context == Context::Question { "l" } else { "m Enter" });
            assert!(app.lesson().is_some(), "from {opener:?} and {context:?}");
        }
    }
}

#[test]
fn esc_returns_from_the_menu_and_its_screens_to_the_lesson_page() {
    let mut app = opened();
    press(&mut app, "l");
    let page = screen(&app);
    for keys in ["m Esc", "m m", "m l", "m w Esc", "m x Esc", "m c Esc", "m d Esc", "m o Esc", "m ? Esc Esc"] {
        press(&mut app, keys);
        assert_eq!(screen(&app), page, "{keys}");
    }
}

#[test]
fn the_menu_describes_each_screen_in_full() {
    let mut app = opened();
    press(&mut app, "m");
    insta::assert_snapshot!("menu-80x24", screen(&app));
    insta::assert_snapshot!("menu-120x40", text(&paint(&app, (120, 40))));
    for _ in 0..=MENU.len() {
        assert!(!screen(&app).contains('…'), "{}", screen(&app));
        press(&mut app, "↓");
    }
}

#[test]
fn the_help_opens_on_the_main_keys_and_has_the_rest_behind_them() {
    let mut app = opened();
    press(&mut app, "?");
    let first = screen(&app);
    for expected in ["step the clock forward", "Timeline", "┊ waits: all to one scale", "▌ a duplicate exists"] {
        assert!(first.contains(expected), "{expected}\n{first}");
    }
    assert!(!first.contains("F3") && !first.contains("a delayed message"), "{first}");
    press(&mut app, "→");
    assert!(screen(&app).contains("next theme"), "{}", screen(&app));
    press(&mut app, "→");
    assert!(screen(&app).contains("same as"), "{}", screen(&app));
    press(&mut app, "→");
    assert!(screen(&app).contains("a delayed message"), "{}", screen(&app));
    assert_eq!(
        (app.overlay(), app.drawn_screen(), app.clock_time()),
        (Some(Overlay::Help(3)), Screen::Run, Time::ZERO)
    );
}

#[test]
fn the_help_says_where_esc_leads() {
    for (opener, help, context) in sampled(
        [
            ("l", "go back to the run", Context::Run),
            ("l s", "go back to the lesson", Context::Lesson),
            ("l m w", "go back to the lesson", Context::Lesson),
            ("l m i", "go back to the lesson", Context::Lesson),
            ("m", "close the menu", Context::Run),
            ("s", "go back to the run", Context::Run),
            ("End w", "go back to the run", Context::Run),
            ("s Enter", "go back to the summary", Context::Summary),
            ("o Enter", "go back to the incidents", Context::Incidents),
            ("y", "go back to the run", Context::Run),
            ("y = =", "go back one page", Context::Advice),
            ("j Enter", "go back to the challenges", Context::Challenges),
            ("j Enter s", "go back to the challenge", Context::Game),
        ],
        2,
    ) {
        let mut app = opened();
        press(&mut app, &format!("{opener} ?"));
        assert!(screen(&app).contains(&format!("Esc {help}")), "{opener}\n{}", screen(&app));
        press(&mut app, "Esc Esc");
        assert_eq!(app.active_key_context(), context, "{opener}");
    }
    let mut app = opened();
    press(&mut app, "?");
    assert!(!screen(&app).contains("Esc go back"), "there is nothing to go back to\n{}", screen(&app));
}

#[test]
fn the_key_bar_offers_why_for_a_run() {
    for keys in ["", "l PgDn m ↓ Enter", "l PgDn x Enter", "l End Enter"] {
        let mut app = opened();
        press(&mut app, keys);
        let bar = row(&paint(&app, (120, 40)), 39);
        assert!(bar.contains("w why") && bar.trim().split("  ").count() <= 9, "{keys}: {bar}");
        assert!(screen(&app).contains("x what if  c compare"), "{}", screen(&app));
        press(&mut app, "w");
        assert_eq!(app.drawn_screen(), Screen::Why, "{keys}");
    }
}

#[test]
fn why_does_not_open_during_a_question() {
    let mut app = crate::tui::lesson::first_question();
    press_in_vain(&mut app, "w");
    assert!(screen(&app).contains("Why would give the answer away"), "{}", screen(&app));
}

#[test]
fn the_first_nine_questions_of_what_if_have_a_digit_that_the_list_shows() {
    for (index, key) in "123456789".chars().enumerate().skip(1) {
        let mut by_key = opened();
        let mut by_arrows = opened();
        press(&mut by_key, &format!("x {key}"));
        press(&mut by_arrows, &format!("x {}", "↓ ".repeat(index)));
        assert_eq!(screen(&by_key), screen(&by_arrows));
        assert!(screen(&by_key).contains(&format!("▸{key} ")), "{}", screen(&by_key));
    }
}

#[test]
fn a_long_wait_offers_the_jump_at_every_size() {
    for (opener, hint) in [("", "Press ] to jump"), ("c", "] skips the wait")] {
        let mut app = open_at("verify-then-retry", "late-commit", 40);
        press(&mut app, opener);
        for size in [(44, 16), (60, 18), (80, 24), (120, 40)] {
            let shown = crate::tui::paint::text(&paint(&app, size));
            assert!(shown.contains(hint), "{shown}");
        }
    }
    let shown = screen(&open_at("verify-then-retry", "late-commit", 40));
    assert!(shown.contains("Press ] to jump") && !shown.contains("50 s"), "the length of the wait is hidden\n{shown}");
    assert!(!screen(&open_at("verify-then-retry", "late-commit", 34)).contains("Press ]"));
}

#[test]
#[should_panic(expected = "z, key 2 of \"] z\", does nothing")]
fn a_test_fails_on_an_unbound_key() {
    press(&mut opened(), "] z");
}

#[test]
#[should_panic(expected = "does nothing")]
fn a_test_fails_on_a_bound_key_without_an_effect() {
    press(&mut opened(), "Home");
}

#[test]
#[should_panic(expected = "has an effect")]
fn a_test_fails_on_an_effect_that_it_rules_out() {
    press_in_vain(&mut opened(), "End");
}
