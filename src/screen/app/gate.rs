//! Decides whether a command may run. Every key press, click and tap passes this gate.
//!
//! The gate protects a talk from accidental input, such as a key that is held down for too long. Another example is F5,
//! which means "back to the lesson": the start button of a *clicker*, a speaker's remote control, also sends it. For
//! more protection, a speaker can *lock* the lesson with Ctrl-L, so that only the keys for presenting work.
//!
//! A command has a *risk* if it could reveal an answer, or discard something such as votes or edits. *Quick presses*
//! are presses of one key less than 700 ms apart (`PAUSE_MIN`). The first row that applies decides:
//!
//! | The command | [`GateDecision`] |
//! |---|---|
//! | would confirm a prompt, but may come from a held key | `SayTooSoon` |
//! | comes from a held key or quick presses, and would rush past a question or the end of a run | `Ignore` |
//! | is not for presenting, and the lesson is locked | `TreatAsUnboundKey` |
//! | is unavailable (see `refusal`) | `Refuse` |
//! | comes from F5, and has a risk or leaves a workshop's quiz | `Refuse` |
//! | has a risk, and is not confirmed yet | `Ask` |
//! | is anything else | `Run` |
//!
//! For example, while an audience votes on a question, Esc only shows a prompt. A second Esc confirms the prompt, and
//! leaves the question.
//!
//! The risk decides how the second press must be timed ([`ConfirmationTiming`]). Disturbing an audience's vote needs a
//! pause. Otherwise, if an audience votes or work could be lost, a double press also confirms. In the remaining cases,
//! any press does.

use std::time::Duration;

use crossterm::event::{KeyCode, KeyEvent};

use super::App;
use super::command::Command;
use super::message::key_bar_message;
use super::risk::Risk;
use crate::frame::input::StatusMessage;
use crate::keys::step::StepDirection::{Back, Forward};
use crate::keys::{self, Action, Context};

// A held key first repeats after a delay: 500 ms on macOS and GNOME, and 660 ms on X11. Fast repeats follow.

/// The fast repeats of a held key are less than this apart.
const FAST_REPEAT_WITHIN: Duration = Duration::from_millis(140);
/// A *double press* is quicker than this, and so quicker than a held key's first repeat.
const DOUBLE_PRESS_WITHIN: Duration = Duration::from_millis(400);
/// A gap this long is a *pause*. It is too long for any repeat, so the key has been released.
const PAUSE_MIN: Duration = Duration::from_millis(700);

const TOO_SOON: &str = "That press came too soon, so wait a second.";

/// How a command was given.
#[derive(Clone, Copy, Debug)]
pub(super) enum CommandSource {
    Key {
        key: KeyEvent,
        /// The time since the previous key, if that was the same one.
        repeated_after: Option<Duration>,
    },
    Click,
    /// A method call, instead of a key press or a click.
    Library,
}

impl CommandSource {
    fn repeats_within(self, limit: Duration) -> bool {
        matches!(self, Self::Key { repeated_after: Some(interval), .. } if interval < limit)
    }

    fn is_f5(self) -> bool {
        matches!(self, Self::Key { key, .. } if key.code == KeyCode::F(5))
    }
}

/// A command that waits for its confirmation.
#[derive(Clone, Copy, Debug)]
pub(super) struct Prompt {
    pub(super) command: Command,
    confirmation: ConfirmationTiming,
    /// Whether the prompt already says that a press came too soon.
    has_shown_reminder: bool,
}

impl Prompt {
    pub(super) const fn new(command: Command, confirmation: ConfirmationTiming) -> Self {
        Self { command, confirmation, has_shown_reminder: false }
    }

    fn is_confirmed_by(self, source: CommandSource) -> bool {
        let follows_pause = !source.repeats_within(PAUSE_MIN);
        match self.confirmation {
            ConfirmationTiming::AnyPress => true,
            ConfirmationTiming::DoublePressOrPause => source.repeats_within(DOUBLE_PRESS_WITHIN) || follows_pause,
            ConfirmationTiming::AfterPause => follows_pause,
        }
    }
}

/// Which second press of a key confirms a prompt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ConfirmationTiming {
    AnyPress,
    /// A quick double press or a press after a pause confirms, but a held key does not. If `q` is held:
    ///
    /// | Time | Input | Result |
    /// |---|---|---|
    /// | 0 ms | The press | The prompt opens. |
    /// | 500 ms | The first repeat | This is neither a double press nor a pause, so `SayTooSoon` switches to `AfterPause`. |
    /// | 530 ms, 560 ms, … | Fast repeats | `AfterPause` rejects them. |
    DoublePressOrPause,
    /// Only a press after a pause confirms, which gives the user time to read the prompt.
    AfterPause,
}

#[derive(Debug)]
pub(super) enum GateDecision {
    Run,
    /// Nothing changes, not even the message on screen.
    Ignore,
    /// The prompt stays, and says that this press came too soon to confirm it.
    SayTooSoon,
    TreatAsUnboundKey,
    Refuse(StatusMessage),
    Ask(Prompt, StatusMessage),
}

impl App {
    pub(super) fn gate_decision(&self, command: Command, source: CommandSource) -> GateDecision {
        let prompt_for_this_command = self.prompt.filter(|prompt| prompt.command == command);
        if let Some(prompt) = prompt_for_this_command {
            if !prompt.is_confirmed_by(source) {
                return GateDecision::SayTooSoon;
            }
        } else if self.is_rushing(command, source) {
            return GateDecision::Ignore;
        }
        if self.is_locked() && !self.works_while_locked(command) {
            return GateDecision::TreatAsUnboundKey;
        }
        if let Some(reason) = self.refusal_of_command(command) {
            return GateDecision::Refuse(reason);
        }

        let risk = self.risk_to_confirm(command);
        let leaves_workshop_quiz = self.is_on_workshop_quiz() && command.action() == Some(Action::Lesson);
        // F5 and `l` both mean "back to the lesson", but F5 may be a stray press of a clicker's start button.
        // So if there is something to lose, only `l` works.
        if source.is_f5() && (risk.is_some() || leaves_workshop_quiz) {
            return GateDecision::Refuse(key_bar_message("Press l to go back to the lesson."));
        }
        match risk {
            Some(risk) if !self.is_awaiting_confirmation_of(command) => self.prompt_for(command, risk, source),
            _ => GateDecision::Run,
        }
    }

    pub(super) fn is_awaiting_confirmation_of(&self, command: Command) -> bool {
        self.prompt.is_some_and(|prompt| prompt.command == command)
    }

    pub(super) fn is_asking_to_quit(&self) -> bool {
        self.is_awaiting_confirmation_of(Command::Perform(Action::Quit))
    }

    /// Carries out `SayTooSoon`: tells the user to wait, and makes the open prompt accept only a press after a pause.
    pub(super) fn say_too_soon_and_require_pause(&mut self) {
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
        self.show_hint(reminder);
    }

    /// Whether a held key or quick presses would rush past a question or the end of a run.
    fn is_rushing(&self, command: Command, source: CommandSource) -> bool {
        if !source.repeats_within(PAUSE_MIN) {
            return false;
        }

        let is_held = source.repeats_within(FAST_REPEAT_WITHIN);
        match command {
            Command::Perform(Action::PageForward | Action::Chapter(Forward)) => self.must_not_rush_past_page(),
            // Going back reveals no answer, but it would disturb an audience's vote.
            Command::Perform(Action::PageBack | Action::Chapter(Back)) => {
                self.must_not_rush_past_page() && self.has_voting_audience()
            }
            // A step past the end of a run opens another screen, so a held key has to stop at that end.
            Command::Perform(Action::StepClock(Forward) | Action::JumpToEvent(Forward)) => {
                is_held && self.is_at_end_of_run_screen()
            }
            // Likewise, a held key stops before it closes the screen and returns to the lesson.
            Command::ReturnToLesson => is_held,
            _ => false,
        }
    }

    /// Whether the user is on the screen of a single run, and its clock has reached the end.
    fn is_at_end_of_run_screen(&self) -> bool {
        self.working_context() == Context::Run && self.clock_time() >= self.end_of_run()
    }

    /// Whether quick presses must not turn the page.
    fn must_not_rush_past_page(&self) -> bool {
        // Allow quick presses while the page's run is unfinished, so that the speaker can skip to the end of that run.
        if self.is_page_unfinished() {
            return false;
        }
        // Taking a quiz includes its questions and its results, but not the review of the answers that follows.
        let is_taking_workshop_quiz = self.is_on_workshop_quiz() && self.lesson_or_quiz.is_taking_quiz();
        let is_on_open_question = self.awaits_answers();
        is_on_open_question || is_taking_workshop_quiz
    }

    fn works_while_locked(&self, command: Command) -> bool {
        match command {
            // Esc can still undo a jump to another page, such as a stray `End`. It can also close a *prepared answer*,
            // which is an advanced chapter that the speaker opened for a question from the audience.
            Command::Perform(Action::Close) => {
                let has_just_jumped = self.talk.lesson_before_jump.is_some();
                has_just_jumped || self.place.origin.is_prepared_answer()
            }
            // `InPopup` is an action within the help, the details or a list.
            Command::Perform(action) | Command::InPopup(action) => action.works_while_locked(),
            Command::RestartLesson | Command::OpenRun(_) => false,
            // These are either part of presenting, or too deliberate for a stray press, such as picking from a list.
            Command::UnboundKey
            | Command::DismissNotice
            | Command::ReturnToLesson
            | Command::Seek(_)
            | Command::OpenTarget(_)
            | Command::DiscardWorkshop
            | Command::SaveResults => true,
        }
    }

    fn prompt_for(&self, command: Command, risk: Risk, source: CommandSource) -> GateDecision {
        let key = match source {
            // A seat's buttons send keys, whose names a phone does not show.
            CommandSource::Key { key, .. } if !self.is_seat() => keys::display_name(&key, self.appearance().ascii),
            CommandSource::Key { .. } | CommandSource::Click | CommandSource::Library => None,
        };
        let again = key.map_or_else(|| "Do it again".to_owned(), |key| format!("Press {key} again"));
        let prompt = Prompt::new(command, self.confirmation_for(risk));
        GateDecision::Ask(prompt, key_bar_message(risk.confirmation_prompt(&again)))
    }
}
