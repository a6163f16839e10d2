//! The progress of the players in a workshop, as the host's screen counts it. Each player has one seat.

use std::fmt;

/// Where one seat stands. It holds nothing that could identify a person.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Standing {
    /// The index of the open challenge.
    pub open: Option<usize>,
    /// For each challenge, `None` if it is unsolved, and otherwise whether the solution made par.
    pub marks: Vec<Option<bool>>,
}

/// The numbers of seats for one challenge.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Counts {
    pub(crate) playing: usize,
    pub(crate) solved: usize,
    pub(crate) at_par: usize,
}

pub struct Audience {
    pub(crate) address: String,
    /// Who can join, in a sentence.
    pub(crate) reach: &'static str,
    source: Box<dyn Fn() -> Vec<Standing>>,
    errors: Box<dyn Fn() -> Option<String>>,
    /// The seats at the latest [`Self::refresh`].
    standings: Vec<Standing>,
}

impl Audience {
    pub fn new(address: String, reach: &'static str, source: impl Fn() -> Vec<Standing> + 'static) -> Self {
        Self { address, reach, standings: source(), source: Box::new(source), errors: Box::new(|| None) }
    }

    /// `errors` returns the message of the latest panic that has ended a seat, once.
    #[must_use]
    pub fn with_errors(self, errors: impl Fn() -> Option<String> + 'static) -> Self {
        Self { errors: Box::new(errors), ..self }
    }

    pub(crate) fn take_error(&self) -> Option<String> {
        (self.errors)()
    }

    pub(crate) fn refresh(&mut self) {
        self.standings = (self.source)();
    }

    pub(crate) const fn seats(&self) -> usize {
        self.standings.len()
    }

    pub(crate) fn counts(&self, challenge: usize) -> Counts {
        let marks = || self.standings.iter().filter_map(|seat| *seat.marks.get(challenge)?);
        Counts {
            playing: self.standings.iter().filter(|seat| seat.open == Some(challenge)).count(),
            solved: marks().count(),
            at_par: marks().filter(|is_par| *is_par).count(),
        }
    }
}

impl fmt::Debug for Audience {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Audience").field("address", &self.address).finish_non_exhaustive()
    }
}
