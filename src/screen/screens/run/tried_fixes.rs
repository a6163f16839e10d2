//! The fixes that the lesson has tried so far, for the title row: `× naive retry  × hashed key  ✓ pinned key`.
//!
//! A page names its fix, and the runs decide the mark. A fix keeps a cross once the audience has seen the ledger
//! contradict the agent's report (`Disagree`). It has a tick if they `Agree`, but not while the page is still playing
//! or asking its question. Only the open page's fix has a colour.

use retryscope_core::internal::lesson::tried_fix;
use retryscope_core::lesson::Pane;
use retryscope_core::model::Text;

use super::agreement::Agreement;
use crate::lesson::input::PageInput;
use crate::lesson::state::{LessonState, PageKind};
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::LineBuilder;

/// The fixes in the order in which they first appeared.
#[derive(Clone, Debug, Default)]
pub(crate) struct TriedFixes(Vec<(Text, Agreement)>);

impl TriedFixes {
    /// The fixes of the pages before the open one. Empty unless that page names one too.
    pub(crate) fn before(lesson: &LessonState) -> Self {
        let mut fixes = Self::default();
        if tried_fix(lesson.staging()).is_some() {
            for (name, run, at) in lesson.earlier_fixes() {
                fixes.add(name, run.simulate().map_or(Agreement::Open, |trace| Agreement::at(&trace, at)));
            }
        }
        fixes
    }

    fn add(&mut self, name: &Text, seen: Agreement) {
        match self.0.iter_mut().find(|(known, _)| known == name) {
            Some((_, known)) if *known == Agreement::Disagree => {}
            Some((_, known)) => *known = seen,
            None => self.0.push((name.clone(), seen)),
        }
    }

    /// These fixes and the open page's, as far as the clock has shown it. The oldest are dropped until it fits.
    pub(crate) fn line(&self, page: &PageInput<'_>, columns: usize) -> Option<LineBuilder> {
        let staging = page.open_lesson()?.staging();
        let current = tried_fix(staging)?;
        let is_hidden = staging.hide.contains(&Pane::Ledger);
        let is_undecided = page.lesson.page().kind == PageKind::Question || page.view.clock.at < page.page_time();
        let agreement = Agreement::at(page.view.trace(), page.view.clock.at);
        let is_tick_too_early = agreement == Agreement::Agree && is_undecided;
        let seen = if is_hidden || is_tick_too_early { Agreement::Open } else { agreement };
        let mut fixes = self.clone();
        fixes.add(current, seen);

        for first in 0..fixes.0.len() {
            let mut line = LineBuilder::new(page.view.appearance);
            for (name, agreement) in &fixes.0[first..] {
                let (role, glyph) = match agreement {
                    Agreement::Disagree => (StyleRole::Bad, Glyph::Failed),
                    Agreement::Agree => (StyleRole::Good, Glyph::Done),
                    Agreement::Unknown | Agreement::Open => (StyleRole::Title, Glyph::Chosen),
                };
                let role = if name == current { role } else { StyleRole::Dim };
                line = line.text(StyleRole::Text, " ").glyph(role, glyph).text(role, format!(" {name} "));
            }
            if line.width() <= columns {
                return Some(line);
            }
        }
        None
    }
}
