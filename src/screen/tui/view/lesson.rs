//! What the lesson puts on the screen: its words, its question, the hands that were counted.
//!
//! ```text
//! │ ? How many charges will the ledger hold in the end?                          │
//! │   1 none                                                                     │
//! │ ▸ 2 one              first  ████████ 12    second ███ 4                      │
//! │   3 two              first  ████ 6         second █████████ 14               │
//! │ Pick with 1 to 3; → plays it out; v counts hands.                            │
//! ```

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;

use super::lines::{self, Words, columns_in, cut, extent, styled, wrap};
use crate::lesson::{Choice, Pane, ResolvedBeat, ResolvedQuestion};
use crate::model::text::width;
use crate::tui::app::{App, Medium};
use crate::tui::lesson::{LessonState, PageKind, Poll, Score};
use crate::tui::theme::{Glyph, Look, StyleRole};

/// From so many votes of one address on, the speaker is told.
const CROWD_FROM: usize = 10;

/// What the caption says, in lines of at most `columns`. A page tells it in its own type.
pub(super) fn caption(app: &App, columns: usize) -> Vec<String> {
    let lesson = app.lesson_state();
    if app.medium == Medium::Page {
        return Vec::new();
    }
    if lesson.page().kind == PageKind::Results {
        let said = score_said(&lesson.score()).join(" ");
        return wrap(&format!("{said} The next page shows each answer."), columns);
    }
    wrap(&lesson.words().iter().map(|text| &**text).collect::<Vec<&str>>().join(" "), columns)
}

/// The question, or its answer; nothing where it only tells, and nothing on a page, which has buttons for it.
pub(super) fn panel(app: &App, columns: usize) -> Vec<Line<'static>> {
    let lesson = app.lesson_state();
    if lesson.is_at_end() && lesson.page().kind == PageKind::Text {
        return end(app, columns);
    }
    let question = lesson.beat().question.as_ref().filter(|_| app.medium == Medium::Terminal);
    let Some(question) = question else { return Vec::new() };
    match lesson.page().kind {
        PageKind::Text => Vec::new(),
        PageKind::Question => [ask(app, question, columns), answers(app, question, columns)].concat(),
        PageKind::Answer if app.plays_out() => {
            vec![hint(app.look, "Now playing. The next press skips to the answer.", columns)]
        }
        PageKind::Answer => reveal(app, question, columns),
        PageKind::Results => results(app.look, lesson, columns),
    }
}

pub(super) fn ask(app: &App, question: &ResolvedQuestion, columns: usize) -> Vec<Line<'static>> {
    let sign = Words::new(app.look).glyph(StyleRole::Unknown, Glyph::Unsure);
    lines::beside(sign, 2, StyleRole::Title, &question.ask, columns)
}

/// Which answer is marked: the one that hands are counted for, or the one that was picked.
pub(super) fn chosen(lesson: &LessonState) -> Option<usize> {
    if lesson.room { lesson.poll().choice } else { lesson.poll().picked }
}

/// The answers to pick from, with the hands that were counted, and how to pick.
pub(super) fn answers(app: &App, question: &ResolvedQuestion, columns: usize) -> Vec<Line<'static>> {
    let look = app.look;
    let lesson = app.lesson_state();
    let answer = |(n, option): (usize, &Choice)| {
        let is_chosen = chosen(lesson) == Some(n);
        let sign = if is_chosen { look.glyph(Glyph::Chosen) } else { " " };
        let role = if is_chosen && !lesson.room { StyleRole::Title } else { StyleRole::Text };
        let words = Words::new(look).say(StyleRole::Title, sign).say(StyleRole::Key, format!(" {} ", n + 1));
        with_hands(words.say(role, option.text.to_string()), lesson, n, columns)
    };
    let answers = question.options.iter().enumerate().map(answer);
    answers.chain([hint(look, &how_to_pick(app, question.options.len()), columns)]).collect()
}

fn how_to_pick(app: &App, last: usize) -> String {
    let lesson = app.lesson_state();
    let poll = app.lesson_state().poll();
    let is_first = poll.count == 0;
    if lesson.phones {
        let count = if is_first { "Tab: talk, and vote again" } else { "This is the second vote" };
        let shown = if poll.is_shown { "v hides them" } else { "v shows them" };
        // A room behind one router, or one laptop: who stands in the room can tell.
        let alone = app.analysis.phones.as_ref().map_or(0, |phones| phones.most_of_one_address);
        let alone = if alone >= CROWD_FROM { format!(", {alone} from one address") } else { String::new() };
        return format!("{} voted{alone}; {shown}. {count}. k: how to join.", poll.voted());
    }
    if lesson.room {
        let count = if is_first { "First" } else { "Second" };
        let next = if is_first { "Tab: discuss, then count again." } else { "The next page plays it out." };
        return format!("{count} count: 1 to {last} count a hand each. {next}");
    }
    match (poll.picked.is_some(), lesson.is_quiz()) {
        (true, _) if poll.is_closed => {
            "The answer has been seen: what was picked stands. Home twice starts anew.".to_owned()
        }
        _ if poll.is_closed => "The answer has been seen. Home twice starts anew.".to_owned(),
        (true, true) => "Picked. Until the end you can change your mind.".to_owned(),
        (false, true) => format!("Pick with 1 to {last}; answers are shown in the end."),
        (true, false) => "Picked. The next page plays it out; until then you can change your mind.".to_owned(),
        (false, false) => format!("Pick with 1 to {last}, then go on to see it played out. v counts hands."),
    }
}

/// What each question of a test is about, and whether it was answered rightly.
fn results(look: Look, lesson: &LessonState, columns: usize) -> Vec<Line<'static>> {
    let people = lesson.people();
    let line = |(beat, question, poll): (&ResolvedBeat, &ResolvedQuestion, &Poll)| {
        let right = poll.counted().nth(question.right).map_or(0, |votes| u32::from(votes[0]));
        let (role, glyph, said) = match poll.picked {
            _ if lesson.room => (StyleRole::Text, Glyph::Dot, format!("{right} of {people} right")),
            Some(picked) if picked == question.right => (StyleRole::Good, Glyph::Done, "right".to_owned()),
            Some(_) => (StyleRole::Bad, Glyph::Failed, "wrong".to_owned()),
            None => (StyleRole::Dim, Glyph::Dot, "not answered".to_owned()),
        };
        let words = Words::new(look).glyph(role, glyph).say(role, format!(" {said}: "));
        words.cut(StyleRole::Text, &beat.title, columns).line()
    };
    lesson.items().map(line).collect()
}

/// Which answers are right, and the reply to the one that was given.
pub(super) fn reveal(app: &App, question: &ResolvedQuestion, columns: usize) -> Vec<Line<'static>> {
    let look = app.look;
    let lesson = app.lesson_state();
    let answer = |(n, option): (usize, &Choice)| {
        let (role, glyph) = if option.right { (StyleRole::Good, Glyph::Done) } else { (StyleRole::Dim, Glyph::Failed) };
        let is_mine = lesson.poll().picked == Some(n) && !lesson.room;
        let mine = if width(&option.text) + 18 <= columns { " (your answer)" } else { " (yours)" };
        let mine = if is_mine { mine } else { "" };
        let words = Words::new(look).glyph(role, glyph).say(role, format!(" {} {}{mine}", n + 1, option.text));
        with_hands(words, lesson, n, columns)
    };
    let answers = question.options.iter().enumerate().map(answer).collect();
    [answers, lines::beside(Words::new(look), 2, StyleRole::Text, &why(lesson, question), columns)].concat()
}

/// The reply to the answer given, and where on the screen it is seen.
fn why(lesson: &LessonState, question: &ResolvedQuestion) -> String {
    let Some(reply) = lesson.reply(question) else { return String::new() };
    let place = match reply.see {
        None => return reply.why.to_string(),
        Some(Pane::Agent) => "what the agent has seen",
        Some(Pane::Wire) => "the wire",
        Some(Pane::Ledger) => "the ledger",
        Some(Pane::Ladder) => "space and time",
    };
    format!("{} Look at: {place}.", reply.why)
}

/// The hands for each option, as far as the room may see them: nothing where none count.
pub(super) fn counted(lesson: &LessonState) -> Option<Vec<[u16; 2]>> {
    let poll = lesson.poll();
    let counted: Vec<[u16; 2]> = poll.counted().collect();
    let is_secret = lesson.phones && lesson.page().kind == PageKind::Question && !poll.is_shown;
    let is_none = counted.iter().flatten().all(|hands| *hands == 0) && (!lesson.room || lesson.phones);
    (!is_secret && !is_none).then_some(counted)
}

/// An option with the hands that were counted for it, as bars that share one scale.
fn with_hands(words: Words, lesson: &LessonState, option: usize, columns: usize) -> Line<'static> {
    let Some(counted) = counted(lesson) else { return words.line() };
    let all = counted.iter().flatten().copied().max().unwrap_or(0);
    let options = lesson.beat().question.iter().flat_map(|question| &question.options);
    let texts = options.map(|option| width(&option.text) + 5).max().unwrap_or(0);
    let start = texts.max(words.width()) + 2;
    let each = (columns.saturating_sub(start) / 2).saturating_sub(6).min(16);
    let mut words = words.upto(start);
    // Nothing stands for a second count where there is none.
    let has_second = lesson.poll().count == 1 || counted.iter().any(|hands| hands[1] > 0);
    for hands in counted[option].into_iter().take(1 + usize::from(has_second)) {
        let part = (u64::from(hands) * 1_000).checked_div(u64::from(all)).unwrap_or(0);
        words = words
            .bar(StyleRole::Request, each, part, Glyph::Bar, Glyph::Dot)
            .say(StyleRole::Text, format!("{hands:>4}  "));
    }
    words.line()
}

/// As many whole sentences as have room, and the first in any case.
fn hint(look: Look, text: &str, columns: usize) -> Line<'static> {
    let fitting = match lines::sentences(text, |part| width(part) + 2 <= columns) {
        "" => text.split_inclusive(". ").next().unwrap_or("").trim_end(),
        fitting => fitting,
    };
    Words::new(look).say(StyleRole::Dim, format!("  {fitting}")).line()
}

/// How one did, and where to go from the end of the lesson.
pub(super) fn end(app: &App, columns: usize) -> Vec<Line<'static>> {
    let look = app.look;
    let mut lines = score(look, &app.lesson_state().score(), columns);
    if app.medium == Medium::Terminal {
        let door = |(key, text): (&str, &str)| {
            Words::new(look).say(StyleRole::Key, format!("{key:<4}")).cut(StyleRole::Text, text, columns).line()
        };
        lines.extend(DOORS.map(door));
    }
    lines
}

const DOORS: [(&str, &str); 4] = [
    ("j", "Challenges: break a policy, mend one, read a ledger."),
    ("y", "Your own service: contract, what mends it, a check."),
    ("o", "Cases that were reported, each as a run."),
    ("s", "All strategies under all faults, each as a run."),
];

/// How one did, or the room; nothing where nothing was asked yet.
pub(super) fn score(look: Look, score: &Score, columns: usize) -> Vec<Line<'static>> {
    let said = score_said(score).into_iter().map(|said| cut(look, &said, columns)).collect();
    styled(look, StyleRole::Title, said).collect()
}

/// What one person predicted, and what the room did, with what was skipped: a sentence each. Nothing where nobody took part.
fn score_said(score: &Score) -> Vec<String> {
    let mut said = Vec::new();
    let skipped = if score.skipped > 0 { format!(", {} skipped", score.skipped) } else { String::new() };
    if score.answered > 0 {
        let asked = score.answered + score.skipped;
        said.push(format!("You predicted {} of {asked} rightly{skipped}.", score.right));
    }
    let part = |n: usize| (score.hands_right[n] * 100).checked_div(score.hands[n]);
    if let Some(first) = part(0) {
        let skipped = if score.answered > 0 { "" } else { &skipped };
        said.push(format!("Of the room's hands, {first} % were right{skipped}."));
    }
    if let Some((before, after)) = part(1).zip(part(2)) {
        said.push(format!("Where the room talked, {before} % were right before and {after} % after."));
    }
    said
}

/// The most rows of a note on the screen that the room sees; all of it stands in the presenter's terminal.
pub(super) const NOTE_ROWS: usize = 4;

/// The presenter's note of the open page, where it is asked for, in so many lines of at most `columns`.
pub(super) fn notes(app: &App, columns: usize, rows: usize) -> impl Iterator<Item = Line<'static>> {
    let note = match app.lesson_state() {
        // A run that was opened by itself is no page of it.
        lesson if !lesson.begun => "the lesson has not begun. F5 or l opens it.",
        lesson => lesson.beat().note.as_ref().map_or("No note for this page.", |note| &**note),
    };
    let rows = if app.notes { rows } else { 0 };
    let lines = if rows > 0 { lines::first(app.look, &format!("Note: {note}"), columns, rows) } else { Vec::new() };
    styled(app.look, StyleRole::Late, lines)
}

/// The same at the foot of an area. What is left above is given back.
pub(super) fn notes_below(frame: &mut Frame<'_>, area: Rect, app: &App, rows: usize) -> Rect {
    let notes: Vec<Line<'_>> = notes(app, columns_in(area), rows).collect();
    let [above, below] = Layout::vertical([Constraint::Fill(1), Constraint::Length(extent(notes.len()))]).areas(area);
    lines::paragraph(frame, below, &notes);
    above
}
