//! Statements, exits and mutable references: one case in each arm of `update`. `../control.rs` compares each with compiled code.

use heardof::prelude::*;
use std::collections::{BTreeMap, BTreeSet};
use std::mem;

#[pure]
pub const LIMIT: usize = 2;

#[derive(Data)]
pub enum Role { Idle, Voter(usize, bool), Leader { next: Vec<usize>, term: usize } }

#[derive(Data, Copy, Default)]
pub struct Pair { pub x: usize, pub y: usize }

#[derive(State)]
pub struct Control {
    pub case: usize,
    pub a: usize,
    pub b: usize,
    pub byte: u8,
    pub signed: i32,
    pub flag: bool,
    pub o: Option<usize>,
    pub v: Vec<usize>,
    pub w: Vec<usize>,
    pub pairs: Vec<(usize, usize)>,
    pub pair: Pair,
    pub m: BTreeMap<usize, usize>,
    pub lists: BTreeMap<usize, Vec<usize>>,
    pub set: BTreeSet<usize>,
    pub role: Role,
}

#[pure]
impl Pair {
    fn swap(&mut self) -> usize { (self.x, self.y) = (self.y, self.x); self.x }
    fn last(&self) -> usize { self.y }
    fn insert(&mut self, k: usize) -> bool { self.x += k; self.x > 2 }
}

#[pure]
impl Role {
    fn age(&mut self) { match self { Role::Leader { term, .. } => *term += 1, Role::Voter(k, _) => { *k += 1; *self = Role::Voter(*k * 2, true); } Role::Idle => {} } }
}

#[pure]
impl Control {
    fn next(&mut self) -> usize { self.a += 1; self.a % 3 }
}

#[pure]
fn bump(k: &mut usize) -> usize { *k += 1; *k }
#[pure]
fn double(k: &usize) -> usize { 2 * k }
#[pure]
fn sum_of_two(v: &[usize], k: usize) -> Option<usize> { Some(v.get(k)? + v.get(k.checked_sub(1)?)?) }
#[pure]
fn first_large(v: &[usize], w: &[usize]) -> Option<usize> { for x in v { for y in w { if x + y > 4 { return Some(x * y); } if x == y { return None; } } } Some(9) }
#[pure]
fn has_no_zero(v: &[usize]) -> bool { for x in v { if *x == 0 { return false; } } true }
#[pure]
fn late_exit(p: &mut Control) -> Option<usize> { p.w.push(p.v.last()? + bump(&mut p.b)); let k = p.a + { p.a += 1; p.o? }; p.v[0] = *p.w.get(k)?; Some(k) }
#[pure]
fn exit_in_condition(p: &mut Control) -> Option<usize> { if p.flag && let Some(x) = p.v.first() && p.o? > *x { p.a = 7; } else { p.b += p.a * 2 + 1; } Some(usize::from(p.a > 1 || *p.v.get(1)? > 1)) }
#[pure]
fn exit_in_arms(p: &Control) -> usize { let (x, y) = match p.a { 0 => (1, p.b), 1 => return p.b + 10, 2 if p.flag => return 20, _ => (p.b, 2) }; let z = x * y + 1; z * z }
#[pure]
fn exit_from_borrow(p: &mut Control) -> Option<usize> { let e = p.v.get_mut(p.a)?; *e += 1; *p.m.get_mut(e)? += 5; Some(p.w.iter().skip(p.o?).count()) }
#[pure]
fn changed_by_index(mut k: usize) -> usize { let mut array = [1, 2, 3]; array[{ array[1] = 7; k += 1; k }] }
#[pure]
fn shift(v: &mut Vec<usize>, by: usize) { for x in v { *x += by; } }

#[process]
impl Process for Control {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Context) -> Self {
        Self {
            case: 0, a: 0, b: 0, byte: 0, signed: 0, flag: false, o: None, v: vec![], w: vec![], pairs: vec![], pair: Pair::default(),
            m: BTreeMap::new(), lists: BTreeMap::new(), set: BTreeSet::new(), role: Role::Idle,
        }
    }
}

pub struct Step;

#[round]
impl Round<Control> for Step {
    type Message = usize;
    fn send(p: &Control, _: &Context) -> Outbox<usize> {
        for x in &p.v { if *x > p.a { return broadcast(*x); } }
        let Some(k) = p.o else { return silent() };
        broadcast(k + 10)
    }
    fn update(p: &mut Control, _: &Mailbox<usize>, _: &Context) {
        match p.case {
            // Exits.
            0 => { if p.a > 1 { return; } p.b += 1; }
            1 => { if p.a > 1 { if p.flag { return; } p.a = 0; } p.b += p.a + 1; }
            2 => { let k = p.a; if p.flag { let k = p.b; if k > 1 { return; } p.a = k; } else { return; } p.b = k + 5; }
            3 => { let Some(k) = p.o else { p.a = 9; return }; let [x, ..] = p.v[..] else { return }; p.b = k + x; }
            4 => { let k = match p.a { 0 => 3, 1 => p.b, _ => return }; p.b = k * 2 + 1; p.flag = true; }
            5 => p.o = sum_of_two(&p.v, p.a),
            6 => p.o = first_large(&p.v, &p.w),
            7 => p.flag = has_no_zero(&p.v),
            8 => p.o = late_exit(p),
            9 => p.o = exit_in_condition(p),
            10 => p.b = exit_in_arms(p),
            11 => p.o = exit_from_borrow(p),
            12 => p.a = 'found: { if p.flag { break 'found 5; } for x in &p.v { if *x > 1 { break 'found *x; } } 8 },
            13 => p.w = p.v.iter().filter_map(|k| Some(p.w.get(*k)? + 1)).map(|k| { if k > 2 { return 0; } k + 1 }).collect(),
            14 => match p.o { Some(k) if k > 0 && { if p.flag { return; } k < 3 } => p.a = 7, _ => p.a = 8 },
            // Loops.
            15 => for k in p.a..p.v.len() { if p.v[k] == 0 { continue; } if p.v[k] == 3 { break; } p.a += k; },
            16 => 'rows: for x in 0..=p.a { for y in p.v.clone() { if y == x { continue 'rows; } if y > 2 { break 'rows; } p.v.push(y + x); } p.b += 1; },
            17 => { for (k, x) in p.v.iter().enumerate().rev() { let Some(y) = p.w.get(k) else { continue }; if x == y { return; } p.a += x; } p.flag = !p.flag; }
            18 => p.v.iter().for_each(|x| { if *x == 1 { return; } p.a += x; }),
            19 => { let mut least = p.a; for k in (0..5).filter(move |k| *k > least) { least += 2; p.b += k + least; } }
            20 => for (x, k) in p.v.iter().zip(p.a..) { p.b += x * k; },
            21 => p.pairs = (1..).zip(p.v.clone()).collect(),
            22 => p.w = std::iter::once(p.a).chain(p.v.iter().copied()).collect::<Vec<_>>(),
            // The order of evaluation.
            23 => p.a += p.next(),
            24 => p.b = p.a + bump(&mut p.a) * p.a,
            25 => p.v[p.a] = bump(&mut p.a),
            26 => p.v[bump(&mut p.a) - 1] += p.a,
            27 => for k in [p.a % 2, 1] { p.b += changed_by_index(k); },
            28 => (p.a, p.v[p.a], _) = (p.b, p.a, p.pair.swap()),
            29 => if let Some(k) = p.o.take() && bump(&mut p.a) > k { p.b = 9; },
            30 => p.pair.x *= p.pair.swap() + p.pair.last(),
            31 => if p.flag { p.pair.insert(1); } else if p.a > 1 { p.set.insert(p.b); } else { p.v.remove(p.a); },
            32 => match p.o { Some(k) if p.set.insert(k) => p.a = 1, _ => p.a = 0 },
            // Mutable references.
            33 => { let e = p.m.entry(p.a).or_insert(p.b); *e += 1; p.a = *e; }
            34 => *p.m.entry(p.a).or_default() += p.b,
            35 => { p.m.entry(p.a).and_modify(|k| *k *= 2).or_insert_with(|| bump(&mut p.b)); }
            36 => { p.lists.entry(p.a).or_insert_with(Vec::new).push(p.b); p.m.entry(p.b).and_modify(|k| *k = 0); }
            37 => { let mut k = p.a; let e = &mut p.v[k]; k += 1; *e = k; }
            38 => { let _unused = &mut p.v[p.a]; p.flag = true; }
            39 => if let Some(x) = p.v.get_mut(p.a) && *x > 0 { *x -= 1; } else if let Some(x) = p.w.last_mut() { *x = 9; },
            40 => *p.m.get_mut(&p.a).unwrap() = 7,
            41 => { *p.v.first_mut().expect("not empty") += 1; *p.w.last_mut().unwrap() = 4; }
            42 => { *p.o.get_or_insert(p.a) += 1; if let Some(k) = p.o.as_mut() { *k *= 2; } }
            43 => match &mut p.role { Role::Leader { next, .. } if p.flag => next.push(p.a), Role::Voter(k, true) => { *k += 1; p.a = *k; p.role = Role::Idle; } _ => {} },
            44 => p.role.age(),
            45 => if let Role::Leader { ref mut next, term } = p.role { next.push(term); },
            46 => { let Control { a, v, pair: Pair { x, .. }, .. } = p; v.push(*a); *a += 1; bump(&mut *x); }
            47 => match (&mut p.o, p.v.pop()) { (Some(k), Some(x)) => *k += x, (o, _) => *o = Some(0) },
            48 => { let q = &mut p.pair; let r = &mut q.x; *r += 1; q.y = q.x; q.swap(); }
            49 => for x in &mut p.v { if *x == 2 { break; } *x += p.a; },
            50 => for (x, y) in p.pairs.iter_mut() { *x += *y; *y = 0; },
            51 => for (k, x) in &mut p.m { *x += k; },
            52 => p.lists.values_mut().for_each(|list| list.push(1)),
            53 => for (k, (x, y)) in p.v.iter_mut().zip(&p.w).enumerate().skip(1) { *x = k + y; },
            54 => for x in p.v[p.a..].iter_mut().filter(|x| **x > 0).rev() { p.b += 1; *x = p.b; },
            55 => if let Some((_, y)) = p.pairs.iter_mut().find(|(x, _)| *x == p.a) { *y += 1; },
            56 => shift(&mut p.v, p.a),
            57 => if let [first, .., last] = p.v.as_mut_slice() { mem::swap(first, last); },
            58 => { p.w = mem::take(&mut p.v); p.a = std::mem::replace(&mut p.b, 7); mem::swap(&mut p.pair.x, &mut p.w[p.a]); }
            59 => { p.v.append(&mut p.w); p.v.append(&mut vec![p.a; 2]); }
            60 => { p.w = p.v.drain(p.a..).collect(); p.v.drain(..=p.b); }
            61 => { let Some(list) = p.lists.get_mut(&p.a) else { return }; for x in list.iter_mut() { bump(x); } }
            // Closures.
            62 => { let k = p.a; let add = |x: usize, y: usize| x * 10 + y + k; let k = 100; p.b = add(add(1, k), add(p.b, 2)); }
            63 => { let mut total = 0; let mut add = |x: usize| { if x > 2 { return; } total += x }; add(p.a); add(p.b); p.a = total; }
            64 => { let mut k = p.a; let old = move || k; k += 1; p.b = old() * 10 + k; }
            65 => { let large = |x: &&usize| **x > p.a; p.b = p.v.iter().filter(large).count(); }
            66 => { p.o = p.v.iter().map(double).map(Some).find(Option::is_some).flatten(); p.a = p.v.iter().copied().fold(0, usize::max); }
            67 => p.a = p.o.map_or_else(|| 5, |mut k| { k += 1; k }) + p.v.iter().sum::<usize>(),
            // Patterns, macros and operators.
            68 => p.b = match p.a { 0 => 5, LIMIT => 6, k @ 1..5 if p.flag => k, 1 | 3.. => 9 },
            69 => p.b = match p.v.as_slice() { [] => 0, [x] => *x + 1, [0, rest @ ..] => rest.len() + 10, [x, .., 1..=2] => *x + 20, [_, middle @ .., _] => middle.len() + 30 },
            70 => p.flag = matches!(p.role, Role::Voter(1..=2, _) | Role::Idle) ^ matches!(p.o, Some(k) if k > p.a),
            71 => { assert!(p.a < 3, "too large: {}", p.a); assert_ne!(p.b, 1); p.a = p.o.unwrap_or_else(|| unreachable!()); }
            72 => p.a = if p.flag { panic!("no"); } else { p.v[p.a..=p.b].len() + p.v.get(..p.a).map_or(9, |s| s.len()) },
            73 => { p.flag |= p.a > 1; p.byte ^= 0x0f; p.byte <<= p.a; p.a = (p.a & p.b) | (p.b >> 1); p.byte = !p.byte; }
            74 => { p.byte = (p.a * 100) as u8; p.b = p.signed as usize % 7 + p.flag as usize; p.a = (!0 as u32) as usize; }
            75 => p.signed = match p.signed { -2147483648..=-2 => -p.signed, -1 => -2147483648, k => k * -3 },
            76 => { let o = p.flag.then(|| p.v.to_owned()); p.a = o.as_deref().map_or(7, |v| v.len()); }
            // Variables that are no values.
            77 => { let k: usize; if p.flag { k = p.a; } else { p.b += 1; k = 9; } let mut v; v = vec![k]; v.push(1); p.v = v; }
            78 => { let range = p.a..p.b + 1; p.a = 0; let large = range.filter(|x| p.v.contains(x)); p.w = large.collect(); }
            // Parts of one element that change together.
            79 => for (x, y) in &mut p.pairs { *x = bump(y); },
            80 => { let mut pairs = vec![p.pair]; let e = &mut pairs[0]; e.x = e.swap() + 5; p.pair = pairs[0]; }
            81 => if let Role::Leader { next, term } = &mut p.role { next.push(bump(term)); },
            82 => { let mut k = p.a; let mut lists = vec![vec![0]; 5]; lists[k].push(bump(&mut k)); p.v = lists[p.a].clone(); }
            83 => p.m.retain(|k, x| *x > 0 && *k != p.a),
            // A map keeps the last value of a key, but its items are computed from the first on.
            84 => p.m = p.v.iter().map(|k| (6 / k, *k)).skip(1).collect(),
            85 => { let later = p.v.iter().map(|k| (6 / k, *k)).skip(1); p.m.extend(later); }
            _ => {}
        }
    }
}

#[spec]
impl Control {}
