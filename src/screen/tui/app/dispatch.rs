//! Turns key presses into actions and routes them to the current screen.

use crossterm::event::{KeyCode, KeyEvent};

use super::{App, Mode, Overlay, SaveRequest, Screen, StatusMessage};
use crate::model::Time;
use crate::tui::choice::StepDirection;
use crate::tui::keys::{self, Action};
use crate::tui::{ControlFlow, clock};

impl App {
    /// Applies an action, or `None` for an unbound key, and tells the event loop how to continue.
    pub fn update(&mut self, action: Option<Action>) -> ControlFlow {
        self.told = None;
        self.analysis.edit.iter_mut().for_each(|edit| edit.refused = None);
        let kiosk = self.kiosk.take().is_some();
        let action = action.filter(|action| !self.is_locked() || action.works_while_locked());
        self.pending_confirmation = self.pending_confirmation.filter(|asked| action == Some(*asked));
        if action == Some(Action::Quit) && self.confirms_quit() {
            return ControlFlow::Continue;
        }
        let flow = action.map_or(ControlFlow::Continue, Action::control_flow);
        match (self.overlay, action) {
            // A key that stops autoplay or restores a blank screen does nothing else.
            _ if kiosk || flow != ControlFlow::Continue => {}
            _ if self.skip_animation(action) => {}
            (Some(Overlay::Blank | Overlay::Join), _) => self.overlay = None,
            (Some(Overlay::Help(page)), Some(action)) => self.act_in_help(page, action),
            (Some(Overlay::Details(first)), Some(action)) => self.act_in_details(first, action),
            (None, Some(action)) => self.act(action),
            (_, None) => {}
        }
        self.update_evidence();
        self.sync_phones();
        flow
    }

    pub(super) fn act(&mut self, action: Action) {
        if self.page_keys_resume() && !matches!(action, Action::Blank | Action::Close) {
            self.mode = Mode::Free;
        }
        let listed = self.selectable_count();
        if let Action::Nth(n) = action
            && n >= listed
        {
            self.told = (listed > 0)
                .then(|| StatusMessage::Elsewhere(format!("There is no {} here: the last is {listed}.", n + 1)));
            return;
        }
        if self.act_on_observed(action) || self.reject_if_unavailable(action) || self.act_on_screen(action) {
            return;
        }
        let at = self.at;
        match action {
            Action::Tick(StepDirection::Forward) => self.step(clock::next_stop(&self.visible_runs(), at)),
            Action::Tick(StepDirection::Back) => self.step(clock::stop_before(&self.visible_runs(), at)),
            Action::Event(StepDirection::Forward) => {
                self.step(clock::next_event(&self.visible_runs(), at).unwrap_or(at));
            }
            Action::Event(StepDirection::Back) => {
                self.step(clock::event_before(&self.visible_runs(), at).unwrap_or(at));
            }
            Action::Start => self.step(Time::ZERO),
            Action::End => self.step(self.end_on_screen()),
            Action::Play => self.play(),
            Action::Speed(way) => {
                self.player.turn_speed(way);
                if !self.player.playing {
                    self.notify(&format!("Playback speed: {} ticks per second.", self.player.speed()));
                }
            }
            Action::Future => self.future = !self.future,
            Action::Odds => self.evidence.risk.shown = !self.evidence.risk.shown,
            Action::Contract(way) => self.turn_contract(way),
            Action::ContractOwn => self.show_under(self.grid.own[0].contract.clone()),
            Action::Summary => self.toggle_summary(),
            Action::Cases => self.toggle(Screen::Cases),
            Action::Evidence => self.toggle(Screen::Evidence),
            Action::Challenges => self.toggle_challenges(),
            Action::Advise => self.toggle(Screen::Advice),
            Action::Edit => self.open_edit(),
            Action::Why => self.open_why(),
            Action::WhatIf => self.open_what_if(),
            Action::Compare => self.open_compare(),
            Action::Lesson => self.resume(),
            Action::Close => self.close(),
            Action::Details => self.open_overlay(Overlay::Details(0)),
            Action::Blank => self.open_overlay(Overlay::Blank),
            Action::Join if self.analysis.phones.is_some() => self.open_overlay(Overlay::Join),
            Action::Join => self.notify("No room is open: retryscope --room opens one."),
            Action::Help => self.open_overlay(Overlay::Help(0)),
            Action::Theme => self.look.theme = self.look.theme.next(),
            Action::Notes => self.notes = !self.notes,
            Action::Big => self.big = Some(!self.is_large_on(self.evidence.size.unwrap_or_default())),
            Action::Export => self.save = Some(SaveRequest::Page),
            _ => {}
        }
    }

    /// Applies a screen-specific action. Returns whether it was handled.
    fn act_on_screen(&mut self, action: Action) -> bool {
        match self.screen {
            // The lesson can be on any screen.
            _ if self.lesson().is_some() => self.act_in_lesson(action),
            Screen::Run => self.act_on_run(action),
            Screen::Summary => self.act_in_summary(action),
            Screen::Cases => self.act_in_cases(action),
            Screen::Why => self.act_in_why(action),
            Screen::WhatIf => self.act_in_what_if(action),
            Screen::Compare => self.act_in_compare(action),
            Screen::Evidence => self.act_in_evidence(action),
            Screen::Edit => self.act_in_challenge(action) || self.act_in_edit(action),
            Screen::Challenges => self.act_in_challenges(action),
            Screen::Advice => self.act_in_advice(action),
        }
    }

    pub(super) fn notify(&mut self, news: &str) {
        self.told = Some(StatusMessage::News(news.to_owned()));
    }

    pub fn key(&mut self, key: KeyEvent) -> ControlFlow {
        self.told = None;
        if self.handle_text_input(&key) {
            return ControlFlow::Continue;
        }
        let context = self.key_context();
        let asleep = self.overlay.is_some() || self.is_kiosk();
        if !asleep && self.has_code() && keys::is_code_key(context, &key) {
            let shows_code = !self.run.shows_code;
            let flow = self.update(None);
            self.run.shows_code = shows_code;
            return flow;
        }
        let turns_back = self.page_keys_resume() && !asleep && matches!(key.code, KeyCode::PageDown | KeyCode::PageUp);
        let action = if turns_back { Some(Action::Lesson) } else { keys::action(context, &key) };
        let flow = self.update(action);
        if action.is_none() && !asleep && !self.is_locked() {
            self.told = keys::unbound_key_hint(context, &key).map(StatusMessage::Elsewhere);
        }
        flow
    }
}
