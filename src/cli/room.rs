//! `--room`: starts the [room](crate::room), which the audience's phones join.
//!
//! | Command | Function | The phones |
//! |---|---|---|
//! | `retryscope --room` | `open_resumable_workshop` | Follow the talk, vote, play and take two quizzes |
//! | `retryscope quiz --room` | [`open`] | Vote on each question |
//! | `retryscope challenge --room` | `open_seats` | Play the game, each in its own seat |

use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::Path;

use clap::Args;
use retryscope_core::model::text::cause;
use retryscope_screen::app::App;
use retryscope_screen::lesson::join_address::JoinAddress;
use retryscope_screen::lesson::voting::Phones;

use super::output::warn;
use super::quiz_results;
use super::terminal::on_a_terminal;
use crate::room::autosave::{Autosave, StartOptions};
use crate::room::handout::offer_lesson;
use crate::room::quiz::number_questions;
use crate::room::seats::SeatRoom;
use crate::room::workshop::open_workshop;
use crate::room::{Room, address};

// Sentences for the screen that say who can join.
const ONLY_LOOPBACK: &str = "Only this machine can connect. Use --bind 0.0.0.0 to let phones join.";
const NO_NETWORK: &str = "This computer is on no network, so phones cannot join yet.";
const WHO_CAN_VOTE: &str = "Anyone on this network can join. Voting is anonymous.";
const WHO_CAN_PLAY: &str = "Join the same network as this computer.";

#[derive(Clone, Debug, Args)]
pub struct RoomOptions {
    /// Let the audience vote by phone
    #[arg(long)]
    pub room: bool,
    /// Address of the voting page [default: 127.0.0.1]
    #[arg(long, value_name = "ADDRESS", requires = "room")]
    pub bind: Option<IpAddr>,
    /// Port of the voting page; 0 picks one
    #[arg(long, value_name = "PORT", default_value_t = 4243, requires = "room")]
    pub port: u16,
}

/// Starts the voting server if `--room` was given.
pub fn open(options: &RoomOptions, app: &mut App) -> Result<(), String> {
    if !options.room {
        return Ok(());
    }
    require_terminal()?;
    let (room, listener) = listen(options, Room::bind)?;
    connect_to_app(&room, app)?;
    room.serve(listener).map_err(|error| not_started(&error))
}

/// Like [`open`], for a lesson. If an earlier workshop was interrupted, it is resumed.
/// The caller must already have called [`require_terminal`].
///
/// The returned `Autosave` keeps the workshop's state on disk. Pass it to [`close_workshop`] at the end.
pub(super) fn open_resumable_workshop(
    options: &RoomOptions,
    lesson_file: Option<&Path>,
    is_short: bool,
    app: &mut App,
) -> Result<Option<Autosave>, String> {
    if !options.room {
        return Ok(None);
    }
    let (room, listener) = listen(options, Room::bind)?;
    connect_to_app(&room, app)?;

    // If nobody takes the first quiz in this session, the second is compared with these saved results.
    app.set_earlier_quiz(quiz_results::recent_first_quiz());
    let autosave = Autosave::open(&room, app, StartOptions { lesson_file, is_short, bind: options.bind });
    room.serve(listener).map_err(|error| not_started(&error))?;
    Ok(autosave)
}

/// Sets the workshop's state aside if the workshop is over. Otherwise it saves the state for the next start.
pub(super) fn close_workshop(autosave: Autosave, app: &App) {
    if app.is_workshop_over() {
        if let Err(error) = autosave.end_workshop() {
            let reason = cause(&error);
            warn(&format!("the next start resumes this workshop, because its state cannot be set aside: {reason}"));
        }
    } else if let Err(error) = autosave.save_and_stop() {
        let reason = cause(&error);
        warn(&format!("the latest changes to this workshop are lost, because its state cannot be saved: {reason}"));
    }
}

pub(super) fn require_terminal() -> Result<(), String> {
    if on_a_terminal() { Ok(()) } else { Err("--room needs a terminal to show the lesson in".to_owned()) }
}

fn connect_to_app(room: &Room, app: &mut App) -> Result<(), String> {
    let mut phones = phones_of(room);
    if app.lesson_state().is_quiz_hiding_answers() {
        number_questions(room, app.lesson_state());
        app.open_room(phones);
        return Ok(());
    }

    let not_prepared = |error| format!("--room: cannot prepare the lesson for the phones ({})", cause(&error));
    offer_lesson(room, &mut phones, app.lesson_state()).map_err(not_prepared)?;
    open_workshop(room, phones, app).map_err(not_prepared)
}

fn not_started(error: &io::Error) -> String {
    format!("--room: cannot start the server ({})", cause(error))
}

/// Starts the server for seats, which get the app's challenges. The caller has checked that there is a terminal.
pub(super) fn open_seats(options: &RoomOptions, app: &mut App) -> Result<(), String> {
    let room = listen(options, |address| SeatRoom::open(address, app.challenges()))?;
    let JoinAddress { url, who_can_join } = best_join_address(room.address(), WHO_CAN_PLAY);
    app.start_hosting(room.audience(url, who_can_join));
    Ok(())
}

fn listen<T>(options: &RoomOptions, open: impl FnOnce(SocketAddr) -> io::Result<T>) -> Result<T, String> {
    let address = SocketAddr::new(options.bind.unwrap_or(IpAddr::V4(Ipv4Addr::LOCALHOST)), options.port);
    open(address).map_err(|error| {
        let hint = match error.kind() {
            ErrorKind::AddrNotAvailable => "this machine has no such address; --bind 0.0.0.0 listens on all interfaces",
            _ => "--port 0 picks a free port",
        };
        format!("--room: cannot listen on {address} ({}); {hint}", cause(&error))
    })
}

fn phones_of(room: &Room) -> Phones {
    let bound = room.address();
    if bound.ip().is_unspecified() {
        // With `--bind 0.0.0.0`, the address to show can change during the talk, so the screen looks it up itself.
        return Phones::with_addresses(room.clone(), move || join_addresses(bound, WHO_CAN_VOTE));
    }
    let JoinAddress { url, who_can_join } = best_join_address(bound, WHO_CAN_VOTE);
    Phones::new(room.clone(), url, who_can_join)
}

fn best_join_address(bound: SocketAddr, who_can_join: &'static str) -> JoinAddress {
    join_addresses(bound, who_can_join).swap_remove(0)
}

/// The addresses to show for a server that listens on `bound`: at least one, and the best first. If no other device
/// can connect, a warning replaces `who_can_join`.
fn join_addresses(bound: SocketAddr, who_can_join: &'static str) -> Vec<JoinAddress> {
    let join_at = |address: SocketAddr, who_can_join| JoinAddress { url: format!("http://{address}"), who_can_join };
    if !bound.ip().is_unspecified() {
        return vec![join_at(bound, if bound.ip().is_loopback() { ONLY_LOOPBACK } else { who_can_join })];
    }

    let candidates = address::candidates(bound);
    if candidates.is_empty() {
        let loopback: IpAddr = if bound.is_ipv4() { Ipv4Addr::LOCALHOST.into() } else { Ipv6Addr::LOCALHOST.into() };
        return vec![join_at(SocketAddr::new(loopback, bound.port()), NO_NETWORK)];
    }
    candidates.into_iter().map(|address| join_at(address, who_can_join)).collect()
}
