//! Gathers the input of the help, which lists the keys that work on the screen below it, with what each does now.

use super::App;
use crate::keys::step::StepDirection::{Back, Forward};
use crate::keys::{self, Action, Binding, Context, Direction};
use crate::lesson::actions::{self as page_actions, ForwardEffect, ForwardKey};
use crate::lesson::state::LessonState;
use crate::lesson::status::PagePhase;
use crate::screens::help::view::HelpInput;

impl App {
    pub(super) fn help_input(&self) -> HelpInput<'_> {
        let is_screen_covered = self.modal.is_some();
        HelpInput {
            appearance: self.appearance(),
            trace: self.trace(),
            context: self.context_of_instructions(),
            bindings: match self.page_with_keys() {
                Some(lesson) => self.help_of_page(lesson),
                None => self.help_of_screen(),
            },
            digit_count: self.selectable_count().min(9),
            page_has_clock: self.page_phase().has_clock(),
            escape_help: self.escape_help(),
            has_timeline: self.shows_run_screen() && !is_screen_covered,
        }
    }

    /// A question or a summary with nothing to select is like any other page.
    fn context_of_instructions(&self) -> Context {
        let Some(lesson) = self.page_with_keys() else { return self.active_key_context() };
        let page = self.page_status();
        if page_actions::shows_cursor(lesson, page) {
            Context::Summary
        } else if self.forward_effect(ForwardKey::RightArrow) == ForwardEffect::Tick {
            Context::PausedPage
        } else if page_actions::shows_options(lesson, page) {
            Context::Question
        } else {
            Context::Lesson
        }
    }

    fn help_of_screen(&self) -> Vec<Binding> {
        let context = self.context_of_listed_keys();
        let mut listed: Vec<_> =
            keys::bindings(context).filter(|binding| self.is_listed_in_help(binding)).copied().collect();
        if context == Context::Summary
            && self.left_arrow_closes_summary_screen()
            && let Some(left) = listed.iter_mut().find(|binding| binding.action == Action::Move(Direction::Left))
        {
            left.help = "go back";
        }

        // A page key that closes the screen loses its usual row, and joins that of the lesson's key.
        for way in [Forward, Back].into_iter().filter(|way| self.page_key_leads_back(*way)) {
            listed.retain(|binding| binding.main_key() != keys::page_key_name(way));
            for binding in listed.iter_mut().filter(|binding| binding.action == Action::JumpToEvent(way)) {
                binding.keys = binding.main_key();
            }
        }
        if let Some(lesson) = listed.iter_mut().find(|binding| binding.action == Action::Lesson) {
            lesson.keys = match [Forward, Back].map(|way| self.page_key_returns_to_page(way)) {
                [true, true] => "l F5 PgDn PgUp",
                [true, false] => "l F5 PgDn",
                [false, true] => "l F5 PgUp",
                [false, false] => lesson.keys,
            };
        }
        listed
    }

    /// Each binding has the action that it means now. The first page of the help names only one key for an action.
    fn help_of_page(&self, lesson: &LessonState) -> Vec<Binding> {
        let context = self.context_of_listed_keys();
        let bindings: Vec<_> = if self.arrows_step_page() {
            keys::bindings_while_paused(context).collect()
        } else {
            keys::bindings(context).collect()
        };

        let mut listed: Vec<Binding> = Vec::new();
        for binding in bindings {
            let is_for_pause = binding.contexts == [Context::PausedPage];
            let action = if is_for_pause { self.meaning_of_paused_binding(binding.action) } else { binding.action };
            let action = page_actions::meaning(lesson, self.page_status(), action);
            let has_main_key = listed.iter().any(|other| other.action == action && other.is_on_first_help_page);
            listed.push(Binding {
                action,
                help: self.help_on_page(action).unwrap_or(binding.help),
                is_on_first_help_page: binding.is_on_first_help_page && !has_main_key,
                ..*binding
            });
        }
        if self.talk.is_looping {
            // `a` starts autoplay, and so is no alias of `A`.
            for binding in listed.iter_mut().filter(|binding| binding.action == Action::PreparedAnswers) {
                binding.keys = binding.main_key();
            }
            listed.extend(keys::bindings(Context::LoopingPage));
        }
        listed.retain(|binding| self.is_listed_in_help(binding));
        listed
    }

    /// `None` if the key table's text is exact.
    fn help_on_page(&self, action: Action) -> Option<&'static str> {
        let page = self.page_status();
        let context = self.active_key_context();
        Some(match (action, context) {
            (Action::PageForward, _) => match self.forward_effect(ForwardKey::Other) {
                ForwardEffect::Turn => "next page",
                ForwardEffect::PlayOn => "play on",
                ForwardEffect::Skip => "skip to the stop or the end",
                ForwardEffect::Tick => "one tick forward",
            },
            (Action::PageBack, _) => "previous page",
            (Action::Open, _) => "open the selected run",
            (Action::Move(Direction::Down), Context::Question) => "next answer",
            (Action::Move(Direction::Up), Context::Question) => "previous answer",
            (Action::Play, _) if page.phase == PagePhase::Playing => "pause",
            (Action::Play, _) => "play on",
            (Action::Speed(Forward), _) => "play faster",
            (Action::Speed(Back), _) => "play slower",
            (Action::Nth(_), Context::Question) if page.is_text_withheld => "skip to the question",
            (Action::Nth(_), Context::Lesson) if self.moment_to_keep().is_some() => "same moment, other strategy",
            _ => return None,
        })
    }

    fn is_listed_in_help(&self, binding: &Binding) -> bool {
        if self.role.is_seat() && !binding.action.works_in_seat() {
            return false;
        }
        if self.is_locked() && !binding.action.works_while_locked() {
            return false;
        }
        match binding.action {
            // The key that opens the lesson is of no use if the lesson is already open.
            Action::Lesson => !self.is_on_lesson_page() || self.is_on_prepared_answer(),
            Action::Close if self.escape_effect().is_none() => false,
            action => self.refusal_reason(action).is_none(),
        }
    }
}
