//! Keeps the client's secrets out of the trace, from which every screen, record and report is made.
//!
//! A call is masked as it enters the run. That changes no verdict: tasks are identified from the original request, and
//! the mock, which compares the masked arguments under a key, sees equal masks exactly for equal secrets.

use std::collections::HashMap;

use serde_json::Value;

use super::call::Call;
use crate::evidence::Fingerprint;
use crate::evidence::secrets::Masker;
use crate::http::key::truncate_key;
use crate::model::task::Args;
use crate::sim::live::{ARGS_BYTES_MAX, Charge, Full};

/// The ledger of the mock payment API looks up charges by these arguments.
const LEDGER_FIELDS: [&str; 4] = ["customer", "amountCents", "object", "payment_intent"];

/// The secrets of one run.
#[derive(Default)]
pub(super) struct Secrets {
    masker: Masker,
    /// The arguments that the mock payment API returns to its client, by the fingerprint of their masked form.
    originals: HashMap<Fingerprint, Args>,
    original_bytes: usize,
}

impl Secrets {
    /// Masks a call to a real service or to the mock of `--any-path`.
    pub(super) fn mask_call(&mut self, call: &mut Call) {
        self.masker.forget_echoes();
        if let Some(key) = &mut call.key {
            *key = truncate_key(&if call.is_key_secret { self.masker.mask(key) } else { self.masker.text(key) });
        }
        if let Some(masked) = self.mask_args(&call.args) {
            call.args = masked;
        }
    }

    /// Masks a call to the mock payment API, and keeps its arguments for [`Self::restore`].
    pub(super) fn mask_payment(&mut self, call: &mut Call) -> Result<(), Full> {
        let Some(masked) = self.mask_args(&call.args) else { return Ok(()) };
        let fingerprint = Fingerprint::of(masked.map());
        if !self.originals.contains_key(&fingerprint) {
            self.original_bytes += call.args.to_value().to_string().len();
            if self.original_bytes > ARGS_BYTES_MAX {
                return Err(Full);
            }
            self.originals.insert(fingerprint, call.args.clone());
        }
        call.args = masked;
        Ok(())
    }

    /// The charge as its client made it.
    pub(super) fn restore(&self, mut charge: Charge) -> Charge {
        if let Some(original) = self.originals.get(&Fingerprint::of(charge.args.map())) {
            charge.args = original.clone();
        }
        charge
    }

    /// `None` if there is no secret.
    fn mask_args(&mut self, args: &Args) -> Option<Args> {
        // The result must not depend on earlier calls, or a retry could differ from its first attempt.
        self.masker.forget_echoes();
        let mut masked = Value::Object(args.map().clone());
        self.masker.value(&mut masked, false);
        if masked.as_object() == Some(args.map()) {
            return None;
        }

        // A secret may be quoted before the place that shows it to be one.
        masked = Value::Object(args.map().clone());
        self.masker.value(&mut masked, false);
        let Value::Object(mut fields) = masked else { return None };
        for name in LEDGER_FIELDS {
            fields.extend(args.map().get(name).map(|value| (name.to_owned(), value.clone())));
        }
        Some(Args::new(fields).expect("the validated fields are unchanged"))
    }
}
