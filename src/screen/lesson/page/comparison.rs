//! The two quizzes of a workshop, topic by topic.
//!
//! ```text
//!  The room got 42 % right before, and 83 % now.
//!
//!                    Before            After
//! A rejected retry    25 % ███········   75 % ████████···
//! ```

use ratatui::text::Line;
use retryscope_core::model::text::width;

use crate::lesson::input::PageInput;
use crate::lesson::quiz_score::{QuestionScore, compared_totals, percent};
use crate::lesson::state::LessonState;
use crate::lesson::workshop::WorkshopQuiz;
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::headline;
use crate::widgets::lines::{LineBuilder, wrap_styled};
use crate::widgets::text_block::{SectionPriority, TextBlock};

/// The width of `  100 % `, which stands before each bar.
const SHARE_COLUMNS: usize = 8;
const BAR_COLUMNS_MAX: usize = 40;

pub(super) struct BeforeAndAfter<'a> {
    topics: Vec<&'a str>,
    /// The scores of each topic, before and after.
    scores: Vec<[QuestionScore; 2]>,
    /// The file with the first quiz, if that was taken before the program last started.
    first_quiz_file: Option<&'a str>,
    is_first_quiz_finished: bool,
}

impl<'a> BeforeAndAfter<'a> {
    /// `None` unless the page belongs to the second quiz, and some topic has answers in both quizzes.
    pub(super) fn of_page(input: &PageInput<'a>) -> Option<Self> {
        let after = input.lesson;
        if after.workshop_quiz != Some(WorkshopQuiz::After) {
            return None;
        }
        if let Some(before) = input.first_quiz_of_this_session.filter(|quiz| quiz.participants() > 0) {
            return Self::of_common_topics(&scores_by_topic(before), after, None, before.is_quiz_finished());
        }

        // Nobody has taken the first quiz since the program started, so use its saved results.
        let saved = input.saved_first_quiz?;
        let before: Vec<_> = saved.scores.iter().map(|(topic, score)| (topic.as_str(), *score)).collect();
        Self::of_common_topics(&before, after, Some(&saved.file_name), saved.is_finished)
    }

    fn of_common_topics(
        before: &[(&str, QuestionScore)],
        after: &'a LessonState,
        first_quiz_file: Option<&'a str>,
        is_first_quiz_finished: bool,
    ) -> Option<Self> {
        let common_topics = scores_by_topic(after).into_iter().filter_map(|(topic, score_after)| {
            let (_, score_before) = before.iter().find(|(other, _)| *other == topic)?;
            Some((topic, [*score_before, score_after]))
        });
        let (topics, scores): (Vec<_>, Vec<_>) = common_topics.unzip();
        let has_both_totals = compared_totals(&scores).iter().all(Option::is_some);
        has_both_totals.then_some(Self { topics, scores, first_quiz_file, is_first_quiz_finished })
    }

    pub(super) fn add_to(&self, text: &mut TextBlock, appearance: Appearance, columns: usize) {
        let [before, after] = compared_totals(&self.scores).map(percent);
        headline::add(text, appearance, &format!("The room got {before} right before, and {after} now."), columns);
        text.add(SectionPriority::High, [Line::default()]);
        self.add_table(text, appearance, columns);
        self.add_footnotes(text, appearance, columns);
    }

    /// The topics get at most half of the width, and the two quizzes share the rest.
    fn add_table(&self, text: &mut TextBlock, appearance: Appearance, columns: usize) {
        let topic_columns = self.topics.iter().map(|topic| width(topic)).max().unwrap_or(0).min(columns / 2);
        let bar_columns = ((columns - topic_columns) / 2).saturating_sub(SHARE_COLUMNS).min(BAR_COLUMNS_MAX);
        // The leading spaces give both headings the same width, so that each ends above the `%` of its column.
        let headings = LineBuilder::new(appearance)
            .pad_to(topic_columns)
            .text(StyleRole::Title, " Before")
            .pad_to(topic_columns + SHARE_COLUMNS + bar_columns)
            .text(StyleRole::Title, "  After");
        text.add(SectionPriority::Required, [headings.into_line()]);

        let mut rows = Vec::new();
        for (topic, scores) in self.topics.iter().zip(&self.scores) {
            let mut row = LineBuilder::new(appearance)
                .truncated_text(StyleRole::Text, topic, topic_columns)
                .pad_to(topic_columns);
            for (score, role) in scores.iter().zip([StyleRole::Dim, StyleRole::Good]) {
                let vote_count = score.of;
                let permille = u64::from(score.right) * 1_000 / u64::from(vote_count.max(1));
                row = row
                    .text(StyleRole::Text, format!("{:>width$} ", percent(score.share()), width = SHARE_COLUMNS - 1));
                row = row.progress_bar(role, bar_columns, permille, Glyph::Bar, Glyph::Dot);
            }
            rows.push(row.into_line());
        }
        text.add_spaced(rows);
    }

    fn add_footnotes(&self, text: &mut TextBlock, appearance: Appearance, columns: usize) {
        if !self.is_first_quiz_finished {
            text.add(
                SectionPriority::Required,
                wrap_styled(appearance, StyleRole::WARNING, "The first quiz is unfinished.", columns),
            );
        }
        if self.scores.iter().flatten().any(|score| score.of == 0) {
            let remark = "The totals count only topics with votes in both quizzes.";
            text.add(SectionPriority::Required, wrap_styled(appearance, StyleRole::Dim, remark, columns));
        }
        if let Some(name) = self.first_quiz_file {
            let source = format!("The first quiz is from {name}.");
            text.add(SectionPriority::Required, wrap_styled(appearance, StyleRole::Dim, &source, columns));
        }
    }
}

fn scores_by_topic(quiz: &LessonState) -> Vec<(&str, QuestionScore)> {
    quiz.questions_with_polls().map(|(beat, ..)| beat.title.as_str()).zip(quiz.quiz_scores()).collect()
}
