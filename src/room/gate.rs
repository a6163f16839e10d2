//! Device IDs and rate limits, which every request of a room meets first.

use std::collections::HashMap;
use std::hash::{BuildHasher, RandomState};
use std::net::IpAddr;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

/// The most addresses that a rate limiter tracks.
const ADDRESSES_MAX: usize = 4_096;
/// Requests per address. A whole audience may poll once a second from behind one NAT.
pub(super) const REQUEST_RATE: Rate = (4_000, 2_500);
/// A rate limiter may drop an address after this much idle time.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);

/// A device ID: 64 random bits followed by their 64-bit signature.
pub(super) type Device = u128;

/// The size of a burst, and the tokens per second after it.
pub(super) type Rate = (u32, u32);

#[derive(Clone, Copy, Debug)]
pub(super) struct TokenBucket {
    /// It is negative after [`Self::spend`] has taken more than there was.
    tokens: i64,
    since: Instant,
}

impl TokenBucket {
    pub(super) fn full((burst, _): Rate, now: Instant) -> Self {
        Self { tokens: burst.into(), since: now }
    }

    /// Takes a token, and returns whether there was one.
    pub(super) fn take(&mut self, (burst, per_second): Rate, now: Instant) -> bool {
        let gained = now.saturating_duration_since(self.since).as_millis() * u128::from(per_second) / 1_000;
        // Moving `since` at every request would keep a frequent caller from ever earning a whole token.
        if gained > 0 {
            self.tokens = self.tokens.saturating_add(i64::try_from(gained).unwrap_or(i64::MAX)).min(burst.into());
            self.since = now;
        }
        let allowed = self.tokens > 0;
        self.spend(allowed.into());
        allowed
    }

    /// Pays for something that has already happened. Any debt delays the next token.
    pub(super) fn spend(&mut self, tokens: u32) {
        self.tokens -= i64::from(tokens);
    }
}

/// A token bucket for each address.
#[derive(Debug, Default)]
pub(super) struct AddressLimiter(HashMap<IpAddr, TokenBucket>);

impl AddressLimiter {
    pub(super) fn admit(&mut self, from: IpAddr, rate: Rate, now: Instant) -> bool {
        if self.0.len() >= ADDRESSES_MAX && !self.0.contains_key(&from) {
            self.0.retain(|_, bucket| now.saturating_duration_since(bucket.since) < IDLE_TIMEOUT);
            if self.0.len() >= ADDRESSES_MAX {
                return false;
            }
        }
        self.0.entry(from).or_insert(TokenBucket::full(rate, now)).take(rate, now)
    }
}

/// The secret key that signs device IDs. A resumed room has the same one, so that phones keep their cookies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Signer([u64; 2]);

impl Default for Signer {
    fn default() -> Self {
        Self([random(), random()])
    }
}

impl Signer {
    /// Creates an unguessable device ID.
    pub(super) fn new_device(self) -> Device {
        self.signed(random().into())
    }

    pub(super) fn is_authentic(self, device: Device) -> bool {
        device == self.signed(device >> 64)
    }

    /// Appends the first 8 bytes of SHA-256(key, `number`) to `number`. The input has a fixed length, so a length
    /// extension cannot forge it, and no HMAC is needed.
    fn signed(self, number: u128) -> Device {
        let key = self.0.map(u64::to_be_bytes);
        let digest = Sha256::new().chain_update(key.as_flattened()).chain_update(number.to_be_bytes()).finalize();
        digest.iter().take(8).fold(number, |device, byte| device << 8 | u128::from(*byte))
    }
}

/// `RandomState` is seeded by the operating system.
fn random() -> u64 {
    RandomState::new().hash_one("random")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_are_rate_limited_per_address() {
        let mut limiter = AddressLimiter::default();
        let often = IpAddr::from([192, 0, 2, 1]);
        let other = IpAddr::from([192, 0, 2, 2]);
        let begun = Instant::now();
        let asked = (0..2 * REQUEST_RATE.0).filter(|_| limiter.admit(often, REQUEST_RATE, begun)).count();
        assert_eq!(asked, REQUEST_RATE.0 as usize);
        assert!(limiter.admit(other, REQUEST_RATE, begun));
        assert!(limiter.admit(often, REQUEST_RATE, begun + Duration::from_secs(1)));
    }
}
