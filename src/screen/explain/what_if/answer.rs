//! The answers of the "What if" screen: how each changed run ends, in words that a speaker can read aloud.
//!
//! Each answer has a *phrase* for its row of the list, and a *headline* for when it is selected:
//!
//! | Phrase | Headline |
//! |---|---|
//! | 2 charges | If the agent restarts, there are 2 charges instead of 1. |
//! | 1 charge too many | If the customer buys it again, 2 operations end with 3 charges. |
//! | asks a person | If we never retry, the agent reports "unknown", with 1 charge. |
//!
//! Both come in several lengths, and the screen shows the first that fits. A question may have no changed run,
//! as when the original run already has a restart.

use retryscope_core::judgement::caveat::{self, Caveat};
use retryscope_core::model::text::capital;
use retryscope_core::model::{Effect, Scenario};
use retryscope_core::trace::{OutcomeKind, Report, Tally, Trace, names};
use retryscope_core::what_if::{NoRunReason, WhatIfQuestion};

use super::facts::RunFacts;
use crate::explain::wording;

/// The phrase of a question's row, longest first.
pub(crate) fn phrases(answer: Result<&RunEnding, NoRunReason>, effect: &Effect) -> Vec<String> {
    match answer {
        Ok(ending) => {
            // If one operation has a duplicate and another has no effect, name both: "1 charge too many, 1 missing".
            let has_run_ended = true;
            let uneven = wording::uneven_counts(effect, &ending.counts, has_run_ended);
            uneven.unwrap_or_else(|| ending.phrases(effect).into())
        }
        Err(reason) => phrases_without_run(reason).map(str::to_owned).into(),
    }
}

const fn phrases_without_run(reason: NoRunReason) -> [&'static str; 2] {
    match reason {
        NoRunReason::AlreadyTrue => ["already true"; 2],
        NoRunReason::NoRetryToReword => ["no retry to reword", "no retry"],
        NoRunReason::NoStoredKeys => ["no key is stored", "no keys"],
        // The strategy does not say whether its key is pinned or hashed, and the answer depends on that.
        NoRunReason::KeyUnknownAfterRewording => ["depends on the key", "it depends"],
        // An example of a contradiction is a lookup by key in a service that ignores keys.
        NoRunReason::TooLarge | NoRunReason::Contradiction => ["cannot be shown", "not shown"],
    }
}

/// The headline for a question about `run`, longest first.
pub(crate) fn headlines(question: WhatIfQuestion, run: &Trace, answer: Result<&RunEnding, NoRunReason>) -> Vec<String> {
    let task = &run.scenario().task;
    let results = match answer {
        Ok(ending) => {
            let before = RunEnding::of(run);
            let luck = if ending.is_lucky { ", but only by luck" } else { "" };
            ending.clauses(&before, task.effect()).iter().map(|clause| format!("{clause}{luck}")).collect()
        }
        Err(NoRunReason::AlreadyTrue | NoRunReason::NoRetryToReword | NoRunReason::NoStoredKeys) => {
            vec!["nothing changes".to_owned()]
        }
        Err(NoRunReason::KeyUnknownAfterRewording) => vec!["the outcome depends on the key".to_owned()],
        Err(NoRunReason::TooLarge | NoRunReason::Contradiction) => vec!["the run cannot be shown".to_owned()],
    };

    // The question has a long and a short form too. If no combination fits, the headline leaves the question out.
    let with_question =
        results.iter().flat_map(|result| question.clauses(task).map(|premise| format!("If {premise}, {result}.")));
    let without_question = results.iter().map(|result| format!("{}.", capital(result)));
    with_question.chain(without_question).collect()
}

/// The end of a run, as far as an answer states it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RunEnding {
    /// The number of effects of each operation.
    counts: Vec<u32>,
    /// The report of each agent that did not report "completed", such as `unknown`.
    unsuccessful_reports: Vec<&'static str>,
    has_several_agents: bool,
    /// The worst outcome of any agent.
    pub(crate) kind: OutcomeKind,
    /// The reason why an outcome that looks right or honest is not final.
    pub(crate) caveat: Option<Caveat>,
    /// Whether the run is right only because of its fault's details, as when a longer timeout outlasts this delay. The
    /// phrase and the headline must say so, or the audience would take the change for a fix. The verdict stays.
    pub(crate) is_lucky: bool,
}

impl RunEnding {
    pub(crate) fn new(scenario: &Scenario, tally: &Tally, kind: OutcomeKind, caveat: Option<Caveat>) -> Self {
        let reports = tally.reports_per_agent(scenario);
        let others = reports.iter().filter(|report| **report != Some(Report::Completed));
        Self {
            counts: tally.charged_each(scenario),
            unsuccessful_reports: others.map(|report| report.map_or("nothing", names::status_word)).collect(),
            has_several_agents: reports.len() > 1,
            kind,
            caveat,
            is_lucky: false,
        }
    }

    /// This ending of the `changed` run, as the answer to a question about the `original` run.
    pub(crate) fn answering(self, question: WhatIfQuestion, original: &Trace, changed: &Trace) -> Self {
        let is_right = self.kind == OutcomeKind::Right && self.caveat.is_none();
        let depends_on_fault = || match question {
            WhatIfQuestion::LongerTimeout => !original.worst().is_honest(),
            WhatIfQuestion::LostRequest => RunFacts { trace: changed }.harmful_look_alike().is_some(),
            _ => false,
        };
        Self { is_lucky: is_right && depends_on_fault(), ..self }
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

    /// Whether the run is a false success although each operation has one effect.
    fn is_unintended_success(&self) -> bool {
        self.kind == OutcomeKind::FalseSuccess && self.duplicates() == 0 && self.missing() == 0
    }

    /// The phrase, and a form of at most 10 columns for when the screen is narrow or the effect's name is long.
    fn phrases(&self, effect: &Effect) -> [String; 2] {
        if let Some(caveat) = self.caveat {
            let phrases = match caveat {
                Caveat::LateRequest(_) => ["not final yet", "not final"],
                Caveat::OtherArguments(_) => ["not as intended", "unintended"],
                Caveat::CircumstanceNotSimulated => ["not fully shown", "incomplete"],
            };
            return phrases.map(str::to_owned);
        }

        let is_single_operation = self.counts.len() == 1;
        let total = self.total();
        if is_single_operation && total > 1 {
            let times = if total == 2 { "twice".to_owned() } else { format!("{total} times") };
            return [effect.counted(total), times];
        }
        let duplicates = self.duplicates();
        if duplicates > 0 {
            return [format!("{} too many", effect.counted(duplicates)), format!("{duplicates} too many")];
        }

        match self.kind {
            OutcomeKind::Right if self.is_lucky => {
                let count = if is_single_operation { effect.counted(1) } else { "1 each".to_owned() };
                [format!("{count}, by luck"), "by luck".to_owned()]
            }
            OutcomeKind::Right if is_single_operation => [effect.counted(1), "once".to_owned()],
            OutcomeKind::Right => [format!("{} each", effect.counted(1)), "once each".to_owned()],
            OutcomeKind::HonestUnknown => ["asks a person", "unknown"].map(str::to_owned),
            OutcomeKind::FalseFailure => ["a false failure", "misreports"].map(str::to_owned),
            OutcomeKind::HonestFailure => ["an honest failure", "it fails"].map(str::to_owned),
            OutcomeKind::FalseSuccess if self.is_unintended_success() => {
                ["not as intended", "unintended"].map(str::to_owned)
            }
            // Duplicates were handled above, which leaves a false success without an effect.
            OutcomeKind::FalseSuccess | OutcomeKind::LoudDuplicate | OutcomeKind::QuietDuplicate => {
                let missing = self.missing();
                [format!("{} missing", effect.counted(missing)), format!("{missing} missing")]
            }
        }
    }

    /// The clause that follows the question in the headline, longest first. `before` is the original run's ending.
    fn clauses(&self, before: &Self, effect: &Effect) -> Vec<String> {
        if let Some(caveat) = self.caveat {
            return vec![match caveat {
                Caveat::LateRequest(_) => "the outcome is not final".to_owned(),
                Caveat::OtherArguments(_) => format!("the {} is not the intended one", effect.noun),
                Caveat::CircumstanceNotSimulated => "the run cannot be shown in full".to_owned(),
            }];
        }

        if self.is_unintended_success() {
            let short = format!("the {} is not the intended one", effect.noun);
            return vec![format!("{short}, but is reported as completed"), short];
        }
        // A total would hide both errors: 2 and 0 charges would read "2 operations end with 2 charges".
        if self.duplicates() > 0 && self.missing() > 0 {
            let there_are = if self.duplicates() == 1 { "there is" } else { "there are" };
            let extra = effect.counted(self.duplicates());
            return vec![format!("{there_are} {extra} too many, and {} missing", self.missing())];
        }

        match self.unsuccessful_reports.first() {
            Some(report) => self.clauses_about_report(report, before, effect),
            None => self.clauses_about_count(before, effect),
        }
    }

    /// Such as `the agent reports "unknown", with 1 charge`. That charge may land after the report.
    fn clauses_about_report(&self, report: &str, before: &Self, effect: &Effect) -> Vec<String> {
        let agent = if self.has_several_agents { "an agent" } else { "the agent" };
        let reports = if self.is_unchanged_from(before) { "still reports" } else { "reports" };
        let short = format!("{agent} {reports} \"{report}\"");

        let count = effect.counted(self.total());
        let operations = self.counts.len();
        let long = if self.total() == 0 {
            format!("{short}, and there is {count}")
        } else if operations == 1 {
            format!("{short}, with {count}")
        } else {
            format!("{short}, and {operations} operations end with {count}")
        };
        vec![long, short]
    }

    /// The clauses for a run in which every agent reports "completed". The table counts each operation's effects.
    ///
    /// | Before | After | Longest clause |
    /// |---|---|---|
    /// | Any | 1 and 0 | `1 of the 2 operations has no charge` |
    /// | Any | 2 and 1 | `2 operations end with 3 charges` |
    /// | 2, reported "completed" | 2 | `there are still 2 charges` |
    /// | 1 | 2 | `there are 2 charges instead of 1` |
    /// | 1, reported "unknown" | 1 | `the agent reports "completed", and there is 1 charge` |
    fn clauses_about_count(&self, before: &Self, effect: &Effect) -> Vec<String> {
        let operations = self.counts.len();
        // A total would hide an operation without an effect.
        if operations > 1 && self.missing() > 0 {
            let verb = if self.missing() == 1 { "has" } else { "have" };
            return vec![format!("{} of the {operations} operations {verb} no {}", self.missing(), effect.noun)];
        }

        let count = effect.counted(self.total());
        let there_are = if self.total() > 1 { "there are" } else { "there is" };
        let short = format!("{there_are} {count}");
        let long = if operations != 1 {
            format!("{operations} operations end with {count}")
        } else if self.is_unchanged_from(before) && self.total() > 0 {
            format!("{there_are} still {count}")
        } else if let [total_before] = before.counts[..]
            && total_before != self.total()
        {
            format!("{short} instead of {total_before}")
        } else {
            let agents_report = if self.has_several_agents { "the agents report" } else { "the agent reports" };
            format!("{agents_report} \"completed\", and {short}")
        };
        vec![long, short]
    }

    /// Whether the headline can say "still": the original run ended in the same way, and without a caveat.
    fn is_unchanged_from(&self, before: &Self) -> bool {
        before.caveat.is_none()
            && self.counts == before.counts
            && self.kind == before.kind
            && self.unsuccessful_reports.first() == before.unsuccessful_reports.first()
    }
}
