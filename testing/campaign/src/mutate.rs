//! Texts with small changes: of a true claim or an algorithm that works, what remains is often
//! still true, or nearly.

use crate::dice::Dice;
use crate::places::{Edit, Place, Places, edited};
use crate::reading::read;
use heardof_builtins::{Builtin, Signature};

/// Operators that can replace each other.
const OPERATORS: [&[&str]; 3] =
    [&["<", "<=", ">", ">=", "==", "!="], &["&&", "||"], &["+", "-", "*"]];
/// How many changed texts are read until one makes sense.
const TRIES: usize = 25;

/// The text with one to three changes, if it can still be read.
pub(crate) fn mutate(text: &str, dice: &mut Dice) -> Option<String> {
    let (mut text, mut changed) = (text.to_string(), false);
    for _ in 0..*dice.one_of(&[1, 1, 2, 3]) {
        let places = Places::of(&text)?;
        let mut made = (0..TRIES)
            .filter_map(|_| change(&text, &places, dice).map(|edit| edited(&text, &[edit])));
        let Some(new) = made.find(|new| *new != text && read(new).is_ok()) else { break };
        (text, changed) = (new, true);
    }
    changed.then_some(text)
}

fn change(text: &str, places: &Places, dice: &mut Dice) -> Option<Edit> {
    let place = dice.one_of(some(&places.expressions)?);
    match dice.below(10) {
        // Another expression of the same function, with the same names in scope.
        0..=2 => {
            let there: Vec<&Place> = places
                .expressions
                .iter()
                .filter(|other| other.function == place.function)
                .collect();
            let other = dice.one_of(&there);
            Some(Edit { range: place.range.clone(), new: text[other.range.clone()].to_string() })
        }
        3 => {
            let range = dice.one_of(some(&places.statements)?).clone();
            Some(Edit::without(range))
        }
        4 => Some(Edit {
            range: place.range.clone(),
            new: format!("!({})", &text[place.range.clone()]),
        }),
        _ => {
            let words: Vec<&Place> =
                places.expressions.iter().filter(|place| place.word.is_some()).collect();
            let range = dice.one_of(some(&words)?).word.clone()?;
            Some(Edit { new: another(&text[range.clone()], dice)?, range })
        }
    }
}

fn some<T>(list: &[T]) -> Option<&[T]> {
    if list.is_empty() { None } else { Some(list) }
}

/// A word in place of this one.
fn another(word: &str, dice: &mut Dice) -> Option<String> {
    if let Ok(number) = word.parse::<usize>() {
        return Some(
            if number > 0 && dice.percent(50) { number - 1 } else { number + 1 }.to_string(),
        );
    }
    if let Ok(truth) = word.parse::<bool>() {
        return Some((!truth).to_string());
    }
    if let Some(group) = OPERATORS.iter().find(|group| group.contains(&word)) {
        return Some(dice.one_of(group).to_string());
    }
    // The word is a method whose receiver is not known here. `mutate` discards a replacement that
    // the reader refuses.
    let rows = || {
        Builtin::ALL
            .iter()
            .filter(|operation| operation.is_public())
            .map(|operation| operation.signature())
    };
    let types = |row: &Signature| (row.receiver, row.parameters, row.result);
    let is_alike = |other: &&Signature| {
        other.name != word && rows().any(|row| row.name == word && types(row) == types(other))
    };
    let alike: Vec<&Signature> = rows().filter(is_alike).collect();
    Some(dice.one_of(some(&alike)?).name.to_string())
}
