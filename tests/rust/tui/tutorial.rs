//! The keys that the tutorial and the guide to the talk tell their reader to press.

use std::time::Duration;

use regex_lite::Regex;
use retryscope_screen::keys::ControlFlow;

use crate::support;
use crate::tui::lesson::page_where;
use crate::tui::paint::{open_at, press, screen};

/// The keys and the results are read from the page, and each run plays to its end before the next key.
#[test]
fn the_keys_of_the_tutorial_lead_where_it_says() {
    let page = std::fs::read_to_string(support::repository("docs/tutorial.md")).expect("the tutorial");
    let paragraph = page.split("\n\n").find(|text| text.starts_with("Run `retryscope")).expect("the first step");
    let parts = Regex::new(r#"`([^`]+)`|"([^"]+)""#).expect("a pattern");
    let mut parts = parts.captures_iter(paragraph);

    let command = parts.next().expect("a command")[1].to_owned();
    let ["retryscope", "--strategy", strategy, "--fault", fault] = command.split(' ').collect::<Vec<_>>()[..] else {
        panic!("{command}")
    };
    let mut app = open_at(strategy, fault, 0);
    let mut flow = ControlFlow::Continue;
    let mut results = 0;
    for part in parts {
        if let Some(key) = part.get(1) {
            flow = press(&mut app, key.as_str());
            app.advance(Duration::from_secs(30));
        } else {
            let shown = screen(&app);
            assert!(shown.contains(&part[2]) && app.clock_time() == app.trace().end(), "{}\n{shown}", &part[2]);
            results += 1;
        }
    }
    assert_eq!((results, flow), (2, ControlFlow::Quit(0)));
}

/// The page, the keys and the clock's times are read from the guide. Each key waits until the screen has settled.
#[test]
fn the_exercise_in_the_guide_to_the_talk_reaches_the_times_that_it_names() {
    let guide = std::fs::read_to_string(support::repository("docs/guides/talk.md")).expect("the guide");
    let (_, section) = guide.split_once("### Go back to a moment").expect("the section");
    let find = |pattern: &str, text| Regex::new(pattern).expect("a pattern").captures(text);
    let number = &find(r"page (\d+) has finished", section).expect("a page")[1];
    let steps = section.split("\n\n").find(|text| text.starts_with("1. ")).expect("the steps");
    let mut app = page_where(|lesson| lesson.title().starts_with(&format!("{number}/")));
    let page_before = (app.lesson_state().page(), app.clock_time());

    let mut times_checked = 0;
    for step in steps.lines() {
        let keys = find(r"Press `([^`]+)`( twice)?", step).expect("a key");
        for _ in 0..=u8::from(keys.get(2).is_some()) {
            press(&mut app, &keys[1]);
            app.advance(Duration::from_secs(30));
        }
        if let Some(time) = find(r"(\d\d):(\d\d)", step) {
            let [minutes, seconds] = [&time[1], &time[2]].map(|part| part.parse::<u64>().expect("digits"));
            assert_eq!(app.clock_time().as_ms(), (60 * minutes + seconds) * 1_000, "{step}\n{}", screen(&app));
            times_checked += 1;
        }
    }

    assert_eq!(times_checked, 2);
    assert_eq!(app.lesson().map(|lesson| (lesson.page(), app.clock_time())), Some(page_before));
}
