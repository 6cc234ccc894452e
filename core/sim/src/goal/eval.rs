//! Evaluates an expression against the evidence. Deterministic: the result does not depend on a clock, arrival order or
//! randomness.

use std::cmp::Ordering;

use super::{
    Evidence, Expr, Fact, GoalError, Value,
    events::event_types,
    expr::{Arg, Condition, Node, Op},
    functions::{Call, function_of},
    limits::{Budget, weight},
    paths::{Object, PropertyArgs},
};

/// The cost of one function call or property access, charged against an evaluation's work limit. It is high because
/// many calls scan the whole cluster state.
const CALL_WORK: usize = 20;

/// The context for evaluating a goal expression: the observed cluster state and events, the variable bindings, and the
/// remaining limit on work.
#[derive(Clone)]
pub struct Scope<'a> {
    pub(super) evidence: &'a Evidence,
    variables: Vec<(String, Value)>,
    pub(super) budget: Budget,
}

impl<'a> Scope<'a> {
    pub fn new(evidence: &'a Evidence) -> Self {
        Self { evidence, variables: Vec::new(), budget: Budget::default() }
    }

    #[must_use]
    pub fn with(mut self, name: &str, value: Value) -> Self {
        self.variables.push((name.into(), value));
        self
    }

    /// Evaluates the positional arguments of a call and returns their values in order. Named arguments are skipped.
    pub(super) fn values(&self, args: &[Arg]) -> Result<Vec<Value>, GoalError> {
        args.iter().filter(|a| a.name.is_none()).map(|a| a.value.value(self)).collect()
    }
}

impl Expr {
    pub fn eval(&self, scope: &Scope<'_>) -> Result<Value, GoalError> {
        self.value(&Scope { budget: Budget::default(), ..scope.clone() })
    }

    /// Evaluates this expression as part of a larger one. Unlike `eval`, it shares the larger expression's work limit,
    /// which `scope` tracks.
    pub(super) fn value(&self, scope: &Scope<'_>) -> Result<Value, GoalError> {
        eval_object(self, scope).map(Object::plain)
    }

    /// Evaluates the expression as a list. `none` counts as an empty list.
    pub(super) fn items(&self, scope: &Scope<'_>) -> Result<Vec<Value>, GoalError> {
        match self.value(scope)? {
            Value::List(items) => Ok(items),
            Value::None => Ok(Vec::new()),
            other => Err(GoalError::new(self.at, format!("{} is not a list", other.kind()), "use a list here")),
        }
    }
}

/// Evaluates `expr` to a plain value or a cluster object, such as a topic. Fails if this exhausts the budget in
/// `scope`, which limits an evaluation's time and memory.
pub(super) fn eval_object<'a>(expr: &Expr, scope: &Scope<'a>) -> Result<Object<'a>, GoalError> {
    if matches!(expr.node, Node::Call { .. } | Node::Field(..)) {
        scope.budget.spend(CALL_WORK)?;
    }
    let thing = eval_node(expr, scope)?;
    scope.budget.spend(if let Object::Plain(value) = &thing { weight(value) } else { CALL_WORK })?;
    Ok(thing)
}

fn eval_node<'a>(expr: &Expr, scope: &Scope<'a>) -> Result<Object<'a>, GoalError> {
    let evidence = scope.evidence;
    let plain = |value: Value| Ok(Object::Plain(value));
    match &expr.node {
        Node::None => plain(Value::None),
        Node::Bool(b) => plain((*b).into()),
        Node::Int(n) => plain((*n).into()),
        Node::Text(text) => plain(text.as_str().into()),
        Node::List(items) => {
            let items: Result<Vec<Value>, GoalError> = items.iter().map(|e| e.value(scope)).collect();
            plain(Value::List(items?))
        }
        Node::Name(name) => match scope.variables.iter().rev().find(|(variable, _)| variable == name) {
            Some((_, value)) => plain(value.clone()),
            None => Ok(Object::Cluster(&evidence.view).property(name, &PropertyArgs { evidence, args: Vec::new() })),
        },
        Node::Bare(word) => {
            let variable = scope.variables.iter().rev().find(|(variable, _)| variable == word);
            plain(variable.map_or_else(|| word.as_str().into(), |(_, value)| value.clone()))
        }
        Node::Field(on, name) => {
            Ok(eval_object(on, scope)?.property(name, &PropertyArgs { evidence, args: Vec::new() }))
        }
        Node::Index(on, index) => {
            let index = index.value(scope)?;
            Ok(eval_object(on, scope)?.at(&index))
        }
        Node::Call { on: Some(on), name, args } => {
            let call = PropertyArgs { evidence, args: scope.values(args)? };
            Ok(eval_object(on, scope)?.property(&format!("{name}("), &call))
        }
        Node::Call { on: None, name, args } => match function_of(name) {
            Some(function) => (function.call)(&Call { args, scope }),
            None => {
                let call = PropertyArgs { evidence, args: scope.values(args)? };
                Ok(Object::Cluster(&evidence.view).property(&format!("{name}("), &call))
            }
        },
        Node::Event { .. } => {
            Err(GoalError::new(expr.at, "an event is not a value", "pass it to ever(...), count(...) or last(...)"))
        }
        Node::Each { each, item, list, only } => {
            let mut out = Vec::new();
            scope.budget.spend(scope.variables.iter().map(|(_, value)| weight(value)).sum())?;
            let mut inner = scope.clone().with(item, Value::None);
            for value in list.items(scope)? {
                inner.variables.last_mut().expect("added above").1 = value;
                if only.as_ref().map_or(Ok(true), |only| Ok(only.value(&inner)?.is_true()))? {
                    out.push(each.value(&inner)?);
                }
            }
            plain(Value::List(out))
        }
        Node::Not(inner) => plain((!inner.value(scope)?.is_true()).into()),
        Node::Minus(inner) => plain(match inner.value(scope)? {
            Value::Int(n) => n.saturating_neg().into(),
            _ => Value::None,
        }),
        Node::Binary(op, a, b) => plain(binary(expr.at, *op, a, b, scope)?),
    }
}

fn binary(at: usize, op: Op, a: &Expr, b: &Expr, scope: &Scope<'_>) -> Result<Value, GoalError> {
    let left = a.value(scope)?;
    match op {
        Op::And if !left.is_true() => return Ok(false.into()),
        Op::Or if left.is_true() => return Ok(true.into()),
        Op::And | Op::Or => return Ok(b.value(scope)?.is_true().into()),
        _ => {}
    }
    let right = b.value(scope)?;
    if let Some(holds) = compare(op, &left, &right) {
        return Ok(holds.into());
    }
    match (&left, &right) {
        (Value::Int(x), Value::Int(y)) => Ok(match op {
            Op::Add => x.saturating_add(*y).into(),
            Op::Sub => x.saturating_sub(*y).into(),
            Op::Mul => x.saturating_mul(*y).into(),
            Op::Div => x.checked_div(*y).map_or(Value::None, Value::Int),
            _ => x.checked_rem(*y).map_or(Value::None, Value::Int),
        }),
        (Value::List(x), Value::List(y)) if op == Op::Add => Ok(Value::List([x.clone(), y.clone()].concat())),
        (Value::Text(x), y) if op == Op::Add => Ok(format!("{x}{y}").into()),
        (Value::None, _) | (_, Value::None) => Ok(Value::None),
        _ => {
            let problem = format!("this operator cannot combine {} and {}", left.kind(), right.kind());
            Err(GoalError::new(at, problem, "use numbers here"))
        }
    }
}

/// Evaluates `left op right`, where `op` is a comparison operator or `in`. Returns `None` for any other operator. An
/// ordering comparison, such as `<`, is false if an operand is `none`, the goal language's null value.
fn compare(op: Op, left: &Value, right: &Value) -> Option<bool> {
    let order = left.order(right);
    Some(match op {
        Op::Eq => left == right,
        Op::Ne => left != right,
        Op::Lt => order == Some(Ordering::Less),
        Op::Le => matches!(order, Some(Ordering::Less | Ordering::Equal)),
        Op::Gt => order == Some(Ordering::Greater),
        Op::Ge => matches!(order, Some(Ordering::Greater | Ordering::Equal)),
        Op::In => match right {
            Value::List(items) => items.contains(left),
            Value::Text(text) => matches!(left, Value::Text(part) if text.contains(part.as_str())),
            _ => false,
        },
        _ => return None,
    })
}

/// Returns the observed events that match `pattern`, oldest first. Fails if it is not an event pattern.
pub fn occurrences<'a>(pattern: &Expr, scope: &Scope<'a>) -> Result<Vec<&'a Fact>, GoalError> {
    let Node::Event { name, conditions } = &pattern.node else {
        return Err(GoalError::new(pattern.at, "expected an event", "write an event such as LeaderElected{}"));
    };
    let conditions = conditions.iter().map(|c| Ok((c, c.value.value(scope)?)));
    let conditions = conditions.collect::<Result<Vec<_>, GoalError>>()?;
    Ok(scope.evidence.facts.iter().filter(|fact| matches_pattern(fact, name, &conditions)).collect())
}

/// Returns the fields of the events that `pattern` matches, or `None` if it is not an event pattern.
pub fn event_fields(pattern: &Expr) -> Option<&'static [&'static str]> {
    let Node::Event { name, .. } = &pattern.node else { return None };
    event_types().find(|event| event.name == name).map(|event| event.fields)
}

/// Whether an event matches an event pattern such as `LeaderElected{epoch >= 2}`: it must have the given `name` and
/// satisfy all `conditions`. Each condition comes with its evaluated right-hand side, here 2.
fn matches_pattern(fact: &Fact, name: &str, conditions: &[(&Condition, Value)]) -> bool {
    let holds = |(c, expected): &(&Condition, Value)| compare(c.op, &fact.field(&c.field), expected) == Some(true);
    fact.name == name && conditions.iter().all(holds)
}
