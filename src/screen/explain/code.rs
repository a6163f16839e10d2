//! The code on screen: the harness's retry loop, the service's handler, or a speaker's own listing.
//!
//! Generated code is a list of statements. Each has a *line ID*, which names its role, such as making the key or
//! sending the call. The IDs identify the line that is executing, and put the lines of a diff in order. These two lines
//! have the same ID, so a diff shows them together:
//!
//! ```text
//! - send(args)  # waits 30 s
//! + send(key, args)  # waits 30 s
//! ```

mod flaw;
mod harness;
mod service;

use retryscope_core::challenge::game::Game;
use retryscope_core::challenge::trick::Trick;
use retryscope_core::lesson::Listing;
use retryscope_core::model::spec::RunSpec;
use retryscope_core::model::{Contract, Time};
use retryscope_core::trace::{Snapshot, Trace, names};

use flaw::Flaw;
use harness::HarnessLineId;

/// A listing at one instant of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CodeView {
    pub title: String,
    /// Such as `changes from naive retry`. It is empty unless generated code differs from its previous version.
    pub subtitle: String,
    pub lines: Vec<CodeLine>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CodeLine {
    pub text: String,
    pub change: Change,
    /// Whether this line is executing, or was the last to execute.
    pub is_current: bool,
    /// Whether the speaker highlighted this line.
    pub is_marked: bool,
    /// How this line has duplicated or lost an effect in the run so far.
    pub flaw: Option<&'static str>,
    /// Whether this line is among the first to be hidden if the listing is too long for its area.
    pub(crate) is_hidden_first: bool,
}

/// How a line compares with the previous version.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change {
    Same,
    Added,
    Removed,
}

/// A line of generated code. A listing has at most one per line ID.
#[derive(Debug, PartialEq, Eq)]
struct Statement<LineId> {
    id: LineId,
    text: String,
    flaw: Option<&'static str>,
    is_hidden_first: bool,
}

impl<LineId: Copy + PartialEq> Statement<LineId> {
    fn into_line(self, change: Change, current: Option<LineId>) -> CodeLine {
        // A removed line is not part of this run, so it can neither execute nor have a flaw.
        let is_removed = change == Change::Removed;
        CodeLine {
            text: self.text,
            change,
            is_current: !is_removed && current == Some(self.id),
            is_marked: false,
            flaw: if is_removed { None } else { self.flaw },
            is_hidden_first: self.is_hidden_first,
        }
    }
}

impl CodeView {
    /// The retry loop of the run's strategy. If `previous`, a run that was shown earlier, is given, the result is a
    /// diff from that run's code.
    pub(crate) fn for_harness(trace: &Trace, snapshot: &Snapshot<'_>, previous: Option<&RunSpec>) -> Self {
        let task = &trace.scenario().task;
        let listing = with_flaw(harness::listing(trace.spec(), task), flaw::of_harness(trace, snapshot));
        let old = previous.map(|run| harness::listing(run, task));
        let lines = diff(listing, old, harness::current_line(trace, snapshot));
        Self::generated("Harness code", lines, previous.map(|run| names::strategy_title(&run.base_scenario().strategy)))
    }

    /// The request handler of the run's contract, as a diff if there is a `previous` one.
    pub(crate) fn for_service(trace: &Trace, snapshot: &Snapshot<'_>, previous: Option<&Contract>) -> Self {
        let listing = with_flaw(service::listing(&trace.scenario().contract), flaw::of_service(trace, snapshot));
        let lines = diff(listing, previous.map(service::listing), service::current_line(trace, snapshot.at));
        Self::generated("Service code", lines, previous.map(|contract| contract.name.to_string()))
    }

    pub(crate) fn without_flaw_notes(mut self) -> Self {
        for line in &mut self.lines {
            line.flaw = None;
        }
        self
    }

    /// A listing that the speaker wrote in the lesson's file.
    pub(crate) fn from_lesson_listing(listing: &Listing) -> Self {
        let is_diff = listing.language.as_deref() == Some("diff");
        let lines = listing.lines.iter().zip(1..).map(|(text, number)| {
            let (change, text) = if is_diff { split_marker(text) } else { (Change::Same, &**text) };
            let is_marked = listing.highlight.contains(&number);
            CodeLine { text: text.to_owned(), change, is_current: false, is_marked, flaw: None, is_hidden_first: false }
        });
        let title = listing.title.as_deref().or(listing.language.as_deref()).unwrap_or("Code");
        Self { title: title.to_owned(), subtitle: String::new(), lines: lines.collect() }
    }

    fn generated(title: &str, lines: Vec<CodeLine>, previous_name: Option<String>) -> Self {
        let has_changes = lines.iter().any(|line| line.change != Change::Same);
        let subtitle = match previous_name {
            Some(name) if has_changes => format!("changes from {name}"),
            _ => String::new(),
        };
        Self { title: title.to_owned(), subtitle, lines }
    }

    /// The harness's code, covering every circumstance that a trick can add. The line executing at `at` is marked.
    pub(crate) fn of_game(game: &Game, at: Time) -> Self {
        let trace = game.trace();
        let mut listing = harness::listing(&game.run_for_code_listing(), &trace.scenario().task);

        // The usual line, `if attempt >= 2: args = new_args()`, says that every retry is reworded. In a game, the
        // player decides that.
        if game.level().rules().offers_trick(Trick::Reword)
            && let Some(statement) = listing.iter_mut().find(|statement| statement.id == HarnessLineId::NewArgs)
        {
            "  args = model.write_call()".clone_into(&mut statement.text);
        }

        let current = harness::current_line(trace, &Snapshot::at(trace, at));
        // No line is shown as changed.
        let previous_listing = None;
        Self::generated("Harness code", diff(listing, previous_listing, current), None)
    }
}

/// Adds the flaw's note to the line that the flaw names.
fn with_flaw<LineId: PartialEq>(
    mut lines: Vec<Statement<LineId>>,
    flaw: Option<Flaw<LineId>>,
) -> Vec<Statement<LineId>> {
    if let Some(Flaw { id, note }) = flaw
        && let Some(line) = lines.iter_mut().find(|line| line.id == id)
    {
        line.flaw = Some(note);
    }
    lines
}

/// Splits the first character off a line of a unified diff.
fn split_marker(line: &str) -> (Change, &str) {
    match line.split_at_checked(1) {
        Some(("+", rest)) => (Change::Added, rest),
        Some(("-", rest)) => (Change::Removed, rest),
        Some((" ", rest)) => (Change::Same, rest),
        _ => (Change::Same, line),
    }
}

/// The lines of `new`, merged with those that only `old` has. A modified line appears twice: removed, then added.
/// Without `old`, no line counts as changed. `current` is the line that is executing.
fn diff<LineId: Copy + Ord>(
    new: Vec<Statement<LineId>>,
    old: Option<Vec<Statement<LineId>>>,
    current: Option<LineId>,
) -> Vec<CodeLine> {
    let is_diff = old.is_some();
    let mut unmatched_old = old.unwrap_or_default();
    let mut merged = Vec::new();
    for statement in new {
        let unchanged = unmatched_old.iter().position(|old| old.id == statement.id && old.text == statement.text);
        if let Some(index) = unchanged {
            unmatched_old.remove(index);
        }
        let change = if is_diff && unchanged.is_none() { Change::Added } else { Change::Same };
        merged.push((statement, change));
    }
    merged.extend(unmatched_old.into_iter().map(|statement| (statement, Change::Removed)));

    // Within a line ID, the removed line comes first, because `false` sorts before `true`.
    merged.sort_by_key(|(statement, change)| (statement.id, *change != Change::Removed));
    merged.into_iter().map(|(statement, change)| statement.into_line(change, current)).collect()
}

#[cfg(test)]
mod tests {
    use retryscope_core::model::Scenario;
    use retryscope_core::model::by_name::Preset as _;

    use super::*;

    /// Checks that the diff without its added lines is the old listing, and without its removed lines the new one.
    fn assert_diffs_are_complete<T, LineId: Copy + Ord>(
        versions: &[T],
        listing: impl Fn(&T) -> Vec<Statement<LineId>>,
    ) {
        for (old, new) in versions.iter().flat_map(|old| versions.iter().map(move |new| (old, new))) {
            let lines = diff(listing(new), Some(listing(old)), None);
            for (version, omitted_change) in [(old, Change::Added), (new, Change::Removed)] {
                let shown: Vec<&str> =
                    lines.iter().filter(|line| line.change != omitted_change).map(|line| &*line.text).collect();
                let expected: Vec<String> = listing(version).into_iter().map(|statement| statement.text).collect();
                assert_eq!(shown, expected);
            }
        }
    }

    #[test]
    fn a_diff_contains_both_versions() {
        let first = RunSpec::from_scenario(Scenario::presets().next().unwrap());
        let runs: Vec<RunSpec> = retryscope_core::model::Strategy::plain_presets()
            .map(|strategy| first.with_strategy_adding_record(strategy))
            .collect();
        assert_diffs_are_complete(&runs, |run| harness::listing(run, &first.base_scenario().task));
        assert_diffs_are_complete(&Contract::all(), service::listing);
    }
}
