//! What a call is for, judged by its name and its arguments.
//!
//! An [open call](super::open_call) fails a check if a later call may have repeated it. That question has the opposite
//! default to the search for writes: `python run.py` is no recognised write, but it is no recognised read either.

/// For a command line, the latest variant among its commands counts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Purpose {
    /// It neither reads nor writes any service, as `sleep 3` and `TodoWrite` do. So it is no lookup.
    #[default]
    Idle,
    /// A recognised read, such as `list_refunds` or `gh issue list`.
    Read,
    /// Anything else, including an edit, a `PUT` and a command that the import does not know.
    MayAct,
}
