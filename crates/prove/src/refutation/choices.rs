//! The late messages and restarts of a counterexample, in words.
//!
//! Example: `request_restart(p1)` is true, so the row of p1 says `restarts`.

use super::read::Reader;
use crate::finite::Element;
use heardof_core::ir::Algorithm;
use heardof_core::ir::adversary::{Extension, given_request};
use heardof_core::{Datum, Pid, Sort};

/// What the requests of an extended algorithm choose in one step.
pub(super) struct Chosen<'a> {
    pub(super) reader: Reader<'a>,
    pub(super) algorithm: &'a Algorithm,
    pub(super) extension: &'a Extension,
    pub(super) step: usize,
}

impl Chosen<'_> {
    /// The symbols that the columns replace.
    pub(super) fn symbols(&self) -> Vec<String> {
        let sort = Sort::Option(Box::new(self.algorithm.request.clone()));
        let names = Reader::symbols("request", &sort).into_iter();
        names.map(|name| name + &self.prime()).collect()
    }

    /// The columns that have an entry, each with its heading.
    pub(super) fn columns(&self) -> Vec<Vec<String>> {
        let processes = Vec::from_iter(Pid::all(self.reader.model.n as usize));
        let requests = processes.iter().map(|p| self.request(*p)).collect();
        let events = processes.iter().map(|p| self.events(*p)).collect();

        let mut columns = vec![];
        for (heading, cells) in [("request", requests), ("adversary", events)] {
            let cells: Vec<Option<String>> = cells;
            if cells.iter().any(Option::is_some) {
                let heading = format!("{heading}{}", "′".repeat(self.step));
                let cells = cells.into_iter().map(|cell| cell.unwrap_or_else(|| "–".into()));
                columns.push([heading].into_iter().chain(cells).collect());
            }
        }
        columns
    }

    fn prime(&self) -> String {
        "_".repeat(self.step)
    }

    fn text(&self, name: &str, sort: &Sort, p: Pid) -> String {
        self.reader.text(name, &self.prime(), sort, &[at(p)])
    }

    fn holds(&self, name: &str, p: Pid) -> bool {
        self.text(name, &Sort::Bool, p) == "true"
    }

    /// The request of the application.
    pub(super) fn request(&self, p: Pid) -> Option<String> {
        let sort = Sort::Option(Box::new(given_request(self.algorithm).clone()));
        let is_given = self.extension.has_requests() && self.holds("has_request", p);
        is_given.then(|| self.text("request_request", &sort, p)).filter(|text| text != "None")
    }

    pub(super) fn events(&self, p: Pid) -> Option<String> {
        let heard = self.reader.element(&format!("HO{}", self.prime()), &[at(p)]);
        let is_heard = |q: &Pid| matches!(heard, Some(Element::Set(set)) if set.contains(&at(*q)));

        let mut events = vec![];
        for sender in Pid::all(self.reader.model.n as usize).filter(is_heard) {
            for k in 0..self.extension.histories().len() {
                let late = self.late(k, sender, p);
                events.extend(late.map(|message| format!("late message {message} from {sender}")));
            }
        }
        if self.holds("has_request", p) && self.holds("request_restart", p) {
            events.push(format!("{p} restarts"));
        }
        (!events.is_empty()).then(|| events.join("; "))
    }

    /// The late message of round `k`, unless it is known to be missing from the history.
    fn late(&self, k: usize, sender: Pid, receiver: Pid) -> Option<String> {
        let sort = &self.algorithm.rounds[k].message;
        let pair = [at(sender), at(receiver)];
        let key = format!("key_of_request_late_{k}{}", self.prime());
        let is_chosen = self.reader.element(&key, &pair) == Some(&Element::Bool(true));
        if !is_chosen || !self.holds("has_request", sender) {
            return None;
        }

        let message = self.reader.text(&format!("request_late_{k}_at"), &self.prime(), sort, &pair);
        let pairs = Sort::Set(Box::new(Sort::Tuple(vec![Sort::Pid, sort.clone()])));
        let history = self.text(&self.extension.histories()[k], &pairs, sender);
        if let Ok(Datum::Set(history)) = Datum::parse(&history, &pairs)
            && let Ok(value) = Datum::parse(&message, sort)
            && !history.contains(&Datum::tuple(vec![Datum::Pid(receiver), value]))
        {
            return None;
        }
        Some(message)
    }
}

fn at(p: Pid) -> Element {
    Element::Member(p.index() as u32)
}
