//! Adds the rows that show a tool call above its attempt, and chooses the text of the attempt's own row.
//!
//! Most calls get no rows, and their attempt reads `attempt 2`. A call whose words matter is *quoted*, in one of three
//! layouts. These are a first call and its reworded retry, with `>` before each attempt's row:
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

impl Builder<'_> {
    pub(super) fn add_rows_above_attempt(&mut self, display: CallDisplay, request: Request) -> AttemptText {
        let has_pinned_key = self.trace.spec().key_of(request.agent).pin().is_some();
        let has_box = has_pinned_key && self.input.options.draws_record_box;

        let is_side_by_side = self.input.is_side_by_side;
        if has_box && !is_side_by_side {
            match display {
                CallDisplay::Quoted { call, .. } => return self.add_quote_and_box(Some(call), request),
                // This call got its rows earlier, when the harness made it wait for an attempt in flight.
                CallDisplay::AlreadyShown => return self.add_quote_and_box(None, request),
                CallDisplay::Unquoted => {}
            }
        }

        let text = if is_side_by_side {
            self.add_side_by_side_quote(display, request)
        } else if let CallDisplay::Quoted { call, previous } = display {
            self.add_usual_quote(call, previous, request)
        } else {
            self.add_unquoted_call(request)
        };

        // No box shows the record. If it matters, the attempt's row mentions it instead: `harness saves and sends`.
        if record_matters(self.trace, request.agent) {
            AttemptText::MentionsRecord { is_new: request.is_record_new }
        } else {
            text
        }
    }

    /// `previous` are the arguments of the call before this one.
    fn add_usual_quote(&mut self, call: ModelCall, previous: Option<ArgsId>, request: Request) -> AttemptText {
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

        if previous == Some(request.args) { AttemptText::ResendsCall } else { AttemptText::SendsCall }
    }

    /// The box appears only once, when the harness saves the record.
    fn add_quote_and_box(&mut self, quote: Option<ModelCall>, request: Request) -> AttemptText {
        let Request { key, args, is_record_new, .. } = request;
        let record_box: &[RecordRow] =
            if is_record_new { &[RecordRow::Top(key), RecordRow::Saved(args), RecordRow::Bottom] } else { &[] };
        let rows = quote.map(RecordRow::Call).into_iter().chain(record_box.iter().copied());
        self.rows.start_exchange_with_rows(rows.map(|row| request.cell(AgentEntry::Record(row))));
        AttemptText::SendsBoxedRecord { args, is_new: is_record_new }
    }

    /// Runs side by side have room to quote only a simulated model's retry or rewording. Their attempt's row shows its
    /// key, whichever text is returned.
    fn add_side_by_side_quote(&mut self, display: CallDisplay, request: Request) -> AttemptText {
        let CallDisplay::Quoted { call, previous } = display else { return AttemptText::Numbered };
        let is_original_call =
            call.attempt <= 1 && *self.trace.args(call.args) == self.trace.task_of(request.agent).args;
        let is_real_client = self.trace.observed().is_some();
        if is_original_call || is_real_client {
            return AttemptText::Numbered;
        }

        // Strategies differ in whether they send the new words or the old, so the second row quotes the request.
        self.rows.start_exchange(request.cell(AgentEntry::Call { call, previous }));
        self.rows.continue_exchange(request.cell(AgentEntry::Wording(ModelCall { args: request.args, ..call })));
        AttemptText::SendsCall
    }

    /// Usually adds nothing. But if a harness sends only once, a blocked repeat will read
    /// `model asks again`. The first call then gets the matching row, `model wants a charge`.
    fn add_unquoted_call(&mut self, request: Request) -> AttemptText {
        let sends_once = self.trace.spec().key_of(request.agent).pin().is_some_and(Pin::sends_once);
        // With several agents or a person, `model asks again` is left out, so there is nothing to match.
        let acts_alone = self.trace.agents().len() == 1 && !self.input.options.has_person;
        if sends_once && acts_alone && request.is_record_new {
            self.rows.start_exchange(request.cell(AgentEntry::Asks { is_repeat: false }));
        }
        AttemptText::Numbered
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
