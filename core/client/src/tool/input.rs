//! Shell-like parsing of a command line: words, quotes, and piped input such as `echo alice:paid | ...` or `... <<<
//! alice:paid`.

use super::END_OF_INPUT;

/// Splits a console line into the command and its lines of standard input, followed by `END_OF_INPUT`. Accepts `command
/// <<< text` and `echo text | command`, where `\n` in the text separates lines. Any other line is a command with no
/// input.
pub(super) fn parts(line: &str) -> (&str, Vec<String>) {
    let (command, text) = match (line.split_once(" <<< "), line.split_once(" | ")) {
        (Some((command, text)), _) => (command, text),
        (None, Some((echo, command))) if echo.starts_with("echo ") => {
            (command, echo["echo ".len()..].trim_start().trim_start_matches("-e "))
        }
        _ => return (line, Vec::new()),
    };
    let text = split(text).join(" ");
    (command.trim(), text.split("\\n").chain([END_OF_INPUT]).map(str::to_owned).collect())
}

/// Splits a command line into words at whitespace, like a shell. Single or double quotes keep text together and are
/// removed.
pub(super) fn split(line: &str) -> Vec<String> {
    let (mut words, mut word, mut quote) = (Vec::new(), None::<String>, None);
    for c in line.chars() {
        match (c, quote) {
            ('"' | '\'', None) => {
                quote = Some(c);
                word.get_or_insert_default();
            }
            (c, Some(end)) if c == end => quote = None,
            (c, None) if c.is_whitespace() => words.extend(word.take()),
            (c, _) => word.get_or_insert_default().push(c),
        }
    }
    words.extend(word);
    words
}

#[cfg(test)]
mod tests {
    use super::{END_OF_INPUT, parts, split};

    #[test]
    fn words_and_what_is_read() {
        assert_eq!(split(" a 'b c'  \"\" d\"e f\"g"), ["a", "b c", "", "de fg"]);
        assert_eq!(parts("kafka-topics --list"), ("kafka-topics --list", Vec::new()));
        let lines = ["a:1", "b c", END_OF_INPUT].map(str::to_owned).to_vec();
        assert_eq!(parts("tool --x <<< 'a:1\\nb c'"), ("tool --x", lines.clone()));
        assert_eq!(parts("echo -e \"a:1\\nb c\" | tool --x"), ("tool --x", lines));
    }
}
