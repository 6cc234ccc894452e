//! Plays the behaviour tests of core's own modules: blocks of commands, `----`, and what they printed (`core/testdata/*`).

pub mod files;
pub mod random;

/// Plays every file of `core/testdata/FOLDER`, each to a story of its own (see [`files::compare`]). A story is given one
/// command at a time and answers with lines, or with nothing.
pub fn play<S: FnMut(&str) -> String>(folder: &str, new_story: impl Fn() -> S + Sync) {
    files::compare(folder, |text| Ok(tell(text, new_story())));
}

/// The text again, with the output that its commands have now. A line that begins with `#` is a remark.
fn tell(text: &str, mut story: impl FnMut(&str) -> String) -> String {
    let mut told = String::new();
    for block in text.split("\n\n") {
        let block = block.trim_matches('\n');
        let input = block.split_once("\n----").map_or(block, |(input, _)| input);
        if !told.is_empty() {
            told.push('\n');
        }
        told.push_str(input);
        told.push('\n');
        let commands: Vec<&str> = input.lines().filter(|line| !line.starts_with('#') && !line.is_empty()).collect();
        if !commands.is_empty() {
            told.push_str("----\n");
        }
        for line in commands.iter().flat_map(|command| story(command).lines().map(str::to_owned).collect::<Vec<_>>()) {
            told.push_str(line.trim_end());
            told.push('\n');
        }
    }
    told
}

/// The words after a command: `key=value`, or plain.
pub struct Words<'a>(pub Vec<&'a str>);

impl<'a> Words<'a> {
    /// The verb of a command, and the words behind it.
    pub fn of(command: &'a str) -> (&'a str, Self) {
        let mut words = command.split_whitespace();
        (words.next().unwrap_or_default(), Self(words.collect()))
    }

    pub fn text(&self, key: &str) -> Option<&'a str> {
        self.0.iter().find_map(|word| word.split_once('=').filter(|(k, _)| *k == key).map(|(_, v)| v))
    }

    pub fn number<T: std::str::FromStr>(&self, key: &str) -> Option<T> {
        self.text(key).map(|v| v.parse().unwrap_or_else(|_| panic!("{key}={v} is no number")))
    }

    pub fn flag(&self, name: &str) -> bool {
        self.0.contains(&name)
    }

    pub fn plain(&self) -> impl Iterator<Item = &'a str> {
        self.0.iter().copied().filter(|word| !word.contains('='))
    }

    pub fn ids(&self) -> Vec<i32> {
        self.plain().map(|word| word.parse().unwrap()).collect()
    }

    /// Pairs with keys that are not among `known`.
    pub fn others(&self, known: &[&str]) -> Vec<(&'a str, &'a str)> {
        self.0.iter().filter_map(|word| word.split_once('=')).filter(|(k, _)| !known.contains(k)).collect()
    }
}
