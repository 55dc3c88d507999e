//! Random expressions of a sort, from what is in scope.

use crate::dice::Dice;

/// The type of an expression.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Type {
    Bool,
    Count,
    Word,
    MaybeBool,
    MaybeCount,
    MaybeWord,
    Pid,
    Pids,
}

/// What a field or a message may be.
pub(crate) const TYPES: [Type; 8] = [
    Type::Bool,
    Type::Count,
    Type::Word,
    Type::MaybeBool,
    Type::MaybeCount,
    Type::MaybeWord,
    Type::Pid,
    Type::Pids,
];

impl Type {
    /// As Rust writes it.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Type::Bool => "bool",
            Type::Count => "usize",
            Type::Word => "u8",
            Type::MaybeBool => "Option<bool>",
            Type::MaybeCount => "Option<usize>",
            Type::MaybeWord => "Option<u8>",
            Type::Pid => "Pid",
            Type::Pids => "Set<Pid>",
        }
    }
    /// What an option has in it.
    pub(crate) fn inside(self) -> Option<Type> {
        match self {
            Type::MaybeBool => Some(Type::Bool),
            Type::MaybeCount => Some(Type::Count),
            Type::MaybeWord => Some(Type::Word),
            _ => None,
        }
    }
}

/// What can be named.
#[derive(Clone, Default, Debug)]
pub(crate) struct Scope {
    /// Places and calls by their type.
    pub atoms: Vec<(Type, String)>,
    /// The type of the messages in `mailbox`.
    pub mailbox: Option<Type>,
    /// How many variables of closures there are.
    pub depth: usize,
}

impl Scope {
    /// The same with one more name.
    pub(crate) fn with(&self, ty: Type, name: impl Into<String>) -> Scope {
        let mut scope = self.clone();
        scope.atoms.push((ty, name.into()));
        scope.depth += 1;
        scope
    }
    fn variable(&self) -> String {
        format!("v{}", self.depth)
    }
}

/// In parentheses where a method is called on it.
pub(crate) fn tight(text: &str) -> String {
    let mut depth = 0i32;
    let loose = |c: char| {
        depth += i32::from("([{".contains(c)) - i32::from(")]}".contains(c));
        depth == 0 && c == ' '
    };
    if text.starts_with(['*', '!', '&', '|']) || text.chars().any(loose) {
        format!("({text})")
    } else {
        text.to_string()
    }
}

/// An expression: it can be moved from.
pub(crate) fn value(dice: &mut Dice, scope: &Scope, ty: Type, depth: usize) -> String {
    if depth == 0 || dice.percent(25) {
        return atom(dice, scope, ty);
    }
    let less = depth - 1;
    if dice.percent(6) {
        let (c, a, b) = (
            value(dice, scope, Type::Bool, less),
            value(dice, scope, ty, less),
            value(dice, scope, ty, less),
        );
        return format!("if {c} {{ {a} }} else {{ {b} }}");
    }
    match ty {
        Type::Bool => truth(dice, scope, less),
        Type::Count => count(dice, scope, less),
        Type::Word => word(dice, scope, less),
        Type::MaybeBool | Type::MaybeCount | Type::MaybeWord => option(dice, scope, ty, less),
        Type::Pid => atom(dice, scope, ty),
        Type::Pids => pids(dice, scope, less),
    }
}

fn atom(dice: &mut Dice, scope: &Scope, ty: Type) -> String {
    let known: Vec<&String> =
        scope.atoms.iter().filter(|(of, _)| *of == ty).map(|(_, name)| name).collect();
    if !known.is_empty() && !dice.percent(20) {
        let name = *dice.one_of(&known);
        return if ty == Type::Pids && !name.ends_with(')') {
            format!("{name}.clone()")
        } else {
            name.clone()
        };
    }
    let some = |inside: &str| {
        if dice.clone().percent(60) { "None".to_string() } else { format!("Some({inside})") }
    };
    match ty {
        Type::Bool => {
            threshold(dice, scope).unwrap_or_else(|| ["true", "false"][dice.below(2)].into())
        }
        Type::Count | Type::Word => dice.below(4).to_string(),
        Type::MaybeBool => some("true"),
        Type::MaybeCount | Type::MaybeWord => some("1"),
        // Every scope in which a process may be asked for has one.
        Type::Pid => known.first().map_or("ctx.id()".into(), |name| name.to_string()),
        Type::Pids => "Set::new()".into(),
    }
}

/// Something that is true or false and has a name, else anything.
pub(crate) fn known_truth(dice: &mut Dice, scope: &Scope) -> String {
    if names(scope, Type::Bool) {
        atom(dice, scope, Type::Bool)
    } else {
        value(dice, scope, Type::Bool, 2)
    }
}

/// Whether anything of a type has a name.
fn names(scope: &Scope, ty: Type) -> bool {
    scope.atoms.iter().any(|(of, _)| *of == ty)
}

/// What comparisons are about.
const COMPARED: [Type; 6] =
    [Type::Count, Type::Word, Type::MaybeCount, Type::MaybeWord, Type::MaybeBool, Type::Pid];

pub(crate) fn compared(dice: &mut Dice, scope: &Scope, less: usize) -> String {
    let known: Vec<Type> = COMPARED.into_iter().filter(|ty| names(scope, *ty)).collect();
    let ty = if known.is_empty() || dice.percent(30) { Type::Count } else { *dice.one_of(&known) };
    let operators: &[&str] =
        if ty == Type::Pid { &["==", "!="] } else { &["==", "!=", "<", "<=", ">", ">="] };
    let a = if dice.percent(50) { atom(dice, scope, ty) } else { value(dice, scope, ty, less) };
    let b = match ty.inside().filter(|_| dice.percent(50)) {
        Some(inside) => format!("Some({})", value(dice, scope, inside, less)),
        None => value(dice, scope, ty, less),
    };
    let b = other_than(&a, b, ty, dice);
    let operator = dice.one_of(operators);
    let side = |text: String| {
        if text.contains(" as ") || text.starts_with("if ") || text.contains(" < ") {
            tight(&text)
        } else {
            text
        }
    };
    format!("{} {operator} {}", side(tight_unless_sum(&a)), side(tight_unless_sum(&b)))
}

/// Sums and products need no parentheses in a comparison.
fn tight_unless_sum(text: &str) -> String {
    let sum = text
        .split(' ')
        .all(|part| !["==", "!=", "<", "<=", ">", ">=", "&&", "||", "if", "match"].contains(&part));
    if sum { text.to_string() } else { tight(text) }
}

/// `b`, or a number where that is the same as `a`: of two equal things most that can be said is
/// clear.
fn other_than(a: &str, b: String, ty: Type, dice: &mut Dice) -> String {
    if a == b && matches!(ty, Type::Count | Type::Word) {
        (1 + dice.below(3)).to_string()
    } else {
        b
    }
}

/// A comparison with a share of all processes.
fn threshold(dice: &mut Dice, scope: &Scope) -> Option<String> {
    // How many processes there are is clear.
    let sets = sets(scope).filter(|set| *set != "ctx.processes()");
    let sizes: Vec<String> = scope
        .mailbox
        .iter()
        .map(|_| "mailbox.len()".into())
        .chain(sets.map(|s| format!("{s}.len()")))
        .collect();
    let n = scope.atoms.iter().find(|(_, name)| name.ends_with(".n()"))?.1.clone();
    if sizes.is_empty() {
        return None;
    }
    let (size, (a, b)) = (dice.one_of(&sizes), *dice.one_of(&[(2, 1), (3, 2), (1, 1), (3, 1)]));
    let times =
        |k: usize, what: &str| if k == 1 { what.to_string() } else { format!("{k} * {what}") };
    Some(format!("{} {} {}", times(a, size), dice.one_of(&[">", ">=", "=="]), times(b, &n)))
}

fn sets(scope: &Scope) -> impl Iterator<Item = &String> {
    scope.atoms.iter().filter(|(ty, _)| *ty == Type::Pids).map(|(_, name)| name)
}

/// A set that is borrowed.
fn borrowed(dice: &mut Dice, scope: &Scope, less: usize) -> String {
    let known: Vec<&String> = sets(scope).collect();
    match known.is_empty() || dice.percent(20) {
        true => format!("&{}", tight(&pids(dice, scope, less))),
        false => format!("&{}", dice.one_of(&known)),
    }
}

/// Two expressions with an operator between them.
fn joined(dice: &mut Dice, scope: &Scope, ty: Type, operator: &str, less: usize) -> String {
    let (a, b) = (value(dice, scope, ty, less), value(dice, scope, ty, less));
    let b = other_than(&a, b, ty, dice);
    format!("{} {operator} {}", tight(&a), tight(&b))
}

/// A closure over what is in an option, a mailbox or a set: `borrowed` if it gets a reference.
fn closure(
    dice: &mut Dice,
    scope: &Scope,
    of: Type,
    gives: Type,
    borrowed: bool,
    less: usize,
) -> String {
    let v = scope.variable();
    let name = if !borrowed || of == Type::Pids { v.clone() } else { format!("*{v}") };
    let body = value(dice, &scope.with(of, name), gives, less);
    format!("|{v}| {body}")
}

fn truth(dice: &mut Dice, scope: &Scope, less: usize) -> String {
    let option = *dice.one_of(&[Type::MaybeBool, Type::MaybeCount, Type::MaybeWord]);
    let inside = option.inside().unwrap_or(Type::Bool);
    match (dice.below(16), scope.mailbox) {
        (0..=2, _) => compared(dice, scope, less),
        (3, _) => format!("!{}", tight(&value(dice, scope, Type::Bool, less))),
        (4, _) => joined(dice, scope, Type::Bool, "&&", less),
        (5, _) => joined(dice, scope, Type::Bool, "||", less),
        (6, _) if dice.percent(40) => guarded(dice, scope, less),
        (6, _) => {
            let (a, b) =
                (value(dice, scope, Type::Bool, less), value(dice, scope, Type::Bool, less));
            format!("implies({a}, {b})")
        }
        (7, _) => format!(
            "{}.{}()",
            some(dice, scope, option, less),
            ["is_some", "is_none"][dice.below(2)]
        ),
        (8, _) => {
            let test = ["is_some_and", "is_none_or"][dice.below(2)];
            format!(
                "{}.{test}({})",
                some(dice, scope, option, less),
                closure(dice, scope, inside, Type::Bool, false, less)
            )
        }
        (9, _) => format!(
            "{}.is(&{})",
            some(dice, scope, option, less),
            tight(&value(dice, scope, inside, less))
        ),
        (10, _) if names(scope, Type::Pid) => {
            format!(
                "{}.contains(&{})",
                tight(&pids(dice, scope, less)),
                tight(&atom(dice, scope, Type::Pid))
            )
        }
        (11, _) => match dice.below(2) {
            0 => format!("{}.is_empty()", tight(&pids(dice, scope, less))),
            _ => format!(
                "{}.is_subset({})",
                tight(&pids(dice, scope, less)),
                borrowed(dice, scope, less)
            ),
        },
        (12, Some(message)) => {
            let test = ["all", "any"][dice.below(2)];
            format!("mailbox.{test}({})", closure(dice, scope, message, Type::Bool, true, less))
        }
        _ => threshold(dice, scope).unwrap_or_else(|| compared(dice, scope, less)),
    }
}

/// A difference where it is not negative. `implies` does not see to that: it is a function.
fn guarded(dice: &mut Dice, scope: &Scope, less: usize) -> String {
    let (a, b, c) = (
        atom(dice, scope, Type::Count),
        atom(dice, scope, Type::Count),
        value(dice, scope, Type::Count, less),
    );
    let b = other_than(&a, b, Type::Count, dice);
    let (premise, conclusion) = (
        format!("{a} >= {b}"),
        format!("{a} - {b} {} {}", dice.one_of(&["<", "<=", "!="]), tight(&c)),
    );
    if dice.percent(50) {
        format!("implies({premise}, {conclusion})")
    } else {
        format!("{premise} && {conclusion}")
    }
}

/// A number that counts in two places.
pub(crate) fn twice(dice: &mut Dice, scope: &Scope) -> Option<String> {
    let (a, b) = (atom(dice, scope, Type::Count), atom(dice, scope, Type::Count));
    let a = other_than(&b, a, Type::Count, dice);
    let (factor, method) = (
        ["", "2 * ", "3 * "][dice.below(3)],
        *dice.one_of(&["abs_diff", "max", "min", "saturating_sub"]),
    );
    // Of a literal rustc would not know the type.
    b.starts_with(|c: char| c.is_ascii_lowercase())
        .then(|| format!("{a} + {factor}{b}.{method}({a})"))
}

fn count(dice: &mut Dice, scope: &Scope, less: usize) -> String {
    if dice.percent(8)
        && let Some(text) = twice(dice, scope)
    {
        return text;
    }
    match (dice.below(13), scope.mailbox) {
        // How many sent the value that was chosen.
        (12, Some(Type::Bool | Type::Count | Type::Word)) => {
            format!(
                "mailbox.count(|m| Some(*m) == mailbox.{}().cloned())",
                ["min", "max", "most_often"][dice.below(3)]
            )
        }
        (0, _) => joined(dice, scope, Type::Count, "+", less),
        (1, _) => joined(dice, scope, Type::Count, "-", less),
        (2, _) => {
            let operator = ["/ 2", "% 2", "/ 3", "% 3"][dice.below(4)];
            format!("{} {operator}", tight(&value(dice, scope, Type::Count, less)))
        }
        (3, _) => {
            format!("{} * {}", 2 + dice.below(2), tight(&value(dice, scope, Type::Count, less)))
        }
        (4 | 5, _) => {
            method(dice, scope, Type::Count, &["min", "max", "saturating_sub", "abs_diff"], less)
        }
        (6, _) => format!("{}.len()", tight(&pids(dice, scope, less))),
        (7, _) => {
            format!(
                "{}.unwrap_or({})",
                some(dice, scope, Type::MaybeCount, less),
                value(dice, scope, Type::Count, less)
            )
        }
        (8 | 9, Some(message)) => {
            format!("mailbox.count({})", closure(dice, scope, message, Type::Bool, true, less))
        }
        (10, Some(_)) => "mailbox.len()".into(),
        _ => atom(dice, scope, Type::Count),
    }
}

fn word(dice: &mut Dice, scope: &Scope, less: usize) -> String {
    match dice.below(6) {
        0 => {
            let operator = ["+", "-", "*"][dice.below(3)];
            joined(dice, scope, Type::Word, operator, less)
        }
        1 | 2 => method(dice, scope, Type::Word, &["min", "max", "saturating_sub"], less),
        3 => format!(
            "{}.unwrap_or({})",
            some(dice, scope, Type::MaybeWord, less),
            value(dice, scope, Type::Word, less)
        ),
        _ => atom(dice, scope, Type::Word),
    }
}

/// A method of a number, with another as its argument. Of a literal rustc would not know the type.
fn method(dice: &mut Dice, scope: &Scope, ty: Type, methods: &[&str], less: usize) -> String {
    let (a, b) = (value(dice, scope, ty, less), value(dice, scope, ty, less));
    let (a, b) = if a.starts_with(|c: char| c.is_ascii_digit()) { (b, a) } else { (a, b) };
    let typed = a.contains(|c: char| c.is_ascii_lowercase());
    if typed { format!("{}.{}({b})", tight(&a), dice.one_of(methods)) } else { b }
}

/// An option that is asked something: rustc has to know its type.
fn some(dice: &mut Dice, scope: &Scope, ty: Type, less: usize) -> String {
    let text = value(dice, scope, ty, less);
    let inside = ty.inside().unwrap_or(Type::Bool);
    if text.contains("None") {
        format!("Some({})", atom(dice, scope, inside))
    } else {
        tight(&text)
    }
}

fn option(dice: &mut Dice, scope: &Scope, ty: Type, less: usize) -> String {
    let inside = ty.inside().unwrap_or(Type::Bool);
    match (dice.below(10), scope.mailbox) {
        (0 | 1, _) => format!("Some({})", value(dice, scope, inside, less)),
        (2, _) => {
            let (a, b) = (some(dice, scope, ty, less), value(dice, scope, ty, less));
            format!("{a}.or({b})")
        }
        (3, _) => format!(
            "{}.filter({})",
            some(dice, scope, ty, less),
            closure(dice, scope, inside, Type::Bool, true, less)
        ),
        (4, _) => {
            let from = *dice.one_of(&[Type::MaybeBool, Type::MaybeCount, Type::MaybeWord]);
            let given = from.inside().unwrap_or(Type::Bool);
            format!(
                "{}.map({})",
                some(dice, scope, from, less),
                closure(dice, scope, given, inside, false, less)
            )
        }
        (5..=7, Some(message)) if message == inside => {
            format!("mailbox.{}().cloned()", ["min", "max", "most_often"][dice.below(3)])
        }
        (5..=7, Some(message)) if message == ty => {
            format!("mailbox.{}().cloned().and_then(|v| v)", ["min", "max"][dice.below(2)])
        }
        _ => atom(dice, scope, ty),
    }
}

fn pids(dice: &mut Dice, scope: &Scope, less: usize) -> String {
    match (dice.below(8), scope.mailbox) {
        (0 | 1, _) => {
            let method = ["union", "intersection", "difference"][dice.below(3)];
            format!(
                "{}.{method}({})",
                tight(&atom(dice, scope, Type::Pids)),
                borrowed(dice, scope, less)
            )
        }
        (2, _) => format!(
            "{}.filter({})",
            tight(&atom(dice, scope, Type::Pids)),
            closure(dice, scope, Type::Pid, Type::Bool, true, less)
        ),
        (3, _) if names(scope, Type::Pid) => format!("Set::of([{}])", atom(dice, scope, Type::Pid)),
        (4..=6, Some(_)) => "mailbox.senders()".into(),
        _ => atom(dice, scope, Type::Pids),
    }
}
