//! The ledger entry of an effect. An effect and its key are one entry, in one line or in two.
//!
//! ```text
//! │▌ ch_1 acme $49, key 25D8    00:02 │      │▌ ch_1 acme $49.00   00:02│
//! │▌                                  │      │▌ with key 6E9C           │
//! │▌▌ch_2 acme $49.00 DUPLICATE 00:33 │      │▌▌ch_2 $49 DUPLICATE 00:33│
//! ```
//!
//! An effect's *identity* is its ID and its *values*, here the name `acme` and the amount. The *flag* is the word
//! `DUPLICATE`. `Charge::nth` is 0 for an effect from before the run, 1 for an operation's first, and more for a
//! duplicate.

use ratatui::style::Modifier;
use retryscope_core::internal::Argument;
use retryscope_core::model::task::Args;
use retryscope_core::model::text::width;
use retryscope_core::trace::world::Charge;
use retryscope_core::trace::{EventKind, Key};

use super::Stage;
use super::diagram::LedgerEntry;
use super::label::{Label, Rank, argument_forms};
use super::ledger::Entry;
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::{capped_u16, cut, first_fitting};

const FLAG: &str = "DUPLICATE";
const SHORT_FLAG: &str = "DUP";
/// Three letters and an ellipsis. Fewer letters would not identify anyone.
const CUT_NAME_COLUMNS_MIN: usize = 4;
/// How many earlier effects are searched for one with the same key.
const HISTORY: usize = 16;

impl Stage<'_> {
    /// The entry of an effect in `columns`, of which its own time would take `time_columns`.
    pub(super) fn effect_entry(&self, index: usize, charge: &Charge, columns: u16, time_columns: u16) -> Entry {
        let beside_time = columns.saturating_sub(time_columns);
        let second = charge.key.map(|key| self.key_line(index, charge, key));
        match charge.nth {
            0 => {
                // Six columns stay free for ` (old)`.
                let label = self.label().with(StyleRole::Text, [self.identity(charge, beside_time.saturating_sub(6))]);
                let age = ["(an earlier operation)", "(earlier)", "(old)"];
                Entry::short(label.with_optional(Rank::High, StyleRole::Text, age))
            }
            1 => {
                let first = self.label().with(StyleRole::Good, [self.identity(charge, beside_time)]);
                self.entry_in_one_line(index, charge, beside_time).unwrap_or(Entry { second, ..Entry::short(first) })
            }
            2.. => {
                let is_time_below = self.duplicate_line(charge, beside_time, FLAG).is_none();
                let room = if is_time_below { columns } else { beside_time };
                let flagged = format!("{} {FLAG}", self.scene.trace.effect_id(charge.id));

                // The values move down before the flag is shortened, so more room never gives a shorter flag.
                let (text, second) = match self.duplicate_line(charge, room, FLAG) {
                    Some(text) => (text, second),
                    None if width(&flagged) <= room.into() => (flagged, Some(self.line_below_flag(index, charge))),
                    None => (self.shortest_duplicate_line(charge, room), second),
                };
                Entry { first: self.label().with(StyleRole::Alarm, [text]), second, is_time_below }
            }
        }
    }

    /// The second line of a duplicate whose first has no values. The amount matters most, and then the key.
    fn line_below_flag(&self, index: usize, charge: &Charge) -> Label {
        let values = self.own_values(charge);
        match (amount_in(&values), charge.key) {
            (Some(amount), Some(key)) => self.with_stored_key(self.label_for(&values[amount..]), index, key),
            (Some(amount), None) => self.label_for(&values[amount..]),
            (None, Some(key)) => self.key_line(index, charge, key),
            (None, None) => self.label_for(name_in(&values).map_or(&[], |name| &values[name..=name])),
        }
    }

    /// An effect with its key beside it, if that still leaves room to say what the effect is.
    fn entry_in_one_line(&self, index: usize, charge: &Charge, columns: u16) -> Option<Entry> {
        let key = charge.key?;
        // The second line is needed to say `ignored`.
        if !self.is_key_honoured() {
            return None;
        }

        let key_columns = self.with_chip(self.label(), Rank::Required, key).fit(u16::MAX).width() + ", ".len();
        let room = columns.checked_sub(capped_u16(key_columns))?;
        let id_columns = capped_u16(width(&self.scene.trace.effect_id(charge.id))) + 1;
        // A second line is better than a shortened name.
        if !self.identifies(&with_whole_name(self.first_values(charge)), room.checked_sub(id_columns)?) {
            return None;
        }
        let label = self.label().with(StyleRole::Good, [self.identity(charge, room) + ","]);
        Some(Entry::short(self.with_stored_key(label, index, key)))
    }

    /// If the contract is unknown, as in a log, nothing shows that the service ignores keys, so they count as honoured.
    fn is_key_honoured(&self) -> bool {
        !self.scene.trace.knows_contract() || self.scene.trace.scenario().contract.stores_keys()
    }

    /// The second line of an effect, such as `with key 25D8`. It also says why a duplicate was not recognised.
    fn key_line(&self, index: usize, charge: &Charge, key: Key) -> Label {
        let trace = self.scene.trace;
        let earlier = trace.ledger()[..charge.id.index()].iter().rev().take(HISTORY);
        let is_repeated = earlier.into_iter().any(|other| other.key == Some(key));
        let is_new = charge.nth > 1 && !is_repeated && trace.knows_contract() && self.is_key_honoured();
        let start: &[&str] = if is_new { &["with new", "with"] } else { &["with"] };
        let label = self.label().with_optional(Rank::Medium, StyleRole::Text, start.iter().copied());

        let label = self.with_stored_key(label, index, key);
        match (self.is_key_honoured(), is_repeated) {
            (false, _) => label.with_optional(Rank::Low, StyleRole::Text, ["ignored"]),
            (true, true) => label.with_optional(Rank::Low, StyleRole::Text, ["again"]),
            (true, false) => label,
        }
    }

    /// Adds the key of an entry. It has a solid background while its row is the latest event, and again once the
    /// service has recognised the key in a later request.
    fn with_stored_key(&self, label: Label, index: usize, key: Key) -> Label {
        let is_recognised = self.rows().filter_map(|(_, row)| row.ledger).any(|cell| match cell.entry {
            LedgerEntry::Event(EventKind::Replayed { request, .. } | EventKind::Refused { request, .. }) => {
                cell.at <= self.scene.revealed() && self.key_of(request) == Some(key)
            }
            _ => false,
        });
        let chip = self.chip_style(key);
        let is_solid = is_recognised || (self.is_lit(index) && !self.scene.is_finished());
        let style = if is_solid { chip } else { chip.remove_modifier(Modifier::REVERSED) };
        label.with_styled(Rank::High, style, self.chip_forms(key))
    }

    /// A duplicate with its flag in `columns`. It drops its other values, and then the cents, but keeps its amount.
    /// Without an amount, it keeps its name.
    fn duplicate_line(&self, charge: &Charge, columns: u16, flag: &str) -> Option<String> {
        let room = columns.checked_sub(capped_u16(flag.len()) + 1)?;
        let id = self.scene.trace.effect_id(charge.id);
        let values = self.own_values(charge);
        let Some(amount) = amount_in(&values) else {
            let is_recognisable =
                self.identifies(&self.first_values(charge), room.checked_sub(capped_u16(width(&id)) + 1)?);
            return is_recognisable.then(|| format!("{} {flag}", self.identity(charge, room)));
        };

        let amounts = &values[amount].forms;
        let whole = Some(self.identity(charge, room)).filter(|identity| identity.ends_with(&amounts[0]));
        let identities = whole.into_iter().chain(amounts.iter().map(|amount| format!("{id} {amount}")));
        first_fitting(identities, room.into()).map(|identity| format!("{identity} {flag}"))
    }

    /// A duplicate in too few `columns` for its ID and the whole flag.
    fn shortest_duplicate_line(&self, charge: &Charge, columns: u16) -> String {
        if let Some(line) = self.duplicate_line(charge, columns, SHORT_FLAG) {
            return line;
        }
        // A cross after an amount would read as a multiplication sign.
        format!("{} {}", self.scene.appearance.glyph(Glyph::Failed), self.identity(charge, columns.saturating_sub(2)))
    }

    /// The ID and the values that say what the effect is, such as `ch_1 acme $49.00`, in at most `columns`.
    fn identity(&self, charge: &Charge, columns: u16) -> String {
        let id = self.scene.trace.effect_id(charge.id);
        let room = columns.saturating_sub(capped_u16(width(&id)) + 1);
        // The first call decides which arguments are shown, so that a duplicate lists the same ones as its original,
        // even if a retry has made one longer.
        let (mut usual, mut own) = (self.first_values(charge), self.own_values(charge));
        if [&usual, &own].into_iter().all(|values| self.identifies(&with_whole_name(values.clone()), room)) {
            // The name says more than any further value.
            (usual, own) = (with_whole_name(usual), with_whole_name(own));
        }
        if !self.identifies(&usual, room) {
            own = self.with_short_name(own, room);
        } else if own.len() == usual.len() {
            let mut shown = self.label_for(&usual).shown_in(room).into_iter();
            own.retain(|_| shown.next() == Some(true));
        }
        let words = self.label_for(&own).fit(room).line().to_string();
        format!("{id} {words}").trim_end().to_owned()
    }

    /// The values in the operation's first call.
    fn first_values(&self, charge: &Charge) -> Vec<Value> {
        let (_, first_call) = self.scene.trace.tool_call_of(charge.agent);
        self.values(Argument::all(self.scene.trace.task_of(charge.agent).effect(), first_call), first_call)
    }

    /// The values with which this effect was made. They differ from the first call's if a retry changed them.
    fn own_values(&self, charge: &Charge) -> Vec<Value> {
        let args = self.scene.trace.args_of(charge);
        self.values(Argument::all(self.scene.trace.task_of(charge.agent).effect(), args), args)
    }

    fn label_for(&self, values: &[Value]) -> Label {
        values.iter().fold(self.label(), |label, value| label.with_optional(value.rank, StyleRole::Text, &value.forms))
    }

    /// Whether the amount and the name both fit, as far as the effect has them.
    fn identifies(&self, values: &[Value], room: u16) -> bool {
        let shown = self.label_for(values).shown_in(room);
        [amount_in(values), name_in(values)].into_iter().flatten().all(|index| shown[index])
    }

    /// Only the name and the amount, with the name cut to the room that the amount leaves.
    fn with_short_name(&self, values: Vec<Value>, room: u16) -> Vec<Value> {
        let amount = amount_in(&values);
        let name = name_in(&values);
        let taken = amount.and_then(|index| values[index].forms.last()).map_or(0, |form| width(form) + 1);
        let name_room = usize::from(room).saturating_sub(taken);

        let mut kept = Vec::new();
        for (index, value) in values.into_iter().enumerate() {
            if Some(index) == name {
                let whole = &value.forms[0];
                let short = cut(self.scene.appearance, whole, name_room);
                if width(&short) >= CUT_NAME_COLUMNS_MIN || width(&short) == width(whole) {
                    kept.push(Value { rank: value.rank, forms: vec![short] });
                }
            } else if Some(index) == amount {
                kept.push(value);
            }
        }
        kept
    }

    fn values(&self, shown: Vec<Argument>, args: &Args) -> Vec<Value> {
        let count = shown.len();
        let value = |(index, argument): (usize, Argument)| {
            let value = &argument.value;
            // An amount comes last and matters most. Otherwise, short values are the ones that identify.
            let is_amount = index + 1 == count && args.amount_cents().is_some();
            if is_amount {
                // A cut amount would be misread.
                let forms = vec![value.clone(), value.trim_end_matches(".00").to_owned()];
                return Value { rank: AMOUNT_RANK, forms };
            }
            let rank = if value.contains(' ') || !argument.is_recognisable() { Rank::Low } else { Rank::Medium };
            Value { rank, forms: argument_forms(self.scene.appearance, &argument) }
        };
        shown.into_iter().enumerate().filter(|(_, argument)| !argument.value.is_empty()).map(value).collect()
    }
}

/// A displayed argument of an effect.
#[derive(Clone)]
struct Value {
    rank: Rank,
    /// Longest first.
    forms: Vec<String>,
}

const AMOUNT_RANK: Rank = Rank::High;

fn amount_in(values: &[Value]) -> Option<usize> {
    values.iter().position(|value| value.rank == AMOUNT_RANK)
}

/// The index of the *name*, such as `acme`: the most important value after the amount. A greater rank matters less.
fn name_in(values: &[Value]) -> Option<usize> {
    (0..values.len()).filter(|index| values[*index].rank > AMOUNT_RANK).min_by_key(|index| values[*index].rank)
}

/// The values without the shortened forms of their name.
fn with_whole_name(mut values: Vec<Value>) -> Vec<Value> {
    if let Some(name) = name_in(&values) {
        values[name].forms.truncate(1);
    }
    values
}
