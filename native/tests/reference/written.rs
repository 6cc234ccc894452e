//! The pages whose whole text is in their templates.

#[test]
fn the_pages_are_current() {
    for page in ["course-files.md", "files.md", "resend.md", "schemas.md", "tiered-storage.md"] {
        crate::check_page(page, &[]);
    }
}
