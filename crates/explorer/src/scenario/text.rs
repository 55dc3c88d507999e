//! Reads and writes the text of a scenario: one statement per line.
//!
//! A round is addressed by its phase and its name, so that a scenario survives a new round in the
//! phase. Example: with two rounds per phase, `phase 3 Vote` may be round 7. If a phase has several
//! rounds of one type, the second is `phase 3 Vote 2`.

use super::{
    Choices, Earlier, Expectation, LateSetup, Link, MAX_BYTES, MAX_PROCESSES, MAX_ROUNDS, Origin,
    Scenario, Sent, Setup, Subject, Transition,
};
use crate::repetition::{Laps, Loop};
use heardof_check::scope::counted;
use heardof_core::Pid;
use heardof_core::ir::Algorithm;
use heardof_core::ir::adversary::has_late_messages;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// Each statement, with an example.
const STATEMENTS: [(&str, &str); 26] = [
    ("algorithm", "algorithm raft from raft.rs"),
    ("processes", "processes 3"),
    ("parameter", "parameter f = 1"),
    ("input", "input p0 = 7"),
    ("faulty", "faulty p3"),
    ("coordinator", "coordinator p1 in phase 2"),
    ("allow", "allow 2 late messages"),
    ("start", "start phase 2 Vote"),
    ("state", "state p0 = Paxos { vote: None }"),
    ("initially", "initially p0 = Paxos { vote: None }"),
    ("missed", "missed p1 p2"),
    ("sent", "sent p0 to p1 in Vote = Some(7)"),
    ("repeat", "repeat from phase 2 Vote` or `repeat with larger numbers from phase 2 Vote"),
    ("phase", "phase 0 Vote"),
    ("lose", "lose p0 to p1 p2"),
    ("cut", "cut p0 to p1 p2"),
    ("isolate", "isolate p0"),
    ("crash", "crash p0"),
    ("recover", "recover p0"),
    ("forge", "forge p3 to p0 p1 = Some(7)"),
    ("late", "late p0 to p1 p2 from phase 1` or `late p0 to p1 = Some(7)"),
    ("restart", "restart p0"),
    ("coin", "coin p0 = true"),
    ("request", "request p0 = 7"),
    ("pick", "pick p0 = 1 0 2"),
    (
        "expect",
        "expect always NAME`, `expect holds NAME`, `expect violated NAME` or `expect p0.FIELD = \
         VALUE",
    ),
];

/// Text that is not a scenario of the algorithm.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Malformed {
    /// From 1; `None`: the text as a whole.
    pub line: Option<usize>,
    pub problem: String,
}

impl Malformed {
    /// A problem that belongs to no single line.
    pub fn whole(problem: impl Into<String>) -> Malformed {
        Malformed { line: None, problem: problem.into() }
    }
}

impl fmt::Display for Malformed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.line.map_or(Ok(()), |line| write!(f, "line {line}: "))?;
        f.write_str(&self.problem)
    }
}

/// The text of a file in UTF-8, or in UTF-16 with a byte order mark.
pub fn decode(bytes: &[u8]) -> Result<String, Malformed> {
    within_limit(bytes.len())?;
    let (text, _, has_errors) = encoding_rs::UTF_8.decode(bytes);

    // UTF-16 without a mark can be valid UTF-8, but every other character is then NUL.
    if text.chars().take(2).any(|c| c == '\0') {
        return Err(Malformed::whole("the file is in UTF-16; save it as UTF-8"));
    } else if has_errors {
        let index = text.lines().position(|line| line.contains(char::REPLACEMENT_CHARACTER));
        let problem = "the file is not in UTF-8; save it as UTF-8".into();
        return Err(Malformed { line: index.map(|index| index + 1), problem });
    }
    Ok(text.into_owned())
}

fn within_limit(bytes: usize) -> Result<(), Malformed> {
    if bytes > MAX_BYTES {
        Err(Malformed::whole(format!("a scenario has at most {} MB", MAX_BYTES >> 20)))
    } else {
        Ok(())
    }
}

/// The statements after the first two, with their line numbers, and the algorithm that the second
/// names.
fn body(text: &str) -> Result<(Subject, impl Iterator<Item = (usize, &str)>), Malformed> {
    within_limit(text.len())?;
    let lines = (1..).zip(text.lines().map(str::trim));
    let mut lines = lines.filter(|(_, line)| !line.is_empty() && !line.starts_with('#'));
    let expected = |what: &str, found: Option<(usize, &str)>| Malformed {
        line: found.map(|(line, _)| line),
        problem: format!(
            "expected `{what}`, found {}",
            found.map_or("the end".into(), |(_, line)| shown(line))
        ),
    };
    let first = lines.next();
    match first.map(|(_, line)| line.split_whitespace().collect::<Vec<_>>()).as_deref() {
        Some(["heardof", "scenario", "1" | "2" | "3" | "4" | "5"]) => {}
        Some(["heardof", "scenario", version]) => {
            let problem = format!(
                "the scenario has version {}, and this program reads versions 1 to 5",
                shown(version)
            );
            return Err(Malformed { line: first.map(|(line, _)| line), problem });
        }
        _ => return Err(expected("heardof scenario 1", first)),
    }
    let second = lines.next();
    let named = second
        .and_then(|(_, line)| line.split_once(char::is_whitespace))
        .filter(|(keyword, _)| *keyword == "algorithm");
    let (_, named) = named.ok_or_else(|| expected("algorithm NAME", second))?;
    let (algorithm, file) = named
        .split_once(" from ")
        .map_or((named, None), |(name, file)| (name, Some(file.trim().to_string())));
    Ok((Subject { algorithm: algorithm.trim().into(), file }, lines))
}

/// The algorithm that a scenario was written for.
pub fn subject(text: &str) -> Result<Subject, Malformed> {
    body(text).map(|(subject, _)| subject)
}

/// Reads a scenario with the rounds of `algorithm`. Values are read when it runs.
pub fn parse(text: &str, algorithm: &Algorithm) -> Result<Scenario, Malformed> {
    let (subject, lines) = body(text)?;
    let mut parser = Parser {
        algorithm,
        scenario: Scenario { subject, ..Scenario::default() },
        round: None,
        listed: BTreeSet::new(),
    };
    for (number, line) in lines {
        parser.statement(line).map_err(|problem| Malformed { line: Some(number), problem })?;
    }
    if parser.scenario.setup.n == 0 {
        return Err(Malformed::whole("expected `processes NUMBER`, found the end"));
    }

    // Without `allow`, an algorithm that declares no late messages gets those that are listed.
    let mut scenario = parser.scenario;
    let listed = scenario.late_messages();
    if listed > 0 && scenario.late.bound.is_none() && !has_late_messages(algorithm) {
        let problem = format!(
            "a scenario has at most {} late messages, unless the algorithm declares `LATE_MESSAGES`",
            u8::MAX
        );
        scenario.late.bound = Some(listed.try_into().map_err(|_| Malformed::whole(problem))?);
        scenario.late.is_implied = true;
    }
    Ok(scenario)
}

/// A user's text in a message.
fn shown(text: &str) -> String {
    format!("`{}`", crate::page::cut(&text.replace(char::is_control, " "), 60))
}

struct Parser<'a> {
    algorithm: &'a Algorithm,
    scenario: Scenario,
    /// The index of the round whose statements are being read.
    round: Option<usize>,
    listed: BTreeSet<usize>,
}

/// The problem of a statement that repeats or contradicts another.
const REPEATED: &str = "an earlier line makes this choice already";

/// Inserts a choice that has not been made before.
fn once<K: Ord, V>(map: &mut BTreeMap<K, V>, key: K, value: V) -> Result<(), String> {
    map.insert(key, value).map_or(Ok(()), |_| Err(REPEATED.into()))
}

fn number(word: &str) -> Result<usize, String> {
    word.parse().map_err(|_| format!("expected a number, found {}", shown(word)))
}

impl Parser<'_> {
    fn statement(&mut self, line: &str) -> Result<(), String> {
        let (left, value) =
            line.split_once('=').map_or((line, None), |(left, value)| (left, Some(value.trim())));
        let words: Vec<&str> =
            left.split([' ', '\t', ',']).filter(|word| !word.is_empty()).collect();
        let keyword = words.first().copied().unwrap_or_default();
        let Some(position) = STATEMENTS.iter().position(|(known, _)| *known == keyword) else {
            let known: Vec<&str> = STATEMENTS.iter().map(|(known, _)| *known).collect();
            return Err(format!(
                "unknown statement {}: expected one of {}",
                shown(line),
                known.join(", ")
            ));
        };
        if self.scenario.setup.n == 0 && keyword != "processes" {
            return Err(format!("expected `processes NUMBER`, found {}", shown(line)));
        }
        let is_of_setup = STATEMENTS[position + 1..].iter().any(|(later, _)| *later == "phase");
        let is_read = match (keyword, self.round) {
            ("phase", _) if value.is_none() => self.phase(&words[1..]).map(|()| true)?,
            ("phase", _) => false,
            ("expect", _) => self.expectation(&words[1..], value)?,
            (_, None) if is_of_setup => self.setup(&words, value)?,
            (_, Some(round)) if !is_of_setup => self.choice(round, &words, value)?,
            (_, None) => {
                return Err(format!(
                    "`{keyword}` belongs to a round: write a line such as `phase 0 NAME` before it"
                ));
            }
            (_, Some(_)) => return Err(format!("`{keyword}` belongs before the first `phase`")),
        };
        if is_read {
            Ok(())
        } else {
            Err(format!("expected the form `{}`, found {}", STATEMENTS[position].1, shown(line)))
        }
    }

    fn process(&self, word: &str) -> Result<Pid, String> {
        let n = self.scenario.setup.n;
        let index = word
            .strip_prefix('p')
            .and_then(|digits| digits.parse().ok())
            .filter(|index| *index < n);
        index.map(Pid::new).ok_or_else(|| {
            format!("expected a process from p0 to p{}, found {}", n - 1, shown(word))
        })
    }

    fn processes(&self, words: &[&str]) -> Result<BTreeSet<Pid>, String> {
        words.iter().map(|word| self.process(word)).collect()
    }

    /// The number of the round `3 Vote` or `3 Vote 2`.
    fn round_number(&self, words: &[&str]) -> Result<usize, String> {
        let (phase, name, occurrence) = match words {
            [phase, name] => (number(phase)?, *name, 1),
            [phase, name, occurrence] => (number(phase)?, *name, number(occurrence)?),
            _ => {
                return Err(
                    "expected a phase and the name of a round, such as `phase 0 Vote`".into()
                );
            }
        };
        let rounds = &self.algorithm.rounds;
        let place = (0..rounds.len())
            .filter(|k| rounds[*k].name == name)
            .nth(occurrence.wrapping_sub(1))
            .ok_or_else(|| {
                let names: Vec<&str> = rounds.iter().map(|round| round.name.as_str()).collect();
                format!(
                    "{} has no round {}; its rounds are {}",
                    self.algorithm.name,
                    shown(&words[1..].join(" ")),
                    names.join(", ")
                )
            })?;
        let round = phase.saturating_mul(rounds.len()).saturating_add(place);
        if round < MAX_ROUNDS {
            Ok(round)
        } else {
            Err(format!("a scenario has at most {MAX_ROUNDS} rounds"))
        }
    }

    fn phase(&mut self, words: &[&str]) -> Result<(), String> {
        let index = self
            .round_number(words)?
            .checked_sub(self.scenario.setup.first_round())
            .ok_or("this round is before `start`")?;
        if !self.listed.insert(index) {
            return Err("an earlier line lists this round already".into());
        }
        self.scenario.rounds.resize(self.scenario.rounds.len().max(index + 1), Choices::default());
        self.round = Some(index);
        Ok(())
    }

    fn origin(&mut self) -> Result<&mut Origin, String> {
        self.scenario
            .setup
            .origin
            .as_mut()
            .ok_or_else(|| "expected a line such as `start phase 2 NAME` before this one".into())
    }

    /// Returns whether the statement has one of the forms.
    fn setup(&mut self, words: &[&str], value: Option<&str>) -> Result<bool, String> {
        match (words, value.map(String::from)) {
            (["processes", n], None) if self.scenario.setup.n == 0 => {
                let n = n.parse().ok().filter(|n| (1..=MAX_PROCESSES).contains(n));
                self.scenario.setup.n = n.ok_or_else(|| {
                    format!("expected 1 to {MAX_PROCESSES} processes, found {}", shown(words[1]))
                })?;
            }
            (["start", ..], _) if self.scenario.setup.origin.is_some() => {
                return Err("`start` is given twice".into());
            }
            ([keyword @ ("processes" | "algorithm"), ..], _) if self.scenario.setup.n > 0 => {
                return Err(format!("`{keyword}` is given twice"));
            }
            (["parameter", name], Some(value)) => {
                once(&mut self.scenario.setup.parameters, name.to_string(), value)?
            }
            (["input", p], Some(value)) => {
                self.process(p).and_then(|p| once(&mut self.scenario.setup.inputs, p, value))?
            }
            (["faulty", all @ ..], None) if !all.is_empty() => {
                self.processes(all).map(|all| self.scenario.setup.faulty.extend(all))?
            }
            (["coordinator", p, "in", "phase", phase], None) => {
                let (p, phase) = (self.process(p)?, number(phase)?);
                if phase > MAX_ROUNDS {
                    return Err(format!("a scenario has at most {MAX_ROUNDS} rounds"));
                }
                once(&mut self.scenario.setup.coordinators, phase, p)?;
            }
            (["allow", ..], _) if self.scenario.late.bound.is_some() => {
                return Err("`allow` is given twice".into());
            }
            (["allow", count, "late", "message" | "messages"], None) => {
                let bound = crate::arguments::late_messages(count);
                let bound = bound.map_err(|why| format!("{why}, found {}", shown(count)))?;
                self.scenario.late.bound = Some(bound);
            }
            (["sent", from, "to", to, "in", round @ ..], Some(message)) => {
                let place = self.round_number(&[&["0"], round].concat())?;
                let sent =
                    Sent { place, from: self.process(from)?, to: self.process(to)?, message };
                self.origin()?;
                self.scenario.late.sent.insert(sent);
            }
            (["start", "phase", round @ ..], None) => {
                self.scenario.setup.origin =
                    Some(Origin { round: self.round_number(round)?, ..Origin::default() });
            }
            (["repeat", "from", "phase", round @ ..], None) if self.scenario.repeated.is_none() => {
                let start = self.round_number(round)?;
                self.scenario.repeated = Some(Loop { start, laps: Laps::Equal });
            }
            (["repeat", "with", "larger", "numbers", "from", "phase", round @ ..], None)
                if self.scenario.repeated.is_none() =>
            {
                let start = self.round_number(round)?;
                self.scenario.repeated = Some(Loop { start, laps: Laps::Growing });
            }
            (["state", p], Some(value)) => {
                self.process(p).and_then(|p| once(&mut self.origin()?.states, p, value))?
            }
            (["initially", p], Some(value)) => {
                self.process(p).and_then(|p| once(&mut self.origin()?.initially, p, value))?
            }
            (["missed", all @ ..], None) if !all.is_empty() => {
                let all = self.processes(all)?;
                self.origin()?.missed.extend(all);
            }
            _ => return Ok(false),
        }
        Ok(true)
    }

    fn choice(
        &mut self,
        round: usize,
        words: &[&str],
        value: Option<&str>,
    ) -> Result<bool, String> {
        let mut choices = std::mem::take(&mut self.scenario.rounds[round]);
        match (words, value) {
            ([keyword, from, "to", to @ ..], _) if !to.is_empty() => {
                let (to, link) = match (*keyword, to, value) {
                    ("lose", _, None) => (to, Link::Lost),
                    ("cut", _, None) => (to, Link::Cut),
                    ("forge", _, Some(value)) => (to, Link::Forged(value.into())),
                    ("late", [to @ .., "from", "phase", phase], None) if !to.is_empty() => {
                        (to, Link::Late(Earlier::Phase(number(phase)?)))
                    }
                    ("late", _, Some(value)) => (to, Link::Late(Earlier::Message(value.into()))),
                    _ => return Ok(false),
                };
                let from = self.process(from)?;
                for to in self.processes(to)? {
                    if choices.links.insert((from, to), link.clone()).is_some() {
                        return Err(REPEATED.into());
                    }
                }
            }
            (["isolate", all @ ..], None) if !all.is_empty() => {
                for link in self
                    .processes(all)?
                    .into_iter()
                    .flat_map(|p| Choices::links_of(p, self.scenario.setup.n))
                {
                    let previous = choices.links.insert(link, Link::Cut);
                    if previous.is_some_and(|previous| previous != Link::Cut) {
                        return Err(REPEATED.into());
                    }
                }
            }
            ([keyword @ ("crash" | "recover"), all @ ..], None) if !all.is_empty() => {
                let transition =
                    if *keyword == "crash" { Transition::Crash } else { Transition::Recover };
                for p in self.processes(all)? {
                    once(&mut choices.transitions, p, transition)?;
                }
            }
            (["restart", all @ ..], None) if !all.is_empty() => {
                let all = self.processes(all)?;
                if !all.is_disjoint(&choices.restarts) {
                    return Err(REPEATED.into());
                }
                choices.restarts.extend(all);
            }
            (["coin", all @ ..], Some(side @ ("true" | "false"))) if !all.is_empty() => {
                let all = self.processes(all)?;
                if !all.is_disjoint(&choices.coins) {
                    return Err(REPEATED.into());
                }
                choices.coins.extend(all.into_iter().filter(|_| side == "true"));
            }
            (["request", p], Some(value)) => {
                once(&mut choices.requests, self.process(p)?, value.into())?
            }
            (["pick", p], Some(script)) if !choices.picks.contains_key(&self.process(p)?) => {
                choices.pick(
                    self.process(p)?,
                    &script.split_whitespace().map(number).collect::<Result<Vec<_>, _>>()?,
                );
            }
            _ => return Ok(false),
        }
        self.scenario.rounds[round] = choices;
        Ok(true)
    }

    fn expectation(&mut self, words: &[&str], value: Option<&str>) -> Result<bool, String> {
        let each = |names: &[&str], kind: fn(String) -> Expectation| {
            names.iter().map(|name| kind(name.to_string())).collect()
        };
        let expected: Vec<Expectation> = match (words, value) {
            (["always", names @ ..], None) if !names.is_empty() => {
                self.scenario.always.extend(names.iter().map(|name| name.to_string()));
                vec![]
            }
            (["holds", names @ ..], None) if !names.is_empty() => each(names, Expectation::Holds),
            (["violated", names @ ..], None) if !names.is_empty() => {
                each(names, Expectation::Violated)
            }
            ([place], Some(value)) if let Some((p, field)) = place.split_once('.') => {
                vec![Expectation::Field {
                    process: self.process(p)?,
                    field: field.into(),
                    value: value.into(),
                }]
            }
            _ => return Ok(false),
        };
        self.round
            .map_or(&mut self.scenario.setup.expected, |round| {
                &mut self.scenario.rounds[round].expected
            })
            .extend(expected);
        Ok(true)
    }
}

impl fmt::Display for Expectation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Expectation::Holds(name) => write!(f, "expect holds {name}"),
            Expectation::Violated(name) => write!(f, "expect violated {name}"),
            Expectation::Field { process, field, value } => {
                write!(f, "expect {process}.{field} = {value}")
            }
        }
    }
}

impl fmt::Display for Transition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Transition::Crash => "crash",
            Transition::Recover => "recover",
        })
    }
}

impl fmt::Display for Earlier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Earlier::Phase(phase) => write!(f, "from phase {phase}"),
            Earlier::Message(message) => write!(f, "= {message}"),
        }
    }
}

/// `phase 3 Vote`
pub fn address(algorithm: &Algorithm, round: usize) -> String {
    let (phase, place) = (round / algorithm.rounds.len(), round % algorithm.rounds.len());
    format!("phase {phase} {}", round_name(algorithm, place))
}

/// `Vote`, or `Vote 2` for the second round of that type in the phase.
pub fn round_name(algorithm: &Algorithm, place: usize) -> String {
    let name = &algorithm.rounds[place].name;
    match algorithm.rounds[..place].iter().filter(|earlier| earlier.name == *name).count() {
        0 => name.clone(),
        earlier => format!("{name} {}", earlier + 1),
    }
}

/// `p0 p2`
fn listed<'a>(processes: impl IntoIterator<Item = &'a Pid>) -> String {
    processes.into_iter().map(Pid::to_string).collect::<Vec<_>>().join(" ")
}

/// The statement that sets the links from one process to others.
pub fn link_statement(from: Pid, to: &[Pid], link: &Link) -> String {
    match link {
        Link::Lost => format!("lose {from} to {}", listed(to)),
        Link::Cut => format!("cut {from} to {}", listed(to)),
        Link::Forged(message) => format!("forge {from} to {} = {message}", listed(to)),
        Link::Late(earlier) => late_statement(from, to, earlier),
    }
}

/// `late p0 to p1 p2 from phase 1`
pub(super) fn late_statement(from: Pid, to: &[Pid], earlier: &Earlier) -> String {
    format!("late {from} to {} {earlier}", listed(to))
}

/// `sent p0 to p1 in Vote = Some(7)`
pub(super) fn sent_statement(
    algorithm: &Algorithm,
    Sent { place, from, to, message }: &Sent,
) -> String {
    format!("sent {from} to {to} in {} = {message}", round_name(algorithm, *place))
}

/// `pick p0 = 1 0 2`
pub fn pick_statement(p: Pid, script: &[usize]) -> String {
    format!("pick {p} = {}", script.iter().map(usize::to_string).collect::<Vec<_>>().join(" "))
}

/// The oldest version of the format that has all statements of `scenario`, so that as many releases
/// as possible can read it. Version 2 adds crashes, 3 late messages and restarts, 4 a loop, and 5 a
/// loop with larger numbers.
fn version(scenario: &Scenario) -> u32 {
    let is_disturbed =
        |round: &Choices| round.late().next().is_some() || !round.restarts.is_empty();

    if let Some(Loop { laps, .. }) = scenario.repeated {
        if laps == Laps::Growing { 5 } else { 4 }
    } else if scenario.late != LateSetup::default() || scenario.rounds.iter().any(is_disturbed) {
        3
    } else if scenario.rounds.iter().any(|round| !round.transitions.is_empty()) {
        2
    } else {
        1
    }
}

/// The lines before the first round.
pub(crate) fn head(scenario: &Scenario, algorithm: &Algorithm) -> String {
    let Scenario { subject, setup, late, always, .. } = scenario;
    let Setup { n, parameters, inputs, faulty, coordinators, origin, expected } = setup;
    let file = subject
        .file
        .as_ref()
        .map_or(String::new(), |file| format!(" from {}", file.replace(char::is_control, " ")));
    let mut lines = vec![
        format!("heardof scenario {}", version(scenario)),
        format!("algorithm {}{file}", subject.algorithm),
        format!("processes {n}"),
    ];
    lines.extend(parameters.iter().map(|(name, value)| format!("parameter {name} = {value}")));
    lines.extend(inputs.iter().map(|(p, value)| format!("input {p} = {value}")));
    lines.extend((!faulty.is_empty()).then(|| format!("faulty {}", listed(faulty))));
    lines.extend(coordinators.iter().map(|(phase, p)| format!("coordinator {p} in phase {phase}")));
    lines.extend(
        late.bound
            .filter(|_| !late.is_implied)
            .map(|count| format!("allow {}", counted(count.into(), "late message"))),
    );
    if let Some(Origin { round, states, initially, missed }) = origin {
        lines.push(format!("start {}", address(algorithm, *round)));
        lines.extend(states.iter().map(|(p, value)| format!("state {p} = {value}")));
        lines.extend(initially.iter().map(|(p, value)| format!("initially {p} = {value}")));
        lines.extend((!missed.is_empty()).then(|| format!("missed {}", listed(missed))));
        lines.extend(late.sent.iter().map(|sent| sent_statement(algorithm, sent)));
    }
    lines.extend(scenario.repeated.map(|Loop { start, laps }| {
        let growth = if laps == Laps::Growing { " with larger numbers" } else { "" };
        format!("repeat{growth} from {}", address(algorithm, start))
    }));
    lines.extend(always.iter().map(|name| format!("expect always {name}")));
    lines.extend(expected.iter().map(Expectation::to_string));
    lines.join("\n") + "\n"
}

/// The lines of the round with this index. A round without choices has none, unless it is the last.
pub(crate) fn section(scenario: &Scenario, algorithm: &Algorithm, index: usize) -> String {
    let (setup, choices) = (&scenario.setup, &scenario.rounds[index]);
    if *choices == Choices::default() && index + 1 < scenario.rounds.len() {
        return String::new();
    }

    let n = setup.n;
    let mut lines: Vec<String> =
        choices.requests.iter().map(|(p, value)| format!("request {p} = {value}")).collect();
    lines.extend(
        (!choices.coins.is_empty()).then(|| format!("coin {} = true", listed(&choices.coins))),
    );
    lines.extend(choices.transitions.iter().map(|(p, transition)| format!("{transition} {p}")));
    let isolated: Vec<Pid> = Pid::all(n).filter(|p| choices.isolates(*p, n)).collect();
    lines.extend((!isolated.is_empty()).then(|| format!("isolate {}", listed(&isolated))));
    let mut groups: Vec<(Pid, &Link, Vec<Pid>)> = vec![];
    for ((from, to), link) in choices
        .links
        .iter()
        .filter(|((p, q), _)| p == q || !isolated.contains(p) && !isolated.contains(q))
    {
        match groups.iter_mut().find(|group| (group.0, group.1) == (*from, link)) {
            Some((_, _, receivers)) => receivers.push(*to),
            None => groups.push((*from, link, vec![*to])),
        }
    }
    lines.extend(groups.iter().map(|(from, link, to)| link_statement(*from, to, link)));
    lines.extend(
        (!choices.restarts.is_empty()).then(|| format!("restart {}", listed(&choices.restarts))),
    );
    lines.extend(choices.picks.iter().map(|(p, script)| pick_statement(*p, script)));
    lines.extend(choices.expected.iter().map(Expectation::to_string));
    let lines: String = lines.iter().map(|line| format!("  {line}\n")).collect();
    format!("{}\n{lines}", address(algorithm, setup.first_round() + index))
}

/// The text of a file.
pub fn print(scenario: &Scenario, algorithm: &Algorithm) -> String {
    let sections: String =
        (0..scenario.rounds.len()).map(|index| section(scenario, algorithm, index)).collect();
    format!(
        "{}{}{sections}",
        head(scenario, algorithm),
        if sections.is_empty() { "" } else { "\n" }
    )
}
