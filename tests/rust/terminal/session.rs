//! The test harness: a pseudo-terminal, a shell and a terminal emulator.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::fs;
use std::io::{Read, Write};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use portable_pty::{Child, CommandBuilder, MasterPty, PtySize, SlavePty, native_pty_system};
use rustix::process::{Signal, kill_process};

use crate::support;
use crate::terminal::process::{find_program, is_gone, pid, stat};

pub(crate) const END: &[u8] = b"\x1b[F";
pub(crate) const RIGHT: &[u8] = b"\x1b[C";
pub(crate) const CTRL_C: &[u8] = b"\x03";
pub(crate) const CTRL_S: &[u8] = b"\x13";
pub(crate) const CTRL_Z: &[u8] = b"\x1a";
pub(crate) const SPACE: &[u8] = b" ";

pub(crate) const LEAVES_ALTERNATE_SCREEN: &[u8] = b"\x1b[?1049l";
pub(crate) const FRAME: &[u8] = b"\x1b[?2026h";
pub(crate) const FRAME_END: &[u8] = b"\x1b[?2026l";

/// The limit for every wait. It is generous, because the machine may be busy.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(60);

/// The shell prints this before the program's exit status.
pub(crate) const STATUS_PREFIX: &str = "exit status ";

/// A pseudo-terminal with a shell that runs the program.
pub(crate) struct Session {
    prelude: String,
    shell: (String, Vec<String>),
    env: Vec<(String, String)>,
    arguments: Vec<String>,
    master: Option<Box<dyn MasterPty + Send>>,
    slave: Option<Box<dyn SlavePty + Send>>,
    keyboard: Option<Box<dyn Write + Send>>,
    child: Option<Box<dyn Child + Send + Sync>>,
    pub(crate) program: i32,
    received: Arc<Mutex<Output>>,
    pause_reading: Arc<AtomicBool>,
    is_closing: Arc<AtomicBool>,
    pub(crate) mode_before: String,
}

/// The program's output, and the emulated screen.
#[derive(Default)]
pub(crate) struct Output {
    bytes: Vec<u8>,
    /// How many bytes the emulator has processed.
    shown: usize,
    pub(crate) terminal: vt100::Parser,
    /// The screen's text since its last change. A waiting test asks for it hundreds of times a second.
    text: Option<String>,
}

impl Output {
    /// Holds back an incomplete synchronized update, as a real terminal does.
    fn feed(&mut self, bytes: &[u8]) {
        self.bytes.extend(bytes);
        let last = |mark: &[u8]| self.bytes.windows(mark.len()).rposition(|window| window == mark);
        let begun = last(FRAME).filter(|begun| last(FRAME_END) < Some(*begun));
        let whole = begun.unwrap_or(self.bytes.len()).max(self.shown);
        self.terminal.process(&self.bytes[self.shown..whole]);
        self.shown = whole;
        self.text = None;
    }

    fn terminal_mut(&mut self) -> &mut vt100::Parser {
        self.text = None;
        &mut self.terminal
    }

    fn text(&mut self) -> String {
        let read = || self.terminal.screen().contents().lines().map(str::trim_end).collect::<Vec<_>>().join("\n");
        self.text.get_or_insert_with(read).clone()
    }
}

/// The text attributes in use on the screen.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct TextAttributes {
    pub(crate) bold: bool,
    pub(crate) inverse: bool,
    pub(crate) colours: bool,
}

impl Session {
    pub(crate) fn new() -> Self {
        let pair = native_pty_system().openpty(size(80, 24)).expect("a pseudo-terminal");
        let mut session = Self {
            prelude: String::new(),
            shell: ("sh".to_owned(), Vec::new()),
            env: Vec::new(),
            arguments: Vec::new(),
            keyboard: Some(pair.master.take_writer().expect("a keyboard")),
            master: Some(pair.master),
            slave: Some(pair.slave),
            child: None,
            program: 0,
            received: Arc::default(),
            pause_reading: Arc::default(),
            is_closing: Arc::default(),
            mode_before: String::new(),
        };
        session.mode_before = session.mode();
        session
    }

    /// Runs a shell script before the program.
    pub(crate) fn prelude(mut self, script: &str) -> Self {
        script.clone_into(&mut self.prelude);
        self
    }

    /// Uses a shell with job control, in which Enter resumes a stopped program.
    pub(crate) fn job_control(self) -> Self {
        self.shell("bash", &["-m"])
    }

    /// Uses another shell.
    pub(crate) fn shell(mut self, shell: &str, options: &[&str]) -> Self {
        let options = options.iter().map(|&option| option.to_owned()).collect();
        self.shell = (shell.to_owned(), options);
        self
    }

    pub(crate) fn env(mut self, name: &str, value: &str) -> Self {
        self.env.push((name.to_owned(), value.to_owned()));
        self
    }

    pub(crate) fn arg(mut self, argument: &str) -> Self {
        self.arguments.push(argument.to_owned());
        self
    }

    /// Starts a debug build with an injected fault.
    pub(crate) fn start_with_fault(self, fault: &str) -> Self {
        self.env("RETRYSCOPE_FAULT", fault).start()
    }

    /// Starts the program and waits until it has drawn something.
    pub(crate) fn start(self) -> Self {
        let mut session = self.spawn();
        let shell = session.child.as_ref().and_then(|shell| shell.process_id()).expect("a process");
        // Wait for the complete frame, because tests compare later screens with it.
        wait_for("the program's first frame", || session.count(FRAME_END) > 0 || session.status().is_some());
        assert!(session.count(FRAME_END) > 0, "the program ended before its first frame:\n{}", session.screen());
        session.program = find_program(i32::try_from(shell).expect("a process id"));
        assert!(session.lock().terminal.screen().hide_cursor());
        assert!(session.lock().terminal.screen().bracketed_paste());
        assert_ne!(session.mode(), session.mode_before, "raw mode is on");
        session.skip_opening();
        session
    }

    /// Shows the opening page finished, so that tests can compare its frames. Home finishes it, and F5 forgets
    /// that jump.
    fn skip_opening(&mut self) {
        let is_playing =
            |session: &Self| session.title_bar().contains(" 1/27 ") && !session.screen().contains("2 charges");
        if is_playing(self) {
            self.send(b"\x1b[H");
            wait_for("the finished page", || !is_playing(self) && self.count(FRAME) == self.count(FRAME_END));
            // Until F5 has been handled, the key bar offers to undo the jump.
            self.send(b"\x1b[15~");
            self.wait_until_read();
            wait_for("the usual key bar", || {
                !self.screen().contains("Esc back") && self.count(FRAME) == self.count(FRAME_END)
            });
        }
    }

    /// Starts the program.
    pub(crate) fn spawn(mut self) -> Self {
        // Status 147 (128 + SIGSTOP) means that the program was stopped.
        let script = format!(
            "{} \"$0\" \"$@\"; left=$?; while [ $left = 147 ]; do read -r line; fg >/dev/null; left=$?; done
             echo '{STATUS_PREFIX}'$left.; read -r line",
            self.prelude
        );
        let mut command = CommandBuilder::new(&self.shell.0);
        command.args(&self.shell.1);
        command.args(["-c", &script, support::PROGRAM]);
        command.args(&self.arguments);
        command.env("TERM", "xterm-256color");
        command.env("RUST_BACKTRACE", "0");
        command.env_remove("NO_COLOR");
        command.env_remove("XTERM_VERSION");
        for (name, value) in &self.env {
            command.env(name, value);
        }
        self.start_reader();
        let slave = self.slave.as_ref().expect("a terminal");
        self.child = Some(slave.spawn_command(command).expect("a shell"));
        self
    }

    /// Feeds the program's output to the emulator on a background thread.
    fn start_reader(&self) {
        let master = self.master.as_ref().expect("an open window");
        let mut reader = master.try_clone_reader().expect("a reader");
        let received = Arc::clone(&self.received);
        let pause_reading = Arc::clone(&self.pause_reading);
        let is_closing = Arc::clone(&self.is_closing);
        thread::spawn(move || {
            let mut buffer = [0; 4096];
            while !is_closing.load(Ordering::SeqCst) {
                if pause_reading.load(Ordering::SeqCst) {
                    thread::sleep(Duration::from_millis(5));
                    continue;
                }
                let Ok(count @ 1..) = reader.read(&mut buffer) else {
                    return;
                };
                received.lock().unwrap_or_else(PoisonError::into_inner).feed(&buffer[..count]);
            }
        });
    }

    pub(crate) fn send(&mut self, keys: &[u8]) {
        let keyboard = self.keyboard.as_mut().expect("an open window");
        keyboard.write_all(keys).expect("to send the keys");
    }

    /// Presses `q`, and answers the question that follows.
    pub(crate) fn quit_and_confirm(&mut self) {
        self.send(b"q");
        wait_for("the question", || self.screen().split_whitespace().collect::<String>().contains("Pressqagain"));
        // After some shorter gaps the key counts as held, and after no longer one.
        thread::sleep(Duration::from_millis(700));
        self.send(b"q");
    }

    /// Writes to the program's terminal, as another process might.
    pub(crate) fn print_stray_output(&self, bytes: &[u8]) {
        fs::write(format!("/proc/{}/fd/1", self.program), bytes).expect("its terminal");
    }

    /// Waits until the program has read all pending input.
    pub(crate) fn wait_until_read(&self) {
        let terminal = fs::File::open(format!("/proc/{}/fd/0", self.program)).expect("its terminal");
        wait_for("the keys to be read", || rustix::io::ioctl_fionread(&terminal).expect("a terminal") == 0);
    }

    pub(crate) fn signal(&self, signal: Signal) {
        kill_process(pid(self.program), signal).expect("the signal to be sent");
    }

    pub(crate) fn pause_reading(&self, is_paused: bool) {
        self.pause_reading.store(is_paused, Ordering::SeqCst);
    }

    /// Stops reading, and makes the program draw until a write blocks.
    pub(crate) fn fill_terminal(&self) {
        self.pause_reading(true);
        wait_for("a write to block", || {
            let before = self.written();
            for columns in [200, 150] {
                self.resize(columns, 50);
                thread::sleep(Duration::from_millis(30));
            }
            self.written() == before
        });
    }

    /// Suspends the terminal's output, as flow control does. Discarding that output then makes no room for more.
    pub(crate) fn stop_output(&self) {
        let terminal = fs::File::open(format!("/proc/{}/fd/1", self.program)).expect("its terminal");
        rustix::termios::tcflow(&terminal, rustix::termios::Action::OOff).expect("a terminal");
    }

    pub(crate) fn resize(&self, columns: u16, rows: u16) {
        // The emulator panics at tiny sizes and uses too much memory at huge ones.
        let width = columns.clamp(80, 500).try_into().expect("a column");
        let height = rows.clamp(24, 200).try_into().expect("a row");
        self.lock().terminal_mut().screen_mut().set_size(height, width);
        let master = self.master.as_ref().expect("an open window");
        master.resize(size(columns, rows)).expect("a resize");
    }

    /// Simulates output from another program.
    pub(crate) fn write_foreign_output(&self, text: &str) {
        self.lock().terminal_mut().process(text.as_bytes());
    }

    /// Closes the terminal and returns the program's process ID.
    pub(crate) fn close_terminal(&mut self) -> i32 {
        self.is_closing.store(true, Ordering::SeqCst);
        // Cause some output, because the reader may be blocked.
        self.send(RIGHT);
        wait_for("the reader to end", || Arc::strong_count(&self.is_closing) == 1);
        // Dropping the writer sends end-of-file.
        self.keyboard = None;
        self.slave = None;
        self.master = None;
        self.program
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, Output> {
        self.received.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The screen's text without trailing spaces.
    pub(crate) fn screen(&self) -> String {
        self.lock().text()
    }

    pub(crate) fn received(&self) -> usize {
        self.lock().bytes.len()
    }

    pub(crate) fn count(&self, sequence: &[u8]) -> usize {
        let bytes = &self.lock().bytes;
        bytes.windows(sequence.len()).filter(|window| *window == sequence).count()
    }

    /// The rows that `ESC # 3` or `ESC # 4` has doubled and `ESC # 5` has not reset, each with that digit.
    pub(crate) fn doubled_rows(&self) -> Vec<(u16, char)> {
        let output = self.lock();
        let (rows, columns) = output.terminal.screen().size();
        // The emulator ignores these sequences, but knows the cursor's row at each.
        let mut terminal = vt100::Parser::new(rows, columns, 0);
        let mut doubled = BTreeMap::new();
        for (index, part) in String::from_utf8_lossy(&output.bytes[..output.shown]).split("\x1b#").enumerate() {
            let (size, text) =
                if index == 0 { (None, part) } else { (part.chars().next(), part.get(1..).unwrap_or("")) };
            let (row, _) = terminal.screen().cursor_position();
            match size {
                Some(half @ ('3' | '4')) => doubled.insert(row, half),
                _ => doubled.remove(&row),
            };
            terminal.process(text.as_bytes());
        }
        doubled.into_iter().collect()
    }

    pub(crate) fn attributes(&self) -> TextAttributes {
        let received = self.lock();
        let screen = received.terminal.screen();
        let (rows, columns) = screen.size();
        let mut attributes = TextAttributes { bold: false, inverse: false, colours: false };
        for (row, column) in (0..rows.get()).flat_map(|row| (0..columns.get()).map(move |c| (row, c))) {
            let Some(cell) = screen.cell(row, column) else {
                continue;
            };
            attributes.bold |= cell.bold();
            attributes.inverse |= cell.inverse();
            attributes.colours |= cell.fgcolor() != vt100::Color::Default;
            attributes.colours |= cell.bgcolor() != vt100::Color::Default;
        }
        attributes
    }

    /// The terminal's mode, as text to compare.
    pub(crate) fn mode(&self) -> String {
        let master = self.master.as_ref().expect("an open window");
        debug(&master.get_termios().expect("the terminal's mode"))
    }

    /// The exit status that the shell shows, once it does.
    pub(crate) fn status(&self) -> Option<u8> {
        let screen = self.screen();
        let (_, rest) = screen.split_once(STATUS_PREFIX)?;
        rest.split_once('.')?.0.parse().ok()
    }

    pub(crate) fn state(&self) -> Option<char> {
        stat(self.program)?.first()?.chars().next()
    }

    /// Processor time spent, in ticks of 10 ms.
    pub(crate) fn cpu_ticks(&self) -> u64 {
        super::process::cpu_ticks(self.program)
    }

    /// How often the event loop's thread has blocked.
    pub(crate) fn context_switches(&self) -> String {
        let threads = fs::read_dir(format!("/proc/{}/task", self.program)).expect("a running program");
        let mut statuses = threads.flatten().filter_map(|thread| fs::read_to_string(thread.path().join("status")).ok());
        let status = statuses.find(|status| status.starts_with("Name:\tprogram\n")).expect("the program's thread");
        status.lines().find(|line| line.starts_with("voluntary_ctxt_switches")).expect("a counter").to_owned()
    }

    pub(crate) fn title_bar(&self) -> String {
        self.screen().lines().next().unwrap_or_default().to_owned()
    }

    /// Bytes that the program has request to write.
    pub(crate) fn written(&self) -> String {
        let io = fs::read_to_string(format!("/proc/{}/io", self.program)).expect("a program");
        let line = io.lines().find(|line| line.starts_with("wchar"));
        line.expect("a counter").to_owned()
    }

    /// Steps the lesson's clock back and waits for the redraw, which proves that earlier input was handled. Unlike a
    /// page turn, this draws exactly one frame.
    pub(crate) fn step(&mut self) {
        let before = self.screen();
        self.send(b"<");
        self.wait_for_change(&before);
    }

    pub(crate) fn wait_for_change(&self, before: &str) {
        wait_for("the screen to change", || self.screen() != before);
    }

    pub(crate) fn wait_for_full_frame(&self) {
        wait_for("the last row to be painted", || {
            let received = self.lock();
            let screen = received.terminal.screen();
            let columns = screen.size().1.get();
            let last = screen.rows(0, columns).last();
            screen.alternate_screen() && last.is_some_and(|row| !row.trim().is_empty())
        });
    }

    pub(crate) fn wait_until_suspended(&self) {
        wait_for("it to stop", || self.state() == Some('T'));
        wait_for("the terminal", || !self.lock().terminal.screen().alternate_screen());
        self.assert_restored();
    }

    pub(crate) fn resume(&mut self) {
        self.send(b"\r");
    }

    pub(crate) fn assert_exit(&self, status: u8) {
        self.assert_exit_and_restores(status, 1);
    }

    pub(crate) fn assert_exit_and_restores(&self, status: u8, restores: usize) {
        wait_for("its exit status", || self.status().is_some());
        assert_eq!(self.status(), Some(status), "{}", self.screen());
        self.assert_restored();
        let times = self.count(LEAVES_ALTERNATE_SCREEN);
        assert_eq!(times, restores, "times restored");
        assert!(self.count(b"\x1b[?1007l") >= restores, "the wheel sends no arrows");
        assert_eq!(self.count(b"\x1b[?1007r"), restores, "times that the wheel's mode is restored");
    }

    pub(crate) fn assert_restored(&self) {
        let received = self.lock();
        let screen = received.terminal.screen();
        assert!(!screen.alternate_screen(), "the alternate screen is left");
        assert!(!screen.hide_cursor(), "the cursor is shown");
        assert_eq!(screen.mouse_protocol_mode(), vt100::MouseProtocolMode::None);
        assert!(!screen.bracketed_paste(), "bracketed paste is off");
        assert_eq!(self.mode(), self.mode_before, "raw mode is off");
    }

    /// Waits for the lab's address to appear, and returns it.
    pub(crate) fn lab_address(&self) -> String {
        let address = || self.screen().split_once("The lab serves on http://").map(|(_, rest)| rest.to_owned());
        wait_for("the address", || address().is_some());
        address().unwrap_or_default().split_whitespace().next().unwrap_or_default().to_owned()
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        if self.program > 0 {
            let _ = kill_process(pid(self.program), Signal::KILL);
        }
        if let Some(child) = &mut self.child {
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}

fn size(cols: u16, rows: u16) -> PtySize {
    PtySize { rows, cols, pixel_width: 0, pixel_height: 0 }
}

fn debug(value: &impl Debug) -> String {
    format!("{value:?}")
}

/// Waits for the program to exit by itself. Its last-resort shutdown timeout, 15 s, must not be the cause.
pub(crate) fn assert_exits(process: i32) {
    let start = Instant::now();
    wait_for("the program to exit", || is_gone(process));
    assert!(start.elapsed() < Duration::from_secs(14), "only the shutdown timeout ended it");
}

pub(crate) fn wait_for(what: &str, mut condition: impl FnMut() -> bool) {
    let start = Instant::now();
    while !condition() {
        assert!(start.elapsed() < TIMEOUT, "timed out waiting for {what}");
        thread::sleep(Duration::from_millis(5));
    }
}

/// Checks all cases at once. Each spends most of its time waiting for the program.
pub(crate) fn each_at_once<T: Send>(cases: impl IntoIterator<Item = T>, check: impl Fn(T) + Sync) {
    thread::scope(|scope| {
        for case in cases {
            scope.spawn(|| check(case));
        }
    });
}
