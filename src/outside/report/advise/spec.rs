//! The reports of the advice on any scenario file.
//!
//! A `RunSpec` is a scenario with its keys and circumstances, and `SpecAdvice` is the verdict and the fix for one. In
//! its results, `now` has the outcomes of the current policy, `mend` is the fix, and `meanwhile` is the policy to use
//! if the client cannot become safe on its own. The *answers* describe the setup, as replies to the questions of
//! `advise`.

use std::fmt::{self, Write};

use retryscope_core::advise::{Question, Remedy};
use retryscope_core::internal::advise::{CiSearch, SpecAdvice, all_questions, answer_text_in, given_in, is_relevant};
use retryscope_core::internal::recipe;
use retryscope_core::internal::spec::{HasSpec as _, RunSpec};
use serde_json::{Value, json};

use crate::report::json::pretty;
use crate::report::markdown::cell;
use crate::report::outline::{Length, Outline};
use crate::report::{assumptions, excerpt, fix, service, shown, story, written};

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

/// The verdict with its assumptions, its example, the fix and the CI commands. The full text also has the checklist,
/// the recipe and the answers.
pub fn text(advice: &SpecAdvice, file: &str, length: Length) -> String {
    let mut report = Outline::default();
    add_verdict(&mut report, advice);
    add_fix(&mut report, advice);

    report.blank();
    let own_fault = if advice.spec().plain().fault.plan.is_empty() { "" } else { ", and the file's own fault" };
    report.line(format!("Bounds: {}{own_fault}.", advice.describe_bounds()));
    // A fix that is enough has said what was not tested.
    if !matches!(advice.results().mend, Remedy::Policy(_)) {
        report.line(advice.not_tested());
    }
    report.details(details(advice));

    let search = advice.ci_search();
    report.line("--scenario-out saves the recommended scenario. Run this in CI:");
    report.lines(ci_commands(search.as_ref(), file).iter().map(|command| format!("  {command}")));
    report.lines(caveat(advice, search.as_ref(), file));
    fix::add_pointers(
        &mut report,
        !advice.results().is_safe(),
        "a checklist, and the answers that describe this setup",
    );
    report.text(length)
}

fn add_verdict(report: &mut Outline, advice: &SpecAdvice) {
    let assumed = advice.assumptions();
    if advice.results().is_safe() {
        assumptions::add_claim(report, "Safe", &assumed.named);
        report.lines(assumed.alternative());
        report.line(advice.meaning_of_safe());
    } else {
        report.line(advice.objection());
        assumptions::add_failed(report, &assumed);
    }
    report.line(format!("Setup: {}.", advice.spec().setup()));
}

fn add_fix(report: &mut Outline, advice: &SpecAdvice) {
    let failure = advice.failure();
    if let Some(failure) = &failure {
        excerpt::add_example(report, failure);
    }
    let changes = advice.changes();
    if let Some(changes) = &changes {
        fix::add_to_paste(report, changes);
    }
    fix::add_lines(report, advice.fix_outline(), changes.as_ref());
    report.lines(failure.and_then(|failure| failure.hint()));
}

/// The checklist, the recipe if the policy needs it, and the answers, with a blank line around each.
fn details(advice: &SpecAdvice) -> Vec<String> {
    let mut paragraphs = vec![vec!["Checklist:".to_owned()]];
    paragraphs[0].extend(advice.precautions().iter().map(|item| format!("[ ] {item}")));
    if !advice.results().is_safe() {
        paragraphs.extend(advice.recipe_condition().map(|condition| vec![condition.to_owned()]));
        let code = recipe::outline().lines.iter().map(|line| format!("  {line}").trim_end().to_owned());
        paragraphs.push(std::iter::once(OUTLINE.to_owned()).chain(code).collect());
    }
    paragraphs.push(answers(advice.spec()).iter().map(|(ask, answer)| format!("{ask}\n  {answer}")).collect());

    let spaced = paragraphs.into_iter().flat_map(|lines| lines.into_iter().chain([String::new()]));
    std::iter::once(String::new()).chain(spaced).collect()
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
    // Only a client that cannot become safe on its own has such a policy.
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
        "assumptions": assumptions::json(&advice.assumptions()),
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
