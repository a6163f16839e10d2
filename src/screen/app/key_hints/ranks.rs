//! The key bar at the bottom of the screen has hints such as `space play`. If they do not all fit, ranks decide.
//!
//! From highest to lowest, the ranks are `Exit`, `Core`, `Important`, `Menu`, `Screen` and `Extra`. The lowest hints
//! are dropped first. A key's rank is a judgement of how much its screen needs it.

use crate::app::App;
use crate::frame::key_bar::HintRank;
use crate::keys::{Action, Binding, Context};

pub(super) fn rank(app: &App, context: Context, binding: &Binding) -> HintRank {
    match (binding.action, context) {
        // The ways out. They include unlocking the keyboard, and returning from a run to the lesson.
        (Action::Help | Action::Quit | Action::Close | Action::LockKeyboard, _) | (Action::Lesson, Context::Run) => {
            HintRank::Exit
        }
        // Stepping ranks lower on the title page than on the lesson's other pages.
        (Action::StepClock(_), _) if app.is_on_title_page_with_run() => HintRank::Screen,
        (Action::Why, Context::Run | Context::Recorded)
        | (Action::Summary, Context::Lesson)
        | (Action::StepClock(_), Context::Lesson | Context::Question) => HintRank::Important,
        (action, _) if is_core(action, context) => HintRank::Core,
        (Action::Menu, Context::Run | Context::Recorded | Context::Lesson | Context::Question) => HintRank::Menu,
        (Action::Menu, _) | (Action::StepClock(_), Context::WhatIf) => HintRank::Screen,
        _ => {
            // A key that many screens share matters less than the screen's own keys.
            let is_global_key = binding.contexts == [Context::Anywhere];
            // The key table lists `Clock` first for the keys that move the clock.
            let is_clock_key = matches!(binding.contexts, [Context::Clock, ..]);
            let is_watching_run = matches!(context, Context::Run | Context::Live);
            if is_global_key || (is_clock_key && !is_watching_run) { HintRank::Extra } else { HintRank::Screen }
        }
    }
}

/// Whether the action is one of the screen's main controls.
const fn is_core(action: Action, context: Context) -> bool {
    use Action::{
        Chapter, Check, Code, Compare, Hint, Move, Nth, Open, PageBack, PageForward, Play, Replay, StepClock, Summary,
        Tab, WhatIf,
    };

    match context {
        Context::Run => matches!(action, StepClock(_) | Play | WhatIf | Compare | Summary),
        Context::Recorded | Context::Compare => matches!(action, StepClock(_) | Play),
        Context::WhatIf => matches!(action, Move(_) | Open | Tab(_)),
        Context::Lesson => {
            matches!(action, PageForward | PageBack | Nth(_) | Play | Replay | Chapter(_) | Code | WhatIf)
        }
        Context::Question => matches!(action, PageForward | PageBack | Nth(_)),
        Context::Summary => matches!(action, Move(_) | Open | PageBack | Chapter(_) | WhatIf),
        Context::FixIt => matches!(action, Move(_) | Open),
        Context::Game | Context::GameOver => matches!(action, Hint | Check),
        Context::Edit => matches!(action, Check),
        _ => false,
    }
}
