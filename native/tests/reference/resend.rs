//! The page of the rules by which records are sent again.

#[test]
fn the_page_is_current() {
    crate::check_page("resend.md", &[]);
}
