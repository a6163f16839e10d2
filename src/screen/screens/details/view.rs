//! The Details screen: a run's task as the headline, then its fault, outcome and settings.
//!
//! Each paragraph has its topic as a heading on the left, and the text scrolls by whole paragraphs. If all the text
//! fits, the stage can appear with it.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;
use retryscope_core::sim::details::topics::Topic;
use retryscope_core::trace::Trace;

use crate::explain::{details, wording};
use crate::frame::input::ViewInput;
use crate::frame::{chrome, titles};
use crate::stage::preview;
use crate::theme::StyleRole;
use crate::widgets::lines::{LineBuilder, width_inside_margins, wrap_beside_heading};

const HEADING_COLUMNS: usize = 10;
/// Wider paragraphs are hard to read.
const COLUMNS_MAX: usize = 110;
/// These topics start a new section, after a blank row if there is room.
const SECTION_STARTS: [Topic; 3] = [Topic::Fault, Topic::Strategy, Topic::Service];

pub(crate) struct DetailsInput<'a> {
    pub(crate) run: &'a Trace,
    pub(crate) paragraphs: Vec<details::Paragraph>,
    /// Whether the audience may see how the run ends.
    pub(crate) shows_outcome: bool,
}

pub(crate) fn draw(
    frame: &mut Frame<'_>,
    area: Rect,
    content: &DetailsInput<'_>,
    first_visible_paragraph: usize,
    view: &ViewInput<'_>,
) {
    let appearance = view.appearance;
    let trace = content.run;
    let service =
        trace.knows_contract().then(|| format!("service: {}", wording::service_name(&trace.scenario().contract)));
    let title = format!("Details  {}  {}", titles::run_name(view, trace), service.unwrap_or_default());
    let no_status = "";
    let body = chrome::draw_title_and_footer(frame, area, view, title.trim_end(), no_status);

    let columns = width_inside_margins(body).min(COLUMNS_MAX);
    let all = &content.paragraphs;
    let visible = &all[first_visible_paragraph.min(all.len().saturating_sub(1))..];
    let mut paragraphs = Vec::new();
    for (topic, text) in visible {
        let heading = LineBuilder::new(appearance).text(StyleRole::Title, topic.heading());
        let role = if *topic == Topic::Warning { StyleRole::WARNING } else { StyleRole::Text };
        paragraphs.push((topic, wrap_beside_heading(heading, HEADING_COLUMNS, role, text, columns)));
    }

    // The headline gets blank rows around it only if all the text still fits below.
    let text_rows: usize = paragraphs.iter().map(|(_, lines)| lines.len()).sum();
    let below_headline = chrome::draw_headline(frame, body, appearance, &details::headline(trace), text_rows);

    // Spare rows separate the sections, from the top down.
    let mut spare_rows = usize::from(below_headline.height).saturating_sub(text_rows);
    let mut lines = Vec::new();
    for (topic, paragraph) in paragraphs {
        if spare_rows > 0 && !lines.is_empty() && SECTION_STARTS.contains(topic) {
            lines.push(Line::default());
            spare_rows -= 1;
        }
        lines.extend(paragraph);
    }

    let excess_lines = lines.len().saturating_sub(below_headline.height.into());
    if excess_lines > 0 {
        // The notice "5 more lines" takes the last row, and so hides one more line.
        lines.truncate(usize::from(below_headline.height) - 1);
        lines.push(Line::styled(format!("{} more lines", excess_lines + 1), appearance.style(StyleRole::Highlight)));
    }
    let shows_stage = excess_lines == 0 && content.shows_outcome;
    preview::draw_text_and_run(frame, below_headline, appearance, &lines, shows_stage.then_some(trace));
}
