//! The verifier (specification: argument, section 6).

use crate::domain::powers;
use crate::encoding::{points_from_bytes, scalar_from_bytes};
use crate::error::{Error, Result, argument, rejected};
use crate::identity::Identity;
use crate::key::VerificationKey;
use crate::openings::{Domains, OpeningPoints, reversed_value, shifts};
use crate::program::Program;
use crate::public::Axis;
use crate::transcript::{Instance, Transcript};
use ark_ec::AffineRepr;
use ark_ff::{AdditiveGroup, Field, One};
use zkp_kernels::{Fr, G1Affine, Prepared, pairing_product, small_msms};

/// Reads the elements of a proof and absorbs each.
///
/// Points have one encoding, which is what is absorbed; they are decoded together, once all are read.
struct Reader<'a> {
    rest: &'a [u8],
    transcript: Transcript,
    points: Vec<(&'static str, &'a [u8; 32])>,
}

/// The index of a point that was read.
type PointIndex = usize;

impl<'a> Reader<'a> {
    fn take(&mut self) -> Result<&'a [u8; 32]> {
        let (first, rest) = self
            .rest
            .split_first_chunk()
            .ok_or_else(|| Error::Rejected("the proof has a wrong length".into()))?;
        self.rest = rest;
        Ok(first)
    }

    fn point(&mut self, label: &'static str) -> Result<PointIndex> {
        let bytes = self.take()?;
        self.transcript.absorb(label, bytes);
        self.points.push((label, bytes));
        Ok(self.points.len() - 1)
    }

    fn points(&mut self, label: &'static str, n: usize) -> Result<Vec<PointIndex>> {
        (0..n).map(|_| self.point(label)).collect()
    }

    /// All points that were read.
    fn decode(&self) -> Result<Vec<G1Affine>> {
        let encoded: Vec<[u8; 32]> = self.points.iter().map(|(_, bytes)| **bytes).collect();
        let points = points_from_bytes(&encoded).into_iter().zip(&self.points);
        let decoded = points.map(|(point, (label, _))| {
            point.ok_or_else(|| {
                Error::Rejected(format!(
                    "element {label} is not the encoding of a point of the curve"
                ))
            })
        });
        decoded.collect()
    }

    fn scalar(&mut self, label: &str) -> Result<Fr> {
        let scalar = scalar_from_bytes(self.take()?);
        let scalar = scalar
            .ok_or_else(|| Error::Rejected(format!("element {label} is not a canonical scalar")))?;
        self.transcript.absorb_scalar(label, &scalar);
        Ok(scalar)
    }

    fn challenge(&mut self, label: &str) -> Fr {
        self.transcript.challenge(label)
    }
}

/// A proof and its public inputs. `commitments` are in the program's order.
#[derive(Clone, Copy)]
pub struct Claim<'a> {
    pub program: &'a Program,
    pub instance: Instance<'a>,
    pub commitments: &'a [[u8; 32]],
    pub proof: &'a [u8],
}

/// Verifies a proof; the arguments are those of a [`Claim`].
///
/// # Errors
/// [`Error::Rejected`] naming the check that refused it; [`Error::Argument`] if the number of
/// commitments is not that of the program.
pub fn verify(
    key: &VerificationKey,
    program: &Program,
    instance: &Instance,
    commitments: &[[u8; 32]],
    proof: &[u8],
) -> Result<()> {
    let claim = Claim {
        program,
        instance: *instance,
        commitments,
        proof,
    };
    claim.verify(key)
}

/// Verifies several proofs with one multi-pairing, weighting all but the first by a random 128-bit scalar. An invalid
/// proof passes with probability 2^-128. If the batch fails, the proofs are checked one by one to find the error.
///
/// # Errors
/// As [`verify`], of the first that is refused; [`Error::Rejected`] if there is none; [`Error::Setup`] if the system
/// gives no random numbers.
pub fn verify_all(key: &VerificationKey, claims: &[Claim]) -> Result<()> {
    match claims {
        [] => return Err(Error::Rejected("there is no proof to verify".into())),
        [claim] => return claim.verify(key),
        _ => {}
    }
    let sides = claims.iter().map(|claim| claim.sides(key));
    if let Ok(sides) = sides.collect::<Result<Vec<_>>>()
        && holds(key, &weighted(sides)?).is_ok()
    {
        return Ok(());
    }
    claims.iter().try_for_each(|claim| claim.verify(key))
}

/// A random weight for each but the first.
fn weighted(sides: Vec<PairingTerms>) -> Result<Vec<(Fr, PairingTerms)>> {
    let weights = std::iter::once(Ok(Fr::ONE)).chain(std::iter::repeat_with(random_weight));
    let pairs = weights.zip(sides);
    pairs.map(|(weight, sides)| Ok((weight?, sides))).collect()
}

fn random_weight() -> Result<Fr> {
    let mut bytes = [0; 16];
    getrandom::fill(&mut bytes)
        .map_err(|e| Error::Setup(format!("the system gives no random numbers: {e}")))?;
    Ok(Fr::from(u128::from_be_bytes(bytes)))
}

/// The terms of the G1 MSMs that are paired with `[1]2, V_{A,B'}, [tau^B]2, [tau]2`.
pub(crate) struct PairingTerms {
    /// `A` and `B'`
    pub shape: (usize, usize),
    pub terms: [Vec<(Fr, G1Affine)>; 4],
}

impl Claim<'_> {
    fn verify(&self, key: &VerificationKey) -> Result<()> {
        holds(key, &[(Fr::ONE, self.sides(key)?)])
    }

    /// Runs every check except the multi-pairing.
    fn sides(&self, key: &VerificationKey) -> Result<PairingTerms> {
        let (program, proof) = (self.program, self.proof);
        if self.commitments.len() != program.commitments.len() {
            return argument(format!(
                "{} commitments for a program that names {}",
                self.commitments.len(),
                program.commitments.len()
            ));
        }
        let shape = (program.depth, program.lanes());
        key.fold(shape)?;
        if proof.len() != program.proof_bytes() {
            return rejected(format!(
                "the proof has a wrong length: {} bytes and not {}",
                proof.len(),
                program.proof_bytes()
            ));
        }
        let commitments = points_from_bytes(self.commitments).into_iter();
        let commitments = commitments.collect::<Option<Vec<_>>>();
        let commitments = commitments.ok_or_else(|| {
            Error::Rejected("a commitment is not the encoding of a point of the curve".into())
        })?;
        let mut reader = Reader {
            rest: proof,
            transcript: self.instance.transcript(key.srs_id(), program),
            points: Vec::new(),
        };
        let terms = combine(key.shapes.lanes, program, &commitments, &mut reader)?;
        Ok(PairingTerms { shape, terms })
    }
}

/// Checks that the weighted product of all claims' pairings is one.
pub(crate) fn holds(key: &VerificationKey, claims: &[(Fr, PairingTerms)]) -> Result<()> {
    let mut with: Vec<&Prepared> = Vec::new();
    let mut terms: Vec<Vec<(Fr, G1Affine)>> = Vec::new();
    for (weight, sides) in claims {
        let v = key.fold(sides.shape)?;
        for (g2, side) in [&key.one, v, &key.tau_b, &key.tau]
            .into_iter()
            .zip(&sides.terms)
        {
            let known = with.iter().position(|of| std::ptr::eq(*of, g2));
            let i = known.unwrap_or_else(|| {
                with.push(g2);
                terms.push(Vec::new());
                with.len() - 1
            });
            for (x, point) in side {
                // Several proofs are about the same columns.
                match terms[i].iter_mut().find(|(_, known)| known == point) {
                    Some((sum, _)) => *sum += *weight * x,
                    None => terms[i].push((*weight * x, *point)),
                }
            }
        }
    }
    let pairs: Vec<_> = small_msms(&terms).into_iter().zip(with).collect();
    if pairing_product(&pairs).is_one() {
        return Ok(());
    }
    rejected("the pairing check fails")
}

/// Steps 1 to 10: the terms of the MSMs that are paired with `[1]2, V_{A,B'}, [tau^B]2, [tau]2`.
fn combine(
    all_lanes: usize,
    program: &Program,
    commitments: &[G1Affine],
    reader: &mut Reader,
) -> Result<[Vec<(Fr, G1Affine)>; 4]> {
    let domains = Domains::new(program);
    let (depth, lanes) = (&domains.depth, &domains.lanes);

    let mut sent = reader.points("aux", program.aux.len())?;
    let challenges: Vec<Fr> = program
        .challenges
        .iter()
        .map(|l| reader.challenge(l))
        .collect();
    let scalars = program.scalars(&challenges)?;
    let scalar = |node: usize| scalars[node].unwrap_or(Fr::ZERO);
    sent.extend(reader.points("helper", program.helpers.len())?);
    let blinds = reader.points("blind", program.operands.len())?;
    let mask = reader.point("mask")?;
    let chi = reader.challenge("chi");
    let sigma = reader.challenge("sigma");
    let theta = reader.challenge("theta");
    let r = reader.point("R")?;
    let lambda = reader.challenge("lambda");
    let quotient = reader.point("Q")?;
    let beta = reader.challenge("beta");
    let c = reader.scalar("c")?;
    let r_lanes = reader.point("R'")?;
    let q_lanes = reader.point("Q'")?;
    let beta_lanes = reader.challenge("beta'");
    let y = (program.opened())
        .map(|_| reader.scalar("y"))
        .collect::<Result<Vec<_>>>()?;
    let rho = reader.challenge("rho");
    let f = reader.point("F")?;
    let q = reader.point("q")?;
    let mu = reader.challenge("mu");
    let reversed = reader.point("P~")?;
    let zeta = reader.challenge("zeta");
    let p = reader.scalar("p")?;
    let w = reader.point("W")?;
    let z = reader.challenge("z");
    let w_last = reader.point("W'")?;
    let xi = reader.challenge("xi");
    let points = reader.decode()?;
    let at = |place: PointIndex| points[place];

    let largest = depth.size.max(all_lanes) as u64;
    if [beta, beta_lanes, zeta]
        .into_iter()
        .any(|x| x.pow([largest]) == Fr::ONE)
    {
        return rejected("a challenge lies on a subgroup in use");
    }
    let openings = OpeningPoints::new(beta, beta_lanes, zeta)
        .ok_or_else(|| Error::Rejected("zeta is zero or two opening points are equal".into()))?;
    if openings.vanishing(z) == Fr::ZERO {
        return rejected("z is one of the opening points");
    }
    let weight = domains
        .lane_weight(beta_lanes, sigma)
        .ok_or_else(|| Error::Rejected("beta' equals sigma".into()))?;

    // beta and beta' are outside the domains, so the Lagrange polynomials exist.
    let lz = depth.lagrange(beta).unwrap_or_default();
    let lx = lanes.lagrange(beta_lanes).unwrap_or_default();
    let [lz, lx] = [lz, lx].map(|l| Axis::new(l.into_iter()));
    let publics: Vec<Fr> = program
        .publics
        .iter()
        .map(|p| p.at_point(&lz, &lx, &scalars))
        .collect();
    let powers_of = |x: Fr, n: usize| powers(x, n + 1);
    let chis = powers_of(chi, program.sums.len());
    let thetas = powers_of(theta, program.constraints.len());
    let total: Fr = program
        .sums
        .iter()
        .zip(&chis)
        .map(|(s, x)| *x * scalar(s.value))
        .sum();
    let identity = Identity {
        program,
        scalars: &scalars,
        publics: &publics,
        chis: &chis,
        thetas: &thetas,
        constraints: lambda * depth.blinding_vanishing(beta) * weight,
    };
    let f_star = identity.combination(&y, rho);

    let opened = [
        c - total * depth.twiddles.len_inv,
        f_star.value + f_star.identity * c * lanes.twiddles.len_inv,
        p,
        reversed_value(&domains, zeta, p),
    ];
    let n = openings.weights(z);
    let [shift_f, shift_r_lanes, shift_r] = shifts(&domains, zeta);
    let value: Fr = n.iter().zip(&opened).map(|(n, v)| *n * v).sum();

    let mut terms = vec![
        (xi * (n[0] * beta + n[2] * mu.square() * shift_r), at(r)),
        (xi * n[0] * depth.vanishing(beta), at(quotient)),
        (-xi * n[0] * chis[program.sums.len()], at(mask)),
        (
            xi * (n[2] * mu * shift_r_lanes - n[1] * f_star.identity * beta_lanes),
            at(r_lanes),
        ),
        (
            -xi * n[1] * f_star.identity * lanes.vanishing(beta_lanes),
            at(q_lanes),
        ),
        (xi * (n[1] + n[2] * shift_f), at(f)),
        (xi * n[3], at(reversed)),
        (-xi * value, G1Affine::generator()),
        (-xi * openings.vanishing(z), at(w)),
        (xi * z, at(w_last)),
        (beta, at(q)),
    ];
    let mut coefficients = vec![Fr::ZERO; commitments.len()];
    for (operand, x) in program.operands.iter().zip(&f_star.weights) {
        for (node, commitment) in operand {
            coefficients[*commitment] += *x * scalar(*node);
        }
    }
    terms.extend(coefficients.into_iter().zip(commitments.iter().copied()));
    terms.extend(
        f_star.weights[program.operands.len()..]
            .iter()
            .copied()
            .zip(sent.into_iter().map(at)),
    );
    let mut right: Vec<(Fr, G1Affine)> = (f_star.weights)
        .iter()
        .copied()
        .zip(blinds.into_iter().map(at))
        .collect();
    // beta is outside the domain, so Z_data(beta) is not zero.
    let data = depth
        .data_vanishing(beta)
        .and_then(|d| d.inverse())
        .unwrap_or_default();
    right.push((-data, at(f)));
    Ok([
        terms,
        right,
        vec![(-Fr::ONE, at(q))],
        vec![(-xi, at(w_last))],
    ])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::key::Shapes;
    use ark_bn254::G2Affine;
    use ark_ec::CurveGroup;

    #[test]
    fn errors_of_two_proofs_do_not_cancel() {
        let g = G2Affine::generator();
        let shape = (4, 4);
        let points = [2u64, 3, 4].map(|k| (g * Fr::from(k)).into_affine());
        let bytes = VerificationKey::encode(Shapes::new(4, &[4]).unwrap(), &points);
        let key = VerificationKey::parse(&bytes).unwrap();
        for side in 0..4 {
            let wrong = || {
                [Fr::ONE, -Fr::ONE].map(|x| {
                    let mut terms: [Vec<(Fr, G1Affine)>; 4] = Default::default();
                    terms[side].push((x, G1Affine::generator()));
                    PairingTerms { shape, terms }
                })
            };
            let alike = wrong().map(|sides| (Fr::ONE, sides));
            assert!(holds(&key, &alike).is_ok());
            let weighted = weighted(wrong().into()).unwrap();
            assert!(holds(&key, &weighted).is_err(), "side {side}");
        }
    }
}
