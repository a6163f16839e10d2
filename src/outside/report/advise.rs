//! Formats advice as text, as JSON, and as a Markdown checklist for an issue.

use std::fmt::{self, Write};

use retryscope_core::internal::advise::{is_relevant, recipe_condition, recommended_spec};
use retryscope_core::internal::recipe;
use retryscope_core::internal::spec::RunSpec;
use serde_json::{Value, json};

use super::json::pretty;
use super::{service, shown, story, written};
use crate::advise::{Advice, Question, Remedy, bounds, checklist, questions};
use crate::model::Scenario;
use crate::search::fix::is_unsafe;

/// Introduces the outline, which leaves out too much to be copied.
const OUTLINE: &str = "The recipe in outline, which is not complete code:";

/// The CI commands that guard the recommended policy, joined by `&&`. If that policy is not safe, they only check the
/// run without faults.
pub fn ci_line(advice: &Advice, file: &str) -> String {
    ci_commands(advice, file).join(" && ")
}

/// The same commands one by one, because not every shell has `&&`.
fn ci_commands(advice: &Advice, file: &str) -> Vec<String> {
    let is_plain = |c: char| c.is_alphanumeric() || "/._-".contains(c);
    let file = if file.chars().all(is_plain) { file.to_owned() } else { format!("'{}'", file.replace('\'', r"'\''")) };
    let mut commands = vec![format!("retryscope check {file}")];
    if advice.is_recommendation_safe() {
        let bounds = bounds(&advice.scenario).options();
        commands.push(format!("retryscope explore {file} {bounds} --forbid duplicate,false-success,false-failure"));
    }
    commands
}

/// The answers, the verdict, the fix, the checklist, the recipe and the CI commands.
pub fn text(advice: &Advice, file: &str) -> String {
    written(|out| {
        for (ask, answer) in answers(&advice.scenario) {
            writeln!(out, "{ask}\n  {answer}")?;
        }
        writeln!(out, "\n{}\n", advice.verdict_lines().join("\n"))?;
        writeln!(out, "{}\n\nChecklist:", advice.fix_lines().join("\n"))?;
        for item in checklist::of(advice) {
            writeln!(out, "[ ] {item}")?;
        }
        if let Some(condition) = recipe_condition(advice) {
            writeln!(out, "\n{condition}")?;
        }
        writeln!(out, "\n{OUTLINE}")?;
        for line in &recipe::outline().lines {
            writeln!(out, "{}", format!("  {line}").trim_end())?;
        }
        writeln!(out, "\n{}", recipe::NEXT_STEP)?;
        writeln!(out, "\n--scenario-out saves the recommended scenario. Run this in CI:")?;
        for command in ci_commands(advice, file) {
            writeln!(out, "  {command}")?;
        }
        caveat(advice, file).map_or(Ok(()), |caveat| writeln!(out, "{caveat}"))
    })
}

/// The same as Markdown, plus the counterexample and the recommended contents of the scenario `file`.
pub fn markdown(advice: &Advice, file: &str) -> String {
    written(|out| {
        writeln!(out, "# Retries of {}: {}\n", task(advice), if advice.is_safe() { "safe" } else { "not safe" })?;
        writeln!(out, "{}\n", advice.verdict_lines().join("\n"))?;
        writeln!(out, "{}\n", advice.fix_lines().join("\n\n"))?;
        writeln!(out, "## To do\n")?;
        for item in checklist::of(advice) {
            writeln!(out, "- [ ] {item}")?;
        }
        recipe_section(out, advice)?;
        writeln!(out, "\n## Current setup\n\n| Question | Answer |\n|---|---|")?;
        for (ask, answer) in answers(&advice.scenario) {
            writeln!(out, "| {} | {} |", super::markdown::cell(&ask), super::markdown::cell(&answer))?;
        }
        counterexample(out, advice)?;
        let safe = advice.is_recommendation_safe();
        let is = if safe { "with the recommended policy" } else { "with the policy for today's service" };
        writeln!(out, "\n## The scenario file\n\n`{file}`, {is}:\n")?;
        writeln!(out, "```json\n{}```\n", pretty(&recommended_spec(advice)))?;
        writeln!(out, "Run this in CI:\n\n```sh\n{}\n```", ci_commands(advice, file).join("\n"))?;
        caveat(advice, file).map_or(Ok(()), |caveat| writeln!(out, "\n{caveat}"))
    })
}

fn recipe_section(out: &mut impl Write, advice: &Advice) -> fmt::Result {
    writeln!(out, "\n## The recipe\n")?;
    if let Some(condition) = recipe_condition(advice) {
        writeln!(out, "{condition}\n")?;
    }
    for (step, number) in recipe::STEPS.iter().zip(1..) {
        writeln!(out, "{number}. {step}")?;
    }
    writeln!(out, "\n{OUTLINE}\n\n```python")?;
    for line in &recipe::outline().lines {
        writeln!(out, "{line}")?;
    }
    writeln!(out, "```\n\n{}", recipe::NEXT_STEP)
}

/// The limits of the CI command, if the recommended policy is not safe.
fn caveat(advice: &Advice, file: &str) -> Option<String> {
    let least = advice.meanwhile.as_ref()?;
    let until = if matches!(advice.mend, Remedy::None) { "" } else { " until the service has changed" };
    // A crash belongs to the policy, so it happens even without a fault.
    if recommended_spec(advice).simulate().is_ok_and(|run| !run.unmet_expectations().is_empty()) {
        return Some(format!("This check fails{until}: the outcome is wrong even without a fault."));
    }
    let proves = "This only checks the run without faults.";
    // By default `explore` accepts false failures.
    let fails = least.swept.wrongs > least.swept.false_failures
        || least.swept.wrong.as_ref().is_some_and(|(_, kind)| is_unsafe(*kind));
    Some(if fails { format!("{proves} `retryscope explore {file}` fails{until}.") } else { proves.to_owned() })
}

fn counterexample(out: &mut impl Write, advice: &Advice) -> fmt::Result {
    let Some(run) = advice.counterexample().and_then(|scenario| RunSpec::of(scenario).simulate().ok()) else {
        return Ok(());
    };
    writeln!(out, "\n## Counterexample\n\n```text\n{}```", story::text(&run))
}

fn task(advice: &Advice) -> String {
    let tool = shown(&advice.scenario.task.tool);
    format!("{tool} against {}", service(&advice.scenario.contract.name))
}

/// Each relevant question with its current answer.
fn answers(scenario: &Scenario) -> Vec<(String, String)> {
    let effect = scenario.task.effect();
    let relevant = questions().into_iter().filter(|question| is_relevant(question, scenario));
    relevant.map(|question| (effect.reword(&question.ask), question.answer_text(scenario))).collect()
}

/// The advice as JSON. `assumed` means that the user gave no answers.
pub fn json(advice: &Advice, file: &str, assumed: bool) -> String {
    let answer = |question: Question| {
        let given = question.given(&advice.scenario).map(|answer| question.answers[answer].id.clone());
        (question.id, given)
    };
    pretty(&json!({
        "assumed": assumed,
        "answers": questions().into_iter().map(answer).collect::<Value>(),
        "safe": advice.is_safe(),
        "verdict": advice.verdict(),
        "bounds": bounds(&advice.scenario).describe(&advice.scenario) + "; plus an agent crash, and plans in which every attempt fails",
        "plans": advice.now.plans,
        "escalations": advice.now.escalations,
        "falseFailures": advice.now.false_failures,
        "counterexample": advice.counterexample(),
        "mend": advice.fix_summary(),
        "mendedBy": match advice.mend {
            Remedy::Unneeded => "unneeded",
            Remedy::Policy(_) => "policy",
            Remedy::Answers { .. } => "another-answer",
            Remedy::None => "nothing",
        },
        "scenario": advice.recommended(),
        "recipe": recommended_spec(advice),
        "checklist": checklist::of(advice),
        "ci": ci_line(advice, file),
    }))
}
