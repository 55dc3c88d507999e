//! The outputs of a state, without its other fields. For example, a Tendermint state keeps its
//! `decision`, and loses the copies of the block that it has locked.

use heardof_core::ir::Field;
use heardof_core::value::{decode_all, encode_len, encode_sequence};
use heardof_core::{Datum, Process, Sort, canonical};
use heardof_net::sha256;
use std::marker::PhantomData;

/// The SHA-256 of the canonical bytes of all outputs, in the order of their fields.
pub(crate) type Digest = [u8; 32];

pub(crate) struct Projection<P> {
    outputs: Vec<Field>,
    /// A state of zeros and empty values. A field such as a bare `Batch` has none.
    blank: Option<Datum>,
    algorithm: PhantomData<fn() -> P>,
}

impl<P: Process> Projection<P> {
    pub(crate) fn new() -> Projection<P> {
        let mut bytes = vec![];
        encode_blank(&P::sort(), &mut bytes);
        Projection {
            outputs: P::fields().into_iter().filter(|field| field.output).collect(),
            blank: decode_all::<P>(&bytes).ok().map(|blank| blank.to_datum()),
            algorithm: PhantomData,
        }
    }

    /// The digest of the outputs, and a state that has them and is otherwise blank.
    pub(crate) fn apply(&self, state: &P) -> (Digest, P) {
        let mut bytes = vec![];
        let mut projected = self.blank.clone();
        for Field { name, sort, .. } in &self.outputs {
            let value = state.heardof_output(name, 0).expect("a state has its outputs");
            canonical::encode(&value, sort, &mut bytes).expect("a field has its sort");
            projected = projected.and_then(|projected| projected.with_field(name, value));
        }

        let projected = projected.as_ref().and_then(P::from_datum);
        (sha256(&bytes), projected.unwrap_or_else(|| state.clone()))
    }
}

/// Appends the canonical bytes of the least value of a sort.
fn encode_blank(sort: &Sort, out: &mut Vec<u8>) {
    let all = |fields: &[(&str, Sort)], out: &mut Vec<u8>| {
        fields.iter().for_each(|(_, sort)| encode_blank(sort, out));
    };
    match sort {
        Sort::Unit => {}
        Sort::Bool | Sort::Option(_) => out.push(0),
        Sort::Pid => out.extend([0; 2]),
        Sort::Nat | Sort::Phase => out.extend([0; 8]),
        Sort::Word(word) => out.resize(out.len() + canonical::width(word).unwrap_or(0), 0),
        Sort::Text | Sort::Set(_) => encode_len(0, out),
        Sort::Map(_, element) => {
            let elements = vec![&**element; sort.array_len().unwrap_or(0)];
            encode_sequence(&elements, out, |sort, out| encode_blank(sort, out));
        }
        Sort::Tuple(sorts) => sorts.iter().for_each(|sort| encode_blank(sort, out)),
        Sort::Struct(_, fields) => all(fields, out),
        Sort::Enum(_, variants) => {
            out.push(0);
            variants.iter().take(1).for_each(|(_, fields)| all(fields, out));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Payload;
    use heardof_algorithms::{Hotstuff, LastVoting, PbftNormal, Tendermint};
    use heardof_core::{Map, Phase, Pid, Set, Value};

    fn blank<T: Value>() -> Option<T> {
        let mut bytes = vec![];
        encode_blank(&T::sort(), &mut bytes);
        decode_all(&bytes).ok()
    }

    #[test]
    fn every_kind_of_field_has_a_blank_value() {
        assert_eq!(blank(), Some(([0_i32; 3], [(); 2], String::new(), Phase::new(0), Pid::new(0))));
        assert_eq!(blank(), Some((Set::<u8>::new(), Map::<u8, u8>::new(), false, 0_usize)));
        assert!(blank::<Tendermint<Payload<u8>>>().is_some() && blank::<Hotstuff<u8>>().is_some());
        assert!(blank::<PbftNormal<u8>>().is_some() && blank::<LastVoting<u8>>().is_some());
    }
}
