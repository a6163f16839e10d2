//! Finds the functions that a shell line defines, so that the parser can read a body at each of its calls.
//!
//! In `send() { curl ...; }; until send; do sleep 1; done`, that puts `curl` inside the loop.

use std::collections::{BTreeMap, HashMap};
use std::ops::Range;

use super::loops::Position;
use crate::evidence::Fingerprint;
use crate::import::shell::tokens::{Token, WordPiece};

/// The functions of one line.
#[derive(Default)]
pub(super) struct Functions<'a> {
    pub by_name: BTreeMap<&'a str, Function<'a>>,
    /// The bodies that were defined and then replaced, without a call in between.
    pub replaced: Vec<&'a [Token<'a>]>,
    /// The calls whose bodies are being read. The innermost comes last.
    pub calls: Vec<FunctionCall>,
}

pub(super) struct Function<'a> {
    pub body: &'a [Token<'a>],
    pub was_called: bool,
}

pub(super) struct FunctionCall {
    pub name: String,
    pub position: Position,
    /// A hash of the arguments of this call and of those around it. `None` if there are none.
    pub arguments: Option<Fingerprint>,
}

impl<'a> Functions<'a> {
    pub(super) fn define(&mut self, name: &'a str, body: &'a [Token<'a>]) {
        let earlier = self.by_name.insert(name, Function { body, was_called: false });
        self.replaced.extend(earlier.filter(|function| !function.was_called).map(|function| function.body));
    }

    /// Removes and returns the bodies that no command has called.
    pub(super) fn take_uncalled(&mut self) -> Vec<&'a [Token<'a>]> {
        let uncalled = self.by_name.extract_if(.., |_, function| !function.was_called);
        uncalled.map(|(_, function)| function.body).chain(self.replaced.drain(..)).collect()
    }
}

pub(super) struct Definition<'a> {
    pub name: &'a str,
    /// The indices of the tokens between its brackets.
    pub body: Range<usize>,
}

/// The definitions `name() { ... }`, `name() ( ... )` and `function name { ... }`, by the index of their first token.
pub(super) fn definitions<'a>(tokens: &'a [Token<'a>]) -> HashMap<usize, Definition<'a>> {
    let mut definitions = HashMap::new();
    let mut open_braces = Vec::new();
    let mut open_parentheses = Vec::new();
    for (index, token) in tokens.iter().enumerate() {
        let mut opening = None;
        match (token, token.literal_text()) {
            (_, Some("{")) => open_braces.push(index),
            (_, Some("}")) => opening = open_braces.pop(),
            (Token::Control("("), _) => open_parentheses.push(index),
            (Token::Control(")"), _) => opening = open_parentheses.pop(),
            _ => {}
        }
        // The `()` of a header is no body.
        if let Some(opening) = opening.filter(|opening| opening + 1 < index)
            && let Some((start, name)) = header_at_end_of(&tokens[..opening])
        {
            definitions.insert(start, Definition { name, body: opening + 1..index });
        }
    }
    definitions
}

/// The index at which the header of a function starts, and the function's name.
fn header_at_end_of<'a>(mut tokens: &'a [Token<'a>]) -> Option<(usize, &'a str)> {
    while let [before @ .., Token::Control("\n")] = tokens {
        tokens = before;
    }
    let (has_parentheses, to_name) = match tokens {
        [before @ .., Token::Control("("), Token::Control(")")] => (true, before),
        _ => (false, tokens),
    };

    let (name, before) = to_name.split_last()?;
    if before.last().and_then(Token::literal_text) == Some("function") {
        return Some((before.len() - 1, name.literal_text()?));
    }
    has_parentheses.then_some((before.len(), name.literal_text()?))
}

/// About the length of the text that gave these tokens.
pub(super) fn byte_count(tokens: &[Token<'_>]) -> usize {
    let piece_bytes = |piece: &WordPiece<'_>| match piece {
        WordPiece::Text(text) => text.len(),
        WordPiece::Parameter(source) | WordPiece::Substitution { source, .. } => source.len(),
    };
    let token_bytes = |token: &Token<'_>| match token {
        Token::Word(word) => 1 + word.pieces.iter().map(piece_bytes).sum::<usize>(),
        Token::Control(operator) | Token::Redirection(operator) => operator.len(),
    };
    tokens.iter().map(token_bytes).sum()
}
