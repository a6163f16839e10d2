//! Released names of the lab's API.

pub(super) mod mcp;

use hyper::Method;

use super::config::upstream::Pattern;
use super::report::result::LabResult;
use super::session::{Session, Signals};
use crate::model::Text;
use crate::model::scenario::Expect;

#[deprecated(note = "renamed to `event_log`")]
pub mod tell {
    pub use crate::lab::event_log::EventLog as Teller;
}

#[deprecated(note = "renamed to `api`")]
pub mod ask {
    use hyper::header::HeaderMap;

    pub use crate::lab::api::{
        ApiError as Unusable, ApiRequest as Ask, ApiResponse as Said, BODY_BYTES_MAX, BODY_TIMEOUT as BODY_WITHIN,
        BoxError as Broken, BufferedRequest as Incoming, BufferedResponse as Answered, KEY, KEY_BYTES_MAX, Reply,
        closing, idempotency_key as key, into_reply as whole, json, list, read_body as body_of, reset, retrieve as one,
        set_header as set, take_key, truncate_key as cut,
    };
    use crate::lab::engine::{CallHooks, Engine};

    impl Ask {
        #[deprecated(note = "use `execute`")]
        pub async fn carry_out(self, engine: &Engine, hooks: CallHooks) -> Option<Result<Said, Unusable>> {
            self.execute(engine, &HeaderMap::new(), hooks).await
        }
    }
}

#[deprecated(note = "renamed to `stdio`")]
pub mod piped {
    pub use crate::lab::stdio::StdioLab as Piped;
}

pub(super) mod save {
    #[deprecated]
    pub use crate::lab::save::RecordFile as Save;
}

pub(super) mod server {
    #[deprecated]
    pub use crate::lab::server::{DeferredEof as Heard, HEAD_TIMEOUT as HEAD_WITHIN, defer_eof as heard};
}

pub(super) mod session {
    #[deprecated]
    pub use crate::lab::session::{POLL_INTERVAL as LOOK_EVERY, SessionOptions as Terms};
}

pub(super) mod watched {
    #[deprecated]
    pub use crate::lab::watched::RemoteLab as Watched;
}

pub(super) mod result {
    use crate::lab::result::LabResult;
    use crate::lab::summary::RunSummary;
    use crate::lab::table;

    fn summaries(results: &[LabResult]) -> Vec<RunSummary> {
        results.iter().cloned().map(RunSummary::from).collect()
    }

    #[deprecated(note = "use `table::text`")]
    pub fn text(client: &str, results: &[LabResult]) -> String {
        table::text(client, &summaries(results))
    }

    #[deprecated(note = "use `table::markdown`")]
    pub fn markdown(client: &str, results: &[LabResult]) -> String {
        table::markdown(client, &summaries(results))
    }

    #[deprecated(note = "use `table::json`")]
    pub fn json(client: &str, results: &[LabResult]) -> String {
        table::json(client, &summaries(results))
    }

    #[deprecated(note = "use `table::junit`")]
    pub fn junit(client: &str, results: &[LabResult]) -> String {
        table::junit(client, &summaries(results))
    }
}

impl LabResult {
    #[deprecated(note = "renamed to `failure`")]
    pub fn amiss(&self, expected: Option<&Expect>) -> Option<String> {
        self.failure(expected)
    }
}

impl Pattern {
    #[deprecated(note = "renamed to `matches_route`")]
    pub fn takes(&self, method: &Method, path: &str) -> bool {
        self.matches_route(method, path)
    }

    #[deprecated(note = "renamed to `matches_body`")]
    pub fn is_in(&self, body: &[u8]) -> bool {
        self.matches_body(body)
    }
}

impl Signals {
    #[deprecated(note = "renamed to `capture`")]
    pub fn take_down() -> Self {
        Self::capture()
    }

    #[deprecated(note = "renamed to `reraise`")]
    pub fn come_again(&self) {
        self.reraise();
    }
}

impl Session {
    #[deprecated(note = "renamed to `restart`")]
    pub fn again(&mut self) {
        self.restart();
    }

    #[deprecated(note = "renamed to `is_ending`")]
    pub const fn ends_in_order(&self) -> bool {
        self.is_ending()
    }

    #[deprecated(note = "renamed to `poll_ended`")]
    pub fn looks_over(&mut self) -> bool {
        self.poll_ended()
    }

    #[deprecated(note = "renamed to `last_client_line`")]
    pub fn client_says(&self) -> Option<Text> {
        self.last_client_line()
    }
}
