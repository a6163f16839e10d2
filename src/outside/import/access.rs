//! Guesses from a name whether repeating a call can do harm.
//!
//! For example, `get_order` reads, and `order_pizza` creates something. A name can join several such *phrases*, as
//! `get_or_create_user` does. [`Access::of_name`] classifies each phrase, and the most harmful one decides.

mod phrase;
mod program_name;
mod read_words;
mod request;
mod tool_name;

pub(super) use self::phrase::starts_with_write;
pub(super) use self::program_name::{creates_remote_object, of_script, of_verb};
pub(super) use self::tool_name::{base_name, may_undo, reports_status, server_name, tool_name_writes};
use crate::evidence::words;

/// What a call does, from the most harmless to repeat to the least.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Access {
    Read,
    /// Repeating it has no further effect, as with `PUT` or writing a file.
    Idempotent,
    /// A repeat may have a second effect, as with `update_stock` or a `POST`.
    MayWrite,
    /// Each call makes something new.
    Create,
}

impl Access {
    /// Classifies a tool, RPC method or script by its name. `None` if the name does not say.
    pub(super) fn of_name(name: &str) -> Option<Self> {
        let name_words = words::split(name);
        let phrases = name_words.split(|word| words::list_contains("or and then", word));
        let mut accesses = phrases.map(phrase::classify);
        let most_harmful = accesses.clone().flatten().max()?;

        // An unknown phrase may write. `ban` is unknown, so `find_and_ban` cannot count as a read.
        if most_harmful == Self::Read && accesses.any(|access| access.is_none()) {
            return None;
        }
        Some(most_harmful)
    }

    /// False for a read, and for a name that does not say, such as `frobnicate`.
    pub(super) fn name_suggests_write(name: &str) -> bool {
        Self::of_name(name).is_some_and(Self::may_duplicate)
    }

    /// Whether repeating the call may have a second effect. False for an idempotent write.
    pub(super) const fn may_duplicate(self) -> bool {
        matches!(self, Self::MayWrite | Self::Create)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_reads_only_if_all_its_phrases_do() {
        assert_eq!(Access::of_name("get_or_create_user"), Some(Access::Create));
        assert_eq!(Access::of_name("find_and_ban"), None);
    }
}
