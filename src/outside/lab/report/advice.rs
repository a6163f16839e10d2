//! The usual cause and fix of a failed run.
//!
//! The *recipe* is the four steps that pin a key. `recipe::STEPS[0]` is "Name the operation with an ID from your own
//! data", and `recipe::SUMMARY` says to save the key and the first arguments, and to resend those.
//!
//! The methods of `Context` return the sentence that fits the user's options, or nothing if none applies.

mod context;
mod remedies;

use retryscope_core::internal::recipe;
use retryscope_core::model::text::wrap;
use retryscope_core::trace::Refusal;
use serde::Serialize;

pub(super) use self::context::Context;
use self::context::Service;
use super::problem::Problem;
use crate::evidence::Doubt;
use crate::lab::engine::{DefectKind, Shortfall, Violation};
use crate::report::markdown::cell;

const GUARD: &str = "If you cannot change the agent, put `retryscope guard` in front of the server.";
const NEVER_RESEND: &str = "Turn off retries for this call, also in the SDK.";
const HOW_TO_REPORT: &str = "To report unknown, print that word as the last line of standard output.";
const SERVICE_EXAMPLE: &str = "`retryscope starter` writes a correct service and client.";
const SEVERAL_KINDS: &str = "Without a count, a login or a query that is sent by POST is taken for an effect too.";
const NEW_OPERATION: &str =
    "If the client stores its results, include the value of RETRYSCOPE_RUN in the operation ID.";
const OUTLASTED: &str = "The delay ended before the client timed out, or before it looked up the result.";
const SAME_URL: &str = "Build the URL once, and send every attempt to it.";
const LABEL_COLUMNS: usize = 13;
const TEXT_COLUMNS: usize = 80 - LABEL_COLUMNS;

/// The recipe's last step.
const REPORT_UNKNOWN: &str = recipe::REPORT_UNKNOWN;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Advice {
    cause: String,
    fix: String,
    /// The same text, split before each sentence with a command, so that wrapping does not break the command.
    #[serde(skip)]
    paragraphs: Vec<String>,
}

/// What has to change, with the sentences that say how.
enum Fix {
    /// The client needs the recipe, or a part of it.
    Client(String),
    Service(String),
    /// Needs no pointer to `retryscope starter`. Usually the test itself is set up wrongly.
    Test(String),
}

impl Fix {
    fn client(sentences: &[&str]) -> Self {
        Self::Client(paragraph(sentences))
    }

    fn service(sentences: &[&str]) -> Self {
        Self::Service(paragraph(sentences))
    }

    fn test(sentences: &[&str]) -> Self {
        Self::Test(paragraph(sentences))
    }
}

/// Joins sentences. One that does not apply is empty.
fn paragraph(sentences: &[&str]) -> String {
    sentences.iter().copied().filter(|sentence| !sentence.is_empty()).collect::<Vec<_>>().join(" ")
}

impl Problem {
    pub(super) fn advice(self, context: &Context<'_>) -> Advice {
        let (cause, fix) = self.cause_and_fix(context);
        let mut paragraphs = match fix {
            Fix::Client(steps) => vec![steps, recipe::NEXT_STEP.to_owned()],
            Fix::Service(steps) => vec![steps, SERVICE_EXAMPLE.to_owned()],
            Fix::Test(steps) => vec![steps],
        };
        if let Some(remedy) = context.supply_error_body(self) {
            paragraphs.insert(0, remedy.to_owned());
        }
        if let Some(remedy) = context.name_repeated_id(self) {
            paragraphs.insert(0, remedy);
        }
        if context.is_mcp && self.is_guardable() {
            paragraphs.push(GUARD.to_owned());
        }
        Advice { cause: paragraph(&[cause, &context.detail(self)]), fix: paragraphs.join(" "), paragraphs }
    }

    /// Whether to suggest `retryscope guard` to a client that uses MCP.
    const fn is_guardable(self) -> bool {
        matches!(
            self,
            Self::NoKey
                | Self::KeylessApi
                | Self::OnlyName
                | Self::NewName
                | Self::NewKey
                | Self::KeyNotLocked
                | Self::KeyReleased
                | Self::KeyIgnored
        )
    }

    #[expect(clippy::too_many_lines, reason = "a table with one row per problem")]
    fn cause_and_fix(self, context: &Context<'_>) -> (&'static str, Fix) {
        match self {
            Self::NoKey if !context.repeated_ids.is_empty() => (
                "The request has no idempotency key under a name that the lab knows, and its repeat took effect too.",
                Fix::client(&[recipe::SUMMARY, &context.without_keys()]),
            ),
            Self::NoKey => (
                "The request has no idempotency key, so the service cannot tell a repeat from a new task.",
                Fix::client(&[recipe::SUMMARY, &context.without_keys()]),
            ),
            Self::ExtraEffects => (
                "There were more effects than expected, and the lab cannot trace them to a repeated request.",
                Fix::test(&[
                    "Compare the requests with the effects. If the client resends a batch, resend only the items that were \
                     refused, or give each item an idempotency key.",
                    context.correct_expectation(),
                ]),
            ),
            Self::TooFewWrites => (
                "The client received a success for every write, but there were fewer effects than expected.",
                Fix::test(&[
                    "Check that the client sends every write.",
                    context.check_count(),
                    context.correct_expectation(),
                ]),
            ),
            Self::SuccessWithoutEffect => (
                "The service reports success without a counted effect.",
                Fix::test(&[
                    context.check_count(),
                    context.wait_for_background_writes(),
                    "Check whether the service drops the write, or reports an error inside a successful response.",
                ]),
            ),
            Self::SuccessIgnored => (
                "The client reported a failure, although it had received a success for every write.",
                Fix::test(&["Read the client's output, and check how it handles the last response."]),
            ),
            Self::Latency => (
                "The client stopped waiting before the scenario's network latency allowed any response.",
                Fix::test(&[
                    r#"Set "network": {"latency": "0s"} in the scenario file, or raise the client's timeout."#,
                ]),
            ),
            Self::CopiedWithoutKey => (
                "The network copied the request, and without an idempotency key the service cannot recognise a copy.",
                Fix::client(&[
                    recipe::SUMMARY,
                    "If the API has no keys, no client can prevent this, so check that no proxy or queue on the way \
                     resends requests.",
                ]),
            ),
            Self::KeylessApi => (
                "This API has no idempotency keys, so every retry may repeat the write.",
                Fix::client(&[NEVER_RESEND, REPORT_UNKNOWN, &context.test_without_keys()]),
            ),
            Self::KeysTurnedOff => (
                "The client resent under the same key, but with --at-most-once the mock of --any-path ignores keys.",
                Fix::test(&[
                    "If the real API honours that key, pass --contract keyed. If it does not, turn off retries for this \
                     call, also in the SDK, and report unknown.",
                ]),
            ),
            Self::OnlyName if context.service == Service::Upstream => (
                "The request has no idempotency key, and the service does not deduplicate by the --key field.",
                Fix::client(&[recipe::SUMMARY, &context.without_keys()]),
            ),
            Self::OnlyName => (
                "The request has no idempotency key, and the mock does not deduplicate by the --key field.",
                Fix::client(&[recipe::SUMMARY, context.honour_name(), &context.without_keys()]),
            ),
            Self::NewName => (
                "The client sends a new value in the --key field with its retry, so the retry looks like a new task.",
                Fix::client(&[recipe::SUMMARY, context.honour_name(), &context.without_keys()]),
            ),
            Self::CallerChanged => (
                "The retry has the same key but other credentials, and a service may keep separate keys for each caller.",
                Fix::test(&[
                    "Send every attempt as the same user. If the client only renewed its token, check that the service \
                     deduplicates, and scopes its keys by user and not by token.",
                ]),
            ),
            Self::MisplacedKey => (
                "The idempotency key is not in the place from which the service reads it.",
                Fix::test(&[
                    context.move_key(),
                    "If an SDK puts it there, check its version and how you pass the key.",
                    context.name_other_place(),
                ]),
            ),
            Self::KeyRefused(refusal) => ("The mock's contract refused the request.", refused_key(refusal, context)),
            Self::DefectiveRetry(kind) => defective_retry(kind, context),
            Self::PathChanged => (
                "The retry goes to another path than the first attempt, so the service does not take it for the same request.",
                Fix::test(&[SAME_URL]),
            ),
            Self::PutWithQuery => (
                "A PUT was repeated. Its URL has a query, so it may append instead of overwriting, and the mock counts it again.",
                Fix::test(&[
                    "To learn which it does, run a test instance of the service, and use --upstream with its URL and \
                     --count instead of --any-path. If it appends, send a condition that makes a repeat fail, or do not \
                     resend.",
                ]),
            ),
            Self::FullPage => (
                "The service confirmed a write that did not change the count.",
                Fix::test(&[
                    context.count_all_pages(),
                    "If the count is complete, the service lost the write.",
                    context.wait_for_background_writes(),
                ]),
            ),
            Self::NewKey => (
                "Each attempt gets a new idempotency key, so the service takes a retry for a new task.",
                Fix::client(&[recipe::SUMMARY]),
            ),
            Self::KeyNotLocked => (
                "The service stores the key only after the handler, or ignores it, so simultaneous copies all run.",
                Fix::service(&["Claim the key atomically before the handler, and respond with 409 while it is held."]),
            ),
            Self::KeyReleased => (
                "The service failed after the effect, and did not keep the key.",
                Fix::service(&["Commit the key and the effect in one transaction."]),
            ),
            Self::KeyIgnored => (
                "The key was the same, but the service ignores it, was still handling it, or had forgotten it.",
                Fix::service(&[
                    "Store each key with its effect for longer than any retry; `retryscope probe` finds the defect.",
                    &context.without_keys(),
                ]),
            ),
            Self::SharedKey => (
                "Two tasks share an idempotency key, so one received the other's response.",
                Fix::client(&[
                    recipe::STEPS[0],
                    recipe::SUMMARY,
                    "In the service, scope keys by user and refuse a changed payload.",
                ]),
            ),
            Self::StuckKey => (
                "The client sends the idempotency key of a completed operation with its next one, so the service replays \
                 the first response or refuses the request.",
                Fix::client(&[
                    "Give each operation its own key, and do not leave it in headers or options that later requests share.",
                    recipe::STEPS[0],
                ]),
            ),
            Self::ErrorIgnored => (
                "The client ignores a failed request, or the service reports success without a counted effect.",
                Fix::client(&[
                    context.check_count(),
                    context.wait_for_background_writes(),
                    "Report completed only after a success.",
                    recipe::SUMMARY,
                    REPORT_UNKNOWN,
                ]),
            ),
            Self::GaveUp => (
                "The client does not retry this failure, or the failure lasted longer than its attempts.",
                Fix::client(&[
                    recipe::SUMMARY,
                    "Retry timeouts, resets, 429 and 5xx with backoff. That cannot help if the service replays a \
                     stored error.",
                    REPORT_UNKNOWN,
                    &context.accept_unknown(),
                ]),
            ),
            Self::GaveUpWithoutKey => (
                "The client gave up, and has no idempotency key that would make a retry safe.",
                Fix::client(&[
                    recipe::SUMMARY,
                    "Without a key, even a 503 does not prove that nothing happened.",
                    &context.without_keys(),
                ]),
            ),
            Self::StoredError => (
                "The service stored the 500 under the key, and replays it to every retry.",
                Fix::client(&[
                    "More retries cannot help, and a new key may repeat the effect.",
                    REPORT_UNKNOWN,
                    &context.accept_unknown(),
                ]),
            ),
            Self::SuccessUnseen => (
                "The client takes a lost response, a 5xx status or a 409 for a failure, although the task took effect.",
                Fix::client(&[recipe::SUMMARY, REPORT_UNKNOWN]),
            ),
            Self::RejectedWithoutFault => {
                ("The write failed although no fault was injected.", Fix::test(&[context.check_client()]))
            }
            Self::SeveralKinds => (SEVERAL_KINDS, Fix::test(&[context.select_write()])),
            Self::StoredState => (
                "The client sent its write in an earlier run, but not in this one. It may replay a result that it stored.",
                Fix::test(&[
                    "Include the value of RETRYSCOPE_RUN in the operation ID, so that each run is a new operation, or \
                     clear the client's stored state when it starts.",
                ]),
            ),
            Self::NoWrite => (
                "The client does not use the lab's URL, or none of its requests is a valid write.",
                Fix::test(&[
                    "Send requests to the URL in RETRYSCOPE_URL.",
                    context.select_writes(),
                    context.reach_service(),
                    NEW_OPERATION,
                ]),
            ),
            Self::NoRequest => (
                "The client does not use the lab's URL, or it stopped before its first request.",
                Fix::test(&[
                    "Set the SDK's base URL to the URL in RETRYSCOPE_URL, and read the client's output above.",
                    NEW_OPERATION,
                ]),
            ),
            Self::NoMatch => (
                "No request counted as a write. The client may have stopped early, because of the mock's response.",
                Fix::test(&[context.select_writes(), context.supply_response()]),
            ),
            Self::UnusableBody => (
                "The client has an error of its own, or cannot use the mock's response, which may lack a token, an id \
                 or a header.",
                Fix::test(&[context.supply_response()]),
            ),
            Self::Refused => (
                "The lab itself refused a write, as invalid or beyond its limits, so the service never saw it.",
                Fix::test(&["Test with a request that the lab can take.", context.replace_mock()]),
            ),
            Self::UntestedTask if !context.is_planned => {
                ("The fault's schedule did not reach every task.", Fix::test(&[context.reach_other_tasks()]))
            }
            Self::UntestedTask => {
                ("A named fault applies only to the first write.", Fix::test(&[context.reach_other_tasks()]))
            }
            Self::CutOff => {
                ("The client has no timeout, or a longer one than the run.", Fix::test(&[context.end_waiting()]))
            }
            Self::StillRunning => (
                "The client was still running when the run's time ended.",
                Fix::test(&["Read the client's output.", context.end_waiting()]),
            ),
            Self::Violation(violation) => violated(violation, context),
            Self::Shortfall(shortfall) => untested(shortfall, context),
            Self::Unknown(doubt) => about_test(unknown(doubt, context)),
        }
    }
}

fn defective_retry(kind: DefectKind, context: &Context<'_>) -> (&'static str, Fix) {
    const RESEND: &str = "Build the request once, and send the same one in every attempt.";
    let (cause, fix) = match kind {
        DefectKind::Content => (
            "The first attempt has consumed the stream, file or list from which the client reads the body.",
            "Keep the body in memory, or open or rewind its source for each attempt.",
        ),
        DefectKind::EncodedTwice => (
            "The retry serialises or compresses the body a second time, because it starts from the bytes that were sent.",
            "Encode the body once, and send the same bytes in every attempt.",
        ),
        DefectKind::Decoding => (
            "The retry's body is not encoded as its headers say, so a real service cannot read it.",
            "Encode the body once, and send the same bytes with the same headers in every attempt.",
        ),
        DefectKind::Key => ("The retry dropped the idempotency key that the first attempt had.", RESEND),
        DefectKind::Fields => ("The retry is built anew, without some fields of the first attempt's body.", RESEND),
        DefectKind::Query => ("The retry is built anew, without a part of the first attempt's query.", RESEND),
        DefectKind::Header => ("The retry is built anew, without a header that the first attempt had.", RESEND),
        DefectKind::Repetition => {
            ("The retry is built on top of the first attempt, and adds its values again.", RESEND)
        }
        DefectKind::Path => {
            ("The retry's URL is built on top of the first attempt's, and repeats a part of its path.", SAME_URL)
        }
    };
    // The advice on telling tasks apart does not help here, because no correct second task looks like this.
    let is_garbled = matches!(kind, DefectKind::EncodedTwice | DefectKind::Decoding | DefectKind::Path);
    (cause, Fix::test(&[fix, if is_garbled { "" } else { context.separate_tasks() }]))
}

fn refused_key(refusal: Refusal, context: &Context<'_>) -> Fix {
    match refusal {
        // `move_key` has a sentence only if the client did send a key, but in the wrong place.
        Refusal::KeyMissing if !context.move_key().is_empty() => Fix::test(&[context.move_key()]),
        Refusal::KeyNotTaken => Fix::client(&["Send no key to this API.", NEVER_RESEND, REPORT_UNKNOWN]),
        Refusal::AlreadyUsed => {
            Fix::client(&["This refusal means that an earlier attempt arrived, so look up its result.", REPORT_UNKNOWN])
        }
        _ => Fix::client(&[recipe::STEPS[0], recipe::SUMMARY]),
    }
}

fn about_test((cause, fix): (&'static str, &'static str)) -> (&'static str, Fix) {
    (cause, Fix::test(&[fix]))
}

fn violated(violation: Violation, context: &Context<'_>) -> (&'static str, Fix) {
    match violation {
        Violation::Uncounted => about_test(unknown(Some(Doubt::Uncounted), context)),
        Violation::SeveralKinds => (SEVERAL_KINDS, Fix::test(&[context.select_write()])),
        Violation::NoReport => (
            "The lab did not start the client, so it has no exit status or output to read.",
            Fix::test(&["Give the client's command after --, or POST its status to /retryscope/report."]),
        ),
        Violation::CompletedWithoutEffect => (
            "The client ignores a failed request, or exits with status 0 without printing its status.",
            Fix::client(&["Report completed only after a success.", REPORT_UNKNOWN, HOW_TO_REPORT]),
        ),
        Violation::FailedWithEffect => (
            "The client takes a timeout, a reset or a 5xx status for a failure, but none of them rules out an effect.",
            Fix::client(&[REPORT_UNKNOWN, HOW_TO_REPORT]),
        ),
        Violation::UnnamedTasks => (
            "If tasks may stay undone, a total cannot tell two tasks from one task and its retry.",
            Fix::test(&[context.name_tasks(), "Or test one task per run."]),
        ),
        Violation::WriteNotIdentified => untested(Shortfall::WriteNotIdentified, context),
        Violation::NothingProvoked => (OUTLASTED, Fix::test(&[&context.lengthen_delay()])),
    }
}

fn untested(shortfall: Shortfall, context: &Context<'_>) -> (&'static str, Fix) {
    about_test(match shortfall {
        Shortfall::FailsWithoutFault | Shortfall::FailsAfterSuccess => {
            ("The client has an error of its own, or the service rejects its request.", context.check_client())
        }
        Shortfall::WriteNotIdentified => (
            "The client gave up, so this run alone does not show which of its requests is the write.",
            context.identify_write(),
        ),
        Shortfall::NotInjected => ("The client sent fewer requests than the fault waits for.", context.inject_sooner()),
        Shortfall::MissedWrite { .. } => {
            ("The fault hit a request that did not change the count, such as a login.", context.identify_write())
        }
        Shortfall::DelayOutlasted(_) => return (OUTLASTED, Fix::test(&[&context.lengthen_delay()])),
    })
}

const fn unknown(doubt: Option<Doubt>, context: &Context<'_>) -> (&'static str, &'static str) {
    match doubt {
        Some(Doubt::Uncounted) => ("Responses alone do not show how many effects there were.", context.count_effects()),
        Some(Doubt::SlowCount) => (
            "The lab counts before and after each write, and that delay made the client time out.",
            "Use a faster count, or raise the client's timeout for the test.",
        ),
        Some(Doubt::HostRewritten) => {
            ("The lab replaces the Host header, which breaks the signature of a request.", "Pass --keep-host.")
        }
        Some(Doubt::Unsettled) => ("The service writes in the background.", context.settle()),
        Some(Doubt::CountFell) => {
            ("The count decreased during the run.", "Use a count that only grows, and stop other writers.")
        }
        Some(Doubt::CountIncomplete | Doubt::UncountedWrite) => {
            ("The count does not cover every write, or the service writes in the background.", context.complete_count())
        }
        Some(Doubt::IdenticalTasks) => {
            ("A repeated request may be a retry or an identical task.", context.name_tasks())
        }
        Some(Doubt::HiddenLoss) => (
            "The service may have dropped one write and repeated another, which a total cannot show.",
            "Let the client carry out one task per run, and lower --expect to match.",
        ),
        Some(Doubt::StaleKey) => (
            "The service remembers the request from an earlier run.",
            "Include the value of RETRYSCOPE_RUN in keys and ids.",
        ),
        Some(
            Doubt::PossibleRetry
            | Doubt::PossibleRepeat
            | Doubt::ChangedPayload
            | Doubt::Attribution
            | Doubt::SeveralEffects
            | Doubt::Refused
            | Doubt::CountDiffers,
        ) => ("The requests do not show how many effects the client intends.", context.state_effects()),
        None => ("The lab could not observe the whole run.", "Resolve the warning above."),
    }
}

impl Advice {
    /// The two labelled lines, wrapped to 80 columns.
    pub(super) fn text(&self) -> String {
        let indent = format!("\n{:LABEL_COLUMNS$}", "");
        let hanging = |label: &str, lines: Vec<String>| format!("{label:<LABEL_COLUMNS$}{}\n", lines.join(&indent));
        let fix = self.paragraphs.iter().flat_map(|paragraph| wrap(paragraph, TEXT_COLUMNS)).collect();
        hanging("Usual cause:", wrap(&self.cause, TEXT_COLUMNS)) + &hanging("Fix:", fix)
    }

    pub(super) fn markdown(&self) -> String {
        format!("- Usual cause: {}\n- Fix: {}\n", cell(&self.cause), self.fix)
    }
}
