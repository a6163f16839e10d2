//! The user's request and the agent's reply, as far as they have been typed.
//!
//! If a page plays for 5 s of real time, the request is typed in the first 450 ms. The agent then says `working...`,
//! and its reply is typed in the last 350 ms.

use std::time::Duration;

use ratatui::layout::Rect;
use ratatui::text::Line;
use retryscope_core::lesson::Chat;
use retryscope_core::model::text::fit;

use super::blocks::Block;
use super::visible_end;
use crate::stage::scene::Scene;
use crate::theme::StyleRole;
use crate::widgets::lines::wrap_styled;

const REQUEST_TYPING: Duration = Duration::from_millis(450);
const REPLY_TYPING: Duration = Duration::from_millis(350);
/// The placeholder "working..." gains a dot at this interval, and starts again each second.
const DOT_INTERVAL_MS: u32 = 250;

enum ReplyState {
    Hidden,
    Working { dots: usize },
    Typing { elapsed: Duration },
    Complete,
}

pub(super) fn message_blocks(scene: &Scene<'_>, chat: &Chat, area: Rect) -> [Block; 2] {
    let mut request = message(scene, "User", StyleRole::Request, &chat.user, area);
    if let Some(playback) = scene.playback_position {
        truncate_to_typed_part(&mut request, playback.played, REQUEST_TYPING);
    }

    let mut reply = message(scene, "Agent", StyleRole::Good, &chat.agent, area);
    match reply_state(scene) {
        ReplyState::Hidden => reply.is_shown = false,
        ReplyState::Working { dots } => {
            let text = format!("working{}", ".".repeat(dots));
            replace_text(&mut reply, Line::styled(text, scene.appearance.style(StyleRole::Dim)));
        }
        ReplyState::Typing { elapsed } => truncate_to_typed_part(&mut reply, elapsed, REPLY_TYPING),
        ReplyState::Complete => {}
    }
    [request, reply]
}

fn reply_state(scene: &Scene<'_>) -> ReplyState {
    // These two are simulated times. `report_time` is `None` until the agent has reported.
    let now = scene.snapshot.at;
    let report_time = scene.snapshot.report.map(|(at, _)| at);

    let Some(playback) = scene.playback_position else {
        // The page is a still picture. `visible_end` is the latest time that it may show. On a question page, that time
        // is always `now`, so the reply is shown.
        let is_reply_still_to_come = report_time.is_none() && now < visible_end(scene);
        return if is_reply_still_to_come { ReplyState::Working { dots: 3 } } else { ReplyState::Complete };
    };

    // Most pages end with the agent's report. Some play on afterwards, for example until a late request arrives.
    let plays_on_after_report = report_time.is_some_and(|at| at < visible_end(scene));
    if playback.played <= REQUEST_TYPING {
        ReplyState::Hidden
    } else if plays_on_after_report {
        ReplyState::Complete
    } else if playback.remaining > REPLY_TYPING {
        ReplyState::Working { dots: (playback.played.subsec_millis() / DOT_INTERVAL_MS) as usize }
    } else {
        ReplyState::Typing { elapsed: REPLY_TYPING.saturating_sub(playback.remaining) }
    }
}

fn message(scene: &Scene<'_>, name: &str, name_role: StyleRole, text: &str, area: Rect) -> Block {
    let name = Line::styled(format!(" {name} "), scene.appearance.filled(name_role));
    let text = wrap_styled(scene.appearance, StyleRole::Title, text, usize::from(area.width).saturating_sub(1));
    Block { lines: [vec![name], text].concat(), large_amount: None, is_shown: true }
}

/// Keeps the part of a message that has been typed after `elapsed`, if all of it takes `total`.
fn truncate_to_typed_part(message: &mut Block, elapsed: Duration, total: Duration) {
    // The first line is the name, `User` or `Agent`.
    let text = &mut message.lines[1..];
    let columns: usize = text.iter().map(Line::width).sum();
    let mut columns_left =
        usize::try_from(columns as u128 * elapsed.as_millis() / total.as_millis()).unwrap_or(columns);
    for span in text.iter_mut().flat_map(|line| &mut line.spans) {
        let typed = fit(&span.content, columns_left, "");
        columns_left = columns_left.saturating_sub(span.width());
        span.content = typed.into();
    }
}

/// Replaces a message's text with `placeholder`, and keeps its name and its height.
fn replace_text(message: &mut Block, placeholder: Line<'static>) {
    if let [_name, first_line, other_lines @ ..] = &mut message.lines[..] {
        *first_line = placeholder;
        other_lines.fill(Line::default());
    }
}
