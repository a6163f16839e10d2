//! Draws frames on the terminal. Normally, only the cells that differ from the previous frame are written.
//!
//! A frame may have one line in double size, such as a headline. If that line takes rows 2 and 3, the frame's *doubled
//! row* is 2. The terminal keeps both rows at that size until they are reset.
//!
//! To *restore* the terminal is to hand it back to the shell, as when the program is suspended or exits.

use std::io;

use ratatui::Frame;
use ratatui::layout::Size;
use retryscope_platform::input::queries;
use retryscope_platform::terminal as system;

use super::double_lines::DoubledRow;
use super::output;
use super::writer::{Writer, is_terminal_abandoned};
use crate::widgets::picture::Canvas;

/// The largest area that is drawn, in cells. A terminal may claim 65535 × 65535, which would be 4 billion
/// cells in each of two buffers. Beyond this size the rest of the screen stays empty.
const SIZE_MAX: Size = Size::new(500, 200);

/// The size assumed if the terminal reports 0 × 0, as serial lines and containers do.
const SIZE_UNKNOWN: Size = Size::new(80, 24);

/// The terminal while the TUI uses it. Dropping it restores the terminal.
pub(crate) struct Screen {
    writer: Writer,
    /// The previous frame, or `None` if the terminal's contents are unknown.
    canvas: Option<Canvas>,
    /// Whether the next frame writes every cell, and not only the changed ones.
    overwrites_next_frame: bool,
    captures_mouse: bool,
}

impl Screen {
    /// Sets up the terminal, and restores it if that fails.
    pub(crate) fn open() -> io::Result<Self> {
        let writer = Writer::start()?;
        let mut screen = Self { writer, canvas: None, overwrites_next_frame: false, captures_mouse: false };
        screen.activate()?;
        // Ask for the background colour and similar traits. The event loop gets the replies as input.
        screen.writer.run(|| system::write_all(queries().as_bytes()))?;
        Ok(screen)
    }

    /// Sets up the terminal. Also called on resume, since the shell may have changed its modes and contents.
    pub(crate) fn activate(&mut self) -> io::Result<()> {
        self.erase_on_next_frame();
        self.captures_mouse = false;
        self.writer.run(output::activate)
    }

    pub(crate) fn restore(&self) {
        _ = self.writer.run(|| {
            output::restore();
            Ok(())
        });
        if is_terminal_abandoned() {
            output::force_restore();
        }
    }

    /// Turns mouse capture on or off. Does nothing while the terminal is restored.
    pub(crate) fn capture_mouse(&mut self, enabled: bool) -> io::Result<()> {
        if enabled != self.captures_mouse && output::is_active() {
            self.writer.run(move || system::capture_mouse(enabled))?;
            self.captures_mouse = enabled;
        }
        Ok(())
    }

    /// Makes the next frame erase the screen and draw everything.
    pub(crate) fn erase_on_next_frame(&mut self) {
        self.canvas = None;
    }

    /// Makes the next frame write every cell. That removes stray output too, without the flicker of an erased screen.
    pub(crate) const fn overwrite_on_next_frame(&mut self) {
        self.overwrites_next_frame = true;
    }

    /// Writes the changed cells as one synchronized update. Does nothing while the terminal is restored.
    ///
    /// `paint` draws the frame, and returns its doubled row if it has one.
    pub(crate) fn draw(&mut self, size: Size, paint: impl Fn(&mut Frame<'_>) -> Option<u16>) -> io::Result<()> {
        if !output::is_active() {
            return Ok(());
        }

        let size = (size.width, size.height);
        let previous = self.canvas.take().filter(|canvas| canvas.size() == size);
        let is_new_canvas = previous.is_none();
        let canvas = self.canvas.insert(previous.unwrap_or_else(|| Canvas::new(size)));

        let mut doubled_row = DoubledRow { old: output::doubled_row(), new: None };
        let changes = canvas.update(|frame| {
            if !frame.area().is_empty() {
                doubled_row.new = paint(frame);
            }
        });

        let escapes = if is_new_canvas {
            // The first changes of a canvas erase the screen and draw everything.
            doubled_row.resize_around(changes)
        } else if doubled_row.has_changed() || self.overwrites_next_frame {
            // A row that changes its size may lose its text, so the changed cells are not enough.
            full_redraw(canvas, doubled_row)
        } else {
            changes
        };
        self.overwrites_next_frame = false;

        if escapes.is_empty() { Ok(()) } else { self.writer.run(move || output::write_frame(&escapes, doubled_row)) }
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        self.restore();
    }
}

/// The escape sequences that write every cell. The canvas must know which row is doubled during that write, because
/// such a row holds only half as many cells.
fn full_redraw(canvas: &Canvas, doubled_row: DoubledRow) -> String {
    if doubled_row.has_changed() {
        // No row is doubled during the write: the old row is reset before it, and the new row is doubled after it.
        doubled_row.resize_around(canvas.escapes_for_full_redraw(None))
    } else {
        canvas.escapes_for_full_redraw(doubled_row.new)
    }
}

/// The terminal's current size in cells, capped at [`SIZE_MAX`].
pub(crate) fn size() -> io::Result<Size> {
    Ok(match system::size()? {
        (0, 0) => SIZE_UNKNOWN,
        (columns, rows) => Size::new(columns.min(SIZE_MAX.width), rows.min(SIZE_MAX.height)),
    })
}
