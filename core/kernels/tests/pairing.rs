//! Multi-pairings on every backend, compared with arkworks.

use ark_bn254::{Bn254, Fq12, G2Affine, G2Projective};
use ark_ec::pairing::Pairing;
use ark_ec::{AffineRepr, CurveGroup};
use ark_ff::{AdditiveGroup, Field};
use zkp_kernels::{Backend, Fr, G1Affine, G1Projective, Prepared, pairing_product_on};

fn g1(k: u64) -> G1Projective {
    // Projective, with a z that is not 1.
    (G1Affine::generator() * Fr::from(k)).double()
}

fn g2(k: u64) -> G2Affine {
    (G2Affine::generator() * Fr::from(k)).into_affine()
}

#[test]
fn products_are_those_of_arkworks() {
    let points: Vec<_> = (1..7u64)
        .map(|k| (g1(k * k), Prepared::from(g2(3 * k + 1)), g2(3 * k + 1)))
        .collect();
    for backend in Backend::available() {
        for n in 0..points.len() {
            let pairs: Vec<_> = points[..n].iter().map(|(p, q, _)| (*p, q)).collect();
            let known = Bn254::multi_pairing(
                points[..n].iter().map(|p| p.0),
                points[..n].iter().map(|p| p.2),
            )
            .0;
            assert_eq!(
                pairing_product_on(backend, &pairs),
                known,
                "{n} by {}",
                backend.name()
            );
        }
    }
}

#[test]
fn a_product_that_is_one_is_found() {
    let (one, five) = (Prepared::from(g2(1)), Prepared::from(g2(5)));
    let none = Prepared::from(G2Projective::ZERO.into_affine());
    for backend in Backend::available() {
        let product = |pairs: &[_]| pairing_product_on(backend, pairs);
        assert_eq!(product(&[(g1(35), &one), (-g1(7), &five)]), Fq12::ONE);
        assert_ne!(product(&[(g1(35), &one), (-g1(8), &five)]), Fq12::ONE);
        assert_eq!(
            product(&[(G1Projective::ZERO, &one), (g1(1), &none)]),
            Fq12::ONE
        );
        assert_eq!(
            product(&[(G1Projective::ZERO, &one), (g1(1), &one)]),
            product(&[(g1(1), &one)])
        );
    }
}
