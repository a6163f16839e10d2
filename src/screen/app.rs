//! The program's state, and the navigation between its screens.
//!
//! A key goes through `dispatch` to a screen, whose reply `replies` carries out. A frame goes through `draw` to the
//! screen's view, with the input from `view_input`. `routes` knows every screen, and `escape` decides where Esc leads.

mod clicks;
mod dispatch;
pub(crate) mod draw;
mod escape;
mod files;
mod key_hints;
mod layer;
mod lesson;
mod navigation;
mod observed;
mod opening;
mod refusal;
mod replies;
mod role;
mod routes;
mod screen_state;
pub(crate) mod seat;
mod switching;
mod talk_summary;
mod tasks;
mod timing;
mod type_size;
mod view_input;
mod way_back;

use std::time::Duration;

use escape::Destination;
use layer::Layer;
use ratatui::layout::Size;
use retryscope_core::internal::spec::RunSpec;
use role::Role;
use routes::{Modal, ScreenStates};
use talk_summary::Table;
use type_size::LineSizes;

use crate::keys::Action;
use crate::lesson::state::{LessonState, PageKind};
use crate::model::Time;
use crate::runs::clock::Player;
use crate::runs::grid::Grid;
use crate::runs::live_feed::Live;
use crate::runs::message_faults::WhatIf;
use crate::runs::task::Spawner;
use crate::screens::reply::SaveRequest;
use crate::screens::search_map::state::Evidence;
use crate::screens::what_if::state::QuestionList;
use crate::stage::input::{Medium, StatusMessage};
use crate::theme::Appearance;
use crate::trace::Trace;

pub use screen_state::Analysis;

#[derive(Debug)]
pub struct App {
    grid: Grid,
    at: Time,
    pub player: Player,
    pub screen: Screen,
    pub overlay: Option<Overlay>,
    pub(crate) navigation: Navigation,
    talk: LessonControl,
    /// The state of the other screens, and the phones of a room.
    pub analysis: Analysis,
    /// The state of Search and Map, with the terminal's size, which sets their resolution.
    pub evidence: Evidence,
    screens: ScreenStates,
    /// The theme and the character set.
    pub look: Appearance,
    /// Whether previews show future events, dimmed. The run screen, Compare and What if never do.
    pub future: bool,
    pub notes: bool,
    /// Whether the verdict is in large type. `None` leaves that to the terminal's size.
    pub big: Option<bool>,
    line_sizes: LineSizes,
    pub medium: Medium,
    /// The message that is shown until the next key press.
    pub told: Option<StatusMessage>,
    /// Whether the last saved version of the scenario file is invalid.
    pub file_is_wrong: bool,
    /// A destructive action that waits for a second key press as confirmation.
    pending_confirmation: Option<Action>,
    save: Option<SaveRequest>,
    /// The source of new events, if the run is live.
    live: Option<Live>,
    spawner: Spawner,
    role: Role,
}

/// The way by which the user reached the current screen.
#[derive(Debug, Default)]
pub(crate) struct Navigation {
    modal: Option<Modal>,
    /// The history that Esc unwinds, newest last.
    history: Vec<HistoryEntry>,
    pub(crate) opener: Opener,
    /// The summary from which the run was opened, if any.
    opened_from: Option<Table>,
    /// The clock before Compare or What if moved it to the end.
    clock_before_jump: Option<Time>,
}

/// The lesson, and how it controls the screen.
#[derive(Debug)]
struct LessonControl {
    lesson: LessonState,
    mode: Mode,
    /// Whether the program started with the lesson. The summary then always shows the lesson's own runs.
    is_talk: bool,
    /// The talk timer: time since the lesson's first page was left.
    time: Duration,
    /// In loop mode, how long the current page has been open.
    kiosk: Option<Duration>,
    quiz_save: lesson::QuizSave,
    /// The lesson, while a quiz from the menu has taken its place.
    suspended_lesson: Option<Box<SuspendedLesson>>,
    /// The lesson before the last action, if that jumped to another page.
    before_jump: Option<Box<LessonState>>,
    /// The index of the page from whose summary a prepared question was opened, if that is not the summary's own page.
    page_before_questions: Option<usize>,
}

#[derive(Debug)]
struct SuspendedLesson {
    state: LessonState,
    /// Whether the quiz was opened from one of its pages. Otherwise Esc returns to the run in the history.
    was_open: bool,
}

/// What opened the app.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Opener {
    #[default]
    Command,
    /// The findings of an import, to which Esc returns.
    Findings,
}

/// A screen and its run, saved so that Esc can return to them.
#[derive(Clone, Debug)]
struct HistoryEntry {
    /// Whether the screen was opened from a lesson page, which resumes when it closes.
    over_page: bool,
    undoes: Undo,
    screen: Screen,
    what_if: Option<WhatIf>,
    question_list: Option<QuestionList>,
    opened_from: Option<Table>,
    grid: Grid,
    at: Time,
    future: bool,
    clock_before_jump: Option<Time>,
}

/// The step that Esc takes back by returning to a history entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Undo {
    /// Opening a screen, or a run from a list.
    Screen,
    /// A question of What if.
    Question,
    /// Replacing the explored runs with those of the talk's summary.
    Summary,
}

/// Whether the lesson or the user controls the screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mode {
    Lesson,
    Free,
    /// The lesson was just left, and a clicker's page keys still resume it.
    Left,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Screen {
    Run,
    Summary,
    Cases,
    Why,
    WhatIf,
    Compare,
    Evidence,
    Edit,
    Challenges,
    Advice,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Overlay {
    /// The help, with its page index. The index wraps around.
    Help(usize),
    /// The run details, with the index of the first visible paragraph.
    Details(usize),
    Join,
    Blank,
}

impl App {
    /// Opens a run paused at the start. `spawner` runs the searches.
    pub(crate) fn with_spawner(trace: Trace, lesson: LessonState, appearance: Appearance, spawner: Spawner) -> Self {
        let talk = LessonControl {
            lesson,
            mode: Mode::Free,
            is_talk: false,
            time: Duration::ZERO,
            kiosk: None,
            quiz_save: lesson::QuizSave::default(),
            suspended_lesson: None,
            before_jump: None,
            page_before_questions: None,
        };
        Self {
            grid: Grid::around(trace),
            at: Time::ZERO,
            player: Player::default(),
            screen: Screen::Run,
            overlay: None,
            navigation: Navigation::default(),
            talk,
            analysis: Analysis::default(),
            evidence: Evidence::default(),
            screens: ScreenStates::default(),
            look: appearance,
            future: true,
            notes: false,
            big: None,
            line_sizes: LineSizes::Normal,
            medium: Medium::Terminal,
            told: None,
            file_is_wrong: false,
            pending_confirmation: None,
            save: None,
            live: None,
            spawner,
            role: Role::Alone,
        }
    }

    /// Makes the scenario's restart or rewording happen to the other strategies too. An export does without that.
    pub(crate) fn share_circumstances(&mut self) {
        if let Some(grid) = self.grid.with_stated_circumstances().filter(|_| self.lesson().is_none()) {
            self.grid = grid;
        }
    }

    /// The display settings.
    pub(crate) const fn appearance(&self) -> Appearance {
        self.look
    }

    pub fn trace(&self) -> &Trace {
        self.grid.open()
    }

    /// The complete input of the current run.
    pub(crate) fn spec(&self) -> &RunSpec {
        self.grid.open_spec()
    }

    pub const fn at(&self) -> Time {
        self.at
    }

    pub const fn grid(&self) -> &Grid {
        &self.grid
    }

    pub fn shows_future(&self) -> bool {
        match self.lesson() {
            // The editor shows the whole run, even if a question had hidden the future.
            None => self.future || (self.screen == Screen::Edit && !self.is_challenged()),
            Some(lesson) => match lesson.page().kind {
                PageKind::Question | PageKind::Results => false,
                PageKind::Text | PageKind::Answer => !self.player.playing && !lesson.beat().hidden,
            },
        }
    }

    /// Records the terminal size, which sets the resolution of the maps.
    pub fn resized(&mut self, size: Size) {
        self.evidence.size = Some(size);
        self.update_tasks();
    }
}
