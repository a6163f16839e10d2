//! Former names of public items, re-exported at their released paths.

use super::quick_save;
use crate::advise::Advice;
use crate::model::Scenario;
use crate::trace::Trace;

#[deprecated = "use `export::page::run` and write the result"]
pub fn keep(run: &Trace, ascii: bool) -> Result<String, String> {
    quick_save::run(run, ascii)
}

#[deprecated = "use `report::json::pretty` and write the result"]
pub fn keep_scenario(scenario: &Scenario) -> Result<String, String> {
    quick_save::scenario(scenario)
}

#[deprecated = "use `report::advise::markdown` and write the result"]
pub fn keep_advice(advice: &Advice) -> Result<String, String> {
    quick_save::advice(advice)
}
