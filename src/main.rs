//! The `retryscope` binary. `cli/program.rs` parses the arguments and dispatches.

fn main() -> std::process::ExitCode {
    retryscope::cli::main()
}
