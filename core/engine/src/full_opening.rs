//! Full openings: proofs that a whole table, given in the clear, is the committed one (specification: openings).
//!
//! Someone with the table and its seed could recompute the commitments, but only with the prover's part of the
//! trusted setup. An opening of three points avoids that. The columns are combined, folded at a random point of the
//! depth axis and opened; the verifier computes the same fold from the cells.

use crate::column::{Cells, Column};
use crate::commit::{PIECE, depth_sums, msm_of_cells, units};
use crate::domain::{
    BLINDING, Domain, LANES, MAX_DEPTH, MIN_DEPTH, MIN_LANES, divide_by_linear, horner, powers,
};
use crate::encoding::{g1_to_bytes, points_from_bytes, scalar_to_bytes};
use crate::error::{Error, Result, argument, rejected};
use crate::key::VerificationKey;
use crate::srs::{Grid, Srs};
use crate::task::Task;
use crate::transcript::{Transcript, commitment_blinding};
use crate::verifier::{PairingTerms, holds};
use ark_ec::{AffineRepr, CurveGroup};
use ark_ff::{AdditiveGroup, Field, One};
use rayon::prelude::*;
use sha2::{Digest, Sha256};
use std::sync::Arc;
use zeroize::Zeroizing;
use zkp_kernels::{Fr, G1Affine, G1Projective, Scalars, batch_invert, msm, msm_bases};

/// Bytes of an opening.
pub const BYTES: usize = 96;

/// Cells that are hashed together.
const HASHED: usize = 1 << 12;

/// A table with everything needed to open its commitments.
pub struct OpenedTable<'a> {
    pub depth: usize,
    pub columns: &'a [&'a Column],
    /// The labels from which the columns' blinding values are derived.
    pub labels: &'a [&'a [u8]],
    pub seed: &'a [u8; 32],
    pub commitments: &'a [[u8; 32]],
    /// Additional data that the opening is bound to.
    pub context: &'a [u8],
}

/// A table on its grid.
struct GridTable<'a> {
    table: &'a OpenedTable<'a>,
    /// The number of lanes that hold rows. At least one, because the first holds the blinding.
    lanes: usize,
    depths: Arc<Domain>,
    /// `H_B'`
    along: Arc<Domain>,
    blinding: Zeroizing<Vec<Fr>>,
}

/// The challenges that are drawn once the table is fixed.
struct Challenges {
    transcript: Transcript,
    /// Weights of the columns.
    rho: Vec<Fr>,
    beta: Fr,
    /// The Lagrange polynomials of the depth at `beta`.
    lagrange: Vec<Fr>,
}

impl<'a> GridTable<'a> {
    fn new(table: &'a OpenedTable<'a>, srs_id: &[u8; 32]) -> Result<Self> {
        let n = table.columns.len();
        if n == 0 || [table.labels.len(), table.commitments.len()] != [n; 2] {
            return argument("an opening takes columns, each with a label and a commitment");
        }
        let rows = table.columns[0].rows();
        if table.columns.iter().any(|column| column.rows() != rows) {
            return argument("the columns of a table have as many rows as each other");
        }
        if !(MIN_DEPTH..=MAX_DEPTH).contains(&table.depth) || !table.depth.is_power_of_two() {
            return argument("no grid has such a depth");
        }
        let lanes = rows.div_ceil(table.depth - BLINDING).max(1);
        if lanes > LANES {
            return argument(format!("{rows} rows do not fit into depth {}", table.depth));
        }
        let blinding = |label: &&[u8]| commitment_blinding(table.seed, srs_id, table.depth, label);
        Ok(GridTable {
            table,
            lanes,
            depths: Domain::of(table.depth),
            along: Domain::of(lanes.next_power_of_two().max(MIN_LANES)),
            blinding: Zeroizing::new(table.labels.iter().map(blinding).collect()),
        })
    }

    /// Absorbs the setup, the commitments, every cell and every blinding value before drawing challenges. Otherwise
    /// the prover could present other cells with the same fold.
    fn draw(&self, srs_id: &[u8; 32]) -> Result<Challenges> {
        let table = self.table;
        let mut transcript = Transcript::default();
        transcript.absorb("protocol", b"zkp-opening/1");
        transcript.absorb("curve", b"bn254");
        transcript.absorb("depth", &(table.depth as u32).to_be_bytes());
        transcript.absorb("srs", srs_id);
        transcript.absorb("context", table.context);
        let digests: Vec<[u8; 32]> = (table.columns.par_iter())
            .map(|column| digest_of(&column.cells))
            .collect();
        for (((label, commitment), digest), blinding) in (table.labels.iter())
            .zip(table.commitments)
            .zip(&digests)
            .zip(self.blinding.iter())
        {
            transcript.absorb("column", label);
            transcript.absorb("commitment", commitment);
            transcript.absorb("cells", digest);
            transcript.absorb_scalar("blinding", blinding);
        }
        let rho = transcript.challenge("rho");
        let beta = transcript.challenge("beta");
        let unlucky = || Error::Argument("a challenge lies on a subgroup in use".into());
        Ok(Challenges {
            rho: powers(rho, table.columns.len()),
            beta,
            lagrange: self.depths.lagrange(beta).ok_or_else(unlucky)?,
            transcript,
        })
    }

    /// Adds lane `j` of `f*`, without blinding, to `lane`, which must be zero.
    fn combine(&self, drawn: &Challenges, j: usize, lane: &mut [Fr]) {
        let rows = self.table.columns[0].rows();
        let start = (j * self.depths.data()).min(rows);
        let range = start..(start + lane.len()).min(rows);
        for (column, weight) in self.table.columns.iter().zip(&drawn.rho) {
            column.cells.add_scaled(range.clone(), *weight, lane);
        }
    }

    /// `f*(beta, b_j)` for all lanes of `H_B'`.
    fn fold(&self, drawn: &Challenges) -> Vec<Fr> {
        let data = self.depths.data();
        let new = || Zeroizing::new(vec![Fr::ZERO; data]);
        let lanes = (0..self.lanes).into_par_iter().map_init(new, |lane, j| {
            lane.fill(Fr::ZERO);
            self.combine(drawn, j, lane);
            let pairs = lane.iter().zip(&drawn.lagrange);
            pairs.map(|(cell, l)| *cell * l).sum()
        });
        let mut folded: Vec<Fr> = lanes.collect();
        let blinding = self.blinding.iter().zip(&drawn.rho);
        folded[0] += drawn.lagrange[data] * blinding.map(|(b, w)| *b * w).sum::<Fr>();
        folded.resize(self.along.size, Fr::ZERO);
        folded
    }

    /// `1 / Z_data(beta)`
    fn data_at(&self, beta: Fr) -> Fr {
        let vanishing = self.depths.data_vanishing(beta);
        vanishing.and_then(|z| z.inverse()).unwrap_or_default()
    }
}

/// SHA-256 over the cells as field elements of 32 bytes.
fn digest_of(cells: &Cells) -> [u8; 32] {
    let mut state = Sha256::new();
    let mut block = Zeroizing::new(Vec::with_capacity(32 * HASHED));
    for start in (0..cells.len()).step_by(HASHED) {
        let range = start..(start + HASHED).min(cells.len());
        let mut values = Zeroizing::new(vec![Fr::ZERO; range.len()]);
        cells.add_scaled(range, Fr::one(), &mut values);
        block.clear();
        values
            .iter()
            .for_each(|x| block.extend_from_slice(&scalar_to_bytes(x)));
        state.update(&*block);
    }
    state.finalize().into()
}

/// The strategy for committing to the quotient.
struct QuotientPlan {
    /// Whether to use the depth sums that narrow columns cached at commit time, rather than one MSM over the combined
    /// columns.
    by_position: bool,
    units: u64,
}

impl QuotientPlan {
    fn of(table: &OpenedTable, srs_id: &[u8; 32]) -> Self {
        let missing = |c: &&&Column| c.known_depth_sums(srs_id, table.depth).is_none();
        let sums = table.columns.iter().filter(missing);
        let apart: u64 = sums.map(|c| 2 * c.cells.units()).sum();
        let together = units(&Scalars::Field(&[]));
        QuotientPlan {
            by_position: apart <= together,
            units: apart.min(together) * table.columns[0].rows() as u64,
        }
    }
}

/// `sum f*_ij / (a_i - beta) G_ij` over the data cells.
fn from_depth_sums(
    on: &GridTable,
    drawn: &Challenges,
    grid: &Grid,
    srs_id: &[u8; 32],
    inverses: &[Fr],
    task: &Task,
) -> Result<G1Projective> {
    let (mut points, mut terms) = (Vec::new(), Vec::new());
    for (column, weight) in on.table.columns.iter().zip(&drawn.rho) {
        points.extend_from_slice(&depth_sums(task, srs_id, grid, column)?);
        terms.extend(inverses.iter().map(|inverse| *weight * inverse));
    }
    Ok(msm(&points, Scalars::Field(&terms)))
}

/// The same from the cells, some lanes at a time.
fn from_cells(
    on: &GridTable,
    drawn: &Challenges,
    grid: &Grid,
    inverses: &[Fr],
    task: &Task,
) -> Result<G1Projective> {
    let data = on.depths.data();
    let together = (PIECE / data).max(1);
    let mut total = G1Projective::ZERO;
    for start in (0..on.lanes).step_by(together) {
        let lanes = together.min(on.lanes - start);
        let mut cells = Zeroizing::new(vec![Fr::ZERO; lanes * data]);
        let each = cells.par_chunks_exact_mut(data).enumerate();
        each.for_each(|(j, lane)| {
            on.combine(drawn, start + j, lane);
            lane.iter_mut()
                .zip(inverses)
                .for_each(|(cell, inverse)| *cell *= inverse);
        });
        let range = start * data..(start + lanes) * data;
        total += msm_of_cells(task, grid, range, Scalars::Field(&cells))?;
    }
    Ok(total)
}

/// Opens all commitments of a table to a verifier who has its cells and its seed.
///
/// # Errors
/// [`Error::Argument`] if columns, labels and commitments do not fit each other; [`Error::Setup`];
/// [`Error::Interrupted`].
pub fn open_table(srs: &Srs, table: &OpenedTable, task: &Task) -> Result<[u8; BYTES]> {
    let on = GridTable::new(table, srs.id())?;
    let grid = srs.grid(table.depth, on.lanes, task)?;
    let monomials = srs.monomials(on.along.size, task)?;
    let work = QuotientPlan::of(table, srs.id());
    task.expect(work.units);
    let mut drawn = on.draw(srs.id())?;
    let folded = on.fold(&drawn);
    let commit = |polynomial: &[Fr]| {
        msm_bases(&monomials, 0..polynomial.len(), Scalars::Field(polynomial)).into_affine()
    };

    // q = (f*(Z, X) - g(Z) I(X) F(X)) / (Z - beta), where g is 0 on data cells.
    let domain = &on.depths;
    let mut inverses: Vec<Fr> = domain.points.iter().map(|a| *a - drawn.beta).collect();
    batch_invert(&mut inverses);
    let (of_data, of_blinding) = inverses.split_at(domain.data());
    let data = match work.by_position {
        true => from_depth_sums(&on, &drawn, &grid, srs.id(), of_data, task)?,
        false => from_cells(&on, &drawn, &grid, of_data, task)?,
    };
    let at_beta = on.data_at(drawn.beta);
    let g = domain.data_vanishing_at_blinding().map(|z| z * at_beta);
    let mut cells: Vec<Fr> = (folded[..on.lanes].iter())
        .flat_map(|f| std::array::from_fn::<Fr, BLINDING, _>(|i| -(g[i] * f * of_blinding[i])))
        .collect();
    let blinding = on.blinding.iter().zip(&drawn.rho);
    cells[0] += of_blinding[0] * blinding.map(|(b, w)| *b * w).sum::<Fr>();
    let quotient = data + grid.commit_blinding(&cells);

    let polynomial = on.along.interpolate(folded);
    let [fold, quotient] = [commit(&polynomial), quotient.into_affine()];
    drawn.transcript.absorb_point("F", &fold);
    drawn.transcript.absorb_point("q", &quotient);
    let z = drawn.transcript.challenge("z");
    let opening = commit(&divide_by_linear(&polynomial, z));
    let mut out = [0; BYTES];
    let chunks = out.as_chunks_mut().0.iter_mut();
    for (bytes, point) in chunks.zip([fold, quotient, opening]) {
        *bytes = g1_to_bytes(&point);
    }
    Ok(out)
}

/// Checks that the cells and blinding values of a table are those of its commitments.
///
/// # Errors
/// [`Error::Rejected`] if they are not; [`Error::Argument`] as [`open_table`].
pub fn check_table(key: &VerificationKey, table: &OpenedTable, opening: &[u8]) -> Result<()> {
    let on = GridTable::new(table, key.srs_id())?;
    let shape = (table.depth, on.along.size);
    key.fold(shape)?;
    let Ok(opening) = <&[u8; BYTES]>::try_from(opening) else {
        return rejected("the opening has a wrong length");
    };
    let (sent, _) = opening.as_chunks::<32>();
    let points = points_from_bytes(&[sent, table.commitments].concat());
    let points: Option<Vec<G1Affine>> = points.into_iter().collect();
    let points = points.ok_or_else(|| {
        Error::Rejected("an element is not the encoding of a point of the curve".into())
    })?;
    let [fold, quotient, last] = [points[0], points[1], points[2]];
    let mut drawn = on.draw(key.srs_id())?;
    let polynomial = on.along.interpolate(on.fold(&drawn));
    drawn.transcript.absorb("F", &sent[0]);
    drawn.transcript.absorb("q", &sent[1]);
    let z = drawn.transcript.challenge("z");
    drawn.transcript.absorb("W", &sent[2]);
    let xi = drawn.transcript.challenge("xi");

    let mut terms: Vec<(Fr, G1Affine)> = drawn
        .rho
        .iter()
        .copied()
        .zip(points[3..].iter().copied())
        .collect();
    terms.extend([
        (drawn.beta, quotient),
        (xi, fold),
        (-xi * horner(&polynomial, z), G1Affine::generator()),
        (xi * z, last),
    ]);
    let sides = PairingTerms {
        shape,
        terms: [
            terms,
            vec![(-on.data_at(drawn.beta), fold)],
            vec![(-Fr::ONE, quotient)],
            vec![(-xi, last)],
        ],
    };
    holds(key, &[(Fr::ONE, sides)])
        .map_err(|_| Error::Rejected("these cells are not the committed ones".into()))
}
