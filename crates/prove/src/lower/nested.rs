//! The symbols of collections that are keys or elements of other collections.
//!
//! Such a collection is represented by its *code*, an element of an uninterpreted sort. Functions
//! of the code give its contents, as a table with one row for each key. The intended model has
//! exactly one code for each finite table of each [`Shape`], whatever numbers the table contains.
//! Like those of `reserved`, the symbols are found again by their names.
//!
//! Worked example: a `Set<Pid>` with the code c is `{q | nested_p__has(c, q)}`. Two such codes with
//! the same members are equal.

use crate::term::{Role, Sort, Term, Terms, Var};

/// The sort of codes. The first opaque sort is that of lattices.
pub(crate) const CODE: Sort = Sort::Opaque(1);

const PREFIX: &str = "nested_";
/// How names spell the sorts of a shape.
const LETTERS: [(char, Sort); 5] =
    [('p', Sort::Process), ('i', Sort::Int), ('v', Sort::Value), ('t', Sort::Time), ('c', CODE)];

/// The columns of a table.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Shape {
    /// The parts of a key; `None` in a sequence, whose keys are its places.
    pub(crate) key: Option<Vec<Sort>>,
    /// The parts of an entry.
    pub(crate) entry: Vec<Sort>,
}

/// A function of a code.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Aspect {
    /// Whether the code has the shape. If not, the other functions describe an empty table.
    Is,
    /// The length of a sequence, or the number of keys.
    Len,
    /// Whether a set or map has a key.
    Has,
    /// A part of the entry at a key.
    Entry(usize),
}

/// A symbol of this module.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Nested {
    Of(Shape, Aspect),
    /// The order of iteration. It is known only to tell codes apart.
    Rank,
    /// The process in the absent part of a key.
    NoProcess,
    /// The code in the absent part of a key.
    NoCode,
}

/// A row of a table, in terms of its key.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Row {
    /// The length, in a sequence.
    pub(crate) len: Option<Term>,
    /// Whether the table has the key. It holds of finitely many keys.
    pub(crate) present: Term,
    pub(crate) entry: Vec<Term>,
}

/// The gap of the basic encoding, after which the lowering starts again with the extended one.
pub(super) const NOT_BASIC: &str = "this has no formula in the basic encoding";

/// Whether the formulas have the extended encoding, which alone has the sort of codes.
pub(super) fn is_extended(terms: &Terms) -> bool {
    terms.opaque_sorts() > 1
}

/// Lets the formulas use codes.
pub(super) fn declare_codes(terms: &mut Terms) {
    while !is_extended(terms) {
        terms.declare_sort("collection");
    }
}

/// What stands in the absent part of a key.
pub(super) fn filler(terms: &mut Terms, sort: Sort) -> Term {
    match sort {
        Sort::Process => Nested::NoProcess.at(terms, &[]),
        CODE => Nested::NoCode.at(terms, &[]),
        _ => terms.int(0),
    }
}

impl Row {
    /// That two tables are equal, given their rows at the same `key`.
    pub(super) fn agrees(&self, terms: &mut Terms, other: &Row, key: &[Var]) -> Term {
        let same: Vec<Term> =
            self.entry.iter().zip(&other.entry).map(|(a, b)| terms.eq(*a, *b)).collect();
        let same = terms.and(same);
        let entries = terms.implies(self.present, same);
        let (a, b) = self.len.zip(other.len).unwrap_or((self.present, other.present));

        let parts = [terms.eq(a, b), entries].map(|part| terms.forall(key, part));
        let both = terms.and(parts);
        terms.renamed(both)
    }
}

impl Shape {
    fn key_sorts(&self) -> &[Sort] {
        self.key.as_deref().unwrap_or(&[Sort::Int])
    }

    /// Fresh variables for a key.
    pub(super) fn variables(&self, terms: &mut Terms) -> Vec<Var> {
        self.key_sorts().iter().map(|sort| terms.variable("e", *sort)).collect()
    }

    pub(super) fn apply(&self, terms: &mut Terms, aspect: Aspect, arguments: &[Term]) -> Term {
        Nested::Of(self.clone(), aspect).at(terms, arguments)
    }

    /// The row of the table with this code.
    pub(super) fn row(&self, terms: &mut Terms, code: Term, key: &[Var]) -> Row {
        let mut arguments = vec![code];
        arguments.extend(key.iter().map(|variable| terms.var(*variable)));
        let entry = (0..self.entry.len())
            .map(|part| self.apply(terms, Aspect::Entry(part), &arguments))
            .collect();
        if self.key.is_some() {
            return Row { len: None, present: self.apply(terms, Aspect::Has, &arguments), entry };
        }

        let len = self.apply(terms, Aspect::Len, &[code]);
        let zero = terms.int(0);
        let bounds = [terms.lt(zero, arguments[1]), terms.le(arguments[1], len)];
        Row { len: Some(len), present: terms.and(bounds), entry }
    }

    /// The size is 0 exactly for the empty table, and grows strictly with the set of keys.
    fn size_laws(&self, terms: &mut Terms, codes: [Term; 2]) -> Vec<Term> {
        let key = self.variables(terms);
        let [in_c, in_d] = codes.map(|code| self.row(terms, code, &key).present);
        let [of_c, of_d] = codes.map(|code| self.apply(terms, Aspect::Len, &[code]));
        let [subset, superset] = [(in_c, in_d), (in_d, in_c)].map(|(a, b)| {
            let body = terms.implies(a, b);
            terms.forall(&key, body)
        });

        let zero = terms.int(0);
        let is_positive = terms.lt(zero, of_c);
        let has_some = terms.exists(&key, in_c);
        let both = [terms.eq(of_c, of_d), superset];
        let cases = [terms.lt(of_c, of_d), terms.and(both)];
        let grows = terms.or(cases);
        vec![
            terms.le(zero, of_c),
            terms.implies(is_positive, has_some),
            terms.implies(has_some, is_positive),
            terms.implies(subset, grows),
        ]
    }
}

impl Nested {
    pub(crate) fn name(&self) -> String {
        let (shape, aspect) = match self {
            Nested::Of(shape, aspect) => (shape, aspect),
            Nested::Rank => return format!("{PREFIX}key_rank"),
            Nested::NoProcess => return format!("{PREFIX}no_process"),
            Nested::NoCode => return format!("{PREFIX}no_code"),
        };
        let aspect = match aspect {
            Aspect::Is => "is".into(),
            Aspect::Len => "len".into(),
            Aspect::Has => "has".into(),
            Aspect::Entry(part) => format!("at{part}"),
        };
        let letter = |sort: &Sort| LETTERS.iter().find(|(_, of)| of == sort).map(|pair| pair.0);
        let spelled = |sorts: &[Sort]| -> String {
            sorts.iter().map(|sort| letter(sort).expect("it is the sort of a key")).collect()
        };
        let key = shape.key.as_deref().map_or("vec".into(), spelled);
        format!("{PREFIX}{key}_{}_{aspect}", spelled(&shape.entry))
    }

    /// The inverse of [`Nested::name`].
    pub(crate) fn named(name: &str) -> Option<Nested> {
        let (key, rest) = name.strip_prefix(PREFIX)?.split_once('_')?;
        let Some((entry, aspect)) = rest.split_once('_') else {
            let others = [Nested::Rank, Nested::NoProcess, Nested::NoCode];
            return others.into_iter().find(|other| other.name() == name);
        };
        let aspect = match aspect {
            "is" => Aspect::Is,
            "len" => Aspect::Len,
            "has" => Aspect::Has,
            _ => Aspect::Entry(aspect.strip_prefix("at")?.parse().ok()?),
        };
        let sort = |letter| LETTERS.iter().find(|(of, _)| *of == letter).map(|pair| pair.1);
        let sorts = |letters: &str| letters.chars().map(sort).collect::<Option<Vec<Sort>>>();
        let key = if key == "vec" { None } else { Some(sorts(key)?) };
        Some(Nested::Of(Shape { key, entry: sorts(entry)? }, aspect))
    }

    /// The symbol, applied.
    pub(super) fn at(&self, terms: &mut Terms, arguments: &[Term]) -> Term {
        let name = self.name();
        let symbol = terms.find(&name).unwrap_or_else(|| {
            let sorts: Vec<Sort> = arguments.iter().map(|t| terms.sort(*t)).collect();
            let result = match self {
                Nested::Of(_, Aspect::Is | Aspect::Has) => Sort::Bool,
                Nested::Of(_, Aspect::Len) | Nested::Rank => Sort::Int,
                Nested::Of(shape, Aspect::Entry(part)) => shape.entry[*part],
                Nested::NoProcess => Sort::Process,
                Nested::NoCode => CODE,
            };
            terms.declare(&name, &sorts, result, Role::Given)
        });
        terms.app(symbol, arguments)
    }

    /// What the symbol over-approximates, if a model of its laws need not be real.
    pub(super) fn approximates(&self) -> Option<&'static str> {
        match self {
            Nested::Rank => Some("the order of nested collections"),
            Nested::Of(Shape { key: Some(_), .. }, Aspect::Len) => Some("a count of records"),
            // A model may give it infinitely many keys.
            Nested::Of(shape, Aspect::Has) if shape.key_sorts().iter().any(|s| s.is_number()) => {
                Some("a nested set of numbers")
            }
            _ => None,
        }
    }

    /// What is true of the symbol.
    pub(super) fn laws(&self, terms: &mut Terms) -> Vec<Term> {
        let variables = ["c", "d"].map(|name| terms.variable(name, CODE));
        let codes = variables.map(|variable| terms.var(variable));
        let same = terms.eq(codes[0], codes[1]);
        let laws = match self {
            Nested::Rank => {
                let [c, d] = codes.map(|code| self.at(terms, &[code]));
                let tied = terms.eq(c, d);
                vec![terms.implies(tied, same)]
            }
            Nested::Of(shape, Aspect::Is) => {
                let key = shape.variables(terms);
                let [is_c, is_d] = codes.map(|code| self.at(terms, &[code]));
                let [c, d] = codes.map(|code| shape.row(terms, code, &key));
                let agree = c.agrees(terms, &d, &key);
                let premise = terms.and([is_c, is_d, agree]);
                vec![terms.implies(premise, same)]
            }
            Nested::Of(shape, Aspect::Len) if shape.key.is_some() => shape.size_laws(terms, codes),
            _ => vec![],
        };

        let close = |law| {
            let law = terms.forall(&variables, law);
            terms.renamed(law)
        };
        laws.into_iter().map(close).collect()
    }
}
