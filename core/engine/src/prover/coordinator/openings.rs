//! Degree bounds and openings of polynomials in one variable (steps 8 to 10).

use super::{Coordinator, Polynomial};
use crate::domain::{add_scaled, divide_by_linear, horner};
use crate::error::Result;
use crate::openings::{OPENINGS, OpeningPoints, reversed_value, shifts};
use crate::prover::unlucky;
use ark_ff::Field;
use zeroize::Zeroizing;
use zkp_kernels::Fr;

/// The polynomials sent so far.
pub struct Polynomials {
    pub mask: Zeroizing<Polynomial>,
    pub r: Polynomial,
    pub quotient: Polynomial,
    pub r_lanes: Polynomial,
    pub q_lanes: Polynomial,
    /// `F`
    pub f: Polynomial,
}

/// The scalars that openings are made of.
pub struct Values {
    /// `S/A`
    pub constant: Fr,
    pub c: Fr,
    pub x: Fr,
    /// The weight of the identity along the lanes in `f*`.
    pub identity: Fr,
    pub beta: Fr,
    pub beta_lanes: Fr,
    pub mu: Fr,
}

impl Coordinator<'_> {
    /// Sends steps 8 to 10. False where an identity of the proof does not hold at its challenge,
    /// that is, where the cells do not satisfy the program.
    pub(super) fn open(&mut self, f: &Polynomials, v: &Values) -> Result<bool> {
        let d = self.domains.largest();

        // Step 8: in P* all highest terms have the degree d - 1, so that each reverse begins at the constant.
        let reverse = |f: &[Fr]| -> Polynomial { f.iter().rev().copied().collect() };
        let mut reversed = reverse(&f.f);
        add_scaled(&mut reversed, &reverse(&f.r_lanes), v.mu);
        add_scaled(&mut reversed, &reverse(&f.r), v.mu.square());
        self.send_polynomial("P~", &reversed)?;
        let zeta = self.transcript.challenge("zeta");

        // Step 9
        let inverse = zeta.inverse().ok_or_else(unlucky)?;
        let p = horner(&reversed, inverse) * zeta.pow([d as u64 - 1]);
        self.send_scalar("p", p);

        // Step 10
        let points = OpeningPoints::new(v.beta, v.beta_lanes, zeta).ok_or_else(unlucky)?;
        let [shift_f, shift_r_lanes, shift_r] = shifts(&self.domains, zeta);
        let combine = |terms: &[(&[Fr], Fr)]| {
            let mut out = Vec::new();
            terms.iter().for_each(|(f, c)| add_scaled(&mut out, f, *c));
            out
        };
        let vanishing = self.domains.lanes.vanishing(v.beta_lanes);
        let opened: [Polynomial; OPENINGS] = [
            combine(&[
                (&f.r, v.beta),
                (&f.quotient, self.domains.depth.vanishing(v.beta)),
                (&f.mask, -v.x),
            ]),
            combine(&[
                (&f.f, Fr::ONE),
                (&f.r_lanes, -v.identity * v.beta_lanes),
                (&f.q_lanes, -v.identity * vanishing),
            ]),
            combine(&[
                (&f.f, shift_f),
                (&f.r_lanes, v.mu * shift_r_lanes),
                (&f.r, v.mu.square() * shift_r),
            ]),
            reversed,
        ];
        let values: Vec<Fr> = (0..OPENINGS)
            .map(|t| horner(&opened[t], points.of(t)))
            .collect();
        let sound = values[0] == v.c - v.constant
            && values[2] == p
            && values[3] == reversed_value(&self.domains, zeta, p);

        let mut w = Vec::new();
        for (t, f) in opened.iter().enumerate() {
            add_scaled(&mut w, &divide_by_linear(f, points.of(t)), Fr::ONE);
        }
        self.send_polynomial("W", &w)?;
        let z = self.transcript.challenge("z");
        let mut last = Vec::new();
        for (f, weight) in opened.iter().zip(points.weights(z)) {
            add_scaled(&mut last, f, weight);
        }
        add_scaled(&mut last, &w, -points.vanishing(z));
        // Dividing by X - z drops the value at z, which is that of the constants subtracted.
        let last = divide_by_linear(&last, z);
        self.send_polynomial("W'", &last)?;
        Ok(sound)
    }
}
