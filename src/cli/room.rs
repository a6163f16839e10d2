//! `retryscope --room`: phone voting for a lesson or quiz.

use std::io::ErrorKind;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use clap::Args;

use super::terminal::on_a_terminal;
use crate::model::text::cause;
use crate::room::handout::offer_lesson;
use crate::room::quiz::number_questions;
use crate::room::{Room, address_here};
use crate::tui::app::App;
use crate::tui::ballot::Phones;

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
    let bind = options.bind.unwrap_or(IpAddr::V4(Ipv4Addr::LOCALHOST));
    let asked = SocketAddr::new(bind, options.port);
    let room = Room::open(asked).map_err(|error| {
        let hint = match error.kind() {
            ErrorKind::AddrNotAvailable => "this machine has no such address; --bind 0.0.0.0 listens on all interfaces",
            _ => "--port 0 picks a free port",
        };
        format!("--room: cannot listen on {asked} ({}); {hint}", cause(&error))
    })?;
    let found = room.address();
    let shown = if found.ip().is_unspecified() { address_here().unwrap_or(found.ip()) } else { found.ip() };
    let address = format!("http://{}", SocketAddr::new(shown, found.port()));
    let reach = if found.ip().is_loopback() {
        "Only this machine can connect. Use --bind 0.0.0.0 to let phones join."
    } else {
        "Anyone on this network can join. Voting is anonymous."
    };
    let mut phones = Phones::new(room.clone(), address, reach);
    offer_lesson(&room, &mut phones, app.lesson_state())
        .map_err(|error| format!("--room: cannot prepare the lesson for download ({})", cause(&error)))?;
    number_questions(&room, app.lesson_state());
    app.open_room(phones);
    Ok(())
}
