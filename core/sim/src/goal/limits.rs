//! Limits on the size of an expression and on the work of evaluating it (`docs/reference/limits.md`).

use std::sync::{
    Arc,
    atomic::{AtomicUsize, Ordering},
};

use super::{Expr, GoalError, Value};

/// The maximum length of a goal expression's text, in bytes. This also bounds the depth of the syntax tree, so that
/// dropping a rejected tree cannot overflow the stack.
const MAX_TEXT_BYTES: usize = 10_000;
/// The maximum depth of a syntax tree. Checking and evaluating recurse once per level, and a browser's stack is small.
const MAX_DEPTH: usize = 256;
/// The limit on the work of evaluating one goal expression. One unit is about the cost of processing one list item.
const MAX_WORK: usize = 1_000_000;
const TOO_MUCH_WORK: &str = "the expression takes more than 1,000,000 steps to evaluate";

pub(super) fn check_length(text: &str) -> Result<(), GoalError> {
    if text.len() <= MAX_TEXT_BYTES {
        return Ok(());
    }
    let problem = format!("the expression is too long: {} bytes", text.len());
    Err(GoalError::new(0, problem, format!("write at most {MAX_TEXT_BYTES}")))
}

/// Rejects an expression whose syntax tree is more than `MAX_DEPTH` levels deep. This catches long chains such as
/// `1+1+...` or `x[0][0]...`, which the parser's nesting limit does not.
pub(super) fn check_depth(expr: &Expr) -> Result<(), GoalError> {
    let mut pending = vec![(expr, 0)];
    while let Some((expr, depth)) = pending.pop() {
        if depth > MAX_DEPTH {
            let problem = format!("the expression is too long: it chains more than {MAX_DEPTH} operations");
            return Err(GoalError::new(expr.at, problem, "split it, or use a list as in sum([a, b, c])"));
        }
        expr.for_each_child(&mut |child| pending.push((child, depth + 1)));
    }
    Ok(())
}

/// Counts the work spent on evaluating one goal expression. The limit is `MAX_WORK`. Clones share the count.
#[derive(Clone, Default)]
pub(super) struct Budget(Arc<AtomicUsize>);

impl Budget {
    pub(crate) fn spend(&self, work: usize) -> Result<(), GoalError> {
        let spent = self.0.load(Ordering::Relaxed).saturating_add(work);
        self.0.store(spent, Ordering::Relaxed);
        if spent > MAX_WORK {
            return Err(GoalError::new(0, TOO_MUCH_WORK, "use shorter lists, or fewer nested loops"));
        }
        Ok(())
    }
}

/// Returns the cost of building, copying or comparing `value`. The cost counts towards `MAX_WORK`, the limit on the
/// work of evaluating one expression.
pub(super) fn weight(value: &Value) -> usize {
    match value {
        Value::Text(text) => 1 + text.len() / 16,
        Value::List(items) => 1 + items.iter().map(weight).sum::<usize>(),
        Value::None | Value::Bool(_) | Value::Int(_) => 1,
    }
}

impl GoalError {
    /// Whether evaluation was stopped because it exceeded its limit of work.
    pub fn is_too_much_work(&self) -> bool {
        self.problem == TOO_MUCH_WORK
    }
}
