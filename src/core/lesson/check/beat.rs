//! Checks one beat of a lesson file, and resolves its run and its times.
//!
//! A beat appears as one *page*, followed by an answer page if it has a question. For example, a page plays a run up to
//! its first timeout and asks what happens next, and the answer page plays the rest. A page of text, code or a diagram
//! is a *slide*.
//!
//! Every `path` is the place in the file that an error names, such as `chapters[0].beats[2]`.

use super::Resolver;
use super::stop::PlayingPage;
use crate::lesson::form::{Beat, ChapterOutline, Future, ScreenName};
use crate::lesson::limits::{self, Limit};
use crate::lesson::presentation::hides_picture;
use crate::lesson::{Finding, ResolvedBeat, Staging, paragraph};
use crate::model::Text;

const SENTENCES_MAX: usize = 2;

impl Resolver {
    /// Checks a beat, and adds it if it can be resolved. After an error, the checks continue as far as they can, so
    /// that one error does not hide another.
    pub(super) fn add_beat(&mut self, path: &str, chapter_index: usize, chapter: &ChapterOutline, beat: Beat) {
        let mut staging = self.resolve_staging(path, chapter, &beat);
        self.check_beat_narration(path, &beat, &staging.page);
        self.check_note_and_question(path, &beat);

        // The remaining checks need the run.
        let Some(run) = self.stated_or_inherited_run(path, &beat) else { return };
        staging.run = Some(self.runs[run].spec.clone());
        self.check_marks(path, &beat.mark, beat.screen, run);
        // `versus` compares the run with the same run under another fault.
        self.check_versus_run(path, beat.versus.as_ref(), run);
        let time_if_valid = self.resolve_time(format!("{path}.at"), beat.at, run);

        // Resolving a question also writes the run and the `stop` of its answer page into `staging`.
        let question_result = match beat.question {
            Some(question) => self.resolve_question(path, question, run, time_if_valid, &mut staging).map(Some),
            None => Ok(None),
        };

        // A page that plays its run can pause on the way, at its `stop`.
        if let Some(stop) = &beat.stop
            && let Some(end) = time_if_valid
        {
            let playing = PlayingPage { screen: beat.screen, staging: &staging.page, run, end };
            staging.page.stop = self.resolve_stop(path, stop, playing);
        }

        // All errors have been reported by now.
        let (Some(at), Ok(question)) = (time_if_valid, question_result) else { return };
        self.stagings.push(staging);
        self.beats.push(ResolvedBeat {
            chapter: chapter_index,
            title: chapter.title.clone(),
            scenario: self.runs[run].spec.to_scenario(),
            screen: beat.screen.view(),
            at,
            hidden: beat.future == Future::Hidden,
            say: beat.say.unwrap_or_default(),
            note: beat.note,
            question,
            mark: beat.mark,
        });
    }

    fn check_beat_narration(&mut self, path: &str, beat: &Beat, page_staging: &Staging) {
        // On a text slide, `say` holds whole paragraphs, which `check_text_page` checks.
        if beat.screen == ScreenName::Text {
            return;
        }

        let is_optional = beat.screen.is_slide() || beat.headline.is_some() || beat.question.is_some();
        if let Some(say) = &beat.say {
            let is_question_without_picture = beat.question.is_some() && hides_picture(page_staging);
            let limit = if is_question_without_picture { limits::SAY_WITHOUT_PICTURE } else { limits::SAY };
            self.check_sentences(path, say, limit);
        } else if !is_optional {
            self.error(format!("{path}.say"), "missing field; a page needs a headline or a sentence");
        }
    }

    fn check_note_and_question(&mut self, path: &str, beat: &Beat) {
        if let Some(note) = &beat.note {
            self.check_text(format!("{path}.note"), note, limits::NOTE);
        }
        if let Some(question) = &beat.question {
            self.check_question(&format!("{path}.question"), question);
            // `future` says whether the stage shows the events after the beat's time.
            if beat.future == Future::Shown {
                let message = "found \"shown\" on a question, allowed: hidden, so that the answer is not given away";
                self.error(format!("{path}.future"), message);
            }
        }
    }

    pub(super) fn check_sentences(&mut self, path: &str, sentences: &[Text], limit: Limit) {
        let path = format!("{path}.say");
        match sentences.len() {
            0 => return self.error(path, "found no sentences, allowed: one or two"),
            1..=SENTENCES_MAX => {}
            n => self.warnings.push(Finding::at_path(&path, format!("{n} sentences; one or two are easier to read"))),
        }
        for (n, sentence) in sentences.iter().enumerate() {
            if sentence.trim().is_empty() {
                return self.error(format!("{path}[{n}]"), "found no words, allowed: text");
            }
        }
        self.check_text(path, &paragraph(sentences), limit);
    }
}
