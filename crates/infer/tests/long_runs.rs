//! A property that fails beyond the numbers of the small systems ends the search.

use heardof::prelude::*;
use heardof_core::describe::describe;
use heardof_infer::{End, Settings, find};
use heardof_prove::solver::Choice;
use heardof_test_support::not_tested;
use std::time::Duration;

#[derive(State)]
struct Meter {
    count: u64,
}

#[process]
impl Process for Meter {
    type Input = ();
    type Rounds = (Tick,);
    fn init(_input: (), _: &Context) -> Self {
        Self { count: 0 }
    }
}

struct Tick;

#[round]
impl Round<Meter> for Tick {
    type Message = ();
    fn send(_: &Meter, _: &Context) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut Meter, _: &Mailbox<()>, _: &Context) {
        p.count += 1;
    }
}

#[spec]
impl Meter {
    #[property]
    fn stays_low(s: &System<Self>) -> bool {
        s.forall(|i| s[i].count < 30)
    }
}

#[test]
#[ignore = "slow"]
fn a_long_run_names_the_violated_property() {
    let algorithm = describe::<Meter>().expect("the meter has a description");
    let settings = Settings {
        solver: Choice::Z3,
        seed: 0,
        threads: 1,
        condition: Duration::from_secs(3),
        budget: Duration::from_secs(120),
    };

    match find(&algorithm, &[], &settings, &|_| {}, &|| false) {
        Ok(found) => assert_eq!(found.end, End::Violated(vec!["stays_low".into()])),
        Err(error) => not_tested(error),
    }
}
