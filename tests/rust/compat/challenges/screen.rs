//! The challenges and the saved progress of earlier releases, on screen.

use retryscope_core::challenge::{Kind, facts};
use retryscope_screen::screens::challenges::state::{Challenges, Progress};
use retryscope_screen::theme::Appearance;

use super::grading::{earlier, earlier_of_kind};
use crate::core::challenges::Mark;
use crate::support::effort::sampled;
use crate::support::text::assert_contains;
use crate::tui::challenges::{ASK_A_PERSON, PINNED_KEY, Setting, assert_mark, attempts, choose, open_own, submit};
use crate::tui::game::{play, stored};
use crate::tui::paint::{app, paint, screen, text, words};

#[test]
fn progress_saved_under_the_former_titles_still_counts() {
    struct Case {
        saved: &'static str,
        today: &'static str,
    }

    for Case { saved, today } in [
        Case { saved: "One answer too few", today: "Break naive retry" },
        Case { saved: "It looks first", today: "Break the lookup" },
        Case { saved: "Break the hashed key", today: "Break the hashed key" },
        Case { saved: "Fix a reworded retry", today: "Fix a reworded retry" },
        Case { saved: "One attempt only", today: "One attempt only" },
        Case { saved: "Fix it without keys", today: "Fix it without keys" },
        Case { saved: "Pinned, but charged twice", today: "Pinned, but charged twice" },
        Case { saved: "The missing charge", today: "The missing charge" },
        Case { saved: "Beneath the agent", today: "Hidden retries" },
        Case { saved: "One key for one order", today: "Test the pinned key" },
        Case { saved: "The careful agent", today: "The careful agent" },
        Case { saved: "The lock", today: "The lock" },
        Case { saved: "A short memory", today: "A short memory" },
    ] {
        let challenges = Challenges::new(Vec::new(), Progress::from([(saved.to_owned(), true)]));

        let (solved, _) = challenges.iter_with_status().find(|(_, mark)| mark.is_some()).expect(saved);

        assert_eq!(&*solved.name, today);
    }
}

#[test]
fn the_mark_of_a_removed_challenge_stays_in_the_progress() {
    let mut app = app("naive-retry", "none", Appearance::default());
    app.show_challenges(Challenges::new(Vec::new(), Progress::from([("A perfect network".to_owned(), true)])));
    assert_contains(&screen(&app), "0 of 14 solved");

    play(&mut app, "Enter deliver lose deliver");

    assert_eq!(app.challenges().progress.keys().collect::<Vec<_>>(), ["A perfect network", "One answer too few"]);
}

#[test]
fn the_target_is_shown_in_full_at_60x18() {
    for challenge in earlier_of_kind(Kind::Read) {
        let target: Vec<String> =
            facts(&challenge.target_run().expect("a short run")).iter().map(ToString::to_string).collect();

        let app = open_own(challenge);

        assert_contains(&words(&text(&paint(&app, (60, 18)))), &format!("Target: {}.", target.join(", ")));
    }
}

#[test]
fn the_offered_settings_reach_the_best_solution() {
    struct Case<'a> {
        name: &'a str,
        fix: &'a [Setting],
    }

    let cases = [
        Case { name: "Fix a reworded retry", fix: &[PINNED_KEY, attempts("2")] },
        Case { name: "Fix it without keys", fix: &[attempts("1"), ASK_A_PERSON] },
        Case { name: "Fix naive retry", fix: &[PINNED_KEY, attempts("2"), ASK_A_PERSON] },
        Case { name: "Survive two faults", fix: &[attempts("3")] },
    ];
    for Case { name, fix } in sampled(cases, 4) {
        let mut app = open_own(earlier(name));

        choose(&mut app, fix);
        submit(&mut app);

        assert_mark(&app, Mark::Best);
    }
}

/// The keys themselves must keep working, so this test does not choose the settings by name.
#[test]
fn the_fixes_of_an_earlier_release_are_solved_by_the_same_keys() {
    struct Case {
        name: &'static str,
        keys: &'static str,
    }

    for Case { name, keys } in [
        Case { name: "04-fix-a-rewording", keys: "→ → →" },
        Case { name: "06-fix-a-pinned-key", keys: "↓ ← ← ←" },
        Case { name: "08-fix-without-keys", keys: "→ → → ↓ ↓ ↓ →" },
    ] {
        let mut app = stored("53cc1689", name);

        play(&mut app, keys);
        submit(&mut app);

        assert_mark(&app, Mark::Best);
    }
}
