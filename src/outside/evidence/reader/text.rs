//! A tool or a service has responded in free text. Did the call succeed, fail, or end *ambiguously*, so that it may
//! have succeeded unseen? The words can mislead, because a successful call may return data about some other timeout.
//!
//! A text's *opening* is up to four words before any colon. The first row that fits decides:
//!
//! | The text | For example | Result |
//! |---|---|---|
//! | Is flagged, as by `"isError": true` | Any text | An error |
//! | Opens with a word such as "error", "failed" or "declined" | "Card declined" | That error |
//! | Mentions an error status, a timeout, a failed connection or the like | "Payment API timed out" | That error |
//! | Has a [`status`] that names a timeout | "status: `timeout_pending`" | `Timeout`, as a guess |
//! | Says that the work goes on | "Still processing" | `StillRunning` |
//! | Opens with a word such as "created", "sent" or "placed" | "Order placed" | `Confirmed` |
//! | Is anything else | "3 rows" | `NoSignOfError` |
//!
//! An ambiguous error outranks a definite one, because a retry may then cause a duplicate. The guard blocks that retry.
//! But if the words may be mere data, as in the third row, the error is marked as a *guess*, and the guard normally
//! just warns.

mod data;
mod mentioned_failure;
mod still_running;

use self::data::{is_data_row, own_outer_lines};
use self::still_running::says_still_running;
use super::context::Context;
use super::lines::{BYTES_KEPT_PER_END, FirstAndLastLine, truncate_middle};
use super::opening::{Opening, opening};
use super::status::{self, Placement};
use super::{Classification, Reason, error, page};

pub(super) fn classify(text: &str, context: Context<'_>) -> Classification {
    if page::is_html(text) { classify_html(text, context) } else { classify_plain_text(text, context) }
}

fn classify_plain_text(text: &str, context: Context<'_>) -> Classification {
    // Something around the text, such as `"isError": true`, has flagged it. It only remains to say which error it is.
    if context.is_inside_error {
        return error::classify(text, context).into();
    }

    let lines = cleaned_lines(text, context);
    // If the opening has words of both sorts, the earlier decides. "Created error report" is a confirmation.
    let first_words = opening(&lines.first);
    if first_words == Opening::Error {
        let classification = Classification::from(error::classify(text, context));
        // A data row, such as the table heading `id,status,error`, may open like an error by chance.
        return if is_data_row(&lines.first) { classification.into_guess_if_ambiguous() } else { classification };
    }

    // The text may mention a failure further on, as in "Message saved. Delivery timed out."
    if let Some(failure) = mentioned_failure::find(text, &lines) {
        // `find` sees only failures that are named outright, while `error::classify` also sees hints. So after a
        // definite failure, look again for an ambiguous one. In "Connection refused: the bank is not responding", the
        // second half is such a hint.
        let reason = if failure.is_ambiguous() { failure } else { error::classify(text, context) };
        return Classification::from(reason).into_guess_if_ambiguous();
    }

    if let Some(reason) = own_outer_lines(text).filter_map(timeout_in_status_field).max() {
        return Classification::from(reason).into_guess_if_ambiguous();
    }

    if says_still_running(text, &lines, context) {
        Reason::StillRunning.into()
    } else if first_words == Opening::Confirmation {
        Reason::Confirmed.into()
    } else {
        Reason::NoSignOfError.into()
    }
}

/// Reads the fields of a line such as `id: e1, status: queued_timeout`.
fn timeout_in_status_field(line: &str) -> Option<Reason> {
    let line = truncate_middle(line);
    let pieces: Vec<&str> = line.split([':', '=']).collect();
    pieces.windows(2).find_map(|field| {
        let name = field[0].split_whitespace().next_back()?;
        // The first word only, since `status=ok timeout=30` names a setting next.
        let value = field[1].trim_start().split([' ', ',', ';', '&']).next()?;
        // Free text does not show whose status this is.
        status::lost_outcome(name, value, Placement::Nested)
    })
}

/// An HTML page is read by its headline: its title, or else its first heading.
fn classify_html(text: &str, context: Context<'_>) -> Classification {
    let headline = page::headlines(text).into_iter().next().unwrap_or_default();
    let by_headline = classify_plain_text(&headline, context);

    // A page with the title "Error" may give its status separately, in the heading "502 Bad Gateway".
    let Some(server_error) = page::server_error(text, context.arguments) else { return by_headline };
    if reports_error(&headline, context) {
        // `max` keeps the result that outranks the other, here the ambiguous 502.
        by_headline.max(server_error.into())
    } else {
        // A page with the title "Help" may merely be about that status.
        by_headline
    }
}

/// Whether a text is flagged as an error, or starts like one.
pub(super) fn reports_error(text: &str, context: Context<'_>) -> bool {
    if context.is_inside_error {
        return true;
    }
    let first = cleaned_lines(text, context).first;
    opening(&first) == Opening::Error && !is_data_row(&first)
}

/// The first and the last line, without the parts that could be mistaken for a failure: names such as `timeout.py`, and
/// quotations of the call's own arguments.
fn cleaned_lines(text: &str, context: Context<'_>) -> FirstAndLastLine {
    FirstAndLastLine::new(text, context.arguments, BYTES_KEPT_PER_END)
}
