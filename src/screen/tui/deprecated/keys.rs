//! The key table that earlier releases published, and its lookups. It is derived from [`BINDINGS`] at compile time.
//!
//! A binding is left out if the published enums, [`Action`] and [`KeyContext`], have no variant for it.

#![expect(deprecated, reason = "these are the deprecated items")]

use crossterm::event::KeyEvent;
use strum::VariantArray as _;

use super::action::Action;
use super::context::KeyContext;
use crate::keys::{self, BINDINGS};

/// The former name of `KeyContext`.
pub use super::context::KeyContext as Place;

#[deprecated(note = "key bindings are private; `?` lists them on each screen")]
#[derive(Clone, Copy, Debug)]
pub struct Binding {
    /// The contexts in which it applies.
    pub places: &'static [KeyContext],
    /// Space-separated key names on a Latin layout. `1-9` is any digit, for [`Action::Nth`].
    pub keys: &'static str,
    pub action: Action,
    pub help: &'static str,
    /// The label, if the key appears in the footer.
    pub footer: Option<&'static str>,
}

/// The keys whose effect depends on the screen, each with its general meaning.
#[deprecated(note = "key bindings are private; `?` lists them on each screen")]
pub const RULES: &[(&str, &str)] = keys::SCREEN_DEPENDENT_KEYS;

/// Every binding, with one row for each of its contexts.
#[deprecated(note = "key bindings are private; `?` lists them on each screen")]
pub const TABLE: &[Binding] = {
    let (filled_rows, _) = PADDED_TABLE.rows.split_at(PADDED_TABLE.count);
    filled_rows
};

/// Enough rows for two contexts per binding, on average. If more are needed, this file fails to compile.
const CAPACITY: usize = 2 * BINDINGS.len();

/// A substitute for a `Vec`, which a constant cannot fill. The rows after the first `count` are placeholders.
struct PaddedTable {
    rows: [Binding; CAPACITY],
    count: usize,
}

// A constant cannot use `for`, so the loops take their items from the front of a slice.
static PADDED_TABLE: PaddedTable = {
    let mut rows = [Binding { places: &[], keys: "", action: Action::Help, help: "", footer: None }; CAPACITY];
    let mut count = 0;
    let mut bindings = BINDINGS;
    while let [binding, later_bindings @ ..] = bindings {
        let mut contexts = binding.contexts;
        while let [context, later_contexts @ ..] = contexts {
            if let (Some(action), Some(context)) =
                (Action::from_internal(binding.action), KeyContext::from_internal(*context))
            {
                // This is `&[context]`, but with a static lifetime.
                let places = std::slice::from_ref(&KeyContext::VARIANTS[context as usize]);
                rows[count] =
                    Binding { places, keys: binding.keys, action, help: binding.help, footer: binding.footer };
                count += 1;
            }
            contexts = later_contexts;
        }
        bindings = later_bindings;
    }
    PaddedTable { rows, count }
};

/// The bindings that apply in a context, in display order. They include those of wider scopes, such as `Anywhere`.
#[deprecated(note = "key bindings are private; `?` lists them on each screen")]
pub fn at(context: KeyContext) -> impl Iterator<Item = &'static Binding> {
    let scopes = context.to_internal().with_shared_groups().filter_map(KeyContext::from_internal);
    scopes.flat_map(|scope| TABLE.iter().filter(move |binding| binding.places == [scope]))
}

#[deprecated(note = "pass the key to `App::key`")]
pub fn action(context: KeyContext, event: &KeyEvent) -> Option<Action> {
    keys::action(context.to_internal(), event).and_then(Action::from_internal)
}

/// A hint for an unbound key, naming a screen on which it does work.
#[deprecated(note = "`App::key` shows this hint")]
pub fn unbound_key_hint(context: KeyContext, event: &KeyEvent) -> Option<String> {
    keys::unbound_key_hint(context.to_internal(), event)
}

#[deprecated(note = "`App::key` shows this hint")]
pub fn elsewhere(context: KeyContext, event: &KeyEvent) -> Option<String> {
    unbound_key_hint(context, event)
}
