//! What a room votes with: something outside on which the open question stands, and votes are counted.

use std::fmt::Debug;
use std::time::Duration;

use crate::tui::lesson::{LessonState, PageKind};

pub const LOOK_EVERY: Duration = Duration::from_millis(250);

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Question {
    /// Which one; the second count of a question is another one.
    pub number: u32,
    pub ask: String,
    pub options: Vec<String>,
    pub is_second: bool,
}

/// Where a room votes. It does not know which answer is right.
pub trait Ballot: Debug {
    /// Puts a question to the room, or closes the one that is open.
    fn ask(&mut self, question: Option<Question>);

    fn votes(&self, number: u32, options: usize) -> Vec<u16>;

    /// How many of the votes came from one address: the one that most came from.
    fn most_of_one_address(&self, number: u32) -> usize;

    fn forget(&mut self);

    fn joined(&self) -> usize;
}

#[derive(Debug)]
pub struct Phones {
    pub ballot: Box<dyn Ballot>,
    pub address: String,
    /// Who can join, in a sentence.
    pub reach: &'static str,
    /// Whether a terminal's colours may be used, whatever the theme.
    pub has_colours: bool,
    pub most_of_one_address: usize,
    pub(super) asked: Option<Question>,
}

impl Phones {
    pub fn new(ballot: impl Ballot + 'static, address: String, reach: &'static str) -> Self {
        Self { ballot: Box::new(ballot), address, reach, has_colours: true, most_of_one_address: 0, asked: None }
    }

    /// Puts the open question to the room, or none where none is open, and takes over the votes for all.
    pub fn attend(&mut self, lesson: &mut LessonState, is_shown: bool) {
        // Also where the answer has been seen: who went on too early goes back, and the vote goes on.
        let page = lesson.page();
        let count = lesson.poll().count;
        let number = |beat: usize, count: usize| u32::try_from(beat * 2 + count).unwrap_or(u32::MAX);
        let question = lesson.beat().question.as_ref().filter(|_| page.kind == PageKind::Question && is_shown);
        let asked = question.map(|question| Question {
            number: number(page.beat, count),
            ask: question.ask.to_string(),
            options: question.options.iter().map(|option| option.text.to_string()).collect(),
            is_second: count == 1,
        });
        // Before the votes are taken over: until it is closed, phones are told that theirs count.
        if self.asked != asked {
            self.asked.clone_from(&asked);
            self.ballot.ask(asked);
        }
        lesson.take_votes(|beat, count, options| self.ballot.votes(number(beat, count), options));
        self.most_of_one_address = self.ballot.most_of_one_address(number(page.beat, count));
    }
}
