//! Square roots on every backend, compared with arkworks.

use ark_ff::{AdditiveGroup, Field};
use zkp_kernels::{Backend, Fq, square_roots, square_roots_on};

#[test]
fn roots_are_those_of_squares() {
    let mut x = Fq::from(3u64);
    let mut some = vec![Fq::ZERO, Fq::ONE, -Fq::ONE, Fq::from(4u64), -Fq::from(4u64)];
    while some.len() < 60 {
        // Half of these have no root.
        x = x.square() * x + Fq::from(7u64);
        some.push(x);
    }
    some.push(x.square());
    some.push(-x.square());
    for backend in Backend::available() {
        for n in [0, 1, 7, 8, 15, 16, 17, 33, some.len()] {
            let found = square_roots_on(backend, &some[..n]);
            assert_eq!(found.len(), n);
            for (x, y) in some.iter().zip(&found) {
                assert_eq!(y.is_some(), x.sqrt().is_some(), "{x} by {}", backend.name());
                assert!(y.is_none_or(|y| y.square() == *x));
            }
        }
    }
    let absent = square_roots(&some).iter().filter(|y| y.is_none()).count();
    assert!((20..40).contains(&absent));
}
