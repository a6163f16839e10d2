//! Validates a page's stop, and finds it in the page's run.
//!
//! A *stop* is the point at which a playing page waits for the speaker. Several events can happen at the same time, so
//! there are two forms. If a request commits at 90 s:
//!
//! - `"at": {"event": "committed"}` waits at 90 s, after all events of that time.
//! - `"before": {"event": "committed"}` also waits at 90 s, but shows only the events that precede the commit.

use super::{Resolver, RunIndex};
use crate::lesson::form::{ScreenName, StopForm};
use crate::lesson::moment::{LessonEvent, Moment, NthEvent};
use crate::lesson::staging::{PageStop, StopPoint};
use crate::lesson::{Finding, Staging, limits};
use crate::model::Time;
use crate::trace::Trace;

/// The page that a stop belongs to.
#[derive(Clone, Copy)]
pub(super) struct PlayingPage<'a> {
    pub(super) screen: ScreenName,
    pub(super) staging: &'a Staging,
    pub(super) run: RunIndex,
    /// The time up to which the page plays its run.
    pub(super) end: Time,
}

impl Resolver {
    /// Returns `None` after an error, which has been reported.
    pub(super) fn resolve_stop(&mut self, path: &str, stop: &StopForm, page: PlayingPage<'_>) -> Option<PageStop> {
        let path = format!("{path}.stop");
        self.check_text(format!("{path}.say"), &stop.say, limits::HEADLINE);

        let point = match page.screen {
            ScreenName::Run => point_in_run(&path, stop, page, self.runs[page.run].trace.as_ref()?),
            ScreenName::Summary => point_in_summary(&path, stop),
            // No other screen can stop, and `check_fields_of_screen` has already reported that.
            _ => return None,
        };
        match point {
            Ok(point) => Some(PageStop { point, headline: stop.say.clone() }),
            Err(error) => {
                self.errors.push(error);
                None
            }
        }
    }
}

fn point_in_run(path: &str, stop: &StopForm, page: PlayingPage<'_>, trace: &Trace) -> Result<StopPoint, Finding> {
    if page.staging.chat.is_some() || page.staging.hides_picture() {
        let message = "found a stop on a page without a diagram, allowed: without chat, and with a visible column";
        return Err(Finding::at_path(path, message));
    }

    match (stop.at, stop.before) {
        (Some(moment), None) => {
            point_at(moment, page, trace).map_err(|message| Finding::at_path(format!("{path}.at"), message))
        }
        (None, Some(event)) => {
            point_before(event, page, trace).map_err(|message| Finding::at_path(format!("{path}.before"), message))
        }
        (Some(_), Some(_)) => Err(Finding::at_path(path, "found both at and before, allowed: one of them")),
        (None, None) => Err(Finding::at_path(path, "found neither at nor before, allowed: one of them")),
    }
}

fn point_at(moment: Moment, page: PlayingPage<'_>, trace: &Trace) -> Result<StopPoint, String> {
    let at = moment.time_in(trace)?;
    check_within_page(at, page)?;
    Ok(StopPoint::InRun { at, event_limit: None })
}

fn point_before(event: NthEvent, page: PlayingPage<'_>, trace: &Trace) -> Result<StopPoint, String> {
    let shows_two_runs = page.staging.versus.is_some();
    if shows_two_runs {
        return Err("found before on a page with versus, allowed: at, which stops both runs".to_owned());
    }
    let occurrence = event.find(trace)?;
    check_within_page(occurrence.at, page)?;
    Ok(StopPoint::InRun { at: occurrence.at, event_limit: Some(occurrence.events_before) })
}

fn check_within_page(at: Time, page: PlayingPage<'_>) -> Result<(), String> {
    if at > page.end {
        return Err(format!("found a stop at {at}, allowed: up to {}, where the page ends", page.end));
    }
    Ok(())
}

fn point_in_summary(path: &str, stop: &StopForm) -> Result<StopPoint, Finding> {
    if stop.at == Some(Moment::first(LessonEvent::Reported)) && stop.before.is_none() {
        return Ok(StopPoint::AllReported);
    }
    let allowed = r#""at": {"event": "reported"}, which waits until every agent has reported"#;
    Err(Finding::at_path(path, format!("found a stop that a summary cannot have, allowed: {allowed}")))
}
