//! Events, a line each, for everything that writes neither traces nor HAR: `docs/import.md` has the form.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value};
use strum::EnumString;

use super::item::{Item, wrong};
use super::moment::{FORM, LATEST, millis, rfc3339};
use super::task::{Call, Effects, End, Form, Served, Task, how_many};
use crate::model::Text;
use crate::model::json::Error;
use crate::trace::Report;

/// The names that a line may have. Others are skipped: a log says more than we ask for.
pub(super) const NAMES: [&str; 9] = ["event", "at", "call", "task", "key", "args", "status", "replayed", "report"];

#[derive(Clone, Copy, Debug, PartialEq, Eq, EnumString)]
#[strum(serialize_all = "kebab-case")]
enum What {
    Sent,
    Received,
    Effect,
    Replied,
    /// The answer reaches the client.
    Answered,
    TimedOut,
    Broke,
    /// The client says what it came to.
    Reported,
}

#[derive(Clone, Debug)]
pub(super) struct Line {
    what: What,
    /// Nanoseconds.
    at: u64,
    call: String,
    task: String,
    key: String,
    pub(super) args: Map<String, Value>,
    status: Option<u16>,
    replayed: bool,
    report: Option<Report>,
}

impl Line {
    pub(super) fn of(mut line: Item) -> Result<Self, Error> {
        let event = line.text("event")?;
        let said = line.text("report")?;
        let allowed = "sent, received, effect, replied, answered, timed-out, broke or reported";
        let what = event.parse().map_err(|_| wrong("event", &event.into(), allowed))?;
        let report = said.split(':').next().and_then(Report::named);
        if what == What::Reported && report.is_none() {
            return Err(wrong("report", &said.into(), "completed, failed or unknown"));
        }
        let at = match line.take("at") {
            Some(Value::String(text)) => rfc3339(&text),
            at => millis(&at.unwrap_or_default()),
        };
        let at = at.filter(|at| *at <= LATEST).ok_or_else(|| {
            Error::at_path("at", format!("found none that can be read, allowed: milliseconds, or {FORM}"))
        })?;
        let call = match what {
            What::Reported => line.text("call")?,
            _ => line.needed("call", "the same text or number for all that happens to one call")?,
        };
        let status = line.whole("status")?.map(|status| u16::try_from(status).unwrap_or_default());
        if status.is_some_and(|status| !(100..=599).contains(&status)) {
            return Err(Error::at_path("status", "found something else, allowed: 100 to 599"));
        }
        let replayed = line.take("replayed").map_or(Some(false), |replayed| replayed.as_bool());
        Ok(Self {
            what,
            at,
            call,
            task: line.text("task")?,
            key: line.text("key")?,
            args: line.object("args")?.into_members(),
            status,
            replayed: replayed
                .ok_or_else(|| Error::at_path("replayed", "found something else, allowed: true or false"))?,
            report,
        })
    }

    /// How many bytes of text it holds besides its arguments.
    pub(super) fn texts(&self) -> usize {
        self.call.len() + self.task.len() + self.key.len()
    }
}

/// The task that is asked for, or one that took effect more than once, or else the one with the most calls.
pub(super) fn task<'a>(lines: &'a [Line], asked: Option<&str>) -> Result<Task, String> {
    let has_task = |line: &&Line| !line.task.is_empty();
    let of_calls = lines.iter().rev().filter(has_task).filter(|line| !line.call.is_empty());
    let by_call: BTreeMap<&str, &str> = of_calls.map(|line| (&*line.call, &*line.task)).collect();
    let names: BTreeSet<&str> = lines.iter().filter(has_task).map(|line| &*line.task).collect();
    // The effects and calls of each, and where it begins; and those at work.
    let mut tasks: BTreeMap<&str, (usize, usize, usize)> = BTreeMap::new();
    let mut at_work = BTreeSet::new();
    let task_of = |(n, line): (usize, &'a Line)| {
        // A line that names no task belongs to that of its call, else to the only one there is; a report to the one at work.
        let task = match by_call.get(&*line.call) {
            _ if !line.task.is_empty() => &*line.task,
            Some(task) => task,
            None if names.len() < 2 => names.first().copied().unwrap_or_default(),
            None if !line.call.is_empty() => "",
            None if at_work.len() == 1 => at_work.first().copied()?,
            None => return None,
        };
        match line.what {
            What::Sent => at_work.insert(task),
            What::Reported => at_work.remove(task),
            _ => false,
        };
        let (effects, calls, _) = tasks.entry(task).or_insert((0, 0, usize::MAX - n));
        *effects += usize::from(line.what == What::Effect);
        *calls += usize::from(line.what == What::Sent);
        Some(task)
    };
    let of: Vec<Option<&str>> = lines.iter().enumerate().map(task_of).collect();
    let meant = tasks.iter().filter(|(name, _)| asked.is_none_or(|asked| **name == asked));
    // Among equals the first.
    let Some((name, _)) = meant.max_by_key(|(_, (effects, calls, begins))| (*effects > 1, calls, begins)) else {
        return Err("found no task of that name, allowed: one that stands in the file".to_owned());
    };
    let what = if name.is_empty() { "calls" } else { name };
    let mut task = Task::new(Form::Lines, what, Effects::FromAnswers);
    let mut places = BTreeMap::new();
    let mut own: Vec<&Line> =
        lines.iter().zip(&of).filter(|(_, of)| **of == Some(name)).map(|(line, _)| line).collect();
    // What the client heard comes last: where it does not say what that was, the service may.
    own.sort_by_key(|line| (line.what == What::Answered, line.at));
    for line in own {
        task.take(&mut places, line);
    }
    if name.is_empty() {
        task.calls.sort_by_key(|call| call.sent);
        task.part_by_content();
        if task.calls.iter().rev().skip(1).any(Call::succeeded) {
            task.note("No line names a task. These calls are taken for one, though some came after a success.");
        }
    }
    if task.calls.is_empty() {
        return Err("found no call in it, allowed: at least one event sent or received".to_owned());
    }
    if tasks.len() > 1 {
        let which = if name.is_empty() { Text::new("the one without a name") } else { Text::new(name) };
        let note = format!("The file holds {} tasks; this is {which}. --trace names another.", tasks.len());
        task.note(note);
    }
    let reports = of.iter().filter(|of| of.is_none()).count();
    task.notes.extend(how_many(reports, "Reports of which nothing says whose they are", "They are left out."));
    Ok(task)
}

impl Task {
    /// Takes in a line. `places`: where the calls stand, by what the lines call them.
    fn take<'a>(&mut self, places: &mut BTreeMap<&'a str, usize>, line: &'a Line) {
        let at = line.at;
        if line.what == What::Reported {
            self.report = line.report.map(|said| (at, said));
            return;
        }
        let place = *places.entry(&line.call).or_insert(self.calls.len());
        if place == self.calls.len() {
            self.calls.push(Call { sent: at, ..Call::default() });
        }
        let call = &mut self.calls[place];
        call.learn_key(&line.key);
        if call.args.is_empty() {
            call.args.clone_from(&line.args);
        }
        if line.what == What::Received || (matches!(line.what, What::Effect | What::Replied) && call.served.is_empty())
        {
            call.served.push(Served { from: at, ..Served::default() });
        }
        match (line.what, call.served.last_mut()) {
            (What::Sent, _) => (call.sent, call.by_client) = (at, true),
            (What::Effect, Some(served)) => {
                self.effects = Effects::Seen;
                served.effects.push(at);
            }
            (What::Replied, Some(served)) => {
                (served.to, served.status, served.replayed) = (Some(at), line.status, line.replayed);
            }
            (What::Answered, served) => {
                let status = line.status.or(served.and_then(|served| served.status)).unwrap_or(200);
                // Whoever had given up by then did not hear it.
                match call.gave_up() {
                    Some(end) if end < at => call.late = Some((at, status)),
                    _ => call.end = Some((at, End::Answered(status))),
                }
            }
            (What::TimedOut, _) => call.end = Some((at, End::TimedOut)),
            (What::Broke, _) => call.end = Some((at, End::Broke)),
            (What::Received | What::Effect | What::Replied | What::Reported, _) => {}
        }
    }
}
