//! Two runs on one lesson page, one stage above the other, up to the page's moment.

use ratatui::Frame;
use ratatui::layout::{Margin, Rect};
use ratatui::text::Line;
use retryscope_core::trace::Trace;

use crate::lesson::input::PageInput;
use crate::stage::scene::Scene;
use crate::stage::sequence::Stage;
use crate::stage::status;
use crate::theme::StyleRole;
use crate::widgets::geometry::split;
use crate::widgets::lines::{skip_rows, write};

/// A run with at least this many rows gives one to its title.
const TITLED_FROM: u16 = 7;
/// A run with at least this many rows leaves a blank one below it.
const SPACED_FROM: u16 = 10;

pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, input: &PageInput<'_>, other: &Trace) {
    let Some(versus) = &input.lesson.staging().versus else { return };
    let height = area.height / 2;
    let halves = [Rect { height, ..area }, Rect { height, ..skip_rows(area, usize::from(area.height - height)) }];
    for ((half, trace), title) in halves.into_iter().zip([input.view.trace(), other]).zip(&versus.titles) {
        let half = Rect { height: half.height - u16::from(half.height >= SPACED_FROM), ..half };
        let scene =
            Scene { until: input.page_time().max(input.view.clock.at), future: false, ..Scene::of(input.view, trace) };
        // Without a row for the title, it takes the place of a bottom border.
        let has_title_row = half.height >= TITLED_FROM;
        let stage = Stage::new(skip_rows(half, has_title_row.into()), &scene);
        stage.draw(frame);
        let columns = stage.columns();
        let bottom = skip_rows(half, usize::from(half.height.saturating_sub(1)));
        let [_, title_row] = split(if has_title_row { half } else { bottom }, columns.agent.x + 1 - half.x);
        write(frame, title_row, &Line::styled(format!(" {title} "), scene.appearance.style(StyleRole::Title)));
        let count = Rect { y: bottom.y, height: 1, ..columns.ledger }.inner(Margin::new(1, 0));
        status::draw_ledger(frame, count, &scene);
    }
}
