//! Random components with narrow numbers, to which the outer algorithm gives their own requests.
//!
//! Example: the component computes `p.total += *amount`, and the outer algorithm asks for
//! the largest number. The component's proof assumes a size of its requests, and the checker does not.

use crate::dice::Dice;

const NUMBERS: [&str; 5] = ["u8", "u16", "u32", "u64", "u64"];

/// What the component does with a request. `NUMBER` is the type of its numbers.
const USES: [&str; 9] = [
    "p.total += *amount;",
    "p.total = *amount + 1;",
    "p.total = *amount * 4;",
    "p.total = more(*amount);",
    "p.total = p.total.saturating_add(*amount);",
    "p.total = more((*amount).min(3));",
    "if *amount > 0 { p.total = *amount - 1; }",
    "p.total = (*amount).max(p.total);",
    "p.total = *amount + p.first;",
];

/// What the outer algorithm supplies as the input and as the request.
const SUPPLIES: [&str; 7] =
    ["1", "LARGEST", "p.amount", "p.amount.min(5)", "p.amount % 4", "p.given", "p.amount / 2"];

/// How the amount changes after each round.
const CHANGES: [&str; 5] = [
    "",
    "p.amount = LARGEST;",
    "p.amount = p.amount.saturating_add(1);",
    "p.amount = p.amount.saturating_mul(LARGEST / 2);",
    "p.amount = p.amount.wrapping_sub(3);",
];

/// A file whose first algorithm has such a component.
pub(super) fn file(dice: &mut Dice) -> String {
    let number = *dice.one_of(&NUMBERS);
    let (used, change) = (dice.one_of(&USES), dice.one_of(&CHANGES));
    let (input, request) = (dice.one_of(&["1", "LARGEST", "p.given"]), dice.one_of(&SUPPLIES));
    let given = dice.one_of(&["2", "LARGEST", "LARGEST / 2 + 1"]);

    let text = format!(
        "use heardof::components::*;
use heardof::prelude::*;

#[pure]
fn more(x: NUMBER) -> NUMBER {{ x + 1 }}

#[derive(State)]
pub struct Outer {{ pub meter: Option<Meter>, pub amount: NUMBER, pub given: NUMBER }}

#[process]
impl Process for Outer {{
    type Input = ();
    type Rounds = RoundsOf<Below>;
    fn init(_: (), _: &Context) -> Self {{ Self {{ meter: None, amount: 2, given: {given} }} }}
}}

pub struct Below;

#[round]
impl Component<Outer> for Below {{
    type Algorithm = Meter;
    fn state(p: &Outer) -> &Option<Meter> {{ &p.meter }}
    fn state_mut(p: &mut Outer) -> &mut Option<Meter> {{ &mut p.meter }}
    fn input(p: &Outer) -> NUMBER {{ {input} }}
    fn request(p: &Outer) -> Option<NUMBER> {{ Some({request}) }}
    fn update(p: &mut Outer, _: &Context) {{ {change} }}
}}

#[spec]
impl Outer {{
    #[property]
    pub fn has_started(_: &System<Self>, new: &System<Self>) -> bool {{
        new.forall(|i| new[i].meter.is_some())
    }}
}}

#[derive(State)]
#[requests(NUMBER)]
pub struct Meter {{ pub first: NUMBER, pub total: NUMBER }}

#[process]
impl Process for Meter {{
    type Input = NUMBER;
    type Rounds = (Add,);
    fn init(first: NUMBER, _: &Context<(), NUMBER>) -> Self {{ Self {{ first, total: 0 }} }}
}}

pub struct Add;

#[round]
impl Round<Meter> for Add {{
    type Message = ();
    fn send(_: &Meter, _: &Context<(), NUMBER>) -> Outbox<()> {{ silent() }}
    fn update(p: &mut Meter, _: &Mailbox<()>, ctx: &Context<(), NUMBER>) {{
        if let Some(amount) = ctx.request() {{ {used} }}
    }}
}}

#[spec]
impl Meter {{
    #[property]
    pub fn keeps_first(old: &System<Self>, new: &System<Self>) -> bool {{
        new.forall(|i| old[i].first == new[i].first)
    }}
}}
"
    );

    // The prover takes no larger literal.
    let largest =
        if number == "u64" { format!("{}u64", i64::MAX) } else { format!("{number}::MAX") };
    text.replace("NUMBER", number).replace("LARGEST", &largest)
}
