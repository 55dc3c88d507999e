---- MODULE ReplicatedLog ----
\* The same transition system and properties as replicated_log.rs. One step is one round of all processes.
\* An entry is <<term, command>>. The empty sequence stands for None in `leads` and `done`.
EXTENDS HeardOf

Phase == round \div 3
Coordinator == Coordinators[Phase + 1]

LastTerm(log) == IF Len(log) = 0 THEN None ELSE log[Len(log)][1]
Prefix(log, k) == SubSeq(log, 1, IF k < Len(log) THEN k ELSE Len(log))
NotLater(a, b) == LastTerm(a) < LastTerm(b) \/ (LastTerm(a) = LastTerm(b) /\ Len(a) <= Len(b))

Init == /\ round = 0
        /\ \E input \in [Processes -> {0, 1}] :
             s = [p \in Processes |-> [own |-> input[p], log |-> <<>>, commit |-> 0, leads |-> <<>>, done |-> <<>>]]

\* The possible next states of p if it hears the processes in H.
Update(p, H) ==
  CASE round % 3 = 0 ->
         IF p = Coordinator /\ Majority(H)
         THEN {[s[p] EXCEPT !.leads = Append(s[q].log, <<Phase, s[p].own>>)] : q \in {q \in H : \A o \in H : NotLater(s[o].log, s[q].log)}}
         ELSE {s[p]}
    [] round % 3 = 1 ->
         {[s[p] EXCEPT !.leads = <<>>, !.log = IF Coordinator \in H /\ s[Coordinator].leads # <<>> THEN s[Coordinator].leads ELSE @]}
    [] round % 3 = 2 ->
         IF LastTerm(s[p].log) = Phase /\ Majority({q \in H : LastTerm(s[q].log) = Phase})
         THEN {[s[p] EXCEPT !.commit = Len(s[p].log), !.done = IF Len(s[p].log) >= 2 /\ @ = <<>> THEN Prefix(s[p].log, 2) ELSE @]}
         ELSE {s[p]}

Outcomes(p) == UNION {Update(p, H) : H \in SUBSET Processes}

Next == /\ round < 3 * Len(Coordinators)
        /\ round' = round + 1
        /\ s' \in Product([p \in Processes |-> Outcomes(p)], Processes)

LogMatching(a, b) == \A k \in 1..Len(a) : (k <= Len(b) /\ a[k][1] = b[k][1]) => Prefix(a, k) = Prefix(b, k)
StateMachineSafety(a, b) == a.commit > b.commit \/ Prefix(a.log, a.commit) = Prefix(b.log, a.commit)
Agreement(a, b) == a.done = <<>> \/ b.done = <<>> \/ a.done = b.done
Invariants == \A p, q \in Processes : LogMatching(s[p].log, s[q].log) /\ StateMachineSafety(s[p], s[q]) /\ Agreement(s[p], s[q])

AppendOnly(old, new) == old.commit <= new.commit /\ Prefix(old.log, old.commit) = Prefix(new.log, old.commit)
Irrevocability(old, new) == old.done = <<>> \/ new.done = old.done
Steps == [][\A p \in Processes : AppendOnly(s[p], s'[p]) /\ Irrevocability(s[p], s'[p])]_s
====
