//! Shows how a model's tool call became a request, in the rows above that request's attempt.
//!
//! The stage usually draws an attempt as one row, `attempt 2`. But suppose that the model writes "March invoice", and
//! rewords its retry as "Bill for March". Those words explain the run, so each call is *quoted*, in one of three
//! layouts. Here, `>` marks the attempt's own row:
//!
//! ```text
//!   usual                             with the record in a box           several runs side by side
//!
//!   model writes a call with          model writes "March invoice"
//!   description: "March invoice"      ┏━ harness saves ━━ key 25D8 ┓
//!                                     ┃ acme  $49  "March invoice" ┃
//!                                     ┗━ under invoice-7 ━━━━━━━━━━┛
//! > harness sends it                  harness then sends it              key a02f
//!
//!   model retries in other words      model "Bill for March" ignored     model rewords
//!   description: "Bill for March"                                        sends new words
//! > harness sends it                  harness resends the saved call     key 77e0
//! ```
//!
//! A call and its attempt form one *exchange*: a group of rows with extra space above it.

use retryscope_core::internal::circumstance::Circumstance;
use retryscope_core::internal::spec::{HasSpec as _, Pin};
use retryscope_core::model::{AgentId, ArgsId, Time};
use retryscope_core::trace::{Key, Trace};

use super::{Builder, CallDisplay};
use crate::stage::sequence::diagram::{AgentEntry, AttemptText, Cell, ModelCall, RecordRow};

/// What the harness sends for a call.
#[derive(Clone, Copy)]
pub(super) struct Request {
    pub(super) at: Time,
    pub(super) agent: AgentId,
    pub(super) key: Option<Key>,
    /// These differ from the call's arguments if the model rewords its call but the harness resends the saved one.
    pub(super) args: ArgsId,
    /// Whether the harness has just saved the record of a pinned key.
    pub(super) is_record_new: bool,
}

impl Request {
    const fn cell(self, entry: AgentEntry) -> Cell<AgentEntry> {
        Cell { at: self.at, agent: self.agent, entry }
    }
}

/// The layout of the rows above an attempt, whereas a [`CallDisplay`] says only whether the call deserves a quote.
/// `previous` are the arguments of the call before this one.
#[derive(Clone, Copy)]
enum CallRows {
    None,
    /// One row that quotes nothing: `model wants a charge`.
    ModelWants,
    UsualQuote {
        call: ModelCall,
        previous: Option<ArgsId>,
    },
    Boxed {
        quote: Option<ModelCall>,
    },
    SideBySideQuote {
        call: ModelCall,
        previous: Option<ArgsId>,
    },
}

impl Builder<'_> {
    /// Returns the text for the attempt's own row, which the caller adds.
    pub(super) fn add_rows_above_attempt(&mut self, display: CallDisplay, request: Request) -> AttemptText {
        let rows = self.choose_call_rows(display, request);
        match rows {
            CallRows::None => {}
            CallRows::ModelWants => self.rows.start_exchange(request.cell(AgentEntry::Asks { is_repeat: false })),
            CallRows::UsualQuote { call, previous } => self.add_usual_quote(call, previous, request),
            CallRows::Boxed { quote } => self.add_quote_and_box(quote, request),
            CallRows::SideBySideQuote { call, previous } => {
                self.rows.start_exchange(request.cell(AgentEntry::Call { call, previous }));
                // The second row is about the request's arguments: `sends new words`, or `resends old words`.
                let as_sent = ModelCall { args: request.args, ..call };
                self.rows.continue_exchange(request.cell(AgentEntry::Wording(as_sent)));
            }
        }
        attempt_text(self.trace, rows, request)
    }

    fn choose_call_rows(&self, display: CallDisplay, request: Request) -> CallRows {
        if self.input.is_side_by_side {
            return self.choose_side_by_side_rows(display, request.agent);
        }

        let has_pinned_key = self.trace.spec().key_of(request.agent).pin().is_some();
        let has_box = has_pinned_key && self.input.options.draws_record_box;
        match display {
            CallDisplay::Quoted { call, .. } if has_box => CallRows::Boxed { quote: Some(call) },
            CallDisplay::Quoted { call, previous } => CallRows::UsualQuote { call, previous },
            // The call was shown earlier, as when the harness made it wait for an attempt in flight.
            CallDisplay::AlreadyShown if has_box => CallRows::Boxed { quote: None },
            CallDisplay::AlreadyShown | CallDisplay::Unquoted => {
                if self.needs_model_wants_row(request) {
                    CallRows::ModelWants
                } else {
                    CallRows::None
                }
            }
        }
    }

    /// Runs side by side have room to quote only a simulated model's retry or rewording.
    fn choose_side_by_side_rows(&self, display: CallDisplay, agent: AgentId) -> CallRows {
        let CallDisplay::Quoted { call, previous } = display else { return CallRows::None };
        let is_original_call = call.attempt <= 1 && *self.trace.args(call.args) == self.trace.task_of(agent).args;
        let is_real_client = self.trace.observed().is_some();
        if is_original_call || is_real_client { CallRows::None } else { CallRows::SideBySideQuote { call, previous } }
    }

    /// A harness that sends only once blocks the model's second call. The stage then says "asks again", which makes
    /// sense only if the first call had a row too:
    ///
    /// ```text
    /// model wants a charge        <- this row
    /// ...
    /// model asks again
    /// harness BLOCKS the repeat
    /// ```
    fn needs_model_wants_row(&self, request: Request) -> bool {
        let is_first_call = request.is_record_new;
        let sends_once = self.trace.spec().key_of(request.agent).pin().is_some_and(Pin::sends_once);
        // A run with several agents or a person leaves out `model asks again`.
        let shows_second_call = self.trace.agents().len() == 1 && !self.input.options.has_person;
        is_first_call && sends_once && shows_second_call
    }

    fn add_usual_quote(&mut self, call: ModelCall, previous: Option<ArgsId>, request: Request) {
        self.rows.start_exchange(request.cell(AgentEntry::Call { call, previous }));

        let is_real_client = self.trace.observed().is_some();
        if is_real_client {
            // The tool's name is stored among the arguments, but does not count as one.
            let has_arguments = self.trace.args(request.args).map().keys().any(|name| name != "tool");
            if has_arguments {
                self.rows.continue_exchange(request.cell(AgentEntry::Arguments { args: request.args, previous }));
            }
        } else {
            self.rows.continue_exchange(request.cell(AgentEntry::Wording(call)));
            // A lesson page can supply a text for the first call that takes two rows.
            let is_first_call = call.attempt == 1 && request.agent.index() == 0;
            if is_first_call && self.input.options.has_two_row_call {
                self.rows.continue_exchange(request.cell(AgentEntry::RestOfCall));
            }
        }
    }

    /// The box appears only once, when the harness saves the record.
    fn add_quote_and_box(&mut self, quote: Option<ModelCall>, request: Request) {
        let Request { key, args, is_record_new, .. } = request;
        let record_box: &[RecordRow] =
            if is_record_new { &[RecordRow::Top(key), RecordRow::Saved(args), RecordRow::Bottom] } else { &[] };
        let rows = quote.map(RecordRow::Call).into_iter().chain(record_box.iter().copied());
        self.rows.start_exchange_with_rows(rows.map(|row| request.cell(AgentEntry::Record(row))));
    }
}

fn attempt_text(trace: &Trace, rows_above: CallRows, request: Request) -> AttemptText {
    let is_new = request.is_record_new;
    match rows_above {
        CallRows::Boxed { .. } => AttemptText::SendsBoxedRecord { args: request.args, is_new },
        // The other layouts do not show the record, so the attempt's row mentions it: `harness saves and sends`.
        _ if record_matters(trace, request.agent) => AttemptText::MentionsRecord { is_new },
        CallRows::UsualQuote { previous, .. } if previous == Some(request.args) => AttemptText::ResendsCall,
        CallRows::UsualQuote { .. } | CallRows::SideBySideQuote { .. } => AttemptText::SendsCall,
        CallRows::None | CallRows::ModelWants => AttemptText::Numbered,
    }
}

/// Whether an agent's record can affect the run. A network fault alone, such as a lost response, is not enough.
fn record_matters(trace: &Trace, agent: AgentId) -> bool {
    let Some(pin) = trace.spec().key_of(agent).pin() else { return false };
    let strategy = trace.strategy_of(agent);
    let has_custom_key_lifetime = pin.key_lifetime != Pin::KEY_LIFETIME;
    let retries_with_other_arguments = strategy.drift.is_some();
    trace.spec().circumstances().iter().any(involves_record)
        || trace.agents().len() > 1
        || has_custom_key_lifetime
        || strategy.crash.is_some()
        || retries_with_other_arguments
}

/// Whether the record explains what happens in this circumstance.
const fn involves_record(circumstance: &Circumstance) -> bool {
    match circumstance {
        Circumstance::Rewording(_)
        | Circumstance::IgnoredKeys
        | Circumstance::KeyExpiry(_)
        | Circumstance::SecondWorker(_)
        | Circumstance::SecondOperation(_)
        | Circumstance::Restart { .. }
        | Circumstance::PersonDecides(_)
        | Circumstance::TurnRepeats(_) => true,
        Circumstance::LongerTimeout(_)
        | Circumstance::NoRetry
        | Circumstance::SlowService(_)
        | Circumstance::ErrorAfterEffect
        | Circumstance::Rejected
        | Circumstance::NoResponses => false,
    }
}
