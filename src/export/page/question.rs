//! The options of a question, before and after its answer. `assets/export/questions.js` marks the reader's choice.

use retryscope_core::lesson::{Choice, ResolvedQuestion};

use crate::export::markup::{Element, element};

/// The options as buttons. Nothing in their markup tells them apart.
pub(super) fn options(question: &ResolvedQuestion) -> Element {
    let option = |(option, number): (&Choice, usize)| {
        let button = element("button").attribute("type", "button");
        element("li").child(button.child(element("b").text(number)).child(element("span").prose(&option.text)))
    };
    element("ol").class("options").children(question.options.iter().zip(1..).map(option))
}

/// The options with their feedback, which is shown under the reader's own. If the page has no headline to say why
/// the right option is right, its feedback is always shown.
pub(super) fn answers(question: &ResolvedQuestion, has_headline: bool) -> Element {
    let option = |option: &Choice| {
        let (class, mark, meaning) = if option.right { ("right", "✓", "Right:") } else { ("wrong", "×", "Wrong:") };
        let explained = if option.right && !has_headline { " explained" } else { "" };
        element("li")
            .class(format!("{class}{explained}"))
            .child(element("b").attribute("role", "img").attribute("aria-label", meaning).text(mark))
            .child(element("span").prose(&option.text))
            .child(element("p").class("feedback").prose(&option.why))
    };
    element("ol").class("options").children(question.options.iter().map(option))
}
