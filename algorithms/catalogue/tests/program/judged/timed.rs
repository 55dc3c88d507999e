//! Histories of a `Sequential` object, whose answers carry the time of the log.

use super::Files;
use serde_json::{Value, json};

const TURNS: &str = include_str!("../../../../../testdata/objects/turns.rs");
const SEMAPHORE: &str = include_str!("../../../../../testdata/objects/semaphore.rs");

/// Records such as `0 invoke "Join"` and `0 ok 500 @0`, separated by semicolons.
fn history(records: &str) -> String {
    let line = |record: &str| {
        let words = Vec::from_iter(record.split_whitespace());
        let parsed = |word: &str| word.parse::<Value>().expect("it is JSON");
        let mut record = json!({ "process": parsed(words[0]), "type": words[1] });
        for word in &words[2..] {
            match word.strip_prefix('@') {
                Some(time) => record["log_time"] = parsed(time),
                None => record["value"] = parsed(word),
            }
        }
        format!("{record}\n")
    };
    records.split(';').map(line).collect()
}

#[test]
fn hidden_timers_and_calls_may_have_any_time_that_never_goes_back() {
    const WAITING: &str = r#"0 invoke "Join"; 0 ok 1500 @1000; 1 invoke "Join"; 1 ok 1500 @1001;"#;
    const UNKNOWN: &str = r#"0 invoke "Peek"; 0 ok null @1000; 1 invoke "Join"; 1 info;"#;
    let peek = |start: &str, answer: &str| format!(r#"{start} 2 invoke "Peek"; 2 ok {answer}"#);

    let files = Files::new("timed");
    files.with("turns.rs", TURNS);
    for (records, code) in [
        // A timer starts the next turn at any time from 1500 on, or the call does.
        (peek(WAITING, "2000 @1700"), 0),
        (peek(WAITING, "2137 @1700"), 0),
        (peek(WAITING, "2200 @1700"), 0),
        (peek(WAITING, "1999 @1700"), 1),
        (peek(WAITING, "2201 @1700"), 1),
        (peek(WAITING, "null @1700"), 1),
        (peek(WAITING, "null @2100"), 0),
        // A call without an answer takes effect at any time between two answers, or never.
        (peek(UNKNOWN, "1577 @1100"), 0),
        (peek(UNKNOWN, "null @1100"), 0),
        (peek(UNKNOWN, "1499 @1100"), 1),
        (peek(UNKNOWN, "1601 @1100"), 1),
        // The times order concurrent calls, and must agree with the order of the others.
        (r#"0 invoke "Join"; 1 invoke "Peek"; 0 ok 505 @5; 1 ok null @4"#.into(), 0),
        (r#"0 invoke "Join"; 1 invoke "Peek"; 0 ok 505 @5; 1 ok null @5"#.into(), 0),
        (r#"0 invoke "Join"; 1 invoke "Peek"; 0 ok 505 @5; 1 ok null @6"#.into(), 1),
        (peek(UNKNOWN, "null @999"), 1),
        (peek(UNKNOWN, "null"), 2),
    ] {
        files.with("h", history(&records));
        let (found, output) = crate::files::run(&files.0, "judge turns.rs h", "");
        assert_eq!(found, Some(code), "{records}: {output}");
    }
}

#[test]
fn an_object_without_advance_needs_no_times() {
    let files = Files::new("untimed");
    files.with("a.rs", SEMAPHORE);
    for (first, second, code) in [
        ("true", "false", 0),
        ("true", "true", 1),
        ("true @1", "false @1", 0),
        ("true @2", "false @1", 1),
    ] {
        let records = format!(
            r#"0 invoke {{"Acquire":[1,6]}}; 0 ok {first}; 1 invoke {{"Acquire":[2,6]}}; 1 ok {second}"#
        );
        files.with("h", history(&records)).expect("judge a.rs h", code, &[]);
    }
}
