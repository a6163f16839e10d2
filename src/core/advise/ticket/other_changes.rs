//! The changes in a [ticket](super) that its procedure does not cover, such as a longer timeout.

use crate::advise::questionnaire::default_task;
use crate::model::contract::Keys;
use crate::model::spec::RunSpec;
use crate::model::strategy::Verify;
use crate::model::text::truncated_name;
use crate::model::{Task, Text};
use crate::recipe::fix::client::ClientChange;
use crate::recipe::fix::service::ServiceChange;
use crate::recipe::fix::{Changes, longer_lease_advice, retention_request};
use crate::recipe::vendor;

/// The client's changes come first, and then the requests to the service's owner.
pub(super) fn list(own_run: &RunSpec, recommended: &RunSpec, changes: Option<&Changes>) -> Vec<String> {
    let effect = own_run.settings().task.effect();
    let client_changes = changes.map(Changes::client_changes).unwrap_or_default();
    let uncovered = client_changes.iter().filter_map(|change| describe_if_uncovered(*change, own_run));

    let mut items: Vec<String> = uncovered.map(|item| effect.substitute_words(&item)).collect();
    items.extend(requirements_of_setup(recommended));
    items.extend(material_arguments(own_run, recommended));
    items.extend(longer_lease_advice(own_run));
    items.extend(retention_request(recommended));
    if let Some(changes) = changes {
        items.extend(requests_to_owner(own_run, changes));
    }
    items
}

fn describe_if_uncovered(change: ClientChange, own_run: &RunSpec) -> Option<String> {
    let remove_lookup = "Once the steps above are live, remove the lookup before a retry";
    match change {
        ClientChange::DropLookupByArguments => Some(format!("{remove_lookup}: it can find another order's charge.")),
        ClientChange::DropLookupByKey => Some(format!("{remove_lookup}: the service may not have the key.")),
        ClientChange::RaiseTimeout(_) | ClientChange::DropArgumentCache | ClientChange::EscalateFailedLookup => {
            Some(change.sentence(own_run))
        }
        ClientChange::PinKey
        | ClientChange::SendOnce
        | ClientChange::ShortenKeyLifetime(_)
        | ClientChange::AllowResendsFor(_)
        | ClientChange::TreatRewordingAsRetry
        | ClientChange::KeepArguments
        | ClientChange::TurnOffSdkRetries
        | ClientChange::StopGuessing(_)
        | ClientChange::StopRetryingRefusal
        | ClientChange::ReportRefusalAsFailed
        | ClientChange::EscalateAfterLastAttempt
        | ClientChange::LetPersonWait(_) => None,
    }
}

fn requirements_of_setup(run: &RunSpec) -> Vec<String> {
    let settings = run.settings();
    let mut items = Vec::new();
    if settings.contract.keys == Keys::Refused {
        items.push("Send no key, because the service rejects keys.".to_owned());
    }

    // A queue or a workflow that starts a task again appears in a scenario as several agents with the same task.
    if settings.tasks().len() <= settings.others.len() {
        items.push("Pass the ID down from the caller, so that a restarted task finds the same record.".to_owned());
    }

    let lag = settings.contract.reads.lag;
    if settings.strategy.verify != Verify::None && !lag.is_zero() {
        items.push(format!("Wait {} before a lookup, because reads can be that stale.", lag.in_words()));
    }
    items
}

/// Names the arguments only if they are the user's. Those of a default task are the simulator's own example.
fn material_arguments(own_run: &RunSpec, recommended: &RunSpec) -> Option<String> {
    let scenario = own_run.base_scenario();
    let vendors_example = vendor::cited_preset(&scenario.contract).map(default_task);
    if vendors_example.into_iter().chain([Task::default()]).any(|example| example.args == scenario.task.args) {
        return None;
    }

    let names = Vec::from_iter(recommended.key_source().pin_options()?.material.clone()?);
    let listed = truncated_name(&Text::new(&names.join(", ")));
    (!names.is_empty()).then(|| format!("In step 2, compare these arguments: {listed}."))
}

fn requests_to_owner(own_run: &RunSpec, changes: &Changes) -> Vec<String> {
    let mut needed = changes.service_changes().to_vec();
    if vendor::is_retention_guessed(&own_run.settings().contract) {
        // The real retention may be long enough already.
        needed.retain(|change| *change != ServiceChange::KeepKeysForever);
    }

    let mut requests: Vec<String> = needed.iter().map(|change| change.request_to_owner(own_run)).collect();
    if changes.reason_to_send_once().is_some()
        && let Some(last) = requests.last_mut()
    {
        last.push_str(" Then run `retryscope advise` again before you turn on retries.");
    }
    requests
}
