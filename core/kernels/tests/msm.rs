//! MSMs, compared with term-by-term multiplication in arkworks.

use ark_ec::{AffineRepr, CurveGroup};
use ark_ff::{AdditiveGroup, Field, PrimeField, UniformRand};
use ark_std::rand::{Rng, SeedableRng, rngs::StdRng};
use std::sync::Mutex;
use zkp_kernels::{
    Backend, Bases, Fr, G1Affine, G1Projective, NEGATIVE, Rows, Scalars, msm, msm_bases, msm_rows,
    msm_with_progress,
};

const LENGTHS: [usize; 8] = [0, 1, 2, 7, 8, 9, 65, 1000];

fn points(rng: &mut StdRng, n: usize) -> Vec<G1Affine> {
    let some: Vec<_> = (0..n).map(|_| G1Projective::rand(rng)).collect();
    G1Projective::normalize_batch(&some)
}

fn naive(bases: &[G1Affine], scalars: &[Fr]) -> G1Projective {
    bases
        .iter()
        .zip(scalars)
        .map(|(b, s)| b.mul_bigint(s.into_bigint()))
        .sum()
}

/// Lists of bases with every coincidence that addition has to handle.
fn base_lists(rng: &mut StdRng, n: usize) -> Vec<Vec<G1Affine>> {
    let random = points(rng, n);
    let g = G1Affine::generator();
    let mixed = random.iter().enumerate().map(|(i, p)| match i % 5 {
        0 => g,
        1 => -g,
        2 => G1Affine::identity(),
        3 => random[i / 10],
        _ => *p,
    });
    vec![
        mixed.collect(),
        vec![g; n],
        vec![G1Affine::identity(); n],
        (0..n).map(|i| if i % 2 == 0 { g } else { -g }).collect(),
        random,
    ]
}

fn field_scalars(rng: &mut StdRng, n: usize) -> Vec<Vec<Fr>> {
    let half = Fr::from(Fr::MODULUS_MINUS_ONE_DIV_TWO);
    let edges = [
        Fr::from(0u64),
        Fr::from(1u64),
        -Fr::from(1u64),
        Fr::from(2u64),
        half,
        half + Fr::from(1u64),
        Fr::from(u64::MAX),
        Fr::from(u128::MAX),
        -Fr::from(1u64 << 52),
    ];
    vec![
        (0..n).map(|_| Fr::rand(rng)).collect(),
        (0..n).map(|i| edges[i % edges.len()]).collect(),
        vec![Fr::rand(rng); n],
        vec![Fr::ZERO; n],
        (0..n).map(|_| -Fr::from(rng.r#gen::<u16>())).collect(),
        sparse(rng, n),
    ]
}

/// Mostly zeros.
fn sparse(rng: &mut StdRng, n: usize) -> Vec<Fr> {
    let scalar = |i| match i % 23 {
        6 => Fr::rand(rng),
        7 => -Fr::from(i as u64),
        _ => Fr::ZERO,
    };
    (0..n).map(scalar).collect()
}

/// The sum by every backend that this CPU has, which must all agree.
fn by_every_backend(bases: &[G1Affine], scalars: Scalars<'_>) -> G1Projective {
    let expected = msm(bases, scalars);
    for backend in Backend::available() {
        let kept = Bases::with_backend(backend, bases);
        let sum = msm_bases(&kept, 0..bases.len(), scalars);
        assert_eq!(sum, expected, "path {}", backend.name());
    }
    expected
}

#[test]
fn field_scalars_agree_with_the_group_law() {
    let rng = &mut StdRng::seed_from_u64(1);
    for n in LENGTHS {
        for bases in base_lists(rng, n) {
            for scalars in field_scalars(rng, n) {
                let sum = by_every_backend(&bases, Scalars::Field(&scalars));
                assert_eq!(sum, naive(&bases, &scalars));
            }
        }
    }
}

#[test]
fn narrow_scalars_agree_with_the_group_law() {
    let rng = &mut StdRng::seed_from_u64(2);
    for n in LENGTHS {
        for bases in base_lists(rng, n) {
            let mut u64s: Vec<u64> = (0..n).map(|_| rng.r#gen()).collect();
            let mut i64s: Vec<i64> = (0..n).map(|_| rng.r#gen()).collect();
            let mut u16s: Vec<u16> = (0..n).map(|_| rng.r#gen()).collect();
            let edges = [u64::MAX, 0, 1, 1 << 63, (1 << 52) - 1];
            for (i, x) in edges.into_iter().enumerate().take(n) {
                u64s[i] = x;
                i64s[i] = x as i64;
                u16s[i] = x as u16;
            }
            let bools: Vec<u8> = (0..n).map(|_| rng.gen_range(0..2)).collect();
            let check = |scalars: Scalars<'_>, wide: Vec<Fr>| {
                assert_eq!(by_every_backend(&bases, scalars), naive(&bases, &wide));
            };
            check(
                Scalars::U64(&u64s),
                u64s.iter().map(|x| Fr::from(*x)).collect(),
            );
            check(
                Scalars::I64(&i64s),
                i64s.iter().map(|x| Fr::from(*x)).collect(),
            );
            check(
                Scalars::U16(&u16s),
                u16s.iter().map(|x| Fr::from(*x)).collect(),
            );
            check(
                Scalars::Bool(&bools),
                bools.iter().map(|x| Fr::from(*x)).collect(),
            );
        }
    }
}

/// Sizes at which points are grouped, buckets cut into pieces and terms split among threads.
#[test]
fn large_sums_agree_on_every_backend() {
    let rng = &mut StdRng::seed_from_u64(5);
    let n = 100_000;
    let some = points(rng, 300);
    // Distinct points made cheaply, then some of them repeated and negated.
    let mut sum = G1Projective::from(some[0]);
    let chain: Vec<_> = (0..n)
        .map(|i| {
            sum += some[i % 299];
            sum
        })
        .collect();
    let mut bases = G1Projective::normalize_batch(&chain);
    for plain in [true, false] {
        if !plain {
            for i in (0..n).step_by(97) {
                bases[i] = [some[0], -some[0], G1Affine::identity(), bases[i / 2]][i % 4];
            }
        }
        let random: Vec<Fr> = (0..n).map(|_| Fr::rand(rng)).collect();
        let skewed: Vec<u16> = (0..n)
            .map(|i| if i % 10 == 0 { rng.r#gen() } else { 7 })
            .collect();
        let bools = vec![1; n];
        let narrow: Vec<i64> = (0..n).map(|_| rng.r#gen::<i32>().into()).collect();
        let _ = by_every_backend(&bases, Scalars::Field(&random));
        let _ = by_every_backend(&bases, Scalars::U16(&skewed));
        let _ = by_every_backend(&bases, Scalars::I64(&narrow));
        let all = by_every_backend(&bases, Scalars::Bool(&bools));
        assert_eq!(all, bases.iter().sum::<G1Projective>());
        let negated = vec![-Fr::from(1u64); n];
        assert_eq!(by_every_backend(&bases, Scalars::Field(&negated)), -all);
    }
}

#[test]
fn rows_agree_with_single_sums() {
    let rng = &mut StdRng::seed_from_u64(6);
    let (rows, terms, start) = (77, 20, 5);
    let bases = points(rng, start + rows * terms + 3);
    let mut scalars: Vec<i64> = (0..rows * terms).map(|_| rng.r#gen()).collect();
    // The identity in all windows, and in all but the lowest.
    scalars[terms..2 * terms].fill(0);
    scalars[2 * terms..3 * terms].fill(1);
    for (row, column) in [(terms, 1), (1, rows)] {
        let layout = Rows {
            rows,
            terms,
            row,
            column,
            start,
        };
        let expected: Vec<G1Projective> = (0..rows)
            .map(|i| {
                let place = |j: usize| start + i * row + j * column;
                let bases: Vec<_> = (0..terms).map(|j| bases[place(j)]).collect();
                let scalars = &scalars[i * terms..(i + 1) * terms];
                let wide: Vec<_> = scalars.iter().map(|s| Fr::from(*s)).collect();
                naive(&bases, &wide)
            })
            .collect();
        for backend in Backend::available() {
            let kept = Bases::with_backend(backend, &bases);
            assert_eq!(msm_rows(&kept, layout, Scalars::I64(&scalars)), expected);
            let none = Rows { rows: 0, ..layout };
            assert!(msm_rows(&kept, none, Scalars::I64(&[])).is_empty());
        }
    }
}

#[test]
fn bases_come_back_as_they_went_in() {
    let rng = &mut StdRng::seed_from_u64(7);
    for list in base_lists(rng, 20) {
        for backend in Backend::available() {
            let kept = Bases::with_backend(backend, &list);
            assert_eq!(
                (0..kept.len()).map(|i| kept.get(i)).collect::<Vec<_>>(),
                list
            );
        }
    }
}

#[test]
fn one_range_of_the_bases_is_used() {
    let rng = &mut StdRng::seed_from_u64(8);
    let bases = points(rng, 50);
    let scalars: Vec<Fr> = (0..20).map(|_| Fr::rand(rng)).collect();
    for backend in Backend::available() {
        let kept = Bases::with_backend(backend, &bases);
        let sum = msm_bases(&kept, 7..27, Scalars::Field(&scalars));
        assert_eq!(sum, naive(&bases[7..27], &scalars));
    }
}

#[test]
fn long_sums_are_watched() {
    let rng = &mut StdRng::seed_from_u64(10);
    let bases = points(rng, 500);
    let scalars: Vec<Fr> = (0..500).map(|_| Fr::rand(rng)).collect();
    for backend in Backend::available() {
        let kept = Bases::with_backend(backend, &bases);
        let shares = Mutex::new(Vec::new());
        let progress = |share: f64| {
            shares.lock().unwrap().push(share);
            true
        };
        let sum = msm_with_progress(&kept, 0..500, Scalars::Field(&scalars), &progress);
        assert_eq!(sum, Some(naive(&bases, &scalars)));
        let total: f64 = shares.into_inner().unwrap().into_iter().sum();
        assert!((total - 1.0).abs() < 1e-9, "{total}");
        let stopped = msm_with_progress(&kept, 0..500, Scalars::Field(&scalars), &|_| false);
        assert_eq!(stopped, None);
    }
}

#[test]
fn points_of_one_number_are_added() {
    let rng = &mut StdRng::seed_from_u64(9);
    for (n, count) in [(0, 0), (0, 3), (9, 1), (65, 4), (1000, 7), (1000, 900)] {
        for list in base_lists(rng, n + 5) {
            let codes = |n: usize| (0..n).map(|_| rng.gen_range(0..=count as u32)).collect();
            let codes: [Vec<u32>; 3] = [n, n / 2, n].map(codes);
            let lists = [5, 2, 0].into_iter().zip(codes.iter().map(Vec::as_slice));
            let lists: Vec<(usize, &[u32])> = lists.collect();
            let mut sums = vec![G1Projective::ZERO; count + 1];
            for (start, codes) in &lists {
                let pairs = codes.iter().zip(&list[*start..]);
                pairs.for_each(|(code, point)| sums[*code as usize] += point);
            }
            let sums = G1Projective::normalize_batch(&sums[1..]);
            let scalars: Vec<Fr> = (0..count).map(|_| Fr::rand(rng)).collect();
            for backend in Backend::available() {
                let joined = Bases::with_backend(backend, &list).joined(&lists, count);
                let found: Vec<G1Affine> = (0..joined.len()).map(|i| joined.get(i)).collect();
                assert_eq!(found, sums);
                let sum = msm_bases(&joined, 0..count, Scalars::Field(&scalars));
                assert_eq!(sum, naive(&sums, &scalars));
            }
        }
    }
}

#[test]
fn tables_of_multiples_change_nothing() {
    const C: u32 = 7;
    let rng = &mut StdRng::seed_from_u64(9);
    let n = 300;
    for bases in base_lists(rng, n) {
        let lists = field_scalars(rng, n);
        let narrow: Vec<i64> = (0..n).map(|_| rng.r#gen()).collect();
        let wide: Vec<Fr> = narrow.iter().map(|x| Fr::from(*x)).collect();
        let window = |w: u32| (0..w * C).fold(Fr::ONE, |x, _| x + x);
        // Of the last points there are none.
        let row = |w: u32| bases[..290].iter().map(move |p| *p * window(w));
        let all: Vec<G1Projective> = (0..253u32.div_ceil(C)).flat_map(row).collect();
        let multiples = G1Projective::normalize_batch(&all);
        for backend in Backend::available() {
            let kept = Bases::with_backend(backend, &bases).with_multiples(&multiples, C);
            for scalars in &lists {
                for range in [0..n, 0..290, 3..50, 5..5, 289..290, 299..300] {
                    let scalars = &scalars[range.clone()];
                    let sum = msm_bases(&kept, range.clone(), Scalars::Field(scalars));
                    assert_eq!(sum, naive(&bases[range], scalars));
                }
            }
            let sum = msm_bases(&kept, 0..290, Scalars::I64(&narrow[..290]));
            assert_eq!(sum, naive(&bases[..290], &wide[..290]));
        }
    }
}

#[test]
fn long_sums_of_field_elements_agree_with_the_group_law() {
    // Long enough for full-size scalars to be read in Montgomery form.
    let (n, mut rng) = (1 << 14, StdRng::seed_from_u64(11));
    let few = points(&mut rng, 101);
    let bases: Vec<G1Affine> = few.iter().copied().cycle().take(n).collect();
    let mut lists = field_scalars(&mut rng, n);
    let rare = |i: usize| {
        if i.is_multiple_of(16) {
            lists[0][i]
        } else {
            Fr::ZERO
        }
    };
    lists.push((0..n).map(rare).collect());
    for scalars in lists {
        let of_point = |k| scalars.iter().skip(k).step_by(few.len()).sum();
        let totals: Vec<Fr> = (0..few.len()).map(of_point).collect();
        assert_eq!(
            by_every_backend(&bases, Scalars::Field(&scalars)),
            naive(&few, &totals)
        );
    }
}

#[test]
fn sums_of_lists_handle_doublings_and_cancellations() {
    let mut rng = StdRng::seed_from_u64(11);
    for (count, lists, length) in [(3, 0, 2), (3, 9, 1), (3, 65, 5), (5000, 2100, 16)] {
        let points = points(&mut rng, count);
        let mut draw = |_| rng.gen_range(0..count as u32) | (rng.gen_range(0..2) * NEGATIVE);
        let terms: Vec<u32> = (0..lists * length).map(&mut draw).collect();
        let point = |term: &u32| {
            let point = points[(term & !NEGATIVE) as usize].into_group();
            if term & NEGATIVE == 0 { point } else { -point }
        };
        let sum = |list: &[u32]| list.iter().map(point).sum::<G1Projective>().into_affine();
        let expected: Vec<G1Affine> = terms.chunks(length).map(sum).collect();
        for backend in Backend::available() {
            let found = Bases::with_backend(backend, &points).sums(&terms, length);
            assert!(found == expected, "{lists} lists on {}", backend.name());
        }
    }
}
