//! The keys that the tutorial tells its reader to press.

use std::time::Duration;

use regex_lite::Regex;
use retryscope::tui::ControlFlow;

use crate::support;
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
            assert!(shown.contains(&part[2]) && app.at() == app.trace().end(), "{}\n{shown}", &part[2]);
            results += 1;
        }
    }
    assert_eq!((results, flow), (2, ControlFlow::Quit(0)));
}
