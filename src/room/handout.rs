//! The handout: the lesson as one HTML file, which the room serves once the talk has reached its summary.
//!
//! The export takes seconds, so it runs on its own thread from the start of the talk. Neither the speaker's screen nor
//! a vote waits for it, and all downloads share the one copy.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::{io, thread};

use hyper::body::Bytes;
use hyper::{Response, StatusCode};
use retryscope_io::http::{BufferedResponse, set_header};
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::lesson::voting::Phones;
use serde::Serialize;

use super::Room;
use super::server::Rejection;
use crate::export::page;

pub(super) const PATH: &str = "/lesson.html";

const NOT_OFFERED: Rejection = (StatusCode::NOT_FOUND, "not found");
const PREPARING: Rejection = (StatusCode::SERVICE_UNAVAILABLE, "the lesson is being prepared: try again in a moment");

/// Starts exporting `lesson`, for the audience to download once the talk reaches its summary. `phones` is the screen's
/// link to `room`. A quiz is never offered, because the file would hold its answers.
pub fn offer_lesson(room: &Room, phones: &mut Phones, lesson: &LessonState) -> io::Result<()> {
    if lesson.is_quiz_hiding_answers() {
        return Ok(());
    }

    let export = Arc::new(OnceLock::new());
    room.state.lock().handout =
        Handout { is_offered: phones.handout_offered_flag(), is_withheld: false, export: Arc::clone(&export) };

    let lesson = lesson.clone();
    // The screen now says that the handout is being prepared. It keeps saying so until the returned cell is set.
    let export_succeeded = phones.announce_handout();
    let run_export = move || {
        let ascii = false;
        // Store the file first, so that the projector never announces it before the phones can get it.
        let result = export.get_or_init(|| page::lesson(&lesson, ascii).map(Bytes::from));
        _ = export_succeeded.set(result.is_ok());
    };
    thread::Builder::new().name("handout".to_owned()).spawn(run_export).map(drop)
}

/// The file, and whether phones may have it yet. The default is never offered.
#[derive(Debug, Default)]
pub(super) struct Handout {
    /// The lesson's screen sets this flag when the talk reaches its summary.
    is_offered: Arc<AtomicBool>,
    /// True while a workshop's quiz is open, so that nobody can look up the answers in the lesson.
    pub(super) is_withheld: bool,
    /// The HTML file. The cell is empty while the export is running.
    export: Arc<OnceLock<Result<Bytes, String>>>,
}

/// Tells a phone whether it can download the handout yet. It is the field `lesson` of `GET /question`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Availability {
    Preparing,
    Ready,
}

impl Handout {
    /// `None` if phones should not mention the handout.
    pub(super) fn availability(&self) -> Option<Availability> {
        match self.file() {
            Ok(_) => Some(Availability::Ready),
            Err(PREPARING) => Some(Availability::Preparing),
            Err(_) => None,
        }
    }

    /// Withdraws the offer until the talk reaches its summary again.
    pub(super) fn withdraw(&self) {
        self.is_offered.store(false, Ordering::Relaxed);
    }

    pub(super) fn response(&self) -> Result<BufferedResponse, Rejection> {
        let mut response = Response::new(self.file()?.into());
        set_header(&mut response, "content-type", "text/html; charset=utf-8");
        set_header(&mut response, "content-disposition", "inline; filename=\"retryscope-lesson.html\"");
        // The file carries its own Content-Security-Policy, but a `<meta>` element cannot set this directive.
        set_header(&mut response, "content-security-policy", "frame-ancestors 'none'");
        Ok(response)
    }

    fn file(&self) -> Result<Bytes, Rejection> {
        if self.is_withheld || !self.is_offered.load(Ordering::Relaxed) {
            return Err(NOT_OFFERED);
        }
        match self.export.get() {
            Some(Ok(file)) => Ok(file.clone()),
            Some(Err(_)) => Err(NOT_OFFERED),
            None => Err(PREPARING),
        }
    }
}
