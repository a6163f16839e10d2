//! Shell commands and process trees.

use std::ffi::OsStr;
use std::io;
use std::os::windows::process::CommandExt as _;
use std::process::{ChildStderr, ChildStdin, ChildStdout, Command, ExitStatus};

use process_wrap::std::{ChildWrapper, CommandWrap, JobObject, KillOnDrop};

/// Does nothing on Windows.
pub const fn lower_thread_priority() {}

/// A command that runs `script` in the system shell.
pub fn shell(script: &str) -> Command {
    let mut command = Command::new("cmd");
    // With /S, cmd removes the outer quotes and leaves the rest as the user typed it.
    command.args(["/D", "/S", "/C"]).raw_arg(format!("\"{script}\""));
    command
}

/// A command for `program`, which is looked up as a shell would: `npx` finds `npx.cmd`.
pub fn command(program: &OsStr) -> Command {
    Command::new(which::which(program).unwrap_or_else(|_| program.into()))
}

/// A child process in its own job object. Dropping it kills the child and all its descendants.
#[derive(Debug)]
pub struct ProcessTree(Box<dyn ChildWrapper>);

impl ProcessTree {
    /// Starts the command.
    pub fn spawn(command: Command) -> io::Result<Self> {
        CommandWrap::from(command).wrap(KillOnDrop).wrap(JobObject).spawn().map(Self)
    }

    /// Takes the child's standard input, if it is piped.
    pub fn take_stdin(&mut self) -> Option<ChildStdin> {
        self.0.stdin().take()
    }

    /// Takes the child's standard output, if it is piped.
    pub fn take_stdout(&mut self) -> Option<ChildStdout> {
        self.0.stdout().take()
    }

    /// Takes the child's standard error, if it is piped.
    pub fn take_stderr(&mut self) -> Option<ChildStderr> {
        self.0.stderr().take()
    }

    /// The exit status of the child itself, if it has exited.
    pub fn exit_status(&mut self) -> Option<ExitStatus> {
        self.0.inner_mut().try_wait().ok().flatten()
    }

    /// Whether the child or any descendant is still running.
    pub fn is_running(&mut self) -> bool {
        matches!(self.0.try_wait(), Ok(None))
    }

    /// Kills all processes in the tree. Windows has no equivalent of `SIGTERM`.
    pub fn terminate(&mut self) {
        _ = self.0.start_kill();
    }
}

impl Drop for ProcessTree {
    fn drop(&mut self) {
        self.terminate();
        _ = self.0.inner_mut().wait();
    }
}

/// Quotes a path for a command that a person pastes into their shell.
///
/// cmd keeps single quotes as a part of the argument. Both cmd and PowerShell remove double quotes, which no path
/// contains.
pub fn quoted(path: &str) -> String {
    format!("\"{path}\"")
}
