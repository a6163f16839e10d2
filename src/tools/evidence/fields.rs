//! Classifies header, field and attribute names. Letter case, punctuation and an `X-` prefix are ignored.

pub(super) use retryscope_core::model::wording::names::is_card_token;
pub use retryscope_core::model::wording::names::is_volatile;
use retryscope_core::model::wording::names::{is_normalized_name_volatile, normalized};

/// Whether a name holds an idempotency key, in the IETF draft's spelling or a vendor's.
pub fn is_key(name: &str) -> bool {
    role(name) == FieldRole::Key
}

/// Whether a service may deduplicate by this field: an idempotency key, or an ID that the caller makes up for each
/// request. Some clients keep their `request_id` for a retry and others renew it, so both this function and
/// [`is_volatile`] accept that name.
pub(crate) fn may_identify_request(name: &str) -> bool {
    const REQUEST_WORDS: [&str; 10] = [
        "request",
        "req",
        "operation",
        "mutation",
        "transaction",
        "txn",
        "correlation",
        "clientmsg",
        "clientmessage",
        "unique",
    ];
    const ID_ENDINGS: [&str; 6] = ["uuid", "guid", "id", "identifier", "key", "token"];
    // `pull_request_id` ends like `request_id`, but names a stored object.
    const STORED_OBJECTS: [&str; 2] = ["pullrequest", "mergerequest"];

    let letters = normalized(name);
    // For example, `client_request_id` has the subject `clientrequest` and the ending `id`.
    let mut subjects = ID_ENDINGS.iter().filter_map(|ending| letters.strip_suffix(ending));
    let is_request_id = subjects.any(|subject| {
        REQUEST_WORDS.iter().any(|word| subject.ends_with(word))
            && !STORED_OBJECTS.iter().any(|word| subject.ends_with(word))
    });
    is_request_id
        || is_key(name)
        || letters.contains("idempoten")
        || letters.contains("dedup")
        || letters.ends_with("nonce")
}

/// Whether a field of a response usually identifies the request or its trace, rather than a stored object. Examples are
/// `reqId` and `"request": {"id": 1}`.
pub(crate) fn is_for_tracing(name: &str) -> bool {
    let letters = normalized(name);
    let subject = letters.strip_suffix("id").unwrap_or(&letters);
    // `x_request_id` is the header `X-Request-Id`, copied into the body.
    let subject = subject.strip_prefix('x').unwrap_or(subject);
    ["request", "req", "trace", "span", "correlation"].contains(&subject)
}

/// Whether a field holds a remark that an agent may reword when it retries.
pub fn is_free_text(name: &str) -> bool {
    role(name) == FieldRole::FreeText
}

/// How a field counts when two payloads are compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FieldRole {
    /// An idempotency key.
    Key,
    /// Usually changes with each attempt, as `timestamp` does.
    Volatile,
    /// May be reworded in a retry, as `note` may.
    FreeText,
    /// Any other field, such as `amount`.
    Argument,
}

pub(super) fn role(name: &str) -> FieldRole {
    match normalized(name).as_str() {
        "paypalrequestid" | "clienttoken" | "clientrequesttoken" | "repeatabilityrequestid" => FieldRole::Key,
        name if name.ends_with("idempotencykey") || name.ends_with("idempotencytoken") => FieldRole::Key,
        name if is_normalized_name_volatile(name) => FieldRole::Volatile,
        "note" | "notes" | "memo" | "description" | "reason" | "comment" | "justification" => FieldRole::FreeText,
        _ => FieldRole::Argument,
    }
}

/// Whether a header holds a secret, which must stay out of reports and saved runs.
pub fn is_credential(name: &str) -> bool {
    const PARTS: [&str; 8] = ["auth", "cookie", "apikey", "accesskey", "token", "secret", "password", "session"];
    let letters = normalized(name);
    PARTS.iter().any(|part| letters.contains(part)) && !is_key(name)
}

/// Whether a header says who is calling. `Cookie` is handled separately, since only session cookies identify the
/// caller.
pub(crate) fn identifies_caller(name: &str) -> bool {
    const ENDINGS: [&str; 9] =
        ["apikey", "authtoken", "accesstoken", "user", "username", "tenant", "account", "customer", "organization"];
    let letters = normalized(name);
    let letters = letters.strip_suffix("id").unwrap_or(&letters);
    // Browsers send `Sec-Fetch-User` with some requests only.
    letters == "authorization" || (letters != "secfetchuser" && ENDINGS.iter().any(|ending| letters.ends_with(ending)))
}

/// Whether a header marks a replayed response, as `Idempotent-Replayed: true` does.
/// `?1` is true in a structured field (RFC 8941).
pub fn marks_replay(name: &str, value: &str) -> bool {
    retryscope_core::model::key::names_replay(name)
        && ["true", "1", "yes", "?1"].contains(&value.trim().to_lowercase().as_str())
}
