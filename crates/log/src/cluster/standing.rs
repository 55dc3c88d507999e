//! What a data directory records about the place of its replica in the cluster. Each journal has it
//! as text:
//!
//! ```text
//!   standing 1
//!   cluster ID FOUNDER..                      the charter, once it is known
//!   life NUMBER                               drawn when the directory was created
//!   joiner IDENTITY CLIENTS EPOCH ADMITTED    if the replica was started to join; `-` until it is a member
//!   protocol NUMBER                           once the formats of that protocol are final
//!   witness IDENTITY ..                       what each other member has confirmed
//! ```
//!
//! A release refuses a journal with a line or a protocol that it does not know, and so cannot
//! misread the newer formats beside it. A hold must not have that effect, so it is in the marks.

use super::formats::FormatState;
use super::members::Member;
use super::witness::Witness;
use super::{Charter, PROTOCOL};
use std::fmt;
use std::sync::Arc;

const FORMAT: &str = "standing 1";

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Standing {
    pub(crate) charter: Option<Charter>,
    /// Stands for the directory where a log begins: a directory with this number has recorded every
    /// vote of its replica.
    pub(crate) life: Option<u64>,
    pub(crate) ticket: Option<Ticket>,
    pub(crate) formats: FormatState,
    /// Each turn compares the standing, which is quick for a shared value.
    pub(crate) witness: Arc<Witness>,
}

/// A request to join. It is durable before it is sent, so a replica that crashes at any point
/// continues the same request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Ticket {
    /// The entry that it asks for in the list of members.
    pub(crate) member: Member,
    /// The epoch of the cluster when the replica started to join. Earlier epochs may list an
    /// earlier replica of the same name.
    pub(crate) epoch: u64,
    /// The first epoch in which it has found itself among the members.
    pub(crate) admitted: Option<u64>,
}

impl Standing {
    pub(crate) fn parse(bytes: &[u8]) -> Option<Standing> {
        let mut lines = std::str::from_utf8(bytes).ok()?.lines();
        lines.next().filter(|line| *line == FORMAT)?;
        let mut standing = Standing::default();
        for line in lines {
            match line.split(' ').collect::<Vec<_>>()[..] {
                ["life", life] => standing.life = Some(life.parse().ok()?),
                ["witness", ref words @ ..] => Arc::make_mut(&mut standing.witness).read(words)?,
                ["protocol", protocol] => {
                    let protocol = protocol.parse().ok().filter(|number| *number <= PROTOCOL)?;
                    standing.formats.finalize(protocol);
                }
                ["joiner", peer, door, epoch, admitted] => {
                    let member = Member {
                        peer: peer.parse().ok()?,
                        door: door.parse().ok()?,
                        life: standing.life?,
                    };
                    let admitted =
                        if admitted == "-" { None } else { Some(admitted.parse().ok()?) };
                    standing.ticket = Some(Ticket { member, epoch: epoch.parse().ok()?, admitted });
                }
                _ => standing.charter = Some(line.parse().ok()?),
            }
        }
        Some(standing)
    }
}

impl fmt::Display for Standing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{FORMAT}")?;
        self.charter.iter().try_for_each(|charter| writeln!(f, "{charter}"))?;
        self.life.iter().try_for_each(|life| writeln!(f, "life {life}"))?;
        self.ticket.iter().try_for_each(|Ticket { member, epoch, admitted }| {
            writeln!(
                f,
                "joiner {} {} {epoch} {}",
                member.peer,
                member.door,
                admitted.map_or("-".into(), |epoch| epoch.to_string())
            )
        })?;
        self.formats.finalized().iter().try_for_each(|number| writeln!(f, "protocol {number}"))?;
        write!(f, "{}", self.witness)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_final_formats_of_a_later_release_are_refused() {
        let text = |protocol| format!("standing 1\ncluster {:032x} 1\nprotocol {protocol}\n", 10);
        let read = |text: String| Standing::parse(text.as_bytes()).map(|read| read.to_string());
        assert_eq!(read(text(PROTOCOL)), Some(text(PROTOCOL)));
        assert_eq!(read(text(PROTOCOL + 1)), None);
    }
}
