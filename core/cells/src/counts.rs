//! Histograms of small integers.

use crate::PIECE;
use rayon::prelude::*;

/// Counts the occurrences of each integer below `size`. `None` if one is out of range.
pub fn tally<T: Copy + Into<u64> + Sync>(numbers: &[T], size: usize) -> Option<Vec<i64>> {
    let share = numbers
        .len()
        .div_ceil(rayon::current_num_threads())
        .max(PIECE);
    let of_share = |numbers: &[T]| {
        let mut counts = vec![0; size];
        for number in numbers {
            *counts.get_mut(usize::try_from((*number).into()).ok()?)? += 1;
        }
        Some(counts)
    };
    let shares = numbers.par_chunks(share).map(of_share);
    shares.reduce(
        || Some(vec![0; size]),
        |a, b| {
            let (mut a, b) = (a?, b?);
            a.iter_mut().zip(b).for_each(|(a, b)| *a += b);
            Some(a)
        },
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_counted() {
        let numbers: Vec<u16> = (0..100_000u32).map(|i| (i * i % 50) as u16).collect();
        let expected = |n: u16| numbers.iter().filter(|x| **x == n).count() as i64;
        let found = tally(&numbers, 50).unwrap();
        assert_eq!(found, (0..50).map(expected).collect::<Vec<_>>());
        assert_eq!(tally(&numbers, 49), None);
        assert_eq!(tally(&[] as &[u64], 2), Some(vec![0, 0]));
    }
}
