//! Says in words what Esc does on the current screen.

use super::{App, Screen};
use crate::tui::keymap::Context;

const LESSON: &str = "go back to the lesson";

impl App {
    /// The help's text for Esc, or `None` if there is nothing to go back to.
    pub(in crate::tui) fn escape_help(&self) -> Option<&'static str> {
        let last = self.history.last();
        let is_over_page = last.is_some_and(|entry| entry.over_page);
        Some(match self.context() {
            Context::Menu => "close the menu",
            Context::AudienceQuestions => "close the list",
            Context::Summary if self.is_on_final_pane() => "explore the selected run",
            Context::Lesson | Context::Question if self.is_in_menu_quiz() => "leave the quiz",
            Context::Lesson | Context::Question if self.screen == Screen::Summary => "explore: open any run",
            Context::Lesson | Context::Question => "explore this run yourself",
            Context::Search | Context::Map if self.evidence.is_running() => "stop the search",
            _ => match self.screen {
                Screen::Run if self.returns_to_summary() => return_to(Screen::Summary),
                Screen::Run if self.takes_question_back() => "take the question back",
                Screen::WhatIf if self.question_list.as_ref().is_some_and(|list| list.is_from_summary) => {
                    return_to(Screen::Summary)
                }
                Screen::Run if self.opener == super::Opener::Findings && last.is_none() => "go back to the findings",
                Screen::Run if !is_over_page => return_to(last?.screen),
                Screen::Edit if self.is_challenged() => return_to(Screen::Challenges),
                Screen::Edit => return_to(Screen::Run),
                Screen::Why | Screen::WhatIf | Screen::Compare
                    if last.is_none_or(|entry| entry.screen != self.screen) =>
                {
                    self.return_home()
                }
                _ if is_over_page => LESSON,
                _ => self.return_home(),
            },
        })
    }

    fn return_home(&self) -> &'static str {
        if self.home() == Screen::Edit { "go back to the challenge" } else { return_to(Screen::Run) }
    }
}

const fn return_to(screen: Screen) -> &'static str {
    match screen {
        Screen::Run => "go back to the run",
        Screen::Summary => "go back to the summary",
        Screen::Cases => "go back to the incidents",
        Screen::Why => "go back to Why",
        Screen::WhatIf => "go back to What if",
        Screen::Compare => "go back to Compare",
        Screen::Evidence => "go back to Search or Map",
        Screen::Edit => "go back to the editor",
        Screen::Challenges => "go back to the challenges",
        Screen::Advice => "go back to Advice",
    }
}
