//! Looks up a page's staging, and lists the page's contents as plain text.
//!
//! Each beat has two stagings, `page` and `answer`. The kind of page picks one:
//!
//! | `PageKind` | The page | Its staging |
//! |---|---|---|
//! | `Text` (here `OrdinaryPage`) | The only page of a beat without a question. It usually shows a run. | `page` |
//! | `Question` | Asks the beat's question | `page` |
//! | `Answer` | Reveals the answer | `answer` |
//! | `Results` | Shows the score of a quiz | The default |
//!
//! A page's *text* is everything from its headline to its chat messages, such as `Agent: Done.` Its *narration* is one
//! part of that text: the sentences that explain the page.

use std::sync::LazyLock;

use retryscope_core::lesson::staging::Step;
use retryscope_core::lesson::{Code, Slide, Staging};
use retryscope_core::model::Text;

use super::PageKind::Text as OrdinaryPage;
use super::{LessonState, Page, PageKind};
use crate::frame::input::Medium;

/// The staging of a page that has none of its own.
static DEFAULT_STAGING: LazyLock<Staging> = LazyLock::new(Staging::default);

impl LessonState {
    /// How the current page is presented.
    pub fn staging(&self) -> &Staging {
        self.staging_of(self.page())
    }

    pub(super) fn staging_of(&self, page: Page) -> &Staging {
        let stagings = &self.lesson.beats[page.beat].staging;
        match page.kind {
            OrdinaryPage | PageKind::Question => &stagings.page,
            PageKind::Answer => &stagings.answer,
            PageKind::Results => &DEFAULT_STAGING,
        }
    }

    /// Whether the page is a recipe: numbered steps, and a table of decisions that says what follows each response.
    pub(crate) fn is_on_recipe(&self) -> bool {
        !self.staging().recipe_decisions().is_empty()
    }

    /// Whether one of the pages is a recipe.
    pub(crate) fn has_recipe(&self) -> bool {
        self.lesson.beats.iter().any(|beat| !beat.staging.page.recipe_decisions().is_empty())
    }

    /// Whether the page has only text: a question without a picture, or the results of a quiz.
    pub(crate) fn is_on_text_only_page(&self, medium: Medium) -> bool {
        let kind = self.page().kind;
        // An export shows the text separately, so it draws the picture even if the question would hide it.
        let is_question_without_picture =
            kind == PageKind::Question && !medium.is_export() && self.is_asked_without_picture();
        is_question_without_picture || kind == PageKind::Results
    }

    /// Whether the current beat asks its question without a picture. The answer's page may still have a picture.
    pub(crate) fn is_asked_without_picture(&self) -> bool {
        let is_hidden = self.beat().staging.page.hides_picture();
        is_hidden && self.beat().question.is_some()
    }

    /// The presenter note of the current page. An answer page without a note uses its question's note.
    pub(crate) fn presenter_note(&self) -> Option<&Text> {
        self.presenter_note_of(self.page())
    }

    pub(super) fn presenter_note_of(&self, page: Page) -> Option<&Text> {
        if page.kind == PageKind::Answer
            && let Some(note) = self.lesson.beats[page.beat].staging.answer_note.as_ref()
        {
            return Some(note);
        }
        self.lesson.beats[page.beat].note.as_ref()
    }

    /// The text of the current page, without its question.
    pub fn page_text(&self) -> Vec<Text> {
        self.text_without_question(self.page())
    }

    pub(crate) fn text_with_question_at(&self, page_index: usize) -> Vec<Text> {
        self.text_with_question(self.pages[page_index])
    }

    pub(crate) fn text_with_question(&self, page: Page) -> Vec<Text> {
        let mut texts = self.text_without_question(page);
        if page.kind == PageKind::Question {
            texts.extend(self.lesson.beats[page.beat].question.as_ref().map(|question| question.ask.clone()));
        }
        texts
    }

    /// A page's text in reading order: its headline, its slide and narration, the source that it cites, and any chat
    /// between user and agent.
    pub(super) fn text_without_question(&self, page: Page) -> Vec<Text> {
        let staging = self.staging_of(page);
        let mut narration = self.narration_of(page).to_vec();
        // The lines of a code listing are left out, but the sentences that explain its numbered steps are included.
        narration.extend(staging.code.iter().flat_map(Code::steps).map(Step::sentence));

        let mut texts = Vec::from_iter(staging.headline.clone());
        match &staging.slide {
            Some(Slide::Text { title, link }) => {
                texts.extend(title.clone());
                for chart_bar in &staging.bars {
                    texts.push(Text::new(&format!("{}: {}.", chart_bar.label, chart_bar.value_text())));
                }
                texts.extend(narration);
                texts.extend(link.clone());
            }
            // This slide lists each party's job, such as "Model: proposes the call."
            Some(Slide::Diagram(parties)) => {
                texts.extend(narration);
                texts.extend(parties.each().map(|(party, job)| Text::new(&format!("{party}: {job}."))));
            }
            // Use the listing's title, so that the page's text is not empty.
            Some(Slide::Code) if narration.is_empty() => {
                let title = match &staging.code {
                    Some(Code::Own(speakers_listing)) => speakers_listing.title.clone(),
                    _ => None,
                };
                texts.push(title.unwrap_or_else(|| Text::new("A page of code.")));
            }
            _ => texts.extend(narration),
        }

        texts.extend(staging.source.clone());
        if let Some(chat) = &staging.chat {
            let messages = [("User", &chat.user), ("Agent", &chat.agent)];
            texts.extend(messages.map(|(name, message)| Text::new(&format!("{name}: {message}"))));
        }
        texts
    }
}
