//! Histories of clients, in each notation.

use super::Files;
use heardof_sim::Chance;
use serde_json::{Value, json};

const LOCK: &str = include_str!("../../../../../testdata/objects/lock.rs");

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
        ("0 invoke write 1; 0 invoke read; 0 ok 1", 0),
        ("1 invoke read; 1 ok 1; 0 invoke write 1", 1),
        ("0 invoke cas [null,1]; 0 ok; 0 invoke cas [null,2]; 0 ok false", 0),
        ("0 invoke cas [null,1]; 0 ok false", 1),
        ("0 invoke write 1; 0 ok; 0 invoke read; 0 ok \"1\"", 1),
        ("0 invoke write 1; 0 info", 3),
        ("0 invoke write 1; 0 ok; 0 invoke read; 0 ok", 0),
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
    files.with("h", calls("2; 1 ok")).expect("judge lock.rs h", 0, &["never compared: 1 answer"]);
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
