//! The steps that write the site: build the application, save its plain pages and pictures, and list them.

use std::{
    collections::{BTreeMap, BTreeSet},
    io::Write,
    net::TcpListener,
    path::Path,
};

use anyhow::{Context, Result, ensure};
use xshell::Shell;
use xtask::{
    site::repository,
    tools::{self, print_status},
};
use xtask_page::page::{self, Profile, server};

use crate::{
    capture::{Camera, Page},
    crawl,
    document::{self, Site},
};

/// The path below which the site is served while it is written and checked. A link to the host's root fails there.
const PREFIX: &str = "/below/a/path/";
/// The files of `static/css` that a plain page needs, which are a tenth of the application's.
const STYLES: [&str; 7] = ["tokens", "base", "site", "header", "handbook", "prose", "plain"];

/// Writes the site, with only the plain pages at or below the paths `only` unless that is empty. With `checks`, also
/// crawls it.
pub(super) fn write(sh: &Shell, profile: Profile, url: Option<&str>, only: &[&str], checks: bool) -> Result<()> {
    // Before the build, which takes minutes.
    let project_links = repository::links()?;
    let chromedriver = tools::ensure_chromium(sh, checks)?;
    page::build(sh, profile)?;
    let directory = xtask::target().join(if profile == Profile::Dist { "dist/site" } else { "site" });
    sh.remove_path(&directory)?;
    sh.create_dir(&directory)?;
    for file in sh.read_dir(page::directory())? {
        sh.copy_file(file, &directory)?;
    }
    sh.copy_file("LICENSE", &directory)?;

    // Before the capture, because the application renders the plain pages with these links.
    let index = document::with_project_links(&sh.read_file(directory.join("index.html"))?, &project_links)?;
    let embed = document::with_project_links(&sh.read_file(directory.join("embed.html"))?, &project_links)?;
    sh.write_file(directory.join("embed.html"), &embed)?;
    let home = serve(&directory)?;

    let camera = Camera::open(&chromedriver, &home)?;
    let all = camera.pages()?;
    let is_selected = |page: &&Page| only.is_empty() || only.iter().any(|path| Path::new(&page.path).starts_with(path));
    let (redirects, pages): (Vec<&Page>, Vec<&Page>) =
        all.iter().filter(is_selected).partition(|page| page.is_entry || page.moved_to.is_some());
    ensure!(
        !pages.is_empty(),
        "no plain page is below {}; `errors` and `lessons/isr` are such paths",
        only.join(" or ")
    );
    let bodies = each("pages", &pages, |page| camera.body(page))?;
    let cards: BTreeSet<String> = pages.iter().map(|page| page.card()).chain([document::HOME_CARD.into()]).collect();
    let mut scenes = cards.clone();
    scenes.extend(bodies.iter().flat_map(|body| document::scenes(body)));
    let scenes = Vec::from_iter(scenes);
    let sizes = each("pictures", &scenes, |scene| camera.shoot(scene, cards.contains(scene), &directory))?;
    drop(camera);

    let site = Site::new(url, &project_links, &all, scenes.iter().cloned().zip(sizes).collect::<BTreeMap<_, _>>(), sh)?;
    for (page, body) in pages.iter().zip(&bodies) {
        sh.write_file(directory.join(&page.path).join("index.html"), site.document(page, body)?)?;
    }
    for entry in redirects.iter().filter(|page| page.is_entry) {
        let (parent, anchor) = entry.path.split_once('/').context("an entry has a parent")?;
        let body = pages.iter().position(|page| page.path == parent).map(|index| &bodies[index]);
        ensure!(body.is_some_and(|it| it.contains(&format!(" id=\"{anchor}\""))), "{parent} lacks the entry {anchor}");
    }
    for page in redirects {
        sh.write_file(directory.join(&page.path).join("index.html"), document::redirect(page))?;
    }
    let styles = STYLES.iter().map(|name| page::read(&xtask::root().join(format!("static/css/{name}.css"))));
    sh.write_file(directory.join("plain.css"), styles.collect::<Result<String, _>>()?)?;
    sh.write_file(directory.join("index.html"), site.home(&index)?)?;
    sh.write_file(directory.join("embed.html"), site.embed(&embed)?)?;
    sh.write_file(directory.join("lose.html"), site.campaign(&page::read(&xtask::root().join("static/lose.html"))?)?)?;
    let card = format!("pictures/{}.png", document::CAMPAIGN_CARD);
    sh.copy_file(xtask::root().join("docs").join(&card), directory.join(&card))?;
    match url {
        Some(url) => {
            sh.write_file(directory.join("sitemap.xml"), document::sitemap(url, &pages))?;
            sh.write_file(directory.join("robots.txt"), format!("Sitemap: {url}sitemap.xml\n"))?;
        }
        None => print_status("without --url, the site has no sitemap, and its links get no preview picture"),
    }
    print_status(&format!("the site is in {}, with {} plain pages", directory.display(), pages.len()));
    if checks {
        crawl::check(&chromedriver, &home, &directory, url, &pages, only.is_empty())?;
    }
    Ok(())
}

/// Serves `directory` until the process ends, and returns its address.
fn serve(directory: &Path) -> Result<String> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let home = format!("http://{}{PREFIX}", listener.local_addr()?);
    let directory = directory.to_owned();
    std::thread::spawn(move || server::serve_files(&listener, &directory, PREFIX));
    Ok(home)
}

/// Applies `work` to all `items`, and shows the progress. `noun` names them.
pub(super) fn each<T: std::fmt::Display, R>(noun: &str, items: &[T], work: impl Fn(&T) -> Result<R>) -> Result<Vec<R>> {
    let mut results = Vec::new();
    for item in items {
        results.push(work(item).with_context(|| item.to_string())?);
        if results.len() % 20 == 0 || results.len() == items.len() {
            print!("\r{noun}: {} of {}", results.len(), items.len());
            std::io::stdout().flush()?;
        }
    }
    println!();
    Ok(results)
}
