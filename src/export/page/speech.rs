//! A paragraph that helps to read the stage on a lesson page of the HTML export.
//!
//! It usually repeats the model's words, because a narrow stage shortens them, and a screen reader cannot read the
//! picture. For example:
//!
//! ```text
//! Model: description: "March invoice", then description: "Invoice for March"
//! ```

use retryscope_core::lesson::{Chat, Pane};
use retryscope_core::model::Text;
use retryscope_core::model::text::fit;
use retryscope_core::trace::steps::StepKind;
use retryscope_core::trace::{Snapshot, steps as harness_steps};
use retryscope_screen::app::App;

use crate::export::markup::{Element, element};

const ARGUMENT_COLUMNS_MAX: usize = 60;

/// The paragraph for the open page. A page has only one, so the first row that applies wins:
///
/// | The stage shows | The paragraph |
/// |---|---|
/// | A chat between the user and the agent | Repeats the chat |
/// | The model's calls | Repeats those calls |
pub(super) fn paragraph(app: &App) -> Option<Element> {
    // A slide has no stage.
    if app.slide().is_some() {
        return None;
    }

    let staging = app.lesson_state().staging();
    if let Some(Chat { user, agent, .. }) = &staging.chat {
        // The chat is the whole picture, so only screen readers need it again. `unseen` hides it from everyone else.
        return Some(element("p").class("unseen").text(format!("User: {user} Agent: {agent}")));
    }

    let calls = model_calls(app);
    if calls.is_empty() || staging.hide.contains(&Pane::Agent) {
        return None;
    }

    // A key is pinned to the operation ID, so show that all the wordings have the same ID.
    let has_pinned_key = app.trace().spec().key_source().pin_options().is_some();
    let operation_id = &app.trace().scenario().task.id;
    let speaker = if has_pinned_key { format!("Model, for {operation_id}: ") } else { "Model: ".to_owned() };
    Some(element("p").class("model").child(element("b").text(speaker)).text(calls.join(", then ")))
}

/// The model's words so far. A lesson can script them for each attempt, and otherwise they come from the run.
fn model_calls(app: &App) -> Vec<String> {
    let scripted_calls = &app.lesson_state().staging().model;
    if scripted_calls.is_empty() {
        return reworded_arguments(app);
    }
    let attempts_so_far = Snapshot::at(app.trace(), app.clock_time()).attempts().len();
    scripted_calls.iter().take(attempts_so_far).map(ToString::to_string).collect()
}

/// Each wording so far of the first argument that the model rewords, such as `description: "March invoice"`.
fn reworded_arguments(app: &App) -> Vec<String> {
    let run = app.trace();
    let Some(name) = run.spec().rewording().and_then(|rewording| rewording.retry_arguments().keys().next()) else {
        return Vec::new();
    };

    // The harness logs the step `Called` whenever the model calls the tool.
    let steps_so_far = harness_steps::all(run).iter().take_while(|step| step.at <= app.clock_time());
    let mut values: Vec<_> = steps_so_far
        .filter_map(|step| match step.kind {
            StepKind::Called(args) => run.args(args).map().get(name),
            _ => None,
        })
        .collect();
    // A retry in the same words adds nothing.
    values.dedup();
    values.iter().map(|value| fit(&Text::new(&format!("{name}: {value}")), ARGUMENT_COLUMNS_MAX, "…")).collect()
}
