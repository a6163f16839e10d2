//! Splits a shell line into words and operators, after POSIX's Shell Command Language, sections 2.2, 2.3 and 2.7.
//!
//! It never backtracks, so its time is linear in the length of the line. Of Bash's additions, it knows `$'...'`, `<<<`,
//! `&>` and `|&`.

use crate::import::limit::{Limit, SHELL_DEPTH_MAX, WORDS_MAX};

/// The longer of two operators that start alike comes first.
const OPERATORS: [&str; 21] = [
    "<<<", "<<-", "&>>", "<<", ">>", "<&", ">&", "<>", ">|", "&>", "&&", "||", "|&", ";;", "<", ">", "&", "|", ";",
    "(", ")",
];
/// The characters that end an unquoted word.
const WORD_ENDS: [char; 11] = [' ', '\t', '\r', '\n', '<', '>', '&', '|', ';', '(', ')'];

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Token<'a> {
    Word(Word<'a>),
    /// A control operator, such as `&&`, `(` or a line break.
    Control(&'static str),
    /// A redirection operator, without its file descriptor. A here-document is given as `<<<` and a word with its text.
    Redirection(&'static str),
}

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Word<'a>(pub Vec<Piece<'a>>);

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Piece<'a> {
    /// Without quotes and escapes.
    Text(String),
    /// `$NAME`, `${...}` or `$((...))`, as written.
    Parameter(&'a str),
    /// `$(...)` or its older form in backquotes.
    Substitution { source: &'a str, tokens: Vec<Token<'a>> },
}

impl Word<'_> {
    /// Its text, if it has no expansion.
    pub(super) fn constant(&self) -> Option<&str> {
        match self.0.as_slice() {
            [] => Some(""),
            [Piece::Text(text)] => Some(text),
            _ => None,
        }
    }

    fn push(&mut self, letter: char) {
        match self.0.last_mut() {
            Some(Piece::Text(text)) => text.push(letter),
            _ => self.0.push(Piece::Text(letter.into())),
        }
    }
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Error {
    /// A quote, an expansion or a here-document is not closed.
    Unclosed,
    Limit(Limit),
}

pub(super) fn tokenize(line: &str) -> Result<Vec<Token<'_>>, Error> {
    let mut tokenizer = Tokenizer { rest: line, depth: 0, token_count: 0, limit: None };
    let tokens = tokenizer.tokens(Until::End);
    tokens.ok_or(tokenizer.limit.map_or(Error::Unclosed, Error::Limit))
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Until {
    End,
    ClosingParenthesis,
}

/// A here-document whose text starts on the next line.
struct PendingDocument {
    delimiter: String,
    /// The index of the token that gets the text.
    token: usize,
}

/// Its methods return `None` if the line cannot be split.
struct Tokenizer<'a> {
    rest: &'a str,
    /// The number of substitutions that are open.
    depth: usize,
    token_count: usize,
    /// The limit that stopped it.
    limit: Option<Limit>,
}

impl<'a> Tokenizer<'a> {
    fn tokens(&mut self, until: Until) -> Option<Vec<Token<'a>>> {
        let mut tokens = Vec::new();
        let mut documents: Vec<PendingDocument> = Vec::new();
        let mut open_parentheses = 0_usize;
        loop {
            self.skip_blanks();
            if self.rest.is_empty() {
                return (until == Until::End && documents.is_empty()).then_some(tokens);
            }
            self.token_count += 1;
            if self.token_count > WORDS_MAX {
                self.limit = Some(Limit::Words);
                return None;
            }

            if self.eat("\n") {
                for (index, PendingDocument { delimiter, token }) in documents.drain(..).enumerate() {
                    // In `cat <<A <<B`, the line break after the first document's delimiter has not been consumed yet.
                    if index > 0 {
                        self.take_until('\n')?;
                    }
                    tokens[token] = Token::Word(Word(vec![Piece::Text(self.document(&delimiter)?)]));
                }
                tokens.push(Token::Control("\n"));
                continue;
            }

            match self.operator() {
                None => tokens.push(Token::Word(self.word()?)),
                Some("<<" | "<<-") => {
                    self.skip_blanks();
                    let delimiter = self.word()?.constant()?.to_owned();
                    documents.push(PendingDocument { delimiter, token: tokens.len() + 1 });
                    tokens.extend([Token::Redirection("<<<"), Token::Word(Word::default())]);
                }
                Some(operator) if operator.contains(['<', '>']) => tokens.push(Token::Redirection(operator)),
                Some(")") if open_parentheses == 0 && until == Until::ClosingParenthesis => return Some(tokens),
                Some(operator) => {
                    open_parentheses += usize::from(operator == "(");
                    open_parentheses = open_parentheses.saturating_sub(usize::from(operator == ")"));
                    tokens.push(Token::Control(operator));
                }
            }
        }
    }

    /// Skips spaces, continued lines and a comment.
    fn skip_blanks(&mut self) {
        while self.eat(" ") || self.eat("\t") || self.eat("\r") || self.eat_continuation() {}
        if self.rest.starts_with('#') {
            self.take_while(|letter| letter != '\n');
        }
    }

    fn operator(&mut self) -> Option<&'static str> {
        // The `2` in `2>log` belongs to the operator.
        let after_descriptor = self.rest.trim_start_matches(|letter: char| letter.is_ascii_digit());
        if after_descriptor.starts_with(['<', '>']) {
            self.rest = after_descriptor;
        }
        OPERATORS.into_iter().find(|operator| self.eat(operator))
    }

    /// The lines before the delimiter. They are not expanded.
    fn document(&mut self, delimiter: &str) -> Option<String> {
        let mut lines = Vec::new();
        while !self.rest.is_empty() {
            let start = self.rest;
            let line = self.take_while(|letter| letter != '\n');
            // Bash also accepts the end of a substitution on the delimiter's line.
            let after = line.trim_start().strip_prefix(delimiter);
            if let Some(after) =
                after.filter(|after| after.trim().is_empty() || (self.depth > 0 && after.starts_with(')')))
            {
                self.rest = &start[line.len() - after.len()..];
                return Some(lines.join("\n"));
            }
            lines.push(line.trim_end_matches('\r'));
            self.eat("\n");
        }
        None
    }

    fn word(&mut self) -> Option<Word<'a>> {
        let mut word = Word::default();
        while !self.rest.is_empty() && !self.rest.starts_with(WORD_ENDS) {
            if self.eat("'") {
                self.take_until('\'')?.chars().for_each(|letter| word.push(letter));
            } else if self.eat("$'") {
                self.escaped_string(&mut word)?;
            } else if self.eat("\"") {
                while !self.eat("\"") {
                    self.part(&mut word, |letter| "$`\"\\".contains(letter))?;
                }
            } else {
                self.part(&mut word, |_| true)?;
            }
        }
        Some(word)
    }

    /// Adds one character or one expansion. A backslash is removed before a character that `is_escapable`.
    fn part(&mut self, word: &mut Word<'a>, is_escapable: impl Fn(char) -> bool) -> Option<()> {
        if self.eat_continuation() {
            return Some(());
        }
        let start = self.rest;
        let source = |rest: &str| &start[..start.len() - rest.len()];
        let is_name = |letter: char| letter.is_ascii_alphanumeric() || letter == '_';
        match self.next()? {
            '\\' if self.rest.starts_with(is_escapable) => word.push(self.next()?),
            '$' if self.rest.starts_with("((") || self.rest.starts_with('{') => {
                self.skip_brackets()?;
                word.0.push(Piece::Parameter(source(self.rest)));
            }
            '$' if self.rest.starts_with(is_name) => {
                self.take_while(is_name);
                word.0.push(Piece::Parameter(source(self.rest)));
            }
            '$' if self.rest.starts_with('(') => {
                self.eat("(");
                let tokens = self.substitution(Until::ClosingParenthesis)?;
                word.0.push(Piece::Substitution { source: source(self.rest), tokens });
            }
            '`' => {
                let line = self.take_until('`')?;
                let after = std::mem::replace(&mut self.rest, line);
                let tokens = self.substitution(Until::End)?;
                self.rest = after;
                word.0.push(Piece::Substitution { source: source(self.rest), tokens });
            }
            letter => word.push(letter),
        }
        Some(())
    }

    fn substitution(&mut self, until: Until) -> Option<Vec<Token<'a>>> {
        if self.depth == SHELL_DEPTH_MAX {
            self.limit = Some(Limit::ShellDepth);
            return None;
        }
        self.depth += 1;
        let tokens = self.tokens(until);
        self.depth -= 1;
        tokens
    }

    /// The rest of `$'...'`. Numeric escapes are not decoded.
    fn escaped_string(&mut self, word: &mut Word<'a>) -> Option<()> {
        loop {
            match self.next()? {
                '\'' => return Some(()),
                '\\' => match self.next()? {
                    'n' => word.push('\n'),
                    't' => word.push('\t'),
                    escaped => word.push(escaped),
                },
                letter => word.push(letter),
            }
        }
    }

    /// Moves from an opening bracket to the end of its partner.
    fn skip_brackets(&mut self) -> Option<()> {
        let opening = self.next()?;
        let closing = if opening == '{' { '}' } else { ')' };
        let mut open = 1_usize;
        while open > 0 {
            let letter = self.next()?;
            open = open + usize::from(letter == opening) - usize::from(letter == closing);
        }
        Some(())
    }

    fn next(&mut self) -> Option<char> {
        let letter = self.rest.chars().next()?;
        self.rest = &self.rest[letter.len_utf8()..];
        Some(letter)
    }

    /// Consumes `text` if it comes next, and returns whether it did.
    fn eat(&mut self, text: &str) -> bool {
        let Some(rest) = self.rest.strip_prefix(text) else { return false };
        self.rest = rest;
        true
    }

    fn eat_continuation(&mut self) -> bool {
        self.eat("\\\n") || self.eat("\\\r\n")
    }

    fn take_while(&mut self, is_taken: impl Fn(char) -> bool) -> &'a str {
        let (taken, rest) = self.rest.split_at(self.rest.find(|letter| !is_taken(letter)).unwrap_or(self.rest.len()));
        self.rest = rest;
        taken
    }

    /// The text before `end`, which is consumed too.
    fn take_until(&mut self, end: char) -> Option<&'a str> {
        let (taken, rest) = self.rest.split_once(end)?;
        self.rest = rest;
        Some(taken)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Words are in square brackets, and their expansions in angle brackets.
    fn outline(tokens: &[Token<'_>]) -> String {
        let piece = |piece: &Piece<'_>| match piece {
            Piece::Text(text) => text.clone(),
            Piece::Parameter(source) => format!("<{source}>"),
            Piece::Substitution { tokens, .. } => format!("<{}>", outline(tokens)),
        };
        let token = |token: &Token<'_>| match token {
            Token::Word(word) => format!("[{}]", word.0.iter().map(piece).collect::<String>()),
            Token::Control(operator) | Token::Redirection(operator) => (*operator).to_owned(),
        };
        tokens.iter().map(token).collect()
    }

    #[test]
    fn a_line_is_split_as_a_shell_splits_it() {
        for (line, expected) in [
            (r#"a 'b c'"d\"\n"\ e '' #f"#, r#"[a][b cd"\n e][]"#),
            ("a#b \\\r\n c\\\nd", "[a#b][cd]"),
            ("a 2 2>&1&>f|&b&", "[a][2]>&[1]&>[f]|&[b]&"),
            (r"$'a\'\n' '$b' $", "[a'\n][$b][$]"),
            ("$a-${b:-${c}}$((1<<(2)))", "[<$a>-<${b:-${c}}><$((1<<(2)))>]"),
            (r#""$( (a ")") )" `b c`"#, "[<([a][)])>][<[b][c]>]"),
            ("a <<A <<-'B-1' | b\nit's\nA\n\t$(\n\tB-1\nc", "[a]<<<[it's]<<<[\t$(]|[b]\n\n[c]"),
            ("a \"$(cat <<E\n)\nE)\" b", "[a][<[cat]<<<[)]\n>][b]"),
            ("a '<<E'\nb\nE", "[a][<<E]\n[b]\n[E]"),
        ] {
            assert_eq!(outline(&tokenize(line).unwrap()), expected, "{line}");
        }
    }

    #[test]
    fn an_unclosed_line_is_refused() {
        for line in ["'a", "\"a", "$(a", "`a", "${a", "$((a)", "$'a\\'", "a <<E", "a <<E\nb"] {
            assert_eq!(tokenize(line), Err(Error::Unclosed), "{line}");
        }
    }
}
