//! Multiset operations on 64-bit keys: difference, inclusion, lookup counts and grouping.

use crate::hash_sort::{rows, sorted_hashes};
use rustc_hash::FxHashMap;

/// The sizes of the two multiset differences.
pub fn surplus(left: &[u64], right: &[u64]) -> (usize, usize) {
    let (left, right) = rayon::join(|| sorted_hashes(left), || sorted_hashes(right));
    let (mut a, mut b, mut common) = (0, 0, 0);
    while a < left.len() && b < right.len() {
        let (x, y) = (left[a], right[b]);
        common += usize::from(x == y);
        a += usize::from(x <= y);
        b += usize::from(y <= x);
    }
    (left.len() - common, right.len() - common)
}

/// The rows of `parent` that form the multiset `child`, preferring the first of equal keys. `None` if `child` is not
/// a sub-multiset.
pub fn chosen(parent: &[u64], child: &[u64]) -> Option<Vec<bool>> {
    let (ordered, wanted) = rayon::join(|| rows(parent), || sorted_hashes(child));
    let mut keep = vec![false; parent.len()];
    let mut ordered = ordered.into_iter();
    for key in wanted {
        let (found, row) = ordered.find(|(found, _)| *found >= key)?;
        if found != key {
            return None;
        }
        keep[row as usize] = true;
    }
    Some(keep)
}

/// How often each key is looked up. Of equal keys the first gets the count; lookups of missing keys are ignored.
pub fn occurrences(keys: &[u64], looked_up: &[u64]) -> Vec<i64> {
    let (ordered, wanted) = rayon::join(|| rows(keys), || sorted_hashes(looked_up));
    let mut counts = vec![0; keys.len()];
    let mut wanted = wanted.as_slice();
    for run in ordered.chunk_by(|a, b| a.0 == b.0) {
        let (key, row) = run[0];
        let below = wanted.iter().take_while(|w| **w < key).count();
        let equal = wanted[below..].iter().take_while(|w| **w == key).count();
        counts[row as usize] = equal as i64;
        wanted = &wanted[below + equal..];
    }
    counts
}

/// Whether each of the looked-up keys is among the keys.
pub fn known(keys: &[u64], looked_up: &[u64]) -> Vec<bool> {
    let (keys, wanted) = rayon::join(|| sorted_hashes(keys), || rows(looked_up));
    let mut found = vec![false; looked_up.len()];
    let mut keys = keys.into_iter().peekable();
    for (key, row) in wanted {
        while keys.next_if(|k| *k < key).is_some() {}
        found[row as usize] = keys.peek() == Some(&key);
    }
    found
}

/// Rows grouped by key.
pub struct Groups {
    /// The first row of each group, ascending: groups are numbered in the order in which they first occur.
    pub first: Vec<i64>,
    /// The number of each row's group.
    pub of: Vec<i64>,
    /// How many rows each group has.
    pub sizes: Vec<i64>,
}

/// Up to this many groups are found without sorting, in a hash table that fits in cache.
const FEW: usize = 1 << 10;

/// For each row, the first row with the same key. `None` if there are too many distinct keys.
fn first_low_cardinality(keys: &[u64]) -> Option<Vec<i64>> {
    let mut first = FxHashMap::default();
    let of = keys.iter().enumerate().map(|(row, key)| {
        let found = *first.entry(*key).or_insert(row as i64);
        (first.len() <= FEW).then_some(found)
    });
    of.collect()
}

/// For each row, the first row with the same key, at any cardinality.
fn first_of_any(keys: &[u64]) -> Vec<i64> {
    let mut of = vec![0; keys.len()];
    for run in rows(keys).chunk_by(|a, b| a.0 == b.0) {
        for (_, row) in run {
            of[*row as usize] = i64::from(run[0].1);
        }
    }
    of
}

/// Groups the rows by key.
pub fn groups(keys: &[u64]) -> Groups {
    // A group is numbered when its first row is met.
    let mut of = first_low_cardinality(keys).unwrap_or_else(|| first_of_any(keys));
    let (mut first, mut sizes) = (Vec::new(), Vec::<i64>::new());
    for row in 0..of.len() {
        if of[row] == row as i64 {
            of[row] = first.len() as i64;
            first.push(row as i64);
            sizes.push(1);
        } else {
            of[row] = of[of[row] as usize];
            sizes[of[row] as usize] += 1;
        }
    }
    Groups { first, of, sizes }
}

/// For each row, the previous and the next row with the same key, or the row itself if there is none.
pub fn neighbours(keys: &[u64]) -> [Vec<i64>; 2] {
    let own = || (0..keys.len() as i64).collect::<Vec<_>>();
    let [mut before, mut after] = [own(), own()];
    for pair in rows(keys).windows(2) {
        let [(key, row), (next_key, next)] = [pair[0], pair[1]];
        if key == next_key {
            before[next as usize] = i64::from(row);
            after[row as usize] = i64::from(next);
        }
    }
    [before, after]
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sort::tests::keys;

    #[test]
    fn surplus_counts_what_is_missing() {
        assert_eq!(surplus(&[], &[]), (0, 0));
        assert_eq!(surplus(&[1, 1, 2], &[2, 1, 3, 3]), (1, 2));
        let (left, mut right) = (keys(40_000, 1000), keys(40_000, 1000));
        right.reverse();
        assert_eq!(surplus(&left, &right), (0, 0));
        right[5] = u64::MAX;
        assert_eq!(surplus(&left, &right), (1, 1));
    }

    #[test]
    fn the_first_rows_are_chosen() {
        assert_eq!(
            chosen(&[5, 3, 5, 5], &[5, 5]),
            Some(vec![true, false, true, false])
        );
        assert_eq!(chosen(&[5, 3], &[]), Some(vec![false, false]));
        for child in [&[4][..], &[3, 3], &[6], &[2, 3]] {
            assert_eq!(chosen(&[5, 3], child), None);
        }
    }

    #[test]
    fn lookups_are_counted_at_the_first_of_equal_keys() {
        assert_eq!(occurrences(&[7, 2, 7, 9], &[7, 9, 1, 7, 8]), [2, 0, 0, 1]);
        assert_eq!(occurrences(&[], &[1]), [0; 0]);
        assert_eq!(
            known(&[7, 2, 7], &[1, 7, 2, 7, 9]),
            [false, true, true, true, false]
        );
    }

    #[test]
    fn neighbours_have_the_same_key() {
        let [before, after] = neighbours(&[9, 4, 9, 9, 4, 1]);
        assert_eq!(before, [0, 1, 0, 2, 1, 5]);
        assert_eq!(after, [2, 4, 3, 3, 4, 5]);
        assert_eq!(neighbours(&[]), [vec![], vec![]]);
    }

    #[test]
    fn groups_are_numbered_as_they_occur() {
        let found = groups(&[9, 4, 9, 9, 4, 1]);
        assert_eq!(
            (found.first, found.of, found.sizes),
            (vec![0, 1, 5], vec![0, 1, 0, 0, 1, 2], vec![3, 2, 1])
        );
        for different in [300, 30_000] {
            let keys = keys(40_000, different);
            assert_eq!(first_low_cardinality(&keys).is_some(), different == 300);
            let found = groups(&keys);
            assert!(found.first.is_sorted());
            assert_eq!(found.sizes.iter().sum::<i64>(), 40_000);
            for (row, group) in found.of.iter().enumerate() {
                assert_eq!(keys[row], keys[found.first[*group as usize] as usize]);
            }
        }
    }
}
