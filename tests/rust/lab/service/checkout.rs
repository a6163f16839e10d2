//! Stripe checkouts: intents, captures, refunds, declines, and the task that each payment belongs to.

use std::io::Write as _;

use retryscope::model::{Contract, SimDuration, Time};
use retryscope::trace::Verdict;
use retryscope_tools::lab::Lab;
use retryscope_tools::lab::engine::{LossMode, Setup};
use retryscope_tools::lab::options::Options;
use serde_json::{Value, json};

use crate::lab::sockets::{charges, connect, exchange, open, open_with, request, setup, until};

const ORDER: &str = "amount=500&currency=usd";
const CONFIRM: &str = "payment_intents/pi_lab_1/confirm";
const CARD: &str = "payment_method=pm_card_visa";

/// The response body, or `Null` after a reset.
fn post_with(lab: &Lab, headers: &str, path: &str, form: &str) -> Value {
    exchange(lab, &request("POST", &format!("/v1/{path}"), headers, form)).map_or_default(|response| response.body)
}

fn post(lab: &Lab, path: &str, form: &str) -> Value {
    post_with(lab, "", path, form)
}

fn get(lab: &Lab, path: &str) -> Value {
    exchange(lab, &request("GET", &format!("/v1/{path}"), "", "")).unwrap().body
}

fn verdict(lab: &Lab) -> Option<Verdict> {
    lab.engine.settle().result.verdict
}

fn open_resetting(fault: &str, key: Option<&str>) -> Lab {
    let options = Options { key: key.map(str::to_owned), ..Options::default() };
    open_with(Setup { lost: LossMode::Reset, ..setup(fault) }, None, options)
}

#[test]
fn a_checkout_with_a_decline_a_capture_and_a_refund_is_one_charge() {
    let lab = open(setup("none"));
    assert_eq!(post(&lab, "customers", "email=a@example.com")["id"], "cus_lab_1");
    let intent = post(&lab, "payment_intents", &format!("{ORDER}&customer=cus_lab_1&capture_method=manual"));
    assert_eq!(intent["status"], "requires_payment_method");
    assert_eq!(post(&lab, CONFIRM, "")["error"]["code"], "payment_intent_unexpected_state");
    assert_eq!(post(&lab, CONFIRM, "payment_method=pm_card_chargeDeclined")["error"]["type"], "card_error");
    assert_eq!(get(&lab, "payment_intents/pi_lab_1")["last_payment_error"]["code"], "card_declined");
    assert_eq!(post(&lab, "payment_intents/pi_lab_1", "amount=600")["amount"], 600);
    assert_eq!(post(&lab, CONFIRM, CARD)["amount_capturable"], 600);

    let capture = |form| post(&lab, "payment_intents/pi_lab_1/capture", form);
    assert_eq!(capture("amount_to_capture=601")["error"]["param"], "amount_to_capture");
    assert_eq!(capture("final_capture=false")["error"]["param"], "final_capture");
    assert_eq!(capture("amount_to_capture=400&expand[]=latest_charge")["latest_charge"]["amount_captured"], 400);
    assert_eq!(capture("")["error"]["code"], "payment_intent_unexpected_state");

    assert_eq!(post(&lab, "refunds", "charge=ch_1&amount=401")["error"]["param"], "amount");
    assert_eq!(post(&lab, "refunds", "charge=ch_1&amount=100")["amount"], 100);
    assert_eq!(post(&lab, "refunds", "payment_intent=pi_lab_1")["amount"], 300);
    assert_eq!(post(&lab, "refunds", "charge=ch_1")["error"]["code"], "charge_already_refunded");
    assert_eq!(get(&lab, "charges/ch_1")["refunded"], true);
    assert_eq!((verdict(&lab), charges(&lab)), (Some(Verdict::ExactlyOnce), 1));

    lab.engine.reset(None);
    assert_eq!(get(&lab, "payment_intents/pi_lab_1")["error"]["code"], "resource_missing");
}

#[test]
fn parameters_that_affect_money_are_honoured_or_refused() {
    let lab = open(setup("none"));
    for (path, extra, pointer, expected) in [
        ("charges", "capture=False", "/captured", json!(false)),
        ("charges", "capture=0", "/error/param", json!("capture")),
        ("charges", "capture_method=manual", "/error/param", json!("capture_method")),
        ("charges", "transfer_data[destination]=acct_1", "/error/param", json!("transfer_data")),
        ("charges", "source=tok_chargeDeclinedExpiredCard", "/error/code", json!("expired_card")),
        ("charges", "card[number]=4000+0000+0000+0002", "/error/decline_code", json!("generic_decline")),
        ("charges?capture=false", "", "/amount_captured", json!(0)),
        ("payment_intents", "confirm=false", "/amount_received", json!(0)),
        ("payment_intents", "confirm=yes", "/error/param", json!("confirm")),
        ("payment_intents", "confirm=true&capture=false", "/error/param", json!("capture")),
        ("payment_intents", "confirm=true&capture_method=later", "/error/param", json!("capture_method")),
        (
            "payment_intents",
            "confirm=true&payment_method_options[card][capture_method]=manual",
            "/amount_received",
            json!(0),
        ),
        ("payment_intents", "payment_method_types[]=ideal", "/error/param", json!("payment_method_types")),
        (
            "payment_intents",
            "confirm=true&payment_method=pm_card_authenticationRequired",
            "/error/param",
            json!("payment_method"),
        ),
    ] {
        let body = post(&lab, path, &format!("{ORDER}&payment_method_data[card][token]=tok_visa&{extra}"));
        assert_eq!(body.pointer(pointer), Some(&expected), "{extra}: {body}");
    }
    post(&lab, "customers", "source=tok_chargeCustomerFail");
    assert_eq!(post(&lab, "charges", &format!("{ORDER}&customer=cus_lab_1"))["error"]["type"], "card_error");
    assert_eq!(charges(&lab), 3, "only the three authorisations");
    assert_eq!(post(&lab, "charges/ch_1/capture", "")["captured"], true);
    assert_eq!(post(&lab, "payment_intents/pi_3/cancel", "")["status"], "canceled");
    assert_eq!(post(&lab, "charges/ch_3/capture", "")["error"]["code"], "charge_already_refunded");
}

#[test]
fn a_card_that_radar_blocks_can_be_attached_but_not_charged() {
    let lab = open_resetting("none", None);
    for token in ["tok_radarBlock", "tok_chargeDeclinedFraudulent"] {
        let customer = post(&lab, "customers", &format!("source={token}"));
        let charge = post(&lab, "charges", &format!("{ORDER}&source={token}"));

        assert_eq!(customer["object"], "customer", "{token}");
        assert_eq!(charge["error"]["decline_code"], "fraudulent", "{token}");
    }
}

#[test]
fn an_intent_is_charged_once_whatever_the_keys() {
    for fault in ["lost-ack", "redelivery", "error-after"] {
        for (headers, status) in [("", Value::Null), ("idempotency-key: k\r\n", json!("succeeded"))] {
            let lab = open_resetting(fault, None);
            post(&lab, "payment_intents", ORDER);
            post_with(&lab, headers, CONFIRM, CARD);
            assert_eq!(post_with(&lab, headers, CONFIRM, CARD)["status"], status, "{fault}");
            assert_eq!(get(&lab, "payment_intents/pi_lab_1")["status"], "succeeded");
            assert_eq!((verdict(&lab), charges(&lab)), (Some(Verdict::ExactlyOnce), 1), "{fault}");
        }
    }
}

#[test]
fn a_late_or_slow_confirmation_sees_the_current_state() {
    let mut slow = setup("none");
    slow.scenario.contract = Contract { processing: SimDuration::secs(5), ..Contract::default() };
    for setup in [setup("late-commit"), slow] {
        for is_cancelled in [false, true] {
            let lab = open(setup.clone());
            lab.engine.set_time(Time::ZERO);
            post(&lab, "payment_intents", ORDER);
            let confirm = |calls| {
                let mut connection = connect(&lab);
                connection.write_all(&request("POST", &format!("/v1/{CONFIRM}"), "", CARD)).unwrap();
                until(&lab, |lab| lab.engine.inspect(|live, _| live.calls()) == calls);
            };
            confirm(1);
            if is_cancelled {
                assert_eq!(post(&lab, "payment_intents/pi_lab_1/cancel", "")["status"], "canceled");
            }
            confirm(2);
            lab.engine.finish(lab.engine.run_number());
            assert_eq!(charges(&lab), usize::from(!is_cancelled));
        }
    }
}

#[test]
fn one_key_serves_one_request_on_every_endpoint() {
    let lab = open(setup("none"));
    let keyed = |key: &str, path, form: &str| post_with(&lab, &format!("idempotency-key: {key}\r\n"), path, form);
    assert_eq!(keyed("a", "payment_intents", ORDER), keyed("a", "payment_intents", ORDER));
    keyed("declined", CONFIRM, "payment_method=pm_card_chargeDeclined");
    for key in ["a", "declined"] {
        assert_eq!(keyed(key, CONFIRM, CARD)["error"]["type"], "idempotency_error");
    }
    assert_eq!(keyed("b", CONFIRM, CARD)["status"], "succeeded");
    let refund = "charge=ch_1&amount=1";
    assert_eq!(keyed("b", "refunds", refund)["error"]["type"], "idempotency_error");
    assert_eq!(keyed("c", "refunds", refund), keyed("c", "refunds", refund));
    assert_eq!(verdict(&lab), Some(Verdict::ExactlyOnce));
    assert_eq!(keyed("d", "refunds", refund)["id"], "re_2");
    assert_eq!(verdict(&lab), None, "the second refund may be a duplicate");
}

#[test]
fn intents_are_listed_newest_first_however_they_were_confirmed() {
    let lab = open(setup("none"));
    let created = [false, true, false, false, true]
        .map(|confirm| post(&lab, "payment_intents", &format!("{ORDER}&{CARD}&confirm={confirm}")));
    post(&lab, CONFIRM, CARD);
    let mut cursor = "";
    for (index, intent) in created.iter().enumerate().rev() {
        let page = get(&lab, &format!("payment_intents?limit=1&starting_after={cursor}"));
        assert_eq!((&page["data"][0]["id"], &page["has_more"]), (&intent["id"], &json!(index > 0)));
        cursor = intent["id"].as_str().unwrap();
    }
}

#[test]
fn payments_are_grouped_by_task_and_never_by_card() {
    const DUPLICATE: Option<Verdict> = Some(Verdict::Duplicate);
    const ONCE: Option<Verdict> = Some(Verdict::ExactlyOnce);
    // `#` is the number of the request. Customers 1 and 2 have the given profile.
    for (fault, key, profile, form, expected) in [
        ("lost-ack", None, "", "source=tok_#", None),
        ("lost-ack", None, "", "payment_method=pm_#&metadata[order]=7", None),
        ("lost-ack", Some("metadata[order]"), "", "payment_method=pm_#&metadata[order]=7", DUPLICATE),
        ("lost-ack", None, "", "source=tok_visa", DUPLICATE),
        ("lost-ack", None, "email=a@example.com", "customer=cus_lab_#", DUPLICATE),
        ("lost-ack", None, "", "customer=cus_lab_#", None),
        ("lost-ack", Some("metadata[order]"), "", "customer=cus_lab_#&metadata[order]=7", DUPLICATE),
        ("none", None, "", "customer=cus_lab_1&source=tok_#", DUPLICATE),
        ("none", None, "", "customer=cus_lab_#", ONCE),
        ("none", None, "", "source=tok_visa&metadata[order]=#", ONCE),
        ("none", None, "", "customer=acme&metadata[order]=#", DUPLICATE),
        ("none", Some("metadata[order]"), "", "customer=acme&metadata[order]=#", ONCE),
        ("none", Some("X-Order"), "", "customer=acme", ONCE),
    ] {
        let lab = open_resetting(fault, key);
        for number in ["1", "2"] {
            post(&lab, "customers", &format!("source=tok_visa&{profile}"));
            let headers = format!("idempotency-key: {number}\r\nx-order: {number}\r\n");
            post_with(&lab, &headers, "charges", &format!("{ORDER}&{}", form.replace('#', number)));
        }
        assert_eq!((verdict(&lab), charges(&lab)), (expected, 2), "{fault}, --key {key:?}, {form}");
    }
}

#[test]
fn a_payment_needs_a_card() {
    let lab = open(setup("none"));
    post(&lab, "customers", "");
    for (path, extra, code) in [
        ("payment_intents", "confirm=true", "payment_intent_unexpected_state"),
        ("payment_intents", "confirm=true&payment_method=", "payment_intent_unexpected_state"),
        ("payment_intents", "confirm=true&customer=cus_lab_1", "payment_intent_unexpected_state"),
        ("charges", "", "parameter_missing"),
        ("charges", "customer=cus_lab_1", "missing"),
    ] {
        assert_eq!(post(&lab, path, &format!("{ORDER}&{extra}"))["error"]["code"], code, "{path} {extra}");
    }
    assert_eq!(charges(&lab), 0);
}

#[test]
fn each_account_has_its_own_keys() {
    for header in ["stripe-account", "stripe-context"] {
        let lab = open(setup("none"));
        let id = |account: &str, path, key: &str| {
            let headers = format!("idempotency-key: {key}\r\n{header}: {account}\r\n");
            post_with(&lab, &headers, path, &format!("{ORDER}&{CARD}"))["id"].clone()
        };
        let accounts = ["acct_1", "acct_2", "", "acct_1"];
        assert_eq!(accounts.map(|account| id(account, "charges", "a")), ["ch_1", "ch_2", "ch_3", "ch_1"]);
        let customers = accounts.map(|account| id(account, "customers", "b"));
        assert_eq!(customers, ["cus_lab_1", "cus_lab_2", "cus_lab_3", "cus_lab_1"]);
        assert_eq!(post_with(&lab, &format!("{header}: acct_1\r\n"), "refunds", "charge=ch_1")["id"], "re_1");
    }
}

#[test]
fn a_retry_under_another_api_key_is_no_pass() {
    for (second, expected) in [("sk_a", Some(Verdict::ExactlyOnce)), ("sk_b", None)] {
        let lab = open_resetting("lost-ack", None);
        for api_key in ["sk_a", second] {
            let headers = format!("idempotency-key: k\r\nauthorization: Bearer {api_key}\r\n");
            post_with(&lab, &headers, "charges", &format!("{ORDER}&{CARD}"));
        }
        assert_eq!(verdict(&lab), expected, "{second}");
    }
}

#[test]
fn a_500_that_stripe_would_replay_names_its_contract() {
    for (contract, fault, has_note) in [
        ("keyed", "error-after", true),
        ("keyed", "error-before", true),
        ("keyed", "none", false),
        ("stripe-v1", "error-after", false),
    ] {
        let mut setup = setup(fault);
        setup.scenario.contract = Contract::preset(contract).unwrap();
        let lab = open(setup);
        post_with(&lab, "idempotency-key: k\r\n", "charges", &format!("{ORDER}&{CARD}"));
        let notes = lab.engine.settle().result.notes;
        assert_eq!(notes.iter().any(|note| note.contains("--contract stripe-v1")), has_note, "{contract}, {fault}");
    }
}

/// The lists are the fields that are not optional in the types of stripe-python 17.2.0.
#[test]
fn objects_have_the_fields_that_stripe_always_sends() {
    let lab = open(setup("none"));
    let method = post(&lab, "payment_methods", "type=card&card[token]=tok_visa&billing_details[name]=Ann");
    let intent = post(&lab, "payment_intents", &format!("{ORDER}&confirm=true&payment_method=pm_lab_1"));
    let charge = get(&lab, "charges/ch_1");
    assert_eq!(charge["billing_details"]["name"], "Ann");
    assert_eq!(intent["payment_method_types"], json!(["card"]));
    for (object, fields) in [
        (
            charge,
            "amount amount_captured amount_refunded captured currency disputed livemode metadata paid refunded status",
        ),
        (
            intent,
            "amount amount_capturable amount_received capture_method confirmation_method currency metadata status",
        ),
        (method, "livemode type"),
        (post(&lab, "payment_methods", "type=card&card[token]=tok_visa"), "billing_details"),
        (post(&lab, "refunds", "charge=ch_1"), "amount currency"),
    ] {
        for field in fields.split(' ').chain(["id", "object", "created"]) {
            assert!(!object[field].is_null(), "{field} in {object}");
        }
    }
}

#[test]
fn a_payment_that_the_mock_refused_is_no_pass() {
    let paid = format!("{ORDER}&{CARD}&confirm=true");
    let long_header = format!("x-long: {}\r\n", "x".repeat(66_000));
    for (path, headers, body, expected) in [
        ("/v1/charges", "", ORDER, None),
        ("/v1/payment_intents", "", "amount=%", None),
        ("/v1/charges", &long_header, &paid, None),
        ("/charges", "", "{", None),
        ("/v1/charges", "", &format!("{ORDER}&source=tok_chargeDeclined"), Some(Verdict::ExactlyOnce)),
        ("/v1/payment_intents/pi_1/confirm", "", CARD, Some(Verdict::ExactlyOnce)),
        ("/v1/refunds", "", "", Some(Verdict::ExactlyOnce)),
        ("/report", "", "maybe", Some(Verdict::ExactlyOnce)),
    ] {
        let lab = open(setup("none"));
        post(&lab, "payment_intents", &paid);
        _ = exchange(&lab, &request("POST", path, headers, body));
        until(&lab, |lab| lab.engine.refused().requests == 1);
        assert_eq!(verdict(&lab), expected, "{path} {body}");
    }
}

#[test]
fn an_uncaptured_charge_is_refunded_only_if_it_has_no_intent() {
    let lab = open(setup("none"));
    post(&lab, "payment_intents", &format!("{ORDER}&{CARD}&confirm=true&capture_method=manual"));
    post(&lab, "charges", &format!("{ORDER}&source=tok_visa&capture=false"));

    for form in ["charge=ch_1", "payment_intent=pi_1"] {
        assert_eq!(post(&lab, "refunds", form)["error"]["code"], "payment_intent_unexpected_state", "{form}");
    }
    assert_eq!(get(&lab, "payment_intents/pi_1")["status"], "requires_capture");
    assert_eq!(post(&lab, "refunds", "charge=ch_2")["status"], "succeeded");
}

#[test]
fn a_card_that_needs_3d_secure_or_has_a_wrong_check_digit_is_not_charged() {
    let lab = open(setup("none"));
    let pay =
        |card| post(&lab, "payment_intents", &format!("{ORDER}&confirm=true&payment_method_data[card][number]={card}"));

    for card in ["4000008400001629", "4000008400001280", "4000003800000446", "tok_threeDSecureRequiredProcessingError"]
    {
        assert_eq!(pay(card)["error"]["param"], "payment_method", "{card}");
    }
    assert_eq!(pay("5555555555554445")["error"]["code"], "incorrect_number");
    assert_eq!(charges(&lab), 0);
    for card in ["5555555555554444", "378282246310005", "4000000000003055"] {
        assert_eq!(pay(card)["status"], "succeeded", "{card}");
    }
}

#[test]
fn a_card_that_its_issuer_declines_cannot_be_attached() {
    let lab = open(setup("none"));
    post(&lab, "customers", "");
    post(&lab, "payment_methods", "type=card&card[number]=4000000000009995");

    for (path, form) in [
        ("customers", "source=tok_chargeDeclined"),
        ("customers/cus_lab_1", "source=tok_chargeDeclined"),
        ("payment_methods/pm_lab_1/attach", "customer=cus_lab_1"),
    ] {
        assert_eq!(post(&lab, path, form)["error"]["code"], "card_declined", "{path}");
    }
}

#[test]
fn a_key_that_is_resent_after_a_500_needs_a_chosen_contract() {
    for (has_default_contract, fault, sends, expected) in [
        (true, "error-after", 2, None),
        (false, "error-after", 2, Some(Verdict::ExactlyOnce)),
        (true, "error-after", 1, Some(Verdict::ExactlyOnce)),
        (true, "lost-ack", 2, Some(Verdict::ExactlyOnce)),
    ] {
        let options = Options { has_default_contract, ..Options::default() };
        let setup = Setup { lost: LossMode::Reset, ..setup(fault) };
        let lab = open_with(setup, None, options);

        for _ in 0..sends {
            post_with(&lab, "idempotency-key: k\r\n", "charges", &format!("{ORDER}&{CARD}"));
        }

        assert_eq!(verdict(&lab), expected, "{has_default_contract}, {fault}, {sends}");
    }
}

#[test]
fn only_the_whole_amount_can_be_confirmed() {
    let lab = open(setup("none"));
    let amount = post(&lab, "payment_intents", ORDER)["amount"].clone();

    let part = post(&lab, CONFIRM, &format!("{CARD}&amount_to_confirm=1"));
    assert_eq!((&part["error"]["param"], charges(&lab)), (&"amount_to_confirm".into(), 0));

    let whole = post(&lab, CONFIRM, &format!("{CARD}&amount_to_confirm={amount}"));
    assert_eq!(whole["amount_received"], amount);
}
