//! The task of a run in a lesson, which may state only how it differs from the lesson's task.
//!
//! If the lesson charges acme for `invoice-7`, then `{"id": "invoice-8"}` is the same charge for another invoice. An
//! edit of the lesson's task thus reaches every run. A task that names its `tool` inherits nothing.

use serde::Deserialize;
use serde_json::Map;

use super::Finding;
use crate::model::by_name::present;
use crate::model::task::{Args, Name};
use crate::model::{Effect, Task};

#[derive(Clone, Debug, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub(super) struct RunTask {
    /// The operation's ID, the same for every attempt. Without `tool`, the default is that of the lesson's task.
    #[serde(default, deserialize_with = "present")]
    id: Option<Name>,
    /// The name of the tool. With it, the task inherits nothing from the lesson's, and needs `id` and `args`.
    #[serde(default, deserialize_with = "present")]
    tool: Option<Name>,
    /// The tool's arguments. Without `tool`, they add to those of the lesson's task, or replace them one by one.
    #[serde(default, deserialize_with = "present")]
    args: Option<Args>,
    /// Vocabulary for the side effect. Without `tool`, the default is that of the lesson's task.
    #[serde(default, deserialize_with = "present")]
    effect: Option<Effect>,
}

impl RunTask {
    /// The whole task. The path of an error is that of a field of the task.
    pub(super) fn complete(self, lesson_task: &Task) -> Result<Task, Finding> {
        let Self { id, tool, args, effect } = self;
        if let Some(tool) = tool {
            let missing = |field| Finding::at_path(field, "missing field; a task with its own tool needs it");
            let id = id.ok_or_else(|| missing("id"))?;
            let args = args.ok_or_else(|| missing("args"))?;
            return Ok(Task { id, tool, args, effect });
        }

        let own_args = args.map_or_else(Map::new, |args| args.map().clone());
        Ok(Task {
            id: id.unwrap_or_else(|| lesson_task.id.clone()),
            tool: lesson_task.tool.clone(),
            args: lesson_task.args.patched(&own_args).map_err(|problem| Finding::at_path("args", problem))?,
            effect: effect.or_else(|| lesson_task.effect.clone()),
        })
    }
}
