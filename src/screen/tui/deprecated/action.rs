//! The released [`Action`] enum and the methods that take it, as adapters to `keys::Action`.
//!
//! *Released* means published in an earlier version, so other crates may use it and it cannot change. The program
//! itself uses the *current* enum, `keys::Action`.

use retryscope_core::trace::Trace;

use crate::app::{App, Screen};
use crate::frame::input::StatusMessage;
use crate::keys::step::StepDirection;
use crate::keys::{self, Context, ControlFlow, Direction};
use crate::runs::message_faults::WhatIf;
use crate::screens::search_map::state::search::{Search, Setting};

/// An action for [`App::update`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    Tick(StepDirection),
    Event(StepDirection),
    Start,
    End,
    Play,
    Speed(StepDirection),
    /// Selects a strategy, answer, row or tab by its index.
    Nth(usize),
    Fault(StepDirection),
    /// Shows or hides future events.
    Future,
    Summary,
    Theme,
    Blank,
    Help,
    Close,
    Move(Direction),
    Open,
    Contract(StepDirection),
    ContractOwn,
    EveryStrategy,
    EveryFault,
    Cases,
    Details,
    Why,
    WhatIf,
    Compare,
    Lesson,
    Lock,
    PageForward,
    PageBack,
    /// Moves between lesson chapters or editor sections.
    Chapter(StepDirection),
    FirstPage,
    Hand(StepDirection),
    Room,
    Join,
    Count,
    Notes,
    Big,
    Kiosk,
    Evidence,
    Tab(StepDirection),
    /// Changes the search's limit on calls.
    Calls(StepDirection),
    /// Changes the search's limit on faults.
    Faults(StepDirection),
    /// Changes the map's x-axis parameter.
    Across(StepDirection),
    /// Changes the map's y-axis parameter.
    Upward(StepDirection),
    /// Switches the map between coarse and fine cells.
    Grain,
    /// Opened the Odds tab, and now names the command that replaces it.
    Odds,
    Export,
    Edit,
    Remove,
    Undo,
    Redo,
    Challenges,
    Advise,
    Hint,
    Judge,
    Fresh,
    Quit,
    Interrupt,
    Suspend,
}

/// Generates the conversions in both directions from pairs of a released and a current variant.
macro_rules! conversions {
    ($($released:ident $(($value:ident))? = $current:ident),* $(,)?) => {
        impl Action {
            const fn current(self) -> Option<keys::Action> {
                Some(match self {
                    $(Self::$released $(($value))? => keys::Action::$current $(($value))?,)*
                    Self::Grain => keys::Action::Finer(StepDirection::Forward),
                    Self::Calls(_) | Self::Faults(_) | Self::Odds => return None,
                })
            }

            pub(super) const fn released(action: keys::Action) -> Option<Self> {
                match action {
                    $(keys::Action::$current $(($value))? => Some(Self::$released $(($value))?),)*
                    keys::Action::Finer(_) => Some(Self::Grain),
                    _ => None,
                }
            }
        }
    };
}

conversions! {
    Tick(way) = Tick, Event(way) = Event, Start = Start, End = End, Play = Play, Speed(way) = Speed,
    Nth(index) = Nth, Fault(way) = Fault, Future = Future, Summary = Summary, Theme = Theme, Blank = Blank,
    Help = Help, Close = Close, Move(direction) = Move, Open = Open, Contract(way) = Contract,
    ContractOwn = ResetContract, EveryStrategy = EveryStrategy, EveryFault = EveryFault, Cases = Cases,
    Details = Details, Why = Why, WhatIf = WhatIf, Compare = Compare, Lesson = Lesson, Lock = Lock,
    PageForward = PageForward, PageBack = PageBack, Chapter(way) = Chapter, FirstPage = FirstPage, Hand(way) = Hand,
    Room = Room, Join = Join, Count = Count, Notes = Notes, Big = Big, Kiosk = Kiosk, Evidence = Explore,
    Tab(way) = Tab, Across(way) = XAxis, Upward(way) = YAxis, Export = Export, Edit = Edit, Remove = Remove,
    Undo = Undo, Redo = Redo, Challenges = Challenges, Advise = Advise, Hint = Hint, Judge = Check,
    Fresh = ResetLedger, Quit = Quit, Interrupt = Interrupt, Suspend = Suspend,
}

impl Action {
    pub const fn control_flow(self) -> ControlFlow {
        match self.current() {
            Some(action) => action.control_flow(),
            None => ControlFlow::Continue,
        }
    }

    /// Whether it works while the lesson is locked against accidental key presses.
    pub const fn works_while_locked(self) -> bool {
        matches!(self.current(), Some(action) if action.works_while_locked())
    }

    /// Moves the selection in a list of length `len`. Returns whether the action is a movement.
    pub fn move_selection(self, index: &mut usize, len: usize) -> bool {
        self.current().is_some_and(|action| action.move_selection(index, len))
    }
}

impl App {
    /// Applies an action, or `None` for an unbound key, and tells the event loop how to continue.
    pub fn update(&mut self, action: Option<Action>) -> ControlFlow {
        // Callers expect `None` to skip a page's animation, and `PageForward` to turn the page even while it plays. So
        // finish the animation first, unless an overlay hides the page.
        if self.is_page_unfinished() && !self.is_covered() && matches!(action, None | Some(Action::PageForward)) {
            self.finish_playback();
        }
        let Some(action) = action else { return self.apply(None) };
        let is_searching = self.context() == Context::Search && self.overlay.is_none();
        let current = match action {
            Action::Calls(_) | Action::Faults(_) | Action::Fault(_) if is_searching => {
                self.evidence.search.act(action);
                None
            }
            Action::Chapter(way) if self.screen == Screen::Edit => Some(keys::Action::Tab(way)),
            Action::Grain if self.evidence.heat.fine => Some(keys::Action::Finer(StepDirection::Back)),
            _ => action.current(),
        };
        let flow = self.apply(current);
        // Callers expect `WhatIf` to show the faults of one message. The screen opens on its list of questions, so go
        // on to the next tab.
        if action == Action::WhatIf && !self.is_covered() && self.screen == Screen::WhatIf {
            self.apply(Some(keys::Action::Tab(StepDirection::Forward)));
        }
        if action == Action::Odds {
            self.told = Some(StatusMessage::News("For probabilities, run retryscope odds.".to_owned()));
        }
        flow
    }
}

impl Search {
    /// Handles the tab's own actions. Returns whether this was one.
    pub fn act(&mut self, action: Action) -> bool {
        match action {
            Action::Play => self.restart_or_stop(),
            Action::Calls(way) => self.change(Setting::Calls, way),
            Action::Faults(way) => self.change(Setting::Faults, way),
            Action::Fault(way) => self.change(Setting::Forbidden, way),
            _ => return false,
        }
        true
    }
}

impl WhatIf {
    /// Moves the selection. Returns whether the action was handled.
    pub fn choose(&mut self, trace: &Trace, action: Action) -> bool {
        action.current().is_some_and(|action| self.move_selection(trace, action))
    }
}
