//! Simulates the cells of the map. Each is one run, such as that with a timeout of 30 s and a delay of 90 s.
//!
//! A cell is left *blank* (`None`) if its run has a *caveat*: a problem that the number of charges does not show, such
//! as a request that is still in flight when the run ends. A run with too many events to simulate is blank too.

use retryscope_core::internal::caveat;
use retryscope_core::internal::spec::RunSpec;
use retryscope_core::search::map::Map;

/// Cells computed between cancellation checks.
const CHUNK_CELLS: usize = 256;

/// Computes the next cells, and returns whether any remain.
pub(super) fn compute_next_cells(spec: &RunSpec, map: &mut Map) -> bool {
    let first_new = map.cells.len();
    let earlier_counts = map.counts;
    let has_more = spec.advance_map(map, CHUNK_CELLS);

    for index in first_new..map.cells.len() {
        if has_caveat(spec, map, index) {
            map.cells[index] = None;
        }
    }

    // `advance_map` also counted the cells that are now blank, so count the new cells again.
    map.counts = earlier_counts;
    for cell in map.cells[first_new..].iter().flatten() {
        map.counts.add(cell.kind);
    }
    has_more
}

fn has_caveat(spec: &RunSpec, map: &Map, index: usize) -> bool {
    let Some(cell) = map.cells[index] else { return false };
    // A run with a false report already shows as wrong and has no caveat, so it need not be simulated again.
    if !cell.kind.is_honest() {
        return false;
    }

    let columns = map.x.values.len();
    let cell_spec = spec.edited(|parts| parts.base_scenario = map.scenario(index % columns, index / columns));
    cell_spec.simulate().is_ok_and(|run| caveat::of_run(&run).is_some())
}
