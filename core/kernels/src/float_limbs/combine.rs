//! Evaluates a [`Sum`]. Several products share one reduction, and small multiples need no Montgomery reduction.

use super::field::{Columns, E, TOGETHER, each};
use super::vector::Lanes;
use super::{Simd, kernels};
use crate::Fr;
use crate::modulus::FrMod;
use crate::sum::{MAX_PRODUCTS, Sum};

/// A [`Sum`] in digits.
struct Digits<'a> {
    sum: &'a Sum<'a, Lanes>,
    scaled: [[f64; 5]; MAX_PRODUCTS],
    constant: Option<[f64; 5]>,
    /// How many small coefficients are neither 1 nor -1.
    multiples: usize,
}

/// `dst`, as [`crate::FieldBackend::combine`] describes it.
pub(super) fn combine(s: Simd, dst: &mut [Lanes], sum: &Sum<'_, Lanes>) {
    sum.check(dst.len());
    let mut scaled = [[0.0; 5]; MAX_PRODUCTS];
    for (to, (_, c)) in scaled.iter_mut().zip(sum.scaled) {
        *to = s.splat::<FrMod>(*c);
    }
    let constant = (sum.constant != Fr::default()).then(|| s.splat::<FrMod>(sum.constant));
    let digits = Digits {
        sum,
        scaled,
        constant,
        multiples: sum.small.iter().filter(|(_, k)| !is_unit(*k)).count(),
    };
    // SAFETY: the `Simd` argument proves that the CPU has the kernel's target features.
    unsafe { run(s, dst, &digits) }
}

fn is_unit(k: i64) -> bool {
    k.unsigned_abs() == 1
}

/// A running sum that is settled before it would exceed its bound.
struct Accumulator {
    sum: E,
    /// A bound on its absolute value, in hundredths of p.
    size: usize,
}

/// Sizes of a settled element, of one that was settled just now, and of what [`Simd::settle`] takes.
const SETTLED: usize = 105;
const FRESH: usize = 51;
const MOST: usize = 420;

/// Products that are reduced together.
struct Group {
    columns: Columns,
    /// How many are in the columns, and how many are still to come.
    inside: usize,
    left: usize,
}

#[allow(clippy::inline_always)] // as for the field
impl Simd {
    /// `total + x`, x normal. What is added has at least 105 hundredths, so that no more than four come together.
    #[inline(always)]
    fn gain(self, total: &mut Accumulator, x: &E, size: usize) {
        if total.size + size > MOST {
            total.sum = self.settle::<FrMod>(total.sum);
            total.size = FRESH;
        }
        total.sum = self.add(&total.sum, x);
        total.size += size;
    }

    /// Adds `a b`. Of n products the sum, reduced, is at most `(1.05^2 n / 2.645 + 0.63) p`.
    #[inline(always)]
    fn take(self, group: &mut Group, total: &mut Accumulator, a: &Lanes, b: &E) {
        if group.inside == 0 {
            group.columns = self.starts(group.left.min(TOGETHER));
        }
        group.columns = self.mul_wide(group.columns, a, b);
        group.inside += 1;
        group.left -= 1;
        if group.inside == TOGETHER || group.left == 0 {
            let reduced = self.reduce_product::<FrMod>(group.columns);
            self.gain(total, &reduced, 42 * group.inside + 63);
            group.inside = 0;
        }
    }
}

kernels! {
    fn run(s: Simd, dst: &mut [Lanes], digits: &Digits<'_>) {
        let Digits { sum, scaled, constant, multiples } = digits;
        let start = match constant {
            Some(constant) => (s.broadcast(*constant), SETTLED),
            None => (s.zero(), 0),
        };
        let products = sum.products.len() + sum.minus.len() + sum.scaled.len();
        if let (0, [(a, k @ (1 | -1))]) = (products, sum.small) {
            // The most frequent sums: of a column and a constant.
            let sign = s.set(*k as f64);
            for (d, a) in dst.iter_mut().zip(*a) {
                let a = s.load(a);
                s.store(d, s.settle::<FrMod>(each!(|I| s.fma(a[I], sign, start.0[I]))));
            }
            return;
        }
        for (i, d) in dst.iter_mut().enumerate() {
            let mut total = Accumulator { sum: start.0, size: start.1 };
            let mut group = Group { columns: s.starts(0), inside: 0, left: products };
            for (a, b) in sum.products {
                s.take(&mut group, &mut total, &a[i], &s.load(&b[i]));
            }
            for (a, b) in sum.minus {
                let minus = s.sub(&s.zero(), &s.load(&b[i]));
                s.take(&mut group, &mut total, &a[i], &minus);
            }
            for ((a, _), c) in sum.scaled.iter().zip(scaled) {
                s.take(&mut group, &mut total, &a[i], &s.broadcast(*c));
            }
            if *multiples > 0 {
                let mut columns = s.multiples_from(*multiples);
                for (a, k) in sum.small.iter().filter(|(_, k)| !is_unit(*k)) {
                    columns = s.add_halves(columns, &a[i], s.set(*k as f64));
                }
                s.gain(&mut total, &s.reduce_multiples::<FrMod>(columns), SETTLED);
            }
            for (a, k) in sum.small.iter().filter(|(_, k)| is_unit(*k)) {
                let a = s.load(&a[i]);
                let a = if *k > 0 { a } else { s.sub(&s.zero(), &a) };
                s.gain(&mut total, &a, SETTLED);
            }
            s.store(d, s.settle::<FrMod>(total.sum));
        }
    }
}
