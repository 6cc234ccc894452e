//! Name checking for properties, functions, events and event fields. An unknown name is reported when the lesson is
//! loaded rather than when a learner reaches it, and the error suggests the closest known name.

use lab_common::spelling;

use super::{
    GoalError,
    events::event_types,
    expr::{Arg, Condition, Expr, Node},
    functions::{FUNCTIONS, ReturnKind, function_of},
    properties::{Kind, UNSUPPORTED_NAMES, property, property_names},
};

/// Checks that every name in `expr` exists and is used correctly, and returns the expression's static type. `scope`
/// lists the variables that are defined. The error is for the first invalid name.
pub(super) fn check(expr: &Expr, scope: &mut Vec<String>) -> Result<Kind, GoalError> {
    match &expr.node {
        Node::None | Node::Bool(_) | Node::Int(_) | Node::Text(_) | Node::Bare(_) => Ok(Kind::Value),
        Node::List(items) => {
            for item in items {
                check(item, scope)?;
            }
            Ok(Kind::Value)
        }
        Node::Name(name) if scope.contains(name) => Ok(Kind::Value),
        Node::Name(name) if check_supported(expr.at, name).is_err() => {
            check_supported(expr.at, name).map(|()| Kind::Value)
        }
        Node::Name(name) => property(Kind::Cluster, name).map(|property| property.is).ok_or_else(|| {
            let mut known: Vec<&str> = scope.iter().map(String::as_str).collect();
            for property in property_names(Kind::Cluster) {
                known.push(property);
            }
            GoalError::new(expr.at, format!("unknown name {name:?}"), nearest(name, known.iter().copied()))
        }),
        Node::Field(on, name) => {
            let kind = check(on, scope)?;
            member(expr.at, kind, name)
        }
        Node::Index(on, index) => {
            let kind = check(on, scope)?;
            check(index, scope)?;
            Ok(if kind == Kind::Brokers { Kind::Broker } else { Kind::Value })
        }
        Node::Call { on: Some(on), name, args } => {
            let kind = check(on, scope)?;
            check_args(args, scope)?;
            member(expr.at, kind, &format!("{name}("))
        }
        Node::Call { on: None, name, args } => check_call(expr.at, name, args, scope),
        Node::Event { name, conditions } => check_event(expr.at, name, conditions, scope).map(|()| Kind::Event),
        Node::Each { each, item, list, only } => {
            check(list, scope)?;
            scope.push(item.clone());
            let inside = only.iter().map(|e| &**e).chain([&**each]).try_for_each(|e| check(e, scope).map(|_| ()));
            scope.pop();
            inside.map(|()| Kind::Value)
        }
        Node::Not(inner) | Node::Minus(inner) => check(inner, scope).map(|_| Kind::Value),
        Node::Binary(_, a, b) => {
            check(a, scope)?;
            check(b, scope)?;
            Ok(Kind::Value)
        }
    }
}

fn check_supported(at: usize, name: &str) -> Result<(), GoalError> {
    let found = UNSUPPORTED_NAMES.iter().find(|(known, ..)| *known == name);
    found.map_or(Ok(()), |(_, problem, cure)| Err(GoalError::new(at, *problem, *cure)))
}

fn check_args(args: &[Arg], scope: &mut Vec<String>) -> Result<Vec<Kind>, GoalError> {
    args.iter().map(|arg| check(&arg.value, scope)).collect()
}

fn check_call(at: usize, name: &str, args: &[Arg], scope: &mut Vec<String>) -> Result<Kind, GoalError> {
    let kinds = check_args(args, scope)?;
    if let Some(property) = property(Kind::Cluster, &format!("{name}(")) {
        return Ok(property.is);
    }
    check_supported(at, name)?;
    let Some(function) = function_of(name) else {
        let known = FUNCTIONS.iter().map(|f| f.name).chain(property_names(Kind::Cluster));
        return Err(GoalError::new(at, format!("unknown function {name:?}"), nearest(name, known)));
    };
    let misused = |at: usize, problem: String| Err(GoalError::new(at, problem, format!("write {}", function.usage)));
    let positional = args.iter().filter(|a| a.name.is_none());
    let count = positional.clone().count();
    if count < function.least || count > function.most {
        return misused(at, format!("{name} does not take {count} arguments"));
    }
    for (arg, value) in args.iter().filter_map(|a| Some((a.name.as_ref()?, &a.value))) {
        if !function.named.contains(&arg.as_str()) {
            return misused(value.at, format!("{name} has no argument {arg:?}"));
        }
    }
    for arg in positional.take(function.patterns) {
        if !matches!(arg.value.node, Node::Event { .. }) && function.gives != ReturnKind::EventOrValue {
            return misused(arg.value.at, format!("{name} expects an event"));
        }
    }
    Ok(match function.gives {
        ReturnKind::Cluster => Kind::Cluster,
        ReturnKind::Same => kinds[0],
        ReturnKind::EventOrValue if matches!(args[0].value.node, Node::Event { .. }) => Kind::Event,
        ReturnKind::EventOrValue | ReturnKind::Value => Kind::Value,
    })
}

fn check_event(at: usize, name: &str, conditions: &[Condition], scope: &mut Vec<String>) -> Result<(), GoalError> {
    check_supported(at, name)?;
    let Some(event) = event_types().find(|event| event.name == name) else {
        let cure = nearest(name, event_types().map(|event| event.name));
        return Err(GoalError::new(at, format!("unknown event {name:?}"), cure));
    };
    for condition in conditions {
        check(&condition.value, scope)?;
        if !event.fields.contains(&condition.field.as_str()) {
            let problem = format!("{name} has no field {:?}", condition.field);
            return Err(GoalError::new(
                condition.value.at,
                problem,
                nearest(&condition.field, event.fields.iter().copied()),
            ));
        }
    }
    Ok(())
}

fn member(at: usize, kind: Kind, name: &str) -> Result<Kind, GoalError> {
    // The event type is not known statically, so accept a field of any event.
    if matches!(kind, Kind::Event) {
        let known = event_types().flat_map(|event| event.fields.iter().copied()).chain(["at_ms", "at_us"]);
        return match known.clone().any(|field| field == name) {
            true => Ok(Kind::Value),
            false => Err(GoalError::new(at, format!("no event has a field {name:?}"), nearest(name, known))),
        };
    }
    if let Some(property) = property(kind, name) {
        return Ok(property.is);
    }
    let shown = name.trim_end_matches('(');
    let other = if name.ends_with('(') { shown.to_string() } else { format!("{name}(") };
    if property(kind, &other).is_some() {
        let cure = if name.ends_with('(') { format!("write .{shown}") } else { format!("write .{shown}(...)") };
        return Err(GoalError::new(at, format!("{shown:?} is used with the wrong syntax"), cure));
    }
    let what = match kind {
        Kind::Value => "a plain value",
        Kind::Cluster => "a cluster",
        Kind::Brokers => "brokers, without [id],",
        Kind::Broker => "a broker",
        Kind::Topic => "a topic",
        Kind::Partition => "a partition",
        Kind::Replica => "a replica",
        Kind::Quorum => "the quorum",
        Kind::Producer => "a producer",
        Kind::Consumer => "a consumer",
        Kind::Batch => "a batch",
        Kind::Transaction => "a transaction",
        Kind::Application => "an application",
        Kind::Table => "a table",
        Kind::Queue => "a queue",
        Kind::Registry => "the schema registry",
        Kind::Group => "a group",
        Kind::Member => "a member",
        Kind::Link => "a link",
        Kind::RemoteStorage => "remote storage",
        Kind::Mirror => "MirrorMaker",
        Kind::Learner => "the learner",
        Kind::Event => "an event",
    };
    let cure = match kind {
        Kind::Value => "remove it".to_string(),
        Kind::Brokers => "write brokers[1], or len(brokers)".to_string(),
        _ => nearest(shown, property_names(kind)),
    };
    Err(GoalError::new(at, format!("{what} has no property {shown:?}"), cure))
}

/// Returns the hint for an error about the unknown `name`. It suggests the closest of the `known` names, as in `did you
/// mean "leader"?`, or lists them all if none is close.
fn nearest<'a>(name: &str, known: impl Iterator<Item = &'a str> + Clone) -> String {
    match closest(name, known.clone()) {
        Some(best) => format!("did you mean {best:?}?"),
        None => {
            let mut all: Vec<&str> = known.collect();
            all.sort_unstable();
            all.dedup();
            if all.is_empty() { "there are none".into() } else { format!("expected one of {}", all.join(", ")) }
        }
    }
}

/// Returns the name in `known` that is closest to `name`, if the difference is small enough to be a typo.
pub(crate) fn closest<'a>(name: &str, known: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    spelling::nearest(name, known, 1 + name.len() / 4)
}
