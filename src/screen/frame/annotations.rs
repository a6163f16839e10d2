//! The clickable areas (*targets*) of one drawn frame, and its text for a screen reader. Views add these annotations
//! while drawing, so the annotations always match the layout.

use ratatui::layout::{Position, Rect};

use super::input::Click;

#[derive(Debug, Default)]
pub(crate) struct Annotations {
    /// The areas that can be clicked or tapped. If two overlap, the first counts.
    pub(crate) click_targets: Vec<(Rect, Click)>,
    pub(crate) announcement: Announcement,
}

/// The text that a screen reader announces whenever it changes. Any part can be empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize)]
pub struct Announcement {
    /// The goal of a challenge, or the headline of another screen.
    pub goal: String,
    /// What the user has to decide now.
    pub prompt: String,
    pub result: String,
}

#[derive(Clone, Copy)]
pub(crate) enum AnnouncementTopic {
    Goal,
    Prompt,
    Result,
}

impl Annotations {
    pub(super) fn announce(&mut self, topic: AnnouncementTopic, sentence: &str) {
        let text = match topic {
            AnnouncementTopic::Goal => &mut self.announcement.goal,
            AnnouncementTopic::Prompt => &mut self.announcement.prompt,
            AnnouncementTopic::Result => &mut self.announcement.result,
        };
        if !text.is_empty() && !sentence.is_empty() {
            text.push(' ');
        }
        text.push_str(sentence);
    }

    pub(crate) fn target_at(&self, position: Position) -> Option<Click> {
        self.click_targets.iter().find(|(area, _)| area.contains(position)).map(|(_, click)| *click)
    }
}
