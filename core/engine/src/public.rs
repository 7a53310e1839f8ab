//! Public columns: masks, row indices and powers (specification: argument, section 5).

use crate::domain::powers;
use crate::program::Extent;
use ark_ff::{AdditiveGroup, Field};
use serde::Deserialize;
use std::ops::Range;
use zkp_kernels::{FieldBackend, Fr};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Kind {
    Mask,
    Index,
    Powers,
}

/// A structured column that the verifier evaluates by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Public {
    pub kind: Kind,
    pub extent: Extent,
    /// The scalar node whose powers it holds, if it is of that kind.
    pub base: Option<usize>,
}

impl Public {
    /// `j0`, the number of full lanes.
    pub fn full_lanes(&self) -> usize {
        self.extent.rows / self.extent.data()
    }

    /// Whether it is the mask of all data cells of this many lanes of a grid.
    pub fn masks_all(&self, depth: usize, lanes: usize) -> bool {
        self.kind == Kind::Mask && self.extent.depth == depth && self.full_lanes() == lanes
    }

    /// The first lane from which the column is zero.
    pub fn first_zero_lane(&self) -> usize {
        self.extent.lanes()
    }

    /// `r0`, the number of rows of lane `j0`.
    fn rest(&self) -> usize {
        self.extent.rows % self.extent.data()
    }

    /// The value of its base, given those of all scalar nodes; 1 for a mask or an index.
    fn base_value(&self, scalars: &[Option<Fr>]) -> Fr {
        // Parsing made sure that the node is scalar.
        (self.base).map_or(Fr::ONE, |node| scalars[node].unwrap_or_default())
    }

    /// What multiplies each lane's Lagrange polynomial, as `(constant, per-lane factor, partial)`
    /// given by cells: lane `j < j0` has `constant + j * slope`, lane `j0` has `partial`.
    /// Of powers, lane `j < j0` has `constant` times `base^(D' j)`.
    fn cells(&self, depth: usize, base: Fr) -> [Vec<Fr>; 3] {
        let (data, rest, j0) = (self.extent.data(), self.rest(), self.full_lanes());
        let fill = |n: usize, cell: &dyn Fn(usize) -> u64| -> Vec<Fr> {
            (0..depth)
                .map(|i| if i < n { Fr::from(cell(i)) } else { Fr::ZERO })
                .collect()
        };
        match self.kind {
            Kind::Mask => [fill(data, &|_| 1), fill(0, &|_| 0), fill(rest, &|_| 1)],
            Kind::Index => [
                fill(data, &|i| i as u64),
                fill(data, &|_| data as u64),
                fill(rest, &|i| (data * j0 + i) as u64),
            ],
            Kind::Powers => {
                let before = base.pow([(data * j0) as u64]);
                let mut constant = powers(base, data);
                let mut partial: Vec<Fr> = constant[..rest].iter().map(|x| before * x).collect();
                constant.resize(depth, Fr::ZERO);
                partial.resize(depth, Fr::ZERO);
                [constant, fill(0, &|_| 0), partial]
            }
        }
    }

    /// The three polynomials in `Z` from which all lanes are built. `of` converts each from its values on the
    /// program's `H_A`.
    pub fn along_depth<T>(
        &self,
        depth: usize,
        scalars: &[Option<Fr>],
        of: impl FnMut(Vec<Fr>) -> T,
    ) -> AlongDepth<T> {
        let base = self.base_value(scalars);
        let [constant, slope, partial] = self.cells(depth, base).map(of);
        AlongDepth {
            public: *self,
            ratio: base.pow([self.extent.data() as u64]),
            constant,
            slope,
            partial,
        }
    }

    /// The public column at `(Z, X)`, from the Lagrange polynomials of both axes there.
    pub fn at_point(&self, depth: &Axis, lanes: &Axis, scalars: &[Option<Fr>]) -> Fr {
        let (data, rest, j0) = (self.extent.data(), self.rest(), self.full_lanes());
        let (full, part) = (depth.sum(data), depth.sum(rest));
        let last = lanes.at(j0);
        match self.kind {
            Kind::Mask => lanes.sum(j0) * full + last * part,
            Kind::Index => {
                let d = Fr::from(data as u64);
                d * lanes.weighted(j0) * full
                    + lanes.sum(j0) * depth.weighted(data)
                    + last * (d * Fr::from(j0 as u64) * part + depth.weighted(rest))
            }
            Kind::Powers => {
                let base = self.base_value(scalars);
                let ratio = base.pow([data as u64]);
                lanes.power_sum(j0, ratio) * depth.power_sum(data, base)
                    + last * ratio.pow([j0 as u64]) * depth.power_sum(rest, base)
            }
        }
    }
}

/// Prefix sums of a vector.
pub struct Axis {
    /// The prefix sums, and the prefix sums of those.
    sums: Vec<Fr>,
    sums_of_sums: Vec<Fr>,
}

impl Axis {
    /// Of the Lagrange polynomials of an axis, by position or lane.
    pub fn new(values: impl Iterator<Item = Fr>) -> Self {
        let sums = running(values);
        let sums_of_sums = running(sums.iter().copied());
        Axis { sums, sums_of_sums }
    }

    /// Value `i`; zero beyond the last.
    fn at(&self, i: usize) -> Fr {
        match self.sums.get(i + 1) {
            Some(next) => *next - self.sums[i],
            None => Fr::ZERO,
        }
    }

    /// The sum of the first `n` values.
    fn sum(&self, n: usize) -> Fr {
        self.sums[n]
    }

    /// The sum of the first `n` values, each times `base` to the power of its index.
    fn power_sum(&self, n: usize, base: Fr) -> Fr {
        (0..n).rfold(Fr::ZERO, |sum, i| sum * base + self.at(i))
    }

    /// The sum of the first `n` values, each times its index: `n` times their sum, minus the prefix sums of lengths 1
    /// to `n`.
    fn weighted(&self, n: usize) -> Fr {
        Fr::from(n as u64) * self.sums[n] - self.sums_of_sums[n + 1]
    }
}

/// The prefix sums, starting with 0.
fn running(values: impl Iterator<Item = Fr>) -> Vec<Fr> {
    let mut sum = Fr::ZERO;
    let sums = values.map(|value| {
        sum += value;
        sum
    });
    std::iter::once(Fr::ZERO).chain(sums).collect()
}

/// A public column along the depth axis, see [`Public::along_depth`].
#[derive(Clone)]
pub struct AlongDepth<T> {
    public: Public,
    /// The factor from one lane to the next, which is 1 unless it holds powers.
    ratio: Fr,
    constant: T,
    slope: T,
    partial: T,
}

impl<T> AlongDepth<T> {
    /// Changes each of the three polynomials.
    pub fn each(&mut self, change: impl FnMut(&mut T)) {
        [&mut self.constant, &mut self.slope, &mut self.partial]
            .into_iter()
            .for_each(change);
    }
}

impl AlongDepth<Fr> {
    /// Values of the first `lanes` lanes at one point of the depth axis.
    pub fn lanes(&self, lanes: usize) -> Vec<Fr> {
        let j0 = self.public.full_lanes();
        let mut value = self.constant;
        (0..lanes)
            .map(|j| {
                let v = value;
                value = value * self.ratio + self.slope;
                match j.cmp(&j0) {
                    std::cmp::Ordering::Less => v,
                    std::cmp::Ordering::Equal => self.partial,
                    std::cmp::Ordering::Greater => Fr::ZERO,
                }
            })
            .collect()
    }
}

impl<T: Clone> AlongDepth<Vec<T>> {
    /// A range of the lane's values. `buffer` is used if they must be computed, and `zero` is a vector of zeros.
    pub fn lane<'a, P: FieldBackend<Pack = T>>(
        &'a self,
        backend: P,
        lane: usize,
        range: &Range<usize>,
        buffer: &'a mut [T],
        zero: &'a [T],
    ) -> &'a [T] {
        let j0 = self.public.full_lanes();
        if lane > j0 {
            return zero;
        }
        if lane == j0 {
            return &self.partial;
        }
        if self.public.kind == Kind::Mask {
            return &self.constant;
        }
        let wanted = &mut buffer[range.clone()];
        wanted.clone_from_slice(&self.constant[range.clone()]);
        match self.public.kind {
            Kind::Powers => backend.scale(wanted, self.ratio.pow([lane as u64])),
            _ => backend.add_scaled(wanted, &self.slope[range.clone()], Fr::from(lane as u64)),
        }
        buffer
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::Domain;
    use zkp_kernels::Portable;

    const LANES: usize = 1024;

    const BASE: u64 = 7;

    fn cell(p: &Public, lane: usize, i: usize) -> Fr {
        let m = lane * p.extent.data() + i;
        match p.kind {
            _ if i >= p.extent.data() || m >= p.extent.rows => Fr::ZERO,
            Kind::Mask => Fr::ONE,
            Kind::Index => Fr::from(m as u64),
            Kind::Powers => Fr::from(BASE).pow([m as u64]),
        }
    }

    #[test]
    fn lanes_and_points_agree_with_the_cells() {
        let (depth, lanes) = (Domain::of(16), Domain::of(LANES));
        let (z, x) = (Fr::from(99u64), Fr::from(1234u64));
        let lz = depth.lagrange(z).unwrap();
        let lx = lanes.lagrange(x).unwrap();
        let axes = [&lz, &lx].map(|l| Axis::new(l.iter().copied()));
        for (own, rows) in [
            (8, 0),
            (8, 4),
            (8, 5),
            (8, 1003),
            (8, 5 * LANES),
            (16, 7777),
            (4, 1),
        ] {
            for kind in [Kind::Mask, Kind::Index, Kind::Powers] {
                let scalars = [Some(Fr::from(BASE))];
                let p = Public {
                    kind,
                    extent: Extent { depth: own, rows },
                    base: (kind == Kind::Powers).then_some(0),
                };
                let along = p.along_depth(16, &scalars, |cells| cells);
                let at_z = p
                    .along_depth(16, &scalars, |cells| {
                        cells.iter().zip(&lz).map(|(c, l)| *c * l).sum::<Fr>()
                    })
                    .lanes(LANES);
                let (mut buffer, zero) = ([Fr::ZERO; 16], [Fr::ZERO; 16]);
                let mut value = Fr::ZERO;
                for j in 0..LANES {
                    let lane = along.lane(Portable, j, &(0..zero.len()), &mut buffer, &zero);
                    let expected: Vec<Fr> = (0..16).map(|i| cell(&p, j, i)).collect();
                    assert_eq!(lane, expected);
                    assert!(j < p.first_zero_lane() || lane == zero);
                    let at: Fr = expected.iter().zip(&lz).map(|(c, l)| *c * l).sum();
                    assert_eq!(at_z[j], at);
                    value += at * lx[j];
                }
                assert_eq!(p.at_point(&axes[0], &axes[1], &scalars), value);
            }
        }
    }
}
