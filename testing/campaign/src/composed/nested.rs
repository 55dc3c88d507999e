//! Random algorithms that pass numbers through up to three levels of components and copies.
//!
//! For example, `Level2` has copies of `Level1`, which has the component `Level0`. An `input`, a
//! `parameters` or an `update` on the way may panic, and the first input may be a forged number.

use super::source::of_state;
use crate::dice::Dice;

/// The name of a property that holds however the levels were drawn, unless a function panics.
pub(crate) const TRUE_BY_CONSTRUCTION: &str = "passes";

const PRELUDE: &str = "use heardof::components::*;\nuse heardof::prelude::*;\n";
const BYZANTINE: &str = "fn faults(_q: &Q) -> Faults { Faults::Byzantine { at_most: 1 } }";

/// Functions of `p.x`, each with the relation of its result to `p.x`. These never panic.
const TOTAL: [(&str, &str); 4] =
    [("p.x", "=="), ("p.x.saturating_sub(1)", "<="), ("p.x.min(3)", "<="), ("p.x / 2", "<=")];
/// These panic for a small number.
const PARTIAL: [(&str, &str); 2] = [("p.x - 1", "<"), ("p.x - 2", "<")];
/// These panic only for a forged number.
const GROWING: [(&str, &str); 2] = [("p.x + 1", ">"), ("p.x + p.x", ">=")];

/// Bodies of `parameters`, in terms of the outer parameters `Q` and of `KEY`.
const TOTAL_PARAMETERS: [&str; 4] = ["KEY", "KEY", "Q + KEY", "Q.saturating_sub(KEY)"];
const PARTIAL_PARAMETERS: [&str; 2] = ["Q - 1", "Q - KEY"];

/// Methods that the import of a claim replaces. It must keep the effects of their receiver.
const METHODS: [&str; 5] = ["parameters()", "parameters()", "parameters()", "n()", "round()"];
/// Names for a bound variable of a claim. Generated code may use them too.
const VARIABLES: [&str; 5] = ["i", "key", "p", "parameters", "ctx"];

/// What a source is mostly about. The features of the other themes are rare in it, because one
/// condition that fails hides a wrong proof of another.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Theme {
    Panics,
    Forgeries,
    Operands,
    Nesting,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Form {
    Component,
    Copies,
}

/// How a level contains the one below it.
struct Link {
    form: Form,
    input: (&'static str, &'static str),
    /// Without it, the inner level has the parameters of the outer one, or none.
    parameters: Option<&'static str>,
    /// What `update` calculates.
    calculation: &'static str,
}

struct Generator<'a> {
    dice: &'a mut Dice,
    theme: Theme,
    is_byzantine: bool,
    /// `links[k]` leads from level k + 1 to level k.
    links: Vec<Link>,
    /// Whether a claim has an operand with a side effect.
    has_effect: bool,
    /// Whether the innermost level has parameters. All others have.
    has_parameters: bool,
}

/// A file whose first algorithm is the outermost level. Successive numbers have other themes.
pub(crate) fn file(number: u64, dice: &mut Dice) -> String {
    let themes = [Theme::Panics, Theme::Forgeries, Theme::Operands, Theme::Nesting];
    let theme = themes[number as usize % themes.len()];
    let is_byzantine = theme.has(Theme::Forgeries, dice);
    let has_effect = theme.has(Theme::Operands, dice);
    let has_parameters = dice.percent(if has_effect { 30 } else { 85 });
    let mut generator =
        Generator { dice, theme, is_byzantine, links: vec![], has_effect, has_parameters };

    let depth = if generator.has(Theme::Nesting) { *generator.dice.one_of(&[2, 2, 3]) } else { 1 };
    for _ in 0..depth {
        let link = generator.link();
        generator.links.push(link);
    }

    let levels: String = (0..=depth).rev().map(|level| generator.level(level)).collect();
    format!("{PRELUDE}{levels}")
}

impl Theme {
    /// Whether a source with this theme uses a feature of `other`.
    fn has(self, other: Theme, dice: &mut Dice) -> bool {
        dice.percent(if other == self { 90 } else { 5 })
    }
}

impl Generator<'_> {
    fn has(&mut self, theme: Theme) -> bool {
        self.theme.has(theme, self.dice)
    }

    /// The type of the parameters of a level.
    fn parameter_type(&self, level: usize) -> &'static str {
        if level > 0 || self.has_parameters { "usize" } else { "()" }
    }

    /// A function of `p.x`, with its relation to `p.x`.
    fn function(&mut self) -> (&'static str, &'static str) {
        let table: &[_] = if self.has(Theme::Panics) { &PARTIAL } else { &TOTAL };
        *self.dice.one_of(table)
    }

    fn link(&mut self) -> Link {
        // The prover covers copies only without faults.
        let has_copies = !self.is_byzantine && (self.has(Theme::Nesting) || self.dice.percent(25));
        let form = if has_copies { Form::Copies } else { Form::Component };

        let input = match self.is_byzantine {
            true if self.dice.percent(75) => TOTAL[0],
            true if self.dice.percent(40) => *self.dice.one_of(&GROWING),
            _ => self.function(),
        };
        // Two functions that panic for the same numbers must not excuse each other.
        let calculation = if self.dice.percent(75) { input.0 } else { self.function().0 };

        let parameters = if self.links.is_empty() && !self.has_parameters {
            None
        } else if self.dice.percent(20) && self.has(Theme::Panics) {
            Some(*self.dice.one_of(&PARTIAL_PARAMETERS))
        } else {
            self.dice.percent(50).then(|| *self.dice.one_of(&TOTAL_PARAMETERS))
        };
        Link { form, input, parameters, calculation }
    }

    fn level(&mut self, level: usize) -> String {
        let learns = level == self.links.len() && (self.is_byzantine || self.dice.percent(15));
        let (field, empty, mut rounds) = match level.checked_sub(1).map(|k| self.links[k].form) {
            None => ("bool".into(), "false", "(Step,)".into()),
            Some(Form::Component) => {
                (format!("Option<Level{}>", level - 1), "None", format!("RoundsOf<Below{level}>"))
            }
            Some(Form::Copies) => (
                format!("Map<usize, Level{}>", level - 1),
                "Map::new()",
                format!("CopiesOf<Below{level}>"),
            ),
        };

        let mut items = if level == 0 { self.step() } else { self.below(level, &field) };
        if learns {
            let update =
                "if ctx.phase().is_first() { p.x = mailbox.max().copied().unwrap_or(p.x); }";
            items += &self.round(level, "Learn", ("u64", "p.x"), update);
            rounds = format!("Chain<(Learn,), {rounds}>");
        }

        let q = self.parameter_type(level);
        let (mark, k) =
            if q == "()" { ("", "0") } else { ("#[parameters(usize)]", "*ctx.parameters()") };
        let faults = if self.is_byzantine { BYZANTINE.replace('Q', q) } else { String::new() };
        let claims = self.claims(level);
        format!(
            "#[derive(State)]
{mark}
pub struct Level{level} {{ pub x: u64, pub y: u64, pub k: usize, pub inner: {field} }}
#[process]
impl Process for Level{level} {{
    type Input = u64;
    type Rounds = {rounds};
    fn init(x: u64, ctx: &Context<{q}>) -> Self {{
        Self {{ x, y: 0, k: {k}, inner: {empty} }}
    }}
    {faults}
}}
{items}#[spec]
impl Level{level} {{
{claims}}}
"
        )
    }

    /// The round of the innermost level. Its own proof trusts its input.
    fn step(&mut self) -> String {
        let table: &[_] = if self.has(Theme::Forgeries) { &GROWING } else { &TOTAL };
        let (calculation, _) = self.dice.one_of(table);
        self.round(0, "Step", ("()", "()"), &format!("p.y = {calculation};"))
    }

    /// The implementation of `Component` or `Copies`.
    fn below(&self, level: usize, field: &str) -> String {
        let Link { form, input: (input, _), parameters, calculation } = self.links[level - 1];
        let (name, argument, key, members) = match form {
            Form::Component => ("Component", "", "1usize", ""),
            Form::Copies => (
                "Copies",
                ", key: &usize",
                "(*key)",
                "type Key = usize;
    fn keys(_all: &Set<Pid>, _q: &usize) -> Set<usize> { Set::of([0, 1]) }",
            ),
        };
        let parameters = parameters.map_or_else(String::new, |body| {
            let body = body.replace('Q', "(*q)").replace("KEY", key);
            format!("fn parameters(q: &usize{argument}) -> usize {{ {body} }}")
        });

        let inner = level - 1;
        format!(
            "pub struct Below{level};
#[round]
impl {name}<Level{level}> for Below{level} {{
    type Algorithm = Level{inner};
    {members}
    fn state(p: &Level{level}) -> &{field} {{ &p.inner }}
    fn state_mut(p: &mut Level{level}) -> &mut {field} {{ &mut p.inner }}
    fn input(p: &Level{level}{argument}) -> u64 {{ {input} }}
    {parameters}
    fn update(p: &mut Level{level}, _ctx: &Context<usize>) {{ p.y = {calculation}; }}
}}
"
        )
    }

    fn claims(&mut self, level: usize) -> String {
        let is_outermost = level == self.links.len();
        let passes = format!("c0.k == {}", self.innermost_parameters(level));
        let passes = self.of_all(level, 0, &passes);
        let mut claims = of_state("property", TRUE_BY_CONSTRUCTION, &passes);

        if level == 0 {
            claims += &of_state("invariant(always)", "passed", &passes);
        } else {
            let (_, relation) = self.links[level - 1].input;
            let follows = format!("c{}.x {relation} c{level}.x", level - 1);
            claims += &of_state("property", "follows", &self.of_all(level, level - 1, &follows));
        }

        if !is_outermost {
            let keeps = "s.forall(|i| s[i].x == s.initially(i).x)";
            claims += &of_state("property", "keeps", keeps);
            claims += &of_state("invariant(always)", "kept", keeps);
        }

        // The innermost level has a trivial claim, which implies a false one of the outermost if
        // the assignment is lost.
        if (level == 0 || is_outermost) && self.has_effect {
            let zero = self.of_all(level, 0, "c0.x == 0");
            let method = self.dice.one_of(&METHODS);
            let effect = format!("let mut seen = false; let _ = {{ seen = true; s }}.{method};");
            let body = if level == 0 { format!("{effect} seen || {zero}") } else { zero };
            claims += &of_state("property", "zero", &body);
        }
        claims
    }

    /// The parameters of level 0, as an expression in a claim of `level`.
    fn innermost_parameters(&self, level: usize) -> String {
        if !self.has_parameters {
            return "0".into();
        }

        let mut value = "(*s.parameters())".to_string();
        for (k, link) in self.links[..level].iter().enumerate().rev() {
            let key = match link.form {
                Form::Component => "1usize".into(),
                Form::Copies => format!("(*key{k})"),
            };
            // A claim that panics would fail where only the function should.
            let body = match link.parameters.unwrap_or("Q").split_once(" - ") {
                Some((left, right)) => format!("{left}.saturating_sub({right})"),
                None => link.parameters.unwrap_or("Q").into(),
            };
            value = format!("({})", body.replace("KEY", &key).replace('Q', &value));
        }
        value
    }

    /// A claim of `level` about all states down to level `last`. `body` calls the state of level k
    /// `ck`, and its key `keyk`.
    fn of_all(&mut self, level: usize, last: usize, body: &str) -> String {
        let mut claim = body.to_string();
        for k in last..level {
            let outer = k + 1;
            claim = match self.links[k].form {
                Form::Component => format!("c{outer}.inner.as_ref().is_none_or(|c{k}| {claim})"),
                Form::Copies => format!("c{outer}.inner.iter().all(|(key{k}, c{k})| {claim})"),
            };
        }

        let process = self.dice.one_of(&VARIABLES);
        let claim = claim.replace(&format!("c{level}."), &format!("s[{process}]."));
        format!("s.forall(|{process}| {claim})")
    }

    fn round(
        &self,
        level: usize,
        name: &str,
        (sort, message): (&str, &str),
        update: &str,
    ) -> String {
        let q = self.parameter_type(level);
        format!(
            "pub struct {name};
#[round]
impl Round<Level{level}> for {name} {{
    type Message = {sort};
    fn send(p: &Level{level}, _ctx: &Context<{q}>) -> Outbox<{sort}> {{ broadcast({message}) }}
    fn update(p: &mut Level{level}, mailbox: &Mailbox<{sort}>, ctx: &Context<{q}>) {{ {update} }}
}}
"
        )
    }
}
