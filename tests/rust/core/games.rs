//! The game "You are the network": every game of each level, games of other strategies, and earlier files.

use std::collections::BTreeSet;

use retryscope::model::by_name::Preset as _;
use retryscope::model::spec::RunSpec;
use retryscope::model::{Contract, Strategy, Task, Time};
use retryscope::trace::{EventKind, Payload};
use retryscope_core::challenge::game::deadlines::DeadlineKind;
use retryscope_core::challenge::game::search::GameSearchResult;
use retryscope_core::challenge::game::{Game, Move, StopReason};
use retryscope_core::challenge::monitor::SearchMonitor;
use retryscope_core::challenge::trick::Trick;
use retryscope_core::challenge::{Challenge, Kind};
use serde_json::{Value, json};

use crate::support::folders;
use crate::support::{self, effort::sampled};

fn levels() -> impl Iterator<Item = Challenge> {
    Challenge::built_in(&Task::default()).into_iter().filter(|one| one.rules().lists_tricks())
}

fn level(rules: &Value, scenario: &Value) -> Result<Challenge, String> {
    let file = json!({"name": "x", "kind": "break", "ask": "x", "faults": 3, "rules": rules, "scenario": scenario});
    Challenge::from_json(&file.to_string()).map_err(|errors| errors.to_string())
}

/// The events up to an instant, without the fate of a message, which a later move may still decide.
fn past(game: &Game, until: Time) -> Vec<String> {
    let trace = game.trace();
    let events = trace.during(Time::ZERO, until).iter().filter_map(|event| {
        let detail = match event.what {
            // The simulator sends a copy together with its original.
            EventKind::Sent(message) if matches!(message.payload, Payload::Request { copy_of: Some(_), .. }) => None?,
            EventKind::Ended { .. } => None?,
            EventKind::AttemptStarted { key, .. } => format!("{:?}", key.map(|key| trace.key_text(key))),
            EventKind::Reported(report) => report.to_string(),
            what => what.message().map_or_default(|id| trace.message_label(id)),
        };
        Some(format!("{} {} {} {detail}", event.at, event.agent, <&str>::from(event.what)))
    });
    events.collect()
}

/// Makes a move, and checks the rules that hold for every move.
fn play(game: &Game, made: Move) -> Game {
    let next = game.after_move(made).unwrap();
    let context = || format!("{made:?} at {} after {:?} in {}", game.now(), game.played_moves(), json!(game.to_spec()));
    assert!(game.legal_moves().len() <= 6, "{}", context());
    let [before, after] = [game, &next].map(|position| past(position, game.now()));
    assert!(after.starts_with(&before), "{}\n{before:#?}\n{after:#?}", context());
    assert!(next.is_over() || (next.now() >= game.now() && !next.legal_moves().is_empty()), "{}", context());
    if made == Move::Proceed && !next.is_over() {
        assert_eq!(
            (next.held_messages().count(), next.trick_count()),
            (game.held_messages().count(), game.trick_count()),
            "{}",
            context()
        );
    }
    next
}

fn every_game(game: &Game, visit: &mut impl FnMut(&Game)) {
    if game.is_over() {
        visit(game);
    }
    for made in game.legal_moves() {
        every_game(&play(game, made), visit);
    }
}

fn moves_of(game: &Game) -> String {
    let moves = game.played_moves().iter().map(|played| {
        let message = game.message_of(played).map(|message| game.trace().message_label(message.id));
        let made =
            if let Move::Trick(trick) = played.player_move { format!("{trick:?}") } else { "Release".to_owned() };
        format!("{} {made} {}", played.at, message.unwrap_or_default()).trim_end().to_owned()
    });
    moves.collect::<Vec<_>>().join("; ")
}

#[test]
#[ignore = "slow: its snapshot counts every game of every level"]
fn every_game_of_each_level_keeps_the_past_and_none_beats_the_par() {
    let mut table = Vec::new();
    for level in levels() {
        let name = &level.name;
        let mut games = 0;
        let mut wins = BTreeSet::new();
        every_game(&Game::new(&level).unwrap(), &mut |game| {
            games += 1;
            assert!(
                game.trick_count() <= level.rules().move_limit as usize && game.held_messages().next().is_none(),
                "{name}"
            );
            if level.judge_game(game, None).is_some_and(|grade| grade.score.is_some()) {
                let trace = game.trace();
                let operations: BTreeSet<_> = trace.agents().map(|agent| trace.task_id_of(agent)).collect();
                assert_ne!(trace.ledger().len(), operations.len(), "{name}: {}", moves_of(game));
                wins.insert((game.trick_count(), moves_of(game)));
            }
        });

        let par = wins.first().map(|(tricks, _)| *tricks);
        assert_eq!((level.rules().par, level.fewest_tricks()), (par, par), "{name}");
        if level.kind == Kind::Break {
            assert_eq!(level.judge_fix_or_claim(&level.initial_run()).grade.score.is_some(), par.is_none(), "{name}");
        }
        table.push(format!("{name}: {} of {games} games win", wins.len()));
        table.extend(wins.iter().filter(|(tricks, _)| Some(*tricks) == par).map(|(_, moves)| format!("  {moves}")));
    }
    insta::assert_snapshot!("wins-at-par", table.join("\n"));
}

#[test]
fn a_saved_game_gives_the_same_run() {
    for level in levels().filter(|level| level.rules().par.is_some()) {
        let mut games = Vec::new();
        every_game(&Game::new(&level).unwrap(), &mut |game| games.push(game.clone()));
        for game in sampled(games, 5) {
            let saved = RunSpec::from_json(&json!(game.to_spec()).to_string()).unwrap();
            assert_eq!(saved.simulate().unwrap().events(), game.trace().events(), "{}", moves_of(&game));
        }
    }
}

#[test]
fn no_move_changes_the_past_under_any_strategy_or_contract() {
    let trick_sets = [
        json!(["lose", "hold", "copy", "crash"]),
        json!(["hold", "copy", "crash", "second-worker", "second-operation"]),
        json!(["lose", "hold", "crash", "second-worker", "reword"]),
    ];
    let presets = Strategy::plain_presets().map(|strategy| json!(strategy.name));
    let strategies: Vec<Value> = presets.chain([json!({"key": "pinned"}), json!({"key": "hashed"})]).collect();
    let presets = Contract::all().into_iter().map(|contract| json!(contract.name));
    let contracts: Vec<Value> =
        presets.chain([json!({"processing": "20s", "lock": "9s", "retention": "31s"})]).collect();
    let pairs = strategies.iter().flat_map(|strategy| contracts.iter().map(move |contract| (strategy, contract)));

    let mut state = 1_usize;
    let mut played = 0;
    for (strategy, contract) in sampled(pairs, 17) {
        let scenario = json!({"strategy": strategy, "contract": contract, "fault": "none"});
        for level in trick_sets.iter().filter_map(|tricks| level(&json!({"tricks": tricks}), &scenario).ok()) {
            for _ in 0..8 {
                let mut game = Game::new(&level).unwrap();
                while !game.is_over() {
                    state = (state * 75 + 74) % 65_537;
                    let moves = game.legal_moves();
                    game = play(&game, moves[state % moves.len()]);
                }
                played += 1;
            }
        }
    }
    assert!(played > support::effort::count(500), "{played}");
}

#[test]
fn every_earlier_file_can_be_played_to_its_best_mark() {
    let mut paths = BTreeSet::new();
    for release in support::releases::since("fc4156b8") {
        paths.extend(folders::entries(support::data("releases").join(release).join("files/challenges")));
    }

    let challenges =
        paths.into_iter().map(|path| (Challenge::from_json(&std::fs::read_to_string(&path).unwrap()).unwrap(), path));
    // The task of the others is to change a strategy, which is no game.
    let games: Vec<_> = challenges.filter(|(challenge, _)| challenge.kind != Kind::Fix).collect();
    assert!(!games.is_empty(), "no challenge was found");

    for (challenge, path) in sampled(games, 37) {
        let result = challenge.play_every_game();

        // These levels are won by claiming that they are impossible.
        if ["-one-key.json", "-pinned-key.json"].iter().any(|name| path.to_string_lossy().ends_with(name)) {
            assert!(matches!(result, GameSearchResult::Unwinnable { .. }), "{}: {result:?}", path.display());
        } else {
            let par = challenge.fewest_tricks().unwrap_or_else(|| panic!("{} has no solution", path.display()));
            assert_eq!(result, GameSearchResult::Winnable { tricks: par }, "{}", path.display());
        }
    }
}

#[test]
fn the_deadlines_follow_from_the_past() {
    let level = levels().find(|level| &*level.name == "A short memory").unwrap();
    let deadlines = |game: &Game| -> Vec<(u64, DeadlineKind)> {
        game.deadlines().iter().map(|deadline| (deadline.at.as_ms() / 1_000, deadline.kind)).collect()
    };
    let game = Game::new(&level).unwrap();
    let agent = game.trace().agents().next().unwrap();
    assert_eq!(deadlines(&game), [(30, DeadlineKind::Timeout(agent))]);
    let game = play(&play(&game, Move::Proceed), Move::Trick(Trick::Crash));
    assert_eq!(deadlines(&game), [(60, DeadlineKind::Timeout(agent)), (62, DeadlineKind::KeyExpires)]);
}

#[test]
fn running_on_keeps_holding_and_stops_at_the_next_timer() {
    let level = levels().nth(1).unwrap();
    let mut game = play(&Game::new(&level).unwrap(), Move::Trick(Trick::Hold));
    assert_eq!((game.stop_reason(), game.now().as_ms()), (StopReason::BetweenMessages, 30_000));
    game = game.after_skipping_to_timer().unwrap();
    assert_eq!(
        (game.stop_reason(), game.now().as_ms(), game.held_messages().count()),
        (StopReason::BetweenMessages, 39_000, 1)
    );
    game = game.after_skipping_to_timer().unwrap();
    assert_eq!((game.stop_reason(), game.legal_moves()), (StopReason::Idle, vec![Move::Release(0)]));
}

#[test]
fn a_cancelled_search_proves_nothing() {
    let monitor = std::sync::Arc::new(SearchMonitor::default());
    monitor.cancel();
    let level = levels().last().unwrap().with_monitor(monitor);
    assert_eq!(level.play_every_game(), GameSearchResult::Incomplete);
    assert_eq!(level.judge_fix_or_claim(&level.initial_run()).grade.score, None);
}

#[test]
fn invalid_tricks_are_rejected_with_their_position() {
    let naive = json!({"strategy": "naive-retry", "fault": "none"});
    let instant = json!({"strategy": "naive-retry", "fault": "none", "network": {"latency": "0s"}});
    let six = ["lose", "hold", "copy", "crash", "second-worker", "second-operation"];
    for (rules, scenario, expected) in [
        (json!({"tricks": ["loose"]}), &naive, "lose"),
        (json!({"tricks": ["lose", "lose"]}), &naive, "rules.tricks[1]: found this trick again"),
        (json!({"tricks": six}), &naive, "found 6 tricks, allowed: at most 5"),
        (json!({"tricks": ["lose"], "without": ["copies"]}), &naive, "rules.without: this rule does not apply"),
        (json!({"tricks": ["lose"], "restartAfter": "5s"}), &naive, "rules.restartAfter"),
        (json!({"par": 1}), &naive, "rules.par"),
        (json!({"tricks": ["lose"]}), &instant, "found a latency of 0"),
    ] {
        let error = level(&rules, scenario).unwrap_err();
        assert!(error.contains(expected) && error.contains("(line 1, column "), "{rules}: {error}");
    }
}
