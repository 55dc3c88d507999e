//! What invariants can say about roles. The formulas tell which roles the algorithm counts.
//!
//! Example: `enum Role { Store, Writer }` gives `s.parameters().is(@, Role::Store)`.

use super::operand::{Operand, Root};
use crate::finite::subterms;
use crate::term::{Node, OWN, S, Term, path};
use heardof_core::describe::snake_case;
use heardof_core::typed::{self, Constructor, Expr, Typed};
use heardof_core::{Sort, roles};
use heardof_prove::lower::open::Open;
use heardof_prove::term::{self as logic, TermNode};

pub(super) struct Role {
    /// That [`OWN`] has it.
    pub member: Operand,
    pub size: Option<Operand>,
    pub only: Option<Operand>,
}

pub(super) fn all(typed: &Typed, bodies: &[Expr], open: &Open) -> Vec<Role> {
    let parameters = &typed.source.parameters;
    let Some((field, sort)) = roles::parameter(parameters) else { return vec![] };
    let Some(Sort::Enum(ty, variants)) = sort.as_roles() else { return vec![] };
    let roles = S.get("parameters");
    let roles = if parameters.as_roles().is_some() { roles } else { roles.field(field) };

    let mut formulas = Vec::from_iter(open.rounds.iter().flat_map(|it| &it.through).copied());
    formulas.extend(open.goals.iter().map(|goal| goal.condition.goal));
    let counted = subterms(&open.terms, &formulas).into_iter();
    let counted = Vec::from_iter(counted.filter_map(|term| counted_role(open, term)));

    // An algorithm has only those methods of `Roles` that it calls. All spellings have one formula.
    let has = |method: &str| typed.helpers.iter().any(|helper| helper.name == method);
    let role = |(index, (variant, _)): (i64, &(&str, _))| {
        let name = snake_case(variant);
        let role = path(format!("{ty}::{variant}"));
        let members = roles.method("members", &[&role]);
        let member = match () {
            _ if has("Roles::is") => roles.method("is", &[&OWN, &role]),
            _ if has("Roles::of") => Node::Matches.of(&[&roles.method("of", &[&OWN]), &role]),
            _ => members.method("contains", &[&OWN.reference()]),
        };
        let size = match Term::Variable("z") {
            _ if has("Roles::count") => roles.method("count", &[&role]),
            _ if has("Roles::members") => members.get("len"),
            process => S.with("count", &process, &member.replace(&OWN, &process)),
        };

        let size = Operand::new(size, format!("{name}_count"), Sort::Nat, Root::Global);
        let only = Operand::new(roles.method("only", &[&role]), &name, Sort::Pid, Root::Global);
        Role {
            member: Operand::test(member, name, Root::State),
            size: counted.contains(&index).then_some(size),
            only: bodies.iter().any(|it| it.any(&|e| is_only(typed, e, index))).then_some(only),
        }
    };
    (0..).zip(variants).map(role).collect()
}

/// Whether it is the only process of the role with this index.
fn is_only(typed: &Typed, e: &Expr, role: i64) -> bool {
    let typed::Node::Call(callee, arguments) = &e.node else { return false };
    typed.function(*callee).name == "Roles::only"
        && matches!(arguments[1].node, typed::Node::Construct(Constructor::Variant { index, .. }, ..) if index as i64 == role)
}

/// The index of a role, if the term is the number of its members.
fn counted_role(open: &Open, term: logic::Term) -> Option<i64> {
    let node = |term: &logic::Term| open.terms.node(*term);
    let TermNode::Card(set) = node(&term) else { return None };
    let TermNode::Comprehension(_, test) = node(set) else { return None };
    let TermNode::Eq(a, b) = node(test) else { return None };
    match (node(a), node(b)) {
        (TermNode::App(role, _), TermNode::Int(index))
        | (TermNode::Int(index), TermNode::App(role, _)) => {
            (open.symbols.role == Some(*role)).then_some(*index)
        }
        _ => None,
    }
}
