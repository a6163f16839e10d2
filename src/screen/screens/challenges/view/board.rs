//! The list of challenges on a workshop's projector: how to join, and how far the players have come. Each column counts
//! players. Here, 21 players have solved the first challenge, and 18 of them reached its par.
//!
//! ```text
//! ─ Challenges ──────────────────────────────────────────── 24 seats ─
//!   Play in your browser: http://192.168.1.20:4243
//!                          Playing  Solved  Par    █▀▀▀█ ▄▀▄ █▀▀▀█
//! ▸ 1 Break naive retry          3      21   18    █ ▀ █ ▀█▀ █ ▀ █
//!   2 Break the lookup          12       9    7    ▀▀▀▀▀ █ █ ▀▀▀▀▀
//!   (a sentence on who can join)
//! ```

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;
use retryscope_core::model::number::counted;
use retryscope_core::model::text::width;

use crate::frame::chrome;
use crate::frame::input::ViewInput;
use crate::screens::challenges::audience::{Audience, SeatCounts};
use crate::screens::challenges::state::Challenges;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::geometry::{self, split_at_column};
use crate::widgets::lines::{
    LineBuilder, best_fit, capped_u16, skip_rows, width_inside_margins, without_left_margin, wrap_styled, write_all,
    write_line, write_paragraph,
};
use crate::widgets::{list, qr_code};

/// In a wider terminal, the QR code would be far from the table.
const COLUMNS_MAX: u16 = 124;
const HEADINGS: [&str; 3] = [" Playing", "  Solved", "  Par"];
const COUNTS_WIDTH: usize = HEADINGS[0].len() + HEADINGS[1].len() + HEADINGS[2].len();
/// A challenge's number and a space.
const NUMBER_COLUMNS: usize = 3;
/// Names are cut to this width to make room for the QR code.
const NAME_COLUMNS_MIN: usize = 20;
/// The columns that a list keeps for the selection's marker and its right margin.
const LIST_MARGIN_COLUMNS: usize = 2;
/// The narrowest table, with one blank column between it and the QR code.
const TABLE_COLUMNS_MIN: usize = NUMBER_COLUMNS + NAME_COLUMNS_MIN + COUNTS_WIDTH + LIST_MARGIN_COLUMNS + 1;

pub(crate) fn draw(
    frame: &mut Frame<'_>,
    area: Rect,
    challenges: &Challenges,
    audience: &Audience,
    input: &ViewInput<'_>,
) {
    let appearance = input.appearance;
    let seats = counted(audience.seat_count(), "seat");
    let body = chrome::draw_title_and_footer(frame, area, input, "Challenges  you are the network", &seats);
    let body = geometry::centered_columns(body, COLUMNS_MAX);
    let address = &audience.address;
    let headlines = [format!("Play in your browser: {address}"), format!("Play at {address}"), address.clone()];
    let headline = best_fit(appearance, &headlines, chrome::headline_columns(body));
    let who_can_join = wrap_styled(appearance, StyleRole::Text, audience.who_can_join, width_inside_margins(body));
    let table_heading_rows = 1;
    let table_rows = challenges.iter_with_status().len() + table_heading_rows;

    let fits = |qr: &Vec<Line<'_>>| {
        let fits_beside_table = qr[0].width() + TABLE_COLUMNS_MIN <= width_inside_margins(body);
        let leaves_row_for_headline = qr.len() + who_can_join.len() < body.height.into();
        fits_beside_table && leaves_row_for_headline
    };
    let qr_lines = qr_code::renderings(appearance, address).into_iter().find(fits).unwrap_or_default();
    let qr_columns_with_margin = qr_lines.first().map_or(0, |row| capped_u16(row.width() + 1));

    let rows_needed = qr_lines.len().max(table_rows) + who_can_join.len();
    let below_headline = chrome::draw_headline(frame, body, appearance, &headline, rows_needed);
    let [left, qr_area] = split_at_column(below_headline, below_headline.width - qr_columns_with_margin);
    write_all(frame, qr_area, &qr_lines);

    let table_height = below_headline.height.saturating_sub(capped_u16(who_can_join.len()));
    let table_area = Rect { height: table_height, width: left.width.saturating_sub(1), ..left };
    draw_table(frame, table_area, appearance, challenges, audience);
    write_paragraph(frame, skip_rows(below_headline, table_height.into()), &who_can_join);
}

fn draw_table(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, challenges: &Challenges, audience: &Audience) {
    let names: Vec<&str> = challenges.iter_with_status().map(|(challenge, _)| challenge.name.as_str()).collect();
    let free_columns = usize::from(area.width).saturating_sub(LIST_MARGIN_COLUMNS + COUNTS_WIDTH);
    let longest = names.iter().map(|name| width(name)).max().unwrap_or(0);
    let counts_x = free_columns.min(NUMBER_COLUMNS + longest);
    let [area, _] = split_at_column(area, capped_u16(counts_x + COUNTS_WIDTH + LIST_MARGIN_COLUMNS));
    let heading = LineBuilder::new(appearance).pad_to(counts_x).text(StyleRole::Title, HEADINGS.concat());
    write_line(frame, without_left_margin(area), &heading.into_line());

    let row = |index: usize| {
        let SeatCounts { playing, solved, solved_at_par } = audience.seat_counts(index);
        let mut line = LineBuilder::new(appearance)
            .text(StyleRole::Highlight, format!("{:>2} ", index + 1))
            .truncated_text(StyleRole::Text, names[index], counts_x)
            .pad_to(counts_x);
        let cells = [(playing, StyleRole::Title), (solved, StyleRole::Good), (solved_at_par, StyleRole::Good)];
        for ((count, role), heading) in cells.into_iter().zip(HEADINGS) {
            let role = if count == 0 { StyleRole::Dim } else { role };
            line = line.text(role, format!("{count:>width$}", width = heading.len()));
        }
        line
    };

    let rows = skip_rows(area, 1);
    if usize::from(rows.height) < 2 * names.len() {
        list::draw(frame, rows, appearance, challenges.choice, names.len(), |index, _| row(index));
        return;
    }
    // Double spacing is easier to read from a distance. Each challenge is then drawn as a list of one row.
    for (index, area) in (0..names.len()).zip(rows.rows().skip(1).step_by(2)) {
        let selection = (index == challenges.choice).then_some(0);
        let row_count = 1;
        list::draw_with_optional_selection(frame, area, appearance, selection, row_count, |_, _| row(index));
    }
}
