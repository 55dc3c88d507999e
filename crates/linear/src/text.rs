//! A register of strings, to which calls can also append.
//!
//! If no piece that is put or appended begins with another, each read shows which piece follows which.
//! An append is then a swap of unique values. Otherwise the search runs on the prefixes of the strings
//! that are seen, with one state for all other strings.
//!
//! Example: a read of `a,b,` makes the append of `b,` a swap of `a,` for `b,`.

use crate::call::{Budget, Call, Decision, Distinct, numbered};
use crate::part::{Part, Sequential, shrink};
use crate::register::{self, Register};
use crate::search::{State, Steps, search};

/// A register of strings. Equal values have equal numbers.
#[derive(Clone, Copy)]
pub struct Text<'a> {
    /// Its first value.
    pub initial: u32,
    /// The value with a number.
    pub stored: &'a dyn Fn(u32) -> Stored<'a>,
}

/// A value.
#[derive(Clone, Copy, Debug)]
pub enum Stored<'a> {
    /// A string.
    String(&'a str),
    /// It equals no string, but an append continues this one.
    Other(&'a str),
}

/// An operation with its result.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Action {
    /// One that a register has too.
    Plain(register::Action),
    /// It appends this string.
    Append(u32),
}

impl Sequential for Text<'_> {
    type Action = Action;

    fn decide(&self, calls: &[Call<Action>], budget: &mut Budget) -> Decision {
        match self.as_register(calls) {
            Some(Ok(plain)) => plain.register.decide(&plain.calls, budget),
            Some(Err(reads)) => {
                Decision::Refuted { near: calls[reads[0]].end.max(calls[reads[1]].end) }
            }
            None => self.by_search(calls, budget),
        }
    }

    fn part(&self, calls: &[Call<Action>], wrong: usize, budget: &mut Budget) -> Part {
        let part = match self.as_register(calls) {
            Some(Ok(plain)) => plain.part(wrong),
            Some(Err(conflict)) => Some(Part::new(wrong, conflict.into(), true)),
            None => None,
        };
        part.unwrap_or_else(|| shrink(self, calls, wrong, budget))
    }
}

/// A history without appends that has the same orders.
struct Plain {
    register: Register,
    calls: Vec<Call<register::Action>>,
    /// By call: the last read that shows this append.
    witnesses: Vec<Option<usize>>,
}

/// Two reads that show one append behind different pieces, and that append.
type Contradiction = [usize; 3];

impl Plain {
    /// An append stays with a read that shows its place, if the reason depends on that place.
    fn part(mut self, wrong: usize) -> Option<Part> {
        let mut part = self.register.part_by_zones(&self.calls, wrong)?;
        let appends =
            part.calls.iter().filter(|k| self.witnesses.get(**k).is_some_and(Option::is_some));

        for append in Vec::from_iter(appends.copied()) {
            let swap = self.calls[append].action;
            let register::Action::Swap(_, new) = swap else { continue };
            self.calls[append].action = register::Action::Write(new);

            let few = Vec::from_iter(part.calls.iter().map(|k| self.calls[*k]));
            let place = part.calls.partition_point(|k| *k < wrong);
            if self.register.part_by_zones(&few, place).is_none() {
                self.calls[append].action = swap;
                part.calls.extend(self.witnesses[append]);
                part = Part::new(wrong, part.calls, true);
            }
        }
        Some(part)
    }
}

impl<'a> Text<'a> {
    fn string(&self, value: u32) -> Option<&'a str> {
        if let Stored::String(text) = (self.stored)(value) { Some(text) } else { None }
    }

    /// `None` if the reads do not show the order of the appends.
    fn as_register(&self, calls: &[Call<Action>]) -> Option<Result<Plain, Contradiction>> {
        let plain = |call: &Call<Action>| match call.action {
            Action::Plain(action) => Some(call.with(action)),
            Action::Append(_) => None,
        };
        if let Some(calls) = calls.iter().map(plain).collect() {
            let register = Register { initial: self.initial };
            return Some(Ok(Plain { register, calls, witnesses: vec![] }));
        }

        let mut pieces = Pieces::of(self, calls)?;
        let mut plain = Vec::from_iter(calls.iter().map(|it| it.with(register::Action::Nothing)));
        let mut reads = Vec::from_iter((0..calls.len()).filter(|k| calls[*k].is_answered()));
        reads.sort_by_key(|k| calls[*k].end);
        for k in reads {
            if let Action::Plain(register::Action::Read(value)) = calls[k].action {
                match self.string(value).map_or(Ok(UNWRITTEN), |text| pieces.read(text, k)) {
                    Ok(last) => plain[k].action = register::Action::Read(last),
                    Err(contradiction) => return Some(Err(contradiction)),
                }
            }
        }

        for (call, plain) in calls.iter().zip(&mut plain) {
            if let Action::Plain(register::Action::Write(_)) = call.action {
                plain.action = register::Action::Write(EMPTY);
            }
        }
        let mut register = Register { initial: EMPTY };
        let mut witnesses = vec![None; calls.len()];
        for (piece, number) in pieces.all.iter().zip(0..) {
            match (piece.call, piece.place) {
                (None, _) => register.initial = number,
                (Some(k), None) => plain[k].action = register::Action::Write(number),
                (Some(k), Some((previous, read))) => {
                    plain[k].action = register::Action::Swap(previous, number);
                    witnesses[k] = Some(read);
                }
            }
        }
        Some(Ok(Plain { register, calls: plain, witnesses }))
    }

    fn by_search(&self, calls: &[Call<Action>], budget: &mut Budget) -> Decision {
        let effective = |call: &Call<Action>| match call.action {
            Action::Plain(action) => Action::Plain(action.effective(call.is_answered())),
            append => append,
        };
        let actions = Vec::from_iter(calls.iter().map(effective));
        let plain = || {
            actions
                .iter()
                .filter_map(|it| if let Action::Plain(it) = it { Some(*it) } else { None })
        };
        let compared = Distinct::of(plain().filter_map(register::Action::compared));
        let seen =
            Distinct::of(compared.all().iter().filter_map(|it| self.string(*it)).chain([""]));
        let has_misses = plain().any(|action| matches!(action, register::Action::Miss(..)));

        let mut machine =
            Machine { text: *self, seen: seen.all(), has_misses, calls, steps: vec![], initial: 0 };
        machine.initial = machine.state(self.initial);
        machine.steps = actions.iter().map(|action| machine.step(*action)).collect();
        if let Some(near) = machine.unwritten(&actions) {
            return Decision::Refuted { near };
        }

        let class = |(call, step): (&Call<Action>, &Step<'a>)| {
            let is_idle = *step == Step::Nothing || *step == Step::Write(UNSEEN) && !has_misses;
            (call.is_answered() || !is_idle).then_some(*step)
        };
        let classes = numbered(&Vec::from_iter(calls.iter().zip(&machine.steps).map(class)));
        search(calls, classes, &mut machine, budget)
    }
}

/// As a plain value, a string is the number of its last piece, or one of these.
const EMPTY: u32 = u32::MAX - 1;
const UNWRITTEN: u32 = u32::MAX - 2;

struct Piece<'a> {
    text: &'a str,
    /// `None` for the initial value.
    call: Option<usize>,
    is_appended: bool,
    /// The piece before an appended one, and the last read that has shown that.
    place: Option<(u32, usize)>,
    /// The piece that was last seen behind it.
    next: usize,
}

/// The strings that are put or appended, sorted. None begins with another.
struct Pieces<'a> {
    all: Vec<Piece<'a>>,
}

impl<'a> Pieces<'a> {
    fn of(object: &Text<'a>, calls: &[Call<Action>]) -> Option<Pieces<'a>> {
        let piece = |value: u32, call: Option<usize>, is_appended: bool| {
            Some(Piece { text: object.string(value)?, call, is_appended, place: None, next: 0 })
        };
        let mut all = vec![piece(object.initial, None, false)?];
        for (k, call) in calls.iter().enumerate() {
            match call.action {
                Action::Append(value) => all.push(piece(value, Some(k), true)?),
                Action::Plain(register::Action::Write(it)) => all.push(piece(it, Some(k), false)?),
                Action::Plain(register::Action::Read(_) | register::Action::Nothing) => {}
                Action::Plain(_) => return None,
            }
        }

        all.retain(|piece| !piece.text.is_empty());
        all.sort_unstable_by_key(|piece| piece.text);
        let is_ambiguous = all.windows(2).any(|pair| pair[1].text.starts_with(pair[0].text));
        (!is_ambiguous).then_some(Pieces { all })
    }

    /// Notes the places of the pieces that a read has returned, and gives its plain value.
    fn read(&mut self, mut text: &str, read: usize) -> Result<u32, Contradiction> {
        let mut last = EMPTY;
        while !text.is_empty() {
            let begins = |k: &usize| text.starts_with(self.all[*k].text);
            let expected = self.all.get(last as usize).map(|last| last.next).filter(begins);
            let search = || self.all.partition_point(|piece| piece.text <= text).checked_sub(1);
            let Some(k) = expected.or_else(|| search().filter(begins)) else {
                return Ok(UNWRITTEN);
            };

            let piece = &mut self.all[k];
            match (piece.call.filter(|_| piece.is_appended), piece.place) {
                (None, _) if last != EMPTY => return Ok(UNWRITTEN),
                (None, _) => {}
                (Some(append), Some((other, earlier))) if other != last => {
                    return Err([earlier, read, append]);
                }
                (Some(_), _) => piece.place = Some((last, read)),
            }

            text = &text[piece.text.len()..];
            if let Some(previous) = self.all.get_mut(last as usize) {
                previous.next = k;
            }
            last = k as u32;
        }
        Ok(last)
    }
}

/// A string with which none begins that is seen. Appends cannot change that.
const UNSEEN: State = State::MAX;
/// Marks the number of a value that is no string.
const OTHER: State = 1 << 127;

/// An action whose values are states.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Step<'a> {
    Read(State),
    Write(State),
    Swap(State, State),
    Miss(State),
    Append(&'a str),
    Nothing,
}

/// A state is the range of the seen strings that begin with the value, and the length of the value.
struct Machine<'a, 'c> {
    text: Text<'a>,
    /// Sorted.
    seen: &'c [&'a str],
    has_misses: bool,
    calls: &'c [Call<Action>],
    steps: Vec<Step<'a>>,
    /// The search starts at 0, so its states are combined with this one.
    initial: State,
}

impl<'a> Machine<'a, '_> {
    fn empty(&self) -> State {
        (self.seen.len() as State) << 32
    }

    fn state(&self, value: u32) -> State {
        let other = OTHER | State::from(value);
        self.text.string(value).map_or(other, |text| self.appended(self.empty(), text))
    }

    fn step(&self, action: Action) -> Step<'a> {
        match action {
            Action::Append(value) => {
                let (Stored::String(text) | Stored::Other(text)) = (self.text.stored)(value);
                Step::Append(text)
            }
            Action::Plain(register::Action::Read(value)) => Step::Read(self.state(value)),
            Action::Plain(register::Action::Write(value)) => Step::Write(self.state(value)),
            Action::Plain(register::Action::Swap(old, new)) => {
                Step::Swap(self.state(old), self.state(new))
            }
            Action::Plain(register::Action::Miss(old, _)) => Step::Miss(self.state(old)),
            Action::Plain(register::Action::Nothing) => Step::Nothing,
        }
    }

    fn appended(&self, state: State, end: &str) -> State {
        if state == UNSEEN || end.is_empty() {
            return state;
        }
        if state & OTHER != 0 {
            let (Stored::String(text) | Stored::Other(text)) = (self.text.stored)(state as u32);
            return self.appended(self.appended(self.empty(), text), end);
        }

        let [low, high] = [state, state >> 32].map(|bits| bits as u32 as usize);
        let length = (state >> 64) as usize;
        let first = low + self.seen[low..high].partition_point(|seen| &seen[length..] < end);
        let count = self.seen[first..high].partition_point(|seen| seen[length..].starts_with(end));
        if count == 0 {
            return UNSEEN;
        }
        ((length + end.len()) as State) << 64 | ((first + count) as State) << 32 | first as State
    }

    /// The end of the first read of a string that neither is written nor ends with an appended one.
    fn unwritten(&self, actions: &[Action]) -> Option<u64> {
        let written = self.steps.iter().filter_map(|step| match step {
            Step::Write(state) | Step::Swap(_, state) => Some(*state),
            _ => None,
        });
        let written = Distinct::of(written.chain([self.initial]));
        let ends = self
            .steps
            .iter()
            .filter_map(|it| if let Step::Append(it) = it { Some(*it) } else { None });
        let ends = Distinct::of(ends.filter(|end| !end.is_empty()));
        let lengths = Distinct::of(ends.all().iter().map(|end| end.len()));

        let is_appended = |text: &str| {
            let end = |length: &usize| text.get(text.len().checked_sub(*length)?..);
            lengths.all().iter().filter_map(end).any(|end| ends.all().binary_search(&end).is_ok())
        };
        let is_unwritten = |k: &usize| match (actions[*k], self.steps[*k]) {
            (Action::Plain(register::Action::Read(value)), Step::Read(state)) => {
                written.number(state).is_none() && !self.text.string(value).is_some_and(is_appended)
            }
            _ => false,
        };
        (0..actions.len()).filter(is_unwritten).map(|k| self.calls[k].end).min()
    }
}

impl Steps for Machine<'_, '_> {
    fn next(&mut self, state: State, call: usize) -> Option<State> {
        let state = state ^ self.initial;
        let next = match self.steps[call] {
            Step::Read(seen) => (seen == state).then_some(state)?,
            Step::Write(new) => new,
            Step::Swap(old, new) => (old == state).then_some(new)?,
            Step::Miss(old) => (old != state).then_some(state)?,
            Step::Append(end) => self.appended(state, end),
            Step::Nothing => state,
        };

        // An unanswered call that nobody sees can only explain a miss.
        let is_useful = next != UNSEEN || self.has_misses || self.calls[call].is_answered();
        is_useful.then_some(next ^ self.initial)
    }

    fn is_safe(&mut self, state: State, call: usize) -> bool {
        matches!(self.steps[call], Step::Read(_) | Step::Miss(_) | Step::Nothing)
            && self.next(state, call).is_some()
    }
}
