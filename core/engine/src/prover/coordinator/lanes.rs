//! Polynomials along the lane axis: the blinding of operands (step 2), and the identity at `beta` (step 5).

use super::{Coordinator, Polynomial};
use crate::domain::{BLINDING, Cosets, Domain};
use crate::error::Result;
use crate::eval::{Registers, Root, Tape};
use crate::parallel;
use crate::prover::backend_for;
use crate::prover::evaluation::{BLOCK, Lane, cut, load, present, store, zeros};
use ark_ff::{AdditiveGroup, Field};
use zeroize::Zeroizing;
use zkp_kernels::{
    Bases, FieldBackend, Fr, G1Projective, Portable, Scalars, msm_bases, on_backend,
};

/// Commits to `e(Z, X)`, of degree below 3 in `Z`, given its coefficients in the first lanes. It is zero in the
/// program's other lanes.
pub fn commit_blind(bases: &Bases, lanes: &Domain, e: &[Fr]) -> G1Projective {
    let mut coefficients = Zeroizing::new(vec![Fr::ZERO; BLINDING * lanes.size]);
    for i in 0..BLINDING {
        let mut values = vec![Fr::ZERO; lanes.size];
        let of_lanes = e.iter().skip(i).step_by(BLINDING);
        values.iter_mut().zip(of_lanes).for_each(|(v, e)| *v = *e);
        let along_lanes = Zeroizing::new(lanes.interpolate(values));
        let places = coefficients.iter_mut().skip(i).step_by(BLINDING);
        places.zip(&*along_lanes).for_each(|(place, c)| *place = *c);
    }
    msm_bases(bases, 0..coefficients.len(), Scalars::Field(&coefficients))
}

/// The weights that batch sums and constraints in `E(X)`.
pub struct Weights<'a> {
    pub chis: &'a [Fr],
    pub thetas: &'a [Fr],
    pub sigma: Fr,
    /// `lambda Z_blind(beta)`
    pub constraints: Fr,
}

/// What step 5 computes.
pub struct AlongLanes {
    /// `p_k`, by coefficients: `f'_k(beta, X) = I(X) p_k(X)`.
    pub columns: Vec<Polynomial>,
    /// The public columns at `beta`, likewise.
    pub publics: Vec<Polynomial>,
    pub c: Fr,
    /// `R'`
    pub r: Polynomial,
    /// `Q'`
    pub q: Polynomial,
}

impl Coordinator<'_> {
    /// `E(X) = c/B' + X R' + Z_B' Q'`.
    pub(super) fn along_lanes(
        &self,
        folded: &[Vec<Fr>],
        scalars: &[Option<Fr>],
        lagrange: &[Fr],
        weights: &Weights,
    ) -> Result<AlongLanes> {
        on_backend!(backend_for(self.domains.lanes.size), backend => self.along_lanes_on(backend, folded, scalars, lagrange, weights))
    }

    fn along_lanes_on<L: FieldBackend>(
        &self,
        backend: L,
        folded: &[Vec<Fr>],
        scalars: &[Option<Fr>],
        lagrange: &[Fr],
        weights: &Weights,
    ) -> Result<AlongLanes> {
        let (program, lanes) = (self.program, &self.domains.lanes);
        let columns: Vec<Polynomial> = (folded.iter())
            .map(|f| lanes.interpolate(f.clone()))
            .collect();
        let publics: Vec<Polynomial> = (program.publics.iter())
            .map(|p| {
                let at_beta = |cells: Vec<Fr>| Portable.dot(&cells, lagrange);
                lanes.interpolate(
                    p.along_depth(program.depth, scalars, at_beta)
                        .lanes(lanes.size),
                )
            })
            .collect();
        let degree = |nodes: &mut dyn Iterator<Item = usize>| {
            nodes
                .map(|n| program.degrees[n] as usize)
                .max()
                .unwrap_or(0)
        };
        let constraints = degree(&mut program.constraints.iter().copied());
        let sums = degree(&mut program.sums.iter().map(|s| s.term));
        let cosets = Cosets::new(lanes.size, constraints.max(sums.saturating_sub(1)));

        let mut roots: Vec<usize> = program.sums.iter().map(|s| s.term).collect();
        roots.extend(&program.constraints);
        let tape = Tape::new(program, scalars, |_| false, &roots, present);
        let loaded =
            |f: &Vec<Polynomial>| -> Vec<Lane<L>> { f.iter().map(|f| load(backend, f)).collect() };
        let (packed, packed_publics) = (loaded(&columns), loaded(&publics));
        let e_on = |shift: Fr, kappa: Fr| {
            let coset = lanes.twiddles.coset(shift);
            let on = |f: &Vec<Lane<L>>| -> Vec<Lane<L>> {
                let mut values = f.clone();
                values.iter_mut().for_each(|v| backend.coset_fft(v, &coset));
                values
            };
            let (columns, publics) = (on(&packed), on(&packed_publics));
            let mut sum = zeros::<L>(lanes.size / L::WIDTH);
            let mut zero = sum.clone();
            let mut registers = Registers::<L>::default();
            let step = BLOCK / L::WIDTH;
            for start in (0..sum.len()).step_by(step) {
                let block = start..(start + step).min(sum.len());
                let (columns, publics) = (cut(&columns, &block), cut(&publics, &block));
                let mut emit = |root: &Root, v: &[L::Pack]| match root
                    .number
                    .checked_sub(program.sums.len())
                {
                    None => {
                        backend.add_scaled(&mut sum[block.clone()], v, weights.chis[root.number])
                    }
                    Some(m) => backend.add_scaled(&mut zero[block.clone()], v, weights.thetas[m]),
                };
                tape.run(
                    backend,
                    &mut registers,
                    block.len(),
                    &columns,
                    &publics,
                    &mut emit,
                );
            }
            // u(x, sigma) = (x^B' - sigma^B') / (x - sigma)
            let mut u = load(backend, &lanes.points);
            backend.scale(&mut u, shift);
            backend.add_scalar(&mut u, -weights.sigma);
            backend.invert(&mut u);
            let power = weights.sigma.pow([lanes.size as u64]);
            backend.scale(&mut u, weights.constraints * (kappa - power));
            backend.add_mul(&mut sum, &u, &zero);
            store(backend, &sum)
        };
        let low = lanes.interpolate(e_on(Fr::ONE, Fr::ONE));
        let quotients = parallel::map(cosets.shifts.len(), &|c| {
            let shift = &cosets.shifts[c];
            let kappa = &cosets.kappas[c];
            let mut e = e_on(*shift, *kappa);
            Portable.sub_assign(&mut e, &lanes.evaluate(&low, *shift));
            Portable.scale(&mut e, (*kappa - Fr::ONE).inverse().unwrap_or_default());
            e
        });
        let q = cosets.interpolate(lanes, quotients);
        self.task.step(0)?;
        Ok(AlongLanes {
            columns,
            publics,
            c: low[0] * Fr::from(lanes.size as u64),
            r: low[1..].to_vec(),
            q,
        })
    }
}
