//! Which layer of the screen is active. Keys, the key bar and drawing all take that from here.
//!
//! Up to three layers are open at once. From the top, they are:
//!
//! 1. An [`Overlay`]: the help, a run's details, the blank screen or the join screen.
//! 2. A [`Modal`], which is a list such as the menu.
//! 3. The screen, such as a lesson page.
//!
//! Overlays and modals are both *popups*.
//!
//! A [`Context`] names a set of key bindings. Three methods return one, and they usually agree:
//!
//! | Method | Says | In the menu | In the help over the menu | On the title page |
//! |---|---|---|---|---|
//! | `active_key_context` | What the user is working with | `Menu` | `Menu` | `Lesson` |
//! | `context_of_listed_keys` | Which keys the key bar and the help list | `Menu` | `Menu` | `FirstPage` |
//! | `context_for_input` | Which keys work | `Menu` | `Help` | `FirstPage` |

mod routes;

use super::{App, Overlay, PlaceView};
use crate::keys::Context;

/// Any overlay, modal or screen, so that a single `match` can cover all three.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Layer {
    /// An empty screen, which any key closes.
    Blank,
    /// The *join screen*, with the address at which phones join the room.
    Join,
    Help {
        page: usize,
    },
    /// A description of the current run, such as its settings and its fault.
    Details {
        first_paragraph: usize,
    },
    Modal(Modal),
    Screen(PlaceView),
}

/// A list that opens over the current screen and takes its keys. An [`Overlay`] can cover it in turn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Modal {
    Menu {
        selected: usize,
    },
    /// The list of the lesson's advanced chapters, which answer questions from the audience.
    PreparedAnswers {
        selected: usize,
    },
}

impl App {
    /// The top layer, which is drawn and gets the keys.
    pub(super) fn top_layer(&self) -> Layer {
        match self.overlay {
            Some(Overlay::Blank) => Layer::Blank,
            Some(Overlay::Join) => Layer::Join,
            Some(Overlay::Help(page)) => Layer::Help { page },
            Some(Overlay::Details(first_paragraph)) => Layer::Details { first_paragraph },
            None => self.layer_below_overlay(),
        }
    }

    pub(super) fn layer_below_overlay(&self) -> Layer {
        self.modal.map_or_else(|| Layer::Screen(self.active_view()), Layer::Modal)
    }

    pub(crate) const fn has_popup(&self) -> bool {
        self.overlay.is_some() || self.modal.is_some()
    }

    /// The context of the highest layer other than the help, the blank screen and the join screen.
    pub(crate) fn active_key_context(&self) -> Context {
        self.context_of(self.top_layer())
    }

    /// The active key context while `layer` is on top.
    pub(super) fn context_of(&self, layer: Layer) -> Context {
        match layer {
            // These overlays only hide what the user is working with, so use the layer below them.
            Layer::Help { .. } | Layer::Blank | Layer::Join => self.context_of(self.layer_below_overlay()),
            Layer::Details { .. } => Context::Details,
            Layer::Modal(Modal::Menu { .. }) => Context::Menu,
            Layer::Modal(Modal::PreparedAnswers { .. }) => Context::PreparedAnswers,
            Layer::Screen(view) => self.context_of_view(view),
        }
    }

    /// The context whose keys appear in the key bar and the help.
    pub(super) fn context_of_listed_keys(&self) -> Context {
        match self.active_key_context() {
            // `FirstPage` adds keys for the run that the title page shows, such as the digits that pick a strategy.
            // They are left out if the speaker has locked the keyboard against stray presses.
            Context::Lesson if self.is_on_title_page_with_run() && !self.is_locked() => Context::FirstPage,
            context => context,
        }
    }

    /// The context in which the next key is looked up.
    pub(super) fn context_for_input(&self) -> Context {
        match self.top_layer() {
            Layer::Help { .. } => Context::Help,
            // The join screen has no context of its own. Its keys are bound in the lesson's context.
            Layer::Join => Context::Lesson,
            _ => self.context_of_listed_keys(),
        }
    }

    pub(super) fn open_overlay(&mut self, overlay: Overlay) {
        self.pause_for_popup();
        self.overlay = Some(overlay);
    }

    pub(super) fn open_modal(&mut self, modal: Modal) {
        // Both modals show the titles of the lesson's chapters, so the lesson needs its final wording now. If the
        // program was started with a scenario about e-mails, the lesson talks about e-mails instead of charges.
        self.adapt_lesson_to_startup_task();
        self.pause_for_popup();
        self.modal = Some(modal);
    }

    fn pause_for_popup(&mut self) {
        // The clock never advances under a popup (see `advance_playback`). When the popup closes, a lesson page
        // resumes by itself. Any other screen should wait for the user, so pause its playback.
        if !self.is_on_lesson_page() {
            self.player.pause();
        }
    }

    /// Closes the upper popup.
    pub(super) fn close_popup(&mut self) {
        if self.overlay.is_some() {
            self.overlay = None;
        } else {
            self.modal = None;
        }
    }
}
