//! The command loop shared by the test clients. It reads the commands of ../../README.md from standard input and
//! responds on standard output, one JSON object per line.

use std::{fmt::Display, io::BufRead};

use serde_json::{Value, json};

/// The reason that a test client could not carry out a JSON command from the test runner.
pub enum Failed {
    /// The Kafka client library under test does not support the command. The string says why.
    Lacks(&'static str),
    Error(String),
}

impl<E: Display> From<E> for Failed {
    fn from(error: E) -> Self {
        Self::Error(error.to_string())
    }
}

pub type Response = Result<Value, Failed>;

/// Runs a test client's command loop. It first prints a line that announces the client `library` and its `version`. It
/// then reads one JSON command per line from standard input, and prints one JSON result per line. The closure `respond`
/// computes each result from the command's name and JSON.
pub async fn serve(library: &str, version: &str, respond: impl AsyncFn(&str, &Value) -> Response) {
    println!("{}", json!({ "library": library, "version": version }));
    for line in std::io::stdin().lock().lines().map_while(Result::ok) {
        let output = match serde_json::from_str::<Value>(&line) {
            Ok(command) => match respond(command["do"].as_str().unwrap_or_default(), &command).await {
                Ok(respond) => respond,
                Err(Failed::Lacks(why)) => json!({ "lacks": why }),
                Err(Failed::Error(error)) => json!({ "error": error }),
            },
            Err(error) => json!({ "error": error.to_string() }),
        };
        println!("{output}");
    }
}

pub fn text<'a>(command: &'a Value, name: &str) -> &'a str {
    command[name].as_str().unwrap_or_default()
}

pub fn count(command: &Value) -> usize {
    command["count"].as_u64().unwrap_or_default() as usize
}

/// Returns the `records` array of a JSON `write` command: the records to produce. Empty if the field is missing.
pub fn records(command: &Value) -> &[Value] {
    command["records"].as_array().map(Vec::as_slice).unwrap_or_default()
}

/// Returns the (name, value) pairs in the `headers` array of a JSON `record`. A null header value is `None`.
pub fn headers(record: &Value) -> impl Iterator<Item = (&str, Option<&str>)> {
    let pairs = record["headers"].as_array().map(Vec::as_slice).unwrap_or_default();
    pairs.iter().map(|pair| (pair[0].as_str().unwrap_or_default(), pair[1].as_str()))
}

/// Returns a consumed record as a JSON object with the fields `key`, `value` and `headers`. Bytes are converted to
/// strings as lossy UTF-8.
pub fn read<'a>(
    key: Option<&[u8]>,
    value: Option<&[u8]>,
    headers: impl Iterator<Item = (&'a str, Option<&'a [u8]>)>,
) -> Value {
    let text = |data: &[u8]| String::from_utf8_lossy(data).into_owned();
    let headers: Vec<_> = headers.map(|(name, value)| json!([name, value.map(text)])).collect();
    json!({ "key": key.map(text), "value": value.map(text), "headers": headers })
}
