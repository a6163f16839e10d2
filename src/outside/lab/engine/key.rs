//! Finds a request's idempotency key, for the mocks, the proxy and the comparison of retries.
//!
//! By default, a key is *accepted* in any *usual place*: a header, body field or query parameter with a well-known name
//! such as `Idempotency-Key`. A [`KeyRule`] can name particular places instead. For example, a vendor may read only a
//! header. A key in the body is then *misplaced*, and the lab assumes that the service ignores it.
//!
//! The option `--key NAME` names a header or field by which the lab tells tasks apart. For some services, the lab also
//! reads the idempotency key from there:
//!
//! | Service | Is the idempotency key read from `NAME`? |
//! |---|---|
//! | One with a vendor's contract | No. The contract says where the key is. |
//! | A real service | Only if `NAME` is a well-known name for a key, such as `idempotency_key`. |
//! | The mock of `--any-path`, which stands in for any API | Yes, unless `NAME` is business data, such as `order_id`. |
//! | The same mock with `--contract keyed` | Yes. |

mod candidates;
mod places;
mod sources;
mod vendors;

use std::borrow::Cow;

use retryscope_core::model::Contract;

pub(super) use self::candidates::CandidateIds;
pub(crate) use self::places::{KeyPlace, KeyPlaces, Protocol};
pub(crate) use self::sources::KeySources;
pub(crate) use self::vendors::{STANDARD_HEADER, VendorRule};
use crate::evidence::{fields, words};
use crate::lab::config::options::Options;

/// The nouns with which `--key` names a task or its caller, as in `order_id`. Few services deduplicate by such a value.
const TASK_NOUNS: &str = "order invoice customer user account ticket task job item product sku cart booking to from \
    recipient email phone channel title subject name text body content note description amount authorization cookie session";
/// The words that may follow such a noun.
const IDENTIFIER_WORDS: &str = "id number no name";

/// The places in which a key is accepted.
#[derive(Clone, Debug, Default)]
pub(crate) struct KeyRule {
    /// If this list is empty, every usual place is accepted. Otherwise, the lab advises moving a misplaced key to the
    /// first place in the list.
    places: Vec<KeyPlace>,
    matching: NameMatching,
    /// Whether `places` is only a fallback, for a request that has no key in a usual place.
    prefers_usual_places: bool,
}

/// How the name of a place is compared with a request's fields.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum NameMatching {
    /// A field at the top level, with exactly that name. Vendors' contracts use this.
    Exact,
    /// A path from the top level, in any letter case.
    Path,
    /// A name or a path at any depth. Used in front of a real service, which decides for itself where it reads the key.
    #[default]
    AnyDepth,
}

#[derive(Clone, Debug)]
pub(crate) struct FoundKey {
    pub value: String,
    pub place: KeyPlace,
    placement: Placement,
}

/// Whether a key is where the service reads it.
#[derive(Clone, Debug)]
enum Placement {
    Accepted,
    Misplaced { belongs_in: KeyPlace },
}

impl KeyRule {
    /// The rule for a lab's HTTP requests. A vendor's contract overrides `--key`.
    pub(crate) fn of(options: &Options, contract: &Contract) -> Cow<'static, Self> {
        if let Some(vendor) = VendorRule::of(contract) {
            return Cow::Borrowed(vendor.rule());
        }
        Cow::Owned(match options.key.as_deref() {
            Some(name) if options.any_path.is_some() => Self::for_any_path(name, options),
            name => Self::for_service(name),
        })
    }

    /// The rule in front of a real service. `key_name` is the value of `--key`.
    pub(crate) fn for_service(key_name: Option<&str>) -> Self {
        match key_name {
            Some(name) if fields::is_key(name) => Self::named(name, NameMatching::AnyDepth),
            _ => Self::default(),
        }
    }

    /// The rule for the mock of `--any-path`, which stands in for any API, if the user has passed `--key name`.
    fn for_any_path(name: &str, options: &Options) -> Self {
        if !names_task_or_caller(name) {
            return Self::named(name, NameMatching::Path);
        }
        // Every retry repeats a field such as `order_id`, so deduplicating by it would pass a client that sends no
        // idempotency key. The mock does so only if the user has asked for it with `--contract keyed`. Even then, a
        // real key in a usual place takes precedence.
        if options.has_explicit_keyed_contract {
            Self { prefers_usual_places: true, ..Self::named(name, NameMatching::Path) }
        } else {
            Self::default()
        }
    }

    /// The rule for `--key name`. The option does not say whether `name` is a header, a field or a query parameter, so
    /// the rule lists the possible places, with the likeliest first.
    fn named(name: &str, matching: NameMatching) -> Self {
        use KeyPlace::{Field, Header, Query};

        // `X-Request-Id` looks like a header, but `meta.request-id` is a path to a field.
        let looks_like_header = name.contains('-') && !name.contains(['.', '[', '/']);
        let places = if !looks_like_header {
            vec![Field(name.into()), Query(name.into()), Header(name.into())]
        } else if fields::is_key(name) {
            // Accept a well-known header such as `Idempotency-Key` only as a header. An SDK may put it into the body by
            // mistake, where no service reads it.
            vec![Header(name.into())]
        } else {
            vec![Header(name.into()), Query(name.into()), Field(name.into())]
        };
        Self { places, matching, prefers_usual_places: false }
    }

    /// The accepted key, or else a misplaced one.
    pub(crate) fn find(&self, request: KeySources<'_>) -> Option<FoundKey> {
        let read_named_places = |matching| self.places.iter().find_map(|place| request.read(place, matching));
        if self.prefers_usual_places {
            let (place, value) = request.read_usual_places().or_else(|| read_named_places(self.matching))?;
            return Some(FoundKey { value, place, placement: Placement::Accepted });
        }
        if let Some((place, value)) = read_named_places(self.matching) {
            return Some(FoundKey { value, place, placement: Placement::Accepted });
        }

        // Search more widely: for the rule's names at any depth, and then in the usual places. A key found this way is
        // misplaced, unless the rule names no places at all.
        let (place, value) = read_named_places(NameMatching::AnyDepth).or_else(|| request.read_usual_places())?;
        let placement = match self.places.first() {
            Some(right_place) => Placement::Misplaced { belongs_in: right_place.clone() },
            None => Placement::Accepted,
        };
        Some(FoundKey { value, place, placement })
    }
}

impl FoundKey {
    pub(crate) const fn is_misplaced(&self) -> bool {
        matches!(self.placement, Placement::Misplaced { .. })
    }

    pub(crate) fn value_unless_misplaced(&self) -> Option<&str> {
        if self.is_misplaced() { None } else { Some(&self.value) }
    }
}

/// Whether the value of `--key` names a business record or a credential, rather than a place for an idempotency key.
fn names_task_or_caller(name: &str) -> bool {
    let words = words::split(name);
    // The noun of `customer_order_id` is `order`. If every word is an identifier word, as in `--key name`, the last
    // word is the noun.
    let noun = words.iter().rfind(|word| !words::list_contains(IDENTIFIER_WORDS, word)).or(words.last());
    fields::identifies_caller(name) || noun.is_some_and(|noun| words::list_contains(TASK_NOUNS, noun))
}
