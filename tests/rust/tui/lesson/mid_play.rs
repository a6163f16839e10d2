//! The picture of a page in mid-play: a stop within an instant, and a chat.

use std::time::Duration;

use retryscope_core::lesson::Lesson;
use retryscope_screen::app::App;
use retryscope_screen::frame::input::Medium;
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::runs::schedule::PlaybackSchedule;
use retryscope_screen::theme::Appearance;
use serde_json::{Value, json};

use crate::tui::paint::{find, paint, text};

struct PlayingPage {
    app: App,
    schedule: PlaybackSchedule,
}

impl PlayingPage {
    fn new(beat: &Value) -> Self {
        let file = json!({ "title": "T", "about": "A", "chapters": [{ "title": "C", "beats": [beat] }] });
        let lesson = LessonState::new(Lesson::from_json(&file.to_string()).unwrap());
        let mut app = App::with_lesson(lesson, Appearance::default()).unwrap();
        app.replace_medium(Medium::Page);
        Self { schedule: app.lesson_state().page_schedule(&[app.trace()]), app }
    }

    fn picture(&mut self, played: Duration) -> String {
        self.app.show_position(Some(self.schedule.position(played)));
        text(&paint(&self.app, (120, 30)))
    }
}

#[test]
fn a_stop_before_an_event_shows_what_leads_up_to_it_in_its_final_place() {
    let reworded = json!({ "strategy": { "key": "pinned", "material": ["amountCents"] }, "fault": "lost-ack", "whatIf": ["model-rewords"] });
    let second = json!({ "id": "invoice-8", "tool": "charge", "args": { "customer": "acme", "amountCents": 4_900 } });
    let mut first = second.clone();
    first["id"] = json!("invoice-7");
    let skipped = json!({ "task": first, "strategy": { "key": "none", "memo": "by-arguments" }, "fault": "none",
        "others": [{ "startsAt": "60s", "task": second }] });
    let decided = json!({ "strategy": { "key": "pinned", "keyLifetime": "0s", "onExhausted": "escalate" },
        "fault": "late-commit", "whatIf": [{ "person-decides": { "after": "10s" } }] });
    let naive = json!({ "strategy": "naive-retry", "fault": "lost-ack" });

    for (run, compare, event, nth, shown, withheld) in [
        (&reworded, "keys", "attempt-started", 2, "Bill for March", "ignored"),
        (&skipped, "arguments", "call-skipped", 1, "invoice-8", "never sent"),
        (&decided, "keys", "person-decides", 1, "finds no", "\"failed\""),
        (&naive, "keys", "committed", 2, "request 2", "ch_2"),
        (&naive, "keys", "committed", 2, "ch_1", "2 charges"),
        (&naive, "keys", "reported", 1, "ch_2", "completed"),
    ] {
        let stop = json!({ "before": { "event": event, "nth": nth }, "say": "Stop." });
        let mut page =
            PlayingPage::new(&json!({ "run": run, "at": "end", "headline": "H", "compare": compare, "stop": stop }));
        let stop_playing_time = page.schedule.stop_playing_time().unwrap();
        let before = page.picture(stop_playing_time);
        let after = page.picture(stop_playing_time + Duration::from_millis(1));

        assert!(!before.contains(withheld) && after.contains(withheld), "{withheld}\n{before}\n{after}");
        assert_eq!(find(&before, shown).y, find(&after, shown).y, "{before}\n{after}");
    }
}

#[test]
fn a_chat_is_typed_and_its_entries_appear_in_their_final_place() {
    let chat = json!({ "user": "Please charge acme.", "agent": "All done!", "records": "Statement" });
    let run = json!({ "strategy": "naive-retry", "fault": "lost-ack" });
    let mut page = PlayingPage::new(&json!({ "run": run, "at": "end", "headline": "H", "chat": chat }));
    let finished = page.picture(page.schedule.duration());

    let parts = ["Please", "charge acme.", "00:02  acme", "00:33  acme", "All done!"];
    for (played_ms, count) in [(0, 0), (200, 1), (600, 2), (1_000, 3), (1_900, 4), (2_300, 5)] {
        let picture = page.picture(Duration::from_millis(played_ms));
        let (shown, hidden) = parts.split_at(count);
        assert!(shown.iter().all(|part| find(&picture, part) == find(&finished, part)), "{picture}");
        assert!(!hidden.iter().any(|part| picture.contains(part)), "{picture}");
        assert_eq!(picture.contains("working"), (2..5).contains(&count), "{picture}");
    }
}
