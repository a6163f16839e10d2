//! A correct service with several kinds of write, over HTTP and MCP. It keeps its own record of each step.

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
    /// The ID of the client's latest run.
    run: String,
    steps_by_run: Vec<BTreeMap<usize, StepRecord>>,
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
            respond(stream, status, "content-type: application/json\r\n", body.to_string());
        });
        Self { server, records }
    }

    pub(super) fn url(&self) -> String {
        self.server.url()
    }

    pub(super) fn is_counted(route: &str) -> bool {
        !matches!(
            route,
            "POST /login" | "POST /search" | "POST /logs" | "POST /drafts" | "PATCH /profile" | "PUT /profile"
        )
    }

    /// The record of each step, for each run that reached the shop.
    pub(super) fn runs(&self, step_count: usize) -> Vec<Vec<StepRecord>> {
        let records = self.records.lock().expect("no panic");
        let of_run = |steps: &BTreeMap<usize, StepRecord>| {
            (0..step_count).map(|step| steps.get(&step).copied().unwrap_or_default()).collect()
        };
        records.steps_by_run.iter().map(of_run).collect()
    }
}

impl Records {
    fn handle(&mut self, request: &Request) -> (u16, Value) {
        if request.line == "GET /count" {
            return (200, self.rows.into());
        }
        if request.line != "POST /mcp" {
            return self.carry_out_step(request, request.headers.get("idempotency-key").map(String::as_str));
        }

        let call: Value = serde_json::from_slice(&request.body).expect("JSON");
        let (_, body) = self.carry_out_step(request, call["params"]["arguments"]["idempotencyKey"].as_str());
        let result = json!({ "content": [{ "type": "text", "text": "done" }], "structuredContent": body });
        (200, json!({ "jsonrpc": "2.0", "id": call["id"], "result": result }))
    }

    fn carry_out_step(&mut self, request: &Request, key: Option<&str>) -> (u16, Value) {
        let (run, step) = request.headers["x-step"].split_once('/').expect("a run and a step");
        if self.run != run {
            run.clone_into(&mut self.run);
            self.steps_by_run.push(BTreeMap::new());
        }
        let steps = self.steps_by_run.last_mut().expect("a run");
        let record = steps.entry(step.parse().expect("a number")).or_default();
        record.deliveries += 1;

        if request.headers["authorization"] != "Bearer valid" || request.headers.contains_key("x-challenge") {
            return (401, json!({ "error": "expired token" }));
        }
        match request.headers["x-route"].as_str() {
            "POST /logs" => return (202, json!({})),
            // A draft has the id of the row that it will become.
            "POST /drafts" => return (200, json!({ "id": self.rows + 1 })),
            "PATCH /profile" | "PUT /profile" => return (200, json!({ "id": 0 })),
            route if !Shop::is_counted(route) => return (200, json!({ "ok": true })),
            _ => {}
        }
        if let Some(row) = key.and_then(|key| self.row_by_key.get(key)) {
            return (201, json!({ "id": row }));
        }

        record.effects += 1;
        self.rows += 1;
        self.row_by_key.extend(key.map(|key| (key.to_owned(), self.rows)));
        (201, json!({ "id": self.rows }))
    }
}
