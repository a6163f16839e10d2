//! Decides which object a logged response describes, without regard to the order of its fields.
//!
//! In `{"ticketId": 7, "boardId": 1, "reqId": 5}`, the `reqId` is a *tracing id*, which identifies only the request.
//! Either of the others, the *main ids*, may be that of the returned object. So a second response proves another object
//! only if all the main ids change. If only some do, it merely suggests one.

use std::collections::BTreeMap;

use retryscope_core::model::json::unquoted_text;
use serde_json::Value;

use super::CallOutcome;
use crate::evidence::access::Access;
use crate::evidence::guard_reply::{ListedArguments, ListedCall};
use crate::evidence::route_objects::{RouteObjects, path_and_query};
use crate::evidence::{Fingerprint, Outcome, Response, fields, is_object_id_field};
use crate::import::memory;

#[derive(Clone, Debug)]
pub(in crate::import) struct LoggedResponse {
    pub evidence: Response,
    /// Sorted, with one item for each path.
    main_ids: Box<[IdField]>,
    /// The ids at any depth, except tracing ids. Sorted, with one item for each path.
    all_ids: Box<[IdField]>,
    /// Whether a later response could fill in a field.
    has_null: bool,
    /// The object to which a 301 or 302 leads.
    pub redirect: Option<Box<RedirectTarget>>,
    /// Whether the body reports a timeout or the like, although the status is a success.
    pub has_ambiguous_error: bool,
    pub origin: ResponseOrigin,
    /// The earlier calls that a warning of the guard describes.
    pub listed_calls: Box<[ListedCall]>,
}

/// What stands behind a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::import) enum ResponseOrigin {
    Service,
    /// The service sent it, but the request itself supplied all its main ids.
    EchoOfRequest,
    /// The guard sent nothing, and gave the call the result of an earlier one.
    GuardReplay,
    /// The guard wrote an error: a warning, a refusal, or the replay of an error.
    GuardError,
}

/// A `Location` that names an object, such as `/orders/41`.
#[derive(Clone, Copy, Debug)]
pub(in crate::import) struct RedirectTarget {
    /// A hash of the path without its ids. It is equal for `/orders/41` and `/orders/42`.
    pub collection: Fingerprint,
    pub objects: RouteObjects,
}

impl RedirectTarget {
    /// `None` for a page without an id, and for a login or a search.
    pub(in crate::import) fn of(location: &str) -> Option<Self> {
        let objects = RouteObjects::of(location);
        let path = path_and_query(location).split('?').next()?;
        if objects == RouteObjects::default() || Access::of_request("POST", path) == Access::Read {
            return None;
        }
        let names: Vec<&str> = path.split('/').filter(|segment| !segment.contains(char::is_numeric)).collect();
        Some(Self { collection: Fingerprint::of(names), objects })
    }
}

/// If the field is inside a list, `values` covers all the items.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct IdField {
    path: Fingerprint,
    values: Fingerprint,
}

impl LoggedResponse {
    /// `None` if the body names no object.
    pub(in crate::import) fn naming_object(evidence: Response, body: &Value) -> Option<Self> {
        let search = IdSearch::of(body);
        let main_ids = merge_by_path(search.main_ids());
        if main_ids.is_empty() {
            return None;
        }

        let all_ids = merge_by_path(search.ids.iter().filter(|id| !id.rank.is_in_tracing_object));
        let mut main_values: Vec<Fingerprint> = main_ids.iter().map(|id| id.values).collect();
        main_values.sort_unstable();
        let evidence = evidence.with_primary_id(Fingerprint::of(main_values));
        Some(Self { main_ids, all_ids, has_null: search.has_null, ..Self::without_object(evidence) })
    }

    pub(in crate::import) fn without_object(evidence: Response) -> Self {
        Self {
            evidence,
            main_ids: Box::default(),
            all_ids: Box::default(),
            has_null: false,
            redirect: None,
            has_ambiguous_error: false,
            origin: ResponseOrigin::Service,
            listed_calls: Box::default(),
        }
    }

    pub(in crate::import) fn guard_replay() -> Self {
        Self { origin: ResponseOrigin::GuardReplay, ..Self::without_object(Response::new(Outcome::Replay)) }
    }

    pub(in crate::import) fn guard_error(outcome: CallOutcome, listed_calls: Vec<ListedCall>) -> Self {
        let without_object = Self::without_object(Response::new(outcome.conclusion()));
        Self { origin: ResponseOrigin::GuardError, listed_calls: listed_calls.into(), ..without_object }
    }

    /// The evidence of this response. If it shares a main id with `earlier`, both get the same primary id.
    pub(in crate::import) fn evidence_after(&self, earlier: &Self) -> Response {
        let shares_id = match (&*earlier.main_ids, &*self.main_ids) {
            // A replay may have a shorter form, such as `{"id": 7}` for `{"orderId": 7, "shopId": 1}`.
            ([only], others) | (others, [only]) => others.iter().any(|id| id.values == only.values),
            (earlier_ids, ids) => ids.iter().any(|id| earlier_ids.binary_search(id).is_ok()),
        };
        match earlier.evidence.primary_id() {
            Some(id) if shares_id => self.evidence.with_primary_id(id),
            _ => self.evidence,
        }
    }

    /// Whether `later` keeps every id, and only adds more, as when an order's `paymentId` and `payment` were null.
    pub(in crate::import) fn is_only_filled_in_by(&self, later: &Self) -> bool {
        self.has_null && self.all_ids.iter().all(|id| later.all_ids.binary_search(id).is_ok())
    }

    /// The memory that counts towards the limit of an import.
    pub(in crate::import) fn counted_bytes(&self) -> usize {
        let quoted_bytes = self.listed_calls.iter().map(|call| match &call.arguments {
            ListedArguments::Quoted(json) => json.len(),
            ListedArguments::SameAsWithheldCall | ListedArguments::Unknown => 0,
        });
        memory::bytes_for_many_hashes(size_of_val(&*self.main_ids) + size_of_val(&*self.all_ids))
            + size_of_val(&*self.listed_calls)
            + quoted_bytes.sum::<usize>()
    }
}

/// Whether a body has a main id that is no echo of its request.
pub(in crate::import) fn has_own_id(body: &Value, is_echo: impl Fn(&str) -> bool) -> bool {
    IdSearch::of(body).main_ids().any(|id| !is_echo(&id.value))
}

/// The ids with the lowest rank are the main ids.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    /// A list such as `labelIds` is never a main id.
    is_list: bool,
    /// `{"request": {"id": 1}}` is the returned object only if the body has no other.
    is_in_tracing_object: bool,
    depth: usize,
}

struct FoundId {
    rank: Rank,
    path: Fingerprint,
    value: String,
}

#[derive(Default)]
struct IdSearch {
    ids: Vec<FoundId>,
    has_null: bool,
}

impl IdSearch {
    fn of(body: &Value) -> Self {
        let mut search = Self::default();
        search.visit(body, Fingerprint::of(()), Rank::default());
        search
    }

    fn main_ids(&self) -> impl Iterator<Item = &FoundId> {
        let best_rank = self.ids.iter().map(|id| id.rank).filter(|rank| !rank.is_list).min();
        self.ids.iter().filter(move |id| Some(id.rank) == best_rank)
    }

    fn visit(&mut self, value: &Value, path: Fingerprint, rank: Rank) {
        let below = Rank { depth: rank.depth + 1, ..rank };
        for item in value.as_array().into_iter().flatten() {
            self.visit(item, path, below);
        }

        let Some(members) = value.as_object() else { return };
        let is_plain_id = |name: &str| name.eq_ignore_ascii_case("id");
        let has_plain_id = members.iter().any(|(name, member)| is_plain_id(name) && !member.is_null());
        for (name, member) in members {
            let path = Fingerprint::of((path, name));
            let is_id_list = member.is_array() && name.strip_suffix('s').is_some_and(is_object_id_field);
            if member.is_null() {
                self.has_null = true;
            } else if fields::is_for_tracing(name) {
                self.visit(member, path, Rank { is_in_tracing_object: true, ..below });
            } else if is_id_list || is_object_id_field(name) {
                // A field named just `id` outranks the ids beside it.
                let rank = if has_plain_id && !is_plain_id(name) { below } else { rank };
                let rank = Rank { is_list: is_id_list, ..rank };
                self.ids.push(FoundId { rank, path, value: unquoted_text(member) });
            } else {
                self.visit(member, path, below);
            }
        }
    }
}

fn merge_by_path<'a>(ids: impl Iterator<Item = &'a FoundId>) -> Box<[IdField]> {
    let mut values_by_path: BTreeMap<Fingerprint, Vec<Fingerprint>> = BTreeMap::new();
    for id in ids {
        values_by_path.entry(id.path).or_default().push(Fingerprint::of(&id.value));
    }
    values_by_path.into_iter().map(|(path, values)| IdField { path, values: Fingerprint::of(values) }).collect()
}
