//! The Agent pane: attempts, keys and lookups. It shows only what the agent can know, never the ledger.
//!
//! ```text
//!  attempt 1 ◷ timed out 00:30      an entry: an attempt, a lookup or an event such as a crash
//!    key task-42-retry1             its key
//!  backoff until 00:31              the current wait
//!
//!  Outcome: unknown                 the agent's belief
//! ```

mod rows;

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::lines::{LineBuilder, draw_newest, extent, lower};
use super::outcome::reported;
use super::{Scene, write};
use crate::model::{AgentId, ArgsId};
use crate::trace::{Action, ActionSubject};
use crate::tui::theme::StyleRole;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>) {
    if scene.trace.agents().len() > 1 {
        return draw_several(frame, area, scene);
    }
    let history_rows = draw_history(frame, area, scene, AgentId::default());
    if scene.beliefs && history_rows < area.height.into() {
        let last_row = lower(area, usize::from(area.height) - 1);
        write(frame, last_row, &rows::belief(scene, area.width.into()));
    }
}

/// Stacks the agents, each under a heading. If they do not all fit, the last row counts the others.
fn draw_several(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>) {
    let agents = extent(scene.trace.agents().len());
    let all_fit = agents <= area.height;
    let shown = if all_fit { agents } else { area.height.saturating_sub(1) };
    let mut rest = area;
    for (agent, index) in scene.trace.agents().zip(0..shown) {
        let height = if all_fit { rest.height.div_ceil(agents - index) } else { 1 };
        let section = Rect { height, ..rest };
        write(frame, section, &heading(scene, agent, area.width.into()));
        draw_history(frame, lower(section, 1), scene, agent);
        rest = lower(rest, height.into());
    }
    if !all_fit {
        let others = format!(" {} more agents", agents - shown);
        write(frame, rest, &Line::styled(others, scene.appearance.style(StyleRole::Dim)));
    }
}

/// `agent 2 unknown` or `agent 2 completed`.
fn heading(scene: &Scene<'_>, agent: AgentId, columns: usize) -> Line<'static> {
    let role = if agent.index() == 0 { StyleRole::Request } else { StyleRole::Other };
    let words = LineBuilder::new(scene.appearance).text(role, format!(" {agent} "));
    match scene.world.report_of(agent) {
        Some((_, report)) => words.cut(reported(report).0, &report.to_string(), columns).line(),
        None if scene.beliefs => words.text(StyleRole::Dim, scene.world.belief_of(agent).word()).line(),
        None => words.line(),
    }
}

/// How the rows of a pane are shared. Entries come first, and the newest keys get the rows that are left.
struct RowBudget {
    entries: usize,
    keys: usize,
    /// Whether an attempt without a key gets a row that says so.
    shows_missing_keys: bool,
}

impl RowBudget {
    /// A pane that scrolls shows keys only from this height.
    const SCROLLING_WITH_KEYS: usize = 3;

    fn new(scene: &Scene<'_>, actions: &[Action], rows: usize) -> Self {
        // The last action carries running totals, so a long history need not be scanned.
        let (entries, attempts_with_key) = actions.last().map_or((0, 0), |last| (last.told, last.with_more));
        // A recording may simply not include keys.
        let shows_missing_keys = 2 * entries < rows && scene.trace.observed().is_none();
        let wanted = if shows_missing_keys {
            actions.iter().filter(|action| matches!(action.done, ActionSubject::Attempt(_))).count()
        } else {
            attempts_with_key
        };
        let keys = if entries <= rows {
            wanted.min(rows - entries)
        } else if rows >= Self::SCROLLING_WITH_KEYS {
            wanted
        } else {
            0
        };
        Self { entries, keys, shows_missing_keys }
    }

    /// Takes a row for an attempt's key, if the attempt should have one and one is left.
    const fn take_key_row(&mut self, has_key: bool) -> bool {
        let is_taken = self.keys > 0 && (has_key || self.shows_missing_keys);
        if is_taken {
            self.keys -= 1;
        }
        is_taken
    }
}

/// Draws an agent's most recent actions and returns how many rows all of them need.
fn draw_history(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>, agent: AgentId) -> usize {
    let columns = usize::from(area.width);
    let actions = scene.trace.agent_actions(agent, scene.world.at);
    let mut budget = RowBudget::new(scene, actions, area.height.into());
    let action_rows = budget.entries + budget.keys;
    let wait = if action_rows < area.height.into() { rows::wait(scene, agent, columns) } else { None };
    let all_rows = action_rows + usize::from(wait.is_some());

    let first_args = first_arguments(scene, actions);
    let newest_first = actions.iter().rev().map(|action| match action.done {
        ActionSubject::Attempt(index) => {
            let attempt = rows::AttemptRows::new(scene, index, first_args, columns);
            if budget.take_key_row(attempt.has_key()) {
                [Some(attempt.key()), Some(attempt.state())]
            } else {
                [None, Some(attempt.state_with_changes())]
            }
        }
        ActionSubject::Lookup(index) => [None, Some(rows::lookup(scene, &scene.world.lookup(index), columns))],
        ActionSubject::Other(index) => {
            [None, scene.trace.event(index).and_then(|event| rows::other_event(scene, event, columns))]
        }
    });
    draw_newest(frame, area, scene.appearance, all_rows, std::iter::once([None, wait]).chain(newest_first));
    all_rows
}

fn first_arguments(scene: &Scene<'_>, actions: &[Action]) -> Option<ArgsId> {
    actions.iter().find_map(|action| match action.done {
        ActionSubject::Attempt(index) => scene.world.attempt(index).args,
        ActionSubject::Lookup(_) | ActionSubject::Other(_) => None,
    })
}
