//! The released [`KeyContext`] enum, as an adapter to `keys::Context`.
//!
//! The program itself uses the *internal* enum.

use crate::app::App;
use crate::keys::Context;

/// The screen or mode in which a key is pressed, which decides what the key does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr, strum::VariantArray)]
#[strum(const_into_str)]
pub enum KeyContext {
    #[strum(serialize = "in the lesson")]
    Lesson,
    #[strum(serialize = "at a question")]
    Ask,
    #[strum(serialize = "on screens with a clock")]
    Clock,
    #[strum(serialize = "on the run screen")]
    Run,
    #[strum(serialize = "on a recorded run")]
    Observed,
    #[strum(serialize = "in the lab")]
    Live,
    #[strum(serialize = "why?")]
    Why,
    #[strum(serialize = "what if?")]
    WhatIf,
    #[strum(serialize = "in the comparison")]
    Compare,
    #[strum(serialize = "in the summary")]
    Summary,
    #[strum(serialize = "in the cases")]
    Cases,
    #[strum(serialize = "in the run details")]
    Details,
    #[strum(serialize = "on all evidence tabs")]
    Evidence,
    #[strum(serialize = "on the search tab")]
    Search,
    #[strum(serialize = "on the map")]
    Map,
    #[strum(serialize = "on the policy map")]
    Policies,
    #[strum(serialize = "on the odds tab")]
    Odds,
    #[strum(serialize = "in the editor")]
    Edit,
    #[strum(serialize = "while typing a value")]
    Typing,
    #[strum(serialize = "in the challenge list")]
    Challenges,
    #[strum(serialize = "on a challenge's timeline")]
    Ladder,
    #[strum(serialize = "in the advice questionnaire")]
    Advice,
    #[strum(serialize = "everywhere")]
    Anywhere,
}

/// Generates the conversions in both directions from pairs of a released and an internal variant.
macro_rules! conversions {
    ($($released:ident = $internal:ident),* $(,)?) => {
        impl KeyContext {
            pub(super) const fn to_internal(self) -> Context {
                match self {
                    $(Self::$released => Context::$internal,)*
                    // These tabs of the Search and Map screen were removed. They get the keys that all its tabs
                    // share.
                    Self::Policies | Self::Odds => Context::SearchAndMap,
                }
            }

            pub(super) const fn from_internal(context: Context) -> Option<Self> {
                match context {
                    $(Context::$internal => Some(Self::$released),)*
                    _ => None,
                }
            }
        }
    };
}

conversions! {
    Lesson = Lesson, Ask = Question, Clock = Clock, Run = Run, Observed = Recorded, Live = Live, Why = Why,
    WhatIf = WhatIf, Compare = Compare, Summary = Summary, Cases = Incidents, Details = Details,
    Evidence = SearchAndMap, Search = Search, Map = Map, Edit = Edit, Typing = Typing, Challenges = Challenges,
    Ladder = Game, Advice = Advice, Anywhere = Anywhere,
}

impl App {
    /// The context of the next key press. A screen that has no counterpart in [`KeyContext`] counts as `Anywhere`.
    pub fn key_context(&self) -> KeyContext {
        match self.active_key_context() {
            // The summary is also a page of the lesson.
            Context::Summary if self.lesson().is_some() => KeyContext::Lesson,
            // The newer screens of a challenge count as the nearest released context.
            Context::GameOver => KeyContext::Ladder,
            Context::FixIt | Context::FixSolved => KeyContext::Edit,
            context => KeyContext::from_internal(context).unwrap_or(KeyContext::Anywhere),
        }
    }
}
