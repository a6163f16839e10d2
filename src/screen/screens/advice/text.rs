//! The advice as plain text, which a workshop's player can copy in the browser.

use retryscope_core::internal::advise::{all_questions, answer_text_in, is_relevant};
use retryscope_core::internal::recipe;
use retryscope_core::internal::spec::HasSpec as _;

use super::state::AdviceState;

/// The verdict, the changes, the checklist and the answers, in the words of the `advise` command. `None` until the
/// search has ended.
///
/// The text is about the user's own answers, even after the fix has been applied to them. It mentions no scenario file,
/// because a seat cannot save one.
pub(crate) fn clipboard_text(state: &AdviceState) -> Option<String> {
    let advice = state.advice_for_real_client()?;
    let spec = advice.spec();

    let mut verdict = advice.verdict_lines();
    let hint_for_scenario_file = advice.simulate_example_failure().and_then(|failure| failure.hint());
    verdict.retain(|line| Some(line) != hint_for_scenario_file.as_ref());
    // The setup goes between the verdict's headline and its details.
    verdict.insert(1, format!("Setup: {}.", spec.describe_setup()));
    let mut checklist = vec!["Checklist:".to_owned()];
    checklist.extend(advice.client_precautions().iter().map(|item| format!("[ ] {item}")));
    let answers = all_questions().into_iter().filter(|question| is_relevant(question, spec)).map(|question| {
        let question_text = spec.base_scenario().task.effect().substitute_nouns(&question.ask);
        format!("{question_text}\n  {}", answer_text_in(&question, spec))
    });

    let paragraphs = [verdict, advice.fix_lines("- "), checklist, answers.collect()].map(|lines| lines.join("\n"));
    Some(format!("{}\n\n{}\n", paragraphs.join("\n\n"), recipe::STARTER_HINT))
}
