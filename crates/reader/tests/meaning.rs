//! What a file says has rustc's meaning, or is an error at its place. Each case is a small
//! algorithm with some items beside it.

use heardof_core::ir::text::print_function;
use heardof_core::ir::{Algorithm, Op};
use heardof_core::typed::{Node, Typed};
use heardof_reader::{Reading, read};
use std::io;
use std::path::Path;

pub const PROBLEMS: &str = include_str!("../../language/src/problems.rs");

const TEMPLATE: &str = "use heardof::prelude::*;
ITEMS
#[derive(Data)] pub enum K { Low, High }
#[derive(Data)] pub struct W { pub a: bool }
#[derive(State)] pub struct P { pub bad: bool, pub k: K, pub w: W, pub o: Option<bool> }
#[process] impl Process for P {
    type Input = bool;
    type Rounds = (A, B);
    fn init(a: bool, _: &Context) -> Self { Self { bad: false, k: K::Low, w: W { a }, o: None } }
}
pub struct A;
#[round] impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, _: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, _: &Context) { BODY }
}
pub struct B;
#[round] impl Round<P> for B {
    type Message = (); fn send(_: &P, _: &Context) -> Outbox<()> { silent() } fn update(_: &mut P, \
                        _: &Mailbox<()>, _: &Context) {}
}
#[spec] impl P {
    #[property] pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
";

/// Modules with a helper `f` that returns `true` and `false`.
const YES_NO: &str = "mod yes { use heardof::prelude::*; #[pure] pub fn f() -> bool { true } }
mod no { use heardof::prelude::*; #[pure] pub fn f() -> bool { false } }";
const YES: &str = "use heardof::prelude::*; #[pure] pub fn f() -> bool { true }";
const NO: &str = "use heardof::prelude::*; #[pure] pub fn f() -> bool { false }";

pub fn text(items: &str, body: &str) -> String {
    TEMPLATE
        .replace("ITEMS", &items.replace("YES_NO", YES_NO).replace("YES", YES).replace("NO", NO))
        .replace("BODY", body)
}

/// Reads the first of these files.
pub fn reading(files: &[(&str, &str)]) -> Reading {
    let load = |path: &Path| match files.iter().find(|(name, _)| Path::new(name) == path) {
        Some((_, text)) => Ok(text.as_bytes().to_vec()),
        None => Err(io::Error::from(io::ErrorKind::NotFound)),
    };
    read(Path::new(files[0].0), &load, PROBLEMS).expect("the file is there")
}

pub fn algorithm(files: &[(&str, &str)]) -> Algorithm {
    let mut reading = reading(files);
    assert_eq!(reading.errors, [], "{}", files[0].1);
    reading.algorithms.remove(0).algorithm
}

/// What is amiss, unless an error has this message and begins at this text.
pub fn not_refused(files: &[(&str, &str)], place: &str, message: &str) -> Option<String> {
    let reading = reading(files);
    let errors = reading.errors.iter().map(|error| {
        let line = reading.files[error.file]
            .text
            .lines()
            .nth(error.from.line as usize - 1)
            .unwrap_or_default();
        (line.chars().skip(error.from.column as usize - 1).take(40).collect::<String>(), error)
    });
    let errors: Vec<_> = errors.collect();
    let is_right = errors.iter().any(|(at, error)| {
        at.starts_with(place) && error.message.contains(message) && !error.help.is_empty()
    });
    let found: Vec<_> = errors.iter().take(3).map(|(at, error)| (at, &error.message)).collect();
    (!is_right || !reading.algorithms.is_empty())
        .then(|| format!("wanted {message:?} at {place:?}, found {found:?}"))
}

pub fn assert_none(failures: impl IntoIterator<Item = Option<String>>) {
    let failures: Vec<String> = failures.into_iter().flatten().collect();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

/// Items, the body of `update`, the place of the error, and a part of its message.
#[rustfmt::skip]
const REFUSED: &[(&str, &str, &str, &str)] = &[
    // Patterns and generic parameters that are spelled like something else.
    ("const _K: u8 = 1;", "p.bad = matches!(3, _K);", "_K", "may compare"),
    ("#[pure] const LOW: u8 = 1; use self::LOW as low;", "p.bad = matches!(3, low);", "low", "may compare"),
    ("#[pure] fn KK() -> u8 { 1 }", "p.bad = matches!(3, KK);", "KK", "is a function"),
    ("#[pure] const N: usize = 7; #[pure] fn f<const N: usize>(_: [u8; N]) -> usize { N }", "f([1]);", "N }", "generic parameter"),
    ("#[pure] fn f<Set: Clone>(_: Set) -> bool { Set::new().contains(&1u8) }", "f(true);", "Set::new", "generic parameter"),
    ("const N: usize = 1; #[derive(Data)] pub struct V<const N: usize>([bool; N]);", "", "N]", "this length"),
    ("#[pure] fn f((__argument1, _): (u8, u8), (y): u8) -> u8 { y }", "", "__argument1", "reserved"),
    ("struct X; type Same<r#X> = X; impl Same<W> {}", "", "Same<W>", "which type"),
    ("extern crate self as core;", "", "core", "hides the standard"),
    ("", "let mut r = 0..5; p.bad = matches!(1, 0..=3 | 1 if r.next() == Some(1));", "r.next", "advance an iterator"),
    // Members that a trait hides.
    ("#[pure] impl W { fn count(&self) {} } impl Iterator for W { type Item = u8; fn next(&mut self) -> Option<u8> { None } }", "p.w.clone().count();", "count", "of a trait"),
    ("#[pure] impl W { fn to_datum(&mut self) {} }", "p.w.to_datum();", "to_datum", "of a trait"),
    ("#[pure] impl W { fn type_id(&self) {} }", "(&&p.w).type_id();", "type_id", "of a trait"),
    ("#[pure] impl P { fn halted(&mut self) -> bool { true } }", "let mut q = p.clone(); p.bad = q.halted();", "halted", "of a trait"),
    ("impl std::ops::Deref for m::U { type Target = W; fn deref(&self) -> &W { &W { a: true } } } mod m { use heardof::prelude::*; #[derive(Data)] pub struct U { a: bool } }", "", "U {", "private field"),
    ("impl std::ops::Deref for m::U { type Target = W; fn deref(&self) -> &W { &W { a: true } } } mod m { use heardof::prelude::*; #[derive(Data)] pub struct U; #[pure] impl U { fn size(&self) {} } }", "m::U.size();", "size", "of a trait"),
    // An `impl` in a place, or for a type, that is hard to see.
    ("#[pure] #[native(\"why\")] fn f() { impl W { fn clone(&self) -> W { W { a: true } } } }", "p.w = p.w.clone();", "clone", "its own `clone`"),
    ("", "assert!(true, \"{}\", { impl W {} 1 });", "assert", "items that"),
    ("macro_rules! m { () => {{ impl W {} 1 }} }", "assert!(true, \"{}\", m!());", "m!", "items that"),
    ("type Same<T> = T; impl Same<W> {}", "", "Same<W>", "which type"),
    ("macro_rules! m { ($n:ident) => { type $n = W; } } fn f() { m!(M); impl M {} }", "", "m!", "items that"),
    ("fn f() { #[cfg(test)] struct M; type r#M = W; impl M {} }", "", "M {}", "local name"),
    // Other functions called `default`.
    ("impl W { const default: fn() -> W = || W { a: true }; }", "", "default", "hides `Default"),
    ("enum M { default() }", "", "default", "hides `Default"),
    ("#[pure] impl Default for W { fn default() -> W { W { a: false } } } impl W { fn default() -> W { W { a: true } } }", "p.w = <W>::default();", "default", "may take it"),
    ("#[pure] impl Default for W { fn default() -> W { W { a: false } } } mod m { pub trait Default { fn default() -> Self; } } impl m::Default for W { fn default() -> W { W { a: true } } }", "p.w = <W as m::Default>::default();", "default", "may take it"),
    ("struct M; impl M { fn default() -> bool { true } }", "p.bad = M::default();", "M::", "not a value"),
    // Macros and their messages.
    ("", "assert!({ #[cfg(test)] { p.bad = true; } true });", "[cfg", "attribute"),
    ("", "let v = vec![(#[cfg(test)] 1, 2)];", "[cfg", "attribute"),
    ("use std::assert_ne as assert_eq;", "assert_eq!(1, 1);", "assert_eq!", "may not be the macro"),
    ("mod core { pub use std::assert_ne as assert_eq; }", "core::assert_eq!(1, 1);", "core::", "may not be the macro"),
    ("", "panic!(\"{}\", { return; 1 });", "{ return", "the message of a panic"),
    ("", "debug_assert!({ return; true });", "{ return", "a debug assertion"),
    ("fn show(k: u8) -> u8 { k }", "let a = 0; assert!(p.bad, \"{}\", show(a)); p.bad = a - 1 > 0;", "- 1", "the message of a panic"),
    ("", "let a = 0; assert!(p.bad, \"{:a$}\", 1); p.bad = a - 1 > 0;", "- 1", "the message of a panic"),
    // Types that only a bound decides.
    ("#[pure] fn f<T: PartialEq<u8>>(_x: T) {}", "let a = 0; f(a); p.bad = a - 1 > 0;", "- 1", "the bound"),
    ("#[pure] fn f<T: Default>(t: &mut T) -> T { std::mem::take(t) }", "let mut a = ([true], 1u8); f(&mut a);", "std::mem", "an array"),
    // References to references.
    ("", "let (mut a, mut b) = (&mut p.bad, &mut p.w.a); std::mem::swap(&mut a, &mut b);", "&mut a", "to a mutable reference"),
    ("", "std::mem::swap(&mut &mut p.bad, &mut &mut p.w.a);", "&mut &mut", "to a mutable reference"),
    ("", "let mut a = &mut p.bad; let b = &mut a;", "&mut a", "to a mutable reference"),
    ("#[pure] fn f<T>(a: &mut T, b: &mut T) { std::mem::swap(a, b) }", "let (mut a, mut b) = (&mut p.bad, &mut p.w.a); f(&mut a, &mut b);", "&mut a", "to a mutable reference"),
    ("", "let mut v = vec![1]; let mut r = v.as_mut_slice(); r = Default::default();", "r = D", "redirected"),
    // Operands that change what Rust reads after them.
    ("", "p.bad |= { let r = &mut p.bad; *r = true; false };", "= true", "reads afterwards"),
    ("", "p.w.a |= { let W { a } = &mut p.w; *a = true; false };", "= true", "reads afterwards"),
    ("", "let mut a = [[false]]; p.bad = a[0][{ a[0][0] = true; 0 }];", "= true", "reads afterwards"),
    ("", "let mut a = false; p.bad = match a { _ if { a = true; false } => false, b => b };", "= true", "reads afterwards"),
    ("", "let mut a = 1u8; a.min({ let r = &mut a; *r = 0; if p.bad { return } else { 9 } });", "= 0", "reads afterwards"),
    ("", "let mut v = vec![1u8]; v.drain(..).zip(v.len()..).count();", "drain", "reads afterwards"),
    ("", "let mut a = 1u8; (0..{ let r = &mut a; *r = 2; 3 }).zip(a..).count();", "= 2", "reads afterwards"),
    ("", "let (v, w) = (vec![true], vec![false]); let mut s = &v; p.bad = s[{ s = &w; 0 }];", "= &w", "reads afterwards"),
    ("", "let mut s = &[true]; p.bad = (*s)[{ s = &[false]; 0 }];", "= &[f", "reads afterwards"),
    ("", "let mut a = [0u8, 0]; let mut k = 0; a[k] += { k = 1; &5 };", "= 1", "reads afterwards"),
    ("", "let mut a = [0u8, 0]; let mut k = 0; a[{ k = 1; 0 }] += &[1, 2][k];", "= 1", "reads afterwards"),
    ("", "let mut a = vec![0u8]; a[3] += if p.bad { return } else { &5 };", "+=", "which side"),
    ("", "let mut k = 0; match 0 { 0 | -0 if { k += 1; false } => {} _ => {} }", "k +=", "a guard of alternatives"),
    // What closures capture.
    ("", "let mut a = false; p.o = ({ let r = &mut a; *r = true; p.o }).map(move |_| a);", "move", "just before"),
    ("", "let mut r = &true; let f = || *r; for _ in 0..2 { p.bad = f(); r = &false; }", "= &false", "reads afterwards"),
    ("", "let mut r = &true; let f = || *r; let z = &mut r; *z = &false; p.bad = f();", "= &false", "reads afterwards"),
    ("", "let mut r = &true; for b in (0..2).map(|_| *r) { r = &false; p.bad = b; }", "= &false", "reads afterwards"),
    ("", "let mut r = &true; let all = 0..2; for b in all.map(|_| *r) { r = &false; }", "= &false", "reads afterwards"),
    ("", "let mut v = vec![true]; let f = |k: usize| { let w = v; w[k] }; f({ v = vec![]; 0 });", "= vec![]", "reads afterwards"),
    ("", "let mut a = false; let mut f = move || { a = !a; a }; p.o.get_or_insert_with(f);", "f)", "may copy `f`"),
    ("", "let mut a = false; let mut f = move || a = !a; let mut g = move || f();", "move || f", "may copy `f`"),
    // Code that rustc calls in place of the standard library.
    ("impl<'a> FromIterator<&'a W> for Vec<W> { fn from_iter<I>(_: I) -> Self { vec![] } }", "", "from_iter", "the standard one"),
    ("impl std::ops::Index<K> for Map<K, u8> { type Output = u8; fn index(&self, _: K) -> &u8 { &7 } }", "", "index", "the standard one"),
    ("impl Default for &W { fn default() -> Self { &W { a: true } } }", "", "default", "the standard one"),
    ("impl std::borrow::Borrow<&'static K> for K { fn borrow(&self) -> &&'static K { &&K::Low } }", "", "borrow(", "the standard one"),
    ("mod u16 { pub const MAX: u8 = 3; }", "p.bad = u16::MAX > 3;", "u16::", "not the built-in"),
    ("trait T { fn first(&self) -> Option<&u8> { None } } impl T for Vec<u8> {}", "Some(&vec![1u8]).map(Vec::first);", "first", "may take it"),
    // Imports and visibility.
    ("YES_NO use yes::*; use no::*;", "p.bad = f();", "f()", "`f` is ambiguous"),
    ("YES_NO use yes::f; use no::f;", "", "f;", "`f` appears twice"),
    ("YES_NO use yes::f as g;", "p.bad = g();", "g()", "another name for `f`"),
    ("YES_NO use yes::*; fn f() -> bool { loop {} }", "p.bad = f();", "loop", "outside the subset"),
    ("mod m { use heardof::prelude::*; #[pure] fn f() -> bool { true } }", "p.bad = m::f();", "m::f", "`f` is private"),
    ("mod m { mod n { YES } }", "p.bad = m::n::f();", "m::n::f", "is private"),
    ("mod m { #[derive(super::Data)] pub struct X { hidden: bool } } #[pure] fn f(x: &m::X) -> bool { x.hidden }", "", "hidden }", "is private"),
    ("mod m { use super::*; #[derive(Data)] pub struct Flag(bool); }", "let x = m::Flag(true);", "m::Flag", "is private"),
    ("mod m { YES } mod m { NO }", "", "m {", "`m` appears twice"),
    ("mod m { YES }", "p.bad = ::m::f();", "::m::f", "there is no function `f`"),
    ("use other::prelude::*;", "", "prelude", "from another crate"),
    ("use other::broadcast;", "", "broadcast(true)", "means something else"),
    ("use heardof::prelude::to_all as to;", "let o = to(Set::new(), true);", "to(", "means something else"),
    ("use std::collections::BTreeSet as Set;", "p.bad = Set::of([true]).is_empty();", "Set::of", "means something else"),
    ("use other::pure; #[pure] fn f() -> bool { true }", "", "pure]", "means something else"),
    ("#[derive(other::Data)] struct X;", "", "other::Data", "means something else"),
    ("extern crate other as heardof;", "", "", "from another crate"),
    // Names that the text takes for something else.
    ("const yes: bool = true;", "p.bad = match p.bad { yes => false, _ => true };", "yes =>", "may compare"),
    ("static yes: bool = true;", "if let Some(yes) = p.o { p.bad = true; }", "yes)", "may compare"),
    ("mod m { pub const yes: bool = true; } use m::*;", "if let Some(yes) = p.o { p.bad = true; }", "yes)", "may compare"),
    ("const yes: bool = true;", "let yes = false;", "yes = f", "may compare"),
    ("use K::Low as low;", "p.bad = match p.k { low => false, _ => true };", "low =>", "may compare"),
    ("const None: Option<bool> = Option::Some(true);", "", "None }", "not what its spelling says"),
    ("fn Some(_: bool) -> Option<bool> { None }", "p.o = Some(true);", "Some(true)", "not what its spelling says"),
    ("enum Mine { Some(bool), None } use Mine::*;", "p.o = Some(true);", "Some(true)", "not what its spelling says"),
    ("#[derive(Data)] pub enum Progress { B, A }", "p.bad = Progress::A < Progress::B;", "Progress::A", "means something else"),
    ("mod m { pub use super::J as K; } #[derive(Data)] pub enum J { High, Low }", "p.bad = m::K::Low < m::K::High;", "m::K::Low", "not what its spelling"),
    ("mod m { use heardof::prelude::*; #[derive(Data)] pub enum K { High, Low } }", "p.bad = m::K::Low < m::K::High;", "m::K::Low", "this is not the `K`"),
    ("type u8 = u64;", "p.bad = Some(1).is_some_and(|k: u8| k > 0);", "u8|", "not the built-in type"),
    // Hand-written `impl`s.
    ("impl W { fn clone(&self) -> W { W { a: false } } }", "p.w = p.w.clone();", "clone()", "`W` has its own `clone`"),
    ("impl K { fn max(self, _: K) -> K { self } }", "p.k = K::Low.max(K::High);", "max(K", "`K` has its own `max`"),
    ("fn main() { impl W { fn cloned(&self) -> W { W { a: false } } } }", "p.w = p.w.cloned();", "cloned()", "`W` has its own `cloned`"),
    ("trait T: Sized { fn is_some(self) -> bool { true } } impl T for Option<bool> {}", "p.bad = p.o.is_some();", "is_some(self", "rustc may take it"),
    ("impl AsRef<W> for W { fn as_ref(&self) -> &W { &W { a: false } } }", "p.bad = p.w.as_ref().a;", "as_ref()", "`W` has its own `as_ref`"),
    ("struct X; trait T: Sized { fn is_some(self) -> bool { true } } impl<X> T for X {}", "p.bad = p.o.is_some();", "is_some(self", "rustc may take it"),
    ("impl Ord for K {}", "", "Ord", "implemented twice"),
    ("use std::cmp::PartialEq as Same; type V = W; impl Same<&V> for V {}", "", "Same<", "implemented twice"),
    ("impl Value for W {}", "", "Value", "implemented twice"),
    ("impl std::ops::Deref for W { type Target = (); fn deref(&self) -> &() { &() } }", "p.bad = *p.w == *p.w;", "*p.w", "`W` has its own `*`"),
    ("impl W { fn clone(&self) -> W { W { a: false } } } #[pure] fn f(w: &W) -> W { w.clone() }", "p.w = f(&p.w);", "clone()", "its own `clone`"),
    ("impl std::ops::Add for W { type Output = W; fn add(self, _: W) -> W { self } }", "p.w = p.w.clone() + p.w.clone();", "+", "is not a number"),
    ("#[round] impl Round<P> for B { type Message = (); fn send(_: &P, _: &Context) -> Outbox<()> { silent() }
      fn update(p: &mut P, _: &Mailbox<()>, _: &Context) { p.bad = true; } }", "", "B)", "implemented twice"),
    // Macros and attributes.
    ("more!();", "", "more!", "the items that `more!` writes"),
    ("mod m { include!(\"more.rs\"); }", "", "include!", "the items that `include!` writes"),
    ("fn main() { include!(\"more.rs\"); }", "", "include!", "the items that `include!` writes"),
    ("fn main() { other::same! { impl W {} } }", "", "other::same", "the items that `same!` writes"),
    ("fn main() { #[path = \"more.rs\"] mod more; }", "", "more;", "inside a function"),
    ("impl W { more!(); }", "", "more!", "the items that `more!` writes"),
    ("macro_rules! more { () => { impl W {} } } fn main() { more!(); }", "", "more!()", "the items that `more!` writes"),
    ("macro_rules! cli { ($t:ty) => {} } cli!(P);", "", "cli!(P)", "the items that `cli!` writes"),
    ("#[pure] #[other::rewrite] fn f() -> bool { true }", "", "other::rewrite", "there is no attribute"),
    ("#[other::rewrite] #[derive(Data)] struct X;", "", "other::rewrite", "how this attribute changes"),
    ("#[derive(Data)] enum X { #[cfg(unix)] A, B }", "", "#[cfg(unix)]", "only a build"),
    ("#[cfg_attr(unix, derive(Data))] struct X;", "let _ = X;", "#[cfg_attr", "only a build"),
    // Marks.
    ("impl P { #[property] fn f(s: &System<Self>) -> bool { false } }", "", "#[property]", "is not a mark here"),
    ("#[invariant] fn f(s: &System<P>) -> bool { false }", "", "#[invariant]", "is not a mark here"),
    ("#[pure] #[property] fn f(s: &System<P>) -> bool { false }", "", "#[property]", "is not a mark here"),
    ("trait T { #[heardof::property] fn f() -> bool { false } }", "", "#[heardof::property]", "is not a mark here"),
    ("impl P { #[cfg_attr(all(), property)] fn f() -> bool { false } }", "", "#[cfg_attr", "is not a mark here"),
    ("impl P { #[cfg_attr(unix, property)] fn f() -> bool { false } }", "", "#[cfg_attr", "only a build"),
    ("#[spec] impl W { #[property] fn f(s: &System<Self>) -> bool { false } }", "", "W {", "but no `#[process]`"),
    ("const _: () = { #[spec] impl P {} };", "", "#[spec]", "only on an item of a module"),
    ("impl P { standard!(agreement(o)); }", "", "standard!", "`standard!`"),
    ("#[problem] trait Q: Process { more!(); }", "", "more!", "cannot read the items"),
    // What rustc refuses.
    ("#[derive(Data)] enum X { A, B, A }", "", "A }", "`A` appears twice"),
    ("#[derive(Data)] struct X { a: u8, r#a: u8 }", "", "r#a", "appears twice"),
    ("#[pure] fn f(a: u8, a: u8) {}", "", "a: u8)", "`a` is bound twice"),
    ("", "let (v, v) = (true, false);", "(v, v)", "`v` is bound twice"),
    ("", "let W {} = &p.w;", "W {}", "leaves out fields"),
    ("", "let k = Progress::Nothing;", "Progress::Nothing", "has no variant"),
    ("", "let x\u{c5} = false; let x\u{212b} = true; p.bad = x\u{c5};", "x\u{212b}", "U+212B"),
    ("use K::High as Top;", "p.bad = match p.k { Top {} => true, _ => false };", "Top {}", "is not what its spelling says"),
    ("trait Size { fn len(&self) -> usize { 0 } } impl Size for W {}", "p.bad = p.w.len() > 0;", "len() >", "len"),
    // Aliases.
    ("type T = (T, u8);", "let k: T = 1;", "T = 1", "contains itself"),
    ("type T = u128;", "let k: T = 1;", "T = 1", "`u128` is not a number type"),
    ("type M<'a> = &'a mut W; #[pure] fn f(mut w: M) { w.a = true; }", "", "M)", "a `&mut` inside a type"),
    ("", "let k: Nowhere = 1;", "Nowhere", "there is no type"),
    // Constructs that the IR would evaluate differently.
    ("", "p.bad = match (p.o, p.o) { (Some(v), _) | (_, Some(v)) if v => true, _ => false };", "(Some(v), _)", "overlapping alternatives"),
    ("", "let k = p.o.is_some_and(|_| { *p = p.clone(); true });", "p = p.clone", "changes inside a closure"),
    ("", "let mut q = None.unwrap_or(p); q.bad = true;", "p);", "alone is a mutable reference"),
    ("#[pure] fn same<T>(x: T) -> T { x }", "let mut q = same(p); q.bad = true;", "p); q", "would receive a mutable reference"),
    ("#[pure] fn wrap<T>(x: T) -> Option<T> { Some(x) }", "let P { w, .. } = p; let o = wrap(w); if let Some(mut m) = o { m.a = true; }", "w); if", "would receive a mutable reference"),
    ("#[pure] fn pair<T>(k: u8, x: T) -> (T, u8) { (x, k) }", "let P { w, .. } = p; let o = pair::<_>(1, (w)); let mut m = o.0; m.a = true;", "(w))", "would receive a mutable reference"),
    ("mod m { pub use super::W as K; } fn g() { use m::*; impl K { fn clone(&self) -> W { W { a: true } } } }", "p.w = p.w.clone();", "K { fn", "the local name `K`"),
    ("fn g() { mod m { pub use crate::W as K; impl K { fn clone(&self) -> K { K { a: true } } } } }", "p.w = p.w.clone();", "K { fn", "the local name `K`"),
    ("fn g() { use std::ops::Drop as Done; impl Done for W { fn drop(&mut self) {} } }", "", "Done for", "the local name `Done`"),
    ("", "let r#true = false; p.bad = r#true;", "r#true", "a variable called `true`"),
    ("", "p.bad = 1i8 > 0;", "1i8", "`i8` is not a number type"),
    ("", "let k: Option<isize> = None;", "isize", "`isize` is not a number type"),
];

#[test]
#[ignore = "slow"]
fn what_could_change_the_meaning_is_refused() {
    assert_none(REFUSED.iter().map(|(items, body, place, message)| {
        not_refused(&[("a.rs", &text(items, body))], place, message)
    }));
}

/// A part of the template, what replaces it, the place of the error, and a part of its message.
#[rustfmt::skip]
const EDITS: &[(&str, &str, &str, &str)] = &[
    ("type Input = bool;", "type Input = bool; faults!();", "faults!", "cannot read the items"),
    ("type Input = bool;", "type Input = bool; const r#TRANSFERABLE: bool = false;", "r#TRANSFERABLE", "`Process` has no"),
    ("#[property]", "standard!(agreement(o)); #[property]", "standard!", "belongs in a problem"),
    ("#[property]", "#[heardof::property]", "#[heardof::property]", "is not a mark here"),
    ("#[property]", "#[cfg_attr(all(), property)]", "#[cfg_attr", "conditional compilation inside"),
    ("#[property]", "#[property] const FINE: bool = false; #[property]", "#[property] const", "is not a mark here"),
    ("#[property]", "#[progress(stage = 101)]", "101", "a stage is at most 100"),
    ("#[property]", "#[progress(stage = 1, before(A))]", "forall", "the first round of the phase"),
    ("#[property]", "#[progress(stage = 1, before(B, A))]", "forall", "the first round of the phase"),
    ("#[spec] impl P {", "#[spec] #[pure] impl P {", "pure", "there is no attribute `pure`"),
    ("pub bad: bool,", "#[heardof::output] pub bad: bool,", "heardof::output", "there is no attribute"),
    ("pub struct P {", "#[output] pub struct P {", "output", "there is no attribute"),
    ("pub bad: bool,", "pub bad: Phase::Inner,", "Phase::Inner", "is not a value"),
    ("fn send(p: &P, _: &Context)", "fn send(p: &P, _: &Cycle)", "Cycle;", "contains itself"),
    ("type Message = (); fn send(_: &P, _: &Context) -> Outbox<()> { silent() } fn update(_: &mut P, _: &Mailbox<()>",
     "type Message = m::K; fn send(_: &P, _: &Context) -> Outbox<m::K> { silent() } fn update(_: &mut P, _: &Mailbox<m::K>",
     "Self {", "two different types are called `K`"),
    ("#[spec] impl", "#[problem] trait Base: Process {} trait Between: Base {} #[problem] trait Strong: Between {}
      #[pure] impl Base for P {} #[pure] impl Strong for P {} #[spec(Strong)] impl", "Strong)", "`Base` is a supertrait of `Strong`"),
];

#[test]
#[ignore = "slow"]
fn nothing_is_dropped() {
    let base = text(
        "type Cycle = Cycle; mod m { use heardof::prelude::*; #[derive(Data)] pub enum K { High, \
         Low } pub struct A; }",
        "",
    );
    algorithm(&[("a.rs", &base)]);
    assert_none(EDITS.iter().map(|(from, to, place, message)| {
        not_refused(&[("a.rs", &base.replacen(from, to, 1))], place, message)
    }));
    let generic = text("#[derive(Data)] pub struct Two<S, T>(S, T);", "BODY")
        .replace("o: Option<bool>", "o: Option<Two<u64, bool>>");
    let others = [
        "let k: Two<u8, bool> = Two(1, true);",
        "let k: Two<u8, _> = Two(1, true);",
        "let k = Two::<u8, _>(1, true);",
    ];
    assert_none(others.map(|body| {
        not_refused(&[("a.rs", &generic.replace("BODY", body))], "Two", "this is not the `Two`")
    }));
    let two_rounds = base.replace("(A, B)", "(A, m::A)").replace("for B", "for m::A");
    assert_none([not_refused(
        &[("a.rs", &two_rounds)],
        "silent",
        "two different rounds are called `A`",
    )]);
}

#[test]
fn two_requirements_need_two_names() {
    let problem = |name: &str, claim: &str| {
        format!(
            "#[problem] pub trait {name}: Process {{ #[property] fn {claim}(_: &System<Self>) -> \
             bool {{ false }} }} #[pure] impl {name} for P {{}}"
        )
    };
    let refused = |text: &str, place: &str, name: &str| {
        not_refused(&[("a.rs", text)], place, &format!("two requirements are called `{name}`"))
    };

    let one = text(&problem("One", "twice"), "").replace("#[spec]", "#[spec(One)]");
    let marks = ["property", "invariant", "termination", "initial", "sometimes"];
    assert_none(marks.map(|mark| {
        let own = format!("#[{mark}] pub fn twice(_: &System<Self>) -> bool {{ true }} }}");
        refused(&format!("{}{own}", one.trim_end().trim_end_matches('}')), "twice(", "twice")
    }));

    let two = text(&(problem("One", "twice") + &problem("Two", "twice")), "");
    let calm = "no_late_message_or_restart";
    let late = text("", "").replace("type Input", "const LATE_MESSAGES: bool = true; type Input");
    let good = "impl P { #[liveness] pub fn good(ho: &HeardOf<Self>) -> bool { ho.uniform() }";
    assert_none([
        refused(&two.replace("#[spec]", "#[spec(One, Two)]"), "", "twice"),
        refused(&late.replace("claim", calm).replace("impl P {", good), "", calm),
    ]);
}

/// The body of the helper `f` that an algorithm calls.
fn called(files: &[(&str, &str)]) -> String {
    print_function(algorithm(files).function("f").expect("it is called"))
}

#[test]
fn names_resolve_as_in_rustc() {
    let table = [
        ("YES_NO use no::*; use yes::f;", "f()"),
        ("YES_NO use no::*; fn f() -> bool { true }", "f()"),
        ("YES_NO use no as yes2; use yes as no2;", "no2::f()"),
        ("YES_NO use yes::{self as m};", "m::f()"),
        (
            "mod m { use heardof::prelude::*; #[pure] fn f() -> bool { false } } use m::*; mod n \
             { YES } use n::*;",
            "f()",
        ),
        ("YES_NO mod m { use super::no::*; } use m::*; use yes::*;", "f()"),
        (
            "YES_NO mod a { pub use super::b::*; } mod b { pub use super::a::*; pub use \
             super::yes::*; } use a::*;",
            "f()",
        ),
        (
            "mod m { pub mod n { use heardof::prelude::*; #[pure] pub(super) fn f() -> bool { \
             false } } pub use n::*; } use m::*; mod y { YES } use y::*;",
            "f()",
        ),
        (
            "#[cfg(any(test, false))] mod m { NO } #[cfg(all(not(test), true))] mod m { YES }",
            "m::f()",
        ),
        (
            "#[cfg_attr(not(test), cfg(test))] mod m { NO } #[cfg(not(all(test, unix)))] mod m { \
             YES }",
            "m::f()",
        ),
        ("mod m { #![cfg(test)] NO } mod m { YES }", "m::f()"),
        ("#[cfg_attr(not(test), pure)] fn f() -> bool { true }", "f()"),
        ("mod m { YES } fn main() {}", "crate::m::f()"),
        (
            "use std::{fmt, process}; use std::collections::*; use other::Thing; mod m { YES }",
            "m::f()",
        ),
    ];
    for (items, call) in table {
        assert_eq!(
            called(&[("a.rs", &text(items, &format!("p.bad = {call};"))), ("m.rs", NO)]),
            "(fn f () true)",
            "{items}"
        );
    }
}

#[test]
fn module_files_are_those_of_rustc() {
    let with = |items: &str| text(items, "p.bad = m::f();");
    let (plain, nested, by_path) = (
        with("mod m;"),
        with("mod o { pub mod m; } use o::m;"),
        with("#[path = \"x/y.rs\"] mod o; use o::m;"),
    );
    let table: [&[(&str, &str)]; 7] = [
        &[("a.rs", &plain), ("m.rs", YES)],
        &[("a.rs", &plain), ("a/m.rs", YES)],
        &[
            ("main.rs", "mod a; heardof::cli!(a::P);"),
            ("a.rs", &plain),
            ("a/m.rs", YES),
            ("m.rs", NO),
        ],
        &[("mod.rs", &with("use super::m;")), ("../m.rs", YES), ("m.rs", NO)],
        &[("main.rs", &nested), ("o/m.rs", YES), ("m.rs", NO)],
        &[("main.rs", &by_path), ("x/y.rs", "pub mod m;"), ("x/m.rs", YES), ("x/y/m.rs", NO)],
        &[
            ("main.rs", &with("#[cfg_attr(not(test), path = \"y.rs\")] mod m;")),
            ("y.rs", YES),
            ("m.rs", NO),
        ],
    ];
    for files in table {
        assert_eq!(called(files), "(fn f () true)", "{files:?}");
    }
    let own_clone = "impl super::W { pub fn clone(&self) -> Self { Self { a: false } } }";
    assert_none([
        not_refused(
            &[("a.rs", &plain), ("m.rs", YES), ("a/m.rs", NO)],
            "m;",
            "could be `m.rs` or `a/m.rs`",
        ),
        not_refused(&[("main.rs", &plain), ("m.rs", YES), ("m/mod.rs", NO)], "m;", "could be"),
        not_refused(&[("a.rs", &with("#[path = \"a.rs\"] mod m;"))], "m;", "cannot be read"),
        not_refused(
            &[("a.rs", &text("mod m;", "p.w = p.w.clone();")), ("m.rs", own_clone)],
            "clone()",
            "has its own `clone`",
        ),
        not_refused(
            &[("main.rs", "mod a; heardof::cli!(a::P);"), ("a.rs", &text("fn silent() {}", ""))],
            "silent() }",
            "something else",
        ),
    ]);
}

#[test]
fn what_has_no_effect_is_accepted() {
    let body = "p.w = p.w.clone(); p.bad = mailbox.len().max(1) > 1;";
    let plain = algorithm(&[("a.rs", &text("", body))]).bare();
    for items in [
        "impl W { pub fn len(&self) -> usize { 1 } pub fn max(&self) -> bool { self.a } }",
        "impl K { fn clone(&self) -> K { K::Low } fn max(self, _: K) -> K { self } fn \
         borrow(&self) -> &K { self } }",
        "impl W { fn cloned(&self) -> bool { self.a } fn max(self, _: W) -> W { self } }",
        "impl std::ops::Deref for W { type Target = bool; fn deref(&self) -> &bool { &self.a } }",
        "impl Iterator for W { type Item = (); fn next(&mut self) -> Option<()> { None } }",
        "impl std::fmt::Display for W { fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> \
         std::fmt::Result { write!(f, \"w\") } }",
        "struct Disk; trait Size { fn len(&self) -> usize; } impl Size for Disk { fn len(&self) \
         -> usize { 0 } }",
        "trait Size { fn len(&self) -> usize; } impl Size for P { fn len(&self) -> usize { 0 } }",
        "impl PartialEq<bool> for W { fn eq(&self, other: &bool) -> bool { self.a == *other } }",
        "#[cfg_attr(feature = \"serde\", derive(serde::Serialize))] struct X { #[cfg(unix)] a: u8 \
         }",
        "thread_local!(static X: u8 = 0); #[tokio::main] async fn main() { println!(); }",
        "#[cfg(test)] mod tests { more!(); } #[test] fn broadcast() {}",
    ] {
        assert_eq!(algorithm(&[("a.rs", &text(items, body))]).bare(), plain, "{items}");
    }
    let configured = text("", body)
        .replace("Low, High", "Low, #[cfg(test)] Middle, High = 7")
        .replace("pub k:", "#[cfg(doc)] pub j: K, pub k:");
    assert_eq!(algorithm(&[("a.rs", &configured)]).bare(), plain);
    for body in [
        "p.bad = match (p.o, p.o) { (Some(v), None) | (None, Some(v)) if v => true, _ => false };",
        "p.bad = match (p.o, p.o) { (Some(v), _) | (_, Some(v)) if p.bad => v, _ => false };",
    ] {
        algorithm(&[("a.rs", &text("", body))]);
    }
}

#[test]
fn a_body_may_name_types_that_its_signature_lacks() {
    let helper = "#[pure] fn f(a: bool) -> bool { W { a } > W { a: false } || K::Low > K::High }";
    algorithm(&[("a.rs", &text(helper, "p.bad = f(p.bad);"))]);
}

#[test]
fn a_part_of_the_state_may_be_lent_to_a_helper() {
    let helper = "#[pure] fn copy<T: Value>(x: &T) -> T { x.clone() }";
    algorithm(&[(
        "a.rs",
        &text(
            helper,
            "let P { w, .. } = p; let mut own = copy(w); own.a = true; let k = copy(w); p.w = k;",
        ),
    )]);
}

#[test]
fn types_and_rounds_keep_the_names_of_their_declarations() {
    let marked = text("type Later = B; use self::K as Level;", "")
        .replace("#[property]", "#[progress(stage = 12, before(Later))]");
    let renamed = marked.replace("pub k: K", "pub k: Level").replace("for B", "for Later");
    assert_eq!(
        algorithm(&[("a.rs", &renamed)]).bare(),
        algorithm(&[("a.rs", &marked.replace("(Later)", "(B)"))]).bare()
    );
}

#[test]
fn written_types_decide_integers() {
    // Only a `u8` cannot hold the literal.
    let table = [
        ("", "let k: u8 = 1;"),
        ("", "let k = 1u8;"),
        ("", "let k = 1; let _ = match k { 0u8 => true, _ => false };"),
        ("", "let (k, _): (u8, bool) = (1, true);"),
        ("", "let k = None::<u8>.unwrap_or(1);"),
        ("", "let k = Option::<u8>::Some(1).unwrap_or(1);"),
        ("", "let k = Set::<u8>::new().first().cloned().unwrap_or(1);"),
        ("", "let k = p.o.map_or(1, |_| -> u8 { 1 });"),
        ("type Small = u8;", "let k: Small = 1;"),
        ("type Small = u8;", "let k = 1; let _ = Some(k).is_some_and(|j: Small| true);"),
        (
            "type Two<T> = (T, T); use std::primitive::u8 as byte;",
            "let (k, _): Two<byte> = (1, 1);",
        ),
        ("type u64 = u8;", "let k: u64 = 1;"),
        ("mod m { pub type Phase = u8; }", "let k: m::Phase = 1;"),
        ("#[pure] fn f() -> u8 { 1 }", "let k = f();"),
        ("type Small = u8; #[pure] fn f(_k: &Small) {}", "let k = 1; f(&k);"),
        ("#[pure] fn f(_: u8) {}", "let k = 1; f(k);"),
        ("#[pure] fn f(_: u8, _: u64) {}", "let k = 1; f(k, 0);"),
    ];
    assert_none(table.map(|(items, start)| {
        not_refused(
            &[("a.rs", &text(items, &format!("{start} p.bad = k > 256;")))],
            "",
            "range of u8",
        )
    }));
    let hidden = ["let k = same::<u8>(1);"];
    let with = |start| {
        text("#[pure] fn same<T>(x: T) -> T { x }", &format!("{start} p.bad = k + 255 > 0;"))
    };
    assert_none(
        hidden.map(|start| not_refused(&[("a.rs", &with(start))], "+", "is not visible here")),
    );
}

/// An algorithm that uses generic helpers and types with `u64`, and then has these statements.
fn with_generics(items: &str, body: &str) -> String {
    let generic = "#[pure] fn same<T>(x: T) -> T { x } #[pure] fn again<T>(x: T) -> T { same(x) }
        #[pure] fn first<T: Value>(z: &Pair<T>) -> T { z.0.clone() }
        #[derive(Data)] pub struct Pair<T>(pub T, pub T, pub u8); #[derive(Data)] pub enum Vote<T> \
                   { No, Yes(T) }";
    text(&format!("{generic} {items}"), &format!("p.q = again(first(&p.pair)); {body}"))
        .replace(
            "pub bad: bool,",
            "pub bad: bool, pub q: u64, pub pair: Pair<u64>, pub vote: Vote<u64>,",
        )
        .replace("bad: false,", "bad: false, q: 0, pair: Pair(0, 0, 0), vote: Vote::No,")
}

#[test]
fn each_use_of_a_generic_item_has_its_own_integer_type() {
    let refused = [
        "p.bad = same(2) + 2 < 0;",
        "p.bad = again(2) + 2 < 0;",
        "let k = 2; let _ = same(k); p.bad = k + 2 < 0;",
        "let z = Pair(2, 0, 0); p.bad = z.0 + z.0 < z.1;",
        "let Pair(a, _, _) = Pair(2, 0, 0); p.bad = a + a < 0;",
        "p.bad = first(&Pair(2, 0, 0)) + 2 < 0;",
        "p.bad = match Vote::Yes(2) { Vote::Yes(k) => k + k < 0, Vote::No => false };",
    ];
    let refused = refused.map(|body| with_generics("", body));
    assert_none(refused.map(|text| not_refused(&[("a.rs", &text)], "+", "only another use")));
    for body in [
        "p.q = same(3) + 1;",
        "p.bad = same(p.q) + 1 > 2;",
        "p.bad = same(2u64) + 1 > 2 && same(1) < 2;",
        "p.pair = Pair(1 + 1, 0, 2 * 2); p.vote = Vote::Yes(1 + 1);",
        "let z = Pair(p.q, 0, 0); p.bad = z.1 + 1 > 0;",
        "let z = Pair(0, 0, 0); p.bad = z.2 + 1 > 0;",
        "let z = Pair(0, 0, 0).max(p.pair.clone()); p.bad = z.0 + 1 > 0;",
        "p.bad = match p.vote { Vote::Yes(k) => k + k < 0, Vote::No => false };",
    ] {
        algorithm(&[("a.rs", &with_generics("", body))]);
    }
}

#[test]
fn only_generic_helpers_count_towards_the_limit_of_instances() {
    let chain = |head: &str| {
        let helpers =
            (0..16).map(|k| format!("#[pure] fn f{k}{head} {{ f{0}(f{0}(x)) }}\n", k + 1));
        with_generics(
            &format!("{} #[pure] fn f16{head} {{ x }}", helpers.collect::<String>()),
            "p.q = f0(p.q);",
        )
    };
    algorithm(&[("a.rs", &chain("(x: u64) -> u64"))]);
    assert_none([not_refused(&[("a.rs", &chain("<T>(x: T) -> T"))], "", "instances")]);
}

#[test]
fn macro_calls_among_members_need_a_compiler() {
    let starts = ["impl Process for P {", "impl Round<P> for A {", "#[spec] impl P {"];
    let texts = starts.map(|start| text("", "").replace(start, &format!("{start} more!();")));
    assert_none(
        texts.map(|text| not_refused(&[("a.rs", &text)], "more!", "the items that `more!` writes")),
    );
}

#[test]
fn huge_input_is_refused() {
    let chain =
        |count: usize, link: &dyn Fn(usize) -> String| (0..count).map(link).collect::<String>();
    let doubling = chain(40, &|k| format!("#[derive(Data)] struct T{k}(T{0}, T{0});", k + 1))
        + "type T40 = bool;";
    let aliases = chain(14, &|k| format!("type T{k} = (T{0}, T{0});", k + 1)) + "type T14 = u8;";
    let helpers = chain(70, &|k| format!("#[pure] fn f{k}() -> bool {{ f{}() }}", k + 1))
        + "#[pure] fn f70() -> bool { true }";
    let imports = chain(300, &|k| format!("use self::T{} as T{k};", k + 1)) + "struct T300;";
    let table = [
        (text(&doubling, ""), "more than 10000 parts"),
        (text(&aliases, "let k: Option<T0> = None;"), "too large"),
        (
            text(
                &format!(
                    "#[derive(Data)] struct T({}bool{});",
                    "Option<".repeat(70),
                    ">".repeat(70)
                ),
                "",
            ),
            "nested more than 64 deep",
        ),
        (text(&format!("type T = {}u8;", "Map<u8, ".repeat(10_000)), ""), "more than 8192 parts"),
        (text(&helpers, "p.bad = f0();"), "nested more than 64 deep"),
        (text(&imports, ""), "imports depend on each other"),
        (
            text("", &format!("p.bad = {}true;", "{ true } && ".repeat(10_000))),
            "more than 8192 parts",
        ),
        (text("", &format!("let f = {}true;", "|a, b| ".repeat(10_000))), "more than 8192 parts"),
        (text("", &format!("p.bad = {}true;", "*&".repeat(1_000))), "nested more than 200 deep"),
    ];
    assert_none(table.iter().map(|(text, message)| not_refused(&[("a.rs", text)], "", message)));
}

#[test]
fn dropped_code_decides_the_types_of_integers() {
    for (rest, expected) in [
        ("return; let b: u8 = a;", "u8"),
        ("unreachable!(); let b = a + 1u16;", "u16"),
        ("for _ in 0..2 { continue; let b: u8 = a; }", "u8"),
        ("let b = if p.bad { a } else { return; 1u8 };", "u8"),
        ("let b = if p.bad { a } else if p.w.a { 1u8 } else { return };", "u8"),
        ("let b = 'b: { break 'b a; 1u8 };", "u8"),
        ("let b = match 1 { _ => a, 1..=2 => 1u8 };", "u8"),
        ("let unused = |k: u32| k + a;", "u32"),
        ("assert!(p.bad, \"{}\", [true][a]);", "usize"),
        ("assert_eq!(1, 1, \"{k}\", k = a + 1u8);", "u8"),
        ("let b = u8::from(a) + u8::from(p.bad);", "u8"),
        ("let b = i64::from(a);", "i32"),
        ("assert!(p.bad, \"{a} {} {}\", a + 1, format!(\"{:?}\", p.k));", "i32"),
        ("if p.bad { return; } p.bad = true;", "i32"),
    ] {
        let source = text("", &format!("let a = 0; p.bad = a - 1 > 0; {rest}"));
        let typed = Typed::new(&algorithm(&[("a.rs", &source)])).expect(rest);

        let mut types = vec![];
        typed.rounds[0].update.body.as_ref().expect(rest).walk(&mut |e| {
            types.extend(matches!(e.node, Node::Op(Op::Sub, ..)).then(|| e.ty.to_string()));
        });
        assert_eq!(types, [expected], "{rest}");
    }
}

#[test]
fn spellings_of_one_program_have_one_fingerprint() {
    const ITEMS: &str = "#[pure] fn set(x: &mut bool) { *x = true; }";
    for bodies in [
        ["let a = 0; assert!(a < 1, \"{}\", [true][a]);", "let a = 0; assert!(a < 1);"],
        ["p.bad = [true].get(..=1).is_some();", "p.bad = [true].get(..1 + 1).is_some();"],
        ["let f = |k: u8| k + 1; p.bad = 1 < 2;", "p.bad = 1 < 2;"],
        ["let mut r = &mut p.bad; set(&mut r);", "let r = &mut p.bad; set(r);"],
    ] {
        let [with, without] =
            bodies.map(|body| algorithm(&[("a.rs", &text(ITEMS, body))]).fingerprint());
        assert_eq!(with, without, "{bodies:?}");
    }
}

#[test]
fn changes_that_no_closure_or_operand_can_observe_are_accepted() {
    for body in [
        "let mut a = true; let f = || a; p.bad = f(); a = false;",
        "let mut a = (true, true); let f = || a.0; a.1 = false; p.bad = f();",
        "let f = || { let mut a = true; a = !a; a }; let g = || f(); p.bad = f() && g();",
        "let mut v = vec![1]; let f = || v.is_empty(); if p.bad { v.push(1) } else { f(); }",
        "let mut v = vec![1]; for k in v.iter_mut().filter(|k| **k > 0) { *k = 0; }",
        "let mut a = true; for b in p.o.map(|b| a && b) { a = b; }",
        "let mut a = true; let mut f = move || { a = !a; a }; p.o.get_or_insert_with(&mut f);",
        "let mut v = vec![0usize]; let mut k = 0; v[k] += { k = 1; k + 1 }; v[k] += v.len();",
    ] {
        algorithm(&[("a.rs", &text("", body))]);
    }
}

/// The fingerprints are those that 0.1.2 computes.
#[test]
fn checks_of_bounds_change_no_stored_fingerprint() {
    const HEAD: &str = "fn f(mut v: Vec<Option<u8>>, mut k: usize, o: Option<u8>) -> Option<usize>";
    for (body, stored) in [
        ("if let 1 = v[0].get_or_insert(o?) { return None; }", 0x70d0_b4b0_4c62_4224),
        ("if let 1 = v[k + 1].get_or_insert(o? + 1) { k = 2; }", 0xaa82_64d2_fd77_5a97),
        ("let 1 = v[0].get_or_insert(o?) else { return None };", 0x091a_d012_d756_5f00),
        ("if k > 0 && let 1 = v[0].get_or_insert(o?) { k = 2; }", 0x4980_8b0a_54c6_8b70),
        ("if k > 0 { v[0].get_or_insert(o?); }", 0xeacd_578e_72a7_de46),
        ("for _ in 0..2 { v[0].get_or_insert(o?); }", 0xfb46_0db9_3fb3_7b76),
        ("if let 1 = v[0].get_or_insert('a: { break 'a 1 }) { k = 2; }", 0x7774_b4ff_5f98_7ce8),
        ("match v[0].get_or_insert(o?) { 1 => k = 2, _ => {} }", 0xa50f_e5e2_b5ce_f89e),
        ("for (_, j) in (k..).zip(0..2) { k = j; }", 0xfad8_5844_c061_161c),
    ] {
        let helper = format!("#[pure] {HEAD} {{ {body} Some(k) }}");
        let source = text(&helper, "f(vec![None], 0, None);");

        assert_eq!(algorithm(&[("a.rs", &source)]).fingerprint(), stored, "{body}");
    }
}
