//! Publishes speaker notes for `retryscope notes`, through files that only this user can read.
//!
//! A *presenter* is a running walkthrough, and a *notes view* is a running `retryscope notes`. Each presenter gets a
//! number, and the view shows the notes of the presenter with the highest number. A presenter holds a file lock while
//! it runs, so a crashed one can be told from an idle one.

use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::path::PathBuf;

use retryscope_platform::files;
use serde::{Deserialize, Serialize};
use tempfile::NamedTempFile;

use crate::lesson::notes::PresenterNotes;
use crate::lesson::state::Slot;

/// The size limit of a notes file, in bytes.
const BYTES_MAX: u64 = 1 << 20;

/// The contents of a notes file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Publication {
    pub notes: PresenterNotes,
    /// The page's place in the schedule. The notes view compares it with the timer, which keeps running between
    /// updates.
    pub slot: Option<Slot>,
}

/// The directory shared by presenters and notes views.
#[derive(Clone, Debug)]
pub struct NotesFolder(pub PathBuf);

/// The publishing side. Dropping it removes its files.
#[derive(Debug)]
pub struct Presenter {
    folder: NotesFolder,
    number: u32,
    _lock: File,
    published: Option<Publication>,
}

impl NotesFolder {
    pub fn of_this_user() -> io::Result<Self> {
        files::runtime_dir().map(Self)
    }

    /// The path of a presenter's notes (`json`), of their next version while it is written (`new`), or of the `lock`.
    fn file(&self, number: u32, extension: &str) -> PathBuf {
        self.0.join(format!("{number}.{extension}"))
    }

    /// The registered presenters, newest first.
    fn presenter_numbers(&self) -> io::Result<Vec<u32>> {
        let number = |entry: fs::DirEntry| entry.file_name().to_str()?.strip_suffix(".lock")?.parse().ok();
        let mut presenter_numbers: Vec<u32> = fs::read_dir(&self.0)?.flatten().filter_map(number).collect();
        presenter_numbers.sort_unstable_by(|a, b| b.cmp(a));
        Ok(presenter_numbers)
    }

    /// Whether the presenter still holds its lock.
    fn is_running(&self, number: u32) -> bool {
        File::open(self.file(number, "lock")).is_ok_and(|lock| lock.try_lock_shared().is_err())
    }

    fn remove_files(&self, number: u32) {
        for extension in ["json", "lock"] {
            _ = fs::remove_file(self.file(number, extension));
        }
    }

    /// The latest notes of the newest running presenter, if any. A running talk timer is brought up to date.
    pub fn latest_notes(&self) -> Option<PresenterNotes> {
        self.latest().map(|publication| publication.notes)
    }

    pub(crate) fn latest(&self) -> Option<Publication> {
        files::ensure_private_dir(&self.0).ok()?;
        let mut running = self.presenter_numbers().ok()?.into_iter().filter(|number| self.is_running(*number));
        running.find_map(|number| self.read_publication(number))
    }

    /// `None` if the presenter has published nothing yet, or its file cannot be read.
    fn read_publication(&self, number: u32) -> Option<Publication> {
        let file = File::open(self.file(number, "json")).ok()?;
        let age = file.metadata().ok()?.modified().ok()?.elapsed().unwrap_or_default();
        let mut text = String::new();
        file.take(BYTES_MAX).read_to_string(&mut text).ok()?;
        let mut publication: Publication = serde_json::from_str(&text).ok()?;

        // An idle presenter does not rewrite its file, so the time since the last write is added here.
        let is_timer_running = publication.notes.talked_s > 0;
        if is_timer_running {
            publication.notes.talked_s = publication.notes.talked_s.saturating_add(age.as_secs());
        }
        Some(publication)
    }
}

impl Presenter {
    /// Registers as the newest presenter.
    pub fn register(folder: NotesFolder) -> io::Result<Self> {
        files::ensure_private_dir(&folder.0)?;
        // Register one at a time, or a presenter that has not locked its file yet would look stale.
        let _registration = files::lock_dir(&folder.0)?;
        let registered = folder.presenter_numbers()?;
        let number = registered.first().map_or(1, |newest| newest.saturating_add(1));
        for earlier in registered {
            if !folder.is_running(earlier) {
                folder.remove_files(earlier);
            }
        }

        let lock = files::create_private(&folder.file(number, "lock"))?;
        // This may wait briefly while a notes view tests the lock.
        lock.lock()?;
        Ok(Self { folder, number, _lock: lock, published: None })
    }

    pub fn publish(&mut self, publication: Publication) -> io::Result<()> {
        if self.published.as_ref() == Some(&publication) {
            return Ok(());
        }
        // Only this user can read a temporary file.
        let mut temporary = NamedTempFile::new_in(&self.folder.0)?;
        temporary.write_all(&serde_json::to_vec(&publication)?)?;
        temporary.persist(self.folder.file(self.number, "json"))?;
        self.published = Some(publication);
        Ok(())
    }
}

impl Drop for Presenter {
    fn drop(&mut self) {
        self.folder.remove_files(self.number);
    }
}

#[cfg(test)]
mod tests {
    use retryscope_core::model::Text;

    use super::*;

    fn notes(note: &str) -> PresenterNotes {
        PresenterNotes {
            title: Text::new("A lesson"),
            talked_s: 0,
            say: vec![Text::new("Look.")],
            now: None,
            note: Some(Text::new(note)),
            answers: vec![],
            next: vec![],
        }
    }

    fn folder(name: &str) -> NotesFolder {
        let folder = std::env::temp_dir().join(format!("retryscope-test-{}-{name}", std::process::id()));
        let _ = fs::remove_dir_all(&folder);
        NotesFolder(folder)
    }

    #[test]
    fn follows_the_newest_running_presenter() {
        let folder = folder("newest-presenter");
        assert_eq!(folder.latest_notes(), None, "nobody yet");
        let mut rehearsal = Presenter::register(folder.clone()).unwrap();
        rehearsal.publish(Publication { notes: notes("one"), slot: None }).unwrap();
        rehearsal.publish(Publication { notes: notes("two"), slot: None }).unwrap();
        assert_eq!(folder.latest_notes(), Some(notes("two")));
        let mut talk = Presenter::register(folder.clone()).unwrap();
        assert_eq!(folder.latest_notes(), Some(notes("two")), "the newest has said nothing yet");
        talk.publish(Publication { notes: notes("three"), slot: None }).unwrap();
        rehearsal.publish(Publication { notes: notes("four"), slot: None }).unwrap();
        assert_eq!(folder.latest_notes(), Some(notes("three")));
        drop(talk);
        assert_eq!(folder.latest_notes(), Some(notes("four")));
        drop(rehearsal);
        assert_eq!(folder.latest_notes(), None, "gone");
        assert_eq!(fs::read_dir(&folder.0).unwrap().count(), 0);
        fs::remove_dir_all(folder.0).unwrap();
    }

    #[test]
    fn a_running_timer_includes_the_time_since_the_last_update() {
        let folder = folder("timer");
        let mut presenter = Presenter::register(folder.clone()).unwrap();
        let written_at = std::time::SystemTime::now() - std::time::Duration::from_secs(600);
        let mut timer_after_publishing = |talked_s| {
            presenter.publish(Publication { notes: PresenterNotes { talked_s, ..notes("note") }, slot: None }).unwrap();
            let file = File::options().write(true).open(folder.file(presenter.number, "json")).unwrap();
            file.set_modified(written_at).unwrap();
            drop(file);
            folder.latest_notes().unwrap().talked_s
        };

        let [stopped, running] = [0, 5].map(&mut timer_after_publishing);

        // A file system may round the time down to two seconds.
        let age_max = written_at.elapsed().unwrap().as_secs() + 2;
        assert_eq!(stopped, 0);
        assert!((605..=5 + age_max).contains(&running), "{running}");
        drop(presenter);
        fs::remove_dir_all(folder.0).unwrap();
    }

    #[test]
    fn stale_notes_are_ignored_and_removed() {
        let folder = folder("killed");
        drop(Presenter::register(folder.clone()).unwrap());
        fs::write(folder.file(7, "lock"), "").unwrap();
        fs::write(
            folder.file(7, "json"),
            serde_json::to_vec(&Publication { notes: notes("old"), slot: None }).unwrap(),
        )
        .unwrap();
        assert_eq!(folder.latest_notes(), None);
        let next = Presenter::register(folder.clone()).unwrap();
        assert_eq!((next.number, folder.file(7, "json").exists()), (8, false));
        drop(next);
        fs::remove_dir_all(folder.0).unwrap();
    }

    #[test]
    #[cfg(unix)]
    fn a_link_is_replaced_and_not_followed() {
        let folder = folder("link");
        let mut presenter = Presenter::register(folder.clone()).unwrap();
        let target = folder.0.join("other");
        fs::write(&target, "other").unwrap();
        std::os::unix::fs::symlink(&target, folder.file(presenter.number, "json")).unwrap();

        presenter.publish(Publication { notes: notes("secret"), slot: None }).unwrap();

        assert_eq!(fs::read_to_string(target).unwrap(), "other");
        assert_eq!(folder.latest_notes(), Some(notes("secret")));
        drop(presenter);
        fs::remove_dir_all(folder.0).unwrap();
    }

    #[test]
    #[cfg(unix)]
    fn only_this_user_can_read_it() {
        use std::os::unix::fs::MetadataExt;

        let folder = folder("private");
        let mut presenter = Presenter::register(folder.clone()).unwrap();
        presenter.publish(Publication { notes: notes("secret"), slot: None }).unwrap();
        assert_eq!(fs::metadata(&folder.0).unwrap().mode() & 0o777, 0o700);
        assert_eq!(fs::metadata(folder.file(presenter.number, "json")).unwrap().mode() & 0o777, 0o600);
        drop(presenter);
        fs::set_permissions(&folder.0, std::os::unix::fs::PermissionsExt::from_mode(0o755)).unwrap();
        assert!(Presenter::register(folder.clone()).is_err(), "a folder that others can enter is refused");
        fs::remove_dir_all(folder.0).unwrap();
    }
}
