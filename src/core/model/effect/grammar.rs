//! The English that is needed to put a task's words into built-in sentences.

/// `a` or `an`, by the noun's likely first sound: `an order`, `an upload`, `a user`, `an SMS`.
pub(super) fn article(noun: &str) -> &'static str {
    let is_vowel = |letter: &char| "aeiou".contains(letter.to_ascii_lowercase());
    let letters: Vec<char> = noun.chars().take(3).collect();
    let starts_with_vowel_sound = match letters.as_slice() {
        // An abbreviation is read letter by letter.
        [first, second, ..] if first.is_ascii_uppercase() && second.is_ascii_uppercase() => {
            "AEFHILMNORSX".contains(*first)
        }
        ['u' | 'U', _, third] => !is_vowel(third),
        [first, ..] => is_vowel(first),
        [] => false,
    };
    if starts_with_vowel_sound { "an" } else { "a" }
}

/// The base form of a verb in the third person. In a phrase such as `signs up`, the verb is the first word.
pub(super) fn infinitive(phrase: &str) -> String {
    /// Endings and their replacements. The first match applies.
    const ENDINGS: [(&str, &str); 9] = [
        ("ies", "y"),
        ("sses", "ss"),
        ("shes", "sh"),
        ("tches", "tch"),
        ("nches", "nch"),
        ("ttaches", "ttach"),
        ("xes", "x"),
        ("oes", "o"),
        ("s", ""),
    ];
    let (verb, rest) = phrase.split_at(phrase.find(' ').unwrap_or(phrase.len()));
    let base = ENDINGS.iter().find_map(|(ending, base)| Some(format!("{}{base}", verb.strip_suffix(ending)?)));
    format!("{}{rest}", base.as_deref().unwrap_or(verb))
}

/// Replaces phrases that start and end at word boundaries. The first match applies, and its replacement is not
/// searched.
///
/// A phrase that ends in `_` is a prefix, and needs no boundary after it.
pub(super) fn replace_phrases(sentence: &str, replacements: &[(&str, String)]) -> String {
    let mut result = String::with_capacity(sentence.len());
    let mut rest = sentence;
    let mut is_in_word = false;
    while let Some(next) = rest.chars().next() {
        let starts_here = |phrase: &str| {
            let Some(after) = rest.strip_prefix(phrase) else { return false };
            !is_in_word && (phrase.ends_with('_') || !after.starts_with(char::is_alphanumeric))
        };
        if let Some((phrase, replacement)) = replacements.iter().find(|(phrase, _)| starts_here(phrase)) {
            result.push_str(replacement);
            rest = &rest[phrase.len()..];
        } else {
            result.push(next);
            rest = &rest[next.len_utf8()..];
            is_in_word = next.is_alphanumeric();
        }
    }
    result
}
