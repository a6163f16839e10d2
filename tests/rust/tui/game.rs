//! The game "You are the network" on screen.

use std::time::Duration;

use insta::assert_snapshot;
use ratatui::layout::Size;
use regex_lite::Regex;
use retryscope::trace::Snapshot;
use retryscope_core::challenge::Challenge;
use retryscope_screen::app::{App, Screen};
use retryscope_screen::keys::Context;
use retryscope_screen::screens::challenges::state::{Challenges, Progress};
use retryscope_screen::screens::reply::SaveRequest;
use retryscope_screen::terminal::Program as _;
use retryscope_screen::terminal::runtime::Runtime;
use retryscope_screen::theme::Appearance;

use crate::support;
use crate::tui::paint::{app, drawn, find, paint, press, press_in_vain, press_unchecked, sampled, screen, text, words};
use crate::tui::sample::staggered;

const SIZES: [(u16, u16); 4] = [(60, 18), (80, 24), (120, 40), (200, 55)];

/// The moves that win each level at par, with a part of its cause and a part of its fix.
const WINS: [(usize, &str, &str, &str); 10] = [
    (1, "deliver lose deliver", "Response 1 was lost", "Pin the key"),
    (2, "hold skip release", "The lookup ran before request 1 arrived", "Pin the key"),
    (3, "deliver lose reword", "their hash gave the retry a new key", "Pin the key"),
    (5, "deliver crash lose", "had expired after 60 s", "State the key lifetime"),
    (7, "deliver crash deliver", "The agent crashed and forgot request 1", "and send it once"),
    (9, "hold wait release deliver", "The person looked before request 1", "The person must first wait"),
    (10, "lose deliver lose deliver deliver", "the SDK", "Pin the key"),
    (11, "deliver second-operation skip skip", "no charge", "Pin the key"),
    (
        12,
        "hold wait deliver wait release deliver",
        "lock on the key expired",
        "No retry is safe unless a lock outlasts the work",
    ),
    (13, SLOW_REQUEST, "had expired after 50 s", "The service must keep its keys"),
];
const SLOW_REQUEST: &str = "second-worker hold deliver deliver wait wait release";

/// Opens a built-in challenge, and presses keys. Every search ends before the next key.
pub(super) fn level(number: usize, keys: &str) -> App {
    let mut app = app("naive-retry", "none", Appearance::default());
    press(&mut app, "j");
    press_unchecked(&mut app, &"↓ ".repeat(number - 1));
    press(&mut app, "Enter");
    play(&mut app, keys);
    app
}

/// Makes moves by their names. Any other word is a key.
#[track_caller]
pub(crate) fn play(app: &mut App, steps: &str) {
    for step in steps.split_whitespace() {
        press(app, &key_of(app, step));
        app.finish_tasks();
    }
}

/// The key of the button that makes a move now.
#[track_caller]
fn key_of(app: &App, step: &str) -> String {
    let label = match step {
        "deliver" | "lose" | "hold" | "release" | "crash" | "undo" | "next" => step,
        "wait" => "let time pass",
        "reword" => "new words",
        "second-worker" => "start agent",
        "second-operation" => "second operation",
        // It also works at the stops that have no button for it.
        "skip" => return "]".to_owned(),
        key => return key.to_owned(),
    };
    let button = app.game_buttons().into_iter().find(|button| button.label.starts_with(label));
    button.unwrap_or_else(|| panic!("no button for {step}:\n{}", screen(app))).key
}

pub(super) fn mark(app: &App, number: usize) -> Option<bool> {
    app.challenges().iter_with_status().nth(number - 1).and_then(|(_, mark)| mark)
}

pub(crate) fn stored(release: &str, name: &str) -> App {
    let path = support::data("releases").join(format!("{release}/files/challenges/{name}.json"));
    let challenge = Challenge::from_json(&std::fs::read_to_string(path).unwrap()).unwrap();
    let mut app = app("naive-retry", "none", Appearance::default());
    app.show_challenges(Challenges::new(vec![challenge], Progress::default()));
    play(&mut app, "Enter");
    app
}

#[test]
fn the_first_level_from_its_start_to_the_fix() {
    let mut app = level(1, "");
    assert_snapshot!("first-stop-80x24", screen(&app));
    play(&mut app, "deliver lose");
    assert_eq!(app.take_save(), None, "nothing is solved yet");
    play(&mut app, "deliver");
    assert_snapshot!("won-80x24", screen(&app));
    assert_eq!(app.take_save(), Some(SaveRequest::Progress));
    assert_eq!(app.challenges().progress, Progress::from([("One answer too few".to_owned(), true)]));

    let won = screen(&app);
    press_in_vain(&mut app, "Enter 1 ]");
    play(&mut app, "space");
    assert_eq!((app.drawn_screen(), app.player().playing, app.trace().tally().charges), (Screen::Run, true, 1));
    assert!(screen(&app).contains("Esc back"), "{}", screen(&app));
    play(&mut app, "Esc");
    assert_eq!(screen(&app), won);
    play(&mut app, "next");
    assert!(screen(&app).contains("2 Break the lookup") && screen(&app).contains("New trick: a message that you hold"));
}

#[test]
fn a_win_names_its_moves_its_cause_and_its_fix_if_there_is_room() {
    for (number, moves, cause, fix) in sampled(WINS, 3) {
        let app = level(number, moves);
        for size in sampled([(120, 40), (200, 55)], 2) {
            let shown = text(&paint(&app, size));
            assert!(["Moves 00:0", cause, fix].iter().all(|part| words(&shown).contains(part)), "{shown}");
        }
        assert!(words(&screen(&app)).contains(fix), "{}", screen(&app));
        assert_eq!(mark(&app, number), Some(true), "{number}");
    }
    let keyless = text(&paint(&level(7, "deliver crash deliver"), (120, 40)));
    assert!(keyless.contains("Later  The service must honour idempotency keys"), "{keyless}");
}

#[test]
fn a_win_has_its_own_banner_and_shows_every_charge_from_80x24() {
    for (number, moves, ..) in WINS {
        let app = level(number, moves);
        for size in staggered(SIZES, 2, number) {
            let shown = text(&paint(&app, size));
            let (above, stage) = shown.split_once("╭ Agent").unwrap();
            assert!(above.contains("par!") && above.contains("next") && above.contains("watch the fix"), "{shown}");
            let mut ledger = app.visible_game().unwrap().trace().ledger().iter();
            assert!(size.1 < 24 || ledger.all(|charge| stage.contains(&format!("{} ", charge.id))), "{shown}");
        }
    }
    let colour = |app: &App, word| paint(app, (80, 24))[find(&screen(app), word)].fg;
    assert_ne!(colour(&level(1, ""), "Goal"), colour(&level(1, WINS[0].1), "Solved"));
}

#[test]
fn a_result_appears_only_when_the_last_move_has_arrived() {
    for (moves, result) in [
        ("deliver", "The ledger has the charge"),
        ("deliver lose deliver", "Solved"),
        ("deliver deliver", "Not this time"),
    ] {
        let mut app = level(1, "");
        app.enable_animation();
        play(&mut app, moves);
        assert!(screen(&app).contains("Goal:") && !screen(&app).contains(result), "{}", screen(&app));
        app.advance(Duration::from_secs(1));
        assert!(screen(&app).contains(result), "{}", screen(&app));
    }
}

#[test]
fn no_prompt_points_at_the_move_that_is_the_solution() {
    for (number, moves) in [(3, "deliver lose"), (11, "deliver")] {
        let app = level(number, moves);
        assert!(!screen(&app).contains("New trick") && !screen(&app).contains("press"), "{}", screen(&app));
    }
}

#[test]
fn every_wait_is_in_the_code_or_among_the_deadlines() {
    assert!(screen(&level(13, "")).contains("if op in flight: wait(up to 10s)"));
    assert!(screen(&level(9, "hold")).contains("00:40 the person looks"));
}

#[test]
fn the_fault_is_the_players_only_after_a_trick() {
    assert!(screen(&level(1, "d")).contains("naive retry × none"));
    assert!(screen(&level(1, "deliver d")).contains("naive retry × none"));
    assert!(screen(&level(1, "lose d")).contains("naive retry × yours"));
}

#[test]
fn a_click_selects_a_level_and_a_second_one_opens_it() {
    let mut runtime = Runtime::new(level(1, "Esc"), |_, _| Ok(String::new()));
    runtime.resized(Size::new(80, 24));
    let shown = |runtime: &Runtime| text(&drawn((80, 24), |frame| _ = runtime.draw(frame)));
    let row = find(&shown(&runtime), "12 The lock");
    assert!(runtime.wants_mouse());
    runtime.click(row);
    runtime.click(row);
    assert!(shown(&runtime).starts_with("─ 12 The lock"), "{}", shown(&runtime));
}

#[test]
fn a_win_with_a_trick_too_many_gets_the_lesser_mark() {
    let app = level(1, "lose deliver lose deliver");
    assert!(screen(&app).contains("Solved with 2 tricks.") && screen(&app).contains("It can be done with 1."));
    assert_eq!(mark(&app, 1), Some(false));
}

#[test]
fn a_held_message_is_drawn_as_held_and_enter_never_releases_it() {
    let mut app = level(2, "hold wait deliver");
    assert_snapshot!("holding-80x24", screen(&app));
    assert_snapshot!("holding-60x18", text(&paint(&app, (60, 18))));
    play(&mut app, "deliver deliver deliver wait");
    press_in_vain(&mut app, "Enter ] 1");
    let keys: Vec<String> = app.game_buttons().iter().map(|one| format!("{} {}", one.key, one.label)).collect();
    assert_eq!(keys, ["3 release request 1", "u undo"]);
}

#[test]
fn no_stop_shows_the_future_and_each_shows_its_goal_and_its_buttons() {
    let times = Regex::new(r"\d\d:\d\d").unwrap();
    let tick = Regex::new(r"^ *(\d\d:\d\d) +┊[ ┊│]*$").unwrap();
    let mut state = 1_usize;
    for number in sampled([1, 2, 3, 5, 7, 9, 10, 11, 12, 13, 14], 3) {
        let mut app = level(number, "");
        for round in sampled(0..24, 13) {
            while let Some(position) = app.visible_game().filter(|position| !position.is_over()) {
                let size = SIZES[(round + state) % 3];
                let shown = text(&paint(&app, size));
                let deadlines: Vec<String> = position.deadlines().iter().map(|one| one.at.to_string()).collect();
                let now = position.now().to_string();
                let world = Snapshot::at(position.trace(), position.now());
                let timeouts: Vec<String> =
                    world.attempts().filter_map(|one| one.times_out_at).map(|at| at.to_string()).collect();
                let is_known =
                    |time: &str| *time <= *now || deadlines.iter().chain(&timeouts).any(|known| known == time);
                let rows = shown.lines().filter(|line| !line.contains("Target: ") && !line.contains("completed at"));
                // The axis has ticks on the way to a timeout. Their rows must be empty.
                let is_tick = |line: &str| {
                    tick.captures(line).is_some_and(|found| timeouts.iter().any(|at| &found[1] < at.as_str()))
                };
                let rows = rows.filter(|line| !is_tick(line));
                assert!(rows.flat_map(|line| times.find_iter(line)).all(|time| is_known(time.as_str())), "{shown}");
                for later in position.trace().ledger().iter().filter(|charge| charge.at > position.now()) {
                    assert!(number == 10 || !shown.contains(&later.id.to_string()), "{shown}");
                }
                assert!(shown.contains("Goal: ") && shown.contains("par ") && !shown.contains("delayed"), "{shown}");
                assert!(deadlines.first().is_none_or(|next| shown.contains(next)), "{shown}");

                let mut buttons = app.game_buttons();
                assert!(buttons.iter().all(|button| shown.contains(&button.label)), "{shown}");
                buttons.retain(|button| button.is_move);
                state = (state * 75 + 74) % 65_537;
                press_unchecked(&mut app, &buttons[state % buttons.len()].key);
            }
            paint(&app, (44, 16));
            press_unchecked(&mut app, "Home");
        }
    }
}

#[test]
fn every_move_can_be_undone_and_redone() {
    for (number, keys, ..) in sampled(WINS, 3) {
        let mut app = level(number, "");
        let mut stops = Vec::new();
        for key in keys.split(' ') {
            stops
                .push(format!("{:?}", app.visible_game().map(|game| (game.now(), game.to_spec(), game.legal_moves()))));
            play(&mut app, key);
        }
        let won = screen(&app);
        for stop in stops.iter().rev() {
            play(&mut app, "undo");
            assert_eq!(
                format!("{:?}", app.visible_game().map(|game| (game.now(), game.to_spec(), game.legal_moves()))),
                *stop
            );
        }
        press_in_vain(&mut app, "u");
        play(&mut app, &"U ".repeat(stops.len()));
        assert_eq!(screen(&app), won);
    }
}

#[test]
fn each_button_can_be_clicked() {
    for (columns, rows) in SIZES {
        let mut runtime = Runtime::new(level(2, ""), |_, _| Ok(String::new()));
        runtime.resized(Size::new(columns, rows));
        let shown = |runtime: &Runtime| text(&drawn((columns, rows), |frame| _ = runtime.draw(frame)));
        for label in ["1  lose", "u  undo", "2  hold", "let time pass", "skip ahead", "release request 1"] {
            assert!(runtime.wants_mouse());
            runtime.click(find(&shown(&runtime), label));
        }
        assert!(shown(&runtime).contains("Solved with 1 trick"), "{}", shown(&runtime));
    }
}

#[test]
fn a_released_message_is_no_longer_drawn_as_held() {
    let shown = screen(&level(2, "hold wait deliver deliver release"));
    assert!(shown.contains("┃ released") && !shown.contains("held for"), "{shown}");
}

#[test]
fn the_cause_names_a_decisive_crash_or_slow_request() {
    for (number, keys, part) in [
        (5, "deliver lose wait deliver crash", "later, the agent restarted and resent the key"),
        (13, SLOW_REQUEST, "request 1 took 63 s to arrive"),
    ] {
        let shown = words(&text(&paint(&level(number, keys), (120, 40))));
        assert!(shown.contains(part), "{shown}");
    }
}

#[test]
fn a_near_miss_says_by_how_much() {
    for (number, keys, reason) in [
        (5, "crash deliver lose", "Request 3 arrived 1 s before the key expired."),
        (12, "hold wait deliver release", "Request 1 arrived 9 s before the lock expired."),
        (2, "deliver lose deliver deliver", "Lookup 1 found ch_1"),
    ] {
        let mut app = level(number, keys);
        while app.visible_game().is_some_and(|game| !game.is_over()) {
            play(&mut app, "skip");
        }
        let shown = words(&screen(&app));
        assert!(shown.contains("Not this time") && shown.contains(reason) && shown.contains("Goal:"), "{shown}");
    }
}

#[test]
fn the_second_worker_appears_when_it_is_started() {
    let shown = text(&paint(&level(13, "second-worker"), (120, 40)));
    assert!(shown.contains("● agent 2:") && shown.contains("agent 2 stops waiting"), "{shown}");
}

#[test]
#[ignore = "slow: the claim is checked against every game of the last level"]
fn a_claim_needs_a_finished_game_with_a_trick_and_can_be_cancelled() {
    let mut app = level(1, "");
    press_in_vain(&mut app, "=");
    play(&mut app, "deliver deliver");
    press_in_vain(&mut app, "=");
    play(&mut app, "Home lose deliver deliver =");
    assert!(screen(&app).contains("Keep trying: 1 trick can do it."), "{}", screen(&app));

    let mut app = level(14, "deliver lose wait reword deliver deliver");
    press(&mut app, "=");
    assert!(screen(&app).contains("simulations so far. Esc stops."), "{}", screen(&app));
    play(&mut app, "Esc");
    assert_eq!((app.active_key_context(), mark(&app, 14)), (Context::GameOver, None));
    play(&mut app, "=");
    assert!(screen(&app).contains("it is impossible") && screen(&app).contains("games with up to 3 tricks"));
    assert_eq!(mark(&app, 14), Some(true));
}

#[test]
fn the_last_win_leads_to_the_ending() {
    let names =
        Challenges::default().iter_with_status().map(|(challenge, _)| challenge.name.to_string()).collect::<Vec<_>>();
    let former = ["It looks first", "One key for one order", "Beneath the agent"].map(str::to_owned);
    let mut app = app("naive-retry", "none", Appearance::default());
    app.show_challenges(Challenges::new(Vec::new(), names.into_iter().chain(former).map(|key| (key, true)).collect()));
    play(&mut app, "Enter deliver lose deliver next");
    assert!(screen(&app).contains("You have solved them all") && screen(&app).contains("retryscope starter"));
}

#[test]
fn ctrl_s_saves_the_moves_as_a_scenario_that_check_reproduces() {
    let mut app = level(2, "hold skip release");
    app.take_save();
    press_unchecked(&mut app, "Ctrl-S");
    assert_eq!(app.take_save(), Some(SaveRequest::Scenario));

    let path = std::env::temp_dir().join(format!("retryscope-game-{}.json", std::process::id()));
    std::fs::write(&path, serde_json::to_string(&app.scenario_to_save().unwrap()).unwrap()).unwrap();
    let output = support::program().arg("check").arg(&path).output().unwrap();
    std::fs::remove_file(&path).unwrap();
    let said = String::from_utf8(output.stdout).unwrap();
    assert!(output.status.code() == Some(1) && said.contains("charges=2"), "{said}");
}

#[test]
fn the_details_of_a_game_name_its_faults_only_at_its_end() {
    assert!(!level(2, "hold").details_show_outcome());
    let held = format!("{:?}", level(2, "hold").details());
    assert!(!held.contains("to arrive"), "{held}");
    let won = format!("{:?}", level(2, "hold skip release").details());
    assert!(won.contains("40 s"), "{won}");
}

#[test]
fn hints_follow_each_other_across_moves() {
    let mut app = level(1, "!");
    assert!(screen(&app).contains("Hint 1 of 2"));
    play(&mut app, "deliver");
    assert!(words(&screen(&app)).contains("What happens to response 1?"));
    play(&mut app, "!");
    assert!(screen(&app).contains("Hint 2 of 2"));
}

#[test]
fn an_unfinished_game_is_still_there_after_esc() {
    let mut app = level(2, "hold wait");
    let before = screen(&app);
    play(&mut app, "Esc Esc j Enter");
    assert_eq!(screen(&app), before);
    let solved = level(1, "deliver lose deliver Esc 1 Enter");
    assert_eq!(solved.visible_game().unwrap().trick_count(), 0, "a solved challenge starts afresh");
}

#[test]
fn the_circumstances_of_an_earlier_file_are_switches_at_an_opening_stop() {
    let mut app = stored("62daf67d", "06-perfect-network");
    play(&mut app, "1 4 1 5");
    assert_snapshot!("opening-80x24", screen(&app));
    press_in_vain(&mut app, "2");
    play(&mut app, "Enter");
    assert_eq!(mark(&app, 1), Some(true), "{}", screen(&app));
}

#[test]
fn an_earlier_file_keeps_its_rules_and_its_editor() {
    let mut app = stored("62daf67d", "01-naive-retry");
    play(&mut app, "hold skip skip release");
    assert!(screen(&app).contains("For the best mark, do it without a late request"), "{}", screen(&app));
    assert_eq!(mark(&app, 1), Some(false));
    play(&mut app, "Tab");
    assert_eq!((app.trace().tally().charges, app.active_key_context()), (2, Context::Edit));
    play(&mut app, "Tab Home deliver lose");
    assert_eq!(mark(&app, 1), Some(true));

    press_in_vain(&mut level(1, ""), "Tab");
}

#[test]
fn a_release_is_confirmed_although_the_clock_stays() {
    assert!(screen(&level(9, "hold wait release")).contains("You have released request 1."));
}
