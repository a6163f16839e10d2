//! Records round-trip, survive truncation, and never make the reader panic.

use crate::support::effort;
use std::sync::LazyLock;

use proptest::prelude::*;
use retryscope::model::json::Errors;
use retryscope::model::{Scenario, Text, Time, gallery};
use retryscope::sim::simulate;
use retryscope::trace::record::{LINES_MAX, Reader, Writer, to_text};
use retryscope::trace::{Observed, Snapshot, Trace, Verdict};
use retryscope_core::report::story;

/// The records of [`runs`].
static TEXTS: LazyLock<Vec<String>> = LazyLock::new(|| runs().iter().map(to_text).collect());

pub(crate) fn from_text(text: &str) -> Result<Trace, Errors> {
    let mut reader = Reader::default();
    text.lines().try_for_each(|line| reader.line(line))?;
    reader.finish()
}

fn runs() -> Vec<Trace> {
    let cases = gallery::cases().map(|(_, scenario)| scenario);
    let long = r#"{"strategy":{"key":"none","timeout":"8784h"},"fault":"none","network":{"latency":"8784h"}}"#;
    Scenario::presets()
        .chain(cases)
        .chain(Scenario::from_json(long))
        .map(|scenario| simulate(&scenario).expect("a short run"))
        .collect()
}

#[test]
fn records_round_trip() {
    for trace in runs() {
        let text = to_text(&trace);
        let again = from_text(&text).unwrap_or_else(|errors| panic!("{}: {errors}", trace.scenario().name));
        assert!(again == trace, "{text}");
        assert_eq!((again.kinds(), to_text(&again)), (trace.kinds(), text));
    }
}

#[test]
fn a_simulated_record_has_only_a_header_and_events() {
    for trace in runs() {
        let lines = to_text(&trace).lines().count();
        assert_eq!(lines, 1 + trace.given_keys().len() + trace.events().len(), "{}", trace.scenario().name);
    }
}

#[test]
fn evidence_limits_round_trip() {
    let mut trace = runs().remove(9);
    trace.observe(Observed {
        ledger_known: false,
        report_known: false,
        notes: vec![Text::new("a")],
        ..Observed::whole(Text::new("trace.har"))
    });
    let again = from_text(&to_text(&trace)).expect("a record");
    assert_eq!((again.observed(), again.knows_ledger()), (trace.observed(), false));
}

/// The client may have reported elsewhere, or after the record ends.
#[test]
fn an_unobserved_report_is_unknown() {
    let mut trace = runs().remove(0);
    trace.observe(Observed::whole(Text::new("a client from outside")));
    let text = to_text(&trace);
    let unheard = text.lines().filter(|line| !line.contains("reported")).collect::<Vec<_>>();
    for lines in [&unheard[..], &unheard[..unheard.len() - 1]] {
        let story = story::text(&from_text(&lines.join("\n")).expect("a record"));
        assert!(story.contains("The status that the agent reported is not known."), "{story}");
        assert!(story.ends_with("Outcome: exactly-once; the report is not known.\n"), "{story}");
    }
}

#[test]
fn an_observed_duplicate_is_certain_despite_a_partial_ledger() {
    for mut trace in runs().into_iter().filter(|trace| trace.agents().len() == 1) {
        let is_duplicate = trace.tally().verdict() == Verdict::Duplicate;
        trace.observe(Observed { ledger_known: false, ..Observed::whole(Text::new("trace.har")) });
        let story = story::text(&trace);
        let error_text = ["Verdict: duplicate: ", "Verdict: not known."].map(|verdict| story.contains(verdict));
        assert_eq!(error_text, [is_duplicate, !is_duplicate], "{story}");
    }
}

#[test]
fn every_prefix_of_a_record_is_readable() {
    for trace in effort::sampled(runs(), 5) {
        let text = to_text(&trace);
        let mut reader = Reader::default();
        for (n, line) in text.lines().enumerate() {
            reader.line(line).expect("a line");
            let so_far: Vec<&str> = text.lines().take(n + 1).collect();
            let run = from_text(&so_far.join("\n")).expect("a record that was cut short");
            Snapshot::at(&run, run.end());
        }
        assert_eq!(reader.finish().expect("a run"), trace);
    }
}

/// A writer can be killed in the middle of a line.
#[test]
fn a_truncated_last_line_is_skipped_with_a_note() {
    let file = std::env::temp_dir().join(format!("retryscope-torn-{}.json", std::process::id()));
    let open = |bytes: &[u8]| {
        std::fs::write(&file, bytes).expect("a file");
        retryscope::cli::input::record(&file)
    };
    let whole = to_text(&runs()[0]);
    let first = whole.find('\n').expect("a line");
    for cut in effort::sampled(first + 1..whole.len(), 7) {
        let trace = open(&whole.as_bytes()[..cut]).unwrap_or_else(|error| panic!("cut at {cut}: {error}"));
        let lines = whole[..cut].lines().filter(|line| serde_json::from_str::<serde_json::Value>(line).is_ok()).count();
        assert_eq!(trace.events().len() + 1, lines, "cut at {cut}");
        let torn =
            trace.observed().is_some_and(|observed| observed.notes.iter().any(|note| note.contains("truncated")));
        assert_eq!(torn, lines < whole[..cut].lines().count(), "cut at {cut}");
    }
    // A split character is also truncation. A truncated header or middle line is an error.
    let half = [&whole.as_bytes()[..=first], b"{\"key\":\"\xc3"].concat();
    assert!(open(&half).expect("what stands before").observed().is_some());
    assert!(open(&whole.as_bytes()[..first]).is_ok() && open(&whole.as_bytes()[..first - 1]).is_err());
    let error = open(whole.replacen("\"at\"", "\"at", 1).as_bytes()).expect_err("a damaged line");
    assert!(error.contains("(line "), "{error}");
    std::fs::remove_file(&file).expect("the file");
}

#[test]
fn incremental_writing_gives_the_same_record() {
    for trace in runs() {
        let mut growing = Trace::new(std::sync::Arc::new(trace.scenario().clone()));
        let mut writer = Writer::default();
        let mut text = String::new();
        for event in trace.events() {
            retryscope::trace::Recorder::record(&mut growing, *event);
            text += &writer.lines(&growing);
        }
        assert_eq!(text, to_text(&trace));
        assert_eq!(writer.lines(&growing), "");
        // Later notes are recorded too.
        growing.amend(|observed| observed.notes.push(Text::new("late")));
        let again = from_text(&(text + &writer.lines(&growing))).expect("a record");
        assert_eq!(again.observed(), growing.observed());
    }
}

#[test]
fn errors_name_the_line_and_the_allowed_values() {
    let text = to_text(&runs()[0]);
    let lines: Vec<&str> = text.lines().collect();
    let error_text = |lines: &[&str]| from_text(&lines.join("\n")).expect_err("it is wrong").to_string();
    let changed = |n: usize, from: &str, to: &str| {
        let line = lines[n].replace(from, to);
        assert_ne!(line, lines[n], "{from} stands in {line}");
        let mut all = lines.clone();
        all[n] = &line;
        error_text(&all)
    };
    assert_eq!(error_text(&[]), r#"found an empty record, allowed: {"run":{…}} followed by its events"#);
    assert_eq!(error_text(&lines[1..]), r#"found an unexpected first line, allowed: {"run":{…}} (line 1, column 1)"#);
    assert_eq!(error_text(&[lines[0], lines[0]]), "run: found a second run, allowed: one per file (line 2, column 1)");
    assert_eq!(changed(0, r#""version":1"#, r#""version":2"#), "run.version: found 2, allowed: 1 (line 1, column 1)");
    assert!(changed(0, "naive", "native").contains("run.scenario.strategy"), "{}", changed(0, "naive", "native"));
    let senseless = changed(0, r#""naive-retry""#, r#"{"key":"none","verify":"by-key"}"#);
    assert!(senseless.starts_with("run.scenario.strategy.verify: found by-key, "), "{senseless}");
    assert_eq!(changed(2, r#""id":1"#, r#""id":7"#), "event.what: found message 7, allowed: 1 (line 3, column 1)");
    assert_eq!(
        changed(2, r#""at":0"#, r#""at":999999999999999"#),
        "event.at: found 999999999999999 ms, allowed: 0 ms (the previous event) to 316224000000000 ms (line 3, column 1)"
    );
    assert!(changed(2, r#""agent":0"#, r#""agent":9"#).ends_with("found agent 9, allowed: 0 (line 3, column 1)"));
    let after = |empty: usize| from_text(&format!("{}{}", "\n".repeat(empty), lines[0])).map(|_| ());
    assert_eq!(after(LINES_MAX - 1), Ok(()));
    assert!(after(LINES_MAX).unwrap_err().to_string().starts_with("found more than 1200000 lines"));
    let hostile = error_text(&[lines[0], r#"{"evil\u001b[31m":1}"#]);
    assert!(hostile.contains("evil") && !hostile.contains('\u{1b}'), "{hostile:?}");
}

#[test]
fn events_may_only_refer_to_earlier_lines() {
    // A run in which the lookup finds the charge.
    let text = to_text(&runs()[5]);
    let read = |from: &str, to: &str| {
        assert!(text.contains(from), "{from} stands in {text}");
        from_text(&text.replacen(from, to, 1))
    };
    for (from, to, expected) in [
        (
            r#""key":null,"timesOutAt""#,
            r#""key":{"given":0},"timesOutAt""#,
            "found key 0, allowed: none before a line with a key",
        ),
        (
            r#"{"event":{"at":0,"agent":0,"what":{"attemptStarted":{"attempt":1,"key":null"#,
            "{\"key\":\"k\"}\n{\"event\":{\"at\":0,\"agent\":0,\"what\":{\"attemptStarted\":{\"attempt\":1,\"key\":{\"given\":1}",
            "found key 1, allowed: 0",
        ),
        (r#""key":null,"timesOutAt""#, r#""key":{"attempt":[0]},"timesOutAt""#, "found 1 items, allowed: "),
        (r#""key":null,"timesOutAt""#, r#""key":{"attempt":[0,1,2]},"timesOutAt""#, "found 3 items, allowed: 2 items"),
        (r#""args":0"#, r#""args":1"#, "found args 1, allowed: 0"),
        (r#""arrived":3"#, r#""arrived":4"#, "found message 4, allowed: 1 to 3"),
        (
            r#""sent":{"id":1,"agent""#,
            "\"arrived\":1}}}\n{\"agent\"",
            "found message 1, allowed: none before one was sent",
        ),
        (r#""lookup":3"#, r#""lookup":1"#, "found message 1, allowed: one that is a lookup"),
        (r#""charge":1,"request""#, r#""charge":2,"request""#, "found charge 2, allowed: 1"),
        (r#""found":1"#, r#""found":2"#, "found charge 2, allowed: 1"),
        (r#""task":0"#, r#""task":8"#, "found task 8, allowed: 0 to 7"),
        (r#""sentAt":2000"#, r#""sentAt":1999"#, "found a sentAt that differs from the event's time"),
        (r#""until":31000"#, r#""until":29999"#, "found a time of 29999 ms, allowed: 30000 ms to 316255622400000 ms"),
        (r#""arrives":33000"#, r#""arrives":30999"#, "found a time of 30999 ms, allowed: 31000 ms to "),
        (r#""until":31000"#, r#""until":316255622400001"#, "found a time of 316255622400001 ms"),
        (
            r#"{"reported":"completed"}"#,
            r#"{"ended":{"neverLanded":0}}"#,
            "found another event, allowed: none after the end",
        ),
    ] {
        let error_text = read(from, to).expect_err(to).to_string();
        assert!(error_text.contains(expected), "{to}\n{error_text}\nshould say: {expected}");
    }
    // The latest allowed deadline and event time.
    assert!(read(r#""until":31000"#, r#""until":316255622400000"#).is_ok());
    assert!(
        read(r#""at":35000,"agent":0,"what":{"ended""#, r#""at":316224000000000,"agent":0,"what":{"ended""#).is_ok()
    );
}

proptest! {
    #![proptest_config(crate::support::generators::times(2_000))]

    #[test]
    fn mutated_records_never_panic(
        run in 0..30_usize,
        line in any::<prop::sample::Index>(),
        place in any::<prop::sample::Index>(),
        put in prop_oneof![
            Just(String::new()), "[0-9]{1,11}", Just("null".to_owned()), Just("{}".to_owned()), "[a-z\"{}:,]{1,3}",
        ],
        cut in 0..6_usize,
        turn in any::<bool>(),
    ) {
        let mut lines: Vec<String> = TEXTS[run % TEXTS.len()].lines().map(str::to_owned).collect();
        let n = line.index(lines.len());
        let at = place.index(lines[n].len());
        let until = (at + cut).min(lines[n].len());
        if lines[n].is_char_boundary(at) && lines[n].is_char_boundary(until) {
            lines[n].replace_range(at..until, &put);
        }
        if turn {
            let other = place.index(lines.len());
            lines.swap(n, other);
        }
        if let Ok(trace) = from_text(&lines.join("\n")) {
            for at in [Time::ZERO, Time::from_ms(trace.end().as_ms() / 2), trace.end()] {
                let world = Snapshot::at(&trace, at);
                prop_assert!(world.ledger.len() <= trace.events().len());
            }
            _ = trace.kinds();
            for event in trace.events() {
                _ = retryscope::trace::story::sentence(&trace, event);
            }
        }
    }
}

#[test]
fn an_oversized_line_is_an_error_with_its_number() {
    let limit = retryscope::model::json::BYTES_MAX;
    let (header, events) = TEXTS[0].split_once('\n').unwrap();
    let read = |padding: String| {
        let record = format!("{header}\n{padding}\n{events}");
        retryscope::cli::input::record_from("run.jsonl".as_ref(), record.as_bytes())
    };
    assert!(read(" ".repeat(limit)).is_ok());
    for filler in ["x", "é", " "] {
        let error = read(filler.repeat(limit + 1)).map(drop).unwrap_err();
        assert!(error.contains("(line 2,") && error.contains(&format!("at most {limit} bytes")), "{error}");
    }
}
