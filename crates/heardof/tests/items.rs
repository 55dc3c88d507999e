//! Methods, constants, defaults and imported names mean the same in a file and in a compiled crate,
//! or are refused with a way out.

mod every_kind;

use crate::drafts::{read, violated};
use heardof_core::describe;

#[test]
fn every_item_means_what_rustc_says() {
    assert_eq!(
        violated::<every_kind::Items<u64>>(include_str!("items/every_kind.rs"), 4),
        ["never_done"]
    );
}

/// The tokens of an algorithm `P` with a field `x`, these items, and this body of `update`, passed
/// to the macro `$then`.
macro_rules! algorithm {
    ($then:ident, $field:ty, { $($item:tt)* }, |$p:ident| { $($update:tt)* }) => {
        $then! {
            use heardof::prelude::*;
            #[derive(State)]
            pub struct P { pub x: $field }
            #[process]
            impl Process for P {
                type Input = $field;
                type Rounds = (R,);
                fn init(x: $field, _: &Context) -> Self { Self { x } }
            }
            pub struct R;
            #[round]
            impl Round<P> for R {
                type Message = ();
                fn send(_: &P, _: &Context) -> Outbox<()> { silent() }
                fn update($p: &mut P, _: &Mailbox<()>, _: &Context) { $($update)* }
            }
            #[spec]
            impl P {}
            $($item)*
        }
    };
}

macro_rules! compile {
    ($($token:tt)*) => { $($token)* };
}

/// Algorithms that rustc accepts, each with words of the error as a file and when it is compiled.
/// No words mean no error.
macro_rules! both {
    ($($name:ident: $field:ty, $items:tt, |$p:ident| $update:tt => $of_file:literal, $compiled:literal;)*) => {$(
        #[allow(dead_code)]
        mod $name {
            algorithm!(compile, $field, $items, |$p| $update);
        }

        #[test]
        fn $name() {
            expect(read(algorithm!(stringify, $field, $items, |$p| $update)).err(), $of_file);
            expect(describe::<$name::P>().err().map(|error| error.to_string()), $compiled);
        }
    )*};
}

fn expect(error: Option<String>, words: &str) {
    assert!(
        error.as_ref().map_or(words.is_empty(), |error| !words.is_empty() && error.contains(words)),
        "{words}: {error:?}"
    );
}

both! {
    unmarked_method: u8, { impl P { fn last(&self) -> u8 { 1 } } }, |p| { p.x = p.last(); } => "", "#[pure]";
    unmarked_default: A, { #[derive(Data)] pub struct A(u8); impl Default for A { fn default() -> A { A(1) } } }, |p| { p.x = A::default(); }
        => "", "`#[pure]` above `impl Default for A`";
    unmarked_default_inside: B, {
        #[derive(Data)] pub struct A(u8);
        impl Default for A { fn default() -> A { A(1) } }
        #[derive(Data, Default)] pub struct B { a: (A, u8) }
    }, |p| { p.x = Default::default(); } => "", "the default of `A`";
    recursive_methods: u8, { #[pure] impl P { fn a(&self) -> bool { self.x == 0 || self.len() } fn len(&self) -> bool { self.a() } } },
        |p| { if p.a() { p.x = 1; } } => "recursion", "recursion";
    escape_through_a_method: A, {
        #[derive(Data)] pub struct A(u8);
        #[pure] impl A { fn wrap<T>(&self, t: T) -> Option<T> { Some(t) } }
    }, |p| { A(0).wrap(&mut p.x); } => "would receive a mutable reference", "would receive a mutable reference";
    variant_of_two_enums: (A, B), { #[derive(Data)] pub enum A { On, Off } #[derive(Data)] pub enum B { On } use A::*; }, |p| { p.x.0 = On; }
        => "", "write `A::On` or `B::On`";
    unused_method: Vec<u8>, { #[pure] impl P { #[native("it is not read")] fn len(&self) -> usize { 0 } } },
        |p| { if p.x.len() > 1 { p.x.clear(); } } => "", "";
    collected_alias: u8, { type Seen = Set<u8>; }, |p| { let seen: Seen = [p.x, 1].into_iter().collect(); p.x = seen.len() as u8; } => "", "";
}

#[test]
#[ignore = "slow"]
fn a_file_is_accepted_or_told_what_to_write() {
    let table = [
        ("const K: u8 = 1;", "p.x = K;", ""),
        ("static K: u8 = 1;", "p.x = K;", "write `#[pure] const K`"),
        ("impl P { const MOST: u8 = 1; }", "p.x = P::MOST;", ""),
        ("impl P { fn step(&mut self) {} }", "p.step();", ""),
        ("use std::cmp::min;", "p.x = min(p.x, 1);", ""),
        ("type Small = u8;", "p.x = Small::MAX;", ""),
        (
            "#[derive(Data)] struct A<T>(T); #[pure] impl A<u8> {}",
            "",
            "a type parameter of its own",
        ),
        ("", "let a: [u8; 2] = Default::default(); p.x = a[0];", "write the value"),
        ("#[pure] impl P { const K: u8 = 1; }", "", "give it a longer name"),
        ("#[pure] const few: u8 = 1;", "", "write `FEW`"),
        ("#[pure] const AA: u8 = BB; #[pure] const BB: u8 = AA;", "p.x = AA;", "recursion"),
        (
            "#[pure] impl P { fn a(&self) {} } #[pure] impl P { fn b(&self) {} }",
            "",
            "move the methods into one of them",
        ),
        ("#[pure] impl P { fn max(&self, _: P) {} }", "", "is a method of the standard library"),
        ("#[pure] impl P { fn a(&mut self) -> &mut u8 { todo!() } }", "", "a `&mut` as a result"),
        (
            "#[pure] impl P { fn a(&mut self) {} } trait T { fn a(&self) {} } impl T for P {}",
            "p.a();",
            "rustc may take it for this one",
        ),
        ("#[pure] impl R { fn a(&self) {} }", "", "write `#[derive(Data)]` on it"),
        ("#[pure] impl P { fn a() {} } type Q = P;", "Q::a();", ""),
        ("mod m { use super::*; #[pure] impl P { fn a() {} } }", "P::a();", "write `pub` on it"),
        (
            "#[derive(Data)] enum A { On }",
            "match p.x { On => () }",
            "write `A::On`, or `use A::*;`",
        ),
        (
            "#[derive(Data)] enum A { On, Off } use A::On as Off;",
            "let _ = Off;",
            "is not what its spelling says",
        ),
        ("#[derive(Data, Clone)] struct A;", "", "`Clone` is derived twice"),
        ("#[derive(Data)] struct A(BTreeSet<u8>);", "", "write `use std::collections::BTreeSet;`"),
        (
            "use std::collections::HashMap; #[derive(Data)] struct A(HashMap<u8, u8>);",
            "",
            "write `BTreeMap<K, V>`",
        ),
        ("#[derive(Data)] struct A([u8; size_of::<u8>()]);", "", "cannot compute this length"),
        (
            "macro_rules! matches { ($($t:tt)*) => { true } }",
            "if matches!(p.x, 0) {}",
            "may not be the macro of the standard library",
        ),
        (
            "mod mem { pub fn take(_: &mut u8) {} }",
            "mem::take(&mut p.x);",
            "is not that of the standard library",
        ),
        ("struct Vec;", "let _ = Vec::new().len();", "is not the built-in type"),
        (
            "#[allow(non_upper_case_globals)] const k: u8 = 1;",
            "if matches!(p.x, k) {}",
            "may compare instead of binding",
        ),
    ];
    let frame = algorithm!(stringify, u8, { ITEMS }, |p| { UPDATE });
    for (items, update, words) in table {
        expect(read(&frame.replace("ITEMS", items).replace("UPDATE", update)).err(), words);
    }
}
