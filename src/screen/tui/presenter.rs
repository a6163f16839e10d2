//! What a second terminal is told: the presenter's notes and the next page, in a file that only this user can read.
//!
//! Each presenter has a number, and files of that number: the newest is followed. It holds a lock as long as it runs, so that a
//! notes view can tell a presenter that has gone from one that is silent, however it went.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use crate::model::Text;
use crate::runtime_dir;

/// The most that is read of a file of notes, in bytes.
const BYTES_MAX: u64 = 1 << 20;

/// What the presenter's screen shows, and what comes next.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Prompt {
    pub title: Text,
    /// How long the talk has gone on, in seconds.
    pub talked_s: u64,
    /// What the room reads.
    pub say: Vec<Text>,
    /// What the room sees in place of the page, if it does.
    pub now: Option<Text>,
    pub note: Option<Text>,
    /// The answers to the open question: whether each is right, and how many chose it in this count.
    pub answers: Vec<(bool, Text, u16)>,
    pub next: Vec<Text>,
}

/// Where presenters and notes views meet.
#[derive(Clone, Debug)]
pub struct NotesFolder(pub PathBuf);

/// The presenter's end. What it has told is forgotten when it is dropped.
#[derive(Debug)]
pub struct Presenter {
    place: NotesFolder,
    number: u32,
    _lock: File,
    published: Option<Prompt>,
}

impl NotesFolder {
    pub fn of_this_user() -> io::Result<Self> {
        runtime_dir::folder().map(Self)
    }

    /// What the presenter of a number tells, in `json`, and what it holds as long as it runs, its `lock`.
    fn file(&self, number: u32, kind: &str) -> PathBuf {
        self.0.join(format!("{number}.{kind}"))
    }

    /// The numbers of those that came, the newest first.
    fn numbers(&self) -> io::Result<Vec<u32>> {
        let number = |entry: fs::DirEntry| entry.file_name().to_str()?.strip_suffix(".lock")?.parse().ok();
        let mut numbers: Vec<u32> = fs::read_dir(&self.0)?.flatten().filter_map(number).collect();
        numbers.sort_unstable_by(|a, b| b.cmp(a));
        Ok(numbers)
    }

    /// Whether the presenter of a number still runs: who can have its lock is alone.
    fn is_there(&self, number: u32) -> bool {
        File::open(self.file(number, "lock")).is_ok_and(|lock| lock.try_lock_shared().is_err())
    }

    fn forget(&self, number: u32) {
        for kind in ["new", "json", "lock"] {
            _ = fs::remove_file(self.file(number, kind));
        }
    }

    /// What the newest presenter last told; none where no presenter runs.
    pub fn listen(&self) -> Option<Prompt> {
        runtime_dir::secure(&self.0).ok()?;
        self.numbers().ok()?.into_iter().filter(|number| self.is_there(*number)).find_map(|number| {
            let file = File::open(self.file(number, "json")).ok()?;
            let mut text = String::new();
            io::Read::read_to_string(&mut io::Read::take(file, BYTES_MAX), &mut text).ok()?;
            serde_json::from_str(&text).ok()
        })
    }
}

impl Presenter {
    /// Takes a place as the newest presenter.
    pub fn take(place: NotesFolder) -> io::Result<Self> {
        runtime_dir::secure(&place.0)?;
        // One comes at a time, so that none takes another, which has no lock yet, for gone.
        let door = File::open(&place.0)?;
        door.lock()?;
        let came = place.numbers()?;
        let number = came.first().map_or(1, |newest| newest.saturating_add(1));
        came.into_iter().filter(|number| !place.is_there(*number)).for_each(|number| place.forget(number));
        let lock = OpenOptions::new().create_new(true).write(true).mode(0o600).open(place.file(number, "lock"))?;
        // Who listens has the lock for an instant, to see whether it is free.
        lock.lock()?;
        Ok(Self { place, number, _lock: lock, published: None })
    }

    /// Tells notes views what is shown, if that is news. Whoever reads meanwhile sees the old or the new
    /// file, never a part.
    pub fn tell(&mut self, prompt: Prompt) -> io::Result<()> {
        if self.published.as_ref() == Some(&prompt) {
            return Ok(());
        }
        let half = self.place.file(self.number, "new");
        let mut file = OpenOptions::new().create_new(true).write(true).mode(0o600).open(&half)?;
        file.write_all(&serde_json::to_vec(&prompt)?)?;
        fs::rename(&half, self.place.file(self.number, "json"))?;
        self.published = Some(prompt);
        Ok(())
    }
}

impl Drop for Presenter {
    fn drop(&mut self) {
        self.place.forget(self.number);
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::MetadataExt;

    use super::*;

    fn prompt(note: &str) -> Prompt {
        Prompt {
            title: Text::new("A lesson"),
            talked_s: 0,
            say: vec![Text::new("Look.")],
            now: None,
            note: Some(Text::new(note)),
            answers: vec![],
            next: vec![],
        }
    }

    fn place(name: &str) -> NotesFolder {
        let folder = std::env::temp_dir().join(format!("retryscope-test-{}-{name}", std::process::id()));
        let _ = fs::remove_dir_all(&folder);
        NotesFolder(folder)
    }

    #[test]
    fn the_newest_presenter_is_followed_and_one_that_has_gone_replaced() {
        let place = place("hears");
        assert_eq!(place.listen(), None, "nobody yet");
        let mut rehearsal = Presenter::take(place.clone()).unwrap();
        rehearsal.tell(prompt("one")).unwrap();
        rehearsal.tell(prompt("two")).unwrap();
        assert_eq!(place.listen(), Some(prompt("two")));
        let mut talk = Presenter::take(place.clone()).unwrap();
        assert_eq!(place.listen(), Some(prompt("two")), "the newest has said nothing yet");
        talk.tell(prompt("three")).unwrap();
        rehearsal.tell(prompt("four")).unwrap();
        assert_eq!(place.listen(), Some(prompt("three")));
        drop(talk);
        assert_eq!(place.listen(), Some(prompt("four")));
        drop(rehearsal);
        assert_eq!(place.listen(), None, "gone");
        assert_eq!(fs::read_dir(&place.0).unwrap().count(), 0);
        fs::remove_dir_all(place.0).unwrap();
    }

    #[test]
    fn what_a_killed_presenter_left_is_not_heard_and_cleared_by_the_next() {
        let place = place("killed");
        drop(Presenter::take(place.clone()).unwrap());
        fs::write(place.file(7, "lock"), "").unwrap();
        fs::write(place.file(7, "json"), serde_json::to_vec(&prompt("old")).unwrap()).unwrap();
        assert_eq!(place.listen(), None);
        let next = Presenter::take(place.clone()).unwrap();
        assert_eq!((next.number, place.file(7, "json").exists()), (8, false));
        drop(next);
        fs::remove_dir_all(place.0).unwrap();
    }

    #[test]
    fn only_this_user_can_read_it() {
        let place = place("private");
        let mut presenter = Presenter::take(place.clone()).unwrap();
        presenter.tell(prompt("secret")).unwrap();
        assert_eq!(fs::metadata(&place.0).unwrap().mode() & 0o777, 0o700);
        assert_eq!(fs::metadata(place.file(presenter.number, "json")).unwrap().mode() & 0o777, 0o600);
        drop(presenter);
        fs::set_permissions(&place.0, std::os::unix::fs::PermissionsExt::from_mode(0o755)).unwrap();
        assert!(Presenter::take(place.clone()).is_err(), "a folder that others can enter is refused");
        fs::remove_dir_all(place.0).unwrap();
    }
}
