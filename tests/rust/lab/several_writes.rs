//! Clients that write more than once: which writes get the fault, and when an untested one fails the run.

mod advice;
mod causes;
mod client;
mod each_write;
mod generated;
mod shop;
mod without_none;

use std::{env, fs};

use serde_json::{Value, json};
use tempfile::NamedTempFile;

use self::client::{AfterFailure, Key, Protocol, SCRIPT, Script, Step, Token};
use self::shop::Shop;
use crate::lab::progress::Progress;
use crate::support::{self, effort};

const ORDER: Step = Step::new("POST /orders");
const PAYMENT: Step = Step::new("POST /payments");
const CREDIT: Step = Step::new("PATCH /credits/7");
const UPLOAD: Step = Step::new("PUT /files/7");
/// Its API has no keys, so it is sent only once.
const SMS: Step = Step::new("POST /sms").keyless().or(AfterFailure::Stop);
const LOGIN: Step = Step::new("POST /login").keyless();
const SEARCH: Step = Step::new("POST /search").keyless();
/// It gets 202, and has no effect.
const LOG: Step = Step::new("POST /logs").keyless();
/// It only sets a value, and has the fields of an order.
const UPDATE: Step = Step::new("PATCH /profile").keyless().with_field("orders");

const WITH_NONE: [&str; 2] = ["--faults", "none,lost-ack"];
const WITHOUT_NONE: [&str; 2] = ["--fault", "lost-ack"];

/// What the client talks to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Service {
    /// The shop behind the proxy, with a count.
    Shop,
    McpShop,
    PaymentMock,
    McpMock,
    AnyPathMock,
}

/// A `lab` command with its client.
#[derive(Clone, Debug)]
struct Test<'a> {
    service: Service,
    options: Vec<String>,
    /// The steps of each start of the client. Any further start repeats the last.
    runs: Vec<Vec<Step<'a>>>,
}

impl<'a> Test<'a> {
    fn new(options: &[&str], steps: &[Step<'a>]) -> Self {
        Self::varying(options, &[steps])
    }

    fn varying(options: &[&str], runs: &[&[Step<'a>]]) -> Self {
        let runs = runs.iter().map(|steps| steps.to_vec()).collect();
        Self { service: Service::Shop, options: Vec::new(), runs }.with(options)
    }

    fn on(self, service: Service) -> Self {
        Self { service, ..self }
    }

    fn with(mut self, options: &[impl AsRef<str>]) -> Self {
        self.options.extend(options.iter().map(|option| option.as_ref().to_owned()));
        self
    }

    fn run(&self) -> Report {
        self.run_against(&Shop::open())
    }

    /// Unless the test has `--expect`, it expects the writes of its first run.
    fn run_against(&self, shop: &Shop) -> Report {
        let mut lab = support::program();
        lab.args(["lab", "--port=0", "--lost=reset", "--time-scale=0.0001"]).args(&self.options);
        let has_option = |name: &str| self.options.iter().any(|option| option == name);
        if !has_option("--format") {
            lab.arg("--format=json");
        }
        if !has_option("--expect") {
            let writes = self.runs[0].iter().filter(|step| Shop::is_counted(step.route)).count();
            lab.arg(format!("--expect={writes}"));
        }
        match self.service {
            Service::Shop | Service::McpShop => {
                lab.args(["--upstream", &shop.url(), "--count=GET /count", "--settle=1ms"]);
            }
            Service::AnyPathMock => _ = lab.arg("--any-path"),
            Service::PaymentMock | Service::McpMock => {}
        }

        let protocol = match self.service {
            Service::Shop | Service::AnyPathMock => Protocol::Http,
            Service::McpShop => Protocol::Mcp,
            Service::PaymentMock => Protocol::Charge,
            Service::McpMock => Protocol::McpCharge,
        };
        let starts = NamedTempFile::new().expect("a file");
        let script = Script { protocol, runs: self.runs.clone(), starts: starts.path().to_owned() };
        lab.arg("--").arg(env::current_exe().expect("this program"));
        lab.args(["--ignored", "--exact", "lab::several_writes::client::run"]).env(SCRIPT, json!(script).to_string());
        let progress = Progress::of(&mut lab);
        let output = lab.output().expect("the lab runs");

        let text = String::from_utf8(output.stdout).expect("UTF-8");
        let documents = serde_json::Deserializer::from_str(&text).into_iter::<Value>().map_while(Result::ok);
        let last = documents.last().unwrap_or_default();
        let step_count = self.runs.iter().map(Vec::len).max().expect("a run");
        let runs = shop.runs(step_count);
        Report {
            status: output.status.code().expect("no signal"),
            results: last["runs"].as_array().cloned().unwrap_or_else(|| vec![last["result"].clone()]),
            text,
            progress: progress.text(),
            starts: fs::read(starts.path()).expect("the file").len(),
            deliveries: runs.iter().map(|steps| steps.iter().map(|step| step.deliveries).collect()).collect(),
            effects: runs.iter().map(|steps| steps.iter().map(|step| step.effects).collect()).collect(),
        }
    }
}

/// What a `lab` command has printed, and what the shop has recorded meanwhile.
struct Report {
    status: i32,
    /// The entries of the JSON.
    results: Vec<Value>,
    text: String,
    progress: String,
    /// How often the lab has started the client.
    starts: usize,
    /// For each run, how often each step reached the shop.
    deliveries: Vec<Vec<usize>>,
    effects: Vec<Vec<usize>>,
}

impl Report {
    const fn has_passed(&self) -> bool {
        self.status == 0
    }

    /// The entry of the last fault.
    fn result(&self) -> &Value {
        self.results.last().expect("a run")
    }

    fn warns(&self, phrase: &str) -> bool {
        self.result()["notes"]
            .as_array()
            .expect("notes")
            .iter()
            .any(|note| note.as_str().expect("text").contains(phrase))
    }

    fn fix(&self) -> &str {
        self.result()["advice"]["fix"].as_str().unwrap_or_default()
    }

    fn cause(&self) -> &str {
        self.result()["advice"]["cause"].as_str().unwrap_or_default()
    }

    fn advises_none(&self) -> bool {
        self.fix().contains(r#"--faults "none,"#) || self.fix().contains("include none")
    }

    /// The options of each separate run that the advice lists, as a shell would split them.
    fn separate_runs(&self) -> Vec<Vec<String>> {
        let options = |line: &str| {
            let (pattern, rest) = line.split_once('"').expect("a closing quote");
            let words = ["--match", pattern].into_iter().chain(rest.trim_end_matches("; ").split_whitespace());
            words.map(str::to_owned).collect()
        };
        self.fix().split(r#"--match ""#).skip(1).map(options).collect()
    }

    /// A `--match` for each route that the advice lists, apart from logins and log lines.
    fn listed_writes(&self) -> Vec<&str> {
        let routes = self.fix().split('`').skip(1).step_by(2);
        routes.filter(|route| !route.contains("/log")).flat_map(|route| ["--match", route]).collect()
    }

    #[track_caller]
    fn assert_passes(&self) {
        assert!(self.has_passed(), "{}\n{}", self.progress, self.text);
    }

    #[track_caller]
    fn assert_duplicate_in(&self, write: &str) {
        assert_eq!(self.status, 1, "{}\n{}", self.progress, self.text);
        assert_eq!(self.result()["verdict"], "duplicate", "{}", self.text);
        assert_eq!(self.result()["faultedWrites"], json!([write]), "{}", self.text);
    }

    #[track_caller]
    fn assert_untested(&self) {
        assert_eq!(self.status, 1, "{}\n{}", self.progress, self.text);
        assert_eq!(self.result()["untested"], true, "{}", self.text);
    }

    #[track_caller]
    fn assert_untested_until_none_is_listed(&self) {
        self.assert_untested();
        assert!(self.advises_none(), "{}", self.text);
    }
}

/// The options between `start` and `end` in an advice, as a shell would split them.
#[track_caller]
fn options_between(advice: &str, start: &str, end: &str) -> Vec<String> {
    let options = advice.split_once(start).and_then(|(_, rest)| rest.split(end).next());
    let parts = options.unwrap_or_else(|| panic!("no options in: {advice}")).split('"').enumerate();
    let words = |(index, part): (usize, &str)| -> Vec<String> {
        if index % 2 == 1 { vec![part.to_owned()] } else { part.split_whitespace().map(str::to_owned).collect() }
    };
    parts.flat_map(words).collect()
}
