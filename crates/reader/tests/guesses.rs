//! What a Rust programmer guesses is accepted with rustc's meaning, or refused at its place.

use crate::meaning::{algorithm, assert_none, not_refused, text};
use std::io::ErrorKind;
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};

fn fingerprint(items: &str, body: &str) -> u64 {
    let source = text(items, body).replace("<bool>, _: &Context", "<bool>, ctx: &Context");
    algorithm(&[("a.rs", &source)]).fingerprint()
}

/// Items with `§` where a compiled crate needs `#[pure]`, and the body of `update`.
#[rustfmt::skip]
const UNMARKED: &[(&str, &str)] = &[
    ("§const L: u8 = 1; §const M: u8 = L + 1; §fn f() -> bool { g(M) } §fn g(k: u8) -> bool { k > 1 }", "p.bad = f();"),
    ("§const FIRST: Pid = Pid::new(0);", "p.bad = mailbox.senders().any(|q| matches!(*q, FIRST));"),
    ("§use std::cmp::max;", "p.bad = max(p.bad, true);"),
    ("§impl W { const ON: bool = true; fn new() -> W { W { a: Self::ON } } fn flip(&mut self) { self.a = !self.a; } }", "p.w = W::new(); p.w.flip();"),
    ("§impl Default for W { fn default() -> W { W { a: true } } }", "p.w = Default::default();"),
    ("mod m { use super::*; pub fn f() -> bool { loop {} } } use m::*; §fn f() -> bool { true }", "p.bad = f();"),
    ("§mod m { use super::*; §pub fn f() -> bool { g() } §fn g() -> bool { true } } fn g() { loop {} }", "p.bad = m::f();"),
    ("impl K { fn len(&self) -> usize { loop {} } } §impl W { fn len(&self) -> usize { 1 } }", "p.bad = p.w.len() > mailbox.len();"),
    ("#[derive(Data)] struct S { a: u8 } §fn f() -> S { S { a: 1 } } §impl S { fn b(&self) -> u8 { self.a } }", "p.bad = f().a > f().b();"),
    // The receiver of a method is the result of another, or known only to a caller.
    ("§impl W { fn k(&self) -> K { high() } } §impl K { fn is_high(&self) -> bool { *self == K::High } } §fn high() -> K { K::High }", "p.bad = p.w.k().is_high();"),
    ("§fn f(w: &W, _: &Context) -> bool { w.k().is_high() } §impl W { fn k(&self) -> K { K::High } } §impl K { fn is_high(&self) -> bool { *self == K::High } }", "p.bad = f(&p.w, ctx);"),
    ("§fn f(w: &W, _: &Context) -> bool { w.len() > 0 } impl K { fn len(&self) -> usize { loop {} } } §impl W { fn len(&self) -> usize { 1 } }", "p.bad = f(&p.w, ctx);"),
    // A default needs methods and constants in turn.
    ("§impl Default for W { fn default() -> W { W { a: K::High.is_on() } } } §impl K { fn is_on(&self) -> bool { ON } } §const ON: bool = true;", "p.w = None.unwrap_or_default();"),
    ("impl Default for K { fn default() -> K { loop {} } } §impl Default for W { fn default() -> W { W { a: true } } }", "p.w = Default::default();"),
    // The order in which members are found does not matter.
    ("#[derive(Data)] enum X { A } #[derive(Data)] enum Y { B } §impl W { fn x(&self) -> bool { X::A == X::A } fn y(&self) -> bool { Y::B == Y::B && self.x() } }", "p.bad = p.w.y();"),
    ("#[pure] fn unused(w: &W) -> bool { w.on() } §impl W { fn on(&self) -> bool { self.a } }", "p.bad = true;"),
];

#[test]
#[ignore = "slow"]
fn an_item_means_the_same_without_its_attribute() {
    for (items, body) in UNMARKED {
        let [marked, plain] =
            ["#[pure] ", ""].map(|mark| fingerprint(&items.replace('§', mark), body));
        assert_eq!(marked, plain, "{items}");
    }
}

#[test]
fn an_unmarked_method_of_a_type_argument_is_found() {
    let items = "#[derive(Data)] pub struct Cell<T> { t: T }
        §impl<T: Value> Cell<T> { fn get(&self) -> T { self.t.clone() } }
        §impl W { fn is_on(&self) -> bool { self.a } }";
    let source = text(items, "p.bad = p.w.get().is_on();")
        .replace("pub w: W", "pub w: Cell<W>")
        .replace("w: W { a }", "w: Cell { t: W { a } }");

    let [marked, plain] = ["#[pure] ", ""]
        .map(|mark| algorithm(&[("a.rs", &source.replace('§', mark))]).fingerprint());
    assert_eq!(marked, plain);
}

/// Items, and two bodies of `update` with one meaning.
#[rustfmt::skip]
const SAME: &[(&str, &str, &str)] = &[
    ("type Ids = Set<Pid>;", "p.bad = Ids::new().is_empty();", "p.bad = Set::<Pid>::new().is_empty();"),
    ("type Of<T> = Vec<T>; type Level = Kind; type Kind = K;", "p.k = Level::High; Of::from([true]);", "p.k = K::High; Vec::from([true]);"),
    ("use std::cmp::Reverse;", "p.bad = std::cmp::Reverse(1) < core::cmp::Reverse(2);", "p.bad = Reverse(1) < Reverse(2);"),
    ("type O = Option<bool>;", "p.o = O::Some(true); p.bad = matches!(p.o, O::None);", "p.o = Some(true); p.bad = matches!(p.o, None);"),
    ("type Term = u8;", "p.bad = Term::MAX > 3;", "p.bad = u8::MAX > 3;"),
    ("const L: u8 = 1;", "p.bad = L > 2; const L: u8 = 3; p.o = None;", "p.bad = 3u8 > 2; p.o = None;"),
    ("", "const L: u8 = 3; const M: u8 = L; p.bad = { const L: u8 = 4; L > M } && L > 0;", "p.bad = 4u8 > 3 && 3u8 > 0;"),
    ("impl W { fn f(&self) -> bool { true } fn show(&self) { println!(); } } impl W { fn g(&self) -> bool { self.f() } }", "p.bad = p.w.g();", "p.bad = (&p.w).g();"),
];

#[test]
#[ignore = "slow"]
fn aliases_and_local_constants_stand_for_their_definitions() {
    for (items, guessed, plain) in SAME {
        assert_eq!(fingerprint(items, guessed), fingerprint(items, plain), "{guessed}");
    }
}

#[test]
fn only_the_local_types_that_are_used_enter_the_fingerprint() {
    let body = "p.bad = Step::Go < Step::Stay;";
    let step = "#[derive(Data)] enum Step { Go, Stay }";
    let unused = "#[derive(Data)] enum Other { Go } fn main() { println!(\"{:?}\", Other::Go); }";
    assert_eq!(fingerprint(step, body), fingerprint(&format!("{step} {unused}"), body));
    assert_ne!(fingerprint(step, body), fingerprint(&step.replace("Go, Stay", "Stay, Go"), body));
}

/// Items, the body of `update`, the place of the error, and a part of its message.
#[rustfmt::skip]
const REFUSED: &[(&str, &str, &str, &str)] = &[
    ("fn f() -> bool { loop {} }", "p.bad = f();", "loop", "outside the subset"),
    ("fn f() -> bool { g() } fn g() -> bool { f() }", "p.bad = f();", "", "recursion"),
    ("mod m { fn f() -> bool { true } }", "p.bad = m::f();", "m::f", "private"),
    ("mod m { const low: u8 = 1; pub fn f() -> bool { matches!(3, low) } }", "p.bad = m::f();", "low", "may compare"),
    ("mod m { pub type Ids = Vec<u8>; } use m::Ids;", "Ids::new();", "new", "not a struct"),
    ("const M: u8 = 1;", "const L: u8 = M; const M: u8 = 2;", "M;", "before its declaration"),
    ("", "const low: u8 = 1; p.bad = matches!(3, low);", "low", "upper case"),
    ("enum Step { Go }", "let s = Step::Go;", "Step", "not a variant"),
    ("#[derive(Data)] enum S { X, Y } mod m { use super::Data; #[derive(Data)] pub enum S { Y, X } }", "p.bad = S::X < S::Y && m::S::X < m::S::Y;", "", "two different types"),
    ("#[derive(Data)] enum Ordering { Greater, Less }", "p.bad = Ordering::Less < Ordering::Greater;", "Ordering", "cannot distinguish"),
    ("#[derive(Data)] struct Reverse(u8);", "p.bad = Reverse(1) < Reverse(2);", "Reverse", "cannot distinguish"),
    ("impl W { fn cmp(&self, _: &W) -> std::cmp::Ordering { loop {} } }", "p.bad = p.w.cmp(&p.w).is_lt();", "cmp", "its own"),
    ("impl W { fn clone_from(&mut self, _: &W) {} }", "p.w.clone_from(&W { a: true });", "clone_from", "its own"),
    ("trait G { fn get(&self, _: Pid) -> Option<&bool> { None } } impl G for Mailbox<bool> {}", "p.o = mailbox.get(Pid::new(0)).copied();", "get", "may take it"),
    ("use std::cmp::Reverse;", "let r = Reverse(1); p.bad = r < r;", "Reverse", "outside the subset here"),
    ("", "let mut v = vec![(1, 2)]; v.sort_by(|a, b| a.0.cmp(&b.1));", "sort_by", "total order"),
    ("", "let mut v = vec![1u8]; v.sort_by(|a, b| (a + b).cmp(&(b + b)));", "sort_by", "total order"),
    ("", "let mut v = vec![1u8]; v.sort_by(|a, b| a.cmp(b).then_with(|| (a - 1).cmp(&(b - 1))));", "sort_by", "total order"),
    ("", "let mut v = vec![(1, 2)]; v.sort_unstable_by(|a, b| a.0.cmp(&b.0));", "sort_unstable_by", "unspecified"),
    ("", "p.bad = Map::from([(1, 2), (3, 2)]).values().sum::<u8>() > 2;", "sum", "only once"),
    ("", "let v: Vec<_> = mailbox.senders().map(|_| 1).collect();", "collect", "only once"),
    ("", "let mut it = mailbox.senders(); p.bad = it.next() == it.next();", "next", "does not advance"),
    ("", "p.bad = mailbox.senders().count() > 0;", "count", "no iterator"),
    ("", "let mut r = &true; for _ in mailbox.senders().copied().filter(|_| *r) { r = &false; }", "for", "changes a value"),
];

#[test]
#[ignore = "slow"]
fn a_guess_whose_meaning_could_differ_is_refused() {
    assert_none(REFUSED.iter().map(|(items, body, place, message)| {
        not_refused(&[("a.rs", &text(items, body))], place, message)
    }));
}

#[test]
fn an_unmarked_helper_in_another_file_is_checked() {
    let main = text("mod m;", "p.bad = m::f();");
    let other = "const low: u8 = 1; pub fn f() -> bool { matches!(3, low) }";
    assert_none([not_refused(&[("a.rs", &main), ("m.rs", other)], "low", "may compare")]);
    algorithm(&[("a.rs", &main), ("m.rs", "pub fn f() -> bool { true }")]);
}

#[test]
fn a_file_is_loaded_once_however_deep_its_unmarked_items_are() {
    let main = text("mod m;", "p.bad = m::f(&p.w);");
    let other = "use super::W; pub fn f(w: &W) -> bool { w.g() } impl W { fn g(&self) -> bool { ON } } const ON: bool = true;";
    let loads = AtomicUsize::new(0);
    let load = |path: &Path| match path.to_str() {
        Some("a.rs") => Ok(main.clone().into()),
        Some("m.rs") => {
            loads.fetch_add(1, Ordering::Relaxed);
            Ok(other.into())
        }
        _ => Err(ErrorKind::NotFound.into()),
    };

    let reading = heardof_reader::read(Path::new("a.rs"), &load, "").expect("the file exists");
    assert_eq!(reading.errors, []);
    assert_eq!(loads.into_inner(), 1);
}

#[test]
fn an_error_in_a_file_that_only_a_call_leads_to_is_reported() {
    let main = text("", "p.bad = super::m::f();");
    let other = "pub fn f() -> bool { true } #[cfg(feature = \"x\")] pub fn f() -> bool { false }";
    assert_none([not_refused(&[("a.rs", &main), ("m.rs", other)], "#", "only a build")]);
}

#[test]
fn a_macro_that_may_redirect_an_import_is_reported() {
    let main = text("use super::b::f;", "p.bad = f();");
    let files = [
        ("a.rs", main.as_str()),
        ("b.rs", "pub use super::c::f;"),
        ("c.rs", "pub use super::d::*; declare_f! {}"),
        ("d.rs", "pub fn f() -> bool { true }"),
    ];
    assert_none([not_refused(&files, "declare_f", "cannot read the items")]);
}

fn chain(len: usize, item: fn(usize) -> String) -> String {
    (0..len).map(item).collect()
}

#[test]
#[ignore = "slow"]
fn long_chains_of_unmarked_items_are_resolved() {
    let functions = chain(60, |k| format!("§fn f{k}() -> bool {{ f{}() }}", k + 1));
    let methods = chain(60, |k| format!("fn m{k}(&self) -> bool {{ self.m{}() }}", k + 1));
    let items = format!(
        "{functions} §fn f60() -> bool {{ true }} §impl W {{ {methods} fn m60(&self) -> bool {{ self.a }} }}"
    );

    let [marked, plain] = ["#[pure] ", ""]
        .map(|mark| fingerprint(&items.replace('§', mark), "p.bad = f0() && p.w.m0();"));
    assert_eq!(marked, plain);
}

#[test]
#[ignore = "slow"]
fn chains_of_aliases_and_local_constants_have_limits() {
    let aliases = chain(9, |k| format!("type Ids{k} = Ids{};", k + 1)) + "type Ids9 = Set<Pid>;";
    let constants = chain(40, |k| format!("const C{}: u8 = C{k} + C{k};", k + 1));
    assert_none([
        not_refused(&[("a.rs", &text(&aliases, "Ids0::new();"))], "new", "not a struct"),
        not_refused(
            &[("a.rs", &text("", &format!("const C0: u8 = 0; {constants}")))],
            "C",
            "too often",
        ),
    ]);
}

#[test]
fn reading_ends_on_a_stored_iterator_that_is_no_chain() {
    let with = |code| text("", &format!("let (a, b) = (vec![1], vec![2]); {code}"));
    let branches = [
        ("let it = if p.bad { a.iter() } else { b.iter() }; it.count();", "if"),
        ("let it = match p.o { None => a.iter(), _ => b.iter() }.rev(); it.count();", "match"),
    ];
    assert_none(
        branches.map(|(code, place)| not_refused(&[("a.rs", &with(code))], place, "iterator")),
    );

    let nested = "let it = a.iter(); if p.bad { let rest = it.skip(1); p.bad = rest.count() > 0; }";
    algorithm(&[("a.rs", &with(nested))]);
}
