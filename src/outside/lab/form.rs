//! Forms as Stripe's SDKs send them: `application/x-www-form-urlencoded`, with names such as `metadata[order]`.

use serde_json::{Map, Value};

const FIELDS_MAX: usize = 200;
const DEPTH_MAX: usize = 4;

/// Reads a form: every value is a text, nested names are objects.
pub(super) fn read(form: &str) -> Result<Map<String, Value>, String> {
    let mut fields = Map::new();
    for (n, pair) in form.split('&').filter(|pair| !pair.is_empty()).enumerate() {
        if n == FIELDS_MAX {
            return Err(format!("found more than {FIELDS_MAX} fields, allowed: at most that many"));
        }
        let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
        let name = decoded(name)?;
        let value = decoded(value)?;
        let mut path: Vec<&str> = name.split('[').collect();
        for step in path.iter_mut().skip(1) {
            *step = step.strip_suffix(']').unwrap_or(step);
        }
        if path.len() > DEPTH_MAX {
            return Err(format!("found a name nested {} deep, allowed: at most {DEPTH_MAX}", path.len()));
        }
        put(&mut fields, &path, value);
    }
    Ok(fields)
}

fn put(fields: &mut Map<String, Value>, path: &[&str], value: String) {
    let [first, rest @ ..] = path else { return };
    // `list[]=a&list[]=b`: the items are numbered.
    let name = if first.is_empty() { fields.len().to_string() } else { (*first).to_owned() };
    if rest.is_empty() {
        fields.insert(name, Value::from(value));
        return;
    }
    if let Value::Object(inner) = fields.entry(name).or_insert_with(|| Value::Object(Map::new())) {
        put(inner, rest, value);
    }
}

fn decoded(text: &str) -> Result<String, String> {
    let text = text.replace('+', " ");
    let mut parts = text.split('%');
    let mut bytes = parts.next().unwrap_or_default().as_bytes().to_vec();
    for part in parts {
        let encoded = part.split_at_checked(2);
        let encoded = encoded.and_then(|(digits, rest)| Some((u8::from_str_radix(digits, 16).ok()?, rest)));
        let (byte, rest) = encoded.ok_or("found % without two hex digits, allowed: percent-encoded UTF-8")?;
        bytes.push(byte);
        bytes.extend(rest.bytes());
    }
    String::from_utf8(bytes).map_err(|_| "found bytes that are no text, allowed: percent-encoded UTF-8".to_owned())
}
