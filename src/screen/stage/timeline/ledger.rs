//! The Ledger lane: how many effects there are, in the task's own words.

use retryscope_core::internal::steps::{self, StepKind};

use super::bars::Bar;
use crate::model::Time;
use crate::stage::scene::Scene;
use crate::theme::StyleRole;
use crate::trace::world::{Charge, Gap};
use crate::trace::{Belief, Payload, Response, Snapshot, Trace, Verdict};

const UNNOTICED: &str = "(the agent does not know)";

/// One bar for each count so far. The last is green only if the run `is_settled`.
pub(super) fn bars(scene: &Scene<'_>, is_settled: bool) -> Vec<Bar> {
    let Scene { trace, ref world, .. } = *scene;
    let charges = &world.ledger[world.ledger.len() - world.charged()..];
    let mut bars = vec![bar(scene, Time::ZERO, StyleRole::Dim, 0)];
    let mut role = StyleRole::Text;
    for (count, charge) in (1..).zip(charges) {
        if charge.nth > 1 {
            role = StyleRole::Bad;
        }
        if role == StyleRole::Bad || !scene.beliefs || !is_unnoticed(trace, charge) {
            bars.push(bar(scene, charge.at, role, count));
            continue;
        }

        bars.push(Bar { remark: Some(UNNOTICED), ..bar(scene, charge.at, StyleRole::Unseen, count) });
        if let Some(noticed_at) = noticed_at(trace, charge, scene.settled())
            && charges.get(count).is_none_or(|next| noticed_at < next.at)
        {
            bars.push(bar(scene, noticed_at, role, count));
        }
    }

    let is_certain = trace.unknown_verdict_reason().is_none() && scene.caveat().is_none();
    if is_certain && world.charged_each().iter().any(|count| scene.wrong(*count) == Some(Verdict::Missing)) {
        bars.push(Bar::new(trace.end(), StyleRole::Bad, &[Verdict::Missing.word()]));
    }
    if let Some(last) = bars.last_mut()
        && last.role == StyleRole::Text
        && is_settled
        && is_certain
    {
        last.role = StyleRole::Good;
    }
    bars
}

fn bar(scene: &Scene<'_>, from: Time, role: StyleRole, count: usize) -> Bar {
    let effect = scene.trace.scenario().task.effect();
    let counted = effect.counted(count);
    let has_earlier_entries = scene.world.ledger.len() > scene.world.charged();
    match (scene.trace.knows_ledger(), count) {
        (true, 0) if has_earlier_entries => Bar::new(from, role, &[&format!("no new {}", effect.noun)]),
        (true, 0) => Bar::new(from, role, &[&counted]),
        (true, _) => Bar::new(from, role, &[&counted, &count.to_string()]),
        (false, 0) => Bar::new(from, role, &["unknown"]),
        (false, _) => Bar::new(from, role, &[&format!("at least {counted}"), &format!("{count} or more")]),
    }
}

/// When a worker or a person in charge of an effect's operation first learns of it, if that is no later than `now`.
fn noticed_at(trace: &Trace, charge: &Charge, now: Time) -> Option<Time> {
    let workers = trace.agents().filter(|agent| trace.task_id_of(*agent) == trace.task_id_of(charge.agent));
    let beliefs = workers.flat_map(|agent| trace.beliefs(agent, now));
    let learned = beliefs.filter(|(since, (belief, _))| *since >= charge.at && *belief >= Belief::Done);
    let resolved = steps::decision(trace, charge.agent, now)
        .filter(|step| matches!(step.what, StepKind::PersonDecides { found: Some(_), is_accepted: true }));
    learned.map(|(since, _)| *since).chain(resolved.map(|step| step.at)).min()
}

/// Whether the agent does not know of an effect when it is made, and no response is about to tell it.
fn is_unnoticed(trace: &Trace, charge: &Charge) -> bool {
    let world = Snapshot::at(trace, charge.at);
    let is_announced = world.wire.iter().any(|in_flight| {
        let is_success = matches!(
            in_flight.message.payload,
            Payload::Response { to, answer: Response::Success { .. }, .. } if Some(to) == charge.request
        );
        is_success && in_flight.awaited && trace.is_on_time(&in_flight.message)
    });
    world.gap_of(charge.agent) == Gap::Unseen && !is_announced
}
