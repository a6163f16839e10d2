//! How long each part of a run takes to play. A [`PlaybackSchedule`](super::schedule::PlaybackSchedule) applies a pace
//! to runs. The parent module defines playing time and hold.

use std::time::Duration;

/// Playing times at normal speed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pace {
    /// The hold before anything moves.
    pub(super) lead_in: Duration,
    /// How long a message with the network's usual latency takes to cross the stage.
    pub(super) message_crossing: Duration,
    /// The most that a wait may take. A longer one, such as a timeout of 30 s, is fast-forwarded to fit.
    pub(super) wait_max: Duration,
    /// The hold at a turning point, such as a timeout, a retry, a report or a person's decision.
    pub(super) turning_point_hold: Duration,
    /// The hold at an effect, or at a repeat that the service recognises.
    pub(super) effect_hold: Duration,
    /// The hold at a duplicate effect.
    pub(super) duplicate_hold: Duration,
    /// The hold for reading the caption of a turning point. Zero if the screen has no captions.
    pub(super) caption_hold: Duration,
    /// The hold in which the viewer compares a retry's key with the earlier key.
    ///
    /// If a request with a key is sent at a page's [stop](crate::lesson#terms), this hold comes just before the request
    /// arrives.
    pub(super) key_comparison_hold: Duration,
    /// The hold at the end.
    pub(super) lead_out: Duration,
    /// The target for a short run. Such a run is slowed down towards this time, but to no less than half its speed.
    pub(super) playing_time_target: Duration,
    /// The limit for a whole run. To fit, a longer run first gets shorter holds, and then moves faster.
    pub(super) playing_time_max: Duration,
    pub(super) picture: Picture,
}

/// What moves on the screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Picture {
    /// Arrows. A late message leaves and arrives at normal speed, and only the time between is fast-forwarded.
    Diagram,
    /// Text that is typed, also during holds.
    Chat,
    /// Only the counts of effects, and the position on the progress bar.
    Table,
}

const fn ms(milliseconds: u64) -> Duration {
    Duration::from_millis(milliseconds)
}

impl Pace {
    const WITHOUT_HOLDS: Self = Self {
        lead_in: Duration::ZERO,
        message_crossing: ms(600),
        wait_max: ms(2_000),
        turning_point_hold: Duration::ZERO,
        effect_hold: Duration::ZERO,
        duplicate_hold: Duration::ZERO,
        caption_hold: Duration::ZERO,
        key_comparison_hold: Duration::ZERO,
        lead_out: Duration::ZERO,
        playing_time_target: Duration::ZERO,
        playing_time_max: ms(60_000),
        picture: Picture::Diagram,
    };

    /// The run screen and Compare.
    pub const RUN: Self = Self {
        message_crossing: ms(800),
        wait_max: ms(2_400),
        effect_hold: ms(600),
        caption_hold: ms(1_700),
        ..Self::WITHOUT_HOLDS
    };

    /// A lesson page, whose words do not change while it plays.
    pub const PAGE: Self = Self {
        lead_in: ms(700),
        turning_point_hold: ms(700),
        duplicate_hold: ms(700),
        caption_hold: Duration::ZERO,
        key_comparison_hold: ms(1_000),
        playing_time_target: ms(2_000),
        playing_time_max: ms(14_000),
        ..Self::RUN
    };

    /// A page with a chat, such as the talk's opening.
    /// The request is typed during the lead-in, and the reply during the lead-out.
    pub const CHAT: Self = Self {
        lead_in: ms(600),
        message_crossing: ms(200),
        wait_max: ms(550),
        duplicate_hold: ms(100),
        lead_out: ms(350),
        playing_time_max: ms(2_300),
        picture: Picture::Chat,
        ..Self::WITHOUT_HOLDS
    };

    /// All runs of the summary, on one clock.
    pub const SUMMARY: Self = Self {
        lead_in: ms(600),
        message_crossing: ms(300),
        wait_max: ms(1_100),
        duplicate_hold: ms(300),
        lead_out: ms(600),
        playing_time_target: ms(7_500),
        playing_time_max: ms(7_500),
        picture: Picture::Table,
        ..Self::WITHOUT_HOLDS
    };

    /// A level of the game in which the player fixes an agent. Its run plays again after each change of a setting.
    pub(crate) const FIX: Self = Self {
        message_crossing: ms(400),
        wait_max: ms(600),
        turning_point_hold: ms(200),
        playing_time_max: ms(3_000),
        ..Self::WITHOUT_HOLDS
    };

    /// A move in a game, up to the next choice.
    pub const MOVE: Self =
        Self { message_crossing: ms(300), wait_max: ms(450), playing_time_max: ms(900), ..Self::WITHOUT_HOLDS };

    /// This pace with more time before anything moves. `playing_time_target` includes the lead-in, so it grows by the
    /// same delay. Otherwise a short run would move faster than before.
    pub(crate) fn delayed_by(self, delay: Duration) -> Self {
        Self { lead_in: self.lead_in + delay, playing_time_target: self.playing_time_target + delay, ..self }
    }
}
