//! Injects faults into the HTTP writes that are not MCP, on their way to the real service.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use tokio::runtime::Handle;
use tokio::sync::mpsc::unbounded_channel;
use tokio::time::timeout;

use super::body;
use super::disconnect::{ClientConnection, Disconnect};
use super::forward::{Forwarder, HeldRequest, failure_evidence, failure_reply};
use super::meter::Meter;
use crate::evidence;
use crate::http::client::ClientError;
use crate::http::{ApiError, Reply, into_reply, reset};
use crate::lab::engine::CallHooks;
use crate::lab::engine::call::Call;
use crate::lab::engine::key::KeyRule;
use crate::lab::error_format::ErrorFormat;

const RESPONSE_TIMEOUT: Duration = Duration::from_secs(120);

#[derive(Debug)]
pub(super) struct HttpProxy {
    pub forwarder: Forwarder,
    pub meter: Arc<Meter>,
}

impl HttpProxy {
    /// Submits a request to the engine, which decides when it is delivered and what the client receives.
    pub(super) async fn intercept(
        self: &Arc<Self>,
        request: HeldRequest,
        is_declared_write: bool,
    ) -> io::Result<Reply> {
        let format = ErrorFormat::of(request.head.uri.path());
        let engine = &self.forwarder.engine;
        let key_name = engine.options().key.as_deref();
        let mut call = Call::http(&request.head, &request.body, key_name, &KeyRule::for_service(key_name));
        call.identity = call.identity.with_declared_write(is_declared_write);

        // The engine calls `forward` once for each delivery. A reply that no fault replaces arrives in `received`.
        let request = Arc::new(request);
        let (replies, mut received) = unbounded_channel();
        let connection = ClientConnection::default();
        let next_disconnect = connection.per_delivery();
        let proxy = Arc::clone(self);
        // The engine may call the hook from a thread outside the runtime.
        let runtime = Handle::current();
        let forward = move |dispatch| {
            let proxy = Arc::clone(&proxy);
            let request = Arc::clone(&request);
            let replies = replies.clone();
            let disconnect = next_disconnect();
            runtime.spawn(async move {
                let exchange = proxy.exchange(&request, disconnect);
                proxy.meter.deliver(dispatch, exchange, |reply| _ = replies.send(reply)).await;
            });
        };
        let hooks = CallHooks { work: Some(Box::new(forward)), ..CallHooks::default() };

        let result = engine.submit(call, hooks).await;
        connection.complete();

        let error = match result {
            Ok(Some((answer, _))) => match received.try_recv() {
                Ok(upstream_reply) => return upstream_reply,
                Err(_) => ApiError::from_service(answer),
            },
            Ok(None) => return Err(reset()),
            Err(error) => error.into(),
        };
        Ok(into_reply(format.injected_error(&error, engine.options())))
    }

    /// Delivers a request once. Returns the evidence, and the reply for the client.
    async fn exchange(&self, request: &HeldRequest, disconnect: Disconnect) -> (evidence::Response, io::Result<Reply>) {
        let exchange = async {
            body::inspect(self.forwarder.send(&request.head, &request.body, disconnect.clone()).await?, disconnect)
                .await
        };
        match timeout(RESPONSE_TIMEOUT, exchange).await.unwrap_or(Err(ClientError::NoResponse)) {
            Ok((evidence, reply)) => (evidence, Ok(reply)),
            Err(error) => (failure_evidence(&error), failure_reply(&request.head, &error)),
        }
    }
}
