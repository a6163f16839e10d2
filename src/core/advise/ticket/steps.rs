//! The steps of a [ticket](super), for the client and for the person who settles an unknown outcome.
//!
//! They say all that the fixed client does, and not only which of its settings change. For example, the simulated
//! record stops resending after 23 hours by default. The reader has no such record yet, so that deadline is a step.

use crate::advise::questionnaire::default_task;
use crate::advise::spec::SpecAdvice;
use crate::model::contract::{InProgress, Keys, ReadPath, Repeat, StoredOutcomes};
use crate::model::spec::{HasSpec as _, KeySource, RunSpec};
use crate::model::strategy::Verify;
use crate::model::text::truncated_name;
use crate::model::{Contract, SimDuration, Task, Text};
use crate::recipe::fix::client::ClientChange;
use crate::recipe::fix::{Changes, longest_request_time, stored_error_advice};
use crate::recipe::lifetime;
use crate::search::safety::assumed::SAVE_FIRST_ARGUMENTS;

const UNDER_OWN_ID: &str = "under your own ID, such as the invoice number. Keep one record per ID, with a unique \
                            constraint, where all workers see it.";

/// The client that the steps describe: the fixed one, or the user's own if that is safe.
pub(super) struct AdvisedClient<'a> {
    advice: &'a SpecAdvice,
    /// How it differs from the user's client.
    changes: &'a [ClientChange],
    run: RunSpec,
}

impl<'a> AdvisedClient<'a> {
    pub(super) fn new(advice: &'a SpecAdvice, changes: Option<&'a Changes>) -> Self {
        match changes {
            Some(changes) => {
                Self { advice, changes: changes.client_changes(), run: changes.spec_with_client_changes() }
            }
            None => Self { advice, changes: &[], run: advice.spec().clone() },
        }
    }

    pub(super) fn heading(&self) -> String {
        if self.must_only_change_report() {
            // In Markdown, the steps have checkboxes instead of numbers.
            let position = if self.guess_step().is_some() { "second" } else { "first" };
            return format!("Change the client as the {position} step says, and confirm the others in your code");
        }

        let heading = if self.advice.results().is_safe() && !self.advice.record_overrides_lost_key() {
            "Safe as you described it. Confirm these in your code"
        } else if self.changes.iter().all(|change| matches!(change, ClientChange::LetPersonWait(_))) {
            "Confirm these in your code"
        } else if self.sends_once() {
            "Change the client (send once)"
        } else if self.changes.contains(&ClientChange::PinKey) {
            "Change the client (pin the key)"
        } else {
            "Change the client, so that it does all of this"
        };
        heading.to_owned()
    }

    pub(super) fn steps(&self) -> Vec<String> {
        let sending = if self.sends_once() { self.steps_to_send_once() } else { self.steps_to_resend() };

        let mut steps = Vec::from_iter(self.guess_step());
        if self.must_only_change_report() {
            steps.push(self.report_step());
            steps.extend(sending);
        } else {
            steps.extend(sending);
            steps.push(self.report_step());
        }
        if self.advice.record_overrides_lost_key() {
            steps.push("Keep the record in a database. If a crash loses it, the restart charges again.".to_owned());
        }
        steps.push(self.sdk_step());
        steps.extend(self.stale_lookup_step());
        steps.extend(self.changes.iter().filter_map(|change| self.step_for(*change)));

        let mut steps = self.in_words_of_task(&steps);
        // The names of the arguments are the user's text, in which no word may be replaced.
        steps.extend(self.material_arguments_step());
        steps
    }

    /// Wait, look, and only then decide.
    pub(super) fn person_steps(&self) -> Vec<String> {
        let reads = &self.contract().reads;
        let can_look = reads.path == ReadPath::Works;

        let request_time = longest_request_time(&self.run).max(self.run.person_wait_time().unwrap_or_default());
        let lag = if can_look && !reads.lag.is_zero() {
            format!(", plus {} for the lookup to catch up", reads.lag.in_words())
        } else {
            String::new()
        };
        let wait = format!(
            "Waits after the last send for as long as a request can take ({} in the simulation){lag}. A person who \
             decides sooner can miss a late request.",
            request_time.in_words()
        );

        let look = if can_look { self.look_step() } else { "Asks the service's owner whether it charged.".to_owned() };

        let [found, not_found] = if can_look { ["there is one", "there is none"] } else { ["it did", "it did not"] };
        let new_key = if self.contract().stores_keys() { " with a new key" } else { "" };
        let decide = format!(
            "Marks the record completed if {found}. Only if {not_found}, marks it failed, and starts again{new_key}."
        );
        self.in_words_of_task(&[wait, look, decide])
    }

    fn look_step(&self) -> String {
        let contract = self.contract();
        let by_arguments = "for a charge with that customer and amount since the first request, and checks that it is \
                            not another order's";
        if !contract.reads.by_key || self.sends_once() {
            format!("Looks {by_arguments}.")
        } else if contract.retention.limit().is_some() {
            format!("Looks for a charge with that key. If the key may have expired, looks {by_arguments}.")
        } else {
            "Looks for a charge with that key.".to_owned()
        }
    }

    fn guess_step(&self) -> Option<String> {
        if self.sends_once() || !self.advice.origin().is_retention_guessed(self.contract()) {
            return None;
        }
        let guess =
            self.contract().retention.limit().map_or("that they never expire".to_owned(), SimDuration::in_words);
        Some(format!(
            "Find out how long the service keeps keys. This advice assumes {guess}. Until you know, send once."
        ))
    }

    fn steps_to_send_once(&self) -> Vec<String> {
        let key = match self.contract().keys {
            Keys::Stored | Keys::Required => " Send a key with it.",
            Keys::Refused => " Send no key, because the service rejects keys.",
            Keys::Ignored => "",
        };
        let mut steps = vec![
            format!("Before sending, save a record {UNDER_OWN_ID}"),
            format!("Send only if you just created that record.{key} Never resend, even after a restart."),
        ];
        steps.extend(self.restart_step());
        steps
    }

    fn steps_to_resend(&self) -> Vec<String> {
        let contract = self.contract();
        let mut steps = if *self.run.key_source() == KeySource::PerIntent {
            vec![
                "Compute the key from your own ID, such as the invoice number. Before sending, save the time in a \
                 record under that ID."
                    .to_owned(),
                format!("Resend that key on every retry, even after a restart. {SAVE_FIRST_ARGUMENTS}"),
            ]
        } else {
            vec![
                format!("Before sending, save one idempotency key, the arguments and the time {UNDER_OWN_ID}"),
                "Resend that key and those arguments on every retry, even after a restart. Save the result: a \
                 completed record sends nothing more. If a caller asks for something else under that ID, such as \
                 another amount, ask a person."
                    .to_owned(),
            ]
        };
        steps.push(self.deadline_step());
        steps.extend(self.restart_step());

        if contract.in_progress == InProgress::Conflict {
            steps.push("After a 409 \"in progress\", wait and resend the same key.".to_owned());
        }
        if contract.repeat == Repeat::Conflict {
            let has_lookup = contract.reads.path == ReadPath::Works && contract.reads.by_key;
            let proof = if has_lookup { "the response or a lookup by key" } else { "the response" };
            steps.push(format!(
                "A 409 alone does not prove a charge. Report \"unknown\" unless {proof} shows the charge."
            ));
        }
        if contract.stores == StoredOutcomes::Everything {
            steps.push(stored_error_advice(self.advice.origin().vendor_name(contract).unwrap_or("The service")));
        }
        steps
    }

    fn deadline_step(&self) -> String {
        let Some(deadline) = self.deadline() else {
            return "Check that the service never drops a key. If it does, stop resending well before then.".to_owned();
        };
        let stop = format!("Stop resending {} after the saved time", deadline.in_words());

        let origin = self.advice.origin();
        let contract = self.contract();
        match (contract.retention.limit(), origin.vendor_name(contract)) {
            (None, _) => format!("{stop}, or sooner if the service may drop a key by then."),
            (Some(retention), Some(vendor)) if !origin.is_retention_guessed(contract) => {
                format!("{stop}. {vendor} may drop a key after {}.", retention.in_words())
            }
            (Some(_), _) => format!("{stop}, before the key expires."),
        }
    }

    /// A queue or a workflow that starts a task again appears in a scenario as several agents with the same task.
    fn restart_step(&self) -> Option<String> {
        let settings = self.run.settings();
        let agents_share_task = settings.tasks().len() <= settings.others.len();
        agents_share_task
            .then(|| "Pass the ID down from the caller, so that a restarted task finds the same record.".to_owned())
    }

    fn report_step(&self) -> String {
        if !self.sends_once() {
            return "Report \"failed\" only if the record's very first request is rejected, as with a 400 or a 402. If \
                    a retry is rejected, or when attempts or time run out, stop and report \"unknown\"."
                .to_owned();
        }
        // If the network copies the request, a service with keys may answer the second copy with a 409.
        let errors = if self.contract().stores_keys() { "a 409, a 500" } else { "a 500" };
        format!(
            "Report \"failed\" only if the request is rejected, as with a 400 or a 402. After a timeout, {errors} or a \
             crash, report \"unknown\"."
        )
    }

    fn sdk_step(&self) -> String {
        let has_sdk = self.advice.spec().settings().all_agent_settings().any(|(_, own, _)| own.transport.is_some());
        if !has_sdk {
            return "Check that no SDK or proxy retries on its own.".to_owned();
        }
        if self.sends_once() {
            return "Turn off the SDK's retries, and those of any proxy.".to_owned();
        }
        let same_key =
            if self.changes.contains(&ClientChange::RepeatKeyInSdk) { "make them send the same key, and " } else { "" };
        format!(
            "Turn off the SDK's retries, or treat its \"connection refused\" as unknown: an earlier try may have \
             charged. If they stay on, {same_key}count them in your attempts and timeout."
        )
    }

    fn stale_lookup_step(&self) -> Option<String> {
        let lag = self.contract().reads.lag;
        let reads_stale_data = self.run.settings().strategy.verify != Verify::None && !lag.is_zero();
        reads_stale_data.then(|| format!("Wait {} before a lookup, because reads can be that stale.", lag.in_words()))
    }

    /// `None` if the steps that every client gets already cover the change.
    fn step_for(&self, change: ClientChange) -> Option<String> {
        let remove_lookup = "Once the steps above are live, remove the lookup before a retry";
        Some(match change {
            ClientChange::DropLookupByArguments => format!("{remove_lookup}: it can find another order's charge."),
            ClientChange::DropLookupByKey => format!("{remove_lookup}: the service may not have the key."),
            ClientChange::TreatRewordingAsRetry => {
                "If a call differs from the saved one only in free text, treat it as a retry.".to_owned()
            }
            ClientChange::KeepArguments => {
                "Never let a retry ask for something else, such as another amount.".to_owned()
            }
            ClientChange::ReportRefusalAsFailed => "Never report \"completed\" after a rejection.".to_owned(),
            ClientChange::RaiseTimeout(_)
            | ClientChange::DropArgumentCache
            | ClientChange::StopGuessing(_)
            | ClientChange::EscalateFailedLookup => change.sentence(self.advice.spec()),
            ClientChange::PinKey
            | ClientChange::SendOnce
            | ClientChange::ShortenKeyLifetime(_)
            | ClientChange::AllowResendsFor(_)
            | ClientChange::RepeatKeyInSdk
            | ClientChange::TurnOffSdkRetries
            | ClientChange::StopRetryingRefusal
            | ClientChange::EscalateAfterLastAttempt
            | ClientChange::LetPersonWait(_) => return None,
        })
    }

    /// Names the arguments only if they are the user's. Those of a default task are the simulator's own example.
    fn material_arguments_step(&self) -> Option<String> {
        let arguments = &self.advice.spec().base_scenario().task.args;
        let examples = [Task::default(), default_task(&self.advice.origin().contract)];
        if self.sends_once() || examples.iter().any(|example| example.args == *arguments) {
            return None;
        }
        let names = Vec::from_iter(self.run.key_source().pin_options()?.material.clone()?);
        let listed = truncated_name(&Text::new(&names.join(", ")));
        (!names.is_empty()).then(|| format!("To tell a retry from another request, compare these arguments: {listed}."))
    }

    /// How long the client may resend. `None` if there is no limit.
    fn deadline(&self) -> Option<SimDuration> {
        let own_limit = self.run.key_source().pin_options().map(|pin| pin.key_lifetime);
        own_limit.into_iter().chain(lifetime::longest_safe_resend_period(&self.run)).min()
    }

    fn sends_once(&self) -> bool {
        // A client whose attempts share no key is safe only because it does not retry.
        let lacks_shared_key =
            matches!(self.run.key_source(), KeySource::None | KeySource::PerAttempt | KeySource::AfterFirst);
        lacks_shared_key || self.deadline() == Some(SimDuration::ZERO)
    }

    fn must_only_change_report(&self) -> bool {
        self.advice.results().is_safe() && self.advice.record_overrides_failed()
    }

    fn contract(&self) -> &Contract {
        &self.run.settings().contract
    }

    fn in_words_of_task(&self, sentences: &[String]) -> Vec<String> {
        let effect = self.run.settings().task.effect();
        sentences.iter().map(|sentence| effect.substitute_words(sentence)).collect()
    }
}
