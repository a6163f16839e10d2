//! The line with which a pass names the kinds of fault that it did not try.

use std::time::Duration;

use super::{Policy, RESET, Run};

/// The options of the further run that a report names.
fn further_options(run: &Run) -> Vec<&str> {
    let (_, options) = run.text.split_once("Run again with ").unwrap_or_else(|| panic!("no hint: {}", run.text));
    options.trim_end_matches('.').split(' ').collect()
}

#[test]
fn the_further_run_finds_a_client_that_resends_only_after_a_503() {
    let client = Policy { resends_after: vec![503], ..Policy::careful() };
    let first = Run::of(&["--any-path", "--faults", "none,lost-ack"], &client);
    first.expect(0, "Not tried: a timeout after the effect, a 5xx after the effect. Run again with");

    let client = Policy { timeout: Some(Duration::from_secs(1)), ..client };
    Run::of(&[&["--any-path"], &further_options(&first)[..]].concat(), &client).expect(1, "Failed under gateway-503");
}

#[test]
fn a_5xx_that_was_not_retried_leaves_the_other_statuses_untried() {
    let client = Policy { resends_after: vec![502, 504], ..Policy::careful() };
    for (faults, untried) in [
        ("none,gateway-503", "reset after the effect, a 502 after the effect, a 504 after the effect. Run"),
        ("none,error-after", "a 502 after the effect, a 503 after the effect, a 504 after the effect. Run"),
    ] {
        let first = Run::of(&["--any-path", "--faults", faults], &client);
        first.expect(0, untried);

        let further_faults = further_options(&first)[1];
        Run::of(&["--any-path", "--faults", further_faults], &client).expect(1, "Failed under gateway-502");
    }
}

#[test]
fn a_client_that_never_resends_can_try_every_status() {
    let faults = "none,lost-ack,gateway-502,gateway-503,gateway-504";

    let run = Run::of(&["--any-path", "--faults", faults], &Policy::careful());

    run.expect(0, "Not tried: a timeout after the effect. Run again");
}

#[test]
fn a_correct_client_passes_the_further_run() {
    let client = Policy { has_key: true, resends_after: vec![RESET, 503], ..Policy::default() };
    let impatient = Policy { timeout: Some(Duration::from_secs(1)), ..client.clone() };
    let first = Run::of(&["--faults", "none,lost-ack", "--lost", "hold", "--strict"], &impatient);
    first.expect(0, "Not tried: a reset after the effect, a 5xx after the effect, a copy of the request.");

    Run::of(&further_options(&first), &client).expect(0, "Not tried: a timeout after the effect. Run again");
}

#[test]
fn only_a_passing_text_report_has_the_line_and_it_names_only_what_can_pass() {
    let keyed = Policy { has_key: true, resends_after: vec![RESET, 500], ..Policy::careful() };
    let keyless = Policy { has_key: false, ..keyed.clone() };
    for (options, client, expected) in [
        (
            "--faults none,lost-ack,error-after,redelivery",
            &keyed,
            "a timeout after the effect. Run again with --faults none,lost-ack --lost hold.",
        ),
        (
            "--faults none,lost-request,gateway-502 --at-most-once",
            &keyed,
            "a timeout after the effect, a reset after the effect, a 503 after the effect, a 504 after the effect. Run again with --faults none,lost-ack,gateway-503,gateway-504 --lost hold, and then with --faults none,lost-ack --lost reset.",
        ),
        (
            "--fault lost-ack",
            &Policy::careful(),
            "a timeout after the effect, a 5xx after the effect. Run again with --fault lost-ack --lost hold, then with --fault gateway-503.",
        ),
        ("--faults none,lost-ack", &keyless, ""),
        ("--faults none,lost-ack --format junit", &keyed, ""),
        ("--faults none,lost-ack --format json", &keyed, ""),
    ] {
        let run = Run::of(&options.split(' ').collect::<Vec<_>>(), client);

        assert_eq!(run.text.split_once("Not tried: ").unwrap_or_default().1, expected, "{options}: {}", run.text);
    }
}
