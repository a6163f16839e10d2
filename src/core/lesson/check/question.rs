//! Validates a question and resolves its answer page.

use super::Resolver;
use super::stop::StoppingPage;
use crate::lesson::BeatStaging;
use crate::lesson::form::{Question, ScreenName};
use crate::lesson::{Choice, ResolvedQuestion, limits};
use crate::model::Time;
use crate::model::number::counted;
use crate::model::spec::RunSpec;

const OPTIONS: std::ops::RangeInclusive<usize> = 2..=4;

impl Resolver {
    /// The checks that do not need the question's run.
    pub(super) fn check_question(&mut self, path: &str, question: &Question) {
        self.check_text(format!("{path}.ask"), &question.ask, limits::ASK);
        match &question.reveal.say {
            Some(say) => self.check_narration(&format!("{path}.reveal"), say, limits::SAY),
            None if question.reveal.headline.is_some() => {}
            None => self.error(format!("{path}.reveal.say"), "missing field; a page needs a headline or a sentence"),
        }
        let options = &question.options;
        let at = format!("{path}.options");
        if !OPTIONS.contains(&options.len()) {
            self.error(at.clone(), format!("found {}, allowed: 2 to 4 options", counted(options.len(), "option")));
        }
        match options.iter().filter(|option| option.right).count() {
            1 => {}
            0 => self.error(at.clone(), "found no right answer, allowed: one option with \"right\": true"),
            n => self.error(at.clone(), format!("found {n} right answers, allowed: one")),
        }
        for (n, option) in options.iter().enumerate().take(*OPTIONS.end()) {
            self.check_text(format!("{at}[{n}].text"), &option.text, limits::OPTION);
            self.check_text(format!("{at}[{n}].why"), &option.why, limits::WHY);
            if let Some(first) = options[..n].iter().position(|other| same_text(other, option)) {
                let message = format!("found a duplicate of option {}, allowed: distinct options", first + 1);
                self.error(format!("{at}[{n}].text"), message);
            }
        }
    }

    /// Resolves the answer page, which a file calls `reveal`. It continues the question's run, at index `run` of
    /// `self.runs`, unless it states its own.
    pub(super) fn reveal(
        &mut self,
        path: &str,
        question: Question,
        run: usize,
        asked_at: Option<Time>,
        staging: &mut BeatStaging,
    ) -> Option<ResolvedQuestion> {
        let path = format!("{path}.question.reveal");
        let own = question.reveal.run.as_ref().map(|file| self.stated_run(&path, file));
        staging.answer_run = own.map(|own| self.runs[own].0.clone());
        self.check_versus_run(&path, question.reveal.versus.as_ref(), own.unwrap_or(run));
        let reveal_at = self.instant(format!("{path}.at"), question.reveal.at, own.unwrap_or(run))?;
        // A reveal with its own run restarts the clock.
        if own.is_none()
            && let Some(asked_at) = asked_at
            && reveal_at < asked_at
        {
            let message = format!("found {reveal_at}, allowed: not before the question, which is at {asked_at}");
            self.error(format!("{path}.at"), message);
        }
        let page =
            StoppingPage { screen: ScreenName::Run, staging: &staging.answer, run: own.unwrap_or(run), end: reveal_at };
        staging.answer.stop = self.stop(&path, question.reveal.stop.as_ref(), page);
        Some(ResolvedQuestion {
            right: question.options.iter().position(|option| option.right)?,
            ask: question.ask,
            options: question.options,
            reveal_run: staging.answer_run.as_ref().map(RunSpec::to_scenario),
            reveal_at,
            reveal_say: question.reveal.say.unwrap_or_default(),
        })
    }
}

fn same_text(one: &Choice, other: &Choice) -> bool {
    let words = |choice: &Choice| choice.text.split_whitespace().collect::<Vec<_>>().join(" ").to_lowercase();
    words(one) == words(other)
}
