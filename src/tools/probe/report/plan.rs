//! The output of `--dry-run`.

use std::fmt::Display;

use retryscope_core::report::json::pretty;
use retryscope_core::report::junit::{Skipped, suite_with_skipped};
use serde_json::{Value, json};

use super::Format;
use crate::probe::Check;
use crate::probe::catalog::RESERVE_REQUESTS;
use crate::probe::target::Target;

pub(in crate::probe) fn render_dry_run(target: &Target, format: Format) -> String {
    match format {
        Format::Text => text_lines(target).join("\n") + "\n",
        Format::Markdown => format!("    {}\n", text_lines(target).join("\n    ")),
        Format::Junit => junit(target),
        Format::Json => json(target),
    }
}

fn text_lines(target: &Target) -> Vec<String> {
    let Target { template, redactor, .. } = target;
    let key_form = if template.key_pattern == "{{uuid}}" { "UUID" } else { &template.key_pattern };
    let key_location = redactor.redact_text(&template.key_location.describe());
    let mut lines = vec![
        format!("Dry run: nothing is sent. The probe would send at most {} write requests.", target.requests_max()),
        format!("Request: {}", target.name()),
        format!("Body:    {}", redactor.redact_body(template.new_request().http.body())),
        format!("Key:     a new {key_form} per operation, in {key_location}"),
        String::new(),
    ];

    lines.push(table_row("check", "at most", "requests (a retry is repeated while its key is locked)"));
    lines.extend(Check::all().map(|check| table_row(check, requests_max(check, target), &summary(check, target))));
    // The reserve is for requests that belong to no single check, such as testing `--count` or rerunning a failure.
    lines.push(table_row(
        "(reserve)",
        RESERVE_REQUESTS,
        "tests of the count, resends after 429, second tries and diagnosis",
    ));
    lines
}

fn table_row(name: impl Display, limit: impl Display, requests: &str) -> String {
    format!("{name:<18}{limit:>7}  {requests}")
}

fn junit(target: &Target) -> String {
    let cases: Vec<_> = Check::all()
        .map(|check| Skipped { name: check.to_string(), reason: format!("--dry-run: {}", summary(check, target)) })
        .collect();
    suite_with_skipped("retryscope probe", &[], &cases)
}

fn json(target: &Target) -> String {
    let checks = Check::all().map(|check| {
        json!({
            "id": check.to_string(),
            "status": "skipped",
            "summary": summary(check, target),
            "requestsMax": requests_max(check, target),
        })
    });
    pretty(&json!({
        "target": target.name(),
        "dryRun": true,
        "requestsMax": target.requests_max(),
        "checks": checks.collect::<Value>(),
    }))
}

fn requests_max(check: Check, target: &Target) -> usize {
    if reason_to_send_nothing(check, target).is_some() { 0 } else { check.requests_max() }
}

fn summary(check: Check, target: &Target) -> String {
    match reason_to_send_nothing(check, target) {
        Some(reason) => format!("skipped: {reason}"),
        None => check.describe_requests(),
    }
}

fn reason_to_send_nothing(check: Check, target: &Target) -> Option<&'static str> {
    // The checks `replay` and `new-key` *calibrate* the probe: they learn how the service normally responds. The other
    // checks rely on that, so these two send their requests even with `--skip`.
    if check.is_needed_by_other_checks() { None } else { check.skip_reason(&target.options) }
}
