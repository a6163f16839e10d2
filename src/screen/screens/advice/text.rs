//! The advice as plain text, which a workshop's player can copy in the browser.

use retryscope_core::internal::advise::answer_text_in;
use retryscope_core::internal::recipe;

use super::state::AdviceState;

/// The verdict, the changes, the checklist and the answers, in the words of the `advise` command. `None` until the
/// search has ended.
pub(crate) fn clipboard_text(state: &AdviceState) -> Option<String> {
    let advice = state.completed_spec_advice()?;
    let spec = state.spec();

    let mut verdict = advice.verdict_lines();
    // The setup goes between the verdict's headline and its details.
    verdict.insert(1, format!("Setup: {}.", spec.describe_setup()));
    let mut checklist = vec!["Checklist:".to_owned()];
    checklist.extend(advice.precautions().iter().map(|item| format!("[ ] {item}")));
    let answers = state.questions.iter().map(|question| {
        // The questions are written about a charge. `substitute_nouns` puts in the effect of the user's task, such as
        // an email.
        let question_text = spec.base_scenario().task.effect().substitute_nouns(&question.ask);
        format!("{question_text}\n  {}", answer_text_in(question, spec))
    });

    let paragraphs = [verdict, advice.fix_lines("- "), checklist, answers.collect()].map(|lines| lines.join("\n"));
    Some(format!("{}\n\n{}\n", paragraphs.join("\n\n"), recipe::STARTER_HINT))
}
