//! Hints for a failed run of the lab, on how to test a client with several writes.
//!
//! The usual way is to list `none`, so that the lab starts the client again for each write. The other way is a
//! *separate run*: the user repeats the command for each write, and selects that write with `--match`.

use super::context::AdviceContext;
use super::{Fix, paragraph};
use crate::lab::engine::SeparateRun;

const OWN_DATA: &str = "Make the client send the same writes in each run, with data of its own: include the value of \
    RETRYSCOPE_RUN in the operation ID, clear the client's stored state, or fill its queue when it starts.";
const TEXT_PLACEHOLDER: &str = "TEXT";

impl AdviceContext<'_> {
    /// For a write that only a fault-free run would have made the lab test.
    pub(super) fn list_none_fix(&self) -> Fix {
        let listed = &self.options.listed_faults;
        // A scenario's own fault has no name that `--faults` takes.
        let faults = if listed.is_empty() { "lost-ack".to_owned() } else { listed.join(",") };
        let removal = match self.options.single_run_options.join(" and ") {
            options if options.is_empty() => options,
            options => format!(", and leave out {options}"),
        };
        let list_none = format!(
            "Use --faults \"none,{faults}\"{removal}. The lab then starts the client again for each write, so each run \
             needs data of its own."
        );
        if self.separate_runs.is_empty() {
            return Fix::Other(list_none);
        }

        let has_keyless_write = self.separate_runs.iter().any(|run| !run.has_key);
        let send_once = if has_keyless_write && self.is_counted && !self.options.at_most_once {
            "Add --at-most-once for a write that the client never resends."
        } else {
            ""
        };
        let steps = [&list_none, "If the client cannot be run twice, test each write in a separate run.", send_once];
        self.separate_runs_fix(&steps, "--match and --expect", |_| "")
    }

    /// For a client that did not send a write as it had in an earlier run.
    pub(super) fn same_writes_fix(&self) -> Fix {
        if self.has_one_kind_of_write {
            return Fix::other(&[OWN_DATA, "If it cannot, list only one fault in --faults, without none."]);
        }
        if !self.has_fault_free_run || self.separate_runs.is_empty() {
            return Fix::other(&[OWN_DATA]);
        }
        let separately = "If it cannot, list only one fault in --faults, without none, and test each write that it \
            always sends in a separate run.";
        self.separate_runs_fix(&[OWN_DATA, separately], "--match and --expect", |_| "")
    }

    /// For a client that has writes with keys, and sends another write only once.
    pub(super) fn send_once_fix(&self) -> Fix {
        let steps = [
            "If the API of that write has keys, pin one and retry. Otherwise send it once, report unknown if it fails, \
             and test each write in a separate run.",
        ];
        let option = |run: &SeparateRun| if run.has_key { "" } else { " --at-most-once" };
        self.separate_runs_fix(&steps, "--match, --expect and --at-most-once", option)
    }

    fn separate_runs_fix(
        &self,
        steps: &[&str],
        replaced_options: &str,
        further_option: impl Fn(&SeparateRun) -> &'static str,
    ) -> Fix {
        let command = |run: &SeparateRun| {
            let pattern = if run.needs_text {
                format!("{} {TEXT_PLACEHOLDER}", run.route.method_and_path())
            } else {
                run.route.pattern(self.options)
            };
            format!("--match \"{pattern}\" --expect {}{}", run.effects, further_option(run))
        };
        let placeholder = if self.separate_runs.iter().any(|run| run.needs_text) {
            format!("Replace {TEXT_PLACEHOLDER} with text that only the body of that write has.")
        } else {
            String::new()
        };
        let lead = format!("Each line has the options of one run, which replace {replaced_options}:");
        Fix::Commands(
            paragraph(&[&paragraph(steps), &placeholder, &lead]),
            self.separate_runs.iter().map(command).collect(),
        )
    }
}
