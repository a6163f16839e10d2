//! The released [`Action`] enum and the methods that take it, as adapters to `keys::Action`.
//!
//! The program itself uses the *internal* enum, `keys::Action`.

use retryscope_core::trace::Trace;

use crate::app::{App, Screen};
use crate::frame::input::StatusMessage;
use crate::keys::step::StepDirection;
use crate::keys::{self, Context, ControlFlow, Direction};
use crate::runs::message_faults::WhatIf;
use crate::screens::search_map::state::search::{Search, SearchSetting};

/// An action for [`App::update`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// Moves the clock by one tick.
    Tick(StepDirection),
    /// Jumps to the next or previous event.
    Event(StepDirection),
    Start,
    End,
    Play,
    Speed(StepDirection),
    /// Selects a strategy, answer, row or tab by its index.
    Nth(usize),
    /// Selects another fault. On the Search tab, it changes the outcome to look for (`SearchSetting::Forbidden`).
    Fault(StepDirection),
    /// Shows or hides future events.
    Future,
    Summary,
    Theme,
    /// Blanks the screen.
    Blank,
    Help,
    Close,
    Move(Direction),
    Open,
    Contract(StepDirection),
    /// Returns to the scenario's own contract.
    ContractOwn,
    EveryStrategy,
    EveryFault,
    /// Opens the list of incidents.
    Cases,
    Details,
    Why,
    WhatIf,
    Compare,
    Lesson,
    /// Locks or unlocks the lesson against accidental key presses.
    Lock,
    PageForward,
    PageBack,
    /// Moves between lesson chapters or editor sections.
    Chapter(StepDirection),
    FirstPage,
    /// Adds or removes one raised hand in a vote.
    Hand(StepDirection),
    /// Starts counting hands, or shows the votes.
    Room,
    /// Shows the address at which phones join.
    Join,
    /// Switches between the first and the second count of hands.
    Count,
    Notes,
    /// Turns large type on or off.
    Big,
    /// Starts autoplay.
    Kiosk,
    /// Opens or closes the Search and Map screen.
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
    /// Shows a message that points to `retryscope odds`. The Odds tab was removed.
    Odds,
    Export,
    Edit,
    Remove,
    Undo,
    Redo,
    Challenges,
    Advise,
    Hint,
    /// Submits a challenge, or looks for a fix on the Advice screen.
    Judge,
    /// Resets the ledger.
    Fresh,
    Quit,
    Interrupt,
    Suspend,
}

/// Generates the conversions in both directions from pairs of a released and an internal variant. For example,
/// `Tick(step) = StepClock` gives the arm `Self::Tick(step) => keys::Action::StepClock(step)` and its reverse.
macro_rules! conversions {
    ($($released:ident $(($value:ident))? = $internal:ident),* $(,)?) => {
        impl Action {
            /// `None` if the internal enum has no such action.
            const fn to_internal(self) -> Option<keys::Action> {
                Some(match self {
                    $(Self::$released $(($value))? => keys::Action::$internal $(($value))?,)*
                    Self::Grain => keys::Action::MapResolution(StepDirection::Forward),
                    Self::Calls(_) | Self::Faults(_) | Self::Odds => return None,
                })
            }

            pub(super) const fn from_internal(action: keys::Action) -> Option<Self> {
                match action {
                    $(keys::Action::$internal $(($value))? => Some(Self::$released $(($value))?),)*
                    keys::Action::MapResolution(_) => Some(Self::Grain),
                    _ => None,
                }
            }
        }
    };
}

conversions! {
    // Renamed variants.
    Tick(step) = StepClock,
    Event(step) = JumpToEvent,
    ContractOwn = ResetContract,
    Cases = Incidents,
    Lock = LockKeyboard,
    Hand(step) = CountHand,
    Room = HandsOrVotes,
    Join = ShowJoinAddress,
    Count = SwitchVotingRound,
    Big = LargeType,
    Kiosk = Autoplay,
    Evidence = SearchAndMap,
    Across(step) = XAxis,
    Upward(step) = YAxis,
    Export = Save,
    Judge = Check,
    Fresh = ResetLedger,

    // Variants with the same name in both enums.
    Start = Start, End = End, Play = Play, Speed(step) = Speed, Nth(index) = Nth, Fault(step) = Fault, Future = Future,
    Summary = Summary, Theme = Theme, Blank = Blank, Help = Help, Close = Close, Move(direction) = Move, Open = Open,
    Contract(step) = Contract, EveryStrategy = EveryStrategy, EveryFault = EveryFault, Details = Details, Why = Why,
    WhatIf = WhatIf, Compare = Compare, Lesson = Lesson, PageForward = PageForward, PageBack = PageBack,
    Chapter(step) = Chapter, FirstPage = FirstPage, Notes = Notes, Tab(step) = Tab, Edit = Edit, Remove = Remove,
    Undo = Undo, Redo = Redo, Challenges = Challenges, Advise = Advise, Hint = Hint, Quit = Quit, Interrupt = Interrupt,
    Suspend = Suspend,
}

impl Action {
    pub const fn control_flow(self) -> ControlFlow {
        match self.to_internal() {
            Some(action) => action.control_flow(),
            None => ControlFlow::Continue,
        }
    }

    /// Whether it works while the lesson is locked against accidental key presses.
    pub const fn works_while_locked(self) -> bool {
        matches!(self.to_internal(), Some(action) if action.works_while_locked())
    }

    /// Moves the selection in a list of length `len`. Returns whether the action is a movement.
    pub fn move_selection(self, index: &mut usize, len: usize) -> bool {
        self.to_internal().is_some_and(|action| action.move_selection(index, len))
    }
}

impl App {
    /// Applies an action, or `None` for an unbound key, and tells the event loop how to continue.
    pub fn update(&mut self, action: Option<Action>) -> ControlFlow {
        // Callers expect `None` to skip a page's animation, and `PageForward` to turn the page even while it plays. So
        // finish the animation first, unless an overlay hides the page.
        if self.is_page_unfinished() && !self.has_popup() && matches!(action, None | Some(Action::PageForward)) {
            self.finish_playback();
        }
        let Some(action) = action else { return self.apply_action(None) };

        let is_searching = self.active_key_context() == Context::Search && self.overlay.is_none();
        let map_has_fine_cells = self.evidence.heat.fine;
        let internal = match action {
            // These change a setting of the search directly, which leaves no internal action to apply.
            Action::Calls(_) | Action::Faults(_) | Action::Fault(_) if is_searching => {
                self.evidence.search.act(action);
                None
            }
            // The editor now changes its section with `Tab`.
            Action::Chapter(step) if self.screen == Screen::Edit => Some(keys::Action::Tab(step)),
            // `Grain` toggles, but `MapResolution` has a direction. A map with fine cells goes back to coarse ones.
            Action::Grain if map_has_fine_cells => Some(keys::Action::MapResolution(StepDirection::Back)),
            _ => action.to_internal(),
        };
        let flow = self.apply_action(internal);

        // Callers expect a chapter to open finished.
        if matches!(action, Action::Chapter(_)) && self.is_page_unfinished() && !self.has_popup() {
            self.finish_playback();
        }
        // Callers expect `WhatIf` to show the faults of one message. The screen opens on its list of questions, so go
        // on to the next tab.
        if action == Action::WhatIf && !self.has_popup() && self.screen == Screen::WhatIf {
            self.apply_action(Some(keys::Action::Tab(StepDirection::Forward)));
        }
        if action == Action::Odds {
            self.told = Some(StatusMessage::News("For probabilities, run retryscope odds.".to_owned()));
        }
        flow
    }
}

impl Search {
    /// Starts or stops the search, or changes one of its settings. Returns whether the action was handled.
    pub fn act(&mut self, action: Action) -> bool {
        match action {
            Action::Play => self.restart_or_stop(),
            Action::Calls(step) => self.change(SearchSetting::Calls, step),
            Action::Faults(step) => self.change(SearchSetting::Faults, step),
            Action::Fault(step) => self.change(SearchSetting::Forbidden, step),
            _ => return false,
        }
        true
    }
}

impl WhatIf {
    /// Moves the selection. Returns whether the action was handled.
    pub fn choose(&mut self, trace: &Trace, action: Action) -> bool {
        action.to_internal().is_some_and(|action| self.move_selection(trace, action))
    }
}
