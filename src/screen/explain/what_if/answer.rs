//! The answers of the What if screen: how each changed run ends, in words that a speaker can read aloud.
//!
//! Each answer has a *phrase* for its row of the list, and a *headline* for when it is selected:
//!
//! | Phrase | Headline |
//! |---|---|
//! | 2 charges | If the agent restarts, there are 2 charges instead of 1. |
//! | 1 charge too many | If the customer buys it again, 2 operations end with 3 charges. |
//! | asks a person | If we never retry, the agent reports "unknown" after 1 charge. |

use retryscope_core::internal::caveat::{self, Caveat};
use retryscope_core::internal::names;
use retryscope_core::internal::what_if::{Obstacle, Question};
use retryscope_core::model::text::capital;
use retryscope_core::model::{Effect, Scenario};
use retryscope_core::trace::{OutcomeKind, Report, Tally, Trace};

use crate::explain::wording;

/// The end of a run, as far as an answer states it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Ending {
    /// The number of effects of each operation.
    counts: Vec<u32>,
    /// The word for each agent's report, unless that is "completed".
    other_reports: Vec<&'static str>,
    has_several_agents: bool,
    /// The worst outcome of any agent.
    pub(crate) kind: OutcomeKind,
    /// The reason why an outcome that looks right or honest is not final.
    pub(crate) caveat: Option<Caveat>,
}

impl Ending {
    pub(crate) fn new(scenario: &Scenario, tally: &Tally, kind: OutcomeKind, caveat: Option<Caveat>) -> Self {
        let reports = tally.said(scenario);
        let others = reports.iter().filter(|report| **report != Some(Report::Completed));
        Self {
            counts: tally.charged_each(scenario),
            other_reports: others.map(|report| report.map_or("nothing", names::of_report)).collect(),
            has_several_agents: reports.len() > 1,
            kind,
            caveat,
        }
    }

    fn of(run: &Trace) -> Self {
        Self::new(run.scenario(), &run.tally(), run.worst(), caveat::of_run(run))
    }

    fn total(&self) -> u32 {
        self.counts.iter().sum()
    }

    /// The effects beyond the first of each operation.
    fn duplicates(&self) -> u32 {
        self.counts.iter().map(|count| count.saturating_sub(1)).sum()
    }

    /// The operations without an effect.
    fn missing(&self) -> usize {
        self.counts.iter().filter(|count| **count == 0).count()
    }

    /// The phrase, and a form of at most 10 columns for a phone or a long noun.
    fn phrases(&self, effect: &Effect) -> [String; 2] {
        let fixed = |phrases: [&str; 2]| phrases.map(str::to_owned);
        if let Some(caveat) = self.caveat {
            return fixed(match caveat {
                Caveat::LateRequest(_) => ["not final yet", "not final"],
                Caveat::OtherArguments(_) => ["not as intended", "unintended"],
                Caveat::LeftOut => ["not fully shown", "incomplete"],
            });
        }

        let total = self.total();
        let duplicates = self.duplicates();
        let missing = self.missing();
        match (self.kind, self.counts.len()) {
            (_, 1) if total == 2 => [effect.counted(total), "twice".to_owned()],
            (_, 1) if total > 2 => [effect.counted(total), format!("{total} times")],
            _ if duplicates > 0 => {
                [format!("{} too many", effect.counted(duplicates)), format!("{duplicates} too many")]
            }
            (OutcomeKind::Right, 1) => [effect.counted(1), "once".to_owned()],
            (OutcomeKind::Right, _) => [format!("{} each", effect.counted(1)), "once each".to_owned()],
            (OutcomeKind::HonestUnknown, _) => fixed(["asks a person", "unknown"]),
            (OutcomeKind::FalseFailure, _) => fixed(["a false failure", "misreports"]),
            (OutcomeKind::HonestFailure, _) => fixed(["an honest failure", "it fails"]),
            (OutcomeKind::FalseSuccess | OutcomeKind::LoudDuplicate | OutcomeKind::QuietDuplicate, _) => {
                [format!("{} missing", effect.counted(missing)), format!("{missing} missing")]
            }
        }
    }

    /// The clause that follows the question in the headline, longest first.
    fn clauses(&self, before: &Self, effect: &Effect) -> Vec<String> {
        if let Some(caveat) = self.caveat {
            return vec![match caveat {
                Caveat::LateRequest(_) => "the outcome is not final".to_owned(),
                Caveat::OtherArguments(_) => format!("the {} is not the intended one", effect.noun),
                Caveat::LeftOut => "the run cannot be shown in full".to_owned(),
            }];
        }

        if self.duplicates() > 0 && self.missing() > 0 {
            let there_are = if self.duplicates() == 1 { "there is" } else { "there are" };
            let extra = effect.counted(self.duplicates());
            return vec![format!("{there_are} {extra} too many, and {} missing", self.missing())];
        }

        let count = effect.counted(self.total());
        let operations = self.counts.len();
        let is_same = (&self.counts, self.kind, None) == (&before.counts, before.kind, before.caveat)
            && self.other_reports.first() == before.other_reports.first();
        if let Some(report) = self.other_reports.first() {
            let agent = if self.has_several_agents { "an agent" } else { "the agent" };
            let reports = if is_same { "still reports" } else { "reports" };
            let start = format!("{agent} {reports} \"{report}\"");
            let whole = match (self.total(), operations) {
                (0, _) => format!("{start}, and there is {count}"),
                (_, 1) => format!("{start} after {count}"),
                _ => format!("{start}, and {operations} operations end with {count}"),
            };
            return vec![whole, start];
        }

        let there_are = if self.total() > 1 { "there are" } else { "there is" };
        let count_only = format!("{there_are} {count}");
        let whole = match (&before.counts[..], operations) {
            (_, 1) if is_same && self.total() > 0 => format!("{there_are} still {count}"),
            ([earlier], 1) if *earlier != self.total() => format!("{count_only} instead of {earlier}"),
            (_, 1) => format!("the agent reports \"completed\", and {count_only}"),
            // A total would hide an operation without an effect.
            _ if self.missing() > 0 => {
                let verb = if self.missing() == 1 { "has" } else { "have" };
                return vec![format!("{} of the {operations} operations {verb} no {}", self.missing(), effect.noun)];
            }
            _ => format!("{operations} operations end with {count}"),
        };
        vec![whole, count_only]
    }
}

/// The phrase of a question's row, longest first.
pub(crate) fn phrases(answer: Result<&Ending, Obstacle>, effect: &Effect) -> Vec<String> {
    let phrases = match answer {
        Ok(ending) => {
            let is_final = true;
            let uneven = wording::uneven_counts(effect, &ending.counts, is_final);
            return uneven.unwrap_or_else(|| ending.phrases(effect).into());
        }
        Err(Obstacle::AlreadySo) => ["already true"; 2],
        Err(Obstacle::NoStoredKeys) => ["no key is stored", "no keys"],
        Err(Obstacle::UndecidedKey) => ["depends on the key", "it depends"],
        Err(Obstacle::TooLarge | Obstacle::Contradiction) => ["cannot be shown", "not shown"],
    };
    phrases.map(str::to_owned).into()
}

/// The headline for a question about `run`, longest first.
pub(crate) fn headlines(question: Question, run: &Trace, answer: Result<&Ending, Obstacle>) -> Vec<String> {
    let task = &run.scenario().task;
    let results = match answer {
        Ok(ending) => {
            let before = Ending::of(run);
            let luck = if is_luck(question, &before, ending) { ", but only by luck" } else { "" };
            ending.clauses(&before, task.effect()).iter().map(|clause| format!("{clause}{luck}")).collect()
        }
        Err(Obstacle::AlreadySo | Obstacle::NoStoredKeys) => vec!["nothing changes".to_owned()],
        Err(Obstacle::UndecidedKey) => vec!["the outcome depends on the key".to_owned()],
        Err(Obstacle::TooLarge | Obstacle::Contradiction) => vec!["the run cannot be shown".to_owned()],
    };

    let with_each_clause = |result: &String| question.clauses(task).map(|clause| format!("If {clause}, {result}."));
    let alone = results.iter().map(|result| format!("{}.", capital(result)));
    results.iter().flat_map(with_each_clause).chain(alone).collect()
}

/// Whether a wrong run turns right only because of this fault's details, as when a longer timeout happens to outlast
/// this delay. The headline must say so, or the audience would take the change for a fix.
fn is_luck(question: Question, before: &Ending, after: &Ending) -> bool {
    let depends_on_fault = matches!(question, Question::LongerTimeout | Question::LostRequest);
    depends_on_fault && !before.kind.is_honest() && after.kind == OutcomeKind::Right && after.caveat.is_none()
}
