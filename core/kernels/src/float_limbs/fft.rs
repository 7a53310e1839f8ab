//! Forward and inverse FFTs.
//!
//! The forward FFT splits block `k` of a level modulo `X^h - c_k` and `X^h + c_k`: the lower half becomes
//! `lo + c_k hi`, the upper `lo - c_k hi`. One pass over memory does two levels.
//!
//! **Between packs**, a twiddle factor serves many elements and is precomputed for [`Simd::times`]. Between passes,
//! values are at most 3.3 p, and their limbs are sums of three normal elements. In a pass, the two quarters that form
//! the lower half are first settled to 0.501 p, and operands of products are carried. So values are at most
//! `0.501 + 1.07 + 0.11 * 3.3 < 1.94` p after one level, and at most `1.94 + 1.07 + 0.11 * 1.94 < 3.3` p after two.
//!
//! **Within packs**, and between the last two, each twiddle factor serves one pack. It is at most 0.501 p, so its
//! product with a value of at most v p is normal and at most `(0.19 v + 0.63) p`. Lower halves are settled. Operands
//! of products are not carried, because limbs of up to 3.5 * 2^50 times those of a twiddle factor (2^50 + 4) stay
//! below 2^102. The top limb of an operand is at most 3.3 p / 2^204 < 2.6 * 2^50.
//!
//! The inverse FFT computes `lo + hi` and `c (lo - hi)`; see [`inverse_two_levels`].
//!
//! The last two or three levels have blocks smaller than a pack. They work on two packs at once, shuffled so that one
//! register element holds all lower halves and the other all upper halves.

use super::backend::Factors;
use super::field::{E, each};
use super::multiples::Prepared;
use super::vector::{LANES, Lanes};
use super::{Simd, Table, kernels};
use crate::Fr;
use crate::modulus::FrMod;
use crate::simd::quarters;

/// Splits two packs into the lower and the upper halves of blocks of `2 HALF` lanes. It is its own inverse.
#[inline(always)]
fn halves<const HALF: usize>(s: Simd, a: &E, b: &E) -> (E, E) {
    let both = each!(|I| s.halves::<HALF>(a[I], b[I]));
    (each!(|I| both[I][0]), each!(|I| both[I][1]))
}

/// Factor `k` of a level in all lanes.
#[inline(always)]
fn factor(s: Simd, factors: &Factors, level: usize, k: usize) -> E {
    let pack = &factors.packs[factors.starts[level] + k / LANES].0;
    each!(|I| s.set(pack[I][k % LANES]))
}

/// The same, prepared.
#[inline(always)]
fn prepared(s: Simd, table: &Table, level: usize, k: usize) -> Prepared<5> {
    each!(|I| {
        let mut lanes = Lanes::default();
        s.store(&mut lanes, factor(s, &table.prepared, level, 5 * k + I));
        lanes
    })
}

/// The factors of a level for pair `i` of packs, whose blocks have twice `HALF` lanes.
#[inline(always)]
fn factors<const HALF: usize>(s: Simd, table: &Table, level: usize, i: usize) -> E {
    let first = i * (LANES / HALF);
    let factors = &table.factors;
    let pack = &factors.packs[factors.starts[level] + first / LANES].0;
    each!(|I| s.spread::<HALF>(&pack[I], first % LANES))
}

/// `lo + c hi` and `lo - c hi`, digits not normal.
#[inline(always)]
fn split(s: Simd, lo: &E, hi: &E, c: &E) -> (E, E) {
    let t = s.mul::<FrMod>(hi, c);
    (s.add(lo, &t), s.sub(lo, &t))
}

/// As [`split`], by a prepared factor.
#[inline(always)]
fn split_far(s: Simd, lo: &E, hi: &E, c: &Prepared<5>) -> (E, E) {
    let t = s.times::<FrMod, 5>(s.carry(*hi), c);
    (s.add(lo, &t), s.sub(lo, &t))
}

/// As [`merge`], by a prepared factor.
#[inline(always)]
fn merge_far(s: Simd, lo: &E, hi: &E, c: &Prepared<5>) -> (E, E) {
    let difference = s.carry(s.sub(lo, hi));
    (s.add(lo, hi), s.times::<FrMod, 5>(difference, c))
}

/// `lo + hi`, digits not normal, and `c (lo - hi)`.
#[inline(always)]
fn merge(s: Simd, lo: &E, hi: &E, c: &E) -> (E, E) {
    (s.add(lo, hi), s.mul::<FrMod>(&s.sub(lo, hi), c))
}

/// Shuffles two packs so that adjacent lanes end up in different packs, as the last level needs.
#[inline(always)]
fn blocks(s: Simd, x: &(E, E)) -> (E, E) {
    let x = match LANES {
        8 => halves::<4>(s, &x.0, &x.1),
        _ => *x,
    };
    let x = halves::<2>(s, &x.0, &x.1);
    halves::<1>(s, &x.0, &x.1)
}

/// The inverse of [`blocks`].
#[inline(always)]
fn packs(s: Simd, x: &(E, E)) -> (E, E) {
    let x = halves::<1>(s, &x.0, &x.1);
    let x = halves::<2>(s, &x.0, &x.1);
    match LANES {
        8 => halves::<4>(s, &x.0, &x.1),
        _ => x,
    }
}

/// A level whose blocks have twice `HALF` lanes. Two in a row work on what the first leaves, as two levels
/// of a pass do; then lower halves are to be settled again.
#[inline(always)]
fn forward_level<const HALF: usize>(
    s: Simd,
    x: &(E, E),
    table: &Table,
    level: usize,
    i: usize,
    settle: bool,
) -> (E, E) {
    let (lo, hi) = halves::<HALF>(s, &x.0, &x.1);
    let lo = if settle { s.settle::<FrMod>(lo) } else { lo };
    split(s, &lo, &hi, &factors::<HALF>(s, table, level, i))
}

/// The inverse of [`forward_level`], on lanes that are already shuffled.
#[inline(always)]
fn inverse_level<const HALF: usize>(
    s: Simd,
    x: &(E, E),
    table: &Table,
    level: usize,
    i: usize,
) -> (E, E) {
    let (lo, hi) = merge(s, &x.0, &x.1, &factors::<HALF>(s, table, level, i));
    halves::<HALF>(s, &s.settle::<FrMod>(lo), &hi)
}

kernels! {
    /// Brings factors into the form for FFTs.
    pub fn prepare(s: Simd, packs: &mut [Lanes], factors: &[Fr]) {
        for (pack, factors) in packs.iter_mut().zip(factors.chunks(LANES)) {
            let mut pack_of = [Fr::default(); LANES];
            pack_of[..factors.len()].copy_from_slice(factors);
            s.store(pack, s.settle::<FrMod>(s.import::<FrMod>(&pack_of)));
        }
    }

    /// Coefficients to values in bit-reversed order; two packs at least.
    pub fn forward(s: Simd, x: &mut [Lanes], table: &Table) {
        forward_block(s, x, table, 0, 0);
    }

    /// Block `k` of a level.
    fn forward_block(s: Simd, x: &mut [Lanes], table: &Table, level: usize, k: usize) {
        if let [lo, hi] = x {
            let c = factor(s, &table.factors, level, k);
            let (a, b) = split(s, &s.settle::<FrMod>(s.load(lo)), &s.load(hi), &c);
            forward_within(s, [lo, hi], [a, b], table, level + 1, k);
            return;
        }
        forward_two_levels(s, x, table, level, k);
        if let [x0, x1, x2, x3] = x {
            for (j, [a, b]) in [[x0, x1], [x2, x3]].into_iter().enumerate() {
                let values = [s.load(a), s.load(b)];
                forward_within(s, [a, b], values, table, level + 2, 2 * k + j);
            }
            return;
        }
        let quarter = x.len() / 4;
        for (j, x) in x.chunks_exact_mut(quarter).enumerate() {
            forward_block(s, x, table, level + 2, 4 * k + j);
        }
    }

    /// Two levels in one pass over memory.
    fn forward_two_levels(s: Simd, x: &mut [Lanes], table: &Table, level: usize, k: usize) {
        let (c, c0, c1) = (
            prepared(s, table, level, k),
            prepared(s, table, level + 1, 2 * k),
            prepared(s, table, level + 1, 2 * k + 1),
        );
        let [x0, x1, x2, x3] = quarters(x);
        for ((x0, x1), (x2, x3)) in x0.iter_mut().zip(x1).zip(x2.iter_mut().zip(x3)) {
            let lo = [s.settle::<FrMod>(s.load(x0)), s.settle::<FrMod>(s.load(x1))];
            let (a0, a2) = split_far(s, &lo[0], &s.load(x2), &c);
            let (a1, a3) = split_far(s, &lo[1], &s.load(x3), &c);
            let (b0, b1) = split_far(s, &a0, &a1, &c0);
            let (b2, b3) = split_far(s, &a2, &a3, &c1);
            s.store(x0, b0);
            s.store(x1, b1);
            s.store(x2, b2);
            s.store(x3, b3);
        }
    }

    /// The last levels of pair `i` of packs; leaves them settled.
    fn forward_within(s: Simd, pair: [&mut Lanes; 2], x: [E; 2], table: &Table, level: usize, i: usize) {
        let x = (x[0], x[1]);
        let x = if LANES == 8 {
            let x = forward_level::<4>(s, &x, table, level, i, true);
            let x = forward_level::<2>(s, &x, table, level + 1, i, false);
            forward_level::<1>(s, &x, table, level + 2, i, true)
        } else {
            let x = forward_level::<2>(s, &x, table, level, i, true);
            forward_level::<1>(s, &x, table, level + 1, i, false)
        };
        let (a, b) = packs(s, &(s.settle::<FrMod>(x.0), s.settle::<FrMod>(x.1)));
        s.store(pair[0], a);
        s.store(pair[1], b);
    }

    /// Values in bit-reversed order to coefficients; two packs at least.
    pub fn inverse(s: Simd, x: &mut [Lanes], table: &Table, len_inv: &[f64; 5]) {
        inverse_block(s, x, table, 0, 0);
        let c = s.broadcast(*len_inv);
        for x in x {
            s.store(x, s.mul::<FrMod>(&s.load(x), &c));
        }
    }

    fn inverse_block(s: Simd, x: &mut [Lanes], table: &Table, level: usize, k: usize) {
        if let [lo, hi] = x {
            let (a, b) = inverse_within(s, lo, hi, table, level + 1, k);
            let (a, b) = merge(s, &a, &b, &factor(s, &table.factors, level, k));
            s.store(lo, s.settle::<FrMod>(a));
            s.store(hi, b);
            return;
        }
        if let [x0, x1, x2, x3] = x {
            for (j, [lo, hi]) in [[x0, x1], [x2, x3]].into_iter().enumerate() {
                let (a, b) = inverse_within(s, lo, hi, table, level + 2, 2 * k + j);
                s.store(lo, a);
                s.store(hi, b);
            }
        } else {
            let quarter = x.len() / 4;
            for (j, x) in x.chunks_exact_mut(quarter).enumerate() {
                inverse_block(s, x, table, level + 2, 4 * k + j);
            }
        }
        inverse_two_levels(s, x, table, level, k);
    }

    /// Two levels in one pass over memory. Values are normal and at most 1.5 p. So differences are at most 3 p, and
    /// their products with a factor at most `1.07 p + 0.11 * 3 p < 1.5 p`; sums are settled, or of two settled ones.
    fn inverse_two_levels(s: Simd, x: &mut [Lanes], table: &Table, level: usize, k: usize) {
        let (c, c0, c1) = (
            prepared(s, table, level, k),
            prepared(s, table, level + 1, 2 * k),
            prepared(s, table, level + 1, 2 * k + 1),
        );
        let [x0, x1, x2, x3] = quarters(x);
        for ((x0, x1), (x2, x3)) in x0.iter_mut().zip(x1).zip(x2.iter_mut().zip(x3)) {
            let (a0, a1) = merge_far(s, &s.load(x0), &s.load(x1), &c0);
            let (a2, a3) = merge_far(s, &s.load(x2), &s.load(x3), &c1);
            let (a0, a2) = (s.settle::<FrMod>(a0), s.settle::<FrMod>(a2));
            let (b0, b2) = merge_far(s, &a0, &a2, &c);
            let (b1, b3) = merge_far(s, &a1, &a3, &c);
            s.store(x0, s.carry(b0));
            s.store(x2, b2);
            s.store(x1, s.settle::<FrMod>(b1));
            s.store(x3, b3);
        }
    }

    /// The first levels of pair `i` of packs, the last of them being `level`.
    fn inverse_within(s: Simd, lo: &Lanes, hi: &Lanes, table: &Table, level: usize, i: usize) -> (E, E) {
        let x = blocks(s, &(s.load(lo), s.load(hi)));
        if LANES == 8 {
            let x = inverse_level::<1>(s, &x, table, level + 2, i);
            let x = inverse_level::<2>(s, &x, table, level + 1, i);
            inverse_level::<4>(s, &x, table, level, i)
        } else {
            let x = inverse_level::<1>(s, &x, table, level + 1, i);
            inverse_level::<2>(s, &x, table, level, i)
        }
    }
}
