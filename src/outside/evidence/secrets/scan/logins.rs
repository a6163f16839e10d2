//! Finds the login in an address such as `https://ann:abc@host` or `ann:abc@host`. The whole of `ann:abc` is secret.

use super::values::take_until;
use super::{QUOTES, is_word_char};
use crate::evidence::{fields, words};

/// The `user:password` of a URL, given the text after `://`. A user alone may be a token.
///
/// | `address` | Login |
/// |---|---|
/// | `ann:abc@host/orders` | `ann:abc` |
/// | `abc@host` | `abc` |
/// | `host/users/@ann`, `host:8080/users/@ann` | `None` |
/// | `ann:pass/word@host` | `ann:pass/word` |
/// | `ann:passw...` | `ann:passw` |
pub(super) fn login_in_url(address: &str) -> Option<&str> {
    const ADDRESS_BYTES_MAX: usize = 1_000;
    let length =
        address.bytes().take(ADDRESS_BYTES_MAX).position(|byte| byte.is_ascii_whitespace() || b"\"'".contains(&byte));
    let address = address.get(..length.unwrap_or(address.len().min(ADDRESS_BYTES_MAX)))?;
    let authority = take_until(address, |letter| "/?#".contains(letter));
    if let Some((login, _host)) = authority.rsplit_once('@') {
        return Some(login);
    }

    // Without an `@`, the text after a colon should be a port. If it is not, it is the start of a password.
    let (_, after_colon) = authority.split_once(':')?;
    if after_colon.parse::<u16>().is_ok() {
        return None;
    }
    match address.rsplit_once('@') {
        // The password has an unescaped `/`, `?` or `#`, as in `ann:pass/word@host`.
        Some((login, _host)) => Some(login),
        // The text may have been cut off before the `@`, as in `ann:passw...`.
        None => address.strip_suffix("..."),
    }
}

/// Whether the word between the texts `before` and `after` may begin `user:password@host`.
/// In `Idempotency-Key: refund:ann@shop.test` it does not.
pub(super) fn may_be_user_name(before: &str, after: &str) -> bool {
    after.starts_with(':') && !before.ends_with([':', '/']) && !ends_with_idempotency_key_name(before)
}

/// As in `Idempotency-Key: ` and `"clientToken":"`.
fn ends_with_idempotency_key_name(before: &str) -> bool {
    before.rsplit(|letter| !is_word_char(letter)).find(|word| !word.is_empty()).is_some_and(fields::is_key)
}

/// The `user:password` of a text that starts with `user:password@host`. `None` for `mailto:ann@shop.test`.
pub(super) fn login_without_scheme<'a>(user: &str, text: &'a str) -> Option<&'a str> {
    let login = take_until(text, |letter| letter.is_whitespace() || QUOTES.contains(&letter) || "@/,".contains(letter));
    (text[login.len()..].starts_with('@') && !words::list_contains("mailto to from cc bcc email", user))
        .then_some(login)
}
