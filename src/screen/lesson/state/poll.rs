//! Answers to a lesson's questions, and the resulting score.
//!
//! A room raises hands or votes by phone, in up to two [rounds](crate::lesson#terms), so each option has a pair of
//! counts. For example, the hands `[[12, 4], [6, 14]]` mean that the first option fell from 12 to 4, and the second
//! rose from 6 to 14.
//!
//! There is one [`Poll`] for each beat. The [`Score`] adds up the polls whose answers have been revealed. If the second
//! option above is right, that poll adds 6 right votes of 18 before the discussion, and 14 of 18 after it.

use retryscope_core::lesson::{Choice, Pane, ResolvedQuestion};

use super::{LessonState, PageKind};
use crate::keys::step::{StepDirection, clamped_step};
use crate::lesson::quiz_score::QuestionScore;

// The two rounds. They also serve as indices into a pair of counts.
pub(crate) const FIRST_ROUND: usize = 0;
pub(crate) const SECOND_ROUND: usize = 1;

pub(super) const HANDS_MAX: u16 = 9_999;

/// The answers to one question.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Poll {
    /// The index of the option that a single user picked.
    pub picked: Option<usize>,
    /// Whether the answer has been revealed, which makes `picked` final.
    pub is_closed: bool,
    /// The index of the option under the cursor. In a room, hands are counted for this option.
    pub choice: Option<usize>,
    /// The voting round: 0 before discussion, 1 after it.
    pub round: usize,
    /// Raised hands, by option and round.
    pub hands: Vec<[u16; 2]>,
    /// Phone votes, by option and round.
    pub votes: Vec<[u16; 2]>,
    /// Whether phone votes are visible before the reveal.
    pub is_shown: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Score {
    /// How many questions a single user answered before seeing the answer. An audience's votes do not count.
    pub answered: usize,
    /// How many of those answers were right.
    pub right: usize,
    /// How many questions were skipped.
    pub skipped: usize,
    /// How many questions the lesson has.
    pub all: usize,
    /// Three totals of hands plus phone votes: `ALL_FIRST_ROUNDS`, `BEFORE_DISCUSSION` and `AFTER_DISCUSSION`. The last
    /// two cover only the questions that had a second round.
    pub hands: [u32; 3],
    /// The right votes among each of those three totals.
    pub hands_right: [u32; 3],
}

impl Score {
    // The indices of the three totals in `hands` and `hands_right`.
    pub(crate) const ALL_FIRST_ROUNDS: usize = 0;
    pub(crate) const BEFORE_DISCUSSION: usize = 1;
    pub(crate) const AFTER_DISCUSSION: usize = 2;

    /// The percentage of right votes in one of the three totals, or `None` if it has no votes.
    pub(crate) const fn percent_right(&self, total_index: usize) -> Option<u32> {
        (self.hands_right[total_index] * 100).checked_div(self.hands[total_index])
    }

    fn add_votes(&mut self, total_index: usize, option: &Choice, votes: u16) {
        self.hands[total_index] += u32::from(votes);
        if option.right {
            self.hands_right[total_index] += u32::from(votes);
        }
    }
}

impl LessonState {
    /// Whether an audience answers the questions, by hand or by phone, instead of a single user.
    pub(crate) const fn has_voting_audience(&self) -> bool {
        self.room
    }

    pub(crate) const fn votes_by_phone(&self) -> bool {
        self.phones
    }

    /// Without phones, switches between counting an audience's hands and taking a single user's answer.
    pub(crate) const fn toggle_hand_counting(&mut self) {
        self.room = !self.room;
    }

    /// The number of participants: 1, or in a room the highest first-round turnout of any question.
    pub fn participants(&self) -> u32 {
        if self.has_voting_audience() {
            self.polls.iter().map(|poll| poll.turnout(FIRST_ROUND)).max().unwrap_or(0)
        } else {
            1
        }
    }

    /// Whether any question has a vote of any kind: an option picked on the keyboard, a hand or a vote by phone.
    pub(crate) fn has_any_vote(&self) -> bool {
        self.polls.iter().any(|poll| !poll.is_unanswered())
    }

    /// The counts stay if the speaker stops counting.
    pub(crate) fn has_counted_hands(&self) -> bool {
        self.polls.iter().flat_map(|poll| poll.hands.iter().flatten()).any(|hands| *hands > 0)
    }

    /// The answers to each question that a quiz counts. In a room, those are the votes of the first round. Unlike
    /// [`Self::score`], this includes questions whose answer is still hidden.
    pub fn answer_counts(&self) -> Vec<QuestionScore> {
        let scores = self.questions_with_polls().map(|(_, question, poll)| {
            let right_option = question.right;
            if self.has_voting_audience() {
                let first_round: Vec<u32> = poll.totals_by_option().map(|votes| votes[FIRST_ROUND].into()).collect();
                QuestionScore { right: first_round[right_option], of: first_round.iter().sum() }
            } else {
                QuestionScore { right: (poll.picked == Some(right_option)).into(), of: poll.picked.is_some().into() }
            }
        });
        scores.collect()
    }

    /// The pane to highlight on an answer page, because it has the evidence about the option that is explained.
    pub fn evidence_pane(&self) -> Option<Pane> {
        if self.page().kind != PageKind::Answer {
            return None;
        }
        let question = self.beat().question.as_ref()?;
        // In a lesson file, an option's `see` names the pane with the evidence.
        self.option_to_explain(question)?.see
    }

    /// The option to explain at the reveal: the user's pick or the room's latest favourite, otherwise the right one.
    pub(crate) fn option_to_explain<'a>(&self, question: &'a ResolvedQuestion) -> Option<&'a Choice> {
        let poll = self.poll();
        let chosen = if self.has_voting_audience() { poll.favourite() } else { poll.picked };
        question.options.get(self.previewed_option.or(chosen).unwrap_or(question.right))
    }

    pub fn poll(&self) -> &Poll {
        &self.polls[self.page().beat]
    }

    fn poll_mut(&mut self) -> &mut Poll {
        let beat = self.page().beat;
        &mut self.polls[beat]
    }

    /// The current poll, if this is a question page.
    pub(super) fn question_page_poll_mut(&mut self) -> Option<&mut Poll> {
        if self.page().kind == PageKind::Question { Some(self.poll_mut()) } else { None }
    }

    /// Picks an option, or counts a hand for it in a room. With phone voting it only selects the option for
    /// [`Self::count_hand`].
    pub fn pick(&mut self, option: usize) {
        let has_audience = self.has_voting_audience();
        let votes_by_phone = self.votes_by_phone();
        let Some(poll) = self.question_page_poll_mut() else { return };
        poll.set_cursor(option);
        match (has_audience, votes_by_phone) {
            (false, _) => poll.pick_unless_closed(option),
            (true, false) => self.count_hand(StepDirection::Forward),
            (true, true) => {}
        }
    }

    /// Whether a single user's answer is final because it has been revealed. A room can still vote.
    pub(crate) fn is_answer_final(&self) -> bool {
        self.page().kind == PageKind::Question && self.poll().is_closed && !self.has_voting_audience()
    }

    /// Whether the current page is a question that can still be answered.
    pub(crate) fn has_open_question(&self) -> bool {
        self.page().kind == PageKind::Question && !self.is_answer_final()
    }

    /// Whether the page is a question whose answer, which is the next page, has been on screen.
    pub(crate) fn was_answer_shown(&self) -> bool {
        let is_answer_seen = self.poll().is_closed || self.seen_pages.contains(&(self.page_index + 1));
        self.page().kind == PageKind::Question && is_answer_seen && !self.is_quiz_hiding_answers()
    }

    /// Moves the cursor. For a single user this also picks the option.
    pub(crate) fn move_selection(&mut self, way: StepDirection) {
        let has_audience = self.has_voting_audience();
        let Some(poll) = self.question_page_poll_mut() else { return };
        let option = poll.cursor().map_or(0, |cursor| clamped_step(cursor, poll.option_count(), way));
        poll.set_cursor(option);
        if !has_audience {
            poll.pick_unless_closed(option);
        }
    }

    /// Adds (`Forward`) or removes (`Back`) one raised hand for the option under the cursor.
    pub(crate) fn count_hand(&mut self, way: StepDirection) {
        if !self.has_voting_audience() {
            return;
        }
        let Some(poll) = self.question_page_poll_mut() else { return };
        let option = poll.cursor().unwrap_or(0);
        poll.set_cursor(option);
        let hands = poll.hands_mut(option);
        *hands = match way {
            StepDirection::Forward => HANDS_MAX.min(*hands + 1),
            StepDirection::Back => hands.saturating_sub(1),
        };
    }

    /// Copies in the phone votes. `votes_of` receives the beat index, the round and the number of options, and returns
    /// the votes for each option.
    pub(crate) fn take_votes(&mut self, votes_of: impl Fn(usize, usize, usize) -> Vec<u16>) {
        for (beat, poll) in self.polls.iter_mut().enumerate() {
            for round in [FIRST_ROUND, SECOND_ROUND] {
                let votes_by_option = votes_of(beat, round, poll.votes.len());
                for (stored, votes) in poll.votes.iter_mut().zip(votes_by_option) {
                    stored[round] = votes;
                }
            }
        }
    }

    /// Shows the phone votes of the current question, or hides them again.
    pub(crate) fn toggle_votes(&mut self) {
        self.poll_mut().is_shown ^= true;
    }

    /// Switches between the two rounds. Hides the votes and the cursor, so that they do not bias the second round.
    pub(crate) fn switch_round(&mut self) {
        let poll = self.poll_mut();
        poll.is_shown = false;
        poll.choice = None;
        poll.set_round(if poll.is_second_round() { FIRST_ROUND } else { SECOND_ROUND });
    }

    /// Whether more than half of the questions were answered. A score says little otherwise. Only the main lesson
    /// counts, and not the optional advanced chapters after it.
    pub(crate) fn is_mostly_answered(&self) -> bool {
        let main_pages = &self.pages[..self.main_page_count()];
        let polls = main_pages.iter().filter(|page| page.kind == PageKind::Answer).map(|page| &self.polls[page.beat]);
        let answered = polls.clone().filter(|poll| poll.is_closed && !poll.is_unanswered()).count();
        2 * answered > polls.count()
    }

    /// The score over the questions revealed so far.
    pub fn score(&self) -> Score {
        let mut score = Score::default();
        for (_, question, poll) in self.questions_with_polls() {
            score.all += 1;
            if !poll.is_closed {
                continue;
            }
            score.answered += usize::from(poll.picked.is_some());
            score.skipped += usize::from(poll.is_unanswered());
            score.right += usize::from(poll.picked == Some(question.right));

            // "Before" and "after" can be compared only if they cover the same questions, so both rounds need votes.
            let was_discussed = poll.turnout(FIRST_ROUND) > 0 && poll.turnout(SECOND_ROUND) > 0;
            for (option, [first_round, second_round]) in question.options.iter().zip(poll.totals_by_option()) {
                score.add_votes(Score::ALL_FIRST_ROUNDS, option, first_round);
                if was_discussed {
                    score.add_votes(Score::BEFORE_DISCUSSION, option, first_round);
                    score.add_votes(Score::AFTER_DISCUSSION, option, second_round);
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
    pub(crate) fn totals_by_option(&self) -> impl Iterator<Item = [u16; 2]> {
        let both = self.hands.iter().zip(&self.votes);
        both.map(|(hands, votes)| [FIRST_ROUND, SECOND_ROUND].map(|round| hands[round].saturating_add(votes[round])))
    }

    pub(crate) const fn option_count(&self) -> usize {
        self.hands.len()
    }

    /// The number of hands and phone votes in the current round.
    pub fn turnout_this_round(&self) -> u32 {
        self.turnout(self.round())
    }

    /// The number of hands and phone votes in a round.
    pub(crate) fn turnout(&self, round: usize) -> u32 {
        self.totals_by_option().map(|votes| u32::from(votes[round])).sum()
    }

    /// The index of the option under the cursor.
    pub(crate) const fn cursor(&self) -> Option<usize> {
        self.choice
    }

    const fn set_cursor(&mut self, option: usize) {
        self.choice = Some(option);
    }

    pub(crate) const fn round(&self) -> usize {
        self.round
    }

    pub(super) const fn set_round(&mut self, round: usize) {
        self.round = round;
    }

    pub(crate) const fn is_second_round(&self) -> bool {
        self.round() == SECOND_ROUND
    }

    /// The raised hands for an option in the current round.
    pub(super) fn hands_mut(&mut self, option: usize) -> &mut u16 {
        let round = self.round();
        &mut self.hands[option][round]
    }

    /// Whether there is no pick, hand or vote.
    pub fn is_unanswered(&self) -> bool {
        self.picked.is_none() && self.totals_by_option().flatten().all(|total| total == 0)
    }

    /// The option with the most votes in the latest round that has any. In a tie, the first option wins.
    fn favourite(&self) -> Option<usize> {
        let round = if self.turnout(SECOND_ROUND) > 0 { SECOND_ROUND } else { FIRST_ROUND };
        let most = self.totals_by_option().map(|votes| votes[round]).max()?;
        if most == 0 {
            return None;
        }
        self.totals_by_option().position(|votes| votes[round] == most)
    }

    const fn pick_unless_closed(&mut self, option: usize) {
        if !self.is_closed {
            self.picked = Some(option);
        }
    }
}
