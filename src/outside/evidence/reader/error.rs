//! Reads a text that reports an error.
//!
//! Any mention of a timeout, a broken connection, a 5xx status or an unknown outcome makes the error ambiguous. Only
//! evidence of a rejection, or a name from the call's own arguments, removes that doubt.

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
        return read_cause(prefix, content).max(Rule::HiddenCause);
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
    let found = &message.found;
    let named = read_named(message.mentions()).or_else(|| phrases::error_status(text).map(http::read_relayed_status));
    // Claude Code also wraps an exception from a running tool in `<tool_use_error>`.
    let was_not_run = is_logged && opening.has(List::NotRun) && !first_line.contains("Error calling tool");
    let lost_outcome = match named {
        Some(rule) if rule.kind() == Kind::AmbiguousError => return rule,
        None if was_not_run => return Rule::NotRun,
        None => message.mentioned_loss(),
        // A client that retried may have timed out before it was refused.
        Some(Rule::RelayedNotSent) => message.mentions_timeout().then_some(Rule::Timeout),
        // A 4xx status is evidence of a rejection.
        Some(_) => None,
    };
    match lost_outcome.or(named) {
        Some(rule) if rule.kind() == Kind::AmbiguousError => rule,
        _ if lines.is_cut => Rule::OverLimit,
        _ if follows_work(found) => Rule::PartialFailure,
        Some(_) if names_other_step(found, content.tool) => Rule::WordedRefusal,
        Some(rule) => rule,
        None if found.has(List::NotStarted) => Rule::NotStarted,
        None if found.has(List::RateLimit) => Rule::RateLimit,
        None if message.is_refusal => Rule::WordedRefusal,
        None => Rule::OtherError,
    }
}

/// The failure that a text names outright. An ambiguous one wins, because a client that retried may list several.
pub(super) fn read_named(found: &Matches) -> Option<Rule> {
    let by_status = found.statuses().map(http::read_relayed_status).max();
    let by_phrase = [
        (List::GatewayTimeout, Rule::ServerError(504)),
        (List::Timeout, Rule::Timeout),
        (List::Disconnect, Rule::Disconnect),
        (List::ServerError, Rule::ServerError(named_status(found))),
        (List::Killed, Rule::Killed),
        (List::UnknownOutcome, Rule::UnknownOutcome),
        (List::ConnectTimeout, Rule::RelayedNotSent),
        (List::NotConnected, Rule::RelayedNotSent),
    ];
    let by_phrase = by_phrase.into_iter().find(|(list, _)| found.has(*list)).map(|(_, rule)| rule);
    by_status.filter(|rule| rule.kind() == Kind::AmbiguousError).or(by_status.max(by_phrase))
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
    /// The phrases including the quoted names that may describe the failure, as in `code 'ETIMEDOUT'`, if there are any.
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
        found.all(List::StatusNumber).next()?;
        // Not a part of an address, an amount or an id, such as `10.0.0.1:502`, `1,500` or `#503`.
        let tokens = self.text.split(|letter: char| letter.is_whitespace() || "=()[]{}\"'/".contains(letter));
        let numbers: HashSet<_> =
            tokens.filter_map(|it| phrases::error_status(it.trim_matches(['.', ',', ':', ';']))).collect();
        let read = |phrase: Range<usize>| {
            let at = phrase.clone().find(|at| phrases::error_status(&found.words[*at].text).is_some())?;
            let number = &found.words[at].text;
            let status = phrases::error_status(number).filter(|status| numbers.contains(status))?;
            let is_own = || self.arguments.contain(number);
            let is_refused = self.is_refusal || found.has(List::RateLimit);
            let is_gateway_status = (502..=504).contains(&status);
            let is_quantity = if found.starts_clause(at) {
                // "Invalid amount: 500", but not "Error: 503 model is not available".
                is_refused && (!is_gateway_status || is_own())
            } else {
                // "Cannot close issue 502" and "must be under 500", but not "Error 502".
                at == phrase.start && (is_own() || (is_refused && !is_gateway_status))
            };
            (!is_quantity).then_some(status)
        };
        found.all(List::StatusNumber).find_map(read)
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
    let mut skipped: HashSet<_> = found.clauses(List::OwnStep).collect();
    let is_other = |attempt: Range<usize>| {
        let clause = found.words[attempt.start].clause;
        let step = || found.words[attempt.end..].iter().take_while(|word| word.clause == clause);
        skipped.insert(clause) && step().count() > 1 && !step().any(|word| tool.contains(&word.text))
    };
    found.has(List::Sequence) || found.all(List::Attempt).any(is_other)
}
