//! The English that is needed to put a task's words into built-in sentences.

/// `a` or `an`, by the noun's likely first sound: `an order`, `an upload`, `a user`, `an SMS`.
pub(super) fn article(noun: &str) -> &'static str {
    let is_vowel = |letter: &char| "aeiou".contains(letter.to_ascii_lowercase());
    let letters: Vec<char> = noun.chars().take(3).collect();
    let starts_with_vowel_sound = match letters.as_slice() {
        // An abbreviation is read letter by letter, and the names of these letters start with a vowel: "ef", "es".
        [first, second, ..] if first.is_ascii_uppercase() && second.is_ascii_uppercase() => {
            "AEFHILMNORSX".contains(*first)
        }
        // A "u" sounds like "you" if the third letter is a vowel, as in "user" but not in "upload".
        ['u' | 'U', _, third] => !is_vowel(third),
        [first, ..] => is_vowel(first),
        [] => false,
    };
    if starts_with_vowel_sound { "an" } else { "a" }
}

/// Turns a third-person verb into its base form: `copies` becomes `copy`, and `signs up` becomes `sign up`.
pub(super) fn infinitive(phrase: &str) -> String {
    /// Endings and their replacements. The first match applies.
    const ENDINGS: [(&str, &str); 9] = [
        ("ies", "y"),
        ("sses", "ss"),
        ("shes", "sh"),
        ("caches", "cache"),
        ("ches", "ch"),
        ("zzes", "zz"),
        ("xes", "x"),
        ("oes", "o"),
        ("s", ""),
    ];
    let (verb, rest) = phrase.split_at(phrase.find(' ').unwrap_or(phrase.len()));
    for (ending, replacement) in ENDINGS {
        if let Some(stem) = verb.strip_suffix(ending) {
            return format!("{stem}{replacement}{rest}");
        }
    }
    phrase.to_owned()
}

/// Replaces phrases that start and end at word boundaries. The first match applies, and its replacement is not
/// searched.
///
/// A phrase that ends in `_`, such as `ch_`, is a prefix, and needs no boundary after it.
pub(super) fn replace_phrases(sentence: &str, replacements: &[(&str, String)]) -> String {
    let mut result = String::with_capacity(sentence.len());
    let mut rest = sentence;
    let mut is_in_word = false;
    while let Some(next) = rest.chars().next() {
        if !is_in_word
            && let Some((phrase, replacement)) =
                replacements.iter().find(|(phrase, _)| starts_with_phrase(rest, phrase))
        {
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

fn starts_with_phrase(text: &str, phrase: &str) -> bool {
    let Some(after) = text.strip_prefix(phrase) else { return false };
    phrase.ends_with('_') || !after.starts_with(char::is_alphanumeric)
}
