//! The JSON report.

use serde_json::{Value, json};

use super::Report;
use crate::probe::Check;
use crate::probe::observations::Counting;
use crate::probe::record::millis;
use crate::probe::trial::{Exchange, Trial};
use crate::report::json::pretty;

pub(super) fn render(report: &Report) -> String {
    let is_counted = matches!(report.observations.counting, Counting::Reliable { .. });
    pretty(&json!({
        "target": report.target,
        "passed": report.passed(),
        "evidence": if is_counted { "count" } else { "responses" },
        "note": report.evidence(),
        "requests": report.requests_sent(),
        "requestsMax": report.requests_max,
        "effects": report.effects(),
        "seed": report.observations.seed,
        "checks": Check::all().map(|id| check(report, id)).collect::<Value>(),
    }))
}

fn check(report: &Report, id: Check) -> Value {
    let finding = &report.findings[&id];
    let advice = report.advice(id);
    let trial = |trial: &Trial| {
        let requests: Value = trial.exchanges.iter().map(request).collect();
        json!({ "effects": report.observations.effects(trial), "requests": requests })
    };
    json!({
        "id": id.to_string(),
        "status": finding.status.to_string(),
        "summary": finding.summary,
        "defect": finding.defect.map(|defect| defect.to_string()),
        "cause": advice.as_ref().map(|advice| advice.cause),
        "fix": advice.as_ref().map(|advice| &advice.fix),
        "trials": report.observations.of(id).iter().map(trial).collect::<Value>(),
    })
}

fn request(exchange: &Exchange) -> Value {
    json!({
        "role": exchange.role.to_string(),
        "route": exchange.route,
        "key": exchange.key,
        "body": exchange.body,
        "sentAtMs": millis(exchange.sent),
        "endedAtMs": millis(exchange.ended),
        "httpStatus": exchange.status(),
        "response": exchange.ending.to_string(),
    })
}
