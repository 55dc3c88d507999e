//! Ordinary Rust around an algorithm is accepted unless the algorithm depends on it.

use heardof::prelude::*;
use heardof_core::describe;

/// Has everything that the IR erases or takes for a method of `Ord`.
#[derive(Data)]
pub struct Odd {
    low: u8,
    high: u8,
}

#[allow(dead_code, clippy::should_implement_trait)]
impl Odd {
    fn clone<T: Default>(&self) -> T {
        T::default()
    }
    fn as_ref(&self) -> &u8 {
        &self.low
    }
    fn cloned(&self) -> u8 {
        self.low
    }
    fn copied(&self) -> u8 {
        self.low
    }
    fn borrow(&self) -> &u8 {
        &self.low
    }
    fn max(&self, _: &Odd) -> u8 {
        self.high
    }
}

impl Iterator for Odd {
    type Item = u8;
    fn next(&mut self) -> Option<u8> {
        None
    }
}

impl std::ops::Deref for Odd {
    type Target = u8;
    fn deref(&self) -> &u8 {
        &self.low
    }
}

macro_rules! member {
    ($($member:tt)*) => { $($member)* };
}

/// An algorithm `P` in a module, with this body of `update`, and with members that a macro writes.
macro_rules! algorithm {
    ($module:ident, |$p:ident, $mailbox:ident| $body:block) => {
        mod $module {
            use super::*;

            #[derive(Data)]
            pub enum Faults {
                Few,
                Many,
            }

            #[derive(State)]
            pub struct P {
                pub a: Odd,
                pub b: Odd,
                pub level: Faults,
                pub same: bool,
            }

            #[process]
            impl Process for P {
                member!(type Input = u8;);
                type Rounds = (A,);
                fn init(low: u8, _: &Context) -> Self {
                    Self { a: Odd { low, high: 0 }, b: Odd { low, high: 1 }, level: Faults::Few, same: false }
                }
            }

            pub struct A;

            #[round]
            impl Round<P> for A {
                member!(type Message = Odd;);
                fn send(p: &P, _: &Context) -> Outbox<Odd> {
                    broadcast(Odd { low: p.a.low.max(1), high: 0 })
                }
                fn update($p: &mut P, $mailbox: &Mailbox<Odd>, _: &Context) $body
            }

            #[spec]
            impl P {
                member!(pub const LIMIT: u8 = 3;);
            }
        }
    };
}

algorithm!(unused, |p, mailbox| {
    p.same = mailbox.any(|m| *m == p.a) && mailbox.min().cloned().is_some()
});
algorithm!(method, |p, _mailbox| { p.same = p.a.as_ref() == p.b.as_ref() });
algorithm!(star, |p, _mailbox| { p.same = *p.a == *p.b });

#[test]
fn what_the_algorithm_does_not_use_is_accepted() {
    let algorithm = describe::<unused::P>().expect("it is valid");
    assert!(
        !heardof_core::ir::text::print_function(&algorithm.rounds[0].update).contains("ascribe")
    );
    assert!(algorithm.halted.is_none() && algorithm.rounds[0].ready.is_none());
    assert_eq!([unused::P::LIMIT, method::P::LIMIT, star::P::LIMIT], [3; 3]);
}

#[test]
fn an_erased_operation_of_the_user_is_refused() {
    let errors = [describe::<method::P>().err(), describe::<star::P>().err()]
        .map(|error| error.expect("it is refused").to_string());
    assert!(errors[0].contains("`Odd` has its own `as_ref`"), "{errors:?}");
    assert!(errors[1].contains("`Odd` has its own `*`"), "{errors:?}");
}
