//! Shell commands, process trees and thread priority.

use std::ffi::OsStr;
use std::io;
use std::os::unix::process::CommandExt as _;
use std::process::{ChildStderr, ChildStdin, ChildStdout, Command, ExitStatus};
use std::thread;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process_group, test_kill_process_group};

/// How long to wait for killed descendants. A zombie that is never reaped stays in the group forever.
const KILL_TIMEOUT: Duration = Duration::from_millis(100);

/// Lowers the calling thread's priority on Linux. Elsewhere it does nothing, because `nice` would affect every thread.
pub fn lower_thread_priority() {
    if cfg!(target_os = "linux") {
        _ = rustix::process::nice(5);
    }
}

/// A command that runs `script` in the system shell.
pub fn shell(script: &str) -> Command {
    let mut command = Command::new("sh");
    command.arg("-c").arg(script);
    command
}

/// A command for `program`, which is looked up as a shell would.
pub fn command(program: &OsStr) -> Command {
    Command::new(program)
}

/// A child process in its own process group. Dropping it kills the child and all its descendants.
#[derive(Debug)]
pub struct ProcessTree(std::process::Child);

impl ProcessTree {
    /// Starts the command.
    pub fn spawn(mut command: Command) -> io::Result<Self> {
        command.process_group(0).spawn().map(Self)
    }

    /// Takes the child's standard input, if it is piped.
    pub fn take_stdin(&mut self) -> Option<ChildStdin> {
        self.0.stdin.take()
    }

    /// Takes the child's standard output, if it is piped.
    pub fn take_stdout(&mut self) -> Option<ChildStdout> {
        self.0.stdout.take()
    }

    /// Takes the child's standard error, if it is piped.
    pub fn take_stderr(&mut self) -> Option<ChildStderr> {
        self.0.stderr.take()
    }

    /// The exit status of the child itself, if it has exited.
    pub fn exit_status(&mut self) -> Option<ExitStatus> {
        self.0.try_wait().ok().flatten()
    }

    /// Whether the child or any descendant is still running.
    pub fn is_running(&mut self) -> bool {
        self.exit_status().is_none() || test_kill_process_group(Pid::from_child(&self.0)).is_ok()
    }

    /// Asks all processes in the tree to exit.
    pub fn terminate(&mut self) {
        _ = kill_process_group(Pid::from_child(&self.0), Signal::TERM);
    }
}

impl Drop for ProcessTree {
    fn drop(&mut self) {
        _ = kill_process_group(Pid::from_child(&self.0), Signal::KILL);
        _ = self.0.wait();
        let killed = Instant::now();
        while self.is_running() && killed.elapsed() < KILL_TIMEOUT {
            thread::sleep(Duration::from_millis(1));
        }
    }
}

/// Quotes an argument for a command that a person pastes into their shell.
pub fn quoted(argument: &str) -> String {
    // Prefer double quotes, which also work in the shells of Windows. The characters below stay special inside double
    // quotes, so they need single quotes.
    if argument.contains(['"', '$', '`', '\\', '!']) {
        format!("'{}'", argument.replace('\'', r"'\''"))
    } else {
        format!("\"{argument}\"")
    }
}

#[cfg(test)]
mod tests {
    use super::quoted;

    #[test]
    fn a_shell_reads_a_quoted_argument_as_it_was() {
        assert_eq!(quoted("/Ann Lee/o'k.db"), "\"/Ann Lee/o'k.db\"", "cmd understands only double quotes");
        for argument in ["a b", "it's", "$HOME", "a\"b`c`", r"C:\Users\Ann", "*;&!"] {
            let script = format!("printf %s {}", quoted(argument));
            let output = std::process::Command::new("sh").args(["-c", &script]).output().unwrap();
            assert_eq!(output.stdout, argument.as_bytes());
        }
    }
}
