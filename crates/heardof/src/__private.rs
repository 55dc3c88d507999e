//! What the attributes and derives write paths to. Not for use by hand; it changes without notice.

pub use heardof_language::__private::*;

/// `TextOf::<P>::heardof_text()` is the inherent function if `P` has a text, and that of [`NoText`]
/// otherwise.
pub struct TextOf<P>(P);

impl<P: heardof_core::Described> TextOf<P> {
    /// The algorithm as data.
    pub fn heardof_text() -> Option<Algorithm> {
        heardof_core::describe::<P>().ok()
    }
}

impl<P> NoText for TextOf<P> {}
