//! What the runs and the formulas of a design say of conditions, before these become atoms.
//!
//! Example: `s[i].balance != 0` occurs only at the server, so no atom compares that of a client.

use crate::finite::{Dimension, Dimensions};
use crate::probes::{Span, functions, with};
use crate::runs::{Runs, Share};
use crate::scale::Scale;
use crate::term::{Node, Term};
use heardof_check::run::role_sizes;
use heardof_core::Sort;
use heardof_core::ir::{Algorithm, SpecText};
use heardof_prove::lower::open::open;

/// The most processes of a small system.
pub(crate) const MAX_PROCESSES: i64 = 8;
/// Tells the comparison of a number from that of the variant around it. It fits every type.
pub(crate) const MARKER: i64 = 77;
/// At about so many points of each round a law is tested. The search tests its clauses at all.
const LAW_POINTS: usize = 3000;

pub(crate) struct Survey {
    algorithm: Algorithm,
    scale: Scale,
    /// The sort of the variable k.
    key: Option<Sort>,
    /// The numbers of processes that have runs, in ascending order.
    admitted: Vec<i64>,
    /// The position among them of the size with which the runs begin.
    usual: usize,
    runs: Runs,
}

impl Survey {
    /// Takes runs with three processes, or with as many as give each role two. `None` if there are
    /// no runs.
    pub(crate) fn new(algorithm: &Algorithm, scale: Scale, key: Option<Sort>) -> Option<Survey> {
        let mut runs = Runs::new(algorithm, scale.clone(), key.clone())?;
        let admitted = Vec::from_iter((1..=MAX_PROCESSES).filter(|n| runs.exist(*n)));
        let contended = role_sizes(algorithm, &[]).contended().max(3) as i64;
        let usual = admitted.partition_point(|n| *n <= contended).saturating_sub(1);

        runs.explore(*admitted.get(usual)?, Share::Whole);
        Some(Survey { algorithm: algorithm.clone(), scale, key, admitted, usual, runs })
    }

    pub(crate) fn scale(&self) -> &Scale {
        &self.scale
    }

    /// The sizes up to that of the first runs, and the larger ones.
    pub(crate) fn sizes(&self) -> (&[i64], &[i64]) {
        self.admitted.split_at(self.usual + 1)
    }

    /// The work so far, in propagations.
    pub(crate) fn work(&self) -> u64 {
        self.runs.work()
    }

    /// The properties of one state that a run violates.
    pub(crate) fn violated(&mut self) -> Vec<String> {
        self.runs.violated()
    }

    /// The run that violates one of them.
    pub(crate) fn violation(&self, name: &str) -> Option<heardof_check::Violation> {
        self.runs.violation(name)
    }

    /// For each condition, whether it holds somewhere in some run, or cannot be evaluated.
    pub(crate) fn occur(&mut self, conditions: &[Term]) -> Vec<bool> {
        let rounds = self.rounds_with(conditions, usize::MAX).into_iter();
        rounds.map(|count| count != Some(0)).collect()
    }

    /// For each condition, whether it holds everywhere before some round.
    pub(crate) fn are_laws(&mut self, conditions: &[Term]) -> Vec<bool> {
        let negations = Vec::from_iter(conditions.iter().map(|it| Node::Not.of(&[it])));
        let rounds = self.rounds_with(&negations, LAW_POINTS).into_iter();
        rounds.map(|count| count.is_some_and(|it| it < self.algorithm.rounds.len())).collect()
    }

    /// For each condition, the dimension of the number that it compares with [`MARKER`].
    pub(crate) fn dimensions(&self, conditions: &[Term]) -> Vec<Option<Dimension>> {
        let mut found = vec![None; conditions.len()];
        let (positions, functions) = self.well_typed(conditions);
        let scaled = self.scale.apply(self.algorithm.clone());
        let Ok(open) = open(&with(&scaled, &functions), functions.len()) else {
            return found;
        };

        let dimensions = Dimensions::of(&open);
        for (position, atom) in positions.into_iter().zip(&open.atoms) {
            found[position] =
                atom.and_then(|atom| dimensions.compared_with(&open.terms, atom.before?, MARKER));
        }
        found
    }

    /// All runs for a search with these atoms. They include larger sizes, because many clauses
    /// hold only for want of another process.
    pub(crate) fn into_runs(
        mut self,
        terms: &[&Term],
        atoms: &[SpecText],
        has_quorums: bool,
    ) -> Vec<Runs> {
        let usual = self.admitted[self.usual];
        let larger = Vec::from_iter(self.sizes().1.iter().copied().take(2));
        if has_quorums && let [next, _] = larger[..] {
            self.runs.explore(next, Share::Whole);
        }
        larger.last().into_iter().for_each(|n| self.runs.explore(*n, Share::Part));

        // A clause may hold only because the constants are small.
        let mut all = vec![self.runs];
        if !self.scale.is_real()
            && let Some(mut real) = Runs::new(&self.algorithm, Scale::default(), self.key)
        {
            real.explore(usual, Share::Part);
            all.push(real);
        }

        all.retain_mut(|runs| runs.load(&self.algorithm, terms, atoms).is_some());
        all
    }

    /// For each well-typed condition, before how many rounds it holds somewhere.
    fn rounds_with(&mut self, conditions: &[Term], points: usize) -> Vec<Option<usize>> {
        let mut counts = vec![None; conditions.len()];
        let (positions, functions) = self.well_typed(conditions);
        let terms = Vec::from_iter(positions.iter().map(|position| &conditions[*position]));

        if self.runs.load(&self.algorithm, &terms, &functions).is_some() {
            for (atom, position) in positions.into_iter().enumerate() {
                counts[position] = Some(self.runs.rounds_with(atom, points));
            }
        }
        counts
    }

    fn well_typed(&self, conditions: &[Term]) -> (Vec<usize>, Vec<SpecText>) {
        let all = functions(&self.algorithm, conditions, Span::State).into_iter().enumerate();
        all.filter_map(|(position, function)| Some((position, function?))).unzip()
    }
}
