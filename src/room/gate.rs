//! The two checks on every request to the audience's web server: a rate limit, and the signature of the device's ID.
//!
//! A [device](super) keeps its ID in a cookie. The ID is signed, so that the server can recognise the
//! IDs that it has issued without storing them.

use std::collections::HashMap;
use std::net::IpAddr;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

/// The most addresses that a rate limiter tracks.
const ADDRESSES_MAX: usize = 4_096;
/// Requests per address. A whole audience may poll once a second from behind one NAT.
pub(super) const REQUEST_RATE: Rate = Rate { burst: 4_000, per_second: 2_500 };
/// A rate limiter may drop an address after this much idle time.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);

/// A device ID: 64 random bits followed by their 64-bit signature.
pub(super) type DeviceId = u128;

#[derive(Clone, Copy, Debug)]
pub(super) struct Rate {
    /// The tokens in a full bucket.
    pub(super) burst: u32,
    /// The tokens that are refilled each second.
    pub(super) per_second: u32,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct TokenBucket {
    /// Negative after [`Self::spend`] has taken more tokens than there were.
    tokens: i64,
    refilled_at: Instant,
}

impl TokenBucket {
    pub(super) fn full(rate: Rate, now: Instant) -> Self {
        Self { tokens: rate.burst.into(), refilled_at: now }
    }

    /// Takes a token, and returns whether there was one.
    pub(super) fn try_take(&mut self, rate: Rate, now: Instant) -> bool {
        let elapsed_ms = now.saturating_duration_since(self.refilled_at).as_millis();
        let earned = i64::try_from(elapsed_ms * u128::from(rate.per_second) / 1_000).unwrap_or(i64::MAX);
        // Moving `refilled_at` at every request would keep a frequent caller from ever earning a whole token.
        if earned > 0 {
            self.tokens = self.tokens.saturating_add(earned).min(rate.burst.into());
            self.refilled_at = now;
        }

        if self.tokens <= 0 {
            return false;
        }
        self.tokens -= 1;
        true
    }

    /// Takes tokens for work that is already done, even if there are too few. The debt delays the next token.
    pub(super) fn spend(&mut self, tokens: u32) {
        self.tokens -= i64::from(tokens);
    }
}

/// A token bucket for each address.
#[derive(Debug, Default)]
pub(super) struct AddressLimiter {
    buckets: HashMap<IpAddr, TokenBucket>,
}

impl AddressLimiter {
    /// Takes a token for `ip`, and returns whether there was one. A new address is also refused if the table is full
    /// of addresses that are still active.
    pub(super) fn admit(&mut self, ip: IpAddr, rate: Rate, now: Instant) -> bool {
        if self.buckets.len() >= ADDRESSES_MAX && !self.buckets.contains_key(&ip) {
            self.buckets.retain(|_, bucket| now.saturating_duration_since(bucket.refilled_at) < IDLE_TIMEOUT);
            if self.buckets.len() >= ADDRESSES_MAX {
                return false;
            }
        }
        self.buckets.entry(ip).or_insert(TokenBucket::full(rate, now)).try_take(rate, now)
    }
}

/// The secret key that signs device IDs. A resumed room has the same one, so that phones keep their cookies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Signer([u64; 2]);

impl Default for Signer {
    fn default() -> Self {
        Self([random_u64(), random_u64()])
    }
}

impl Signer {
    /// Creates an unguessable device ID.
    pub(super) fn new_device_id(self) -> DeviceId {
        self.signed(random_u64().into())
    }

    pub(super) fn is_authentic(self, device: DeviceId) -> bool {
        let random_half = device >> 64;
        device == self.signed(random_half)
    }

    /// Builds an ID from `random_half`, which must fit in 64 bits, followed by its signature.
    ///
    /// The signature is the first 8 bytes of SHA-256(key, `random_half`). That input has a fixed length, so a length
    /// extension cannot forge a signature, and no HMAC is needed.
    fn signed(self, random_half: u128) -> DeviceId {
        let key = self.0.map(u64::to_be_bytes);
        let digest = Sha256::new().chain_update(key.as_flattened()).chain_update(random_half.to_be_bytes()).finalize();
        let signature = u64::from_be_bytes(digest[..8].try_into().expect("the slice has 8 bytes"));
        (random_half << 64) | u128::from(signature)
    }
}

pub(super) fn random_u64() -> u64 {
    getrandom::u64().expect("the operating system provides random numbers")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_are_rate_limited_per_address() {
        let mut limiter = AddressLimiter::default();
        let busy_address = IpAddr::from([192, 0, 2, 1]);
        let other = IpAddr::from([192, 0, 2, 2]);
        let begun = Instant::now();
        let admitted = (0..2 * REQUEST_RATE.burst).filter(|_| limiter.admit(busy_address, REQUEST_RATE, begun)).count();
        assert_eq!(admitted, REQUEST_RATE.burst as usize);
        assert!(limiter.admit(other, REQUEST_RATE, begun));
        assert!(limiter.admit(busy_address, REQUEST_RATE, begun + Duration::from_secs(1)));
    }
}
