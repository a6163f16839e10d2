//! Deterministic randomness: the same seed, stream and number give the same draw on every machine.
//!
//! There is no generator with state. For example, `bits(seed, Stream::Request, 2)` is the draw for the delay of call 2,
//! whatever was drawn before. [`uniform`] or [`log_uniform`] then turns those bits into a duration.

use super::time::SimDuration;

/// The purpose of a draw. Streams are independent of one another. A *sampled* run has randomly drawn faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u64)]
pub enum Stream {
    /// Request delay, by call number.
    Request = 1,
    /// Response delay, by the request's message number.
    Response = 2,
    /// The agent's backoff jitter, by agent and attempt.
    Pause = 3,
    /// The transport's backoff jitter, by the call that failed.
    Resend = 4,
    /// Lookup delay, by lookup number.
    Lookup = 5,
    /// Lookup result delay, by lookup number.
    LookupResult = 6,
    /// The fault injected into a call of a sampled run, by call number.
    CallFault = 7,
    /// The fault injected into a lookup of a sampled run, by lookup number.
    LookupFault = 8,
    /// The seed of a sampled run, by its number.
    Sample = 9,
}

/// The golden ratio in 64 bits, the step of `SplitMix64`.
const STEP: u64 = 0x9E37_79B9_7F4A_7C15;

/// 64 uniformly distributed bits, determined only by the arguments.
pub const fn bits(seed: u64, stream: Stream, number: u64) -> u64 {
    let mixed_seed = mix(seed.wrapping_add(STEP));
    let stream_seed = mix(mixed_seed ^ (stream as u64).wrapping_mul(STEP));
    mix(stream_seed.wrapping_add(number.wrapping_mul(STEP)))
}

/// The output function of `SplitMix64`.
const fn mix(mut z: u64) -> u64 {
    z = (z ^ (z >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
    z ^ (z >> 31)
}

/// A uniformly distributed duration from zero to `longest`, inclusive.
pub const fn uniform(bits: u64, longest: SimDuration) -> SimDuration {
    // Take `bits` as a fraction of 2^64, and scale it to the range (Lemire 2019). The bias is about longest / 2^64.
    let wide = (bits as u128) * (longest.as_ms() as u128 + 1);
    SimDuration::ms((wide >> 64) as u64)
}

/// A number from 0 up to but not including 1.
#[expect(clippy::cast_precision_loss, reason = "53 bits are exact in a double")]
pub fn share(bits: u64) -> f64 {
    (bits >> 11) as f64 / (1_u64 << 53) as f64
}

/// A log-uniform duration between `from` and `to`: P(duration ≤ d) = ln(d / from) / ln(to / from). Rounded down to a
/// millisecond.
#[expect(
    clippy::cast_precision_loss,
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "spans are below 2^53 ms, and the result lies between them"
)]
pub fn log_uniform(bits: u64, from: SimDuration, to: SimDuration) -> SimDuration {
    let low = from.as_ms().max(1);
    let high = to.as_ms().max(1);
    let drawn = low as f64 * libm::exp(share(bits) * libm::log(high as f64 / low as f64));
    SimDuration::ms((drawn as u64).clamp(low.min(high), high.max(low)))
}
