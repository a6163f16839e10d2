//! A question with its options and votes, and the page that reveals the answer.
//!
//! ```text
//! How many charges will the ledger hold?
//!   1 None
//! ▸ 2 One      ████████  12  ███·····   4
//!   3 Two      ████····   6  ████████  14
//! ```
//!
//! The two bars are the rounds of voting, before and after a discussion. `poll.count` is the current round, 0 or 1.
//! `lesson.room` means that an audience votes, and not a single user. `lesson.beat()` is the page's entry in the lesson
//! file, and its `say` holds the sentences that set the question up.

use ratatui::text::Line;
use retryscope_core::lesson::{Choice, ResolvedQuestion};
use retryscope_core::model::text::width;

use super::{add_sentences, narration};
use crate::keys::Action;
use crate::lesson::input::PageInput;
use crate::lesson::state::{LessonState, PageKind};
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::headline;
use crate::widgets::lines::{self, LineBuilder, best_fit};
use crate::widgets::text_block::{Priority, TextBlock, prose};

/// The speaker is warned from this many votes from one IP address.
const SAME_ADDRESS_WARNING: usize = 10;
const VOTE_BAR_MAX: usize = 16;

/// The question stays on screen while its answer plays.
pub(super) fn ask(text: &mut TextBlock, input: &PageInput<'_>, question: &ResolvedQuestion, columns: usize) {
    let say = &input.lesson.beat().say;
    // A question without a picture has more words than fit above the run that answers it.
    let is_long = input.lesson.asks_without_picture();
    let say = if is_long { &say[say.len().saturating_sub(1)..] } else { say };
    add_sentences(text, input, say, StyleRole::Text, columns);
    if !say.is_empty() {
        text.add(Priority::High, [Line::default()]);
    }
    add_options(text, input, question, columns);
}

/// The question, its options and how to vote, on a page without a picture.
pub(super) fn ask_alone(text: &mut TextBlock, input: &PageInput<'_>, question: &ResolvedQuestion, columns: usize) {
    add_options(text, input, question, columns);
    let priority = if input.lesson.room { Priority::Required } else { Priority::Low };
    text.add(priority, [instructions_line(input, question, columns)]);
}

/// The question and its options.
fn add_options(text: &mut TextBlock, input: &PageInput<'_>, question: &ResolvedQuestion, columns: usize) {
    let appearance = input.view.appearance;
    let lesson = input.lesson;
    let selected = if lesson.room { lesson.poll().choice } else { lesson.poll().picked };
    headline::add(text, appearance, &question.ask, columns);
    text.add_space();
    for (index, option) in question.options.iter().enumerate() {
        let is_selected = selected == Some(index);
        let words = LineBuilder::list_row(appearance, is_selected);
        // In a room, the selection only says whose hands are being counted.
        let words = if is_selected && !lesson.room {
            words.styled_text(format!(" {} {} ", index + 1, option.text), appearance.filled(StyleRole::Key))
        } else {
            words.text(StyleRole::Key, format!(" {} ", index + 1)).text(StyleRole::Text, option.text.to_string())
        };
        text.add_button(with_votes(words, lesson, index, columns), Action::Nth(index));
    }
}

pub(super) fn instructions_line(input: &PageInput<'_>, question: &ResolvedQuestion, columns: usize) -> Line<'static> {
    hint(input.view.appearance, &instructions(input, question.options.len()), columns)
}

/// The page's point, the right option, and the chosen one with its feedback below it. The others appear only if they
/// have votes to show.
pub(super) fn reveal(text: &mut TextBlock, input: &PageInput<'_>, question: &ResolvedQuestion, columns: usize) {
    let appearance = input.view.appearance;
    let lesson = input.lesson;
    let has_headline = lesson.staging().headline.is_some();
    if has_headline {
        narration(text, input, columns);
    } else {
        text.add(Priority::High, prose(appearance, StyleRole::Text, &question.ask, columns));
    }

    // The headline already says why the right option is right.
    let explained = match lesson.reply(question) {
        Some(option) if option.right && has_headline => None,
        reply => reply,
    };
    let shows_votes = visible_votes(lesson).is_some();
    for (index, option) in question.options.iter().enumerate() {
        let is_picked = is_own_answer(lesson, index);
        let is_listed = option.right || is_picked || shows_votes;
        if !is_listed {
            continue;
        }

        // The right answer may be bad news, so it is not green.
        let (role, label) = match (option.right, is_picked) {
            (true, _) if shows_votes => (StyleRole::Title, option_label(appearance, Glyph::Done, index, option)),
            (true, _) => (StyleRole::Title, answer_label(input, index, option, columns)),
            (false, true) => (StyleRole::Bad, option_label(appearance, Glyph::Failed, index, option)),
            (false, false) => (StyleRole::Text, option_label(appearance, Glyph::Failed, index, option)),
        };
        let mut words = LineBuilder::new(appearance).text(role, label);
        if is_picked {
            let spare = columns.saturating_sub(words.width());
            words = words.text(StyleRole::Text, best_fit(appearance, &[" (your answer)", "(yours)", "you"], spare));
        }
        text.add(Priority::Required, [with_votes(words, lesson, index, columns)]);

        if explained == Some(option) {
            let mut feedback = prose(appearance, StyleRole::Text, &option.why, columns.saturating_sub(2));
            for line in &mut feedback {
                line.spans.insert(0, "  ".into());
            }
            text.add(Priority::Required, feedback);
        }
    }

    if !has_headline {
        text.add_space();
        narration(text, input, columns);
    }
}

/// Whether a single user picked this option. A room has votes instead.
fn is_own_answer(lesson: &LessonState, index: usize) -> bool {
    lesson.poll().picked == Some(index) && !lesson.room
}

fn option_label(appearance: Appearance, glyph: Glyph, index: usize, option: &Choice) -> String {
    format!("{} {} {} ", appearance.glyph(glyph), index + 1, option.text)
}

/// `The answer is 3: Two`, or a shorter form. It leaves room to mark the user's own answer.
fn answer_label(input: &PageInput<'_>, index: usize, option: &Choice, columns: usize) -> String {
    let mark_columns = if is_own_answer(input.lesson, index) { "you".len() } else { 0 };
    let forms = ["The answer is", "Answer"].map(|start| format!("{start} {}: {} ", index + 1, option.text));
    let fitting = lines::first_fitting(forms, columns.saturating_sub(mark_columns));
    fitting.unwrap_or_else(|| option_label(input.view.appearance, Glyph::Chosen, index, option))
}

fn instructions(input: &PageInput<'_>, options: usize) -> String {
    let lesson = input.lesson;
    let poll = lesson.poll();
    let is_first_round = poll.count == 0;
    if let Some(option) = lesson.typed_option() {
        let hands = poll.hands[option][poll.count];
        return format!("Hands for answer {}: {hands}. Type the number, and press Enter.", option + 1);
    }
    if lesson.phones {
        let toggle = if poll.is_shown { "v hides them" } else { "v shows them" };
        // Only the speaker can tell a room behind one router from one person voting repeatedly.
        let most = input.most_of_one_address;
        let warning = if most >= SAME_ADDRESS_WARNING { format!(", {most} from one address") } else { String::new() };
        let count = format!("{} voted{warning}; {toggle}", poll.voted());
        // A narrow screen drops the last sentences, and a stray Tab must not go unnoticed.
        return if is_first_round {
            format!("{count}. Tab: second vote. k: how to join.")
        } else {
            format!("Second vote; Tab goes back. {count}. k: how to join.")
        };
    }
    if lesson.room {
        return if is_first_round {
            format!("First count: 1-{options} adds a hand, V types numbers. Tab: discuss and count again.")
        } else {
            format!("Second count; Tab goes back. 1-{options} adds a hand, V types numbers.")
        };
    }
    if poll.is_closed {
        return "Already revealed. Press Home twice to start over.".to_owned();
    }

    match (poll.picked, lesson.is_quiz()) {
        (Some(_), true) => "Enter continues. You can change answers until the end.".to_owned(),
        (None, true) => format!("Press 1-{options} to answer. Results come at the end."),
        (Some(_), false) => "Press Enter to see what happens.".to_owned(),
        // The key bar says how to answer.
        (None, false) => String::new(),
    }
}

/// Each option's votes in both rounds, unless they are still secret or nobody votes.
fn visible_votes(lesson: &LessonState) -> Option<Vec<[u16; 2]>> {
    let poll = lesson.poll();
    let votes: Vec<[u16; 2]> = poll.counted().collect();
    let is_secret = lesson.phones && lesson.page().kind == PageKind::Question && !poll.is_shown;
    // A room that counts hands shows its bars from the start. Otherwise they appear with the first vote.
    let is_unused = votes.iter().flatten().all(|count| *count == 0) && (!lesson.room || lesson.phones);
    (!is_secret && !is_unused).then_some(votes)
}

/// Appends a bar and a count for each round of voting. All bars share one scale.
fn with_votes(words: LineBuilder, lesson: &LessonState, option: usize, columns: usize) -> Line<'static> {
    let Some(votes) = visible_votes(lesson) else { return words.line() };
    let most = votes.iter().flatten().copied().max().unwrap_or(0);
    let options = lesson.beat().question.iter().flat_map(|question| &question.options);
    // The bars start after the longest option, with five columns for its marker, its number and their spaces.
    let start = options.map(|option| width(&option.text) + 5).max().unwrap_or(0).max(words.width());
    let has_second_round = lesson.poll().count == 1 || votes.iter().any(|counts| counts[1] > 0);
    let rounds = if has_second_round { 2 } else { 1 };
    let digits = most.to_string().len();
    let length = (columns.saturating_sub(start) / rounds).saturating_sub(digits + 2).min(VOTE_BAR_MAX);

    let mut words = words.pad_to(start);
    for count in votes[option].into_iter().take(rounds) {
        let permille = (u64::from(count) * 1_000).checked_div(u64::from(most)).unwrap_or(0);
        if length > 0 {
            words = words.text(StyleRole::Text, " ").bar(StyleRole::Request, length, permille, Glyph::Bar, Glyph::Dot);
        }
        words = words.text(StyleRole::Text, format!(" {count:>digits$}"));
    }
    words.line()
}

/// As many whole sentences as fit on a line.
fn hint(appearance: Appearance, text: &str, columns: usize) -> Line<'static> {
    let fitting = lines::sentences(text, |part| width(part) <= columns);
    LineBuilder::new(appearance)
        .cut(StyleRole::Request, if fitting.is_empty() { text } else { fitting }, columns)
        .line()
}
