//! The tools against servers that are not Kafka brokers.

use std::{
    io::{self, BufRead, BufReader, Write},
    net::{TcpListener, TcpStream},
    process::Stdio,
    thread,
};

use crate::lab::{lab, stderr};

/// Starts a server that handles each connection with `serve`, and returns its address.
fn server(serve: fn(&TcpStream) -> io::Result<u64>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            thread::spawn(move || serve(&stream));
        }
    });
    address
}

fn silent(mut stream: &TcpStream) -> io::Result<u64> {
    io::copy(&mut stream, &mut io::sink())
}

fn http(mut stream: &TcpStream) -> io::Result<u64> {
    stream.write_all(b"HTTP/1.1 400 Bad Request\r\n\r\n")?;
    silent(stream)
}

fn echo(stream: &TcpStream) -> io::Result<u64> {
    io::copy(&mut &*stream, &mut &*stream)
}

#[test]
fn a_tool_warns_while_it_retries() {
    let other_protocol = "is not a Kafka broker: it responds in another protocol";
    let cases = [
        ("kafka-topics --list", server(http), other_protocol),
        ("kafka-console-consumer --topic t", server(echo), other_protocol),
        ("kafka-consumer-groups --list", server(silent), "no Kafka response from"),
        ("kafka-console-producer --topic t", server(|_| Ok(0)), "no Kafka response from"),
    ];
    let children = cases.each_ref().map(|(line, address, _)| {
        let mut command = lab(&["tool"]);
        command.args(line.split(' ')).args(["--bootstrap-server", address]);
        let mut child = command.stdin(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        // Only the producer reads this.
        child.stdin.take().unwrap().write_all(b"record\n").unwrap();
        child
    });

    let first_lines = children.map(|mut child| {
        let mut line = String::new();
        BufReader::new(child.stderr.take().unwrap()).read_line(&mut line).unwrap();
        child.kill().unwrap();
        child.wait().unwrap();
        line
    });
    for ((tool, address, expected), line) in cases.iter().zip(first_lines) {
        let is_warning = line.starts_with("WARN Retrying");
        assert!(is_warning && line.contains(address) && line.contains(expected), "{tool}: {line}");
    }
}

#[test]
fn a_tool_that_times_out_first_names_the_server() {
    let address = server(http);
    let consumer = ["kafka-console-consumer", "--topic", "t", "--timeout-ms", "1000", "--bootstrap-server", &address];
    let output = lab(&consumer).output().unwrap();
    assert_eq!(output.status.code(), Some(0), "a console consumer that times out succeeds, as in Kafka");
    assert!(stderr(&output).contains(&format!("{address} is not a Kafka broker")), "{}", stderr(&output));
}
