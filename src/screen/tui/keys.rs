//! Key bindings. One table drives the dispatch, the footer and the help.

mod layouts;
mod table;

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use super::ControlFlow;
use super::choice::{StepDirection, clamped_step};
pub use crate::tui::deprecated::keys::{Place, elsewhere};
pub(in crate::tui) use layouts::latin;
pub(super) use table::{CODE_HELP, CODE_KEYS};
pub use table::{RULES, TABLE};

/// The number of list rows that a page key moves.
const PAGE: usize = 5;

/// The meaning of a key. [`TABLE`] describes its effect on each screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    Tick(StepDirection),
    Event(StepDirection),
    Start,
    End,
    Play,
    Speed(StepDirection),
    /// Selects a strategy, answer, row or tab by its index.
    Nth(usize),
    Fault(StepDirection),
    /// Shows or hides future events.
    Future,
    Summary,
    Theme,
    Blank,
    Help,
    Close,
    Move(Direction),
    Open,
    Contract(StepDirection),
    ContractOwn,
    EveryStrategy,
    EveryFault,
    Cases,
    Details,
    Why,
    WhatIf,
    Compare,
    Lesson,
    Lock,
    PageForward,
    PageBack,
    /// Moves between lesson chapters or editor sections.
    Chapter(StepDirection),
    FirstPage,
    Hand(StepDirection),
    Room,
    Join,
    Count,
    Notes,
    Big,
    Kiosk,
    Evidence,
    Tab(StepDirection),
    /// Changes the search's limit on calls.
    Calls(StepDirection),
    /// Changes the search's limit on faults.
    Faults(StepDirection),
    /// Changes the map's x-axis parameter.
    Across(StepDirection),
    /// Changes the map's y-axis parameter.
    Upward(StepDirection),
    Grain,
    /// Shows or hides the duplicate risk below the timeline.
    Odds,
    Export,
    Edit,
    Remove,
    Undo,
    Redo,
    Challenges,
    Advise,
    Hint,
    Judge,
    Fresh,
    Quit,
    Interrupt,
    Suspend,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    Left,
    Right,
    Up,
    Down,
}

impl Direction {
    /// Right and down are forward.
    pub const fn way(self) -> StepDirection {
        match self {
            Self::Right | Self::Down => StepDirection::Forward,
            Self::Left | Self::Up => StepDirection::Back,
        }
    }

    /// The neighbouring cell in a table, stopping at the edges.
    pub fn step(self, (column, row): (usize, usize), (columns, rows): (usize, usize)) -> (usize, usize) {
        match self {
            Self::Left | Self::Right => (clamped_step(column, columns, self.way()), row),
            Self::Up | Self::Down => (column, clamped_step(row, rows, self.way())),
        }
    }
}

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
    fn scopes(self) -> impl Iterator<Item = Self> {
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

#[derive(Clone, Copy, Debug)]
pub struct Binding {
    /// The contexts in which it applies. Hints name the first.
    pub places: &'static [KeyContext],
    /// Space-separated key names on a Latin layout. The footer shows the first. `1-9` is any digit, for
    /// [`Action::Nth`].
    pub keys: &'static str,
    pub action: Action,
    /// The help text. Empty for an alias of an earlier row.
    pub help: &'static str,
    /// The label, if the key appears in the footer.
    pub footer: Option<&'static str>,
}

impl Action {
    pub const fn control_flow(self) -> ControlFlow {
        match self {
            Self::Quit => ControlFlow::Quit(0),
            // The shell's convention: 128 + SIGINT.
            Self::Interrupt => ControlFlow::Quit(130),
            Self::Suspend => ControlFlow::Suspend,
            _ => ControlFlow::Continue,
        }
    }

    /// Whether it works while the lesson is locked against accidental key presses.
    pub const fn works_while_locked(self) -> bool {
        matches!(
            self,
            Self::PageForward
                | Self::Tick(_)
                | Self::PageBack
                | Self::Chapter(_)
                | Self::Nth(_)
                | Self::Move(_)
                | Self::Room
                | Self::Count
                | Self::Hand(_)
                | Self::Join
                | Self::Blank
                | Self::Big
                | Self::Theme
                | Self::Lock
                | Self::Interrupt
        )
    }

    /// Whether it is one of the basic controls, which the footer and the help list first.
    pub(super) const fn is_core_at(self, context: KeyContext) -> bool {
        match context {
            KeyContext::Run => {
                matches!(self, Self::Tick(_) | Self::Play | Self::Nth(_) | Self::Fault(_) | Self::Summary)
            }
            KeyContext::Observed => matches!(self, Self::Tick(_) | Self::Play),
            KeyContext::Lesson => matches!(self, Self::PageForward | Self::PageBack | Self::Tick(_)),
            KeyContext::Ask => matches!(self, Self::PageForward | Self::PageBack | Self::Nth(_)),
            _ => false,
        }
    }

    /// Moves the selection in a list of length `all`. Returns whether the action is a movement.
    pub fn move_selection(self, index: &mut usize, len: usize) -> bool {
        let last = len.saturating_sub(1);
        *index = match self {
            Self::Move(direction @ (Direction::Up | Direction::Down)) => clamped_step(*index, len, direction.way()),
            Self::Move(Direction::Left) => index.saturating_sub(PAGE),
            Self::Move(Direction::Right) => last.min(*index + PAGE),
            Self::Nth(n) => last.min(n),
            Self::Start => 0,
            Self::End => last,
            _ => return false,
        };
        true
    }
}

/// The bindings that apply in a context, in display order.
pub fn at(context: KeyContext) -> impl Iterator<Item = &'static Binding> {
    context.scopes().flat_map(|context| TABLE.iter().filter(move |binding| binding.places.contains(&context)))
}

pub fn action(context: KeyContext, event: &KeyEvent) -> Option<Action> {
    let action = binding(context, event)?.action;
    Some(match (action, event.code) {
        (Action::Nth(_), KeyCode::Char(digit)) => Action::Nth(digit.to_digit(10).map_or(0, |n| n as usize - 1)),
        _ => action,
    })
}

fn binding(context: KeyContext, event: &KeyEvent) -> Option<&'static Binding> {
    let name = name(event)?;
    let is_digit = matches!(name.as_bytes(), [b'1'..=b'9']);
    // Case matters only if both cases are bound.
    let alike = if is_digit { "1-9".to_owned() } else { name.to_lowercase() };
    named(context, &name).or_else(|| named(context, &alike))
}

/// A key's name in the table, if it can have one.
fn name(event: &KeyEvent) -> Option<String> {
    let is_held = |with| event.modifiers.intersects(with);
    let name = match event.code {
        _ if is_held(KeyModifiers::ALT | KeyModifiers::SUPER | KeyModifiers::META) => return None,
        KeyCode::Char(typed) if is_held(KeyModifiers::CONTROL) => {
            &format!("Ctrl-{}", latin(typed).to_ascii_uppercase())
        }
        _ if is_held(KeyModifiers::CONTROL) => return None,
        KeyCode::Char(' ') => "space",
        KeyCode::Char(typed) => &latin(typed).to_string(),
        KeyCode::F(n) => &format!("F{n}"),
        KeyCode::Left => "←",
        KeyCode::Right => "→",
        KeyCode::Up => "↑",
        KeyCode::Down => "↓",
        KeyCode::Home => "Home",
        KeyCode::End => "End",
        KeyCode::PageUp => "PgUp",
        KeyCode::PageDown => "PgDn",
        KeyCode::Enter => "Enter",
        KeyCode::Esc => "Esc",
        KeyCode::Tab => "Tab",
        KeyCode::BackTab => "Shift-Tab",
        KeyCode::Delete => "Del",
        KeyCode::Backspace => "Backspace",
        _ => return None,
    };
    Some(name.to_owned())
}

/// A key's display name.
pub fn label(key: &'static str, ascii: bool) -> &'static str {
    match key {
        "←" if ascii => "<-",
        "→" if ascii => "->",
        "↑" if ascii => "Up",
        "↓" if ascii => "Down",
        _ => key,
    }
}

/// A hint for an unbound key, naming the screen on which it does work.
pub fn unbound_key_hint(context: KeyContext, event: &KeyEvent) -> Option<String> {
    let KeyCode::Char(_) = event.code else { return None };
    let known = |other: &KeyContext| {
        let action = binding(*other, event)?.action;
        at(*other).find(|binding| !binding.help.is_empty() && binding.action == action)
    };
    let candidates = [
        KeyContext::Ask,
        KeyContext::Run,
        KeyContext::Lesson,
        KeyContext::Summary,
        KeyContext::Cases,
        KeyContext::Compare,
        KeyContext::Edit,
    ];
    let does = match candidates.iter().filter(|other| **other != context).find_map(known) {
        _ if CODE_KEYS.split(' ').any(|key| Some(key) == name(event).as_deref()) => {
            format!("on a simulated run: {CODE_HELP}")
        }
        Some(found) => format!("{}: {}", found.places[0].into_str(), found.help),
        None => "press ? for help".to_owned(),
    };
    Some(format!("{} does nothing here; {does}", name(event)?))
}

/// The binding of a key, given by its name in the table.
pub(super) fn named(context: KeyContext, name: &str) -> Option<&'static Binding> {
    at(context).find(|binding| binding.keys.split(' ').any(|key| key == name))
}

/// Whether the key toggles the Code pane. The lowercase letter does too, if it is otherwise unbound.
pub(super) fn is_code_key(context: KeyContext, event: &KeyEvent) -> bool {
    let Some(name) = name(event) else { return false };
    named(context, &name).is_none() && CODE_KEYS.split(' ').any(|key| key.eq_ignore_ascii_case(&name))
}

/// Like [`label`], but names both directions of the tick keys.
pub(super) fn footer_label(key: &'static str, action: Action, ascii: bool) -> &'static str {
    match (key, action) {
        ("→", Action::Tick(_)) if !ascii => "←→",
        (">", Action::Tick(_)) => "<>",
        _ => label(key, ascii),
    }
}

/// A shorter footer label for narrow terminals.
pub(super) fn abbreviated(label: &str) -> &str {
    match label {
        "←→" => "→",
        "space" => "spc",
        _ => label,
    }
}

#[cfg(test)]
mod tests {
    use strum::VariantArray as _;

    use super::*;

    #[test]
    fn modifiers_other_than_shift_change_the_key() {
        let meant = |c, modifiers| action(KeyContext::Run, &KeyEvent::new(KeyCode::Char(c), modifiers));
        for modifiers in [KeyModifiers::CONTROL, KeyModifiers::ALT, KeyModifiers::SUPER] {
            assert_eq!(meant('q', modifiers), None, "{modifiers}");
        }
        assert_eq!(meant('c', KeyModifiers::CONTROL), Some(Action::Interrupt));
        assert_eq!(meant('Q', KeyModifiers::SHIFT), Some(Action::Quit));
        assert_eq!(meant('F', KeyModifiers::SHIFT), Some(Action::Fault(StepDirection::Back)));
    }

    #[test]
    fn no_key_means_two_things_on_one_screen() {
        for context in KeyContext::VARIANTS {
            let keys: Vec<&str> = at(*context).flat_map(|binding| binding.keys.split(' ')).collect();
            for (n, key) in keys.iter().enumerate() {
                assert!(!keys[..n].contains(key), "{key:?} is bound twice on {context:?}");
            }
        }
    }

    /// Checks the conventions in [`RULES`].
    #[test]
    fn a_key_means_one_thing_on_every_screen() {
        use Direction::{Down, Right};
        use StepDirection::Forward;
        for binding in TABLE {
            let goes_on = matches!(
                binding.action,
                Action::Tick(Forward)
                    | Action::Event(Forward)
                    | Action::PageForward
                    | Action::Chapter(Forward)
                    | Action::Tab(Forward)
                    | Action::Move(Down | Right)
            );
            let is_refused = binding.places == [KeyContext::Observed] && binding.action == Action::WhatIf;
            for key in binding.keys.split(' ') {
                let holds = match key {
                    "→" | "PgDn" => goes_on,
                    "space" => goes_on || binding.action == Action::Play,
                    "Enter" => matches!(binding.action, Action::Open | Action::PageForward),
                    "Esc" => binding.action == Action::Close,
                    "1-9" => binding.action == Action::Nth(0) || is_refused,
                    key => !matches!(key.as_bytes(), [b'1'..=b'9']),
                };
                assert!(holds, "{key} is {:?} {}", binding.action, binding.places[0].into_str());
            }
        }
    }

    #[test]
    fn help_texts_fit_in_half_of_80_columns() {
        let long: Vec<&str> = TABLE
            .iter()
            .map(|binding| binding.help)
            .chain(RULES.iter().map(|(_, meaning)| *meaning))
            .filter(|help| help.len() > 28)
            .collect();
        assert!(long.is_empty(), "{long:?}");
    }

    #[test]
    fn every_action_is_reachable_without_latin_letters() {
        for binding in TABLE {
            let is_letter = |key: &str| matches!(key.as_bytes(), [key] if key.is_ascii_alphabetic());
            assert!(binding.keys.split(' ').any(|key| !is_letter(key)), "{:?}", binding.keys);
        }
    }
}
