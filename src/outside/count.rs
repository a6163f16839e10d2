//! Asks a service how many effects it has had: by HTTP request, shell command or MCP tool.

mod request;
mod tool;

use std::fmt;
use std::io::Read;
use std::pin::Pin;
use std::process::Stdio;
use std::sync::Arc;
use std::time::{Duration, Instant};

use hyper::Request;
use hyper::body::Bytes;
use hyper::header::{CONTENT_TYPE, HeaderMap, HeaderValue};
use retryscope_platform::process::{ProcessTree, shell};
use serde_json::Value;
use tokio::time::{sleep, timeout};

pub use self::request::Count;
pub use self::tool::CountTool;
use crate::evidence::payload;
use crate::http::client::Client;
use crate::http::{Header, encoding};
use crate::model::Text;
use crate::model::json::{described, quote};
use crate::model::text::{cause, fit};

const COUNT_TIMEOUT: Duration = Duration::from_secs(10);
const OUTPUT_BYTES_MAX: usize = 16 * 1024 * 1024;
/// The time between counts while waiting for a service to settle.
pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(200);

type CountFuture = Pin<Box<dyn Future<Output = Result<u64, String>> + Send>>;

#[derive(Clone)]
pub struct Counter(Method);

#[derive(Clone)]
enum Method {
    Http { client: Client, query: Box<Count> },
    Command { command: String, pointer: String },
    Custom(Arc<dyn Fn() -> CountFuture + Send + Sync>),
}

#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum CountError {
    /// The request, command or tool failed, or its output holds no count. The text names it.
    Failed(String),
    TimedOut,
    /// The count did not stop changing.
    Unsettled,
}

impl fmt::Display for CountError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Failed(problem) => f.write_str(problem),
            Self::TimedOut => write!(f, "counting took longer than {} s", COUNT_TIMEOUT.as_secs()),
            Self::Unsettled => {
                f.write_str("the count keeps changing; stop other writers or count only this test's rows")
            }
        }
    }
}

impl std::error::Error for CountError {}

impl fmt::Debug for Counter {
    // Headers and commands may hold credentials.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Counter")
    }
}

impl Counter {
    /// Counts with a request, whose path is appended to the path of the client's URL.
    pub fn http(client: Client, query: Count) -> Self {
        Self(Method::Http { client, query: Box::new(query) })
    }

    /// Counts with a shell command that prints a number, or JSON with a list or number at `pointer`.
    pub fn command(command: &str, pointer: &str) -> Self {
        Self(Method::Command { command: command.to_owned(), pointer: pointer.to_owned() })
    }

    /// Counts with a function, which is not called before the client's first write.
    pub fn custom<F>(count: impl Fn() -> F + Send + Sync + 'static) -> Self
    where
        F: Future<Output = Result<u64, String>> + Send + 'static,
    {
        Self(Method::Custom(Arc::new(move || Box::pin(count()))))
    }

    pub(crate) const fn needs_client(&self) -> bool {
        matches!(self.0, Method::Custom(_))
    }

    pub async fn count(&self) -> Result<u64, CountError> {
        self.count_as(&[]).await
    }

    /// Counts as another user: `headers` replace an HTTP counter's headers of the same name.
    pub async fn count_as(&self, headers: &[Header]) -> Result<u64, CountError> {
        let counting = async {
            match &self.0 {
                Method::Http { client, query } => {
                    let body = fetch(client, query, headers).await;
                    query.read(&body.map_err(|problem| format!("{} {}: {problem}", query.method, query.path))?)
                }
                Method::Command { command, pointer } => {
                    let count = run(command).await.and_then(|output| parse_count(&output, pointer));
                    count.map_err(|problem| format!("--count-command: {problem}"))
                }
                Method::Custom(count) => count().await,
            }
        };
        timeout(COUNT_TIMEOUT, counting).await.map_err(|_| CountError::TimedOut)?.map_err(CountError::Failed)
    }

    /// Counts until the total has not changed for `quiet`.
    pub async fn settled(&self, headers: &[Header], quiet: Duration) -> Result<u64, CountError> {
        let mut total = self.count_as(headers).await?;
        let started = Instant::now();
        let mut changed = started;
        while changed.elapsed() < quiet {
            if started.elapsed() > settle_limit(quiet) {
                return Err(CountError::Unsettled);
            }
            sleep(POLL_INTERVAL.min(quiet)).await;
            let latest = self.count_as(headers).await?;
            if latest != total {
                total = latest;
                changed = Instant::now();
            }
        }
        Ok(total)
    }
}

/// How long to wait in all for a count to stay unchanged for `quiet`.
pub(crate) fn settle_limit(quiet: Duration) -> Duration {
    (quiet * 5).max(Duration::from_secs(15))
}

/// Reads a number, or the length of a list, at a JSON pointer (RFC 6901).
pub(crate) fn parse_count(output: &[u8], pointer: &str) -> Result<u64, String> {
    let Some(json) = payload::parse(output) else {
        let start = String::from_utf8_lossy(&output[..output.len().min(60)]);
        return Err(format!("found {}, expected a number or JSON", quote(start.trim())));
    };
    let value = json.pointer(pointer);
    let count = value.and_then(|value| match value {
        Value::Array(rows) => Some(rows.len() as u64),
        // PostgreSQL drivers return a `bigint` as a string.
        Value::String(digits) => digits.parse().ok(),
        other => other.as_u64(),
    });
    count.ok_or_else(|| {
        let found = value.map_or_else(|| "nothing".to_owned(), described);
        format!("found {found} at {pointer:?}, expected a list or a non-negative integer; select one with --pointer")
    })
}

async fn fetch(client: &Client, query: &Count, overrides: &[Header]) -> Result<Bytes, String> {
    let mut request = Request::new(Bytes::from(query.body.clone()));
    *request.method_mut() = query.method.clone();
    let path = format!("{}{}", client.url().path().trim_end_matches('/'), query.path);
    *request.uri_mut() = path.parse().map_err(|_| "invalid path")?;
    // Apollo Server requires it even on GET.
    request.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    for headers in [&query.headers, overrides] {
        request.headers_mut().extend(headers.iter().cloned().collect::<HeaderMap>());
    }
    let response = client.fetch(request, OUTPUT_BYTES_MAX).await.map_err(|error| error.to_string())?;
    match response.status().as_u16() {
        200..=299 => Ok(encoding::decode(response.headers(), response.body()).ok_or("cannot decompress the response")?),
        status @ (401 | 403) => Err(format!("the service returned {status}; pass credentials with --count-header")),
        status => Err(format!("the service returned {status}")),
    }
}

/// Runs a command and returns its standard output. Dropping the future kills the command and its children.
async fn run(command: &str) -> Result<Vec<u8>, String> {
    let mut command = shell(command);
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut process = ProcessTree::spawn(command).map_err(|error| cause(&error))?;
    let stdout = read_pipe(process.take_stdout());
    let stderr = read_pipe(process.take_stderr());
    let (stdout, stderr) = tokio::join!(stdout, stderr);
    loop {
        match process.exit_status() {
            None => sleep(Duration::from_millis(1)).await,
            Some(status) if status.success() => return Ok(stdout),
            Some(status) => {
                let message = Text::new(String::from_utf8_lossy(&stderr).trim());
                return Err(format!("the command failed ({status}) {}", fit(&message, 200, "..."))
                    .trim_end()
                    .to_owned());
            }
        }
    }
}

async fn read_pipe(pipe: Option<impl Read + Send + 'static>) -> Vec<u8> {
    let read = move || {
        let mut output = Vec::new();
        pipe?.take(OUTPUT_BYTES_MAX as u64).read_to_end(&mut output).ok()?;
        Some(output)
    };
    tokio::task::spawn_blocking(read).await.ok().flatten().unwrap_or_default()
}
