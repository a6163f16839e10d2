//! The *figure* of a lesson page, which is the HTML that it has besides its text and its stage.
//!
//! The figure of a [slide](super) is a large text, a bar chart, a checklist or code. Any other page may have code or a
//! QR code.
//!
//! Code can have *steps*, which each explain one line, and *decisions*, which each say what follows a kind of response.

use retryscope_core::lesson::Code;
use retryscope_core::lesson::staging::{Bar, NextStep, RecipeDecision, Step, list_item};
use retryscope_core::lesson::{Roles, Slide};
use retryscope_core::model::Text;
use retryscope_screen::app::App;
use retryscope_screen::explain::code::{Change, CodeLine, CodeView};
use retryscope_screen::lesson::state::PageKind;

use super::clips::discussed_code;
use super::link;
use crate::export::markup::{Element, element};

/// The figure of the open page, which must not be a summary.
pub(super) fn of_page(app: &App) -> Option<Element> {
    let lesson = app.lesson_state();
    match app.slide() {
        Some(Slide::Text { title, link }) => match lesson.staging().bars.as_slice() {
            [] => Some(text_slide(title.as_deref(), lesson.narration(), link.as_deref())),
            chart_bars => Some(chart(title.as_deref(), chart_bars, lesson.narration(), link.as_deref())),
        },
        Some(Slide::Diagram(roles)) => Some(checklist(roles)),
        // A slide with code, or a page with a stage.
        _ => code_figure(app).or_else(|| source_qr_code(app)),
    }
}

/// The page's code with its numbered steps. The recipe's page also has a table of the harness's decisions. On that
/// page, the code is collapsed below the table.
fn code_figure(app: &App) -> Option<Element> {
    let staging = app.lesson_state().staging();
    let code_steps = staging.code.as_ref().map_or_default(Code::steps);
    let listing = discussed_code(app).map(|code| listing(&code, code_steps));
    match staging.recipe_decisions() {
        [] => listing,
        listed => Some(recipe(code_steps, listed, listing)),
    }
}

/// The QR code of the link that the page cites. A question shows its source only with the answer.
fn source_qr_code(app: &App) -> Option<Element> {
    let lesson = app.lesson_state();
    if lesson.page().kind == PageKind::Question {
        return None;
    }
    link::qr_code(lesson.staging().source.as_deref()?)
}

fn text_slide(title: Option<&str>, sentences: &[Text], link: Option<&str>) -> Element {
    let words = element("div")
        .children(title.map(|title| element("h2").prose(title)))
        .children(sentences.chunk_by(are_list_items).map(list_or_paragraph))
        .children(link.map(link::paragraph));
    element("div").class("slide").child(words).children(link.and_then(link::qr_code))
}

fn are_list_items(first: &Text, second: &Text) -> bool {
    list_item(first).is_some() && list_item(second).is_some()
}

/// `paragraphs` are either the items of one list, or a single paragraph.
fn list_or_paragraph(paragraphs: &[Text]) -> Element {
    if list_item(&paragraphs[0]).is_none() {
        return element("p").prose(&paragraphs[0]);
    }
    element("ul").children(paragraphs.iter().filter_map(list_item).map(|item| element("li").prose(item)))
}

fn chart(title: Option<&str>, bars: &[Bar], sentences: &[Text], link: Option<&str>) -> Element {
    let longest = bars.iter().map(|bar| bar.thousandths).max().unwrap_or(0).max(1);
    element("div")
        .class("chart")
        .children(title.map(|title| element("h3").prose(title)))
        .child(element("dl").children(bars.iter().map(|bar| chart_row(bar, longest))))
        .children(sentences.iter().map(|sentence| element("p").prose(sentence)))
        .children(link.map(link::paragraph))
}

/// The page's security policy allows no inline styles, so a bar is an SVG rectangle in an image as wide as `longest`.
fn chart_row(bar: &Bar, longest: u32) -> Element {
    let drawing = element("svg")
        .attribute("viewBox", format!("0 0 {longest} 1"))
        .attribute("preserveAspectRatio", "none")
        .attribute("aria-hidden", "true")
        .child(element("rect").attribute("width", bar.thousandths).attribute("height", 1));
    let value = element("dd").child(element("b").text(bar.value_text())).child(drawing);
    element("div").child(element("dt").prose(&bar.label)).child(value)
}

/// What each party, such as the harness or the service, must provide.
fn checklist(roles: &Roles) -> Element {
    let entries = roles
        .each()
        .map(|(name, provides)| element("div").child(element("dt").text(name)).child(element("dd").prose(provides)));
    element("dl").class("checklist").children(entries)
}

/// The code, followed by the list of its steps.
fn listing(code: &CodeView, steps: &[Step]) -> Element {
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

    // A narrow column may break `Timeout/409/429/5xx` after a slash, instead of within a word.
    let mut response_label = element("b");
    for part in response.split_inclusive('/') {
        response_label = response_label.text(part).children(part.ends_with('/').then(|| element("wbr")));
    }
    element("div")
        .child(element("dt").child(response_label).text(detail))
        .child(element("dd").class(class).text(format!("{mark} {long_label}")))
}

fn line(line: &CodeLine, is_diff: bool) -> Element {
    let (tag, marker) = match line.change {
        Change::Added => ("ins", "+ "),
        Change::Removed => ("del", "- "),
        Change::Same => ("span", if is_diff { "  " } else { "" }),
    };
    let flaw = line.flaw.map(|flaw| element("em").text(format!("× {flaw}")));
    element(tag)
        .optional_attribute("class", line.is_marked.then_some("marked"))
        .text(marker)
        .text(&line.text)
        .children(flaw)
}
