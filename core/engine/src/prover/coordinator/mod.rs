//! The part of the prover that keeps the transcript. It reads no cell: it asks shards for sums over their lanes.

mod lanes;
mod openings;
mod quotient;

use super::messages::{Reply, Request, Round};
use super::randomness::Randomness;
use super::unlucky;
use crate::domain::{BLINDING, horner, powers};
use crate::encoding::{g1_to_bytes, scalar_to_bytes};
use crate::error::{Error, Result};
use crate::identity::Identity;
use crate::openings::Domains;
use crate::parallel;
use crate::program::Program;
use crate::srs::{Srs, monomials_needed};
use crate::task::Task;
use crate::transcript::{Instance, Transcript};
use ark_ec::CurveGroup;
use ark_ff::AdditiveGroup;
use std::sync::Arc;
use zkp_kernels::{Bases, Fr, G1Projective, Scalars, msm_bases};

/// A univariate polynomial in coefficient form.
type Polynomial = Vec<Fr>;

/// Sends a round and its challenges to all shards, and returns the sum of their replies.
type Ask<'a> = &'a mut dyn FnMut(Round, &[Fr]) -> Result<Reply>;

/// Makes a proof from the replies of shards that together hold each lane in use exactly once.
///
/// # Arguments
/// `ask`: sends a request to all shards, and returns the sum of their replies.
///
/// # Errors
/// Those of [`super::prove`] and of `ask`.
pub fn coordinate(
    srs: &Srs,
    program: &Program,
    instance: &Instance,
    task: &Task,
    mut ask: impl FnMut(&Request) -> Result<Reply>,
) -> Result<Vec<u8>> {
    let domains = Domains::new(program);
    let lanes = domains.lanes.size;
    let coordinator = Coordinator {
        program,
        task,
        domains,
        blinds: srs.blinds(lanes, task)?,
        monomials: srs.monomials(monomials_needed(program.depth, lanes), task)?,
        transcript: instance.transcript(srs.id(), program),
        proof: Vec::with_capacity(program.proof_bytes()),
    };
    coordinator.run(&mut |round, scalars| {
        ask(&Request {
            round,
            scalars: scalars.to_vec(),
        })
    })
}

struct Coordinator<'a> {
    program: &'a Program,
    task: &'a Task,
    domains: Domains,
    /// The bases for blinding operands.
    blinds: Arc<Bases>,
    monomials: Arc<Bases>,
    transcript: Transcript,
    proof: Vec<u8>,
}

impl Coordinator<'_> {
    fn send_point(&mut self, label: &str, point: G1Projective) {
        let point = point.into_affine();
        self.transcript.absorb_point(label, &point);
        self.proof.extend_from_slice(&g1_to_bytes(&point));
    }

    fn send_scalar(&mut self, label: &str, scalar: Fr) {
        self.transcript.absorb_scalar(label, &scalar);
        self.proof.extend_from_slice(&scalar_to_bytes(&scalar));
    }

    /// Commits to a univariate polynomial.
    fn commit_polynomial(&self, polynomial: &[Fr]) -> Result<G1Projective> {
        if polynomial.len() > self.monomials.len() {
            return Err(Error::Setup("the set-up has too few monomials".into()));
        }
        self.task.step(0)?;
        Ok(msm_bases(
            &self.monomials,
            0..polynomial.len(),
            Scalars::Field(polynomial),
        ))
    }

    /// Commits to univariate polynomials and sends the commitments. They are computed in parallel, because one MSM of
    /// a few thousand terms cannot keep all threads busy.
    fn send_polynomials(&mut self, polynomials: &[(&str, &[Fr])]) -> Result<()> {
        let commit = |k: usize| self.commit_polynomial(polynomials[k].1);
        let points = parallel::try_map(polynomials.len(), &commit);
        let labels = polynomials.iter().map(|(label, _)| label);
        for (label, point) in labels.zip(points?) {
            self.send_point(label, point);
        }
        Ok(())
    }

    fn send_polynomial(&mut self, label: &str, polynomial: &[Fr]) -> Result<()> {
        self.send_polynomials(&[(label, polynomial)])
    }

    /// Reports which sum differs from the value that the program claims.
    fn wrong_sum(&self, ask: Ask, scalars: &[Option<Fr>]) -> Result<String> {
        for (l, sum) in self.program.sums.iter().enumerate() {
            let only: Vec<Fr> = (0..self.program.sums.len())
                .map(|i| Fr::from(i == l))
                .collect();
            let found: Fr = self.on_axis(&ask(Round::OtherSums, &only)?).iter().sum();
            if Some(found) != scalars[sum.value] {
                return Ok(format!("sum {l} has another value"));
            }
        }
        Ok("a sum has another value".into())
    }

    fn run(mut self, ask: Ask) -> Result<Vec<u8>> {
        let program = self.program;
        let (depth, lanes) = (self.domains.depth.clone(), self.domains.lanes.size);

        // Step 1
        self.task.phase("aux");
        for point in ask(Round::Aux, &[])?.points(program.aux.len())? {
            self.send_point("aux", *point);
        }
        let challenges: Vec<Fr> = program
            .challenges
            .iter()
            .map(|l| self.transcript.challenge(l))
            .collect();
        let scalars = program.scalars(&challenges)?;
        let value = |node: usize| scalars[node].unwrap_or(Fr::ZERO);

        // Step 2
        self.task.phase("operands");
        let reply = ask(Round::Helpers, &challenges)?;
        for point in reply.points(program.helpers.len())? {
            self.send_point("helper", *point);
        }
        self.task.phase("blinds");
        let blind = |k: usize| {
            let e = reply.by_lane(k, BLINDING, lanes)?;
            Ok(lanes::commit_blind(&self.blinds, &self.domains.lanes, &e))
        };
        let blinds = parallel::try_map(program.operands.len(), &blind);
        blinds?.iter().for_each(|e| self.send_point("blind", *e));
        let mask = Randomness::new()?.mask(depth.size);
        self.send_polynomial("mask", &mask)?;
        let chi = self.transcript.challenge("chi");
        let sigma = self.transcript.challenge("sigma");
        let theta = self.transcript.challenge("theta");
        let chis = powers(chi, program.sums.len() + 1);
        let thetas = powers(theta, program.constraints.len());
        let x = chis[program.sums.len()];

        // Step 3
        self.task.phase("sums");
        let total: Fr = program
            .sums
            .iter()
            .zip(&chis)
            .map(|(s, c)| *c * value(s.value))
            .sum();
        let constant = total * depth.twiddles.len_inv;
        let sums = ask(Round::Sums, &chis[..program.sums.len()])?;
        let mut remainder = depth.interpolate(self.on_axis(&sums));
        if remainder[0] != constant {
            return Err(Error::StatementFalse(self.wrong_sum(ask, &scalars)?));
        }
        // m = X r + z0 Z_A
        mask[1..depth.size]
            .iter()
            .zip(&mut remainder[1..])
            .for_each(|(m, g)| *g += x * m);
        let r = remainder.split_off(1);
        self.send_polynomial("R", &r)?;
        let lambda = self.transcript.challenge("lambda");

        // Step 4
        self.task.phase("quotient");
        let batching = quotient::Batching {
            chis: &chis,
            lambda,
            sums: &sums,
            constant,
            r: &r,
            mask: &mask,
        };
        let quotient = self.quotient(&ask(Round::Cosets, &[sigma, theta])?, &batching);
        self.task.phase("commit Q");
        self.send_polynomial("Q", &quotient)?;
        let beta = self.transcript.challenge("beta");

        // Step 5
        self.task.phase("fold");
        let lagrange = depth.lagrange(beta).ok_or_else(unlucky)?;
        let reply = ask(Round::Fold, &[beta])?;
        let of_column = |k: usize| Ok(reply.by_lane(k, 1, lanes)?.to_vec());
        let folded: Vec<Vec<Fr>> = (0..program.columns())
            .map(of_column)
            .collect::<Result<_>>()?;
        self.task.phase("along lanes");
        let step5 = self.along_lanes(
            &folded,
            &scalars,
            &lagrange,
            &lanes::Weights {
                chis: &chis,
                thetas: &thetas,
                sigma,
                constraints: lambda * depth.blinding_vanishing(beta),
            },
        )?;
        self.send_scalar("c", step5.c);
        self.send_polynomials(&[("R'", &step5.r), ("Q'", &step5.q)])?;
        let beta_lanes = self.transcript.challenge("beta'");

        // Step 6
        let at = |polynomial: &Polynomial| horner(polynomial, beta_lanes);
        let y: Vec<Fr> = program.opened().map(|k| at(&step5.columns[k])).collect();
        y.iter().for_each(|y| self.send_scalar("y", *y));
        let rho = self.transcript.challenge("rho");

        // Step 7
        self.task.phase("fold quotient");
        let publics: Vec<Fr> = step5.publics.iter().map(at).collect();
        let lane_weight = (self.domains.lane_weight(beta_lanes, sigma)).ok_or_else(unlucky)?;
        let identity = Identity {
            program,
            scalars: &scalars,
            publics: &publics,
            chis: &chis,
            thetas: &thetas,
            constraints: lambda * depth.blinding_vanishing(beta) * lane_weight,
        };
        let f_star = identity.combination(&y, rho);
        let mut f = vec![Fr::ZERO; self.domains.lanes.size];
        for (column, weight) in step5.columns.iter().zip(&f_star.weights) {
            crate::domain::add_scaled(&mut f, column, *weight);
        }
        let q = ask(Round::FoldQuotient, &f_star.weights)?.points(1)?[0];
        self.send_polynomial("F", &f)?;
        self.send_point("q", q);
        let mu = self.transcript.challenge("mu");

        // Steps 8 to 10
        self.task.phase("openings");
        let polynomials = openings::Polynomials {
            mask,
            r,
            quotient,
            r_lanes: step5.r,
            q_lanes: step5.q,
            f,
        };
        let values = openings::Values {
            constant,
            c: step5.c,
            x,
            identity: f_star.identity,
            beta,
            beta_lanes,
            mu,
        };
        if !self.open(&polynomials, &values)? {
            ask(Round::Check, &[])?;
            return Err(Error::StatementFalse(
                "no proof could be made that verifies".into(),
            ));
        }
        Ok(self.proof)
    }
}
