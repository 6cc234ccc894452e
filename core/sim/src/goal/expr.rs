//! The syntax tree of a goal expression, with source positions.

/// An expression and its start position in the text.
#[derive(Clone, Debug, PartialEq)]
pub struct Expr {
    pub(super) at: usize,
    pub(super) node: Node,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Node {
    None,
    Bool(bool),
    Int(i64),
    Text(String),
    List(Vec<Expr>),
    /// An identifier, which refers to a variable or else to a property of the cluster, such as `brokers`.
    Name(String),
    /// An unquoted word in an event pattern, such as `isr` in `kind: isr`. It is read as a variable if there is one
    /// with that name, and otherwise as a string.
    Bare(String),
    Field(Box<Expr>, String),
    Index(Box<Expr>, Box<Expr>),
    Call {
        on: Option<Box<Expr>>,
        name: String,
        args: Vec<Arg>,
    },
    /// An event pattern, which matches events by name and field conditions: `LeaderElected{kind: isr, epoch >= 2}`.
    Event {
        name: String,
        conditions: Vec<Condition>,
    },
    /// A list comprehension, `[each for item in list if only]`: evaluates `each` for every `item` of `list` that passes
    /// the optional filter `only`.
    Each {
        each: Box<Expr>,
        item: String,
        list: Box<Expr>,
        only: Option<Box<Expr>>,
    },
    Not(Box<Expr>),
    Minus(Box<Expr>),
    Binary(Op, Box<Expr>, Box<Expr>),
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Arg {
    pub name: Option<String>,
    pub value: Expr,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Condition {
    pub field: String,
    pub op: Op,
    pub value: Expr,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Op {
    Or,
    And,
    Eq,
    Ne,
    Lt,
    Le,
    Gt,
    Ge,
    In,
    Add,
    Sub,
    Mul,
    Div,
    Rem,
}

impl Op {
    /// Every binary operator, as (source text, operator, precedence). A higher precedence binds more tightly.
    pub(super) const ALL: [(&'static str, Self, u8); 14] = [
        ("||", Self::Or, 1),
        ("&&", Self::And, 2),
        ("==", Self::Eq, 3),
        ("!=", Self::Ne, 3),
        ("<=", Self::Le, 3),
        (">=", Self::Ge, 3),
        ("<", Self::Lt, 3),
        (">", Self::Gt, 3),
        ("in", Self::In, 3),
        ("+", Self::Add, 4),
        ("-", Self::Sub, 4),
        ("*", Self::Mul, 5),
        ("/", Self::Div, 5),
        ("%", Self::Rem, 5),
    ];
}

impl Expr {
    /// Returns the clauses of a conjunction, such as `a`, `b` and `c` for `a && b && c`. Any other expression is a
    /// single clause. A lesson shows each clause of a goal as its own checkbox.
    pub fn clauses(&self) -> Vec<&Self> {
        match &self.node {
            Node::Binary(Op::And, a, b) => [a.clauses(), b.clauses()].concat(),
            _ => vec![self],
        }
    }

    /// Returns the first argument of the first call of the free function `function` in this expression, such as
    /// `"outbox"` in `table("outbox").values`.
    pub fn argument_of(&self, function: &str) -> Option<&Self> {
        let mut first_call = None;
        self.visit(&mut |expr| {
            if let Node::Call { on: None, name, args } = &expr.node
                && name == function
            {
                first_call.get_or_insert(args);
            }
        });
        first_call?.first().map(|arg| &arg.value)
    }

    /// Visits this expression and all its descendants in pre-order.
    pub(super) fn visit<'a>(&'a self, see: &mut dyn FnMut(&'a Self)) {
        see(self);
        self.for_each_child(&mut |child| child.visit(see));
    }

    pub(super) fn for_each_child<'a>(&'a self, see: &mut dyn FnMut(&'a Self)) {
        match &self.node {
            Node::None | Node::Bool(_) | Node::Int(_) | Node::Text(_) | Node::Name(_) | Node::Bare(_) => {}
            Node::List(items) => items.iter().for_each(see),
            Node::Field(on, _) | Node::Not(on) | Node::Minus(on) => see(on),
            Node::Index(a, b) | Node::Binary(_, a, b) => {
                see(a);
                see(b);
            }
            Node::Call { on, args, .. } => {
                on.iter().for_each(|e| see(e));
                args.iter().for_each(|a| see(&a.value));
            }
            Node::Event { conditions, .. } => conditions.iter().for_each(|c| see(&c.value)),
            Node::Each { each, list, only, .. } => {
                see(list);
                only.iter().for_each(|e| see(e));
                see(each);
            }
        }
    }
}
