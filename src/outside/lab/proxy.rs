//! The lab in front of another service: what is struck is kept, and handed on when and as often as the fault has it
//! arrive; all else passes as it comes.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use http_body_util::{BodyExt as _, Collected, Full, Limited};
use hyper::body::{Body as _, Bytes, Incoming as Body};
use hyper::header::{CONTENT_TYPE, HeaderValue, LOCATION, RETRY_AFTER};
use hyper::http::{request, response};
use hyper::{Method, Request, Response, StatusCode, Uri};
use serde_json::{Map, Value, json};
use tokio::runtime::Handle;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, WeakUnboundedSender, unbounded_channel};
use tokio::sync::{Mutex, Notify, OwnedSemaphorePermit, Semaphore};
use tokio::time::{sleep, timeout};

use super::ask::{self, Answered, Ask, Broken, Reply, Unusable, reset, whole};
use super::dial::{self, Unanswered};
use super::dialect::Dialect;
use super::engine::{Engine, LAND_WITHIN, OnTheWay, Order};
use super::form;
use super::mcp::between::{self, Asks, Readers};
use super::mcp::door::unless;
use super::mcp::http::Events;
use super::mcp::tools;
use super::upstream::{Pattern, Upstream};
use crate::model::json::from_str;
use crate::model::key::{canonical, fingerprint, names_replay};
use crate::model::task::Args;
use crate::model::text::capital;
use crate::sim::live::Served;
use crate::trace::Refusal;

/// The largest body of a request that is struck, and of an answer to one.
pub(crate) const BODY_BYTES_MAX: usize = 1024 * 1024;
/// How many bytes of such requests are kept at most, in KB.
const ROOM_KB: usize = 64 * 1024;
/// How many requests that are struck the service works on at once.
const AT_ONCE_MAX: u32 = 256;
const COUNT_WITHIN: Duration = Duration::from_secs(10);
const COUNT_BYTES_MAX: usize = 16 * 1024 * 1024;
/// How long nothing more may have been made in the end, where an answer leaves open what the service still does.
const SETTLES: Duration = Duration::from_secs(2);
/// How often it is counted until then, and for how long at most.
const COUNT_EVERY: Duration = Duration::from_millis(200);
const GROWS_MAX: Duration = Duration::from_secs(15);
const STILL_AT_WORK: &str = "The service still worked for the run before when this one began: what it made for that may be \
    among these charges.";
const MAY_WORK_ON: &str =
    "The service may work on after an answer of 202 or an error: it is counted until nothing comes for 2 s.";
const NONE_COUNTED: &str = "The service may have done what it was asked for, and nothing was counted: either a key was used \
    before this run, or --count does not see all that there is.";
const UNCOUNTED: &str = "What the answers do not tell, --count does.";
const MORE_TOLD: &str =
    "The service told of more than was counted: --count does not see all that there is, or not in time.";
const FEWER: &str = "There were fewer than before when they were counted: how many were made meanwhile is not known.";
/// The most charges that one request is held to have made.
const MADE_MAX: u64 = 10_000;
/// How often a request is sent on at most to where the service says that it is answered.
const REDIRECTS_MAX: usize = 5;
/// The largest body of which the arguments are shown.
const SHOWN_BYTES_MAX: usize = 4 * 1024;

#[derive(Debug)]
pub(crate) struct Proxy {
    upstream: Upstream,
    engine: Engine,
    room: Arc<Semaphore>,
    at_once: Semaphore,
    /// The last run of which a request was begun; held until it is counted what was there before that.
    begun: Mutex<u32>,
    reads: parking_lot::Mutex<Readers>,
    /// What was counted last, and in which run.
    counted: Mutex<Option<(u32, u64)>>,
    /// The last run in which an answer left open what the service still does. The first run in front of one is number 1.
    left_open: AtomicU32,
}

/// A request that is struck, for as long as it may still arrive.
#[derive(Debug)]
struct Kept {
    head: request::Parts,
    body: Bytes,
    /// Whose it is, where it is an agent's: then its answer says in the body what came of it.
    agent: Option<Agent>,
    _room: OwnedSemaphorePermit,
}

/// An agent that waits for an answer, and hears what its server says before that.
#[derive(Debug)]
struct Agent {
    hears: WeakUnboundedSender<Option<Bytes>>,
    /// Notified once there is something.
    begins: Arc<Notify>,
}

impl Proxy {
    pub(crate) fn new(upstream: Upstream, engine: Engine) -> Self {
        let room = Arc::new(Semaphore::new(ROOM_KB));
        let at_once = Semaphore::new(AT_ONCE_MAX as usize);
        let reads = parking_lot::Mutex::default();
        let begun = Mutex::default();
        let counted = Mutex::default();
        Self { upstream, engine, room, at_once, begun, reads, counted, left_open: AtomicU32::default() }
    }

    // ── From the client ──────────────────────────────────────────────────────────────────────────

    pub(crate) async fn handle(self: &Arc<Self>, request: Request<Body>) -> io::Result<Reply> {
        let (head, body) = request.into_parts();
        let path = head.uri.path();
        if head.method == Method::CONNECT {
            let wrong = Unusable::other(StatusCode::NOT_IMPLEMENTED, "the lab makes no tunnels");
            return Ok(whole(Dialect::Plain.error(&wrong)));
        }
        if self.upstream.struck.iter().any(|pattern| pattern.takes(&head.method, path)) {
            return self.strike(head, body).await.ok_or_else(reset);
        }
        Ok(self.pass(&head, body).await)
    }

    /// Hands a request on that no fault strikes, and its answer back, both as they come.
    async fn pass<B>(&self, head: &request::Parts, body: B) -> Reply
    where
        B: hyper::body::Body<Data = Bytes, Error: Into<Broken>> + Send + 'static,
    {
        self.engine.note_passed();
        match dial::send(&self.upstream.address, head, body).await {
            Ok(answered) => answered.map(|body| body.map_err(Into::into).boxed_unsync()),
            Err(why) => {
                // It may be on its way up, and the client wait for it.
                self.engine.mind(&format!("{}.", capital(&why.to_string())), false);
                whole(unanswered(head, why))
            }
        }
    }

    async fn strike(self: &Arc<Self>, head: request::Parts, body: Body) -> Option<Reply> {
        let dialect = Dialect::of(head.uri.path());
        let path = head.uri.path().to_owned();
        let mut kept = match self.keep(head, body).await {
            Ok(kept) => kept,
            Err(unusable) => {
                self.engine.note_refused(&unusable.message);
                return Some(whole(ask::closing(dialect.error(&unusable))));
            }
        };
        let is_meant = |pattern: &Pattern| pattern.takes(&kept.head.method, &path) && pattern.is_in(&kept.body);
        if !self.upstream.struck.iter().any(is_meant) {
            return Some(self.pass(&kept.head, Full::new(kept.body)).await);
        }
        let asks = Asks::of(&kept.head.headers, &kept.body);
        let (say, said_before) = unbounded_channel();
        let begins = Arc::<Notify>::default();
        kept.agent = asks.as_ref().map(|_| Agent { hears: say.downgrade(), begins: Arc::clone(&begins) });
        let (id, (key, args)) = match asks {
            None => (None, asked(&self.upstream, &kept)),
            Some(Asks::Call(id, params)) if !self.reads.lock().have(&params) => (Some(id), between::asked(&params)),
            Some(Asks::Tools) => return Some(whole(self.exchange(&kept, None).await.2)),
            Some(_) => {
                between::mind_batch(&self.engine, &kept.body);
                return Some(self.pass(&kept.head, Full::new(kept.body)).await);
            }
        };
        let mut headers = kept.head.headers.iter();
        let in_head = headers.find(|(name, _)| self.upstream.names_key(name.as_str()));
        let key = key.or_else(|| in_head.map(|(_, key)| ask::cut(&String::from_utf8_lossy(key.as_bytes()))));
        let asked = Ask::Charge { key, args };
        let kept = Arc::new(kept);
        let (reply, mut replies) = unbounded_channel();
        // What is due may be handed out from another thread.
        let own = Arc::clone(self);
        let here = Handle::current();
        let work = move |order| _ = here.spawn(Arc::clone(&own).work(order, Arc::clone(&kept), reply.clone()));
        let on_the_way = OnTheWay { work: Some(Box::new(work)), ..OnTheWay::default() };
        let engine = self.engine.clone();
        let answer = async move {
            let said = asked.carry_out(&engine, on_the_way).await?;
            let of_fault = |_| match id {
                Some(id) => ask::json(StatusCode::OK, &tools::answer(&id, said, engine.setup().errors)),
                None => dialect.answer(&said, &path, &engine),
            };
            Some(replies.try_recv().unwrap_or_else(of_fault))
        };
        streamed(answer, &begins, say, said_before).await
    }

    /// Reads a request whole, once there is room for it.
    async fn keep(&self, head: request::Parts, body: Body) -> Result<Kept, Unusable> {
        let at_most =
            body.size_hint().upper().map_or(BODY_BYTES_MAX, |size| usize::try_from(size).unwrap_or(usize::MAX));
        let room = |bytes: usize| u32::try_from(bytes / 1024 + 1).unwrap_or(u32::MAX);
        let waits = Arc::clone(&self.room).acquire_many_owned(room(at_most.min(BODY_BYTES_MAX)));
        let Ok(Ok(mut permit)) = timeout(ask::BODY_WITHIN, waits).await else {
            let full = format!("the lab keeps requests of {} MB in all, and has no room now", ROOM_KB / 1024);
            return Err(Unusable::other(StatusCode::SERVICE_UNAVAILABLE, full));
        };
        let body = ask::body_of(body, BODY_BYTES_MAX).await?;
        // What was not needed is given back.
        let unused = permit.num_permits().saturating_sub(room(body.len()) as usize);
        drop(permit.split(unused));
        Ok(Kept { head, body, agent: None, _room: permit })
    }

    // ── To the service ───────────────────────────────────────────────────────────────────────────

    async fn work(self: Arc<Self>, order: Order, kept: Arc<Kept>, reply: UnboundedSender<Answered>) {
        let counts = self.upstream.count.is_some();
        let mut begun = self.begun.lock().await;
        // What the service still does for the run before is to be there before this one is counted.
        let others = async { self.at_once.acquire_many(AT_ONCE_MAX).await.is_ok() };
        if counts && *begun < order.run && timeout(LAND_WITHIN, others).await.is_err() {
            self.engine.mind(STILL_AT_WORK, true);
        }
        *begun = order.run.max(*begun);
        // Closed it never is: an error cannot come.
        let _slot = self.at_once.acquire().await;
        if *begun > order.run {
            return;
        }
        let is_alone = || self.at_once.available_permits() + 1 == AT_ONCE_MAX as usize;
        let owed = || self.engine.see(|live, _| live.owed() as u64);
        if counts && (self.counted.lock().await.is_none_or(|(run, _)| run != order.run) || is_alone()) {
            // What is there before the first request of a run, and what came late for those before this one.
            let late = self.grown(order.run, || if is_alone() { MADE_MAX } else { owed() }).await;
            self.engine.made_late(order.run, late.unwrap_or_default());
        }
        drop(begun);
        let (served, by_answer, answered) = self.exchange(&kept, Some(order)).await;
        if counts && by_answer.is_none() {
            self.left_open.fetch_max(order.run, Ordering::Relaxed);
        }
        let mut made = by_answer.filter(|_| !served.is_success());
        // Where others may have made it, one whose answer came before, or under a key that has its charge, leaves it to them.
        let is_sure = is_alone() && self.left_open.load(Ordering::Relaxed) != order.run;
        let may_repeat = || served == Served::Unclear || self.engine.see(|live, _| live.may_repeat(order.request));
        if counts && (!served.is_success() || is_sure || !may_repeat()) {
            // What was made side by side is shared out by the answers; the rest is found by whoever counts next.
            let at_most = || if is_alone() && owed() == 0 { MADE_MAX } else { by_answer.unwrap_or_default().into() };
            made = self.grown(order.run, at_most).await.filter(|grown| *grown > 0 || by_answer.is_some()).or(made);
        }
        self.engine.served(order, made, served, || _ = reply.send(answered));
    }

    /// What the service did, how many charges that is by its answer, if that tells, and the answer.
    async fn exchange(&self, kept: &Kept, order: Option<Order>) -> (Served, Option<u32>, Answered) {
        let answered = async {
            let (head, body) = self.send(kept).await?.into_parts();
            Ok((head, kept.read(body).await))
        };
        match timeout(between::ANSWER_WITHIN, answered).await.unwrap_or(Err(Unanswered::Broken)) {
            Err(why) => {
                let is_down = why == Unanswered::NotReached;
                // No client is to blame. It may be on its way up.
                self.engine.note_wrong_now(is_down.then(|| why.to_string()));
                let (served, made) =
                    if is_down { (Served::Refused(Refusal::Unavailable), Some(0)) } else { (Served::Failed, None) };
                (served, made, unanswered(&kept.head, why))
            }
            Ok((answer, Ok(body))) => {
                self.engine.note_wrong_now(None);
                let said_before = |said: Result<&Value, &Bytes>, named: Option<String>| {
                    order.is_some_and(|order| self.engine.said_before(order, &said, named.as_ref()))
                };
                let (served, made) = match judged(&answer) {
                    (Served::Done, _) if kept.agent.is_some() => {
                        let said = between::answer_in(&body).inspect(|said| self.reads.lock().learn(said));
                        let result = said.as_ref().map(|said| &said["result"]).ok_or(&body);
                        match between::judged(said.as_ref()) {
                            (Served::Done, made) if !said_before(result, None) => (Served::New, made),
                            judged => judged,
                        }
                    }
                    (Served::Done, made) => match message(&body) {
                        Some(said) if names_error(&said) => (Served::Failed, between::judged(Some(&said)).1),
                        // Its status may differ: 200 where there was nothing left to create.
                        said => {
                            let named = made.and_then(|_| named(&answer, said.as_ref()));
                            let is_known = said_before(said.as_ref().ok_or(&body), named);
                            (if is_known { Served::Unclear } else { Served::New }, made)
                        }
                    },
                    judged => judged,
                };
                (served, made, Response::from_parts(answer, Full::new(body)))
            }
            Ok((answer, Err(_))) => {
                let message = format!("the answer ends too soon, or has more than {BODY_BYTES_MAX} bytes");
                let wrong = Unusable::other(StatusCode::BAD_GATEWAY, message);
                (Served::Failed, judged(&answer).1, Dialect::of(kept.head.uri.path()).error(&wrong))
            }
        }
    }

    /// Sends a request to where it takes effect. A redirect that keeps method and body is followed here, as clients do:
    /// else the fault would strike the redirect, and not what comes of it.
    async fn send(&self, Kept { head, body, .. }: &Kept) -> Result<Response<Body>, Unanswered> {
        let mut head = head.clone();
        let mut sent = 0;
        loop {
            let answered = dial::send(&self.upstream.address, &head, Full::new(body.clone())).await?;
            sent += 1;
            let moved = [StatusCode::TEMPORARY_REDIRECT, StatusCode::PERMANENT_REDIRECT].contains(&answered.status());
            let to = answered.headers().get(LOCATION).filter(|_| moved && sent <= REDIRECTS_MAX);
            match to.and_then(|to| to.to_str().ok()?.parse::<Uri>().ok()) {
                Some(to) if to.authority().is_none() => head.uri = to,
                Some(to) => {
                    let host = to.host().unwrap_or_default();
                    let trouble = format!("the service sends its clients on to {host}, past the lab");
                    self.engine.note_trouble(trouble, true);
                    return Ok(answered);
                }
                None => return Ok(answered),
            }
        }
    }

    /// Takes up in each run that ends what was made of late, and says so. Asked before the first request of a run, it finds
    /// out whether there is anything to count.
    pub(crate) fn count_in_the_end(self: Arc<Self>) -> impl Future<Output = ()> {
        let mut ends = self.engine.work_elsewhere(LAND_WITHIN, self.upstream.count.is_some());
        async move {
            while let Some(counted) = ends.recv().await {
                self.count_at_the_end_of(self.engine.run()).await;
                if self.upstream.count.is_none() && self.engine.see(|live, _| !live.trace().knows_ledger()) {
                    self.engine.mind(UNCOUNTED, false);
                }
                if self.upstream.key.is_none() {
                    self.engine.mind_new_words();
                }
                _ = counted.send(());
            }
        }
    }

    async fn count_at_the_end_of(&self, run: u32) {
        if self.counted.lock().await.is_none_or(|(of, _)| of != run) {
            return self.count().await.map_or_else(|trouble| self.engine.note_wrong_now(Some(trouble)), |_| ());
        }
        let made = self.settled(run).await;
        // A fresh run that has begun meanwhile is not to be told of this one.
        if self.engine.run() == run {
            self.engine.made_late(run, made);
            let (none, more) = self.engine.see(|live, _| (live.charges().is_empty(), live.tells_of_more()));
            if more || (none && self.engine.see(|live, _| live.may_grow())) {
                self.engine.mind(if none { NONE_COUNTED } else { MORE_TOLD }, more);
            }
        }
    }

    /// Counts until the service has surely done what it will, as far as anyone can tell, and says how many came.
    async fn settled(&self, run: u32) -> u32 {
        let began = Instant::now();
        let mut made = 0;
        let mut last = began;
        let is_open = self.left_open.load(Ordering::Relaxed) == run;
        if is_open {
            self.engine.mind(MAY_WORK_ON, false);
        }
        loop {
            match self.grown(run, || MADE_MAX).await {
                Some(0) if !is_open && self.engine.see(|live, _| !live.may_grow()) => return made,
                Some(more) if more > 0 => (last, made) = (Instant::now(), made + more),
                // It may still come, or be counted.
                _ => {}
            }
            if last.elapsed() >= SETTLES || began.elapsed() >= GROWS_MAX || self.engine.run() != run {
                return made;
            }
            sleep(COUNT_EVERY).await;
        }
    }

    /// Counts, and says by how many there are more than were told of, up to so many: none at the first time of a run, nor
    /// once another has begun. What cannot be counted now is found by whoever counts next.
    async fn grown(&self, run: u32, at_most: impl Fn() -> u64) -> Option<u32> {
        let mut counted = self.counted.lock().await;
        if counted.is_some_and(|(of, _)| of > run) {
            return Some(0);
        }
        let before = counted.filter(|(of, _)| *of == run).map(|(_, before)| before);
        let began = Instant::now();
        loop {
            match self.count().await {
                Ok(now) => {
                    self.engine.note_wrong_now(None);
                    let before = before.unwrap_or(now);
                    let at_most = at_most();
                    if now < before && at_most > 0 {
                        self.engine.mind(FEWER, true);
                    }
                    let made = now.saturating_sub(before).min(at_most);
                    *counted = Some((run, if at_most == MADE_MAX { now } else { now.min(before + made) }));
                    return u32::try_from(made).ok();
                }
                // Nothing later makes up for what is not known of the beginning.
                Err(_) if before.is_none() && began.elapsed() < SETTLES => sleep(COUNT_EVERY).await,
                Err(trouble) => {
                    match before {
                        Some(_) => self.engine.note_wrong_now(Some(trouble)),
                        None => self.engine.note_trouble(trouble, true),
                    }
                    return None;
                }
            }
        }
    }

    async fn count(&self) -> Result<u64, String> {
        let late = |_| Err(format!("counting took longer than {} s", COUNT_WITHIN.as_secs()));
        timeout(COUNT_WITHIN, self.count_once()).await.unwrap_or_else(late)
    }

    async fn count_once(&self) -> Result<u64, String> {
        let Some(count) = &self.upstream.count else { return Ok(0) };
        let said = |problem: &str| format!("{} {}: {problem}", count.method, count.path);
        let (mut head, ()) = Request::new(()).into_parts();
        head.method = count.method.clone();
        // Apollo takes no GET without it either.
        head.headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        head.headers.extend(count.headers.iter().cloned());
        head.uri = count.path.parse().map_err(|_| said("this is no path"))?;
        let answered = dial::send(&self.upstream.address, &head, Full::<Bytes>::from(count.body.clone())).await;
        let (head, body) = answered.map_err(|why| said(&why.to_string()))?.into_parts();
        if !head.status.is_success() {
            let who = if matches!(head.status.as_u16(), 401 | 403) { "; --count-header says who asks" } else { "" };
            return Err(said(&format!("the service answered {}{who}", head.status.as_u16())));
        }
        let body = Limited::new(body, COUNT_BYTES_MAX).collect().await;
        let too_much = |_| said(&format!("the answer ends too soon, or has more than {COUNT_BYTES_MAX} bytes"));
        count.read(&body.map_err(too_much)?.to_bytes())
    }
}

impl Kept {
    /// Reads an answer whole. Events that an agent's server sends before it go on at once: it may ask something, and wait.
    async fn read(&self, body: Body) -> Result<Bytes, Broken> {
        let mut body = Limited::new(body, BODY_BYTES_MAX);
        let mut all = Vec::new();
        while let Some(frame) = body.frame().await {
            all.extend_from_slice(&frame?.into_data().unwrap_or_default());
            let Some(Agent { hears, begins }) = &self.agent else { continue };
            while let Some(end) = between::event_end(&all).filter(|end| between::answer_in(&all[..*end]).is_none()) {
                let event = all.drain(..end).collect::<Vec<_>>().into();
                hears.upgrade().map(|hears| hears.send(Some(event)));
                begins.notify_one();
            }
        }
        Ok(all.into())
    }
}

/// Gives the answer as it is, or as the end of a stream where something was said before it; none where it is lost.
async fn streamed(
    answer: impl Future<Output = Option<Answered>> + Send + 'static,
    begins: &Notify,
    say: UnboundedSender<Option<Bytes>>,
    said_before: UnboundedReceiver<Option<Bytes>>,
) -> Option<Reply> {
    let mut answer = Box::pin(answer);
    let at_once = unless(begins.notified(), &mut answer).await;
    if let Some(answered) = at_once.as_ref().filter(|_| said_before.is_empty()) {
        return answered.clone().map(whole);
    }
    tokio::spawn(async move {
        // Where the agent has gone, it has hung up.
        let answered = if at_once.is_some() { at_once } else { unless(say.closed(), answer).await };
        let Some(answered) = answered else { return };
        let mut event = None;
        if let Some(answered) = answered {
            let body = answered.into_body().collect().await.map(Collected::to_bytes).unwrap_or_default();
            let is_event = !body.starts_with(b"{");
            event = Some(if is_event { body } else { [b"data: ", &*body, b"\n\n"].concat().into() });
        }
        _ = say.send(event);
    });
    Some(Events(said_before).reply())
}

/// What an answer says, and how many charges that is. An error of the service, or of a gateway before it, does not tell.
fn judged(head: &response::Parts) -> (Served, Option<u32>) {
    let status = head.status;
    // Most that answer a form so have done what it asks for; who has to log in first is told the same.
    if [StatusCode::MOVED_PERMANENTLY, StatusCode::FOUND].contains(&status) {
        return (Served::Unclear, Some(1));
    }
    // After 303 the client only reads what came of it (RFC 9110, section 15.4.4).
    if status.is_success() || status == StatusCode::SEE_OTHER {
        let says_so = |value: &HeaderValue| value == "true" || value == "1";
        let replayed = head.headers.iter().any(|(name, value)| names_replay(name.as_str()) && says_so(value));
        // What is only accepted is still to be done.
        let made = (status != StatusCode::ACCEPTED).then_some(1);
        return if replayed { (Served::Replayed, Some(0)) } else { (Served::Done, made) };
    }
    let retry_after = head.headers.get(RETRY_AFTER).and_then(|value| value.to_str().ok()?.trim().parse().ok());
    let served = match (status, retry_after) {
        (StatusCode::TOO_MANY_REQUESTS, Some(retry_after_s)) => Served::Refused(Refusal::RateLimited { retry_after_s }),
        (StatusCode::SERVICE_UNAVAILABLE, _) => Served::Refused(Refusal::Unavailable),
        _ if status.is_server_error() => Served::Failed,
        _ => Served::Refused(Refusal::Status { status: status.as_u16() }),
    };
    (served, (!status.is_server_error()).then_some(0))
}

fn unanswered(head: &request::Parts, why: Unanswered) -> Answered {
    Dialect::of(head.uri.path()).error(&Unusable::other(StatusCode::BAD_GATEWAY, why.to_string()))
}

/// The key of a request where it stands in the body, and what it asks for: its method and path as the tool, and its body as
/// JSON or a form, or else the fingerprint of that.
fn asked(upstream: &Upstream, Kept { head, body, .. }: &Kept) -> (Option<String>, Args) {
    let kind = head.headers.get(CONTENT_TYPE).and_then(|kind| kind.to_str().ok()).unwrap_or_default();
    // What stands between the parts of a form is made up anew each time.
    let parts = kind.split_once("boundary=").map(|(_, boundary)| {
        let all: String = body.iter().copied().map(char::from).collect();
        fingerprint(all.replace(boundary.split(';').next().unwrap_or_default().trim_matches('"'), "").as_bytes())
    });
    let text = std::str::from_utf8(body).ok().filter(|_| parts.is_none());
    let form = || form::read(text?).ok().filter(|form| form.values().any(|value| *value != "")).map(Value::Object);
    let mut fields = message(body).or_else(form);
    let whole = fields.clone().filter(|_| upstream.key.is_some());
    let key = fields.as_mut().and_then(|fields| ask::take_key(fields, &|name| upstream.names_key(name)));
    let in_xml = |name: &String| Some(ask::cut(text?.split_once(&format!("{name}>"))?.1.split_once('<')?.0));
    let key = key.or_else(|| upstream.key.as_ref().and_then(in_xml));
    let bytes = |length, print| format!("{length} bytes, {print}").into();
    // What is said to name the task tells it from others, where a key may be new in each attempt.
    let shown = match whole.or(fields).map(|fields| (canonical(&fields), fields)) {
        Some((text, _)) if text.len() > SHOWN_BYTES_MAX => bytes(text.len(), fingerprint(text.as_bytes())),
        Some((_, fields)) => fields,
        None => bytes(body.len(), parts.unwrap_or_else(|| fingerprint(body))),
    };
    let tool = format!("{} {}", head.method, head.uri.path_and_query().map_or("/", |path| path.as_str()));
    let mut asked = Map::from_iter([("tool".to_owned(), tool.into())]);
    if !body.is_empty() {
        asked.insert("body".to_owned(), shown);
    }
    (key, Args::new(asked).expect("neither a customer nor an amount is among them"))
}

/// A message as JSON, if it is some. What numbers it in JSON-RPC is that of the attempt, and not of what is asked for.
fn message(body: &[u8]) -> Option<Value> {
    let mut message = from_str(std::str::from_utf8(body).ok()?).ok()?;
    let all = if let Value::Array(all) = &mut message { &mut all[..] } else { std::slice::from_mut(&mut message) };
    for one in all.iter_mut().filter_map(Value::as_object_mut).filter(|one| one.contains_key("jsonrpc")) {
        one.remove("id");
    }
    Some(message)
}

/// What an answer names: where it leads to, or else what stands as `id`, `orderId` and the like in its JSON, as far outside as
/// there is any. What numbers the request is that of the attempt.
fn named(head: &response::Parts, said: Option<&Value>) -> Option<String> {
    if let Some(to) = head.headers.get(LOCATION) {
        return Some(String::from_utf8_lossy(to.as_bytes()).into_owned());
    }
    let is_name = |name: &str| {
        let of_attempt = ["request", "trace", "correlation"].iter().any(|own| name.to_lowercase().starts_with(own));
        !of_attempt && (name == "id" || ["Id", "ID", "_id", "uid"].iter().any(|end| name.ends_with(end)))
    };
    let mut level: Vec<&Value> = said.into_iter().collect();
    while !level.is_empty() {
        let fields = || level.iter().filter_map(|value| value.as_object()).flatten();
        let names = || fields().filter(|(name, value)| is_name(name) && !value.is_null());
        // Beside its own there may be those of what else it has by now.
        if let Some(named) = names().find(|(name, _)| *name == "id").or_else(|| names().next()) {
            return Some(format!("{named:?}"));
        }
        let listed = level.iter().filter_map(|value| value.as_array()).flatten();
        level = fields().map(|(_, value)| value).chain(listed).collect();
    }
    None
}

/// Whether an answer, or one of a list, tells of an error in its body, as those of GraphQL and JSON-RPC do.
fn names_error(said: &Value) -> bool {
    let none = [Value::Null, false.into(), 0.into(), "".into(), json!([]), json!({})];
    let names = |name| said.get(name).is_some_and(|error| !none.contains(error));
    names("error") || names("errors") || said.as_array().is_some_and(|all| all.iter().any(names_error))
}
