//! Decides whether a command may run. Every key press, click and tap passes this gate, which protects a talk from
//! accidental input.
//!
//! A command has a *risk* if it could reveal an answer, or discard something such as votes or edits. Such a command
//! must be given twice. For example, while an audience votes on a question, Esc only shows a prompt. A second Esc
//! confirms the prompt, and leaves the question.

mod lock;
mod prompt;
mod rushing;
mod source;

pub(super) use prompt::Prompt;
pub(super) use source::CommandSource;

use super::App;
use super::command::Command;
use super::message::key_bar_message;
use super::risk::Risk;
use crate::frame::input::StatusMessage;
use crate::keys::{self, Action};

#[derive(Debug)]
pub(super) enum GateDecision {
    Run,
    /// Nothing changes, not even the message on screen.
    Ignore,
    /// The prompt stays, and says that this press came too soon to confirm it.
    SayTooSoon,
    /// The command is dropped, but the press still closes a screen that any key closes, such as the blank screen.
    TreatAsAnyKey,
    /// The command is unavailable, and the message says why.
    Refuse(StatusMessage),
    /// The command has a risk, and the message asks for a second press.
    Ask(Prompt, StatusMessage),
}

impl App {
    pub(super) fn gate_decision(&self, command: Command, source: CommandSource) -> GateDecision {
        let prompt_for_this_command = self.prompt.filter(|prompt| prompt.command == command);
        if let Some(prompt) = prompt_for_this_command {
            if !prompt.is_confirmed_by(source) {
                return GateDecision::SayTooSoon;
            }
        } else if self.rushes_past_question_or_run(command, source) {
            return GateDecision::Ignore;
        }

        // A speaker can lock the lesson, so that only the keys for presenting work.
        if self.is_locked() && !self.works_while_locked(command) {
            return GateDecision::TreatAsAnyKey;
        }
        if let Some(reason) = self.refusal_of_command(command) {
            return GateDecision::Refuse(reason);
        }

        let risk = self.risk_to_confirm(command);
        let leaves_workshop_quiz = self.is_on_workshop_quiz() && command.action() == Some(Action::Lesson);
        // F5 and `l` both mean "back to the lesson", but a speaker's remote control also sends F5 from its start
        // button. That press may be an accident, so if there is something to lose, only `l` works.
        if source.is_f5() && (risk.is_some() || leaves_workshop_quiz) {
            return GateDecision::Refuse(key_bar_message("Press l to go back to the lesson."));
        }

        let is_confirmed = prompt_for_this_command.is_some();
        match risk {
            Some(risk) if !is_confirmed => self.ask_for_second_press(command, risk, source),
            _ => GateDecision::Run,
        }
    }

    fn ask_for_second_press(&self, command: Command, risk: Risk, source: CommandSource) -> GateDecision {
        let key = match source {
            // A seat's buttons send keys, whose names a phone does not show.
            CommandSource::Key { key, .. } if !self.is_seat() => keys::display_name(&key, self.appearance().ascii),
            CommandSource::Key { .. } | CommandSource::Click | CommandSource::Library => None,
        };
        let again = key.map_or_else(|| "Do it again".to_owned(), |key| format!("Press {key} again"));
        let prompt = self.prompt_for(command, risk);
        GateDecision::Ask(prompt, key_bar_message(risk.confirmation_prompt(&again)))
    }
}
