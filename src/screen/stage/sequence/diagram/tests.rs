//! Properties of a [`Diagram`], the rows of the stage, on generated scenarios.
//!
//! ```text
//! at     agent         arrow     ledger
//! 00:00  attempt 1     ━━┓                       a slow message departs,
//! 00:10                  ┃                       and runs down its *lane*
//! 00:20  waits 30 s      ┃                       00:10 and 00:20 are one *wait*, in which nothing happens
//! 00:30  timed out       ┃
//! 00:31                  ┗━━━▶   ch_1 acme $49   the message lands
//!                                with key 25D8   the second line of the ledger's entry
//! ```
//!
//! The *spacing* says how many rows the waits and the blank gaps get. It grows with the height of the stage.
//!
//! | Function | Result |
//! |---|---|
//! | `DiagramBuilder::build` | Only the rows of the events |
//! | `Diagram::spread` | Those rows, with the waits and gaps of a given spacing |
//! | `Diagram::compact` | Both steps, with the least spacing. `None` if the run is far too long for the height. |
//! | `Diagram::fitted` | Both steps, with the best spacing for a height. Of such a long run, only a part. |

use proptest::prelude::*;
use retryscope_core::model::by_name::Preset as _;
use retryscope_core::model::{Contract, Scenario, Strategy as RetryStrategy};
use retryscope_core::sim::simulate;
use serde_json::{Value, json};

use super::builder::DiagramBuilder;
use super::*;

fn duration() -> impl Strategy<Value = String> {
    prop_oneof![(1_u32..4_000).prop_map(|ms| format!("{ms}ms")), (1_u32..200).prop_map(|secs| format!("{secs}s"))]
}

fn call_fault() -> impl Strategy<Value = Value> {
    prop_oneof![
        Just(json!({"request": "lose"})),
        Just(json!({"response": "lose"})),
        Just(json!({"response": "reset"})),
        Just(json!({"service": "error-after"})),
        Just(json!({"service": "crash"})),
        duration().prop_map(|delay| json!({"request": {"delay": delay}})),
        duration().prop_map(|delay| json!({"response": {"delay": delay}})),
        (2..5, duration()).prop_map(|(copies, apart)| json!({"request": {"copies": copies, "apart": apart}})),
    ]
}

prop_compose! {
    fn trace()(
        strategy in proptest::sample::select(RetryStrategy::all()),
        contract in proptest::sample::select(Contract::all()),
        faults in proptest::collection::vec(call_fault(), 0..5),
        latency in proptest::sample::select(vec!["0s", "100ms", "2s", "7s"]),
        processing in proptest::sample::select(vec![0, 0, 500, 45_000]),
        others in proptest::collection::vec(duration(), 0..3),
    ) -> Trace {
        let plan: Vec<Value> = faults.into_iter().zip(1..).map(|(mut fault, call)| {
            fault["call"] = json!(call);
            fault
        }).collect();
        let others: Vec<Value> = others.iter().map(|start| json!({"startsAt": start})).collect();
        // The file supplies the faults, the latency and the other agents. Its strategy is replaced below.
        let file = json!({
            "strategy": "naive-retry", "fault": {"name": "generated", "plan": plan},
            "network": {"latency": latency}, "others": others,
        });
        let contract = Contract { processing: SimDuration::ms(processing), ..contract };
        simulate(&Scenario { strategy, contract, ..Scenario::from_json(&file.to_string()).unwrap() }).unwrap()
    }
}

fn input(trace: &Trace) -> LayoutInput<'_> {
    LayoutInput {
        trace,
        until: trace.end(),
        options: RowOptions::default(),
        hidden_panes: &[],
        is_side_by_side: false,
        versus_run: None,
    }
}

/// The diagrams of the whole run, from the most compact to a very spacious one. `fitted` would not do here, because
/// it leaves out most of a long run.
fn diagrams_of(input: LayoutInput<'_>) -> impl Iterator<Item = Diagram> {
    let unspaced = DiagramBuilder::build(input, 0..input.trace.event_count());
    [0, 12, 20, 40, 120].into_iter().map(move |height| {
        let row_count_with = |spacing| unspaced.spread(input, spacing).rows.len();
        let spacing = Spacing::best_for_height(height, unspaced.longest_wait(input, input.until), row_count_with);
        unspaced.spread(input, spacing)
    })
}

fn diagrams(trace: &Trace) -> impl Iterator<Item = Diagram> {
    diagrams_of(input(trace))
}

/// The diagram for a stage of this height, if no other run has to share its spacing.
fn fitted_alone(trace: &Trace, height: usize, now: Time) -> Diagram {
    let no_other_runs = &[];
    Diagram::fitted(input(trace), PartToFit::SharedWith(no_other_runs), height, now)
}

/// Groups the rows by the wait that they belong to. The picture above gives one group, with 00:10 and 00:20.
fn rows_by_wait(diagram: &Diagram) -> Vec<Vec<WaitRow>> {
    let rows: Vec<WaitRow> = diagram.rows.iter().filter_map(Row::wait).collect();
    rows.chunk_by(|one, next| one.from == next.from).map(<[WaitRow]>::to_vec).collect()
}

/// The default number of cases under `cargo thorough`, otherwise a quarter of it.
fn config() -> ProptestConfig {
    let is_thorough = std::env::var_os("RETRYSCOPE_THOROUGH").is_some_and(|value| !value.is_empty() && value != "0");
    let all = ProptestConfig::default();
    if is_thorough { all } else { ProptestConfig { cases: all.cases / 4, ..all } }
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn time_never_decreases_downwards(trace in trace()) {
        for diagram in diagrams(&trace) {
            prop_assert!(diagram.rows.is_sorted_by_key(|row| row.at));
            // An entry can be later than its row: the row of a request sent at 00:00 holds its charge at 00:02.
            // So also check the times within each row, from left to right.
            let times = diagram.rows.iter().flat_map(|row| {
                [Some(row.at), row.agent_cell.map(|cell| cell.at), row.ledger.map(|cell| cell.at)]
            });
            prop_assert!(times.flatten().is_sorted(), "{:#?}", diagram.rows);
        }
    }

    #[test]
    fn every_effect_attempt_and_message_appears_exactly_once(trace in trace()) {
        for diagram in diagrams(&trace) {
            let effects = diagram.rows.iter().filter_map(|row| match row.ledger?.entry {
                LedgerEntry::Event(EventKind::ChargeExisted { charge } | EventKind::Committed { charge, .. }) => Some(charge),
                _ => None,
            });
            prop_assert!(effects.eq(trace.ledger().iter().map(|charge| charge.id)));

            let started = trace.events().iter().filter(|event| matches!(event.what, EventKind::AttemptStarted { .. }));
            let totals = diagram.totals_above_row(diagram.rows.len()).unwrap_or_default();
            prop_assert_eq!(totals.attempts, started.count());

            // A message is either a whole arrow in one row, or has a lane.
            let whole = diagram.rows.iter().filter_map(|row| match row.arrow? {
                Arrow::SingleRow(id) => Some(id),
                Arrow::Departure(_) | Arrow::Landing(_) => None,
            });
            let mut drawn: Vec<MessageId> = whole.chain(diagram.lanes.iter().map(|lane| lane.message)).collect();
            drawn.sort_unstable();
            prop_assert!(drawn.into_iter().eq(trace.messages().map(|message| message.id)));
        }
    }

    #[test]
    fn lanes_join_their_rows_and_never_share_a_cell(trace in trace()) {
        for diagram in diagrams(&trace) {
            let rows_of = |lane: &Lane| lane.departure_row.unwrap()..=lane.landing_row.unwrap_or(usize::MAX);
            for (index, lane) in diagram.lanes.iter().enumerate() {
                prop_assert!(diagram.rows[lane.departure_row.unwrap()].arrow.is_some());
                if let Some(bottom) = lane.landing_row {
                    prop_assert_eq!(diagram.rows[bottom].arrow, Some(Arrow::Landing(index)));
                    prop_assert_eq!(Some(diagram.rows[bottom].at), trace.message(lane.message).arrives_at());
                }
                // A lane may reuse the horizontal position of an earlier lane only below its end.
                for other in diagram.lanes[..index].iter().filter(|other| other.position == lane.position) {
                    prop_assert!(rows_of(other).end() < rows_of(lane).start());
                }
            }
        }
    }

    #[test]
    fn a_wait_shows_its_duration_once_and_only_times_within_it(trace in trace()) {
        for rows in diagrams(&trace).flat_map(|diagram| rows_by_wait(&diagram)) {
            prop_assert_eq!(rows.iter().filter(|row| row.shows_duration).count(), 1);
            for wait in rows {
                prop_assert!(wait.axis_time.is_none_or(|time| wait.from < time && time < wait.until), "{wait:?}");
            }
        }
    }

    #[test]
    fn a_longer_wait_never_takes_fewer_rows(trace in trace()) {
        for diagram in diagrams(&trace) {
            let mut durations_and_row_counts: Vec<_> =
                rows_by_wait(&diagram).iter().map(|rows| (rows[0].duration(), rows.len())).collect();
            durations_and_row_counts.sort_unstable();
            prop_assert!(durations_and_row_counts.is_sorted_by_key(|(_, rows)| *rows), "{durations_and_row_counts:?}");
        }
    }

    #[test]
    fn a_new_record_is_directly_above_its_attempt_and_a_resend_has_a_free_row_below(trace in trace()) {
        // A lesson page can supply the text of the model's calls (`scripted_calls`). With two such calls, the Agent
        // column draws a pinned key's record as a box:
        //
        //     model writes "March invoice"
        //     ┏━ harness saves ━━ key 25D8 ┓   `Top`
        //     ┃ acme  $49  "March invoice" ┃   `Saved`
        //     ┗━ under invoice-7 ━━━━━━━━━━┛   `Bottom`
        //     harness then sends it            the first attempt: `is_new` is true
        //     ...
        //     harness resends the saved call   a resend: `is_new` is false
        //       acme  $49  "March invoice"     the saved arguments, which have no row of their own
        let trace = trace.spec().edited(Scenario::pin_key).simulate().unwrap();
        let mut box_count = 0;
        let options = RowOptions { scripted_calls: 2, draws_record_box: true, ..RowOptions::default() };
        for diagram in diagrams_of(LayoutInput { options, ..input(&trace) }) {
            let entry = |index: usize| diagram.rows[index].agent_cell.map(|cell| cell.entry);
            for index in 0..diagram.rows.len() {
                let Some(AgentEntry::Attempt { text, key, .. }) = entry(index) else { continue };
                let AttemptText::SendsBoxedRecord { args, is_new } = text else { continue };
                if is_new {
                    let record = [RecordRow::Top(key), RecordRow::Saved(args), RecordRow::Bottom];
                    let expected = record.map(|row| Some(AgentEntry::Record(row)));
                    let three_rows_above = (index - 3..index).map(entry);
                    prop_assert!(three_rows_above.eq(expected));
                    box_count += 1;
                } else {
                    // The saved arguments are drawn over the next row, so it must hold no entry and no `waits 30 s`.
                    prop_assert_eq!(entry(index + 1), None);
                    prop_assert!(!diagram.rows[index + 1].can_show_wait_duration());
                }
            }
        }
        prop_assert!(box_count > 0);
    }

    #[test]
    fn a_second_line_is_never_taken_by_another_entry(trace in trace()) {
        for diagram in diagrams(&trace) {
            for index in (0..diagram.rows.len()).filter(|index| diagram.rows[*index].has_second_ledger_line) {
                prop_assert_eq!(diagram.rows[index + 1].ledger, None);
            }
        }
    }

    #[test]
    fn spacing_never_adds_rows_beyond_the_stage(trace in trace(), height in 1_usize..60) {
        let Some(least_spaced) = Diagram::compact(input(&trace), height) else { return Ok(()) };
        let fitted = fitted_alone(&trace, height, Time::ZERO);
        // If the run is too tall even with the least spacing, it must not get any taller.
        prop_assert!(fitted.rows.len() <= height.max(least_spaced.rows.len()));
    }
}

#[test]
fn a_part_of_a_long_run_has_the_rows_of_the_whole_run() {
    let file = r#"{"strategy": {"name": "patient", "key": "none", "maxAttempts": 200, "timeout": "5s"},
        "fault": {"name": "long", "plan": [{"call": 1, "request": {"delay": "700s"}}, {"down": {"from": "1s", "until": "1h"}}]}}"#;
    let trace = simulate(&Scenario::from_json(file).unwrap()).unwrap();
    let whole = DiagramBuilder::build(input(&trace), 0..trace.event_count()).spread(input(&trace), Spacing::COMPACT);
    let height = 12;
    for now in (0..trace.end().as_ms()).step_by(7_000).map(Time::from_ms) {
        let part = fitted_alone(&trace, height, now);
        // Only the part around the clock is laid out. A third is just a generous bound.
        assert!(part.rows.len() < whole.rows.len() / 3);

        // The last screenful of rows before the clock, and the counts of the attempts and effects above it.
        let on_screen = |diagram: &Diagram| {
            // Every row above the first unfinished one has been played, so that index is also their number.
            let rows_before_clock = diagram.first_unfinished_row(now);
            let top = rows_before_clock.saturating_sub(height);
            let rows: Vec<_> =
                diagram.rows[top..rows_before_clock].iter().map(|row| (row.at, row.agent_cell, row.ledger)).collect();
            (rows, diagram.totals_above_row(top))
        };
        assert_eq!(on_screen(&part), on_screen(&whole), "at {now}");

        // The delayed first request keeps its lane, even if it left before the part starts.
        let is_in_flight =
            |lane: &Lane| lane.message.index() == 0 && lane.landing_row.is_none_or(|row| part.rows[row].at > now);
        assert_eq!(part.lanes.iter().any(is_in_flight), now.as_ms() < 700_000, "at {now}");
    }
}
