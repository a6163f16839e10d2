//! Which layer of the screen is active. Keys, the key bar and drawing all take that from here.
//!
//! Up to three layers are open at once. From the top, they are an [`Overlay`], a [`Modal`] list, and the *place*: the
//! screen that was opened last. For example, the help can cover the menu, which covers a lesson page. Overlays and
//! modals are both *popups*.
//!
//! A [`Context`] names a set of key bindings. The three methods that return one usually agree. They differ here:
//!
//! | On screen                      | `context` | `context_for_hints` | `context_for_input` |
//! |--------------------------------|-----------|---------------------|---------------------|
//! | the help, over the menu        | `Menu`    | `Menu`              | `Help`              |
//! | the join screen, over the menu | `Menu`    | `Menu`              | `Lesson`            |
//! | a title page that shows a run  | `Lesson`  | `FirstPage`         | `FirstPage`         |

mod routes;

use super::{App, Overlay, View};
use crate::keys::Context;

/// A copy of one layer, so that a single `match` can cover overlays, modals and places.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Layer {
    /// An empty screen, which any key closes.
    Blank,
    /// The address at which phones join the room.
    Join,
    Help {
        page: usize,
    },
    Details {
        first_paragraph: usize,
    },
    Modal(Modal),
    Place(View),
}

/// A list that opens over the current place and takes its keys. An [`Overlay`] can cover it in turn.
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
    pub(super) fn layer(&self) -> Layer {
        match self.overlay {
            Some(Overlay::Blank) => Layer::Blank,
            Some(Overlay::Join) => Layer::Join,
            Some(Overlay::Help(page)) => Layer::Help { page },
            Some(Overlay::Details(first_paragraph)) => Layer::Details { first_paragraph },
            None => self.layer_below_overlay(),
        }
    }

    pub(super) fn layer_below_overlay(&self) -> Layer {
        self.modal.map_or_else(|| Layer::Place(self.view()), Layer::Modal)
    }

    pub(crate) const fn has_popup(&self) -> bool {
        self.overlay.is_some() || self.modal.is_some()
    }

    /// The context of the top layer.
    pub(crate) fn context(&self) -> Context {
        self.context_of(self.layer())
    }

    /// The context in which the key table looks up a layer's keys.
    pub(super) fn context_of(&self, layer: Layer) -> Context {
        match layer {
            // The help is about the layer below it. The other two have no context of their own.
            Layer::Help { .. } | Layer::Blank | Layer::Join => self.context_of(self.layer_below_overlay()),
            Layer::Details { .. } => Context::Details,
            Layer::Modal(Modal::Menu { .. }) => Context::Menu,
            Layer::Modal(Modal::PreparedAnswers { .. }) => Context::PreparedAnswers,
            Layer::Place(view) => self.context_of_view(view),
        }
    }

    /// The context in which the next key is looked up.
    pub(super) fn context_for_input(&self) -> Context {
        match self.layer() {
            Layer::Help { .. } => Context::Help,
            // The join screen's keys, such as `k` for another address, are among the lesson's bindings.
            Layer::Join => Context::Lesson,
            _ => self.context_for_hints(),
        }
    }

    /// The context whose keys appear in the key bar and the help.
    pub(super) fn context_for_hints(&self) -> Context {
        match self.context() {
            // `FirstPage` adds the digits, which pick a strategy, to the lesson's keys. They are not
            // offered if the speaker has *locked* the lesson (Ctrl-L), so that only the keys for presenting work.
            Context::Lesson if self.is_on_title_page_with_run() && !self.is_locked() => Context::FirstPage,
            context => context,
        }
    }

    pub(super) fn open_overlay(&mut self, overlay: Overlay) {
        self.pause_for_popup();
        self.overlay = Some(overlay);
    }

    pub(super) fn open_modal(&mut self, modal: Modal) {
        // A modal is the menu or the prepared answers. Both list the lesson's chapters, which depend on its task.
        self.adapt_lesson_to_task();
        self.pause_for_popup();
        self.modal = Some(modal);
    }

    fn pause_for_popup(&mut self) {
        // A page plays on once it is uncovered.
        if !self.is_on_page() {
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
