//! `challenge --room` as a whole.

use crate::room::seats::Browser;
use crate::terminal::session::{Session, wait_for};

#[test]
fn the_projector_counts_seats_and_a_panic_ends_only_its_seat() {
    let session = ["challenge", "--no-save", "--room", "--port", "0"].into_iter().fold(Session::new(), Session::arg);
    let mut session = session.start_with_fault("panic");
    let screen = session.screen();
    let address = screen.split("http://").nth(1).and_then(|rest| rest.split_whitespace().next()).unwrap();
    assert!(address.starts_with("127.0.0.1:"), "{screen}");
    let shows = |session: &Session, text: &str| {
        wait_for(text, || session.screen().split_whitespace().collect::<Vec<_>>().join(" ").contains(text));
    };

    let mut winner = Browser::seated(address.parse().unwrap());
    let mut unlucky = Browser::seated(address.parse().unwrap());
    winner.keys("Enter 1 Enter");
    shows(&session, "naive retry 2 1 1");
    assert_eq!((unlucky.keys("!"), unlucky.keys("Enter")), (410, 410));
    shows(&session, "naive retry 1 1 1");
    assert_eq!(winner.keys("→"), 200);
    assert!(winner.spoken("goal").starts_with("2 Break the lookup"));
    unlucky.reload();
    shows(&session, "2 seats");
    assert!(!session.written().contains("panic"));

    session.send(b"q");
    shows(&session, "Press q again");
    session.send(b"q");
    session.assert_exit(0);
}
