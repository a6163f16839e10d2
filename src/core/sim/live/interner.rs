//! Interns the keys, arguments and customers that clients send.
//!
//! The simulator compares numbers instead of text. The trace *learns* each new value: it stores a key under a `KeyId`,
//! and a set of arguments under an `ArgsId`. If a client sends the same value again, the interner returns the same id.
//!
//! It also gives each set of arguments its [`ArgsClass`].

use std::collections::BTreeMap;

use crate::model::effect::Effect;
use crate::model::participants::{ArgsClass, ArgsClasses};
use crate::model::task::Args;
use crate::model::{ArgsId, Text, Time, key};
use crate::sim::queue::LookupQuery;
use crate::trace::{ChargeId, Key, KeyId, Trace};

/// Stands in a query for a value that no client has sent, and so matches nothing.
const UNKNOWN_ID: u32 = u32::MAX;

/// A client's ledger query.
#[derive(Clone, Debug)]
pub enum Query {
    /// Every charge.
    All,
    /// A customer's charges.
    Customer(String),
    /// Charges that resemble these arguments, committed at or after this time.
    Like(Args, Time),
    /// One charge.
    Charge(ChargeId),
    /// The charges with this idempotency key.
    Key(String),
    /// A page of a list.
    Newest(Newest),
}

/// A page of charges, newest first.
#[derive(Clone, Debug, Default)]
pub struct Newest {
    /// Only this customer's charges.
    pub customer: Option<String>,
    /// Only charges whose `object` argument has this value. The mock of Stripe's API notes there which endpoint made a
    /// charge. For example, `"charge"` stands for `POST /v1/charges`.
    pub object: Option<&'static str>,
    /// The last charge of the previous page.
    pub after: Option<ChargeId>,
}

#[derive(Debug)]
pub(super) struct Interner {
    /// The table in which the service looks up whether two `ArgsId`s have equal arguments, or look alike.
    pub(super) args_classes: ArgsClasses,
    /// The kind of write that the service performs, such as a charge. It decides which fields a lookup compares.
    effect: Effect,
    /// The first id of each distinct set of arguments, by its canonical JSON.
    args: BTreeMap<String, ArgsId>,
    /// The id that `intern_args` returned last.
    latest_args: Option<ArgsId>,
    /// Look-alike ids, by the canonical form of the fields that a lookup compares.
    look_alikes: BTreeMap<String, u32>,
    /// The id of each customer, by name.
    customers: BTreeMap<String, u32>,
    pub(super) keys: BTreeMap<String, KeyId>,
    /// The total size of all distinct arguments.
    pub(super) args_bytes: usize,
}

impl Interner {
    pub(super) fn new(effect: Effect) -> Self {
        Self {
            args_classes: ArgsClasses::default(),
            effect,
            args: BTreeMap::new(),
            look_alikes: BTreeMap::new(),
            customers: BTreeMap::new(),
            keys: BTreeMap::new(),
            args_bytes: 0,
            latest_args: None,
        }
    }

    pub(super) fn intern_key(&mut self, text: &str, trace: &mut Trace) -> Key {
        if let Some(id) = self.keys.get(text) {
            return Key::Given(*id);
        }
        let id = trace.learn_key(Text::new(text));
        self.keys.insert(text.to_owned(), id);
        Key::Given(id)
    }

    /// The id of a client's arguments. It is new only if no equal arguments are known.
    pub(super) fn intern_args(&mut self, args: Args, trace: &mut Trace) -> ArgsId {
        // A retry usually repeats the latest arguments. Comparing with those is far cheaper than building their JSON.
        if let Some(id) = self.latest_args.filter(|id| *trace.args(*id) == args) {
            return id;
        }
        let id = self.intern_args_by_json(args, trace);
        self.latest_args = Some(id);
        id
    }

    fn intern_args_by_json(&mut self, args: Args, trace: &mut Trace) -> ArgsId {
        let canonical = key::canonical(&args.to_value());
        if let Some(id) = self.args.get(&canonical) {
            return *id;
        }
        self.args_bytes += canonical.len();
        let id = trace.learn_args(args);
        self.register_args(trace.args(id), id);
        id
    }

    /// Adds arguments that the trace has stored under `id` to the interner's tables. They come from a client, or from
    /// the scenario when the run starts.
    ///
    /// Call this in the order of the ids, because each call appends one row to `args_classes`.
    pub(super) fn register_args(&mut self, args: &Args, id: ArgsId) {
        // The service treats arguments as equal if they have the same `fingerprint`. Here that is not a hash, but the
        // first id that these arguments got. If a scenario has equal arguments under the ids 0 and 1, both get 0.
        let ArgsId(first_equal_id) = *self.args.entry(key::canonical(&args.to_value())).or_insert(id);
        let look_alike = self.intern_look_alike(args);
        self.args_classes.learn(ArgsClass { look_alike, fingerprint: first_equal_id });
    }

    /// Returns the look-alike id of these arguments, and notes which customer that id belongs to.
    pub(super) fn intern_look_alike(&mut self, args: &Args) -> u32 {
        let customer = args.customer().map_or_default(|customer| customer.to_string());
        let customer = intern(&mut self.customers, customer);
        let fields = self.canonical_lookup_fields(args);
        let look_alike = intern(&mut self.look_alikes, fields);
        self.args_classes.learn_customer(look_alike, customer);
        look_alike
    }

    /// The canonical JSON of only those arguments that a lookup compares.
    fn canonical_lookup_fields(&self, args: &Args) -> String {
        let compared_fields: Vec<_> = self.effect.alike(args);
        key::canonical(&compared_fields.into_iter().map(|(name, value)| (name, value.clone())).collect())
    }

    /// Translates a client's query into the simulator's numbers, without interning anything.
    ///
    /// For a page (`Newest`), only the customer is translated. `LiveSimulator::run_query` then filters by `object` and `after`.
    pub(super) fn lookup_for(&self, query: &Query) -> LookupQuery {
        match query {
            Query::All | Query::Newest(Newest { customer: None, .. }) => LookupQuery::All,
            Query::Charge(charge) => LookupQuery::Charge(*charge),
            Query::Customer(name) | Query::Newest(Newest { customer: Some(name), .. }) => {
                // Charges without a customer are interned under the empty name, and a query must not find them by it.
                let known = if name.is_empty() { None } else { self.customers.get(name) };
                LookupQuery::Customer { customer_id: known.copied().unwrap_or(UNKNOWN_ID) }
            }
            Query::Like(args, since) => {
                let fields = self.canonical_lookup_fields(args);
                let look_alike_id = self.look_alikes.get(&fields).copied().unwrap_or(UNKNOWN_ID);
                // A query since time zero must also find the charges from before the run. Those have no commit time,
                // so only a query without `since` finds them.
                let since = if *since == Time::ZERO { None } else { Some(*since) };
                LookupQuery::LookAlike { look_alike_id, since }
            }
            Query::Key(text) => LookupQuery::Key(Key::Given(self.keys.get(text).copied().unwrap_or(KeyId(UNKNOWN_ID)))),
        }
    }
}

/// Interns a string. Ids count from 0.
fn intern(known: &mut BTreeMap<String, u32>, text: String) -> u32 {
    let next = u32::try_from(known.len()).unwrap_or(u32::MAX);
    *known.entry(text).or_insert(next)
}
