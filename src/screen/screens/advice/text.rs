//! The advice as plain text, for a seat's clipboard.

use retryscope_core::internal::advise::answer_text_in;
use retryscope_core::internal::recipe;

use super::state::AdviceState;

/// The verdict, the changes, the checklist and the answers, in the words of `advise`. `None` until the search has
/// ended.
pub(crate) fn of(advising: &AdviceState) -> Option<String> {
    let advice = advising.about_answers(advising.completed_advice()?);
    let spec = advising.spec();

    let mut verdict = advice.verdict_lines();
    verdict.insert(1, format!("Setup: {}.", spec.setup()));
    let mut checklist = vec!["Checklist:".to_owned()];
    checklist.extend(advice.precautions().iter().map(|item| format!("[ ] {item}")));
    let answers = advising.questions.iter().map(|question| {
        format!("{}\n  {}", spec.plain().task.effect().reword(&question.ask), answer_text_in(question, spec))
    });

    let paragraphs = [verdict, advice.fix_lines("- "), checklist, answers.collect()].map(|lines| lines.join("\n"));
    Some(format!("{}\n\n{}\n", paragraphs.join("\n\n"), recipe::NEXT_STEP))
}
