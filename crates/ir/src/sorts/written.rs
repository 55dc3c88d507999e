//! Types as users write them on closure parameters, `let` statements and helpers.

use super::pending::Use;
use super::{Inference, Inferred, Ty, resolve, visit};
use heardof_model::ir::ascription::{Ascription, Subject};
use heardof_model::ir::{Algorithm, Expr, ExprNode};
use heardof_model::word::WORDS;

/// Rust's numeric types that the language lacks.
const UNSUPPORTED: [&str; 7] = ["i8", "i16", "i128", "isize", "u128", "f32", "f64"];

/// How to read the name of one of the algorithm's type parameters.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Generics {
    Instantiated,
    /// The name may be a helper's own type parameter.
    Unknown,
}

/// A type as an ascription has it.
pub(crate) fn written(ty: &Ty) -> String {
    match ty {
        Ty::Progress | Ty::Faults => "_".into(),
        _ => ty.to_string().replace('?', "_"),
    }
}

/// Replaces each written type by the inferred one. Reader and macros resolve different parts of a
/// written type, and agree afterwards. An ill-typed algorithm stays as it is.
pub fn spell_out_types(algorithm: &mut Algorithm) {
    let mut arguments = vec![];
    visit(algorithm, &mut |e| {
        if let ExprNode::Ascribe(Ascription::Type(..), inner) = &e.node {
            arguments.push(std::ptr::from_ref(&**inner));
        }
    });
    if arguments.is_empty() {
        return;
    }
    let Ok(types) = resolve(algorithm).map(|resolution| resolution.ascribed) else { return };

    // Both walks meet the ascriptions in the same order.
    let mut types = arguments.iter().map(|argument| types.get(argument));
    for body in algorithm.bodies_mut() {
        body.walk_mut(&mut |e| {
            if let ExprNode::Ascribe(Ascription::Type(_, written), _) = &mut e.node
                && let Some(ty) = types.next().flatten()
            {
                *written = ty.to_string().replace('?', "_");
            }
        });
    }
}

impl<'a> Inference<'a> {
    pub(super) fn ascribed(
        &mut self,
        subject: &Subject,
        text: &str,
        inner: &'a Expr,
    ) -> Inferred<Ty> {
        if text == "u8 or bool" {
            let ty = self.expr(inner)?;
            self.used(&ty, Use::ToByte)?;
            return Ok(ty);
        }

        let written = self.written(text, Generics::Unknown)?;
        self.resolution.ascribed.insert(inner, written.clone());
        if let Some(ty) = self.of_variable(subject)? {
            self.unify(&ty, &written)?;
            return self.expr(inner);
        }
        let ty = self.expr(inner)?;
        self.unify(&ty, &written)?;
        Ok(ty)
    }

    /// The type of the subject of an ascription; `None` if that is no variable.
    pub(super) fn of_variable(&self, subject: &Subject) -> Inferred<Option<Ty>> {
        let ty = match subject {
            Subject::Value => return Ok(None),
            Subject::Variable(name) => return Ok(Some(self.variable(name)?.1)),
            Subject::Parameter(position) => self.vars.get(*position).map(|(_, ty)| ty),
            Subject::ClosureParameter(position) => self.closure.get(*position),
        };
        match ty {
            Some(ty) => Ok(Some(ty.clone())),
            None => self.fail(format!("the parameter `{subject}` does not exist")),
        }
    }

    /// The type that `text` names: `&V`, `u8`, `&Option<(Pid, _)>`. A macro cannot see through an
    /// alias, so an unknown name is an unknown type, which is recorded in `opaque`.
    pub(super) fn written(&mut self, text: &str, generics: Generics) -> Inferred<Ty> {
        let text = without_references(text);
        if let Some(inner) = text.strip_prefix('(').and_then(|rest| rest.strip_suffix(')')) {
            let mut items = self.all_written(inner, generics)?;
            return Ok(match items.len() {
                0 => Ty::Unit,
                1 if !inner.trim_end().ends_with(',') => items.remove(0),
                _ => Ty::Tuple(items),
            });
        }
        if let Some(inner) = text.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
            let element = inner
                .rsplit_once(';')
                .filter(|(_, len)| !len.contains(']'))
                .map_or(inner, |(element, _)| element);
            let ty = self.written(element, generics)?;
            self.array_elements.extend((element != inner).then(|| ty.clone()));
            return Ok(Ty::sequence(ty));
        }
        let (path, arguments) =
            text.strip_suffix('>').and_then(|rest| rest.split_once('<')).unwrap_or((text, ""));
        let name = path.trim_end_matches([':', ' ']).rsplit("::").next().unwrap_or(path).trim();
        let generic = self.generics.get(name).filter(|_| generics == Generics::Instantiated);
        if let Some(sort) = generic {
            return Ok(Ty::of(sort));
        }
        if let Some(sort) = self.structs.get(name).cloned() {
            return Ok(self.constructed(&sort));
        }
        let boxed = |ty: &Ty| Box::new(ty.clone());
        Ok(match (name, self.all_written(arguments, generics)?.as_slice()) {
            ("Option", [ty]) => Ty::Option(boxed(ty)),
            ("Set", [ty]) => Ty::Set(boxed(ty)),
            ("Map", [key, value]) => Ty::Map(boxed(key), boxed(value)),
            ("Vec", [ty]) => Ty::sequence(ty.clone()),
            ("BTreeSet", [ty]) => Ty::btree(Ty::Set(boxed(ty))),
            ("BTreeMap", [key, value]) => Ty::btree(Ty::Map(boxed(key), boxed(value))),
            ("Result", [value, error]) => Ty::result(value.clone(), error.clone()),
            (super::ty::DURATION, []) => Ty::DURATION,
            ("Mailbox", [ty]) => Ty::Mailbox(boxed(ty)),
            ("Outbox", [ty]) => Ty::Outbox(boxed(ty)),
            ("Context", _) => Ty::Context,
            ("System", _) => Ty::System,
            ("HeardOf", _) => Ty::HeardOf,
            ("bool", []) => Ty::Bool,
            ("usize", []) => Ty::Nat,
            ("String", []) => Ty::Text,
            ("Pid", []) => Ty::Pid,
            ("Phase", []) => Ty::Phase,
            ("_", []) => self.solver.fresh(),
            _ if UNSUPPORTED.contains(&name) => {
                return self.fail(format!(
                    "`{name}` is outside the subset; use `usize` or one of `{}`",
                    WORDS.join("`, `")
                ));
            }
            _ => match WORDS.iter().find(|word| **word == name) {
                Some(word) => Ty::Word(word),
                None => {
                    let unknown = self.unknown_name(name);
                    self.opaque.push((unknown.clone(), name.to_string()));
                    unknown
                }
            },
        })
    }

    /// The types of a list, which is split at the commas outside all brackets.
    fn all_written(&mut self, list: &str, generics: Generics) -> Inferred<Vec<Ty>> {
        let mut depth = 0;
        let parts = list.split(|c| {
            depth +=
                i32::from(matches!(c, '<' | '(' | '[')) - i32::from(matches!(c, '>' | ')' | ']'));
            c == ',' && depth == 0
        });
        parts
            .filter(|part| !part.trim().is_empty())
            .map(|part| self.written(part, generics))
            .collect()
    }
}

/// `&'a mut T` → `T`
fn without_references(text: &str) -> &str {
    let text = text.trim();
    let lifetime = || {
        text.strip_prefix('\'')
            .map(|rest| rest.trim_start_matches(|c: char| c.is_alphanumeric() || c == '_'))
    };
    text.strip_prefix('&')
        .or_else(|| text.strip_prefix("mut "))
        .or_else(lifetime)
        .map_or(text, without_references)
}
