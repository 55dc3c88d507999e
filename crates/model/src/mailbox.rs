//! The messages that a process received in a round, and the queries that an algorithm may run on
//! them.

use crate::fallback::Messages;
use crate::value::JoinSemilattice;
use crate::{Datum, Map, Pid, Set};
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

/// A script for the nondeterministic choices of a step: the n-th choice takes the n-th entry, or 0
/// beyond the end.
///
/// `pick`, `max_by_key` and `merge` promise *some* qualifying message. Natively ties go to the
/// smallest process id; the checker, which must not know more than the prover, attaches a tape and
/// walks through all of them with [`Tape::next_script`]. The same tape decides
/// [`Context::choose_from`](crate::Context::choose_from).
#[derive(Debug, Default)]
pub struct Tape {
    script: Vec<usize>,
    seed: Option<u8>,
    /// An entry of the script may exceed the number of possibilities.
    is_clamped: bool,
    taken: Mutex<Vec<(usize, usize)>>,
    /// Those of `taken` that are calls of `choose_from`.
    elements: Mutex<Vec<(usize, usize)>>,
    /// The results of these calls, if a report needs them.
    values: Option<Mutex<Vec<Datum>>>,
    unread: OnceLock<Unread>,
}

/// The arguments that a run of `update` has certainly not read, so that other values of them give
/// the same run.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub struct Unread {
    /// The mailbox.
    pub mailbox: bool,
    /// The request.
    pub request: bool,
    /// The result of `ctx.round()`.
    pub round: bool,
}

impl Tape {
    /// A tape that answers with `script`.
    pub fn new(script: Vec<usize>) -> Arc<Tape> {
        Arc::new(Tape { script, ..Tape::default() })
    }
    /// A tape for a `script` that a user has written: where an entry is too large, it takes the
    /// last possibility. Compare with [`Tape::script`] afterwards.
    pub fn clamped(script: Vec<usize>) -> Arc<Tape> {
        Arc::new(Tape { script, is_clamped: true, ..Tape::default() })
    }
    /// A tape that resolves ties and choices as a node does in a round with this seed. A recording
    /// does not contain the seed: a replay tries each until it gets the recorded state.
    pub fn seeded(seed: u8) -> Arc<Tape> {
        Arc::new(Tape { seed: Some(seed), ..Tape::default() })
    }
    /// A clamped tape that also keeps the [`Tape::chosen_values`].
    pub fn recording_values(script: Vec<usize>) -> Arc<Tape> {
        let values = Some(Mutex::default());
        Arc::new(Tape { script, is_clamped: true, values, ..Tape::default() })
    }
    /// The results of `choose_from` on several elements. Only the evaluator reports them.
    pub fn chosen_values(&self) -> Vec<Datum> {
        let values = self.values.iter();
        values.flat_map(|it| it.lock().unwrap_or_else(PoisonError::into_inner).clone()).collect()
    }
    pub(crate) fn report_value(&self, value: &dyn Fn() -> Datum) {
        if let Some(values) = &self.values {
            values.lock().unwrap_or_else(PoisonError::into_inner).push(value());
        }
    }
    /// Chooses one of `len` elements: by the script, or what `drawn` makes of the seed.
    pub fn choose_element(&self, len: usize, drawn: impl FnOnce(u8) -> usize) -> usize {
        let seeded = self.seed.map(drawn).inspect(|choice| {
            self.taken.lock().unwrap_or_else(PoisonError::into_inner).push((*choice, len))
        });
        let choice = seeded.unwrap_or_else(|| self.choose(len));
        self.elements.lock().unwrap_or_else(PoisonError::into_inner).push((choice, len));
        choice
    }
    /// For each call of `choose_from` on several elements so far: the position of the result in the
    /// set, and the size of the set.
    pub fn chosen_elements(&self) -> Vec<(usize, usize)> {
        self.elements.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
    /// Chooses one of `arity` possibilities, 0..arity.
    pub fn choose(&self, arity: usize) -> usize {
        let mut taken = self.taken.lock().unwrap_or_else(PoisonError::into_inner);
        let choice = self.script.get(taken.len()).copied().unwrap_or(0);
        let choice = if self.is_clamped { choice.min(arity.saturating_sub(1)) } else { choice };
        assert!(choice < arity, "choice {choice} of {arity}");
        taken.push((choice, arity));
        choice
    }
    /// What the run with this tape has not read. Only the evaluator reports it; compiled code may
    /// have read everything.
    pub fn unread(&self) -> Unread {
        self.unread.get().copied().unwrap_or_default()
    }
    /// Sets [`Tape::unread`]. Only the first report counts.
    pub fn report_unread(&self, unread: Unread) {
        self.unread.get_or_init(|| unread);
    }
    /// What was chosen so far.
    pub fn script(&self) -> Vec<usize> {
        self.taken
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .iter()
            .map(|(choice, _)| *choice)
            .collect()
    }
    /// The script of the next run in lexicographic order, `None` after the last.
    pub fn next_script(&self) -> Option<Vec<usize>> {
        let taken = self.taken.lock().unwrap_or_else(PoisonError::into_inner);
        let last = taken.iter().rposition(|(choice, arity)| choice + 1 < *arity)?;
        let mut script: Vec<usize> = taken[..=last].iter().map(|(choice, _)| *choice).collect();
        script[last] += 1;
        Some(script)
    }
}

/// A mailbox: the finite partial function from senders to messages that a process heard in a round.
/// This is the one place where the adversary enters. Kept in the order of process ids, so that a
/// run on a network and its replay see the same mailbox.
#[derive(Clone, Debug)]
pub struct Mailbox<M> {
    messages: Messages<M>,
    ties: Option<Arc<Tape>>,
}

impl<M> std::ops::Deref for Mailbox<M> {
    type Target = Messages<M>;
    fn deref(&self) -> &Messages<M> {
        &self.messages
    }
}

impl<M> Default for Mailbox<M> {
    fn default() -> Self {
        Mailbox { messages: Messages(vec![]), ties: None }
    }
}

impl<M: PartialEq> PartialEq for Mailbox<M> {
    fn eq(&self, other: &Self) -> bool {
        self.messages.0 == other.messages.0
    }
}

impl<M> FromIterator<(Pid, M)> for Mailbox<M> {
    /// Of several messages of one sender the first is kept.
    fn from_iter<I: IntoIterator<Item = (Pid, M)>>(items: I) -> Self {
        Mailbox::of_list(items.into_iter().collect())
    }
}

impl<M> Mailbox<M> {
    /// Separate from `from_iter`, which is compiled once per iterator type.
    fn of_list(mut messages: Vec<(Pid, M)>) -> Self {
        crate::set::sort(&mut messages, |a, b| a.0.cmp(&b.0));
        messages.dedup_by_key(|(q, _)| *q);
        Mailbox { messages: Messages(messages), ties: None }
    }
}

/// For tools: how mailboxes are filled.
impl<M> Mailbox<M> {
    /// Adds a message; false, and no change, if this sender was heard already. O(log n), and at
    /// most n messages are moved in memory: few if they come nearly in the order of process ids.
    #[inline]
    pub fn deliver(&mut self, from: Pid, message: M) -> bool {
        if self.messages.0.last().is_none_or(|(last, _)| *last < from) {
            self.messages.0.push((from, message));
            return true;
        }
        self.insert(from, message)
    }
    #[inline(never)]
    fn insert(&mut self, from: Pid, message: M) -> bool {
        // The process's own message arrives first, and the others often in id order: then the
        // position is near the end.
        let (heard, near) = (self.messages.0.len(), 4);
        let later = self.messages.0.iter().rev().take(near).take_while(|(q, _)| *q > from).count();
        let place = if later < near {
            heard - later
        } else {
            self.messages.0.partition_point(|(q, _)| *q <= from)
        };
        let is_new = place == 0 || self.messages.0[place - 1].0 != from;
        if is_new && later == 1 {
            // The same as below without a call.
            self.messages.0.push((from, message));
            self.messages.0.swap(place, heard);
        } else if is_new {
            self.messages.0.insert(place, (from, message));
        }
        is_new
    }
    /// The same mailbox, with ties resolved by `tape`.
    pub fn with_ties(mut self, tape: Arc<Tape>) -> Self {
        self.ties = Some(tape);
        self
    }
    /// The tape that resolves ties, if any.
    pub fn tape(&self) -> Option<&Arc<Tape>> {
        self.ties.as_ref()
    }
    /// Empties it.
    pub fn clear(&mut self) {
        self.messages.0.clear();
    }
    /// Senders and messages in the order of process ids.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = (Pid, &M)> + ExactSizeIterator {
        self.messages.0.iter().map(|(q, m)| (*q, m))
    }
    /// Whether a message from `from` was received.
    pub fn has_heard(&self, from: Pid) -> bool {
        self.messages.0.binary_search_by_key(&from, |(q, _)| *q).is_ok()
    }
    /// The messages in the order of their senders.
    pub fn values(&self) -> impl DoubleEndedIterator<Item = &M> + ExactSizeIterator {
        self.messages.0.iter().map(|(_, m)| m)
    }
}

impl<M> IntoIterator for Mailbox<M> {
    type Item = (Pid, M);
    type IntoIter = std::vec::IntoIter<(Pid, M)>;
    fn into_iter(self) -> Self::IntoIter {
        self.messages.0.into_iter()
    }
}

impl<'a, M> IntoIterator for &'a Mailbox<M> {
    type Item = (Pid, &'a M);
    type IntoIter =
        std::iter::Map<std::slice::Iter<'a, (Pid, M)>, fn(&'a (Pid, M)) -> (Pid, &'a M)>;
    fn into_iter(self) -> Self::IntoIter {
        self.messages.0.iter().map(|(q, m)| (*q, m))
    }
}

/// For tools: the memory of empty mailboxes, to be used again.
#[derive(Debug)]
pub struct Pool<M> {
    spare: Vec<Vec<(Pid, M)>>,
}

/// The number of messages that a pool retains memory for, if its mailboxes have the same size. The
/// rest is freed.
pub const POOLED_MESSAGES: usize = 1 << 16;

impl<M> Default for Pool<M> {
    fn default() -> Self {
        Pool { spare: vec![] }
    }
}

impl<M> Pool<M> {
    /// Gives memory to a mailbox that has none.
    #[inline]
    pub fn lend(&mut self, mailbox: &mut Mailbox<M>) {
        if mailbox.messages.0.capacity() == 0
            && let Some(messages) = self.spare.pop()
        {
            mailbox.messages.0 = messages;
        }
    }
    /// Empties a mailbox and takes its memory.
    #[inline]
    pub fn take_back(&mut self, mailbox: &mut Mailbox<M>) {
        let capacity = mailbox.messages.0.capacity();
        if capacity == 0 {
            return;
        }
        let mut messages = std::mem::take(&mut mailbox.messages.0);
        messages.clear();
        if self.spare.len() * capacity < POOLED_MESSAGES {
            self.spare.push(messages);
        }
    }
}

impl<M: Clone + Eq> Mailbox<M> {
    /// The number of messages heard.
    pub fn len(&self) -> usize {
        self.messages.0.len()
    }
    /// Whether nothing was heard.
    pub fn is_empty(&self) -> bool {
        self.messages.0.is_empty()
    }
    /// The processes from which a message was received.
    pub fn senders(&self) -> Set<Pid> {
        self.messages.0.iter().map(|(q, _)| *q).collect()
    }
    /// The message of `q`, if heard.
    pub fn from(&self, q: Pid) -> Option<&M> {
        self.get(q)
    }
    /// How many messages satisfy `test`.
    pub fn count(&self, test: impl Fn(&M) -> bool) -> usize {
        self.values().filter(|m| test(m)).count()
    }
    /// Whether some message satisfies `test`.
    pub fn any(&self, test: impl Fn(&M) -> bool) -> bool {
        self.values().any(test)
    }
    /// Whether every message satisfies `test`.
    pub fn all(&self, test: impl Fn(&M) -> bool) -> bool {
        self.values().all(test)
    }
    /// Some message that satisfies `test`; natively that of the smallest process id.
    pub fn pick(&self, test: impl Fn(&M) -> bool) -> Option<&M> {
        self.some_of(self.values().filter(|m| test(m)))
    }
    /// The smallest message.
    pub fn min(&self) -> Option<&M>
    where
        M: Ord,
    {
        self.values().min()
    }
    /// The largest message.
    pub fn max(&self) -> Option<&M>
    where
        M: Ord,
    {
        self.values().max()
    }
    /// Some message with the largest key; natively that of the smallest process id.
    pub fn max_by_key<K: Ord>(&self, key: impl Fn(&M) -> K) -> Option<&M> {
        if self.ties.is_none() {
            return self.values().min_by_key(|m| Reverse(key(m)));
        }
        // A key may break ties itself, so a second evaluation could give another value.
        let keys: Vec<K> = self.values().map(key).collect();
        let largest = keys.iter().max()?;
        self.some_of(self.values().zip(&keys).filter(|(_, key)| *key == largest).map(|(m, _)| m))
    }
    /// The most frequent message; the smallest of them if there is a tie. O(n log n).
    pub fn most_often(&self) -> Option<&M>
    where
        M: Ord,
    {
        let mut sorted: Vec<&M> = self.values().collect();
        sorted.sort();
        let mut best: Option<(usize, &M)> = None;
        for group in sorted.chunk_by(|a, b| a == b) {
            if best.is_none_or(|(count, _)| group.len() > count) {
                best = Some((group.len(), group[0]));
            }
        }
        best.map(|(_, m)| m)
    }
    /// The k-th smallest, from 0: #{< r} ≤ k < #{≤ r}.
    pub fn ranked(&self, k: usize) -> Option<&M>
    where
        M: Ord,
    {
        let mut sorted: Vec<&M> = self.values().collect();
        sorted.sort();
        sorted.get(k).copied()
    }
    /// The join of `f` over all messages.
    pub fn join<L: JoinSemilattice>(&self, f: impl Fn(&M) -> L) -> Option<L> {
        self.values().map(f).reduce(|a, b| a.join(&b))
    }
    /// The union of maps; where several define a key, one of their values; natively that of the
    /// smallest process id.
    pub fn merge<K: Ord + Clone, V: Clone + Eq>(&self, f: impl Fn(&M) -> Map<K, V>) -> Map<K, V> {
        let mut candidates: BTreeMap<K, Vec<V>> = BTreeMap::new();
        for m in self.values() {
            for (k, v) in f(m).iter() {
                let values = candidates.entry(k.clone()).or_default();
                // Without a tape the first one is taken: the others need not be told apart, which
                // would cost the square of n.
                if values.is_empty() || self.ties.is_some() && !values.contains(v) {
                    values.push(v.clone());
                }
            }
        }
        let one = |values: &Vec<V>| match &self.ties {
            Some(tape) if values.len() > 1 => values[tape.choose(values.len())].clone(),
            _ => values[0].clone(),
        };
        candidates.iter().map(|(k, values)| (k.clone(), one(values))).collect()
    }
    /// The mailbox of the messages that satisfy `test`.
    pub fn filter(&self, test: impl Fn(&M) -> bool) -> Mailbox<M> {
        self.map(|m| test(m).then(|| m.clone()))
    }
    /// The mailbox of `f(m)` where it is defined.
    pub fn map<N>(&self, f: impl Fn(&M) -> Option<N>) -> Mailbox<N> {
        let messages = self.messages.0.iter().filter_map(|(q, m)| f(m).map(|x| (*q, x))).collect();
        Mailbox { messages: Messages(messages), ties: self.ties.clone() }
    }

    fn some_of<'a>(&self, mut qualifying: impl Iterator<Item = &'a M>) -> Option<&'a M> {
        let Some(tape) = &self.ties else { return qualifying.next() };
        let mut distinct: Vec<&M> = vec![];
        for m in qualifying {
            if !distinct.contains(&m) {
                distinct.push(m);
            }
        }
        match distinct.len() {
            0 => None,
            1 => Some(distinct[0]),
            k => Some(distinct[tape.choose(k)]),
        }
    }
}

impl Mailbox<usize> {
    /// The mean, rounded down, of `count` numbers: those of the ranks `first`, `first + step`, ..,
    /// from 0. `None` if a rank is missing or `count` is 0.
    pub fn mean_ranked(&self, first: usize, step: usize, count: usize) -> Option<usize> {
        let numbers = self.values().map(|m| *m as u64).collect();
        mean_ranked(numbers, first, step, count).map(|mean| mean as usize)
    }
}

/// [`Mailbox::mean_ranked`] for the evaluator, whose numbers have 64 bits on every target.
pub fn mean_ranked(mut numbers: Vec<u64>, first: usize, step: usize, count: usize) -> Option<u64> {
    numbers.sort_unstable();
    // A faulty process may send the largest number, so the sum needs a wider type.
    let sum = (0..count)
        .map(|k| numbers.get(first + k * step).map(|m| *m as u128))
        .sum::<Option<u128>>()?;
    sum.checked_div(count as u128).map(|mean| mean as u64)
}

/// What a process sends in a round.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Outbox<M> {
    /// No message.
    Silent,
    /// The same message to all processes, the sender included.
    Broadcast(M),
    /// One message to one process.
    To(Pid, M),
    /// A message for each of these processes.
    Each(Map<Pid, M>),
}

impl<M: Clone> Outbox<M> {
    /// The message for `q`, if any.
    pub fn message_to(&self, q: Pid) -> Option<&M> {
        match self {
            Outbox::Silent => None,
            Outbox::Broadcast(m) => Some(m),
            Outbox::To(p, m) => (*p == q).then_some(m),
            Outbox::Each(messages) => messages.get(&q),
        }
    }
    /// The outbox with `f` applied to every message.
    pub fn map<N>(&self, f: impl Fn(&M) -> N) -> Outbox<N> {
        match self {
            Outbox::Silent => Outbox::Silent,
            Outbox::Broadcast(m) => Outbox::Broadcast(f(m)),
            Outbox::To(p, m) => Outbox::To(*p, f(m)),
            Outbox::Each(messages) => {
                Outbox::Each(messages.iter().map(|(q, m)| (*q, f(m))).collect())
            }
        }
    }
}

/// Sends `m` to all processes, the sender included.
pub fn broadcast<M>(m: M) -> Outbox<M> {
    Outbox::Broadcast(m)
}

/// Sends the value in `m` to all processes, the sender included. Sends nothing if `m` is `None`.
pub fn broadcast_some<M: Clone>(m: &Option<M>) -> Outbox<M> {
    m.clone().map_or(Outbox::Silent, Outbox::Broadcast)
}

/// Sends `m` to `q` only.
pub fn to<M>(q: Pid, m: M) -> Outbox<M> {
    Outbox::To(q, m)
}

/// Sends `m` to every process of `set`.
pub fn to_all<M: Clone>(set: &Set<Pid>, m: M) -> Outbox<M> {
    Outbox::Each(Map::on(set, |_| m.clone()))
}

/// Sends `f(q)` to every process q of `set` for which it is defined.
pub fn each<M>(set: &Set<Pid>, f: impl Fn(Pid) -> Option<M>) -> Outbox<M> {
    Outbox::Each(set.iter().filter_map(|q| f(*q).map(|m| (*q, m))).collect())
}

/// Sends nothing.
pub fn silent<M>() -> Outbox<M> {
    Outbox::Silent
}

/// The message at a place in the order of process ids.
#[inline]
pub fn message_at<M>(mailbox: &Mailbox<M>, place: usize) -> &M {
    &mailbox.messages.0[place].1
}
