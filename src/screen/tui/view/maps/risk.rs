//! Renders the risk lane below the timeline: the share of continuations that end in a duplicate.
//!
//! ```text
//!  risk    ▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▅▅▅▅▅▅▅██████████████████████
//!  43 % of plans (not a probability) end in a duplicate from here: 41 of 96.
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
use crate::tui::view::lines::{columns_in, cut, lower, paragraph, percent, put};
use crate::tui::view::timeline::axis::Axis;
use crate::tui::view::{Scene, timeline};

/// The lane's height, given the rows that it shares with the timeline.
pub(in crate::tui::view) const fn rows(app: &App, of: u16) -> u16 {
    match (app.evidence.risk.shown, of) {
        (false, _) | (true, 0..7) => 0,
        (true, 7) => 1,
        (true, _) => 2,
    }
}

pub(in crate::tui::view) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, scene: &Scene<'_>) {
    let appearance = scene.appearance;
    let task = &app.evidence.risk.task;
    let (Some((moments, walked)), Some(row)) = (&task.latest, area.rows().next()) else { return };
    let last = |holds: &dyn Fn(&Moment) -> bool| moments[..moments.partition_point(holds)].last();
    let room = area.width.saturating_sub(timeline::NAMES + 1);
    let axis = Axis::new(scene.trace.idle(), room);
    put(frame, (row.x + 1, row.y), "risk", usize::from(row.width), appearance.style(StyleRole::Dim));
    for column in 0..room {
        let Some(moment) = last(&|moment| axis.column(moment.at) <= column) else { continue };
        let (glyph, role) = level(moment);
        let cell = &mut frame.buffer_mut()[(row.x + timeline::NAMES + column, row.y)];
        let ahead = axis.time(u64::from(column) * 2) > scene.world.at;
        // Do not reveal the future while it is hidden.
        if ahead && !scene.future {
            break;
        }
        let style = appearance.style(role);
        cell.set_symbol(appearance.glyph(glyph)).set_style(if ahead {
            style.remove_modifier(Modifier::BOLD)
        } else {
            style
        });
        if column == axis.column(scene.world.at) {
            cell.modifier.insert(Modifier::REVERSED);
        }
    }
    let columns = columns_in(area);
    let (role, text) = match last(&|moment| moment.at <= scene.world.at) {
        _ if task.is_running() => {
            (StyleRole::Dim, format!("Searching continuations: {} steps so far.", thousands(*walked)))
        }
        Some(moment) => (level(moment).1, describe(moment, scene.trace.scenario(), columns)),
        None => return,
    };
    paragraph(frame, lower(area, 1), &[Line::styled(cut(appearance, &text, columns), appearance.style(role))]);
}

/// The bar's glyph and style. It is full only if a duplicate is certain.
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

/// Describes the risk in as much detail as fits.
fn describe(moment: &Moment, scenario: &Scenario, columns: usize) -> String {
    let duplicates = moment.ends.duplicates();
    let all = moment.ends.all();
    let ending = thousands(duplicates);
    let of = thousands(all);
    let text = match (duplicates, all) {
        (0, 1) => return "The outcome is final: no duplicate.".to_owned(),
        (1, 1) => return "The outcome is final: a duplicate.".to_owned(),
        (duplicates, all) if duplicates == all => format!("Unavoidable: all {of} plans from here end in a duplicate."),
        (0, _) => format!("None of {of} plans from here ends in a duplicate."),
        (duplicates, all) => {
            let text = format!("{} of plans (not a probability) end in a duplicate", percent(duplicates, all));
            let whole = format!("{text} from here: {ending} of {of}.");
            let linked = format!("{whole} Odds: e, then 4.");
            [linked, whole].into_iter().find(|text| text.len() <= columns).unwrap_or(text + ".")
        }
    };
    let bounded = format!("{text} Searched: {}.", bounds().brief(scenario));
    if bounded.len() <= columns { bounded } else { text }
}
