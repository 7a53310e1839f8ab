//! MSMs too small for buckets to pay off: interleaved windows with shared doublings (Straus; Möller, "Algorithms for
//! multi-exponentiation", 2001).

use crate::{Backend, Fr, G1Affine, G1Projective, Scalars, detect, msm};
#[cfg(target_arch = "x86_64")]
use crate::{Fq, avx2};
#[cfg(avx512_backends)]
use crate::{avx512, ifma};
use ark_ec::{AffineRepr, CurveGroup};
#[cfg(target_arch = "x86_64")]
use ark_ff::Field;
use ark_ff::{AdditiveGroup, PrimeField};

/// Bits of a digit.
pub(crate) const WINDOW: usize = 4;
/// Digits of a scalar, which has 254 bits.
pub(crate) const DIGITS: usize = 256 / WINDOW;
/// The largest MSM that the portable backend computes without buckets.
const FEW: usize = 16;

/// A scalar and the point that it multiplies.
pub(crate) type Term = (Fr, G1Affine);

/// One MSM for each list of terms `(x, P)`. Meant for a few dozen terms in total.
pub fn small_msms(lists: &[Vec<(Fr, G1Affine)>]) -> Vec<G1Projective> {
    small_msms_on(detect(), lists)
}

/// As [`small_msms`], on a given backend.
pub fn small_msms_on(backend: Backend, lists: &[Vec<(Fr, G1Affine)>]) -> Vec<G1Projective> {
    match backend {
        #[cfg(avx512_backends)]
        Backend::Ifma(backend) => by_lanes(lists, |lanes| ifma::sums(backend.simd(), lanes)),
        #[cfg(avx512_backends)]
        Backend::Avx512(backend) => by_lanes(lists, |lanes| avx512::sums(backend.simd(), lanes)),
        #[cfg(target_arch = "x86_64")]
        Backend::Avx2(backend) => by_lanes(lists, |lanes| avx2::sums(backend.simd(), lanes)),
        Backend::Portable(_) => lists.iter().map(|terms| sum(terms)).collect(),
    }
}

/// Computes `N` MSMs at a time. A long one is spread over several lanes.
#[cfg(target_arch = "x86_64")]
fn by_lanes<const N: usize>(
    lists: &[Vec<Term>],
    sums: impl Fn([&[Term]; N]) -> [G1Projective; N],
) -> Vec<G1Projective> {
    let lanes = |length: usize| -> usize {
        let each = lists.iter().map(|terms| terms.len().div_ceil(length));
        each.sum()
    };
    // The doublings of all lanes take as long as two or three more terms to each.
    let taken = |length: &usize| lanes(*length).div_ceil(N) * (length + 2);
    let longest = lists.iter().map(Vec::len).max().unwrap_or(0);
    let length = (1..=longest).min_by_key(taken).unwrap_or(1);
    let parts: Vec<&[Term]> = (lists.iter())
        .flat_map(|terms| terms.chunks(length))
        .collect();
    let mut sums = parts.chunks(N).flat_map(|parts| {
        let mut lanes: [&[Term]; N] = [&[]; N];
        lanes[..parts.len()].copy_from_slice(parts);
        sums(lanes)
    });
    let of = |terms: &Vec<_>| sums.by_ref().take(terms.len().div_ceil(length)).sum();
    lists.iter().map(of).collect()
}

/// The point (x/z, y/z); the identity for z = 0.
#[cfg(target_arch = "x86_64")]
pub(crate) fn jacobian(x: Fq, y: Fq, z: Fq) -> G1Projective {
    if z == Fq::ZERO {
        G1Projective::ZERO
    } else {
        G1Projective::new_unchecked(x * z, y * z.square(), z)
    }
}

/// One MSM, without SIMD.
pub(crate) fn sum(terms: &[Term]) -> G1Projective {
    if terms.len() > FEW {
        let (scalars, bases): (Vec<Fr>, Vec<G1Affine>) = terms.iter().copied().unzip();
        return msm(&bases, Scalars::Field(&scalars));
    }
    let multiples = terms.iter().flat_map(|(_, point)| {
        let next = move |p: &G1Projective| Some(*p + point);
        std::iter::successors(Some(point.into_group()), next).take(1 << (WINDOW - 1))
    });
    let multiples = G1Projective::normalize_batch(&multiples.collect::<Vec<_>>());
    let digits: Vec<_> = terms.iter().map(|(x, _)| digits(x)).collect();
    let mut sum = G1Projective::ZERO;
    for place in (0..DIGITS).rev() {
        for _ in 0..WINDOW {
            sum.double_in_place();
        }
        for (digits, multiples) in digits.iter().zip(multiples.chunks(1 << (WINDOW - 1))) {
            match digits[place] {
                0 => {}
                digit if digit > 0 => sum += multiples[digit as usize - 1],
                digit => sum -= multiples[-digit as usize - 1],
            }
        }
    }
    sum
}

/// Digits from -7 to 8, the lowest first.
pub(crate) fn digits(x: &Fr) -> [i8; DIGITS] {
    let words = x.into_bigint().0;
    let mut carry = 0;
    std::array::from_fn(|i| {
        let bit = i * WINDOW;
        let digit = (words[bit / 64] >> (bit % 64) & 15) as i8 + carry;
        carry = i8::from(digit > 8);
        digit - 16 * carry
    })
}
