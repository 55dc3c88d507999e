//! Compiled algorithms in which a name has two meanings, or a mark refers to nothing: `describe`
//! refuses them.

use heardof_core::describe;
use heardof_core::describe::Described;
use heardof_core::ir::{Boundary, SpecKind};

/// An algorithm `P` in a module, with these items, rounds, problems and specification functions.
macro_rules! algorithm {
    ($module:ident, $field:ty, $rounds:ty, [$($problem:ident),*], { $($item:item)* }, { $($function:tt)* }) => {
        #[allow(dead_code)]
        mod $module {
            use heardof::prelude::*;

            #[derive(State)]
            pub struct P {
                pub x: $field,
            }

            #[process]
            impl Process for P {
                type Input = $field;
                type Rounds = $rounds;
                fn init(x: $field, _: &Context) -> Self {
                    Self { x }
                }
            }

            pub struct A;
            pub struct B;
            pub mod late {
                pub struct A;
            }
            round_of!(A, silent());
            round_of!(B, silent());
            round_of!(late::A, broadcast(()));

            $($item)*

            #[spec($($problem),*)]
            impl P {
                $($function)*
            }
        }
    };
}

macro_rules! round_of {
    ($round:ty, $outbox:expr) => {
        #[round]
        impl Round<P> for $round {
            type Message = ();
            fn send(_: &P, _: &Context) -> Outbox<()> {
                $outbox
            }
            fn update(_: &mut P, _: &Mailbox<()>, _: &Context) {}
        }
    };
}

/// A problem, and another that has it as a supertrait.
macro_rules! problems {
    ($($overriding:tt)*) => {
        #[problem]
        pub trait Base: Process {
            #[property]
            fn base(s: &System<Self>) -> bool {
                s.n() > 1
            }
        }
        #[problem]
        pub trait Strong: Base + Clone {}
        #[pure]
        impl Base for P {
            $($overriding)*
        }
        #[pure]
        impl Strong for P {}
    };
}

algorithm!(
    two_types,
    (a::K, b::K),
    (A,),
    [],
    {
        pub mod a {
            #[derive(heardof::prelude::Data)]
            pub enum K {
                Low,
                High,
            }
        }
        pub mod b {
            #[derive(heardof::prelude::Data)]
            pub enum K {
                High,
                Low,
            }
        }
    },
    {}
);
algorithm!(two_rounds, bool, (A, late::A), [], {}, {});
algorithm!(not_in_phase, bool, (B, A), [], {}, {
    #[invariant(before(late::A))]
    fn f(_: &System<Self>) -> bool {
        false
    }
});
algorithm!(first_round, bool, (A, B), [], {}, {
    #[progress(stage = 1, before(A))]
    fn f(_: &System<Self>) -> bool {
        false
    }
});
algorithm!(
    unlisted,
    bool,
    (A,),
    [Strong],
    {
        problems!();
    },
    {}
);
algorithm!(
    overridden,
    bool,
    (A,),
    [Base],
    {
        problems!(
            fn base(_: &System<Self>) -> bool {
                true
            }
        );
    },
    {}
);
algorithm!(
    two_claims,
    bool,
    (A,),
    [Base],
    {
        problems!();
    },
    {
        #[invariant]
        fn base(_: &System<Self>) -> bool {
            true
        }
    }
);
algorithm!(
    alias,
    bool,
    (A,),
    [],
    {
        type Small = u8;
    },
    {
        #[property]
        fn f(_: &System<Self>) -> bool {
            let k: self::Small = 200;
            k + 1 > 0
        }
    }
);
algorithm!(
    hidden_method,
    bool,
    (A,),
    [AtomicCommit],
    {
        #[pure]
        impl AtomicCommit for P {
            fn vote(&self) -> bool {
                self.x
            }
            fn decision(&self) -> Option<bool> {
                None
            }
        }
        impl P {
            fn vote(&self) -> bool {
                true
            }
        }
    },
    {
        #[property]
        fn f(s: &System<Self>) -> bool {
            s.forall(|i| s[i].vote())
        }
    }
);
algorithm!(
    generic_type,
    Option<Pair<u64>>,
    (A,),
    [],
    {
        #[derive(Data)]
        pub struct Pair<T>(T, T);
    },
    {
        #[property]
        fn f(_: &System<Self>) -> bool {
            let pair = Pair(2, 0);
            pair.0 + 1 > pair.1
        }
    }
);
algorithm!(
    own_operator,
    Sum,
    (A,),
    [],
    {
        #[derive(Data)]
        pub struct Sum(u8);
        impl std::ops::Add for Sum {
            type Output = Sum;
            fn add(self, _: Sum) -> Sum {
                Sum(9)
            }
        }
    },
    {
        #[property]
        fn f(_: &System<Self>) -> bool {
            Sum(1) + Sum(1) == Sum(9)
        }
    }
);
algorithm!(
    alias_in_helper,
    u64,
    (A,),
    [],
    {
        type Term = u64;
        #[pure]
        fn next(term: Term) -> Term {
            term + 1
        }
    },
    {
        #[property]
        fn f(s: &System<Self>) -> bool {
            s.forall(|i| next(s[i].x) > 0) && next(1) > 0
        }
    }
);
algorithm!(
    understood,
    W,
    (A, B),
    [Strong, Base],
    {
        problems!();
        use B as Later;
        #[derive(Data)]
        pub struct W(u8);
        impl W {
            pub fn max(&self) -> u8 {
                self.0
            }
            pub fn borrow(&mut self, amount: u8) {
                self.0 += amount;
            }
        }
        #[derive(Data)]
        pub struct Wrapper(u8);
        impl std::borrow::Borrow<u8> for Wrapper {
            fn borrow(&self) -> &u8 {
                &self.0
            }
        }
        impl std::ops::Deref for Wrapper {
            type Target = u8;
            fn deref(&self) -> &u8 {
                &self.0
            }
        }
    },
    {
        #[invariant(before(Later))]
        fn f(_: &System<Self>) -> bool {
            true
        }
    }
);

fn error<P: Described>() -> String {
    describe::<P>().err().map(|error| error.to_string()).unwrap_or_default()
}

#[test]
fn what_the_text_cannot_say_is_refused() {
    for (found, wanted) in [
        (error::<two_types::P>(), "two different types are called `K`"),
        (error::<two_rounds::P>(), "two different rounds are called `A`"),
        (error::<not_in_phase::P>(), "late::A` does not identify a round of the phase"),
        (error::<first_round::P>(), "the first round of the phase"),
        (error::<unlisted::P>(), "the problem `Base` is a supertrait"),
        (error::<overridden::P>(), "`base` overrides a marked function"),
        (error::<two_claims::P>(), "two requirements are called `base`"),
        (error::<alias::P>(), "the integer type behind `Small"),
        (error::<hidden_method::P>(), "the state has its own `vote`"),
        (
            error::<generic_type::P>(),
            "only another use of a generic helper or type makes this a `u64`",
        ),
        (error::<own_operator::P>(), "`Sum` is not a number"),
    ] {
        assert!(found.contains(wanted), "{wanted}: {found}");
    }
}

#[test]
fn an_alias_is_one_type_in_all_calls() {
    assert_eq!(error::<alias_in_helper::P>(), "");
}

#[test]
fn listed_supertraits_and_renamed_rounds_are_understood() {
    let algorithm = describe::<understood::P>().expect("it is valid");
    let specs: Vec<_> =
        algorithm.specs.iter().map(|spec| (spec.name.as_str(), spec.kind.clone())).collect();
    assert_eq!(
        specs,
        [
            ("base", SpecKind::Property),
            ("f", SpecKind::Invariant(Boundary::Before(vec!["B".into()])))
        ]
    );
}
