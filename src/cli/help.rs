//! The top-level help page, which groups the subcommands by purpose.

use std::fmt::Write as _;

use clap::{Command, CommandFactory};

use super::examples;

const ABOUT: &str = "See how retries cause duplicates, and test that idempotency keys prevent them";

const DESCRIPTION: &str = "An agent calls a tool, the call times out, the agent retries, and a customer is charged twice. \
Without a command, retryscope opens an interactive walkthrough of that problem and its fix. Without a terminal, it \
prints the summary.";

const GROUPS: [(&str, &[&str]); 5] = [
    ("Learn", &["summary", "run", "cases", "challenge", "quiz", "notes"]),
    ("Test", &["explore", "lab", "probe", "check"]),
    ("Analyse", &["import", "advise", "odds", "study", "key"]),
    ("Author", &["scenario", "lesson", "export", "fields", "schema"]),
    ("Set up", &["completions", "man"]),
];

/// The parser for `T`, with the program's name, description and help layout.
pub(super) fn command<T: CommandFactory>() -> Command {
    let command = T::command();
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
        .max_term_width(110)
}

/// clap has one heading for all subcommands, so the groups are written into the template.
fn template(command: &Command) -> String {
    let header = command.get_styles().get_header();
    let literal = command.get_styles().get_literal();
    let mut text = "{about-with-newline}\n{usage-heading} {usage}\n".to_owned();
    for (heading, names) in GROUPS {
        _ = writeln!(text, "\n{header}{heading}:{header:#}");
        for subcommand in names.iter().filter_map(|name| command.find_subcommand(name)) {
            let about = subcommand.get_about().unwrap_or_default();
            _ = writeln!(text, "  {literal}{:<11}{literal:#}  {about}", subcommand.get_name());
        }
    }
    _ = writeln!(text, "\n{header}Arguments:{header:#}\n{{positionals}}");
    _ = write!(text, "\n{header}Walkthrough options:{header:#}\n{{options}}{{after-help}}");
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::program;

    #[test]
    fn every_subcommand_is_in_exactly_one_group() {
        for subcommand in program::command().get_subcommands() {
            let name = subcommand.get_name();
            assert_eq!(GROUPS.iter().filter(|(_, names)| names.contains(&name)).count(), 1, "{name}");
        }
    }
}
