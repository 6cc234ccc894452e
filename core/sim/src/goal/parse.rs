//! The parser. Any input yields an expression or an error, and nesting is limited to [`MAX_NESTING`] levels.

use super::{
    GoalError,
    expr::{Arg, Condition, Expr, Node, Op},
    limits, names,
};

/// The maximum nesting depth that the parser accepts in a goal expression. It is far more than real goals need, and
/// keeps the parser's recursion well within a browser's stack.
const MAX_NESTING: usize = 40;

impl Expr {
    /// Parses the goal expression `text`, and checks that every name in it exists and is used correctly. The argument
    /// `variables` lists the variable names that the expression may use.
    pub fn parse(text: &str, variables: &[&str]) -> Result<Self, GoalError> {
        limits::check_length(text)?;
        let mut parser = Parser { text, at: 0, depth: 0, scope: variables.iter().map(ToString::to_string).collect() };
        let expr = parser.expr(0)?;
        parser.skip_whitespace();
        if parser.at < text.len() {
            return Err(parser.unexpected("an operator such as && or ==, or the end"));
        }
        limits::check_depth(&expr)?;
        names::check(&expr, &mut parser.scope)?;
        Ok(expr)
    }
}

struct Parser<'a> {
    text: &'a str,
    at: usize,
    depth: usize,
    scope: Vec<String>,
}

impl<'a> Parser<'a> {
    fn rest(&self) -> &'a str {
        &self.text[self.at..]
    }

    fn skip_whitespace(&mut self) {
        loop {
            let rest = self.rest();
            let trimmed = rest.trim_start();
            self.at += rest.len() - trimmed.len();
            if !trimmed.starts_with('#') {
                return;
            }
            self.at += trimmed.find('\n').unwrap_or(trimmed.len());
        }
    }

    fn peek(&mut self) -> Option<char> {
        self.skip_whitespace();
        self.rest().chars().next()
    }

    fn take(&mut self, token: &str) -> bool {
        self.skip_whitespace();
        let found = self.rest().starts_with(token);
        if found {
            self.at += token.len();
        }
        found
    }

    fn expect_token(&mut self, token: &str) -> Result<(), GoalError> {
        if self.take(token) { Ok(()) } else { Err(self.unexpected(&format!("{token:?}"))) }
    }

    fn unexpected(&mut self, expected: &str) -> GoalError {
        let found = match self.peek() {
            None => "end of the expression".to_string(),
            Some(c) if c.is_alphanumeric() => {
                format!("{:?}", self.rest().split(|c: char| !is_word(c)).next().unwrap_or_default())
            }
            Some(c) => format!("{c:?}"),
        };
        GoalError::new(self.at, format!("unexpected {found}"), format!("write {expected} here"))
    }

    fn word(&mut self) -> Option<&'a str> {
        self.skip_whitespace();
        let rest = self.rest();
        let end = rest.find(|c| !is_word(c)).unwrap_or(rest.len());
        let word = &rest[..end];
        if word.is_empty() || word.starts_with(|c: char| c.is_ascii_digit()) {
            return None;
        }
        self.at += end;
        Some(word)
    }

    fn name(&mut self) -> Result<String, GoalError> {
        match self.word() {
            Some(word) => Ok(word.to_string()),
            None => Err(self.unexpected("a name")),
        }
    }

    fn op(&mut self) -> Option<(&'static str, Op, u8)> {
        self.skip_whitespace();
        let rest = self.rest();
        let (text, op, strength) = *Op::ALL.iter().find(|(text, ..)| rest.starts_with(text))?;
        let is_word_op = text == "in" && rest[2..].starts_with(is_word);
        (!is_word_op).then_some((text, op, strength))
    }

    fn expr(&mut self, least: u8) -> Result<Expr, GoalError> {
        self.depth += 1;
        if self.depth > MAX_NESTING {
            return Err(GoalError::new(self.at, "the expression is nested too deeply", "split it into two goals"));
        }
        let mut left = self.unary()?;
        while let Some((text, op, strength)) = self.op().filter(|(.., strength)| *strength > least) {
            let at = self.at;
            self.at += text.len();
            let right = self.expr(strength)?;
            left = Expr { at, node: Node::Binary(op, Box::new(left), Box::new(right)) };
        }
        self.depth -= 1;
        Ok(left)
    }

    fn unary(&mut self) -> Result<Expr, GoalError> {
        self.skip_whitespace();
        let at = self.at;
        self.depth += 1;
        if self.depth > MAX_NESTING {
            return Err(GoalError::new(at, "the expression is nested too deeply", "split it into two goals"));
        }
        let node = if self.rest().starts_with('!') && !self.rest().starts_with("!=") {
            self.at += 1;
            Node::Not(Box::new(self.unary()?))
        } else if self.take("-") {
            Node::Minus(Box::new(self.unary()?))
        } else {
            self.depth -= 1;
            return self.postfix();
        };
        self.depth -= 1;
        Ok(Expr { at, node })
    }

    fn postfix(&mut self) -> Result<Expr, GoalError> {
        let mut expr = self.primary()?;
        loop {
            let at = self.at;
            if self.take(".") {
                let name = self.name()?;
                let on = Box::new(expr);
                let node = if self.take("(") {
                    Node::Call { on: Some(on), name, args: self.args()? }
                } else {
                    Node::Field(on, name)
                };
                expr = Expr { at, node };
            } else if self.take("[") {
                let index = self.expr(0)?;
                self.expect_token("]")?;
                expr = Expr { at, node: Node::Index(Box::new(expr), Box::new(index)) };
            } else {
                return Ok(expr);
            }
        }
    }

    fn primary(&mut self) -> Result<Expr, GoalError> {
        let first = self.peek();
        let at = self.at;
        let node = match first {
            Some('(') => {
                self.at += 1;
                let inner = self.expr(0)?;
                self.expect_token(")")?;
                return Ok(inner);
            }
            Some('[') => {
                self.at += 1;
                self.list()?
            }
            Some('"') => Node::Text(self.quoted()?),
            Some(c) if c.is_ascii_digit() => Node::Int(self.number()?),
            Some(c) if is_word(c) => {
                let word = self.name()?;
                match word.as_str() {
                    "true" | "false" => Node::Bool(word == "true"),
                    "none" => Node::None,
                    _ if self.take("(") => {
                        let mut args = self.args()?;
                        if word == "was" {
                            args.iter_mut().for_each(|arg| literal(&mut arg.value));
                        }
                        Node::Call { on: None, name: word, args }
                    }
                    _ if word.starts_with(|c: char| c.is_uppercase()) => {
                        self.expect_token("{").map_err(|e| GoalError {
                            cure: format!("write the event with braces, {word}{{}}, or start the name in lowercase"),
                            ..e
                        })?;
                        Node::Event { name: word, conditions: self.conditions()? }
                    }
                    _ if self.take("{") => {
                        let cure = format!("write {}{{...}}: event names are capitalized", pascal_case(&word));
                        return Err(GoalError::new(at, format!("{word:?} is not an event name"), cure));
                    }
                    _ => Node::Name(word),
                }
            }
            _ => return Err(self.unexpected("a value")),
        };
        Ok(Expr { at, node })
    }

    fn quoted(&mut self) -> Result<String, GoalError> {
        let at = self.at;
        self.at += 1;
        let rest = self.rest();
        let end = rest
            .find('"')
            .ok_or_else(|| GoalError::new(at, "unterminated string", "close it with a quotation mark"))?;
        self.at += end + 1;
        Ok(rest[..end].to_string())
    }

    /// Parses a number, or a duration converted to milliseconds: `3`, `250ms`, `5s`.
    fn number(&mut self) -> Result<i64, GoalError> {
        let at = self.at;
        let rest = self.rest();
        let digits = rest.find(|c: char| !c.is_ascii_digit() && c != '_').unwrap_or(rest.len());
        self.at += digits;
        let unit = self.rest().split(|c| !is_word(c)).next().unwrap_or_default();
        self.at += unit.len();
        let scale = match unit {
            "" | "ms" => 1,
            "s" => 1000,
            "min" => 60_000,
            _ => {
                return Err(GoalError::new(
                    at,
                    format!("{unit:?} is not a time unit"),
                    "write ms, s or min, or put a space or operator after the number",
                ));
            }
        };
        let number = rest[..digits].replace('_', "").parse::<i64>().ok().and_then(|n| n.checked_mul(scale));
        number.ok_or_else(|| GoalError::new(at, "this number is too large", "use a number below 2^63"))
    }

    /// Parses a list such as `[1, 2]`, or a list comprehension such as `[b for b in brokers]`. The caller has already
    /// consumed the opening bracket.
    fn list(&mut self) -> Result<Node, GoalError> {
        let mut items = Vec::new();
        while !self.take("]") {
            // In a comprehension, this expression uses the `for` variable before it is declared.
            items.push(self.expr(0)?);
            if items.len() == 1 && self.take_word("for") {
                let item = self.name()?;
                if !self.take_word("in") {
                    return Err(self.unexpected("in, as in [b for b in brokers]"));
                }
                let list = Box::new(self.expr(0)?);
                let only = if self.take_word("if") { Some(Box::new(self.expr(0)?)) } else { None };
                self.expect_token("]")?;
                return Ok(Node::Each { each: Box::new(items.remove(0)), item, list, only });
            }
            if !self.take(",") {
                self.expect_token("]")?;
                break;
            }
        }
        Ok(Node::List(items))
    }

    fn take_word(&mut self, word: &str) -> bool {
        self.skip_whitespace();
        let found = self.rest().strip_prefix(word).is_some_and(|rest| !rest.starts_with(is_word));
        if found {
            self.at += word.len();
        }
        found
    }

    /// Parses the arguments of a call, including the closing parenthesis. The caller has already consumed the opening
    /// parenthesis.
    fn args(&mut self) -> Result<Vec<Arg>, GoalError> {
        let mut args = Vec::new();
        while !self.take(")") {
            let before = self.at;
            let name = self.word().map(String::from);
            let named = name.is_some() && {
                self.skip_whitespace();
                self.rest().starts_with('=') && !self.rest().starts_with("==")
            };
            if named {
                self.at += 1;
                args.push(Arg { name, value: self.operand()? });
            } else {
                self.at = before;
                args.push(Arg { name: None, value: self.expr(0)? });
            }
            if !self.take(",") {
                self.expect_token(")")?;
                break;
            }
        }
        Ok(args)
    }

    /// Parses the field conditions of an event pattern, such as `epoch >= 2` in `LeaderElected{epoch >= 2}`, including
    /// the closing brace. The caller has already consumed the opening brace.
    fn conditions(&mut self) -> Result<Vec<Condition>, GoalError> {
        let mut conditions = Vec::new();
        while !self.take("}") {
            let field = self.name()?;
            let op = if self.take(":") {
                Op::Eq
            } else if let Some((text, op, 3)) = self.op() {
                self.at += text.len();
                op
            } else {
                return Err(self.unexpected("\":\" or a comparison"));
            };
            conditions.push(Condition { field, op, value: self.operand()? });
            if !self.take(",") {
                self.expect_token("}")?;
                break;
            }
        }
        Ok(conditions)
    }

    /// Parses the value in an event pattern's condition (`kind: isr`) or in a named argument (`acks=all`). An unquoted
    /// word becomes a `Node::Bare`, which evaluates to the variable of that name if there is one, and otherwise to a
    /// string.
    fn operand(&mut self) -> Result<Expr, GoalError> {
        self.skip_whitespace();
        let at = self.at;
        // A capitalized word is an event everywhere else, but here it is a name: `reader: A`.
        if let Some(word) = self.word().filter(|word| word.starts_with(|c: char| c.is_uppercase())) {
            let node = Node::Bare(word.to_string());
            return Ok(Expr { at, node });
        }
        self.at = at;
        let expr = self.expr(3)?;
        Ok(match expr.node {
            Node::Name(word) if !self.scope.contains(&word) => Expr { at: expr.at, node: Node::Bare(word) },
            node => Expr { at: expr.at, node },
        })
    }
}

/// Replaces `expr` with a string literal if it is a plain name, so that `was(start)` means `was("start")`.
fn literal(expr: &mut Expr) {
    if let Node::Name(word) = &expr.node {
        expr.node = Node::Text(word.clone());
    }
}

/// Converts snake case to Pascal case: `record_processed` becomes `RecordProcessed`.
fn pascal_case(word: &str) -> String {
    let part = |part: &str| part.chars().take(1).map(|c| c.to_ascii_uppercase()).chain(part.chars().skip(1)).collect();
    word.split('_').map(part).collect::<Vec<String>>().concat()
}

fn is_word(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_'
}
