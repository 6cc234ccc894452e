//! Turns the bytes of a user's file into text, where the file is read. Records are bytes, and do not pass through here.

pub(crate) use lab_common::decoded::Comments;
use lab_common::decoded::{self, NotText};

/// Decodes `bytes` as UTF-8, or as UTF-16 if a byte order mark says so. The mark is not part of the text.
pub(crate) fn decode(bytes: &[u8]) -> Decoded {
    let (text, _, has_errors) = encoding_rs::UTF_8.decode(bytes);
    Decoded { text: text.into_owned(), has_errors }
}

pub(crate) struct Decoded {
    text: String,
    has_errors: bool,
}

impl Decoded {
    /// Returns the text, or fails if a byte outside the format's `comments` is not text.
    pub(crate) fn checked(self, comments: Comments) -> Result<String, NotText> {
        if self.has_errors {
            decoded::check(&self.text, comments)?;
        }
        Ok(self.text)
    }

    /// Returns the text with U+FFFD for each byte that is not text, for a parser that rejects that character in a value.
    pub(crate) fn unchecked(self) -> String {
        self.text
    }
}
