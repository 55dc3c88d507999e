//! Upper bounds on magnitudes that depend on each other, also in cycles.
//!
//! A cycle through the state is passed once in each round. For example, `x′ = x + 5` is at most
//! `5 · rounds`, `x′ = (x + y) / 2` keeps the larger of the two, and `x′ = x + x` has no bound. A
//! cycle inside a function is passed as often as its additions are executed.

/// A point of the graph, by its index.
pub(super) type Id = usize;

/// The numbers that a run provides.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Quantity {
    Rounds,
    /// The numbers in inputs, parameters and requests.
    Inputs,
    /// The length of a collection.
    Entries,
    Processes,
}

/// The binary logarithm of the bound on each [`Quantity`].
pub(super) type Scale = [u32; 4];

/// How a magnitude is bounded by others.
#[derive(Clone, Debug)]
pub(super) enum Rule {
    Constant(f64),
    Given(Quantity),
    /// A number of the state: its first value, or what a round has stored.
    Stored(Vec<Id>),
    Max(Vec<Id>),
    Min(Id, Id),
    /// With `times`: how often a call of a round's function executes this addition.
    Sum {
        operands: [Id; 2],
        times: Option<Id>,
    },
    Product(Id, Id),
    Power {
        base: Id,
        exponent: Id,
    },
}

#[derive(Default)]
pub(super) struct Graph {
    rules: Vec<Rule>,
    /// The largest magnitude of each point's type.
    ceilings: Vec<f64>,
}

/// A graph whose cycles are known.
pub(super) struct Solver {
    graph: Graph,
    /// The strongly connected components, operands first.
    components: Vec<Component>,
}

struct Component {
    stored: Vec<Id>,
    /// The other points by their components without `stored`, operands first.
    inner: Vec<Vec<Id>>,
}

/// At most `floor`, or `gain · X + step`. X bounds the stored numbers of the current component.
#[derive(Clone, Copy, PartialEq, Debug)]
struct Bound {
    floor: f64,
    gain: f64,
    step: f64,
}

/// A type with a larger ceiling has 64 bits.
const NARROW_CEILING: f64 = u32::MAX as f64;
/// A constant from here on is no better than a bound that grows.
const USELESS_FLOOR: f64 = (1u64 << 47) as f64;
/// How often the bounds of a cycle are improved from those of their operands.
const NARROWING_PASSES: usize = 8;

impl Graph {
    pub(super) fn add(&mut self, rule: Rule) -> Id {
        self.rules.push(rule);
        self.ceilings.push(f64::INFINITY);
        self.rules.len() - 1
    }

    /// Defines a point that others refer to already.
    pub(super) fn define(&mut self, id: Id, rule: Rule, ceiling: f64) {
        self.rules[id] = rule;
        self.ceilings[id] = ceiling;
    }

    fn operands(&self, id: Id) -> Vec<Id> {
        match &self.rules[id] {
            Rule::Constant(_) | Rule::Given(_) => vec![],
            Rule::Stored(all) | Rule::Max(all) => all.clone(),
            Rule::Min(a, b) | Rule::Product(a, b) => vec![*a, *b],
            Rule::Sum { operands, times } => operands.iter().chain(times).copied().collect(),
            Rule::Power { base, exponent } => vec![*base, *exponent],
        }
    }

    fn is_stored(&self, id: Id) -> bool {
        matches!(self.rules[id], Rule::Stored(_))
    }
}

impl Solver {
    pub(super) fn new(graph: Graph) -> Solver {
        let mut edges = Vec::from_iter((0..graph.rules.len()).map(|id| graph.operands(id)));
        let mut component_of = vec![0; edges.len()];
        let mut components = vec![];
        for (index, mut members) in strongly_connected(&edges).into_iter().enumerate() {
            members.iter().for_each(|id| component_of[*id] = index);
            members.retain(|id| graph.is_stored(*id));
            members.iter().for_each(|id| edges[*id].clear());
            components.push(Component { stored: members, inner: vec![] });
        }

        for members in strongly_connected(&edges) {
            if !graph.is_stored(members[0]) {
                components[component_of[members[0]]].inner.push(members);
            }
        }
        Solver { graph, components }
    }

    /// The bound on each point.
    pub(super) fn solve(&self, scale: Scale) -> Vec<f64> {
        self.solve_except(scale, &[])
    }

    /// The same if the `free` ones among the [given](Rule::Given) points range over their types.
    pub(super) fn solve_except(&self, scale: Scale, free: &[Id]) -> Vec<f64> {
        let bounds = vec![Bound::NONE; self.graph.rules.len()];
        let mut solution = Solution { graph: &self.graph, scale, free, bounds };
        self.components.iter().for_each(|component| solution.solve(component));
        solution.bounds.iter().map(|bound| bound.floor).collect()
    }
}

struct Solution<'a> {
    graph: &'a Graph,
    scale: Scale,
    free: &'a [Id],
    bounds: Vec<Bound>,
}

impl Solution<'_> {
    /// Leaves constants as the bounds of its points.
    fn solve(&mut self, component: &Component) {
        let Component { stored, inner } = component;
        if stored.is_empty() {
            return self.solve_inner(inner);
        }

        // One round, in terms of the largest stored number before it.
        stored.iter().for_each(|id| self.bounds[*id] = self.within_type(*id, Bound::ITSELF));
        self.solve_inner(inner);
        let next = Vec::from_iter(stored.iter().map(|id| self.evaluate(*id)));

        let all = next.iter().copied().fold(Bound::constant(0.0), Bound::max);
        let last = match all.gain > 1.0 {
            true => f64::INFINITY,
            false => all.floor + times(self.given(Quantity::Rounds), all.step),
        };
        for (id, next) in stored.iter().zip(next) {
            let bound = if next.gain > 0.0 { last } else { next.floor };
            self.bounds[*id] = self.within_type(*id, Bound::constant(bound));
        }

        self.solve_inner(inner);
        for _ in 0..NARROWING_PASSES {
            if !self.narrow(stored) {
                break;
            }
            self.solve_inner(inner);
        }
    }

    fn solve_inner(&mut self, components: &[Vec<Id>]) {
        for members in components {
            if let [id] = members[..]
                && !self.graph.operands(id).contains(&id)
            {
                self.bounds[id] = self.evaluate(id);
                continue;
            }

            let bound = self.of_cycle(members).unwrap_or(Bound::NONE);
            members.iter().for_each(|id| self.bounds[*id] = self.within_type(*id, bound));
            for _ in 0..NARROWING_PASSES {
                if !self.narrow(members) {
                    break;
                }
            }
        }
    }

    /// A bound on all points of a cycle inside one call, unless it may amplify a number.
    fn of_cycle(&self, members: &[Id]) -> Option<Bound> {
        let is_outside = |id: &Id| !members.contains(id);
        let mut entry = Bound::constant(0.0);
        let mut added = Bound::constant(0.0);
        for id in members {
            let outside = self.graph.operands(*id).into_iter().filter(is_outside);
            match &self.graph.rules[*id] {
                Rule::Max(_) => entry = outside.map(|id| self.bounds[id]).fold(entry, Bound::max),
                Rule::Min(..) => {}
                Rule::Sum { operands, times } => {
                    let step = self.bounds[operands.iter().copied().find(is_outside)?];
                    added = added.plus(step.times(self.bounds[times.filter(is_outside)?]));
                }
                Rule::Product(..) => {
                    let mut factors = outside.map(|id| self.bounds[id]);
                    factors.find(|factor| factor.gain == 0.0 && factor.floor <= 1.0)?;
                }
                _ => return None,
            }
        }
        Some(entry.plus(added))
    }

    /// Improves valid bounds by their rules. Returns whether one has changed.
    fn narrow(&mut self, points: &[Id]) -> bool {
        let mut has_changed = false;
        for id in points {
            let better = self.bounds[*id].min(self.evaluate(*id));
            has_changed |= std::mem::replace(&mut self.bounds[*id], better) != better;
        }
        has_changed
    }

    fn evaluate(&self, id: Id) -> Bound {
        let of = |operand: &Id| self.bounds[*operand];
        let bound = match &self.graph.rules[id] {
            Rule::Constant(number) => Bound::constant(*number),
            Rule::Given(_) if self.free.contains(&id) => Bound::NONE,
            Rule::Given(quantity) => Bound::constant(self.given(*quantity)),
            Rule::Stored(all) | Rule::Max(all) => {
                all.iter().map(of).fold(Bound::constant(0.0), Bound::max)
            }
            Rule::Min(a, b) => of(a).min(of(b)),
            Rule::Sum { operands: [a, b], .. } => of(a).plus(of(b)),
            Rule::Product(a, b) => of(a).times(of(b)),
            Rule::Power { base, exponent } if of(base).gain == 0.0 && of(exponent).gain == 0.0 => {
                Bound::constant(of(base).floor.max(1.0).powf(of(exponent).floor))
            }
            Rule::Power { .. } => Bound::NONE,
        };
        self.within_type(id, bound)
    }

    fn within_type(&self, id: Id, bound: Bound) -> Bound {
        let ceiling = self.graph.ceilings[id];
        if bound.gain == 0.0 {
            Bound::constant(bound.floor.min(ceiling))
        } else if ceiling <= NARROW_CEILING {
            Bound::constant(ceiling)
        } else {
            bound
        }
    }

    fn given(&self, quantity: Quantity) -> f64 {
        power_of_two(self.scale[quantity as usize])
    }
}

impl Bound {
    const NONE: Bound = Bound::constant(f64::INFINITY);
    const ITSELF: Bound = Bound { floor: 0.0, gain: 1.0, step: 0.0 };

    const fn constant(floor: f64) -> Bound {
        Bound { floor, gain: 0.0, step: 0.0 }
    }

    fn max(self, other: Bound) -> Bound {
        Bound {
            floor: self.floor.max(other.floor),
            gain: self.gain.max(other.gain),
            step: self.step.max(other.step),
        }
    }

    /// Either is a bound on the smaller number. This is the one that promises more.
    fn min(self, other: Bound) -> Bound {
        let key =
            |bound: Bound| (bound.floor >= USELESS_FLOOR, bound.gain, bound.step, bound.floor);
        if key(other) < key(self) { other } else { self }
    }

    fn plus(self, other: Bound) -> Bound {
        let step = match (self.gain > 0.0, other.gain > 0.0) {
            (false, false) => 0.0,
            (true, false) => self.step + other.floor,
            (false, true) => self.floor + other.step,
            (true, true) => self.step.max(self.floor) + other.step.max(other.floor),
        };
        Bound { floor: self.floor + other.floor, gain: self.gain + other.gain, step }
    }

    fn times(self, other: Bound) -> Bound {
        let (varying, factor) = match (self.gain > 0.0, other.gain > 0.0) {
            (true, true) => return Bound::NONE,
            (_, false) => (self, other.floor),
            (false, true) => (other, self.floor),
        };
        let [floor, gain, step] =
            [varying.floor, varying.gain, varying.step].map(|part| times(part, factor));
        Bound { floor, gain, step }
    }
}

pub(super) fn power_of_two(bits: u32) -> f64 {
    (1u128 << bits) as f64
}

/// A product in which zero wins over infinity.
fn times(a: f64, b: f64) -> f64 {
    if a == 0.0 || b == 0.0 { 0.0 } else { a * b }
}

/// The strongly connected components, each after those to which it has an edge (Kosaraju).
fn strongly_connected(edges: &[Vec<Id>]) -> Vec<Vec<Id>> {
    let mut reversed = vec![vec![]; edges.len()];
    for (from, targets) in edges.iter().enumerate() {
        targets.iter().for_each(|to| reversed[*to].push(from));
    }

    let mut is_seen = vec![false; edges.len()];
    let order = (0..edges.len()).flat_map(|root| postorder(&reversed, root, &mut is_seen));
    let order = Vec::from_iter(order);

    is_seen.fill(false);
    let components = order.into_iter().rev().map(|root| postorder(edges, root, &mut is_seen));
    components.filter(|members| !members.is_empty()).collect()
}

/// The points that `root` reaches and that were not seen before.
fn postorder(edges: &[Vec<Id>], root: Id, is_seen: &mut [bool]) -> Vec<Id> {
    let mut order = vec![];
    let mut path = vec![];
    if !std::mem::replace(&mut is_seen[root], true) {
        path.push((root, edges[root].iter()));
    }

    while let Some((id, targets)) = path.last_mut() {
        match targets.find(|target| !std::mem::replace(&mut is_seen[**target], true)) {
            Some(next) => path.push((*next, edges[*next].iter())),
            None => {
                order.push(*id);
                path.pop();
            }
        }
    }
    order
}
