//! The schema editor: an Avro schema as text, and the registry's verdict on it as the next version of a subject.
//!
//! The subject is separate from the simulated registry's. CSS lays the editor out (`static/css/schema-editor.css`).

use lab_common::text::capitalize;
use lab_schema::{
    Conflict, Direction, Level,
    avro::{self, Field, Kind, Schema},
};
use web_sys::HtmlSelectElement;
use yew::prelude::*;

use super::widgets;
use crate::base::{
    handlers::{edit, field_value},
    icon::Glyph,
};

/// The longest text. The verdict is computed on every keystroke.
const MAX_LENGTH: &str = "20000";
const MAX_VERSIONS: usize = 8;
const SHOWN_CONFLICTS: usize = 4;

#[derive(Clone, Debug, PartialEq)]
struct Subject {
    /// The registered schemas, starting with version 1.
    versions: Vec<Schema>,
    level: Level,
    draft: String,
}

#[derive(Debug, PartialEq)]
enum Verdict {
    Invalid(String),
    /// The draft equals the version with this number, so a registry would return that version without a check.
    Registered(usize),
    Incompatible(Vec<Conflict>),
    Compatible(Schema),
}

impl Default for Subject {
    /// Returns the subject of the lesson `schema-registry`, with the change that its registry has just rejected.
    fn default() -> Self {
        let record = |fields: &[(&str, &str)]| {
            let field = |(name, kind): &(&str, &str)| format!(r#"    {{"name": "{name}", "type": "{kind}"}}"#);
            let fields = fields.iter().map(field).collect::<Vec<_>>().join(",\n");
            format!("{{\n  \"type\": \"record\",\n  \"name\": \"Order\",\n  \"fields\": [\n{fields}\n  ]\n}}")
        };
        let version = |kind| Schema::parse(&record(&[("amount", kind)]), &[]).expect("a valid record");
        let draft = record(&[("amount", "long"), ("unit", "string")]);
        Self { versions: vec![version("int"), version("long")], level: Level::Full, draft }
    }
}

impl Subject {
    fn verdict(&self) -> Verdict {
        let schema = match Schema::parse(&self.draft, &[]) {
            Ok(schema) => schema,
            Err(why) => return Verdict::Invalid(why),
        };
        if let Some(index) = self.versions.iter().position(|version| *version == schema) {
            return Verdict::Registered(index + 1);
        }
        let conflicts = self.level.check(&schema, &(1..).zip(&self.versions).collect::<Vec<_>>(), avro::violations);
        if conflicts.is_empty() { Verdict::Compatible(schema) } else { Verdict::Incompatible(conflicts) }
    }
}

#[component]
pub(super) fn SchemaEditor() -> Html {
    let subject = use_state(Subject::default);
    let (verdict, next) = (subject.verdict(), subject.versions.len() + 1);
    let oninput = edit(&subject, |subject, event: InputEvent| subject.draft = field_value(&event));
    let onchange =
        edit(&subject, |subject, event: Event| subject.level = field_value(&event).parse().unwrap_or_default());
    let register = match &verdict {
        Verdict::Compatible(schema) if next <= MAX_VERSIONS => {
            let versions = [&subject.versions[..], std::slice::from_ref(schema)].concat();
            Some(edit(&subject, move |subject, _| subject.versions = versions.clone()))
        }
        _ => None,
    };
    // A browser ignores `selected` once the learner has chosen an option, so a reset must set the value.
    let select = use_node_ref();
    use_effect_with((select.clone(), subject.level), |(select, level)| {
        select.cast::<HtmlSelectElement>().inspect(|select| select.set_value(level.name()));
    });
    // A disabled button would lose the focus when it is pressed.
    let is_disabled = register.is_none().to_string();
    html! {
        <div class="sc-schemas">
            <section class="sc-card se-draft is-lit" data-part="schema-editor" role="group" aria-label="Schema editor">
                <label>
                    <b>{ "New schema" }</b>
                    <textarea rows="8" maxlength={MAX_LENGTH} spellcheck="false" autocapitalize="off" autocorrect="off" value={subject.draft.clone()} {oninput} />
                </label>
                <div class="se-controls">
                    <label><small>{ "Compatibility" }</small><select class="field" ref={select} {onchange}>{ for Level::ALL.map(|it| html! { <option>{ it.name() }</option> }) }</select></label>
                    <button type="button" class="ui-button" aria-disabled={is_disabled} onclick={register}><Glyph name="plus" />{ "Register" }</button>
                    <button type="button" class="ui-button" onclick={edit(&subject, |subject, _| *subject = Subject::default())}><Glyph name="replay" />{ "Reset" }</button>
                </div>
            </section>
            <section class="sc-card se-verdict" role="status" aria-label="Verdict">{ explain(&verdict, subject.level, next) }</section>
            <section class="sc-card se-versions" role="group" aria-label="Registered versions">
                { widgets::title("book", "Registered versions", Html::default()) }
                <ol>{ for (1..).zip(&subject.versions).map(|(number, it): (usize, _)| html! { <li><b>{ format!("Version {number}") }</b><code>{ summary(it) }</code></li> }) }</ol>
            </section>
        </div>
    }
}

/// Renders the `verdict` on the draft, which would become version `next`.
fn explain(verdict: &Verdict, level: Level, next: usize) -> Html {
    let (is_good, title, text) = match verdict {
        Verdict::Invalid(why) => (false, "Not a valid Avro schema".into(), sentence(why)),
        Verdict::Registered(number) => {
            (true, format!("Registered as version {number}"), "Edit it to check a change.".into())
        }
        Verdict::Incompatible(_) => (false, format!("Rejected under {level}"), String::new()),
        Verdict::Compatible(_) => (true, format!("Accepted under {level}"), guarantee(level, next - 1)),
    };
    let conflicts = if let Verdict::Incompatible(conflicts) = verdict { &conflicts[..] } else { &[] };
    let conflict = |Conflict { version, direction, violation }: &Conflict| {
        let effect = match direction {
            Direction::Backward => {
                format!("Not backward compatible: the new schema cannot read data of version {version}.")
            }
            Direction::Forward => format!("Not forward compatible: version {version} cannot read the new data."),
        };
        html! { <li><b>{ sentence(&violation.to_string()) }</b><p>{ effect }</p><small>{ "Rule: " }<code>{ violation.rule }</code></small></li> }
    };
    html! {
        <>
            <p class={classes!("se-outcome", if is_good { "sc-good" } else { "sc-warning" })}><Glyph name={if is_good { "check" } else { "alert" }} /><span>{ title }</span></p>
            if conflicts.is_empty() { <p>{ text }</p> } else { <ul>{ for conflicts.iter().take(SHOWN_CONFLICTS).map(conflict) }</ul> }
            if conflicts.len() > SHOWN_CONFLICTS { <small>{ format!("And {} more.", conflicts.len() - SHOWN_CONFLICTS) }</small> }
            if next > MAX_VERSIONS { <small>{ format!("The editor keeps at most {MAX_VERSIONS} versions. Reset it to register more.") }</small> }
        </>
    }
}

/// Describes what `level` has checked, given the number of the `latest` version.
fn guarantee(level: Level, latest: usize) -> String {
    let old = if level.is_transitive() { "every earlier version".into() } else { format!("version {latest}") };
    match level.directions() {
        [] => "Nothing was checked, so a consumer may fail on old or new data.".into(),
        [Direction::Backward] => format!("The new schema can read data of {old}. Upgrade consumers first."),
        [Direction::Forward] => format!("Data of the new schema can be read by {old}. Upgrade producers first."),
        _ => format!("The new schema and {old} can read each other's data. Upgrade in any order."),
    }
}

/// Lists the top-level fields of `schema`, as in `amount: long, unit: string = "EUR"`.
fn summary(schema: &Schema) -> String {
    let label = |id| match &schema[id].kind {
        Kind::Union(branches) => branches.iter().map(|it| schema[*it].kind.label()).collect::<Vec<_>>().join(" | "),
        kind => kind.label().to_owned(),
    };
    let field = |Field { name, type_id, default, .. }: &Field| {
        format!("{name}: {}{}", label(*type_id), default.as_ref().map(|it| format!(" = {it}")).unwrap_or_default())
    };
    match &schema[schema.root()].kind {
        Kind::Record { fields, .. } if !fields.is_empty() => fields.iter().map(field).collect::<Vec<_>>().join(", "),
        _ => label(schema.root()),
    }
}

/// Returns `clause` with a capital letter and a full stop.
fn sentence(clause: &str) -> String {
    format!("{}.", capitalize(clause))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The lesson's question `optional` has these options.
    #[test]
    fn only_a_default_makes_the_new_field_acceptable() {
        for (declaration, is_accepted) in [
            (r#""string""#, false),
            (r#""string", "default": "EUR""#, true),
            (r#"["null", "string"]"#, false),
            (r#""string", "optional": true"#, false),
        ] {
            let mut subject = Subject::default();
            subject.draft = subject.draft.replace(r#""string""#, declaration);
            match subject.verdict() {
                Verdict::Compatible(_) => assert!(is_accepted, "{declaration}"),
                Verdict::Incompatible(conflicts) => assert!(!is_accepted && conflicts[0].violation.field == "unit"),
                other => panic!("{other:?}"),
            }
        }
    }
}
