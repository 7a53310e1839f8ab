//! Parallel, stable radix partitioning into cache-sized partitions.

use rayon::prelude::*;

/// Chunks per thread, so that threads of different speeds finish together.
const SHARES: usize = 4;

/// Maps each key to `item(key, row)`, partitions the items stably by `part` (which must be below `parts`), then calls
/// `change` on each partition.
pub(crate) fn partition<T: Copy + Default + Send>(
    keys: &[u64],
    item: impl Fn(u64, usize) -> T + Sync,
    parts: usize,
    part: impl Fn(&T) -> usize + Sync,
    change: impl Fn(&mut [T]) + Send + Sync,
) -> Vec<T> {
    let share = keys.len().div_ceil(SHARES * rayon::current_num_threads());
    let shares = || keys.par_chunks(share.max(1)).enumerate();
    let count = |(number, own): (usize, &[u64])| {
        let mut sizes = vec![0; parts];
        for (key, row) in own.iter().zip(number * share..) {
            sizes[part(&item(*key, row))] += 1;
        }
        sizes
    };
    let counts: Vec<Vec<usize>> = shares().map(count).collect();
    let sizes_of = |part: usize| counts.iter().map(move |sizes| sizes[part]);

    let mut items = vec![T::default(); keys.len()];
    // For each chunk, its output slice in every partition.
    let mut places: Vec<Vec<&mut [T]>> = counts.iter().map(|_| Vec::new()).collect();
    let pieces = cut(&mut items, (0..parts).flat_map(sizes_of));
    for (i, piece) in pieces.into_iter().enumerate() {
        places[i % counts.len()].push(piece);
    }
    let fill = |((number, own), mut places): ((usize, &[u64]), Vec<&mut [T]>)| {
        for (key, row) in own.iter().zip(number * share..) {
            let item = item(*key, row);
            let place = &mut places[part(&item)];
            if let Some((next, after)) = std::mem::take(place).split_first_mut() {
                *next = item;
                *place = after;
            }
        }
    };
    shares().zip(places).for_each(fill);

    let sizes = (0..parts).map(|part| sizes_of(part).sum());
    cut(&mut items, sizes).into_par_iter().for_each(change);
    items
}

/// Splits a slice into consecutive pieces of the given sizes.
fn cut<T>(mut rest: &mut [T], sizes: impl Iterator<Item = usize>) -> Vec<&mut [T]> {
    let next = |size| {
        let (piece, after) = std::mem::take(&mut rest).split_at_mut(size);
        rest = after;
        piece
    };
    sizes.map(next).collect()
}
