//! Splits and shortens the text of a model's tool call.
//!
//! A lesson page can *script* what the model writes. A scripted text is either a whole call, such as
//! `pay(acme, memo: "May")`, or one argument, such as `memo: "May"`.
//!
//! The *forms* of an argument are its alternative texts, longest first: `memo: "May"`, and then `"May"`.

use crate::stage::sequence::difference::forms_showing_difference;
use crate::theme::Appearance;

/// The tool's name, if a scripted text is a whole call such as `create_charge(acme)`.
pub(super) fn tool_if_whole_call(text: &str) -> Option<&str> {
    text.split_once('(').map(|(tool, _)| tool).filter(|tool| !tool.contains([' ', '"']))
}

/// The two rows of a scripted call with a named argument: `pay(acme, memo: "May")` gives `pay(acme` and `memo: "May"`.
/// The comma and the closing bracket are dropped.
pub(in crate::stage::sequence) fn split_call(text: &str) -> Option<(&str, &str)> {
    tool_if_whole_call(text)?;
    let call = text.strip_suffix(')')?;
    let mut splits = call.match_indices(", ").map(|(index, comma)| (&call[..index], &call[index + comma.len()..]));
    splits.find(|(before, after)| {
        let is_comma_outside_quotes = before.matches('"').count().is_multiple_of(2);
        is_comma_outside_quotes && ArgumentText::parse(after).name.is_some()
    })
}

/// The two parts of `description: "March invoice"`.
pub(super) struct ArgumentText<'a> {
    pub(super) name: Option<&'a str>,
    pub(super) value: &'a str,
}

impl<'a> ArgumentText<'a> {
    /// Splits a scripted text. If it does not start with a name and a colon, all of it is the value.
    pub(super) fn parse(text: &'a str) -> Self {
        match text.split_once(": ") {
            Some((name, value)) if !name.contains([' ', '"']) => Self { name: Some(name), value },
            _ => Self { name: None, value: text },
        }
    }

    /// The forms of the argument, longest first. The name is dropped first, and then the value is shortened.
    ///
    /// If the model rewords a call, the stage shows both the original call and the retry. `contrasting_value` is this
    /// argument's value in the other of those calls. Shortening keeps the difference visible. For example, if the
    /// original says "will arrive on Monday", the retry's "will arrive on Tuesday" becomes "…Tuesday".
    pub(super) fn forms(&self, appearance: Appearance, contrasting_value: Option<&str>) -> Vec<String> {
        let values = forms_showing_difference(appearance, self.value, contrasting_value);
        let named = self.name.zip(values.first()).map(|(name, value)| format!("{name}: {value}"));
        named.into_iter().chain(values).collect()
    }
}
