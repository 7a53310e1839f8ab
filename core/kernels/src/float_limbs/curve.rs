//! Batched affine additions for the MSM, one per SIMD lane, with shared inversions (Montgomery's trick).
//!
//! Only these additions, which dominate the cost, are vectorised. The point format and all other operations are the
//! portable ones.

use super::field::E;
use super::vector::{LANES, Lanes, Mask};
use super::{Simd, kernels};
use crate::invert::batch_invert_serial;
use crate::memory::prefetch;
use crate::modulus::FqMod;
use crate::msm::{ABSENT, Adder, NEGATIVE, Plain, Point, Row};
use crate::{Fq, G1Affine, G1Projective};
use ark_ec::{AffineRepr, CurveGroup};
use ark_ff::{AdditiveGroup, Field};

impl Adder for Simd {
    type Point = Point;
    type Scratch = Scratch;
    const IDENTITY: Point = Point::IDENTITY;
    const BUCKET_WEIGHT: f64 = 2.5;
    const PACK: usize = LANES;

    fn is_identity(p: &Point) -> bool {
        p.is_identity()
    }

    fn from_affine(p: &G1Affine) -> Point {
        p.into()
    }

    fn to_affine(p: &Point) -> G1Affine {
        p.into()
    }

    fn begin(self, points: &[Point], row: Row<'_>, scratch: &mut Scratch) {
        scratch.resize(row.starts.len() - 1);
        if !points.is_empty() {
            // SAFETY: the `Simd` argument proves that the CPU has the kernel's target features.
            unsafe { begin(self, points, row, scratch) }
        }
    }

    fn step(self, points: &[Point], row: Row<'_>, scratch: &mut Scratch) {
        // SAFETY: the `Simd` argument proves that the CPU has the kernel's target features.
        unsafe {
            if !step(self, points, row, scratch) {
                step_any(self, points, row, scratch);
            }
        }
    }

    fn finish(self, scratch: &mut Scratch, out: &mut [Point]) {
        let (out, _) = out.as_chunks_mut::<LANES>();
        for (i, out) in out.iter_mut().enumerate() {
            // SAFETY: the `Simd` argument proves that the CPU has the kernel's target features.
            *out = unsafe { sums(self, scratch, i) };
        }
    }

    fn weighted_sums(
        self,
        points: &[Point],
        runs: &[(usize, usize)],
    ) -> Vec<(G1Projective, G1Projective)> {
        Plain.weighted_sums(points, runs)
    }
}

/// One list per lane: the settled running sums and, for the next addition, the coordinate differences and the product
/// of the earlier bundles' denominators.
#[derive(Clone, Copy, Default)]
struct Bundle {
    x: Lanes,
    y: Lanes,
    /// Differences of x: the denominators, settled.
    d: Lanes,
    /// Differences of y, not normal.
    rise: Lanes,
    before: Lanes,
}

/// The running sums of all bundles, and the temporaries of one row of additions.
#[derive(Default)]
pub(crate) struct Scratch {
    /// Bundles are processed in pairs, so their number is rounded up to even.
    sums: Vec<Bundle>,
    /// The lanes whose sum is the identity.
    empty: Vec<u8>,
}

impl Scratch {
    fn resize(&mut self, bundles: usize) {
        let n = bundles.next_multiple_of(2);
        self.sums.resize(n, Bundle::default());
        self.empty.clear();
        self.empty.resize(n, !0);
    }
}

/// The codes of the lists of a bundle in a row.
type Codes = [u32; LANES];

/// A row of a bundle that has ended.
const NONE: Codes = [ABSENT; LANES];

/// The index of a code's point, or any valid index for an absent code.
fn place(points: &[Point], code: u32) -> usize {
    ((code & !NEGATIVE) as usize).min(points.len() - 1)
}

#[inline(always)]
fn prefetch_points(points: &[Point], codes: Option<&Codes>) {
    for code in codes.into_iter().flatten() {
        prefetch(&points[place(points, *code)]);
    }
}

/// All lanes.
const ALL: u8 = u8::MAX >> (8 - LANES);

#[allow(clippy::inline_always)] // as for the field
impl Simd {
    /// The lanes whose code is [`ABSENT`].
    #[inline(always)]
    fn absent(self, codes: &Codes) -> Mask {
        self.equal(
            self.widen(codes),
            self.integer(i64::from(ABSENT as i32) as u64),
        )
    }

    #[inline(always)]
    fn x_of(self, points: &[Point], codes: &Codes) -> E {
        self.gather::<FqMod>(codes.map(|code| &points[place(points, code)].x))
    }

    /// The y coordinates, negated where the code is negative.
    #[inline(always)]
    fn y_of(self, points: &[Point], codes: &Codes) -> E {
        let y = self.gather::<FqMod>(codes.map(|code| &points[place(points, code)].y));
        let sign = self.and(self.widen(codes), self.integer(1 << 63));
        self.flip(&y, sign)
    }

    /// The inverses of settled elements, if none is zero.
    #[inline(always)]
    pub(super) fn invert_both(self, x: [E; 2]) -> Option<[E; 2]> {
        let mut lanes = [self.export::<FqMod>(&x[0]), self.export::<FqMod>(&x[1])];
        let lanes = lanes.as_flattened_mut();
        if lanes.contains(&Fq::ZERO) {
            return None;
        }
        batch_invert_serial::<FqMod>(lanes);
        let (packs, _) = lanes.as_chunks::<LANES>();
        Some([
            self.import::<FqMod>(&packs[0]),
            self.import::<FqMod>(&packs[1]),
        ])
    }
}

/// The prefetch distance, in bundles.
const AHEAD: usize = 8;

kernels! {
    /// The first point of each list.
    fn begin(s: Simd, points: &[Point], row: Row<'_>, scratch: &mut Scratch) {
        for i in 0..row.starts.len() - 1 {
            let codes = row.codes::<LANES>(i, 0).unwrap_or(&NONE);
            prefetch_points(points, row.codes::<LANES>(i + AHEAD, 0));
            s.store(&mut scratch.sums[i].x, s.x_of(points, codes));
            s.store(&mut scratch.sums[i].y, s.y_of(points, codes));
            scratch.empty[i] = s.lanes(s.absent(codes));
        }
    }

    /// Adds a row to the sums with one shared inversion. Returns false and leaves the sums unchanged if a point has
    /// the same x as its sum, or a sum is the identity.
    ///
    /// Two bundles are interleaved to hide the latency of chained products. Points are gathered from a table larger
    /// than the caches, so they are prefetched a few bundles ahead.
    fn step(s: Simd, points: &[Point], row: Row<'_>, scratch: &mut Scratch) -> bool {
        let one = s.broadcast(s.splat::<FqMod>(Fq::ONE));
        let pairs = (row.starts.len() - 1).div_ceil(2);
        let mut products = [one; 2];
        for (pair, sums) in scratch.sums.as_chunks_mut::<2>().0[..pairs].iter_mut().enumerate() {
            let mut d = [one; 2];
            for l in 0..2 {
                let i = 2 * pair + l;
                let codes = row.codes::<LANES>(i, row.k).unwrap_or(&NONE);
                prefetch_points(points, row.codes::<LANES>(i + AHEAD, row.k));
                let absent = s.absent(codes);
                if !s.lanes(absent) & scratch.empty[i] & ALL != 0 {
                    return false;
                }
                // At most 0.501 p, so that products stay settled.
                let difference = s.sub(&s.x_of(points, codes), &s.load(&sums[l].x));
                d[l] = s.select(absent, &s.settle::<FqMod>(difference), &one);
                s.store(&mut sums[l].d, d[l]);
                let rise = s.sub(&s.y_of(points, codes), &s.load(&sums[l].y));
                s.store(&mut sums[l].rise, rise);
                s.store(&mut sums[l].before, products[l]);
            }
            products = s.mul_both::<FqMod>([&products[0], &products[1]], [&d[0], &d[1]]);
        }
        let Some(mut inverses) = s.invert_both(products) else {
            return false;
        };
        for (pair, sums) in scratch.sums.as_chunks_mut::<2>().0[..pairs].iter_mut().enumerate().rev() {
            let i = 2 * pair;
            let d = [s.load(&sums[0].d), s.load(&sums[1].d)];
            let before = [s.load(&sums[0].before), s.load(&sums[1].before)];
            let d_inverses =
                s.mul_both::<FqMod>([&inverses[0], &inverses[1]], [&before[0], &before[1]]);
            inverses = s.mul_both::<FqMod>([&inverses[0], &inverses[1]], [&d[0], &d[1]]);
            // At most 2.05 p, with digits of two; so a slope is at most 1.45 p and its square 1.43 p.
            let rises = [s.load(&sums[0].rise), s.load(&sums[1].rise)];
            let slopes =
                s.mul_both::<FqMod>([&rises[0], &rises[1]], [&d_inverses[0], &d_inverses[1]]);
            let squares = s.square_both::<FqMod>([&slopes[0], &slopes[1]]);
            let x1 = [s.load(&sums[0].x), s.load(&sums[1].x)];
            let (mut x3, mut runs) = ([one; 2], [one; 2]);
            for l in 0..2 {
                // As x1 + x2 = 2 x1 + d: at most 4.1 p, with digits of four.
                let twice = s.add(&x1[l], &x1[l]);
                let sum = s.sub(&squares[l], &s.add(&twice, &d[l]));
                x3[l] = s.settle::<FqMod>(sum);
                // At most 1.56 p, with digits of two.
                runs[l] = s.sub(&x1[l], &x3[l]);
            }
            // At most 1.5 p.
            let rises = s.mul_both::<FqMod>([&runs[0], &runs[1]], [&slopes[0], &slopes[1]]);
            for l in 0..2 {
                let absent = s.absent(row.codes::<LANES>(i + l, row.k).unwrap_or(&NONE));
                let y1 = s.load(&sums[l].y);
                let y3 = s.settle::<FqMod>(s.sub(&rises[l], &y1));
                s.store(&mut sums[l].x, s.select(absent, &x3[l], &x1[l]));
                s.store(&mut sums[l].y, s.select(absent, &y3, &y1));
            }
        }
        true
    }

    /// As [`step`] for any points and sums, by the complete addition of arkworks.
    #[cold]
    fn step_any(s: Simd, points: &[Point], row: Row<'_>, scratch: &mut Scratch) {
        let bundles = row.starts.len() - 1;
        let mut added = Vec::with_capacity(LANES * bundles);
        for i in 0..bundles {
            let codes = row.codes::<LANES>(i, row.k).unwrap_or(&NONE);
            for (sum, code) in sums(s, scratch, i).iter().zip(codes) {
                added.push(match Point::of_code(points, *code) {
                    Some(p) => G1Affine::from(sum) + G1Affine::from(&p),
                    None => G1Affine::from(sum).into(),
                });
            }
        }
        let added = G1Projective::normalize_batch(&added);
        for (i, p) in added.as_chunks::<LANES>().0.iter().enumerate() {
            let (x, y) = (p.map(|p| p.x), p.map(|p| p.y));
            s.store(&mut scratch.sums[i].x, s.import::<FqMod>(&x));
            s.store(&mut scratch.sums[i].y, s.import::<FqMod>(&y));
            let empty = p.iter().enumerate().map(|(l, p)| u8::from(p.is_zero()) << l);
            scratch.empty[i] = empty.sum();
        }
    }

    /// The sums of a bundle.
    fn sums(s: Simd, scratch: &Scratch, i: usize) -> [Point; LANES] {
        let x = s.export::<FqMod>(&s.load(&scratch.sums[i].x));
        let y = s.export::<FqMod>(&s.load(&scratch.sums[i].y));
        let mut out = [Simd::IDENTITY; LANES];
        for (l, out) in out.iter_mut().enumerate() {
            if scratch.empty[i] >> l & 1 == 0 {
                *out = Point { x: x[l], y: y[l] };
            }
        }
        out
    }
}
