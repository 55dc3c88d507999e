//! Over-approximated arithmetic, sorting, nested collections and computed processes: the formulas
//! allow the evaluator's steps, true claims are certified, and false ones are not proved.

use super::collections::{Failure, agree_with_the_evaluator, claims_get_their_verdicts};
use super::steps::assert_obligations;
use super::translation::read;
use heardof_prove::lower::lower;
use std::path::Path;
use std::time::Duration;

#[test]
#[ignore = "slow"]
#[rustfmt::skip]
fn arithmetic_agrees_with_the_evaluator() {
    agree_with_the_evaluator(&[
        ("i32", "p.a = p.a * p.b;"),
        ("i32", "(p.a, p.b) = (p.a / p.b, p.a % p.b);"),
        ("i32", "(p.a, p.b) = (p.a | p.b, p.a ^ p.b); p.k = p.a.count_ones() as usize;"),
        ("i32", "(p.a, p.b) = (p.a << p.k, p.b >> p.k);"),
        ("i32", "p.a = p.a.pow(p.k as u32); p.b = p.b.wrapping_mul(p.a);"),
        ("i64", "p.a = p.a.saturating_sub(p.b); p.b = p.v as i64;"),
        ("u64", "p.a = p.a.saturating_add(p.b); p.b = p.b.checked_mul(p.v).unwrap_or(7);"),
        ("u64", "p.k = mailbox.count(|m| m % (p.a + 1) == 0);"),
        ("Vec<u64>", "p.v = p.a.iter().step_by(p.k).last().copied().unwrap_or(9);"),
        ("Vec<u64>", "p.v = mailbox.values().flat_map(|m| m.iter().chain(&p.a)).copied().find(|e| *e > p.v).unwrap_or(9);"),
    ]);
}

#[test]
#[ignore = "slow"]
#[rustfmt::skip]
fn sorting_agrees_with_the_evaluator() {
    agree_with_the_evaluator(&[
        ("Vec<u64>", "p.a.sort();"),
        ("Vec<(bool, u64)>", "if p.k <= p.b.len() { p.a = p.b[p.k..].to_vec(); p.a.sort_by_key(|e| e.0); }"),
        ("Vec<u64>", "p.a = vec![p.v, 1, 2]; p.a.sort();"),
        ("u64", "let mut v: Vec<u64> = mailbox.values().copied().collect(); v.push(p.a); v.sort(); p.a = v[v.len() / 2];"),
        ("(bool, u64)", "let mut v: Vec<(bool, u64)> = mailbox.values().copied().collect(); v.sort_by_key(|e| e.0); p.a = v[0];"),
        ("BTreeMap<usize, u64>", "let mut v: Vec<u64> = p.a.values().copied().collect(); v.sort(); p.v = v[p.k];"),
    ]);
}

#[test]
#[ignore = "slow"]
#[rustfmt::skip]
fn nested_collections_agree_with_the_evaluator() {
    agree_with_the_evaluator(&[
        ("Set<Set<Pid>>", "p.a.insert(mailbox.senders()); p.k = p.a.len(); p.flag = p.b.any(|s| s.contains(&p.q));"),
        ("Set<Set<u64>>", "p.a.insert(Set::of([p.v + 20])); p.flag = p.a.any(|s| s.any(|e| *e > 21));"),
        ("Set<Set<Pid>>", "p.k = p.a.iter().next().map_or(9, |s| s.len()); p.flag = p.a < p.b;"),
        ("Set<Vec<u8>>", "if let Some(mut v) = p.b.iter().max_by_key(|v| v.len()).cloned() { v.push(1); p.a.insert(v); }"),
        ("Set<Vec<bool>>", "p.a = p.b.map(|v| v[..v.len().min(1)].to_vec());"),
        ("Set<Option<Vec<Set<Pid>>>>", "p.a.insert(p.flag.then(|| vec![mailbox.senders()]));"),
        ("BTreeMap<BTreeMap<Pid, bool>, u64>", "p.a.insert(BTreeMap::from([(p.q, p.flag)]), p.v);"),
        ("Set<[bool; 2]>", "p.flag = p.a.contains(&[p.flag, true]); p.a = p.b.filter(|e| e[1]);"),
        ("Set<Option<Pid>>", "p.a.insert(p.flag.then_some(p.q)); p.flag = p.b.contains(&None);"),
        ("Set<(Pid, u64)>", "p.k = p.a.len(); p.flag = (0..ctx.n()).map(Pid::new).all(|q| !p.b.contains(&(q, p.v)));"),
        ("Set<Pid>", "p.flag = p.a < p.b; p.a = mailbox.max().cloned().unwrap_or_default();"),
        ("Map<usize, u64>", "p.flag = p.a < p.b;"),
    ]);
}

#[test]
#[ignore = "slow"]
#[rustfmt::skip]
fn claims_about_exact_formulas() {
    claims_get_their_verdicts(&[
        ("Vec<u64>", "p.a.sort();", "new.a.first() <= new.a.last() && old.a.iter().all(|e| new.a.contains(e))", "new.a == old.a"),
        ("u64", "let mut v: Vec<u64> = mailbox.values().copied().collect(); v.sort(); v.reverse(); p.flag = p.k < v.len(); if p.flag { p.a = v[p.k]; }",
            "!new.flag || before.count(|q| before[q].b >= new.a) > old.k", "!new.flag || before.count(|q| before[q].b <= new.a) > old.k"),
        ("Set<Set<Pid>>", "if 2 * mailbox.len() > ctx.n() { p.a.insert(mailbox.senders()); }", "new.a.all(|c| old.a.contains(c) || 2 * c.len() > s.n())", "new.a.all(|c| old.a.contains(c) || c.contains(&i))"),
        ("Set<Vec<u64>>", "p.a.insert(vec![p.v]);", "new.a.contains(&vec![old.v])", "new.a.all(|v| v.len() == 1)"),
        ("Set<Option<Pid>>", "p.a.insert(Some(p.q));", "new.a.contains(&None) == old.a.contains(&None)", "new.a.contains(&Some(i))"),
        ("Set<Pid>", "p.a = (0..ctx.n()).map(Pid::new).collect();", "new.a.contains(&old.q)", "new.a == old.a"),
        ("Set<Pid>", "p.a = p.b.filter(|q| *q == p.q);", "new.a.len() <= 1", "new.a.len() == 1"),
    ], Failure::Refuted);
}

#[test]
#[ignore = "slow"]
#[rustfmt::skip]
fn claims_about_over_approximations() {
    claims_get_their_verdicts(&[
        ("Pid", "p.a = Pid::new((ctx.id().index() + 1) % ctx.n());", "new.a == i.successor(s.n())", "new.a != i"),
        ("u64", "p.a = p.a.saturating_add(p.b);", "new.a >= old.a", "new.a > old.a"),
        // In a specification, under a negation and a quantifier.
        ("u64", "p.a = p.b / (p.v + 1);", "!s.exists(|q| s[q].a != before[q].b / (before[q].v + 1))", "!s.exists(|q| s[q].a != before[q].b / (old.v + 1))"),
        ("u8", "p.a |= p.b;", "new.a >= old.b", "!(new.a & old.b == old.b)"),
        ("Set<(Pid, usize)>", "p.a.insert((p.q, p.k));", "old.a.is_empty() || new.a.len() >= 1", "new.a.len() > old.a.len()"),
    ], Failure::WeakSummary);
}

#[test]
#[ignore = "slow"]
#[rustfmt::skip]
fn panics_of_over_approximations_are_obligations() {
    assert_obligations(&[
        ("p.x %= p.y;", &[("div", true)]),
        ("p.k /= ctx.n();", &[]),
        ("p.flag = mailbox.len() as i64 / ctx.n() as i64 == 1;", &[]),
        ("p.signed %= -1;", &[("div", true)]),
        ("p.byte >>= p.k;", &[("shift", true)]),
        ("p.byte *= p.byte;", &[("mul", false)]),
        ("if p.byte < 16 { p.byte *= p.byte; }", &[]),
        ("p.x = 2u64.pow(p.byte as u32);", &[("pow", false)]),
        ("p.x = 2u64.pow(p.byte.min(31) as u32);", &[]),
        ("p.x = p.x.wrapping_sub(1);", &[("wrap", false)]),
        ("p.flag = p.v.iter().step_by(p.k).any(|e| *e == 0);", &[("step", true)]),
        ("p.v.sort_by_key(|e| e - 1);", &[("sub", true)]),
    ]);
}

#[test]
#[ignore = "slow"]
#[rustfmt::skip]
fn fast_growth_is_not_assumed_to_fit_64_bits() {
    assert_obligations(&[
        ("p.x *= p.x;", &[("growth", false), ("mul", false)]),
        ("for _ in mailbox.values() { p.x *= p.x; }", &[("growth", false), ("mul", false)]),
        ("for _ in mailbox.values() { p.x *= 2; }", &[("mul", true)]),
        ("for _ in mailbox.values() { p.k *= ctx.n(); }", &[("mul", false)]),
        ("for _ in mailbox.values() { (p.x, p.y) = (p.y, p.x + p.y); }", &[("add", true)]),
        ("for _ in mailbox.values() { p.x = (2 * p.x).min(100); p.y += p.x; }", &[]),
        ("if p.k < 64 { p.x = (1u64 << p.k) + (1u64 << p.k); }", &[("growth", false), ("add", false)]),
        ("if p.flag { p.x = 2u64.pow(63 * p.byte.min(1) as u32) * 2; }", &[("pow", false), ("mul", false)]),
        ("p.x = p.x.saturating_mul(p.y) + 1;", &[("add", false)]),
        ("p.x = p.x.wrapping_mul(1_000_000_007) + 1;", &[("add", false)]),
        ("p.x *= 2;", &[("mul", true)]),
        ("p.x = p.x.saturating_mul(2);", &[]),
        ("if p.y < 4_000_000_000 { p.x = p.y * p.y * 3; }", &[("growth", false)]),
        ("p.k = p.j * ctx.n() + ctx.id().index(); p.x = 1 << p.j.min(10);", &[]),
    ]);
}

#[test]
#[ignore = "slow"]
#[rustfmt::skip]
fn operands_that_a_loop_carries_agree_with_the_evaluator() {
    agree_with_the_evaluator(&[
        ("usize", "for m in mailbox.values() { p.a = (p.a + m) % ctx.n(); }"),
        ("u64", "for m in mailbox.values() { let mut v = vec![p.a + 1, *m]; v.sort(); p.a = v[0]; }"),
        ("Set<Vec<u64>>", "for _ in mailbox.values() { p.a.insert(vec![p.v]); p.v += 1; }"),
        ("Set<Set<Pid>>", "for (q, _) in mailbox.iter() { p.a.insert(Set::of([q])); }"),
    ]);
}

#[test]
#[ignore = "slow"]
fn protocols_as_written_are_covered() {
    let mut pending = vec![Path::new(env!("CARGO_MANIFEST_DIR")).join("../../testdata/as-written")];
    let mut count = 0;
    let mut gaps = vec![];
    while let Some(path) = pending.pop() {
        if let Ok(entries) = path.read_dir() {
            pending.extend(entries.map(|entry| entry.expect("the folder is readable").path()));
        } else if path.ends_with("drafts/matchmaker.rs") {
            // The reader refuses this draft, which its own tests show.
        } else if let Some(file) = path.to_str().filter(|file| file.ends_with(".rs")) {
            count += 1;
            gaps.extend(
                lower(&read(file), Duration::MAX)
                    .problem
                    .uncovered
                    .iter()
                    .map(|gap| format!("{file}: {gap}")),
            );
        }
    }

    assert!(gaps.is_empty(), "{}", gaps.join("\n"));
    assert!(count >= 34, "{count}");
}
