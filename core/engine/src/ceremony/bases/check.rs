//! Checks that received bases are those of the key's `[tau]2`. The numbers are those of the specification
//! (ceremonies, "Checking bases"), which has the argument.
//!
//! Under other bases a commitment or a proof could reveal cells. The sender may know `tau`, and can then forge the
//! key's certificate, so no step relies on that certificate.

use super::{POINT_BYTES, SetupBases, decode_points};
use crate::ceremony::certificate::{equal, members};
use crate::domain::{BLINDING, Domain};
use crate::error::{Error, Result, rejected};
use crate::key::VerificationKey;
use crate::srs::Kind;
use crate::srs::trapdoor::random_stream;
use crate::task::Task;
use ark_ec::{AffineRepr, CurveGroup};
use ark_ff::One;
use std::ops::Range;
use zkp_kernels::{
    Bases, Fr, G1Affine, G1Projective, Prepared, Rows, Scalars, batch_invert, msm, msm_rows,
    pairing_product,
};

/// Points that are summed between two reports of progress.
const STEP: usize = 1 << 16;

impl SetupBases {
    /// Checks every point against the verification key. Wrong bases pass with a probability below `2^-63`.
    ///
    /// # Errors
    /// [`Error::Rejected`] with what is wrong, [`Error::Setup`] if there is no randomness, [`Error::Interrupted`].
    pub fn check(&self, task: &Task) -> Result<()> {
        // Step 1.
        if members(&self.key)?.is_none() {
            return rejected("the set-up names no contributor");
        }
        self.check_points(task)
    }

    /// Steps 2 to 7.
    pub(super) fn check_points(&self, task: &Task) -> Result<()> {
        refuse_identity(&self.points)?;
        self.check_monomials()?;
        self.check_blinds()?;
        let shapes = self.key.shapes;
        for depth in shapes.depths() {
            let grid = self.points_of(Kind::Grid(depth));
            self.check_first_lane(&grid[..depth])?;
            let numbers: Vec<usize> = (0..grid.len() / depth).collect();
            task.expect(grid.len() as u64);
            check_other_lanes(&self.key, &[grid], &numbers, depth, task)?;
            self.check_folds(grid, depth)?;
        }
        Ok(())
    }

    /// Step 3: the monomials, and the key's `[tau^B]2`.
    fn check_monomials(&self) -> Result<()> {
        let key = &self.key;
        let generator = G1Affine::generator();
        let monomials = self.points_of(Kind::Monomials);
        let lower = &monomials[..monomials.len() - 1];
        let are_powers = self.are_multiples(&monomials[1..], lower, &key.tau)?;
        require(monomials[0] == generator && are_powers, "the monomials")?;
        let along = monomials[key.shapes.lanes];
        let agrees = equal(along.into(), &key.one, generator.into(), &key.tau_b);
        require(agrees, "the powers in the verification key")
    }

    /// Step 4: the bases that blind operands.
    fn check_blinds(&self) -> Result<()> {
        let lanes = || self.points_of(Kind::Blinds).chunks(BLINDING);
        let mut starts = lanes().zip(self.points_of(Kind::Monomials));
        let start_right = starts.all(|(lane, monomial)| lane[0] == *monomial);
        let pairs = lanes().flat_map(|lane| lane.windows(2));
        let (lower, higher): (Vec<_>, Vec<_>) = pairs.map(|pair| (pair[0], pair[1])).unzip();
        let are_powers = self.are_multiples(&higher, &lower, &self.key.tau_b)?;
        require(start_right && are_powers, "the blinding points")
    }

    /// Step 5: the first lane is proportional to the `l_i(tau^B)`, and adds up to `L_0(tau) = 1/B sum_k tau^k`.
    pub(super) fn check_first_lane(&self, lane: &[G1Affine]) -> Result<()> {
        let lanes = self.key.shapes.lanes;
        let sum: G1Projective = lane.iter().sum();
        let expected: G1Projective = self.points_of(Kind::Monomials)[..lanes].iter().sum();
        let has_scale = sum * Fr::from(lanes as u64) == expected;
        let has_ratios = have_lagrange_ratios(
            &self.key,
            lane,
            &Domain::of(lane.len()).points,
            &self.key.tau_b,
        )?;
        require(has_scale && has_ratios, "the bases of the first lane")
    }

    /// Step 7: each `V_{A,B'}` whose lanes are given is `sum Z_data(a_i) G_ij` over their blinding cells.
    fn check_folds(&self, grid: &[G1Affine], depth: usize) -> Result<()> {
        let generator = G1Affine::generator().into_group();
        let is_given = |shape: &(usize, usize)| shape.0 == depth && shape.1 * depth <= grid.len();
        for (_, lanes) in self.key.shapes.all().filter(is_given) {
            let expected = fold_of_lanes(&grid[..lanes * depth], depth);
            let fold = self.key.fold((depth, lanes))?;
            let agrees = equal(expected, &self.key.one, generator, fold);
            require(agrees, "the folding points of the verification key")?;
        }
        Ok(())
    }

    /// Whether `higher[k] = x lower[k]` for every `k`, given `[x]2`.
    fn are_multiples(&self, higher: &[G1Affine], lower: &[G1Affine], x: &Prepared) -> Result<bool> {
        let weights = short_weights(lower.len())?;
        let sum = |points| msm(points, Scalars::U64(&weights));
        Ok(equal(sum(higher), &self.key.one, sum(lower), x))
    }
}

/// Lanes of a grid that double those which are checked already.
pub(crate) struct LaterLanes<'a> {
    pub key: &'a VerificationKey,
    pub depth: usize,
    pub lanes: Range<usize>,
}

impl LaterLanes<'_> {
    /// Returns their points, lane by lane, if they pass steps 2, 6 and 7 beside the checked points of lane 0. Each
    /// point is two units of progress.
    ///
    /// # Errors
    /// As [`SetupBases::check`].
    pub fn decode_and_check(
        &self,
        encoded: &[[u8; POINT_BYTES]],
        first_lane: &[G1Affine],
        task: &Task,
    ) -> Result<Vec<G1Affine>> {
        let (key, depth) = (self.key, self.depth);
        let damaged = || Error::Rejected("the bases of the later lanes are damaged".into());
        if encoded.len() != self.lanes.len() * depth {
            return Err(damaged());
        }
        let points = decode_points(encoded, task, &damaged)?;
        refuse_identity(&points)?;
        let numbers: Vec<usize> = [0].into_iter().chain(self.lanes.clone()).collect();
        task.expect(depth as u64);
        check_other_lanes(key, &[first_lane, &points], &numbers, depth, task)?;
        // These lanes make up the difference between the folding points of their two ends.
        let generator = G1Affine::generator().into_group();
        let pairs = [
            (fold_of_lanes(&points, depth), &key.one),
            (generator, key.fold((depth, self.lanes.start))?),
            (-generator, key.fold((depth, self.lanes.end))?),
        ];
        require(
            pairing_product(&pairs).is_one(),
            "the folding points of the verification key",
        )?;
        Ok(points)
    }
}

/// Step 2. With step 5, this also refuses a secret that is a root of unity.
fn refuse_identity(points: &[G1Affine]) -> Result<()> {
    if points.iter().any(AffineRepr::is_zero) {
        return rejected("a base is the identity, so commitments would not hide their cells");
    }
    Ok(())
}

/// Step 6: at each position, the lanes are proportional to the `L_j(tau)`. `parts` hold the lanes with these numbers.
fn check_other_lanes(
    key: &VerificationKey,
    parts: &[&[G1Affine]],
    numbers: &[usize],
    depth: usize,
    task: &Task,
) -> Result<()> {
    let weights = short_weights(depth)?;
    let mut sums = Vec::new();
    for points in parts
        .iter()
        .flat_map(|part| part.chunks(STEP.next_multiple_of(depth)))
    {
        let lanes = Rows {
            rows: points.len() / depth,
            terms: depth,
            row: depth,
            column: 1,
            start: 0,
        };
        let scalars = weights.repeat(lanes.rows);
        sums.extend(msm_rows(&Bases::new(points), lanes, Scalars::U64(&scalars)));
        task.step(points.len() as u64)?;
    }
    let sums = G1Projective::normalize_batch(&sums);
    let domain = Domain::of(key.shapes.lanes);
    let roots: Vec<Fr> = numbers.iter().map(|j| domain.points[*j]).collect();
    let has_ratios = have_lagrange_ratios(key, &sums, &roots, &key.tau)?;
    require(has_ratios, "the bases of the later lanes")
}

/// `sum Z_data(a_i) G_ij` over the blinding cells of these lanes.
fn fold_of_lanes(lanes: &[G1Affine], depth: usize) -> G1Projective {
    let factors = Domain::of(depth).data_vanishing_at_blinding();
    let term = |i: usize| {
        let cells = lanes[depth - BLINDING + i..].iter().step_by(depth);
        cells.sum::<G1Projective>() * factors[i]
    };
    (0..BLINDING).map(term).sum()
}

/// Whether `(x / roots[k] - 1) points[k]` is the same for every `k`, given `[x]2`.
fn have_lagrange_ratios(
    key: &VerificationKey,
    points: &[G1Affine],
    roots: &[Fr],
    x: &Prepared,
) -> Result<bool> {
    // Weights that add up to zero cancel the common value.
    let mut weights = random_stream(b"zkp-grid/1/bases")?.scalars(points.len() - 1);
    weights.push(-weights.iter().sum::<Fr>());
    let mut divided = roots.to_vec();
    batch_invert(&mut divided);
    for (inverse, weight) in divided.iter_mut().zip(&weights) {
        *inverse *= weight;
    }
    let sum = |scalars| msm(points, Scalars::Field(scalars));
    Ok(equal(sum(&weights), &key.one, sum(&divided), x))
}

fn require(holds: bool, points: &str) -> Result<()> {
    if holds {
        return Ok(());
    }
    rejected(format!("{points} do not belong to the set-up's secret"))
}

/// Random 64-bit weights from the operating system.
fn short_weights(count: usize) -> Result<Vec<u64>> {
    let mut bytes = vec![[0; 8]; count];
    getrandom::fill(bytes.as_flattened_mut())
        .map_err(|e| Error::Setup(format!("no random bytes: {e}")))?;
    Ok(bytes.into_iter().map(u64::from_le_bytes).collect())
}
