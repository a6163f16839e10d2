//! Counts the effects of an MCP server that runs as a child process.
//!
//! With `--count-tool list_orders`, the proxy calls that tool itself, through the pipes that also carry the client's
//! calls. The client never sees the response. With `--count-command`, the lab runs the user's command instead.

use std::sync::Weak;

use super::StdioProxy;
use crate::count::{CountTool, Counter};
use crate::http::BoxError;
use crate::lab::engine::Engine;
use crate::lab::proxy::mcp::no_response;
use crate::mcp::pending::fresh_id;

/// `None` if the user has passed neither option. The reference is weak, because the proxy owns its counter.
pub(super) fn effect_counter(engine: &Engine, proxy: Weak<StdioProxy>) -> Option<Counter> {
    let options = engine.options();
    let Some(tool) = options.mcp.count_tool.clone() else {
        return options.count_command.as_ref().map(|command| Counter::command(command, &options.pointer));
    };
    Some(Counter::custom(move || {
        let proxy = proxy.upgrade();
        let tool = tool.clone();
        async move {
            let proxy = proxy.ok_or_else(|| tool.describe_error("the lab has stopped"))?;
            proxy.count(&tool).await.map_err(|error| tool.describe_error(&error))
        }
    }))
}

impl StdioProxy {
    async fn count(&self, tool: &CountTool) -> Result<u64, BoxError> {
        let pending = self.pending.register(fresh_id());
        let request = tool.request(&self.count_session.lock(), pending.id, &[]);
        self.send_to_server(request.text).await;
        let response = pending.response.await.map_err(|_| no_response().message)?;
        let count_json_pointer = &self.interceptor.engine.options().pointer;
        Ok(CountTool::read_count(&response, count_json_pointer)?)
    }
}
