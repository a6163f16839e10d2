//! The safety check tries the events that a file's own choices are about, and every report names those choices.

use retryscope::model::spec::RunSpec;
use retryscope::search::safety::{ExtraRuns, Trigger};
use retryscope::search::{Bounds, Forbid, coverage};
use retryscope::trace::OutcomeKind;
use serde_json::{Value, json};

use crate::support::run_on_file;

fn bounds() -> Bounds {
    Bounds { calls: 2, faults: 1, ..Bounds::default() }
}

fn untested(spec: &RunSpec, bounds: &Bounds) -> String {
    coverage::describe_untested(spec, bounds, &ExtraRuns::of_spec(spec, bounds))
}

fn spec(mut file: Value) -> RunSpec {
    file["fault"] = json!("none");
    RunSpec::from_json(&file.to_string()).unwrap_or_else(|errors| panic!("{file}: {errors}"))
}

/// The part of the check that fails. Its saved counterexample must open, and end in the same way.
fn failing_part(file: Value, forbid: Forbid) -> Option<Trigger> {
    let spec = spec(file);
    let mut search = spec.exploration(bounds(), vec![forbid]);
    while search.advance(64, || false) {}
    let failure = search.failure()?;
    let saved = RunSpec::from_json(&json!(failure.spec()).to_string()).unwrap();
    assert!(saved.simulate().unwrap().kinds().contains(&failure.counterexample.kind));
    Some(failure.trigger)
}

const FALSE_SUCCESS: Forbid = Forbid::Kind(OutcomeKind::FalseSuccess);

#[test]
fn a_hashed_key_meets_a_reworded_retry_and_a_second_operation() {
    let hashed = json!({ "key": "hashed" });
    let late_agent = json!({ "startsAt": "1m", "strategy": hashed, "task": { "id": "b", "tool": "t", "args": {} } });
    for file in [
        json!({ "strategy": hashed }),
        json!({ "strategy": { "key": "hashed", "maxAttempts": 1 } }),
        json!({ "strategy": { "key": "hashed", "verify": "by-key" }, "contract": { "reads": { "byKey": true } } }),
        json!({ "strategy": "pinned-intent-key", "others": [late_agent] }),
    ] {
        assert_eq!(failing_part(file.clone(), Forbid::Duplicate), Some(Trigger::Rewording), "{file}");
        assert_eq!(failing_part(file.clone(), FALSE_SUCCESS), Some(Trigger::SecondOperation), "{file}");
    }
    let short_keys = json!({ "strategy": hashed, "contract": { "retention": "1m" } });
    assert_eq!(failing_part(short_keys, FALSE_SUCCESS), Some(Trigger::SecondOperation));
}

#[test]
fn a_service_that_stores_its_key_apart_from_the_effect_meets_a_crash() {
    for (contract, forbid, expected) in [
        // An error that is not stored separates the two as well, and the search finds that first.
        (json!({ "recorded": "after" }), Forbid::Duplicate, Some(Trigger::Faults)),
        (json!({ "recorded": "after", "stores": "everything" }), Forbid::Duplicate, Some(Trigger::ServiceCrash)),
        (
            json!({ "recorded": "before", "unfinished": "success", "stores": "everything" }),
            FALSE_SUCCESS,
            Some(Trigger::ServiceCrash),
        ),
        (json!({ "recorded": "before" }), FALSE_SUCCESS, None),
        (json!({}), Forbid::Duplicate, None),
    ] {
        let file = json!({ "strategy": { "key": "pinned" }, "contract": contract });
        assert_eq!(failing_part(file, forbid), expected, "{contract}");
    }
}

#[test]
fn the_check_claims_only_what_it_tried() {
    let tried =
        |spec: &RunSpec| coverage::describe_tested(&bounds(), spec.exploration(bounds(), Vec::new()).extra_runs());
    let usual = spec(json!({ "strategy": { "key": "pinned" } }));
    assert!(
        tried(&usual).ends_with("; an agent crash; every attempt failing; 75 ordinary events"),
        "{}",
        tried(&usual)
    );

    let rejected = spec(json!({ "strategy": { "key": "pinned" }, "whatIf": ["rejected"] }));
    assert!(!tried(&rejected).contains("crash") && untested(&rejected, &bounds()).contains(", crashes,"));

    let hashed = spec(json!({ "strategy": { "key": "hashed" } }));
    assert!(tried(&hashed).contains("; a reworded retry; a second operation;"));
    let narrow = Bounds { faults: 0, ..bounds() };
    assert!(["reworded retries", "a second operation"].iter().all(|name| untested(&hashed, &narrow).contains(name)));
}

#[test]
fn every_report_names_the_key_the_service_and_the_circumstances() {
    let file = json!({ "strategy": { "key": "hashed" }, "fault": "none", "whatIf": ["keys-ignored", "rejected"] });
    for command in [
        "check",
        "check --format junit",
        "explore --faults 1",
        "explore --faults 1 --format json",
        "explore --faults 1 --format junit",
        "odds --samples 1",
        "odds --samples 1 --format json",
        "summary",
        "summary --format markdown",
        "export --format mermaid",
    ] {
        let (_, output) = run_on_file(command, &file);
        for words in ["hashed key", "the service ignores keys", "the service rejects every request"] {
            assert!(output.contains(words), "{command} lacks {words:?}:\n{output}");
        }
        assert!(!output.contains("honours") && !output.contains("differs from the preset"), "{command}:\n{output}");
    }
}
