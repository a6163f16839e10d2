//! The address at which phones join a room, and the host's choice among several.

use std::fmt;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JoinAddress {
    pub url: String,
    /// Who can join, in a sentence.
    pub who_can_join: &'static str,
}

/// The addresses of a room that listens on all interfaces. They change when the computer joins another network.
pub(crate) struct AddressChoice {
    /// Returns the addresses, the best first.
    find: Box<dyn Fn() -> Vec<JoinAddress>>,
    candidates: Vec<JoinAddress>,
    chosen_index: usize,
}

impl AddressChoice {
    pub(crate) fn new(find: impl Fn() -> Vec<JoinAddress> + 'static) -> Self {
        Self { candidates: find(), find: Box::new(find), chosen_index: 0 }
    }

    pub(crate) fn chosen(&self) -> Option<&JoinAddress> {
        self.candidates.get(self.chosen_index)
    }

    /// The address that [`Self::choose_next`] leads to, if there is another.
    pub(crate) fn next(&self) -> Option<&JoinAddress> {
        (self.candidates.len() > 1).then(|| &self.candidates[(self.chosen_index + 1) % self.candidates.len()])
    }

    /// Looks up the addresses again, and returns whether they have changed.
    ///
    /// The host's choice is kept if possible, as when starting a container merely adds a network interface. It is reset
    /// to the best address if the best address has changed, or if the chosen address has gone.
    pub(crate) fn refresh(&mut self) -> bool {
        let new_candidates = (self.find)();
        if new_candidates == self.candidates {
            return false;
        }

        let is_best_unchanged = new_candidates.first() == self.candidates.first();
        let new_index = new_candidates.iter().position(|address| Some(address) == self.chosen());
        self.chosen_index = match new_index {
            Some(index) if is_best_unchanged => index,
            _ => 0,
        };
        self.candidates = new_candidates;
        true
    }

    pub(crate) fn choose_next(&mut self) {
        self.chosen_index = (self.chosen_index + 1) % self.candidates.len().max(1);
    }
}

impl fmt::Debug for AddressChoice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("AddressChoice").field("candidates", &self.candidates).finish_non_exhaustive()
    }
}
