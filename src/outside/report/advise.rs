//! What is advised about a service and its client: as text, as JSON, and as a checklist to paste into an issue.

use std::fmt::{self, Write};

use serde_json::{Value, json};

use super::json::pretty;
use super::{shown, story, written};
use crate::advise::{Advice, Question, Remedy, bounds, checklist, questions};
use crate::model::Scenario;
use crate::sim::simulate;

/// What a build runs to keep a policy as it is advised, as far as it was judged: where no policy is safe yet, only the run
/// without a fault.
pub fn ci_line(advice: &Advice, file: &str) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || "/._-".contains(c);
    let file = if file.chars().all(is_plain) { file.to_owned() } else { format!("'{}'", file.replace('\'', r"'\''")) };
    let check = format!("retryscope check {file}");
    let bounds = bounds(&advice.scenario).options();
    if advice.is_safe_when_mended() { format!("{check} && retryscope explore {file} {bounds}") } else { check }
}

/// The questions with the answers, the verdict, the mend, what is left to do, and the line for a build.
pub fn text(advice: &Advice, file: &str) -> String {
    written(|out| {
        for (ask, said) in answers(&advice.scenario) {
            writeln!(out, "{ask}\n  {said}")?;
        }
        writeln!(out, "\n{}", advice.told())?;
        writeln!(out, "{}\n", advice.mend_told())?;
        for item in checklist::of(advice) {
            writeln!(out, "[ ] {item}")?;
        }
        writeln!(out, "\nThe check, for the scenario file that --scenario-out writes:\n  {}", ci_line(advice, file))?;
        caveat(advice, file).map_or(Ok(()), |caveat| writeln!(out, "{caveat}"))
    })
}

/// The same as Markdown, with the run that goes wrong, the scenario file `file` as it should be, and the line for a
/// build.
pub fn markdown(advice: &Advice, file: &str) -> String {
    written(|out| {
        writeln!(out, "# Retries of {}: {}\n", task(advice), if advice.is_safe() { "safe" } else { "not safe" })?;
        writeln!(out, "{}\n", advice.told())?;
        writeln!(out, "{}\n", advice.mend_told())?;
        writeln!(out, "## To do\n")?;
        for item in checklist::of(advice) {
            writeln!(out, "- [ ] {item}")?;
        }
        writeln!(out, "\n## What was answered\n\n| Question | Answer |\n|---|---|")?;
        for (ask, said) in answers(&advice.scenario) {
            writeln!(out, "| {} | {} |", super::markdown::cell(&ask), super::markdown::cell(&said))?;
        }
        counterexample(out, advice)?;
        let safe = advice.is_safe_when_mended();
        let is = if safe { "as it should be" } else { "with the policy that goes wrong least often" };
        writeln!(out, "\n## The scenario file\n\n`{file}`, {is}:\n")?;
        writeln!(out, "```json\n{}```\n", pretty(&advice.mended()))?;
        writeln!(out, "In a build:\n\n```sh\n{}\n```", ci_line(advice, file))?;
        caveat(advice, file).map_or(Ok(()), |caveat| writeln!(out, "\n{caveat}"))
    })
}

/// What the line for a build does not prove, or that it fails; nothing where the policy is safe.
fn caveat(advice: &Advice, file: &str) -> Option<String> {
    let least = advice.meanwhile.as_ref()?;
    let until = if matches!(advice.mend, Remedy::None) { "" } else { " until the service has changed" };
    // A crash is a part of the policy, and strikes without a fault.
    if simulate(&advice.mended()).is_ok_and(|run| !run.amiss().is_empty()) {
        return Some(format!("It fails{until}: the task goes wrong even without a fault."));
    }
    let proves = "This proves the run without a fault alone.";
    // What does no harm is certified, even where it never works.
    let fails = least.swept.wrongs > least.swept.false_failures;
    Some(if fails { format!("{proves} `retryscope explore {file}` fails{until}.") } else { proves.to_owned() })
}

fn counterexample(out: &mut impl Write, advice: &Advice) -> fmt::Result {
    let Some(run) = advice.counterexample().and_then(|scenario| simulate(&scenario).ok()) else { return Ok(()) };
    writeln!(out, "\n## How it goes wrong\n\n```text\n{}```", story::text(&run))
}

fn task(advice: &Advice) -> String {
    let tool = shown(&advice.scenario.task.tool);
    format!("{tool} against {}", shown(&advice.scenario.contract.name))
}

/// Each question, and its answer; what no answer fits is as the preset or the file has it.
fn answers(scenario: &Scenario) -> Vec<(String, String)> {
    let effect = scenario.task.effect();
    questions().iter().map(|question| (effect.say(&question.ask), question.said(scenario))).collect()
}

/// For programs; `assumed`: nobody has given any of the answers.
pub fn json(advice: &Advice, file: &str, assumed: bool) -> String {
    let answer = |question: Question| {
        let given = question.given(&advice.scenario).map(|answer| question.answers[answer].id.clone());
        (question.id, given)
    };
    pretty(&json!({
        "assumed": assumed,
        "answers": questions().into_iter().map(answer).collect::<Value>(),
        "safe": advice.is_safe(),
        "verdict": advice.told(),
        "bounds": bounds(&advice.scenario).describe(&advice.scenario),
        "plans": advice.now.plans,
        "escalations": advice.now.escalations,
        "falseFailures": advice.now.false_failures,
        "counterexample": advice.counterexample(),
        "mend": advice.mend_told(),
        "mendedBy": match advice.mend {
            Remedy::Unneeded => "unneeded",
            Remedy::Policy(_) => "policy",
            Remedy::Answers { .. } => "another-answer",
            Remedy::None => "nothing",
        },
        "scenario": advice.mended(),
        "checklist": checklist::of(advice),
        "ci": ci_line(advice, file),
    }))
}
