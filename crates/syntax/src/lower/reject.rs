//! What is outside the subset, in words: a message, and a hint that shows the way out.

use super::builtins;
use super::names::Name;
use crate::errors::{NATIVE, with_loops_recipe};
use heardof_builtins::missing;
use syn::{BinOp, Expr, Lit, Macro};

/// A message and its hint.
pub(crate) type Words = (String, String);

fn words(message: impl Into<String>, help: impl Into<String>) -> Words {
    (message.into(), help.into())
}

fn outside(what: &str, help: &str) -> Words {
    words(
        format!("{what} outside the subset"),
        if help.is_empty() { NATIVE.to_string() } else { format!("{help}, or {NATIVE}") },
    )
}

fn outside_with_recipe(what: &str, help: &str) -> Words {
    let (message, help) = outside(what, help);
    (message, with_loops_recipe(&help))
}

/// A kind of expression that is never accepted, or not where it stands.
pub(crate) fn expression(e: &Expr) -> Words {
    match e {
        Expr::While(_) | Expr::Loop(_) => outside_with_recipe(
            "`while` and `loop` are",
            "bound the number of iterations: `for _ in 0..limit { if done { break; } .. }`",
        ),
        Expr::Unsafe(_) => outside("`unsafe` is", ""),
        Expr::Async(_) | Expr::Await(_) => outside(
            "`async` and `await` are",
            "a round is a pure function of state and mailbox: nothing to wait for",
        ),
        Expr::Closure(_) => closure_value(),
        Expr::Let(_) => words(
            "`let` can be a condition only in an `if`",
            "write `if let .. = .. { .. } else { .. }`, or a `match`",
        ),
        Expr::Const(_) => outside("`const` blocks are", "declare a `#[pure] const`"),
        Expr::Infer(_) => words("`_` is not a value", "write the value"),
        _ => outside("this expression is", ""),
    }
}

/// A literal that is no natural number and no truth value.
pub(crate) fn literal(lit: &Lit) -> Words {
    match lit {
        Lit::Float(_) => outside(
            "floating point is",
            "scale to natural numbers: `3 * len > 2 * n` instead of `len > 0.66 * n`",
        ),
        Lit::Str(_) | Lit::ByteStr(_) | Lit::CStr(_) | Lit::Char(_) | Lit::Byte(_) => {
            outside("strings and characters are", "use a number or an enum")
        }
        _ => outside("this literal is", ""),
    }
}

/// A macro.
pub(crate) fn macro_call(mac: &Macro) -> Words {
    let name = mac.path.segments.last().map(|s| s.ident.to_string()).unwrap_or_default();
    let help = match name.as_str() {
        "println" | "print" | "eprintln" | "eprint" | "dbg" | "trace" | "debug" | "info"
        | "warn" | "error" => "rounds are pure: delete it; traces show every state",
        "todo" | "unimplemented" => "write the code, or `panic!()` if the case must not occur",
        "format" | "concat" | "stringify" => {
            "strings are outside the subset: use a number or an enum"
        }
        _ => "write the code that it expands to",
    };
    outside(&format!("the macro `{name}!` is"), help)
}

/// A change of what is not a mutable place.
pub(crate) fn place(message: impl Into<String>) -> Words {
    words(
        message,
        "change a field of the state, a variable declared by `let mut`, or what a `&mut` points to",
    )
}

/// A change of the variable `name` where no variable from outside may change.
pub(crate) fn frozen(name: &str) -> Words {
    words(
        format!("`{name}` changes inside a closure, a debug assertion or a guard of alternatives"),
        "change it in a statement, `for` loop or `if let`; a closure in a variable needs `let mut`",
    )
}

/// A mutable reference, or an option of one, where its place cannot be followed.
pub(crate) fn mutable_value() -> Words {
    words(
        "a mutable reference as a value is outside the subset",
        with_loops_recipe(
            "bind it directly with `let`, `if let` or `match`, in each branch by itself; to read \
             only, borrow with `&`, `get` or `as_ref`",
        ),
    )
}

/// An iterator over mutable references that is not the source of a loop.
pub(crate) fn mutable_iterator() -> Words {
    words(
        "this use of an iterator over mutable references is outside the subset",
        "loop over it with `for`; to read only, write `iter()`",
    )
}

/// A closure that is neither called nor an argument of an operation.
pub(crate) fn closure_value() -> Words {
    words(
        "a closure as a value is outside the subset",
        "bind it with `let f = |x| ..;` and call it, or pass it to a method of the language: \
         `mailbox.count(|m| ..)`",
    )
}

/// A method with so many arguments that is certainly neither of the language nor the user's.
pub(crate) fn method(name: &str, takes_closure: bool, arguments: usize) -> Option<Words> {
    if name == "component" {
        return Some(composition());
    }
    // The user's methods take no closures, and may have the other names.
    let converts = matches!(name, "to_string" | "as_str" | "into" | "try_into");
    let foreign = builtins::FOREIGN
        .iter()
        .find(|(foreign, _)| *foreign == name)
        .filter(|_| takes_closure || arguments == 0 && converts);
    if let Some((_, help)) = foreign {
        return Some(outside(&format!("`{name}` is"), help));
    }
    (takes_closure && builtins::method(name).is_none()).then(|| {
        let help = match builtins::nearest(name, builtins::METHODS.iter().map(|(known, _)| *known))
        {
            _ if let Some(hint) = missing::hint(None, name) => hint,
            Some(near) => format!("did you mean `{near}`?"),
            None => format!("write a `for` loop or a `match` for what it does, or {NATIVE}"),
        };
        words(format!("the method `{name}` with a closure is not in the subset"), help)
    })
}

/// A path, not called, that is no variable and no value of the subset.
pub(crate) fn path(name: &Name) -> Words {
    match name {
        Name::Constant(name) => words(
            format!("the constant `{name}` is outside the subset: the tools cannot read its value"),
            "write the number, or declare it as a `#[pure] const`",
        ),
        Name::Some
        | Name::Builtin(_)
        | Name::Own(_)
        | Name::Associated(..)
        | Name::Standard(_)
        | Name::Qualified => function_value(),
        Name::Helper(name) => words(
            format!("`{name}` is not a variable of this function"),
            "if it is a function, call it; if it is a static, make it a `#[pure] const` with a \
             name in upper case",
        ),
        Name::None | Name::Variant(_) | Name::Struct(_) => outside("this path is", ""),
    }
}

fn function_value() -> Words {
    words("a function as a value is outside the subset", "write a closure: `|v| ..`")
}

/// A call of something that is not a helper.
pub(crate) fn callee(name: &Name) -> Words {
    match name {
        Name::Associated(_, function) if builtins::COMPOSITION.contains(&function.as_str()) => {
            composition()
        }
        Name::Associated(owner, _)
            if matches!(owner.as_str(), "HashMap" | "HashSet" | "VecDeque") =>
        {
            outside_with_recipe(&format!("`{owner}` is"), "write `BTreeMap`, `BTreeSet` or `Vec`")
        }
        Name::Associated(owner, function) => outside(
            &format!("the associated function `{owner}::{function}` is"),
            &format!(
                "build a collection with `new()`, `vec![..]` or `collect()`; call a method as \
                 `a.{function}(b)`"
            ),
        ),
        Name::Standard(name) => outside(
            &format!("`{name}` is"),
            "write the method form, such as `a.max(b)`, or the statements that it stands for",
        ),
        Name::Constant(name) => outside(
            &format!("a call of `{name}` is"),
            "a name without a lower-case letter is taken for a constant; \
             rename a variant, as in `Ack`, or write a `#[pure] fn`",
        ),
        Name::Qualified => outside("`<T as Trait>::f(..)` is", "write the method form, `a.f(b)`"),
        Name::None => words("`None` takes no value", "write `None`"),
        _ => outside("this call is", "write a `#[pure] fn`"),
    }
}

/// A call of an algorithm's function where the tools do not follow it.
pub(crate) fn composition() -> Words {
    words(
        "this use of an algorithm is outside the subset",
        "declare a `Component`, or call `init`, `send`, `update` and `ready` of another algorithm \
         directly in a `#[process]` or a `#[round]`",
    )
}

/// `+` for `+=`; `None` for an operator that assigns nothing.
pub(crate) fn compound(op: &BinOp) -> Option<&'static str> {
    Some(match op {
        BinOp::AddAssign(_) => "+",
        BinOp::SubAssign(_) => "-",
        BinOp::MulAssign(_) => "*",
        BinOp::DivAssign(_) => "/",
        BinOp::RemAssign(_) => "%",
        BinOp::BitXorAssign(_) => "^",
        BinOp::BitAndAssign(_) => "&",
        BinOp::BitOrAssign(_) => "|",
        BinOp::ShlAssign(_) => "<<",
        BinOp::ShrAssign(_) => ">>",
        _ => return None,
    })
}
