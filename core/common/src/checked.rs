//! Assertions that only development and test builds make.
//!
//! They replace `debug_assert!`, so that the optimized test build can do without debug assertions. Those also turn on
//! the standard library's precondition checks, which slow the build and the simulator, and which safe code cannot fail.

/// Whether this build checks every invariant, and counts [work](crate::work).
pub const IS_CHECKED: bool = cfg!(any(debug_assertions, feature = "mutations"));

/// `assert!` if the build [is checked](crate::checked::IS_CHECKED). Otherwise the condition is not evaluated.
#[macro_export]
macro_rules! checked_assert {
    ($($arguments:tt)+) => {
        if $crate::checked::IS_CHECKED {
            assert!($($arguments)+);
        }
    };
}
