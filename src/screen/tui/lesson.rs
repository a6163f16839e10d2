//! The lesson as it is given: which page is open, and what was predicted.
//!
//! Nothing here is timed and nothing moves on by itself. A page forward and a page back are each other's undoing.

use super::choice::{Way, stepped};
use crate::lesson::{Choice, Lesson, Pane, ResolvedBeat, ResolvedQuestion};
use crate::model::Text;

#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each holds by itself")]
pub struct LessonState {
    pub lesson: Lesson,
    pages: Vec<Page>,
    open: usize,
    polls: Vec<Poll>,
    /// Whether hands are counted, instead of one person's answer taken.
    pub room: bool,
    pub phones: bool,
    /// Whether only the keys of a talk hold.
    pub locked: bool,
    pub begun: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Page {
    pub beat: usize,
    pub kind: PageKind,
}

/// A beat without a question has one page, one with a question two.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PageKind {
    Text,
    /// A question is asked, and what is to come hidden.
    Question,
    /// It is played out and answered.
    Answer,
    /// What all answers came to, where they are shown only in the end.
    Results,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Poll {
    /// The answer of one person, counted from 0.
    pub picked: Option<usize>,
    /// Whether the answer has been seen: what was picked by then stands, and so does that nothing was.
    pub is_closed: bool,
    /// Which option hands are counted for, once any are.
    pub choice: Option<usize>,
    /// Which count is under way: 0 before the room has discussed, 1 after it.
    pub count: usize,
    /// The hands for each option, first and second count.
    pub hands: Vec<[u16; 2]>,
    /// The votes of phones, in the same way.
    pub votes: Vec<[u16; 2]>,
    /// Whether what phones have voted is shown before the answer is.
    pub is_shown: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Score {
    /// How many questions were answered before their answer was seen.
    pub answered: usize,
    pub right: usize,
    /// How many questions were passed without an answer.
    pub skipped: usize,
    pub all: usize,
    /// How many hands were counted the first time; and of the questions that were counted twice, the first time and the second.
    pub hands: [u32; 3],
    pub hands_right: [u32; 3],
}

const HANDS_MAX: u16 = 9_999;

impl LessonState {
    pub fn built_in() -> Self {
        Self::new(Lesson::built_in())
    }

    /// Opens a lesson at its first page.
    pub fn new(lesson: Lesson) -> Self {
        let pages = lesson.beats.iter().enumerate().flat_map(|(n, beat)| {
            let kinds: &[PageKind] =
                if beat.question.is_some() { &[PageKind::Question, PageKind::Answer] } else { &[PageKind::Text] };
            kinds.iter().map(move |kind| Page { beat: n, kind: *kind })
        });
        let polls = lesson.beats.iter().map(|beat| {
            let options = beat.question.as_ref().map_or(0, |question| question.options.len());
            Poll::of(options)
        });
        let pages = pages.collect();
        let polls = polls.collect();
        Self { pages, polls, lesson, open: 0, room: false, phones: false, locked: false, begun: false }
    }

    /// Opens a lesson as a test: its questions, nothing between them, and in the end what the answers came to. The page after
    /// that shows each answer.
    pub fn quiz(lesson: Lesson) -> Self {
        let mut lesson = Self::new(lesson);
        lesson.lay_out_quiz(PageKind::Question);
        lesson
    }

    /// The pages of a test: its questions, and then what they came to; or that first, and then the answers.
    fn lay_out_quiz(&mut self, kind: PageKind) {
        let asked = (0..).zip(&self.lesson.beats).filter(|(_, beat)| beat.question.is_some());
        self.pages = asked.map(|(beat, _)| Page { beat, kind }).collect();
        self.pages.extend(self.pages.last().map(|last| Page { kind: PageKind::Results, ..*last }));
        self.pages.rotate_right(usize::from(kind == PageKind::Answer));
        self.open = 0;
    }

    /// Whether it is a test whose answers are not shown yet.
    pub fn is_quiz(&self) -> bool {
        self.pages.last().is_some_and(|page| page.kind == PageKind::Results)
    }

    /// What each question came to: what it is about, and what was answered.
    pub fn items(&self) -> impl Iterator<Item = (&ResolvedBeat, &ResolvedQuestion, &Poll)> {
        let asked = self.lesson.beats.iter().zip(&self.polls);
        asked.filter_map(|(beat, poll)| Some((beat, beat.question.as_ref()?, poll)))
    }

    pub fn title(&self) -> String {
        let (page, pages) = self.progress();
        if self.page().kind == PageKind::Results {
            return format!("page {page} of {pages}: the result");
        }
        let chapter = self.beat().chapter;
        format!("chapter {}, page {page} of {pages}: {}", chapter + 1, self.lesson.chapters[chapter].title)
    }

    pub fn page(&self) -> Page {
        self.pages[self.open]
    }

    pub fn beat(&self) -> &ResolvedBeat {
        &self.lesson.beats[self.page().beat]
    }

    pub fn words(&self) -> &[Text] {
        self.words_of(self.page())
    }

    pub fn next_words(&self) -> &[Text] {
        self.pages.get(self.open + 1).map_or(&[], |page| self.words_of(*page))
    }

    fn words_of(&self, page: Page) -> &[Text] {
        let beat = &self.lesson.beats[page.beat];
        match (&beat.question, page.kind) {
            (Some(question), PageKind::Answer) => &question.reveal_say,
            _ => &beat.say,
        }
    }

    /// How many took part: one person, or as many of a room as answered the question that most did.
    pub fn people(&self) -> u32 {
        let votes = |poll: &Poll| poll.counted().map(|votes| u32::from(votes[0])).sum();
        if self.room { self.polls.iter().map(votes).max().unwrap_or(0) } else { 1 }
    }

    /// The part of the screen where the reply to the answer given is seen; nothing before it is revealed.
    pub fn pane(&self) -> Option<Pane> {
        let question = self.beat().question.as_ref().filter(|_| self.page().kind == PageKind::Answer)?;
        self.reply(question)?.see
    }

    /// The option whose reply is read at a reveal: the one that was picked, or that the room's last count favours; else
    /// the right one.
    pub fn reply<'a>(&self, question: &'a ResolvedQuestion) -> Option<&'a Choice> {
        let poll = self.poll();
        let favourite = || {
            let all: Vec<[u16; 2]> = poll.counted().collect();
            let count = usize::from(all.iter().any(|hands| hands[1] > 0));
            let most = all.iter().enumerate().max_by_key(|(n, hands)| (hands[count], usize::MAX - n));
            most.filter(|(_, hands)| hands[count] > 0).map(|(n, _)| n)
        };
        let given = if self.room { favourite() } else { poll.picked };
        question.options.get(given.unwrap_or(question.right))
    }

    pub fn poll(&self) -> &Poll {
        &self.polls[self.page().beat]
    }

    fn poll_mut(&mut self) -> &mut Poll {
        let beat = self.page().beat;
        &mut self.polls[beat]
    }

    /// The number of the open page and how many there are, counted from 1.
    pub fn progress(&self) -> (usize, usize) {
        (self.open + 1, self.pages.len())
    }

    pub fn is_at_end(&self) -> bool {
        self.open + 1 == self.pages.len()
    }

    /// A page forward; whether there was one.
    pub fn forward(&mut self) -> bool {
        if self.page().kind == PageKind::Results && self.is_quiz() {
            self.lay_out_quiz(PageKind::Answer);
        }
        let more = !self.is_at_end();
        self.open += usize::from(more);
        let page = self.page();
        match page.kind {
            PageKind::Answer => self.polls[page.beat].is_closed = true,
            PageKind::Results => self.polls.iter_mut().for_each(|poll| poll.is_closed = true),
            PageKind::Text | PageKind::Question => {}
        }
        more
    }

    pub const fn back(&mut self) {
        self.open = self.open.saturating_sub(1);
    }

    /// Back from an answer that was still played out: who had gone on too early, with nothing picked, can pick now. A test asks
    /// nothing any more.
    pub fn back_in_time(&mut self) {
        self.back();
        if let Some(poll) = self.asked() {
            poll.is_closed = poll.picked.is_some();
        }
    }

    pub const fn first_page(&mut self) {
        self.open = 0;
    }

    /// To the first page, with no question answered yet.
    pub fn restart(&mut self) {
        if self.pages[0].kind == PageKind::Results {
            self.lay_out_quiz(PageKind::Question);
        }
        self.open = 0;
        for poll in &mut self.polls {
            *poll = Poll::of(poll.hands.len());
        }
    }

    pub fn chapter_forward(&mut self) {
        let chapter = self.beat().chapter;
        let next = self.pages.iter().position(|page| self.lesson.beats[page.beat].chapter > chapter);
        self.open = next.unwrap_or(self.open);
        // What lies behind was passed, and can no longer be predicted.
        for page in self.pages[..self.open].iter().filter(|page| page.kind == PageKind::Answer) {
            self.polls[page.beat].is_closed = true;
        }
    }

    /// To the first page of this chapter or, from there, of the one before.
    pub fn chapter_back(&mut self) {
        let first = |chapter: usize| self.pages.iter().position(|page| self.lesson.beats[page.beat].chapter == chapter);
        let chapter = self.beat().chapter;
        let here = first(chapter).unwrap_or(0);
        self.open = if here < self.open { here } else { first(chapter.saturating_sub(1)).unwrap_or(0) };
    }

    /// What is predicted at the open question; none where none is asked.
    fn asked(&mut self) -> Option<&mut Poll> {
        let is_asked = self.page().kind == PageKind::Question;
        is_asked.then(|| self.poll_mut())
    }

    /// Picks an option, or counts one more hand for it; where phones vote, hands are for `count_hand`. Nothing where no
    /// question is open.
    pub fn pick(&mut self, option: usize) {
        let room = self.room;
        let phones = self.phones;
        let Some(poll) = self.asked() else { return };
        poll.choice = Some(option);
        if !room {
            poll.answer(option);
        } else if !phones {
            self.count_hand(Way::Forward);
        }
    }

    /// Whether the open question takes no more answers of one person: the right one has been seen. A room can still count.
    pub fn is_answered(&self) -> bool {
        self.page().kind == PageKind::Question && self.poll().is_closed && !self.room
    }

    /// Moves the choice; for one person the choice is the answer.
    pub fn choose(&mut self, way: Way) {
        let room = self.room;
        let Some(poll) = self.asked() else { return };
        let choice = poll.choice.map_or(0, |choice| stepped(choice, poll.hands.len(), way));
        poll.choice = Some(choice);
        if !room {
            poll.answer(choice);
        }
    }

    pub fn count_hand(&mut self, way: Way) {
        let room = self.room;
        let Some(poll) = self.asked().filter(|_| room) else { return };
        let hands = &mut poll.hands[*poll.choice.get_or_insert(0)][poll.count];
        *hands = match way {
            Way::Forward => HANDS_MAX.min(*hands + 1),
            Way::Back => hands.saturating_sub(1),
        };
    }

    /// Takes over the votes for each beat, by its number, the count and how many options there are.
    pub fn take_votes(&mut self, of: impl Fn(usize, usize, usize) -> Vec<u16>) {
        for (beat, poll) in self.polls.iter_mut().enumerate() {
            for count in [0, 1] {
                let votes = of(beat, count, poll.votes.len());
                poll.votes.iter_mut().zip(votes).for_each(|(kept, votes)| kept[count] = votes);
            }
        }
    }

    pub fn show_votes(&mut self) {
        self.poll_mut().is_shown ^= true;
    }

    /// Goes from the first count to the second, or back. Nobody's second vote is to follow the first ones.
    pub fn turn_count(&mut self) {
        let poll = self.poll_mut();
        poll.is_shown = false;
        poll.count = 1 - poll.count;
    }

    /// How the predictions came out so far: of the questions whose answers were seen.
    pub fn score(&self) -> Score {
        let mut score = Score::default();
        for (_, question, poll) in self.items() {
            score.all += 1;
            if !poll.is_closed {
                continue;
            }
            score.answered += usize::from(poll.picked.is_some());
            score.skipped += usize::from(poll.is_unanswered());
            score.right += usize::from(poll.picked == Some(question.right));
            let is_twice = [0, 1].iter().all(|count: &usize| poll.counted().any(|hands| hands[*count] > 0));
            for (option, hands) in question.options.iter().zip(poll.counted()) {
                let [first, second] = hands.map(u32::from);
                let compared = if is_twice { [first, second] } else { [0; 2] };
                for (n, hands) in std::iter::once(first).chain(compared).enumerate() {
                    score.hands[n] += hands;
                    score.hands_right[n] += if option.right { hands } else { 0 };
                }
            }
        }
        score
    }
}

impl Poll {
    fn of(options: usize) -> Self {
        Self { hands: vec![[0; 2]; options], votes: vec![[0; 2]; options], ..Self::default() }
    }

    /// The hands and the votes for each option, first and second count.
    pub fn counted(&self) -> impl Iterator<Item = [u16; 2]> {
        let both = self.hands.iter().zip(&self.votes);
        both.map(|(hands, votes)| [0, 1].map(|count: usize| hands[count].saturating_add(votes[count])))
    }

    pub fn voted(&self) -> u32 {
        self.counted().map(|hands| u32::from(hands[self.count])).sum()
    }

    /// Whether neither one person nor a room has said anything.
    pub fn is_unanswered(&self) -> bool {
        self.picked.is_none() && self.counted().flatten().all(|hands| hands == 0)
    }

    /// Takes an answer, unless the right one has been seen.
    const fn answer(&mut self, option: usize) {
        if !self.is_closed {
            self.picked = Some(option);
        }
    }
}
