//! The general search for an order: that of [Wing, Gong, Testing and verifying concurrent objects,
//! 1993], which remembers where it has failed [Lowe, Testing for linearizability, 2017].
//!
//! Each of these rules keeps some order, if there is one:
//!
//! - A *safe* call, such as a read that fits, is taken at once, and nothing else in its place.
//! - The other answered calls are tried in the order of their ends, and then the unanswered ones.
//! - Of the calls of one *class*, which are equal but for their times, only the first is tried.
//! - An unanswered call must change the state, and must make a difference to the next call.
//!
//! Example: after `w1 0-1` and `w2 2-`, the read `r2 3-4` fails at first, and fits behind `w2`.

use crate::call::{Budget, Call, Decision, NEVER, ties};
use std::collections::BTreeSet;

/// How many values of `open` share a set of failures.
const OPEN_PER_SET: usize = 4;
/// The memory of a failure in its set.
const BYTES_PER_FAILURE: usize = 28;
/// How many calls a step can look at without trying them.
const LOOKS_PER_STEP: usize = 8;
/// The number of tried calls where no other one is to be tried.
const ALL: u32 = u32::MAX;

/// A state of an object, or a digest of it. The first one is 0.
pub(crate) type State = u128;

/// An object with the calls of one history, which are named by their indices.
pub(crate) trait Steps {
    /// The state after a call. `None` if the call does not fit, or leaves no order of the others.
    fn next(&mut self, state: State, call: usize) -> Option<State>;

    /// Whether the call fits, and some order begins with it if there is any.
    fn is_safe(&mut self, _state: State, _call: usize) -> bool {
        false
    }

    /// Whether the call also leads to `next` from the state before the last call.
    fn hides_last(&mut self, earlier: State, call: usize, next: State) -> bool {
        self.next(earlier, call) == Some(next)
    }

    /// Whether an unanswered call may take effect any number of times. That allows more orders, and
    /// spares the search all subsets of these calls.
    fn repeats_unanswered(&self) -> bool {
        false
    }

    /// A call is taken, or the last one is given back.
    fn note(&mut self, _call: usize, _is_taken: bool) {}

    /// The steps that it has used since the last call of this, if they are many.
    fn take_work(&mut self) -> usize {
        0
    }

    /// The memory that grows with the search.
    fn bytes(&self) -> usize {
        0
    }
}

/// Searches for an order. An unanswered call without a class is left out.
pub(crate) fn search<A>(
    calls: &[Call<A>],
    classes: Vec<Option<u32>>,
    steps: &mut dyn Steps,
    budget: &mut Budget,
) -> Decision {
    let span = |(call, class): (&Call<A>, Option<u32>)| {
        assert!(class.is_some() || !call.is_answered(), "an answered call has a class");
        Span { start: call.start, end: call.end, class, after: None, has_follower: false }
    };
    let mut spans = Vec::from_iter(calls.iter().zip(classes).map(span));
    for (later, earlier) in ties(calls) {
        spans[later].after = Some(earlier as u32);
        spans[earlier].has_follower = true;
    }
    Search::new(spans, steps).run(budget)
}

/// 128 pseudorandom bits (SplitMix64). The sum of these stands for a set, which would otherwise make
/// the memory quadratic. Two sets have the same sum with a probability of 2^-128.
pub(crate) fn weight(number: u64) -> u128 {
    let half = |seed: u64| {
        let bits = seed.wrapping_mul(0x9e37_79b9_7f4a_7c15);
        let bits = (bits ^ bits >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let bits = (bits ^ bits >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
        bits ^ bits >> 31
    };
    let low = half(number ^ 0x243f_6a88_85a3_08d3);
    u128::from(half(number ^ 0x1319_8a2e_0370_7344)) << 64 | u128::from(low)
}

/// Stands for a set of taken calls together with a state.
fn digest(taken: u128, state: State) -> u128 {
    let low = weight(state as u64 ^ 0xa409_3822_299f_31d0);
    let high = weight((state >> 64) as u64 ^ 0x082e_fa98_ec4e_6c89);
    taken.wrapping_add(low).wrapping_add(high)
}

#[derive(Clone, Copy)]
struct Span {
    start: u64,
    end: u64,
    class: Option<u32>,
    /// The call with which it has a tie.
    after: Option<u32>,
    has_follower: bool,
}

/// Circular lists, from which elements are cut and to which they return in the reverse order.
struct Lists {
    next: Vec<u32>,
    previous: Vec<u32>,
}

impl Lists {
    fn new(size: usize) -> Lists {
        Lists { next: (0..size as u32).collect(), previous: (0..size as u32).collect() }
    }

    fn after(&self, at: usize) -> usize {
        self.next[at] as usize
    }

    fn append(&mut self, head: usize, at: usize) {
        self.next[at] = head as u32;
        self.previous[at] = self.previous[head];
        self.put_back(at);
    }

    fn cut(&mut self, at: usize) {
        self.next[self.previous[at] as usize] = self.next[at];
        self.previous[self.next[at] as usize] = self.previous[at];
    }

    fn put_back(&mut self, at: usize) {
        self.next[self.previous[at] as usize] = at as u32;
        self.previous[self.next[at] as usize] = at as u32;
    }
}

/// A taken call, the state before it, and how many calls were tried in that state.
struct Choice {
    state: State,
    call: u32,
    tried: u32,
}

struct Search<'a> {
    spans: Vec<Span>,
    steps: &'a mut dyn Steps,
    /// The calls that are not taken, by their starts. The head of the answered ones follows the calls,
    /// and then comes a head for each *group*, which has the unanswered calls of one class.
    calls: Lists,
    /// The groups that are not empty, by their first starts. The head is the last element.
    groups: Lists,
    /// The first call of each group.
    founders: Vec<usize>,
    /// The group of each class.
    group_of: Vec<Option<u32>>,
    is_taken: Vec<bool>,
    /// The sum of the weights of the taken calls.
    taken: u128,
    /// How many answered calls are not taken.
    open: usize,
    state: State,
    path: Vec<Choice>,
    /// The digests that lead to no order, by `open`. The search moves slowly through these small
    /// sets, so a long history does not push them out of the cache.
    failed: Vec<BTreeSet<u128>>,
    failures: usize,
    candidates: Candidates,
    /// The latest deadline so far.
    furthest: u64,
}

/// The calls to try in the current state.
struct Candidates {
    calls: Vec<u32>,
    /// The first end of a call that is not taken.
    deadline: u64,
    has_unanswered: bool,
    /// Counts how often they were gathered.
    round: u64,
    /// By class: the round in which one of its calls was a candidate, and the end of that call.
    marks: Vec<(u64, u64)>,
    /// How many calls were looked at and not yet paid for.
    looks: usize,
}

impl<'a> Search<'a> {
    fn new(spans: Vec<Span>, steps: &'a mut dyn Steps) -> Self {
        let classes = spans.iter().filter_map(|it| it.class).max().map_or(0, |it| it as usize + 1);
        let mut group_of = vec![None; classes];
        let mut founders = vec![];
        for (k, span) in spans.iter().enumerate().filter(|(_, span)| span.end == NEVER) {
            let Some(class) = span.class else { continue };
            group_of[class as usize].get_or_insert_with(|| {
                founders.push(k);
                founders.len() as u32 - 1
            });
        }

        let mut groups = Lists::new(founders.len() + 1);
        (0..founders.len()).for_each(|group| groups.append(founders.len(), group));
        let open = spans.iter().filter(|span| span.end != NEVER).count();
        let marks = vec![(0, 0); classes];
        let mut search = Search {
            calls: Lists::new(spans.len() + 1 + founders.len()),
            is_taken: vec![false; spans.len()],
            taken: 0,
            state: 0,
            path: vec![],
            failed: vec![BTreeSet::new(); open / OPEN_PER_SET + 1],
            failures: 0,
            candidates: Candidates {
                calls: vec![],
                deadline: 0,
                has_unanswered: false,
                round: 0,
                marks,
                looks: 0,
            },
            furthest: 0,
            spans,
            steps,
            groups,
            founders,
            group_of,
            open,
        };

        for k in (0..search.spans.len()).filter(|k| search.spans[*k].class.is_some()) {
            let head = search.spans.len() + search.group(k).map_or(0, |group| group + 1);
            search.calls.append(head, k);
        }
        search
    }

    fn run(mut self, budget: &mut Budget) -> Decision {
        let mut tried = 0;
        while self.open > 0 {
            let bytes = self.steps.bytes() + BYTES_PER_FAILURE * self.failures;
            if budget.steps == 0 || bytes > budget.bytes {
                self.gather();
                return Decision::GaveUp { at: self.furthest };
            }

            let has_advanced = tried != ALL && self.advance(tried as usize);
            budget.spend(1 + std::mem::take(&mut self.candidates.looks) / LOOKS_PER_STEP);
            budget.spend(self.steps.take_work());
            if has_advanced {
                tried = 0;
                continue;
            }

            self.failed[self.open / OPEN_PER_SET].insert(digest(self.taken, self.state));
            self.failures += 1;
            let Some(last) = self.path.pop() else {
                return Decision::Refuted { near: self.furthest };
            };
            self.state = last.state;
            self.mark(last.call as usize, false);
            tried = last.tried;
        }
        Decision::Ordered
    }

    /// Takes the first candidate that fits, apart from those that were tried in this state.
    fn advance(&mut self, mut tried: usize) -> bool {
        self.gather();
        if tried == 0 {
            let mut all = self.candidates.calls.iter().map(|k| *k as usize);
            if let Some(safe) = all.find(|k| self.steps.is_safe(self.state, *k)) {
                return self.take(safe, ALL);
            }
        }

        self.rank();
        loop {
            if tried >= self.candidates.calls.len() && !self.candidates.has_unanswered {
                self.gather_unanswered();
            }
            let Some(&call) = self.candidates.calls.get(tried) else { return false };
            tried += 1;
            if self.take(call as usize, tried as u32) {
                return true;
            }
        }
    }

    /// Finds the answered calls that no other one precedes.
    fn gather(&mut self) {
        self.candidates.calls.clear();
        self.candidates.has_unanswered = false;

        let head = self.spans.len();
        let mut deadline = NEVER;
        let mut k = self.calls.after(head);
        while k != head && self.spans[k].start <= deadline {
            deadline = deadline.min(self.spans[k].end);
            if self.is_free(k) {
                self.candidates.calls.push(k as u32);
            }
            k = self.calls.after(k);
        }

        self.candidates.deadline = deadline;
        self.candidates.looks += self.candidates.calls.len();
        self.furthest = self.furthest.max(deadline);
    }

    /// Sorts the candidates by their ends. A later one of a class can change places with the first.
    fn rank(&mut self) {
        let Candidates { calls, round, marks, looks, .. } = &mut self.candidates;
        let spans = &self.spans;
        *round += 1;
        *looks += 2 * calls.len();

        calls.sort_unstable_by_key(|k| (spans[*k as usize].end, *k));
        calls.retain(|k| {
            let span = spans[*k as usize];
            let mark = &mut marks[span.class.expect("it is answered") as usize];
            if mark.0 != *round {
                *mark = (*round, span.end);
                return true;
            }
            span.has_follower && span.end == mark.1
        });
    }

    /// Adds one unanswered call of each class that has no candidate yet.
    fn gather_unanswered(&mut self) {
        self.candidates.has_unanswered = true;
        let answered = self.candidates.calls.len();
        let has_begun = |span: &Span, it: &Candidates| span.start <= it.deadline;

        let mut group = self.groups.after(self.founders.len());
        while let Some(&founder) = self.founders.get(group)
            && has_begun(&self.spans[founder], &self.candidates)
        {
            let head = self.spans.len() + 1 + group;
            let mut k = self.calls.after(head);
            while k != head && has_begun(&self.spans[k], &self.candidates) && !self.is_free(k) {
                k = self.calls.after(k);
            }
            group = self.groups.after(group);
            self.candidates.looks += 1;

            let class = self.spans[founder].class.expect("it has a group") as usize;
            let is_new = self.candidates.marks[class].0 != self.candidates.round;
            if k == head || !is_new || !has_begun(&self.spans[k], &self.candidates) {
                continue;
            }
            if self.steps.is_safe(self.state, k) {
                self.candidates.calls.truncate(answered);
                self.candidates.calls.push(k as u32);
                return;
            }
            self.candidates.calls.push(k as u32);
        }
    }

    /// Whether its client's order allows a call.
    fn is_free(&self, call: usize) -> bool {
        self.spans[call].after.is_none_or(|earlier| self.is_taken[earlier as usize])
    }

    fn group(&self, call: usize) -> Option<usize> {
        let class = self.spans[call].class.filter(|_| self.spans[call].end == NEVER)?;
        Some(self.group_of[class as usize]? as usize)
    }

    /// Makes a call the next one, unless that is wrong or leads to nothing new.
    fn take(&mut self, call: usize, tried: u32) -> bool {
        self.candidates.looks += LOOKS_PER_STEP / 4;
        let Some(next) = self.steps.next(self.state, call) else { return false };
        let is_answered = self.spans[call].end != NEVER;

        // A shortest order has no unanswered call that changes nothing, and none without which the
        // next call does the same.
        let last = self.path.last().filter(|last| self.spans[last.call as usize].end == NEVER);
        if !is_answered && next == self.state
            || last.is_some_and(|last| self.steps.hides_last(last.state, call, next))
        {
            return false;
        }

        self.candidates.looks += LOOKS_PER_STEP;
        let failed = &self.failed[(self.open - usize::from(is_answered)) / OPEN_PER_SET];
        let taken = || self.taken.wrapping_add(weight(call as u64));
        let is_new = if self.stays(call) {
            // Such calls can lead in a circle, so their states count as failed from the start.
            self.failed[self.open / OPEN_PER_SET].insert(digest(self.taken, next))
        } else {
            failed.is_empty() || !failed.contains(&digest(taken(), next))
        };
        if !is_new {
            return false;
        }

        self.path.push(Choice { state: self.state, call: call as u32, tried });
        self.state = next;
        self.mark(call, true);
        true
    }

    /// Whether a call can be taken again.
    fn stays(&self, call: usize) -> bool {
        self.spans[call].end == NEVER && self.steps.repeats_unanswered()
    }

    fn mark(&mut self, call: usize, is_taken: bool) {
        if self.stays(call) {
            return;
        }

        let group = self.group(call);
        // Its two neighbours are the same only if both are the head.
        let emptied = group.filter(|_| self.calls.next[call] == self.calls.previous[call]);
        let answered = usize::from(group.is_none());

        if is_taken {
            self.calls.cut(call);
            emptied.into_iter().for_each(|group| self.groups.cut(group));
            self.taken = self.taken.wrapping_add(weight(call as u64));
            self.open -= answered;
        } else {
            self.calls.put_back(call);
            emptied.into_iter().for_each(|group| self.groups.put_back(group));
            self.taken = self.taken.wrapping_sub(weight(call as u64));
            self.open += answered;
        }
        self.is_taken[call] = is_taken;
        self.steps.note(call, is_taken);
    }
}
