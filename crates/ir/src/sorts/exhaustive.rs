//! Whether the arms of a `match` leave anything out, and what.
//!
//! The algorithm is that of L. Maranget: Warnings for pattern matching. Journal of Functional
//! Programming 17(3), 2007, Section 3: the first column is split by the constructors of its sort,
//! and each of them is looked at by itself.
//!
//! Worked example: `match (a, b) { (Some(_), _) => .., (None, true) => .. }` leaves out
//! `(None, false)`.

use heardof_model::datum::Sort;
use heardof_model::ir::Pat;

/// After so many steps nothing is said: no such `match` was written by hand.
const STEPS: usize = 100_000;

/// A value of this sort that fits none of the patterns.
pub(crate) fn left_out(patterns: &[&Pat], sort: &Sort) -> Option<String> {
    let rows = patterns.iter().map(|p| vec![*p]).collect();
    missing(rows, &[sort], &mut 0)?.pop()
}

/// A way to make a value: its name, and its fields.
struct Constructor<'a> {
    name: String,
    /// The fields with their names; positional ones are `0`, `1`, ..
    fields: Vec<(String, &'a Sort)>,
}

/// All ways to make a value of a sort; none where there are too many to name.
fn constructors(sort: &Sort) -> Vec<Constructor<'_>> {
    fn of<'a>(name: String, fields: &'a [(&'static str, Sort)]) -> Constructor<'a> {
        Constructor {
            name,
            fields: fields.iter().map(|(name, sort)| (name.to_string(), sort)).collect(),
        }
    }
    match sort {
        Sort::Bool => vec![of("true".into(), &[]), of("false".into(), &[])],
        Sort::Option(inner) => vec![
            of("None".into(), &[]),
            Constructor { name: "Some".into(), fields: vec![("0".into(), inner)] },
        ],
        Sort::Tuple(sorts) => {
            let fields = sorts.iter().enumerate().map(|(k, sort)| (k.to_string(), sort)).collect();
            vec![Constructor { name: String::new(), fields }]
        }
        Sort::Struct(name, fields) => vec![of(name.to_string(), fields)],
        Sort::Enum(_, variants) if sort.as_result().is_some() => {
            variants.iter().map(|(variant, fields)| of(variant.to_string(), fields)).collect()
        }
        Sort::Enum(name, variants) => variants
            .iter()
            .map(|(variant, fields)| of(format!("{name}::{variant}"), fields))
            .collect(),
        _ => vec![],
    }
}

const WILD: &Pat = &Pat::Wild;

/// The patterns of the fields if `pat` fits this constructor.
fn fields_of<'p>(pat: &'p Pat, constructor: &Constructor<'_>) -> Option<Vec<&'p Pat>> {
    let named = |fields: &'p [(String, Pat)]| {
        let of = |(name, _): &(String, &Sort)| {
            fields.iter().find(|(n, _)| n == name).map_or(WILD, |(_, p)| p)
        };
        constructor.fields.iter().map(of).collect()
    };
    match pat {
        Pat::Wild | Pat::Bind(_) => Some(vec![WILD; constructor.fields.len()]),
        Pat::Bool(b) => (constructor.name == b.to_string()).then(Vec::new),
        Pat::Tuple(pats) => Some(pats.iter().collect()),
        Pat::Struct(_, fields) => Some(named(fields)),
        Pat::Variant(name, fields) => {
            // The constructors of `Result` have no prefix.
            let is_same =
                [Some(name.as_str()), name.rsplit("::").next()].contains(&Some(&constructor.name));
            is_same.then(|| named(fields))
        }
        // A number is no constructor, and the others are taken apart before.
        Pat::Nat(_) | Pat::At(..) | Pat::Or(_) => None,
    }
}

/// Values of these sorts, one a column, that fit no row.
fn missing<'p>(rows: Vec<Vec<&'p Pat>>, sorts: &[&Sort], steps: &mut usize) -> Option<Vec<String>> {
    *steps += 1;
    let Some((first, rest)) = sorts.split_first() else { return rows.is_empty().then(Vec::new) };
    if *steps > STEPS {
        return None;
    }
    let mut plain: Vec<Vec<&'p Pat>> = vec![];
    let mut next = rows;
    while let Some(mut row) = next.pop() {
        match row[0] {
            Pat::At(_, inner) => {
                row[0] = inner;
                next.push(row);
            }
            Pat::Or(pats) => next.extend(pats.iter().map(|p| [&[p], &row[1..]].concat())),
            _ => plain.push(row),
        }
    }
    let all = constructors(first);
    if all.is_empty() {
        let open = plain
            .iter()
            .filter(|row| matches!(row[0], Pat::Wild | Pat::Bind(_)))
            .map(|row| row[1..].to_vec())
            .collect();
        return missing(open, rest, steps).map(|found| [vec!["_".to_string()], found].concat());
    }
    all.iter().find_map(|constructor| {
        let fits = |row: &Vec<&'p Pat>| {
            Some([fields_of(row[0], constructor)?, row[1..].to_vec()].concat())
        };
        let inner: Vec<&Sort> =
            constructor.fields.iter().map(|(_, sort)| *sort).chain(rest.iter().copied()).collect();
        let mut found = missing(plain.iter().filter_map(fits).collect(), &inner, steps)?;
        let others = found.split_off(constructor.fields.len());
        Some([vec![shown(constructor, &found)], others].concat())
    })
}

/// The value as a pattern.
fn shown(constructor: &Constructor<'_>, values: &[String]) -> String {
    let Constructor { name, fields } = constructor;
    match fields.first() {
        None => name.clone(),
        Some((first, _)) if first == "0" => format!("{name}({})", values.join(", ")),
        Some(_) if values.iter().all(|v| v == "_") => format!("{name} {{ .. }}"),
        Some(_) => {
            let fields: Vec<String> = fields
                .iter()
                .zip(values)
                .map(|((name, _), value)| format!("{name}: {value}"))
                .collect();
            format!("{name} {{ {} }}", fields.join(", "))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_model::ir::ExprNode;
    use heardof_model::ir::text::parse_expr;

    /// What these arms leave out.
    fn check(sort: &Sort, arms: &str, want: Option<&str>) {
        let text = format!(
            "(match x {})",
            arms.split(" | ").map(|p| format!("(arm {p} 1)")).collect::<Vec<_>>().join(" ")
        );
        let ExprNode::Match(_, arms) = parse_expr(&text).expect(&text).node else {
            panic!("{text}")
        };
        let patterns: Vec<&Pat> = arms.iter().map(|arm| &arm.pat).collect();
        assert_eq!(left_out(&patterns, sort).as_deref(), want, "{text}");
    }

    #[test]
    fn what_is_left_out_is_named() {
        let option = |sort: Sort| Sort::Option(Box::new(sort));
        let kind = Sort::Enum(
            "Kind",
            vec![
                ("A", vec![]),
                ("B", vec![("0", Sort::Bool)]),
                ("C", vec![("x", Sort::Nat), ("y", Sort::Bool)]),
            ],
        );
        check(&Sort::Bool, "true | false", None);
        check(&Sort::Bool, "true", Some("false"));
        check(&Sort::Nat, "0 | 1 | k", None);
        check(&Sort::Nat, "0 | 1", Some("_"));
        check(&option(Sort::Nat), "(pv Some ((0 v)))", Some("None"));
        check(
            &option(option(Sort::Bool)),
            "(pv None ()) | (pv Some ((0 (pv None ())))) | (pv Some ((0 (pv Some ((0 true))))))",
            Some("Some(Some(false))"),
        );
        let pair = Sort::Tuple(vec![option(Sort::Nat), Sort::Bool]);
        check(&pair, "(tp (pv Some ((0 _))) _) | (tp (pv None ()) true)", Some("(None, false)"));
        check(&pair, "(tp (or (pv Some ((0 _))) (pv None ())) (at b true)) | (tp _ false)", None);
        check(
            &kind,
            "(pv Kind::A ()) | (pv Kind::B ((0 true))) | (pv Kind::C ())",
            Some("Kind::B(false)"),
        );
        check(
            &kind,
            "(pv Kind::A ()) | (pv Kind::B ()) | (pv Kind::C ((y true)))",
            Some("Kind::C { x: _, y: false }"),
        );
        check(&kind, "(pv Kind::A ()) | (pv Kind::B ())", Some("Kind::C { x: _, y: true }"));
        check(&Sort::Struct("P", vec![("a", Sort::Bool)]), "(ps P ((a true))) | (ps P ())", None);
    }
}
