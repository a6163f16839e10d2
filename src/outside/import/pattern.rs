//! Which spans are meant: `POST /charges*`, `INSERT payments`, or `tool.name=create_charge`.

use super::raw::Raw;
use crate::model::text::fits;

/// HTTP's methods (RFC 9110, section 9; RFC 5789).
const METHODS: [&str; 9] = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "TRACE", "CONNECT"];

/// Which spans are meant. `*` stands for any text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Pattern {
    Http(String, String),
    Fact(String, String),
    Name(String),
}

impl std::str::FromStr for Pattern {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let text = text.trim();
        if text.is_empty() || text.len() > 1_000 {
            return Err("allowed: a method and a path such as 'POST /charges*', a span's name, or attribute=value; \
                        at most 1,000 bytes"
                .to_owned());
        }
        if let Some((method, path)) = text.split_once(' ')
            && METHODS.contains(&method)
            && path.trim_start().starts_with(['/', '*'])
        {
            return Ok(Self::Http(method.to_owned(), path.trim_start().to_owned()));
        }
        match text.split_once('=') {
            Some((name, value)) if !name.is_empty() && !name.contains([' ', '/', '*']) => {
                Ok(Self::Fact(name.to_owned(), value.to_owned()))
            }
            _ => Ok(Self::Name(text.to_owned())),
        }
    }
}

impl Pattern {
    pub fn is_met_by(&self, raw: &Raw) -> bool {
        match self {
            Self::Http(method, path) => {
                raw.method().as_ref() == Some(method)
                    && [raw.path(), raw.text(&["http.route"])].into_iter().flatten().any(|found| fits(path, &found))
            }
            Self::Fact(name, value) => raw.text(&[name]).is_some_and(|found| fits(value, &found)),
            Self::Name(name) => fits(name, &raw.name) || raw.summary().is_some_and(|summary| fits(name, &summary)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_star_stands_for_any_text() {
        for (pattern, text) in
            [("a", "a"), ("*", ""), ("a*", "abc"), ("*c", "abc"), ("a*b*c", "a1b2b3c"), ("*b*", "abc")]
        {
            assert!(fits(pattern, text), "{pattern} {text}");
        }
        for (pattern, text) in [("a", "ab"), ("a*b", "ac"), ("a*a", "a"), ("*b*b", "ab"), ("", "a")] {
            assert!(!fits(pattern, text), "{pattern} {text}");
        }
    }

    #[test]
    fn a_pattern_is_of_a_request_an_attribute_or_a_name() {
        let read = |text: &str| text.parse::<Pattern>().unwrap();
        assert_eq!(read("POST /charges*"), Pattern::Http("POST".to_owned(), "/charges*".to_owned()));
        assert_eq!(read("tool=pay"), Pattern::Fact("tool".to_owned(), "pay".to_owned()));
        assert_eq!(read("INSERT payments"), Pattern::Name("INSERT payments".to_owned()));
        assert_eq!(read("POST"), Pattern::Name("POST".to_owned()));
        assert!("".parse::<Pattern>().is_err());
    }
}
