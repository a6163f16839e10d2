//! The frame stands still: the panes and the status have their rows, whatever the run or the page.

use std::collections::BTreeSet;

use retryscope::model::Scenario;
use retryscope_screen::app::{App, Screen};
use retryscope_screen::theme::Appearance;

use crate::tui::lesson::{each_page, lesson, page_named};
use crate::tui::paint::{SIZE, find, open, opened, paint, press, sampled};
use crate::tui::stage::Stage;

const SIZES: [(u16, u16); 6] = [SIZE, (120, 40), (80, 30), (100, 30), (100, 36), (200, 55)];

#[test]
fn all_16_runs_have_one_frame_from_start_to_end() {
    for size in sampled(SIZES.into_iter().chain([(60, 18)]), 6) {
        let mut frames = BTreeSet::new();
        for scenario in sampled(Scenario::presets(), 5) {
            let mut app = open(&scenario, Appearance::default());
            for key in ["]", "End", "Home"] {
                press(&mut app, key);
                let stage = Stage::of(&app, size);
                frames.insert((stage.top, stage.bottom, stage.borders));
            }
        }
        assert_eq!(frames.len(), 1, "{size:?}: {frames:?}");
    }
}

#[test]
fn the_frame_at_80x24_has_the_planned_rows() {
    let rows = |app: &App| {
        let stage = Stage::of(app, SIZE);
        (stage.top, stage.bottom, find(&stage.screen, "Reported:").y)
    };
    assert_eq!(rows(&opened()), (6, 20, 21));
    assert_eq!(rows(&page_named("Naive retry")), (6, 21, 22));
}

#[test]
fn every_page_of_the_talk_with_one_run_has_the_same_frame() {
    let mut pages = Vec::new();
    let mut is_over = false;
    each_page(lesson(), |app| {
        is_over |= app.drawn_screen() == Screen::Summary;
        let staging = app.lesson_state().staging();
        if !is_over && staging.chat.is_none() && staging.versus.is_none() {
            pages.push(SIZES.map(|size| Stage::below(&paint(app, size), 0)));
        }
    });
    for (index, size) in SIZES.into_iter().enumerate() {
        let stages: Vec<&Stage> = pages.iter().filter_map(|stages| stages[index].as_ref()).collect();
        assert!(stages.len() >= 20, "{}", stages.len());
        for stage in &stages {
            assert_eq!((stage.top, stage.bottom), (stages[0].top, stages[0].bottom), "{}", stage.screen);
            // A narrower window makes room for the model's words, and a person needs a column at any width.
            let has_own_columns = size.0 < 100 || stage.heading.contains("Person");
            assert!(has_own_columns || stage.borders == stages[0].borders, "{}", stage.screen);
        }
    }
}

#[test]
fn a_larger_terminal_never_has_fewer_rows_for_the_stage_and_its_status() {
    let pages = ["Naive retry", "Idempotency keys"].into_iter();
    for app in pages.map(page_named).chain(std::iter::once_with(opened)) {
        let rows = |size: (u16, u16)| {
            let buffer = paint(&app, size);
            let stage = Stage::on(&buffer);
            // The progress bar or the key bar follows the status.
            let is_next = |(y, row): &(u16, &str)| *y > stage.bottom && (row.contains('●') || row.contains("? help"));
            (0..).zip(stage.screen.lines()).find(is_next).map_or(size.1, |(y, _)| y) - stage.top
        };
        for columns in sampled([80, 120, 60, 100, 200], 5) {
            let heights: Vec<u16> = sampled(18..=56, 3).map(|height| rows((columns, height))).collect();
            assert!(heights.is_sorted(), "{columns} columns: {heights:?}");
        }
    }
}
