//! Tests of the TUI without a terminal: they press keys and check the rendered screen.

mod summary;
mod cases;
mod details;
mod panes;
mod reload;
mod why;
mod what_if;
mod compare;
mod challenges;
mod edit;
mod key_hints;
mod lesson;
mod maps;
mod paint;
mod recorded;
mod run_screen;
mod screens;
mod sizes;
mod stories;
mod work;
