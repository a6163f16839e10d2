//! Reads the probe's `@FILE` arguments, such as `--data @order.json`.

use std::path::Path;

use retryscope_tools::lab::upstream::header as parse_header;
use retryscope_tools::probe::{Error, Options};

use crate::cli::input;

/// Replaces each `@FILE` by its content. A file of headers has one header per line. Any other file is a single value,
/// and loses its final line breaks.
pub(super) fn expand_file_arguments(mut options: Options) -> Result<Options, String> {
    for headers in [&mut options.headers, &mut options.other_user, &mut options.count_headers] {
        for header in std::mem::take(headers) {
            let Some(file) = header.strip_prefix('@').map(Path::new) else {
                headers.push(header);
                continue;
            };
            headers.extend(read_headers(file)?);
        }
    }

    let Options { data, other_data, failing_data, count, count_tool, .. } = &mut options;
    for value in [data, other_data, failing_data, count, count_tool].into_iter().flatten() {
        if let Some(file) = value.strip_prefix('@') {
            let text = input::text(Path::new(file))?;
            text.trim_end_matches(['\r', '\n']).clone_into(value);
        }
    }
    Ok(options)
}

/// The message of an error, which starts with the file's name if the invalid body came from an `@FILE`.
pub(super) fn message_with_file_name(error: &Error, unexpanded_options: &Options) -> String {
    let body = match error {
        Error::Invalid { option: "--data", .. } => unexpanded_options.data.as_deref(),
        Error::Invalid { option: "--other-data", .. } => unexpanded_options.other_data.as_deref(),
        Error::Invalid { option: "--failing-data", .. } => unexpanded_options.failing_data.as_deref(),
        _ => None,
    };
    let file = body.and_then(|body| body.strip_prefix('@')).map(Path::new);
    input::prefix_with_file_name(file, &error.to_string())
}

fn read_headers(file: &Path) -> Result<Vec<String>, String> {
    let mut headers = Vec::new();
    for (line, number) in input::text(file)?.lines().map(str::trim).zip(1..).filter(|(line, _)| !line.is_empty()) {
        if parse_header(line).is_err() {
            return Err(format!("{}: line {number}: expected a header of the form 'Name: value'", input::shown(file)));
        }
        headers.push(line.to_owned());
    }
    if headers.is_empty() {
        return Err(format!("{}: the file contains no header", input::shown(file)));
    }
    Ok(headers)
}
