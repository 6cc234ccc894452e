//! Translates the regular expressions of JSON Schema (ECMA-262) into the syntax of `regex-syntax`.
//!
//! That syntax has no look-around, so such a group becomes a capture whose name starts with one of [`LOOK_AROUNDS`].

use std::fmt::Write;

/// A kind of look-around.
pub(super) struct LookAround {
    opening: &'static str,
    pub(super) name: &'static str,
    pub(super) is_ahead: bool,
    pub(super) is_negated: bool,
}

pub(super) const LOOK_AROUNDS: [LookAround; 4] = [
    LookAround { opening: "?=", name: "ahead", is_ahead: true, is_negated: false },
    LookAround { opening: "?!", name: "not_ahead", is_ahead: true, is_negated: true },
    LookAround { opening: "?<=", name: "behind", is_ahead: false, is_negated: false },
    LookAround { opening: "?<!", name: "not_behind", is_ahead: false, is_negated: true },
];

/// The limit on the memory of a parsed pattern, which is estimated with the three sizes below.
const MAX_BYTES: usize = 1 << 17;
const LETTER_BYTES: usize = 8;
const NODE_BYTES: usize = 128;
const UNICODE_CLASS_BYTES: usize = 4096;
/// The white space and line terminators of ECMA-262. Its `\d` and `\w`, in contrast, are only ASCII.
const SPACES: &str = r"\t-\r\x20\xa0\u1680\u2000-\u200a\u2028\u2029\u202f\u205f\u3000\ufeff";
const ANY_CHAR: &str = r"[\x00-\x{10ffff}]";
const NO_CHAR: &str = r"[^\x00-\x{10ffff}]";
/// The characters that `.` does not match, and that end a line under `(?m)`.
pub(super) const LINE_TERMINATORS: [char; 4] = ['\n', '\r', '\u{2028}', '\u{2029}'];

struct Translator<'a> {
    rest: &'a str,
    out: String,
    /// The estimated size of the parsed pattern so far.
    bytes: usize,
    flags: Flags,
    /// The flags outside each open group.
    outer: Vec<Flags>,
}

/// The flags that the translation applies itself, because they mean something else to `regex-syntax`.
#[derive(Clone, Copy, Default)]
struct Flags {
    /// `(?i)`. As in Java, it applies to ASCII letters, which also keeps large classes cheap.
    ignores_case: bool,
    /// `(?s)`, under which `.` also matches a line terminator.
    dot_matches_all: bool,
}

enum Item {
    Char(char),
    /// A class, in the target syntax.
    Class(String),
}

/// Returns the translation and an estimate of its size in memory, or `None` if the pattern is not supported.
pub(super) fn translate(pattern: &str) -> Option<(String, usize)> {
    let mut translator =
        Translator { rest: pattern, out: String::new(), bytes: 0, flags: Flags::default(), outer: Vec::new() };
    while let Some(c) = translator.next() {
        translator.token(c)?;
    }
    Some((translator.out, translator.bytes))
}

impl<'a> Translator<'a> {
    fn token(&mut self, c: char) -> Option<()> {
        self.reserve(if c.is_alphanumeric() && !self.flags.ignores_case { LETTER_BYTES } else { NODE_BYTES })?;
        match c {
            '(' => self.group()?,
            ')' => {
                self.flags = self.outer.pop()?;
                self.out.push(c);
            }
            '[' => self.class()?,
            '{' if self.is_at_count() => {
                let count = self.until('}')?;
                self.quantifier(&format!("{{{count}}}"))?;
            }
            '*' | '+' | '?' => self.quantifier(c.encode_utf8(&mut [0; 4]))?,
            '.' if self.flags.dot_matches_all => self.out.push_str(ANY_CHAR),
            '.' => {
                let _ = write!(self.out, "[^{}]", String::from_iter(LINE_TERMINATORS));
            }
            '^' | '$' | '|' => self.out.push(c),
            '\\' if self.rest.starts_with(['b', 'B', 'A', 'z']) => {
                let assertion = self.next()?;
                let _ = write!(self.out, r"(?-u:\{assertion})");
            }
            _ => match self.item(c)? {
                Item::Class(class) => self.out.push_str(&class),
                Item::Char(c) if self.flags.ignores_case && c.is_ascii_alphabetic() => {
                    let _ = write!(self.out, "[{}{}]", c.to_ascii_lowercase(), c.to_ascii_uppercase());
                }
                Item::Char(c) => regex_syntax::escape_into(c.encode_utf8(&mut [0; 4]), &mut self.out),
            },
        }
        Some(())
    }

    fn quantifier(&mut self, quantifier: &str) -> Option<()> {
        // Java's possessive `a{2}+` is not supported, and the parser would take it for `(a{2})+`.
        if self.rest.starts_with('+') {
            return None;
        }
        self.out.push_str(quantifier);
        Some(())
    }

    fn group(&mut self) -> Option<()> {
        self.outer.push(self.flags);
        if let Some(look) = LOOK_AROUNDS.iter().find(|it| self.rest.starts_with(it.opening)) {
            self.rest = &self.rest[look.opening.len()..];
            // Each capture needs a name of its own.
            let _ = write!(self.out, "(?<{}{}>", look.name, self.rest.len());
            return Some(());
        } else if self.rest.starts_with("?<") || self.rest.starts_with("?P<") {
            self.until('>')?;
        } else if self.rest.starts_with('?') {
            return self.flag_group();
        }
        self.out.push_str("(?:");
        Some(())
    }

    /// Translates a group such as `(?:`, `(?i:` or `(?s-i)`.
    fn flag_group(&mut self) -> Option<()> {
        self.next();
        self.out.push_str("(?u");
        let mut is_enabling = true;
        loop {
            match self.next()? {
                'i' => self.flags.ignores_case = is_enabling,
                '-' => {
                    is_enabling = false;
                    // The parser requires a flag after the sign, and `i` is never on for it.
                    self.out.push_str("-i");
                }
                's' => self.flags.dot_matches_all = is_enabling,
                'm' => self.out.push('m'),
                end @ (':' | ')') => {
                    if end == ')' {
                        self.outer.pop();
                    }
                    self.out.push(end);
                    return Some(());
                }
                _ => return None,
            }
        }
    }

    fn class(&mut self) -> Option<()> {
        let is_negated = self.skip("^");
        if self.is_at_empty_class() {
            self.next();
            self.out.push_str(if is_negated { ANY_CHAR } else { NO_CHAR });
            return Some(());
        }
        self.out.push_str(if is_negated { "[^" } else { "[" });
        loop {
            self.reserve(NODE_BYTES)?;
            match self.class_item()? {
                Item::Class(class) => self.out.push_str(&class),
                Item::Char(first) if self.rest.starts_with('-') && !self.rest.starts_with("-]") => {
                    self.next();
                    let Item::Char(last) = self.class_item()? else { return None };
                    self.range(first, last);
                }
                Item::Char(only) => self.range(only, only),
            }
            let is_closed = self.skip("]");
            if is_closed {
                self.out.push(']');
                return Some(());
            }
        }
    }

    fn class_item(&mut self) -> Option<Item> {
        match self.next()? {
            // Java reads this as an intersection, and ECMA-262 as two characters.
            '&' if self.rest.starts_with('&') => None,
            '[' if self.rest.starts_with(':') && self.rest[1..].trim_start_matches(is_letter).starts_with(":]") => {
                Some(Item::Class(format!("[{}]", self.until(']')?)))
            }
            c => self.item(c),
        }
    }

    fn range(&mut self, first: char, last: char) {
        let _ = write!(self.out, r"\x{{{:x}}}-\x{{{:x}}}", u32::from(first), u32::from(last));
        if !self.flags.ignores_case {
            return;
        }
        for (start, end) in [('a', 'z'), ('A', 'Z')] {
            let letters = first.max(start)..=last.min(end);
            if !letters.is_empty() {
                let other_case = |letter: &char| char::from(*letter as u8 ^ 0x20);
                let _ = write!(self.out, "{}-{}", other_case(letters.start()), other_case(letters.end()));
            }
        }
    }

    /// Reads the character or the escape that starts with `c`.
    fn item(&mut self, c: char) -> Option<Item> {
        if c != '\\' {
            return Some(Item::Char(c));
        }
        let escaped = self.next()?;
        let sign = if escaped.is_ascii_uppercase() { "^" } else { "" };
        Some(match escaped {
            'd' | 'D' => Item::Class(format!("[{sign}0-9]")),
            'w' | 'W' => Item::Class(format!("[{sign}0-9A-Za-z_]")),
            's' | 'S' => Item::Class(format!("[{sign}{SPACES}]")),
            'p' | 'P' => {
                self.reserve(UNICODE_CLASS_BYTES)?;
                let has_braces = self.skip("{");
                let name = if has_braces { self.until('}')? } else { self.take(1)? };
                Item::Class(format!(r"\{escaped}{{{name}}}"))
            }
            _ => Item::Char(self.escaped_char(escaped)?),
        })
    }

    fn escaped_char(&mut self, escaped: char) -> Option<char> {
        Some(match escaped {
            'b' => '\x08',
            't' => '\t',
            'n' => '\n',
            'v' => '\x0b',
            'f' => '\x0c',
            'r' => '\r',
            '0' if !self.rest.starts_with(|c: char| c.is_ascii_digit()) => '\0',
            'c' => char::from(self.next().filter(char::is_ascii_alphabetic)? as u8 % 32),
            'x' => char::from_u32(self.hexadecimal(2)?)?,
            'u' => match self.hexadecimal(4)? {
                high @ 0xd800..0xdc00 => {
                    self.rest = self.rest.strip_prefix(r"\u")?;
                    let low = u16::try_from(self.hexadecimal(4)?).ok()?;
                    char::decode_utf16([high as u16, low]).next()?.ok()?
                }
                code => char::from_u32(code)?,
            },
            // A backreference, or an escape of another dialect.
            _ if escaped.is_ascii_alphanumeric() => return None,
            _ => escaped,
        })
    }

    fn hexadecimal(&mut self, length: usize) -> Option<u32> {
        let has_braces = self.skip("{");
        let digits = if has_braces { self.until('}')? } else { self.take(length)? };
        u32::from_str_radix(digits, 16).ok()
    }

    /// Tests whether the `{` that was just read starts a count. Otherwise it is an ordinary character.
    fn is_at_count(&self) -> bool {
        self.rest.starts_with(|c: char| c.is_ascii_digit())
            && self.rest.trim_start_matches(|c: char| c.is_ascii_digit() || c == ',').starts_with('}')
    }

    /// Tests whether a class ends before its first item, as `[^]` does in ECMA-262. Other dialects take that bracket
    /// for an item, so it is one in `[^][]`, and wherever a later `]` has no other class to close, as in `[^]]`.
    fn is_at_empty_class(&self) -> bool {
        let Some(after) = self.rest.strip_prefix(']') else { return false };
        let mut chars = after.chars();
        while let Some(c) = chars.next() {
            match c {
                '\\' => _ = chars.next(),
                '[' => return !after.starts_with("[]"),
                ']' => return false,
                _ => {}
            }
        }
        true
    }

    /// Adds to the estimated size. Returns `None` once that is over the limit.
    fn reserve(&mut self, bytes: usize) -> Option<()> {
        self.bytes += bytes;
        (self.bytes <= MAX_BYTES).then_some(())
    }

    fn next(&mut self) -> Option<char> {
        let c = self.rest.chars().next()?;
        self.rest = &self.rest[c.len_utf8()..];
        Some(c)
    }

    fn skip(&mut self, prefix: &str) -> bool {
        let Some(rest) = self.rest.strip_prefix(prefix) else { return false };
        self.rest = rest;
        true
    }

    fn take(&mut self, bytes: usize) -> Option<&'a str> {
        let (taken, rest) = self.rest.split_at_checked(bytes)?;
        self.rest = rest;
        Some(taken)
    }

    /// Returns the text before `end`, and continues after it.
    fn until(&mut self, end: char) -> Option<&'a str> {
        let (taken, rest) = self.rest.split_once(end)?;
        self.rest = rest;
        Some(taken)
    }
}

fn is_letter(c: char) -> bool {
    c.is_ascii_alphabetic()
}
