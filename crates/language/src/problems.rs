//! Problems: specifications stated once, taken over by `#[spec(Consensus)]`.
//!
//! A problem is a trait. Its methods say where the state keeps what the problem speaks of; an
//! algorithm gives them by `#[pure] impl Consensus for ..`. Its marked functions are the
//! specification.
//!
//! `standard!(agreement(decision))` takes over a property that many problems share, for the output
//! that the method `decision` returns. `heardof explain` prints its formula.

use crate::language::*;

/// Consensus: all that decide decide the same, proposed value, and in the end everybody does.
///
/// Source: B. Charron-Bost, A. Schiper: The Heard-Of model. Distributed Computing 22(1), 2009,
/// Section 2.
#[problem]
pub trait Consensus: Process {
    /// What is proposed and decided.
    type Value: Value;
    /// What this process proposes, as long as it is in its first state.
    fn proposal(&self) -> &Self::Value;
    /// What it decided.
    fn decision(&self) -> Option<&Self::Value>;

    /// No two processes decide differently.
    standard!(agreement(decision));
    /// What is decided was proposed.
    standard!(validity(decision, proposal));
    /// Who decided never changes its decision.
    standard!(irrevocability(decision));
    /// Everybody decides.
    standard!(termination(decision));
}

/// Consensus with corrupted messages or Byzantine processes: all that follow the text and decide,
/// decide the same, and what all of them propose is what is decided. That every decision was
/// proposed is too much to ask of processes that cannot tell a forged message from another.
///
/// Sources: M. Pease, R. Shostak, L. Lamport: Reaching agreement in the presence of faults. JACM
/// 27(2), 1980, for processes; M. Biely, B. Charron-Bost, A. Gaillard, M. Hutle, A. Schiper, J.
/// Widder: Tolerating corrupted communication. PODC 2007, Section 2.4, for messages, where it is
/// called integrity.
#[problem]
pub trait ByzantineConsensus: Process {
    /// What is proposed and decided.
    type Value: Value;
    /// What this process proposes, as long as it is in its first state.
    fn proposal(&self) -> &Self::Value;
    /// What it decided.
    fn decision(&self) -> Option<&Self::Value>;

    /// No two processes decide differently.
    standard!(agreement(decision));
    /// If all propose one value, no other is decided.
    #[property]
    fn unanimity(s: &System<Self>) -> bool {
        s.exists(|i| s.exists(|j| s.initially(i).proposal() != s.initially(j).proposal()))
            || s.forall(|i| {
                implies(
                    s[i].decision().is_some(),
                    s[i].decision() == Some(s.initially(i).proposal()),
                )
            })
    }
    /// Who decided never changes its decision.
    standard!(irrevocability(decision));
    /// Everybody decides.
    standard!(termination(decision));
}

/// k-set agreement: at most k values are decided, all of them proposed. For k = 1 it is consensus.
///
/// Source: S. Chaudhuri: More choices allow more faults. Information and Computation 105(1), 1993.
#[problem]
pub trait KSetAgreement: Process {
    /// What is proposed and decided.
    type Value: Value + Ord;
    /// k
    fn bound(parameters: &Self::Parameters) -> usize;
    /// What this process proposes, as long as it is in its first state.
    fn proposal(&self) -> &Self::Value;
    /// What it decided.
    fn decision(&self) -> Option<&Self::Value>;

    /// At most k values are decided.
    #[property]
    fn agreement(s: &System<Self>) -> bool {
        s.image(|i| s[i].decision().cloned()).len() <= Self::bound(s.parameters())
    }
    /// What is decided was proposed.
    standard!(validity(decision, proposal));
    /// Who decided never changes its decision.
    standard!(irrevocability(decision));
    /// Everybody decides.
    standard!(termination(decision));
}

/// Lattice agreement: whatever is decided is comparable with whatever else is, contains the own
/// proposal, and contains nothing that nobody proposed.
///
/// Source: H. Attiya, M. Herlihy, O. Rachman: Atomic snapshots using lattice agreement. Distributed
/// Computing 8(3), 1995.
#[problem]
pub trait LatticeAgreement: Process {
    /// What is proposed and decided.
    type Value: JoinSemilattice;
    /// What this process proposes, as long as it is in its first state.
    fn proposal(&self) -> &Self::Value;
    /// What it decided.
    fn decision(&self) -> Option<&Self::Value>;

    /// Of any two decisions one is below the other.
    #[property]
    fn comparability(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].decision().is_none_or(|a| s[j].decision().is_none_or(|b| a.leq(b) || b.leq(a)))
        })
    }
    /// Who decides, decides on no less than it proposed.
    #[property]
    fn inclusion(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision().is_none_or(|d| s.initially(i).proposal().leq(d)))
    }
    /// No decision is beyond the join of all proposals.
    #[property]
    fn validity(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].decision().is_none_or(|d| {
                s.join(|j| s.initially(j).proposal().clone()).is_some_and(|all| d.leq(&all))
            })
        })
    }
    /// Who decided never changes its decision.
    standard!(irrevocability(decision));
    /// Everybody decides.
    standard!(termination(decision));
}

/// Atomic commit: all processes commit, or all abort, and they commit only if everybody voted for
/// it.
///
/// That a unanimous vote without any failure commits is not among the properties: a round in which
/// a message is missing may abort.
#[problem]
pub trait AtomicCommit: Process {
    /// Whether this process is ready to commit, as long as it is in its first state.
    fn vote(&self) -> bool;
    /// Whether it committed (`true`) or aborted (`false`), once that is settled.
    fn decision(&self) -> Option<bool>;

    /// No process commits if another aborts.
    standard!(agreement(decision));
    /// Commit only if everybody voted for it.
    #[property]
    fn unanimity(s: &System<Self>) -> bool {
        implies(s.exists(|i| s[i].decision() == Some(true)), s.forall(|j| s.initially(j).vote()))
    }
    /// Who decided never changes its decision.
    standard!(irrevocability(decision));
    /// Everybody decides.
    standard!(termination(decision));
}

/// Reliable broadcast: what one process sends all deliver, or nobody does.
///
/// Source: V. Hadzilacos, S. Toueg: A modular approach to fault-tolerant broadcasts and related
/// problems. Cornell TR 94-1425, 1994.
#[problem]
pub trait ReliableBroadcast: Process {
    /// What is sent and delivered.
    type Value: Value;
    /// Who broadcasts.
    fn sender(parameters: &Self::Parameters) -> Pid;
    /// What it broadcasts, as long as it is in its first state.
    fn message(&self) -> Option<&Self::Value>;
    /// What this process delivered.
    fn delivered(&self) -> Option<&Self::Value>;

    /// No two processes deliver differently.
    standard!(agreement(delivered));
    /// What is delivered was sent.
    #[property]
    fn integrity(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].delivered().is_none()
                || s[i].delivered() == s.initially(Self::sender(s.parameters())).message()
        })
    }
    /// Nothing else is delivered later.
    standard!(irrevocability(delivered));
    /// Everybody delivers.
    standard!(termination(delivered));
}

/// Reliable broadcast among Byzantine processes: all that follow the text deliver the same or
/// nothing, and what a sender sent that follows it.
///
/// Source: G. Bracha: Asynchronous Byzantine agreement protocols. Information and Computation
/// 75(2), 1987.
#[problem]
pub trait ByzantineBroadcast: Process {
    /// What is sent and delivered.
    type Value: Value;
    /// Who broadcasts.
    fn sender(parameters: &Self::Parameters) -> Pid;
    /// What this process would broadcast, as long as it is in its first state.
    fn message(&self) -> &Self::Value;
    /// What it delivered.
    fn delivered(&self) -> Option<&Self::Value>;

    /// No two processes deliver differently.
    standard!(agreement(delivered));
    /// If the sender follows the text, nothing but its message is delivered.
    #[property]
    fn integrity(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            i != Self::sender(s.parameters())
                || s[j].delivered().is_none()
                || s[j].delivered() == Some(s.initially(i).message())
        })
    }
    /// Nothing else is delivered later.
    standard!(irrevocability(delivered));
    /// Everybody delivers.
    standard!(termination(delivered));
}

/// Approximate agreement: decisions differ by at most ε and are between what was proposed.
///
/// Source: D. Dolev, N. Lynch, S. Pinter, E. Stark, W. Weihl: Reaching approximate agreement in the
/// presence of faults. JACM 33(3), 1986.
#[problem]
pub trait ApproximateAgreement: Process {
    /// ε
    fn epsilon(parameters: &Self::Parameters) -> usize;
    /// What this process proposes, as long as it is in its first state.
    fn proposal(&self) -> usize;
    /// What it decided.
    fn decision(&self) -> Option<usize>;

    /// Decisions differ by at most ε.
    #[property]
    fn closeness(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].decision().is_none_or(|a| {
                s[j].decision().is_none_or(|b| a <= b + Self::epsilon(s.parameters()))
            })
        })
    }
    /// What is decided is between what was proposed.
    #[property]
    fn validity(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].decision().is_none_or(|d| {
                s.exists(|j| s.initially(j).proposal() <= d)
                    && s.exists(|j| d <= s.initially(j).proposal())
            })
        })
    }
    /// Who decided never changes its decision.
    standard!(irrevocability(decision));
    /// Everybody decides.
    standard!(termination(decision));
}

/// Leader election: all know the same leader, which is one of them.
///
/// Source: G. Le Lann: Distributed systems, towards a formal approach. IFIP Congress, 1977.
#[problem]
pub trait Election: Process {
    /// What processes are told apart by.
    type Identifier: Value;
    /// What this process is called, as long as it is in its first state.
    fn identifier(&self) -> &Self::Identifier;
    /// Who leads, once this process knows.
    fn leader(&self) -> Option<&Self::Identifier>;

    /// There are no two leaders.
    standard!(agreement(leader));
    /// The leader is one of the processes.
    standard!(validity(leader, identifier));
    /// Who leads goes on leading.
    standard!(irrevocability(leader));
    /// Everybody knows who leads.
    standard!(termination(leader));
}

/// Consensus among the correct processes of a synchronous system with the `#[safety]` predicate
/// `ho.crashes(f)`. Unlike [`Consensus`], it demands nothing of a process that has crashed.
#[problem]
pub trait CrashConsensus: Process {
    /// What is proposed and decided.
    type Value: Value;
    /// What this process proposes, as long as it is in its first state.
    fn proposal(&self) -> &Self::Value;
    /// What it decided.
    fn decision(&self) -> Option<&Self::Value>;

    /// No two correct processes decide differently.
    #[property]
    fn agreement(s: &System<Self>) -> bool {
        s.correct().all(|i| {
            s.correct().all(|j| {
                implies(
                    s[*i].decision().is_some() && s[*j].decision().is_some(),
                    s[*i].decision() == s[*j].decision(),
                )
            })
        })
    }
    /// What a correct process decides was proposed.
    #[property]
    fn validity(s: &System<Self>) -> bool {
        s.correct().all(|i| {
            implies(
                s[*i].decision().is_some(),
                s.exists(|j| s[*i].decision() == Some(s.initially(j).proposal())),
            )
        })
    }
    /// A correct process never changes its decision.
    #[property]
    fn irrevocability(old: &System<Self>, new: &System<Self>) -> bool {
        new.correct().all(|i| {
            implies(old[*i].decision().is_some(), new[*i].decision() == old[*i].decision())
        })
    }
    /// Every correct process decides.
    #[termination]
    fn termination(s: &System<Self>) -> bool {
        s.correct().all(|i| s[*i].decision().is_some())
    }
}

/// A replicated log: all processes commit the same requests in the same order. It never terminates,
/// so an algorithm states its own `#[progress]`.
///
/// Source: F. Schneider: Implementing fault-tolerant services using the state machine approach. ACM
/// Computing Surveys 22(4), 1990.
#[problem]
pub trait ReplicatedLog: Process {
    /// An element of the log: a request, possibly with more data, such as a term.
    type Entry: Value;
    /// The entries that this process has passed to its application: its first `#[output]` of type
    /// `Vec`.
    fn committed(&self) -> &[Self::Entry];
    /// Whether this process has read the request of `entry`. Record the results of `ctx.request()`,
    /// and nothing else, in a `#[ghost]` field.
    fn has_requested(&self, entry: &Self::Entry) -> bool;

    /// Of any two committed sequences, one is a prefix of the other.
    #[property]
    fn prefix_agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].committed().starts_with(s[j].committed())
                || s[j].committed().starts_with(s[i].committed())
        })
    }
    /// No process loses or changes a committed entry.
    #[property]
    fn append_only(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| new[i].committed().starts_with(old[i].committed()))
    }
    /// Every committed entry was requested.
    #[property]
    fn validity(s: &System<Self>) -> bool {
        s.forall(|i| s[i].committed().iter().all(|entry| s.exists(|j| s[j].has_requested(entry))))
    }
}

/// A linearizable object: each operation of a client appears to take effect at one moment between
/// its start and its answer.
///
/// A process works on one operation at a time. The operation starts in the round that reads its
/// request and makes it [`pending`](Self::pending). It ends with an [`answer`](Self::answer) in a
/// later round. If it stops being pending without one, it stays open for ever: it may take effect
/// at any later time, or never.
///
/// Source: M. Herlihy, J. Wing: Linearizability. ACM TOPLAS 12(3), 1990.
#[problem]
pub trait Linearizable: Process {
    /// The state of the sequential object.
    type Object: Value;
    /// What an operation returns.
    type Answer: Value;
    /// The object before the first operation.
    fn initial_object() -> Self::Object;
    /// The object after `operation`, and the answer.
    fn execute(object: &Self::Object, operation: &Self::Request) -> (Self::Object, Self::Answer);
    /// The operation that this process works on.
    fn pending(&self) -> Option<Self::Request>;
    /// The answer to the pending operation, if the round that leads to `next` gives it.
    fn answer(&self, next: &Self) -> Option<Self::Answer>;
    /// Whether this answer tells the client that its operation has not taken effect, and never will.
    fn is_refusal(_answer: &Self::Answer) -> bool {
        false
    }

    // The formula is only the part about one round. The tools also judge the whole run.
    /// Each answer belongs to an operation, and some order of the operations explains them all.
    #[property]
    fn linearizable(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| old[i].answer(&new[i]).is_none() || old[i].pending().is_some())
    }
    /// Some operation gets the answer of the initial object.
    #[sometimes]
    fn answers_an_operation(old: &System<Self>, new: &System<Self>) -> bool {
        new.exists(|i| {
            old[i].pending().is_some_and(|operation| {
                old[i].answer(&new[i]) == Some(Self::execute(&Self::initial_object(), &operation).1)
            })
        })
    }
}

/// The order of the writes of a [`Linearizable`] register. Its properties imply `linearizable`, and
/// `prove` can prove them.
///
/// Each process numbers its writes. A write gets a position, such as the counter of a tag, at the
/// latest when an answer shows it. Its *version* is `(position, writer, number)`, and the initial
/// value has position 0. The operations take effect in the order of their versions, each write
/// before its reads.
#[problem]
pub trait AtomicRegister: Linearizable {
    /// The operation that writes `value`.
    fn write_of(value: &Self::Object) -> Self::Request;
    /// The values of all writes that this process has started, by number.
    fn writes(&self) -> &Map<u64, Self::Object>;
    /// The number of the pending operation, if it is a write.
    fn writing(&self) -> Option<u64>;
    /// The position of a write, once it has one.
    fn position_of(s: &System<Self>, writer: Pid, number: u64) -> Option<u64>;
    /// The version that the pending operation of `client` will return, once that is settled.
    fn version_of(s: &System<Self>, client: Pid) -> Option<(u64, Pid, u64)>;
    /// The version of the last answer of `client`.
    fn returned_to(s: &System<Self>, client: Pid) -> Option<(u64, Pid, u64)>;

    /// No process begins with an operation, and a write does not depend on the value before it.
    #[property]
    fn is_register(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| old.initially(i).pending().is_none() && old.initially(i).writes().is_empty())
            && new.forall(|i| {
                let started = new[i].writing().filter(|k| old[i].writes().get(k).is_none());
                started.and_then(|k| new[i].writes().get(&k)).is_none_or(|a| {
                    let initial = Self::initial_object();
                    let write = Self::write_of(a);
                    let result = Self::execute(&initial, &write);
                    result.0 == *a
                        && new.forall(|j| {
                            new[j].writes().iter().all(|(_, b)| {
                                let other = Self::write_of(b);
                                Self::execute(b, &write) == result
                                    && Self::execute(a, &other) == Self::execute(&initial, &other)
                            })
                        })
                })
            })
    }
    /// `writes` grows exactly when a write starts.
    #[property]
    fn writes_recorded(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| {
            let goes_on = old[i].pending().is_some()
                && new[i].pending() == old[i].pending()
                && old[i].answer(&new[i]).is_none();
            old[i].writes().iter().all(|(k, value)| new[i].writes().get(k) == Some(value))
                && new[i]
                    .writes()
                    .iter()
                    .all(|(k, _)| old[i].writes().get(k).is_some() || new[i].writing() == Some(*k))
                && if goes_on {
                    new[i].writing() == old[i].writing()
                } else {
                    new[i].writing().is_none_or(|k| {
                        old[i].writes().get(&k).is_none()
                            && new[i].writes().get(&k).is_some_and(|value| {
                                new[i].pending() == Some(Self::write_of(value))
                            })
                    })
                }
        })
    }
    /// A write keeps its position, and gets it behind every version that was returned.
    #[property]
    fn write_order(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| {
            new[i].writes().iter().all(|(k, _)| {
                let is_old = old[i].writes().get(k).is_some();
                if is_old && Self::position_of(old, i, *k).is_some() {
                    Self::position_of(new, i, *k) == Self::position_of(old, i, *k)
                } else {
                    Self::position_of(new, i, *k).is_none_or(|position| {
                        position > 0
                            && old.forall(|j| Self::returned_to(old, j) < Some((position, i, *k)))
                            && (is_old || Self::returned_to(new, i) < Some((position, i, *k)))
                    })
                }
            })
        })
    }
    /// An operation settles on no older version than one that was returned.
    #[property]
    fn read_order(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| {
            let is_answered = old[i].answer(&new[i]).is_some();
            let goes_on = new[i].pending() == old[i].pending() && !is_answered;
            let version = Self::version_of(new, i);
            Self::returned_to(old, i) <= Self::returned_to(new, i)
                && (!is_answered
                    || Self::returned_to(new, i) == Self::version_of(old, i)
                    || old.forall(|j| Self::returned_to(old, j) <= Self::returned_to(new, i)))
                && (new[i].pending().is_none()
                    || version.is_none()
                    || goes_on && version == Self::version_of(old, i)
                    || old.forall(|j| Self::returned_to(old, j) <= version)
                        && Self::returned_to(new, i) <= version)
        })
    }
    /// An answer follows from the value of its version. A write returns its own version.
    #[property]
    fn right_answers(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| {
            match (old[i].answer(&new[i]), old[i].pending(), Self::returned_to(new, i)) {
                (None, _, _) => true,
                (Some(answer), Some(operation), Some((position, writer, number))) => {
                    if position == 0 {
                        let value = Self::initial_object();
                        old[i].writing().is_none()
                            && Self::execute(&value, &operation) == (value.clone(), answer.clone())
                    } else {
                        old[i].writing().is_none_or(|own| writer == i && number == own)
                            && Self::position_of(new, writer, number) == Some(position)
                            && old[writer].writes().get(&number).is_some_and(|value| {
                                Self::execute(value, &operation) == (value.clone(), answer.clone())
                            })
                    }
                }
                _ => false,
            }
        })
    }
}

/// Proofs of `linearizable` for any object: `use heardof::objects::*;`
pub mod objects {
    use crate::language::*;
    use crate::problems::Linearizable;

    /// A sequential object with operations `Op`. Its first state is its [`Default`].
    ///
    /// `prove` proves an algorithm with such a type parameter for all objects at once.
    pub trait Sequential<Op, Answer>: Value + Default {
        /// Executes an operation, and returns its answer.
        fn apply(&mut self, operation: &Op) -> Answer;

        /// Tells the object the log's time, in milliseconds.
        ///
        /// The log calls it before every [`apply`](Self::apply), and for a timer. A proof knows
        /// only that `now` never goes back, and that an operation need not follow.
        fn advance(&mut self, _now: u64) {}

        /// When the object next wants [`advance`](Self::advance) without a client.
        fn due(&self) -> Option<u64> {
            None
        }
    }

    /// The order of the calls of a [`Linearizable`] object. Its properties imply `linearizable`, and
    /// `prove` can prove them.
    ///
    /// The calls take effect in one sequence, which only grows. Each process has a *view*, which is
    /// a prefix of that sequence. A call is identified by its client and its number.
    /// `docs/reasons/linearizability.md` has the argument.
    #[problem]
    pub trait AtomicObject: Linearizable {
        /// The calls of this process that may be in the sequence, by number; usually a `#[ghost]`
        /// field. A refusal removes its call. A read that stays outside the sequence is not added.
        fn calls(&self) -> &Map<u64, Self::Request>;
        /// The number of the pending operation.
        fn call_number(&self) -> u64;
        /// How many positions the view of a process has.
        fn length(s: &System<Self>, view: Pid) -> usize;
        /// The client and the number of the call at a position; `None` if the position is skipped.
        fn call_at(s: &System<Self>, view: Pid, position: usize) -> Option<(Pid, u64)>;
        /// The inverse of `call_at`.
        fn position_of(s: &System<Self>, view: Pid, call: (Pid, u64)) -> Option<usize>;
        /// The object after so many positions, up to `length`.
        fn object_after(s: &System<Self>, view: Pid, positions: usize) -> Option<Self::Object>;
        /// For a pending read that stays outside the sequence: after how many positions it reads
        /// the object, once that is settled.
        fn read_position(_s: &System<Self>, _client: Pid) -> Option<usize> {
            None
        }

        /// Each call has a number that `calls` lacks at its start. Only the pending call is added.
        #[property]
        fn calls_recorded(old: &System<Self>, new: &System<Self>) -> bool {
            new.forall(|i| {
                let pending = new[i].pending();
                let own = new[i].call_number();
                let goes_on = pending == old[i].pending() && old[i].answer(&new[i]).is_none();
                old.initially(i).pending().is_none()
                    && old.initially(i).calls().is_empty()
                    && new[i].calls().iter().all(|(number, operation)| {
                        match old[i].calls().get(number) {
                            Some(earlier) => earlier == operation,
                            None => *number == own && pending.as_ref() == Some(operation),
                        }
                    })
                    && (pending.is_none() || !goes_on || own == old[i].call_number())
                    && (pending.is_none() || goes_on || !old[i].calls().contains_key(&own))
            })
        }
        /// No view loses or changes a position, or the object after one.
        #[property]
        fn order_grows(old: &System<Self>, new: &System<Self>) -> bool {
            new.forall(|i| {
                let length = Self::length(old, i);
                length <= Self::length(new, i)
                    && (0..length).all(|k| Self::call_at(new, i, k) == Self::call_at(old, i, k))
                    && (0..=length)
                        .all(|k| Self::object_after(new, i, k) == Self::object_after(old, i, k))
            })
        }
        /// Two views agree on the positions that both have.
        #[property]
        fn one_order(s: &System<Self>) -> bool {
            s.forall_pairs(|i, j| {
                (0..Self::length(s, i)).all(|k| {
                    k >= Self::length(s, j) || Self::call_at(s, i, k) == Self::call_at(s, j, k)
                })
            })
        }
        /// A position is skipped, or executes a recorded call that has no other position.
        #[property]
        fn takes_effect(s: &System<Self>) -> bool {
            let operation = |call: (Pid, u64)| s[call.0].calls().get(&call.1).cloned();
            s.forall(|i| {
                let length = Self::length(s, i);
                let call = |k: usize| Self::call_at(s, i, k);
                let object = |k: usize| Self::object_after(s, i, k);
                object(0) == Some(Self::initial_object())
                    && (0..length).all(|k| call(k).is_some() || object(k + 1) == object(k))
                    && (0..length)
                        .all(|k| call(k).is_none_or(|it| Self::position_of(s, i, it) == Some(k)))
                    && (0..length).all(|k| call(k).is_none_or(|it| operation(it).is_some()))
                    && (0..length).all(|k| {
                        call(k).and_then(operation).is_none_or(|it| {
                            object(k).is_some_and(|before| {
                                object(k + 1) == Some(Self::execute(&before, &it).0)
                            })
                        })
                    })
            })
        }
        /// A read settles behind all positions that existed before the round.
        #[property]
        fn fresh_reads(old: &System<Self>, new: &System<Self>) -> bool {
            new.forall(|i| {
                let is_answered = old[i].answer(&new[i]).is_some();
                let goes_on = new[i].pending() == old[i].pending() && !is_answered;
                Self::read_position(new, i).is_none_or(|k| {
                    new[i].pending().is_none()
                        || goes_on && Self::read_position(old, i) == Some(k)
                        || old.forall(|j| Self::length(old, j) <= k)
                            && (!is_answered || Self::length(new, i) <= k)
                })
            })
        }
        /// An answer follows from the object before its position, and the next call of its client
        /// comes later. A refused call has no position.
        #[property]
        fn right_answers(old: &System<Self>, new: &System<Self>) -> bool {
            new.forall(|i| {
                let number = old[i].call_number();
                let next = Some((i, new[i].call_number()));
                let is_before_next = |k: usize| {
                    new[i].pending().is_none() || (0..k).all(|j| Self::call_at(new, i, j) != next)
                };
                let result = |k: usize| {
                    let operation = old[i].pending()?;
                    Self::object_after(new, i, k).map(|object| Self::execute(&object, &operation))
                };

                old[i].answer(&new[i]).is_none_or(|answer| {
                    let is_refused = Self::is_refusal(&answer);
                    let is_recorded = old[i].calls().contains_key(&number);
                    (!is_refused || !new[i].calls().contains_key(&number))
                        && (is_refused
                            || !is_recorded
                            || Self::position_of(new, i, (i, number)).is_some_and(|k| {
                                k < Self::length(new, i)
                                    && Self::call_at(new, i, k) == Some((i, number))
                                    && is_before_next(k)
                                    && result(k).is_some_and(|(_, right)| right == answer)
                            }))
                        && (is_refused
                            || is_recorded
                            || Self::read_position(old, i).is_some_and(|k| {
                                k <= Self::length(new, i)
                                    && is_before_next(k)
                                    && result(k).is_some_and(|(after, right)| {
                                        Some(after) == Self::object_after(new, i, k)
                                            && right == answer
                                    })
                            }))
                })
            })
        }
    }
}
