//! The user's request and the agent's reply, as far as they have been typed.
//!
//! The typing follows real time, not the simulated clock. If a page plays for 5 s, and ends with the agent's report:
//!
//! | Real time | Request | Reply |
//! |---|---|---|
//! | The first 450 ms | Being typed | Hidden |
//! | In between | Complete | `working...` |
//! | The last 350 ms | Complete | Being typed |
//! | Afterwards | Complete | Complete |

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
    // These three are simulated times. `report_time` is `None` until the agent has reported.
    let now = scene.snapshot.at;
    let page_end = visible_end(scene);
    let report_time = scene.snapshot.report.map(|(at, _)| at);

    let Some(playback) = scene.playback_position else {
        // The page is not playing, so nothing is being typed. The lesson's author wrote the reply, and the end of the
        // page always shows it. If the user steps back from there to before the report, the agent is working again.
        let shows_reply = now >= page_end || report_time.is_some();
        return if shows_reply { ReplyState::Complete } else { ReplyState::Working { dots: 3 } };
    };

    // Some pages play on after the report, for example until a late request arrives. Typing the reply at the end would
    // be too late, so it appears all at once when the agent reports.
    let has_reported_before_page_end = report_time.is_some_and(|at| at < page_end);
    if playback.played <= REQUEST_TYPING {
        ReplyState::Hidden
    } else if has_reported_before_page_end {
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
    Block { lines: [vec![name], text].concat(), amount_in_large_type: None, is_shown: true }
}

/// Keeps the part of a message that has been typed after `elapsed`, if all of it takes `total`. For example,
/// after 150 ms of 450 ms, a text of 30 columns keeps its first 10.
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
