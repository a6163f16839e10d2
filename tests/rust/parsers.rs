//! The work of our parsers grows in proportion to their input. It is counted in allocated bytes, never in time.
//!
//! A seed is a pattern. Text between two `¦` is repeated, so that a short pattern stands for a long input: `¦[¦1¦]¦`
//! is a deeply nested array. `␊`, `␍` and `␛` stand for the control characters, so that a seed fits on one line.

#[expect(unreachable_pub, reason = "it is also the library of the fuzz targets")]
#[path = "../fuzz/checks.rs"]
mod checks;

use checks::{FIXED_BYTES, Parser};
use proptest::prelude::*;
use proptest::sample::Index;
use proptest::test_runner::{Config, TestRunner};
use serde_json::json;

use crate::support::effort;

/// The length of a pattern's first expansion. A shorter shell line may rerun a script many times before it reaches the
/// limit on that, so its work can grow faster than its length.
const SHORT_BYTES: usize = 2 << 10;
/// How many times longer a pattern's second expansion is than its first.
const SCALE: u64 = 8;

/// Panics if the parser breaks a rule on the pattern, or if its work grows faster than the input.
fn check_growth(parser: &Parser, pattern: &str) {
    let parts = parts(pattern);
    let repeated_bytes: usize = parts.iter().skip(1).step_by(2).map(String::len).sum();
    if repeated_bytes == 0 {
        parser.check_input(parts.concat().as_bytes());
        return;
    }
    let repeats = SHORT_BYTES.div_ceil(repeated_bytes);
    let short = parser.check_input(expand(&parts, repeats).as_bytes());
    let long = parser.check_input(expand(&parts, repeats * usize::try_from(SCALE).unwrap()).as_bytes());
    // Linear work grows 8 times, or up to 16 times if a buffer doubles. Quadratic work grows 64 times.
    assert!(long <= 3 * SCALE * short + FIXED_BYTES, "allocated {short} bytes, and {long} for {SCALE} times the input");
}

/// The parts of a pattern. Every second one is repeated.
fn parts(pattern: &str) -> Vec<String> {
    pattern.replace('␊', "\n").replace('␍', "\r").replace('␛', "\x1b").split('¦').map(str::to_owned).collect()
}

/// A `№` in a repeated part becomes the number of the repeat, which gives different names.
fn expand(parts: &[String], repeats: usize) -> String {
    let mut input = String::new();
    for (index, part) in parts.iter().enumerate() {
        if index % 2 == 0 {
            input.push_str(part);
        } else {
            input.extend((0..repeats).map(|number| part.replace('№', &number.to_string())));
        }
    }
    input
}

/// Checks each seed, and then seeds in which a random part is repeated.
fn check_seeds(parser: &Parser, seeds: &'static str) {
    let seeds: Vec<&str> = seeds.lines().collect();
    for seed in effort::sampled(&seeds, 4) {
        // Shown only if the test fails.
        println!("{seed}");
        check_growth(parser, seed);
    }
    let patterns = (prop::sample::select(seeds), any::<Index>(), 1..12_usize).prop_map(|(seed, start, length)| {
        let mut letters: Vec<char> = seed.chars().filter(|letter| *letter != '¦').collect();
        let start = start.index(letters.len());
        letters.insert(letters.len().min(start + length), '¦');
        letters.insert(start, '¦');
        String::from_iter(letters)
    });
    let cases = if effort::is_thorough() { 100 } else { 3 };
    let config = Config { cases, failure_persistence: None, ..Config::default() };
    let result = TestRunner::new(config).run(&patterns, |pattern| {
        check_growth(parser, &pattern);
        Ok(())
    });
    result.unwrap();
}

#[test]
#[ignore = "slow: it reads large inputs"]
fn reading_a_response_takes_proportional_work() {
    check_seeds(&checks::RESPONSE, include_str!("../fuzz/seeds/response.txt"));
}

#[test]
fn reading_a_shell_line_takes_proportional_work() {
    check_seeds(&checks::SHELL, include_str!("../fuzz/seeds/shell.txt"));
}

#[cfg(unix)]
#[test]
fn decoding_keys_takes_proportional_work() {
    check_seeds(&checks::KEYS, include_str!("../fuzz/seeds/keys.txt"));
}

#[test]
fn parsing_server_sent_events_takes_proportional_work() {
    check_seeds(&checks::EVENTS, include_str!("../fuzz/seeds/events.txt"));
}

#[test]
fn explaining_invalid_json_takes_proportional_work() {
    check_seeds(&checks::JSON, include_str!("../fuzz/seeds/json.txt"));
}

#[test]
fn splitting_a_multipart_body_takes_proportional_work() {
    check_seeds(&checks::MULTIPART, include_str!("../fuzz/seeds/multipart.txt"));
}

#[test]
fn reading_a_schemas_pattern_takes_proportional_work() {
    check_seeds(&checks::PATTERN, include_str!("../fuzz/seeds/pattern.txt"));
}

#[test]
fn reading_sql_takes_proportional_work() {
    check_seeds(&checks::SQL, include_str!("../fuzz/seeds/sql.txt"));
}

/// A pattern cannot express this, because each level escapes the one inside it.
#[test]
fn a_response_that_is_nested_in_strings_takes_proportional_work() {
    let mut text = "Error: timed out".to_owned();
    for _ in 0..20 {
        text = json!({"error": text}).to_string().replace(r"\\", r"\u005c").replace(r#"\""#, r"\u0022");
        checks::RESPONSE.check_input(text.as_bytes());
    }
}

#[test]
fn a_run_is_written_as_json_without_holding_the_output() {
    /// Counts the bytes that it is given.
    struct Counter(usize);
    impl std::io::Write for Counter {
        fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
            self.0 += bytes.len();
            Ok(bytes.len())
        }
        fn flush(&mut self) -> std::io::Result<()> {
            Ok(())
        }
    }
    let scenario = json!({
        "strategy": {"key": "none", "maxAttempts": 100, "timeout": "1s"}, "fault": "none",
        "task": {"id": "t", "tool": "send", "args": {"text": "y".repeat(100_000)}},
    });
    let run =
        retryscope::sim::simulate(&retryscope::model::Scenario::from_json(&scenario.to_string()).unwrap()).unwrap();
    let mut output = Counter(0);
    let usage = allocation_counter::measure(|| retryscope_core::report::json::write_run(&run, &mut output).unwrap());
    assert!(output.0 > 10_000_000 && usage.bytes_max < 1_000_000, "held {} of {} bytes", usage.bytes_max, output.0);
}
