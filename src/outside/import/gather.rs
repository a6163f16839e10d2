//! From what was kept to one task: its calls, what the service did for each, and what cannot be known.

use super::conventions::{Asked, Kept};
use super::observed::heard;
use super::task::{Call, Effects, End, Form, Found, Served, Task, how_many, is_success};
use super::{clocks, lines, spans};
use crate::model::number::counted;

/// Within this a redirect is followed, in nanoseconds.
const AT_ONCE_NS: u64 = 500_000_000;

pub fn gather(kept: &Kept) -> Result<Task, String> {
    let form = kept.form.unwrap_or(Form::Otlp);
    let mut task = match form {
        Form::Lines => lines::task(&kept.lines, kept.asked.trace.as_deref())?,
        _ => spans::task(kept, form)?,
    };
    task.calls.sort_by_key(|call| call.sent);
    follow_redirects(&mut task);
    clocks::agree(&mut task);
    part_resends(&mut task);
    see_effects(&mut task, &kept.asked);
    note_unknowns(&mut task);
    if kept.is_torn {
        task.note(
            "The file breaks off in the middle of its last line, which is left out: what came after is not in it.",
        );
    }
    if kept.left_out {
        task.note(
            "The file holds more spans than are kept; some that may have belonged to this were left out. \
             --match and --trace say which are meant.",
        );
    }
    Ok(task)
}

/// Whoever is sent elsewhere goes there at once: both are one call. What comes later is a retry.
fn follow_redirects(task: &mut Task) {
    let is_redirect = |status| matches!(status, Some(301 | 302 | 307 | 308));
    let mut followed = task.calls.len();
    // One span of the client may stand for all of it.
    for call in &mut task.calls {
        let mut left = call.served.len();
        followed += left;
        call.served.retain(|served| {
            left -= 1;
            left == 0 || !is_redirect(served.status) || !served.effects.is_empty()
        });
        followed -= call.served.len();
    }
    task.calls.dedup_by(|next, call| {
        let end = call.over().filter(|_| is_redirect(call.status()));
        let is_followed = end.is_some_and(|at| next.by_client && (at..at + AT_ONCE_NS).contains(&next.sent));
        if is_followed {
            (call.end, call.served) = (next.end.take(), std::mem::take(&mut next.served));
        }
        is_followed
    });
    followed -= task.calls.len();
    task.notes.extend(how_many(
        followed,
        "Redirects that were followed",
        "Each is one call with that which it led to.",
    ));
}

/// What came to the service more than once for one HTTP call was sent more than once beneath the client, whose span stands
/// for all of it.
fn part_resends(task: &mut Task) {
    let before = task.calls.len();
    task.calls = std::mem::take(&mut task.calls).into_iter().flat_map(parts).collect();
    task.calls.sort_by_key(|call| call.sent);
    task.notes.extend(how_many(
        task.calls.len() - before,
        "Requests that came to the service again for the same call",
        "They are taken for sent again beneath the client, by its HTTP library or a proxy.",
    ));
}

/// A call for each request that was sent for it. Each is taken to have been on its way for as long as the first.
fn parts(mut call: Call) -> Vec<Call> {
    if call.served.len() < 2 || !call.served.iter().all(|served| served.direct) {
        return vec![call];
    }
    let way = call.served[0].from.saturating_sub(call.sent);
    let mut parts: Vec<Call> = Vec::new();
    for served in std::mem::take(&mut call.served) {
        let from = served.from;
        let mut next = Call { served: vec![served], ..call.clone() };
        if let Some(last) = parts.last_mut() {
            let Served { to, status, .. } = last.served[0];
            let refused = status.filter(|status| matches!(status, 429 | 500..)).zip(to).filter(|(_, to)| *to <= from);
            next.sent = from.saturating_sub(way).max(refused.map_or(last.sent, |(_, to)| to));
            next.resent = true;
            last.end = Some(refused.map_or((next.sent, End::TimedOut), |(status, to)| (to, End::Answered(status))));
        }
        parts.push(next);
    }
    parts
}

/// Where no effect stands in the file, what the service says counts, or what the client heard of that. A success without an
/// effect of its own is taken for a repeat where its key is that of another and effects are written down, and only there: who
/// ignores keys answers both alike.
fn see_effects(task: &mut Task, asked: &Asked) {
    if task.calls.iter().all(|call| call.served.is_empty()) {
        task.effects = Effects::NotSeen;
        task.note("Only the client's side is in the file. What the service did, and how often, is not known.");
        return;
    }
    let are_seen = task.effects == Effects::Seen;
    if !are_seen && !asked.effects.is_empty() {
        task.note("No span in the file is what --effect names.");
    }
    let open = leave_out_lesser_writes(task);
    let mut unsure = open;
    let effects = |call: &Call| vec![call.key.clone(); call.effects()];
    let mut done: Vec<Option<String>> = task.calls.iter().flat_map(effects).collect();
    let mut presumed = 0;
    let mut repeats = 0;
    for call in &mut task.calls {
        let heard = heard(call);
        let nothing_seen = |served: &Served| served.effects.is_empty() && served.writes + served.open == 0;
        for (n, served) in call.served.iter_mut().enumerate().filter(|(_, served)| nothing_seen(served)) {
            let said = served.status.or(heard.filter(|(by, ..)| *by == Some(n)).and_then(|(.., status)| status));
            let shares_key = call.key.is_some() && done.contains(&call.key);
            match said.map(is_success) {
                Some(true) if served.replayed => repeats += 1,
                Some(true) if are_seen && shares_key => {
                    served.replayed = true;
                    presumed += 1;
                }
                Some(true) if !are_seen && !shares_key => {
                    served.effects.push(served.to.unwrap_or(served.from));
                    done.push(call.key.clone());
                }
                Some(false) => {}
                None if are_seen => {}
                _ => unsure += 1,
            }
        }
    }
    if are_seen {
        if done.is_empty() {
            // Effects of others were seen, and none of this: it had none.
            unsure = open;
        }
    } else {
        task.effects = Effects::FromAnswers;
        task.note(
            "The file tells of no effect of these calls. Each answer by which the service says that it succeeded counts as one; \
             --effect says which spans are effects.",
        );
    }
    if done.is_empty() {
        // What they were answered with was made before the file begins.
        unsure += repeats;
    }
    if unsure > 0 {
        // One more or less is all the difference, but where there are too many anyway.
        task.effects = match done.len() {
            0 => Effects::NotSeen,
            1 => Effects::SomeSeen,
            _ => task.effects,
        };
        let requests = counted(unsure, "request");
        task.note(format!(
            "Whether {requests} had an effect is not in the file, nor whether the service knew a repeat. There may be more \
             effects."
        ));
    }
    task.notes.extend(how_many(
        presumed,
        "Requests that share the key of a success",
        "They are taken for repeats that the service recognised; whether it did is not in the file.",
    ));
}

/// Who knows a repeat may write that down, or that it was asked: less than for another is no effect, or may be none; and who
/// fails may take back what was written. Of how many nobody knows.
fn leave_out_lesser_writes(task: &mut Task) -> usize {
    let served = task.calls.iter().flat_map(|call| &call.served);
    let most = served.map(|served| served.writes).max().unwrap_or_default();
    let mut unsure = 0;
    let mut open = 0;
    for served in task.calls.iter_mut().flat_map(|call| &mut call.served) {
        if served.replayed && served.writes > 0 {
            served.effects.clear();
            (served.writes, served.open) = (0, 0);
        } else if served.open > 0 {
            open += 1;
        } else if (1..most).contains(&served.writes) {
            served.effects.clear();
            unsure += 1;
        }
    }
    let kept = "Whether that was rolled back is not in the file.";
    task.notes.extend(how_many(open, "Requests that failed after something was written", kept));
    let what = "--effect says which writes are the effect.";
    task.notes.extend(how_many(unsure, "Requests for which less was written than for another", what));
    unsure + open
}

fn note_unknowns(task: &mut Task) {
    let (ended, served): (Vec<&Call>, Vec<&Call>) =
        task.calls.iter().filter(|call| !call.by_client).partition(|call| call.end.is_some());
    let ended = ended.len();
    let served = served.len();
    if served == task.calls.len() {
        task.note(
            "Only the service's side is in the file. When requests were sent, and what the client saw, is not known.",
        );
    } else if served > 0 {
        let requests = counted(served, "request");
        task.note(format!(
            "No call in the file belongs to {requests} at the service. When that was sent is not known."
        ));
    }
    if ended > 0 {
        task.note(format!("The client's end of {} is in the file, but not when it was sent.", counted(ended, "call")));
    }
    let count = |is: fn(&Call) -> bool| task.calls.iter().filter(|call| is(call)).count();
    let unheard = if task.effects == Effects::NotSeen { 0 } else { count(|call| call.served.is_empty()) };
    let hidden = count(Call::has_unknown_key);
    let open = count(|call| call.by_client && call.end.is_none());
    let lost = "They were lost, or what it did for them was not recorded.";
    task.notes.extend(how_many(unheard, "Calls that were not seen at the service", lost));
    task.notes.extend(how_many(hidden, "Calls of which the file hides the key", "Whether they share it is not known."));
    if open > 0 {
        task.note(format!("How {open} of the calls ended is not in the file."));
    }
    if task.report.is_none() {
        task.note("What the client reported in the end is not in the file.");
    }
    let reads = task.reads.iter().filter(|look| look.found == Found::Unknown).count();
    if reads > 0 {
        let reads = counted(reads, "read");
        let why = "perhaps to see what became of a call. What it found is not in the file.";
        task.note(format!("While it was at work the client made {reads}, {why}"));
    }
}
