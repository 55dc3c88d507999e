//! The page in headless Chromium, which the test drives with the DevTools protocol over two pipes.

use super::{RAFT, prepared, serve, write};
use heardof_test_support::{Tool, require};
use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Write};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::process::{Child, ChildStdout, Command, Stdio};

struct Browser {
    child: Child,
    answers: BufReader<ChildStdout>,
    session: Option<Value>,
    calls: u64,
}

impl Browser {
    fn start(program: &str, profile: &Path) -> Browser {
        let mut command = Command::new("sh");
        // Chromium reads commands from descriptor 3, and answers on 4.
        command.args([
            "-c",
            "exec \"$0\" \"$@\" 3<&0 4>&1 >/dev/null 2>&1",
            program,
            "--headless",
            "--remote-debugging-pipe",
            "--disable-gpu",
        ]);
        command.args([
            "--no-first-run",
            "--disable-background-networking",
            "--disable-component-update",
            "--window-size=1280,1000",
        ]);
        // Only root needs to do without a sandbox.
        command.args(
            std::fs::metadata("/proc/self")
                .is_ok_and(|own| own.uid() == 0)
                .then_some("--no-sandbox"),
        );
        command.arg(format!("--user-data-dir={}", profile.display()));
        let mut child = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("the browser starts");
        let mut browser = Browser {
            answers: BufReader::new(child.stdout.take().expect("it is piped")),
            child,
            session: None,
            calls: 0,
        };
        let target =
            browser.call("Target.createTarget", json!({ "url": "about:blank" }))["targetId"]
                .clone();
        browser.session =
            Some(
                browser
                    .call("Target.attachToTarget", json!({ "targetId": target, "flatten": true }))
                    ["sessionId"]
                    .clone(),
            );
        browser.call("Page.enable", json!({}));
        browser.call("Runtime.enable", json!({}));
        browser
    }

    fn send(&mut self, method: &str, params: Value) -> std::io::Result<()> {
        self.calls += 1;
        let mut message = json!({ "id": self.calls, "method": method, "params": params });
        self.session.iter().for_each(|session| message["sessionId"] = session.clone());
        self.child.stdin.as_mut().expect("it is piped").write_all(format!("{message}\0").as_bytes())
    }

    fn receive(&mut self, is_wanted: impl Fn(&Value) -> bool) -> Value {
        loop {
            let mut bytes = vec![];
            self.answers.read_until(0, &mut bytes).expect("the pipe is readable");
            let message: Value =
                serde_json::from_slice(bytes.strip_suffix(&[0]).expect("the browser is running"))
                    .expect("JSON");
            assert!(
                message["method"] != "Runtime.exceptionThrown" && message["error"].is_null(),
                "{message}"
            );
            if is_wanted(&message) {
                return message;
            }
        }
    }

    fn call(&mut self, method: &str, params: Value) -> Value {
        self.send(method, params).expect("the browser is running");
        let id = self.calls;
        self.receive(|message| message["id"] == id)["result"].take()
    }

    fn load(&mut self, method: &str, params: Value) {
        self.send(method, params).expect("the browser is running");
        self.receive(|message| message["method"] == "Page.loadEventFired");
    }

    fn evaluate(&mut self, expression: &str) -> Value {
        let mut result = self.call(
            "Runtime.evaluate",
            json!({ "expression": expression, "awaitPromise": true, "returnByValue": true }),
        );
        assert!(result["exceptionDetails"].is_null(), "{expression}: {result}");
        result["result"]["value"].take()
    }

    /// Waits until the page has all its answers, and shows `text`.
    #[track_caller]
    fn shows(&mut self, text: &str) {
        let shown = self.evaluate(&format!(
            "new Promise(resolve => {{
                const main = document.querySelector('main')
                const look = () => main.ariaBusy === 'false' && \
             document.body.innerText.includes({}) && resolve(true)
                new MutationObserver(look).observe(document.body, {{ subtree: true, childList: \
             true, attributes: true }})
                setTimeout(() => resolve(document.body.innerText), 120000)
                look()
            }})",
            json!(text)
        ));
        assert!(shown == true, "`{text}` is missing in {shown}");
    }

    /// Clicks with the mouse on the middle of an element.
    fn click(&mut self, selector: &str) {
        let element = format!("document.querySelector({})", json!(selector));
        let area = self.evaluate(&format!(
            "{element}.scrollIntoView({{ block: 'center', inline: 'center' }}), \
             {element}.getBoundingClientRect().toJSON()"
        ));
        let middle = |start: &str, size: &str| {
            area[start].as_f64().zip(area[size].as_f64()).map(|(start, size)| start + size / 2.0)
        };
        for kind in ["mousePressed", "mouseReleased"] {
            let event = json!({ "type": kind, "x": middle("x", "width"), "y": middle("y", "height"), "button": "left", "clickCount": 1 });
            self.call("Input.dispatchMouseEvent", event);
        }
    }

    fn press(&mut self, key: &str) {
        let text = match key {
            "Enter" => "\r",
            _ if key.len() == 1 => key,
            _ => "",
        };
        let code = match key {
            "Enter" => 13,
            "Tab" => 9,
            _ => 0,
        };
        self.call(
            "Input.dispatchKeyEvent",
            json!({ "type": "keyDown", "key": key, "text": text, "windowsVirtualKeyCode": code }),
        );
        self.call("Input.dispatchKeyEvent", json!({ "type": "keyUp", "key": key }));
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        self.session = None;
        // It may have ended by itself.
        let _ = self.send("Browser.close", json!({})).and_then(|()| self.child.wait());
    }
}

#[test]
#[ignore = "slow"]
fn figure_8_of_raft_is_played_undone_and_fixed() {
    let Some(chromium) = require(Tool::Chromium) else { return };
    let here = prepared("page");
    let (server, mut browser) =
        (serve(&here, "raft.rs figure8.scenario"), Browser::start(chromium, &here.join("profile")));
    let (violated, passes) =
        ("outvoted is violated in round 18", "No violation in this run of 23 rounds");
    browser.load("Page.navigate", json!({ "url": format!("http://{}/", server.host) }));
    browser.shows(violated);
    browser.press("ArrowLeft");
    browser.shows("Round 17 Append");
    let figure_8 = browser.evaluate("location.href");

    // If p1 gets the entry of term 0, it has no later term with which to overwrite it.
    browser.click(".message.lost");
    browser.shows(passes);
    browser.load("Page.reload", json!({}));
    browser.shows(passes);
    browser.shows("Round 17 Append");
    browser.press("u");
    browser.shows(violated);
    assert_eq!(browser.evaluate("location.href"), figure_8);

    // The same with the keyboard, and back with a click on the arrow in the diagram.
    ["g", "ArrowDown", "Enter"].into_iter().for_each(|key| browser.press(key));
    browser.shows(passes);
    browser.click("[data-round='17'] [data-link='0 1']");
    browser.shows(violated);

    write(&here, "raft.rs", RAFT.replace("p.commit = p.log.len();", "p.commit = p.log.lenn();"));
    browser.shows("p.commit = p.log.lenn();");
    assert_eq!(
        browser.evaluate("document.querySelector('#verdict').className"),
        "verdict undecided"
    );
    write(&here, "raft.rs", RAFT);
    browser.shows(passes);
    assert_eq!(browser.evaluate("location.href"), figure_8);

    browser.press("b");
    browser.shows("No violation in this run of 18 rounds");
    browser.click("#branches a");
    browser.shows(passes);

    // A field sends its value, and the click that leaves it counts too.
    browser.click("[aria-label=Rounds] [data-act*=':11}']");
    browser.shows("Round 10 RequestVote");
    browser.click("[aria-label='Request of p2']");
    browser.press("7");
    browser.click("[data-key=ArrowRight]");
    browser.shows("Round 11 Vote");
    assert_eq!(browser.evaluate("location.hash.includes('request+p2+=+7')"), true);
    browser.press("t");
    browser.shows("Open this text");
    browser.evaluate("document.querySelector('#text').value += 'phase 6 Vote'");
    browser.click("#editor [data-field]");
    browser.shows("No violation in this run of 32 rounds");
}

#[test]
#[ignore = "slow"]
fn typing_survives_the_answers_that_replace_its_field() {
    let Some(chromium) = require(Tool::Chromium) else { return };
    let here = prepared("typing");
    let server = serve(&here, "one_third_rule -n 3");
    let mut browser = Browser::start(chromium, &here.join("profile"));
    browser.load("Page.navigate", json!({ "url": format!("http://{}/", server.host) }));
    browser.shows("Round 0");
    browser.press("Home");
    browser.shows("input of p0");

    browser.evaluate("document.querySelector('[aria-label=Processes]').focus()");
    for key in ["Tab", "7", "Tab", "8", "Tab", "9", "Tab"] {
        browser.press(key);
        browser.shows("input of p0");
    }
    let url = browser.evaluate("location.hash").to_string();
    assert!(url.contains("p0+=+7;input+p1+=+8;input+p2+=+9;"), "{url}");

    // An answer arrives after every key.
    for key in ["Escape", "e", "p", ".", "x", "*", "1", "1", "1"] {
        browser.press(key);
        browser.evaluate("send({ do: 'show' })");
        browser.shows("input of p0");
    }
    browser.press("Enter");
    browser.shows("888");
}
