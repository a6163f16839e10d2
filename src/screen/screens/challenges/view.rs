//! The list of challenges, with a description of the selected one. The module `open` draws an open challenge.
//!
//! ```text
//! ─ Challenges ──────────────────────────── 3 of 14 solved ─
//!  Break a strategy, fix one, or work out what went wrong.
//!  From the talk                Break naive retry
//! ▸✓  1 Break naive retry
//!     2 Break the lookup        This agent retries after …
//! ```
//!
//! The core defines [the three kinds](retryscope_core::challenge).

pub(crate) mod board;
mod fix_it;
mod messages;
pub(crate) mod open;

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;
use retryscope_core::challenge::rules::Exclusion;
use retryscope_core::challenge::{Challenge, Kind};
use retryscope_core::model::Text;
use retryscope_core::model::number::counted;
use retryscope_core::model::text::width;
use retryscope_core::recipe;

use super::state::Challenges;
use crate::frame::annotations::AnnouncementTopic;
use crate::frame::chrome;
use crate::frame::input::ViewInput;
use crate::keys::{Action, Direction};
use crate::stage::preview;
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::lines::{self, LineBuilder, width_inside_margins};
use crate::widgets::list;

/// The headline gets blank rows around it only if this many rows remain for the list and the description.
const ROWS_MIN: usize = 14;
const SOLVED_BUT_NOT_OPTIMAL: Glyph = Glyph::Improvable;
/// The width of the longest name of a kind of challenge.
const KIND_COLUMNS: usize = 8;

/// The player's best result in a challenge.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Mark {
    Unsolved,
    Solved,
    Optimal,
}

/// The mark of each challenge, in order.
fn marks(challenges: &Challenges) -> impl Iterator<Item = Mark> {
    challenges.iter_with_status().map(|(_, is_optimal)| match is_optimal {
        None => Mark::Unsolved,
        Some(false) => Mark::Solved,
        Some(true) => Mark::Optimal,
    })
}

pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, challenges: &Challenges, input: &ViewInput<'_>) {
    let appearance = input.appearance;
    let total = challenges.iter_with_status().len();
    let solved = marks(challenges).filter(|mark| *mark != Mark::Unsolved).count();
    let optimal = marks(challenges).filter(|mark| *mark == Mark::Optimal).count();
    let optimal_note = if optimal < solved { format!(", {optimal} optimally") } else { String::new() };
    let status = format!("{solved} of {total} solved{optimal_note}");
    let body = chrome::draw_title_and_footer(frame, area, input, "Challenges", &status);

    // Only the built-in challenges end with the recipe.
    let has_reached_ending = challenges.is_all_solved() && !challenges.is_from_user_files();
    let headlines = if has_reached_ending {
        ["You have solved them all. Now pin the key in your own code.", "You have solved them all."]
    } else {
        ["Break a strategy, fix one, or work out what went wrong.", "Break a strategy, or fix one."]
    };
    let headline = lines::best_fit(appearance, &headlines, chrome::headline_columns(body));
    let body = chrome::draw_headline(frame, body, appearance, &headline, ROWS_MIN);

    let [left, right] = chrome::list_and_description(frame, body, appearance);
    draw_list(frame, left, input, challenges);
    input.announce_to_screen_reader(AnnouncementTopic::Goal, &format!("{headline} {solved} of {total} solved."));
    let selection = format!("{}. {}", messages::title(challenges), challenges.selected_challenge().ask);
    input.announce_to_screen_reader(AnnouncementTopic::Prompt, &selection);

    // The ending replaces the description, unless the player can still improve on the selected challenge.
    let selected_mark = marks(challenges).nth(challenges.choice);
    if has_reached_ending && selected_mark == Some(Mark::Optimal) {
        lines::write_paragraph(frame, right, &ending(appearance, width_inside_margins(right)));
        return;
    }

    let mut text =
        description(appearance, challenges.selected_spec(), width_inside_margins(right), right.height.into());
    if selected_mark == Some(Mark::Solved) {
        let legend = format!("{} Solved, but there is a better solution.", appearance.glyph(SOLVED_BUT_NOT_OPTIMAL));
        text.extend(lines::wrap_styled(appearance, StyleRole::Good, &legend, width_inside_margins(right)));
    }
    let starting_run = challenges.selected_spec().initial_run().simulate().ok();
    preview::draw_text_and_run(frame, right, appearance, &text, starting_run.as_ref());
}

/// The recipe and the next step, for a player who has solved everything.
fn ending(appearance: Appearance, columns: usize) -> Vec<Line<'static>> {
    let steps = recipe::STEPS.iter().zip(1..).flat_map(|(step, number)| {
        let number = LineBuilder::new(appearance).text(StyleRole::Highlight, number.to_string());
        lines::wrap_beside_heading(number, 2, StyleRole::Text, step, columns)
    });
    let next = format!("Run {} for tested code.", recipe::COMMAND);
    lines::wrap_styled(appearance, StyleRole::Good, &next, columns).into_iter().chain(steps).collect()
}

enum Row<'a> {
    Heading(&'static str),
    Challenge { index: usize, challenge: &'a Challenge, mark: Mark },
}

fn draw_list(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, challenges: &Challenges) {
    let appearance = input.appearance;
    let mut rows = Vec::new();
    for (index, ((challenge, _), mark)) in challenges.iter_with_status().zip(marks(challenges)).enumerate() {
        rows.extend(challenges.heading_above(index).map(Row::Heading));
        rows.push(Row::Challenge { index, challenge, mark });
    }
    let is_selected = |row: &Row<'_>| matches!(row, Row::Challenge { index, .. } if *index == challenges.choice);
    let selected = rows.iter().position(is_selected).unwrap_or(0);
    let name_columns = challenges.iter_with_status().map(|(challenge, _)| width(&challenge.name)).max().unwrap_or(0);

    let is_heading = |row_index: usize| matches!(rows[row_index], Row::Heading(_));
    let drawn = list::draw_with_headings(
        frame,
        area,
        appearance,
        Some(selected),
        rows.len(),
        is_heading,
        |row_index, columns| list_row(appearance, &rows[row_index], name_columns, columns),
    );

    let has_hidden_rows = drawn.len() < rows.len();
    if has_hidden_rows && let Some((last_row, last_index)) = drawn.last() {
        // The line below the list counts the hidden rows. A click on that line acts as the Right or Left key, which
        // shows the next or previous page of the list.
        let direction = if last_index + 1 < rows.len() { Direction::Right } else { Direction::Left };
        input.add_click_target(Rect { y: last_row.bottom(), ..*last_row }.intersection(area), Action::Move(direction));
    }
    for (row_area, row_index) in drawn {
        if let Row::Challenge { index, .. } = rows[row_index] {
            // The first click selects a challenge and shows its description. A second click opens it.
            input.add_click_target(row_area, if row_index == selected { Action::Open } else { Action::Nth(index) });
        }
    }
}

/// A heading, or a challenge with its mark, number and name. The kind follows if it fits beside the longest name.
fn list_row(appearance: Appearance, row: &Row<'_>, name_columns: usize, columns: usize) -> LineBuilder {
    let line = LineBuilder::new(appearance);
    let (index, challenge, mark) = match *row {
        Row::Heading(heading) => return line.text(StyleRole::Title, heading),
        Row::Challenge { index, challenge, mark } => (index, challenge, mark),
    };

    let line = match mark {
        Mark::Optimal => line.glyph(StyleRole::Good, Glyph::Done),
        Mark::Solved => line.glyph(StyleRole::Good, SOLVED_BUT_NOT_OPTIMAL),
        Mark::Unsolved => line.text(StyleRole::Text, " "),
    };
    let line = line.text(StyleRole::Highlight, format!("{:>3} ", index + 1));
    let kind_fits = line.width() + name_columns + 1 + KIND_COLUMNS <= columns;
    let line = line.truncated_text(StyleRole::Text, &challenge.name, columns);
    let kind = challenge.kind.word();
    if kind_fits { line.pad_to(columns - kind.len()).text(StyleRole::Dim, kind) } else { line }
}

/// The task and its rules, with blank lines if there is room.
fn description(appearance: Appearance, spec: &Challenge, columns: usize, rows: usize) -> Vec<Line<'static>> {
    let challenge = spec;
    let wrap = |role, text: &str| lines::wrap_styled(appearance, role, text, columns);
    let mut paragraphs = vec![wrap(StyleRole::Title, &challenge.name), wrap(StyleRole::Text, &challenge.ask)];
    let notes: Vec<&str> = spec.notes().iter().map(Text::as_str).collect();
    if !notes.is_empty() {
        paragraphs.push(wrap(StyleRole::Text, &notes.join(" ")));
    }
    if let Some(target) = messages::result_to_reproduce_text(spec) {
        paragraphs.push(wrap(StyleRole::Text, &target));
    }
    let rules = if challenge.kind == Kind::Fix { rules_of_fix(spec) } else { rules_of_game(spec) };
    paragraphs.push(wrap(StyleRole::Text, &rules));

    let text_rows: usize = paragraphs.iter().map(Vec::len).sum();
    let gap_rows = paragraphs.len() - 1;
    if text_rows + gap_rows <= rows { paragraphs.join(&Line::default()) } else { paragraphs.concat() }
}

/// The faults and circumstances with which a fix is tested.
fn rules_of_fix(level: &Challenge) -> String {
    let tested = format!("Your fix is tested with {}.", allowed_faults(level));
    let task = &level.spec().base_scenario().task;
    let clauses: Vec<String> = level
        .possible_circumstances()
        .iter()
        .map(|circumstance| format!("if {}", circumstance.describe(task)))
        .collect();
    if clauses.is_empty() { tested } else { format!("{tested} It also has to hold {}.", clauses.join(", or ")) }
}

/// The moves that the player has.
fn rules_of_game(level: &Challenge) -> String {
    let rules = level.rules();
    let tricks = counted(rules.move_limit, "trick");
    // If the challenge lists its tricks, the game's buttons show them.
    if rules.lists_tricks() {
        let par = rules.par.map_or_default(|par| format!(" The best solution needs {par} (par)."));
        return format!("You have {tricks}.{par}");
    }
    format!("You have {tricks}, with {}.", allowed_faults(level))
}

/// A phrase such as "up to 2 faults", with the kinds of fault that the challenge excludes. If it excludes them all, the
/// phrase is "a perfect network".
fn allowed_faults(level: &Challenge) -> String {
    let rules = level.rules();
    // Each fault takes a move, so the lower of the two limits applies.
    let limit = match level.faults.get().min(rules.move_limit) {
        1 => "one fault".to_owned(),
        most => format!("up to {most} faults"),
    };
    if rules.forbidden_faults.is_empty() {
        limit
    } else if rules.allows_faults() {
        format!("{limit}, but not {}", Exclusion::describe(&rules.forbidden_faults))
    } else {
        "a perfect network".to_owned()
    }
}
