//! Derives the verification key from a ceremony's powers. A short proof ties the key to the ceremony's secret, so the
//! key alone shows who contributed.

use super::record::Record;
use crate::domain::{Domain, divide_by_linear, fold_at, from_roots, powers};
use crate::encoding::{g1_from_bytes, g1_to_bytes};
use crate::error::{Result, rejected};
use crate::key::{Shapes, VerificationKey};
use crate::transcript::Transcript;
use ark_bn254::{Fq2, Fq12, G2Affine, G2Projective};
use ark_ec::{AffineRepr, CurveGroup, VariableBaseMSM};
use ark_ff::{AdditiveGroup, Field, MontFp};
use rayon::prelude::*;
use zeroize::Zeroizing;
use zkp_kernels::{
    Bases, Fr, G1Affine, G1Projective, Prepared, Scalars, msm_bases, pairing_product,
};

/// `[tau]2` of the Perpetual Powers of Tau as they were closed for Hermez, with 54 contributions and a beacon: the
/// second point of every `powersOfTau28_hez_final*.ptau`, and `X_2` of the PLONK verifiers that were made with them.
const PERPETUAL: G2Affine = G2Affine::new_unchecked(
    Fq2::new(
        MontFp!("21831381940315734285607113342023901060522397560371972897001948545212302161822"),
        MontFp!("17231025384763736816414546592865244497437017442647097510447326538965263639101"),
    ),
    Fq2::new(
        MontFp!("2388026358213174446665280700919698872609886601280537296205114254867301080648"),
        MontFp!("11507326595632554467052522095592665270651932854513688777769618397986436103170"),
    ),
);

/// The starting point of a ceremony.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Start {
    /// A publicly known secret.
    Nothing,
    /// The Perpetual Powers of Tau.
    Perpetual,
    /// An unrecognised external ceremony.
    Elsewhere,
}

/// The participants of a ceremony.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Participants {
    pub start: Start,
    /// The name and the id of each contribution, in order.
    pub contributions: Vec<(String, [u8; 32])>,
}

/// The verification key of powers `[tau^k]1` and `[tau^(4k)]2`, `k < A B` and `k < A B / 4` for the greatest depth `A`.
pub fn key(
    shapes: Shapes,
    record: &Record,
    tau: G2Affine,
    g1: &[G1Affine],
    g2: &[G2Affine],
) -> Result<VerificationKey> {
    let mut points = vec![tau.into_group(), g2[shapes.lanes / 4].into_group()];
    for depth in shapes.depths() {
        points.extend(folds(depth, shapes.lanes, g2));
    }
    let mut bytes = VerificationKey::encode(shapes, &G2Projective::normalize_batch(&points));
    let record = record.to_bytes();
    let (mut state, weights) = weights(&bytes, &record, shapes);
    let polynomial = combined(shapes, &weights);
    let bases = Bases::new(&g1[..polynomial.len()]);
    let commit = |f: &[Fr]| msm_bases(&bases, 0..f.len(), Scalars::Field(f)).into_affine();
    let commitment = commit(&polynomial);
    state.absorb_point("commitment", &commitment);
    let opening = commit(&divide_by_linear(&polynomial, state.challenge("point")));
    bytes.extend_from_slice(&record);
    bytes.extend_from_slice(&g1_to_bytes(&commitment));
    bytes.extend_from_slice(&g1_to_bytes(&opening));
    VerificationKey::parse(&bytes)
}

/// The same key as [`key`], computed from the secret.
pub fn key_of_secret(shapes: Shapes, record: &Record, tau: &Fr) -> Result<VerificationKey> {
    certify_with_secret(shapes, record, &key_logarithms(shapes, tau))
}

/// The discrete logarithms of a key's points: `tau`, `tau^B`, and one for each shape.
pub(super) fn key_logarithms(shapes: Shapes, tau: &Fr) -> Zeroizing<Vec<Fr>> {
    let mut scalars = Zeroizing::new(Vec::with_capacity(2 + shapes.all().count()));
    scalars.extend([*tau, tau.pow([shapes.lanes as u64])]);
    scalars.extend(shapes.all().map(|shape| fold_at(shape, shapes.lanes, *tau)));
    scalars
}

/// The key whose points have these discrete logarithms, with its certificate.
pub(super) fn certify_with_secret(
    shapes: Shapes,
    record: &Record,
    logarithms: &[Fr],
) -> Result<VerificationKey> {
    let points: Vec<_> = logarithms
        .iter()
        .map(|x| G2Affine::generator() * x)
        .collect();
    let mut bytes = VerificationKey::encode(shapes, &G2Projective::normalize_batch(&points));
    let record = record.to_bytes();
    let (mut state, weights) = weights(&bytes, &record, shapes);
    let combine = |values: &[Fr]| {
        let folds = values[2..]
            .iter()
            .zip(&weights)
            .map(|(x, weight)| *x * weight);
        Zeroizing::new(values[1] + folds.sum::<Fr>())
    };
    let at_tau = combine(logarithms);
    let commitment = (G1Affine::generator() * *at_tau).into_affine();
    state.absorb_point("commitment", &commitment);
    let z = state.challenge("point");
    let at_z = combine(&key_logarithms(shapes, &z));
    let quotient = Zeroizing::new((*at_tau - *at_z) / (logarithms[0] - z));
    let opening = (G1Affine::generator() * *quotient).into_affine();
    bytes.extend_from_slice(&record);
    bytes.extend_from_slice(&g1_to_bytes(&commitment));
    bytes.extend_from_slice(&g1_to_bytes(&opening));
    VerificationKey::parse(&bytes)
}

/// Verifies that each listed participant contributed to the key's secret, and returns them. `None` for a development
/// setup.
///
/// # Errors
/// [`Error::Rejected`] if that does not hold.
pub fn members(key: &VerificationKey) -> Result<Option<Participants>> {
    let (points, ceremony) = key.parts();
    if ceremony.is_empty() {
        return Ok(None);
    }
    let (record, rest) = Record::parse(ceremony)?;
    let proof: Option<[G1Affine; 2]> = rest
        .as_chunks::<32>()
        .0
        .iter()
        .map(g1_from_bytes)
        .collect::<Option<Vec<_>>>()
        .and_then(|p| p.try_into().ok());
    let (Some([commitment, opening]), 64) = (proof, rest.len()) else {
        return rejected("what is said of the set-up's ceremony is malformed");
    };
    record.check()?;
    let generator = G1Affine::generator().into_group();
    if !equal(record.point().into_group(), &key.one, generator, &key.tau) {
        return rejected("the set-up's secret is not that of its ceremony");
    }
    // The commitment is to the sum of what the key's points should be, and they are what it is.
    let shapes = key.shapes;
    let (mut state, weights) = weights(points, &ceremony[..ceremony.len() - rest.len()], shapes);
    state.absorb_point("commitment", &commitment);
    let z = state.challenge("point");
    let folds = shapes
        .all()
        .map(|shape| key.fold(shape).map(|fold| *fold.point()));
    let folds = folds.collect::<Result<Vec<G2Affine>>>()?;
    let sum = G2Projective::msm_unchecked(&folds, &weights) + key.tau_b.point();
    let along = z.pow([shapes.lanes as u64]);
    let at = |(shape, weight)| fold_at(shape, shapes.lanes, z) * weight;
    let value = along + shapes.all().zip(&weights).map(at).sum::<Fr>();
    let rest = commitment - generator * value + opening * z;
    if !equal(rest, &key.one, opening.into_group(), &key.tau)
        || !equal(
            commitment.into_group(),
            &key.one,
            generator,
            &sum.into_affine().into(),
        )
    {
        return rejected("the verification key is not that of its ceremony");
    }
    let start = match record.start {
        start if start == G1Affine::generator() => Start::Nothing,
        start if equal(start.into_group(), &key.one, generator, &PERPETUAL.into()) => {
            Start::Perpetual
        }
        _ => Start::Elsewhere,
    };
    Ok(Some(Participants {
        start,
        contributions: record.named(),
    }))
}

/// `e(a, p) = e(b, q)`
pub fn equal(a: G1Projective, p: &Prepared, b: G1Projective, q: &Prepared) -> bool {
    pairing_product(&[(a, p), (-b, q)]) == Fq12::ONE
}

/// The weights of a key's points `V_{A,B'}` in the linear combination that also includes `[tau^B]2`.
fn weights(points: &[u8], record: &[u8], shapes: Shapes) -> (Transcript, Vec<Fr>) {
    let mut state = Transcript::default();
    state.absorb("purpose", b"zkp-grid/1/ceremony-key");
    state.absorb("points", points);
    state.absorb("record", record);
    let weight = state.challenge("weight");
    let weights = powers(weight, shapes.all().count() + 1)[1..].to_vec();
    (state, weights)
}

/// `Z_data` of a depth.
fn data_polynomial(depth: usize) -> Vec<Fr> {
    let domain = Domain::of(depth);
    from_roots(&domain.points[..domain.data()])
}

/// `I_B'(X) Z_data,A(X^B)` has the coefficient `B'/B c_i` at `X^(B i + B' m)`, `m < B/B'`, with those of `Z_data,A`.
fn share(lanes: usize, all: usize) -> Fr {
    Domain::of(all).twiddles.len_inv * Fr::from(lanes as u64)
}

/// `V_{A,B'}` for `B' = 4, 8, .., B`.
fn folds(depth: usize, all: usize, g2: &[G2Affine]) -> Vec<G2Projective> {
    let coefficients = data_polynomial(depth);
    let sizes: Vec<usize> = (2..=all.ilog2()).map(|k| 1 << k).collect();
    // Row i: `sum_m [tau^(B i + B' m)]2` for every B'.
    let row = |i: usize| -> Vec<G2Affine> {
        let powers = &g2[i * all / 4..(i + 1) * all / 4];
        let sum = |lanes: &usize| {
            powers
                .iter()
                .step_by(lanes / 4)
                .fold(G2Projective::ZERO, |sum, p| sum + p)
        };
        G2Projective::normalize_batch(&sizes.iter().map(sum).collect::<Vec<_>>())
    };
    let rows: Vec<Vec<G2Affine>> = (0..coefficients.len()).into_par_iter().map(row).collect();
    let fold = |(k, lanes): (usize, &usize)| {
        let column: Vec<G2Affine> = rows.iter().map(|row| row[k]).collect();
        G2Projective::msm_unchecked(&column, &coefficients) * share(*lanes, all)
    };
    sizes.iter().enumerate().map(fold).collect()
}

/// The polynomial whose value at `tau` is the discrete logarithm of the weighted sum of a key's points, including
/// `[tau^B]2`.
fn combined(shapes: Shapes, weights: &[Fr]) -> Vec<Fr> {
    let all = shapes.lanes;
    let mut out = vec![Fr::ZERO; shapes.deepest() * all];
    out[all] = Fr::ONE;
    for ((depth, lanes), weight) in shapes.all().zip(weights) {
        let factor = share(lanes, all) * weight;
        for (i, c) in data_polynomial(depth).into_iter().enumerate() {
            let c = c * factor;
            let row = &mut out[i * all..(i + 1) * all];
            row.iter_mut().step_by(lanes).for_each(|to| *to += c);
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::horner;

    #[test]
    fn the_polynomial_has_the_value_that_verifiers_compute() {
        let shapes = Shapes::new(16, &[4, 32]).unwrap();
        let weights = powers(Fr::from(3), shapes.all().count());
        let z = Fr::from(77);
        let expected: Fr = shapes
            .all()
            .zip(&weights)
            .map(|(s, w)| fold_at(s, 16, z) * w)
            .sum();
        assert_eq!(
            horner(&combined(shapes, &weights), z),
            z.pow([16]) + expected
        );
    }

    #[test]
    fn the_public_ceremony_is_a_point() {
        assert!(PERPETUAL.is_on_curve() && PERPETUAL.is_in_correct_subgroup_assuming_on_curve());
    }
}
