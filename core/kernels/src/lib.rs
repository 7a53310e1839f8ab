//! BN254 kernels: field vectors, FFTs, multi-scalar multiplication (MSM) and pairings.
//!
//! The engine works on one *lane* of the grid at a time: `A` contiguous field elements that fit in cache. (Inside the
//! SIMD backends, "lane" has its usual meaning of one slot of a vector register.) A [`FieldBackend`] stores such a
//! slice as *packs* in its own representation: one element in 64-bit words on `portable`, eight in 52-bit limbs on
//! `ifma`, four or eight in floating-point limbs on `avx2` and `avx512`. It offers only whole-slice operations, so
//! that each can be compiled for the backend's target features. All backends give bit-identical results.

// `float_limbs` is compiled once per vector width, because target features cannot depend on a type parameter.
#![allow(clippy::duplicate_mod)]

#[cfg(all(target_arch = "aarch64", not(miri)))]
mod aarch64;
#[cfg(all(target_arch = "x86_64", not(miri)))]
mod adx;
pub mod affine;
#[cfg(target_os = "linux")]
mod allocator;
#[cfg(target_arch = "x86_64")]
mod assembly;
#[cfg(target_arch = "x86_64")]
pub mod avx2;
#[cfg(avx512_backends)]
pub mod avx512;
mod dispatch;
#[cfg(avx512_backends)]
pub mod ifma;
mod invert;
mod memory;
mod modulus;
mod msm;
mod pairing;
pub mod portable;
#[cfg(feature = "sha256")]
pub mod sha256;
#[cfg(target_arch = "x86_64")]
mod simd;
mod sqrt;
mod sum;
mod twiddles;
mod words;
#[cfg(all(target_arch = "x86_64", not(miri)))]
mod x86_64;

#[cfg(target_os = "linux")]
pub use allocator::{Reuse, ReusingAllocator};
#[cfg(target_arch = "x86_64")]
pub use avx2::Avx2;
#[cfg(avx512_backends)]
pub use avx512::Avx512;
pub use dispatch::{Backend, detect};
#[cfg(avx512_backends)]
pub use ifma::Ifma;
pub use invert::batch_invert;
pub use msm::{
    Bases, NEGATIVE, Progress, Rows, msm, msm_bases, msm_rows, msm_with_progress, small_msms,
    small_msms_on,
};
pub use pairing::{Prepared, pairing_product, pairing_product_on};
pub use portable::Portable;
pub use sqrt::{square_roots, square_roots_on};
pub use sum::{MAX_PRODUCTS, MAX_SMALL, Sum};
pub use twiddles::{Coset, Twiddles, root_of_unity};

use ark_ff::{AdditiveGroup, BigInt};

pub use ark_bn254::{Fq, Fr, G1Affine, G1Projective};

/// Field arithmetic on cache-sized vectors in a form chosen by the backend.
///
/// Lengths are in packs; a pack holds [`FieldBackend::WIDTH`] elements. Operands of one call have
/// equal lengths; a mismatch panics.
pub trait FieldBackend: Copy + Send + Sync + 'static {
    /// `WIDTH` field elements in the backend's own form. `Default` is zero.
    type Pack: Copy + Default + Send + Sync + 'static;
    /// Field elements per pack.
    const WIDTH: usize;

    /// Converts `src` (`dst.len() * WIDTH` elements) into packs.
    fn load(self, dst: &mut [Self::Pack], src: &[Fr]);
    /// Converts packs back into canonical field elements.
    fn store(self, dst: &mut [Fr], src: &[Self::Pack]);
    /// Every element set to `x`.
    fn fill(self, dst: &mut [Self::Pack], x: Fr);

    /// `dst = a + b`
    fn add(self, dst: &mut [Self::Pack], a: &[Self::Pack], b: &[Self::Pack]);
    /// `dst = a - b`
    fn sub(self, dst: &mut [Self::Pack], a: &[Self::Pack], b: &[Self::Pack]);
    /// `dst = a * b`
    fn mul(self, dst: &mut [Self::Pack], a: &[Self::Pack], b: &[Self::Pack]);
    /// `dst += a`
    fn add_assign(self, dst: &mut [Self::Pack], a: &[Self::Pack]);
    /// `dst -= a`
    fn sub_assign(self, dst: &mut [Self::Pack], a: &[Self::Pack]);
    /// `dst *= a`
    fn mul_assign(self, dst: &mut [Self::Pack], a: &[Self::Pack]);
    /// `dst *= c`
    fn scale(self, dst: &mut [Self::Pack], c: Fr);
    /// `dst += c`
    fn add_scalar(self, dst: &mut [Self::Pack], c: Fr);
    /// `dst += c * a`
    fn add_scaled(self, dst: &mut [Self::Pack], a: &[Self::Pack], c: Fr);
    /// `dst += c * src` (`dst.len() * WIDTH` integers), which are in two's complement where `signed`.
    fn add_scaled_integers(self, dst: &mut [Self::Pack], src: &[u64], signed: bool, c: Fr) {
        assert_eq!(dst.len() * Self::WIDTH, src.len());
        // An integer taken for the internal form of an element is x/R, R = 2^256: with cR in
        // place of c, one multiplication converts and scales.
        let c = c * Fr::new_unchecked(Fr::R2);
        let small = |x: u64| c * Fr::new_unchecked(BigInt([x, 0, 0, 0]));
        let mut elements = vec![Fr::ZERO; Self::WIDTH];
        let mut pack = [Self::Pack::default()];
        #[expect(clippy::chunks_exact_to_as_chunks)] // `Self::WIDTH` cannot be a const argument
        for (d, words) in dst.iter_mut().zip(src.chunks_exact(Self::WIDTH)) {
            for (e, x) in elements.iter_mut().zip(words) {
                let x = *x as i64;
                *e = match signed && x < 0 {
                    true => -small(x.unsigned_abs()),
                    false => small(x as u64),
                };
            }
            self.load(&mut pack, &elements);
            self.add_assign(std::slice::from_mut(d), &pack);
        }
    }
    /// `dst += a * b`
    fn add_mul(self, dst: &mut [Self::Pack], a: &[Self::Pack], b: &[Self::Pack]);
    /// `dst = sum`, see [`Sum`].
    fn combine(self, dst: &mut [Self::Pack], sum: &Sum<'_, Self::Pack>) {
        sum.plain(self, dst);
    }
    /// Inner product.
    fn dot(self, a: &[Self::Pack], b: &[Self::Pack]) -> Fr;
    /// Replaces every element by its inverse; zero stays zero.
    fn invert(self, dst: &mut [Self::Pack]);

    /// Coefficients in natural order to values in bit-reversed order (value `i` is at
    /// `root^bitrev(i)`), in place. `x` holds `twiddles.len` elements, so that lengths below
    /// [`FieldBackend::WIDTH`] need a backend of narrower packs.
    fn fft(self, x: &mut [Self::Pack], twiddles: &Twiddles);
    /// As [`FieldBackend::fft`] with values on a coset: value `i` is at `shift root^bitrev(i)`.
    fn coset_fft(self, x: &mut [Self::Pack], coset: &Coset);
    /// Inverse of [`FieldBackend::fft`], the factor 1/n included.
    fn ifft(self, x: &mut [Self::Pack], twiddles: &Twiddles);
}

/// `n` zeroed packs. Large arrays request huge pages, which long FFTs need.
pub fn zero_packs<P: FieldBackend>(n: usize) -> Vec<P::Pack> {
    memory::vec(n, P::Pack::default())
}

/// Scalars of a multi-scalar multiplication, in the narrowest form that holds them.
#[derive(Clone, Copy)]
pub enum Scalars<'a> {
    Field(&'a [Fr]),
    U64(&'a [u64]),
    I64(&'a [i64]),
    U16(&'a [u16]),
    Bool(&'a [u8]),
}
