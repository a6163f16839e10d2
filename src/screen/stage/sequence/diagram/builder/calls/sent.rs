//! Shows how a model's tool call became a request, in the rows above that request's attempt.
//!
//! The stage usually draws an attempt as one row, `attempt 2`. But suppose that the model writes "March invoice", and
//! rewords its retry as "Bill for March". Those words explain the run, so each call is *quoted*.
//!
//! The caller passes a [`QuoteNeed`]. A quote is `Needed` if the words matter, and `NotNeeded` if they do not. A call
//! is `AlreadyShown` if it was drawn earlier, as when a second worker began to wait for the first worker's attempt.
//!
//! This file picks a [`CallLayout`], adds that layout's rows, and picks the [`AttemptText`] for the attempt's own row.
//!
//! A call and its attempt form one *exchange*: a group of rows with extra space above it.

use retryscope_core::internal::circumstance::Circumstance;
use retryscope_core::internal::spec::{HasSpec as _, PinOptions};
use retryscope_core::model::{AgentId, ArgsId, Time};
use retryscope_core::trace::{Key, Trace};

use super::{DiagramBuilder, QuoteNeed};
use crate::stage::sequence::diagram::{AgentEntry, AttemptText, Cell, ModelCall, RecordRow};

/// What the harness sends for a call.
#[derive(Clone, Copy)]
pub(super) struct SentRequest {
    pub(super) at: Time,
    pub(super) agent: AgentId,
    pub(super) key: Option<Key>,
    /// These differ from the call's arguments if the model rewords its call but the harness resends the saved one.
    pub(super) args: ArgsId,
    /// Whether the harness has just saved the record of a pinned key.
    pub(super) is_record_new: bool,
}

impl SentRequest {
    const fn cell(self, entry: AgentEntry) -> Cell<AgentEntry> {
        Cell { at: self.at, agent: self.agent, entry }
    }
}

/// The rows above an attempt. `previous` holds the arguments of the model's previous call. A `quote` is `None`
/// if the call is already shown, and the model's row is then left out.
#[derive(Clone, Copy)]
enum CallLayout {
    AttemptOnly,
    /// The model asks for an effect, without a quote: `model wants a charge`.
    ModelWantsEffect,
    /// What the model does, with its words below:
    ///
    /// ```text
    /// model retries in other words
    /// description: "Bill for March"
    /// harness sends it                 <- the attempt's row
    /// ```
    UsualQuote {
        call: ModelCall,
        previous: Option<ArgsId>,
    },
    /// For a run that draws the record of a pinned key as a box. The first call saves the record:
    ///
    /// ```text
    /// model writes "March invoice"
    /// ┏━ harness saves ━━ key 25D8 ┓
    /// ┃ acme  $49  "March invoice" ┃
    /// ┗━ under invoice-7 ━━━━━━━━━━┛
    /// harness then sends it            <- the attempt's row
    /// ```
    SavesRecord {
        quote: Option<ModelCall>,
    },
    /// A retry in such a run, which does not repeat the box:
    ///
    /// ```text
    /// model "Bill for March" ignored
    /// harness resends the saved call   <- the attempt's row
    /// ```
    ResendsRecord {
        quote: Option<ModelCall>,
    },
    /// Two short rows, for runs that are drawn side by side:
    ///
    /// ```text
    /// model rewords
    /// sends new words
    /// key 77e0                         <- the attempt's row
    /// ```
    SideBySideQuote {
        call: ModelCall,
        previous: Option<ArgsId>,
    },
}

impl DiagramBuilder<'_> {
    /// Adds the rows of the call. Returns the text for the attempt's own row, which `add_attempt` adds.
    pub(super) fn add_rows_above_attempt(&mut self, quote_need: QuoteNeed, request: SentRequest) -> AttemptText {
        let layout = self.choose_call_layout(quote_need, request);
        match layout {
            CallLayout::AttemptOnly => {}
            CallLayout::ModelWantsEffect => {
                self.rows.start_exchange(request.cell(AgentEntry::UnquotedCall { is_repeat: false }));
            }
            CallLayout::UsualQuote { call, previous } => self.add_usual_quote(call, previous, request),
            CallLayout::SavesRecord { quote } => {
                let box_rows = [RecordRow::Top(request.key), RecordRow::Saved(request.args), RecordRow::Bottom];
                self.add_record_rows(quote, &box_rows, request);
            }
            CallLayout::ResendsRecord { quote } => self.add_record_rows(quote, &[], request),
            CallLayout::SideBySideQuote { call, previous } => self.add_side_by_side_quote(call, previous, request),
        }
        attempt_text(self.trace, layout, request)
    }

    fn choose_call_layout(&self, quote_need: QuoteNeed, request: SentRequest) -> CallLayout {
        if self.input.is_side_by_side {
            return self.choose_side_by_side_layout(quote_need, request.agent);
        }

        let has_pinned_key = self.trace.spec().key_source_of(request.agent).pin_options().is_some();
        let run_draws_record = has_pinned_key && self.input.options.draws_record_box;
        match quote_need {
            QuoteNeed::Needed { call, .. } if run_draws_record => record_layout(Some(call), request),
            QuoteNeed::Needed { call, previous } => CallLayout::UsualQuote { call, previous },
            QuoteNeed::AlreadyShown if run_draws_record => record_layout(None, request),
            QuoteNeed::AlreadyShown | QuoteNeed::NotNeeded => self.choose_layout_without_quote(request),
        }
    }

    /// Runs side by side have room to quote only a simulated model's retry or rewording.
    fn choose_side_by_side_layout(&self, quote_need: QuoteNeed, agent: AgentId) -> CallLayout {
        let QuoteNeed::Needed { call, previous } = quote_need else { return CallLayout::AttemptOnly };
        let is_simulated = self.trace.observed().is_none();
        let is_retry_or_reworded = call.attempt > 1 || *self.trace.args(call.args) != self.trace.task_of(agent).args;
        if is_simulated && is_retry_or_reworded {
            CallLayout::SideBySideQuote { call, previous }
        } else {
            CallLayout::AttemptOnly
        }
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
    fn choose_layout_without_quote(&self, request: SentRequest) -> CallLayout {
        let sends_once =
            self.trace.spec().key_source_of(request.agent).pin_options().is_some_and(PinOptions::sends_once);
        // `model asks again` is not drawn if there are several agents, or if a person decides unknown outcomes.
        let shows_second_call = self.trace.agents().len() == 1 && !self.input.options.has_deciding_person;
        let is_first_call = request.is_record_new;
        if is_first_call && sends_once && shows_second_call {
            CallLayout::ModelWantsEffect
        } else {
            CallLayout::AttemptOnly
        }
    }

    fn add_usual_quote(&mut self, call: ModelCall, previous: Option<ArgsId>, request: SentRequest) {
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
    }

    fn add_side_by_side_quote(&mut self, call: ModelCall, previous: Option<ArgsId>, request: SentRequest) {
        self.rows.start_exchange(request.cell(AgentEntry::CallHeading { call, previous }));
        let as_sent = ModelCall { args: request.args, ..call };
        self.rows.continue_exchange(request.cell(AgentEntry::SentArguments(as_sent)));
    }

    /// Adds the one-row quote, if there is one, and then `box_rows`.
    fn add_record_rows(&mut self, quote: Option<ModelCall>, box_rows: &[RecordRow], request: SentRequest) {
        let rows = quote.map(RecordRow::Call).into_iter().chain(box_rows.iter().copied());
        self.rows.start_exchange_with_rows(rows.map(|row| request.cell(AgentEntry::Record(row))));
    }
}

const fn record_layout(quote: Option<ModelCall>, request: SentRequest) -> CallLayout {
    if request.is_record_new { CallLayout::SavesRecord { quote } } else { CallLayout::ResendsRecord { quote } }
}

fn attempt_text(trace: &Trace, layout: CallLayout, request: SentRequest) -> AttemptText {
    let is_new = request.is_record_new;
    if matches!(layout, CallLayout::SavesRecord { .. } | CallLayout::ResendsRecord { .. }) {
        // `harness then sends it`, or `harness resends the saved call`
        return AttemptText::SendsBoxedRecord { args: request.args, is_new };
    }
    // The other layouts do not show the record, so if it matters, the attempt's row has to mention it.
    if record_matters(trace, request.agent) {
        // `harness saves and sends`, or `harness finds it, resends`
        return AttemptText::MentionsRecord { is_new };
    }

    match layout {
        // `harness resends`
        CallLayout::UsualQuote { previous, .. } if previous == Some(request.args) => AttemptText::ResendsCall,
        // `harness sends it`
        CallLayout::UsualQuote { .. } | CallLayout::SideBySideQuote { .. } => AttemptText::SendsCall,
        // `attempt 1`
        _ => AttemptText::NumberOnly,
    }
}

/// Whether the saved record helps to explain the run, as it does after a restart or a rewording. If the only trouble is
/// a network fault, such as a lost response, the key alone explains the run.
fn record_matters(trace: &Trace, agent: AgentId) -> bool {
    let Some(pin) = trace.spec().key_source_of(agent).pin_options() else { return false };
    let strategy = trace.strategy_of(agent);
    let has_custom_key_lifetime = pin.key_lifetime != PinOptions::DEFAULT_KEY_LIFETIME;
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
