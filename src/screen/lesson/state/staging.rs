//! The presentation of the current page: its staging and its words.
//!
//! A beat with a question has two pages, `Question` and `Answer`, each with its own staging. Any other beat has one
//! ordinary page, which usually shows a run. The released name of that kind of page is `PageKind::Text`.
//!
//! A page's *words* are its contents as a list of plain texts. For example, a chat's message becomes `Agent: Done.`

use std::sync::LazyLock;

use retryscope_core::internal::lesson::{self, Step, answer_note, bars, code_steps, recipe_decisions};
use retryscope_core::lesson::{Code, Slide, Staging};
use retryscope_core::model::Text;

use super::{LessonState, Page, PageKind};
use crate::frame::input::Medium;

/// The presentation of a page that has none of its own.
static DEFAULT_STAGING: LazyLock<Staging> = LazyLock::new(Staging::default);

impl LessonState {
    /// How the current page is presented.
    pub fn staging(&self) -> &Staging {
        self.staging_of(self.page())
    }

    pub(super) fn staging_of(&self, page: Page) -> &Staging {
        match (self.beat_stagings.get(page.beat), page.kind) {
            (Some(staging), PageKind::Text | PageKind::Question) => &staging.page,
            (Some(staging), PageKind::Answer) => &staging.answer,
            (None, _) | (_, PageKind::Results) => &DEFAULT_STAGING,
        }
    }

    /// Whether the page is a recipe: numbered steps, and a table of decisions that says what follows each response.
    pub(crate) fn is_on_recipe(&self) -> bool {
        !recipe_decisions(self.staging()).is_empty()
    }

    /// Whether one of the pages is a recipe.
    pub(crate) fn has_recipe(&self) -> bool {
        self.beat_stagings.iter().any(|beat| !recipe_decisions(&beat.page).is_empty())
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
        let is_hidden = self.beat_stagings.get(self.page().beat).is_some_and(|beat| lesson::hides_picture(&beat.page));
        is_hidden && self.beat().question.is_some()
    }

    /// The presenter note of the current page. An answer page without a note uses its question's note.
    pub(crate) fn presenter_note(&self) -> Option<&Text> {
        if self.page().kind == PageKind::Answer
            && let Some(note) = self.beat_stagings.get(self.page().beat).and_then(answer_note)
        {
            return Some(note);
        }
        self.beat().note.as_ref()
    }

    /// All the words of the current page, except for its question and its code.
    pub fn page_text(&self) -> Vec<Text> {
        self.text_of(self.page())
    }

    /// The words of the next page, with its question. Empty on a last page.
    pub(crate) fn next_page_text(&self) -> Vec<Text> {
        self.next_index().map_or_else(Vec::new, |index| self.text_with_question(self.pages[index]))
    }

    pub(crate) fn text_with_question(&self, page: Page) -> Vec<Text> {
        let mut texts = self.text_of(page);
        if page.kind == PageKind::Question {
            texts.extend(self.lesson.beats[page.beat].question.as_ref().map(|question| question.ask.clone()));
        }
        texts
    }

    /// A page's words in reading order: its headline, its slide and sentences, the source that it cites, and any chat
    /// between user and agent.
    pub(super) fn text_of(&self, page: Page) -> Vec<Text> {
        let staging = self.staging_of(page);
        let mut sentences = self.narration_of(page).to_vec();
        sentences.extend(staging.code.iter().flat_map(code_steps).map(Step::sentence));

        let mut texts = Vec::from_iter(staging.headline.clone());
        match &staging.slide {
            Some(Slide::Text { title, link }) => {
                texts.extend(title.clone());
                for chart_bar in bars(staging) {
                    texts.push(Text::new(&format!("{}: {}.", chart_bar.label, chart_bar.value_text())));
                }
                texts.extend(sentences);
                texts.extend(link.clone());
            }
            // This slide lists each party's job, such as "Model: proposes the call."
            Some(Slide::Diagram(parties)) => {
                texts.extend(sentences);
                texts.extend(parties.each().map(|(party, job)| Text::new(&format!("{party}: {job}."))));
            }
            Some(Slide::Code) if sentences.is_empty() => {
                let title = match &staging.code {
                    Some(Code::Own(speakers_listing)) => speakers_listing.title.clone(),
                    _ => None,
                };
                texts.push(title.unwrap_or_else(|| Text::new("A page of code.")));
            }
            _ => texts.extend(sentences),
        }

        texts.extend(staging.source.clone());
        if let Some(chat) = &staging.chat {
            let messages = [("User", &chat.user), ("Agent", &chat.agent)];
            texts.extend(messages.map(|(name, message)| Text::new(&format!("{name}: {message}"))));
        }
        texts
    }
}
