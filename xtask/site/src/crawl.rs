//! Crawls the written site in Chromium, below a path: every link and picture must load, and axe must find nothing.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

use anyhow::{Result, bail};
use serde::Deserialize;
use serde_json::json;
use xtask::tools::{self, print_status};
use xtask_chromium::Chromium;

use crate::{capture::Page, writer::each};

const PHONE: (u32, u32) = (360, 740);
const DESKTOP: (u32, u32) = (1280, 800);
/// The routes of the application to which a plain page may link, apart from the addresses of the pages themselves.
const OTHER_ROUTES: [&str; 2] = ["", "#design"];

/// Returns a [`Visit`] of the open page. Every `<details>` is opened first, so that axe sees its content.
const INSPECT: &str = "
    document.querySelectorAll('details').forEach((details) => (details.open = true));
    const all = (selector, read) => [...document.querySelectorAll(selector)].map(read);
    const { violations } = await axe.run({ resultTypes: ['violations'] });
    const prose = document.querySelector('main').cloneNode(true);
    prose.querySelectorAll('code, pre, samp').forEach((code) => code.remove());
    const marks = prose.textContent.match(/.{0,30}(`|\\*\\*|\\{[a-z_]+\\}).{0,30}/g) ?? [];
    return {
        title: document.title,
        description: document.querySelector('meta[name=description]')?.content ?? '',
        ids: all('[id]', (element) => element.id),
        targets: [
            ...all('a[href], link[href], img', (element) => element.href ?? element.src),
            ...all('source', (source) => new URL(source.srcset, location).href),
            ...all('meta[property=\"og:image\"]', (meta) => meta.content),
        ],
        violations: [
            ...violations.map(({ id, nodes }) => `${id} at ${nodes[0].target}`),
            ...marks.map((text) => `markup or a placeholder is left in “${text}”`),
        ],
    };";
const OVERFLOW: &str = "return document.documentElement.scrollWidth - document.documentElement.clientWidth";

#[derive(Deserialize)]
struct Visit {
    title: String,
    description: String,
    ids: BTreeSet<String>,
    /// The absolute addresses of the page's links, pictures and styles.
    targets: BTreeSet<String>,
    violations: Vec<String>,
}

/// Checks `pages`, which are served at `home` from `directory`, and will be published at `url`. Their links are checked
/// only if the site `is_whole`.
pub(super) fn check(
    chromedriver: &Path,
    home: &str,
    directory: &Path,
    url: Option<&str>,
    pages: &[&Page],
    is_whole: bool,
) -> Result<()> {
    let browser = Chromium::open_with(chromedriver, "about:blank", &std::fs::read_to_string(tools::axe_script())?)?;
    let visit = |path: &str, (width, height): (u32, u32), scheme: &str| -> Result<Visit> {
        let metrics = json!({ "width": width, "height": height, "deviceScaleFactor": 1, "mobile": false });
        browser.cdp_with("Emulation.setDeviceMetricsOverride", &metrics)?;
        let features = json!({ "features": [{ "name": "prefers-color-scheme", "value": scheme }] });
        browser.cdp_with("Emulation.setEmulatedMedia", &features)?;
        browser.goto(&format!("{home}{path}"))?;
        let mut visit: Visit = serde_json::from_value(browser.eval(INSPECT)?)?;
        if browser.eval(OVERFLOW)? != 0 {
            visit.violations.push(format!("it is wider than {width} px"));
        }
        Ok(visit)
    };
    let visits = each("pages on a phone", pages, |page| visit(&format!("{page}/"), PHONE, "light"))?;
    // The theme and the desktop's layout are the same for all pages of a kind.
    let kinds: BTreeMap<_, _> = pages.iter().map(|page| ((&page.kind, page.path.contains('/')), *page)).collect();
    let samples = Vec::from_iter(kinds.into_values());
    let dark = each("kinds of page in the dark theme", &samples, |page| visit(&format!("{page}/"), DESKTOP, "dark"))?;

    let cover = visit("embed.html#lesson=isr&step=shrink", PHONE, "light")?;
    let mut problems = Vec::from_iter(cover.violations.iter().map(|violation| format!("embed.html: {violation}")));
    for (page, visit) in pages.iter().zip(&visits).chain(samples.iter().zip(&dark)) {
        problems.extend(visit.violations.iter().map(|violation| format!("{page}: {violation}")));
    }
    let mut titles = BTreeMap::new();
    for (page, visit) in pages.iter().zip(&visits) {
        let other = titles.insert(&visit.title, page);
        problems.extend(other.map(|other| format!("{page}: {other} has the same title")));
        problems.extend(visit.description.is_empty().then(|| format!("{page}: it has no description")));
    }
    if is_whole {
        problems.extend(broken_links(&browser, home, url, pages, &visits)?);
    }
    if !problems.is_empty() {
        bail!("the site has {} problems:\n  {}", problems.len(), problems.join("\n  "));
    }
    let size = |file: String| std::fs::metadata(directory.join(file)).map_or(0, |about| about.len());
    let sizes =
        pages.iter().map(|page| (size(format!("{}/index.html", page.path)) + size("plain.css".into()), &page.path));
    let (bytes, largest) = sizes.max().unwrap_or((0, &pages[0].path));
    print_status(&format!(
        "the crawl found no problem; the largest page is {largest}, with {bytes} bytes before its pictures"
    ));
    Ok(())
}

/// Returns a message for each link within the site that leads nowhere, and for each page to which none leads.
fn broken_links(
    browser: &Chromium,
    home: &str,
    url: Option<&str>,
    pages: &[&Page],
    visits: &[Visit],
) -> Result<Vec<String>> {
    let by_path: BTreeMap<String, &Visit> = pages.iter().map(|page| format!("{}/", page.path)).zip(visits).collect();
    let host = home.split_inclusive('/').take(3).collect::<String>();
    let mut problems = Vec::new();
    // Each file that is linked, with one page that links it.
    let mut files = BTreeMap::new();
    for (page, visit) in pages.iter().zip(visits) {
        for target in &visit.targets {
            // The addresses of the preview and of the page itself are those under which the site will be published.
            let is_own = url.is_some_and(|url| *target == format!("{url}{}/", page.path));
            let Some(relative) = target.strip_prefix(home).or_else(|| target.strip_prefix(url?)).filter(|_| !is_own)
            else {
                problems
                    .extend(target.starts_with(&host).then(|| format!("{page}: {target} is outside the site's path")));
                continue;
            };
            let (file, fragment) = relative.split_at(relative.find('#').unwrap_or(relative.len()));
            let exists = match by_path.get(file) {
                Some(other) => fragment.is_empty() || other.ids.contains(&fragment[1..]),
                None => !file.is_empty() || is_route(fragment, pages, &by_path),
            };
            problems.extend((!exists).then(|| format!("{page}: {relative} names nothing")));
            files.insert(file, page);
        }
    }
    let orphans = by_path.keys().filter(|path| !files.contains_key(path.as_str()));
    problems.extend(orphans.map(|path| format!("{path}: no page links to it")));
    let failed: Vec<String> = serde_json::from_value(browser.eval(&format!(
        "const failed = [];
         for (const file of {}) if (!(await fetch({} + file, {{ method: 'HEAD' }})).ok) failed.push(file);
         return failed",
        json!(Vec::from_iter(files.keys())),
        json!(home)
    ))?)?;
    problems.extend(failed.iter().map(|file| format!("{}: {file} does not load", files[file.as_str()])));
    Ok(problems)
}

/// Whether the application has a page for the URL fragment `address`.
fn is_route(address: &str, pages: &[&Page], by_path: &BTreeMap<String, &Visit>) -> bool {
    let lesson = |name: &str| by_path.get(&format!("lessons/{name}/"));
    if let Some((name, step)) = address.strip_prefix("#lesson=").and_then(|place| place.split_once("&step=")) {
        return lesson(name).is_some_and(|lesson| lesson.ids.contains(step));
    }

    let is_test = address.strip_prefix("#question=").and_then(lesson).is_some();
    // An everyday task carries its scenario and commands in the address. The lessons' tests run both.
    let is_task = address.strip_prefix("#scenario=").is_some_and(|rest| rest.find("&console=") > Some(0));
    is_test || is_task || OTHER_ROUTES.contains(&address) || pages.iter().any(|page| page.address == address)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_task_links_to_a_scenario_with_commands() {
        let exists = |address| is_route(address, &[], &BTreeMap::new());
        assert!(exists("#scenario=shop%2C%20quiet&console=kafka-topics.sh%20--list"));
        for address in ["#scenario=&console=kafka-topics.sh", "#scenario=shop", "#console=kafka-topics.sh"] {
            assert!(!exists(address), "{address}");
        }
    }
}
