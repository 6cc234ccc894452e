//! Reads a file that the user has chosen, and saves one.

use gloo::timers::callback::Timeout;
use lab_common::decoded::{self, Comments};
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::JsFuture;
use web_sys::{Blob, File, FileReader, HtmlElement, Url};

/// How long the browser has to start a download before its content is released.
const DOWNLOAD_MS: u32 = 60_000;

/// Returns the text of `file`, which the browser decodes. The error is a clause such as "it is larger than 5 MB".
pub(crate) async fn read(file: &File, max_megabytes: u32) -> Result<String, String> {
    if file.size() > f64::from(max_megabytes) * 1e6 {
        return Err(format!("it is larger than {max_megabytes} MB"));
    }
    read_as_text(file).await.ok_or_else(|| "the browser cannot read it".into())
}

/// Like [`read`], but fails if a byte outside the format's `comments` is not text. It cannot tell such a byte from
/// U+FFFD, so it does not suit a file that the lab writes, such as a report with a program's output.
pub(crate) async fn read_checked(file: &File, max_megabytes: u32, comments: Comments) -> Result<String, String> {
    let text = read(file, max_megabytes).await?;
    decoded::check(&text, comments).map_err(|error| error.to_string())?;
    Ok(text)
}

async fn read_as_text(file: &File) -> Option<String> {
    // Unlike `Blob.text()`, a `FileReader` honours the byte order marks of UTF-16.
    let reader = FileReader::new().ok()?;
    let ended = js_sys::Promise::new(&mut |resolve, _| reader.set_onloadend(Some(&resolve)));
    reader.read_as_text(file).ok()?;
    JsFuture::from(ended).await.ok()?;
    reader.result().ok()?.as_string()
}

/// Downloads `text` as a file called `name`.
pub(crate) fn save(name: &str, text: &str) {
    let blob = Blob::new_with_str_sequence(&js_sys::Array::of1(&JsValue::from(text)));
    if let Ok(url) = blob.and_then(|blob| Url::create_object_url_with_blob(&blob)) {
        download(name, &url);
        Timeout::new(DOWNLOAD_MS, move || drop(Url::revoke_object_url(&url))).forget();
    }
}

/// Has the browser download `url` as a file called `name`.
pub(crate) fn download(name: &str, url: &str) {
    if let Ok(link) = gloo::utils::document().create_element("a") {
        let _ = (link.set_attribute("href", url), link.set_attribute("download", name));
        link.unchecked_into::<HtmlElement>().click();
    }
}
