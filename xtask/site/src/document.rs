//! Completes the text of a plain page to a document: its head, its navigation, its links and its pictures.

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};
use xshell::Shell;

use crate::capture::{CARD, Page, Sizes};

/// The scene on the preview card of the home page, and of each page that has no scene of its own.
pub(super) const HOME_CARD: &str = "isr/shrink";
/// The picture of the manual that is the preview card of "Lose a record". It has the size of a card.
pub(super) const CAMPAIGN_CARD: &str = "lose-a-record";
/// Search engines cut a longer description off.
const MAX_DESCRIPTION_CHARS: usize = 200;
const NAVIGATION: [(&str, &str); 6] = [
    ("lessons", "Lessons"),
    ("errors", "Errors"),
    ("answers", "Interview"),
    ("challenges", "Challenges"),
    ("handbook", "Handbook"),
    ("contents", "Everything"),
];

pub(super) struct Site<'a> {
    url: Option<&'a str>,
    /// The link to each plain page or entry, by its address in the application.
    paths: BTreeMap<&'a str, String>,
    pictures: BTreeMap<String, Sizes>,
    template: String,
    logo: String,
}

impl<'a> Site<'a> {
    pub(super) fn new(
        url: Option<&'a str>,
        project_links: &str,
        pages: &'a [Page],
        pictures: BTreeMap<String, Sizes>,
        sh: &Shell,
    ) -> Result<Self> {
        let index = sh.read_file("web/index.html")?;
        let logo = between(&index, "<symbol id=\"logo\"", "</symbol>").context("index.html has no logo")?;
        Ok(Self {
            url,
            paths: pages.iter().map(|page| (page.address.as_str(), page.link())).collect(),
            pictures,
            template: sh.read_file("web/plain.html")?.replace("{project}", project_links),
            logo: format!("<svg aria-hidden=\"true\"{logo}</svg>"),
        })
    }

    pub(super) fn document(&self, page: &Page, body: &str) -> Result<String> {
        let root = "../".repeat(page.path.split('/').count());
        let name = unmarked(&page.title);
        let title =
            if page.kind.is_empty() { format!("{name} · Kafka Lab") } else { format!("{name} · {}", page.kind) };
        let description = shortened(&unmarked(&page.description));
        let link = |(path, label): (&str, &str)| {
            let current = if page.path.split('/').next() == Some(path) { " aria-current=\"true\"" } else { "" };
            format!("<a href=\"{root}{path}/\"{current}>{label}</a>")
        };
        let head = format!(
            "<title>{}</title>\n<meta name=\"description\" content=\"{}\">\n{}",
            escaped(&title),
            escaped(&description),
            self.preview(&format!("{}/", page.path), &title, &description, &page.card())
        );
        let (before, after) = self.template.split_once("{body}").context("plain.html has no {body}")?;
        let before = before.replace("{root}", &root).replace("{logo}", &self.logo);
        let before = before.replace("{navigation}", &NAVIGATION.map(link).concat()).replace("{head}", &head);
        Ok([before, self.with_pictures(&self.with_links(body, &root), &root)?, after.replace("{root}", &root)].concat())
    }

    /// Returns the application's document `index` with a preview card, and with links for a reader without JavaScript.
    pub(super) fn home(&self, index: &str) -> Result<String> {
        let description = between(index, "<meta name=\"description\" content=\"", "\"").context("no description")?;
        let preview = self.preview("", "Kafka Lab: learn Apache Kafka by running it", description, HOME_CARD);
        let link =
            "<p><a href=\"contents/\">Read the lessons, interview answers and error guides as plain pages</a></p>";
        let index = insert(index, "</head>", &preview)?;
        insert(&index, "<div class=\"hm-loading\">", link)
    }

    /// Returns the `document` to which a challenge of "Lose a record" links, with its preview card.
    pub(super) fn campaign(&self, document: &str) -> Result<String> {
        let title = between(document, "<title>", "</title>").context("no title")?;
        let description = between(document, "<meta name=\"description\" content=\"", "\"").context("no description")?;
        insert(document, "</head>", &self.preview("lose.html", title, description, CAMPAIGN_CARD))
    }

    /// Returns the embedded view's `document` with the list of the pictures that it can show until it is started.
    pub(super) fn embed(&self, document: &str) -> Result<String> {
        let scenes = Vec::from_iter(self.pictures.keys().map(String::as_str)).join(" ");
        insert(document, "data-script=", &format!("data-pictures=\"{scenes}\" "))
    }

    /// Returns the elements that describe the page at `path` to a link preview.
    fn preview(&self, path: &str, title: &str, description: &str, card: &str) -> String {
        let property =
            |name: &str, value: &str| format!("<meta property=\"og:{name}\" content=\"{}\">\n", escaped(value));
        let mut elements = vec![
            property("site_name", "Kafka Lab"),
            property("type", "website"),
            property("title", title),
            property("description", description),
        ];
        // A preview needs absolute addresses.
        if let Some(url) = self.url {
            elements.extend([
                format!("<link rel=\"canonical\" href=\"{}{path}\">\n", escaped(url)),
                property("url", &format!("{url}{path}")),
                property("image", &format!("{url}pictures/{card}.png")),
                property("image:width", &CARD.0.to_string()),
                property("image:height", &CARD.1.to_string()),
                "<meta name=\"twitter:card\" content=\"summary_large_image\">\n".into(),
            ]);
        }
        elements.concat()
    }

    /// Points each link of the application to its plain page if it has one, and otherwise to the application.
    fn with_links(&self, body: &str, root: &str) -> String {
        let mut pieces = body.split(" href=\"");
        let mut html = pieces.next().unwrap_or_default().to_owned();
        for piece in pieces {
            let (address, rest) = piece.split_once('"').unwrap_or((piece, ""));
            let (page, step) =
                address.split_once("&amp;step=").map_or((address, None), |(page, step)| (page, Some(step)));
            let target = match (self.paths.get(page), address.strip_prefix("./")) {
                (Some(path), _) => format!("{root}{path}{}", step.map(|step| format!("#{step}")).unwrap_or_default()),
                (None, Some("#contents")) => root.into(),
                (None, Some(live)) => format!("{root}{live}"),
                (None, None) if address.starts_with('#') => format!("{root}{address}"),
                (None, None) => address.into(),
            };
            html += &format!(" href=\"{target}\"{rest}");
        }
        html
    }

    fn with_pictures(&self, body: &str, root: &str) -> Result<String> {
        let mut html = String::new();
        let mut rest = body;
        while let Some((before, figure)) = rest.split_once("<figure ") {
            let (attributes, after) = figure.split_once("</figure>").context("a figure does not end")?;
            let scene = between(attributes, "data-scene=\"", "\"").context("a figure names no scene")?;
            let text = between(attributes, "data-alt=\"", "\"").context("a figure has no text alternative")?;
            let [wide, narrow] = self.pictures.get(scene).with_context(|| format!("{scene} has no picture"))?;
            let size = |(width, height): &(u32, u32)| format!("width=\"{width}\" height=\"{height}\"");
            html += &format!(
                "{before}<picture><source media=\"(max-width: 639px)\" srcset=\"{root}pictures/{scene}-narrow.webp\" {}>\
                 <img src=\"{root}pictures/{scene}.webp\" {} alt=\"{text}\" loading=\"lazy\"></picture>",
                size(narrow),
                size(wide)
            );
            rest = after;
        }
        Ok(html + rest)
    }
}

/// Returns a `document` of the application with the `links` that `web/src/views/widgets/project.rs` shows.
pub(super) fn with_project_links(document: &str, links: &str) -> Result<String> {
    if links.is_empty() {
        return Ok(document.into());
    }
    insert(document, "</head>", &format!("<template id=\"project-links\">{links}</template>\n"))
}

/// Returns the scenes whose pictures `body` needs.
pub(super) fn scenes(body: &str) -> impl Iterator<Item = String> {
    body.split(" data-scene=\"").skip(1).filter_map(|rest| Some(rest.split_once('"')?.0.to_owned()))
}

/// Returns the document at the path of a reference page's `entry` or of a moved page, which leads to its content.
pub(super) fn redirect(entry: &Page) -> String {
    let title = escaped(&entry.title);
    let target = "../".repeat(entry.path.split('/').count()) + &entry.link();
    format!(
        "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n<title>{title}</title>\n\
         <meta http-equiv=\"refresh\" content=\"0; url={target}\">\n<a href=\"{target}\">{title}</a>\n"
    )
}

pub(super) fn sitemap(url: &str, pages: &[&Page]) -> String {
    let addresses = [url.to_owned()].into_iter().chain(pages.iter().map(|page| format!("{url}{}/", page.path)));
    let entries = Vec::from_iter(addresses.map(|address| format!("<url><loc>{}</loc></url>\n", escaped(&address))));
    format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<urlset xmlns=\"http://www.sitemaps.org/schemas/sitemap/0.9\">\n{}</urlset>\n",
        entries.concat()
    )
}

fn between<'a>(text: &'a str, start: &str, end: &str) -> Option<&'a str> {
    Some(text.split_once(start)?.1.split_once(end)?.0)
}

/// Inserts `addition` before the first `mark` in `document`.
fn insert(document: &str, mark: &str, addition: &str) -> Result<String> {
    ensure!(document.contains(mark), "the document has no {mark}");
    Ok(document.replacen(mark, &format!("{addition}{mark}"), 1))
}

fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('"', "&quot;")
}

/// Returns `text` without its marks for code and bold.
fn unmarked(text: &str) -> String {
    text.replace('`', "").replace("**", "")
}

/// Returns as many sentences of `text` as fit into a description, or else as many words.
fn shortened(text: &str) -> String {
    let Some((limit, _)) = text.char_indices().nth(MAX_DESCRIPTION_CHARS) else { return text.into() };
    match text[..limit].rfind(". ") {
        Some(end) if end >= MAX_DESCRIPTION_CHARS / 3 => text[..=end].into(),
        _ => format!("{}…", text[..limit].rsplit_once(' ').map_or(&text[..limit], |(words, _)| words)),
    }
}
