//! The commands and the state of the replicas that use a typed handle.

use crate::harness::{Fold, Operation};
use heardof_log::{Entry, State};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::marker::PhantomData;

pub trait Command: Serialize + DeserializeOwned + Send + Sync + 'static {
    fn from_payload(payload: &[u8]) -> Self;
    fn apply_to(&self, state: &mut Fold);
}

/// A [`Fold`] of the commands `C`.
#[derive(Serialize, Deserialize)]
#[serde(transparent, bound = "")]
pub struct Folded<C> {
    state: Fold,
    #[serde(skip)]
    command: PhantomData<C>,
}

impl<C: Command> Folded<C> {
    pub fn new() -> Self {
        Folded { state: Fold::default(), command: PhantomData }
    }

    pub fn add(&mut self, command: &C) {
        command.apply_to(&mut self.state);
    }

    pub fn digest(&self) -> u64 {
        self.state.fold ^ self.state.count
    }
}

impl<C> Clone for Folded<C> {
    fn clone(&self) -> Self {
        Folded { state: self.state.clone(), command: PhantomData }
    }
}

impl<C: Command> State for Folded<C> {
    type Command = C;
    type Answer = ();

    fn apply(&mut self, command: C, _: &Entry) {
        self.add(&command);
    }
}

impl Command for Operation {
    fn from_payload(payload: &[u8]) -> Operation {
        Operation::parse(payload)
    }

    fn apply_to(&self, state: &mut Fold) {
        state.execute(self);
    }
}

/// Bytes that serde takes at once, not one by one.
pub struct Payload(Vec<u8>);

impl Command for Payload {
    fn from_payload(payload: &[u8]) -> Payload {
        Payload(payload.to_vec())
    }

    fn apply_to(&self, state: &mut Fold) {
        state.add(&self.0);
    }
}

impl Serialize for Payload {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_bytes(&self.0)
    }
}

impl<'de> Deserialize<'de> for Payload {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Payload, D::Error> {
        <&[u8]>::deserialize(from).map(|bytes| Payload(bytes.to_vec()))
    }
}
