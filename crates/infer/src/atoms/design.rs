//! The atoms for the design of a system, with clients and servers, old messages and timers.
//!
//! Besides the tests and comparisons of all passes, and those of `messages`, `bounds` and `laws`:
//!
//! | atom | example |
//! |---|---|
//! | a key that `init` names | `s[i].data.contains_key(&1)` |
//! | a relation has only j | `s.forall(\|q\| q == j \|\| !s[i].granted.contains(&q))` |
//! | i has the largest number | `s.forall(\|q\| s[q].epoch <= s[i].epoch)` |
//! | a quorum that stores the id of i | `2 * s.count(\|q\| s[q].leader == Some(i) && s[i].timer <= s[q].timer) > s.n()` |
//! | a majority of a role | `2 * s.count(\|q\| is_server(q) && s[q].done) > servers` |
//! | a later event | `s.exists(\|q\| (0..s[q].events.len()).any(\|l\| is_write(q, l) && s[i].time < time(q, l)))` |

use super::operand::{Form, Operand, Root};
use super::program::nodes;
use super::relation::{Test, equal, less};
use super::vocabulary::Vocabulary;
use super::{Generator, Kind, Placed, core, drop_largest, placed, usage};
use crate::histories::History;
use crate::term::{self, BODY, E, I, J, K, L, OTHER, Q, Term, number, over_processes, path, state};
use heardof_core::Sort;
use heardof_core::ir::Op;
use heardof_core::typed::{Node, Typed};

/// The largest key that an atom names. The small systems have no larger ones.
const MAX_NAMED_KEY: u64 = 2;

/// The process that has an operand, and the one that is its key.
const PAIRS: [[Term; 2]; 4] = [[I, J], [I, I], [J, I], [J, J]];

impl Generator {
    /// Keeps the operands that matter in the long runs.
    pub(super) fn place_by_usage(&mut self, vocabulary: Vocabulary<'_>) -> Placed {
        // "At most one" is a claim, and no quorum.
        self.thresholds.retain(|threshold| !threshold.is_two());
        let statistics = usage::statistics(&vocabulary);
        let Vocabulary { typed, mut operands, roles, .. } = vocabulary;
        let histories = History::all(&typed.source);
        let ghosts = typed.source.fields.iter().filter(|field| field.ghost);
        let records = Vec::from_iter(ghosts.filter(|field| field.sort.as_sequence().is_some()));
        let is_event = |operand: &Operand| records.iter().any(|field| reads(operand, field.name));

        // A ghost sequence records events. Their positions mean nothing, also to another process.
        operands.retain(|it| !is_event(it) || it.mentions(&K));
        operands.retain(|it| histories.iter().all(|history| !reads(it, &history.field)));
        // Only a tuple of numbers and ids, such as a ballot, says more than its parts.
        let is_rank =
            |sort: &Sort| matches!(sort, Sort::Nat | Sort::Word(_) | Sort::Phase | Sort::Pid);
        operands.retain(|it| !matches!(&it.sort, Sort::Tuple(parts) if !parts.iter().all(is_rank)));
        // The equality of a struct with collections is many conditions, and few are needed.
        let is_collection = |sort: &Sort| matches!(sort, Sort::Set(_) | Sort::Map(..));
        operands.retain(|it| {
            it.is_optional()
                || it.sort.as_btree().is_some()
                || !matches!(it.sort, Sort::Struct(..))
                || !it.sort.any(&is_collection)
        });

        operands.retain(|it| statistics.iter().all(|field| !reads(it, field)));
        let sorts = self.sorts.clone();
        let idle = usage::take_idle(self.survey(), &sorts, &mut operands);
        drop_largest(&mut operands);
        usage::measure(self.survey(), &mut operands, &path("true"));
        operands.extend(self.named_keys(typed, &operands));

        let mut both = placed(&operands, &PAIRS);
        both.retain(|it| !is_event(it) || !it.mentions(&state(&J)));
        let mut with_events = placed(&operands, &[[Q, I]]);
        with_events.retain(|it| matches!(it.root, Root::State | Root::Initial) && it.mentions(&Q));
        let timers = [&with_events[..], &placed(&idle, &[[Q, I]])].concat();
        let deadlines = self.constants.outlasting(&timers);

        // Of local time, only the distances to the own clock have a meaning.
        let is_time = |it: &Operand| self.constants.is_local_time(&it.sort);
        let times = Vec::from_iter(both.extract_if(.., |it| is_time(it)));
        let is_equated = |time: &Operand, it: &Term| {
            it.is(&term::Node::Op(Op::Eq)) && it.parts()[0] == time.term
        };
        both.retain(|it| !times.iter().any(|time| is_equated(time, &it.term)));
        with_events.retain(|it| !is_time(it));

        // A clause about two processes has its mirror image, unless it has an event.
        let has_events = both.iter().any(is_event);
        let mut subjects = both.clone();
        subjects.retain(|it| has_events || !it.mentions(&state(&J)) && it.term != J);

        let of_q = with_events.iter().filter(|it| !is_event(it)).cloned().collect();
        let idle = placed(&idle, &PAIRS);
        Placed {
            operands,
            both,
            subjects,
            of_q,
            idle,
            times,
            deadlines,
            with_events,
            histories,
            roles,
        }
    }

    /// That i or j has a part of the state that is not its own, such as the table of a server.
    pub(super) fn idle_tests(&mut self, placed: &Placed) {
        placed.idle.iter().for_each(|operand| self.tests(operand));
    }

    /// The atoms about a collection as a whole.
    pub(super) fn whole_relations(&mut self, Placed { operands, subjects, .. }: &Placed) {
        for operand in operands.iter().filter(|operand| operand.root == Root::State) {
            self.of_collection(operand, subjects);
            if operand.form == Form::Test && operand.mentions(&OTHER) {
                self.only_for_j(&operand.at(&I, &J), 15);
            }
        }
    }

    fn named_keys(&self, typed: &Typed, operands: &[Operand]) -> Vec<Operand> {
        let mut largest = 0;
        for e in nodes(typed.reachable([&typed.init])) {
            if let Node::Nat(key) = e.node
                && typed.sort(&e.ty).as_ref() == self.sorts.key()
            {
                largest = largest.max(key.min(MAX_NAMED_KEY));
            }
        }

        let mut found = vec![];
        let flags = operands.iter().filter(|it| it.sort == Sort::Bool && it.mentions(&K));
        for flag @ Operand { term, name, root, .. } in flags.filter(|_| largest > 0) {
            let or_false = term.method("unwrap_or", &[&path("false")]);
            let term = if flag.is_optional() { &or_false } else { term };
            for key in 0..=largest {
                let name = format!("{name}_at_{key}");
                found.push(Operand::test(term.replace(&K, &number(key)), name, *root));
            }
        }
        found
    }

    /// That a test holds for no other process than j. This saves clauses a third process.
    pub(super) fn only_for_j(&mut self, test: &Operand, cost: u32) {
        let term = over_processes("forall", &Q.equals(&J).or(&test.term.replace(&J, &Q).negated()));
        self.claim(Kind::Comparison, term, format!("unique_{}", test.name), &[test], core(cost));
    }

    /// That i has the largest value of a number of q. This also saves clauses a third process.
    pub(super) fn maxima(&mut self, placed: &Placed) {
        let is_number = |it: &&Operand| it.root == Root::State && it.dimension.is_some();
        for it in placed.of_q.iter().filter(is_number) {
            if !it.mentions(&I) && !it.mentions(&K) {
                let at_most = less(&it.replace(&Q, &I), it, &self.sorts).negated();
                let term = over_processes("forall", &at_most);
                self.claim(Kind::Comparison, term, format!("largest_{}", it.name), &[it], core(22));
            }
        }
    }

    /// That some collection has an entry of a certain variant, with a part at or above an operand.
    pub(super) fn events(&mut self, Placed { with_events, subjects, .. }: &Placed) {
        for Operand { term, binder, .. } in with_events {
            let Some(keys) = binder.as_ref().and_then(|it| it.call_of("all")) else { continue };
            let entry = match (term.call_of("contains_key"), term.call_of("is_some")) {
                (Some([map, key]), _) => map.method("get", &[key]),
                (_, Some([entry])) => entry.clone(),
                _ => continue,
            };
            let any = keys[0].method("any", &[&keys[1]]);

            let inside = || with_events.iter().filter(|it| it.mentions(&entry));
            for variant in inside().filter(|it| it.form == Form::Test && it.binder.is_none()) {
                for part in inside().filter(|it| it.sort != Sort::Bool) {
                    self.event(&any, variant, &part.replace(&K, &L), subjects);
                }
            }
        }
    }

    fn event(&mut self, any: &Term, variant: &Operand, part: &Operand, subjects: &[Operand]) {
        for test in self.comparisons_of(part, subjects) {
            let body = variant.term.replace(&K, &L).and(&test.term);
            let term = over_processes("exists", &any.replace(&K, &L).replace(&BODY, &body));
            let word = format!("some_{}_with_{}", variant.name, test.word);
            self.claim(Kind::Comparison, term, word, &[part], core(23));
        }
    }

    /// That a scalar of q is at, above, or at least at each of the subjects.
    fn comparisons_of(&self, a: &Operand, subjects: &[Operand]) -> Vec<Test> {
        let mut tests = vec![];
        for b in subjects.iter().filter(|b| b.root != Root::Computed && self.are_comparable(a, b)) {
            let test =
                |term, relation| Test { term, word: format!("{}_{relation}_{}", a.name, b.name) };
            tests.push(test(equal(a, b, &self.sorts), "at"));
            if a.sort != Sort::Pid && self.sorts.is_ordered(&a.sort) {
                tests.push(test(less(b, a, &self.sorts), "above"));
                tests.push(test(less(a, b, &self.sorts).negated(), "at_least"));
            }
        }
        tests
    }

    /// Counts the processes that pass a test, and the members of a role that do.
    pub(super) fn quorums(&mut self, placed: &Placed) {
        let Placed { of_q, subjects: of_i, .. } = placed;
        let mut timers = placed.deadlines.clone();
        let mut simple = vec![];
        let mut links = vec![];

        for a in of_q.iter().filter(|a| !matches!(a.sort, Sort::Tuple(_))) {
            if a.root == Root::Initial {
                self.unanimity(a);
            }
            for (_, term, [_, word]) in self.conditions(a) {
                self.counts(&term, &word, &[a], core(19));
                simple.push(Test { term, word });
            }
            for b in of_i.iter().filter(|b| b.root != Root::Computed && a.sort != Sort::Bool) {
                self.quantified(a, b);
            }

            simple.extend(self.comparisons_of(a, of_i));
            if a.sort == Sort::Pid {
                let id = Operand::new(I, "process", Sort::Pid, Root::Variable);
                links.push((a, Test { term: equal(a, &id, &self.sorts), word: a.name.clone() }));
            } else if self.sorts.is_number(&a.sort) {
                timers.extend(self.comparisons_of(a, of_i));
            }
        }

        for (id, link) in links {
            for test in timers.iter().map(|timer| link.and(timer)) {
                self.counts(&test.term, &test.word, &[id], core(22));
                simple.push(test);
            }
        }
        self.majorities_of_roles(&simple, placed);
    }

    fn majorities_of_roles(&mut self, tests: &[Test], Placed { operands, roles, .. }: &Placed) {
        for role in roles.iter().filter(|role| role.only.is_none()) {
            let Some(size) = &role.size else { continue };
            let is_majority = |count: Term| count.times(&number(2)).op(Op::Gt, &size.term);

            for voters in operands.iter().filter(|it| it.root == Root::State && it.has_processes())
            {
                let voters = voters.at(&I, &J);
                let term = match voters.is_optional() {
                    true => voters.is_some_and(&is_majority(E.get("len"))),
                    false => is_majority(voters.term.get("len")),
                };
                self.enough(&voters, term);
            }

            for test in tests {
                let passes = role.member.at(&Q, &Q).term.and(&test.term);
                // One set is easier for the prover than a set for each process.
                let cost = core(if passes.mentions(&I) { 36 } else { 32 });
                let term = is_majority(over_processes("count", &passes));
                let word = format!("majority_with_{}", test.word);
                self.claim(Kind::Count, term, word, &[size], cost);
            }
        }
    }
}

/// Whether an operand is this field of a state, or a part of it.
fn reads(operand: &Operand, field: &str) -> bool {
    let is_field =
        |it: &Term| it.field_name() == Some(field) && it.parts()[0].is(&term::Node::Index);
    operand.term.count(&is_field) > 0
}
