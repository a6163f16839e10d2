//! The interface between a lesson and the phone voting server.
//!
//! The server implements [`Ballot`]. [`Phones::sync`] sends it the current page, and copies its votes into the lesson.
//!
//! The server knows nothing of pages, and keeps the votes of each round under a *round
//! number*, which identifies both the question and the round.

mod round_numbers;

use std::fmt::Debug;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use retryscope_core::lesson::{Choice, Code, Slide as SlideKind};
use round_numbers::both_round_numbers;
pub(crate) use round_numbers::correct_answers;
pub(super) use round_numbers::{beat_of_round, round_number};

use super::join_address::{AddressChoice, JoinAddress};
use super::state::{HandoutStatus, LessonState, PageKind, SECOND_ROUND};

pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// A voting backend. It learns the right answer only at the reveal.
pub trait Ballot: Debug {
    /// Opens a question for voting; `None` closes it.
    fn ask(&mut self, question: Option<Question>);

    /// Like [`Self::ask`], with the sentences that set the question up.
    fn ask_with_premise(&mut self, question: Option<Question>, _premise: Vec<String>) {
        self.ask(question);
    }

    /// Shows voters their result, or withdraws it.
    fn reveal(&mut self, _answer: Option<Reveal>) {}

    /// Shows voters a slide, or withdraws it.
    fn show(&mut self, _slide: Option<Slide>) {}

    /// The votes for each option in the round with this number.
    fn votes(&self, number: u32, options: usize) -> Vec<u16>;

    /// The largest number of votes from a single IP address.
    fn most_of_one_address(&self, number: u32) -> usize;

    /// Discards the votes.
    fn forget(&mut self);

    /// The number of phones that have joined.
    fn joined(&self) -> usize;
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Question {
    /// The round number, which identifies the question and its voting round.
    pub number: u32,
    /// The text of the question.
    pub ask: String,
    pub options: Vec<String>,
    /// Whether this is the second round.
    pub is_second: bool,
}

/// A question whose answer is on the main screen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reveal {
    /// The [`Question::number`] of the first and the second round.
    pub rounds: [u32; 2],
    /// The sentences that set the question up.
    pub premise: Vec<String>,
    pub ask: String,
    pub options: Vec<Choice>,
    /// The index of the right option.
    pub right: usize,
}

/// A text or code page that is on the main screen, so that people can read it and follow its link.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Slide {
    pub title: Option<String>,
    pub text: Vec<String>,
    pub link: Option<String>,
    pub code: Vec<String>,
    /// The indices of the highlighted lines of code.
    pub marked: Vec<usize>,
}

impl Slide {
    /// The current page, if it is a text page or a page of the speaker's own code.
    fn of(lesson: &LessonState) -> Option<Self> {
        let staging = lesson.staging();
        let sentences = lesson.narration().iter().map(ToString::to_string);
        match (staging.slide.as_ref()?, &staging.code) {
            (SlideKind::Text { title, link }, _) => {
                let chart_rows = staging.bars.iter().map(|bar| format!("{}: {}", bar.label, bar.value_text()));
                Some(Self {
                    title: title.as_ref().map(ToString::to_string),
                    text: chart_rows.chain(sentences).collect(),
                    link: link.as_ref().map(ToString::to_string),
                    ..Self::default()
                })
            }
            (SlideKind::Code, Some(code @ Code::Own(listing))) => {
                let numbered_steps = code.steps().iter().zip(1..).map(|(step, n)| format!("{n}. {}", step.sentence()));
                Some(Self {
                    title: listing.title.as_ref().map(ToString::to_string),
                    text: sentences.chain(numbered_steps).collect(),
                    link: None,
                    code: listing.lines.iter().map(ToString::to_string).collect(),
                    // A lesson file numbers its lines from 1.
                    marked: listing.highlight.iter().filter_map(|number| usize::from(*number).checked_sub(1)).collect(),
                })
            }
            _ => None,
        }
    }
}

/// A lesson's connection to the audience's phones.
#[derive(Debug)]
pub struct Phones {
    pub ballot: Box<dyn Ballot>,
    pub address: String,
    /// Who can join, in a sentence.
    pub reach: &'static str,
    /// The most votes that came from one IP address in the current round.
    pub most_of_one_address: usize,
    /// The candidates for `address`, if the room listens on all interfaces.
    pub(crate) address_choice: Option<AddressChoice>,
    /// The question that is open on the server.
    pub(crate) open_question: Option<Question>,
    /// Shared with the voting server. While it is true, the server offers the lesson as a file, the *handout*.
    pub(crate) is_handout_offered: Arc<AtomicBool>,
    /// Whether the handout's export succeeded. The cell is empty until the export ends. `None` if there is no handout.
    pub(crate) handout_export: Option<Arc<OnceLock<bool>>>,
}

impl Phones {
    pub fn new(ballot: impl Ballot + 'static, address: String, reach: &'static str) -> Self {
        Self {
            ballot: Box::new(ballot),
            address,
            reach,
            most_of_one_address: 0,
            address_choice: None,
            open_question: None,
            is_handout_offered: Arc::default(),
            handout_export: None,
        }
    }

    /// Looks the computer's addresses up again. `moves_on` chooses the next one, unless the addresses have changed.
    pub(crate) fn refresh_address(&mut self, moves_on: bool) {
        let Some(choice) = &mut self.address_choice else { return };
        let has_changed = choice.refresh();
        if moves_on && !has_changed {
            choice.choose_next();
        }
        if let Some(address) = choice.chosen() {
            self.address.clone_from(&address.url);
            self.reach = address.who_can_join;
        }
    }

    /// Sends the current answer to the phones if it is visible on the main screen, and withdraws it otherwise.
    pub(crate) fn show_answer(&mut self, lesson: &LessonState, is_visible: bool) {
        let question = if is_visible { lesson.beat().question.as_ref() } else { None };
        self.ballot.reveal(question.map(|question| Reveal {
            rounds: both_round_numbers(lesson, lesson.page().beat),
            premise: premise(lesson),
            ask: question.ask.to_string(),
            options: question.options.clone(),
            right: question.right,
        }));
    }

    /// Publishes the current question or slide, if any, and copies all votes into the lesson. `is_shown` says whether
    /// the lesson is on the main screen. If it is not, the question and the slide are withdrawn.
    pub fn sync(&mut self, lesson: &mut LessonState, is_shown: bool) {
        let page = lesson.page();
        let workshop_quiz = lesson.workshop_quiz;
        let first_or_second = lesson.poll().round();
        let current_round_number = round_number(workshop_quiz, page.beat, first_or_second);

        // A question is open whenever its page is shown. A speaker who advanced too early can thus turn back to reopen
        // it.
        let question = if page.kind == PageKind::Question && is_shown { lesson.beat().question.as_ref() } else { None };
        let asked = question.map(|question| Question {
            number: current_round_number,
            ask: question.ask.to_string(),
            options: question.options.iter().map(|option| option.text.to_string()).collect(),
            is_second: first_or_second == SECOND_ROUND,
        });
        // Open or close the question before reading the votes, so that every accepted vote is counted.
        if self.open_question != asked {
            self.open_question.clone_from(&asked);
            self.ballot.ask_with_premise(asked, premise(lesson));
        }

        self.ballot.show(if is_shown { Slide::of(lesson) } else { None });
        // In a workshop, only the lesson decides when the handout is offered. The two quizzes leave that unchanged.
        if workshop_quiz.is_none() {
            self.sync_handout(lesson);
        }

        lesson.take_votes(|beat, round, options| self.ballot.votes(round_number(workshop_quiz, beat, round), options));
        self.most_of_one_address = self.ballot.most_of_one_address(current_round_number);
    }

    /// Withdraws the lesson's question or slide from the phones, and counts the last votes.
    pub(crate) fn close_vote(&mut self, lesson: &mut LessonState) {
        let is_shown = false;
        self.sync(lesson, is_shown);
    }

    /// Tells the server whether it may offer the lesson as a file yet, and tells the lesson whether that file is ready.
    fn sync_handout(&self, lesson: &mut LessonState) {
        // The file stays on offer if the speaker turns back.
        lesson.has_reached_ending |= lesson.is_on_handout_page();
        self.is_handout_offered.store(lesson.has_reached_ending, Ordering::Relaxed);
        lesson.handout = self.handout_export.as_ref().and_then(|export| match export.get() {
            None => Some(HandoutStatus::Preparing),
            Some(true) => Some(HandoutStatus::Ready),
            // The export has failed.
            Some(false) => None,
        });
    }

    /// A flag that tells the server to offer the lesson as a file, the *handout*. It is set once the talk has reached its
    /// last summary or its last page. The caller may clear it.
    pub fn handout_offered_flag(&self) -> Arc<AtomicBool> {
        Arc::clone(&self.is_handout_offered)
    }

    /// Makes the talk say that its handout is being prepared. The caller then sets the returned cell: to `true` once the
    /// file is ready, or to `false` if it could not be made.
    pub fn announce_handout(&mut self) -> Arc<OnceLock<bool>> {
        Arc::clone(self.handout_export.insert(Arc::default()))
    }

    /// Like [`Self::new`], for a room whose address can change. `find` returns the candidates, the best first.
    pub fn with_addresses(ballot: impl Ballot + 'static, find: impl Fn() -> Vec<JoinAddress> + 'static) -> Self {
        let choice = AddressChoice::new(find);
        let (url, who_can_join) = choice.chosen().map_or_default(|address| (address.url.clone(), address.who_can_join));
        Self { address_choice: Some(choice), ..Self::new(ballot, url, who_can_join) }
    }
}

fn premise(lesson: &LessonState) -> Vec<String> {
    lesson.beat().say.iter().map(ToString::to_string).collect()
}
