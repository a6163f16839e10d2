//! The JSON report.

use serde_json::{Value, json};

use super::Report;
use crate::probe::Check;
use crate::probe::judge::Cause;
use crate::probe::observations::CountReliability;
use crate::probe::record::millis;
use crate::probe::trial::{Exchange, Trial};
use crate::report::json::pretty;

pub(super) fn render(report: &Report) -> String {
    let is_counted = matches!(report.observations.count_reliability, CountReliability::Reliable { .. });
    let cause_json = |(cause, checks): (Cause, Vec<Check>)| {
        let checks: Value = checks.iter().map(Check::to_string).collect();
        json!({ "cause": cause.description(), "fix": cause.fix(), "checks": checks })
    };
    pretty(&json!({
        "target": report.target,
        "passed": report.passed(),
        "evidence": if is_counted { "count" } else { "responses" },
        "note": report.evidence_note(),
        "requests": report.requests_sent(),
        "requestsMax": report.requests_max,
        "effects": report.effects(),
        "seed": report.observations.seed,
        "causes": report.grouped_causes().into_iter().map(cause_json).collect::<Value>(),
        "checks": Check::all().map(|id| check(report, id)).collect::<Value>(),
    }))
}

fn check(report: &Report, id: Check) -> Value {
    let finding = &report.findings[&id];
    let cause = report.causes.get(&id);
    let trial_json = |trial: &Trial| {
        let requests: Value = trial.exchanges.iter().map(request).collect();
        json!({ "effects": report.observations.counted_effects(trial), "requests": requests })
    };
    json!({
        "id": id.to_string(),
        "status": finding.status.to_string(),
        "summary": finding.summary,
        "defect": finding.defect.map(|defect| defect.to_string()),
        "cause": cause.map(|cause| cause.description()),
        "fix": cause.map(|cause| cause.fix()),
        "trials": report.observations.trials_of(id).iter().map(trial_json).collect::<Value>(),
    })
}

fn request(exchange: &Exchange) -> Value {
    json!({
        "role": exchange.role.to_string(),
        "route": exchange.route,
        "key": exchange.key,
        "body": exchange.body,
        "sentAtMs": millis(exchange.sent_at),
        "endedAtMs": millis(exchange.ended_at),
        "httpStatus": exchange.status(),
        "response": exchange.result.to_string(),
    })
}
