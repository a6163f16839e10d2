//! Clicks on the time axis and on the progress bar.

use ratatui::buffer::Buffer;
use ratatui::layout::Position;
use retryscope::model::Time;
use retryscope_screen::app::App;
use retryscope_screen::terminal::Program;
use retryscope_screen::terminal::runtime::Runtime;

use super::Stage;
use super::reader::Row;
use crate::support::effort;
use crate::tui::lesson::first_question;
use crate::tui::paint::{SIZE, drawn, open_at, press};

/// A program that is used with the mouse.
struct Window {
    runtime: Runtime,
    size: (u16, u16),
}

impl Window {
    fn new(app: App, size: (u16, u16)) -> Self {
        let mut runtime = Runtime::new(app, |_, _| Ok(String::new()));
        runtime.resized(size.into());
        assert!(runtime.wants_mouse());
        Self { runtime, size }
    }

    fn buffer(&self) -> Buffer {
        drawn(self.size, |frame| _ = self.runtime.draw(frame))
    }

    /// Clicks, and returns the time on the clock. A finished run has none, and ends with its last row.
    fn click(&mut self, position: Position) -> Time {
        self.runtime.click(position);
        let stage = Stage::on(&self.buffer());
        let row = stage.rows.iter().find(|row| row.is_now);
        row.into_iter().chain(stage.rows.iter().rev()).find_map(Row::at).expect(&stage.screen)
    }

    /// The cells of the progress bar.
    fn progress_bar(&self) -> Vec<Position> {
        let buffer = self.buffer();
        let cells = (0..self.size.0).map(|x| Position::new(x, self.size.1 - 2));
        cells.filter(|cell| "━─●◷■×".contains(buffer[*cell].symbol())).collect()
    }

    /// The cells of the stage's time axis.
    fn gutter(&self) -> Vec<Position> {
        let stage = Stage::on(&self.buffer());
        (stage.top + 1..stage.bottom).map(|y| Position::new(stage.borders[0] - 2, y)).collect()
    }
}

#[test]
fn a_click_on_a_time_of_the_stage_seeks_to_it() {
    for size in effort::sampled([(60, 18), SIZE, (200, 55)], 3) {
        let finished = || Window::new(open_at("verify-then-retry", "late-commit", 92), size);
        let rows = Stage::on(&finished().buffer()).rows;
        let times = rows.iter().zip(finished().gutter()).filter(|(row, _)| row.time.contains(':'));
        assert!(times.clone().count() >= 5);
        for (row, position) in times {
            assert_eq!(finished().click(position).to_string(), row.time, "{size:?}");
        }
    }
}

#[test]
fn clicks_along_the_progress_bar_reach_every_event_in_order() {
    let app = open_at("verify-then-retry", "late-commit", 10);
    let events: Vec<Time> = app.trace().events().iter().map(|event| event.at).collect();
    let mut window = Window::new(app, (120, 24));
    let times: Vec<Time> = window.progress_bar().into_iter().map(|position| window.click(position)).collect();
    assert!(times.is_sorted() && events.iter().all(|at| times.contains(at)), "{times:?}");
    assert_eq!((times.first(), times.last()), (events.first(), events.last()));
}

#[test]
fn a_click_on_an_axis_pauses_playback_and_one_elsewhere_does_not() {
    let mut app = open_at("verify-then-retry", "late-commit", 10);
    press(&mut app, "space");
    let mut window = Window::new(app, SIZE);
    let stage = Stage::on(&window.buffer());
    assert_eq!(window.click(Position::new(stage.borders[1] + 5, stage.top + 1)), Time::from_ms(10_000));
    assert!(window.runtime.wake().is_some());
    assert_eq!(window.click(window.progress_bar()[0]), Time::ZERO);
    assert!(window.runtime.wake().is_none());
}

#[test]
fn no_click_seeks_past_an_open_question() {
    let app = first_question();
    let asked_at = app.clock_time();
    assert!(asked_at < app.trace().end());
    let mut window = Window::new(app, SIZE);
    let times: Vec<Time> = window.gutter().into_iter().map(|position| window.click(position)).collect();
    assert_eq!((times.iter().min(), times.iter().max()), (Some(&Time::ZERO), Some(&asked_at)));
}
