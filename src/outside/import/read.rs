//! A whole file of any length and form. What holds spans, entries or lines is gone through by its names, which tell the
//! form as well; what is held at once is one of them.

use std::cell::{Cell, RefCell};
use std::fmt;
use std::hash::{DefaultHasher, Hash as _};
use std::io::{self, BufRead, BufReader, Read};

use serde::de::{DeserializeSeed, Deserializer, Error as _, IgnoredAny, MapAccess, SeqAccess, Unexpected, Visitor};
use serde_json::{Value, error::Category};

use super::conventions::{Asked, Kept};
use super::item::Item;
use super::lines;
use super::task::Form;
use crate::model::json::Error;
use crate::model::{Text, text::fit};

/// The most bytes that one item may have.
const ITEM_MAX: u64 = 32 << 20;

/// Reads a file to its end, and keeps what may matter. `told` is told now and then how many bytes were read.
pub fn read(from: impl BufRead, asked: &Asked, told: &dyn Fn(u64)) -> Result<Kept, Error> {
    let place = Place::default();
    let meter = Meter { from, place: &place, told };
    let mut json = serde_json::Deserializer::from_reader(BufReader::with_capacity(1 << 16, meter));
    place.kept.borrow_mut().asked = asked.clone();
    // JSON lines are one value after the other. To ask whether the text is over takes nothing from it.
    let mut lines = 0_u64;
    while json.end().is_err() {
        let file = Walk { place: &place, holds: Holds::File };
        let whole = place.kept.borrow().mark();
        match file.deserialize(&mut json) {
            // Whoever wrote line after line may have been stopped in the middle of the last one. What is damaged elsewhere goes
            // on behind it.
            Err(error) if error.is_eof() && lines > 0 => {
                place.kept.borrow_mut().tear(whole);
                break;
            }
            read => read.map_err(|error| place.problem(&error))?,
        }
        place.item_over();
        lines += 1;
    }
    let mut kept = place.kept.take();
    kept.finish().map(|()| kept)
}

/// Where the reading stands, and what was kept so far. A step is taken back when what it leads to was read, so that an error
/// leaves its path.
#[derive(Default)]
struct Place {
    path: RefCell<String>,
    kept: RefCell<Kept>,
    read: Cell<u64>,
    /// How many bytes had been read when the present item began.
    item: Cell<u64>,
}

impl Place {
    fn within<T, E>(&self, step: &str, read: impl FnOnce() -> Result<T, E>) -> Result<T, E> {
        let length = self.path.borrow().len();
        self.step(step);
        let done = read()?;
        self.path.borrow_mut().truncate(length);
        Ok(done)
    }

    fn step(&self, step: &str) {
        let mut path = self.path.borrow_mut();
        let joint = if path.is_empty() || step.is_empty() || step.starts_with('[') { "" } else { "." };
        *path += joint;
        *path += step;
    }

    fn item_over(&self) {
        self.item.set(self.read.get());
    }

    fn problem(&self, error: &serde_json::Error) -> Error {
        let whole = error.to_string();
        let said = whole.rsplit_once(" at line ").map_or(whole.as_str(), |(said, _)| said);
        let message = match error.classify() {
            Category::Eof => "found the end of the text, allowed: the rest of what was begun".to_owned(),
            Category::Syntax => format!("found what is no JSON: {said}"),
            Category::Io | Category::Data => {
                said.replacen("invalid type: ", "found ", 1).replacen(", expected ", ", allowed: ", 1)
            }
        };
        let mut problem = Error::at_path(self.path.borrow().clone(), Text::new(&fit(&message, 400, "…")).as_str());
        problem.at = Some((error.line(), error.column())).filter(|(line, _)| *line > 0);
        problem
    }
}

/// Counts what is read, and ends an item that has no end.
struct Meter<'a, R> {
    from: R,
    place: &'a Place,
    told: &'a dyn Fn(u64),
}

impl<R: Read> Read for Meter<'_, R> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let read = &self.place.read;
        let item = &self.place.item;
        if read.get() - item.get() > ITEM_MAX {
            return Err(io::Error::other("found one item of more than 32 MiB, allowed: at most that"));
        }
        let count = self.from.read(into)?;
        read.set(read.get() + count as u64);
        (self.told)(read.get());
        Ok(count)
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Holds {
    /// It is a file, or one of its lines.
    File,
    /// Something that holds items in the end.
    Parts,
    /// Spans or entries.
    Items,
}

#[derive(Clone, Copy)]
struct Walk<'a> {
    place: &'a Place,
    holds: Holds,
}

impl Walk<'_> {
    /// What is under a name, and the form that has such a name; nothing where it is read whole, or skipped.
    fn under(&self, name: &str) -> Option<(Holds, Option<Form>)> {
        Some(match (self.holds, name) {
            (Holds::File, "resourceSpans" | "resource_spans" | "batches") => (Holds::Parts, Some(Form::Otlp)),
            (Holds::File, "log") => (Holds::Parts, Some(Form::Har)),
            (Holds::File, "data") | (Holds::Parts, "scopeSpans" | "scope_spans" | "instrumentationLibrarySpans") => {
                (Holds::Parts, None)
            }
            (Holds::Parts, "spans" | "entries") => (Holds::Items, None),
            _ => return None,
        })
    }
}

impl<'de> DeserializeSeed<'de> for Walk<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, from: D) -> Result<(), D::Error> {
        from.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Walk<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.holds == Holds::File { "an object" } else { "an array of objects" })
    }

    /// Some write this for an empty list.
    fn visit_unit<E: serde::de::Error>(self) -> Result<(), E> {
        if self.holds == Holds::File { Err(E::invalid_type(Unexpected::Other("null"), &self)) } else { Ok(()) }
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut all: A) -> Result<(), A::Error> {
        let mut n = 0_u64;
        while self.place.within(&format!("[{n}]"), || all.next_element_seed(self))?.is_some() {
            self.place.item_over();
            n += 1;
        }
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        let first = self.place.kept.borrow().seen.len();
        let mut item = Item::default();
        let mut is_known = false;
        let mut rest = DefaultHasher::new();
        while let Some(name) = map.next_key::<String>()? {
            if self.holds == Holds::Items {
                item.put(name, map.next_value()?).map_err(A::Error::custom)?;
                continue;
            }
            self.place.within(&fit(&Text::new(&name), 60, "…"), || {
                // A line of events may have any other names after its `event`.
                if let Some((holds, form)) = self.under(&name).filter(|_| !item.has("event")) {
                    is_known = true;
                    self.place.kept.borrow_mut().is_of(form).map_err(A::Error::custom)?;
                    map.next_value_seed(Walk { holds, ..self })
                } else if ["resource", "processes"].contains(&&*name) || lines::NAMES.contains(&&*name) {
                    item.put(name, map.next_value()?).map_err(A::Error::custom)
                } else if item.has("event") {
                    map.next_value::<Value>().map(|value| (&name, value).hash(&mut rest))
                } else {
                    map.next_value::<IgnoredAny>().map(|_| ())
                }
            })?;
        }
        let mut kept = self.place.kept.borrow_mut();
        let done = match self.holds {
            Holds::Items => kept.take(item),
            Holds::Parts => kept.name_services(first, item),
            Holds::File if is_known => Ok(()),
            Holds::File => kept.take_line(item, rest),
        };
        done.map_err(|wrong| {
            self.place.step(&wrong.path);
            A::Error::custom(wrong.message)
        })
    }
}
