//! Reads a text that reports an error.
//!
//! The main question is whether the outcome was *lost*, so that the call may have taken effect. Any mention of a
//! timeout, a broken connection or a 5xx status suggests so, unless the error is evidently a rejection, or only quotes
//! the call's own arguments.
//!
//! Each [`List`] is a section of `assets/phrases.txt`, and [`Matches`] holds the phrases that occur in a text.
//!
//! An error often fits several rules. The first row that fits decides:
//!
//! | The error | Example | Rule |
//! |---|---|---|
//! | quotes an HTML page with a 5xx status | `<title>502 Bad Gateway</title>` | `ServerError` |
//! | is an SDK's check of the arguments, in a log | "Invalid arguments for tool pay" | `InvalidRequest` |
//! | is an SDK's check of the result | "Invalid tools/call result" | `InvalidOutput` |
//! | names a lost outcome | "Request timed out" | see [`explicit_failure`] |
//! | names no failure, and is a harness's refusal in a log | a denied permission | `NotRun` |
//! | hints at a lost outcome | "Error 502 from upstream" | see [`Message::hinted_loss`] |
//! | is too long to be read whole | | `OverLimit` |
//! | follows finished work | "refund issued, but the address is invalid" | `PartialFailure` |
//! | names any other failure | "HTTP 404" | see [`explicit_failure`] |
//! | is anything else | "no such table" | see [`Message::ordinary_failure`] |
//!
//! A *wrapper* is the text that an SDK or a proxy puts before the real error. If the real error is missing, as in
//! "Error executing tool pay", it may have been a timeout, so the rule is `HiddenCause`.

use std::collections::HashSet;
use std::ops::Range;

use super::arguments::Arguments;
use super::content::{ContentReader, Origin};
use super::lines::{self, Lines, Quotes, without_quotes};
use super::phrases::{self, List, Matches};
use super::{Kind, Rule, http, page, rpc};
use crate::evidence::words;

/// The longest line of an error that is read whole.
pub(super) const LINE_BYTES_MAX: usize = 32 << 10;

pub(super) fn read(text: &str, reader: ContentReader<'_>) -> Rule {
    if let Some(rule) = page::server_error(text, reader.arguments) {
        return rule;
    }
    // The wrapper itself is not read, because it names the tool, which may be called `set_timeout`.
    if let Some(prefix) = before_bare_wrapper(text) {
        let rule = read_cause(prefix, reader);
        return if rule.is_ambiguous() { rule } else { Rule::HiddenCause };
    }

    let rule = read_cause(text, reader);
    let is_cause_known = rule.kind() != Kind::OrdinaryError || matches!(rule, Rule::RelayedStatus(_));
    if !is_cause_known && omits_http_status(text) { Rule::HiddenCause } else { rule }
}

/// If an error ends with a wrapper that has no cause, returns the text before that wrapper, which may be empty.
///
/// For "Request timed out: Error executing tool pay", that is "Request timed out".
fn before_bare_wrapper(text: &str) -> Option<&str> {
    let text = text.trim_end_matches([':', '.', ' ']);
    let (prefix, ending) = text.rsplit_once(": ").unwrap_or(("", text));
    if ending.len() > lines::END_BYTES || ending.contains('\n') {
        return None;
    }
    let (without_tool_name, _) = ending.rsplit_once(' ').unwrap_or_default();
    (is_only_wrapper(ending) || is_only_wrapper(without_tool_name)).then_some(prefix)
}

fn is_only_wrapper(text: &str) -> bool {
    let matches = Matches::new(text);
    let whole_text = 0..matches.words.len();
    matches.ranges(List::BareWrapper).any(|phrase| phrase == whole_text)
}

/// Whether a wrapper passes on only the body of an HTTP error, as in `Error POSTing to endpoint: try again`.
fn omits_http_status(text: &str) -> bool {
    let first_line = lines::without_long_middle(text.lines().next().unwrap_or_default());
    if !Matches::new(&first_line).has(List::BodyWrapper) {
        return false;
    }
    // An HTML body may show a 4xx status after all, as in `<title>413 Request Entity Too Large</title>`.
    let headlines = page::headlines(text);
    let mut statuses = headlines.iter().flat_map(|headline| headline.split(' ')).filter_map(phrases::error_status);
    !statuses.any(|status| status < 500)
}

/// Follows the table above, from its second row on.
fn read_cause(text: &str, reader: ContentReader<'_>) -> Rule {
    let is_logged = reader.origin == Origin::Log;
    if is_logged && rpc::is_input_error(text.strip_prefix("Error: ").unwrap_or(text), reader.tool) {
        return Rule::InvalidRequest;
    }
    let first_line = lines::without_long_middle(text.lines().next().unwrap_or_default());
    let in_first_line = Matches::new(&first_line);
    if in_first_line.has(List::InvalidOutput) || rpc::is_output_error(&first_line) {
        return Rule::InvalidOutput;
    }

    let lines = Lines::new(text, reader.arguments, LINE_BYTES_MAX / 2);
    let message = Message::new(&lines, reader.arguments);
    // The whole text may also be just a status, such as "404".
    let explicit =
        explicit_failure(message.phrases()).or_else(|| phrases::error_status(text).map(http::read_relayed_status));
    if let Some(loss) = explicit.filter(|rule| rule.is_ambiguous()) {
        return loss;
    }

    // Claude Code puts `<tool_use_error>` around a call that it refused, but also around the exception of a tool that
    // ran. "Error calling tool" marks the second case.
    let was_not_run = is_logged && in_first_line.has(List::NotRun) && !first_line.contains("Error calling tool");
    if was_not_run && explicit.is_none() {
        return Rule::NotRun;
    }
    if let Some(loss) = message.hinted_loss(explicit) {
        return loss;
    }

    if lines.is_cut {
        return Rule::OverLimit;
    }
    if follows_finished_work(&message.outside_names) {
        return Rule::PartialFailure;
    }
    let Some(explicit) = explicit else { return message.ordinary_failure() };
    // A 404 or a refused connection in a later step may follow an effect, which `WordedRefusal` allows for.
    if names_other_step(&message.outside_names, reader.tool) { Rule::WordedRefusal } else { explicit }
}

/// The failure that a text names explicitly. A client that retried may list several, so they are tried in this order:
///
/// 1. a status that leaves the outcome open, such as 503 or 408;
/// 2. a phrase for a lost outcome;
/// 3. a status that refuses the request, such as 404;
/// 4. a phrase for a connection that was never made;
/// 5. any other error status.
///
/// Among the statuses of one step, the highest wins.
pub(super) fn explicit_failure(matches: &Matches) -> Option<Rule> {
    if let Some(loss) = highest_status(matches, Rule::is_ambiguous).or_else(|| explicit_loss(matches)) {
        return Some(loss);
    }
    if let Some(refusal) = highest_status(matches, |rule| matches!(rule, Rule::RelayedStatus(_))) {
        return Some(refusal);
    }
    if matches.has(List::ConnectTimeout) || matches.has(List::NotConnected) {
        return Some(Rule::RelayedNotSent);
    }
    matches.statuses().max().map(http::read_relayed_status)
}

/// The rule for the highest status in a text, among the statuses whose rule is wanted.
fn highest_status(matches: &Matches, is_wanted: fn(Rule) -> bool) -> Option<Rule> {
    let statuses = matches.statuses().filter(|status| is_wanted(http::read_relayed_status(*status)));
    statuses.max().map(http::read_relayed_status)
}

/// The lost outcome that a phrase names. The first list with a match decides.
fn explicit_loss(matches: &Matches) -> Option<Rule> {
    let rules = [
        (List::GatewayTimeout, Rule::ServerError(504)),
        (List::Timeout, Rule::Timeout),
        (List::Disconnect, Rule::Disconnect),
        (List::ServerError, Rule::ServerError(server_error_status(matches))),
        (List::Killed, Rule::Killed),
        (List::UnknownOutcome, Rule::UnknownOutcome),
    ];
    rules.into_iter().find(|(list, _)| matches.has(*list)).map(|(_, rule)| rule)
}

/// The number beside a reason phrase, as in `502 Bad Gateway`, or 500 if there is none.
fn server_error_status(matches: &Matches) -> u16 {
    let mut numbers = matches.words.iter().filter_map(|word| phrases::error_status(&word.text));
    numbers.find(|status| *status >= 500).unwrap_or(500)
}

/// The first and the last line of an error.
struct Message<'a> {
    text: String,
    arguments: &'a Arguments<'a>,
    /// The phrases outside quoted names. For `failed with code 'ETIMEDOUT'`, only `failed with code` is searched.
    outside_names: Matches,
    /// The phrases if a name such as `'ETIMEDOUT'` is searched too. `None` if no quoted name may describe the failure.
    with_failure_names: Option<Matches>,
    /// Whether the error refuses the request, as "invalid amount" does and "invalid response" does not.
    is_refusal: bool,
}

impl<'a> Message<'a> {
    fn new(lines: &Lines, arguments: &'a Arguments<'a>) -> Self {
        let text = format!("{}\n{}", lines.first, lines.last);
        let text_without_names = without_quotes(&text, Quotes::Names(&|_| true));
        let outside_names = Matches::new(&text_without_names);
        let is_refusal = outside_names.has(List::Refusal) && !outside_names.has(List::LateFailure);

        // A quoted name may describe the failure, as in `code 'ETIMEDOUT'`. It is mere data if it comes from the call's
        // arguments, or if a refusal quotes it, as in `column "timeout" does not exist`.
        let is_data = |name: &str| is_refusal || arguments.contain_words_of(name);
        let text_without_data = without_quotes(&text, Quotes::Names(&is_data));
        let has_failure_names = text_without_data != text_without_names;
        let with_failure_names = has_failure_names.then(|| Matches::new(&text_without_data));
        Self { text, arguments, outside_names, with_failure_names, is_refusal }
    }

    /// Every phrase that may describe the failure.
    fn phrases(&self) -> &Matches {
        self.with_failure_names.as_ref().unwrap_or(&self.outside_names)
    }

    /// A lost outcome that the error only hints at, unless its `explicit` failure outweighs the hint.
    fn hinted_loss(&self, explicit: Option<Rule>) -> Option<Rule> {
        match explicit {
            None => self.any_hinted_loss(),
            // A client that retried may have timed out before it was refused.
            Some(Rule::RelayedNotSent) => self.hints_at_timeout().then_some(Rule::Timeout),
            // A 4xx status shows that the failed request was answered, so its outcome was not lost.
            Some(_) => None,
        }
    }

    /// The rule for an error that neither names a failure nor hints at a lost outcome.
    fn ordinary_failure(&self) -> Rule {
        if self.outside_names.has(List::NotStarted) {
            Rule::NotStarted
        } else if self.outside_names.has(List::RateLimit) {
            Rule::RateLimit
        } else if self.is_refusal {
            Rule::WordedRefusal
        } else {
            Rule::OtherError
        }
    }

    /// The lost outcome that words such as "not responding" or "fetch failed" suggest.
    fn any_hinted_loss(&self) -> Option<Rule> {
        let matches = self.phrases();
        if self.hints_at_timeout() {
            Some(Rule::Timeout)
        } else if let Some(status) = self.hinted_status() {
            Some(Rule::ServerError(status))
        } else if matches.has(List::Aborted) {
            Some(Rule::Aborted)
        } else if matches.has(List::Network) || matches.share_clause(List::Channel, List::Break) {
            Some(Rule::Disconnect)
        } else {
            matches.has(List::Uncertainty).then_some(Rule::UnknownOutcome)
        }
    }

    fn hints_at_timeout(&self) -> bool {
        let matches = self.phrases();
        matches.has(List::Wait) || (matches.has(List::TimeoutWord) && !self.rejects_timeout_setting())
    }

    /// Whether "timeout" is the name of something that was refused, as in "Invalid parameter: timeout".
    fn rejects_timeout_setting(&self) -> bool {
        // A program that did not start cannot have timed out, as in "timeout: command not found".
        if self.outside_names.has(List::NotStarted) {
            return true;
        }
        // One sign is too little. For example, a tool that has a `timeout` argument can still time out.
        let signs = [self.is_refusal, self.outside_names.has(List::Input), self.arguments.contain_words_of("timeout")];
        signs.into_iter().filter(|sign| *sign).count() >= 2
    }

    /// A 5xx status that is only a number, as in "Error 502 from upstream".
    fn hinted_status(&self) -> Option<u16> {
        let matches = self.phrases();
        if !matches.has(List::StatusNumber) {
            return None;
        }

        // Phrases ignore punctuation, so check in the text itself that the number stands alone. It does not in
        // `10.0.0.1:502`, `1,500` or `#503`.
        let tokens = self.text.split(|letter: char| letter.is_whitespace() || "=()[]{}\"'/".contains(letter));
        let standalone: HashSet<_> =
            tokens.filter_map(|token| phrases::error_status(token.trim_matches(['.', ',', ':', ';']))).collect();

        for phrase in matches.ranges(List::StatusNumber) {
            let first_status =
                phrase.clone().find_map(|at| Some((at, phrases::error_status(&matches.words[at].text)?)));
            if let Some((at, status)) = first_status
                && standalone.contains(&status)
                && !self.is_amount_or_id(status, at, &phrase)
            {
                return Some(status);
            }
        }
        None
    }

    /// Whether the number at the word index `at`, which looks like a 5xx status, is rather an amount or an id.
    fn is_amount_or_id(&self, number: u16, at: usize, phrase: &Range<usize>) -> bool {
        let matches = self.phrases();
        let word = &matches.words[at].text;
        let is_refused = self.is_refusal || matches.has(List::RateLimit);
        let is_gateway_status = (502..=504).contains(&number);

        if matches.starts_clause(at) {
            // "Invalid amount: 500" refuses an amount. But "Error: 503 model is not available" is worded like a refusal
            // too, so 502 to 504 count as amounts only if the call sent that number.
            return is_refused && (!is_gateway_status || self.arguments.contain_words_of(word));
        }
        // In "Error 502", the first word of the phrase labels the number as a status.
        if at != phrase.start {
            return false;
        }
        // "Cannot close issue 502" repeats an argument, and "must be under 500" gives a limit.
        self.arguments.contain_words_of(word) || (is_refused && !is_gateway_status)
    }
}

/// Whether a clause before the last reports a finished step, as in "refund issued, but the address is invalid".
fn follows_finished_work(matches: &Matches) -> bool {
    let Some(last_word) = matches.words.last() else { return false };
    // "Nothing saved" has a word of confirmation, but confirms nothing.
    let negative_lists = [List::Negation, List::ErrorOpening, List::Refusal];
    let negative_clauses: HashSet<_> = negative_lists.into_iter().flat_map(|list| matches.clauses(list)).collect();
    matches.clauses(List::Confirmation).any(|clause| clause != last_word.clause && !negative_clauses.contains(&clause))
}

/// Whether an error may be that of a step after the tool's own work, as "could not send the receipt" is for `pay`.
fn names_other_step(matches: &Matches, tool: Option<&str>) -> bool {
    let Some(tool) = tool else { return false };
    let tool_words = words::split(&lines::without_long_middle(tool));
    // The error may say so itself: "connection refused after charging the card".
    if matches.has(List::Sequence) {
        return true;
    }

    // Otherwise the words after "could not" or "failed to" name the step. A clause such as "could not connect" is about
    // the tool's own step, and is skipped. So is a clause that has been read already.
    let mut clauses_to_skip: HashSet<_> = matches.clauses(List::OwnStep).collect();
    for attempt in matches.ranges(List::Attempt) {
        let clause = matches.words[attempt.start].clause;
        if !clauses_to_skip.insert(clause) {
            continue;
        }
        let mut step_words = matches.words[attempt.end..].iter().take_while(|word| word.clause == clause);
        let has_several_words = step_words.clone().count() > 1;
        if has_several_words && !step_words.any(|word| tool_words.contains(&word.text)) {
            return true;
        }
    }
    false
}
