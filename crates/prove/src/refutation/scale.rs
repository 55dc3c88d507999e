//! Translates the numbers of a counterexample to a range condition into those of the program.
//!
//! The model has a smaller value for the symbol 2^47 (`lower/ranges.rs`). A number keeps its
//! distance from the next multiple of that value. This preserves order and equality, and maps the
//! ends of each type to the real ends.
//!
//! Example: if the symbol is 2^34, then 2^51 − 1 becomes `u64::MAX`, 2^50 becomes 2^63, and 7
//! stays 7.

use crate::finite::broken::Broken;
use crate::finite::{Element, Model};
use crate::lower::record::{LARGE, LARGE_VALUE, LEAST_LARGE};
use crate::term::Terms;

/// The value of the symbol in a model.
#[derive(Clone, Copy)]
pub(super) struct Scale(i128);

impl Scale {
    /// `None` if the model is not about an overflow.
    pub(super) fn of(terms: &Terms, model: &Model) -> Option<Scale> {
        match model.apply(terms.find(LARGE).filter(|fun| model.tables.contains_key(fun))?, &[])? {
            Element::Number(large @ LEAST_LARGE..) => Some(Scale((*large).into())),
            _ => None,
        }
    }

    /// The translation of a magnitude.
    fn number(self, k: i128) -> i128 {
        if k < self.0 {
            return k;
        }
        // Rounded up, so that a product that overflows in the model also overflows in the program.
        let multiples = (k + self.0 - 1) / self.0;
        multiples * i128::from(LARGE_VALUE) + (k - multiples * self.0)
    }

    /// Translates the numbers in the explanation of a false goal.
    pub(super) fn translate(self, broken: &mut Broken) {
        let texts = broken
            .with
            .iter_mut()
            .map(|(_, value)| value)
            .chain(&mut broken.premises)
            .chain([&mut broken.part]);
        texts.chain(&mut broken.figures).for_each(|text| *text = self.text(text));
        broken.because.iter_mut().for_each(|reason| self.translate(reason));
    }

    /// The text with each decimal number translated.
    pub(super) fn text(self, text: &str) -> String {
        let pieces = text
            .as_bytes()
            .chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit())
            .map(String::from_utf8_lossy);
        pieces
            .map(|piece| {
                piece
                    .parse::<u64>()
                    .map_or_else(|_| piece.to_string(), |k| self.number(k.into()).to_string())
            })
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_ends_of_the_model_become_those_of_the_types() {
        let (top, bottom) = ((1u64 << 51) - 1, -(1i64 << 50));
        let text = Scale(1 << 34).text(&format!("(φ{top}, {}, {bottom}, p7)", top - 1));
        assert_eq!(text, format!("(φ{}, {}, {}, p7)", u64::MAX, u64::MAX - 1, i64::MIN));
    }
}
