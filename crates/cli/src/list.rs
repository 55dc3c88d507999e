//! `list` and `explain`: descriptions of algorithms, generated from their IR.

mod stored;

use crate::args;
use crate::gallery::gallery;
use crate::registry::{Entry, Registry};
use crate::show::{dash, json, now, table};
use crate::{Failure, Verdict};
use heardof_core::Sort;
use heardof_core::assumptions::network_predicates;
use heardof_core::ir::explain::explain as in_papers_notation;
use heardof_core::ir::text::print_function;
use heardof_core::ir::transfer::Transfer;
use heardof_core::ir::{SpecKind, adversary};
use heardof_core::typed::{Constructor, Effects, Typed};
use heardof_explorer::parameters::constraint;
use serde_json::json;
use stored::{Row, StoredRows};

const MODEL_HEAD: [&str; 7] = [
    "algorithm",
    "problem",
    "faults",
    "rounds",
    "parameters",
    "predicates of every round",
    "native",
];
const CLAIMS_HEAD: [&str; 4] = [
    "algorithm",
    "transfers: local to a process",
    "transfers: stable outputs",
    "in lock-step only",
];

/// The facts that `list` shows.
struct Facts {
    problems: String,
    faults: String,
    rounds: usize,
    parameters: String,
    constraint: String,
    enforced: Vec<String>,
    assumed: Vec<String>,
    native: Vec<String>,
    claims: Vec<Claim>,
}

/// A property, termination or an invariant, and whether it holds of the asynchronous system.
struct Claim {
    name: String,
    kind: &'static str,
    transfer: Transfer,
}

fn claims(typed: &Typed) -> Vec<Claim> {
    typed
        .transfers()
        .into_iter()
        .map(|(spec, transfer)| Claim { name: spec.name.clone(), kind: spec.kind.mark(), transfer })
        .collect()
}

fn facts(typed: &Typed) -> Facts {
    let a = &typed.source;
    let named = |kind: &dyn Fn(&SpecKind) -> bool| {
        a.specs.iter().filter(|s| kind(&s.kind)).collect::<Vec<_>>()
    };
    let assumed = network_predicates(typed);
    let safety = named(&|k| *k == SpecKind::Safety).into_iter().map(|s| s.name.clone());
    let enforced = safety.filter(|name| !assumed.contains(name)).collect();
    let parameters = match &a.parameters {
        Sort::Struct(_, fields) => fields
            .iter()
            .map(|(name, sort)| format!("{name}: {sort}"))
            .collect::<Vec<_>>()
            .join(", "),
        Sort::Unit => String::new(),
        other => other.to_string(),
    };
    Facts {
        problems: a.problems.join(", "),
        faults: faults(typed),
        rounds: a.rounds.len(),
        parameters,
        constraint: constraint(a),
        enforced,
        assumed,
        claims: claims(typed),
        native: a
            .all_functions()
            .filter_map(|f| f.body.as_ref().err().map(|why| format!("{}: {why}", f.name)))
            .collect(),
    }
}

/// The fault model, and what else the adversary may do.
fn faults(typed: &Typed) -> String {
    let mut faults = vec![fault_model(typed)];
    faults.extend(adversary::has_late_messages(&typed.source).then_some("late messages"));
    faults.extend(adversary::restart(typed).map(|_| "restarts"));
    faults.join(", ")
}

/// The worst faults that `faults` can return.
fn fault_model(typed: &Typed) -> &'static str {
    if typed.constructs(&typed.faults, Constructor::Byzantine) {
        "Byzantine"
    } else if typed.constructs(&typed.faults, Constructor::ValueFaults) {
        "value"
    } else if typed.faults.as_ref().is_some_and(|f| f.effects().contains(Effects::NATIVE)) {
        "unknown"
    } else {
        "benign"
    }
}

pub(crate) fn list(registry: &Registry, args: &args::List) -> Result<Verdict, Failure> {
    let start = now();
    let shown: Vec<&Entry> = match args.algorithms.as_slice() {
        [] => registry.entries().iter().filter(|e| args.wrong || e.wrong.is_none()).collect(),
        words => registry.named(words)?,
    };
    if let Some(html) = &args.html {
        let pictures = args::Pictures { html: Some(html.clone()), svg: None };
        pictures.write(&gallery("Algorithms, two runs each", &shown)?, false)?;
        return Ok(Verdict::Holds);
    }
    if args.json {
        let one = |e: &&Entry| {
            let f = facts(&e.program());
            json!({
                "name": e.name, "problem": f.problems, "faults": f.faults, "rounds_per_phase": f.rounds, "parameters": f.parameters,
                "constraint": f.constraint, "enforced": f.enforced, "assumed": f.assumed, "native": f.native, "wrong": e.wrong, "gap": registry.gap(&e.name),
                "claims": f.claims.iter().map(claim_json).collect::<Vec<_>>(),
                "fingerprint": format!("{:016x}", e.fingerprint), "digest": e.digest(),
            })
        };
        let algorithms: Vec<_> = shown.iter().map(one).collect();
        println!(
            "{}",
            json(
                Verdict::Holds,
                start.elapsed().as_secs_f64(),
                json!({ "algorithms": algorithms })
            )
        );
        return Ok(Verdict::Holds);
    }

    let stored = StoredRows::of(registry);
    let mut models = vec![MODEL_HEAD.map(String::from).to_vec()];
    let mut claims = vec![CLAIMS_HEAD.map(String::from).to_vec()];
    for entry in &shown {
        let row = stored.get(entry).unwrap_or_else(|| row(entry));
        let named = |cells: &[String]| [std::slice::from_ref(&entry.name), cells].concat();
        models.push(named(&row.model));
        claims.push(named(&row.claims));
    }
    print!("{}\n{}", table(&models), table(&claims));
    println!(
        "\nA property that transfers holds in the running system if it holds in lock-step and the \
         predicates of every round hold; see `explain`."
    );
    println!("Checked for small n by `check`, proved for all n by `prove`.");
    for (name, why) in shown.iter().filter_map(|e| Some((&e.name, registry.gap(&e.name)?))) {
        println!("{name}: not proved for every n: {why}");
    }
    for e in shown.iter().filter(|e| e.wrong.is_some()) {
        println!("{}: {}", e.name, e.wrong.unwrap_or_default());
    }
    Ok(Verdict::Holds)
}

fn claim_json(claim: &Claim) -> serde_json::Value {
    json!({ "name": claim.name, "kind": claim.kind, "transfers": claim.transfer.holds(), "why": claim.transfer.to_string() })
}

/// Reads an algorithm, and returns its cells in the tables of `list`.
fn row(entry: &Entry) -> Row {
    let f = facts(&entry.program());
    let enforced = f.enforced.iter().map(|p| format!("{p} (enforced by waiting)"));
    let assumed = f.assumed.iter().map(|p| format!("{p} (assumed)"));
    let predicates: Vec<String> = enforced.chain(assumed).collect();
    let parameters = if f.constraint.is_empty() {
        f.parameters
    } else {
        format!("{} with {}", f.parameters, f.constraint)
    };
    let model = [
        f.problems,
        f.faults,
        f.rounds.to_string(),
        parameters,
        predicates.join(", "),
        f.native.join(", "),
    ];

    let those = |is_wanted: fn(&Transfer) -> bool| {
        let wanted = f.claims.iter().filter(|claim| is_wanted(&claim.transfer));
        Vec::from_iter(wanted.map(|claim| claim.name.as_str())).join(", ")
    };
    let claims = [
        those(|transfer| matches!(transfer, Transfer::Local)),
        those(|transfer| matches!(transfer, Transfer::Outputs { .. })),
        those(|transfer| !transfer.holds()),
    ];

    Row { model: model.map(dash), claims: claims.map(dash) }
}

/// Reads every embedded algorithm, and returns the text for [`Catalogue::listing`].
///
/// [`Catalogue::listing`]: crate::Catalogue::listing
pub fn current_listing(registry: &Registry) -> String {
    stored::text(registry, row)
}

pub(crate) fn explain(registry: &Registry, args: &args::Explain) -> Result<Verdict, Failure> {
    let start = now();
    let entries = registry.named(&args.algorithms)?;
    if args.pictures.any() {
        let names: Vec<&str> = entries.iter().map(|e| e.name.as_str()).collect();
        let page = gallery(&format!("{}, two runs", names.join(", ")), &entries)?;
        args.pictures.write(&page, args.json)?;
        if !args.json {
            return Ok(Verdict::Holds);
        }
    }
    let mut explained = vec![];
    for (k, entry) in entries.iter().enumerate() {
        let a = entry.machine.algorithm();
        let text = if args.ir {
            a.all_functions().map(print_function).collect::<Vec<_>>().join("\n")
        } else {
            in_papers_notation(a)
        };
        if args.json {
            let claims: Vec<_> = claims(&entry.program()).iter().map(claim_json).collect();
            explained.push(json!({ "algorithm": a.name, "text": text, "claims": claims }));
            continue;
        }
        println!("{}{}", if k > 0 { "\n" } else { "" }, text.trim_end());
        if !args.ir {
            println!("\nIn the asynchronous system");
            claims(&entry.program())
                .iter()
                .for_each(|c| println!("    {}: {}", c.name, c.transfer));
        }
    }
    if args.json {
        // One algorithm is the object itself.
        let figures = if explained.len() == 1 {
            explained.remove(0)
        } else {
            json!({ "algorithms": explained })
        };
        println!("{}", json(Verdict::Holds, start.elapsed().as_secs_f64(), figures));
    }
    Ok(Verdict::Holds)
}
