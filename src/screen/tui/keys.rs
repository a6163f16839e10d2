//! Key bindings. One table drives the dispatch, the footer and the help.

mod action;
mod context;
mod layouts;
mod table;

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

pub use crate::tui::deprecated::keys::{Place, elsewhere};
pub use action::{Action, Direction};
pub use context::KeyContext;
pub(in crate::tui) use layouts::latin;
pub(super) use table::{CODE_HELP, CODE_KEYS};
pub use table::{RULES, TABLE};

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
    use crate::tui::choice::StepDirection;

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
