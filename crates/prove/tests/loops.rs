//! Loops that are reductions or element-wise updates have the meaning of Rust. Other loops have a
//! summary that proves true claims, and are unrolled to refute false ones.

use super::steps::{assert_claims, assert_obligations};

#[test]
#[rustfmt::skip]
fn flags_and_counters() {
    assert_claims(&[
        ["for e in &p.v { if *e == p.x { p.flag = true; } }", "p.flag == (o.flag || p.v.contains(&p.x))", "p.flag == p.v.contains(&p.x)"],
        ["for e in &p.v { p.flag &= *e > 0; }", "p.flag == (o.flag && !p.v.contains(&0))", "p.flag == o.flag"],
        ["p.k = 0; for m in mailbox.values() { if m.flag { p.k += 2; } }", "p.k <= 2 * old.count(|q| old[q].flag)", "p.k <= old.n()"],
        ["p.k = mailbox.values().fold(1, |k, m| if m.flag { k + 1 } else { k });", "0 < p.k && p.k <= old.n() + 1", "p.k <= old.n()"],
        ["p.k = 0; for (a, b) in p.v.iter().zip(&p.w) { if a != b { break; } p.k += 1; }", "p.v[..p.k] == p.w[..p.k]", "p.k == p.v.len().min(p.w.len())"],
        ["let mut k = 0; p.found = None; for e in &p.v { if *e == 0 { p.found = Some(k); } k += 1; }", "p.found.is_none_or(|k| p.v[k] == 0)", "p.found.is_none_or(|k| k == 0)"],
        ["p.map.clear(); for m in mailbox.values() { *p.map.entry(m.k).or_insert(0) += 1; }", "p.map.values().all(|count| *count as usize <= old.n())", "p.map.values().all(|count| *count == 1)"],
    ]);
}

#[test]
#[ignore = "slow"]
#[rustfmt::skip]
fn selections() {
    assert_claims(&[
        ["for e in &p.v { p.x = p.x.max(*e); }", "p.v.iter().all(|e| *e <= p.x) && (p.x == o.x || p.v.contains(&p.x))", "p.v.contains(&p.x)"],
        ["for e in &p.v { p.x = p.x.max(*e); p.y = p.y.min(*e); }", "p.v.iter().all(|e| p.y <= *e && *e <= p.x)", "p.x == o.x || p.y == o.y"],
        ["p.best = p.set.iter().copied().reduce(|a, b| a.min(b));", "p.best == p.set.first().copied()", "p.best == p.set.last().copied()"],
        ["for k in p.k..p.v.len() { if p.v[k] == p.x { p.k = k + 1; } }", "p.k >= o.k && (p.k..p.v.len()).all(|k| p.v[k] != p.x)", "p.k <= o.k + 1"],
        ["for (k, e) in p.v.iter().enumerate() { if p.found.is_none() && *e == 0 { p.found = Some(k); } }", "p.found == o.found.or(p.v.iter().position(|e| *e == 0))", "p.found == o.found.or(p.v.iter().rposition(|e| *e == 0))"],
        ["for (q, m) in mailbox.iter() { if m.x > p.x { p.x = m.x; p.who = Some(q); } }", "p.x == o.x || p.who.is_some_and(|q| old[q].x == p.x)", "p.who == o.who"],
        ["for (q, m) in mailbox.iter() { if m.x > p.x { p.x = m.x; p.who = None; } if m.x == p.x && p.who.is_none() && m.flag { p.who = Some(q); } }", "p.x > o.x || o.who.is_none() || p.who == o.who", "p.x == o.x || p.who.is_some()"],
        ["for m in mailbox.values() { if m.v.len() > p.v.len() { p.v = m.v.clone(); } }", "p.v.len() >= o.v.len() && old.exists(|q| old[q].v == p.v)", "p.v.starts_with(&o.v)"],
        ["for m in mailbox.values() { if m.v.last() > p.v.last() { p.v = m.v.clone(); } }", "p.v.last() >= o.v.last()", "p.v.len() >= o.v.len()"],
        ["for m in mailbox.values() { if m.flag { for e in &m.v { if *e > p.x { p.x = *e; } } } }", "p.x == o.x || old.exists(|q| old[q].flag && old[q].v.contains(&p.x))", "p.x == o.x"],
    ]);
}

#[test]
#[ignore = "slow"]
#[rustfmt::skip]
fn early_ends() {
    assert_claims(&[
        ["for e in &p.v { if *e > p.y { p.x = *e; break; } }", "p.x == p.v.iter().copied().find(|e| *e > p.y).unwrap_or(o.x)", "p.v.iter().all(|e| *e <= p.x.max(p.y))"],
        ["for e in &p.v { if *e == 0 { return; } p.x = p.x.max(*e); } p.flag = true;", "p.flag == (o.flag || !p.v.contains(&0))", "p.v.iter().all(|e| *e <= p.x)"],
        ["for (q, m) in mailbox.iter() { if !m.flag { continue; } p.who = Some(q); if m.x == 0 { break; } }", "p.who == o.who || p.who.is_some_and(|q| old[q].flag)", "p.who == o.who"],
        ["for m in mailbox.values() { for e in &m.v { if *e == p.x { p.flag = true; return; } } } p.flag = false;", "!p.flag || old.exists(|q| old[q].v.contains(&p.x))", "!p.flag"],
        ["for e in p.v.iter().chain(&p.w) { p.x = *e; if *e == 0 { break; } }", "!p.v.contains(&0) || p.x == 0", "p.w.is_empty() || p.w.contains(&p.x)"],
        ["for e in &p.v { p.x = p.x.max(*e); if p.x > 2 { break; } }", "p.x >= o.x", "p.v.iter().all(|e| *e <= p.x)"],
        ["p.k = 0; for e in &p.v { p.x = *e; p.k += 1; if p.k == 2 { break; } }", "p.k == p.v.len().min(2) && (p.k < 2 || p.x == p.v[1])", "p.v.last().is_none_or(|e| *e == p.x)"],
        ["p.flag = false; let mut k = 0; for m in mailbox.values() { if m.x == 0 { k += 1; } if k > ctx.n() / 2 { p.flag = true; break; } }", "!p.flag || old.count(|q| old[q].x == 0) > old.n() / 2", "!p.flag"],
        ["for e in &p.v { if *e > p.x { p.x = *e; break; } }", "p.x >= o.x", "p.v.iter().all(|e| *e <= p.x)"],
    ]);
}

#[test]
#[ignore = "slow"]
#[rustfmt::skip]
fn element_wise_updates() {
    assert_claims(&[
        ["for (q, m) in mailbox.iter() { if m.flag { p.peers.insert(q); } }", "p.peers.all(|q| o.peers.contains(q) || old[*q].flag)", "p.peers == o.peers"],
        ["for e in &p.v { p.set.remove(e); }", "p.set.all(|e| o.set.contains(e) && !p.v.contains(e))", "p.set == o.set"],
        ["for e in &p.v { if *e > 1 { p.set.insert(*e); } else { p.set.remove(e); } }", "p.v.iter().all(|e| p.set.contains(e) == (*e > 1))", "o.set.is_subset(&p.set)"],
        ["for (q, m) in mailbox.iter() { p.pairs.insert((q, m.x)); }", "p.pairs.all(|pair| o.pairs.contains(pair) || old[pair.0].x == pair.1)", "p.pairs == o.pairs"],
        ["for k in 0..p.v.len() { p.v[k] += 1; }", "p.v.len() == o.v.len() && (0..p.v.len()).all(|k| p.v[k] == o.v[k] + 1)", "p.v == o.v"],
        ["for k in 0..p.v.len().min(p.w.len()) { p.v[k] = p.v[k].max(p.w[k]); }", "p.v.iter().zip(&p.w).all(|(a, b)| a >= b)", "p.v.len() < p.w.len() || p.v.starts_with(&p.w)"],
        ["for e in &p.w { p.v.push(*e); }", "p.v.starts_with(&o.v) && p.v.len() == o.v.len() + p.w.len() && (p.w.is_empty() || p.v.last() == p.w.last())", "p.v.starts_with(&p.w)"],
        ["for m in mailbox.values() { p.v.push(m.x); }", "p.v.starts_with(&o.v)", "p.v.len() <= o.v.len() + 1"],
        ["for m in mailbox.values() { p.map.insert(m.k, m.x); }", "p.map.iter().all(|(k, e)| o.map.get(k) == Some(e) || old.exists(|q| old[q].k == *k && old[q].x == *e))", "o.map.iter().all(|(k, e)| p.map.get(k) == Some(e))"],
        ["for m in mailbox.values() { for (k, c) in &m.map { let e = p.map.entry(*k).or_insert(0); *e = (*e).max(*c); } }", "o.map.iter().all(|(k, e)| p.map.get(k) >= Some(e))", "p.map == o.map"],
        ["for m in mailbox.values() { for (k, vote) in &m.votes { if p.votes.get(k).is_none_or(|b| b.0 < vote.0) { p.votes.insert(*k, *vote); } } }", "p.votes.iter().all(|(k, vote)| old.exists(|q| old[q].votes.get(k) == Some(vote)))", "p.votes == o.votes"],
    ]);
}

#[test]
#[rustfmt::skip]
fn literal_loops_are_unrolled() {
    assert_claims(&[
        ["for k in 1..4 { p.k = 2 * p.k + k; }", "p.k == 8 * o.k + 11", "p.k == 8 * o.k + 17"],
        ["for e in [p.x, p.y].into_iter().rev() { p.v.push(e); if e == 0 { break; } }", "p.v.get(o.v.len()) == Some(&p.y)", "p.v.last() == Some(&p.x)"],
        ["p.k = (0..12).sum();", "p.k == 66", "p.k == 78"],
    ]);
}

#[test]
#[rustfmt::skip]
fn obligations_see_the_state_of_their_iteration() {
    assert_obligations(&[
        ("p.k = p.v.len(); for _ in &p.v { p.k -= 1; }", &[]),
        ("p.k = p.w.len(); for _ in &p.v { p.k -= 1; }", &[("sub", true)]),
        ("for k in 0..p.k { p.x = p.v[k]; }", &[("index", true)]),
        ("for k in 0..p.k { if k == p.v.len() { break; } p.x = p.v[k]; }", &[]),
        ("for k in 0..p.k { p.x = p.v[k]; if k + 1 == p.v.len() { break; } }", &[("index", true)]),
        ("p.x = 0; for e in &p.v { assert!(p.x <= 1); p.x = p.x.max(*e); }", &[("assert", true)]),
        ("p.x = 1; for e in &p.v { assert!(p.x >= 1); p.x = p.x.max(*e); }", &[]),
    ]);
}

#[test]
#[ignore = "slow"]
#[rustfmt::skip]
fn summaries_of_sequences() {
    assert_claims(&[
        ["for e in &p.v { p.x = p.x.max(*e) + e; }", "p.x >= o.x", "p.x == o.x"],
        ["for _ in &p.v { p.flag = !p.flag; }", "!p.v.is_empty() || p.flag == o.flag", "p.v.is_empty() || p.flag != o.flag"],
        ["for e in &p.v { p.y = p.x; p.x = *e; }", "p.y == o.y || p.y == o.x || p.v.contains(&p.y)", "p.y == o.y || p.y == o.x"],
        ["for e in &p.v { if *e > p.x + 1 { p.x = *e; } }", "p.v.iter().all(|e| *e <= p.x + 1)", "p.v.iter().all(|e| *e <= p.x)"],
        ["for e in p.v.iter().rev() { if *e == p.x + 1 { p.x = *e; } }", "p.x == o.x || p.v.contains(&p.x)", "p.x <= o.x + 1"],
        ["for e in &p.v { if *e > p.x { p.x = *e; p.k += 1; } }", "p.k == o.k || p.x > o.x", "p.k <= o.k + 1"],
        ["for e in &p.v { p.x = p.x / 2 + e; }", "p.v.last().is_none_or(|e| *e <= p.x)", "p.x >= o.x"],
        ["for k in 1..p.v.len() { p.v[k] = p.v[k - 1]; }", "p.v.first() == o.v.first()", "p.v == o.v"],
        ["for e in &p.v { if p.set.len() < 2 { p.set.insert(*e); } }", "p.set.all(|e| o.set.contains(e) || p.v.contains(e))", "p.set.is_subset(&o.set)"],
        ["for e in &p.w { if !p.v.contains(e) { p.v.push(*e); } }", "p.v.starts_with(&o.v)", "p.v == o.v"],
        ["p.x = p.set.iter().fold(p.x, |x, e| if *e == x + 1 { *e } else { x });", "p.x >= o.x", "p.x == o.x"],
    ]);
}

#[test]
#[ignore = "slow"]
#[rustfmt::skip]
fn summaries_of_handlers() {
    assert_claims(&[
        ["for m in mailbox.values() { p.x = match (m.x, p.x) { (1, 1) => 2, (2, 2) => 3, (_, x) => x }; }", "p.x >= o.x && (p.x == o.x || p.x <= 3)", "p.x <= o.x + 1"],
        ["for m in mailbox.values() { if m.k >= p.k { p.k = m.k; if m.flag { p.j = m.k; p.x = m.x; } } }", "(p.j, p.x) == (o.j, o.x) || p.j >= o.k && old.exists(|q| (old[q].k, old[q].x) == (p.j, p.x))", "p.j == o.j || p.j == p.k"],
        ["p.peers.clear(); for (q, m) in mailbox.iter() { if m.k == p.k + 1 { p.k = m.k; p.who = None; } if p.who.is_none() { p.who = Some(q); p.peers.insert(q); } }", "p.k > o.k || p.peers.all(|q| p.who == Some(*q))", "p.peers.all(|q| p.who == Some(*q))"],
        ["p.k = 0; for m in mailbox.values() { if m.flag { p.k += 1; } if m.x == p.x + 1 { p.x = m.x; } }", "p.k <= old.count(|q| old[q].flag)", "p.k <= 1"],
        ["for (q, m) in mailbox.iter() { p.peers.insert(q); if 2 * p.peers.len() > ctx.n() && m.x == p.x + 1 { p.x = m.x; } }", "p.x == o.x || 2 * p.peers.len() > old.n()", "p.x == o.x"],
        ["for m in mailbox.values() { if m.x < p.x { p.x -= 1; p.y += 1; } }", "p.x + p.y == o.x + o.y", "p.y <= o.y + 1"],
        ["for m in mailbox.values() { if m.v.starts_with(&p.v) { p.v = m.v.clone(); } }", "old.exists(|q| old[q].v == p.v)", "p.v == o.v"],
        ["for m in mailbox.values() { let mut k = 0; for e in &m.v { k = k / 2 + e; p.x = p.x.max(k); } }", "p.x >= o.x", "p.x == o.x"],
        ["for m in mailbox.values() { if m.x != p.x + 1 { continue; } p.x = m.x; if m.flag { break; } }", "p.x >= o.x && old.exists(|q| old[q].x == p.x)", "p.x <= o.x + 1"],
        ["p.flag = true; for m in mailbox.values() { if m.x > p.x { p.x += 1; } if p.x == 2 { return; } } p.flag = false;", "!p.flag || p.x == 2", "p.flag || p.x == o.x"],
    ]);
}

/// The claims have loops of their own, under quantifiers and negations.
#[test]
#[ignore = "slow"]
#[rustfmt::skip]
fn summaries_in_the_specification() {
    assert_claims(&[
        ["p.x += 1;", "!old.exists(|q| old[q].v.iter().fold(p.x, |x, e| if *e > x { x + 1 } else { x }) <= o.x)", "!old.exists(|q| old[q].v.iter().fold(p.x, |x, e| if *e > x { x + 1 } else { x }) > p.x)"],
        ["p.peers.clear();", "!p.peers.iter().fold(false, |odd, _| !odd)", "o.peers.iter().fold(false, |odd, _| !odd) != o.peers.is_empty()"],
    ]);
}

#[test]
#[ignore = "slow"]
#[rustfmt::skip]
fn summaries_have_the_written_invariants() {
    assert_claims(&[
        ["p.x = 0; p.y = 0; for m in mailbox.values() { if m.x > p.x { p.x += 1; p.y += 3; } debug_assert!(p.y == 3 * p.x); }", "p.y == 3 * p.x", "p.y == 0"],
        ["p.j = 0; for (k, e) in p.v.iter().enumerate() { debug_assert!(p.j <= k); if *e > p.x { p.x = *e; p.j += 1; } }", "p.j <= p.v.len()", "p.j <= 1"],
    ]);
}

#[test]
#[ignore = "slow"]
#[rustfmt::skip]
fn summaries_hide_no_panic() {
    assert_obligations(&[
        ("for m in mailbox.values() { if m.byte >= p.byte { p.byte += 1; } }", &[("add", true)]),
        ("for m in mailbox.values() { if m.byte > p.byte { p.byte += 1; } }", &[]),
        ("p.x = 1; for m in mailbox.values() { if m.x != p.x { p.x -= 1; } }", &[("sub", true)]),
        ("p.x = 1; for m in mailbox.values() { if m.x != p.x { p.x -= 1; } if p.x == 0 { break; } }", &[]),
        ("for m in mailbox.values() { if m.x > p.x { p.x += 1; } assert!(p.x > 0); }", &[("assert", true)]),
        ("p.x = 0; for m in mailbox.values() { if m.x > p.x { p.x += 1; } assert!(p.x < 2); }", &[("assert", true)]),
        ("let old = p.map.clone(); for m in mailbox.values() { for (k, e) in &m.map { if *k == p.k { p.k += 1; p.map.insert(*k, *e); } } } assert!(old.keys().all(|k| p.map.contains_key(k)));", &[]),
        // The filter panics behind the last item.
        ("for _ in (0..p.j).filter(|k| 1 - *k == 1) { p.x /= 2; if p.x == 2 { break; } }", &[("sub", true)]),
        // The assertion holds, but the summary is too weak to show it. That is no refutation.
        ("p.flag = false; for _ in mailbox.values() { p.flag = !p.flag; } assert!(mailbox.len() != 3 || p.flag);", &[("assert", false)]),
    ]);
}

#[test]
#[ignore = "slow"]
#[rustfmt::skip]
fn summaries_of_nested_loops_and_collections() {
    assert_claims(&[
        ["'all: for m in mailbox.values() { for e in &m.v { if *e == p.x { break 'all; } if *e > p.x { p.x += 1; } } }", "p.x >= o.x", "p.x == o.x"],
        ["for m in mailbox.values() { if m.flag { p.v.push(m.x); } else { p.v.pop(); } }", "p.v.iter().all(|e| o.v.contains(e) || old.exists(|q| old[q].x == *e))", "p.v.len() >= o.v.len()"],
        ["for _ in 0..p.j { if p.set.contains(&p.x) { p.x += 1; } }", "p.x == o.x || p.set.contains(&o.x)", "!p.set.contains(&p.x)"],
    ]);
}
