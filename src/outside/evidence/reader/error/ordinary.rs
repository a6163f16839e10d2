//! A tool has reported an error, and nothing in it suggests a timeout or the like. How likely is it that the tool had
//! an effect before it failed? `import` draws its conclusion from the reason that this file chooses:
//!
//! | The tool `pay` says | Reason | An effect is taken as |
//! |---|---|---|
//! | "Connection refused" | `ToolReportsNotSent` | Ruled out |
//! | "Invalid amount" | `LooksLikeRefusal` | Unlikely, but not ruled out |
//! | "Card charged, but the address is invalid" | `PartialFailure` | Possible |

use super::earlier_steps;
use super::message::ErrorMessage;
use crate::evidence::reader::Reason;
use crate::evidence::reader::phrases::PhraseList;

/// `explicit` is any failure that the message names outright, such as "HTTP 404" or "connection refused".
pub(super) fn classify(message: &ErrorMessage<'_>, explicit: Option<Reason>, tool: Option<&str>) -> Reason {
    // An explicit failure may be in quotation marks, as in `code 'ETIMEDOUT'`. The rules here skip such quoted words.
    let phrases = &message.unquoted_phrases;
    // The text says outright that a step has finished: "Refund issued, but the address is invalid".
    if earlier_steps::reports_finished_step(phrases) {
        return Reason::PartialFailure;
    }

    if let Some(reason) = explicit {
        // "Connection refused" alone would rule out an effect. In "could not send the receipt: connection refused", a
        // payment may have come first, so return `LooksLikeRefusal`, which does not rule out an effect.
        if earlier_steps::blames_later_step(phrases, tool) {
            return Reason::LooksLikeRefusal;
        }
        return reason;
    }

    if phrases.has(PhraseList::NotStarted) {
        Reason::ProgramNotStarted
    } else if phrases.has(PhraseList::RateLimit) {
        Reason::RateLimit
    } else if message.is_refusal {
        // "Invalid amount". The words alone cannot show whether the tool did something before it refused.
        Reason::LooksLikeRefusal
    } else {
        Reason::OtherError
    }
}
