//! Links spans to their parents, so that every question about ancestors takes one pass.

use std::collections::hash_map::Entry;
use std::collections::{HashMap, VecDeque};

use super::record::Kind;
use super::request::Protocol;
use super::span::{Role, Span};
use crate::evidence::Fingerprint;
use crate::import::format::Format;
use crate::import::input::time::LATEST_NS;

/// How many of a service's latest tool runs are checked for being in progress.
const RECENT_TOOLS_MAX: usize = 10;

/// Spans in order of their start, without duplicates or cycles. A span is named by its index.
pub(super) struct SpanTree {
    pub spans: Vec<Span>,
    parents: Vec<Option<usize>>,
    /// All indices, each after its parent's.
    pub top_down: Vec<usize>,
}

/// For each span, the nearest span of some kind among itself and its ancestors.
pub(super) struct Nearest<'a> {
    tree: &'a SpanTree,
    spans: Vec<Option<usize>>,
}

impl Nearest<'_> {
    pub(super) fn at_or_above(&self, index: usize) -> Option<usize> {
        self.spans[index]
    }

    pub(super) fn above(&self, index: usize) -> Option<usize> {
        self.spans[self.tree.parent(index)?]
    }
}

impl SpanTree {
    pub(super) fn new(mut spans: Vec<Span>) -> Self {
        place_untimed(&mut spans);
        // Sorting the keys alone moves each large span only once.
        spans.sort_by_cached_key(|span| (span.start, span.end, span.id, span.kind));
        // An exporter that retries a batch writes its spans twice.
        spans.dedup_by_key(|span| (span.id, span.kind, span.start));
        let mut parents = resolve_parents(&spans);
        adopt_requests_of_tools(&spans, &mut parents);
        let top_down = order_and_break_cycles(&mut parents);
        Self { spans, parents, top_down }
    }

    pub(super) fn parent(&self, index: usize) -> Option<usize> {
        self.parents[index]
    }

    pub(super) fn nearest(&self, is_wanted: impl Fn(usize) -> bool) -> Nearest<'_> {
        let mut spans = vec![None; self.spans.len()];
        for &index in &self.top_down {
            spans[index] = if is_wanted(index) { Some(index) } else { self.parent(index).and_then(|up| spans[up]) };
        }
        Nearest { tree: self, spans }
    }
}

/// A Zipkin span without a timestamp starts with its parent, or else with its trace.
fn place_untimed(spans: &mut [Span]) {
    let is_untimed = |span: &Span| span.start == 0 && span.format == Format::Zipkin;
    if !spans.iter().any(is_untimed) {
        return;
    }

    // The start of each span by its id, and of each trace by the fingerprint of its id.
    let mut starts = HashMap::new();
    for span in spans.iter().filter(|span| !is_untimed(span)) {
        starts.insert(span.id, span.start);
        let trace_start = starts.entry(Fingerprint::of(&span.trace)).or_insert(span.start);
        *trace_start = span.start.min(*trace_start);
    }

    for span in spans.iter_mut().filter(|span| is_untimed(span)) {
        let parent_start = span.parent.and_then(|parent| starts.get(&parent));
        let trace_start = starts.get(&Fingerprint::of(&span.trace));
        span.start = parent_start.or(trace_start).copied().unwrap_or_default();
        // The span was read as starting at 0, so its end is its duration.
        span.end = span.end.map(|duration| span.start.saturating_add(duration).min(LATEST_NS));
    }
}

fn resolve_parents(spans: &[Span]) -> Vec<Option<usize>> {
    let mut indices = HashMap::with_capacity(spans.len());
    // In Zipkin, the client's and the server's side of a request may share an id. Children belong to the server's.
    let mut shared = Vec::new();
    for (index, span) in spans.iter().enumerate() {
        match indices.entry(span.id) {
            Entry::Vacant(entry) => _ = entry.insert(index),
            Entry::Occupied(mut entry) => match (spans[*entry.get()].kind, span.kind) {
                (Kind::Client, Kind::Server) => shared.push([entry.insert(index), index]),
                (Kind::Server, Kind::Client) => shared.push([index, *entry.get()]),
                _ => {}
            },
        }
    }

    let mut parents: Vec<Option<usize>> = spans.iter().map(|span| indices.get(&span.parent?).copied()).collect();
    for [client, server] in shared {
        parents[server] = Some(client);
    }
    parents
}

/// Some frameworks do not propagate context into a tool, so its HTTP requests start traces of their own.
///
/// Such requests are adopted only if every run of the tool in a trace made one, on the same route and with a matching
/// result, while no other tool ran.
fn adopt_requests_of_tools(spans: &[Span], parents: &mut [Option<usize>]) {
    struct Adoption {
        tool: usize,
        request: usize,
    }

    // The latest tool runs of each service.
    let mut recent_tools: HashMap<&str, VecDeque<usize>> = HashMap::new();
    let mut run_counts: HashMap<Fingerprint, usize> = HashMap::new();
    // By the tool in its trace, and the route of the request.
    let mut candidates: HashMap<(Fingerprint, Fingerprint), Vec<Adoption>> = HashMap::new();
    for (index, span) in spans.iter().enumerate() {
        let Role::Call(request) = &span.role else { continue };
        if request.protocol == Protocol::Tool {
            *run_counts.entry(tool_in_trace(span)).or_default() += 1;
            let recent = recent_tools.entry(&span.service).or_default();
            recent.truncate(RECENT_TOOLS_MAX - 1);
            recent.push_front(index);
        } else if span.is_root() && request.protocol == Protocol::Http && !request.is_safe() {
            let recent = recent_tools.get(&*span.service).into_iter().flatten().copied();
            let mut running = recent.filter(|tool| spans[*tool].end >= span.end);
            let Some(tool) = running.next() else { continue };
            let is_only_tool = running.next().is_none();
            // A tool may recover from a failed request, but a successful request does not explain a failed tool.
            let results_match = spans[tool].failure.is_none() || span.failure.is_some();
            if is_only_tool && results_match {
                let adoption = Adoption { tool, request: index };
                candidates.entry((tool_in_trace(&spans[tool]), request.route)).or_default().push(adoption);
            }
        }
    }

    for ((tool, _), adoptions) in candidates {
        let runs_with_request = adoptions.chunk_by(|first, second| first.tool == second.tool).count();
        if runs_with_request == run_counts[&tool] {
            for adoption in adoptions {
                parents[adoption.request] = Some(adoption.tool);
            }
        }
    }
}

/// Equal for all runs of one tool in one trace.
fn tool_in_trace(tool: &Span) -> Fingerprint {
    Fingerprint::of((&tool.trace, tool.request().map(|request| &request.target)))
}

/// Orders spans parents first. A cycle is cut above its earliest span.
fn order_and_break_cycles(parents: &mut [Option<usize>]) -> Vec<usize> {
    let mut order = Vec::with_capacity(parents.len());
    let mut is_ordered = vec![false; parents.len()];
    let mut is_on_path = vec![false; parents.len()];
    let mut path = Vec::new();
    for start in 0..parents.len() {
        // Climb to a root or an ordered ancestor, and then add the path from the top. After a cut, climb again.
        let mut next = Some(start);
        while let Some(index) = next.filter(|index| !is_ordered[*index]) {
            if is_on_path[index] {
                let cycle = path.iter().copied().skip_while(|member| *member != index);
                parents[cycle.min().unwrap_or(index)] = None;
                path.drain(..).for_each(|member| is_on_path[member] = false);
                next = Some(start);
            } else {
                is_on_path[index] = true;
                path.push(index);
                next = parents[index];
            }
        }
        for index in path.drain(..).rev() {
            is_ordered[index] = true;
            order.push(index);
        }
    }
    order
}
