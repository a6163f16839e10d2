//! The space-time ladder: time to the right, agent above, service below, and every message a slanted
//! line from where it was sent to where it arrived.
//!
//! ```text
//!  agent   1─────────────────────────◷─◉─2─✓ completed
//!  wire    ▀▀▀▄▄▄▄▖                      ▚ ⡜
//!                  ▝▀▀▀▄▄▄▄               ▜⠇     ▀▀▀▄▄▄
//!  ledger  ───────────────────────────────ch_1━━━━━━━━━ch_2█████
//!  belief  waiting·······················????done: one charge··wrong: one charge
//!          ╵00:00    ╵00:15    ╵00:30    ╵00:45   ▴00:52
//! ```
//!
//! `axis`, `band` and `lanes` work out what stands where; here it is only painted.

pub mod axis;
pub mod band;
pub mod lanes;

use std::borrow::Cow;
use std::ops::Range;

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::style::{Modifier, Style};

use super::Scene;
use super::lines::{extent, put};
use crate::model::text::width;
use crate::model::{AgentId, Span, Time};
use crate::tui::theme::{Glyph, Look, StyleRole, Theme};
use axis::Axis;
use band::Band;
use lanes::{Lane, Stretch};

pub(super) use band::role as message_role;

/// The columns that the lanes' names take.
pub(super) const NAMES: u16 = 8;
/// The rows that the ladder takes besides the wire: agent, ledger, belief and the scale.
pub(super) const ROWS_BESIDES_WIRE: u16 = 4;

/// How a ladder is painted, where it is not the only one on the screen.
pub(super) struct Plan<'a> {
    /// Where instants stand: one axis for all ladders that stand above each other.
    pub(super) axis: &'a Axis,
    /// Whether it has a scale, and whatever else a ladder can have.
    pub(super) is_whole: bool,
    /// The instant at which this run parts from another one.
    pub(super) divergence: Option<Time>,
}

/// The columns of the axis of a ladder that is so many columns wide.
pub(super) const fn columns(width: u16) -> u16 {
    width.saturating_sub(NAMES + 1)
}

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>) {
    let mut idle = Cow::Borrowed(scene.trace.idle());
    if scene.until > idle.last() {
        idle.to_mut().until(scene.until);
    }
    // Real clients take milliseconds.
    let least = if scene.trace.observed().is_some() { Span::secs(1) } else { axis::WHOLE_MIN };
    let axis = Axis::at_least(&idle, least, columns(area.width));
    // Where it is low, what is told elsewhere as well gives way.
    let is_whole = area.height > ROWS_BESIDES_WIRE + 1;
    draw_planned(frame, area, scene, &Plan { axis: &axis, is_whole, divergence: None });
    if !is_whole && area.height > 1 {
        // Where there is no scale, each fold says how much time it leaves out.
        let row = area.y + u16::from(area.height > 2);
        let sign = scene.look.glyph(Glyph::Fold);
        for (columns, left_out) in axis.folds() {
            let text = format!("{sign}{}{sign}", about(left_out));
            put(frame, (area.x + NAMES + columns.start, row), &text, text.len(), scene.look.style(StyleRole::Dim));
        }
    }
}

/// Paints a ladder as planned: above each other the agent, the wire as high as there is room, the ledger,
/// the belief and the scale.
pub(super) fn draw_planned(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>, plan: &Plan<'_>) {
    let least = if plan.is_whole { ROWS_BESIDES_WIRE + 1 } else { 2 };
    if area.width <= NAMES + 1 || area.height < least {
        return;
    }
    let all = extent(scene.trace.agents().len());
    let (agents, beliefs) = match area.height {
        high if plan.is_whole => lanes_of(high, all),
        high => (u16::from(high >= 3), u16::from(high >= 6)),
    };
    let wire_rows = area.height - agents - beliefs - 1 - u16::from(plan.is_whole);
    let painter = Painter::new(area, scene, plan);
    let until = if scene.future { scene.until } else { scene.world.at };
    let wire = agents;
    let ledger = agents + wire_rows;
    let belief = agents + wire_rows + 1;
    let lanes_end = belief + beliefs;

    let name = |frame: &mut Frame<'_>, row: u16, name: &str, role| {
        let style = scene.look.style(role);
        put(frame, (area.x + 1, area.y + row), name, usize::from(NAMES) - 1, style);
    };
    name(frame, wire + wire_rows / 2, "wire", StyleRole::Dim);
    name(frame, ledger, "ledger", StyleRole::Dim);
    if agents < all && plan.is_whole {
        name(frame, lanes_end, &format!("+{} more", all - agents), StyleRole::Dim);
    }
    for (agent, row) in scene.trace.agents().zip(0..agents) {
        let word = if all == 1 { "agent".to_owned() } else { format!("agent{}", row + 1) };
        name(frame, row, &word, agent_role(agent, all));
        painter.lane(frame, row, &lanes::agent(scene.trace, agent, plan.axis, until));
    }
    painter.band(frame, wire, &Band::new(scene.trace, plan.axis, wire_rows, until, None));
    painter.on_their_way(frame, wire, wire_rows);
    if let Some(marked) = scene.marked {
        painter.marked(frame, wire, &Band::new(scene.trace, plan.axis, wire_rows, until, Some(marked)));
    }
    painter.lane(frame, ledger, &lanes::ledger(scene.trace, plan.axis, until));
    for (agent, row) in scene.trace.agents().zip(0..beliefs) {
        let word = if row == 0 { "belief".to_owned() } else { format!("{:>6}", row + 1) };
        name(frame, belief + row, &word, agent_role(agent, beliefs));
        if scene.beliefs {
            painter.lane(frame, belief + row, &lanes::belief(scene.trace, agent, plan.axis, until));
        }
    }
    if plan.is_whole {
        painter.scale(frame, lanes_end);
    }
    if let Some(at) = painter.divergence {
        painter.upright(frame, lanes_end, at, Glyph::Divergence, StyleRole::Divergence);
    }
    painter.upright(frame, lanes_end, scene.world.at, Glyph::Vertical, StyleRole::Title);
}

pub(super) fn draw_scale(frame: &mut Frame<'_>, row: Rect, scene: &Scene<'_>, plan: &Plan<'_>) {
    if row.width > NAMES + 1 && row.height > 0 {
        Painter::new(row, scene, plan).scale(frame, 0);
    }
}

/// How many rows there are for agents and for what they believe, in so many rows with the ledger and the scale. The
/// agents come first, then some wire, then the beliefs.
fn lanes_of(height: u16, agents: u16) -> (u16, u16) {
    const WIRE_MIN: u16 = 2;
    const WIRE_GOOD: u16 = 3;
    if agents <= 1 {
        return (1, 1);
    }
    let shown = agents.min(height.saturating_sub(2 + WIRE_MIN)).max(1);
    let left = height.saturating_sub(2 + shown);
    let beliefs = if left >= WIRE_GOOD + shown { shown } else { u16::from(left > WIRE_GOOD) };
    (shown, beliefs)
}

/// The role of an agent's name: where there are several, that of what it sends.
const fn agent_role(agent: AgentId, agents: u16) -> StyleRole {
    match (agents, agent.index()) {
        (1, _) => StyleRole::Dim,
        (_, 0) => StyleRole::Request,
        _ => StyleRole::Other,
    }
}

struct Painter<'a> {
    scene: &'a Scene<'a>,
    chart: Rect,
    axis: &'a Axis,
    look: Look,
    /// The instant at which runs part, unless it is still to come and that is hidden.
    divergence: Option<Time>,
}

impl<'a> Painter<'a> {
    fn new(area: Rect, scene: &'a Scene<'a>, plan: &Plan<'a>) -> Self {
        let chart = Rect { x: area.x + NAMES, width: columns(area.width), ..area };
        let divergence = plan.divergence.filter(|at| scene.future || *at <= scene.world.at);
        Self { scene, chart, axis: plan.axis, look: scene.look, divergence }
    }

    /// A role's style; what is still to come is dimmed. No sign of the ladder needs a line below it.
    fn style(&self, role: StyleRole, at: Time) -> Style {
        let role = if at <= self.scene.world.at { role } else { StyleRole::Dim };
        self.look.style(role).remove_modifier(Modifier::UNDERLINED)
    }

    fn put(&self, frame: &mut Frame<'_>, column: u16, row: u16, text: &str, style: Style) {
        let room = usize::from(self.chart.width.saturating_sub(column));
        put(frame, (self.chart.x + column, self.chart.y + row), text, room, style);
    }

    fn lane(&self, frame: &mut Frame<'_>, row: u16, lane: &Lane) {
        // Of very many stretches, few can be seen.
        let mut shown: Vec<Option<&Stretch>> = vec![None; self.chart.width.into()];
        for stretch in &lane.stretches {
            let from = self.axis.column(stretch.from);
            let until = stretch.until.map_or(self.chart.width - 1, |until| self.axis.column(until));
            shown[from.into()..=until.max(from).into()].fill(Some(stretch));
        }
        for (column, stretch) in (0..).zip(shown).filter_map(|(column, stretch)| Some((column, stretch?))) {
            let at = self.axis.time(u64::from(column) * 2).max(stretch.from);
            // What holds for ever does so from the end of the run on, however much of the axis is left.
            let at = at.min(stretch.until.unwrap_or_else(|| self.scene.trace.end().max(stretch.from)));
            self.put(frame, column, row, self.look.glyph(stretch.glyph), self.style(stretch.role, at));
        }
        self.breaks(frame, row);
        for mark in &lane.marks {
            let sign = mark.glyph.map_or("", |glyph| self.look.glyph(glyph));
            self.put(frame, mark.column, row, &format!("{sign}{}", mark.word), self.style(mark.role, mark.at));
        }
    }

    /// Each message as a line. What a request has passed is a strong one; answers, and what is to come, are dotted.
    fn band(&self, frame: &mut Frame<'_>, first_row: u16, band: &Band) {
        for (cells, row) in band.rows().zip(first_row..) {
            for (cell, column) in cells.iter().zip(0..) {
                let Some(role) = cell.role else { continue };
                let mut sign = [0; 4];
                let sign = match cell.end {
                    Some(end) => self.look.glyph(end),
                    None if self.look.ascii => cell.slope,
                    None if cell.strong != 0 && cell.at <= self.scene.world.at => {
                        self.look.stroke(cell.strong).encode_utf8(&mut sign)
                    }
                    None => dotted(cell.dots).encode_utf8(&mut sign),
                };
                self.put(frame, column, row, sign, self.style(role, cell.at));
            }
            self.breaks(frame, row);
        }
    }

    fn on_their_way(&self, frame: &mut Frame<'_>, first_row: u16, rows: u16) {
        let Scene { trace, world, .. } = self.scene;
        for message in world.wire.iter().rev().map(|on_wire| &on_wire.message).take(self.chart.width.into()) {
            if let Some((column, row)) = band::place(message, trace, self.axis, rows, world.at) {
                let style = self.look.style(message_role(trace, message)).add_modifier(Modifier::BOLD);
                self.put(frame, column, first_row + row, self.look.glyph(Glyph::OnItsWay), style);
            }
        }
    }

    /// The line of one message stands out, whatever crosses it.
    fn marked(&self, frame: &mut Frame<'_>, first_row: u16, line: &Band) {
        // Without colours only a reversed line stands out.
        let is_plain = self.look.theme == Theme::Mono;
        let style = self.look.style(if is_plain { StyleRole::Cursor } else { StyleRole::Title });
        for (cells, row) in line.rows().zip(self.chart.y + first_row..) {
            for (cell, column) in cells.iter().zip(self.chart.x..).filter(|(cell, _)| cell.role.is_some()) {
                let shown = &mut frame.buffer_mut()[(column, row)];
                if !self.look.ascii && cell.end.is_none() {
                    shown.set_char(if is_plain { dotted(cell.dots) } else { self.look.stroke(cell.dots) });
                }
                shown.set_style(style);
            }
        }
    }

    /// A fold is a gap in every lane. Marks and words are written over it.
    fn breaks(&self, frame: &mut Frame<'_>, row: u16) {
        for (columns, _) in self.axis.folds() {
            self.put(frame, middle(&columns), row, self.look.glyph(Glyph::Fold), self.look.style(StyleRole::Dim));
        }
    }

    /// The scale: the present instant, then where runs part, then how much time each fold leaves out, then round instants; each
    /// where there is still room for it.
    fn scale(&self, frame: &mut Frame<'_>, row: u16) {
        let look = self.look;
        let dim = look.style(StyleRole::Dim);
        let foot = |glyph, at: Time| (self.axis.column(at), format!("{}{at}", look.glyph(glyph)));
        let mut taken: Vec<Range<u16>> = Vec::new();
        let mut write = |taken: &mut Vec<Range<u16>>, (start, text): (u16, String), style| {
            if self.is_free(taken, start, &text) {
                self.put(frame, start, row, &text, style);
                taken.push(start..start + columns_of(&text) + 1);
            }
        };
        let mut now = foot(Glyph::Now, self.scene.world.at);
        // At the right edge the figure stands before its mark.
        if !self.is_free(&taken, now.0, &now.1) {
            now.1 = format!("{}{}", self.scene.world.at, look.glyph(Glyph::Now));
            now.0 = (now.0 + 1).saturating_sub(columns_of(&now.1));
        }
        write(&mut taken, now, look.style(StyleRole::Title));
        if let Some(at) = self.divergence {
            write(&mut taken, foot(Glyph::Divergence, at), look.style(StyleRole::Divergence));
        }
        let marks: Vec<_> = self.axis.marks().into_iter().map(|(_, at)| foot(Glyph::Tick, at)).collect();
        for (n, (columns, left_out)) in self.axis.folds().enumerate() {
            let fold = middle(&columns);
            let words = format!("{} left out", about(left_out));
            // The first says what it means, where it takes the place of the fewest instants.
            let hides = |start: &u16| {
                let end = start + columns_of(&words);
                marks.iter().filter(|(column, text)| *column <= end && *start <= column + columns_of(text)).count()
            };
            let starts = (fold + 1).saturating_sub(columns_of(&words))..=fold + 1;
            let long = starts.filter(|start| n == 0 && self.is_free(&taken, *start, &words)).min_by_key(hides);
            let short = format!("+{}", about(left_out));
            let short = (fold.saturating_sub(columns_of(&short) / 2), short);
            write(&mut taken, long.map_or(short, |start| (start, words)), dim);
        }
        for mark in marks {
            write(&mut taken, mark, dim);
        }
    }

    /// Whether a text has room at a column of the scale, with a blank to what stands there already.
    fn is_free(&self, taken: &[Range<u16>], start: u16, text: &str) -> bool {
        let end = start + columns_of(text);
        end <= self.chart.width && taken.iter().all(|taken| end < taken.start || taken.end <= start)
    }

    /// An upright line through all lanes, behind words and messages.
    fn upright(&self, frame: &mut Frame<'_>, height: u16, at: Time, glyph: Glyph, role: StyleRole) {
        let behind = [Glyph::Horizontal, Glyph::Dot, Glyph::Divergence].map(|glyph| self.look.glyph(glyph));
        let column = self.chart.x + self.axis.column(at);
        for y in self.chart.y..self.chart.y + height {
            let buffer = frame.buffer_mut();
            // A blank between words belongs to them.
            let before_a_word =
                buffer.cell((column + 1, y)).is_some_and(|next| next.symbol().chars().all(char::is_alphabetic));
            let is_between = before_a_word && buffer[(column - 1, y)].symbol() != " ";
            let cell = &mut buffer[(column, y)];
            if (cell.symbol() == " " && !is_between) || behind.contains(&cell.symbol()) {
                cell.reset();
                cell.set_style(self.look.ground()).set_symbol(self.look.glyph(glyph)).set_style(self.look.style(role));
            }
        }
    }
}

fn columns_of(text: &str) -> u16 {
    extent(width(text))
}

fn dotted(dots: u8) -> char {
    char::from_u32(0x2800 + u32::from(dots)).unwrap_or(' ')
}

fn middle(columns: &Range<u16>) -> u16 {
    (columns.start + columns.end).saturating_sub(1) / 2
}

/// A span in the largest unit that it holds twice; the rest is left off.
fn about(span: Span) -> String {
    let of = [3_600_000, 60_000, 1_000].into_iter().find(|unit| span.as_ms() >= 2 * unit).unwrap_or(1_000);
    Span::ms(span.as_ms() / of * of).human()
}
