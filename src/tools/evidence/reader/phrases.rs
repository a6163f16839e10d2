//! Finds the phrases of `assets/phrases.txt` in a text.
//!
//! A text is split into *clauses* at its punctuation, and then into lower-case words. A *phrase* is a sequence of
//! patterns for such words, and belongs to one [`PhraseList`]. Positions are indices of words, not of bytes.
//!
//! | In a phrase | Matches |
//! |---|---|
//! | `^` and `$` | The start and the end of a clause |
//! | `$$` | The end of the text |
//! | `*` | Any letters at the start or the end of a word |
//! | `..` | Up to four more words of the same clause |
//! | `4xx`, `5xx` | An HTTP status of that class |
//! | `1+`, `2+` | A count of at least that number |
//!
//! For example, the section `[server-error]` has the phrase `service .. unavailable`. So
//! `PhraseMatches::new("The service is unavailable").has(PhraseList::ServerError)` is true.
//!
//! A phrase can match across punctuation, as `status 5xx` does in "status: 500". Only `..` stays within one clause.

use std::collections::{HashMap, HashSet};
use std::ops::Range;
use std::sync::LazyLock;

use regex::RegexSet;
use strum::EnumString;

use crate::evidence::words;

const DATA: &str = include_str!("../../assets/phrases.txt");
/// How many words `..` stands for at most.
const GAP_MAX: usize = 4;
const CLAUSE_ENDS: [char; 13] = [':', ';', ',', '.', '!', '?', '(', ')', '[', ']', '{', '}', '\n'];

/// A section of `assets/phrases.txt`. The quotations below are examples of what each list matches.
#[derive(Clone, Copy, Debug, PartialEq, Eq, EnumString)]
#[strum(serialize_all = "kebab-case")]
pub(super) enum PhraseList {
    // Errors after which the call may have succeeded unseen.
    /// "timed out"
    Timeout,
    /// The noun "timeout" as almost the whole message: "Operation timeout"
    BareTimeout,
    /// The noun "timeout" anywhere in a text
    TimeoutWord,
    #[strum(serialize = "wait")]
    GaveUpWaiting,
    /// "reset by peer"
    Disconnect,
    /// "operation was aborted"
    Aborted,
    /// "fetch failed"
    Network,
    /// Something that can break: "socket", "pipe"
    Channel,
    /// What happens to a `Channel`: "reset", "lost"
    Break,
    /// A number that is clearly a status: "HTTP 503"
    Status,
    /// A number that may be a status: "502"
    StatusNumber,
    ServerError,
    GatewayTimeout,
    Killed,
    /// "outcome is unknown"
    UnknownOutcome,
    /// A weaker sign of an unknown outcome: "outcome of the payment is uncertain"
    Uncertainty,
    /// "may have", which counts before a `Participle`
    Possibility,
    /// A word between a `Possibility` and its `Participle`: "already"
    Adverb,
    /// "been", "created"
    Participle,
    /// "output validation error"
    InvalidOutput,

    // Wrappers that hide the cause of an error.
    /// "Error executing tool"
    #[strum(serialize = "bare-wrapper")]
    GenericError,
    /// `Error POSTing to endpoint`
    #[strum(serialize = "body-wrapper")]
    HttpBodyPrefix,
    /// A cause before an empty message: `PermissionError`
    SpecificCause,
    /// Words before an empty message that give no cause: "Please try again"
    Vague,
    /// A cause in a whole message, even beside a word of failure: "syntax error"
    StatedCause,
    /// Words that give no cause in a whole message: "See the logs"
    NoCause,
    /// "after 5 attempts"
    SeveralAttempts,
    /// "attempts left"
    AllowedAttempts,
    /// "after", which overrules `AllowedAttempts` in its clause
    UsedAttempts,
    /// "invalid response from the upstream server"
    BadResponse,
    /// "Unexpected end of JSON input"
    DecoderError,
    /// A sign that a `DecoderError` is about the call itself: "in the argument"
    OwnInput,
    /// What a validator says about a field: "Expected string"
    FieldComplaint,
    /// The last part of a dotted name that is no field: "json"
    NameEnding,
    /// A first part of a field's path that stands for all the arguments: "params"
    RequestRoot,

    // Words that only resemble a failure.
    /// "timeout set"
    Setting,
    /// "line 502"
    Position,
    /// "no error"
    #[strum(serialize = "denial")]
    NegatedError,

    // Words that show the outcome of a result that is not marked as an error.
    /// "Error", "Traceback"
    ErrorOpening,
    /// "Successfully", "Done"
    Confirmation,
    /// "not", "nothing"
    Negation,
    /// "still processing"
    Running,
    /// "Process is running"
    RunningProcess,

    // Errors that say that the call has failed, and words that show at which step.
    ConnectTimeout,
    /// "connection refused"
    NotConnected,
    RateLimit,
    /// "command not found"
    NotStarted,
    /// "invalid", "not found"
    Refusal,
    /// "parameter", "field"
    #[strum(serialize = "input")]
    ParameterWord,
    /// A sign that the failure came after the work, as "response" is in "invalid response"
    LateFailure,
    /// "could not", "failed to"
    #[strum(serialize = "attempt")]
    FailedTo,
    /// A verb for the tool's main request, as "connect" is in "could not connect"
    #[strum(serialize = "own-step")]
    MainRequestVerb,
    /// "after charging"
    #[strum(serialize = "sequence")]
    AfterEarlierStep,
    /// The harness did not run the call: "The user doesn't want to proceed"
    NotRun,

    // Responses to a repeated request.
    InProgress,
    /// "already processed or in progress"
    EitherState,
    /// A weaker sign than `InProgress`: "try again later"
    #[strum(serialize = "unfinished")]
    MaybeInProgress,
    /// "already processed"
    Completed,
    /// "order already exists"
    #[strum(serialize = "settled")]
    FinalConflict,

    // The names and values of JSON members.
    ErrorMember,
    /// The name `is_error`
    FailureFlag,
    RunningFlag,
    /// The name `ok`
    SuccessFlag,
    ExitCodeMember,
    StatusMember,
    /// A status such as "killed"
    FailedState,
    /// A status such as "indeterminate"
    UnknownState,
    /// The name `code` or `cause`
    ErrorDetail,
    MessageMember,
    /// The name `response` or `error_type`
    ExceptionMember,
    TypeMember,
    /// The name `request_id` or `timestamp`
    BookkeepingMember,
}

/// A text, and the phrases in it.
#[derive(Debug)]
pub(super) struct PhraseMatches {
    pub(super) words: Vec<Word>,
    /// The list and the word positions of each phrase, in the order of the text.
    occurrences: Vec<(PhraseList, Range<usize>)>,
}

impl PhraseMatches {
    pub(super) fn new(text: &str) -> Self {
        use PhraseList::{BareTimeout, ErrorOpening, FailedState, Timeout, TimeoutWord};

        let words = split_words(text);
        let mut occurrences = Vec::new();
        for (start, word) in words.iter().enumerate() {
            let candidates = INDEX.by_first_word.get(word.text.as_str()).into_iter().flatten().chain(&INDEX.others);
            occurrences.extend(candidates.filter_map(|phrase| Some((phrase.list, phrase.find_at(&words, start)?))));
        }

        let mut matches = Self { words, occurrences };
        // The more specific phrase wins. "No error" overrides "error", "connect timeout" overrides "timeout", and
        // "line 502" overrides "502".
        let failures = [Timeout, BareTimeout, TimeoutWord, ErrorOpening, FailedState];
        matches.drop_weaker_overlaps(PhraseList::NegatedError, &failures);
        matches.drop_weaker_overlaps(PhraseList::ConnectTimeout, &[Timeout, BareTimeout, TimeoutWord]);
        matches.drop_weaker_overlaps(PhraseList::Position, &[PhraseList::StatusNumber]);
        matches
    }

    /// Drops the phrases of the `weaker` lists that share a word with a phrase of the `stronger` list.
    pub(super) fn drop_weaker_overlaps(&mut self, stronger: PhraseList, weaker: &[PhraseList]) {
        if self.has(stronger) {
            let taken: HashSet<usize> = self.word_ranges(stronger).flatten().collect();
            self.occurrences.retain(|(list, at)| {
                let is_overruled = weaker.contains(list) && at.clone().any(|word| taken.contains(&word));
                !is_overruled
            });
        }
    }

    pub(super) fn has(&self, list: PhraseList) -> bool {
        self.word_ranges(list).next().is_some()
    }

    /// The word positions of each phrase of a list.
    pub(super) fn word_ranges(&self, list: PhraseList) -> impl Iterator<Item = Range<usize>> {
        self.occurrences.iter().filter(move |(its_list, _)| *its_list == list).map(|(_, at)| at.clone())
    }

    /// The clause in which each phrase of a list starts.
    pub(super) fn clauses(&self, list: PhraseList) -> impl Iterator<Item = usize> {
        self.word_ranges(list).map(|at| self.words[at.start].clause)
    }

    /// Whether one clause has a phrase of each list.
    pub(super) fn has_both_in_one_clause(&self, first: PhraseList, second: PhraseList) -> bool {
        let clauses: HashSet<usize> = self.clauses(first).collect();
        self.clauses(second).any(|clause| clauses.contains(&clause))
    }

    /// Whether the text counts attempts that were made, unlike "2 attempts left" and "5 attempts per minute".
    pub(super) fn counts_attempts_made(&self) -> bool {
        // "After 3 attempts per host" were made, and so were "3 attempts: remaining slots are reserved".
        let used: HashSet<usize> = self.clauses(PhraseList::UsedAttempts).collect();
        let is_allowance = |at: &Range<usize>| {
            let clause = self.words[at.start].clause;
            clause == self.words[at.end - 1].clause && !used.contains(&clause)
        };
        let allowed: HashSet<usize> =
            self.word_ranges(PhraseList::AllowedAttempts).filter(is_allowance).flatten().collect();
        self.word_ranges(PhraseList::SeveralAttempts).any(|mut at| !at.any(|word| allowed.contains(&word)))
    }

    pub(super) fn starts_clause(&self, word: usize) -> bool {
        is_clause_boundary(&self.words, word)
    }

    /// The HTTP error statuses that the text names.
    pub(super) fn explicit_error_statuses(&self) -> impl Iterator<Item = u16> {
        self.word_ranges(PhraseList::Status)
            .filter_map(|at| self.words[at].iter().find_map(|word| error_status(&word.text)))
    }
}

/// A line of the data file.
#[derive(Debug)]
pub(super) struct Phrase {
    pub(super) list: PhraseList,
    patterns: Vec<&'static str>,
    opens_clause: bool,
    end: PhraseEnd,
}

/// Where a match of a phrase must end.
#[derive(Clone, Copy, Debug)]
enum PhraseEnd {
    Anywhere,
    EndOfClause,
    EndOfText,
}

impl Phrase {
    fn parse(list: PhraseList, text: &'static str) -> Self {
        let end = if text.ends_with("$$") {
            PhraseEnd::EndOfText
        } else if text.ends_with('$') {
            PhraseEnd::EndOfClause
        } else {
            PhraseEnd::Anywhere
        };
        let patterns = text.trim_matches(['^', '$']).split(' ').collect();
        Self { list, patterns, opens_clause: text.starts_with('^'), end }
    }

    /// The words of the shortest match that begins at `start`.
    pub(super) fn find_at(&self, words: &[Word], start: usize) -> Option<Range<usize>> {
        if self.opens_clause && !is_clause_boundary(words, start) {
            return None;
        }
        let end = self.match_end(&self.patterns, words, start)?;
        Some(start..end)
    }

    /// Matches the remaining `patterns` from the word `at` on, and returns the position after the match.
    fn match_end(&self, patterns: &[&str], words: &[Word], at: usize) -> Option<usize> {
        let Some((&pattern, rest)) = patterns.split_first() else {
            let may_end_here = match self.end {
                PhraseEnd::Anywhere => true,
                PhraseEnd::EndOfClause => is_clause_boundary(words, at),
                PhraseEnd::EndOfText => at == words.len(),
            };
            return may_end_here.then_some(at);
        };

        // A gap skips as few words as it can, and stays within its clause.
        if pattern == ".." {
            let mut starts = (at..=at + GAP_MAX).take_while(|next| !is_clause_boundary(words, *next));
            return starts.find_map(|next| self.match_end(rest, words, next));
        }
        if fits(pattern, &words.get(at)?.text) { self.match_end(rest, words, at + 1) } else { None }
    }
}

/// Each phrase with its example. The data file has headings such as `[timeout]`, and lines of `phrase | example`.
pub(super) fn entries() -> impl Iterator<Item = (Phrase, &'static str)> {
    let mut list = None;
    DATA.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#')).filter_map(move |line| {
        if let Some(name) = line.strip_prefix('[') {
            list = Some(name.trim_end_matches(']').parse().expect("each section is a `PhraseList`"));
            return None;
        }
        let (phrase, example) = line.split_once(" | ").expect("each phrase has an example");
        Some((Phrase::parse(list.expect("each phrase is in a section"), phrase.trim()), example))
    })
}

/// A fast test for lower-case text that may contain a phrase of some lists. It looks for the letters of each of the
/// phrase's words anywhere, so it accepts more than [`PhraseMatches`] finds.
///
/// One pattern for whole phrases would be slow, because its automaton needs a state for each set of begun phrases.
pub(super) struct Prefilter {
    words: RegexSet,
    /// The indices of each phrase's words.
    phrases: Vec<Vec<usize>>,
}

impl Prefilter {
    pub(super) fn new(lists: impl IntoIterator<Item = PhraseList>) -> Self {
        let lists: Vec<PhraseList> = lists.into_iter().collect();
        let letters = |pattern: &&'static str| match *pattern {
            "4xx" => Some("4[0-9][0-9]"),
            "5xx" => Some("5[0-9][0-9]"),
            // Gaps and counts have no letters of their own, and a word such as "of" rules out little.
            word => Some(word.trim_matches('*')).filter(|letters| letters.len() > 2),
        };
        let phrases = entries().map(|(phrase, _)| phrase).filter(|phrase| lists.contains(&phrase.list));
        let phrases: Vec<Vec<&str>> =
            phrases.map(|phrase| phrase.patterns.iter().filter_map(letters).collect()).collect();

        let mut words = phrases.concat();
        words.sort_unstable();
        words.dedup();
        let index_of = |word: &&str| words.partition_point(|other| other < word);
        Self {
            phrases: phrases.iter().map(|phrase| phrase.iter().map(index_of).collect()).collect(),
            words: RegexSet::new(&words).expect("the words of a phrase are letters and digits"),
        }
    }

    pub(super) fn is_match(&self, text: &str) -> bool {
        let found = self.words.matches(text);
        found.matched_any() && self.phrases.iter().any(|phrase| phrase.iter().all(|word| found.matched(*word)))
    }
}

#[derive(Default)]
struct Index {
    by_first_word: HashMap<&'static str, Vec<Phrase>>,
    /// The phrases that start with a wildcard, a status or a count.
    others: Vec<Phrase>,
}

static INDEX: LazyLock<Index> = LazyLock::new(|| {
    let mut index = Index::default();
    for (phrase, _) in entries() {
        match phrase.patterns[0] {
            first if first.contains(['*', '+']) || first.ends_with("xx") => index.others.push(phrase),
            first => index.by_first_word.entry(first).or_default().push(phrase),
        }
    }
    index
});

#[derive(Debug)]
pub(super) struct Word {
    pub(super) text: String,
    pub(super) clause: usize,
}

pub(super) fn split_words(text: &str) -> Vec<Word> {
    let clauses = text.split(CLAUSE_ENDS).enumerate();
    clauses.flat_map(|(clause, text)| words::split(text).into_iter().map(move |text| Word { text, clause })).collect()
}

/// Whether a clause starts or ends before this word.
fn is_clause_boundary(words: &[Word], at: usize) -> bool {
    at == 0 || words.get(at).is_none_or(|word| word.clause != words[at - 1].clause)
}

fn fits(pattern: &str, word: &str) -> bool {
    match pattern.as_bytes() {
        [b'*', ..] => word.ends_with(&pattern[1..]),
        [.., b'*'] => word.starts_with(&pattern[..pattern.len() - 1]),
        b"4xx" | b"5xx" => word.starts_with(&pattern[..1]) && error_status(word).is_some(),
        b"1+" => matches!(word, "1" | "one") || is_count_above_one(word),
        b"2+" => is_count_above_one(word),
        _ => word == pattern,
    }
}

/// A number from 400 up is taken for a status or a port.
fn is_count_above_one(word: &str) -> bool {
    matches!(word.parse(), Ok(2..400_u16))
        || words::list_contains("two three four five six seven eight nine ten several multiple", word)
}

/// Parses an HTTP error status. The range ends at Cloudflare's 530, so that an SMTP refusal such as 550 does not count.
pub(super) fn error_status(word: &str) -> Option<u16> {
    word.parse().ok().filter(|status| (400..=530).contains(status))
}
