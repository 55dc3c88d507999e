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
use super::relation::{equal, less};
use super::vocabulary::KERNEL_SIZE;
use super::{Generator, Kind, Span, core};
use crate::rust::{mentions, rename};
use heardof_core::Sort;
use heardof_core::typed::{SystemOp, Typed};

/// The sorts of the elements of the images in the specification.
pub(super) fn counted_sorts(typed: &Typed) -> Vec<Sort> {
    let mut sorts = vec![];
    for body in typed.reachable(typed.all_functions()) {
        body.walk(&mut |e| {
            if e.call_of(SystemOp::Image).is_some()
                && let Some(Sort::Set(element)) = typed.sort(&e.ty)
            {
                sorts.push((*element).clone());
            }
        });
    }
    sorts
}

/// The values of an operand at the processes `q` that pass all tests.
#[derive(Clone)]
struct Image {
    value: Operand,
    tests: Vec<String>,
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
        Image { value: operand.at("q", "q"), tests: vec![], name }
    }
    fn filtered(&self, word: &str, test: String) -> Image {
        let mut image = Image { name: format!("{word}_{}", self.name), ..self.clone() };
        image.tests.push(test);
        image
    }
    fn set(&self) -> String {
        let text = &self.value.text;
        let value = match self.value.form {
            Form::Plain | Form::Test => format!("Some({text}.clone())"),
            Form::Optional => format!("{text}.clone()"),
            Form::Borrowed => format!("{text}.cloned()"),
        };
        if self.tests.is_empty() {
            return format!("s.image(|q| {value})");
        }
        format!("s.image(|q| if {} {{ {value} }} else {{ None }})", self.tests.join(" && "))
    }
    fn size(&self) -> String {
        format!("{}.len()", self.set())
    }
    /// The value of another process than `q`, and the conditions under which it is an element.
    fn element(&self, process: &str) -> (Operand, Vec<String>) {
        let value = Operand { text: rename(&self.value.text, "q", process), ..self.value.clone() };
        let mut tests: Vec<_> = self.tests.iter().map(|test| rename(test, "q", process)).collect();
        tests.extend(value.is_optional().then(|| format!("{}.is_some()", value.text)));
        (value, tests)
    }
}

impl Generator {
    /// Adds the atoms for the operands of the `counted` sorts.
    pub(super) fn images(&mut self, operands: &[Operand], counted: &[Sort], span: Span) {
        let is_counted = |operand: &&Operand| {
            counted.contains(&operand.sort)
                && matches!(operand.root, Root::State | Root::Initial)
                && operand.form != Form::Test
                && operand.text.contains('@')
                && !operand.text.contains('$')
                && !mentions(&operand.text, "k")
        };
        let values: Vec<&Operand> = operands.iter().filter(is_counted).collect();

        for value in values.iter().filter(|value| value.root == Root::State) {
            if span == Span::State {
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
    /// That `a` is strictly on one side of `b`, after its negation.
    fn beyond(&self, a: &Operand, direction: Direction, b: &Operand) -> [String; 2] {
        match direction {
            Direction::Below => less(a, b, &self.sorts),
            Direction::Above => less(b, a, &self.sorts),
        }
    }
    /// The value of a process, and all values on one side of it.
    fn side(&self, value: &Operand, direction: Direction, process: &str) -> Image {
        let all = Image::of(value);
        let [test, _] = self.beyond(&value.at(process, process), direction, &all.value);
        all.filtered(direction.word(), test)
    }

    /// That the values, or those on one side of the value of i, are within a limit.
    fn limited(&mut self, value: &Operand) {
        let mut images = vec![(Image::of(value), 10)];
        images.extend(self.directions(value).iter().map(|side| (self.side(value, *side, "i"), 16)));

        for (image, cost) in images {
            for limit in self.limits.clone() {
                let words = [format!("few_{}", image.name), String::new()];
                let texts = limit.of_number(image.size());
                let cost = cost + 2 * u32::from(value.is_optional());
                self.add(Kind::Comparison, texts, words, &[value], [core(cost), None]);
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
        if source.text != value.text {
            self.inclusion(&all, &Image::of(&source.after()), Exception::None);
        }

        for &direction in self.directions(value) {
            let side = self.side(&new, direction, "i");
            self.inclusion(&all, &self.side(source, direction, "i"), Exception::None);
            self.inclusion(&side, &self.side(source, direction, "j"), Exception::None);
            self.inclusion(&side, &Image::of(source), Exception::None);
        }
    }

    /// Bounds the new values by those of some processes, and these by the number of the processes.
    fn near_subsets(&mut self, value: &Operand, source: &Operand, operands: &[Operand]) {
        let new = value.after();
        let all = Image::of(&new);
        let mut sent = Image::of(source);

        let own = value.at("i", "i");
        let [differs, agrees] = equal(&sent.value, &own, &self.sorts);
        let others = sent.filtered("other", differs);
        self.inclusion(&all, &others, Exception::Value(&own));
        self.one_each(&others, &format!("s.count(|q| {agrees})"), "s.n()");

        let mut senders = "s.n()";
        if operands.iter().any(|operand| operand.text == KERNEL_SIZE) {
            senders = KERNEL_SIZE;
            sent.tests.push("s.kernel().contains(&q)".into());
            let crashed = sent.filtered("crashed", "!new.kernel().contains(&q)".into());
            self.one_each(&crashed, &rename(KERNEL_SIZE, "s", "new"), senders);
            for &direction in self.directions(value) {
                self.inclusion(&all, &crashed, Exception::Extreme(direction));
            }
        }

        let own = new.at("i", "i");
        let is_number = |number: &&Operand| {
            number.sort == Sort::Nat && number.form == Form::Plain && number.root == Root::State
        };
        for &direction in self.directions(value) {
            let [within, beyond] = self.beyond(&sent.value, direction, &own);
            let missed = sent.filtered(direction.word(), beyond);
            self.inclusion(&self.side(&new, direction, "i"), &missed, Exception::Value(&own));
            self.one_each(&missed, &format!("s.count(|q| {within})"), "s.n()");
            for number in operands.iter().filter(is_number) {
                self.one_each(&missed, &number.after().at("i", "j").text, senders);
            }
        }
    }

    /// That `small` is no larger than `large` with the exception, because it is a subset of that.
    fn inclusion(&mut self, small: &Image, large: &Image, exception: Exception<'_>) {
        let (element, mut premises) = small.element("r");
        let (quantifier, surplus) = match exception {
            Exception::None => ("forall(|r|", ""),
            Exception::Value(value) => {
                premises.push(equal(&element, value, &self.sorts)[0].clone());
                ("forall(|r|", " + 1")
            }
            Exception::Extreme(direction) => {
                let (other, tests) = small.element("t");
                premises.extend(tests);
                premises.push(self.beyond(&element, direction, &other)[1].clone());
                ("forall_pairs(|r, t|", " + 1")
            }
        };

        let mut tests = large.tests.clone();
        tests.push(equal(&large.value, &element, &self.sorts)[1].clone());
        let mut claim = format!("s.exists(|q| {})", tests.join(" && "));
        if !premises.is_empty() {
            claim = format!("implies({}, {claim})", premises.join(" && "));
        }

        let text = format!("{} <= {}{surplus}", small.size(), large.size());
        let word = format!("{}_within_{}", small.name, large.name);
        self.add_law(text, word, &[small, large]).reason = Some(format!("s.{quantifier} {claim})"));
    }

    /// That an image has at most one value for each of the `total` processes but the `rest`.
    fn one_each(&mut self, image: &Image, rest: &str, total: &str) {
        let text = format!("{} + {rest} <= {total}", image.size());
        self.add_law(text, format!("few_{}", image.name), &[image]);
    }

    fn add_law(&mut self, text: String, word: String, images: &[&Image]) -> &mut super::Atom {
        let values: Vec<&Operand> = images.iter().map(|image| &image.value).collect();
        let optional = values.iter().filter(|value| value.is_optional()).count() as u32;
        let costs = [None, core(10 + 2 * optional + u32::from(mentions(&text, "i")))];
        self.add(Kind::Sizes, [String::new(), text], [String::new(), word], &values, costs);
        self.atoms.last_mut().expect("it was just added")
    }
}
