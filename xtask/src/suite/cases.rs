//! The algorithms of the benchmark, for example `testdata/suite/paxos.rs`.

use super::strip::without_proof;
use crate::Fallible;
use fs_err as fs;
use std::path::Path;

/// The algorithms of the catalogue that [`Set::Catalogue`] has.
const CATALOGUE: [&str; 35] = [
    "ate",
    "ben_or",
    "bosco",
    "bracha_broadcast",
    "byzantine_ben_or",
    "chandra_toueg",
    "consensus_commit",
    "coordinated_uniform_voting",
    "eager_broadcast",
    "flood_min",
    "flood_set",
    "flooding_commit",
    "k_set_collect",
    "k_set_early_stopping",
    "k_set_flood_min",
    "k_set_smallest",
    "last_voting",
    "leader_election",
    "multi_paxos",
    "new_algorithm",
    "one_step_consensus",
    "one_third_rule",
    "pbft_normal",
    "pbft_view_change",
    "phase_king",
    "recover_by_quorum",
    "short_last_voting",
    "simple_coordinated_voting",
    "slot_voting",
    "terminating_broadcast",
    "three_phase_commit",
    "two_phase_commit",
    "uniform_voting",
    "ute",
    "viewstamped_replication",
];

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Set {
    /// The files in `testdata/suite`.
    Protocols,
    /// Algorithms of the catalogue without their proofs, and the files in `testdata/inference`.
    Catalogue,
}

/// An algorithm without invariants.
#[derive(Debug)]
pub(crate) struct Case {
    pub name: String,
    pub source: String,
}

/// The cases of a set that have these names, or all without names.
pub(crate) fn select(root: &Path, set: Set, names: &[String]) -> Fallible<Vec<Case>> {
    let mut cases = match set {
        Set::Protocols => in_directory(&root.join("testdata/suite"))?,
        Set::Catalogue => {
            let mut cases = of_catalogue(root)?;
            cases.extend(in_directory(&root.join("testdata/inference"))?);
            cases
        }
    };

    let known = Vec::from_iter(cases.iter().map(|case| case.name.as_str()));
    if let Some(unknown) = names.iter().find(|name| !known.contains(&name.as_str())) {
        return Err(format!("the set has no `{unknown}`; it has {}", known.join(", ")).into());
    }
    cases.retain(|case| names.is_empty() || names.contains(&case.name));
    Ok(cases)
}

fn of_catalogue(root: &Path) -> Fallible<Vec<Case>> {
    let stripped = |name: &&str| {
        let Case { name, source } = read(&root.join(format!("algorithms/src/{name}.rs")))?;
        Ok(Case { name, source: without_proof(&source) })
    };
    CATALOGUE.iter().map(stripped).collect()
}

fn in_directory(directory: &Path) -> Fallible<Vec<Case>> {
    let mut paths = vec![];
    for entry in fs::read_dir(directory)? {
        paths.push(entry?.path());
    }

    paths.retain(|path| path.extension().is_some_and(|extension| extension == "rs"));
    paths.sort();
    paths.iter().map(|path| read(path)).collect()
}

fn read(path: &Path) -> Fallible<Case> {
    let name = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
    Ok(Case { name, source: fs::read_to_string(path)? })
}

#[cfg(test)]
mod tests {
    use super::*;
    use syn::visit::Visit;

    const PROOF_MARKS: [&str; 5] = ["invariant", "lemma", "liveness", "progress", "termination"];

    fn root() -> &'static Path {
        Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("xtask is in the workspace")
    }

    /// The functions in `impl` blocks, each with whether it belongs to the proof.
    fn functions(source: &str) -> Vec<(syn::ImplItemFn, bool)> {
        struct Functions(Vec<(syn::ImplItemFn, bool)>);
        impl Visit<'_> for Functions {
            fn visit_impl_item_fn(&mut self, function: &syn::ImplItemFn) {
                let has = |mark: &&str| function.attrs.iter().any(|a| a.path().is_ident(mark));
                self.0.push((function.clone(), PROOF_MARKS.iter().any(has)));
            }
        }

        let mut functions = Functions(vec![]);
        functions.visit_file(&syn::parse_file(source).expect("the source parses"));
        functions.0
    }

    #[test]
    fn the_catalogue_loses_exactly_the_functions_of_its_proofs() {
        for Case { name, source } in of_catalogue(root()).unwrap() {
            let original = read(&root().join(format!("algorithms/src/{name}.rs"))).unwrap();
            let mut expected = functions(&original.source);
            expected.retain(|(_, is_proof)| !is_proof);
            assert!(functions(&source) == expected, "{name}");
        }
    }

    #[test]
    fn no_protocol_has_an_invariant_or_a_lemma() {
        let cases = select(root(), Set::Protocols, &[]).unwrap();
        assert_eq!(cases.len(), 37);
        for Case { name, source } in cases {
            assert!(!source.contains("#[invariant") && !source.contains("#[lemma"), "{name}");
        }
    }

    #[test]
    fn names_select_cases_of_their_set() {
        let names = ["one_vote".to_string()];
        assert_eq!(select(root(), Set::Catalogue, &names).unwrap().len(), 1);

        let error = select(root(), Set::Protocols, &names).unwrap_err().to_string();
        assert!(error.contains("no `one_vote`; it has amqp_credit, "), "{error}");
    }
}
