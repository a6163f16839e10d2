//! The quiz: its two forms, its answers, and the comparison of results.

use crossterm::event::KeyCode;
use ratatui::Terminal;
use ratatui::backend::TestBackend;
use retryscope::model::text::width;
use retryscope::trace::steps::{self, StepKind};
use retryscope::trace::{EventKind, Payload, Report, Response, Trace};
use retryscope_core::lesson::{self, Lesson, ResolvedBeat, ResolvedQuestion};
use retryscope_screen::app::App;
use retryscope_screen::keys::ControlFlow;
use retryscope_screen::keys::{Action, Context};
use retryscope_screen::lesson::state::{LessonState, PageKind};
use retryscope_screen::screens::reply::SaveRequest;
use retryscope_screen::terminal::Program as _;
use retryscope_screen::terminal::runtime::Runtime;
use retryscope_screen::theme::Appearance;
use retryscope_screen::widgets::picture::Picture;
use serde_json::json;

use crate::support;
use crate::tui::paint::{act, skip_animation};

mod scores;

fn form(n: usize) -> Lesson {
    lesson::Lesson::from_json(lesson::quizzes()[n]).expect("a valid quiz form")
}

fn question(beat: &ResolvedBeat) -> &ResolvedQuestion {
    beat.question.as_ref().expect("a question")
}

#[test]
fn both_forms_ask_the_same_points_with_the_same_options_in_another_order() {
    let [a, b] = [0, 1].map(|n| form(n).beats);
    assert_eq!((a.len(), b.len()), (6, 6));
    let texts =
        |beat: &ResolvedBeat| -> Vec<_> { question(beat).options.iter().map(|option| option.text.clone()).collect() };
    for (index, one) in a.iter().enumerate() {
        let (place, other) = b.iter().enumerate().find(|(_, other)| other.title == one.title).expect("the same point");
        assert!(place != index && one.say[1] != other.say[1] && one.task().tool != other.task().tool);
        assert_eq!(question(one).right, question(other).right, "{}", one.title);
        for beat in [one, other] {
            assert_eq!(
                (&beat.say[0], &question(beat).ask, texts(beat)),
                (&a[0].say[0], &question(&a[0]).ask, texts(&a[0]))
            );
        }
    }
    for option in 0..4 {
        let times_right = a.iter().filter(|beat| question(beat).right == option).count();
        assert!((1..=2).contains(&times_right), "option {option} is right {times_right} times");
    }
}

#[test]
fn the_quiz_needs_no_term_from_the_talk() {
    for (n, text) in lesson::quizzes().into_iter().enumerate() {
        assert!(!text.contains("harness") && !text.contains("idempoten") && !text.contains("he model"));
        assert!(form(n).beats.iter().all(|beat| beat.say[0].starts_with("A key is ")));
    }
}

/// `quiz compare` pairs two results by their topics.
#[test]
fn the_topics_are_those_of_released_results() {
    let released = include_str!("../../data/releases/53cc1689/files/quiz-results.json");
    for beat in form(0).beats {
        assert!(released.contains(&format!(r#""about": "{}""#, beat.title)), "{}", beat.title);
    }
}

/// The option that describes what a pinned key does last in a run.
fn option_taken(run: &Trace) -> usize {
    let count = |is_kind: fn(&StepKind) -> bool| steps::all(run).iter().filter(|step| is_kind(&step.kind)).count();
    let [keys, requests] =
        [count(|step| matches!(step, StepKind::Saves(_))), count(|step| matches!(step, StepKind::Sends(..)))];
    match run.tally().report().expect("a report").1 {
        Report::Completed if keys == 1 && requests > 1 => 0,
        Report::Completed if keys == 2 => 1,
        Report::UnknownEscalate => 2,
        Report::Failed | Report::FailedBecause(_) if requests == 1 => 3,
        report => panic!("{report} after {requests} requests"),
    }
}

#[test]
fn the_right_option_is_what_the_pinned_key_does_and_it_ends_well() {
    for text in lesson::quizzes() {
        let talk = Lesson::from_json(text).expect("a quiz");
        for beat in &talk.beats {
            let spec = &beat.run;
            let pin = spec.key_source().pin_options().expect("a record");
            assert_eq!(pin.sends_once(), !spec.settings().contract.stores_keys(), "{}", beat.title);
            let run = spec.simulate().expect("a short run");
            assert_eq!(option_taken(&run), question(beat).right, "{}", beat.title);
            assert!(run.kinds().iter().all(|kind| kind.is_honest()), "{}", beat.title);
        }
    }
}

/// Each question of both forms, as its situation, its right option and the run that its answer plays.
fn situations() -> Vec<(String, usize, Trace)> {
    let talks = lesson::quizzes().map(|text| Lesson::from_json(text).expect("a quiz"));
    let beats = talks.iter().flat_map(|talk| &talk.beats);
    beats
        .map(|beat| {
            let run = beat.run.simulate().expect("a short run");
            (beat.say[1].to_string(), question(beat).right, run)
        })
        .collect()
}

#[test]
fn a_situation_and_its_run_have_the_same_failures_lookups_and_limits() {
    for (situation, _, run) in situations() {
        let says = |phrases: &[&str]| phrases.iter().any(|phrase| situation.contains(phrase));
        let has = |is_kind: fn(&EventKind) -> bool| run.events().iter().any(|event| is_kind(&event.what));
        let responses: Vec<Response> = run
            .messages()
            .filter_map(
                |message| if let Payload::Response { answer, .. } = message.payload { Some(answer) } else { None },
            )
            .collect();

        // "After one retry" leaves open what went wrong.
        let says_timeout = says(&["timed out", "no response", "after one retry"]);
        assert_eq!(says_timeout, has(|what| matches!(what, EventKind::TimedOut { .. })), "{situation}");
        let is_reset = responses.contains(&Response::Broken { refused: false });
        assert_eq!(says(&["connection reset"]), is_reset, "{situation}");

        let errors = responses.iter().filter_map(|response| response.status()).filter(|status| *status != 200);
        let after_got = situation.split(" got ").skip(1).filter(|rest| !rest.starts_with("no response"));
        let stated: Vec<_> = after_got.map(|rest| rest[..3].parse::<u16>().ok()).collect();
        assert_eq!(stated, errors.map(Some).collect::<Vec<_>>(), "{situation}");

        let says_not_found = says(&["finds no", "shows no", "does not show"]);
        assert_eq!(says_not_found, has(|what| matches!(what, EventKind::Read { found: None, .. })), "{situation}");
        let attempts = run.events().iter().filter(|event| matches!(event.what, EventKind::AttemptStarted { .. }));
        let is_exhausted =
            run.agents().len() == 1 && attempts.count() == run.scenario().strategy.max_attempts.get() as usize;
        assert_eq!(says(&["last permitted", "no attempts are left"]), is_exhausted, "{situation}");
        let ignores_keys = !run.scenario().contract.stores_keys();
        assert_eq!(says(&["does not store", "never compares"]), ignores_keys, "{situation}");
    }
}

/// An empty ledger beside "report unknown" would tell the room that "report failed" was true.
#[test]
fn the_ledger_at_the_end_of_each_run_argues_for_the_right_option() {
    // Resend, new key, unknown and failed.
    const EFFECTS: [usize; 4] = [1, 2, 1, 0];
    for (situation, right, run) in situations() {
        assert_eq!(run.ledger().len(), EFFECTS[right], "{situation}");
    }
}

#[test]
fn a_question_is_whole_on_a_small_screen_and_has_no_picture() {
    for n in 0..2 {
        let mut app = App::with_lesson(LessonState::quiz(form(n)), Appearance::default()).expect("short runs");
        for beat in form(n).beats {
            for size in [(60, 18), (80, 24), (120, 40)] {
                let shown = Picture::of(&app, size).text().split_whitespace().collect::<Vec<_>>().join(" ");
                let mut parts = beat.say.iter().chain(question(&beat).options.iter().map(|option| &option.text));
                assert!(parts.all(|part| shown.contains(&**part)) && !shown.contains("Ledger"), "{shown}");
            }
            act(&mut app, Action::PageForward);
        }
    }
}

/// A quiz whose file can or cannot be written, on its results page.
fn finished_quiz(saves: bool) -> Runtime {
    let mut app = App::with_lesson(LessonState::quiz(form(0)), Appearance::default()).expect("short runs");
    app.set_quiz_results_path(Some("before.json".into()));
    let mut runtime = if saves {
        Runtime::new(app, |_, _| Ok("Saved to before.json.".to_owned()))
    } else {
        Runtime::new(app, |_, _| Err("The disk is full.".to_owned()))
    };
    runtime.key(KeyCode::Char('v').into(), None);
    for code in [KeyCode::Char('1'), KeyCode::Right].repeat(6) {
        runtime.key(code.into(), None);
    }
    runtime
}

#[test]
fn the_results_stay_on_screen_and_every_message_says_what_is_saved() {
    let shown = |runtime: &Runtime| -> String {
        let mut terminal = Terminal::new(TestBackend::new(60, 18)).expect("a terminal");
        terminal.draw(|frame| _ = runtime.draw(frame)).expect("a frame");
        terminal.backend().to_string()
    };
    let quit = |runtime: &mut Runtime| runtime.key(KeyCode::Char('q').into(), None);
    for (saves, message) in [(true, "Saved to before.json."), (false, "The disk is full.")] {
        let runtime = finished_quiz(saves);
        let page = shown(&runtime);
        assert!(page.contains(message) && page.contains("The room got 33 % right."), "{page}");
        assert_eq!(page.matches(" of 1 right").count(), 6, "{page}");
    }
    let mut saved = finished_quiz(true);
    quit(&mut saved);
    assert!(!shown(&saved).contains("discard"), "{}", shown(&saved));

    let mut failed = finished_quiz(false);
    assert_eq!(quit(&mut failed), ControlFlow::Continue);
    assert!(shown(&failed).contains("discard all answers"), "{}", shown(&failed));

    let mut changed = finished_quiz(true);
    for code in [KeyCode::Left, KeyCode::Left, KeyCode::Char('2'), KeyCode::Char('q')] {
        changed.key(code.into(), None);
    }
    assert!(shown(&changed).contains("The latest answers are not saved."), "{}", shown(&changed));
}

#[test]
fn answers_are_hidden_until_the_results_page() {
    let quiz = form(0);
    let right: Vec<usize> = quiz.beats.iter().map(|beat| beat.question.as_ref().expect("a question").right).collect();
    let mut app = App::with_lesson(LessonState::quiz(quiz), Appearance::default()).expect("short runs");
    for (n, right) in right.iter().enumerate() {
        assert_eq!(app.lesson_state().page().kind, PageKind::Question);
        let output = Picture::of(&app, (100, 34)).text();
        assert!(output.contains("Results come at the end") && !output.contains("explore"), "{output}");
        // The last is answered wrongly, the one before not at all.
        match n {
            4 => {}
            5 => _ = act(&mut app, Action::Nth((right + 1) % 3)),
            _ => _ = act(&mut app, Action::Nth(*right)),
        }
        // Screens that would give the answer away are unavailable.
        for action in
            [Action::Close, Action::Details, Action::Summary, Action::Incidents, Action::SearchAndMap, Action::Autoplay]
        {
            act(&mut app, action);
            assert_eq!(
                (app.active_key_context(), app.overlay(), app.is_autoplaying()),
                (Context::Question, None, false),
                "{action:?}"
            );
        }
        act(&mut app, Action::PageForward);
    }
    assert_eq!((app.lesson_state().page().kind, app.take_save()), (PageKind::Results, Some(SaveRequest::Quiz)));
    for size in [(60, 18), (80, 24), (120, 40)] {
        insta::assert_snapshot!(format!("result-{}x{}", size.0, size.1), Picture::of(&app, size).text());
    }
    // The following pages show each answer.
    act(&mut app, Action::PageForward);
    assert_eq!(
        (app.lesson_state().page().kind, app.lesson_state().page_number_and_count()),
        (PageKind::Answer, (2, 7))
    );
    // Any key that does not turn the page skips the animation.
    skip_animation(&mut app);
    assert_eq!(app.lesson_state().page_number_and_count(), (2, 7));
    assert!(Picture::of(&app, (100, 34)).text().contains("(your answer)"));
    let score = app.lesson_state().score();
    assert_eq!((score.right, score.answered, score.skipped), (4, 5, 1));
    // Turning back during the animation does not reopen a skipped question.
    for _ in 0..4 {
        act(&mut app, Action::PageForward);
    }
    assert!(app.is_playing_answer() && app.lesson_state().poll().picked.is_none());
    act(&mut app, Action::PageBack);
    assert_eq!(app.lesson_state().score(), score);
    // The results are now the first page. Restarting asks the questions again.
    act(&mut app, Action::FirstPage);
    assert_eq!((app.lesson_state().page().kind, app.take_save()), (PageKind::Results, None));
    act(&mut app, Action::FirstPage);
    assert_eq!(
        (app.lesson_state().page().kind, app.lesson_state().page_number_and_count()),
        (PageKind::Question, (1, 7))
    );
    assert_eq!(app.lesson_state().score().answered, 0);
}

fn retryscope(args: &[&str]) -> (String, String, Option<i32>) {
    let out = support::program().args(args).output().expect("a program");
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).expect("text");
    (text(out.stdout), text(out.stderr), out.status.code())
}

#[test]
fn the_quiz_prints_as_a_handout_and_results_can_be_compared() {
    let (paper, _, status) = retryscope(&["quiz"]);
    assert_eq!((status, paper.matches("   a) ").count(), paper.contains("(right)")), (Some(0), 6, false));
    assert_eq!(paper.matches("A key is an ID").count(), 1, "{paper}");
    let marked = retryscope(&["quiz", "--form", "b", "--answers"]).0;
    assert_eq!(marked.matches("(right)").count(), 6);
    assert!(retryscope(&["quiz", "--ascii"]).0.is_ascii());
    let (none, matching, status) = retryscope(&["quiz", "--out", "nowhere.json"]);
    assert_eq!((&*none, &*matching, status), ("", "error: --out needs a terminal to run the quiz in\n", Some(2)));
    for line in paper.lines().chain(marked.lines()) {
        assert!(width(line) <= 80, "the handout is 80 columns wide: {line}");
    }
    let folder = std::env::temp_dir().join(format!("retryscope-quiz-{}", std::process::id()));
    std::fs::create_dir_all(&folder).expect("a folder");
    let file = |name: &str, right: [u32; 2]| {
        let index = folder.join(name);
        let items = right.map(|right| format!("{{\"about\":\"item {right}\",\"answered\":10,\"right\":{right}}}"));
        let items = items.join(",").replace("item 9", "item 4").replace("item 10", "item 2");
        std::fs::write(&index, format!("{{\"title\":\"t\",\"items\":[{items}]}}")).expect("a file");
        index.to_string_lossy().into_owned()
    };
    let before = file("before.json", [4, 2]);
    let after = file("after.json", [9, 10]);
    let (output, _, status) = retryscope(&["quiz", "compare", &before, &after]);
    assert_eq!(status, Some(0));
    assert!(output.contains("item 4    40 %    90 %") && output.contains("Total     30 %    95 %"), "{output}");
    assert!(output.contains("The share of wrong answers fell by 93 %"), "{output}");
    // An unanswered question counts as wrong.
    let one = folder.join("one.json");
    let items = [("item 4", 1), ("item 2", 0)]
        .map(|(about, n)| format!("{{\"about\":\"{about}\",\"answered\":{n},\"right\":{n}}}"));
    std::fs::write(&one, format!("{{\"title\":\"t\",\"items\":[{}]}}", items.join(","))).expect("a file");
    let (output, ..) = retryscope(&["quiz", "compare", &one.to_string_lossy(), &after]);
    assert!(output.contains("item 2     0 %   100 %") && output.contains("Total     50 %    95 %"), "{output}");
    // Results saved under the former topic titles still match the current ones.
    let save = |name: &str, topics: &[&str], right: u32| {
        let items: Vec<_> =
            topics.iter().map(|about| json!({ "about": about, "answered": 2, "right": right })).collect();
        std::fs::write(folder.join(name), json!({ "title": "t", "items": items }).to_string()).expect("a file");
        folder.join(name).to_string_lossy().into_owned()
    };
    let former = [
        "What silence tells",
        "What a look-up tells",
        "What a key names",
        "What one success tells",
        "What the same key does",
        "What to say in the end",
    ];
    let renamed =
        ["Timeouts", "Lookups", "A new key per attempt", "A single success", "A pinned key", "Reported status"];
    let old = save("old.json", &former, 1);
    let (output, ..) = retryscope(&["quiz", "compare", &old, &save("renamed.json", &renamed, 2)]);
    assert_eq!(output.matches("50 %   100 %").count(), 7, "{output}");
    // Another set of questions gives no gain, even if the sets share some.
    let quiz = form(1);
    let current: Vec<&str> = quiz.beats.iter().map(|beat| beat.title.as_str()).collect();
    for topics in [&current[..], &renamed[..5]] {
        let (output, _, status) = retryscope(&["quiz", "compare", &old, &save("new.json", topics, 2)]);
        assert!(status == Some(0) && output.contains("different sets of questions"), "{output}");
        assert!(!output.contains("gain") && !output.contains("fell") && output.contains(topics[0]), "{output}");
    }
    let wrong = file("wrong.json", [11, 2]);
    let (_, err, status) = retryscope(&["quiz", "compare", &before, &wrong]);
    let matching = "items[0].right: found 11, allowed: at most 10, the number who answered (line 1, ";
    assert!(status == Some(2) && err.contains(matching), "{err}");
    std::fs::remove_dir_all(&folder).expect("the folder");
}
