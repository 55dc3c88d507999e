//! rustc compares identifiers in Unicode normal form C, and the reader compares them as written.
//! The two agree on letters that normalisation never changes, so only those are accepted.

use heardof_syntax::Errors;
use heardof_syntax::visit::Visit;
use proc_macro2::Ident;
use std::ops::RangeInclusive;

/// Latin, Greek, Cyrillic, Hebrew, Arabic, subscripts, kana, Han and Hangul, without combining
/// marks and compatibility forms.
const STABLE: [RangeInclusive<char>; 12] = [
    '\0'..='\u{24f}',
    '\u{388}'..='\u{3ff}',
    '\u{400}'..='\u{481}',
    '\u{48a}'..='\u{52f}',
    '\u{5d0}'..='\u{5ea}',
    '\u{620}'..='\u{64a}',
    '\u{1e00}'..='\u{1eff}',
    '\u{2090}'..='\u{209c}',
    '\u{3041}'..='\u{3096}',
    '\u{30a1}'..='\u{30fc}',
    '\u{4e00}'..='\u{9fff}',
    '\u{ac00}'..='\u{d7a3}',
];

/// Reports the identifiers of a file that might have a second spelling.
pub(crate) fn check(file: &syn::File, errors: &mut Errors) {
    struct Checker<'a>(&'a mut Errors);
    impl<'ast> Visit<'ast> for Checker<'_> {
        fn visit_ident(&mut self, ident: &'ast Ident) {
            if let Some(letter) = ident
                .to_string()
                .chars()
                .find(|letter| !STABLE.iter().any(|range| range.contains(letter)))
            {
                let message = format!(
                    "the reader does not normalise the character U+{:04X} in a name",
                    u32::from(letter)
                );
                self.0.add(
                    ident,
                    message,
                    "write the precomposed letter or an ASCII name, or compile the file as a crate",
                );
            }
        }
    }
    Checker(errors).visit_file(file);
}
