//! Validates *marks*: the cells that a beat (one step of a lesson) highlights in the summary of strategies and faults.
//! A mark is *idle* if it highlights nothing, but does not stop the lesson from opening.

use super::Resolver;
use crate::lesson::form::ScreenName;
use crate::lesson::{Finding, MarkedRun};
use crate::model::by_name::Preset as _;
use crate::model::spec::Policy;
use crate::model::{Fault, Scenario, Strategy, json};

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
        for (index, mark) in marks.iter().enumerate() {
            let fields =
                [("strategy", missing_strategy(&mark.strategy, own)), ("fault", missing_fault(&mark.fault, own))];
            for (field, missing) in fields {
                let Some(missing) = missing else { continue };
                let findings = if missing.is_preset { &mut self.idle_marks } else { &mut self.errors };
                findings.push(Finding::at_path(format!("{path}.mark[{index}].{field}"), missing.message));
            }
        }
    }
}

/// A marked name that the summary does not show. A preset's name makes the mark idle, and any other is an error.
struct MissingName {
    message: String,
    is_preset: bool,
}

fn missing_strategy(name: &str, own: &Scenario) -> Option<MissingName> {
    let [naive, verifying, per_attempt, _] = Strategy::presets();
    let shown = [&naive, &verifying, &per_attempt, &Policy::recipe().strategy, &own.strategy];
    if shown.iter().any(|strategy| Policy::names_column(name, strategy)) {
        return None;
    }
    let message = not_shown(name, &shown.map(Strategy::name));
    Some(MissingName { message, is_preset: Policy::named(name).is_some() })
}

fn missing_fault(name: &str, own: &Scenario) -> Option<MissingName> {
    let presets = Fault::presets();
    let shown: Vec<&str> = presets.iter().chain([&own.fault]).map(Fault::name).collect();
    if shown.contains(&name) {
        return None;
    }
    Some(MissingName { message: not_shown(name, &shown), is_preset: Fault::preset(name).is_some() })
}

fn not_shown(name: &str, shown: &[&str]) -> String {
    let mut allowed = Vec::new();
    for one in shown {
        if !allowed.contains(one) {
            allowed.push(*one);
        }
    }
    format!("found \"{name}\", which the summary does not show, allowed: {}", json::one_of(&allowed))
}
