//! The [`FieldBackend`] implementation for floating-point limbs.

use super::field::{E, TOGETHER};
use super::vector::{LANES, Lanes};
use super::{Simd, cached_coset_table, cached_tables, combine, fft, kernels};
use crate::invert::batch_invert_serial;
use crate::modulus::FrMod;
use crate::simd::{assert_same_len, enter, vector_kernels, vectors};
use crate::sum::Sum;
use crate::twiddles::Levels;
use crate::{Coset, FieldBackend, Fr, Portable, Twiddles};
use ark_ff::Field;

/// Field vectors in floating-point digits. [`Vectors::detect`] gives one where the CPU allows.
#[derive(Clone, Copy, Debug)]
pub struct Vectors(Simd);

impl Vectors {
    /// Returns the backend if the CPU supports it.
    pub fn detect() -> Option<Self> {
        Simd::detect().map(Vectors)
    }

    pub(crate) fn simd(self) -> Simd {
        self.0
    }
}

/// The twiddle factors of each FFT level, in packs.
pub(crate) struct Factors {
    pub packs: Vec<Lanes>,
    /// Where the packs of each level begin.
    pub starts: Vec<usize>,
}

/// The tables for FFTs of at least two packs.
pub(crate) struct Table {
    pub factors: Factors,
    /// Five for each factor, as [`Simd::times`] takes it; for the levels between packs.
    pub prepared: Factors,
}

impl Vectors {
    /// `n` factors of each level, at most, in the form that `of` gives them.
    fn factors(self, levels: &Levels, n: usize, of: impl Fn(&[Fr]) -> Vec<Fr>) -> Factors {
        let packs_of = |factors: &[Fr]| {
            let factors = of(&factors[..n.min(factors.len())]);
            let mut packs = vec![Lanes::default(); factors.len().div_ceil(LANES)];
            // SAFETY: the `Simd` argument proves that the CPU has the kernel's target features.
            unsafe { fft::prepare(self.0, &mut packs, &factors) };
            packs
        };
        let shared = levels.starts.iter().all(|start| *start == 0);
        if shared {
            return Factors {
                packs: packs_of(&levels.factors),
                starts: vec![0; levels.starts.len()],
            };
        }
        let (mut packs, mut starts) = (Vec::new(), Vec::new());
        for level in 0..levels.starts.len() {
            starts.push(packs.len());
            packs.extend(packs_of(&levels.level(level)[..1 << level]));
        }
        Factors { packs, starts }
    }

    fn table(self, levels: &Levels) -> Table {
        let packs = (1 << levels.starts.len()) / LANES;
        // Lanes hold 2^255 times an element.
        let least = Fr::from(2u64).pow([255]).inverse().unwrap_or_default();
        let times = [0, 51, 102, 153, 204].map(|bits| least * Fr::from(2u64).pow([bits]));
        let prepared = |x: &[Fr]| x.iter().flat_map(|x| times.map(|t| *x * t)).collect();
        Table {
            factors: self.factors(levels, usize::MAX, <[Fr]>::to_vec),
            prepared: self.factors(levels, packs / 2, prepared),
        }
    }

    fn twiddles(self, twiddles: &Twiddles) -> &[Table; 2] {
        let levels = || [self.table(&twiddles.forward), self.table(&twiddles.inverse)];
        cached_tables(twiddles).get_or_init(levels)
    }

    /// Runs an FFT of fewer than two packs on the portable backend.
    fn short(self, x: &mut [Lanes], f: impl FnOnce(&mut [Fr])) {
        let mut plain = vec![Fr::default(); x.len() * LANES];
        self.store(&mut plain, x);
        f(&mut plain);
        self.load(x, &plain);
    }
}

impl FieldBackend for Vectors {
    vectors!(LANES);

    fn add_scaled_integers(self, dst: &mut [Lanes], src: &[u64], signed: bool, c: Fr) {
        assert_same_len(dst.len() * Self::WIDTH, src.len());
        let digits = [c, c * Fr::from(1u64 << 51)].map(|c| self.0.splat::<FrMod>(c));
        enter!(add_scaled_integers(self, dst, src, signed, &digits))
    }

    fn combine(self, dst: &mut [Lanes], sum: &Sum<'_, Lanes>) {
        combine::combine(self.0, dst, sum);
    }

    fn fft(self, x: &mut [Lanes], twiddles: &Twiddles) {
        assert_same_len(x.len() * Self::WIDTH, twiddles.len);
        if x.len() < 2 {
            return self.short(x, |x| Portable.fft(x, twiddles));
        }
        let [forward, _] = self.twiddles(twiddles);
        // SAFETY: the `Simd` argument proves that the CPU has the kernel's target features.
        unsafe { fft::forward(self.0, x, forward) }
    }

    fn coset_fft(self, x: &mut [Lanes], coset: &Coset) {
        assert_same_len(x.len() * Self::WIDTH, coset.len);
        if x.len() < 2 {
            return self.short(x, |x| Portable.coset_fft(x, coset));
        }
        let table = cached_coset_table(coset).get_or_init(|| self.table(&coset.levels));
        // SAFETY: the `Simd` argument proves that the CPU has the kernel's target features.
        unsafe { fft::forward(self.0, x, table) }
    }

    fn ifft(self, x: &mut [Lanes], twiddles: &Twiddles) {
        assert_same_len(x.len() * Self::WIDTH, twiddles.len);
        if x.len() < 2 {
            return self.short(x, |x| Portable.ifft(x, twiddles));
        }
        let [_, inverse] = self.twiddles(twiddles);
        let len_inv = self.0.splat::<FrMod>(twiddles.len_inv);
        // SAFETY: the `Simd` argument proves that the CPU has the kernel's target features.
        unsafe { fft::inverse(self.0, x, inverse, &len_inv) }
    }
}

/// Packs that share an inversion.
const INVERT_BATCH: usize = 1024;

vector_kernels!(f64);

kernels! {
    fn load(s: Simd, dst: &mut [Lanes], src: &[Fr]) {
        let (src, _) = src.as_chunks::<LANES>();
        for (d, x) in dst.iter_mut().zip(src) {
            s.store(d, s.import::<FrMod>(x));
        }
    }

    fn store(s: Simd, dst: &mut [Fr], src: &[Lanes]) {
        let (dst, _) = dst.as_chunks_mut::<LANES>();
        for (d, x) in dst.iter_mut().zip(src) {
            *d = s.export::<FrMod>(&s.load(x));
        }
    }

    /// A negative integer is the opposite of a product, digit by digit. `c` are the factor and 2^51 times the factor,
    /// so that products are at most 0.8 p.
    fn add_scaled_integers(s: Simd, dst: &mut [Lanes], src: &[u64], signed: bool, c: &[[f64; 5]; 2]) {
        let c = c.map(|c| Lanes(c.map(|digit| [digit; LANES])));
        let (src, _) = src.as_chunks::<LANES>();
        for (d, x) in dst.iter_mut().zip(src) {
            let x = s.load_words(x);
            let (x, sign) = if signed { s.magnitude(x) } else { (x, s.integer(0)) };
            let [low, high, ..] = s.whole(x);
            let product = s.times::<FrMod, 2>([low, high], &c);
            let sum = s.add(&s.load(d), &s.flip(&product, sign));
            s.store(d, s.settle::<FrMod>(sum));
        }
    }

    /// Lane by lane. A sum of four products, reduced, is at most 4 * 1.05^2 / 2.645 p + 0.63 p, which
    /// is below 2.3 p.
    fn dot(s: Simd, a: &[Lanes], b: &[Lanes]) -> [Fr; LANES] {
        let mut sum = s.zero();
        for (a, b) in a.chunks(TOGETHER).zip(b.chunks(TOGETHER)) {
            let mut wide = s.starts(a.len());
            for (a, b) in a.iter().zip(b) {
                wide = s.mul_wide(wide, a, &s.load(b));
            }
            sum = s.settle::<FrMod>(s.add(&sum, &s.reduce_product::<FrMod>(wide)));
        }
        s.export::<FrMod>(&sum)
    }

    /// Montgomery's trick in each lane. Zeros are replaced by one and restored afterwards.
    fn invert(s: Simd, x: &mut [Lanes], products: &mut [Lanes]) {
        let one = s.broadcast(s.splat::<FrMod>(Fr::from(1u64)));
        let mut product = one;
        for (x, before) in x.iter().zip(products.iter_mut()) {
            s.store(before, product);
            let x = s.load(x);
            let factor = s.select(s.is_zero::<FrMod>(&x), &x, &one);
            product = s.mul::<FrMod>(&product, &factor);
        }
        let mut lanes = s.export::<FrMod>(&product);
        batch_invert_serial::<FrMod>(&mut lanes);
        let mut inverse = s.import::<FrMod>(&lanes);
        for (x, before) in x.iter_mut().zip(products.iter()).rev() {
            let v = s.load(x);
            let zero = s.is_zero::<FrMod>(&v);
            let factor: E = s.select(zero, &v, &one);
            let before = s.load(before);
            let [out, next] = s.mul_both::<FrMod>([&inverse; 2], [&before, &factor]);
            inverse = next;
            s.store(x, s.select(zero, &out, &s.zero()));
        }
    }
}
