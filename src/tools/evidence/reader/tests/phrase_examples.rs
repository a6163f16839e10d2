//! Checks `assets/phrases.txt`, which has the phrases by which the reader classifies a tool's response:
//!
//! ```text
//! [timeout]
//! timed out | The upstream request timed out after 30s
//! ```
//!
//! The heading names a [`PhraseList`], and each line is `phrase | example`. This example must contain "timed out", and
//! the reader must classify it as [`Reason::Timeout`]. [`phrases`] describes the syntax of a phrase.
//!
//! Each example is read twice: [flagged](crate::evidence::reader) and unflagged. A few are also read as an entry in an
//! agent's log, or as an HTTP body.

use super::super::phrases::{self, PhraseList};
use super::*;
use crate::effort;

#[test]
fn every_phrase_occurs_in_its_example_which_is_read_as_its_list_promises() {
    let mut wrong = Vec::new();
    for (phrase, example) in effort::sampled(phrases::entries(), 4) {
        // Some phrases match only after paths and the like are simplified, as `HTTP/1.1 503` is to `HTTP 503`.
        let occurs = occurs_in(&phrase, example) || occurs_in(&phrase, &lines::mask_identifiers(example));
        if !occurs || !is_classified_as_expected(phrase.list, example) {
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
    // Clauses end at punctuation such as a colon, but not at a quotation mark. Turn those marks into colons, so that
    // the phrase `^ok$` is found in the example `{"ok":false}`.
    let words = phrases::split_words(&text.replace('"', ":"));
    (0..words.len()).any(|start| phrase.find_at(&words, start).is_some())
}

/// Reads the error of a call whose only argument is `title`.
fn read_with_title(text: &str) -> Reason {
    let call = CallInfo { tool: None, arguments: Some(&serde_json::json!({"title": "Tea"})) };
    classify(RawResponse::Logged { text, is_error: true }, call).reason
}

#[expect(clippy::match_same_arms, reason = "each arm has its own example")]
fn is_classified_as_expected(list: PhraseList, example: &str) -> bool {
    let flagged = read_flagged(example);
    let unflagged = read_unflagged(example);
    // Whether such an error names a cause depends on the example's other words.
    let is_plain_error = |reason: Reason| reason.kind() == ResponseKind::OrdinaryError || reason == Reason::VagueError;
    let both_are = |reason| flagged == reason && unflagged == reason;
    // In the examples below, [brackets] mark the list's phrase within a longer text.
    match list {
        // --- Failures that are recognised even without the flag ---
        // "The request [timed out]", or just "Timeout".
        PhraseList::Timeout | PhraseList::BareTimeout => both_are(Reason::Timeout),
        PhraseList::Disconnect => both_are(Reason::Disconnect),
        PhraseList::ServerError => both_are(Reason::ServerError(500)),
        PhraseList::GatewayTimeout => both_are(Reason::ServerError(504)),
        PhraseList::Killed => both_are(Reason::Killed),
        PhraseList::UnknownOutcome => both_are(Reason::UnknownOutcome),
        // "HTTP 404".
        PhraseList::Status => matches!(unflagged, Reason::ToolReports4xx(_) | Reason::ServerError(_)),
        // A text that opens by announcing an error: "[fatal]: bad revision".
        PhraseList::ErrorOpening => is_plain_error(unflagged),

        // --- Phrases that classify a flagged error ---
        // "[Gave up waiting] for the lock" and "statement [timeout]".
        PhraseList::GaveUpWaiting | PhraseList::TimeoutWord => flagged == Reason::Timeout,
        PhraseList::Aborted => flagged == Reason::Aborted,
        // "Unexpected [EOF]".
        PhraseList::Network => flagged == Reason::Disconnect,
        // These two count only together: "The [socket] was [reset]".
        PhraseList::Channel | PhraseList::Break => flagged == Reason::Disconnect,
        // "The bank gave a [502]".
        PhraseList::StatusNumber => matches!(flagged, Reason::ServerError(_)),
        PhraseList::Uncertainty => flagged == Reason::UnknownOutcome,
        // These count only together: "It [may have] [already] [started]".
        PhraseList::Possibility | PhraseList::Adverb | PhraseList::Participle => flagged == Reason::PossibleEffect,
        PhraseList::SeveralAttempts | PhraseList::UsedAttempts => flagged == Reason::PossibleEffect,
        PhraseList::AllowedAttempts => is_plain_error(flagged),
        PhraseList::InvalidOutput => flagged == Reason::InvalidOutput,
        PhraseList::RateLimit => flagged == Reason::RateLimit,
        PhraseList::NotStarted => flagged == Reason::ProgramNotStarted,
        // "Error executing tool pay" gives no cause.
        PhraseList::GenericError => flagged == Reason::ErrorWithoutCause,
        // Each of these examples has an empty message.
        PhraseList::SpecificCause | PhraseList::TypeMember => flagged == Reason::OtherError,
        PhraseList::Vague => flagged == Reason::ErrorWithoutCause,
        PhraseList::StatedCause => flagged == Reason::OtherError,
        PhraseList::NoCause => flagged == Reason::VagueError,
        PhraseList::ExceptionMember => unflagged == Reason::VagueError,
        PhraseList::BookkeepingMember => unflagged == Reason::ErrorWithoutCause,
        // "Error POSTing to endpoint: no luck" quotes the body of an HTTP error, but leaves out its status.
        PhraseList::HttpBodyPrefix => flagged == Reason::ErrorWithoutCause,
        PhraseList::BadResponse | PhraseList::DecoderError => flagged == Reason::BadUpstreamResponse,
        // "[Invalid argument]: Unexpected end of JSON input".
        PhraseList::OwnInput => flagged.kind() == ResponseKind::OrdinaryError,
        // "notes.0.path: [Expected] string", in a call without `notes`.
        PhraseList::FieldComplaint => read_with_title(example) == Reason::BadUpstreamResponse,
        // "package.[json]: invalid syntax", and "[params]: Required".
        PhraseList::NameEnding => read_with_title(example).kind() == ResponseKind::OrdinaryError,
        PhraseList::RequestRoot => {
            read_with_title(&example.replace(": Required", ".title: Required")) == Reason::LooksLikeRefusal
        }
        // "[Invalid] amount".
        PhraseList::Refusal => flagged == Reason::LooksLikeRefusal,
        // "The user doesn't want to proceed". In a log, these are the harness's words, and prove that the call never
        // ran. Straight from a tool, the same words are only an ordinary error.
        PhraseList::NotRun => read_logged(example, Flagged) == Reason::NotRunByHarness && is_plain_error(flagged),

        // --- Failed connections ---
        // "[Connection refused]", or a timeout while connecting, normally means that the payment was not sent.
        PhraseList::NotConnected | PhraseList::ConnectTimeout => flagged == Reason::ToolReportsNotSent,
        // "Connection refused [after charging] the card" must not be read as "not sent". It is left as an ordinary
        // error with the word "refused" in it.
        PhraseList::AfterEarlierStep => flagged == Reason::LooksLikeRefusal,
        // The same holds if the text names a step that may come after the payment, as in "[Could not] send the
        // receipt: connection refused".
        PhraseList::FailedTo => flagged == Reason::LooksLikeRefusal,
        // These verbs override `FailedTo`, because the step that they name is the payment itself: "Could not [reach]
        // the bank: connection refused".
        PhraseList::MainRequestVerb => flagged == Reason::ToolReportsNotSent,

        // --- Phrases that cancel another match ---
        // "[No error] found" and "[timeout set] to 30" are not failures.
        PhraseList::NegatedError | PhraseList::Setting => unflagged.kind() == ResponseKind::Success,
        // "Missing required argument: timeout" is not a timeout, and "line 502" is not a status.
        PhraseList::ParameterWord => flagged.kind() == ResponseKind::OrdinaryError,
        PhraseList::Position => is_plain_error(flagged),
        // "Order [not] placed, the address is wrong". Without the "not", this would be a `PartialFailure`, which is an
        // error after a finished step.
        PhraseList::Negation => flagged != Reason::PartialFailure && !flagged.is_ambiguous(),
        // "Invalid" normally marks a refusal, but "invalid [response]" does not, because a response comes after the
        // work. That leaves an error of no particular sort.
        PhraseList::LateFailure => matches!(flagged, Reason::OtherError | Reason::VagueError),

        // --- Success and progress ---
        PhraseList::Confirmation => unflagged == Reason::Confirmed,
        // "Still processing", "Process is running" and `{"running":true}`.
        PhraseList::Running | PhraseList::RunningProcess | PhraseList::RunningFlag => unflagged == Reason::StillRunning,

        // --- Responses to a repeated request, which may say whether the first request has finished ---
        PhraseList::InProgress => says_in_progress(example),
        // "Already processed or in progress" contains "in progress", but must not count as saying so.
        PhraseList::EitherState => !says_in_progress(example),
        // "The key exists, but has yet to finish" suggests that the first request is still using the idempotency key.
        PhraseList::MaybeInProgress => read_http(409, example) == Reason::KeyInUse && !reports_completion(example),
        PhraseList::Completed => reports_completion(example),
        // "Order already exists" is a final conflict, and not a request that is still running.
        PhraseList::FinalConflict => read_http(409, example) == Reason::RefusalStatus(409),

        // --- JSON members ---
        // A member such as `code` gives the cause of a failure. In all the examples, that cause is a timeout:
        // `{"ok":false,"code":"ETIMEDOUT"}`.
        PhraseList::ErrorDetail => unflagged == Reason::Timeout,
        // `{"status":"unknown"}`.
        PhraseList::UnknownState => unflagged.is_ambiguous(),
        // These examples all report a failure, even under HTTP 200. For `SuccessFlag`, one is `{"ok":false}`.
        PhraseList::ErrorMember
        | PhraseList::FailureFlag
        | PhraseList::SuccessFlag
        | PhraseList::ExitCodeMember
        | PhraseList::StatusMember
        | PhraseList::FailedState
        | PhraseList::MessageMember => unflagged.kind().is_error() && read_http(200, example) == unflagged,
    }
}
