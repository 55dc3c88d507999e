//! What the clients of a sample were answered. Its file `acknowledged` has a line
//! `CLIENT NUMBER ANSWER` for each answer, and `backup.acknowledged` has those before the backup.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

/// A client with only the number 0 is retained for one lifetime. This one paused for 33 lifetimes
/// before its next request, so 0.2.0 had forgotten the first when it wrote the samples.
const FORGOTTEN: (&str, u64) = ("slow", 0);

/// The answer to each client and number.
pub type Answered = BTreeMap<(String, u64), String>;

pub fn answered(file: &Path) -> Answered {
    let parse = |line: &str| {
        let [client, number, answer] = Vec::from_iter(line.splitn(3, ' ')).try_into().unwrap();
        ((client.into(), number.parse().unwrap()), answer.into())
    };
    fs::read_to_string(file).unwrap().lines().map(parse).collect()
}

/// Whether this client was sending requests when the members were killed.
pub fn is_load(client: &str) -> bool {
    client.starts_with("load")
}

/// Each answered request has its effect. Of the others, only the next one of the load may have it,
/// and those of the client `new`, which is this test. `retry` gives the first answers again.
pub fn assert_answers(found: &Answered, expected: &Answered, retry: impl Fn(&str, u64) -> String) {
    for (id @ (client, number), answer) in expected {
        assert_eq!(found.get(id), Some(answer), "{id:?}");
        let is_recent = !expected.contains_key(&(client.clone(), number + 3));
        if is_recent && (client.as_str(), *number) != FORGOTTEN {
            assert_eq!(&retry(client, *number), answer, "a retry of {id:?}");
        }
    }

    for id @ (client, number) in found.keys().filter(|id| !expected.contains_key(id)) {
        let is_next = expected.contains_key(&(client.clone(), number.saturating_sub(1)));
        assert!(is_next && is_load(client) || client == "new", "{id:?} was never sent");
    }
}
