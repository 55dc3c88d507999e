//! A slab of reusable places for instances.
//!
//! Blocks have a fixed length, so growing moves nothing and wastes at most one block. Free places
//! form a list. A free place retains its old content until reuse overwrites it field by field,
//! because an instance is too large to move cheaply.

/// How many places a block has.
const BLOCK: usize = 256;

#[derive(Debug)]
pub(crate) struct Slab<T> {
    blocks: Vec<Vec<T>>,
    free: Vec<u32>,
    /// How often a place was used again.
    reused: usize,
}

/// Reuse an older free place only once in 128, so that memory stays warm. Once in 16 costs
/// instances a tenth more time.
const ANOTHER: usize = 128;

impl<T> Slab<T> {
    pub(crate) fn new() -> Slab<T> {
        Slab { blocks: vec![], free: vec![], reused: 0 }
    }

    /// A free place with its old content: usually the one freed last, which is still in the cache.
    /// Older ones are reused occasionally, or they would hold on to the memory of a burst for ever.
    #[inline]
    pub(crate) fn reuse(&mut self) -> Option<(u32, &mut T)> {
        self.reused += 1;
        if self.reused.is_multiple_of(ANOTHER) && !self.free.is_empty() {
            let (another, last) = (self.reused / ANOTHER % self.free.len(), self.free.len() - 1);
            self.free.swap(another, last);
        }
        let place = self.free.pop()?;
        Some((place, self.get_mut(place)))
    }

    /// A new place.
    pub(crate) fn insert(&mut self, value: T) -> u32 {
        if self.blocks.last().is_none_or(|block| block.len() == BLOCK) {
            self.blocks.push(Vec::with_capacity(BLOCK));
        }
        let full = (self.blocks.len() - 1) * BLOCK;
        let block = self.blocks.last_mut().expect("there is a block with room");
        block.push(value);
        u32::try_from(full + block.len() - 1).expect("a node has fewer than 2^32 places")
    }

    /// # Panics
    /// If there is no such place.
    #[inline]
    pub(crate) fn get(&self, place: u32) -> &T {
        &self.blocks[place as usize / BLOCK][place as usize % BLOCK]
    }

    /// # Panics
    /// If there is no such place.
    #[inline]
    pub(crate) fn get_mut(&mut self, place: u32) -> &mut T {
        &mut self.blocks[place as usize / BLOCK][place as usize % BLOCK]
    }

    /// All places, the free ones too.
    pub(crate) fn places(&mut self) -> impl Iterator<Item = (u32, &mut T)> {
        (0..).zip(self.blocks.iter_mut().flatten())
    }

    pub(crate) fn give_back(&mut self, place: u32) {
        self.free.push(place);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn places_are_used_again() {
        let mut slab: Slab<u32> = Slab::new();
        let places: Vec<u32> = (0..1000).map(|k| slab.insert(k)).collect();
        assert_eq!(places, (0..1000).collect::<Vec<u32>>());
        assert!(places.iter().all(|s| slab.get(*s) == s));
        assert_eq!(slab.reuse(), None);
        slab.give_back(7);
        *slab.reuse().expect("one is free").1 = 5000;
        assert_eq!((*slab.get(7), slab.reuse()), (5000, None));
        assert_eq!((slab.insert(1), slab.blocks.len()), (1000, 4));
    }

    #[test]
    fn each_free_place_has_its_turn() {
        let mut slab: Slab<u32> = Slab::new();
        (0..100)
            .map(|_| slab.insert(0))
            .collect::<Vec<u32>>()
            .into_iter()
            .for_each(|place| slab.give_back(place));
        for _ in 0..200 * ANOTHER {
            let (place, uses) = slab.reuse().expect("all are free");
            *uses += 1;
            slab.give_back(place);
        }
        assert!((0..100).all(|place| *slab.get(place) > 0));
    }
}
