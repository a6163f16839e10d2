//! The cause of a failure may lie in another write than the one that got the fault. Each test follows the advice.

use super::*;

const MAIL: Step = Step::new("POST /mails");

#[test]
fn a_job_that_runs_again_is_blamed_for_the_write_that_it_repeats() {
    let cases = [Service::Shop, Service::AnyPathMock, Service::McpShop];
    for service in effort::sampled(cases, 3) {
        let job = |mail| Test::new(&WITH_NONE, &[mail, PAYMENT.or(AfterFailure::Restart)]).on(service);

        let report = job(MAIL.keyless().or(AfterFailure::GoOn)).run();

        assert_eq!(report.result()["verdict"], "duplicate", "{}", report.text);
        let cause = "mails took effect twice, although another write got the fault. The request has no idempotency key";
        assert!(report.cause().contains(cause), "{}", report.text);
        assert!(report.fix().starts_with("Pin the key"), "{}", report.text);
        job(MAIL).run().assert_passes();
    }
}

#[test]
fn a_faulted_write_that_duplicates_keeps_the_blame() {
    let steps = [MAIL.or(AfterFailure::GoOn), PAYMENT.keyless().or(AfterFailure::Restart)];

    let report = Test::new(&WITH_NONE, &steps).run();

    report.assert_duplicate_in("POST /payments");
    assert!(report.cause().ends_with("cannot tell a repeat from a new task."), "{}", report.text);
}

#[test]
fn a_compensation_is_named_and_not_called_a_retry() {
    let report = Test::new(&WITH_NONE, &[PAYMENT.or(AfterFailure::Cancel)]).run();

    report.assert_duplicate_in("POST /payments");
    assert!(report.cause().contains("an extra write, POST /cancellations."), "{}", report.text);
    assert!(report.fix().contains("Resend that request with the same key, or report unknown."), "{}", report.text);
    for advised in effort::sampled([AfterFailure::Retry, AfterFailure::Stop], 2) {
        Test::new(&WITH_NONE, &[PAYMENT.or(advised)]).run().assert_passes();
    }
}

#[test]
fn without_a_fault_free_run_a_compensation_is_blamed_on_no_write() {
    let report = Test::new(&WITHOUT_NONE, &[PAYMENT.or(AfterFailure::Cancel)]).run();

    assert!(report.cause().ends_with("cannot trace them to a repeated request."), "{}", report.text);
}

#[test]
fn an_alert_after_the_failure_passes_once_the_other_writes_are_selected() {
    let test = Test::new(&WITH_NONE, &[PAYMENT.or(AfterFailure::Alert)]);

    let report = test.clone().on(Service::AnyPathMock).run();

    assert!(report.cause().contains("an extra write, POST /logs."), "{}", report.text);
    assert!(report.fix().contains("select the other writes with --match."), "{}", report.text);
    for service in effort::sampled([Service::AnyPathMock, Service::Shop], 2) {
        test.clone().on(service).with(&["--match", "POST /payments"]).run().assert_passes();
    }
}

#[test]
fn a_keyless_write_that_the_expected_number_includes_is_no_login() {
    let test = |refund| Test::new(&WITH_NONE, &[ORDER, refund]).on(Service::AnyPathMock);
    let refund = Step::new("POST /refunds");

    let report = test(refund.keyless()).run();

    assert!(report.fix().starts_with("Pin the key"), "{}", report.text);
    test(refund).run().assert_passes();
    assert!(test(LOGIN).run().fix().starts_with("Select the write with --match."));
}

#[test]
fn the_advice_for_an_outage_has_every_option_that_the_client_needs() {
    let services = [Service::Shop, Service::AnyPathMock, Service::PaymentMock, Service::McpShop, Service::McpMock];
    let cases = [true, false].into_iter().flat_map(|has_none| services.map(|service| (service, has_none)));
    for (service, has_none) in cases.take(effort::either(10, 2)) {
        let steps = [ORDER, PAYMENT].map(|step| step.or(AfterFailure::Stop));
        let test = |has_none| Test::new(&["--faults", if has_none { "none,outage" } else { "outage" }], &steps);

        let report = test(has_none).on(service).run();

        let fix = report
            .fix()
            .replace(". Select each write with --match", r#" --match "POST /orders" --match "POST /payments""#);
        let options = options_between(&fix, "To accept that report, pass ", ". ");
        test(has_none || report.advises_none()).on(service).with(&options).run().assert_passes();
    }
}

#[test]
fn a_repeated_write_on_the_faulted_route_is_named_by_its_number() {
    let steps = [ORDER.keyless().or(AfterFailure::GoOn), ORDER.or(AfterFailure::Restart)];

    let report = Test::new(&WITH_NONE, &steps).run();

    assert!(report.cause().starts_with("POST /orders (1 of 2) took effect twice"), "{}", report.text);
}

#[test]
fn a_second_request_with_other_values_is_not_claimed_to_be_a_retry() {
    let test = |payment| Test::new(&WITH_NONE, &[payment]);

    let report = test(PAYMENT.with_key(Key::NewEachTime).or(AfterFailure::Reword)).run();

    assert!(report.cause().contains("It may be a reworded retry"), "{}", report.text);
    test(PAYMENT).run().assert_passes();
}

#[test]
fn a_key_that_changes_is_not_advised_to_name_the_tasks_and_hides_no_duplicate() {
    let order = ORDER.with_key(Key::NewEachTime).or(AfterFailure::Reword);
    let outage = ["--faults", "none,lost-request", "--every", "1"];

    let report = Test::new(&outage, &[order, PAYMENT.or(AfterFailure::Stop)]).run();

    assert!(report.fix().contains("pass --at-most-once. Also pass --key with a field"), "{}", report.text);
    // The client leaves out its payment, so that the order's second effect makes the total right.
    let runs: [&[Step]; 2] = [&[order, PAYMENT], &[order]];
    let hidden = Test::varying(&WITH_NONE, &runs).with(&["--at-most-once", "--key", "Idempotency-Key"]).run();
    assert_eq!(hidden.effects[1], [2, 0]);
    assert_eq!(hidden.result()["atMostOnce"], false, "{}", hidden.text);
}

#[test]
fn a_request_that_only_prepares_is_not_blamed_on_a_full_page() {
    let shop = Shop::open();
    Test::new(&["--fault", "none"], &[ORDER; 4]).run_against(&shop).assert_passes();
    let steps = [Step::new("POST /drafts"), ORDER].map(|step| step.keyless().or(AfterFailure::Stop));
    let test = Test::new(&WITH_NONE, &steps).with(&["--at-most-once"]);

    let report = test.run_against(&shop);

    assert_eq!(report.result()["faultedWrites"], json!(["POST /drafts"]), "{}", report.text);
    assert!(report.fix().starts_with("Select the write with --match."), "{}", report.text);
    test.with(&["--match", "POST /orders"]).run_against(&shop).assert_passes();
}
