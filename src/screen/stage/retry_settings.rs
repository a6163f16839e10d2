//! The line that states the shared timeout of the compared strategies, and any settings that differ.
//!
//! For example: "Every timeout is 3 s. Run 5 has up to 6 attempts (not 3)." The 16 runs need no such line.

use std::sync::Arc;

use ratatui::text::Line;
use retryscope_core::model::Strategy;
use retryscope_core::model::text::capital;
use retryscope_core::trace::Trace;

use crate::explain::wording::join_with_and;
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
    fn contrast(self, exception: &Strategy, first: &Strategy) -> String {
        match self {
            Self::Timeout => format!("a timeout of {} (not {})", exception.timeout.human(), first.timeout.human()),
            Self::Attempts => match exception.max_attempts.get() {
                1 => format!("only 1 attempt (not {})", first.max_attempts.get()),
                most => format!("up to {most} attempts (not {})", first.max_attempts.get()),
            },
            Self::Backoff => format!("a backoff of {} (not {})", exception.backoff.human(), first.backoff.human()),
            Self::SdkRetries if exception.transport.is_some() => "SDK retries with their own timeout".to_owned(),
            Self::SdkRetries => "no SDK retries".to_owned(),
        }
    }
}

/// The line, or `None` if there is nothing to say.
///
/// `runs` are in their order on the screen, and a run that is too long to simulate is `None`. `noun` is the word before
/// a number, as in "Run 5".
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

    let difference_wordings = wordings_longest_first(noun, first, &strategies);
    let is_timeout_shared = strategies.iter().all(|(_, other)| other.timeout == first.timeout);
    // The default timeout, which the 16 runs have, needs no mention.
    let default_timeout = || Strategy::pinned_key_preset().timeout;
    let shares_custom_timeout = is_timeout_shared && first.timeout != default_timeout();
    let wordings = if shares_custom_timeout {
        // The timeout of a recorded client is not known.
        let subject = if has_recorded_run { "Every simulated timeout" } else { "Every timeout" };
        with_timeout_sentence(format!("{subject} is {}.", first.timeout.human()), difference_wordings)
    } else {
        difference_wordings
    };
    if wordings.is_empty() {
        return None;
    }

    let text = best_fit(appearance, &wordings, columns.saturating_sub(1));
    Some(Line::styled(format!(" {text}"), appearance.style(StyleRole::WARNING)))
}

/// Puts the `timeout` sentence before each of the `wordings`. The original wordings are appended to the list, as
/// shorter choices for a narrow screen.
fn with_timeout_sentence(timeout: String, wordings: Vec<String>) -> Vec<String> {
    if wordings.is_empty() {
        return vec![timeout];
    }
    let with_timeout = wordings.iter().map(|wording| format!("{timeout} {wording}")).collect();
    [with_timeout, wordings].concat()
}

/// The ways to say how numbered strategies differ from the `first`. Empty if they do not differ.
fn wordings_longest_first(noun: &str, first: &Strategy, strategies: &[(usize, &Strategy)]) -> Vec<String> {
    let mut settings = Setting::ALL.to_vec();
    settings.retain(|setting| strategies.iter().any(|(_, other)| setting.differs(first, other)));
    if settings.is_empty() {
        return Vec::new();
    }
    let names: Vec<String> = settings.iter().map(|setting| setting.plural().to_owned()).collect();
    let general = format!("{} differ.", capital(&join_with_and(&names)));

    // The values are given only if a single strategy differs.
    let mut exceptions = strategies.to_vec();
    exceptions.retain(|(_, other)| settings.iter().any(|setting| setting.differs(first, other)));
    let [(number, exception)] = exceptions[..] else { return vec![general] };

    let contrasts: Vec<String> = settings.iter().map(|setting| setting.contrast(exception, first)).collect();
    vec![
        format!("{noun} {number} has {}.", join_with_and(&contrasts)),
        format!("{noun} {number} differs in its {}.", join_with_and(&names)),
        general,
    ]
}
