//! The format `retained 1`: a stored table of completed requests encloses the
//! [retained](Retained) ones.
//!
//! | name | has |
//! |---|---|
//! | `(retained 1) NAME` | the requests of that client, and the end of their lifetime |
//! | `(retained 1) ` | the outages, as the answer of one request |
//!
//! Each is a client that has expired at time 0, and whose requests no attempt sees. So release
//! 0.1.7 drops them with its next slot, before any other client and without an effect.

#[cfg(test)]
mod tests;

use super::{Client, Completed, Expired};
use crate::encoding::{read_cbor, write_cbor};
use crate::request::outcome::{Outcome, answer_bytes};
use crate::request::retained::{Item, Kept, Retained};

const PREFIX: &str = "(retained 1) ";

fn pack(item: Item) -> (String, Option<Expired>) {
    let (name, kept) = match item {
        Item::Client(name, kept) => (name, kept),
        Item::Past(past) => {
            let answer = write_cbor(&past).expect("numbers can be written").into();
            let outcome = Outcome { sequence: 0, digest: 0, answer: Some(answer), named: None };
            (String::new(), Some(Kept { until: 0, requests: vec![outcome] }))
        }
    };

    let expired = kept.map(|it| Expired { before: 0, requests: it.requests, forgotten: it.until });
    (format!("{PREFIX}{name}"), expired)
}

fn unpack(name: &str, Expired { requests, forgotten, .. }: Expired) -> Option<Item> {
    Some(match name.strip_prefix(PREFIX)? {
        "" => Item::Past(read_cbor(requests.first()?.answer.as_ref()?, &[]).ok()?),
        name => Item::Client(name.into(), Some(Kept { until: forgotten, requests })),
    })
}

impl Completed {
    /// Prepares the table for being stored. It must judge no request until the items are
    /// [taken out](Completed::take_enclosed).
    pub(crate) fn enclose(&mut self, items: impl Iterator<Item = Item>) {
        for (name, expired) in items.map(pack) {
            // A real client may have chosen this name.
            if self.clients.contains_key(&name) {
                continue;
            }

            self.note_change(&name);
            let Some(expired) = expired else { continue };
            self.expired_count += expired.requests.len();
            self.expired_bytes += answer_bytes(&expired.requests);
            self.by_expiry.insert((0, name.clone()));
            self.clients
                .insert(name, Client { expired: Some(expired.into()), ..Client::default() });
        }
    }

    pub(crate) fn take_enclosed(&mut self) -> Vec<Item> {
        let mut items = vec![];
        // A real client expires after a second at the earliest.
        while self.by_expiry.first().is_some_and(|(expires, _)| *expires == 0)
            && let Some((_, name)) = self.by_expiry.pop_first()
        {
            let Some(expired) = self.clients.remove(&name).and_then(|it| it.expired) else {
                continue;
            };
            self.expired_count -= expired.requests.len();
            self.expired_bytes -= answer_bytes(&expired.requests);
            items.extend(unpack(&name, *expired));
        }
        items
    }

    /// Moves what a table that was just read encloses to `retained`. Its log has the time `now`.
    pub(crate) fn hand_over(&mut self, retained: &mut Retained, now: u64) {
        retained.restore(self.take_enclosed(), now, self.changed.is_some());
    }
}
