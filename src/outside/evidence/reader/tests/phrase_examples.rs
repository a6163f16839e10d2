//! Checks `assets/phrases.txt`, which has the phrases by which the reader classifies a tool's response:
//!
//! ```text
//! [timeout]
//! timed out | The upstream request timed out after 30s
//! ```
//!
//! The heading names a [`List`], and each line is `phrase | example`. This example must contain "timed out", and the
//! reader must classify it as [`Rule::Timeout`]. In a phrase, `^` and `$` mark the start and the end of a clause.
//!
//! Each rule belongs to a broader [`Kind`]. Three kinds matter here:
//!
//! | Kind | The call | Some of its rules |
//! |---|---|---|
//! | `Success` | Shows no sign of an error | `Confirmed` |
//! | `OrdinaryError` | Failed, perhaps after an effect | `ApparentRefusal`, and the fallback `OtherError` |
//! | `AmbiguousError` | May have succeeded unseen | `Timeout`, `Disconnect` |
//!
//! Four helpers classify an example, each in another setting:
//!
//! - `read_flagged`: a result of the tool `pay` that has the flag `"isError": true`.
//! - `read_unflagged`: a result of that tool without the flag.
//! - `read_logged`: a tool's result in a log.
//! - `read_http`: the body of an HTTP response.

use super::super::phrases::{self, List};
use super::*;

#[test]
fn every_phrase_occurs_in_its_example_which_is_read_as_its_list_promises() {
    let mut wrong = Vec::new();
    for (phrase, example) in phrases::entries() {
        // Some phrases match only after paths and the like are simplified, as `HTTP/1.1 503` is to `HTTP 503`.
        let occurs = occurs_in(&phrase, example) || occurs_in(&phrase, &lines::mask_identifiers(example));
        if !occurs || !has_expected_reading(phrase.list, example) {
            wrong.push(format!(
                "{:?}: {example}: {:?}, {:?}",
                phrase.list,
                read_flagged(example),
                read_unflagged(example)
            ));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

fn occurs_in(phrase: &phrases::Phrase, text: &str) -> bool {
    // The phrase `^ok$` must be found in the example `{"ok":false}`, so each JSON string has to be a clause of its own.
    // A quotation mark does not end a clause, but a colon does.
    let words = phrases::split(&text.replace('"', ":"));
    (0..words.len()).any(|start| phrase.find_at(&words, start).is_some())
}

#[expect(clippy::match_same_arms, reason = "each arm has its own example")]
fn has_expected_reading(list: List, example: &str) -> bool {
    let flagged = read_flagged(example);
    let unflagged = read_unflagged(example);
    let both_are = |rule| flagged == rule && unflagged == rule;
    // In the examples below, [brackets] mark the list's phrase within a longer text.
    match list {
        // --- Failures that are recognised even without the flag ---
        // "The request [timed out]", or just "Timeout".
        List::Timeout | List::BareTimeout => both_are(Rule::Timeout),
        List::Disconnect => both_are(Rule::Disconnect),
        List::ServerError => both_are(Rule::ServerError(500)),
        List::GatewayTimeout => both_are(Rule::ServerError(504)),
        List::Killed => both_are(Rule::Killed),
        List::UnknownOutcome => both_are(Rule::UnknownOutcome),
        // "HTTP 404". A rule is called `Relayed` if the tool passes on an error from the service behind it.
        List::Status => matches!(unflagged, Rule::RelayedRefusalStatus(_) | Rule::ServerError(_)),
        // A text that opens by announcing an error: "[fatal]: bad revision".
        List::ErrorOpening => unflagged.kind() == Kind::OrdinaryError,

        // --- Phrases that classify a flagged error ---
        // "[Gave up waiting] for the lock" and "statement [timeout]".
        List::Wait | List::TimeoutWord => flagged == Rule::Timeout,
        List::Aborted => flagged == Rule::Aborted,
        // "EOF", or a channel ("socket") together with a break ("reset").
        List::Network | List::Channel | List::Break => flagged == Rule::Disconnect,
        // "The bank gave a [502]".
        List::StatusNumber => matches!(flagged, Rule::ServerError(_)),
        List::Uncertainty => flagged == Rule::UnknownOutcome,
        List::InvalidOutput => flagged == Rule::InvalidOutput,
        List::RateLimit => flagged == Rule::RateLimit,
        List::NotStarted => flagged == Rule::NotStarted,
        // "Error executing tool pay" gives no cause.
        List::GenericError => flagged == Rule::ErrorWithoutCause,
        // "Error POSTing to endpoint: no luck" quotes the body of an HTTP error, but leaves out its status.
        List::HttpBodyPrefix => flagged == Rule::ErrorWithoutCause,
        // "[Invalid] amount". `ApparentRefusal` says that something was refused, perhaps after the tool had an effect.
        List::Refusal => flagged == Rule::ApparentRefusal,
        // Only a log can show that the harness did not run a call.
        List::NotRun => read_logged(example, Flagged) == Rule::NotRun && flagged.kind() == Kind::OrdinaryError,

        // --- Was the payment sent before a connection failed? ---
        // If the failed connection was for the payment itself, the payment was not sent: "[Connection refused]", or
        // "Could not [reach] the bank: connection refused".
        List::ConnectTimeout | List::NotConnected | List::MainRequestVerb => flagged == Rule::RelayedNotSent,
        // If the connection was for a later step, the payment may have been made: "[Could not] send the receipt:
        // connection refused", or "Connection refused [after charging] the card".
        List::FailedTo | List::Sequence => flagged == Rule::ApparentRefusal,

        // --- Phrases that cancel another match ---
        // "[No error] found" and "[timeout set] to 30" are not failures.
        List::Denial | List::Setting => unflagged.kind() == Kind::Success,
        // "Missing required argument: timeout" is not a timeout, and "line 502" is not a status.
        List::Input | List::Position => flagged.kind() == Kind::OrdinaryError,
        // A negated step has not finished. "Order placed, the address is wrong" is a `PartialFailure`, but "Order [not]
        // placed, the address is wrong" is not.
        List::Negation => flagged != Rule::PartialFailure && !flagged.is_ambiguous(),
        // "Invalid" normally marks a refusal. But "invalid response" is a failure after the request was handled.
        List::LateFailure => flagged == Rule::OtherError,

        // --- Success and progress ---
        List::Confirmation => unflagged == Rule::Confirmed,
        // "Still processing", "Process is running" and `{"running":true}`.
        List::Running | List::RunningProcess | List::RunningFlag => unflagged == Rule::StillRunning,

        // --- Responses to a repeated request, which may say whether the first request has finished ---
        List::InProgress => says_in_progress(example),
        // "Already processed or in progress" contains "in progress", but must not count as saying so.
        List::EitherState => !says_in_progress(example),
        // "The key exists, but has yet to finish".
        List::MaybeInProgress => read_http(409, example) == Rule::KeyInUse && !reports_completion(example),
        List::Completed => reports_completion(example),
        // "Order already exists" is a final conflict, and not a request that is still running.
        List::FinalConflict => read_http(409, example) == Rule::RefusalStatus(409),

        // --- JSON members ---
        // A member such as `code` gives the cause of a failure. In all the examples, that cause is a timeout:
        // `{"ok":false,"code":"ETIMEDOUT"}`.
        List::ErrorDetail => unflagged == Rule::Timeout,
        // `{"status":"unknown"}`.
        List::UnknownState => unflagged.is_ambiguous(),
        // The examples of these lists all report a failure, even under HTTP 200. The examples for `SuccessFlag` do so
        // by setting the flag to false: `{"ok":false}`.
        List::ErrorMember
        | List::FailureFlag
        | List::SuccessFlag
        | List::ExitCodeMember
        | List::StatusMember
        | List::FailedState
        | List::MessageMember => unflagged.kind().is_error() && read_http(200, example) == unflagged,
    }
}
