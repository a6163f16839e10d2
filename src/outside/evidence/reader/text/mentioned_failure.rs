//! A tool's response does not open like an error. Does it name a failure of the call all the same?
//!
//! "Message saved. Delivery timed out." does. "Created ticket: Login timed out" does not, because those words describe
//! the ticket. Only an *explicit* failure counts: an HTTP error status, a timeout, a broken or refused connection, a
//! killed process, or an outcome that is said to be unknown.

use super::data::{MARKUP, ends_with_data, is_short_enough_for_status};
use crate::evidence::reader::lines::{FirstAndLastLine, QuotesToRemove, mask_quotations, split_first_sentence};
use crate::evidence::reader::opening::{Opening, before_colon, opening};
use crate::evidence::reader::phrases::{PhraseList, PhraseMatches};
use crate::evidence::reader::{Reason, explicit_failure};

/// The worst failure in the first or the last line. A timeout in the middle of a returned log is just data.
pub(super) fn find(text: &str, lines: &FirstAndLastLine) -> Option<Reason> {
    let (first_sentence, after_first_sentence) = split_first_sentence(&lines.first);
    let last_line = if ends_with_data(text) { "" } else { &lines.last };

    // The first sentence always counts. Later text may be returned data, so it counts only if it is short, or opens
    // like an error.
    let later_sentences = [after_first_sentence, last_line]
        .into_iter()
        .filter(|part| is_short_enough_for_status(part) || opening(part) == Opening::Error);
    later_sentences.chain([first_sentence]).filter_map(stated_failure).max()
}

/// The failure that a sentence names outright, although nothing flags it as an error.
fn stated_failure(sentence: &str) -> Option<Reason> {
    if sentence.starts_with(MARKUP) {
        return None;
    }
    // "Created ticket: Login timed out" is a success, but "Sent, but the request timed out" is not.
    let statement = if opening(sentence) == Opening::Confirmation {
        // Without a later clause, the sentence only confirms.
        let (_confirmation, later_clauses) = before_colon(sentence).split_once([',', ';'])?;
        later_clauses
    } else {
        sentence
    };

    let mut matches = PhraseMatches::new(&mask_quotations(statement, QuotesToRemove::All));
    // `Timeout` lists phrases such as "timed out". `BareTimeout` is the noun nearly alone, as in "Operation timeout".
    // "Request timeout set to 30" describes a setting, so its "timeout" is dropped.
    matches.drop_weaker_overlaps(PhraseList::Setting, &[PhraseList::Timeout, PhraseList::BareTimeout]);
    let explicit = explicit_failure::find(&matches);
    let bare_timeout = matches.has(PhraseList::BareTimeout).then_some(Reason::Timeout);
    [explicit, bare_timeout].into_iter().flatten().max()
}
