//! Whether process ids inside values can be renamed together with the processes.
//!
//! The functions of an algorithm are one source of values, and the parent module analyses them. The
//! checker is the other source: it chooses inputs, requests and forged messages from domains, and a
//! renaming must map each domain to itself.
//!
//! Example: `vote: Option<Pid>` in the state can be renamed. With `type Input = Pid` it cannot.

use heardof_core::Sort;
use heardof_core::ir::Algorithm;
use heardof_core::ir::adversary::given_request;
use heardof_core::typed::{Effects, Expr, Node, SystemOp, Typed};

/// Whether a value can name a process. Roles name none: every renaming keeps them.
pub(crate) fn holds_pid(sort: &Sort) -> bool {
    sort.any_besides_roles(&|sort| *sort == Sort::Pid)
}

/// Whether a state, a message, an input or a request can contain a process id.
pub(crate) fn stores_ids(a: &Algorithm) -> bool {
    let messages = a.rounds.iter().map(|round| &round.message);
    [&a.state, &a.input, given_request(a)].into_iter().chain(messages).any(holds_pid)
}

/// Why the values that the checker chooses prevent the renaming of stored ids.
pub(crate) fn broken_by_domains(a: &Algorithm) -> Option<String> {
    let given = [("input", &a.input), ("request", given_request(a))];
    if let Some((what, _)) = given.into_iter().find(|(_, sort)| holds_pid(sort)) {
        return Some(format!("process ids occur in the {what}"));
    }

    if a.state.has_signatures() || a.rounds.iter().any(|round| round.message.has_signatures()) {
        return Some("signatures contain process ids".into());
    }

    let mut forged = a.rounds.iter().filter(|_| a.faults.is_some());
    let round = forged.find(|round| !is_forged_evenly(&round.message))?;
    Some(format!("the forged messages of {} are a sample that depends on process ids", round.name))
}

/// Whether a renaming maps the forgeries of this sort to those for the renamed receiver. Either all
/// its values are forged, or the sample takes nothing but numbers from the receiver.
fn is_forged_evenly(message: &Sort) -> bool {
    let is_sampled = |sort: &Sort| {
        matches!(sort, Sort::Nat | Sort::Word(_) | Sort::Phase | Sort::Text | Sort::Map(..))
    };
    let follows_ids = |sort: &Sort| matches!(sort, Sort::Pid | Sort::Set(_) | Sort::Map(..));
    !message.any(&is_sampled) || !message.any(&follows_ids)
}

/// Whether one of the inlined `formulas` may read an id that `init` has taken from `ctx.id()`. If
/// first states are kept apart from the rows, no renaming reaches that id.
pub(crate) fn reads_own_first_id(typed: &Typed, formulas: &[Expr]) -> bool {
    if !typed.init.effects().contains(Effects::OWN_ID) || !holds_pid(&typed.source.state) {
        return false;
    }

    let ranges_over_ids = |e: &Expr| match &e.node {
        Node::Builtin(op, args) if op.effects().contains(Effects::OCCURRING_VALUES) => {
            let mut params = args.iter().filter_map(Expr::closure).flat_map(|test| &test.params);
            params.any(|(_, ty)| typed.may_hold_pid(ty))
        }
        _ => false,
    };
    let bodies = typed.reachable(typed.specs.iter().map(|spec| &spec.function));
    bodies.into_iter().any(|body| body.any(&ranges_over_ids))
        || formulas.iter().any(|formula| reads_first_id(typed, formula))
}

/// Whether `e` uses a first state other than through a field without ids.
fn reads_first_id(typed: &Typed, e: &Expr) -> bool {
    let is_first = |e: &Expr| e.call_of(SystemOp::Initially).is_some();
    match &e.node {
        Node::Field(of, _) if is_first(of) => typed.may_hold_pid(&e.ty),
        _ => is_first(e) || e.children().into_iter().any(|child| reads_first_id(typed, child)),
    }
}
