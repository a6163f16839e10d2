//! Decides whether a second press confirms a prompt, such as "Press q again to quit."
//!
//! A held key repeats, so it could confirm its own prompt. If the user holds `q` on an edited run, this happens
//! instead:
//!
//! | Time | Input | Result |
//! |---|---|---|
//! | 0 ms | The press | The prompt opens. A double press, or a press after a pause, would confirm it. |
//! | 500 ms | The first repeat | This is too slow for a double press, and too soon for a pause. The prompt now requires a pause. |
//! | 530 ms, 560 ms, … | Fast repeats | They look like double presses, which no longer confirm. |

use super::source::CommandSource;
use crate::app::App;
use crate::app::command::Command;
use crate::app::risk::Risk;
use crate::keys::Action;

const TOO_SOON: &str = "That press came too soon, so wait a second.";

/// A command that waits for its confirmation.
#[derive(Clone, Copy, Debug)]
pub(in crate::app) struct Prompt {
    pub(in crate::app) command: Command,
    confirmation: ConfirmationTiming,
    /// Whether the prompt already says that a press came too soon.
    has_shown_reminder: bool,
}

/// Which second press of a key confirms a prompt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ConfirmationTiming {
    /// Little is at stake, as when `q` would only lose a single user's place in the lesson.
    AnyPress,
    /// A held key must not confirm, as when Esc would discard edits.
    DoublePressOrPause,
    /// The user needs time to read the prompt, as when Esc would reveal the answer to a voting audience.
    AfterPause,
}

impl Prompt {
    /// Whether a second press came too soon to confirm this prompt.
    pub(super) fn is_too_soon(self, source: CommandSource) -> bool {
        let confirms = match self.confirmation {
            ConfirmationTiming::AnyPress => true,
            ConfirmationTiming::DoublePressOrPause => source.looks_like_double_press() || source.follows_pause(),
            ConfirmationTiming::AfterPause => source.follows_pause(),
        };
        !confirms
    }
}

impl App {
    pub(in crate::app) fn prompt_for(&self, command: Command, risk: Risk) -> Prompt {
        Prompt { command, confirmation: self.confirmation_for(risk), has_shown_reminder: false }
    }

    fn confirmation_for(&self, risk: Risk) -> ConfirmationTiming {
        // In front of an audience, as in a workshop, a held key confirms nothing.
        if self.has_voting_audience() {
            let disturbs_vote = matches!(risk, Risk::RevealsRightAnswer | Risk::LeavesQuiz | Risk::ReopensVote);
            return if disturbs_vote { ConfirmationTiming::AfterPause } else { ConfirmationTiming::DoublePressOrPause };
        }

        // A command with another risk, such as `Quits`, can discard an edited run too.
        let may_lose_work = matches!(risk, Risk::DiscardsQuiz | Risk::DiscardsEdits) || self.has_edits();
        if may_lose_work { ConfirmationTiming::DoublePressOrPause } else { ConfirmationTiming::AnyPress }
    }

    pub(in crate::app) fn is_awaiting_confirmation_of(&self, command: Command) -> bool {
        self.prompt.is_some_and(|prompt| prompt.command == command)
    }

    pub(in crate::app) fn is_asking_to_quit(&self) -> bool {
        self.is_awaiting_confirmation_of(Command::Perform(Action::Quit))
    }

    /// Responds to a second press that has failed to confirm the open prompt.
    pub(in crate::app) fn reject_early_second_press(&mut self) {
        let Some(prompt) = &mut self.prompt else { return };
        if prompt.has_shown_reminder {
            return;
        }
        prompt.has_shown_reminder = true;
        // If the key is being held, its fast repeats come next. They must not pass for a double press.
        prompt.confirmation = ConfirmationTiming::AfterPause;

        let reminder = match self.status_message() {
            Some(question) => format!("{TOO_SOON} {}", question.text()),
            None => TOO_SOON.to_owned(),
        };
        self.show_in_key_bar(reminder);
    }
}
