//! Validates the fields of a beat that say how it is presented.
//!
//! A *beat* is one step of a lesson. It has one page, or two if it asks a question: the file calls the answer page its
//! `reveal`. A page's *staging* is its headline, code, hidden columns and the like. Every `path` here is the position
//! in the file that an error names, such as `chapters[0].beats[2]`.

use super::Resolver;
use crate::lesson::folding::{FOLDED_LINES_MAX, fold_statement};
use crate::lesson::form::{Beat, ChapterOutline, ScreenName};
use crate::lesson::staging::{RecipeDecision, Step};
use crate::lesson::{BeatStaging, Code, Finding, Listing, Pane, Slide, Staging, Versus, limits};
use crate::model::Text;
use crate::model::text::width;

const CODE_LINES_MAX: usize = 200;
/// A step's number is one digit.
const STEPS_MAX: usize = 9;
const TEXT_PARAGRAPHS_MAX: usize = 20;
const BARS_MAX: usize = 4;
const DECISIONS_MAX: usize = 4;

impl Resolver {
    pub(super) fn staging(&mut self, path: &str, chapter: &ChapterOutline, beat: &Beat) -> BeatStaging {
        self.check_page(path, beat);
        BeatStaging {
            page: self.page_staging(path, beat),
            answer: self.answer_staging(path, beat),
            run: None,
            answer_run: None,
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
            self.check_text(format!("{path}.chat.records"), &chat.records, limits::CHAPTER);
            if beat.code.is_some() {
                self.error(format!("{path}.code"), "found both code and chat, allowed: one of them on a page");
            }
        }

        self.check_heading(path, beat.headline.as_ref(), beat.versus.as_ref());
        if beat.headline.is_some() && beat.question.is_some() {
            let message =
                "found a headline on a question, allowed: in its reveal, because the question is the headline";
            self.error(format!("{path}.headline"), message);
        }
        if let Some(index) = beat.hide.iter().position(|pane| *pane == Pane::Ladder) {
            self.error(format!("{path}.hide[{index}]"), "found \"timeline\", allowed: agent, in-flight or ledger");
        }

        for (n, words) in beat.model.iter().enumerate() {
            self.check_length(format!("{path}.model[{n}]"), words);
        }
        if let Some(fix) = &beat.fix {
            self.check_text(format!("{path}.fix"), fix, limits::NAME);
        }
        if let Some(setup) = &beat.setup {
            self.check_text(format!("{path}.setup"), setup, limits::HEADLINE);
        }
    }

    fn page_staging(&mut self, path: &str, beat: &Beat) -> Staging {
        // On a text page, the link belongs to the slide.
        let source = if beat.screen == ScreenName::Run { beat.link.clone() } else { None };
        if let Some(source) = &source {
            self.check_length(format!("{path}.link"), source);
        }

        Staging {
            headline: beat.headline.clone(),
            focus: beat.focus.clone(),
            hide: beat.hide.clone(),
            model: beat.model.clone(),
            versus: beat.versus.clone(),
            source,
            code: beat.code.clone(),
            chat: beat.chat.clone(),
            slide: self.slide(path, beat),
            bars: beat.bars.clone(),
            compare: beat.compare,
            fix: beat.fix.clone(),
            setup: beat.setup.clone(),
            stop: None,
            lanes: beat.lanes,
        }
    }

    fn answer_staging(&mut self, path: &str, beat: &Beat) -> Staging {
        let Some(question) = &beat.question else { return Staging::default() };
        let reveal = &question.reveal;
        let path = format!("{path}.question.reveal");
        self.check_code(&path, reveal.code.as_ref(), ScreenName::Run);
        self.check_heading(&path, reveal.headline.as_ref(), reveal.versus.as_ref());
        if let Some(note) = &reveal.note {
            self.check_text(format!("{path}.note"), note, limits::NOTE);
        }

        let own = Staging {
            headline: reveal.headline.clone(),
            focus: reveal.focus.clone(),
            versus: reveal.versus.clone(),
            code: reveal.code.clone(),
            lanes: reveal.lanes,
            ..Staging::default()
        };
        if reveal.run.is_some() {
            return own;
        }
        // The answer continues the question's run, so it keeps the fields that describe that run.
        Staging { model: beat.model.clone(), compare: beat.compare, fix: beat.fix.clone(), ..own }
    }

    fn check_heading(&mut self, path: &str, headline: Option<&Text>, versus: Option<&Versus>) {
        if let Some(headline) = headline {
            self.check_text(format!("{path}.headline"), headline, limits::HEADLINE);
        }
        for (n, title) in versus.iter().flat_map(|versus| &versus.titles).enumerate() {
            self.check_text(format!("{path}.versus.titles[{n}]"), title, limits::CHAPTER);
        }
    }

    /// Rejects the fields that the beat's screen would ignore.
    fn check_fields_of_screen(&mut self, path: &str, beat: &Beat) {
        let is_on = |screen| beat.screen == screen;
        let is_run = is_on(ScreenName::Run);
        let plays = is_run || is_on(ScreenName::Summary);
        let reveal = beat.question.as_ref().map(|question| &question.reveal);
        for (field, is_misplaced, screens) in [
            ("focus", !beat.focus.is_empty() && !is_run, "run"),
            ("hide", !beat.hide.is_empty() && !is_run, "run"),
            ("model", !beat.model.is_empty() && !is_run, "run"),
            ("compare", beat.compare.is_some() && !is_run, "run"),
            ("fix", beat.fix.is_some() && !is_run, "run"),
            ("setup", beat.setup.is_some() && !plays, "run or summary"),
            ("stop", beat.stop.is_some() && !plays, "run or summary"),
            ("lanes", beat.lanes && !is_run, "run"),
            ("question.reveal.stop", reveal.is_some_and(|reveal| reveal.stop.is_some()) && !is_run, "run"),
            ("question.reveal.lanes", reveal.is_some_and(|reveal| reveal.lanes) && !is_run, "run"),
            ("versus", beat.versus.is_some() && !is_run, "run"),
            ("chat", beat.chat.is_some() && !is_run, "run"),
            ("question", beat.question.is_some() && beat.screen.is_slide(), "run"),
            ("code", beat.code.is_some() && !is_run && !is_on(ScreenName::Code), "run or code"),
            ("title", beat.title.is_some() && !is_on(ScreenName::Text), "text"),
            ("bars", !beat.bars.is_empty() && !is_on(ScreenName::Text), "text"),
            ("link", beat.link.is_some() && !is_run && !is_on(ScreenName::Text), "run or text"),
            ("roles", beat.roles.is_some() && !is_on(ScreenName::Diagram), "diagram"),
        ] {
            if is_misplaced {
                let message = format!("found {field} on the screen {}, allowed: if screen is {screens}", beat.screen);
                self.error(format!("{path}.{field}"), message);
            }
        }
    }

    fn slide(&mut self, path: &str, beat: &Beat) -> Option<Slide> {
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
                    self.check_text(format!("{path}.roles.{}", name.to_lowercase()), text, limits::ROLE);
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
            return self
                .error(format!("{path}.bars"), format!("found {} bars, allowed: at most {BARS_MAX}", beat.bars.len()));
        }
        for (n, bar) in beat.bars.iter().enumerate() {
            self.check_text(format!("{path}.bars[{n}].label"), &bar.label, limits::OPTION);
        }
        if paragraphs.len() > TEXT_PARAGRAPHS_MAX {
            let message = format!("found {} paragraphs, allowed: at most {TEXT_PARAGRAPHS_MAX}", paragraphs.len());
            return self.error(format!("{path}.say"), message);
        }
        for (field, text) in [("title", &beat.title), ("link", &beat.link)] {
            if let Some(text) = text {
                self.check_length(format!("{path}.{field}"), text);
            }
        }
        for (n, text) in paragraphs.iter().enumerate() {
            self.check_length(format!("{path}.say[{n}]"), text);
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

    fn check_length(&mut self, path: String, text: &Text) {
        if let Some(message) = limits::text_error(text) {
            self.error(path, message);
        }
    }

    fn check_steps(&mut self, path: &str, steps: &[Step], lines: usize) {
        if steps.len() > STEPS_MAX {
            let message = format!("found {} steps, allowed: at most {STEPS_MAX}", steps.len());
            return self.error(format!("{path}.steps"), message);
        }
        for (n, Step { line, verb, text }) in steps.iter().enumerate() {
            let path = format!("{path}.steps[{n}]");
            if let Some(verb) = verb {
                self.check_text(format!("{path}.verb"), verb, limits::NAME);
            }
            self.check_text(format!("{path}.text"), text, limits::STEP);
            if !(1..=lines).contains(&usize::from(*line)) {
                self.error(format!("{path}.line"), format!("found {line}, allowed: a line from 1 to {lines}"));
            } else if steps[..n].iter().any(|earlier| earlier.line == *line) {
                self.error(format!("{path}.line"), format!("found {line} again, allowed: one step for each line"));
            }
        }
    }

    fn check_decisions(&mut self, path: &str, decisions: &[RecipeDecision], steps: &[Step]) {
        let path = format!("{path}.decisions");
        if decisions.len() > DECISIONS_MAX {
            return self.error(path, format!("found {} decisions, allowed: at most {DECISIONS_MAX}", decisions.len()));
        }
        if !decisions.is_empty() && steps.is_empty() {
            return self.error(path, "found decisions without steps, allowed: together with steps");
        }
        for (n, RecipeDecision { after, detail, .. }) in decisions.iter().enumerate() {
            self.check_text(format!("{path}[{n}].after"), after, limits::TITLE);
            if !detail.is_empty() {
                self.check_length(format!("{path}[{n}].detail"), detail);
            }
        }
    }

    fn check_code(&mut self, path: &str, code: Option<&Code>, screen: ScreenName) {
        let Some(Code::Own(Listing { title, language, lines, highlight, steps, decisions })) = code else { return };
        let path = format!("{path}.code");
        for (field, text) in [("title", title), ("language", language)] {
            if let Some(text) = text {
                self.check_text(format!("{path}.{field}"), text, limits::TITLE);
            }
        }

        let count = lines.len();
        if lines.iter().all(|line| line.is_empty()) {
            return self.error(format!("{path}.lines"), "found no code, allowed: at least one line");
        }
        if count > CODE_LINES_MAX {
            let message = format!("found {count} lines, allowed: at most {CODE_LINES_MAX}");
            return self.error(format!("{path}.lines"), message);
        }
        for line in lines.iter().filter(|line| !line.is_empty()) {
            self.check_length(format!("{path}.lines"), line);
        }
        for (n, line) in highlight.iter().enumerate() {
            if !(1..=count).contains(&usize::from(*line)) {
                let message = format!("found {line}, allowed: a line from 1 to {count}");
                self.error(format!("{path}.highlight[{n}]"), message);
            }
        }

        if !steps.is_empty() && screen != ScreenName::Code {
            let message = format!("found steps on the screen {screen}, allowed: if screen is code");
            return self.error(format!("{path}.steps"), message);
        }
        self.check_steps(&path, steps, count);
        self.check_decisions(&path, decisions, steps);

        if let Some(message) = code_overflow(lines, steps, screen) {
            self.warnings.push(Finding::at_path(format!("{path}.lines"), message));
        }
    }
}

/// The warning for a listing that does not fit on its screen, where each step takes one of the rows.
fn code_overflow(lines: &[Text], steps: &[Step], screen: ScreenName) -> Option<String> {
    let limit = if screen == ScreenName::Code { limits::CODE_PAGE } else { limits::CODE_PANE };
    let rows = limit.rows.saturating_sub(steps.len());

    let count = lines.len();
    let may_fold = screen != ScreenName::Code && count <= FOLDED_LINES_MAX;
    let columns = lines.iter().map(|line| if may_fold { folded_width(line) } else { width(line) }).max().unwrap_or(0);
    if count <= rows && columns <= limit.columns {
        return None;
    }
    Some(format!(
        "{count} lines of up to {columns} columns, but only {rows} of {} fit; it may be truncated",
        limit.columns
    ))
}

/// The columns that a line needs if it may be broken in two.
fn folded_width(line: &str) -> usize {
    let widest_part = fold_statement(line).iter().map(|part| width(part)).max().unwrap_or(0);
    widest_part.min(width(line))
}
