//! The reverse proxy through the command line.

use super::*;

use crate::support;

/// The client that the table test runs. It makes up to two attempts.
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

#[test]
fn the_fault_table_works_with_an_upstream() {
    let shop = Shop::open();
    let upstream = format!("http://{}/api", shop.address);
    let table = |keyed: bool, more: &[&str]| {
        let mut lab = support::program();
        lab.args(["lab", "--port", "0", "--lost", "reset", "--format", "json", "--upstream", &upstream]).args(more);
        lab.args([
            "--match",
            "POST /orders",
            "--faults",
            "none,lost-ack,late-commit,error-before",
            "--time-scale",
            "0.0001",
        ]);
        lab.arg("--").arg(env::current_exe().expect("this program")).args([
            "--ignored",
            "--exact",
            "lab::proxy::cli::client",
        ]);
        if keyed {
            lab.env("RETRYSCOPE_TEST_KEY", "1");
        }
        shop.orders.lock().expect("no panic").clear();
        let output = lab.stdin(Stdio::null()).output().expect("the lab runs");
        let table: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
        let runs = table["runs"].as_array().cloned().unwrap_or_default();
        let charges: Vec<u64> = runs.iter().filter_map(|run| run["charges"].as_u64()).collect();
        (output.status.code(), charges, String::from_utf8_lossy(&output.stderr).into_owned())
    };
    let (status, made, text) = table(false, &[]);
    assert_eq!((status, made), (Some(1), vec![1, 2, 1, 1]), "{text}");
    let (status, made, text) = table(false, &["--count", "GET /orders", "--pointer", "/data"]);
    assert_eq!((status, made), (Some(1), vec![1, 2, 1, 1]), "{text}");
    // Keys never expire, so later runs get a replay of the order that the first run counted.
    let (status, made, text) = table(true, &["--count", "GET /orders", "--pointer", "/data"]);
    assert_eq!((status, made), (Some(0), vec![1, 1, 1, 1]), "{text}");
    for (more, shown) in
        [(&[][..], "Charges: at least 0 (not known)."), (&["--faults", "none"], "Duplicates: at least 0 of 1")]
    {
        let mut lab = support::program();
        lab.args(["lab", "--port", "0", "--format", "text", "--upstream", &upstream, "--match", "POST /other"]);
        lab.args(more).arg("--").arg(env::current_exe().expect("this program"));
        let text = lab.args(["--ignored", "--exact", "lab::proxy::cli::client"]).stdin(Stdio::null()).output();
        let text = String::from_utf8_lossy(&text.expect("the lab runs").stdout).into_owned();
        assert!(text.contains("Nothing was tested: 1 request passed through"), "{text}");
        assert!(text.contains(shown), "an unmatched request may have written: {text}");
    }
    let (status, _, text) = table(false, &["--count", "GET /nowhere"]);
    assert_eq!(status, Some(2), "{text}");
    assert!(text.contains("GET /nowhere: the service returned 404"), "{text}");
    assert!(!text.contains("1 of 4"), "no client was started: {text}");
    let (status, _, text) = table(false, &["--count", "POST /orders"]);
    assert!(status == Some(2) && text.contains("--count: expected GET and a path"), "{text}");
}

fn run_lab(url: &str, options: &[&str]) -> std::process::Output {
    let mut lab = support::program();
    lab.args(["lab", "--port", "0", "--lost", "reset", "--format", "json", "--upstream", url]).args(options).arg("--");
    lab.arg(env::current_exe().expect("this program")).args(["--ignored", "--exact", "lab::proxy::cli::client"]);
    lab.stdin(Stdio::null()).output().expect("the lab runs")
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
        respond(stream, 201, "", json!({ "id": started.elapsed().as_millis() }).to_string());
    });
    let output = run_lab(&server.url(), &["--scenario", &file.to_string_lossy(), "--time-scale", "0.025"]);
    std::fs::remove_file(file).expect("the file exists");

    assert!(arrivals.try_iter().nth(1) >= Some(Duration::from_secs(2)));
    assert!(String::from_utf8_lossy(&output.stderr).contains("for a delayed request"));
    let result = result_of(&output);
    assert_eq!((output.status.code(), &result["verdict"]), (Some(1), &json!("duplicate")));
    assert!(result["notes"].to_string().contains("shortened the delay to 2 s"), "{result}");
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
