//! Chance, as a function: the same seed, stream and number give the same draw on every machine.
//!
//! Draws are counter-based: nothing is kept from one to the next, so that a fault plan can be changed in one place
//! without changing what is drawn anywhere else. The mixing is the finalizer of `SplitMix64` (Steele, Lea and Flood,
//! "Fast Splittable Pseudorandom Number Generators", 2014), in integers; `exp` and `ln` are those of the crate `libm`
//! in plain Rust, which give the same bits everywhere.

use super::time::Span;

/// What a draw is for. Draws for different ends do not depend on one another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u64)]
pub enum Stream {
    /// How late a request is, by its call.
    Request = 1,
    /// How late an answer is, by the message that it answers.
    Response = 2,
    /// How long the harness pauses, by agent and attempt.
    Pause = 3,
    /// How long the transport pauses, by the call that failed.
    Resend = 4,
    /// How late a lookup is, by its number.
    Lookup = 5,
    /// How late a lookup's answer is, by the lookup's number.
    Finding = 6,
    /// What strikes a call in a sampled run, by its number.
    CallFault = 7,
    /// What strikes a lookup in a sampled run, by its number.
    LookupFault = 8,
    /// The seed of a sampled run, by its number.
    Sample = 9,
}

/// The golden ratio in 64 bits, the step of `SplitMix64`.
const STEP: u64 = 0x9E37_79B9_7F4A_7C15;

/// 64 bits, each as likely as not, that depend on nothing but the three numbers.
pub const fn bits(seed: u64, stream: Stream, number: u64) -> u64 {
    mix(mix(mix(seed.wrapping_add(STEP)) ^ (stream as u64).wrapping_mul(STEP)).wrapping_add(number.wrapping_mul(STEP)))
}

const fn mix(mut z: u64) -> u64 {
    z = (z ^ (z >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
    z ^ (z >> 31)
}

/// A span from nothing to `longest`, both included, each millisecond as likely as any other.
pub const fn uniform(bits: u64, longest: Span) -> Span {
    // The high half of the product (Lemire 2019): the bias is below one in 2^64 / longest.
    let wide = (bits as u128) * (longest.as_ms() as u128 + 1);
    Span::ms((wide >> 64) as u64)
}

/// A number from 0 up to but not including 1.
#[expect(clippy::cast_precision_loss, reason = "53 bits are exact in a double")]
pub fn share(bits: u64) -> f64 {
    (bits >> 11) as f64 / (1_u64 << 53) as f64
}

/// A span from `from` to `to`, log-uniform: every factor is as likely as any other of the same size, so that
/// P(span ≤ d) = ln(d / from) / ln(to / from). Rounded down to a millisecond.
#[expect(
    clippy::cast_precision_loss,
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "spans are below 2^53 ms, and the result lies between them"
)]
pub fn log_uniform(bits: u64, from: Span, to: Span) -> Span {
    let low = from.as_ms().max(1);
    let high = to.as_ms().max(1);
    let drawn = low as f64 * libm::exp(share(bits) * libm::log(high as f64 / low as f64));
    Span::ms((drawn as u64).clamp(low.min(high), high.max(low)))
}
