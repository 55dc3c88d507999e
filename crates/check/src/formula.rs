//! Splits state formulas into conjuncts, so that most of an invariant is looked up instead of
//! evaluated.
//!
//! Worked example: LastVoting's `adopted`, `s.forall(|i| s[i].ts <= Some(s.phase()) && implies(..,
//! s[s.coordinator()].vote.is(&s[i].x)))`, becomes two conjuncts: one that reads a single process
//! ([`Reads::One`]) and one that reads a process and the coordinator ([`Reads::Leader`]). Each is a
//! table over local states. `anchored` counts, so it stays whole.

use crate::footprint::Footprint;
use crate::inline::{self, inlined, quantified};
use heardof_core::Program;
use heardof_core::ir::{Op, Speaks};
use heardof_core::program::Fragment;
use heardof_core::typed::{Builtin, Effects, Expr, Function, Node, SystemOp, Variable};

/// The effects whose results are the same in all states of a round.
const FIXED: Effects = Effects::ROUND
    .union(Effects::PHASE)
    .union(Effects::PARAMETERS)
    .union(Effects::COORDINATOR)
    .union(LOCAL);
/// The effects that read nothing of a system.
const LOCAL: Effects = Effects::ASSIGNS.union(Effects::NUMBERING);

/// A conjunct of a state formula.
pub(crate) struct Conjunct {
    /// What it reads of the current state.
    pub reads: Reads,
    /// The formula: for `One`, `Leader` and `Two` the body of the quantifier, as a function of its
    /// processes.
    pub body: Fragment,
    /// What `body` depends on.
    pub footprint: Footprint,
    /// For `Whole` formulas of the form `s.forall(|i| ..) || ..`: the body of that quantifier, if
    /// it reads only s[i]. If it holds for every process, the rest need not be evaluated.
    pub unless: Option<(Fragment, Footprint)>,
    /// The quantified formula, if its body reads the initial state of another process than its own.
    whole_if_firsts_vary: Option<Fragment>,
}

impl Conjunct {
    /// From now on the initial states differ from state to state, so a table over local states
    /// cannot depend on those of others.
    pub(crate) fn firsts_vary(&mut self) {
        if let Some(whole) = self.whole_if_firsts_vary.take() {
            (self.reads, self.body, self.footprint) = (Reads::Whole, whole, Footprint::EVERYTHING);
        }
    }
}

/// What a conjunct reads of the current state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Reads {
    /// `forall(|i| ..)` that reads only s[i].
    One,
    /// `forall(|i| ..)` that reads s[i] and s[s.coordinator()].
    Leader,
    /// `forall_pairs(|i, j| ..)` that reads only s[i] and s[j].
    Two,
    /// Anything else.
    Whole,
}

/// The conjuncts of a specification function over one state.
pub(crate) fn conjuncts(program: &Program, function: &Function) -> Vec<Conjunct> {
    let Ok(body) = &function.body else { return vec![] };
    let compile = |vars: &[Variable], e: &Expr| {
        Fragment::new(program, Speaks::State, &function.params, vars, e)
    };
    let footprint = |vars: &[Variable], e: &Expr| Footprint::of(program.typed(), e, vars);
    let is_partial = |e: &Expr| program.typed().reaches(e, &Expr::is_partial);
    let mut out = vec![];
    for part in inline::conjuncts(&inlined(program.typed(), body)) {
        let local = universal(part).and_then(|(vars, body)| {
            let conjunct = |body: &Expr| {
                let reads = reads(body, &vars)?;
                let is_other = |e: &Expr| {
                    e.call_of(SystemOp::Initially).is_some_and(|args| !is_one_of(&args[1], &vars))
                };
                Some(Conjunct {
                    reads,
                    body: compile(&vars, body),
                    footprint: footprint(&vars, body),
                    unless: None,
                    whole_if_firsts_vary: body.any(&is_other).then(|| compile(&[], part)),
                })
            };
            // Tables are asked in any order, and an earlier conjunct may guard an index.
            let parts = if is_partial(body) { vec![body] } else { inline::conjuncts(body) };
            parts.into_iter().map(conjunct).collect::<Option<Vec<_>>>()
        });
        let is_first = out.is_empty();
        out.extend(local.unwrap_or_else(|| {
            let unless = unless(part)
                .filter(|(_, body)| is_first || !is_partial(body))
                .map(|(vars, body)| (compile(&vars, body), footprint(&vars, body)));
            vec![Conjunct {
                reads: Reads::Whole,
                body: compile(&[], part),
                footprint: footprint(&[], part),
                unless,
                whole_if_firsts_vary: None,
            }]
        }));
    }
    out
}

/// For a function over two states of the form `new.forall(|i| body)`, where `body` reads only
/// old[i] and new[i]: the body.
pub(crate) fn each_process(
    program: &Program,
    function: &Function,
) -> Option<(Fragment, Footprint)> {
    let formula = inlined(program.typed(), function.body.as_ref().ok()?);
    let (vars, body) = universal(&formula).filter(|(vars, _)| vars.len() == 1)?;
    let is_foreign = |e: &Expr| match &e.node {
        Node::Index(_, process) => !is_one_of(process, &vars),
        node => !FIXED.contains(node.own_effects()),
    };
    let compile = || Fragment::new(program, Speaks::Step, &function.params, &vars, body);
    (!body.any(&is_foreign)).then(|| (compile(), Footprint::of(program.typed(), body, &vars)))
}

/// Whether a function over one state depends on the phase and the multiset of local states alone.
pub(crate) fn anonymous(function: &Function) -> bool {
    let states = Effects::STATE | Effects::INITIAL_STATE | Effects::OCCURRING_VALUES;
    (states | Effects::QUANTIFIES | Effects::COUNTS | Effects::PHASE | Effects::ASSIGNS)
        .contains(function.effects())
}

/// The variables and the body of `s.forall(..)` or `s.forall_pairs(..)`.
fn universal(e: &Expr) -> Option<(Vec<Variable>, &Expr)> {
    let [system, closure] = e.call_of(SystemOp::Forall).or(e.call_of(SystemOp::ForallPairs))?
    else {
        return None;
    };
    system.variable().and_then(|_| quantified(closure))
}

/// The first alternative of a disjunction, if it is `s.forall(|i| body)` whose body reads only
/// s[i].
fn unless(e: &Expr) -> Option<(Vec<Variable>, &Expr)> {
    let Node::Op(Op::Or, first, _) = &e.node else { return None };
    universal(first).filter(|(vars, body)| {
        reads(body, vars) == Some(Reads::One) && !body.effects().contains(Effects::INITIAL_STATE)
    })
}

fn is_one_of(e: &Expr, vars: &[Variable]) -> bool {
    e.variable().is_some_and(|variable| vars.contains(variable))
}

/// What the body of a quantifier over `vars` reads; `None` if it may read the current state of any
/// other process.
fn reads(body: &Expr, vars: &[Variable]) -> Option<Reads> {
    let (mut is_local, mut reads_leader) = (true, false);
    body.walk(&mut |e| match &e.node {
        Node::Index(_, process) if is_one_of(process, vars) => {}
        Node::Index(_, process)
            if vars.len() == 1 && process.call_of(SystemOp::Coordinator).is_some() =>
        {
            reads_leader = true
        }
        // The initial states are part of the table's key, and what an inner quantifier's body reads
        // is looked at by itself.
        Node::Builtin(Builtin::System(_), _) => {
            is_local &= (FIXED | Effects::INITIAL_STATE | Effects::QUANTIFIES | Effects::COUNTS)
                .contains(e.node.own_effects());
        }
        node => is_local &= FIXED.contains(node.own_effects()),
    });
    is_local.then_some(match (vars, reads_leader) {
        ([_], false) => Reads::One,
        ([_], true) => Reads::Leader,
        _ => Reads::Two,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_algorithms::last_voting::LastVoting;
    use heardof_core::ir::text::parse_functions;
    use heardof_core::ir::{SpecKind, SpecText};

    /// LastVoting with this function of `s` as its last specification function, and the helpers
    /// `own(s, i)` and `same(a, b)`.
    fn program(body: &str) -> Program {
        let mut a = heardof_core::describe::<LastVoting<u64>>().expect("it has a description");
        let helpers = "(fn own (s i) (op == (field (index s i) x) 1)) (fn same (a b) (op == \
                       (ascribe \"Pid\" a) b))";
        a.functions.extend(parse_functions(helpers).expect(helpers));
        let function = parse_functions(&format!("(fn f (s) {body})")).expect(body).remove(0);
        let (name, doc) = ("f".into(), String::new());
        a.specs.push(SpecText {
            name,
            kind: SpecKind::Termination,
            speaks: Speaks::State,
            problem: None,
            doc,
            function,
        });
        Program::new(&a).expect(body)
    }

    fn last(program: &Program) -> &Function {
        &program.typed().specs.last().expect("it was added").function
    }

    fn x(process: &str) -> String {
        format!("(field (index s {process}) x)")
    }

    #[test]
    fn what_a_conjunct_reads() {
        use Reads::*;
        let forall = |body: String| format!("(method forall s (lam (i) {body}))");
        let cases = [
            (forall(format!("(op && (op == {} 1) (op == {} 2))", x("i"), x("i"))), vec![One, One]),
            (forall(format!("(op == {} {})", x("i"), x("(method coordinator s)"))), vec![Leader]),
            (
                format!("(method forall_pairs s (lam (i j) (op == {} {})))", x("i"), x("j")),
                vec![Two],
            ),
            (
                forall(format!("(method exists s (lam (j) (op == {} {})))", x("i"), x("j"))),
                vec![Whole],
            ),
            (
                forall(format!(
                    "(method exists s (lam (j) (op == {} (field (method initially s j) x))))",
                    x("i")
                )),
                vec![One],
            ),
            (
                format!(
                    "(op && {} (method exists s (lam (i) (call own s i))))",
                    forall("(call own s i)".into())
                ),
                vec![One, Whole],
            ),
            (forall("(call own s (method coordinator s))".into()), vec![Whole]),
            (forall(forall(format!("(op == {} 1)", x("i")))), vec![Whole]),
            (
                forall(format!("(block (let i (method coordinator s)) (op == {} 1))", x("i"))),
                vec![Whole],
            ),
            (forall("(block (let t s) (method is_empty (method kernel t)))".into()), vec![Whole]),
        ];
        for (body, expected) in cases {
            let program = program(&body);
            assert_eq!(
                conjuncts(&program, last(&program)).iter().map(|c| c.reads).collect::<Vec<_>>(),
                expected,
                "{body}"
            );
        }
    }

    #[test]
    fn the_footprint_of_a_conjunct() {
        use crate::footprint::Scope::*;
        let (x, ts, all) = (&[0][..], &[1][..], &[0, 1, 2, 3, 4][..]);
        let forall = |body: &str| format!("(method forall s (lam (i) {body}))");
        let pairs = |body: &str| format!("(method forall_pairs s (lam (i j) {body}))");
        let cases = [
            (forall("(call own s i)"), [x, &[]], Fields),
            (
                forall("(block (let t (index s i)) (method is_some (field t ts)))"),
                [ts, &[]],
                Fields,
            ),
            (
                pairs("(op || (call own s i) (method is_some (field (index s j) ts)))"),
                [x, ts],
                Fields,
            ),
            (pairs("(op == (index s i) (index s j))"), [all, all], Fields),
            (pairs("(op || (call own s j) (op == i j))"), [&[], x], Round),
            (
                forall("(op < (field (index s i) ts) (variant Some ((0 (method phase s)))))"),
                [ts, &[]],
                Round,
            ),
            (forall("(call own s (method coordinator s))"), [x, x], Round),
            (
                forall("(op == (field (index s i) x) (field (method initially s i) x))"),
                [x, &[]],
                Everything,
            ),
        ];
        for (body, fields, scope) in cases {
            let program = program(&body);
            let footprint = conjuncts(&program, last(&program))[0].footprint;
            let listed = footprint.fields.map(|fields| {
                all.iter().copied().filter(|k| fields.contains(*k)).collect::<Vec<_>>()
            });
            assert_eq!((listed, footprint.scope), (fields.map(<[usize]>::to_vec), scope), "{body}");
        }
    }

    #[test]
    fn an_anonymous_function_names_no_process() {
        for (body, expected) in [
            ("(method forall s (lam (i) (call own s i)))".to_string(), true),
            (
                format!(
                    "(op > (op * 2 (method count s (lam (i) (op == {} 1)))) (method n s))",
                    x("i")
                ),
                true,
            ),
            (
                "(method exists_value s (lam (v) (method forall s (lam (i) (method is (field \
                 (index s i) decision) v)))))"
                    .into(),
                true,
            ),
            (format!("(op == {} 1)", x("(method coordinator s)")), false),
            ("(method forall s (lam (i) (call same i (method coordinator s))))".into(), false),
            ("(op > (method len (method kernel s)) 1)".into(), false),
            ("(op > (method round s) 1)".into(), false),
        ] {
            assert_eq!(anonymous(last(&program(&body))), expected, "{body}");
        }
    }
}
