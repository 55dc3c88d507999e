//! Which links of a cluster are broken. For example, in a star of five members only the four links
//! of the hub work.

use crate::platform::Random;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Shape {
    /// One link of the centre is broken.
    OneLink,
    /// Only the links of the centre work.
    Star,
    /// Each member reaches its two neighbours.
    Ring,
    /// The centre reaches one member.
    Leaf,
    /// The centre receives nothing.
    Deaf,
    /// Nothing arrives from the centre.
    Mute,
    /// All links of the centre are broken.
    Isolated,
    /// A third of all links is broken.
    Scattered,
}

impl Shape {
    pub(super) fn draw(random: &mut Random) -> Shape {
        use Shape::*;
        random.pick(&[OneLink, OneLink, Star, Star, Ring, Leaf, Deaf, Mute, Isolated, Scattered])
    }

    /// The senders and receivers between which nothing passes, among `n` members.
    pub(super) fn ways(self, centre: usize, n: usize, random: &mut Random) -> Vec<(usize, usize)> {
        let other = (centre + 1 + random.below(n as u64 - 1) as usize) % n;
        let mut ways = vec![];

        for (a, b) in (0..n).flat_map(|a| (a + 1..n).map(move |b| (a, b))) {
            let has = |member| a == member || b == member;
            let is_broken = match self {
                Shape::OneLink => has(centre) && has(other),
                Shape::Star => !has(centre),
                Shape::Ring => b - a != 1 && b - a != n - 1,
                Shape::Leaf => has(centre) && !has(other),
                Shape::Deaf | Shape::Mute | Shape::Isolated => has(centre),
                Shape::Scattered => random.one_in(3),
            };
            if is_broken {
                ways.extend([(a, b), (b, a)]);
            }
        }

        match self {
            Shape::Deaf => ways.retain(|(_, to)| *to == centre),
            Shape::Mute => ways.retain(|(from, _)| *from == centre),
            _ => {}
        }
        ways
    }
}
