//! The public paths of items whose modules are private. Code in this crate uses the items' own modules.

pub use super::config::{faults, options, scale, upstream};
pub use super::report::{event_log, result, save, summary, table};
#[doc(hidden)]
pub use crate::http::{client, encoding};

/// The mock payment API's operations, and helpers for HTTP bodies.
pub mod api {
    pub use crate::http::key::{KEY, KEY_BYTES_MAX, take_key, truncate_key};
    pub use crate::http::{
        ApiError, BODY_BYTES_MAX, BODY_TIMEOUT, BoxError, BufferedRequest, BufferedResponse, Reply, closing,
        into_reply, json, read_body, reset, set_header,
    };
    pub use crate::lab::mock::api::{ApiRequest, ApiResponse, list, retrieve};
    pub use crate::lab::mock::key::idempotency_key;
}

/// The client as a child process.
pub mod child {
    pub use crate::lab::session::child::Output;
}

#[doc(hidden)]
pub mod counter {
    pub use crate::count::{CountError, Counter};
}

/// The mock MCP server, and the proxy for real servers.
pub mod mcp {
    pub use crate::count::CountTool;
    pub use crate::lab::config::mcp::{Annotations, Errors, Settings};
    #[doc(hidden)]
    #[expect(deprecated, reason = "keeps the released paths")]
    pub use crate::lab::deprecated::mcp::{between, door};

    pub mod http {
        pub use crate::lab::deprecated::mcp::http::*;
        pub use crate::lab::mock::mcp::http::{PATH, handle, invalid_request};
    }

    pub mod proxy {
        pub use crate::lab::proxy::mcp::executions;
        pub use crate::mcp::MESSAGE_BYTES_MAX;

        pub mod stdio {
            pub use crate::lab::proxy::mcp::stdio::{SHUTDOWN_TIMEOUT, ServerProcess};
        }
    }

    pub mod server {
        pub use crate::lab::mock::mcp::server::{HANDSHAKE_VERSIONS, McpServer};
    }

    pub mod stdio {
        pub use crate::mcp::pipes::Pipes;
    }
}

/// A lab that an MCP client starts as its server.
pub mod stdio {
    pub use crate::lab::session::stdio::StdioLab;
}

/// The client side of `lab --watch`.
pub mod watched {
    pub use crate::lab::deprecated::watched::*;
    pub use crate::lab::session::watched::RemoteLab;
}
