//! Pays once with reqwest and reqwest-retry. With the argument `key`, it sends a stable idempotency key.

use std::time::Duration;

use reqwest_middleware::ClientBuilder;
use reqwest_retry::RetryTransientMiddleware;
use reqwest_retry::policies::ExponentialBackoff;

fn main() {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    if let Err(problem) = runtime.block_on(pay()) {
        eprintln!("{problem}");
        std::process::exit(1);
    }
}

async fn pay() -> Result<(), String> {
    let client = reqwest::Client::builder().no_proxy().timeout(Duration::from_millis(1_500)).build().expect("a client");
    let bounds = (Duration::from_millis(100), Duration::from_millis(500));
    let policy = ExponentialBackoff::builder().retry_bounds(bounds.0, bounds.1).build_with_max_retries(3);
    let client = ClientBuilder::new(client).with(RetryTransientMiddleware::new_with_policy(policy)).build();
    let url = std::env::var("RETRYSCOPE_URL").expect("the lab's address") + "/charges";
    let mut request = client.post(url).header("content-type", "application/json");
    if std::env::args().nth(1).as_deref() == Some("key") {
        request = request.header("idempotency-key", "order-7");
    }
    let response = request.body(r#"{"customer":"acme","amountCents":4900}"#).send().await;
    let response = response.map_err(|error| error.to_string())?;
    if response.status().is_success() { Ok(()) } else { Err(response.status().to_string()) }
}
