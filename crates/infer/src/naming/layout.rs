//! Line breaks for inferred functions, in the manner of rustfmt. An atom is never broken, so that
//! it reads as a unit.
//!
//! Example: a body that is too long for one line gets a block for each quantifier, then a line for
//! each side of `implies`.

use crate::term::{self, BODY, Term, implies, path};
use crate::written::Property;
use heardof_core::ir::Op;

/// The default width of rustfmt.
const WIDTH: usize = 100;
const INDENT: &str = "    ";

/// An implication inside of calls with closures.
#[derive(Clone, Debug)]
pub(super) struct Body {
    /// The calls around [`BODY`], outermost first.
    pub wrappers: Vec<Term>,
    pub premises: Vec<Term>,
    pub conclusions: Vec<Term>,
}

impl Body {
    /// Puts it in the place of [`BODY`] in one call, or in nested ones.
    pub(crate) fn wrap(&mut self, calls: &Term) {
        let inner = calls.parts().last().and_then(|closure| closure.parts().last());
        let inner = inner.expect("a wrapper ends with a closure");
        if *inner != BODY {
            self.wrap(inner);
        }
        self.wrappers.insert(0, calls.replace(inner, &BODY));
    }
    pub(crate) fn rename(&mut self, variable: &Term, name: &Term) {
        let terms = self.wrappers.iter_mut().chain(&mut self.premises).chain(&mut self.conclusions);
        terms.for_each(|term| *term = term.replace(variable, name));
    }

    pub(crate) fn whole(&self) -> Term {
        self.inside(0)
    }
    fn inside(&self, depth: usize) -> Term {
        let conclusion = term::joined(Op::Or, self.conclusions.clone());
        let core = conclusion.map_or(path("false"), |it| implies(&self.premises, &it));
        self.wrappers[depth..].iter().rfold(core, |body, call| call.replace(&BODY, &body))
    }

    /// The lines inside of the first `depth` calls.
    fn lines(&self, depth: usize) -> Vec<String> {
        let (line, level) = (self.inside(depth).to_string(), depth + 2);
        match self.wrappers.get(depth) {
            _ if fits(&line, level) || self.conclusions.is_empty() => vec![indented(&line, level)],
            Some(call) => {
                block(&format!("{}{{", call.opening()), self.lines(depth + 1), "})", level)
            }
            None if self.premises.is_empty() => joined(&self.conclusions, Op::Or, "", level),
            None => {
                let mut sides = joined(&self.premises, Op::And, ",", level + 1);
                sides.extend(joined(&self.conclusions, Op::Or, ",", level + 1));
                block("implies(", sides, ")", level)
            }
        }
    }
}

/// A function of a `#[spec]` block, with its indentation.
pub(super) fn function(mark: &str, name: &str, parameters: &[String], body: &Body) -> String {
    let signature = format!("pub fn {name}({}) -> bool {{", parameters.join(", "));
    let mut lines = vec![indented(&format!("#[{mark}]"), 1)];
    if fits(&signature, 1) {
        lines.push(indented(&signature, 1));
    } else {
        let parameters = parameters.iter().map(|parameter| indented(&format!("{parameter},"), 2));
        lines.extend(block(&format!("pub fn {name}("), parameters.collect(), ") -> bool {", 1));
    }
    lines.extend(body.lines(0));
    lines.push(indented("}\n", 1));
    lines.join("\n")
}

/// The same with the body of a property.
pub(super) fn copy(mark: &str, name: &str, Property { system, body, .. }: &Property) -> String {
    format!("{INDENT}#[{mark}]\n{INDENT}pub fn {name}({system}: &System<Self>) -> bool {body}\n")
}

fn joined(parts: &[Term], op: Op, end: &str, level: usize) -> Vec<String> {
    let parts = Vec::from_iter(parts.iter().map(|it| it.within(op.strength())));
    let operator = op.symbol();
    let line = parts.join(&format!(" {operator} ")) + end;
    if fits(&line, level) {
        return vec![indented(&line, level)];
    }
    let part = |(position, part): (usize, &String)| {
        let end = if position + 1 == parts.len() { end } else { "" };
        if position == 0 {
            indented(&format!("{part}{end}"), level)
        } else {
            indented(&format!("{operator} {part}{end}"), level + 1)
        }
    };
    parts.iter().enumerate().map(part).collect()
}

/// The `inner` lines between an opening line and a closing one.
fn block(opening: &str, inner: Vec<String>, closing: &str, level: usize) -> Vec<String> {
    [vec![indented(opening, level)], inner, vec![indented(closing, level)]].concat()
}
fn fits(line: &str, level: usize) -> bool {
    level * INDENT.len() + line.chars().count() <= WIDTH
}
fn indented(line: &str, level: usize) -> String {
    INDENT.repeat(level) + line
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::term::{E, K, M};

    #[test]
    fn long_bodies_get_a_block_for_each_closure() {
        let conclusions = vec![path("a".repeat(50)), path("b".repeat(50))];
        let mut body = Body { wrappers: vec![], premises: vec![path("ready")], conclusions };
        let keys = E.get("keys").with("all", &K.reference(), &BODY);
        body.wrap(&M.with("map", &E, &E.field("f").reference()).with("is_none_or", &E, &keys));
        let (a, b) = (&body.conclusions[0], &body.conclusions[1]);
        let expected = format!(
            "    #[invariant]
    pub fn f(s: &S) -> bool {{
        m.map(|e| &e.f).is_none_or(|e| {{
            e.keys().all(|&k| {{
                implies(
                    ready,
                    {a}
                        || {b},
                )
            }})
        }})
    }}
"
        );
        assert_eq!(function("invariant", "f", &["s: &S".into()], &body), expected);
    }
}
