//! One sentence for all the duplicates of a run.

use super::History;
use crate::trace::world::Charge;

/// How many effects are compared, which keeps the cost independent of the run's length.
const EFFECTS_COMPARED: usize = 16;

impl History<'_> {
    /// Why the tasks reached the service more than once. `latest` is that reason for the latest duplicate alone.
    pub(super) fn headline_of_repeats(self, latest: &str) -> String {
        let of_run = self.world.ledger.iter().filter(|charge| charge.nth > 0);
        let mut effects: Vec<&Charge> = of_run.take(EFFECTS_COMPARED).collect();
        let is_partial = effects.last().map(|charge| charge.id) != self.world.ledger.last().map(|charge| charge.id);
        // In sending order, an earlier request explains why a later one exists.
        effects.sort_by_key(|charge| (charge.task, charge.request.map(|id| (self.as_sent(id).id, id))));
        let reason = |(index, effect): (usize, &&Charge)| {
            let earlier = effects[..index].iter().copied().filter(|other| other.task == effect.task);
            Some(self.explain_repeat(self.repeated_by(effect, earlier)?, effect).headline)
        };
        let mut reasons: Vec<String> = effects.iter().enumerate().filter_map(reason).collect();
        if reasons.len() < 2 {
            return latest.to_owned();
        }
        reasons.extend(is_partial.then(|| latest.to_owned()));
        joined(&reasons)
    }
}

/// Joins sentences. Those that differ only in the number of a message describe the same cause.
fn joined(reasons: &[String]) -> String {
    let pattern = |reason: &String| {
        let words = reason.split(' ').zip(std::iter::once("").chain(reason.split(' ')));
        let is_number = |before: &str| ["request", "response"].contains(&before.to_lowercase().as_str());
        words.filter(|(_, before)| !is_number(before)).map(|(word, _)| word).collect::<String>()
    };
    let first = &reasons[0];
    let clause = first.trim_end_matches('.');
    let mut others = reasons.iter().filter(|reason| pattern(reason) != pattern(first));
    match others.next() {
        None if reasons.iter().all(|reason| reason == first) => first.clone(),
        None => format!("{clause}, and the same happened again."),
        Some(second) => {
            let has_more = others.any(|third| pattern(third) != pattern(second));
            let mut letters = second.trim_end_matches('.').chars();
            let initial = letters.next().unwrap_or_default().to_ascii_lowercase();
            format!(
                "{clause}; also, {initial}{}{}.",
                letters.as_str(),
                if has_more { ", among other causes" } else { "" }
            )
        }
    }
}
