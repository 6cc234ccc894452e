//! Parses a filter.
//!
//! ```text
//! any       = all { "or" all }
//! all       = condition { "and" condition }
//! condition = "not" condition | "(" any ")" | STRING | field ( "exists" | OPERATOR literal )
//! ```

use std::{
    cmp::Ordering::{Equal, Greater, Less},
    ops::Range,
};

use super::{Condition, Field, Filter, FilterError, Literal, Number, Step, Test, lower_case};
use crate::{
    records::State,
    time::{self, Clock},
};

const MAX_BYTES: usize = 4096;
const MAX_DEPTH: usize = 32;
const FIELDS: [&str; 9] = ["key", "value", "header", "headers", "partition", "offset", "timestamp", "size", "state"];
/// An operator comes before those that it starts with.
const OPERATORS: [&str; 7] = ["==", "!=", "<=", ">=", "=", "<", ">"];

type Parsed<T> = Result<T, FilterError>;

pub(super) fn filter(text: &str, clock: &Clock) -> Parsed<Filter> {
    let mut parser = Parser { text, rest: text.trim_start(), depth: 0, clock, times: Vec::new() };
    let condition = whole(&mut parser)?;
    Ok(Filter { condition, text: text.into(), times: parser.times })
}

fn whole(parser: &mut Parser<'_>) -> Parsed<Option<Condition>> {
    let text = parser.text;
    if text.len() > MAX_BYTES {
        return parser.fail(format!("a filter may have at most {MAX_BYTES} bytes"));
    }
    if parser.rest.is_empty() {
        return Ok(None);
    }
    if !parser.clone().is_expression() {
        return Ok(Some(Condition::Text(lower_case(text.trim()))));
    }
    let condition = parser.any()?;
    if parser.rest.is_empty() {
        return Ok(Some(condition));
    }
    parser.fail("expected `and`, `or` or the end of the filter; quote a value that has spaces")
}

#[derive(Clone)]
struct Parser<'a> {
    text: &'a str,
    rest: &'a str,
    depth: usize,
    clock: &'a Clock,
    times: Vec<(Range<usize>, i64)>,
}

impl<'a> Parser<'a> {
    /// Whether the filter starts like a condition. Anything else is plain text, such as a pasted piece of a record.
    fn is_expression(&mut self) -> bool {
        while self.symbol("(") || self.keyword("not") || self.symbol("!") {}
        if self.rest.starts_with(['"', '\'']) {
            let is_string = self.string().is_ok();
            while self.symbol(")") {}
            return is_string && (self.rest.is_empty() || self.connective("and", "&&") || self.connective("or", "||"));
        }
        let name = self.name();
        if FIELDS.contains(&name) {
            return self.rest.starts_with(['.', '['])
                || self.operator().is_some()
                || self.keyword("contains")
                || self.keyword("exists");
        }
        // `total >= 5` lacks its `value.`, and as plain text would silently find nothing. `id=5` and `YQ==` are text.
        let path = self.take_while(|c| is_name(c) || c == '.');
        let is_spaced = self.rest.starts_with(' ');
        let is_failure = (name == "cause" && path.is_empty()) || (name == "original" && !path.is_empty());
        if is_failure && (self.keyword("contains") || self.keyword("exists")) {
            return true;
        }
        let is_comparison =
            self.operator().is_some_and(|operator| is_spaced || operator.len() == 2 || is_failure && name != "cause");
        !name.is_empty() && is_comparison && !self.rest.is_empty()
    }

    fn any(&mut self) -> Parsed<Condition> {
        let mut conditions = vec![self.all()?];
        while self.connective("or", "||") {
            conditions.push(self.all()?);
        }
        Ok(Condition::Any(conditions))
    }

    fn all(&mut self) -> Parsed<Condition> {
        let mut conditions = vec![self.condition()?];
        while self.connective("and", "&&") {
            conditions.push(self.condition()?);
        }
        Ok(Condition::All(conditions))
    }

    fn condition(&mut self) -> Parsed<Condition> {
        if self.depth == MAX_DEPTH {
            return self.fail(format!("a filter may be nested at most {MAX_DEPTH} deep"));
        }
        self.depth += 1;
        let condition = if self.connective("not", "!") {
            Condition::Not(Box::new(self.condition()?))
        } else if self.symbol("(") {
            let inner = self.any()?;
            if !self.symbol(")") {
                return self.fail("expected `and`, `or` or `)`");
            }
            inner
        } else if self.rest.starts_with(['"', '\'']) {
            let text = lower_case(&self.string()?);
            if text.is_empty() { Condition::All(Vec::new()) } else { Condition::Text(text) }
        } else {
            let field = self.field()?;
            let test = self.test(&field)?;
            Condition::Compare(field, test)
        };
        self.depth -= 1;
        Ok(condition)
    }

    fn field(&mut self) -> Parsed<Field> {
        let start = self.clone();
        Ok(match self.name() {
            "key" => Field::Key(self.path()?),
            "value" => Field::Value(self.path()?),
            "header" | "headers" => {
                // A header's name may have dots, as in `__connect.errors.topic`.
                let member = |step| if let Step::Member(name) = step { Some(name) } else { None };
                match self.path()?.into_iter().map(member).collect::<Option<Vec<_>>>() {
                    Some(names) if !names.is_empty() => Field::Header(names.join(".")),
                    _ => return start.fail("name the header, as in header.source or header[\"trace id\"]"),
                }
            }
            "partition" => Field::Partition,
            "offset" => Field::Offset,
            "timestamp" => Field::Timestamp,
            "size" => Field::Size,
            "state" => Field::State,
            "cause" => Field::Failure(|letter| Some(letter.cause)),
            "original" => Field::Failure(match self.take_while(|c| is_name(c) || c == '.') {
                ".topic" => |letter| Some(letter.topic),
                ".partition" => |letter| Some(letter.partition?.to_string()),
                ".offset" => |letter| Some(letter.offset?.to_string()),
                _ => return start.fail("expected original.topic, original.partition or original.offset"),
            }),
            "" => return start.fail("expected a condition, such as key == \"a\""),
            name => {
                return start.fail(format!(
                    "unknown field `{name}`: write value.{name} for a field of the value, or quote text to search for it"
                ));
            }
        })
    }

    fn path(&mut self) -> Parsed<Vec<Step>> {
        let mut steps = Vec::new();
        while steps.len() < MAX_DEPTH {
            if let Some(rest) = self.rest.strip_prefix('.') {
                self.rest = rest;
                match self.name() {
                    "" => return self.fail("expected a name after the dot; write other names as [\"a name\"]"),
                    name => steps.push(Step::Member(name.into())),
                }
            } else if let Some(rest) = self.rest.strip_prefix('[') {
                self.rest = rest.trim_start();
                steps.push(self.index()?);
                let Some(rest) = self.rest.trim_start().strip_prefix(']') else { return self.fail("expected `]`") };
                self.rest = rest;
            } else {
                return Ok(steps);
            }
        }
        self.fail(format!("a path must have fewer than {MAX_DEPTH} steps"))
    }

    fn index(&mut self) -> Parsed<Step> {
        if self.symbol("*") || self.rest.starts_with(']') {
            return Ok(Step::AnyElement);
        }
        if self.rest.starts_with(['"', '\'']) {
            return self.string().map(Step::Member);
        }
        let index = self.take_while(|c| c.is_ascii_digit()).parse();
        index.map(Step::Element).or_else(|_| self.fail("expected an index, `*` or a quoted name"))
    }

    fn test(&mut self, field: &Field) -> Parsed<Test> {
        let is_number = matches!(field, Field::Partition | Field::Offset | Field::Timestamp | Field::Size);
        if self.keyword("exists") {
            return Ok(Test::Exists);
        }
        if !is_number && self.keyword("contains") {
            return self.word().map(|(text, _)| Test::Contains(text));
        }
        let Some(operator) = self.operator() else {
            let others = if is_number { " or >=" } else { ", >=, contains or exists" };
            return self.fail(format!("expected ==, !=, <, <=, >{others}"));
        };
        let start = self.clone();
        if let (Field::Timestamp, Some(why)) = (field, time::seconds_error(&self.clone().word()?.0)) {
            return start.fail(why);
        }
        let literal = match self.word()? {
            (text, true) => Literal::Text(text),
            (word, false) => bare_literal(word),
        };
        let literal = match (field, literal) {
            (Field::Timestamp, Literal::Text(text)) if let Some(ms) = self.clock.parse(&text) => {
                let at = self.text.len() - start.rest.len();
                let typed = start.rest[..start.rest.len() - self.rest.len()].trim_end();
                self.times.push((at..at + typed.len(), ms));
                Literal::Number(Number::Integer(ms.into()))
            }
            (_, literal) => literal,
        };
        let states = State::ALL.map(State::name);
        match (field, &literal) {
            (Field::State, Literal::Text(name)) if states.contains(&name.as_str()) => {}
            (Field::State, _) => return start.fail(format!("expected one of {}", states.join(", "))),
            (_, Literal::Number(_)) => {}
            (Field::Timestamp, _) => return start.fail(format!("expected Unix milliseconds, {}", time::FORMS)),
            _ if is_number => return start.fail("expected a number"),
            _ => {}
        }
        Ok(match operator {
            "==" | "=" => Test::Equals(literal),
            "!=" => Test::Differs(literal),
            "<" => Test::Orders([Less, Less], literal),
            "<=" => Test::Orders([Less, Equal], literal),
            ">" => Test::Orders([Greater, Greater], literal),
            _ => Test::Orders([Greater, Equal], literal),
        })
    }

    /// Reads a string or a bare word, and returns whether it was quoted.
    fn word(&mut self) -> Parsed<(String, bool)> {
        if self.rest.starts_with(['"', '\'']) {
            return Ok((self.string()?, true));
        }
        if self.rest.starts_with(['“', '‘', '„']) {
            return self.fail("use straight quotes");
        }
        let word = self.take_while(|c| !c.is_whitespace() && !"()&|=<>~\"".contains(c));
        if word.is_empty() {
            return self.fail("expected a value, such as 5, \"text\" or null");
        }
        self.rest = self.rest.trim_start();
        Ok((word.into(), false))
    }

    /// Reads a JSON string, or text in single quotes, which has no escapes.
    fn string(&mut self) -> Parsed<String> {
        let found = match self.rest.strip_prefix('\'') {
            Some(inner) => inner.split_once('\'').map(|(text, rest)| (text.to_owned(), rest)),
            None => {
                let mut stream = serde_json::Deserializer::from_str(self.rest).into_iter::<String>();
                stream.next().and_then(Result::ok).map(|text| (text, &self.rest[stream.byte_offset()..]))
            }
        };
        let Some((text, rest)) = found else { return self.fail("this string has no closing quote, or a bad escape") };
        self.rest = rest.trim_start();
        Ok(text)
    }

    fn operator(&mut self) -> Option<&'static str> {
        OPERATORS.into_iter().find(|operator| self.symbol(operator))
    }

    fn connective(&mut self, keyword: &str, symbol: &str) -> bool {
        self.keyword(keyword) || self.symbol(symbol)
    }

    /// Skips `symbol` and the white space around it, if it is next.
    fn symbol(&mut self, symbol: &str) -> bool {
        self.rest = self.rest.trim_start();
        self.rest.strip_prefix(symbol).inspect(|rest| self.rest = rest.trim_start()).is_some()
    }

    fn keyword(&mut self, keyword: &str) -> bool {
        self.rest = self.rest.trim_start();
        let name = self.clone().name();
        name.eq_ignore_ascii_case(keyword) && self.symbol(name)
    }

    fn name(&mut self) -> &'a str {
        self.take_while(is_name)
    }

    fn take_while(&mut self, test: impl Fn(char) -> bool) -> &'a str {
        let (taken, rest) = self.rest.split_at(self.rest.find(|c| !test(c)).unwrap_or(self.rest.len()));
        self.rest = rest;
        taken
    }

    fn fail<T>(&self, message: impl Into<String>) -> Parsed<T> {
        let position = self.text[..self.text.len() - self.rest.len()].chars().count();
        Err(FilterError { position, message: message.into() })
    }
}

fn bare_literal(word: String) -> Literal {
    match word.strip_prefix("0x").and_then(|digits| hex::decode(digits).ok()) {
        Some(bytes) => Literal::Hex(word, bytes),
        None if word == "null" => Literal::Null,
        None => Number::parse(word.as_bytes()).map_or(Literal::Text(word), Literal::Number),
    }
}

fn is_name(c: char) -> bool {
    c.is_alphanumeric() || "_-@$".contains(c)
}
