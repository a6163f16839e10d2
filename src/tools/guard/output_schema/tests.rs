//! Tests the guard's [prediction](super) of whether a client accepts the content of a result.
//!
//! For example, under `{"type": "string", "maxLength": 1}`, "a" is accepted, 7 has the wrong shape, and an SDK may
//! throw on "ab".

use std::net::TcpListener;
use std::time::Duration;

use serde_json::{Map, Value, json};

use super::Conformance::{self, AllSdksAccept, SdkMayThrow, WrongShape};
use super::OutputSchema;
use crate::guard::clock::SystemClock;

const DRAFT_7: &str = "http://json-schema.org/draft-07/schema#";
/// No machine is slow enough to reach this limit.
const AMPLE_TIME: Duration = Duration::from_hours(1);

fn check(schema: &Value, content: &Value) -> Conformance {
    OutputSchema::new(schema.clone()).check_within(content, AMPLE_TIME)
}

fn assert_first_is_accepted_and_second_may_throw(rows: &Value) {
    for row in rows.as_array().unwrap() {
        let [schema, valid, invalid] = [&row[0], &row[1], &row[2]];
        assert_eq!([check(schema, valid), check(schema, invalid)], [AllSdksAccept, SdkMayThrow], "{row}");
    }
}

#[test]
fn a_missing_field_or_a_wrong_type_is_a_wrong_shape() {
    let schema = OutputSchema::new(json!({
        "type": "object",
        "required": ["id"],
        "properties": {
            "id": { "type": "string" },
            "count": { "type": ["integer", "null"] },
            "note": { "type": "string", "nullable": true },
            "lines": { "type": "array", "items": { "$ref": "#/$defs/order%20line" } },
            "owner": { "oneOf": [{ "$ref": "#/properties/lines/items" }, { "type": "null" }] },
            "prices": { "additionalProperties": { "allOf": [{ "type": "number" }] } },
            "parent": { "anyOf": [{ "$ref": "#" }, { "type": "null" }] },
        },
        "$defs": { "order line": { "type": "object", "required": ["sku"] } },
    }));
    for (content, expected) in [
        (json!({ "id": "7", "count": 2.0, "note": "a", "owner": null, "other": 1 }), AllSdksAccept),
        (json!({ "id": "7", "lines": [{ "sku": 1 }], "owner": { "sku": 1 }, "prices": { "a": 1 } }), AllSdksAccept),
        (json!({ "id": "7", "parent": { "id": "6", "parent": null } }), AllSdksAccept),
        // The Python SDK ignores `nullable`.
        (json!({ "id": "7", "note": null }), SdkMayThrow),
        (Value::Null, WrongShape),
        (json!([]), WrongShape),
        (json!({}), WrongShape),
        (json!({ "id": 7 }), WrongShape),
        (json!({ "id": null }), WrongShape),
        (json!({ "id": "7", "count": 2.5 }), WrongShape),
        (json!({ "id": "7", "lines": [{ "sku": 1 }, {}] }), WrongShape),
        (json!({ "id": "7", "owner": "ada" }), WrongShape),
        (json!({ "id": "7", "prices": { "a": "1" } }), WrongShape),
        (json!({ "id": "7", "parent": { "id": "6", "parent": {} } }), WrongShape),
    ] {
        assert_eq!(schema.check_within(&content, AMPLE_TIME), expected, "{content}");
    }
}

/// Each invalid value below has a wrong type or lacks a field. It is still only `SdkMayThrow`, because the shape check
/// does not look inside keywords such as `if` and `not`.
#[test]
fn the_shape_check_ignores_types_and_required_fields_under_other_keywords() {
    // Each row has a schema, a valid value and an invalid one.
    let rows = json!([
        [
            { "patternProperties": { "^x": { "type": "string" } }, "additionalProperties": false },
            { "x": "" },
            { "x": 1 },
        ],
        [{ "dependencies": { "a": ["b"] } }, { "b": 1 }, { "a": 1 }],
        [
            { "dependentSchemas": { "a": { "required": ["b"] } } },
            { "b": 1 },
            { "a": 1 },
        ],
        [{ "if": { "required": ["a"] }, "then": { "required": ["b"] } }, {}, { "a": 1 }],
        [{ "not": { "type": "string" } }, 1, ""],
        [{ "contains": { "type": "string" } }, [1, ""], [1]],
        [{ "$schema": DRAFT_7, "items": [{ "type": "string" }], "additionalItems": false }, [""], [1]],
    ]);
    assert_first_is_accepted_and_second_may_throw(&rows);
}

#[test]
fn an_sdk_may_throw_if_any_other_keyword_is_violated() {
    // Each row has a schema, a valid value and an invalid one.
    let rows = json!([
        [{ "properties": { "a": {} }, "additionalProperties": false }, { "a": 1 }, { "b": 1 }],
        [{ "properties": { "a": false } }, {}, { "a": 1 }],
        [
            { "allOf": [{ "properties": { "a": {} } }], "unevaluatedProperties": false },
            { "a": 1 },
            { "b": 1 },
        ],
        [
            { "$ref": "#/$defs/a", "unevaluatedProperties": false, "$defs": { "a": { "properties": { "a": {} } } } },
            { "a": 1 },
            { "b": 1 },
        ],
        [{ "propertyNames": { "maxLength": 1 } }, { "a": 1 }, { "ab": 1 }],
        [{ "minProperties": 1 }, { "a": 1 }, {}],
        [{ "oneOf": [{ "type": "number" }, { "type": "integer" }] }, 1.5, 1],
        [{ "anyOf": [{ "type": "string", "enum": ["open"] }, { "type": "null" }] }, "open", "draft"],
        [{ "const": 1 }, 1.0, 2],
        [{ "exclusiveMinimum": 0 }, 1, 0],
        [{ "multipleOf": 5 }, 10, 7],
        [{ "maxLength": 2 }, "éé", "abc"],
        [{ "pattern": "^\\w{1,64}-\\d+$" }, "a-1", "a-b"],
        [{ "format": "date-time" }, "2026-03-02T10:00:00Z", "2026-03-02T10:00:00"],
        [{ "format": "email" }, "ada@shop.test", "ada"],
        [{ "format": "uri" }, "https://shop.test/1", "/1"],
        [{ "format": "uuid" }, "0b986fcd-627b-439f-96f1-0638e2eb50f6", "7"],
        [{ "uniqueItems": true }, [1, 2], [1, 1]],
        // Version 1 of the TypeScript SDK does not know `prefixItems`, so it applies `items` to every item.
        [{ "prefixItems": [{}], "items": false }, [], [1]],
        [{ "$schema": DRAFT_7, "items": [{ "type": "string" }], "additionalItems": false }, [""], ["", ""]],
        // Draft 7 ignores the keywords beside a `$ref`, but the TypeScript SDK applies them.
        [{ "$schema": DRAFT_7, "$ref": "#/definitions/a", "minimum": 1, "definitions": { "a": {} } }, 1, 0],
    ]);
    assert_first_is_accepted_and_second_may_throw(&rows);
}

#[test]
fn a_value_is_accepted_only_if_both_sdks_accept_it() {
    // Each row has a schema, a value that both SDKs accept, and a value that one of them may reject.
    let rows = json!([
        // 2100 is not a leap year.
        [{ "format": "date-time" }, "2024-02-29T10:00:00+0000", "2100-02-29T10:00:00Z"],
        [{ "format": "email" }, "root@shop.test", "root@localhost"],
        [{ "format": "url" }, "https://shop.test/1", "/1"],
        [{ "format": "int32" }, 7, 3_000_000_000_u64],
        [{ "format": "byte" }, "YWI=", "a-b_"],
        // An unknown format is ignored, and the other keywords still apply.
        [{ "format": "currency", "maxLength": 3 }, "EUR", "EURO"],
        [{ "anyOf": [{ "format": "date" }, { "format": "time" }] }, "10:00:00Z", "noon"],
        // `oneOf` needs exactly one branch to fit. The number 1 fits only the second, as formats do not apply to
        // numbers. "10:00:00Z" fits both in Python, which ignores formats.
        [{ "oneOf": [{ "type": "string", "format": "date" }, { "format": "time" }] }, 1, "10:00:00Z"],
        [{ "$schema": DRAFT_7, "pattern": r"^(?!\.)(?=.*a)[a-z.]+$" }, "b.a", ".a"],
        // `\w` matches `é` only in Python.
        [{ "not": { "pattern": r"^\w$" } }, "-", "é"],
        // This pattern is large when compiled, but must still be usable.
        [{ "pattern": "^.{1,255}$" }, "a", ""],
        // JavaScript rounds the larger number down, and Python does not.
        [{ "maximum": 1_u64 << 53 }, 7, (1_u64 << 53) + 1],
        // In JavaScript, `{}` inherits a `constructor`, which is not a string.
        [{ "properties": { "constructor": { "type": "string" } } }, { "constructor": "" }, {}],
        // In draft 4, `1.0` is not an integer.
        [{ "$schema": "http://json-schema.org/draft-04/schema#", "type": "integer" }, 1, 1.0],
    ]);
    assert_first_is_accepted_and_second_may_throw(&rows);
}

#[test]
fn version_2_of_the_typescript_sdk_applies_its_rules_below_newer_keywords() {
    // Each row has a schema, a value that all SDKs accept, and a value that only this one rejects.
    let date = json!({ "format": "date" });
    let rows = json!([
        [{ "prefixItems": [date] }, ["2026-03-02"], ["today"]],
        [{ "unevaluatedItems": date }, ["2026-03-02"], ["today"]],
        [{ "unevaluatedProperties": date }, { "a": "2026-03-02" }, { "a": "today" }],
        [{ "dependentSchemas": { "a": { "properties": { "a": date } } } }, { "a": "2026-03-02" }, { "a": "today" }],
        [{ "contains": date, "minContains": 2 }, ["2026-03-02", "2026-03-03"], ["2026-03-02", "today"]],
        [{ "not": { "prefixItems": [{ "type": "string" }], "contains": { "const": "a" } } }, ["b"], []],
        [{ "dependentRequired": { "constructor": ["a"] } }, { "constructor": 1, "a": 1 }, {}],
        [{ "if": { "properties": { "a": {} } }, "unevaluatedProperties": false }, {}, { "a": 1 }],
    ]);
    assert_first_is_accepted_and_second_may_throw(&rows);
}

#[test]
fn no_sdk_applies_newer_keywords_to_a_schema_of_draft_7() {
    let schema = json!({ "$schema": DRAFT_7, "prefixItems": [{ "format": "date" }] });

    assert_eq!(check(&schema, &json!(["today"])), AllSdksAccept);
}

/// With a flawed schema, the verdict is never `AllSdksAccept`. The shape check still runs if the flaw is in a part
/// that it skips: a pattern, a description, an unused definition or a reference that it cannot resolve.
#[test]
fn a_flaw_that_the_shape_check_skips_still_lets_it_find_a_wrong_shape() {
    // The schemas refer to this listener's address, so that the test can prove that nothing is fetched.
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let remote = format!("http://{}/schema.json", listener.local_addr().unwrap());
    for part in [
        // A lookahead is supported only at the start of a pattern.
        json!({ "pattern": "a(?!b)" }),
        // Python lacks `\p`.
        json!({ "pattern": r"\p{L}" }),
        // This is too large when compiled.
        json!({ "pattern": "(x{1000}){1000}" }),
        // A description must be a string.
        json!({ "description": null }),
        json!({ "$ref": remote }),
        json!({ "$ref": "#/$defs/missing" }),
        json!({ "not": { "$ref": remote } }),
        // `text` is not a type.
        json!({ "$defs": { "unused": { "type": "text" } } }),
    ] {
        // The address in `$schema` is not a flaw, but must not be fetched either.
        let schema = json!({
            "$schema": remote, "required": ["a"], "properties": { "a": part }, "additionalProperties": false,
        });
        assert_eq!(check(&schema, &json!({ "a": "a" })), SdkMayThrow, "{part}");
        // An extra field is not a wrong shape, but a missing field is.
        assert_eq!(check(&schema, &json!({ "a": "a", "b": 1 })), SdkMayThrow, "{part}");
        assert_eq!(check(&schema, &json!({})), WrongShape, "{part}");
    }
    assert!(listener.accept().is_err(), "the validator fetched a schema");
}

#[test]
fn a_flaw_that_the_shape_check_reads_disables_it() {
    // Each level refers to the next one 30 times, so the schema explodes when the guard inlines its references.
    let next = |level: usize| json!({ "$ref": format!("#/levels/{}", level + 1) });
    let levels: Value = (0..8).map(|level| json!({ "allOf": vec![next(level); 30] })).collect();
    let too_many_members: Map<_, _> = (0..10_000).map(|number| (number.to_string(), json!({}))).collect();
    for mut schema in [
        // `record` is not a type.
        json!({ "type": "record" }),
        // These schemas are circular, explosive and too large.
        json!({ "anyOf": [{ "$ref": "#" }, { "$ref": "#" }] }),
        json!({ "$ref": "#/levels/1", "levels": levels }),
        json!({ "properties": too_many_members }),
    ] {
        // If the shape check could run, the missing `id` would give `WrongShape`.
        schema["required"] = json!(["id"]);
        assert_eq!(check(&schema, &json!({})), SdkMayThrow);
    }
}

fn nested_lists(depth: usize) -> Value {
    (0..depth).fold(json!(1), |inner, _| json!([inner]))
}

#[test]
fn an_sdk_may_throw_on_a_validation_that_would_never_end() {
    // Each level of the content is checked four times as often as the level above it.
    let list = json!({ "items": { "$ref": "#" } });
    let schema = OutputSchema::new(json!({ "allOf": [list, list, list, list] }));
    assert_eq!(schema.check(&nested_lists(20), &SystemClock), SdkMayThrow);
}

#[test]
fn the_deepest_content_under_the_deepest_schema_fits_the_stack() {
    let list = json!({ "type": "array", "items": { "$ref": "#" } });
    // 15 levels and the `$ref` reach the guard's limit on nested schemas, and 128 is the JSON parser's limit. The
    // innermost value, 1, is not an array, so the verdict shows that the validator got there.
    let schema = (0..15).fold(list, |inner, _| json!({ "allOf": [{}], "oneOf": [inner] }));
    assert_eq!(check(&schema, &nested_lists(128)), WrongShape);
}
