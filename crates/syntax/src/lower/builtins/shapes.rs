//! The public lists of names and shapes, computed from the table at compile time.

use super::Shape;
use heardof_builtins::{Builtin, Derived, Effects, Parameter, Signature};

const OPERATIONS: usize = Builtin::ALL.len() + Derived::ALL.len();
const MAX_PARAMETERS: usize = 8;
const MAX_SHAPES: usize = 6;

/// A list with a fixed capacity, for constant evaluation.
#[derive(Clone, Copy)]
struct List<T, const N: usize> {
    items: [T; N],
    len: usize,
}

impl<T: Copy, const N: usize> List<T, N> {
    const fn new(filler: T) -> Self {
        List { items: [filler; N], len: 0 }
    }
    const fn push(&mut self, item: T) {
        self.items[self.len] = item;
        self.len += 1;
    }
    const fn as_slice(&self) -> &[T] {
        self.items.split_at(self.len).0
    }
}

impl<const N: usize> List<&'static str, N> {
    /// The index of `word`, which is appended if it is new.
    const fn insert(&mut self, word: &'static str) -> usize {
        let mut k = 0;
        while k < self.len && !self.items[k].eq_ignore_ascii_case(word) {
            k += 1;
        }
        if k == self.len {
            self.push(word);
        }
        k
    }
}

/// The row with index `k`, primitives first, and whether users can call it.
const fn row(k: usize) -> (&'static Signature, bool) {
    match k.checked_sub(Builtin::ALL.len()) {
        None => (Builtin::ALL[k].signature(), Builtin::ALL[k].is_public()),
        Some(k) => (Derived::ALL[k].signature(), Derived::ALL[k].is_public()),
    }
}

/// Runs the body for each operation that users can call, with its index in the table.
macro_rules! for_each_public {
    (|$k:ident, $op:ident| $body:expr) => {
        let mut $k = 0;
        while $k < OPERATIONS {
            if let ($op, true) = row($k) {
                $body;
            }
            $k += 1;
        }
    };
}

const LETTERS: &[List<u8, MAX_PARAMETERS>; OPERATIONS] = &{
    let mut all = [List::new(0); OPERATIONS];
    for_each_public!(|k, op| {
        let mut rest = op.parameters;
        while let [parameter, others @ ..] = rest {
            all[k].push(if let Parameter::Closure(parameters, _) = parameter {
                b'0' + parameters.len() as u8
            } else {
                b'e'
            });
            rest = others;
        }
    });
    all
};

const fn shape(k: usize) -> Shape {
    match (row(k).0.parameters, str::from_utf8(LETTERS[k].as_slice())) {
        ([Parameter::Array(_)], _) => "[..]",
        (_, Ok(letters)) => letters,
        (_, Err(_)) => panic!("a shape is ASCII"),
    }
}

const METHOD_SHAPES: &(List<&str, OPERATIONS>, [List<Shape, MAX_SHAPES>; OPERATIONS]) = &{
    let (mut names, mut shapes) = (List::new(""), [List::new(""); OPERATIONS]);
    for_each_public!(|k, op| if op.receiver.is_some() {
        shapes[names.insert(op.name)].insert(shape(k));
    });
    (names, shapes)
};

pub(crate) const METHODS: &[(&str, &[Shape])] = {
    const LIST: &List<(&str, &[Shape]), OPERATIONS> = &{
        let (names, shapes) = METHOD_SHAPES;
        let mut list: List<(&str, &[Shape]), OPERATIONS> = List::new(("", &[]));
        while list.len < names.len {
            list.push((names.items[list.len], shapes[list.len].as_slice()));
        }
        list
    };
    LIST.as_slice()
};

pub(crate) const FUNCTIONS: &[(&str, Shape)] = {
    const LIST: &List<(&str, Shape), OPERATIONS> = &{
        let mut list = List::new(("", ""));
        for_each_public!(|k, op| if op.receiver.is_none() {
            list.push((op.name, shape(k)));
        });
        // Expanded to a `match` before the IR, so it has no row.
        list.push(("broadcast_some", "e"));
        list
    };
    LIST.as_slice()
};

pub(crate) const MUTATING: &[&str] = {
    const LIST: &List<&str, OPERATIONS> = &{
        let mut list = List::new("");
        for_each_public!(|k, op| if op.effects.contains(Effects::ASSIGNS) {
            list.insert(op.name);
        });
        list
    };
    LIST.as_slice()
};
