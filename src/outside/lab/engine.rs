//! The one engine behind every door: a live run, the clock of this machine, and who waits for what.

use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher, Hash};
use std::sync::mpsc::{Sender, TryRecvError, channel};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant, SystemTime};

use clap::ValueEnum;
use parking_lot::{Mutex, MutexGuard};
use serde::Serialize;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::sync::{Notify, oneshot};

use super::mcp::{Annotations, Errors};
use super::scale;
use crate::model::number::counted;
use crate::model::task::Args;
use crate::model::text::{capital, fit};
use crate::model::{AgentId, Fault, Scenario, Text, Time};
use crate::sim::live::{CALLS_MAX, Charge, Full, KEYS_MAX, Live, Outgoing, Query, Served, When};
use crate::trace::record::LINES_MAX;
use crate::trace::{Answer, ChargeId, MessageId, Report, Trace};

/// What the client sees of an answer that is lost.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Lost {
    /// The connection is held until the client hangs up
    #[default]
    Hold,
    /// The connection is reset
    Reset,
    /// The connection is reset, and the agent's session is over
    Session,
    /// The agent's stream of events ends without it, and brings it once it is resumed; else the connection is reset
    Resume,
}

#[derive(Clone, Debug)]
pub struct Setup {
    pub scenario: Scenario,
    pub when: When,
    pub lost: Lost,
    pub annotations: Annotations,
    pub errors: Errors,
    /// How many times as long as they say the delays of faults are that are armed. Those of the scenario are so already.
    pub time_scale: f64,
}

impl Setup {
    /// As planned; whoever waits for a lost answer waits until it hangs up.
    pub fn new(scenario: Scenario) -> Self {
        let annotations = Annotations::default();
        let errors = Errors::default();
        Self { scenario, when: When::default(), lost: Lost::default(), annotations, errors, time_scale: 1.0 }
    }
}

/// What goes with a call besides what it asks for. What is called here may not ask the engine for anything.
#[derive(Default)]
pub struct OnTheWay {
    /// Where it is put down which call it is, before anybody works on it.
    pub ticket: Arc<OnceLock<Ticket>>,
    pub in_hand: Option<Box<dyn FnOnce() + Send>>,
    /// The connection breaks, and the client may come back for its answer; without it, the call is over then.
    pub cut: Option<Box<dyn FnOnce() + Send>>,
    /// Has the service elsewhere work on it, each time that it arrives.
    pub work: Option<Box<dyn Fn(Order) + Send>>,
}

/// The most events of a run that are kept for the screen and the record.
pub const EVENTS_KEPT: usize = 20_000;
const _: () = assert!(EVENTS_KEPT + KEYS_MAX + CALLS_MAX < LINES_MAX, "what is saved can be read again");

/// A call of one of the runs.
#[derive(Clone, Copy, Debug)]
pub struct Ticket {
    run: u32,
    call: u32,
}

/// A request for a service elsewhere to work on; [`Engine::served`] is to be told what came of it.
#[derive(Clone, Copy, Debug)]
pub struct Order {
    pub run: u32,
    pub(super) request: MessageId,
}

/// A run ends, and whoever waits for that is to be told once the charges of the service elsewhere are counted.
pub type Ends = Sender<()>;

/// How long a service elsewhere may take in the end for what it has in hand.
pub(crate) const LAND_WITHIN: Duration = Duration::from_secs(30);
/// The same where the program is told to end.
const HURRY: Duration = Duration::from_secs(5);

/// What came of a call or a lookup; none where nothing will come.
pub type Came<T> = Result<Option<T>, Full>;

/// What a call brought: the answer, and the charge that it tells of.
pub type Answered = (Answer, Option<Charge>);

/// What a lookup brought: how many charges match, and the first of them; none where the service could not look.
pub type Found = Option<(usize, Vec<Charge>)>;

/// A live run that several doors may lead to. Cloned, it is the same run.
#[derive(Clone)]
pub struct Engine(Arc<Shared>);

impl std::fmt::Debug for Engine {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Engine")
    }
}

struct Shared {
    inner: Mutex<Inner>,
    /// Something is due sooner than was thought.
    sooner: Notify,
}

struct Inner {
    setup: Arc<Setup>,
    live: Live,
    clients: Clients,
    /// The time, where it is told and not read from the machine's clock.
    told: Option<Time>,
    /// When whoever keeps time looks again; never, where nothing is due.
    alarm: Option<Time>,
    run: u32,
    requests: u64,
    /// None where it is the lab's own.
    elsewhere: Option<Elsewhere>,
}

/// A service elsewhere.
struct Elsewhere {
    /// Who counts its charges in the end.
    counts: UnboundedSender<Ends>,
    /// How long it may take in the end for what it has in hand.
    land_within: Duration,
    is_counted: bool,
}

/// The clients of one run.
#[derive(Default)]
struct Clients {
    /// When the first request came, and that in seconds since 1970.
    began: Option<(Instant, u64)>,
    /// Who waits for an answer, and what is told before it comes.
    calls: BTreeMap<u32, (oneshot::Sender<Answered>, OnTheWay)>,
    lookups: BTreeMap<MessageId, oneshot::Sender<Found>>,
    /// Who works on the calls that may still arrive at a service elsewhere.
    works: BTreeMap<u32, Box<dyn Fn(Order) + Send>>,
    /// Whether their run is being ended: whatever they ask for now would be part of none.
    come_late: bool,
    refused: Refused,
    /// How many requests were handed on that no fault strikes.
    passed: u32,
    /// What went wrong with the service elsewhere, and no client can be told.
    trouble: Option<String>,
    /// The same, where it may pass: it is trouble once the run ends with it.
    wrong_now: Option<String>,
}

/// What the service could not read, and so refused: no row and no event counts it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Refused {
    pub requests: u32,
    /// What was wrong with the last one.
    pub why: String,
}

impl Refused {
    pub(crate) fn add(&mut self, requests: u32, why: &str) {
        if requests > 0 {
            *self = Self { requests: self.requests + requests, why: fit(&Text::new(why), 200, "...") };
        }
    }

    /// In a sentence; nothing where there is none.
    pub fn told(&self) -> Option<String> {
        let Self { requests, why } = self;
        let requests = (*requests > 0).then(|| counted(*requests, "request"))?;
        let last = if self.requests > 1 { ", the last" } else { "" };
        Some(format!("The service refused {requests}{last}: {}.", why.trim_end_matches('.')))
    }
}

impl Engine {
    /// An engine whose clock stands still until the first request.
    pub fn new(setup: Setup) -> Self {
        let inner = Inner {
            live: Live::new(setup.scenario.clone(), setup.when, EVENTS_KEPT),
            setup: Arc::new(setup),
            clients: Clients::default(),
            told: None,
            alarm: None,
            run: 0,
            requests: 0,
            elsewhere: None,
        };
        Self(Arc::new(Shared { inner: Mutex::new(inner), sooner: Notify::new() }))
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.0.inner.lock()
    }

    /// Lets time pass, does something, and hands out what is due. Whoever keeps time is woken where something is due sooner
    /// than it thinks.
    fn act<T>(&self, act: impl FnOnce(&mut Inner) -> T) -> T {
        let mut inner = self.lock();
        let now = inner.now();
        inner.live.advance(now);
        let done = act(&mut inner);
        inner.hand_out();
        if inner.live.next_wake().is_some_and(|at| inner.alarm.is_none_or(|alarm| at < alarm)) {
            self.0.sooner.notify_one();
        }
        done
    }

    /// The same in the run of that number, unless a fresh one has begun.
    fn act_in<T>(&self, run: u32, act: impl FnOnce(&mut Inner) -> T) -> Option<T> {
        self.act(|inner| (inner.run == run).then(|| act(inner)))
    }

    /// Asks for a charge, and waits for what comes of it. Dropped before that, the client has hung up.
    pub async fn charge(&self, key: Option<&str>, args: Args, mut on_the_way: OnTheWay) -> Came<Answered> {
        let (tell, answer) = oneshot::channel();
        let Ticket { run, call } = self.act(|inner| {
            if inner.clients.come_late {
                return Err(Full);
            }
            inner.begin();
            let call = inner.live.request(AgentId::default(), key, args, on_the_way.in_hand.is_some())?;
            let ticket = Ticket { run: inner.run, call };
            _ = on_the_way.ticket.set(ticket);
            inner.clients.works.extend(on_the_way.work.take().map(|work| (call, work)));
            inner.clients.calls.insert(call, (tell, on_the_way));
            Ok(ticket)
        })?;
        let _waits = Waits(self, run, |inner: &mut Inner| {
            inner.clients.calls.remove(&call);
            inner.live.hang_up(call);
        });
        Ok(answer.await.ok())
    }

    /// Looks into the ledger, and waits for what comes of it. Dropped before that, the client has hung up.
    pub async fn look(&self, query: Query) -> Came<Found> {
        let (tell, found) = oneshot::channel();
        let (run, lookup) = self.act(|inner| {
            inner.begin();
            let lookup = inner.live.look(AgentId::default(), &query)?;
            inner.clients.lookups.insert(lookup, tell);
            Ok((inner.run, lookup))
        })?;
        let _waits = Waits(self, run, |inner: &mut Inner| {
            inner.clients.lookups.remove(&lookup);
            inner.live.hang_up_lookup(lookup);
        });
        Ok(found.await.ok())
    }

    /// The client comes back for the answer to a call; it gets the one that was lost, or goes on waiting.
    pub fn answer_again(&self, Ticket { run, call }: Ticket) {
        self.act_in(run, |inner| inner.live.answer_again(call));
    }

    /// Takes down that the client cancels a call, which undoes nothing; that it has hung up is told apart from it.
    pub fn cancel(&self, Ticket { run, call }: Ticket) {
        self.act_in(run, |inner| inner.live.cancel(call));
    }

    pub fn report(&self, report: Report) {
        self.act(|inner| inner.live.report(AgentId::default(), report));
    }

    pub fn setup(&self) -> Arc<Setup> {
        Arc::clone(&self.lock().setup)
    }

    pub fn arm(&self, fault: &Fault) {
        let mut inner = self.lock();
        let fault = scale::fault(fault.clone(), inner.setup.time_scale);
        inner.live.arm(fault);
    }

    /// Begins a fresh ledger. Whoever still waits gets no answer any more; a fault that was to strike the next call will.
    pub fn begin_anew(&self, setup: Option<Setup>) {
        let mut inner = self.lock();
        if let Some(setup) = setup {
            inner.setup = Arc::new(setup);
        }
        inner.clients = Clients::default();
        inner.run += 1;
        let live = Live::new(inner.setup.scenario.clone(), inner.setup.when, EVENTS_KEPT).armed_as(&inner.live);
        inner.live = match &inner.elsewhere {
            Some(elsewhere) => live.served_elsewhere(elsewhere.is_counted),
            None => live,
        };
    }

    /// The number of the run, counted up by each fresh ledger.
    pub fn run(&self) -> u32 {
        self.see_run(|run, _, _| run)
    }

    /// Ends the run of that number, unless a fresh one has begun: what is under way still lands, without waiting for it.
    /// A service elsewhere is waited for; not from the thread that serves.
    pub fn finish(&self, run: u32) {
        let landed = self.act_in(run, |inner| {
            inner.clients.come_late = true;
            let horizon = inner.live.now() + inner.setup.scenario.horizon;
            inner.live.land(horizon);
            horizon
        });
        let Some(horizon) = landed else { return };
        self.await_elsewhere(run);
        self.act_in(run, |inner| inner.end(horizon.max(inner.live.now())));
    }

    pub fn see<T>(&self, look: impl FnOnce(&Live, Time) -> T) -> T {
        self.see_run(|_, live, now| look(live, now))
    }

    /// The same, with the number of the run.
    pub fn see_run<T>(&self, look: impl FnOnce(u32, &Live, Time) -> T) -> T {
        let inner = self.lock();
        look(inner.run, &inner.live, inner.now())
    }

    /// Takes up in `trace` what has happened since; anew where a fresh run has begun. The number of the run, and its time.
    pub fn catch_up(&self, trace: &mut Trace, run: &mut u32) -> Time {
        self.see_run(|of, live, now| {
            take_up(trace, run, of, live.trace());
            now
        })
    }

    /// A number for a request, counted from 1 over all runs.
    pub fn number_request(&self) -> u64 {
        let mut inner = self.lock();
        inner.requests += 1;
        inner.requests
    }

    /// Takes down a request that could not be read: it is no call of the run, and stands nowhere else.
    pub(crate) fn note_refused(&self, why: &str) {
        self.lock().clients.refused.add(1, why);
    }

    pub fn refused(&self) -> Refused {
        self.lock().clients.refused.clone()
    }

    /// Whether a success says what the same request, or key, had been told before in this run: a service elsewhere may know
    /// it again, or answer all alike. What it names is taken down with it.
    pub(crate) fn said_before(&self, order: Order, said: &impl Hash, named: Option<&impl Hash>) -> bool {
        let hasher = BuildHasherDefault::<DefaultHasher>::default();
        let said = hasher.hash_one(said);
        let named = named.map(|named| hasher.hash_one(named));
        self.act_in(order.run, |inner| inner.live.said_before(order.request, said, named)).unwrap_or_default()
    }

    /// Takes down where a client of a service elsewhere may have tried again in other words.
    pub(crate) fn mind_new_words(&self) {
        self.lock().live.mind_new_words();
    }

    pub(crate) fn note_passed(&self) {
        self.lock().clients.passed += 1;
    }

    /// That requests went by and no fault could strike them, in a sentence; nothing where it is not so.
    pub fn passed_by(&self) -> Option<String> {
        self.lock().passed_by()
    }

    /// When the run began, in seconds since 1970.
    pub fn began_unix_s(&self) -> u64 {
        self.lock().clients.began.map_or(0, |(_, unix_s)| unix_s)
    }

    /// Stops the clock: it stands at `at` until it is told another time. What is due by then comes about.
    pub fn tell_time(&self, at: Time) {
        self.lock().told = Some(at);
        self.act(|_| ());
    }

    /// Lets time pass for the run, for as long as anyone awaits this.
    pub async fn keep_time(&self) {
        loop {
            let wait = self.act(|inner| {
                inner.alarm = inner.live.next_wake();
                // Whole milliseconds: at the end of the one that is due, it has surely come.
                inner.alarm.map(|at| Duration::from_millis(at.since(inner.live.now()).as_ms() + 1))
            });
            let sooner = self.0.sooner.notified();
            match wait {
                Some(wait) => _ = tokio::time::timeout(wait, sooner).await,
                None => sooner.await,
            }
        }
    }

    // ── A service elsewhere ──────────────────────────────────────────────────────────────────────

    /// Has a service elsewhere work in place of the lab's own. A fresh run begins.
    pub fn work_elsewhere(&self, land_within: Duration, is_counted: bool) -> UnboundedReceiver<Ends> {
        let (counts, taken) = unbounded_channel();
        self.lock().elsewhere = Some(Elsewhere { counts, land_within, is_counted });
        self.begin_anew(None);
        taken
    }

    /// What the service elsewhere did with a request, and how many charges it made meanwhile; none where nobody can tell.
    /// Where its own answer now goes to the client, `keep` is called before that.
    pub fn served(&self, Order { run, request }: Order, made: Option<u32>, served: Served, keep: impl FnOnce()) {
        self.act_in(run, |inner| {
            if inner.live.served(request, made, served) {
                keep();
            }
        });
    }

    /// It turns out to have made more for the run of that number, unless a fresh one has begun.
    pub fn made_late(&self, run: u32, made: u32) {
        self.act_in(run, |inner| inner.live.made_late(made));
    }

    /// Takes down what has to be known of the run, and whether it puts the ledger in doubt.
    pub fn mind(&self, note: &str, doubts_ledger: bool) {
        self.lock().live.mind(note, doubts_ledger);
    }

    /// Something went wrong that no client can be told; and whether it puts the ledger in doubt.
    pub fn note_trouble(&self, trouble: String, doubts_ledger: bool) {
        self.lock().note_trouble(trouble, doubts_ledger);
    }

    /// What is wrong with the service elsewhere for now, or that nothing is any more.
    pub fn note_wrong_now(&self, wrong: Option<String>) {
        self.lock().clients.wrong_now = wrong;
    }

    /// What went wrong last with the service elsewhere in this run, or is wrong now.
    pub fn trouble(&self) -> Option<String> {
        let clients = &self.lock().clients;
        clients.trouble.as_ref().or(clients.wrong_now.as_ref()).cloned()
    }

    /// The program is told to end: a service elsewhere has no more than this left for what it has in hand, and to be counted.
    pub fn hurry(&self) {
        self.lock().elsewhere.iter_mut().for_each(|service| service.land_within = service.land_within.min(HURRY));
    }

    /// Waits until it has nothing in hand for the run of that number, and its charges have been counted once more.
    fn await_elsewhere(&self, run: u32) {
        let at_work = || self.see_run(|now, live, _| if now == run { live.at_work() } else { 0 });
        if let Err(secs) = self.await_that(|| at_work() == 0) {
            let trouble = format!("upstream still worked on {} {secs} s after the end", counted(at_work(), "request"));
            self.act_in(run, |inner| inner.note_trouble(trouble, true));
        }
        if self.run() == run {
            self.count_elsewhere();
        }
    }

    /// Waits until it is so, or for as many seconds as a service elsewhere may take.
    fn await_that(&self, is_so: impl Fn() -> bool) -> Result<(), u64> {
        let began = Instant::now();
        while !is_so() {
            let within = self.lock().elsewhere.as_ref().map_or(Duration::ZERO, |service| service.land_within);
            if began.elapsed() > within {
                return Err(within.as_secs());
            }
            std::thread::sleep(Duration::from_millis(2));
        }
        Ok(())
    }

    /// Has the charges of the service elsewhere counted, and waits for that.
    pub fn count_elsewhere(&self) {
        let (tell, told) = channel();
        self.lock().elsewhere.as_ref().map(|service| service.counts.send(tell));
        // Any other error is the end as well: there is nobody who counts.
        if self.await_that(|| told.try_recv() != Err(TryRecvError::Empty)).is_err() {
            self.note_trouble("what upstream made could not be counted to the end".to_owned(), true);
        }
    }
}

impl Inner {
    fn passed_by(&self) -> Option<String> {
        let nothing_else = self.clients.passed > 0 && self.live.calls() == 0;
        let requests = nothing_else.then(|| counted(self.clients.passed, "request"))?;
        Some(format!("Nothing was struck: {requests} passed, and none matched (--match)."))
    }

    fn note_trouble(&mut self, trouble: String, doubts_ledger: bool) {
        self.live.mind(&format!("{}.", capital(&trouble)), doubts_ledger);
        self.clients.trouble = Some(trouble);
    }

    fn end(&mut self, horizon: Time) {
        if let Some(wrong) = self.clients.wrong_now.take() {
            // What could not be reached has done nothing; what could not be counted may have.
            self.note_trouble(wrong, self.elsewhere.as_ref().is_some_and(|service| service.is_counted));
        }
        if let Some(told) = self.passed_by() {
            // What they did, nobody looked at.
            self.live.mind(&told, true);
        }
        self.live.finish(horizon);
        self.clients.works.clear();
    }

    fn now(&self) -> Time {
        let elapsed = self.clients.began.map_or(0, |(began, _)| began.elapsed().as_millis());
        let by_clock = Time::from_ms(u64::try_from(elapsed).unwrap_or(u64::MAX / 2));
        self.told.unwrap_or(by_clock).max(self.live.now())
    }

    /// The clock runs from the first request on.
    fn begin(&mut self) {
        self.clients.began.get_or_insert_with(|| {
            let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH);
            (Instant::now(), since.map_or(0, |since| since.as_secs()))
        });
    }

    /// Hands out what is due. Where the other side has gone meanwhile, its hang-up is on its way here; whoever is forgotten
    /// hears that nothing will come.
    fn hand_out(&mut self) {
        while let Some(outgoing) = self.live.take_outgoing() {
            match outgoing {
                Outgoing::Answer { call, answer, .. } => {
                    let waits = self.clients.calls.remove(&call).filter(|_| !matches!(answer, Answer::Broken { .. }));
                    let charge = if let Answer::Success { charge, .. } = answer { charge } else { None };
                    waits.map(|(tell, _)| tell.send((answer, charge.and_then(|charge| self.live.charge(charge)))));
                }
                Outgoing::Found { lookup, found, .. } => {
                    let charges = |ids: Vec<_>| ids.into_iter().filter_map(|id| self.live.charge(id)).collect();
                    let waits = self.clients.lookups.remove(&lookup);
                    waits.map(|tell| tell.send(found.map(|found| (found.count, charges(found.first)))));
                }
                Outgoing::InHand { call } => {
                    if let Some(tell) = self.clients.calls.get_mut(&call).and_then(|(_, on)| on.in_hand.take()) {
                        tell();
                    }
                }
                Outgoing::Lost { .. } | Outgoing::LookupLost { .. } if self.setup.lost == Lost::Hold => {}
                Outgoing::Lost { call } => match self.clients.calls.get_mut(&call).and_then(|(_, on)| on.cut.take()) {
                    Some(cut) => cut(),
                    None => self.live.break_off(call),
                },
                Outgoing::LookupLost { lookup } => {
                    self.live.break_off_lookup(lookup);
                    self.clients.lookups.remove(&lookup);
                }
                Outgoing::Work { call, request } => {
                    self.clients.works.get(&call).inspect(|work| work(Order { run: self.run, request }));
                }
                Outgoing::Over { call } => _ = self.clients.works.remove(&call),
            }
        }
    }
}

/// Takes up in `trace` what `seen` has more; all of it, where that is `of` another run.
pub(super) fn take_up(trace: &mut Trace, run: &mut u32, of: u32, seen: &Trace) {
    if std::mem::replace(run, of) == of { trace.catch_up(seen) } else { *trace = seen.clone() }
}

/// Somebody who waits in the run of that number. Dropped before anything has come, it has hung up.
struct Waits<'a, F: Fn(&mut Inner)>(&'a Engine, u32, F);

impl<F: Fn(&mut Inner)> Drop for Waits<'_, F> {
    fn drop(&mut self) {
        self.0.act_in(self.1, &self.2);
    }
}

/// A charge's number as it was written: `ch_12`, or `pi_12` for a payment intent.
pub fn charge_id(text: &str) -> Option<ChargeId> {
    let digits = text.strip_prefix("ch_").or_else(|| text.strip_prefix("pi_"))?;
    let number: u32 = digits.parse().ok().filter(|_| digits.bytes().all(|b| b.is_ascii_digit()))?;
    number.checked_sub(1).map(ChargeId::from_index)
}
