//! One folder for each screen, with its `state`, `actions` and `view`.
//!
//! A screen is given what it needs, and returns what should happen next as a [`reply::ScreenReply`]. Screens do not
//! import each other, except that a challenge uses the editor and the game.
//!
//! To read the code, start with [`reply`] and the small screen [`details`], and then [`run::view`].
//!
//! A folder has no `state` module if the screen remembers only an index, or if its state is defined outside `screens`.

pub mod reply;

/// A questionnaire about a client and its service, and the changes that they need.
pub(crate) mod advice {
    pub(crate) mod actions;
    pub(crate) mod state;
    pub(crate) mod view;
}

/// The list of challenges, and an open one.
pub mod challenges {
    pub(crate) mod actions;
    pub mod audience;
    pub(crate) mod settings;
    pub mod state;
    pub(crate) mod view;
}

/// Several runs side by side.
pub(crate) mod compare {
    pub(crate) mod actions;
    pub(crate) mod state;
    pub(crate) mod view;
}

/// A run's fault, settings and outcome in words.
pub(crate) mod details {
    pub(crate) mod actions;
    pub(crate) mod view;
}

/// Every setting of a run.
pub mod editor {
    pub(crate) mod actions;
    pub mod state;
    pub(crate) mod view;
}

/// The findings of an import.
pub mod findings {
    pub(crate) mod actions;
    pub mod state;
    pub(crate) mod view;
}

/// "You are the network": a challenge that is played move by move.
pub(crate) mod game {
    pub(crate) mod actions;
    pub(crate) mod buttons;
    pub(crate) mod state;
    pub(crate) mod view;
    mod words;
}

/// The keys and symbols of the screen below it.
pub(crate) mod help {
    pub(crate) mod actions;
    pub(crate) mod view;
}

/// Public reports, each as a run.
pub(crate) mod incidents {
    pub(crate) mod actions;
    pub(crate) mod state;
    pub(crate) mod view;
}

/// The address of the voting page.
pub(crate) mod join {
    pub(crate) mod view;
}

/// Leads to every other screen.
pub(crate) mod menu {
    pub(crate) mod actions;
    pub(crate) mod contents;
    pub(crate) mod view;
}

/// The list of the lesson's extra chapters, each of which answers a question from the audience.
pub(crate) mod prepared_answers {
    pub(crate) mod actions;
    pub(crate) mod view;
}

/// One run on the stage, in the lesson or outside it.
pub(crate) mod run {
    pub(crate) mod actions;
    mod agreement;
    pub(crate) mod fix;
    pub(crate) mod state;
    pub(crate) mod tried_fixes;
    pub(crate) mod view;
}

/// Many variations of the current run.
pub mod search_map {
    pub(crate) mod actions;
    pub mod state;
    pub(crate) mod view;
}

/// Every strategy under every fault.
pub(crate) mod summary {
    pub(crate) mod actions;
    pub(crate) mod view;
}

/// The current run with one change, such as a restart.
pub(crate) mod what_if {
    pub(crate) mod actions;
    pub(crate) mod state;
    pub(crate) mod view;
}

/// The causes of an outcome, and the fix.
pub mod why {
    pub(crate) mod actions;
    pub mod state;
    pub(crate) mod view;
}
