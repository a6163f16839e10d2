//! Two machines, two clocks. What the service wrote down is moved where a request would else arrive before it was sent;
//! and that is told.

use super::observed;
use super::task::{Call, Task};
use crate::model::Span;

/// Moves the service's times by what its clock must have been off.
pub(super) fn agree(task: &mut Task) {
    let ns = |time: u64| i128::from(time);
    let pairs =
        || task.calls.iter().filter(|call| call.by_client).flat_map(|call| call.served.iter().map(move |s| (call, s)));
    // A request arrives no sooner than it is sent, and what was heard was answered before.
    let soonest = pairs().map(|(call, served)| ns(call.sent) - ns(served.from)).max();
    let latest = pairs().filter_map(|(call, served)| Some(ns(heard(call)?) - ns(served.to?))).min();
    let Some(soonest) = soonest else { return };
    let off = match latest {
        _ if soonest <= 0 && latest.is_none_or(|latest| latest >= 0) => return,
        // As long there as back: the middle.
        Some(latest) if latest >= soonest => i128::midpoint(soonest, latest),
        _ => soonest,
    };
    for served in task.calls.iter_mut().flat_map(|call| &mut call.served) {
        let moved = |time: u64| u64::try_from(ns(time) + off).unwrap_or_default();
        served.from = moved(served.from);
        served.to = served.to.map(moved);
        served.effects.iter_mut().for_each(|at| *at = moved(*at));
    }
    let human = |ns: i128| Span::ms(u64::try_from(ns.unsigned_abs().div_ceil(1_000_000)).unwrap_or(u64::MAX)).human();
    let by = human(off);
    let way = if off > 0 { "behind" } else { "ahead of" };
    task.note(format!(
        "The service's clock was {way} the client's: a request arrived before it was sent, or an answer came before it \
         left. Its times are moved by {by}; the true order of what lies as close as that is not known."
    ));
    if let Some(latest) = latest.filter(|latest| *latest < soonest) {
        let rest = human(soonest - latest);
        task.note(format!(
            "No one shift makes both clocks agree; {rest} remain. Answers are drawn when they arrived, at the latest."
        ));
    }
}

/// When the client heard the one answer to a call.
fn heard(call: &Call) -> Option<u64> {
    let (by, at, _) = observed::heard(call)?;
    (by.is_some() && call.served.len() == 1).then_some(at)
}
