//! Identifies a server by its command line, so that it stays the same after a restart and differs from any other.

use std::ffi::OsString;
use std::path::{self, Path};

use crate::evidence::words;
use crate::guard::record::DirectoryId;
use crate::guard::request::digest;

/// Programs whose first operand is a package, even if it is spelled like a file.
const PACKAGE_RUNNERS: &str = "npx bunx pnpx uvx pipx";
/// Programs whose `run` or `start` finds the server in the current directory.
const PROJECT_RUNNERS: &str = "npm pnpm yarn bun uv poetry cargo go dotnet";
/// The options that make them look elsewhere.
const LOCATION_OPTIONS: &str = "--directory --project --prefix --cwd --dir --manifest-path --with -C";

/// The server whose calls a guard records.
#[derive(Clone, Debug, Default)]
pub(in crate::guard) struct Server {
    pub(super) digest: String,
    pub(super) name: String,
}

impl Server {
    pub(in crate::guard) fn new(command: &[OsString]) -> Self {
        let words: Vec<String> = command.iter().map(|word| word.to_string_lossy().into_owned()).collect();
        let locate =
            |(index, word): (usize, &String)| if is_path(&words, index) { absolute(word) } else { word.clone() };
        let mut located: Vec<String> = words.iter().enumerate().map(locate).collect();
        if runs_current_project(&words) {
            located.push(absolute("."));
        }
        Self { digest: digest(&located.join("\0")), name: name(command) }
    }
}

/// Identifies the working directory. A server may act on it, even if its command line does not name it.
pub(in crate::guard) fn directory() -> DirectoryId {
    // These 60 bits always fit a positive `i64`.
    const HEX_DIGITS: usize = 15;
    let path = std::env::current_dir().unwrap_or_default();
    DirectoryId::from_str_radix(&digest(&path.to_string_lossy())[..HEX_DIGITS], 16).unwrap_or_default()
}

fn absolute(path: &str) -> String {
    path::absolute(path).map_or_else(|_| path.to_owned(), |path| path.to_string_lossy().into_owned())
}

fn program(command: &[String]) -> &str {
    command.first().and_then(|path| Path::new(path).file_stem()?.to_str()).unwrap_or_default()
}

/// `node server.js` is another server in another directory, but `npx server` and `python -m acme.server` are not.
///
/// After the script, only the spelling counts: a server must stay the same after it has created a file that it is
/// given.
fn is_path(command: &[String], index: usize) -> bool {
    let word = &command[index];
    let path = Path::new(word);
    // A bare program name, such as `node`, is found through `PATH`.
    if index == 0 {
        return path.components().count() > 1;
    }
    if path.starts_with(".") || path.starts_with("..") {
        return true;
    }
    let is_first_operand = command[1..index].iter().all(|word| word.starts_with('-'));
    if command[index - 1] == "-m" || (is_first_operand && words::lists(PACKAGE_RUNNERS, program(command))) {
        return false;
    }
    let has_suffix =
        path.extension().is_some_and(|it| it.as_encoded_bytes().first().is_some_and(u8::is_ascii_alphabetic));
    // This excludes `--config=a.json`, `https://example.com` and `pkg@1.x`.
    let is_file_name = has_suffix && !word.starts_with('-') && !word.contains([':', '@']);
    is_file_name || (is_first_operand && path.components().count() > 1 && path.exists())
}

/// Whether the command is like `npm start`, which names no file.
fn runs_current_project(command: &[String]) -> bool {
    let names_location = |word: &String| {
        words::lists(LOCATION_OPTIONS, word.split('=').next().unwrap_or(word)) || Path::new(word).is_absolute()
    };
    words::lists(PROJECT_RUNNERS, program(command))
        && command.get(1).is_some_and(|verb| verb == "run" || verb == "start")
        && !command[1..].iter().any(names_location)
}

/// The program and its script or package. The rest of a command line may hold credentials.
fn name(command: &[OsString]) -> String {
    let is_plain = |word: &&str| word.chars().all(|c| c.is_alphanumeric() || "@/\\._- ".contains(c));
    // In `npx -y server`, the package follows `-y`.
    let mut words = command.iter().filter_map(|word| word.to_str()).filter(|word| *word != "-y");
    let program = words.next();
    let script = words.next().filter(|word| !word.starts_with('-')).filter(is_plain);
    let names = program.into_iter().chain(script).filter_map(|word| word.rsplit(['/', '\\']).next());
    names.collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn server(line: &str) -> Server {
        Server::new(&line.split(' ').map(OsString::from).collect::<Vec<_>>())
    }

    #[test]
    fn a_server_name_omits_credentials() {
        for (line, name) in [
            ("npx -y @acme/mail --token s3cret", "npx mail"),
            ("/usr/bin/db-server postgres://me:s3cret@db/app", "db-server"),
            ("mail --token s3cret", "mail"),
        ] {
            assert_eq!(server(line).name, name);
        }
    }

    /// The digest is stored, so it is part of the format.
    #[test]
    fn a_server_is_its_command_line_with_local_files_made_absolute() {
        for line in [
            "python3 -m acme.server",
            "uvx acme.mail-server",
            "uv run --with mail mail",
            "npx -y mail@1.2",
            "npx @acme/mail.js",
            "npx mcp-remote https://example.com/mcp.json",
        ] {
            assert_eq!(server(line).digest, digest(&line.replace(' ', "\0")));
        }
        for file in ["Cargo.toml", "not-yet-created.db", "./data", "guard/journal"] {
            let absolute = path::absolute(file).unwrap();
            assert_eq!(server(&format!("node {file}")).digest, digest(&format!("node\0{}", absolute.display())));
        }
        assert_eq!(server("npm start").digest, digest(&format!("npm\0start\0{}", absolute("."))));
    }
}
