//! The output of `echo`, `printf`, `seq`, `cat` and `tee`.

use super::{MAX_BYTES, Shell, word::Word};

const MAX_NUMBERS: i64 = 5000;

/// The escape sequences of a text.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Escapes {
    /// Those of `echo -e`.
    Plain,
    /// Those of `printf` and `$'...'`, which include `\"`.
    WithQuotes,
}

/// Returns what the program `name` prints.
pub(super) fn print(shell: &Shell, name: &str, arguments: &[Word], input: Option<String>) -> Result<String, String> {
    let words = arguments.iter().map(|word| if matches!(name, "cat" | "tee") { word.path() } else { word.whole() });
    let words = words.collect::<Result<Vec<_>, _>>()?;

    match (name, &words[..]) {
        ("echo", words) => Ok(echo(words)?),
        ("printf", [format, values @ ..]) if !format.starts_with('-') => Ok(printf(format, values)?),
        ("seq", [last]) => sequence("1", last),
        ("seq", [first, last]) => sequence(first, last),
        ("cat", [] | ["-"]) | ("tee", _) => input
            .ok_or_else(|| format!("Give {name} its text in a here-document: add <<EOF, the lines, and a line EOF.")),
        ("cat", [path]) => shell.file(path).map(String::from),
        _ => Err(format!("This console knows only the simplest form of {name}. Write the text in a here-document.")),
    }
}

/// Returns the file that `tee` writes, and whether it appends.
pub(super) fn tee_target(arguments: &[Word]) -> Result<(&str, bool), &'static str> {
    match arguments {
        [path] if !path.text.starts_with('-') => Ok((&path.text, false)),
        [option, path] if option.text == "-a" && !path.text.starts_with('-') => Ok((&path.text, true)),
        _ => Err("This console knows only tee FILE and tee -a FILE. Name one file."),
    }
}

/// Replaces the escape sequences in `text`. Fails on one that Bash knows and the console does not.
pub(super) fn unescaped(text: &str, escapes: Escapes) -> Result<String, &'static str> {
    const UNKNOWN: &str =
        r"This console knows only the escapes \n, \t, \r, \\ and \x01 to \x7f. Write the character itself.";
    let mut result = String::new();
    let mut letters = text.chars();
    while let Some(letter) = letters.next() {
        if letter != '\\' {
            result.push(letter);
            continue;
        }
        match letters.next().ok_or(UNKNOWN)? {
            'n' => result.push('\n'),
            't' => result.push('\t'),
            'r' => result.push('\r'),
            '\\' => result.push('\\'),
            quote @ ('"' | '\'' | '?') if escapes == Escapes::WithQuotes => result.push(quote),
            'x' => {
                let mut digit = || letters.next().and_then(|it| it.to_digit(16)).ok_or(UNKNOWN);
                let code = digit()? * 16 + digit()?;
                result.push(char::from_u32(code).filter(|_| (1..0x80).contains(&code)).ok_or(UNKNOWN)?);
            }
            '0'..='7' | 'a' | 'b' | 'c' | 'e' | 'E' | 'f' | 'u' | 'U' | 'v' => return Err(UNKNOWN),
            other => result.extend(['\\', other]),
        }
    }
    Ok(result)
}

fn echo(words: &[&str]) -> Result<String, &'static str> {
    let is_option =
        |word: &str| word.strip_prefix('-').is_some_and(|it| !it.is_empty() && it.chars().all(|it| "neE".contains(it)));
    let (options, words) = words.split_at(words.iter().take_while(|word| is_option(word)).count());
    let options = options.concat();

    let text = words.join(" ");
    let text = if options.rfind('e') > options.rfind('E') { unescaped(&text, Escapes::Plain)? } else { text };
    Ok(if options.contains('n') { text } else { text + "\n" })
}

/// Repeats `format` until it has taken all `values`.
fn printf(format: &str, values: &[&str]) -> Result<String, &'static str> {
    const UNKNOWN: &str = "This console's printf knows only %s, %d with a plain number, and short texts. Write the text in a here-document.";
    if format.len() * values.len() > MAX_BYTES {
        return Err(UNKNOWN);
    }

    let mut left = values.iter();
    let mut text = String::new();
    loop {
        let mut rest = format;
        while let Some((before, after)) = rest.split_once('%') {
            text += &unescaped(before, Escapes::WithQuotes)?;
            text += match after.chars().next() {
                Some('%') => "%",
                Some('s') => left.next().unwrap_or(&""),
                // Bash reads a leading zero as the mark of an octal number.
                Some('d') => Some(*left.next().unwrap_or(&"0"))
                    .filter(|value| value.parse::<i64>().is_ok_and(|number| number.to_string() == *value))
                    .ok_or(UNKNOWN)?,
                _ => return Err(UNKNOWN),
            };
            rest = &after[1..];
        }
        text += &unescaped(rest, Escapes::WithQuotes)?;
        if left.len() == 0 || left.len() == values.len() {
            return Ok(text);
        }
    }
}

fn sequence(first: &str, last: &str) -> Result<String, String> {
    let number = |text: &str| text.parse::<i32>().ok().map(i64::from);
    match number(first).zip(number(last)).filter(|(first, last)| last - first < MAX_NUMBERS) {
        Some((first, last)) => Ok((first..=last).map(|number| number.to_string() + "\n").collect()),
        None => Err(format!("This console's seq counts at most {MAX_NUMBERS} whole numbers. Choose a smaller range.")),
    }
}
