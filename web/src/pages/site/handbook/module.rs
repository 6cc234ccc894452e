//! A module's printable page: summary, diagram, terms, settings, comparisons, model answers and lessons.

use lab_lessons::{
    course::{self, Entry, catalog::course_entries, glossary::Word},
    handbook::{Comparison, Setting},
    interview::answers::Answer,
};
use yew::prelude::*;

use super::{
    answer_address, loaded_contents,
    pages::comparison_diagrams,
    sheet::{Sheet, citations, unavailable},
    use_contents,
};
use crate::{
    base::dom,
    pages::site::{Chapter, articles::breakable, lesson_address, reference::short_default},
    state::library::use_answers,
    views::widgets::text::filled,
};

#[derive(Properties, PartialEq)]
pub(super) struct ModulePageProps {
    /// The name of the course module whose handbook page is shown, such as "KRaft controllers".
    pub module: String,
    /// The name of the comparison table on this page to scroll to, or empty for none.
    pub target: String,
}

#[component]
pub(super) fn ModulePage(props: &ModulePageProps) -> Html {
    let pages = use_contents().map(|contents| &contents.modules);
    let answers = use_answers();
    let target = use_node_ref();
    let page = pages.and_then(|pages| pages.iter().find(|page| page.module == props.module));
    let has_target = page.is_some_and(|page| page.comparisons.iter().any(|table| table.name == props.target));
    // The answers lengthen the page, which may be too short to scroll to the target before they arrive.
    use_effect_with((has_target, answers.is_some(), target.clone()), |(_, _, target)| {
        dom::jump_to(target);
    });
    let number = course::modules().iter().take_while(|module| module.name != props.module).count() + 1;
    let content = page.map(|page| {
        let table =
            |table: &Comparison| comparison(&page.module, table, (table.name == props.target).then(|| target.clone()));
        let lessons = course_entries().iter().filter(|lesson| lesson.module == page.module);
        html! {
            <>
                <div class="hb-summary"><p class="hb-lead">{ filled(&page.summary) }</p>{ diagram(&page.diagram, &page.diagram_text) }</div>
                <section class="hb-section"><h2>{ "Terms" }</h2><dl class="hb-terms">{ for page.terms.iter().copied().map(term) }</dl></section>
                { settings(&page.settings) }
                { for page.comparisons.iter().map(table) }
                { model_answers(&page.module, answers) }
                <section class="hb-section">
                    <h2>{ "Lessons" }</h2>
                    <ul class="hb-links">{ for lessons.map(|lesson| html! { <li>{ lesson_link(lesson) }</li> }) }</ul>
                </section>
            </>
        }
    });
    html! {
        <Sheet title={props.module.clone()} context={format!("Module {number}")} {has_target}
            entry={find_comparison(&props.module, &props.target).map(|table| table.title.clone())}
            is_unknown={page.is_some() && !has_target && !props.target.is_empty()}>
            { content.unwrap_or_else(|| unavailable("the handbook", pages.is_none())) }
        </Sheet>
    }
}

/// Renders the SVG diagram of a handbook page. The SVG is inlined, so that it takes the theme's colours. Its markup is
/// not escaped, which is safe because it comes from `lessons` and never from a user.
pub(super) fn diagram(markup: &str, text: &str) -> Html {
    let svg = Html::from_html_unchecked(markup.to_owned().into());
    html! { <div class="hb-diagram" role="img" aria-label={text.to_owned()}>{ svg }</div> }
}

fn lesson_link(lesson: &Entry) -> Html {
    html! { <a href={lesson_address(lesson)}>{ lesson.title }</a> }
}

fn term(word: &Word) -> Html {
    let abbreviation = word.aliases().into_iter().find(|alias| alias.chars().all(|c| c.is_ascii_uppercase()));
    html! {
        <div><dt>{ word.name }{ abbreviation.map(|short| format!(" ({short})")) }</dt><dd>{ word.means }</dd></div>
    }
}

fn settings(settings: &[Setting]) -> Html {
    let row = |setting: &Setting| {
        let address = Chapter::Settings.find(&setting.name).map(|article| Chapter::Settings.address(article));
        html! {
            <tr>
                <th scope="row"><a href={address}><code>{ breakable(&setting.name) }</code></a>{ " " }<small>{ &setting.scope }</small></th>
                <td data-column="Default"><b>{ short_default(&setting.scope, &setting.name) }</b></td>
                <td>{ filled(&setting.trade_off) }</td>
            </tr>
        }
    };
    html! {
        <section class="hb-section">
            <h2>{ "Settings" }</h2>
            <table class="hb-table is-settings" aria-label="Settings">
                <thead><tr>{ for ["Setting", "Default", "Trade-off"].map(|name| html! { <th scope="col">{ name }</th> }) }</tr></thead>
                <tbody>{ for settings.iter().map(row) }</tbody>
            </table>
        </section>
    }
}

pub(super) fn find_comparison(module: &str, name: &str) -> Option<&'static Comparison> {
    let page = loaded_contents().modules.iter().find(|page| page.module == module)?;
    page.comparisons.iter().find(|table| table.name == name)
}

fn comparison(module: &str, table: &Comparison, target: Option<NodeRef>) -> Html {
    html! {
        <section class="hb-section is-comparison">
            <h2 tabindex={target.is_some().then_some("-1")} ref={target.clone().unwrap_or_default()}>{ &table.title }</h2>
            { notes_and_table(table, &comparison_diagrams(module, &table.name)) }
        </section>
    }
}

/// Renders the paragraphs of `table`, then `diagrams`, and then the table itself. Each of `diagrams` is SVG markup from
/// `lessons`, with its own text alternative.
pub(super) fn notes_and_table(table: &Comparison, diagrams: &[&String]) -> Html {
    let inline = |markup: &&String| {
        let svg = Html::from_html_unchecked(String::clone(markup).into());
        html! { <div class="hb-diagram">{ svg }</div> }
    };
    let cell =
        |(text, column): (&String, &String)| html! { <td data-column={column.replace('`', "")}>{ filled(text) }</td> };
    let row = |(heading, cells): &(String, Vec<String>)| {
        html! { <tr><th scope="row">{ filled(heading) }</th>{ for cells.iter().zip(&table.columns).map(cell) }</tr> }
    };
    html! {
        <>
            { for table.notes.iter().map(|note| html! { <p class="hb-note">{ filled(note) }</p> }) }
            if !diagrams.is_empty() {
                <div class="hb-diagrams">{ for diagrams.iter().map(inline) }</div>
            }
            if !table.columns.is_empty() {
                <table class="hb-table" aria-label={table.title.clone()}>
                    <thead><tr><td />{ for table.columns.iter().map(|column| html! { <th scope="col">{ filled(column) }</th> }) }</tr></thead>
                    <tbody>{ for table.rows.iter().map(row) }</tbody>
                </table>
            }
            if !table.lessons.is_empty() {
                <p class="hb-see"><span>{ "See it run:" }</span>{ for table.lessons.iter().copied().map(lesson_link) }</p>
            }
            { citations(&table.citations) }
        </>
    }
}

fn model_answers(module: &str, answers: Option<&[Answer]>) -> Html {
    let entry = |answer: &Answer| {
        html! { <div><dt><a href={answer_address(&answer.id)}>{ filled(&answer.question) }</a></dt><dd>{ filled(&answer.model) }</dd></div> }
    };
    let content = match answers {
        Some(answers @ [_, ..]) => {
            html! { <dl class="hb-answers">{ for answers.iter().filter(|answer| answer.module == module).map(entry) }</dl> }
        }
        _ => unavailable("the model answers", answers.is_none()),
    };
    html! { <section class="hb-section"><h2>{ "Model answers" }</h2>{ content }</section> }
}
