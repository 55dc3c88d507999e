//! Tells a list in the state from one that a `Serialize` builds on the way. For example,
//! `#[serde(into = "Vec<u8>")]` writes a hash set as a `Vec`, whose order means nothing.
//!
//! A list is stored if the type of its field says so, and neither it nor anything around it is a
//! local variable of a `serialize`. In doubt it is temporary, because a false alarm stops replicas.

use std::any::type_name;
use std::hint::black_box;

#[derive(Clone, Copy)]
pub(super) enum Origin {
    /// The value is part of the state, and has this type.
    Stored(&'static str),
    /// The next value is an element of a stored collection, which serde passes as a reference.
    Element,
    Temporary,
}

/// An address in the stack frame in which a walk has begun.
#[derive(Clone, Copy)]
pub(super) struct Frame(usize);

impl Frame {
    /// Calls `walk` below a frame that has none of the caller's variables, and none of its own.
    #[inline(never)]
    pub(super) fn above<T>(walk: &mut dyn FnMut(Frame) -> T) -> T {
        let marker = 0_u8;
        let result = black_box(walk)(Frame(address(black_box(&marker))));
        black_box(&marker);
        result
    }

    /// Whether the address is in a frame between this one and the present one.
    #[inline(never)]
    fn has_local(self, value: usize) -> bool {
        let marker = 0_u8;
        let here = address(black_box(&marker));
        (self.0.min(here)..self.0.max(here)).contains(&value)
    }
}

fn address<T: ?Sized>(value: &T) -> usize {
    std::ptr::from_ref(value).addr()
}

impl Origin {
    /// The origin of a value that is written in this place.
    pub(super) fn of<T: ?Sized>(self, value: &T, frame: Frame) -> Origin {
        let name = type_name::<T>();
        match self {
            Origin::Temporary => Origin::Temporary,
            // A field has a size, so a bare slice is a view of something else.
            _ if size_of::<&T>() > size_of::<usize>() => Origin::Temporary,
            Origin::Element if name.starts_with('&') => Origin::Stored(name),
            _ if frame.has_local(address(value)) => Origin::Temporary,
            Origin::Stored(_) | Origin::Element => Origin::Stored(name),
        }
    }

    /// The origin of the fields, if the value is written as a struct of this name.
    pub(super) fn of_fields(self, name: &str) -> Origin {
        match self {
            Origin::Stored(declared) if declared.contains(name) => self,
            _ => Origin::Temporary,
        }
    }

    /// The origin of the elements, if the value is written as a collection of the type `C`.
    pub(super) fn of_elements<C>(self) -> Origin {
        let Origin::Stored(declared) = self else { return Origin::Temporary };
        let is_pointer = |outer: &str| outer.is_empty() || outer.starts_with("alloc::");

        // The declared type is the collection, or a pointer to it, such as `Arc<Vec<u8>>`.
        match declared.split_once(type_name::<C>().trim_start_matches('&')) {
            Some((outer, _)) if outer.trim_start_matches('&').split('<').all(is_pointer) => {
                Origin::Element
            }
            _ => Origin::Temporary,
        }
    }
}
