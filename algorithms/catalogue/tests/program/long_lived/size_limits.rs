//! Which numbers of a client are refused, because a proof assumes smaller ones.

use super::{expect, folder, heardof};
use heardof_core::Datum;
use heardof_core::ir::inflow::Inflow;
use heardof_core::ir::size_limits::SizeLimits;
use heardof_core::typed::Typed;
use heardof_net::reserve_addresses;
use std::fs;

const BANK: &str = "use heardof::prelude::*;
use std::collections::BTreeMap;
#[derive(Data)]
pub enum Op {
    Pay { key: u64, amount: u64 }, Shift(i64), Narrow(u32), Many(Vec<Option<(u64, u64)>>),
    Table(BTreeMap<u64, u64>), Keys(Set<u64>),
}
#[derive(State, Default)]
#[requests(Op)]
pub struct Bank { #[output] pub x: u64, pub y: u64, pub z: i64, pub all: BTreeMap<u64, u64> }
#[process]
impl Process for Bank {
    type Input = u64;
    type Rounds = (Serve,);
    fn init(x: u64, _: &Context<(), Op>) -> Self { Self { x, ..Self::default() } }
}
pub struct Serve;
#[round]
impl Round<Bank> for Serve {
    type Message = ();
    fn send(_: &Bank, _: &Context<(), Op>) -> Outbox<()> { broadcast(()) }
    fn update(p: &mut Bank, _: &Mailbox<()>, ctx: &Context<(), Op>) {
        if let Some(op) = ctx.request() { match op { ARM _ => {} } }
    }
}
#[spec]
impl Bank {}";

const DEPOSIT: &str = "Op::Pay { key, amount } => { p.x += *amount; p.y = *key; }";

#[test]
fn only_the_numbers_that_could_overflow_are_limited() {
    let pay = |body: &str| format!("Op::Pay {{ key, amount }} => {{ {body} }}");
    let by_key = pay("*p.all.entry(*key).or_insert(0) += *amount;");
    let many = "Op::Many(all) => { if let Some(Some((_, k))) = all.first() { p.x += *k; } }";
    let table = "Op::Table(all) => { if let Some(k) = all.get(&p.y) { p.x += *k; } }";
    let keys = "Op::Keys(all) => { if let Some(k) = all.iter().next() { p.x += *k; } }";
    let shift = "Op::Shift(k) => { p.z += *k; }";
    // `x` is fast, so the prover bounds `x + 1` by the guard.
    let fast = |guard| pay(&format!("p.y = *key; if {guard} {{ p.x = p.x + p.x + 1; }}"));

    for (arm, request, is_accepted) in [
        (DEPOSIT, "Pay { key: MAX, amount: 4194303 }", true),
        (DEPOSIT, "Pay { key: 0, amount: 4194304 }", false),
        (DEPOSIT, "Shift(-9223372036854775808)", true),
        (&by_key, "Pay { key: MAX, amount: 1 }", true),
        (&by_key, "Pay { key: 1, amount: MAX }", false),
        (&pay("p.x += (*amount).min(9) + *key % 9;"), "Pay { key: MAX, amount: MAX }", true),
        (&pay("p.x = p.x.saturating_add(*amount);"), "Pay { key: 0, amount: MAX }", true),
        (&pay("p.x = p.y + 1; p.y = *key;"), "Pay { key: MAX, amount: 0 }", false),
        (shift, "Shift(-9)", true),
        (shift, "Shift(-9223372036854775808)", false),
        ("Op::Narrow(k) => { p.x += *k as u64; }", "Narrow(4294967295)", false),
        ("Op::Narrow(k) => { p.x += 1; p.y = *k as u64 + 1; }", "Narrow(4294967295)", true),
        (many, "Many([None, Some((MAX, 1))])", true),
        (many, "Many([None, Some((1, MAX))])", false),
        (table, "Table({MAX: 1})", true),
        (table, "Table({1: MAX})", false),
        (keys, "Keys({1, MAX})", false),
        (&fast("p.x < 9 && *key != 7"), "Pay { key: MAX, amount: MAX }", true),
        (&fast("p.x < p.y"), "Pay { key: 1, amount: MAX }", true),
        (&fast("p.x < p.y"), "Pay { key: MAX, amount: 1 }", false),
    ] {
        let source = BANK.replace("ARM", arm);
        let reading = heardof_reader::read("bank.rs".as_ref(), &|_| Ok(source.clone().into()), "");
        let reading = reading.expect(arm);
        assert!(reading.errors.is_empty(), "{arm}: {:?}", reading.errors);
        let typed = Typed::new(&reading.algorithms[0].algorithm).expect(arm);

        let text = request.replace("MAX", &u64::MAX.to_string());
        let value = Datum::parse(&text, &typed.source.request).expect(request);
        let checked = SizeLimits::of(&typed).check(Inflow::Request, &value);
        assert_eq!(checked.is_ok(), is_accepted, "{arm} with {request}: {checked:?}");
    }
}

#[test]
fn run_refuses_a_large_number_and_goes_on() {
    let (here, addresses) = (folder("large"), reserve_addresses(1).expect("there are free ports"));
    let cluster = format!("cluster = 'large'\n[[process]]\nid = 0\naddress = '{}'", addresses[0]);
    let pay = |amount| format!("{{\"Pay\":{{\"key\":{},\"amount\":{amount}}}}}\n", u64::MAX);
    for (file, text) in [
        ("cluster.toml", cluster),
        (
            "bank.rs",
            BANK.replace("ARM", DEPOSIT)
                .replace("init(x", "halted(&self) -> bool { self.x == 101 } fn init(x"),
        ),
        ("requests", [100, u64::MAX, 1].map(pay).concat()),
    ] {
        fs::write(here.join(file), text).expect("the folder is writable");
    }

    let run = "run bank.rs --cluster cluster.toml --id 0 --in-memory --long-lived \
               --time-limit 60s --input";
    expect(&here, &format!("{run} 4194304"), 2, "expected a number below 2^22 in the input");

    let requests = fs::File::open(here.join("requests")).expect("it exists");
    let output = heardof(&here, &format!("{run} 0")).stdin(requests).output().expect("it starts");
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(printed.contains("line 2: expected a number below 2^22 in the request"), "{printed}");
    assert!(printed.contains("\"value\":101") && output.status.code() == Some(2), "{printed}");
}
