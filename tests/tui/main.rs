//! Tests of the TUI without a terminal: they press keys and check the rendered screen.

mod advice;
mod cases;
mod caveats;
mod challenges;
mod code;
mod compare;
mod details;
mod edit;
mod explore;
mod findings;
#[path = "../core/generators.rs"]
mod generators;
mod keys;
mod ladder;
mod lesson;
mod nouns;
mod paint;
mod recorded;
mod reload;
mod run_screen;
mod screens;
mod sizes;
mod stage;
mod stories;
mod summary;
mod verdicts;
mod vocabulary;
mod what_if;
mod why;
mod work;
