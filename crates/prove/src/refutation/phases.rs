//! Tells a counterexample that spans whole phases round by round, in the names of the source.
//!
//! Example, for a rank that rises:
//!
//! ```text
//! a phase raises `left` from 1 to 2, and `done(p0)` holds neither before nor after it
//!   round `Count`: p0 does not hear p0
//!     p0: x 1 → 2
//! ```

use super::choices::Chosen;
use super::given::Given;
use super::read::Reader;
use crate::condition::Condition;
use crate::finite::Element;
use crate::lower::liveness::CONSECUTIVE_PHASES;
use crate::name::Topic;
use crate::notation::field_label;
use crate::ranking::{
    Actor, Event, GOAL_PROCESS, PHASES_PER_EVENT, RANK_SYMBOL, Ranking, processes,
};
use crate::term::Role;
use heardof_core::ir::adversary::{Extension, is_hidden};
use heardof_core::ir::{Algorithm, Field};
use heardof_core::typed::Typed;
use heardof_core::{Datum, Pid, Sort};

/// A counterexample to a condition about a goal.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Story {
    /// What goes wrong, in one sentence.
    pub summary: String,
    /// The phases that show it.
    pub episodes: Vec<Episode>,
}

/// Some rounds in a row.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Episode {
    /// What is special about them.
    pub heading: String,
    /// The state before them: a heading and a row for each process.
    pub state: Vec<Vec<String>>,
    /// A line for each round, and below it an indented one for each change.
    pub rounds: Vec<String>,
}

/// `None` unless the condition is about a rank, or about good phases in a row.
pub(super) fn story(
    reader: Reader<'_>,
    algorithm: &Algorithm,
    condition: &Condition,
) -> Option<Story> {
    let teller = Teller { reader, algorithm };
    let ranking = |goal: &str| {
        let typed = Typed::new(algorithm).ok()?;
        Ranking::of(&typed, typed.specs.iter().position(|spec| spec.name == goal)?)
    };

    Some(match condition.topic()? {
        Topic::NeverRises { claim } => teller.rise(&ranking(claim)?),
        Topic::Falls { claim } => teller.stall(&ranking(claim)?),
        Topic::Consecutive { claim } => Story {
            summary: format!("`{claim}` does not hold after {CONSECUTIVE_PHASES} good phases"),
            episodes: vec![teller.episode("they start here".into(), 0, CONSECUTIVE_PHASES)],
        },
        _ => return None,
    })
}

/// Whether a constant is worth showing beside a story. The others are computed from the states.
pub(super) fn is_of_source(reader: Reader<'_>, name: &str) -> bool {
    let role = reader.terms.find(name).map(|fun| reader.terms.symbol(fun).role);
    let is_of_argument = name == GOAL_PROCESS || name.starts_with(RANK_SYMBOL);
    let is_computed = role == Some(Role::Aggregate) || name.starts_with("min_len");
    !is_of_argument && !is_computed && !name.contains('′')
}

struct Teller<'a> {
    reader: Reader<'a>,
    algorithm: &'a Algorithm,
}

impl Teller<'_> {
    fn rise(&self, ranking: &Ranking) -> Story {
        let (before, after) = (self.rank(ranking, 0), self.rank(ranking, 1));
        let rank = &self.algorithm.specs[ranking.rank].name;
        let summary = format!(
            "a phase raises `{rank}` from {before} to {after}, and {} holds neither before nor \
             after it",
            self.goal(ranking)
        );
        Story { summary, episodes: vec![self.episode("the phase starts here".into(), 0, 1)] }
    }

    fn stall(&self, ranking: &Ranking) -> Story {
        let (rank, value) = (&self.algorithm.specs[ranking.rank].name, self.rank(ranking, 0));
        let episode = |(number, phase): (usize, String)| {
            let heading = format!("from this state, {phase} does not change it");
            self.episode(heading, number * PHASES_PER_EVENT, 1)
        };

        let goal = self.goal(ranking);
        let phases = Vec::from_iter(ranking.events.iter().map(|it| self.phase_with(ranking, *it)));
        let (summary, phases) = if phases.is_empty() {
            let summary = format!("{goal} does not hold, and `{rank}` need not fall from {value}");
            (summary, vec!["a phase".into()])
        } else {
            (
                format!("{goal} does not hold, and no fair event lowers `{rank}` from {value}"),
                phases,
            )
        };
        Story { summary, episodes: phases.into_iter().enumerate().map(episode).collect() }
    }

    /// The goal with its argument: `served(p1)`.
    fn goal(&self, ranking: &Ranking) -> String {
        let goal = &self.algorithm.specs[ranking.goal];
        match goal.kind.is_for_each() {
            true => format!("`{}({})`", goal.name, self.goal_process()),
            false => format!("`{}`", goal.name),
        }
    }

    fn goal_process(&self) -> String {
        self.reader.text(GOAL_PROCESS, "", &Sort::Pid, &[])
    }

    /// The rank after so many phases.
    fn rank(&self, ranking: &Ranking, phases: usize) -> String {
        let prime = "_".repeat(phases * self.algorithm.rounds.len());
        self.reader.text(&ranking.symbol, &prime, &ranking.sort, &[])
    }

    fn phase_with(&self, ranking: &Ranking, event: Event) -> String {
        let (name, actor) = match event {
            Event::Fair { spec, actor } => (&self.algorithm.specs[spec].name, actor),
            Event::Good { stage: 1 } => return "a good phase".into(),
            Event::Good { stage } => return format!("a good phase of stage {stage}"),
        };

        match actor {
            None => format!("a phase with `{name}`"),
            Some(Actor::OfGoal) => format!("a phase with `{name}({})`", self.goal_process()),
            Some(Actor::InRank(position)) => {
                let rank = Datum::parse(&self.rank(ranking, 0), &ranking.sort).ok();
                match processes(&ranking.sort, rank.as_ref())[position] {
                    Some(process) => format!("a phase with `{name}({process})`"),
                    None => format!("in which the rank names no process for `{name}`, a phase"),
                }
            }
        }
    }

    /// So many `phases`, after the `first` ones.
    fn episode(&self, heading: String, first: usize, phases: usize) -> Episode {
        let length = self.algorithm.rounds.len();
        let steps = first * length..(first + phases) * length;

        let given = Given::all(self.reader, self.algorithm);
        let inputs =
            Vec::from_iter(given.iter().filter(|it| it.processes == 1 && it.name != "request"));
        let mut head = vec!["process".to_string()];
        head.extend(self.fields().map(|field| field_label(self.algorithm, field.name).to_string()));
        head.extend(inputs.iter().map(|input| input.name.clone()));

        let mut state = vec![head];
        for p in self.correct() {
            let mut row = vec![p.to_string()];
            row.extend(self.fields().map(|field| self.value(field, steps.start, p)));
            row.extend(inputs.iter().map(|input| input.text(self.reader, &[p.index() as u32])));
            state.push(row);
        }
        Episode { heading, state, rounds: steps.flat_map(|step| self.round(step)).collect() }
    }

    fn round(&self, step: usize) -> Vec<String> {
        let name = &self.algorithm.rounds[step % self.algorithm.rounds.len()].name;
        let mut lines = vec![format!("round `{name}`: {}", self.choices(step).join("; "))];

        for p in self.correct() {
            let changes = self.fields().filter_map(|field| {
                let (old, new) = (self.value(field, step, p), self.value(field, step + 1, p));
                let label = field_label(self.algorithm, field.name);
                (old != new).then(|| format!("{label} {old} → {new}"))
            });
            let changes = Vec::from_iter(changes).join(", ");
            lines.extend((!changes.is_empty()).then(|| format!("  {p}: {changes}")));
        }
        lines
    }

    /// What the adversary chooses in a step.
    fn choices(&self, step: usize) -> Vec<String> {
        let (reader, prime) = (self.reader, "_".repeat(step));
        let of = |name: &str, p: Pid| reader.element(&format!("{name}{prime}"), &[at(p)]);

        let mut choices = vec![];
        for p in self.correct() {
            let Some(Element::Set(heard)) = of("HO", p) else { continue };
            let missed = Pid::all(reader.model.n as usize).filter(|q| !heard.contains(&at(*q)));
            let missed = Vec::from_iter(missed.map(|q| q.to_string())).join(", ");
            choices.extend((!missed.is_empty()).then(|| format!("{p} does not hear {missed}")));
        }
        if choices.is_empty() {
            choices.push("no message is lost".into());
        }

        let heads = self.correct().filter(|p| of("coin", *p) == Some(&Element::Bool(true)));
        choices.extend(heads.map(|p| format!("the coin of {p} is true")));

        let extension = Extension::of(self.algorithm);
        let request = Sort::Option(Box::new(self.algorithm.request.clone()));
        for p in self.correct() {
            let (request, events) = match &extension {
                Some(extension) => {
                    let chosen = Chosen { reader, algorithm: self.algorithm, extension, step };
                    (chosen.request(p), chosen.events(p))
                }
                None => (Some(reader.text("request", &prime, &request, &[at(p)])), None),
            };
            let request = request.filter(|text| text != "None");
            choices.extend(request.map(|text| format!("the request of {p} is {text}")));
            choices.extend(events.map(|text| format!("at {p}: {text}")));
        }
        choices
    }

    fn correct(&self) -> impl Iterator<Item = Pid> {
        Pid::all(self.reader.model.n as usize).filter(|p| !self.reader.is_faulty(*p))
    }

    fn fields(&self) -> impl Iterator<Item = &Field> {
        self.algorithm.fields.iter().filter(|field| !is_hidden(field.name))
    }

    fn value(&self, field: &Field, copy: usize, p: Pid) -> String {
        self.reader.text(field.name, &"_".repeat(copy), &field.sort, &[at(p)])
    }
}

fn at(p: Pid) -> Element {
    Element::Member(p.index() as u32)
}
