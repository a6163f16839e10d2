//! The address at which phones join a room, and the host's choice among several.

use std::fmt;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JoinAddress {
    pub url: String,
    /// Who can join, in a sentence.
    pub reach: &'static str,
}

/// The addresses of a room that listens on all interfaces. They change when the computer joins another network.
pub(crate) struct AddressChoice {
    /// Returns at least one address, the best first.
    find: Box<dyn Fn() -> Vec<JoinAddress>>,
    candidates: Vec<JoinAddress>,
    chosen: usize,
}

impl AddressChoice {
    pub(crate) fn new(find: impl Fn() -> Vec<JoinAddress> + 'static) -> Self {
        Self { candidates: find(), find: Box::new(find), chosen: 0 }
    }

    pub(crate) fn chosen(&self) -> Option<&JoinAddress> {
        self.candidates.get(self.chosen)
    }

    /// The address that [`Self::choose_next`] leads to, if there is another.
    pub(crate) fn next(&self) -> Option<&JoinAddress> {
        (self.candidates.len() > 1).then(|| &self.candidates[(self.chosen + 1) % self.candidates.len()])
    }

    /// Looks again, and returns whether anything has changed. The choice returns to the best address if that is a new
    /// one, or if the chosen one has gone. Otherwise it stays, as when starting a container adds a network interface.
    pub(crate) fn refresh(&mut self) -> bool {
        let found = (self.find)();
        if found == self.candidates {
            return false;
        }
        let kept = found.iter().position(|address| Some(address) == self.chosen());
        self.chosen = if found.first() == self.candidates.first() { kept.unwrap_or(0) } else { 0 };
        self.candidates = found;
        true
    }

    pub(crate) fn choose_next(&mut self) {
        self.chosen = (self.chosen + 1) % self.candidates.len().max(1);
    }
}

impl fmt::Debug for AddressChoice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("AddressChoice").field("candidates", &self.candidates).finish_non_exhaustive()
    }
}
