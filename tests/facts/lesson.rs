//! The built-in lesson: it passes its check, and what it says is true in the runs that it shows.

use std::collections::BTreeSet;

use retryscope::lesson::{Lesson, MarkedRun, ResolvedBeat, ResolvedQuestion, View, paragraph};
use retryscope::model::{Fault, Scenario, Strategy, Time};
use retryscope::sim::simulate;
use retryscope::trace::story::sentence;
use retryscope::trace::{Belief, Report, Snapshot, Tally, Trace, Verdict};

fn beats() -> Vec<(ResolvedBeat, Trace)> {
    Lesson::built_in().beats.into_iter().map(|beat| (beat.clone(), simulate(&beat.scenario).unwrap())).collect()
}

#[test]
fn every_strategy_every_fault_and_every_screen_has_its_turn() {
    let beats = beats();
    for strategy in Strategy::presets() {
        assert!(beats.iter().any(|(beat, _)| beat.scenario.strategy == strategy), "{}", strategy.name);
    }
    for fault in Fault::presets() {
        assert!(beats.iter().any(|(beat, _)| beat.scenario.fault == fault), "{}", fault.name);
    }
    for screen in [View::Run, View::Summary, View::CompareStrategies, View::CompareFaults] {
        assert!(beats.iter().any(|(beat, _)| beat.screen == screen), "{screen:?}");
    }
    assert!(beats.iter().all(|(beat, _)| beat.note.is_some()));
}

#[test]
fn every_clock_stands_where_something_happens() {
    for (beat, trace) in beats() {
        let place = &beat.say;
        let happens = |trace: &Trace, at: Time| trace.events().iter().any(|event| event.at == at);
        assert!(happens(&trace, beat.at), "{place:?} at {}", beat.at);
        if let Some(question) = beat.question {
            let revealed = question.reveal_run.map_or(trace, |scenario| simulate(&scenario).unwrap());
            assert!(happens(&revealed, question.reveal_at), "{place:?} at {}", question.reveal_at);
        }
    }
}

#[test]
fn no_beat_shows_the_answer_to_a_later_question_about_its_run() {
    let beats = beats();
    for (n, (beat, _)) in beats.iter().enumerate() {
        let asked = beats[n..].iter().any(|(later, _)| later.scenario == beat.scenario && later.question.is_some());
        assert!(!asked || beat.hidden, "{:?}", beat.say);
    }
}

/// Whatever a text says by a number has been told of the run by the time that the clock stands at.
#[test]
fn what_the_texts_quote_is_on_the_screen() {
    let mut quotes = 0;
    for (beat, trace) in beats() {
        let mut by = |trace: &Trace, at: Time, text: &str| {
            let told = told(trace, at);
            let next = words(text).skip(1).chain([""]);
            for (word, next) in words(text).zip(next).filter(|(word, _)| word.contains(|c: char| c.is_ascii_digit())) {
                let seen =
                    words(&told).zip(words(&told).skip(1)).any(|two| two.0 == word && (next != "s" || two.1 == "s"));
                assert!(seen, "at {at}: {word} in {text:?}");
                quotes += 1;
            }
        };
        by(&trace, beat.at, &paragraph(&beat.say));
        if let Some(question) = &beat.question {
            let own = question.reveal_run.as_ref().map(|scenario| simulate(scenario).unwrap());
            let revealed = own.as_ref().unwrap_or(&trace);
            by(&trace, beat.at, &question.ask);
            by(revealed, question.reveal_at, &paragraph(&question.reveal_say));
            question.options.iter().for_each(|option| by(revealed, question.reveal_at, &option.why));
            question.options.iter().for_each(|option| by(revealed, question.reveal_at, &option.text));
        }
    }
    assert!(quotes > 50, "only {quotes} quotes were found");
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| c.is_whitespace() || ",.;?()".contains(c))
        .map(|word| word.trim_matches(':'))
        .filter(|word| !word.is_empty())
}

/// What is told of a run up to an instant: its parts, what happened and when, and what the summary counts.
fn told(trace: &Trace, at: Time) -> String {
    let Scenario { strategy, fault, contract, network, .. } = trace.scenario();
    let events = trace.during(Time::ZERO, at).iter().map(|event| format!("{} {}", event.at, sentence(trace, event)));
    let runs = Scenario::presets().count();
    let duplicates = duplicates().count();
    [strategy.describe(), fault.plan.describe(), contract.describe(), network.latency.human()]
        .into_iter()
        .chain(events)
        .chain([format!("{duplicates} of {runs} runs")])
        .collect::<Vec<_>>()
        .join(" ")
}

fn duplicates() -> impl Iterator<Item = Trace> {
    let traces = Scenario::presets().map(|scenario| simulate(&scenario).unwrap());
    traces.filter(|trace| trace.tally().verdict() == Verdict::Duplicate)
}

/// The right answers, in the order in which they are asked for, and what makes them right: the world at the question and at
/// its answer, and how the run ends.
#[test]
fn the_right_answers_are_right() {
    type Truth = fn(&Snapshot, &Snapshot, &Tally) -> bool;
    let truths: [(&str, Truth); 9] = [
        ("The service, and nobody else", |asked, shown, _| {
            asked.ledger.len() == 1 && asked.belief() == Belief::Waiting && shown.belief() == Belief::Unknown
        }),
        ("One: only request #2 arrives", |_, shown, end| shown.ledger.len() == 1 && end.charges == 1),
        ("One charge, and the agent reports completed", |asked, _, end| {
            asked.ledger[0].at == Time::from_ms(2_000)
                && end.charges == 1
                && matches!(end.report(), Some((_, Report::Completed)))
        }),
        ("It makes a second charge, whenever it arrives", |asked, shown, end| {
            asked.ledger.len() == 1 && shown.ledger.len() == 2 && end.charges == 2
        }),
        ("The answer to attempt 1", |asked, shown, _| asked.ledger.len() == 1 && shown.ledger.len() == 2),
        ("Yes, and the agent would see just the same", |asked, shown, end| {
            let says_completed = matches!(end.report(), Some((_, Report::Completed)));
            asked.belief() == shown.belief() && shown.ledger.len() == 2 && end.charges == 2 && says_completed
        }),
        ("Answer with ch_1 and charge nothing", |_, shown, end| shown.ledger.len() == 1 && end.charges == 1),
        ("No trace of its key", |asked, shown, _| asked.ledger.len() == 1 && shown.ledger.len() == 2),
        ("unknown: escalate", |_, _, end| matches!(end.report(), Some((_, Report::UnknownEscalate)))),
    ];
    let asked: Vec<_> = beats().into_iter().filter(|(beat, _)| beat.question.is_some()).collect();
    assert_eq!(asked.len(), truths.len());
    for ((beat, trace), (answer, truth)) in asked.iter().zip(truths) {
        let question = beat.question.as_ref().unwrap();
        assert_eq!(&*question.options[question.right].text, answer);
        let own = question.reveal_run.as_ref().map(|scenario| simulate(scenario).unwrap());
        let revealed = own.as_ref().unwrap_or(trace);
        let shown = Snapshot::at(revealed, question.reveal_at);
        assert!(truth(&Snapshot::at(trace, beat.at), &shown, &revealed.tally()), "{answer}");
    }
}

/// A question asks for what must be understood: most right answers are not the worst that can happen, and each wrong one
/// has a reply and a place where it is seen.
#[test]
fn the_questions_need_understanding() {
    let asked: Vec<ResolvedQuestion> = beats().into_iter().filter_map(|(beat, _)| beat.question).collect();
    let asks: BTreeSet<String> = asked.iter().map(|question| question.ask.to_string()).collect();
    assert_eq!(asks.len(), asked.len(), "each question is another one");
    for question in &asked {
        for option in &question.options {
            assert!(option.see.is_some(), "{}: {}", question.ask, option.text);
        }
    }
    let harms = ["It makes a second", "Yes", "No trace"];
    let is_harm =
        |question: &&ResolvedQuestion| harms.iter().any(|harm| question.options[question.right].text.starts_with(harm));
    let harmful = asked.iter().filter(is_harm).count();
    assert!(harmful * 2 <= asked.len(), "{harmful} of {}", asked.len());
}

/// What the marked cells have in common is what the sentences say of them.
#[test]
fn the_marks_are_where_the_sentences_point() {
    let marked: Vec<_> = beats().into_iter().filter(|(beat, _)| !beat.mark.is_empty()).collect();
    let charges = |beat: &ResolvedBeat| -> Vec<u32> {
        let run = |run: &MarkedRun| {
            let scenario = Scenario::new(Strategy::preset(&run.strategy).unwrap(), Fault::preset(&run.fault).unwrap());
            simulate(&scenario).unwrap().tally().charges
        };
        beat.mark.iter().map(run).collect()
    };
    let counts: Vec<Vec<u32>> = marked.iter().map(|(beat, _)| charges(beat)).collect();
    assert_eq!(counts, [vec![2; 7], vec![2, 2, 1, 1, 1, 1]]);
}

/// A short lesson is the same without its extra chapters, and shows the same runs; it fits a talk of 15 minutes.
#[test]
fn a_short_lesson_leaves_the_extra_chapters_out() {
    let lesson = Lesson::built_in();
    let kept = |beat: &ResolvedBeat| !lesson.chapters[beat.chapter].extra;
    let all = lesson.beats.clone();
    let shown =
        |beats: Vec<ResolvedBeat>| beats.into_iter().map(|beat| (beat.scenario, beat.at, beat.say)).collect::<Vec<_>>();
    let short = lesson.clone().short().beats;
    assert!(short.len() * 4 < all.len() * 3);
    assert_eq!(shown(short), shown(all.into_iter().filter(kept).collect()));
}
