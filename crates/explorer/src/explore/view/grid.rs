//! The grid of a round: a row for each receiver, a column for each sender, and beside them what the
//! receiver is given and what it changes.
//!
//! ```text
//!             from p0   from p1
//!   p0 hears  ✓ 0       ✗ 1       x 0 → 1
//! ```

use super::markup::{act, button, field, select, shown, suggestions};
use crate::explore::action::{Action, RoundEdit, SetupEdit};
use crate::object::shown_values;
use crate::page::{added, cut, escaped, terse};
use crate::scenario::Link;
use crate::scenario::model::Model;
use crate::scenario::run::Run;
use crate::scenario::start::examples;
use crate::scenario::step::{Frame, Outcome, Round, earlier_messages};
use crate::scenario::{Choices, Earlier};
use heardof_core::ir::adversary::{Extension, visible};
use heardof_core::ir::schedule;
use heardof_core::system::SystemData;
use heardof_core::{Datum, Faults, Machine, Pid};
use std::collections::BTreeMap;

/// The most results of one `update` that are offered.
const MAX_OUTCOMES: usize = 64;

/// The most earlier messages that a cell offers.
const MAX_LATE_OFFERS: usize = 32;

/// The characters that the cells of a row have together in a narrow window, and those that a cell
/// needs besides its message.
const ROW_CHARS: usize = 50;
const MARK_CHARS: usize = 3;

/// The most characters of an old value that is shown beside the new one.
const MAX_OLD_CHARS: usize = 12;

struct Grid<'a> {
    model: &'a Model<'a>,
    machine: &'a dyn Machine,
    /// The run before this round.
    earlier: &'a [Frame],
    before: &'a SystemData,
    frame: &'a Frame,
    round: &'a Round,
    choices: &'a Choices,
    /// By sender and receiver: the messages that arrive in place of the current ones.
    late: BTreeMap<(Pid, Pid), Datum>,
    /// Whether the messages of correct processes can be altered.
    has_value_faults: bool,
    /// The messages that are shown below the grid.
    listed: Vec<(&'a Datum, Vec<Pid>)>,
}

/// The round that leads to the frame `at`.
pub(crate) fn round(model: &Model<'_>, run: &Run, at: usize) -> String {
    let (frame, before) = (&run.frames()[at], &run.frames()[at - 1].state);
    let round = frame.round.as_ref().expect("every frame but the first has a round");
    let has_value_faults = matches!(
        model.plain().faults(schedule::given(&before.parameters)),
        Ok(Faults::Value { at_most: 1.. })
    );
    let grid = Grid {
        model,
        machine: run.machine(model),
        earlier: &run.frames()[..at],
        before,
        frame,
        round,
        choices: &run.scenario().rounds[at - 1],
        late: round.late(),
        has_value_faults,
        listed: listed(round),
    };
    let (n, text) = (grid.n(), model.round(before.round));
    let (senders, rows): (String, String) =
        Pid::all(n).map(|p| (grid.sender(p), grid.row(p))).unzip();
    let requests = if model.reads_request(before.round) {
        examples(&model.algorithm().request, n)
    } else {
        vec![]
    };
    let doc = if text.doc.is_empty() {
        String::new()
    } else {
        format!("<p class=\"doc\">{}</p>", crate::page::prose(&text.doc.replace('\n', " ")))
    };
    let reset = button(
        &RoundEdit::Reset,
        "Reset round",
        "x",
        "Deliver every message, and remove the other choices of this round",
    );
    format!(
        "<section class=\"main\"><div class=\"title\"><h2>Round {} <b>{}</b></h2><span \
         class=\"facts\">{}</span>{reset}</div>{doc}<div class=\"scroll\"><table \
         class=\"matrix{}\"><thead><tr><td></td>{senders}<th scope=\"col\" \
         class=\"effect\">changes</th></tr></thead><tbody>{rows}</tbody>{}</table></div><p \
         class=\"hint\">✓ heard, ✗ not heard, · no message. Click a message to lose it or to \
         deliver it, a receiver to isolate it, a sender to silence it.</p>{}{}</section>",
        before.round,
        escaped(&text.name),
        grid.phase(),
        if n > 4 { " many" } else { "" },
        grid.crashes(),
        grid.messages(),
        suggestions("requests", &requests),
    )
}

impl Grid<'_> {
    fn n(&self) -> usize {
        self.before.now.len()
    }

    fn phase(&self) -> String {
        let (phase, coordinator) =
            (self.before.round / self.model.algorithm().rounds.len(), self.round.coordinator);
        if self.model.has_arbitrary_coordinator {
            let (action, all) =
                (SetupEdit::Coordinator { phase, value: String::new() }, 0..self.n());
            let choice = select(
                &action,
                "Coordinator",
                &coordinator.index().to_string(),
                all.map(|p| (p.to_string(), format!("p{p}"))),
            );
            format!("phase {phase}, coordinator {choice}")
        } else if self.model.has_coordinator {
            format!("phase {phase}, coordinator ◆ {coordinator}")
        } else {
            format!("phase {phase}")
        }
    }

    fn name(&self, p: Pid) -> String {
        let role = heardof_core::roles::role_of(&self.before.parameters, p);
        format!(
            "{p}{}{}",
            role.map(|role| format!(" {role}")).unwrap_or_default(),
            if self.model.has_coordinator && self.round.coordinator == p { " ◆" } else { "" }
        )
    }

    fn sender(&self, p: Pid) -> String {
        if self.before.byzantine.contains(&p) {
            return format!(
                "<th scope=\"col\" class=\"faulty\"><small>from</small> {}</th>",
                self.name(p)
            );
        }
        let action = act(&RoundEdit::Silence { p: p.index() });
        format!(
            "<th scope=\"col\"><button {action} title=\"Lose all messages of {p} to \
             others\"><small>from</small> {}</button></th>",
            self.name(p)
        )
    }

    /// The row with a button to crash each process.
    fn crashes(&self) -> String {
        let cell = |p: Pid| {
            if !self.round.sets.active.contains(&p) {
                return "<td></td>".into();
            }

            let is_down = self.round.crashed.contains(&p);
            let (label, title) = if is_down { ("crashed", "Run") } else { ("crash", "Crash") };
            format!(
                "<td><button {} aria-pressed=\"{is_down}\" title=\"{title} {p} from this round \
                 on\">{label}</button></td>",
                act(&Action::Crash { p: p.index() })
            )
        };
        let cells: String = Pid::all(self.n()).map(cell).collect();
        let note = match self.model.has_safety_predicate {
            _ if self.round.crashed.is_empty() => "",
            true => "In this model a crashed process listens, but is never heard.",
            false => "A crashed process is never heard, and its mailbox is empty.",
        };
        format!("<tfoot><tr><td></td>{cells}<td class=\"effect idle\">{note}</td></tr></tfoot>")
    }

    fn row(&self, to: Pid) -> String {
        let (name, n) = (self.name(to), self.n());
        if !self.round.sets.active.contains(&to) {
            let why = if self.before.byzantine.contains(&to) {
                "is faulty: you write its messages in its column"
            } else {
                "has halted"
            };
            return format!(
                "<tr><th scope=\"row\">{name}</th><td class=\"idle\" \
                 colspan=\"{}\">{why}</td></tr>",
                n + 1
            );
        }
        let (action, is_isolated) =
            (act(&RoundEdit::Isolate { p: to.index() }), self.choices.isolates(to, n));
        let key =
            if to.index() < 10 { format!(" data-key=\"{}\"", to.index()) } else { String::new() };
        let cells: String =
            Pid::all(n).map(|from| format!("<td>{}</td>", self.cell(from, to))).collect();
        format!(
            "<tr><th scope=\"row\"><button {action}{key} aria-pressed=\"{is_isolated}\" \
             title=\"Isolate {to}\"><small>to</small> {name}</button></th>{cells}<td \
             class=\"effect\">{}{}</td></tr>",
            self.given(to),
            self.changes(to)
        )
    }

    fn cell(&self, from: Pid, to: Pid) -> String {
        let (link, sort) =
            (self.choices.links.get(&(from, to)), &self.model.round(self.before.round).message);
        let forged = if let Some(Link::Forged(text)) = link { Some(text) } else { None };
        let forge = RoundEdit::Forge { from: from.index(), to: to.index(), value: String::new() };
        let input = |label: &str| {
            field(&forge, &format!("{label} from {from} to {to}"), forged, sort, "forgeries")
        };
        if let Some(p) = self.round.crashed_end(self.model, from, to) {
            return format!("<span class=\"down\" title=\"{p} has crashed\">✕</span>");
        } else if self.before.byzantine.contains(&from) {
            return input("Forged message");
        } else if !self.round.sets.active.contains(&from) {
            return String::new();
        }
        let late = self.late.get(&(from, to));
        let (class, mark, fate) = match link {
            _ if late.is_some() => ("late", "↶", "late"),
            None | Some(Link::Late(_)) => ("heard", "✓", "heard"),
            Some(Link::Forged(_)) => ("altered", "≠", "altered"),
            Some(Link::Lost | Link::Cut) => ("lost", "✗", "not heard"),
        };
        let (class, text, says) = match late.or(self.round.sent(from, to)) {
            Some(message) => (
                class.to_string(),
                format!("<i>{mark}</i> <span>{}</span>", self.label(message)),
                shown(message),
            ),
            None => (
                format!("{class} empty"),
                if link.is_some() { mark } else { "·" }.to_string(),
                "no message".into(),
            ),
        };
        let (action, label) = (
            act(&RoundEdit::Toggle { from: from.index(), to: to.index() }),
            format!("{from} to {to}, {fate}: {says}"),
        );
        let altering = if self.has_value_faults {
            input("Altered message").replacen("\"none\"", "\"alter\"", 1)
        } else {
            String::new()
        };
        format!(
            "<button class=\"message {class}\" {action} title=\"{label}\" \
             aria-label=\"{label}\">{text}</button>{altering}{}",
            self.late_choice(from, to).unwrap_or_default()
        )
    }

    /// A choice among the earlier messages of a link, if any differs from the current one.
    fn late_choice(&self, from: Pid, to: Pid) -> Option<String> {
        let algorithm = self.machine.algorithm();
        let offers = earlier_messages(algorithm, self.earlier, (from, to), MAX_LATE_OFFERS);
        let mut options = vec![(String::new(), "on time".to_string())];
        for (earlier, message) in offers {
            let label = match &earlier {
                _ if Some(message) == self.round.sent(from, to) => continue,
                Earlier::Phase(phase) => format!("late φ{phase}: {}", terse(message)),
                Earlier::Message(_) => format!("late: {}", terse(message)),
            };
            options.push((earlier.to_string(), label));
        }

        // A scenario may name the message by another phase, or name one that was never sent.
        let chosen = self.choices.links.get(&(from, to)).and_then(Link::earlier);
        let chosen = chosen.map(Earlier::to_string).unwrap_or_default();
        if options.iter().all(|(value, _)| *value != chosen) {
            options.push((chosen.clone(), format!("late {chosen}")));
        }

        let action = RoundEdit::Late { from: from.index(), to: to.index(), value: String::new() };
        let label = format!("Late message from {from} to {to}");
        (options.len() > 1).then(|| select(&action, &label, &chosen, options.into_iter()))
    }

    /// The controls for the coin, the request, the restart and the ties of `p`.
    fn given(&self, p: Pid) -> String {
        let (number, mut controls) = (self.before.round, String::new());
        if self.model.reads_request(number) {
            let action = RoundEdit::Request { p: p.index(), value: String::new() };
            let input = field(
                &action,
                &format!("Request of {p}"),
                self.choices.requests.get(&p),
                &self.model.algorithm().request,
                "requests",
            );
            controls += &format!("<label>request {input}</label>");
        }
        let coin = self.round.sets.coins[p.index()];
        if coin || self.round.tossed[p.index()] || self.model.predicates_read_coins {
            let action = act(&RoundEdit::Coin { p: p.index() });
            controls += &format!(
                "<label>coin <button {action} aria-pressed=\"{coin}\" title=\"Turn the coin of \
                 {p}\">{coin}</button></label>"
            );
        }
        let restarts = self.choices.restarts.contains(&p);
        if restarts || Extension::of(self.machine.algorithm()).is_some_and(|it| it.may_restart()) {
            controls += &format!(
                "<button {} aria-pressed=\"{restarts}\" title=\"Restart {p} after this \
                 round\">restart</button>",
                act(&RoundEdit::Restart { p: p.index() })
            );
        }
        controls += &self.outcomes(p).unwrap_or_default();
        if controls.is_empty() {
            controls
        } else {
            format!("<div class=\"given\">{controls}</div>")
        }
    }

    /// A choice among the results of `update`, if ties or `choose_from` give several.
    fn outcomes(&self, p: Pid) -> Option<String> {
        let taken = Some(&self.round.scripts[p.index()]).filter(|script| !script.is_empty())?;
        let own =
            Outcome { script: taken.clone(), state: Ok(self.frame.state.now[p.index()].clone()) };
        let mut distinct: Vec<Outcome> = vec![];
        for outcome in
            self.round.outcomes(self.machine, self.before, p).take(MAX_OUTCOMES).chain([own])
        {
            match distinct
                .iter_mut()
                .find(|known| known.state == outcome.state || known.script == outcome.script)
            {
                Some(known) if outcome.script == *taken => known.script = outcome.script,
                Some(_) => {}
                None => distinct.push(outcome),
            }
        }
        let written =
            |script: &[usize]| script.iter().map(usize::to_string).collect::<Vec<_>>().join(" ");
        let label = |outcome: &Outcome| match &outcome.state {
            Ok(state) if visible(state) == visible(&self.before.now[p.index()]) => {
                "no change".into()
            }
            Ok(state) => self
                .changed(p, state)
                .map(|(name, _, new)| format!("{name} = {new}"))
                .collect::<Vec<_>>()
                .join(", "),
            Err(why) => why.to_string(),
        };
        let options = distinct.iter().map(|outcome| (written(&outcome.script), label(outcome)));
        let choice = select(
            &RoundEdit::Pick { p: p.index(), value: String::new() },
            &format!("Choice of {p}"),
            &written(taken),
            options,
        );
        (distinct.len() > 1).then(|| format!("<label>picks {choice}</label>"))
    }

    /// The fields in which `after` differs from the state of `p` before the round, with the old and
    /// the new value.
    fn changed<'s>(
        &'s self,
        p: Pid,
        after: &'s Datum,
    ) -> impl Iterator<Item = (&'static str, &'s Datum, &'s Datum)> {
        let pairs = shown_values(&self.before.now[p.index()]).into_iter().zip(shown_values(after));
        pairs.filter(|(old, new)| old != new).map(|((name, old), (_, new))| (name, old, new))
    }

    /// One line for each field, so that the rows stay low. The table of states has the values in
    /// full.
    fn changes(&self, p: Pid) -> String {
        let line = |(name, old, new): (&str, &Datum, &Datum)| {
            let before = terse(old);
            let (arrow, after) = if before.chars().count() <= MAX_OLD_CHARS {
                (format!("<del>{}</del> →", escaped(&before)), terse(new))
            } else if let Some(gained) = added(old, new) {
                ("+=".into(), gained)
            } else {
                ("→".into(), terse(new))
            };
            let after = escaped(&cut(&after, 120));
            format!(
                "<div class=\"change\" title=\"{name}: {} → {}\">{name} {arrow} \
                 <b>{after}</b></div>",
                shown(old),
                shown(new)
            )
        };
        let lines: String = self.changed(p, &self.frame.state.now[p.index()]).map(line).collect();
        let nothing = if self.round.is_stuck { "the round has no result" } else { "no change" };
        let idle = |text: &str| format!("<div class=\"idle\">{text}</div>");
        let is_blocked =
            !self.round.crashed.contains(&p) && self.round.blocks(self.machine, self.before, p);
        let blocked =
            is_blocked.then(|| idle("<code>ready</code> blocks: a real process would wait"));
        (if lines.is_empty() { idle(nothing) } else { lines }) + &blocked.unwrap_or_default()
    }

    /// What a cell shows of a message: its text, or its name in the list of messages.
    fn label(&self, message: &Datum) -> String {
        let index = self.listed.iter().position(|(listed, _)| *listed == message);
        index.map_or_else(|| shown(message), |index| format!("m{}", index + 1))
    }

    fn messages(&self) -> String {
        let item = |(message, senders): &(&Datum, Vec<Pid>)| {
            let senders: Vec<String> = senders.iter().map(Pid::to_string).collect();
            format!(
                "<dt><b>{}</b> from {}</dt><dd>{}</dd>",
                self.label(message),
                senders.join(", "),
                shown(message)
            )
        };
        format!("<dl class=\"messages\">{}</dl>", self.listed.iter().map(item).collect::<String>())
    }
}

/// The distinct messages of a round with their senders, unless all fit into their cells.
fn listed(round: &Round) -> Vec<(&Datum, Vec<Pid>)> {
    let (n, mut distinct) = (round.mailboxes.len(), Vec::<(&Datum, Vec<Pid>)>::new());
    for (from, to) in Pid::all(n).flat_map(|from| Pid::all(n).map(move |to| (from, to))) {
        for message in
            round.sent(from, to).into_iter().chain(round.mailboxes[to.index()].from(from))
        {
            match distinct.iter_mut().find(|(known, _)| *known == message) {
                Some((_, senders)) => senders.extend((!senders.contains(&from)).then_some(from)),
                None => distinct.push((message, vec![from])),
            }
        }
    }
    let room = (ROW_CHARS / n).saturating_sub(MARK_CHARS).max(2);
    if distinct.iter().all(|(message, _)| message.to_string().chars().count() <= room) {
        vec![]
    } else {
        distinct
    }
}
