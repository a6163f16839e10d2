//! The lesson on the screen: every page as a picture, and the ways through it.

use std::time::Duration;

use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::layout::Size;
use retryscope::lesson::{Lesson, Pane};
use retryscope::model::Text;
use retryscope::sim::simulate;
use retryscope::trace::Snapshot;
use retryscope::tui::app::{App, Screen};
use retryscope::tui::keys::{Action, Place};
use retryscope::tui::lesson::{LessonState, PageKind};
use retryscope::tui::notes_view::NotesView;
use retryscope::tui::presenter::{NotesFolder, Presenter};
use retryscope::tui::theme::Look;
use retryscope::tui::{ControlFlow, Program};

use crate::paint::{SIZE, paint, press, row, screen, text};
use crate::sizes::LOOKS;

fn lesson() -> App {
    App::teach(LessonState::built_in(), Look::default()).expect("short runs")
}

/// A page forward, with what is played out seen to its end.
fn forward(app: &mut App) {
    press(app, "PgDn");
    while app.wake().is_some() {
        app.advance(Duration::from_millis(500));
    }
}

fn page(app: &App) -> usize {
    app.lesson_state().progress().0
}

fn first_question() -> App {
    let mut app = lesson();
    to_question(&mut app);
    app
}

/// Forward to the next question, where none is open.
fn to_question(app: &mut App) {
    while app.lesson_state().page().kind != PageKind::Question {
        forward(app);
    }
}

/// The lines that stand below the ladder: the question, or its answer.
fn foot(app: &App) -> String {
    let buffer = paint(app, SIZE);
    let rows: Vec<String> = (0..SIZE.1).map(|y| row(&buffer, y)).collect();
    let scale = rows.iter().rposition(|row| row.contains('╵')).expect("a ladder");
    rows[scale + 1..rows.len() - 1].join("\n")
}

#[test]
fn every_page_is_a_picture() {
    let mut app = lesson();
    loop {
        let (page, pages) = app.lesson_state().progress();
        insta::assert_snapshot!(format!("page-{page:02}"), screen(&app));
        if page == pages {
            break;
        }
        forward(&mut app);
    }
}

/// All words of a page, wherever lines break.
fn words(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// What happened, what is on its way and what the ledger holds stand on each page too, and no fold is left unexplained.
#[test]
fn every_word_of_every_page_can_be_read_at_60x18() {
    let mut app = lesson();
    loop {
        let screen = text(&paint(&app, (60, 18)));
        let shown = words(&screen);
        let lesson = app.lesson_state();
        let said = words(&lesson.words().iter().map(|text| &**text).collect::<Vec<_>>().join(" "));
        assert!(shown.contains(&said), "page {}: {said}\n{shown}", page(&app));
        if let (Some(question), PageKind::Question) = (&lesson.beat().question, lesson.page().kind) {
            assert!(shown.contains(&words(&question.ask)), "{shown}");
            for option in &question.options {
                assert!(shown.contains(&*option.text), "{}\n{shown}", option.text);
            }
        }
        if app.screen == Screen::Summary {
            assert_eq!(screen.matches("\u{2717} 2 charges").count(), 7, "{screen}");
            assert!(!screen.contains("late-commit\u{25b8}"), "{screen}");
        } else {
            assert!(screen.contains("\n wire ") && screen.contains("\n ledger "), "{screen}");
            let folds = screen.lines().any(|line| line.starts_with(" ledger") && line.contains('/'));
            assert!(!folds || screen.contains("s left out") || screen.contains("s/"), "{screen}");
        }
        if lesson.is_at_end() {
            break;
        }
        forward(&mut app);
    }
}

/// Who goes back to a question after its answer cannot predict any more, and a room can still be counted.
#[test]
fn a_question_whose_answer_was_seen_takes_hands_and_no_other_answer() {
    let mut app = first_question();
    press(&mut app, "2");
    forward(&mut app);
    press(&mut app, "PgUp");
    assert!(screen(&app).contains("→ next") && !screen(&app).contains("answer  v hands"), "{}", screen(&app));
    press(&mut app, "1");
    assert_eq!(app.lesson_state().poll().picked, Some(1));
    assert!(screen(&app).contains("The answer has been seen. Home twice starts anew."), "{}", screen(&app));
    press(&mut app, "d");
    assert!(screen(&app).contains("↓ down"), "the page of details is still gone through\n{}", screen(&app));
    press(&mut app, "Esc v 3 3");
    assert_eq!(app.lesson_state().poll().hands[2], [2, 0]);
}

#[test]
fn forward_to_the_end_and_back_ends_where_it_began() {
    // A question whose answer has been seen says so, takes no other, and is else as it was.
    let differs = |line: &&str| {
        ["Pick with", "has been seen", "→ next", "← back", "This is the"].iter().any(|part| line.contains(part))
    };
    let picture = |app: &App| screen(app).lines().filter(|line| !differs(line)).collect::<Vec<_>>().join("\n");
    let mut app = lesson();
    let mut pictures = vec![picture(&app)];
    while !app.lesson_state().is_at_end() {
        forward(&mut app);
        pictures.push(picture(&app));
    }
    let last = pictures.len() - 1;
    forward(&mut app);
    assert_eq!(picture(&app), pictures[last], "the end is the end");
    assert!(screen(&app).contains("This is the last page."), "{}", screen(&app));
    for before in pictures[..last].iter().rev() {
        press(&mut app, "PgUp");
        assert_eq!(&picture(&app), before);
    }
    press(&mut app, "PgUp");
    assert_eq!(picture(&app), pictures[0], "the start is the start");
    assert!(screen(&app).contains("This is the first page."), "{}", screen(&app));
}

#[test]
fn a_key_that_does_nothing_says_so_and_no_foot_names_it() {
    let mut app = first_question();
    let asked = foot(&app);
    for (key, says) in [("5", "There is no 5 here: the last is 3."), ("z", "z does nothing here; ? lists the keys")] {
        press(&mut app, key);
        assert!(screen(&app).contains(says), "{}", screen(&app));
        assert_eq!(foot(&app), asked, "beside what is asked");
    }
    while !app.lesson_state().is_at_end() {
        forward(&mut app);
    }
    assert!(!screen(&app).contains("→ next"), "{}", screen(&app));
    press(&mut app, "]");
    assert!(screen(&app).contains("This is the last chapter."), "{}", screen(&app));
}

#[test]
fn a_wrong_answer_is_played_out_and_explained_and_the_first_one_stands() {
    let mut app = first_question();
    insta::assert_snapshot!(foot(&app), @"
    ? Who knows at this instant that acme has been charged?
      1 The service, and nobody else
      2 The service and the agent
      3 Nobody, before the answer arrives
      Pick with 1 to 3, then go on to see it played out. v counts hands.
    ");
    press(&mut app, "2");
    insta::assert_snapshot!(foot(&app), @"
    ? Who knows at this instant that acme has been charged?
      1 The service, and nobody else
    ▸ 2 The service and the agent
      3 Nobody, before the answer arrives
      Picked. The next page plays it out; until then you can change your mind.
    ");
    press(&mut app, "PgDn");
    assert!(app.plays_out(), "it is played out first");
    press(&mut app, "PgDn");
    assert!(!app.plays_out(), "who presses again has seen enough");
    insta::assert_snapshot!(foot(&app), @"
    ✓ 1 The service, and nobody else
    ✗ 2 The service and the agent (your answer)
    ✗ 3 Nobody, before the answer arrives
      You see both. The agent sees only what has reached it, and nothing has. Look
      at: what the agent has seen.
    ");
    assert_eq!((app.lesson_state().score().answered, app.lesson_state().score().right), (1, 0));
    press(&mut app, "PgUp 1");
    forward(&mut app);
    let score = app.lesson_state().score();
    assert_eq!((score.answered, score.right, score.skipped), (1, 0, 0), "what is known is no prediction");
    // Nor do two with another between them, or one on the first page.
    for keys in ["Home", "→ Home", "Esc l Home"] {
        press(&mut app, keys);
        assert_eq!((page(&app), app.lesson_state().score().answered), (1, 1), "one press takes nothing away");
    }
    press(&mut app, "Home");
    assert_eq!(app.lesson_state().score().answered, 0, "who starts anew predicts anew");
}

/// A room that raises its hands for the speaker alone has skipped nothing.
#[test]
fn what_was_skipped_is_said_to_those_who_answered() {
    let mut app = first_question();
    press(&mut app, "] ]");
    let score = app.lesson_state().score();
    assert_eq!((score.answered, score.skipped, score.all), (0, 2, 9));
    for (keys, said) in [("Home Home", None), ("Home Home → 1", Some("You predicted 1 of 9 rightly, 8 skipped."))] {
        press(&mut app, keys);
        while !app.lesson_state().is_at_end() {
            forward(&mut app);
            assert!(!screen(&app).contains("ot answered"), "{}", screen(&app));
        }
        for size in [(60, 18), SIZE, (120, 40), (200, 60)] {
            let shown = text(&paint(&app, size));
            assert!(said.map_or(!shown.contains("skipped"), |said| shown.contains(said)), "{said:?}\n{shown}");
        }
    }
}

/// Also where much happens, and what is played out does not keep a room waiting.
#[test]
fn what_is_played_out_can_be_read() {
    let mut app = lesson();
    while !app.lesson_state().is_at_end() {
        press(&mut app, "PgDn");
        let mut took = Duration::ZERO;
        let began = app.at();
        while let Some(wait) = app.wake() {
            took += wait;
            let is_news = app.at() > began && !app.trace().happening(app.at()).is_empty();
            assert!(!is_news || wait >= Duration::from_secs(1), "page {} at {}: {wait:?}", page(&app), app.at());
            app.advance(wait);
        }
        assert!(took <= Duration::from_secs(17), "page {}: {took:?}", page(&app));
    }
}

#[test]
fn what_is_opened_over_a_page_leads_back_to_it() {
    let mut app = lesson();
    press(&mut app, "] ] ]");
    let before = screen(&app);
    for keys in ["s", "d", "?", "e", "o", "j", "y", "s Enter ]", "o Enter ] s s Esc", "j Enter Esc", "s o j", "y y o"] {
        press(&mut app, keys);
        assert!(screen(&app) != before, "{keys}");
        // What is under way would be stopped first.
        app.settle();
        press(&mut app, "Esc");
        assert_eq!(screen(&app), before, "{keys}");
    }
}

#[test]
fn home_says_what_it_will_clear_and_that_it_did() {
    let mut app = first_question();
    press(&mut app, "v 1 Home");
    assert!(screen(&app).ends_with("Home once more clears all answers."), "{}", screen(&app));
    press(&mut app, "Home");
    assert!(screen(&app).ends_with("All answers are cleared."), "{}", screen(&app));
    press(&mut app, "Home Home");
    assert!(screen(&app).ends_with("q quit"), "there is nothing to clear: {}", screen(&app));
}

/// On a projector the figures of the summary tell nothing without the names beside them.
#[test]
fn the_names_of_a_large_summary_are_large_too() {
    let mut app = lesson();
    while app.screen != Screen::Summary {
        press(&mut app, "PgDn");
    }
    for (size, is_large) in [((120, 40), false), ((160, 50), true), ((200, 60), true)] {
        let shown = text(&paint(&app, size));
        for name in ["late-commit", "redelivery", "pinned intent key", "new key per attempt"] {
            assert_eq!(!shown.contains(name), is_large, "{name}\n{shown}");
        }
        assert_eq!(shown.matches("2 charges").count(), 7, "{shown}");
    }
}

/// Who pressed next before anything was picked goes back while it is still played out, and can pick.
#[test]
fn going_on_too_early_takes_no_answer_away() {
    let mut app = first_question();
    press(&mut app, "PgDn PgUp 1");
    forward(&mut app);
    assert_eq!((app.lesson_state().score().right, app.lesson_state().score().skipped), (1, 0));
}

#[test]
fn a_room_votes_twice_and_both_counts_stay() {
    let mut app = first_question();
    press(&mut app, "Tab + v + + + + + ↓ + +");
    assert!(
        foot(&app).contains("2 The service and the agent           █████········   2\n"),
        "one count so far, from v on"
    );
    press(&mut app, "Tab 3 3 3 3 -");
    insta::assert_snapshot!(foot(&app), @"
    ? Who knows at this instant that acme has been charged?
      1 The service, and nobody else        █████████████   5  ·············   0
      2 The service and the agent           █████········   2  ·············   0
    ▸ 3 Nobody, before the answer arrives   ·············   0  ███████······   3
      Second count: 1 to 3 count a hand each. The next page plays it out.
    ");
    forward(&mut app);
    insta::assert_snapshot!(foot(&app), @"
    ✓ 1 The service, and nobody else        █████████████   5  ·············   0
    ✗ 2 The service and the agent           █████········   2  ·············   0
    ✗ 3 Nobody, before the answer arrives   ·············   0  ███████······   3
      The ledger holds ch_1, whether or not anybody hears of it. Look at: the
      ledger.
    ");
    let score = app.lesson_state().score();
    assert_eq!((score.hands, score.hands_right), ([7, 7, 3], [5, 5, 0]));
}

/// What talking about it has changed is told of the questions that were counted before it and after it.
#[test]
fn what_was_counted_once_is_compared_with_nothing() {
    let mut app = first_question();
    let ask = |app: &mut App, right: usize, wrong: usize| {
        let is_right = app.lesson_state().beat().question.as_ref().expect("a question").right + 1;
        for (option, hands) in [(is_right, right), (is_right % 2 + 1, wrong)] {
            press(app, &[option.to_string().as_str()].repeat(hands).join(" "));
        }
    };
    press(&mut app, "v");
    ask(&mut app, 0, 4);
    forward(&mut app);
    to_question(&mut app);
    ask(&mut app, 1, 1);
    press(&mut app, "Tab");
    ask(&mut app, 1, 1);
    while !app.lesson_state().is_at_end() {
        forward(&mut app);
    }
    for size in [(60, 18), (80, 24)] {
        let shown = text(&paint(&app, size));
        for told in
            ["Of the room's hands, 16 % were right, 7 skipped.", "the room talked, 50 % were right before and 50 %"]
        {
            assert!(shown.contains(told), "{shown}");
        }
    }
}

/// A question with a hole in it is worse than a small one.
#[test]
fn what_large_letters_cannot_spell_is_in_ordinary_ones() {
    let spelled = "\u{201e}Ja\u{201c} \u{2013} nein\u{2026}";
    for (texts, is_large) in [(["Wie viel \u{20ac}?", "\u{2264} 12,50"], false), ([spelled, "M\u{fc}ller"], true)] {
        let mut lesson = Lesson::built_in();
        let question = lesson.beats.iter_mut().find_map(|beat| beat.question.as_mut()).expect("a question");
        (question.ask, question.options[0].text) = (Text::new(texts[0]), Text::new(texts[1]));
        let mut app = App::teach(LessonState::new(lesson), Look::default()).expect("short runs");
        to_question(&mut app);
        // The answers are large from 160 columns on.
        for (size, large) in [((120, 40), 1), ((160, 50), 2), ((200, 60), 2)] {
            let shown = text(&paint(&app, size));
            let found = texts.map(|text| !shown.contains(text));
            assert_eq!(found, [is_large, is_large && large == 2], "{shown}");
        }
    }
}

#[test]
fn leaving_explores_that_very_run_and_coming_back_resumes_the_page() {
    let mut app = first_question();
    let page_before = page(&app);
    let at = app.at();
    let before = screen(&app);
    press(&mut app, "Esc");
    assert_eq!((app.place(), app.at()), (Place::Run, at), "the same run at the same clock");
    assert_eq!(press(&mut app, "End 4 f Esc"), ControlFlow::Continue, "Esc never quits");
    press(&mut app, "F5");
    assert_eq!((page(&app), app.at(), screen(&app)), (page_before, at, before.clone()));
    press(&mut app, "F5");
    assert_eq!(screen(&app), before, "a clicker's button for the start takes nothing away");
}

/// Forward, back, start, end and a blank screen are all that a clicker sends.
#[test]
fn a_clicker_alone_gives_the_whole_lesson() {
    let mut app = lesson();
    while !app.lesson_state().is_at_end() {
        let before = page(&app);
        for strayed in ["Esc", "Esc . . Esc"] {
            press(&mut app, strayed);
            assert_ne!(app.place(), Place::Lesson, "page {before}, {strayed:?}");
            press(&mut app, "PgDn");
            assert_eq!((page(&app), app.lesson().is_some()), (before, true), "the next button goes back to the page");
        }
        forward(&mut app);
        assert_eq!(page(&app), before + 1);
    }
    let shown = screen(&app);
    assert!(shown.contains("j   Challenges") && !shown.contains("predicted"), "nobody was asked to predict: {shown}");
    press(&mut app, "Esc → PgDn");
    assert_eq!(app.place(), Place::Run, "who uses another key explores");
}

#[test]
fn home_starts_anew_and_brackets_go_by_chapters() {
    let mut app = first_question();
    press(&mut app, "]");
    assert_eq!(app.lesson_state().beat().chapter, 1);
    press(&mut app, "] ]");
    assert_eq!(app.lesson_state().beat().chapter, 3);
    press(&mut app, "[");
    assert_eq!(app.lesson_state().beat().chapter, 2);
    press(&mut app, "Home");
    assert_eq!(page(&app), 1);
}

#[test]
fn the_last_pane_says_how_one_did() {
    let mut app = lesson();
    while !app.lesson_state().is_at_end() {
        let right = app.lesson_state().beat().question.as_ref().map(|question| question.right);
        if let (Some(right), PageKind::Question) = (right, app.lesson_state().page().kind) {
            press(&mut app, &(right + 1).to_string());
        }
        forward(&mut app);
    }
    let shown = screen(&app);
    // Three doors lead on, and all that is told fits the lowest screen.
    let low = text(&paint(&app, (60, 18)));
    let high = text(&paint(&app, (200, 60)));
    for door in [
        "j   Challenges",
        "y   Your own service",
        "o   Cases",
        "s   All strategies under all faults",
        "You predicted 9 of 9 rightly.",
    ] {
        assert!(shown.contains(door) && low.contains(door) && high.contains(door), "{door}: {low}\n{high}");
    }
}

/// Nobody has opened the run behind a summary that the lesson showed: it is the one that is marked there.
#[test]
fn the_marked_run_is_behind_the_summary_of_the_lesson() {
    let mut app = lesson();
    let mut pages = 0..100;
    while app.screen != Screen::Summary {
        pages.next().expect("the lesson has a page with the summary");
        press(&mut app, "PgDn");
    }
    press(&mut app, "Esc s");
    assert_eq!((app.screen, app.grid().chosen), (Screen::Run, app.grid().choice));
    press(&mut app, "s Enter s s");
    assert_eq!(app.screen, Screen::Run);
}

#[test]
fn an_answer_that_is_played_out_waits_behind_what_is_laid_over_it() {
    for over in ["?", ".", "d"] {
        let mut app = first_question();
        press(&mut app, "2 PgDn");
        app.advance(Duration::from_millis(100));
        let at = app.at();
        press(&mut app, over);
        assert_eq!(app.wake(), None, "{over}: nothing moves that nobody sees");
        app.advance(Duration::from_secs(60));
        assert_eq!(app.at(), at, "{over}");
        press(&mut app, "Esc");
        assert!(app.plays_out(), "{over}: it goes on where it was, and its words wait for its end");
        while app.wake().is_some() {
            app.advance(Duration::from_millis(500));
        }
        assert!(!app.plays_out() && app.at() > at, "{over}");
    }
}

#[test]
fn the_kiosk_goes_round_and_any_key_stops_it() {
    let mut app = lesson();
    app.update(Some(Action::Kiosk));
    let bar = row(&paint(&app, SIZE), 0);
    assert!(bar.contains("auto") && !bar.contains("paused"), "{bar}");
    let mut seen = vec![];
    for _ in 0..2_000 {
        let wait = app.wake().expect("it goes on");
        app.advance(wait);
        seen.push(page(&app));
    }
    let (_, pages) = app.lesson_state().progress();
    assert!((1..=pages).all(|page| seen.contains(&page)), "every page is shown");
    assert!(seen.windows(2).any(|pair| pair == [pages, 1]), "and then the first again");
    let before = page(&app);
    assert_eq!(press(&mut app, "q"), ControlFlow::Quit(0), "but q quits");
    app.update(Some(Action::Kiosk));
    press(&mut app, "PgDn");
    assert!(!app.is_kiosk() && page(&app) == before, "the key that stops it does nothing else");
}

/// Pages show other screens than the run as well, and a comparison.
#[test]
fn each_page_can_be_large_and_small_again_in_every_look() {
    for look in LOOKS {
        let mut app = App::teach(LessonState::built_in(), look).expect("short runs");
        press(&mut app, "n");
        while !app.lesson_state().is_at_end() {
            for size in [(80, 24), (60, 18), (44, 16), (200, 60)] {
                paint(&app, size);
                press(&mut app, "g");
                assert_eq!(app.big, Some(true), "page {}: {}", page(&app), text(&paint(&app, size)));
                press(&mut app, "g");
            }
            forward(&mut app);
        }
    }
}

/// A large screen shows the lesson large by itself, and there the key makes it small.
#[test]
fn what_was_made_small_is_not_large_beside_the_lesson() {
    let mut app = lesson();
    app.resized(Size::new(200, 60));
    press(&mut app, "g Esc");
    assert!(text(&paint(&app, (200, 60))).contains("contract keyed"), "{}", text(&paint(&app, (200, 60))));
}

#[test]
fn what_was_chosen_stays_at_every_size_and_beside_the_lesson() {
    for (size, is_large) in [(Size::new(120, 40), true), (Size::new(160, 50), false)] {
        let mut app = lesson();
        app.resized(size);
        assert_eq!(app.is_large_on(size), !is_large);
        press(&mut app, "g");
        for (keys, size) in [("", (80, 24)), ("n", (160, 50)), ("→ Esc", (200, 60)), ("Esc", (120, 40))] {
            press(&mut app, keys);
            assert_eq!(app.is_large_on(size.into()), is_large, "{keys} {size:?}");
        }
    }
    // Nor does what is large by itself change with a note, or beside the lesson.
    let mut app = lesson();
    for keys in ["n", "Esc", "→"] {
        press(&mut app, keys);
        assert!(app.is_large_on(Size::new(200, 60)), "{keys}");
    }
    let shown = text(&paint(&app, (200, 60)));
    assert!(shown.contains("back to the lesson"), "{shown}");
}

/// What was played out does not vanish with the answer.
#[test]
fn a_large_answer_leaves_the_ladder_and_the_charges_on_the_screen() {
    let mut app = lesson();
    press(&mut app, "g");
    while !app.lesson_state().is_at_end() {
        forward(&mut app);
        if app.lesson_state().page().kind == PageKind::Answer {
            for size in [(60, 18), SIZE, (120, 40), (160, 50), (200, 60)] {
                let shown = text(&paint(&app, size));
                assert!(shown.contains("\n ledger ") && shown.contains("\n wire "), "{}\n{shown}", page(&app));
            }
        }
    }
}

/// A large question has no caption of what just happened.
#[test]
fn what_is_told_is_seen_beside_a_large_question_too() {
    let mut app = first_question();
    for size in [SIZE, (200, 60)] {
        let before = paint(&app, size);
        press(&mut app, "k");
        assert!(paint(&app, size) != before, "no room is open: {size:?}");
        press(&mut app, "v v");
    }
}

#[test]
fn the_presenter_reads_the_note_below_the_ladder() {
    let mut app = lesson();
    press(&mut app, "n");
    let shown = screen(&app);
    let note = app.lesson_state().beat().note.as_ref().expect("a note").to_string();
    assert!(words(&shown).contains(&words(&note)), "{shown}");
}

#[test]
fn every_page_with_a_note_has_room_for_it() {
    for keys in ["n", "n g"] {
        let mut app = lesson();
        press(&mut app, keys);
        while !app.lesson_state().is_at_end() {
            let note = app.lesson_state().beat().note.as_ref().map_or("No note".to_owned(), ToString::to_string);
            let begins: String = note.chars().take(15).collect();
            for size in [SIZE, (60, 18), (120, 40)] {
                let shown = text(&paint(&app, size));
                assert!(words(&shown).contains(&words(&format!("Note: {begins}"))), "{note}\n{shown}");
            }
            forward(&mut app);
        }
    }
}

/// Whatever a clicker sends, or a sleeve on the keyboard: the talk goes on.
#[test]
fn a_locked_lesson_turns_pages_and_does_nothing_else() {
    let mut app = first_question();
    let asked = foot(&app);
    press(&mut app, "Ctrl-L");
    let before = page(&app);
    for key in ["Esc", "F5", "Home", "q", "s", "?"] {
        assert_eq!(
            (press(&mut app, key), app.overlay, app.place(), page(&app)),
            (ControlFlow::Continue, None, Place::Ask, before),
            "{key}"
        );
    }
    let shown = screen(&app);
    assert!(shown.contains("Ctrl-L unlock") && !shown.contains("q quit"), "only the foot tells of it: {shown}");
    assert_eq!(foot(&app), asked, "the room reads what it read before");
    press(&mut app, "2 . .");
    forward(&mut app);
    assert_eq!((page(&app), app.lesson_state().score().answered), (before + 1, 1));
    press(&mut app, "]");
    assert_eq!(app.lesson_state().beat().chapter, 1, "time runs out");
    press(&mut app, "[ [");
    assert_eq!(page(&app), 1);
    // The first page names no key that is dead.
    press(&mut app, "PgUp PgUp PgUp PgUp");
    assert!(screen(&app).contains("Right arrow: next page.\n"), "{}", screen(&app));
    press(&mut app, "Ctrl-L");
    press(&mut app, "Esc");
    assert_eq!(app.place(), Place::Run);
}

/// On a projector with room for it the question is large, and the ladder stays.
#[test]
fn each_question_is_large_where_the_ladder_has_room_beside_it() {
    let mut app = lesson();
    while !app.lesson_state().is_at_end() {
        if app.lesson_state().page().kind == PageKind::Question {
            let asked = app.lesson_state().beat().question.as_ref().expect("a question").ask.to_string();
            let shown = text(&paint(&app, (120, 40)));
            let small = text(&paint(&app, (119, 40)));
            assert!(!words(&shown).contains(&words(&asked)) && words(&small).contains(&words(&asked)), "{shown}");
            let ladder =
                shown.lines().skip_while(|line| !line.starts_with(" agent  ")).take_while(|line| !line.contains('╵'));
            assert!(ladder.count() >= 8, "{shown}");
            // Of ASCII alone no such letter can be read.
            let look = std::mem::replace(&mut app.look, Look { ascii: true, ..Look::default() });
            for size in [(120, 40), (200, 60)] {
                assert!(words(&text(&paint(&app, size))).contains(&words(&asked)));
            }
            app.look = look;
        }
        forward(&mut app);
    }
}

/// What an agent may conclude is what some questions ask for: while one is open, no pane and no lane says it.
#[test]
fn what_is_asked_is_not_on_the_screen() {
    let quizzes = [include_str!("../../assets/quiz-a.json"), include_str!("../../assets/quiz-b.json")];
    let quizzes = quizzes.map(|text| LessonState::quiz(retryscope::lesson::from_str(text).expect("a quiz")));
    let mut asked = 0;
    for lesson in std::iter::once(LessonState::built_in()).chain(quizzes) {
        let mut app = App::teach(lesson, Look::default()).expect("short runs");
        while !app.lesson_state().is_at_end() {
            if app.lesson_state().page().kind == PageKind::Question {
                asked += 1;
                for size in [(60, 18), SIZE, (120, 40), (200, 60)] {
                    let shown = text(&paint(&app, size));
                    let believed = shown.split("belief").skip(1).filter_map(|rest| rest.split_whitespace().next());
                    let told = believed.filter(|word| word.chars().all(char::is_alphabetic)).collect::<Vec<_>>();
                    assert!(told.iter().all(|word| *word == "report"), "{told:?}\n{shown}");
                }
            }
            forward(&mut app);
        }
    }
    assert_eq!(asked, 9 + 6 + 6);
}

/// Where a reply says `Look at: what the agent has seen`, it is all there.
#[test]
fn what_a_reply_points_at_in_the_agent_is_not_folded() {
    let mut app = lesson();
    let mut seen = 0;
    while !app.lesson_state().is_at_end() {
        forward(&mut app);
        if app.lesson_state().pane() == Some(Pane::Agent) {
            seen += 1;
            assert!(
                !screen(&app).lines().any(|row| row.starts_with("  ") && row.contains("earlier")),
                "{}",
                screen(&app)
            );
        }
    }
    assert_eq!(seen, 2);
}

/// Where a reply says `Look at: the wire`, there is something to see.
#[test]
fn what_a_reply_points_at_on_the_wire_is_there() {
    let quizzes = [include_str!("../../assets/quiz-a.json"), include_str!("../../assets/quiz-b.json")];
    let quizzes = quizzes.map(|text| retryscope::lesson::from_str(text).expect("a quiz"));
    for lesson in std::iter::once(Lesson::built_in()).chain(quizzes) {
        for beat in lesson.beats {
            let Some(question) = &beat.question else { continue };
            let trace = simulate(question.reveal_run.as_ref().unwrap_or(&beat.scenario)).expect("a short run");
            let is_empty = Snapshot::at(&trace, question.reveal_at).wire.is_empty();
            for option in &question.options {
                assert!(!(is_empty && option.see == Some(Pane::Wire)), "{}: {}", &*question.ask, &*option.why);
            }
        }
    }
}

#[test]
fn a_second_terminal_shows_the_notes_and_what_comes_next() {
    let folder = std::env::temp_dir().join(format!("retryscope-notes-{}", std::process::id()));
    let place = NotesFolder(folder.clone());
    let mut notes_view = NotesView::new(place.clone(), Look::default());
    let picture = |notes_view: &NotesView| {
        let mut terminal = Terminal::new(TestBackend::new(60, 18)).expect("a buffer");
        terminal.draw(|frame| notes_view.draw(frame)).expect("a buffer");
        text(terminal.backend().buffer())
    };
    insta::assert_snapshot!("notes-waiting", picture(&notes_view));

    let mut presenter = Presenter::take(place).expect("nobody else presents");
    let mut app = first_question();
    press(&mut app, "v + +");
    app.advance(Duration::from_secs(754));
    presenter.tell(app.prompt()).expect("the folder is ours");
    notes_view.advance(Duration::ZERO);
    insta::assert_snapshot!("notes-at-a-question", picture(&notes_view));
    // Nobody reads the answer yet while it is played out.
    press(&mut app, "PgDn");
    let told = app.prompt();
    let lesson_state = app.lesson_state();
    assert_eq!((&*told.say, &*told.next), (&[][..], lesson_state.words()));
    press(&mut app, "PgUp");
    // What the room sees in place of the page is told.
    for (keys, said) in [(".", "The screen is blank."), (". s", "F5 goes back to this page.")] {
        press(&mut app, keys);
        presenter.tell(app.prompt()).expect("the folder is ours");
        notes_view.advance(Duration::ZERO);
        assert!(picture(&notes_view).contains(said), "{}", picture(&notes_view));
    }
    // Turned back to the first page the talk goes on; to clear all answers is to begin anew.
    for (keys, talked) in [("F5 Home", "talking 12:34"), ("Home", "talking 00:00")] {
        press(&mut app, keys);
        presenter.tell(app.prompt()).expect("the folder is ours");
        notes_view.advance(Duration::ZERO);
        assert!(picture(&notes_view).contains(talked), "{}", picture(&notes_view));
    }
    drop(presenter);
    notes_view.advance(Duration::ZERO);
    assert!(picture(&notes_view).contains("No presenter yet."));
    std::fs::remove_dir_all(folder).expect("it is ours");
}
