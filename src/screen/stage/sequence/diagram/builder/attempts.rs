//! Adds the row of an attempt, below any rows for the model's call that it sends.
//!
//! An attempt is usually one row, `attempt 2`. But if the call's words explain the run, the call is *quoted*, and the
//! text of the attempt refers to that quote:
//!
//! ```text
//! model retries in other words     the call
//! description: "Bill for March"
//! harness sends it                 the attempt
//! ```
//!
//! A call and its attempt form one *exchange*: a group of rows with extra space above it.

mod record;

use record::record_matters;
use retryscope_core::internal::spec::{HasSpec as _, PinOptions};
use retryscope_core::model::{AgentId, ArgsId, Time};
use retryscope_core::trace::{Event, EventKind, Key};

use super::DiagramBuilder;
use super::calls::PendingCall;
use crate::stage::sequence::diagram::{AgentActivity, AgentEntry, AttemptText, Cell, ModelCall, RecordRow};

/// What the harness sends for a call.
#[derive(Clone, Copy)]
struct SentRequest {
    at: Time,
    agent: AgentId,
    key: Option<Key>,
    /// These differ from the call's arguments if the model rewords its call but the harness resends the saved one.
    args: ArgsId,
    /// Whether the harness has just saved the record of a pinned key.
    is_record_new: bool,
}

impl SentRequest {
    const fn cell(self, entry: AgentEntry) -> Cell<AgentEntry> {
        Cell { at: self.at, agent: self.agent, entry }
    }
}

impl DiagramBuilder<'_> {
    /// Adds the rows for an `AttemptStarted` event. `sent_args` is `None` if the trace lacks the attempt's request.
    pub(super) fn add_attempt(&mut self, start: Event, sent_args: Option<ArgsId>) {
        let Event { at, agent, what: EventKind::AttemptStarted { attempt: number, key, .. } } = start else {
            return;
        };
        self.call_states[agent.index()].attempt = number;

        // First the rows of the model's call, if it gets any.
        let rows_before_call = self.rows.row_count();
        let text = match sent_args {
            Some(args) => {
                let is_record_new = std::mem::take(&mut self.call_states[agent.index()].has_saved_record);
                self.add_call(number, SentRequest { at, agent, key, args, is_record_new })
            }
            None => AttemptText::NumberOnly,
        };
        let call_has_rows = self.rows.row_count() > rows_before_call;

        // Then the row of the attempt.
        let cell = Cell { at, agent, entry: AgentEntry::Attempt { number, key, text } };
        if call_has_rows {
            self.rows.continue_exchange(cell);
        } else {
            self.rows.start_exchange(cell);
        }
        // `harness resends` is followed by the words of the first call.
        if let (AttemptText::ResendsCall, Some(args)) = (text, sent_args) {
            self.rows
                .continue_exchange(Cell { entry: AgentEntry::CallWording(ModelCall { attempt: 1, args }), ..cell });
        }
        self.rows.set_activity(agent, AgentActivity::Waiting { since: at });
    }

    /// Adds the rows of the call. Like the functions below, this returns the text for the attempt's own row.
    fn add_call(&mut self, attempt: u32, request: SentRequest) -> AttemptText {
        let agent = request.agent;
        let has_pinned_key = self.trace.spec().key_source_of(agent).pin_options().is_some();
        if !has_pinned_key {
            // Such a harness does not always log the call. But it sends exactly what the model wrote.
            self.call_states[agent.index()].receive_call_unless_pending(request.args);
        }
        let pending = self.take_pending_call(agent, attempt);

        let has_record_box = has_pinned_key && self.input.options.draws_record_box;
        let text = if self.input.is_side_by_side {
            self.add_side_by_side_quote(pending, request)
        } else {
            match pending {
                PendingCall::Quoted { call, .. } if has_record_box => return self.add_record_rows(Some(call), request),
                PendingCall::None if has_record_box => return self.add_record_rows(None, request),
                PendingCall::Quoted { call, previous } => self.add_usual_quote(call, previous, request),
                PendingCall::Unquoted | PendingCall::None => self.add_unquoted_call(request),
            }
        };

        // These rows do not show a pinned key's record. If it matters, the attempt says `harness saves and sends`, or
        // `harness finds it, resends`.
        if record_matters(self.trace, agent) {
            AttemptText::MentionsRecord { is_new: request.is_record_new }
        } else {
            text
        }
    }

    /// Adds what the model does, with its words below. `previous` holds the arguments of the model's previous call.
    fn add_usual_quote(&mut self, call: ModelCall, previous: Option<ArgsId>, request: SentRequest) -> AttemptText {
        self.rows.start_exchange(request.cell(AgentEntry::CallHeading { call, previous }));

        let is_real_client = self.trace.observed().is_some();
        if is_real_client {
            // The tool's name is stored among the arguments, but does not count as one.
            let has_arguments = self.trace.args(request.args).map().keys().any(|name| name != "tool");
            if has_arguments {
                self.rows.continue_exchange(request.cell(AgentEntry::Arguments { args: request.args, previous }));
            }
        } else {
            self.rows.continue_exchange(request.cell(AgentEntry::CallWording(call)));
            // A lesson page can supply its own text for the call that opens the run, and that may take two rows.
            let opens_run = call.attempt == 1 && request.agent.index() == 0;
            if opens_run && self.input.options.has_two_row_call {
                self.rows.continue_exchange(request.cell(AgentEntry::RestOfCall));
            }
        }

        if previous == Some(request.args) { AttemptText::ResendsCall } else { AttemptText::SendsCall }
    }

    /// Adds a one-row quote, if there is one, and the box of a new record. The last row here is the attempt's:
    ///
    /// ```text
    /// The first call                    A retry
    ///
    /// model writes "March invoice"      model "Bill for March" ignored
    /// ┏━ harness saves ━━ key 25D8 ┓    harness resends the saved call
    /// ┃ acme  $49  "March invoice" ┃
    /// ┗━ under invoice-7 ━━━━━━━━━━┛
    /// harness then sends it
    /// ```
    fn add_record_rows(&mut self, quote: Option<ModelCall>, request: SentRequest) -> AttemptText {
        let SentRequest { key, args, is_record_new, .. } = request;
        let box_rows: &[RecordRow] =
            if is_record_new { &[RecordRow::Top(key), RecordRow::Saved(args), RecordRow::Bottom] } else { &[] };
        let rows = quote.map(RecordRow::Call).into_iter().chain(box_rows.iter().copied());
        self.rows.start_exchange_with_rows(rows.map(|row| request.cell(AgentEntry::Record(row))));
        AttemptText::SendsBoxedRecord { args, is_new: is_record_new }
    }

    /// Runs side by side have room to quote only a simulated model's retry or rewording. That takes two short rows,
    /// such as `model rewords` and `sends new words`.
    fn add_side_by_side_quote(&mut self, pending: PendingCall, request: SentRequest) -> AttemptText {
        let PendingCall::Quoted { call, previous } = pending else { return AttemptText::NumberOnly };
        let is_real_client = self.trace.observed().is_some();
        let is_retry_or_reworded =
            call.attempt > 1 || *self.trace.args(call.args) != self.trace.task_of(request.agent).args;
        if is_real_client || !is_retry_or_reworded {
            return AttemptText::NumberOnly;
        }

        self.rows.start_exchange(request.cell(AgentEntry::CallHeading { call, previous }));
        let as_sent = ModelCall { args: request.args, ..call };
        self.rows.continue_exchange(request.cell(AgentEntry::SentArguments(as_sent)));
        AttemptText::SendsCall
    }

    /// Without a quote, an attempt normally has no rows above it.
    ///
    /// The exception is the first call of a harness that sends only once, because its service does not support keys.
    /// That call gets a row, so that the later row `model asks again` makes sense:
    ///
    /// ```text
    /// model wants a charge        <- this row
    /// ...
    /// model asks again
    /// harness BLOCKS the repeat
    /// ```
    fn add_unquoted_call(&mut self, request: SentRequest) -> AttemptText {
        let is_first_call = request.is_record_new;
        let sends_once =
            self.trace.spec().key_source_of(request.agent).pin_options().is_some_and(PinOptions::sends_once);
        // If a person decides unknown outcomes, that decision is drawn instead of the blocked repeat.
        let shows_repeat = self.has_room_for_unquoted_calls() && !self.input.options.has_deciding_person;
        if is_first_call && sends_once && shows_repeat {
            self.rows.start_exchange(request.cell(AgentEntry::UnquotedCall { is_repeat: false }));
        }
        AttemptText::NumberOnly
    }
}
