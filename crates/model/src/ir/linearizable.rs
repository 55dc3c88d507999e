//! The problems `Linearizable`, `AtomicRegister` and `AtomicObject` in the IR.
//!
//! The property `linearizable` is about a whole run, which no formula can state. So each tool asks
//! [`Algorithm::linearizable`] for it, and judges the run in addition to the formula.

use super::reserved::REFUSES;
use super::{Algorithm, ExprNode, Function, Speaks, SpecText};

const OBJECT: &str = "Linearizable";
const OBJECT_METHODS: [&str; 4] = ["initial_object", "execute", "pending", "answer"];

/// A problem whose properties together imply `linearizable`.
struct Order {
    problem: &'static str,
    methods: &'static [&'static str],
    properties: &'static [&'static str],
}

const ATOMIC_OBJECT: Order = Order {
    problem: "AtomicObject",
    methods: &[
        "calls",
        "call_number",
        "length",
        "call_at",
        "position_of",
        "object_after",
        "read_position",
        "is_refusal",
    ],
    properties: &[
        "calls_recorded",
        "order_grows",
        "one_order",
        "takes_effect",
        "fresh_reads",
        "right_answers",
    ],
};
const ATOMIC_REGISTER: Order = Order {
    problem: "AtomicRegister",
    methods: &["write_of", "writes", "writing", "position_of", "version_of", "returned_to"],
    properties: &["is_register", "writes_recorded", "write_order", "read_order", "right_answers"],
};

impl SpecText {
    fn is_of(&self, problem: &str) -> bool {
        self.problem.as_deref() == Some(problem)
    }
}

impl Algorithm {
    /// The index of the property `linearizable`, if the algorithm claims the problem of the library.
    /// A user's problem of that name has other methods.
    pub fn linearizable(&self) -> Option<usize> {
        let index = self.specs.iter().position(|spec| {
            spec.is_of(OBJECT) && spec.name == "linearizable" && spec.speaks == Speaks::Step
        })?;
        OBJECT_METHODS.iter().all(|name| self.function(name).is_some()).then_some(index)
    }

    /// The properties that together imply `linearizable`, if the algorithm claims them.
    pub fn linearization_order(&self) -> Option<&'static [&'static str]> {
        self.order().map(|order| order.properties)
    }

    /// Whether these are the properties of `AtomicObject`.
    pub fn claims_atomic_object(&self) -> bool {
        self.order().is_some_and(|order| order.problem == ATOMIC_OBJECT.problem)
    }

    fn order(&self) -> Option<&'static Order> {
        [&ATOMIC_REGISTER, &ATOMIC_OBJECT].into_iter().find(|order| {
            let is_claimed =
                |name: &&str| self.spec(name).is_some_and(|it| it.is_of(order.problem));
            order.properties.iter().all(is_claimed)
        })
    }

    /// Whether `spec` is a function of one of these problems of the library.
    pub fn is_of_object(&self, spec: &SpecText) -> bool {
        spec.is_of(OBJECT) && self.linearizable().is_some()
            || self.order().is_some_and(|order| spec.is_of(order.problem))
    }

    /// The helpers that only these problems use. The fingerprint omits them, so that an
    /// algorithm with stored data can begin to claim the problems.
    pub(super) fn helpers_of_object(&self) -> Vec<&str> {
        if self.linearizable().is_none() {
            return vec![];
        }

        let of_order = self.order().map_or(&[][..], |order| order.methods);
        let methods = OBJECT_METHODS.iter().chain(of_order).chain(&[REFUSES]);
        let mut own = self.with_callees(methods.filter_map(|name| self.function(name)).collect());

        let is_claim =
            |spec: &&SpecText| self.is_of_object(spec) || spec.is_of(ATOMIC_REGISTER.problem);
        let claims = self.specs.iter().filter(is_claim);
        let claims = Vec::from_iter(claims.map(|spec| &spec.function));
        let others = self.all_functions().filter(|f| !has(&own, f) && !has(&claims, f));
        let shared = self.with_callees(others.collect());

        own.retain(|function| !has(&shared, function));
        own.iter().map(|function| function.name.as_str()).collect()
    }

    /// `found`, and the helpers that they may call, directly or not.
    fn with_callees<'a>(&'a self, mut found: Vec<&'a Function>) -> Vec<&'a Function> {
        let mut next = 0;
        while let Some(caller) = found.get(next).copied() {
            for helper in &self.functions {
                if !has(&found, helper) && may_call(caller, &helper.name) {
                    found.push(helper);
                }
            }
            next += 1;
        }
        found
    }
}

fn has(functions: &[&Function], wanted: &Function) -> bool {
    functions.iter().any(|function| std::ptr::eq(*function, wanted))
}

/// The IR has no types, so the last segment of a name decides. A default is used without its name.
fn may_call(caller: &Function, helper: &str) -> bool {
    let Ok(body) = &caller.body else { return true };
    let wanted = helper.rsplit("::").next();

    let mut calls = wanted == Some("default");
    body.walk(&mut |e| {
        if let ExprNode::Call(name, _) | ExprNode::Method(name, ..) = &e.node {
            calls |= name.rsplit("::").next() == wanted;
        }
    });
    calls
}
