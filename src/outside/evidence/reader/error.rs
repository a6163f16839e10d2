//! Reads a text that reports an error.
//!
//! Any mention of a timeout, a broken connection, a 5xx status or an unknown outcome makes the error ambiguous. Only
//! evidence of a rejection, or a name from the call's own arguments, removes that doubt.
//!
//! An error often fits several rules. The first row that fits decides:
//!
//! | The error | Example | Rule |
//! |---|---|---|
//! | quotes an HTML page with a 5xx status | `<title>502 Bad Gateway</title>` | `ServerError` |
//! | is an SDK's check of the arguments, in a log | "Invalid arguments for tool pay" | `InvalidRequest` |
//! | is an SDK's check of the result | "Invalid tools/call result" | `InvalidOutput` |
//! | names a lost outcome | "Request timed out" | see [`read_named`] |
//! | names no failure, and is a harness's refusal in a log | a denied permission | `NotRun` |
//! | hints at a lost outcome | "Error 502 from upstream" | see [`Message::hinted_loss`] |
//! | is too long to be read whole | | `OverLimit` |
//! | follows finished work | "refund issued, but the address is invalid" | `PartialFailure` |
//! | names any other failure | "HTTP 404" | see [`read_named`] |
//! | is anything else | "no such table" | see [`Message::unnamed_failure`] |
//!
//! If a wrapper has replaced the real error, `HiddenCause` takes the place of a rule that is not ambiguous.

use std::collections::HashSet;
use std::ops::Range;

use super::arguments::Arguments;
use super::json::Content;
use super::lines::{self, Lines, Quotes, without_quotes};
use super::phrases::{self, List, Matches};
use super::{Kind, Origin, Rule, http, page, rpc};
use crate::evidence::words;

/// The longest line of an error that is read whole.
pub(super) const LINE_BYTES_MAX: usize = 32 << 10;

pub(super) fn read(text: &str, content: Content<'_>) -> Rule {
    if let Some(rule) = page::server_error(text, content.arguments) {
        return rule;
    }
    // The wrapper itself is not read, because it names the tool, which may be called `set_timeout`.
    if let Some(prefix) = before_bare_wrapper(text) {
        let rule = read_cause(prefix, content);
        return if rule.is_ambiguous() { rule } else { Rule::HiddenCause };
    }
    let rule = read_cause(text, content);
    let is_known = rule.kind() != Kind::OrdinaryError || matches!(rule, Rule::RelayedStatus(_));
    if is_known || !omits_status(text) { rule } else { Rule::HiddenCause }
}

/// The text before a wrapper that ends the error with at most a tool's name, as in "Error executing tool pay".
fn before_bare_wrapper(text: &str) -> Option<&str> {
    let text = text.trim_end_matches([':', '.', ' ']);
    let (prefix, wrapper) = text.rsplit_once(": ").unwrap_or(("", text));
    if wrapper.len() > lines::END_BYTES || wrapper.contains('\n') {
        return None;
    }
    let is_wrapper = |text: &str| {
        let found = Matches::new(text);
        found.all(List::BareWrapper).any(|phrase| phrase == (0..found.words.len()))
    };
    let without_name = wrapper.rsplit_once(' ').map_or("", |(start, _)| start);
    (is_wrapper(wrapper) || is_wrapper(without_name)).then_some(prefix)
}

/// Whether a wrapper passes on the body of an HTTP error without its status, and no page in that body has a 4xx status.
fn omits_status(text: &str) -> bool {
    let is_refusal =
        |headline: &String| headline.split(' ').any(|word| phrases::error_status(word).is_some_and(|it| it < 500));
    Matches::new(&lines::ends(text.lines().next().unwrap_or_default())).has(List::BodyWrapper)
        && !page::headlines(text).iter().any(is_refusal)
}

fn read_cause(text: &str, content: Content<'_>) -> Rule {
    let is_logged = content.origin == Origin::Log;
    if is_logged && rpc::is_input_error(text.strip_prefix("Error: ").unwrap_or(text), content.tool) {
        return Rule::InvalidRequest;
    }
    let first_line = lines::ends(text.lines().next().unwrap_or_default());
    let opening = Matches::new(&first_line);
    if opening.has(List::InvalidOutput) || rpc::is_output_error(&first_line) {
        return Rule::InvalidOutput;
    }

    let lines = Lines::new(text, content.arguments, LINE_BYTES_MAX / 2);
    let message = Message::new(&lines, content.arguments);
    let named = read_named(message.mentions()).or_else(|| phrases::error_status(text).map(http::read_relayed_status));
    if let Some(loss) = named.filter(|rule| rule.is_ambiguous()) {
        return loss;
    }
    // Claude Code also wraps an exception from a running tool in `<tool_use_error>`.
    let was_not_run = is_logged && opening.has(List::NotRun) && !first_line.contains("Error calling tool");
    if was_not_run && named.is_none() {
        return Rule::NotRun;
    }
    if let Some(loss) = message.hinted_loss(named) {
        return loss;
    }

    if lines.is_cut {
        return Rule::OverLimit;
    }
    if follows_work(&message.found) {
        return Rule::PartialFailure;
    }
    let Some(named) = named else { return message.unnamed_failure() };
    if names_other_step(&message.found, content.tool) { Rule::WordedRefusal } else { named }
}

/// The failure that a text names outright. A client that retried may list several, so they are tried in this order:
///
/// 1. a status that leaves the outcome open, such as 503 or 408;
/// 2. a phrase for a lost outcome;
/// 3. a status that refuses the request, such as 404;
/// 4. a phrase for a connection that was never made;
/// 5. any other error status.
///
/// Among the statuses of one step, the highest wins.
pub(super) fn read_named(found: &Matches) -> Option<Rule> {
    let by_status = |is_wanted: fn(Rule) -> bool| {
        let statuses = found.statuses().filter(|status| is_wanted(http::read_relayed_status(*status)));
        statuses.max().map(http::read_relayed_status)
    };

    if let Some(loss) = by_status(Rule::is_ambiguous).or_else(|| named_loss(found)) {
        return Some(loss);
    }
    if let Some(refusal) = by_status(|rule| matches!(rule, Rule::RelayedStatus(_))) {
        return Some(refusal);
    }
    if found.has(List::ConnectTimeout) || found.has(List::NotConnected) {
        return Some(Rule::RelayedNotSent);
    }
    found.statuses().max().map(http::read_relayed_status)
}

/// The lost outcome that a phrase names. The first list with a match decides.
fn named_loss(found: &Matches) -> Option<Rule> {
    let rules = [
        (List::GatewayTimeout, Rule::ServerError(504)),
        (List::Timeout, Rule::Timeout),
        (List::Disconnect, Rule::Disconnect),
        (List::ServerError, Rule::ServerError(named_status(found))),
        (List::Killed, Rule::Killed),
        (List::UnknownOutcome, Rule::UnknownOutcome),
    ];
    rules.into_iter().find(|(list, _)| found.has(*list)).map(|(_, rule)| rule)
}

/// The number beside a reason phrase, as in `502 Bad Gateway`.
fn named_status(found: &Matches) -> u16 {
    let numbers = found.words.iter().filter_map(|word| phrases::error_status(&word.text));
    numbers.into_iter().find(|status| *status >= 500).unwrap_or(500)
}

/// The first and the last line of an error.
struct Message<'a> {
    text: String,
    arguments: &'a Arguments<'a>,
    /// The phrases outside quoted names.
    found: Matches,
    /// The phrases including the quoted names that may describe the failure, as in `code 'ETIMEDOUT'`, if there are
    /// any.
    found_with_names: Option<Matches>,
    is_refusal: bool,
}

impl<'a> Message<'a> {
    fn new(lines: &Lines, arguments: &'a Arguments<'a>) -> Self {
        let text = format!("{}\n{}", lines.first, lines.last);
        let unquoted = without_quotes(&text, Quotes::Names(&|_| true));
        let found = Matches::new(&unquoted);
        let is_refusal = found.has(List::Refusal) && !found.has(List::LateFailure);
        // A refusal quotes what it refuses, as in `column "timeout" does not exist`.
        let with_names = without_quotes(&text, Quotes::Names(&|name| is_refusal || arguments.contain(name)));
        let found_with_names = (with_names != unquoted).then(|| Matches::new(&with_names));
        Self { text, arguments, found, found_with_names, is_refusal }
    }

    fn mentions(&self) -> &Matches {
        self.found_with_names.as_ref().unwrap_or(&self.found)
    }

    /// A lost outcome that the error only hints at, unless the failure that it has `named` outweighs the hint.
    fn hinted_loss(&self, named: Option<Rule>) -> Option<Rule> {
        match named {
            None => self.mentioned_loss(),
            // A client that retried may have timed out before it was refused.
            Some(Rule::RelayedNotSent) => self.mentions_timeout().then_some(Rule::Timeout),
            // A 4xx status is evidence of a rejection.
            Some(_) => None,
        }
    }

    /// The rule for an error that neither names a failure nor hints at a lost outcome.
    fn unnamed_failure(&self) -> Rule {
        if self.found.has(List::NotStarted) {
            Rule::NotStarted
        } else if self.found.has(List::RateLimit) {
            Rule::RateLimit
        } else if self.is_refusal {
            Rule::WordedRefusal
        } else {
            Rule::OtherError
        }
    }

    /// A lost outcome, in words that would mean too little outside an error.
    fn mentioned_loss(&self) -> Option<Rule> {
        let found = self.mentions();
        if self.mentions_timeout() {
            Some(Rule::Timeout)
        } else if let Some(status) = self.mentioned_status() {
            Some(Rule::ServerError(status))
        } else if found.has(List::Aborted) {
            Some(Rule::Aborted)
        } else if found.has(List::Network) || found.share_clause(List::Channel, List::Break) {
            Some(Rule::Disconnect)
        } else {
            found.has(List::Uncertainty).then_some(Rule::UnknownOutcome)
        }
    }

    fn mentions_timeout(&self) -> bool {
        let found = self.mentions();
        found.has(List::Wait) || (found.has(List::TimeoutWord) && !self.rejects_timeout_setting())
    }

    /// Whether "timeout" is the name of something that was refused. One sign is too little: a tool that has a
    /// `timeout` argument can still time out.
    fn rejects_timeout_setting(&self) -> bool {
        let signs = [self.is_refusal, self.found.has(List::Input), self.arguments.contain("timeout")];
        self.found.has(List::NotStarted) || signs.into_iter().filter(|sign| *sign).count() >= 2
    }

    /// A 5xx status that is only a number, as in "Error 502 from upstream".
    fn mentioned_status(&self) -> Option<u16> {
        let found = self.mentions();
        if !found.has(List::StatusNumber) {
            return None;
        }

        // Not a part of an address, an amount or an id, such as `10.0.0.1:502`, `1,500` or `#503`.
        let tokens = self.text.split(|letter: char| letter.is_whitespace() || "=()[]{}\"'/".contains(letter));
        let standalone: HashSet<_> =
            tokens.filter_map(|token| phrases::error_status(token.trim_matches(['.', ',', ':', ';']))).collect();

        for phrase in found.all(List::StatusNumber) {
            let first_status = phrase.clone().find_map(|at| Some((at, phrases::error_status(&found.words[at].text)?)));
            if let Some((at, status)) = first_status
                && standalone.contains(&status)
                && !self.is_quantity(status, at, &phrase)
            {
                return Some(status);
            }
        }
        None
    }

    /// Whether a number that looks like a status is rather an amount or an id. It is the word `at`, within `phrase`.
    fn is_quantity(&self, number: u16, at: usize, phrase: &Range<usize>) -> bool {
        let found = self.mentions();
        let word = &found.words[at].text;
        let is_refused = self.is_refusal || found.has(List::RateLimit);
        let is_gateway_status = (502..=504).contains(&number);
        if found.starts_clause(at) {
            // "Invalid amount: 500", but not "Error: 503 model is not available".
            is_refused && (!is_gateway_status || self.arguments.contain(word))
        } else {
            // "Cannot close issue 502" and "must be under 500", but not "Error 502".
            at == phrase.start && (self.arguments.contain(word) || (is_refused && !is_gateway_status))
        }
    }
}

/// Whether a clause before the last reports a finished step, as in "refund issued, but the address is invalid".
fn follows_work(found: &Matches) -> bool {
    let last = found.words.last().map(|word| word.clause);
    let lists = [List::Negation, List::ErrorOpening, List::Refusal];
    let negative: HashSet<_> = lists.into_iter().flat_map(|list| found.clauses(list)).collect();
    found.clauses(List::Confirmation).any(|clause| Some(clause) != last && !negative.contains(&clause))
}

/// Whether an error may be that of a step after the tool's own work, as "could not send the receipt" is for `pay`.
fn names_other_step(found: &Matches, tool: Option<&str>) -> bool {
    let Some(tool) = tool.map(|tool| words::split(&lines::ends(tool))) else { return false };
    if found.has(List::Sequence) {
        return true;
    }

    // Each clause is read at most once, and not at all if it is about the tool's own step.
    let mut skipped: HashSet<_> = found.clauses(List::OwnStep).collect();
    for attempt in found.all(List::Attempt) {
        let clause = found.words[attempt.start].clause;
        if !skipped.insert(clause) {
            continue;
        }
        let mut step = found.words[attempt.end..].iter().take_while(|word| word.clause == clause);
        if step.clone().count() > 1 && !step.any(|word| tool.contains(&word.text)) {
            return true;
        }
    }
    false
}
