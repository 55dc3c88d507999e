//! Files on the command line: what is read, what is said of a wrong file, and what happens when one
//! changes.

use heardof_test_support::REPEATABLE;
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

const PROGRAM: &str = env!("CARGO_BIN_EXE_heardof");
const ONE_THIRD_RULE: &str = include_str!("../../../src/one_third_rule.rs");

/// An empty folder for the test of this name.
pub fn folder(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("files").join(name);
    // It is there only if the test ran before.
    let _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder).expect("the target folder is writable");
    folder
}

/// The words of a command, which then compiles no file, and with `-n` does not search. `rustc.rs`
/// and `sampling.rs` test these two.
pub fn without_rustc(line: &str) -> impl Iterator<Item = &str> {
    let compiles = line.starts_with("prove") || line.starts_with("certify");
    let searches = line.starts_with("check") && !line.contains("--seed");
    let added = [(compiles, "--no-rustc"), (searches, "--shallow")];
    line.split_whitespace().chain(added.into_iter().filter_map(|(is, flag)| is.then_some(flag)))
}

/// The exit code, and what was printed, of `heardof LINE` in this folder with this on standard
/// input.
pub fn run(folder: &Path, line: &str, input: &str) -> (Option<i32>, String) {
    let mut command = Command::new(PROGRAM);
    command.args(without_rustc(line)).envs(REPEATABLE).current_dir(folder);
    let mut child = command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the program starts");
    // Who does not read it has ended before.
    let _ = child.stdin.take().expect("piped").write_all(input.as_bytes());
    let output = child.wait_with_output().expect("it ends");
    (
        output.status.code(),
        [output.stdout, output.stderr]
            .map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
            .concat(),
    )
}

#[test]
#[ignore = "slow"]
fn a_file_stands_where_a_name_does() {
    let here = folder("names");
    let write =
        |name: &str, text: &str| fs::write(here.join(name), text).expect("the folder is writable");
    write("good.rs", ONE_THIRD_RULE);
    write(
        "half.rs",
        &ONE_THIRD_RULE
            .replace("3 * mailbox.count(|m| m == v) > 2", "2 * mailbox.count(|m| m == v) > 1"),
    );
    write(
        "two.rs",
        &format!(
            "mod a {{ {ONE_THIRD_RULE} }}\nmod b {{ {} }}",
            ONE_THIRD_RULE.replace("OneThirdRule", "Other")
        )
        .replace("//!", "//"),
    );
    write(
        "wrong.rs",
        &ONE_THIRD_RULE
            .replace("mailbox.len()", "mailbox.lenn()")
            .replace("p.x = v.clone();", "p.x = Some(v.clone());"),
    );
    write("empty.rs", "");
    write("native.rs", &ONE_THIRD_RULE.replace("#[round]", "#[round]\n#[native(\"a table\")]"));
    write("windows.rs", &format!("\u{feff}{}", ONE_THIRD_RULE.replace('\n', "\r\n")));
    #[rustfmt::skip]
    let table: [(&str, i32, &[&str]); 26] = [
        ("check good.rs -n 1..3", 0, &["one_third_rule (good.rs: read, not compiled)", "holds, checked for n = 1..3"]),
        ("check windows.rs -n 1..3", 0, &["holds, checked for n = 1..3"]),
        ("check - -n 1..2", 0, &["(standard input: read, not compiled)"]),
        ("check good.rs one_third_rule -n 2", 0, &["(good.rs: read, not compiled)", "one_third_rule\n"]),
        ("check half.rs -n 5", 1, &["PROPERTY `agreement`", "--> half.rs:", "check half.rs -n 5"]),
        ("check half.rs -n 5 --json", 1, &["\"file\": \"half.rs\"", "\"line\": "]),
        ("check two.rs -n 2", 0, &["one_third_rule (two.rs", "other (two.rs"]),
        ("check two.rs:other -n 2", 0, &["other (two.rs: read, not compiled)"]),
        ("check two.rs:third -n 2", 2, &["there is no algorithm `third` in it; it defines one_third_rule, other"]),
        ("explain good.rs", 0, &["Algorithm OneThirdRule"]),
        ("list good.rs", 0, &["one_third_rule  Consensus"]),
        ("mutants good.rs -n 1..3 --only Exchange.send", 0, &["killed"]),
        ("check wrong.rs", 2, &["did you mean `len`?", "--> wrong.rs:35:", "wrong.rs: 1 error; the file was read, not compiled"]),
        ("check wrong.rs --json", 2, &["{\"file\":\"wrong.rs\",\"line\":35,\"column\":24,"]),
        ("check native.rs", 2, &["native.rs: `send` is native (a table), and the file is read, not compiled"]),
        ("check empty.rs", 2, &["there is no algorithm in this file"]),
        ("check missing.rs", 2, &["error: missing.rs: No such file or directory"]),
        ("cluster good.rs -n 3", 0, &["one_third_rule (good.rs: read, not compiled): 3 processes over udp", "an execution of the model"]),
        ("cluster two.rs:other -n 3", 0, &["other (two.rs: read, not compiled)", "an execution of the model"]),
        ("cluster two.rs", 2, &["expected one algorithm, found several: write two.rs:one_third_rule or two.rs:other"]),
        ("cluster native.rs", 2, &["native.rs: `send` is native (a table), and the file is read, not compiled"]),
        ("cluster -", 2, &["expected a file, because each process reads it"]),
        ("simulate good.rs half.rs --seeds 100", 1, &["no run fails", "PROPERTY: instance", "reproduce: heardof simulate half.rs --seed"]),
        ("simulate - --seeds 10", 0, &["one_third_rule (standard input: read, not compiled)", "no run fails"]),
        ("simulate native.rs", 2, &["native.rs: `send` is native (a table)"]),
        ("bench good.rs --in-flight 20 --lasts 100ms", 0, &["one_third_rule (good.rs: read, not compiled): 3 processes over tcp"]),
    ];
    for (line, exit, parts) in table {
        let (code, printed) = run(&here, line, ONE_THIRD_RULE);
        assert_eq!(code, Some(exit), "{line}: {printed}");
        for part in parts {
            assert!(printed.contains(part), "{line}: expected {part:?} in\n{printed}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn certify_names_what_it_has_checked() {
    if let Err(error) = heardof_prove::solver::locate(&heardof_prove::solver::Choice::Z3) {
        return heardof_test_support::not_tested(error);
    }
    let here = folder("certify");
    let write =
        |name: &str, text: &str| fs::write(here.join(name), text).expect("the folder is writable");
    write("other.rs", &ONE_THIRD_RULE.replace("OneThirdRule", "Other"));
    write(
        "half.rs",
        &ONE_THIRD_RULE
            .replace("3 * mailbox.count(|m| m == v) > 2", "2 * mailbox.count(|m| m == v) > 1"),
    );
    for (line, exit, part) in [
        ("prove one_third_rule --certificates all", 0, "all proved"),
        ("certify all --complete", 0, "one_third_rule (built into this program)"),
        ("certify all half.rs", 1, "does not assume this formula as \"round Exchange\""),
        (
            "certify all other.rs",
            2,
            "other.rs: the folder has no certificate for it, only for one_third_rule",
        ),
        ("prove other.rs --only agreement --certificates some", 0, "that --only skipped"),
        ("certify some", 1, "unknown algorithm `other`"),
        ("certify some other.rs", 3, "0 rejected; conditions WITHOUT a certificate: "),
        ("certify some other.rs --complete", 3, "other (other.rs: read, not compiled)"),
    ] {
        let (code, printed) = run(&here, line, "");
        assert!(
            code == Some(exit) && printed.contains(part),
            "{line}: expected {exit} and {part:?}, found {code:?} and\n{printed}"
        );
    }
}

#[test]
fn a_change_is_checked_at_once() {
    let here = folder("watched");
    let file = here.join("rule.rs");
    fs::write(&file, ONE_THIRD_RULE).expect("the folder is writable");
    let mut command = Command::new(PROGRAM);
    command
        .args(["check", "rule.rs", "-n", "1..2", "--watch"])
        .current_dir(&here)
        .stdout(Stdio::piped())
        .stderr(Stdio::null());
    let mut child = command.spawn().expect("the program starts");
    let mut lines = BufReader::new(child.stdout.take().expect("piped")).lines();
    let mut until = |words: &str| lines.any(|line| line.expect("text").contains(words));
    assert!(until("holds, checked for n = 1..2"));
    fs::write(&file, ONE_THIRD_RULE.replace("p.decision = Some(v.clone());", "p.decision = None;"))
        .expect("writable");
    assert!(until("VIOLATED, checked for n = 1..2"));
    fs::write(&file, ONE_THIRD_RULE).expect("writable");
    assert!(until("holds, checked for n = 1..2"));
    child.kill().expect("it still watches");
    child.wait().expect("it has ended");
}
