//! Every key on a page's key bar does what its label says.

use std::collections::BTreeSet;

use retryscope::model::{TICK, Text, Time};
use retryscope_screen::app::{Overlay, Screen};
use retryscope_screen::keys::Context;
use retryscope_screen::keys::ControlFlow;
use retryscope_screen::lesson::state::{Page, PageKind};

use super::{Speaker, Start, speakers};
use crate::tui::paint::key;

/// What was on screen before the press.
struct Before {
    page: Option<Page>,
    at: Time,
    clock: String,
    screen: String,
    fault: Text,
}

/// The keys that a hint names, as in `1-4` or `←→`.
fn keys_of(hint: &str) -> Vec<String> {
    if let Some(last) = hint.strip_prefix("1-") {
        return (1..=last.parse::<u8>().unwrap()).map(|digit| digit.to_string()).collect();
    }
    if hint.contains(char::is_alphabetic) { vec![hint.to_owned()] } else { hint.chars().map(String::from).collect() }
}

fn has_done(speaker: &Speaker, before: &Before, name: &str, label: &str) -> bool {
    let app = &speaker.app;
    let lesson = app.lesson_state();
    let has_stayed = speaker.page() == before.page;
    let index_of_digit = name.parse::<usize>().ok().map(|digit| digit - 1);
    match label {
        "next" | "start" => !has_stayed && speaker.page().is_some(),
        "page" => !has_stayed && !app.is_animating() && !speaker.says_paused(),
        "back" => !has_stayed || speaker.screen() != before.screen,
        "skip" => has_stayed && !app.is_animating() && !speaker.says_paused() && app.clock_time() >= before.at,
        "play" | "play on" => has_stayed && app.is_animating() && app.clock_time() >= before.at,
        "pause" => has_stayed && speaker.says_paused() && app.clock_time() == before.at,
        "replay" => {
            has_stayed
                && app.is_animating()
                && (app.drawn_screen() == Screen::Summary || app.clock_time() == Time::ZERO)
        }
        "tick" | "event" | "step back" => {
            let is_forward = matches!(name, "→" | ">" | "]");
            let (earlier, later) =
                if is_forward { (before.at, app.clock_time()) } else { (app.clock_time(), before.at) };
            let is_right_size = earlier <= later && (matches!(name, "[" | "]") || later.since(earlier) <= TICK);
            let has_moved = speaker.clock() != before.clock;
            has_stayed && speaker.says_paused() && is_right_size && (has_moved || speaker.says_limit(name))
        }

        "answer" | "add hand" => has_stayed && lesson.poll().choice == index_of_digit,
        "hands" => has_stayed && !lesson.phones && speaker.screen() != before.screen,
        "show votes" | "hide votes" => lesson.phones && lesson.poll().is_shown == (label == "show votes"),
        "select" => {
            has_stayed
                && app.drawn_screen() == Screen::Summary
                && app.status_message().is_none()
                && !speaker.says_paused()
        }
        "code" | "hide" => has_stayed && speaker.screen() != before.screen,

        "strategy" | "pick a strategy" => {
            app.active_key_context() == Context::Run && Some(app.grid().chosen.strategy) == index_of_digit
        }
        "fault" => app.active_key_context() == Context::Run && app.trace().scenario().fault.name != before.fault,
        "open" => app.active_key_context() == Context::Run,
        "compare" => app.drawn_screen() == Screen::Compare,
        "what if" => app.drawn_screen() == Screen::WhatIf,
        "summary" => app.drawn_screen() == Screen::Summary,
        "questions" => speaker.screen().contains("Questions from the audience"),
        "menu" => speaker.key_bar_says("chapters"),
        "help" => matches!(app.overlay(), Some(Overlay::Help(_))),
        _ => panic!("the label {label:?} has no test"),
    }
}

/// Whether the gate has stopped a held key, or has protected a vote, and says so.
fn is_stopped_by_gate(speaker: &Speaker, was_repeat: bool) -> bool {
    let lesson = speaker.app.lesson_state();
    let is_vote = matches!(lesson.page().kind, PageKind::Question | PageKind::Results);
    let protects_vote = is_vote && (speaker.key_bar_says("too soon") || speaker.key_bar_says(" again to "));
    protects_vote
        || speaker.key_bar_says("to leave the quiz")
        || (was_repeat && speaker.key_bar_says("Release the key"))
}

#[test]
#[ignore = "slow: it takes hundreds of presses to meet every label"]
fn every_key_on_the_bar_does_what_its_label_says() {
    let mut tried = BTreeSet::new();
    for mut speaker in speakers(Start::all(), 3, 23) {
        for _ in 0..20 {
            // A message covers the bar until the next key.
            if speaker.app.status_message().is_some() {
                speaker.press_after(0, "Del");
            }
            speaker.wait_for_random_time();
            let screen = speaker.screen().to_owned();
            let hints: Vec<_> = screen.lines().last().unwrap().trim().split("  ").collect();
            let (keys, label) = speaker.pick(&hints).split_once(' ').unwrap();
            let names = keys_of(keys);
            let name = speaker.pick(&names.iter().collect::<Vec<_>>());
            if label == "quit" {
                assert!((0..2).any(|_| speaker.app.key(key(name)) == ControlFlow::Quit(0)), "{}", speaker.report());
                break;
            }
            let was_repeat = speaker.last_key == *name && speaker.since_last_key.as_millis() <= 100;
            let before = Before {
                page: speaker.page(),
                at: speaker.app.clock_time(),
                clock: speaker.clock(),
                screen: screen.clone(),
                fault: speaker.app.trace().scenario().fault.name.clone(),
            };

            speaker.press_after(0, name);

            if is_stopped_by_gate(&speaker, was_repeat) {
                assert_eq!(speaker.page(), before.page, "{}", speaker.report());
                continue;
            }
            assert!(has_done(&speaker, &before, name, label), "{name} {label}\n{screen}\n{}", speaker.report());
            tried.insert(label.to_owned());
            if speaker.page().is_none() || matches!(label, "questions" | "menu" | "help") {
                speaker.press_after(0, "Esc");
                assert_eq!(speaker.page(), before.page, "{}", speaker.report());
            }
            speaker.wander_anywhere();
        }
    }
    for label in ["next", "skip", "play", "tick", "event", "step back", "strategy"] {
        assert!(tried.contains(label), "{label}");
    }
}
