//! The browser for the built-in cases.

use insta::assert_snapshot;
use retryscope::model::{Time, gallery};
use retryscope_screen::app::Screen;

use crate::tui::paint::{opened, paint, part_of_row, press, press_in_vain, press_unchecked, sampled, screen, text};

#[test]
fn a_case_is_found_by_its_kind_opened_and_left() {
    let mut app = opened();
    press(&mut app, "o");
    assert_snapshot!("cases-80x24", screen(&app));
    press(&mut app, "Tab ↓ ↓");
    assert_snapshot!("cases-of-a-kind-80x24", screen(&app));
    press(&mut app, "Enter");
    assert_eq!((app.drawn_screen(), app.clock_time()), (Screen::Run, Time::ZERO));
    let name = app.trace().scenario().name.to_string();
    assert_eq!(app.trace().scenario(), &app.grid().scenario(app.grid().chosen));
    press(&mut app, "] ] ] Esc");
    assert_eq!(app.drawn_screen(), Screen::Incidents);
    assert!(screen(&app).contains(&name));
    press(&mut app, "Esc");
    press_in_vain(&mut app, "Esc Esc");
    assert_eq!(app.drawn_screen(), Screen::Run, "Esc does not go round");
    assert_eq!(app.trace().scenario(), opened().trace().scenario(), "the open run is kept");
    // The same holds if the list was reopened with its own key.
    press(&mut app, "o Enter o Esc");
    press_in_vain(&mut app, "Esc Esc");
    assert_eq!(app.drawn_screen(), Screen::Run);
}

#[test]
fn the_cases_at_other_sizes() {
    let mut app = opened();
    press(&mut app, "o End");
    for (columns, rows) in [(60, 18), (120, 40)] {
        assert_snapshot!(format!("cases-{columns}x{rows}"), text(&paint(&app, (columns, rows))));
    }
}

#[test]
fn every_case_shows_its_status_and_sources_at_every_size() {
    let mut app = opened();
    press(&mut app, "o");
    for (name, scenario) in gallery::cases() {
        let about = scenario.about.expect("a description");
        for size in sampled([(60, 18), (120, 40), (80, 24), (200, 60)], 2) {
            let buffer = paint(&app, size);
            // The description is beside the list, or below it in a narrow terminal.
            let left = if size.0 < 76 { 0 } else { (size.0 * 9 / 20).min(50) };
            let shown: String = (0..size.1).map(|y| part_of_row(&buffer, y, left..size.0).replace(' ', "")).collect();
            let description: String = about.what.split_whitespace().collect();
            assert!(shown.contains(&description), "{name} {size:?}\n{}", text(&buffer));
            for source in &about.sources {
                assert!(shown.contains(source.as_str()), "{name} {size:?}\n{}", text(&paint(&app, size)));
            }
        }
        press_unchecked(&mut app, "↓");
    }
}

#[test]
fn the_list_names_each_project_and_explains_its_symbols() {
    let mut app = opened();
    press(&mut app, "o");
    for (name, scenario) in gallery::cases() {
        let source = scenario.about.expect("a description").sources[0].to_string();
        let owner = source.split('/').nth(3).expect("a repository");
        let buffer = paint(&app, (80, 24));
        let selected = (0..24).find(|y| buffer[(0, *y)].symbol() == "▸").expect("a selection");
        assert!(part_of_row(&buffer, selected + 1, 0..36).contains(owner), "{name}\n{}", text(&buffer));
        press_unchecked(&mut app, "↓");
    }
    for size in [(60, 18), (80, 24)] {
        let shown = text(&paint(&app, size));
        assert!(
            ["×‡ duplicate", "! false failure", "○ false success", "◆ "].iter().all(|entry| shown.contains(entry)),
            "{shown}"
        );
    }
    assert!(text(&paint(&app, (120, 40))).contains("! done, but reported failed"));
}
