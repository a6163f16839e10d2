//! Refuses to open a screen that would give away an answer.
//!
//! A lesson page stops a run at its timeout, and asks how often the customer will be charged. If the speaker pressed
//! `w`, the "Why" screen would show both charges. So the app shows a message instead.
//!
//! | Situation | Refused |
//! |---|---|
//! | An unfinished game | Why, What if, Compare, the editor, Search and Map |
//! | A lesson's unanswered question, also while the user steps through its run | Why, What if, Compare |
//! | A quiz's question | Most keys that lead to another screen |
//! | A quiz's results, before the answers are shown | What if |

use crate::app::{App, PlaceView};
use crate::keys::Action::{
    self, Advise, Autoplay, Challenges, Close, Compare, Details, Edit, End, Incidents, Menu, SearchAndMap,
    SearchAndMapTab, Summary, WhatIf, Why,
};
use crate::lesson::state::PageKind;

impl App {
    /// The message to show, or `None` if the action gives nothing away.
    pub(super) fn refusal_of_spoiler(&self, action: Action) -> Option<&'static str> {
        if let Some(message) = self.refusal_during_game(action) {
            return Some(message);
        }

        // "What if" stays closed for as long as an answer is hidden, in both a lesson and a quiz. The rule for the
        // other screens is narrower in a quiz: it covers the questions, but not the results.
        if action == WhatIf {
            self.refusal_of_what_if()
        } else if self.lesson_or_quiz.is_quiz_hiding_answers() {
            self.refusal_during_quiz(action)
        } else {
            self.refusal_during_lesson(action)
        }
    }

    /// An unfinished game refuses the screens that analyse its run.
    fn refusal_during_game(&self, action: Action) -> Option<&'static str> {
        let analyses_run = matches!(action, Why | WhatIf | Compare | Edit | SearchAndMap | SearchAndMapTab(_));
        let is_spoiler = analyses_run && self.current_game().is_some_and(|game| !game.is_over());
        is_spoiler.then_some("That screen would show how this game ends. It opens after the game.")
    }

    fn refusal_of_what_if(&self) -> Option<&'static str> {
        // If that screen is already showing, its key closes it, which gives nothing away.
        let is_already_showing = self.drawn_view() == PlaceView::WhatIf;
        let is_spoiler = !is_already_showing && self.is_outcome_secret();
        is_spoiler.then_some("What if would give the answer away. It opens after the answer.")
    }

    /// A lesson is less strict than a quiz: the speaker may leave a question for other screens, such as the editor.
    fn refusal_during_lesson(&self, action: Action) -> Option<&'static str> {
        let message = match action {
            Why => "Why would give the answer away. It opens after the answer.",
            Compare => "Compare would give the answer away. It opens after the answer.",
            _ => return None,
        };
        let is_already_showing = self.is_on_screen_of(action);
        let is_spoiler = !is_already_showing && self.is_outcome_secret();
        is_spoiler.then_some(message)
    }

    /// A quiz asks all its questions before it shows any answer, so a question blocks most ways to other screens.
    fn refusal_during_quiz(&self, action: Action) -> Option<&'static str> {
        let quiz = &self.lesson_or_quiz;
        let is_on_question = self.is_on_lesson_page() && quiz.page().kind == PageKind::Question;
        if !is_on_question {
            return None;
        }

        let is_in_workshop = quiz.workshop_quiz.is_some();
        let message = if is_in_workshop {
            "That key works after the last question."
        } else {
            "The answers are shown after the last question."
        };

        match action {
            // Allow Esc if it goes back, either to the previous screen, or to the page that the user has just jumped
            // from. Otherwise Esc would open the question's run.
            Close => {
                let goes_back = self.place_below().is_some() || self.talk.lesson_before_jump.is_some();
                if goes_back { None } else { Some(message) }
            }
            // The host may leave a workshop's quiz at any time, because that quiz keeps its page and its votes.
            Menu | Challenges if is_in_workshop => None,
            Menu | End | Details | Summary | Incidents | SearchAndMap | SearchAndMapTab(_) | Challenges | Advise
            | Autoplay | Why | Compare | Edit => Some(message),
            _ => None,
        }
    }

    /// Whether the run on screen belongs to a question whose answer has not been shown yet.
    fn is_outcome_secret(&self) -> bool {
        let lesson = &self.lesson_or_quiz;
        if self.is_on_lesson_page() {
            return lesson.has_open_question() || lesson.is_quiz_hiding_answers();
        }

        // The user may have left an unanswered question with Esc, and be stepping through its run. The answer stays
        // hidden until they reach the end of that run.
        let came_from_page = self.depth_of(PlaceView::LessonPage).is_some();
        let shows_run_of_question = !self.shows_summary() && *self.spec() == lesson.current_beat_run();
        came_from_page && lesson.has_open_question() && shows_run_of_question && self.clock_time() < self.end_of_run()
    }
}
