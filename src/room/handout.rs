//! The handout: the lesson as one HTML file, which the room serves once the talk has reached its summary.
//!
//! The export takes seconds, so it runs on its own thread from the start of the talk. Neither the speaker's screen nor
//! a vote waits for it, and all downloads share the one copy.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::{io, thread};

use hyper::body::Bytes;
use hyper::{Response, StatusCode};
use retryscope_outside::internal::http::{BufferedResponse, set_header};
use retryscope_screen::internal::{announce_handout, summary_signal};
use serde::Serialize;

use super::Room;
use super::server::Rejection;
use crate::export::page;
use crate::tui::ballot::Phones;
use crate::tui::lesson::LessonState;

pub(super) const PATH: &str = "/lesson.html";

const NOT_OFFERED: Rejection = (StatusCode::NOT_FOUND, "not found");
const PREPARING: Rejection = (StatusCode::SERVICE_UNAVAILABLE, "the lesson is being prepared: try again in a moment");

/// Makes `room` offer `lesson` once the talk that `phones` follow reaches its summary. A quiz is never offered, because
/// the file would hold its answers.
pub fn offer_lesson(room: &Room, phones: &mut Phones, lesson: &LessonState) -> io::Result<()> {
    if lesson.is_quiz() {
        return Ok(());
    }
    let file = Arc::new(OnceLock::new());
    room.ballot.lock().handout =
        Handout { is_due: summary_signal(phones), is_withheld: false, file: Arc::clone(&file) };
    let lesson = lesson.clone();
    let is_ready = announce_handout(phones);
    let export = move || {
        let ascii = false;
        // The file comes first, so that the projector never announces it before the phones can get it.
        let file = file.get_or_init(|| page::lesson(&lesson, ascii).ok().map(Bytes::from));
        _ = is_ready.set(file.is_some());
    };
    thread::Builder::new().name("handout".to_owned()).spawn(export).map(drop)
}

/// The file, and whether phones may have it yet. The default is never offered.
#[derive(Debug, Default)]
pub(super) struct Handout {
    /// Whether the talk has reached its summary.
    is_due: Arc<AtomicBool>,
    /// Whether a quiz is under way.
    pub(super) is_withheld: bool,
    /// Set when the export ends, to `None` if it failed.
    file: Arc<OnceLock<Option<Bytes>>>,
}

/// The field `lesson` of `GET /question`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Offer {
    Preparing,
    Ready,
}

impl Handout {
    pub(super) fn offer(&self) -> Option<Offer> {
        match self.file() {
            Ok(_) => Some(Offer::Ready),
            Err(PREPARING) => Some(Offer::Preparing),
            Err(_) => None,
        }
    }

    /// Withdraws the offer until the talk reaches its summary again.
    pub(super) fn withdraw(&self) {
        self.is_due.store(false, Ordering::Relaxed);
    }

    pub(super) fn response(&self) -> Result<BufferedResponse, Rejection> {
        let mut response = Response::new(self.file()?.into());
        set_header(&mut response, "content-type", "text/html; charset=utf-8");
        set_header(&mut response, "content-disposition", "inline; filename=\"retryscope-lesson.html\"");
        // The file carries its own policy, but a `<meta>` element cannot set this directive.
        set_header(&mut response, "content-security-policy", "frame-ancestors 'none'");
        Ok(response)
    }

    fn file(&self) -> Result<Bytes, Rejection> {
        if self.is_withheld || !self.is_due.load(Ordering::Relaxed) {
            return Err(NOT_OFFERED);
        }
        let Some(exported) = self.file.get() else { return Err(PREPARING) };
        exported.clone().ok_or(NOT_OFFERED)
    }
}
