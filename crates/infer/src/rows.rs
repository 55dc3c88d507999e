//! Rows, and the cheapest clause that tells one row from many.
//!
//! A *row* has the truth values of all atoms for some processes and a key in one state. A clause
//! holds in a state if it holds in each of its rows. A clause that is false in a row r and true in
//! the rows P has, for each row of P, an atom on which that row differs from r. So the clause is a
//! hitting set, and a branch-and-bound search finds the cheapest without listing candidates.
//!
//! Example: with the atoms a, b, c, the clause `!a || c` excludes the row 110 and allows 010
//! and 111.

use rustc_hash::FxHashSet;

/// The most branches of the search for one row. Beyond them it answers with the best clause so far.
const MAX_BRANCHES: u32 = 40_000;

/// An atom or its negation.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Literal {
    pub atom: usize,
    pub positive: bool,
}

/// A bit for each atom.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Row(Box<[u64]>);

impl Row {
    pub(crate) fn new(values: impl ExactSizeIterator<Item = bool>) -> Row {
        let mut words = vec![0; values.len().div_ceil(64)];
        for (atom, value) in values.enumerate() {
            words[atom / 64] |= u64::from(value) << (atom % 64);
        }
        Row(words.into())
    }
    fn has(&self, atom: usize) -> bool {
        self.0[atom / 64] >> (atom % 64) & 1 == 1
    }
    pub(crate) fn violates(&self, clause: &[Literal]) -> bool {
        clause.iter().all(|literal| self.has(literal.atom) != literal.positive)
    }
}

/// The rows that every clause must allow, in the order in which they were added.
#[derive(Clone, Default)]
pub(crate) struct Allowed {
    rows: Vec<Row>,
    known: FxHashSet<Row>,
}

impl Allowed {
    /// Returns how many rows are new.
    pub(crate) fn extend(&mut self, rows: Vec<Row>) -> usize {
        let before = self.rows.len();
        self.rows.extend(rows.into_iter().filter(|row| self.known.insert(row.clone())));
        self.rows.len() - before
    }
    pub(crate) fn rows(&self) -> &[Row] {
        &self.rows
    }
}

/// How an atom uses the key.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Key {
    Absent,
    /// As a number of the dimension at this position.
    Of(usize),
    /// As a number of an unknown dimension.
    Any,
    /// It has an old message of this round in the place of the key.
    Message(usize),
}

impl Key {
    pub(crate) fn message(self) -> Option<usize> {
        if let Key::Message(round) = self { Some(round) } else { None }
    }

    /// Whether the atom may occur in a clause whose guard uses the key like this.
    fn fits(self, guard: Key) -> bool {
        match (self, guard) {
            (Key::Of(own), Key::Of(other)) => own == other,
            (Key::Message(_), _) | (_, Key::Message(_)) => self == Key::Absent || self == guard,
            _ => self == Key::Absent || guard != Key::Absent,
        }
    }
}

/// Which clauses there are.
#[derive(Clone, Debug)]
pub(crate) struct Grammar {
    /// For each atom the cost of its negation and its own, if the literal is permitted.
    pub costs: Vec<[Option<u32>; 2]>,
    pub keys: Vec<Key>,
    /// The atoms that say that the key is in a collection. A clause with the key has the negation
    /// of one, besides its other literals.
    pub guards: Vec<usize>,
    /// The atoms that occur only alone.
    pub wholes: Vec<usize>,
    pub max_literals: usize,
    /// No clause contains all literals of one of these, unless it has a further one that is exempt.
    pub banned: Vec<Vec<Literal>>,
    pub exempt: Vec<Literal>,
}

impl Grammar {
    /// `None` if the clause does not belong to the grammar.
    pub(crate) fn cost(&self, clause: &[Literal]) -> Option<u32> {
        let costs = clause.iter().map(|it| self.costs[it.atom][usize::from(it.positive)]);
        if self.is_banned(clause) { None } else { costs.sum() }
    }
    /// The same clauses, with a higher cost for the marked atoms.
    pub(crate) fn with_surcharge(&self, marked: &[bool], surcharge: u32) -> Grammar {
        let mut grammar = self.clone();
        for (costs, _) in grammar.costs.iter_mut().zip(marked).filter(|(_, is_marked)| **is_marked)
        {
            costs.iter_mut().flatten().for_each(|cost| *cost += surcharge);
        }
        grammar
    }
    /// Whether it has every clause of `other`, apart from bans.
    pub(crate) fn includes(&self, other: &Grammar) -> bool {
        let mut costs = self.costs.iter().flatten().zip(other.costs.iter().flatten());
        self.max_literals >= other.max_literals
            && costs.all(|(own, other)| own.is_some() || other.is_none())
    }
    pub(crate) fn is_banned(&self, clause: &[Literal]) -> bool {
        let is_exempt = |banned: &[Literal]| {
            self.exempt.iter().any(|literal| clause.contains(literal) && !banned.contains(literal))
        };
        self.banned.iter().any(|banned| {
            banned.iter().all(|literal| clause.contains(literal)) && !is_exempt(banned)
        })
    }

    /// The cheapest clause below the cost `bound` that one of `rows` violates and no allowed row
    /// does. Adds its branches to `work`.
    pub(crate) fn separate(
        &self,
        rows: &[Row],
        allowed: &Allowed,
        bound: u32,
        work: &mut u64,
    ) -> Option<Vec<Literal>> {
        let mut targets: Vec<Target<'_>> = vec![];
        for row in rows.iter().filter(|row| !allowed.known.contains(row)) {
            let is_usable = |guard: &usize| row.has(*guard) && self.costs[*guard][0].is_some();
            let guards = self.guards.iter().copied().filter(is_usable);
            for guard in std::iter::once(None).chain(guards.map(Some)) {
                targets.extend(Target::new(self, row, guard, allowed, work));
            }
        }
        let cheapest = self.costs.iter().flatten().flatten().copied().min().unwrap_or(1);
        let mut search = Search {
            grammar: self,
            cheapest,
            bound,
            best: None,
            chosen: vec![],
            branches: 0,
            work,
        };
        // Short clauses come first, because their costs prune the search for longer ones.
        for length in 0..=self.max_literals {
            for target in &targets {
                search.chosen = target.guard.into_iter().collect();
                search.branches = 0;
                let cost = target.guard.and_then(|guard| self.costs[guard][0]).unwrap_or(0);
                search.extend(target, target.permitted.clone(), 0, cost, length);
            }
        }
        search.best
    }
}

/// A row to exclude.
struct Target<'a> {
    row: &'a Row,
    guard: Option<usize>,
    /// The atoms whose literal is permitted and false in the row.
    permitted: Vec<u64>,
    /// The allowed rows that the guard does not allow already. Those that differ from the row in the
    /// fewest permitted atoms come first.
    others: Vec<&'a Row>,
}

impl<'a> Target<'a> {
    /// `None` if no clause can exclude the row.
    fn new(
        grammar: &Grammar,
        row: &'a Row,
        guard: Option<usize>,
        allowed: &'a Allowed,
        work: &mut u64,
    ) -> Option<Target<'a>> {
        let key = guard.map_or(Key::Absent, |guard| grammar.keys[guard]);
        let is_permitted = |atom: usize| {
            grammar.costs[atom][usize::from(!row.has(atom))].is_some()
                && grammar.keys[atom].fits(key)
        };
        let permitted = Row::new((0..grammar.costs.len()).map(is_permitted)).0.into_vec();
        let mut sizes = vec![];
        for other in allowed.rows.iter().filter(|other| guard.is_none_or(|guard| other.has(guard)))
        {
            let size: u32 = difference(row, other, &permitted).map(u64::count_ones).sum();
            if size == 0 {
                return None;
            }
            sizes.push((size as usize, other));
        }
        *work += (allowed.rows.len() * (4 + permitted.len()) / 16) as u64;
        Some(Target { row, guard, permitted, others: by_size(&sizes) })
    }
}

/// The rows in the order of their sizes. A counting sort, because this is where a search spends its
/// time.
fn by_size<'a>(rows: &[(usize, &'a Row)]) -> Vec<&'a Row> {
    let largest = rows.iter().map(|(size, _)| *size).max().unwrap_or(0);
    let mut starts = vec![0; largest + 2];
    rows.iter().for_each(|(size, _)| starts[size + 1] += 1);
    (1..starts.len()).for_each(|size| starts[size] += starts[size - 1]);

    let mut sorted: Vec<&Row> = rows.iter().map(|(_, row)| *row).collect();
    for (size, row) in rows {
        sorted[starts[*size]] = row;
        starts[*size] += 1;
    }
    sorted
}

fn difference<'a>(
    row: &'a Row,
    other: &'a Row,
    permitted: &'a [u64],
) -> impl Iterator<Item = u64> + 'a {
    row.0.iter().zip(&other.0).zip(permitted).map(|((a, b), permitted)| (a ^ b) & permitted)
}

struct Search<'a> {
    grammar: &'a Grammar,
    /// The least cost of a literal.
    cheapest: u32,
    bound: u32,
    best: Option<Vec<Literal>>,
    chosen: Vec<usize>,
    branches: u32,
    work: &'a mut u64,
}

impl Search<'_> {
    /// Adds at most `length` of the `free` atoms to the chosen ones, which tell the row from the
    /// first `from` others.
    fn extend(
        &mut self,
        target: &Target<'_>,
        mut free: Vec<u64>,
        from: usize,
        cost: u32,
        length: usize,
    ) {
        self.branches += 1;
        let others = (from..).zip(&target.others[from..]);
        let mut scanned = 0;
        let mut missed = others.inspect(|_| scanned += 1).filter(|(_, other)| {
            self.chosen.iter().all(|atom| other.has(*atom) == target.row.has(*atom))
        });
        let Some((first, other)) = missed.next() else { return self.accept(target, cost) };
        if length == 0 || cost + self.cheapest >= self.bound || self.branches > MAX_BRANCHES {
            return;
        }
        let mut candidates: Vec<u64> = difference(target.row, other, &free).collect();
        // The last atom has to hit all remaining sets.
        let is_last = length == 1 || cost + 2 * self.cheapest >= self.bound;
        while is_last && candidates.iter().any(|word| *word != 0) {
            let Some((_, other)) = missed.next() else { break };
            let words = target.row.0.iter().zip(&other.0);
            candidates.iter_mut().zip(words).for_each(|(candidate, (a, b))| *candidate &= a ^ b);
        }
        *self.work += 2 + scanned / 12;
        for (index, mut word) in candidates.into_iter().enumerate() {
            while word != 0 {
                let atom = index * 64 + word.trailing_zeros() as usize;
                word &= word - 1;
                // Later branches need not try this atom again.
                free[index] &= !(1 << (atom % 64));
                let own = self.grammar.costs[atom][usize::from(!target.row.has(atom))];
                let cost = cost + own.unwrap_or(self.bound);
                if cost < self.bound {
                    self.chosen.push(atom);
                    if is_last {
                        self.accept(target, cost)
                    } else {
                        self.extend(target, free.clone(), first + 1, cost, length - 1)
                    }
                    self.chosen.pop();
                }
            }
        }
    }

    fn accept(&mut self, target: &Target<'_>, cost: u32) {
        let literal = |&atom: &usize| Literal { atom, positive: !target.row.has(atom) };
        let mut clause = Vec::from_iter(self.chosen.iter().map(literal));
        clause.sort_unstable();

        let has_whole = self.chosen.iter().any(|atom| self.grammar.wholes.contains(atom));
        let is_well_formed = !has_whole || clause.len() == 1;
        if cost < self.bound && !self.grammar.is_banned(&clause) && is_well_formed {
            (self.bound, self.best) = (cost, Some(clause));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand_xoshiro::SplitMix64;
    use rand_xoshiro::rand_core::{RngCore, SeedableRng};

    const ATOMS: usize = 7;

    fn row(bits: u64) -> Row {
        Row::new((0..ATOMS).map(|atom| bits >> atom & 1 == 1))
    }

    #[test]
    fn the_clause_is_as_cheap_as_the_best_of_all_clauses() {
        let mut random = SplitMix64::seed_from_u64(1);
        let mut next = |bound: u64| random.next_u64() % bound;
        let mut outcomes = [0; 2];
        for _ in 0..400 {
            let costs = (0..ATOMS)
                .map(|_| [(); 2].map(|()| (next(6) > 0).then(|| 10 + next(10) as u32)))
                .collect();
            let keys =
                (0..ATOMS).map(|atom| if atom < 3 { Key::Any } else { Key::Absent }).collect();
            let grammar = Grammar {
                costs,
                keys,
                guards: vec![0],
                wholes: vec![],
                max_literals: 3,
                banned: vec![],
                exempt: vec![],
            };
            let mut allowed = Allowed::default();
            allowed.extend((0..next(60)).map(|_| row(next(128))).collect());
            let targets = [row(next(128)), row(next(128))];
            let separates =
                |clause: &[Literal]| allowed.rows().iter().all(|row| !row.violates(clause));
            let all = targets
                .iter()
                .flat_map(|target| (0..1 << ATOMS).map(move |set: u32| (target, set)));
            let costs = all.filter_map(|(target, set)| {
                let is_guarded = set & 1 == 1 && target.has(0);
                let clause: Vec<Literal> = (0..ATOMS)
                    .filter(|atom| set >> atom & 1 == 1)
                    .map(|atom| Literal { atom, positive: !target.has(atom) })
                    .collect();
                let fits =
                    (is_guarded || set & 7 == 0) && clause.len() <= 3 + usize::from(is_guarded);
                grammar.cost(&clause).filter(|_| fits && separates(&clause))
            });
            let found = grammar.separate(&targets, &allowed, 1000, &mut 0);
            assert_eq!(found.as_ref().and_then(|clause| grammar.cost(clause)), costs.min());
            assert!(
                found.iter().all(|clause| separates(clause)
                    && targets.iter().any(|target| target.violates(clause)))
            );
            outcomes[usize::from(found.is_some())] += 1;
        }
        assert!(outcomes.iter().all(|count| *count > 20), "{outcomes:?}");
    }
}
