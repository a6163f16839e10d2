//! The key bar at the bottom of the screen has hints such as `space play`. If they do not all fit, ranks decide.
//!
//! A key's rank is a judgement of how much its screen needs it. The lowest hints are dropped first:
//!
//! | Rank, from the highest | Keys |
//! |---|---|
//! | `Exit` | The ways out, such as Esc |
//! | `Core` | The screen's main controls |
//! | `Important` | Notable shortcuts |
//! | `Menu` | The menu's key, on a run or a lesson page |
//! | `Screen` | The screen's other keys |
//! | `Extra` | Keys that many screens share |
//!
//! Three contexts show a single run: `Run` is simulated, `Recorded` comes from a file, and `Live` from the lab.

use crate::app::App;
use crate::frame::key_bar::HintRank;
use crate::keys::{Action, Binding, Context};

pub(super) fn rank(app: &App, context: Context, binding: &Binding) -> HintRank {
    // The title page is for starting the talk or picking a run, so stepping its clock is a minor use.
    if matches!(binding.action, Action::StepClock(_)) && app.is_on_title_page_with_run() {
        return HintRank::Screen;
    }

    match (binding.action, context) {
        // The ways out include unlocking the keyboard, and returning from a run to the lesson.
        (Action::Help | Action::Quit | Action::Close | Action::LockKeyboard, _) | (Action::Lesson, Context::Run) => {
            HintRank::Exit
        }
        (action, _) if is_core(action, context) => HintRank::Core,
        (Action::Why, Context::Run | Context::Recorded)
        | (Action::Summary, Context::Lesson)
        | (Action::StepClock(_), Context::Lesson | Context::Question) => HintRank::Important,
        // These screens have more shortcuts than fit, and the menu leads to the screens whose hints were dropped.
        (Action::Menu, Context::Run | Context::Recorded | Context::Lesson | Context::Question) => HintRank::Menu,
        _ if is_key_of_screen(binding, context) => HintRank::Screen,
        _ => HintRank::Extra,
    }
}

/// Whether the key counts as one of the screen's own. A key that many screens share usually does not.
fn is_key_of_screen(binding: &Binding, context: Context) -> bool {
    // The menu is the way to the other screens, so every screen needs it.
    if binding.action == Action::Menu {
        return true;
    }
    // On "What if", the user steps the clock to see where a changed run differs.
    if context == Context::WhatIf && matches!(binding.action, Action::StepClock(_)) {
        return true;
    }
    // The keys for the clock, such as "play", belong to the screens for watching a run.
    if binding.is_clock_key() {
        return matches!(context, Context::Run | Context::Live);
    }

    let is_global_key = binding.contexts == [Context::Anywhere];
    !is_global_key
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
