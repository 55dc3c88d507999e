//! What a text is about. Claims about statements that have nothing to do with each other are mostly
//! false; these are false or true for a reason that tools have to find.

use super::expression::{Scope, Type, compared, known_truth, value};
use crate::dice::Dice;
use std::fmt::Write;

/// The statements and claims that belong together, besides random ones.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Theme {
    /// Nothing.
    None,
    /// A field is set where two facts meet that seem to exclude each other, and the claim is that
    /// it never is.
    Never,
    /// The same with what a process knew when it spoke: it knows it still when it hears itself.
    Echo,
    /// A process that hears enough sets an output, once: which of [`OUTPUTS`]. The node may pass
    /// outputs on, and the model does not.
    Outputs(usize),
    /// Every process takes the same step, whatever it hears. In a run of the node some have crashed
    /// before it.
    InStep,
    /// A process that hears enough others decides after a number of good phases, and may halt.
    Decides {
        /// One or two.
        phases: usize,
        halts: bool,
        /// There are no other claims, and every process sends. One more false claim would prevent
        /// any proof of termination.
        alone: bool,
    },
}

/// When enough is heard.
const ENOUGH: [&str; 4] = [
    "mailbox.len() == ctx.n()",
    "2 * mailbox.len() > ctx.n()",
    "!mailbox.is_empty()",
    "mailbox.len() + 1 >= ctx.n()",
];
/// What a good phase has.
const GOOD: [&str; 3] = [
    "ho.min_len() == ho.n()",
    "ho.forall(|p| ho.of(p).len() == ho.n())",
    "ho.forall(|p| 2 * ho.of(p).len() > ho.n())",
];

/// An output, and what is true of it.
const OUTPUTS: [(&str, &str); 3] = [
    ("ctx.id()", "s.forall(|i| s[i].out.is_none() || s[i].out == Some(i))"),
    ("ctx.id()", "s.forall(|i| s[i].out.is_none_or(|q| q == i))"),
    ("ctx.coordinator()", "s.forall(|i| s[i].out.is_none_or(|q| s.exists(|j| j == q)))"),
];

/// Whether messages are numbers or truth values.
fn is_ordered(scope: &Scope) -> bool {
    matches!(scope.mailbox, Some(Type::Bool | Type::Count | Type::Word))
}

impl Theme {
    pub(crate) fn random(dice: &mut Dice) -> Theme {
        match dice.below(23) / 2 {
            0..=2 => Theme::None,
            3..=6 => Theme::Never,
            7 => Theme::Echo,
            10 => Theme::Outputs(dice.below(OUTPUTS.len())),
            11 => Theme::InStep,
            _ => Theme::Decides {
                phases: 1 + dice.below(2),
                halts: dice.percent(50),
                alone: dice.percent(60),
            },
        }
    }
    /// Whether nothing else is claimed.
    pub(crate) fn is_alone(self) -> bool {
        matches!(self, Theme::Decides { alone: true, .. } | Theme::Outputs(_) | Theme::InStep)
    }
    /// Its fields: name, type, and value at the start.
    pub(crate) fn fields(self) -> &'static [(&'static str, &'static str, &'static str)] {
        match self {
            Theme::None => &[],
            Theme::Never => &[("seen", "bool", "false"), ("best", "Option<usize>", "None")],
            Theme::Echo | Theme::InStep => &[("seen", "bool", "false")],
            Theme::Outputs(_) => &[("out", "Option<Pid>", "None")],
            Theme::Decides { phases: 1, .. } => &[("done", "Option<bool>", "None")],
            Theme::Decides { .. } => {
                &[("last", "Option<Phase>", "None"), ("done", "Option<bool>", "None")]
            }
        }
    }
    /// The functions of the process that belong to it.
    pub(crate) fn process(self) -> &'static str {
        match self {
            Theme::Decides { halts: true, .. } => {
                "    const TRANSFERABLE: bool = false;\n    fn halted(&self) -> bool {\n        \
                 self.done.is_some()\n    }\n"
            }
            _ => "",
        }
    }
    /// Its statement at the beginning of `update` of the first round, where a process speaks `when`
    /// this is so.
    pub(crate) fn statement(self, dice: &mut Dice, scope: &Scope, when: &str, out: &mut String) {
        let _ = match self {
            Theme::None => Ok(()),
            Theme::InStep => {
                writeln!(out, "        p.seen = {};", dice.one_of(&["true", "!p.seen"]))
            }
            Theme::Outputs(k) => {
                let (enough, (output, _)) = (dice.one_of(&ENOUGH), OUTPUTS[k]);
                writeln!(
                    out,
                    "        if p.out.is_none() && {enough} {{\n            p.out = \
                     Some({output});\n        }}"
                )
            }
            Theme::Echo => {
                writeln!(
                    out,
                    "        if mailbox.senders().contains(&ctx.id()) && !({when}) {{\n            p.seen = true;\n        }}"
                )
            }
            Theme::Never => {
                let one = match dice.below(10) {
                    // The value that a process chooses, sent by more than one.
                    6 | 7 if is_ordered(scope) => {
                        format!(
                            "mailbox.min().is_some_and(|a| mailbox.count(|b| b == a) > {})",
                            1 + dice.below(2)
                        )
                    }
                    0..=2 => known_truth(dice, scope),
                    // More than a number that may be absent: that says less than it seems.
                    3..=5 => {
                        let size = if dice.percent(70) {
                            "mailbox.len()".into()
                        } else {
                            value(dice, scope, Type::Count, 1)
                        };
                        format!("Some({size}) {} p.best", dice.one_of(&[">", ">", ">=", "!="]))
                    }
                    _ => compared(dice, &scope.with(Type::MaybeCount, "p.best"), 1),
                };
                let other = if dice.percent(40) {
                    "mailbox.is_empty()".into()
                } else {
                    value(dice, scope, Type::Bool, 2)
                };
                writeln!(
                    out,
                    "        if {one} {{\n            if {other} {{\n                p.seen = \
                     true;\n            }}\n        }}"
                )
            }
            Theme::Decides { phases, .. } => {
                let enough = dice.one_of(&ENOUGH);
                match phases {
                    1 => writeln!(
                        out,
                        "        if {enough} {{\n            p.done = Some(true);\n        }}"
                    ),
                    _ => writeln!(
                        out,
                        "        if {enough} {{\n            if p.last.is_some() {{\n                p.done = Some(true);\n            }}\n            p.last = Some(ctx.phase());\n        }}"
                    ),
                }
            }
        };
    }
    /// Its claims: attribute, name, arguments and text.
    pub(crate) fn claims(
        self,
        dice: &mut Dice,
    ) -> Vec<(&'static str, &'static str, &'static str, &'static str)> {
        const STATE: &str = "s: &System<Self>";
        const HEARD: &str = "ho: &HeardOf<Self>";
        const DONE: &str = "s.forall(|i| s[i].done.is_some())";
        match self {
            Theme::None => vec![],
            Theme::InStep => vec![(
                "invariant(always)",
                "in_step",
                STATE,
                "s.forall_pairs(|i, j| s[i].seen == s[j].seen)",
            )],
            Theme::Outputs(k) => {
                let stays = "new.forall(|i| old[i].out.is_none() || new[i].out == old[i].out)";
                vec![
                    ("invariant(always)", "whose", STATE, OUTPUTS[k].1),
                    ("property", "stays", "old: &System<Self>, new: &System<Self>", stays),
                ]
            }
            Theme::Never | Theme::Echo => {
                vec![(
                    if dice.percent(50) { "invariant" } else { "invariant(always)" },
                    "never",
                    STATE,
                    "s.forall(|i| !s[i].seen)",
                )]
            }
            Theme::Decides { phases, .. } => {
                let good = ("liveness", "good", HEARD, *dice.one_of(&GOOD));
                let last =
                    ("progress(stage = 1)", "met", STATE, "s.forall(|i| s[i].last.is_some())");
                match phases {
                    1 => vec![
                        good,
                        ("progress(stage = 1)", "reached", STATE, DONE),
                        ("termination", "termination", STATE, DONE),
                    ],
                    _ => vec![
                        good,
                        last,
                        ("progress(stage = 2)", "reached", STATE, DONE),
                        ("termination", "termination", STATE, DONE),
                    ],
                }
            }
        }
    }
}
