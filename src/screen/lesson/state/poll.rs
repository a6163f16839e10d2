//! Answers to a lesson's questions: one person's picks, raised hands and phone votes, and the resulting score.
//!
//! A room may vote in two *rounds*, before and after a discussion. So hands and votes are pairs of counts.
//!
//! A *room* is an audience, as opposed to a single user. There is one poll for each *beat*, an entry of the lesson
//! file.

use retryscope_core::lesson::{Choice, Pane, ResolvedQuestion};

use super::{LessonState, PageKind};
use crate::keys::step::{StepDirection, clamped_step};
use crate::lesson::quiz_score::QuestionScore;

/// The answers to one question.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Poll {
    /// The index of the option that a single user picked.
    pub picked: Option<usize>,
    /// Whether the answer has been revealed, which makes `picked` final.
    pub is_closed: bool,
    /// The option that hands are being counted for.
    pub choice: Option<usize>,
    /// The voting round: 0 before discussion, 1 after it.
    pub count: usize,
    /// Raised hands, by option and round.
    pub hands: Vec<[u16; 2]>,
    /// Phone votes, by option and round.
    pub votes: Vec<[u16; 2]>,
    /// Whether phone votes are visible before the reveal.
    pub is_shown: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Score {
    /// How many questions were answered before their answer was seen.
    pub answered: usize,
    pub right: usize,
    /// How many questions were skipped.
    pub skipped: usize,
    pub all: usize,
    /// Vote totals: the first round of all questions, then the first and second rounds of those that had both.
    pub hands: [u32; 3],
    /// The right votes among each of those three totals.
    pub hands_right: [u32; 3],
}

pub(super) const HANDS_MAX: u16 = 9_999;

impl LessonState {
    /// The number of participants: 1, or in a room the highest turnout of any question.
    pub fn participants(&self) -> u32 {
        let votes = |poll: &Poll| poll.counted().map(|votes| u32::from(votes[0])).sum();
        if self.room { self.polls.iter().map(votes).max().unwrap_or(0) } else { 1 }
    }

    /// Whether any question has a pick, a hand or a vote.
    pub(crate) fn has_answers(&self) -> bool {
        self.polls.iter().any(|poll| !poll.is_unanswered())
    }

    /// The answers to each question that a quiz counts. In a room, those are the votes of the first round.
    pub(crate) fn results(&self) -> Vec<QuestionScore> {
        let result = |(_, question, poll): (_, &ResolvedQuestion, &Poll)| {
            if self.room {
                let first_round: Vec<u32> = poll.counted().map(|votes| votes[0].into()).collect();
                QuestionScore { right: first_round[question.right], of: first_round.iter().sum() }
            } else {
                QuestionScore { right: (poll.picked == Some(question.right)).into(), of: poll.picked.is_some().into() }
            }
        };
        self.items().map(result).collect()
    }

    /// The pane to highlight on an answer page.
    pub fn pane(&self) -> Option<Pane> {
        if self.page().kind != PageKind::Answer {
            return None;
        }
        let question = self.beat().question.as_ref()?;
        self.reply(question)?.see
    }

    /// The option to explain at the reveal: the user's pick or the room's latest favorite, otherwise the right one.
    pub fn reply<'a>(&self, question: &'a ResolvedQuestion) -> Option<&'a Choice> {
        let poll = self.poll();
        let given = if self.room { poll.favourite() } else { poll.picked };
        question.options.get(given.unwrap_or(question.right))
    }

    pub fn poll(&self) -> &Poll {
        &self.polls[self.page().beat]
    }

    fn poll_mut(&mut self) -> &mut Poll {
        let beat = self.page().beat;
        &mut self.polls[beat]
    }

    /// The current poll, if this is a question page.
    pub(super) fn open_poll(&mut self) -> Option<&mut Poll> {
        let is_asked = self.page().kind == PageKind::Question;
        is_asked.then(|| self.poll_mut())
    }

    /// Picks an option, or counts a hand for it in a room. With phone voting it only selects the option for
    /// [`Self::count_hand`].
    pub fn pick(&mut self, option: usize) {
        let room = self.room;
        let phones = self.phones;
        let Some(poll) = self.open_poll() else { return };
        poll.choice = Some(option);
        if !room {
            poll.answer(option);
        } else if !phones {
            self.count_hand(StepDirection::Forward);
        }
    }

    /// Whether a single user's answer is final because it has been revealed. A room can still vote.
    pub fn is_answered(&self) -> bool {
        self.page().kind == PageKind::Question && self.poll().is_closed && !self.room
    }

    /// Moves the selection. For a single user this also picks the option.
    pub fn choose(&mut self, way: StepDirection) {
        let room = self.room;
        let Some(poll) = self.open_poll() else { return };
        let choice = poll.choice.map_or(0, |choice| clamped_step(choice, poll.hands.len(), way));
        poll.choice = Some(choice);
        if !room {
            poll.answer(choice);
        }
    }

    pub fn count_hand(&mut self, way: StepDirection) {
        if !self.room {
            return;
        }
        let Some(poll) = self.open_poll() else { return };
        let hands = &mut poll.hands[*poll.choice.get_or_insert(0)][poll.count];
        *hands = match way {
            StepDirection::Forward => HANDS_MAX.min(*hands + 1),
            StepDirection::Back => hands.saturating_sub(1),
        };
    }

    /// Copies in the phone votes. `of` receives the beat index, the round and the number of options.
    pub fn take_votes(&mut self, of: impl Fn(usize, usize, usize) -> Vec<u16>) {
        for (beat, poll) in self.polls.iter_mut().enumerate() {
            for count in [0, 1] {
                let votes = of(beat, count, poll.votes.len());
                poll.votes.iter_mut().zip(votes).for_each(|(stored, votes)| stored[count] = votes);
            }
        }
    }

    pub fn show_votes(&mut self) {
        self.poll_mut().is_shown ^= true;
    }

    /// Switches between the two rounds. Hides the votes so that they do not bias the second round.
    pub fn switch_round(&mut self) {
        let poll = self.poll_mut();
        poll.is_shown = false;
        poll.count = 1 - poll.count;
    }

    /// Whether more than half of the main lesson's questions were answered. A score says little otherwise.
    pub(crate) fn is_mostly_answered(&self) -> bool {
        let main = &self.pages[..self.advanced_from.unwrap_or(self.pages.len())];
        let polls = main.iter().filter(|page| page.kind == PageKind::Answer).map(|page| &self.polls[page.beat]);
        2 * polls.clone().filter(|poll| poll.is_closed && !poll.is_unanswered()).count() > polls.count()
    }

    /// The score over the questions revealed so far.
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
            let has_both_rounds = [0, 1].iter().all(|count: &usize| poll.counted().any(|hands| hands[*count] > 0));
            for (option, hands) in question.options.iter().zip(poll.counted()) {
                let [first, second] = hands.map(u32::from);
                let compared = if has_both_rounds { [first, second] } else { [0; 2] };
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
    pub(super) fn new(options: usize) -> Self {
        Self { hands: vec![[0; 2]; options], votes: vec![[0; 2]; options], ..Self::default() }
    }

    /// Hands plus phone votes, by option and round.
    pub fn counted(&self) -> impl Iterator<Item = [u16; 2]> {
        let both = self.hands.iter().zip(&self.votes);
        both.map(|(hands, votes)| [0, 1].map(|count: usize| hands[count].saturating_add(votes[count])))
    }

    pub fn voted(&self) -> u32 {
        self.counted().map(|hands| u32::from(hands[self.count])).sum()
    }

    /// Whether there is no pick, hand or vote.
    pub fn is_unanswered(&self) -> bool {
        self.picked.is_none() && self.counted().flatten().all(|hands| hands == 0)
    }

    /// The option with the most votes in the latest round that has any. In a tie, the first option wins.
    fn favourite(&self) -> Option<usize> {
        let has_second_round = self.counted().any(|votes| votes[1] > 0);
        let round = usize::from(has_second_round);
        let most = self.counted().map(|votes| votes[round]).max()?;
        if most == 0 {
            return None;
        }
        self.counted().position(|votes| votes[round] == most)
    }

    /// Records a pick, unless the answer has been revealed.
    const fn answer(&mut self, option: usize) {
        if !self.is_closed {
            self.picked = Some(option);
        }
    }
}
