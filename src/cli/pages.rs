//! Generates shell completions and the man page from the argument parser.

use clap::Command;
use clap_complete::Shell;
use clap_mangen::Man;

use super::program;

pub fn completions(shell: Shell) -> String {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut program::command(), "retryscope", &mut script);
    String::from_utf8(script).expect("completion scripts are text")
}

/// The manual page in roff: the program, then each command with its options.
pub fn man() -> String {
    let mut command = program::command();
    command.build();
    let mut page = to_roff(&command, Man::render).replace(".SH EXTRA\n", ".SH EXAMPLES AND EXIT STATUS\n");
    for sub in command.get_subcommands() {
        // `clap_mangen` refers to pages such as `retryscope-run(1)`, but this one page covers all commands.
        let name = sub.get_name();
        page = page.replace(&format!("retryscope\\-{name}(1)"), &format!("retryscope {name}"));
    }

    // Each command gets one section, so the headings (`.SH`) inside it are removed, or become paragraphs (`.PP`).
    for (name, sub) in runnable_subcommands(&command) {
        let name = name.to_uppercase();
        let options = to_roff(sub, Man::render_options_section).replace(".SH OPTIONS\n", "");
        let examples = to_roff(sub, Man::render_extra_section).replace(".SH EXTRA\n", ".PP\n");
        let about = to_roff(sub, Man::render_description_section).replace(".SH DESCRIPTION\n", "");
        page.extend([".SH \"COMMAND ", &name, "\"\n", &about, &options, &examples]);
    }
    page
}

/// The subcommands at any depth, with their full names, such as `lesson check`.
fn runnable_subcommands(command: &Command) -> Vec<(String, &Command)> {
    let mut all = Vec::new();
    for sub in command.get_subcommands() {
        let name = sub.get_name();
        // `challenge` runs with or without a subcommand, but `lesson` needs one.
        if !sub.is_subcommand_required_set() {
            all.push((name.to_owned(), sub));
        }
        let nested = runnable_subcommands(sub).into_iter();
        all.extend(nested.map(|(child_name, child)| (format!("{name} {child_name}"), child)));
    }
    all
}

fn to_roff(command: &Command, render: fn(&Man, &mut dyn std::io::Write) -> std::io::Result<()>) -> String {
    let mut roff = Vec::new();
    render(&Man::new(command.clone()), &mut roff).expect("writing to a Vec cannot fail");
    String::from_utf8(roff).expect("help is text")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// clap wraps the text after the options, so paragraphs must be single lines and examples must be short.
    #[test]
    fn the_ends_of_the_help_texts_fit_any_terminal() {
        let command = program::command();
        let all = runnable_subcommands(&command).into_iter().map(|(_, leaf)| leaf).chain([&command]);
        for text in all.filter_map(|command| command.get_after_help().map(ToString::to_string)) {
            let lines: Vec<&str> = text.lines().collect();
            let long = lines.iter().find(|line| line.starts_with("  ") && line.len() > 80);
            assert_eq!(long, None, "an example of more than 80 columns");
            let is_text = |line: &str| !line.is_empty() && !line.starts_with("  ");
            let broken = lines.windows(2).find(|pair| pair.iter().all(|line| is_text(line)));
            assert_eq!(broken, None, "a paragraph on two lines");
        }
    }
}
