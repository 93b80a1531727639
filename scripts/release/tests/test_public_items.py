"""The check of public Rust items, on a small workspace."""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

SCRIPT = Path(__file__).resolve().parents[1] / "public_items.py"
LIST = "node/tests/it/release/new_items.txt"
RELEASED = "node/tests/fixtures/release/one/public_items.txt"
LIB, OPEN, CLOSED = "a/src/lib.rs", "a/src/open/mod.rs", "a/src/closed.rs"
FILES = {
    "Cargo.toml": '[workspace]\nmembers = ["b", "a"]',
    "a/Cargo.toml": '[package]\nname = "a"',
    "b/Cargo.toml": '[package]\nname = "b"',
    "b/src/lib.rs": "pub use a::open as again;",
    LIB: "pub mod open; mod closed; pub use closed::Old;",
    OPEN: "",
    CLOSED: "pub struct Old; impl Old { pub fn old() {} }"
    "pub struct Own<T>(T); impl<T: Fn() -> u8> Own<T> where T: Copy { pub fn own() {} }",
    LIST: "",
    RELEASED: "",
}
CODES = """
macro_rules! codes {
    ($($(#[$doc:meta])* $name:ident = $value:expr),+ $(,)?) => {
        impl $crate::Old { $($(#[$doc])* pub const $name: u8 = $value;)+ }
    };
}
codes! {
    /// One.
    A = 1 << 2, #[doc(hidden)] B = 2,
}
"""
# A file, what is added to it, and the lines that the check then asks for.
ADDITIONS = [
    (OPEN, "pub const fn f() {} pub static S: X = X {};", "[supported] a::open::S a::open::f"),
    (LIB, "pub use closed::{Own as New};", "[supported] a::New a::New::own"),
    (LIB, "pub type New = closed::Own<u8>;", "[supported] a::New a::New::own"),
    (LIB, "pub use self::closed::*;", "[supported] a::Own a::Own::own"),
    ("b/src/lib.rs", "pub use a::Old;", "[supported] b::Old"),
    (LIB, "pub struct S { a: M<u8, u8>, pub b: u8 }", "[supported] a::S a::S::b"),
    (LIB, "pub enum E { A = 1 << 1, B { c: X } }", "[supported] a::E a::E::A a::E::B a::E::B::c"),
    (LIB, "pub trait T { async fn f(); }", "[supported] a::T a::T::f"),
    (LIB, '#[cfg(any(test, feature = "x"))] pub fn f() {}', "[supported] a::f"),
    (LIB, "pub mod internal { pub fn f() {} }", "[supported] a::internal a::internal::f"),
    (LIB, "#[doc(hidden)] pub mod m { pub fn f() {} }", "[unsupported] a::m a::m::f"),
    (CLOSED, "impl Old { #[doc(hidden)] pub fn f() {} }", "[unsupported] a::Old::f"),
    (CLOSED, "#[macro_export] macro_rules! m { () => {} }", "[supported] a::m!"),
    (CLOSED, CODES, "[supported] a::Old::A [unsupported] a::Old::B"),
    (
        LIB,
        "#[doc(hidden)] pub mod internal { use super::*; impl Old { pub fn f() {} } }",
        "[supported] a::Old::f",
    ),
    (
        "docs/spec/proto/items.proto",
        'syntax = "proto3"; message M { bytes b = 1; }',
        "[supported] ganglion_types::proto::M ganglion_types::proto::M::b",
    ),
]


class PublicItems(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in FILES:
            self.write(name, "")
        self.assertEqual(self.check("--record", self.root / RELEASED), (0, ""))

    def write(self, name, addition):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(f"{FILES.get(name, '')}\n{addition}")

    def check(self, *options):
        command = [sys.executable, "-S", SCRIPT, self.root, *options]
        ended = subprocess.run(command, capture_output=True, text=True, check=False)
        return ended.returncode, ended.stdout + ended.stderr

    def test_each_kind_of_new_item_fails(self):
        for name, addition, lines in ADDITIONS:
            self.write(name, addition)
            code, output = self.check()
            self.assertEqual((code, output.partition("\n")[2].split()), (1, lines.split()))
            self.write(name, "")

    def test_the_printed_lines_pass_only_in_their_sections_and_while_needed(self):
        self.write(CLOSED, CODES)
        lines = self.check()[1]
        self.write(LIST, lines.replace("[unsupported]", ""))
        self.assertEqual(self.check()[0], 1)
        self.write(LIST, lines)
        self.assertEqual(self.check(), (0, ""))
        self.write(CLOSED, "")
        code, output = self.check()
        self.assertEqual((code, "Remove" in output), (1, True))

    def test_internal_and_private_items_pass(self):
        self.write(LIB, "#[doc(hidden)] pub mod internal;")
        self.write("a/src/internal.rs", "pub use crate::closed::{Own, f}; pub fn g() {}")
        self.write(CLOSED, "pub fn f() {} impl Old { pub(crate) fn f() {} }")
        self.write(
            OPEN,
            """#[cfg(test)] pub mod tests; // pub fn a() {
            /* /* */ pub fn b() {} */
            fn c<'a>() { pub struct Local; ('{', '\\'', "\\"}", r#""} pub fn d() {"#) }""",
        )
        self.assertEqual(self.check(), (0, ""))

    def test_source_that_cannot_be_followed_is_an_error(self):
        for addition in ("mod missing;", "fn f() {", "macro_rules! m { (a) => {} } m!(b);"):
            self.write(LIB, addition)
            self.assertEqual(self.check()[0], 2, addition)


if __name__ == "__main__":
    unittest.main()
