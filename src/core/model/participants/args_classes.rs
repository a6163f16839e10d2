//! Which sets of arguments are equal, and which only look alike to a lookup.
//!
//! For example, a lookup compares only the customer and the amount, so it cannot tell the first two rows apart:
//!
//! | [`ArgsId`] | Arguments | `look_alike` | `fingerprint` |
//! |---|---|---|---|
//! | 0 | `acme`, $49.00, "March invoice" | 0 | 0 |
//! | 1 | `acme`, $49.00, "Bill for March" | 0 | 1 |
//! | 2 | `acme`, $99.00, "March invoice" | 2 | 2 |

use super::ArgsId;

/// Two numbers by which one set of arguments is compared with another.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ArgsClass {
    /// The look-alike id. Equal if the arguments agree in the fields that a lookup compares.
    pub look_alike: u32,
    /// Equal if the tool and all arguments are equal.
    pub fingerprint: u32,
}

/// A table with the [`ArgsClass`] of each [`ArgsId`] in a run. Empty if all arguments are equal.
#[derive(Clone, Debug, Default)]
pub struct ArgsClasses {
    classes: Vec<ArgsClass>,
    /// Lets a real client in the lab ask for all charges of one customer. It maps each look-alike id to the id of
    /// its customer, and is empty if the client is simulated.
    customers: Vec<u32>,
}

impl ArgsClasses {
    pub(super) const ALL_ALIKE: &Self = &Self { classes: Vec::new(), customers: Vec::new() };

    /// The complete table of a simulated run, whose arguments are all known before it starts.
    pub(super) const fn known_in_advance(classes: Vec<ArgsClass>) -> Self {
        Self { classes, customers: Vec::new() }
    }

    /// The class of `args`.
    #[inline]
    pub fn of(&self, args: ArgsId) -> ArgsClass {
        self.classes.get(args.index()).copied().unwrap_or_default()
    }
}

/// In the lab, the table grows during the run, because a real client's arguments are known only when they arrive.
impl ArgsClasses {
    /// Registers the class of the next [`ArgsId`].
    pub fn learn(&mut self, class: ArgsClass) {
        self.classes.push(class);
    }

    /// Registers the customer of a new look-alike id. Does nothing if that id is already known. The caller
    /// numbers the customers itself, and must register new look-alike ids in numerical order.
    pub fn learn_customer(&mut self, look_alike: u32, customer: u32) {
        let is_next_id = look_alike as usize == self.customers.len();
        if is_next_id {
            self.customers.push(customer);
        }
    }

    /// The customer of a look-alike id.
    pub fn customer(&self, look_alike: u32) -> Option<u32> {
        self.customers.get(look_alike as usize).copied()
    }
}
