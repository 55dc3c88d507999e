//! Where `Roles` may stand. Only in the parameters does every tool know that it has an entry for
//! each process.
//!
//! Example: a message of type `Roles<Role>` is refused, because a forged one could lack an entry.

use super::DescribeError;
use super::names::error;
use heardof_model::Sort;
use heardof_model::ir::Algorithm;
use heardof_model::roles;

/// Fails if the algorithm has `Roles` in another place than one parameter, or of a wrong type.
pub(super) fn check(algorithm: &Algorithm) -> Result<(), DescribeError> {
    misplaced(algorithm).map_or(Ok(()), |message| Err(error(&algorithm.init, message.into())))
}

fn misplaced(a: &Algorithm) -> Option<&'static str> {
    let messages = a.rounds.iter().map(|round| &round.message);
    if [&a.state, &a.input, &a.request].into_iter().chain(messages).any(Sort::has_roles) {
        return Some(
            "states, messages, inputs and requests cannot have `Roles`; read them from the \
             parameters, or store one role",
        );
    }

    let parameters = &a.parameters;
    if !parameters.has_roles() {
        return None;
    }
    let fields = if let Sort::Struct(_, fields) = parameters { fields.as_slice() } else { &[] };
    let occurrences = fields.iter().filter(|(_, sort)| sort.has_roles()).count();
    match roles::parameter(parameters).and_then(|(_, sort)| sort.as_roles()) {
        Some(Sort::Enum(_, variants))
            if occurrences == 1
                && !variants.is_empty()
                && variants.iter().all(|(_, fields)| fields.is_empty()) =>
        {
            None
        }
        Some(_) if occurrences == 1 => {
            Some("the roles in `Roles<R>` must be the variants of an enum without fields")
        }
        _ => Some("`Roles` must be the parameters, or exactly one field of their struct"),
    }
}
