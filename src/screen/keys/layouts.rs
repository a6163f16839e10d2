//! Maps the characters of other keyboard layouts to the Latin letters and the digits on the same keys.

/// The letter keys of a Latin keyboard, row by row.
const LATIN: &str = "qwertyuiop[]asdfghjkl;'zxcvbnm,.";

/// The same keys in other layouts. ASCII characters are never remapped.
const OTHER_LAYOUTS: [&str; 3] = [
    "йцукенгшщзхъфывапролджэячсмитьбю", // Russian
    "йцукенгшщзхїфівапролджєячсмитьбю", // Ukrainian
    ";ςερτυθιοπ[]ασδφγηξκλ΄'ζχψωβνμ,.", // Greek
];

/// The Latin letter on the same key, in the same case, such as `Q` for `Й`. Any other character is returned unchanged.
pub(crate) fn latin_equivalent(typed: char) -> char {
    if typed.is_ascii() {
        return typed;
    }
    // The lowercase form of a letter such as `İ` is two characters, so it matches no key.
    let mut lowercase_chars = typed.to_lowercase();
    let (Some(lowercase), None) = (lowercase_chars.next(), lowercase_chars.next()) else { return typed };

    let mut pairs = OTHER_LAYOUTS.iter().flat_map(|layout| layout.chars().zip(LATIN.chars()));
    let Some((_, latin)) = pairs.find(|(other, _)| *other == lowercase) else { return typed };
    if typed.is_uppercase() { with_shift(latin) } else { latin }
}

/// What Shift makes of a key in [`LATIN`], as far as the key table binds the result.
const fn with_shift(latin: char) -> char {
    match latin {
        ',' => '<',
        '.' => '>',
        '[' => '{',
        ']' => '}',
        _ => latin.to_ascii_uppercase(),
    }
}

/// The digit on the AZERTY key that types this character without Shift, in France and Belgium.
///
/// `-` (6 in France) and `!` (8 in Belgium and on a Mac) are missing, because they have bindings of their own.
pub(super) const fn azerty_digit(typed: char) -> Option<char> {
    Some(match typed {
        '&' => '1',
        'é' => '2',
        '"' => '3',
        '\'' => '4',
        '(' => '5',
        '§' => '6',
        'è' => '7',
        '_' => '8',
        'ç' => '9',
        'à' => '0',
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_means_the_same_on_every_keyboard() {
        for keys in OTHER_LAYOUTS {
            assert_eq!(keys.chars().count(), LATIN.len());
        }
        let read = |typed: &str| typed.chars().map(latin_equivalent).collect::<String>();
        assert_eq!(read("йцу ЙЦУ"), "qwe QWE");
        assert_eq!(read("φ Φ ς"), "f F w");
        assert_eq!(read("іїІ"), "s]S");
        assert_eq!(read("БЮХЪЇ"), "<>{}}");
        // ASCII and unmapped characters are unchanged.
        assert_eq!(read("aZ;,.1ß日"), "aZ;,.1ß日");
    }
}
