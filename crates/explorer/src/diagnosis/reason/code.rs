//! Pieces of Rust source that know where they need parentheses, and values as such pieces.
//!
//! Example: the phase φ2 is `Phase::new(2)`, and the variant `Leader` is `Role::Leader`.

use heardof_core::ir::Op;
use heardof_core::{Datum, Sort};
use std::fmt;

/// How tightly a piece binds, as in Rust.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Level {
    /// A closure, a branch or a struct.
    Open,
    Or,
    And,
    Comparison,
    BitOr,
    BitXor,
    BitAnd,
    Shift,
    Sum,
    Product,
    Cast,
    Prefix,
    Atom,
}

#[derive(Clone, PartialEq, Debug)]
pub(super) struct Code {
    pub(super) text: String,
    pub(super) level: Level,
}

impl Level {
    pub(super) fn of(op: Op) -> Level {
        match op {
            Op::Or => Level::Or,
            Op::And => Level::And,
            Op::Eq | Op::Ne | Op::Lt | Op::Le | Op::Gt | Op::Ge => Level::Comparison,
            Op::Add | Op::Sub => Level::Sum,
            Op::Mul | Op::Div | Op::Rem => Level::Product,
        }
    }
}

impl Code {
    pub(super) fn new(level: Level, text: impl Into<String>) -> Code {
        Code { text: text.into(), level }
    }

    pub(super) fn atom(text: impl Into<String>) -> Code {
        Code::new(Level::Atom, text)
    }

    /// In parentheses, if it binds less than `level`.
    pub(super) fn at(&self, level: Level) -> String {
        if self.level < level { format!("({self})") } else { self.text.clone() }
    }

    /// With a field, an index or a method behind it.
    pub(super) fn followed_by(&self, suffix: impl fmt::Display) -> Code {
        Code::atom(format!("{}{suffix}", self.at(Level::Atom)))
    }

    pub(super) fn binary(left: &Code, (sign, level): (&str, Level), right: &Code) -> Code {
        // Comparisons do not associate, and `<` after a type would begin its arguments.
        let is_ambiguous = left.level == level && level == Level::Comparison
            || sign.starts_with('<') && left.text.rsplit(' ').nth(1) == Some("as");
        let left = left.at(if is_ambiguous { Level::Atom } else { level });
        let right = right.at(if right.level <= level { Level::Atom } else { level });
        Code::new(level, format!("{left} {sign} {right}"))
    }

    /// A struct or a variant with these fields.
    pub(super) fn constructed(path: &str, fields: &[(&str, String)]) -> Code {
        let named = |(name, value): &(&str, String)| match name.is_empty() {
            true => value.clone(),
            false => format!("{name}: {value}"),
        };
        match fields.first() {
            None => Code::atom(path),
            Some((name, _)) if name.parse::<usize>().is_ok() => {
                Code::atom(format!("{path}({})", listed(fields.iter().map(|(_, value)| value))))
            }
            Some(_) => {
                Code::new(Level::Open, format!("{path} {{ {} }}", listed(fields.iter().map(named))))
            }
        }
    }

    /// `None` if Rust has no short way to write it.
    pub(super) fn literal(value: &Datum, sort: &Sort) -> Option<Code> {
        let list = |values: &mut dyn Iterator<Item = &Datum>, sort: &Sort| {
            values.map(|it| Code::literal(it, sort)).collect::<Option<Vec<_>>>().map(listed)
        };
        let constructed = |path: String, fields: &[(&str, Sort)], values: &[Datum]| {
            let pairs = fields.iter().zip(values);
            let pairs =
                pairs.map(|((name, sort), it)| Some((*name, Code::literal(it, sort)?.text)));
            Some(Code::constructed(&path, &pairs.collect::<Option<Vec<_>>>()?))
        };

        Some(Code::atom(match (value, sort) {
            _ if let Some((values, sort)) = value.as_sequence().zip(sort.as_sequence()) => {
                format!("vec![{}]", list(&mut values.iter(), sort)?)
            }
            (Datum::Int(..0), _) => return Some(Code::new(Level::Prefix, value.to_string())),
            (Datum::Phase(phase), _) => format!("Phase::new({})", phase.number()),
            (Datum::Option(Some(it)), Sort::Option(sort)) => {
                format!("Some({})", Code::literal(it, sort)?)
            }
            (Datum::Set(all), Sort::Set(sort)) => {
                format!("Set::of([{}])", list(&mut all.iter(), sort)?)
            }
            (Datum::Tuple(values), Sort::Tuple(sorts)) => {
                let parts = values.iter().zip(sorts).map(|(it, sort)| Code::literal(it, sort));
                format!("({})", listed(parts.collect::<Option<Vec<_>>>()?))
            }
            (Datum::Struct(.., values), Sort::Struct(name, fields)) if !name.starts_with('$') => {
                return constructed(type_name(name).into(), fields, values);
            }
            (Datum::Variant(k, name, _, values), Sort::Enum(of, variants)) => {
                return constructed(variant_path(of, name), &variants[*k as usize].1, values);
            }
            (Datum::Map(_) | Datum::Struct(..), _) => return None,
            _ => value.to_string(),
        }))
    }
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

pub(super) fn listed(items: impl IntoIterator<Item = impl ToString>) -> String {
    Vec::from_iter(items.into_iter().map(|item| item.to_string())).join(", ")
}

/// Without its type arguments.
pub(super) fn type_name(name: &str) -> &str {
    name.split('<').next().unwrap_or(name).trim_start_matches('$')
}

pub(super) fn variant_path(of: &str, name: &str) -> String {
    if matches!(name, "Ok" | "Err") && type_name(of).eq_ignore_ascii_case("result") {
        return name.into();
    }
    format!("{}::{name}", type_name(of))
}
