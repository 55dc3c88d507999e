//! What invariants can say about roles.
//!
//! Example: `enum Role { Store, Writer }` gives `s.parameters().is(@, Role::Store)`. If the program
//! calls `only(Role::Store)`, that process is an operand too.

use super::Breadth;
use super::operand::{Operand, Root};
use crate::rust;
use heardof_core::describe::snake_case;
use heardof_core::typed::{Constructor, Expr, Node, Typed};
use heardof_core::{Sort, roles};

/// The operands that read the parameter with the roles, if there is one.
pub(super) fn operands(typed: &Typed, breadth: Breadth) -> Vec<Operand> {
    let parameters = &typed.source.parameters;
    let Some((field, sort)) = roles::parameter(parameters) else { return vec![] };
    let Some(Sort::Enum(ty, variants)) = sort.as_roles() else { return vec![] };
    let roles = match parameters.as_roles() {
        Some(_) => "s.parameters()".into(),
        None => format!("s.parameters().{}", rust::member(field)),
    };

    let mut all = vec![];
    for (index, (variant, _)) in variants.iter().enumerate() {
        let role = format!("{ty}::{variant}");
        let name = snake_case(variant);
        // An algorithm has only those methods of `Roles` that it calls.
        let has = |method: &str| typed.helpers.iter().any(|helper| helper.name == method);
        let test = match breadth {
            Breadth::Design if !has("Roles::is") && has("Roles::of") => {
                format!("matches!({roles}.of(@), {role})")
            }
            Breadth::Design if !has("Roles::is") => format!("{roles}.members({role}).contains(&@)"),
            _ => format!("{roles}.is(@, {role})"),
        };
        all.push(Operand::test(test, &name, Root::State));
        if is_argument(typed, "Roles::count", index) {
            let text = format!("{roles}.count({role})");
            all.push(Operand::new(text, format!("{name}_count"), Sort::Nat, Root::Global));
        }
        if is_argument(typed, "Roles::only", index) {
            all.push(Operand::new(format!("{roles}.only({role})"), name, Sort::Pid, Root::Global));
        }
    }
    all
}

/// Whether the program passes the role with this index to `method`.
fn is_argument(typed: &Typed, method: &str, index: usize) -> bool {
    let is_call = |e: &Expr| match &e.node {
        Node::Call(callee, args) if typed.function(*callee).name == method => {
            args.last().is_some_and(|role| is_variant(role, index))
        }
        _ => false,
    };
    typed.reachable(typed.all_functions()).iter().any(|body| body.any(&is_call))
}

fn is_variant(e: &Expr, index: usize) -> bool {
    matches!(&e.node, Node::Construct(Constructor::Variant { index: own, .. }, ..) if *own == index)
}
