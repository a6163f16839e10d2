//! Terminal size, output and modes.

use std::fs::File;
use std::io::{self, ErrorKind, Write as _};

use crossterm::event::{DisableMouseCapture, EnableMouseCapture};
use crossterm::execute;
use crossterm::tty::IsTty as _;
use crossterm_winapi::ScreenBuffer;

/// `ERROR_PIPE_NOT_CONNECTED`, returned once the console host has exited.
const CONSOLE_CLOSED: i32 = 233;

/// Returns `None`, because Windows cannot make the console the standard input without unsafe code.
pub const fn replace_standard_input() -> Option<File> {
    None
}

/// Switches to raw mode and enables escape sequences.
pub fn enter_raw_mode() -> io::Result<()> {
    // Older Git Bash connects programs through pipes. The standard library counts those as a terminal, but crossterm
    // would wait for keys from a hidden console.
    if !io::stdin().is_tty() {
        return Err(io::Error::other(
            "this window has no Windows console; use Windows Terminal, or start the command with `winpty`",
        ));
    }
    if !crossterm::ansi_support::supports_ansi() {
        return Err(io::Error::other("this console does not support escape sequences; use Windows Terminal"));
    }
    crossterm::terminal::enable_raw_mode()
}

/// Leaves raw mode and stops mouse reports.
pub fn leave_raw_mode() -> io::Result<()> {
    // When mouse capture ends, crossterm restores the console mode from when capture began, which is raw mode. So end
    // the capture first, or it would turn raw mode back on. This fails harmlessly if the mouse was never captured.
    _ = capture_mouse(false);
    crossterm::terminal::disable_raw_mode()
}

/// Turns mouse reports on or off.
pub fn capture_mouse(enabled: bool) -> io::Result<()> {
    if enabled { execute!(io::stdout(), EnableMouseCapture) } else { execute!(io::stdout(), DisableMouseCapture) }
}

/// Whether this is the classic console window, whose fonts lack symbols such as check marks and rounded corners.
///
/// Only that window keeps its scrollback in the console's buffer. In Windows Terminal, VS Code and mintty, the buffer
/// is as tall as the window. `WT_SESSION` would not do: it is unset if Windows Terminal opens as the default terminal.
/// Call this before switching to the alternate screen, which has no scrollback.
pub fn has_limited_font() -> bool {
    ScreenBuffer::current().and_then(|buffer| buffer.info()).is_ok_and(|info| {
        let window = info.terminal_window();
        info.buffer_size().height > window.bottom - window.top + 1
    })
}

/// Whether standard output is redirected. Windows PowerShell 5.1 then decodes it with the console's code page.
pub fn may_recode_output() -> bool {
    !io::stdout().is_tty()
}

/// The size as columns and rows.
pub fn size() -> io::Result<(u16, u16)> {
    crossterm::terminal::size()
}

/// Whether a write may block. A Windows console cannot tell, and it does block while text is selected.
pub const fn may_block_output() -> bool {
    true
}

/// Does nothing: a Windows console has no output queue to discard.
pub fn discard_output() {}

/// Writes to the console. The standard library converts to UTF-16, so the code page does not matter.
pub fn write_all(bytes: &[u8]) -> io::Result<()> {
    let mut console = io::stdout().lock();
    console.write_all(bytes)?;
    console.flush()
}

/// Whether an I/O error means that the console was closed.
pub fn is_closed(error: &io::Error) -> bool {
    error.kind() == ErrorKind::BrokenPipe || error.raw_os_error() == Some(CONSOLE_CLOSED)
}
