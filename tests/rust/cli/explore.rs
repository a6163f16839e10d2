//! The options of `retryscope explore`. The search itself is tested in `core::search`.

use super::run;
use crate::support::text::assert_contains;

#[test]
fn a_delay_beyond_the_horizon_is_searched() {
    let asked = ["explore", "--strategy", "naive-retry", "--outcomes", "request-late", "--delays", "90m", "--details"];

    let output = run(asked);

    output.assert_status(1);
    assert_contains(&output.stdout, "3 duplicates");
}
