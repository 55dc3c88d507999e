//! The parameters, inputs, requests and forged messages of a model that contain collections, each
//! as one value.
//!
//! Worked example: `has_request(p0)` is true, `len_of_request(p0)` is 1 and `request_at(p0, 1)` is
//! 4, so p0's request is `Some([4])`.

use super::read::Reader;
use crate::finite::Element;
use crate::term::Role;
use heardof_core::Sort;
use heardof_core::ir::Algorithm;
use heardof_core::ir::adversary::Extension;

/// Something that processes are given.
pub(super) struct Given {
    pub(super) name: String,
    sort: Sort,
    /// On how many processes it depends.
    pub(super) processes: usize,
}

impl Given {
    /// Those with collections of which the model says something.
    pub(super) fn all(reader: Reader<'_>, algorithm: &Algorithm) -> Vec<Given> {
        let given = |name: &str, sort: &Sort, processes| Given {
            name: name.into(),
            sort: sort.clone(),
            processes,
        };
        let mut all = vec![];
        for (name, sort, processes) in
            [("parameters", &algorithm.parameters, 0), ("input", &algorithm.input, 1)]
        {
            match sort {
                Sort::Struct(_, fields) => {
                    all.extend(fields.iter().map(|(field, sort)| given(field, sort, processes)))
                }
                _ => all.push(given(name, sort, processes)),
            }
        }
        // The requests of an extended algorithm are shown as the choices that they make.
        if Extension::of(algorithm).is_none() {
            all.push(given("request", &Sort::Option(Box::new(algorithm.request.clone())), 1));
        }
        all.extend(
            algorithm
                .rounds
                .iter()
                .map(|round| given(&format!("{}_forged", round.name), &round.message, 2)),
        );
        all.retain(|given| {
            let mentioned = given.symbols().into_iter().filter_map(|name| reader.symbol(&name));
            let symbols: Vec<_> = mentioned.map(|fun| reader.terms.symbol(fun)).collect();
            // A field of the state may have taken the name.
            symbols.iter().all(|symbol| symbol.role == Role::Given)
                && symbols.iter().any(|symbol| symbol.arguments.len() > given.processes)
        });
        all
    }

    pub(super) fn is_roles(&self) -> bool {
        self.sort.as_roles().is_some()
    }

    pub(super) fn symbols(&self) -> Vec<String> {
        Reader::symbols(&self.name, &self.sort)
    }

    /// The value for these processes.
    pub(super) fn text(&self, reader: Reader<'_>, processes: &[u32]) -> String {
        reader.text(
            &self.name,
            "",
            &self.sort,
            &processes.iter().copied().map(Element::Member).collect::<Vec<_>>(),
        )
    }

    /// Its lines among the constants: the value of a parameter, or the messages that are forged.
    pub(super) fn constants(&self, reader: Reader<'_>) -> Vec<(String, String)> {
        let pairs =
            (0..reader.model.n).flat_map(|from| (0..reader.model.n).map(move |to| [from, to]));
        let line = |[from, to]: [u32; 2]| {
            (format!("{}(p{from}, p{to})", self.name), self.text(reader, &[from, to]))
        };
        match self.processes {
            0 => vec![(self.name.clone(), self.text(reader, &[]))],
            1 => vec![],
            _ => pairs.filter(|[from, to]| reader.is_forged(*from, *to)).map(line).collect(),
        }
    }
}
