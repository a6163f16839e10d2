//! Decides from a tool's name whether it may be a [runner](crate::import::tool).
//!
//! For example, `bash_session` and `run_code` may be runners, but `execute_trade` and `save_command` are not.

use crate::evidence::access::Access;
use crate::evidence::words;

// A runner's name has a word from one of these three lists.
const SHELL_WORDS: &str = "bash shell sh terminal powershell cmd exec";
const INTERPRETER_WORDS: &str = "python ipython js repl";
const VAGUE_WORDS: &str = "command execute execution run eval evaluate interpreter sandbox ssh process";

/// The words that may follow a vague word, as in `run_code` and `execute_in_pod`.
const SUFFIX_WORDS: &str = "code script cell file snippet commands in on remote local async sync background safe \
    unsafe tool javascript container pod";

pub(super) struct RunnerName {
    words: Vec<String>,
}

impl RunnerName {
    /// `None` if the tool is not named like a runner.
    pub(super) fn parse(tool: &str) -> Option<Self> {
        let name = Self { words: words::split(tool) };
        let suggests_runner = name.suggests_shell() || name.suggests_interpreter() || name.ends_like_runner();
        // Writes such as `save_command` and `create_run` only store their argument.
        if suggests_runner && !Access::name_suggests_write(tool) { Some(name) } else { None }
    }

    pub(super) fn suggests_shell(&self) -> bool {
        words::list_contains_any(SHELL_WORDS, &self.words)
    }

    /// A tool with `exec` in its name may run either a shell line or other code, as `exec_code` does.
    pub(super) fn runs_only_shell(&self) -> bool {
        self.suggests_shell() && !self.has_word("exec")
    }

    pub(super) fn suggests_interpreter(&self) -> bool {
        words::list_contains_any(INTERPRETER_WORDS, &self.words)
    }

    /// A vague word counts only if no unrelated word follows, such as the `trade` in `execute_trade`.
    fn ends_like_runner(&self) -> bool {
        let Some(first_vague) = words::first_listed(VAGUE_WORDS, &self.words) else { return false };
        let ending = &self.words[first_vague..];
        ending.iter().all(|word| words::list_contains(VAGUE_WORDS, word) || words::list_contains(SUFFIX_WORDS, word))
    }

    pub(super) fn has_word(&self, wanted: &str) -> bool {
        self.words.iter().any(|word| word == wanted)
    }
}
