//! The line that says which timeout compared strategies share, and in which numbers they differ.
//!
//! For example: "Every timeout is 3 s. Run 5 has up to 6 attempts (not 3)." The 16 runs need no such line.

use std::sync::Arc;

use ratatui::text::Line;
use retryscope_core::internal::spec::Policy;
use retryscope_core::model::Strategy;
use retryscope_core::model::text::capital;
use retryscope_core::trace::Trace;

use crate::explain::wording::listed;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::lines::best_fit;

/// A number that can decide a run, and that a strategy's name does not state.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Setting {
    Timeout,
    Attempts,
    Backoff,
    SdkRetries,
}

impl Setting {
    const ALL: [Self; 4] = [Self::Timeout, Self::Attempts, Self::Backoff, Self::SdkRetries];

    fn differs(self, one: &Strategy, other: &Strategy) -> bool {
        match self {
            Self::Timeout => one.timeout != other.timeout,
            Self::Attempts => one.max_attempts != other.max_attempts,
            Self::Backoff => one.backoff != other.backoff,
            Self::SdkRetries => one.transport != other.transport,
        }
    }

    const fn plural(self) -> &'static str {
        match self {
            Self::Timeout => "timeouts",
            Self::Attempts => "attempts",
            Self::Backoff => "backoffs",
            Self::SdkRetries => "SDK retries",
        }
    }

    /// The words that follow "Run 5 has".
    fn contrast(self, own: &Strategy, usual: &Strategy) -> String {
        match self {
            Self::Timeout => format!("a timeout of {} (not {})", own.timeout.human(), usual.timeout.human()),
            Self::Attempts => match own.max_attempts.get() {
                1 => format!("only 1 attempt (not {})", usual.max_attempts.get()),
                most => format!("up to {most} attempts (not {})", usual.max_attempts.get()),
            },
            Self::Backoff => format!("a backoff of {} (not {})", own.backoff.human(), usual.backoff.human()),
            Self::SdkRetries if own.transport.is_some() => "SDK retries with their own timeout".to_owned(),
            Self::SdkRetries => "no SDK retries".to_owned(),
        }
    }
}

/// `runs` are in the order of the screen, which calls each a `noun`. A run that is too long to simulate is `None`.
pub(crate) fn line<'a>(
    appearance: Appearance,
    noun: &str,
    runs: impl Iterator<Item = Option<&'a Arc<Trace>>>,
    columns: usize,
) -> Option<Line<'static>> {
    let mut strategies = Vec::new();
    let mut has_recorded_run = false;
    for (number, run) in (1..).zip(runs) {
        match run {
            Some(run) if run.observed().is_some() => has_recorded_run = true,
            Some(run) => strategies.push((number, &run.scenario().strategy)),
            None => {}
        }
    }
    let (_, first) = strategies.first()?;

    let mut forms = differences(noun, first, &strategies);
    let is_shared = strategies.iter().all(|(_, other)| other.timeout == first.timeout);
    if is_shared && first.timeout != Policy::recipe().strategy.timeout {
        // The timeout of a recorded client is not known.
        let subject = if has_recorded_run { "Every simulated timeout" } else { "Every timeout" };
        let shared = format!("{subject} is {}.", first.timeout.human());
        let with_shared = forms.iter().map(|form| format!("{shared} {form}")).collect();
        forms = if forms.is_empty() { vec![shared] } else { [with_shared, forms].concat() };
    }
    if forms.is_empty() {
        return None;
    }

    let text = best_fit(appearance, &forms, columns.saturating_sub(1));
    Some(Line::styled(format!(" {text}"), appearance.style(StyleRole::Late)))
}

/// The ways to say how numbered strategies differ from the `first`, longest first. Empty if they do not differ.
fn differences(noun: &str, first: &Strategy, strategies: &[(usize, &Strategy)]) -> Vec<String> {
    let mut settings = Setting::ALL.to_vec();
    settings.retain(|setting| strategies.iter().any(|(_, other)| setting.differs(first, other)));
    if settings.is_empty() {
        return Vec::new();
    }
    let names: Vec<String> = settings.iter().map(|setting| setting.plural().to_owned()).collect();
    let general = format!("{} differ.", capital(&listed(&names)));

    let mut exceptions = strategies.to_vec();
    exceptions.retain(|(_, other)| settings.iter().any(|setting| setting.differs(first, other)));
    let [(number, own)] = exceptions[..] else { return vec![general] };

    let contrasts: Vec<String> = settings.iter().map(|setting| setting.contrast(own, first)).collect();
    vec![
        format!("{noun} {number} has {}.", listed(&contrasts)),
        format!("{noun} {number} differs in its {}.", listed(&names)),
        general,
    ]
}
