//! Multi-pairings.

#[cfg(target_arch = "x86_64")]
pub(crate) mod simd;

use crate::{Backend, G1Projective, detect};
use ark_bn254::{Bn254, Fq12, G2Affine};
use ark_ec::pairing::Pairing;
use std::sync::OnceLock;

/// A G2 point with precomputed line coefficients.
pub struct Prepared {
    point: G2Affine,
    plain: OnceLock<<Bn254 as Pairing>::G2Prepared>,
    #[cfg(target_arch = "x86_64")]
    lines: simd::Lines,
}

impl From<G2Affine> for Prepared {
    fn from(point: G2Affine) -> Self {
        Prepared {
            point,
            plain: OnceLock::new(),
            #[cfg(target_arch = "x86_64")]
            lines: simd::Lines::default(),
        }
    }
}

impl Prepared {
    /// The point itself.
    pub fn point(&self) -> &G2Affine {
        &self.point
    }

    fn plain(&self) -> &<Bn254 as Pairing>::G2Prepared {
        self.plain.get_or_init(|| self.point.into())
    }
}

/// The product of the pairings of these points.
pub fn pairing_product(pairs: &[(G1Projective, &Prepared)]) -> Fq12 {
    pairing_product_on(detect(), pairs)
}

/// As [`pairing_product`], on a given backend.
pub fn pairing_product_on(backend: Backend, pairs: &[(G1Projective, &Prepared)]) -> Fq12 {
    #[cfg(target_arch = "x86_64")]
    if let Some(product) = simd::product(backend, pairs) {
        return product;
    }
    #[cfg(not(target_arch = "x86_64"))]
    let _ = backend;
    let (p, q): (Vec<_>, Vec<_>) = pairs.iter().map(|(p, q)| (*p, q.plain().clone())).unzip();
    Bn254::multi_pairing(p, q).0
}
