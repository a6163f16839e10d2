//! The code that a page of a lesson talks about.

use retryscope_core::internal::lesson::{NextStep, RecipeDecision, Step};

use crate::export::markup::{Element, element};
use crate::tui::code::{Change, CodeLine, CodeView};

pub(super) fn listing(code: &CodeView, steps: &[Step]) -> Element {
    let is_diff = code.lines.iter().any(|line| line.change != Change::Same);
    let caption =
        if code.subtitle.is_empty() { code.title.clone() } else { format!("{}: {}", code.title, code.subtitle) };
    let lines = code.lines.iter().zip(1..).map(|(code_line, number)| {
        let step = steps.iter().position(|step| step.line == number);
        line(code_line, is_diff).optional_attribute("data-step", step.map(|index| index + 1))
    });
    let explanations = steps.iter().map(|step| element("li").prose(&step.sentence()));
    element("figure")
        .class(if steps.is_empty() { "code" } else { "code steps" })
        .child(element("figcaption").text(caption))
        .child(element("pre").children(lines))
        .children((!steps.is_empty()).then(|| element("ol").children(explanations)))
}

/// The steps and the decisions of a recipe. Its code is folded away below them.
pub(super) fn recipe(steps: &[Step], decisions: &[RecipeDecision], listing: Option<Element>) -> Element {
    let row = |RecipeDecision { after, detail, then }: &RecipeDecision| {
        let (class, mark) = match then {
            NextStep::Completed => ("good", "✓"),
            NextStep::Failed => ("", "-"),
            NextStep::Resend => ("", "▷"),
            NextStep::Unknown => ("other", "?"),
        };
        let response = element("dt").child(element("b").text(after)).text(detail);
        element("div").child(response).child(element("dd").class(class).text(format!("{mark} {}", then.labels()[0])))
    };
    let step = |Step { verb, text, .. }: &Step| {
        let verb = verb.as_ref().map(|verb| element("b").class("verb").text(verb));
        let space = if verb.is_some() { " " } else { "" };
        element("li").children(verb).text(space).prose(text)
    };
    element("div")
        .class("steps decisions")
        .child(element("ol").children(steps.iter().map(step)))
        .child(element("h3").text("After each attempt"))
        .child(element("dl").children(decisions.iter().map(row)))
        .children(listing.map(|listing| element("details").child(element("summary").text("Code")).child(listing)))
}

fn line(line: &CodeLine, is_diff: bool) -> Element {
    let (name, marker) = match line.change {
        Change::Added => ("ins", "+ "),
        Change::Removed => ("del", "- "),
        _ => ("span", if is_diff { "  " } else { "" }),
    };
    let flaw = line.flaw.map(|flaw| element("em").text(format!("× {flaw}")));
    element(name)
        .optional_attribute("class", line.is_marked.then_some("marked"))
        .text(marker)
        .text(&line.text)
        .children(flaw)
}
