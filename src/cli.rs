//! The command line: `subcommand` lists the commands, and each larger one has a module with its options.
//!
//! The small ones share `commands`. `progress` draws a progress bar, and `challenge_progress` saves solved levels.

pub mod advise;
pub mod challenge;
mod challenge_progress;
pub mod commands;
mod deprecated;
mod examples;
mod explore;
pub mod export;
mod guard;
mod help;
pub mod import;
pub mod input;
pub mod interrupt;
pub mod lab;
mod lab_screen;
mod lesson;
mod odds;
pub mod output;
mod output_file;
pub mod pages;
mod parse;
mod presets;
mod probe;
mod program;
pub mod progress;
mod quick_save;
pub mod quiz;
mod quiz_results;
pub mod room;
pub mod screen;
mod starter;
mod subcommand;
mod summary;
mod terminal;
pub mod values;

pub use deprecated::evidence;
#[expect(deprecated, reason = "keeps the released paths")]
pub use deprecated::parser::{Cli, Command, LessonCommand, ScenarioCommand, Screen};
pub use program::main;
