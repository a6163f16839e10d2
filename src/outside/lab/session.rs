//! A session of the lab without a screen: it serves, runs the client, tells what happens, and ends in order.

use std::ffi::OsString;
use std::io::{self, Read, Write};
use std::net::TcpStream;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use clap::Args;
use retryscope_platform::signals;

use super::Lab;
use super::child::{Child, Output};
use super::engine::Engine;
use super::plain::REPORT_IN_FRONT;
use super::result::LabResult;
use super::save::Save;
use crate::model::text::capital;
use crate::model::{Span, Text};

/// How often the lab looks at what has happened: soon enough for the eye.
pub const LOOK_EVERY: Duration = Duration::from_millis(15);

// When a session ends, and who its client is; nobody where clients come by themselves. What stands at a field is the help of
// its option.
#[derive(Args, Clone, Debug, Default)]
pub struct Terms {
    /// End after this time, such as 10s; with --faults, the most that a client may take each time
    #[arg(long = "for", value_name = "TIME")]
    pub within: Option<Span>,
    /// End once the client has reported
    #[arg(long)]
    pub until_report: bool,
    /// The client: a command that is run with the lab's address in `RETRYSCOPE_URL`, `STRIPE_API_BASE` and
    /// `RETRYSCOPE_MCP_URL`
    #[arg(last = true, value_name = "COMMAND")]
    pub client: Vec<OsString>,
}

/// How long a hard-pressed lab may take to hear a client out. One that is out of files would never do it.
const HEARD_WITHIN: Duration = Duration::from_secs(10);

/// Signals that end the program, taken down instead.
#[derive(Clone, Debug)]
pub struct Signals(Arc<AtomicUsize>);

impl Signals {
    /// Takes them down from now on. One that cannot be caught ends the program as ever.
    pub fn take_down() -> Self {
        Self(signals::record_termination())
    }

    /// Has the last of them come once more, for a screen that did not listen yet when it came.
    pub fn come_again(&self) {
        if let Ok(signal @ 1..) = i32::try_from(self.0.swap(0, Ordering::Relaxed)) {
            signals::raise(signal);
        }
    }

    /// The exit status of a program that the last of them ended; none where none has come.
    pub fn status(&self) -> Option<u8> {
        let number = u8::try_from(self.0.load(Ordering::Relaxed)).ok().filter(|number| *number > 0);
        number.map(|number| number.saturating_add(128))
    }
}

/// One run, from the start of its client to its end.
#[derive(Debug)]
pub struct Session {
    pub engine: Engine,
    pub url: String,
    /// What went wrong that no client can be told.
    pub trouble: Option<String>,
    /// Where its runs are saved as they go, up to the end.
    pub save: Option<Save>,
    terms: Terms,
    output: Output,
    child: Option<Child>,
    began: Instant,
    /// Where it is about to end, if the system gave a thread for that.
    closing: Option<io::Result<JoinHandle<LabResult>>>,
    /// Raised where its client is to have no time to end.
    hurry: Arc<AtomicBool>,
    /// What it came to, where it has ended.
    ended: Option<LabResult>,
}

impl Session {
    /// Starts the client, if there is one.
    pub fn start(lab: &Lab, terms: Terms, output: Output) -> Result<Self, String> {
        let mut session = Self { url: lab.url(), output, ..Self::without_client(lab.engine.clone(), terms) };
        session.start_client()?;
        Ok(session)
    }

    /// The same where nobody is started.
    pub(crate) fn without_client(engine: Engine, terms: Terms) -> Self {
        let url = String::new();
        let output = Output::Passed;
        let began = Instant::now();
        let hurry = Arc::default();
        let trouble = None;
        let save = None;
        let child = None;
        let closing = None;
        let ended = None;
        Self { engine, url, trouble, save, terms, output, child, began, closing, hurry, ended }
    }

    fn start_client(&mut self) -> Result<(), String> {
        if self.runs_client() {
            self.child = Some(Child::start(&self.terms.client, &self.url, self.output)?);
        }
        Ok(())
    }

    pub const fn runs_client(&self) -> bool {
        !self.terms.client.is_empty()
    }

    /// Begins anew with a fresh ledger, and the client once more.
    pub fn again(&mut self) {
        // One that still runs is ended at once: it is not to reach the fresh ledger.
        self.hurry.store(true, Ordering::Relaxed);
        if self.child.take().is_some() {
            hear_out(&self.url);
        }
        // Whoever ends it holds this until it has gone.
        while Arc::strong_count(&self.hurry) > 1 {
            thread::sleep(Duration::from_millis(1));
        }
        self.save();
        self.engine.begin_anew(None);
        (self.began, self.closing, self.ended, self.hurry) = (Instant::now(), None, None, Arc::default());
        // What was wrong with the record still is.
        self.trouble = self.start_client().err().or_else(|| self.trouble.take());
    }

    /// Whether it is ending by itself, or has: what it came to counts.
    pub const fn ends_in_order(&self) -> bool {
        self.closing.is_some() || self.ended.is_some()
    }

    /// Whether it has ended by itself: the client has, or has reported, or the time is over. Never waits for that.
    pub fn looks_over(&mut self) -> bool {
        if self.ended.is_none() && self.closing.is_none() && self.is_to_end() {
            self.closing = Some(self.close());
        }
        if self.closing.as_ref().is_some_and(|closing| closing.as_ref().map_or(true, JoinHandle::is_finished)) {
            self.end();
        }
        self.save();
        self.ended.is_some()
    }

    fn save(&mut self) {
        if let Some(trouble) = self.save.as_mut().and_then(|save| save.catch_up(&self.engine)) {
            self.trouble = Some(format!("{}.", capital(&trouble)));
        }
    }

    fn is_to_end(&mut self) -> bool {
        let within = self.terms.within.map(|within| Duration::from_millis(within.as_ms()));
        self.child.as_mut().is_some_and(|child| child.process.ended().is_some())
            || within.is_some_and(|within| self.began.elapsed() >= within)
            || (self.terms.until_report && has_reported(&self.engine))
    }

    /// Begins to end the client and the run, on a thread: a client has its time to end, and so has a service elsewhere.
    fn close(&mut self) -> io::Result<JoinHandle<LabResult>> {
        let engine = self.engine.clone();
        let run = self.engine.run();
        let hurry = Arc::clone(&self.hurry);
        let url = self.url.clone();
        // What came before its first request was the client's own start.
        let child = self.child.take();
        let wall = self.began.elapsed();
        let asked_for = self.engine.see(|_, now| now);
        thread::Builder::new().spawn(move || {
            let cut_off = child.is_some_and(|child| !hear_to_the_end(child, &engine, &url, &hurry));
            drop(hurry);
            engine.finish(run);
            LabResult::of(&engine, if cut_off { wall } else { Duration::from_millis(asked_for.as_ms()) }, cut_off)
        })
    }

    /// Ends it, the client and the run, and waits for that.
    pub fn end(&mut self) -> LabResult {
        if let Some(ended) = &self.ended {
            return ended.clone();
        }
        let closing = self.closing.take().unwrap_or_else(|| self.close());
        let ended = closing.ok().and_then(|closing| closing.join().ok()).unwrap_or_else(|| {
            self.engine.finish(self.engine.run());
            LabResult::of(&self.engine, self.began.elapsed(), false)
        });
        self.save();
        self.ended.insert(ended).clone()
    }

    /// The last line that the client has written, safe to show.
    pub fn client_says(&self) -> Option<Text> {
        self.child.as_ref().map(Child::says).filter(|line| !line.is_empty())
    }
}

fn has_reported(engine: &Engine) -> bool {
    engine.see(|live, _| live.report_so_far().is_some())
}

/// Ends a client, and takes down what it came to. Whether it had come to its end by itself, or had reported.
fn hear_to_the_end(mut child: Child, engine: &Engine, url: &str, hurry: &AtomicBool) -> bool {
    let status = child.process.ended();
    // It may have reported with its last breath.
    hear_out(url);
    let reported = has_reported(engine);
    match status {
        Some(status) if !reported => engine.report(child.report(status)),
        None if !reported => {
            engine.mind("The lab ended the client, which had not come to its end: it might have tried again.", false);
        }
        _ => {}
    }
    child.end(hurry);
    hear_out(url);
    reported || status.is_some()
}

/// Waits until the lab there has taken up all that a client which has gone had sent: it takes what comes in its order, and so
/// answers this last.
fn hear_out(url: &str) {
    let answer = TcpStream::connect(url.trim_start_matches("http://")).and_then(|mut lab| {
        lab.set_read_timeout(Some(HEARD_WITHIN))?;
        write!(lab, "HEAD {REPORT_IN_FRONT} HTTP/1.1\r\nhost: lab\r\nconnection: close\r\n\r\n")?;
        lab.read_to_end(&mut Vec::new())
    });
    // A lab that does not answer takes nothing up.
    _ = answer;
}

/// Follows a session to its end, or until its client `is_gone` or a signal comes; `look` is called again and again meanwhile.
pub fn follow(
    session: &mut Session,
    signals: &Signals,
    mut look: impl FnMut() -> io::Result<()>,
    is_gone: impl Fn() -> bool,
) -> io::Result<LabResult> {
    while !is_gone() && !session.looks_over() && signals.status().is_none() {
        look()?;
        thread::sleep(LOOK_EVERY);
    }
    if signals.status().is_some() {
        session.engine.hurry();
    }
    let result = session.end();
    look()?;
    Ok(result)
}
