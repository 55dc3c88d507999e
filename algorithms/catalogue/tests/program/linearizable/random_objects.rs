//! Random replicated objects, which claim `AtomicObject`, against their explicit histories. They
//! refuse calls, abandon them, read outside the sequence, and restart.

use super::histories::{Kind, compare, filled, read, refuted, varied};
use heardof_sim::Chance;
use heardof_test_support::by_tier;
use std::collections::{BTreeMap, BTreeSet};

/// `p0` orders the calls, and `p1` copies its sequence. Each process makes two calls.
const TEMPLATE: &str = "
use heardof::objects::*;
use heardof::prelude::*;
type Entry = (Pid, u64, Option<bool>);
type Stored = (Vec<Entry>, Option<Entry>);
type Ctx = Context<(), Option<bool>>;
#[derive(State, Default)]
#[requests(Option<bool>)]
pub struct P {
    pub stored: Stored, pub op: Option<Option<bool>>, pub number: u64, pub made: u64,
    pub seen: Option<usize>, pub result: Option<Option<bool>>, pub log: Map<u64, Option<bool>>,
}
fn updated(old: bool, op: Option<bool>) -> bool { op.map_or(old, |value| value && !old) }
fn bit(p: &P, k: usize) -> bool {
    p.stored.0.iter().take(k).fold(false, |old, entry| updated(old, entry.2))
}
fn position(p: &P, call: (Pid, u64)) -> Option<usize> {
    p.stored.0.iter().position(|entry| (entry.0, entry.1) == call)
}
#[process]
impl Process for P {
    type Input = ();
    type Rounds = (R,);
    fn init(_: (), _: &Ctx) -> Self { Self::default() }
    // RESTART
}
pub struct R;
#[round]
impl Round<P> for R {
    type Message = Stored;
    fn send(p: &P, _: &Ctx) -> Outbox<Stored> { broadcast(p.stored.clone()) }
    fn update(p: &mut P, mailbox: &Mailbox<Stored>, ctx: &Ctx) {
        let first = ctx.id().index() == 0;
        let peer = mailbox.get(Pid::new(1 - ctx.id().index())).cloned();
        let other = peer.as_ref().and_then(|it| it.1);
        let is_alone = peer.is_none();
        if «first¦first¦first || is_alone» {
            for wanted in «[other, p.stored.1]¦[p.stored.1, other]¦[p.stored.1.or(other), None]» {
                if let Some(entry) = wanted
                    && «!p.stored.0.contains(&entry)¦p.stored.0.last() != Some(&entry)»
                {
                    «p.stored.0.push(entry)¦p.stored.0.push(entry)¦p.stored.0.insert(0, entry)»;
                }
            }
        } else if let Some(copy) = peer {
            p.stored.0 = copy.0;
        }

        p.result = None;
        let length = p.stored.0.len();
        if p.op.is_some() {
            if let Some(k) = p.seen {
                p.result = Some(Some(bit(p, «k¦k¦length¦0»)));
            } else if let Some(k) = position(p, (ctx.id(), p.number)) && «true¦!is_alone» {
                p.result = Some(Some(bit(p, «k¦k¦k + 1¦length - 1»)));
            } else if «false¦first¦is_alone¦!first && !is_alone» {
                p.result = Some(None);
                «p.log.remove(&p.number)¦p.log.remove(&p.number)¦p.log.len()»;
            }
            if p.result.is_some() || «false¦is_alone¦!first» {
                (p.op, p.seen) = (None, None);
                p.stored.1 = «None¦p.stored.1»;
            }
        }

        if let Some(&op) = ctx.request()
            && p.made < 2
            && «p.op.is_none()¦(p.op.is_none() && p.result.is_none())¦(p.op != Some(op))»
            && «(op != Some(false))¦(op != Some(first))¦(first == op.is_some())¦op.is_some()»
        {
            (p.op, p.seen, p.made) = (Some(op), None, p.made + 1);
            p.number = «p.made¦p.made¦2 - p.made¦p.log.len() as u64¦0»;
            if op.is_none() && «first¦false¦true¦(first || !is_alone)» {
                p.seen = Some(«length¦length¦length.saturating_sub(1)¦length + 1»);
            } else {
                p.stored.1 = Some((ctx.id(), p.number, op));
                p.log.insert(p.number, op);
            }
        } else if p.op == Some(None) && ctx.request() == Some(&None) {
            p.made = p.made.max(REPEATED);
        }
    }
}
#[pure]
impl Linearizable for P {
    type Object = bool;
    type Answer = Option<bool>;
    fn initial_object() -> bool { false }
    fn execute(old: &bool, op: &Option<bool>) -> (bool, Option<bool>) {
        (updated(*old, *op), Some(*old))
    }
    fn pending(&self) -> Option<Option<bool>> { self.op }
    fn answer(&self, next: &Self) -> Option<Option<bool>> { next.result }
    fn is_refusal(answer: &Option<bool>) -> bool { answer.is_none() }
}
#[pure]
impl AtomicObject for P {
    fn calls(&self) -> &Map<u64, Option<bool>> { &self.log }
    fn call_number(&self) -> u64 { self.number }
    fn length(s: &System<Self>, i: Pid) -> usize { s[i].stored.0.len() }
    fn call_at(s: &System<Self>, i: Pid, k: usize) -> Option<(Pid, u64)> {
        s[i].stored.0.get(k).map(|entry| (entry.0, entry.1))
    }
    fn position_of(s: &System<Self>, i: Pid, call: (Pid, u64)) -> Option<usize> {
        position(&s[i], call)
    }
    fn object_after(s: &System<Self>, i: Pid, k: usize) -> Option<bool> { Some(bit(&s[i], k)) }
    fn read_position(s: &System<Self>, i: Pid) -> Option<usize> { s[i].seen }
}
#[spec(Linearizable, AtomicObject)]
impl P {}
";

/// What a restart may lose.
const RESTART: &str = "
fn restart(p: &mut Self, _: &Ctx) {
    «(p.op, p.seen) = (None, None);¦¦p.seen = p.seen.map(|_| 0);»
    «¦p.stored.1 = None;¦p.stored.0.clear();¦p.stored.0.pop();¦p.stored.0.reverse();»
    «¦¦p.made = 0;¦p.log.clear();¦p.log.clear(); p.made = 0;»
}";

/// Judges so many distinct objects, and expects right ones, wrong ones, and right ones that are
/// not ordered.
fn judge_all(
    count: usize,
    mut source: impl FnMut(&mut Chance) -> String,
    judge: impl Fn(&str) -> (bool, bool),
) {
    let mut chance = Chance::of(1, 0);
    let mut seen = BTreeSet::new();
    let mut verdicts = BTreeMap::new();

    while seen.len() < count {
        let source = source(&mut chance);
        if seen.insert(source.clone()) {
            *verdicts.entry(judge(&source)).or_insert(0) += 1;
        }
    }

    println!("(linearizable, ordered): {verdicts:?}");
    assert!(verdicts.len() >= 3, "{verdicts:?}");
}

#[test]
#[ignore = "slow"]
fn the_template_is_right_without_other_choices() {
    let source = filled(TEMPLATE, |options| options[0]).replace("REPEATED", "0");
    assert_eq!(compare(&source, Kind::Fetch), (true, true));
}

#[test]
#[ignore = "slow"]
fn check_agrees_with_explicit_histories_and_the_premises_imply_them() {
    let source = |chance: &mut Chance| {
        // With 2, a request that repeats a pending read has an effect, and is a second call.
        let repeated = if chance.permille(150) { "2" } else { "0" };
        varied(TEMPLATE, 650, chance).replace("REPEATED", repeated)
    };
    judge_all(by_tier(30, 2000), source, |source| compare(source, Kind::Fetch));
}

/// The explicit histories have no restarts, so `check` judges the runs.
#[test]
#[ignore = "slow"]
fn with_restarts_no_run_is_ordered_and_not_linearizable() {
    let source = |chance: &mut Chance| {
        let restart = varied(RESTART, 300, chance);
        let source = varied(TEMPLATE, 900, chance).replace("// RESTART", &restart);

        // Restarts multiply the runs, so each process has one kind of operation.
        source
            .replace("REPEATED", "0")
            .replace("made < 2", "made < 2 && op == first.then_some(true)")
    };
    judge_all(by_tier(12, 500), source, |source| {
        let [history, order] = refuted(&read(source));
        assert!(history.is_none_or(|rounds| order.is_some_and(|it| it <= rounds)), "{source}");
        (history.is_none(), order.is_none())
    });
}
