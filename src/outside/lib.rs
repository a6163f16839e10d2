//! What meets the world outside: the lab that real clients call, the traces of what really happened, and what is said of a
//! run in text, JSON and Markdown.

pub mod evidence;
pub mod import;
pub mod lab;
pub mod probe;
pub mod report;

use retryscope_core::{advise, model, search, sim, trace};
