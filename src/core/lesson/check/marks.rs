//! Validates *marks*: the cells that a beat highlights in the summary of strategies and faults.
//!
//! The summary shows the four standard strategies and faults, and those of the beat's run. A mark that names another
//! preset, such as the fault `outage`, highlights nothing. It is *ineffective*, but the lesson still opens. An
//! unknown name, such as `lost-akc`, is an error.

use super::{Resolver, RunIndex};
use crate::lesson::form::ScreenName;
use crate::lesson::{Finding, MarkedRun};
use crate::model::by_name::Preset as _;
use crate::model::spec::Policy;
use crate::model::{Fault, Strategy, json};

impl Resolver {
    pub(super) fn check_marks(&mut self, path: &str, marks: &[MarkedRun], screen: ScreenName, run: RunIndex) {
        if marks.is_empty() {
            return;
        }
        if screen != ScreenName::Summary {
            let message = format!("found mark on the screen {screen}, allowed: if screen is summary");
            self.ineffective_marks.push(Finding::at_path(format!("{path}.mark"), message));
        }

        for (index, mark) in marks.iter().enumerate() {
            self.check_marked_strategy(format!("{path}.mark[{index}].strategy"), &mark.strategy, run);
            self.check_marked_fault(format!("{path}.mark[{index}].fault"), &mark.fault, run);
        }
    }

    fn check_marked_strategy(&mut self, path: String, name: &str, run: RunIndex) {
        let [naive, verifying, per_attempt, _older_pinned_key] = Strategy::presets();
        let pinned_key = &Policy::pinned_key_preset().strategy;
        let beat_strategy = &self.runs[run].spec.base_scenario().strategy;
        let shown = [&naive, &verifying, &per_attempt, pinned_key, beat_strategy];
        if shown.iter().any(|strategy| Policy::name_selects_column(name, strategy)) {
            return;
        }

        let finding = not_shown(path, name, &shown.map(Strategy::name));
        let is_preset = Policy::named(name).is_some();
        if is_preset {
            self.ineffective_marks.push(finding);
        } else {
            self.errors.push(finding);
        }
    }

    fn check_marked_fault(&mut self, path: String, name: &str, run: RunIndex) {
        let standard_faults = Fault::presets();
        let beat_fault = &self.runs[run].spec.base_scenario().fault;
        let shown: Vec<&str> = standard_faults.iter().chain([beat_fault]).map(Fault::name).collect();
        if shown.contains(&name) {
            return;
        }

        let finding = not_shown(path, name, &shown);
        // More faults have a preset name than the four standard ones.
        let is_preset = Fault::preset(name).is_some();
        if is_preset {
            self.ineffective_marks.push(finding);
        } else {
            self.errors.push(finding);
        }
    }
}

fn not_shown(path: String, name: &str, shown_names: &[&str]) -> Finding {
    let mut distinct = Vec::new();
    for shown_name in shown_names {
        if !distinct.contains(shown_name) {
            distinct.push(*shown_name);
        }
    }
    let message = format!("found \"{name}\", which the summary does not show, allowed: {}", json::one_of(&distinct));
    Finding::at_path(path, message)
}
