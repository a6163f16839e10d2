//! Finds the loops of a shell line, and the values that change from one round to the next.
//!
//! In `for id in 7 8; do body="order=$id"; curl -d "$body" URL; done`, the loop changes `id`, and that change *flows*
//! through `body` into a word of `curl`. So the loop sends two different requests.
//!
//! | A value | Example |
//! |---|---|
//! | *changes* if the loop steps through it | `for id in ...`, `read id`, `$1` after `shift` |
//! | or if a round uses what the round before computed | `n=$((n + 1))` |
//! | is *generated* if a program makes it up, perhaps anew each time | `$(uuidgen)`, `$RANDOM` |

use std::collections::{HashMap, HashSet};

/// A count of the commands and values that the parser has passed. It orders them across all lines of a tool call.
pub(in crate::import::shell) type Position = usize;

/// Something in a line that holds a value.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::import::shell) enum Source {
    Variable(String),
    /// `$1`, `$@` and so on, in the call of a function at this position. The line's own are at 0.
    Arguments(Position),
    File(String),
    /// The working directory.
    Directory,
    /// The output of the command or substitution at this position.
    Output(Position),
}

/// A [`Source`] at the time when a command reads it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::import::shell) struct Value {
    pub source: Source,
    /// When its newest generated part was made. `None` if it has no such part.
    pub generated_at: Option<Position>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::import::shell) enum LoopEnd {
    /// A `for` that always goes through its whole list.
    AfterLastItem,
    /// A `for` whose later rounds may be skipped, as after `done=1`.
    ByFlag,
    /// `while`, `until`, or a `for` with `break`, `exit` or `return`.
    ByCondition,
    /// Such a loop, if a success ends it, as with `until` or `&& break`.
    AtSuccess,
}

#[derive(Debug)]
pub(in crate::import::shell) struct Loop {
    pub start: Position,
    pub end: LoopEnd,
    /// Until the loop is closed, this lacks the sources into which these flow.
    changing: HashSet<Source>,
}

impl Loop {
    pub(in crate::import::shell) fn changes(&self, value: &Value) -> bool {
        self.changing.contains(&value.source)
    }
}

/// What the body of a loop has done so far.
#[derive(Debug, Default)]
struct Body {
    /// The loop's index in [`Loops::all`].
    index: usize,
    /// For each source, those that are computed from it.
    flows: HashMap<Source, Vec<Source>>,
    assigned: HashSet<Source>,
    /// The sources that a round reads before it assigns them, so that it gets the value of the round before.
    read_first: HashSet<Source>,
}

/// The loops of one tool call. The parser reports each read and each assignment in the order of the text.
#[derive(Debug, Default)]
pub(in crate::import::shell) struct Loops {
    all: Vec<Loop>,
    /// The innermost comes last.
    open: Vec<Body>,
    position: Position,
    generated_at: HashMap<Source, Position>,
    /// The sources that the last closed loop stepped through.
    last_items: Vec<Source>,
}

impl Loops {
    pub(in crate::import::shell) fn get(&self, index: usize) -> &Loop {
        &self.all[index]
    }

    pub(in crate::import::shell) const fn position(&self) -> Position {
        self.position
    }

    pub(super) const fn advance(&mut self) -> Position {
        self.position += 1;
        self.position
    }

    /// The indices of the open loops, from the outside in.
    pub(super) fn enclosing(&self) -> Vec<usize> {
        self.open.iter().map(|body| body.index).collect()
    }

    pub(super) const fn depth(&self) -> usize {
        self.open.len()
    }

    pub(super) fn open(&mut self, end: LoopEnd) {
        let start = self.advance();
        self.open.push(Body { index: self.all.len(), ..Body::default() });
        self.all.push(Loop { start, end, changing: HashSet::new() });
    }

    /// Closes the loops that are nested deeper than `depth`.
    pub(super) fn close_to(&mut self, depth: usize) {
        while self.open.len() > depth
            && let Some(mut body) = self.open.pop()
        {
            let changing = &mut self.all[body.index].changing;
            self.last_items = changing.iter().cloned().collect();

            let mut unvisited = self.last_items.clone();
            while let Some(source) = unvisited.pop() {
                let targets = body.flows.remove(&source).unwrap_or_default();
                changing.extend(targets.iter().cloned());
                unvisited.extend(targets);
            }
        }
    }

    pub(super) fn read(&mut self, source: Source) -> Value {
        for body in self.open.iter_mut().filter(|body| !body.assigned.contains(&source)) {
            body.read_first.insert(source.clone());
        }
        Value { generated_at: self.generated_at.get(&source).copied(), source }
    }

    /// The output of a command that reads `inputs`.
    pub(super) fn output(&mut self, inputs: &[Value], is_generated: bool) -> Value {
        let position = self.advance();
        let source = Source::Output(position);
        self.add_flows(inputs, &source);
        Value { source, generated_at: if is_generated { Some(position) } else { newest(inputs) } }
    }

    /// `inputs` is empty for a constant.
    pub(super) fn assign(&mut self, target: &Source, inputs: &[Value]) {
        self.add_flows(inputs, target);
        match newest(inputs) {
            Some(position) => self.generated_at.insert(target.clone(), position),
            None => self.generated_at.remove(target),
        };

        let is_counter = inputs.iter().any(|input| input.source == *target);
        for body in &mut self.open {
            body.assigned.insert(target.clone());
            if !body.read_first.contains(target) {
                continue;
            }
            let this_loop = &mut self.all[body.index];
            if !inputs.is_empty() {
                this_loop.changing.insert(target.clone());
            }
            if !is_counter {
                this_loop.end = this_loop.end.max(LoopEnd::ByFlag);
            }
        }
    }

    /// Notes that the innermost loop steps through `source`, unless that loop was opened before `start`.
    pub(super) fn step_through(&mut self, source: Source, start: Position) {
        if let Some(body) = self.open.last()
            && self.all[body.index].start > start
        {
            self.all[body.index].changing.insert(source);
        }
    }

    /// Handles the input after the end of a loop, as in `while read id; do ...; done < $file`.
    pub(super) fn feed_last_loop(&mut self, input: &Value) {
        for item in std::mem::take(&mut self.last_items) {
            self.add_flows(std::slice::from_ref(input), &item);
        }
    }

    /// Notes a command that leaves up to `count` loops, of those that were opened after `start`.
    pub(super) fn leave(&mut self, count: usize, start: Position, end: LoopEnd) {
        for body in self.open.iter().rev().take(count) {
            let left = &mut self.all[body.index];
            if left.start > start {
                left.end = left.end.max(end);
            }
        }
    }

    fn add_flows(&mut self, inputs: &[Value], target: &Source) {
        for body in &mut self.open {
            for input in inputs {
                body.flows.entry(input.source.clone()).or_default().push(target.clone());
            }
        }
    }
}

fn newest(values: &[Value]) -> Option<Position> {
    values.iter().filter_map(|value| value.generated_at).max()
}
