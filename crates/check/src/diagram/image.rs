//! The successors of a set of states in one round, and the predecessors of a state in a set.
//!
//! Processes depend on each other only through their messages. So the successors of a node depend on
//! the messages that come *down* from the earlier processes, and are grouped by the messages that go
//! *up* to them. Both are *cuts*: for each receiver, the list of its messages from the other side.
//!
//! Example: if only the last process sends, and it has two messages, each node has two results,
//! whatever the number of its states.

use super::effort::{self, Stop};
use super::moves::{List, Moves, Tools};
use super::set::{Builder, Diagram, END, Edge, NOTHING, Node};
use crate::hash::FastMap;
use crate::injected_bug::{Bug, injected};
use crate::options::MAX_N;
use crate::step::{Stepper, distinct};
use std::ops::Range;

/// The successors of `set`. Their words are those of [`Moves::outcomes`].
pub(crate) fn successors(
    tools: &mut Tools<'_, '_, '_>,
    moves: &mut Moves<'_>,
    set: &Diagram,
) -> Result<Diagram, Stop> {
    Image::of(tools, moves, set, None)
}

/// The words of a state of `set` that has the successor `target`.
pub(crate) fn predecessor(
    tools: &mut Tools<'_, '_, '_>,
    moves: &mut Moves<'_>,
    set: &Diagram,
    target: &[u32],
) -> Result<Vec<u32>, Stop> {
    let all =
        labelled(tools, moves, set, &mut |_, p, [old, new]| (new == target[p]).then_some(old))?;
    all.find(&|_, _| true).ok_or(Stop::NeedsRows)
}

/// The word that stands for the step of a process, given its words before and after that step; `None`:
/// steps of the system that contain it are left out.
type Label<'a> = &'a mut dyn FnMut(&mut Stepper<'_>, usize, [u32; 2]) -> Option<u32>;

/// The steps from `set`, as rows of labels.
pub(crate) fn labelled(
    tools: &mut Tools<'_, '_, '_>,
    moves: &mut Moves<'_>,
    set: &Diagram,
    label: Label<'_>,
) -> Result<Diagram, Stop> {
    Image::of(tools, moves, set, Some(label))
}

struct Image<'a, 'r, 'l> {
    moves: &'a mut Moves<'r>,
    set: &'a Diagram,
    /// Without it, the label of a step is the word after it.
    label: Option<Label<'l>>,
    /// By process, word and outcomes: their labels.
    labels: FastMap<[u32; 3], List>,
    builder: Builder,
    /// By node and cut from above: a range of `results`.
    known: FastMap<(Node, List), Range<u32>>,
    /// A cut that goes up, and the successors of the suffixes that send it.
    results: Vec<(List, Node)>,
    /// By a list and a message: the list with that message at its end.
    appended: FastMap<[u32; 2], List>,
    /// The results of [`Image::pass_up`]. The length of a cut tells the process.
    upward: FastMap<[List; 2], (List, List)>,
}

impl<'a, 'r, 'l> Image<'a, 'r, 'l> {
    fn of(
        tools: &mut Tools<'_, '_, '_>,
        moves: &'a mut Moves<'r>,
        set: &'a Diagram,
        label: Option<Label<'l>>,
    ) -> Result<Diagram, Stop> {
        let none = moves.lists.number(&[]);
        let no_messages = moves.lists.number(&vec![none; tools.stepper.set.n]);
        let (labels, builder, known, appended, upward) = Default::default();
        let results = vec![(no_messages, END)];
        let mut image =
            Image { moves, set, label, labels, builder, known, results, appended, upward };

        // Nothing goes up from the first process, so it has one result.
        let range = image.below(tools, 0, set.root(), no_messages)?;
        let result = image.results[range.start as usize..range.end as usize].first();
        let root = result.map_or(NOTHING, |(_, root)| *root);
        Ok(image.builder.finish(root))
    }

    /// The results of `node`, which lists the words of process `p`.
    fn below(
        &mut self,
        tools: &mut Tools<'_, '_, '_>,
        p: usize,
        node: Node,
        down: List,
    ) -> Result<Range<u32>, Stop> {
        if node == END {
            return Ok(0..1);
        }
        if let Some(known) = self.known.get(&(node, down)) {
            return Ok(known.clone());
        }

        let from_above = self.moves.lists.get(down)[0];

        // A cut that goes up, and an edge from a list of words.
        let mut found: Vec<(List, Edge)> = vec![];
        for edge in self.set.edges(node) {
            for way in self.moves.ways(p, edge.word()) {
                let messages = self.moves.messages(way);
                let onward = self.pass_down(p, down, messages);
                let results = self.below(tools, p + 1, edge.child(), onward)?;
                tools.effort.spend(effort::COMBINATION * (1 + results.len() as u64))?;
                tools.effort.hold(2 * (found.len() + self.results.len() + self.known.len()))?;

                for k in results {
                    let (up, rest) = self.results[k as usize];
                    let (passed, from_below) = self.pass_up(p, up, messages);
                    let outcomes = self.moves.outcomes(tools, way, [from_above, from_below])?;
                    let words = self.words(tools.stepper, p, edge.word(), outcomes);
                    found.extend(words.map(|words| (passed, Edge::new(words, rest))));
                }
            }
        }

        let range = self.add_results(tools, found)?;
        self.known.insert((node, down), range.clone());
        Ok(range)
    }

    /// The words that `p` has in the result, if it has these outcomes in the state `word`.
    #[inline]
    fn words(
        &mut self,
        stepper: &mut Stepper<'_>,
        p: usize,
        word: u32,
        outcomes: List,
    ) -> Option<List> {
        let Some(label) = &mut self.label else { return Some(outcomes) };
        let lists = &mut self.moves.lists;
        let labels = *self.labels.entry([p as u32, word, outcomes]).or_insert_with(|| {
            let steps = lists.get(outcomes).iter();
            let labels = steps.filter_map(|new| label(stepper, p, [word, *new])).collect();
            lists.number(&distinct(labels))
        });
        Some(labels).filter(|labels| !lists.get(*labels).is_empty())
    }

    /// Makes a node for each cut that goes up.
    fn add_results(
        &mut self,
        tools: &mut Tools<'_, '_, '_>,
        mut found: Vec<(List, Edge)>,
    ) -> Result<Range<u32>, Stop> {
        found.sort_unstable();
        found.dedup();

        let start = self.results.len() as u32;
        for group in found.chunk_by(|a, b| a.0 == b.0) {
            let mut edges = vec![];
            for (_, edge) in group {
                let words = self.moves.lists.get(edge.word());
                edges.extend(words.iter().map(|word| Edge::new(*word, edge.child())));
            }
            let node = self.builder.node(edges, &mut tools.effort)?;
            self.results.push((group[0].0, node));
        }
        Ok(start..self.results.len() as u32)
    }

    /// The cut that goes down from `p`, which sends these messages.
    #[inline]
    fn pass_down(&mut self, p: usize, down: List, messages: List) -> List {
        let lists = &mut self.moves.lists;
        let later = lists.get(down).len() - 1;
        let mut cut = [0; MAX_N];
        for (k, received) in cut[..later].iter_mut().enumerate() {
            let key = [lists.get(down)[k + 1], lists.get(messages)[p + k + 1]];
            *received = *self.appended.entry(key).or_insert_with(|| {
                let longer = [lists.get(key[0]), &key[1..]].concat();
                lists.number(&longer)
            });
        }
        lists.number(&cut[..later])
    }

    /// The cut that goes up from `p`, and what `p` gets from the later processes.
    #[inline]
    fn pass_up(&mut self, p: usize, up: List, messages: List) -> (List, List) {
        let lists = &mut self.moves.lists;
        *self.upward.entry([up, messages]).or_insert_with(|| {
            let mut cut = lists.get(up).to_vec();
            let own = cut.pop().expect("a cut from below has this process");

            for (earlier, received) in cut.iter_mut().enumerate() {
                let is_lost = injected(Bug::ImageLosesMessage) && earlier + 1 < p;
                let message = if is_lost { 0 } else { lists.get(messages)[earlier] };
                let longer = [&[message], lists.get(*received)].concat();
                *received = lists.number(&longer);
            }
            (lists.number(&cut), own)
        })
    }
}
