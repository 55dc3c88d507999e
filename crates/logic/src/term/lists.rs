//! Many short lists in one block, which is quick to copy: every attempt at a proof copies the terms.
//!
//! Example: the lists `[a, b]`, `[]` and `[c]` have the items `[a, b, c]` and the ends `[2, 2, 3]`.

#[derive(Clone, Debug)]
pub(super) struct Lists<T> {
    items: Vec<T>,
    ends: Vec<usize>,
}

impl<T> Default for Lists<T> {
    fn default() -> Self {
        Lists { items: vec![], ends: vec![] }
    }
}

impl<T: Copy> Lists<T> {
    pub(super) fn push(&mut self, list: &[T]) {
        self.items.extend_from_slice(list);
        self.ends.push(self.items.len());
    }

    pub(super) fn get(&self, index: usize) -> &[T] {
        &self.items[self.start(index)..self.ends[index]]
    }

    pub(super) fn truncate(&mut self, len: usize) {
        self.items.truncate(self.start(len));
        self.ends.truncate(len);
    }

    fn start(&self, index: usize) -> usize {
        if index == 0 { 0 } else { self.ends[index - 1] }
    }
}
