//! Headless Chromium, which a test drives with the DevTools protocol over two pipes.

use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Write};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::process::{Child, ChildStdout, Command, Stdio};

pub struct Browser {
    child: Child,
    answers: BufReader<ChildStdout>,
    session: Option<Value>,
    calls: u64,
}

impl Browser {
    pub fn start(program: &str, profile: &Path) -> Browser {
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

    pub fn call(&mut self, method: &str, params: Value) -> Value {
        self.send(method, params).expect("the browser is running");
        let id = self.calls;
        self.receive(|message| message["id"] == id)["result"].take()
    }

    pub fn load(&mut self, method: &str, params: Value) {
        self.send(method, params).expect("the browser is running");
        self.receive(|message| message["method"] == "Page.loadEventFired");
    }

    pub fn evaluate(&mut self, expression: &str) -> Value {
        let mut result = self.call(
            "Runtime.evaluate",
            json!({ "expression": expression, "awaitPromise": true, "returnByValue": true }),
        );
        assert!(result["exceptionDetails"].is_null(), "{expression}: {result}");
        result["result"]["value"].take()
    }

    /// Waits until the page has all its answers, and shows `text`.
    #[track_caller]
    pub fn shows(&mut self, text: &str) {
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
    pub fn click(&mut self, selector: &str) {
        self.click_times(selector, 1);
    }

    /// The same so often, in the same place, with the answers of the page in between.
    pub fn click_times(&mut self, selector: &str, times: usize) {
        let element = format!("document.querySelector({})", json!(selector));
        let area = self.evaluate(&format!(
            "{element}.scrollIntoView({{ block: 'center', inline: 'center' }}), \
             {element}.getBoundingClientRect().toJSON()"
        ));
        let middle = |start: &str, size: &str| {
            area[start].as_f64().zip(area[size].as_f64()).map(|(start, size)| start + size / 2.0)
        };
        for (count, kind) in
            (1..=times).flat_map(|it| [(it, "mousePressed"), (it, "mouseReleased")])
        {
            if count > 1 {
                self.shows("");
            }
            let event = json!({ "type": kind, "x": middle("x", "width"), "y": middle("y", "height"), "button": "left", "clickCount": count });
            self.call("Input.dispatchMouseEvent", event);
        }
    }

    pub fn open(&mut self, url: &str) {
        self.load("Page.navigate", json!({ "url": url }));
    }

    pub fn resize(&mut self, width: usize, height: usize) {
        let size = json!({ "width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 600 });
        self.call("Emulation.setDeviceMetricsOverride", size);
    }

    pub fn press(&mut self, key: &str) {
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
