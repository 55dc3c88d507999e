//! What one process of a local cluster has said in all its lives: the lines of `run --json`, and
//! its errors.

use serde_json::Value;
use std::collections::BTreeMap;

/// What became of one process, in all its lives.
#[derive(Default)]
pub(crate) struct Process {
    /// What it said last: output fields and values.
    pub outputs: Vec<(String, String)>,
    /// What it had said before it was killed, and came back.
    pub before: Vec<(String, String)>,
    /// Another process told it.
    pub told: bool,
    /// Killed for good.
    pub killed: bool,
    /// How it ended.
    pub code: Option<i32>,
    /// Its last line.
    pub end: Option<Value>,
    /// What it wrote where errors go.
    pub errors: Vec<String>,
    /// The round that brought its output.
    pub decided_in: Option<u64>,
    /// How often it was killed and started again.
    pub restarts: u64,
    /// It has been in its rounds, in this life or before.
    entered: bool,
    /// It has been in its rounds in this life.
    pub is_running: bool,
    /// The cluster has killed it because the run was over.
    pub was_cut_off: bool,
    /// Of a long-lived process: its outputs as it has reported them in this life.
    pub reported: BTreeMap<String, Value>,
    /// It has seen the network violate an assumed predicate.
    has_seen_violation: bool,
    /// How many requests it has read.
    pub requests_read: u64,
    /// It has refused a generated request.
    pub has_rejected: bool,
    /// How many rounds it had completed at its last report of an output or of a request. A crash
    /// must not undo them.
    acknowledged: u64,
    /// A restart has undone acknowledged rounds: how many there were, and how many it recovered.
    pub lost: Option<(u64, u64)>,
}

/// What the cluster has to do after a line of a process.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Reaction {
    None,
    /// The process has no request.
    SendRequest,
}

impl Process {
    /// Whether it has something to forget, and something to decide.
    pub(crate) fn is_undecided(&self) -> bool {
        self.entered && self.outputs.is_empty() && self.before.is_empty()
    }

    /// How it has failed, if it has.
    pub(crate) fn failure(&self) -> Option<String> {
        let why = self.errors.last().map_or(String::new(), |error| format!(": {error}"));
        match self.code {
            Some(0) => None,
            // The replay judges the predicates, and knows all heard-of sets.
            Some(1) if self.has_seen_violation && self.errors.is_empty() => None,
            Some(code) => Some(format!("ended with exit code {code}{why}")),
            None => {
                (!self.killed && !self.was_cut_off).then(|| format!("was ended by a signal{why}"))
            }
        }
    }

    /// How many of its rounds ended while `ready` returned `Block`.
    pub(crate) fn left_below_ready(&self) -> u64 {
        self.end.as_ref().and_then(|end| end["counters"]["left_below_ready"].as_u64()).unwrap_or(0)
    }

    /// What it had said before a crash, and what it says now of the same: two things, where there
    /// must be one.
    pub(crate) fn contradiction(&self) -> Option<(String, String)> {
        let differs = |(field, value): &&(String, String)| {
            self.before.iter().any(|(f, v)| f == field && v != value)
        };
        let (field, now) = self.outputs.iter().chain(&self.before).find(differs)?;
        let (_, before) = self.before.iter().find(|(f, v)| f == field && v != now)?;
        Some((format!("{field} = {before}"), format!("{field} = {now}")))
    }

    /// It was killed, and will come back.
    pub(crate) fn crash(&mut self) {
        let mut before = std::mem::take(&mut self.before);
        before.append(&mut self.outputs);
        let Process { restarts, entered, requests_read, has_rejected, acknowledged, lost, .. } =
            *self;
        *self = Process {
            before,
            restarts: restarts + 1,
            entered,
            requests_read,
            has_rejected,
            acknowledged,
            lost,
            ..Process::default()
        };
    }

    /// A line that `run --json` prints for a long-lived process.
    pub(crate) fn hear_long_lived(&mut self, line: &str) -> Reaction {
        let mut event = serde_json::from_str::<Value>(line).unwrap_or_default();
        let (field, round) =
            (event["field"].as_str().unwrap_or_default().to_string(), event["round"].as_u64());
        let (value, completed) = (
            event.get_mut("value").map(Value::take).unwrap_or_default(),
            round.map_or(0, |round| round + 1),
        );
        match event["event"].as_str() {
            Some("entered") => {
                self.is_running = true;
                self.lost = self.lost.or(round
                    .filter(|round| *round < self.acknowledged)
                    .map(|round| (self.acknowledged, round)));
                return Reaction::SendRequest;
            }
            Some("read") => {
                self.requests_read += 1;
                self.acknowledged = self.acknowledged.max(completed);
                return Reaction::SendRequest;
            }
            Some("output") => {
                self.acknowledged = self.acknowledged.max(completed);
                match (self.reported.entry(field).or_default(), event["index"].is_u64()) {
                    (Value::Array(elements), true) => elements.push(value),
                    (known, true) => *known = Value::Array(vec![value]),
                    (known, false) => *known = value,
                }
            }
            Some("cleared") => drop(self.reported.insert(field, Value::Array(vec![]))),
            // `Clients` takes these.
            Some("answer" | "unknown") => {}
            Some("rejected") => self.has_rejected = true,
            // Kills and losses cause these.
            Some("unresponsive" | "responsive" | "no_majority" | "majority_restored") => {}
            Some("conflict" | "suspended" | "resumed" | "other_cluster" | "lost_state") => {
                self.errors.push(event["why"].as_str().unwrap_or_default().to_string());
            }
            _ => self.hear(line),
        }
        Reaction::None
    }

    /// A line that `run --json` prints.
    pub(crate) fn hear(&mut self, line: &str) {
        let Ok(event) = serde_json::from_str::<Value>(line) else {
            self.errors.push(format!("not JSON: {line}"));
            return;
        };
        match event["event"].as_str() {
            Some("entered") => self.entered = true,
            Some("output") => {
                self.set(&event);
                self.decided_in = event["round"].as_u64();
            }
            Some("forwarded") => {
                self.told = true;
                event["outputs"]
                    .as_array()
                    .into_iter()
                    .flatten()
                    .for_each(|output| self.set(output));
            }
            Some("remembered") => event["outputs"]
                .as_array()
                .into_iter()
                .flatten()
                .for_each(|output| self.set(output)),
            Some("refused") => {
                self.errors.push(event["why"].as_str().unwrap_or_default().to_string())
            }
            Some("broken") => self.has_seen_violation = true,
            Some("recovered" | "disk_full" | "disk_has_room") => {}
            Some("end") => self.end = Some(event),
            _ => self.errors.push(format!("unknown event: {line}")),
        }
    }

    fn set(&mut self, output: &Value) {
        let text = |key: &str| output[key].as_str().unwrap_or_default().to_string();
        let field = text("field");
        self.outputs.retain(|(f, _)| *f != field);
        self.outputs.push((field, text("value")));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ENTERED: &str = r#"{"event":"entered","round":0}"#;

    fn decided(value: &str) -> String {
        format!(r#"{{"event":"output","field":"decision","round":3,"value":"{value}"}}"#)
    }

    fn after(lines: &[&str]) -> Process {
        let mut process = Process::default();
        lines
            .iter()
            .for_each(|line| if *line == "crash" { process.crash() } else { process.hear(line) });
        process
    }

    #[test]
    fn a_kill_counts_while_there_is_something_to_forget_and_something_to_decide() {
        let seven = decided("Some(7)");
        let cases: [(&[&str], bool); 6] = [
            (&[], false),
            (&[ENTERED], true),
            (&[ENTERED, "crash"], true),
            (&[ENTERED, &seven], false),
            (&[ENTERED, &seven, "crash"], false),
            (
                &[
                    ENTERED,
                    "crash",
                    r#"{"event":"forwarded","from":1,"outputs":[{"field":"decision","value":"Some(7)"}]}"#,
                ],
                false,
            ),
        ];
        for (lines, undecided) in cases {
            assert_eq!(after(lines).is_undecided(), undecided, "{lines:?}");
        }
    }

    #[test]
    fn whoever_says_something_else_after_a_crash_is_caught() {
        let (seven, eight) = (decided("Some(7)"), decided("Some(8)"));
        assert_eq!(after(&[&seven, "crash", &seven]).contradiction(), None);
        let [before, now] = ["decision = Some(7)", "decision = Some(8)"].map(String::from);
        assert_eq!(after(&[&seven, "crash", &eight]).contradiction(), Some((before, now)));
        assert!(after(&[&seven, "crash", &eight, "crash"]).contradiction().is_some());
    }

    #[test]
    fn whoever_refuses_is_named_with_exit_code_and_reason() {
        let mut process = after(&[ENTERED, "crash"]);
        (process.code, process.errors) =
            (Some(2), vec!["error: p0.log: damaged at byte 27".into()]);
        assert_eq!(
            process.failure().as_deref(),
            Some("ended with exit code 2: error: p0.log: damaged at byte 27")
        );
        (process.code, process.errors) = (Some(0), vec![]);
        assert_eq!(process.failure(), None);
        process.code = None;
        assert_eq!(process.failure().as_deref(), Some("was ended by a signal"));
    }

    #[test]
    fn a_restart_that_undoes_a_reported_round_is_caught() {
        for (resumes_in, lost) in [(0, Some((8, 0))), (7, Some((8, 7))), (8, None)] {
            let mut process = Process::default();
            process.hear_long_lived(
                r#"{"event":"output","field":"applied","index":0,"round":7,"value":1}"#,
            );
            process.crash();
            assert_eq!(
                process.hear_long_lived(&format!(r#"{{"event":"entered","round":{resumes_in}}}"#)),
                Reaction::SendRequest
            );
            assert_eq!(process.lost, lost);
        }
    }
}
