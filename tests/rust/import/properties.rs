//! Verdicts agree with an independent count of effects, and do not depend on how a log is written.

use proptest::prelude::*;
use proptest::sample::select;
use retryscope_tools::import::Analysis;
use serde_json::Value;

use crate::import::harness::{analyze, fixture, tally};
use crate::import::spans::{Attempt, INSERT, Span, lost_ack, otlp, span, success};
use crate::import::transcript_formats::samples;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fault {
    None,
    LostResponse,
    LostRequest,
    RolledBack,
    ErrorAfterCommit,
    RateLimited,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Keys {
    None,
    PerAttempt,
    Pinned,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Visibility {
    Client,
    Server,
    Database,
}

/// One task against a service that stores keys.
#[derive(Clone, Debug)]
struct Story {
    faults: Vec<Fault>,
    keys: Keys,
    visibility: Visibility,
}

fn stories() -> impl Strategy<Value = Story> {
    let failures =
        [Fault::LostResponse, Fault::LostRequest, Fault::RolledBack, Fault::ErrorAfterCommit, Fault::RateLimited];
    let faults = prop::collection::vec(select(failures.to_vec()), 0..4);
    let keys = select(vec![Keys::None, Keys::PerAttempt, Keys::Pinned]);
    let visibility = select(vec![Visibility::Client, Visibility::Server, Visibility::Database]);
    (faults, keys, visibility).prop_map(|(mut faults, keys, visibility)| {
        faults.push(Fault::None);
        Story { faults, keys, visibility }
    })
}

impl Story {
    /// The task's spans, and the number of rows that the service really has.
    fn play(&self) -> (Vec<Span>, usize) {
        let mut rows = 0;
        let mut spans = vec![span("internal", "a0", "job", 0..20_000)];
        for (fault, index) in self.faults.iter().zip(1..) {
            let id = format!("a{index}");
            let at = index * 2_000;
            let is_replay = self.keys == Keys::Pinned && rows > 0;
            let commit: &[&str] = if is_replay { &["SELECT 1"] } else { &["BEGIN", INSERT, "COMMIT"] };
            let attempt = match fault {
                Fault::None => success(&id, at).running(commit),
                Fault::LostResponse | Fault::LostRequest => lost_ack(&id, at).running(commit),
                Fault::ErrorAfterCommit => success(&id, at).status(500).running(commit),
                Fault::RolledBack => success(&id, at).status(500).running(&["BEGIN", INSERT, "ROLLBACK"]),
                Fault::RateLimited => success(&id, at).status(429).running(&[]),
            };
            rows +=
                usize::from(!is_replay && matches!(fault, Fault::None | Fault::LostResponse | Fault::ErrorAfterCommit));
            let attempt = match self.keys {
                Keys::None => attempt.under("a0"),
                Keys::PerAttempt => attempt.under("a0").key(&id),
                Keys::Pinned => attempt.under("a0").key("k"),
            };
            spans.extend(match self.visibility {
                _ if *fault == Fault::LostRequest => vec![attempt.client],
                Visibility::Client => vec![attempt.client],
                Visibility::Server => attempt.running(&[]).spans(),
                Visibility::Database => attempt.spans(),
            });
        }
        (spans, rows)
    }
}

/// Everything that the import concludes about the tasks of trace `a`.
fn conclusion(analysis: &Analysis) -> String {
    let own = analysis.findings.iter().filter(|finding| finding.trace.as_deref() == Some("a"));
    let facts =
        own.map(|finding| (finding.kind, finding.attempts, finding.key, finding.effects_min, finding.effects_max));
    format!("{:?}", facts.collect::<Vec<_>>())
}

fn judge(spans: &[Span]) -> (String, String) {
    let analysis = analyze(&otlp(spans));
    (tally(&analysis), conclusion(&analysis))
}

/// Puts a proxy between each client span and its server span. Some proxies record no method on their own request.
fn through_proxy(spans: &[Span], records_method: bool) -> Vec<Span> {
    let mut proxied = Vec::new();
    for original in spans {
        if original.kind == "server" {
            proxied.push(original.clone().under(&format!("{}out", original.parent)));
            continue;
        }
        proxied.push(original.clone());
        let has_server = spans.iter().any(|other| other.parent == original.id);
        if original.name == "POST /pay" && (has_server || records_method) {
            let id = &original.id;
            let times = original.times.start + 1..original.times.end - 1;
            let status = original.attributes.iter().find(|(name, _)| name.ends_with("status_code"));
            let status = status.map_or(504, |(_, status)| u16::try_from(status.as_u64().unwrap()).unwrap());
            let incoming =
                span("server", &format!("{id}in"), "POST /api/pay", times.clone()).under(id).with("url.path", "/pay");
            let outgoing =
                span("client", &format!("{id}out"), if records_method { "POST /pay" } else { "egress" }, times);
            proxied.extend(
                [incoming.clone(), outgoing.under(&incoming.id)].map(|hop| hop.service("proxy").status(status)),
            );
        }
    }
    proxied
}

/// Writes JSON with the members of each object in an order that depends on the seed.
fn with_shuffled_keys(value: &Value, seed: u64) -> String {
    match value {
        Value::Object(members) => {
            let mut members: Vec<_> = members.iter().collect();
            members.sort_by_key(|(name, _)| retryscope_tools::evidence::Fingerprint::of((seed, name)));
            let members = members
                .iter()
                .map(|(name, value)| format!("{}:{}", Value::from(name.as_str()), with_shuffled_keys(value, seed)));
            format!("{{{}}}", members.collect::<Vec<_>>().join(","))
        }
        Value::Array(items) => {
            format!("[{}]", items.iter().map(|item| with_shuffled_keys(item, seed)).collect::<Vec<_>>().join(","))
        }
        scalar => scalar.to_string(),
    }
}

fn unrelated_traffic() -> impl Strategy<Value = Vec<Span>> {
    let request = (select(vec!["/notes", "/mail"]), 0..30_000_u64, any::<[bool; 3]>());
    prop::collection::vec(request, 1..8).prop_map(|requests| {
        let spans =
            requests.into_iter().zip('b'..).flat_map(|((path, at, [has_failed, has_database, is_keyed]), trace)| {
                let id = format!("{trace}1");
                let attempt: Attempt = if has_failed { lost_ack(&id, at) } else { success(&id, at) }.path(path);
                let attempt = if is_keyed { attempt.key("k") } else { attempt };
                if has_database { attempt.spans() } else { attempt.running(&[]).spans() }
            });
        // A healthy job on the task's own route, at the same time.
        spans
            .chain(success("z1", 3_500).under("z0").spans())
            .chain([span("internal", "z0", "job", 3_400..3_700)])
            .collect()
    })
}

proptest! {
    #![proptest_config(crate::support::generators::times(200))]

    #[test]
    fn a_verdict_never_contradicts_the_real_count(story in stories()) {
        let (spans, rows) = story.play();
        let analysis = analyze(&otlp(&spans));
        let verdict = tally(&analysis);
        let allowed: &[&str] = match (story.visibility, rows) {
            (Visibility::Database, 1) => &["1 once"],
            (Visibility::Database, _) => &["1 duplicate"],
            (_, 1) if story.keys == Keys::Pinned => &["1 once", "1 unknown"],
            (_, 1) => &["1 once", "1 unknown", "1 possible"],
            _ => &["1 duplicate", "1 possible"],
        };
        prop_assert!(allowed.contains(&verdict.as_str()), "{verdict} for {rows} rows");
        for finding in &analysis.findings {
            prop_assert!((finding.effects_min..=finding.effects_max).contains(&rows));
        }
    }

    #[test]
    fn unrelated_traffic_changes_nothing(story in stories(), others in unrelated_traffic()) {
        let (spans, _) = story.play();
        let [alone, without] = [&spans, &others].map(|spans| analyze(&otlp(spans)));
        let together = analyze(&otlp(&[others, spans].concat()));
        prop_assert_eq!(conclusion(&together), conclusion(&alone));
        prop_assert_eq!(together.summary.exactly_once, alone.summary.exactly_once + without.summary.exactly_once);
    }

    #[test]
    fn the_order_of_spans_changes_nothing(
        (spans, shuffled) in stories().prop_flat_map(|story| (Just(story.play().0), Just(story.play().0).prop_shuffle())),
    ) {
        prop_assert_eq!(judge(&shuffled), judge(&spans));
    }

    #[test]
    fn a_constant_or_per_attempt_attribute_changes_nothing(
        story in stories(),
        name in select(vec!["app.region", "retry.attempt", "request.id", "x", "sent_at", "app.try_number"]),
        is_constant: bool,
    ) {
        let (spans, _) = story.play();
        let labelled = spans.iter().map(|span| span.clone().with(name, if is_constant { 7 } else { span.times.start }));
        prop_assert_eq!(judge(&labelled.collect::<Vec<_>>()), judge(&spans));
    }

    #[test]
    fn a_proxy_changes_nothing(story in stories(), records_method: bool) {
        let (spans, _) = story.play();
        prop_assert_eq!(judge(&through_proxy(&spans, records_method)), judge(&spans));
    }
}

proptest! {
    #![proptest_config(crate::support::generators::times(12))]

    #[test]
    fn the_order_of_keys_changes_nothing(seed: u64) {
        let fixtures = ["otlp.json", "jaeger.json", "lines.jsonl", "browser.har", "mlflow.json", "agents.jsonl"].map(fixture);
        for log in fixtures.into_iter().chain(samples().into_iter().map(|sample| sample.log)) {
            let values = serde_json::Deserializer::from_str(&log).into_iter::<Value>();
            let shuffled: Vec<String> = values.map(|value| with_shuffled_keys(&value.unwrap(), seed)).collect();
            let [expected, found] = [analyze(&log), analyze(&shuffled.join("\n"))].map(|analysis| {
                let findings = analysis.findings.iter().map(|finding| (finding.headline(), finding.trace.clone()));
                (tally(&analysis), findings.collect::<Vec<_>>())
            });
            prop_assert_eq!(found, expected);
        }
    }
}
