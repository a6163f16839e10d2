//! The options of a question, before and after its answer. `assets/export/questions.js` marks the reader's choice.

use retryscope_core::lesson::{Choice, ResolvedQuestion};

use crate::export::markup::{Element, element};

/// The options as buttons. Nothing in their markup reveals the right one.
pub(super) fn options(question: &ResolvedQuestion) -> Element {
    let option = |(option, number): (&Choice, usize)| {
        let button = element("button").attribute("type", "button");
        element("li").child(button.child(element("b").text(number)).child(element("span").prose(&option.text)))
    };
    element("ol").class("options").children(question.options.iter().zip(1..).map(option))
}

/// The options marked right or wrong, each with its feedback.
///
/// Normally the reader sees only the feedback of the option that they chose, and the page's headline explains the right
/// answer. Without a headline, the class `explained` makes the feedback of the right option visible too.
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
