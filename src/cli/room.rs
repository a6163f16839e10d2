//! `--room`: a whole workshop around a lesson, voting for a quiz, or seats for the challenges.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use clap::Args;
use retryscope_screen::internal::host;

use super::terminal::on_a_terminal;
use crate::model::text::cause;
use crate::room::handout::offer_lesson;
use crate::room::quiz::number_questions;
use crate::room::seats::SeatRoom;
use crate::room::workshop::open_workshop;
use crate::room::{Room, address_here};
use crate::tui::app::App;
use crate::tui::ballot::Phones;

const ONLY_LOOPBACK: &str = "Only this machine can connect. Use --bind 0.0.0.0 to let phones join.";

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
    if !on_a_terminal() {
        return Err("--room needs a terminal to show the lesson in".to_owned());
    }
    let room = listen(options, Room::open)?;
    let address = address_to_show(room.address());
    let reach = if room.address().ip().is_loopback() {
        ONLY_LOOPBACK
    } else {
        "Anyone on this network can join. Voting is anonymous."
    };
    let mut phones = Phones::new(room.clone(), address, reach);
    if app.lesson_state().is_quiz() {
        number_questions(&room, app.lesson_state());
        app.open_room(phones);
        return Ok(());
    }

    let not_prepared = |error| format!("--room: cannot prepare the lesson for the phones ({})", cause(&error));
    offer_lesson(&room, &mut phones, app.lesson_state()).map_err(not_prepared)?;
    open_workshop(&room, phones, app).map_err(not_prepared)
}

/// Starts the server for seats, which get the app's challenges.
pub(super) fn open_seats(options: &RoomOptions, app: &mut App) -> Result<(), String> {
    let room = listen(options, |address| SeatRoom::open(address, app.challenges()))?;
    let address = address_to_show(room.address());
    let reach =
        if room.address().ip().is_loopback() { ONLY_LOOPBACK } else { "Join the same network as this computer." };
    host(app, room.audience(address, reach));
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

fn address_to_show(bound: SocketAddr) -> String {
    let ip = if bound.ip().is_unspecified() { address_here().unwrap_or(bound.ip()) } else { bound.ip() };
    format!("http://{}", SocketAddr::new(ip, bound.port()))
}
