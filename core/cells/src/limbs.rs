//! Splits integers into limbs.

use crate::PIECE;
use rayon::prelude::*;

/// Splits each `width`-bit number into limbs of 1 to 63 bits, least significant first.
///
/// Each vector is padded with `room` zeros.
pub fn limbs<T: Copy + Default + Send>(
    numbers: &[u64],
    width: u32,
    bits: u32,
    room: usize,
    word: impl Fn(u64) -> T + Sync,
) -> Vec<Vec<T>> {
    let limb = |at: u32| {
        let mut found = vec![T::default(); numbers.len() + room];
        let pieces = found.par_chunks_mut(PIECE).zip(numbers.par_chunks(PIECE));
        pieces.for_each(|(found, numbers)| {
            for (found, number) in found.iter_mut().zip(numbers) {
                *found = word(number >> (at * bits) & ((1 << bits) - 1));
            }
        });
        found
    };
    (0..width.div_ceil(bits)).map(limb).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn limbs_make_up_the_number() {
        let numbers: Vec<u64> = (0..40_000).map(|i| i * 0x9E37_79B9_7F4A_7C15).collect();
        for (width, bits) in [(64, 16), (64, 22), (30, 11), (0, 16)] {
            let found = limbs(&numbers, width, bits, 1, |limb| limb);
            assert_eq!(found.len(), width.div_ceil(bits) as usize);
            for (row, number) in numbers.iter().enumerate() {
                let limbs = found.iter().zip(0..);
                let sum: u64 = limbs.map(|(limb, at)| limb[row] << (at * bits)).sum();
                let held = found.len() as u32 * bits;
                assert_eq!(
                    sum,
                    if held < 64 {
                        number % (1 << held)
                    } else {
                        *number
                    }
                );
            }
            assert!(found.iter().all(|limb| limb[numbers.len()..] == [0]));
        }
    }
}
