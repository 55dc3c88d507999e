//! Restructures `return`, `?`, `break` and `continue` into `if` and `match`.
//!
//! What follows a statement with an exit moves into the only branch that goes on:
//! `if c { return; } rest` becomes `if c { } else { rest }`. If several branches go on, or if the
//! exit leaves a loop, a flag records the exit:
//!
//! ```text
//! for x in v { if x > 1 { return false; } } true
//! let done = false; for x in v { if x > 1 { done = true } } until done; if done { false } else { true }
//! ```
//!
//! Only code of at most [`MAX_COPIED_NODES`] is copied, so the result is linear in the size of the
//! source.

use super::hygiene::tagged;
use super::text::{CHECKED, UNCHANGEABLE, some_pattern};
use super::tree::{FIELD_VALUE, Tree};
use crate::sexp::quoted;
use std::collections::VecDeque;
use std::mem::take;

/// How many nodes code may have that is copied into several branches instead of being guarded by a
/// flag.
const MAX_COPIED_NODES: usize = 4;
/// How many statements with exits may be nested or follow each other. Each adds a level to the
/// text.
const MAX_NESTING: usize = 200;

/// The state of the pass.
pub(crate) struct Exits {
    /// The last id of a variable or label.
    pub id: usize,
    /// The scope whose value is an `Outbox`, which no `Option` can hold.
    pub outbox: Option<String>,
    pub nesting: usize,
    pub is_too_deep: bool,
}

/// The variables that record the exits to one scope: those with one constant value, or those with a
/// computed one.
struct Flag {
    label: String,
    at: String,
    name: String,
    value: Recorded,
}

enum Recorded {
    /// The flag is a `bool`.
    Constant(Tree),
    /// The flag is an `Option` of the value.
    Optional,
    /// The flag is a `bool`, and this variable has the value.
    Outbox(String),
}

impl Exits {
    /// Removes the scopes, loops and exits of a body.
    pub(crate) fn eliminate(&mut self, body: &mut Tree) {
        body.rewrite(&mut |tree| match tree.head.as_str() {
            "scope" => *tree = self.close(&tree.word, tree.parts.remove(0)),
            "loop" => *tree = self.repeat(take(tree)),
            "block" => cut_after_divergence(&mut tree.parts),
            _ => {}
        });
    }

    fn fresh(&mut self, name: &str) -> String {
        self.id += 1;
        tagged(name, self.id)
    }

    /// The loop, and after it the exits that leave its body.
    fn repeat(&mut self, Tree { at, word: label, mut parts, .. }: Tree) -> Tree {
        let mut body = parts[1].parts.remove(0);
        let flags =
            self.record(&mut body, &|target| target != label, &exit(&at, &label, unit(&at)));
        parts[1].parts.push(self.close(&label, body));
        parts.extend(
            flags.iter().map(Flag::is_set).reduce(|a, b| Tree::new("op", &at, "||", vec![a, b])),
        );
        let statements = self.with_flags(&flags, Tree::new("for", &at, "", parts));
        block(&at, statements)
    }

    /// Replaces the exits to the labels that `is_recorded` by an assignment to a flag, followed by
    /// `instead`.
    fn record(
        &mut self,
        tree: &mut Tree,
        is_recorded: &dyn Fn(&str) -> bool,
        instead: &Tree,
    ) -> Vec<Flag> {
        let mut flags: Vec<Flag> = vec![];
        tree.rewrite(&mut |node| {
            if node.head != "exit" || !is_recorded(&node.word) {
                return;
            }
            let value = node.parts.remove(0);
            let k = flags
                .iter()
                .position(|flag| flag.label == node.word && flag.constant() == constant(&value))
                .unwrap_or(flags.len());
            if k == flags.len() {
                flags.push(self.flag(node, &value));
            }
            let mut statements = flags[k].assignments(&node.at, value);
            statements.push(instead.clone());
            *node = block(&node.at, statements);
        });
        flags
    }

    fn flag(&mut self, exit: &Tree, value: &Tree) -> Flag {
        let (name, value) = match constant(value) {
            Some(_) => ("done", Recorded::Constant(value.clone())),
            None if self.outbox.as_ref() == Some(&exit.word) => {
                ("done", Recorded::Outbox(self.fresh("result")))
            }
            None => ("result", Recorded::Optional),
        };
        Flag { label: exit.word.clone(), at: exit.at.clone(), name: self.fresh(name), value }
    }

    /// The declarations of the flags, the statement that sets them, and the exits that they stand
    /// for.
    fn with_flags(&mut self, flags: &[Flag], statement: Tree) -> Vec<Tree> {
        let resumed: Vec<Tree> =
            flags.iter().map(|flag| flag.resume(&self.fresh("value"))).collect();
        flags.iter().flat_map(Flag::declarations).chain([statement]).chain(resumed).collect()
    }

    /// The value of the scope `label` with this body, without exits to it.
    fn close(&mut self, label: &str, body: Tree) -> Tree {
        if !leaves(&body, label) {
            return body;
        }
        self.statements(label, &body.at.clone(), VecDeque::from([body]))
    }

    /// The value of statements that end the scope `label`.
    fn statements(&mut self, label: &str, at: &str, mut rest: VecDeque<Tree>) -> Tree {
        self.is_too_deep |= self.nesting == MAX_NESTING;
        if self.is_too_deep {
            return unit(at);
        }
        self.nesting += 1;
        let mut done = vec![];
        while let Some(statement) = rest.pop_front() {
            if statement.diverges() {
                rest.clear();
            }
            if !leaves(&statement, label) {
                done.push(statement);
                continue;
            }
            let (pattern, mut value) = unbound(statement);
            let pattern = pattern.filter(|_| !rest.is_empty());
            let mut next = vec![];
            if value.head == "block" {
                next = value.parts;
                let last = next.pop();
                next.extend(last.map(|last| bound(pattern.as_deref(), last)));
            } else if self.expose(label, &mut value, &mut next) {
                next.push(bound(pattern.as_deref(), value));
            } else if value.head == "exit" {
                done.push(value.parts.remove(0));
            } else if can_distribute(&value, pattern.as_deref(), &rest) {
                done.push(self.distribute(label, value, pattern.as_deref(), &take(&mut rest)));
            } else {
                next = self.join(label, value, pattern.as_deref(), &mut rest);
            }
            next.into_iter().rev().for_each(|statement| rest.push_front(statement));
        }
        self.nesting -= 1;
        cut_after_divergence(&mut done);
        block(at, done)
    }

    /// Moves the statements that follow a choice into its branches.
    fn distribute(
        &mut self,
        label: &str,
        mut choice: Tree,
        pattern: Option<&str>,
        rest: &VecDeque<Tree>,
    ) -> Tree {
        let at = choice.at.clone();
        for part in &mut choice.parts[1..] {
            let branch = if part.head == "arm" {
                part.parts.last_mut().expect("an arm has a body")
            } else {
                part
            };
            let mut statements = if branch.diverges() { VecDeque::new() } else { rest.clone() };
            let pattern = pattern.filter(|_| !statements.is_empty());
            statements.push_front(bound(pattern, take(branch)));
            *branch = self.statements(label, &at, statements);
        }
        let does_nothing = choice.head == "if"
            && choice.parts[0].is_atom()
            && choice.parts[1..].iter().all(|part| part.head == "unit");
        if does_nothing { unit(&at) } else { choice }
    }

    /// Statements for a choice with several branches that go on: it runs to its end, and one test
    /// decides whether to leave.
    fn join(
        &mut self,
        label: &str,
        mut choice: Tree,
        pattern: Option<&str>,
        rest: &mut VecDeque<Tree>,
    ) -> Vec<Tree> {
        let (at, inner) = (choice.at.clone(), self.fresh("scope"));
        let Some(pattern) = pattern else {
            let flags =
                self.record(&mut choice, &|target| target == label, &exit(&at, &inner, unit(&at)));
            let closed = self.close(&inner, block(&at, vec![choice, unit(&at)]));
            return self.with_flags(&flags, closed);
        };
        let (value, outcome, skip) =
            (self.fresh("value"), self.fresh("outcome"), exit(&at, &inner, none(&at)));
        let only = only_exit(&choice, label);
        if only.is_some() {
            choice.rewrite(&mut |node| {
                if node.is("exit", label) {
                    *node = skip.clone();
                }
            });
        }
        let flags = self.record(&mut choice, &|target| target == label, &skip);
        let closed = self.close(
            &inner,
            block(&at, vec![bound(Some(&value), choice), Tree::some(&at, Tree::atom(&value))]),
        );
        let mut statements = self.with_flags(&flags, bound(Some(&outcome), closed));
        statements.push(match only {
            Some(leave) => {
                let test =
                    Tree::new("letc", &at, &some_pattern(pattern), vec![Tree::atom(&outcome)]);
                branch("", test, block(&at, take(rest).into()), leave)
            }
            None => {
                bound(Some(pattern), Tree::new("method", &at, "unwrap", vec![Tree::atom(&outcome)]))
            }
        });
        statements
    }

    /// Takes one step towards an exit, or a choice whose exits are in its branches. False if
    /// `value` is one already.
    fn expose(&mut self, label: &str, value: &mut Tree, before: &mut Vec<Tree>) -> bool {
        let at = value.at.clone();
        match value.head.as_str() {
            "if" if leaves(&value.parts[0], label) => {
                *value = self.split_condition(label, take(value), before)
            }
            "exit" | "match" if leaves(&value.parts[0], label) => {
                self.hoist(label, &mut value.parts[0], before)
            }
            "if" => return merge_conditions(value),
            "exit" | "match" => return false,
            _ if is_lazy(value, label) => {
                let (right, left) = (value.parts.remove(1), value.parts.remove(0));
                let [then, otherwise] = if value.word == "&&" {
                    [right, Tree::atom("false")]
                } else {
                    [Tree::atom("true"), right]
                };
                *value = branch(&at, left, then, otherwise);
            }
            _ => self.hoist_operands(label, value, before),
        }
        true
    }

    /// `if a && b { .. }` with an exit in `b` is `if a { if b { .. } }`, and an exit in `a`
    /// precedes the `if`.
    fn split_condition(
        &mut self,
        label: &str,
        Tree { at, mut parts, .. }: Tree,
        before: &mut Vec<Tree>,
    ) -> Tree {
        let (otherwise, then) = (parts.remove(2), parts.remove(1));
        let mut first = conjuncts(parts.remove(0));
        let k = first.iter().position(|conjunct| leaves(conjunct, label)).unwrap_or(0);

        // A check always succeeds. It must add no `if`, which would change the fingerprint.
        if first[..k].iter().all(|conjunct| conjunct.is("letc", CHECKED)) {
            before.extend(first.drain(..k).map(|check| Tree { head: "let".into(), ..check }));
            self.hoist(label, &mut first[0], before);
            return branch(&at, conjunction(&at, first), then, otherwise);
        }
        let second = conjunction(&at, first.split_off(k));
        let first = conjunction(&at, first);
        if size(&otherwise) <= MAX_COPIED_NODES {
            return branch(&at, first, branch(&at, second, then, otherwise.clone()), otherwise);
        }
        let inner = self.fresh("scope");
        let attempt =
            branch(&at, first, branch(&at, second, exit(&at, &inner, then), unit(&at)), unit(&at));
        self.close(&inner, block(&at, vec![attempt, otherwise]))
    }

    /// Moves the exits of an operand into statements before its expression.
    fn hoist(&mut self, label: &str, operand: &mut Tree, before: &mut Vec<Tree>) {
        if matches!(operand.head.as_str(), "if" | "match" | "block" | "exit")
            || is_lazy(operand, label)
        {
            self.name(operand, before);
        } else {
            self.hoist_operands(label, operand, before);
        }
    }

    /// The operands before the last one with an exit are evaluated before it.
    fn hoist_operands(&mut self, label: &str, tree: &mut Tree, before: &mut Vec<Tree>) {
        let Some(last) = tree.parts.iter().rposition(|part| leaves(part, label)) else { return };
        // The place of an assignment is evaluated after its value.
        for k in usize::from(tree.head == "set")..last {
            let (earlier, later) = tree.parts.split_at_mut(k + 1);
            self.evaluate_early(&mut earlier[k], later, before);
        }
        self.hoist(label, &mut tree.parts[last], before);
    }

    /// Evaluates an operand ahead of the `later` ones. A place that the call may change stays, with
    /// its indices evaluated.
    fn evaluate_early(&mut self, operand: &mut Tree, later: &[Tree], before: &mut Vec<Tree>) {
        let is_stable = operand.is_atom() && !later.iter().any(|other| other.may_change(operand));
        if is_stable || operand.head == "lam" || operand.is("ascribe", &quoted(UNCHANGEABLE)) {
            return;
        }
        if operand.is_changeable() {
            self.fix_indices(&mut operand.parts[0], before);
        } else if operand.head == FIELD_VALUE {
            self.evaluate_early(&mut operand.parts[0], later, before);
        } else {
            self.name(operand, before);
        }
    }

    /// Evaluates the indices of a place, and checks their bounds.
    fn fix_indices(&mut self, place: &mut Tree, before: &mut Vec<Tree>) {
        let Some((base, keys)) = place.parts.split_first_mut() else { return };
        self.fix_indices(base, before);
        keys.iter_mut().for_each(|key| self.name(key, before));
        if place.head == "index" || place.head == "method" {
            before.push(bound(Some("_"), place.clone()));
        }
    }

    fn name(&mut self, operand: &mut Tree, before: &mut Vec<Tree>) {
        let name = self.fresh("value");
        before.push(bound(Some(&name), std::mem::replace(operand, Tree::atom(&name))));
    }
}

impl Flag {
    fn constant(&self) -> Option<String> {
        if let Recorded::Constant(value) = &self.value { constant(value) } else { None }
    }

    fn declarations(&self) -> Vec<Tree> {
        let declare = |name: &str, value| Tree::new("let", &self.at, name, vec![value]);
        match &self.value {
            Recorded::Constant(_) => vec![declare(&self.name, Tree::atom("false"))],
            Recorded::Optional => vec![declare(&self.name, none(&self.at))],
            Recorded::Outbox(name) => {
                vec![
                    declare(&self.name, Tree::atom("false")),
                    declare(name, Tree::new("call", &self.at, "silent", vec![])),
                ]
            }
        }
    }

    fn assignments(&self, at: &str, value: Tree) -> Vec<Tree> {
        let set = |name: &str, value| Tree::new("set", at, "", vec![Tree::atom(name), value]);
        match &self.value {
            Recorded::Constant(_) => vec![set(&self.name, Tree::atom("true"))],
            Recorded::Optional => vec![set(&self.name, Tree::some(at, value))],
            Recorded::Outbox(name) => vec![set(name, value), set(&self.name, Tree::atom("true"))],
        }
    }

    fn is_set(&self) -> Tree {
        let flag = Tree::atom(&self.name);
        if matches!(self.value, Recorded::Optional) {
            Tree::new("method", &self.at, "is_some", vec![flag])
        } else {
            flag
        }
    }

    /// Takes the exit if the flag is set. The `if` has no position, because the source has no such
    /// branch.
    fn resume(&self, variable: &str) -> Tree {
        let flag = Tree::atom(&self.name);
        let (test, value) = match &self.value {
            Recorded::Constant(value) => (flag, value.clone()),
            Recorded::Optional => (
                Tree::new("letc", &self.at, &some_pattern(variable), vec![flag]),
                Tree::atom(variable),
            ),
            Recorded::Outbox(name) => (flag, Tree::atom(name)),
        };
        branch("", test, exit(&self.at, &self.label, value), unit(&self.at))
    }
}

/// Whether `tree` has an exit to the scope `label`.
fn leaves(tree: &Tree, label: &str) -> bool {
    tree.any(&|node| node.is("exit", label))
}

/// Whether it is `&&` or `||` with an exit that it may skip.
fn is_lazy(tree: &Tree, label: &str) -> bool {
    (tree.is("op", "&&") || tree.is("op", "||")) && leaves(&tree.parts[1], label)
}

/// The value without its positions, if it is a literal, a variant without fields or `silent()`.
fn constant(value: &Tree) -> Option<String> {
    let is_literal = value.is_atom()
        && (value.word.parse::<u64>().is_ok() || value.word.parse::<bool>().is_ok());
    let is_empty = value.parts.is_empty()
        && (matches!(value.head.as_str(), "unit" | "variant") || value.is("call", "silent"));
    (is_literal || is_empty).then(|| format!("{} {}", value.head, value.word))
}

/// An exit to `label`, if all of them have the same constant value.
fn only_exit(tree: &Tree, label: &str) -> Option<Tree> {
    let mut exits = vec![];
    tree.walk(&mut |node| exits.extend(node.is("exit", label).then_some(node)));
    let value = constant(&exits.first()?.parts[0])?;
    exits
        .iter()
        .all(|exit| constant(&exit.parts[0]).as_ref() == Some(&value))
        .then(|| exits[0].clone())
}

fn can_distribute(choice: &Tree, pattern: Option<&str>, rest: &VecDeque<Tree>) -> bool {
    let is_small = pattern.is_none_or(|pattern| !pattern.starts_with('('))
        && rest.iter().map(size).sum::<usize>() <= MAX_COPIED_NODES;
    is_small || choice.parts[1..].iter().filter(|branch| !branch.diverges()).count() <= 1
}

/// Turns `if a { if b { .. } }` into `if a && b { .. }`, of which fewer branches go on.
fn merge_conditions(outer: &mut Tree) -> bool {
    let is_without_else = |tree: &Tree| tree.head == "if" && tree.parts[2].head == "unit";
    let merges = is_without_else(outer)
        && is_without_else(&outer.parts[1])
        && !outer.parts[1].parts[0].any(&|node| node.head == "exit");
    if merges {
        let mut inner = take(&mut outer.parts[1]);
        let mut all = conjuncts(take(&mut outer.parts[0]));
        all.extend(conjuncts(inner.parts.remove(0)));
        outer.parts[0] = conjunction(&outer.at, all);
        outer.parts[1] = inner.parts.remove(0);
    }
    merges
}

/// Drops the statements that are never reached, so that the block has any type.
fn cut_after_divergence(statements: &mut Vec<Tree>) {
    if let Some(k) = statements.iter().position(Tree::diverges) {
        statements.truncate(k + 1);
        statements[k] = unbound(take(&mut statements[k])).1;
    }
}

fn conjuncts(condition: Tree) -> Vec<Tree> {
    if condition.is("op", "&&") {
        condition.parts.into_iter().flat_map(conjuncts).collect()
    } else {
        vec![condition]
    }
}

fn conjunction(at: &str, conjuncts: Vec<Tree>) -> Tree {
    conjuncts
        .into_iter()
        .reduce(|a, b| Tree::new("op", at, "&&", vec![a, b]))
        .unwrap_or_else(|| Tree::atom("true"))
}

fn size(tree: &Tree) -> usize {
    1 + tree.parts.iter().map(size).sum::<usize>()
}

/// The pattern of a `let`, and the value of a statement.
fn unbound(mut statement: Tree) -> (Option<String>, Tree) {
    if statement.head == "let" {
        (Some(statement.word), statement.parts.remove(0))
    } else {
        (None, statement)
    }
}

fn bound(pattern: Option<&str>, value: Tree) -> Tree {
    match pattern {
        Some(pattern) => Tree::new("let", &value.at.clone(), pattern, vec![value]),
        None => value,
    }
}

fn block(at: &str, mut statements: Vec<Tree>) -> Tree {
    let last = statements.pop().unwrap_or_else(|| unit(at));
    statements.retain(|statement| statement.head != "unit");
    if statements.is_empty() {
        return last;
    }
    if last.head == "block" {
        statements.extend(last.parts);
    } else if last.head != "unit"
        || statements.last().is_none_or(|statement| statement.head != "set")
    {
        statements.push(last);
    }
    if statements.len() == 1 {
        statements.remove(0)
    } else {
        Tree::new("block", at, "", statements)
    }
}

fn branch(at: &str, condition: Tree, then: Tree, otherwise: Tree) -> Tree {
    Tree::new("if", at, "", vec![condition, then, otherwise])
}

fn exit(at: &str, label: &str, value: Tree) -> Tree {
    Tree::new("exit", at, label, vec![value])
}

fn unit(at: &str) -> Tree {
    Tree::new("unit", at, "", vec![])
}

fn none(at: &str) -> Tree {
    Tree::new("variant", at, "None", vec![])
}
