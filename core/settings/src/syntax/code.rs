//! Finds dictionaries with quoted keys in Python, Go, JavaScript and similar code, without parsing the language.

use super::{Pair, Syntax};

/// The value of an entry that only the running program knows.
const EXPRESSION: &str = "${}";
/// The most tokens of a value that are examined, which keeps nested values from taking quadratic time.
const MAX_VALUE_TOKENS: usize = 24;
/// The most dictionaries that are searched for a variable, and the most entries that are copied, for the same reason.
const MAX_REACH: usize = 200;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Token<'a> {
    Quoted(&'a str),
    /// An identifier or a number, with any dots inside it.
    Word(&'a str),
    Sign(char),
}

/// Splits `text`, which follows `offset` lines of its file, into tokens with their lines. Comments are dropped.
pub(crate) fn tokens(text: &str, offset: usize) -> Vec<(Token<'_>, usize)> {
    let is_word = |c: char| c.is_alphanumeric() || c == '_';
    let mut tokens = Vec::new();
    let mut line = offset + 1;
    let mut rest = text;

    while let Some(first) = rest.chars().next() {
        let block =
            [("/*", "*/"), ("\"\"\"", "\"\"\""), ("'''", "'''")].into_iter().find(|ends| rest.starts_with(ends.0));
        let length = if let Some((start, end)) = block {
            rest[start.len()..].find(end).map_or(rest.len(), |at| start.len() + at + end.len())
        } else if first == '#' || rest.starts_with("//") {
            rest.find('\n').unwrap_or(rest.len())
        } else if matches!(first, '"' | '\'' | '`') {
            let end = closing_quote(rest, first);
            tokens.push((Token::Quoted(&rest[1..end]), line));
            rest.len().min(end + 1)
        } else if is_word(first) {
            let end = rest.find(|c| !is_word(c) && c != '.').unwrap_or(rest.len());
            tokens.push((Token::Word(&rest[..end]), line));
            end
        } else {
            if !first.is_whitespace() {
                tokens.push((Token::Sign(first), line));
            }
            first.len_utf8()
        };

        line += rest[..length].matches('\n').count();
        rest = &rest[length..];
    }
    tokens
}

/// Returns the position of the quote that ends the string at the start of `text`, or else the end of the line.
fn closing_quote(text: &str, quote: char) -> usize {
    let mut is_escaped = false;
    for (at, c) in text.char_indices().skip(1) {
        if c == '\n' || (c == quote && !is_escaped) {
            return at;
        }
        is_escaped = c == '\\' && !is_escaped;
    }
    text.len()
}

/// Entries that configure one thing.
#[derive(Clone, Default)]
pub(crate) struct Dictionary<'a> {
    pub(crate) pairs: Vec<Pair>,
    /// The functions that it is passed to, without their modules.
    pub(crate) calls: Vec<&'a str>,
    /// Whether another dictionary has taken over its entries.
    pub(crate) is_base: bool,
    /// The variable that it is assigned to.
    name: Option<&'a str>,
}

/// A bracket that is still open.
#[derive(Clone, Copy, Default)]
struct Bracket<'a> {
    /// The function whose arguments it holds.
    call: Option<&'a str>,
    name: Option<&'a str>,
    /// The index of the dictionary that its entries belong to.
    dictionary: Option<usize>,
    /// Whether its entries belong to the bracket around it.
    is_part: bool,
}

#[derive(Default)]
struct Scanner<'a> {
    all: Vec<Dictionary<'a>>,
    open: Vec<Bracket<'a>>,
}

/// Returns the dictionaries among `tokens`. Keys without quotes count if `is_key` accepts them. A call for which
/// `is_client` holds uses its dictionary as it is then.
pub(crate) fn dictionaries<'a>(
    tokens: &[(Token<'a>, usize)],
    is_key: &dyn Fn(&str) -> bool,
    is_client: &dyn Fn(&str) -> bool,
) -> Vec<Dictionary<'a>> {
    use Token::{Quoted, Sign, Word};
    let kinds: Vec<Token> = tokens.iter().map(|token| token.0).collect();
    let mut scanner = Scanner::default();

    for (at, &(_, line)) in tokens.iter().enumerate() {
        let (before, rest) = kinds.split_at(at);
        let pair = |key: &str, skip: usize, syntax| Pair::new(key, &value(&tokens[at + skip..]), line, syntax);
        match (before, rest) {
            (_, [Sign(sign @ ('{' | '(' | '[')), ..]) => scanner.enter(*sign, before),
            (_, [Sign('}' | ')' | ']'), ..]) => drop(scanner.open.pop()),
            ([.., Sign('{' | ','), Sign('*'), Sign('*')] | [.., Sign('.'), Sign('.'), Sign('.')], [Word(base), ..]) => {
                scanner.spread(base);
            }
            (
                [.., Word(call), Sign('(')]
                | [.., Word(call), Sign('('), Sign('&')]
                | [.., Word(call), Sign('('), Sign('*'), Sign('*')],
                [Word(name), Sign(')' | ','), ..],
            ) if is_client(last_name(call)) => {
                scanner.named(name).into_iter().for_each(|found| scanner.all[found].calls.push(last_name(call)));
            }

            // rust-rdkafka's builder, whose client is the type of its variable, or of the function that it begins.
            (_, [Word("ClientConfig"), Sign(':'), Sign(':'), Word("new"), ..]) => {
                let calls = if let [.., Word(kind), Sign('=' | '{')] = before { vec![*kind] } else { Vec::new() };
                scanner.all.push(Dictionary { calls, ..Dictionary::default() });
            }
            ([.., Word(name), Sign('[')], [Quoted(key), Sign(']'), Sign('='), next, ..]) if *next != Sign('=') => {
                scanner.extend(name, pair(key, 3, Syntax::Subscript));
            }
            ([.., Word(call), Sign('(')], [Quoted(key), Sign(','), ..]) if is_setter(call) => {
                scanner.extend(call.rsplit_once('.').map_or("", |parts| parts.0), pair(key, 2, Syntax::Setter));
            }

            (_, [Quoted(key), Sign('='), Sign('>'), ..]) => scanner.add(pair(key, 3, Syntax::Dictionary)),
            (_, [Quoted(key), Sign(':'), ..]) => scanner.add(pair(key, 2, Syntax::Dictionary)),
            ([.., Sign('{' | ',' | '(')], [Word(key), Sign(':' | '='), ..]) if is_key(key) => {
                scanner.add(pair(key, 2, Syntax::Dictionary));
            }
            _ => {}
        }
    }
    scanner.all
}

impl<'a> Scanner<'a> {
    fn enter(&mut self, sign: char, before: &[Token<'a>]) {
        use Token::{Quoted, Sign, Word};
        let mut bracket = Bracket::default();
        // Go writes a type between the assignment and the bracket.
        let assigned = match before {
            [rest @ .., Sign('&'), Word(_)] | [rest @ .., Word(_)] if sign == '{' => rest,
            _ => before,
        };
        if let [.., Word(name), Sign(':'), Sign('=')] | [.., Word(name), Sign('=')] = assigned {
            bracket.name = Some(name);
        }

        match (sign, before) {
            ('(', [.., Word(call)]) => {
                bracket.call = Some(last_name(call));
                bracket.dictionary = call.strip_suffix(".update").and_then(|name| self.extended(name));
            }
            ('{', [.., Quoted("default.topic.config"), Sign(':')]) => bracket.is_part = true,
            // The arguments of a call configure one thing, as node-rdkafka's two dictionaries do.
            ('{', [.., Sign('(' | ',' | '=')] | [.., Word(_)]) => {
                bracket.is_part = self.open.last().is_some_and(|outer| outer.call.is_some());
            }
            _ => {}
        }
        self.open.push(bracket);
    }

    /// Returns the dictionary of the innermost bracket.
    fn current(&mut self) -> usize {
        if self.open.is_empty() {
            self.open.push(Bracket::default());
        }
        let owner = self.open.iter().rposition(|bracket| !bracket.is_part).unwrap_or(0);
        let Bracket { call, name, dictionary, .. } = &mut self.open[owner];
        *dictionary.get_or_insert_with(|| {
            self.all.push(Dictionary { calls: Vec::from_iter(*call), name: *name, ..Dictionary::default() });
            self.all.len() - 1
        })
    }

    fn add(&mut self, pair: Pair) {
        let current = self.current();
        self.all[current].pairs.push(pair);
    }

    fn named(&self, name: &str) -> Option<usize> {
        self.all.iter().rev().take(MAX_REACH).position(|it| it.name == Some(name)).map(|back| self.all.len() - 1 - back)
    }

    fn spread(&mut self, base: &str) {
        let Some(base) = self.named(base) else { return };
        let current = self.current();
        self.all[base].is_base = true;
        let pairs = Vec::from_iter(self.all[base].pairs.iter().take(MAX_REACH).cloned());
        self.all[current].pairs.extend(pairs);
    }

    /// Returns the dictionary that a change to the variable `name` affects. A client that has already received it keeps
    /// the earlier entries.
    fn extended(&mut self, name: &str) -> Option<usize> {
        let Some(found) = self.named(name) else { return self.all.len().checked_sub(1) };
        if self.all[found].calls.is_empty() || self.all[found].pairs.len() > MAX_REACH {
            return Some(found);
        }
        self.all.push(Dictionary { calls: Vec::new(), ..self.all[found].clone() });
        Some(self.all.len() - 1)
    }

    fn extend(&mut self, name: &str, pair: Pair) {
        match self.extended(name) {
            Some(found) => self.all[found].pairs.push(pair),
            None => self.all.push(Dictionary { pairs: vec![pair], ..Dictionary::default() }),
        }
    }
}

/// Returns `word` without its module or receiver.
pub(crate) fn last_name(word: &str) -> &str {
    word.rsplit('.').next().unwrap_or(word)
}

fn is_setter(call: &str) -> bool {
    matches!(last_name(call), "set" | "Set" | "SetKey" | "setdefault")
}

/// Returns the value at the start of `tokens`: a literal, a placeholder with a default, or [`EXPRESSION`].
fn value(tokens: &[(Token, usize)]) -> String {
    use Token::{Sign, Word};
    let mut value = Vec::new();
    let mut depth = 0;
    let mut last_line = 0;

    for &(token, line) in tokens.iter().take(MAX_VALUE_TOKENS) {
        let continues = matches!(token, Sign('?' | '|' | '+' | '*') | Word("if" | "or"));
        let starts_statement = !value.is_empty() && line > last_line && !continues;
        match token {
            Sign(',' | ';' | ')' | ']' | '}') if depth == 0 => break,
            _ if depth == 0 && starts_statement => break,
            Sign('(' | '[' | '{') => depth += 1,
            Sign(')' | ']' | '}') => depth -= 1,
            _ => {}
        }
        value.push(token);
        last_line = line;
    }

    known(&value).unwrap_or_else(|| EXPRESSION.into())
}

fn known(value: &[Token]) -> Option<String> {
    use Token::{Quoted, Sign, Word};
    match value {
        [Quoted(text)] => Some((*text).to_owned()),
        [Word("None" | "null" | "nil")] => Some("null".into()),
        [Word(text @ ("true" | "false" | "True" | "False"))] => Some((*text).into()),
        [Word(text)] if text.starts_with(|c: char| c.is_ascii_digit()) => Some(text.replace('_', "")),
        [Sign('-'), number @ Word(_)] => known(&[*number]).map(|digits| format!("-{digits}")),
        [token, Sign('.'), Word("to_string" | "into"), ..] => known(&[*token]),
        [Word("int" | "str" | "Number" | "parseInt"), Sign('('), inner @ .., Sign(')')] => known(inner),
        [first @ Word(_), Sign('*'), rest @ ..] => {
            let [first, rest] = [known(&[*first])?, known(rest)?].map(|factor| factor.parse::<i64>().ok());
            Some(first?.checked_mul(rest?)?.to_string())
        }
        [Word("os.getenv" | "os.environ.get"), Sign('('), Quoted(_), Sign(','), default, Sign(')')]
        | [Word(_), Sign('|' | '?'), Sign('|' | '?'), default] => {
            known(&[*default]).map(|text| format!("${{:{text}}}"))
        }
        _ => None,
    }
}
