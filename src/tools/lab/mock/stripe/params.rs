//! Reads and validates the form parameters of a Stripe request.
//!
//! If a parameter affects the movement of money, the mock honours it or refuses the request, and never ignores it.

use retryscope_core::model::task::Args;
use serde_json::{Map, Value};

use super::caller::ACCOUNT_FIELD;
use super::error::StripeError;

/// Parameters that send money elsewhere, or pay with something that the lab cannot inspect.
const UNSUPPORTED: [&str; 9] = [
    "amount_to_capture",
    "application_fee",
    "application_fee_amount",
    "confirmation_token",
    "customer_account",
    "destination",
    "on_behalf_of",
    "payment_intent",
    "transfer_data",
];
/// The `payment_method_options[card]` that are honoured or have no effect on a test card's payment.
const CARD_OPTIONS: [&str; 5] = ["capture_method", "cvc_token", "moto", "network", "setup_future_usage"];
const CAPTURE_METHODS: [&str; 3] = ["automatic", "automatic_async", "manual"];

#[derive(Clone, Debug, Hash)]
pub(super) struct Params {
    pub(super) fields: Map<String, Value>,
}

impl Params {
    /// A parameter, or `Null`.
    pub(super) fn get(&self, name: &str) -> &Value {
        self.fields.get(name).unwrap_or(&Value::Null)
    }

    /// Stripe treats an empty string as unset.
    pub(super) fn text(&self, name: &str) -> Option<&str> {
        self.get(name).as_str().filter(|text| !text.is_empty())
    }

    pub(super) fn required(&self, name: &str) -> Result<&str, StripeError> {
        self.text(name).ok_or_else(|| StripeError::missing(name))
    }

    pub(super) fn list(&self, name: &str) -> impl Iterator<Item = &str> {
        // A form's list, as in `expand[0]=customer`, is read as an object.
        self.get(name).as_object().into_iter().flat_map(Map::values).filter_map(Value::as_str)
    }

    /// Ignores letter case, because Python writes `True`.
    pub(super) fn flag(&self, name: &str) -> Result<Option<bool>, StripeError> {
        let Some(value) = self.fields.get(name) else { return Ok(None) };
        let flag = value.as_str().and_then(|text| text.to_ascii_lowercase().parse().ok());
        flag.map(Some).ok_or_else(|| StripeError::invalid(name, "true or false"))
    }

    /// An amount from 1 to `max`, in the smallest currency unit.
    pub(super) fn amount_up_to(&self, name: &str, max: u64) -> Result<Option<u64>, StripeError> {
        let Some(value) = self.fields.get(name) else { return Ok(None) };
        let amount = value.as_str().and_then(|text| text.parse().ok()).filter(|amount| (1..=max).contains(amount));
        amount.map(Some).ok_or_else(|| StripeError::invalid(name, &format!("an integer from 1 to {max}")))
    }

    pub(super) fn payment_amount(&self) -> Result<u64, StripeError> {
        self.amount_up_to("amount", Args::AMOUNT_MAX)?.ok_or_else(|| StripeError::missing("amount"))
    }

    /// Refuses every parameter but these, `expand`, and the account that the mock has copied from a header.
    pub(super) fn allow_only(&self, names: &[&str]) -> Result<(), StripeError> {
        for name in self.fields.keys() {
            let is_allowed = name == "expand" || name == ACCOUNT_FIELD || names.contains(&name.as_str());
            if !is_allowed {
                return Err(StripeError::unsupported(name));
            }
        }
        Ok(())
    }

    pub(super) fn refuse_if_present(&self, names: &[&str]) -> Result<(), StripeError> {
        match names.iter().find(|name| self.fields.contains_key(**name)) {
            Some(name) => Err(StripeError::unsupported(name)),
            None => Ok(()),
        }
    }

    /// A copy with `changes` applied. Metadata is merged key by key, and a new card replaces the old one.
    pub(super) fn with_changes(&self, changes: &Self) -> Self {
        let mut fields = self.fields.clone();
        if changes.fields.contains_key("payment_method") || changes.fields.contains_key("payment_method_data") {
            fields.retain(|name, _| name != "payment_method" && name != "payment_method_data");
        }
        for (name, value) in changes.fields.clone() {
            match (fields.get_mut(&name), value) {
                (Some(Value::Object(old)), Value::Object(new)) if name == "metadata" => old.extend(new),
                (_, value) => _ = fields.insert(name, value),
            }
        }
        Self { fields }
    }

    fn validate_payment(&self) -> Result<(), StripeError> {
        let amount = self.payment_amount()?;
        // The mock always charges the whole amount.
        if self.amount_up_to("amount_to_confirm", Args::AMOUNT_MAX)?.is_some_and(|confirmed| confirmed != amount) {
            return Err(StripeError::invalid("amount_to_confirm", &format!("the whole amount of {amount}")));
        }
        self.required("currency")?;
        self.refuse_if_present(&UNSUPPORTED)
    }

    pub(super) fn validate_charge(&self) -> Result<(), StripeError> {
        self.validate_payment()?;
        self.flag("capture")?;
        // A charge is always made at once, so the mock can honour only `confirm=true`.
        if self.flag("confirm")? == Some(false) {
            return Err(StripeError::unsupported("confirm"));
        }
        self.refuse_if_present(&["capture_method", "payment_method_options"])
    }

    pub(super) fn validate_intent(&self) -> Result<(), StripeError> {
        self.validate_payment()?;
        self.refuse_if_present(&["capture"])?;
        self.flag("confirm")?;

        let card_options = &self.get("payment_method_options")["card"];
        for method in [self.get("capture_method"), &card_options["capture_method"]] {
            if !method.is_null() && !CAPTURE_METHODS.iter().any(|known| method == known) {
                return Err(StripeError::invalid("capture_method", "automatic, automatic_async or manual"));
            }
        }
        for (name, value) in card_options.as_object().into_iter().flatten() {
            // Any option may be set to its default, as in `request_three_d_secure=automatic`.
            let is_default = value == "automatic" || value == "never";
            if !is_default && !CARD_OPTIONS.contains(&name.as_str()) {
                return Err(StripeError::unsupported(&format!("payment_method_options[card][{name}]")));
            }
        }
        self.require_cards()
    }

    /// Other payment methods settle asynchronously or need a redirect.
    fn require_cards(&self) -> Result<(), StripeError> {
        let has_card = |name| self.list(name).any(|kind| kind == "card");
        for name in ["payment_method_types", "allowed_payment_method_types"] {
            if self.fields.contains_key(name) && !has_card(name) {
                return Err(StripeError::invalid(name, "a list that includes card"));
            }
        }
        if has_card("excluded_payment_method_types") {
            return Err(StripeError::invalid("excluded_payment_method_types", "a list without card"));
        }
        match self.get("payment_method_data").get("type") {
            Some(kind) if kind != "card" => Err(StripeError::invalid("payment_method_data[type]", "card")),
            _ => Ok(()),
        }
    }

    /// Whether a payment only reserves the money, which a later request must *capture*, or take.
    pub(super) fn is_manual_capture(&self) -> bool {
        // A payment intent says `capture_method=manual`, which its card options can override. A charge says
        // `capture=false`.
        let card_override = self.get("payment_method_options")["card"].get("capture_method");
        let capture_method = card_override.unwrap_or_else(|| self.get("capture_method"));
        capture_method == "manual" || matches!(self.flag("capture"), Ok(Some(false)))
    }
}
