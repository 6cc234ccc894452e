//! `lesson serve`: the page follows the files of a lesson that is not in the course.

use std::{fs, process::Command};

use crate::{
    page::Page,
    server::{Server, binary},
};

#[tokio::test]
async fn a_served_lesson_reloads_after_an_edit_and_keeps_its_last_good_version() {
    let home = tempfile::tempdir().unwrap();
    let directory = home.path().join("my lesson");
    assert!(Command::new(binary()).args(["lesson", "new"]).arg(&directory).output().unwrap().status.success());
    let edit = |file: &str, from: &str, to: &str| {
        // Renaming keeps the server from reading half a file, which would cause a second reload.
        let draft = home.path().join("draft");
        fs::write(&draft, fs::read_to_string(directory.join(file)).unwrap().replace(from, to)).unwrap();
        fs::rename(draft, directory.join(file)).unwrap();
    };

    let Some(server) = Server::without_cluster(&["lesson", "serve", directory.to_str().unwrap()]) else { return };
    let page = Page::open(&server.url("/lesson.html#lesson=my-lesson"), 1366, 650).await;
    page.press_button("Send two orders").await;
    page.wait_across_reloads("The consumer has caught up").await;
    page.press_button("Next").await;
    page.wait_across_reloads("Lag is the log end offset").await;

    // Only the summary shows this text, so the reload must keep the step.
    edit("en.md", "Lag is the", "Lag </script> is the");
    page.wait_across_reloads("Lag </script> is the").await;

    edit("lesson.toml", "lane:A", "<b>:A");
    page.wait_across_reloads("my lesson/lesson.toml:20: \"<b>\" is not allowed here").await;
    assert_eq!(page.axe_violations().await, Vec::<String>::new());
    page.wait_across_reloads("Lag </script> is the").await;

    edit("lesson.toml", "<b>:A", "lane:A");
    edit("en.md", "Lag </script> is the", "Lag is *always* the");
    page.wait_across_reloads("Lag is always the").await;
    page.close().await;
}
