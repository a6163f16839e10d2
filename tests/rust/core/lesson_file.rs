//! Errors and style warnings in lesson files.

use retryscope_core::lesson::check::ineffective_marks;
use retryscope_core::lesson::{Finding, Lesson, Pane, warnings};
use serde_json::{Value, json};

use crate::support;

/// All errors in a lesson file.
fn check(text: &str) -> Vec<Finding> {
    Lesson::from_json(text).err().into_iter().flatten().collect()
}

fn lesson() -> Value {
    json!({
        "title": "A lesson",
        "about": "What it is about.",
        "chapters": [{
            "title": "A chapter",
            "beats": [
                { "run": { "strategy": "naive-retry", "fault": "lost-ack" }, "at": "37ms", "say": ["One."] },
                {
                    "at": { "event": "timed-out", "nth": 1 },
                    "say": ["One.", "Two."],
                    "note": "A note.",
                    "question": {
                        "ask": "How many?",
                        "options": [
                            { "text": "One", "why": "It is not." },
                            { "text": "Two", "right": true, "why": "It is." },
                        ],
                        "reveal": { "at": "end", "say": ["Two."] },
                    },
                },
            ],
        }],
    })
}

/// The sample lesson with the value at each JSON pointer replaced, or removed if the new value is null.
fn with(changes: &[(&str, Value)]) -> Value {
    let mut lesson = lesson();
    for (pointer, value) in changes {
        let (parent, name) = pointer.rsplit_once('/').unwrap();
        let parent = lesson.pointer_mut(parent).unwrap();
        match (parent, value) {
            (Value::Object(map), Value::Null) => drop(map.remove(name)),
            (Value::Object(map), value) => drop(map.insert(name.to_owned(), value.clone())),
            (Value::Array(items), value) => items[name.parse::<usize>().unwrap()] = value.clone(),
            _ => panic!("nothing at {pointer}"),
        }
    }
    lesson
}

fn found(lesson: &Value) -> Vec<String> {
    let text = serde_json::to_string_pretty(lesson).unwrap();
    let say = |finding: Finding| {
        assert!(finding.at.is_some(), "{finding}");
        let Finding { path, message, .. } = finding;
        format!("{path}: {message}")
    };
    check(&text).into_iter().map(say).collect()
}

/// Converts a JSON pointer to the path notation of error messages.
fn error_path(pointer: &str) -> String {
    let part = |part: &str| if part.parse::<u8>().is_ok() { format!("[{part}]") } else { format!(".{part}") };
    pointer.split('/').skip(1).map(part).collect::<String>().trim_start_matches('.').to_owned()
}

#[test]
fn invalid_values_are_reported_with_their_path() {
    let long = |words: usize| json!("word ".repeat(words));
    let option = |text: &str, right: bool| json!({ "text": text, "right": right, "why": "So." });
    let event = |event: &str, nth: u8| json!({ "event": event, "nth": nth });
    for (pointer, value, message) in [
        ("/title", json!(" "), "found no words, allowed: text"),
        ("/chapters", json!([]), "found no chapters, allowed: at least one"),
        ("/chapters/0/beats", json!([]), "found no beats, allowed: at least one"),
        ("BEAT/at", json!("2m"), "found 02:00, allowed: from 00:00 to 00:35, where the run ends"),
        ("BEAT/say", json!([]), "found no sentences, allowed: one or two"),
        ("BEAT/note", long(401), "found 2005 characters, allowed: at most 2000"),
        (
            "BEAT/at",
            event("timed-out", 2),
            "found \"timed-out\" number 2, allowed: 1 to 1, as often as it happens in the run",
        ),
        (
            "BEAT/at",
            event("replayed", 1),
            "found \"replayed\", which never happens in the run, allowed: attempt-started, request-sent, \
             request-arrived, committed, answer-sent, message-lost, timed-out, paused, answer-arrived, reported, ended",
        ),
        (
            "BEAT/future",
            json!("shown"),
            "found \"shown\" on a question, allowed: hidden, so that the answer is not given away",
        ),
        ("BEAT/question/options", json!([option("Two", true)]), "found 1 option, allowed: 2 to 4 options"),
        (
            "BEAT/question/options",
            json!(["1", "2", "3", "4", "5"].map(|text| option(text, text == "1"))),
            "found 5 options, allowed: 2 to 4 options",
        ),
        (
            "BEAT/question/options",
            json!([option("One", false), option("Two", false)]),
            "found no right answer, allowed: one option with \"right\": true",
        ),
        (
            "BEAT/question/options",
            json!([option("One", true), option("Two", true)]),
            "found 2 right answers, allowed: one",
        ),
        ("BEAT/question/reveal/at", json!("29s"), "found 00:29, allowed: not before the question, which is at 00:30"),
        (
            "BEAT/question/reveal/at",
            event("committed", 3),
            "found \"committed\" number 3, allowed: 1 to 2, as often as it happens in the run",
        ),
        ("BEAT/question/reveal/say", json!([]), "found no sentences, allowed: one or two"),
    ] {
        let pointer = pointer.replace("BEAT", "/chapters/0/beats/1");
        assert_eq!(found(&with(&[(&pointer, value)])), [format!("{}: {message}", error_path(&pointer))]);
    }
    // An embedded scenario is validated like a scenario file.
    let senseless = json!({ "strategy": { "key": "none", "verify": "by-key" }, "fault": "lost-ack" });
    let message = found(&with(&[("/chapters/0/beats/0/run", senseless)]));
    assert!(message[0].starts_with("chapters[0].beats[0].run.strategy.verify: found by-key, but"), "{message:?}");
    // These errors are reported at a different path from the changed value.
    let twice = json!([option("One", true), option("two", false), option(" TWO", false)]);
    for (pointer, value, finding) in [
        (
            "/chapters/0/beats/0/run",
            Value::Null,
            "chapters[0].beats[0]: found no run, allowed: a run in the first beat; later beats inherit it",
        ),
        ("/chapters/0/beats/0/say", json!(["", "One."]), "chapters[0].beats[0].say[0]: found no words, allowed: text"),
        (
            "/chapters/0/beats/1/question/options",
            twice,
            "chapters[0].beats[1].question.options[2].text: found a duplicate of option 2, allowed: distinct options",
        ),
    ] {
        assert_eq!(found(&with(&[(pointer, value)])), [finding]);
    }
}

#[test]
fn parse_errors_are_reported_with_their_path() {
    for (pointer, value, finding) in [
        ("/tilte", json!("x"), "tilte: unknown field (did you mean \"title\"?); allowed: title, about, chapters, task"),
        ("/about", Value::Null, "about: missing field"),
        (
            "/chapters/0/beats/0/say",
            Value::Null,
            "chapters[0].beats[0].say: missing field; a page needs a headline or a sentence",
        ),
        (
            "/chapters/0/beats/0/say",
            json!(1),
            "chapters[0].beats[0].say: found 1, allowed: a string, or an array of strings",
        ),
        (
            "/chapters/0/beats/0/at",
            json!("soon"),
            "chapters[0].beats[0].at: found \"soon\", allowed: start, end or a time such as 37s or 00:37, or an event such \
             as {\"event\": \"committed\", \"nth\": 2}",
        ),
        (
            "/chapters/0/beats/0/at",
            json!({ "event": "committed", "nth": 0 }),
            "chapters[0].beats[0].at.nth: found 0, allowed: a whole number from 1 to 10000",
        ),
        (
            "/chapters/0/beats/0/screen",
            json!("summery"),
            "chapters[0].beats[0].screen: found \"summery\" (did you mean \"summary\"?), allowed: run, summary, \
             compare-strategies, compare-faults, text, code or diagram",
        ),
    ] {
        assert_eq!(found(&with(&[(pointer, value)])), [finding]);
    }
    let unknown = found(&with(&[("/chapters/0/beats/0/run/strategy", json!("naive"))]));
    assert!(unknown[0].starts_with("chapters[0].beats[0].run.strategy: found \"naive\", allowed: naive-retry, "));
    let typo = found(&with(&[("/chapters/0/beats/0/at", json!({ "event": "comitted" }))]));
    assert!(typo[0].starts_with(
        "chapters[0].beats[0].at.event: found \"comitted\" (did you mean \"committed\"?), allowed: attempt-started, "
    ));
}

#[test]
fn slides_and_staging_are_checked() {
    let code = |code: Value| json!({ "screen": "code", "code": code });
    let steps = |lines: &[u8]| {
        let steps: Vec<Value> = lines.iter().map(|line| json!({ "line": line, "text": "A step." })).collect();
        json!({ "lines": ["a"], "steps": steps })
    };
    let question = &lesson()["chapters"][0]["beats"][1]["question"];
    for (beat, finding) in [
        (
            json!({ "screen": "text", "bars": vec![json!({ "label": "A", "percent": 1 }); 5] }),
            ".bars: found 5 bars, allowed: at most 4",
        ),
        (json!({ "screen": "text" }), ": found an empty text page, allowed: at least one of title, say, link and bars"),
        (json!({ "screen": "text", "link": " " }), ".link: found no words, allowed: text"),
        (json!({ "screen": "text", "say": vec!["One."; 21] }), ".say: found 21 paragraphs, allowed: at most 20"),
        (
            json!({ "screen": "text", "title": "T", "question": question }),
            ".question: found question on the screen text",
        ),
        (json!({ "say": ["One."], "title": "T" }), ".title: found title on the screen run, allowed: if screen is text"),
        (
            json!({ "screen": "summary", "say": ["One."], "focus": ["agent"] }),
            ".focus: found focus on the screen summary",
        ),
        (json!({ "say": ["One."], "focus": ["leger"] }), ".focus[0]: found \"leger\" (did you mean \"ledger\"?)"),
        (json!({ "say": ["One."], "chat": { "user": "Hi", "agent": "Done" } }), ".chat.records: missing field"),
        (json!({ "headline": " " }), ".headline: found no words, allowed: text"),
        (json!({ "headline": "H", "question": question }), ".headline: found a headline on a question"),
        (
            json!({ "headline": "H", "hide": ["timeline"] }),
            ".hide[0]: found \"timeline\", allowed: agent, in-flight or",
        ),
        (json!({ "screen": "summary", "headline": "H", "hide": ["agent"] }), ".hide: found hide on the screen summary"),
        (json!({ "screen": "text", "title": "T", "model": ["Pay"] }), ".model: found model on the screen text"),
        (json!({ "headline": "H", "model": [""] }), ".model[0]: found no words, allowed: text"),
        (json!({ "headline": "H", "versus": { "fault": "none" } }), ".versus.titles: missing field"),
        (
            json!({ "headline": "H", "versus": { "fault": "none", "titles": ["A", ""] } }),
            ".versus.titles[1]: found no words, allowed: text",
        ),
        (
            json!({ "screen": "summary", "headline": "H", "link": "a.example" }),
            ".link: found link on the screen summary",
        ),
        (json!({ "screen": "diagram" }), ".roles: missing field"),
        (json!({ "screen": "code" }), ".code: missing field"),
        (code(json!("server")), ".code: found \"server\""),
        (code(json!({ "lines": ["", " "] })), ".code.lines: found no code, allowed: at least one line"),
        (code(json!({ "lines": ["a\n".repeat(201)] })), ".code.lines: found 201 lines, allowed: at most 200"),
        (code(json!({ "lines": ["a"], "highlight": [2] })), ".code.highlight[0]: found 2, allowed: a line from 1 to 1"),
        (code(steps(&[2])), ".code.steps[0].line: found 2, allowed: a line from 1 to 1"),
        (code(steps(&[1, 1])), ".code.steps[1].line: found 1 again"),
        (code(steps(&[1; 10])), ".code.steps: found 10 steps, allowed: at most 9"),
        (json!({ "headline": "H", "code": steps(&[1]) }), ".code.steps: found steps on the screen run"),
    ] {
        let found = found(&with(&[("/chapters/0/beats/1", beat)]));
        assert!(matches!(&found[..], [one] if one.starts_with(&format!("chapters[0].beats[1]{finding}"))), "{found:?}");
    }
    let found = found(&with(&[("/chapters/0/advanced", json!(true))]));
    assert!(found[0].starts_with("chapters[0].advanced: found only advanced chapters"), "{found:?}");
}

#[test]
fn a_closing_chapter_may_follow_the_advanced_ones_in_the_file() {
    let chapter = |title: &str, is_advanced: bool| json!({ "title": title, "advanced": is_advanced, "beats": [{ "screen": "text", "headline": title, "title": "T" }] });
    let chapters = json!([chapter("A", false), chapter("C", true), chapter("D", true), chapter("B", false)]);
    let talk = Lesson::from_json(&with(&[("/chapters", chapters)]).to_string()).unwrap();
    assert_eq!((talk.main_chapters, talk.beats.len()), (2, 4));
    for (n, title) in ["A", "B", "C", "D"].into_iter().enumerate() {
        assert_eq!((&*talk.chapters[n].title, talk.beats[n].chapter), (title, n));
        assert_eq!(talk.beats[n].staging.page.headline.as_deref(), Some(title));
    }
}

#[test]
fn lesson_check_rejects_a_mark_that_highlights_nothing_but_the_lesson_opens() {
    let file = std::env::temp_dir().join(format!("retryscope-marks-{}.json", std::process::id()));
    let own = json!({ "strategy": { "name": "mine", "key": "none" }, "fault": "outage" });
    for (screen, [strategy, fault], paths) in [
        ("summary", ["naive-retry", "none"], &[][..]),
        ("summary", ["mine", "outage"], &[]),
        ("summary", ["sdk-retries", "lost-request"], &["mark[0].fault", "mark[0].strategy"]),
        ("run", ["naive-retry", "none"], &["mark"]),
    ] {
        let mark = json!([{ "strategy": strategy, "fault": fault }]);
        let beats = json!([{ "run": own, "screen": screen, "say": ["All runs."], "mark": mark }]);
        let text = with(&[("/chapters/0/beats", beats)]).to_string();
        assert_eq!(check(&text), []);
        let mut found: Vec<String> = ineffective_marks(&text).into_iter().map(|finding| finding.path).collect();
        found.sort();
        assert_eq!(found, paths.iter().map(|path| format!("chapters[0].beats[0].{path}")).collect::<Vec<_>>());
        std::fs::write(&file, text).unwrap();
        let output = support::program().args(["lesson", "check"]).arg(&file).output().unwrap();
        assert_eq!(output.status.code(), Some(i32::from(!paths.is_empty())), "{output:?}");
    }
    std::fs::remove_file(file).unwrap();
}

#[test]
fn the_lessons_task_applies_to_runs_that_name_none() {
    let task = json!({ "id": "t", "tool": "send", "args": {} });
    let own = json!({ "strategy": "naive-retry", "fault": "none", "task": retryscope::model::Task::default() });
    let file = with(&[("/task", task), ("/chapters/0/beats/1/question/reveal/run", own)]);
    let beats = Lesson::from_json(&file.to_string()).unwrap().beats;
    assert!(beats.iter().all(|beat| &*beat.task().tool == "send"));
    assert_eq!(
        &*beats[1].question.as_ref().unwrap().reveal_run.as_ref().unwrap().settings().task.tool,
        "create_charge"
    );
}

#[test]
fn panes_have_their_names_on_screen_and_their_older_names() {
    let file = with(&[("/chapters/0/beats/0/focus", json!(["in-flight", "wire", "timeline", "ladder"]))]);
    let talk = Lesson::from_json(&file.to_string()).unwrap();
    assert_eq!(talk.beats[0].staging.page.focus, [Pane::InFlight, Pane::InFlight, Pane::Timeline, Pane::Timeline]);
}

#[test]
fn all_errors_are_reported_in_file_order() {
    let lesson = with(&[
        ("/title", json!("")),
        ("/chapters/0/beats/0/say", json!(true)),
        ("/chapters/0/beats/1/say", json!([])),
        ("/chapters/0/beats/1/question/options/1/right", json!(false)),
    ]);
    let text = serde_json::to_string_pretty(&lesson).unwrap();
    let findings = check(&text);
    let mut paths: Vec<&str> = findings.iter().map(|finding| &*finding.path).collect();
    assert!(findings.is_sorted_by_key(|finding| finding.at));
    paths.sort_unstable();
    // The second beat inherits an invalid run, so its clock position is not checked.
    let expected =
        ["chapters[0].beats[0].say", "chapters[0].beats[1].question.options", "chapters[0].beats[1].say", "title"];
    assert_eq!(paths, expected);
}

#[test]
fn a_run_with_too_many_events_is_rejected() {
    let strategy = json!({
        "key": "none", "verify": "none", "maxAttempts": 1000, "timeout": "1ms", "backoff": "0s",
        "onRefused": "retry", "onExhausted": "failed",
    });
    let plan: Vec<Value> =
        (1..=100).map(|call| json!({ "call": call, "request": { "copies": 100, "apart": "1s" } })).collect();
    let run = json!({ "strategy": strategy, "fault": plan });
    let found = found(&with(&[("/chapters/0/beats/0/run", run)]));
    assert_eq!(
        found,
        ["chapters[0].beats[0].run: the run has more than 10,000 events; use fewer attempts or fewer copies"]
    );
}

#[test]
fn chapters_and_beats_are_limited() {
    let chapter = &lesson()["chapters"][0];
    let many = |chapters: usize, beats: usize| {
        let beats: Vec<&Value> = std::iter::repeat_n(&chapter["beats"][0], beats).collect();
        let chapter = json!({ "title": "One of many", "beats": beats });
        found(&with(&[("/chapters", json!(vec![chapter; chapters]))]))
    };
    assert_eq!(many(100, 5), Vec::<String>::new());
    assert_eq!(many(101, 1), ["chapters: found 101 chapters, allowed: at most 100"]);
    assert_eq!(many(1, 501), ["chapters: found 501 beats, allowed: at most 500"]);
}

#[test]
fn style_problems_are_warnings_and_the_lesson_still_opens() {
    let long = |words: usize| json!("word ".repeat(words));
    for (pointer, value, message) in [
        ("/title", long(9), "45 columns wide, but only 40 fit"),
        ("/about", long(34), "4 lines of 58 columns, but only 3 fit"),
        ("/chapters", json!(vec![&lesson()["chapters"][0]; 4]), "the right answer is option 2 in 4 of 4"),
        ("/chapters/0/title", long(8), "40 columns wide, but only 34 fit"),
        ("BEAT/say", json!(["One.", "Two.", "Three."]), "3 sentences"),
        ("BEAT/say", json!([long(33), long(3)]), "4 lines of 58 columns"),
        ("BEAT/say", json!(["w".repeat(59)]), "is wider than 58 columns"),
        ("BEAT/note", long(34), "4 lines of 58 columns"),
        ("BEAT/question/ask", long(23), "3 lines of 56 columns, but only 2 fit"),
        ("BEAT/question/options/0/text", long(11), "55 columns wide, but only 50 fit"),
        ("BEAT/question/options/0/why", long(23), "3 lines of 56 columns"),
    ] {
        let pointer = pointer.replace("BEAT", "/chapters/0/beats/1");
        let text = with(&[(&pointer, value)]).to_string();
        assert_eq!(check(&text), [], "{pointer}");
        let [warning] = &warnings(&text)[..] else { panic!("expected one warning for {pointer}") };
        assert_eq!(warning.path, error_path(&pointer));
        assert!(warning.message.contains(message) && warning.at.is_some(), "{warning}");
    }
}

#[test]
fn the_reworded_retry_suits_the_argument() {
    for (noun, args, expected) in [
        ("VM", json!({ "image": "debian", "name": "gpu-worker" }), ["description", "VM for gpu-worker"]),
        ("support ticket", json!({ "title": "Printer is jammed" }), ["title", "Jammed printer"]),
        ("ticket", json!({ "title": "VPN in Oslo is broken" }), ["title", "Broken VPN in Oslo"]),
        ("ticket", json!({ "summary": "Cannot log in" }), ["summary", "Unable to log in"]),
        ("invite", json!({ "title": "Q3 review", "start": "4 March at 10:00" }), ["title", "Invite: Q3 review"]),
        ("e-mail", json!({ "subject": "Invoice for March" }), ["subject", "March invoice"]),
        ("e-mail", json!({ "subject": "Dr. Lee's visit" }), ["subject", "Regarding: Dr. Lee's visit"]),
        ("SMS", json!({ "messageBody": "Code 4821" }), ["messageBody", "Hello! Code 4821"]),
        ("SMS", json!({ "text": "Dear, customer" }), ["text", "Greetings, customer"]),
        ("SMS", json!({ "text": "We are late. Sorry." }), ["text", "Sorry. We are late."]),
        ("row", json!({ "name": "Dana Lee", "sql": "insert into t values (1)" }), ["description", "Row for Dana Lee"]),
        ("ping", json!({}), ["description", "Requested ping"]),
    ] {
        let effect = json!({ "noun": noun, "plural": noun, "verb": "makes", "done": "made" });
        let task = serde_json::from_value(json!({ "id": "a", "tool": "b", "args": args, "effect": effect })).unwrap();
        assert_eq!(super::lesson::adapted::reworded_name_and_value(&task), expected);
    }
}

#[test]
fn a_stop_must_name_one_point_that_its_page_reaches() {
    let event = |name: &str| json!({ "event": name });
    let versus = json!({ "fault": "none", "titles": ["One", "Two"] });
    for (mut beat, error) in [
        (json!({ "stop": { "say": "Now." } }), "stop: found neither at nor before"),
        (json!({ "stop": { "at": "1s", "before": event("paused"), "say": "Now." } }), "stop: found both"),
        (json!({ "stop": { "at": "1s", "say": " " } }), "stop.say: found no words"),
        (
            json!({ "stop": { "at": event("reported"), "say": "Now." } }),
            "stop.at: found a stop at 00:35, allowed: up to 00:30",
        ),
        (
            json!({ "stop": { "before": event("person-decides"), "say": "Now." } }),
            "stop.before: found \"person-decides\", which never",
        ),
        (
            json!({ "stop": { "before": event("paused"), "say": "Now." }, "versus": versus }),
            "stop.before: found before on a page with versus",
        ),
        (
            json!({ "stop": { "at": "1s", "say": "Now." }, "hide": ["agent", "wire", "ledger"] }),
            "stop: found a stop on a page without a diagram",
        ),
        (
            json!({ "stop": { "at": "1s", "say": "Now." }, "screen": "summary" }),
            "stop: found a stop that a summary cannot have",
        ),
        (json!({ "stop": { "at": "1s", "say": "Now." }, "screen": "text" }), "stop: found stop on the screen text"),
        (json!({ "setup": "Watch.", "screen": "compare-faults" }), "setup: found setup on the screen compare-faults"),
        (json!({ "setup": "" }), "setup: found no words"),
        (json!({ "lanes": true, "screen": "summary" }), "lanes: found lanes on the screen summary"),
    ] {
        beat["at"] = json!("30s");
        beat["say"] = json!(["One."]);
        let errors = found(&with(&[("/chapters/0/beats/1", beat)]));
        assert!(errors.len() == 1 && errors[0].starts_with(&format!("chapters[0].beats[1].{error}")), "{errors:?}");
    }

    let in_answer = json!({ "at": event("reported"), "say": "Now." });
    assert_eq!(found(&with(&[("/chapters/0/beats/1/question/reveal/stop", in_answer)])), [] as [String; 0]);
}
