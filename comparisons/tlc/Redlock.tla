---- MODULE Redlock ----
\* The same transition system and property as testdata/suite/redlock.rs, with three servers and two
\* clients. One step is one round of all processes. What follows from the round is left out: the
\* attempt of the clients, its lifetime, and their old messages.
EXTENDS Integers, FiniteSets
CONSTANT Phases
VARIABLES round, s

Servers == 1..3
Clients == 1..2
TTL == 3
Phase == round \div 2
Attempt == Phase \div TTL

\* `key` has at most one pair of a client and an attempt. `granted` are the clients that have the
\* grant of this server.
Init == /\ round = 0
        /\ s = [p \in Servers |-> [key |-> {}, busy |-> 0, sent |-> {}, granted |-> {}]]

Acquire(it) ==
  {it} \cup {[it EXCEPT !.key = {pair}, !.busy = TTL] : pair \in IF it.busy = 0 THEN Clients \X (0..Attempt) ELSE {}}

Grant(it) ==
  LET busy == IF it.busy = 0 THEN 0 ELSE it.busy - 1
      sent == it.sent \cup it.key
      offered == {c \in Clients : <<c, Attempt>> \in sent}
      grants == IF Phase % TTL = TTL - 1 THEN {{}} ELSE {it.granted \cup heard : heard \in SUBSET offered}
  IN {[key |-> IF busy = 0 THEN {} ELSE it.key, busy |-> busy, sent |-> sent, granted |-> granted] : granted \in grants}

Outcomes(p) ==
  LET updated == IF round % 2 = 0 THEN Acquire(s[p]) ELSE Grant(s[p])
  IN updated \cup {[it EXCEPT !.key = {}, !.busy = TTL] : it \in updated}

Next == /\ round < 2 * Phases
        /\ round' = round + 1
        /\ s' \in Outcomes(1) \X Outcomes(2) \X Outcomes(3)

IsHolder(c) == 2 * Cardinality({p \in Servers : c \in s[p].granted}) > Cardinality(Servers)
Invariants == Cardinality({c \in Clients : IsHolder(c)}) <= 1
====
