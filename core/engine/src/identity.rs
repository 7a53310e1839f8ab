//! The parts of steps 5 to 7 that prover and verifier share: the identity along the lanes at `beta'`, and the weights
//! of the columns in `f*`.

use crate::domain::powers;
use crate::eval;
use crate::program::{Node, Program};
use ark_ff::AdditiveGroup;
use zkp_kernels::Fr;

/// `E(beta')` as an expression of the columns there.
pub struct Identity<'a> {
    pub program: &'a Program,
    pub scalars: &'a [Option<Fr>],
    /// The public columns at `(beta, beta')`.
    pub publics: &'a [Fr],
    /// Of the sums, and of the constraints.
    pub chis: &'a [Fr],
    pub thetas: &'a [Fr],
    /// What all constraints are multiplied by.
    pub constraints: Fr,
}

/// Columns combined to one, `f*`.
pub struct Combination {
    /// For each column.
    pub weights: Vec<Fr>,
    /// The sum of the opened columns' values and the weight of the identity times `-eta_0`.
    pub value: Fr,
    /// `rho^K'`, the weight of the identity.
    pub identity: Fr,
}

impl Identity<'_> {
    /// The weights of the columns in `f*`, given the opened values. Opened columns get powers of `rho`. A linear
    /// column gets the next power times its coefficient in the identity.
    pub fn combination(&self, opened: &[Fr], rho: Fr) -> Combination {
        let program = self.program;
        let rhos = powers(rho, opened.len() + 1);
        let identity = rhos[opened.len()];
        let mut y = vec![Fr::ZERO; program.columns()];
        let mut weights = y.clone();
        for (k, (value, rho)) in program.opened().zip(opened.iter().zip(&rhos)) {
            (y[k], weights[k]) = (*value, *rho);
        }
        let (constant, factors) = self.split(&y);
        for (k, factor) in factors.into_iter().enumerate() {
            if program.linear[k] {
                weights[k] = identity * factor;
            }
        }
        let opened: Fr = opened.iter().zip(&rhos).map(|(y, rho)| *y * rho).sum();
        Combination {
            weights,
            value: opened - identity * constant,
            identity,
        }
    }

    /// `eta_0`, the value where linear columns are zero, and `eta_k`, its derivative by each column there.
    fn split(&self, y: &[Fr]) -> (Fr, Vec<Fr>) {
        let program = self.program;
        let values = eval::at_point(program, self.scalars, y, self.publics);
        let sums = program.sums.iter().map(|s| s.term).zip(self.chis);
        let thetas = self.thetas.iter().map(|theta| *theta * self.constraints);
        let constraints = program.constraints.iter().copied().zip(thetas);
        // What each node is multiplied by in the identity, from the last to the first.
        let mut factors = vec![Fr::ZERO; program.nodes.len()];
        let mut value = Fr::ZERO;
        for (node, factor) in sums.map(|(node, chi)| (node, *chi)).chain(constraints) {
            value += values[node] * factor;
            factors[node] += factor;
        }
        let mut of_columns = vec![Fr::ZERO; program.columns()];
        for (at, node) in program.nodes.iter().enumerate().rev() {
            let factor = factors[at];
            if program.degrees[at] == 0 || factor == Fr::ZERO {
                continue;
            }
            match *node {
                Node::Column(k) => of_columns[k] += factor,
                Node::Add(a, b) => {
                    factors[a] += factor;
                    factors[b] += factor;
                }
                Node::Sub(a, b) => {
                    factors[a] += factor;
                    factors[b] -= factor;
                }
                Node::Mul(a, b) => {
                    factors[a] += factor * values[b];
                    factors[b] += factor * values[a];
                }
                _ => {}
            }
        }
        (value, of_columns)
    }
}
