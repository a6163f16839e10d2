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
    /// `source` is the input that gave the command. For a repeated key, it includes the time since the last press.
    pub(super) fn gate_decision(&self, command: Command, source: CommandSource) -> GateDecision {
        let prompt_for_this_command = self.prompt.filter(|prompt| prompt.command == command);
        let is_second_press = prompt_for_this_command.is_some();

        // A held key repeats, and could confirm its own prompt before the user has read it.
        if prompt_for_this_command.is_some_and(|prompt| prompt.is_too_soon(source)) {
            return GateDecision::SayTooSoon;
        }
        // A held or quickly tapped key stops at a question, or at the end of a run. The second press for a prompt is
        // exempt, because its timing has just been checked.
        if !is_second_press && self.rushes_past_question_or_run(command, source) {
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

        // F5 and `l` both mean "back to the lesson", but a speaker's remote control can send F5 by accident. So F5 may
        // neither run a command with a risk, nor interrupt a workshop's quiz.
        let interrupts_workshop_quiz = self.is_on_workshop_quiz() && command.action() == Some(Action::Lesson);
        if source.is_f5() && (risk.is_some() || interrupts_workshop_quiz) {
            return GateDecision::Refuse(key_bar_message("Press l to go back to the lesson."));
        }

        match risk {
            Some(risk) if !is_second_press => self.ask_for_second_press(command, risk, source),
            _ => GateDecision::Run,
        }
    }

    fn ask_for_second_press(&self, command: Command, risk: Risk, source: CommandSource) -> GateDecision {
        let key_name = match source {
            // A player in a seat taps buttons, and never sees which keys those send. So name no key there.
            CommandSource::Key { key, .. } if !self.is_seat() => keys::display_name(&key, self.appearance().ascii),
            CommandSource::Key { .. } | CommandSource::Click | CommandSource::Library => None,
        };
        let again = key_name.map_or_else(|| "Do it again".to_owned(), |key| format!("Press {key} again"));
        let prompt = self.prompt_for(command, risk);
        GateDecision::Ask(prompt, key_bar_message(risk.confirmation_prompt(&again)))
    }
}
