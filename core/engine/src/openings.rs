//! The parts of steps 8 to 10 that prover and verifier share.

use crate::domain::Domain;
use crate::program::Program;
use ark_ff::{AdditiveGroup, Field};
use std::sync::Arc;
use zkp_kernels::Fr;

/// Openings `O_0..O_3`, each at a point of its own.
pub const OPENINGS: usize = 4;

/// The domains of a proof and the checks on its evaluation points.
pub struct Domains {
    pub depth: Arc<Domain>,
    /// Of the program's lanes, `H_B'`.
    pub lanes: Arc<Domain>,
}

impl Domains {
    pub fn new(program: &Program) -> Self {
        Domains {
            depth: Domain::of(program.depth),
            lanes: Domain::of(program.lanes()),
        }
    }

    /// `d = max(A, B')`
    pub fn largest(&self) -> usize {
        self.depth.size.max(self.lanes.size)
    }

    /// `u(x, sigma)`; `None` if `x = sigma`.
    pub fn lane_weight(&self, x: Fr, sigma: Fr) -> Option<Fr> {
        Some((self.lanes.vanishing(x) - self.lanes.vanishing(sigma)) * (x - sigma).inverse()?)
    }
}

/// The four points at which univariate polynomials are opened.
pub struct OpeningPoints([Fr; OPENINGS]);

impl OpeningPoints {
    /// `None` if `zeta` is zero or two points are equal.
    pub fn new(beta: Fr, beta_lanes: Fr, zeta: Fr) -> Option<Self> {
        let points = [beta, beta_lanes, zeta, zeta.inverse()?];
        let distinct = (0..OPENINGS).all(|i| !points[..i].contains(&points[i]));
        distinct.then_some(OpeningPoints(points))
    }

    /// The point of opening `t`.
    pub fn of(&self, t: usize) -> Fr {
        self.0[t]
    }

    /// `Z_S(z)`; zero where `z` is one of the points.
    pub fn vanishing(&self, z: Fr) -> Fr {
        self.0.iter().map(|s| z - s).product()
    }

    /// `Z_{S\t}(z)` for every opening.
    pub fn weights(&self, z: Fr) -> [Fr; OPENINGS] {
        std::array::from_fn(|t| {
            let others = (0..OPENINGS).filter(|other| *other != t);
            others.map(|other| z - self.0[other]).product()
        })
    }
}

/// `[zeta^(d-B'), zeta^(d-B'+1), zeta^(d-A+1)]`, the shifts of `F`, `R'` and `R` in `P*`.
pub fn shifts(domains: &Domains, zeta: Fr) -> [Fr; 3] {
    let d = domains.largest();
    let (a, b) = (domains.depth.size, domains.lanes.size);
    [d - b, d - b + 1, d - a + 1].map(|e| zeta.pow([e as u64]))
}

/// `p zeta^-(d-1)`, the value of the reversed polynomial at `1/zeta`.
pub fn reversed_value(domains: &Domains, zeta: Fr, p: Fr) -> Fr {
    let inverse = zeta.inverse().unwrap_or(Fr::ZERO);
    p * inverse.pow([domains.largest() as u64 - 1])
}
