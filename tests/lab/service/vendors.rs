//! The contract presets, as `docs/contracts.md` describes them.

use retryscope::lab::Lab;
use retryscope::model::contract::InProgress;
use retryscope::model::{Contract, Time};

use super::{ACME, pay};
use crate::wire::{charges, exchange, open, request, setup};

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
        let post = |lab: &Lab, extra: &str| {
            exchange(lab, &request("POST", "/charges", &format!("{header}: k\r\n{extra}"), &body)).unwrap().status
        };
        for (contract, expected) in [(vendor, 1), ("stripe-v1", 2)] {
            let lab = open_as(contract);
            post(&lab, "");
            post(&lab, "");
            assert_eq!(charges(&lab), expected, "{vendor}'s key under {contract}");
        }
        assert_eq!(post(&open_as(vendor), "idempotency-key: different\r\n"), 400, "{vendor}");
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
fn checkout_com_rejects_a_concurrent_request() {
    assert_eq!(Contract::preset("checkout-com").unwrap().in_progress, InProgress::Conflict);
}
