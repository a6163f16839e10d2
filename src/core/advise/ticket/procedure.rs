//! The steps of a [ticket](super): one of two fixed procedures in `assets/procedures.json`, *resend* or *send once*.
//!
//! Only the *blanks*, such as `{deadline}`, and the words for the effect change. Each procedure is safe only as a
//! whole, so add no step for a special case. Such a case belongs in [`other_changes`](super::other_changes).

use std::sync::LazyLock;

use serde::Deserialize;

use crate::advise::Advice;
use crate::model::SimDuration;
use crate::model::number::counted;
use crate::model::spec::{PinOptions, RunSpec};
use crate::recipe::fix::client::ClientChange;
use crate::recipe::lifetime;
use crate::recipe::vendor::{Vendor, is_retention_guessed};
use crate::search::assumption::resends_key;

static TEMPLATES: LazyLock<Templates> = LazyLock::new(|| {
    serde_json::from_str(include_str!("../../assets/procedures.json")).expect("the procedures are read in a test")
});

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Templates {
    first_line: String,
    resend: StepTemplates,
    send_once: StepTemplates,
    heading_to_confirm: String,
    heading_for_guess: String,
    person_heading: String,
    and_a_key: String,
    key_and_time: String,
    plus_unknown_lag: String,
    look: String,
    look_without_lookup: String,
    before_deployment: String,
    settled_records: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct StepTemplates {
    heading: String,
    client: Vec<String>,
    person: Vec<String>,
}

/// A procedure with its blanks filled in.
#[derive(Clone, Debug)]
pub struct Procedure {
    pub sends_once: bool,
    /// Offers the library `once` in place of the steps.
    pub first_line: String,
    /// Says whether the client's steps are changes to make, or behaviour to confirm.
    pub client_heading: String,
    pub client_steps: Vec<String>,
    pub person_heading: String,
    /// How a person settles an unknown outcome.
    pub person_steps: Vec<String>,
    /// The rules for a completed or failed record.
    pub settled_records: String,
    /// What to do about the operations that the old code left unfinished.
    pub before_deployment: String,
}

/// The values of the blanks.
pub(super) struct Blanks<'a> {
    /// The recommended client, with today's service.
    pub(super) run: &'a RunSpec,
    pub(super) lookup: Lookup,
    /// How long a request can take. It covers the user's own fault, even on a call that the fixed client never makes.
    pub(super) longest_request: SimDuration,
}

/// How the person can search for an effect.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Lookup {
    None,
    /// Nobody has said how late an effect can appear.
    UnknownLag,
    /// The user or the vendor has said that an effect can appear this late.
    Lag(SimDuration),
}

impl Procedure {
    /// `changes` lead from the user's client to the recommended one.
    pub(super) fn new(advice: &Advice, changes: &[ClientChange], blanks: &Blanks<'_>) -> Self {
        let sends_once = blanks.deadline().is_none();
        let steps = if sends_once { &TEMPLATES.send_once } else { &TEMPLATES.resend };
        let contract = &blanks.run.settings().contract;

        let must_stop_resending = changes.contains(&ClientChange::SendOnce);
        let heading = if must_stop_resending && advice.is_safe() && is_retention_guessed(contract) {
            &TEMPLATES.heading_for_guess
        } else if !must_stop_resending && is_client_sound(advice, changes) {
            &TEMPLATES.heading_to_confirm
        } else {
            &steps.heading
        };

        Self {
            sends_once,
            first_line: blanks.fill(&TEMPLATES.first_line),
            client_heading: heading.clone(),
            client_steps: steps.client.iter().map(|step| blanks.fill(step)).collect(),
            person_heading: TEMPLATES.person_heading.clone(),
            person_steps: steps.person.iter().map(|step| blanks.fill(step)).collect(),
            settled_records: blanks.fill(&TEMPLATES.settled_records),
            before_deployment: blanks.fill(&TEMPLATES.before_deployment),
        }
    }
}

/// Whether the client is right as the user described it. Its service, or a person, may still do harm.
fn is_client_sound(advice: &Advice, changes: &[ClientChange]) -> bool {
    if advice.record_overrides_failed() || advice.record_overrides_lost_key() {
        return false;
    }
    advice.is_safe() || changes.iter().all(|change| matches!(change, ClientChange::LetPersonWait(_)))
}

impl Blanks<'_> {
    /// Adapts the template to the user's effect, and fills its blanks. The user's words are never read as a template.
    fn fill(&self, template: &str) -> String {
        let effect = self.run.settings().task.effect();
        let mut text = String::new();
        for part in template.split('}') {
            match part.split_once('{') {
                Some((words, blank)) => text.extend([effect.substitute_words(words), self.value_of(blank)]),
                None => text.push_str(&effect.substitute_words(part)),
            }
        }
        text
    }

    fn value_of(&self, blank: &str) -> String {
        let settings = self.run.settings();
        let vendor = Vendor::of(&settings.contract);
        match blank {
            "deadline" | "lifetime" => self.deadline().map_or("0".to_owned(), |time| time.rounded_down().in_words()),
            // Only the procedure that resends has this blank.
            "attempts" => counted(settings.strategy.max_attempts.get().max(2), "time"),
            "wait" => self.wait().in_words(),
            "plus unknown lag" if matches!(self.lookup, Lookup::Lag(_)) => String::new(),
            "plus unknown lag" => self.fill(&TEMPLATES.plus_unknown_lag),
            "caution" => self.opening(vendor.and_then(|vendor| vendor.before_failed.as_deref())),
            "warning" => self.opening(vendor.and_then(|vendor| vendor.warning.as_deref())),
            "key" if self.run.settings().strategy.repeats_intent_key() => "your key".to_owned(),
            "key" => "a random key".to_owned(),
            "and a key" if settings.contract.stores_keys() => self.fill(&TEMPLATES.and_a_key),
            "key and time" if settings.contract.stores_keys() => self.fill(&TEMPLATES.key_and_time),
            "and a key" | "key and time" => String::new(),
            "key place" => {
                let place = vendor.and_then(|vendor| vendor.key_place.as_deref());
                place.unwrap_or("the service's idempotency header or field").to_owned()
            }
            "look" if self.lookup != Lookup::None => self.fill(&TEMPLATES.look),
            "look" => self.fill(&TEMPLATES.look_without_lookup),
            "service" => match vendor {
                Some(vendor) => vendor.name_in_sentence.as_ref().unwrap_or(&vendor.name).clone(),
                None => "the service".to_owned(),
            },
            _ => unreachable!("a test fills every blank, and {blank} is none of them"),
        }
    }

    /// The vendor's own sentences at the start of a step, if it has any.
    fn opening(&self, sentences: Option<&str>) -> String {
        sentences.map_or_default(|sentences| self.fill(sentences) + " ")
    }

    /// How long the client may resend. `None` if it sends once.
    fn deadline(&self) -> Option<SimDuration> {
        // A sound client may have no record, and so no limit of its own.
        let own = self.run.key_source().pin_options().map_or(PinOptions::DEFAULT_KEY_LIFETIME, |pin| pin.key_lifetime);
        let deadline = lifetime::longest_safe_resend_period(self.run).map_or(own, |longest| own.min(longest));
        (resends_key(self.run) && !deadline.is_zero()).then_some(deadline)
    }

    /// The time from the deadline until the key expires. `None` if the client sends once, or if keys never expire.
    fn margin(&self) -> Option<SimDuration> {
        let retention = self.run.settings().contract.retention.limit()?;
        Some(SimDuration::ms(retention.as_ms() - self.deadline()?.as_ms()))
    }

    fn wait(&self) -> SimDuration {
        let longest_request = self.longest_request.max(self.run.person_wait_time().unwrap_or_default());
        let lag = if let Lookup::Lag(lag) = self.lookup { lag } else { SimDuration::ZERO };
        (longest_request + lag).rounded_up()
    }

    /// The assumptions behind the deadline and the wait. `docs/reference/explore.md` lists the others.
    pub(super) fn describe_assumptions(&self) -> String {
        let margin = match self.margin() {
            Some(margin) => format!("within the margin of {} before its key expires, and ", margin.in_words()),
            None => String::new(),
        };
        let (less_lag, evidence) = match self.lookup {
            Lookup::None => ("", "the service's owner knows of every charge, and that ".to_owned()),
            Lookup::UnknownLag | Lookup::Lag(SimDuration::ZERO) => ("", String::new()),
            Lookup::Lag(lag) => (
                ", less the lookup's lag",
                format!("the lookup shows every charge after {}, and that ", lag.in_words()),
            ),
        };
        self.run.settings().task.effect().substitute_words(&format!(
            "The steps assume that every request ends {margin}within the person's wait of {}{less_lag}. That includes \
             a frozen worker, and work after a 500. They also assume that {evidence}the person can tell which \
             order each charge belongs to.",
            self.wait().in_words()
        ))
    }
}
