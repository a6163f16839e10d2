//! Seats: each browser plays the challenges in its own instance of the program, which runs here.
//!
//! The page sends one *turn* at a time: its size and any inputs. `registry` admits or refuses the turn, a `worker`
//! applies it to the seat and draws the next frame, and `searches` grades submissions in the background. None of that
//! runs on the host's threads.

mod protocol;
mod registry;
mod searches;
mod worker;

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::num::NonZero;
use std::sync::{Arc, LazyLock};
use std::time::Instant;
use std::{io, thread};

use hyper::body::Incoming as Body;
use hyper::{Method, Request};
use parking_lot::Mutex;
use rayon::ThreadPoolBuilder;
use retryscope_outside::internal::http::{BufferedResponse, listen, read_body};
use retryscope_screen::internal::{Activity, Audience, SeatTemplate, Standing};
use serde_json::json;

use super::gate::{Device, Signer};
use super::page::{FOLLOW_SCRIPT, Page};
use super::server::{
    self, NOT_FOUND, Rejection, Site, UNKNOWN, is_json, json_response, message_response, method_not_allowed,
};
use crate::export::live;
use crate::tui::challenges::Challenges;
use protocol::{INVALID, TURN_BYTES_MAX, Turn};
use registry::Registry;
use searches::Searches;
use worker::Worker;

/// The most threads that draw frames. Half as many search.
const WORKERS_MAX: usize = 8;

static PAGE: LazyLock<Page> = LazyLock::new(|| {
    let style = [include_str!("../../assets/seat/seat.css"), live::STYLE].concat();
    let scripts = [
        FOLLOW_SCRIPT,
        include_str!("../../assets/seat/seat.js"),
        include_str!("../../assets/seat/scroll.js"),
        include_str!("../../assets/seat/links.js"),
    ];
    Page::new(include_str!("../../assets/seat/seat.html"), &style, &scripts.concat())
});

/// A running server for seats. It stops when the program exits.
pub struct SeatRoom {
    site: Arc<SeatSite>,
    address: SocketAddr,
}

impl SeatRoom {
    /// Starts the server and its threads. Port 0 picks a free port.
    pub fn open(address: SocketAddr, challenges: &Challenges) -> io::Result<Self> {
        let site = SeatSite::start(challenges)?;
        let listener = listen(address)?;
        let address = listener.local_addr()?;
        server::start(listener, Arc::clone(&site), Signer::default())?;
        Ok(Self { site, address })
    }

    pub const fn address(&self) -> SocketAddr {
        self.address
    }

    pub fn standings(&self) -> Vec<Standing> {
        self.site.registry.lock().standings(Instant::now())
    }

    pub(crate) fn audience(&self, address: String, reach: &'static str) -> Audience {
        self.site.audience(address, reach)
    }
}

#[derive(Debug)]
pub(super) struct SeatSite {
    registry: Arc<Mutex<Registry>>,
    workers: Vec<Worker>,
}

impl Site for SeatSite {
    fn page(&self, _path: &str) -> &'static Page {
        &PAGE
    }

    async fn respond(&self, request: Request<Body>, device: Option<Device>, from: IpAddr) -> BufferedResponse {
        match (request.method(), request.uri().path()) {
            (&Method::POST, "/seat") => self.take_turn(request, device, from).await.unwrap_or_else(message_response),
            (_, "/seat") => method_not_allowed("POST"),
            (&Method::GET | &Method::HEAD, "/room") => {
                json_response(json!({ "activity": Activity::Levels, "hasSeats": true }).to_string().into())
            }
            (_, "/room") => method_not_allowed("GET, HEAD"),
            // A voting page that is still open reloads, and becomes a seat.
            (_, "/question" | "/vote") => message_response(UNKNOWN),
            _ => message_response(NOT_FOUND),
        }
    }
}

impl SeatSite {
    pub(super) fn start(challenges: &Challenges) -> io::Result<Arc<Self>> {
        let threads = thread::available_parallelism().map_or(1, NonZero::get).min(WORKERS_MAX);
        let registry = Arc::new(Mutex::new(Registry::default()));
        let searches = Searches::start(threads.div_ceil(2))?;
        let template = SeatTemplate::new(challenges);
        let workers =
            (0..threads).map(|_| Worker::start(template.clone(), Arc::clone(&registry), Arc::clone(&searches)));
        Ok(Arc::new(Self { workers: workers.collect::<io::Result<_>>()?, registry }))
    }

    /// Each player's open challenge and solved challenges, to be saved.
    pub(super) fn players(&self) -> BTreeMap<Device, Standing> {
        self.registry.lock().players()
    }

    /// Gives the players of an interrupted workshop their levels back when they return.
    pub(super) fn expect_players(&self, players: BTreeMap<Device, Standing>) {
        self.registry.lock().expect_players(players);
    }

    /// The host's view of the seats. `address` is the URL to join at, and `reach` a sentence about who can connect.
    pub(super) fn audience(&self, address: String, reach: &'static str) -> Audience {
        let counted = Arc::clone(&self.registry);
        let watched = Arc::clone(&self.registry);
        Audience::new(address, reach, move || counted.lock().standings(Instant::now()))
            .with_errors(move || watched.lock().take_error())
    }

    async fn take_turn(
        &self,
        request: Request<Body>,
        device: Option<Device>,
        from: IpAddr,
    ) -> Result<BufferedResponse, Rejection> {
        let (head, body) = request.into_parts();
        let body = match read_body(body, TURN_BYTES_MAX).await {
            Ok(body) => body,
            Err(error) => return Ok(message_response((error.status, &error.message))),
        };
        let device = device.ok_or(UNKNOWN)?;
        if !is_json(&head.headers) {
            return Err(INVALID);
        }
        let turn = Turn::parse(&body)?;

        let ticket = self.registry.lock().admit(device, from, turn.purpose(), Instant::now())?;
        let worker = &self.workers[ticket.number % self.workers.len()];
        Ok(json_response(worker.play(ticket, turn).await?.into()))
    }
}

/// Runs `work` on a new thread. That is the only thread of its own pool, so that parallel code in `work` stays on it,
/// and leaves the global pool to the host.
fn spawn_isolated(name: &'static str, work: impl FnOnce() + Send + 'static) -> io::Result<()> {
    let pool = ThreadPoolBuilder::new().num_threads(1).thread_name(move |_| name.to_owned()).build();
    // Dropping a pool lets its work finish.
    pool.map_err(io::Error::other)?.spawn(work);
    Ok(())
}
