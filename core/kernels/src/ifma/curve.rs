//! Batched affine additions for the MSM, eight at a time, with shared inversions (Montgomery's trick).

use super::complete::{double, weigh};
use super::field::{E, Lanes, each};
use super::modulus::{FqMod, Modulus};
use super::{Simd, kernels};
use crate::invert::batch_invert_serial;
use crate::modulus::Prime;
use crate::msm::straus::jacobian;
use crate::msm::{ABSENT, Adder, NEGATIVE, Row};
use crate::{Fq, G1Affine, G1Projective, memory};
use ark_ec::AffineRepr;
use ark_ff::{AdditiveGroup, BigInt, BigInteger, Field, MontFp};
use rayon::prelude::*;
use std::arch::x86_64::*;
use std::ops::Range;

/// An affine point: x and y in four words each, Montgomery form for 2^260, below 1.1 p and so
/// below 2^256. All zero is the identity (no point has y = 0: the group's order is odd).
#[derive(Clone, Copy, Default, PartialEq, Eq)]
#[repr(C, align(64))]
pub(crate) struct Packed(pub(super) [u64; 8]);

const SIXTEENTH: Fq =
    MontFp!("12312136615409592312513603231707217237391675025980025810262583815737939742328");

/// The residue below p of a number below 2p.
fn canonical(words: [u64; 4]) -> BigInt<4> {
    let (mut words, modulus) = (BigInt(words), BigInt(FqMod::WORDS));
    if words >= modulus {
        words.sub_with_borrow(&modulus);
    }
    words
}

const TWOS: [[u64; 8]; 2] = [[0, 1, 8, 9, 4, 5, 12, 13], [2, 3, 10, 11, 6, 7, 14, 15]];

impl Adder for Simd {
    type Point = Packed;
    type Scratch = Scratch;
    const IDENTITY: Packed = Packed([0; 8]);
    const BUCKET_WEIGHT: f64 = 3.0;
    const PACK: usize = 8;

    fn is_identity(p: &Packed) -> bool {
        p.0[4..] == [0; 4]
    }

    fn from_affine(p: &G1Affine) -> Packed {
        let mut out = Self::IDENTITY;
        if let Some((x, y)) = p.xy() {
            let sixteen = Fq::from(16u64);
            out.0[..4].copy_from_slice(&FqMod::raw(&(x * sixteen)));
            out.0[4..].copy_from_slice(&FqMod::raw(&(y * sixteen)));
        }
        out
    }

    fn to_affine(p: &Packed) -> G1Affine {
        if Self::is_identity(p) {
            return G1Affine::identity();
        }
        let coordinate = |words: &[u64]| {
            let words = [words[0], words[1], words[2], words[3]];
            FqMod::from_raw(canonical(words).0) * SIXTEENTH
        };
        G1Affine::new_unchecked(coordinate(&p.0[..4]), coordinate(&p.0[4..]))
    }

    fn begin(self, points: &[Packed], row: Row<'_>, scratch: &mut Scratch) {
        scratch.resize(row.starts.len() - 1);
        if !points.is_empty() {
            // SAFETY: the `Simd` argument proves that the CPU has the kernel's target features.
            unsafe { begin(self, points, row, scratch) }
        }
    }

    fn step(self, points: &[Packed], row: Row<'_>, scratch: &mut Scratch) {
        // SAFETY: the `Simd` argument proves that the CPU has the kernel's target features.
        unsafe {
            if !step(self, points, row, scratch) {
                step_any(self, points, row, scratch);
            }
        }
    }

    fn finish(self, scratch: &mut Scratch, out: &mut [Packed]) {
        // SAFETY: the `Simd` argument proves that the CPU has the kernel's target features.
        unsafe { finish(self, scratch, out) }
    }

    fn weighted_sums(
        self,
        points: &[Packed],
        runs: &[(usize, usize)],
    ) -> Vec<(G1Projective, G1Projective)> {
        // A pack takes as long as its longest run, so runs of similar length are packed together.
        let mut order: Vec<usize> = (0..runs.len()).collect();
        order.sort_by_key(|i| runs[*i].1);
        let weigh_eight = |eight: &[usize]| {
            let mut lanes = [(0, 0); 8];
            for (lane, i) in lanes.iter_mut().zip(eight) {
                *lane = runs[*i];
            }
            // SAFETY: the `Simd` argument proves that the CPU has the kernel's target features.
            let [sums, totals] = unsafe { weigh(self, points, &lanes) };
            let point = |[x, y, z]: &[[Fq; 8]; 3], l: usize| jacobian(x[l], y[l], z[l]);
            let each = eight.iter().enumerate();
            each.map(|(l, i)| (*i, (point(&sums, l), point(&totals, l))))
                .collect::<Vec<_>>()
        };
        let found: Vec<_> = order.par_chunks(8).flat_map_iter(weigh_eight).collect();
        let mut out = vec![Default::default(); runs.len()];
        for (i, sums) in found {
            out[i] = sums;
        }
        out
    }

    fn double(self, points: &mut [G1Projective], times: u32) {
        for points in points.chunks_mut(8) {
            let mut eight = [G1Projective::ZERO; 8];
            eight[..points.len()].copy_from_slice(points);
            // SAFETY: the `Simd` argument proves that the CPU has the kernel's target features.
            unsafe { double(self, &mut eight, times) }
            points.copy_from_slice(&eight[..points.len()]);
        }
    }
}

/// Eight lists: the settled running sums and, for the next addition, the denominators and the product of the earlier
/// bundles' denominators.
#[derive(Clone, Copy, Default)]
pub(crate) struct Bundle {
    x: Lanes,
    y: Lanes,
    d: Lanes,
    before: Lanes,
    /// The y coordinates of the points to add, in memory layout. The points are scattered over a table that exceeds
    /// the TLB's reach, so they are fetched only once.
    added: [[u64; 8]; 4],
}

/// The running sums of all bundles, and the temporaries of one row of additions.
#[derive(Default)]
pub(crate) struct Scratch {
    /// Bundles are processed in pairs, so their number is rounded up to even.
    sums: Vec<Bundle>,
    /// The lanes whose sum is the identity.
    empty: Vec<u8>,
    /// Lanes in which the point is added as it is, is equal and is opposite to the sum.
    cases: Vec<[u8; 3]>,
    /// The products of the denominators of the even and the odd bundles.
    products: [Lanes; 2],
    /// If the next row is prepared, whether its blocks were prepared in ascending order.
    prepared: Option<bool>,
}

impl Scratch {
    fn resize(&mut self, bundles: usize) {
        let n = bundles.next_multiple_of(2);
        self.sums.resize(n, Bundle::default());
        self.prepared = None;
        self.empty.clear();
        self.empty.resize(n, !0);
        self.cases.resize(n, [0; 3]);
    }
}

/// The temporaries of an addition.
#[derive(Clone, Copy, Default)]
struct Step {
    /// The inverse of the denominator; then the difference of x.
    inverse: Lanes,
    slope: Lanes,
}

/// A row of a bundle that has ended.
const NONE: [u32; 8] = [ABSENT; 8];

#[allow(clippy::inline_always)] // as for the field
impl Simd {
    /// The x of two points, or the y: four words each.
    #[inline(always)]
    fn rows<const HALF: usize>(self, low: &Packed, high: &Packed) -> __m512i {
        let (low, high) = (
            &low.0.as_chunks::<4>().0[HALF],
            &high.0.as_chunks::<4>().0[HALF],
        );
        // SAFETY: `self` proves that the CPU has AVX-512 and IFMA, and `low` and `high` each hold the 32 bytes that
        // are read.
        unsafe {
            let low = _mm512_castsi256_si512(_mm256_loadu_si256(low.as_ptr().cast()));
            _mm512_inserti64x4::<1>(low, _mm256_loadu_si256(high.as_ptr().cast()))
        }
    }

    /// The x (`HALF` 0) or y (1) of eight points.
    #[inline(always)]
    pub(super) fn coordinate<const HALF: usize>(self, p: &[&Packed; 8]) -> E {
        self.transpose_rows(self.all_rows::<HALF>(p))
    }

    /// As [`Simd::coordinate`], but not yet transposed.
    #[inline(always)]
    fn all_rows<const HALF: usize>(self, p: &[&Packed; 8]) -> [__m512i; 4] {
        [
            self.rows::<HALF>(p[0], p[4]),
            self.rows::<HALF>(p[1], p[5]),
            self.rows::<HALF>(p[2], p[6]),
            self.rows::<HALF>(p[3], p[7]),
        ]
    }

    /// Transposes the words of eight points, and splits them into limbs.
    #[inline(always)]
    fn transpose_rows(self, [r0, r1, r2, r3]: [__m512i; 4]) -> E {
        let (low, high) = (self.load8(&TWOS[0]), self.load8(&TWOS[1]));
        // SAFETY: `self` proves that the CPU has AVX-512 and IFMA.
        unsafe {
            let (e0, o0) = (_mm512_unpacklo_epi64(r0, r1), _mm512_unpackhi_epi64(r0, r1));
            let (e1, o1) = (_mm512_unpacklo_epi64(r2, r3), _mm512_unpackhi_epi64(r2, r3));
            self.split([
                _mm512_permutex2var_epi64(e0, low, e1),
                _mm512_permutex2var_epi64(o0, low, o1),
                _mm512_permutex2var_epi64(e0, high, e1),
                _mm512_permutex2var_epi64(o0, high, o1),
            ])
        }
    }

    /// The inverse of [`Simd::coordinate`]: row `l` holds the words of lanes `l` and `l + 4`.
    #[inline(always)]
    fn words(self, x: E) -> [__m512i; 4] {
        let w = self.join(x);
        let (low, high) = (self.load8(&TWOS[0]), self.load8(&TWOS[1]));
        // SAFETY: `self` proves that the CPU has AVX-512 and IFMA.
        unsafe {
            let e0 = _mm512_permutex2var_epi64(w[0], low, w[2]);
            let o0 = _mm512_permutex2var_epi64(w[1], low, w[3]);
            let e1 = _mm512_permutex2var_epi64(w[0], high, w[2]);
            let o1 = _mm512_permutex2var_epi64(w[1], high, w[3]);
            [
                _mm512_unpacklo_epi64(e0, o0),
                _mm512_unpackhi_epi64(e0, o0),
                _mm512_unpacklo_epi64(e1, o1),
                _mm512_unpackhi_epi64(e1, o1),
            ]
        }
    }

    /// Stores eight points, x and y settled.
    #[inline(always)]
    fn points(self, to: &mut [Packed; 8], x: E, y: E) {
        let (x, y) = (self.words(x), self.words(y));
        for l in 0..4 {
            // SAFETY: `self` proves that the CPU has AVX-512 and IFMA, and a `Packed` is 64 bytes long and 64-byte
            // aligned.
            unsafe {
                // The lower halves are lane l, the upper ones lane l + 4.
                let low = _mm512_inserti64x4::<1>(x[l], _mm512_castsi512_si256(y[l]));
                let high = _mm512_shuffle_i64x2::<0b11_10_11_10>(x[l], y[l]);
                _mm512_store_si512(to[l].0.as_mut_ptr().cast(), low);
                _mm512_store_si512(to[l + 4].0.as_mut_ptr().cast(), high);
            }
        }
    }

    /// The point of each code, or an arbitrary point for an absent code. Panics if `points` is empty.
    #[inline(always)]
    fn gather<'a>(self, points: &'a [Packed], codes: &[u32; 8]) -> [&'a Packed; 8] {
        let last = points.len().wrapping_sub(1) as u32;
        assert!(last < NEGATIVE, "no points");
        let place = |l: usize| (codes[l] & !NEGATIVE).min(last) as usize;
        // SAFETY: the assertion excludes an empty slice, so `last < points.len()`, and `place` clamps to `last`.
        unsafe {
            [
                points.get_unchecked(place(0)),
                points.get_unchecked(place(1)),
                points.get_unchecked(place(2)),
                points.get_unchecked(place(3)),
                points.get_unchecked(place(4)),
                points.get_unchecked(place(5)),
                points.get_unchecked(place(6)),
                points.get_unchecked(place(7)),
            ]
        }
    }

    /// The lanes whose code is not [`ABSENT`].
    #[inline(always)]
    fn present(self, codes: &[u32; 8]) -> __mmask8 {
        // SAFETY: `self` proves that the CPU has AVX-512 and IFMA, and `codes` holds the 32 bytes that are read.
        unsafe {
            let codes = _mm256_loadu_si256(codes.as_ptr().cast());
            _mm256_cmpneq_epi32_mask(codes, _mm256_set1_epi32(ABSENT as i32))
        }
    }

    /// `2p - y` in the lanes whose code is negative; limbs not normal.
    #[inline(always)]
    fn negate(self, y: E, codes: &[u32; 8]) -> E {
        // SAFETY: `self` proves that the CPU has AVX-512 and IFMA, and `codes` holds the 32 bytes that are read.
        unsafe {
            let codes = _mm256_loadu_si256(codes.as_ptr().cast());
            let mask = _mm256_movemask_ps(_mm256_castsi256_ps(codes)) as __mmask8;
            each!(|I| _mm512_mask_sub_epi64(y[I], mask, self.set(2 * FqMod::P[I]), y[I]))
        }
    }

    /// The first half of the additions of a row to a block of bundles: fetches the points, and
    /// multiplies the denominators into the products. Returns false if a sum that gets a point is the identity.
    #[inline(always)]
    fn prepare_additions(
        self,
        points: &[Packed],
        row: Row<'_>,
        bundles: Range<usize>,
        scratch: &mut Scratch,
        one: &E,
    ) -> bool {
        let sums = &mut scratch.sums[bundles.clone()];
        let mut special = 0;
        for (i, sum) in bundles.zip(sums.iter_mut()) {
            let codes = row.codes::<8>(i, row.k).unwrap_or(&NONE);
            let present = self.present(codes);
            special |= present & scratch.empty[i];
            let added = self.gather(points, codes);
            for (to, row) in sum.added.iter_mut().zip(self.all_rows::<1>(&added)) {
                self.store8(to, row);
            }
            let x2 = self.coordinate::<0>(&added);
            // Of value in (0.9 p, 3.1 p).
            let difference = self.carry(self.sub_from::<FqMod>(&x2, &self.load(&sum.x), 2));
            self.store(&mut sum.d, self.select(present, one, &difference));
        }
        let mut products = [
            self.load(&scratch.products[0]),
            self.load(&scratch.products[1]),
        ];
        for pair in sums.as_chunks_mut::<2>().0 {
            self.store(&mut pair[0].before, products[0]);
            self.store(&mut pair[1].before, products[1]);
            let d = [self.load(&pair[0].d), self.load(&pair[1].d)];
            let [p, q] = self.mul_both_loose::<FqMod>(&products, &d);
            products = [self.carry_up(p), self.carry_up(q)];
        }
        self.store(&mut scratch.products[0], products[0]);
        self.store(&mut scratch.products[1], products[1]);
        special == 0
    }

    /// Prefetches the points of these codes.
    #[inline(always)]
    fn prefetch<const HINT: i32>(self, points: &[Packed], codes: &[u32]) {
        for code in codes {
            let p = points.as_ptr().wrapping_add((code & !NEGATIVE) as usize);
            // SAFETY: a prefetch never faults or changes memory, whatever the address.
            unsafe { _mm_prefetch::<HINT>(p.cast()) }
        }
    }
}

#[allow(clippy::inline_always)]
impl Simd {
    /// The inverses of settled elements, if none is zero.
    #[inline(always)]
    pub(super) fn invert_both(self, x: [E; 2]) -> Option<[E; 2]> {
        let mut lanes = [self.export::<FqMod>(x[0]), self.export::<FqMod>(x[1])];
        let lanes = lanes.as_flattened_mut();
        if lanes.contains(&Fq::ZERO) {
            return None;
        }
        batch_invert_serial::<FqMod>(lanes);
        let (eights, _) = lanes.as_chunks::<8>();
        Some([
            self.import::<FqMod>(&eights[0]),
            self.import::<FqMod>(&eights[1]),
        ])
    }
}

/// The prefetch distance, in bundles.
const AHEAD: usize = 4;

/// Bundles in a block; an even number.
const BLOCK: usize = 8;

kernels! {
    /// The first point of each list.
    fn begin(s: Simd, points: &[Packed], row: Row<'_>, scratch: &mut Scratch) {
        for i in 0..row.starts.len() - 1 {
            let codes = row.codes::<8>(i, 0).unwrap_or(&NONE);
            if let Some(codes) = row.codes::<8>(i + AHEAD, 0) {
                s.prefetch::<_MM_HINT_T0>(points, codes);
            }
            if let Some(codes) = row.codes::<8>(i, 1) {
                s.prefetch::<_MM_HINT_T1>(points, codes);
            }
            let p = s.gather(points, codes);
            s.store(&mut scratch.sums[i].x, s.coordinate::<0>(&p));
            let y = s.negate(s.coordinate::<1>(&p), codes);
            s.store(&mut scratch.sums[i].y, s.settle::<FqMod>(y));
            scratch.empty[i] = !s.present(codes);
        }
    }

    /// Adds a row to the sums with one shared inversion. Returns false and leaves the sums unchanged if a point has
    /// the same x as its sum, or a sum is the identity.
    ///
    /// Points are gathered from a table larger than any cache. So each block prepares its next row as soon as it has
    /// its sums, and those points are prefetched between the products. Montgomery's trick visits the blocks in the
    /// reverse order of their preparation, so the direction alternates from row to row.
    ///
    /// The steps of an addition depend on each other, so each step runs over a block of bundles before the next.
    /// Values that are only multiplied are not fully normalised ([`Simd::carry_up`]).
    fn step(s: Simd, points: &[Packed], row: Row<'_>, scratch: &mut Scratch) -> bool {
        let one = s.broadcast(s.splat::<FqMod>(Fq::ONE));
        let mut ones = Lanes::default();
        s.store(&mut ones, one);
        let bundles = (row.starts.len() - 1).next_multiple_of(2);
        let blocks = bundles.div_ceil(BLOCK);
        let ascends = scratch.prepared == Some(false);
        if scratch.prepared.take().is_none() {
            scratch.products = [ones; 2];
            for first in (0..bundles).step_by(BLOCK) {
                if !s.prepare_additions(points, row, first..bundles.min(first + BLOCK), scratch, &one) {
                    return false;
                }
            }
        }
        let products = std::mem::replace(&mut scratch.products, [ones; 2]);
        let Some(mut inverses) = s.invert_both([s.low(s.load(&products[0])), s.low(s.load(&products[1]))]) else {
            return false;
        };
        let next = Row { k: row.k + 1, ..row };
        let longer = (0..bundles).rfind(|i| row.codes::<8>(*i, next.k).is_some());
        let next_bundles = longer.map_or(0, |last| (last + 1).next_multiple_of(2));
        let ahead = if ascends { BLOCK as isize } else { -(BLOCK as isize) };
        let (mut steps, mut is_prepared) = ([Step::default(); BLOCK], true);
        for block in 0..blocks {
            let first = BLOCK * if ascends { block } else { blocks - 1 - block };
            let sums = &mut scratch.sums[first..bundles.min(first + BLOCK)];
            let mut upcoming = [[0; 8]; BLOCK];
            for (i, codes) in (first..).zip(&mut upcoming) {
                if let Some(own) = row.codes::<8>(i.wrapping_add_signed(ahead), next.k) {
                    *codes = own.map(|code| if code == ABSENT { 0 } else { code });
                }
                if let Some(later) = row.codes::<8>(i.wrapping_add_signed(2 * ahead), next.k) {
                    memory::prefetch(&later[7]);
                }
            }
            for (l, (pair, steps)) in sums.as_chunks::<2>().0.iter().zip(steps.as_chunks_mut::<2>().0).enumerate().rev() {
                s.prefetch::<_MM_HINT_T1>(points, &upcoming[2 * l][..3]);
                let before = [s.load(&pair[0].before), s.load(&pair[1].before)];
                let found = s.mul_both_loose::<FqMod>(&inverses, &before);
                s.store(&mut steps[0].inverse, s.carry_up(found[0]));
                s.store(&mut steps[1].inverse, s.carry_up(found[1]));
                s.prefetch::<_MM_HINT_T1>(points, &upcoming[2 * l + 1][..3]);
                let d = [s.load(&pair[0].d), s.load(&pair[1].d)];
                let [p, q] = s.mul_both_loose::<FqMod>(&inverses, &d);
                inverses = [s.carry_up(p), s.carry_up(q)];
            }
            let mut presents = [0; BLOCK];
            for (l, (sum, step)) in sums.iter().zip(&mut steps).enumerate() {
                let i = first + l;
                let codes = row.codes::<8>(i, row.k).unwrap_or(&NONE);
                presents[l] = s.present(codes);
                // Now in [0, 2p], limbs not normal.
                let y2 = s.transpose_rows([0, 1, 2, 3].map(|r| s.load8(&sum.added[r])));
                let y2 = s.negate(y2, codes);
                // Of value in [0, 4p]; its product with a settled element is below 4.4 p^2.
                let rise = s.carry_up(s.sub_from::<FqMod>(&y2, &s.load(&sum.y), 2));
                s.store(&mut step.slope, rise);
            }
            for (l, step) in steps[..sums.len()].iter_mut().enumerate() {
                s.prefetch::<_MM_HINT_T1>(points, &upcoming[l][3..5]);
                let slope = s.mul_loose::<FqMod>(&s.load(&step.slope), &s.load(&step.inverse));
                s.store(&mut step.slope, s.carry_up(slope));
            }
            for (l, step) in steps[..sums.len()].iter_mut().enumerate() {
                s.prefetch::<_MM_HINT_T1>(points, &upcoming[l][5..7]);
                s.store(&mut step.inverse, s.square_loose::<FqMod>(&s.load(&step.slope)));
            }
            for (l, (sum, step)) in sums.iter_mut().zip(&mut steps).enumerate() {
                let (square, x1) = (s.load(&step.inverse), s.load(&sum.x));
                // As x1 + x2 + 2p = 2 x1 + d: in (-3.3 p, 2.2 p).
                let less = s.add(&s.add(&x1, &x1), &s.load(&sum.d));
                let x3 = s.settle::<FqMod>(s.sub_from::<FqMod>(&square, &less, 2));
                let run = s.carry_up(s.sub_from::<FqMod>(&x1, &x3, 2));
                s.store(&mut step.inverse, run);
                s.store(&mut sum.x, s.select(presents[l], &x1, &x3));
            }
            for (l, (sum, step)) in sums.iter_mut().zip(&steps).enumerate() {
                s.prefetch::<_MM_HINT_T1>(points, &upcoming[l][7..]);
                let rise = s.mul_loose::<FqMod>(&s.load(&step.slope), &s.load(&step.inverse));
                let y1 = s.load(&sum.y);
                let y3 = s.settle::<FqMod>(s.sub(&rise, &y1));
                s.store(&mut sum.y, s.select(presents[l], &y1, &y3));
            }
            if first < next_bundles {
                is_prepared &= s.prepare_additions(points, next, first..next_bundles.min(first + BLOCK), scratch, &one);
            }
        }
        scratch.prepared = is_prepared.then_some(ascends);
        true
    }

    /// As [`step`], but handles all special cases.
    #[cold]
    fn step_any(s: Simd, points: &[Packed], row: Row<'_>, scratch: &mut Scratch) {
        let one = s.broadcast(s.splat::<FqMod>(Fq::ONE));
        let bundles = row.starts.len() - 1;
        let mut product = one;
        for i in 0..bundles {
            let codes = row.codes::<8>(i, row.k).unwrap_or(&NONE);
            let present = s.present(codes);
            let p = s.gather(points, codes);
            let (x1, y1) = (s.load(&scratch.sums[i].x), s.load(&scratch.sums[i].y));
            let (x2, y2) = (s.coordinate::<0>(&p), s.negate(s.coordinate::<1>(&p), codes));
            let difference = s.settle::<FqMod>(s.sub(&x2, &x1));
            let rise = s.settle::<FqMod>(s.sub(&y2, &y1));
            let both = present & !scratch.empty[i];
            let meet = both & s.is_zero::<FqMod>(&difference);
            let equal = meet & s.is_zero::<FqMod>(&rise);
            let opposite = meet & !equal;
            let twice = s.settle::<FqMod>(s.add(&y1, &y1));
            let d = s.select(both & !meet, &one, &difference);
            let d = s.select(equal, &d, &twice);
            scratch.cases[i] = [both & !meet, equal, opposite];
            s.store(&mut scratch.sums[i].d, d);
            s.store(&mut scratch.sums[i].before, product);
            product = s.mul::<FqMod>(&product, &d);
        }
        // No point of the curve has y = 0. For points off the curve the result is unspecified.
        let [mut inverse, _] = s.invert_both([product, one]).unwrap_or([one; 2]);
        for i in (0..bundles).rev() {
            let codes = row.codes::<8>(i, row.k).unwrap_or(&NONE);
            let p = s.gather(points, codes);
            let (x1, y1) = (s.load(&scratch.sums[i].x), s.load(&scratch.sums[i].y));
            let (x2, y2) = (s.coordinate::<0>(&p), s.negate(s.coordinate::<1>(&p), codes));
            let y2 = s.settle::<FqMod>(y2);
            let d_inverse = s.mul::<FqMod>(&inverse, &s.load(&scratch.sums[i].before));
            inverse = s.mul::<FqMod>(&inverse, &s.load(&scratch.sums[i].d));
            let [plain, equal, opposite] = scratch.cases[i];
            let rise = s.settle::<FqMod>(s.sub(&y2, &y1));
            let square = s.square::<FqMod>(&x1);
            let tangent = s.settle::<FqMod>(s.add(&square, &s.add(&square, &square)));
            let rise = s.select(equal, &rise, &tangent);
            let slope = s.mul::<FqMod>(&rise, &d_inverse);
            let x3 = s.sub(&s.sub(&s.square::<FqMod>(&slope), &x1), &x2);
            let x3 = s.settle::<FqMod>(x3);
            let run = s.carry(s.sub_from::<FqMod>(&x1, &x3, 2));
            let y3 = s.settle::<FqMod>(s.sub(&s.mul::<FqMod>(&slope, &run), &y1));
            let fresh = s.present(codes) & scratch.empty[i];
            let added = plain | equal;
            let x = s.select(added, &s.select(fresh, &x1, &x2), &x3);
            let y = s.select(added, &s.select(fresh, &y1, &y2), &y3);
            s.store(&mut scratch.sums[i].x, x);
            s.store(&mut scratch.sums[i].y, y);
            scratch.empty[i] = (scratch.empty[i] & !fresh) | opposite;
        }
    }

    /// The sums as points.
    fn finish(s: Simd, scratch: &Scratch, out: &mut [Packed]) {
        let (out, _) = out.as_chunks_mut::<8>();
        for (i, out) in out.iter_mut().enumerate() {
            s.points(out, s.load(&scratch.sums[i].x), s.load(&scratch.sums[i].y));
            for (l, point) in out.iter_mut().enumerate() {
                if scratch.empty[i] >> l & 1 == 1 {
                    *point = Simd::IDENTITY;
                }
            }
        }
    }
}
