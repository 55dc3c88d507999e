//! Injects a type error into a source, to test that the reader refuses what rustc refuses.
//!
//! `p.a = 1` may become `p.a = 1u16` or `p.a = 256`. rustc decides whether the result is an error.
//! The reader leaves ownership and references to rustc, so no mistake concerns them.

use crate::dice::Dice;
use crate::tree::{Integer, Node, Part, Role, Source, Ty, code};

pub(crate) fn inject_mistake(source: &mut Source, dice: &mut Dice) {
    let other = if dice.percent(85) {
        *dice.one_of(&Integer::STORABLE)
    } else {
        *dice.one_of(&Integer::UNSTORABLE)
    };
    let is_integer = |ty: &Ty| matches!(ty, Ty::Integer(_));
    let written = source
        .parts()
        .into_iter()
        .filter(|part| matches!(part, Part::Type(ty) if is_integer(ty)))
        .count();
    if written > 0 && dice.percent(35) {
        let (chosen, mut seen) = (dice.below(written), 0..);
        source.visit_mut(&mut |part| {
            if matches!(part, Part::Type(ty) if is_integer(ty)) && seen.next() == Some(chosen) {
                *part = Part::Type(Ty::Integer(other));
            }
        });
        return;
    }
    let values: Vec<&Node> = source
        .nodes()
        .into_iter()
        .filter(|node| node.role == Role::Value && node.ty.is_data())
        .collect();
    let integers: Vec<&Node> = values.iter().copied().filter(|node| is_integer(&node.ty)).collect();
    let candidates = if integers.is_empty() || dice.percent(20) { &values } else { &integers };
    let node = (*dice.one_of(candidates)).clone();
    let wrong = match node.ty {
        Ty::Integer(integer) if dice.percent(35) => (u128::from(integer.max) + 1).to_string(),
        Ty::Integer(_) => format!("1{}", other.name),
        _ => dice.one_of(&["1u8", "true", "Some(true)", "(true, 1u8)"]).to_string(),
    };
    source.replace(node.id, Node { tight: true, parts: code![wrong], ..node });
}
