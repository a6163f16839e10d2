//! The contexts in which keys are bound.
//!
//! A *context* is a screen or a mode, such as `Run` or `Typing`, or a group of keys that several of them share. For
//! example, the run screen has the keys of `Clock`, `Run` and `Anywhere`.

/// The context of a key press. Its name is a heading above its keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr, strum::VariantArray)]
#[strum(const_into_str)]
pub(crate) enum Context {
    #[strum(serialize = "everywhere")]
    Anywhere,
    #[strum(serialize = "in the lesson")]
    Lesson,
    #[strum(serialize = "on the first page")]
    Opening,
    #[strum(serialize = "at a question")]
    Question,
    #[strum(serialize = "in the list of questions from the audience")]
    PreparedAnswers,
    #[strum(serialize = "on screens with a clock")]
    Clock,
    #[strum(serialize = "on a page or in the summary")]
    Playback,
    #[strum(serialize = "on the run screen")]
    Run,
    #[strum(serialize = "on a recorded run")]
    Recorded,
    #[strum(serialize = "in the lab")]
    Live,
    #[strum(serialize = "in the summary")]
    Summary,
    #[strum(serialize = "in the menu")]
    Menu,
    #[strum(serialize = "in the help")]
    Help,
    #[strum(serialize = "on the Why screen")]
    Why,
    #[strum(serialize = "on the What if screen")]
    WhatIf,
    #[strum(serialize = "in the comparison")]
    Compare,
    #[strum(serialize = "in the list of incidents")]
    Cases,
    #[strum(serialize = "in the run details")]
    Details,
    #[strum(serialize = "on Search and Map")]
    Explore,
    #[strum(serialize = "on the Search tab")]
    Search,
    #[strum(serialize = "on the Map tab")]
    Map,
    #[strum(serialize = "in the editor")]
    Edit,
    #[strum(serialize = "while typing a value")]
    Typing,
    #[strum(serialize = "in the challenge list")]
    Challenges,
    #[strum(serialize = "in a break-it or diagnose challenge")]
    Game,
    #[strum(serialize = "at the end of a game")]
    GameOver,
    #[strum(serialize = "in a fix-it challenge")]
    FixIt,
    #[strum(serialize = "after a successful fix")]
    FixSolved,
    #[strum(serialize = "in the advice questionnaire")]
    Advice,
}

impl Context {
    /// The contexts whose bindings apply here, in display order.
    pub(crate) fn scopes(self) -> impl Iterator<Item = Self> {
        let (before, after) = match self {
            Self::Run | Self::Recorded | Self::WhatIf | Self::Compare => (Some(Self::Clock), None),
            Self::Question | Self::Opening => (None, Some(Self::Lesson)),
            Self::Search | Self::Map => (None, Some(Self::Explore)),
            _ => (None, None),
        };
        // `Playback` binds `+` and `-` to the speed. `Question` is left out, because it binds them to counting hands.
        let plays = matches!(self, Self::Lesson | Self::Opening | Self::Summary);
        let global = (self != Self::Anywhere).then_some(Self::Anywhere);
        [before, Some(self), after, plays.then_some(Self::Playback), global].into_iter().flatten()
    }

    pub(crate) const fn is_lesson(self) -> bool {
        matches!(self, Self::Lesson | Self::Opening | Self::Question)
    }
}
