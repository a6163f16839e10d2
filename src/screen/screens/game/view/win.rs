//! The screen of a solved challenge, whether the player has won a game or fixed an agent.
//!
//! ```text
//!  ✓ Solved with 1 trick: par! "Not found" only means "not yet".       banner
//!  Cause  The lookup ran before request 1 arrived …                    notes, as far as the stage leaves room
//!  Fix    Pin the key …
//!  → next   space watch the fix   Home play again                      buttons
//!        ╭ Agent ──────╮   In flight   ╭ Ledger ──────╮                stage
//! ```
//!
//! During play, the buttons for moves are below the stage. This screen's buttons are above it, so that a double click
//! on the winning move does not hit `next`.

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Margin, Rect};
use ratatui::text::Line;
use retryscope_core::model::Text;
use retryscope_core::model::number::counted;
use retryscope_core::recipe::fix::StepRole;

use super::button_rows::ButtonRows;
use super::{GameInput, HEIGHT_MIN_FOR_GAPS};
use crate::frame::annotations::AnnouncementTopic;
use crate::frame::input::ViewInput;
use crate::screens::game::buttons::GameButton;
use crate::screens::game::state::GamePhase;
use crate::screens::game::{buttons, words};
use crate::stage::preview;
use crate::stage::scene::Scene;
use crate::stage::sequence::StageHeights;
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::lines::{
    LineBuilder, capped_u16, width_inside_margins, wrap_beside_heading, wrap_to_rows, write_all, write_paragraph,
};
use crate::widgets::pane;

/// The width of the longest heading, and a space.
const TEXT_COLUMN: usize = 7;
const BANNER_ROWS_MAX: usize = 3;
/// If the screen has rows to spare, a blank row follows each of the banner, the notes and the buttons.
const GAP_ROWS: u16 = 3;
/// If this many rows remain after the gaps, the banner gets a blank row above and below its text.
const PADDING_ROWS: u16 = 2;

pub(crate) struct WinPanel<'a> {
    pub(crate) verdict: String,
    /// Whether the fix solves the challenge, but fails a further test that the stage shows, such as a 503. The banner
    /// is then not green.
    pub(crate) is_flawed: bool,
    /// The level's one-sentence lesson, which follows the verdict in the banner.
    pub(crate) moral: Option<&'a Text>,
    pub(crate) notes: Vec<WinNote>,
    pub(crate) buttons: Vec<GameButton>,
}

pub(crate) struct WinNote {
    pub(crate) heading: &'static str,
    pub(crate) text: String,
    pub(crate) priority: NotePriority,
}

/// A note's priority on a small screen, highest first. A screen reader hears every note.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum NotePriority {
    /// Why the solution is not the best. It is always shown.
    Shortfall,
    /// What a search has tried, which no single run can show. It is always shown.
    SearchCoverage,
    /// A key point, such as the fix. It is shown if the stage still has the rows to show the outcome, such as both
    /// charges of a duplicate.
    Main,
    /// The cause, if the banner has a moral already. It is shown if the whole run and the gaps still fit.
    Explanation,
    /// A detail, such as the list of moves. It is shown only on a tall screen with rows to spare.
    Aside,
}

impl WinPanel<'_> {
    pub(crate) fn draw(self, frame: &mut Frame<'_>, area: Rect, view: &ViewInput<'_>, scene: &Scene<'_>) {
        let appearance = view.appearance;
        let headline = match self.moral {
            Some(moral) => format!("{} {moral}", self.verdict),
            None => self.verdict.clone(),
        };
        view.announce_to_screen_reader(AnnouncementTopic::Result, &headline);
        for note in &self.notes {
            view.announce_to_screen_reader(AnnouncementTopic::Result, &format!("{}: {}", note.heading, note.text));
        }

        let banner = self.banner(appearance, width_inside_margins(area));
        let buttons = ButtonRows::new(self.buttons, view, area.width);
        let stage_heights = preview::heights(&Scene::at_end_of_run(appearance, scene.trace));
        let notes_and_stage_rows = area.height.saturating_sub(capped_u16(banner.len()) + buttons.height());
        let notes =
            fitting_notes(appearance, &self.notes, Rect { height: notes_and_stage_rows, ..area }, stage_heights);

        let spare_rows = notes_and_stage_rows.saturating_sub(capped_u16(notes.len()) + stage_heights.whole_run);
        let has_gaps = spare_rows >= GAP_ROWS;
        let rows_after_gaps = if has_gaps { spare_rows - GAP_ROWS } else { spare_rows };
        let padding = if rows_after_gaps >= PADDING_ROWS { PADDING_ROWS } else { 0 };
        let gap = u16::from(has_gaps);
        let with_gap = |rows: u16| Constraint::Length(if rows > 0 { rows + gap } else { 0 });
        let [banner_area, _, notes_area, button_area, stage_area] = Layout::vertical([
            Constraint::Length(capped_u16(banner.len()) + padding),
            Constraint::Length(gap),
            with_gap(capped_u16(notes.len())),
            with_gap(buttons.height()),
            Constraint::Fill(1),
        ])
        .areas(area);

        let style = appearance.filled(if self.is_flawed { StyleRole::WARNING } else { StyleRole::Good });
        pane::fill(frame, banner_area, " ", style);
        let inside_banner = banner_area.inner(Margin::new(1, padding / 2));
        write_all(frame, inside_banner, banner.into_iter().map(|line| Line::styled(line, style)));
        write_paragraph(frame, notes_area, &notes);
        buttons.draw(frame, button_area, view);
        preview::draw_at_clock_time(frame, stage_area, scene);
    }

    /// The moral starts a row of its own, unless that makes the banner taller.
    fn banner(&self, appearance: Appearance, columns: usize) -> Vec<String> {
        let verdict = if self.is_flawed {
            self.verdict.clone()
        } else {
            format!("{} {}", appearance.glyph(Glyph::Done), self.verdict)
        };
        let wrap = |text: &str| wrap_to_rows(appearance, text, columns, BANNER_ROWS_MAX);
        let Some(moral) = self.moral else { return wrap(&verdict) };
        let separate = wrap(&format!("{verdict}\n{moral}"));
        let joined = wrap(&format!("{verdict} {moral}"));
        if separate.len() <= joined.len() { separate } else { joined }
    }
}

/// The lines of the notes that can share `area` with the stage, in their original order. Notes get their rows by
/// priority. Once a note does not fit, the remaining notes are dropped too, even if they are shorter.
fn fitting_notes(
    appearance: Appearance,
    notes: &[WinNote],
    area: Rect,
    stage_heights: StageHeights,
) -> Vec<Line<'static>> {
    let mut by_priority: Vec<(usize, &WinNote)> = notes.iter().enumerate().collect();
    by_priority.sort_by_key(|(_, note)| note.priority);

    let mut shown = vec![Vec::new(); notes.len()];
    let mut stage_rows = area.height;
    for (index, note) in by_priority {
        let role = if note.priority == NotePriority::Shortfall { StyleRole::WARNING } else { StyleRole::Text };
        let heading = LineBuilder::new(appearance).text(StyleRole::Title, note.heading);
        let lines = wrap_beside_heading(heading, TEXT_COLUMN, role, &note.text, width_inside_margins(area));
        stage_rows = stage_rows.saturating_sub(capped_u16(lines.len()));
        let fits = match note.priority {
            NotePriority::Shortfall | NotePriority::SearchCoverage => true,
            NotePriority::Main => stage_rows >= stage_heights.up_to_outcome,
            NotePriority::Explanation => stage_rows >= stage_heights.whole_run + GAP_ROWS,
            NotePriority::Aside => {
                let is_tall = area.height >= HEIGHT_MIN_FOR_GAPS;
                is_tall && stage_rows >= stage_heights.whole_run + GAP_ROWS + PADDING_ROWS
            }
        };
        if !fits {
            break;
        }
        shown[index] = lines;
    }
    shown.concat()
}

/// What a solved game says: the verdict, the moves, the cause and the fix.
pub(super) fn win_panel<'a>(input: &GameInput<'a>) -> WinPanel<'a> {
    let moral = input.state.game().level().moral();
    WinPanel {
        // Only a fix can be flawed, by solving its challenge but failing a further test.
        is_flawed: false,
        verdict: verdict(input),
        moral,
        notes: notes(input),
        buttons: buttons::available(input.state),
    }
}

fn verdict(input: &GameInput<'_>) -> String {
    if input.state.phase() == GamePhase::ProvedUnwinnable {
        return "Solved: it is impossible.".to_owned();
    }
    let is_par = input.grade.is_some_and(|grade| grade.at_par);
    format!("Solved with {}{}", counted(input.state.game().trick_count(), "trick"), if is_par { ": par!" } else { "." })
}

fn notes(input: &GameInput<'_>) -> Vec<WinNote> {
    let note = |heading, priority, text| WinNote { heading, text, priority };
    let game = input.state.game();
    if input.state.phase() == GamePhase::ProvedUnwinnable {
        let Some(grade) = input.grade else { return Vec::new() };
        return vec![note("Proof", NotePriority::SearchCoverage, grade.feedback.clone())];
    }

    let mut notes = vec![note("Moves", NotePriority::Aside, words::result::moves(game))];
    if let Some(grade) = input.grade
        && !grade.at_par
        && input.par.is_some()
    {
        notes.push(note("Par", NotePriority::Shortfall, grade.feedback.clone()));
    }

    // The moral already sums up the cause. So if the level has a moral, the full cause gets a lower priority, and is
    // dropped sooner on a small screen.
    let priority = if game.level().moral().is_some() { NotePriority::Explanation } else { NotePriority::Main };
    notes.push(note("Cause", priority, words::result::cause(game.trace())));

    if let Some(fix) = input.state.fix() {
        notes.push(note("Fix", NotePriority::Main, words::result::remedy(fix)));
        // Changing the agent is enough for this run, but other faults would need these changes to the service.
        let later = fix.describe(&[StepRole::Later, StepRole::AfterService]);
        if !fix.changes_service && !later.is_empty() {
            notes.push(note("Later", NotePriority::Aside, later));
        }
    }
    notes
}
