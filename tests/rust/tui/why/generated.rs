//! Seeded scenarios that combine the presets with SDK retries, leases, several faults, circumstances, restarts after a
//! key has expired, and a second agent that may have its own operation and strategy.

use proptest::prelude::RngExt as _;
use proptest::test_runner::{RngAlgorithm, TestRng};
use retryscope::model::by_name::Preset;
use retryscope::model::circumstance::CircumstanceKind;
use retryscope::model::spec::RunSpec;
use retryscope::model::{Contract, Fault, Strategy};
use retryscope::trace::Trace;
use retryscope_screen::app::App;
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::theme::Appearance;
use serde_json::{Value, json};

struct Generator(TestRng);

impl Generator {
    fn pick(&mut self, choices: &Value) -> Value {
        let choices = choices.as_array().expect("a list");
        choices[self.0.random_range(0..choices.len())].clone()
    }

    fn preset<T: Preset + 'static>(&mut self) -> Value {
        self.pick(&json!(T::known().iter().map(Preset::name).collect::<Vec<_>>()))
    }

    fn strategy(&mut self) -> Value {
        if self.0.random_ratio(1, 3) {
            return self.preset::<Strategy>();
        }
        let sdk = |repeats_key| json!({ "retries": 2, "repeatsKey": repeats_key, "timeout": "5s", "backoff": "500ms" });
        let late_restart = json!({ "at": "3s", "resumeAfter": "25h", "key": "kept", "progress": "lost" });
        without_nulls(json!({
            "crash": self.pick(&json!([null, null, null, late_restart])),
            "key": self.pick(&json!(["none", "per-attempt", "per-run", "per-intent", "hashed", "pinned", "pinned"])),
            "maxAttempts": self.pick(&json!([1, 2, 3, 5])),
            "verify": self.pick(&json!(["none", "none", "look-alike"])),
            "onTimeout": self.pick(&json!(["retry", "retry", "retry", "escalate", "fail"])),
            "onExhausted": self.pick(&json!(["failed", "escalate"])),
            "transport": self.pick(&json!([null, null, sdk(true), sdk(false)])),
        }))
    }

    fn fault(&mut self) -> Value {
        if self.0.random_ratio(1, 3) {
            return self.preset::<Fault>();
        }
        let faults = json!([
            { "response": "lose" },
            { "response": "lose" },
            { "response": { "delay": "45s" } },
            { "request": "lose" },
            { "request": "reset" },
            { "request": { "delay": "90s" } },
            { "request": { "copies": 2, "apart": "50s" } },
            { "request": { "lease": "5s", "deliveries": 3 } },
            { "service": "error-after" },
            { "service": "unavailable" },
            { "service": "crash" },
        ]);
        let calls = (1..=self.0.random_range(1..=3)).map(|call| {
            let mut fault = self.pick(&faults);
            fault["call"] = json!(call);
            fault
        });
        calls.collect()
    }

    fn contract(&mut self) -> Value {
        if self.0.random_ratio(1, 2) {
            return self.preset::<Contract>();
        }
        self.pick(&json!([
            { "keys": "ignored", "processing": "12s" },
            { "retention": "40s" },
            { "processing": "12s" },
            { "processing": "45s", "inProgress": "both-run" },
            { "processing": "45s", "lock": "10s" },
            { "recorded": "after" },
            { "retention": "24h" },
        ]))
    }

    fn others(&mut self) -> Value {
        if self.0.random_ratio(2, 3) {
            return json!([]);
        }
        let mut other = json!({ "startsAt": self.pick(&json!(["0s", "2s", "10s", "25h"])) });
        if self.0.random_ratio(2, 3) {
            other["strategy"] = self.strategy();
        }
        if self.0.random_ratio(1, 3) {
            let equal_arguments = json!({ "customer": "acme", "amountCents": 4900 });
            other["task"] = json!({ "id": "task-7", "tool": "create_charge", "args": equal_arguments });
        }
        json!([other])
    }

    fn file(&mut self) -> Option<RunSpec> {
        let circumstances = json!(<CircumstanceKind as strum::VariantNames>::VARIANTS);
        let what_if: Value = (0..self.0.random_range(0..=2)).map(|_| self.pick(&circumstances)).collect();
        let file = json!({
            "strategy": self.strategy(), "fault": self.fault(), "contract": self.contract(), "whatIf": what_if,
            "others": self.others(),
        });
        RunSpec::from_json(&file.to_string()).ok()
    }
}

/// A scenario file leaves out a field that has no value.
pub(super) fn without_nulls(mut object: Value) -> Value {
    object.as_object_mut().expect("an object").retain(|_, value| !value.is_null());
    object
}

/// Runs that end with a duplicate or a false report.
pub(crate) fn wrong_runs() -> impl Iterator<Item = Trace> {
    let mut generator = Generator(TestRng::from_seed(RngAlgorithm::ChaCha, &[7; 32]));
    let files = std::iter::repeat_with(move || generator.file()).flatten();
    files.map(|file| file.simulate().expect("a short run")).filter(|run| !run.worst().is_honest())
}

pub(super) fn finished_run(file: &RunSpec) -> App {
    let run = file.simulate().expect("a short run");
    let end = run.end();
    let mut app = App::showing(run, LessonState::built_in(), Appearance::default());
    app.set_clock(end);
    app
}
