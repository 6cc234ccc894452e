//! Opens the application's embedded view in Chromium, and saves what it renders: the plain pages' text, and pictures.

use std::{collections::BTreeSet, fmt, path::Path};

use anyhow::{Context, Result, ensure};
use base64::{Engine, engine::general_purpose::STANDARD};
use serde::Deserialize;
use serde_json::{Value, json};
use xtask_chromium::Chromium;

use crate::document::HOME_CARD;

/// The widths of the window for a picture on a desktop and on a phone, each with its pixels per CSS pixel.
const WIDE: (u32, f64) = (900, 1.5);
const NARROW: (u32, f64) = (390, 2.0);
/// The size that link previews expect.
pub(super) const CARD: (u32, u32) = (1200, 630);
/// The window for a card, which is scaled down. It is the smallest for which lessons are laid out on a desktop.
const CARD_WINDOW: (u32, u32) = (1360, 714);

/// Gives a picture the height that it needs instead of the window's. A scene that fills its space needs a height.
const STILL_STYLES: &str = "
    .is-still .em-page { height: auto; border: 0; }
    .is-still .em-page:has(.em-stage > .sc-area) { min-height: 700px; }
    .is-still .em-stage { padding-block: 8px; }
    *, ::before, ::after { animation-duration: 0s !important; transition-duration: 0s !important; }";

/// Defines `until(find)`, which waits for an element, and `settled(element)`, which waits until it stops changing.
const HELPERS: &str = "
    window.frame = () => new Promise((next) => requestAnimationFrame(() => setTimeout(next)));
    window.until = async (find) => {
        for (const began = Date.now(); Date.now() - began < 120000; await new Promise((next) => setTimeout(next, 4))) {
            const alert = document.querySelector('[role=alert]');
            if (alert) throw new Error(alert.textContent);
            if (find()) return find();
        }
        throw new Error('nothing was rendered within two minutes');
    };
    window.settled = async (element) => {
        for (let before, tries = 0; before !== element.innerHTML && tries < 30; tries++) {
            before = element.innerHTML;
            await frame();
        }
    };";

/// A plain page, as `web/src/pages/plain/catalog.rs` describes it.
#[derive(Deserialize)]
pub(super) struct Page {
    pub path: String,
    pub is_entry: bool,
    pub moved_to: Option<String>,
    pub address: String,
    pub title: String,
    pub kind: String,
    pub description: String,
    scene: Option<Step>,
}

#[derive(Deserialize)]
struct Step {
    lesson: String,
    name: String,
}

impl Page {
    /// Returns the address of its content, from the site's root.
    pub(super) fn link(&self) -> String {
        let path = self.moved_to.as_ref().unwrap_or(&self.path);
        if self.is_entry { path.replace('/', "/#") } else { format!("{path}/") }
    }

    /// Returns the scene on the page's preview card, as `LESSON/STEP`.
    pub(super) fn card(&self) -> String {
        self.scene.as_ref().map_or_else(|| HOME_CARD.into(), |step| format!("{}/{}", step.lesson, step.name))
    }
}

impl fmt::Display for Page {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.path)
    }
}

/// The width and height in CSS pixels of a scene's picture for a desktop, and of that for a phone.
pub(super) type Sizes = [(u32, u32); 2];

pub(super) struct Camera(Chromium);

impl Camera {
    /// Starts the embedded view of the application at `home`.
    pub(super) fn open(chromedriver: &Path, home: &str) -> Result<Self> {
        let browser = Chromium::open_with(chromedriver, &format!("{home}embed.html#plain="), HELPERS)?;
        // Without motion, a step opens at its ending.
        let features = [("prefers-reduced-motion", "reduce"), ("prefers-color-scheme", "light")];
        let features = features.map(|(name, value)| json!({ "name": name, "value": value }));
        browser.cdp_with("Emulation.setEmulatedMedia", &json!({ "features": features }))?;
        browser.eval(&format!(
            "document.head.append(Object.assign(document.createElement('style'), {{ textContent: {} }}));
             document.querySelector('button').click();",
            json!(STILL_STYLES)
        ))?;
        Ok(Self(browser))
    }

    pub(super) fn pages(&self) -> Result<Vec<Page>> {
        let text = self.0.eval("return (await until(() => document.querySelector('[data-plain]'))).textContent")?;
        let pages: Vec<Page> = serde_json::from_str(text.as_str().unwrap_or_default())?;
        let mut paths = BTreeSet::new();
        for page in &pages {
            let is_new = paths.insert(&page.path);
            ensure!(is_new, "two plain pages have the path {page}; rename one of their subjects");
        }
        Ok(pages)
    }

    /// Returns the HTML of `page`, without the controls that need the application.
    pub(super) fn body(&self, page: &Page) -> Result<String> {
        let path = json!(page.path);
        let html = self.0.eval(&format!(
            "location.hash = 'plain=' + {path};
             const copy = (await until(() => document.querySelector(`[data-plain='${{{path}}}']`))).cloneNode(true);
             copy.querySelectorAll('button, [role=status], .hb-filter').forEach((control) => control.remove());
             return copy.innerHTML"
        ))?;
        Ok(html.as_str().context("the page has no HTML")?.into())
    }

    /// Writes the pictures of `scene`, which is `LESSON/STEP`, to `pictures` in `directory`.
    pub(super) fn shoot(&self, scene: &str, has_card: bool, directory: &Path) -> Result<Sizes> {
        let (lesson, step) = scene.split_once('/').context("a scene is LESSON/STEP")?;
        let file = |ending: &str| directory.join(format!("pictures/{scene}{ending}"));
        std::fs::create_dir_all(directory.join("pictures").join(lesson))?;
        self.0.eval(&format!(
            "const before = document.querySelector('.em-stage');
             location.hash = {};
             await until(() => ![null, before].includes(document.querySelector('.em-stage')));",
            json!(format!("lesson={lesson}&step={step}"))
        ))?;
        let sizes = [self.still(WIDE, &file(".webp"))?, self.still(NARROW, &file("-narrow.webp"))?];
        if has_card {
            self.lay_out(CARD_WINDOW, f64::from(CARD.0) / f64::from(CARD_WINDOW.0), false)?;
            self.save(&json!({ "format": "png" }), &file(".png"))?;
        }
        Ok(sizes)
    }

    /// Saves the picture alone, and returns its size.
    fn still(&self, (width, scale): (u32, f64), file: &Path) -> Result<(u32, u32)> {
        // Shorter than the windows for which the lessons enlarge their pictures.
        let [top, height] = self.lay_out((width, 840), scale, true)?;
        let clip = json!({ "x": 0, "y": top, "width": width, "height": height, "scale": 1 });
        let is_beyond = top + height > 840;
        self.save(&json!({ "format": "webp", "quality": 80, "clip": clip, "captureBeyondViewport": is_beyond }), file)?;
        Ok((width, height))
    }

    /// Resizes the window, waits for the picture, and returns its top and its height.
    fn lay_out(&self, (width, height): (u32, u32), scale: f64, is_still: bool) -> Result<[u32; 2]> {
        let metrics = json!({ "width": width, "height": height, "deviceScaleFactor": scale, "mobile": false });
        self.0.cdp_with("Emulation.setDeviceMetricsOverride", &metrics)?;
        let place = self.0.eval(&format!(
            "document.documentElement.classList.toggle('is-still', {is_still});
             const stage = document.querySelector('.em-stage');
             await frame();
             await settled(stage);
             const box = stage.getBoundingClientRect();
             return [Math.ceil(box.top + scrollY), Math.floor(box.height)]"
        ))?;
        Ok(serde_json::from_value(place)?)
    }

    fn save(&self, options: &Value, file: &Path) -> Result<()> {
        let shot = self.0.cdp_with("Page.captureScreenshot", options)?;
        Ok(std::fs::write(file, STANDARD.decode(shot["data"].as_str().context("Chromium sent no picture")?)?)?)
    }
}
