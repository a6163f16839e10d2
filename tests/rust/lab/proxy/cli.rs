//! The reverse proxy through the command line.

use std::io::{BufRead as _, BufReader};
use std::process::Command;

use super::*;

use crate::support;

/// The client that these tests run. It makes up to two attempts.
#[test]
#[ignore = "the client that another test starts"]
fn client() {
    let Ok(address) = env::var("RETRYSCOPE_URL") else { return };
    let key = env::var_os("RETRYSCOPE_TEST_KEY").map_or("", |_| "idempotency-key: order-7\r\n");
    let address = address.trim_start_matches("http://").to_owned();
    let pays = || {
        let mut stream = TcpStream::connect(&address).expect("a connection");
        stream.set_read_timeout(Some(PATIENCE)).expect("a timeout");
        stream.write_all(&request("POST", "/orders", key, ORDER)).expect("the request is sent");
        let mut response = String::new();
        stream.read_to_string(&mut response).is_ok() && response.starts_with("HTTP/1.1 201")
    };
    assert!(pays() || pays(), "out of attempts");
}

const COUNT_ORDERS: [&str; 4] = ["--count", "GET /orders", "--pointer", "/data"];

/// The lab in front of `url`, with [`client`] as its client.
fn lab_command(url: &str, options: &[&str]) -> Command {
    let mut lab = support::program();
    lab.args(["lab", "--port", "0", "--upstream", url]).args(options).arg("--");
    lab.arg(env::current_exe().expect("this program")).args(["--ignored", "--exact", "lab::proxy::cli::client"]);
    lab.stdin(Stdio::null());
    lab
}

fn new_shop_url() -> String {
    format!("http://{}/api", Shop::open().address)
}

/// The result of `--faults` against a new shop.
struct FaultTable {
    status: Option<i32>,
    charges_by_fault: Value,
    stderr: String,
}

impl FaultTable {
    fn without_key(options: &[&str]) -> Self {
        Self::run(&mut Self::command(options))
    }

    fn with_key(options: &[&str]) -> Self {
        Self::run(Self::command(options).env("RETRYSCOPE_TEST_KEY", "1"))
    }

    fn command(options: &[&str]) -> Command {
        let faults = ["--faults=none,lost-ack,late-commit,error-before", "--time-scale=0.0001", "--lost=reset"];
        lab_command(&new_shop_url(), &[&faults, options, &["--match=POST /orders", "--format=json"]].concat())
    }

    fn run(lab: &mut Command) -> Self {
        let output = lab.output().expect("the lab runs");
        let table: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
        let runs = table["runs"].as_array().into_iter().flatten();
        Self {
            status: output.status.code(),
            charges_by_fault: runs
                .map(|run| (run["fault"].as_str().expect("a name"), run["charges"].clone()))
                .collect(),
            stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
        }
    }
}

#[test]
fn the_fault_table_finds_a_duplicate_with_or_without_a_count() {
    for count in [&[][..], &COUNT_ORDERS] {
        let table = FaultTable::without_key(count);

        assert_eq!(table.status, Some(1), "{}", table.stderr);
        assert_eq!(table.charges_by_fault, json!({ "none": 1, "lost-ack": 2, "late-commit": 1, "error-before": 1 }));
    }
}

#[test]
fn the_fault_table_passes_a_client_with_a_key() {
    let table = FaultTable::with_key(&COUNT_ORDERS);

    assert_eq!(table.status, Some(0), "{}", table.stderr);
    // Keys never expire, so later runs get a replay of the order that the first run counted.
    assert_eq!(table.charges_by_fault, json!({ "none": 1, "lost-ack": 1, "late-commit": 1, "error-before": 1 }));
}

#[test]
fn a_request_outside_the_match_is_untested_and_may_have_written() {
    let url = new_shop_url();
    for (faults, lower_bound) in
        [(&[][..], "Charges: at least 0 (not known)."), (&["--faults", "none"], "Duplicates: at least 0 of 1")]
    {
        let options = [&["--format", "text", "--match", "POST /other"], faults].concat();

        let output = lab_command(&url, &options).output().expect("the lab runs");

        let text = String::from_utf8_lossy(&output.stdout);
        assert!(text.contains("Nothing was tested: 1 request passed through"), "{text}");
        assert!(text.contains(lower_bound), "{text}");
    }
}

#[test]
fn a_failing_count_stops_the_table_before_any_client_starts() {
    let FaultTable { status, stderr, .. } = FaultTable::without_key(&["--count", "GET /nowhere"]);

    assert_eq!(status, Some(2), "{stderr}");
    assert!(stderr.contains("GET /nowhere: the service returned 404"), "{stderr}");
    assert!(!stderr.contains("1 of 4"), "{stderr}");
}

#[test]
fn a_count_that_would_write_is_refused() {
    let FaultTable { status, stderr, .. } = FaultTable::without_key(&["--count", "POST /orders"]);

    assert_eq!(status, Some(2), "{stderr}");
    assert!(stderr.contains("--count: expected GET and a path"), "{stderr}");
}

fn run_lab(url: &str, options: &[&str]) -> std::process::Output {
    lab_command(url, &[&["--lost", "reset", "--format", "json"], options].concat()).output().expect("the lab runs")
}

fn result_of(output: &std::process::Output) -> Value {
    let last_line = String::from_utf8_lossy(&output.stdout).lines().last().unwrap_or_default().to_owned();
    serde_json::from_str::<Value>(&last_line).expect("JSON")["result"].take()
}

#[test]
fn a_scenarios_delayed_copy_arrives_in_real_time() {
    let file = env::temp_dir().join(format!("retryscope-delay-{}.json", std::process::id()));
    let scenario = r#"{"strategy": "naive-retry", "fault": [{"call": 1, "request": {"copies": 2, "apart": "80s"}}]}"#;
    std::fs::write(&file, scenario).expect("a file");
    let (sender, arrivals) = std::sync::mpsc::channel();
    let started = Instant::now();
    let server = serve(move |_, stream| {
        _ = sender.send(started.elapsed());
        respond(stream, 201, "", json!({ "id": started.elapsed().as_micros() }).to_string());
    });
    let output = run_lab(&server.url(), &["--scenario", &file.to_string_lossy(), "--time-scale", "0.025"]);
    std::fs::remove_file(file).expect("the file exists");

    assert!(arrivals.try_iter().nth(1) >= Some(Duration::from_secs(2)));
    let result = result_of(&output);
    assert_eq!((output.status.code(), &result["verdict"]), (Some(1), &json!("duplicate")));
    assert!(result["notes"].to_string().contains("shortened the delay to 2 s"), "{result}");
}

#[test]
fn the_lab_says_that_it_waits_for_a_delayed_copy() {
    let mut lab = lab_command(&new_shop_url(), &["--fault", "redelivery", "--time-scale", "100", "--format", "json"]);
    let mut lab = lab.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().expect("the lab runs");

    let mut lines = BufReader::new(lab.stderr.take().expect("a pipe")).lines().map_while(Result::ok);
    let has_said_so = lines.any(|line| line.contains("for a delayed request"));

    lab.kill().and_then(|()| lab.wait()).expect("the lab ends");
    assert!(has_said_so);
}

#[cfg(unix)]
#[test]
fn a_command_can_count_the_effects() {
    let path = env::temp_dir().join(format!("retryscope-rows-{}", std::process::id()));
    let rows = std::fs::File::create(&path).expect("a file");
    let server = serve(move |_, stream| {
        writeln!(&rows, "row").expect("a row is written");
        respond(stream, 201, "", "{}");
    });
    let command = format!("wc -l < '{}'", path.display());
    for (fault, charges, status) in [("none", 1, 0), ("lost-ack", 2, 1)] {
        let output = run_lab(&server.url(), &["--fault", fault, "--count-command", &command]);
        let result = result_of(&output);
        assert_eq!((&result["charges"], output.status.code()), (&json!(charges), Some(status)));
        assert_eq!(result["evidence"]["effects"], "observed");
    }
    for (options, message) in [
        (["--count-command", "echo no such table >&2; exit 3"], "no such table"),
        (["--count-command", "echo many"], "expected a number"),
        (["--ca-cert", &path.to_string_lossy()], "no valid certificate"),
    ] {
        let output = run_lab(&server.url(), &options);
        assert_eq!(output.status.code(), Some(2));
        assert!(String::from_utf8_lossy(&output.stderr).contains(message), "{output:?}");
    }
    assert_eq!(std::fs::read_to_string(&path).expect("the rows").lines().count(), 3, "no client ran after an error");
    std::fs::remove_file(path).expect("the file exists");
}
