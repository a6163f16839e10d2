//! Validates a page's stop, and finds it in the page's run.
//!
//! A *stop* is the point at which a playing page waits for the speaker, such as just before a late request commits.

use super::Resolver;
use crate::lesson::form::{ScreenName, StopForm};
use crate::lesson::moment::{LessonEvent, Moment};
use crate::lesson::presentation::hides_picture;
use crate::lesson::staging::{PageStop, StopPoint};
use crate::lesson::{Staging, limits};
use crate::model::Time;

/// The page that a stop belongs to.
#[derive(Clone, Copy)]
pub(super) struct StoppingPage<'a> {
    pub(super) screen: ScreenName,
    pub(super) staging: &'a Staging,
    /// An index into the resolver's runs.
    pub(super) run: usize,
    pub(super) end: Time,
}

impl Resolver {
    pub(super) fn stop(&mut self, path: &str, form: Option<&StopForm>, page: StoppingPage<'_>) -> Option<PageStop> {
        let form = form?;
        let path = format!("{path}.stop");
        self.check_text(format!("{path}.say"), &form.say, limits::HEADLINE);

        let point = match page.screen {
            ScreenName::Run => self.stop_in_run(&path, form, page)?,
            ScreenName::Summary => self.stop_in_summary(&path, form)?,
            // No other screen can stop, and `check_fields_of_screen` has already reported that.
            _ => return None,
        };
        Some(PageStop { point, say: form.say.clone() })
    }

    fn stop_in_summary(&mut self, path: &str, form: &StopForm) -> Option<StopPoint> {
        if form.at == Some(Moment::first(LessonEvent::Reported)) && form.before.is_none() {
            return Some(StopPoint::AllReported);
        }
        let allowed = r#""at": {"event": "reported"}, which waits until every agent has reported"#;
        self.error(path, format!("found a stop that a summary cannot have, allowed: {allowed}"));
        None
    }

    fn stop_in_run(&mut self, path: &str, form: &StopForm, page: StoppingPage<'_>) -> Option<StopPoint> {
        let trace = self.runs[page.run].1.as_ref()?;
        if page.staging.chat.is_some() || hides_picture(page.staging) {
            self.error(
                path,
                "found a stop on a page without a diagram, allowed: without chat, and with a visible column",
            );
            return None;
        }

        // `at` stops after all events of an instant. `before` stops among them, so it also needs the number of events
        // that have happened. `field` is the end of the path in an error.
        let (field, found) = match (form.at, form.before) {
            (Some(moment), None) => (".at", moment.instant(trace).map(|at| (at, None))),
            (None, Some(_)) if page.staging.versus.is_some() => {
                (".before", Err("found before on a page with versus, allowed: at, which stops both runs".to_owned()))
            }
            (None, Some(event)) => (".before", event.find(trace).map(|found| (found.at, Some(found.events_before)))),
            (Some(_), Some(_)) => ("", Err("found both at and before, allowed: one of them".to_owned())),
            (None, None) => ("", Err("found neither at nor before, allowed: one of them".to_owned())),
        };
        let message = match found {
            Ok((at, event_limit)) if at <= page.end => return Some(StopPoint::InRun { at, event_limit }),
            Ok((at, _)) => format!("found a stop at {at}, allowed: up to {}, where the page ends", page.end),
            Err(message) => message,
        };
        self.error(format!("{path}{field}"), message);
        None
    }
}
