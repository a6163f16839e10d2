//! The voting page: one HTML document with inline script and style.

use std::sync::LazyLock;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hyper::Response;
use hyper::body::Bytes;
use sha2::{Digest, Sha256};

use crate::lab::api::{BufferedResponse, set_header};

const PAGE: &str = include_str!("../../assets/room/room.html");
const STYLE: &str = include_str!("../../assets/room/room.css");
const SCRIPT: &str = include_str!("../../assets/room/room.js");

/// The page and its Content Security Policy, which allows only that script and style, and same-origin requests.
static DOCUMENT: LazyLock<(Bytes, String)> = LazyLock::new(|| {
    // Browsers convert CRLF to LF before they check a hash, and a Windows checkout may embed CRLF.
    let [page, script, style] = [PAGE, SCRIPT, STYLE].map(|asset| asset.replace("\r\n", "\n"));
    let hash = |text: &str| format!("'sha256-{}'", STANDARD.encode(Sha256::digest(text)));
    let policy = format!(
        "default-src 'none'; script-src {}; style-src {}; connect-src 'self'; base-uri 'none'; form-action 'none'; \
         frame-ancestors 'none'",
        hash(&script),
        hash(&style)
    );
    (Bytes::from(page.replace("{style}", &style).replace("{script}", &script)), policy)
});

pub(super) fn page() -> BufferedResponse {
    let (page, policy) = &*DOCUMENT;
    let mut response = Response::new(page.clone().into());
    set_header(&mut response, "content-type", "text/html; charset=utf-8");
    set_header(&mut response, "content-security-policy", policy);
    response
}
