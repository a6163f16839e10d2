//! Lets the audience play the game in their browsers. Each browser has a *seat*: its own instance of the program, which
//! runs on the host's computer.
//!
//! A *turn* is one `POST /seat`, with the size of the browser's screen and any inputs. The `registry` limits the number
//! of seats and the rate of turns, and issues a *ticket* that names the seat. A `worker` thread then applies the inputs
//! to that seat, and replies with its new screen.
//!
//! `searches` grades a player's fix in the background, by searching for a fault that breaks it. None of this runs on
//! the threads of the host's app.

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
use protocol::{INVALID_TURN, TURN_BYTES_MAX, Turn};
use rayon::ThreadPoolBuilder;
use registry::Registry;
use retryscope_io::http::{BufferedResponse, listen, read_body};
use retryscope_screen::app::seat::SeatTemplate;
use retryscope_screen::lesson::workshop::Activity;
use retryscope_screen::screens::challenges::audience::{Audience, Standing};
use retryscope_screen::screens::challenges::state::Challenges;
use searches::{SearchThreads, Searches};
use serde_json::json;
use worker::Worker;

use super::gate::{DeviceId, Signer};
use super::page::{FOLLOW_SCRIPT, Page};
use super::server::{
    self, NOT_FOUND, NOT_JOINED, Rejection, Site, is_json, json_response, message_response, method_not_allowed,
};
use crate::export::live;

/// The most worker threads. The searches get half as many threads as the workers.
const WORKERS_MAX: usize = 8;

static SEAT_PAGE: LazyLock<Page> = LazyLock::new(|| {
    let style = [include_str!("../../assets/seat/seat.css"), live::STYLE].concat();
    let scripts = [
        FOLLOW_SCRIPT,
        include_str!("../../assets/seat/seat.js"),
        include_str!("../../assets/seat/scroll.js"),
        include_str!("../../assets/seat/links.js"),
    ];
    Page::new(include_str!("../../assets/seat/seat.html"), &style, &scripts.concat())
});

/// A running server with only seats and no voting, for `retryscope challenge --room`. It stops when the program
/// exits.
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

    /// Each player's open challenge and solved challenges.
    pub fn standings(&self) -> Vec<Standing> {
        self.site.registry.lock().standings(Instant::now())
    }

    pub(crate) fn audience(&self, join_url: String, who_can_join: &'static str) -> Audience {
        self.site.audience(join_url, who_can_join)
    }
}

/// The seats' page and routes. Both a [`SeatRoom`] and a workshop's server use them.
#[derive(Debug)]
pub(super) struct SeatSite {
    registry: Arc<Mutex<Registry>>,
    workers: Vec<Worker>,
    _search_threads: SearchThreads,
}

impl Site for SeatSite {
    fn page(&self, _path: &str) -> &'static Page {
        &SEAT_PAGE
    }

    async fn respond(&self, request: Request<Body>, device: Option<DeviceId>, ip: IpAddr) -> BufferedResponse {
        match (request.method(), request.uri().path()) {
            (&Method::POST, "/seat") => self.take_turn(request, device, ip).await.unwrap_or_else(message_response),
            (_, "/seat") => method_not_allowed("POST"),
            (&Method::GET | &Method::HEAD, "/room") => {
                json_response(json!({ "activity": Activity::Levels, "hasSeats": true }).to_string().into())
            }
            (_, "/room") => method_not_allowed("GET, HEAD"),
            // A phone may still show the voting page of an earlier room. This error makes it reload, and get a seat.
            (_, "/question" | "/vote") => message_response(NOT_JOINED),
            _ => message_response(NOT_FOUND),
        }
    }
}

impl SeatSite {
    pub(super) fn start(challenges: &Challenges) -> io::Result<Arc<Self>> {
        let threads = thread::available_parallelism().map_or(1, NonZero::get).min(WORKERS_MAX);
        let registry = Arc::new(Mutex::new(Registry::default()));
        let search_threads = Searches::start(threads.div_ceil(2))?;
        let template = SeatTemplate::new(challenges);
        let workers = (0..threads)
            .map(|_| Worker::start(template.clone(), Arc::clone(&registry), Arc::clone(&search_threads.searches)));
        Ok(Arc::new(Self { workers: workers.collect::<io::Result<_>>()?, registry, _search_threads: search_threads }))
    }

    /// The standings to save. They are listed by device, so that each returning player can be recognised.
    pub(super) fn players(&self) -> BTreeMap<DeviceId, Standing> {
        self.registry.lock().players()
    }

    /// Gives the players of an interrupted workshop their levels back when they return.
    pub(super) fn restore_players(&self, players: BTreeMap<DeviceId, Standing>) {
        self.registry.lock().restore_players(players);
    }

    /// Whether anyone has solved a level, or improved a solution to par, since the last call.
    pub(super) fn take_has_new_solution(&self) -> bool {
        std::mem::take(&mut self.registry.lock().has_new_solution)
    }

    /// The host's view of the seats. `who_can_join` is a sentence for the screen.
    pub(super) fn audience(&self, join_url: String, who_can_join: &'static str) -> Audience {
        let registry_for_standings = Arc::clone(&self.registry);
        let registry_for_errors = Arc::clone(&self.registry);
        Audience::new(join_url, who_can_join, move || registry_for_standings.lock().standings(Instant::now()))
            .with_errors(move || registry_for_errors.lock().take_panic_message())
    }

    async fn take_turn(
        &self,
        request: Request<Body>,
        device: Option<DeviceId>,
        ip: IpAddr,
    ) -> Result<BufferedResponse, Rejection> {
        let (head, body) = request.into_parts();
        let body = match read_body(body, TURN_BYTES_MAX).await {
            Ok(body) => body,
            // A `Rejection` can hold only a static message, so build this error response here.
            Err(error) => return Ok(message_response((error.status, &error.message))),
        };
        let device = device.ok_or(NOT_JOINED)?;
        if !is_json(&head.headers) {
            return Err(INVALID_TURN);
        }
        let turn = Turn::parse(&body)?;

        // A turn's purpose is to open a seat, to play, or only to watch.
        let ticket = self.registry.lock().admit(device, ip, turn.purpose(), Instant::now())?;
        // All turns of a seat go to the same worker, which owns the seat.
        let worker = &self.workers[ticket.seat_id % self.workers.len()];
        Ok(json_response(worker.send_turn(ticket, turn).await?.into()))
    }
}

/// Starts a thread for the module `worker` or `searches`. The thread has a rayon pool of its own. Parallel iterators in
/// `work` therefore stay on that thread, and leave the global pool to the host's app.
fn spawn_isolated(name: &'static str, work: impl FnOnce() + Send + 'static) -> io::Result<()> {
    let pool = ThreadPoolBuilder::new().num_threads(1).thread_name(move |_| name.to_owned()).build();
    // Dropping a pool lets its work finish.
    pool.map_err(io::Error::other)?.spawn(work);
    Ok(())
}
