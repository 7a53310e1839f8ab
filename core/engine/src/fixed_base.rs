//! Batched fixed-base multiplication of the G1 generator, in affine coordinates.

use crate::error::Result;
use crate::parallel;
use crate::task::Task;
use ark_bn254::{G1Affine, G1Projective};
use ark_ec::{AffineRepr, CurveGroup};
use ark_ff::{AdditiveGroup, BigInteger, Field, PrimeField};
use zeroize::Zeroizing;
use zkp_kernels::affine::{BATCH, add};
use zkp_kernels::{Bases, Fr, NEGATIVE};

/// The bits of a scalar to which the group's order may have been added.
const BITS: usize = 255;

/// The scalars that one thread multiplies between two reports of progress.
const TOGETHER: usize = 1 << 12;

/// `scalars[i] * G`, by signed windows over a table of multiples. Counts one unit per scalar.
pub fn multiples(scalars: &[Fr], task: &Task) -> Result<Vec<G1Affine>> {
    let cost = |c: &usize| BITS.div_ceil(*c) * (scalars.len() + (1 << (c - 1)));
    let c = (2..=16).min_by_key(cost).unwrap_or(8);
    multiples_by_windows(scalars, c, task)
}

/// As [`multiples`], with windows of `c` bits.
fn multiples_by_windows(scalars: &[Fr], c: usize, task: &Task) -> Result<Vec<G1Affine>> {
    // Each list ends in `G` itself, the table's term 0, since the last term must be no secret.
    let windows = BITS.div_ceil(c);
    let length = windows + 1;
    let table = Bases::new(&table(c).concat());
    let mut out = vec![G1Affine::identity(); scalars.len()];
    let batches = out.chunks_mut(TOGETHER).zip(scalars.chunks(TOGETHER));
    parallel::try_for_each(batches, |(out, scalars)| {
        // The terms of one scalar would give the secret of a setup away.
        let mut terms = Zeroizing::new(vec![0; scalars.len() * length]);
        for (scalar, terms) in scalars.iter().zip(terms.chunks_mut(length)) {
            write_terms(&(*scalar - Fr::ONE), c, &mut terms[..windows]);
        }
        out.copy_from_slice(&table.sums(&terms, length));
        task.step(out.len() as u64)
    })?;
    Ok(out)
}

/// Row `w`: `k 2^(cw) G` for each odd `k` below `2^c`.
fn table(c: usize) -> Vec<Vec<G1Affine>> {
    let mut base = G1Affine::generator().into_group();
    let mut bases = Vec::new();
    for _ in 0..BITS.div_ceil(c) {
        bases.push(base);
        for _ in 0..c {
            base.double_in_place();
        }
    }
    let bases = G1Projective::normalize_batch(&bases);
    parallel::map(bases.len(), &|w| {
        let mut row = vec![bases[w]];
        while row.len() < 1 << (c - 1) {
            let shift = (row[row.len() - 1] + bases[w]).into_affine();
            let mut next = row.clone();
            for chunk in next.chunks_mut(BATCH) {
                add(chunk, &vec![shift; chunk.len()]);
            }
            row.extend(next);
        }
        row
    })
}

/// Writes the terms of [`table`] that add up to `scalar * G`, one for each window.
///
/// All digits are odd, so that none is zero and all sums have the same length. With `n` bits in all windows, an odd `k`
/// has the digit `2 m - (2^c - 1)` for each window `m` of `(k - 1) / 2 + 2^(n - 1)`.
fn write_terms(scalar: &Fr, c: usize, terms: &mut [u32]) {
    let mut rest = scalar.into_bigint();
    if rest.is_even() {
        rest.add_with_carry(&Fr::MODULUS);
    }
    rest.div2();
    let row = 1u32 << (c - 1);
    let last = terms.len() - 1;
    for (w, term) in terms.iter_mut().enumerate() {
        let window = rest.0[0] as u32 % (2 * row) + if w == last { row } else { 0 };
        rest >>= c as u32;
        let start = w as u32 * row;
        *term = match window.checked_sub(row) {
            Some(above) => start + above,
            None => (start + row - 1 - window) | NEGATIVE,
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn multiples_agree_with_the_group_law() {
        let mut scalars: Vec<Fr> = (0..40u64).map(|i| Fr::from(i).pow([7 * i])).collect();
        scalars.extend((0..40u64).map(|i| -Fr::from(i)));
        scalars.extend((0..255).map(|i| Fr::from(2).pow([i])));
        let multiple = |scalar| (G1Affine::generator() * scalar).into_affine();
        let expected: Vec<G1Affine> = scalars.iter().map(multiple).collect();
        for c in 2..=16 {
            let found = multiples_by_windows(&scalars, c, &Task::default()).unwrap();
            assert!(found == expected, "windows of {c} bits");
        }
    }

    #[test]
    fn batches_keep_their_order() {
        let scalars: Vec<Fr> = (0..2 * TOGETHER as u64 + 3).map(Fr::from).collect();
        let found = multiples(&scalars, &Task::default()).unwrap();
        assert!(found[0].is_zero());
        let follows = |pair: &[G1Affine]| pair[0] + G1Affine::generator() == pair[1];
        assert!(found.windows(2).all(follows));
    }
}
