//! The one move in a challenge that is no fault of the network: letting the model reword its retry.

use std::sync::Arc;

use retryscope_core::internal::challenge::{offers_rewording, reworded};
use retryscope_core::internal::spec::{HasSpec as _, RunSpec};

use super::Challenges;
use crate::sim::alternatives::Alternative;
use crate::trace::divergence::parts_at;
use crate::trace::{Payload, Trace};

impl Challenges {
    /// Adds the move to the options of the selected message, if that is a retry. Once it is made, its reverse is added too.
    pub(in crate::tui) fn offer_rewording(&mut self, trace: &Trace) {
        let challenge = self.chosen();
        let selected = self.fault_picker().and_then(|picker| picker.in_flight());
        let is_retry = selected.is_some_and(|message| matches!(message.payload, Payload::Request { attempt: 2.., .. }));
        if !is_retry || !offers_rewording(challenge) {
            return;
        }

        let unchanged = self.chosen_spec().start().under(trace.scenario().fault.clone());
        let rewording = option("is reworded by the model", &reworded(challenge, &unchanged), trace);
        let reverse = option("keeps its first words", &unchanged, trace).filter(|reverse| !reverse.is_present());

        let picker = self.open.as_mut().and_then(|open| open.placing.as_mut());
        let Some((picker, rewording)) = picker.zip(rewording) else { return };
        let Ok(options) = &mut picker.alternatives else { return };
        if rewording.is_present() {
            picker.alternative = options.len();
        }
        options.push(rewording);
        options.extend(reverse);
    }
}

/// `None` if the run has too many events.
fn option(words: &str, spec: &RunSpec, current: &Trace) -> Option<Alternative> {
    let run = spec.simulate().ok()?;
    let is_current = spec.rewording() == current.spec().rewording();
    Some(Alternative {
        words: words.to_owned(),
        scenario: Arc::new(spec.nearest().clone()),
        tally: run.tally(),
        diverges_at: parts_at(current, &run),
        run: (!is_current).then(|| Arc::new(run)),
    })
}
