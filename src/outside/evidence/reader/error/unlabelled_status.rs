//! Is a number in an error a 5xx status, although it has no clear label such as "HTTP"? It is one in "The bank gave a
//! 502 again", but not in "Invalid amount: 500".
//!
//! A *clause* is the words between two punctuation marks. The candidates, which `PhraseList::StatusNumber` finds, are:
//!
//! - 502, 503 and 504 anywhere;
//! - 500 at the end of a clause;
//! - any 5xx that starts a clause, follows "error", or precedes "from" or "response".

use std::collections::HashSet;
use std::ops::Range;

use super::message::ErrorMessage;
use crate::evidence::reader::phrases::{self, PhraseList};

pub(super) fn find(message: &ErrorMessage<'_>) -> Option<u16> {
    let matches = message.phrases();
    if !matches.has(PhraseList::StatusNumber) {
        return None;
    }

    // The numbers in `10.0.0.1:502`, `1,500` and `#503` are not statuses. Phrases ignore punctuation and would match
    // them, so use the original text to find the numbers that stand alone.
    let tokens = message.text.split(|letter: char| letter.is_whitespace() || "=()[]{}\"'/".contains(letter));
    let standalone: HashSet<_> =
        tokens.filter_map(|token| phrases::error_status(token.trim_matches(['.', ',', ':', ';']))).collect();

    for phrase in matches.word_ranges(PhraseList::StatusNumber) {
        let first_status = phrase.clone().find_map(|at| Some((at, phrases::error_status(&matches.words[at].text)?)));
        if let Some((at, status)) = first_status
            && standalone.contains(&status)
            && is_status(message, status, at, &phrase)
        {
            return Some(status);
        }
    }
    None
}

/// Whether a number such as 502 is a status, rather than an amount or an id.
/// `at` is the number's index among the words of the message, and `phrase` is the range of words that matched.
fn is_status(message: &ErrorMessage<'_>, number: u16, at: usize, phrase: &Range<usize>) -> bool {
    let matches = message.phrases();

    // "Error 502": the phrase has a label before the number, with no punctuation in between.
    let directly_follows_label = at != phrase.start && !matches.starts_clause(at);
    if directly_follows_label {
        return true;
    }

    // If the call had the argument `"issue": 502`, a 502 in the error may only repeat that argument.
    let repeats_argument = || message.arguments.contain_words_of(&matches.words[at].text);
    if message.is_refusal || matches.has(PhraseList::RateLimit) {
        // These messages often name an amount or a limit: "Invalid amount: 500". So accept only 502 to 504, which are
        // rarely anything but a status.
        (502..=504).contains(&number) && !repeats_argument()
    } else {
        // "Upstream problem: 502" has the number in the usual place for a status, at the start of a clause.
        // "Problem with issue 502" does not, so the arguments decide.
        matches.starts_clause(at) || !repeats_argument()
    }
}
