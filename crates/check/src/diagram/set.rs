//! Sets of rows as decision diagrams. A node lists the words of one process, each with the node of
//! the later processes. Equal sets of suffixes are one node.
//!
//! Example: the rows `[1, 5]`, `[1, 6]`, `[2, 5]` and `[2, 6]` are a node with the words 1 and 2,
//! which both lead to a node with 5 and 6.

use super::effort::{self, Effort, Stop};
use crate::hash::{FastMap, Slices};
use crate::injected_bug::{Bug, injected};
use crate::step::distinct;

/// The number of a node.
pub(crate) type Node = u32;

/// No suffix at all. No edge leads to it.
pub(crate) const NOTHING: Node = u32::MAX;

/// The suffix after the last process.
pub(crate) const END: Node = 0;

/// A word and the node after it. Edges are ordered by their words.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Edge(u64);

impl Edge {
    #[inline]
    pub fn new(word: u32, child: Node) -> Edge {
        Edge(u64::from(word) << 32 | u64::from(child))
    }

    #[inline]
    pub fn word(self) -> u32 {
        (self.0 >> 32) as u32
    }

    #[inline]
    pub fn child(self) -> Node {
        self.0 as u32
    }
}

impl From<Edge> for u64 {
    fn from(edge: Edge) -> u64 {
        edge.0
    }
}

/// What becomes of the word of a process; `None`: rows with it are left out.
pub(crate) type Mapping<'a> = &'a dyn Fn(usize, u32) -> Option<u32>;

/// Makes the nodes of one diagram.
pub(crate) struct Builder {
    nodes: Slices<Edge>,
    /// Sorted lists of nodes, and the union of each.
    operands: Slices<Node>,
    unions: Vec<Node>,
}

impl Default for Builder {
    fn default() -> Builder {
        let mut nodes = Slices::default();
        assert_eq!(nodes.number(&[]), END);
        Builder { nodes, operands: Slices::default(), unions: vec![] }
    }
}

impl Builder {
    /// The node of the suffixes that begin with one of these edges, which may share words.
    pub(crate) fn node(
        &mut self,
        mut edges: Vec<Edge>,
        effort: &mut Effort<'_>,
    ) -> Result<Node, Stop> {
        effort.spend(effort::NODE + effort::EDGE * edges.len() as u64)?;
        effort.hold(self.nodes.items() + self.operands.items() + edges.len())?;
        edges.retain(|edge| edge.child() != NOTHING);
        if edges.is_empty() {
            return Ok(NOTHING);
        }

        edges.sort_unstable();
        edges.dedup();
        let mut merged = Vec::with_capacity(edges.len());
        let mut children = vec![];
        for same in edges.chunk_by(|a, b| a.word() == b.word()) {
            children.clear();
            children.extend(same.iter().map(|edge| edge.child()));
            merged.push(Edge::new(same[0].word(), self.union(&children, effort)?));
        }
        Ok(self.nodes.number(&merged))
    }

    /// The union of some distinct nodes of one level, in ascending order.
    #[inline]
    pub(crate) fn union(&mut self, nodes: &[Node], effort: &mut Effort<'_>) -> Result<Node, Stop> {
        if let [only] = nodes {
            return Ok(*only);
        }
        let number = self.operands.number(nodes) as usize;
        if let Some(known) = self.unions.get(number) {
            return Ok(*known);
        }

        // The unions of the later levels get later numbers. After an error the builder is dropped.
        self.unions.push(NOTHING);
        let nodes = &nodes[usize::from(injected(Bug::UnionDropsNode))..];
        let edges = nodes.iter().flat_map(|node| self.nodes.get(*node)).copied().collect();
        self.unions[number] = self.node(edges, effort)?;
        Ok(self.unions[number])
    }

    /// The set of `root`.
    pub(crate) fn finish(self, root: Node) -> Diagram {
        Diagram { nodes: self.nodes, root }
    }

    /// Adds the rows of `from`, with each word mapped, and followed by the suffixes of `end`.
    fn add(
        &mut self,
        from: View<'_>,
        mapping: Mapping<'_>,
        end: Node,
        effort: &mut Effort<'_>,
    ) -> Result<Node, Stop> {
        let mut copies = FastMap::from_iter([(END, end), (NOTHING, NOTHING)]);
        for (p, nodes) in from.levels().iter().enumerate().rev() {
            for node in nodes {
                let copy =
                    |edge: &Edge| Some(Edge::new(mapping(p, edge.word())?, copies[&edge.child()]));
                let edges = from.edges(*node).iter().filter_map(copy).collect();
                copies.insert(*node, self.node(edges, effort)?);
            }
        }
        Ok(copies[&from.root])
    }

    /// The set of the rows of all these nodes.
    fn finish_union(
        mut self,
        mut roots: Vec<Node>,
        effort: &mut Effort<'_>,
    ) -> Result<Diagram, Stop> {
        roots.retain(|root| *root != NOTHING);
        let root = self.union(&distinct(roots), effort)?;
        Ok(self.finish(root))
    }
}

/// Which rows a [selection](Diagram::select) keeps.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Keep {
    Members,
    Others,
}

/// A set of rows of one length.
pub(crate) struct Diagram {
    nodes: Slices<Edge>,
    root: Node,
}

impl Diagram {
    /// The set of the rows that follow each other in `rows`, in ascending order.
    pub(crate) fn of_rows(
        rows: &[u32],
        width: usize,
        effort: &mut Effort<'_>,
    ) -> Result<Diagram, Stop> {
        fn add(
            builder: &mut Builder,
            rows: &[&[u32]],
            p: usize,
            effort: &mut Effort<'_>,
        ) -> Result<Node, Stop> {
            if rows.first().is_some_and(|row| row.len() == p) {
                return Ok(END);
            }
            let mut edges = vec![];
            for same in rows.chunk_by(|a, b| a[p] == b[p]) {
                edges.push(Edge::new(same[0][p], add(builder, same, p + 1, effort)?));
            }
            builder.node(edges, effort)
        }

        let mut builder = Builder::default();
        let root = add(&mut builder, &Vec::from_iter(rows.chunks(width)), 0, effort)?;
        Ok(builder.finish(root))
    }

    pub(crate) fn root(&self) -> Node {
        self.root
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.root == NOTHING
    }

    /// The edges that it stores.
    pub(crate) fn size(&self) -> usize {
        self.nodes.items()
    }

    #[inline]
    pub(crate) fn edges(&self, node: Node) -> &[Edge] {
        self.view().edges(node)
    }

    #[inline]
    fn view(&self) -> View<'_> {
        View { nodes: &self.nodes, root: self.root }
    }

    /// For each process, the words that it has in some row.
    pub(crate) fn words(&self) -> Vec<Vec<u32>> {
        self.view().words()
    }

    /// The number of its rows. It saturates.
    pub(crate) fn count(&self) -> u128 {
        let mut counts = vec![0; self.nodes.len()];
        counts[END as usize] = 1;
        for node in self.view().levels().into_iter().rev().flatten() {
            let parts = self.edges(node).iter().map(|edge| counts[edge.child() as usize]);
            counts[node as usize] = parts.fold(0, u128::saturating_add);
        }
        counts.get(self.root as usize).copied().unwrap_or(0)
    }

    /// The rows with each word mapped.
    pub(crate) fn map(
        &self,
        mapping: Mapping<'_>,
        effort: &mut Effort<'_>,
    ) -> Result<Diagram, Stop> {
        let mut builder = Builder::default();
        let root = builder.add(self.view(), mapping, END, effort)?;
        Ok(builder.finish(root))
    }

    /// The rows of both.
    pub(crate) fn union(&self, other: &Diagram, effort: &mut Effort<'_>) -> Result<Diagram, Stop> {
        let mut builder = Builder::default();
        let mut roots = vec![];
        for set in [self, other] {
            roots.push(builder.add(set.view(), &|_, word| Some(word), END, effort)?);
        }
        builder.finish_union(roots, effort)
    }

    /// The rows with their first word moved to the end.
    pub(crate) fn rotated_left(&self, effort: &mut Effort<'_>) -> Result<Diagram, Stop> {
        let mut edges = self.edges(self.root).to_vec();
        edges.sort_unstable_by_key(|edge| edge.child());

        let mut builder = Builder::default();
        let mut roots = vec![];
        for same in edges.chunk_by(|a, b| a.child() == b.child()) {
            let last = same.iter().map(|edge| Edge::new(edge.word(), END)).collect();
            let last = builder.node(last, effort)?;
            let rest = View { nodes: &self.nodes, root: same[0].child() };
            roots.push(builder.add(rest, &|_, word| Some(word), last, effort)?);
        }
        builder.finish_union(roots, effort)
    }

    /// The rows, grouped by the union of the masks of their words.
    pub(crate) fn split(
        &self,
        mask: &dyn Fn(u32) -> u64,
        effort: &mut Effort<'_>,
    ) -> Result<Parts, Stop> {
        let mut builder = Builder::default();
        // For each node: its suffixes with each mask.
        let mut parts = FastMap::from_iter([(END, vec![(0, END)])]);
        for node in self.view().levels().into_iter().rev().flatten() {
            let mut edges = vec![];
            for edge in self.edges(node) {
                let own = mask(edge.word());
                let suffixes = parts[&edge.child()].iter();
                edges.extend(
                    suffixes.map(|(mask, rest)| (own | mask, Edge::new(edge.word(), *rest))),
                );
            }
            edges.sort_unstable();

            let mut own = vec![];
            for same in edges.chunk_by(|a, b| a.0 == b.0) {
                own.push((same[0].0, builder.node(same.iter().map(|it| it.1).collect(), effort)?));
            }
            parts.insert(node, own);
        }
        Ok(Parts { nodes: builder.nodes, roots: parts.remove(&self.root).unwrap_or_default() })
    }

    /// The rows whose images under `class` are members of `other`, or the remaining ones.
    pub(crate) fn select(
        &self,
        keep: Keep,
        other: &Diagram,
        class: &dyn Fn(usize, u32) -> u32,
        effort: &mut Effort<'_>,
    ) -> Result<Diagram, Stop> {
        let (builder, known) = Default::default();
        let mut selection = Selection { from: self, keep, other, class, builder, known };
        let root = selection.below(0, self.root, other.root, effort)?;
        Ok(selection.builder.finish(root))
    }

    /// A row in which each word passes the test for its process.
    pub(crate) fn find(&self, test: &dyn Fn(usize, u32) -> bool) -> Option<Vec<u32>> {
        self.view().find(test)
    }

    /// Writes each row to the start of `row`, in ascending order, until `test` accepts one. Returns
    /// whether it has.
    pub(crate) fn any(
        &self,
        row: &mut [u32],
        test: &mut dyn FnMut(&[u32]) -> Result<bool, Stop>,
    ) -> Result<bool, Stop> {
        self.any_below(0, self.root, row, test)
    }

    fn any_below(
        &self,
        p: usize,
        node: Node,
        row: &mut [u32],
        test: &mut dyn FnMut(&[u32]) -> Result<bool, Stop>,
    ) -> Result<bool, Stop> {
        if node == END {
            return test(row);
        }
        for edge in self.edges(node) {
            row[p] = edge.word();
            if self.any_below(p + 1, edge.child(), row, test)? {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

/// The result of [`Diagram::split`]: disjoint sets of rows, each with a mask. They share their nodes.
pub(crate) struct Parts {
    nodes: Slices<Edge>,
    roots: Vec<(u64, Node)>,
}

impl Parts {
    fn views(&self) -> impl Iterator<Item = (u64, View<'_>)> {
        self.roots.iter().map(|&(mask, root)| (mask, View { nodes: &self.nodes, root }))
    }

    /// The edges that it stores.
    pub(crate) fn size(&self) -> usize {
        self.nodes.items()
    }

    /// Each mask with each word of its rows.
    pub(crate) fn words(&self) -> impl Iterator<Item = (u64, u32)> {
        self.views().flat_map(|(mask, view)| {
            distinct(view.words().concat()).into_iter().map(move |word| (mask, word))
        })
    }

    /// The rows of all parts, with each word mapped by its mask.
    pub(crate) fn joined(
        &self,
        mapping: &dyn Fn(u64, u32) -> u32,
        effort: &mut Effort<'_>,
    ) -> Result<Diagram, Stop> {
        let mut builder = Builder::default();
        let mut roots = vec![];
        for (mask, view) in self.views() {
            roots.push(builder.add(view, &|_, word| Some(mapping(mask, word)), END, effort)?);
        }
        builder.finish_union(roots, effort)
    }

    /// A row in which each word passes the test for its mask and its process, and that mask.
    pub(crate) fn find(&self, test: &dyn Fn(u64, usize, u32) -> bool) -> Option<(u64, Vec<u32>)> {
        self.views()
            .find_map(|(mask, view)| Some((mask, view.find(&|p, word| test(mask, p, word))?)))
    }
}

/// The suffixes of one node.
#[derive(Clone, Copy)]
struct View<'a> {
    nodes: &'a Slices<Edge>,
    root: Node,
}

impl<'a> View<'a> {
    #[inline]
    fn edges(self, node: Node) -> &'a [Edge] {
        if node == NOTHING { &[] } else { self.nodes.get(node) }
    }

    /// For each process, the nodes that the root leads to.
    fn levels(self) -> Vec<Vec<Node>> {
        let mut levels = vec![];
        let mut level = vec![self.root];
        while !self.edges(level[0]).is_empty() {
            let children = level.iter().flat_map(|node| self.edges(*node)).map(|edge| edge.child());
            let next = distinct(children.collect());
            levels.push(std::mem::replace(&mut level, next));
        }
        levels
    }

    fn words(self) -> Vec<Vec<u32>> {
        let words = |nodes: Vec<Node>| {
            let edges = nodes.iter().flat_map(|node| self.edges(*node));
            distinct(edges.map(|edge| edge.word()).collect())
        };
        self.levels().into_iter().map(words).collect()
    }

    fn find(self, test: &dyn Fn(usize, u32) -> bool) -> Option<Vec<u32>> {
        // For each node with such a suffix: its first edge.
        let mut ways = FastMap::<Node, Edge>::default();
        for (p, nodes) in self.levels().iter().enumerate().rev() {
            for node in nodes {
                let goes_on = |child: Node| child == END || ways.contains_key(&child);
                let mut edges = self.edges(*node).iter().copied();
                let way = edges.find(|it| goes_on(it.child()) && test(p, it.word()));
                ways.extend(way.map(|edge| (*node, edge)));
            }
        }

        let first = *ways.get(&self.root)?;
        let path = std::iter::successors(Some(first), |edge| ways.get(&edge.child()).copied());
        Some(path.map(Edge::word).collect())
    }
}

/// A call of [`Diagram::select`].
struct Selection<'a> {
    from: &'a Diagram,
    keep: Keep,
    other: &'a Diagram,
    class: &'a dyn Fn(usize, u32) -> u32,
    builder: Builder,
    known: FastMap<(Node, Node), Node>,
}

impl Selection<'_> {
    /// The suffixes of `node` that are kept, if their prefix leads to `twin` in the other set.
    fn below(
        &mut self,
        p: usize,
        node: Node,
        twin: Node,
        effort: &mut Effort<'_>,
    ) -> Result<Node, Stop> {
        match (node, twin, self.keep) {
            (_, NOTHING, Keep::Members) | (END, END, Keep::Others) => return Ok(NOTHING),
            (END, ..) => return Ok(END),
            _ => {}
        }
        if let Some(known) = self.known.get(&(node, twin)) {
            return Ok(*known);
        }

        let twins = self.other.edges(twin);
        let mut edges = vec![];
        for edge in self.from.edges(node) {
            let place = twins.binary_search_by_key(&(self.class)(p, edge.word()), |it| it.word());
            let twin = place.map_or(NOTHING, |place| twins[place].child());
            edges.push(Edge::new(edge.word(), self.below(p + 1, edge.child(), twin, effort)?));
        }

        let kept = self.builder.node(edges, effort)?;
        self.known.insert((node, twin), kept);
        Ok(kept)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::explore::Reach;
    use crate::limits::Signals;
    use crate::random::Random;
    use std::collections::BTreeSet;

    type Rows = BTreeSet<Vec<u32>>;

    const WIDTH: usize = 3;

    fn rows(set: &Diagram) -> Rows {
        let mut rows = Rows::new();
        let is_repeated = set.any(&mut [0; WIDTH], &mut |row| Ok(!rows.insert(row.to_vec())));
        assert!(!is_repeated.unwrap());
        assert_eq!(set.count(), rows.len() as u128);
        rows
    }

    #[test]
    fn operations_are_those_of_sets_of_rows() {
        let reach = Reach {
            rounds: 0,
            depth: None,
            states: u64::MAX,
            hurry: false,
            goals_only: false,
            budget: None,
        };
        let effort = &mut Effort::new(Signals::default(), reach, 0);
        let random = &mut Random::new(1);

        for case in 0..300 {
            let mut row = |_| Vec::from_iter((0..WIDTH).map(|_| *random.pick(&[0, 1, 2, 3])));
            let [a, b] =
                [case % 40, case % 7].map(|count| (0..count).map(&mut row).collect::<Rows>());
            let [x, y] = [&a, &b].map(|rows| {
                let words = Vec::from_iter(rows.iter().flatten().copied());
                Diagram::of_rows(&words, WIDTH, effort).unwrap()
            });
            assert_eq!(rows(&x), a);
            assert_eq!(rows(&x.union(&y, effort).unwrap()), &a | &b);

            let halved = |row: &Vec<u32>| Vec::from_iter(row.iter().map(|word| word / 2));
            let mapped = x.map(&|p, word| (p > 0 || word < 3).then_some(word / 2), effort).unwrap();
            assert_eq!(rows(&mapped), a.iter().filter(|row| row[0] < 3).map(halved).collect());

            for keep in [Keep::Members, Keep::Others] {
                let is_kept = |row: &&Vec<u32>| b.contains(&halved(row)) == (keep == Keep::Members);
                let selected = x.select(keep, &y, &|_, word| word / 2, effort).unwrap();
                assert_eq!(rows(&selected), a.iter().filter(is_kept).cloned().collect());
            }

            let rotated = |row: &Vec<u32>| [&row[1..], &row[..1]].concat();
            assert_eq!(rows(&x.rotated_left(effort).unwrap()), a.iter().map(rotated).collect());

            let mask = |row: &Vec<u32>| row.iter().fold(0, |mask, word| mask | 1 << word);
            let tagged =
                |row: &Vec<u32>| Vec::from_iter(row.iter().map(|word| 4 * mask(row) + word));
            let parts = x.split(&|word| 1 << word, effort).unwrap();
            let joined = parts.joined(&|mask, word| 4 * mask as u32 + word, effort).unwrap();
            assert_eq!(rows(&joined), a.iter().map(tagged).collect());

            let found = x.find(&|p, word| word as usize >= p);
            assert_eq!(found.as_ref(), a.iter().find(|row| row[1] >= 1 && row[2] >= 2));
        }
    }
}
