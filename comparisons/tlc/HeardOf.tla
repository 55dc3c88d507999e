---- MODULE HeardOf ----
\* What both models share: the processes, and the combination of their outcomes.
EXTENDS Integers, FiniteSets, Sequences, TLC
CONSTANTS p0, p1, p2, \* the coordinators of the first phases
          Processes, Phases
VARIABLES round, s

None == -1
Coordinators == SubSeq(<<p0, p1, p2>>, 1, Phases)
Majority(H) == 2 * Cardinality(H) > Cardinality(Processes)

\* Every way to give each process in S one of its outcomes. This spares TLC the enumeration of complete heard-of assignments.
RECURSIVE Product(_, _)
Product(outcomes, S) ==
  IF S = {} THEN {<<>>}
  ELSE LET p == CHOOSE q \in S : TRUE
       IN {(p :> outcome) @@ rest : outcome \in outcomes[p], rest \in Product(outcomes, S \ {p})}

\* Processes that lead no phase are interchangeable.
Symmetry == Permutations(Processes \ {Coordinators[k] : k \in 1..Phases})
====
