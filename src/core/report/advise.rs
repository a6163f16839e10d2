//! The output of `retryscope advise` as [`text`], [`markdown`] and [`json()`].
//!
//! Each says whether the user's retry policy is safe, shows a run that breaks it, recommends a fix, and gives commands
//! that test the fix in CI. `file` is always the name of the scenario file in those commands.

use std::fmt::{self, Write};

use serde_json::{Value, json};

use crate::advise::Advice;
use crate::advise::Remedy;
use crate::advise::ci::CiSearch;
use crate::advise::questionnaire::{all_questions, answer_id_in};
use crate::advise::ticket::{Ticket, TicketLine, TicketVerdict};
use crate::lesson::outline::code_outline;
use crate::recipe;
use crate::report::json::pretty;
use crate::report::markdown::cell;
use crate::report::outline::{Cut, Outline, ReportLength};
use crate::report::{assumptions, build_string, contract_label, excerpt, fix, story, truncated_name};
use crate::search::assumption::relies_on_permanent_keys;
use crate::search::safety::assumed::crash_hint;

/// The most lines of the short text. The procedure takes up to 16, and is never shortened.
const LINES_MAX: usize = 36;

/// Introduces the recipe's pseudocode, which leaves out too much to be copied.
const RECIPE_INTRODUCTION: &str = "The recipe in outline, which is not complete code:";

/// The ticket, with an example and the CI commands. The full text also has the example's timeline, the changes to the
/// scenario file, and the recipe as code.
pub fn text(advice: &Advice, file: &str, length: ReportLength) -> String {
    let ticket = advice.ticket();
    let mut report = Outline::default();
    add_verdict(&mut report, advice, &ticket);
    if let Some(snippet) = advice.changes().as_ref().and_then(fix::snippet) {
        report.add_to_full_report_only([String::new(), fix::SNIPPET_HEADING.to_owned(), snippet]);
    }
    report.add_blank_line();
    report.add_lines(ticket.opening_lines().iter().map(TicketLine::text));
    report.add_lines(ticket.client_lines().iter().map(TicketLine::text));
    report.add_blank_line();
    report.add_lines(ticket.person_lines().iter().map(TicketLine::text));
    add_list(&mut report, &ticket.deployment_lines());
    add_list(&mut report, &ticket.other_change_lines());
    add_list(&mut report, &ticket.outlook_lines());
    report.add_to_full_report_only(details(advice, &ticket));

    report.add_lines(ticket.answers);
    // The bounds are the limits of the search for faults, such as 3 faults in 4 calls. If the scenario file has a fault
    // of its own, that was tested too.
    let own_fault = if advice.spec().base_scenario().fault.plan.is_empty() { "" } else { ", and the file's own fault" };
    report.add_line(format!("Bounds: {}{own_fault}.", advice.describe_bounds()));
    if ticket.outlook.untested.is_none() {
        report.add_line(advice.untested_sentence());
    }

    let search = advice.ci_search();
    report.add_line(format!("--scenario-out {} saves the recommended scenario. Run this in CI:", shell_quoted(file)));
    report.add_lines(ci_commands(search.as_ref(), file).iter().map(|command| format!("  {command}")));
    report.add_lines(ci_caveat(advice, search.as_ref()));

    if !advice.is_safe() {
        report.add_to_full_report_only([recipe::GUARD_HINT.to_owned()]);
        report.add_to_short_report_only("--details adds a timeline, and the changes to the scenario file.");
    }
    report.text_within(LINES_MAX, length)
}

fn add_verdict(report: &mut Outline, advice: &Advice, ticket: &Ticket) {
    let reasons = ticket.verdict.reasons();
    let verdict = report.add_lines(std::iter::once(ticket.title()).chain(reasons.iter().map(TicketLine::text)));
    if matches!(ticket.verdict, TicketVerdict::Safe { .. }) {
        verdict.when_shortened(Cut::Lists, [ticket.title_in_one_line()]);
    }
    report.add_line(advice.setup_line());

    if let Some(failure) = advice.simulate_example_failure() {
        excerpt::add_brief_example(report, &failure);
        report.add_lines(crash_hint(&failure, advice.spec()));
    }
}

/// Adds a section of the ticket, which becomes one line if the report is too long.
fn add_list(report: &mut Outline, lines: &[TicketLine]) {
    if lines.is_empty() {
        return;
    }
    let sentences: Vec<String> = lines.iter().map(|line| line.text_with_bullet("")).collect();
    report.add_blank_line();
    report.add_lines(lines.iter().map(TicketLine::text)).when_shortened(Cut::Lists, [sentences.join(" ")]);
}

/// More examples and the recipe as code, if the policy is unsafe.
fn details(advice: &Advice, ticket: &Ticket) -> Vec<String> {
    let mut lines = vec![String::new()];
    if advice.is_safe() {
        return lines;
    }

    let failed = advice.assumptions().failed;
    if failed.len() > 1 {
        lines.push("Runs that show each harm:".to_owned());
        lines.extend(failed.iter().map(|failed| assumptions::witness_line(&failed.failure)));
        lines.push(String::new());
    }
    if shows_recipe(advice, ticket) {
        lines.push(RECIPE_INTRODUCTION.to_owned());
        lines.extend(code_outline().lines.iter().map(|line| format!("  {line}").trim_end().to_owned()));
        lines.push(String::new());
    }
    lines
}

/// The full advice as Markdown, plus the counterexample and the recommended contents of the scenario `file`.
pub fn markdown(advice: &Advice, file: &str) -> String {
    let has_backticks = pretty(advice.spec()).contains('`');
    let masked = if has_backticks { advice.with_character_replaced('`', MASKED_BACKTICK) } else { None };
    let prose = Prose { keeps_code_spans: !has_backticks || masked.is_some() };
    // Code blocks need the user's exact texts, so only sentences come from this copy.
    let in_prose = masked.as_ref().unwrap_or(advice);

    build_string(|out| {
        let ticket = in_prose.ticket();
        write_ticket(out, &ticket, prose)?;
        writeln!(out, "Operation: {}.\n", prose.escape(&tool_and_contract(in_prose)))?;
        writeln!(out, "{}\n", prose.escape(&in_prose.setup_line()))?;
        writeln!(out, "Bounds: {}.", prose.escape(&in_prose.describe_bounds()))?;

        if let Some(snippet) = advice.changes().as_ref().and_then(fix::snippet) {
            writeln!(out, "\nIn the scenario file, the client's changes are:\n\n```text\n{snippet}\n```")?;
        }
        if shows_recipe(advice, &ticket) {
            write_recipe(out)?;
        }
        if !advice.is_safe() {
            writeln!(out, "\n{}", recipe::GUARD_HINT)?;
        }
        write_counterexample(out, advice)?;
        write_scenario_and_ci(out, advice, file, prose)
    })
}

/// Takes the place of a backtick in the user's texts while sentences are built, so that every other backtick belongs to
/// one of our own code spans. It is the Greek grave accent, which is as wide.
const MASKED_BACKTICK: char = '\u{1fef}';

/// Escapes sentences for Markdown. They mix our own code spans with the names in the user's file.
#[derive(Clone, Copy)]
struct Prose {
    /// False if a name may have an unmasked backtick, which could end one of those spans or start another.
    keeps_code_spans: bool,
}

impl Prose {
    fn escape(self, text: &str) -> String {
        if !self.keeps_code_spans {
            return cell(text);
        }
        let parts = text.split('`').enumerate();
        let escaped: String =
            parts.map(|(index, part)| if index % 2 == 0 { cell(part) } else { format!("`{part}`") }).collect();
        escaped.replace(MASKED_BACKTICK, r"\`")
    }

    fn write_lines(self, out: &mut impl Write, lines: &[TicketLine]) -> fmt::Result {
        lines.iter().try_for_each(|line| writeln!(out, "{}\n", self.escape(&line.text())))
    }

    fn write_checkboxes(self, out: &mut impl Write, lines: &[TicketLine]) -> fmt::Result {
        lines.iter().try_for_each(|line| {
            let checkbox = if matches!(line, TicketLine::Step(..) | TicketLine::Bullet(_)) { "- [ ] " } else { "" };
            writeln!(out, "{checkbox}{}\n", self.escape(&line.text_with_bullet("")))
        })
    }
}

fn write_ticket(out: &mut impl Write, ticket: &Ticket, prose: Prose) -> fmt::Result {
    writeln!(out, "# {}\n", prose.escape(&ticket.title()))?;
    prose.write_lines(out, &ticket.verdict.reasons())?;

    writeln!(out, "## To do\n")?;
    prose.write_lines(out, &ticket.opening_lines())?;
    prose.write_checkboxes(out, &ticket.client_lines())?;
    prose.write_lines(out, &ticket.person_lines())?;
    prose.write_lines(out, &ticket.deployment_lines())?;
    prose.write_checkboxes(out, &ticket.other_change_lines())?;
    prose.write_lines(out, &ticket.outlook_lines())?;

    writeln!(out, "## Current setup\n")?;
    prose.write_lines(out, &ticket.answer_lines())
}

/// The recipe's code resends, so it would contradict the advice to send once.
const fn shows_recipe(advice: &Advice, ticket: &Ticket) -> bool {
    !advice.is_safe() && !ticket.procedure.sends_once
}

fn write_recipe(out: &mut impl Write) -> fmt::Result {
    writeln!(out, "\n## The recipe\n\n{RECIPE_INTRODUCTION}\n\n```python")?;
    for line in &code_outline().lines {
        writeln!(out, "{line}")?;
    }
    writeln!(out, "```")
}

fn write_counterexample(out: &mut impl Write, advice: &Advice) -> fmt::Result {
    let Some(run) = advice.counterexample().and_then(|spec| spec.simulate().ok()) else {
        return Ok(());
    };
    writeln!(out, "\n## Counterexample\n\n```text\n{}```", story::text(&run))
}

fn write_scenario_and_ci(out: &mut impl Write, advice: &Advice, file: &str, prose: Prose) -> fmt::Result {
    let is_stopgap = !advice.is_recommendation_safe();
    let with_policy = if is_stopgap { "with the policy for today's service" } else { "with the recommended policy" };
    writeln!(out, "\n## The scenario file\n\n`{file}`, {with_policy}:\n")?;
    writeln!(out, "```json\n{}```\n", pretty(&advice.recommended_spec()))?;

    let search = advice.ci_search();
    writeln!(out, "Run this in CI:\n\n```sh\n{}\n```", ci_commands(search.as_ref(), file).join("\n"))?;
    if let Some(caveat) = ci_caveat(advice, search.as_ref()) {
        writeln!(out, "\n{}", prose.escape(&caveat))?;
    }
    Ok(())
}

fn tool_and_contract(advice: &Advice) -> String {
    let tool = truncated_name(&advice.spec().settings().task.tool);
    format!("{tool} against {}", contract_label(&advice.spec().settings().contract.name))
}

/// The advice as JSON. `has_no_answers` means that the user gave no answers, so the listed ones are assumed.
pub fn json(advice: &Advice, file: &str, has_no_answers: bool) -> String {
    let answer_ids = all_questions().into_iter().map(|question| {
        let answer_id = answer_id_in(&question, advice.answered_spec());
        (question.id, answer_id)
    });
    let current_policy = &advice.current;
    let ticket = advice.ticket();
    pretty(&json!({
        "assumed": has_no_answers,
        "answers": answer_ids.collect::<Value>(),
        "safe": advice.is_safe(),
        "title": ticket.title_in_one_line(),
        "verdict": advice.verdict_lines().join(" "),
        "assumptions": assumptions::json(&advice.assumptions()),
        "assumesKeysNeverExpire": relies_on_permanent_keys(advice.spec()),
        "setup": advice.spec().describe_setup(),
        "bounds": advice.describe_bounds(),
        "plans": current_policy.plans,
        "escalations": current_policy.escalations,
        "falseFailures": current_policy.false_failures,
        "counterexample": advice.counterexample(),
        "mend": ticket.fix_lines("").join(" "),
        "mendedBy": match advice.remedy {
            Remedy::Unneeded => "unneeded",
            Remedy::Policy(_) => "policy",
            Remedy::Service => "another-answer",
            Remedy::None => "nothing",
        },
        "recipe": advice.recommended_spec(),
        "checklist": ticket.checklist(),
        "ci": ci_line(advice, file),
    }))
}

/// The CI commands that test the recommended policy, joined by `&&`.
pub(super) fn ci_line(advice: &Advice, file: &str) -> String {
    ci_commands(advice.ci_search().as_ref(), file).join(" && ")
}

/// The CI commands one by one, because not every shell has `&&`. `search` is the widest search for faults that the
/// recommended policy passes, if it passes any.
fn ci_commands(search: Option<&CiSearch>, file: &str) -> Vec<String> {
    let file = shell_quoted(file);
    let mut commands = vec![format!("retryscope check {file}")];
    commands.extend(search.map(|search| format!("retryscope explore {file} {}", search.command_options())));
    commands
}

fn shell_quoted(file: &str) -> String {
    let is_safe_unquoted = file.chars().all(|c| c.is_alphanumeric() || "/._-".contains(c));
    if is_safe_unquoted { file.to_owned() } else { format!("'{}'", file.replace('\'', r"'\''")) }
}

/// A warning about the CI commands. A stopgap policy is not safe, so they either fail or leave some faults out.
fn ci_caveat(advice: &Advice, search: Option<&CiSearch>) -> Option<String> {
    let is_stopgap_policy = advice.stopgap.is_some() && !advice.is_safe();
    if !is_stopgap_policy {
        return None;
    }

    let has_no_fix = matches!(advice.remedy, Remedy::None);
    let until = if has_no_fix { "" } else { " until the service has changed" };

    // `retryscope check` runs the recommended scenario once, without a fault. That can still fail, for example if the
    // scenario crashes the agent.
    if advice.recommended_spec().simulate().is_ok_and(|run| !run.unmet_expectations().is_empty()) {
        return Some(format!("This check fails{until}: the outcome is wrong even without a fault."));
    }
    match search {
        Some(search) => search.describe_omitted_faults(),
        None => Some(format!("This checks only one run. `retryscope explore` fails for this file{until}.")),
    }
}
