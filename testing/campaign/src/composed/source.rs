//! Random components, and random algorithms around them.
//!
//! Both draw their assumptions and claims from the same tables. For example, `Case` may claim the
//! agreement of `Inner` and forget the uniform rounds that this needs.

use crate::dice::Dice;

const PRELUDE: &str = "use heardof::components::*;
use heardof::prelude::*;
#[derive(Data)]
pub struct Bound { pub k: usize }
";

/// Claims about one state.
const CLAIMS: [&str; 10] = [
    "s.forall_pairs(|i, j| s[i].out.is_none() || s[j].out.is_none() || s[i].out == s[j].out)",
    "s.forall(|i| s[i].out.is_none() || s.exists(|j| s[i].out == Some(s.initially(j).x)))",
    "s.forall(|i| s[i].out != Some(false))",
    "s.forall(|i| s[i].out != Some(!s.initially(i).x))",
    "s.forall_pairs(|i, j| s[i].out != Some(true) || s.initially(j).x)",
    "s.forall_pairs(|i, j| s[i].out == s[j].out)",
    "s.phase().is_first() || s.forall(|i| s[i].out.is_some())",
    "s.round() == 0 || s.forall(|i| s[i].out.is_some())",
    "s.round() > 1 || s.forall(|i| s[i].out.is_none())",
    "s.round() != 1 || s[s.coordinator()].out.is_some()",
];
const IRREVOCABLE: &str =
    "#[property] pub fn NAME(old: &System<Self>, new: &System<Self>) -> bool {
    new.forall(|i| old[i].out.is_none() || new[i].out == old[i].out)
}\n";
const DECIDED: &str = "s.forall(|i| s[i].out.is_some())";

const INPUTS: [&str; 3] =
    ["true", "s.forall(|i| s[i].x)", "s.forall_pairs(|i, j| s[i].x == s[j].x)"];
const SIZES: [&str; 3] = ["q.k <= n", "q.k < n", "0 < q.k && q.k <= n"];
const NETWORKS: [&str; 6] = [
    "ho.n() > 0",
    "ho.uniform()",
    "ho.min_len() > 0",
    "ho.kernel().contains(&ho.coordinator())",
    "ho.min_len() >= ho.parameters().k",
    "ho.min_len() == ho.n()",
];
/// The tables of `#[initial]`, `#[resilience]`, `#[safety]` and `#[liveness]`.
const ASSUMPTIONS: [&[&str]; 4] = [&INPUTS, &SIZES, &NETWORKS, &NETWORKS];

/// A marked function of a component, or several that stand and fall together.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Claim {
    State(&'static str),
    Irrevocable,
    Terminates,
    /// An invariant that only helps.
    Auxiliary(&'static str),
}

pub(crate) struct Inner {
    code: String,
    assumptions: [&'static str; 4],
    /// The names of the functions of claim k end in `_k`.
    pub claims: Vec<Claim>,
}

impl Inner {
    pub(crate) fn new(dice: &mut Dice) -> Inner {
        let names = &["First", "Second"][..1 + usize::from(dice.percent(30))];
        let rounds: String = names.iter().map(|name| inner_round(dice, name)).collect();
        let code = format!(
            "#[derive(State)]
#[parameters(Bound)]
pub struct Inner {{ pub x: bool, #[output] pub out: Option<bool> }}
#[process]
impl Process for Inner {{
    type Input = bool;
    type Rounds = ({},);
    fn init(x: bool, _ctx: &Context<Bound>) -> Self {{ Self {{ x, out: None }} }}
}}
{rounds}",
            names.join(", ")
        );

        let mut claims = vec![Claim::Irrevocable, Claim::Terminates];
        claims.extend(CLAIMS.map(Claim::State));
        let unchanged = "s.forall(|i| s[i].x == s.initially(i).x)";
        claims.extend([unchanged, INPUTS[1], INPUTS[2]].map(Claim::Auxiliary));
        Inner { code, assumptions: ASSUMPTIONS.map(|table| *dice.one_of(table)), claims }
    }

    /// A file whose first algorithm is this one.
    pub(crate) fn file(&self) -> String {
        format!("{PRELUDE}{}", self.items())
    }

    /// A file whose first algorithm contains this one.
    pub(crate) fn inside_outer(&self, dice: &mut Dice) -> String {
        let mut assumptions = self.assumptions;
        for (own, table) in assumptions.iter_mut().zip(ASSUMPTIONS) {
            *own = mostly(dice, own, table);
        }

        let exported = self.claims.iter().filter(|claim| !matches!(claim, Claim::Auxiliary(_)));
        let claims =
            Vec::from_iter(exported.copied().chain([Claim::State(dice.one_of::<&str>(&CLAIMS))]));
        let claim = match dice.one_of(&claims) {
            Claim::State(body) | Claim::Auxiliary(body) => of_state(
                "property",
                "claim",
                &body.replace("s.initially(i)", "s[i]").replace("s.initially(j)", "s[j]"),
            ),
            Claim::Irrevocable => IRREVOCABLE.replace("NAME", "claim"),
            Claim::Terminates => of_state("termination", "claim", DECIDED),
        };
        let invariant = format!("{} && s.forall(|i| s[i].out == seen(&s[i]))", assumptions[0]);
        let invariant = of_state("invariant(always)", "follows", &invariant);

        let spec = specification("Case", assumptions, &(claim + &invariant));
        format!("{PRELUDE}{}{spec}{}", outer(dice), self.items())
    }

    fn items(&self) -> String {
        let functions = |(k, claim): (usize, &Claim)| {
            let marked = |mark, stem, body| of_state(mark, &format!("{stem}_{k}"), body);
            match claim {
                Claim::State(body) => {
                    marked("invariant(always)", "stays", body) + &marked("property", "holds", body)
                }
                Claim::Irrevocable => IRREVOCABLE.replace("NAME", &format!("holds_{k}")),
                Claim::Terminates => {
                    marked("progress(stage = 1)", "stage", DECIDED)
                        + &marked("termination", "holds", DECIDED)
                }
                Claim::Auxiliary(body) => marked("invariant(always)", "stays", body),
            }
        };
        let claims: String = self.claims.iter().enumerate().map(functions).collect();
        self.code.clone() + &specification("Inner", self.assumptions, &claims)
    }
}

/// `usual` four times in five.
fn mostly<'a>(dice: &mut Dice, usual: &'a str, others: &[&'a str]) -> &'a str {
    if dice.percent(80) { usual } else { dice.one_of::<&str>(others) }
}

pub(crate) fn of_state(mark: &str, name: &str, body: &str) -> String {
    format!("#[{mark}] pub fn {name}(s: &System<Self>) -> bool {{ {body} }}\n")
}

fn specification(name: &str, [inputs, sizes, safety, good]: [&str; 4], claims: &str) -> String {
    format!(
        "#[spec]
impl {name} {{
#[initial] pub fn inputs(s: &System<Self>) -> bool {{ {inputs} }}
#[resilience] pub fn sizes(n: usize, q: &Bound) -> bool {{ {sizes} }}
#[safety] pub fn network(ho: &HeardOf<Self>) -> bool {{ {safety} }}
#[liveness] pub fn good(ho: &HeardOf<Self>) -> bool {{ {good} }}
{claims}}}
"
    )
}

fn round(state: &str, name: &str, send: &str, update: &str) -> String {
    format!(
        "pub struct {name};
#[round]
impl Round<{state}> for {name} {{
    type Message = bool;
    fn send(p: &{state}, ctx: &Context<Bound>) -> Outbox<bool> {{ {send} }}
    fn update(p: &mut {state}, mailbox: &Mailbox<bool>, ctx: &Context<Bound>) {{ {update} }}
}}
"
    )
}

fn inner_round(dice: &mut Dice, name: &str) -> String {
    let send = dice.one_of(&[
        "broadcast(p.x)",
        "to_all(&ctx.processes(), p.x)",
        "to(ctx.coordinator(), p.x)",
        "if ctx.is_coordinator() { broadcast(p.x) } else { silent() }",
        "each(&ctx.processes(), |q| (p.x || q == ctx.id()).then_some(p.x))",
    ]);
    let once = mostly(dice, "p.out.is_none()", &["true"]);
    let guard = dice.one_of(&[
        "true",
        "!mailbox.is_empty()",
        "mailbox.len() == ctx.n()",
        "mailbox.len() >= ctx.parameters().k",
        "ctx.round() == 0",
        "ctx.round() > 0",
    ]);
    let value = dice.one_of(&[
        "Some(p.x)",
        "Some(mailbox.any(|m| *m))",
        "Some(mailbox.all(|m| *m))",
        "mailbox.from(ctx.coordinator()).copied()",
        "Some(ctx.parameters().k < ctx.n())",
        "Some(ctx.parameters().k > 0 && p.x)",
    ]);
    let more = mostly(dice, "", &["p.x = p.x || mailbox.any(|m| *m);", "p.x = !p.x;"]);
    round("Inner", name, send, &format!("if {once} && {guard} {{ p.out = {value}; }} {more}"))
}

/// What differs between one instance and copies.
struct Form {
    name: &'static str,
    rounds: &'static str,
    field: &'static str,
    empty: &'static str,
    /// A field that has a state before the first round.
    started: &'static str,
    key: &'static str,
    members: &'static str,
    other_inputs: &'static [&'static str],
    /// The first is the usual one.
    selections: &'static [&'static str],
}

const FORMS: [Form; 2] = [
    Form {
        name: "Component",
        rounds: "RoundsOf<Below>",
        field: "Option<Inner>",
        empty: "None",
        started: "Some(Inner { x: !x, out: None })",
        key: "",
        members: "",
        other_inputs: &["!p.x", "true", "p.out.unwrap_or(p.x)"],
        selections: &["as_ref()"],
    },
    Form {
        name: "Copies",
        rounds: "CopiesOf<Below>",
        field: "Map<usize, Inner>",
        empty: "Map::new()",
        started: "Map::on(&Set::of([0, 1]), |_| Inner { x: !x, out: None })",
        key: ", key: &usize",
        members: "type Key = usize;
    fn keys(_all: &Set<Pid>, _q: &Bound) -> Set<usize> { Set::of([0, 1]) }",
        other_inputs: &["p.x == (*key == 0)", "p.x == (*key == 1)", "*key == 0"],
        selections: &["get(&0)", "get(&1)", "get(&2)", "get(&if p.x { 1 } else { 0 })"],
    },
];

fn outer(dice: &mut Dice) -> String {
    let form = dice.one_of(&FORMS);
    let Form { name, field, empty, key, members, .. } = form;
    let phase =
        dice.one_of(&["_", "Chain<(Own,), _>", "Chain<_, (Own,)>"]).replace('_', form.rounds);
    let start = mostly(dice, empty, &[empty, form.started]);
    let fixed = "fn coordinator(_: Phase, n: usize, _: &Bound) -> Pid { Phase::new(1).rotate(n) }";
    let coordinator = mostly(dice, "", &["", fixed]);

    let input = mostly(dice, "p.x", form.other_inputs);
    let bound = mostly(dice, "q.k", &["q.k + 1", "q.k.saturating_sub(1)"]);
    let selection = mostly(dice, form.selections[0], form.selections);
    let reset = format!("if ctx.is_coordinator() {{ p.inner = {empty}; p.out = None; }}");
    let after = mostly(dice, "", &["", "p.x = !p.x;", "p.x = p.out.unwrap_or(p.x);", &reset]);

    let computed = "if ctx.phase().is_first() { p.x = p.x || mailbox.any(|m| *m); }";
    let usual = dice.one_of(&["", computed]).to_string();
    let update = mostly(dice, &usual, &["p.x = mailbox.all(|m| *m);", &reset]);
    let own = round("Case", "Own", "broadcast(p.x)", update);

    format!(
        "#[derive(State)]
#[parameters(Bound)]
pub struct Case {{ pub x: bool, pub inner: {field}, #[output] pub out: Option<bool> }}
#[process]
impl Process for Case {{
    type Input = bool;
    type Rounds = {phase};
    fn init(x: bool, _ctx: &Context<Bound>) -> Self {{ Self {{ x, inner: {start}, out: None }} }}
    {coordinator}
}}
{own}pub struct Below;
#[round]
impl {name}<Case> for Below {{
    type Algorithm = Inner;
    {members}
    fn state(p: &Case) -> &{field} {{ &p.inner }}
    fn state_mut(p: &mut Case) -> &mut {field} {{ &mut p.inner }}
    fn input(p: &Case{key}) -> bool {{ {input} }}
    fn parameters(q: &Bound{key}) -> Bound {{ Bound {{ k: {bound} }} }}
    fn update(p: &mut Case, ctx: &Context<Bound>) {{ p.out = seen(p); {after} }}
}}
#[pure]
fn seen(p: &Case) -> Option<bool> {{ p.inner.{selection}.and_then(|inner| inner.out) }}
"
    )
}
