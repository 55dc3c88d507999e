//! The Rust types of generated code, references included.

use super::Symbol;
use std::rc::Rc;

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Ty {
    Unit,
    Bool,
    Integer(Integer),
    Pid,
    Phase,
    Option(Box<Ty>),
    Tuple(Vec<Ty>),
    Set(Box<Ty>),
    Map(Box<Ty>, Box<Ty>),
    /// A struct or an enum of the source, or its state.
    Data(Rc<DataType>),
    Ref(Box<Ty>),
    /// With the types of the parameters and of a request.
    Context(Box<Ty>, Box<Ty>),
    System,
    HeardOf,
    Mailbox(Box<Ty>),
    Outbox(Box<Ty>),
    Progress,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Integer {
    pub name: &'static str,
    /// The largest value that a literal of the subset can have.
    pub max: u64,
}

#[derive(PartialEq, Eq, Debug)]
pub struct DataType {
    pub name: Symbol,
    pub variants: Vec<Variant>,
}

#[derive(PartialEq, Eq, Debug)]
pub struct Variant {
    /// `None` for the only variant of a struct.
    pub name: Option<Symbol>,
    /// The fields of a tuple-like variant have no names.
    pub fields: Vec<(Option<Symbol>, Ty)>,
}

impl Integer {
    pub const U8: Integer = Integer { name: "u8", max: u8::MAX as u64 };
    pub const USIZE: Integer = Integer { name: "usize", max: u64::MAX };
    /// The type of a literal that nothing constrains.
    pub const DEFAULT: Integer = Integer { name: "i32", max: i32::MAX as u64 };
    /// The types that implement `Value`.
    pub const STORABLE: [Integer; 7] = [
        Integer::U8,
        Integer { name: "u16", max: u16::MAX as u64 },
        Integer { name: "u32", max: u32::MAX as u64 },
        Integer { name: "u64", max: u64::MAX },
        Integer::USIZE,
        Integer::DEFAULT,
        Integer { name: "i64", max: i64::MAX as u64 },
    ];
    /// The other integer types of Rust. The reader has to refuse them or give them rustc's meaning.
    pub const UNSTORABLE: [Integer; 5] = [
        Integer { name: "i8", max: i8::MAX as u64 },
        Integer { name: "i16", max: i16::MAX as u64 },
        Integer { name: "isize", max: i64::MAX as u64 },
        Integer { name: "u128", max: u64::MAX },
        Integer { name: "i128", max: u64::MAX },
    ];

    /// The unsigned type of the same width, if it is storable.
    pub fn unsigned(self) -> Option<Integer> {
        Integer::STORABLE
            .into_iter()
            .find(|other| other.name.strip_prefix('u') == Some(&self.name[1..]))
    }
}

impl Ty {
    pub const USIZE: Ty = Ty::Integer(Integer::USIZE);

    pub fn reference(self) -> Ty {
        Ty::Ref(Box::new(self))
    }

    pub fn option(self) -> Ty {
        Ty::Option(Box::new(self))
    }

    pub fn set(self) -> Ty {
        Ty::Set(Box::new(self))
    }

    /// The type behind all references.
    pub fn referent(&self) -> &Ty {
        if let Ty::Ref(inner) = self { inner.referent() } else { self }
    }

    /// The type arguments, or the types of the fields.
    pub fn components(&self) -> Vec<&Ty> {
        match self {
            Ty::Unit
            | Ty::Bool
            | Ty::Integer(_)
            | Ty::Pid
            | Ty::Phase
            | Ty::System
            | Ty::HeardOf
            | Ty::Progress
            | Ty::Context(..) => {
                vec![]
            }
            Ty::Option(inner)
            | Ty::Set(inner)
            | Ty::Ref(inner)
            | Ty::Mailbox(inner)
            | Ty::Outbox(inner) => vec![inner],
            Ty::Map(key, value) => vec![key, value],
            Ty::Tuple(elements) => elements.iter().collect(),
            Ty::Data(data) => {
                data.variants.iter().flat_map(|variant| &variant.fields).map(|(_, ty)| ty).collect()
            }
        }
    }

    /// This type and all types inside it.
    pub fn subterms(&self) -> Vec<&Ty> {
        std::iter::once(self).chain(self.components().into_iter().flat_map(Ty::subterms)).collect()
    }

    pub fn any(&self, test: &dyn Fn(&Ty) -> bool) -> bool {
        test(self) || self.components().into_iter().any(|ty| ty.any(test))
    }

    pub fn borrows(&self) -> bool {
        self.any(&|ty| matches!(ty, Ty::Ref(_)))
    }

    pub fn is_copy(&self) -> bool {
        match self {
            Ty::Unit
            | Ty::Bool
            | Ty::Integer(_)
            | Ty::Pid
            | Ty::Phase
            | Ty::Ref(_)
            | Ty::Progress => true,
            Ty::Option(_) | Ty::Tuple(_) => self.components().into_iter().all(Ty::is_copy),
            Ty::Set(_)
            | Ty::Map(..)
            | Ty::Data(_)
            | Ty::Context(..)
            | Ty::System
            | Ty::HeardOf
            | Ty::Mailbox(_)
            | Ty::Outbox(_) => false,
        }
    }

    /// Whether the type is plain data, which can be compared and ordered.
    pub fn is_data(&self) -> bool {
        !self.any(&|ty| {
            matches!(
                ty,
                Ty::Ref(_)
                    | Ty::Context(..)
                    | Ty::System
                    | Ty::HeardOf
                    | Ty::Mailbox(_)
                    | Ty::Outbox(_)
                    | Ty::Progress
            )
        })
    }

    /// The named fields of a struct; none for another type.
    pub fn fields(&self) -> Vec<(Symbol, &Ty)> {
        let Ty::Data(data) = self else { return vec![] };
        let structs = data.variants.iter().filter(|variant| variant.name.is_none());
        structs
            .flat_map(|variant| &variant.fields)
            .filter_map(|(name, ty)| Some(((*name)?, ty)))
            .collect()
    }
}
