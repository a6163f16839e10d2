//! Former names of public items, and the searches and texts that the program no longer uses.

mod changes;
mod policy_search;
pub mod prevent;
mod system_change;

pub use changes::changes;
use prevent::Prevention;

use super::{Advice, Question};
use crate::model::{Contract, Scenario};

#[deprecated(note = "use `without_fault`")]
pub fn about(run: &Scenario) -> Scenario {
    super::without_fault(run)
}

#[deprecated(note = "use `default_scenario`")]
pub fn begun(contract: Contract) -> Scenario {
    super::default_scenario(contract)
}

impl Advice {
    #[deprecated(note = "use `verdict`")]
    pub fn told(&self) -> String {
        self.verdict()
    }

    #[deprecated(note = "use `fix_summary`")]
    pub fn mend_told(&self) -> String {
        self.fix_summary()
    }

    #[deprecated(note = "use `recommended`")]
    pub fn mended(&self) -> Scenario {
        self.recommended()
    }

    #[deprecated(note = "use `is_recommendation_safe`")]
    pub fn is_safe_when_mended(&self) -> bool {
        self.is_recommendation_safe()
    }
}

impl Question {
    #[deprecated(note = "use `answer_text`")]
    pub fn said(&self, scenario: &Scenario) -> String {
        self.answer_text(scenario)
    }
}

impl Prevention {
    #[deprecated(note = "use `summary`")]
    pub fn told(&self) -> String {
        self.summary()
    }
}
