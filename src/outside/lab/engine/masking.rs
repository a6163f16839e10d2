//! Keeps the client's secrets out of the trace, which is the list of events behind every screen, saved file and report.
//!
//! A write request (a *call*) is masked as it enters the run. For example, the value of a `password` field is replaced
//! with a placeholder. That changes no verdict:
//!
//! - Tasks are identified from the original request.
//! - A mock service checks that a repeated key comes with the same arguments. It sees only the placeholders, but two
//!   placeholders are equal exactly if their secrets are.
//!
//! The lab has two mocks. The mock payment API returns a charge's arguments to the client, who must see the real
//! values. So its original arguments are kept here, outside the trace. The other mock (`--any-path`) stands in for any
//! API. It never returns the arguments, and needs no originals.

use std::collections::HashMap;

use retryscope_core::model::task::Args;
use retryscope_core::sim::live::{ARGS_BYTES_MAX, Charge, Full};
use serde_json::Value;

use super::call::{Call, KeyKind};
use crate::evidence::Fingerprint;
use crate::evidence::secrets::Masker;
use crate::http::key::truncate_key;

/// The ledger of the mock payment API looks up charges by these arguments, so they are never masked. A call to any
/// other service has none of them at the top level, because its payload is nested under `body` or `arguments`.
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
        let mut args = call.args.to_value();
        // The masker remembers each secret, and also masks it in later calls. If it learned a secret between two
        // attempts, an identical retry could be masked differently, and look like a changed request. So the masker gets
        // the key, and uses only the remembered secrets that it had at the first call with that key.
        let key_fingerprint = call.shown_key.as_ref().map(Fingerprint::of);
        // The masker runs this closure once to collect the secrets, and again to replace them.
        let has_secret = self.masker.mask_and_remember(key_fingerprint, |pass| {
            match &mut call.shown_key {
                // The user can choose a header that identifies a task, and the trace shows its value as the key. With
                // `--key Authorization`, that whole value is a credential.
                Some(key) if call.key_kind == KeyKind::SecretTaskName => pass.mask_whole(key),
                Some(key) => pass.mask_idempotency_key(key),
                None => {}
            }
            pass.mask_json(&mut args);
            // The trace has no headers, but the arguments may repeat a credential from one.
            call.credentials.iter().for_each(|credential| pass.collect_header_credential(credential));
        });
        if has_secret {
            // A placeholder may be longer than the secret that it replaces.
            call.shown_key = call.shown_key.as_deref().map(truncate_key);
            call.args = with_ledger_fields(args, &call.args);
        }
    }

    /// Masks a call to the mock payment API, and keeps its arguments for [`Self::restore`]. Returns `Full` if the kept
    /// arguments exceed their size limit.
    pub(super) fn mask_payment(&mut self, call: &mut Call) -> Result<(), Full> {
        if call.args.map().keys().all(|name| LEDGER_FIELDS.contains(&name.as_str())) {
            return Ok(());
        }
        let mut args = call.args.to_value();
        let has_secret = self.masker.mask(|pass| pass.mask_json(&mut args));
        if !has_secret {
            return Ok(());
        }

        let masked = with_ledger_fields(args, &call.args);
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
        if !self.originals.is_empty()
            && let Some(original) = self.originals.get(&Fingerprint::of(charge.args.map()))
        {
            charge.args = original.clone();
        }
        charge
    }
}

/// The masked arguments, with the original values of the fields by which the ledger looks up charges.
fn with_ledger_fields(masked: Value, original: &Args) -> Args {
    let Value::Object(mut fields) = masked else { unreachable!("masking keeps an object") };
    for name in LEDGER_FIELDS {
        if let Some(value) = original.map().get(name) {
            fields.insert(name.to_owned(), value.clone());
        }
    }
    Args::new(fields).expect("the validated fields are unchanged")
}
