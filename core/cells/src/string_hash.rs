//! Encodes strings and bytes as cells: two slices of their SHA-256 digest (docs/specification/cells.md, "Text and bytes").

use crate::sha256::{Message, digests};
use crate::{PIECE, WIDE};
use rayon::prelude::*;
use rustc_hash::FxHashMap;

/// The digest's bytes 8 to 30, big-endian, are the tail.
const TAIL: std::ops::Range<usize> = 8..31;

/// Distinct values of a piece that are hashed only once.
const REMEMBERED: usize = 1 << 12;

/// The two cells of each value.
pub struct Hashes {
    /// The first 8 bytes of the digest, big-endian.
    pub heads: Vec<u64>,
    /// The next 23 bytes as field elements of [`WIDE`] bytes, little-endian, one after another.
    pub tails: Vec<u8>,
}

/// Offsets of values in a buffer, as Arrow writes them: one more than there are values.
#[derive(Clone, Copy)]
pub enum Offsets<'a> {
    Small(&'a [i32]),
    Large(&'a [i64]),
}

impl Offsets<'_> {
    fn values(&self) -> usize {
        match self {
            Offsets::Small(o) => o.len().saturating_sub(1),
            Offsets::Large(o) => o.len().saturating_sub(1),
        }
    }

    /// `None` if the offsets are out of order or out of bounds.
    fn value<'a>(&self, data: &'a [u8], at: usize) -> Option<&'a [u8]> {
        let (from, to) = match self {
            Offsets::Small(o) => (i64::from(o[at]), i64::from(o[at + 1])),
            Offsets::Large(o) => (o[at], o[at + 1]),
        };
        data.get(usize::try_from(from).ok()?..usize::try_from(to).ok()?)
    }
}

/// Splits `SHA-256(tag, value)` of each value into two cells, which are 0 for a null. `None` if the offsets are out
/// of order or out of bounds, or the null mask has the wrong length.
pub fn hash_values(
    tag: &[u8],
    data: &[u8],
    offsets: Offsets<'_>,
    null: Option<&[bool]>,
) -> Option<Hashes> {
    let n = offsets.values();
    if null.is_some_and(|null| null.len() != n) {
        return None;
    }
    let (mut heads, mut tails) = (vec![0; n], vec![0; n * WIDE]);
    let pieces = heads
        .par_chunks_mut(PIECE)
        .zip(tails.par_chunks_mut(PIECE * WIDE))
        .enumerate();
    let done = pieces.map(|(piece, (heads, tails))| {
        let rows = (piece * PIECE..).take(heads.len());
        let (mut known, mut messages) = (FxHashMap::default(), Vec::new());
        // For each row that is not null, its index in the piece and that of its message.
        let mut places = Vec::with_capacity(heads.len());
        for (place, row) in rows.enumerate() {
            if null.is_some_and(|null| null[row]) {
                continue;
            }
            let value = offsets.value(data, row)?;
            let number = known.get(value).copied().unwrap_or_else(|| {
                if known.len() < REMEMBERED {
                    known.insert(value, messages.len());
                }
                messages.push(Message::prefixed(tag, value));
                messages.len() - 1
            });
            places.push((place, number));
        }
        let cells: Vec<_> = digests(&messages).iter().map(cells_of).collect();
        let tails = tails.as_chunks_mut::<WIDE>().0;
        for (place, number) in places {
            (heads[place], tails[place]) = cells[number];
        }
        Some(())
    });
    done.collect::<Option<()>>()?;
    Some(Hashes { heads, tails })
}

fn cells_of(digest: &[u8; 32]) -> (u64, [u8; WIDE]) {
    let head = u64::from_be_bytes(std::array::from_fn(|i| digest[i]));
    let mut tail = [0; WIDE];
    tail[..TAIL.len()].copy_from_slice(&digest[TAIL]);
    tail[..TAIL.len()].reverse();
    (head, tail)
}

#[cfg(test)]
mod tests {
    use super::*;
    use sha2::{Digest, Sha256};

    #[test]
    fn cells_are_parts_of_the_digest() {
        let offsets = [0, 1, 1, 3];
        let hashes = hash_values(
            b"tag",
            b"abc",
            Offsets::Small(&offsets),
            Some(&[false, true, false]),
        )
        .unwrap();
        let large = hash_values(b"tag", b"abc", Offsets::Large(&[0, 1, 3]), None).unwrap();
        let digest = Sha256::digest(b"tagbc");
        assert_eq!(hashes.heads[2].to_be_bytes(), digest[..8]);
        let mut tail = hashes.tails[64..96].to_vec();
        assert_eq!(tail.split_off(23), [0; 9]);
        tail.reverse();
        assert_eq!(tail, digest[8..31]);
        assert_eq!((hashes.heads[1], &hashes.tails[32..64]), (0, &[0; 32][..]));
        assert_eq!(large.heads, [hashes.heads[0], hashes.heads[2]]);
    }

    #[test]
    fn repeated_values_have_the_cells_of_their_first_row() {
        let (rows, distinct) = (3 * REMEMBERED, REMEMBERED + 5);
        let values = (0..rows).map(|row| ((row % distinct) as u16).to_be_bytes());
        let data: Vec<u8> = values.flatten().collect();
        let offsets: Vec<i32> = (0..=rows as i32).map(|row| 2 * row).collect();
        let hashes = hash_values(b"", &data, Offsets::Small(&offsets), None).unwrap();
        for (head, value) in hashes.heads.iter().zip(data.chunks(2)) {
            assert_eq!(head.to_be_bytes(), Sha256::digest(value)[..8]);
        }
    }

    #[test]
    fn offsets_are_checked() {
        for offsets in [[0, 4], [2, 1], [-1, 2], [4, 4]] {
            let found = hash_values(b"", b"abc", Offsets::Small(&offsets), None);
            assert!(found.is_none(), "{offsets:?}");
        }
        assert!(hash_values(b"", b"abc", Offsets::Small(&[0, 1]), Some(&[])).is_none());
        assert!(
            hash_values(b"", b"", Offsets::Small(&[]), None)
                .unwrap()
                .heads
                .is_empty()
        );
    }
}
