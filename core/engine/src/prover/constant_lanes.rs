//! Skips the FFT for lanes in which all data cells of a column are equal (steps 4 and 5). Such a lane is called
//! *flat*.
//!
//! Range checks cover the whole type, but values are usually small, so high limbs and their helpers are mostly flat.
//! So are flags of rare rows, and differences of columns that a step leaves unchanged. With value `v` and three
//! blinding cells `b_i`, a flat lane is the polynomial `v + sum (b_i - v) l_i(Z)`.

use super::evaluation::{Lane, load};
use crate::domain::{BLINDING, Domain};
use ark_ff::{AdditiveGroup, Field};
use std::array::from_fn;
use zeroize::ZeroizeOnDrop;
use zkp_kernels::{Coset, FieldBackend, Fr, Portable, Sum};

/// A flat lane of a column.
#[derive(ZeroizeOnDrop)]
pub struct ConstantLane {
    value: Fr,
    /// `b_i - v`
    offsets: [Fr; BLINDING],
}

impl ConstantLane {
    pub fn new(value: Fr, blinding: [Fr; BLINDING]) -> Self {
        let offsets = blinding.map(|cell| cell - value);
        ConstantLane { value, offsets }
    }

    /// Evaluates the lane at a point, given all Lagrange polynomials there.
    pub fn at(&self, lagrange: &[Fr]) -> Fr {
        self.value + Portable.dot(&self.offsets, &lagrange[lagrange.len() - BLINDING..])
    }

    /// Its values on the coset of a basis.
    pub fn on<P: FieldBackend>(&self, backend: P, basis: &Basis<P>, values: &mut [P::Pack]) {
        let scaled: [_; BLINDING] = from_fn(|i| (&basis.0[i][..], self.offsets[i]));
        let sum = Sum {
            products: &[],
            minus: &[],
            scaled: &scaled,
            small: &[],
            constant: self.value,
        };
        backend.combine(values, &sum);
    }
}

/// The Lagrange polynomials of the blinding positions on a coset.
pub struct Basis<P: FieldBackend>([Lane<P>; BLINDING]);

impl<P: FieldBackend> Basis<P> {
    pub fn new(backend: P, domain: &Domain, coset: &Coset) -> Self {
        Basis(from_fn(|i| {
            let mut cells = vec![Fr::ZERO; domain.size];
            cells[domain.data() + i] = Fr::ONE;
            let mut lane = load(backend, &cells);
            backend.ifft(&mut lane, &domain.twiddles);
            backend.coset_fft(&mut lane, coset);
            lane
        }))
    }
}

/// The common value of the cells, if there are any and all are equal.
pub fn common<T: Copy + PartialEq>(cells: &[T]) -> Option<T> {
    let (first, others) = cells.split_first()?;
    // Slices of integers are compared many at a time.
    (*others == cells[..others.len()]).then_some(*first)
}
