//! Masks the calls to the lab's mock payment API, in a way that can be undone.
//!
//! A client pays with `{"token": "hunter22"}`, and the trace holds `{"token": "[secret-1]"}`. But the mock's response
//! repeats the arguments of the charge, and the client must get `hunter22` back. So the original arguments are kept
//! outside the trace, under the fingerprint of their masked form.

use retryscope_core::sim::live::{ARGS_BYTES_MAX, Charge, Full};

use super::{LEDGER_FIELDS, Secrets, masked_args};
use crate::evidence::Fingerprint;
use crate::lab::engine::call::Call;

impl Secrets {
    /// Masks `call.args` in place. It does not search them for the secrets of earlier calls, so equal arguments
    /// always have the same masked form.
    ///
    /// Keeps the original arguments for [`Self::unmask_charge`], or returns `Full` if there is no room for them.
    pub(in crate::lab::engine) fn mask_payment(&mut self, call: &mut Call) -> Result<(), Full> {
        // Fields such as `customer` are never masked, because the ledger looks up charges by them.
        if call.args.map().keys().all(|name| LEDGER_FIELDS.contains(&name.as_str())) {
            return Ok(());
        }
        let mut args = call.args.to_value();
        let has_secret = self.masker.mask(|pass| pass.mask_json(&mut args));
        if !has_secret {
            return Ok(());
        }

        let masked = masked_args(args, &call.args);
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
    pub(in crate::lab::engine) fn unmask_charge(&self, mut charge: Charge) -> Charge {
        if !self.originals.is_empty()
            && let Some(original) = self.originals.get(&Fingerprint::of(charge.args.map()))
        {
            charge.args = original.clone();
        }
        charge
    }
}
