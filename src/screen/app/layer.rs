//! Which layer of the screen is active. Keys, the key bar and drawing all take that from here.
//!
//! Up to three layers are open at once. From the top, they are an [`Overlay`], a [`Modal`] list, and a lesson page or
//! a [`Screen`]. For example, the help can cover the menu, which covers a lesson page.

use super::{App, Modal, Overlay, Screen};
use crate::keys::Context;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Layer {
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
    /// A page of the lesson. Its picture is that of [`App::screen_layer`].
    LessonPage,
    /// The lesson's last summary, in which a run can be selected.
    FinalPane,
    Run,
    Summary,
    Incidents,
    Why,
    WhatIf,
    Compare,
    SearchAndMap,
    Editor,
    OpenChallenge,
    Challenges,
    Advice,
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
        self.navigation.modal.map_or_else(|| self.bottom_layer(), Layer::Modal)
    }

    /// The lesson page or the screen, which gets the actions that the layers above it pass on.
    pub(super) fn bottom_layer(&self) -> Layer {
        match self.lesson() {
            Some(lesson) if lesson.offers_next_steps() => Layer::FinalPane,
            Some(_) => Layer::LessonPage,
            None => self.screen_layer(),
        }
    }

    /// The screen, whether the lesson or the user controls it.
    pub(super) fn screen_layer(&self) -> Layer {
        match self.screen {
            Screen::Run => Layer::Run,
            Screen::Summary => Layer::Summary,
            Screen::Cases => Layer::Incidents,
            Screen::Why => Layer::Why,
            Screen::WhatIf => Layer::WhatIf,
            Screen::Compare => Layer::Compare,
            Screen::Evidence => Layer::SearchAndMap,
            Screen::Edit if self.is_challenged() => Layer::OpenChallenge,
            Screen::Edit => Layer::Editor,
            Screen::Challenges => Layer::Challenges,
            Screen::Advice => Layer::Advice,
        }
    }

    /// Whether an overlay or a modal list hides the current screen.
    pub(crate) const fn is_covered(&self) -> bool {
        self.overlay.is_some() || self.navigation.modal.is_some()
    }

    /// The context whose keys the key bar and the help list.
    pub(crate) fn context(&self) -> Context {
        self.context_of(self.layer())
    }

    /// The context in which the next key is looked up. It differs from [`Self::context`] only in the help.
    pub(super) fn context_of_keys(&self) -> Context {
        if matches!(self.layer(), Layer::Help { .. }) { Context::Help } else { self.context() }
    }
}
