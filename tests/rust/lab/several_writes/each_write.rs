//! After a fault-free run, each write gets the fault in a run of its own.

use super::*;

#[test]
fn each_write_gets_a_run_of_its_own() {
    let [update, login, search] = [UPDATE, LOGIN, SEARCH].map(|step| step.or(AfterFailure::Stop));

    let report = Test::new(&WITH_NONE, &[update, CREDIT, login, ORDER, search, ORDER]).with(&["--strict"]).run();

    report.assert_passes();
    assert_eq!(report.deliveries, [[1, 1, 1, 1, 1, 1], [1, 2, 1, 1, 1, 1], [1, 1, 1, 2, 1, 1], [1, 1, 1, 1, 1, 2]]);
    assert_eq!(report.results.len(), 2);
    assert_eq!(
        report.result()["faultedWrites"],
        json!(["PATCH /credits/*", "POST /orders (1 of 2)", "POST /orders (2 of 2)"])
    );
}

#[test]
fn a_middle_write_is_tested_among_ten() {
    let mut steps = [ORDER; 10];
    steps[1] = ORDER.with_key(Key::NewEachTime);

    Test::new(&WITH_NONE, &steps).run().assert_duplicate_in("POST /orders (2 of 10)");
}

#[test]
fn among_eleven_writes_the_middle_ones_of_a_kind_are_untouched_and_fail_strict() {
    let test = Test::new(&WITH_NONE, &[ORDER; 11]);

    let report = test.run();

    report.assert_passes();
    assert_eq!(report.result()["faultedWrites"], json!(["POST /orders (1 of 11)", "POST /orders (11 of 11)"]));
    assert_eq!(report.text.matches("No fault touched").count(), 1, "{}", report.text);
    assert!(report.warns("No fault touched 9 tasks: request 3 (POST /orders"), "{}", report.text);
    assert_eq!(test.with(&["--strict"]).run().status, 1);
}

#[test]
fn the_action_of_soap_1_2_names_a_write_and_selects_it() {
    let call = |action| Step { action: Some(action), ..Step::new("POST /soap") };
    let test = Test::new(&WITH_NONE, &[call("urn:Order"), call("urn:Pay").with_key(Key::NewEachTime)]);

    test.run().assert_duplicate_in("POST /soap urn:Pay");
    test.with(&["--match", "POST /soap urn:Order"]).run().assert_passes();
}

#[test]
fn a_client_with_one_write_gets_no_further_run() {
    for side_request in effort::sampled([LOG, LOGIN], 2) {
        let report = Test::new(&WITH_NONE, &[side_request, ORDER]).run();

        assert_eq!(report.starts, 2);
        assert_eq!(report.deliveries[1][1], 2, "{}", report.text);
    }
}

#[test]
fn the_last_write_of_a_kind_is_found_by_every_service() {
    let steps = [ORDER, ORDER, ORDER.with_key(Key::NewEachTime)];
    let names = [
        (Service::PaymentMock, "POST /charges (3 of 3)"),
        (Service::Shop, "POST /orders (3 of 3)"),
        (Service::AnyPathMock, "POST /orders (3 of 3)"),
        (Service::McpShop, "orders (3 of 3)"),
        (Service::McpMock, "create_charge (3 of 3)"),
    ];
    for (service, name) in effort::sampled(names, 3) {
        Test::new(&WITH_NONE, &steps).on(service).run().assert_duplicate_in(name);
    }
}

#[test]
fn writes_with_and_without_a_key_are_different_kinds() {
    Test::new(&WITH_NONE, &[ORDER, ORDER.keyless(), ORDER]).run().assert_duplicate_in("POST /orders (2 of 3)");
}

#[test]
fn a_fault_stops_at_its_first_failing_run_and_the_progress_names_each_write() {
    let report = Test::new(&["--faults", "none,lost-ack,lost-request"], &[PAYMENT.keyless(), ORDER]).run();

    let progress: Vec<_> = report
        .progress
        .lines()
        .filter(|line| line.contains(char::is_numeric) && !line.starts_with("running"))
        .collect();
    assert_eq!(
        progress,
        [
            "1: none",
            "The client has 2 writes to test, each in a run of its own.",
            "2 of 5: lost-ack on POST /payments",
            "4 of 5: lost-request on POST /payments",
            "5 of 5: lost-request on POST /orders",
        ]
    );
    assert_eq!(report.results.len(), 3);
}

#[test]
fn the_totals_count_rows_if_there_were_more_runs() {
    let text = |steps| Test::new(&WITH_NONE, steps).with(&["--format", "text"]).run().text;

    assert!(text(&[ORDER, PAYMENT]).contains("Duplicates: 0 of 2 rows\n"));
    assert!(text(&[ORDER.keyless(), PAYMENT]).contains("Duplicates: 1 of 2 runs\n"));
}

#[test]
fn every_format_names_the_write_that_failed_or_the_writes_that_passed() {
    for (format, failure, pass) in effort::sampled(
        [
            ("junit", "fault injected into POST /payments\"", "Fault injected into: POST /orders, POST /payments."),
            (
                "text",
                "Failed under lost-ack; fault injected into POST /payments\n",
                "Tested (lost-request): POST /orders, POST /payments\n",
            ),
            (
                "markdown",
                "Failed under lost-ack; fault injected into POST /payments:",
                "Tested (lost-request): POST /orders, POST /payments\n",
            ),
        ],
        2,
    ) {
        let options = ["--faults", "none,lost-ack,lost-request", "--format", format];

        let report = Test::new(&options, &[ORDER, PAYMENT.keyless()]).run();

        assert!(report.text.contains(failure), "{}", report.text);
        assert!(report.text.contains(pass), "{}", report.text);
    }
}

#[test]
fn a_pass_is_its_first_run_with_the_warnings_of_all() {
    let report = Test::new(&WITH_NONE, &[ORDER, SMS]).run();

    report.assert_passes();
    assert_eq!(report.result()["report"], "completed");
    assert!(report.warns("The client never retried"), "{}", report.text);
}

#[test]
fn each_fault_runs_once_if_the_fault_free_run_fails_or_the_fault_is_not_aimed() {
    for options in [["--expect", "3"], ["--every", "2"]] {
        assert_eq!(Test::new(&WITH_NONE, &[ORDER, PAYMENT]).with(&options).run().starts, 2, "{options:?}");
    }
}

#[test]
#[ignore = "waits for the time limit"]
fn each_run_has_the_whole_time_limit() {
    let report = Test::new(&WITH_NONE, &[ORDER, PAYMENT.or(AfterFailure::Hang)]).with(&["--for", "10s"]).run();

    assert_eq!(report.result()["cutOff"], true, "{}", report.text);
    assert!(report.result()["wallMs"].as_u64().expect("a time") >= 10_000);
    assert_eq!(report.result()["faultedWrites"], json!(["POST /payments"]));
}

/// A word without digits for each number.
fn words(count: u8) -> Vec<String> {
    (0..count)
        .map(|number| [number / 26, number % 26].map(|letter| char::from(b'a' + letter)).iter().collect())
        .collect()
}

#[test]
fn beyond_a_hundred_writes_the_lab_advises_a_route_with_few_enough() {
    let fields = words(100);
    let mut steps: Vec<_> = fields.iter().map(|field| ORDER.with_field(field)).collect();
    steps.extend([ORDER, PAYMENT]);
    for service in effort::sampled([Service::AnyPathMock, Service::Shop, Service::McpShop], 3) {
        let test = Test::new(&WITH_NONE, &steps).on(service);

        let report = test.run();

        assert_eq!((report.status, report.starts), (2, 1));
        assert!(report.progress.contains("has 102 writes to test, and the limit is 100; "), "{}", report.progress);
        let passed =
            test.with(&options_between(&report.progress, "number with ", ", which leaves 101 writes untested")).run();
        passed.assert_passes();
        assert_eq!(passed.starts, 2);
    }
}

#[test]
fn if_no_route_has_few_enough_writes_the_lab_advises_fewer_tasks() {
    let fields = words(101);
    let steps: Vec<_> = fields.iter().map(|field| ORDER.with_field(field)).collect();
    let test = |steps| Test::new(&WITH_NONE, steps).on(Service::AnyPathMock);

    let report = test(&steps).run();

    assert!(report.progress.contains("limit is 100; let the client carry out fewer tasks\n"), "{}", report.progress);
    if effort::is_thorough() {
        let report = test(&steps[1..]).run();
        assert_eq!((report.status, report.starts), (0, 101));
    }
}

#[test]
fn the_rivals_for_a_guessed_route_are_tested_too() {
    // The log line's 202 makes the lab credit it with the first effect.
    let report = Test::new(&WITH_NONE, &[LOG, ORDER.with_key(Key::NewEachTime), PAYMENT]).run();

    assert_eq!(report.status, 1, "{}", report.text);
    assert_eq!(report.effects.last().expect("a run"), &[0, 2, 1]);
    assert_eq!(report.result()["faultedWrites"], json!(["POST /orders"]));
}

#[test]
fn a_request_of_a_new_kind_stands_in_if_it_has_the_route_or_the_fields() {
    let pay = |route| Step::new(route).with_field("amount");
    let variants = [[pay("POST /carts/abc/pay"), pay("POST /carts/xyz/pay")], [PAYMENT, PAYMENT.with_field("coupon")]];
    for [fault_free, later] in effort::sampled(variants, 2) {
        let run = |later| Test::varying(&WITH_NONE, &[&[ORDER, fault_free], &[ORDER, later]]).with(&["--strict"]).run();

        run(later).assert_passes();
        assert_eq!(run(later.with_key(Key::NewEachTime)).result()["verdict"], "duplicate");
    }
}

#[test]
fn the_stand_in_of_one_write_does_not_take_the_fault_of_another() {
    let step = |route| Step::new(route).with_field("amount");
    let fault_free = [step("POST /carts/abc/pay"), step("POST /carts/abc/refund")];
    let later = [step("POST /carts/xyz/pay"), step("POST /carts/xyz/refund").with_key(Key::NewEachTime)];

    Test::varying(&WITH_NONE, &[&fault_free, &later]).run().assert_duplicate_in("POST /carts/*/refund");
}

#[test]
fn a_known_kind_does_not_stand_in() {
    let [order, payment] = [ORDER, PAYMENT].map(|step| step.with_field("amount"));

    let report = Test::varying(&WITH_NONE, &[&[order, payment], &[payment, order]]).run();

    report.assert_passes();
    assert_eq!(report.deliveries, [[1, 1], [1, 2], [2, 1]]);
}

#[test]
fn a_write_that_came_at_another_position_is_aimed_at_once_more() {
    for token in effort::sampled([Token::Expired, Token::Challenged], 2) {
        let [plain, with_401] = [[ORDER, PAYMENT], [ORDER, PAYMENT.with_token(token)]];
        for runs in [[&with_401[..], &plain], [&plain, &with_401]] {
            let report = Test::varying(&WITH_NONE, &runs).run();

            report.assert_passes();
            assert_eq!(report.starts, 4, "{}", report.progress);
            assert!(report.progress.contains("3 of 3: lost-ack on POST /payments, again"), "{}", report.progress);
        }
    }
}

#[test]
fn a_fault_on_the_neighbour_of_a_moved_write_does_not_test_that_write() {
    let guilty = ORDER.with_key(Key::NewEachTime);
    let with_401 = [guilty.with_token(Token::Expired), ORDER, ORDER];
    Test::varying(&WITH_NONE, &[&with_401, &[guilty, ORDER, ORDER]]).run().assert_duplicate_in("POST /orders (1 of 3)");

    if effort::is_thorough() {
        let with_401 = [ORDER.with_token(Token::Expired), ORDER, guilty];
        let report = Test::varying(&WITH_NONE, &[&[ORDER, ORDER, guilty], &with_401]).run();
        report.assert_duplicate_in("POST /orders (3 of 3)");
    }
}

#[test]
fn a_duplicate_of_that_neighbour_is_reported_under_its_own_name() {
    let guilty = ORDER.with_key(Key::NewEachTime);
    let with_401 = [ORDER.with_token(Token::Expired), guilty, ORDER];

    let report = Test::varying(&WITH_NONE, &[&with_401, &[ORDER, guilty, ORDER]]).run();

    report.assert_duplicate_in("POST /orders (2 of 3)");
}

#[test]
fn a_write_that_moves_again_is_untested() {
    let [plain, with_401] = [[ORDER], [ORDER.with_token(Token::Expired)]];

    let report = Test::varying(&WITH_NONE, &[&with_401, &plain, &with_401]).run();

    report.assert_untested();
    assert_eq!(report.starts, 3);
}

#[test]
fn a_client_that_may_stop_has_its_later_writes_tested() {
    let options = ["--at-most-once", "--key", "x-step"];

    let report = Test::new(&WITH_NONE, &[SMS, PAYMENT.keyless()]).with(&options).run();

    report.assert_duplicate_in("POST /payments");
}

#[test]
fn a_replay_of_an_earlier_effect_makes_no_room_for_a_duplicate() {
    for after_failure in [AfterFailure::Retry, AfterFailure::Reword] {
        let steps = [PAYMENT.keyless().or(after_failure), ORDER.with_key(Key::Fixed)];

        let report = Test::new(&WITH_NONE, &steps).run();

        assert_eq!(report.effects, [[1, 1], [2, 0]], "the first run with a fault must fail: {}", report.text);
        assert_eq!(report.status, 1);
    }
}

#[test]
fn nor_does_a_replay_from_before_the_lab_started() {
    let shop = Shop::open();
    let steps = [PAYMENT.keyless(), ORDER.with_key(Key::Fixed)];
    Test::new(&["--fault", "none"], &steps).run_against(&shop).assert_passes();

    let report = Test::new(&WITHOUT_NONE, &steps).run_against(&shop);

    assert_eq!(report.effects[1], [2, 0]);
    assert_eq!(report.result()["doubts"], json!(["stale-key"]), "{}", report.text);
}

#[test]
fn nor_does_the_replay_of_a_write_outside_the_match() {
    for after_failure in [AfterFailure::Retry, AfterFailure::Reword] {
        let steps = [PAYMENT.keyless().or(after_failure), ORDER.with_key(Key::Fixed)];

        let report = Test::new(&WITH_NONE, &steps).with(&["--match", "POST /payments"]).run();

        assert_eq!(report.effects, [[1, 1], [2, 0]]);
        assert_eq!(report.result()["doubts"], json!(["identical-tasks"]), "{}", report.text);
    }
}

#[test]
fn nor_does_a_skipped_write_outside_the_match() {
    let cases: [(_, &[Step]); 4] = [
        (AfterFailure::Reword, &[]),
        (AfterFailure::Retry, &[CREDIT]),
        (AfterFailure::Retry, &[]),
        (AfterFailure::Reword, &[CREDIT]),
    ];
    for (after_failure, later_steps) in effort::sampled(cases, 2) {
        let without_order = [&[PAYMENT.with_key(Key::NewEachTime).or(after_failure)], later_steps].concat();
        let with_order = [&without_order[..], &[ORDER]].concat();

        let report =
            Test::varying(&WITH_NONE, &[&with_order, &without_order]).with(&["--match", "POST /payments"]).run();

        assert_eq!(report.effects[1][0], 2);
        assert_eq!(report.status, 1, "{}", report.text);
    }
}

#[test]
fn a_retry_with_a_pinned_key_passes_beside_writes_outside_the_match() {
    let cases: [&[Step]; 4] = [
        &[PAYMENT.or(AfterFailure::Reword), ORDER],
        &[PAYMENT, ORDER, PAYMENT, ORDER],
        &[PAYMENT.or(AfterFailure::Reword), ORDER, CREDIT],
        &[PAYMENT, LOG, PAYMENT],
    ];
    for steps in effort::sampled(cases, 2) {
        let report = Test::new(&WITH_NONE, steps).with(&["--match", "POST /payments"]).run();

        assert!(report.effects.iter().flatten().all(|effects| *effects <= 1), "{:?}", report.effects);
        report.assert_passes();
    }
}

#[test]
fn a_put_that_raises_the_count_is_a_write() {
    let correct = Test::new(&WITH_NONE, &[UPLOAD, ORDER]).run();

    correct.assert_passes();
    assert_eq!(correct.result()["faultedWrites"], json!(["PUT /files/*", "POST /orders"]));
    Test::new(&WITH_NONE, &[ORDER, UPLOAD.keyless()]).run().assert_duplicate_in("PUT /files/*");
}

#[test]
fn a_put_that_only_sets_a_value_gets_no_fault() {
    let put = Step { route: "PUT /profile", ..UPDATE.or(AfterFailure::Stop) };
    for options in [WITH_NONE, WITHOUT_NONE] {
        let report = Test::new(&options, &[put, ORDER, put]).run();

        report.assert_passes();
        assert_eq!(report.deliveries.last().expect("a run"), &[1, 2, 1]);
    }
}
