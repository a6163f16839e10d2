//! The contract presets, as `docs/reference/contracts.md` describes them.

use retryscope::model::by_name::Preset as _;
use retryscope::model::{Contract, Time};
use retryscope_tools::lab::Lab;

use super::{ACME, pay};
use crate::lab::sockets::{Answer, charges, exchange, open, request, setup};

fn open_as(vendor: &str) -> Lab {
    let mut setup = setup("none");
    setup.scenario.contract = Contract::preset(vendor).unwrap();
    open(setup)
}

#[test]
fn a_vendors_key_location_works_only_under_its_preset() {
    for (vendor, header, field) in [
        ("aws-ec2", "other", "ClientToken"),
        ("checkout-com", "Cko-Idempotency-Key", "other"),
        ("google-aip-155", "other", "requestId"),
        ("paypal", "PayPal-Request-Id", "other"),
        ("primer", "X-Idempotency-Key", "other"),
        ("qonto", "X-Qonto-Idempotency-Key", "other"),
        ("square", "other", "idempotency_key"),
    ] {
        let body = format!(r#"{{"customer":"acme","amountCents":1,"{field}":"k"}}"#);
        let post = |lab: &Lab| exchange(lab, &request("POST", "/charges", &format!("{header}: k\r\n"), &body)).unwrap();
        for (contract, expected) in [(vendor, 1), ("stripe-v1", 2)] {
            let lab = open_as(contract);
            post(&lab);
            post(&lab);
            assert_eq!(charges(&lab), expected, "{vendor}'s key under {contract}");
        }

        let lab = open_as(vendor);
        let statuses = [(); 2].map(|()| pay(&lab, Some("k"), ACME).status);
        assert!(statuses == [400, 400] || charges(&lab) == 2, "{vendor} ignores Idempotency-Key");
        let location = if header == "other" { field.replace("Id", "_id") } else { header.to_owned() };
        assert!(lab.engine.settle().result.notes.iter().any(|note| note.contains(&location)), "{vendor}");
    }
}

#[test]
fn square_and_qonto_require_a_key() {
    for vendor in ["square", "qonto"] {
        assert_eq!(pay(&open_as(vendor), None, ACME).status, 400, "{vendor}");
    }
}

#[test]
fn adyen_forgets_a_key_after_seven_days() {
    let lab = open_as("adyen");
    for (day, charge) in [(0, "ch_1"), (6, "ch_1"), (7, "ch_2")] {
        lab.engine.set_time(Time::from_ms(day * 86_400_000));
        assert_eq!(pay(&lab, Some("k"), ACME).body["id"], charge, "day {day}");
    }
}

#[test]
fn google_and_ec2_take_the_key_from_the_query() {
    for (vendor, name, expected) in [
        ("google-aip-155", "requestId", 1),
        ("google-aip-155", "request_id", 1),
        ("aws-ec2", "ClientToken", 1),
        ("paypal", "requestId", 2),
    ] {
        let lab = open_as(vendor);
        for _ in 0..2 {
            assert_eq!(exchange(&lab, &request("POST", &format!("/charges?{name}=k"), "", ACME)).unwrap().status, 201);
        }
        assert_eq!(charges(&lab), expected, "{vendor} {name}");
    }
    let two_keys = request("POST", "/charges?requestId=a", "", r#"{"customer":"a","amountCents":1,"requestId":"b"}"#);
    assert_eq!(exchange(&open_as("google-aip-155"), &two_keys).unwrap().status, 400);
}

/// Sends a key in every vendor's location.
pub(super) fn pay_anywhere(lab: &Lab, key: &str) -> Answer {
    let names =
        ["Idempotency-Key", "Cko-Idempotency-Key", "PayPal-Request-Id", "X-Idempotency-Key", "X-Qonto-Idempotency-Key"];
    let headers = names.map(|name| format!("{name}: {key}\r\n")).concat();
    let body = format!(r#"{{"customer":"acme","amountCents":1,"idempotency_key":"{key}"}}"#);
    exchange(lab, &request("POST", &format!("/charges?ClientToken={key}&requestId={key}"), &headers, &body)).unwrap()
}

#[test]
fn a_key_beyond_the_vendors_limit_is_refused() {
    for (vendor, limit) in
        [("adyen", 64), ("aws-ec2", 64), ("google-aip-155", 36), ("paypal", 108), ("square", 45), ("stripe-v1", 255)]
    {
        let statuses = [limit, limit + 1].map(|length| pay_anywhere(&open_as(vendor), &"k".repeat(length)).status);
        assert_eq!(statuses, [201, 400], "{vendor}");
    }
}

#[test]
fn square_takes_any_text_as_a_key_and_counts_its_bytes() {
    for (letters, status) in [(22, 201), (23, 400)] {
        let body = format!(r#"{{"customer":"acme","amountCents":1,"idempotency_key":"{}"}}"#, "é".repeat(letters));
        assert_eq!(exchange(&open_as("square"), &request("POST", "/charges", "", &body)).unwrap().status, status);
    }
}

#[test]
fn concurrent_copies_find_the_first_request_in_progress_at_every_vendor() {
    for contract in Contract::all().into_iter().filter(|contract| contract.source.is_some() && contract.stores_keys()) {
        let name = contract.name.clone();
        let mut setup = setup("concurrent");
        setup.scenario.contract = contract;
        let lab = open(setup);
        lab.engine.set_time(Time::ZERO);
        assert_eq!(pay_anywhere(&lab, "k").status, 409, "{name}");
        assert_eq!(lab.engine.settle().result.charges, 1, "{name}");
    }
}

#[test]
fn the_error_for_a_missing_key_links_to_documentation() {
    let error = pay(&open_as("ietf-draft"), None, ACME).body;
    assert_eq!(error["type"], Contract::preset("ietf-draft").unwrap().source.unwrap().address.as_str());
}
