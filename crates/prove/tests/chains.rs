//! Iterator chains, panics and integer operations have the meaning of Rust.

use super::steps::{assert_claims, assert_not_covered, assert_obligations};

#[test]
#[ignore = "slow"]
#[rustfmt::skip]
fn quantifiers_and_counts() {
    assert_claims(&[
        ["p.flag = (0..p.v.len()).all(|k| p.v[k] <= p.x);", "p.flag == !p.v.iter().any(|e| *e > p.x)", "p.flag == p.v.iter().all(|e| *e < p.x)"],
        ["p.flag = (1..=p.v.len()).any(|k| p.v[k - 1] == p.x);", "p.flag == p.v.contains(&p.x)", "!p.flag || p.v.len() > 1"],
        ["p.flag = (p.x..p.y).any(|e| p.set.contains(&e));", "!p.flag || p.x < p.y", "p.flag || p.x > p.y || !p.set.contains(&p.y)"],
        ["p.flag = p.v.iter().chain(&p.best).all(|e| *e > 1);", "!p.flag || p.best != Some(1)", "p.flag || p.best.is_some()"],
        ["p.flag = mailbox.values().flat_map(|m| m.v.iter()).any(|e| *e == p.x);", "!p.flag || old.exists(|q| old[q].v.contains(&p.x))", "!p.flag || p.v.contains(&p.x)"],
        ["p.flag = p.v.windows(2).all(|w| w[0] <= w[1]);", "p.flag || p.v.len() > 1", "p.flag"],
        ["p.k = mailbox.iter().filter(|(q, m)| m.flag && p.peers.contains(q)).count();", "p.k <= p.peers.len()", "p.k < old.n()"],
        ["p.k = p.v.iter().skip(p.j).take(2).count();", "p.k == p.v.len().saturating_sub(p.j).min(2)", "p.k == p.v.len().min(2)"],
        ["p.k = (p.j..p.v.len()).count();", "p.k == p.v.len().saturating_sub(p.j)", "p.k + p.j == p.v.len()"],
        ["p.k = p.v.iter().filter(|e| **e == p.x).count();", "p.k <= p.v.len()", "p.k == p.v.len()"],
        ["p.k = p.v.iter().zip(&p.w).take_while(|(a, b)| a == b).count();", "p.v[..p.k] == p.w[..p.k] && (p.k == p.v.len() || p.v.get(p.k) != p.w.get(p.k))", "p.k == p.v.len().min(p.w.len())"],
        ["p.k = p.v.iter().rev().take_while(|e| **e == 0).count();", "p.k == 0 || p.v.last() == Some(&0)", "p.k == 0 || p.v.first() == Some(&0)"],
        ["p.k = p.v.iter().chain(&p.w).take_while(|e| **e > 0).count();", "p.k <= p.v.len() || !p.v.contains(&0)", "p.k <= p.v.len()"],
        ["p.k = mailbox.values().map(|m| usize::from(m.flag)).sum();", "p.k <= old.count(|q| old[q].flag)", "p.k <= 1"],
    ]);
}

#[test]
#[ignore = "slow"]
#[rustfmt::skip]
fn choices() {
    assert_claims(&[
        ["p.found = p.v.iter().position(|e| *e == p.x);", "p.found.is_none_or(|k| p.v[k] == p.x && !p.v[..k].contains(&p.x))", "p.found.is_none_or(|k| k == 0)"],
        ["p.found = p.v.iter().rposition(|e| *e == p.x);", "p.found.is_some() == p.v.contains(&p.x)", "p.found == p.v.iter().position(|e| *e == p.x)"],
        ["p.best = p.v.iter().copied().max();", "p.v.iter().all(|e| Some(*e) <= p.best)", "p.best == p.v.last().copied()"],
        ["p.best = p.set.iter().copied().chain([p.x, p.y]).min();", "p.best.is_some_and(|b| b <= p.y && p.set.all(|e| b <= *e))", "p.best == Some(p.x.min(p.y))"],
        ["p.best = p.v.iter().copied().skip_while(|e| *e < p.x).next();", "p.best.is_none_or(|b| b >= p.x)", "p.best.is_some() || p.v.is_empty()"],
        ["p.best = p.v.iter().chain(&p.w).copied().skip_while(|e| *e < p.x).last();", "p.best.is_none() || p.w.is_empty() || p.best == p.w.last().copied()", "p.best.is_none_or(|b| b >= p.x)"],
        ["p.best = p.v.iter().rev().nth(1).copied();", "p.v.len() != 2 || p.best == Some(p.v[0])", "p.best == p.v.get(1).copied()"],
        ["p.best = p.v.iter().step_by(2).last().copied();", "p.v.len() != 4 || p.best == Some(p.v[2])", "p.best == p.v.last().copied()"],
        ["p.found = (0..p.v.len()).max_by_key(|k| p.v[*k]);", "p.found.is_none_or(|k| p.v[k + 1..].iter().all(|e| *e < p.v[k]))", "p.found.is_none_or(|k| p.v[..k].iter().all(|e| *e < p.v[k]))"],
        ["p.found = (0..p.v.len()).min_by_key(|k| p.v[*k]);", "p.found.is_none_or(|k| p.v[..k].iter().all(|e| *e > p.v[k]))", "p.found.is_none_or(|k| p.v[k + 1..].iter().all(|e| *e > p.v[k]))"],
        ["p.who = p.peers.iter().copied().find(|q| *q != ctx.id());", "p.peers.all(|q| *q == i || p.who.is_some_and(|w| w <= *q))", "p.who.is_none_or(|w| w < i)"],
        ["p.who = mailbox.iter().filter_map(|(q, m)| m.flag.then_some(q)).last();", "p.who.is_none_or(|q| old[q].flag)", "p.who.is_none_or(|q| q == i)"],
        ["p.best = p.pairs.iter().next().map(|pair| pair.1);", "p.best.is_none() == p.pairs.is_empty()", "p.pairs.all(|pair| p.best <= Some(pair.1))"],
        ["p.flag = [1, 2].iter().map(|e| e - 3).max().is_some();", "p.flag", "!p.flag"],
    ]);
}

#[test]
#[ignore = "slow"]
#[rustfmt::skip]
fn collections() {
    assert_claims(&[
        ["p.w = p.v.iter().skip(1).map(|e| e + 1).collect();", "p.w.iter().all(|e| *e > 0) && p.w.len() == p.v.len().saturating_sub(1)", "p.w.first() >= p.v.first()"],
        ["p.w = p.v.iter().rev().copied().collect();", "p.w.last() == p.v.first()", "p.w == p.v"],
        ["p.w.extend(p.best);", "p.w.starts_with(&o.w) && (p.best.is_none() || p.w.last() == p.best.as_ref())", "p.w == o.w"],
        ["p.v.retain(|e| *e > 1);", "p.v.iter().all(|e| *e > 1 && o.v.contains(e))", "p.v == o.v"],
        ["p.w = mailbox.values().map(|m| m.x).collect();", "p.w.len() <= old.n() && p.w.iter().all(|e| old.exists(|q| old[q].x == *e))", "p.w.len() < 2"],
        ["p.set = p.v.iter().chain(&p.w).copied().collect();", "p.w.iter().all(|e| p.set.contains(e))", "p.set.all(|e| p.v.contains(e))"],
        ["p.map = p.v.iter().copied().enumerate().collect();", "p.map.get(&p.k) == p.v.get(p.k)", "p.map.contains_key(&p.v.len())"],
        ["p.map = p.v.iter().map(|e| (0, *e)).collect();", "p.map.get(&0) == p.v.last()", "p.map.get(&0) == p.v.first()"],
        ["p.map.retain(|k, _| *k < 2);", "p.map.get(&1) == o.map.get(&1) && !p.map.contains_key(&2)", "p.map == o.map"],
    ]);
}

#[test]
#[rustfmt::skip]
fn assignments_in_conditions() {
    assert_claims(&[
        ["p.flag = p.flag && p.best.take().is_some();", "p.best == if o.flag { None } else { o.best }", "p.best.is_none()"],
        ["p.flag = p.flag || p.best.take().is_some();", "p.best == if o.flag { o.best } else { None }", "p.best.is_none()"],
        ["if p.flag && let Some(b) = p.best.take() && b > 1 { p.x = b; }", "p.best == if o.flag { None } else { o.best }", "p.x > 1 || p.best == o.best"],
        ["match p.found { Some(0) if p.best.take().is_some() => p.x = 1, _ => p.x = 0 }", "p.best == o.best || p.found == Some(0)", "p.best == o.best"],
    ]);
}

#[test]
#[rustfmt::skip]
fn panics_are_obligations() {
    assert_obligations(&[
        ("p.x = p.best.unwrap();", &[("unwrap", true)]),
        ("if !mailbox.is_empty() { p.x = mailbox.values().map(|m| m.x).max().expect(\"a message\"); }", &[]),
        ("p.x = match p.best { Some(b) => b, None => unreachable!() };", &[("panic", true)]),
        ("if p.x < p.y { p.v = if p.y == 0 { panic!() } else { vec![p.x] }; }", &[]),
        ("assert!(p.x < 3); p.flag = true;", &[("assert", true)]),
        // Rust evaluates no item after the one that decides.
        ("p.flag = (0..p.k).all(|k| p.v.len() != k && p.v.len() - k > 0);", &[]),
        ("p.flag = (0..p.k).any(|k| p.v.len() - k == 9);", &[("sub", true)]),
        ("p.found = (0..p.k).find(|k| p.j - k == 0);", &[]),
        ("p.found = (0..p.k).rev().find(|k| p.j - k == 0);", &[("sub", true)]),
        ("p.k = (0..p.k).map(|k| p.j - k).take_while(|d| *d > 0).count();", &[]),
        ("p.k = (0..p.k).map(|k| p.j - k).skip_while(|d| *d > 0).count();", &[("sub", true)]),
        // This cannot panic, but the obligation is about all items.
        ("p.k = (0..p.k).map(|k| p.j - k).take(1).count();", &[("sub", false)]),
    ]);
}

#[test]
#[rustfmt::skip]
fn integer_operations() {
    assert_claims(&[
        ["p.byte = p.byte.saturating_add(254);", "p.byte >= 254 && (o.byte == 0) == (p.byte == 254)", "p.byte > o.byte"],
        ["p.byte = p.byte.wrapping_sub(2);", "o.byte != 1 || p.byte == 255", "p.byte < o.byte"],
        ["p.signed = p.signed.wrapping_add(2147483647);", "(p.signed < 0) == (o.signed > 0) || o.signed < 0", "p.signed > o.signed"],
        ["p.flag = p.byte.checked_mul(128).is_some();", "p.flag == (p.byte < 2)", "p.flag"],
        ["p.found = p.k.checked_sub(p.j);", "p.found.is_none_or(|d| d + p.j == p.k)", "p.found.is_some()"],
        ["p.byte = p.x as u8; p.k = p.byte as usize;", "p.k < 256 && (p.x != 257 || p.k == 1)", "p.k as u64 == p.x"],
        ["p.y = p.x & 5; p.k = p.k | 2; p.j = p.j ^ 1;", "p.y != 2 && p.y <= 5 && p.k >= 2 && p.j != o.j", "p.y == p.x.min(5)"],
        ["p.byte = !(p.byte << 7); p.signed = !p.signed >> 1;", "(p.byte == 255 || p.byte == 127) && (p.signed < 0) == (o.signed >= 0)", "p.byte == 255"],
        ["p.x = 2u64.pow(3) + (1 << 4);", "p.x == 24", "p.x == 22"],
    ]);
}

#[test]
fn operations_without_a_formula_are_not_covered() {
    assert_not_covered(&[
        ("p.x = !p.x;", "too large a number"),
        ("p.x = u64::MAX;", "too large a number"),
        ("p.found = mailbox.map(|m| Some(m.k)).mean_ranked(0, 1, 2);", "`mean_ranked`"),
    ]);
}
