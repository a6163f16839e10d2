//! The join screen: the address of the voting page, as a QR code and as text.

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::{Line, Text};

use crate::frame::chrome;
use crate::frame::input::StatusMessage;
use crate::lesson::join_address::AddressChoice;
use crate::lesson::voting::Phones;
use crate::lesson::workshop::JoinNotice;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::lines::{capped_u16, skip_rows, wrap_styled};
use crate::widgets::qr_code;

#[derive(Clone, Copy)]
pub(crate) struct JoinInput<'a> {
    pub(crate) phones: &'a Phones,
    /// `None` if the phones only vote, and there is no workshop to join.
    pub(crate) workshop_notice: Option<&'a JoinNotice>,
    /// Asks the host to confirm that a resumed workshop should start afresh.
    pub(crate) confirmation_prompt: Option<&'a StatusMessage>,
}

pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, input: JoinInput<'_>, appearance: Appearance) {
    let phones = input.phones;
    let joined = format!("{} joined", phones.ballot.joined());
    let [top, body] = Layout::vertical([Constraint::Length(1), Constraint::Fill(1)]).areas(area);
    let title = if input.workshop_notice.is_some() { "Join with your phone" } else { "Vote with your phone" };
    chrome::draw_rule_with_titles(frame, top, appearance, title, &joined);

    // Use the largest QR code that fits, with the text below it or, on a short screen, beside it.
    let text_below = instructions(appearance, input, body.width);
    for qr_lines in qr_code::renderings(appearance, &phones.address) {
        let qr_width = capped_u16(qr_lines[0].width());
        if qr_width > body.width || capped_u16(qr_lines.len()) > body.height {
            continue;
        }
        let text_fits_below = capped_u16(qr_lines.len() + text_below.len()) <= body.height;
        if text_fits_below {
            return draw_centered(frame, body, [qr_lines, text_below].concat());
        }

        let address_fits_beside = qr_width.saturating_add(capped_u16(phones.address.len())) <= body.width;
        if address_fits_beside {
            let [left, right] = Layout::horizontal([Constraint::Length(qr_width), Constraint::Fill(1)]).areas(body);
            let text_beside = instructions(appearance, input, right.width);
            if capped_u16(text_beside.len()) <= body.height {
                draw_centered(frame, left, qr_lines);
                return draw_centered(frame, right, text_beside);
            }
        }
    }

    let hint = wrap_styled(appearance, StyleRole::Dim, "Enlarge the window to show a QR code.", body.width.into());
    draw_centered(frame, body, [text_below, hint].concat());
}

/// The address, who can reach it, and the keys to press. The address is never wrapped, so it can be copied or clicked.
fn instructions(appearance: Appearance, input: JoinInput<'_>, columns: u16) -> Vec<Line<'static>> {
    let JoinInput { phones, workshop_notice, confirmation_prompt } = input;
    let margins = 2;
    let columns = usize::from(columns.saturating_sub(margins));
    let mut lines = vec![Line::styled(phones.address.clone(), appearance.style(StyleRole::Highlight))];
    let who_can_connect = phones.reach;
    lines.extend(wrap_styled(appearance, StyleRole::Text, who_can_connect, columns));
    if let Some(next) = phones.address_choice.as_ref().and_then(AddressChoice::next) {
        let offer = format!("If phones cannot connect, k tries {}", next.url);
        lines.extend(wrap_styled(appearance, StyleRole::Dim, &offer, columns));
    }

    if let Some(notice) = workshop_notice
        && !notice.sentences.is_empty()
    {
        lines.push(Line::default());
        lines.extend(wrap_styled(appearance, StyleRole::WARNING, &notice.sentences.join(" "), columns));
    }

    let (role, keys) = match (confirmation_prompt, workshop_notice) {
        (Some(prompt), _) => (StyleRole::Bad, prompt.text().to_owned()),
        // The notice above says where the workshop has resumed.
        (None, Some(JoinNotice { has_resumed: true, .. })) => {
            (StyleRole::Title, format!("Press {} to continue there, or r to start afresh.", appearance.right_arrow()))
        }
        (None, Some(_)) => (StyleRole::Dim, "Press any key to continue, or m for the quizzes and levels.".to_owned()),
        (None, None) => (StyleRole::Dim, "Press any key to continue.".to_owned()),
    };
    lines.extend(wrap_styled(appearance, role, &keys, columns));
    lines
}

fn draw_centered(frame: &mut Frame<'_>, area: Rect, lines: Vec<Line<'static>>) {
    let margin = usize::from(area.height).saturating_sub(lines.len()) / 2;
    frame.render_widget(Text::from(lines).centered(), skip_rows(area, margin));
}
