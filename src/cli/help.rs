//! The help layout: subcommands grouped by purpose, and one line per option in `-h`.

use std::fmt::Write as _;

use clap::builder::{PossibleValue, StyledStr};
use clap::{Arg, Command, CommandFactory};

use super::examples;

const ABOUT: &str = "See how retries cause duplicates, and test that idempotency keys prevent them";

const DESCRIPTION: &str = "An agent calls a tool, the call times out, the agent retries, and a customer is charged twice. \
Without a command, retryscope opens an interactive walkthrough of that problem and its fix. Without a terminal, it \
prints the summary.";

const COLUMNS_MAX: usize = 110;

/// The most characters of description and possible values that fit on an option's line in `-h`.
const SHORT_HELP_MAX: usize = 32;

/// Each heading with the subcommands below it.
const GROUPS: [(&str, &[&str]); 6] = [
    ("Learn", &["summary", "run", "cases", "challenge", "quiz", "notes"]),
    ("Test", &["explore", "lab", "probe", "check"]),
    ("Fix", &["guard", "starter"]),
    ("Analyse", &["import", "advise", "odds", "study", "key"]),
    ("Author", &["scenario", "lesson", "export", "fields", "schema"]),
    ("Set up", &["completions", "man"]),
];

/// The parser for `T`, with the program's name, description and help layout.
pub(super) fn command<T: CommandFactory>() -> Command {
    let command = with_short_help(T::command());
    let template = template(&command);
    command
        .name("retryscope")
        .version(clap::crate_version!())
        .about(ABOUT)
        .long_about(format!("{ABOUT}.\n\n{DESCRIPTION}"))
        .after_help(examples::PROGRAM)
        .help_template(template)
        .args_conflicts_with_subcommands(true)
        .disable_help_subcommand(true)
        .max_term_width(COLUMNS_MAX)
}

fn with_short_help(command: Command) -> Command {
    command.mut_args(move_values_to_long_help).mut_subcommands(with_short_help)
}

/// Moves a long list of possible values from `-h` to `--help`.
fn move_values_to_long_help(arg: Arg) -> Arg {
    let values = arg.get_possible_values();
    if !arg.get_action().takes_values() || values.is_empty() {
        return arg;
    }

    let names = values.iter().map(PossibleValue::get_name).collect::<Vec<_>>().join(", ");
    let description = arg.get_help().map_or_default(ToString::to_string);
    if description.len() + names.len() <= SHORT_HELP_MAX {
        return arg;
    }

    let mut text = arg.get_long_help().map_or(description, ToString::to_string);
    text.push_str("\n\nPossible values:");
    if values.iter().any(|value| value.get_help().is_none()) {
        _ = write!(text, " {names}");
    }
    for value in &values {
        if let Some(help) = value.get_help() {
            _ = write!(text, "\n- {}: {help}", value.get_name());
        }
    }
    arg.hide_possible_values(true).long_help(text)
}

/// clap has one heading for all subcommands, so the groups are written into the template.
fn template(command: &Command) -> String {
    // `{style}` switches the style of a heading on, and `{style:#}` switches it off.
    // The other placeholders, such as `{usage}`, are filled in later by clap.
    let style = command.get_styles().get_header();
    let mut text = "{about-with-newline}\n{usage-heading} {usage}\n".to_owned();
    let list = subcommand_list(command);
    for (unstyled, styled) in list.to_string().lines().zip(list.ansi().to_string().lines()) {
        // A group's heading goes above the line of its first subcommand, such as "Learn:" above `summary`.
        if let Some((heading, _)) = GROUPS.iter().find(|(_, names)| unstyled.starts_with(&format!("  {} ", names[0]))) {
            _ = writeln!(text, "\n{style}{heading}:{style:#}");
        }
        _ = writeln!(text, "{styled}");
    }
    _ = writeln!(text, "\n{style}Arguments:{style:#}\n{{positionals}}");
    _ = write!(text, "\n{style}Walkthrough options:{style:#}\n{{options}}{{after-help}}");
    text
}

/// The subcommands in the order of [`GROUPS`], aligned and wrapped by clap.
fn subcommand_list(command: &Command) -> StyledStr {
    let names = GROUPS.iter().flat_map(|(_, names)| *names);
    let entries = names.filter_map(|name| {
        let about = command.find_subcommand(name)?.get_about()?;
        Some(Command::new(name).about(about.clone()))
    });
    Command::new("retryscope")
        .subcommands(entries)
        .disable_help_subcommand(true)
        .max_term_width(COLUMNS_MAX)
        .help_template("{subcommands}")
        .render_help()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::program;

    #[test]
    fn short_help_has_one_line_per_option() {
        for subcommand in program::command().get_subcommands() {
            let help = subcommand.clone().term_width(100).after_help(None).render_help().to_string();
            let continuation = help.lines().find(|line| line.starts_with(&" ".repeat(10)));
            assert_eq!(continuation, None, "{}", subcommand.get_name());
        }
    }

    #[test]
    fn every_subcommand_is_in_exactly_one_group() {
        for subcommand in program::command().get_subcommands() {
            let name = subcommand.get_name();
            assert_eq!(GROUPS.iter().filter(|(_, names)| names.contains(&name)).count(), 1, "{name}");
        }
    }
}
