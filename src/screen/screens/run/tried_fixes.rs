//! The fixes that the lesson has tried so far, for the title row: `earlier: × naive retry  now: ✓ pinned key`.
//!
//! A lesson page can name the fix that it tries. The fix's mark depends on how the page's run ends:
//!
//! - A cross, once the audience has seen the ledger contradict the agent's report. Later pages never remove it.
//! - A tick, if the ledger agrees with the report.
//! - A neutral pointer otherwise.

use retryscope_core::lesson::Pane;
use retryscope_core::model::Text;

use super::agreement::Agreement;
use crate::lesson::input::PageInput;
use crate::lesson::state::{LessonState, PageKind};
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::lines::LineBuilder;

/// The fixes in the order in which they first appeared.
#[derive(Clone, Debug, Default)]
pub(crate) struct TriedFixes(Vec<TriedFix>);

#[derive(Clone, Debug)]
struct TriedFix {
    name: Text,
    agreement: Agreement,
}

impl TriedFixes {
    /// The fixes of the pages before the current page. Empty unless the current page tries a fix too.
    pub(crate) fn before_current_page(lesson: &LessonState) -> Self {
        let mut fixes = Self::default();
        if lesson.staging().fix_name.is_some() {
            for (name, run, at) in lesson.earlier_fixes() {
                fixes.add(name, run.simulate().map_or(Agreement::Undecided, |trace| Agreement::at(&trace, at)));
            }
        }
        fixes
    }

    fn add(&mut self, name: &Text, agreement: Agreement) {
        match self.0.iter_mut().find(|fix| fix.name == *name) {
            // A fix that has failed once keeps its cross.
            Some(fix) if fix.agreement == Agreement::Disagree => {}
            Some(fix) => fix.agreement = agreement,
            None => self.0.push(TriedFix { name: name.clone(), agreement }),
        }
    }

    /// Lists these fixes and the current page's fix. The oldest are dropped until the line fits in `columns`.
    pub(crate) fn line(&self, page: &PageInput<'_>, columns: usize) -> Option<LineBuilder> {
        let current_fix = page.lesson_on_screen()?.staging().fix_name.as_ref()?;
        let mut all = self.clone();
        all.add(current_fix, revealed_agreement(page));

        // The current fix comes last, even if the lesson has returned to it.
        let Self(mut fixes) = all;
        fixes.sort_by_key(|fix| fix.name == *current_fix);
        (0..fixes.len())
            .map(|dropped| marked_names(page.view.appearance, &fixes[dropped..], current_fix))
            .find(|line| line.width() <= columns)
    }
}

/// The result of the current page's fix, as far as the audience may know it yet.
fn revealed_agreement(page: &PageInput<'_>) -> Agreement {
    if page.lesson.staging().hide.contains(&Pane::Ledger) {
        return Agreement::Undecided;
    }

    let is_question = page.lesson.page().kind == PageKind::Question;
    let is_still_playing = page.view.clock.at < page.page_end_time();
    match Agreement::at(page.view.trace(), page.view.clock.at) {
        // A tick waits until the question is answered and the page has played to its end.
        Agreement::Agree if is_question || is_still_playing => Agreement::Undecided,
        agreement => agreement,
    }
}

/// Each fix's mark and name. Only the current fix has a colour. The others are labelled, because their marks would
/// otherwise read as results of this page's fault.
fn marked_names(appearance: Appearance, fixes: &[TriedFix], current_fix: &Text) -> LineBuilder {
    let mut line = LineBuilder::new(appearance);
    for (index, TriedFix { name, agreement }) in fixes.iter().enumerate() {
        let is_current = name == current_fix;
        if index == 0 && !is_current {
            line = line.text(StyleRole::Dim, " earlier:");
        } else if index > 0 && is_current {
            line = line.text(StyleRole::Dim, " now:");
        }

        let (role, glyph) = match agreement {
            Agreement::Disagree => (StyleRole::Bad, Glyph::Failed),
            Agreement::Agree => (StyleRole::Good, Glyph::Done),
            Agreement::ReportedUnknown | Agreement::Undecided => (StyleRole::Title, Glyph::Chosen),
        };
        let role = if is_current { role } else { StyleRole::Dim };
        line = line.text(StyleRole::Text, " ").glyph(role, glyph).text(role, format!(" {name} "));
    }
    line
}
