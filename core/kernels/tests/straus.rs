//! Small MSMs on every backend, compared with arkworks.

use ark_ec::{AffineRepr, CurveGroup};
use ark_ff::{AdditiveGroup, Field};
use zkp_kernels::{Backend, Fr, G1Affine, G1Projective, small_msms_on};

#[test]
fn a_few_terms_are_added_up_as_many_are() {
    let g = G1Affine::generator();
    let point = |k: u64| (g * Fr::from(k)).into_affine();
    let scalars = [
        Fr::ZERO,
        Fr::ONE,
        -Fr::ONE,
        Fr::from(8u64),
        Fr::from(0x8888_7777_9999_u64),
        Fr::from(2u64).pow([200]),
        Fr::from(77u64).inverse().unwrap(),
        -Fr::from(u64::MAX),
    ];
    let mut terms: Vec<_> = (scalars.iter().enumerate())
        .map(|(k, x)| (*x, point(k as u64 + 5)))
        .collect();
    // The identity, equal points, opposite ones.
    terms.push((Fr::from(9u64), G1Affine::identity()));
    terms.push((Fr::from(9u64), g));
    terms.push((Fr::from(9u64), g));
    terms.push((-Fr::from(18u64), g));
    terms.extend((0..20u64).map(|k| (Fr::from(k).pow([99]), point(k))));
    let sum = |terms: &[(Fr, G1Affine)]| terms.iter().map(|(x, p)| *p * x).sum::<G1Projective>();
    for backend in Backend::available() {
        for n in 0..=terms.len() {
            for m in [0, n / 3, n] {
                let (one, two) = terms[..n].split_at(m);
                let lists = [one.to_vec(), two.to_vec(), vec![], terms[n..].to_vec()];
                let sums = small_msms_on(backend, &lists);
                assert_eq!(
                    sums,
                    lists.map(|terms| sum(&terms)),
                    "{n} by {}",
                    backend.name()
                );
            }
        }
        let many: Vec<_> = (0..19).map(|n| terms[n..n + 3].to_vec()).collect();
        let known: Vec<_> = many.iter().map(|terms| sum(terms)).collect();
        assert_eq!(small_msms_on(backend, &many), known);
        assert!(small_msms_on(backend, &[]).is_empty());
    }
}

#[test]
fn different_points_are_added_up() {
    // No lane meets a point twice, so that no backend has to begin anew.
    let g = G1Affine::generator();
    let next = |x: &Fr| Some(x.square() + Fr::from(7u64));
    let some: Vec<Fr> = std::iter::successors(next(&Fr::ONE), next)
        .take(180)
        .collect();
    let terms: Vec<_> = (some.as_chunks::<2>().0.iter())
        .map(|[x, k]| (*x, (g * k).into_affine()))
        .collect();
    let known: Vec<G1Projective> = terms.iter().map(|(x, p)| *p * x).collect();
    for backend in Backend::available() {
        for lengths in [[20, 2, 1, 1, 0], [63, 9, 3, 3, 5], [0, 0, 1, 0, 0]] {
            let mut start = 0;
            let (lists, sums): (Vec<_>, Vec<_>) = lengths
                .map(|n| {
                    start += n;
                    let range = start - n..start;
                    (
                        terms[range.clone()].to_vec(),
                        known[range].iter().copied().sum::<G1Projective>(),
                    )
                })
                .into_iter()
                .unzip();
            assert_eq!(small_msms_on(backend, &lists), sums, "{}", backend.name());
        }
    }
}
