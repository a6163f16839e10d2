//! Lessons and their edits. Each question has an ID that the program never sees, by which a test follows it.

use proptest::prelude::RngExt as _;
use proptest::test_runner::TestRng;
use retryscope_core::lesson;
use retryscope_screen::lesson::state::LessonState;
use serde_json::{Value, json};

#[derive(Clone, Debug)]
pub(super) struct Lesson {
    pub(super) title: String,
    /// The first and the last are text pages, which no edit touches.
    pub(super) beats: Vec<Beat>,
}

#[derive(Clone, Debug)]
pub(super) enum Beat {
    Text(usize),
    Question(Question),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Question {
    pub(super) id: usize,
    pub(super) ask: String,
    pub(super) options: Vec<String>,
    pub(super) right: usize,
    pub(super) fault: &'static str,
}

/// A question and its answer have the ID of the question.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Page {
    Text,
    Question(usize),
    Answer(usize),
}

impl Question {
    fn new(id: usize) -> Self {
        let options = vec!["Red".to_owned(), "Green".to_owned(), format!("Blue {id}")];
        Self { id, ask: format!("Which is colour {id}?"), options, right: 0, fault: "none" }
    }

    /// `word` is new to the lesson.
    fn edit(&mut self, word: usize, random: &mut TestRng) {
        let option = random.random_range(0..self.options.len());
        match random.random_range(0..5) {
            0 => self.options[option] = format!("Shade {word}"),
            1 => self.options.rotate_left(1),
            2 if self.options.len() < 4 => self.options.insert(option, format!("Shade {word}")),
            3 if self.options.len() > 2 => _ = self.options.remove(option),
            _ => self.ask = format!("Which is shade {word}?"),
        }
    }

    fn to_json(&self) -> Value {
        let option = |(index, text)| json!({ "text": text, "right": index == self.right, "why": "Because." });
        let options: Vec<Value> = self.options.iter().enumerate().map(option).collect();
        // An answer that stays at the start has nothing to play.
        let question = json!({ "ask": self.ask, "options": options, "reveal": { "at": "start", "say": "That one." } });
        json!({ "run": { "strategy": "naive-retry", "fault": self.fault }, "at": "start", "question": question })
    }
}

impl Lesson {
    /// Five questions. The third and the fourth have the same words, but different runs.
    pub(super) fn with_twins() -> Self {
        let twin = Question { id: 4, fault: "lost-ack", ..Question::new(3) };
        let [one, two, three, five] = [1, 2, 3, 5].map(|id| Beat::Question(Question::new(id)));
        let beats = vec![Beat::Text(1), one, Beat::Text(2), two, three, Beat::Question(twin), five, Beat::Text(3)];
        Self { title: "Mine".to_owned(), beats }
    }

    pub(super) fn reworded(&self, id: usize) -> Self {
        self.with_edited(id, |question| question.ask = format!("What is colour {id}?"))
    }

    pub(super) fn with_other_option(&self, id: usize) -> Self {
        self.with_edited(id, |question| "Pink".clone_into(&mut question.options[2]))
    }

    pub(super) fn with_edited(&self, id: usize, edit: impl Fn(&mut Question)) -> Self {
        let mut edited = self.clone();
        for beat in &mut edited.beats {
            if let Beat::Question(question) = beat
                && question.id == id
            {
                edit(question);
            }
        }
        edited
    }

    /// One to three edits, each of which rewords, moves, inserts or deletes a question, an option or a page.
    pub(super) fn randomly_edited(&self, random: &mut TestRng) -> Self {
        let mut beats = self.beats.clone();
        for _ in 0..random.random_range(1..=3) {
            let word = random.random_range(100..100_000_000);
            let inner = 1..beats.len() - 1;
            let index = random.random_range(inner.clone());
            match random.random_range(0..8) {
                0 => beats.insert(index, Beat::Text(word)),
                1 => beats.insert(index, Beat::Question(Question::new(word))),
                2 if inner.len() > 1 => _ = beats.remove(index),
                3 | 4 => beats.swap(index, random.random_range(inner)),
                _ => match &mut beats[index] {
                    Beat::Text(words) => *words = word,
                    // With other options, one twin could take the words that the other had.
                    Beat::Question(twin @ Question { id: 3 | 4, .. }) => twin.ask = format!("Which is twin {word}?"),
                    Beat::Question(question) => question.edit(word, random),
                },
            }
        }
        Self { title: self.title.clone(), beats }
    }

    pub(super) fn pages(&self) -> Vec<Page> {
        let pages = self.beats.iter().flat_map(|beat| match beat {
            Beat::Text(_) => vec![Page::Text],
            Beat::Question(question) => vec![Page::Question(question.id), Page::Answer(question.id)],
        });
        pages.collect()
    }

    pub(super) fn question(&self, id: usize) -> Option<&Question> {
        self.beats.iter().find_map(|beat| match beat {
            Beat::Question(question) if question.id == id => Some(question),
            _ => None,
        })
    }

    /// Whether the question keeps its votes in `edited`. No two questions have the same options and the same run.
    pub(super) fn keeps_votes_in(&self, edited: &Self, id: usize) -> bool {
        self.question(id).zip(edited.question(id)).is_some_and(|(old, new)| old.options == new.options)
    }

    /// Each question with the index of its page.
    pub(super) fn question_pages(&self) -> impl Iterator<Item = (usize, &Question)> {
        self.pages().into_iter().enumerate().filter_map(|(index, page)| match page {
            Page::Question(id) => Some((index, self.question(id)?)),
            Page::Text | Page::Answer(_) => None,
        })
    }

    pub(super) fn to_json(&self) -> String {
        let beats = self.beats.iter().map(|beat| match beat {
            Beat::Text(words) => json!({ "screen": "text", "say": format!("Words {words}.") }),
            Beat::Question(question) => question.to_json(),
        });
        let chapter = json!({ "title": "One", "beats": beats.collect::<Vec<_>>() });
        json!({ "title": self.title, "about": "A test.", "chapters": [chapter] }).to_string()
    }

    pub(super) fn state(&self) -> LessonState {
        LessonState::new(lesson::Lesson::from_json(&self.to_json()).unwrap())
    }
}
