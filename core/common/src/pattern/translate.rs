//! Translates a pattern of RE2/J (`com.google.re2j.Parser`) or Java (`java.util.regex.Pattern`) for regex-lite.
//!
//! The three dialects give different meanings to the same text, so nothing is passed through. The output has only
//! explicit character ranges, counted repetitions, plain groups and assertions. Captures and laziness are dropped,
//! because they do not affect whether a whole text matches.

use std::collections::BTreeSet;

use super::{Dialect, PatternError, class::Class};

/// The largest count of a repetition in RE2/J.
const MAX_RE2_REPEAT: u32 = 1000;
/// The deepest nesting of Java's character classes, which bounds the recursion.
const MAX_CLASS_DEPTH: usize = 20;

type Parsed<T = ()> = Result<T, PatternError>;

pub(super) fn translate(pattern: &str, dialect: Dialect) -> Parsed<String> {
    let is_java = dialect == Dialect::Java;
    let unquoted = if is_java { expand_quotes(pattern) } else { pattern.into() };
    let mut parser = Parser { rest: &unquoted, is_java, ..Parser::default() };
    while let Some(c) = parser.next() {
        parser.token(c)?;
    }
    if parser.outer_flags.is_empty() { Ok(parser.out) } else { syntax("a group lacks its closing parenthesis") }
}

#[derive(Clone, Copy, Default)]
struct Flags {
    ignores_case: bool,
    is_multiline: bool,
    dot_matches_newline: bool,
}

#[derive(Default)]
struct Parser<'a> {
    rest: &'a str,
    is_java: bool,
    out: String,
    flags: Flags,
    /// The flags to restore at the end of each open group.
    outer_flags: Vec<Flags>,
    group_names: BTreeSet<&'a str>,
    /// Whether the output ends with something that a repetition can apply to.
    has_operand: bool,
    follows_repetition: bool,
}

impl<'a> Parser<'a> {
    fn next(&mut self) -> Option<char> {
        let c = self.rest.chars().next()?;
        self.rest = &self.rest[c.len_utf8()..];
        Some(c)
    }

    fn eat(&mut self, prefix: &str) -> bool {
        self.rest.strip_prefix(prefix).map(|rest| self.rest = rest).is_some()
    }

    /// Consumes and returns the text before `end`, and consumes `end`.
    fn until(&mut self, end: &str) -> Option<&'a str> {
        let (before, after) = self.rest.split_once(end)?;
        self.rest = after;
        Some(before)
    }

    /// Consumes at most `limit` digits, and returns them.
    fn digits(&mut self, radix: u32, limit: usize) -> &'a str {
        let count = self.rest.chars().take(limit).take_while(|c| c.is_digit(radix)).count();
        let (digits, rest) = self.rest.split_at(count);
        self.rest = rest;
        digits
    }

    fn token(&mut self, c: char) -> Parsed {
        let follows_repetition = std::mem::take(&mut self.follows_repetition);
        match c {
            '(' => self.open_group()?,
            ')' => {
                let Some(flags) = self.outer_flags.pop() else {
                    return syntax("a closing parenthesis has no opening one");
                };
                self.flags = flags;
                self.operand(")");
            }
            '|' => self.begin_branch("|"),
            '^' => self.operand(if self.flags.is_multiline { "(?m:^)" } else { "(?:^)" }),
            '$' => self.operand(if self.flags.is_multiline { "(?m:$)" } else { "(?:$)" }),
            '.' => self.operand(if self.flags.dot_matches_newline { "(?s:.)" } else { "." }),
            '*' => self.repeat("{0,}", follows_repetition)?,
            '+' => self.repeat("{1,}", follows_repetition)?,
            '?' => self.repeat("{0,1}", follows_repetition)?,
            '{' => match self.counts()? {
                Some(counts) => {
                    // Java repeats the empty string if there is nothing else.
                    if self.is_java && !self.has_operand {
                        self.operand("(?:)");
                    }
                    self.repeat(&counts, follows_repetition)?;
                }
                None => {
                    // RE2/J rejects a repetition of such a brace.
                    self.literal(c.into());
                    self.follows_repetition = true;
                }
            },
            '[' => {
                let class = self.class(0)?;
                self.set(class);
            }
            '\\' => self.escape()?,
            _ => self.literal(c.into()),
        }
        Ok(())
    }

    fn operand(&mut self, text: &str) {
        self.out.push_str(text);
        self.has_operand = true;
    }

    fn begin_branch(&mut self, text: &str) {
        self.out.push_str(text);
        self.has_operand = false;
    }

    fn set(&mut self, class: Class) {
        class.write(&mut self.out);
        self.has_operand = true;
    }

    fn literal(&mut self, c: u32) {
        self.set(self.cased(Class(vec![(c, c)]), false));
    }

    /// Applies the flag `i` to `class`, and then negates it if `is_negated`.
    fn cased(&self, class: Class, is_negated: bool) -> Class {
        let class = if self.flags.ignores_case { class.folded() } else { class };
        if is_negated { class.negated() } else { class }
    }

    fn repeat(&mut self, counts: &str, follows_repetition: bool) -> Parsed {
        if !self.has_operand || (follows_repetition && !self.is_java) {
            return syntax("a repetition operator has nothing to repeat");
        }
        if !self.eat("?") && self.is_java && self.eat("+") {
            return unsupported("possessive quantifiers");
        }
        self.out.push_str(counts);
        (self.has_operand, self.follows_repetition) = (!self.is_java, true);
        Ok(())
    }

    /// Parses the rest of `{2}`, `{2,}` or `{2,5}`. In RE2/J, a brace that begins anything else is a literal.
    fn counts(&mut self) -> Parsed<Option<String>> {
        let start = self.rest;
        let min = self.digits(10, usize::MAX);
        let max = if self.eat(",") { self.digits(10, usize::MAX) } else { min };
        let has_leading_zero = [min, max].iter().any(|count| count.len() > 1 && count.starts_with('0'));
        if min.is_empty() || !self.eat("}") || (has_leading_zero && !self.is_java) {
            self.rest = start;
            return if self.is_java { syntax("a { must begin a repetition such as {2,5}") } else { Ok(None) };
        }
        let limit = if self.is_java { i32::MAX as u32 } else { MAX_RE2_REPEAT };
        let count = |text: &str| text.parse().ok().filter(|count: &u32| *count <= limit);
        match (count(min), count(max)) {
            (Some(min), _) if max.is_empty() => Ok(Some(format!("{{{min},}}"))),
            (Some(min), Some(max)) if min <= max => Ok(Some(format!("{{{min},{max}}}"))),
            _ => syntax("a repetition's counts are out of order or too large"),
        }
    }

    fn open_group(&mut self) -> Parsed {
        let outer = self.flags;
        if self.is_java && ["?=", "?!", "?<=", "?<!", "?>"].iter().any(|kind| self.rest.starts_with(kind)) {
            return unsupported("look-around and atomic groups");
        }
        if self.eat("?<") || (!self.is_java && self.eat("?P<")) {
            let name = self.until(">").unwrap_or_default();
            let is_valid = |c: char| c.is_ascii_alphanumeric() || (c == '_' && !self.is_java);
            let begins_well = name.starts_with(|c: char| c.is_ascii_alphabetic() || !self.is_java);
            if !begins_well || !name.chars().all(is_valid) || !self.group_names.insert(name) {
                return syntax("a group's name is invalid or repeated");
            }
        } else if self.eat("?") && self.read_flags()? == ')' {
            self.has_operand &= !self.is_java;
            return Ok(());
        }
        self.outer_flags.push(outer);
        self.begin_branch("(?:");
        Ok(())
    }

    /// Applies the flags after `(?`, and returns the `)` or `:` that ends them.
    fn read_flags(&mut self) -> Parsed<char> {
        let (mut is_on, mut previous) = (true, None);
        loop {
            let c = self.next();
            match (c, self.is_java) {
                (Some('i'), _) => self.flags.ignores_case = is_on,
                (Some('m'), _) => self.flags.is_multiline = is_on,
                (Some('s'), _) => self.flags.dot_matches_newline = is_on,
                // These affect only laziness, line terminators or letters outside ASCII.
                (Some('U'), false) | (Some('d' | 'u'), true) => {}
                (Some('x'), true) if !self.rest.contains(|c: char| c == '#' || c.is_whitespace()) => {}
                (Some('x' | 'c' | 'U'), true) => return unsupported("comments and the flags c and U"),
                (Some('-'), _) if is_on => is_on = false,
                (Some(end @ (')' | ':')), _) if self.is_java || previous != Some('-') => return Ok(end),
                _ => return syntax("a group begins with an unknown flag or construct"),
            }
            previous = c;
        }
    }

    /// Translates what follows a backslash outside a character class.
    fn escape(&mut self) -> Parsed {
        if let Some(class) = self.class_escape()? {
            self.set(class);
            return Ok(());
        }
        let start = self.rest;
        match (self.next(), self.is_java) {
            (Some('A'), _) | (Some('G'), true) => self.operand(r"(?:\A)"),
            (Some('z'), _) | (Some('Z'), true) => self.operand(r"(?:\z)"),
            (Some('b'), true) if self.rest.starts_with("{g}") => return unsupported("graphemes"),
            (Some('b'), _) => self.operand(r"(?:\b)"),
            (Some('B'), _) => self.operand(r"(?:\B)"),
            (Some('1'..='9' | 'k'), true) => return unsupported("backreferences"),
            (Some('R' | 'X'), true) => return unsupported(r"\R and \X"),
            (Some('Q'), false) => {
                let quoted = self.until(r"\E").unwrap_or_else(|| std::mem::take(&mut self.rest));
                quoted.chars().for_each(|c| self.literal(c.into()));
            }
            _ => {
                self.rest = start;
                let c = self.character_escape()?;
                self.literal(c);
            }
        }
        Ok(())
    }

    /// Parses what follows a backslash, if it names a set such as `\d`.
    fn class_escape(&mut self) -> Parsed<Option<Class>> {
        let start = self.rest;
        let letter = self.next().unwrap_or_default();
        let class = match (letter.to_ascii_lowercase(), self.is_java) {
            ('d', _) => Class::of("09"),
            ('w', _) => Class::of("09AZaz__"),
            ('s', false) => Class::of("\t\n\x0c\r  "),
            ('s', true) => Class::of("\t\r  "),
            ('h', true) => Class::of("\t\t  "),
            ('v', true) => Class::of("\n\r"),
            ('p', _) => self.property()?,
            _ => {
                self.rest = start;
                return Ok(None);
            }
        };
        Ok(Some(self.cased(class, letter.is_ascii_uppercase())))
    }

    /// Parses the name after `\p`. Only Java's POSIX classes, such as `\p{Alnum}`, need no Unicode tables.
    fn property(&mut self) -> Parsed<Class> {
        const POSIX: &str = "Alnum Alpha ASCII Blank Cntrl Digit Graph Lower Print Punct Space Upper XDigit";
        let name = if self.eat("{") { self.until("}") } else { self.next().map(|_| "") };
        let Some(name) = name else { return syntax(r"\p lacks the name of a class") };
        let is_posix = self.is_java && POSIX.split(' ').any(|known| known == name);
        Class::posix(&name.to_ascii_lowercase()).filter(|_| is_posix).map_or_else(|| unsupported("Unicode classes"), Ok)
    }

    /// Parses what follows a backslash as one character.
    fn character_escape(&mut self) -> Parsed<u32> {
        let number = |digits: &str, radix| u32::from_str_radix(digits, radix).ok();
        let start = self.rest;
        let code = match (self.next(), self.is_java) {
            (Some('a'), _) => Some(7),
            (Some('t'), _) => Some(9),
            (Some('n'), _) => Some(10),
            (Some('v'), _) => Some(11),
            (Some('f'), _) => Some(12),
            (Some('r'), _) => Some(13),
            (Some('e'), true) => Some(27),
            (Some('c'), true) => self.next().map(|c| u32::from(c) ^ 64),
            (Some('N'), true) => return unsupported("character names"),
            (Some('x'), _) if self.eat("{") => number(self.digits(16, usize::MAX), 16).filter(|_| self.eat("}")),
            (Some('x'), _) => Some(self.digits(16, 2)).filter(|it| it.len() == 2).and_then(|it| number(it, 16)),
            (Some('u'), true) => Some(self.digits(16, 4)).filter(|it| it.len() == 4).and_then(|it| number(it, 16)),
            (Some('0'), true) => number(self.digits(8, if self.rest < "4" { 3 } else { 2 }), 8),
            (Some('0'..='7'), false) => {
                // A single digit other than 0 would be a backreference.
                self.rest = start;
                Some(self.digits(8, 3)).filter(|it| it.len() > 1 || *it == "0").and_then(|it| number(it, 8))
            }
            (c, _) => c.filter(|c| !c.is_ascii_alphanumeric()).map(u32::from),
        };
        code.filter(|code| *code <= char::MAX.into()).map_or_else(|| syntax("an escape sequence is invalid"), Ok)
    }

    /// Parses a character class after its `[`. Only Java has nested classes and intersections.
    fn class(&mut self, depth: usize) -> Parsed<Class> {
        if depth > MAX_CLASS_DEPTH {
            return Err(PatternError::TooLarge);
        }
        let is_negated = self.eat("^");
        let (mut left, mut union, mut is_empty) = (None::<Class>, Class::default(), true);
        // A `]` in the first position is a literal.
        while is_empty || !self.eat("]") {
            if self.is_java && self.eat("&&") {
                if is_empty || self.rest.starts_with(['&', ']']) {
                    return unsupported("intersections with a missing operand");
                }
                let right = std::mem::take(&mut union);
                left = Some(left.into_iter().fold(right, Class::intersection));
            } else if left.is_some() && self.rest.starts_with('&') {
                return unsupported("literal ampersands in an intersection");
            } else {
                union.0.extend(self.class_item(depth)?.0);
                is_empty = false;
            }
        }
        let class = left.into_iter().fold(union, Class::intersection);
        Ok(if is_negated { class.negated() } else { class })
    }

    fn class_item(&mut self, depth: usize) -> Parsed<Class> {
        let start = self.rest;
        if self.is_java && self.eat("[") {
            return self.class(depth + 1);
        }
        if !self.is_java
            && self.rest.starts_with("[:")
            && let Some(name) = self.until(":]")
        {
            let name = name.get(2..).unwrap_or_default();
            let Some(class) = Class::posix(name.strip_prefix('^').unwrap_or(name)) else {
                return syntax("a POSIX class has an unknown name");
            };
            return Ok(self.cased(class, name.starts_with('^')));
        }
        // A hyphen after such a set is a literal. In Java, `\v` before a hyphen is the vertical tab.
        if !self.rest.starts_with(r"\v-")
            && self.eat("\\")
            && let Some(class) = self.class_escape()?
        {
            return Ok(class);
        }
        self.rest = start;
        let low = self.class_character()?;
        let ends_here = self.rest.starts_with("-]") || (self.is_java && self.rest.starts_with("-["));
        let high = if !ends_here && self.eat("-") { self.class_character()? } else { low };
        if high < low {
            syntax("a character range is out of order")
        } else {
            Ok(self.cased(Class(vec![(low, high)]), false))
        }
    }

    fn class_character(&mut self) -> Parsed<u32> {
        match self.next() {
            Some('\\') => self.character_escape(),
            Some(c) => Ok(c.into()),
            None => syntax("a character class lacks its closing bracket"),
        }
    }
}

/// Replaces each `\Q...\E` with escaped literals. Java does this before it parses, and so also inside a class.
fn expand_quotes(pattern: &str) -> String {
    let mut expanded = String::with_capacity(pattern.len());
    let mut rest = pattern;
    while let Some((before, after)) = rest.split_once('\\') {
        expanded.push_str(before);
        if let Some(quoted) = after.strip_prefix('Q') {
            let (literal, after) = quoted.split_once(r"\E").unwrap_or((quoted, ""));
            expanded.extend(literal.chars().map(|c| format!(r"\x{{{:x}}}", u32::from(c))));
            rest = after;
        } else {
            let mut chars = after.chars();
            expanded.push('\\');
            expanded.extend(chars.next());
            rest = chars.as_str();
        }
    }
    expanded + rest
}

fn syntax<T>(message: &str) -> Parsed<T> {
    Err(PatternError::Syntax(message.into()))
}

fn unsupported<T>(what: &str) -> Parsed<T> {
    Err(PatternError::Unsupported(format!("{what} are not supported")))
}
