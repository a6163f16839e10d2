//! Finds the variables that hold a secret, by putting each variable's value in the place of its uses.
//!
//! `key = 'abc'; Client(api_key=key)` becomes `key = 'abc'; Client(api_key='abc')`. The scanner finds a secret in the
//! second `abc`, so `key` holds one. So a variable's value is secret wherever a literal in its place would be.

use std::collections::{HashMap, HashSet};
use std::ops::Range;

use super::{QUOTES, by_use, first_word, offset, scan, until_token_limit};

/// Further uses of a variable are not replaced, so that the copy of a text stays in proportion to that text.
const USES_MAX: usize = 32;
const ENCODERS: [&str; 5] = ["encodeURIComponent(", "urllib.parse.quote(", "quote_plus(", "quote(", "str("];

struct Assignment<'a> {
    value: &'a str,
    /// The quote around the value. Only code has one, and only code uses a variable by its bare name.
    quote: Option<char>,
    use_count: usize,
}

/// The names of the variables whose values are secret.
pub(super) fn secret_variables(text: &str) -> HashSet<&str> {
    let (inlined, places) = inline(text);
    if places.is_empty() {
        return HashSet::new();
    }

    let secrets = scan(&inlined, &mut HashSet::new());
    let is_secret = |place: &Range<usize>| {
        let next = secrets.partition_point(|secret| offset(&inlined, secret) + secret.len() <= place.start);
        secrets.get(next).is_some_and(|secret| offset(&inlined, secret) < place.end)
    };
    places.into_iter().filter(|(_, place)| is_secret(place)).map(|(name, _)| name).collect()
}

/// Returns the copy, and for each replaced use, the variable's name and the place of its value in the copy.
fn inline(text: &str) -> (String, Vec<(&str, Range<usize>)>) {
    let mut assignments: HashMap<&str, Assignment<'_>> = HashMap::new();
    let mut inlined = String::new();
    let mut places = Vec::new();
    let mut copied = 0;
    let mut end = 0;
    while let Some(word) = first_word(&text[end..]) {
        let start = offset(text, word);
        end = start + word.len();
        let assigned = by_use::assignments(&text[..end + until_token_limit(&text[end..]).len()], word);
        if !assigned.is_empty() {
            for (name, value) in assigned {
                let quote = text[..offset(text, value)].chars().next_back().filter(|quote| QUOTES.contains(quote));
                // The parameters in `?key={key}` and `send(key=key)` do not change the variable of that name.
                let is_parameter = text[..start].ends_with(['?', '&'])
                    || (quote.is_none() && assignments.get(name).is_some_and(|earlier| earlier.quote.is_some()));
                if !is_parameter {
                    assignments.insert(name, Assignment { value, quote, use_count: 0 });
                }
            }
        } else if let Some(assignment) = assignments.get_mut(word).filter(|it| it.use_count < USES_MAX)
            && let Some(Use { kept, opening, closing, skipped }) =
                Use::at(&text[copied..start], &text[end..], assignment)
        {
            assignment.use_count += 1;
            inlined += kept;
            inlined.extend(opening);
            places.push((word, inlined.len()..inlined.len() + assignment.value.len()));
            inlined += assignment.value;
            inlined.extend(closing);
            copied = end + skipped;
        }
    }
    if !places.is_empty() {
        inlined += &text[copied..];
    }
    (inlined, places)
}

/// How a variable's value takes the place of its name.
struct Use<'a> {
    /// The text before the name, without the syntax of the use.
    kept: &'a str,
    opening: Option<char>,
    closing: Option<char>,
    /// The bytes after the name that belong to the use.
    skipped: usize,
}

impl<'a> Use<'a> {
    /// `None` if the name between `before` and `after` is only a word, as in prose.
    fn at(before: &'a str, after: &str, assignment: &Assignment<'_>) -> Option<Self> {
        let in_text = |kept, skipped| Some(Self { kept, opening: None, closing: None, skipped });
        // An encoded value is as secret as the plain one.
        let in_encoder = ENCODERS.iter().find_map(|encoder| before.strip_suffix(encoder)).zip(after.strip_prefix(')'));
        if let Some((before, after)) = in_encoder
            && let Some(inner) = Self::at(before, after, assignment)
        {
            return Some(Self { skipped: inner.skipped + ")".len(), ..inner });
        }

        // `{key}`, `${key}` or `$key`.
        if let Some(kept) = before.strip_suffix('{').filter(|_| after.starts_with('}')) {
            return in_text(kept.strip_suffix('$').unwrap_or(kept), "}".len());
        }
        if let Some(kept) = before.strip_suffix('$') {
            return in_text(kept, 0);
        }

        let quote = assignment.quote?;
        let code = before.trim_end();
        // `'?api_key=' + key`.
        if let Some(literal) = code.strip_suffix('+').map(str::trim_end)
            && let Some(kept) = literal.strip_suffix(QUOTES)
        {
            return Some(Self { kept, opening: None, closing: literal.chars().next_back(), skipped: 0 });
        }
        // `api_key=key`, `'X-Api-Key': key` or `auth=(key, '')`.
        let is_operand = code.ends_with(['=', ':', '(', '[', ',']);
        is_operand.then_some(Self { kept: before, opening: Some(quote), closing: Some(quote), skipped: 0 })
    }
}
