//! The format string of `consume --format`, whose placeholders follow those of kcat and rpk.

use lab_browse::time;

use crate::{
    cli::habits::{Separator, escape},
    client::records::Record,
};

/// The modifiers that rpk takes in braces after a placeholder, without the number of bits that some end in.
const MODIFIERS: [&str; 12] =
    ["hex", "base", "base64raw", "unpack", "ascii", "number", "big", "little", "byte", "bool", "go", "strftime"];

#[derive(Clone, Debug)]
pub(super) struct Template(Vec<Piece>);

#[derive(Clone, Debug)]
enum Piece {
    Text(Vec<u8>),
    Key,
    Value,
    KeySize,
    /// For a null value, kcat prints -1 and rpk prints 0.
    ValueSize {
        if_null: i64,
    },
    Headers,
    Topic,
    Partition,
    Offset,
    Timestamp,
    Date,
}

impl Template {
    pub(super) fn with_key(Separator(separator): &Separator) -> Self {
        Self(vec![Piece::Key, Piece::Text(separator.clone()), Piece::Value, Piece::Text("\n".into())])
    }

    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let mut pieces = Vec::new();
        let mut rest = text;
        while let Some(at) = rest.find(['%', '\\']) {
            pieces.push(Piece::Text(rest[..at].into()));
            rest = &rest[at..];
            if let Some((byte, len)) = escape(rest.as_bytes()) {
                pieces.push(Piece::Text(vec![byte]));
                rest = &rest[len..];
                continue;
            }

            let code: String = rest.chars().take(2).collect();
            let piece = Piece::of(&code)?;
            rest = &rest[code.len()..];
            if piece.is_modified_by(rest) {
                return Err(format!(
                    "rpk's modifiers in braces after {code} are not supported; pass --key-format or --value-format, \
                     such as hex or long, or write %{{ for a brace"
                ));
            }
            pieces.push(piece);
        }

        // With `--format json`, a group would commit records of which nothing was printed.
        if pieces.iter().all(|piece| matches!(piece, Piece::Text(_))) {
            return Err("expected a placeholder such as %v; for JSON or CSV, pass --json or --csv".into());
        }
        pieces.push(Piece::Text(rest.into()));
        Ok(Self(pieces))
    }

    /// Returns the text for a record of `topic`. A null key or value is empty.
    pub(super) fn fill(&self, topic: &str, record: &Record<'_>) -> Vec<u8> {
        let header = |(name, value): (&[u8], Option<&[u8]>)| [name, b"=", value.unwrap_or_default()].concat();
        let size =
            |bytes: Option<&[u8]>, if_null: i64| bytes.map_or(if_null, |it| it.len() as i64).to_string().into_bytes();
        let bytes = |piece: &Piece| -> Vec<u8> {
            match piece {
                Piece::Text(text) => text.clone(),
                Piece::Key => record.key.shown().unwrap_or_default().into(),
                Piece::Value => record.value.shown().unwrap_or_default().into(),
                Piece::KeySize => size(record.key.bytes, -1),
                Piece::ValueSize { if_null } => size(record.value.bytes, *if_null),
                Piece::Headers => Vec::from_iter(record.headers().map(header)).join(&b','),
                Piece::Topic => topic.into(),
                Piece::Partition => record.partition.to_string().into(),
                Piece::Offset => record.offset.to_string().into(),
                Piece::Timestamp => record.timestamp.to_string().into(),
                Piece::Date => time::absolute(record.timestamp).into(),
            }
        };
        Vec::from_iter(self.0.iter().map(bytes)).concat()
    }
}

impl Piece {
    fn of(code: &str) -> Result<Self, String> {
        Ok(match code {
            "%k" => Self::Key,
            "%v" | "%s" => Self::Value,
            "%K" => Self::KeySize,
            "%S" => Self::ValueSize { if_null: -1 },
            "%V" => Self::ValueSize { if_null: 0 },
            "%h" => Self::Headers,
            "%t" => Self::Topic,
            "%p" => Self::Partition,
            "%o" => Self::Offset,
            "%T" => Self::Timestamp,
            "%d" => Self::Date,
            "%%" | "%{" | "%}" | r"\\" => Self::Text(code[1..].into()),
            _ => {
                return Err(format!(
                    r"{code} is unknown; expected %k, %v, %K, %S, %h, %t, %p, %o, %T, %d, %%, \n, \t, \xNN or \\"
                ));
            }
        })
    }

    /// Whether the text that follows starts with a modifier of rpk. Other braces are text, as in `%t{partition=%p}`.
    fn is_modified_by(&self, following: &str) -> bool {
        let Some(inside) = following.strip_prefix('{') else { return false };
        let word = inside.split(['}', '[', '{', '(', '#']).next().unwrap_or_default();
        match self {
            Self::Text(_) => false,
            Self::Headers => {
                ["%k", "%v", "%K", "%V"].iter().any(|code| inside.split('}').next().is_some_and(|it| it.contains(code)))
            }
            _ => MODIFIERS.contains(&word.trim_end_matches(|c: char| c.is_ascii_digit())),
        }
    }
}
