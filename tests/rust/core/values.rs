//! Parsing, formatting and random draws of basic values.

use proptest::prelude::*;
use retryscope::model::by_name::Preset;
use retryscope::model::draw::{Stream, bits, log_uniform, uniform};
use retryscope::model::number::{exactness, percent};
use retryscope::model::strategy::{Backoff, Factor, Jitter};
use retryscope::model::text::{fit, is_hidden, plain_width, width, wrap};
use retryscope::model::wording::names::identifies_payment;
use retryscope::model::{Contract, SimDuration, Text, Time};
use unicode_segmentation::UnicodeSegmentation;
use unicode_width::{UnicodeWidthChar, UnicodeWidthStr};

#[test]
fn hidden_characters_are_escaped() {
    for (raw, safe) in [
        ("acme", "acme"),
        ("", ""),
        ("Zoë, Łódź, 東京, नमस्ते, שלום", "Zoë, Łódź, 東京, नमस्ते, שלום"),
        ("\u{1b}[31mred", r"\u{1b}[31mred"),
        ("a\nb\tc\u{7f}\u{9b}", r"a\u{a}b\u{9}c\u{7f}\u{9b}"),
        ("a\u{202e}b\u{2066}\u{200f}\u{61c}", r"a\u{202e}b\u{2066}\u{200f}\u{61c}"),
        ("a\u{200b}\u{feff}\u{ad}\u{2060}b", r"a\u{200b}\u{feff}\u{ad}\u{2060}b"),
        ("\u{115f}\u{1160}\u{3164}\u{ffa0}\u{180e}", r"\u{115f}\u{1160}\u{3164}\u{ffa0}\u{180e}"),
        ("x\u{fe0f}\u{e0041}\u{e0100}", r"x\u{fe0f}\u{e0041}\u{e0100}"),
        ("\u{2028}\u{2029}", r"\u{2028}\u{2029}"),
        ("\u{e000}\u{fdd0}\u{ffff}\u{10fffe}", r"\u{e000}\u{fdd0}\u{ffff}\u{10fffe}"),
        ("❤\u{fe0f} ☕\u{fe0f} 👩🏽\u{200d}🍳 1\u{fe0f}\u{20e3}", "❤ ☕ 👩🏽🍳 1\u{20e3}"),
        ("1\u{fe0f} 1\u{200d}2", r"1\u{fe0f} 1\u{200d}2"),
        ("\u{200c}a\u{200c} b\u{200d}", r"\u{200c}a\u{200c} b\u{200d}"),
        ("a\u{200c}\u{200c}b a\u{200c}\u{3164}", r"a\u{200c}\u{200c}b a\u{200c}\u{3164}"),
        ("a\u{200b}\u{200c}b a\u{200d}\u{301}", "a\\u{200b}\\u{200c}b a\\u{200d}\u{301}"),
        ("e\u{301}", "e\u{301}"),
        ("\u{301}e", r"\u{301}e"),
    ] {
        assert_eq!(Text::new(raw).as_str(), safe);
        assert_eq!(Text::new(safe).as_str(), safe, "safe text stays as it is");
    }
}

#[test]
fn a_joiner_between_two_letters_is_text() {
    let persian = "علی\u{200c}رضا";
    // These have a combining mark before or after the joiner.
    let [sinhala, bengali] = ["ශ්\u{200d}රී", "র\u{200d}্যাব"];

    for word in [persian, sinhala, bengali, "Auf\u{200c}lage"] {
        assert_eq!(Text::new(word).as_str(), word);
    }
}

#[test]
fn excess_combining_marks_are_dropped() {
    let zalgo = format!("Z{}a", "\u{300}\u{316}".repeat(50));
    assert_eq!(Text::new(&zalgo).as_str(), "Z\u{300}\u{316}\u{300}\u{316}a");
}

#[test]
fn text_is_cut_to_columns_between_graphemes() {
    for (text, columns, ellipsis, fitted) in [
        ("acme", 4, "…", "acme"),
        ("acme", 3, "…", "ac…"),
        ("acme", 1, "…", "…"),
        ("acme", 0, "…", ""),
        ("acme corporation", 7, "...", "acme..."),
        ("acme", 2, "...", "ac"),
        ("東京都", 6, "…", "東京都"),
        ("東京都", 5, "…", "東京…"),
        ("東京都", 4, "…", "東…"),
        ("e\u{301}e\u{301}e\u{301}", 2, "…", "e\u{301}…"),
        ("ab\u{200c}cd", 3, "…", "ab…"),
        ("", 0, "…", ""),
    ] {
        assert_eq!(fit(text, columns, ellipsis), fitted, "{text} in {columns}");
    }
}

#[test]
fn the_width_fast_path_agrees_with_grapheme_widths() {
    let all = ('\0'..=char::MAX).filter(|c| plain_width(&c.to_string()).is_some());
    for c in all {
        for neighbour in ["", "a", "×", "✓", "─"] {
            let text = format!("{neighbour}{c}{neighbour}");
            let by_grapheme: usize = text.graphemes(true).map(UnicodeWidthStr::width).sum();
            assert_eq!(text.graphemes(true).count(), text.chars().count(), "{text}");
            assert_eq!(plain_width(&text), Some(by_grapheme), "{text}");
        }
    }
    assert_eq!((plain_width("e\u{301}"), plain_width("✓ a × b")), (None, Some(7)));
}

#[test]
fn text_is_broken_into_lines_between_words() {
    for (text, columns, lines) in [
        ("", 4, vec![""]),
        ("a timeout is not", 9, vec!["a timeout", "is not"]),
        ("a timeout is not", 8, vec!["a", "timeout", "is not"]),
        ("timeout", 3, vec!["timeout"]),
        ("  a  b ", 9, vec!["a b"]),
        ("東京 都", 6, vec!["東京", "都"]),
    ] {
        assert_eq!(wrap(text, columns), lines, "{text} in {columns}");
    }
}

/// Arbitrary text, biased towards troublesome characters.
fn any_text() -> impl Strategy<Value = String> {
    let trouble = prop_oneof![
        Just('\u{1b}'),
        Just('\u{202e}'),
        Just('\u{200c}'),
        Just('\u{200d}'),
        Just('\u{20e3}'),
        Just('\u{fe0f}'),
        Just('\u{300}'),
        Just('\u{e0061}'),
        Just('\u{85}'),
        Just('\u{2029}'),
        Just('\u{ffff}'),
        Just('👩'),
        Just('\u{1160}'),
        Just('ก'),
        Just('\u{e33}'),
    ];
    proptest::collection::vec(prop_oneof![any::<char>(), trouble], 0..40).prop_map(String::from_iter)
}

proptest! {
    #[test]
    fn sanitised_text_hides_only_a_joiner_between_letters(raw in any_text()) {
        let text = Text::new(&raw);
        let unmarked: Vec<char> = text.chars().filter(|c| is_hidden(*c) || c.width() != Some(0)).collect();
        for (index, hidden) in unmarked.iter().enumerate().filter(|(_, c)| is_hidden(**c)) {
            prop_assert!(['\u{200c}', '\u{200d}'].contains(hidden), "{hidden:?}");
            prop_assert!(unmarked[index - 1].is_alphabetic() && unmarked[index + 1].is_alphabetic());
        }
        prop_assert_eq!(&Text::new(&text), &text);
        let mut marks = 0;
        for c in text.chars() {
            marks = if c.width() == Some(0) { marks + 1 } else { 0 };
            prop_assert!(marks <= 4);
        }
    }

    #[test]
    fn fitted_text_fits(raw in any_text(), columns in 0_usize..30) {
        let text = Text::new(&raw);
        for ellipsis in ["…", "...", ""] {
            prop_assert!(width(&fit(&text, columns, ellipsis)) <= columns);
        }
    }
}

#[test]
fn durations_are_a_whole_number_and_a_unit() {
    for (text, ms) in [("250ms", 250), ("90s", 90_000), ("15m", 900_000), ("24h", 86_400_000), ("0s", 0)] {
        assert_eq!(text.parse::<SimDuration>().map(SimDuration::as_ms), Ok(ms), "{text}");
    }
    for text in ["", "s", "30", "30 s", "-1s", "1.5s", "30sec", "1d", "٣s", "99999999999999999999h", "8785h"] {
        assert!(text.parse::<SimDuration>().is_err(), "{text}");
    }
    assert_eq!("8784h".parse(), Ok(SimDuration::MAX));
}

#[test]
fn durations_have_a_file_format_and_a_display_format() {
    for (span, written, human) in [
        (SimDuration::ZERO, "0s", "0 s"),
        (SimDuration::ms(250), "250ms", "250 ms"),
        (SimDuration::ms(1_250), "1250ms", "1.25 s"),
        (SimDuration::ms(1_939_675), "1939675ms", "1,939.675 s"),
        (SimDuration::ms(1_000_007), "1000007ms", "1,000.007 s"),
        (SimDuration::secs(1_939), "1939s", "1,939 s"),
        (SimDuration::secs(60), "1m", "60 s"),
        (SimDuration::secs(90), "90s", "90 s"),
        (SimDuration::secs(120), "2m", "2 min"),
        (SimDuration::hours(24), "24h", "24 h"),
    ] {
        assert_eq!((span.to_string().as_str(), span.human().as_str()), (written, human));
        assert_eq!(written.parse(), Ok(span));
    }
}

#[test]
fn the_clock_shows_minutes_hours_and_parts_of_a_second() {
    for (ms, shown) in
        [(0, "00:00"), (37_000, "00:37"), (37_250, "00:37.250"), (3_600_000, "1:00:00"), (3_635_000, "1:00:35")]
    {
        assert_eq!(Time::from_ms(ms).to_string(), shown);
        assert_eq!(shown.parse(), Ok(Time::from_ms(ms)));
    }
    assert_eq!("90s".parse(), Ok(Time::from_ms(90_000)));
    for text in ["", ":", "1", "0:60", "1:2:3:4", "-1:00", "00:37.2", "00:37.", "9999:00:00", "9999h", "+1:00"] {
        assert!(text.parse::<Time>().is_err(), "{text}");
    }
}

#[test]
fn a_clock_with_too_many_parts_is_refused_without_an_overflow() {
    for parts in 4..40 {
        let text = vec!["59"; parts].join(":");
        assert!(text.parse::<Time>().is_err(), "{text}");
    }
}

#[test]
fn probabilities_keep_their_significant_digits() {
    let said = [0.0, 8e-7, 8e-8, 1.0 / 12_500.0, 0.000_8, 0.25, 0.999_95, 1.0].map(percent);
    assert_eq!(
        said,
        ["0 %", "1 in 1,250,000", "1 in 12,500,000", "0.008 %", "0.08 %", "25.00 %", "99.995000 %", "100 %"]
    );
    // The boundaries between formats.
    let said = [0.000_01, 0.001, 0.999, 0.999_5, 0.999_9].map(percent);
    assert_eq!(said, ["0.001 %", "0.10 %", "99.90 %", "99.950 %", "99.990 %"]);
    let how = [0.0, 4.1e-6, 1.0].map(exactness);
    assert_eq!(how, [Some("exact".to_owned()), Some("exact to within 1 in 244,000".to_owned()), None]);
}

#[test]
fn draws_are_the_same_on_every_machine() {
    let drawn: Vec<u64> = (1..=3)
        .map(|n| log_uniform(bits(7, Stream::Request, n), SimDuration::secs(40), SimDuration::secs(7_200)).as_ms())
        .collect();
    assert_eq!(drawn, DRAWN);
}

/// Computed independently in another language.
const DRAWN: [u64; 3] = [1_939_675, 4_477_090, 846_601];

/// P(delay ≤ d) = ln(d/40) / ln 180 for 40 s to 7,200 s, as in the paper (arXiv 2609.29095).
#[test]
#[expect(clippy::cast_precision_loss, reason = "counts of at most 100,000")]
fn the_heavy_tail_matches_its_closed_form() {
    const DRAWS: u64 = 100_000;
    for seed in [0, 1, 42] {
        let drawn: Vec<u64> = (1..=DRAWS)
            .map(|n| {
                log_uniform(bits(seed, Stream::Request, n), SimDuration::secs(40), SimDuration::secs(7_200)).as_ms()
            })
            .collect();
        assert!(drawn.iter().all(|ms| (40_000..=7_200_000).contains(ms)));
        for secs in [60_u64, 300, 900, 3_600] {
            let share = drawn.iter().filter(|ms| **ms <= secs * 1_000).count() as f64 / DRAWS as f64;
            let right = (secs as f64 / 40.0).ln() / 180_f64.ln();
            let error = (right * (1.0 - right) / DRAWS as f64).sqrt();
            assert!((share - right).abs() < 3.0 * error, "seed {seed}, {secs} s: {share} but {right} ± {error}");
        }
    }
}

#[test]
fn uniform_draws_reach_both_ends() {
    assert_eq!(uniform(0, SimDuration::ms(9)), SimDuration::ZERO);
    assert_eq!(uniform(u64::MAX, SimDuration::ms(9)), SimDuration::ms(9));
    assert_eq!(uniform(u64::MAX, SimDuration::MAX), SimDuration::MAX);
}

#[test]
fn backoff_grows_to_the_cap_without_overflow() {
    let backoff = Backoff {
        first: SimDuration::secs(1),
        factor: Factor::new(2),
        cap: SimDuration::secs(60),
        jitter: Jitter::None,
    };
    let pauses: Vec<u64> = (0..8).map(|n| backoff.pause(n, |shortest, _| shortest).as_ms() / 1_000).collect();
    assert_eq!(pauses, [1, 2, 4, 8, 16, 32, 60, 60]);
    let hostile =
        Backoff { first: SimDuration::MAX, factor: Factor::new(10), cap: SimDuration::MAX, jitter: Jitter::Equal };
    for n in [0, 1, 63, 64, 1_000, u32::MAX] {
        assert!(hostile.pause(n, |_, longest| longest) <= SimDuration::MAX);
    }
}

#[test]
fn defaults_are_not_serialized() {
    let doubled = Backoff { factor: Factor::new(2), ..Backoff::fixed(SimDuration::secs(1)) };
    assert_eq!(serde_json::to_string(&doubled).unwrap(), r#"{"first":"1s","factor":2}"#);
}

#[test]
fn jitter_stays_in_range() {
    let full = Backoff { jitter: Jitter::Full, ..Backoff::fixed(SimDuration::secs(10)) };
    let equal = Backoff { jitter: Jitter::Equal, ..full };
    let ends = |backoff: Backoff| (backoff.pause(0, |shortest, _| shortest), backoff.pause(0, |_, longest| longest));
    assert_eq!(ends(full), (SimDuration::ZERO, SimDuration::secs(10)));
    assert_eq!(ends(equal), (SimDuration::secs(5), SimDuration::secs(10)));
}

#[test]
fn contract_summaries_are_one_short_sentence() {
    let briefs: Vec<String> = Contract::all().iter().map(Contract::brief).collect();
    assert!(briefs.iter().all(|brief| brief.len() <= 200 && brief.ends_with('.')), "{briefs:#?}");
    assert_eq!(briefs[0], "A known idempotency key is replayed, or refused if arguments differ; keys never expire.");
    let ignored = Contract::preset("github-create-issue").expect("a preset").brief();
    assert_eq!(ignored, "Idempotency keys are ignored, so every request is a new charge.");
}

#[test]
fn a_payment_is_identified_in_any_spelling_but_only_by_whole_names() {
    for name in ["amount", "amountCents", "amount_cents", "Currency", "customer", "customer_id"] {
        assert!(identifies_payment(name), "{name}");
    }
    for name in ["customerNote", "description", "sentAt"] {
        assert!(!identifies_payment(name), "{name}");
    }
}
