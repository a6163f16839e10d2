//! A question with its options and votes, and the page that reveals the answer.
//!
//! ```text
//! How many charges will the ledger hold?
//!              1st vote      2nd vote
//!   1 None     ········   0  ········   0
//! ▸ 2 One      ████████  12  ███·····   4
//!   3 Two      ████····   6  ████████  14
//! ```
//!
//! The two bars are an audience's [rounds](crate::lesson#terms) of voting.
//!
//! A question's *premise* is the text that sets it up. A short screen drops text of low priority first.

use ratatui::text::Line;
use retryscope_core::lesson::{Choice, ResolvedQuestion};
use retryscope_core::model::text::width;

use super::{add_narration, add_sentences};
use crate::keys::Action;
use crate::lesson::input::PageInput;
use crate::lesson::state::{LessonState, PageKind, SECOND_ROUND};
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::headline;
use crate::widgets::lines::{self, LineBuilder, best_fit};
use crate::widgets::text_block::{SectionPriority, TextBlock, wrap_prose};

/// The shortest form of "(your answer)", for a narrow screen.
const SHORTEST_YOUR_ANSWER: &str = "you";

const BAR_COLUMNS_MAX: usize = 16;
/// The columns of an option's marker and number, with their spaces.
const OPTION_PREFIX_COLUMNS: usize = 5;

/// The speaker is warned if at least this many votes come from one IP address.
const SAME_ADDRESS_WARNING: usize = 10;

/// Adds the premise, the question and its options above the stage. The answer page uses this too, while its run is
/// still playing.
pub(super) fn add_above_stage(
    text: &mut TextBlock,
    input: &PageInput<'_>,
    question: &ResolvedQuestion,
    columns: usize,
) {
    // A question without a picture has a whole page for its premise. Its answer page adds a stage, so keep only the
    // last sentence there.
    let is_premise_too_long = input.lesson.is_asked_without_picture();
    let sentences = match &input.lesson.beat().say[..] {
        [.., last_sentence] if is_premise_too_long => std::slice::from_ref(last_sentence),
        premise => premise,
    };
    add_sentences(text, input, sentences, StyleRole::Text, columns);
    if !sentences.is_empty() {
        text.add(SectionPriority::High, [Line::default()]);
    }
    add_question_and_options(text, input, question, columns);
}

/// The question, its options and how to vote, on a page without a picture.
pub(super) fn add_without_picture(
    text: &mut TextBlock,
    input: &PageInput<'_>,
    question: &ResolvedQuestion,
    columns: usize,
) {
    add_question_and_options(text, input, question, columns);
    // An audience must be told how to vote. A single user can also find the keys in the key bar.
    let priority = if input.lesson.has_voting_audience() { SectionPriority::Required } else { SectionPriority::Low };
    text.add(priority, [instructions_line(input, question, columns)]);
}

fn add_question_and_options(text: &mut TextBlock, input: &PageInput<'_>, question: &ResolvedQuestion, columns: usize) {
    let appearance = input.view.appearance;
    let lesson = input.lesson;
    // The marker `▸` shows the speaker's cursor if an audience votes, and otherwise the single user's answer.
    let poll = lesson.poll();
    let marked_option = if lesson.has_voting_audience() { poll.cursor() } else { poll.picked };

    headline::add(text, appearance, &question.ask, columns);
    text.add_optional_space();
    text.add(SectionPriority::Required, round_labels(input, columns));
    for (index, option) in question.options.iter().enumerate() {
        let is_marked = marked_option == Some(index);
        let row = LineBuilder::list_row(appearance, is_marked);
        let row = if is_picked_by_user(lesson, index) {
            row.styled_text(format!(" {} {} ", index + 1, option.text), appearance.filled(StyleRole::Highlight))
        } else {
            row.text(StyleRole::Highlight, format!(" {} ", index + 1)).text(StyleRole::Text, option.text.to_string())
        };
        text.add_button(with_votes(row, lesson, index, columns), Action::Nth(index));
    }
}

/// Adds the text of an answer page. It lists the right option and the user's pick, or all options if votes are shown.
///
/// The page's own sentences are its *narration*. If the page has a headline, the order is narration, then options.
/// Otherwise it is question, options, narration.
pub(super) fn add_answer(text: &mut TextBlock, input: &PageInput<'_>, question: &ResolvedQuestion, columns: usize) {
    let appearance = input.view.appearance;
    let lesson = input.lesson;
    let has_headline = lesson.staging().headline.is_some();
    if has_headline {
        add_narration(text, input, columns);
    } else {
        text.add(SectionPriority::High, wrap_prose(appearance, StyleRole::Text, &question.ask, columns));
    }

    // One option gets feedback: the user's pick, or the option with the most votes. If that option is right, and the
    // page has a headline, the feedback is left out, because the headline already explains the answer.
    let option_with_feedback = match lesson.option_to_explain(question) {
        Some(chosen) if chosen.right && has_headline && lesson.previewed_option.is_none() => None,
        chosen => chosen,
    };
    text.add(SectionPriority::Required, round_labels(input, columns));
    for (index, option) in question.options.iter().enumerate() {
        let is_previewed = lesson.previewed_option == Some(index);
        let is_listed = option.right || is_previewed || is_picked_by_user(lesson, index) || shows_votes(lesson);
        if !is_listed {
            continue;
        }
        text.add(SectionPriority::Required, [revealed_option(input, index, option, columns)]);

        if option_with_feedback == Some(option) {
            let mut feedback = wrap_prose(appearance, StyleRole::Text, &option.why, columns.saturating_sub(2));
            for line in &mut feedback {
                line.spans.insert(0, "  ".into());
            }
            text.add(SectionPriority::Required, feedback);
        }
    }

    if !has_headline {
        text.add_optional_space();
        add_narration(text, input, columns);
    }
}

/// An option on the answer page, marked as right or wrong.
///
/// | Option | Votes are shown | Row, in a wide terminal |
/// |---|---|---|
/// | Right | no | `The answer is 3: Two` |
/// | Right | yes | `✓ 3 Two`, and its bars |
/// | Wrong | no | `✗ 2 One` |
/// | Wrong | yes | `✗ 2 One`, and its bars |
///
/// The option that a single user picked also gets `(your answer)`.
fn revealed_option(input: &PageInput<'_>, index: usize, option: &Choice, columns: usize) -> Line<'static> {
    let appearance = input.view.appearance;
    let lesson = input.lesson;
    let is_picked = is_picked_by_user(lesson, index);

    // The right answer may be bad news, such as two charges, so it is not green.
    let (role, label) = match (option.right, is_picked) {
        (true, _) if shows_votes(lesson) => (StyleRole::Title, option_label(appearance, Glyph::Done, index, option)),
        (true, _) => (StyleRole::Title, answer_label(input, index, option, columns)),
        (false, true) => (StyleRole::Bad, option_label(appearance, Glyph::Failed, index, option)),
        (false, false) => (StyleRole::Text, option_label(appearance, Glyph::Failed, index, option)),
    };
    let mut row = LineBuilder::new(appearance).text(role, label);
    if is_picked {
        let spare = columns.saturating_sub(row.width());
        row = row
            .text(StyleRole::Text, best_fit(appearance, &[" (your answer)", "(yours)", SHORTEST_YOUR_ANSWER], spare));
    }
    with_votes(row, lesson, index, columns)
}

/// Whether a single user picked this option. A room has votes instead.
fn is_picked_by_user(lesson: &LessonState, index: usize) -> bool {
    lesson.poll().picked == Some(index) && !lesson.has_voting_audience()
}

fn option_label(appearance: Appearance, glyph: Glyph, index: usize, option: &Choice) -> String {
    format!("{} {} {} ", appearance.glyph(glyph), index + 1, option.text)
}

/// `The answer is 3: Two`, or a shorter form. If the user picked this option, it leaves space to say so.
fn answer_label(input: &PageInput<'_>, index: usize, option: &Choice, columns: usize) -> String {
    let mark_columns = if is_picked_by_user(input.lesson, index) { SHORTEST_YOUR_ANSWER.len() } else { 0 };
    let forms = ["The answer is", "Answer"].map(|start| format!("{start} {}: {} ", index + 1, option.text));
    let fitting = lines::first_fitting(forms, columns.saturating_sub(mark_columns));
    fitting.unwrap_or_else(|| option_label(input.view.appearance, Glyph::Chosen, index, option))
}

/// Whether the options have bars.
///
/// | The audience votes | The bars appear |
/// |---|---|
/// | By raising hands | From the start, because the speaker enters the counts there |
/// | By phone | With the answer, so that they bias nobody, or earlier if the speaker reveals them. They need at least one vote. |
/// | No longer, because the speaker has switched to a single user | If hands were counted before the switch |
fn shows_votes(lesson: &LessonState) -> bool {
    let poll = lesson.poll();
    let counts_hands = lesson.has_voting_audience() && !lesson.votes_by_phone();
    if counts_hands {
        return true;
    }

    let has_votes = poll.totals_by_option().flatten().any(|count| count > 0);
    let is_revealed_early = poll.is_shown;
    let is_secret = lesson.votes_by_phone() && lesson.page().kind == PageKind::Question && !is_revealed_early;
    has_votes && !is_secret
}

/// The place of the votes beside the options. Each round has a space, a bar, another space and a count.
struct VoteColumns {
    start: usize,
    rounds: usize,
    /// The count that fills a bar.
    highest_count: u16,
    bar_columns: usize,
    digits: usize,
}

impl VoteColumns {
    /// The bars start after the widest option, and after the `used` columns of their own row.
    fn new(lesson: &LessonState, used: usize, columns: usize) -> Self {
        let poll = lesson.poll();
        let highest_count = poll.totals_by_option().flatten().max().unwrap_or(0);
        let rounds = if poll.is_second_round() || poll.turnout(SECOND_ROUND) > 0 { 2 } else { 1 };

        let options = lesson.beat().question.iter().flat_map(|question| &question.options);
        let start = options.map(|option| OPTION_PREFIX_COLUMNS + width(&option.text)).fold(used, usize::max);
        let columns_per_round = columns.saturating_sub(start) / rounds;
        let digits = highest_count.to_string().len();
        let bar_columns = columns_per_round.saturating_sub(digits + 2).min(BAR_COLUMNS_MAX);
        Self { start, rounds, highest_count, bar_columns, digits }
    }
}

/// The labels above the bars, if two rounds of votes are shown.
fn round_labels(input: &PageInput<'_>, columns: usize) -> Option<Line<'static>> {
    let VoteColumns { start, rounds, bar_columns, digits, .. } = VoteColumns::new(input.lesson, 0, columns);
    if !shows_votes(input.lesson) || rounds == 1 {
        return None;
    }
    let appearance = input.view.appearance;
    let label_columns = if bar_columns > 0 { bar_columns + 1 + digits } else { digits };
    let [first, second] =
        [["1st vote", "1st", "1"], ["2nd vote", "2nd", "2"]].map(|forms| best_fit(appearance, &forms, label_columns));
    let labels = format!(" {first:label_columns$} {second}");
    Some(LineBuilder::new(appearance).pad_to(start).text(StyleRole::Dim, labels).into_line())
}

/// Appends a bar and a count for each round of voting, if votes are shown. All bars share one scale.
fn with_votes(row: LineBuilder, lesson: &LessonState, option_index: usize, columns: usize) -> Line<'static> {
    if !shows_votes(lesson) {
        return row.into_line();
    }
    let VoteColumns { start, rounds, highest_count, bar_columns, digits } =
        VoteColumns::new(lesson, row.width(), columns);
    let votes_by_round = lesson.poll().totals_by_option().nth(option_index).unwrap_or_default();

    let mut row = row.pad_to(start);
    for count in votes_by_round.into_iter().take(rounds) {
        let permille = (u64::from(count) * 1_000).checked_div(u64::from(highest_count)).unwrap_or(0);
        if bar_columns > 0 {
            row = row.text(StyleRole::Text, " ");
            row = row.progress_bar(StyleRole::Request, bar_columns, permille, Glyph::Bar, Glyph::Dot);
        }
        row = row.text(StyleRole::Text, format!(" {count:>digits$}"));
    }
    row.into_line()
}

/// How to answer, in as many whole sentences as fit on a line. If not even the first fits, it is truncated.
pub(super) fn instructions_line(input: &PageInput<'_>, question: &ResolvedQuestion, columns: usize) -> Line<'static> {
    let full_text = instructions(input, question.options.len());
    let whole_sentences = lines::fitting_sentences(&full_text, |part| width(part) <= columns);
    let text = if whole_sentences.is_empty() { &full_text } else { whole_sentences };
    LineBuilder::new(input.view.appearance).truncated_text(StyleRole::Request, text, columns).into_line()
}

fn instructions(input: &PageInput<'_>, options: usize) -> String {
    let lesson = input.lesson;
    let poll = lesson.poll();
    let is_first_round = !poll.is_second_round();
    if let Some(option) = lesson.option_being_counted() {
        let hands = poll.hands[option][poll.round()];
        return format!("Hands for answer {}: {hands}. Type the number, and press Enter.", option + 1);
    }
    if lesson.votes_by_phone() {
        let shows_votes = poll.is_shown;
        let toggle = if shows_votes { "v hides them" } else { "v shows them" };
        // Only the speaker can tell a room behind one router from one person voting repeatedly.
        let most = input.most_votes_from_one_address;
        let warning = if most >= SAME_ADDRESS_WARNING { format!(", {most} from one address") } else { String::new() };
        // For example, "18 voted, 12 from one address; v shows them".
        let count = format!("{} voted{warning}; {toggle}", poll.turnout_this_round());
        // A narrow screen drops the last sentences. "Second vote" comes first, in case Tab was pressed by mistake.
        return if is_first_round {
            format!("{count}. Tab: second vote. k: how to join.")
        } else {
            format!("Second vote; Tab goes back. {count}. k: how to join.")
        };
    }
    if lesson.has_voting_audience() {
        return if is_first_round {
            format!("First count: 1-{options} adds a hand, V types numbers. Tab: discuss and count again.")
        } else {
            format!("Second count; Tab goes back. 1-{options} adds a hand, V types numbers.")
        };
    }

    // A single user answers.
    if poll.is_closed {
        return String::new();
    }

    match (poll.picked, lesson.is_quiz_hiding_answers()) {
        (Some(_), true) => "Enter continues. You can change answers until the end.".to_owned(),
        (None, true) => format!("Press 1-{options} to answer. Results come at the end."),
        (Some(_), false) => "Press Enter to see what happens.".to_owned(),
        // The key bar says how to answer.
        (None, false) => String::new(),
    }
}
