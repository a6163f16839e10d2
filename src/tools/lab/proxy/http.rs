//! Injects faults into the HTTP writes that are not MCP, on their way to the real service.
//!
//! The lab's engine simulates each request alongside the real one. The simulation decides when a delivery happens, and
//! whether the client gets the service's real reply, a simulated error or no reply at all. For example, `lost-ack`
//! causes one delivery, whose reply never reaches the client.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use hyper::Method;
use tokio::runtime::Handle;
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};
use tokio::time::timeout;

use super::body;
use super::disconnect::{DisconnectOnDrop, DisconnectSignal};
use super::forward::{Forwarder, HeldRequest, failure_evidence, failure_reply};
use super::meter::EffectMeter;
use crate::evidence;
use crate::http::client::ClientError;
use crate::http::{Reply, into_reply, reset, service_error};
use crate::lab::engine::call::Call;
use crate::lab::engine::key::KeyRule;
use crate::lab::engine::{CallEnd, CallHooks, Dispatch};
use crate::lab::error_format::ErrorFormat;

const RESPONSE_TIMEOUT: Duration = Duration::from_secs(120);

#[derive(Debug)]
pub(super) struct HttpProxy {
    pub forwarder: Forwarder,
    /// Runs each delivery, and counts the service's effects before and after it.
    pub meter: Arc<EffectMeter>,
}

impl HttpProxy {
    /// Submits a request to the engine, and returns the reply for the client.
    ///
    /// `is_declared_write` is true if the user has said that this request writes, as with `--match "POST /orders"`. A
    /// catch-all pattern such as `POST /*` does not count.
    pub(super) async fn intercept(
        self: &Arc<Self>,
        request: HeldRequest,
        is_declared_write: bool,
    ) -> io::Result<Reply> {
        let format = ErrorFormat::for_path(request.head.uri.path());
        let engine = &self.forwarder.engine;
        // The field that identifies a task, as with `--key order_id`.
        let task_field = engine.options().task_field();
        // The same option can also name the header or field that holds the idempotency key.
        let idempotency_key_rule = KeyRule::for_service(task_field);
        let mut call = Call::http(&request.head, &request.body, task_field, &idempotency_key_rule);
        let is_selected = is_declared_write || engine.options().has_match_option();
        let is_unselected_update = matches!(request.head.method, Method::PUT | Method::PATCH) && !is_selected;
        call.identity =
            call.identity.with_declared_write(is_declared_write).with_unselected_update(is_unselected_update);

        let (replies, mut upstream_replies) = unbounded_channel();
        // If the client disconnects, this future is cancelled, and never reaches `disarm` below. The guard then
        // makes the proxy disconnect from the service too.
        let disconnect_guard = DisconnectOnDrop::default();
        let deliver = self.delivery_hook(request, &disconnect_guard, replies);
        let hooks = CallHooks::for_proxy(deliver);
        let result = engine.submit(call, hooks).await;
        disconnect_guard.disarm();

        // A real reply is queued before `submit` returns, so `try_recv` cannot be too early.
        if matches!(result, Ok(CallEnd::Responded { .. }))
            && let Ok(upstream_reply) = upstream_replies.try_recv()
        {
            return upstream_reply;
        }

        let error = match result {
            // A fault has replaced the service's reply with an error.
            Ok(CallEnd::Responded { response: simulated_error, .. }) => service_error(simulated_error),
            Ok(CallEnd::ResetConnection) => return Err(reset()),
            Err(error) => error.into(),
        };
        Ok(into_reply(format.injected_error(&error, engine.options())))
    }

    /// The hook that the engine calls for each delivery. The service's reply goes to `replies`, unless a fault replaces
    /// it.
    fn delivery_hook(
        self: &Arc<Self>,
        request: HeldRequest,
        disconnect_guard: &DisconnectOnDrop,
        replies: UnboundedSender<io::Result<Reply>>,
    ) -> Box<dyn Fn(Dispatch) + Send> {
        let request = Arc::new(request);
        let make_disconnect_signal = disconnect_guard.signal_factory();
        let proxy = Arc::clone(self);
        // The engine may call the hook from a thread outside the runtime.
        let runtime = Handle::current();
        Box::new(move |dispatch| {
            let proxy = Arc::clone(&proxy);
            let request = Arc::clone(&request);
            let replies = replies.clone();
            let disconnect = make_disconnect_signal();
            runtime.spawn(async move {
                let delivery = proxy.deliver_once(&request, disconnect);
                proxy.meter.deliver(dispatch, delivery, |reply| _ = replies.send(reply)).await;
            });
        })
    }

    /// Delivers a request once. Returns what the response shows about the effect, and the reply for the client.
    async fn deliver_once(
        &self,
        request: &HeldRequest,
        disconnect: DisconnectSignal,
    ) -> (evidence::Response, io::Result<Reply>) {
        let exchange = async {
            let response = self.forwarder.send(&request.head, &request.body, disconnect.clone()).await?;
            body::buffer_and_classify(response, disconnect).await
        };
        match timeout(RESPONSE_TIMEOUT, exchange).await.unwrap_or(Err(ClientError::NoResponse)) {
            Ok((evidence, reply)) => (evidence, Ok(reply)),
            Err(error) => (failure_evidence(&error), failure_reply(&request.head, &error)),
        }
    }
}
