//! The random `#[spec]` block.
//!
//! A purely random claim is mostly false in the first state, where no predicate matters. So the
//! checkable profile also claims that no process misses a message, under a predicate that lets it
//! miss one only if a random condition holds.

use super::calls::IS_CALM;
use super::expression::Inference::Expected;
use super::scope::Scope;
use super::{Generator, Profile};
use crate::tree::Part::{Declare, Operand};
use crate::tree::{Binding, Kind, Node, Part, STATE_NAME, Slot, Symbol, Ty, code, separated};
use heardof_builtins::Effects;

const STATE: &[(&str, Ty)] = &[("s", Ty::System)];
const STEP: &[(&str, Ty)] = &[("old", Ty::System), ("new", Ty::System)];
const HEARD: &[(&str, Ty)] = &[("ho", Ty::HeardOf)];
const STATE_AND_HEARD: &[(&str, Ty)] = &[("s", Ty::System), ("ho", Ty::HeardOf)];
const HEARD_TWICE: &[(&str, Ty)] = &[("before", Ty::HeardOf), ("now", Ty::HeardOf)];

type Body<'a> = &'a dyn Fn(&mut Generator, &Scope) -> Node;

impl Generator {
    pub(super) fn spec(&mut self, rounds: &[Symbol], flag: Option<Symbol>) {
        let mut functions = vec![];
        if self.parameters != Ty::Unit && self.chance(60, 30) {
            let (limits, mut scope) =
                self.signature(&[("limits", self.parameters.clone().reference())]);
            // The macros recognize this signature by the word `usize`, so no alias may replace it.
            let list = code![
                Declare(self.bind(&mut scope, "n", Ty::USIZE, Binding::Immutable)),
                ": usize, ",
                limits
            ];
            let body = self.value(&scope, &Ty::Bool, Expected, 2);
            functions.push(self.marked(code!["resilience"], "resilient", list, body));
        }
        if self.chance(85, 90) {
            let heard = if self.chance(10, 0) {
                HEARD_TWICE
            } else if self.chance(25, 35) {
                STATE_AND_HEARD
            } else {
                HEARD
            };
            functions.push(self.spec_function(
                code!["safety"],
                "network",
                heard,
                &Generator::predicate,
            ));
        }
        if self.chance(5, 8) {
            functions.push(self.spec_function(
                code!["initial"],
                "start",
                STATE,
                &Generator::formula,
            ));
        }
        let round = *self.dice.one_of(rounds);
        let marks = [
            code!["property"],
            code!["invariant"],
            code!["invariant(always)"],
            code!["invariant(before(", round, "))"],
        ];
        let mark = self.dice.one_of(&marks).clone();
        if self.chance(100, 55) {
            functions.push(self.spec_function(mark, "claim", STATE, &Generator::formula));
        }
        if self.chance(25, 25) {
            functions.push(self.spec_function(
                code!["property"],
                "step",
                STEP,
                &Generator::formula,
            ));
        }
        if let Some(flag) = flag {
            let mark = self.dice.one_of(&marks[..3]).clone();
            let never: Body<'_> = &|generator, scope| {
                generator.of_every_process(scope, &|state, _| code!["!", state, ".", flag])
            };
            functions.push(self.spec_function(mark, "never_seen", STATE, never));
            let field = self.state.fields()[0].0;
            let same: Body<'_> = &|generator, scope| {
                generator.of_every_process(scope, &|state, first| {
                    code![state, ".", field, " == ", first, ".", field]
                })
            };
            if self.dice.percent(25) {
                functions.push(self.spec_function(code!["property"], "unchanged", STATE, same));
            }
        }
        let wants_calm = self.wanted.contains(&IS_CALM);
        if self.chance(5, 15) || wants_calm {
            let good = if wants_calm { Generator::calm_predicate } else { Generator::predicate };
            functions.push(self.spec_function(code!["liveness"], "good", HEARD, &good));
            functions.push(self.spec_function(
                code!["termination"],
                "done",
                STATE,
                &Generator::formula,
            ));
        }
        self.item(
            None,
            code![
                "#[spec]\nimpl ",
                STATE_NAME,
                " {\n",
                separated(functions, ""),
                Part::Slot(Slot::SpecFunctions),
                "}\n"
            ],
        );
    }

    fn spec_function(
        &mut self,
        mark: Vec<Part>,
        name: &str,
        subjects: &[(&str, Ty)],
        body: Body<'_>,
    ) -> Node {
        let (mut scope, mut list) = (Scope::default(), vec![]);
        for (name, ty) in subjects {
            let symbol = self.bind(&mut scope, name, ty.clone().reference(), Binding::Immutable);
            list.push(code![
                Declare(symbol),
                if *ty == Ty::System { ": &System<Self>" } else { ": &HeardOf<Self>" }
            ]);
        }
        let body = body(self, &scope);
        self.marked(mark, name, separated(list, ", "), body)
    }

    fn calm_predicate(&mut self, scope: &Scope) -> Node {
        let heard = *scope.variables.last().expect("a predicate has a parameter");
        let rest = self.predicate(scope);

        self.used.insert(IS_CALM);
        self.loose(&Ty::Bool, code![heard, ".", IS_CALM.name(), "() && ", Operand(rest)])
    }

    fn marked(&mut self, mark: Vec<Part>, name: &str, parameters: Vec<Part>, body: Node) -> Node {
        let name = self.source.declare(name, Kind::SpecFunction);
        self.optional(code![
            "#[",
            mark,
            "]\npub fn ",
            Declare(name),
            "(",
            parameters,
            ") -> bool {\n",
            body,
            "\n}\n"
        ])
    }

    /// `subject.quantifier(|i| body)`, where the subject is the last parameter.
    fn quantified(
        &mut self,
        scope: &Scope,
        quantifier: &str,
        body: &dyn Fn(&mut Generator, &Scope, Symbol, Symbol) -> Node,
    ) -> Node {
        let subject = *scope.variables.last().expect("a specification function has a parameter");
        let mut inner = scope.clone();
        let process = self.bind(&mut inner, "i", Ty::Pid, Binding::Immutable);
        let body = body(self, &inner, subject, process);
        self.tight(
            &Ty::Bool,
            code![subject, ".", quantifier, "(|", Declare(process), "| ", body, ")"],
        )
    }

    /// A claim about the current and the initial state of every process.
    fn of_every_process(
        &mut self,
        scope: &Scope,
        claim: &dyn Fn(Vec<Part>, Vec<Part>) -> Vec<Part>,
    ) -> Node {
        self.quantified(scope, "forall", &|generator, _, s, i| {
            generator
                .loose(&Ty::Bool, claim(code![s, "[", i, "]"], code![s, ".initially(", i, ")"]))
        })
    }

    /// A random condition. Most are quantified, because states and heard-of sets are read through a
    /// process id.
    fn formula(&mut self, scope: &Scope) -> Node {
        if self.dice.percent(25) {
            return self.value(
                scope,
                &Ty::Bool,
                Expected,
                if self.profile == Profile::Broad { 3 } else { 2 },
            );
        }
        let quantifier = *self.dice.one_of(&["forall", "forall", "exists"]);
        self.quantified(scope, quantifier, &|generator, inner, _, _| {
            generator.value(inner, &Ty::Bool, Expected, 2)
        })
    }

    /// A communication predicate: mostly a strong one with random exceptions.
    fn predicate(&mut self, scope: &Scope) -> Node {
        if self.chance(100, 15) {
            return self.formula(scope);
        }
        let ho = *scope.variables.last().expect("a predicate has heard-of sets");
        if self.dice.percent(50) {
            return self.quantified(scope, "forall", &|generator, inner, ho, i| {
                let strong = match generator.dice.below(4) {
                    0 => code!["!", ho, ".of(", i, ").is_empty()"],
                    1 => code![ho, ".of(", i, ").contains(&", i, ")"],
                    _ => code![ho, ".of(", i, ").len() == ", ho, ".n()"],
                };
                let exception = generator.exception(inner);
                generator.combined(strong, exception)
            });
        }
        let strong = match self.dice.below(5) {
            0 => code![ho, ".uniform()"],
            1 => code!["!", ho, ".kernel().is_empty()"],
            2 => code![ho, ".kernel().len() == ", ho, ".n()"],
            _ => code![ho, ".min_len() == ", ho, ".n()"],
        };
        let exception = match self.dice.percent(60) {
            true => self
                .quantified(scope, "exists", &|generator, inner, _, _| generator.exception(inner)),
            false => self.formula(scope),
        };
        self.combined(strong, exception)
    }

    /// A condition under which a predicate lets a process miss messages. Most read something that
    /// the checker tracks only if its analysis finds the read.
    fn exception(&mut self, scope: &Scope) -> Node {
        let tracked = [
            Effects::COIN,
            Effects::PAST_KERNEL,
            Effects::ROUND,
            Effects::PHASE,
            Effects::COORDINATOR,
            Effects::PARAMETERS,
        ];
        let effect = *self.dice.one_of(&tracked);
        for ty in [Ty::Bool, Ty::Pid.set(), Ty::USIZE, Ty::Phase, Ty::Pid] {
            if self.dice.percent(80)
                && let Some(read) = self.call_with_effect(scope, &ty, effect)
            {
                if ty == Ty::Bool {
                    return read;
                }
                let other = self.value(scope, &ty, Expected, 0);
                let operator = *self.dice.one_of(&[" == ", " != "]);
                return self.loose(&Ty::Bool, code![Operand(read), operator, Operand(other)]);
            }
        }
        self.value(scope, &Ty::Bool, Expected, 1)
    }

    fn combined(&mut self, strong: Vec<Part>, random: Node) -> Node {
        let strong = self.loose(&Ty::Bool, strong);
        let operator = if self.dice.percent(80) { " || " } else { " && " };
        self.loose(&Ty::Bool, code![Operand(random), operator, Operand(strong)])
    }
}
