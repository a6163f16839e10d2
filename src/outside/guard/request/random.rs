//! Generates an idempotency key that fits a tool's schema, and the guard's other random values.

use std::hash::{BuildHasher as _, RandomState};

use super::digests::digest;
use crate::guard::record::now;
use crate::guard::tools::KeyArgument;

/// A version 4 UUID (RFC 9562) as JSON, unless the schema needs something shorter or a number.
pub(super) fn generate_key(argument: &KeyArgument) -> String {
    const UUID_LENGTH: usize = 36;
    if argument.is_integer {
        // A JavaScript server reads at most 53 bits exactly, so 10 of the 63 bits are dropped.
        return (random_i64() >> 10).to_string();
    }
    let hex = digest(&format!("{} {}", random_i64(), random_i64()));
    // The quotes make the text a JSON string.
    match argument.length_max {
        Some(length) if length < UUID_LENGTH => format!("\"{hex:.length$}\""),
        // The fixed digits 4 and 8 are the UUID's version and variant.
        _ => format!("\"{}-{}-4{}-8{}-{}\"", &hex[..8], &hex[8..12], &hex[13..16], &hex[17..20], &hex[20..]),
    }
}

/// 63 random bits. The standard library seeds its hashers from the OS.
pub(in crate::guard) fn random_i64() -> i64 {
    (RandomState::new().hash_one((now(), std::process::id())) >> 1).cast_signed()
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    #[test]
    fn a_new_key_fits_its_schema() {
        let key = |is_integer, length_max| {
            let text = generate_key(&KeyArgument { name: String::new(), is_integer, length_max });
            serde_json::from_str::<Value>(&text).unwrap()
        };
        assert_eq!(key(false, None).as_str().unwrap().split('-').map(str::len).collect::<Vec<_>>(), [8, 4, 4, 4, 12]);
        assert_eq!(key(false, Some(20)).as_str().unwrap().len(), 20);
        assert!(key(true, None).as_u64().unwrap() < 1 << 53);
        assert_ne!(key(false, None), key(false, None));
    }
}
