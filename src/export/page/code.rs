//! The code that a page of a lesson talks about, as HTML.
//!
//! A *step* is a numbered explanation of one line of that code. A *decision* says what the harness does after one kind
//! of response, such as reporting "completed" after a success.

use retryscope_core::internal::lesson::{NextStep, RecipeDecision, Step};

use crate::export::markup::{Element, element};
use crate::tui::code::{Change, CodeLine, CodeView};

/// The code, followed by the list of its steps.
pub(super) fn listing(code: &CodeView, steps: &[Step]) -> Element {
    let is_diff = code.lines.iter().any(|line| line.change != Change::Same);
    let caption =
        if code.subtitle.is_empty() { code.title.clone() } else { format!("{}: {}", code.title, code.subtitle) };
    let lines = code.lines.iter().zip(1..).map(|(code_line, number)| {
        let step = steps.iter().position(|step| step.line == number);
        line(code_line, is_diff).optional_attribute("data-step", step.map(|index| index + 1))
    });
    let figure = element("figure")
        .class(if steps.is_empty() { "code" } else { "code steps" })
        .child(element("figcaption").text(caption))
        .child(element("pre").children(lines));
    if steps.is_empty() {
        return figure;
    }

    let explanations = steps.iter().map(|step| element("li").prose(&step.sentence()));
    figure.child(element("ol").children(explanations))
}

/// The steps and the decisions of a recipe. Its code is folded away below them.
pub(super) fn recipe(steps: &[Step], decisions: &[RecipeDecision], listing: Option<Element>) -> Element {
    element("div")
        .class("steps decisions")
        .child(element("ol").children(steps.iter().map(step_item)))
        .child(element("h3").text("After each attempt"))
        .child(element("dl").children(decisions.iter().map(decision_row)))
        .children(listing.map(|listing| element("details").child(element("summary").text("Code")).child(listing)))
}

fn step_item(step: &Step) -> Element {
    match &step.verb {
        Some(verb) => element("li").child(element("b").class("verb").text(verb)).text(" ").prose(&step.text),
        None => element("li").prose(&step.text),
    }
}

fn decision_row(RecipeDecision { after: response, detail, then: next_step }: &RecipeDecision) -> Element {
    let (class, mark) = match next_step {
        NextStep::Completed => ("good", "✓"),
        NextStep::Failed => ("", "-"),
        NextStep::Resend => ("", "▷"),
        NextStep::Unknown => ("other", "?"),
    };
    let [long_label, _] = next_step.long_and_short_label();
    element("div")
        .child(element("dt").child(element("b").text(response)).text(detail))
        .child(element("dd").class(class).text(format!("{mark} {long_label}")))
}

fn line(line: &CodeLine, is_diff: bool) -> Element {
    let (tag, marker) = match line.change {
        Change::Added => ("ins", "+ "),
        Change::Removed => ("del", "- "),
        _ => ("span", if is_diff { "  " } else { "" }),
    };
    let flaw = line.flaw.map(|flaw| element("em").text(format!("× {flaw}")));
    element(tag)
        .optional_attribute("class", line.is_marked.then_some("marked"))
        .text(marker)
        .text(&line.text)
        .children(flaw)
}
