//! The progress of the players in a workshop, as the host's screen counts it. Each player has one seat.

use std::fmt;

/// The progress of one seat. It holds nothing that could identify a person.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Standing {
    /// The index of the open challenge.
    pub open: Option<usize>,
    /// For each challenge, `None` if it is unsolved, and otherwise whether the solution made par.
    pub marks: Vec<Option<bool>>,
}

/// The numbers of seats for one challenge.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct SeatCounts {
    pub(crate) playing: usize,
    pub(crate) solved: usize,
    pub(crate) solved_at_par: usize,
}

pub struct Audience {
    /// The URL at which players join.
    pub(crate) address: String,
    /// Who can join, in a sentence.
    pub(crate) who_can_join: &'static str,
    fetch_standings: Box<dyn Fn() -> Vec<Standing>>,
    take_error: Box<dyn Fn() -> Option<String>>,
    /// The seats at the latest [`Self::refresh`].
    standings: Vec<Standing>,
}

impl Audience {
    pub fn new(address: String, who_can_join: &'static str, source: impl Fn() -> Vec<Standing> + 'static) -> Self {
        Self {
            address,
            who_can_join,
            standings: source(),
            fetch_standings: Box::new(source),
            take_error: Box::new(|| None),
        }
    }

    /// `errors` returns the message of the latest panic that has ended a seat. It returns each message only once.
    #[must_use]
    pub fn with_errors(self, errors: impl Fn() -> Option<String> + 'static) -> Self {
        Self { take_error: Box::new(errors), ..self }
    }

    pub(crate) fn take_error(&self) -> Option<String> {
        (self.take_error)()
    }

    pub(crate) fn refresh(&mut self) {
        self.standings = (self.fetch_standings)();
    }

    pub(crate) const fn seat_count(&self) -> usize {
        self.standings.len()
    }

    pub(crate) fn seat_counts(&self, challenge: usize) -> SeatCounts {
        let solutions = self.standings.iter().filter_map(|seat| seat.marks.get(challenge).copied().flatten());
        SeatCounts {
            playing: self.standings.iter().filter(|seat| seat.open == Some(challenge)).count(),
            solved: solutions.clone().count(),
            solved_at_par: solutions.filter(|is_at_par| *is_at_par).count(),
        }
    }
}

impl fmt::Debug for Audience {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Audience").field("address", &self.address).finish_non_exhaustive()
    }
}
