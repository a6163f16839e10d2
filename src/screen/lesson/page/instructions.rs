//! The line that says how to answer a question, such as `18 voted; v shows them. Tab: second vote. k: how to join.`
//!
//! A single user picks an option. An audience votes by phone, or raises hands for the speaker to count. It may do so in
//! two *rounds*, before and after a discussion.

use ratatui::text::Line;
use retryscope_core::lesson::ResolvedQuestion;
use retryscope_core::model::text::width;

use crate::lesson::input::PageInput;
use crate::theme::StyleRole;
use crate::widgets::lines::{self, LineBuilder};

/// The speaker is warned if at least this many votes come from one IP address.
const SAME_ADDRESS_WARNING: usize = 10;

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
        return "Already revealed. Press Home twice to start over.".to_owned();
    }

    match (poll.picked, lesson.is_quiz_hiding_answers()) {
        (Some(_), true) => "Enter continues. You can change answers until the end.".to_owned(),
        (None, true) => format!("Press 1-{options} to answer. Results come at the end."),
        (Some(_), false) => "Press Enter to see what happens.".to_owned(),
        // The key bar says how to answer.
        (None, false) => String::new(),
    }
}
