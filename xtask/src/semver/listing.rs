//! Lists the facts about an API that a program can rely on. A later release has to keep each.
//!
//! What an addition would break is a fact too. For example, `pub struct Point { pub x: u8 }` has the
//! facts `Point::x: field u8` and `Point: is built from { x }`, so a new field changes the second.

use super::exports::{Exports, is_hidden, kind, list, text, variant};
use super::signature::{Printer, UNNAMEABLE};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// Traits that the compiler implements, and that no program can name.
const UNSTABLE_TRAITS: [&str; 4] =
    ["marker::Freeze", "marker::UnsafeUnpin", "marker::StructuralPartialEq", "clone::TrivialClone"];

/// The facts about each subject, which is a path, such as that of a method.
pub struct Listing(BTreeMap<String, BTreeSet<Fact>>);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct Fact {
    statement: String,
    /// What a program has to do for it, such as meeting a bound. A later release may demand less.
    conditions: BTreeSet<String>,
}

/// The facts about one subject that no longer hold.
#[derive(Debug)]
pub struct Break {
    subject: String,
    lost: Vec<Fact>,
    new: Vec<Fact>,
}

/// Collects the facts of one release.
struct Lister<'a> {
    exports: &'a Exports,
    listing: Listing,
}

impl Listing {
    pub fn new(exports: &Exports) -> Listing {
        let mut lister = Lister { exports, listing: Listing(BTreeMap::new()) };
        let mut listed = BTreeSet::new();
        for (path, id) in exports.public() {
            let item = exports.item(&id.into());
            let name = exports.name(id).unwrap_or_default();

            match kind(item) {
                // It matters that two paths lead to one type, but not to one function.
                ("struct" | "enum" | "trait", _) => {
                    lister.state(path, format!("names {name}"));
                    if listed.insert(id) {
                        lister.definition(&name, item);
                    }
                }
                ("", _) => lister.state(path, format!("names {name}")),
                _ => lister.member(path, item, Printer::new(exports)),
            }
        }
        lister.listing
    }

    /// The number of facts.
    pub fn size(&self) -> usize {
        self.0.values().map(BTreeSet::len).sum()
    }

    /// What `later` has broken.
    pub fn breaks(&self, later: &Listing) -> Vec<Break> {
        let none = BTreeSet::new();
        let mut breaks = vec![];
        for (subject, facts) in &self.0 {
            let now = later.0.get(subject).unwrap_or(&none);
            let lost = facts.iter().filter(|fact| !now.iter().any(|it| it.implies(fact)));
            let lost = Vec::from_iter(lost.cloned());

            if !lost.is_empty() {
                let new = Vec::from_iter(now.difference(facts).cloned());
                breaks.push(Break { subject: subject.clone(), lost, new });
            }
        }
        breaks
    }
}

impl Fact {
    fn implies(&self, other: &Fact) -> bool {
        self.statement == other.statement && self.conditions.is_subset(&other.conditions)
    }
}

impl<'a> Lister<'a> {
    fn state(&mut self, subject: &str, statement: String) {
        self.state_if(subject, statement, BTreeSet::new());
    }

    fn state_if(&mut self, subject: &str, statement: String, conditions: BTreeSet<String>) {
        self.listing.0.entry(subject.into()).or_default().insert(Fact { statement, conditions });
    }

    fn items(&self, ids: &'a Value) -> Vec<&'a Value> {
        list(ids).map(|id| self.exports.item(id)).collect()
    }

    /// A struct, an enum or a trait.
    fn definition(&mut self, name: &str, item: &'a Value) {
        let (keyword, inner) = kind(item);
        let mut printer = Printer::new(self.exports);
        let generics = printer.generics(&inner["generics"]);
        let conditions = std::mem::take(&mut printer.conditions);
        self.state_if(name, format!("{keyword}{generics}"), conditions);

        for layout in list(&item["attrs"]).filter_map(|attribute| attribute.get("repr")) {
            self.state(name, format!("has the layout {layout}"));
        }
        match keyword {
            "struct" => self.fields(name, item, &printer),
            "enum" => self.variants(name, item, &printer),
            _ => self.trait_items(name, inner, &printer),
        }

        let impls = [&inner["impls"], &inner["implementations"]].map(|ids| self.items(ids));
        for block in impls.concat().into_iter().filter(|block| !is_hidden(block)) {
            self.impl_block(name, &block["inner"]["impl"]);
        }
    }

    /// Those of a struct or of a variant.
    fn fields(&mut self, name: &str, item: &'a Value, printer: &Printer<'a>) {
        let (shape, parts) = variant(&kind(item).1["kind"]);
        let fields = self.items(if shape == "tuple" { parts } else { &parts["fields"] });

        let mut names = BTreeSet::new();
        for field in fields.iter().filter(|field| !field.is_null() && !is_hidden(field)) {
            let ty = printer.clone().ty(kind(field).1);
            self.state(&format!("{name}::{}", text(&field["name"])), format!("field {ty}"));
            names.insert(text(&field["name"]));
        }

        let has_others = names.len() < fields.len() || parts["has_stripped_fields"] == true;
        if !has_others && is_exhaustive(item) {
            let names = Vec::from_iter(names).join(", ");
            let pattern = match parts {
                Value::Null => "its name".into(),
                Value::Array(_) => format!("({names})"),
                _ => format!("{{ {names} }}"),
            };
            self.state(name, format!("is built from {pattern}"));
        }
    }

    fn variants(&mut self, name: &str, item: &'a Value, printer: &Printer<'a>) {
        let variants = self.items(&kind(item).1["variants"]);
        let is_plain = |it: &&Value| kind(it).1["kind"] == "plain" && is_exhaustive(it);
        let can_be_cast = variants.iter().all(is_plain);

        let mut number = -1;
        for variant in &variants {
            let given = text(&kind(variant).1["discriminant"]["value"]);
            number = given.parse().unwrap_or(number + 1_i128);
            if is_hidden(variant) {
                continue;
            }

            let path = format!("{name}::{}", text(&variant["name"]));
            self.state(&path, "variant".into());
            self.fields(&path, variant, printer);
            if can_be_cast {
                self.state(&path, format!("is cast to {number}"));
            }
        }

        if is_exhaustive(item) {
            let names = variants.iter().map(|variant| text(&variant["name"]).to_string());
            self.state_if(name, "is matched".into(), names.map(|it| format!("{it} =>")).collect());
        }
    }

    fn trait_items(&mut self, name: &str, inner: &'a Value, printer: &Printer<'a>) {
        let mut demands = BTreeSet::new();
        let supertraits = printer.clone().bounds(&inner["bounds"]);
        for supertrait in supertraits.split(" + ").filter(|it| !it.is_empty()) {
            self.state(name, format!("extends {supertrait}"));
            demands.insert(supertrait.to_string());
        }
        if inner["is_dyn_compatible"] == true {
            self.state(name, "is dyn compatible".into());
        }

        for item in self.items(&inner["items"]) {
            let is_provided = match kind(item) {
                ("function", function) => function["has_body"] == true,
                ("assoc_const", constant) => !constant["value"].is_null(),
                (_, associated) => !associated["type"].is_null(),
            };
            demands.extend((!is_provided).then(|| text(&item["name"]).to_string()));

            // An impl repeats the signature, so its bounds can be neither tightened nor loosened.
            if !is_hidden(item) {
                let fact = signature(item, printer.clone());
                self.state(&format!("{name}::{}", text(&item["name"])), fact.to_string());
            }
        }

        let is_sealed = supertraits.contains(UNNAMEABLE);
        if !is_sealed {
            demands.extend((inner["is_unsafe"] == true).then(|| "unsafe".into()));
            self.state_if(name, "is implemented".into(), demands);
        }
    }

    /// An impl of the type or the trait `name`.
    fn impl_block(&mut self, name: &str, block: &'a Value) {
        let mut printer = Printer::new(self.exports);
        let own_type = printer.own_type(&block["for"]);
        let items = self.items(&block["items"]);

        if block["trait"].is_null() {
            printer.generics(&block["generics"]);
            printer.conditions.insert(format!("Self = {own_type}"));
            for item in items.into_iter().filter(|item| !is_hidden(item)) {
                self.member(&format!("{name}::{}", text(&item["name"])), item, printer.clone());
            }
            return;
        }

        let implemented = printer.path(&block["trait"]);
        let statement = format!("impl {implemented} for {own_type}");
        let is_usable =
            !statement.contains(UNNAMEABLE) && !UNSTABLE_TRAITS.contains(&&*implemented);
        if block["is_negative"] == true || !is_usable {
            return;
        }

        // The copy of a blanket impl has the generics of the original.
        if block["blanket_impl"].is_null() {
            printer.generics(&block["generics"]);
        }
        for item in items.into_iter().filter(|item| kind(item).0 == "assoc_type") {
            let ty = printer.clone().ty(&kind(item).1["type"]);
            self.state(&statement, format!("type {} = {ty}", text(&item["name"])));
        }
        self.state_if(&statement, "exists".into(), printer.conditions);
    }

    /// An item without members of its own, such as a function.
    fn member(&mut self, path: &str, item: &'a Value, printer: Printer<'a>) {
        let Fact { statement, conditions } = signature(item, printer);
        self.state_if(path, statement, conditions);

        let (_, inner) = kind(item);
        if inner["header"]["is_const"] == true {
            self.state(path, "is const".into());
        }
        for helper in list(&inner["helpers"]) {
            self.state(path, format!("has the attribute {}", text(helper)));
        }
    }
}

fn signature<'a>(item: &'a Value, mut printer: Printer<'a>) -> Fact {
    let statement = match kind(item) {
        ("function", function) => printer.function(function),
        ("constant" | "assoc_const", constant) => {
            format!("const {}", printer.ty(&constant["type"]))
        }
        ("static", variable) => format!("static {}", printer.ty(&variable["type"])),
        ("type_alias", alias) => {
            let generics = printer.generics(&alias["generics"]);
            format!("type{generics} = {}", printer.ty(&alias["type"]))
        }
        ("assoc_type", associated) => {
            let generics = printer.generics(&associated["generics"]);
            format!("type{generics}: {}", printer.bounds(&associated["bounds"]))
        }
        ("proc_macro", details) => format!("macro ({})", text(&details["kind"])),
        (other, _) => other.into(),
    };
    Fact { statement, conditions: printer.conditions }
}

fn is_exhaustive(item: &Value) -> bool {
    list(&item["attrs"]).all(|attribute| attribute != "non_exhaustive")
}

impl fmt::Display for Fact {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.statement)?;
        for (index, condition) in self.conditions.iter().enumerate() {
            write!(f, "{}{condition}", if index == 0 { " with " } else { ", " })?;
        }
        Ok(())
    }
}

impl fmt::Display for Break {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.subject)?;
        self.lost.iter().try_for_each(|fact| write!(f, "\n  was: {fact}"))?;
        self.new.iter().try_for_each(|fact| write!(f, "\n  now: {fact}"))?;
        if self.new.is_empty() { f.write_str("\n  now: missing") } else { Ok(()) }
    }
}
