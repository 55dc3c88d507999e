//! The names of conditions.
//!
//! A [`Name`] prints as [`Condition::name`], and [`Name::parse`] reads that back. Stored
//! certificates and ways contain these texts, so they must not change.
//!
//! Example: `inductive/Exchange/locked.2` is the second conjunct of the invariant `locked` after the
//! round `Exchange`.

use crate::condition::Condition;
use std::fmt;

/// What a condition is about. A `claim` is the name of a function of the specification.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[allow(missing_docs, reason = "each variant explains its fields")]
pub enum Topic<'a> {
    /// `initial/CLAIM`: the first states satisfy an invariant.
    Initial { claim: &'a str },
    /// `inductive/ROUND/CLAIM`: a round keeps an invariant.
    Inductive { round: &'a str, claim: &'a str },
    /// `lemma/ROUND/CLAIM`: a round has a lemma.
    Lemma { round: &'a str, claim: &'a str },
    /// `property/ROUND/CLAIM`: a round, or the state before it, has a property.
    Property { round: &'a str, claim: &'a str },
    /// `enforced/CLAIM/ROUND`: a predicate holds if no process blocks in `ready`.
    Enforced { claim: &'a str, round: &'a str },
    /// `component/[ROUND/]CLAIM`: what a component assumes holds.
    Component { round: Option<&'a str>, claim: &'a str },
    /// `defined/[ROUND/]FUNCTION:OPERATION@LINE`: an operation does not panic.
    Defined { round: Option<&'a str>, function: &'a str, operation: &'a str, line: u32 },
    /// `loop/step@LINE`: an iteration keeps an inferred loop invariant.
    LoopStep { line: u32 },
    /// `liveness/STAGE/ROUND/CLAIM`: a good phase reaches a claim of progress in a round. The claims
    /// `ready` and `delivered` say that no process waits in it for ever.
    Climb { stage: usize, round: &'a str, claim: &'a str },
    /// `liveness/STAGE/stays/CLAIM[/ROUND]`: a stage lasts through a phase, or through one round.
    Stays { stage: usize, claim: &'a str, round: Option<&'a str> },
    /// `liveness/ROUND/any_phase`: no process waits for ever in a round that delivers everything.
    AnyPhase { round: &'a str },
    /// `liveness/halted/ROUND/CLAIM`: halted processes leave enough for a predicate.
    Halted { round: &'a str, claim: &'a str },
    /// `liveness/termination/CLAIM`: the last stage implies a termination.
    Termination { claim: &'a str },
    /// `liveness/consecutive/CLAIM`: two good phases in a row reach a termination.
    Consecutive { claim: &'a str },
    /// `liveness/never_rises/CLAIM`: no phase raises the rank of a termination that does not hold.
    NeverRises { claim: &'a str },
    /// `liveness/falls/CLAIM`: for each value of that rank, some fair event lowers it.
    Falls { claim: &'a str },
}

/// The name of a condition: `TOPIC[.CONJUNCT][#OCCURRENCE]`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Name<'a> {
    /// What the condition is about.
    pub topic: Topic<'a>,
    /// Counts from 1 if the goal has several conjuncts.
    pub conjunct: Option<usize>,
    /// Counts from 2 among the conditions that are otherwise called alike.
    pub occurrence: Option<usize>,
}

impl<'a> Name<'a> {
    /// `None` if the translation gives no condition this name.
    pub fn parse(text: &'a str) -> Option<Name<'a>> {
        let (text, occurrence) = numbered(text, '#');
        let (text, conjunct) = numbered(text, '.');
        Some(Name { topic: Topic::parse(text)?, conjunct, occurrence })
    }
}

/// The text without a number behind `separator` at its end, and that number.
fn numbered(text: &str, separator: char) -> (&str, Option<usize>) {
    let split = text.rsplit_once(separator);
    let split = split.and_then(|(stem, number)| Some((stem, Some(number.parse().ok()?))));
    split.unwrap_or((text, None))
}

impl<'a> Topic<'a> {
    /// That of the condition with this name.
    pub fn of(name: &'a str) -> Option<Topic<'a>> {
        Name::parse(name).map(|name| name.topic)
    }

    fn parse(text: &'a str) -> Option<Topic<'a>> {
        if let Some(rest) = text.strip_prefix("defined/") {
            let (rest, line) = rest.rsplit_once('@')?;
            let (place, operation) = rest.rsplit_once(':')?;
            let (round, function) =
                place.split_once('/').map_or((None, place), |(a, b)| (Some(a), b));
            return Some(Topic::Defined { round, function, operation, line: line.parse().ok()? });
        }

        Some(match Vec::from_iter(text.split('/'))[..] {
            ["initial", claim] => Topic::Initial { claim },
            ["inductive", round, claim] => Topic::Inductive { round, claim },
            ["lemma", round, claim] => Topic::Lemma { round, claim },
            ["property", round, claim] => Topic::Property { round, claim },
            ["enforced", claim, round] => Topic::Enforced { claim, round },
            ["component", claim] => Topic::Component { round: None, claim },
            ["component", round, claim] => Topic::Component { round: Some(round), claim },
            ["loop", step] => Topic::LoopStep { line: step.strip_prefix("step@")?.parse().ok()? },
            ["liveness", "termination", claim] => Topic::Termination { claim },
            ["liveness", "consecutive", claim] => Topic::Consecutive { claim },
            ["liveness", "never_rises", claim] => Topic::NeverRises { claim },
            ["liveness", "falls", claim] => Topic::Falls { claim },
            ["liveness", "halted", round, claim] => Topic::Halted { round, claim },
            ["liveness", round, "any_phase"] => Topic::AnyPhase { round },
            ["liveness", stage, "stays", claim] => {
                Topic::Stays { stage: stage.parse().ok()?, claim, round: None }
            }
            ["liveness", stage, "stays", claim, round] => {
                Topic::Stays { stage: stage.parse().ok()?, claim, round: Some(round) }
            }
            ["liveness", stage, round, claim] => {
                Topic::Climb { stage: stage.parse().ok()?, round, claim }
            }
            _ => return None,
        })
    }

    /// The function of the specification that is the goal.
    pub fn claim(self) -> Option<&'a str> {
        match self {
            Topic::Initial { claim }
            | Topic::Inductive { claim, .. }
            | Topic::Lemma { claim, .. }
            | Topic::Property { claim, .. }
            | Topic::Enforced { claim, .. }
            | Topic::Component { claim, .. }
            | Topic::Climb { claim, .. }
            | Topic::Stays { claim, .. }
            | Topic::Halted { claim, .. }
            | Topic::Termination { claim }
            | Topic::NeverRises { claim }
            | Topic::Falls { claim }
            | Topic::Consecutive { claim } => Some(claim),
            Topic::Defined { .. } | Topic::LoopStep { .. } | Topic::AnyPhase { .. } => None,
        }
    }

    /// The round that it names.
    pub fn round(self) -> Option<&'a str> {
        match self {
            Topic::Inductive { round, .. }
            | Topic::Lemma { round, .. }
            | Topic::Property { round, .. }
            | Topic::Enforced { round, .. }
            | Topic::Climb { round, .. }
            | Topic::AnyPhase { round }
            | Topic::Halted { round, .. } => Some(round),
            Topic::Component { round, .. }
            | Topic::Defined { round, .. }
            | Topic::Stays { round, .. } => round,
            Topic::Initial { .. }
            | Topic::LoopStep { .. }
            | Topic::Termination { .. }
            | Topic::NeverRises { .. }
            | Topic::Falls { .. }
            | Topic::Consecutive { .. } => None,
        }
    }

    /// The operation and its line, if it is about definedness.
    pub fn operation(self) -> Option<(&'a str, u32)> {
        let Topic::Defined { operation, line, .. } = self else { return None };
        Some((operation, line))
    }

    /// The name without a line of the source, which stays the same when lines move.
    pub fn without_line(self) -> String {
        match self {
            Topic::Defined { round, function, operation, .. } => {
                format!("defined/{}{function}:{operation}", Folder(round))
            }
            Topic::LoopStep { .. } => "loop/step".into(),
            _ => self.to_string(),
        }
    }

    /// The last part of the name, which reports use: `locked`, or `update:add@12`.
    pub fn short(self) -> String {
        self.to_string().rsplit('/').next().unwrap_or_default().into()
    }
}

impl Condition {
    /// What its name says. It is `None` for a condition that the translation has not made.
    pub fn topic(&self) -> Option<Topic<'_>> {
        Topic::of(&self.name)
    }
}

/// An optional part of a name, with its slash.
struct Folder<'a>(Option<&'a str>);

impl fmt::Display for Folder<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.map_or(Ok(()), |name| write!(f, "{name}/"))
    }
}

impl fmt::Display for Topic<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Topic::Initial { claim } => write!(f, "initial/{claim}"),
            Topic::Inductive { round, claim } => write!(f, "inductive/{round}/{claim}"),
            Topic::Lemma { round, claim } => write!(f, "lemma/{round}/{claim}"),
            Topic::Property { round, claim } => write!(f, "property/{round}/{claim}"),
            Topic::Enforced { claim, round } => write!(f, "enforced/{claim}/{round}"),
            Topic::Component { round, claim } => write!(f, "component/{}{claim}", Folder(round)),
            Topic::Defined { line, .. } | Topic::LoopStep { line } => {
                write!(f, "{}@{line}", self.without_line())
            }
            Topic::Climb { stage, round, claim } => write!(f, "liveness/{stage}/{round}/{claim}"),
            Topic::Stays { stage, claim, round: None } => {
                write!(f, "liveness/{stage}/stays/{claim}")
            }
            Topic::Stays { stage, claim, round: Some(round) } => {
                write!(f, "liveness/{stage}/stays/{claim}/{round}")
            }
            Topic::AnyPhase { round } => write!(f, "liveness/{round}/any_phase"),
            Topic::Halted { round, claim } => write!(f, "liveness/halted/{round}/{claim}"),
            Topic::Termination { claim } => write!(f, "liveness/termination/{claim}"),
            Topic::Consecutive { claim } => write!(f, "liveness/consecutive/{claim}"),
            Topic::NeverRises { claim } => write!(f, "liveness/never_rises/{claim}"),
            Topic::Falls { claim } => write!(f, "liveness/falls/{claim}"),
        }
    }
}

impl fmt::Display for Name<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.topic)?;
        self.conjunct.map_or(Ok(()), |k| write!(f, ".{k}"))?;
        self.occurrence.map_or(Ok(()), |k| write!(f, "#{k}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_have_their_parts_and_print_back() {
        for (text, round, claim) in [
            ("initial/locked", None, Some("locked")),
            ("inductive/Agree.Collect/locked.2", Some("Agree.Collect"), Some("locked")),
            ("enforced/majority/Vote#2", Some("Vote"), Some("majority")),
            ("component/Agree.unstarted", None, Some("Agree.unstarted")),
            ("defined/Vote/start/Agree::input:sub@7.1#3", Some("Vote"), None),
            ("defined/init:pid@0", None, None),
            ("loop/step@20.2", None, None),
            ("liveness/2/Vote/ready", Some("Vote"), Some("ready")),
            ("liveness/1/stays/chosen/Vote", Some("Vote"), Some("chosen")),
            ("liveness/never_rises/served", None, Some("served")),
            ("liveness/falls/served", None, Some("served")),
            ("liveness/Vote/any_phase", Some("Vote"), None),
            ("liveness/halted/Vote/quorum", Some("Vote"), Some("quorum")),
        ] {
            let name = Name::parse(text).expect(text);
            assert_eq!((name.topic.round(), name.topic.claim()), (round, claim), "{text}");
            assert_eq!(name.to_string(), text);
        }

        for text in ["", "vacuity", "defined/Vote", "liveness/first/Vote/chosen"] {
            assert_eq!(Name::parse(text), None, "{text}");
        }
    }
}
