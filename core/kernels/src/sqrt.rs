//! Batched square roots in the base field. As p = 3 mod 4, the root of a square x is x^((p+1)/4).

#[cfg(target_arch = "x86_64")]
use crate::modulus::{FqMod, Prime};
use crate::{Backend, Fq, detect};
use ark_ff::Field;

/// (p + 1)/4, from the highest digit of four bits down.
#[cfg(target_arch = "x86_64")]
pub(crate) const EXPONENT: [u8; 64] = {
    let p = FqMod::WORDS;
    // The lowest word ends in 11 and does not overflow.
    let words = [p[0] + 1, p[1], p[2], p[3]];
    let mut digits = [0; 64];
    let mut i = 0;
    while i < 64 {
        // Bits 4 i + 2 to 4 i + 5.
        let (at, shift) = ((4 * i + 2) / 64, (4 * i + 2) % 64);
        let low = words[at] >> shift;
        let high = if shift > 60 && at < 3 {
            words[at + 1] << (64 - shift)
        } else {
            0
        };
        digits[63 - i] = ((low | high) & 15) as u8;
        i += 1;
    }
    digits
};

/// A square root of each element; `None` if it has none.
pub fn square_roots(x: &[Fq]) -> Vec<Option<Fq>> {
    square_roots_on(detect(), x)
}

/// As [`square_roots`], on a given backend.
pub fn square_roots_on(backend: Backend, x: &[Fq]) -> Vec<Option<Fq>> {
    #[cfg(target_arch = "x86_64")]
    let roots = match backend {
        Backend::Portable(_) => None,
        Backend::Avx2(backend) => Some(crate::avx2::roots(backend.simd(), x)),
        #[cfg(avx512_backends)]
        Backend::Avx512(backend) => Some(crate::avx512::roots(backend.simd(), x)),
        #[cfg(avx512_backends)]
        Backend::Ifma(backend) => Some(crate::ifma::roots(backend, x)),
    };
    #[cfg(not(target_arch = "x86_64"))]
    let roots: Option<Vec<Fq>> = {
        let _ = backend;
        None
    };
    let Some(roots) = roots else {
        return x.iter().map(Field::sqrt).collect();
    };
    let found = x.iter().zip(roots);
    found
        .map(|(x, y)| (y.square() == *x).then_some(y))
        .collect()
}
