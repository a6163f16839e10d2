//! Which spans belong together: a call and what served it, what served it and its effects, the calls for one task.

use std::collections::{BTreeMap, BTreeSet};

use super::conventions::{Kept, Link, Role, Seen};
use super::deletions::Deletions;
use super::parts::{Parts, retries};
use super::task::{Call, Effects, End, Form, Found, Look, Served, Task, how_many};
use super::transaction::{Turn, stayed};
use crate::model::key;
use crate::trace::Report;

/// How far up the parents of a span are followed.
const STEPS_MAX: usize = 100;
/// So many calls are taken for one task where nothing tells them apart.
const ALIKE_MAX: usize = 10;

struct Group<'a> {
    span: &'a Seen,
    call: Call,
    /// The service that it came to; empty where none was seen.
    at: &'a str,
}

pub(super) fn task(kept: &Kept, form: Form) -> Result<Task, String> {
    let family = Family::of(kept);
    let mut notes = Vec::new();
    let calls = family.calls(&mut notes);
    if calls.is_empty() {
        let is_asked = !kept.asked.calls.is_empty() || kept.asked.trace.is_some();
        let allowed = if is_asked {
            " that --match and --trace leave, allowed: at least one"
        } else {
            ", allowed: client or server spans with a method that changes something; --match names others"
        };
        return Err(format!("found no call in {} spans{allowed}", kept.total));
    }
    if kept.asked.calls.is_empty() {
        notes.extend(family.tasks_without_calls(&calls));
    }
    let sees_effects = calls.iter().flat_map(|one| &one.call.served).any(|it| it.open + it.effects.len() > 0);
    let deletions = Deletions::among(&family.seen);
    let (tasks, is_open) = tasks(&family, &calls, &deletions, &mut notes);
    let tasks: Vec<Vec<&Group<'_>>> = tasks.iter().map(|of| of.iter().map(|n| &calls[*n]).collect()).collect();
    // What went wrong is what one looks for; else what a tool called, or the most calls; among equals the first.
    let weight = |of: &&Vec<&Group<'_>>| {
        let effects: usize = of.iter().map(|one| one.call.effects()).sum();
        // Of a service that is not in the file, nobody knows that it did nothing.
        let is_seen = sees_effects && of.iter().any(|one| !one.call.served.is_empty());
        let is_false = is_seen && effects == 0 && of.iter().any(|one| one.call.succeeded());
        let is_by_tool = of.iter().any(|one| one.span.is_tool || family.tools.contains_key(&one.span.id));
        (effects > 1, is_false, is_by_tool, of.len())
    };
    let chosen = tasks.iter().rev().max_by_key(weight).expect("there is a call");
    // What a call led to is no task of its own.
    let is_inner = |one: &&Group<'_>| family.above(one.span, |up| up.role == Role::Call).is_some();
    if is_open && chosen.iter().all(|one| one.call.key.is_none() && one.call.args.is_empty() && !is_inner(one)) {
        notes.push(
            "Nothing tells the calls apart, neither a key nor an attribute. One that comes after a success is taken for \
             another task, any other for a retry."
                .to_owned(),
        );
    }
    let (inner, outer): (Vec<_>, Vec<_>) = tasks.iter().partition(|of| of.iter().any(is_inner));
    if !inner.is_empty() {
        notes.push(format!(
            "Calls led to further calls. Shown are those of {} to {}; --match names others.",
            named(chosen.iter().filter(|one| one.call.by_client).map(|one| &*one.span.service)),
            named(chosen.iter().map(|one| one.at))
        ));
    }
    if outer.len() > 1 {
        let twice = outer.iter().filter(|of| weight(of).0).count();
        let which = match weight(&chosen) {
            (true, ..) if twice > 1 => format!("one of {twice} with more than one effect"),
            (true, ..) => "the one with more than one effect".to_owned(),
            (_, true, ..) => "the one with a success that had no effect".to_owned(),
            (_, _, true, _) => "the one with the most calls by a tool".to_owned(),
            _ => "the one with the most calls".to_owned(),
        };
        notes.push(format!("The file holds {} tasks; this is {which}. --match and --trace name others.", outer.len()));
    }
    let mut chosen = chosen.clone();
    chosen.sort_by_key(|one| one.call.sent);
    if chosen.windows(2).any(|pair| deletions.between(pair[0].span, pair[1].span)) {
        notes.push(
            "Between its calls the client deleted something there. Whether that took an effect back is not in the file; \
             all are counted."
                .to_owned(),
        );
    }
    let report = family.report(&chosen);
    let reads = family.reads(&chosen, report.map(|(at, _)| at));
    let mut of_task: Vec<Call> = chosen.iter().map(|one| one.call.clone()).collect();
    let resent = of_task.iter().filter(|call| call.resent).count();
    notes.extend(how_many(resent, "Calls that the HTTP library itself sent again, beneath the client", ""));
    of_task[0].resent = false;
    if form != Form::Har {
        family.doubt_keys(&mut of_task);
    }
    let effects = if sees_effects { Effects::Seen } else { Effects::FromAnswers };
    Ok(Task { calls: of_task, report, reads, notes, ..Task::new(form, &chosen[0].span.what, effects) })
}

fn named<'a>(mut services: impl Iterator<Item = &'a str>) -> &'a str {
    services.find(|name| !name.is_empty()).unwrap_or("[not known]")
}

/// All that was kept, by id.
struct Family<'a> {
    kept: &'a Kept,
    /// What counts: of calls and what serves them only what conventions are sure of, where they are of any.
    seen: Vec<&'a Seen>,
    by_id: BTreeMap<u64, &'a Seen>,
    /// The tool that made a call, by the call's id. It is not among the rest: what it called is the call.
    tools: BTreeMap<u64, &'a Seen>,
}

impl<'a> Family<'a> {
    fn of(kept: &'a Kept) -> Self {
        let is_crossing = |seen: &Seen| matches!(seen.role, Role::Call | Role::Serve);
        let is_sure = |seen: &Seen| !seen.maybe && is_crossing(seen);
        let mut family = Self { kept, seen: Vec::new(), by_id: BTreeMap::new(), tools: BTreeMap::new() };
        // What asks a model is no call of the task, nor is what it does for that; but a tool's run is, and what a service does.
        let asks = |link: &Link, own| if link.serves && link.id != own { Some(false) } else { link.asks_model };
        let asks_model = |seen: &Seen| family.line(seen.id).find_map(|link| asks(link, seen.id)) == Some(true);
        let is_asked = !kept.asked.calls.is_empty();
        let all: Vec<&Seen> = kept.seen.iter().filter(|seen| is_asked || !asks_model(seen)).collect();
        let sure = all.iter().any(|seen| is_sure(seen) && !seen.is_tool);
        // Beside tools, what else an agent calls is its model.
        let has_tools = all.iter().any(|seen| seen.is_tool);
        let counts =
            |seen: &&Seen| !(seen.maybe && is_crossing(seen) && (sure || has_tools && seen.role == Role::Call));
        family.seen = all.into_iter().filter(counts).collect();
        for seen in &family.seen {
            family.by_id.entry(seen.id).or_insert(*seen);
        }
        if has_tools {
            family.see_through_tools();
        }
        family
    }

    fn see_through_tools(&mut self) {
        let calls = || self.seen.iter().copied().filter(|seen| seen.role == Role::Call);
        let tools = calls().filter(|seen| seen.is_tool);
        let by_time: BTreeMap<_, _> = tools.map(|tool| ((&*tool.service, tool.call.sent), tool)).collect();
        // Some frameworks do not pass on which span they are in. What was called while one tool ran alone is that tool's.
        let beside = |call: &Seen| {
            let before = by_time.range((&*call.service, 0)..=(&*call.service, call.call.sent)).rev().take(ALIKE_MAX);
            let mut running = before.map(|(_, tool)| *tool).filter(|tool| tool.call.over() >= call.call.over());
            running.next().filter(|_| call.parent == 0 && !call.is_tool && running.next().is_none())
        };
        let tool = |call: &Seen| {
            let up = self.above(call, |up| matches!(up.role, Role::Call | Role::Serve));
            Some((call.id, up.filter(|up| up.is_tool).or_else(|| beside(call))?))
        };
        self.tools = calls().filter_map(tool).collect();
        let through: BTreeSet<u64> = self.tools.values().map(|tool| tool.id).collect();
        self.seen.retain(|seen| !through.contains(&seen.id));
        self.by_id.retain(|id, _| !through.contains(id));
    }

    /// The tools that a call was made by, the nearest first.
    fn tools_of(&self, call: &Seen) -> impl Iterator<Item = &'a Seen> {
        std::iter::successors(self.tools.get(&call.id).copied(), |tool| self.tools.get(&tool.id).copied())
            .take(STEPS_MAX)
    }

    /// Some libraries write the headers of a request down when it is answered: where no call without an answer has a key, and
    /// others have, those may have had one as well.
    fn doubt_keys(&self, calls: &mut [Call]) {
        let mut with_key = calls.iter().filter(|call| call.key.is_some()).peekable();
        if with_key.peek().is_none() || !with_key.all(|call| call.status().is_some()) {
            return;
        }
        let service_tells = self.seen.iter().any(|seen| seen.role == Role::Serve && seen.call.key.is_some());
        for call in calls.iter_mut().filter(|call| call.by_client && call.status().is_none()) {
            call.hides_key |= call.served.is_empty() || !service_tells;
        }
    }

    fn link(&self, id: u64) -> Option<&Link> {
        let links = &self.kept.links;
        links.get(links.partition_point(|link| link.id < id)).filter(|link| link.id == id)
    }

    /// The nearest span above that is such a one.
    fn above(&self, of: &Seen, is: impl Fn(&Seen) -> bool) -> Option<&'a Seen> {
        let up = std::iter::successors(Some(of.parent), |id| Some(self.link(*id)?.parent));
        let mut up = up.take(STEPS_MAX).take_while(|id| *id != 0);
        up.find_map(|id| self.by_id.get(&id).copied().filter(|seen| is(seen)))
    }

    /// The span, and all that hold it.
    fn line(&self, of: u64) -> impl Iterator<Item = &Link> {
        std::iter::successors(self.link(of), |link| self.link(link.parent)).take(STEPS_MAX)
    }

    /// The task that it is for, where a span that holds it names one.
    fn named_task(&self, of: &Seen) -> Option<u64> {
        self.line(of.id).map(|link| link.task).find(|task| *task != 0)
    }

    /// What is said of tasks that the file names, and for which nothing was sent.
    fn tasks_without_calls(&self, calls: &[Group<'_>]) -> Option<String> {
        let named = self.kept.links.iter().filter(|link| link.task != 0);
        let mut named: BTreeMap<u64, Option<Report>> = named.map(|link| (link.task, link.said)).collect();
        for task in calls.iter().filter_map(|one| self.named_task(one.span)) {
            named.remove(&task);
        }
        let completed = named.values().filter(|said| **said == Some(Report::Completed)).count();
        (!named.is_empty()).then(|| {
            let tasks = named.len();
            format!("Tasks for which the file holds no call: {tasks}; reported as completed all the same: {completed}.")
        })
    }

    /// Whether it stands for a request at a service: layers of one server have a span each, and the outermost counts.
    fn is_request(&self, seen: &Seen) -> bool {
        seen.role == Role::Serve && !self.is_inner(seen)
    }

    fn is_inner(&self, seen: &Seen) -> bool {
        let next = self.above(seen, |up| matches!(up.role, Role::Call | Role::Serve));
        next.is_some_and(|up| up.role == seen.role && (seen.role == Role::Call || up.service == seen.service))
    }

    fn calls(&self, notes: &mut Vec<String>) -> Vec<Group<'a>> {
        let spans = self.seen.iter().copied();
        let mut last: BTreeMap<u64, &Link> = BTreeMap::new();
        let is_within = |link: &&Link| self.by_id.get(&link.parent).is_some_and(|up| up.is_tool) && link.db == 0;
        for link in self.kept.links.iter().filter(is_within).filter(|link| !self.by_id.contains_key(&link.id)) {
            let last = last.entry(link.parent).or_insert(link);
            *last = if link.to > last.to { link } else { last };
        }
        let made = |span: &'a Seen| {
            let mut call = span.call.clone();
            self.tools_of(span).for_each(|tool| call.learn(&tool.call));
            let Some(run) = Some(span).filter(|span| span.is_tool).or_else(|| self.tools_of(span).next()) else {
                return Group { span, call, at: "" };
            };
            // Several spans may stand for one run of a tool; an agent that is run as a tool has another name.
            let mut same = vec![run];
            same.extend(self.tools_of(run).take_while(|tool| tool.what.ends_with(&run.what)));
            // Where no arguments are in the file, a key may have been among them.
            call.hides_key |= self.kept.asked.key.is_none() && same.iter().all(|tool| tool.call.args.is_empty());
            if span.is_tool && call.succeeded() {
                // It failed if any of them says so, or what was done last within it.
                let within = last.get(&span.id).and_then(|link| Some((link.to, link.failed?)));
                let failed = same.iter().find(|tool| !tool.call.succeeded()).and_then(|tool| tool.call.end);
                call.end = within.or(failed).or(call.end);
            }
            Group { span, call, at: "" }
        };
        let by_clients = spans.clone().filter(|seen| seen.role == Role::Call && !self.is_inner(seen));
        let mut groups: Vec<Group<'a>> = by_clients.map(made).collect();
        let places: BTreeMap<u64, usize> = groups.iter().zip(0..).map(|(one, n)| (one.span.id, n)).collect();
        let beside = groups.iter().filter(|one| one.span.parent == 0 && self.tools.contains_key(&one.span.id)).count();
        let by_time = "Each is taken for that of the one that ran then.";
        notes.extend(how_many(beside, "Calls that do not name the tool that made them", by_time));
        let requests = spans.clone().filter(|seen| self.is_request(seen));
        let mut requests: BTreeMap<u64, Served> = requests.map(|span| (span.id, span.served.clone())).collect();
        self.place_effects(&mut requests, &mut groups, &places, notes);
        let mut by_content = ByContent::default();
        for (n, group) in groups.iter().enumerate() {
            by_content.note(n, &group.call);
        }
        let mut by_key = 0;
        let caller = |span: &Seen| self.above(span, |up| up.role == Role::Call && places.contains_key(&up.id));
        // Those whose caller is known come first: what they belong to is free for no other.
        let (mut serving, others): (Vec<&Seen>, Vec<&Seen>) =
            spans.filter(|seen| seen.role == Role::Serve).partition(|span| caller(span).is_some());
        serving.extend(others);
        for span in serving {
            let Some(mut served) = requests.remove(&span.id) else { continue };
            let place = caller(span).map(|call| places[&call.id]).or_else(|| {
                let place = by_content.place(&groups, span)?;
                by_key += 1;
                Some(place)
            });
            if let Some(place) = place {
                served.direct = !span.maybe && [0, groups[place].span.id].contains(&span.parent);
                groups[place].at = &span.service;
                let call = &mut groups[place].call;
                call.learn(&span.call);
                by_content.note(place, call);
                call.served.push(served);
            } else {
                // Of this call only the service's side was seen.
                let call =
                    Call { by_client: false, end: None, resent: false, served: vec![served], ..span.call.clone() };
                groups.push(Group { span, call, at: &span.service });
            }
        }
        let matched = "They are matched by their keys or arguments.";
        notes.extend(how_many(by_key, "Requests at the service that name no call", matched));
        for group in &mut groups {
            group.call.served.sort_by_key(|served| served.from);
        }
        groups
    }

    fn place_effects(
        &self,
        requests: &mut BTreeMap<u64, Served>,
        groups: &mut [Group<'a>],
        places: &BTreeMap<u64, usize>,
        notes: &mut Vec<String>,
    ) {
        let mut loose = 0;
        let mut several = 0;
        let mut undone = 0;
        let mut open = BTreeSet::new();
        let turns = self.turns();
        let guessed = self.kept.asked.effects.is_empty();
        // By trace, the request in it where there is one alone.
        let mut alone: BTreeMap<&str, Option<u64>> = BTreeMap::new();
        for seen in self.seen.iter().filter(|seen| !seen.trace.is_empty() && self.is_request(seen)) {
            alone.entry(&seen.trace).and_modify(|one| *one = None).or_insert(Some(seen.id));
        }
        // Who was killed at work has no span of the request, but what it had written may have one.
        let unheard = self.unheard(groups, places);
        let mut killed = BTreeMap::new();
        // By request and what was done for it, who did that: each has a number.
        let mut workers: BTreeMap<(u64, u64), BTreeMap<u64, usize>> = BTreeMap::new();
        for effect in self.seen.iter().filter(|seen| seen.role == Role::Effect) {
            let at = effect.served.to.unwrap_or(effect.call.sent);
            let request = self.above(effect, |up| self.is_request(up)).map(|up| up.id);
            // What was done for a request that is not meant is no effect of the one that is.
            let is_free = request.is_none() && !self.line(effect.id).any(|up| up.serves);
            let alone = alone.get(effect.trace.as_str()).copied().flatten().filter(|_| is_free);
            let is_later = alone.is_none_or(|id| requests.get(&id).is_some_and(|request| request.from > at));
            let work = self.work_of(effect.id);
            if is_free && is_later && self.link(work).is_none() && !killed.contains_key(&work) {
                let waiting = unheard.get(effect.trace.as_str()).map_or(&[][..], Vec::as_slice);
                if let Some((_, call)) = waiting[..waiting.partition_point(|(sent, _)| *sent <= at)].last() {
                    killed.insert(work, *call);
                    requests.insert(work, Served { from: effect.call.sent, ..Served::default() });
                }
            }
            let request = request.or_else(|| killed.contains_key(&work).then_some(work)).or(alone);
            let by = self.line(effect.id).find(|up| up.work != 0);
            let failed = by.map(|by| by.failed.is_some()).or_else(|| request.map(|id| killed.contains_key(&id)));
            // What is in no database is not taken back.
            let db = self.link(effect.id).map_or(0, |link| link.db);
            let turns = turns.get(&(work, db)).map_or(&[][..], Vec::as_slice);
            let stayed = if db == 0 { Some(true) } else { stayed(turns, at, failed) };
            if stayed == Some(false) {
                undone += usize::from(request.is_some());
                continue;
            }
            if let Some((id, served)) = request.and_then(|id| Some((id, requests.get_mut(&id)?))) {
                // A service writes many things; where nobody says which is the effect, all of them are one. But what is
                // done once more beneath the request, such as for a message that was delivered twice, is another.
                let (work, by) = by.map_or((0, 0), |by| (by.work, by.id));
                served.writes += usize::from(guessed);
                if stayed.is_none() {
                    open.insert((id, work, by));
                    continue;
                }
                let same = workers.entry((id, work)).or_default();
                let next = same.len();
                match served.effects.get_mut(*same.entry(by).or_insert(next)).filter(|_| guessed) {
                    Some(before) => {
                        several += 1;
                        *before = at.max(*before);
                    }
                    None => served.effects.push(at),
                }
            } else if let Some(call) = self.above(effect, |up| places.contains_key(&up.id)) {
                let effects = stayed.map(|_| at).into_iter().collect();
                let served = Served {
                    from: effect.call.sent,
                    effects,
                    open: usize::from(stayed.is_none()),
                    ..Served::default()
                };
                groups[places[&call.id]].call.served.push(served);
            } else {
                loose += 1;
            }
        }
        for (id, work, by) in open {
            let is_one = workers.get(&(id, work)).is_some_and(|same| same.contains_key(&by));
            requests.entry(id).and_modify(|request| request.open += usize::from(!is_one));
        }
        self.hand_up(requests);
        let without = "Each is taken for that of the call that waited then.";
        notes.extend(how_many(killed.len(), "Requests of which the file has only what was written for them", without));
        for (id, place) in killed {
            groups[place].call.served.extend(requests.remove(&id));
        }
        let one = "They count as one effect with it. --effect says which are meant.";
        notes.extend(how_many(several, "Writes beside another in the same request", one));
        notes.extend(how_many(undone, "Writes that were rolled back", "They are no effects."));
        notes.extend(how_many(loose, "Effects that belong to no request in the file", "They are left out."));
    }

    /// What a request led to at other services is its effect, where it has none of its own: a gateway writes nothing. Where it
    /// failed, that may have been a part.
    fn hand_up(&self, requests: &mut BTreeMap<u64, Served>) {
        let own = requests.iter().filter(|(_, served)| served.open + served.effects.len() > 0);
        let own: BTreeMap<u64, Option<u64>> = own.map(|(id, served)| (*id, served.effects.last().copied())).collect();
        for (id, effect) in &own {
            let mut next = self.by_id.get(id).copied();
            while let Some(up) = next.and_then(|of| self.above(of, |up| self.is_request(up))) {
                let Some(served) = requests.get_mut(&up.id).filter(|_| !own.contains_key(&up.id)) else { break };
                let has_failed = served.status.is_some_and(|status| status >= 400);
                match effect.filter(|_| !has_failed) {
                    Some(at) => {
                        served.effects = vec![served.effects.first().map_or(at, |before| at.max(*before))];
                        served.open = 0;
                    }
                    None => served.open = usize::from(served.effects.is_empty()),
                }
                next = Some(up);
            }
        }
    }

    /// By trace, the calls that no request in the file belongs to: when they were sent, and their places.
    fn unheard(&self, groups: &[Group<'a>], places: &BTreeMap<u64, usize>) -> BTreeMap<&'a str, Vec<(u64, usize)>> {
        let requests = self.seen.iter().filter(|seen| self.is_request(seen));
        let called = requests.filter_map(|seen| self.above(seen, |up| places.contains_key(&up.id)));
        let called: BTreeSet<u64> = called.map(|call| call.id).collect();
        let mut unheard: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (n, Group { span, call, .. }) in groups.iter().enumerate().filter(|(_, one)| !called.contains(&one.span.id))
        {
            unheard.entry(&*span.trace).or_default().push((call.sent, n));
        }
        for all in unheard.values_mut() {
            all.sort_unstable();
        }
        unheard
    }

    /// For each work, and each kind of database that it speaks to: when a transaction began or ended.
    fn turns(&self) -> BTreeMap<(u64, u64), Vec<(u64, Turn)>> {
        let mut turns: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (link, turn) in self.kept.links.iter().filter_map(|link| Some((link, link.turn?))) {
            turns.entry((self.work_of(link.id), link.db)).or_default().push((link.to, turn));
        }
        for all in turns.values_mut() {
            all.sort_by_key(|(at, _)| *at);
        }
        turns
    }

    /// The request or message that a span is part of the work on, or else the root above it, which the file may lack.
    fn work_of(&self, id: u64) -> u64 {
        let root = || self.line(id).last().map_or(0, |top| if top.parent == 0 { top.id } else { top.parent });
        self.line(id).find(|up| up.work != 0).map_or_else(root, |work| work.id)
    }

    /// What the span says that holds all calls.
    fn report(&self, chosen: &[&Group<'_>]) -> Option<(u64, Report)> {
        let parent_of = |one: &Group<'_>| self.tools_of(one.span).last().unwrap_or(one.span).parent;
        let parent = parent_of(chosen[0]);
        if parent == 0 || chosen.iter().any(|one| parent_of(one) != parent || !one.call.by_client) {
            return None;
        }
        let link = self.link(parent)?;
        let said = match link.failed.is_some() {
            // Who names the task says what was reported, if anything was.
            _ if link.said.is_some() || link.task != 0 => link.said?,
            true => Report::Failed,
            _ if chosen[chosen.len() - 1].call.succeeded() => Report::Completed,
            _ => return None,
        };
        Some((link.to, said))
    }

    /// Reads of the same service by the same client, from its first call on until it reported: it may have looked after its
    /// last call as well.
    fn reads(&self, chosen: &[&Group<'_>], report: Option<u64>) -> Vec<Look> {
        let first = chosen[0];
        let last = chosen[chosen.len() - 1];
        let end = last.call.over().unwrap_or(last.call.sent);
        let while_at_work = first.call.sent..=report.map_or(end, |report| report.max(end));
        let head = |what: &str| what.split_once(" /").map(|(_, path)| path.split(['/', '?']).next().map(str::to_owned));
        let reads = self.seen.iter().filter(|seen| {
            seen.role == Role::Read
                && while_at_work.contains(&seen.call.sent)
                && seen.trace == first.span.trace
                && seen.service == first.span.service
                && head(&seen.what) == head(&first.span.what)
                && self.named_task(seen) == self.named_task(first.span)
                && self.above(seen, |up| up.role == Role::Read).is_none()
        });
        let keys = || chosen.iter().filter_map(|one| one.call.key.as_deref());
        let names_key = |seen: &Seen| {
            let path = seen.what.split(['/', ' ']);
            keys().any(|key| seen.call.key.as_deref() == Some(key) || path.clone().any(|step| step == key))
        };
        let found = |seen: &Seen| match seen.call.end {
            Some((_, End::Answered(404))) => Found::Nothing,
            Some((_, End::Answered(400..) | End::Broke)) => Found::Failed,
            Some((_, End::TimedOut)) => Found::Lost,
            _ => Found::Unknown,
        };
        reads.map(|seen| Look { at: seen.call.sent, by_key: names_key(seen), found: found(seen) }).collect()
    }
}

/// The client's calls by what they carry: their keys, or the arguments of those that have none. Asked for each request that
/// names no call, and there may be tens of thousands of both.
#[derive(Default)]
struct ByContent(BTreeMap<String, BTreeSet<usize>>);

impl ByContent {
    fn of(Call { key, args, .. }: &Call) -> Option<String> {
        let args = || (!args.is_empty()).then(|| format!("args {}", key::canonical(&args.clone().into())));
        key.as_ref().map(|key| format!("key {key}")).or_else(args)
    }

    fn note(&mut self, place: usize, call: &Call) {
        if let Some(content) = Self::of(call).filter(|_| call.by_client) {
            self.0.entry(content).or_default().insert(place);
        }
    }

    /// The call that a request belongs to: the first that nothing has served yet; else it came once more for the last one
    /// that was sent by then. Where the file lacks the parent that a request names, that may have stood between the two in
    /// one trace; else it was another call: whoever is killed while it waits never says that it called.
    fn place(&self, groups: &[Group<'_>], span: &Seen) -> Option<usize> {
        let same = self.0.get(&Self::of(&span.call)?)?;
        let is_alone = span.parent == 0;
        let is_near = |n: &&usize| is_alone || groups[**n].span.trace == span.trace;
        let free = same.iter().find(|n| groups[**n].call.served.is_empty() && is_near(n));
        let again = || same.iter().rev().find(|n| is_alone && groups[**n].call.sent <= span.call.sent);
        free.or_else(again).copied()
    }
}

/// Which calls are for one task, by their places: those with the same key, or for the same in the same trace; and what a job
/// did that was handed out again. And whether some were told apart by their order alone.
fn tasks(
    family: &Family<'_>,
    calls: &[Group<'_>],
    deletions: &Deletions<'_>,
    notes: &mut Vec<String>,
) -> (Vec<Vec<usize>>, bool) {
    let mut marks: BTreeMap<[String; 5], usize> = BTreeMap::new();
    let mut parts = Parts::new(calls.len());
    // What one client called in one trace, where nothing says what for; and how often each job called.
    let mut beside: BTreeMap<[&str; 3], Vec<usize>> = BTreeMap::new();
    let mut by_job: BTreeMap<u64, usize> = BTreeMap::new();
    let mut by_args: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    for (n, one) in calls.iter().enumerate() {
        let span = one.span;
        let call = &one.call;
        // Two that bear names are two, however alike their calls are.
        let task = family.named_task(span).map_or_else(String::new, |task| task.to_string());
        let mark = |kind: &str, service: &str, by: &str| [kind, service, &span.what, by, &task].map(str::to_owned);
        // Of a call whose client was not seen, only where it came to is known.
        let sides = [("from", &*span.service), ("at", one.at)];
        let by_key = call.key.iter().flat_map(|key| sides.map(|(side, service)| mark(side, service, key)));
        let mut own: Vec<_> = by_key.collect();
        if let Some(job) = family.line(span.id).find(|up| up.work != 0).filter(|job| job.job != 0) {
            let nth = by_job.entry(job.id).and_modify(|nth| *nth += 1).or_default();
            own.push(mark("job", &job.work.to_string(), &format!("{} {nth}", job.job)));
        }
        if !call.args.is_empty() {
            let args = key::canonical(&call.args.clone().into());
            by_args.entry(mark("args", &span.service, &args)).or_default().push(n);
        } else if !span.trace.is_empty() && task.is_empty() {
            beside.entry([&span.service, &span.what, &span.trace]).or_default().push(n);
        } else if !span.trace.is_empty() {
            own.push(mark("trace", &span.service, &span.trace));
        }
        for mark in own {
            parts.join([n, *marks.entry(mark).or_insert(n)]);
        }
    }
    let mut anew = 0;
    for mut of in by_args.into_values() {
        of.sort_by_key(|n| calls[*n].call.sent);
        for pair in of.windows(2) {
            let one = &calls[pair[0]];
            let next = &calls[pair[1]];
            if one.call.succeeded() && deletions.between(one.span, next.span) {
                // One key is one task all the same.
                anew += usize::from(parts.head(pair[0]) != parts.head(pair[1]));
            } else if !is_another(&one.call, &next.call) {
                parts.join([pair[0], pair[1]]);
            }
        }
    }
    let again = "Calls that ask for the same again, after a success and a DELETE there";
    notes.extend(how_many(anew, again, "Each is taken for another task."));
    let mut is_open = false;
    for of in beside.values() {
        retried(calls, of).for_each(|pair| parts.join(pair));
        let has_keys = of.iter().any(|n| calls[*n].call.key.is_some());
        is_open |= !has_keys && of.iter().any(|n| parts.head(*n) != parts.head(of[0]));
    }
    is_open |= join_alike(family, calls, &mut parts, notes);
    join_led(family, calls, &mut parts);
    (parts.all(), is_open)
}

/// Whether a client that asks for the same means it once more: it has a new key, though it had heard of a success.
fn is_another(call: &Call, next: &Call) -> bool {
    let heard = call.succeeded() && call.over().is_some_and(|at| at <= next.sent);
    heard && call.key.is_some() && next.key.is_some() && call.key != next.key
}

/// Joins what several attempts at one task led to: who is called again calls others again. Where one of them led to several
/// that nothing tells apart, nobody knows which came again.
fn join_led(family: &Family<'_>, calls: &[Group<'_>], parts: &mut Parts) {
    let places: BTreeMap<u64, usize> = calls.iter().zip(0..).map(|(one, n)| (one.span.id, n)).collect();
    let (mut led, mut firsts) = (BTreeMap::<_, Vec<usize>>::new(), BTreeMap::new());
    for (n, Group { span, call, .. }) in calls.iter().enumerate() {
        let Some(outer) = family.above(span, |up| places.contains_key(&up.id)) else { continue };
        let what = (&span.what, &call.key, key::canonical(&call.args.clone().into()));
        led.entry((places[&outer.id], what)).or_default().push(n);
    }
    for ((outer, what), of) in led {
        if of.iter().all(|n| parts.head(*n) == parts.head(of[0])) {
            parts.join([of[0], *firsts.entry((parts.head(outer), what)).or_insert(of[0])]);
        }
    }
}

/// Which of these calls follow which that had failed.
fn retried<'a>(calls: &'a [Group<'_>], of: &[usize]) -> impl Iterator<Item = [usize; 2]> + use<'a> {
    retries(of.iter().map(|n| (*n, &calls[*n].call, calls[*n].call.key.as_deref())).collect()).into_iter()
}

/// Where all calls are alike but for their keys, says so; where these lack as well, joins them by their order. Whether it did.
fn join_alike(family: &Family<'_>, calls: &[Group<'_>], parts: &mut Parts, notes: &mut Vec<String>) -> bool {
    // A tool's call and what came to the service may be two sides of the same.
    let (tools, mut all): (Vec<usize>, Vec<usize>) = (0..calls.len()).partition(|n| calls[*n].span.is_tool);
    if all.is_empty() {
        all = tools;
    }
    let first = &calls[all[0]];
    let alike = all.iter().map(|n| &calls[*n]).all(|one| {
        one.span.what == first.span.what
            && (one.span.service == first.span.service || one.at == first.at)
            && one.call.args.is_empty()
            && family.named_task(one.span).is_none()
    });
    if alike && all.iter().any(|n| calls[*n].call.key.is_some()) {
        if retried(calls, &all).any(|[call, next]| parts.head(call) != parts.head(next)) {
            notes.push(
                "Only their keys tell the calls apart. Where the client makes up a new one for each attempt, they are one \
                 task: --key-attribute none shows them so."
                    .to_owned(),
            );
        }
        return false;
    }
    let is_open = alike && all.len() <= ALIKE_MAX && all.iter().any(|n| parts.head(*n) != parts.head(all[0]));
    if is_open {
        retried(calls, &all).for_each(|pair| parts.join(pair));
    }
    is_open
}
