//! Line breaks for inferred functions, in the manner of rustfmt. An atom is never broken, so that
//! it reads as a unit.
//!
//! Example: a body that is too long for one line gets a block for each quantifier, then a line for
//! each side of `implies`.

use crate::atoms::BODY;
use crate::rust;
use crate::written::Property;

/// The default width of rustfmt.
const WIDTH: usize = 100;
const INDENT: &str = "    ";

/// An implication inside of calls with closures.
#[derive(Clone, Debug)]
pub(super) struct Body {
    /// The calls up to the bodies of their closures, outermost first. Each ends with one
    /// parenthesis after the body.
    pub wrappers: Vec<String>,
    pub premises: Vec<String>,
    pub conclusions: Vec<String>,
}

impl Body {
    /// Puts it in the place of [`BODY`] in one call, or in nested ones.
    pub fn wrap(&mut self, calls: &str) {
        let (mut open, _) = calls.split_once(BODY).expect("a wrapper has a place for the body");
        // The parentheses that are still open belong to these calls, and the parameters of a
        // closure follow each.
        let mut unclosed = vec![];
        open.match_indices(['(', ')']).for_each(|(at, sign)| {
            if sign == "(" { unclosed.push(at) } else { _ = unclosed.pop() }
        });
        let mut wrappers = vec![];
        for at in unclosed.into_iter().rev().skip(1) {
            let (outer, call) =
                open.split_at(at + open[at..].find("| ").expect("a closure has parameters") + 2);
            wrappers.insert(0, call.to_string());
            open = outer;
        }
        wrappers.insert(0, open.to_string());
        self.wrappers.splice(..0, wrappers);
    }
    pub fn rename(&mut self, variable: &str, name: &str) {
        let texts = self.wrappers.iter_mut().chain(&mut self.premises).chain(&mut self.conclusions);
        texts.for_each(|text| *text = rust::rename(text, variable, name));
    }

    pub fn line(&self) -> String {
        self.line_from(0)
    }
    fn line_from(&self, depth: usize) -> String {
        let core = match (self.premises.join(" && "), self.conclusions.join(" || ")) {
            (_, conclusion) if conclusion.is_empty() => "false".into(),
            (premise, conclusion) if premise.is_empty() => conclusion,
            (premise, conclusion) => format!("implies({premise}, {conclusion})"),
        };
        format!(
            "{}{core}{}",
            self.wrappers[depth..].concat(),
            ")".repeat(self.wrappers.len() - depth)
        )
    }

    /// The lines inside of the first `depth` calls.
    fn lines(&self, depth: usize) -> Vec<String> {
        let (line, level) = (self.line_from(depth), depth + 2);
        match self.wrappers.get(depth) {
            _ if fits(&line, level) || self.conclusions.is_empty() => vec![indented(&line, level)],
            Some(call) => [
                vec![indented(&format!("{call}{{"), level)],
                self.lines(depth + 1),
                vec![indented("})", level)],
            ]
            .concat(),
            None if self.premises.is_empty() => joined(&self.conclusions, "||", "", level),
            None => {
                let sides = [
                    joined(&self.premises, "&&", ",", level + 1),
                    joined(&self.conclusions, "||", ",", level + 1),
                ];
                [vec![indented("implies(", level)], sides.concat(), vec![indented(")", level)]]
                    .concat()
            }
        }
    }
}

/// A function of a `#[spec]` block, with its indentation.
pub(super) fn function(mark: &str, name: &str, parameters: &str, body: &Body) -> String {
    let signature = format!("pub fn {name}({parameters}) -> bool {{");
    let mut lines = vec![indented(&format!("#[{mark}]"), 1)];
    if fits(&signature, 1) {
        lines.push(indented(&signature, 1));
    } else {
        lines.push(indented(&format!("pub fn {name}("), 1));
        lines.extend(parameters.split(", ").map(|parameter| indented(&format!("{parameter},"), 2)));
        lines.push(indented(") -> bool {", 1));
    }
    lines.extend(body.lines(0));
    lines.push(indented("}\n", 1));
    lines.join("\n")
}

/// The same with the body of a property.
pub(super) fn copy(mark: &str, name: &str, Property { system, body, .. }: &Property) -> String {
    format!("{INDENT}#[{mark}]\n{INDENT}pub fn {name}({system}: &System<Self>) -> bool {body}\n")
}

fn joined(parts: &[String], operator: &str, end: &str, level: usize) -> Vec<String> {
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

fn fits(line: &str, level: usize) -> bool {
    level * INDENT.len() + line.chars().count() <= WIDTH
}
fn indented(line: &str, level: usize) -> String {
    INDENT.repeat(level) + line
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_bodies_get_a_block_for_each_closure() {
        let conclusions = vec!["a".repeat(50), "b".repeat(50)];
        let mut body = Body { wrappers: vec![], premises: vec!["ready".into()], conclusions };
        body.wrap("m.map(|e| &e.f).is_none_or(|e| e.keys().all(|&k| BODY))");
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
        assert_eq!(function("invariant", "f", "s: &S", &body), expected);
    }
}
