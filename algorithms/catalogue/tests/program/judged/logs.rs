//! The logs of an asynchronous producer and broker, and of small models.

use super::Files;
use heardof_sim::Chance;
use heardof_test_support::by_tier;
use serde_json::{Value, json};

const KAFKA: &str = include_str!("../../../../../examples/kafka/kafka.rs");
const ELECTION: &str = include_str!("../../../../../examples/raft-election/election.rs");
const JUDGE: &str = "judge m.rs p0 p1";

/// A process of `kafka.rs`, written without the model.
#[derive(Default)]
struct Node {
    epoch: u64,
    is_open: bool,
    outcomes: Vec<bool>,
}

impl Node {
    fn call(&self) -> Value {
        match self.outcomes.last().filter(|_| self.is_open) {
            Some(commit) => json!({ "End": { "epoch": self.epoch, "commit": commit } }),
            None => json!({ "Produce": { "epoch": self.epoch, "sequence": self.outcomes.len() } }),
        }
    }

    fn producer(&mut self, reply: &Value, coin: bool) -> Value {
        if reply[0] == self.call() {
            self.epoch = reply[1].as_u64().expect("an epoch");
            self.is_open = !self.is_open;
            self.outcomes.extend(self.is_open.then_some(coin));
        }
        self.call()
    }

    fn broker(&mut self, call: &Value, checks_epoch: bool) -> Value {
        if let Some(produce) = call.get("Produce") {
            self.is_open |=
                produce["epoch"] == self.epoch && produce["sequence"] == self.outcomes.len();
        } else if self.is_open && (call["End"]["epoch"] == self.epoch || !checks_epoch) {
            self.outcomes.push(call["End"]["commit"] == true);
            self.is_open = false;
            self.epoch += 1;
        }
        json!([call, self.epoch])
    }
}

/// The two logs of a run over a network that loses, repeats and reorders. They omit the coins.
fn logs(seed: u64, checks_epoch: bool) -> [String; 2] {
    let mut chance = Chance::of(seed, 0);
    let mut nodes = [Node::default(), Node::default()];
    let mut logs = [0, 1].map(|id| format!("{}\n", json!({ "op": "init", "id": id, "n": 2 })));
    let mut network: Vec<(usize, Value)> = vec![];

    for _ in 0..600 {
        let recent = &network[network.len().saturating_sub(8)..];
        let delivery =
            (!recent.is_empty() && chance.permille(850)).then(|| chance.of_these(recent));
        let (id, mut record, sent) = match delivery.cloned() {
            None => (0, json!({ "op": "send" }), nodes[0].call()),
            Some((id, message)) => {
                let sent = match id {
                    0 => nodes[0].producer(&message, chance.permille(500)),
                    _ => nodes[1].broker(&message, checks_epoch),
                };
                let state = json!({ "epoch": nodes[id].epoch, "open": nodes[id].is_open });
                let mailbox = json!({ (1 - id).to_string(): message });
                (id, json!({ "op": "update", "mailbox": mailbox, "state": state }), sent)
            }
        };

        record["messages"] = json!({ (1 - id).to_string(): sent });
        logs[id] += &format!("{record}\n");
        network.push((1 - id, sent));
    }
    logs
}

fn with_logs(test: &str, model: &str, [first, second]: [&str; 2]) -> Files {
    let files = Files::new(test);
    files.with("m.rs", model).with("p0", first).with("p1", second);
    files
}

#[test]
#[ignore = "slow"]
fn right_runs_pass_and_the_scenario_of_a_wrong_one_fails_at_the_same_field() {
    for seed in 0..by_tier(4, 200) {
        let [first, second] = logs(seed, true);
        let words = ["never compared: outcomes, handled", "ends_as_wished", "explains all"];
        with_logs("right", KAFKA, [&first, &second]).expect(JUDGE, 0, &words);
    }

    let [first, second] = logs(1, false);
    let files = with_logs("wrong", KAFKA, [&first, &second]);
    files.expect(JUDGE, 1, &["p1 reports another `epoch`", "NOT EXPLAINED at p1:"]);
    files.expect("replay node-failure.scenario m.rs", 1, &["`expect p1.epoch = "]);
}

#[test]
#[ignore = "slow"]
fn logs_pass_as_crashes_and_other_loggers_leave_them() {
    let [first, second] = logs(0, true);
    let noisy = first.replace('\n', "\r\n\r\n{\"level\":\"info\"}\r\nready\r\n12:00 {\"node\":1} ");
    with_logs("noisy", KAFKA, [&noisy, &second]).expect(JUDGE, 0, &["skipped: "]);

    let middle = second[..second.len() / 2].rfind("\"state\"").expect("it has updates");
    let words = ["not read: 1 record cut off", "sent after the end of the sender's log"];
    let files = with_logs("cut", KAFKA, [&first, &second[..middle]]);
    files.expect(JUDGE, 3, &["--allow unread,assumed"]);
    files.expect(&format!("{JUDGE} --allow unread,assumed"), 0, &words);

    with_logs("absent", KAFKA, [&first, ""]).expect(JUDGE, 3, &["1 log missing"]);

    let traced = |line| format!("{}\n", json!({ "level": "INFO", "fields": { "message": line } }));
    let traced = String::from_iter(second.lines().map(traced));
    with_logs("traced", KAFKA, [&first, &traced]).expect(JUDGE, 0, &["explains all"]);

    let garbled = format!("{second}{}\n", json!({ "oq": "update", "state": { "epoch": 0 } }));
    with_logs("garbled", KAFKA, [&first, &garbled]).expect(JUDGE, 3, &["a damaged record"]);

    let damaged = format!("{}\n{}", &second[..middle], second.lines().last().expect("a line"));
    with_logs("damaged", KAFKA, [&first, &damaged]).expect(JUDGE, 2, &["malformed"]);
}

#[test]
#[ignore = "slow"]
fn a_message_must_be_sent_by_the_model_and_by_its_sender() {
    let [first, second] = logs(0, true);
    let call = r#"{"Produce":{"epoch":0,"sequence":0}}"#;
    let other = r#"{"Produce":{"epoch":0,"sequence":7}}"#;

    let sends = first.replacen(call, other, 1);
    with_logs("sends", KAFKA, [&sends, &second]).expect(JUDGE, 1, &["p0:2: p0 sends p1", call]);
    let receives = second.replacen(call, other, 1);
    let words = ["p1:2: p1 receives a message that p0 has not sent"];
    with_logs("receives", KAFKA, [&first, &receives]).expect(JUDGE, 1, &words);
}

#[test]
#[ignore = "slow"]
fn the_properties_and_the_kind_of_the_model_count() {
    let [first, second] = logs(0, true);
    for (from, to, code, words) in [
        ("starts_with(&s[BROKER].outcomes)", "len() < 3", 1, "violates `ends_as_wished`"),
        ("const LATE_MESSAGES: bool = true;", "", 2, "declare `LATE_MESSAGES`"),
        ("n == 2", "n == 3", 2, "`two` excludes"),
        ("p.handled = None;", "p.handled = None; p.outcomes.push(ctx.coin());", 3, "4096 states"),
    ] {
        let model = KAFKA.replace(from, to);
        with_logs("model", &model, [&first, &second]).expect(JUDGE, code, &[words]);
    }
}

#[test]
#[ignore = "slow"]
fn a_restart_keeps_what_the_model_keeps() {
    let log = |term: u64| {
        format!(
            r#"{{"op":"init","id":0,"n":2,"input":"Empty"}}
               {{"op":"update","request":"Election","state":{{"term":1}}}}
               {{"op":"send","mess{{"op":"restart","state":{{"term":{term},"role":"Follower"}}}}"#
        )
    };
    let other = r#"{"op":"init","id":1,"n":2,"input":"Empty"}"#;

    let kept = with_logs("kept", ELECTION, [&log(1), other]);
    kept.expect(&format!("{JUDGE} --allow unread"), 0, &["1 record cut off"]);
    let files = with_logs("lost", ELECTION, [&log(0), other]);
    files.expect(JUDGE, 1, &["p0:3: p0 reports another `term`"]);
    files.expect("replay election-failure.scenario m.rs", 1, &["`expect p0.term = 0`"]);

    let misspelt = log(1).replace("request", "reqest");
    with_logs("misspelt", ELECTION, [&misspelt, other]).expect(JUDGE, 2, &["p0:2: \"reqest\""]);
}

#[test]
#[ignore = "slow"]
fn an_equal_value_in_another_round_is_another_message() {
    let body = json!({ "RequestVote": { "last_term": 0, "last_index": 0 } });
    let request = json!({ "1": { "term": 1, "body": body } });
    let log = |rounds: [&str; 2]| {
        let sends =
            rounds.map(|round| json!({ "op": "send", "round": round, "messages": request }));
        let init =
            r#"{"op":"init","id":0,"n":2,"input":"Empty"}{"op":"update","request":"Election"}"#;
        format!("{init}\n{}\n{}\n", sends[0], sends[1])
    };
    let other = r#"{"op":"init","id":1,"n":2,"input":"Empty"}"#;

    with_logs("repeated", ELECTION, [&log(["Ask", "Ask"]), other]).expect(JUDGE, 0, &[]);
    with_logs("round", ELECTION, [&log(["Ask", "Answer"]), other]).expect(JUDGE, 1, &["p0:3"]);
}
