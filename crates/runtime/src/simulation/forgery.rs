//! The batches that a faulty member invents. For example, it continues the numbers of a correct
//! member with a command of its own, and copies that member's signature.

use crate::batch::{Batch, RawBatch};
use crate::notary::Pen;
use crate::payload;
use heardof_core::{Pid, Set};
use heardof_sim::platform::{Random, keys_of};

/// The name of every simulated cluster.
pub(super) const CLUSTER: &str = "simulated";

/// The id of a request, and padding.
pub(super) type Command = (u64, String);

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Trick {
    /// The next numbers of a correct member, under its name.
    Impersonation,
    /// The same without a signature.
    Unsigned,
    /// The same under its own name, which is allowed.
    ForeignOrigin,
    /// It continues its last batch, but repeats a number or leaves a gap.
    Misnumbered,
    Undecodable,
    Replay,
    /// A batch that a correct member has signed in an earlier cluster with the same keys.
    EarlierCluster,
    Seal,
    UnsignedSeal,
    /// A vote for the seal under the name of a correct member.
    ForgedSeal,
    /// It announces a version that no program has.
    Version,
}

impl Trick {
    pub(super) const ALL: [Trick; 11] = [
        Trick::Impersonation,
        Trick::Unsigned,
        Trick::ForeignOrigin,
        Trick::Misnumbered,
        Trick::Undecodable,
        Trick::Replay,
        Trick::EarlierCluster,
        Trick::Seal,
        Trick::UnsignedSeal,
        Trick::ForgedSeal,
        Trick::Version,
    ];

    /// Whether its command may be executed. An unsigned one counts before the first signed batch.
    pub(super) fn may_count(self, is_first: bool) -> bool {
        matches!(self, Trick::ForeignOrigin | Trick::Misnumbered)
            || self == Trick::Unsigned && is_first
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Forgery {
    pub(super) trick: Trick,
    pub(super) forger: Pid,
    pub(super) victim: Pid,
    /// Of its command.
    pub(super) id: u64,
    pub(super) seed: u64,
}

impl Forgery {
    /// The batch, for a member that has this stream.
    pub(super) fn batch(self, stream: &[Batch<Command>]) -> Batch<Command> {
        let Forgery { trick, forger, victim, id, seed } = self;
        let mut random = Random::new(seed);
        let of = |member| stream.iter().map(|it| &it.0).filter(move |it| it.signer == Some(member));
        let pen =
            Pen { cluster: CLUSTER.into(), keys: keys_of(Set::of([forger, victim])), digest: 0 };
        let salt = of(forger).next().map_or(0, |introduction| introduction.origin);
        let own = |batch| pen.sign(forger, salt, &batch);

        let command = payload::encode(&(id, String::new())).expect("a command is short");
        let with = |origin, first| RawBatch::new(origin, first, std::iter::once(&command[..]));
        let last = of(victim).rfind(|batch| !batch.is_seal());
        let next = last.map_or_else(|| with(0, 0), |last| with(last.origin, last.end));
        let signature = last.and_then(RawBatch::signature).unwrap_or(&[0; _]);

        Batch::of(match trick {
            Trick::Impersonation => next.signed(victim, signature),
            Trick::Unsigned => next,
            Trick::ForeignOrigin => own(next),
            Trick::Misnumbered => {
                let last = of(forger).rfind(|batch| batch.first < batch.end);
                let (origin, end) = last.map_or((0, 1), |last| (last.origin, last.end));
                let first = random.pick(&[end - 1, end.saturating_add(4), u64::MAX]);
                own(with(origin, first.min(u64::MAX - 1)))
            }
            Trick::Undecodable => own(RawBatch::new(seed, 0, std::iter::once(&[0xc1][..]))),
            Trick::Replay if stream.is_empty() => Batch::<Command>::default().0,
            Trick::Replay => random.pick(stream).0,
            Trick::EarlierCluster => pen.sign(victim, seed, &next),
            Trick::Version => own(RawBatch::announcement(seed)),
            Trick::Seal => own(RawBatch::seal(forger)),
            Trick::UnsignedSeal => RawBatch::seal(victim),
            Trick::ForgedSeal => RawBatch::seal(victim).signed(victim, signature),
        })
    }
}
