//! The portable backend: one element per pack, in the representation of arkworks, with the arithmetic of
//! [`crate::words`].

use crate::modulus::{FrMod, Prime};
use crate::sum::Sum;
use crate::twiddles::Levels;
use crate::words::{Arithmetic, add, below_twice, canonical, near, sub, with_arithmetic};
use crate::words::{Constants, Factor, IntegerFactor, Products, Words};
use crate::{Coset, FieldBackend, Fr, Twiddles, invert::batch_invert_serial};

/// Field vectors of arkworks elements. Runs everywhere and is the reference for the other backends.
#[derive(Clone, Copy, Debug, Default)]
pub struct Portable;

fn zip<'a, T, U>(a: &'a mut [T], b: &'a [U]) -> impl Iterator<Item = (&'a mut T, &'a U)> {
    assert_eq!(a.len(), b.len());
    a.iter_mut().zip(b)
}

fn zip3<'a, T, U>(
    dst: &'a mut [T],
    a: &'a [U],
    b: &'a [U],
) -> impl Iterator<Item = (&'a mut T, (&'a U, &'a U))> {
    assert!(dst.len() == a.len() && dst.len() == b.len());
    dst.iter_mut().zip(a.iter().zip(b))
}

fn factor(c: Fr) -> Factor {
    Factor::new::<FrMod>(FrMod::raw(&c))
}

/// Reduces any 256-bit value to an element.
fn element(x: Words) -> Fr {
    FrMod::from_raw(canonical::<FrMod>(x))
}

impl FieldBackend for Portable {
    type Pack = Fr;
    const WIDTH: usize = 1;

    fn load(self, dst: &mut [Fr], src: &[Fr]) {
        dst.copy_from_slice(src);
    }

    fn store(self, dst: &mut [Fr], src: &[Fr]) {
        dst.copy_from_slice(src);
    }

    fn fill(self, dst: &mut [Fr], x: Fr) {
        dst.fill(x);
    }

    fn add(self, dst: &mut [Fr], a: &[Fr], b: &[Fr]) {
        zip3(dst, a, b).for_each(|(d, (a, b))| *d = plus(a, b));
    }

    fn sub(self, dst: &mut [Fr], a: &[Fr], b: &[Fr]) {
        zip3(dst, a, b).for_each(|(d, (a, b))| *d = minus(a, b));
    }

    fn mul(self, dst: &mut [Fr], a: &[Fr], b: &[Fr]) {
        with_arithmetic!(s => zip3(dst, a, b).for_each(|(d, (a, b))| *d = product(s, a, b)))
    }

    fn add_assign(self, dst: &mut [Fr], a: &[Fr]) {
        zip(dst, a).for_each(|(d, a)| *d = plus(d, a));
    }

    fn sub_assign(self, dst: &mut [Fr], a: &[Fr]) {
        zip(dst, a).for_each(|(d, a)| *d = minus(d, a));
    }

    fn mul_assign(self, dst: &mut [Fr], a: &[Fr]) {
        with_arithmetic!(s => zip(dst, a).for_each(|(d, a)| *d = product(s, d, a)))
    }

    fn scale(self, dst: &mut [Fr], c: Fr) {
        let c = factor(c);
        with_arithmetic!(s => dst.iter_mut().for_each(|d| *d = element(s.times::<FrMod>(&c, &d.0 .0))))
    }

    fn add_scalar(self, dst: &mut [Fr], c: Fr) {
        dst.iter_mut().for_each(|d| *d = plus(d, &c));
    }

    fn add_scaled(self, dst: &mut [Fr], a: &[Fr], c: Fr) {
        let c = factor(c);
        with_arithmetic!(s => for (d, a) in zip(dst, a) {
            // Below 2.2 p.
            *d = element(add(s.times::<FrMod>(&c, &a.0 .0), d.0 .0));
        })
    }

    fn add_scaled_integers(self, dst: &mut [Fr], src: &[u64], signed: bool, c: Fr) {
        let shifted = c * Fr::from(1u128 << 64);
        // Branch-free, because the sign is unpredictable.
        let factors = [shifted, -shifted].map(|c| IntegerFactor::new(FrMod::raw(&c)));
        for (d, x) in zip(dst, src) {
            let negative = u64::from(signed) & (x >> 63);
            let magnitude = (x ^ negative.wrapping_neg()).wrapping_add(negative);
            // Below 3 p.
            *d = element(add(
                d.0.0,
                factors[negative as usize].times::<FrMod>(magnitude),
            ));
        }
    }

    fn add_mul(self, dst: &mut [Fr], a: &[Fr], b: &[Fr]) {
        with_arithmetic!(s => for (d, (a, b)) in zip3(dst, a, b) {
            // Below 2.2 p.
            *d = element(add(s.mul::<FrMod>(&a.0 .0, &b.0 .0), d.0 .0));
        })
    }

    fn combine(self, dst: &mut [Fr], sum: &Sum<'_, Fr>) {
        sum.check(dst.len());
        let is_unit = |k: i64| [1, -1].contains(&k);
        let small = sum.small.iter().filter(|(_, k)| !is_unit(*k));
        let multiples = small.map(|(w, k)| (*w, Fr::from(*k)));
        let scaled: Vec<_> = sum.scaled.iter().copied().chain(multiples).collect();
        let products = sum.products.len() + sum.minus.len() + scaled.len();
        // One product is sooner reduced by itself.
        if !(2..=Products::TOGETHER).contains(&products) {
            return sum.plain(self, dst);
        }
        with_arithmetic!(s => combine(s, dst, sum, &scaled))
    }

    fn dot(self, a: &[Fr], b: &[Fr]) -> Fr {
        assert_eq!(a.len(), b.len());
        with_arithmetic!(s => dot(s, a, b))
    }

    fn invert(self, dst: &mut [Fr]) {
        batch_invert_serial::<FrMod>(dst);
    }

    fn fft(self, x: &mut [Fr], twiddles: &Twiddles) {
        assert_eq!(x.len(), twiddles.len);
        with_arithmetic!(s => forward(s, x, &twiddles.forward))
    }

    fn coset_fft(self, x: &mut [Fr], coset: &Coset) {
        assert_eq!(x.len(), coset.len);
        with_arithmetic!(s => forward(s, x, &coset.levels))
    }

    fn ifft(self, x: &mut [Fr], twiddles: &Twiddles) {
        assert_eq!(x.len(), twiddles.len);
        with_arithmetic!(s => inverse(s, x, &twiddles.inverse));
        self.scale(x, twiddles.len_inv);
    }
}

#[inline(always)]
fn plus(a: &Fr, b: &Fr) -> Fr {
    FrMod::from_raw(below_twice::<FrMod>(add(a.0.0, b.0.0)))
}

#[inline(always)]
fn minus(a: &Fr, b: &Fr) -> Fr {
    let positive = sub(add(a.0.0, FrMod::WORDS), &b.0.0);
    FrMod::from_raw(below_twice::<FrMod>(positive))
}

fn product<A: Arithmetic>(s: A, a: &Fr, b: &Fr) -> Fr {
    // Below 1.2 p.
    let x = s.mul::<FrMod>(&a.0.0, &b.0.0);
    FrMod::from_raw(below_twice::<FrMod>(x))
}

/// The sum, where `scaled` has its small coefficients other than 1 and -1 as well.
fn combine<A: Arithmetic>(s: A, dst: &mut [Fr], sum: &Sum<'_, Fr>, scaled: &[(&[Fr], Fr)]) {
    let constant = FrMod::raw(&sum.constant);
    for (i, d) in dst.iter_mut().enumerate() {
        let mut wide = Products::default();
        for (a, b) in sum.products {
            s.add_product(&mut wide, &a[i].0.0, &b[i].0.0);
        }
        for (a, b) in sum.minus {
            s.add_product(&mut wide, &a[i].0.0, &sub(FrMod::WORDS, &b[i].0.0));
        }
        for (a, c) in scaled {
            s.add_product(&mut wide, &a[i].0.0, &c.0.0);
        }
        // Each step from below 1.17 p.
        let mut total = add(near::<FrMod>(s.reduce::<FrMod>(&wide)), constant);
        for (w, k) in sum.small {
            total = match k {
                1 => add(near::<FrMod>(total), w[i].0.0),
                -1 => sub(add(near::<FrMod>(total), FrMod::WORDS), &w[i].0.0),
                _ => continue,
            };
        }
        *d = element(total);
    }
}

fn dot<A: Arithmetic>(s: A, a: &[Fr], b: &[Fr]) -> Fr {
    let some = |(a, b): (&[Fr], &[Fr])| {
        let mut sum = Products::default();
        for (a, b) in a.iter().zip(b) {
            s.add_product(&mut sum, &a.0.0, &b.0.0);
        }
        element(s.reduce::<FrMod>(&sum))
    };
    let chunks = a.chunks(Products::TOGETHER);
    chunks.zip(b.chunks(Products::TOGETHER)).map(some).sum()
}

/// Between levels, elements are any values below 4.2 p.
fn forward<A: Arithmetic>(s: A, x: &mut [Fr], levels: &Levels) {
    for level in 0..levels.starts.len() {
        let half = x.len() >> (level + 1);
        for (block, c) in x.chunks_exact_mut(2 * half).zip(levels.prepared(level)) {
            let (lo, hi) = block.split_at_mut(half);
            for (lo, hi) in lo.iter_mut().zip(hi) {
                s.butterfly::<FrMod>(&mut lo.0.0, &mut hi.0.0, &c);
            }
        }
    }
    x.iter_mut().for_each(|x| *x = element(x.0.0));
}

/// Without the factor 1/n. Between levels, elements are any values below `p + 2^251`.
fn inverse<A: Arithmetic>(s: A, x: &mut [Fr], levels: &Levels) {
    for level in (0..levels.starts.len()).rev() {
        let half = x.len() >> (level + 1);
        // The factor of the first block is 1: a fifth of all in a lane of 1,024.
        let (lo, hi) = x[..2 * half].split_at_mut(half);
        for (lo, hi) in lo.iter_mut().zip(hi) {
            let (a, b) = (lo.0.0, hi.0.0);
            lo.0.0 = near::<FrMod>(add(a, b));
            hi.0.0 = near::<FrMod>(sub(add(a, FrMod::TWO), &b));
        }
        let blocks = x.chunks_exact_mut(2 * half).zip(levels.prepared(level));
        for (block, c) in blocks.skip(1) {
            let (lo, hi) = block.split_at_mut(half);
            for (lo, hi) in lo.iter_mut().zip(hi) {
                s.inverse_butterfly::<FrMod>(&mut lo.0.0, &mut hi.0.0, &c);
            }
        }
    }
}
