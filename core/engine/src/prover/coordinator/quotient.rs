//! The sumcheck's remainder and the quotient `Q`, from the shards' sums (steps 3 and 4).

use super::Coordinator;
use crate::domain::{BLINDING, Cosets, add_scaled, from_roots, horner, interpolate_few};
use crate::prover::cosets::{cosets_of, sum_degree};
use crate::prover::messages::{Key, Reply};
use crate::prover::pass::Class;
use ark_ff::{AdditiveGroup, Field};
use zkp_kernels::{FieldBackend, Fr, Portable};

/// The weights that batch sums and constraints, and the terms that step 4 subtracts.
pub struct Batching<'a> {
    pub chis: &'a [Fr],
    pub lambda: Fr,
    /// The reply of step 3.
    pub sums: &'a Reply,
    /// `S/A`
    pub constant: Fr,
    pub r: &'a [Fr],
    pub mask: &'a [Fr],
}

impl Coordinator<'_> {
    /// `G_T` on the depth axis, where masks hide the blinding cells.
    pub(super) fn on_axis(&self, sums: &Reply) -> Vec<Fr> {
        let mut values = vec![Fr::ZERO; self.program.depth];
        add_scaled(&mut values, sums.get(Key::Sums(None)), Fr::ONE);
        for (inside, part) in sums.inside_masks() {
            Portable.add_mul(&mut values, part, &self.inside_mask(inside.mask));
        }
        values
    }

    /// The values of a mask on the lanes inside it.
    fn inside_mask(&self, mask: usize) -> Vec<Fr> {
        let ones = self.program.publics[mask].extent.data();
        let cells = (0..self.program.depth).map(|i| Fr::from(i < ones));
        cells.collect()
    }

    /// Adds the product of a mask (as it is on the lanes inside it) and a polynomial to values on some cosets. The
    /// polynomial is given by its values on the axis, and on as many cosets as its degree needs.
    fn add_inside(
        &self,
        cosets: &Cosets,
        mask: usize,
        values: Vec<&[Fr]>,
        on_cosets: &mut [Vec<Fr>],
    ) {
        let domain = &self.domains.depth;
        let with_axis = |of: &[Fr]| [&[Fr::ONE], of].concat();
        let polynomial = Cosets {
            shifts: with_axis(&cosets.shifts),
            kappas: with_axis(&cosets.kappas),
        };
        let values = values.into_iter().map(<[Fr]>::to_vec).collect();
        let polynomial = polynomial.interpolate(domain, values);
        let mask = domain.interpolate(self.inside_mask(mask));
        for (out, (shift, kappa)) in on_cosets
            .iter_mut()
            .zip(cosets.shifts.iter().zip(&cosets.kappas))
        {
            // Modulo Z^A - kappa.
            let mut low = vec![Fr::ZERO; domain.size];
            for part in polynomial.chunks_exact(domain.size).rev() {
                Portable.scale(&mut low, *kappa);
                Portable.add_assign(&mut low, part);
            }
            let low = domain.evaluate(&low, *shift);
            let mask = domain.evaluate(&mask, *shift);
            Portable.add_mul(out, &low, &mask);
        }
    }

    /// `Q`, from the reply of step 4.
    pub(super) fn quotient(&self, passes: &Reply, batching: &Batching) -> Vec<Fr> {
        let domain = &self.domains.depth;
        let depth = domain.size;
        let sum_cosets = sum_degree(self.program).saturating_sub(1);
        let cosets = cosets_of(self.program);
        let sum_of = |pass: usize, class: Class| passes.get(Key::Pass(pass, class));

        // Q_0, class by class: G_0 / Z_data = G_0 Z_blind / Z_A.
        let blinding = &domain.points[domain.data()..];
        let vanishing = domain.data_vanishing_at_blinding();
        let mut quotient = Vec::new();
        for class in passes.classes() {
            let Class::Constraints(degree) = class else {
                continue;
            };
            let count = degree - 1;
            let values = (0..count).map(|c| {
                let (shift, kappa) = (cosets.shifts[c], cosets.kappas[c]);
                let inverse = (kappa - Fr::ONE).inverse().unwrap_or_default();
                let points = domain.points.iter().map(|a| shift * a);
                let values = sum_of(c, class).iter();
                values
                    .zip(points)
                    .map(|(g, x)| *g * inverse * domain.blinding_vanishing(x))
                    .collect()
            });
            let mut part = cosets.interpolate(domain, values.collect());
            if degree <= BLINDING {
                let cells = sum_of(cosets.shifts.len(), class);
                let cells = &cells[cells.len() - BLINDING..];
                // Z^A = 1 on the depth axis.
                let z = horner(&from_roots(&cosets.kappas[..count]), Fr::ONE);
                let low: Vec<Fr> = (0..BLINDING)
                    .map(|i| {
                        let value = cells[i] * vanishing[i].inverse().unwrap_or_default();
                        (value - horner(&part, blinding[i])) * z.inverse().unwrap_or_default()
                    })
                    .collect();
                let low = interpolate_few(blinding, &low);
                cosets.add_vanishing_multiple(depth, count, &low, &mut part);
            }
            add_scaled(&mut quotient, &part, batching.lambda);
        }

        // Q_T: all but z0 Z_A of the mask has degree below A.
        let x = batching.chis[self.program.sums.len()];
        let mut low: Vec<Fr> = vec![-batching.constant];
        low.extend(
            batching.mask[1..depth]
                .iter()
                .zip(batching.r)
                .map(|(m, r)| x * m - r),
        );
        let mut on_cosets: Vec<Vec<Fr>> = (cosets.shifts[..sum_cosets].iter())
            .map(|shift| domain.evaluate(&low, *shift))
            .collect();
        for (inside, on_axis) in batching.sums.inside_masks() {
            let others = (1..inside.degree).map(|c| sum_of(c - 1, Class::MaskInterior(inside)));
            let values = [on_axis].into_iter().chain(others).collect();
            self.add_inside(&cosets, inside.mask, values, &mut on_cosets);
        }
        let values = on_cosets.into_iter().enumerate().map(|(c, mut values)| {
            let inverse = (cosets.kappas[c] - Fr::ONE).inverse().unwrap_or_default();
            let sums = values.iter_mut().zip(sum_of(c, Class::Sums));
            sums.for_each(|(v, g)| *v += g);
            values.iter_mut().for_each(|v| *v *= inverse);
            values
        });
        let part = cosets.interpolate(domain, values.collect());
        add_scaled(&mut quotient, &part, Fr::ONE);
        add_scaled(&mut quotient, &batching.mask[depth..], x);
        quotient
    }
}
