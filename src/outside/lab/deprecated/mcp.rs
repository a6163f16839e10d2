//! Former names.

pub mod between {
    #[deprecated(note = "use `mcp::proxy`")]
    pub use crate::lab::mcp::proxy::{
        MESSAGE_BYTES_MAX, executions,
        stdio::{SHUTDOWN_TIMEOUT as ENDS_WITHIN, ServerProcess as Server},
    };

    use tokio::sync::mpsc::UnboundedReceiver;

    use crate::lab::engine::{CountRequest, Engine};
    use crate::lab::mcp::stdio::Pipes;
    use crate::lab::proxy::mcp::stdio::StdioProxy;

    /// The proxy now registers with the engine by itself, so `_ends` is unused.
    #[deprecated(note = "use `StdioLab::open`")]
    pub async fn serve(pipes: Pipes, server: Server, engine: Engine, _ends: UnboundedReceiver<CountRequest>) {
        StdioProxy::start(pipes, server, engine).await;
    }
}

pub mod door {
    #[deprecated(note = "use `mcp::server`")]
    pub use crate::lab::mcp::server::{HANDSHAKE_VERSIONS as VERSIONS, McpServer as Mcp};
}
