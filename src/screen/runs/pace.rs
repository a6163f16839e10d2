//! How long each part of a run takes to play. A [`Schedule`](super::schedule::Schedule) applies a pace to runs.

use std::time::Duration;

/// Playing times at normal speed. A *hold* is a period in which the clock stands still.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pace {
    /// The hold before anything moves.
    pub(super) lead_in: Duration,
    /// The crossing of a message with the network's usual latency.
    pub(super) message: Duration,
    /// The most that a wait may take. A longer one, such as a timeout of 30 s, is fast-forwarded to fit.
    pub(super) wait: Duration,
    /// The hold at a turning point, such as a timeout, a retry, a report or a person's decision.
    pub(super) turning_point: Duration,
    /// The hold at an effect, or at a repeat that the service recognises.
    pub(super) effect: Duration,
    /// The hold at a duplicate effect.
    pub(super) duplicate: Duration,
    /// The hold for reading the caption of a turning point. Zero if the screen has no captions.
    pub(super) caption: Duration,
    /// The hold just before a request with a key arrives, so that people can compare it with the earlier key. It
    /// applies only directly after a lesson page has waited for the speaker.
    pub(super) comparison: Duration,
    /// The hold at the end.
    pub(super) lead_out: Duration,
    /// The target for a short run. Such a run is slowed down towards this time, but to no less than half its speed.
    pub(super) shortest: Duration,
    /// The limit for a whole run. To fit, a longer run first gets shorter holds, and then moves faster.
    pub(super) longest: Duration,
    pub(super) picture: Picture,
}

/// What moves on the screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Picture {
    /// Arrows. A late message leaves and arrives at normal speed, and only the time between is fast-forwarded.
    Diagram,
    /// Text that is typed, also during holds.
    Chat,
    /// Only counts and the playhead.
    Table,
}

const fn ms(milliseconds: u64) -> Duration {
    Duration::from_millis(milliseconds)
}

impl Pace {
    const WITHOUT_HOLDS: Self = Self {
        lead_in: Duration::ZERO,
        message: ms(600),
        wait: ms(2_000),
        turning_point: Duration::ZERO,
        effect: Duration::ZERO,
        duplicate: Duration::ZERO,
        caption: Duration::ZERO,
        comparison: Duration::ZERO,
        lead_out: Duration::ZERO,
        shortest: Duration::ZERO,
        longest: ms(60_000),
        picture: Picture::Diagram,
    };

    /// The run screen and Compare.
    pub const RUN: Self =
        Self { message: ms(800), wait: ms(2_400), effect: ms(600), caption: ms(1_700), ..Self::WITHOUT_HOLDS };

    /// A lesson page, whose words do not change while it plays.
    pub const PAGE: Self = Self {
        lead_in: ms(700),
        turning_point: ms(700),
        duplicate: ms(700),
        caption: Duration::ZERO,
        comparison: ms(1_000),
        shortest: ms(2_000),
        longest: ms(14_000),
        ..Self::RUN
    };

    /// A page with a chat, such as the talk's opening.
    /// The request is typed during the lead-in, and the reply during the lead-out.
    pub const OPENING: Self = Self {
        lead_in: ms(600),
        message: ms(200),
        wait: ms(550),
        duplicate: ms(100),
        lead_out: ms(350),
        longest: ms(2_300),
        picture: Picture::Chat,
        ..Self::WITHOUT_HOLDS
    };

    /// All runs of the summary, on one clock.
    pub const SUMMARY: Self = Self {
        lead_in: ms(600),
        message: ms(300),
        wait: ms(1_100),
        duplicate: ms(300),
        lead_out: ms(600),
        shortest: ms(7_500),
        longest: ms(7_500),
        picture: Picture::Table,
        ..Self::WITHOUT_HOLDS
    };

    /// The run of a fix, which plays again after each change of a setting.
    pub(crate) const FIX: Self =
        Self { message: ms(400), wait: ms(600), turning_point: ms(200), longest: ms(3_000), ..Self::WITHOUT_HOLDS };

    /// A move in a game, up to the next choice.
    pub const MOVE: Self = Self { message: ms(300), wait: ms(450), longest: ms(900), ..Self::WITHOUT_HOLDS };

    /// This pace with more time before anything moves.
    pub(crate) fn delayed_by(self, delay: Duration) -> Self {
        Self { lead_in: self.lead_in + delay, shortest: self.shortest + delay, ..self }
    }
}
