//! Reads the stage back from a screen, column by column.

use ratatui::buffer::Buffer;
use ratatui::style::Modifier;
use retryscope::model::Time;
use retryscope_screen::app::App;

use crate::tui::paint::{paint, part_of_row, row, text};

/// The symbols of the borders, each with its ASCII form.
const TOP_CORNERS: [&str; 3] = ["╭", "╮", "."];
const BOTTOM_CORNERS: [&str; 3] = ["╰", "╯", "'"];
const HORIZONTAL: [&str; 2] = ["─", "-"];
const VERTICAL: [&str; 2] = ["│", "|"];
/// The axis beside events, beside a wait and at the present.
const AXIS: [&str; 6] = ["┃", "H", "┊", ":", "●", "O"];
const EFFECT_BARS: [char; 2] = ['▌', '#'];
/// A border from which a message leaves.
const RIGHT_TEES: [&str; 3] = ["├", "┝", "+"];
const LEFT_TEES: [&str; 3] = ["┤", "┥", "+"];

#[derive(Debug)]
pub(crate) struct Stage {
    /// The screen rows of the top and the bottom border.
    pub(crate) top: u16,
    pub(crate) bottom: u16,
    /// The screen columns of the Agent's two borders, and of the Ledger's.
    pub(crate) borders: [u16; 4],
    /// The text of the top and the bottom border.
    pub(crate) heading: String,
    pub(crate) footing: String,
    pub(crate) rows: Vec<Row>,
    /// The whole screen, for messages.
    pub(crate) screen: String,
}

/// The text of each column, without the spaces around it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Row {
    pub(crate) time: String,
    /// Whether the time is highlighted as that of the clock.
    pub(crate) is_now: bool,
    /// The symbol of the axis.
    pub(crate) axis: String,
    /// Whether the solid bar of a wait passes. The text is without it.
    pub(crate) has_wait_bar: bool,
    pub(crate) agent: String,
    pub(crate) in_flight: String,
    /// The number of effects' bars that pass. The text is without them.
    pub(crate) effect_bars: usize,
    pub(crate) ledger: String,
}

impl Row {
    /// The time on the axis. A narrow stage writes that of a short run as `0.125`.
    pub(crate) fn at(&self) -> Option<Time> {
        time_in(&self.time)
    }
}

pub(crate) fn time_in(word: &str) -> Option<Time> {
    let is_in_seconds = word.len() == "0.125".len() && word.contains('.');
    let word = if is_in_seconds { format!("00:0{word}") } else { word.to_owned() };
    word.parse().ok().filter(|_| word.contains(':'))
}

impl Stage {
    #[track_caller]
    pub(crate) fn of(app: &App, size: (u16, u16)) -> Self {
        Self::on(&paint(app, size))
    }

    #[track_caller]
    pub(crate) fn on(buffer: &Buffer) -> Self {
        let Some(stage) = Self::below(buffer, 0) else { panic!("there is no stage\n{}", text(buffer)) };
        stage
    }

    /// The first stage that starts in row `from` or below it.
    pub(crate) fn below(buffer: &Buffer, from: u16) -> Option<Self> {
        let is_corner = |x: &u16, y: u16| TOP_CORNERS.contains(&buffer[(*x, y)].symbol());
        let (top, heading) = (from..buffer.area.height)
            .map(|y| (y, row(buffer, y)))
            .find(|(_, row)| row.contains(" Agent ") && row.contains("In flight") && row.contains(" Ledger "))?;
        let corners: Vec<u16> = (0..buffer.area.width).filter(|x| is_corner(x, top)).collect();
        let borders: [u16; 4] = *corners.last_chunk()?;
        let is_bottom =
            |y: &u16| [" "].iter().chain(&BOTTOM_CORNERS).any(|end| *end == buffer[(borders[0], *y)].symbol());
        let bottom = (top..buffer.area.height).find(is_bottom)?;
        let read = |y: u16| {
            let between = |left: usize| part_of_row(buffer, y, borders[left] + 1..borders[left + 1]).trim().to_owned();
            let (agent, ledger) = (between(0), between(2));
            // A row of the saved record has a line on both sides.
            let is_record = agent.chars().count() > 4 && agent.ends_with(['┃', 'H']);
            let without_bars = if is_record { &agent } else { agent.trim_start_matches(['┃', 'H', '┊', ':', ' ']) };
            let entry = ledger.trim_start_matches(EFFECT_BARS);
            Row {
                time: part_of_row(buffer, y, 0..borders[0]).trim_matches([' ', '»', '>']).to_owned(),
                axis: buffer[(borders[0], y)].symbol().to_owned(),
                has_wait_bar: !is_record && agent.starts_with(['┃', 'H']),
                effect_bars: ledger.chars().count() - entry.chars().count(),
                is_now: (0..borders[0]).any(|x| buffer[(x, y)].modifier.contains(Modifier::REVERSED)),
                agent: without_bars.to_owned(),
                in_flight: between(1),
                ledger: entry.trim().to_owned(),
            }
        };
        let rows = (top + 1..bottom).map(read).collect();
        Some(Self { top, bottom, borders, heading, footing: row(buffer, bottom), rows, screen: text(buffer) })
    }

    /// The entries of the Agent column, without blank rows and with single spaces.
    pub(crate) fn agent(&self) -> Vec<String> {
        self.entries(|row| &row.agent)
    }

    pub(crate) fn in_flight(&self) -> Vec<String> {
        self.entries(|row| &row.in_flight)
    }

    pub(crate) fn ledger(&self) -> Vec<String> {
        self.entries(|row| &row.ledger)
    }

    fn entries(&self, column: impl Fn(&Row) -> &String) -> Vec<String> {
        self.rows
            .iter()
            .map(column)
            .filter(|text| !text.is_empty())
            .map(|text| crate::tui::paint::words(text))
            .collect()
    }

    /// Whether the top border says that rows are above the view.
    pub(crate) fn has_scrolled(&self) -> bool {
        self.heading.contains(['▲', '^'])
    }

    /// Whether the bottom border says that rows are below the view.
    pub(crate) fn goes_on_below(&self) -> bool {
        self.footing.contains(" more")
    }

    #[track_caller]
    pub(crate) fn assert_borders_intact(&self, buffer: &Buffer) {
        let check = |x: u16, y: u16, allowed: &[&[&str]]| {
            let symbol = buffer[(x, y)].symbol();
            assert!(allowed.iter().any(|symbols| symbols.contains(&symbol)), "{symbol} at {x},{y}\n{}", self.screen);
        };
        let [agent_left, agent_right, ledger_left, ledger_right] = self.borders;
        for y in self.top + 1..self.bottom {
            check(agent_left, y, &[&VERTICAL, &AXIS]);
            check(agent_right, y, &[&VERTICAL, &RIGHT_TEES]);
            check(ledger_left, y, &[&VERTICAL, &LEFT_TEES]);
            check(ledger_right, y, &[&VERTICAL]);
        }
        for x in self.borders {
            check(x, self.bottom, &[&BOTTOM_CORNERS]);
        }
        for x in (agent_left + 1..agent_right).chain(ledger_left + 1..ledger_right) {
            check(x, self.bottom, &[&HORIZONTAL]);
        }
    }
}
