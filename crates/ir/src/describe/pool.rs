//! The pool of helpers: each name has one text, and no function calls itself.

use super::names::{self, anywhere, place};
use super::{DescribeError, Passage};
use heardof_builtins::{Builtin, Derived};
use heardof_model::ir::text::parse_functions;
use heardof_model::ir::{Expr, ExprNode, Function};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

/// How many helpers and methods an algorithm may have.
const MAX_FUNCTIONS: usize = 2000;
/// How long a chain of calls among them may be. The tools follow calls by recursion.
const MAX_CALL_DEPTH: usize = 64;

pub(crate) struct TextReader {
    of: String,
    pub functions: Vec<Function>,
    seen: BTreeSet<Cow<'static, str>>,
}

impl TextReader {
    pub(crate) fn new(of: String) -> TextReader {
        TextReader { of, functions: vec![], seen: BTreeSet::new() }
    }

    /// The functions of `source`; its helpers go to the common pool, each once.
    pub(crate) fn read(&mut self, source: &Passage) -> Result<Vec<Function>, DescribeError> {
        for helper in &source.helpers {
            if self.seen.insert(helper.clone()) {
                let functions = self.parse(helper)?;
                self.add(functions)?;
            }
        }
        self.parse(&source.text)
    }

    fn parse(&self, text: &str) -> Result<Vec<Function>, DescribeError> {
        parse_functions(text).map_err(|error| DescribeError::Text { of: self.of.clone(), error })
    }

    /// Puts functions into the common pool, each once. A call names a function and nothing else, so
    /// one name has one meaning.
    pub(crate) fn add(&mut self, functions: Vec<Function>) -> Result<(), DescribeError> {
        for f in functions {
            match self.functions.iter().find(|known| known.name == f.name) {
                None if self.functions.len() == MAX_FUNCTIONS => {
                    return Err(names::error(
                        &f,
                        format!(
                            "the algorithm has more than {MAX_FUNCTIONS} helpers; merge some of \
                             them"
                        ),
                    ));
                }
                None => self.functions.push(f),
                Some(known) if anywhere(known) == anywhere(&f) => {}
                Some(known) => {
                    return Err(DescribeError::Ambiguous {
                        function: f.name.clone(),
                        first: place(known),
                        second: place(&f),
                    });
                }
            }
        }
        Ok(())
    }
}

/// The names of the functions that an expression itself calls.
pub(crate) type Calls<'c> = &'c dyn Fn(&Expr) -> Vec<String>;

/// What an expression calls, as far as its text shows: the name of a method may be that of a
/// built-in operation.
pub(crate) fn by_name(e: &Expr) -> Vec<String> {
    let is_built_in = |name: &str| {
        Builtin::ALL.iter().any(|op| op.name() == name)
            || Derived::ALL.iter().any(|op| op.name() == name)
    };
    match &e.node {
        ExprNode::Call(name, _) => vec![name.clone()],
        ExprNode::Method(name, ..) if !is_built_in(name) => vec![name.clone()],
        _ => vec![],
    }
}

/// The functions of the pool that `f` calls.
pub(crate) fn callees<'a>(
    f: &Function,
    pool: &'a [Function],
    calls: Calls<'_>,
) -> Vec<&'a Function> {
    let mut names = BTreeSet::new();
    if let Ok(body) = &f.body {
        body.walk(&mut |e| names.extend(calls(e)));
    }
    pool.iter().filter(|g| names.contains(&g.name)).collect()
}

/// Refuses recursion: the interpreter would not return, and the logic has no meaning for it. The
/// attributes see one item at a time and so only the recursion within it.
pub(crate) fn no_cycles(pool: &[Function], calls: Calls<'_>) -> Result<(), DescribeError> {
    /// The length of the longest chain of calls from `f`, which the functions of `path` lead to.
    /// `done` has the lengths known so far.
    fn follow<'a>(
        f: &'a Function,
        path: &mut Vec<&'a Function>,
        (pool, calls): (&'a [Function], Calls<'_>),
        done: &mut BTreeMap<&'a str, usize>,
    ) -> Result<usize, DescribeError> {
        if let Some(start) = path.iter().position(|caller| caller.name == f.name) {
            return Err(DescribeError::Cycle {
                functions: path[start..].iter().map(|f| f.name.clone()).collect(),
                at: place(f),
            });
        }
        let known = done.get(f.name.as_str()).copied();
        if path.len() + known.unwrap_or(1) > MAX_CALL_DEPTH {
            return Err(names::error(
                f,
                format!(
                    "calls of helpers are nested more than {MAX_CALL_DEPTH} deep; merge some of \
                     them"
                ),
            ));
        }
        if let Some(length) = known {
            return Ok(length);
        }
        path.push(f);
        let mut length = 1;
        for callee in callees(f, pool, calls) {
            length = length.max(1 + follow(callee, path, (pool, calls), done)?);
        }
        path.pop();
        done.insert(&f.name, length);
        Ok(length)
    }
    let mut done = BTreeMap::new();
    pool.iter().try_for_each(|f| follow(f, &mut vec![], (pool, calls), &mut done).map(|_| ()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_model::ir::Pos;
    use heardof_model::spec::Source;

    fn pool(texts: &[&'static str]) -> Result<Vec<String>, DescribeError> {
        let mut reader = TextReader::new("A".into());
        for text in texts {
            let functions = reader.read(&Source { text, helpers: vec![] }.into())?;
            reader.add(functions)?;
        }
        no_cycles(&reader.functions, &by_name)?;
        Ok(reader.functions.into_iter().map(|f| f.name).collect())
    }

    fn at(line: u32, column: u32) -> Pos {
        Pos { line, column }
    }

    #[test]
    fn one_name_has_one_text() {
        let half = "(fn half (n) (op@3:5 / n 2))";
        assert_eq!(
            pool(&[half, "(fn half (n) (op@9:1 / n 2))", "(fn third (n) (op / n 3))"]),
            Ok(vec!["half".into(), "third".into()])
        );
        let error = pool(&[half, "(fn half (n) (op@9:1 / n 3))"]).unwrap_err();
        assert_eq!(
            error,
            DescribeError::Ambiguous { function: "half".into(), first: at(3, 5), second: at(9, 1) }
        );
        let shown = "two functions are called `half`, line 3, column 5 and line 9, column 1: give \
                     one of them another name";
        assert_eq!(error.to_string(), shown);
        assert!(pool(&[half, "(native half (n) \"a table\")"]).is_err());
    }

    #[test]
    fn helpers_do_not_recur() {
        let twice =
            ["(fn a (n) (op + (call b n) (call c n)))", "(fn b (n) (call c n))", "(fn c (n) n)"];
        assert!(pool(&twice).is_ok(), "a helper that is reached by two ways is no cycle");
        let table: [(&[&'static str], &[&str], Pos); 4] = [
            (&["(fn a (n) (call@2:1 a n))"], &["a"], at(2, 1)),
            (
                &["(fn a (n) (call@2:1 b n))", "(fn b (n) (not@5:1 (call a n)))"],
                &["a", "b"],
                at(2, 1),
            ),
            (
                &[
                    "(fn first (n) (call@1:1 a n))",
                    "(fn a (n) (call@2:1 b n))",
                    "(fn b (n) (call@3:1 a n))",
                ],
                &["a", "b"],
                at(2, 1),
            ),
            (
                &["(fn own (self) (method@4:2 other self))", "(fn other (self) (method own self))"],
                &["own", "other"],
                at(4, 2),
            ),
        ];
        for (texts, functions, at) in table {
            let functions = functions.iter().map(|f| f.to_string()).collect();
            assert_eq!(pool(texts), Err(DescribeError::Cycle { functions, at }), "{texts:?}");
        }
        let error = pool(table[1].0).unwrap_err();
        assert!(
            error
                .to_string()
                .starts_with("recursion, line 2, column 1: `a` calls `b` calls `a`; write"),
            "{error}"
        );
    }
}
