//! The reports of the advice on any scenario file.

use std::fmt::{self, Write};

use retryscope_core::internal::advise::{CiSearch, SpecAdvice, all_questions, answer_text_in, given_in, is_relevant};
use retryscope_core::internal::recipe;
use retryscope_core::internal::spec::{HasSpec as _, RunSpec};
use serde_json::{Value, json};

use crate::advise::{Question, Remedy};
use crate::report::json::pretty;
use crate::report::markdown::cell;
use crate::report::{excerpt, fix, service, shown, story, written};

/// Introduces the outline, which leaves out too much to be copied.
const OUTLINE: &str = "The recipe in outline, which is not complete code:";

/// The CI commands that guard the recommended policy, joined by `&&`.
pub(super) fn ci_line(advice: &SpecAdvice, file: &str) -> String {
    ci_commands(advice.ci_search().as_ref(), file).join(" && ")
}

/// The same commands one by one, because not every shell has `&&`.
fn ci_commands(search: Option<&CiSearch>, file: &str) -> Vec<String> {
    let is_plain = |c: char| c.is_alphanumeric() || "/._-".contains(c);
    let file = if file.chars().all(is_plain) { file.to_owned() } else { format!("'{}'", file.replace('\'', r"'\''")) };
    let mut commands = vec![format!("retryscope check {file}")];
    commands.extend(search.map(|search| format!("retryscope explore {file} {}", search.options())));
    commands
}

/// The verdict, its example, the fix, the checklist, the recipe, the answers and the CI commands.
pub fn text(advice: &SpecAdvice, file: &str) -> String {
    written(|out| {
        verdict_and_fix(out, advice)?;
        writeln!(out, "\nChecklist:")?;
        for item in advice.precautions() {
            writeln!(out, "[ ] {item}")?;
        }
        if !advice.results().is_safe() {
            recipe_text(out, advice)?;
        }

        writeln!(out)?;
        for (ask, answer) in answers(advice.spec()) {
            writeln!(out, "{ask}\n  {answer}")?;
        }

        let search = advice.ci_search();
        writeln!(out, "\n--scenario-out saves the recommended scenario. Run this in CI:")?;
        for command in ci_commands(search.as_ref(), file) {
            writeln!(out, "  {command}")?;
        }
        caveat(advice, search.as_ref(), file).map_or(Ok(()), |caveat| writeln!(out, "{caveat}"))
    })
}

fn verdict_and_fix(out: &mut impl Write, advice: &SpecAdvice) -> fmt::Result {
    let lines = advice.verdict_lines();
    let failure = advice.failure();
    writeln!(out, "{}\nSetup: {}.", lines[0], advice.spec().setup())?;
    match &failure {
        Some(failure) => writeln!(out, "\n{}", excerpt::text(failure))?,
        None => lines[1..].iter().try_for_each(|line| writeln!(out, "{line}"))?,
    }

    writeln!(out)?;
    if let Some(fields) = advice.changes().as_ref().and_then(fix::to_paste) {
        writeln!(out, "{fields}")?;
    }
    writeln!(out, "{}", advice.fix_lines("- ").join("\n"))?;

    let Some(failure) = failure else { return Ok(()) };
    if let Some(hint) = failure.hint() {
        writeln!(out, "{hint}")?;
    }
    let own_fault = if advice.spec().plain().fault.plan.is_empty() { "" } else { ", and the file's own fault" };
    writeln!(out, "\nBounds: {}{own_fault}.", advice.describe_bounds())
}

fn recipe_text(out: &mut impl Write, advice: &SpecAdvice) -> fmt::Result {
    if let Some(condition) = advice.recipe_condition() {
        writeln!(out, "\n{condition}")?;
    }
    writeln!(out, "\n{OUTLINE}")?;
    for line in &recipe::outline().lines {
        writeln!(out, "{}", format!("  {line}").trim_end())?;
    }
    writeln!(out, "\n{}\n{}", recipe::NEXT_STEP, recipe::GUARD)
}

/// The same as Markdown, plus the counterexample and the recommended contents of the scenario `file`.
pub fn markdown(advice: &SpecAdvice, file: &str) -> String {
    written(|out| {
        writeln!(
            out,
            "# Retries of {}: {}\n",
            task(advice),
            if advice.results().is_safe() { "safe" } else { "not safe" }
        )?;
        writeln!(out, "{}\n", advice.verdict_lines().join("\n"))?;
        writeln!(out, "Setup: {}.\n", advice.spec().setup())?;
        writeln!(out, "## To do\n\n{}\n", advice.fix_lines("- [ ] ").join("\n\n"))?;
        if let Some(fields) = advice.changes().as_ref().and_then(fix::fields) {
            writeln!(out, "In the scenario file, the client's changes are:\n\n```text\n{fields}\n```\n")?;
        }
        writeln!(out, "## Precautions\n")?;
        for item in advice.precautions() {
            writeln!(out, "- [ ] {item}")?;
        }
        if !advice.results().is_safe() {
            recipe_section(out, advice)?;
        }
        writeln!(out, "\n## Current setup\n\n| Question | Answer |\n|---|---|")?;
        for (ask, answer) in answers(advice.spec()) {
            writeln!(out, "| {} | {} |", cell(&ask), cell(&answer))?;
        }
        counterexample(out, advice)?;
        let safe = advice.results().is_recommendation_safe();
        let is = if safe { "with the recommended policy" } else { "with the policy for today's service" };
        writeln!(out, "\n## The scenario file\n\n`{file}`, {is}:\n")?;
        writeln!(out, "```json\n{}```\n", pretty(&advice.recommended()))?;
        let search = advice.ci_search();
        writeln!(out, "Run this in CI:\n\n```sh\n{}\n```", ci_commands(search.as_ref(), file).join("\n"))?;
        caveat(advice, search.as_ref(), file).map_or(Ok(()), |caveat| writeln!(out, "\n{caveat}"))
    })
}

fn recipe_section(out: &mut impl Write, advice: &SpecAdvice) -> fmt::Result {
    writeln!(out, "\n## The recipe\n")?;
    if let Some(condition) = advice.recipe_condition() {
        writeln!(out, "{condition}\n")?;
    }
    for (step, number) in recipe::STEPS.iter().zip(1..) {
        writeln!(out, "{number}. {step}")?;
    }
    writeln!(out, "\n{OUTLINE}\n\n```python")?;
    for line in &recipe::outline().lines {
        writeln!(out, "{line}")?;
    }
    writeln!(out, "```\n\n{} {}", recipe::NEXT_STEP, recipe::GUARD)
}

/// The limits of the CI command, if the recommended policy is not safe.
fn caveat(advice: &SpecAdvice, search: Option<&CiSearch>, file: &str) -> Option<String> {
    advice.results().meanwhile.as_ref()?;
    let until = if matches!(advice.results().mend, Remedy::None) { "" } else { " until the service has changed" };
    // A crash belongs to the policy, so it happens even without a fault.
    if advice.recommended().simulate().is_ok_and(|run| !run.unmet_expectations().is_empty()) {
        return Some(format!("This check fails{until}: the outcome is wrong even without a fault."));
    }
    match search {
        Some(search) => search.limits(),
        None => Some(format!("This checks only one run. `retryscope explore {file}` fails{until}.")),
    }
}

fn counterexample(out: &mut impl Write, advice: &SpecAdvice) -> fmt::Result {
    let Some(run) = advice.counterexample().and_then(|run| run.simulate().ok()) else {
        return Ok(());
    };
    writeln!(out, "\n## Counterexample\n\n```text\n{}```", story::text(&run))
}

fn task(advice: &SpecAdvice) -> String {
    let tool = shown(&advice.spec().settings().task.tool);
    format!("{tool} against {}", service(&advice.spec().settings().contract.name))
}

/// Each relevant question with its current answer.
fn answers(run: &RunSpec) -> Vec<(String, String)> {
    let scenario = run.settings();
    let effect = scenario.task.effect();
    let relevant = all_questions().into_iter().filter(|question| is_relevant(question, scenario));
    relevant.map(|question| (effect.reword(&question.ask), answer_text_in(&question, run))).collect()
}

/// The advice as JSON. `assumed` means that the user gave no answers.
pub fn json(advice: &SpecAdvice, file: &str, assumed: bool) -> String {
    let answer = |question: Question| {
        let given = given_in(&question, advice.spec()).map(|answer| question.answers[answer].id.clone());
        (question.id, given)
    };
    pretty(&json!({
        "assumed": assumed,
        "answers": all_questions().into_iter().map(answer).collect::<Value>(),
        "safe": advice.results().is_safe(),
        "verdict": advice.verdict_lines().join(" "),
        "setup": advice.spec().setup(),
        "bounds": advice.describe_bounds(),
        "plans": advice.results().now.plans,
        "escalations": advice.results().now.escalations,
        "falseFailures": advice.results().now.false_failures,
        "counterexample": advice.counterexample(),
        "mend": advice.fix_lines("").join(" "),
        "mendedBy": match advice.results().mend {
            Remedy::Unneeded => "unneeded",
            Remedy::Policy(_) => "policy",
            Remedy::Answers { .. } => "another-answer",
            Remedy::None => "nothing",
        },
        "scenario": advice.recommended_scenario(),
        "recipe": advice.recommended(),
        "checklist": advice.checklist(),
        "ci": ci_line(advice, file),
    }))
}
