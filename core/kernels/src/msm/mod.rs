//! Multi-scalar multiplication by signed-digit buckets (Pippenger).
//!
//! Scalars are cut into windows of `c` bits, read as digits between -2^(c-1) and 2^(c-1). For each
//! window the points with the same digit, up to sign, are summed into a bucket, and the buckets are
//! summed with their digits as weights; a chain of doublings joins the windows.

mod batch_add;
mod buckets;
mod lists;
mod portable;
mod scalars;
pub(crate) mod straus;

#[cfg(target_arch = "x86_64")]
use crate::avx2;
use crate::{Backend, Fr, G1Affine, G1Projective, Scalars, detect};
#[cfg(avx512_backends)]
use crate::{avx512, ifma};
use ark_ff::{AdditiveGroup, PrimeField};
use buckets::Points;
use rayon::prelude::*;
use scalars::{Digits, Magnitudes};
use std::ops::Range;

pub(crate) use batch_add::Row;
#[cfg(target_arch = "x86_64")]
pub(crate) use lists::ABSENT;
pub(crate) use portable::Plain;
#[cfg(target_arch = "x86_64")]
pub(crate) use portable::Point;
pub use scalars::NEGATIVE;
pub use straus::{small_msms, small_msms_on};

impl Scalars<'_> {
    /// Number of scalars.
    pub fn len(&self) -> usize {
        match self {
            Scalars::Field(s) => s.len(),
            Scalars::U64(s) => s.len(),
            Scalars::I64(s) => s.len(),
            Scalars::U16(s) => s.len(),
            Scalars::Bool(s) => s.len(),
        }
    }

    /// Whether there is none.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

/// A backend's point arithmetic.
pub(crate) trait Adder: Copy + Send + Sync {
    /// An affine point or the identity.
    type Point: Copy + Send + Sync;
    /// Running sums of bundles of lists, and space to compute them.
    type Scratch: Default + Send;
    const IDENTITY: Self::Point;
    /// The cost of reducing a bucket, relative to adding a point to it.
    const BUCKET_WEIGHT: f64;
    /// Lists in a bundle: additions that are done at once.
    const PACK: usize;

    fn is_identity(p: &Self::Point) -> bool;
    fn from_affine(p: &G1Affine) -> Self::Point;
    fn to_affine(p: &Self::Point) -> G1Affine;

    /// Sets the sums of the bundles to the first row of points, none of them the identity.
    fn begin(self, points: &[Self::Point], row: Row<'_>, scratch: &mut Self::Scratch);

    /// Adds a row of points, none of them the identity, to the sums of the first bundles.
    fn step(self, points: &[Self::Point], row: Row<'_>, scratch: &mut Self::Scratch);

    /// The sums of all bundles, list by list.
    fn finish(self, scratch: &mut Self::Scratch, out: &mut [Self::Point]);

    /// For each run of points, given by start and length: their sum, and their sum weighted by position, counted from
    /// one.
    fn weighted_sums(
        self,
        points: &[Self::Point],
        runs: &[(usize, usize)],
    ) -> Vec<(G1Projective, G1Projective)>;

    /// Doubles each point this many times.
    fn double(self, points: &mut [G1Projective], times: u32) {
        for point in points {
            for _ in 0..times {
                point.double_in_place();
            }
        }
    }
}

/// MSM bases in the representation of one backend. Keep them if the same points are used again.
pub struct Bases(Form);

enum Form {
    Plain(Points<Plain>),
    #[cfg(target_arch = "x86_64")]
    Avx2(Points<avx2::Simd>),
    #[cfg(avx512_backends)]
    Avx512(Points<avx512::Simd>),
    #[cfg(avx512_backends)]
    Ifma(Points<ifma::Simd>),
}

/// Evaluates an expression on the points, whatever their backend.
macro_rules! in_any_form {
    ($form:expr, $points:ident => $e:expr) => {
        match $form {
            Form::Plain($points) => $e,
            #[cfg(target_arch = "x86_64")]
            Form::Avx2($points) => $e,
            #[cfg(avx512_backends)]
            Form::Avx512($points) => $e,
            #[cfg(avx512_backends)]
            Form::Ifma($points) => $e,
        }
    };
}

/// Like `in_any_form`, for an expression that returns points of the same backend.
macro_rules! in_same_form {
    ($form:expr, $points:ident => $e:expr) => {
        match $form {
            Form::Plain($points) => Form::Plain($e),
            #[cfg(target_arch = "x86_64")]
            Form::Avx2($points) => Form::Avx2($e),
            #[cfg(avx512_backends)]
            Form::Avx512($points) => Form::Avx512($e),
            #[cfg(avx512_backends)]
            Form::Ifma($points) => Form::Ifma($e),
        }
    };
}

impl Bases {
    /// The points in the form of the backend of [`detect`].
    pub fn new(points: &[G1Affine]) -> Self {
        Self::with_backend(detect(), points)
    }

    /// The points in the form of a given backend.
    pub fn with_backend(backend: Backend, points: &[G1Affine]) -> Self {
        Bases(match backend {
            Backend::Portable(_) => Form::Plain(Points::new(Plain, points)),
            #[cfg(target_arch = "x86_64")]
            Backend::Avx2(backend) => Form::Avx2(Points::new(backend.simd(), points)),
            #[cfg(avx512_backends)]
            Backend::Avx512(backend) => Form::Avx512(Points::new(backend.simd(), points)),
            #[cfg(avx512_backends)]
            Backend::Ifma(backend) => Form::Ifma(Points::new(backend.simd(), points)),
        })
    }

    /// Adds precomputed multiples of the first `n` points: `2^(c w)` times point `i` is at `w * n + i`. An MSM over
    /// them takes about two thirds of the time for a few thousand terms, and a third for a hundred.
    ///
    /// # Panics
    /// Unless each point has one multiple per window of a full-size scalar, and `n` is at most the number of points.
    pub fn with_multiples(self, multiples: &[G1Affine], c: u32) -> Self {
        let windows = (Fr::MODULUS_BIT_SIZE - 1).div_ceil(c) as usize;
        let n = multiples.len() / windows;
        assert_eq!(multiples.len(), n * windows, "a multiple for each window");
        assert!(n <= self.len(), "multiples of points");
        Bases(in_same_form!(self.0, points => points.with_table(multiples, n, c)))
    }

    /// The points at the given offsets from `start`.
    ///
    /// # Panics
    /// If an offset is out of range.
    pub fn gather(&self, start: usize, places: &[u32]) -> Self {
        Bases(in_same_form!(&self.0, points => points.at_places(start, places)))
    }

    /// Sums the points into `count` groups. Each list is a start index and one code per point: its group plus one, or
    /// 0 for none. A point is added once for each list that names it.
    ///
    /// # Panics
    /// If there are more codes than points, or a code is larger than `count`.
    pub fn joined(&self, lists: &[(usize, &[u32])], count: usize) -> Self {
        for (start, codes) in lists {
            assert!(start + codes.len() <= self.len(), "a code beyond the bases");
            let known = codes.par_iter().all(|code| *code as usize <= count);
            assert!(known, "an unknown code");
        }
        Bases(in_same_form!(&self.0, points => points.joined(lists, count)))
    }

    /// The sum of each `length` consecutive terms. A term is the index of a point, with [`NEGATIVE`] if that is
    /// subtracted. Terms may be secret, except the last of each list, which stays in freed memory.
    ///
    /// # Panics
    /// If the terms are no whole lists, an index is out of range, or the identity is among the points.
    pub fn sums(&self, terms: &[u32], length: usize) -> Vec<G1Affine> {
        assert!(
            length > 0 && terms.len().is_multiple_of(length),
            "whole lists"
        );
        let is_known = |term: &u32| ((term & !NEGATIVE) as usize) < self.len();
        assert!(terms.iter().all(is_known), "a term beyond the bases");
        in_any_form!(&self.0, points => points.sums(terms, length))
    }

    /// The window size of the precomputed multiples, if all of the first `n` points have them.
    fn table_bits(&self, n: usize) -> Option<u32> {
        in_any_form!(&self.0, points => points.table_bits(n))
    }

    /// Number of points.
    pub fn len(&self) -> usize {
        in_any_form!(&self.0, points => points.len())
    }

    /// Whether there is none.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Point `i` in affine coordinates.
    ///
    /// # Panics
    /// If there is no point `i`.
    pub fn get(&self, i: usize) -> G1Affine {
        in_any_form!(&self.0, points => points.get(i))
    }

    /// The window size that minimises the additions for `n` terms of `bits` bits, counting one per point and window,
    /// and `weight` per bucket.
    fn window_bits(&self, n: usize, bits: u32) -> u32 {
        let weight = in_any_form!(&self.0, points => points.bucket_weight());
        let cost = |c: &u32| {
            let windows = bits.div_ceil(*c);
            let below = f64::from(windows - 1) * f64::from(1u32 << (c - 1));
            let top = f64::from(1u32 << (bits - (windows - 1) * c));
            f64::from(windows) * n as f64 + weight * (below + top)
        };
        let costs = (1..=20).map(|c| (c, cost(&c)));
        let best = costs.min_by(|(_, a), (_, b)| a.total_cmp(b));
        best.map_or(1, |(c, _)| c)
    }
}

/// The layout of several MSMs: term `j` of MSM `i` is scalar `i * terms + j` with base
/// `start + i * row + j * column`.
#[derive(Clone, Copy, Debug)]
pub struct Rows {
    /// Number of sums.
    pub rows: usize,
    /// Terms of a sum.
    pub terms: usize,
    /// Distance of the bases of the same term in neighbouring sums.
    pub row: usize,
    /// Distance of the bases of neighbouring terms of a sum.
    pub column: usize,
    /// Base of the first term.
    pub start: usize,
}

impl Rows {
    /// One past the highest base.
    fn end(&self) -> usize {
        if self.rows == 0 || self.terms == 0 {
            0
        } else {
            self.start + (self.rows - 1) * self.row + (self.terms - 1) * self.column + 1
        }
    }
}

/// Part of a sum that has buckets of its own.
#[derive(Clone)]
struct Region {
    row: usize,
    window: u32,
    terms: Range<usize>,
}

/// `sum_i scalars[i] * bases[i]`, or the identity if there are no terms.
///
/// The time depends on the largest absolute value, where a scalar above r/2 counts as negative. If the bases are
/// reused, [`msm_bases`] avoids converting them again.
///
/// # Panics
/// If the numbers of bases and scalars differ.
pub fn msm(bases: &[G1Affine], scalars: Scalars<'_>) -> G1Projective {
    let bases = Bases::new(bases);
    msm_bases(&bases, 0..bases.len(), scalars)
}

/// As [`msm`] over the bases of a range.
///
/// # Panics
/// If the range has not as many bases as there are scalars.
pub fn msm_bases(bases: &Bases, range: Range<usize>, scalars: Scalars<'_>) -> G1Projective {
    msm_with_progress(bases, range, scalars, &|_| true).unwrap_or_default()
}

/// A callback that receives, on any thread, the fraction of the work done since its last call. It returns false to
/// cancel.
pub type Progress<'a> = &'a (dyn Fn(f64) -> bool + Sync);

/// As [`msm_bases`], for long MSMs. `None` if `progress` cancels.
///
/// # Panics
/// If the range has not as many bases as there are scalars.
pub fn msm_with_progress(
    bases: &Bases,
    range: Range<usize>,
    scalars: Scalars<'_>,
    progress: Progress<'_>,
) -> Option<G1Projective> {
    assert_eq!(range.len(), scalars.len(), "as many scalars as bases");
    assert!(range.end <= bases.len(), "a term beyond the bases");
    let mut magnitudes = Magnitudes::new(scalars, true);
    if magnitudes.bits == 0 {
        return Some(G1Projective::ZERO);
    }
    let is_scaled = magnitudes.is_scaled;
    let sum = if magnitudes.present < magnitudes.len() / SPARSE
        && bases.table_bits(range.end).is_none()
    {
        let places = magnitudes.compact();
        let near = bases.gather(range.start, &places);
        msm_magnitudes(&near, 0..places.len(), magnitudes, progress)?
    } else {
        msm_magnitudes(bases, range, magnitudes, progress)?
    };
    Some(if is_scaled {
        scalars::unscale(sum)
    } else {
        sum
    })
}

/// Zeros are removed first if at most one in this many scalars is non-zero, because every window would read them
/// again.
const SPARSE: usize = 8;

fn msm_magnitudes(
    bases: &Bases,
    range: Range<usize>,
    magnitudes: Magnitudes<'_>,
    progress: Progress<'_>,
) -> Option<G1Projective> {
    if let Some(c) = bases.table_bits(range.end) {
        let digits = magnitudes.recode(c);
        return in_any_form!(&bases.0, points => points.table_sum(range.start, &digits));
    }
    let rows = Rows {
        rows: 1,
        terms: range.len(),
        row: 0,
        column: 1,
        start: range.start,
    };
    Some(
        row_sums(bases, rows, magnitudes, progress)?
            .into_iter()
            .sum(),
    )
}

/// Several sums of equally many terms each: sum `i` of the result is
/// `sum_j scalars[i * terms + j] * bases[start + i * row + j * column]`.
///
/// # Panics
/// If there are not as many scalars as terms, or a term lies beyond the bases.
pub fn msm_rows(bases: &Bases, rows: Rows, scalars: Scalars<'_>) -> Vec<G1Projective> {
    let terms = rows.rows * rows.terms;
    assert_eq!(terms, scalars.len(), "as many scalars as terms");
    assert!(rows.end() <= bases.len(), "a term beyond the bases");
    let magnitudes = Magnitudes::new(scalars, false);
    if magnitudes.bits == 0 || rows.terms == 0 || rows.rows == 0 {
        return vec![G1Projective::ZERO; rows.rows];
    }
    row_sums(bases, rows, magnitudes, &|_| true).unwrap_or_default()
}

fn row_sums(
    bases: &Bases,
    rows: Rows,
    magnitudes: Magnitudes<'_>,
    progress: Progress<'_>,
) -> Option<Vec<G1Projective>> {
    let c = bases.window_bits(magnitudes.present.div_ceil(rows.rows), magnitudes.bits);
    let digits = magnitudes.recode(c);
    let regions = regions(&rows, &digits);
    let sums =
        in_any_form!(&bases.0, points => points.region_sums(&rows, &digits, &regions, progress))?;
    // Regions lie row by row, windows from the highest down.
    let each = regions.len() / rows.rows;
    let join = |sums: &[G1Projective]| {
        let mut totals = vec![G1Projective::ZERO; sums.len() / each];
        let mut window = digits.windows - 1;
        for (i, region) in regions[..each].iter().enumerate() {
            let bits = (window - region.window) * c;
            in_any_form!(&bases.0, points => points.double(&mut totals, bits));
            window = region.window;
            let of_region = sums.iter().skip(i).step_by(each);
            totals.iter_mut().zip(of_region).for_each(|(t, s)| *t += s);
        }
        totals
    };
    let together = sums.par_chunks(each * TOGETHER);
    Some(together.flat_map_iter(join).collect())
}

/// Sums whose windows are joined together.
const TOGETHER: usize = 64;

/// Terms below which a sum is not split further among threads.
const SPLIT: usize = 1 << 13;

/// All windows of all sums; where those are fewer than threads, terms are split as well.
fn regions(rows: &Rows, digits: &Digits<'_>) -> Vec<Region> {
    let whole = rows.rows * digits.windows as usize;
    let threads = rayon::current_num_threads();
    let parts = if whole < threads {
        threads.min(rows.terms / SPLIT).max(1)
    } else {
        1
    };
    let step = rows.terms.div_ceil(parts);
    let terms: Vec<_> = (0..rows.terms)
        .step_by(step)
        .map(|t| t..rows.terms.min(t + step))
        .collect();
    let mut out = Vec::with_capacity(whole * terms.len());
    for row in 0..rows.rows {
        for window in (0..digits.windows).rev() {
            out.extend(terms.iter().map(|terms| Region {
                row,
                window,
                terms: terms.clone(),
            }));
        }
    }
    out
}
