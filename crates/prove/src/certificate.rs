//! Certificates: a proof as text that another program can check.
//!
//! A certificate has the condition itself (its assumptions, the negated goal last, with quantifiers
//! and comprehensions) and the steps: every ground formula that the refutation used, as the reason
//! why it follows. The checker derives the clauses from the assumptions by the procedure of
//! [`crate::clause`] on its own terms, builds every ground formula itself, asks a solver to confirm
//! every counting lemma and, at the end, that the ground formulas are unsatisfiable.
//!
//! ```text
//! (certificate 1)
//! (condition "property/Exchange/agreement")
//! (declare x (Process) Value)
//! (assume "invariant locked" (or (forall ((v3 Process)) ..) ..))
//! ; (C4 v7) is the set of v8 with (= (x v8) v7)
//! (define ((v3 Value)) (set (v9 Process) (= (x v9) v3)))        ; a set that no assumption speaks of
//! (instance 2 (i_1 (x i_1)))                                    ; clause 2, terms for its variables in order
//! (trivial (C0 (x i_1)) i_1)                                    ; 0 ≤ |S| ≤ n, and e ∈ S ⇒ |S| ≥ 1, e ∉ S ⇒ |S| < n
//! (counting ((1 C1) (1 C2)) 1 (exact) (guards) (witness w) (context (5 (any))))
//! ```
//!
//! An algorithm with sums gets version 2, which adds the declaration `(sum total summand)`. A total
//! may then stand for a set in `counting`.
//!
//! Skolem functions, functors of comprehensions and names of clause parts are called
//! `sk0, sk1, ..`, `C0, C1, ..`, `part0, part1, ..` in the order in which the procedure of
//! [`crate::clause`] makes them: of the assumptions, then of the definitions. Witnesses of counting
//! lemmas follow. A symbol whose name is a word of this format, such as a field `set`, gets a
//! prefix.

use crate::clause::Clauses;
use crate::condition::Condition;
use crate::ground::{Fact, Lemma, Why, probe};
use crate::term::{Fun, Role, Symbol, Term, TermNode, Terms, Var};
use std::collections::BTreeMap;
use std::fmt::Write;

/// What a certificate is made from.
pub struct Proof<'a> {
    /// The terms after the run.
    pub terms: &'a Terms,
    /// The clauses after the run.
    pub clauses: &'a Clauses,
    /// The condition's name.
    pub name: &'a str,
    /// The labelled assumptions, the negated goal last.
    pub assumptions: &'a [(String, Term)],
    /// The ground formulas.
    pub facts: &'a [Fact],
}

/// The condition, as it is at the beginning of its certificates: used to check that a certificate
/// belongs to it.
pub fn condition(terms: &Terms, condition: &Condition) -> String {
    let mut terms = terms.clone();
    let refuted = terms.not(condition.goal);
    let hypotheses = condition.hypotheses.iter().map(|h| (h.label.clone(), h.formula));
    let assumptions: Vec<(String, Term)> =
        hypotheses.chain([("negated goal".to_string(), refuted)]).collect();
    Writer { terms: &terms, names: names(&terms, None) }.head(&condition.name, &assumptions)
}

/// The certificate.
pub fn write(proof: &Proof<'_>) -> String {
    let writer = Writer { terms: proof.terms, names: names(proof.terms, Some(proof.clauses)) };
    let mut out = writer.head(proof.name, proof.assumptions);
    for (&fun, definition) in &proof.clauses.definitions {
        let parameters: String =
            definition.parameters.iter().map(|v| format!(" v{}", v.0)).collect();
        let set = format!("{}{parameters}", writer.names[&fun]);
        let set = if parameters.is_empty() { set } else { format!("({set})") };
        let _ = writeln!(
            out,
            "; {set} is the set of v{} with {}",
            definition.element.0,
            writer.text(definition.body)
        );
    }
    for (fun, _) in &proof.clauses.later {
        let definition = &proof.clauses.definitions[fun];
        let (binder, parameters) = (
            writer.binder(definition.element),
            definition.parameters.iter().map(|&v| writer.binder(v)),
        );
        let _ = writeln!(
            out,
            "(define ({}) (set {binder} {}))",
            parameters.collect::<Vec<_>>().join(" "),
            writer.text(definition.body)
        );
    }
    for fact in proof.facts {
        match &fact.why {
            Why::Nonempty => {}
            Why::Instance(clause, terms) => {
                let _ = writeln!(out, "(instance {clause} ({}))", writer.list(terms));
            }
            Why::Trivial(set, None) => {
                let _ = writeln!(out, "(trivial {})", writer.text(*set));
            }
            Why::Trivial(set, Some(element)) => {
                let _ = writeln!(out, "(trivial {} {})", writer.text(*set), writer.text(*element));
            }
            Why::Counting(lemma) => writer.counting(lemma, &mut out),
        }
    }
    out
}

/// Symbols made on the way are called by their kind and order, those that clauses brought first.
fn names(terms: &Terms, clauses: Option<&Clauses>) -> BTreeMap<Fun, String> {
    let derived = |k: usize| {
        clauses.is_none_or(|c| k < c.symbols || c.later.iter().any(|(_, made)| made.contains(&k)))
    };
    let (first, second): (Vec<_>, Vec<_>) =
        terms.symbols().enumerate().partition(|(k, _)| derived(*k));
    let probe = probe(terms);
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    let mut name = |(_, (fun, symbol)): (usize, (Fun, &Symbol))| {
        let stem = match symbol.role {
            Role::Skolem => "sk",
            Role::Comprehension => "C",
            Role::Part => "part",
            _ if Some(fun) == probe => return (fun, ANY.to_string()),
            _ => return (fun, escaped(terms, &symbol.name)),
        };
        let k = counts.entry(stem).or_insert(0);
        *k += 1;
        (fun, format!("{stem}{}", *k - 1))
    };
    first.into_iter().chain(second).map(&mut name).collect()
}

/// The name of the probe in certificates.
const ANY: &str = "any";
/// The words of the format that are also valid names of symbols.
const KEYWORDS: [&str; 18] = [
    ANY, "true", "false", "not", "and", "or", "ite", "in", "card", "set", "forall", "exists",
    "Set", "Bool", "Process", "Int", "Value", "Time",
];
/// The stems of the names that certificates give to variables and derived symbols.
const NUMBERED: [&str; 4] = ["v", "sk", "C", "part"];

/// The name, with a prefix if it has a meaning in the format.
fn escaped(terms: &Terms, name: &str) -> String {
    let is_numbered = NUMBERED
        .iter()
        .any(|stem| name.strip_prefix(stem).is_some_and(|number| number.parse::<usize>().is_ok()));
    if !is_numbered && !KEYWORDS.contains(&name) {
        return name.to_string();
    }
    let mut free = format!("user_{name}");
    while terms.find(&free).is_some() {
        free.insert_str(0, "user_");
    }
    free
}

struct Writer<'a> {
    terms: &'a Terms,
    names: BTreeMap<Fun, String>,
}

impl Writer<'_> {
    /// What comes before the steps.
    fn head(&self, name: &str, assumptions: &[(String, Term)]) -> String {
        let version = if self.terms.sums().is_empty() { 1 } else { 2 };
        let mut out = format!("(certificate {version})\n(condition {name:?})\n");
        for (fun, symbol) in self.terms.symbols() {
            if matches!(symbol.role, Role::State | Role::Primed | Role::Aggregate | Role::Given)
                && symbol.name != "n"
            {
                let sorts: Vec<String> = symbol.arguments.iter().map(ToString::to_string).collect();
                let _ = writeln!(
                    out,
                    "(declare {} ({}) {})",
                    self.names[&fun],
                    sorts.join(" "),
                    symbol.result
                );
            }
        }
        for sum in self.terms.sums() {
            let _ = writeln!(out, "(sum {} {})", self.names[&sum.total], self.names[&sum.summand]);
        }
        for (label, formula) in assumptions {
            let _ = writeln!(out, "(assume {label:?} {})", self.text(*formula));
        }
        out
    }

    fn binder(&self, v: Var) -> String {
        format!("(v{} {})", v.0, self.terms.variable_sort(v))
    }

    fn list(&self, terms: &[Term]) -> String {
        let parts: Vec<String> = terms.iter().map(|&t| self.text(t)).collect();
        parts.join(" ")
    }

    fn counting(&self, lemma: &Lemma, out: &mut String) {
        let sets: Vec<String> =
            lemma.sets.iter().map(|&(a, set)| format!("({a} {})", self.text(set))).collect();
        let context: Vec<String> = lemma
            .context
            .iter()
            .map(|(clause, terms)| format!(" ({clause} ({}))", self.list(terms)))
            .collect();
        let witness = lemma.witness.map_or(String::new(), |fun| format!(" {}", self.names[&fun]));
        let part = |head: &str, terms: &[Term]| {
            if terms.is_empty() {
                format!("({head})")
            } else {
                format!("({head} {})", self.list(terms))
            }
        };
        let _ = writeln!(
            out,
            "(counting ({}) {} {} {} (witness{witness}) (context{}))",
            sets.join(" "),
            lemma.bound,
            part("exact", &lemma.exact),
            part("guards", &lemma.guards),
            context.concat()
        );
    }

    fn text(&self, term: Term) -> String {
        let head = match self.terms.node(term) {
            TermNode::Bool(value) => return value.to_string(),
            TermNode::Int(value) => return value.to_string(),
            TermNode::Var(v) => return format!("v{}", v.0),
            TermNode::App(fun, list) if list.is_empty() => return self.names[fun].clone(),
            TermNode::App(fun, _) => self.names[fun].clone(),
            TermNode::Not(_) => "not".into(),
            TermNode::And(_) => "and".into(),
            TermNode::Or(_) => "or".into(),
            TermNode::Ite(..) => "ite".into(),
            TermNode::Eq(..) => "=".into(),
            TermNode::Le(..) => "<=".into(),
            TermNode::Lt(..) => "<".into(),
            TermNode::Add(_) => "+".into(),
            TermNode::Mul(k, _) => format!("* {k}"),
            TermNode::Member(..) => "in".into(),
            TermNode::Card(_) => "card".into(),
            TermNode::Forall(vars, _) | TermNode::Exists(vars, _) => {
                let head = if matches!(self.terms.node(term), TermNode::Forall(..)) {
                    "forall"
                } else {
                    "exists"
                };
                let binders: Vec<String> = vars.iter().map(|&v| self.binder(v)).collect();
                format!("{head} ({})", binders.join(" "))
            }
            TermNode::Comprehension(v, _) => {
                format!("set (v{} {})", v.0, self.terms.variable_sort(*v))
            }
        };
        format!("({head} {})", self.list(&self.terms.children(term)))
    }
}
