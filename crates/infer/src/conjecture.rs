//! Runs the search for each requirement, level by level, and conjectures invariants for those that
//! hold in all small systems.

use crate::atoms::Tier;
use crate::budget::{Account, Budget};
use crate::finite::Size;
use crate::pass::{Level, Pass};
use crate::rows::Literal;
use crate::search::{ClauseId, Failure, Item, Search};
use crate::survey::MAX_PROCESSES;
use crate::system::System;
use heardof_prove::condition::ConditionKind;
use heardof_prove::lower::open::OpenGoal;
use heardof_prove::name::Topic;
use std::collections::{BTreeMap, BTreeSet};

/// The work of a glance at all requirements, in propagations.
const GLANCE_WORK: u64 = 40_000_000;
/// The same for a stage of progress, which is not the purpose of the search.
const LIVENESS_WORK: u64 = 30_000_000;
/// The same for the clauses that are inductive by themselves.
const INDUCTIVE_WORK: u64 = 20_000_000;
/// The same for the removal of needless clauses.
const MINIMIZING_WORK: u64 = 50_000_000;

/// Whether a condition is about liveness, and not about a rank. The invariants of a rank are sought
/// like those of a property.
fn is_of_stage(goal: &OpenGoal) -> bool {
    goal.condition.kind == ConditionKind::Liveness
        && !matches!(goal.condition.topic(), Some(Topic::NeverRises { .. } | Topic::Falls { .. }))
}

/// The conditions of one requirement, or those about the definedness of the algorithm.
struct Group {
    /// Positions among the goals of the system.
    conditions: Vec<usize>,
    /// The level that has proved it, or is to be tried next. `None` once it is given up.
    level: Option<Level>,
    /// The levels that have no clauses for it.
    failed: Vec<Level>,
    work: u64,
}

/// Clauses that are inductive in all small systems, and the conditions that they imply there.
#[derive(Clone)]
pub(crate) struct Conjecture {
    /// By requirement, the names of its conditions and the items that they need.
    pub implied: Vec<(Vec<String>, BTreeSet<Item>)>,
}

impl Conjecture {
    /// Each clause with the rounds before which it is needed.
    pub(crate) fn clauses(&self) -> BTreeMap<ClauseId, BTreeSet<usize>> {
        let mut clauses: BTreeMap<ClauseId, BTreeSet<usize>> = BTreeMap::new();
        self.implied
            .iter()
            .flat_map(|(_, items)| items)
            .for_each(|(round, clause)| _ = clauses.entry(*clause).or_default().insert(*round));
        clauses
    }
    /// The conditions that need some clause.
    pub(crate) fn conditions(&self) -> BTreeSet<&str> {
        self.implied
            .iter()
            .filter(|(_, items)| !items.is_empty())
            .flat_map(|(names, _)| names)
            .map(String::as_str)
            .collect()
    }
}

pub(crate) struct Conjecturer<'a> {
    system: &'a System,
    account: Account<'a>,
    pub search: Search<'a>,
    groups: Vec<Group>,
    /// The work at which the search for all requirements ends.
    limit: u64,
}

impl<'a> Conjecturer<'a> {
    pub(crate) fn new(system: &'a System, budget: &'a Budget<'a>) -> Self {
        let search = Search::new(system);
        let Pass { work, levels, .. } = *system.pass;
        let mut groups: Vec<((bool, &Option<String>), Group)> = vec![];
        for (number, goal) in system.open.goals.iter().enumerate() {
            let key = (is_of_stage(goal), &goal.requirement);
            let position =
                groups.iter().position(|(known, _)| *known == key).unwrap_or_else(|| {
                    groups.push((
                        key,
                        Group {
                            conditions: vec![],
                            level: Some(levels[0]),
                            failed: vec![],
                            work: if key.0 { LIVENESS_WORK } else { work },
                        },
                    ));
                    groups.len() - 1
                });
            let group = &mut groups[position].1;
            group.conditions.push(number);
            if !system
                .open
                .terms
                .occurring(&[goal.condition.goal])
                .is_disjoint(&system.open.symbols.inputs)
            {
                group.level = levels.iter().copied().find(|level| level.tier >= Tier::Inputs);
            }
        }
        // Definedness comes first, because the formulas of a round say nothing true without it.
        groups.sort_by_key(|((is_of_stage, requirement), _)| (*is_of_stage, requirement.is_some()));
        Conjecturer {
            system,
            account: budget.account(),
            search,
            limit: u64::MAX,
            groups: groups.into_iter().map(|(_, group)| group).collect(),
        }
    }

    pub(crate) fn literals(&self, clause: ClauseId) -> &[Literal] {
        &self.search.clauses()[clause]
    }

    /// The first conjecture, if little work finds one for all requirements.
    pub(crate) fn glance(&mut self) -> Option<Conjecture> {
        self.limit = self.search.work() + GLANCE_WORK;
        let conjecture = self.conjecture();
        self.limit = u64::MAX;
        self.lacking(&conjecture).is_empty().then_some(conjecture)
    }

    /// Searches, or goes on after the search was told something new.
    pub(crate) fn conjecture(&mut self) -> Conjecture {
        // Building the small systems is work too, even if none is left to ask.
        self.account.goes_on(self.search.work(), || "building small systems".into());

        // A later requirement may replace the support of a clause that an earlier one needs too.
        let mut revisions = None;
        while revisions.replace(self.search.revisions()) != Some(self.search.revisions()) {
            for level in Level::ALL {
                (0..self.groups.len()).for_each(|group| self.advance(group, level));
            }
        }
        let solved: Vec<&Group> =
            self.groups.iter().filter(|group| group.level.is_some()).collect();
        let conditions: Vec<usize> =
            solved.iter().flat_map(|group| &group.conditions).copied().collect();
        let limit = self.search.work() + MINIMIZING_WORK;
        self.search.minimize(&conditions, &|search| {
            self.account.goes_on(search.work(), || "removing needless clauses".into())
                && search.work() < limit
        });
        let names = |group: &Group| {
            group
                .conditions
                .iter()
                .map(|goal| self.system.open.goals[*goal].condition.name.clone())
                .collect()
        };
        let implied = solved
            .iter()
            .map(|group| (names(group), self.search.items(&group.conditions)))
            .collect();
        Conjecture { implied }
    }

    /// Proves a group if it is at this level, and otherwise moves it to the next.
    fn advance(&mut self, group: usize, level: Level) {
        let group = &mut self.groups[group];
        if group.level != Some(level) {
            return;
        }
        let limit = self.limit.min(self.search.work() + group.work);
        let outcome = group.conditions.iter().try_for_each(|&condition| {
            let name = &self.system.open.goals[condition].condition.name;
            let go_on = |search: &Search<'_>| {
                let state = || format!("{name}: {} clauses tried", search.clauses().len());
                self.account.goes_on(search.work(), state) && search.work() < limit
            };
            self.search.prove(condition, level, &go_on)
        });
        if let Err(failure) = outcome {
            // After a lack of work, a level with the same clauses continues the search.
            group.failed.extend((failure == Failure::NoClauses).then_some(level));
            let is_new = |next: Level| {
                !group.failed.iter().any(|failed| self.search.includes(*failed, next))
            };
            group.level =
                self.system.pass.levels.iter().copied().find(|next| *next > level && is_new(*next));
        }
    }

    /// The clauses so far that are inductive by themselves.
    pub(crate) fn inductive(&mut self) -> Conjecture {
        // This may use the part of the budget that the searches leave.
        let limit = self.search.work() + INDUCTIVE_WORK;
        let items = self.search.inductive(&|search| search.work() < limit);
        Conjecture { implied: vec![(vec![], items.unwrap_or_default())] }
    }

    /// Learns that a counterexample has `n` processes. Returns whether the search did not look at
    /// such systems so far.
    pub(crate) fn enlarge(&mut self, n: u32) -> bool {
        let n = i64::from(n);
        let longest = if self.system.dimensions.has_keys() && n <= 3 {
            3
        } else {
            1 + i64::from(self.system.dimensions.has_keys())
        };
        n <= MAX_PROCESSES && self.search.add_size(Size { n, longest })
    }

    /// Bans the dearest clause from which a condition follows. Returns whether there is one.
    pub(crate) fn ban_support(&mut self, condition: &str) -> bool {
        let number =
            self.system.open.goals.iter().position(|goal| goal.condition.name == condition);
        number
            .and_then(|number| self.search.dearest_support(number))
            .map(|clause| self.search.ban(clause))
            .is_some()
    }

    /// The requirements, apart from those about stages, that a conjecture does not imply. `None`
    /// stands for definedness.
    pub(crate) fn lacking(&self, conjecture: &Conjecture) -> BTreeSet<Option<String>> {
        let is_implied = |goal: &OpenGoal| {
            conjecture.implied.iter().any(|(names, _)| names.contains(&goal.condition.name))
        };
        let goals =
            self.system.open.goals.iter().filter(|goal| !is_of_stage(goal) && !is_implied(goal));
        goals.map(|goal| goal.requirement.clone()).collect()
    }
}
