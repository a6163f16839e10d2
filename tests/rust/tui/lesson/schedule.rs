//! The speaker's schedule, in the notes and in the guide.

use std::time::Duration;

use retryscope::model::SimDuration;
use retryscope_core::lesson::Lesson;
use retryscope_screen::app::App;
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::terminal::Program;
use retryscope_screen::terminal::notes_files::{NotesFolder, Presenter};
use retryscope_screen::terminal::notes_window::NotesView;
use retryscope_screen::terminal::runtime::Runtime;
use retryscope_screen::theme::Appearance;
use serde_json::json;

use super::{first_question, forward, start};
use crate::tui::paint::{SIZE, drawn, press, screen, text};

/// Four pages. After the first, the plan has 2 minutes for the next two, and 1 for the last. `--short` halves the two.
fn talk() -> Lesson {
    let slide = json!({ "screen": "text", "title": "Hi", "note": "Smile." });
    let chapters = json!([
        { "title": "One", "duration": "5m", "beats": [slide] },
        { "title": "Two", "duration": "2m", "shortDuration": "1m", "beats": [slide, slide] },
        { "title": "Three", "duration": "1m", "beats": [slide] },
    ]);
    Lesson::from_json(&json!({ "title": "Mine", "about": "A talk.", "chapters": chapters }).to_string())
        .expect("a lesson")
}

fn on_page_3_after(talk: Lesson, seconds: u64) -> App {
    let mut app = start(LessonState::new(talk));
    press(&mut app, "→ →");
    app.advance(Duration::from_secs(seconds));
    app
}

#[test]
fn the_notes_say_how_far_the_speaker_is_ahead_or_behind() {
    let folder = NotesFolder(std::env::temp_dir().join(format!("retryscope-test-{}-schedule", std::process::id())));
    for (talk, seconds, expected) in [
        (talk(), 10, "ahead. The plan turns this page at 02:00."),
        (talk(), 90, "On schedule. The plan turns this page at 02:00."),
        (talk(), 210, "behind. The plan turns this page at 02:00."),
        (talk().short(), 90, "behind. The plan turns this page at 01:00."),
    ] {
        let presenter = Presenter::register(folder.clone()).expect("a private folder");
        let _runtime =
            Runtime::new(on_page_3_after(talk, seconds), |_, _| Ok(String::new())).with_presenter(Some(presenter));
        let notes = NotesView::new(folder.clone(), Appearance::default());
        let shown = text(&drawn(SIZE, |frame| _ = notes.draw(frame)));
        assert!(shown.contains(expected), "{shown}");
    }
    std::fs::remove_dir_all(folder.0).expect("the folder exists");
}

#[test]
fn a_note_on_the_screen_mentions_the_schedule_only_if_the_speaker_is_off_it() {
    for (seconds, expected) in
        [(10, "Note (0:50 ahead): Smile."), (90, "Note: Smile."), (210, "Note (1:30 behind): Smile.")]
    {
        let mut app = on_page_3_after(talk(), seconds);
        press(&mut app, "n");
        assert!(screen(&app).contains(expected), "{}", screen(&app));
    }
}

#[test]
fn an_answer_page_has_its_own_note() {
    let mut app = first_question();
    let asked = app.presenter_notes().note;
    forward(&mut app);
    let answered = app.presenter_notes().note;
    assert!(asked.is_some() && answered.is_some() && asked != answered);
}

/// Each row of the guide's table starts with a chapter, and has the minutes from there to the next row's chapter.
#[test]
fn the_guide_has_the_schedule_of_the_lesson() {
    let guide = include_str!("../../../../docs/guides/workshop.md");
    let table = guide.lines().skip_while(|line| !line.starts_with("| From the chapter")).skip(2);
    let rows: Vec<Vec<&str>> =
        table.take_while(|line| line.starts_with('|')).map(|line| line.split('|').map(str::trim).collect()).collect();
    for (talk, column, slot) in [(Lesson::built_in().short(), 3, 14), (Lesson::built_in(), 4, 25)] {
        let mut planned: Vec<u64> = Vec::new();
        for (index, chapter) in talk.chapters.iter().enumerate().take(talk.main_chapters) {
            let first_beat = talk.beats.iter().position(|beat| beat.chapter == index).expect("a beat");
            let ms = talk.beats[first_beat].staging.chapter_duration.map(SimDuration::as_ms).expect("a duration");
            if rows.iter().any(|row| row[1] == &*chapter.title) {
                planned.push(0);
            }
            *planned.last_mut().expect("a row for the first chapter") += ms;
        }
        let listed = rows.iter().take(planned.len()).map(|row| row[column].parse::<u64>().expect("minutes") * 60_000);
        assert_eq!(listed.collect::<Vec<_>>(), planned);
        assert_eq!(planned.iter().sum::<u64>(), slot * 60_000);
    }
}
