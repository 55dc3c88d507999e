//! What single processes send in one round, and which outcomes they have with a list of incoming
//! messages. All of it comes from the stepper, so a round means the same as for rows.
//!
//! Example: a client that reads a request in `send` has one *way* to send for each request.

use super::effort::{Effort, Stop};
use crate::footprint::Fields;
use crate::hash::{FastMap, Interner, Slices};
use crate::joint::Numbered;
use crate::judge::Judge;
use crate::step::{Draws, Failure, STUCK, Single, Stepper, distinct};
use heardof_core::ir::adversary::Extension;
use std::collections::BTreeSet;
use std::ops::Range;

/// The number of a list of messages or of words.
pub(crate) type List = u32;

/// Set in an outcome whose step violates a property. [`STUCK`] has it too.
pub(crate) const VIOLATES: u32 = 1 << 31;

/// In the place of a message: its sender has halted.
const HALTED: u32 = u32::MAX;

/// What all parts of a search on diagrams work with.
pub(crate) struct Tools<'a, 'm, 'j> {
    pub stepper: &'a mut Stepper<'m>,
    pub judge: &'a mut Judge<'j>,
    pub effort: Effort<'a>,
    /// The first local states.
    pub firsts: Vec<u32>,
    /// The first row. It supplies the processes that a formula does not read.
    pub start: Vec<u32>,
}

impl Tools<'_, '_, '_> {
    /// The row before `round` that begins with these words.
    pub(crate) fn row(&self, words: &[u32], round: usize) -> Vec<u32> {
        let mut row = self.start.clone();
        row[..words.len()].copy_from_slice(words);
        row[self.stepper.set.n] = round as u32;
        row
    }
}

/// One way in which a process in some state sends.
#[derive(Clone, Copy)]
struct Way {
    word: u32,
    /// One for each receiver.
    messages: List,
    seat: u32,
}

/// What the outcomes of a process depend on, besides the messages of the others.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Seat {
    p: usize,
    /// The word of a state that agrees with its own on the fields that the round touches.
    representative: u32,
    own_message: u32,
    activity: Activity,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Activity {
    /// It sends with these coins and requests.
    Runs(Draws),
    /// The same, and its `update` reads no message.
    IsDeaf(Draws),
    HasHalted,
    /// Its `send` has no result.
    IsStuck,
}

/// The moves of the processes of one layer.
pub(crate) struct Moves<'a> {
    pub lists: Slices<u32>,
    rule: &'a Numbered,
    round: usize,
    /// The properties of steps that mark an outcome.
    properties: Vec<usize>,
    /// By process and word: a range of `ways`.
    ranges: Vec<FastMap<u32, Range<u32>>>,
    ways: Vec<Way>,
    seats: Interner<Seat>,
    /// By seat and messages from above and below: the next local states of its representative.
    results: FastMap<[u32; 3], List>,
    /// By results and way: the outcomes.
    applied: FastMap<[u32; 2], List>,
    /// The processes, each with a word in which a restart changes more than ghost fields.
    restarts: BTreeSet<(usize, u32)>,
    /// Some outcome is stuck, or violates a property.
    has_marks: bool,
    /// Only limits can react to a restart.
    limited: Option<Extension>,
}

impl<'a> Moves<'a> {
    /// The moves in `round` of processes that have these `words`.
    pub(crate) fn new(
        stepper: &mut Stepper<'_>,
        rule: &'a Numbered,
        round: usize,
        words: &[Vec<u32>],
        properties: Vec<usize>,
    ) -> Moves<'a> {
        let extension = Extension::of(stepper.set.machine.algorithm());
        let mut moves = Moves {
            lists: Slices::default(),
            rule,
            round,
            properties,
            ranges: vec![FastMap::default(); words.len()],
            ways: vec![],
            seats: Interner::default(),
            results: FastMap::default(),
            applied: FastMap::default(),
            restarts: BTreeSet::new(),
            has_marks: false,
            limited: extension.filter(|it| !it.limits().is_empty()),
        };

        let mut sendings = vec![];
        let mut listens = vec![false; words.len()];
        for (p, words) in words.iter().enumerate() {
            let mut deafness = FastMap::default();
            for word in words.iter().copied() {
                for (messages, activity) in moves.sendings(stepper, (p, word), &mut deafness) {
                    listens[p] |= !rule.rule.is_trivial() || matches!(activity, Activity::Runs(_));
                    sendings.push((p, word, messages, activity));
                }
            }
        }

        for (p, word, mut messages, activity) in sendings {
            // Messages that nobody reads would only split the results of a node.
            messages.iter_mut().zip(&listens).filter(|(_, is)| !**is).for_each(|(m, _)| *m = 0);
            let representative = stepper.seat_representative(round % stepper.rounds, word);
            let seat = Seat { p, representative, own_message: messages[p], activity };

            let number = moves.ways.len() as u32;
            let messages = moves.lists.number(&messages);
            moves.ways.push(Way { word, messages, seat: moves.seats.number(seat) });
            moves.ranges[p].entry(word).or_insert(number..number).end += 1;
        }
        moves
    }

    /// `deafness` has what is known of this process, by representative and draws.
    fn sendings(
        &self,
        stepper: &mut Stepper<'_>,
        (p, word): (usize, u32),
        deafness: &mut FastMap<(u32, Draws), bool>,
    ) -> Vec<(Vec<u32>, Activity)> {
        let n = stepper.set.n;
        let representative = stepper.seat_representative(self.round % stepper.rounds, word);
        let mut single = Single::new(stepper, self.rule, self.round, p);
        match single.sendings(word) {
            Err(_) => vec![(vec![0; n], Activity::IsStuck)],
            // Only a predicate can tell a halted process from a silent one.
            Ok(None) if self.rule.rule.is_trivial() => vec![(vec![0; n], Activity::HasHalted)],
            Ok(None) => vec![(vec![HALTED; n], Activity::HasHalted)],
            Ok(Some(all)) => Vec::from_iter(all.into_iter().map(|(messages, draws)| {
                let known = deafness.entry((representative, draws));
                let is_deaf = *known.or_insert_with(|| single.is_deaf(word, draws));
                let activity = if is_deaf { Activity::IsDeaf } else { Activity::Runs };
                (messages.to_vec(), activity(draws))
            })),
        }
    }

    /// The ways of process `p` in the state `word`, which is one of those of the layer.
    #[inline]
    pub(crate) fn ways(&self, p: usize, word: u32) -> Range<u32> {
        self.ranges[p][&word].clone()
    }

    #[inline]
    pub(crate) fn messages(&self, way: u32) -> List {
        self.ways[way as usize].messages
    }

    /// Whether some outcome so far is [`STUCK`], or has the mark [`VIOLATES`].
    pub(crate) fn has_marks(&self) -> bool {
        self.has_marks
    }

    /// Each process, with the words in which its restart was found to change more than ghost fields.
    pub(crate) fn restarts(&self) -> impl Iterator<Item = (usize, u32)> {
        self.restarts.iter().copied()
    }

    /// The next words of a process that gets these messages from the earlier and the later ones.
    /// There is at least one. It may be [`STUCK`], or have the mark [`VIOLATES`].
    #[inline]
    pub(crate) fn outcomes(
        &mut self,
        tools: &mut Tools<'_, '_, '_>,
        way: u32,
        [above, below]: [List; 2],
    ) -> Result<List, Stop> {
        let seat = self.ways[way as usize].seat;
        let results = match self.results.get(&[seat, above, below]) {
            Some(results) => *results,
            None => self.compute(tools, way, [above, below])?,
        };
        Ok(match self.applied.get(&[results, way]) {
            Some(outcomes) => *outcomes,
            None => self.apply(tools, way, results),
        })
    }

    fn compute(
        &mut self,
        tools: &mut Tools<'_, '_, '_>,
        way: u32,
        [above, below]: [List; 2],
    ) -> Result<List, Stop> {
        let number = self.ways[way as usize].seat;
        let Seat { p, representative, own_message, activity } = *self.seats.value(number);
        let mut incoming = [self.lists.get(above), &[own_message], self.lists.get(below)].concat();
        let mut active = 0;
        for (q, message) in incoming.iter_mut().enumerate() {
            active |= u64::from(*message != HALTED) << q;
            *message = if *message == HALTED { 0 } else { *message };
        }

        let now = tools.stepper.now(representative);
        let mut single = Single::new(tools.stepper, self.rule, self.round, p);
        let result = match activity {
            Activity::Runs(draws) | Activity::IsDeaf(draws) => {
                single.outcomes(representative, draws, active, &incoming)
            }
            Activity::HasHalted => single.admits_silence(active).map(|()| vec![now]),
            Activity::IsStuck => Err(Failure::Stuck),
        };
        let locals = match result {
            Ok(locals) => locals,
            Err(Failure::Stuck) if !tools.stepper.signals.stopped() => vec![STUCK],
            // The rows know whether a dead end cuts off all runs.
            Err(_) => return Err(Stop::NeedsRows),
        };

        let results = self.lists.number(&locals);
        self.results.insert([number, above, below], results);
        Ok(results)
    }

    /// The outcomes of the process itself, given those of its representative.
    fn apply(&mut self, tools: &mut Tools<'_, '_, '_>, way: u32, results: List) -> List {
        let Way { word, seat, .. } = self.ways[way as usize];
        let p = self.seats.value(seat).p;
        let mut single = Single::new(tools.stepper, self.rule, self.round, p);
        let moved = self.lists.get(results).iter().map(|local| single.moved(word, *local));
        let mut outcomes = distinct(moved.collect());

        if outcomes != [STUCK] {
            if self.has_effective_restart(tools.stepper, &outcomes) {
                self.restarts.insert((p, word));
            }
            self.mark_violations(tools, (p, word), &mut outcomes);
        }

        self.has_marks |= outcomes.iter().any(|word| word & VIOLATES != 0);
        let outcomes = self.lists.number(&outcomes);
        self.applied.insert([results, way], outcomes);
        outcomes
    }

    /// Whether an outcome with a restart differs from all without one, in more than ghost fields.
    fn has_effective_restart(&self, stepper: &mut Stepper<'_>, outcomes: &[u32]) -> bool {
        let Some(extension) = &self.limited else { return false };
        let fields = Fields::of(stepper.set.machine.algorithm().fields.iter().map(|it| !it.ghost));

        let mut classes = [BTreeSet::new(), BTreeSet::new()];
        for word in outcomes {
            let local = stepper.now(*word);
            let has_restarted = extension.is_limited(stepper.locals.value(local));
            classes[usize::from(has_restarted)].insert(stepper.locals.class(fields, local));
        }
        !classes[1].is_subset(&classes[0])
    }

    fn mark_violations(
        &self,
        tools: &mut Tools<'_, '_, '_>,
        (p, word): (usize, u32),
        outcomes: &mut [u32],
    ) {
        if self.properties.is_empty() {
            return;
        }
        let mut old = tools.row(&[], self.round);
        let mut new = tools.row(&[], tools.stepper.next_round(self.round));
        old[p] = word;

        let Tools { stepper, judge, firsts, .. } = tools;
        for outcome in outcomes {
            new[p] = *outcome;
            let mut holds = |spec: &usize| {
                judge.step_holds_for(stepper, *spec, 1 << p, (&old, &new), firsts) == Ok(true)
            };
            if !self.properties.iter().all(&mut holds) {
                *outcome |= VIOLATES;
            }
        }
    }
}
