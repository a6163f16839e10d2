//! Validates the cells that a beat highlights in the summary.

use super::Resolver;
use crate::lesson::form::ScreenName;
use crate::lesson::{Finding, MarkedRun};
use crate::model::{Fault, Strategy, Text, json};

impl Resolver {
    /// The summary shows the four standard strategies and faults, and those of the beat's run.
    pub(super) fn check_marks(&mut self, path: &str, marks: &[MarkedRun], screen: ScreenName, run: usize) {
        if marks.is_empty() {
            return;
        }
        if screen != ScreenName::Summary {
            let message = format!("found mark on the screen {screen}, allowed: if screen is summary");
            self.idle_marks.push(Finding::at_path(format!("{path}.mark"), message));
        }
        let own = self.runs[run].0.plain();
        let strategies = with_own(&Strategy::presets().map(|strategy| strategy.name), &own.strategy.name);
        let faults = with_own(&Fault::presets().map(|fault| fault.name), &own.fault.name);
        for (n, MarkedRun { strategy, fault }) in marks.iter().enumerate() {
            for (what, name, shown, is_preset) in [
                ("strategy", strategy, &strategies, Strategy::preset(strategy).is_some()),
                ("fault", fault, &faults, Fault::preset(fault).is_some()),
            ] {
                if shown.contains(name) {
                    continue;
                }
                let allowed = json::one_of(&shown.iter().map(Text::as_str).collect::<Vec<_>>());
                let message = format!("found \"{name}\", which the summary does not show, allowed: {allowed}");
                let findings = if is_preset { &mut self.idle_marks } else { &mut self.errors };
                findings.push(Finding::at_path(format!("{path}.mark[{n}].{what}"), message));
            }
        }
    }
}

fn with_own(standard: &[Text], own: &Text) -> Vec<Text> {
    let mut names = standard.to_vec();
    if !names.contains(own) {
        names.push(own.clone());
    }
    names
}
