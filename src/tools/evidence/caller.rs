//! Who sent a request, judged by its credentials.
//!
//! A retry may be signed again or carry a refreshed token, and must still count as the same caller. So only the stable
//! part of a credential is hashed: in `Hawk id="ann", nonce="x1", mac="..."`, the scheme and `id="ann"`.
//!
//! A JSON Web Token does not say which of its claims are stable. A claim such as `org` may name another customer, or
//! change with each request. So a request also has a *principal*, for which only a token's issuer and subject count.
//! Different principals are different callers. Different callers with one principal are only a guess.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Map, Value};

use super::payload::Fingerprint;
use super::{fields, words};

/// A *proof* is a value that changes with each signed request. These are the proofs of Digest (RFC 7616) and Hawk.
/// Common names, such as `nonce`, are left out, because [`fields::is_volatile`] already recognises them.
const PROOF_PARAMETERS: &str = "response cnonce nc mac hash sig";
/// The claims that change when a token is reissued (RFC 7519, section 4.1).
const REISSUED_CLAIMS: &str = "iat exp nbf jti";
/// The first of these that a token has is its subject.
const SUBJECT_CLAIMS: [&str; 4] = ["sub", "user_id", "userId", "uid"];
/// The length of a 128-bit digest in Base64.
const DIGEST_CHARS_MIN: usize = 22;

/// Who is calling, from credential headers, tenant headers and session cookies. `None` if anonymous.
pub fn caller<'a>(headers: impl IntoIterator<Item = (&'a str, &'a str)>) -> Option<Fingerprint> {
    hash_credentials(headers, |claims| {
        claims.retain(|claim, _| !words::list_contains(REISSUED_CLAIMS, claim) && !changes_per_signed_request(claim));
    })
}

/// Like [`caller`], but the same for all tokens with one issuer and subject.
pub(super) fn principal<'a>(headers: impl IntoIterator<Item = (&'a str, &'a str)>) -> Option<Fingerprint> {
    hash_credentials(headers, |claims| {
        let subject = SUBJECT_CLAIMS.into_iter().find(|name| claims.get(*name).is_some_and(|value| !value.is_null()));
        claims.retain(|claim, _| claim == "iss" || Some(claim.as_str()) == subject);
    })
}

fn hash_credentials<'a>(
    headers: impl IntoIterator<Item = (&'a str, &'a str)>,
    keep_stable_claims: fn(&mut Map<String, Value>),
) -> Option<Fingerprint> {
    let stable_part = |credential| stable_credential_part(credential, keep_stable_claims);
    let mut parts = Vec::new();
    for (name, value) in headers {
        if name.eq_ignore_ascii_case("cookie") {
            let cookies = value.split(';').filter_map(|cookie| cookie.trim().split_once('='));
            parts.extend(cookies.filter(|(name, _)| is_session_cookie(name)).map(|(_, value)| stable_part(value)));
        } else if fields::identifies_caller(name) {
            parts.push(stable_part(value));
        }
    }
    parts.sort_unstable();
    (!parts.is_empty()).then(|| Fingerprint::of(parts))
}

fn is_session_cookie(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    // Matches both `csrf` and `xsrf`.
    let is_csrf = name.contains("srf");
    !is_csrf && ["sess", "sid", "uid", "auth", "token", "user", "jwt", "login"].iter().any(|part| name.contains(part))
}

/// The part of a credential that survives signing a request again or refreshing a token.
///
/// | Credential | Hashed part |
/// |---|---|
/// | `AWS4-HMAC-SHA256 Credential=KEY/DATE/…` | `KEY` |
/// | A JSON Web Token | The claims that `keep_stable_claims` leaves |
/// | `Hawk id="ann", nonce="x1", mac="…"` | `Hawk` and `id="ann"` |
/// | `SharedKey ann:SIGNATURE` | `SharedKey` and `ann` |
/// | `HMAC-SHA256 SIGNATURE` | `HMAC-SHA256` |
/// | A plain token, such as `Bearer abc` | All of it |
fn stable_credential_part(credential: &str, keep_stable_claims: fn(&mut Map<String, Value>)) -> Fingerprint {
    // AWS Signature Version 4: `Credential=ACCESS_KEY/DATE/...`.
    if let Some((_, scope)) = credential.split_once("Credential=") {
        return Fingerprint::of(scope.split('/').next());
    }
    if let Some(mut claims) = jwt_claims(credential) {
        keep_stable_claims(&mut claims);
        return Fingerprint::of(claims);
    }
    signer(credential).unwrap_or(Fingerprint::of(credential))
}

fn jwt_claims(token: &str) -> Option<Map<String, Value>> {
    // A token is `HEADER.CLAIMS.SIGNATURE`.
    let json = URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?).ok()?;
    serde_json::from_slice(&json).ok()
}

/// A signed credential without its signature. `None` if the credential is a plain token.
fn signer(credential: &str) -> Option<Fingerprint> {
    let (scheme, parameters) = credential.trim().split_once(' ')?;
    if scheme.eq_ignore_ascii_case("bearer") || scheme.eq_ignore_ascii_case("basic") {
        return None;
    }

    // `SCHEME name=value, ...` (RFC 9110, section 11.4). An `=` at the very end does not show this form, because
    // it may be the Base64 padding of a token.
    if parameters.trim_end_matches('=').contains('=') {
        let is_proof_parameter =
            |parameter: &str| changes_per_signed_request(parameter.split('=').next().unwrap_or_default());
        let mut stable_parameters: Vec<&str> =
            parameters.split([',', ';']).map(str::trim).filter(|part| !is_proof_parameter(part)).collect();
        stable_parameters.sort_unstable();
        return Some(Fingerprint::of((scheme, stable_parameters)));
    }

    // `SCHEME id:signature`, possibly with a nonce and a time.
    if let Some((id, proof)) = parameters.split_once(':') {
        let has_signature = proof.split(':').any(|part| part.len() >= DIGEST_CHARS_MIN);
        return if has_signature { Some(Fingerprint::of((scheme, id))) } else { None };
    }

    // `SCHEME signature`, which names no signer.
    let is_signing_scheme = changes_per_signed_request(scheme) || scheme.to_ascii_lowercase().starts_with("hmac");
    if is_signing_scheme { Some(Fingerprint::of(scheme)) } else { None }
}

/// True for names such as `oauth_nonce` and `mac`.
fn changes_per_signed_request(name: &str) -> bool {
    words::split(name).iter().any(|word| fields::is_volatile(word) || words::list_contains(PROOF_PARAMETERS, word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_user_id_is_the_subject_only_of_a_token_without_sub() {
        let principal_of = |claims: &str| {
            principal([("authorization", format!("Bearer e30.{}.c2ln", URL_SAFE_NO_PAD.encode(claims)).as_str())])
        };
        for name in ["user_id", "userId", "uid"] {
            let token = |others: &str, id: u8| principal_of(&format!(r#"{{{others},"{name}":{id}}}"#));

            assert_eq!(token(r#""sub":"ann""#, 1), token(r#""sub":"ann""#, 2), "{name}");
            assert_eq!(token(r#""session":1"#, 1), token(r#""session":2"#, 1), "{name}");
            assert_ne!(token(r#""session":1"#, 1), token(r#""session":1"#, 2), "{name}");
        }
    }

    #[test]
    fn a_new_signature_is_the_same_caller_and_a_new_signer_is_not() {
        let caller_of = |form: &str, signer, signature: &str| {
            caller([("authorization", form.replace("SIGNER", signer).replace("PROOF", &signature.repeat(32)).as_str())])
        };
        for form in [
            r#"OAuth oauth_consumer_key="shop", oauth_token="SIGNER", oauth_nonce="PROOF", oauth_signature="PROOF""#,
            r#"Hawk id="SIGNER", ts="PROOF", nonce="PROOF", mac="PROOF""#,
            r#"Digest username="SIGNER", nc=PROOF, cnonce="PROOF", response="PROOF""#,
            r#"Signature keyId="SIGNER",algorithm="hmac-sha256",signature="PROOF=""#,
            "SharedKey SIGNER:PROOF=",
            "hmac SIGNER:PROOF:PROOF:1700000000",
        ] {
            assert_eq!(caller_of(form, "ann", "a"), caller_of(form, "ann", "b"), "{form}");
            assert_ne!(caller_of(form, "ann", "a"), caller_of(form, "bob", "a"), "{form}");
        }
        assert_eq!(caller_of("HMAC-SHA256 PROOF", "", "a"), caller_of("HMAC-SHA256 PROOF", "", "b"));
        for token in ["Bearer PROOF", "Bearer app:PROOF", "Basic PROOF==", "Token PROOF", "Token token=PROOF", "PROOF"]
        {
            assert_ne!(caller_of(token, "", "a"), caller_of(token, "", "b"), "{token}");
        }
    }
}
