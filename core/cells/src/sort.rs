//! Stable sorting of 64-bit keys.

use crate::hash_sort::sorted_hashes;
use crate::partition::partition;
use rayon::prelude::*;

/// Fewer keys than this are sorted on one thread.
const ALONE: usize = 1 << 14;

/// Number of key bits that select a partition. Each partition is then sorted in cache.
const PART_BITS: u32 = 9;

/// The row indices that sort the keys in ascending order. The sort is stable.
///
/// # Panics
/// For 2^32 keys and more; the largest grid holds fewer.
pub fn argsort(keys: &[u64]) -> Vec<i64> {
    let pairs = sorted(keys, 0).into_iter();
    pairs.map(|(_, row)| i64::from(row)).collect()
}

/// The number of keys that repeat an earlier key.
pub fn repeated(keys: &[u64]) -> usize {
    if let Some(marks) = Bitmap::of(keys, 0) {
        return keys.len() - marks.different();
    }
    let together = sorted_hashes(keys);
    together
        .windows(2)
        .filter(|pair| pair[0] == pair[1])
        .count()
}

/// The gap from each key to the next in sorted order, and from the last key to `end`, modulo 2^64. The order starts
/// at `low`, so keys may be signed.
///
/// # Panics
/// As [`argsort`].
pub fn distances(keys: &[u64], low: u64, end: u64) -> Vec<u64> {
    let marks = Bitmap::of(keys, low).filter(|marks| marks.different() == keys.len());
    if let Some(marks) = marks {
        let distance = |key: &u64| marks.next(*key).unwrap_or(end).wrapping_sub(*key);
        return keys.par_iter().map(distance).collect();
    }
    let pairs = sorted(keys, low);
    let end = end.wrapping_sub(low);
    let next = pairs.iter().skip(1).map(|(key, _)| *key).chain([end]);
    let mut out = vec![0; keys.len()];
    for ((key, row), next) in pairs.iter().zip(next) {
        out[*row as usize] = next.wrapping_sub(*key);
    }
    out
}

/// A bitmap of dense keys, such as row numbers or customer ids, with one bit for each integer from the minimum to the
/// maximum. It finds the next key without sorting.
struct Bitmap {
    least: u64,
    bits: Vec<u64>,
}

/// The largest ratio of range to key count at which the bitmap is faster than sorting.
const SPARSE: u64 = 16;

impl Bitmap {
    /// `None` if the keys are too sparse in the order that starts at `low`.
    fn of(keys: &[u64], low: u64) -> Option<Self> {
        let (least, most) = span(keys, low)?;
        if most - least >= SPARSE * keys.len() as u64 {
            return None;
        }
        let mut bits = vec![0u64; ((most - least) / 64 + 1) as usize];
        let least = least.wrapping_add(low);
        for key in keys {
            let place = key.wrapping_sub(least);
            bits[(place / 64) as usize] |= 1 << (place % 64);
        }
        Some(Bitmap { least, bits })
    }

    fn different(&self) -> usize {
        self.bits
            .iter()
            .map(|bits| bits.count_ones() as usize)
            .sum()
    }

    /// The next greater key, if there is one.
    fn next(&self, key: u64) -> Option<u64> {
        let place = key.wrapping_sub(self.least);
        let word = (place / 64) as usize;
        // Two shifts, because a single shift by 64 would overflow.
        let here = (self.bits[word] >> (place % 64)) >> 1;
        if here != 0 {
            return Some(key.wrapping_add(1 + u64::from(here.trailing_zeros())));
        }
        let mut beyond = self.bits.iter().enumerate().skip(word + 1);
        let (word, bits) = beyond.find(|(_, bits)| **bits != 0)?;
        let place = 64 * word as u64 + u64::from(bits.trailing_zeros());
        Some(self.least.wrapping_add(place))
    }
}

/// The offsets of the smallest and the largest key from `low`.
fn span(keys: &[u64], low: u64) -> Option<(u64, u64)> {
    let above = keys.par_iter().map(|key| key.wrapping_sub(low));
    let ends = above.with_min_len(ALONE).map(|key| (key, key));
    ends.reduce_with(|a, b| (a.0.min(b.0), a.1.max(b.1)))
}

/// A key's offset from `low`, and its row.
type Pair = (u64, u32);

fn sorted(keys: &[u64], low: u64) -> Vec<Pair> {
    assert!(u32::try_from(keys.len()).is_ok(), "a grid holds fewer rows");
    let pair = |key: u64, row: usize| (key.wrapping_sub(low), row as u32);
    let by_key = |part: &mut [Pair]| radsort::sort_by_key(part, |pair| pair.0);
    let (least, most) = span(keys, low).unwrap_or_default();
    if keys.len() < ALONE || least == most {
        let mut pairs: Vec<Pair> = keys
            .iter()
            .zip(0..)
            .map(|(key, row)| pair(*key, row))
            .collect();
        by_key(&mut pairs);
        return pairs;
    }
    let shift = (64 - (most - least).leading_zeros()).saturating_sub(PART_BITS);
    let part = |pair: &Pair| ((pair.0 - least) >> shift) as usize;
    partition(keys, pair, 1 << PART_BITS, part, |part| {
        if part.len() < keys.len() / 2 {
            return by_key(part);
        }
        // A few outliers put most keys in one partition, which is partitioned again.
        let near: Vec<u64> = part.iter().map(|pair| pair.0).collect();
        let rows: Vec<u32> = part.iter().map(|pair| pair.1).collect();
        let own = sorted(&near, 0)
            .into_iter()
            .map(|(key, i)| (key, rows[i as usize]));
        part.iter_mut().zip(own).for_each(|(to, pair)| *to = pair);
    })
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    /// Keys of an additive generator, many of them equal.
    pub(crate) fn keys(n: usize, distinct: u64) -> Vec<u64> {
        (1..=n as u64)
            .map(|i| (i.wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 20) % distinct)
            .collect()
    }

    #[test]
    fn as_the_standard_library() {
        let mut lists: Vec<Vec<u64>> = [
            (0, 1),
            (1, 1),
            (1000, 7),
            (40_000, 100),
            (40_000, 1 << 40),
            (40_001, u64::MAX),
        ]
        .map(|(n, distinct)| keys(n, distinct))
        .into();
        // Different ones that lie close together, and such with a few far away.
        let close = |i: u64| (i * 7919) % 100_003 + 5;
        lists.push((0..60_000).map(close).collect());
        let far = |i: u64| match i % 9999 {
            0 => u64::MAX - i,
            1 => i << 30,
            _ => close(i),
        };
        lists.push((0..60_000).map(far).collect());
        for keys in lists {
            let mut expected: Vec<i64> = (0..keys.len() as i64).collect();
            expected.sort_by_key(|row| keys[*row as usize]);
            assert_eq!(argsort(&keys), expected);
            let ordered: Vec<usize> = expected.iter().map(|row| *row as usize).collect();
            let again = ordered.windows(2).filter(|w| keys[w[0]] == keys[w[1]]);
            assert_eq!(repeated(&keys), again.count());
            // The same order, as it begins where the keys are counted from.
            for low in [0, 1 << 63, u64::MAX - 9] {
                let keys: Vec<u64> = keys.iter().map(|key| key.wrapping_add(low)).collect();
                let steps = distances(&keys, low, 5);
                let next = ordered.iter().skip(1).map(|row| keys[*row]).chain([5]);
                for (row, next) in ordered.iter().zip(next) {
                    assert_eq!(keys[*row].wrapping_add(steps[*row]), next);
                }
            }
        }
    }
}
