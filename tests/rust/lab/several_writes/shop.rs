//! A correct service with several kinds of write, which keeps its own record of each step of its client.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex};

use serde_json::{Value, json};

use crate::lab::proxy::server::{Request, Server, respond, serve};

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct StepRecord {
    pub deliveries: usize,
    pub effects: usize,
}

#[derive(Default)]
struct Records {
    rows: usize,
    row_by_key: HashMap<String, usize>,
    /// The client's latest run.
    run: String,
    steps_of_run: BTreeMap<usize, StepRecord>,
}

pub(super) struct Shop {
    server: Server,
    records: Arc<Mutex<Records>>,
}

impl Shop {
    pub(super) fn open() -> Self {
        let records = Arc::<Mutex<Records>>::default();
        let shared = Arc::clone(&records);
        let server = serve(move |request, stream| {
            let (status, body) = shared.lock().expect("no panic").handle(request);
            respond(stream, status, "", body.to_string());
        });
        Self { server, records }
    }

    pub(super) fn url(&self) -> String {
        self.server.url()
    }

    pub(super) fn is_counted(route: &str) -> bool {
        matches!(route, "POST /orders" | "POST /payments" | "PATCH /credits/7")
    }

    pub(super) fn last_run(&self, step_count: usize) -> Vec<StepRecord> {
        let records = self.records.lock().expect("no panic");
        (0..step_count).map(|step| records.steps_of_run.get(&step).copied().unwrap_or_default()).collect()
    }
}

impl Records {
    fn handle(&mut self, request: &Request) -> (u16, Value) {
        if request.line == "GET /count" {
            return (200, self.rows.into());
        }

        let (run, step) = request.headers["x-step"].split_once('/').expect("a run and a step");
        if self.run != run {
            run.clone_into(&mut self.run);
            self.steps_of_run.clear();
        }
        let record = self.steps_of_run.entry(step.parse().expect("a number")).or_default();
        record.deliveries += 1;

        if request.headers["authorization"] != "Bearer valid" {
            return (401, json!({ "error": "expired token" }));
        }
        if !Shop::is_counted(&request.line) {
            return (200, if request.line.starts_with("PATCH") { json!({ "id": 0 }) } else { json!({ "ok": true }) });
        }
        let key = request.headers.get("idempotency-key");
        if let Some(row) = key.and_then(|key| self.row_by_key.get(key)) {
            return (201, json!({ "id": row }));
        }

        record.effects += 1;
        self.rows += 1;
        self.row_by_key.extend(key.map(|key| (key.clone(), self.rows)));
        (201, json!({ "id": self.rows }))
    }
}
