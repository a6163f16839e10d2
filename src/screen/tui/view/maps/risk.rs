//! The point of no return: a lane below the ladder, with the share of what may still happen that ends in a duplicate.
//!
//! ```text
//!  risk    ▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▅▅▅▅▅▅▅██████████████████████
//!  43 % of plans (not of likelihood) end in a duplicate from here: 41 of 96.
//! ```

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::style::Modifier;
use ratatui::text::Line;

use crate::model::Scenario;
use crate::model::number::thousands;
use crate::search::risk::Moment;
use crate::tui::app::App;
use crate::tui::maps::risk::bounds;
use crate::tui::maps::work::AnyTask;
use crate::tui::theme::{Glyph, StyleRole};
use crate::tui::view::ladder::axis::Axis;
use crate::tui::view::lines::{columns_in, cut, lower, paragraph, percent, put};
use crate::tui::view::{Scene, ladder};

/// The rows that it takes, out of so many for the ladder and it.
pub(in crate::tui::view) const fn rows(app: &App, of: u16) -> u16 {
    match (app.evidence.risk.shown, of) {
        (false, _) | (true, 0..7) => 0,
        (true, 7) => 1,
        (true, _) => 2,
    }
}

pub(in crate::tui::view) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, scene: &Scene<'_>) {
    let look = scene.look;
    let task = &app.evidence.risk.task;
    let (Some((moments, walked)), Some(row)) = (&task.latest, area.rows().next()) else { return };
    let last = |holds: &dyn Fn(&Moment) -> bool| moments[..moments.partition_point(holds)].last();
    let room = area.width.saturating_sub(ladder::NAMES + 1);
    let axis = Axis::new(scene.trace.idle(), room);
    put(frame, (row.x + 1, row.y), "risk", usize::from(row.width), look.style(StyleRole::Dim));
    for column in 0..room {
        let Some(moment) = last(&|moment| axis.column(moment.at) <= column) else { continue };
        let (glyph, role) = level(moment);
        let cell = &mut frame.buffer_mut()[(row.x + ladder::NAMES + column, row.y)];
        let ahead = axis.time(u64::from(column) * 2) > scene.world.at;
        // What is to come is not told where the future is hidden.
        if ahead && !scene.future {
            break;
        }
        let style = look.style(role);
        cell.set_symbol(look.glyph(glyph)).set_style(if ahead { style.remove_modifier(Modifier::BOLD) } else { style });
        if column == axis.column(scene.world.at) {
            cell.modifier.insert(Modifier::REVERSED);
        }
    }
    let columns = columns_in(area);
    let (role, said) = match last(&|moment| moment.at <= scene.world.at) {
        _ if task.is_running() => {
            (StyleRole::Dim, format!("Looks at all that may still happen: {} steps so far.", thousands(*walked)))
        }
        Some(moment) => (level(moment).1, in_words(moment, scene.trace.scenario(), columns)),
        None => return,
    };
    paragraph(frame, lower(area, 1), &[Line::styled(cut(look, &said, columns), look.style(role))]);
}

/// How high the bar is at a moment. Where nothing but a duplicate is left, it is full.
fn level(moment: &Moment) -> (Glyph, StyleRole) {
    use Glyph::{Level1, Level2, Level3, Level4, Level5, Level6, Level7, Level8};
    const LEVELS: [Glyph; 8] = [Level1, Level2, Level3, Level4, Level5, Level6, Level7, Level8];
    let duplicates = moment.ends.duplicates();
    let all = moment.ends.all();
    let role = if duplicates * 2 < all { StyleRole::Late } else { StyleRole::Bad };
    match duplicates {
        0 => (Glyph::Dot, StyleRole::Good),
        _ => (LEVELS[usize::try_from(duplicates * 7 / all).unwrap_or(7)], role),
    }
}

/// The share of duplicates at a moment, and whether there is a return; with as much about it as has room.
fn in_words(moment: &Moment, scenario: &Scenario, columns: usize) -> String {
    let duplicates = moment.ends.duplicates();
    let all = moment.ends.all();
    let ending = thousands(duplicates);
    let of = thousands(all);
    let said = match (duplicates, all) {
        (0, 1) => return "Nothing else can happen any more: no duplicate.".to_owned(),
        (1, 1) => return "Nothing else can happen any more: a duplicate.".to_owned(),
        (duplicates, all) if duplicates == all => format!("No return: all {of} plans from here end in a duplicate."),
        (0, _) => format!("None of {of} plans from here ends in a duplicate."),
        (duplicates, all) => {
            let said = format!("{} of plans (not of likelihood) end in a duplicate", percent(duplicates, all));
            let whole = format!("{said} from here: {ending} of {of}.");
            let linked = format!("{whole} How likely: e, then 4.");
            [linked, whole].into_iter().find(|said| said.len() <= columns).unwrap_or(said + ".")
        }
    };
    let bounded = format!("{said} Searched: {}.", bounds().brief(scenario));
    if bounded.len() <= columns { bounded } else { said }
}
