//! Generated pairs of different tasks, of which the second looks like a damaged retry of the first.

use std::num::NonZeroU32;

use proptest::prelude::*;
use proptest::sample::select;
use retryscope_tools::lab::summary::RunSummary;
use serde_json::{Value, json};

use crate::lab::any_path::open;
use crate::lab::sockets::{exchange, request};

/// The values of the field `item` in the two tasks. Without values, a task leaves the field out.
const ITEMS: [[&[&str]; 2]; 8] = [
    [&["notebook"], &["book"]],
    [&["order-100"], &["order-10"]],
    [&["notebook"], &[""]],
    [&["notebook"], &[]],
    [&["pen", "ink"], &["pen"]],
    [&["pen"], &["pen", "pen"]],
    [&["pen"], &["pen,pen"]],
    [&["notebook"], &["lamp"]],
];

#[derive(Clone, Copy, Debug)]
enum Format {
    Json,
    JsonLines,
    Form,
    Query,
    Multipart,
    Xml,
}

#[derive(Clone, Copy, Debug)]
struct Tasks {
    items: [&'static [&'static str]; 2],
    format: Format,
    has_keys: bool,
}

fn tasks() -> impl Strategy<Value = Tasks> {
    let formats = vec![Format::Json, Format::JsonLines, Format::Form, Format::Query, Format::Multipart, Format::Xml];
    (select(ITEMS.to_vec()), select(formats), any::<bool>()).prop_map(|(items, format, has_keys)| Tasks {
        items,
        format,
        has_keys,
    })
}

impl Tasks {
    fn request(self, task: usize) -> Vec<u8> {
        let items = self.items[task];
        let each = |template: &str| items.iter().map(|item| template.replace('@', item)).collect::<String>();
        let form = format!("shop=north{}", each("&item=@"));
        let part = |name: &str| format!("--edge\r\ncontent-disposition: form-data; name=\"{name}\"\r\n\r\n@\r\n");
        let (content_type, body) = match self.format {
            Format::Json => ("application/json", json!({ "shop": "north", "item": items }).to_string()),
            Format::JsonLines => {
                ("application/x-ndjson", format!("{{\"a\":1}}\n{{\"b\":2}}\n{}", each("{\"item\":\"@\"}\n")))
            }
            Format::Form => ("application/x-www-form-urlencoded", form.clone()),
            Format::Query => ("text/plain", String::new()),
            Format::Multipart => {
                ("multipart/form-data; boundary=edge", format!("{}{}--edge--\r\n", part("shop"), each(&part("item"))))
            }
            Format::Xml => ("text/xml", format!("<order><shop>north</shop>{}</order>", each("<item>@</item>"))),
        };

        let target =
            if matches!(self.format, Format::Query) { format!("/orders?{form}") } else { "/orders".to_owned() };
        let key = if self.has_keys { format!("idempotency-key: order-{task}\r\n") } else { String::new() };
        request("POST", &target, &format!("{key}content-type: {content_type}\r\n"), &body)
    }

    /// Sends the requests of the tasks in this order. The fault hits the first.
    fn run(self, fault: &str, effects: u32, order: &[usize]) -> RunSummary {
        let lab = open(fault, |options| options.expect = NonZeroU32::new(effects));
        for task in order {
            _ = exchange(&lab, &self.request(*task));
        }
        lab.engine.settle()
    }
}

fn retry_body(summary: &RunSummary) -> Value {
    json!(summary)["retryBody"].clone()
}

proptest! {
    #![proptest_config(crate::support::generators::times_or(400, 15))]

    #[test]
    fn a_task_between_a_failure_and_its_retry_passes(tasks in tasks(), fault in select(vec!["lost-request", "unavailable"])) {
        let summary = tasks.run(fault, 2, &[0, 1, 0]);
        prop_assert_eq!(summary.failure(None), None, "{}", summary.text(None));

        // Without `--expect` the verdict may be unknown, but no retry is to blame.
        prop_assert_ne!(retry_body(&tasks.run(fault, 0, &[0, 1, 0])), "lost");
    }

    #[test]
    fn a_task_after_a_write_that_needs_no_retry_has_lost_nothing(tasks in tasks()) {
        prop_assert_ne!(retry_body(&tasks.run("lost-ack", 2, &[0, 1])), "lost");
    }
}

#[test]
fn a_damaged_retry_does_not_pass_as_one_of_several_tasks() {
    for has_keys in [false, true] {
        let lab = open("lost-request", |options| options.expect = NonZeroU32::new(2));
        for (key, item) in ["notebook", "book", "lamp"].into_iter().enumerate() {
            let key = if has_keys { format!("idempotency-key: {key}\r\n") } else { String::new() };
            _ = exchange(&lab, &request("POST", "/orders", &key, &json!({ "item": item }).to_string()));
        }
        assert_eq!(retry_body(&lab.engine.settle()), "lost", "{has_keys}");
    }
}
