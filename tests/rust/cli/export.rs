//! `retryscope export`, and how an output file is written.

use super::{Output, Rejection, capture, file, folder, preset, program, run, stdout_of};
use crate::support::text::assert_contains;

#[test]
fn an_exported_map_fills_its_picture() {
    struct Case {
        size: &'static str,
        columns: usize,
        rows: usize,
    }

    for Case { size, columns, rows } in
        [Case { size: "60x18", columns: 50, rows: 8 }, Case { size: "90x40", columns: 80, rows: 28 }]
    {
        let picture = stdout_of(["export", "--format", "txt", "--screen", "map", "--size", size]);

        let is_of_map = |line: &&str| line.matches(['✓', '×', '‡', '●']).count() == columns;
        assert_eq!(picture.lines().filter(is_of_map).count(), rows, "{picture}");
    }
}

fn export_recorded_run(screen: &str) -> Output {
    let record = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/data/releases/4187fa44/files/record.json");
    run(["export", record, "--format", "txt", "--screen", screen])
}

#[test]
fn export_refuses_a_screen_that_it_cannot_draw() {
    for screen in ["what-if", "search", "map"] {
        let output = export_recorded_run(screen);

        output.assert_rejected();
        assert_contains(&output.stderr, &format!("--screen {screen} cannot be drawn"));
        assert_contains(&output.stderr, "recorded run");
    }
}

#[test]
fn export_draws_the_other_screens_of_a_recorded_run() {
    let run_screen = export_recorded_run("run").stdout;
    for screen in ["big", "summary", "why", "compare", "details", "cases"] {
        let output = export_recorded_run(screen);

        output.assert_status(0);
        assert_ne!(output.stdout, run_screen, "{screen}");
    }
}

#[test]
fn export_rejects_options_that_do_not_apply() {
    for Rejection { args, error } in [
        Rejection {
            args: &["--format", "html", "--at", "3s"],
            error: "found --at with --format html, allowed: with svg, txt, ansi",
        },
        Rejection {
            args: &["--format", "csv", "--size", "80x24"],
            error: "found --size with --format csv, allowed: with svg, txt, ansi, cast",
        },
        Rejection {
            args: &["--format", "txt", "--theme", "dark"],
            error: "found --theme with --format txt, allowed: with svg, ansi, cast",
        },
        Rejection {
            args: &["--format", "otlp", "--matrix"],
            error: "found --matrix with --format otlp, allowed: with html, svg, txt, ansi",
        },
        Rejection {
            args: &["--format", "svg", "--lesson"],
            error: "found --lesson with --format svg, allowed: with html",
        },
        Rejection {
            args: &["--format", "svg", "--size", "20x5"],
            error: "allowed: columns x rows from 44x16 to 400x150, such as 100x30",
        },
        Rejection { args: &["--format", "csv", "--case", "26"], error: "26 is not in 1..=25" },
        Rejection { args: &["--format", "html", "--case", "1", "--matrix"], error: "cannot be used with" },
        Rejection { args: &["--fault", "none"], error: "--format <FORMAT>" },
    ] {
        let output = run(["export"].iter().chain(args));

        output.assert_rejected();
        assert_contains(&output.stderr, error);
    }
}

/// `-` means standard input elsewhere, so it is never meant as a file name.
#[test]
fn a_hyphen_is_rejected_as_an_output_file() {
    let scenario = preset("hyphen", "naive-retry", "lost-ack");
    let lines = file("hyphen", "lines.jsonl", "{\"event\":\"received\",\"at\":0,\"call\":\"a\"}");
    let folder = folder("hyphen");
    for asked in [
        &["export", "--format", "txt", "--out", "-"][..],
        &["export", "--format", "txt", "--force", "--out", "-"],
        &["import", &lines, "--out", "-"],
        &["import", &lines, "--scenario-out", "-"],
        &["advise", &scenario, "--scenario-out", "-"],
        &["explore", &scenario, "--out", "-"],
        &["lab", "--out", "-", "--", "true"],
    ] {
        let output = capture(program().current_dir(&folder).args(asked));

        output.assert_rejected();
        assert_eq!(output.stderr, "error: -: not a valid file name; for a file named -, write ./-\n", "{asked:?}");
        assert!(!folder.join("-").exists(), "{asked:?}");
    }
}

#[cfg(unix)]
mod writing {
    use std::fs::{self, Permissions};
    use std::os::unix::fs::{PermissionsExt as _, symlink};
    use std::path::Path;
    use std::process::Command;

    use crate::cli::{Output, capture, empty_folder, file, run, stdout_of};
    use crate::support::text::assert_contains;
    use crate::support::{self, effort};

    #[test]
    fn an_existing_file_is_kept_without_force() {
        let out = file("export", "mine.mmd", "mine");

        let output = run(["export", "--format", "mermaid", "--out", &out]);

        output.assert_rejected();
        assert_eq!(output.stderr, format!("error: {out}: the file already exists; pass --force to overwrite it\n"));
        assert_eq!(fs::read_to_string(&out).unwrap(), "mine");
    }

    #[test]
    fn force_overwrites_an_existing_file() {
        let out = file("export-force", "mine.mmd", "mine");

        let message = stdout_of(["export", "--format", "mermaid", "--out", &out, "--force"]);

        assert_eq!(message, format!("Written to {out}\n"));
        assert_eq!(fs::read_to_string(&out).unwrap(), stdout_of(["export", "--format", "mermaid"]));
    }

    #[test]
    fn a_new_file_gets_the_mode_that_the_umask_allows() {
        let out = empty_folder("umask").join("new.mmd");
        let script = "umask 027; exec \"$0\" export --format mermaid --out \"$1\"";

        capture(Command::new("sh").args(["-c", script, support::PROGRAM]).arg(&out)).assert_status(0);

        assert_eq!(fs::metadata(out).unwrap().permissions().mode() & 0o777, 0o640);
    }

    #[test]
    fn a_pipe_is_written_in_place() {
        let printed = stdout_of(["export", "--format", "mermaid", "--force", "--out", "/dev/stdout"]);

        assert_contains(&printed, &stdout_of(["export", "--format", "mermaid"]));
    }

    #[test]
    fn a_file_to_which_an_output_is_redirected_is_continued() {
        let export = stdout_of(["export", "--format", "mermaid"]);
        let cases = [("/dev/stdout", "1>>"), ("/dev/stdout", "1>"), ("/dev/stderr", "2>>"), ("/dev/fd/3", "3>>")];
        for (out, redirection) in cases {
            let log = empty_folder("redirected").join("job.log");
            let descriptor = &redirection[..1];
            let script = format!(
                "exec {redirection}\"$1\"; echo earlier >&{descriptor}; \
                \"$0\" export --format mermaid --force --out {out}; echo later >&{descriptor}"
            );

            capture(Command::new("sh").args(["-c", &script, support::PROGRAM]).arg(&log)).assert_status(0);

            let text = fs::read_to_string(&log).unwrap().replace("Written to /dev/stdout\n", "");
            assert_eq!(text, format!("earlier\n{export}later\n"), "{out} {redirection}");
        }
    }

    #[test]
    fn a_command_that_is_killed_leaves_no_empty_file() {
        let folder = empty_folder("killed");
        let service = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}/orders", service.local_addr().unwrap());
        let mut command = support::program();
        command.args(["probe", &url, "--data", "{}", "--out", ".", "--scenario-out", "mine.json"]);
        let mut probe = command.current_dir(&folder).stderr(std::process::Stdio::null()).spawn().unwrap();

        let _unanswered_request = service.accept().unwrap();
        probe.kill().unwrap();
        probe.wait().unwrap();

        assert_eq!(fs::read_dir(&folder).unwrap().count(), 0);
    }

    #[test]
    fn a_dangling_symlink_is_followed() {
        let folder = empty_folder("dangling-link");
        let link = folder.join("link.mmd");
        symlink("new.mmd", &link).unwrap();

        stdout_of(["export", "--format", "mermaid", "--force", "--out", link.to_str().unwrap()]);

        assert_eq!(fs::read_to_string(folder.join("new.mmd")).unwrap(), stdout_of(["export", "--format", "mermaid"]));
    }

    /// A format whose output is larger than one block.
    fn large_format() -> &'static str {
        if effort::is_thorough() { "html" } else { "svg" }
    }

    /// Limits files to one block, so that the write fails partway.
    fn export_with_size_limit(out: &Path) -> Output {
        let format = large_format();
        let script = format!("ulimit -f 1; exec \"$0\" export --format {format} --force --out \"$1\"");
        capture(Command::new("sh").args(["-c", &script, support::PROGRAM]).arg(out))
    }

    #[test]
    fn a_failed_write_leaves_no_file() {
        let folder = empty_folder("failed-write");

        let output = export_with_size_limit(&folder.join("page.html"));

        output.assert_rejected();
        assert_contains(&output.stderr, "it cannot be written: File too large");
        assert_eq!(fs::read_dir(folder).unwrap().count(), 0);
    }

    #[test]
    fn the_old_file_survives_a_failed_overwrite_through_a_symlink() {
        let folder = empty_folder("failed-overwrite");
        let mine = file("failed-overwrite", "mine.html", "mine");
        let link = folder.join("page.html");
        symlink("mine.html", &link).unwrap();

        let output = export_with_size_limit(&link);

        output.assert_rejected();
        assert_contains(&output.stderr, "it cannot be written: File too large");
        assert_eq!(fs::read_to_string(mine).unwrap(), "mine");
        assert!(link.is_symlink());
        assert_eq!(fs::read_dir(folder).unwrap().count(), 2, "nothing else is left there");
    }

    #[test]
    fn an_overwrite_keeps_the_symlink_and_the_permissions() {
        let format = large_format();
        let folder = empty_folder("overwrite");
        let mine = file("overwrite", "mine.html", "mine");
        fs::set_permissions(&mine, Permissions::from_mode(0o600)).unwrap();
        let link = folder.join("page.html");
        symlink("mine.html", &link).unwrap();

        stdout_of(["export", "--format", format, "--force", "--out", link.to_str().unwrap()]);

        assert_contains(&fs::read_to_string(&mine).unwrap(), &format!("<{format}"));
        assert_eq!(fs::metadata(&mine).unwrap().permissions().mode() & 0o777, 0o600);
        assert!(link.is_symlink());
        assert_eq!(fs::read_dir(folder).unwrap().count(), 2, "nothing else is left there");
    }
}
