//! Batched point arithmetic on every backend, compared with arkworks.

use ark_bn254::{g1, g2};
use ark_ec::short_weierstrass::Affine;
use ark_ec::{AffineRepr, CurveGroup};
use ark_ff::{AdditiveGroup, UniformRand};
use ark_std::rand::{SeedableRng, rngs::StdRng};
use zkp_kernels::affine::{Group, Multiplier, add, double, multiply_on};
use zkp_kernels::{Backend, Fr, Portable};

/// Small scalars, their opposites and others.
fn scalars() -> Vec<Fr> {
    let rng = &mut StdRng::seed_from_u64(1);
    (0..12u64)
        .flat_map(|i| [Fr::from(i), -Fr::from(i), Fr::rand(rng)])
        .collect()
}

/// Points of which some are equal or opposite, and two the identity.
fn points<C: Group>() -> Vec<Affine<C>> {
    let point = |s: &Fr| (Affine::generator() * s).into_affine();
    scalars().iter().rev().map(point).collect()
}

fn sums_agree<C: Group>() {
    let points = points::<C>();
    let mut doubled = points.clone();
    double(&mut doubled);
    let mut sums = points.clone();
    sums.reverse();
    add(&mut sums, &points);
    for (i, point) in points.iter().enumerate() {
        assert_eq!(doubled[i], point.into_group().double().into_affine());
        let other = points[points.len() - 1 - i];
        assert_eq!(sums[i], (*point + other).into_affine());
    }
}

fn products_agree<C: Group>(backend: Backend) {
    let (scalars, points) = (scalars(), points::<C>());
    let multipliers: Vec<_> = scalars.iter().map(Multiplier::new::<C>).collect();
    let known = |i: usize, k: usize| (points[i] * scalars[k]).into_affine();
    // With scalars of 0 and without, of their own and shared, of a few points and of many.
    for (from, count) in [(0, 36), (2, 34), (2, 0), (2, 1), (5, 8), (6, 9)] {
        let mut products = points[from..from + count].to_vec();
        multiply_on(backend, &mut products, |i| &multipliers[from + i]);
        for (i, product) in products.iter().enumerate() {
            assert_eq!(*product, known(from + i, from + i), "{}", backend.name());
        }
    }
    for k in [0, 3, 4, 5] {
        let mut products = points.clone();
        multiply_on(backend, &mut products, |_| &multipliers[k]);
        for (i, product) in products.iter().enumerate() {
            assert_eq!(*product, known(i, k), "{}", backend.name());
        }
    }
}

#[test]
fn points_of_g1_agree_with_the_group_law() {
    sums_agree::<g1::Config>();
    for backend in Backend::available() {
        products_agree::<g1::Config>(backend);
    }
}

#[test]
fn points_of_g2_agree_with_the_group_law() {
    sums_agree::<g2::Config>();
    products_agree::<g2::Config>(Backend::Portable(Portable));
}

#[test]
fn lanes_need_no_other_way_but_for_0() {
    let scalars = scalars();
    let multipliers: Vec<_> = scalars.iter().map(Multiplier::new::<g1::Config>).collect();
    for backend in Backend::available() {
        let in_lanes = |by: &[&Multiplier]| {
            let mut points = vec![g1::G1Affine::generator(); by.len()];
            g1::Config::multiply_in_lanes(backend, &mut points, by)
        };
        for (scalar, by) in scalars.iter().zip(&multipliers) {
            let expected = backend.name() != "portable" && *scalar != Fr::ZERO;
            assert_eq!(in_lanes(&[by]), expected, "{scalar} on {}", backend.name());
        }
    }
}
