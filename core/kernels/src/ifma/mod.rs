//! The backend for AVX-512 IFMA: eight field elements per vector, in 52-bit limbs.

#[path = "../affine/simd.rs"]
mod affine;
mod backend;
mod combine;
mod complete;
mod curve;
mod fft;
mod field;
mod ifft;
mod modulus;
mod pairing;
mod points;
mod shoup;
mod shoup_asm;
mod sqrt;
mod straus;
mod tower;
mod transpose;
mod twiddles;

pub(crate) use affine::multiply;
pub use backend::Ifma;
pub(crate) use backend::Inverse;
pub use field::Lanes;
pub(crate) use pairing::{Lines, hard_part, miller};
pub(crate) use sqrt::roots;
pub(crate) use straus::sums;
pub(crate) use twiddles::Table;

/// Defines kernels: functions compiled with the target features of this backend.
///
/// A kernel may be called from another kernel, or from an `unsafe` block that holds a [`Simd`].
macro_rules! kernels {
    ($($function:tt)*) => {
        $crate::simd::compiled_for! {
            "avx512f,avx512dq,avx512vl,avx512ifma,avx512vbmi2,bmi2,adx": $($function)*
        }
    };
}
pub(crate) use kernels;

/// Iterates over the four quarters of a slice, two packs of each at a time. This is a macro because a closure might
/// be compiled without the caller's target features.
macro_rules! for_each_two {
    ($x:ident, |$x0:ident, $x1:ident, $x2:ident, $x3:ident| $body:expr) => {
        let [x0, x1, x2, x3] = $crate::simd::quarters($x);
        let ((x0, _), (x1, _)) = (x0.as_chunks_mut::<2>(), x1.as_chunks_mut::<2>());
        let ((x2, _), (x3, _)) = (x2.as_chunks_mut::<2>(), x3.as_chunks_mut::<2>());
        for (($x0, $x1), ($x2, $x3)) in x0.iter_mut().zip(x1).zip(x2.iter_mut().zip(x3)) {
            $body;
        }
    };
}
pub(crate) use for_each_two;

/// A token that proves that the CPU has every target feature that `kernels!` enables.
///
/// The `unsafe` blocks of this backend rely on that, so only [`Simd::detect`] may construct one.
#[derive(Clone, Copy, Debug)]
pub struct Simd(());

impl Simd {
    /// Returns the token if both the CPU and the operating system support the features.
    pub fn detect() -> Option<Self> {
        let all = is_x86_feature_detected!("avx512f")
            && is_x86_feature_detected!("avx512dq")
            && is_x86_feature_detected!("avx512vl")
            && is_x86_feature_detected!("avx512ifma")
            && is_x86_feature_detected!("avx512vbmi2")
            && is_x86_feature_detected!("bmi2")
            && is_x86_feature_detected!("adx");
        all.then_some(Simd(()))
    }
}
