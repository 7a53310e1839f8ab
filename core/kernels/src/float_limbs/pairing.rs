//! Multi-pairings. The Miller loop has one pair of points per lane. In the final exponentiation, the lanes hold half
//! of the value's coefficients.
//!
//! Every coefficient is settled again after each step, to at most 0.501 p in absolute value. The bounds also allow
//! for the inputs, which are at most p.

use super::affine::products_of;
use super::field::{E, each};
use super::vector::{LANES, Lanes};
use super::{Simd, kernels};
use crate::Fq;
use crate::modulus::FqMod;
use crate::pairing::simd::{Line, X, coefficients, from_coefficients, power_of_p};
use ark_bn254::{Config, Fq2, Fq12};
use ark_ec::bn::BnConfig;
use ark_ff::{AdditiveGroup, CyclotomicMultSubgroup, Field};

/// Elements of Fq2: the real parts, the imaginary parts, and the negated imaginary parts.
type Part = [Lanes; 3];

/// Elements of Fq12 = Fq2(w) with w^6 = 9 + i, by powers of w.
type Fq12Lanes = [Part; 6];

/// The multi-Miller loop. Each pair holds the lines of a G2 point, and x/y and 1/y of a G1 point.
pub(crate) fn miller(s: Simd, pairs: &[(&[Line], (Fq, Fq))]) -> Fq12 {
    // SAFETY: the `Simd` argument proves that the CPU has the kernel's target features.
    let values = unsafe { loops(s, pairs) };
    values.iter().product()
}

/// `f` to the power `2 x (6 x^2 + 3 x + 1) (p^4 - p^2 + 1) / r`, of an `f` whose order divides p^4 - p^2 + 1:
/// Fuentes-Castaneda, Knapp and Rodriguez-Henriquez, "Faster hashing to G2", section 4, in the steps of arkworks.
pub(crate) fn hard_part(s: Simd, f: &Fq12) -> Fq12 {
    let y0 = power(s, f);
    let y1 = y0.cyclotomic_square();
    let y3 = y1.cyclotomic_square() * y1;
    let y4 = power(s, &y3);
    let y6 = conjugate(power(s, &y4.cyclotomic_square()));
    let y8 = y6 * y4 * conjugate(y3);
    let y9 = y8 * y1;
    let y11 = y8 * y4 * f;
    power_of_p(y9, 1) * y11 * power_of_p(y8, 2) * power_of_p(conjugate(*f) * y9, 3)
}

/// `f` to the power -x, of the curve's parameter x; `f` as for [`hard_part`].
fn power(s: Simd, f: &Fq12) -> Fq12 {
    let inverse = conjugate(*f);
    let (mut y, mut waiting) = (*f, 0);
    for digit in X.iter().rev().skip_while(|digit| **digit == 0).skip(1) {
        waiting += 1;
        if *digit != 0 {
            // SAFETY: the `Simd` argument proves that the CPU has the kernel's target features.
            y = unsafe { squares(s, &y, waiting) } * if *digit > 0 { *f } else { inverse };
            waiting = 0;
        }
    }
    // SAFETY: the `Simd` argument proves that the CPU has the kernel's target features.
    conjugate(unsafe { squares(s, &y, waiting) })
}

fn conjugate(mut x: Fq12) -> Fq12 {
    x.conjugate_in_place();
    x
}

#[allow(clippy::inline_always)] // as for the field
impl Simd {
    #[inline(always)]
    fn part(self, re: &E, im: &E) -> Part {
        let mut part = Part::default();
        self.store(&mut part[0], *re);
        self.store(&mut part[1], *im);
        self.store(&mut part[2], self.sub(&self.zero(), im));
        part
    }

    /// `3 a`, settled.
    #[inline(always)]
    fn triple(self, a: &E) -> E {
        self.settle::<FqMod>(self.add(a, &self.add(a, a)))
    }

    /// `(9 + i) a`
    #[inline(always)]
    fn wrapped(self, a: &Part) -> Part {
        let (re, im) = (self.load(&a[0]), self.load(&a[1]));
        let nine = [
            self.triple(&self.triple(&re)),
            self.triple(&self.triple(&im)),
        ];
        self.part(
            &self.settle::<FqMod>(self.sub(&nine[0], &im)),
            &self.settle::<FqMod>(self.add(&nine[1], &re)),
        )
    }

    /// `2 a`
    #[inline(always)]
    fn doubled(self, a: &Part) -> Part {
        let (re, im) = (self.load(&a[0]), self.load(&a[1]));
        self.part(
            &self.settle::<FqMod>(self.add(&re, &re)),
            &self.settle::<FqMod>(self.add(&im, &im)),
        )
    }
}

kernels! {
    fn loops(s: Simd, pairs: &[(&[Line], (Fq, Fq))]) -> [Fq12; LANES] {
        let (zero, one) = (s.zero(), s.broadcast(s.splat::<FqMod>(Fq::ONE)));
        let mut f = [s.part(&zero, &zero); 6];
        f[0] = s.part(&one, &zero);
        let mut next = 0;
        let digits = Config::ATE_LOOP_COUNT;
        for digit in digits[..digits.len() - 1].iter().rev() {
            if next > 0 {
                f = square(s, &f);
            }
            for _ in 0..=digit.abs() {
                f = by_lines(s, f, pairs, next);
                next += 1;
            }
        }
        for _ in 0..2 {
            f = by_lines(s, f, pairs, next);
            next += 1;
        }
        let mut parts = [[[Fq::ZERO; LANES]; 2]; 6];
        for (to, part) in parts.iter_mut().zip(&f) {
            *to = [s.export::<FqMod>(&s.load(&part[0])), s.export::<FqMod>(&s.load(&part[1]))];
        }
        std::array::from_fn(|l| from_coefficients(parts.map(|[re, im]| Fq2::new(re[l], im[l]))))
    }

    /// Multiplies `f` by the line at this index of each pair.
    fn by_lines(s: Simd, mut f: Fq12Lanes, pairs: &[(&[Line], (Fq, Fq))], number: usize) -> Fq12Lanes {
        for pairs in pairs.chunks(LANES) {
            // Lanes without a pair have the line 1.
            let (mut line, mut scales) = ([[Fq::ZERO; LANES]; 4], [[Fq::ZERO; LANES]; 2]);
            for (l, (lines, (by_x, by_y))) in pairs.iter().enumerate() {
                (scales[0][l], scales[1][l]) = (*by_x, *by_y);
                for (to, x) in line.iter_mut().zip(lines[number]) {
                    to[l] = x;
                }
            }
            let (x, y) = (s.import::<FqMod>(&scales[0]), s.import::<FqMod>(&scales[1]));
            let [a0, a1] = products_of(s, [&s.import::<FqMod>(&line[0]), &s.import::<FqMod>(&line[1])], [&x, &x]);
            let [b0, b1] = products_of(s, [&s.import::<FqMod>(&line[2]), &s.import::<FqMod>(&line[3])], [&y, &y]);
            let a = s.part(&s.settle::<FqMod>(a0), &s.settle::<FqMod>(a1));
            let b = s.part(&s.settle::<FqMod>(b0), &s.settle::<FqMod>(b1));
            let (a_wrapped, b_wrapped) = (s.wrapped(&a), s.wrapped(&b));
            let before = f;
            for (k, to) in f.iter_mut().enumerate() {
                let a = if k < 1 { &a_wrapped } else { &a };
                let b = if k < 3 { &b_wrapped } else { &b };
                sum(s, to, &[(&before[(k + 5) % 6], a), (&before[(k + 3) % 6], b)], &before[k]);
            }
        }
        f
    }

    fn square(s: Simd, f: &Fq12Lanes) -> Fq12Lanes {
        // Each by 1 and by w^6, and twice that.
        let mut by = [[[Part::default(); 6]; 2]; 2];
        for k in 0..6 {
            by[0][0][k] = f[k];
            by[0][1][k] = s.doubled(&f[k]);
            if k > 2 {
                by[1][0][k] = s.wrapped(&f[k]);
                by[1][1][k] = s.doubled(&by[1][0][k]);
            }
        }
        let none = Part::default();
        let mut out = [none; 6];
        for (k, to) in out.iter_mut().enumerate() {
            let mut terms = [(&none, &none); 4];
            let mut n = 0;
            for i in 0..6 {
                let j = (k + 6 - i) % 6;
                if i <= j {
                    terms[n] = (&f[i], &by[usize::from(i + j > 5)][usize::from(i < j)][j]);
                    n += 1;
                }
            }
            sum(s, to, &terms[..n], &none);
        }
        out
    }

    /// Sets a coefficient to the sum of these products, four at most, and `more`. Two are reduced together, to at most
    /// 1.02 p.
    #[inline(never)]
    fn sum(s: Simd, to: &mut Part, products: &[(&Part, &Part)], more: &Part) {
        let (mut re, mut im) = (s.load(&more[0]), s.load(&more[1]));
        for products in products.chunks(2) {
            let mut wide = s.starts(2 * products.len());
            for (a, b) in products {
                wide = s.mul_wide(wide, &a[0], &s.load(&b[0]));
                wide = s.mul_wide(wide, &a[2], &s.load(&b[1]));
            }
            re = s.add(&re, &s.reduce_product::<FqMod>(wide));
            let mut wide = s.starts(2 * products.len());
            for (a, b) in products {
                wide = s.mul_wide(wide, &a[0], &s.load(&b[1]));
                wide = s.mul_wide(wide, &a[1], &s.load(&b[0]));
            }
            im = s.add(&im, &s.reduce_product::<FqMod>(wide));
        }
        *to = s.part(&s.settle::<FqMod>(re), &s.settle::<FqMod>(im));
    }

    /// Squares an element this many times, whose order divides p^4 - p^2 + 1: Granger and Scott, "Faster squaring in the
    /// cyclotomic subgroup of sixth degree extensions", 2010.
    ///
    /// With v = w^3 the element is `x_0 + x_1 w + x_2 w^2` of three numbers `a_k + b_k v`, one per lane. Of their squares
    /// `p_k + q_k v` its own has `3 p_0 - 2 a_0`, `3 w^6 q_2 + 2 a_1` and `3 p_1 - 2 a_2` for a, and `3 q_0 + 2 b_0`,
    /// `3 p_2 - 2 b_1` and `3 q_1 + 2 b_2` for b.
    fn squares(s: Simd, f: &Fq12, times: usize) -> Fq12 {
        let mut lanes = [[Fq::ZERO; LANES]; 4];
        for (k, x) in coefficients(f).into_iter().enumerate() {
            let at = k / 3 * 2;
            (lanes[at][k % 3], lanes[at + 1][k % 3]) = (x.c0, x.c1);
        }
        let mut signs = [2.0; LANES];
        (signs[0], signs[2]) = (-2.0, -2.0);
        let signs = s.load_doubles(&signs);
        let mut a = s.part(&s.import::<FqMod>(&lanes[0]), &s.import::<FqMod>(&lanes[1]));
        let mut b = s.part(&s.import::<FqMod>(&lanes[2]), &s.import::<FqMod>(&lanes[3]));
        let none = Part::default();
        for _ in 0..times {
            let (mut p, mut q) = (none, none);
            sum(s, &mut p, &[(&a, &a), (&b, &s.wrapped(&b))], &none);
            sum(s, &mut q, &[(&a, &s.doubled(&b))], &none);
            let q_wrapped = s.wrapped(&q);
            let (mut to_a, mut to_b) = (none, none);
            for i in 0..2 {
                for digit in 0..5 {
                    let (p, q, wrapped) = (&p[i].0[digit], &q[i].0[digit], &q_wrapped[i].0[digit]);
                    to_a[i].0[digit][..3].copy_from_slice(&[p[0], wrapped[2], p[1]]);
                    to_b[i].0[digit][..3].copy_from_slice(&[q[0], p[2], q[1]]);
                }
            }
            let mut next = [[s.zero(); 2]; 2];
            for i in 0..2 {
                let (old, new) = (s.load(&a[i]), s.load(&to_a[i]));
                let new = s.add(&new, &s.add(&new, &new));
                next[0][i] = s.settle::<FqMod>(each!(|I| s.fma(old[I], signs, new[I])));
                let (old, new) = (s.load(&b[i]), s.load(&to_b[i]));
                let new = s.add(&new, &s.add(&new, &new));
                next[1][i] = s.settle::<FqMod>(each!(|I| s.fnma(old[I], signs, new[I])));
            }
            a = s.part(&next[0][0], &next[0][1]);
            b = s.part(&next[1][0], &next[1][1]);
        }
        let [a0, a1] = [s.export::<FqMod>(&s.load(&a[0])), s.export::<FqMod>(&s.load(&a[1]))];
        let [b0, b1] = [s.export::<FqMod>(&s.load(&b[0])), s.export::<FqMod>(&s.load(&b[1]))];
        from_coefficients(std::array::from_fn(|k| match k {
            0..3 => Fq2::new(a0[k], a1[k]),
            _ => Fq2::new(b0[k - 3], b1[k - 3]),
        }))
    }
}
