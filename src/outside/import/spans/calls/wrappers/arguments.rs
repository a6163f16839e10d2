//! Gives a call the arguments and the idempotency key of its *wrapper*: a tool's or an SDK's span around it.
//!
//! For example, the tool `pay` logs `{"amount": 5, "idempotency_key": "k1"}`, but the `POST /charges` inside it logs
//! neither a body nor a key. The call then takes both from `pay`.
//!
//! A call's idempotency key has three states. It is `Known` if it was logged, and `Absent` if the log shows no sign of
//! one. It is `Unknown` if it may be hidden: it was redacted, or a tool did not log the arguments that would hold it.

use crate::import::spans::request::{Request, is_logged_payload};
use crate::import::task::{Call, LoggedKey};

/// `is_tool_logged_twice` says that the wrapper lies around another span of the same tool, as `shop_pay` around `pay`.
pub(super) fn inherit_with_key(call: &mut Call, wrapper: &Request, is_tool_logged_twice: bool) {
    // The call takes the wrapper's arguments, unless it logged its own payload, such as the body of the `POST`.
    let call_has_payload = is_logged_payload(call.arguments.as_deref());
    let takes_arguments = wrapper.arguments.is_some() && !call_has_payload;
    if takes_arguments {
        call.arguments.clone_from(&wrapper.arguments);
    }

    if matches!(call.key, LoggedKey::Known(_)) {
        return;
    }
    match wrapper.key {
        LoggedKey::Known(_) => call.key.clone_from(&wrapper.key),
        // The wrapper may hide a key, and the call may have sent that key.
        LoggedKey::Unknown => {
            // But a call that logged its payload is better evidence than a wrapper that logged no arguments.
            let call_is_better_evidence = call_has_payload && wrapper.arguments.is_none();
            if !call_is_better_evidence {
                call.key = LoggedKey::Unknown;
            }
        }
        // Suppose that `pay` logged no arguments, which left the call's key unknown. If `shop_pay` now supplies those
        // arguments, and they contain no key, then the call had none.
        LoggedKey::Absent => {
            if is_tool_logged_twice && takes_arguments {
                call.key = LoggedKey::Absent;
            }
        }
    }
}
