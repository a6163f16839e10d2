//! A small order service.

use std::sync::atomic::AtomicBool;

use super::server::Server;
use super::*;

/// A service with one route per behaviour under test.
#[derive(Clone)]
pub(super) struct Shop {
    pub address: SocketAddr,
    pub orders: Arc<Mutex<Vec<Value>>>,
    /// Whether listing the orders fails.
    pub is_closed: Arc<AtomicBool>,
    pub has_slow_request: Arc<AtomicBool>,
    /// For each order that is yet to be written, how many more counts miss it.
    late_orders: Arc<Mutex<Vec<usize>>>,
}

impl Shop {
    /// Serves until the test process exits.
    pub(super) fn open() -> Self {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).expect("a free port");
        let address = listener.local_addr().expect("its address");
        let shop = Self {
            address,
            orders: Arc::default(),
            is_closed: Arc::default(),
            has_slow_request: Arc::default(),
            late_orders: Arc::default(),
        };
        let handler = shop.clone();
        std::mem::forget(Server::on(listener, move |mut stream| {
            let Some(request) = Request::read(&mut stream) else { return };
            let (status, headers, body) = handler.route(&request.line, &request.headers, &request.body);
            respond(&mut stream, status, &format!("keep-alive: timeout=5\r\n{headers}"), body);
        }));
        shop
    }

    pub(super) fn orders(&self) -> usize {
        self.orders.lock().expect("no panic").len()
    }

    /// Writes an order in the background, so slowly that the next `missed_counts` counts do not show it.
    pub(super) fn write_late(&self, missed_counts: usize) {
        self.late_orders.lock().expect("no panic").push(missed_counts);
    }

    fn write_due_orders(&self, orders: &mut Vec<Value>) {
        let mut late_orders = self.late_orders.lock().expect("no panic");
        orders.extend(late_orders.extract_if(.., |missed_counts| *missed_counts == 0).map(|_| json!({})));
        for missed_counts in late_orders.iter_mut() {
            *missed_counts -= 1;
        }
    }

    fn route(&self, request: &str, headers: &BTreeMap<String, String>, body: &[u8]) -> (u16, &'static str, String) {
        let request = if request.starts_with("PUT /api/orders/") { "POST /api/orders" } else { request };
        let omits_marker = request == "POST /api/slow-and-silent";
        if request == "POST /api/slow" || omits_marker {
            self.has_slow_request.store(true, Ordering::Relaxed);
            thread::sleep(Duration::from_millis(300));
        }
        let key = headers.get("idempotency-key");
        let mut orders = self.orders.lock().expect("no panic");
        match request {
            "GET /api/orders" if self.is_closed.load(Ordering::Relaxed) => (503, "", "{}".to_owned()),
            "GET /api/orders" => {
                self.write_due_orders(&mut orders);
                (200, "", json!({ "data": *orders, "total": orders.len() }).to_string())
            }
            "GET /api/page" => (200, "", json!(orders.first().as_slice()).to_string()),
            "GET /api/mine" if headers.get("authorization").is_none_or(|who| who != "Bearer a:b") => {
                (401, "", "{}".to_owned())
            }
            "GET /api/mine" => (200, "", orders.len().to_string()),
            "POST /api/orders" | "POST /api/slow" | "POST /api/slow-and-silent" => {
                let known = orders.iter().find(|order| key.is_some_and(|key| order["key"] == **key)).cloned();
                if let Some(known) = known {
                    let marker = if omits_marker { "" } else { "idempotent-replayed: true\r\n" };
                    return (201, marker, known.to_string());
                }
                let order = json!({ "id": orders.len() + 1, "key": key });
                orders.push(order.clone());
                (201, "x-shop: open\r\n", order.to_string())
            }
            "POST /api/fails-after" => {
                orders.push(json!({}));
                (500, "", "{}".to_owned())
            }
            "POST /api/twice" => {
                orders.extend([json!({}), json!({})]);
                (201, "", "{}".to_owned())
            }
            "POST /api/known" | "POST /api/known-and-said" => {
                let (status, is_new) = if orders.is_empty() { (201, true) } else { (200, false) };
                orders.extend(is_new.then(|| json!({})));
                let marker = request.ends_with("said") && !is_new;
                (status, if marker { "x-idempotency-replay: 1\r\n" } else { "" }, r#"{"id":1}"#.to_owned())
            }
            "POST /api/soon" => {
                // The count after the response misses the order. The first final count misses a second order too.
                self.write_late(orders.len() + 1);
                (201, "", json!({ "id": orders.len() + 1 }).to_string())
            }
            "POST /api/event" => {
                let is_new = orders.is_empty();
                orders.extend(is_new.then(|| json!({})));
                (200, "", json!({ "handled": is_new }).to_string())
            }
            "POST /api/found" => {
                orders.push(json!({}));
                (302, "location: /api/orders\r\n", String::new())
            }
            "POST /api/rpc" => (200, "", rpc(&mut orders, &serde_json::from_slice(body).expect("JSON")).to_string()),
            "POST /api/later" => (202, "", "{}".to_owned()),
            "POST /api/length" => (200, "", body.len().to_string()),
            "POST /api/moved" => (307, "location: /api/orders\r\n", String::new()),
            "POST /api/moved-beside" => (307, "location: orders\r\n", String::new()),
            "POST /api/moved-up" => (307, "location: /orders\r\n", String::new()),
            "POST /api/moved-away" => (308, "location: http://shop.example/api/orders\r\n", String::new()),
            "POST /api/done" => (303, "location: /api/orders?all\r\n", String::new()),
            "GET /api/long" => (200, "", "x".repeat(3_000_000)),
            _ if request.ends_with("/api/echo?a=1") => {
                (200, "connection: x-own\r\nx-own: 1\r\n", json!(headers).to_string())
            }
            _ => (404, "", "{}".to_owned()),
        }
    }
}

/// JSON-RPC: lists orders or creates one, deduplicating if `once` is set.
fn rpc(orders: &mut Vec<Value>, call: &Value) -> Value {
    if let Some(all) = call.as_array() {
        return all.iter().map(|call| rpc(orders, call)).collect();
    }
    let id = &call["id"];
    let order = &call["params"];
    if order["fails"] == true {
        return json!({ "jsonrpc": "2.0", "id": id, "error": { "code": -32_000 } });
    }
    if call["method"] == "list" {
        return json!({ "jsonrpc": "2.0", "id": id, "result": orders });
    }
    if order["once"] != true || !orders.contains(order) {
        orders.push(order.clone());
    }
    json!({ "jsonrpc": "2.0", "id": id, "result": orders.len() })
}
