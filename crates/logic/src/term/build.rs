//! Constructors: they simplify as they build, and every term is built through them.
//!
//! Worked example: `and([a, true, and([b, a])])` is `a ∧ b`; `member(e, {j | x(j) = v})` is
//! `x(e) = v`.

use super::{Fun, Sort, Term, TermNode, Terms, Var};
use crate::limit::representable;

impl Terms {
    /// A truth value.
    pub fn bool(&mut self, value: bool) -> Term {
        self.intern(TermNode::Bool(value))
    }
    /// An integer.
    pub fn int(&mut self, value: i64) -> Term {
        self.intern(TermNode::Int(value))
    }
    /// A bound variable as a term.
    pub fn var(&mut self, var: Var) -> Term {
        self.intern(TermNode::Var(var))
    }
    /// A function applied.
    ///
    /// # Panics
    /// When the number or the sorts of the arguments are not the declared ones: the caller's error.
    pub fn app(&mut self, fun: Fun, arguments: &[Term]) -> Term {
        let symbol = self.symbol(fun);
        let fits = symbol.arguments.len() == arguments.len()
            && symbol.arguments.iter().zip(arguments).all(|(&sort, &a)| self.fits(a, sort));
        assert!(fits, "{} takes {:?}", symbol.name, symbol.arguments);
        self.intern(TermNode::App(fun, arguments.into()))
    }
    /// A constant.
    pub fn constant(&mut self, fun: Fun) -> Term {
        self.app(fun, &[])
    }
    /// The number of processes.
    pub fn n(&mut self) -> Term {
        let n = self.find("n").expect("declared with the terms");
        self.constant(n)
    }
    /// Whether `term` may stand where `sort` is asked for: literals fit every number sort.
    pub fn fits(&self, term: Term, sort: Sort) -> bool {
        self.sort(term) == sort || (sort.is_number() && matches!(self.node(term), TermNode::Int(_)))
    }

    /// `¬a`.
    pub fn not(&mut self, a: Term) -> Term {
        match *self.node(a) {
            TermNode::Bool(value) => self.bool(!value),
            TermNode::Not(inner) => inner,
            _ => self.intern(TermNode::Not(a)),
        }
    }
    /// The conjunction.
    pub fn and(&mut self, parts: impl IntoIterator<Item = Term>) -> Term {
        self.junction(parts, true)
    }
    /// The disjunction.
    pub fn or(&mut self, parts: impl IntoIterator<Item = Term>) -> Term {
        self.junction(parts, false)
    }
    /// `a ⇒ b`.
    pub fn implies(&mut self, a: Term, b: Term) -> Term {
        let not_a = self.not(a);
        self.or([not_a, b])
    }
    fn junction(&mut self, parts: impl IntoIterator<Item = Term>, conjunction: bool) -> Term {
        let mut flat: Vec<Term> = Vec::new();
        for part in parts {
            match self.node(part) {
                TermNode::Bool(value) if *value == conjunction => {}
                TermNode::Bool(_) => return part,
                TermNode::And(list) if conjunction => flat.extend(list.iter()),
                TermNode::Or(list) if !conjunction => flat.extend(list.iter()),
                _ => flat.push(part),
            }
        }
        let mut seen = std::collections::BTreeSet::new();
        flat.retain(|&part| seen.insert(part));
        for &part in &flat {
            if let TermNode::Not(inner) = *self.node(part)
                && seen.contains(&inner)
            {
                return self.bool(!conjunction);
            }
        }
        if !conjunction {
            self.absorb(&mut flat);
        }
        match (flat.len(), conjunction) {
            (0, _) => self.bool(conjunction),
            (1, _) => flat[0],
            (_, true) => self.intern(TermNode::And(flat.into())),
            (_, false) => self.intern(TermNode::Or(flat.into())),
        }
    }
    /// `¬a ∨ (a ∧ b)` is `¬a ∨ b`: of a conjunction beside its own premise's negation the premise
    /// says nothing new.
    fn absorb(&mut self, parts: &mut [Term]) {
        for k in 0..parts.len() {
            let TermNode::And(list) = self.node(parts[k]).clone() else { continue };
            let mut kept = list.to_vec();
            for (other, &sibling) in parts.iter().enumerate() {
                if other != k {
                    let premise = self.not(sibling);
                    kept.retain(|&c| c != premise);
                }
            }
            if !kept.is_empty() && kept.len() < list.len() {
                parts[k] = self.and(kept);
            }
        }
    }
    /// `if c then a else b`, of any sort but sets.
    pub fn ite(&mut self, c: Term, a: Term, b: Term) -> Term {
        match *self.node(c) {
            TermNode::Bool(true) => return a,
            TermNode::Bool(false) => return b,
            TermNode::Not(inner) => return self.ite(inner, b, a),
            _ if a == b => return a,
            _ => {}
        }
        match (self.node(a).clone(), self.node(b).clone()) {
            (TermNode::Bool(true), _) => self.or([c, b]),
            (TermNode::Bool(false), _) => {
                let not_c = self.not(c);
                self.and([not_c, b])
            }
            (_, TermNode::Bool(true)) => self.implies(c, a),
            (_, TermNode::Bool(false)) => self.and([c, a]),
            // One condition for one alternative: if c then (if d then x else y) else y.
            (TermNode::Ite(d, x, y), _) if y == b => {
                let both = self.and([c, d]);
                self.ite(both, x, b)
            }
            _ => self.intern(TermNode::Ite(c, a, b)),
        }
    }
    /// `a = b`; `⇔` between formulas, extensional between sets.
    pub fn eq(&mut self, a: Term, b: Term) -> Term {
        if a == b {
            return self.bool(true);
        }
        if self.sort(a).element().is_some() {
            return self.same_set(a, b);
        }
        match (self.node(a).clone(), self.node(b).clone()) {
            (TermNode::Int(_), TermNode::Int(_)) => self.bool(false),
            (TermNode::Bool(true), _) => b,
            (_, TermNode::Bool(true)) => a,
            (TermNode::Bool(false), _) => self.not(b),
            (_, TermNode::Bool(false)) => self.not(a),
            _ => self.intern(TermNode::Eq(a.min(b), a.max(b))),
        }
    }
    /// `a ≤ b`.
    pub fn le(&mut self, a: Term, b: Term) -> Term {
        match (self.node(a), self.node(b)) {
            (TermNode::Int(x), TermNode::Int(y)) => {
                let holds = x <= y;
                self.bool(holds)
            }
            _ if a == b => self.bool(true),
            _ => self.intern(TermNode::Le(a, b)),
        }
    }
    /// `a < b`.
    pub fn lt(&mut self, a: Term, b: Term) -> Term {
        match (self.node(a), self.node(b)) {
            (TermNode::Int(x), TermNode::Int(y)) => {
                let holds = x < y;
                self.bool(holds)
            }
            _ if a == b => self.bool(false),
            _ => self.intern(TermNode::Lt(a, b)),
        }
    }
    /// The sum.
    pub fn add(&mut self, parts: impl IntoIterator<Item = Term>) -> Term {
        let mut constant = 0i64;
        let mut flat = Vec::new();
        let mut pending: Vec<Term> = parts.into_iter().collect();
        pending.reverse();
        while let Some(part) = pending.pop() {
            match self.node(part) {
                TermNode::Int(k) => constant = representable(constant.checked_add(*k)),
                TermNode::Add(list) => pending.extend(list.iter().rev()),
                _ => flat.push(part),
            }
        }
        if constant != 0 || flat.is_empty() {
            let k = self.int(constant);
            flat.push(k);
        }
        if flat.len() == 1 { flat[0] } else { self.intern(TermNode::Add(flat.into())) }
    }
    /// `k · a`.
    pub fn times(&mut self, k: i64, a: Term) -> Term {
        match *self.node(a) {
            _ if k == 0 => self.int(0),
            _ if k == 1 => a,
            TermNode::Int(x) => self.int(representable(k.checked_mul(x))),
            TermNode::Mul(j, inner) => self.times(representable(k.checked_mul(j)), inner),
            _ => self.intern(TermNode::Mul(k, a)),
        }
    }
    /// `a - b`.
    pub fn minus(&mut self, a: Term, b: Term) -> Term {
        let negative = self.times(-1, b);
        self.add([a, negative])
    }

    /// `∀ variables. body`.
    pub fn forall(&mut self, variables: &[Var], body: Term) -> Term {
        self.quantify(variables, body, true)
    }
    /// `∃ variables. body`.
    pub fn exists(&mut self, variables: &[Var], body: Term) -> Term {
        self.quantify(variables, body, false)
    }
    fn quantify(&mut self, variables: &[Var], body: Term, universal: bool) -> Term {
        let used: Vec<Var> =
            variables.iter().copied().filter(|v| self.free(body).contains(v)).collect();
        // No universe is empty, so that a variable that does not occur binds nothing.
        if used.is_empty() {
            return body;
        }
        let body = self.without_binders_of(&used, body);
        match (self.node(body).clone(), universal) {
            (TermNode::Forall(inner, body), true) | (TermNode::Exists(inner, body), false) => {
                let all: Vec<Var> = used.into_iter().chain(inner.iter().copied()).collect();
                self.intern(if universal {
                    TermNode::Forall(all.into(), body)
                } else {
                    TermNode::Exists(all.into(), body)
                })
            }
            (_, true) => self.intern(TermNode::Forall(used.into(), body)),
            (_, false) => self.intern(TermNode::Exists(used.into(), body)),
        }
    }

    /// `{ variable | body }`.
    pub fn comprehension(&mut self, variable: Var, body: Term) -> Term {
        // η: {e | e ∈ S} is S.
        if let TermNode::Member(e, set) = *self.node(body)
            && *self.node(e) == TermNode::Var(variable)
            && !self.free(set).contains(&variable)
        {
            return set;
        }
        let body = self.without_binders_of(&[variable], body);
        self.intern(TermNode::Comprehension(variable, body))
    }
    /// `element ∈ set`; a comprehension's body is put in its place.
    pub fn member(&mut self, element: Term, set: Term) -> Term {
        match *self.node(set) {
            TermNode::Comprehension(variable, body) => {
                self.substitute(body, &[(variable, element)])
            }
            _ => self.intern(TermNode::Member(element, set)),
        }
    }
    /// `|set|`.
    pub fn card(&mut self, set: Term) -> Term {
        if let TermNode::Comprehension(variable, body) = *self.node(set)
            && let TermNode::Bool(all) = *self.node(body)
            && (self.variable_sort(variable) == Sort::Process || !all)
        {
            return if all { self.n() } else { self.int(0) };
        }
        self.intern(TermNode::Card(set))
    }
    fn pointwise(&mut self, sets: &[Term], of: impl Fn(&mut Terms, Vec<Term>) -> Term) -> Term {
        let element = self.sort(sets[0]).element().expect("a set");
        let variable = self.variable("e", element);
        let e = self.var(variable);
        let members = sets.iter().map(|&set| self.member(e, set)).collect();
        let body = of(self, members);
        self.comprehension(variable, body)
    }
    /// `a ∪ b`.
    pub fn union(&mut self, a: Term, b: Term) -> Term {
        self.pointwise(&[a, b], |t, m| t.or(m))
    }
    /// `a ∩ b`.
    pub fn intersection(&mut self, a: Term, b: Term) -> Term {
        self.pointwise(&[a, b], |t, m| t.and(m))
    }
    /// `a ∖ b`.
    pub fn difference(&mut self, a: Term, b: Term) -> Term {
        self.pointwise(&[a, b], |t, m| {
            let not_b = t.not(m[1]);
            t.and([m[0], not_b])
        })
    }
    /// `∅`, of elements of `sort`.
    pub fn empty_set(&mut self, sort: Sort) -> Term {
        let variable = self.variable("e", sort);
        let no = self.bool(false);
        self.comprehension(variable, no)
    }
    /// The set of all processes.
    pub fn universe(&mut self) -> Term {
        let variable = self.variable("e", Sort::Process);
        let yes = self.bool(true);
        self.comprehension(variable, yes)
    }
    /// `{ element }`.
    pub fn singleton(&mut self, element: Term, sort: Sort) -> Term {
        let variable = self.variable("e", sort);
        let e = self.var(variable);
        let same = self.eq(e, element);
        self.comprehension(variable, same)
    }
    /// `a ⊆ b`.
    pub fn subset(&mut self, a: Term, b: Term) -> Term {
        let element = self.sort(a).element().expect("a set");
        let variable = self.variable("e", element);
        let e = self.var(variable);
        let (in_a, in_b) = (self.member(e, a), self.member(e, b));
        let body = self.implies(in_a, in_b);
        self.forall(&[variable], body)
    }
    fn same_set(&mut self, a: Term, b: Term) -> Term {
        let element = self.sort(a).element().expect("a set");
        let variable = self.variable("e", element);
        let e = self.var(variable);
        let (in_a, in_b) = (self.member(e, a), self.member(e, b));
        let same = self.eq(in_a, in_b);
        let members = self.forall(&[variable], same);
        let (card_a, card_b) = (self.card(a), self.card(b));
        let sizes = self.eq(card_a, card_b);
        self.and([members, sizes])
    }

    /// Puts terms in the place of free variables. A binder that would capture one of their
    /// variables is renamed.
    pub fn substitute(&mut self, term: Term, map: &[(Var, Term)]) -> Term {
        let mut memo = std::collections::BTreeMap::new();
        self.substitute_within(term, map, &mut memo)
    }
    fn substitute_within(
        &mut self,
        term: Term,
        map: &[(Var, Term)],
        memo: &mut std::collections::BTreeMap<Term, Term>,
    ) -> Term {
        if !map.iter().any(|(v, _)| self.free(term).contains(v)) {
            return term;
        }
        if let TermNode::Var(v) = *self.node(term) {
            return map.iter().find(|(from, _)| *from == v).map_or(term, |&(_, to)| to);
        }
        if let Some(&done) = memo.get(&term) {
            return done;
        }
        let node = self.node(term).clone();
        let clashes = |(from, to): &(Var, Term)| {
            node.binders().iter().any(|v| v == from || self.free(*to).contains(v))
        };
        let result = if map.iter().any(clashes) {
            let mut needed = map.to_vec();
            needed.retain(|(from, _)| self.free(term).contains(from));
            let apart = if needed.iter().any(clashes) { self.renamed(term) } else { term };
            self.substitute(apart, &needed)
        } else {
            let children = self.children(term).into_iter();
            let children = Vec::from_iter(children.map(|c| self.substitute_within(c, map, memo)));
            self.rebuild(&node, &children)
        };
        memo.insert(term, result);
        result
    }
    /// Rebuilds `term` bottom-up; where `rule` answers, its answer stands for the node (and is not
    /// rebuilt).
    pub fn replace(
        &mut self,
        term: Term,
        memo: &mut std::collections::BTreeMap<Term, Term>,
        rule: &dyn Fn(&mut Terms, &TermNode) -> Option<Term>,
    ) -> Term {
        if let Some(&done) = memo.get(&term) {
            return done;
        }
        let node = self.node(term).clone();
        let result = match rule(self, &node) {
            Some(answer) => answer,
            None => {
                let children: Vec<Term> =
                    self.children(term).into_iter().map(|c| self.replace(c, memo, rule)).collect();
                self.rebuild(&node, &children)
            }
        };
        memo.insert(term, result);
        result
    }
    /// The term with other function symbols of the same sorts.
    pub fn replace_symbols(
        &mut self,
        term: Term,
        map: &std::collections::BTreeMap<super::Fun, super::Fun>,
        memo: &mut std::collections::BTreeMap<Term, Term>,
    ) -> Term {
        if let Some(&done) = memo.get(&term) {
            return done;
        }
        let node = self.node(term).clone();
        let children: Vec<Term> =
            self.children(term).into_iter().map(|c| self.replace_symbols(c, map, memo)).collect();
        let result = match node {
            TermNode::App(fun, _) => self.app(map.get(&fun).copied().unwrap_or(fun), &children),
            _ => self.rebuild(&node, &children),
        };
        memo.insert(term, result);
        result
    }
    /// `node` with other children, in the order of [`Terms::children`].
    pub fn rebuild(&mut self, node: &TermNode, c: &[Term]) -> Term {
        match node {
            TermNode::Bool(_) | TermNode::Int(_) | TermNode::Var(_) => self.intern(node.clone()),
            TermNode::App(fun, _) => self.app(*fun, c),
            TermNode::And(_) => self.and(c.iter().copied()),
            TermNode::Or(_) => self.or(c.iter().copied()),
            TermNode::Add(_) => self.add(c.iter().copied()),
            TermNode::Not(_) => self.not(c[0]),
            TermNode::Mul(k, _) => self.times(*k, c[0]),
            TermNode::Forall(vars, _) => self.forall(vars, c[0]),
            TermNode::Exists(vars, _) => self.exists(vars, c[0]),
            TermNode::Card(_) => self.card(c[0]),
            TermNode::Comprehension(var, _) => self.comprehension(*var, c[0]),
            TermNode::Eq(..) => self.eq(c[0], c[1]),
            TermNode::Le(..) => self.le(c[0], c[1]),
            TermNode::Lt(..) => self.lt(c[0], c[1]),
            TermNode::Member(..) => self.member(c[0], c[1]),
            TermNode::Ite(..) => self.ite(c[0], c[1], c[2]),
        }
    }
}
