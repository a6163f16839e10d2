//! Reads a PowerShell hashtable, such as the one in `-Headers @{ Accept = 'text/csv'; 'Idempotency-Key' = $key }`.

const QUOTES: [char; 2] = ['\'', '"'];

/// The names and values, without their quotes. Empty if `text` is not a hashtable.
pub(super) fn entries(text: &str) -> Vec<(&str, String)> {
    let Some(contents) = text.strip_prefix("@{").and_then(|rest| rest.strip_suffix('}')) else { return Vec::new() };
    let pairs = split_entries(contents).into_iter().filter_map(|entry| entry.split_once('='));
    pairs.map(|(name, value)| (name.trim().trim_matches(QUOTES), value_text(value.trim()))).collect()
}

/// Splits at each `;` and line break outside quotes.
fn split_entries(contents: &str) -> Vec<&str> {
    let mut entries = Vec::new();
    let mut start = 0;
    let mut open_quote = None;
    for (at, character) in contents.char_indices() {
        match (open_quote, character) {
            (None, '\'' | '"') => open_quote = Some(character),
            (None, ';' | '\n') => {
                entries.push(&contents[start..at]);
                start = at + 1;
            }
            (Some(quote), _) if quote == character => open_quote = None,
            _ => {}
        }
    }
    entries.push(&contents[start..]);
    entries
}

/// An expression such as `[guid]::NewGuid()` is put in `$(...)`, so that it is not taken for a constant key.
fn value_text(value: &str) -> String {
    let unquoted = value.trim_matches(QUOTES);
    let is_one_string = value.starts_with(QUOTES) && !unquoted.contains(QUOTES);
    let is_number = value.parse::<u64>().is_ok();
    if is_one_string || is_number { unquoted.to_owned() } else { format!("$({value})") }
}
