//! The membership, which the log itself decides. One replica joins or leaves at a time. From the
//! next slot on, the members form a new cluster, whose processes ignore those of the old one.

use super::PROTOCOL;
use heardof_net::Address;
use std::fmt::{self, Write as _};
use std::net::SocketAddr;
use std::time::Duration;

/// How long a change of the members may take.
pub(crate) const CHANGE_TIMEOUT: Duration = Duration::from_secs(20);

/// The answer to the certificate of a removed member. Tools recognise this text.
pub(crate) const REMOVED_NAME: &str = "the certificate is that of a removed member, and is refused; \
                                       a successor needs a new name and its own certificate";

/// A replica, as others reach it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Member {
    /// Its [identity](crate::identity): its peer address, unless it has a name or has moved. No two
    /// replicas have the same.
    pub peer: SocketAddr,
    /// Its client address.
    pub door: SocketAddr,
    /// The incarnation in which it joined, which has no earlier votes. 0 for an initial member.
    pub life: u64,
}

/// The members of one epoch.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Members {
    /// The number of membership changes so far.
    pub epoch: u64,
    /// The replicas, indexed by process id.
    pub list: Vec<Member>,
}

impl fmt::Display for Member {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} {}", self.peer, self.door, self.life)
    }
}

impl Members {
    /// The initial members. `peers` and `doors` must have the same length.
    pub fn first(peers: &[SocketAddr], doors: &[SocketAddr]) -> Members {
        Members {
            epoch: 0,
            list: peers
                .iter()
                .zip(doors)
                .map(|(peer, door)| Member { peer: *peer, door: *door, life: 0 })
                .collect(),
        }
    }

    /// The process id of the replica with this address.
    pub fn place(&self, peer: SocketAddr) -> Option<usize> {
        self.list.iter().position(|member| member.peer == peer)
    }

    /// The members after adding one.
    #[must_use]
    pub fn with(&self, member: Member) -> Members {
        Members { epoch: self.epoch + 1, list: self.list.iter().copied().chain([member]).collect() }
    }

    /// The members after removing one.
    ///
    /// # Errors
    /// A message, if `peer` is not a member or is the only one.
    pub fn without(&self, peer: SocketAddr) -> Result<Members, String> {
        let gone = self
            .place(peer)
            .ok_or_else(|| format!("{peer}: expected one of the replicas:\n{self}"))?;
        if self.list.len() < 2 {
            return Err(format!("{peer} is the only replica"));
        }
        let mut list = self.list.clone();
        list.remove(gone);
        Ok(Members { epoch: self.epoch + 1, list })
    }

    /// Parses the output of [`Display`](fmt::Display).
    pub fn parse(text: &str) -> Option<Members> {
        let (epoch, rest) = text.split_once('\n')?;
        let epoch = epoch.strip_prefix("epoch ")?.parse().ok()?;
        let member = |line: &str| {
            let mut words = line.split(' ');
            let (peer, door, life) = (words.next()?, words.next()?, words.next()?);
            Some(Member {
                peer: peer.parse().ok()?,
                door: door.parse().ok()?,
                life: life.parse().ok()?,
            })
        };
        Some(Members { epoch, list: rest.lines().map(member).collect::<Option<_>>()? })
    }
}

impl fmt::Display for Members {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "epoch {}", self.epoch)?;
        self.list.iter().try_for_each(|member| writeln!(f, "{member}"))
    }
}

/// The cluster names in the frames of one epoch.
pub(crate) struct ClusterNames {
    pub(crate) without_identity: String,
    pub(crate) of_slots: String,
    pub(crate) of_segments: String,
}

impl ClusterNames {
    pub(crate) fn new(epoch: u64, id: super::ClusterId) -> ClusterNames {
        let without_identity = Members { epoch, list: vec![] }.cluster();
        let of_slots = format!("{without_identity} {id}");
        let of_segments = format!("{of_slots} segments 1");
        ClusterNames { without_identity, of_slots, of_segments }
    }
}

impl Members {
    /// The name of the cluster. It differs for each epoch, so replicas of different epochs ignore
    /// each other.
    pub fn cluster(&self) -> String {
        format!("log {}", self.epoch)
    }

    /// The cluster file of these replicas.
    pub fn cluster_file(&self, timeout: Duration) -> String {
        let mut text = format!(
            "cluster = \"{}\"\ntransport = \"tcp\"\nround_timeout = \"{}ms\"\n",
            self.cluster(),
            timeout.as_millis()
        );
        text += "[parameters]\nfirst = \"p0\"\nshortcut = \"true\"\n";
        for (id, Member { peer, .. }) in self.list.iter().enumerate() {
            // Nothing goes wrong with a string.
            let _ = write!(text, "[[process]]\nid = {id}\naddress = \"{peer}\"\n");
        }
        text
    }
}

/// A change of the members.
#[derive(Clone, Copy)]
pub(crate) enum Change {
    Add(Member),
    Remove(SocketAddr),
}

impl Change {
    pub(crate) fn request(self) -> String {
        match self {
            Change::Add(member) => format!("add {member} protocol={PROTOCOL}"),
            Change::Remove(identity) => format!("remove {identity}"),
        }
    }

    /// Whether it is done, given the members that the leader knows.
    pub(crate) fn is_done(self, members: &Members) -> bool {
        match self {
            Change::Add(member) => members.place(member.peer).is_some(),
            Change::Remove(identity) => members.place(identity).is_none(),
        }
    }
}

/// The answer to a [`Change`]. Its text travels to other replicas and to operators.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum ChangeReply {
    /// The members are as requested.
    Done(Members),
    /// The caller is to repeat its request.
    Wait,
    /// The replica with this client address proposes changes.
    Redirect(Address),
    Refused(String),
}

impl ChangeReply {
    /// An unknown text counts as [`Wait`](ChangeReply::Wait).
    pub(crate) fn parse(text: &str) -> ChangeReply {
        match text.split_once(' ') {
            Some(("error", why)) => ChangeReply::Refused(why.into()),
            Some(("ask", leader)) => {
                leader.parse().map_or(ChangeReply::Wait, ChangeReply::Redirect)
            }
            _ => Members::parse(text).map_or(ChangeReply::Wait, ChangeReply::Done),
        }
    }
}

impl fmt::Display for ChangeReply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ChangeReply::Done(members) => members.fmt(f),
            ChangeReply::Wait => f.write_str("wait"),
            ChangeReply::Redirect(leader) => write!(f, "ask {leader}"),
            ChangeReply::Refused(why) => write!(f, "error {why}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replies_keep_their_texts() {
        let members = Members::first(&[address(1)], &[address(11)]);
        for (text, reply) in [
            (&*members.to_string(), ChangeReply::Done(members)),
            ("wait", ChangeReply::Wait),
            ("ask 127.0.0.1:11", ChangeReply::Redirect(address(11).into())),
            ("error no disks", ChangeReply::Refused("no disks".into())),
        ] {
            assert_eq!((reply.to_string(), ChangeReply::parse(text)), (text.into(), reply));
        }
    }

    fn address(port: u16) -> SocketAddr {
        ([127, 0, 0, 1], port).into()
    }

    #[test]
    fn one_at_a_time_joins_or_leaves() {
        let two = Members::first(&[address(1), address(2)], &[address(11), address(12)]);
        let three = two.with(Member { peer: address(3), door: address(13), life: 5 });
        assert_eq!((three.epoch, three.place(address(3))), (1, Some(2)));
        let others = three.without(address(1)).expect("it is there");
        assert_eq!(
            (others.epoch, others.place(address(3)), others.place(address(1))),
            (2, Some(1), None)
        );
        assert!(others.without(address(1)).is_err());
        let one = others.without(address(2)).expect("it is there");
        assert!(one.without(address(3)).is_err());
        assert_eq!(Members::parse(&three.to_string()), Some(three));
        assert_eq!(Members::parse("epoch 1\nsomewhere"), None);
    }
}
