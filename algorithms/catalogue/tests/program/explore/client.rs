//! A running `heardof explore`, and the calls that its page makes. The example `explore_step` uses
//! it too.

use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{Child, Command, Stdio};

pub struct Server {
    child: Child,
    /// `127.0.0.1:PORT`
    pub host: String,
    /// The fragment of the last reply.
    pub url: String,
}

impl Server {
    pub fn start(command: &mut Command) -> Server {
        let mut child = command
            .args(["--port", "0"])
            .stdout(Stdio::piped())
            .spawn()
            .expect("the program starts");
        let mut lines = BufReader::new(child.stdout.as_mut().expect("it is piped"))
            .lines()
            .map_while(Result::ok);
        let host = lines.find_map(|line| {
            Some(line.split_once("open http://")?.1.split_once('/')?.0.to_string())
        });
        Server {
            child,
            host: host.unwrap_or_else(|| panic!("{command:?} has printed no address")),
            url: String::new(),
        }
    }

    /// The status and the body of the response to a request that begins with `head`.
    pub fn request(&self, head: &str, body: &str) -> (u16, String) {
        let (mut stream, mut response) =
            (TcpStream::connect(&self.host).expect("the server listens"), String::new());
        let request =
            format!("{head}\r\nConnection: close\r\nContent-Length: {}\r\n\r\n{body}", body.len());
        stream
            .write_all(request.as_bytes())
            .and_then(|()| stream.read_to_string(&mut response))
            .expect("the server answers");
        let (head, body) = response.split_once("\r\n\r\n").expect("a response has a head");
        (
            head.split(' ')
                .nth(1)
                .and_then(|status| status.parse().ok())
                .expect("a response has a status"),
            body.into(),
        )
    }

    pub fn call(&mut self, action: Value) -> Value {
        let head =
            format!("POST /call HTTP/1.1\r\nHost: {}\r\nContent-Type: application/json", self.host);
        let (status, body) =
            self.request(&head, &json!({ "url": self.url, "action": action }).to_string());
        assert_eq!(status, 200, "{action}: {body}");
        let reply: Value = serde_json::from_str(&body).expect("a reply is JSON");
        self.url = reply["url"].as_str().expect("a reply has a URL").into();
        reply
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // It may have ended by itself.
        let _ = self.child.kill().and_then(|()| self.child.wait());
    }
}
