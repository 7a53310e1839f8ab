//! Groups equal keys by sorting their hashes, for callers that need equality but no order.
//!
//! The hash is a fixed permutation of `u64` that spreads the keys. They are partitioned by its top bits, so that each
//! partition fits in cache and is sorted on its own.

use crate::partition::partition;

/// Fewer keys than this are sorted without partitioning.
const ALONE: usize = 1 << 12;

/// Number of hash bits that select a partition.
const PART_BITS: u32 = 8;

/// The hashes of the keys, sorted. The hash is a bijection, so equal lists mean equal multisets of keys.
pub(crate) fn sorted_hashes(keys: &[u64]) -> Vec<u64> {
    sort_by_hash(keys, |hash, _| hash, |hash| *hash)
}

/// Like [`sorted_hashes`], with the row index of each hash. Equal keys keep their row order.
///
/// # Panics
/// For 2^32 keys and more; the largest grid holds fewer.
pub(crate) fn rows(keys: &[u64]) -> Vec<(u64, u32)> {
    assert!(u32::try_from(keys.len()).is_ok(), "a grid holds fewer rows");
    sort_by_hash(keys, |hash, row| (hash, row as u32), |pair| pair.0)
}

/// A bijection on `u64` whose top bits depend on every bit of the key.
fn hash(key: u64) -> u64 {
    (key ^ (key >> 32)).wrapping_mul(0x9E37_79B9_7F4A_7C15)
}

fn sort_by_hash<T>(keys: &[u64], item: fn(u64, usize) -> T, hash_of: fn(&T) -> u64) -> Vec<T>
where
    T: Copy + Default + Send,
{
    let item = |key: u64, row: usize| item(hash(key), row);
    if keys.len() < ALONE {
        let items = keys.iter().enumerate().map(|(row, key)| item(*key, row));
        let mut items: Vec<T> = items.collect();
        items.sort_by_key(hash_of);
        return items;
    }
    let part = |item: &T| (hash_of(item) >> (64 - PART_BITS)) as usize;
    partition(keys, item, 1 << PART_BITS, part, |part| sort(part, hash_of))
}

/// Radix-sorts by the next 32 bits, which separate most hashes, then sorts the ties.
fn sort<T: Copy>(part: &mut [T], hash_of: fn(&T) -> u64) {
    const REST: u32 = 64 - PART_BITS - 32;
    let start = |item: &T| (hash_of(item) >> REST) as u32;
    radsort::sort_by_key(part, start);
    for alike in part.chunk_by_mut(|a, b| start(a) == start(b)) {
        if !alike.is_sorted_by_key(hash_of) {
            alike.sort_by_key(hash_of);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sort::tests::keys;

    #[test]
    fn equal_keys_are_together_and_their_rows_in_order() {
        let many = 3 * ALONE;
        // The hashes of the last list share their top 40 bits.
        let inverse = 0xF1DE_83E1_9937_733D_u64;
        let close = |i: usize| {
            let x = (i as u64 % 900).wrapping_mul(inverse);
            x ^ (x >> 32)
        };
        let lists = [
            vec![],
            keys(100, 7),
            keys(many, 50),
            keys(many, u64::MAX),
            vec![5; many],
            (0..many).map(close).collect(),
        ];
        for keys in lists {
            let mut expected: Vec<(u64, u32)> = (0..)
                .zip(&keys)
                .map(|(row, key)| (hash(*key), row))
                .collect();
            expected.sort_unstable();
            assert_eq!(rows(&keys), expected);
            let of_keys: Vec<u64> = expected.iter().map(|pair| pair.0).collect();
            assert_eq!(sorted_hashes(&keys), of_keys);
        }
        assert_eq!(hash(close(899)), 899);
    }
}
