//! `gateway-502`, `gateway-503` and `gateway-504`: the service commits, and the client gets a gateway's error.

use retryscope_core::report::story;
use retryscope_tools::lab::faults;

use crate::lab::service::ACME;
use crate::lab::sockets::{charges, exchange, open, request, setup};

#[test]
fn the_error_follows_the_commit_whether_the_fault_is_planned_or_armed() {
    let stripe = "amount=4900&currency=usd&source=tok_visa";
    for (fault, status) in [("gateway-502", 502), ("gateway-503", 503), ("gateway-504", 504)] {
        for (path, body) in [("/charges", ACME), ("/v1/charges", stripe)] {
            let armed = open(setup("none"));
            armed.engine.arm(&faults::named(fault).expect("a fault"));
            for lab in [open(setup(fault)), armed] {
                let pay =
                    || exchange(&lab, &request("POST", path, "idempotency-key: a\r\n", body)).expect("a response");
                assert_eq!((pay().status, charges(&lab)), (status, 1));
                assert!(pay().head.contains("idempotent-replayed: true"));
                assert_eq!(charges(&lab), 1);
                let events = story::text(&lab.engine.inspect(|live, _| live.trace().clone()));
                assert!(events.contains(&format!("Attempt 1 gets status {status} from the gateway")), "{events}");
                assert!(!events.contains("reset") && !events.contains("never see"), "{events}");
            }
        }
    }
}

#[test]
fn only_the_gateways_errors_are_attributed_to_it() {
    let lab = open(setup("none"));
    for fault in ["gateway-502", "error-after"] {
        lab.engine.arm(&faults::named(fault).expect("a fault"));
        exchange(&lab, &request("POST", "/charges", "", ACME)).expect("a response");
    }
    let events = story::text(&lab.engine.inspect(|live, _| live.trace().clone()));
    assert!(events.contains("Attempt 1 gets a server error from the gateway"), "{events}");
    assert!(events.contains("attempt 2 got a server error"), "{events}");
}

#[test]
fn a_reset_is_no_variant_of_them() {
    for fault in ["gateway-502", "gateway-503", "gateway-504"] {
        assert_eq!(faults::for_reset(&faults::named(fault).expect("a fault")), None);
    }
}
