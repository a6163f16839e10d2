//! Takes here-documents out of a line before it is tokenized.
//!
//! The tokenizer loops forever or panics on some malformed ones, and the word parser reads their prose as shell syntax.

/// Starts the word that replaces a document. Its number follows.
const PLACEHOLDER: &str = "__here_document_";

#[derive(Debug, Default)]
pub(super) struct HereDocuments(Vec<String>);

impl HereDocuments {
    /// Replaces each here-document by a here-string with a placeholder, and joins continued lines. No `<<` remains.
    pub(super) fn extract(&mut self, script: &str) -> String {
        let mut result = String::new();
        let mut lines = script.lines();
        // After one search for a closing line has failed, more would take quadratic time.
        let mut is_searching = true;
        while let Some(mut line) = lines.next() {
            while let Some((before, tag, after)) = opening(line).filter(|_| is_searching) {
                let is_closing = |line: &str| line.trim().trim_end_matches([')', '"', '\'']) == tag;
                let Some(length) = lines.clone().position(is_closing) else {
                    is_searching = false;
                    break;
                };
                self.0.push(lines.by_ref().take(length).collect::<Vec<_>>().join("\n"));
                let closers = lines.next().and_then(|line| line.trim().strip_prefix(tag)).unwrap_or_default();
                result.extend([before, "<<<", PLACEHOLDER, &(self.0.len() - 1).to_string(), " "]);
                line = after;
                if !closers.is_empty() {
                    result.extend([std::mem::take(&mut line), closers]);
                }
            }
            match line.strip_suffix('\\') {
                Some(continued) => result.extend([continued, " "]),
                None => result.extend([line, "\n"]),
            }
        }
        separate_angle_brackets(&result)
    }

    /// The document that a word stands for.
    pub(super) fn get(&self, word: &str) -> Option<&str> {
        self.0.get(word.strip_prefix(PLACEHOLDER)?.parse::<usize>().ok()?).map(String::as_str)
    }
}

/// The text before the first `<<TAG` in a line, the tag, and the text after it.
fn opening(line: &str) -> Option<(&str, &str, &str)> {
    let (before, rest) = line.split_once("<<")?;
    let rest = rest.trim_start_matches(['-', ' ']).trim_start_matches('\\');
    let quote = rest.chars().next().filter(|first| matches!(first, '\'' | '"'));
    let rest = &rest[usize::from(quote.is_some())..];
    let end = rest.find(|letter: char| !letter.is_alphanumeric() && letter != '_').unwrap_or(rest.len());
    let (tag, after) = rest.split_at(end);
    let after = quote.map_or(Some(after), |quote| after.trim_start_matches('\\').strip_prefix(quote))?;
    tag.starts_with(|first: char| !first.is_ascii_digit()).then_some((before, tag, after))
}

/// Puts spaces into every run of `<` that is not the here-string operator.
fn separate_angle_brackets(mut text: &str) -> String {
    let mut result = String::with_capacity(text.len());
    while let Some(start) = text.find("<<") {
        let after = text[start..].trim_start_matches('<');
        let length = text.len() - start - after.len();
        let before = &text[..start];
        // A backslash would take one bracket out of the operator.
        let is_here_string = length == 3 && !before.ends_with('\\');
        result.extend([before, &if is_here_string { "<<<".to_owned() } else { "< ".repeat(length) }]);
        text = after;
    }
    result + text
}
