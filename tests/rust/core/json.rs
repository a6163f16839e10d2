//! The errors of the strict JSON reader.

use retryscope::model::json::{BYTES_MAX, DEPTH_MAX, Document, Error, from_str};
use retryscope::model::text::is_hidden;
use serde_json::{Map, Value, json};

fn error_text(text: &str) -> String {
    from_str::<Value>(text).err().map_or_else(|| format!("accepted {text}"), |error| error.to_string())
}

#[test]
fn invalid_i_json_is_rejected() {
    for (text, error) in [
        ("", "found nothing, allowed: a JSON value (line 1, column 1)"),
        (" \n ", "found nothing, allowed: a JSON value (line 2, column 1)"),
        ("{", "unexpected end of input (EOF while parsing an object) (line 1, column 1)"),
        (r#"{"a": 1} x"#, "found text after the end, allowed: one JSON value (line 1, column 10)"),
        ("1 2", "found text after the end, allowed: one JSON value (line 1, column 3)"),
        (r#"{"a": 1,}"#, "trailing comma is not allowed in JSON (line 1, column 9)"),
        ("[1, ]", "trailing comma is not allowed in JSON (line 1, column 5)"),
        ("[01]", "invalid JSON: invalid number (line 1, column 3)"),
        ("[+1]", "invalid JSON: expected value (line 1, column 2)"),
        ("[1}", "invalid JSON: expected `,` or `]` (line 1, column 3)"),
        (r#"{"a":"#, "unexpected end of input (EOF while parsing a value) (line 1, column 5)"),
        ("{a: 1}", "invalid JSON: key must be a string (line 1, column 2)"),
        ("{'a': 1}", "found a single quote, allowed: text in double quotes (line 1, column 2)"),
        ("[NaN]", "found NaN, allowed: a number (JSON has no NaN) (line 1, column 2)"),
        ("[Infinity]", "found Infinity, allowed: a number (JSON has no Infinity) (line 1, column 2)"),
        ("{\n// no\n}", "found a comment, allowed: a value or a name (JSON has no comments) (line 2, column 1)"),
        (
            "{\"é\": \"é\n\"}",
            "found a control character in a string, allowed: its escape, such as \\n or \\t (line 1, column 9)",
        ),
        (
            "[\"\t\"]",
            "found a control character in a string, allowed: its escape, such as \\n or \\t (line 1, column 3)",
        ),
        ("{\"éé\": é}", "invalid JSON: expected value (line 1, column 8)"),
        (r#"{"a": 1, "b": 2, "a": 3}"#, "a: duplicate field, allowed: each field once (line 1, column 18)"),
        (r#"{"a": 1, "\u0061": 3}"#, "a: duplicate field, allowed: each field once (line 1, column 10)"),
        (
            "{\"fault\": [\n  {\"request\": {\"delay\": 1, \"é\": 2, \"delay\": 2}}]}",
            "fault[0].request.delay: duplicate field, allowed: each field once (line 2, column 36)",
        ),
        (r#"{"a b": {"c": 1, "c": 1}}"#, r#"["a b"].c: duplicate field, allowed: each field once (line 1, column 18)"#),
        (
            r#"["\ud800"]"#,
            "[0]: found half of a surrogate pair in a \\u escape, allowed: whole characters (line 1, column 2)",
        ),
        (
            r#"["\udc00 \ud800"]"#,
            "[0]: found half of a surrogate pair in a \\u escape, allowed: whole characters (line 1, column 2)",
        ),
        (
            r#"{"\ud800": 1}"#,
            "found half of a surrogate pair in a \\u escape, allowed: whole characters (line 1, column 2)",
        ),
        ("[1e400]", "[0]: found 1e400, allowed: a number up to 1.7976931348623157e308 (line 1, column 2)"),
        (
            r#"{"$serde_json::private::RawValue": "{}"}"#,
            "found a reserved field name, allowed: any other (line 1, column 2)",
        ),
        (
            r#"{"a": [{"$serde_json::private::RawValue": "{}"}]}"#,
            "found a reserved field name, allowed: any other (line 1, column 9)",
        ),
        (
            r#"{"a": 1, "$serde_json::private::RawValue": "{}"}"#,
            r#"["$serde_json::private::RawValue"]: the name is reserved, allowed: any other (line 1, column 10)"#,
        ),
    ] {
        assert_eq!(error_text(text), error, "{text}");
        assert!(Document::parse(text).is_err(), "{text}");
    }
}

#[test]
fn integers_must_fit_in_double_precision() {
    for good in [
        "0",
        "-0",
        "-0.0e7",
        "1",
        "-1",
        "4.50",
        "2e-3",
        "9007199254740991",
        "-9007199254740992",
        "10000000000000000000000",
    ] {
        assert!(Document::parse(good).is_ok(), "{good}: {:?}", Document::parse(good));
    }
    for bad in ["9007199254740993", "-9007199254740993", "12345678901234567890", "123456789012345678901234567890"] {
        let error = "a number that fits in double precision; write longer numbers as strings";
        assert_eq!(Document::parse(bad).unwrap_err().message, format!("found {bad}, allowed: {error}"));
    }
    for bad in ["1e400", "-1e309", "1.8e308"] {
        let error = format!("found {bad}, allowed: a number up to 1.7976931348623157e308");
        assert_eq!(Document::parse(bad).unwrap_err().message, error);
    }
    let message = Document::parse(&"7".repeat(10_000)).unwrap_err().message;
    assert!(message.starts_with("found ") && message.chars().count() < 200, "{message}");
}

#[test]
fn free_form_values_are_preserved_and_a_bom_is_skipped() {
    assert_eq!(from_str::<Value>("\u{feff}{}"), Ok(json!({})));
    let text = r#"{"a": [1, -2, 3.5, 1e3, true, false, null, "x\u00e9\n"], "b": {"c": {}, "d": []}, "": 0, "big": 10000000000000000000000}"#;
    let value: Value = from_str(text).unwrap();
    let expected = json!({
        "a": [1, -2, 3.5, 1000, true, false, null, "xé\n"], "b": {"c": {}, "d": []}, "": 0, "big": 1e22,
    });
    assert_eq!(value, expected);
}

#[test]
fn nesting_and_size_have_limits() {
    let nested = |depth| format!("{}{}", "[".repeat(depth), "]".repeat(depth));
    assert!(Document::parse(&nested(DEPTH_MAX)).is_ok());
    let error = Document::parse(&nested(DEPTH_MAX + 1)).unwrap_err();
    assert_eq!((error.message.as_str(), error.at), ("nested too deep, allowed: 64 levels", Some((1, 65))));
    assert!(error.path.starts_with("[0][0]"));
    assert!(Document::parse(&nested(crate::support::effort::either(BYTES_MAX / 2, 1_000))).is_err());
    assert_eq!(
        Document::parse(&nested(BYTES_MAX)).unwrap_err().message,
        "found 2097152 bytes, allowed: at most 1048576 bytes"
    );

    let long_name = "n".repeat(1000);
    let deep = format!("{}1{}", format!("{{\"{long_name}\":").repeat(65), "}".repeat(65));
    assert!(Document::parse(&deep).unwrap_err().to_string().chars().count() < 300);
}

#[test]
fn quoted_text_is_sanitised_and_truncated() {
    for (text, message) in [
        (r#""\u001b[2J\u202ex""#.to_owned(), r#"found "\u{1b}[2J\u{202e}x", allowed: an object"#.to_owned()),
        (r#""say \"hi\"""#.to_owned(), r#"found "say \"hi\"", allowed: an object"#.to_owned()),
        (format!("\"{}\"", "東".repeat(5000)), format!("found \"{}…\", allowed: an object", "東".repeat(29))),
    ] {
        assert_eq!(from_str::<Map<String, Value>>(&text).unwrap_err().into_iter().next().unwrap().message, message);
    }
    let error_text = error_text(r#"{"note": {"\u0007": 1, "\u0007": 1}}"#);
    assert!(!error_text.contains(is_hidden) && error_text.contains("duplicate field"), "{error_text}");
}

#[test]
fn a_long_path_keeps_both_ends() {
    let error_text = |length: usize| Error::at_path("a".repeat(length - 1) + "z", "wrong").to_string();
    assert_eq!(error_text(200), "a".repeat(199) + "z: wrong");
    assert_eq!(error_text(201), format!("{}…{}z: wrong", "a".repeat(100), "a".repeat(99)));
}

proptest::proptest! {
    #[test]
    fn doubles_round_trip(bits: u64) {
        let number = f64::from_bits(bits);
        if number.is_finite() {
            for text in [format!("{number:e}"), serde_json::to_string(&number).unwrap(), format!("{number:.16e}")] {
                proptest::prop_assert_eq!(from_str::<f64>(&text), Ok(number));
            }
        }
    }

    #[test]
    fn arbitrary_text_never_panics(text in r#"[\[\]{}",:0-9eE.+\-\\u dé\n]{0,40}"#) {
        let strict = from_str::<Value>(&text);
        let plain = serde_json::from_str::<Value>(&text);
        proptest::prop_assert!(strict.is_err() || plain.is_ok());
        for error in strict.err().into_iter().flatten() {
            proptest::prop_assert!(error.at.is_some() && !error.to_string().contains(is_hidden));
        }
    }
}
