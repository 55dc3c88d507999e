//! Prints the types and bounds of rustdoc's JSON, in a form that does not depend on their spelling.
//!
//! For example, `fn f<V: Ord>(values: &[V])` becomes `fn<T0>(&[T0])`, with the condition
//! `T0: cmp::Ord`. What this module does not know is printed as JSON. Its numbers differ between
//! releases, so it then counts as changed.

use super::exports::{Exports, list, text, variant};
use serde_json::Value;
use std::collections::BTreeSet;

/// Marks the name of an item that no path leads to.
pub const UNNAMEABLE: &str = "_::";

/// Prints the parts of one signature.
#[derive(Clone)]
pub struct Printer<'a> {
    exports: &'a Exports,
    /// The generic parameters, in the order of their first use.
    parameters: Vec<&'a str>,
    /// What `Self` stands for, outside a trait.
    own_type: Option<String>,
    /// The bounds that a user of the item has to meet.
    pub conditions: BTreeSet<String>,
}

impl<'a> Printer<'a> {
    pub fn new(exports: &'a Exports) -> Printer<'a> {
        Printer { exports, parameters: vec![], own_type: None, conditions: BTreeSet::new() }
    }

    /// Prints the type of an impl, which replaces `Self` from now on.
    pub fn own_type(&mut self, ty: &'a Value) -> String {
        let ty = self.ty(ty);
        self.own_type.insert(ty).clone()
    }

    /// Prints the parameters that a user can name, and adds the bounds of all to the conditions.
    pub fn generics(&mut self, generics: &'a Value) -> String {
        let is_named = |parameter: &&Value| parameter["kind"]["type"]["is_synthetic"] != true;
        let parameters = Vec::from_iter(list(&generics["params"]).filter(is_named));
        let mut printed = Vec::from_iter(parameters.iter().map(|it| self.parameter(&it["name"])));

        for (parameter, name) in parameters.into_iter().zip(&mut printed) {
            let (kind, details) = variant(&parameter["kind"]);
            self.require(name, &details["bounds"]);
            self.require(name, &details["outlives"]);

            if kind == "const" {
                *name = format!("const {name}: {}", self.ty(&details["type"]));
            } else if !details["default"].is_null() {
                *name = format!("{name} = {}", self.ty(&details["default"]));
            }
        }

        for predicate in list(&generics["where_predicates"]) {
            match variant(predicate) {
                ("bound_predicate", bounded) => {
                    let subject = self.ty(&bounded["type"]);
                    self.require(&subject, &bounded["bounds"]);
                }
                ("lifetime_predicate", bounded) => {
                    let subject = self.parameter(&bounded["lifetime"]);
                    self.require(&subject, &bounded["outlives"]);
                }
                _ => _ = self.conditions.insert(predicate.to_string()),
            }
        }

        // `?Sized` lifts a bound.
        for name in printed.iter().filter(|name| name.starts_with('T')) {
            if !self.conditions.remove(&format!("{name}: ?marker::Sized")) {
                self.conditions.insert(format!("{name}: marker::Sized"));
            }
        }
        angled(&printed)
    }

    /// Prints a function without its name and those of its arguments.
    pub fn function(&mut self, function: &'a Value) -> String {
        let header = &function["header"];
        let unsafety = if header["is_unsafe"] == true { "unsafe " } else { "" };
        let asynchrony = if header["is_async"] == true { "async " } else { "" };
        let generics = self.generics(&function["generics"]);

        let mut inputs = vec![];
        for input in list(&function["sig"]["inputs"]) {
            let receiver = if input[0] == "self" { "self: " } else { "" };
            inputs.push(format!("{receiver}{}", self.ty(&input[1])));
        }
        let output = self.output(&function["sig"]["output"]);
        format!("{unsafety}{asynchrony}fn{generics}({}){output}", inputs.join(", "))
    }

    pub fn ty(&mut self, ty: &'a Value) -> String {
        let (kind, parts) = variant(ty);
        let mutability = if parts["is_mutable"] == true { "mut " } else { "" };
        match kind {
            "resolved_path" => self.path(parts),
            "generic" if parts == "Self" => self.own_type.clone().unwrap_or("Self".into()),
            "generic" => self.parameter(parts),
            "primitive" => text(parts).into(),
            "tuple" => format!("({})", self.types(parts).join(", ")),
            "slice" => format!("[{}]", self.ty(parts)),
            "array" => format!("[{}; {}]", self.ty(&parts["type"]), text(&parts["len"])),
            "raw_pointer" => format!("*{mutability}{}", self.ty(&parts["type"])),
            "borrowed_ref" => {
                let lifetime = self.lifetime(&parts["lifetime"]).map(|name| name + " ");
                format!("&{}{mutability}{}", lifetime.unwrap_or_default(), self.ty(&parts["type"]))
            }
            "function_pointer" => self.function(parts),
            "impl_trait" => format!("impl {}", self.bounds(parts)),
            "dyn_trait" => {
                let traits = list(&parts["traits"]).map(|each| self.path(&each["trait"]));
                let mut bounds = BTreeSet::from_iter(traits);
                bounds.extend(self.lifetime(&parts["lifetime"]));
                format!("dyn {}", Vec::from_iter(bounds).join(" + "))
            }
            "qualified_path" => {
                let owner = self.ty(&parts["self_type"]);
                format!("{owner}::{}{}", text(&parts["name"]), self.arguments(&parts["args"]))
            }
            _ => ty.to_string(),
        }
    }

    /// Prints a type or a trait, with its arguments.
    pub fn path(&mut self, path: &'a Value) -> String {
        let written = text(&path["path"]).rsplit("::").next().unwrap_or_default();
        let name = path["id"].as_u64().and_then(|id| self.exports.name(id));
        name.unwrap_or_else(|| format!("{UNNAMEABLE}{written}")) + &self.arguments(&path["args"])
    }

    /// Prints bounds in their alphabetical order.
    pub fn bounds(&mut self, bounds: &'a Value) -> String {
        let bounds = BTreeSet::from_iter(list(bounds).map(|bound| self.bound(bound)));
        Vec::from_iter(bounds).join(" + ")
    }

    fn require(&mut self, subject: &str, bounds: &'a Value) {
        for bound in list(bounds) {
            let bound = self.bound(bound);
            self.conditions.insert(format!("{subject}: {bound}"));
        }
    }

    fn bound(&mut self, bound: &'a Value) -> String {
        match variant(bound) {
            ("trait_bound", parts) => {
                let modifier = if parts["modifier"] == "maybe" { "?" } else { "" };
                format!("{modifier}{}", self.path(&parts["trait"]))
            }
            ("outlives", lifetime) => self.lifetime(lifetime).unwrap_or("'_".into()),
            ("use", captured) => {
                let names = list(captured).map(|each| self.parameter(variant(each).1));
                format!("use<{}>", Vec::from_iter(names).join(", "))
            }
            _ if bound.is_string() => self.parameter(bound),
            _ => bound.to_string(),
        }
    }

    fn arguments(&mut self, arguments: &'a Value) -> String {
        let (kind, parts) = variant(arguments);
        if kind == "parenthesized" {
            let inputs = self.types(&parts["inputs"]).join(", ");
            return format!("({inputs}){}", self.output(&parts["output"]));
        }

        let mut printed = vec![];
        for argument in list(&parts["args"]) {
            match variant(argument) {
                ("lifetime", lifetime) => printed.extend(self.lifetime(lifetime)),
                ("type", ty) => printed.push(self.ty(ty)),
                ("const", constant) => printed.push(text(&constant["expr"]).into()),
                _ => printed.push(argument.to_string()),
            }
        }
        for constraint in list(&parts["constraints"]) {
            let name = text(&constraint["name"]);
            printed.push(match variant(&constraint["binding"]) {
                ("equality", term) => format!("{name} = {}", self.ty(variant(term).1)),
                (_, bounds) => format!("{name}: {}", self.bounds(bounds)),
            });
        }
        angled(&printed)
    }

    fn types(&mut self, types: &'a Value) -> Vec<String> {
        list(types).map(|ty| self.ty(ty)).collect()
    }

    fn output(&mut self, ty: &'a Value) -> String {
        if ty.is_null() { String::new() } else { format!(" -> {}", self.ty(ty)) }
    }

    /// `None` if it is elided.
    fn lifetime(&mut self, lifetime: &'a Value) -> Option<String> {
        (!lifetime.is_null() && lifetime != "'_").then(|| self.parameter(lifetime))
    }

    fn parameter(&mut self, name: &'a Value) -> String {
        let name = text(name);
        if name == "'static" {
            return name.into();
        }
        if !self.parameters.contains(&name) {
            self.parameters.push(name);
        }

        let is_lifetime = name.starts_with('\'');
        let earlier = self.parameters.iter().take_while(|known| **known != name);
        let number = earlier.filter(|known| known.starts_with('\'') == is_lifetime).count();
        format!("{}{number}", if is_lifetime { "'l" } else { "T" })
    }
}

fn angled(parts: &[String]) -> String {
    if parts.is_empty() { String::new() } else { format!("<{}>", parts.join(", ")) }
}
