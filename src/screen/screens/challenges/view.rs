//! The list of challenges, and the status and instructions of an open one.
//!
//! ```text
//! ─ Challenges ──────────────────────────── 3 of 14 solved ─
//!  Break a strategy, fix one, or work out what went wrong.
//!  From the talk                Break naive retry
//! ▸✓  1 Break naive retry
//!     2 Break the lookup        This agent retries after …
//! ```
//!
//! There are three kinds: `Break` a strategy with faults, `Mend` (fix) one, or `Read` a given ledger and reproduce it.
//! A challenge's `done` or `mark` is `None` if it is unsolved, and otherwise whether the solution was optimal.

pub(crate) mod board;
mod fix_it;
pub(crate) mod open;
mod result;
mod setting_rows;

use open::ChallengeInput;
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;
use retryscope_core::challenge::{Challenge, Kind, facts};
use retryscope_core::internal::challenge::{ChallengeSpec, Exclusion};
use retryscope_core::internal::recipe;
use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::model::Text;
use retryscope_core::model::number::{counted, thousands};
use retryscope_core::model::text::width;

use super::state::{Challenges, OpenChallenge};
use crate::frame::annotations::Topic;
use crate::frame::chrome;
use crate::frame::input::ViewInput;
use crate::keys::{Action, Direction};
use crate::stage::preview;
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::lines::{self, LineBuilder, columns_in};
use crate::widgets::list;
use crate::widgets::outcome::charged;

/// The headline gets blank rows around it only if this many rows remain for the list and the description.
const ROWS_MIN: usize = 14;
/// The width of the longest name of a kind of challenge.
const KIND_COLUMNS: usize = 8;

pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, challenges: &Challenges, input: &ViewInput<'_>) {
    let appearance = input.appearance;
    let all: Vec<(&Challenge, Option<bool>)> = challenges.each().collect();
    let done = all.iter().filter(|(_, done)| done.is_some()).count();
    let at_par = all.iter().filter(|(_, done)| *done == Some(true)).count();
    let optimal = if at_par < done { format!(", {at_par} optimally") } else { String::new() };
    let body = chrome::page(frame, area, input, "Challenges", &format!("{done} of {} solved{optimal}", all.len()));
    // Only the built-in challenges end with the recipe. *Own* ones come from the user's files.
    let is_ending = challenges.is_all_solved() && !challenges.is_own();
    let headlines = if is_ending {
        ["You have solved them all. Now pin the key in your own code.", "You have solved them all."]
    } else {
        ["Break a strategy, fix one, or work out what went wrong.", "Break a strategy, or fix one."]
    };
    let headline = lines::best_fit(appearance, &headlines, columns_in(body) - 2);
    let body = chrome::headline(frame, body, appearance, &headline, ROWS_MIN);
    let [left, right] = chrome::list_and_description(frame, body, appearance);
    draw_list(frame, left, input, challenges);
    input.announce(Topic::Goal, &format!("{headline} {done} of {} solved.", all.len()));
    input.announce(Topic::Prompt, &format!("{}. {}", title(challenges), challenges.chosen().ask));
    if is_ending && all.get(challenges.choice).is_some_and(|(_, mark)| *mark == Some(true)) {
        lines::paragraph(frame, right, &ending(appearance, columns_in(right)));
        return;
    }
    let mut lines = description(appearance, challenges.chosen_spec(), columns_in(right), right.height.into());
    if all.get(challenges.choice).is_some_and(|(_, mark)| *mark == Some(false)) {
        let legend = format!("{} Solved, but there is a better solution.", appearance.glyph(Glyph::Fresh));
        lines.extend(lines::wrapped(appearance, StyleRole::Good, &legend, columns_in(right)));
    }
    preview::below(frame, right, appearance, &lines, challenges.chosen_spec().start().simulate().ok().as_ref());
}

/// The recipe and the next step, for a player who has solved everything.
fn ending(appearance: Appearance, columns: usize) -> Vec<Line<'static>> {
    let steps = recipe::STEPS.iter().zip(1..).flat_map(|(step, number)| {
        let number = LineBuilder::new(appearance).text(StyleRole::Key, number.to_string());
        lines::beside(number, 2, StyleRole::Text, step, columns)
    });
    let next = format!("Run {} for tested code.", recipe::COMMAND);
    lines::wrapped(appearance, StyleRole::Good, &next, columns).into_iter().chain(steps).collect()
}

enum Row<'a> {
    Heading(&'static str),
    Challenge { index: usize, challenge: &'a Challenge, done: Option<bool> },
}

fn draw_list(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, challenges: &Challenges) {
    let appearance = input.appearance;
    let mut rows = Vec::new();
    for (index, (challenge, done)) in challenges.each().enumerate() {
        rows.extend(challenges.heading_above(index).map(Row::Heading));
        rows.push(Row::Challenge { index, challenge, done });
    }
    let is_selected = |row: &Row<'_>| matches!(row, Row::Challenge { index, .. } if *index == challenges.choice);
    let selected = rows.iter().position(is_selected).unwrap_or(0);
    let name_columns = challenges.each().map(|(challenge, _)| width(&challenge.name)).max().unwrap_or(0);

    let is_heading = |n: usize| matches!(rows[n], Row::Heading(_));
    let drawn =
        list::draw_with_headings(frame, area, appearance, (Some(selected), rows.len()), is_heading, |n, room| {
            list_row(appearance, &rows[n], name_columns, room)
        });

    let has_hidden_rows = drawn.len() < rows.len();
    if has_hidden_rows && let Some((last_row, last)) = drawn.last() {
        // The line below the list counts the hidden rows. A click on it turns the page.
        let direction = if last + 1 < rows.len() { Direction::Right } else { Direction::Left };
        input.add_target(Rect { y: last_row.bottom(), ..*last_row }.intersection(area), Action::Move(direction));
    }
    for (row, n) in drawn {
        if let Row::Challenge { index, .. } = rows[n] {
            input.add_target(row, if n == selected { Action::Open } else { Action::Nth(index) });
        }
    }
}

/// A heading, or a challenge with its mark, number and name. The kind follows if it fits beside the longest name.
fn list_row(appearance: Appearance, row: &Row<'_>, name_columns: usize, room: usize) -> LineBuilder {
    let words = LineBuilder::new(appearance);
    let (index, challenge, done) = match *row {
        Row::Heading(heading) => return words.text(StyleRole::Title, heading),
        Row::Challenge { index, challenge, done } => (index, challenge, done),
    };

    let words = match done {
        Some(true) => words.glyph(StyleRole::Good, Glyph::Done),
        Some(false) => words.glyph(StyleRole::Good, Glyph::Fresh),
        None => words.text(StyleRole::Text, " "),
    };
    let words = words.text(StyleRole::Key, format!("{:>3} ", index + 1));
    let has_kinds = words.width() + name_columns + 1 + KIND_COLUMNS <= room;
    let words = words.cut(StyleRole::Text, &challenge.name, room);
    let kind = challenge.kind.word();
    if has_kinds { words.pad_to(room - kind.len()).text(StyleRole::Dim, kind) } else { words }
}

/// The task and its rules, with blank lines if there is room.
fn description(appearance: Appearance, spec: &ChallengeSpec, columns: usize, rows: usize) -> Vec<Line<'static>> {
    let challenge = spec.challenge();
    let wrap = |role, text: &str| lines::wrapped(appearance, role, text, columns);
    let mut parts = vec![wrap(StyleRole::Title, &challenge.name), wrap(StyleRole::Text, &challenge.ask)];
    let notes: Vec<&str> = spec.notes().iter().map(Text::as_str).collect();
    parts.extend((!notes.is_empty()).then(|| wrap(StyleRole::Text, &notes.join(" "))));
    parts.extend(given(spec).map(|given| wrap(StyleRole::Text, &given)));
    parts.push(wrap(StyleRole::Text, &rules(spec)));
    let has_room = parts.iter().map(Vec::len).sum::<usize>() + parts.len() <= rows + 1;
    parts.join(&[Line::default()][..usize::from(has_room)])
}

/// The moves that the player has, or those with which a fix is tested.
fn rules(spec: &ChallengeSpec) -> String {
    let rules = spec.rules();
    let faults = match spec.challenge().faults.get().min(rules.moves) {
        1 => "one fault".to_owned(),
        most => format!("up to {most} faults"),
    };
    let faults = if rules.without.is_empty() {
        faults
    } else if rules.allows_faults() {
        format!("{faults}, but not {}", Exclusion::describe(&rules.without))
    } else {
        "a perfect network".to_owned()
    };

    if spec.challenge().kind == Kind::Mend {
        let task = &spec.spec().plain().task;
        let clauses: Vec<String> =
            spec.circumstances().iter().map(|one| format!("if {}", one.describe(task))).collect();
        let more =
            if clauses.is_empty() { String::new() } else { format!(" It also has to hold {}.", clauses.join(", or ")) };
        return format!("Your fix is tested with {faults}.{more}");
    }
    let tricks = counted(rules.moves, "trick");
    // A *level* is a challenge that lists the tricks that the player may use.
    if rules.is_level() {
        let par = rules.par.map(|par| format!(" The best solution needs {par} (par).")).unwrap_or_default();
        return format!("You have {tricks}.{par}");
    }
    format!("You have {tricks}, with {faults}.")
}

/// The number and the name of the open challenge.
fn title(challenges: &Challenges) -> String {
    format!("{} {}", challenges.choice + 1, challenges.chosen().name)
}

/// The ledger and reports that a `read` challenge asks the player to reproduce.
fn given(spec: &ChallengeSpec) -> Option<String> {
    if spec.challenge().kind != Kind::Read {
        return None;
    }
    let truth = spec.truth()?;
    let facts: Vec<String> = facts(&truth).iter().map(ToString::to_string).collect();
    Some(format!("Target: {}.", facts.join(", ")))
}

/// Whether the player has solved the challenge. The run's own verdict would read backwards: here a duplicate can be a
/// win.
fn status(input: &ChallengeInput<'_>, open: &OpenChallenge, columns: usize) -> Line<'static> {
    let spec = input.challenges.chosen_spec();
    let is_fix = spec.challenge().kind == Kind::Mend;
    let words = LineBuilder::new(input.view.appearance);
    let words = if open.is_solved() {
        words.glyph(StyleRole::Good, Glyph::Done).text(StyleRole::Good, " Solved!")
    } else if open.judged.is_none() && is_fix {
        words.text(StyleRole::Late, "Not submitted yet.")
    } else {
        words.text(StyleRole::Late, "Not solved yet.")
    };

    words.cut(StyleRole::Text, &format!(" This run: {}.", charged(input.view.trace())), columns).line()
}

fn announce_status(input: &ChallengeInput<'_>, open: &OpenChallenge, status: &str) {
    input.view.announce(if open.judged.is_some() { Topic::Result } else { Topic::Prompt }, status);
}

/// The progress of a submission that is being graded.
fn grading(input: &ChallengeInput<'_>) -> Option<(StyleRole, String)> {
    let runs = thousands(input.challenges.grading.runs()?);
    // A *seat* is a participant's browser, which has buttons instead of keys.
    let stop = if input.view.is_seat() { "" } else { " Esc stops." };
    Some((StyleRole::Late, format!("Trying every combination: {runs} simulations so far.{stop}")))
}

/// The hint that the player has asked for, if any.
fn hint(challenge: &Challenge, open: &OpenChallenge) -> Option<(StyleRole, String)> {
    // `open.hints` counts from 1, and is 0 while no hint is shown.
    let hint = challenge.hints.get(open.hints.checked_sub(1)?)?;
    Some((StyleRole::Honest, format!("Hint {} of {}: {hint}", open.hints, challenge.hints.len())))
}

/// The feedback on a solution, the current hint, or the keys that help.
fn task(input: &ChallengeInput<'_>, challenge: &Challenge, open: &OpenChallenge) -> (StyleRole, String) {
    match (&open.judged, hint(challenge, open)) {
        // A grade has a score only if the challenge is solved.
        (Some(grade), _) if grade.score.is_some() => {
            // A `read` challenge shows its target in place of the status line.
            let status = if challenge.kind == Kind::Read { "Solved! " } else { "" };
            let back = if input.view.is_seat() { "" } else { " Esc returns to the list." };
            (StyleRole::Good, format!("{status}{}{back}", grade.told))
        }
        (Some(grade), _) => (StyleRole::Late, grade.told.clone()),
        (None, Some(hint)) => hint,
        (None, None) => {
            let check = input.view.control("=", "submit");
            let submit = match challenge.kind {
                Kind::Break => format!(" Press {check} if you think it is impossible."),
                Kind::Mend => format!(" Press {check} to submit your fix."),
                Kind::Read => String::new(),
            };
            let hint = if challenge.hints.is_empty() {
                String::new()
            } else {
                format!(" Press {} for a hint.", input.view.control("!", "hint"))
            };
            (StyleRole::Text, format!("{submit}{hint}").trim_start().to_owned())
        }
    }
}
