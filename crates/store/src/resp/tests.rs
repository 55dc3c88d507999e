//! What connections have executed, and are told.

use super::*;
use heardof_log::Figures;

/// What a connection has executed, and was told at once.
#[derive(Default)]
struct Heard {
    /// What is said at once begins with `!`, as it would in the log.
    commands: Vec<String>,
    submitted: usize,
    said: String,
    longest: usize,
}

impl ReplicaHandle for Heard {
    fn submit(&mut self, command: &[u8]) {
        self.submitted += 1;
        self.longest = self.longest.max(command.len());
        self.commands.push(String::from_utf8_lossy(command).replace("\r\n", " "));
    }
    fn say(&mut self, bytes: &[u8]) {
        let text = String::from_utf8_lossy(bytes);
        self.commands.push(format!("!{}", text.replace("\r\n", " ")));
        self.said += &text;
    }
    fn leads(&self) -> bool {
        true
    }
    fn figures(&self) -> Figures {
        Figures { applied: 17, ..Figures::default() }
    }
    fn digest(&self) -> u64 {
        0
    }
}

fn heard(text: &str) -> (Heard, Option<usize>) {
    heard_with("", text)
}

fn heard_with(password: &str, text: &str) -> (Heard, Option<usize>) {
    let mut heard = Heard::default();
    let used =
        Resp::new(password.into()).hear(&mut Speaker::default(), text.as_bytes(), &mut heard);
    (heard, used)
}

#[test]
fn requests_are_commands() {
    let get = "*2\r\n$3\r\nGET\r\n$1\r\nk\r\n";
    for (text, commands) in [
        (get.to_string(), vec!["*2 $3 GET $1 k "]),
        ("GET k\r\n".into(), vec!["*2 $3 GET $1 k "]),
        (format!("{get}\r\n{get}"), vec!["*2 $3 GET $1 k ", "*2 $3 GET $1 k "]),
        (format!("MULTI\r\n{get}EXEC\r\n"), vec!["!+OK ", "!+QUEUED ", "NT*2 $3 GET $1 k "]),
        (
            format!("MULTI\r\n{get}DISCARD\r\nEXEC\r\n"),
            vec!["!+OK ", "!+QUEUED ", "!+OK ", "!-ERR EXEC without MULTI "],
        ),
    ] {
        let (heard, used) = heard(&text);
        assert_eq!(
            (heard.commands, used),
            (commands.iter().map(|c| c.to_string()).collect(), Some(text.len())),
            "{text:?}"
        );
    }
}

/// Says something with a connection, and answers each command by `answer`.
fn says(speaker: &mut Speaker, text: &str, answer: &str) -> (Heard, Option<usize>, String) {
    let (mut heard, mut out) = (Heard::default(), vec![]);
    let used = Resp::default().hear(speaker, text.as_bytes(), &mut heard);
    (0..heard.submitted).for_each(|_| Resp::default().answer(speaker, answer.as_bytes(), &mut out));
    (heard, used, String::from_utf8_lossy(&out).into_owned())
}

#[test]
fn long_commands_go_in_parts() {
    let word = "k".repeat(100_000);
    let sets: String = (0..5000).map(|k| format!("SET key{k} value\r\n")).collect();
    for text in
        [format!("*2\r\n$3\r\nGET\r\n$100000\r\n{word}\r\n"), format!("MULTI\r\n{sets}EXEC\r\n")]
    {
        let (mut speaker, mut heard, mut at) = (Speaker::default(), Heard::default(), 0);
        // As it comes over a network; what is not used comes again.
        let mut end = 0;
        while end < text.len() {
            end = text.len().min(end + 5000);
            at += Resp::default()
                .hear(&mut speaker, &text.as_bytes()[at..end], &mut heard)
                .expect("it goes on");
        }
        while at < text.len() {
            at += Resp::default()
                .hear(&mut speaker, &text.as_bytes()[at..], &mut heard)
                .expect("it goes on");
        }
        let parts: Vec<&String> =
            heard.commands.iter().filter(|command| command.starts_with('P')).collect();
        assert!(
            parts.len() > 2 && heard.longest <= MAX_COMMAND,
            "{} parts, {} bytes",
            parts.len(),
            heard.longest
        );
        assert!(!speaker.has_parts());
    }
}

#[test]
fn a_request_longer_than_there_can_be_is_refused() {
    let text = format!("*2\r\n$3\r\nGET\r\n${}\r\n{}", MAX_REQUEST, "k".repeat(LONGEST + 1));
    let (heard, used) = heard(&text);
    assert!(used.is_none() && heard.said.contains("a request is too long"), "{}", heard.said);
}

#[test]
fn what_is_watched_is_asked_for_and_has_to_be_the_same() {
    let mut speaker = Speaker::default();
    let (heard, _, out) = says(&mut speaker, "WATCH k\r\n", "w12345678");
    assert_eq!((&heard.commands[..], &*out), (&["w*1 $1 k ".to_string()][..], "+OK\r\n"));
    assert_eq!(
        says(&mut speaker, "MULTI\r\nPING\r\nEXEC\r\n", "").0.commands[2],
        "NTu12345678*1 $1 k *1 $4 PING "
    );
    // A transaction waits for what it depends on.
    let text = "WATCH k\r\nMULTI\r\nPING\r\nEXEC\r\n";
    let (heard, used, _) = says(&mut speaker, text, "w12345678");
    assert_eq!((heard.commands.len(), used), (3, Some(text.len() - 6)));
    assert!(speaker.waits().is_none(), "everything is answered");
    assert_eq!(says(&mut speaker, "EXEC\r\n", "").0.commands, ["NTu12345678*1 $1 k *1 $4 PING "]);
}

#[test]
fn what_is_refused_in_a_transaction_refuses_all_of_it() {
    for wrong in ["NONE", "GET", "GET a b", "CLIENT ID"] {
        let (heard, _) = heard(&format!("MULTI\r\nSET k v\r\n{wrong}\r\nEXEC\r\nPING\r\n"));
        assert!(heard.commands[2].starts_with("!-ERR "), "{wrong}: {:?}", heard.commands);
        assert_eq!(
            heard.commands[3..],
            ["!-EXECABORT Transaction discarded because of previous errors. ", "*1 $4 PING "],
            "{wrong}"
        );
    }
}

#[test]
fn who_quits_is_answered_first() {
    let mut speaker = Speaker::default();
    let (heard, used, _) = says(&mut speaker, "GET k\r\nQUIT\r\nGET k\r\n", "$-1\r\n");
    assert_eq!((heard.commands.len(), used), (1, Some(7)));
    let (heard, used, _) = says(&mut speaker, "QUIT\r\nGET k\r\n", "");
    assert_eq!((heard.submitted, &*heard.said, used), (0, "+OK\r\n", None));
}

#[test]
fn what_has_no_effect_is_refused() {
    for (text, expected) in [
        ("CLIENT TRACKING ON", "!-ERR CLIENT TRACKING"),
        ("CLIENT TRACKING OFF", "!+OK"),
        ("CLIENT KILL ID 7", "!-ERR unknown subcommand"),
        ("CLIENT NONE", "!-ERR unknown subcommand"),
        ("CLIENT SETNAME me", "!+OK"),
        ("CLIENT ID", "!:1"),
        ("CLIENT UNBLOCK 7", "!:0"),
        (
            "AUTH sesame",
            "!-ERR AUTH <password> called without any password configured for the default user.",
        ),
        ("AUTH default sesame", "!+OK"),
        ("AUTH somebody sesame", "!-WRONGPASS"),
        ("HELLO 3 AUTH default sesame", "!%7"),
        ("GET", "!-ERR wrong number of arguments for 'get' command"),
    ] {
        let (heard, _) = heard(&format!("{text}\r\n"));
        assert!(heard.commands[0].starts_with(expected), "{text}: {:?}", heard.commands);
    }
    assert!(heard("INFO\r\n").0.commands[0].contains("role:master"), "every replica takes writes");
}

#[test]
fn a_client_waits_until_there_is_something() {
    let mut speaker = Speaker::default();
    let text = "*4\r\n$5\r\nBLPOP\r\n$1\r\na\r\n$1\r\nb\r\n$3\r\n2.5\r\n";
    let (heard, used, out) = says(&mut speaker, &format!("{text}GET k\r\n"), "B");
    assert_eq!((heard.commands.len(), used, &*out), (1, Some(text.len()), ""));
    let wait = speaker.waits().expect("it waits");
    assert_eq!(
        (&wait.names[..], wait.time),
        (&[&b"a"[..], b"b"][..], Some(std::time::Duration::from_millis(2500)))
    );
    // Another one was faster.
    for (answer, waits) in [("B", true), ("*2\r\n", false)] {
        let (mut heard, mut out) = (Heard::default(), vec![]);
        speaker.wake(Wake::Ready, &mut heard);
        assert!(heard.commands[0].starts_with("AN*4"));
        Resp::default().answer(&mut speaker, answer.as_bytes(), &mut out);
        assert_eq!((speaker.waits().is_some(), out.is_empty()), (waits, waits));
    }
    for (why, expected) in [
        (Wake::Over, "*-1\r\n"),
        (Wake::Refused, "-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n"),
    ] {
        says(&mut speaker, text, "B");
        let mut heard = Heard::default();
        speaker.wake(why, &mut heard);
        assert_eq!((&*heard.said, speaker.waits()), (expected, None));
    }
}

#[test]
fn both_versions_of_the_protocol_are_spoken() {
    let (heard, _) = heard_with(
        "sesame",
        "HELLO 3\r\nHELLO 3 AUTH default sesame SETNAME me\r\nGET k\r\nHELLO 2\r\nGET k\r\nHELLO \
         4\r\n",
    );
    let begin: Vec<&str> =
        heard.commands.iter().map(|command| &command[..command.len().min(5)]).collect();
    assert_eq!(begin, ["!-NOA", "!%7 $", "3*2 $", "!*14 ", "*2 $3", "!-NOP"]);
}

#[test]
fn nothing_is_done_before_the_password_is_said() {
    let (heard, _) =
        heard_with("open sesame", "GET k\r\nAUTH sesame\r\nMULTI\r\nAUTH user \"open\r\n");
    assert!(
        heard
            .commands
            .iter()
            .all(|command| command.starts_with("!-NOAUTH") || command.starts_with("!-WRONGPASS")),
        "{:?}",
        heard.commands
    );
    let (heard, _) = heard_with("sesame", "AUTH default sesame\r\nGET k\r\n");
    assert_eq!(heard.commands, ["!+OK ", "*2 $3 GET $1 k "]);
}

#[test]
fn little_may_precede_the_password() {
    let long = format!("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$60000000\r\n{}", "x".repeat(20_000));
    for (text, is_closed) in [
        (long.clone(), true),
        (format!("ECHO {}\r\n", "x".repeat(1000)).repeat(20), true),
        (format!("AUTH sesame\r\n{long}"), false),
    ] {
        let (heard, used) = heard_with("sesame", &text);
        assert_eq!((used.is_none(), heard.submitted), (is_closed, 0), "{text:.20}");
    }
}

#[test]
fn who_looks_after_a_replica_is_told_figures() {
    let (heard, used) = heard("GET /metrics HTTP/1.1\r\nHost: here\r\n\r\n");
    assert!(used.is_none() && heard.said.starts_with("HTTP/1.1 200 OK\r\n"), "{}", heard.said);
    assert!(
        heard.said.contains("\nheardof_disk_full_total 0\n")
            && heard.said.contains("\nheardof_slots_applied_total 17\n")
    );
    assert!(self::heard("GET /ready HTTP/1.1\r\n").0.said.starts_with("HTTP/1.1 503 "));
    assert!(self::heard("INFO\r\n").0.commands[0].contains("slots_applied_total:17"));
}

#[test]
fn a_request_may_come_in_parts() {
    let text = b"*2\r\n$3\r\nGET\r\n$1\r\nk\r\n";
    for cut in 0..text.len() {
        assert_eq!(parse(&text[..cut]), Parsed::Part, "{cut} bytes");
    }
}

#[test]
fn other_protocols_are_refused() {
    for text in [
        "*x\r\n",
        "*-1\r\n",
        "*1\r\n:3\r\n",
        "*1\r\n$1\r\nabc",
        "*99999999\r\n",
        "*1\r\n$99999999999\r\n",
    ] {
        let (heard, used) = heard(text);
        assert!(
            used.is_none() && heard.said.starts_with("-ERR Protocol error: "),
            "{text:?}: {}",
            heard.said
        );
    }
    assert!(heard(&"x".repeat(LONGEST + 1)).1.is_none(), "a line without end");
}

#[test]
fn the_first_write_is_marked_and_so_is_each_command_that_has_changed() {
    let set = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n";
    for (text, first, later) in [
        (set, "N*3 $3 SET", "*3 $3 SET"),
        ("EXPIRE k 5\r\n", "N*3 $6 EXPIRE", "N*3 $6 EXPIRE"),
        ("ZADD z 1 a\r\n", "N*4 $4 ZADD", "N*4 $4 ZADD"),
        ("SPOP s\r\n", "R", "R"),
        ("WATCH k\r\n", "w*1", "w*1"),
        ("GET k\r\n", "*2 $3 GET", "*2 $3 GET"),
    ] {
        let commands = heard(&text.repeat(2)).0.commands;
        assert!(commands[0].starts_with(first), "{commands:?}");
        assert!(commands[1].starts_with(later), "{commands:?}");
    }
    assert!(heard(&format!("GET k\r\n{set}")).0.commands[1].starts_with("N*3 $3 SET"));
}

#[test]
fn debug_output_hides_the_password() {
    let (mut protocol, mut speaker) = (Resp::new("sesame".into()), Speaker::default());
    // The connection buffers this request, because it is long and incomplete.
    speaker.authenticate(true);
    let words =
        "*7 $5 HELLO $1 3 $4 AUTH $7 default $6 sesame $7 SETNAME $9000000 ".replace(' ', "\r\n");
    protocol.hear(&mut speaker, (words + &"n".repeat(LONGEST)).as_bytes(), &mut Heard::default());
    assert!(speaker.gathered.is_some());
    let (output, as_numbers) = (format!("{protocol:?} {speaker:?}"), format!("{:?}", b"sesame"));
    assert!(!output.contains("sesame"), "the password appears as text");
    assert!(!output.contains(as_numbers.trim_matches(['[', ']'])), "the password appears as bytes");
}
