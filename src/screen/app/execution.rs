//! Runs a command, which is the meaning of a key press or a click, after any check or confirmation has passed.
//!
//! For example, the second `q` after "Press q again" arrives as `Command::Perform(Action::Quit)`, and sets `exit`.

use super::command::Command;
use super::exit::Exit;
use super::{App, Overlay};
use crate::keys::{Action, ControlFlow};
use crate::screens::reply::SaveRequest;

impl App {
    pub(super) fn execute(&mut self, command: Command) -> ControlFlow {
        // A second forward press soon after a page turn *skims*: it skips the new page's animation. Any other command
        // ends that chance.
        if command != Command::Perform(Action::PageForward) {
            self.talk.skim_time_left = None;
        }
        self.clear_transient_state_except_skimming();

        // `End`, for example, jumps to another page. Note the current page first, so that Esc can return to it.
        let earlier_position = self.position_before_jump(command);
        match command {
            Command::UnboundKey => {
                // Any key closes the blank screen and the address for phones, even a key without a binding.
                self.overlay.take_if(|overlay| matches!(overlay, Overlay::Blank | Overlay::Join));
            }
            // A popup, such as the help or the menu, is the top layer of the screen.
            Command::InPopup(action) => _ = self.offer_to_layer(self.top_layer(), action),
            Command::Perform(Action::Quit) => {
                self.save_abandoned_quiz();
                self.exit = Some(Exit::Quit);
            }
            Command::Perform(Action::Interrupt) => {
                self.save_before_interrupt();
                self.exit = Some(Exit::Interrupt { saves_quiz: self.save_request == Some(SaveRequest::Quiz) });
            }
            // Callers do these: the event loop suspends the program, and `submit_command` dismisses a notice.
            Command::Perform(Action::Suspend) | Command::DismissNotice => {}
            Command::Perform(action) => self.act(action),
            Command::OpenTarget(target) => self.go_to(target),
            // Close every screen that is open over the lesson's page.
            Command::ReturnToLesson => self.close_screens_above(self.stack_depth_after(command)),
            Command::RestartLesson => self.restart_lesson(),
            Command::DiscardWorkshop => self.discard_workshop(),
            Command::SaveResults => self.save_results(),
            Command::Seek(at) => self.seek(at),
            Command::OpenRun(cell) => self.open_clicked_run(cell),
        }
        self.talk.lesson_before_jump = earlier_position.and_then(|position| self.lesson_for_jump_undo(position));

        command.action().map_or(ControlFlow::Continue, Action::control_flow)
    }

    /// Clears what the previous input has left behind, such as the prompt "Press q again", and stops autoplay.
    pub(super) fn clear_transient_state(&mut self) {
        self.talk.skim_time_left = None;
        self.clear_transient_state_except_skimming();
    }

    fn clear_transient_state_except_skimming(&mut self) {
        self.clear_message();
        self.prompt = None;
        self.exit = None;
        self.talk.autoplay_elapsed = None;
        if let Some(edit) = &mut self.analysis.edit {
            // The editor's error message about a change that it did not apply.
            edit.refused = None;
        }
    }
}
