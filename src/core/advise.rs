//! Advice about one's own service and client: ten plain questions, each answer a change of a scenario; then what the
//! search says of it, the smallest mend, and what is left to do.
//!
//! The questions are data (`assets/advise.json`): an answer holds a JSON merge patch (RFC 7386) of the scenario's file
//! form. Which answer is given is read back from the scenario, so that a preset, or a file, prefills them.

pub mod checklist;
pub mod prevent;

use std::sync::atomic::AtomicBool;

use serde::Deserialize;
use serde_json::{Value, json};

use crate::model::by_name::Preset;
use crate::model::contract::InProgress;
use crate::model::fault::OutageAnswer;
use crate::model::number::{counted, thousands};
use crate::model::{Contract, Fault, FaultPlan, Scenario, Span, Strategy, Text, json};
use crate::search::mend::{Mend, Swept, is_unsafe, is_wrong, least_wrong, looks, mend, sweep};
use crate::search::{Bounds, explore};

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Question {
    /// Its name on the command line.
    pub id: String,
    pub label: Text,
    pub ask: Text,
    pub answers: Vec<Answer>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Answer {
    /// Its name on the command line.
    pub id: String,
    pub say: Text,
    /// What to do so that it holds; none where nobody can bring that about, or no client is safer for it.
    pub todo: Option<Text>,
    set: Value,
}

#[derive(Clone, Debug)]
pub struct Advice {
    /// The policy, its service, and what else was answered.
    pub scenario: Scenario,
    /// What the policy comes to under every plan.
    pub now: Swept,
    pub mend: Remedy,
    /// Where only the service can make it safe, or nothing does: the policy that goes wrong least often.
    pub meanwhile: Option<Mend>,
}

#[derive(Clone, Debug)]
pub enum Remedy {
    Unneeded,
    Policy(Mend),
    /// No policy alone: another answer as well, or two where one is not enough, and a policy with them.
    Answers {
        answers: Vec<Answer>,
        scenario: Box<Scenario>,
        mend: Mend,
    },
    None,
}

pub fn questions() -> Vec<Question> {
    serde_json::from_str(include_str!("assets/advise.json")).expect("the questions are read in a test")
}

/// What is asked about a run: its service and its client. What went wrong there is left aside.
pub fn about(run: &Scenario) -> Scenario {
    let fault = Fault { name: Text::new("none"), plan: FaultPlan::default() };
    Scenario { fault, about: None, expect: None, ..run.clone() }
}

/// What is asked about before anything is answered: a client without a key that tries three times.
pub fn begun(contract: Contract) -> Scenario {
    let strategy = Strategy::preset("naive-retry");
    let fault = Fault::preset("none");
    Scenario { contract, ..Scenario::new(strategy.expect("a preset"), fault.expect("a preset")) }
}

impl Question {
    /// Which of its answers holds of a scenario, counted from 0; none where none does.
    pub fn given(&self, scenario: &Scenario) -> Option<usize> {
        // Whatever it is called, the same fields are the same answer.
        let given = |answer: &Answer| answer.apply(scenario).is_ok_and(|changed| is_same(&changed, scenario));
        self.answers.iter().position(given)
    }

    /// The answer that holds of a scenario, in words; where none does, whose the value is.
    pub fn said(&self, scenario: &Scenario) -> String {
        let say = |given: usize| scenario.task.effect().say(&self.answers[given].say);
        self.given(scenario).map_or_else(|| self.otherwise(scenario), say)
    }

    /// The one value that is asked about, or whose the several are.
    fn otherwise(&self, scenario: &Scenario) -> String {
        let mut own = scenario.written_out();
        let mut asked = &self.answers[0].set;
        while let Value::Object(fields) = asked {
            let mut fields = fields.iter();
            let (Some((name, value)), None) = (fields.next(), fields.next()) else {
                let service = self.answers.iter().any(Answer::is_of_service);
                let name = if service { scenario.contract.name.to_string() } else { scenario.strategy.title() };
                return format!("as in \"{name}\"");
            };
            (own, asked) = (own[name].take(), value);
        }
        serde_json::from_value(own.clone()).map_or_else(|_| json::plain(&own), Span::human)
    }
}

impl Answer {
    /// Whether it is the service that answers so, and not the client.
    pub fn is_of_service(&self) -> bool {
        self.set.get("contract").is_some()
    }

    /// Whether it says what sends again beneath the client.
    fn is_of_transport(&self) -> bool {
        self.set.pointer("/strategy/transport").is_some()
    }

    /// The scenario with this answer, unless that makes no sense together with the others.
    pub fn apply(&self, scenario: &Scenario) -> Result<Scenario, json::Errors> {
        answered(scenario, &[self])
    }
}

/// The scenario with all of these answers, unless they make no sense together.
pub fn answered(scenario: &Scenario, answers: &[&Answer]) -> Result<Scenario, json::Errors> {
    let mut document = scenario.written_out();
    for answer in answers {
        merge(&mut document, &answer.set);
    }
    // Nobody has written this document: its lines say nothing.
    let mut changed = Scenario::from_json(&document.to_string()).map_err(json::Errors::without_lines)?;
    if is_same(&changed, scenario) {
        return Ok(scenario.clone());
    }
    changed.strategy.name = name_of(&changed.strategy, "your-client");
    if !is_same_service(&changed.contract, &scenario.contract) {
        changed.contract = Contract { name: Text::new("your-service"), source: None, ..changed.contract };
    }
    Ok(changed)
}

/// Whether two scenarios answer the same, whatever they and their parts are called.
pub fn is_same(one: &Scenario, other: &Scenario) -> bool {
    let strategy = Strategy { name: one.strategy.name.clone(), ..other.strategy.clone() };
    let name = one.name.clone();
    let contract = one.contract.clone();
    is_same_service(&one.contract, &other.contract) && *one == Scenario { name, strategy, contract, ..other.clone() }
}

/// Whether two services promise the same, whatever they are called.
pub fn is_same_service(one: &Contract, other: &Contract) -> bool {
    *one == Contract { name: one.name.clone(), source: one.source.clone(), ..other.clone() }
}

/// The name of the preset that a strategy is but for its name, or this one.
fn name_of(strategy: &Strategy, otherwise: &str) -> Text {
    let called = |name: &str| Strategy { name: Text::new(name), ..strategy.clone() };
    Text::new(Strategy::names().into_iter().find(|name| called(name).known_as().is_some()).unwrap_or(otherwise))
}

/// RFC 7386.
fn merge(target: &mut Value, patch: &Value) {
    let Value::Object(patch) = patch else { return *target = patch.clone() };
    if !target.is_object() {
        *target = json!({});
    }
    for (name, value) in patch {
        merge(&mut target[name], value);
    }
    target.as_object_mut().expect("an object").retain(|_, value| !value.is_null());
}

/// How far is searched. A library that sends again stands two faults of single calls: only a service that is down for a while
/// gets past it, to what the client does then.
pub fn bounds(scenario: &Scenario) -> Bounds {
    let bounds = Bounds { calls: 3, faults: 2, ..Bounds::default() };
    let Some(transport) = &scenario.strategy.transport else { return bounds };
    let calls = (transport.retries.get() + 1).clamp(bounds.calls, CALLS_MAX);
    Bounds { calls, outages: vec![OutageAnswer::Nothing], ..bounds }
}

/// The most calls that are struck: more would take longer than anybody waits for a key.
const CALLS_MAX: u32 = 12;

/// A scenario as it is judged. Where a repeat may run beside the first request, that one takes its time: else the two would
/// never meet.
fn judged(scenario: &Scenario) -> Scenario {
    let mut judged = scenario.clone();
    if judged.contract.in_progress == InProgress::BothRun && judged.contract.processing.is_zero() {
        judged.contract.processing = Span::secs(2);
    }
    judged
}

/// Whether the search for an answer ends soon.
pub fn is_affordable(scenario: &Scenario) -> bool {
    explore::is_affordable(scenario, &bounds(scenario))
}

/// What is said where it does not.
pub const TOO_LONG: &str =
    "found runs so long that no search of them would end soon, allowed: fewer attempts, such as 10";

/// What a scenario's policy comes to under every plan. What would mend it is not looked for. Where `stop` is raised before the
/// end, here and below, what comes back is worth nothing.
pub fn judge(scenario: &Scenario, stop: &AtomicBool) -> Advice {
    let now = sweep(&judged(scenario), &bounds(scenario), is_unsafe, stop);
    Advice { scenario: scenario.clone(), now, mend: Remedy::Unneeded, meanwhile: None }
}

/// The same, and what would mend the policy: another policy; where none is right, one more thing that can be done, and a
/// policy with it.
pub fn advise(scenario: &Scenario, stop: &AtomicBool) -> Advice {
    let mut advice = judge(scenario, stop);
    if !advice.is_safe() || advice.now.false_failures > 0 {
        advice.mend = remedy(scenario, &advice.now, stop);
    }
    if !advice.is_safe_when_mended() {
        advice.meanwhile = least_wrong(&judged(scenario), &bounds(scenario), is_wrong, stop).map(named);
    }
    advice
}

fn remedy(scenario: &Scenario, now: &Swept, stop: &AtomicBool) -> Remedy {
    let bounds = bounds(scenario);
    let right = |scenario: &Scenario| {
        let scenario = judged(scenario);
        let strict = mend(&scenario, &bounds, is_wrong, stop);
        // Where it is safe as it is, only what also reports no false failure is better.
        if now.is_right() { strict } else { strict.or_else(|| mend(&scenario, &bounds, is_unsafe, stop)) }
    };
    let mend = right(scenario).map(named);
    if now.is_right() || mend.as_ref().is_some_and(|mend| !mend.strategy.verify.looks_alike()) {
        return mend.map_or(Remedy::None, Remedy::Policy);
    }
    // What a service that takes no keys would do with them, nobody knows: it is asked for what is usual.
    let mut keyed = scenario.clone();
    if !keyed.contract.stores_keys() {
        let Contract { retention, repeat, in_progress, .. } = Contract::default();
        keyed.contract = Contract { retention, in_progress, repeat, ..keyed.contract };
    }
    // What is one's own comes before what is the service's, and before a look that may find another order's charge.
    let answers = one_policy(scenario).into_iter();
    let answers = answers.chain(questions().into_iter().rev().flat_map(|question| question.answers));
    let answers = answers.filter(|answer| answer.todo.is_some() && (mend.is_none() || !answer.is_of_service()));
    let answers: Vec<Answer> = answers.collect();
    let each = (0..answers.len()).map(|n| vec![&answers[n]]);
    // Where something is safe already, two changes at once are no smaller mend.
    let pairs = answers.iter().enumerate().filter(|_| mend.is_none());
    let pairs = pairs.flat_map(|(n, one)| answers[n + 1..].iter().map(move |other| vec![one, other]));
    let mut tried = vec![scenario.clone()];
    let mended = each.chain(pairs).find_map(|answers| {
        let asked = if asks_service(answers.iter().copied()) { &keyed } else { scenario };
        let changed = answered(asked, &answers).ok()?;
        if tried.iter().any(|tried| is_same(tried, &changed)) {
            return None;
        }
        tried.push(changed.clone());
        let crashes = |scenario: &Scenario| scenario.strategy.crash.is_some();
        let is_other_above = changed.others != scenario.others || changed.strategy.crash != scenario.strategy.crash;
        // No crash is invented, and no other task left out. Who starts the task is harder to change than how one looks.
        let is_worse = mend.is_some()
            || (crashes(&changed) && !crashes(scenario))
            || changed.tasks().len() < scenario.tasks().len();
        if is_other_above && is_worse {
            return None;
        }
        let found = named(right(&changed)?);
        let is_better = mend.is_none() || !found.strategy.verify.looks_alike();
        let answers = || answers.into_iter().cloned().collect();
        is_better.then(|| Remedy::Answers { answers: answers(), scenario: Box::new(changed), mend: found })
    });
    mended.or(mend.map(Remedy::Policy)).unwrap_or(Remedy::None)
}

/// For agents with policies of their own: that of the first for all. No crash is invented for any, nor left out.
fn one_policy(scenario: &Scenario) -> Option<Answer> {
    let mut others = scenario.written_out()["others"].take();
    let own = others.as_array_mut()?.iter_mut().filter_map(|other| other.as_object_mut()?.remove("strategy")).count();
    let id = "one-policy".to_owned();
    let say = Text::new("as the first agent does");
    let todo = Some(Text::new("Have every agent retry as the first one does."));
    let differ = own > 0 && scenario.players().all(|(_, strategy, _)| strategy.crash.is_none());
    differ.then(|| Answer { id, say, todo, set: json!({ "others": others }) })
}

/// Whether any of it is for the service to do.
fn asks_service<'a>(answers: impl IntoIterator<Item = &'a Answer>) -> bool {
    answers.into_iter().any(Answer::is_of_service)
}

fn named(mend: Mend) -> Mend {
    let name = name_of(&mend.strategy, "mended");
    Mend { strategy: Strategy { name, ..mend.strategy }, ..mend }
}

impl Advice {
    pub const fn is_safe(&self) -> bool {
        self.now.is_right()
    }

    /// The smallest run that goes wrong; none where none does.
    pub fn counterexample(&self) -> Option<Scenario> {
        let (plan, _) = self.now.wrong.clone()?;
        let fault = Fault { name: Text::new("found by search"), plan };
        let name = Text::new(&format!("{} under {}", self.scenario.strategy.name, self.scenario.contract.name));
        Some(Scenario { name, fault, ..judged(&self.scenario) })
    }

    pub fn told(&self) -> String {
        let now = &self.now;
        let bounds = bounds(&self.scenario).brief(&self.scenario);
        let plans = thousands(now.plans);
        let also = |n: u64, what: &str| if n == 0 { String::new() } else { format!(" In {} {what}.", thousands(n)) };
        let falsely = also(now.false_failures, "it reports a failure although it took effect");
        let looks = also(now.escalations, "a person has to look");
        match &now.wrong {
            _ if now.never_works.is_some() => now.idle().unwrap_or_default().to_owned(),
            None if now.too_long > 0 => {
                format!("Not certain: the runs of {} have too many events.", counted(now.too_long, "fault plan"))
            }
            None => format!("Safe under all {plans} fault plans, {bounds}.{falsely}{looks}"),
            Some((plan, kind)) => {
                let at = if plan.is_empty() {
                    "even where nothing goes wrong".to_owned()
                } else {
                    format!("where {}", plan.describe())
                };
                format!("Not safe: {kind}, {at}. Tried: {plans} fault plans, {bounds}.{falsely}")
            }
        }
    }

    pub fn mend_told(&self) -> String {
        let policy = |mend: &Mend, scenario: &Scenario| {
            let changes = changes(scenario, mend);
            if changes.is_empty() { "the policy as it is".to_owned() } else { changes.join("; ") }
        };
        let with = |mend: &Mend, scenario: &Scenario| {
            let looks = looks(mend.swept.escalations);
            let calls = counted(mend.swept.calls, "call");
            format!("{}. {}: {looks}, at most {calls}.", policy(mend, scenario), holds(&mend.swept))
        };
        let told = match &self.mend {
            Remedy::Unneeded => "Nothing needs to be mended.".to_owned(),
            Remedy::None if self.is_safe() => {
                "No policy of the usual parts is safe and reports no failure that was none.".to_owned()
            }
            Remedy::None => "No policy of the usual parts is safe, whichever two other answers are changed.".to_owned(),
            Remedy::Policy(mend) => format!("The smallest mend: {}", with(mend, &self.scenario)),
            Remedy::Answers { answers, scenario, mend } => {
                let todo = todo(answers, scenario).join(" ");
                let alone = if asks_service(answers) {
                    "No policy of the client alone is safe."
                } else {
                    "No other key or number of tries is enough."
                };
                format!("{alone} {todo} With that: {}", with(mend, scenario))
            }
        };
        let Some(least) = &self.meanwhile else { return told };
        let fails = fails(&least.swept);
        let idle = least.swept.idle().map(str::to_owned);
        let until = if matches!(self.mend, Remedy::None) { "The" } else { "Until then, the" };
        let least = format!("{until} least goes wrong with {}.", policy(least, &self.scenario));
        [Some(told), Some(least), fails, idle].into_iter().flatten().collect::<Vec<_>>().join(" ")
    }

    /// The scenario as one can have it today: with the mend, where all of it is one's own to do; else against the service
    /// as it is, with the policy that goes wrong least often.
    pub fn mended(&self) -> Scenario {
        let (scenario, mend) = self.today();
        let strategy = mend.map_or(&scenario.strategy, |mend| &mend.strategy);
        Scenario { strategy: strategy.clone(), ..judged(scenario) }
    }

    fn today(&self) -> (&Scenario, Option<&Mend>) {
        match &self.mend {
            Remedy::Policy(mend) => (&self.scenario, Some(mend)),
            Remedy::Answers { answers, scenario, mend } if !asks_service(answers) => (scenario, Some(mend)),
            _ => (&self.scenario, self.meanwhile.as_ref()),
        }
    }

    /// Whether a person has to look then, under any plan.
    fn asks_a_person(&self) -> bool {
        self.today().1.map_or(&self.now, |mend| &mend.swept).escalations > 0
    }

    /// Whether that is safe.
    pub fn is_safe_when_mended(&self) -> bool {
        match &self.mend {
            Remedy::Unneeded | Remedy::Policy(_) => true,
            Remedy::Answers { answers, .. } => !asks_service(answers),
            Remedy::None => self.is_safe(),
        }
    }
}

/// Under how many plans a policy that is safe is so.
fn holds(Swept { plans, false_failures, .. }: &Swept) -> String {
    let plans = thousands(*plans);
    let falsely = thousands(*false_failures);
    match false_failures {
        0 => format!("Right under all {plans} fault plans"),
        _ => format!(
            "Safe under all {plans} fault plans, though in {falsely} it reports a failure although it took effect"
        ),
    }
}

/// Under how many it is not, and the smallest of them; none where there is none.
fn fails(Swept { plans, wrongs, wrong, .. }: &Swept) -> Option<String> {
    let (plan, kind) = wrong.as_ref()?;
    let wrongs = thousands(*wrongs);
    let plans = thousands(*plans);
    Some(format!("It fails in {wrongs} of {plans} fault plans: {kind}, where {}.", plan.describe()))
}

/// What to do so that these answers hold.
fn todo(answers: &[Answer], scenario: &Scenario) -> Vec<String> {
    answers.iter().flat_map(|answer| &answer.todo).map(|todo| scenario.task.effect().say(todo)).collect()
}

/// What a mend changes, in the words of the questions, and what none of them asks about in those of the strategy.
pub fn changes(scenario: &Scenario, mend: &Mend) -> Vec<String> {
    let mended = Scenario { strategy: mend.strategy.clone(), ..scenario.clone() };
    let all = questions();
    let mut changes = Vec::new();
    let mut answers = Vec::new();
    for question in &all {
        let Some(given) = question.given(&mended).filter(|given| question.given(scenario) != Some(*given)) else {
            continue;
        };
        let answer = &question.answers[given];
        changes.push(format!("{}: {} (now: {})", question.label, question.said(&mended), question.said(scenario)));
        answers.push(answer);
    }
    // Some make sense only together.
    let told = answered(scenario, &answers).unwrap_or_else(|_| scenario.clone()).strategy;
    let beneath = match &mend.strategy.transport {
        mended if *mended == told.transport => None,
        Some(_) => Some("have what the library or a proxy beneath sends again carry the same key"),
        None => Some("turn off what the library or a proxy beneath sends again"),
    };
    changes.extend(beneath.map(str::to_owned));
    let known = Strategy { transport: mend.strategy.transport.clone(), ..told };
    let sentences = |text: &str| {
        let text = scenario.task.effect().say(text);
        let each = text.split(". ").map(|said| said.trim().trim_end_matches('.').to_owned());
        each.filter(|said| !said.is_empty()).collect::<Vec<_>>()
    };
    let told = sentences(&known.describe());
    changes.extend(sentences(&mend.strategy.describe()).into_iter().filter(|said| !told.contains(said)));
    let mended = sentences(&mend.strategy.describe_more());
    let dropped = sentences(&known.describe_more()).into_iter().filter(|said| !mended.contains(said));
    changes.extend(dropped.map(|said| format!("no longer: {said}")));
    changes
}
