//! Computes the grid's Lagrange basis from the powers of tau, by an inverse FFT over G1 along each axis.

use crate::domain::{Domain, powers};
use crate::error::Result;
use crate::parallel;
use crate::task::Task;
use ark_bn254::g1::Config;
use ark_ff::Field;
use rayon::prelude::*;
use std::ops::Range;
use zkp_kernels::affine::{BATCH, Multiplier, add, multiply};
use zkp_kernels::{Fr, G1Affine, root_of_unity};

/// `G_ij = [l_i(tau^B) L_j(tau)]1` for some lanes `j`, lane by lane, from the `A B` monomials `[tau^k]1`.
///
/// `l_i(Z) = 1/A sum_k (Z / a_i)^k`, so that the bases are an inverse FFT of the powers along each axis. `lanes` is
/// `0..n` or `n..2n` for a power of two `n`, so only `A n` points are transformed. Counts [`work`].
pub fn grid(
    monomials: &[G1Affine],
    depth: usize,
    lanes: &Range<usize>,
    task: &Task,
) -> Result<Vec<G1Affine>> {
    let (all, count) = (monomials.len() / depth, lanes.len());
    let rows = monomials.par_chunks(all);
    let mut by_depth: Vec<_> = rows.flat_map_iter(|row| reduce(row, lanes)).collect();
    if lanes.start > 0 {
        // The points of these lanes are the coset `w_2n H_n`.
        let inverse = root_of_unity(lanes.end).inverse().unwrap_or_default();
        let shifts = powers(inverse, count);
        let shifts: Vec<_> = shifts.iter().map(Multiplier::new::<Config>).collect();
        let batches = by_depth.chunks_mut(BATCH).enumerate();
        parallel::try_for_each(batches, |(i, points)| {
            multiply(points, |k| &shifts[(i * BATCH + k) % count]);
            task.step(0)
        })?;
    }
    // One axis at a time, so that points with the same twiddle factor are contiguous.
    transform(&mut by_depth, depth, depth, task)?;
    let mut by_lane = transposed(&by_depth, count);
    drop(by_depth);
    transform(&mut by_lane, count, all, task)?;
    Ok(by_lane)
}

/// Reduces a polynomial modulo `X^n - 1` for the lanes `0..n`, and modulo `X^n + 1` for `n..2n`. That keeps its values
/// at the points of those lanes and at their inverses.
fn reduce(coefficients: &[G1Affine], lanes: &Range<usize>) -> Vec<G1Affine> {
    let mut low = coefficients.to_vec();
    while low.len() > lanes.len() {
        let mut high = low.split_off(low.len() / 2);
        if low.len() == lanes.start {
            high.iter_mut().for_each(|point| *point = -*point);
        }
        add(&mut low, &high);
    }
    low
}

/// The number of butterflies, which [`grid`] reports as progress.
pub fn work(depth: usize, lanes: usize) -> u64 {
    let levels = (depth * lanes).ilog2() as usize;
    (depth * lanes * levels / 2) as u64
}

/// Row `k` of `size` rows becomes `1/divisor sum_m w^(-bitrev(k) m) row_m`.
fn transform(rows: &mut [G1Affine], size: usize, divisor: usize, task: &Task) -> Result<()> {
    let width = rows.len() / size;
    let inverse = root_of_unity(size).inverse().unwrap_or_default();
    let powers = powers(inverse, size / 2);
    let multipliers = |factor: Fr| -> Vec<Multiplier> {
        let factors = powers.iter().map(|power| *power * factor);
        factors.map(|x| Multiplier::new::<Config>(&x)).collect()
    };
    // Rows are scaled by `1/divisor` as they leave the first block of a level, so only one row is left to scale.
    let first = multipliers(Domain::of(divisor).twiddles.len_inv);
    let others = multipliers(Fr::ONE);
    let mut half = size / 2;
    while half > 0 {
        let step = size / 2 / half;
        let blocks = rows.chunks_mut(2 * half * width).enumerate();
        parallel::try_for_each(blocks, |(block, rows)| {
            let (low, high) = rows.split_at_mut(half * width);
            let pieces = low.chunks_mut(BATCH).zip(high.chunks_mut(BATCH));
            parallel::try_for_each(pieces.enumerate(), |(i, (low, high))| {
                butterfly(low, high);
                let factor = |k: usize| (i * BATCH + k) / width * step;
                if block == 0 {
                    multiply(high, |k| &first[factor(k)]);
                } else {
                    // The first row's factor is one.
                    let start = width.saturating_sub(i * BATCH).min(high.len());
                    multiply(&mut high[start..], |k| &others[factor(start + k)]);
                }
                task.step(low.len() as u64)
            })
        })?;
        half /= 2;
    }
    let last = rows[..width].chunks_mut(BATCH);
    parallel::for_each(last, |points| multiply(points, |_| &first[0]));
    Ok(())
}

/// `a, b = a + b, a - b`
fn butterfly(a: &mut [G1Affine], b: &mut [G1Affine]) {
    let mut difference: Vec<G1Affine> = b.iter().map(|b| -*b).collect();
    add(&mut difference, a);
    add(a, b);
    b.copy_from_slice(&difference);
}

/// Transposes a row-major matrix of the given width.
fn transposed(rows: &[G1Affine], width: usize) -> Vec<G1Affine> {
    let column = |j: usize| rows[j..].iter().step_by(width).copied();
    (0..width).flat_map(column).collect()
}

/// The discrete logarithms of the bases, computed from the secret.
#[cfg(test)]
pub fn expected(tau: zkp_kernels::Fr, depth: usize, lanes: usize) -> Vec<zkp_kernels::Fr> {
    let along = Domain::of(depth).lagrange(tau.pow([lanes as u64])).unwrap();
    let across = Domain::of(lanes).lagrange(tau).unwrap();
    across
        .iter()
        .flat_map(|lane| along.iter().map(move |l| *l * lane))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixed_base::multiples;

    #[test]
    fn bases_are_those_of_a_known_secret() {
        let (task, tau) = (Task::default(), Fr::from(123_456_789u64));
        for (depth, lanes) in [(4, 4), (16, 8), (8, 32)] {
            let monomials = multiples(&powers(tau, depth * lanes), &task).unwrap();
            let bases = multiples(&expected(tau, depth, lanes), &task).unwrap();
            for part in [0..lanes, 0..4, 4..8, 8..16, 16..32] {
                if let Some(bases) = bases.get(part.start * depth..part.end * depth) {
                    assert_eq!(grid(&monomials, depth, &part, &task).unwrap(), bases);
                }
            }
        }
    }

    #[test]
    fn work_is_counted_whole() {
        let task = Task::default();
        task.expect(work(8, 16));
        let monomials = multiples(&powers(Fr::from(5), 128), &Task::default()).unwrap();
        grid(&monomials, 8, &(0..16), &task).unwrap();
        let (done, total) = task.progress();
        assert_eq!(done, total);
    }
}
