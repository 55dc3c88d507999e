//! Atoms that count distinct values, for specifications that limit their number.
//!
//! An invariant compares the size of an image with such a limit. A lemma relates sizes by one of
//! three laws:
//!
//! | law | example |
//! |---|---|
//! | a subset is no larger | no more new values than old ones |
//! | a subset but for one element is at most one larger | all new values but the greatest are from processes that have just crashed |
//! | each process has one value | these values are no more than these processes |

use super::operand::{Form, Operand, Root};
use super::program::nodes;
use super::relation::{equal, less};
use super::vocabulary::{in_kernel, kernel_size};
use super::{Generator, Kind, Placed, Span, core};
use crate::term::{I, J, NEW, Node, Q, S, Term};
use crate::term::{forall_pairs, implies, joined, number, over_processes, some};
use heardof_core::Sort;
use heardof_core::ir::Op;
use heardof_core::typed::{SystemOp, Typed};

/// The sorts of the elements of the images in the specification.
pub(super) fn counted_sorts(typed: &Typed) -> Vec<Sort> {
    let mut sorts = vec![];
    for e in nodes(typed.reachable(typed.all_functions())) {
        if e.call_of(SystemOp::Image).is_some()
            && let Some(Sort::Set(element)) = typed.sort(&e.ty)
        {
            sorts.push((*element).clone());
        }
    }
    sorts
}

/// The values of an operand at the processes `q` that pass all tests.
#[derive(Clone)]
struct Image {
    value: Operand,
    tests: Vec<Term>,
    name: String,
}

/// The element of an image that another image may lack.
#[derive(Clone, Copy)]
enum Exception<'a> {
    None,
    Value(&'a Operand),
    /// The one that all others are on this side of.
    Extreme(Direction),
}

#[derive(Clone, Copy)]
enum Direction {
    Below,
    Above,
}

impl Direction {
    fn word(self) -> &'static str {
        match self {
            Direction::Below => "lower",
            Direction::Above => "higher",
        }
    }
}

impl Image {
    fn of(operand: &Operand) -> Image {
        let name = format!("{}_values", operand.name);
        Image { value: operand.at(&Q, &Q), tests: vec![], name }
    }
    fn filtered(&self, word: &str, test: Term) -> Image {
        let mut image = Image { name: format!("{word}_{}", self.name), ..self.clone() };
        image.tests.push(test);
        image
    }
    fn size(&self) -> Term {
        let value = match self.value.form {
            Form::Plain | Form::Test => some(&self.value.term.get("clone")),
            Form::Optional => self.value.term.get("clone"),
            Form::Borrowed => self.value.term.get("cloned"),
        };
        let test = joined(Op::And, self.tests.clone());
        let value = test.map_or(value.clone(), |test| Node::If.of(&[&test, &value]));
        over_processes("image", &value).get("len")
    }
    /// The value of another process than `q`, and the conditions under which it is an element.
    fn element(&self, process: &Term) -> (Operand, Vec<Term>) {
        let value = self.value.replace(&Q, process);
        let mut tests: Vec<_> = self.tests.iter().map(|test| test.replace(&Q, process)).collect();
        tests.extend(value.is_optional().then(|| value.term.get("is_some")));
        (value, tests)
    }
}

impl Generator {
    pub(super) fn images(&mut self, Placed { operands, .. }: &Placed) {
        let is_counted = |operand: &&Operand| {
            self.counted.contains(&operand.sort)
                && !self.limits.is_empty()
                && matches!(operand.root, Root::State | Root::Initial)
                && operand.form != Form::Test
                && operand.is_own()
        };
        let values: Vec<&Operand> = operands.iter().filter(is_counted).collect();

        for value in values.iter().filter(|value| value.root == Root::State) {
            if self.span == Span::State {
                self.limited(value);
                continue;
            }
            for source in values.iter().filter(|source| source.sort == value.sort) {
                self.subsets(value, source);
                self.near_subsets(value, source, operands);
            }
        }
    }

    fn directions(&self, value: &Operand) -> &'static [Direction] {
        if self.sorts.is_ordered(&value.sort) { &[Direction::Below, Direction::Above] } else { &[] }
    }
    /// That `a` is strictly on one side of `b`.
    fn beyond(&self, a: &Operand, direction: Direction, b: &Operand) -> Term {
        match direction {
            Direction::Below => less(a, b, &self.sorts),
            Direction::Above => less(b, a, &self.sorts),
        }
    }
    /// The value of a process, and all values on one side of it.
    fn side(&self, value: &Operand, direction: Direction, process: &Term) -> Image {
        let all = Image::of(value);
        let test = self.beyond(&value.at(process, process), direction, &all.value);
        all.filtered(direction.word(), test.negated())
    }

    /// That the values, or those on one side of the value of i, are within a limit.
    fn limited(&mut self, value: &Operand) {
        let mut images = vec![(Image::of(value), 10)];
        images.extend(self.directions(value).iter().map(|side| (self.side(value, *side, &I), 16)));

        for (image, cost) in images {
            for limit in self.limits.clone() {
                let words = [format!("few_{}", image.name), String::new()];
                let term = limit.of_number(image.size());
                let cost = cost + 2 * u32::from(value.is_optional());
                self.add(Kind::Comparison, term, words, &[value], [core(cost), None]);
            }
        }
    }

    /// Bounds the new values by the images that invariants count.
    fn subsets(&mut self, value: &Operand, source: &Operand) {
        if source.root == Root::Initial {
            return;
        }
        let new = value.after();
        let all = Image::of(&new);
        self.inclusion(&all, &Image::of(source), Exception::None);
        if source.term != value.term {
            self.inclusion(&all, &Image::of(&source.after()), Exception::None);
        }

        for &direction in self.directions(value) {
            let side = self.side(&new, direction, &I);
            self.inclusion(&all, &self.side(source, direction, &I), Exception::None);
            self.inclusion(&side, &self.side(source, direction, &J), Exception::None);
            self.inclusion(&side, &Image::of(source), Exception::None);
        }
    }

    /// Bounds the new values by those of some processes, and these by the number of the processes.
    fn near_subsets(&mut self, value: &Operand, source: &Operand, operands: &[Operand]) {
        let new = value.after();
        let all = Image::of(&new);
        let mut sent = Image::of(source);

        let own = value.at(&I, &I);
        let agrees = equal(&sent.value, &own, &self.sorts);
        let others = sent.filtered("other", agrees.negated());
        self.inclusion(&all, &others, Exception::Value(&own));
        self.one_each(&others, &over_processes("count", &agrees), &S.get("n"));

        let mut senders = S.get("n");
        if operands.iter().any(|operand| operand.term == kernel_size()) {
            senders = kernel_size();
            sent.tests.push(in_kernel(&Q));
            let crashed = sent.filtered("crashed", in_kernel(&Q).replace(&S, &NEW).negated());
            self.one_each(&crashed, &senders.replace(&S, &NEW), &senders);
            for &direction in self.directions(value) {
                self.inclusion(&all, &crashed, Exception::Extreme(direction));
            }
        }

        let own = new.at(&I, &I);
        let is_number = |number: &&Operand| number.is_nat() && number.root == Root::State;
        for &direction in self.directions(value) {
            let beyond = self.beyond(&sent.value, direction, &own);
            let missed = sent.filtered(direction.word(), beyond.clone());
            self.inclusion(&self.side(&new, direction, &I), &missed, Exception::Value(&own));
            self.one_each(&missed, &over_processes("count", &beyond.negated()), &S.get("n"));
            for number in operands.iter().filter(is_number) {
                self.one_each(&missed, &number.after().at(&I, &J).term, &senders);
            }
        }
    }

    /// That `small` is no larger than `large` with the exception, because it is a subset of that.
    fn inclusion(&mut self, small: &Image, large: &Image, exception: Exception<'_>) {
        let [one, another] = ["r", "t"].map(Term::Variable);
        let (element, mut premises) = small.element(&one);
        match exception {
            Exception::None => {}
            Exception::Value(value) => premises.push(equal(&element, value, &self.sorts).negated()),
            Exception::Extreme(direction) => {
                let (other, tests) = small.element(&another);
                premises.extend(tests);
                premises.push(self.beyond(&element, direction, &other));
            }
        }

        let same = equal(&large.value, &element, &self.sorts);
        let test = joined(Op::And, large.tests.clone()).map_or(same.clone(), |it| it.and(&same));
        let claim = implies(&premises, &over_processes("exists", &test));
        let surplus = large.size().plus(&number(1));
        let (bound, reason) = match exception {
            Exception::None => (large.size(), S.with("forall", &one, &claim)),
            Exception::Value(_) => (surplus, S.with("forall", &one, &claim)),
            Exception::Extreme(_) => (surplus, forall_pairs(&one, &another, &claim)),
        };

        let word = format!("{}_within_{}", small.name, large.name);
        self.add_law(small.size().at_most(&bound), word, &[small, large]).reason = Some(reason);
    }

    /// That an image has at most one value for each of the `total` processes but the `rest`.
    fn one_each(&mut self, image: &Image, rest: &Term, total: &Term) {
        let term = image.size().plus(rest).at_most(total);
        self.add_law(term, format!("few_{}", image.name), &[image]);
    }

    fn add_law(&mut self, term: Term, word: String, images: &[&Image]) -> &mut super::Atom {
        let values: Vec<&Operand> = images.iter().map(|image| &image.value).collect();
        let optional = values.iter().filter(|value| value.is_optional()).count() as u32;
        let cost = core(10 + 2 * optional + u32::from(term.mentions(&I)));
        self.claim(Kind::Sizes, term, word, &values, cost)
    }
}
