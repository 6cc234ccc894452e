//! Small building blocks that every other crate uses: identifiers, time, hashing, seeded randomness, sorted
//! collections and mutation hooks.
#![forbid(unsafe_code)]

pub mod checked;
pub mod hash;
pub mod id;
pub mod mutations;
pub mod order;
pub mod part;
pub mod pattern;
pub mod printable;
pub mod random;
pub mod sorted;
pub mod text;
pub mod time;
pub mod work;

/// Keeps the old name of a method as a deprecated wrapper: `renamed!(old => new(&Self, offset: i64) -> bool)`.
#[macro_export]
macro_rules! renamed {
    ($old:ident => $new:ident($receiver:ty $(, $name:ident: $kind:ty)*) $(-> $result:ty)?) => {
        #[deprecated = concat!("renamed to `", stringify!($new), "`")]
        pub fn $old(self: $receiver $(, $name: $kind)*) $(-> $result)? {
            self.$new($($name),*)
        }
    };
}
