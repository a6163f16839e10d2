//! Feedback on keys that do not apply to the current screen.

use retryscope::tui::app::App;

use crate::paint::{SIZE, opened, paint, press, row, text};

/// The next key restores the footer.
#[test]
fn an_unbound_key_shows_a_hint() {
    let mut app = opened();
    let footer = |app: &App| row(&paint(app, SIZE), SIZE.1 - 1);
    for (there, key, shown) in [
        ("o", "p", "p does nothing here; on the run screen: next contract"),
        ("o", "w", "w does nothing here; on the run screen: explain a ledger entry"),
        ("c", "x", "x does nothing here; on the run screen: what if a message is lost?"),
        ("c", "r", "r does nothing here; on the run screen: show the duplicate risk"),
    ] {
        press(&mut app, there);
        let before = footer(&app);
        press(&mut app, key);
        assert!(footer(&app).contains(shown), "{}", footer(&app));
        press(&mut app, "Home");
        assert_eq!(footer(&app), before, "{there} {key}");
        press(&mut app, "Esc");
    }
}

/// A global key either works or explains why it does not.
#[test]
fn global_keys_respond_on_every_screen() {
    for screen in ["Home", "s", "o", "e", "w", "x", "c", "i", "j", "y", "d"] {
        for key in ["s", "e", "l", "o", "j", "d", "t", "n", "g", "?", "."] {
            let mut app = opened();
            press(&mut app, "] ]");
            press(&mut app, screen);
            let before = paint(&app, SIZE);
            press(&mut app, key);
            assert!(paint(&app, SIZE) != before, "{key} on {screen}\n{}", text(&before));
        }
    }
}
