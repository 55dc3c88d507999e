//! Terms in mathematical notation: `3·|{j | j ∈ HO(i) ∧ x(j) = v}| > 2·n`.

use super::{Notation, Term, TermNode, Terms, Var};
use std::collections::BTreeMap;

/// How names are written.
#[derive(Clone, Default, Debug)]
pub struct Wording {
    /// What stands for a variable; by default its name with its number, which keeps two `i` apart.
    pub variables: BTreeMap<Var, String>,
    /// Whether a name's last `_`, which stand for primes, are written as primes: `x′`.
    /// Fields and variants of an algorithm then have their names in its source.
    pub primes: bool,
}

impl Wording {
    /// The name of a symbol.
    pub fn symbol(&self, name: &str) -> String {
        let stem = name.trim_end_matches('_');
        if self.primes {
            format!("{stem}{}", "′".repeat(name.len() - stem.len()))
        } else {
            name.to_string()
        }
    }
}

impl Terms {
    /// The term in mathematical notation.
    pub fn show(&self, term: Term) -> String {
        self.show_with(term, &Wording::default())
    }
    /// The same, in other words.
    pub fn show_with(&self, term: Term, wording: &Wording) -> String {
        Writer { terms: self, wording, scope: None, compared: None }.text(term)
    }
    /// The term for a reader of the algorithm: with its names, with implications, and with a number
    /// only behind a variable that would hide another.
    pub fn display(&self, term: Term) -> String {
        let wording = &Wording { primes: true, ..Wording::default() };
        Writer { terms: self, wording, scope: Some(self.free(term)), compared: None }.text(term)
    }
}

#[derive(Clone, Copy)]
struct Writer<'a> {
    terms: &'a Terms,
    wording: &'a Wording,
    /// For [`Terms::display`]: the variables in scope, outermost first.
    scope: Option<&'a [Var]>,
    /// The notation of what the term is compared with. It names the literals.
    compared: Option<&'a Notation>,
}

impl<'a> Writer<'a> {
    fn text(&self, term: Term) -> String {
        let mut out = String::new();
        self.write(term, 0, &mut out);
        out
    }

    /// `level`: how tightly the surroundings bind; 0 nothing, 1 `∨`, 2 `∧`, 3 `¬` and comparisons,
    /// 4 `+`, 5 `·`.
    fn write(&self, term: Term, level: u8, out: &mut String) {
        let own = match self.terms.node(term) {
            TermNode::Forall(..) | TermNode::Exists(..) | TermNode::Ite(..) => 0,
            TermNode::Or(list) if self.is_implication(list) => 0,
            TermNode::Or(_) => 1,
            TermNode::And(_) => 2,
            TermNode::Eq(..) | TermNode::Le(..) | TermNode::Lt(..) | TermNode::Member(..) => 3,
            TermNode::Add(_) => 4,
            TermNode::Mul(..) => 5,
            _ => 6,
        };
        let wrap = own < level || (own == level && own < 4 && own > 0);
        if wrap {
            out.push('(');
        }
        let scope = self.scope.map(|outer| [outer, self.terms.node(term).binders()].concat());
        Writer { scope: scope.as_deref(), compared: self.compared_in(term), ..*self }
            .write_node(term, own, out);
        if wrap {
            out.push(')');
        }
    }

    fn write_node(&self, term: Term, own: u8, out: &mut String) {
        match self.terms.node(term) {
            TermNode::Bool(value) => out.push_str(if *value { "true" } else { "false" }),
            TermNode::Int(value)
                if let Some(name) = self.compared.and_then(|notation| notation.name_of(*value)) =>
            {
                out.push_str(name)
            }
            TermNode::Int(value) => out.push_str(&value.to_string()),
            TermNode::Var(v) => out.push_str(&self.label(*v)),
            TermNode::App(_, list) if let Some(notation) = self.notation(term) => {
                self.application(notation, list, out)
            }
            TermNode::App(fun, list) => {
                out.push_str(&self.wording.symbol(&self.terms.symbol(*fun).name));
                if !list.is_empty() {
                    out.push('(');
                    self.join(list, ", ", 0, out);
                    out.push(')');
                }
            }
            _ if let Some(option) = self.tested_option(term) => {
                self.write(option, 6, out);
                out.push_str(".is_some()");
            }
            TermNode::Not(a) => match self.terms.node(*a) {
                _ if let Some(option) = self.tested_option(*a) => {
                    self.write(option, 6, out);
                    out.push_str(".is_none()");
                }
                TermNode::Eq(x, y) => self.join(&self.literal_last(*x, *y), " ≠ ", own.min(3), out),
                TermNode::Member(x, y) => self.join(&[*x, *y], " ∉ ", own.min(3), out),
                TermNode::Le(x, y) => self.join(&[*y, *x], " < ", own.min(3), out),
                TermNode::Lt(x, y) => self.join(&[*y, *x], " ≤ ", own.min(3), out),
                _ => {
                    out.push('¬');
                    self.write(*a, 6, out);
                }
            },
            TermNode::And(list) => self.join(list, " ∧ ", own, out),
            TermNode::Or(list) if self.is_implication(list) => self.implication(list, out),
            TermNode::Or(list) => self.join(list, " ∨ ", own, out),
            TermNode::Add(list) => self.sum(list, out),
            TermNode::Eq(a, b) => self.join(&self.literal_last(*a, *b), " = ", own, out),
            TermNode::Le(a, b) => self.join(&[*a, *b], " ≤ ", own, out),
            TermNode::Lt(a, b) => self.join(&[*a, *b], " < ", own, out),
            TermNode::Member(a, b) => self.join(&[*a, *b], " ∈ ", own, out),
            TermNode::Mul(k, a) => {
                out.push_str(&format!("{k}·"));
                self.write(*a, own, out);
            }
            TermNode::Ite(c, a, b) => {
                out.push_str("if ");
                self.write(*c, 1, out);
                out.push_str(" then ");
                self.write(*a, 1, out);
                out.push_str(" else ");
                self.write(*b, 1, out);
            }
            TermNode::Forall(vars, body) | TermNode::Exists(vars, body) => {
                out.push(if matches!(self.terms.node(term), TermNode::Forall(..)) {
                    '∀'
                } else {
                    '∃'
                });
                let names: Vec<String> = vars.iter().map(|&v| self.label(v)).collect();
                out.push_str(&names.join(","));
                out.push_str(". ");
                self.write(*body, 0, out);
            }
            TermNode::Card(set) => {
                out.push('|');
                self.write(*set, 0, out);
                out.push('|');
            }
            TermNode::Comprehension(v, body) => {
                out.push_str(&format!("{{{} | ", self.label(*v)));
                self.write(*body, 0, out);
                out.push('}');
            }
        }
    }

    fn notation(&self, term: Term) -> Option<&'a Notation> {
        self.wording.primes.then(|| self.terms.notation(term))?
    }

    /// The notation for the literals directly in a term.
    fn compared_in(&self, term: Term) -> Option<&'a Notation> {
        match *self.terms.node(term) {
            TermNode::Int(_) | TermNode::Ite(..) => self.compared,
            TermNode::Not(a) => self.compared_in(a),
            TermNode::Eq(a, b) | TermNode::Le(a, b) | TermNode::Lt(a, b) => {
                self.notation(a).or(self.notation(b))
            }
            _ => None,
        }
    }

    /// The sides of an equation: `role(i) = Leader` reads better than the reverse.
    fn literal_last(&self, a: Term, b: Term) -> [Term; 2] {
        if self.scope.is_some() && matches!(self.terms.node(a), TermNode::Int(_)) {
            [b, a]
        } else {
            [a, b]
        }
    }

    /// The optional number x, if the term is `0 ≤ x`.
    fn tested_option(&self, term: Term) -> Option<Term> {
        let TermNode::Le(zero, option) = *self.terms.node(term) else { return None };
        let is_test =
            *self.terms.node(zero) == TermNode::Int(0) && self.notation(option)?.is_optional;
        is_test.then_some(option)
    }

    fn application(&self, notation: &Notation, arguments: &[Term], out: &mut String) {
        if notation.is_constant {
            return out.push_str(&notation.template);
        }

        let mut arguments = arguments.iter().copied();
        let mut next = || arguments.next().expect("a template has a place for each argument");
        for character in notation.template.chars() {
            match character {
                Notation::ARGUMENT => self.write(next(), 0, out),
                Notation::POSITION => self.index(next(), out),
                _ => out.push(character),
            }
        }
    }

    fn sum(&self, summands: &[Term], out: &mut String) {
        for (k, &summand) in summands.iter().enumerate() {
            let (sign, operand, level) = match *self.terms.node(summand) {
                TermNode::Mul(-1, negated) if self.scope.is_some() => {
                    (if k == 0 { "−" } else { " − " }, negated, 5)
                }
                _ => (if k == 0 { "" } else { " + " }, summand, 4),
            };
            out.push_str(sign);
            self.write(operand, level, out);
        }
    }

    /// Writes `position − 1`.
    fn index(&self, position: Term, out: &mut String) {
        match self.terms.node(position) {
            TermNode::Int(k) => out.push_str(&k.saturating_sub(1).to_string()),
            TermNode::Add(list)
                if let [rest @ .., last] = &list[..]
                    && *self.terms.node(*last) == TermNode::Int(1) =>
            {
                self.sum(rest, out)
            }
            _ => {
                self.write(position, 4, out);
                out.push_str(" − 1");
            }
        }
    }

    /// What a disjunct negates.
    fn premise(&self, disjunct: Term) -> Option<Term> {
        if let TermNode::Not(premise) = *self.terms.node(disjunct) { Some(premise) } else { None }
    }

    fn is_implication(&self, disjuncts: &[Term]) -> bool {
        let premises = disjuncts.iter().filter_map(|part| self.premise(*part));
        self.scope.is_some() && (1..disjuncts.len()).contains(&premises.count())
    }

    fn implication(&self, disjuncts: &[Term], out: &mut String) {
        let mut premises = vec![];
        let mut conclusions = vec![];
        for &part in disjuncts {
            match self.premise(part).map(|premise| (premise, self.terms.node(premise))) {
                Some((_, TermNode::And(list))) => premises.extend_from_slice(list),
                Some((premise, _)) => premises.push(premise),
                None => conclusions.push(part),
            }
        }

        self.join(&premises, " ∧ ", 2, out);
        out.push_str(" ⇒ ");
        self.join(&conclusions, " ∨ ", 1, out);
    }

    fn join(&self, list: &[Term], between: &str, level: u8, out: &mut String) {
        for (k, &t) in list.iter().enumerate() {
            if k > 0 {
                out.push_str(between);
            }
            self.write(t, level, out);
        }
    }
    fn label(&self, v: Var) -> String {
        let name = self.terms.variable_name(v);
        if let Some(scope) = self.scope {
            let outer = scope.iter().take_while(|outer| **outer != v);
            return match outer.filter(|outer| self.terms.variable_name(**outer) == name).count() {
                0 => name.into(),
                hidden => format!("{name}{}", hidden + 1),
            };
        }

        let own = || format!("{name}{}", v.0);
        self.wording.variables.get(&v).cloned().unwrap_or_else(own)
    }
}
