//! What the name of an argument or a field says about its value. The simulator and the tools share these lists.

/// The [`normalized`] names of values that usually change with each attempt.
const VOLATILE_NAMES: [&str; 30] = [
    "attempt",
    "attempts",
    "attemptnumber",
    "attemptcount",
    "retry",
    "retries",
    "retrycount",
    "retryattempt",
    "resendcount",
    "at",
    "ts",
    "timestamp",
    "sentat",
    "requestedat",
    "servertime",
    "nonce",
    "signature",
    "requestid",
    "traceid",
    "spanid",
    "traceparent",
    "correlationid",
    "progresstoken",
    CARD_TOKEN,
    "csrftoken",
    "csrfmiddlewaretoken",
    "authenticitytoken",
    "took",
    "elapsed",
    "elapsedms",
];
const CARD_TOKEN: &str = "cardtoken";
/// The [`normalized`] names of a payment's amount, currency and customer.
const PAYMENT_NAMES: [&str; 5] = ["amount", "amountcents", "currency", "customer", "customerid"];

/// The lower-case letters and digits of a name, without an `X-` prefix: `requestid` for `X-Request-Id`.
pub fn normalized(name: &str) -> String {
    let name = name.strip_prefix("x-").or_else(|| name.strip_prefix("X-")).unwrap_or(name);
    let mut letters = name.to_ascii_lowercase();
    // Most names need no filtering.
    if !letters.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
        letters.retain(char::is_alphanumeric);
    }
    letters
}

/// Whether a field usually changes with each attempt: a counter, a timestamp, a trace id or a single-use card token.
pub fn is_volatile(name: &str) -> bool {
    is_normalized_name_volatile(&normalized(name))
}

/// Like [`is_volatile`], for a caller that has [`normalized`] the name already.
pub fn is_normalized_name_volatile(letters: &str) -> bool {
    VOLATILE_NAMES.contains(&letters)
}

/// Whether a field holds a single-use card token. A new token may mean a retry, but it may also mean another payer.
pub fn is_card_token(name: &str) -> bool {
    normalized(name) == CARD_TOKEN
}

/// Whether an argument is the amount, the currency or the customer, so that another value makes another payment.
pub fn identifies_payment(name: &str) -> bool {
    PAYMENT_NAMES.contains(&normalized(name).as_str())
}

/// Whether two texts are the same value of an argument. Letter case does not matter in a customer, whose name language
/// models write in several ways, or in a currency's code.
pub fn is_same_value(name: &str, one: &str, other: &str) -> bool {
    if matches!(name, "customer" | "currency") { one.to_lowercase() == other.to_lowercase() } else { one == other }
}
