//! The cost of a frame or a key must not grow with the run. It is counted in visited events, so it is deterministic.

use retryscope::model::fault::{Call, CallFault, Copies, RequestDelivery};
use retryscope::model::scenario::Network;
use retryscope::model::strategy::Attempts;
use retryscope::model::task::Args;
use retryscope::model::{AgentId, Fault, Scenario, SimDuration, Strategy, Time};
use retryscope::sim::live::{FaultSchedule, LiveSimulator};
use retryscope::trace::{Trace, work};
use retryscope_screen::app::App;
use retryscope_screen::frame::window::SIZE_MIN;
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::runs::live_feed::Feed;
use retryscope_screen::theme::Appearance;
use retryscope_tools::lab::engine::EVENTS_KEPT;

use crate::tui::paint::{open, paint, press, press_unchecked};
use crate::tui::sample::staggered;

/// The most events and messages that one frame may visit.
const FRAME_MAX: usize = 1_000;

/// A run in which every attempt times out and commits, with eight events each.
fn long(attempts: u32) -> Scenario {
    let mut strategy = Strategy::preset("naive-retry").expect("a preset");
    strategy.max_attempts = Attempts::new(attempts);
    strategy.timeout = SimDuration::secs(1);
    Scenario::new(strategy, Fault::preset("none").expect("a preset"))
}

fn counted<T>(run: impl FnOnce() -> T) -> usize {
    let before = work();
    run();
    work() - before
}

/// Otherwise every upper bound below would hold for any amount of work.
#[test]
fn work_is_counted_in_every_build_profile() {
    let trace = retryscope::sim::simulate(&long(1_000)).expect("below the cap");
    assert!(counted(|| trace.events().len()) > FRAME_MAX);
    assert!(counted(|| trace.messages().map(|message| message.id).max()) > FRAME_MAX);
    assert!(counted(|| trace.ledger().len()) > FRAME_MAX);
}

/// The keys that open each screen from a run.
const SCREENS: [&str; 11] = ["", "g", "m", "d", "?", "s", "w", "w ↓", "x", "x ↓", "c"];

#[test]
fn a_frame_costs_the_same_however_long_the_run_is() {
    for (round, keys) in SCREENS.into_iter().enumerate() {
        for share in staggered([3, 0, 5, 10], 4, round) {
            let mut app = open(&long(1_000), Appearance::default());
            app.set_clock(Time::from_ms(app.trace().end().as_ms() / 10 * share + 500));
            press(&mut app, keys);
            // This builds the lazy index, before measuring.
            paint(&app, (200, 60));
            for size in [SIZE_MIN, (80, 24), (120, 40), (200, 60)] {
                let cost = counted(|| paint(&app, size));
                assert!(cost <= FRAME_MAX, "{keys:?} at {share}, {size:?}: {cost}");
            }
        }
    }
}

#[test]
fn a_step_of_the_clock_costs_the_same_however_long_the_run_is() {
    for keys in ["", "x ↓ [ [", "c"] {
        let mut app = open(&long(1_000), Appearance::default());
        app.set_clock(Time::from_ms(app.trace().end().as_ms() / 2));
        press(&mut app, keys);
        paint(&app, (120, 40));
        for key in [">", "<", "]", "["] {
            let before = app.clock_time();
            let cost = counted(|| press_unchecked(&mut app, key));
            assert!(cost <= 100 && app.clock_time() != before, "{key} on {keys:?}: {cost}");
        }
    }
}

/// A live run at the lab's event limit.
#[derive(Debug)]
struct Growing(LiveSimulator);

impl Growing {
    fn pay(&mut self) {
        let at = Time::from_ms(self.0.now().as_ms() + 10);
        let key = format!("key-{}", self.0.calls() % 3_000);
        self.0
            .advance(at)
            .request(AgentId::default(), Some(&key), Args::of("acme", 4_900), false)
            .expect("there is room");
    }
}

impl Feed for Growing {
    fn catch_up(&mut self, trace: &mut Trace, _: &mut u32) -> Time {
        // Every poll sees a new request.
        self.pay();
        trace.catch_up(self.0.trace());
        self.0.now()
    }

    fn arm(&mut self, _: &Fault) {}

    fn begin_anew(&mut self) {}

    fn says(&self) -> String {
        "The lab serves".to_owned()
    }
}

#[test]
fn the_lab_stays_responsive_at_its_event_limit() {
    let scenario = Scenario { network: Network { latency: SimDuration::ZERO }, ..long(1) };
    let mut growing = Growing(LiveSimulator::new(scenario.clone(), FaultSchedule::AsPlanned, EVENTS_KEPT));
    while growing.0.trace().event_count() < EVENTS_KEPT - 200 {
        growing.pay();
    }
    let mut trace = Trace::new(std::sync::Arc::new(scenario));
    trace.observe(growing.0.trace().observed().expect("it is seen").clone());
    growing.catch_up(&mut trace, &mut 0);
    let mut app = App::showing(trace, LessonState::built_in(), Appearance::default());
    app.go_live(Box::new(growing));
    paint(&app, (120, 40));
    // Freeze the view, open other screens, then follow again.
    for keys in ["", "space [ [ [", "] ]", "w", "↓", "w", "d", "d", "f", "space"] {
        let pressed = counted(|| press_unchecked(&mut app, keys));
        // Only opening Why may scan the whole run.
        let most = if keys == "w" { EVENTS_KEPT } else { 200 * keys.split(' ').count() };
        assert!(pressed <= most, "{keys:?}: {pressed}");
        for size in [(60, 18), (120, 40), (200, 60)] {
            app.advance(std::time::Duration::from_millis(50));
            let cost = counted(|| paint(&app, size));
            assert!(cost <= FRAME_MAX, "after {keys:?}, {size:?}: {cost}");
        }
    }
    assert!(app.trace().event_count() > EVENTS_KEPT - 200, "the lab kept running");
}

#[test]
fn a_run_that_grows_folds_each_event_once() {
    use retryscope::trace::{Recorder, Snapshot, Trace};
    let whole = retryscope::sim::simulate(&long(1_000)).expect("below the cap");
    let mut growing = Trace::new(std::sync::Arc::new(whole.scenario().clone()));
    let events = whole.events().to_vec();
    let cost = counted(|| {
        for event in &events {
            growing.record(*event);
            assert_eq!(Snapshot::at(&growing, event.at).ended, *event == events[events.len() - 1]);
        }
    });
    assert_eq!(cost, events.len());
    assert_eq!(growing, whole);
}

/// Eight calls with a hundred copies each, all in flight at once.
#[test]
fn what_if_simulates_only_the_selected_message() {
    let mut scenario = long(8);
    let call = |n| CallFault {
        request: RequestDelivery::Copied { copies: Copies::new(100), apart: SimDuration::secs(60) },
        ..CallFault::none(Call::try_from(n).expect("a small number"))
    };
    scenario.fault.plan.calls = (1..=8).map(call).collect();
    let mut app = open(&scenario, Appearance::default());
    app.set_clock(Time::from_ms(500));
    paint(&app, (120, 40));
    // The screen opens on request 1, which is in flight, and has the most alternatives. Shift-Tab will return to it.
    press(&mut app, "x Tab Tab");
    let what_if = app.message_faults().expect("it is open");
    assert!(what_if.messages.len() > 500, "{}", what_if.messages.len());
    let events = app.trace().events().len();
    let cost = counted(|| press_unchecked(&mut app, "BackTab"));
    let what_if = app.message_faults().expect("it is open");
    assert_eq!(what_if.alternatives.as_ref().map(Vec::len), Ok(5));
    assert!(cost <= 6 * events, "{cost} of {events}");
    // Build the changed run's lazy index first.
    paint(&app, (120, 40));
    let cost = counted(|| paint(&app, (120, 40)));
    assert!(cost <= FRAME_MAX, "{cost}");
}
