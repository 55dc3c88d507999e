//! Decides whether a recovery may leave commands out. That loses no acknowledged write only if no
//! replica has ever finished the first of them: then none has executed a later command either.
//!
//! A replica answers before its journal records that, so the absence of a record proves nothing.
//! Each member has to show the file [`unfinished`](crate::activity::Unfinished) instead.

use super::survey::{DirectorySurvey, is_directory_of};
use crate::activity::Position;
use crate::{Location, Member, identity};
use heardof_node::storage::Owner;
use std::collections::BTreeSet;
use std::path::PathBuf;

/// What the operator asks for.
#[derive(Clone, Debug, Default)]
pub(crate) struct Skip {
    pub(crate) indices: BTreeSet<u64>,
    /// The names of the members that need no record.
    pub(crate) assumed: Vec<String>,
}

/// What a data directory says about the commands that its replica has finished.
pub(super) struct Evidence {
    path: PathBuf,
    owner: Owner,
    members: Vec<Member>,
    /// A replica that fails counts the slot at which it has failed.
    applied: u64,
    unfinished: Option<Position>,
}

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Refusal {
    #[error(
        "only a typed state, or a machine that `allows_skips`, can skip a command; repair the \
         state machine instead"
    )]
    BareMachine,
    #[error(
        "no directory records the command at index {0} as unfinished, so it is not skipped; take \
         the index from the event `hang`, `command_failed` or `command_hazardous`"
    )]
    NotRecorded(u64),
    #[error(
        "the replica of {0} has finished the command at index {1} and may have acknowledged it, so \
         it is not skipped; recover that member without skipping it"
    )]
    Finished(PathBuf, u64),
    #[error(
        "no directory shows that the member {0} cannot finish the command at index {1}, so it is \
         not skipped; add its directory. If you have, that has no record of the command: see \
         `heardof manual log-failures#skip-the-command-in-a-recovery`"
    )]
    NoEvidence(String, u64),
    #[error("the log that is recovered executes no command at index {0}, so none is skipped")]
    NoCommand(u64),
}

impl Evidence {
    pub(super) fn of(survey: &DirectorySurvey) -> Evidence {
        Evidence {
            path: survey.path.clone(),
            owner: survey.owner,
            members: survey.members.clone(),
            applied: survey.applied,
            unfinished: survey.unfinished,
        }
    }

    fn has_finished(&self, command: Position) -> bool {
        let whole_slots = match self.unfinished {
            Some(own) if own.index > command.index => return true,
            Some(own) if own.slot + 1 == self.applied => own.slot,
            _ => self.applied,
        };
        whole_slots > command.slot
    }
}

impl Skip {
    /// `members` are those at the end of the recovered log, and `locations` supply their names.
    pub(super) fn check(
        &self,
        directories: &[Evidence],
        members: &[Member],
        locations: &[Location],
    ) -> Result<(), Refusal> {
        let Some(&index) = self.indices.first() else { return Ok(()) };
        let recorded = |directory: &Evidence| directory.unfinished.filter(|own| own.index == index);
        let command = directories.iter().find_map(recorded).ok_or(Refusal::NotRecorded(index))?;
        if let Some(ahead) = directories.iter().find(|directory| directory.has_finished(command)) {
            return Err(Refusal::Finished(ahead.path.clone(), index));
        }

        // A slot after the command may have removed a member.
        let stuck = directories.iter().filter(|directory| recorded(directory).is_some());
        for member in stuck.flat_map(|directory| &directory.members).chain(members) {
            let is_assumed = self.assumed.iter().any(|name| identity(name) == member.peer);
            let has_record = directories.iter().any(|directory| {
                directory.unfinished.is_some() && is_directory_of(directory.owner, member)
            });
            if !is_assumed && !has_record {
                let location = locations.iter().find(|known| known.identity() == member.peer);
                let name = location.map_or_else(|| member.peer.to_string(), Location::name);
                return Err(Refusal::NoEvidence(name, index));
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_is_skipped_only_if_every_member_is_stuck() {
        let locations = ["a=h:1", "b=h:2"].map(|peers| Location::parse(peers, "h:3").unwrap());
        let members = locations.each_ref().map(|location| location.member(0));
        // An index is ten times the slot plus the position.
        let evidence = |who: usize, (applied, index): (u64, Option<u64>)| Evidence {
            path: locations[who].name().into(),
            owner: locations[who].owner(),
            members: vec![],
            applied,
            unfinished: index.map(|index| Position { slot: index / 10, index }),
        };
        let finished = || Err(Refusal::Finished("b".into(), 52));
        let unknown = || Err(Refusal::NoEvidence("b".into(), 52));

        // The member `a` hangs at index 52. The results are without and with an assumption on `b`.
        for (index, other, expected) in [
            (52, Some((3, Some(52))), [Ok(()), Ok(())]),
            (52, Some((6, Some(52))), [Ok(()), Ok(())]),
            (52, Some((5, Some(41))), [Ok(()), Ok(())]),
            (52, Some((5, None)), [unknown(), Ok(())]),
            (52, None, [unknown(), Ok(())]),
            (52, Some((6, None)), [finished(), finished()]),
            (52, Some((6, Some(41))), [finished(), finished()]),
            (52, Some((7, Some(52))), [finished(), finished()]),
            (52, Some((3, Some(53))), [finished(), finished()]),
            (51, Some((3, Some(52))), [51, 51].map(|index| Err(Refusal::NotRecorded(index)))),
        ] {
            let mut directories = vec![evidence(0, (4, Some(52)))];
            directories.extend(other.map(|other| evidence(1, other)));
            let found = [vec![], vec!["b".into()]].map(|assumed| {
                let skip = Skip { indices: [index, 99].into(), assumed };
                skip.check(&directories, &members, &locations)
            });
            assert_eq!(found, expected, "{index}, {other:?}");
        }
    }
}
