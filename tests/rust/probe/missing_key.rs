//! Different requests without a key are separate operations.

use crate::probe::run::{COUNT, DATA, in_parallel, probe, quick_cases};
use crate::probe::service::Quirk::{
    ConstantResponse, IgnoresBody, NoReplayMarker, Queued, RequiresKey, SharesEmptyKey, UniqueItems,
};
use crate::probe::service::{Quirk, Service};

const OTHER_DATA: &[&str] = &[r#"--other-data={"item":"lamp {{unique}}"}"#];
const SKIP: &[&str] = &["--skip=concurrent,disconnect,history,changed-body,volatile-headers,reordered-json"];

#[test]
fn only_a_service_that_writes_both_requests_passes() {
    let cases: [(&[Quirk], &[&str], &str); 8] = [
        (&[SharesEmptyKey, IgnoresBody, NoReplayMarker], &[], "fail"),
        (&[SharesEmptyKey], &[], "warn"),
        (&[], &[], "pass"),
        (&[SharesEmptyKey, IgnoresBody], COUNT, "fail"),
        (&[SharesEmptyKey, IgnoresBody, NoReplayMarker, ConstantResponse], COUNT, "fail"),
        (&[SharesEmptyKey, IgnoresBody, NoReplayMarker, ConstantResponse], &[], "unknown"),
        (&[ConstantResponse], COUNT, "pass"),
        (&[Queued], COUNT, "pass"),
    ];
    in_parallel(quick_cases(3, cases), |(quirks, count, status)| {
        let service = Service::new(quirks);
        let run = || probe(&service, &[DATA, OTHER_DATA, SKIP, count]).check("missing-key");
        let check = run();
        assert_eq!(check["status"], status, "{quirks:?} {count:?} {check}");
        let rows = service.rows.lock().iter().filter(|row| row.key.is_empty()).count();
        assert_eq!(rows == 2, status == "pass", "{quirks:?}");

        if status == "fail" {
            assert!(check["cause"].to_string().contains("empty key"), "{check}");
            // The first run has used up the empty key.
            assert_eq!(run()["status"], "fail", "{quirks:?} {count:?}");
        }
    });
}

#[test]
fn without_a_second_valid_body_the_report_says_what_was_not_tested() {
    for (other_data, words) in [(&[][..], "needs --other-data"), (&[r#"--other-data={"item":7}"#], "not tested")] {
        let run = probe(&Service::new(&[SharesEmptyKey, IgnoresBody]), &[DATA, other_data, SKIP]);
        let check = run.check("missing-key");
        assert!(run.code == 0 && check["summary"].to_string().contains(words), "{check}");
        assert_eq!(check["status"] == "skipped", other_data.is_empty(), "{check}");
    }
}

#[test]
fn a_refused_payload_leaves_the_check_unknown_only_if_a_missing_key_gets_the_same_refusal() {
    for (quirks, status) in [(&[UniqueItems, RequiresKey][..], "pass"), (&[UniqueItems], "unknown")] {
        let run = probe(&Service::new(quirks), &[&[r#"--data={"item":"book"}"#], COUNT, SKIP]);

        assert_eq!(run.check("missing-key")["status"], status, "{quirks:?}\n{}", run.summary());
    }
}
