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
        // A speaker *skims* by turning pages in quick succession, which skips their animations. Only a forward press
        // continues the skimming.
        if command == Command::Perform(Action::PageForward) {
            self.clear_transient_state_except_skimming();
        } else {
            self.clear_transient_state();
        }

        // If the command jumps to another page, as `End` does, Esc can undo that jump.
        let earlier_position = self.position_before_jump(command);
        self.apply_command(command);
        self.remember_for_undo_if_page_changed(earlier_position);

        // Tell the event loop whether to continue, quit or suspend.
        command.action().map_or(ControlFlow::Continue, Action::control_flow)
    }

    fn apply_command(&mut self, command: Command) {
        match command {
            Command::AnyKey => {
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
                let saves_quiz = self.save_request == Some(SaveRequest::Quiz);
                self.exit = Some(Exit::Interrupt { saves_quiz });
            }
            // Callers do these: the event loop suspends the program, and `submit_command` dismisses a notice.
            Command::Perform(Action::Suspend) | Command::DismissNotice => {}
            Command::Perform(action) => self.act(action),
            // The target is a screen or a chapter that was picked from a list.
            Command::OpenTarget(target) => self.go_to(target),
            // Close every screen that is open over the lesson's page.
            Command::ReturnToLesson => self.close_screens_above(self.top_depth_after(command)),
            Command::RestartLesson => self.restart_lesson(),
            Command::DiscardWorkshop => self.discard_workshop(),
            Command::SaveResults => self.save_results(),
            Command::Seek(at) => self.seek(at),
            Command::OpenRun(cell) => self.open_clicked_run(cell),
        }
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
