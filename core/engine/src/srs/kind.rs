//! The kinds of points in a trusted setup, and their layout in files.

use super::{DEPTHS, monomials_needed};
use crate::domain::{BLINDING, Domain, LANES, powers};
use crate::key::Shapes;
use ark_ff::Field;
use std::ops::Range;
use zeroize::Zeroizing;
use zkp_kernels::{Fr, G1Affine};

/// The number of cells in a grid's first file.
const FEWEST: usize = 1 << 16;

/// The kinds of points in a setup. Each kind is stored in a series of files, each of which doubles the number of
/// lanes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Kind {
    /// `[tau^k]1`, a lane each.
    Monomials,
    /// `[tau^(B i + j)]1` for `i < 3`, see [`Srs::blinds`].
    Blinds,
    /// The data cells of some lanes of a depth, then their blinding cells.
    Grid(usize),
}

impl Kind {
    /// All kinds that a setup has.
    pub fn all(shapes: Shapes) -> impl Iterator<Item = Self> {
        let grids = shapes.depths().map(Kind::Grid);
        [Kind::Monomials, Kind::Blinds].into_iter().chain(grids)
    }

    pub fn name(self) -> String {
        match self {
            Kind::Monomials => "monomials".into(),
            Kind::Blinds => "blinds".into(),
            Kind::Grid(depth) => format!("grid-{depth}"),
        }
    }

    pub fn number(self) -> usize {
        match self {
            Kind::Monomials => 0,
            Kind::Blinds => 1,
            Kind::Grid(depth) => depth,
        }
    }

    /// Points per lane.
    pub fn points(self) -> usize {
        match self {
            Kind::Monomials => 1,
            Kind::Blinds => BLINDING,
            Kind::Grid(depth) => depth,
        }
    }

    /// Reorders the points of some lanes as in a file: a grid's data cells first, then its blinding cells.
    pub fn in_order(self, lanes: &[G1Affine]) -> Vec<G1Affine> {
        let Kind::Grid(depth) = self else {
            return lanes.to_vec();
        };
        let cells = |positions: Range<usize>| {
            let lanes = lanes.chunks(depth);
            lanes.flat_map(move |lane| lane[positions.clone()].iter().copied())
        };
        let data = depth - BLINDING;
        cells(0..data).chain(cells(data..depth)).collect()
    }

    /// The inverse of [`Kind::in_order`].
    pub fn by_lane(self, stored: Vec<G1Affine>) -> Vec<G1Affine> {
        let Kind::Grid(depth) = self else {
            return stored;
        };
        let width = depth - BLINDING;
        let (data, blinding) = stored.split_at(stored.len() / depth * width);
        let lanes = data.chunks(width).zip(blinding.chunks(BLINDING));
        lanes
            .flat_map(|(data, blinding)| data.iter().chain(blinding))
            .copied()
            .collect()
    }

    /// All lanes that a setup has.
    pub fn lanes(self, shapes: Shapes) -> usize {
        match self {
            Kind::Monomials => monomials_needed(shapes.deepest(), shapes.lanes),
            Kind::Blinds | Kind::Grid(_) => shapes.lanes,
        }
    }

    /// Its lanes in a setup that holds `deep` lanes of the deepest grid.
    pub fn held(self, shapes: Shapes, deep: usize) -> usize {
        if self == Kind::Grid(shapes.deepest()) {
            return deep;
        }
        self.lanes(shapes)
    }

    /// Its lanes among the first points that a server sends.
    pub fn served_first(self, shapes: Shapes) -> usize {
        match self {
            Kind::Grid(_) => self.first(shapes),
            Kind::Monomials | Kind::Blinds => self.lanes(shapes),
        }
    }

    /// Lanes of the first file.
    fn first(self, shapes: Shapes) -> usize {
        let first = match self {
            Kind::Monomials => 1024,
            Kind::Blinds => 64,
            Kind::Grid(depth) => FEWEST / depth,
        };
        first.min(self.lanes(shapes))
    }

    /// The lanes of its first file.
    pub fn first_file(self, shapes: Shapes) -> Range<usize> {
        0..self.first(shapes)
    }

    /// The lane ranges of the files that cover `lanes` lanes.
    pub fn files(self, shapes: Shapes, lanes: usize) -> impl Iterator<Item = Range<usize>> {
        let all = self.lanes(shapes);
        let ends = std::iter::successors(Some(self.first(shapes)), move |end| {
            (*end < all).then_some(2 * end)
        });
        let starts = std::iter::once(0).chain(ends.clone());
        let files = starts.zip(ends).map(|(start, end)| start..end);
        files.take_while(move |file| file.start < lanes.max(1))
    }

    /// The number of lanes, all in the first file, whose points have precomputed multiples. They cover a table of a
    /// thousand rows, and 11-bit limbs.
    pub fn near(self, shapes: Shapes) -> usize {
        match self {
            Kind::Monomials | Kind::Blinds => self.first(shapes),
            Kind::Grid(depth) if depth == DEPTHS[0] => {
                ((1 << 11) / (depth - BLINDING) + 1).min(shapes.lanes)
            }
            Kind::Grid(_) => 0,
        }
    }

    /// The discrete logarithms of the points of some lanes of a development setup.
    pub fn scalars(self, tau: Fr, lanes: Range<usize>) -> Vec<Fr> {
        let count = lanes.len();
        let power = |exponent: usize| tau.pow([exponent as u64]);
        let from = |exponent: usize, count: usize| -> Zeroizing<Vec<Fr>> {
            let start = power(exponent);
            Zeroizing::new(powers(tau, count).into_iter().map(|x| x * start).collect())
        };
        match self {
            Kind::Monomials => from(lanes.start, count).to_vec(),
            Kind::Blinds => {
                let depths = Zeroizing::new(powers(power(LANES), BLINDING));
                let of_lane =
                    |x: &Fr| -> [Fr; BLINDING] { std::array::from_fn(|i| *x * depths[i]) };
                from(lanes.start, count).iter().flat_map(of_lane).collect()
            }
            Kind::Grid(depth) => {
                let domain = Domain::of(depth);
                // See `is_usable`.
                let l = Zeroizing::new(domain.lagrange(power(LANES)).unwrap_or_default());
                let all = Zeroizing::new(Domain::of(LANES).lagrange(tau).unwrap_or_default());
                let (data, blinding) = l.split_at(domain.data());
                let mut out = Vec::with_capacity(count * depth);
                for positions in [data, blinding] {
                    for lane in &all[lanes.clone()] {
                        out.extend(positions.iter().map(|l| *l * lane));
                    }
                }
                out
            }
        }
    }
}
