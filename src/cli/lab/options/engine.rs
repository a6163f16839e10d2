//! Turns the options of `lab` into the settings of its *engine*, which handles real requests and reaches the verdict.
//!
//! For example, `--upstream URL --count "GET /orders" --expect 1` makes the engine forward requests to that URL, treat
//! every `POST` as a write, and require exactly one new order.

use std::path::Path;
use std::time::Duration;

use retryscope_core::model::json::quote;
use retryscope_outside::internal::lab::{CommandOptions, ContractChoice};

use super::LabOptions;
use crate::cli::input;
use crate::lab::options::Options;
use crate::lab::upstream::{Count, Pattern, Upstream};

impl LabOptions {
    pub(in crate::cli::lab) fn engine_options(&self) -> Result<Options, String> {
        let mut options = Options::default();
        options.expect = self.expect;
        options.key.clone_from(&self.key);
        options.count_command.clone_from(&self.count_command);
        options.pointer = self.pointer.clone().unwrap_or_default();
        options.settle = self.settle.map(|settle| Duration::from_millis(settle.as_ms()));
        options.ca_cert.clone_from(&self.ca_cert);
        options.strict = self.strict;
        options.mcp = self.mcp.settings();
        // If a fault is still delaying a request to a real service when the run ends, wait for the full delay.
        options.real_time = true;
        options.keep_host = self.keep_host;
        if let Some(body) = &self.any_path {
            options.any_path = Some(text_or_file(body)?);
            options.any_path_writes = parse_patterns(&self.patterns)?;
        }

        // The remaining fields of `Options` are private, and are set through `CommandOptions`.
        let command_options = CommandOptions {
            at_most_once: self.at_most_once,
            error_body: self.error_body.as_deref().map(text_or_file).transpose()?,
            // Whether the user passed `--match`. This is `None` only if the lab is used as a library.
            has_match_option: Some(!self.patterns.is_empty()),
            contract: self.contract_choice(),
        };
        command_options.apply_to(&mut options);
        Ok(options)
    }

    /// Which contract the user asked for, if any.
    ///
    /// `keyed` is the default contract, but typing it makes a difference: only then does the mock of `--any-path`
    /// accept a task field, as in `--key order_id`, in place of an idempotency key.
    fn contract_choice(&self) -> ContractChoice {
        match (&self.contract, &self.scenario) {
            (None, None) => ContractChoice::Omitted,
            (Some(contract), _) if contract.name.as_str() == "keyed" => ContractChoice::Keyed,
            _ => ContractChoice::Other,
        }
    }

    /// The real service behind the lab. `None` without `--upstream`.
    pub(in crate::cli::lab) fn upstream(&self) -> Result<Option<Upstream>, String> {
        let Some(address) = self.upstream.clone() else { return Ok(None) };
        let every_post = ["POST /*".to_owned()];
        let write_patterns = parse_patterns(if self.patterns.is_empty() { &every_post } else { &self.patterns })?;
        let count = match &self.count {
            Some(request) => {
                let count = Count::new(&text_or_file(request)?, self.pointer.as_deref().unwrap_or_default())?;
                Some(Count { headers: self.count_header.clone(), ..count })
            }
            None => None,
        };
        // Faults strike only the writes. Other requests pass through.
        Ok(Some(Upstream { address, struck: write_patterns, count, key: self.key.clone() }))
    }
}

fn parse_patterns(patterns: &[String]) -> Result<Vec<Pattern>, String> {
    let parse = |text: &String| text.parse().map_err(|error| format!("--match: found {}, {error}", quote(text)));
    patterns.iter().map(parse).collect()
}

/// The argument itself, or the content of the file that `@FILE` names. Some shells mangle the quotes of inline JSON.
fn text_or_file(argument: &str) -> Result<String, String> {
    let Some(file) = argument.strip_prefix('@') else { return Ok(argument.to_owned()) };
    Ok(input::text(Path::new(file))?.trim_end_matches(['\r', '\n']).to_owned())
}
