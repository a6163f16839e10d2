//! The data that every view draws from, apart from the state of its own screen.
//!
//! It also collects the views' [annotations](super::annotations), such as the targets of clicks.

use std::cell::RefCell;
use std::time::Duration;

use ratatui::layout::Rect;
use ratatui::text::Line;
use retryscope_core::lesson::{Pane, Staging};
use retryscope_core::model::spec::RunSpec;
use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::Trace;

use super::annotations::{Annotations, AnnouncementTopic};
use super::key_bar::KeyHint;
use crate::keys::Action;
use crate::runs::grid::{Cell, Grid};
use crate::runs::schedule::PlaybackPosition;
use crate::theme::Appearance;
use crate::widgets::text_block::TextBlock;

/// The app builds this once for each frame.
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub(crate) struct ViewInput<'a> {
    /// The runs of every strategy under every fault, and which of them is the current one.
    pub(crate) grid: &'a Grid,
    pub(crate) appearance: Appearance,
    pub(crate) medium: Medium,
    pub(crate) letter_size: LetterSize,
    pub(crate) clock: Clock,
    /// Whether a preview of a run, such as the editor's, shows the events after the clock, dimmed.
    pub(crate) shows_future: bool,
    /// `None` outside the lesson.
    pub(crate) presentation: Option<PagePresentation<'a>>,
    /// Whether the screen was opened from a slide, which has a run but does not show it.
    pub(crate) covers_slide: bool,
    /// The chapter whose page is open, or lies below this screen. Its title stands in for a run that has no name.
    pub(crate) chapter_title: Option<&'a str>,
    pub(crate) message: Option<&'a StatusMessage>,
    /// Whether the screen shows errors and confirmations in its caption, and not in place of the key bar.
    pub(crate) has_caption: bool,
    /// A few words for the title bar about a problem that lasts, because its message disappears at the next key.
    pub(crate) reminder: Option<&'static str>,
    /// Whether the pages turn by themselves.
    pub(crate) is_autoplay: bool,
    pub(crate) key_hints: Vec<KeyHint>,
    pub(crate) device: Device,
    /// Collects the targets and a screen reader's text while the views draw. It is `None`, unless the frame is for a
    /// seat, or is drawn to find the target of a click.
    pub(crate) annotations: Option<RefCell<Annotations>>,
}

impl<'a> ViewInput<'a> {
    /// The current run.
    pub(crate) fn trace(&self) -> &'a Trace {
        self.grid.current_run()
    }

    /// The inputs of the current run: its scenario and its circumstances.
    pub(crate) fn spec(&self) -> &'a RunSpec {
        self.grid.current_spec()
    }

    /// Whether the current run was recorded from a real client, and not simulated.
    pub(crate) const fn is_observed(&self) -> bool {
        self.grid.shows_seen
    }

    /// Whether the frame is for a browser, which has its own buttons and saves no files.
    pub(crate) const fn is_seat(&self) -> bool {
        matches!(self.device, Device::Seat)
    }

    /// How a sentence names a control. A phone has no keys, so a seat quotes the label of its button.
    pub(crate) fn control_name(&self, key: &str, button: &str) -> String {
        if self.is_seat() { format!("\"{button}\"") } else { key.to_owned() }
    }

    /// Lets the user click or tap an area.
    pub(crate) fn add_click_target(&self, area: Rect, click: impl Into<Click>) {
        self.add_click_targets([(area, click.into())]);
    }

    /// Like [`Self::add_click_target`]. The iterator runs only if the frame is annotated.
    pub(crate) fn add_click_targets(&self, targets: impl IntoIterator<Item = (Rect, Click)>) {
        if let Some(annotations) = &self.annotations {
            annotations.borrow_mut().click_targets.extend(targets.into_iter().filter(|(area, _)| !area.is_empty()));
        }
    }

    /// Makes targets of the buttons in a text that is drawn in `area`.
    pub(crate) fn add_buttons(&self, area: Rect, text: &TextBlock) {
        self.add_click_targets(
            area.rows().zip(text.row_actions()).filter_map(|(row, action)| Some((row, action?.into()))),
        );
    }

    /// Gives a seat's screen reader a sentence, after any earlier ones on the topic.
    pub(crate) fn announce_to_screen_reader(&self, topic: AnnouncementTopic, sentence: &str) {
        if let Some(annotations) = &self.annotations {
            annotations.borrow_mut().announce(topic, sentence);
        }
    }

    /// Announces text that is already wrapped.
    pub(crate) fn announce_lines_to_screen_reader<'l>(
        &self,
        topic: AnnouncementTopic,
        lines: impl IntoIterator<Item = &'l Line<'static>>,
    ) {
        if self.is_seat() {
            for line in lines {
                self.announce_to_screen_reader(topic, line.to_string().trim());
            }
        }
    }

    pub(crate) const fn is_lesson_page(&self) -> bool {
        self.presentation.is_some()
    }
}

/// The simulated clock, which all runs on screen share.
#[derive(Clone, Copy)]
pub(crate) struct Clock {
    /// The time on the clock. During playback, it advances in whole ticks.
    pub(crate) at: Time,
    /// The exact time during playback, which moves the arrows. It may be 12.4 s while `at` is still 12 s.
    pub(crate) animated_at: Time,
    /// How far the animation has got, with its caption and the playing time that is left. It is set while the run
    /// plays, is paused, or waits for the speaker.
    pub(crate) playback_position: Option<PlaybackPosition>,
    /// The end of the longest run on screen.
    pub(crate) end: Time,
    /// The present time of a *live* run, which the lab is still recording from a real client.
    pub(crate) live_end: Option<Time>,
    /// The time until the next event, if stepping there would take several presses.
    pub(crate) long_wait: Option<SimDuration>,
    pub(crate) playback: PlaybackStatus,
    /// Whether playback is fast-forwarding through a wait.
    pub(crate) is_fast_forwarding: bool,
    /// The time of the summary's runs while they play or are paused. `None` once they have finished.
    pub(crate) summary_playback_time: Option<Time>,
}

#[derive(Clone, Copy)]
pub(crate) enum PlaybackStatus {
    /// A lesson page shows one moment.
    Still,
    /// The lesson turns the page by itself after this time.
    NextPageIn(Duration),
    Live,
    /// A live run that the clock has stopped following.
    Frozen,
    Playing {
        /// 1 is the normal speed.
        speed_factor: f64,
    },
    Paused,
    Ended,
}

/// How a lesson page shows its run.
#[derive(Clone, Copy)]
pub(crate) struct PagePresentation<'a> {
    /// The page's own settings, such as the columns that it hides.
    pub(crate) staging: &'a Staging,
    /// The time at which the page stops the run.
    pub(crate) page_end: Option<Time>,
    /// Whether the page is an open question, whose answer nothing may give away.
    pub(crate) is_question: bool,
    /// Whether a request without a key is labelled `no key`. It is false until the lesson has introduced keys.
    pub(crate) mentions_idempotency_keys: bool,
    /// The column that is highlighted as the evidence for an answer.
    pub(crate) evidence_column: Option<Pane>,
}

/// Whether a frame is interactive or exported.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Medium {
    /// An interactive terminal, either local or in a seat's browser.
    Terminal,
    /// An HTML or SVG export. An export has its own title, text and controls, so only the picture is drawn.
    Page,
}

impl Medium {
    /// Whether the output is an HTML or SVG export.
    pub(crate) const fn is_export(self) -> bool {
        matches!(self, Self::Page)
    }
}

/// A message that is shown until the next key press.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StatusMessage {
    /// An error. It replaces the caption.
    Problem(String),
    /// A confirmation. It replaces the caption.
    News(String),
    /// A hint about the key that was just pressed. It replaces the key bar.
    KeyBar(String),
}

impl StatusMessage {
    pub fn text(&self) -> &str {
        let (Self::Problem(text) | Self::News(text) | Self::KeyBar(text)) = self;
        text
    }

    /// The hint for a digit key beyond the end of a list of `count` entries. The key `1` has the `index` 0.
    pub(crate) fn no_such_entry(index: usize, count: usize) -> Self {
        Self::KeyBar(format!("There is no {} here: the last is {count}.", index + 1))
    }
}

/// The size of the letters in which a verdict is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LetterSize {
    Normal,
    Large,
    Huge,
}

/// Where a frame is shown.
#[derive(Clone, Copy)]
pub(crate) enum Device {
    Local,
    Seat,
}

/// The effect of a click or a tap.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Click {
    Action(Action),
    /// An option of a selector, or a cell of the summary.
    Run(Cell),
    /// A point on a time axis.
    Seek(Time),
}

impl From<Action> for Click {
    fn from(action: Action) -> Self {
        Self::Action(action)
    }
}
