//! The algorithm that a scenario runs if messages may be late or processes may restart: the
//! [extension](heardof_core::ir::adversary) that the checker explores.
//!
//! Example: with `allow 1 late message`, the state of LastVoting gets hidden fields for the
//! messages that a process has sent.

use heardof_core::datum::leak_names;
use heardof_core::ir::adversary::{self, Extension};
use heardof_core::ir::{Algorithm, SpecKind, SpecText};
use heardof_core::{Datum, Pid, Sort};

pub use crate::extent::extended;

/// A sentence that names the claims of `written` that `checked` lacks, if there are any.
pub fn unchecked_claims(written: &Algorithm, checked: &Algorithm) -> Option<String> {
    let is_left_out = |spec: &&SpecText| {
        !matches!(
            spec.kind,
            SpecKind::Liveness { .. } | SpecKind::Fair { .. } | SpecKind::Rank { .. }
        ) && checked.specs.iter().all(|kept| kept.name != spec.name)
    };
    let names = written.specs.iter().filter(is_left_out).map(|spec| spec.name.as_str());
    let names = Vec::from_iter(names).join(", ");

    (!names.is_empty()).then(|| {
        format!("not checked, because {} does not declare `LATE_MESSAGES`: {names}", written.name)
    })
}

/// A state of the written algorithm as one of `extended`, with the first values of the hidden
/// fields.
pub fn with_hidden_fields(extended: &Algorithm, state: Datum) -> Datum {
    let (Sort::Struct(name, fields), Datum::Struct(_, _, values)) = (&extended.state, &state)
    else {
        return state;
    };

    let hidden = fields[values.len()..].iter().map(|(_, sort)| match sort {
        Sort::Set(_) => Datum::set(vec![]),
        Sort::Option(_) => Datum::NONE,
        Sort::Bool => Datum::Bool(false),
        _ => Datum::Nat(0),
    });
    let values = Vec::from_iter(values.iter().cloned().chain(hidden));
    Datum::Struct(name, leak_names(fields), values.into())
}

/// `state` after its process has also sent these messages to these receivers in round `k` of
/// earlier phases. `None` without late messages.
pub fn having_sent(
    extension: &Extension,
    state: &Datum,
    k: usize,
    messages: &[(Pid, Datum)],
) -> Option<Datum> {
    let added = messages.iter().map(|(to, message)| (*to, message));
    let all = extension.sent(k, state).into_iter().chain(added);
    let pairs = all.map(|(to, message)| Datum::tuple(vec![Datum::Pid(to), message.clone()]));
    state.clone().with_field(extension.histories().get(k)?, Datum::set(pairs))
}

/// A state of `algorithm` as a node has it. A node keeps no history of its messages.
pub fn as_on_node(algorithm: &Algorithm, state: &Datum) -> Datum {
    let extension = Extension::of(algorithm);
    let histories = extension.iter().flat_map(Extension::histories);
    histories.fold(adversary::visible(state), |state, history| {
        state.clone().with_field(history, Datum::set(vec![])).unwrap_or(state)
    })
}
