//! The links above every page of a lesson's advanced chapters: one back to the main lesson, and one to each chapter.

use retryscope_screen::app::App;

use super::lesson::{is_summary, section_id};
use crate::export::markup::{Element, element};

#[derive(Default)]
pub(super) struct Appendix {
    /// The link to the latest page of the main lesson, which in the end is its last.
    back_link: Option<Element>,
    chapter_links: Vec<Element>,
    /// The index of the latest chapter that has a link.
    latest_chapter: Option<usize>,
}

impl Appendix {
    /// Takes the open page. Pages must come in their order.
    pub(super) fn add_page(&mut self, app: &App) {
        let state = app.lesson_state();
        let chapter = state.beat().chapter;
        let link = element("a").attribute("href", format!("#{}", section_id(state)));

        if !state.is_advanced() {
            let label = if is_summary(app) { "Back to the summary" } else { "Back to the lesson" };
            self.back_link = Some(link.class("return").child(element("span").text(label)));
        } else if self.latest_chapter != Some(chapter) {
            self.latest_chapter = Some(chapter);
            self.chapter_links.push(element("li").child(link.text(&state.lesson.chapters[chapter].title)));
        }
    }

    /// `None` if the lesson has no advanced chapters.
    pub(super) fn into_navigation(self, heading: &str) -> Option<Element> {
        if self.chapter_links.is_empty() {
            return None;
        }
        let contents = element("details")
            .child(element("summary").text("Contents"))
            .child(element("ol").children(self.chapter_links));
        let navigation = element("nav").attribute("id", "appendix").attribute("aria-label", heading);
        Some(navigation.children(self.back_link).child(contents))
    }
}
