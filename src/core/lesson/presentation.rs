//! Getters for the private fields of a lesson's pages, and a few values derived from them. They are free functions so
//! that this workspace's other crates can use them without adding methods to the public API.

use super::staging::{Bar, Comparison, PageStop, RecipeDecision, Step};
use crate::lesson::{BeatStaging, Code, Listing, Pane, Staging, Versus};
use crate::model::spec::RunSpec;
use crate::model::{SimDuration, Text, Time};
use crate::trace::{Snapshot, Trace};

/// The numbered explanations of single lines of a page's code, in order. Generated code has none.
pub fn code_steps(code: &Code) -> &[Step] {
    match code {
        Code::Own(Listing { steps, .. }) => steps,
        Code::Harness | Code::Service => &[],
    }
}

/// The table on the recipe's slide that says what follows each kind of response. Empty on any other page.
pub fn recipe_decisions(page: &Staging) -> &[RecipeDecision] {
    match &page.code {
        Some(Code::Own(Listing { decisions, .. })) => decisions,
        _ => &[],
    }
}

/// Whether all three columns of the stage are hidden. A question then has no picture at all.
pub fn hides_picture(page: &Staging) -> bool {
    [Pane::Agent, Pane::Wire, Pane::Ledger].iter().all(|pane| page.hide.contains(pane))
}

/// The start of a paragraph that is an item of a list.
pub const LIST_MARKER: &str = "- ";

/// The words after [`LIST_MARKER`], if the paragraph starts with it.
pub fn list_item(paragraph: &Text) -> Option<&str> {
    paragraph.strip_prefix(LIST_MARKER)
}

/// The bar chart of a text slide. Empty if it has none.
pub fn bars(page: &Staging) -> &[Bar] {
    &page.bars
}

/// What the page's picture compares, if anything.
pub const fn comparison(page: &Staging) -> Option<Comparison> {
    page.call_comparison
}

/// The name of the fix that the page's run tries, for the title row.
pub const fn fix_name(page: &Staging) -> Option<&Text> {
    page.fix_name.as_ref()
}

pub const fn headline_while_playing(page: &Staging) -> Option<&Text> {
    page.headline_while_playing.as_ref()
}

/// The point at which the page waits for the speaker.
pub const fn stop_of(page: &Staging) -> Option<&PageStop> {
    page.stop.as_ref()
}

/// The state of a run at the time `at`, after only its first `event_limit` events. This lets a page stop between two
/// events that have the same time.
pub fn snapshot_at_stop(trace: &Trace, at: Time, event_limit: usize) -> Snapshot<'_> {
    Snapshot::after_events(trace, event_limit.min(trace.event_count()), at)
}

pub const fn has_progress_bar(page: &Staging) -> bool {
    page.has_progress_bar
}

/// The second run of a page that shows two: the main run under another fault.
pub fn versus_run(versus: &Versus, main_run: &RunSpec) -> RunSpec {
    main_run.with_fault(versus.fault.clone())
}

/// The presenter note of a beat's answer page, if it has its own.
pub const fn answer_note(beat: &BeatStaging) -> Option<&Text> {
    beat.answer_note.as_ref()
}

/// The time that the speaker plans for a beat's whole chapter.
pub const fn chapter_duration(beat: &BeatStaging) -> Option<SimDuration> {
    beat.chapter_duration
}
