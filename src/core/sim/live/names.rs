//! Interns the keys, arguments and customers that clients send.
//!
//! The simulator compares numbers, so each distinct value gets one. A query for an unknown value uses `u32::MAX`, which
//! matches nothing. Arguments *look alike* if they agree in the fields that a lookup compares, such as the amount.

use std::collections::BTreeMap;

use crate::model::effect::Effect;
use crate::model::participants::{ArgsClass, ArgsClasses};
use crate::model::task::Args;
use crate::model::{ArgsId, Text, Time, key};
use crate::sim::queue::LookupQuery;
use crate::trace::{ChargeId, Key, KeyId, Trace};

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
    /// Only charges whose `object` argument has this value.
    pub object: Option<&'static str>,
    /// The last charge of the previous page.
    pub after: Option<ChargeId>,
}

#[derive(Debug)]
pub(super) struct Interner {
    /// How the service tells the arguments apart.
    pub(super) classes: ArgsClasses,
    /// Says which arguments look alike.
    effect: Effect,
    args: BTreeMap<String, ArgsId>,
    latest_args: Option<ArgsId>,
    /// Look-alike classes, by the canonical form of their shared fields.
    look_alikes: BTreeMap<String, u32>,
    customers: BTreeMap<String, u32>,
    pub(super) keys: BTreeMap<String, KeyId>,
    /// The total size of all distinct arguments.
    pub(super) args_bytes: usize,
}

impl Interner {
    pub(super) fn new(effect: Effect) -> Self {
        Self {
            classes: ArgsClasses::default(),
            effect,
            args: BTreeMap::new(),
            look_alikes: BTreeMap::new(),
            customers: BTreeMap::new(),
            keys: BTreeMap::new(),
            args_bytes: 0,
            latest_args: None,
        }
    }

    pub(super) fn key(&mut self, text: &str, trace: &mut Trace) -> Key {
        if let Some(id) = self.keys.get(text) {
            return Key::Given(*id);
        }
        let id = trace.learn_key(Text::new(text));
        self.keys.insert(text.to_owned(), id);
        Key::Given(id)
    }

    pub(super) fn number_args(&mut self, args: Args, trace: &mut Trace) -> ArgsId {
        // Retries repeat the newest arguments, and comparing is far cheaper than canonicalising.
        if let Some(id) = self.latest_args.filter(|id| *trace.args(*id) == args) {
            return id;
        }
        let id = self.intern_args(args, trace);
        *self.latest_args.insert(id)
    }

    fn intern_args(&mut self, args: Args, trace: &mut Trace) -> ArgsId {
        let canonical = key::canonical(&args.to_value());
        if let Some(id) = self.args.get(&canonical) {
            return *id;
        }
        self.args_bytes += canonical.len();
        let id = trace.learn_args(args);
        self.class_args(trace.args(id), id);
        id
    }

    /// Registers the fingerprint and look-alike class of these arguments.
    pub(super) fn class_args(&mut self, args: &Args, id: ArgsId) {
        // The same arguments have the same fingerprint, whatever task they are for.
        let fingerprint = self.args.entry(key::canonical(&args.to_value())).or_insert(id).0;
        let look_alike = self.look_alike(args);
        self.classes.learn(ArgsClass { look_alike, fingerprint });
    }

    pub(super) fn look_alike(&mut self, args: &Args) -> u32 {
        let customer = args.customer().map_or_else(String::new, |customer| customer.to_string());
        let customer = number(&mut self.customers, customer);
        let fields = self.shared_fields(args);
        let look_alike = number(&mut self.look_alikes, fields);
        self.classes.learn_customer(look_alike, customer);
        look_alike
    }

    /// The canonical form of the fields that look-alikes share.
    fn shared_fields(&self, args: &Args) -> String {
        let alike = self.effect.alike(args).into_iter();
        key::canonical(&alike.map(|(name, value)| (name, value.clone())).collect())
    }

    pub(super) fn lookup_for(&self, query: &Query) -> LookupQuery {
        match query {
            Query::All | Query::Newest(Newest { customer: None, .. }) => LookupQuery::All,
            Query::Charge(charge) => LookupQuery::Charge(*charge),
            Query::Customer(name) | Query::Newest(Newest { customer: Some(name), .. }) => {
                // The empty name is reserved for charges without a customer.
                let known = if name.is_empty() { None } else { self.customers.get(name) };
                LookupQuery::Customer(known.copied().unwrap_or(u32::MAX))
            }
            Query::Like(args, since) => {
                let class = self.look_alikes.get(&self.shared_fields(args)).copied().unwrap_or(u32::MAX);
                // Time zero means no limit. `Some` would exclude the charges from before the run.
                LookupQuery::LookAlike { class, since: Some(*since).filter(|since| *since > Time::ZERO) }
            }
            Query::Key(text) => LookupQuery::Key(Key::Given(self.keys.get(text).copied().unwrap_or(KeyId(u32::MAX)))),
        }
    }
}

/// Interns a string. Ids count from 0.
fn number(known: &mut BTreeMap<String, u32>, text: String) -> u32 {
    let next = u32::try_from(known.len()).unwrap_or(u32::MAX);
    *known.entry(text).or_insert(next)
}
