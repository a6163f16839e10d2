//! The terminal program without a terminal: keys in, pictures out.

mod browse;
mod causes;
mod challenges;
mod edit;
mod lesson;
mod maps;
mod paint;
mod recorded;
mod run_screen;
mod screens;
mod sizes;
mod stories;
mod work;
