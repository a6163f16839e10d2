//! The contexts in which keys are bound.

/// The context of a key press. The names and their order are the headings of `docs/keys.md`.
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

impl KeyContext {
    /// The contexts whose bindings apply here, in display order.
    pub(super) fn scopes(self) -> impl Iterator<Item = Self> {
        let (before, after) = match self {
            Self::Run | Self::Observed | Self::WhatIf | Self::Compare => (Some(Self::Clock), None),
            Self::Ask => (None, Some(Self::Lesson)),
            Self::Search | Self::Map | Self::Policies | Self::Odds => (None, Some(Self::Evidence)),
            _ => (None, None),
        };
        let anywhere = Some(Self::Anywhere).filter(|anywhere| self != *anywhere);
        [before, Some(self), after, anywhere].into_iter().flatten()
    }
}
