//! Random claims and predicates. Many are of a form that is often true.

use super::expression::{Scope, Type, twice, value};
use super::{NAME, Shape, round_name};
use crate::dice::Dice;
use std::fmt::Write;

/// The `#[spec]` block.
pub(crate) fn spec(shape: &Shape, dice: &mut Dice, out: &mut String) {
    let _ = writeln!(out, "#[spec]\nimpl {NAME} {{");
    let mut function = |attribute: &str, name: &str, arguments: &str, body: &str| {
        let _ = write!(
            out,
            "    #[{attribute}]\n    pub fn {name}({arguments}) -> bool {{\n        {body}\n    \
             }}\n"
        );
    };
    if shape.parameter && dice.percent(70) {
        let body = *dice.one_of(&[
            "n > p.f",
            "n > 2 * p.f",
            "p.f <= 1",
            "n > 3 * p.f && p.f > 0",
            "p.f < n - 1",
            "n - 2 >= p.f",
            "n - 3 > p.f",
        ]);
        function("resilience", "limits", "n: usize, p: &Limits", body);
    }
    const HEARD: &str = "ho: &HeardOf<Self>";
    let alone = shape.theme.is_alone();
    if !alone && dice.percent(40) {
        function("safety", "network", HEARD, &predicate(shape, dice));
    }
    let claims = shape.theme.claims(dice);
    for (attribute, name, arguments, body) in &claims {
        function(attribute, name, arguments, body);
    }
    if alone {
        out.push_str("}\n");
        return;
    }
    let themed = !claims.is_empty();
    if shape.coordinator && dice.percent(50) {
        function("property", "led", "s: &System<Self>", "s.exists(|i| i == s.coordinator())");
    }
    for k in 0..if themed { dice.below(2) } else { 1 + dice.below(3) } {
        let when = match dice.below(6) {
            0 => "invariant(always)".to_string(),
            1 => format!("invariant(before({}))", round_name(dice.below(shape.rounds.len()))),
            _ => "invariant".into(),
        };
        function(&when, ["kept", "held", "bound"][k], "s: &System<Self>", &of_state(shape, dice));
    }
    for k in 0..dice.below(if themed { 2 } else { 3 }) {
        function("property", ["claim", "fact"][k], "s: &System<Self>", &of_state(shape, dice));
    }
    for k in 0..dice.below(if themed { 2 } else { 3 }) {
        function(
            "property",
            ["stays", "moves"][k],
            "old: &System<Self>, new: &System<Self>",
            &of_step(shape, dice),
        );
    }
    if !themed && dice.percent(20) {
        let good: &&str = dice.one_of(&[
            "ho.min_len() == ho.n()",
            "ho.uniform()",
            "ho.forall(|p| 2 * ho.of(p).len() > ho.n())",
        ]);
        function("liveness", "good", HEARD, good);
        let reached = of_state(shape, dice);
        function("progress(stage = 1)", "reached", "s: &System<Self>", &reached);
        if dice.percent(60) {
            function("termination", "termination", "s: &System<Self>", &reached);
        }
    }
    out.push_str("}\n");
}

/// A predicate over heard-of sets.
fn predicate(shape: &Shape, dice: &mut Dice) -> String {
    let coordinator = if shape.coordinator {
        "ho.of(ho.coordinator()).contains(&ho.coordinator())"
    } else {
        "ho.min_len() > 0"
    };
    let known = [
        "ho.forall(|p| 2 * ho.of(p).len() > ho.n())",
        "ho.forall(|p| ho.of(p).contains(&p))",
        "ho.forall_pairs(|p, q| !ho.of(p).intersection(ho.of(q)).is_empty())",
        "ho.forall_pairs(|p, q| ho.of(p).contains(&q) || ho.of(q).contains(&p))",
        "ho.min_len() + 1 >= ho.n()",
        "ho.uniform()",
        "!ho.kernel().is_empty()",
        "ho.count(|p| ho.of(p).len() == ho.n()) > 0",
        coordinator,
    ];
    if dice.percent(40) {
        return dice.one_of(&known).to_string();
    }
    let numbers = ["ho.n()", "ho.min_len()", "ho.min_len()"]
        .map(|name| (Type::Count, name.to_string()))
        .into();
    if let Some(size) =
        twice(dice, &Scope { atoms: numbers, ..Scope::default() }).filter(|_| dice.percent(50))
    {
        return format!("{size} {} ho.n()", dice.one_of(&[">", ">=", "<="]));
    }
    let scope = Scope {
        atoms: vec![
            (Type::Pid, "p".into()),
            (Type::Pid, "q".into()),
            (Type::Count, "ho.n()".into()),
            (Type::Count, "ho.min_len()".into()),
            (Type::Count, "ho.of(p).len()".into()),
            (Type::Bool, "ho.of(p).contains(&q)".into()),
        ],
        ..Scope::default()
    };
    format!("ho.forall_pairs(|p, q| {})", value(dice, &scope, Type::Bool, 2))
}

/// A claim over one state.
fn of_state(shape: &Shape, dice: &mut Dice) -> String {
    let (field, ty) = dice.one_of(&shape.fields).clone();
    let common = |dice: &mut Dice| {
        let mut atoms = vec![(Type::Count, "s.n()".to_string())];
        if shape.coordinator && dice.percent(40) {
            atoms.push((Type::Pid, "s.coordinator()".into()));
        }
        if dice.percent(10) {
            atoms.push((Type::Count, "s.phase().number()".into()));
        }
        if shape.parameter {
            atoms.push((Type::Count, "s.parameters().f".into()));
        }
        atoms
    };
    let about = |name: &str, dice: &mut Dice| {
        let mut atoms = common(dice);
        atoms.push((Type::Pid, name.to_string()));
        atoms.extend(shape.fields_of(&format!("s[{name}]")));
        if dice.percent(20) {
            atoms.extend(shape.fields_of(&format!("s.initially({name})")));
        }
        Scope { atoms, ..Scope::default() }
    };
    match dice.below(13) {
        // A number that is the phase's, and the phase that it makes. Beside `||` a part that is
        // constant would simplify that away.
        12 => {
            let mut scope = about("i", dice);
            scope
                .atoms
                .extend([(Type::Count, "*k".into()), (Type::Count, "s.phase().number()".into())]);
            let (one, other) =
                (value(dice, &scope, Type::Bool, 1), value(dice, &scope, Type::Bool, 1));
            format!(
                "s.forall(|i| s.exists_value(|k: &usize| *k == s.phase().number() && \
                 (Phase::new(*k) == s.phase()) == ({one})) == ({other}))"
            )
        }
        0..=4 => {
            let scope = about("i", dice);
            format!("s.forall(|i| {})", value(dice, &scope, Type::Bool, 2))
        }
        5 => {
            let mut scope = about("i", dice);
            scope.atoms.extend(about("j", dice).atoms);
            format!("s.forall_pairs(|i, j| {})", value(dice, &scope, Type::Bool, 2))
        }
        6 => format!("s.forall(|i| s.exists(|j| s[i].{field} == s.initially(j).{field}))"),
        7 => {
            let scope = about("i", dice);
            let (what, bound) = (
                value(dice, &scope, Type::Bool, 2),
                *dice.one_of(&["<= 1", "< s.n()", "<= s.n()", "> 0"]),
            );
            format!("s.count(|i| {what}) {bound}")
        }
        8 => format!("s.forall_pairs(|i, j| s[i].{field} == s[j].{field})"),
        9 if ty.inside().is_some() => {
            format!(
                "s.forall_pairs(|i, j| s[i].{field}.is_none() || s[j].{field}.is_none() || \
                 s[i].{field} == s[j].{field})"
            )
        }
        10 => {
            let scope = about("i", dice);
            let (premise, conclusion) =
                (value(dice, &scope, Type::Bool, 1), value(dice, &scope, Type::Bool, 2));
            format!("implies(s.exists(|i| {premise}), s.forall(|i| {conclusion}))")
        }
        11 if ty.inside().is_some() => format!("s.image(|i| s[i].{field}).len() <= 1"),
        _ => {
            let scope = about("i", dice);
            format!("s.exists(|i| {})", value(dice, &scope, Type::Bool, 2))
        }
    }
}

/// A claim over a step.
fn of_step(shape: &Shape, dice: &mut Dice) -> String {
    let (field, ty) = dice.one_of(&shape.fields).clone();
    match (dice.below(5), ty) {
        (0, _) => format!("new.forall(|i| old[i].{field} == new[i].{field})"),
        (1 | 2, Type::Bool) => format!("new.forall(|i| !old[i].{field} || new[i].{field})"),
        (1 | 2, Type::Count | Type::Word) => {
            format!("new.forall(|i| old[i].{field} <= new[i].{field})")
        }
        (1 | 2, Type::Pids) => format!("new.forall(|i| old[i].{field}.is_subset(&new[i].{field}))"),
        (1 | 2, Type::MaybeBool | Type::MaybeCount | Type::MaybeWord) => {
            format!("new.forall(|i| old[i].{field}.is_none() || new[i].{field} == old[i].{field})")
        }
        _ => {
            let mut atoms = vec![(Type::Pid, "i".to_string()), (Type::Count, "new.n()".into())];
            atoms.extend(shape.fields_of("old[i]").chain(shape.fields_of("new[i]")));
            format!(
                "new.forall(|i| {})",
                value(dice, &Scope { atoms, ..Scope::default() }, Type::Bool, 2)
            )
        }
    }
}
