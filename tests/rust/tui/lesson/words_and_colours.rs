//! A word or a colour of the talk means one thing, and says what is true.

use ratatui::style::Color;
use retryscope::model::Task;
use retryscope::trace::OutcomeKind;
use retryscope_core::lesson::Lesson;
use retryscope_screen::app::App;
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::theme::{Appearance, StyleRole, Theme};

use super::{lesson, page_named, play_out, start};
use crate::support::text::{assert_contains, assert_lacks};
use crate::tui::paint::{SIZE, find, open_file, paint, press, screen, text, words};

const SMS: &str = r#"{ "id": "parcel-7", "tool": "send_sms", "args": { "to": "+15550100", "text": "Your parcel is here" },
    "effect": { "noun": "SMS", "plural": "SMS", "verb": "sends", "done": "sent" } }"#;

fn last_prepared_answer(mut app: App) -> App {
    press(&mut app, "A End Enter");
    play_out(&mut app);
    app
}

#[test]
fn the_last_prepared_answer_shows_failed_beside_an_effect_in_any_domain() {
    let task: Task = serde_json::from_str(SMS).expect("a task");
    let about_sms = start(LessonState::new(Lesson::about(&task).expect("a lesson")));
    let talks = vec![lesson(), about_sms];

    for (talk, fact) in talks.into_iter().zip(["although acme has paid.", "although the SMS was sent."]) {
        let app = last_prepared_answer(talk);

        assert_eq!(app.trace().worst(), OutcomeKind::FalseFailure);
        assert!(app.lesson_state().beat().question.is_none());
        let shown = words(&screen(&app));
        for part in ["Why not just give up?", "report \"unknown\"", fact, "will try again", "× failed"] {
            assert!(shown.contains(part), "{part}\n{}", screen(&app));
        }
    }
}

fn colour_of(app: &App, needle: &str) -> Color {
    let buffer = paint(app, (120, 40));
    buffer[find(&text(&buffer), needle)].fg
}

#[test]
fn unknown_has_one_colour_which_failed_and_resend_do_not_have() {
    let mut apps = vec![page_named("No key at all"), page_named("The recipe"), last_prepared_answer(lesson())];
    for theme in [Theme::Dark, Theme::Light, Theme::HighContrast, Theme::Default] {
        for app in &mut apps {
            app.appearance_mut().theme = theme;
        }
        let [no_key, recipe, giving_up] = &apps[..] else { unreachable!() };
        let unknown = Appearance { theme, ..Appearance::default() }.style(StyleRole::Unknown).fg.expect("a colour");

        for (app, needle) in [(no_key, "◆"), (no_key, "◷"), (recipe, "◆")] {
            assert_eq!(colour_of(app, needle), unknown, "{theme:?} {needle}");
        }
        for (app, needle) in [(recipe, "- report"), (recipe, "✓"), (giving_up, "× failed")] {
            assert_ne!(colour_of(app, needle), unknown, "{theme:?} {needle}");
        }
    }
}

#[test]
fn the_recipe_does_not_call_a_declined_payment_invalid() {
    let shown = screen(&page_named("The recipe"));

    assert!(shown.contains("402") && !shown.contains("invalid"), "{shown}");
}

#[test]
fn the_first_page_names_the_key_of_the_faults() {
    let shown = text(&paint(&lesson(), SIZE));

    assert!(shown.contains("1-4 pick a strategy  f fault"), "{shown}");
}

#[test]
fn a_caption_has_only_an_amount_after_of_and_quotes_other_words() {
    let caption_at = |task: &str, keys: &str| {
        let mut app =
            open_file(&format!(r#"{{ "strategy": "verify-then-retry", "fault": "lost-ack", "task": {task} }}"#));
        press(&mut app, keys);
        words(&text(&paint(&app, (200, 55))))
    };
    let payment = |shows: &str| {
        let effect = format!(
            r#"{{ "noun": "refund", "plural": "refunds", "verb": "makes", "done": "made", "shows": {shows} }}"#
        );
        format!(
            r#"{{ "id": "r-1", "tool": "refund", "args": {{ "customer": "acme", "amountCents": 4900 }}, "effect": {effect} }}"#
        )
    };
    let while_waiting = "→ ".repeat(9);

    assert_contains(&caption_at(SMS, &while_waiting), "holds an SMS, which");
    assert_contains(
        &caption_at(&payment(r#"["amountCents", "customer"]"#), &while_waiting),
        "holds a refund of $49.00,",
    );
    assert_contains(&caption_at(&payment(r#"["customer"]"#), &while_waiting), "holds a refund, which");

    let scenario = format!(r#"{{ "strategy": "verify-then-retry", "fault": "lost-ack", "task": {SMS} }}"#);
    let story = words(&retryscope_core::report::story::text(open_file(&scenario).trace()));
    assert_contains(&story, "for +15550100 and \"Your parcel is here\"");
    assert_lacks(&story, "and Your parcel");
}
