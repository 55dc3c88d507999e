---- MODULE LastVoting ----
\* The same transition system and properties as last_voting.rs. One step is one round of all processes.
EXTENDS HeardOf
VARIABLE first

Phase == round \div 4
Coordinator == Coordinators[Phase + 1]

Init == /\ round = 0
        /\ first \in [Processes -> {0, 1}]
        /\ s = [p \in Processes |-> [x |-> first[p], ts |-> None, vote |-> None, ready |-> FALSE, decision |-> None]]

\* The possible next states of p if it hears the processes in H.
Update(p, H) ==
  CASE round % 4 = 0 ->
         IF p = Coordinator /\ Majority(H)
         THEN {[s[p] EXCEPT !.vote = s[q].x] : q \in {q \in H : \A o \in H : s[o].ts <= s[q].ts}}
         ELSE {s[p]}
    [] round % 4 = 1 ->
         IF Coordinator \in H /\ s[Coordinator].vote # None
         THEN {[s[p] EXCEPT !.x = s[Coordinator].vote, !.ts = Phase]}
         ELSE {s[p]}
    [] round % 4 = 2 ->
         {[s[p] EXCEPT !.ready = (p = Coordinator /\ Majority({q \in H : s[q].ts = Phase}))]}
    [] round % 4 = 3 ->
         LET informed == Coordinator \in H /\ s[Coordinator].ready /\ s[Coordinator].vote # None
         IN {[s[p] EXCEPT !.vote = None, !.ready = FALSE, !.decision = IF informed THEN s[Coordinator].vote ELSE @]}

Outcomes(p) == UNION {Update(p, H) : H \in SUBSET Processes}

Next == /\ round < 4 * Len(Coordinators)
        /\ round' = round + 1
        /\ s' \in Product([p \in Processes |-> Outcomes(p)], Processes)
        /\ UNCHANGED first

Agreement == \A p, q \in Processes : s[p].decision = None \/ s[q].decision = None \/ s[p].decision = s[q].decision
Validity == \A p \in Processes : s[p].decision = None \/ \E q \in Processes : first[q] = s[p].decision
Invariants == Agreement /\ Validity

Steps == [][\A p \in Processes : s[p].decision = None \/ s'[p].decision = s[p].decision]_s
====
