//! Runs the data-driven tests of core's modules (`core/testdata/*`). Each block has commands, `----`, and the expected
//! output.

pub mod files;
pub mod random;

/// Runs every test script in `core/testdata/<folder>`, and panics if an output differs from the expected one (see
/// [`files::compare`]). `new_handler` is called once per script file to create a fresh command handler. The handler
/// receives one command at a time and returns that command's output. Another crate's `folder` is an absolute path.
pub fn run_scripts<S: FnMut(&str) -> String>(folder: &str, new_handler: impl Fn() -> S + Sync) {
    files::compare(folder, |text| Ok(run_script(text, new_handler())));
}

/// Runs the test script `text`, passing each command to `handler`, which executes it and returns the output. Returns the
/// script with the actual output after each `----` line. Lines that start with `#` are comments.
pub(crate) fn run_script(text: &str, mut handler: impl FnMut(&str) -> String) -> String {
    let mut message = String::new();
    for block in text.split("\n\n") {
        let block = block.trim_matches('\n');
        let input = block.split_once("\n----").map_or(block, |(input, _)| input);
        if !message.is_empty() {
            message.push('\n');
        }
        message.push_str(input);
        message.push('\n');
        let commands: Vec<&str> = input.lines().filter(|line| !line.starts_with('#') && !line.is_empty()).collect();
        if !commands.is_empty() {
            message.push_str("----\n");
        }
        for line in commands.iter().flat_map(|command| handler(command).lines().map(str::to_owned).collect::<Vec<_>>())
        {
            message.push_str(line.trim_end());
            message.push('\n');
        }
    }
    message
}

/// The arguments of a command: `key=value` pairs or plain words.
pub struct CommandArgs<'a>(pub Vec<&'a str>);

impl<'a> CommandArgs<'a> {
    /// Splits a command into its verb and arguments.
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

    /// Returns the command's `key=value` arguments whose keys are not in `known`, as (key, value) pairs.
    pub fn others(&self, known: &[&str]) -> Vec<(&'a str, &'a str)> {
        self.0.iter().filter_map(|word| word.split_once('=')).filter(|(k, _)| !known.contains(k)).collect()
    }
}
