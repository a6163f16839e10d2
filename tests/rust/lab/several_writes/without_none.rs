//! Without a fault-free run, the client runs once, and the lab searches for its first write.

use std::path::Path;
use std::process;

use super::*;

#[test]
fn a_later_write_of_another_kind_leaves_the_run_untested() {
    let later_writes = [
        (PAYMENT, "POST /payments"),
        (ORDER.keyless(), "POST /orders"),
        (PAYMENT.keyless().with_token(Token::Expired), "POST /payments"),
        (CREDIT, "PATCH /credits/*"),
        (UPLOAD, "PUT /files/*"),
    ];
    for (later, name) in effort::sampled(later_writes, 2) {
        let report = Test::new(&WITHOUT_NONE, &[ORDER, later]).run();

        report.assert_untested_until_none_is_listed();
        assert_eq!(report.starts, 1);
        assert!(report.warns(&format!("The write {name} is untested")), "{}", report.text);
    }
}

#[test]
fn so_it_does_in_the_mocks_and_over_mcp() {
    for service in effort::sampled([Service::PaymentMock, Service::AnyPathMock, Service::McpShop, Service::McpMock], 2)
    {
        Test::new(&WITHOUT_NONE, &[ORDER, ORDER.keyless()]).on(service).run().assert_untested_until_none_is_listed();
    }
}

#[test]
fn an_untested_write_fails_only_a_run_with_an_aimed_fault_and_no_other_problem() {
    Test::new(&["--fault", "none"], &[ORDER, PAYMENT]).run().assert_passes();
    Test::new(&["--fault", "lost-ack", "--every", "2"], &[PAYMENT.keyless(), ORDER]).run().assert_passes();
    Test::new(&WITHOUT_NONE, &[ORDER, ORDER]).run().assert_passes();

    let report = Test::new(&WITHOUT_NONE, &[ORDER.keyless(), PAYMENT]).run();
    report.assert_duplicate_in("POST /orders");
    assert_eq!(report.result()["untested"], false);
}

#[test]
fn an_update_leaves_the_fault_to_the_post() {
    let report = Test::new(&WITHOUT_NONE, &[UPDATE.or(AfterFailure::Stop), LOGIN, ORDER]).run();

    report.assert_passes();
    assert_eq!(report.deliveries, [[1, 2, 2]]);
    assert_eq!(report.result()["faultedWrites"], json!(["POST /orders"]));
}

#[test]
fn a_client_that_stops_at_its_login_is_told_to_list_none() {
    let steps = [CREDIT, LOGIN.or(AfterFailure::Stop), ORDER];

    Test::new(&WITHOUT_NONE, &steps).run().assert_untested_until_none_is_listed();
    assert!(Test::new(&["--fault", "lost-request"], &steps).run().advises_none());
}

#[test]
fn a_fault_on_a_login_does_not_make_the_next_task_a_defective_retry() {
    let report = Test::new(&WITHOUT_NONE, &[LOGIN, PAYMENT.or(AfterFailure::GoOn), PAYMENT.keyless()]).run();

    report.assert_untested_until_none_is_listed();
}

#[test]
fn a_client_that_only_sends_updates_is_told_to_list_none() {
    for update in effort::sampled([UPLOAD, CREDIT], 2) {
        Test::new(&WITHOUT_NONE, &[update]).run().assert_untested_until_none_is_listed();
        Test::new(&WITH_NONE, &[update]).run().assert_passes();
    }
}

#[test]
fn an_update_takes_no_number_in_a_schedule_or_a_scenario() {
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("second-call-{}.json", process::id()));
    let scenario = json!({ "strategy": "naive-retry", "fault": [{ "call": 2, "response": "lose" }] });
    fs::write(&file, scenario.to_string()).expect("a file");

    for options in [&["--fault", "lost-ack", "--every", "2"][..], &["--scenario", file.to_str().expect("UTF-8")]] {
        let report = Test::new(options, &[CREDIT, UPLOAD, ORDER, UPDATE, PAYMENT.keyless()]).run();

        report.assert_duplicate_in("POST /payments");
        assert_eq!(report.deliveries, [[1, 1, 1, 1, 2]], "{options:?}");
    }
    fs::remove_file(file).expect("it was there");
}
