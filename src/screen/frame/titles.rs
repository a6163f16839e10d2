//! The words of the title bar.

use retryscope_core::model::Contract;
use retryscope_core::model::by_name::Preset as _;
use retryscope_core::trace::{Trace, names};

use super::input::{PlaybackStatus, ViewInput};
use crate::explain::wording;
use crate::theme::Glyph;
use crate::widgets::lines::truncate;

/// The strategy and the fault, such as `naive retry × lost-ack`. A recorded run names its source instead of a strategy.
///
/// A run that a chapter writes out without any names has only that chapter's title.
pub(crate) fn run_name(input: &ViewInput<'_>, trace: &Trace) -> String {
    let client = client_name(input, trace);
    let fault = &trace.scenario().fault;
    if chapter_title_for(input, trace).is_some() && !wording::is_named(fault) {
        return client;
    }
    format!("{client} {} {}", input.appearance.glyph(Glyph::Times), fault.name)
}

/// The first half of [`run_name`].
pub(crate) fn client_name(input: &ViewInput<'_>, trace: &Trace) -> String {
    chapter_title_for(input, trace).map_or_else(|| names::client_title(trace), str::to_owned)
}

fn chapter_title_for<'a>(input: &ViewInput<'a>, trace: &Trace) -> Option<&'a str> {
    let has_name = trace.observed().is_some() || trace.scenario().strategy.is_named();
    if has_name { None } else { input.chapter_title }
}

/// The right side of the title bar: the [`contract_label`], if there is one, and the state of playback.
pub(crate) fn status_label(input: &ViewInput<'_>, columns: u16) -> String {
    match contract_label(input, columns) {
        Some(contract) => format!("{contract}  {}", playback_label(input)).trim_end().to_owned(),
        None => playback_label(input),
    }
}

/// A label such as `service: stripe-v1`. `None` on a lesson page, or if the contract is the default or unknown.
pub(crate) fn contract_label(input: &ViewInput<'_>, columns: u16) -> Option<String> {
    // A circumstance such as "the service ignores keys" is named elsewhere on screen. So this label uses the base
    // scenario, which is without circumstances.
    let contract = &input.spec().base_scenario().contract;
    // A lesson describes its service in its own words.
    if input.is_lesson_page() || !input.trace().knows_contract() {
        return None;
    }
    let default_contract = Contract::known().first();
    if default_contract == Some(contract) {
        return None;
    }

    let name_columns_max = usize::from(columns / 4);
    Some(format!("service: {}", truncate(input.appearance, &wording::service_name(contract), name_columns_max)))
}

/// The state of playback, such as `▮▮ paused`.
pub(crate) fn playback_label(input: &ViewInput<'_>) -> String {
    let glyph = |glyph| input.appearance.glyph(glyph);
    let playing = glyph(Glyph::Playing);
    match input.clock.playback {
        // A lesson page that has finished playing.
        PlaybackStatus::Still => String::new(),
        PlaybackStatus::NextPageIn(time_left) => {
            format!("{playing}auto, next in {} s", time_left.as_millis().div_ceil(1_000))
        }
        PlaybackStatus::Live => format!("{playing}live"),
        // A live run goes on, but the view has stopped following it.
        PlaybackStatus::Frozen => format!("{} frozen", glyph(Glyph::Paused)),
        PlaybackStatus::Playing { .. } if input.is_autoplay => format!("{playing}auto"),
        PlaybackStatus::Playing { speed_factor } => format!("{playing}{speed_factor}x"),
        PlaybackStatus::Paused => format!("{} paused", glyph(Glyph::Paused)),
        PlaybackStatus::Ended => format!("{}end", glyph(Glyph::AtEnd)),
    }
}
