//! Guesses whether a phrase such as `get_order` reads or writes. These heuristics are tried in order:
//!
//! 1. A verb that writes rules out a read, wherever it is: `mailing_list_add`.
//! 2. A word such as `order` can be a noun or a verb. It counts as a write, unless it is the thing being read:
//!    `order_pizza` writes, but `get_order` goes on to the next step.
//! 3. A phrase that looks like a read is one, unless another word hints at a side effect: `view_count_reset`.
//!
//! `Create` means that each call makes something new. `MayWrite` covers other writes, and phrases that could be a read
//! or a write.

use super::Access;
use super::read_words::{has_any_hint_of_read, is_status_check, looks_like_read, position_of_read_verb};
use crate::evidence::words;

// Words that make something new, and words that change something.
pub(super) const CREATE_VERBS: &str = "create add insert append send submit subscribe make publish enqueue pay buy reserve notify \
    register provision";
pub(super) const CREATE_NOUNS_OR_VERBS: &str = "book charge order post refund transfer ship purchase email schedule comment reply deposit \
    place issue invite";
pub(super) const CHANGE_VERBS: &str = "delete remove cancel modify write put apply upsert save";
pub(super) const CHANGE_NOUNS_OR_VERBS: &str = "update set edit patch upload deploy merge exchange return";

// Only these read verbs show that a noun is the thing being read, as in `get_credit` and `refund_lookup`.
const READ_VERBS_BEFORE_NOUN: &str = "get list read describe show retrieve fetch lookup check";
const READ_VERBS_AFTER_NOUN: &str = "get read search fetch lookup describe retrieve";

/// `None` if the words do not say.
pub(super) fn classify(phrase: &[String]) -> Option<Access> {
    if phrase.is_empty() {
        return None;
    }
    by_write_verb(phrase).or_else(|| by_noun_used_as_verb(phrase)).or_else(|| by_read_words(phrase))
}

fn by_write_verb(phrase: &[String]) -> Option<Access> {
    // `check` usually reads, but `check_in_guest` does not.
    if phrase.windows(2).any(|pair| pair == ["check", "in"] || pair == ["check", "out"]) {
        return Some(Access::MayWrite);
    }
    if words::list_contains_any(CREATE_VERBS, phrase) {
        // In `get_send_quota`, `send` may just describe the quota. In `list_add`, `add` has nothing to describe.
        let may_only_describe = position_of_read_verb(phrase) == Some(0) && !ends_with_any(CREATE_VERBS, phrase);
        return Some(if may_only_describe { Access::MayWrite } else { Access::Create });
    }
    words::list_contains_any(CHANGE_VERBS, phrase).then_some(Access::MayWrite)
}

/// `None` leaves the decision to step 3: the phrase has no such noun, or the noun is the thing being read.
fn by_noun_used_as_verb(phrase: &[String]) -> Option<Access> {
    let noun_index = phrase.iter().position(|word| {
        words::list_contains(CREATE_NOUNS_OR_VERBS, word) || words::list_contains(CHANGE_NOUNS_OR_VERBS, word)
    })?;

    // The refund is the thing being read in `get_refund` and `check_refund_status`.
    let follows_read_verb = position_of_read_verb(phrase).is_some_and(|verb_index| verb_index < noun_index);
    if follows_read_verb || is_status_check(phrase) {
        return None;
    }
    // `order_update` and `update_search` both update something, whatever their other word suggests.
    if words::list_contains_any(CHANGE_NOUNS_OR_VERBS, phrase) {
        return Some(Access::MayWrite);
    }
    // Nobody refunds a lookup, so `refund_lookup` looks up a refund.
    if ends_with_any(READ_VERBS_AFTER_NOUN, phrase) {
        return None;
    }
    // `ship_parcel` creates, but `refund_balance` could either refund a balance or show one.
    Some(if has_any_hint_of_read(phrase) { Access::MayWrite } else { Access::Create })
}

fn by_read_words(phrase: &[String]) -> Option<Access> {
    if !looks_like_read(phrase) {
        return None;
    }
    Some(if hints_at_side_effect(phrase) { Access::MayWrite } else { Access::Read })
}

/// These words cast doubt on a read, as in `query_execute`. They are too vague to show a write by themselves:
/// `execute_command` may be a shell that runs `ls`.
fn hints_at_side_effect(phrase: &[String]) -> bool {
    const VERBS: &str = "execute exec replace increment incr decrement decr bump increase decrease rename overwrite \
        rewrite purge destroy erase truncate prune clear mutate toggle enable disable assign unassign approve reject \
        revoke undo restart rebuild reindex renew redeem consume withdraw acknowledge ack dequeue pop invoke rotate \
        unsubscribe give forward boost launch generate activate deactivate mint settle";
    const NOUNS: &str = "reset sync import move copy archive lock claim mark credit debit grant push drop close fix \
        trigger rollback void share sign vote";
    if words::list_contains_any(VERBS, phrase) {
        return true;
    }
    let Some(noun_index) = words::first_listed(NOUNS, phrase) else { return false };
    // `get_credit_score` credits nothing. But `view_count_reset` does reset, so `READ_VERBS_BEFORE_NOUN` lacks `view`.
    let is_thing_read = words::list_contains_any(READ_VERBS_BEFORE_NOUN, &phrase[..noun_index]);
    !is_thing_read
}

fn ends_with_any(list: &str, phrase: &[String]) -> bool {
    phrase.last().is_some_and(|last| words::list_contains(list, last))
}
