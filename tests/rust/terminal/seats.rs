//! `challenge --room` as a whole.

use crate::room::seats::Browser;
use crate::terminal::session::{Session, wait_for};

#[test]
#[cfg_attr(not(debug_assertions), ignore = "injecting a panic needs debug assertions, which `cargo thorough` has")]
fn the_projector_counts_seats_and_survives_a_contained_panic() {
    let session = ["challenge", "--no-save", "--room", "--port", "0"].into_iter().fold(Session::new(), Session::arg);
    let mut session = session.start_with_fault("contained");
    let screen = session.screen();
    let address = screen.split("http://").nth(1).and_then(|rest| rest.split_whitespace().next()).unwrap();
    assert!(address.starts_with("127.0.0.1:"), "{screen}");
    let shows = |session: &Session, text: &str| {
        wait_for(text, || session.screen().split_whitespace().collect::<Vec<_>>().join(" ").contains(text));
    };

    let mut winner = Browser::seated(address.parse().unwrap());
    Browser::seated(address.parse().unwrap());
    winner.keys("Enter 1 Enter");
    shows(&session, "naive retry 2 1 1");
    session.send(b"!");
    assert_eq!(winner.keys("→"), 200);
    assert!(winner.spoken("goal").starts_with("2 Break the lookup"));
    shows(&session, "naive retry 1 1 1");
    shows(&session, "2 seats");
    assert!(!session.written().contains("panic"));

    session.quit_and_confirm();
    session.assert_exit(0);
}
