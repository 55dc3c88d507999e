//! `Result`, `range`, `Duration` and `use`: one case in each arm of `update`. `../standard.rs` compares each with compiled code.

use heardof::prelude::*;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::time::Duration;

#[pure]
pub const TIMEOUT: Duration = Duration::from_millis(1500);

#[derive(Data, Copy)]
pub enum Fault { Full, Late, Code(u64) }

/// Has the names of `Fault` in another order.
#[derive(Data, Copy)]
pub enum Stage { Late, Full, Done { at: u64 } }

type Outcome = Result<u64, Fault>;

#[derive(State)]
pub struct Standard {
    pub case: usize,
    pub a: u64,
    pub b: u64,
    pub large: u64,
    pub k: u32,
    pub flag: bool,
    pub o: Option<u64>,
    pub r: Outcome,
    pub s: Result<u64, u64>,
    pub m: BTreeMap<u64, u64>,
    pub set: BTreeSet<u64>,
    pub keys: Vec<u64>,
    pub d: Duration,
    pub e: Duration,
    pub t: Option<Duration>,
    pub stage: Stage,
}

mod inner {
    use heardof::prelude::*;

    #[pure]
    pub const LIMIT: u64 = 2;
    #[pure]
    pub fn twice(k: u64) -> u64 { 2 * k }
}

#[pure]
fn half(k: u64) -> Outcome { if k % 2 == 0 { Ok(k / 2) } else { Err(Fault::Code(k)) } }
#[pure]
fn quarter(k: u64) -> Result<u64, Fault> { half(half(k)?) }
#[pure]
fn through_alias(k: u64) -> Outcome { if half(k)? == 0 { return Err(Fault::Late); } half(k + 2) }
#[pure]
fn sum_of_halves(all: &[u64]) -> Outcome { let mut sum = 0; for k in all { sum += half(*k)?; } Ok(sum) }
#[pure]
fn backed_off(wait: Duration) -> Duration { (wait * 3 / 2).min(TIMEOUT) }

#[process]
impl Process for Standard {
    type Input = usize;
    type Rounds = (Step,);
    fn init(case: usize, _: &Context) -> Self {
        Self { case, a: 0, b: 0, large: 0, k: 1, flag: false, o: None, r: Ok(0), s: Err(0), m: BTreeMap::new(), set: BTreeSet::new(), keys: vec![], d: Duration::ZERO, e: Duration::ZERO, t: None, stage: Stage::Late }
    }
}

pub struct Step;

#[round]
impl Round<Standard> for Step {
    type Message = Result<Duration, ()>;
    fn send(p: &Standard, _: &Context) -> Outbox<Self::Message> { broadcast(p.t.ok_or(())) }
    fn update(p: &mut Standard, _: &Mailbox<Self::Message>, _: &Context) {
        match p.case {
            0 => p.a = u64::from(p.r.is_ok()) + 2 * u64::from(p.r.is_err()),
            1 => p.flag = p.r.is_ok_and(|x| x > 1) != p.r.is_err_and(|e| e == Fault::Late),
            2 => (p.o, p.flag) = (p.r.ok(), p.r.err() == Some(Fault::Full)),
            3 => p.r = p.r.map(|x| x + 1).map_err(|_| Fault::Late),
            4 => p.a = p.r.map_or(7, |x| x + 1) + p.s.map_or_else(|e| e + 10, |x| x + 20),
            5 => p.r = p.r.and(p.o.ok_or(Fault::Full)),
            6 => p.r = p.r.and_then(half),
            7 => p.s = p.r.or(p.s),
            8 => p.s = p.s.or_else(|e| if e > 1 { Ok(e) } else { Err(e + 5) }),
            9 => p.a = p.r.unwrap() + 1,
            10 => p.a = p.s.unwrap_err() + p.s.expect_err("an error"),
            11 => p.a = p.r.unwrap_or(9) + p.s.unwrap_or_else(|e| e + 3) + p.s.unwrap_or_default(),
            12 => p.s = p.s.map(|x| if x > 1 { Ok(x) } else { Err(7) }).flatten(),
            13 => p.o = p.s.map(|x| x.checked_sub(1)).transpose().map(|r| r.unwrap_or(8)),
            14 => p.s = p.o.map(|x| if x > 1 { Ok(x) } else { Err(x) }).transpose().map(|o| o.unwrap_or(8)),
            15 => p.a = p.s.iter().chain(p.r.iter()).sum::<u64>() + [p.s, Ok(4)].into_iter().flatten().sum::<u64>(),
            16 => p.a = [p.s, Err(1), Ok(2)].into_iter().filter_map(Result::ok).sum(),
            17 => p.r = p.o.ok_or_else(|| Fault::Code(p.a - 1)),
            18 => (p.flag, p.s) = (p.s < Ok(2) || Err(1) < p.s, p.s.max(Ok(2)).min(Err(2))),
            19 => p.r = quarter(p.a + 2 * p.b),
            20 => p.r = through_alias(p.a + p.b),
            21 => p.r = sum_of_halves(&[p.a, p.b, 2]),
            22 => { let f = |x: u64| { let y = half(x)?; Ok(y + 1) }; p.r = f(p.a); }
            23 => p.r = p.r.and_then(|x| { let y = p.o.ok_or(Fault::Full)?; half(x + y) }),
            24 => match &mut p.s { Ok(x) => *x += 1, Err(e) => *e += 2 },
            25 => { if let Err(e) = p.s.as_mut() { *e += 3; } if let Ok(x) = p.s.as_mut() { *x += 5; } }
            26 => *p.s.as_mut().unwrap() += 1,
            27 => p.a = match p.s { Ok(x) | Err(x) if x > 1 => x, Result::Ok(0) => 7, Ok(_) => 8, Result::Err(_) => 9 },
            28 => { let Ok(x) = p.r else { p.a = 9; return }; p.a = x + 1; }
            29 => p.flag = Ok::<u8, ()>(255).map(|x| x.wrapping_add(1)) == Ok(0) && matches!(p.s, Err(1..)),
            30 => p.s = p.o.map(Err).unwrap_or(Ok(1)).and_then(Ok),
            31 => p.a = p.r.as_ref().map(|x| *x + 1).unwrap_or(0),
            32 => p.keys = p.m.range(p.a..p.b).map(|(k, v)| 10 * k + v).collect(),
            33 => p.keys = p.m.range(p.a..=p.b).rev().map(|(k, _)| *k).collect(),
            34 => p.keys = p.set.range(p.a..).chain(p.set.range(..p.b)).chain(p.set.range(..=p.b)).chain(p.set.range(..)).copied().collect(),
            35 => p.o = p.m.range(..=p.a).next_back().map(|(_, v)| *v).or(p.m.range(p.b..).next().map(|(k, _)| *k)),
            36 => { let mut end = p.b; for (k, v) in p.m.range(..end) { end = 0; p.a += k + v + end; } }
            37 => p.keys = p.set.range((Bound::Excluded(p.a), Bound::Excluded(p.b))).copied().collect(),
            38 => { use std::ops::Bound::*; p.keys = p.set.range((Excluded(&p.a), Included(&p.b))).chain(p.set.range((Excluded(p.a), Unbounded))).copied().collect(); }
            39 => { let items = p.set.range(p.a..3); p.a = 0; p.b = items.count() as u64; }
            40 => { let pairs: BTreeSet<(u64, u64)> = p.m.iter().map(|(k, v)| (*v, *k)).collect(); p.a = pairs.range((p.a, 1)..(p.a + 1, 2)).count() as u64; }
            41 => p.d = p.d + p.e,
            42 => p.d -= p.e,
            43 => p.d *= p.k,
            44 => p.d = p.k * p.e + 2 * TIMEOUT + TIMEOUT * 3,
            45 => p.d /= p.k,
            46 => p.t = p.d.checked_add(p.e),
            47 => p.t = p.d.checked_sub(p.e),
            48 => p.t = p.d.checked_mul(p.k),
            49 => p.t = p.d.checked_div(p.k),
            50 => (p.d, p.e) = (p.d.saturating_add(p.e), p.d.saturating_sub(p.e)),
            51 => (p.d, p.e) = (p.d.saturating_mul(p.k), p.d.abs_diff(p.e)),
            52 => (p.d, p.flag) = (p.d.max(p.e).min(Duration::MAX), p.d < p.e || p.e.is_zero()),
            53 => (p.a, p.k) = (p.d.as_secs(), p.d.subsec_millis() + p.e.subsec_micros() + p.d.subsec_nanos()),
            54 => (p.a, p.b, p.k) = (p.d.as_millis() as u64, p.d.as_nanos() as u64, p.d.as_micros() as u32),
            55 => { let ms = p.d.as_millis(); p.flag = ms > 1999 && ms != p.e.as_micros() || p.e.as_nanos() == 1_000_000_000; }
            56 => (p.d, p.e) = (Duration::from_millis(p.large), Duration::from_micros(p.large)),
            57 => (p.d, p.e) = (Duration::from_nanos(p.large), std::time::Duration::from_secs(p.large)),
            58 => (p.d, p.e) = (Duration::from_mins(p.large), Duration::from_hours(p.a)),
            59 => p.d = Duration::new(p.large, p.k),
            60 => (p.d, p.e) = (Duration::default(), p.t.unwrap_or_default() + std::mem::take(&mut p.d)),
            61 => p.a = match p.d { Duration::ZERO => 5, TIMEOUT => 6, _ => 7 },
            62 => p.t = p.t.map(|t| t * 2).map(backed_off),
            63 => { let mut all = vec![p.d, p.e]; all[p.a as usize % 2] += TIMEOUT / 2; all.sort(); p.d = all[0]; }
            64 => { use Fault::*; p.a = match p.r { Err(Full) => 5, Err(Late) => 6, Err(Code(c)) => c, Ok(_) => 7 }; }
            65 => { use Stage::*; p.stage = match p.stage { Full => Late, Late => Done { at: p.a }, Done { .. } => Full }; }
            66 => { use Stage::*; p.flag = p.stage == Full; { use Fault::*; p.r = Err(Full); p.stage = Done { at: 1 }; } }
            67 => { use Stage::{Full as Late, Late as Full}; p.stage = if matches!(p.stage, Full) { Late } else { Full }; }
            68 => { p.stage = Next; use Stage::Late as Next; { use Stage::Full as Next; p.flag = p.stage > Next; } }
            69 => { use Stage::Full; { use Stage::Late as Full; p.stage = Full; } p.flag = p.stage == Full; }
            70 => { use std::cmp::{Ordering::*, max as larger}; p.a = match p.a.cmp(&p.b) { Less => 5, Equal => 6, Greater => larger(p.a, 2) + 7 }; }
            71 => { let twice = p.a; p.b = twice; { use inner::twice; p.a = twice(p.b) + 1; } }
            72 => { use inner::{self as other, LIMIT}; p.a = other::twice(LIMIT); { const LIMIT: u64 = 9; p.b = LIMIT; } }
            73 => { use std::mem; use self::Stage as S; use S::*; if let Done { at } = &mut p.stage { mem::swap(at, &mut p.a); } }
            74 => { use std::time::Duration as Span; p.d = Span::from_millis(1500) + Span::ZERO; }
            _ => {}
        }
    }
}

#[spec]
impl Standard {}
