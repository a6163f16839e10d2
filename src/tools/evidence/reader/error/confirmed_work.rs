//! Does an error say that the work was done, before it goes on with "but"?
//!
//! | The error | Confirms work? |
//! |---|---|
//! | "The card was created but its label was not set" | Yes, because the negation comes later |
//! | "Created card #17, but …", "Card created with ID 17, but …" | Yes, because only an id comes between |
//! | "The card was not created, but …", "The card hasn't been created, but …" | No |
//! | "A card can be created, but …" | No |
//! | "Connection OK, but …" | No |
//! | "Sent 3 fields, but …", "Updated by user 17, but …" | No |

use std::collections::{HashMap, HashSet};

use super::message::ErrorMessage;
use crate::evidence::reader::lines::{QuotesToRemove, mask_quotations};
use crate::evidence::reader::phrases::{PhraseList, PhraseMatches};
use crate::evidence::words::{self, list_contains};

/// The longest mention of an id is like "a new pull request with the ID 17".
const MENTION_TOKENS_MAX: usize = 8;
/// As in "pull request".
const NOUN_WORDS_MAX: usize = 2;
/// As in a short Git hash.
const HASH_LENGTH_MIN: usize = 7;
const TOKEN_ENDS: [char; 12] = [',', ';', ':', '=', '(', ')', '[', ']', '{', '}', '—', '–'];
/// These words show that the id is not that of the new object, as in "updated by user 17".
const FUNCTION_WORDS: &str = "about after against and are around as at because before by during for from had has have if \
    in into is it no not of on or per since than that through to under until using via was were when while with without";
/// After these words, a number is a quantity or a property, as in "sent only 3" and "sent version 2".
const MEASURE_WORDS: &str = "age all almost amount approximately attempt balance code count date day depth duration error \
    eur exactly gbp height http index just length level limit max maximum min minimum month nearly offset only over port \
    price quantity revision roughly size status sum time timestamp total usd value version weight width year";

pub(super) fn confirms_work_before_but(message: &ErrorMessage<'_>) -> bool {
    let phrases = &message.unquoted_phrases;
    if !phrases.has(PhraseList::Confirmation) || !phrases.words.iter().any(|word| word.text == "but") {
        return false;
    }

    let precedes_but = |end: &usize| phrases.words.get(*end).is_some_and(|next| next.text == "but");
    ends_of_stated_confirmations(phrases).iter().any(precedes_but) || has_id_before_but(&message.text)
}

/// The position of the word after each confirmation that states a fact about the work.
fn ends_of_stated_confirmations(matches: &PhraseMatches) -> HashSet<usize> {
    let words = &matches.words;
    let listed_negations: HashSet<usize> = matches.word_ranges(PhraseList::Negation).flatten().collect();
    let mut first_negation_of_clause = HashMap::new();
    for (index, word) in words.iter().enumerate() {
        // "Wasn't" is split into "wasn" and "t".
        if listed_negations.contains(&index) || matches!(word.text.as_str(), "t" | "never") {
            first_negation_of_clause.entry(word.clause).or_insert(index);
        }
    }

    let stated = matches.word_ranges(PhraseList::Confirmation).filter(|at| {
        let confirmation = &words[at.start];
        let follows_be = words[..at.start].last().is_some_and(|previous| previous.text == "be");
        let is_negated = first_negation_of_clause.get(&confirmation.clause).is_some_and(|index| *index < at.start);
        !follows_be && !is_negated && confirmation.text != "ok"
    });
    stated.map(|at| at.end).collect()
}

/// Whether only the mention of an id separates a confirmation from "but".
///
/// An id such as `PROJ-17` consists of several words, so this reads *tokens*, which end only at spaces and punctuation.
fn has_id_before_but(text: &str) -> bool {
    // A quoted word without a digit becomes `_`.
    let text = mask_quotations(text, QuotesToRemove::WordsIf(&|word| !has_digit(word)));
    let confirmation_ends = ends_of_stated_confirmations(&PhraseMatches::new(&text));
    let tokens = text.split(|letter: char| letter.is_whitespace() || TOKEN_ENDS.contains(&letter));
    let tokens: Vec<&str> =
        tokens.map(|token| token.trim_matches(['.', '!', '-', '*'])).filter(|token| !token.is_empty()).collect();

    let mut words_read = 0;
    for (index, token) in tokens.iter().enumerate() {
        words_read += words::split(token).len();
        if !confirmation_ends.contains(&words_read) {
            continue;
        }
        let following = tokens[index + 1..].iter().take(MENTION_TOKENS_MAX + 1);
        let following: Vec<String> = following.map(|token| token.to_lowercase()).collect();
        let following: Vec<&str> = following.iter().map(String::as_str).collect();
        if following.iter().position(|token| *token == "but").is_some_and(|but| mentions_id(&following[..but])) {
            return true;
        }
    }
    false
}

/// Whether these lower-case tokens are an id with at most its noun and a label, as in "a card with ID 17".
fn mentions_id(tokens: &[&str]) -> bool {
    let Some((id, before_id)) = tokens.split_last() else { return false };
    let (noun, is_labelled) = match before_id {
        [noun @ .., "with", "the" | "an", "id"] | [noun @ .., "with", "id"] | [noun @ .., "id" | "#"] => (noun, true),
        noun => (noun, false),
    };
    let article_count = noun.iter().take_while(|word| list_contains("a an the new", word)).count();
    let noun = &noun[article_count..];
    if noun.len() > NOUN_WORDS_MAX || noun.iter().any(|word| has_digit(word) || list_contains(FUNCTION_WORDS, word)) {
        return false;
    }

    if is_labelled || (id.contains('#') && has_digit(id)) {
        return true;
    }
    let Some(last_word) = noun.last() else {
        // A short name such as "base64" needs its noun, and so does a plain number.
        return is_code(id) && (id.contains(['-', '_']) || id.len() >= HASH_LENGTH_MIN);
    };
    let is_number = id.bytes().all(|byte| byte.is_ascii_digit());
    // In "Sent fields: 3", the number counts them.
    let is_plural = last_word.ends_with('s') && !last_word.ends_with("ss");
    !list_contains(MEASURE_WORDS, last_word) && (is_code(id) || (is_number && !is_plural))
}

/// True for `proj-17` and `3fa85f64`, and false for `17` and for a quantity with its unit, such as `3.5mb`.
fn is_code(token: &str) -> bool {
    has_digit(token.trim_start_matches(|letter: char| !letter.is_alphabetic()))
}

fn has_digit(token: &str) -> bool {
    token.bytes().any(|byte| byte.is_ascii_digit())
}
