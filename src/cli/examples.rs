//! The examples and exit statuses at the end of each help page.

use retryscope_core::recipe;

pub(super) const PROGRAM: &str = "\
Examples:
  retryscope                            start the walkthrough
  retryscope --fault lost-ack           step through a lost response
  retryscope run --fault redelivery     print a run, event by event
  retryscope mine.json                  open a scenario, log or lesson
  retryscope check mine.json            fail if a policy charges twice

Exit status: 0 on success, 1 if a check failed or standard output could not be written, 2 for invalid arguments, \
an invalid file, an output file that cannot be written or an unreachable service, 128+n after signal n.";

pub(super) const RUN: &str = "\
Examples:
  retryscope run
  retryscope run --strategy pinned-key --fault lost-ack
  retryscope run mine.json --format json";

pub(super) const CHECK: &str = "\
Examples:
  retryscope check mine.json
  retryscope check payments.json refunds.json
  retryscope check --format junit payments.json refunds.json > check.xml
  generate-scenario | retryscope check -

By default, each task must take effect exactly once, with the intended arguments, and the client must not report \
\"failed\". A scenario's expect field asks for another outcome, optionally per agent or task:
  \"expect\": { \"outcome\": \"right\" }
  \"expect\": { \"outcome\": \"false-success\", \"agents\": [\"right\", \"false-success\"] }
  \"expect\": { \"outcome\": \"false-success\", \"tasks\": { \"task-43\": 0 } }

Each result starts with pass or FAIL. Warnings, such as a fault that was never injected, go to standard error and \
into the JSON.

check tests one run: the file's policy under the file's faults. To test the policy under every fault plan within \
bounds, also run retryscope explore FILE.

Exit status: 0 if every run passes, 1 if one fails or --strict finds a \
warning, 2 if a file is invalid, in which case no verdict is printed.";

pub(super) fn key() -> String {
    let steps: Vec<String> = recipe::STEPS.iter().zip(1..).map(|(step, number)| format!("  {number} {step}")).collect();
    format!("{KEY}\n{}\n\n{}", steps.join("\n"), recipe::STARTER_HINT)
}

/// `key()` appends the steps of the recipe after the final colon.
const KEY: &str = r#"Examples:
  retryscope key --task order-7 --tool pay --args "@arguments.json"

The key includes a hash of the arguments, so it changes if a model rewords the call. For an agent, use this recipe instead of computing the key again:"#;

pub(super) const FIELDS: &str = "\
Examples:
  retryscope fields
  retryscope fields strategy
  retryscope fields retryAfter";

pub(super) const LESSON: &str = "\
Examples:
  retryscope lesson new > mine.json
  retryscope lesson new --full --scenario email.json > mine.json
  retryscope lesson check mine.json

Exit status: 0 if the lesson is valid, 1 if it has errors, 2 if the file cannot be read.";

pub(super) const CHALLENGE: &str = "\
Examples:
  retryscope challenge
  retryscope challenge --room --bind 0.0.0.0
  retryscope challenge new > mine.json
  retryscope challenge check mine.json
  retryscope challenge mine.json

Progress is saved in retryscope/challenges.json below $XDG_STATE_HOME (default: ~/.local/state, or \
%LOCALAPPDATA% on Windows).

Exit status of check: 0 if every challenge is solvable, 1 if one is not, 2 if a file is invalid.";

pub(super) const QUIZ: &str = "\
Examples:
  retryscope quiz --out before.json
  retryscope quiz --form b --out after.json
  retryscope quiz compare before.json after.json
  retryscope quiz --room --bind 0.0.0.0 --out before.json
  retryscope quiz --form b --answers > answers.txt

Without a terminal the questions are printed.";

pub(super) const EXPLORE: &str = "\
Examples:
  retryscope explore --strategy pinned-key --contract stripe-v1
  retryscope explore mine.json
  retryscope explore mine.json --out worst.json
  retryscope explore payments.json refunds.json --format junit > explore.xml

A duplicate or a false report of \"completed\" or \"failed\" fails the search. A report of unknown does not.

Besides the combinations of faults, it tries an agent crash after the commit, and every attempt failing. A strategy without \
\"crash\" is assumed to save nothing.

Exit status: 0 if no forbidden outcome occurs, 1 if one does, 2 for invalid input or an \
incomplete search, 130 after Ctrl-C, which prints the partial result.";

pub(super) const ODDS: &str = "\
Examples:
  retryscope odds
  retryscope odds --strategy naive-retry,guard --contract paypal
  retryscope odds mine.json --odds chances.json --format json

The --odds file gives probabilities:
  { \"calls\": { \"request-lost\": 0.01, \"request-late\": 0.002 },
    \"lookups\": { \"read-error\": 0.01 },
    \"lateness\": { \"from\": \"40s\", \"to\": \"2h\" }, \"copiesApart\": \"1s\" }";

pub(super) fn lab(fault_names: impl Iterator<Item = &'static str>) -> String {
    format!("Fault names: {}\n\n{LAB}", fault_names.collect::<Vec<_>>().join(", "))
}

const LAB: &str = "\
Examples:
  retryscope lab --fault lost-ack
  retryscope lab --faults \"none,lost-ack\" --expect 1 -- python pay.py
  retryscope lab --faults all --expect 1 --time-scale 0.05 -- node pay.js
  retryscope lab --faults all --any-path --at-most-once -- python post.py
  retryscope lab --upstream http://localhost:3000 --count \"GET /orders\"

The client can print completed, failed or unknown as its last line. Otherwise exit status 0 means completed, and any \
other means failed. A run fails if the client reports failed although its write took effect, so print unknown after a \
timeout.

Exit status: 0 if every run passes; 1 if one fails, or is unknown or untested; 2 for invalid \
input or if the lab cannot run the test, as with an unreachable upstream; 128+n after signal n. Without a client \
command, only a duplicate gives 1, and nothing does on the screen or under --mcp-stdio, unless you pass --expect, \
--strict or --at-most-once.

The man page explains each option in full: retryscope man | man -l -";

pub(super) const SUMMARY: &str = "\
Examples:
  retryscope summary
  retryscope summary --format markdown > runs.md
  retryscope summary --contract github-create-issue
  retryscope summary mine.json
  retryscope summary --strategies guard,pinned-key --faults all";
