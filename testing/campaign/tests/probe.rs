//! The comparison of two machines notices a change in each kind of function.

use heardof_campaign::compiled::probe::compare;
use heardof_campaign::compiled::{Disagreement, Outcome};
use heardof_campaign::reading::read;
use heardof_core::Program;

const TEXT: &str = "use heardof::prelude::*;
    #[derive(State)]
    pub struct Case { pub a: u8 }
    #[process]
    impl Process for Case {
        type Input = u8;
        type Rounds = (First,);
        fn init(input: u8, ctx: &Context) -> Self { Self { a: input / 2 } }
        fn halted(&self) -> bool { self.a > 2 }
    }
    pub struct First;
    #[round]
    impl Round<Case> for First {
        type Message = u8;
        fn send(p: &Case, ctx: &Context) -> Outbox<u8> { to(ctx.id(), p.a) }
        fn ready(p: &Case, mailbox: &Mailbox<u8>, ctx: &Context) -> Progress { \
                    Progress::GoAhead }
        fn update(p: &mut Case, mailbox: &Mailbox<u8>, ctx: &Context) {
            p.a = mailbox.pick(|m| true).cloned().unwrap_or(9);
        }
    }
    #[spec]
    impl Case {
        #[safety]
        pub fn network(ho: &HeardOf<Self>) -> bool { ho.n() > 0 }
    }";

#[test]
fn a_difference_in_any_function_is_found() {
    let program = |text: &str| Program::new(&read(text).expect(text)).expect(text);
    assert!(matches!(
        compare(&program(TEXT), &program(TEXT)),
        Outcome::Agree { calls: 320.., panics: 0 }
    ));
    for (old, new, function) in [
        ("input / 2", "(input + 1 - 1) / 2", "`init`"),
        ("self.a > 2", "self.a > 1", "`halted`"),
        ("ctx.id()", "ctx.coordinator()", "`First::send`"),
        ("GoAhead", "Deadline", "`First::ready`"),
        ("unwrap_or(9)", "unwrap_or(8)", "`First::update`"),
        (
            "pick(|m| true)",
            "from(mailbox.senders().first().cloned().unwrap_or(ctx.id()))",
            "with ties",
        ),
        ("ho.n() > 0", "ho.n() > 1", "`network`"),
    ] {
        let outcome = compare(&program(TEXT), &program(&TEXT.replace(old, new)));
        assert!(
            matches!(&outcome, Outcome::Disagree(Disagreement::Result, what) if what.contains(function)),
            "{new}: {outcome:?}"
        );
    }
}
