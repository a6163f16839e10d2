//! The built-in lesson: its statements are true of the runs that it shows.

pub(crate) mod adapted;
mod authoring;

use std::collections::BTreeSet;

use regex_lite::Regex;
use retryscope::model::key::intent_key;
use retryscope::model::spec::RunSpec;
use retryscope::model::{Fault, Scenario, Strategy, Task, Text, Time};
use retryscope::search::study::study;
use retryscope::sim::simulate;
use retryscope::trace::story::sentence;
use retryscope::trace::{Belief, Report, Snapshot, Tally, Trace, Verdict};
use retryscope_core::lesson::Code;
use retryscope_core::lesson::check::ineffective_marks;
use retryscope_core::lesson::staging::Bar;
use retryscope_core::lesson::{
    Lesson, MarkedRun, ResolvedBeat, Slide, Staging, View, full_text, paragraph, quizzes, warnings,
};
use retryscope_core::recipe;
use serde_json::json;

use crate::support::main_lesson;

const TEMPLATE: &str = include_str!("../../../src/core/assets/lesson.json");

fn beats() -> Vec<(ResolvedBeat, Trace)> {
    Lesson::built_in().beats.into_iter().map(|beat| (beat.clone(), beat.run.simulate().unwrap())).collect()
}

/// The headline and the sentences of a page.
fn page_text(staging: &Staging, say: &[Text]) -> String {
    paragraph(&[staging.headline.as_slice(), say].concat())
}

/// The text of each beat of a talk, with that of its answer.
fn beat_texts(talk: &Lesson) -> Vec<String> {
    let beats = talk.beats.iter().map(|beat| {
        let staging = &beat.staging;
        let answer = beat.question.as_ref().map(|question| page_text(&staging.answer, &question.reveal_say));
        format!("{} {}", page_text(&staging.page, &beat.say), answer.unwrap_or_default())
    });
    beats.collect()
}

#[test]
fn every_standard_strategy_and_fault_appears() {
    let beats = beats();
    for name in ["naive-retry", "verify-then-retry", "new-key-per-attempt", "pinned-key"] {
        assert!(beats.iter().any(|(beat, _)| *beat.run.settings().strategy.name == *name), "{name}");
    }
    for fault in Fault::presets() {
        assert!(beats.iter().any(|(beat, _)| beat.run.settings().fault == fault), "{}", fault.name);
    }
    for screen in [View::Run, View::Summary] {
        assert!(beats.iter().any(|(beat, _)| beat.screen == screen), "{screen:?}");
    }
    assert!(beats.iter().all(|(beat, _)| beat.note.is_some()));
}

#[test]
fn the_lesson_names_each_strategy_and_fault_before_its_summary() {
    for talk in [Lesson::built_in(), Lesson::built_in().short()] {
        let beats = &talk.beats;
        let main = beats.iter().take_while(|beat| beat.chapter < talk.main_chapters).count();
        assert_eq!(beats[main - 1].screen, View::Summary);
        let text = beat_texts(&talk)[..main - 1].join(" ");
        let strategies = Strategy::presets().map(|strategy| retryscope_core::trace::names::strategy_title(&strategy));
        let faults = Fault::presets().into_iter().skip(1).map(|fault| fault.name.to_string());
        for term in strategies.into_iter().chain(faults).chain(["idempotency key".to_owned()]) {
            assert!(text.contains(&term), "{term}");
        }
    }
}

#[test]
fn each_page_has_a_headline_and_at_most_two_more_lines() {
    let talk = Lesson::built_in();
    for beat in &talk.beats {
        let staging = &beat.staging;
        let (staging, say) = match &beat.question {
            Some(question) => (&staging.answer, &question.reveal_say),
            None => (&staging.page, &beat.say),
        };
        assert!(staging.headline.is_some() && say.len() <= 2, "{}", beat.title);
    }
}

#[test]
fn each_page_that_plays_has_a_setup_that_names_no_result() {
    let result = Regex::new(r"(?i)duplicate|twice|replay|refuse|harmless|two charges|second charge").unwrap();
    for staging in
        Lesson::built_in().beats.iter().map(|beat| &beat.staging).filter(|staging| staging.page.slide.is_none())
    {
        let sentence = staging.page.headline_while_playing.as_ref().unwrap_or_else(|| panic!("{staging:?}"));
        assert!(!result.is_match(sentence), "{sentence}");
        assert!(staging.page.stop.as_ref().is_none_or(|stop| !result.is_match(&stop.headline)), "{staging:?}");
    }
}

#[test]
fn the_talk_has_ten_stops_and_no_run_shares_its_page_with_code_or_a_progress_bar() {
    let talk = Lesson::built_in();
    let pages: Vec<&Staging> = talk.beats.iter().flat_map(|beat| [&beat.staging.page, &beat.staging.answer]).collect();
    assert_eq!(pages.iter().copied().filter_map(|page| page.stop.as_ref()).count(), 10);
    for page in pages {
        assert!(!page.has_progress_bar && page.code.is_some() == (page.slide == Some(Slide::Code)), "{page:?}");
    }
}

#[test]
fn the_shipped_lessons_have_no_style_warnings() {
    let effect = json!({ "noun": "VM", "plural": "VMs", "verb": "creates", "done": "created" });
    let vm = json!({ "id": "job-7", "tool": "create_vm", "args": { "name": "gpu-worker" }, "effect": effect });
    let vm: Task = serde_json::from_value(vm).unwrap();
    for text in [
        TEMPLATE,
        &full_text(&Task::default()),
        &full_text(&Scenario::from_json(include_str!("../../../assets/scenario-email.json")).unwrap().task),
        &full_text(&vm),
        quizzes()[0],
        quizzes()[1],
        retryscope_core::lesson::starter(),
    ] {
        assert_eq!((warnings(text), ineffective_marks(text)), (vec![], vec![]));
    }
}

#[test]
fn no_beat_gives_away_a_later_question() {
    let beats = beats();
    for (n, (beat, _)) in beats.iter().enumerate() {
        let asked = beats[n..].iter().any(|(later, _)| later.run == beat.run && later.question.is_some());
        assert!(!asked || beat.hidden, "{:?}", beat.say);
    }
}

#[test]
fn numbers_in_the_text_match_the_run() {
    let mut quotes = 0;
    for (beat, trace) in beats().into_iter().filter(|(beat, _)| beat.staging.page.slide.is_none()) {
        let staging = &beat.staging;
        let mut check = |trace: &Trace, at: Time, text: &str| {
            let narrative = narrative(trace, at);
            // The name of the hash function is no number.
            let text = &text.replace("sha256", "hash");
            let next = words(text).skip(1).chain([""]);
            for (word, next) in words(text).zip(next).filter(|(word, _)| word.contains(|c: char| c.is_ascii_digit())) {
                let shown_screens = words(&narrative)
                    .zip(words(&narrative).skip(1))
                    .any(|two| two.0 == word && (next != "s" || two.1 == "s"));
                let mut keys = trace.ledger().iter().filter_map(|charge| charge.key);
                let is_suffix_of_key = word.starts_with('-') && keys.any(|key| trace.key_text(key).ends_with(word));
                assert!(shown_screens || is_suffix_of_key, "at {at}: {word} in {text:?}");
                quotes += 1;
            }
        };
        // A question may state a future fact that is needed to answer it.
        let known_at = beat.question.as_ref().map_or(beat.at, |question| question.reveal_at);
        check(&trace, known_at, &page_text(&staging.page, &beat.say));
        if let Some(question) = &beat.question {
            let own = question.reveal_run.as_ref().map(|run| run.simulate().unwrap());
            let revealed = own.as_ref().unwrap_or(&trace);
            check(&trace, beat.at, &question.ask);
            check(revealed, question.reveal_at, &page_text(&staging.answer, &question.reveal_say));
            question.options.iter().for_each(|option| check(revealed, question.reveal_at, &option.why));
            question.options.iter().for_each(|option| check(revealed, question.reveal_at, &option.text));
        }
    }
    assert!(quotes > 10, "only {quotes} quotes were found");
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| c.is_whitespace() || ",.;?()`".contains(c))
        .map(|word| word.trim_matches(':'))
        .filter(|word| !word.is_empty())
}

/// The description of a run, its events up to `at`, and the totals of the summary.
fn narrative(trace: &Trace, at: Time) -> String {
    let Scenario { strategy, fault, contract, network, .. } = trace.scenario();
    let events = trace.during(Time::ZERO, at).iter().map(|event| format!("{} {}", event.at, sentence(trace, event)));
    let runs = Scenario::presets().count();
    let duplicates = duplicates().count();
    [strategy.describe(), fault.plan.describe(), contract.describe(), network.latency.human()]
        .into_iter()
        .chain(events)
        .chain([format!("{duplicates} of {runs} runs")])
        .chain(trace.scenario().tasks().iter().map(|task| format!("{} is a task", task.id)))
        .chain(trace.scenario().task.args.map().iter().map(|(name, value)| format!("{name}={value}")))
        .collect::<Vec<_>>()
        .join(" ")
}

fn duplicates() -> impl Iterator<Item = Trace> {
    let traces = Scenario::presets().map(|scenario| simulate(&scenario).unwrap());
    traces.filter(|trace| trace.tally().verdict() == Verdict::Duplicate)
}

#[test]
fn the_right_answers_agree_with_the_simulator() {
    type Truth = fn(&Snapshot, &Snapshot, &Tally) -> bool;
    let is_duplicated: Truth = |asked, shown, _| asked.ledger.len() == 1 && shown.is_duplicate();
    // For each question, a word that only the right option has, and the fact that makes it right.
    let truths: [(&str, Truth); 5] = [
        ("cannot tell", |asked, _, _| asked.ledger.len() == 1 && asked.belief() == Belief::Unknown),
        ("second", is_duplicated),
        ("second", |_, shown, _| shown.is_duplicate() && shown.ledger[0].key != shown.ledger[1].key),
        ("unknown", |_, _, end| matches!(end.report(), Some((_, Report::UnknownEscalate)))),
        ("second", is_duplicated),
    ];
    let asked: Vec<_> = beats().into_iter().filter(|(beat, _)| beat.question.is_some()).collect();
    assert_eq!(asked.len(), truths.len());
    for ((beat, trace), (answer, truth)) in asked.iter().zip(truths) {
        let question = beat.question.as_ref().unwrap();
        for option in &question.options {
            assert_eq!(option.text.to_lowercase().contains(answer), option.right, "{}", option.text);
        }
        let own = question.reveal_run.as_ref().map(|run| run.simulate().unwrap());
        let revealed = own.as_ref().unwrap_or(trace);
        let shown = Snapshot::at(revealed, question.reveal_at);
        assert!(truth(&Snapshot::at(trace, beat.at), &shown, &revealed.tally()), "{}", question.ask);
    }
}

#[test]
fn the_questions_are_distinct_and_no_answer_or_position_is_usually_right() {
    let asked: Vec<_> = main_lesson().beats.into_iter().filter_map(|beat| beat.question).collect();
    let asks: BTreeSet<String> = asked.iter().map(|question| question.ask.to_string()).collect();
    assert_eq!(asks.len(), asked.len());
    let predicts_duplicate = asked.iter().filter(|question| question.options[question.right].text.contains("second"));
    assert!(2 * predicts_duplicate.count() <= asked.len());
    for position in 0..3 {
        assert!(2 * asked.iter().filter(|question| question.right == position).count() <= asked.len(), "{position}");
    }
}

#[test]
fn the_summary_marks_the_runs_with_the_pinned_key() {
    let marked: Vec<_> = beats().into_iter().filter(|(beat, _)| !beat.mark.is_empty()).collect();
    let charges = |beat: &ResolvedBeat| -> Vec<u32> {
        let run = |run: &MarkedRun| {
            let file = json!({ "strategy": run.strategy, "fault": run.fault });
            RunSpec::from_json(&file.to_string()).unwrap().simulate().unwrap().tally().charges
        };
        beat.mark.iter().map(run).collect()
    };
    let counts: Vec<Vec<u32>> = marked.iter().map(|(beat, _)| charges(beat)).collect();
    assert_eq!(counts, [[1; 4]]);
}

#[test]
fn the_study_page_has_the_figures_of_its_source_and_the_guide_has_the_earlier_ones() {
    let talk = Lesson::built_in();
    let page = talk.beats.iter().find_map(|beat| match &beat.staging.page.slide {
        Some(Slide::Text { link: Some(link), .. }) => Some((beat, beat.staging.page.bars.as_slice(), link)),
        _ => None,
    });
    let (beat, bars, link) = page.unwrap();
    assert!(include_str!("../../../src/core/search/study.rs").contains(&format!("<{link}>")), "{link}");

    let part = study().into_iter().find(|part| part.measured.contains("keys were offered")).unwrap();
    let (version_1, repository): (Vec<f64>, Vec<f64>) = part.lines.iter().filter_map(|line| line.measured).unzip();
    let shown: Vec<String> = bars.iter().map(Bar::value_text).collect();
    assert_eq!(shown, repository.iter().map(|percent| format!("{percent}%")).collect::<Vec<_>>());
    // The page and the reference both give the paper's first figures, and why they changed.
    let said = paragraph(&beat.say);
    assert!(
        said.contains("withdrew") && version_1.iter().all(|percent| said.contains(&format!(" {percent}%"))),
        "{said}"
    );
    let reference = include_str!("../../../docs/reference/explore.md");
    assert!(version_1.iter().all(|percent| reference.contains(&format!(" {percent}%"))), "{version_1:?}");
}

#[test]
fn the_incident_is_a_duplicate_after_a_timeout_and_says_that_it_is_simulated() {
    let talk = Lesson::built_in();
    let beat = talk.beats.iter().find(|beat| beat.staging.page.source.is_some()).unwrap();
    let trace = beat.run.simulate().unwrap();
    assert!(Snapshot::at(&trace, beat.at).is_duplicate() && narrative(&trace, beat.at).contains("time"));
    assert!(paragraph(&beat.say).contains("simulation"));
}

#[test]
fn both_lengths_have_one_page_with_the_recipe() {
    for talk in [Lesson::built_in(), Lesson::built_in().short()] {
        let main = talk.beats.iter().filter(|beat| beat.chapter < talk.main_chapters);
        let codes = main.filter_map(|beat| beat.staging.page.code.as_ref());
        let named_steps = codes.flat_map(Code::steps).filter(|step| step.verb.is_some());
        let texts: Vec<String> = named_steps.map(|step| step.sentence().to_string()).collect();
        assert_eq!(texts[0], "Name the operation with an ID from your own data: invoice-7.");
        assert_eq!(texts[1..], recipe::STEPS[1..]);
    }
}

/// Every word that a beat shows to the audience or to the speaker, in lower case.
fn all_words(talk: &Lesson) -> Vec<String> {
    let fields =
        |beat: &ResolvedBeat| format!("{:?}", (&beat.say, &beat.note, &beat.question, &beat.staging, &beat.run));
    talk.beats.iter().map(|beat| fields(beat).to_lowercase()).collect()
}

/// A page introduces a term by putting it in backticks.
#[test]
fn the_short_lesson_introduces_every_term_before_it_uses_it() {
    let terms = |talk: &Lesson| -> BTreeSet<String> {
        let text = beat_texts(talk).join(" ").to_lowercase();
        text.split('`').skip(1).step_by(2).map(|term| term.trim_end_matches('s').to_owned()).collect()
    };
    let short = Lesson::built_in().short();
    let skipped = &terms(&Lesson::built_in()) - &terms(&short);
    assert_eq!(skipped, BTreeSet::new());
    let pages = all_words(&short);
    for term in ["hashed key", "operation id", "pinned key"] {
        let first_use = pages.iter().find(|page| page.contains(term)).unwrap();
        assert!(first_use.contains(&format!("`{term}`")), "{first_use}");
    }
}

/// A speaker adds pages, and `--short` skips some.
#[test]
fn no_text_refers_to_another_page() {
    let reference = Regex::new(r"\b(pages?|chapters?) \d|(next|previous|later|earlier) (\w+ )?(page|chapter)").unwrap();
    for page in all_words(&Lesson::built_in()) {
        assert!(!reference.is_match(&page), "{page}");
    }
}

#[test]
fn feedback_makes_sense_on_a_phone_which_has_no_picture() {
    let reference = Regex::new(r"(?i)\b(below|above|column|pane|picture|row|screen|shown?s?|runs?|here)\b").unwrap();
    let lessons = [Lesson::built_in()].into_iter().chain(quizzes().map(|text| Lesson::from_json(text).unwrap()));
    let questions = lessons.flat_map(|lesson| lesson.beats).filter_map(|beat| beat.question);
    for option in questions.flat_map(|question| question.options) {
        assert!(!reference.is_match(&option.why), "{}", option.why);
    }
}

#[test]
fn the_template_opens_as_the_built_in_lesson_and_its_errors_have_its_line_numbers() {
    assert_eq!(Lesson::from_json(TEMPLATE).unwrap(), Lesson::built_in());
    for (right, wrong, message) in
        [("\"55s\",", "\"soon\",", "found \"soon\""), ("{{nouns}}", "{{nuons}}", "placeholder")]
    {
        let line = TEMPLATE.lines().position(|line| line.contains(right)).unwrap() + 1;
        let error = Lesson::from_json(&TEMPLATE.replacen(right, wrong, 1)).unwrap_err().to_string();
        assert!(error.contains(message) && error.contains(&format!("(line {line},")), "{error}");
    }
}

/// The number of effects in each run, except for the prepared answers that some tasks lack.
fn effects(talk: &Lesson) -> Vec<u32> {
    let mut effects = Vec::new();
    for beat in &talk.beats {
        let staging = &beat.staging;
        let text = page_text(&staging.page, &beat.say);
        if staging.page.slide.is_none() && !text.contains("has changed, so") && !text.contains("in one transaction") {
            effects.push(beat.run.simulate().unwrap().tally().charges);
        }
    }
    effects
}

#[test]
fn the_story_is_true_of_any_task() {
    let expected = effects(&Lesson::built_in());
    let effect = |word: &str| json!({ "noun": word, "plural": word, "verb": word, "done": word });
    for task in [
        json!({ "id": "a", "tool": "ping", "args": {} }),
        json!({ "id": "b", "tool": "refund", "args": { "customer": "Big Corp", "amountCents": 1 }, "effect": effect("refund") }),
        json!({ "id": "c", "tool": "pay", "args": { "customer": "", "amountCents": 5, "description": 7 } }),
        json!({ "id": "{{id 1}}", "tool": "\"`\\", "args": { "{{task}}": "a \"{{noun}}\"\n\u{1b}" }, "effect": effect("{{x}}\"") }),
        json!({ "id": "x".repeat(200), "tool": "y".repeat(200), "args": { "z".repeat(300): "漢 ".repeat(5_000) } }),
        json!({ "id": "d", "tool": "post", "args": { "to": ["a", { "b": null }], "ratio": 0.1 } }),
    ] {
        let task: Task = serde_json::from_value(task).unwrap();
        let adapted = Lesson::from_json(&full_text(&task)).unwrap_or_else(|errors| panic!("{task:?}: {errors}"));
        assert_eq!(effects(&adapted), expected, "{task:?}");
        assert_eq!(*adapted.beats[0].task(), task);
        // A real incident keeps its own task.
        let mut runs = adapted.beats.iter().filter(|beat| beat.staging.page.source.is_none());
        assert!(runs.all(|beat| beat.task().tool == task.tool));
    }
}

#[test]
fn the_short_lesson_omits_only_the_extra_chapters() {
    let lesson = main_lesson();
    let remaining = |beat: &ResolvedBeat| !lesson.chapters[beat.chapter].extra;
    let all = lesson.beats.clone();
    let shown =
        |beats: Vec<ResolvedBeat>| beats.into_iter().map(|beat| (beat.run, beat.at, beat.say)).collect::<Vec<_>>();
    let short = lesson.clone().short().beats;
    assert!(short.len() < all.len());
    assert_eq!(shown(short), shown(all.into_iter().filter(remaining).collect()));
}

#[test]
fn the_short_lesson_has_at_most_20_pages_and_three_votes() {
    let short = main_lesson().short();
    let votes = short.beats.iter().filter(|beat| beat.question.is_some()).count();
    assert!(votes <= 3 && short.beats.len() + votes <= 20, "{} beats, {votes} votes", short.beats.len());
}

#[test]
fn the_key_is_pinned_only_after_the_hash_has_failed_and_never_fails_from_then_on() {
    let pin = Regex::new(r"\bpin").unwrap();
    for talk in [Lesson::built_in(), Lesson::built_in().short()] {
        let beats: Vec<_> = talk.beats.iter().filter(|beat| beat.chapter < talk.main_chapters).collect();
        let is_duplicate = |beat: &ResolvedBeat| beat.run.simulate().unwrap().verdict() == Verdict::Duplicate;
        let first_pin = all_words(&talk).iter().position(|page| pin.is_match(page)).unwrap();
        let (before, after) = beats.split_at(first_pin);
        let mut hashed = before.iter().filter(|beat| beat.run.settings().strategy.title() == "hashed key");
        assert!(!is_duplicate(hashed.next().unwrap()), "the hash works at first");
        assert!(is_duplicate(hashed.next().unwrap()), "the hash fails after a rewording");
        assert!(before.iter().all(|beat| !beat.run.settings().strategy.name.contains("pinned")));
        assert!(after.iter().filter(|beat| beat.screen == View::Run).all(|beat| !is_duplicate(beat)));
    }
}

#[test]
fn every_answer_has_its_own_note_and_every_advanced_chapter_is_a_question() {
    let talk = Lesson::built_in();
    for beat in talk.beats.iter().filter(|beat| beat.question.is_some()) {
        assert!(
            beat.staging.answer_note.as_ref().is_some_and(|note| Some(note) != beat.note.as_ref()),
            "{}",
            beat.title
        );
    }
    let questions = &talk.chapters[talk.main_chapters..];
    assert_eq!(&*questions[8].title, "What is an intent key?", "the key 9 opens it");
    assert!(questions.iter().all(|chapter| chapter.title.ends_with('?')));
}

#[test]
fn arguments_keep_the_order_of_their_file_without_changing_a_key_or_the_json() {
    let scenario = |args: &str| {
        let task = format!(r#"{{ "id": "case-09", "tool": "create_ticket", "args": {args} }}"#);
        Scenario::from_json(&format!(r#"{{ "task": {task}, "strategy": "naive-retry", "fault": "none" }}"#)).unwrap()
    };
    let written = scenario(r#"{ "subject": "No login", "requester": "dana", "queue": "it", "priority": "high" }"#);
    let sorted = scenario(r#"{ "priority": "high", "queue": "it", "requester": "dana", "subject": "No login" }"#);
    let key = |task: &Task| intent_key(&task.id, &task.tool, &task.args.to_value());
    assert_eq!((&written, key(&written.task)), (&sorted, key(&sorted.task)));
    assert_eq!(serde_json::to_string(&written).unwrap(), serde_json::to_string(&sorted).unwrap());

    let talk = Lesson::from_json(&full_text(&written.task)).unwrap();
    let tasks = talk.beats.iter().flat_map(|beat| beat.run.settings().tasks());
    for task in tasks.filter(|task| task.tool == written.task.tool) {
        assert_eq!(task.effect().argument_texts(&task.args), ["No login", "dana", "it"]);
        assert!(["case-09", "case-10"].contains(&&*task.id), "{}", task.id);
    }
    let request = &talk.beats[0].staging.page.chat.as_ref().unwrap().user;
    assert!(request.ends_with("for case-09: No login, dana, queue it"), "{request}");
    assert!(all_words(&talk).iter().any(|page| page.contains("an id from your own data: case-09")));
}
