//! The marks: what a function of a `#[spec]` or `#[problem]` block is.
//!
//! Worked example: `#[progress(stage = 1, before(Acknowledge))]` is
//! `MarkKind::Progress { stage: 1, before: [Acknowledge] }`.

use crate::errors::Errors;
use crate::parse::attrs::{MARKS, is_conditional, is_inert};
use quote::ToTokens;
use syn::parse::{Parse, ParseStream};
use syn::punctuated::Punctuated;
use syn::{Attribute, Ident, LitInt, Meta, Path, Token, parenthesized};

/// What a marked function is; rounds are kept as written, so that `rustc` can look them up.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum MarkKind {
    /// `#[initial]`
    Initial,
    /// `#[resilience]`
    Resilience,
    /// `#[safety]`
    Safety,
    /// `#[property]`
    Property,
    /// `#[sometimes]`
    Sometimes,
    /// `#[restart_limit]`
    RestartLimit,
    /// `#[lemma(rounds(A, B))]`; no rounds: all
    Lemma(Vec<Path>),
    /// `#[termination]`
    Termination,
    /// `#[invariant]`: before the first round of each phase
    Invariant,
    /// `#[invariant(always)]`
    Always,
    /// `#[invariant(before(A, B))]`
    Before(Vec<Path>),
    /// `#[liveness(rounds(A, B), stage = k)]`; `eventually_always` is the stage
    /// [`EVENTUALLY_ALWAYS`]
    Liveness(Vec<Path>, Option<usize>),
    /// `#[progress(stage = k, before(A, B))]`
    Progress(usize, Vec<Path>),
    /// `#[fair(rounds(A, B))]`; no rounds: all
    Fair(Vec<Path>),
    /// `#[rank(goal)]`
    Rank(Ident),
}

impl MarkKind {
    /// The rounds that the mark names.
    pub fn rounds(&self) -> &[Path] {
        match self {
            MarkKind::Before(rounds)
            | MarkKind::Lemma(rounds)
            | MarkKind::Fair(rounds)
            | MarkKind::Liveness(rounds, _)
            | MarkKind::Progress(_, rounds) => rounds,
            _ => &[],
        }
    }
}

/// A mark on a function.
pub struct Mark {
    /// Its name.
    pub name: Ident,
    /// What it says.
    pub kind: MarkKind,
}

/// The highest stage of progress. Every stage up to the highest that is written costs the tools a
/// good phase.
pub const MAX_STAGE: usize = 100;

/// The stage that stands for `eventually_always` in the IR.
pub const EVENTUALLY_ALWAYS: usize = 0;

/// What was taken off a function.
pub enum Taken {
    /// There was no mark.
    Nothing,
    /// A mark.
    Mark(Mark),
    /// More than one mark, an unknown or a malformed one, which is reported.
    Wrong,
}

/// Takes the marks off a function.
pub fn take_mark(attrs: &mut Vec<Attribute>, errors: &mut Errors) -> Taken {
    let mut marks = vec![];
    let mut failed = false;
    attrs.retain(|attr| {
        // A path is no mark. Unless it is inert, it is reported with the attributes that remain.
        let Some(name) = attr.path().get_ident().cloned() else { return true };
        let text = name.to_string();
        if MARKS.contains(&text.as_str()) {
            match parse_mark(&name, attr) {
                Ok(kind) => marks.push((attr.clone(), Mark { name, kind })),
                Err(error) => {
                    errors.push(error);
                    failed = true;
                }
            }
            return false;
        }
        if is_inert(attr) || is_conditional(attr) {
            return true;
        }
        failed = true;
        errors.add(
            attr,
            format!("unknown mark `{text}`"),
            format!("the marks are {}", MARKS.map(|m| format!("`{m}`")).join(", ")),
        );
        false
    });
    for (attr, _) in marks.iter().skip(1) {
        errors.add(
            attr,
            "a second mark on one function",
            "write a function for each mark; shared formulas go to an unmarked function",
        );
        failed = true;
    }
    match marks.into_iter().next() {
        _ if failed => Taken::Wrong,
        Some((_, mark)) => Taken::Mark(mark),
        None => Taken::Nothing,
    }
}

/// One item between the parentheses of a mark.
enum Word {
    Always(Ident),
    Rounds(Ident, Vec<Path>),
    Stage(Ident, usize),
}

impl Word {
    fn name(&self) -> &Ident {
        match self {
            Word::Always(name) | Word::Rounds(name, _) | Word::Stage(name, _) => name,
        }
    }
}

impl Parse for Word {
    fn parse(input: ParseStream<'_>) -> syn::Result<Self> {
        let name: Ident = input.parse()?;
        match name.to_string().as_str() {
            "always" => Ok(Word::Always(name)),
            "eventually_always" => Ok(Word::Stage(name, EVENTUALLY_ALWAYS)),
            "before" | "rounds" => {
                if !input.peek(syn::token::Paren) {
                    return Err(syn::Error::new_spanned(
                        &name,
                        format!("`{name}` names rounds\nhelp: write `{name}(Collect, Propose)`"),
                    ));
                }
                let inner;
                parenthesized!(inner in input);
                let rounds = Punctuated::<Path, Token![,]>::parse_terminated(&inner)?;
                if rounds.is_empty() {
                    return Err(syn::Error::new_spanned(
                        &name,
                        format!("`{name}` without a round\nhelp: write `{name}(Collect, Propose)`"),
                    ));
                }
                Ok(Word::Rounds(name, rounds.into_iter().collect()))
            }
            "stage" => {
                let wrong = |tokens: &dyn ToTokens| {
                    syn::Error::new_spanned(
                        tokens.to_token_stream(),
                        "a stage is a number from 1\nhelp: write `stage = 1`",
                    )
                };
                input.parse::<Token![=]>().map_err(|_| wrong(&name))?;
                let literal: LitInt = input.parse().map_err(|_| wrong(&name))?;
                let stage = literal.base10_parse::<usize>().map_err(|_| wrong(&literal))?;
                if stage > MAX_STAGE {
                    let message = format!(
                        "a stage is at most {MAX_STAGE}\nhelp: number the stages 1, 2, 3, ..: \
                         each takes one good phase"
                    );
                    return Err(syn::Error::new_spanned(&literal, message));
                }
                if stage == 0 { Err(wrong(&literal)) } else { Ok(Word::Stage(name, stage)) }
            }
            _ => Err(syn::Error::new_spanned(
                &name,
                format!("unknown word `{name}` in a mark\nhelp: {USE}"),
            )),
        }
    }
}

const USE: &str = "the forms are `invariant(always)`, `invariant(before(A, B))`, \
                   `lemma(rounds(A))`, `liveness(rounds(A), stage = 1)`, \
                   `liveness(eventually_always)` and `progress(stage = 1, before(A))`";

fn parse_mark(name: &Ident, attr: &Attribute) -> syn::Result<MarkKind> {
    if name == "rank" {
        let message = "`rank` names one `#[termination]` function\nhelp: write `#[rank(served)]`";
        let goal = attr.parse_args().map_err(|_| syn::Error::new_spanned(attr, message))?;
        return Ok(MarkKind::Rank(goal));
    }

    let words = match &attr.meta {
        Meta::Path(_) => vec![],
        Meta::List(list) => list
            .parse_args_with(Punctuated::<Word, Token![,]>::parse_terminated)?
            .into_iter()
            .collect(),
        Meta::NameValue(meta) => {
            return Err(syn::Error::new_spanned(
                meta,
                format!("a mark takes its words in parentheses\nhelp: {USE}"),
            ));
        }
    };
    let allowed: &[&str] = match name.to_string().as_str() {
        "invariant" => &["always", "before"],
        "lemma" | "fair" => &["rounds"],
        "liveness" => &["rounds", "stage", "eventually_always"],
        "progress" => &["stage", "before"],
        _ => &[],
    };
    for (k, word) in words.iter().enumerate() {
        let word_name = word.name().to_string();
        if !allowed.contains(&word_name.as_str()) {
            return Err(syn::Error::new_spanned(
                word.name(),
                format!("`{name}` takes no `{word_name}`\nhelp: {USE}"),
            ));
        }
        if words[..k].iter().any(|w| w.name() == word.name()) {
            return Err(syn::Error::new_spanned(
                word.name(),
                format!("`{word_name}` twice in one mark\nhelp: write all rounds in one list"),
            ));
        }
    }
    assemble(name, attr, words)
}

fn assemble(name: &Ident, attr: &Attribute, words: Vec<Word>) -> syn::Result<MarkKind> {
    let (mut always, mut rounds, mut stage) = (None, vec![], None);
    for word in words {
        match word {
            Word::Always(name) => always = Some(name),
            Word::Rounds(_, paths) => rounds = paths,
            Word::Stage(word, _) if stage.is_some() => {
                let help = "`eventually_always` applies to every stage: delete one of them";
                return Err(syn::Error::new_spanned(
                    word,
                    format!("`eventually_always` and `stage` in one mark\nhelp: {help}"),
                ));
            }
            Word::Stage(_, k) => stage = Some(k),
        }
    }
    Ok(match (name.to_string().as_str(), always, stage) {
        ("invariant", Some(word), _) if !rounds.is_empty() => {
            return Err(syn::Error::new_spanned(
                word,
                "`always` and `before` in one mark\nhelp: `always` is before every round: delete \
                 the other",
            ));
        }
        ("invariant", Some(_), _) => MarkKind::Always,
        ("invariant", None, _) if rounds.is_empty() => MarkKind::Invariant,
        ("invariant", None, _) => MarkKind::Before(rounds),
        ("liveness", _, stage) => MarkKind::Liveness(rounds, stage),
        ("progress", _, Some(stage)) => MarkKind::Progress(stage, rounds),
        ("progress", _, None) => {
            return Err(syn::Error::new_spanned(
                attr,
                "`progress` without a stage\nhelp: write `#[progress(stage = 1)]`",
            ));
        }
        ("property", ..) => MarkKind::Property,
        ("sometimes", ..) => MarkKind::Sometimes,
        ("restart_limit", ..) => MarkKind::RestartLimit,
        ("lemma", ..) => MarkKind::Lemma(rounds),
        ("fair", ..) => MarkKind::Fair(rounds),
        ("safety", ..) => MarkKind::Safety,
        ("initial", ..) => MarkKind::Initial,
        ("resilience", ..) => MarkKind::Resilience,
        _ => MarkKind::Termination,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use syn::parse_quote;

    fn mark(attr: Attribute) -> Result<MarkKind, String> {
        let mut errors = Errors::default();
        match take_mark(&mut vec![attr], &mut errors) {
            Taken::Mark(mark) => Ok(mark.kind),
            Taken::Nothing => Err("it is no mark".into()),
            Taken::Wrong => {
                Err(errors.messages().join(";").lines().next().unwrap_or_default().to_string())
            }
        }
    }

    #[test]
    fn every_form_is_read() {
        let rounds = |names: &[&str]| {
            names.iter().map(|n| syn::parse_str(n).expect("a path")).collect::<Vec<Path>>()
        };
        assert_eq!(mark(parse_quote!(#[property])), Ok(MarkKind::Property));
        assert_eq!(mark(parse_quote!(#[lemma])), Ok(MarkKind::Lemma(vec![])));
        assert_eq!(
            mark(parse_quote!(#[lemma(rounds(A, B))])),
            Ok(MarkKind::Lemma(rounds(&["A", "B"])))
        );
        assert_eq!(mark(parse_quote!(#[invariant])), Ok(MarkKind::Invariant));
        assert_eq!(mark(parse_quote!(#[invariant(always)])), Ok(MarkKind::Always));
        assert_eq!(
            mark(parse_quote!(#[invariant(before(A, B<V>))])),
            Ok(MarkKind::Before(rounds(&["A", "B<V>"])))
        );
        assert_eq!(mark(parse_quote!(#[progress(stage = 2)])), Ok(MarkKind::Progress(2, vec![])));
        assert_eq!(
            mark(parse_quote!(#[progress(before(A), stage = 1)])),
            Ok(MarkKind::Progress(1, rounds(&["A"])))
        );
        assert_eq!(mark(parse_quote!(#[liveness])), Ok(MarkKind::Liveness(vec![], None)));
        assert_eq!(
            mark(parse_quote!(#[liveness(rounds(A), stage = 1)])),
            Ok(MarkKind::Liveness(rounds(&["A"]), Some(1)))
        );
        assert_eq!(
            mark(parse_quote!(#[liveness(eventually_always)])),
            Ok(MarkKind::Liveness(vec![], Some(EVENTUALLY_ALWAYS)))
        );
        assert_eq!(mark(parse_quote!(#[fair(rounds(A))])), Ok(MarkKind::Fair(rounds(&["A"]))));
        assert_eq!(mark(parse_quote!(#[rank(done)])), Ok(MarkKind::Rank(parse_quote!(done))));
        assert_eq!(mark(parse_quote!(#[termination])), Ok(MarkKind::Termination));
    }

    #[test]
    fn every_other_form_is_refused() {
        let check =
            |attr: Attribute, message: &str| assert_eq!(mark(attr), Err(message.to_string()));
        check(parse_quote!(#[invariants]), "unknown mark `invariants`");
        check(parse_quote!(#[property(always)]), "`property` takes no `always`");
        check(parse_quote!(#[invariant(sometimes)]), "unknown word `sometimes` in a mark");
        check(parse_quote!(#[invariant(always, before(A))]), "`always` and `before` in one mark");
        check(parse_quote!(#[invariant(before(A), before(B))]), "`before` twice in one mark");
        check(parse_quote!(#[invariant(before())]), "`before` without a round");
        check(parse_quote!(#[invariant(before)]), "`before` names rounds");
        check(parse_quote!(#[liveness(stage = 0)]), "a stage is a number from 1");
        check(
            parse_quote!(#[liveness(eventually_always, stage = 1)]),
            "`eventually_always` and `stage` in one mark",
        );
        check(
            parse_quote!(#[progress(eventually_always)]),
            "`progress` takes no `eventually_always`",
        );
        check(parse_quote!(#[fair(stage = 1)]), "`fair` takes no `stage`");
        check(parse_quote!(#[rank]), "`rank` names one `#[termination]` function");
        check(parse_quote!(#[progress]), "`progress` without a stage");
        check(parse_quote!(#[progress(stage = 0)]), "a stage is a number from 1");
        check(parse_quote!(#[liveness(stage = 101)]), "a stage is at most 100");
        check(parse_quote!(#[progress(stage = "1")]), "a stage is a number from 1");
        check(parse_quote!(#[liveness = "x"]), "a mark takes its words in parentheses");
    }
}
