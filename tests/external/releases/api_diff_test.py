"""Tests .ci/api_diff.py on small crates. `.ci/api` runs this with the path of cargo-public-api."""

import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

PUBLIC_API = sys.argv.pop(1)
SCRIPT = Path(__file__).parents[3] / ".ci" / "api_diff.py"
RELEASE = """
mod private {
    #[non_exhaustive] pub struct Run { pub id: u8 }
    impl Run { pub fn start() {} }
    pub struct Helper;
    impl Helper { pub fn help() {} }
}
pub use private::Run;
#[non_exhaustive] pub enum Fault { #[non_exhaustive] Late { seconds: u8 } }
pub trait Client { fn send(&self); }
#[doc(hidden)] pub mod hidden { pub fn old() {} }
#[doc(hidden)] pub mod internal { pub use crate::private::Helper; pub fn shared() {} }
"""
# The facade of a version in which the items of `RELEASE` are in another crate.
FACADE = "pub use retryscope_io::{Client, Fault, Run, hidden};"


def document(source, folder, crate="retryscope", *extra):
    folder.mkdir(exist_ok=True)
    options = "-Z unstable-options --output-format json --document-hidden-items --cap-lints allow --edition 2024"
    rustdoc = ["rustdoc", "-", "--crate-name", crate, "--out-dir", folder, *options.split(), *extra]
    subprocess.run(rustdoc, input=source, text=True, check=True, env={**os.environ, "RUSTC_BOOTSTRAP": "1"})
    command = [PUBLIC_API, "--rustdoc-json", folder / f"{crate}.json", "--omit", "blanket-impls"]
    (folder / f"{crate}.txt").write_bytes(subprocess.check_output(command))


def document_with_io(source, io_source, folder):
    document(io_source, folder, "retryscope_io")
    options = "--crate-name retryscope_io --crate-type lib --emit metadata --cap-lints allow --edition 2024"
    subprocess.run(["rustc", "-", "--out-dir", folder, *options.split()], input=io_source, text=True, check=True)
    document(source, folder, "retryscope", "--extern", f"retryscope_io={folder / 'libretryscope_io.rmeta'}")


def problems(source, listed=(), io_source=None, release=RELEASE, seed=0):
    """The lines in which the script names a problem with `source`, which may use a second crate."""
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        document(release, folder / "v1")
        if io_source:
            document_with_io(source, io_source, folder / "current")
        else:
            document(source, folder / "current")
        (folder / "list").write_text("\n".join(["# A comment", *listed]))
        command = [sys.executable, SCRIPT, "--additions", "list", "current", "v1"]
        environment = {**os.environ, "PYTHONHASHSEED": str(seed)}
        result = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True)
    assert (result.returncode != 0) == bool(result.stderr), result
    return [line for line in result.stderr.splitlines() if not line.startswith("Make each")]


def changed(*replacements):
    source = RELEASE
    for old, new in replacements:
        assert source.count(old) == 1, old
        source = source.replace(old, new)
    return source


class ApiDiff(unittest.TestCase):
    def test_an_unchanged_api_passes(self):
        self.assertEqual(problems(RELEASE), [])

    def test_a_released_item_is_frozen_even_if_it_is_hidden(self):
        source = changed(("pub fn old() {}", ""), ("start()", "start(_: u8)"))
        self.assertEqual(
            problems(source),
            [
                "v1: removed or changed: pub fn retryscope::hidden::old()",
                "v1: removed or changed: pub fn retryscope::private::Run::start()",
                "v1: removed: retryscope::hidden::old",
            ],
        )

    def test_internal_items_may_come_change_and_go(self):
        internal = """
            pub use crate::private::{Helper, Run};
            pub trait RunExt { fn stop(&self); }
            impl RunExt for Run { fn stop(&self) {} }
            impl From<Helper> for Run { fn from(_: Helper) -> Self { Self { id: 0 } } }
        """
        source = changed(("pub use crate::private::Helper; pub fn shared() {}", internal), ("help()", "assist()"))
        self.assertEqual(problems(source), [])

    def test_each_kind_of_new_item_fails_unless_it_is_listed(self):
        source = changed(
            ("#[non_exhaustive] pub struct Run { pub id: u8 }", "#[non_exhaustive] pub struct Run { pub id: u8, pub n: u8 }"),
            ("pub fn start() {}", "pub fn start() {} #[doc(hidden)] pub fn stop() {} pub(crate) fn own() {}"),
            ("{ seconds: u8 } }", "{ seconds: u8, copies: u8 }, Lost(u8) }"),
            ("fn send(&self);", "fn send(&self); fn close(&self) {}"),
            ("pub fn old() {}", "pub fn old() {} pub use crate::internal::shared; pub mod internal {}"),
        )
        source += """
            #[derive(Clone)] pub struct Plan { pub faults: u8 }
            impl Default for Fault { fn default() -> Self { Self::Lost(0) } }
        """
        added = [
            "impl core::default::Default for retryscope::Fault",
            "retryscope::Client::close",
            "retryscope::Fault::Late::copies",
            "retryscope::Fault::Lost",
            "retryscope::Plan",
            "retryscope::Run::n",
            "retryscope::Run::stop",
            "retryscope::hidden::internal",
            "retryscope::hidden::shared",
        ]
        self.assertEqual(problems(source), [f"new public item: {name}" for name in added])
        self.assertEqual(problems(source, listed=added), [])

    def test_a_renamed_type_needs_an_alias_and_an_entry(self):
        source = RELEASE.replace("Run", "Trace") + "#[deprecated] pub type Run = Trace;"
        self.assertEqual(problems(source), ["new public item: retryscope::Trace"])

    def test_each_path_of_a_type_must_keep_its_methods(self):
        release = RELEASE + "pub mod old { pub use crate::Run; }"
        source = RELEASE + "pub mod old { #[non_exhaustive] pub struct Run { pub id: u8 } }"
        for seed in range(6):
            self.assertEqual(problems(release, release=release, seed=seed), [])
            self.assertEqual(
                problems(source, release=release, seed=seed),
                ["v1: removed or changed: impl retryscope::private::Run", "v1: removed or changed: pub fn retryscope::private::Run::start()"],
            )

    def test_items_may_move_to_another_crate(self):
        self.assertEqual(problems(FACADE, io_source=RELEASE + "pub fn unreleased() {}"), [])

    def test_a_moved_item_is_still_frozen(self):
        self.assertEqual(
            problems(FACADE, io_source=changed(("pub fn old() {}", ""), ("start()", "start(_: u8)"))),
            [
                "v1: removed or changed: pub fn retryscope::hidden::old()",
                "v1: removed or changed: pub fn retryscope::private::Run::start()",
                "v1: removed: retryscope::hidden::old",
            ],
        )
        self.assertEqual(
            problems(FACADE, io_source=changed(("old()", "old(_: u8)"))),
            ["v1: removed or changed: pub fn retryscope::hidden::old()"],
        )

    def test_a_moved_item_needs_its_re_export(self):
        self.assertIn("v1: removed: retryscope::Run", problems(FACADE.replace("Run, ", ""), io_source=RELEASE))

    def test_an_alias_may_name_a_type_of_another_crate(self):
        facade = FACADE.replace("Run, ", "") + "#[deprecated] pub type Run = retryscope_io::Run;"
        self.assertEqual(problems(facade, io_source=RELEASE), [])

    def test_a_new_item_in_a_moved_module_fails(self):
        io_source = changed(("pub fn old() {}", "pub fn old() {} pub fn new() {}"))
        self.assertEqual(problems(FACADE, io_source=io_source), ["new public item: retryscope::hidden::new"])

    def test_the_list_names_only_new_items(self):
        self.assertEqual(problems(RELEASE, listed=["retryscope::Run"]), ["listed in list, but not new: retryscope::Run"])


unittest.main()
