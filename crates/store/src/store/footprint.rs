//! How much memory a value counts for against the [limit on the data](super::capacity). For
//! example, the string `abc` counts for 59 bytes.
//!
//! A footprint depends only on the content, so it is the same on every machine and after a restore.

/// What a byte string takes besides its bytes: its allocation, and its place in a collection.
pub(super) const ELEMENT: usize = 56;
/// What the first node of a [table](super::table::Table) takes.
pub(super) const NODE: usize = 640;

/// A value with more bytes is freed in the background, unless it is a single allocation.
pub(super) const FREED_AT_ONCE: usize = 1 << 20;

pub(super) trait Footprint {
    /// In bytes. It takes constant time.
    fn footprint(&self) -> usize;
}

impl Footprint for Vec<u8> {
    #[inline]
    fn footprint(&self) -> usize {
        ELEMENT + self.len()
    }
}

impl<T: Footprint> Footprint for Box<T> {
    fn footprint(&self) -> usize {
        T::footprint(self)
    }
}

macro_rules! inline {
    ($($type:ty),*) => {$(
        /// It is part of its element.
        impl Footprint for $type {
            #[inline]
            fn footprint(&self) -> usize {
                0
            }
        }
    )*};
}

inline!((), u64, f64);

/// Drops a value without blocking the replica. If no thread can start, it is dropped here.
pub(super) fn free_in_background(value: impl Send + 'static) {
    let _ = std::thread::Builder::new().spawn(move || drop(value));
}
