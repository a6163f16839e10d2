//! HTTP for the network tools and the audience's server. Start reading at [`body`], which says what a handler returns.
//!
//! | Modules | Job |
//! |---|---|
//! | `body`, `buffer`, `error` | Read bodies within limits, and build responses |
//! | `listener`, `connection`, `broken` | Accept connections, detect disconnects, and break off responses |
//! | `certificate` | Make the certificate of an HTTPS server |
//! | `client`, `tls` | Send requests |
//! | `encoding`, `zstd`, `form`, `multipart`, `sse` | Decode bodies |
//! | `key`, `reference`, `syntax` | Read idempotency keys, relative URLs, and HTTP on the command line |

mod body;
pub(crate) mod broken;
pub(crate) mod buffer;
pub(crate) mod certificate;
pub mod client;
pub(crate) mod connection;
mod deprecated;
pub mod encoding;
mod error;
pub(crate) mod form;
pub(crate) mod key;
pub(crate) mod listener;
pub(crate) mod multipart;
pub(crate) mod reference;
pub(crate) mod sse;
mod syntax;
mod tls;
pub(crate) mod zstd;

pub use self::body::{
    BODY_BYTES_MAX, BODY_TIMEOUT, BoxError, BufferedRequest, BufferedResponse, Reply, closing, into_reply, json,
    read_body, reset, set_header,
};
pub(crate) use self::body::{ReplyBody, body_as_text, empty_response, remove_body_headers};
pub use self::error::ApiError;
pub(crate) use self::syntax::split_request;
pub use self::syntax::{Header, header};
