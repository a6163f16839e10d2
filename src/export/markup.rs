//! Escaping, elements and templates for HTML and SVG.

use std::fmt::{self, Display, Write as _};

pub use retryscope_core::model::text::escape_markup as escape;

/// An element under construction. Its attributes and its text are always escaped.
pub(super) struct Element {
    name: &'static str,
    attributes: String,
    content: String,
}

pub(super) const fn element(name: &'static str) -> Element {
    Element { name, attributes: String::new(), content: String::new() }
}

impl Element {
    pub(super) fn attribute(mut self, name: &'static str, value: impl Display) -> Self {
        _ = write!(self.attributes, " {name}=\"{}\"", escape(&value.to_string()));
        self
    }

    pub(super) fn optional_attribute(self, name: &'static str, value: Option<impl Display>) -> Self {
        match value {
            Some(value) => self.attribute(name, value),
            None => self,
        }
    }

    pub(super) fn class(self, names: impl Display) -> Self {
        self.attribute("class", names)
    }

    pub(super) fn text(mut self, text: impl Display) -> Self {
        self.content.push_str(&escape(&text.to_string()));
        self
    }

    /// Appends a lesson's sentence, in which pairs of backticks mark code.
    pub(super) fn prose(self, text: &str) -> Self {
        let mut sentence = self.attribute("dir", "auto");
        let has_unpaired_backtick = !text.matches('`').count().is_multiple_of(2);
        if has_unpaired_backtick {
            return sentence.text(text);
        }
        for (index, part) in text.split('`').enumerate() {
            let is_code = index % 2 == 1;
            sentence = if is_code { sentence.child(element("code").text(part)) } else { sentence.text(part) };
        }
        sentence
    }

    pub(super) fn child(self, child: Self) -> Self {
        self.children([child])
    }

    pub(super) fn children(mut self, children: impl IntoIterator<Item = Self>) -> Self {
        for child in children {
            _ = write!(self.content, "{child}");
        }
        self
    }
}

impl Display for Element {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { name, attributes, content } = self;
        // A `wbr` has no end tag. A `path` is empty and always inside SVG, where HTML allows the self-closing tag too.
        if matches!(*name, "wbr" | "path") {
            write!(f, "<{name}{attributes}/>")
        } else {
            write!(f, "<{name}{attributes}>{content}</{name}>")
        }
    }
}

/// Replaces each `{{name}}` in one pass, so inserted text is never expanded. Panics on an unknown placeholder.
pub(super) fn fill(template: &str, values: &[(&str, &str)]) -> String {
    let mut page = String::new();
    let mut rest = template;
    while let Some((before, after)) = rest.split_once("{{") {
        let (name, after) = after.split_once("}}").expect("a closed placeholder");
        let (_, text) = values.iter().find(|(known, _)| *known == name).expect("a known placeholder");
        page.push_str(before);
        page.push_str(text);
        rest = after;
    }
    page.push_str(rest);
    page
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn inserted_text_is_not_expanded() {
        assert_eq!(fill("a {{x}} b {{y}}", &[("x", "{{y}}"), ("y", "2")]), "a {{y}} b 2");
        assert_eq!(escape("<a href='x' id=\"y\">&"), "&lt;a href=&#39;x&#39; id=&quot;y&quot;&gt;&amp;");
    }

    #[test]
    fn an_element_escapes_its_attributes_and_its_text() {
        let link = element("a").attribute("href", "\"><b>").text("<i>");
        assert_eq!(link.to_string(), "<a href=\"&quot;&gt;&lt;b&gt;\">&lt;i&gt;</a>");
        assert_eq!(element("p").prose("a `<b>` c").to_string(), "<p dir=\"auto\">a <code>&lt;b&gt;</code> c</p>");
        assert_eq!(element("p").prose("a ` c").to_string(), "<p dir=\"auto\">a ` c</p>");
    }
}
