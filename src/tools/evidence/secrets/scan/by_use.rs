//! Finds the secrets that have no telling name, but whose use shows what they are.
//!
//! | Use | Example |
//! |---|---|
//! | The second argument of a login | `smtp.login('ann', 'abc')` |
//! | A variable that stands in the place of a secret | `T=abc; curl -H "Authorization: Bearer $T"` |
//! | The same in code | `k = 'abc'; headers = {'Authorization': 'Bearer ' + k}` |
//! | The input of `sudo -S` | `echo abc \| sudo -S make` |

use std::sync::LazyLock;

use regex::Regex;

use super::values::{leading_quotation, leading_value, take_until};
use super::{QUOTES, offset, until_token_limit};
use crate::evidence::words;

/// Functions that take a user's name and then a password, without punctuation.
const LOGIN_FUNCTIONS: &str =
    "login signin authenticate basicauth httpbasicauth httpdigestauth setbasicauth simplebinds";
/// How far before a variable the other names of its assignment are looked for.
const NAMES_BYTES_MAX: usize = 200;

/// The text from the second argument on, if `word` is a function such as `smtp.login`.
pub(super) fn password_argument<'a>(word: &str, after: &'a str) -> Option<&'a str> {
    let arguments = until_token_limit(after).strip_prefix('(')?;
    if !words::list_contains(LOGIN_FUNCTIONS, &words::split(word.rsplit('.').next()?).concat()) {
        return None;
    }

    let user_end = leading_quotation(arguments.trim_start()).map_or(0, |user| offset(arguments, user) + user.len());
    let comma = user_end + arguments[user_end..].find([',', ';', '\n'])?;
    let is_call_closed =
        arguments[user_end..comma].matches(')').count() > arguments[user_end..comma].matches('(').count();
    if is_call_closed {
        return None;
    }
    Some(after["(".len() + comma..].strip_prefix(',')?.trim_start())
}

/// The `p` in `smtp.login('ann', p)`.
pub(super) fn password_variable<'a>(word: &str, after: &'a str) -> Option<&'a str> {
    let argument = password_argument(word, after)?;
    let name = leading_name(argument);
    argument[name.len()..].starts_with([')', ',']).then_some(name)
}

/// The `key` in `'Bearer ' + key`, `'Bearer %s' % key`, `'Bearer {}'.format(key)` and `'X-Api-Key': key`. `value` is the
/// slice of `text` that stands in the place of a secret.
pub(super) fn variable_in_code<'a>(text: &'a str, value: &'a str) -> Option<&'a str> {
    let (before, from_value) = text.split_at(offset(text, value));
    let name = if before.trim_end_matches(' ').strip_suffix(':').is_some_and(|name| name.ends_with(QUOTES)) {
        leading_name(value)
    } else {
        let after =
            from_value[value.len()..].trim_start_matches('}').trim_start_matches(QUOTES).trim_start_matches(' ');
        let operand = ["+", "%", ".format("].iter().find_map(|operator| after.strip_prefix(operator))?;
        leading_name(operand.trim_start_matches([' ', '(']))
    };
    (!name.is_empty()).then_some(name)
}

/// The names in `$T`, `ann:${P}` and Python's `f'Bearer {key}'`.
pub(super) fn variables_in(value: &str) -> impl Iterator<Item = &str> {
    value.split(['$', '{']).skip(1).map(leading_name).filter(|name| !name.is_empty())
}

/// The names and values in `T=VALUE`, `t = 'VALUE'`, `t: str = 'VALUE'` or `s, t = 'ONE', 'TWO'`. `name` is the last name
/// before the operator, as a slice of `text`. A command that fetches the value is no secret.
pub(super) fn assignments<'a>(text: &'a str, name: &'a str) -> Vec<(&'a str, &'a str)> {
    static OPERATOR: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"(?-u)^(?:: \w{1,20}(?: \| None)?)? :?= ").expect("a valid pattern"));
    static EARLIER_NAMES: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"(?-u)(?:\\n)?((?:\w+, )+)$").expect("a valid pattern"));

    let (before, from_name) = text.split_at(offset(text, name));
    let after = &from_name[name.len()..];
    if let Some(value) = after.strip_prefix('=') {
        let is_command = value.trim_start_matches('"').starts_with("$(");
        return if is_command { Vec::new() } else { leading_value(value).map_or_default(|value| vec![(name, value)]) };
    }
    let Some(first) = OPERATOR.find(after).and_then(|operator| leading_quotation(&after[operator.end()..])) else {
        return Vec::new();
    };

    let near = &before[before.ceil_char_boundary(before.len().saturating_sub(NAMES_BYTES_MAX))..];
    let earlier = EARLIER_NAMES.captures(near).and_then(|names| names.get(1)).map_or("", |names| names.as_str());
    let names: Vec<&str> = earlier.split_terminator(", ").chain([name]).collect();
    let next_value = |value: &&'a str| {
        let rest = &text[offset(text, value) + value.len()..];
        leading_quotation(rest.trim_start_matches('\\').strip_prefix(QUOTES)?.strip_prefix(", ")?)
    };
    let values: Vec<&str> = std::iter::successors(Some(first), next_value).take(names.len()).collect();
    // The earlier names may also be arguments without a value.
    names[names.len() - values.len()..].iter().copied().zip(values).collect()
}

/// The password that `echo` or `printf` pipes to `sudo -S`, or that follows its `<<<`. `word` is a slice of `text`.
pub(super) fn sudo_password<'a>(text: &'a str, word: &'a str) -> Option<&'a str> {
    const COMMAND_BYTES_MAX: usize = 512;
    let (before, from_word) = text.split_at(offset(text, word));
    let after = &from_word[word.len()..];
    if matches!(word, "echo" | "printf") {
        let mut arguments = after.strip_prefix(' ')?.trim_start();
        // Skip an option of `echo`, or a format of `printf`.
        if ["-n ", "-e ", "'%s", "\"%s", "%s"].iter().any(|start| arguments.starts_with(start)) {
            arguments = until_token_limit(arguments).split_once(' ').map(|(first, _)| &arguments[first.len() + 1..])?;
        }
        let near = until_token_limit(arguments);
        let value = leading_value(near)?;
        let is_quoted = offset(near, value) > 0;
        let password = if is_quoted { value } else { take_until(value, |letter| letter == '|') };
        let rest = &near[offset(near, password) + password.len()..];
        let (between, next_command) = rest.split_once('|')?;
        return (!between.contains([';', '&', '\n']) && is_sudo_with_input(next_command)).then_some(password);
    }

    // A word directly after `<<<` starts the password, perhaps inside a quote.
    let unquoted = before.strip_suffix('$').unwrap_or(before);
    let unquoted = unquoted.strip_suffix(QUOTES).unwrap_or(unquoted);
    let command = unquoted.trim_end_matches(' ').strip_suffix("<<<")?;
    let near = &command[command.ceil_char_boundary(command.len().saturating_sub(COMMAND_BYTES_MAX))..];
    let is_sudo = is_sudo_with_input(&near[near.rfind("sudo")?..]);
    if is_sudo { leading_value(&text[unquoted.len()..]) } else { None }
}

/// Whether a command starts like `sudo -S` or `sudo -k -u app --stdin`.
fn is_sudo_with_input(command: &str) -> bool {
    const OPTION_WORDS_MAX: usize = 6;
    let mut words = command.split_whitespace();
    let reads_input = |word: &str| word == "--stdin" || (word.starts_with('-') && word.contains('S'));
    let is_sudo = words.next().is_some_and(|program| program.ends_with("sudo"));

    // The options end at the program, as in `sudo curl -sS`.
    let mut may_be_value = false;
    let mut options = words.take(OPTION_WORDS_MAX).take_while(|word| {
        let is_option = word.starts_with('-') || may_be_value;
        may_be_value = matches!(*word, "-u" | "-g" | "-p");
        is_option
    });
    is_sudo && options.any(reads_input)
}

fn leading_name(text: &str) -> &str {
    take_until(text, |letter| !letter.is_ascii_alphanumeric() && letter != '_')
}
