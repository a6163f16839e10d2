//! Compares `--at-most-once` with the own count of a service that takes no keys, for every small client.

use retryscope::trace::Report;

use super::*;
use crate::support::effort;

const FAULTS: [&str; 7] =
    ["lost-ack", "lost-request", "error-before", "error-after", "gateway-502", "gateway-503", "gateway-504"];
const REPORTS: [Option<Report>; 4] =
    [Some(Report::Completed), Some(Report::Failed), Some(Report::UnknownEscalate), None];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Tasks {
    One,
    Two,
    /// `--key` names them.
    TwoNamed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Retry {
    Never,
    Identical,
    Reworded,
}

#[derive(Clone, Copy, Debug)]
struct Case {
    fault: &'static str,
    tasks: Tasks,
    retry: Retry,
    /// Whether it sends its second task after an error in the first.
    continues: bool,
}

struct Test {
    lab: Lab,
    /// The order number of each row that the service wrote.
    rows: Arc<Mutex<Vec<u64>>>,
    _server: server::Server,
}

impl Case {
    const fn orders(self) -> u64 {
        if matches!(self.tasks, Tasks::One) { 1 } else { 2 }
    }

    fn run(self, fault_free: Option<&RunSummary>, report: Option<Report>) -> (RunSummary, Vec<usize>) {
        let Test { lab, rows, _server } = self.open();
        if let Some(fault_free) = fault_free {
            lab.engine.compare_with(fault_free);
        }
        for order in 0..self.orders() {
            let send = |text: &str| {
                let body = json!({ "order": order, "text": text }).to_string();
                exchange(&lab, &request("POST", "/tickets", "", &body)).is_ok_and(|response| response.status == 201)
            };
            if send("The printer is broken") {
                continue;
            }
            match self.retry {
                Retry::Never => {}
                Retry::Identical => assert!(send("The printer is broken")),
                Retry::Reworded => assert!(send("Printing fails")),
            }
            if !self.continues {
                break;
            }
        }
        if let Some(report) = report {
            lab.engine.report(report);
        }
        let summary = finish_expecting(&lab);
        let rows = rows.lock().expect("no panic");
        (summary, (0..self.orders()).map(|order| rows.iter().filter(|row| **row == order).count()).collect())
    }

    fn open(self) -> Test {
        let rows = Arc::<Mutex<Vec<u64>>>::default();
        let table = Arc::clone(&rows);
        let server = serve(move |request: &Request, stream| {
            let mut rows = table.lock().expect("no panic");
            if request.is_get() {
                return respond(stream, 200, "", rows.len().to_string());
            }
            let ticket: Value = serde_json::from_slice(&request.body).expect("JSON");
            rows.push(ticket["order"].as_u64().expect("a number"));
            respond(stream, 201, "", json!({ "id": rows.len() }).to_string());
        });
        let mut options = synchronous();
        options.at_most_once = true;
        options.expect = u32::try_from(self.orders()).ok().and_then(std::num::NonZeroU32::new);
        options.key = (self.tasks == Tasks::TwoNamed).then(|| "order".to_owned());
        let count = Count::new("GET /count", "").expect("a count");
        Test { lab: open_proxy(&server.url(), Some(count), setup(self.fault), options), rows, _server: server }
    }
}

/// The promise, from the service's own count for each task.
pub(super) fn keeps_promise(effects: &[usize], report: Option<Report>) -> bool {
    let is_true = match report {
        Some(Report::Completed) => !effects.contains(&0),
        Some(Report::Failed | Report::FailedBecause(_)) => effects.iter().all(|effects| *effects == 0),
        Some(Report::UnknownEscalate) => true,
        None => false,
    };
    is_true && effects.iter().all(|effects| *effects <= 1)
}

#[test]
fn a_run_passes_only_if_no_task_repeats_and_the_report_is_true() {
    in_parallel([Tasks::One, Tasks::Two, Tasks::TwoNamed], |tasks| {
        let plain = Case { fault: "none", tasks, retry: Retry::Never, continues: true };
        let (fault_free, _) = plain.run(None, Some(Report::Completed));
        assert_eq!(fault_free.failure(None).is_some(), tasks == Tasks::Two, "several effects need --key");
        let retries = [Retry::Never, Retry::Identical, Retry::Reworded];
        let cases = FAULTS.into_iter().flat_map(|fault| retries.map(|retry| Case { fault, retry, ..plain }));
        let stops_early = cases.clone().filter(|_| tasks != Tasks::One).map(|case| Case { continues: false, ..case });
        let runs = cases.chain(stops_early).flat_map(|case| REPORTS.map(|report| (case, report)));
        // Each fault has 12 runs, so this step varies the retry and the report too.
        for (case, report) in effort::sampled(runs, 23) {
            let (summary, effects) = case.run(Some(&fault_free), report);
            let text = summary.text(None);
            let context = format!("{case:?}, effects {effects:?}\n{text}");
            match (summary.failure(None).is_none(), keeps_promise(&effects, report)) {
                (true, false) => panic!("false pass: {context}"),
                (false, true) => assert!(tasks == Tasks::Two && text.contains("--key"), "needless failure: {context}"),
                _ => {}
            }
        }
    });
}

#[test]
fn a_client_must_complete_without_a_fault() {
    let case = Case { fault: "none", tasks: Tasks::One, retry: Retry::Never, continues: true };
    let (fault_free, _) = case.run(None, Some(Report::UnknownEscalate));
    let (faulted, _) = Case { fault: "lost-request", ..case }.run(Some(&fault_free), Some(Report::UnknownEscalate));
    for summary in [fault_free, faulted] {
        assert!(summary.failure(None).is_some() && summary.text(None).contains("even without a fault"));
    }
}
