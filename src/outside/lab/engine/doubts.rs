//! The warning for a *doubt*: a reason why the evidence allows more than one verdict.
//!
//! A doubt's usual text tells the user to pass an option, such as `--settle`. If they have already passed it, the
//! warning says what to change instead: "Raise --settle".

use crate::evidence::Doubt;
use crate::lab::config::options::Options;

pub(super) fn doubt_warning(doubt: Doubt, options: &Options) -> String {
    let warning = match doubt {
        Doubt::Unsettled if options.settle.is_some() => {
            "The service accepted a request, but its effect has not been counted. Raise --settle to the longest time \
             that its worker needs."
        }
        Doubt::CountIncomplete if options.settle.is_some() => {
            "The responses report more writes than were counted. Check that --count covers every row; if the service \
             writes in the background, raise --settle."
        }
        Doubt::UncountedWrite if options.match_option.is_passed() => {
            "A write that never changed the count may have been lost or repeated. Widen the count to cover it, or narrow \
             --match to exclude it."
        }
        Doubt::IdenticalTasks if options.key.is_some() => {
            "The total is as expected, but one task may have taken effect twice while another is missing. Change --key \
             to a field that tells the tasks apart, or run one task at a time."
        }
        Doubt::Attribution if options.expect.is_some() => {
            "A counted effect may belong to either of two tasks. Run one task at a time."
        }
        Doubt::Refused if options.expect.is_some() => {
            "The lab refused a write itself, so a task may be missing. Send a request that it can take."
        }
        _ => return doubt.to_string(),
    };
    warning.to_owned()
}
