//! How the tools read an extended algorithm, and how they pass it the adversary's choices.
//!
//! Example: the request `{ request: None, restart: true, late: ({p1: 3}, {}), .. }` makes a process
//! send p1 its old message 3 in the first round of a phase, and restart after that round.

use heardof_model::ir::{Adversary, Algorithm, Function};
use heardof_model::{Datum, Pid, Sort};
use std::collections::BTreeMap;

/// The struct of the requests. No Rust type has such a name.
const CHOICES: &str = "$choices";
/// Its fields. One that the algorithm has no use for is `()`.
const PARTS: [&str; 4] = ["request", "restart", "late", "delayed"];

/// The hidden field that says whether the process has restarted after the last round.
pub(super) const RESTARTED: &str = "$restarted";
/// The hidden field that counts the late messages that the process has received.
pub(super) const DELAYED: &str = "$delayed";
/// The function of the generated `#[liveness]` predicate.
pub(super) const CALM: &str = "$adversary.calm";

/// What the adversary and the application choose for one process in one round.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Choices {
    /// The request of the application.
    pub request: Option<Datum>,
    /// The process restarts after the round.
    pub restarts: bool,
    /// By receiver: the message that arrives in place of the one that this process sends now. It
    /// has no effect unless the history has it.
    pub late: BTreeMap<Pid, Datum>,
    /// How many late messages this process receives. It matters only with
    /// [`Extension::max_late`].
    pub delayed: u8,
}

/// What [`extended`](super::extended) has added to an algorithm.
#[derive(Clone, Debug)]
pub struct Extension {
    /// For each round of the phase; empty without late messages.
    histories: Vec<String>,
    max_late: Option<u8>,
    may_restart: bool,
    has_requests: bool,
    limits: Vec<usize>,
    counters: Vec<String>,
}

impl Extension {
    /// `None` unless `algorithm` is extended.
    pub fn of(algorithm: &Algorithm) -> Option<Extension> {
        let Sort::Struct(CHOICES, parts) = &algorithm.request else { return None };
        let declared = Adversary::of(algorithm);
        let late_rounds = 0..if declared.is_late { algorithm.rounds.len() } else { 0 };

        Some(Extension {
            histories: late_rounds.map(|k| declared.history(algorithm, k)).collect(),
            max_late: declared.max_late,
            may_restart: declared.may_restart,
            has_requests: parts[0].1 != Sort::Unit,
            limits: algorithm.restart_limits().map(|(index, _)| index).collect(),
            counters: declared.counters,
        })
    }

    /// Whether messages may arrive late.
    pub fn has_late_messages(&self) -> bool {
        !self.histories.is_empty()
    }

    /// The most late messages in a run, if that is bounded. The tool enforces it: see
    /// [`Extension::delayed`].
    pub fn max_late(&self) -> Option<u8> {
        self.max_late
    }

    /// Whether processes may restart.
    pub fn may_restart(&self) -> bool {
        self.may_restart
    }

    /// Whether the written algorithm reads requests.
    pub fn has_requests(&self) -> bool {
        self.has_requests
    }

    /// The `#[restart_limit]` functions, as indices of `specs`. Each holds in a state in which no
    /// process has just restarted.
    pub fn limits(&self) -> &[usize] {
        &self.limits
    }

    /// The fields of type `Set<(Pid, Message)>` with what a process has sent to whom, one for each
    /// round of the phase.
    pub fn histories(&self) -> &[String] {
        &self.histories
    }

    /// The receivers and messages that the process in `state` has sent in round `k` of all earlier
    /// phases.
    pub fn sent<'a>(&self, k: usize, state: &'a Datum) -> Vec<(Pid, &'a Datum)> {
        let history = self.histories.get(k).and_then(|field| state.field(field));
        let Some(Datum::Set(pairs)) = history else { return vec![] };

        let parts = |pair: &'a Datum| match (pair.field("0")?, pair.field("1")?) {
            (Datum::Pid(receiver), message) => Some((*receiver, message)),
            _ => None,
        };
        pairs.iter().filter_map(parts).collect()
    }

    /// How many late messages the process in `state` has received; 0 without a bound.
    pub fn delayed(&self, state: &Datum) -> u64 {
        if let Some(Datum::Nat(count)) = state.field(DELAYED) { *count } else { 0 }
    }

    /// Whether the process in `state` has just restarted, so that the limits apply.
    pub fn is_limited(&self, state: &Datum) -> bool {
        state.field(RESTARTED) == Some(&Datum::Bool(true))
    }

    /// `state` as the [counting limits](super::counting_limits) see it after the next round.
    pub fn counted(&self, state: &Datum, restarts: bool) -> Datum {
        let Datum::Struct(name, fields, values) = state else { return state.clone() };
        let next = |(field, value): (&&str, &Datum)| match value {
            _ if *field == RESTARTED => Datum::Bool(restarts),
            Datum::Nat(count) if self.counters.iter().any(|counter| counter == field) => {
                Datum::Nat(count.saturating_add(restarts.into()))
            }
            _ => value.clone(),
        };
        Datum::Struct(
            name,
            fields,
            Vec::from_iter(fields.iter().zip(values.iter()).map(next)).into(),
        )
    }

    /// The request that makes these choices in round `k` of the phase; `None` if they choose nothing.
    /// A choice that the algorithm does not offer is left out.
    pub fn request(&self, k: usize, choices: &Choices) -> Option<Datum> {
        if *choices == Choices::default() {
            return None;
        }

        let of_round = |round: usize| {
            let late = choices.late.iter().filter(|_| round == k);
            Datum::map(late.map(|(q, message)| (Datum::Pid(*q), message.clone())).collect())
        };
        let maps = (0..self.histories.len()).map(of_round).chain([Datum::Unit]);
        let parts = [
            (self.has_requests, choices.request.clone().map_or(Datum::NONE, Datum::some)),
            (self.may_restart, Datum::Bool(choices.restarts)),
            (self.has_late_messages(), Datum::tuple(maps.collect())),
            (self.max_late.is_some(), Datum::Nat(choices.delayed.into())),
        ];

        let values =
            parts.into_iter().map(|(is_used, value)| if is_used { value } else { Datum::Unit });
        Some(Datum::Struct(CHOICES, &PARTS, Vec::from_iter(values).into()))
    }
}

impl Choices {
    /// The choices that `request` makes. That of an algorithm which is not extended is the
    /// application's. Use [`Choices::in_round`] unless it comes from [`Extension::request`].
    pub fn of(request: Option<&Datum>) -> Choices {
        Choices::in_rounds(&|_| true, request)
    }

    /// The same in round `k` of the phase, for a request that may have late messages for others.
    pub fn in_round(k: usize, request: Option<&Datum>) -> Choices {
        Choices::in_rounds(&|round| round == k, request)
    }

    /// The request of `algorithm` that makes these choices in round `k` of the phase.
    pub fn into_request(self, algorithm: &Algorithm, k: usize) -> Option<Datum> {
        match Extension::of(algorithm) {
            Some(extension) => extension.request(k, &self),
            None => self.request,
        }
    }

    fn in_rounds(is_read: &dyn Fn(usize) -> bool, request: Option<&Datum>) -> Choices {
        let Some(Datum::Struct(CHOICES, _, parts)) = request else {
            return Choices { request: request.cloned(), ..Choices::default() };
        };

        let mut choices = Choices { restarts: parts[1] == Datum::Bool(true), ..Choices::default() };
        if let Datum::Option(Some(request)) = &parts[0] {
            choices.request = Some((**request).clone());
        }
        let rounds = if let Datum::Tuple(rounds) = &parts[2] { &rounds[..] } else { &[] };
        for (_, late) in rounds.iter().enumerate().filter(|(k, _)| is_read(*k)) {
            let Datum::Map(late) = late else { continue };
            for (receiver, message) in late.iter() {
                if let Datum::Pid(receiver) = receiver {
                    choices.late.insert(*receiver, message.clone());
                }
            }
        }
        if let Datum::Nat(count) = parts[3] {
            choices.delayed = u8::try_from(count).unwrap_or(u8::MAX);
        }
        choices
    }
}

/// The sort of the requests of the extension of `algorithm`.
pub(super) fn choices_sort(
    algorithm: &Algorithm,
    declared: &Adversary,
    has_requests: bool,
) -> Sort {
    // The last part makes it a tuple of at least two.
    let by_receiver = |message: &Sort| Sort::Map(Box::new(Sort::Pid), Box::new(message.clone()));
    let maps = algorithm.rounds.iter().map(|round| by_receiver(&round.message)).chain([Sort::Unit]);
    let parts = [
        (has_requests, Sort::Option(Box::new(algorithm.request.clone()))),
        (declared.may_restart, Sort::Bool),
        (declared.is_late, Sort::Tuple(maps.collect())),
        (declared.max_late.is_some(), Sort::Word("u8")),
    ];

    let sorts = parts.into_iter().map(|(is_used, sort)| if is_used { sort } else { Sort::Unit });
    Sort::Struct(CHOICES, PARTS.into_iter().zip(sorts).collect())
}

/// The sort of the requests as the user has written it.
pub fn given_request(algorithm: &Algorithm) -> &Sort {
    match &algorithm.request {
        Sort::Struct(CHOICES, parts) => match &parts[0].1 {
            Sort::Option(request) => request,
            unit => unit,
        },
        sort => sort,
    }
}

/// Whether this is the function of the generated `#[liveness]` predicate. It returns `true`, and
/// stands for "no message is late, and no process restarts".
pub fn is_calm(function: &str) -> bool {
    function == CALM
}

/// The function of that predicate.
pub(super) fn calm() -> Function {
    crate::components::function(&format!("(fn {CALM} (ho) true)"))
}

/// Whether the extension has added this field to the state. Such fields come last.
pub fn is_hidden(field: &str) -> bool {
    field.starts_with('$')
}

/// A state without its hidden fields.
pub fn visible(state: &Datum) -> Datum {
    let Datum::Struct(name, fields, values) = state else { return state.clone() };
    let count = fields.iter().take_while(|field| !is_hidden(field)).count();
    if count == fields.len() {
        return state.clone();
    }
    Datum::Struct(name, &fields[..count], values[..count].to_vec().into())
}
