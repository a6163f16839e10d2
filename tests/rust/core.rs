//! Runs, searches, files and outputs: everything that needs neither a terminal nor a network.

mod advise;
mod boundaries;
mod challenges;
mod clients;
mod deprecated;
mod effects;
mod evidence;
mod export;
mod json;
mod lesson;
mod lesson_file;
mod live;
mod odds;
mod pinned;
mod properties;
mod quiz;
mod records;
mod safety;
mod scenarios;
mod schema;
mod search;
mod search_deprecated;
mod sentences;
mod traces;
mod values;
