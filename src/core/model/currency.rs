//! Amounts of money, in the currency that a call's `currency` argument names.
//!
//! As in Stripe's API, an amount counts the currency's smallest unit, so 4900 is `€49.00` or `¥4,900`.

use super::args::Args;
use super::number::thousands;
use super::text::{Text, fit};

/// The currencies that everyone knows by their symbol. Any other goes by its code.
const SYMBOLS: [(&str, &str); 4] = [("USD", "$"), ("EUR", "€"), ("GBP", "£"), ("JPY", "¥")];
const WITHOUT_DECIMALS: [&str; 16] =
    ["BIF", "CLP", "DJF", "GNF", "JPY", "KMF", "KRW", "MGA", "PYG", "RWF", "UGX", "VND", "VUV", "XAF", "XOF", "XPF"];
const WITH_THREE_DECIMALS: [&str; 5] = ["BHD", "JOD", "KWD", "OMR", "TND"];
/// The most columns of a currency's name, which is user text.
const CODE_COLUMNS: usize = 8;

/// A currency, as the call names it but in upper case: a code such as `EUR`, or a symbol such as `€`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Currency(String);

impl Currency {
    /// The currency of a call: dollars, unless it has a `currency` argument.
    pub fn of_call(args: &Args) -> Self {
        let named = args.map().get("currency").and_then(|value| value.as_str()).map_or("", str::trim);
        let code: String = named.chars().take(CODE_COLUMNS).flat_map(char::to_uppercase).collect();
        // `fit` cuts the name a second time, because upper case and the escapes of `Text::new` can widen it.
        Self(if code.is_empty() { "USD".to_owned() } else { fit(&Text::new(&code), CODE_COLUMNS, "") })
    }

    /// The symbol, which is one column wide, if the currency has a well-known one.
    pub fn symbol(&self) -> Option<&'static str> {
        SYMBOLS.into_iter().find(|(code, symbol)| self.0 == *code || self.0 == *symbol).map(|(_, symbol)| symbol)
    }

    /// An amount in the smallest unit as money: `$49.00`, `¥4,900` or `CHF 49.00`.
    pub fn format(&self, amount: u64) -> String {
        let code = SYMBOLS.into_iter().find(|(_, symbol)| self.0 == *symbol).map_or(self.0.as_str(), |(code, _)| code);
        let number = if WITHOUT_DECIMALS.contains(&code) {
            thousands(amount)
        } else if WITH_THREE_DECIMALS.contains(&code) {
            format!("{}.{:03}", thousands(amount / 1_000), amount % 1_000)
        } else {
            format!("{}.{:02}", thousands(amount / 100), amount % 100)
        };
        match self.symbol() {
            Some(symbol) => format!("{symbol}{number}"),
            None => format!("{code} {number}"),
        }
    }
}
