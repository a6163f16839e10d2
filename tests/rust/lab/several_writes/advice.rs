//! Follows each piece of advice about several writes to the letter. A correct client must then pass, and a faulty one
//! must still fail.

use super::*;

const PAY: Step = Step::new("POST /orders/ord_6/pay").with_field("amount");

/// Runs the command once for each line of the advice.
fn follow_separate_runs(report: &Report, test: &Test<'_>) -> Vec<Report> {
    report.separate_runs().iter().map(|options| test.clone().with(options).run()).collect()
}

fn statuses(reports: &[Report]) -> Vec<i32> {
    reports.iter().map(|report| report.status).collect()
}

#[test]
fn the_advice_without_none_has_the_changed_option() {
    let folder = tempfile::tempdir().expect("a folder");
    let record = folder.path().join("run.json");
    let commands = [
        (
            vec!["--fault", "error-after", "--out", record.to_str().expect("UTF-8")],
            ", and leave out --fault and --out.",
        ),
        (vec!["--faults", "error-after"], "."),
    ];
    for (options, ending) in commands {
        let report = Test::new(&options, &[ORDER, PAY]).run();

        assert!(report.fix().starts_with(&format!(r#"Use --faults "none,error-after"{ending}"#)), "{}", report.text);
    }
    Test::new(&["--faults", "none,error-after"], &[ORDER, PAY]).run().assert_passes();
}

#[test]
fn a_write_that_the_expected_number_leaves_out_is_not_blamed_on_a_key() {
    let cases =
        [("none", UPLOAD.keyless()), ("lost-ack", UPLOAD), ("lost-request", UPLOAD.keyless()), ("none", UPLOAD)];
    for (fault, upload) in cases {
        let test = Test::new(&["--fault", fault], &[upload, ORDER]);

        let report = test.with(&["--expect", "1"]).run();

        assert_eq!(report.effects, [[1, 1]]);
        assert!(report.fix().ends_with("change --expect."), "{}", report.text);
    }
}

#[test]
fn a_retry_that_duplicates_is_blamed_on_its_key_even_if_the_expected_number_is_too_low() {
    for after_failure in [AfterFailure::Retry, AfterFailure::Reword] {
        let steps = [ORDER.keyless().or(after_failure), PAYMENT];

        let report = Test::new(&WITHOUT_NONE, &steps).with(&["--expect", "1"]).run();

        assert_eq!(report.effects, [[2, 1]]);
        assert!(report.fix().contains("Pin the key"), "{}", report.text);
    }
}

#[test]
fn a_count_starts_at_the_write_that_a_separate_run_selects() {
    let test = Test::new(&WITHOUT_NONE, &[LOGIN, ORDER, PAY, CREDIT]);

    let report = test.run();

    assert_eq!(
        report.separate_runs(),
        [
            ["--match", "POST /orders", "--expect", "3"],
            ["--match", "POST /orders/*/pay", "--expect", "2"],
            ["--match", "PATCH /credits/*", "--expect", "1"],
        ]
    );
    let runs = follow_separate_runs(&report, &test);
    assert_eq!(statuses(&runs), [0, 0, 0]);
    assert!(runs.iter().all(|run| run.starts == 1));
}

#[test]
fn separate_runs_find_the_faulty_write_over_mcp_and_in_the_mock() {
    let steps = [ORDER, PAYMENT.with_key(Key::NewEachTime)];
    for (service, selection) in [(Service::McpShop, &[][..]), (Service::AnyPathMock, &["--match", "POST /*s"])] {
        let test = Test::new(&WITHOUT_NONE, &steps).on(service);

        let report = test.clone().with(selection).run();

        assert_eq!(statuses(&follow_separate_runs(&report, &test)), [0, 1], "{}", report.text);
    }
}

#[test]
fn writes_on_one_route_are_selected_by_text() {
    let test = Test::new(&WITHOUT_NONE, &[ORDER, ORDER.with_field("gift")]);

    let report = test.run();

    assert_eq!(report.separate_runs().len(), 2, "{}", report.text);
    for (options, text) in report.separate_runs().iter().zip(["orders", "gift"]) {
        let options: Vec<_> = options.iter().map(|option| option.replace("TEXT", text)).collect();
        test.clone().with(&options).run().assert_passes();
    }
}

#[test]
fn a_write_that_is_sent_once_beside_keyed_writes_gets_a_run_with_at_most_once() {
    let cases = [
        (AfterFailure::Stop, &[][..]),
        (AfterFailure::Stop, &["--at-most-once"]),
        (AfterFailure::GoOn, &["--at-most-once"]),
    ];
    for (after_failure, earlier_advice) in effort::sampled(cases, 3) {
        let test = Test::new(&WITH_NONE, &[ORDER, SMS.or(after_failure), PAYMENT]);

        let report = test.clone().with(earlier_advice).run();

        let lines: Vec<_> = report.separate_runs().iter().map(|options| options[1..].join(" ")).collect();
        assert_eq!(
            lines,
            ["POST /orders --expect 3", "POST /sms --expect 2 --at-most-once", "POST /payments --expect 1"]
        );
        follow_separate_runs(&report, &test).iter().for_each(Report::assert_passes);
    }
}

#[test]
fn a_client_that_runs_out_of_work_is_told_to_bring_its_own_or_to_run_separately() {
    let job = [ORDER, PAYMENT];

    let report = Test::varying(&WITH_NONE, &[&job, &job, &[]]).run();

    assert_eq!(report.status, 1);
    assert!(report.fix().contains("fill its queue when it starts"), "{}", report.text);
    Test::new(&WITH_NONE, &job).run().assert_passes();
    let one_job = Test::varying(&["--faults", "lost-ack"], &[&job, &[]]);
    assert_eq!(statuses(&follow_separate_runs(&report, &one_job)), [0, 0]);
}

#[test]
fn a_client_that_takes_another_route_is_told_to_select_its_other_writes() {
    let by_bank = [ORDER, Step::new("POST /transfers")];

    let report = Test::varying(&WITH_NONE, &[&[ORDER, PAYMENT], &by_bank]).run();

    report.assert_untested();
    assert!(report.warns("The write POST /payments is untested"), "{}", report.text);
    assert_eq!(statuses(&follow_separate_runs(&report, &Test::new(&["--faults", "lost-ack"], &by_bank))), [0]);
}

#[test]
fn a_client_whose_only_write_takes_another_route_is_told_to_leave_out_none() {
    let by_bank = [Step::new("POST /transfers")];

    let report = Test::varying(&WITH_NONE, &[&[PAYMENT], &by_bank]).run();

    report.assert_untested();
    assert!(report.fix().ends_with("list only one fault in --faults, without none."), "{}", report.text);
    Test::new(&["--faults", "lost-ack"], &by_bank).run().assert_passes();
}

#[test]
fn a_client_whose_log_lines_are_rivals_passes_with_the_listed_routes() {
    let steps = [LOG.or(AfterFailure::GoOn), ORDER, PAY];
    let cases: [&[&[Step]]; 2] = [&[&steps, &steps[1..]], &[&[LOG.or(AfterFailure::Stop), ORDER, PAY]]];
    for runs in effort::sampled(cases, 2) {
        let test = Test::varying(&WITH_NONE, runs);

        let report = test.run();

        assert!(report.fix().starts_with("Select the write with --match."), "{}", report.text);
        test.with(&report.listed_writes()).run().assert_passes();
    }
}

#[test]
fn the_listed_routes_select_a_write_with_another_id() {
    let pay = |route| Step { route, ..PAY.with_key(Key::NewEachTime) };
    let first = Test::new(&WITHOUT_NONE, &[LOGIN, ORDER, PAY]).on(Service::AnyPathMock).run();

    let report =
        Test::new(&WITH_NONE, &[LOGIN, ORDER, pay("POST /orders/ord_7/pay")]).with(&first.listed_writes()).run();

    report.assert_duplicate_in("POST /orders/*/pay");
}

#[test]
fn a_pattern_that_selects_nothing_gets_a_warning_and_fails_only_alone() {
    let stale = ["--match", "POST /orders/ord_5/pay"];
    for service in effort::sampled([Service::Shop, Service::AnyPathMock], 2) {
        let test = Test::new(&WITH_NONE, &[ORDER]).on(service).with(&stale);

        let alone = test.run();
        let beside_write = test.with(&["--match", "POST /orders"]).run();

        assert_eq!(alone.status, 1);
        beside_write.assert_passes();
        assert_eq!(beside_write.text.matches("selected no request").count(), 2, "one in each run");
        assert!(beside_write.warns(r#"--match "POST /orders/ord_5/pay" selected no request"#));
    }
}
