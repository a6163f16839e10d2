//! The recipe as code, for the screens and reports that give advice.

use std::sync::LazyLock;

use super::{Code, Lesson, Listing};
use crate::model::Text;
use crate::recipe::STEPS;

/// The recipe as code, from its page in the built-in lesson. It is only an outline, and leaves out much of what
/// the real `once` does.
pub fn code_outline() -> &'static Listing {
    static OUTLINE: LazyLock<Listing> = LazyLock::new(|| {
        // Only code that is written in the lesson file has a listing. Other code is generated from the run.
        let pages = Lesson::built_in().beats.into_iter().map(|beat| beat.staging.page);
        let mut listings = pages.filter_map(|page| match page.code {
            Some(Code::Own(listing)) => Some(listing),
            Some(Code::Harness | Code::Service) | None => None,
        });
        // The recipe is recognised by its `decisions`: the table of what follows each kind of response.
        let recipe = listings.find(|listing| !listing.decisions.is_empty());
        let mut listing = recipe.expect("the built-in lesson has a page for the recipe");

        // The lesson's steps name an example ID. Advice is shown for any task, so use the general sentences instead.
        for (step, sentence) in listing.steps.iter_mut().zip(STEPS) {
            let (verb, text) = sentence.split_once(' ').expect("a step starts with its verb");
            step.verb = Some(Text::new(verb));
            step.text = Text::new(text);
        }
        listing
    });
    &OUTLINE
}
