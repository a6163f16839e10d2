//! MCP tools, over Streamable HTTP and over standard input and output.

use crate::probe::run::{
    COUNT, NO_DEADLINES, in_parallel, probe, probe_command, program, quick_cases, skip_slow, skip_slowest,
};
use crate::probe::service::{Quirk, Service};
use crate::support;
use crate::support::effort::sampled;

const TOOL: &[&str] = &["--tool=order", "--count-tool=count", r#"--data={"item":"book"}"#];
const OTHER_DATA: &[&str] = &[r#"--other-data={"item":"lamp"}"#];

#[test]
fn a_correct_tool_passes_with_its_declared_key() {
    in_parallel(quick_cases(1, [Quirk::McpSessions, Quirk::McpStateless]), |transport| {
        let service = Service::new(&[transport, Quirk::RequiresKey]);
        let run = probe(&service, &[TOOL, OTHER_DATA, skip_slowest()]);
        assert_eq!((run.code, &*run.with_status("warn")), (0, ""), "{transport:?}\n{}", run.summary());
        assert_eq!(run.json()["effects"], service.rows.lock().len());
    });
}

#[test]
fn marked_arguments_are_repeated_in_headers() {
    let run =
        probe(&Service::new(&[Quirk::McpStateless, Quirk::ChecksMcpHeaders]), &[TOOL, OTHER_DATA, &[&skip_slow("")]]);
    assert_eq!(run.code, 0, "{run:?}");
}

#[test]
fn a_defective_tool_fails_its_check() {
    let cases = [
        (Quirk::IgnoresKey, "replay"),
        (Quirk::IgnoresBody, "changed-body"),
        (Quirk::KeyedBySession, "volatile-headers"),
    ];
    in_parallel(sampled(cases, 3), |(quirk, id)| {
        let run =
            probe(&Service::new(&[Quirk::McpSessions, quirk]), &[TOOL, OTHER_DATA, &["--skip=history,disconnect"]]);
        assert_eq!(run.check(id)["status"], "fail", "{quirk:?}\n{}", run.summary());
    });
}

#[test]
fn an_error_that_is_replayed_without_is_error_fails() {
    let stores_errors = [Quirk::McpSessions, Quirk::StoresErrors, Quirk::ErrorWithoutSign];
    let after_error = |quirks: &[Quirk]| {
        let options = [r#"--failing-data={"item":"boom"}"#, &skip_slow("")];
        probe(&Service::new(quirks), &[TOOL, &options]).check("after-error").clone()
    };

    let with_flag = after_error(&stores_errors);
    let without_flag = after_error(&[&stores_errors[..], &[Quirk::LosesStatus]].concat());

    assert_ne!(with_flag["status"], "fail", "{with_flag}");
    assert_eq!(without_flag["defect"], "lost-write", "{without_flag}");
    assert_eq!(without_flag["summary"], "the retry got the text of the error, but without the status isError");
}

#[test]
fn a_tool_call_can_be_given_as_a_plain_body() {
    let call = |name: &str, item: &str| {
        let params = format!(r#"{{"name":"{name}","arguments":{{"item":"{item}","idempotencyKey":"x"}}}}"#);
        format!(r#"{{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{params}}}"#)
    };
    let [data, other, count] =
        [call("order", "book"), call("order", "lamp"), format!("POST /mcp {}", call("count", ""))];
    let options =
        ["-d", &data, "--other-data", &other, "--count", &count, "--pointer=/result/structuredContent/result"];
    let run = probe(&Service::new(&[Quirk::McpStateless, Quirk::RequiresKey]), &[&options, skip_slowest()]);
    assert_eq!((run.code, &*run.with_status("warn")), (0, ""), "{}", run.summary());
}

#[test]
fn a_stdio_server_is_started_and_probed() {
    in_parallel(quick_cases(1, [("keyed", 0), ("github-create-issue", 1)]), |(contract, code)| {
        let tool =
            ["probe", "--tool=create_charge", "--count-tool=list_charges", "--pointer=/charges", "--format=json"];
        let data = ["-d", "{\n\"customer\": \"acme\",\n\"amountCents\": 4900\n}", "--skip=history"];
        let server = ["--", support::PROGRAM, "lab", "--mcp-stdio", "--fault=none", "--contract", contract];
        let run =
            program(&[&tool[..], &data, NO_DEADLINES, skip_slowest(), &server].concat(), env!("CARGO_TARGET_TMPDIR"));
        assert_eq!((run.code, &*run.with_status("unknown")), (code, ""), "{}", run.summary());
        assert_eq!(run.json()["evidence"], "count");
    });
}

#[test]
fn bad_input_exits_2_before_any_call() {
    let service = Service::start(&[Quirk::McpSessions]);
    let cases: [(&[&str], &str); 6] = [
        (&["--tool=odrer"], "the server has: order, count"),
        (&["--tool=order", "--data=item=book"], "JSON object"),
        (&["--tool=order", "--count-tool=count [1]"], "--count-tool"),
        (&["--tool=order", "--count-tool=missing"], "cannot count"),
        (&["--count-tool=count"], "--tool"),
        (&["--tool=order", "--", "server"], "URL: cannot be used"),
    ];
    for (args, message) in cases {
        let run = probe_command(&service, &[&["--format", "text"], args]);
        assert!(run.code == 2 && run.stderr.contains(message), "{run:?}");
    }
    assert_eq!(*service.writes_received.lock(), 0);
    let stdio = |options: &[&str], server: &[&str]| {
        program(&[&["probe", "--tool=a"], NO_DEADLINES, options, &["--"], server].concat(), ".")
    };
    assert!(stdio(COUNT, &["server"]).stderr.contains("--count: cannot be used"));
    assert!(stdio(&[], &["no-such-server-program"]).stderr.contains("cannot be started"));
    assert!(stdio(&[], &[support::PROGRAM, "--version"]).stderr.contains("initialize failed"));
}
