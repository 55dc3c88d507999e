---- MODULE Raft ----
\* The same transition system and safety requirements as algorithms/src/raft.rs, for three processes.
\* One step is one round of all processes. An entry is <<term, command>>.
EXTENDS Integers, FiniteSets, Sequences
CONSTANTS Phases, Values
VARIABLES round, s

None == -1
Processes == 1..3
Phase == round \div 5
Coordinator == (Phase % 3) + 1
Majority(H) == 2 * Cardinality(H) > 3

TermAt(log, k) == IF k = 0 THEN None ELSE log[k][1]
LastTerm(log) == TermAt(log, Len(log))
Prefix(log, k) == SubSeq(log, 1, k)
After(log, k) == SubSeq(log, k + 1, Len(log))
StartsWith(a, b) == Len(b) <= Len(a) /\ Prefix(a, Len(b)) = b
NotLater(a, b) == LastTerm(a) < LastTerm(b) \/ (LastTerm(a) = LastTerm(b) /\ Len(a) <= Len(b))

Init == /\ round = 0
        /\ s = [p \in Processes |-> [log |-> <<>>, commit |-> 0, applied |-> <<>>, pending |-> None,
                                     voted |-> FALSE, next |-> None, matched |-> FALSE]]

\* Each round gives the distinct next states of a process, which is `me` now, over all its mailboxes.
RequestVote(me, isCoordinator, leader) ==
  {[me EXCEPT !.voted = voted, !.pending = request] :
     voted \in {FALSE, NotLater(me.log, leader.log)},
     request \in IF isCoordinator THEN None..(Values - 1) ELSE {None}}

Vote(me, isCoordinator) ==
  LET quorums == IF isCoordinator THEN {H \in SUBSET {q \in Processes : s[q].voted} : Majority(H)} ELSE {}
      starts == {s[CHOOSE q \in H : \A o \in H : s[q].commit <= s[o].commit].commit : H \in quorums}
  IN {[me EXCEPT !.next = None]} \cup
     {[me EXCEPT !.next = start, !.log = IF me.pending = None THEN @ ELSE Append(@, <<Phase, me.pending>>)] : start \in starts}

AppendSuffix(me, leader) ==
  LET start == leader.next
      entries == After(leader.log, start)
      matched == start <= Len(me.log) /\ TermAt(me.log, start) = TermAt(leader.log, start)
  IN IF start = None THEN {me}
     ELSE {me, [me EXCEPT !.matched = matched,
                          !.log = IF matched /\ ~StartsWith(After(@, start), entries) THEN Prefix(@, start) \o entries ELSE @]}

Acknowledge(me, isCoordinator) ==
  IF isCoordinator /\ me.next # None /\ LastTerm(me.log) = Phase /\ Majority({q \in Processes : s[q].matched})
  THEN {me, [me EXCEPT !.commit = Len(me.log)]}
  ELSE {me}

Commit(me, leader) ==
  {[log |-> me.log, commit |-> commit, applied |-> me.applied \o SubSeq(me.log, Len(me.applied) + 1, commit),
    pending |-> None, voted |-> FALSE, next |-> None, matched |-> FALSE] :
     commit \in IF leader.next # None /\ me.matched /\ leader.commit > me.commit THEN {me.commit, leader.commit} ELSE {me.commit}}

Outcomes(p) ==
  CASE round % 5 = 0 -> RequestVote(s[p], p = Coordinator, s[Coordinator])
    [] round % 5 = 1 -> Vote(s[p], p = Coordinator)
    [] round % 5 = 2 -> AppendSuffix(s[p], s[Coordinator])
    [] round % 5 = 3 -> Acknowledge(s[p], p = Coordinator)
    [] round % 5 = 4 -> Commit(s[p], s[Coordinator])

Next == /\ round < 5 * Phases
        /\ round' = round + 1
        /\ s' \in Outcomes(1) \X Outcomes(2) \X Outcomes(3)

HasCommittedOf(a, b) == b.commit <= Len(a.log) /\ TermAt(a.log, b.commit) = TermAt(b.log, b.commit)

WellFormed(p, a) == a.commit <= Len(a.log) /\ (a.next = None \/ (a.next <= Len(a.log) /\ p = Coordinator))
AppliedIsCommitted(a) == Len(a.applied) <= a.commit /\ StartsWith(a.log, a.applied)
Candidacy(a, leader) == round % 5 < 2 => a.next = None /\ (a.voted => LastTerm(a.log) <= LastTerm(leader.log))
Terms(a, leader) == \A k \in 1..Len(a.log) : a.log[k][1] < Phase \/ (a.log[k][1] = Phase /\ leader.next # None /\ a.log = leader.log)
Replicated(a, leader) == a.matched => leader.next # None /\ StartsWith(a.log, leader.log)
PrefixAgreement(a, b) == StartsWith(a.applied, b.applied) \/ StartsWith(b.applied, a.applied)
StateMachineSafety(a, b) == a.commit <= b.commit => StartsWith(b.log, Prefix(a.log, a.commit))
LogMatching(a, b) == \A k \in 1..Len(a.log) : (k <= Len(b.log) /\ a.log[k][1] = b.log[k][1]) => Prefix(a.log, k) = Prefix(b.log, k)
Outvoted(a, b) == HasCommittedOf(b, a) \/ Majority({q \in Processes : LastTerm(s[q].log) > LastTerm(b.log)})
LeaderCompleteness(a, b, leader) == leader.next = None \/ HasCommittedOf(b, a) \/ LastTerm(leader.log) > LastTerm(b.log)

Invariants ==
  LET leader == s[Coordinator]
  IN \A p \in Processes :
       LET a == s[p]
       IN /\ WellFormed(p, a) /\ AppliedIsCommitted(a) /\ Candidacy(a, leader) /\ Terms(a, leader) /\ Replicated(a, leader)
          /\ \A q \in Processes :
               LET b == s[q]
               IN PrefixAgreement(a, b) /\ StateMachineSafety(a, b) /\ LogMatching(a, b) /\ Outvoted(a, b) /\ LeaderCompleteness(a, b, leader)

AppendOnly(old, new) == StartsWith(new.applied, old.applied)
CommittedEntriesStay(old, new) == old.commit <= new.commit /\ StartsWith(new.log, Prefix(old.log, old.commit))
StillBehind(old, new) ==
  \A p, q \in Processes :
    LET last == LastTerm(old[q].log)
    IN \/ HasCommittedOf(new[q], new[p])
       \/ /\ ~HasCommittedOf(old[q], old[p])
          /\ LastTerm(new[q].log) = last
          /\ \A o \in Processes : LastTerm(old[o].log) > last => LastTerm(new[o].log) > last

Steps == [][/\ \A p \in Processes : AppendOnly(s[p], s'[p]) /\ CommittedEntriesStay(s[p], s'[p])
            /\ round % 5 \in {1, 2} => StillBehind(s, s')]_s
====
