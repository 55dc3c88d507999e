//! Compares each object's methods with trying every order, on random histories with time-outs and ties.

use heardof_linear::opaque::{self, Model, Opaque};
use heardof_linear::{Budget, Call, Decision, NEVER, Sequential, explain};
use heardof_linear::{counter, queue, register, set, text};
use rand_xoshiro::SplitMix64;
use rand_xoshiro::rand_core::{RngCore, SeedableRng};
use std::cell::RefCell;
use std::fmt::Debug;

struct Chance(SplitMix64);

impl Chance {
    fn below(&mut self, bound: u32) -> u32 {
        (self.0.next_u64() % u64::from(bound)) as u32
    }
}

/// An object in its simplest form.
trait Reference {
    type State: Clone;
    type Action: Copy + PartialEq + Debug;

    /// An operation. Its argument is `fresh` if the values are unique.
    fn draw(chance: &mut Chance, fresh: u32, old: u32) -> Self::Action;
    /// Executes the operation of an action, and returns it with the result that it has here.
    fn execute(state: &mut Self::State, action: Self::Action) -> Self::Action;
}

fn has_order<R: Reference>(state: &R::State, rest: &[Call<R::Action>]) -> bool {
    let is_first = |k: usize| {
        let call = &rest[k];
        let is_own = |it: &Call<R::Action>| it.client == call.client && it.end != NEVER;
        let mut next = state.clone();
        rest.iter().all(|other| call.start <= other.end)
            && !rest[..k].iter().any(is_own)
            && (R::execute(&mut next, call.action) == call.action || call.end == NEVER)
            && has_order::<R>(&next, &[&rest[..k], &rest[k + 1..]].concat())
    };
    rest.iter().all(|call| call.end == NEVER) || (0..rest.len()).any(is_first)
}

/// The results come from an execution whose order may contradict the times, and sometimes from an
/// earlier state of it.
fn history<R: Reference>(chance: &mut Chance, initial: &R::State) -> Vec<Call<R::Action>> {
    let (size, clients, is_unique) =
        (3 + chance.below(7), 1 + chance.below(4), chance.below(2) == 0);
    let (pause, length, lost) = (1 + chance.below(3), 1 + chance.below(6), chance.below(4));
    let mut clocks = [0; 4];
    let mut calls = vec![];
    for k in 0..size {
        let client = chance.below(clients);
        let start = clocks[client as usize] + chance.below(pause);
        let end = start + chance.below(length);
        clocks[client as usize] = end;

        let [fresh, old] = [0, 1].map(|_| chance.below(3));
        let (fresh, old) = if is_unique { (k + 3, 2 + chance.below(k + 1)) } else { (fresh, old) };
        let end = if chance.below(8) < lost { NEVER } else { end.into() };
        calls.push(Call { start: start.into(), end, client, action: R::draw(chance, fresh, old) });
    }
    calls.sort_by_key(|call| call.start);

    let mut order = Vec::from_iter(0..calls.len());
    order.sort_by_cached_key(|k| calls[*k].start + u64::from(chance.below(length + 3)));
    let mut states = vec![initial.clone()];
    for k in order {
        let back = if chance.below(6) == 0 { chance.below(states.len() as u32) } else { 0 };
        let mut state = states[states.len() - 1 - back as usize].clone();
        let executed = R::execute(&mut state, calls[k].action);
        if chance.below(24) > 0 {
            calls[k].action = executed;
        }
        states.extend((calls[k].end != NEVER || chance.below(2) == 0).then_some(state));
    }
    calls
}

/// Returns whether the calls have an order.
fn compare<R: Reference, S: Sequential>(
    initial: &R::State,
    calls: &[Call<R::Action>],
    object: &S,
    translated: &[Call<S::Action>],
) -> bool {
    let mut budget = Budget { steps: u64::MAX, bytes: usize::MAX };
    let decision = object.decide(translated, &mut budget);
    assert_eq!(decision == Decision::Ordered, has_order::<R>(initial, calls), "{calls:#?}");
    let Decision::Refuted { near } = decision else { return true };

    let part = explain(object, translated, near, &mut budget);
    let wrong = (calls[part.wrong].end, part.wrong);
    let until = |is_known: &dyn Fn((u64, usize)) -> bool| {
        let known = |(k, call): (usize, &Call<R::Action>)| Call {
            end: if is_known((call.end, k)) { call.end } else { NEVER },
            ..*call
        };
        Vec::from_iter(calls.iter().enumerate().map(known))
    };
    assert!(has_order::<R>(initial, &until(&|it| it < wrong)), "{part:?} is late in {calls:#?}");
    assert!(!has_order::<R>(initial, &until(&|it| it <= wrong)), "{part:?} is early in {calls:#?}");
    assert!(part.calls.contains(&part.wrong), "{part:?} of {calls:#?}");
    false
}

fn translate<A: Copy, B>(calls: &[Call<A>], mut action: impl FnMut(A) -> B) -> Vec<Call<B>> {
    let one = |it: &Call<A>| Call {
        start: it.start,
        end: it.end,
        client: it.client,
        action: action(it.action),
    };
    calls.iter().map(one).collect()
}

/// Both verdicts must be common.
fn repeat(histories: u32, mut is_ordered: impl FnMut(&mut Chance) -> bool) {
    let mut chance = Chance(SplitMix64::seed_from_u64(u64::from(histories)));
    let ordered = (0..histories).filter(|_| is_ordered(&mut chance)).count() as u32;
    assert!((histories / 10..histories / 10 * 9).contains(&ordered), "{ordered} of {histories}");
}

impl Reference for register::Register {
    type State = u32;
    type Action = register::Action;

    fn draw(chance: &mut Chance, fresh: u32, old: u32) -> register::Action {
        match chance.below(16) {
            0..6 => register::Action::Read(old),
            6..11 => register::Action::Write(fresh),
            11..15 => register::Action::Swap(old, fresh),
            _ => register::Action::Nothing,
        }
    }

    fn execute(state: &mut u32, action: register::Action) -> register::Action {
        use register::Action::{Miss, Nothing, Read, Swap, Write};
        let (next, done) = match action {
            Read(_) => (*state, Read(*state)),
            Write(new) => (new, action),
            Swap(old, new) | Miss(old, new) if old == *state => (new, Swap(old, new)),
            Swap(old, new) | Miss(old, new) => (*state, Miss(old, new)),
            Nothing => (*state, Nothing),
        };
        *state = next;
        done
    }
}

fn registers(histories: u32) {
    repeat(histories, |chance| {
        let object = register::Register { initial: 2 };
        let mut calls = history::<register::Register>(chance, &2);
        // As in Jepsen, where a compare-and-set that misses has failed.
        if chance.below(3) > 0 {
            calls.retain(|it| it.end == NEVER || !matches!(it.action, register::Action::Miss(..)));
        }
        compare::<register::Register, _>(&2, &calls, &object, &calls)
    });
}

/// A register in which only 0 and 1 are swapped.
struct Lock;

impl Reference for Lock {
    type State = u32;
    type Action = register::Action;

    fn draw(chance: &mut Chance, _: u32, _: u32) -> register::Action {
        let held = chance.below(2);
        register::Action::Swap(held, 1 - held)
    }

    fn execute(state: &mut u32, action: register::Action) -> register::Action {
        register::Register::execute(state, action)
    }
}

fn locks(histories: u32) {
    repeat(histories, |chance| {
        let initial = chance.below(2);
        let calls = history::<Lock>(chance, &initial);
        compare::<Lock, _>(&initial, &calls, &register::Register { initial }, &calls)
    });
}

/// Strings of the letters 1 to 15, with four bits for each. `NUMBER` is no string, and reads as 1.
struct Strings;

const NUMBER: u64 = u64::MAX;

#[derive(Clone, Copy, PartialEq, Debug)]
enum OnString {
    Get(u64),
    Put(u64),
    Append(u64),
    Cas(u64, u64, bool),
}

impl Reference for Strings {
    type State = u64;
    type Action = OnString;

    fn draw(chance: &mut Chance, fresh: u32, old: u32) -> OnString {
        let piece = if fresh == 2 && chance.below(2) == 0 { 0x11 } else { u64::from(fresh) };
        match chance.below(40) {
            0..16 => OnString::Get(old.into()),
            16..21 => OnString::Put(piece),
            21 => OnString::Put(0),
            22 => OnString::Put(NUMBER),
            23..25 => OnString::Cas(old.into(), piece, true),
            _ => OnString::Append(piece),
        }
    }

    fn execute(state: &mut u64, action: OnString) -> OnString {
        match action {
            OnString::Get(_) => return OnString::Get(*state),
            OnString::Put(new) => *state = new,
            OnString::Append(0) => {}
            OnString::Append(end) => {
                let start = if *state == NUMBER { 1 } else { *state };
                *state = start << (4 * (end.ilog(16) + 1)) | end;
            }
            OnString::Cas(old, new, _) if old == *state => {
                *state = new;
                return OnString::Cas(old, new, true);
            }
            OnString::Cas(old, new, _) => return OnString::Cas(old, new, false),
        }
        action
    }
}

fn number<T: PartialEq>(known: &mut Vec<T>, value: T) -> u32 {
    let found = known.iter().position(|it| *it == value);
    found.unwrap_or_else(|| {
        known.push(value);
        known.len() - 1
    }) as u32
}

fn maps(histories: u32) {
    repeat(histories, |chance| {
        let initial = if chance.below(4) == 0 { 15 } else { 0 };
        let calls = history::<Strings>(chance, &initial);
        let mut values = vec![initial];
        let mut id = |value| number(&mut values, value);
        let translated = translate(&calls, |action| {
            text::Action::Plain(match action {
                OnString::Append(end) => return text::Action::Append(id(end)),
                OnString::Get(value) => register::Action::Read(id(value)),
                OnString::Put(value) => register::Action::Write(id(value)),
                OnString::Cas(old, new, true) => register::Action::Swap(id(old), id(new)),
                OnString::Cas(old, new, false) => register::Action::Miss(id(old), id(new)),
            })
        });

        let texts = Vec::from_iter(values.iter().map(|value| format!("{value:x}")));
        let stored = |k: u32| match values[k as usize] {
            NUMBER => text::Stored::Other("1"),
            _ => text::Stored::String(texts[k as usize].trim_start_matches('0')),
        };
        compare::<Strings, _>(
            &initial,
            &calls,
            &text::Text { initial: 0, stored: &stored },
            &translated,
        )
    });
}

struct Fifo;

impl Reference for Fifo {
    type State = Vec<u32>;
    type Action = queue::Action;

    fn draw(chance: &mut Chance, fresh: u32, old: u32) -> queue::Action {
        match chance.below(40) {
            0..20 => queue::Action::Offer(fresh),
            20 => queue::Action::Any,
            21..28 => queue::Action::Empty,
            _ => queue::Action::Poll(old),
        }
    }

    fn execute(state: &mut Vec<u32>, action: queue::Action) -> queue::Action {
        if let queue::Action::Offer(item) = action {
            state.push(item);
            return action;
        }
        let front = (!state.is_empty()).then(|| state.remove(0));
        if action == queue::Action::Any {
            action
        } else {
            front.map_or(queue::Action::Empty, queue::Action::Poll)
        }
    }
}

fn queues(histories: u32) {
    repeat(histories, |chance| {
        let initial = Vec::from_iter(1..chance.below(6).saturating_sub(2));
        let calls = history::<Fifo>(chance, &initial);
        compare::<Fifo, _>(&initial, &calls, &queue::Queue { initial: &initial }, &calls)
    });
}

/// The queue as a model. An operation or a result is 0 for a poll or for none, and else an item plus 1.
struct FifoModel(RefCell<Vec<Vec<u32>>>);

impl Model for FifoModel {
    fn execute(&self, state: u32, operation: u32) -> Option<(u32, u32)> {
        let mut items = self.0.borrow()[state as usize].clone();
        let result = if operation == 0 && !items.is_empty() { items.remove(0) } else { 0 };
        items.extend((operation > 0).then_some(operation));
        Some((number(&mut self.0.borrow_mut(), items), result))
    }

    fn bytes(&self) -> usize {
        0
    }

    fn begin(&self) {
        self.0.borrow_mut().truncate(1);
    }
}

fn models(histories: u32) {
    repeat(histories, |chance| {
        let calls = history::<Fifo>(chance, &vec![]);
        let translated = translate(&calls, |action| {
            let (operation, result) = match action {
                queue::Action::Offer(item) => (item + 1, None),
                queue::Action::Poll(item) => (0, Some(item + 1)),
                queue::Action::Empty => (0, Some(0)),
                queue::Action::Any => (0, None),
            };
            let gives = (operation > 0).then_some(operation);
            opaque::Action { operation, result, gives, gets: result }
        });
        let model = FifoModel(RefCell::new(vec![vec![]]));
        compare::<Fifo, _>(&vec![], &calls, &Opaque(&model), &translated)
    });
}

/// A set of bits. A read has these bits in place of the index of a list.
struct Bits;

impl Reference for Bits {
    type State = u32;
    type Action = set::Action;

    fn draw(chance: &mut Chance, fresh: u32, old: u32) -> set::Action {
        let found = (chance.below(3) == 0).then(|| chance.below(2) == 0);
        match chance.below(20) {
            0..7 => set::Action::Item { item: fresh, found, leaves: Some(true) },
            7..11 => set::Action::Item { item: old, found, leaves: Some(false) },
            11..14 => set::Action::Item { item: old, found: found.or(Some(true)), leaves: None },
            14 => set::Action::Nothing,
            _ => set::Action::Read(1 << old),
        }
    }

    fn execute(state: &mut u32, action: set::Action) -> set::Action {
        match action {
            set::Action::Item { item, found, leaves } => {
                let was_there = *state >> item & 1 == 1;
                *state = *state & !(1 << item) | u32::from(leaves.unwrap_or(was_there)) << item;
                set::Action::Item { item, found: found.map(|_| was_there), leaves }
            }
            set::Action::Read(_) => set::Action::Read(*state),
            set::Action::Nothing => action,
        }
    }
}

fn sets(histories: u32) {
    let list = |bits: u32| Vec::from_iter((0..32).filter(|item| bits >> item & 1 == 1));
    repeat(histories, |chance| {
        let initial = chance.below(2) << 2;
        let calls = history::<Bits>(chance, &initial);
        let mut lists = vec![];
        let translated = translate(&calls, |action| match action {
            set::Action::Read(bits) => set::Action::Read(number(&mut lists, list(bits))),
            other => other,
        });
        let object = set::Set { initial: &list(initial), lists: &lists };
        compare::<Bits, _>(&initial, &calls, &object, &translated)
    });
}

impl Reference for counter::Counter {
    type State = i64;
    type Action = counter::Action;

    fn draw(chance: &mut Chance, fresh: u32, old: u32) -> counter::Action {
        match chance.below(20) {
            0..9 => counter::Action::Read(old.into()),
            9 => counter::Action::Nothing,
            10 => counter::Action::Add(-i64::from(fresh)),
            _ => counter::Action::Add(fresh.into()),
        }
    }

    fn execute(state: &mut i64, action: counter::Action) -> counter::Action {
        match action {
            counter::Action::Add(amount) => *state += amount,
            counter::Action::Read(_) => return counter::Action::Read(*state),
            counter::Action::Nothing => {}
        }
        action
    }
}

fn counters(histories: u32) {
    repeat(histories, |chance| {
        let initial = i64::from(chance.below(3)) - 1;
        let calls = history::<counter::Counter>(chance, &initial);
        compare::<counter::Counter, _>(&initial, &calls, &counter::Counter { initial }, &calls)
    });
}

macro_rules! compared {
    ($($object:ident),*) => {$(
        mod $object {
            #[test]
            fn agree_with_brute_force() {
                super::$object(1_000);
            }

            #[test]
            #[ignore = "slow"]
            fn agree_with_brute_force_20_000_times() {
                super::$object(20_000);
            }
        }
    )*};
}

compared!(registers, locks, maps, queues, models, sets, counters);
