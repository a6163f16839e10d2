//! The presenter view (`retryscope notes`): the current note and the next page, in a second terminal.
//!
//! ```text
//! │ 4/22 Naive retry and lost-ack                            talking 12:40 │
//! │ 1:30 behind. The plan turns this page at 11:10.                        │
//! │ Your note                                                              │
//! │  Point at the ledger first.                                            │
//! │ Next                                                                   │
//! │  The agent tries again.                                                │
//! │ On screen                                                              │
//! │  The service charged the card; its response was lost.                  │
//! ```

use std::time::Duration;

use crossterm::event::KeyEvent;
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;
use retryscope_core::model::Text;

use super::Program;
use super::notes_files::{NotesFolder, Publication};
use crate::frame::chrome;
use crate::frame::window::replace_non_ascii_if_needed;
use crate::keys::{self, Action, Context, ControlFlow};
use crate::lesson::notes::PresenterNotes;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::lines::{skip_rows, width_inside_margins, wrap, write_line, write_paragraph};

const POLL_INTERVAL: Duration = Duration::from_millis(200);

#[derive(Debug)]
pub struct NotesView {
    folder: NotesFolder,
    publication: Option<Publication>,
    appearance: Appearance,
}

impl NotesView {
    pub fn new(folder: NotesFolder, appearance: Appearance) -> Self {
        Self { publication: folder.latest(), folder, appearance }
    }

    /// Whether the speaker is ahead of the lesson's schedule or behind it, and a blank line. Empty without a schedule.
    fn schedule_lines(&self, columns: usize) -> Vec<(StyleRole, String)> {
        let Some(Publication { notes, slot: Some(planned_time) }) = &self.publication else { return Vec::new() };
        let role = if planned_time.is_overrun(notes.talked_s) { StyleRole::WARNING } else { StyleRole::Good };
        let lines = wrap(&planned_time.describe(notes.talked_s), columns).into_iter().chain([String::new()]);
        lines.map(|line| (role, line)).collect()
    }
}

/// The notes in lines of at most `columns`, each with its style. `None` gives a message that no talk is running.
pub fn lines(notes: Option<&PresenterNotes>, columns: usize) -> Vec<(StyleRole, String)> {
    let Some(notes) = notes else {
        let waiting = "No presenter yet. Start retryscope in another terminal, as the same user; its notes appear here. \
                       A quiz has no notes.";
        return wrap(waiting, columns).into_iter().map(|line| (StyleRole::Text, line)).collect();
    };

    // The information that the main screen does not show comes first.
    let mut sections = Vec::new();
    if let Some(projector_warning) = &notes.now {
        sections.push(("Now", StyleRole::Bad, vec![projector_warning.to_string()]));
    }
    let note = notes.note.as_deref().unwrap_or("No note for this page.");
    sections.push(("Your note", StyleRole::Text, vec![note.to_owned()]));
    if !notes.answers.is_empty() {
        sections.push(("Answers", StyleRole::Text, option_lines(notes)));
    }
    let next = if notes.next.is_empty() { "This is the last page.".to_owned() } else { plain_text(&notes.next) };
    sections.push(("Next", StyleRole::Text, vec![next]));
    if !notes.say.is_empty() {
        sections.push(("On screen", StyleRole::Dim, vec![plain_text(&notes.say)]));
    }

    let mut lines = Vec::new();
    for (heading, role, paragraphs) in sections {
        lines.push((StyleRole::Title, heading.to_owned()));
        for text in paragraphs {
            lines.extend(wrap(&text, columns.saturating_sub(2)).into_iter().map(|line| (role, format!("  {line}"))));
        }
        lines.push((StyleRole::Text, String::new()));
    }
    lines
}

/// Each option of the question, such as `right: Two (14 of 20)`.
fn option_lines(notes: &PresenterNotes) -> Vec<String> {
    let total: u32 = notes.answers.iter().map(|(.., votes)| u32::from(*votes)).sum();
    let mut answers = Vec::new();
    for (is_right, text, votes) in &notes.answers {
        let verdict = if *is_right { "right" } else { "wrong" };
        let share = if total > 0 { format!(" ({votes} of {total})") } else { String::new() };
        answers.push(format!("{verdict}: {text}{share}"));
    }
    answers
}

/// Joins sentences, without the backticks that mark code.
fn plain_text(sentences: &[Text]) -> String {
    sentences.iter().map(|text| &**text).collect::<Vec<_>>().join(" ").replace('`', "")
}

impl Program for NotesView {
    fn draw(&self, frame: &mut Frame<'_>) -> Option<u16> {
        let area = frame.area();
        frame.buffer_mut().set_style(area, self.appearance.background());

        let notes = self.publication.as_ref().map(|publication| &publication.notes);
        let (title, timer) = match notes {
            Some(notes) => {
                let talked = format!("talking {:02}:{:02}", notes.talked_s / 60, notes.talked_s % 60);
                (notes.title.to_string(), talked)
            }
            None => ("retryscope notes".to_owned(), "waiting".to_owned()),
        };
        chrome::draw_rule_with_titles(
            frame,
            Rect { height: area.height.min(1), ..area },
            self.appearance,
            &title,
            &timer,
        );

        let body = Rect { y: area.y + 1, height: area.height.saturating_sub(2), ..area };
        let texts =
            self.schedule_lines(width_inside_margins(area)).into_iter().chain(lines(notes, width_inside_margins(area)));
        let paragraph: Vec<Line<'_>> =
            texts.map(|(role, text)| Line::styled(text, self.appearance.style(role))).collect();
        write_paragraph(frame, skip_rows(body, 1), &paragraph);

        let footer = Rect { y: area.bottom().saturating_sub(1), height: area.height.min(1), ..area };
        write_line(frame, footer, &Line::styled(" t theme  q quit", self.appearance.style(StyleRole::Dim)));
        replace_non_ascii_if_needed(frame, self.appearance);
        None
    }

    fn key(&mut self, key: KeyEvent, _: Option<Duration>) -> ControlFlow {
        let action = keys::action(Context::Anywhere, &key);
        if action == Some(Action::Theme) {
            self.appearance.theme = self.appearance.theme.next();
        }
        action.map_or(ControlFlow::Continue, Action::control_flow)
    }

    fn appearance_mut(&mut self) -> &mut Appearance {
        &mut self.appearance
    }

    fn advance(&mut self, _: Duration) {
        self.publication = self.folder.latest();
    }

    fn wake(&self) -> Option<Duration> {
        Some(POLL_INTERVAL)
    }
}
