//! The analysis of what transfers to the asynchronous system, compared with the evaluation of each
//! formula in all small cuts.

use heardof_core::ir::transfer::Transfer;
use heardof_core::machine::Subject;
use heardof_core::system::SystemData;
use heardof_core::{Datum, Machine, Program, Set};
use std::path::Path;

/// The output `v` of an algorithm, and its values up to a small size.
struct Output {
    ty: &'static str,
    /// What a property of two states says of `old[i].v` and `new[i].v`, and further items of the
    /// specification.
    grows: &'static str,
    more: &'static str,
    values: Vec<Datum>,
    /// Whether the first value may become the second.
    precedes: fn(&Datum, &Datum) -> bool,
}

fn stream() -> Output {
    let words = (0..=3).flat_map(|len| {
        (0..1 << len).map(move |bits| (0..len).map(|k| Datum::Nat(bits >> k & 1)).collect())
    });
    Output {
        ty: "Vec<u8>",
        grows: "new[i].v.starts_with(&old[i].v)",
        more: "",
        values: words.map(Datum::sequence).collect(),
        precedes: |a, b| {
            b.as_sequence().expect("a sequence").starts_with(a.as_sequence().expect("a sequence"))
        },
    }
}

fn map() -> Output {
    let entries = |digits: [u64; 2]| {
        (0..2)
            .zip(digits)
            .filter(|(_, d)| *d < 2)
            .map(|(k, d)| (Datum::Nat(k), Datum::Nat(d)))
            .collect()
    };
    Output {
        ty: "Map<usize, u8>",
        grows: "old[i].v.iter().all(|(k, x)| new[i].v.get(k) == Some(x))",
        more: "",
        values: (0..9).map(|k| Datum::map(entries([k / 3, k % 3]))).collect(),
        precedes: |a, b| matches!((a, b), (Datum::Map(a), Datum::Map(b)) if a.iter().all(|(k, x)| b.get(k) == Some(x))),
    }
}

fn set() -> Output {
    Output {
        ty: "Set<u8>",
        grows: "old[i].v.is_subset(&new[i].v)",
        more: "",
        values: (0..8)
            .map(|bits| Datum::set((0..3).filter(|k| bits >> k & 1 == 1).map(Datum::Nat)))
            .collect(),
        precedes: |a, b| matches!((a, b), (Datum::Set(a), Datum::Set(b)) if a.is_subset(b)),
    }
}

/// A decision with agreement. A process without it may lag, or be told the decision of another.
fn decision() -> Output {
    Output {
        ty: "Option<u8>",
        grows: "old[i].v.is_none() || new[i].v == old[i].v",
        more: "#[property] pub fn agreement(s: &System<Self>) -> bool { s.image(|i| s[i].v).len() \
               <= 1 }",
        values: vec![Datum::Option(None), Datum::some(Datum::Nat(1))],
        precedes: |a, b| a == b || *a == Datum::Option(None),
    }
}

/// An algorithm whose first specification functions are the `formulas`. In them, `A` is `s[i].v`
/// and `B` is `s[j].v`.
fn program(output: &Output, formulas: &[String]) -> Program {
    let Output { ty, grows, more, .. } = output;
    let claim = |(k, formula): (usize, &String)| {
        format!(
            "#[property] pub fn c{k}(s: &System<Self>) -> bool {{ {} }}\n",
            formula.replace('A', "s[i].v").replace('B', "s[j].v")
        )
    };
    let claims: String = formulas.iter().enumerate().map(claim).collect();
    let source = format!(
        "use heardof::prelude::*;
        #[derive(State)] pub struct P {{ #[output] pub v: {ty} }}
        #[process] impl Process for P {{
            type Input = {ty};
            type Rounds = (R,);
            fn init(v: {ty}, ctx: &Context) -> Self {{ Self {{ v }} }}
        }}
        pub struct R;
        #[round] impl Round<P> for R {{
            type Message = ();
            fn send(p: &P, ctx: &Context) -> Outbox<()> {{ silent() }}
            fn update(p: &mut P, mailbox: &Mailbox<()>, ctx: &Context) {{ p.v = p.v.clone(); }}
        }}
        #[spec] impl P {{
            {claims}
            #[property] pub fn grows(old: &System<Self>, new: &System<Self>) -> bool {{ \
         new.forall(|i| {grows}) }}
            {more}
        }}"
    );
    let load = |_: &Path| Ok(source.clone().into_bytes());
    let reading =
        heardof_reader::read(Path::new("cuts.rs"), &load, "").expect("the source is in memory");
    assert!(reading.errors.is_empty(), "{:?}", reading.errors);
    Program::new(&reading.algorithms[0].algorithm).expect("it is well typed")
}

/// Two values for which the claim holds in lock-step, and two of a cut in which it is false or
/// panics.
fn broken(program: &Program, spec: usize, output: &Output) -> Option<String> {
    let state = |v: &Datum| Datum::Struct("P", &["v"], vec![v.clone()].into());
    let pairs = output.values.iter().flat_map(|a| output.values.iter().map(move |b| [a, b]));
    let (holding, failing): (Vec<_>, Vec<_>) = pairs.partition(|pair| {
        let now = pair.map(state).to_vec();
        let system = SystemData {
            first: now.clone(),
            now,
            round: 0,
            parameters: Datum::Unit,
            kernel: Set::new(),
            byzantine: Set::new(),
        };
        program.holds(spec, Subject::State(&system)) == Ok(true)
    });
    let is_forwarded = !output.more.is_empty();
    let is_cut = |cut: &[&Datum; 2], of: &[&Datum; 2]| {
        (0..2).all(|i| {
            (output.precedes)(cut[i], of[i])
                || (is_forwarded && cut[i] == of[1 - i] && (output.precedes)(of[i], cut[i]))
        })
    };
    holding.iter().find_map(|of| {
        failing.iter().find(|cut| is_cut(cut, of)).map(|cut| format!("{of:?} has the cut {cut:?}"))
    })
}

/// Each line is a verdict and a formula about the processes `i` and `j`. `+`: it transfers. `-`: it
/// does not, and some cut breaks it. Then every negation and many combinations of two lines are
/// tried: what transfers must hold in every cut.
fn compare(output: &Output, table: &str) {
    let lines: Vec<(&str, &str)> = table
        .trim()
        .lines()
        .map(|line| line.trim().split_once(' ').expect("a verdict and a formula"))
        .collect();
    let mut formulas: Vec<String> =
        lines.iter().map(|(_, formula)| format!("s.forall_pairs(|i, j| {formula})")).collect();
    for (k, (_, a)) in lines.iter().enumerate() {
        let (b, c) = (lines[(k + 1) % lines.len()].1, lines[(7 * k + 3) % lines.len()].1);
        let combined = [
            format!("!({a})"),
            format!("({a}) || ({b})"),
            format!("!(({a}) && !({c}))"),
            format!("implies({a}, {b})"),
        ];
        formulas.extend(combined.iter().map(|formula| format!("s.forall_pairs(|i, j| {formula})")));
        formulas.push(format!("s.exists(|i| s.exists(|j| i != j && ({a})))"));
    }
    let program = program(output, &formulas);
    let verdicts = program.typed().transfers();
    for (k, formula) in formulas.iter().enumerate() {
        let (transfer, expected) =
            (&verdicts[k].1, lines.get(k).map(|(verdict, _)| *verdict == "+"));
        assert!(
            expected.is_none_or(|expected| transfer.holds() == expected),
            "{formula}: {transfer}"
        );
        if matches!(transfer, Transfer::Outputs { .. }) || expected.is_some() {
            let broken = broken(&program, k, output);
            assert_eq!(transfer.holds(), broken.is_none(), "{formula}: {transfer}, but {broken:?}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn claims_with_patterns() {
    let table = "
        + match (A.get(&0), B.get(&0)) { (Some(a), Some(b)) => a == b, _ => true }
        - match (A.get(&0), B.get(&0)) { (Some(a), Some(b)) => a == b, _ => false }
        + match (A.get(&0), B.get(&1)) { (None, _) | (_, None) => true, (Some(a), Some(b)) => a < b }
        - match (A.get(&0), B.get(&0)) { (Some(_), None) => false, _ => true }
        + if let Some(a) = A.get(&0) && let Some(b) = B.get(&1) { a <= b } else { true }
        - if let Some(a) = A.get(&0) { B.get(&0) == Some(a) } else { true }
        + !matches!((A.get(&0), B.get(&0)), (Some(0), Some(b)) if *b > 0)
        - match (A.get(&0), B.get(&1)) { (Some(x), _) | (_, Some(x)) => *x == 0, _ => true }
    ";
    compare(&map(), table);
}

#[test]
#[ignore = "slow"]
fn claims_about_streams() {
    let table = "
        + A.starts_with(&B) || B.starts_with(&A)
        - A.starts_with(&B)
        - A.starts_with(&B) && B.starts_with(&A)
        + !(!A.starts_with(&B) && !B.starts_with(&A))
        - A.starts_with(&B) || !B.starts_with(&A)
        + implies(A.len() <= B.len(), B.starts_with(&A))
        + A.len() > B.len() || B.starts_with(&A)
        - implies(A.len() < B.len(), B.starts_with(&A))
        - implies(A.len() <= B.len(), A.starts_with(&B))
        + if A.len() < B.len() { B.starts_with(&A) } else { A.starts_with(&B) }
        - if A.len() < B.len() { A.starts_with(&B) } else { B.starts_with(&A) }
        + { let m = A.len().min(B.len()); A[..m] == B[..m] }
        - { let m = A.len().max(B.len()); A[..m] == B[..m] }
        + A.iter().zip(B.iter()).all(|(x, y)| x == y)
        - A.iter().rev().zip(B.iter().rev()).all(|(x, y)| x == y)
        - A.iter().chain(B.iter()).zip(A.iter()).skip(1).any(|(x, y)| x == y)
        + A.iter().filter(|x| **x > 0).zip(B.iter().skip(1)).all(|(x, y)| x == y)
        + A.iter().enumerate().all(|(k, x)| B.get(k).is_none_or(|y| x == y))
        - A.iter().enumerate().all(|(k, x)| B.get(k) == Some(x))
        + { let (a, b) = (&A, &B); (0..a.len().min(b.len())).all(|k| a[k] != b[k] || a[..=k] == \
                 b[..=k]) }
        + (0..A.len()).all(|k| k >= B.len() || A[k] == B[k])
        - (0..A.len()).all(|k| k > B.len() || A[k] == B[k])
        - (0..A.len()).all(|k| A[k] == B[k])
        - (0..A.len()).all(|k| implies(k < B.len(), A[k] == B[k]))
        - (0..A.len()).all(|k| { let y = B[k]; k >= B.len() || A[k] == y })
        + A.is_empty() || B.is_empty() || A[0] == B[0]
        - A.is_empty() || A[0] == B[0]
        + A.first().is_none() || B.first().is_none() || A.first() == B.first()
        - A.first() == B.first()
        - A.is_empty() || B.is_empty() || A.last() == B.last()
        + A.iter().all(|x| i == j || !B.contains(x))
        - A.iter().all(|x| B.contains(x))
        - A == B
        - A.len() == B.len()
        - A.len() <= B.len() + 1
        - A.len().abs_diff(B.len()) <= 1
        + A.len() + B.len() <= 3
        - A.is_empty() || B.len() - 1 <= 1
        - s.exists(|k| s[k].v.contains(&1))
        + s.count(|k| !s[k].v.is_empty()) <= 1
        + s.image(|k| s[k].v.get(1).copied()).len() <= 1
        + [0, 1, 1].starts_with(&A) || B.is_empty()
        - A.starts_with(&[0]) || B.is_empty()
    ";
    compare(&stream(), table);
}

#[test]
fn claims_about_growing_maps() {
    let table = "
        + A.iter().all(|(k, x)| B.get(k).is_none_or(|y| x == y))
        - A.iter().all(|(k, x)| B.get(k) == Some(x))
        + A.keys().all(|k| !B.contains_key(k) || A.get(k).is_none() || A.get(k) == B.get(k))
        - A.iter().zip(B.iter()).all(|((_, x), (_, y))| x == y)
        - A.first_key_value().is_none_or(|(k, _)| *k == 0 || B.is_empty())
        - A.len() == B.len()
        + A.len() + B.len() <= 2
        - A.max_key() <= B.max_key()
    ";
    compare(&map(), table);
}

#[test]
fn claims_about_growing_sets() {
    let table = "
        + i == j || A.is_disjoint(&B)
        - A.is_subset(&B) || B.is_subset(&A)
        + A.union(&B).len() <= 2
        - A.difference(&B).len() <= 1
        + A.all(|x| B.iter().all(|y| x.abs_diff(*y) <= 1))
        - A.any(|x| B.contains(x))
    ";
    compare(&set(), table);
}

#[test]
fn claims_about_a_decision_that_is_forwarded() {
    let table = "
        + A.is_none() || B.is_none() || A == B
        + i == j || A.is_none() || B.is_none() || A == B
        - s.count(|k| s[k].v.is_some()) <= 1
        - i == j || A.is_none() || B.is_none()
        - s.exists(|k| s[k].v.is_none())
        - !s.forall(|k| s[k].v.is_some())
        - A.is_none() || i.index() == 0
        + !s.exists(|k| s[k].v == Some(0))
        + A.is_none_or(|x| B.is_none_or(|y| x + y < 3))
        + s.image(|k| s[k].v).all(|x| *x == 1)
    ";
    compare(&decision(), table);
}

#[test]
fn only_a_property_that_implies_growth_makes_a_stream() {
    let agreement = ["s.forall_pairs(|i, j| A.starts_with(&B) || B.starts_with(&A))".to_string()];
    let is_stream =
        "transfers: it refers to fields that never change once set: `v` (each element: grows)";
    let changes = "in lock-step only: it compares `v` of processes that may be in different rounds";
    for (grows, expected) in [
        ("new[i].v.starts_with(&old[i].v)", is_stream),
        ("new[i].v.len() < 9 && new[i].v.starts_with(&old[i].v)", is_stream),
        ("new[i].v.len() < 9 || new[i].v.starts_with(&old[i].v)", changes),
        ("!new[i].v.starts_with(&old[i].v)", changes),
        ("old[i].v.starts_with(&new[i].v)", changes),
        ("new[i].v.starts_with(&new[i].v)", changes),
        ("new[i].v.starts_with(&old[new.coordinator()].v)", changes),
        ("new[i].v.len() >= old[i].v.len()", changes),
    ] {
        let program = program(&Output { grows, ..stream() }, &agreement);
        assert_eq!(program.typed().transfers()[0].1.to_string(), expected, "{grows}");
    }
}
