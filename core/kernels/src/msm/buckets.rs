//! Buckets as sorted lists of points.

use super::batch_add::{bucket_sums, list_sums};
use super::lists::{self, Lists};
use super::{Adder, Digits, NEGATIVE, Progress, Region, Rows};
use crate::{G1Affine, G1Projective, memory};
use ark_ff::AdditiveGroup;
use rayon::prelude::*;
use std::borrow::Cow;
use zeroize::Zeroize;

/// Terms that are sorted together, unless a single region has more.
const TASK: usize = 1 << 15;

/// The maximum number of points that are sorted together when summing by code. Longer lists would not fit in cache.
const JOINED: usize = 1 << 20;

/// Buckets of a set below which their sum is not split further.
const FEW: usize = 64;

/// Points in the form that an [`Adder`] adds.
pub(super) struct Points<A: Adder> {
    adder: A,
    points: Vec<A::Point>,
    /// Whether the identity is among them.
    identities: bool,
    table: Option<Table<A>>,
}

/// Precomputed multiples of the first points for every window, so that one set of buckets serves all windows.
struct Table<A: Adder> {
    /// Bits of a window.
    c: u32,
    /// How many points.
    n: usize,
    /// `2^(c w)` times point `i` at `w * n + i`.
    multiples: Vec<A::Point>,
}

/// Regions whose buckets are numbered one after the other and filled together.
struct Task<'a, A: Adder> {
    adder: A,
    points: &'a [A::Point],
    /// The stride between the points of consecutive terms.
    step: usize,
    identities: bool,
    digits: &'a Digits<'a>,
    regions: &'a [Region],
    /// For each region the first bucket, the first digit and the first point.
    starts: Vec<[usize; 3]>,
    /// Number of buckets.
    count: usize,
}

impl<A: Adder> Points<A> {
    pub fn new(adder: A, points: &[G1Affine]) -> Self {
        assert!(points.len() < NEGATIVE as usize, "fewer than 2^31 points");
        let mut converted = memory::vec(points.len(), A::IDENTITY);
        let pairs = converted.par_iter_mut().zip(points);
        pairs.for_each(|(converted, point)| *converted = A::from_affine(point));
        Points {
            adder,
            identities: converted.par_iter().any(A::is_identity),
            points: converted,
            table: None,
        }
    }

    /// The points at some places from `start` on.
    pub fn at_places(&self, start: usize, places: &[u32]) -> Self {
        let point = |i: &u32| self.points[start + *i as usize];
        Points {
            adder: self.adder,
            points: places.iter().map(point).collect(),
            identities: self.identities,
            table: None,
        }
    }

    /// Sums the points into `count` groups. Each list is a start index and one code per point: its group plus one, or
    /// 0 for none.
    pub fn joined(&self, lists: &[(usize, &[u32])], count: usize) -> Self {
        let terms = lists.iter().map(|list| list.1.len()).max().unwrap_or(0);
        // Parts of the points are sorted by themselves, as many as there are threads or more, where that takes longer
        // than one more addition to each sum.
        let most = lists.len() * terms / (8 * count.max(1));
        let parts = rayon::current_num_threads().max(terms / JOINED);
        let parts = parts.min(most).max(1);
        let step = terms.div_ceil(parts).max(1);
        let of_part = |from: usize| {
            let parts = lists.iter().map(|(start, codes)| {
                let range = from.min(codes.len())..codes.len().min(from + step);
                let (point, mut codes) = (start + range.start, Cow::from(&codes[range]));
                if self.identities {
                    leave_out_identities::<A>(codes.to_mut(), &self.points[point..]);
                }
                (point, codes)
            });
            let parts: Vec<_> = parts.collect();
            let digits = parts.iter().map(|(point, codes)| lists::Digits {
                codes,
                bucket: 0,
                point: *point,
                step: 1,
            });
            let digits: Vec<_> = digits.collect();
            let lists = Lists::new(&digits, count, A::PACK);
            bucket_sums(self.adder, &self.points, &lists, count)
        };
        let starts: Vec<usize> = (0..terms.max(1)).step_by(step).collect();
        let mut sums: Vec<Vec<A::Point>> = starts.into_par_iter().map(of_part).collect();
        let points = match sums.len() {
            1 => sums.remove(0),
            _ => self.add_up(&sums.concat(), count),
        };
        Points {
            adder: self.adder,
            identities: points.iter().any(A::is_identity),
            points,
            table: None,
        }
    }

    /// The sum of points `i`, `i + count`, `i + 2 count` and so on, for each `i` below `count`.
    fn add_up(&self, points: &[A::Point], count: usize) -> Vec<A::Point> {
        let mut codes: Vec<u32> = (0..points.len()).map(|i| (i % count) as u32 + 1).collect();
        leave_out_identities::<A>(&mut codes, points);
        let all = lists::Digits {
            codes: &codes,
            bucket: 0,
            point: 0,
            step: 1,
        };
        let lists = Lists::new(&[all], count, A::PACK);
        bucket_sums(self.adder, points, &lists, count)
    }

    /// [`super::Bases::sums`]
    pub fn sums(&self, terms: &[u32], length: usize) -> Vec<G1Affine> {
        assert!(!self.identities, "no identity among the points");
        let mut lists = Lists::of_equal_length(terms, length, A::PACK);
        let sums = list_sums(self.adder, &self.points, &lists);
        lists.codes.zeroize();
        sums.iter().map(A::to_affine).collect()
    }

    /// The same points, with a table of the first `n`.
    pub fn with_table(self, multiples: &[G1Affine], n: usize, c: u32) -> Self {
        let multiples = Points::new(self.adder, multiples).points;
        let table = Some(Table { c, n, multiples });
        Points { table, ..self }
    }

    /// Bits of a window of the table, if there is one of the first `n` points.
    pub fn table_bits(&self, n: usize) -> Option<u32> {
        let table = self.table.as_ref().filter(|table| n <= table.n);
        table.map(|table| table.c)
    }

    /// The sum over the points from `start` on by the table, whose windows the digits have.
    pub fn table_sum(&self, start: usize, digits: &Digits<'_>) -> Option<G1Projective> {
        let table = self.table.as_ref()?;
        let windows = 0..digits.windows;
        let regions = windows.map(|window| Region {
            row: 0,
            window,
            terms: 0..digits.len(),
        });
        let regions: Vec<_> = regions.collect();
        let multiples = |w: u32| w as usize * table.n + start;
        let task = Task {
            adder: self.adder,
            points: &table.multiples,
            step: 1,
            identities: self.identities,
            digits,
            regions: &regions,
            starts: regions
                .iter()
                .map(|r| [0, 0, multiples(r.window)])
                .collect(),
            count: regions
                .iter()
                .map(|r| digits.buckets(r.window))
                .max()
                .unwrap_or(0),
        };
        task.weigh(&[(0, task.count)]).pop()
    }

    /// [`Adder::double`]
    pub fn double(&self, points: &mut [G1Projective], times: u32) {
        self.adder.double(points, times);
    }

    /// [`Adder::BUCKET_WEIGHT`]
    pub fn bucket_weight(&self) -> f64 {
        A::BUCKET_WEIGHT
    }

    pub fn len(&self) -> usize {
        self.points.len()
    }

    pub fn get(&self, i: usize) -> G1Affine {
        A::to_affine(&self.points[i])
    }

    /// The weighted sum of the buckets of each region. `None` if `progress` cancels.
    pub fn region_sums(
        &self,
        rows: &Rows,
        digits: &Digits<'_>,
        regions: &[Region],
        progress: Progress<'_>,
    ) -> Option<Vec<G1Projective>> {
        let terms = regions.first().map_or(1, |r| r.terms.len());
        let together = regions.par_chunks((TASK / terms).max(1));
        let sums = together.map(|of| {
            let sums = self.task(rows, digits, of).sums();
            progress(of.len() as f64 / regions.len() as f64).then_some(sums)
        });
        Some(sums.collect::<Option<Vec<_>>>()?.concat())
    }

    fn task<'a>(
        &'a self,
        rows: &Rows,
        digits: &'a Digits<'a>,
        regions: &'a [Region],
    ) -> Task<'a, A> {
        let mut count = 0;
        let start = |region: &Region| {
            let bucket = count;
            count += digits.buckets(region.window);
            let digit = region.row * rows.terms + region.terms.start;
            let point = rows.start + region.row * rows.row + region.terms.start * rows.column;
            [bucket, digit, point]
        };
        let starts = regions.iter().map(start).collect();
        Task {
            adder: self.adder,
            points: &self.points,
            step: rows.column,
            identities: self.identities,
            digits,
            regions,
            starts,
            count,
        }
    }
}

fn leave_out_identities<'a, A: Adder>(
    codes: &mut [u32],
    points: impl IntoIterator<Item = &'a A::Point>,
) where
    A::Point: 'a,
{
    for (code, point) in codes.iter_mut().zip(points) {
        if A::is_identity(point) {
            *code = 0;
        }
    }
}

impl<A: Adder> Task<'_, A> {
    /// The weighted sum of the buckets of each region.
    fn sums(&self) -> Vec<G1Projective> {
        let pairs = self.regions.iter().zip(&self.starts);
        let sets: Vec<_> = pairs
            .map(|(region, [start, ..])| (*start, self.digits.buckets(region.window)))
            .collect();
        self.weigh(&sets)
    }

    /// The points of all regions sorted into buckets.
    fn lists(&self) -> Lists {
        let mut all = memory::vec(self.regions.iter().map(|r| r.terms.len()).sum(), 0);
        let mut rest = &mut all[..];
        let mut lists = Vec::with_capacity(self.regions.len());
        for (region, [bucket, digit, point]) in self.regions.iter().zip(&self.starts) {
            let (codes, after) = rest.split_at_mut(region.terms.len());
            rest = after;
            self.digits.window(region.window, *digit, codes);
            if self.identities {
                leave_out_identities::<A>(codes, self.points[*point..].iter().step_by(self.step));
            }
            lists.push(lists::Digits {
                codes,
                bucket: *bucket,
                point: *point,
                step: self.step,
            });
        }
        Lists::new(&lists, self.count, A::PACK)
    }

    /// The weighted sum of each set of buckets, given by start and length.
    ///
    /// The weight of bucket `i 2^h + j` is split. The buckets are summed once by j and once by i, and only those few
    /// sums are weighted, by j and by `i 2^h`. Most of the work is then two batched affine additions per bucket.
    fn weigh(&self, sets: &[(usize, usize)]) -> Vec<G1Projective> {
        let lists = self.lists();
        let most = sets.iter().map(|(_, n)| *n).max().unwrap_or(0);
        if most < FEW {
            let buckets = bucket_sums(self.adder, self.points, &lists, self.count);
            return self.weigh_few(&buckets, sets);
        }
        let half = most.ilog2().div_ceil(2);
        let low = (1 << half) - 1;
        let mut parts = Vec::with_capacity(2 * sets.len());
        // For each bucket the codes of its two parts.
        let mut codes_of = vec![[0; 2]; self.count];
        let mut count = 0;
        for (start, n) in sets {
            let code = |part: usize, first: usize| if part > 0 { (first + part) as u32 } else { 0 };
            for (k, codes) in (1..).zip(&mut codes_of[*start..start + n]) {
                *codes = [code(k & low, count), code(k >> half, count + low)];
            }
            parts.extend([(count, low), (count + low, n >> half)]);
            count += low + (n >> half);
        }
        // The sums stay in the order of their lists.
        let sums = list_sums(self.adder, self.points, &lists);
        let codes = |part: usize| {
            let pairs = lists.buckets.iter().zip(&sums);
            let code = pairs.map(|(bucket, sum)| match A::is_identity(sum) {
                true => 0,
                false => codes_of[*bucket as usize][part],
            });
            code.collect::<Vec<u32>>()
        };
        let codes = [codes(0), codes(1)];
        let digits = codes.each_ref().map(|codes| lists::Digits {
            codes,
            bucket: 0,
            point: 0,
            step: 1,
        });
        let lists = Lists::new(&digits, count, A::PACK);
        let sums = bucket_sums(self.adder, &sums, &lists, count);
        let weighed = self.weigh_few(&sums, &parts);
        let (pairs, _) = weighed.as_chunks::<2>();
        let mut high: Vec<G1Projective> = pairs.iter().map(|pair| pair[1]).collect();
        self.adder.double(&mut high, half);
        let low = pairs.iter().map(|pair| pair[0]);
        low.zip(high).map(|(low, high)| low + high).collect()
    }

    /// The same by running sums, in parts whose size is a power of two. Each part contributes its own weighted sum,
    /// plus its plain sum times the number of buckets below it.
    fn weigh_few(&self, buckets: &[A::Point], sets: &[(usize, usize)]) -> Vec<G1Projective> {
        let parts = (16 / sets.len()).max(1);
        let mut runs = Vec::new();
        let mut shapes = Vec::new();
        for (start, n) in sets {
            let part = n.div_ceil(parts).next_power_of_two();
            shapes.push((n.div_ceil(part), part));
            runs.extend((0..*n).step_by(part).map(|k| (start + k, part.min(n - k))));
        }
        let sums = self.adder.weighted_sums(buckets, &runs);
        let mut rest = &sums[..];
        let join = |(parts, part): (usize, usize)| {
            let (mine, after) = rest.split_at(parts);
            rest = after;
            // sum_j j R_j, the plain sums by their part's number.
            let (mut running, mut numbered) = (G1Projective::ZERO, G1Projective::ZERO);
            for (plain, _) in mine.iter().skip(1).rev() {
                running += plain;
                numbered += running;
            }
            for _ in 0..part.trailing_zeros() {
                numbered.double_in_place();
            }
            let weighted = mine.iter().map(|(_, weighted)| *weighted);
            numbered + weighted.sum::<G1Projective>()
        };
        shapes.into_iter().map(join).collect()
    }
}
