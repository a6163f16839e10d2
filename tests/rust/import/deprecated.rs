//! The import API of earlier releases keeps working.
#![expect(deprecated, reason = "these tests use it")]

use std::cell::Cell;

use retryscope::import::conventions::{Asked, Kept};
use retryscope::import::{self, Effects, End, Form};
use retryscope::model::{Fault, Scenario, Strategy, Text};
use retryscope::sim::simulate;
use retryscope::trace::record::to_text;

use crate::import::harness::{analyze, fixture};

#[test]
fn the_old_pipeline_gives_the_same_run() {
    for (name, form) in [("otlp.json", Form::Otlp), ("jaeger.json", Form::Jaeger), ("lines.jsonl", Form::Lines)] {
        let log = fixture(name);
        let progress = Cell::new(0);
        let kept: Kept = import::read(log.as_bytes(), &Asked::default(), &|bytes| progress.set(bytes)).unwrap();
        assert_eq!((kept.form, progress.get()), (Some(form), log.len() as u64));
        let task = import::gather(&kept).unwrap();
        assert_eq!(task.effects, if form == Form::Jaeger { Effects::FromAnswers } else { Effects::Seen });
        assert!(matches!(task.calls[0].end, Some((_, End::TimedOut))) && task.calls[1].succeeded());
        let expected = analyze(&log).run(0).unwrap().trace;
        let source = expected.observed().unwrap().source.clone();
        let trace = import::trace(&task, import::propose(&task, None).scenario, source);
        assert_eq!(to_text(&trace), to_text(&expected), "{name}");
    }
    assert!(import::read(&b"{"[..], &Asked::default(), &|_| {}).is_err());
}

#[test]
fn a_record_gives_a_task() {
    let scenario = Scenario::new(Strategy::preset("naive-retry").unwrap(), Fault::preset("lost-ack").unwrap());
    let task = import::recorded(&simulate(&scenario).unwrap(), &Asked::default()).unwrap();
    assert_eq!((task.form, task.calls.len(), task.what), (Form::Record, 2, Text::new("create_charge")));
}
