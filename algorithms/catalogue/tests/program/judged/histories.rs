//! Histories of clients, in each notation.

use super::Files;
use heardof_sim::Chance;
use heardof_test_support::by_tier;
use serde_json::{Value, json};

const LOCK: &str = include_str!("../../../../../testdata/objects/lock.rs");

const QUEUE: &str = "use heardof::objects::*;
use heardof::prelude::*;
use heardof_algorithms::Replicated;

#[derive(Data, Copy)]
pub enum Op { Offer(u64), Poll }

#[derive(Data, Default)]
pub struct Queue { items: Vec<u64> }

#[pure]
impl Sequential<Op, Option<u64>> for Queue {
    fn apply(&mut self, operation: &Op) -> Option<u64> {
        match *operation {
            Op::Offer(item) => self.items.push(item),
            Op::Poll if !self.items.is_empty() => return Some(self.items.remove(0)),
            Op::Poll => {}
        }
        None
    }
}

heardof::cli!(Replicated<Queue, Op, Option<u64>>);
";

/// `0 invoke write 1; 0 ok` as JSON lines. An `invoke` has `f`, and then each may have a value.
fn history(records: &str) -> String {
    let line = |record: &str| {
        let mut words = record.split_whitespace();
        let mut line = json!({ "process": words.next(), "type": words.next() });
        if line["type"] == "invoke" {
            line["f"] = json!(words.next());
        }
        if let Some(value) = words.next() {
            line["value"] = serde_json::from_str::<Value>(value).expect("it is JSON");
        }
        format!("{line}\n")
    };
    records.split(';').map(line).collect()
}

const STALE: &str = "0 invoke write 1; 0 ok; 0 invoke write 2; 0 ok; 1 invoke read; 1 ok 1";

#[test]
fn each_kind_of_end_has_its_meaning() {
    let files = Files::new("ends");
    for (records, code) in [
        (STALE, 1),
        ("0 invoke write 1; 0 info; 1 invoke read; 1 ok null; 1 invoke read; 1 ok 1", 0),
        ("0 invoke write 1; 0 info; 1 invoke read; 1 ok 1; 1 invoke read; 1 ok null", 1),
        ("0 invoke write 1; 0 fail; 1 invoke read; 1 ok 1", 1),
        ("0 invoke write 1; 0 invoke read; 0 ok 1", 3),
        ("0 invoke write 1; 1 invoke read; 1 ok 1", 0),
        ("0 invoke write 1; 0 ok 7", 3),
        ("0 invoke write [7,1]; 0 ok; 0 invoke read [8,null]; 0 ok [8,null]", 2),
        ("1 invoke read; 1 ok 1; 0 invoke write 1", 1),
        ("0 invoke cas [null,1]; 0 ok; 0 invoke cas [null,2]; 0 ok false", 0),
        ("0 invoke cas [null,1]; 0 ok false", 1),
        ("0 invoke write 1; 0 ok; 0 invoke read; 0 ok \"1\"", 1),
        ("0 invoke write 1; 0 info", 3),
        ("0 invoke write 1; 0 ok; 0 invoke read; 0 ok", 3),
        ("0 invoke write 1; 0 ok; 0 invoke read; 0 ok 1.0", 0),
        ("0 invoke write 1; 0 info; 0 invoke cas [null,2]; 0 ok false", 0),
        ("0 invoke write 100000000000000000001", 2),
        ("0 invoke write", 2),
        ("0 invoke cas [null,1]; 0 ok 0", 2),
        ("0 ok 1", 2),
        ("0 invoke push 1", 2),
    ] {
        files.with("h", history(records)).expect("judge register h", code, &[]);
    }

    let elsewhere = history("0 invoke cas [null,1]; 0 ok false").replace("value\":f", "result\":f");
    files.with("h", elsewhere).expect("judge register h", 3, &["never compared: 1 answer"]);
}

#[test]
fn notations_and_ways_of_saving_give_one_verdict() {
    let edn = "[{:process 0, :type :invoke, :f :write, :value 1}\n\
               {:process 0, :type :ok, :f :write, :value 1}\n\
               {:process 0, :type :invoke, :f :write, :value 2}\n\
               {:process 0, :type :ok, :f :write, :value 2}\n\
               {:process 1, :type :invoke, :f :read, :value nil}\n\
               {:process 1, :type :ok, :f :read, :value 1}\n\
               {:process :nemesis, :type :info, :f :start}]\n";
    let columns = "INFO - 0\t:invoke\t:write\t1\nINFO - 0\t:ok\t:write\t1\n\
                   INFO - 0 :invoke :write 2\nINFO - 0 :ok :write 2\n\
                   INFO - 1 :invoke :read nil\nINFO - 1 :ok :read 1\nINFO - done\n";
    let windows = format!("\u{feff}{}\r\n", history(STALE).replace('\n', "\r\n"));
    let cut_off = history(STALE).replace('{', "12:00 {") + "{\"process\":1,\"type\":\"inv";

    let files = Files::new("notations");
    for text in [edn, columns, &windows, &cut_off] {
        files.with("h", text).expect("judge register h", 1, &["has 3 calls", "answer at h:6"]);
    }

    let wide = Vec::from_iter(history(STALE).encode_utf16().flat_map(u16::to_le_bytes));
    let marked = [&[0xff, 0xfe], &wide[..]].concat();
    files.with("h", marked).expect("judge register h", 1, &["has 3 calls"]);
    files.with("h", wide).expect("judge register h", 2, &["UTF-16"]);
    let broken = history(STALE).replacen('}', "", 1);
    files.with("h", broken).expect("judge register h", 2, &["h:1: the record is malformed"]);
}

#[test]
fn keys_are_judged_apart_and_files_are_merged_by_time() {
    let files = Files::new("keys");
    let pairs = "0 invoke write [1,5]; 0 ok [1,5]; 0 invoke read [2,null]; 0 ok [2,null]";
    files.with("h", history(pairs)).expect("judge register h --pairs", 0, &["2 keys"]);

    let timed = |records: &str, start: u64| {
        let lines = Vec::from_iter(history(records).lines().map(String::from));
        let line = |(line, time): (&String, u64)| line.replace('{', &format!("{{\"time\":{time},"));
        Vec::from_iter(lines.iter().zip(start..).map(line)).join("\n")
    };
    files.with("a", timed("0 invoke put 1; 0 ok", 10));
    files.with("b", timed("0 invoke get; 0 ok null", 1)).expect("judge map a b", 0, &[]);
    files.with("b", timed("0 invoke get; 0 ok null", 20)).expect("judge map a b", 1, &["b:2"]);
    files.expect("judge map a h", 2, &["common clock"]);
    files.with("b", "").expect("judge map a b", 3, &["1 file without a record", "--allow unread"]);

    let read_first = timed("1 invoke get; 1 ok 1", 20) + "\n" + &files.read("a");
    files.with("b", read_first).expect("judge map b", 2, &["b:3", "--order time"]);
    files.expect("judge map b --order time", 0, &[]);
    files.expect("judge map b --order lines", 1, &[]);

    let tie = |time| files.read("a") + "\n" + &timed("0 invoke get; 0 ok null", time);
    files.with("b", tie(11)).expect("judge map b --order time", 1, &["b:4"]);
    files.with("b", tie(10)).expect("judge map b", 2, &["b:3", "no earlier time"]);

    let keyed = |first: &str, second: &str| {
        let with =
            |records, key| history(records).replace("\"f\"", &format!("\"key\":{key},\"f\""));
        with("0 invoke put 1; 0 ok", first) + &with("0 invoke get; 0 ok null", second)
    };
    files.with("h", keyed(r#"{"a":1,"b":2}"#, r#"{"b":2.0,"a":1}"#)).expect("judge map h", 1, &[]);
    files.with("h", keyed("1", "\"1\"")).expect("judge map h", 3, &["--allow assumed"]);
    files.with("h", keyed("1", "null")).expect("judge map h", 3, &["--allow assumed"]);
}

#[test]
fn each_object_has_its_operations_and_its_initial_value() {
    let files = Files::new("objects");
    for (object, records, code) in [
        ("register --initial 5", "0 invoke read; 0 ok 5", 0),
        ("map --initial \"a\"", "0 invoke append \"b\"; 0 ok; 0 invoke get; 0 ok \"ab\"", 0),
        ("queue --initial [1]", "0 invoke offer 2; 0 ok 2; 0 invoke poll; 0 ok 1", 0),
        ("queue --initial [1]", "0 invoke enqueue 2; 0 ok; 0 invoke dequeue; 0 ok 2", 1),
        ("queue --initial 1", "0 invoke poll; 0 ok 1", 2),
        ("set --initial [2]", "0 invoke add 1; 0 ok true; 0 invoke read; 0 ok [2,1]", 0),
        ("set", "0 invoke add 1; 0 ok; 0 invoke add 1; 0 ok true", 1),
        ("set", "0 invoke add 1; 0 ok; 0 invoke remove 1; 0 ok; 0 invoke contains 1; 0 ok true", 1),
        ("counter --initial -1", "0 invoke add 3; 0 ok 3; 0 invoke read; 0 ok 2", 0),
        ("counter", "0 invoke add 3; 0 ok; 0 invoke read; 0 ok 0", 1),
        ("lock --initial true", "0 invoke acquire; 0 ok false; 0 invoke release; 0 ok", 0),
        ("lock", "0 invoke acquire; 0 ok; 1 invoke acquire; 1 ok", 1),
    ] {
        files.with("h", history(records)).expect(&format!("judge {object} h"), code, &[]);
    }
}

/// The records of [`STALE`], as other programs write them.
fn formats() -> Vec<String> {
    let records = Vec::from_iter(history(STALE).lines().map(String::from));
    let each = |line: &dyn Fn(&String) -> String| String::from_iter(records.iter().map(line));
    let array = format!("[{}]", records.join(","));
    let edn = |record: &String| {
        let record: Value = serde_json::from_str(record).expect("it is JSON");
        let members = record.as_object().expect("an object").iter().map(|(key, value)| {
            format!(":{key}  {}", value.as_str().map_or(value.to_string(), |it| format!(":{it}")))
        });
        let error = r##":error [1N 1.5M ##Inf "\u00e9\f}" \} #"\d" {"type" "ok"}]"##;
        format!("#jepsen.history.Op{{{},\n {error}}}\n", Vec::from_iter(members).join("\n "))
    };
    let discarded =
        "; {:process 5, :type :ok}\n#_{:process 5, :type :invoke, :f :write, :value 1}\n";

    vec![
        history(STALE),
        each(&|record| {
            format!("{}\n", json!({ "level": "INFO", "fields": { "message": record } }))
        }),
        each(&|record| format!("[12:00] app{{id=1}}: record={} thread=2\n", json!(record))),
        each(&|record| format!("\u{1b}[32mINFO\u{1b}[0m {record} thread=2\nconnected\n")),
        format!("{:#}", serde_json::from_str::<Value>(&array).expect("it is JSON")),
        format!("{discarded}({})", each(&edn)),
        array,
    ]
}

#[test]
fn records_are_found_in_arrays_over_several_lines_and_inside_loggers() {
    let files = Files::new("formats");
    for text in formats() {
        files.with("h", &text).expect("judge register h", 1, &["has 3 calls"]);
    }

    let (code, output) = crate::files::run(&files.0, "judge register -", &history(STALE));
    assert!(code == Some(1) && output.contains("stdin:6"), "{output}");

    let log = "{:gen ({:type :invoke, :f :read}\nINFO 0\t:invoke\t:write\t1\nINFO 0\t:ok\t:write\t1\n \
               :last-op {:process 0, :type :ok, :f :write}\n";
    files.with("h", log).expect("judge register h", 0, &["1 answered"]);
}

#[test]
fn a_call_that_is_lost_as_a_whole_leaves_a_gap() {
    let files = Files::new("lost");
    let (kept, lost) = (history("0 invoke write 1; 0 ok"), history("1 invoke read; 1 ok 2"));
    let rows = "INFO 0\t:invoke\t:write\t1\nINFO 0\t:ok\t:write\t1\n";
    for (text, cause) in [
        (format!("{kept}{}", "\0".repeat(900)), "zero bytes"),
        (format!("{kept}; note\0\0\0\n{kept}"), "zero bytes"),
        (format!("{rows}\0\0\0"), "zero bytes"),
        (format!("{kept}{}", lost.replace('"', "'")), "damaged record"),
        (format!("{kept}{}", lost.to_uppercase()), "damaged record"),
    ] {
        files.with("h", text).expect("judge register h", 3, &[cause]);
    }
}

/// Without its last record, the history is right. So each damage there has to be noticed.
#[test]
#[ignore = "slow"]
fn a_damaged_history_does_not_pass() {
    let files = Files::new("damaged");
    let mut chance = Chance::of(1, 0);
    for text in formats() {
        let places = Vec::from_iter(text.rfind("read").expect("it has a read")..text.len());
        for _ in 0..by_tier(15, 1000) {
            let mut bytes = text.clone().into_bytes();
            bytes[*chance.of_these(&places)] = *chance.of_these(b"x\"{}[ \n\xff");
            let (code, output) =
                crate::files::run(&files.with("h", &bytes).0, "judge register h", "");
            assert!(matches!(code, Some(1..=3)), "{}\n{output}", String::from_utf8_lossy(&bytes));
        }
    }
}

#[test]
#[ignore = "slow"]
fn an_update_of_a_model_may_repeat_its_argument() {
    let files = Files::new("echo");
    files.with("queue.rs", QUEUE);
    for (records, code) in [
        ("0 invoke offer 1; 0 ok 1; 0 invoke offer 2; 0 ok; 0 invoke poll; 0 ok 1", 0),
        ("0 invoke offer 1; 0 ok 2; 0 invoke poll; 0 ok 1", 1),
        ("0 invoke offer 1; 0 ok 1; 0 invoke poll; 0 ok null", 1),
        ("0 invoke offer 1; 0 ok; 0 invoke poll; 0 ok", 3),
    ] {
        files.with("h", history(records)).expect("judge queue.rs h", code, &[]);
    }
}

#[test]
fn appends_that_nobody_has_seen_cost_nothing() {
    let lost = String::from_iter((0..40).map(|k| format!("0 invoke append \"<{k}>\"; 0 info; ")));
    let files = Files::new("appends");
    for (last, code) in [("<7><3><9>", 0), ("<3><7>", 1)] {
        let reads = format!("1 invoke get; 1 ok \"<7>\"; 1 invoke get; 1 ok \"{last}\"");
        files.with("h", history(&(lost.clone() + &reads))).expect("judge map h", code, &[]);
    }
}

#[test]
fn a_page_shows_texts_as_text() {
    let files = Files::new("page");
    files.with("h", history("0 invoke read; 0 ok \"<script>\""));
    files.expect("judge register h --html h.html", 1, &[]);

    let page = files.read("h.html");
    assert!(page.contains("&lt;script") && !page.contains("<script"), "{page}");
}

#[test]
#[ignore = "slow"]
fn the_object_of_a_model_judges_its_calls() {
    let files = Files::new("model");
    files.with("lock.rs", LOCK);
    let calls =
        |last: &str| history(&format!("0 invoke acquire 1; 0 ok 1; 1 invoke acquire {last}"));

    files.with("h", calls("2; 1 ok null")).expect("judge lock.rs h", 0, &["2 acquire"]);
    files.with("h", calls("2; 1 ok 2")).expect("judge lock.rs h", 1, &["h:4"]);
    files.with("h", calls("2; 1 ok")).expect("judge lock.rs h", 3, &["never compared: 1 answer"]);
    files.expect("judge lock.rs h --allow uncompared", 0, &["never compared: 1 answer"]);
    files.with("h", calls("300")).expect("judge lock.rs h", 2, &["h:3", "u8"]);
    files.expect("judge raft h", 2, &["Linearizable"]);
}

#[test]
#[ignore = "slow"]
fn a_stale_read_in_a_long_history_is_shrunk_to_three_calls() {
    let mut chance = Chance::of(1, 0);
    let mut records = vec![];
    let mut current = 0;
    for value in 1..10_000 {
        let end = if chance.permille(5) { "info" } else { "ok" };
        records.push(format!("0 invoke write {value}; 1 invoke read; 1 ok {current}; 0 {end}"));
        current = if end == "ok" { value } else { current };
    }
    let right = format!("0 invoke write 0; 0 ok; {}", records.join(";"));

    let files = Files::new("long");
    files.with("h", history(&right)).expect("judge register h", 0, &[]);
    files.with("h", history(&format!("{right}; 1 invoke read; 1 ok 0")));
    files.expect("judge register h", 1, &["a smallest part that cannot be ordered has 3 calls"]);
}
