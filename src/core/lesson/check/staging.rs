//! Validates the fields of a [beat](crate::lesson) that say how it is presented.
//!
//! A page's *staging* comes from fields such as these:
//!
//! ```text
//! "focus": ["ledger"]     Highlights the Ledger column.
//! "hide": ["in-flight"]   Replaces the In flight column with a question mark.
//! "compare": "keys"       Compares the keys of the calls within the page's run.
//! "versus": {…}           Shows a second run below the page's own, under another fault.
//! "model": […]            Captions each attempt with the model's words.
//! "fix": "…"              Names the fix that the run tries.
//! "setup": "…"            Replaces the headline while the page plays.
//! "stop": {…}             Pauses the run on the way, and waits for the speaker.
//! ```
//!
//! `Beat` has longer names for some fields of the file: `model` is `attempt_captions`, `fix` is `fix_name`, `setup` is
//! `headline_while_playing`, and `lanes` is `has_progress_bar`.

use super::Resolver;
use crate::lesson::form::{Beat, ChapterOutline, ScreenName};
use crate::lesson::{BeatStaging, Finding, Pane, Slide, Staging, Versus, limits};
use crate::model::Text;

const TEXT_PARAGRAPHS_MAX: usize = 20;
/// The most bars in the bar chart of a text slide.
const BARS_MAX: usize = 4;

impl Resolver {
    /// Checks and collects the staging of a beat's pages. The caller adds the times at which their clocks stop.
    pub(super) fn resolve_staging(&mut self, path: &str, chapter: &ChapterOutline, beat: &Beat) -> BeatStaging {
        self.check_page(path, beat);
        BeatStaging {
            page: self.resolve_page_staging(path, beat),
            answer: self.resolve_answer_staging(path, beat),
            answer_note: beat.question.as_ref().and_then(|question| question.reveal.note.clone()),
            chapter_duration: chapter.duration,
            short_chapter_duration: chapter.short_duration.or(chapter.duration),
        }
    }

    fn check_page(&mut self, path: &str, beat: &Beat) {
        self.check_fields_of_screen(path, beat);
        self.check_code(path, beat.code.as_ref(), beat.screen);
        if let Some(chat) = &beat.chat {
            self.check_text(format!("{path}.chat.user"), &chat.user, limits::CHAT);
            self.check_text(format!("{path}.chat.agent"), &chat.agent, limits::CHAT);
            let ledger_title = &chat.records;
            self.check_text(format!("{path}.chat.records"), ledger_title, limits::PANE_TITLE);
            if beat.code.is_some() {
                self.error(format!("{path}.code"), "found both code and chat, allowed: one of them on a page");
            }
        }

        self.check_headline_and_run_titles(path, beat.headline.as_ref(), beat.versus.as_ref());
        if beat.headline.is_some() && beat.question.is_some() {
            let message =
                "found a headline on a question, allowed: in its reveal, because the question is the headline";
            self.error(format!("{path}.headline"), message);
        }
        // Only the three columns can be hidden, and not the timeline (`Pane::Timeline`).
        if let Some(index) = beat.hide.iter().position(|pane| *pane == Pane::Timeline) {
            self.error(format!("{path}.hide[{index}]"), "found \"timeline\", allowed: agent, in-flight or ledger");
        }

        for (n, attempt_caption) in beat.attempt_captions.iter().enumerate() {
            self.reject_blank_or_huge(format!("{path}.model[{n}]"), attempt_caption);
        }
        if let Some(fix_name) = &beat.fix_name {
            self.check_text(format!("{path}.fix"), fix_name, limits::NAME);
        }
        if let Some(headline_while_playing) = &beat.headline_while_playing {
            self.check_text(format!("{path}.setup"), headline_while_playing, limits::HEADLINE);
        }
    }

    fn resolve_page_staging(&mut self, path: &str, beat: &Beat) -> Staging {
        // On a run page, `link` cites a source. On a text page, it is content, and goes into `Slide::Text`.
        let source = if beat.screen == ScreenName::Run { beat.link.clone() } else { None };
        if let Some(source) = &source {
            self.reject_blank_or_huge(format!("{path}.link"), source);
        }

        Staging {
            headline: beat.headline.clone(),
            focus: beat.focus.clone(),
            hide: beat.hide.clone(),
            model: beat.attempt_captions.clone(),
            versus: beat.versus.clone(),
            source,
            code: beat.code.clone(),
            chat: beat.chat.clone(),
            slide: self.resolve_slide(path, beat),
            bars: beat.bars.clone(),
            call_comparison: beat.call_comparison,
            fix_name: beat.fix_name.clone(),
            headline_while_playing: beat.headline_while_playing.clone(),
            stop: None,
            has_progress_bar: beat.has_progress_bar,
        }
    }

    fn resolve_answer_staging(&mut self, path: &str, beat: &Beat) -> Staging {
        let Some(question) = &beat.question else { return Staging::default() };
        let reveal = &question.reveal;
        let path = format!("{path}.question.reveal");
        self.check_code(&path, reveal.code.as_ref(), ScreenName::Run);
        self.check_headline_and_run_titles(&path, reveal.headline.as_ref(), reveal.versus.as_ref());
        if let Some(note) = &reveal.note {
            self.check_text(format!("{path}.note"), note, limits::NOTE);
        }

        let answer = Staging {
            headline: reveal.headline.clone(),
            focus: reveal.focus.clone(),
            versus: reveal.versus.clone(),
            code: reveal.code.clone(),
            has_progress_bar: reveal.has_progress_bar,
            ..Staging::default()
        };
        if reveal.run.is_some() {
            return answer;
        }
        // The answer has no run of its own, so it continues the question's run. That run keeps its labels.
        Staging {
            model: beat.attempt_captions.clone(),
            call_comparison: beat.call_comparison,
            fix_name: beat.fix_name.clone(),
            ..answer
        }
    }

    fn check_headline_and_run_titles(&mut self, path: &str, headline: Option<&Text>, versus: Option<&Versus>) {
        if let Some(headline) = headline {
            self.check_text(format!("{path}.headline"), headline, limits::HEADLINE);
        }
        for (n, title) in versus.iter().flat_map(|versus| &versus.titles).enumerate() {
            self.check_text(format!("{path}.versus.titles[{n}]"), title, limits::PANE_TITLE);
        }
    }

    /// Rejects the fields that the beat's screen would ignore.
    fn check_fields_of_screen(&mut self, path: &str, beat: &Beat) {
        let is_run = beat.screen == ScreenName::Run;
        let is_text = beat.screen == ScreenName::Text;
        let is_summary = beat.screen == ScreenName::Summary;
        let reveal = beat.question.as_ref().map(|question| &question.reveal);

        for (field, is_set, is_allowed, allowed_screens) in [
            ("focus", !beat.focus.is_empty(), is_run, "run"),
            ("hide", !beat.hide.is_empty(), is_run, "run"),
            ("model", !beat.attempt_captions.is_empty(), is_run, "run"),
            ("compare", beat.call_comparison.is_some(), is_run, "run"),
            ("fix", beat.fix_name.is_some(), is_run, "run"),
            ("setup", beat.headline_while_playing.is_some(), is_run || is_summary, "run or summary"),
            ("stop", beat.stop.is_some(), is_run || is_summary, "run or summary"),
            ("lanes", beat.has_progress_bar, is_run, "run"),
            ("question.reveal.stop", reveal.is_some_and(|reveal| reveal.stop.is_some()), is_run, "run"),
            ("question.reveal.lanes", reveal.is_some_and(|reveal| reveal.has_progress_bar), is_run, "run"),
            ("versus", beat.versus.is_some(), is_run, "run"),
            ("chat", beat.chat.is_some(), is_run, "run"),
            // A question works on any screen but a slide. The error suggests only the usual one.
            ("question", beat.question.is_some(), !beat.screen.is_slide(), "run"),
            ("code", beat.code.is_some(), is_run || beat.screen == ScreenName::Code, "run or code"),
            ("title", beat.title.is_some(), is_text, "text"),
            ("bars", !beat.bars.is_empty(), is_text, "text"),
            ("link", beat.link.is_some(), is_run || is_text, "run or text"),
            ("roles", beat.roles.is_some(), beat.screen == ScreenName::Diagram, "diagram"),
        ] {
            if is_set && !is_allowed {
                let message =
                    format!("found {field} on the screen {}, allowed: if screen is {allowed_screens}", beat.screen);
                self.error(format!("{path}.{field}"), message);
            }
        }
    }

    fn resolve_slide(&mut self, path: &str, beat: &Beat) -> Option<Slide> {
        match beat.screen {
            ScreenName::Text => {
                self.check_text_page(path, beat);
                Some(Slide::Text { title: beat.title.clone(), link: beat.link.clone() })
            }
            ScreenName::Code => {
                if beat.code.is_none() {
                    self.error(format!("{path}.code"), "missing field; a code page needs it");
                }
                Some(Slide::Code)
            }
            ScreenName::Diagram => {
                let Some(roles) = &beat.roles else {
                    self.error(format!("{path}.roles"), "missing field; a diagram needs it");
                    return None;
                };
                for (name, text) in roles.each() {
                    self.check_text(format!("{path}.roles.{}", name.to_lowercase()), text, limits::DIAGRAM_ROLE);
                }
                Some(Slide::Diagram(roles.clone()))
            }
            ScreenName::Run | ScreenName::Summary | ScreenName::CompareStrategies | ScreenName::CompareFaults => None,
        }
    }

    fn check_text_page(&mut self, path: &str, beat: &Beat) {
        let paragraphs = beat.say.as_deref().unwrap_or_default();
        if beat.title.is_none() && beat.link.is_none() && paragraphs.is_empty() && beat.bars.is_empty() {
            self.error(path, "found an empty text page, allowed: at least one of title, say, link and bars");
        }

        if beat.bars.len() > BARS_MAX {
            let message = format!("found {} bars, allowed: at most {BARS_MAX}", beat.bars.len());
            return self.error(format!("{path}.bars"), message);
        }
        for (n, bar) in beat.bars.iter().enumerate() {
            self.check_text(format!("{path}.bars[{n}].label"), &bar.label, limits::BAR_LABEL);
        }

        if paragraphs.len() > TEXT_PARAGRAPHS_MAX {
            let message = format!("found {} paragraphs, allowed: at most {TEXT_PARAGRAPHS_MAX}", paragraphs.len());
            return self.error(format!("{path}.say"), message);
        }
        for (field, text) in [("title", &beat.title), ("link", &beat.link)] {
            if let Some(text) = text {
                self.reject_blank_or_huge(format!("{path}.{field}"), text);
            }
        }
        for (n, text) in paragraphs.iter().enumerate() {
            self.reject_blank_or_huge(format!("{path}.say[{n}]"), text);
        }

        let texts = beat.title.iter().chain(paragraphs).chain(&beat.link);
        let limit = limits::TEXT_PAGE;
        // A bar takes two rows, one of them for its label.
        let rows = texts.map(|text| limit.rows_of(text)).sum::<usize>() + 2 * beat.bars.len();
        if rows > limit.rows {
            let message = format!("{rows} lines of {} columns, but only {} fit", limit.columns, limit.rows);
            self.warnings.push(Finding::at_path(path, format!("{message}; it may be truncated")));
        }
    }

    /// Like `check_text`, but without the warning that a text does not fit its place on the screen.
    pub(super) fn reject_blank_or_huge(&mut self, path: String, text: &Text) {
        if let Some(message) = limits::text_error(text) {
            self.error(path, message);
        }
    }
}
